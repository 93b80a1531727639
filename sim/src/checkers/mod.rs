//! Invariant checkers, implemented independently of the code under test.
//!
//! Checkers see only the bytes that a process sent, wrote or stored. They decode the published
//! messages and restate every rule from `docs/spec`; they call no predicate of the code under test.
//!
//! | checker | invariant |
//! |---|---|
//! | [`chain`] | all honest nodes store the same cut for each epoch, certified by a quorum of real precommits, and never lose it |
//! | [`ledger`] | the rows lead to the cut's state root; amounts are conserved; the emission is the full budget or zero; stake moves within its bound; a reassigned uid inherits no weights or bonds; no operation can be executed again; accounts exist only for owners |
//! | [`reveals`] | weights revealed in a cut match their commitment |
//! | [`signatures`] | no honest key equivocates or violates its lock, even across restarts |
//! | [`inclusion`] | a cut cites a quorum's lists of its epoch, contains every item that more than 1/3 of the stake listed, and uses their median time |
//! | `secrecy` | no honest node reveals weights before their commit is certified |
//! | [`opening`] | an honest validator reveals the weights that it committed to |
//! | [`evidence`] | only Byzantine nodes are accused or penalized |
//! | [`justice`] | a public equivocator is slashed and leaves the committee |
//! | `medium` | nothing is sent before it is durable |
//! | `window` | no honest node sends its inclusion list early, unless more than 1/3 of stake did |
//! | `rounds` | in round format 2, a bundle is fetched after the commit deadline, scored if it arrives, and scores 0 if not |
//! | `params` | task params change only as proposed, and not before their epoch |
//! | `pay`, `leader`, `trials`, `queue`, `records`, `links`, `serving`, `admission`, `restaking`, `revisions` | the optional rules hold; see `contest` |
//! | `tracks`, `scores` | tracks change only as signed and approved, and each is scored and expires on its own |
//! | `supplied` | external weights are published as supplied, while valid, and count once |
//! | `relaunch` | a successor carries the state of its parent |
//! | `sheets`, `marks`, `comparisons`, `factors`, `dividends` | the rules of cross-marking hold; see `marking` |
//! | `eras` | each header commits to all earlier epochs under rules 3, and an era's totals are the sums of its payments |
//! | `milestones` | nodes return and join among pruned peers, and never follow departed keys; see `ages` |
//! | `seats` | only absent validators are unseated, never a connected honest one; no newcomer grows to a third; the emission halves on time |
//! | `resume` | if every validator runs, the subnet continues; a validator is mute only with cause, and does not resume by itself after a vote that its watermark or a peer shows |
//! | `restore` | no validator signs while every running node has lost its disk; the subnet continues once an intact node returns, or one is resumed |
//! | `checkpoint` | no node stores a cut that contradicts its checkpoint, or follows departed keys without comparing; it finds a proven conflict, and catches up once a checkpoint decides |
//! | `halt`, `store`, `start`, `liveness` | honest nodes never halt, write epochs out of order or lose retained results; they always restart without a rebuild, and resume certifying |
//!
//! Liveness is checked by [`crate::simulation`].
//!
//! A run's last phase can destroy a validator's slashing-protection data, so the checkers then make
//! these exceptions:
//!
//! * A key that lost its record may contradict itself in that open epoch, reuse item numbers, and
//!   count a supplied weight vector once more. `medium` skips its node until it has recovered.
//! * `opening` does not demand timely reveals, and `justice` forgets pending offences when a node
//!   is switched off.
//! * If a lost vote makes a third of the stake faulty, only `resume` and `start` remain.

pub mod chain;
mod contest;
pub(crate) mod durability;
mod eras;
pub mod evidence;
pub mod inclusion;
pub mod justice;
pub mod ledger;
mod marking;
pub mod opening;
mod params;
pub(crate) mod relaunch;
pub mod reveals;
pub(crate) mod rounds;
pub(crate) mod seats;
pub mod signatures;
pub(crate) mod supplied;
#[cfg(test)]
mod tests;
pub(crate) mod tracks;
mod window;
pub(crate) mod wire;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::Hash;

use foldhash::{HashMap, HashSet};
use ganglion_types::proto::{self, agreement_message::Message};
use ganglion_types::{CutId, Epoch};
use prost::Message as _;

use crate::host::{Committed, Note};

/// A broken invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The name of the checker that reported it.
    pub checker: &'static str,
    /// A description of what the checker observed.
    pub facts: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.checker, self.facts)
    }
}

/// A public key.
pub(crate) type Key = [u8; 32];
/// The stake of each member of a committee.
pub(crate) type Stakes = BTreeMap<Key, u64>;

/// Returns whether `held` is more than 2/3 of `total`.
pub(crate) fn is_quorum(held: u64, total: u64) -> bool {
    u128::from(held) * 3 > u128::from(total) * 2
}

/// Returns whether `held` is more than 1/3 of `total`.
pub(crate) fn is_third(held: u64, total: u64) -> bool {
    u128::from(held) * 3 > u128::from(total)
}

/// Sums the stakes of the given keys.
pub(crate) fn stake_of<'a>(stakes: &Stakes, some: impl IntoIterator<Item = &'a Key>) -> u64 {
    some.into_iter().filter_map(|key| stakes.get(key)).sum()
}

/// All checkers of one simulation run.
#[derive(Debug)]
pub struct Checkers {
    honest: BTreeSet<Key>,
    chain: chain::Chain,
    ledger: ledger::Ledger,
    signatures: signatures::Signatures,
    inclusion: inclusion::Inclusion,
    reveals: reveals::Reveals,
    evidence: evidence::Evidence,
    opening: opening::Opening,
    justice: justice::Justice,
    windows: window::Windows,
    pub(crate) rounds: rounds::Rounds,
    pub(crate) params: params::Params,
    pub(crate) contest: contest::Contest,
    pub(crate) seats: seats::Seats,
    pub(crate) eras: eras::Eras,
    pub(crate) supplied: supplied::Supplied,
    pub(crate) marking: marking::Marking,
    pub(crate) scores: tracks::Scores,
    /// The simulation time of the events being reported.
    pub(crate) now: u64,
    /// The epochs whose commit returned an error, by node. They may be durable nevertheless.
    attempted: BTreeMap<usize, Vec<Committed>>,
    /// For each Byzantine message, the first honest node to validate it and whether it accepted it.
    verdicts: HashMap<Vec<u8>, (usize, bool)>,
    /// Votes, lists and certified items that were already checked, so that duplicates can be
    /// skipped.
    votes: HashSet<proto::Vote>,
    lists: HashSet<proto::Item>,
    decided: HashSet<Vec<u8>>,
    found: Vec<Violation>,
    /// The nodes that may relay their own messages from before the loss of a record.
    pub(crate) unrecorded: BTreeSet<usize>,
    /// The checkers whose violations count; `None` for all.
    pub(crate) only: Option<Vec<&'static str>>,
    /// Whether safety is required, which is only the case below the fault bound.
    pub(crate) safety: bool,
}

/// The maximum number of violations to keep. Usually only the first matters.
const VIOLATIONS_MAX: usize = 32;

impl Checkers {
    /// Creates the checkers for a run with these honest keys and genesis rows.
    pub(crate) fn new(
        subnet: Key,
        honest: BTreeSet<Key>,
        genesis: BTreeMap<(u8, Vec<u8>), Vec<u8>>,
        safety: bool,
    ) -> Self {
        let params = params::Params::new(&genesis);
        let contest = contest::Contest::new(subnet, &genesis);
        let supplied = supplied::Supplied::new(&genesis);
        let seats = seats::Seats::new(&genesis);
        let marking = marking::Marking::new(&genesis);
        let eras = eras::Eras::new(&genesis);
        let mut scores = tracks::Scores::default();
        scores.committed(0, &genesis);
        let ledger = ledger::Ledger::new(genesis);
        Self {
            chain: chain::Chain::new(subnet),
            signatures: signatures::Signatures::default(),
            inclusion: inclusion::Inclusion::default(),
            reveals: reveals::Reveals::new(subnet),
            evidence: evidence::Evidence::default(),
            opening: opening::Opening::default(),
            justice: justice::Justice::default(),
            windows: window::Windows::default(),
            rounds: rounds::Rounds::default(),
            params,
            contest,
            seats,
            eras,
            supplied,
            marking,
            scores,
            now: 0,
            attempted: BTreeMap::new(),
            verdicts: HashMap::default(),
            votes: HashSet::default(),
            lists: HashSet::default(),
            decided: HashSet::default(),
            honest,
            ledger,
            found: Vec::new(),
            unrecorded: BTreeSet::new(),
            only: None,
            safety,
        }
    }

    /// Returns the violations found so far.
    #[must_use]
    pub fn found(&self) -> &[Violation] {
        &self.found
    }

    pub(crate) fn report(&mut self, checker: &'static str, facts: impl Into<String>) {
        let applies = self.only.as_ref().is_none_or(|only| only.contains(&checker));
        if applies && self.found.len() < VIOLATIONS_MAX {
            self.found.push(Violation { checker, facts: facts.into() });
        }
    }

    /// Registers the key of an honest node that joins during the run.
    pub(crate) fn honest_key(&mut self, key: Key) {
        self.honest.insert(key);
    }

    /// Notes that a node starts with another disk, which may have fewer epochs.
    pub(crate) fn forget_store(&mut self, node: usize) {
        self.chain.forget(node);
        self.attempted.remove(&node);
    }

    /// Notes that a node has lost what it signed through its open `epoch`. It may contradict itself
    /// there, but in no other epoch, and may use its item numbers again.
    pub(crate) fn lose_record(&mut self, node: usize, key: Key, epoch: u64) {
        self.unrecorded.insert(node);
        self.signatures.lose_record(key, epoch);
        self.opening.lose_record(key);
        self.supplied.lose_record(key);
        if self.has_voted(&key, epoch) {
            self.evidence.excused.insert((key, epoch));
        }
    }

    /// Notes that an operator stops a node, which may cost its reveals and its unpublished evidence.
    pub(crate) fn expect_outage(&mut self) {
        self.opening.expect_outage();
        self.justice.lose_witnesses();
    }

    /// Returns whether a key has sent a vote in an epoch.
    pub(crate) fn has_voted(&self, key: &Key, epoch: u64) -> bool {
        self.signatures.has_voted(key, epoch)
    }

    /// Returns the certified cut of an epoch.
    pub(crate) fn checkpoint(&self, epoch: u64) -> Option<(Epoch, CutId)> {
        self.chain.id(epoch).map(|id| (Epoch::new(epoch), CutId::new(id)))
    }

    /// Returns the Byzantine stake and the total stake of an epoch's committee.
    pub(crate) fn dishonest_stake(&self, epoch: u64) -> Option<(u64, u64)> {
        let stakes = self.ledger.committee(epoch)?;
        let honest = stake_of(stakes, &self.honest);
        let total: u64 = stakes.values().sum();
        Some((total - honest, total))
    }

    /// Returns a hotkey's stake in an epoch's committee.
    pub(crate) fn member_stake(&self, epoch: u64, hotkey: &Key) -> u64 {
        self.ledger.committee(epoch).map_or(0, |stakes| stake_of(stakes, [hotkey]))
    }

    /// Returns the last epoch that any honest node has stored.
    pub(crate) fn last(&self) -> u64 {
        self.chain.last()
    }

    /// Returns the number of mandatory items in all checked cuts.
    pub(crate) const fn mandatory(&self) -> u64 {
        self.inclusion.mandatory
    }

    /// Returns the number of honest prevotes cast under a lock, and how many of them faced a
    /// proposal of another cut.
    pub(crate) const fn locked(&self) -> (u64, u64) {
        self.signatures.locked
    }

    /// Returns the number of witnessed equivocators that were slashed.
    pub(crate) const fn punished(&self) -> u64 {
        self.justice.punished
    }

    /// Records that every honest node has made progress since the faults stopped.
    pub(crate) fn mark_fault_free(&mut self) {
        self.opening.mark_fault_free();
    }

    /// Returns the epoch and signer of a weight commit that an honest node sent and no cut contains
    /// yet.
    pub(crate) fn uncertified_commit(&self) -> Option<(u64, Key)> {
        self.opening.uncertified_commit()
    }

    /// Returns the extra epochs allowed for a weight reveal.
    pub(crate) const fn reveal_grace(&self) -> u64 {
        self.ledger.reveal_grace()
    }

    /// Returns the epoch by which all witnessed equivocators must have lost their seats.
    pub(crate) fn due(&self) -> u64 {
        self.justice.due()
    }

    pub(crate) fn is_honest(&self, signer: &[u8]) -> bool {
        self.honest.contains(&wire::key(signer))
    }

    /// Records that a Byzantine vote reached an honest node during the vote's epoch. `all` is the
    /// number of running honest nodes.
    pub(crate) fn vote_arrives(&mut self, node: usize, vote: &proto::Vote, all: usize) {
        let epoch = vote.body.as_ref().map_or(0, |body| body.epoch);
        let committee = self.ledger.committee(epoch);
        if committee.is_some_and(|members| members.contains_key(&wire::key(&vote.signer))) {
            self.justice.arrives(node, vote, all);
        }
    }

    /// Returns the first epoch with two certified cuts.
    pub(crate) const fn forked(&self) -> Option<u64> {
        self.chain.forked
    }

    /// Returns the keys that sent conflicting votes or proposals in an epoch.
    pub(crate) fn equivocators(&self, epoch: u64) -> BTreeSet<Key> {
        self.signatures.equivocators(epoch)
    }

    /// Returns the stake that provably equivocated in an epoch, and the committee's total stake.
    pub(crate) fn equivocating_stake(&self, epoch: u64) -> (u64, u64) {
        let Some(stakes) = self.ledger.committee(epoch) else { return (0, 0) };
        (stake_of(stakes, &self.equivocators(epoch)), stakes.values().sum())
    }

    /// Checks an outgoing agreement message.
    ///
    /// Checkers verify no signatures. A message with an honest signer from a Byzantine sender is
    /// either a duplicate or a forgery, so it is ignored.
    pub(crate) fn on_sent(&mut self, bytes: &[u8], honest: bool) {
        let Some(message) = wire::message(bytes) else { return };
        self.message(&message, honest);
    }

    pub(crate) fn message(&mut self, message: &Message, honest: bool) {
        if !honest && wire::signer(message).is_some_and(|signer| self.honest.contains(&signer)) {
            return;
        }
        match message {
            Message::Vote(vote) if !is_new(&mut self.votes, vote) => return,
            Message::List(item) if !is_new(&mut self.lists, item) => return,
            Message::Vote(vote) if self.is_honest(&vote.signer) => self.justice.honest_vote(vote),
            _ => {}
        }
        let facts = self.signatures.on_sent(message, &self.honest);
        if let Message::List(item) = message {
            self.inclusion.list(item);
            self.windows.list(item);
        }
        self.extend("signatures", facts);
    }

    /// Checks that an honest node does not publish its inclusion list too early.
    pub(crate) fn check_list_timing(&mut self, node: usize, bytes: &[u8]) {
        if !self.safety {
            return;
        }
        let Some(message) = wire::message(bytes) else { return };
        let stakes = |epoch| self.ledger.committee(epoch).cloned();
        if let Some(facts) = self.windows.check_outgoing(node, &message, self.now, stakes) {
            self.report("window", facts);
        }
    }

    /// Checks the votes that a process sent while handling one event. Call this after each event.
    pub(crate) fn check_pending_votes(&mut self) {
        let facts = self.signatures.check_pending_votes(&self.ledger);
        self.extend("signatures", facts);
    }

    /// Checks an item that an honest node publishes.
    pub(crate) fn item(&mut self, bytes: &[u8]) {
        self.opening.item(bytes);
        if let Err(facts) = self.scores.item(bytes) {
            self.report("scores", facts);
        }
        let facts = self.signatures.item(bytes, &self.honest);
        self.extend("signatures", facts);
        if let Some(facts) = self.evidence.item(bytes, &self.honest) {
            self.report("evidence", facts);
        }
        if let Some(facts) = secrecy(bytes, self.chain.last()) {
            self.report("secrecy", facts);
        }
    }

    /// Records an item from a response, if it is an inclusion list.
    pub(crate) fn held_item(&mut self, item: &proto::Item) {
        if item.kind == inclusion::LIST {
            self.inclusion.list(item);
        }
    }

    /// Records the body of an inclusion list from a response.
    pub(crate) fn body(&mut self, body: &proto::ListBody) {
        self.inclusion.body(body);
    }

    fn extend(&mut self, checker: &'static str, facts: Vec<String>) {
        for fact in facts {
            self.report(checker, fact);
        }
    }

    /// Checks a node's own precommit in a certificate that it stores, as if it were sent now. After a
    /// crash between logging and sending, the certificate is the first to carry it.
    pub(crate) fn own_precommit(&mut self, signer: &Key, committed: &Committed) {
        let facts = self.signatures.own_precommit(signer, &committed.certificate, &self.honest);
        if self.safety {
            self.extend("signatures", facts);
        }
    }

    /// Checks an action of an honest process.
    pub(crate) fn note(&mut self, node: usize, note: &Note) {
        match note {
            Note::Logged(record) => self.inclusion.record(record),
            Note::Committed(committed) => self.committed(node, committed),
            Note::Attempted(attempted) => {
                self.attempted.entry(node).or_default().push(attempted.as_ref().clone());
            }
            Note::Early(facts) if !self.unrecorded.contains(&node) => {
                self.report("medium", format!("node {node}: {facts}"))
            }
            // Once the subnet is forked, each half rightly refuses what the other one certified.
            Note::Blamed(key, why) if self.honest.contains(key) && self.forked().is_none() => {
                let name = wire::short(key);
                self.report("blame", format!("node {node} blames honest {name} for {why}"));
            }
            _ => {}
        }
    }

    fn committed(&mut self, node: usize, committed: &Committed) {
        let epoch = committed.epoch;
        self.windows.stored(node, epoch, self.now);
        let facts =
            self.chain.committed(node, committed, &self.ledger, &self.signatures, &self.honest);
        if self.safety {
            self.extend("chain", facts);
        }
        let facts = self.ledger.committed(committed);
        if self.safety {
            self.extend("ledger", facts);
            let facts = self.reveals.committed(committed);
            self.extend("reveals", facts);
            if let Some(facts) = self.params.committed(committed) {
                self.report("params", facts);
            }
            let rows = self.ledger.rows();
            self.scores.committed(epoch, rows);
            let marking = self.marking.committed(committed, rows, &self.honest);
            let power = self.marking.task.score_power;
            let contest = self.contest.committed(self.marking.adjusted(committed), rows, power);
            for (checker, facts) in marking.into_iter().chain(contest) {
                self.report(checker, facts);
            }
            let facts = self.seats.committed(committed, self.ledger.rows(), &self.honest);
            self.extend("seats", facts);
            let facts = self.supplied.committed(committed, self.ledger.rows(), &self.honest);
            self.extend("supplied", facts);
            if let Some(facts) = self.eras.committed(committed, self.ledger.rows()) {
                self.report("eras", facts);
            }
        }
        if let Some(stakes) = self.ledger.committee(epoch)
            && self.safety
        {
            let facts = self.inclusion.committed(committed, stakes, &self.honest);
            self.extend("inclusion", facts);
            let facts = self.opening.committed(committed, &self.honest, &self.ledger);
            self.extend("opening", facts);
            let facts = self.justice.committed(epoch, &self.ledger);
            self.extend("justice", facts);
        }
        for bytes in &committed.items {
            if !is_new(&mut self.decided, bytes) {
                continue;
            }
            if let Some(facts) = self.evidence.item(bytes, &self.honest) {
                self.report("evidence", facts);
            }
            let item = proto::Item::decode(bytes.as_slice()).ok();
            if let Some(facts) = item.and_then(|item| self.signatures.forged(&item, &self.honest)) {
                self.report("signatures", facts);
            }
        }
    }

    /// Checks that honest nodes agree on whether a Byzantine message is valid. Otherwise one would
    /// forward it and be penalized by another.
    pub(crate) fn check_verdict(&mut self, node: usize, bytes: &[u8], accepts: bool) {
        let (by, first) = *self.verdicts.entry(bytes.to_vec()).or_insert((node, accepts));
        if first != accepts && self.safety {
            let what = wire::short(blake3::hash(bytes).as_bytes());
            let word = if accepts { "accepts" } else { "rejects" };
            let facts = format!("node {node} {word} message {what}, unlike node {by}");
            self.report("blame", facts);
        }
    }

    /// Checks that an honest node's store has every cut from epoch `from`, and all items from epoch
    /// `items_from`.
    pub(crate) fn check_stored(
        &mut self,
        node: usize,
        (from, items_from): (u64, u64),
        held: impl Iterator<Item = (u64, Option<Vec<u8>>, bool)>,
    ) {
        for (epoch, cut, has_items) in held.filter(|(epoch, ..)| *epoch >= from) {
            if !self.chain.is_cut(epoch, cut.as_deref()) {
                self.report(
                    "chain",
                    format!("node {node} has not stored the cut of epoch {epoch}"),
                );
            }
            if epoch >= items_from && !has_items {
                self.report("chain", format!("node {node} has lost the items of epoch {epoch}"));
            }
        }
    }

    /// Checks the epoch and head cut with which a process restarts.
    ///
    /// A commit that returned an error still counts if its record had become durable. Returns
    /// whether the restart recovered such an epoch.
    pub(crate) fn restarted(&mut self, node: usize, epoch: u64, head: Key) -> bool {
        let attempted = self.attempted.remove(&node).unwrap_or_default();
        let stored = attempted
            .iter()
            .position(|attempt| attempt.epoch == epoch && wire::cut_id(&attempt.cut) == head);
        for committed in attempted.iter().take(stored.map_or(0, |last| last + 1)) {
            self.committed(node, committed);
        }
        if let Some(facts) = self.chain.restarted(node, epoch, head) {
            self.report("chain", facts);
        }
        stored.is_some()
    }
}

/// Inserts a value and returns whether it is new, cloning it only in that case.
fn is_new<T: Clone + Eq + Hash>(seen: &mut HashSet<T>, value: &T) -> bool {
    !seen.contains(value) && seen.insert(value.clone())
}

/// The item kind of weight reveals.
const REVEAL: u32 = 3;

/// Returns a violation if weights are revealed before their commit is certified, while others could
/// still copy them.
fn secrecy(bytes: &[u8], certified: u64) -> Option<String> {
    let item = proto::Item::decode(bytes).ok().filter(|item| item.kind == REVEAL)?;
    let reveal = proto::WeightReveal::decode(item.body.as_slice()).ok()?;
    let epoch = reveal.epoch;
    (epoch > certified).then(|| {
        format!("weights of epoch {epoch} are revealed with only epoch {certified} certified")
    })
}
