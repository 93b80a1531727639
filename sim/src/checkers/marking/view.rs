//! The rows of a state that cross-marking reads or writes, decoded from stored bytes.

use std::collections::BTreeMap;

use ganglion_types::proto;
use prost::Message;

use super::WHOLE;
use crate::checkers::ledger::{Rows, table};
use crate::checkers::tracks::Layout;

/// Ledger table numbers.
const PARTICIPANTS: u8 = 3;
const WEIGHTS: u8 = 4;
const COMMITS: u8 = 6;
const FORMER: u8 = 11;
const PARAMETERS: u8 = 12;
const MARKING: u8 = 15;
/// Participant roles.
pub(super) const VALIDATOR: u32 = 1;
const MINER: u32 = 2;

pub(super) type ByUid = BTreeMap<u32, u64>;

pub(super) fn decode<T: Message + Default>(bytes: &[u8]) -> T {
    T::decode(bytes).unwrap_or_default()
}

pub(super) fn number(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

pub(super) fn by_uid(uids: Vec<u32>, values: Vec<u32>) -> ByUid {
    uids.into_iter().zip(values.into_iter().map(u64::from)).collect()
}

/// The decaying sums of the comparisons between one author and one marker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Sums {
    pub(super) due: u64,
    pub(super) done: u64,
    pub(super) miss: u64,
    pub(super) chance: u64,
    /// From rules 6, the miss and the chance of the closest miners with half of the pay.
    pub(super) majority: Option<[u64; 2]>,
}

/// A validator's row in the marking table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Record {
    pub(super) since: u64,
    pub(super) completion: u64,
    pub(super) averages: ByUid,
    /// The comparison sums, by marker uid.
    pub(super) pairs: BTreeMap<u32, Sums>,
}

impl Default for Record {
    fn default() -> Self {
        Self { since: 0, completion: WHOLE, averages: ByUid::new(), pairs: BTreeMap::new() }
    }
}

impl Record {
    fn of(row: proto::MarkingRow) -> Self {
        let pair = |proto::MarkingPair { marker, due, done, miss, chance, majority }| {
            let majority = majority.map(|it| [it.miss, it.chance]);
            (marker, Sums { due, done, miss, chance, majority })
        };
        Self {
            since: row.since,
            completion: row.completion.into(),
            averages: by_uid(row.miners, row.averages),
            pairs: row.pairs.into_iter().map(pair).collect(),
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct View {
    pub(super) rules: proto::Hyperparameters,
    pub(super) participants: BTreeMap<u32, proto::ParticipantRow>,
    pub(super) weights: BTreeMap<u32, ByUid>,
    /// The unrevealed commits, by uid and epoch.
    pub(super) commits: BTreeMap<(u32, u64), proto::CommitRow>,
    pub(super) records: BTreeMap<u32, Record>,
    pub(super) layout: Layout,
    /// The leaders' outages, by track and the validator that saw them.
    pub(super) outages: BTreeMap<(u32, u32), proto::Outage>,
    /// The new key of each rotated hotkey.
    former: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The last epoch's incentives, which are stored only under `[payout]`.
    incentives: ByUid,
}

impl View {
    /// Decodes a state. Without a `[marking]` table or tracks, only the rules are decoded.
    pub(super) fn of(rows: &Rows) -> Self {
        let row = |key| rows.get(&key).map_or_default(Vec::as_slice);
        let parameters: proto::ParametersRow = decode(row((PARAMETERS, Vec::new())));
        let rules = parameters.hyperparameters.unwrap_or_default();
        let layout = Layout::of(rows);
        if rules.marking.is_none() && !layout.has_tracks() {
            return Self { rules, ..Self::default() };
        }
        let of_uids = |of| table(rows, of).map(|(key, row)| (number(&key[..2]) as u32, key, row));
        let vector = |row: proto::SparseRow| by_uid(row.uids, row.values);
        let incentives = layout.leads.get(&0).and_then(|lead| lead.incentives.clone());
        let outages = layout.leads.iter().flat_map(|(track, lead)| {
            lead.outages.iter().map(|outage| ((*track, outage.validator), *outage))
        });
        Self {
            rules,
            participants: of_uids(PARTICIPANTS).map(|(uid, _, row)| (uid, decode(row))).collect(),
            weights: of_uids(WEIGHTS).map(|(uid, _, row)| (uid, vector(decode(row)))).collect(),
            commits: of_uids(COMMITS)
                .map(|(uid, key, row)| ((uid, number(&key[4..])), decode(row)))
                .collect(),
            records: of_uids(MARKING).map(|(uid, _, row)| (uid, Record::of(decode(row)))).collect(),
            former: table(rows, FORMER)
                .map(|(key, row)| (key.clone(), decode::<proto::FormerRow>(row).successor))
                .collect(),
            outages: outages.collect(),
            incentives: vector(incentives.unwrap_or_default()),
            layout,
        }
    }

    /// Returns the `[marking]` table, unless `marks` is 0.
    pub(super) fn marking(&self) -> Option<proto::Marking> {
        self.rules.marking.filter(|table| table.marks > 0)
    }

    pub(super) fn extensions(&self) -> proto::Extensions {
        self.rules.extensions.unwrap_or_default()
    }

    /// Returns whether `[payout]` changes the miners' pay.
    pub(super) fn has_payout(&self) -> bool {
        let payout = self.extensions().payout.unwrap_or_default();
        payout.leader || payout.burn > 0 || payout.burn_uid.is_some()
    }

    /// Returns whether a uid is a miner on a track.
    pub(super) fn is_on(&self, track: u32, uid: u32) -> bool {
        self.is_miner(uid) && self.layout.track_of(uid) == track
    }

    pub(super) fn is_miner(&self, uid: u32) -> bool {
        self.participants.get(&uid).is_some_and(|participant| participant.role == MINER)
    }

    /// Returns whether a uid has neither changed hands nor switched tracks since `epoch` began.
    pub(super) fn is_known_in(&self, epoch: u64, uid: u32) -> bool {
        self.participants.get(&uid).is_some_and(|participant| participant.registered_at < epoch)
            && self.layout.placed_at(uid) < epoch
    }

    /// Returns the uid of a hotkey, following key rotations.
    pub(super) fn resolve_uid(&self, hotkey: &[u8]) -> Option<u32> {
        let mut hotkeys =
            std::iter::successors(Some(hotkey), |key| self.former.get(*key).map(Vec::as_slice));
        hotkeys.find_map(|hotkey| {
            self.participants
                .iter()
                .find(|(_, participant)| participant.hotkey == hotkey)
                .map(|(uid, _)| *uid)
        })
    }

    pub(super) fn members(&self) -> impl Iterator<Item = (u32, &proto::ParticipantRow)> {
        let all = self.participants.iter().map(|(uid, participant)| (*uid, participant));
        all.filter(|(_, participant)| {
            participant.permit && participant.role == VALIDATOR && participant.stake > 0
        })
    }

    /// Returns the stake of each member that is active in an epoch.
    pub(super) fn active(&self, epoch: u64) -> ByUid {
        let cutoff = self.rules.activity_cutoff;
        let active =
            self.members().filter(|(_, participant)| participant.last_update + cutoff >= epoch);
        active.map(|(uid, participant)| (uid, participant.stake)).collect()
    }

    /// Returns each miner's last payment, or 1 for all if no miner was paid.
    pub(super) fn payments(&self) -> ByUid {
        let miners = self.participants.iter().filter(|(_, participant)| participant.role == MINER);
        let payment = |(uid, participant): (&u32, &proto::ParticipantRow)| {
            let incentive = self.incentives.get(uid).copied().unwrap_or(0);
            (*uid, if self.has_payout() { incentive } else { participant.emission })
        };
        let mut payments: ByUid = miners.map(payment).collect();
        if payments.values().all(|payment| *payment == 0) {
            payments.values_mut().for_each(|payment| *payment = 1);
        }
        payments
    }

    /// Vacates a uid.
    pub(super) fn forget(&mut self, uid: u32) {
        self.participants.remove(&uid);
        self.commits.retain(|(of, _), _| *of != uid);
        self.weights.remove(&uid);
        self.records.remove(&uid);
        for weights in self.weights.values_mut() {
            weights.remove(&uid);
        }
        for record in self.records.values_mut() {
            record.averages.remove(&uid);
            record.pairs.remove(&uid);
        }
    }
}
