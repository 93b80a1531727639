//! Invariant checkers, implemented independently of the code under test.
//!
//! Checkers see only the bytes that a process sent, wrote or stored. They decode the published
//! messages and restate every rule from `docs/spec`; they call no predicate of the code under test.
//!
//! | checker | invariant |
//! |---|---|
//! | [`chain`] | one cut per epoch, on every honest node, with the same rows; a certificate of a quorum of real precommits; nothing certified is lost |
//! | [`ledger`] | the rows lead to the cut's state root; amounts are conserved; what is emitted is the budget or nothing; stake moves within its bound; nothing outlives the holder of a uid; no operation can be executed again; accounts exist only for owners |
//! | [`reveals`] | weights revealed in a cut match their commitment |
//! | [`signatures`] | no honest key contradicts itself or its lock, whatever restarts there were |
//! | [`inclusion`] | cited lists are of a quorum and of the epoch, what more than 1/3 of stake listed is in, the time is their median |
//! | `secrecy` | no honest node reveals weights before their commit is certified |
//! | [`opening`] | an honest validator opens what it has committed to |
//! | [`evidence`] | only the guilty are named, in evidence and in blame |
//! | [`justice`] | a public equivocator is slashed and leaves the committee |
//! | `medium` | nothing is sent before it is durable |
//! | `window` | no honest node lists long before its time, unless more than 1/3 of stake did |
//! | `rounds` | in round format 2, a bundle is fetched after the commit deadline, scored if it arrives, and scores 0 if not |
//! | `params` | task params change only as proposed, and not before their epoch |
//! | `pay`, `leader`, `trials`, `queue`, `records`, `links`, `serving`, `admission`, `restaking`, `revisions` | the optional rules hold; see `contest` |
//! | `supplied` | external weights are published as supplied, while valid, and count once |
//! | `relaunch` | a successor carries the state of its parent |
//! | `sheets`, `marks`, `comparisons`, `factors`, `dividends` | the rules of cross-marking hold; see `marking` |
//! | `seats` | only absent validators are unseated, never a connected honest one; no newcomer grows to a third; the emission halves on time |
//!
//! Liveness is checked by [`crate::simulation`].

#[cfg(test)]
mod awake;
pub mod chain;
mod contest;
pub mod evidence;
pub mod inclusion;
pub mod justice;
pub mod ledger;
mod marking;
pub(crate) mod medium;
pub mod opening;
mod params;
pub(crate) mod relaunch;
pub mod reveals;
pub(crate) mod rounds;
pub(crate) mod seats;
pub mod signatures;
pub(crate) mod supplied;
mod window;
pub(crate) mod wire;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::Hash;

use foldhash::{HashMap, HashSet};
use ganglion_types::proto::{self, agreement_message::Message};
use prost::Message as _;

use crate::host::{Committed, Note};

/// Something that must not be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// Who found it.
    pub checker: &'static str,
    /// What it saw.
    pub facts: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.checker, self.facts)
    }
}

/// A public key.
pub(crate) type Key = [u8; 32];
/// Who closes an epoch, with stake.
pub(crate) type Stakes = BTreeMap<Key, u64>;

/// More than 2/3 of a whole.
pub(crate) fn is_quorum(held: u64, total: u64) -> bool {
    u128::from(held) * 3 > u128::from(total) * 2
}

/// More than 1/3 of a whole.
pub(crate) fn is_third(held: u64, total: u64) -> bool {
    u128::from(held) * 3 > u128::from(total)
}

/// Stake of some of a committee.
pub(crate) fn stake_of<'a>(stakes: &Stakes, some: impl IntoIterator<Item = &'a Key>) -> u64 {
    some.into_iter().filter_map(|key| stakes.get(key)).sum()
}

/// All checkers of a world.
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
    pub(crate) supplied: supplied::Supplied,
    pub(crate) marking: marking::Marking,
    /// True time of what is told.
    pub(crate) now: u64,
    /// By node, the epoch that its last process failed to store, or stored and did not live to say so.
    attempted: BTreeMap<usize, Vec<Committed>>,
    /// Who first judged a message of a dishonest node, and whether it took it.
    verdicts: HashMap<Vec<u8>, (usize, bool)>,
    /// Votes, lists and items of cuts that were looked at. They come by again and again, and show nothing new then.
    votes: HashSet<proto::Vote>,
    lists: HashSet<proto::Item>,
    decided: HashSet<Vec<u8>>,
    found: Vec<Violation>,
    /// In a world above the fault bound, safety is not claimed.
    pub(crate) safety: bool,
}

/// Violations kept: the first one is what matters.
const KEPT: usize = 32;

impl Checkers {
    /// Checkers of a world with these honest keys, whose state begins with these rows.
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
            supplied,
            marking,
            now: 0,
            attempted: BTreeMap::new(),
            verdicts: HashMap::default(),
            votes: HashSet::default(),
            lists: HashSet::default(),
            decided: HashSet::default(),
            honest,
            ledger,
            found: Vec::new(),
            safety,
        }
    }

    /// What was found so far.
    #[must_use]
    pub fn found(&self) -> &[Violation] {
        &self.found
    }

    pub(crate) fn report(&mut self, checker: &'static str, facts: impl Into<String>) {
        if self.found.len() < KEPT {
            self.found.push(Violation { checker, facts: facts.into() });
        }
    }

    /// A key that takes part from now on, and keeps to the rules.
    pub(crate) fn honest_key(&mut self, key: Key) {
        self.honest.insert(key);
    }

    /// Stake of the dishonest and of all, of the committee that closes an epoch.
    pub(crate) fn dishonest_stake(&self, epoch: u64) -> Option<(u64, u64)> {
        let stakes = self.ledger.committee(epoch)?;
        let honest = stake_of(stakes, &self.honest);
        let total: u64 = stakes.values().sum();
        Some((total - honest, total))
    }

    /// A hotkey's stake in the committee that closes an epoch.
    pub(crate) fn member_stake(&self, epoch: u64, hotkey: &Key) -> u64 {
        self.ledger.committee(epoch).map_or(0, |stakes| stake_of(stakes, [hotkey]))
    }

    /// The last epoch that any node has stored.
    pub(crate) fn last(&self) -> u64 {
        self.chain.last()
    }

    /// Items that had to be in a cut.
    pub(crate) const fn mandatory(&self) -> u64 {
        self.inclusion.mandatory
    }

    /// Prevotes of honest members that were locked on a cut, and those of them in rounds with a proposal of another one.
    pub(crate) const fn locked(&self) -> (u64, u64) {
        self.signatures.locked
    }

    /// Equivocators that everybody knew of, and that were slashed for it.
    pub(crate) const fn punished(&self) -> u64 {
        self.justice.punished
    }

    /// Every honest node has gone on since the faults stopped.
    pub(crate) fn fair(&mut self) {
        self.opening.fair();
    }

    /// An honest signer of a commit that no cut holds yet, with its epoch.
    pub(crate) fn under_way(&self) -> Option<(u64, Key)> {
        self.opening.under_way()
    }

    /// Epochs after the first that a hidden row may be shown in.
    pub(crate) const fn reveal_grace(&self) -> u64 {
        self.ledger.reveal_grace()
    }

    /// The epoch by which everybody that all know to be guilty must have lost its seat.
    pub(crate) fn due(&self) -> u64 {
        self.justice.due()
    }

    pub(crate) fn is_honest(&self, signer: &[u8]) -> bool {
        self.honest.contains(&wire::key(signer))
    }

    /// A vote of a dishonest signer arrives at an honest node that closes its epoch, one of `all`.
    pub(crate) fn vote_arrives(&mut self, node: usize, vote: &proto::Vote, all: usize) {
        let epoch = vote.body.as_ref().map_or(0, |body| body.epoch);
        let committee = self.ledger.committee(epoch);
        if committee.is_some_and(|members| members.contains_key(&wire::key(&vote.signer))) {
            self.justice.arrives(node, vote, all);
        }
    }

    /// The first epoch with two cuts.
    pub(crate) const fn forked(&self) -> Option<u64> {
        self.chain.forked
    }

    /// Signers that contradicted themselves, with their votes on the wire as proof.
    pub(crate) fn contradictors(&self, epoch: u64) -> BTreeSet<Key> {
        self.signatures.contradictors(epoch)
    }

    /// Of the stake that closed an epoch, what is named by contradictions, and all of it.
    pub(crate) fn named(&self, epoch: u64) -> (u64, u64) {
        let Some(stakes) = self.ledger.committee(epoch) else { return (0, 0) };
        (stake_of(stakes, &self.contradictors(epoch)), stakes.values().sum())
    }

    /// A message of agreement leaves a node. Checkers check no signatures: what a dishonest node says in
    /// the name of an honest one is either a repetition or a forgery, so it counts for nothing.
    pub(crate) fn said(&mut self, bytes: &[u8], honest: bool) {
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
        let facts = self.signatures.said(message, &self.honest);
        if let Message::List(item) = message {
            self.inclusion.list(item);
            self.windows.list(item);
        }
        self.extend("signatures", facts);
    }

    /// An honest node publishes a message of agreement.
    pub(crate) fn publishes(&mut self, node: usize, bytes: &[u8]) {
        let Some(message) = wire::message(bytes).filter(|_| self.safety) else { return };
        let stakes = |epoch| self.ledger.committee(epoch).cloned();
        if let Some(facts) = self.windows.leaves(node, &message, self.now, stakes) {
            self.report("window", facts);
        }
    }

    /// A process has done all that follows from one event: what it said may be judged together.
    pub(crate) fn settle(&mut self) {
        let facts = self.signatures.settle(&self.ledger);
        self.extend("signatures", facts);
    }

    /// An item is on the wire.
    pub(crate) fn item(&mut self, bytes: &[u8]) {
        self.opening.item(bytes);
        let facts = self.signatures.item(bytes, &self.honest);
        self.extend("signatures", facts);
        if let Some(facts) = self.evidence.item(bytes, &self.honest) {
            self.report("evidence", facts);
        }
        if let Some(facts) = secrecy(bytes, self.chain.last()) {
            self.report("secrecy", facts);
        }
    }

    /// An item is given to whoever asked for it; a list may travel so.
    pub(crate) fn held_item(&mut self, item: &proto::Item) {
        if item.kind == inclusion::LIST {
            self.inclusion.list(item);
        }
    }

    /// A list body is on the wire.
    pub(crate) fn body(&mut self, body: &proto::ListBody) {
        self.inclusion.body(body);
    }

    fn extend(&mut self, checker: &'static str, facts: Vec<String>) {
        for fact in facts {
            self.report(checker, fact);
        }
    }

    /// What an honest process did.
    pub(crate) fn note(&mut self, node: usize, note: &Note) {
        match note {
            Note::Logged(record) => self.inclusion.record(record),
            Note::Committed(committed) => self.committed(node, committed),
            Note::Attempted(attempted) => {
                self.attempted.entry(node).or_default().push(attempted.as_ref().clone());
            }
            Note::Early(facts) => self.report("medium", format!("node {node}: {facts}")),
            // Once the subnet is forked, each half rightly refuses what the other one certified.
            Note::Blamed(key, why) if self.honest.contains(key) && self.forked().is_none() => {
                let who = wire::short(key);
                self.report("blame", format!("node {node} blames honest {who} for {why}"));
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
            let marking = self.marking.committed(committed, rows, &self.honest);
            let power = self.marking.task.score_power;
            let contest = self.contest.committed(self.marking.with_factors(committed), rows, power);
            for (checker, facts) in marking.into_iter().chain(contest) {
                self.report(checker, facts);
            }
            let facts = self.seats.committed(committed, self.ledger.rows(), &self.honest);
            self.extend("seats", facts);
            let facts = self.supplied.committed(committed, self.ledger.rows(), &self.honest);
            self.extend("supplied", facts);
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

    /// An honest node judges a message that a dishonest one made: it blames whoever brought it, or hands it on. If two
    /// judge differently, the one is blamed by the other.
    pub(crate) fn judges(&mut self, node: usize, bytes: &[u8], accepts: bool) {
        let (by, first) = *self.verdicts.entry(bytes.to_vec()).or_insert((node, accepts));
        if first != accepts && self.safety {
            let what = wire::short(blake3::hash(bytes).as_bytes());
            let word = if accepts { "takes" } else { "refuses" };
            let facts = format!("node {node} {word} message {what}, unlike node {by}");
            self.report("blame", facts);
        }
    }

    /// What an honest node holds of the epochs from `from` on: the cut of each, and its items from `whole` on.
    pub(crate) fn holds(
        &mut self,
        node: usize,
        (from, whole): (u64, u64),
        held: impl Iterator<Item = (u64, Option<Vec<u8>>, bool)>,
    ) {
        for (epoch, cut, has_items) in held.filter(|(epoch, ..)| *epoch >= from) {
            if !self.chain.is_cut(epoch, cut.as_deref()) {
                self.report("chain", format!("node {node} does not hold the cut of epoch {epoch}"));
            }
            if epoch >= whole && !has_items {
                self.report("chain", format!("node {node} has lost the items of epoch {epoch}"));
            }
        }
    }

    /// A process begins with this epoch as its last: an epoch was stored once its record was durable,
    /// even if the process before failed on what follows that. Returns whether it was.
    pub(crate) fn restarted(&mut self, node: usize, epoch: u64, head: Key) -> bool {
        let attempted = self.attempted.remove(&node).unwrap_or_default();
        let stored =
            attempted.iter().position(|one| one.epoch == epoch && wire::cut_id(&one.cut) == head);
        for committed in attempted.iter().take(stored.map_or(0, |last| last + 1)) {
            self.committed(node, committed);
        }
        if let Some(facts) = self.chain.restarted(node, epoch, head) {
            self.report("chain", facts);
        }
        stored.is_some()
    }
}

/// Notes a thing; whether that is the first time. It is copied only then.
fn is_new<T: Clone + Eq + Hash>(seen: &mut HashSet<T>, thing: &T) -> bool {
    !seen.contains(thing) && seen.insert(thing.clone())
}

/// Kind of the item that shows a hidden row.
const REVEAL: u32 = 3;

/// An honest node shows a hidden row once the commit to it is certified, not before: else it could be
/// copied in time.
fn secrecy(bytes: &[u8], certified: u64) -> Option<String> {
    let item = proto::Item::decode(bytes).ok().filter(|item| item.kind == REVEAL)?;
    let reveal = proto::WeightReveal::decode(item.body.as_slice()).ok()?;
    let epoch = reveal.epoch;
    (epoch > certified).then(|| format!("a row of epoch {epoch} is shown after epoch {certified}"))
}
