//! Builds a successor's genesis state from the ledger data in its manifest.

use std::collections::BTreeMap;

use ganglion_types::manifest::{AmountKind, CarriedRow, Succession, Violation};
use ganglion_types::{Epoch, Uid};

use super::super::stake::add;
use super::super::state::{Participant, State, index};
use crate::yuma::SparseRow;

impl State {
    /// Completes a successor's genesis state: moves the participants from their manifest positions
    /// to their carried uids, and adds the carried amounts and rows. Other subnets are unchanged.
    pub(in crate::ledger) fn inherit(mut self) -> Result<Self, Vec<Violation>> {
        let manifest = self.manifest.clone();
        let Some(succession) = manifest.succession() else { return Ok(self) };
        self.restore_members(succession);
        self.restore_amounts(succession);

        let mut rows = self.rows();
        rows.retain(|(table, key), _| !CarriedRow::is_allowed(*table, key));
        let carried = succession.rows.iter();
        rows.extend(carried.map(|row| ((row.table, row.key.clone()), row.value.clone())));

        // Reading the rows back checks every invariant of a state.
        Self::from_rows(self.manifest, self.head, &rows).map_err(|error| {
            vec![Violation {
                field: "relaunch".into(),
                rule: format!("must describe a valid ledger: {error}"),
                cure: "write the successor again with `ganglion subnet relaunch`".into(),
            }]
        })
    }

    fn restore_members(&mut self, succession: &Succession) {
        let listed = std::mem::take(&mut self.slots).into_iter().flatten();
        for (participant, member) in listed.zip(&succession.members) {
            self.slots.resize(member.uid.index(), None);
            self.slots.push(Some(Participant {
                permit: member.permit,
                take: member.take,
                ..participant
            }));
        }
        self.uids = index(&self.slots);
        self.weights = vec![SparseRow::new(); self.slots.len()];
        self.bonds = self.weights.clone();
    }

    fn restore_amounts(&mut self, succession: &Succession) {
        for carried in &succession.amounts {
            let hotkey = carried.hotkey;
            let coldkey = carried.coldkey;
            let amount = carried.amount;
            // The manifest's rules ensure that only unbonding amounts can name a hotkey without a
            // uid.
            match (carried.kind, self.uid_of(&hotkey)) {
                (AmountKind::Delegated, Some(uid)) => {
                    add(&mut self.delegations, (uid, coldkey), amount);
                }
                (AmountKind::Entering, _) => add(&mut self.entering, (hotkey, coldkey), amount),
                (AmountKind::Leaving, Some(uid)) => add(&mut self.leaving, (uid, coldkey), amount),
                (AmountKind::Unbonding(release), _) => {
                    add(&mut self.unbonding, (release, hotkey, coldkey), amount);
                }
                _ => {}
            }
            self.accounts.entry(coldkey).or_default();
        }
    }

    /// The position in the parent's queue of each carried submission that has not been replaced
    /// since.
    pub(in crate::ledger) fn carried_queue_positions(&self) -> BTreeMap<Uid, u16> {
        let queue = self.manifest.succession().into_iter().flat_map(|succession| &succession.queue);
        let is_carried = |uid: &Uid| {
            self.submissions
                .get(uid)
                .is_some_and(|submission| submission.submitted_at == Epoch::GENESIS)
        };
        queue.copied().zip(0..=u16::MAX).filter(|(uid, _)| is_carried(uid)).collect()
    }
}
