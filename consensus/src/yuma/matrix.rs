//! The weights and prior bonds of an epoch, laid out for loops without branches.
//!
//! A row has one cell for each uid that its weights or bonds name, in ascending order. If those are
//! many, it has a cell for every uid instead, so that it lines up with the vectors indexed by uid.
//! A missing or masked entry is a zero. Only liquid alpha depends on stored order and explicit
//! zeros, and it reads them from the input.

use super::fixed::{Q, normalise};
use super::input::EpochInput;
use super::mask::Mask;

/// A row gets a cell for every uid if it stores an entry for at least one uid in this many.
const FULL_ONE_IN: usize = 4;

/// The uids that the cells of a row belong to.
#[derive(Clone, Copy, Debug)]
pub(super) enum Columns<'a> {
    All,
    /// Ascending, and all below `n`.
    Listed(&'a [u16]),
}

impl Columns<'_> {
    /// Calls `visit` with each cell and the element of `by_uid` for its column.
    #[inline(always)]
    pub(super) fn read<Cell, T: Copy>(
        self,
        cells: impl Iterator<Item = Cell>,
        by_uid: &[T],
        mut visit: impl FnMut(Cell, T),
    ) {
        match self {
            Self::All => {
                for (cell, element) in cells.zip(by_uid) {
                    visit(cell, *element);
                }
            }
            Self::Listed(uids) => {
                for (cell, uid) in cells.zip(uids) {
                    if let Some(element) = by_uid.get(usize::from(*uid)) {
                        visit(cell, *element);
                    }
                }
            }
        }
    }

    /// Like [`Columns::read`], but `visit` may change the element.
    #[inline(always)]
    pub(super) fn update<Cell, T>(
        self,
        cells: impl Iterator<Item = Cell>,
        by_uid: &mut [T],
        mut visit: impl FnMut(Cell, &mut T),
    ) {
        match self {
            Self::All => {
                for (cell, element) in cells.zip(by_uid) {
                    visit(cell, element);
                }
            }
            Self::Listed(uids) => {
                for (cell, uid) in cells.zip(uids) {
                    if let Some(element) = by_uid.get_mut(usize::from(*uid)) {
                        visit(cell, element);
                    }
                }
            }
        }
    }

    /// The index of the cell for `uid`. It is past the end of a full row if `uid` is not below `n`.
    #[inline]
    pub(super) fn position(self, uid: u16) -> Option<usize> {
        match self {
            Self::All => Some(usize::from(uid)),
            Self::Listed(uids) => uids.binary_search(&uid).ok(),
        }
    }

    /// Writes stored entries to their cells, then clears the cells that `mask` removes.
    ///
    /// If the columns are listed, `positions` has the index of each one's cell, by uid.
    #[inline(always)]
    fn fill<T: From<u16> + Copy>(
        self,
        cells: &mut [T],
        entries: &[(u16, u16)],
        positions: &[u16],
        mask: &Mask<'_>,
    ) {
        for (uid, value) in entries {
            let position = match self {
                Self::All => Some(uid),
                Self::Listed(_) => positions.get(usize::from(*uid)),
            };
            if let Some(cell) = position.and_then(|at| cells.get_mut(usize::from(*at))) {
                *cell = T::from(*value);
            }
        }

        let before = mask.registered_before;
        self.read(cells.iter_mut(), mask.registrations, |cell, block| {
            *cell = if block < before { *cell } else { T::from(0) };
        });
        if let Some(cell) = mask.excluded.and_then(|uid| cells.get_mut(self.position(uid)?)) {
            *cell = T::from(0);
        }
    }
}

/// The row of a uid that has at least one stored weight or bond.
#[derive(Debug)]
pub(super) struct Row<'a> {
    pub(super) uid: u16,
    pub(super) columns: Columns<'a>,
    /// The normalised weights at first. Later steps turn them into the new bonds, in place.
    pub(super) values: &'a mut [Q],
    /// The stored bonds, with masked entries set to zero.
    pub(super) prior: &'a [u16],
    /// Whether this is the row of the burn uid, whose weight on itself is kept.
    pub(super) keeps_self: bool,
}

impl Row<'_> {
    /// The element of `by_uid` for the validator of this row.
    #[inline(always)]
    pub(super) fn own<T: Copy + Default>(&self, by_uid: &[T]) -> T {
        by_uid.get(usize::from(self.uid)).copied().unwrap_or_default()
    }

    /// Sets the element of `by_uid` for the validator of this row.
    #[inline(always)]
    pub(super) fn set_own<T>(&self, by_uid: &mut [T], value: T) {
        if let Some(element) = by_uid.get_mut(usize::from(self.uid)) {
            *element = value;
        }
    }
}

/// Backing storage for all rows, in a few allocations.
#[derive(Debug)]
pub(super) struct Matrix {
    /// The uid of each row and its number of listed columns; `None` for a full row.
    shapes: Vec<(u16, Option<usize>)>,
    listed: Vec<u16>,
    values: Vec<Q>,
    prior: Vec<u16>,
}

impl Matrix {
    /// Chooses the columns of each row and allocates its cells.
    #[inline(always)]
    pub(super) fn new(input: &EpochInput<'_>) -> Self {
        let n = usize::from(input.n);
        let mut shapes = Vec::new();
        let mut listed = Vec::new();
        let mut union = Vec::new();
        let mut last_named_by = vec![None; n];
        let mut cells = 0_usize;
        for ((uid, weights), bonds) in (0..input.n).zip(input.weights).zip(input.bonds) {
            let longest = weights.len().max(bonds.len());
            if longest.saturating_mul(FULL_ONE_IN) >= n {
                shapes.push((uid, None));
                cells = cells.saturating_add(n);
            } else if longest > 0 {
                union.clear();
                for (target, _) in weights.iter().chain(bonds) {
                    if let Some(row) = last_named_by.get_mut(usize::from(*target))
                        && row.replace(uid) != Some(uid)
                    {
                        union.push(*target);
                    }
                }
                // The stable sort merges runs that are already ascending.
                union.sort();
                listed.extend_from_slice(&union);
                shapes.push((uid, Some(union.len())));
                cells = cells.saturating_add(union.len());
            }
        }
        Self { shapes, listed, values: vec![0; cells], prior: vec![0; cells] }
    }

    /// Loads the weights and bonds that pass their masks, and normalises each row of weights.
    #[inline(always)]
    pub(super) fn load(&mut self, input: &EpochInput<'_>, burn_uid: Option<u16>) -> Vec<Row<'_>> {
        let bonds_mask = Mask::for_bonds(input);
        let mut listed = self.listed.as_slice();
        let mut all_values = &mut *self.values;
        let mut all_prior = &mut *self.prior;
        let mut rows = Vec::with_capacity(self.shapes.len());
        let mut positions = vec![0; usize::from(input.n)];

        for &(uid, length) in &self.shapes {
            let columns = length.and_then(|length| listed.split_off(..length));
            let columns = columns.map_or(Columns::All, Columns::Listed);
            let length = length.unwrap_or(usize::from(input.n));
            let values = all_values.split_off_mut(..length).unwrap_or_default();
            let prior = all_prior.split_off_mut(..length).unwrap_or_default();
            if matches!(columns, Columns::Listed(_)) {
                columns.update(0..input.n, &mut positions, |at, position| *position = at);
            }

            let (weights, bonds) = input.rows_of(uid);
            let keeps_self = burn_uid == Some(uid);
            columns.fill(values, weights, &positions, &Mask::for_weights(input, uid, keeps_self));
            normalise(values);
            columns.fill(prior, bonds, &positions, &bonds_mask);
            rows.push(Row { uid, columns, values, prior, keeps_self });
        }
        rows
    }
}
