//! One epoch, decoded from stored bytes.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto::{self, extension_op, registry_op::Op};
use prost::Message;

use crate::checkers::ledger::{Rows, table};
use crate::checkers::marking::{contestant_scores, is_evaluation};
use crate::checkers::tracks::Layout;
use crate::checkers::{Key, wire};
use crate::host::Committed;

pub(super) const MILLION: i64 = 1_000_000;
/// Statuses of a submission.
pub(super) const QUEUED: u32 = 1;
pub(super) const ON_TRIAL: u32 = 2;
pub(super) const LEADING: u32 = 3;
pub(super) const REPLACED: u32 = 4;
pub(super) const LOST: u32 = 5;
/// Ledger table numbers.
const CHAIN: u8 = 1;
const ACCOUNTS: u8 = 2;
const PARTICIPANTS: u8 = 3;
const VECTORS: u8 = 4;
const BONDS: u8 = 5;
const COMMITS: u8 = 6;
/// The tables of delegations, entering stake and leaving stake.
const AMOUNTS: [u8; 3] = [7, 8, 9];
const PARAMETERS: u8 = 12;
const REVISIONS: u8 = 13;
/// Item kinds.
const WEIGHTS: u32 = 1;
const COMMIT: u32 = 2;
const REVEAL: u32 = 3;
const OPERATION: u32 = 4;
const EVIDENCE: u32 = 5;
/// Participant roles.
pub(super) const VALIDATOR: u32 = 1;
const MINER: u32 = 2;

fn decode<T: Message + Default>(bytes: &[u8]) -> T {
    T::decode(bytes).unwrap_or_default()
}

fn number(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// The rows of a state that the optional rules read or write.
#[derive(Clone, Debug, Default)]
pub(super) struct View {
    pub(super) rules: proto::Hyperparameters,
    task_params: Option<proto::TaskParams>,
    pub(super) layout: Layout,
    /// The uids that any weight or bond names.
    pub(super) weighed: BTreeSet<u32>,
    /// The stored weights, by validator and miner.
    pub(super) vectors: BTreeMap<u32, BTreeMap<u32, u32>>,
    /// The ends of the pauses after lost heats, by uid.
    pub(super) pauses: BTreeMap<u32, u64>,
    pub(super) back_pay_through: u64,
    pub(super) burned: u64,
    pub(super) participants: BTreeMap<u32, proto::ParticipantRow>,
    pub(super) lead: proto::LeadRow,
    pub(super) submissions: BTreeMap<u32, proto::SubmissionRow>,
    pub(super) records: BTreeMap<(u32, Vec<u8>), proto::RecordRow>,
    /// Links by wallet hotkey.
    pub(super) links: BTreeMap<Vec<u8>, proto::LinkRow>,
    pub(super) seats: BTreeMap<u32, proto::SeatRow>,
    pub(super) revisions: Vec<proto::RevisionRow>,
    pub(super) upgrade: Option<proto::UpgradeRow>,
    /// The votes to revoke, by revision.
    pub(super) revocations: BTreeMap<u64, proto::RevocationRow>,
    /// The amounts in the [`AMOUNTS`] tables, by table number and key.
    pub(super) amounts: BTreeMap<(u8, Vec<u8>), u64>,
    /// Account nonces by coldkey.
    pub(super) nonces: BTreeMap<Vec<u8>, u64>,
    /// The unrevealed weight commits, by uid and epoch.
    commits: BTreeMap<(u32, u64), proto::CommitRow>,
}

impl View {
    pub(super) fn of(rows: &Rows) -> Self {
        let mut view = Self { layout: Layout::of(rows), ..Self::default() };
        let uid = |bytes: &[u8]| number(&bytes[..2]) as u32;
        for (key, row) in table(rows, CHAIN) {
            match key.as_slice() {
                [] => view.burned = decode::<proto::ChainRow>(row).burned,
                [3] => view.lead = decode(row),
                [4, key @ ..] => drop(view.submissions.insert(uid(key), decode(row))),
                [5, key @ ..] => {
                    drop(view.records.insert((uid(key), key[2..].into()), decode(row)))
                }
                [6, hotkey @ ..] => drop(view.links.insert(hotkey.into(), decode(row))),
                [7, key @ ..] => drop(view.seats.insert(uid(key), decode(row))),
                [14] => view.upgrade = Some(decode(row)),
                [15, key @ ..] => drop(view.revocations.insert(number(key), decode(row))),
                _ => {}
            }
        }
        view.pauses = view.lead.pauses.iter().map(|pause| (pause.uid, pause.until)).collect();
        view.back_pay_through = view.lead.back_pay_through;
        for (key, row) in table(rows, VECTORS) {
            let proto::SparseRow { uids, values } = decode(row);
            view.vectors.insert(uid(key), uids.into_iter().zip(values).collect());
        }
        view.revisions = table(rows, REVISIONS).map(|(_, row)| decode(row)).collect();
        for number in AMOUNTS {
            let amount = |row: &[u8]| decode::<proto::AmountRow>(row).amount;
            view.amounts
                .extend(table(rows, number).map(|(key, row)| ((number, key.clone()), amount(row))));
        }
        let nonce = |row: &[u8]| decode::<proto::AccountRow>(row).nonce;
        view.nonces = table(rows, ACCOUNTS).map(|(key, row)| (key.clone(), nonce(row))).collect();
        view.participants =
            table(rows, PARTICIPANTS).map(|(key, row)| (uid(key), decode(row))).collect();
        view.commits = table(rows, COMMITS)
            .map(|(key, row)| ((uid(key), number(&key[4..])), decode(row)))
            .collect();
        view.task_params = rows.get(&(PARAMETERS, vec![1])).map(|row| decode(row));
        let vectors = table(rows, VECTORS).chain(table(rows, BONDS));
        view.weighed = vectors.flat_map(|(_, row)| decode::<proto::SparseRow>(row).uids).collect();
        let parameters = rows.get(&(PARAMETERS, Vec::new())).map(|row| decode(row));
        view.rules = parameters
            .and_then(|row: proto::ParametersRow| row.hyperparameters)
            .unwrap_or_default();
        view
    }

    /// Returns whether the state has neither optional rules nor any of their rows.
    pub(super) fn is_plain(&self) -> bool {
        let has_rows = !self.submissions.is_empty() || !self.records.is_empty();
        self.rules.extensions.is_none() && !has_rows && self.lead == proto::LeadRow::default()
    }

    pub(super) fn extensions(&self) -> proto::Extensions {
        self.rules.extensions.unwrap_or_default()
    }

    pub(super) fn payout(&self) -> proto::PayoutRules {
        self.extensions().payout.unwrap_or_default()
    }

    pub(super) fn has_rules_2(&self) -> bool {
        self.extensions().rules >= 2
    }

    pub(super) fn has_rules_4(&self) -> bool {
        self.extensions().rules >= 4
    }

    pub(super) fn has_rules_5(&self) -> bool {
        self.extensions().rules >= 5
    }

    pub(super) fn has_rules_6(&self) -> bool {
        self.extensions().rules >= 6
    }

    pub(super) fn has_heats(&self) -> bool {
        self.is_competition() && self.has_rules_6()
    }

    /// Returns whether `uid` has an open commit of `epoch` that is flagged as expired.
    pub(super) fn has_expired_commit(&self, uid: u32, epoch: u64) -> bool {
        self.commits.get(&(uid, epoch)).is_some_and(|commit| commit.seq >> 62 == 3)
    }

    pub(super) fn compares_means(&self) -> bool {
        self.is_competition() && self.extensions().rules >= 3
    }

    pub(super) fn is_competition(&self) -> bool {
        self.extensions().competition.is_some()
    }

    pub(super) fn leader(&self) -> Option<u32> {
        self.lead.leader.as_ref()?.uid
    }

    pub(super) fn is_miner(&self, uid: u32) -> bool {
        self.participants.get(&uid).is_some_and(|row| row.role == MINER)
    }

    /// Returns the stake of a committee member, or 0 for any other uid.
    pub(super) fn stake(&self, uid: u32) -> u64 {
        let member = self.participants.get(&uid).filter(|row| row.permit && row.role == VALIDATOR);
        member.map_or(0, |row| row.stake)
    }

    /// Returns whether these uids hold over half of the committee's stake.
    pub(super) fn is_majority(&self, uids: impl Iterator<Item = u32>) -> bool {
        let all: u64 = self.participants.keys().map(|uid| self.stake(*uid)).sum();
        2 * uids.map(|uid| self.stake(uid)).sum::<u64>() > all
    }

    /// Returns whether these uids hold over two thirds of the committee's stake.
    pub(super) fn is_quorum(&self, uids: impl Iterator<Item = u32>) -> bool {
        let all: u64 = self.participants.keys().map(|uid| self.stake(*uid)).sum();
        3 * uids.map(|uid| self.stake(uid)).sum::<u64>() > 2 * all
    }

    /// Returns the submissions that are queued or on trial, in queue order.
    pub(super) fn queue(&self) -> Vec<(u32, &proto::SubmissionRow)> {
        let pending = self.submissions.iter().filter(|(_, row)| row.status <= ON_TRIAL);
        let mut queue: Vec<_> = pending.map(|(uid, row)| (*uid, row)).collect();
        queue.sort_by_key(|(uid, row)| (row.submitted_at, *uid));
        queue
    }

    /// Returns the task params of a track.
    fn params(&self, track: u32) -> BTreeMap<&String, &proto::TaskParam> {
        let own = self.layout.get(track).and_then(|track| track.params.as_ref());
        let entries = self.task_params.iter().chain(own).flat_map(|params| &params.entries);
        entries.map(|entry| (&entry.key, entry)).collect()
    }

    fn uid_of(&self, hotkey: &[u8]) -> Option<u32> {
        self.participants.iter().find(|(_, row)| row.hotkey == hotkey).map(|(uid, _)| *uid)
    }
}

/// Weights from a round that a validator scored.
#[derive(Clone, Debug, Default)]
pub(super) struct Evaluation {
    pub(super) made_in: u64,
    /// The revealed weights by uid. Empty without commit-reveal, which competitions always use.
    pub(super) weights: BTreeMap<u32, u64>,
    /// The revealed scores by uid. Empty except in a competition under rules 2.
    pub(super) scores: BTreeMap<u32, u64>,
    /// The tracks whose round was void.
    pub(super) unscored: Vec<u32>,
}

impl Evaluation {
    /// `seq` is the sequence number of the commit.
    fn of(before: &View, reveal: proto::WeightReveal, seq: u64) -> Option<Self> {
        let scores = if before.is_competition() && before.has_rules_2() {
            contestant_scores(&reveal)?
        } else {
            is_evaluation(&reveal).then(BTreeMap::new)?
        };
        let weights = reveal.uids.into_iter().zip(reveal.values.into_iter().map(u64::from));
        let unscored = before.layout.unscored(reveal.epoch, seq);
        Some(Self { made_in: reveal.epoch, weights: weights.collect(), scores, unscored })
    }

    pub(super) fn score(&self, uid: u32) -> u64 {
        self.scores.get(&uid).copied().unwrap_or(0)
    }
}

#[derive(Clone, Debug)]
pub(super) struct Step {
    pub(super) epoch: u64,
    pub(super) score_power: u32,
    /// The track whose lead and standings these are; see [`Self::by_track`].
    pub(super) track: u32,
    pub(super) before: View,
    pub(super) after: View,
    pub(super) header: proto::ResultHeader,
    pub(super) results: BTreeMap<u32, proto::ResultRow>,
    /// The hotkeys that miners serve after the epoch, as computed by the node.
    pub(super) callers: Option<BTreeMap<Key, u32>>,
    /// All operations, in order of item id.
    pub(super) signed: Vec<proto::RegistryOp>,
    /// The operations signed by hotkeys, each with the signer's uid.
    pub(super) operations: Vec<(u32, Op)>,
    /// New evaluations by validator uid.
    ///
    /// `None` if the cut has evidence, which changes stakes and voids weights before they are
    /// counted. The checkers then trust the count in the result.
    pub(super) evaluations: Option<BTreeMap<u32, Evaluation>>,
}

impl Step {
    pub(super) fn new(
        mut before: View,
        committed: &Committed,
        after: View,
        score_power: u32,
    ) -> Self {
        let mut items: Vec<proto::Item> =
            committed.items.iter().map(|bytes| decode(bytes)).collect();
        items.sort_by_cached_key(wire::item_id);
        let results = committed.results.iter().map(|bytes| decode::<proto::ResultRow>(bytes));
        // Absent validators lose their permits before Yuma runs, so their stake weight is 0.
        for row in results.clone().filter(|row| row.stake_weight == 0 && !row.validator_permit) {
            before.participants.entry(row.uid).and_modify(|participant| participant.permit = false);
        }
        let operations = bodies::<proto::RegistryOp>(&items, OPERATION)
            .filter_map(|body| Some((before.uid_of(&body.signer)?, body.op?)));
        let has_evidence = items.iter().any(|item| item.kind == EVIDENCE);
        Self {
            epoch: committed.epoch,
            track: 0,
            header: decode(&committed.header),
            results: results.map(|row| (row.uid, row)).collect(),
            callers: committed.callers.clone(),
            signed: bodies(&items, OPERATION).collect(),
            operations: operations.collect(),
            evaluations: (!has_evidence).then(|| evaluations(&before, &items, committed.epoch)),
            score_power,
            before,
            after,
        }
    }

    pub(super) fn burned_pay(&self) -> u64 {
        self.header.extensions.map_or(0, |extensions| extensions.burned_pay)
    }

    pub(super) fn standings(&self) -> Option<proto::Standings> {
        self.header.extensions?.standings
    }

    /// Returns the leader before the epoch, unless it was slashed before Yuma ran or is now the
    /// burn uid.
    pub(super) fn incumbent(&self) -> Option<u32> {
        let leader = self.before.leader().filter(|uid| self.results.contains_key(uid));
        leader.filter(|uid| Some(*uid) != self.before.payout().burn_uid)
    }

    /// Returns the leader according to the epoch's result.
    pub(super) fn paid_leader(&self) -> Option<u32> {
        Some(self.standings()?.leader?.uid)
    }

    /// Returns the uid that took the lead in this epoch.
    pub(super) fn winner(&self) -> Option<u32> {
        self.paid_leader().filter(|uid| Some(*uid) != self.incumbent())
    }

    /// Returns the former leaders at the time of the payout, newest first.
    pub(super) fn former(&self) -> Vec<Option<u32>> {
        let ended = self.before.lead.leader.iter().filter(|reign| reign.uid != self.paid_leader());
        let reigns = ended.chain(&self.before.lead.former);
        reigns.map(|reign| reign.uid.filter(|uid| self.results.contains_key(uid))).collect()
    }

    /// Returns whether the leader gave up its lead after the payout by submitting again.
    pub(super) fn leader_resubmits(&self) -> bool {
        let row = self.paid_leader().and_then(|uid| self.after.submissions.get(&uid));
        // The retirement of its track removes the new submission at once.
        let is_removed = self.retires() && self.paid_leader().is_some_and(|uid| self.submits(uid));
        self.before.has_rules_2() && row.map_or(is_removed, |row| row.submitted_at == self.epoch)
    }

    pub(super) fn submits(&self, uid: u32) -> bool {
        self.extension_ops(uid).any(|op| matches!(op, extension_op::Op::Submit(_)))
    }

    /// Returns whether a revision changes what is measured, which restarts streaks and trials under
    /// rules 2.
    pub(super) fn restarts(&self) -> bool {
        let [before, after] = [&self.before, &self.after].map(|view| {
            let mut limits = view.extensions().competition.unwrap_or_default();
            limits.trials = 0;
            limits.fetch_epochs = 0;
            limits.work = 0;
            limits.private_epochs = 0;
            limits.longest_heat = 0;
            (view.extensions().rules, view.params(self.track), limits)
        });
        self.after.has_rules_2() && before != after
    }

    /// Returns the margin by which a challenger must beat the leader, in millionths.
    pub(super) fn margin(&self) -> i64 {
        if self.incumbent().is_none() {
            return 0;
        }
        let rules = self.before.payout();
        self.before.lead.leader.as_ref().map_or(0, |reign| {
            let margin = i64::from(rules.margin);
            let decay = i64::from(rules.margin_decay);
            let age = ((self.epoch - reign.since) as i64).min(decay);
            let power = if self.before.compares_means() { self.score_power } else { 1 };
            (margin - (margin - i64::from(rules.margin_floor)) * age / decay.max(1))
                / i64::from(power)
        })
    }

    /// Returns whether the same participant holds a uid before and after the epoch.
    pub(super) fn stays(&self, uid: u32) -> bool {
        let since = |view: &View| view.participants.get(&uid).map(|row| row.registered_at);
        since(&self.before).is_some() && since(&self.before) == since(&self.after)
    }

    /// Returns whether a uid still mines, and on the same track.
    pub(super) fn stays_miner(&self, uid: u32) -> bool {
        self.stays(uid) && self.after.is_miner(uid) && !self.switches(uid)
    }

    /// Returns whether a uid was pruned: it was vacated although this cut has no evidence, and its
    /// holder neither deregistered nor stopped mining.
    pub(super) fn is_pruned(&self, uid: u32) -> bool {
        let asked = |(by, op): &(u32, Op)| match op {
            Op::Deregister(_) => *by == uid,
            Op::Serve(serve) => *by == uid && serve.role == VALIDATOR,
            _ => false,
        };
        !self.stays(uid) && self.evaluations.is_some() && !self.operations.iter().any(asked)
    }

    /// Returns the extension operations, such as records and submissions, that a uid signed in this
    /// cut.
    pub(super) fn extension_ops(&self, uid: u32) -> impl Iterator<Item = &extension_op::Op> {
        self.operations.iter().filter_map(move |(by, op)| match op {
            Op::Extension(extension) if *by == uid => extension.op.as_ref(),
            _ => None,
        })
    }
}

/// Returns the payload of an extension operation, or `None` for any other operation.
pub(super) fn extension(op: &proto::RegistryOp) -> Option<&extension_op::Op> {
    match op.op.as_ref()? {
        Op::Extension(extension) => extension.op.as_ref(),
        _ => None,
    }
}

fn bodies<T: Message + Default>(items: &[proto::Item], kind: u32) -> impl Iterator<Item = T> {
    items.iter().filter(move |item| item.kind == kind).map(|item| decode(&item.body))
}

/// Returns the new evaluations in a cut that has no evidence, except those of validators that
/// forfeit the epoch.
fn evaluations(before: &View, items: &[proto::Item], epoch: u64) -> BTreeMap<u32, Evaluation> {
    let mut found = BTreeMap::new();
    let mut open = before.commits.clone();
    let mut reveals: Vec<proto::WeightReveal> = bodies(items, REVEAL).collect();
    reveals.sort_by_key(|reveal| reveal.epoch);
    for reveal in reveals {
        let Some(uid) = before.uid_of(&reveal.signer) else { continue };
        let seq = open.remove(&(uid, reveal.epoch)).map_or(0, |commit| commit.seq);
        if reveal.epoch < before.participants[&uid].last_update {
            continue;
        }
        found.remove(&uid);
        found.extend(Evaluation::of(before, reveal, seq).map(|evaluation| (uid, evaluation)));
    }
    let mut plain: Vec<proto::Weights> = bodies(items, WEIGHTS).collect();
    plain.sort_by_key(|body| body.seq);
    for body in &plain {
        let Some(uid) = before.uid_of(&body.signer) else { continue };
        let unscored = before.layout.unscored(epoch, body.seq);
        found.insert(uid, Evaluation { made_in: epoch, unscored, ..Evaluation::default() });
    }
    let commits = bodies::<proto::WeightCommit>(items, COMMIT).map(|body| (body.signer, body.seq));
    let statements = plain.into_iter().map(|body| (body.signer, body.seq)).chain(commits);
    let mut seen = BTreeSet::new();
    let repeated = statements.filter(|statement| !seen.insert(statement.clone()));
    let repeated = repeated.filter_map(|(signer, _)| before.uid_of(&signer));
    let grace = u64::from(before.rules.reveal_grace);
    let expired = open.keys().filter(|(_, made)| made + grace < epoch).map(|(uid, _)| *uid);
    for uid in repeated.chain(expired) {
        found.remove(&uid);
    }
    found
}
