//! The history that the state commits to under `rules = 3` (`docs/spec/history.md`, section 1).

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion_types::history::{EpochRow, EraRow, PayRow};
use ganglion_types::parameters::Declaration;
use ganglion_types::{Accumulator, Coldkey, CutId, Digest, inject, merkle};
use prost::Message;

use super::epoch::Payout;
use super::result::EpochResult;
use super::split::split;
use super::state::State;

/// The most epochs in an era.
pub const ERA_EPOCHS: u64 = Declaration::known("rewards.era_epochs").default_value;
/// An era ends once it has paid this many coldkeys, so that its row fits into a snapshot's chunk.
const ERA_COLDKEYS: usize = 8_192;
/// The share of a coldkey that got all of one epoch's miners' pay.
pub const WHOLE_SHARE: u64 = 1 << 50;

/// The roots by which a result's header commits to all earlier epochs under `rules = 3`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HistoryRoots {
    /// The root over the closed eras.
    pub eras: Digest,
    /// The root over the open era's earlier epochs.
    pub epochs: Digest,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Eras {
    /// Shared between states, because it rarely changes.
    pub(super) closed: Arc<Vec<EraRow>>,
    /// The tree over `closed`.
    tree: Accumulator,
    /// `None` before the first epoch under `rules = 3`.
    pub(super) open: Option<OpenEra>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct OpenEra {
    pub(super) row: EraRow,
    pub(super) epochs: Accumulator,
    pub(super) pay: BTreeMap<Coldkey, PayRow>,
}

impl Eras {
    pub(super) fn push_closed(&mut self, era: EraRow) {
        self.tree.push(&era.encode_to_vec());
        Arc::make_mut(&mut self.closed).push(era);
    }

    /// Completes the header of the epoch after `before`, and adds that epoch. Returns the result's
    /// root.
    pub(super) fn record(
        &mut self,
        before: &State,
        time: u64,
        result: &mut EpochResult,
        payout: &Payout,
    ) -> Digest {
        if let Some((era, _)) = before.complete_era() {
            self.push_closed(era);
            self.open = None;
        }
        let epoch = result.header.epoch.get();
        let open = self.open.get_or_insert_with(|| OpenEra {
            row: EraRow { first: epoch, time_before: before.chain.time, ..EraRow::default() },
            ..OpenEra::default()
        });

        // These roots cover only earlier epochs, because this epoch's row needs the result's root.
        let roots = HistoryRoots { eras: self.tree.root(), epochs: open.epochs.root() };
        result.header.extensions.history = Some(roots);
        let root = result.root();

        let prev = before.head;
        inject!(Bug::EraOmitsCut, prev = CutId::default());
        open.epochs.push(&epoch_row(epoch, time, &prev, &root));
        open.row.last = epoch;
        open.row.time = time;
        open.add_pay(result, payout);
        root
    }
}

impl OpenEra {
    fn add_pay(&mut self, result: &EpochResult, payout: &Payout) {
        let header = &result.header;
        let mining = result.rows.iter().zip(&payout.shares).map(|(row, claims)| {
            let parts = split(row.paid.get(), &[claims.mining, claims.validating]);
            parts.first().copied().unwrap_or(0)
        });
        let mining: Vec<u64> = mining.collect();
        let burned = header.extensions.burned_pay.get();
        let miners_pay = mining.iter().copied().fold(burned, u64::saturating_add);

        let era = &mut self.row;
        add(&mut era.emitted, header.emitted.get());
        add(&mut era.owner_part, header.owner_part.get());
        add(&mut era.burned_pay, burned);
        add(&mut era.burned_share, share(burned, miners_pay));
        add(&mut era.unearned_epochs, (miners_pay == 0).into());
        add(&mut era.epochs_without_leader_rule, header.extensions.standings.is_none().into());

        for (row, mining) in result.rows.iter().zip(mining) {
            if row.paid.is_zero() {
                continue;
            }
            let pay = self.pay.entry(row.coldkey).or_insert_with(|| PayRow {
                coldkey: row.coldkey.as_bytes().to_vec(),
                ..PayRow::default()
            });
            let delegated = row.delegated.get();
            let validating = row.paid.get().saturating_sub(mining).saturating_sub(delegated);
            add(&mut pay.mining, mining);
            add(&mut pay.validating, validating);
            add(&mut pay.delegators, delegated);
            add(&mut pay.share, share(mining, miners_pay));
            inject!(Bug::EraForgetsPay, pay.mining = mining);
        }
    }
}

const fn add(sum: &mut u64, part: u64) {
    *sum = sum.saturating_add(part);
}

fn share(part: u64, total: u64) -> u64 {
    let scaled = u128::from(part).saturating_mul(WHOLE_SHARE.into());
    scaled.checked_div(total.into()).and_then(|share| share.try_into().ok()).unwrap_or(0)
}

/// Encodes the leaf of an epoch from the fields of its cut.
#[must_use]
pub fn epoch_row(epoch: u64, time: u64, prev: &CutId, result_root: &Digest) -> Vec<u8> {
    let prev = prev.as_bytes().to_vec();
    EpochRow { epoch, time, prev, result_root: result_root.as_bytes().to_vec() }.encode_to_vec()
}

impl State {
    /// The closed eras, oldest first.
    #[must_use]
    pub fn closed_eras(&self) -> &[EraRow] {
        &self.eras.closed
    }

    /// The closed eras and then the open one, whose `epochs_root` is over its epochs so far.
    pub fn all_eras(&self) -> impl Iterator<Item = EraRow> {
        let open = self.eras.open.iter().map(|OpenEra { row, epochs, .. }| EraRow {
            epochs_root: epochs.root().as_bytes().to_vec(),
            ..row.clone()
        });
        self.eras.closed.iter().cloned().chain(open)
    }

    /// The first era, closed or not; `None` before the first epoch under `rules = 3`.
    #[must_use]
    pub fn first_era(&self) -> Option<&EraRow> {
        self.eras.closed.first().or(self.eras.open.as_ref().map(|open| &open.row))
    }

    /// The era that ends with the state's epoch, as the next epoch will close it, and its encoded pay
    /// rows.
    #[must_use]
    pub fn complete_era(&self) -> Option<(EraRow, Vec<Vec<u8>>)> {
        let OpenEra { row, epochs, pay } = self.eras.open.as_ref()?;
        let length = self.hyperparameters().extensions.rewards.era_epochs;
        let is_complete = row.last.is_multiple_of(length.into())
            || row.last.saturating_sub(row.first).saturating_add(1) >= ERA_EPOCHS
            || pay.len() >= ERA_COLDKEYS;
        if !is_complete {
            return None;
        }

        let leaves: Vec<Vec<u8>> = pay.values().map(Message::encode_to_vec).collect();
        let era = EraRow {
            last_cut: self.head.as_bytes().to_vec(),
            epochs_root: epochs.root().as_bytes().to_vec(),
            pay_root: merkle::root(&leaves).as_bytes().to_vec(),
            ..row.clone()
        };
        Some((era, leaves))
    }
}

#[cfg(test)]
#[allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]
mod tests {
    use ganglion_types::extensions::Rules;
    use ganglion_types::limits;

    use super::super::execute;
    use super::super::fixture::Subnet;
    use super::*;

    fn genesis() -> (Subnet, State) {
        let subnet = Subnet::new(&[30, 20], 2);
        let state = State::genesis(subnet.manifest.clone()).unwrap();
        (subnet, state)
    }

    fn revise(state: &mut State, era_epochs: u32) {
        let extensions = &mut state.parameters.hyperparameters.extensions;
        extensions.rules = Rules::V3;
        extensions.rewards.era_epochs = era_epochs;
    }

    fn advance(subnet: &Subnet, state: &mut State) -> EpochResult {
        let epoch = state.next_epoch().get();
        let items = [0, 1].map(|at| subnet.weights(at, epoch, 1, &[(2, 65_535), (3, 9_000)]));
        let executed = execute(state, state.chain.time + 10, &items).unwrap();
        let result = executed.result.clone();
        assert_eq!(executed.roots.result_root, result.root());
        *state = executed.into_state(CutId::new([u8::try_from(epoch).unwrap(); 32]));
        let read = State::from_rows(subnet.manifest.clone(), state.head(), &state.rows());
        assert_eq!(read.as_ref(), Ok(&*state));
        result
    }

    #[test]
    fn eras_begin_with_the_third_rules_and_account_for_all_pay_across_a_revision() {
        let (subnet, mut state) = genesis();
        for epoch in 1..=16 {
            match epoch {
                3 => revise(&mut state, 4),
                10 => revise(&mut state, 5),
                _ => {}
            }
            let result = advance(&subnet, &mut state);
            assert_eq!(result.header.extensions.history.is_some(), epoch >= 3);
            let Some((era, leaves)) = state.complete_era() else { continue };
            let pay = leaves.iter().map(|leaf| PayRow::decode(leaf.as_slice()).unwrap());
            let paid: u64 =
                pay.clone().map(|row| row.mining + row.validating).fold(0, u64::saturating_add);
            assert_eq!(paid + era.owner_part, era.emitted);
            let epochs = era.last - era.first + 1;
            assert!(
                epochs * WHOLE_SHARE - pay.map(|row| row.share).fold(0, u64::saturating_add)
                    <= 2 * epochs
            );
        }
        let spans: Vec<_> = state.closed_eras().iter().map(|era| era.first..=era.last).collect();
        assert_eq!(spans, [3..=4, 5..=8, 9..=10, 11..=15]);
        let mut rows = state.rows();
        rows.remove(&(1, [&[9][..], &5_u64.to_be_bytes()].concat())).unwrap();
        State::from_rows(subnet.manifest.clone(), state.head(), &rows).unwrap_err();
    }

    #[test]
    fn an_era_with_many_coldkeys_ends_early_and_fits_into_a_chunk() {
        let (subnet, mut state) = genesis();
        revise(&mut state, 4_096);
        advance(&subnet, &mut state);
        assert!(state.complete_era().is_none());
        for number in 0..ERA_COLDKEYS + 4_096 {
            let key = *merkle::leaf(&number.to_be_bytes()).as_bytes();
            let most = u64::MAX;
            let coldkey = key.to_vec();
            let row =
                PayRow { coldkey, mining: most, validating: most, delegators: most, share: most };
            state.eras.open.as_mut().unwrap().pay.insert(Coldkey::new(key), row);
        }
        assert!(state.rows()[&(1, vec![8])].len() + 64 < limits::SNAPSHOT_CHUNK_BYTES);
        advance(&subnet, &mut state);
        assert_eq!(state.closed_eras().len(), 1);
        assert!(state.eras.open.unwrap().pay.len() <= 4);
    }
}
