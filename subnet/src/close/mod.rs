//! Closes an epoch: inclusion lists, the cut, and agreement on it.
//!
//! See `docs/spec/epoch.md`. Data becomes durable in this order:
//!
//! ```text
//! own list, engine records ► log ► sync ► watermark ► sync ► send
//! ```

mod complete_lists;
mod cut;
pub mod evidence;
mod kept;
mod message_buffer;
mod messages;
pub mod progress;
mod rounds;
pub mod voting;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use ganglion_consensus::agreement::inclusion::{self, List};
use ganglion_consensus::agreement::{
    Engine, EngineConfig, EngineError, EpochStart, Ignored, Output, Received, Timeouts,
    Timer as EngineTimer,
};
use ganglion_consensus::certificate::Committee;
use ganglion_consensus::ledger::{admissible, select};
use ganglion_types::injected::{self, Bug};
use ganglion_types::{
    AgreementMessage, Body, Canonical as _, Digest, Epoch, Hotkey, InclusionList, Item, ItemId,
    Kind, ListBody, Proposal, Round, limits,
};
use message_buffer::{MessageBuffer, proposes};
use messages::rejection_of;
pub(crate) use messages::{encoded_digest, kind_of, message_digest};

use crate::close::voting::Recovered;
use crate::effect::{Effect, Halt, Phase, Report, Timer};
use crate::exchange::fetch::Want;
use crate::exchange::intake::Rejection;
use crate::participant::{ExecutedCuts, Participant};

/// First byte of an agreement-log entry: a record of the engine.
const RECORD_ENGINE: u8 = 0;
/// First byte of an agreement-log entry with this node's inclusion list, encoded as
/// `length u32 BE ‖ item ‖ body`.
const RECORD_LIST: u8 = 1;
/// Maximum number of proposals awaiting validation: one per round that can be current.
const JUDGING: usize = 16;
/// Capacity for items fetched by id, as a multiple of the largest cut.
const CUTS_NAMED: usize = 2;
/// Maximum number of cached executions of candidate cuts at one height.
const EXECUTIONS: usize = 8;
/// Maximum number of this node's own messages that are resent while the height is undecided.
const SAID: usize = 16;
/// Inclusion lists stored per member: the one that counts, and a second that shows equivocation.
const LISTS_EACH: usize = 2;

/// The agreement state of the height being closed.
#[derive(Debug)]
pub struct Close {
    epoch: Epoch,
    lists: BTreeMap<ItemId, (InclusionList, Item)>,
    /// The first inclusion list received from each member, which is the one that counts.
    first: BTreeMap<Hotkey, ItemId>,
    /// The second list of each member that signed more than one.
    second: BTreeSet<ItemId>,
    bodies: BTreeMap<Digest, Arc<ListBody>>,
    /// Lists whose header and body have both arrived.
    whole: BTreeMap<ItemId, List>,
    /// Cache of the ids that complete lists of more than 1/3 of stake contain. Cleared whenever
    /// another list becomes complete.
    demanded: Option<Arc<BTreeSet<ItemId>>>,
    named: BTreeMap<ItemId, Item>,
    named_bytes: usize,
    own_list: bool,
    deadline_passed: bool,
    third_at: Option<u64>,
    grace: Grace,
    engine: Option<Engine>,
    /// This height's messages, including this node's own. They are replayed to an engine that
    /// starts late or restarts, and served to peers that lack them.
    pub(crate) messages_seen: MessageBuffer,
    gossiped: BTreeSet<Digest>,
    said: Vec<AgreementMessage>,
    build: Option<Round>,
    judging: Vec<Proposal>,
    executed: ExecutedCuts,
    recovered_log: Vec<Vec<u8>>,
    /// Digests of the items, lists and bodies that are already in the agreement log.
    logged: BTreeSet<Digest>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Grace {
    Unset,
    Running,
    Over,
}

impl Close {
    /// Creates the state for a height, taking over the recovered log if it belongs to that height.
    #[must_use]
    pub fn new(epoch: Epoch, recovered: &mut Recovered) -> Self {
        let ours = recovered.signed == Some(epoch);
        // Move the log instead of cloning it: after many rounds it is large.
        let recovered_log = recovered.log.as_mut().filter(|_| ours).map(std::mem::take);
        Self {
            epoch,
            lists: BTreeMap::new(),
            first: BTreeMap::new(),
            second: BTreeSet::new(),
            bodies: BTreeMap::new(),
            whole: BTreeMap::new(),
            demanded: None,
            named: BTreeMap::new(),
            named_bytes: 0,
            own_list: false,
            deadline_passed: false,
            third_at: None,
            grace: Grace::Unset,
            engine: None,
            messages_seen: MessageBuffer::default(),
            gossiped: BTreeSet::new(),
            said: Vec::new(),
            build: None,
            judging: Vec::new(),
            executed: ExecutedCuts::new(),
            recovered_log: recovered_log.unwrap_or_default(),
            logged: BTreeSet::new(),
        }
    }

    /// Returns the stake of the members whose inclusion lists have arrived.
    #[must_use]
    pub fn stake_seen(&self, committee: &Committee) -> u64 {
        committee.stake_of_all(self.first.keys())
    }

    /// Returns the time on the monotonic clock at which lists from more than 1/3 of stake had
    /// arrived.
    #[must_use]
    pub const fn third_received_at(&self) -> Option<u64> {
        self.third_at
    }

    /// Former name of [`Self::third_received_at`].
    #[deprecated(note = "renamed to `third_received_at`")]
    #[must_use]
    pub const fn third_held_at(&self) -> Option<u64> {
        self.third_received_at()
    }

    /// Returns whether the previous process left a log of this height that has not been replayed
    /// yet.
    #[must_use]
    pub const fn has_recovered_log(&self) -> bool {
        !self.recovered_log.is_empty()
    }

    /// Returns whether this node's list is due or may be signed already, by this process or the
    /// previous one. From then on, the items that it lists must not be evicted.
    #[must_use]
    pub const fn has_listed(&self) -> bool {
        self.deadline_passed || self.own_list || self.has_recovered_log()
    }

    /// Returns whether a fetched item fits in the storage outside the pool, which is sized for one
    /// cut plus the items that the next cut must include.
    fn has_capacity_for(&self, item: &Item) -> bool {
        let bytes = self.named_bytes.saturating_add(item.encoded_len());
        self.named.len() < limits::CUT_ITEMS.saturating_mul(CUTS_NAMED)
            && bytes <= limits::CUT_BYTES.saturating_mul(CUTS_NAMED)
    }
}

impl Participant {
    /// Looks up an item that a list or cut may refer to: in the pool, among the fetched items, or
    /// among the list headers.
    pub(crate) fn item(&self, id: &ItemId) -> Option<&Item> {
        let listed = || self.close.lists.get(id).map(|(_, item)| item);
        self.pool.get(id).or_else(|| self.close.named.get(id)).or_else(listed)
    }

    pub(crate) fn on_deadline(&mut self) {
        if self.close.deadline_passed {
            return;
        }
        self.close.deadline_passed = true;
        self.send(Effect::CancelTimer(Timer::Deadline));
        self.report_phase(Phase::Lists);
        self.sign_list();
        let again = self.now.mono.saturating_add(self.schedule.resend);
        self.set_timer(Timer::Resend, again);
        self.pursue_agreement();
    }

    fn sign_list(&mut self) {
        let Some(me) = self.me.filter(|me| self.committee.stake_of(me).is_some()) else { return };
        if !self.may_sign() || self.close.own_list {
            return;
        }
        let held: Vec<Item> = self.pool.iter().cloned().collect();
        let Some(body) = ListBody::new(select(&self.state, &held)) else { return };
        let list = InclusionList {
            signer: me,
            epoch: self.closing(),
            time: self.now.wall,
            body: body.digest(),
            count: u32::try_from(body.ids().len()).unwrap_or(u32::MAX),
        };
        let Some(key) = &self.config.key else { return };
        let item = Item::sign(self.subnet, Body::InclusionList(list), key);
        for id in body.ids() {
            self.keep_item(id);
        }
        self.send(Effect::Log(list_record(&item, &body)));
        let watermark = self.list_watermark();
        self.send(Effect::Sync(watermark));
        self.own_list(item, body);
    }

    /// Stores and broadcasts this node's inclusion list, whether newly signed or recovered from the
    /// log.
    fn own_list(&mut self, item: Item, body: ListBody) {
        self.close.own_list = true;
        self.take_list(&item);
        self.take_body(body);
        self.broadcast(AgreementMessage::List(item));
    }

    /// Stores a member's authenticated inclusion list. A third list from the same member is stored
    /// only if a pending proposal cites it; without this exception, a node that has two other lists
    /// could never validate that proposal.
    fn take_list(&mut self, item: &Item) {
        let id = item.id();
        let cited = self.close.judging.iter().any(|one| one.cut.lists.contains(&id));
        self.hold_list(item, cited);
    }

    fn hold_list(&mut self, item: &Item, cited: bool) {
        let Body::InclusionList(list) = item.body() else { return };
        let id = item.id();
        // A list that this node signed before a restart may arrive from a peer before the log is
        // replayed.
        if self.close.lists.contains_key(&id) {
            return;
        }
        let same = self.close.lists.values().filter(|(held, _)| held.signer == list.signer);
        match same.count() {
            0 => {
                self.close.first.insert(list.signer, id);
            }
            held if held < LISTS_EACH => {
                self.close.second.insert(id);
                let note =
                    format!("{} signed two inclusion lists for epoch {}", list.signer, list.epoch);
                self.report(Report::Odd(note));
            }
            _ if cited && !injected::is(Bug::ThirdListRefused) => {}
            _ => return,
        }
        self.close.hold(list, item);
        self.fetch.found(&Want::Item(id));
    }

    /// Stores a list body if a stored header refers to its digest.
    pub(crate) fn take_body(&mut self, body: ListBody) {
        self.close.hold_body(body);
    }

    /// Stores an authenticated item that was requested by id.
    pub(crate) fn take_wanted(&mut self, item: Item) {
        match item.kind() {
            Kind::InclusionList if item.body().epoch() == Some(self.close.epoch) => {
                let Some(signer) = Hotkey::from_slice(item.body().signer()) else { return };
                if self.committee.stake_of(&signer).is_some() {
                    self.take_list(&item);
                }
            }
            kind if kind.is_cut_kind() && self.close.has_capacity_for(&item) => {
                if admissible(&self.state, &item).is_ok() {
                    self.pool.insert(item.clone());
                }
                // Keep an inadmissible item too: it shows that a cut containing it is invalid.
                let bytes = item.encoded_len();
                if self.close.named.insert(item.id(), item).is_none() {
                    self.close.named_bytes = self.close.named_bytes.saturating_add(bytes);
                }
            }
            _ => {}
        }
    }

    /// Schedules fetches for the missing items that the cut must include.
    pub(crate) fn want_listed_items(&mut self) {
        // Items listed by 1/3 of stake or less may not exist, and the cut need not include them.
        let named = self.listed_by_a_third();
        let missing: Vec<&ItemId> = named.iter().filter(|id| self.item(id).is_none()).collect();
        if missing.is_empty() {
            return;
        }
        let lists = self.close.complete();
        for id in missing {
            for list in lists.iter().filter(|list| list.items().binary_search(id).is_ok()) {
                self.fetch.want(Want::Item(*id), list.header().signer);
            }
        }
    }

    /// Returns the ids that appear in the lists of more than 1/3 of stake.
    fn listed_by_a_third(&mut self) -> Arc<BTreeSet<ItemId>> {
        let (committee, close) = (&self.committee, &mut self.close);
        let named = close.demanded.take();
        let count = || Arc::new(inclusion::mandatory(committee, &close.complete()));
        let named = named.unwrap_or_else(count);
        close.demanded = Some(Arc::clone(&named));
        named
    }

    fn want_bodies(&mut self) {
        let missing: Vec<(Digest, Hotkey)> = self
            .close
            .lists
            .values()
            .filter(|(list, _)| !self.close.bodies.contains_key(&list.body))
            .map(|(list, _)| (list.body, list.signer))
            .collect();
        for (digest, peer) in missing {
            self.fetch.want(Want::Body(digest), peer);
        }
    }

    /// Advances agreement as far as the available lists, bodies and items allow.
    pub(crate) fn pursue_agreement(&mut self) {
        if self.close.lists.is_empty() && self.close.judging.is_empty() {
            return;
        }
        let seen = self.close.stake_seen(&self.committee);
        if self.close.third_at.is_none() && self.committee.exceeds_third(seen) {
            self.close.third_at = Some(self.now.mono);
            if !self.close.deadline_passed {
                // More than 1/3 of stake has reached its deadline, so this node closes its window
                // too.
                self.on_deadline();
                return;
            }
        }
        self.want_bodies();
        self.want_listed_items();
        self.start_fetching();
        self.start_when_ready();
        self.try_build();
        self.try_judge();
    }

    fn start_when_ready(&mut self) {
        if self.close.engine.is_some() {
            return;
        }
        let members: Vec<Hotkey> =
            self.close.complete().iter().map(|list| list.header().signer).collect();
        if !self.committee.is_quorum(self.committee.stake_of_all(&members)) {
            return;
        }
        let all = members.len() == self.committee.members().len();
        let over = self.close.grace == Grace::Over || self.others_vote();
        if all || (over && !injected::is(Bug::WaitsForAll)) {
            self.start_engine(&[]);
        } else if self.close.grace == Grace::Unset {
            self.close.grace = Grace::Running;
            let until = self.now.mono.saturating_add(self.schedule.grace);
            self.set_timer(Timer::Grace, until);
        }
    }

    /// Returns whether more than 1/3 of stake has voted, which means that other members have
    /// stopped waiting for lists.
    fn others_vote(&self) -> bool {
        let voters: BTreeSet<Hotkey> = self
            .close
            .messages_seen
            .messages()
            .filter_map(|message| match message {
                AgreementMessage::Vote(vote) => Some(vote.signer),
                _ => None,
            })
            .collect();
        self.committee.exceeds_third(self.committee.stake_of_all(&voters))
    }

    pub(crate) fn on_grace(&mut self) {
        self.close.grace = Grace::Over;
        self.pursue_agreement();
    }

    fn start_engine(&mut self, log: &[Vec<u8>]) {
        self.report_phase(Phase::Agreement);
        let milliseconds = Duration::from_millis;
        let config = EngineConfig {
            subnet: self.subnet,
            key: self.config.key.clone(),
            timeouts: Timeouts {
                propose: milliseconds(self.schedule.propose),
                vote: milliseconds(self.schedule.vote),
                delta: milliseconds(self.schedule.delta),
                rebroadcast: milliseconds(self.schedule.resend),
                max: milliseconds(self.schedule.epoch),
            },
        };
        let mut engine = Engine::new(config);
        let start = EpochStart {
            epoch: self.close.epoch,
            previous: self.state.head(),
            committee: self.committee.clone(),
            mute: !self.may_sign(),
        };
        let outputs = engine.start(start, log);
        self.close.engine = Some(engine);
        self.run_engine(outputs);
        let epoch = self.close.epoch;
        for (digest, message) in self.close.messages_seen.by_round() {
            if self.close.epoch != epoch {
                return;
            }
            if self.close.gossiped.contains(&digest) {
                continue;
            }
            if let Some(engine) = &mut self.close.engine {
                engine.trust_signature(&message);
            }
            // The message was verified on arrival, so it does not matter if the engine ignores it.
            let _ = self.give_engine(message.as_ref().clone());
        }
    }

    /// Resumes agreement once this node may sign, possibly in the middle of a height. Replays the
    /// previous process's log, resends its messages and continues from there.
    pub(crate) fn resume_agreement(&mut self) {
        if !self.may_sign() {
            return;
        }
        let log = std::mem::take(&mut self.close.recovered_log);
        let mut records = Vec::new();
        for entry in log {
            match entry.split_first() {
                Some((&RECORD_ENGINE, record)) => records.push(record.to_vec()),
                Some((&RECORD_LIST, record)) => match read_list_record(record) {
                    Some((item, body)) => self.own_list(item, body),
                    None => return self.unreadable_log(),
                },
                // `restore_kept` already loaded these entries at startup.
                Some((&(kept::ITEM | kept::BODY), _)) => {}
                _ => return self.unreadable_log(),
            }
        }
        let had_said = self.close.own_list || !records.is_empty();
        if !had_said && self.close.deadline_passed {
            self.sign_list();
        }
        // Restart a mute engine as a voting one. If there is a log, the engine must be started
        // here: started from the available lists alone, it would not know what it has already
        // signed.
        let follows = self.close.engine.take().is_some();
        let epoch = self.close.epoch;
        if follows || !records.is_empty() {
            self.start_engine(&records);
        }
        // Replaying the log may have decided the epoch, and the next epoch has its own deadline.
        if self.close.epoch != epoch {
            return;
        }
        if had_said {
            // The previous process had already reached this epoch's deadline.
            self.on_deadline();
        }
        self.pursue_agreement();
    }

    fn unreadable_log(&mut self) {
        let reason = "an entry of the agreement log cannot be read".into();
        self.halt(Halt::Agreement { epoch: self.close.epoch, reason });
    }

    /// Passes a new message to the engine. If the engine has not started yet, verifies the message
    /// and buffers it for later.
    fn feed_engine(
        &mut self,
        digest: Digest,
        message: &Arc<AgreementMessage>,
    ) -> Result<(), Rejection> {
        if self.close.engine.is_none() {
            if !self.verify_message(message) {
                return Err(Rejection::BadSignature);
            }
            self.close.messages_seen.note(digest, message);
            self.pursue_agreement();
            return Ok(());
        }
        let epoch = self.close.epoch;
        self.give_engine(message.as_ref().clone())?;
        // The message may have decided the epoch, and must not enter the next epoch's buffer.
        if self.close.epoch == epoch {
            self.close.messages_seen.note(digest, message);
        }
        Ok(())
    }

    fn give_engine(&mut self, message: AgreementMessage) -> Result<(), Rejection> {
        let Some(engine) = &mut self.close.engine else { return Ok(()) };
        match engine.receive(message) {
            Ok(Received::Accepted(outputs)) => {
                self.run_engine(Ok(outputs));
                Ok(())
            }
            Ok(Received::Ignored(reason)) => {
                if reason == Ignored::OwnKey {
                    self.own_key_seen(self.close.epoch);
                }
                Err(rejection_of(&reason))
            }
            Err(error) => {
                self.run_engine(Err(error));
                Ok(())
            }
        }
    }

    pub(crate) fn on_engine_timer(&mut self, timer: EngineTimer) {
        if let Some(engine) = &mut self.close.engine {
            let current = timer.epoch == engine.epoch() && timer.round == engine.round();
            let outputs = engine.timeout(timer);
            if current {
                self.report(Report::TimedOut(timer.kind));
            }
            self.run_engine(outputs);
        }
    }

    fn run_engine(&mut self, outputs: Result<Vec<Output>, EngineError>) {
        let outputs = match outputs {
            Ok(outputs) => outputs,
            Err(error) => {
                let reason = error.to_string();
                return self.halt(Halt::Agreement { epoch: self.close.epoch, reason });
            }
        };
        let epoch = self.close.epoch;
        for output in outputs {
            match output {
                Output::Log(mut record) => {
                    record.insert(0, RECORD_ENGINE);
                    self.send(Effect::Log(record));
                }
                Output::Sync(watermark) => self.send(Effect::Sync(watermark)),
                Output::Send(message) => self.broadcast(message),
                Output::Resend(message) => self.send_again(message),
                Output::Schedule(timer, after) => {
                    let after = u64::try_from(after.as_millis()).unwrap_or(u64::MAX);
                    self.set_timer(Timer::Engine(timer), self.now.mono.saturating_add(after));
                }
                Output::Cancel(timer) => self.send(Effect::CancelTimer(Timer::Engine(timer))),
                Output::CancelAll => self.send(Effect::CancelEngineTimers),
                Output::RoundStarted { round, proposer, .. } => {
                    self.round_begins(round);
                    self.report(Report::Round { epoch, round: round.get(), proposer });
                }
                Output::Build { round } => self.close.build = Some(round),
                Output::Judge(proposal) => self.judge_later(*proposal),
                Output::Decided(decision) => return self.decided(*decision),
                Output::Misbehaviour(_) if injected::is(Bug::EquivocatorSpared) => {}
                Output::Misbehaviour(pairs) => {
                    for pair in &pairs {
                        self.prove_equivocation(pair);
                    }
                }
            }
        }
        self.try_build();
        self.try_judge();
    }
}

fn list_record(item: &Item, body: &ListBody) -> Vec<u8> {
    let item = item.to_bytes();
    let length = u32::try_from(item.len()).unwrap_or(u32::MAX);
    let mut record = vec![RECORD_LIST];
    record.extend_from_slice(&length.to_be_bytes());
    record.extend_from_slice(&item);
    record.extend_from_slice(&body.to_bytes());
    record
}

fn read_list_record(record: &[u8]) -> Option<(Item, ListBody)> {
    let (length, rest) = record.split_first_chunk::<4>()?;
    let length = usize::try_from(u32::from_be_bytes(*length)).ok()?;
    let (item, body) = rest.split_at_checked(length)?;
    let item = Item::from_bytes(item, limits::ITEM_BYTES).ok()?;
    let body = ListBody::from_bytes(body, limits::ITEM_BYTES).ok()?;
    Some((item, body))
}
