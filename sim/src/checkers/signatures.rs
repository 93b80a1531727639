//! Checker: no honest key equivocates or violates its lock, however often its process restarts.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto::{self, agreement_message::Message};
use prost::Message as _;

use super::durability::numbered;
use super::ledger::Ledger;
use super::{Key, is_quorum, stake_of, wire};

const PREVOTE: u32 = 1;
const PRECOMMIT: u32 = 2;

/// A vote's epoch, round and type.
type Slot = (u64, u32, u32);
/// A proposal's cut id, and its polka round plus one.
type Proposed = (Vec<u8>, u32);

/// All signed messages seen on the network.
#[derive(Debug, Default)]
pub struct Signatures {
    /// The cuts that each signer voted for in each slot. An empty id means nil.
    votes: BTreeMap<Key, BTreeMap<Slot, BTreeSet<Vec<u8>>>>,
    /// Voters by slot and cut.
    voters: BTreeMap<(Slot, Vec<u8>), BTreeSet<Key>>,
    proposals: BTreeMap<(Key, u64, u32), BTreeSet<Proposed>>,
    lists: BTreeMap<(Key, u64), Key>,
    items: BTreeMap<(Key, u32, u64), Key>,
    /// The open epochs in which honest keys lost the record of a vote, or of a list.
    lost_votes: BTreeSet<(Key, u64)>,
    lost_lists: BTreeSet<(Key, u64)>,
    /// The ids of the items that were signed before such a loss.
    lost_items: BTreeSet<Key>,
    /// Non-nil votes that are not yet checked against the locking rules.
    waiting: Vec<(Key, Slot, Vec<u8>)>,
    /// The number of honest prevotes cast under a lock, and how many of them faced a proposal of
    /// another cut.
    pub(crate) locked: (u64, u64),
}

impl Signatures {
    pub(crate) fn lose_record(&mut self, key: Key, epoch: u64) {
        if self.has_voted(&key, epoch) {
            self.lost_votes.insert((key, epoch));
        }
        self.lost_lists.insert((key, epoch));
        let items = self.items.extract_if(.., |(signer, ..), _| *signer == key);
        self.lost_items.extend(items.map(|(_, id)| id));
    }

    pub(crate) fn has_voted(&self, signer: &Key, epoch: u64) -> bool {
        let slots = self.votes.get(signer);
        slots.is_some_and(|slots| slots.range((epoch, 0, 0)..(epoch + 1, 0, 0)).next().is_some())
    }

    /// Returns whether this precommit was sent.
    pub(crate) fn precommitted(&self, signer: &Key, epoch: u64, round: u32, cut: &Key) -> bool {
        let votes = self.votes.get(signer);
        let slot = votes.and_then(|votes| votes.get(&(epoch, round, PRECOMMIT)));
        slot.is_some_and(|cuts| cuts.contains(cut.as_slice()))
    }

    /// Returns the keys that signed two votes for one slot, or two proposals for one round, in an
    /// epoch.
    pub(crate) fn equivocators(&self, epoch: u64) -> BTreeSet<Key> {
        let voters = self.votes.iter().filter(|(_, slots)| {
            slots.range((epoch, 0, 0)..(epoch + 1, 0, 0)).any(|(_, cuts)| cuts.len() > 1)
        });
        let proposals = self.proposals.iter();
        let proposers = proposals.filter(|((_, at, _), cuts)| *at == epoch && cuts.len() > 1);
        voters.map(|(key, _)| *key).chain(proposers.map(|((key, _, _), _)| *key)).collect()
    }

    pub(crate) fn on_sent(&mut self, message: &Message, honest: &BTreeSet<Key>) -> Vec<String> {
        match message {
            Message::Vote(vote) => self.vote(vote, honest),
            Message::Proposal(proposal) => self.proposal(proposal, honest).into_iter().collect(),
            Message::List(item) => self.list(item, honest).into_iter().collect(),
            Message::Polka(polka) => {
                let slot = (polka.epoch, polka.round, PREVOTE);
                let signers = polka.signatures.iter().map(|signature| &signature.signer);
                self.record_certified_votes(slot, &polka.cut, signers, honest);
                Vec::new()
            }
            Message::RoundCertificate(certificate) => {
                for vote in &certificate.votes {
                    let Some(body) = &vote.body else { continue };
                    let slot = (body.epoch, body.round, body.r#type);
                    self.record_certified_votes(slot, &body.cut, [&vote.signer], honest);
                }
                Vec::new()
            }
        }
    }

    /// Records the precommit of `signer` in a certificate, if it has one.
    pub(crate) fn own_precommit(
        &mut self,
        signer: &Key,
        certificate: &[u8],
        honest: &BTreeSet<Key>,
    ) -> Vec<String> {
        let proto::Certificate { epoch, round, cut, signatures } =
            proto::Certificate::decode(certificate).unwrap_or_default();
        let Some(own) = signatures.into_iter().find(|it| it.signer == signer) else {
            return Vec::new();
        };
        let body = Some(proto::VoteBody { r#type: PRECOMMIT, epoch, round, cut });
        self.vote(&proto::Vote { body, signer: own.signer, signature: own.signature }, honest)
    }

    /// Records the Byzantine votes in a certificate, which may have been sent only to the node that
    /// built it. Honest votes are always seen directly first.
    fn record_certified_votes<'a>(
        &mut self,
        slot: Slot,
        cut: &[u8],
        signers: impl IntoIterator<Item = &'a Vec<u8>>,
        honest: &BTreeSet<Key>,
    ) {
        let signers = signers.into_iter().map(|signer| wire::key(signer));
        let dishonest = signers.filter(|signer| !honest.contains(signer));
        self.voters.entry((slot, cut.to_vec())).or_default().extend(dishonest);
    }

    /// Checks the pending votes against the locking rules. This runs at the end of an event, during
    /// which a node may send a precommit before the prevote that justifies it.
    pub(crate) fn check_pending_votes(&mut self, ledger: &Ledger) -> Vec<String> {
        let waiting = std::mem::take(&mut self.waiting);
        let judged = waiting.iter().filter_map(|(signer, slot, cut)| {
            let why = self.lock(signer, *slot, cut, ledger)?;
            Some(format!("{} {why}", wire::short(signer)))
        });
        judged.collect()
    }

    fn vote(&mut self, vote: &proto::Vote, honest: &BTreeSet<Key>) -> Vec<String> {
        let Some(body) = &vote.body else { return Vec::new() };
        let signer = wire::key(&vote.signer);
        let slot = (body.epoch, body.round, body.r#type);
        let slots = self.votes.entry(signer).or_default();
        let cuts = slots.entry(slot).or_default();
        if !cuts.insert(body.cut.clone()) {
            return Vec::new();
        }
        let twice = cuts.len() > 1;
        self.voters.entry((slot, body.cut.clone())).or_default().insert(signer);
        if !honest.contains(&signer) || self.lost_votes.contains(&(signer, body.epoch)) {
            return Vec::new();
        }
        if slot.2 == PREVOTE {
            self.count_locked_prevote(&signer, slot);
        }
        let mut facts = Vec::new();
        if twice {
            let name = wire::short(&signer);
            let (epoch, round, kind) = slot;
            facts.push(format!(
                "{name} signed two votes of type {kind}, epoch {epoch}, round {round}"
            ));
        }
        if !body.cut.is_empty() {
            self.waiting.push((signer, slot, body.cut.clone()));
        }
        facts
    }

    /// Returns the round and cut of the signer's last non-nil precommit before `round`.
    fn locked_on(&self, signer: &Key, epoch: u64, round: u32) -> Option<(u32, &BTreeSet<Vec<u8>>)> {
        let slots = self.votes.get(signer)?.range((epoch, 0, 0)..(epoch, round, 0)).rev();
        let mut locks = slots.filter(|((_, _, kind), _)| *kind == PRECOMMIT);
        let ((_, locked, _), value) =
            locks.find(|(_, cuts)| cuts.iter().any(|cut| !cut.is_empty()))?;
        Some((*locked, value))
    }

    /// Updates the statistics if the signer of a prevote was locked.
    fn count_locked_prevote(&mut self, signer: &Key, (epoch, round, _): Slot) {
        let Some((_, value)) = self.locked_on(signer, epoch, round) else { return };
        let proposed =
            self.proposals.iter().filter(|((_, of, at), _)| (*of, *at) == (epoch, round));
        let another = proposed.flat_map(|(_, cuts)| cuts).any(|(cut, _)| !value.contains(cut));
        self.locked.0 += 1;
        self.locked.1 += u64::from(another);
    }

    /// Returns a violation if a non-nil vote breaks the locking rules.
    fn lock(&self, signer: &Key, slot: Slot, cut: &[u8], ledger: &Ledger) -> Option<String> {
        let (epoch, round, kind) = slot;
        if kind == PRECOMMIT {
            let polka = self.polka(epoch, round, cut, ledger)?;
            let what = format!("precommitted in epoch {epoch}, round {round} without a polka");
            return (!polka).then_some(what);
        }
        let (locked, value) = self.locked_on(signer, epoch, round)?;
        if value.contains(cut) {
            return None;
        }
        let freed = (locked..round)
            .map(|earlier| self.polka(epoch, earlier, cut, ledger))
            .collect::<Option<Vec<bool>>>()?;
        let what = format!(
            "locked in round {locked} of epoch {epoch} and prevoted another cut in round {round}"
        );
        (!freed.contains(&true)).then_some(what)
    }

    /// Returns whether more than 2/3 of the stake prevoted a cut, or `None` if the committee is
    /// unknown.
    fn polka(&self, epoch: u64, round: u32, cut: &[u8], ledger: &Ledger) -> Option<bool> {
        let stakes = ledger.committee(epoch)?;
        let voters = self.voters.get(&((epoch, round, PREVOTE), cut.to_vec()));
        let held = voters.map_or(0, |voters| stake_of(stakes, voters));
        Some(is_quorum(held, stakes.values().sum()))
    }

    fn proposal(&mut self, proposal: &proto::Proposal, honest: &BTreeSet<Key>) -> Option<String> {
        let body = proposal.body.as_ref()?;
        let signer = wire::key(&proposal.signer);
        let slot = self.proposals.entry((signer, body.epoch, body.round)).or_default();
        slot.insert((body.cut.clone(), body.pol_round));
        let twice = slot.len() > 1
            && honest.contains(&signer)
            && !self.lost_votes.contains(&(signer, body.epoch));
        let epoch = body.epoch;
        let round = body.round;
        twice.then(|| {
            format!("{} signed two proposals, epoch {epoch}, round {round}", wire::short(&signer))
        })
    }

    fn list(&mut self, item: &proto::Item, honest: &BTreeSet<Key>) -> Option<String> {
        let list = proto::InclusionList::decode(item.body.as_slice()).ok()?;
        let signer = wire::key(&list.signer);
        let id = wire::item_id(item);
        let first = *self.lists.entry((signer, list.epoch)).or_insert(id);
        let twice = first != id
            && honest.contains(&signer)
            && !self.lost_lists.contains(&(signer, list.epoch));
        twice.then(|| format!("{} signed two lists of epoch {}", wire::short(&signer), list.epoch))
    }

    /// Returns a violation if a certified item names an honest signer that never sent it.
    pub(crate) fn forged(&self, item: &proto::Item, honest: &BTreeSet<Key>) -> Option<String> {
        let (signer, seq) = numbered(item)?;
        let signer = wire::key(&signer);
        let sent = self.items.get(&(signer, item.kind, seq));
        let id = wire::item_id(item);
        let is_genuine =
            !honest.contains(&signer) || sent == Some(&id) || self.lost_items.contains(&id);
        let name = wire::short(&signer);
        let kind = item.kind;
        (!is_genuine)
            .then(|| format!("{name} never sent its item of kind {kind} with number {seq}"))
    }

    /// Returns a violation if an honest signer reuses a sequence number for a different item.
    pub(crate) fn item(&mut self, bytes: &[u8], honest: &BTreeSet<Key>) -> Vec<String> {
        let item = proto::Item::decode(bytes).ok();
        let Some(item) = item else { return Vec::new() };
        let Some((signer, seq)) = numbered(&item) else { return Vec::new() };
        let signer = wire::key(&signer);
        let id = wire::item_id(&item);
        if !honest.contains(&signer) || self.lost_items.contains(&id) {
            return Vec::new();
        }
        let first = *self.items.entry((signer, item.kind, seq)).or_insert(id);
        let name = wire::short(&signer);
        let kind = item.kind;
        if first == id {
            Vec::new()
        } else {
            vec![format!("{name} signed two items of kind {kind} with number {seq}")]
        }
    }
}
