//! Messages that a Byzantine node sends instead of, or in addition to, those of its production
//! code.
//!
//! Byzantine nodes collude: all equivocators vote for the same two cuts, sending one to each half
//! of the other nodes. This is the strongest attack on safety.

use std::collections::{BTreeMap, VecDeque};

use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::State;
use ganglion_subnet::Channel;
use ganglion_types::proto::{self, request::Request, response::Response};
use ganglion_types::{
    AgreementMessage, Body, Canonical as _, Certificate, Cut, CutId, Digest, Epoch, EpochBundle,
    Evidence, Hotkey, InclusionList, Item, ItemId, ListBody, Round, SubnetId, Vote, VoteType,
    WeightCommit, Weights, limits, sign,
};

use crate::host::Committed;
use crate::plan::{Begin, Trick};
use crate::random::Random;
use crate::spoil;
use crate::untimely::Height;

/// An outgoing message: the bit mask of its recipients, its channel and its bytes.
pub(crate) type Send = (u64, Channel, Vec<u8>);

/// The number of received messages that are kept for later replay.
const HEARD: usize = 64;
/// The corruption mode that responds with a valid but old epoch.
const OLD: u64 = 7;
/// The recipient mask that selects every node.
pub(crate) const ALL: u64 = u64::MAX;

/// Three disjoint recipient masks, each selecting every third node.
const THIRDS: [u64; 3] = [0x9249_2492_4924_9249, 0x2492_4924_9249_2492, 0x4924_9249_2492_4924];

/// State shared by all Byzantine nodes.
#[derive(Debug, Default)]
pub(crate) struct Brain {
    /// The two conflicting cuts that were proposed in each round.
    pub(crate) pairs: BTreeMap<(Epoch, Round), (CutId, CutId)>,
    /// The mask of the nodes that receive the first of two conflicting messages.
    pub(crate) half: u64,
    /// Whether equivocators sometimes send both conflicting votes to every node.
    pub(crate) careless: bool,
}

/// The misbehaviour of one Byzantine node, applied to the output of its production code.
#[derive(Debug)]
pub(crate) struct ByzantineNode {
    pub(crate) key: SigningKey,
    pub(crate) me: Hotkey,
    pub(crate) subnet: SubnetId,
    tricks: Vec<Trick>,
    begins: Begin,
    /// Whether the node has started to misbehave. Until then it follows the protocol.
    pub(crate) lies: bool,
    /// The tricks that changed or added a message, each with whether it did so after the faults
    /// stopped.
    pub(crate) acted: BTreeMap<Trick, bool>,
    calm: bool,
    /// The honest validators' keys, used to name them in forgeries and to sign votes for another
    /// subnet.
    others: Vec<SigningKey>,
    heard: VecDeque<(Channel, Vec<u8>)>,
    pub(crate) items: BTreeMap<ItemId, Item>,
    /// The signer, timestamp and epoch of each received inclusion list.
    pub(crate) lists: BTreeMap<ItemId, (Hotkey, u64, Epoch)>,
    /// The agreement messages received for the open epoch.
    pub(crate) height: Height,
    friends: u64,
    /// The first epoch that the node stored, and the number of the latest one.
    stored: Option<(EpochBundle, u64)>,
    /// The node's vote in each slot. Only [`Trick::Unlock`] uses it.
    pub(crate) voted: BTreeMap<(Epoch, Round, VoteType), Option<CutId>>,
}

impl ByzantineNode {
    pub(crate) fn new(
        key: SigningKey,
        subnet: SubnetId,
        (tricks, begins): (Vec<Trick>, Begin),
        others: Vec<SigningKey>,
        friends: u64,
    ) -> Self {
        let me = sign::hotkey_of(&key);
        Self {
            key,
            me,
            subnet,
            begins,
            // With `Flight`, wait for a new epoch, so that the role change precedes the offence.
            lies: begins == Begin::After(0) && !tricks.contains(&Trick::Flight),
            acted: BTreeMap::new(),
            calm: false,
            tricks,
            others,
            heard: VecDeque::new(),
            items: BTreeMap::new(),
            lists: BTreeMap::new(),
            height: Height::default(),
            friends,
            stored: None,
            voted: BTreeMap::new(),
        }
    }

    /// Returns whether the node has this trick and has started to misbehave.
    pub(crate) fn does(&self, trick: Trick) -> bool {
        self.lies && self.is_meant(trick)
    }

    /// Returns whether the node has this trick, even if it has not started to misbehave.
    pub(crate) fn is_meant(&self, trick: Trick) -> bool {
        self.tricks.contains(&trick)
    }

    /// Records that a trick changed or added a message.
    pub(crate) fn acts(&mut self, trick: Trick) {
        *self.acted.entry(trick).or_insert(false) |= self.calm;
    }

    /// Stores a received message for tricks that replay it or build on it.
    pub(crate) fn hears(&mut self, channel: Channel, bytes: &[u8], random: &mut Random) {
        if matches!(channel, Channel::Weights | Channel::Ops) {
            if let Ok(item) = Item::from_bytes(bytes, limits::ITEM_BYTES) {
                self.items.insert(item.id(), item);
            }
            while self.items.len() > 512 {
                self.items.pop_first();
            }
        }
        if (self.does(Trick::Proposals) || self.does(Trick::Ahead))
            && let Ok(AgreementMessage::List(item)) =
                AgreementMessage::from_bytes(bytes, limits::AGREEMENT_BYTES)
            && let Body::InclusionList(list) = item.body()
        {
            self.lists.insert(item.id(), (list.signer, list.time, list.epoch));
        }
        self.follow(channel, bytes);
        if self.does(Trick::Stale) && random.permille(200) {
            if self.heard.len() >= HEARD {
                self.heard.pop_front();
            }
            self.heard.push_back((channel, bytes.to_vec()));
        }
    }

    /// Records that the faults have stopped. The node misbehaves from the next epoch at the latest.
    pub(crate) const fn is_calm(&mut self) {
        self.calm = true;
        self.begins = Begin::After(0);
    }

    /// Starts the misbehaviour if its epoch has come. Also keeps the first stored epoch, as a stale
    /// response to requests for later ones.
    pub(crate) fn stores(&mut self, committed: &Committed) {
        self.lies |= matches!(self.begins, Begin::After(epoch) if committed.epoch >= epoch);
        if let Some((_, last)) = &mut self.stored {
            *last = committed.epoch;
            return;
        }
        let items = committed.items.iter();
        let items = items.map(|item| Item::from_bytes(item, limits::ITEM_BYTES).ok());
        let cut = Cut::from_bytes(&committed.cut, limits::RPC_BYTES).ok();
        let certificate = Certificate::from_bytes(&committed.certificate, limits::RPC_BYTES).ok();
        if let (Some(cut), Some(certificate), Some(items)) = (cut, certificate, items.collect()) {
            self.stored = Some((EpochBundle { cut, certificate, items }, committed.epoch));
        }
    }

    /// Makes a status claim epochs that do not exist, and sometimes a fork of the open epoch.
    fn claim(status: &mut proto::Status, random: &mut Random) {
        if random.permille(200) {
            status.forked = status.epoch + 1;
        }
        status.epoch += random.between(1, 1_000);
    }

    /// Returns the messages to send in place of one that the production code published.
    pub(crate) fn publish(
        &mut self,
        brain: &mut Brain,
        state: &State,
        (channel, bytes): (Channel, Vec<u8>),
        random: &mut Random,
    ) -> Vec<Send> {
        self.hears(channel, &bytes, random);
        if self.does(Trick::Unlock) && channel == Channel::Agreement {
            return self.once(brain, bytes);
        }
        if self.does(Trick::Mute) && channel == Channel::Agreement {
            self.acts(Trick::Mute);
            return Vec::new();
        }
        let message = AgreementMessage::from_bytes(&bytes, limits::AGREEMENT_BYTES).ok();
        let mut sends = match message.filter(|_| channel == Channel::Agreement) {
            Some(AgreementMessage::Vote(vote)) if vote.signer == self.me => {
                self.vote(brain, state, &vote, random)
            }
            Some(AgreementMessage::Proposal(proposal)) if proposal.signer == self.me => {
                self.proposal(brain, state, &proposal)
            }
            Some(AgreementMessage::List(item)) if *item.body().signer() == *self.me.as_bytes() => {
                self.list(brain, state, &item, random)
            }
            None if channel == Channel::Weights => {
                let mut sends = self.weights(brain, &bytes);
                sends.extend(self.forged_row(&bytes));
                sends
            }
            _ => vec![(ALL, channel, bytes.clone())],
        };
        self.noise(&bytes, channel, random, &mut sends);
        let many = sends.len();
        if self.does(Trick::Withhold) {
            sends.retain(|_| random.permille(500));
        }
        if sends.len() < many {
            self.acts(Trick::Withhold);
        }
        if self.does(Trick::Selective) {
            self.acts(Trick::Selective);
            sends.iter_mut().for_each(|send| send.0 &= self.friends);
        }
        sends
    }

    pub(crate) fn said(message: &AgreementMessage, to: u64) -> Send {
        (to, Channel::Agreement, message.to_bytes())
    }

    fn signed_vote(&self, vote: &Vote, epoch: Epoch, round: Round, cut: Option<CutId>) -> Vote {
        Vote::sign(&self.subnet, vote.vote_type, epoch, round, cut, &self.key)
    }

    fn vote(
        &mut self,
        brain: &Brain,
        state: &State,
        vote: &Vote,
        random: &mut Random,
    ) -> Vec<Send> {
        let (epoch, round) = (vote.epoch, vote.round);
        let mut sends = Vec::new();
        let pair = brain.pairs.get(&(epoch, round));
        if self.does(Trick::Votes) {
            let other = if vote.cut.is_some() { None } else { Some(state.head()) };
            let (one, two) = pair.map_or((vote.cut, other), |(one, two)| (Some(*one), Some(*two)));
            // If this node is about to propose two cuts, it sends the second vote with the second
            // proposal.
            let early = pair.is_none()
                && vote.cut.is_some()
                && self.does(Trick::Proposals)
                && self.proposes(state, round);
            let careless = brain.careless && (self.does(Trick::Flight) || random.permille(300));
            let half = if careless { [ALL; 2] } else { [brain.half, !brain.half] };
            let halves = [(one, half[0]), (two, half[1])];
            for (cut, to) in halves.into_iter().take(if early { 1 } else { 2 }) {
                let vote = self.signed_vote(vote, epoch, round, cut);
                sends.push(Self::said(&AgreementMessage::Vote(vote), to));
            }
            if !early {
                self.acts(Trick::Votes);
            }
        } else {
            sends.push(Self::said(&AgreementMessage::Vote(vote.clone()), ALL));
        }
        if self.does(Trick::Future) {
            self.acts(Trick::Future);
            let later = [(epoch.next(), round), (Epoch::new(epoch.get() + 7), round)];
            let rounds = [(epoch, Round::new(round.get() + 1)), (epoch, Round::new(1_000))];
            for (epoch, round) in later.into_iter().chain(rounds) {
                let vote = self.signed_vote(vote, epoch, round, vote.cut);
                sends.push(Self::said(&AgreementMessage::Vote(vote), ALL));
            }
        }
        let contrary = if vote.cut.is_some() { None } else { Some(state.head()) };
        for trick in [Trick::Forged, Trick::OtherSubnet] {
            if self.does(trick) && !self.others.is_empty() {
                self.acts(trick);
            }
        }
        for other in self.others.iter().filter(|_| self.does(Trick::Forged)).take(2) {
            let vote = self.signed_vote(vote, epoch, round, contrary);
            let vote = Vote { signer: sign::hotkey_of(other), ..vote };
            sends.push(Self::said(&AgreementMessage::Vote(vote), ALL));
        }
        for other in self.others.iter().filter(|_| self.does(Trick::OtherSubnet)) {
            let elsewhere = SubnetId::new([7; 32]);
            let vote = Vote::sign(&elsewhere, vote.vote_type, epoch, round, contrary, other);
            sends.push(Self::said(&AgreementMessage::Vote(vote), ALL));
        }
        sends
    }

    fn list(
        &mut self,
        brain: &Brain,
        state: &State,
        item: &Item,
        random: &mut Random,
    ) -> Vec<Send> {
        let honest = AgreementMessage::List(item.clone());
        let mut sends = vec![Self::said(&honest, ALL)];
        if let (true, Body::InclusionList(list)) = (self.does(Trick::Lists), item.body()) {
            let thirds = random.permille(500);
            let mut another = || {
                let time = list.time.saturating_add(random.between(1, 5_000));
                let list = InclusionList { time, ..list.clone() };
                let item = Item::sign(self.subnet, Body::InclusionList(list), &self.key);
                AgreementMessage::List(item)
            };
            sends = vec![Self::said(&honest, brain.half), Self::said(&another(), !brain.half)];
            if thirds {
                let each = THIRDS.into_iter().flat_map(|third| [third; 2]);
                sends = each.map(|third| Self::said(&another(), third)).collect();
            }
            self.acts(Trick::Lists);
        }
        if let Some(bytes) = self.false_evidence(state).filter(|_| self.does(Trick::FalseEvidence))
        {
            self.acts(Trick::FalseEvidence);
            sends.push((ALL, Channel::Ops, bytes));
        }
        sends
    }

    /// Signs an empty inclusion list, to be sent long before the deadline.
    pub(crate) fn early_list(&mut self, epoch: Epoch, time: u64) -> Vec<u8> {
        self.acts(Trick::Early);
        let body = ListBody::default().digest();
        let list = InclusionList { signer: self.me, epoch, time, body, count: 0 };
        let item = Item::sign(self.subnet, Body::InclusionList(list), &self.key);
        AgreementMessage::List(item).to_bytes()
    }

    /// Forges evidence against an honest validator, from two votes that it never signed.
    fn false_evidence(&self, state: &State) -> Option<Vec<u8>> {
        let victim = sign::hotkey_of(self.others.first()?);
        let epoch = state.epoch();
        let vote = |cut| {
            let kind = VoteType::Precommit;
            let vote = Vote::sign(&self.subnet, kind, epoch, Round::new(0), cut, &self.key);
            Vote { signer: victim, ..vote }
        };
        let evidence = Evidence::of_votes(&vote(None), &vote(Some(state.head())))?;
        Some(Item::evidence(self.subnet, evidence).to_bytes())
    }

    fn weights(&mut self, brain: &Brain, bytes: &[u8]) -> Vec<Send> {
        let first = (ALL, Channel::Weights, bytes.to_vec());
        let Ok(item) = Item::from_bytes(bytes, limits::ITEM_BYTES) else { return vec![first] };
        if *item.body().signer() != *self.me.as_bytes() {
            return vec![first];
        }
        if self.does(Trick::Unopened) && matches!(item.body(), Body::WeightCommit(_)) {
            self.acts(Trick::Unopened);
        }
        if !self.does(Trick::Items) {
            return vec![first];
        }
        let second = match item.body().clone() {
            Body::Weights(mut row) => {
                row.entries.iter_mut().for_each(|entry| entry.1 = u16::MAX);
                Body::Weights(row)
            }
            Body::WeightCommit(mut commit) => {
                commit.commitment = Digest::new([3; 32]);
                Body::WeightCommit(commit)
            }
            // Reveal weights that differ from the commitment.
            Body::WeightReveal(mut reveal) => {
                reveal.entries.iter_mut().for_each(|entry| entry.1 = u16::MAX);
                Body::WeightReveal(reveal)
            }
            _ => return vec![first],
        };
        let second = Item::sign(self.subnet, second, &self.key).to_bytes();
        if second != bytes {
            self.acts(Trick::Items);
        }
        vec![
            (brain.half, Channel::Weights, bytes.to_vec()),
            (!brain.half, Channel::Weights, second),
        ]
    }

    /// Copies this node's weights or weight commit, with an honest validator as the claimed signer.
    fn forged_row(&self, bytes: &[u8]) -> Option<Send> {
        let item = Item::from_bytes(bytes, limits::ITEM_BYTES).ok()?;
        let signer = sign::hotkey_of(self.others.first().filter(|_| self.does(Trick::Forged))?);
        let body = match item.body().clone() {
            Body::Weights(row) => Body::Weights(Weights { signer, ..row }),
            Body::WeightCommit(commit) => Body::WeightCommit(WeightCommit { signer, ..commit }),
            _ => return None,
        };
        Some((ALL, Channel::Weights, Item::sign(self.subnet, body, &self.key).to_bytes()))
    }

    /// Adds replayed and malformed messages to `sends`.
    fn noise(
        &mut self,
        bytes: &[u8],
        channel: Channel,
        random: &mut Random,
        sends: &mut Vec<Send>,
    ) {
        let at = random.index(self.heard.len());
        if let Some((channel, bytes)) = self.heard.get(at).filter(|_| self.does(Trick::Stale)) {
            sends.push((ALL, *channel, bytes.clone()));
            self.acts(Trick::Stale);
        }
        if self.does(Trick::Junk) && random.permille(500) {
            self.acts(Trick::Junk);
            let mut junk = bytes.to_vec();
            match random.below(4) {
                0 => junk.truncate(random.index(bytes.len().max(1))),
                1 => junk.resize(limits::AGREEMENT_BYTES + 1, 0),
                2 => junk.extend_from_slice(bytes),
                _ => {
                    let at = random.index(junk.len());
                    if let Some(byte) = junk.get_mut(at) {
                        *byte ^= 1 << random.below(8);
                    }
                }
            }
            sends.push((ALL, channel, junk));
        }
    }

    /// Alters an outgoing request, or returns `None` to drop it.
    pub(crate) fn ask(
        &mut self,
        mut request: proto::Request,
        random: &mut Random,
    ) -> Option<proto::Request> {
        let pushes = matches!(request.request, Some(Request::Push(_) | Request::Trade(_)));
        // Requests must not leak a message to the nodes that it was withheld from.
        if (pushes && self.two_faced()) || (self.does(Trick::Withhold) && random.permille(500)) {
            return None;
        }
        if let Some(Request::Status(status)) = &mut request.request
            && self.does(Trick::Liar)
            && let Some(mine) = &mut status.mine
        {
            self.acts(Trick::Liar);
            Self::claim(mine, random);
        }
        Some(request)
    }

    /// Selects one of eight ways to corrupt a response. Most nodes always use the same one, so
    /// retrying them never yields a valid response.
    const fn mind(&self, random: &mut Random) -> u64 {
        match self.friends % 12 {
            mind @ 0..7 => mind,
            7 | 8 => OLD,
            _ => random.below(8),
        }
    }

    /// Returns whether the node stalls joining peers: it offers a snapshot of an unreachable epoch,
    /// and serves valid cuts as slowly as possible.
    fn dawdles(&self) -> bool {
        self.does(Trick::Liar) && self.friends % 12 == 11
    }

    /// Returns the delay before a response is sent, in milliseconds.
    pub(crate) fn delay(&self, response: &proto::Response) -> u64 {
        let is_late = self.dawdles() && matches!(response.response, Some(Response::Cuts(_)));
        if is_late { 9_000 } else { 0 }
    }

    fn two_faced(&self) -> bool {
        let faces = [
            Trick::Votes,
            Trick::Proposals,
            Trick::Lists,
            Trick::Items,
            Trick::Mute,
            Trick::Selective,
            Trick::WrongResult,
            Trick::Censor,
            Trick::Unlock,
            Trick::Ahead,
            Trick::FalsePolka,
        ];
        faces.into_iter().any(|trick| self.does(trick))
    }

    /// Alters an outgoing response, or returns `None` to drop it.
    pub(crate) fn answer(
        &self,
        mut response: proto::Response,
        random: &mut Random,
    ) -> Option<proto::Response> {
        if self.does(Trick::Withhold) && random.permille(500) {
            return None;
        }
        match &mut response.response {
            Some(Response::Trade(trade)) if self.two_faced() => trade.messages.clear(),
            Some(Response::Differences(told)) if self.two_faced() => told.sections.clear(),
            Some(Response::Status(status)) if self.does(Trick::Liar) => {
                Self::claim(status, random);
                status.cut = vec![1; 32];
            }
            // Hide the certified epoch from the half that has not decided it.
            Some(Response::Epochs(epochs)) if self.does(Trick::Unlock) => epochs.epochs.clear(),
            Some(Response::Epochs(epochs)) if self.does(Trick::Liar) => {
                match (self.mind(random), &self.stored) {
                    (OLD, Some((first, _))) => epochs.epochs = vec![first.to_proto()],
                    (mind, _) => spoil::epochs(epochs, mind, random),
                }
            }
            Some(Response::Forks(told)) if self.does(Trick::Liar) => {
                let made_up = self.stored.iter().map(|(first, last)| spoil::fork(first, last + 1));
                told.forks = made_up.collect();
            }
            Some(Response::Items(told)) if self.does(Trick::Liar) && random.permille(300) => {
                spoil::signature(told, random);
            }
            Some(Response::Snapshots(told)) if self.dawdles() => spoil::far_offer(told),
            Some(Response::Cuts(told)) if self.dawdles() => told.cuts.truncate(1),
            Some(Response::Snapshots(told)) if self.does(Trick::Liar) => {
                spoil::offers(told, self.mind(random), random);
            }
            Some(Response::Cuts(told))
                if self.does(Trick::Forged) && self.friends.is_multiple_of(2) =>
            {
                spoil::history(told, &self.key);
            }
            Some(Response::Cuts(told)) if self.does(Trick::Forged) => {
                spoil::copied_history(told);
            }
            Some(Response::Cuts(told)) if self.does(Trick::Liar) && self.mind(random) < 4 => {
                spoil::cuts(told, random.below(7), random);
            }
            Some(Response::Chunk(chunk)) if self.does(Trick::Liar) => {
                spoil::chunk(chunk, self.mind(random), random);
            }
            Some(Response::Chunk(chunk)) if self.does(Trick::Junk) => {
                spoil::chunk(chunk, 6, random);
            }
            _ => {}
        }
        Some(response)
    }
}
