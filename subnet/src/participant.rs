//! One participant of one subnet, as a pure state machine: `step(now, input) -> effects`.
//!
//! ```text
//!            genesis            deadline, or lists of > 1/3      lists of > 2/3
//! Waiting ───────────► Window ───────────────────────────► Lists ─────────────► Agreement
//!                        ▲                                                          │
//!                        └────────────── commit (decided, or fetched) ◄─────────────┘
//! ```
//!
//! Validators, miners and observers run the same code; whether they are in the committee or have a
//! uid determines what they sign. The work of a window is in `round` (see [`crate::round::tasks`]),
//! lists, agreement and slashing protection in `close`, item exchange in `exchange`, and syncing in
//! `catch_up`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_consensus::agreement::{Step, Watermark};
use ganglion_consensus::certificate::{Committee, Member};
use ganglion_consensus::ledger::{Executed, Participant as Seat, State};
use ganglion_types::injected::{self, Bug};
use ganglion_types::{
    Body, Canonical as _, Certificate, Cut, CutId, Digest, Epoch, EpochBundle, Fork, Hotkey, Item,
    Manifest, Role, SubnetId, Uid, proto, sign,
};

use crate::behaviour::{Behaviour, Overheard};
use crate::catch_up::divergence::{Decided, Divergence};
use crate::catch_up::sync::Sync;
use crate::close::Close;
use crate::close::evidence::Waiting;
use crate::close::voting::{Recovered, Voting};
use crate::effect::{Certified, Commit, Effect, Halt, Phase, Report, Timer};
use crate::exchange::arrival::EarlyMessage;
use crate::exchange::fetch::Fetch;
use crate::exchange::intake::PeerRates;
use crate::exchange::pool::Pool;
use crate::exchange::reconciliation::Differences;
use crate::input::{AskId, Channel, Input, JobId};
use crate::round::commit_reveal::SealedRows;
use crate::round::marking::MarkingRound;
use crate::round::scores::Scores;
use crate::round::seed_chain::SeedChains;
use crate::round::supplied::Supplied;
use crate::round::tasks::Round;
use crate::schedule::{Now, Schedule};

/// The key of the local value that stores the moving averages of scores.
pub const LOCAL_SCORES: &str = "scores";

/// The configuration of a participant.
#[derive(Clone, Debug)]
pub struct Config {
    /// The signing key; `None` for a node that only observes.
    pub key: Option<SigningKey>,
    /// The subnet's manifest.
    pub manifest: Arc<Manifest>,
    /// The starting values of the numbered task-seed chains. A validator uses the one whose tail it
    /// registered, and later chains that it derives from `key`. If this is empty, it sets no tasks
    /// and registers no chain.
    pub seed_chains: Vec<Digest>,
    /// The oldest epoch that the store can serve to peers.
    pub oldest: Epoch,
    /// Always honest, except in testnets that demonstrate misbehaviour.
    pub behaviour: Behaviour,
    /// The last decided epoch; `None` at genesis or if it cannot be recovered.
    pub last: Option<Decided>,
    /// Epochs known to have two certified cuts.
    pub forks: Vec<Fork>,
    /// Whether a fork is known. This stays true even if the proof of the fork is lost.
    pub frozen: bool,
}

/// The state machine of a validator, miner or observer: turns inputs into effects.
#[derive(Debug)]
pub struct Participant {
    pub(crate) config: Config,
    pub(crate) me: Option<Hotkey>,
    pub(crate) subnet: SubnetId,
    pub(crate) schedule: Schedule,
    pub(crate) state: State,
    /// Whether this node witnessed the closing of the last epoch: it decided the epoch itself, or
    /// received inclusion lists from more than 1/3 of stake.
    pub(crate) saw_last: bool,
    pub(crate) last_time: u64,
    pub(crate) committee: Committee,
    pub(crate) divergence: Divergence,
    pub(crate) now: Now,
    pub(crate) out: Vec<Effect>,
    pub(crate) phase: Phase,
    pub(crate) window: u64,
    pub(crate) deadline: u64,
    pub(crate) connected: BTreeSet<Hotkey>,
    pub(crate) pool: Pool,
    pub(crate) round: Round,
    pub(crate) marking: MarkingRound,
    pub(crate) scores: Scores,
    /// An externally computed weight vector. If present, it replaces `scores` as the source of
    /// weights, even after it has expired.
    pub(crate) supplied: Option<Supplied>,
    pub(crate) sealed: SealedRows,
    pub(crate) seed_chains: SeedChains,
    /// The ledger rule that kept this node's last weight vector from being published, if any.
    pub(crate) unfit: Option<&'static str>,
    pub(crate) waiting_evidence: Waiting,
    pub(crate) close: Close,
    pub(crate) fetch: Fetch,
    pub(crate) sync: Sync,
    pub(crate) differences: Differences,
    pub(crate) voting: Voting,
    pub(crate) overheard: Overheard,
    /// The first epoch that this process closes.
    pub(crate) began: Epoch,
    /// Until this time on the monotonic clock, fetching an epoch that this node did not witness
    /// means that its key may have signed elsewhere.
    pub(crate) unsure_until: u64,
    pub(crate) early: VecDeque<EarlyMessage>,
    pub(crate) early_bytes: usize,
    /// Per-peer rate limits on incoming messages.
    pub(crate) rates: PeerRates,
    /// Per-peer rate limits on the objects served during reconciliation.
    pub(crate) given: PeerRates,
    seq: u64,
    seq_reserved: u64,
    next_ask: u64,
    next_job: u64,
    pub(crate) signatures_checked: u64,
    halted: bool,
}
/// The number of item sequence numbers that one durable write reserves.
const SEQ_BLOCK: u64 = 64;

impl Participant {
    /// Creates a participant from genesis or from the state that a previous process stored. Returns
    /// `None` if the state has no committee, which the ledger never allows.
    #[must_use]
    pub fn new(config: Config, state: State, mut recovered: Recovered) -> Option<Self> {
        let me = config.key.as_ref().map(sign::hotkey_of);
        let mut scores =
            recovered.scores.as_deref().and_then(Scores::from_bytes).unwrap_or_default();
        scores.resume(&state);
        let sealed = recovered.sealed.as_deref().and_then(SealedRows::from_bytes);
        let committee = committee_of(&state)?;
        let closing = state.next_epoch();
        Some(Self {
            last_time: state.chain().time,
            saw_last: false,
            subnet: *state.subnet(),
            schedule: schedule_of(&state),
            me,
            committee,
            divergence: Divergence::new(config.last.clone(), config.forks.clone(), config.frozen),
            now: Now::default(),
            out: Vec::new(),
            phase: Phase::Waiting,
            window: 0,
            deadline: 0,
            connected: BTreeSet::new(),
            pool: Pool::default(),
            round: Round::new(),
            marking: MarkingRound::default(),
            scores,
            supplied: None,
            sealed: sealed.unwrap_or_default(),
            seed_chains: SeedChains::default(),
            unfit: None,
            waiting_evidence: Waiting::new(),
            close: Close::new(closing, &mut recovered),
            fetch: Fetch::default(),
            sync: Sync::default(),
            differences: Differences::default(),
            seq: recovered.seq_reserved,
            seq_reserved: recovered.seq_reserved,
            voting: Voting::new(recovered, closing),
            overheard: Overheard::default(),
            began: closing,
            unsure_until: 0,
            early: VecDeque::new(),
            early_bytes: 0,
            rates: PeerRates::new(),
            given: PeerRates::new(),
            next_ask: 0,
            next_job: 0,
            signatures_checked: 0,
            halted: false,
            state,
            config,
        })
    }

    /// Processes one input and returns the effects to perform, in order.
    pub fn step(&mut self, now: Now, input: Input) -> Vec<Effect> {
        if self.halted {
            return Vec::new();
        }
        self.now = now;
        if self.is_stopping() {
            self.step_stopping(input);
            return self.take_effects();
        }
        match input {
            Input::Started => self.on_started(),
            Input::Timer(timer) => self.on_timer(timer),
            Input::Gossip { from, token, channel, bytes } => {
                self.on_gossip(from, token, channel, bytes);
            }
            Input::Request { from, token, request } => self.on_request(from, token, request),
            Input::Response { id, from, response } => self.on_response(id, from, response),
            Input::Connected(peer) => {
                self.connected.insert(peer);
                self.ask_status(peer);
            }
            Input::Disconnected(peer) => {
                self.connected.remove(&peer);
                self.rates.forget(&peer);
                self.given.forget(&peer);
                self.sync.forget(&peer);
            }
            Input::TasksMade { job, inputs } => self.on_tasks_made(job, inputs),
            Input::Forwarded { job, outputs } => self.on_forwarded(job, outputs),
            Input::Fetched { job, outputs } => self.on_fetched(job, outputs),
            Input::Scored { job, scores } => self.on_scored(job, &scores),
            Input::Redrawn { job, inputs } => self.on_redrawn(job, &inputs),
            Input::ServiceFactors { job, factors } => self.on_service_factors(job, factors),
            Input::Submit { ticket, bytes } => self.on_submit(ticket, &bytes),
            Input::Oldest(epoch) => self.config.oldest = epoch,
            Input::Forked(fork) => self.on_forked(*fork),
            Input::Extension(input) => self.on_extension(input),
        }
        self.take_effects()
    }

    /// The state after the last cut.
    #[must_use]
    pub const fn state(&self) -> &State {
        &self.state
    }

    /// Returns the time on the monotonic clock at which the window closes.
    #[must_use]
    pub const fn deadline(&self) -> u64 {
        self.deadline
    }

    /// Returns the number of signatures verified so far. A signature is verified only after the
    /// cheaper arrival checks have passed.
    #[must_use]
    pub const fn signatures_checked(&self) -> u64 {
        self.signatures_checked
    }

    /// The epoch being closed.
    pub(crate) const fn closing(&self) -> Epoch {
        self.state.next_epoch()
    }

    /// Returns this node's uid and ledger entry, if it is registered.
    pub(crate) fn own_entry(&self) -> Option<(Uid, &Seat)> {
        let uid = self.state.uid_of(self.me.as_ref()?)?;
        Some((uid, self.state.participant(uid)?))
    }

    /// Registered miners, by uid.
    pub(crate) fn miners(&self) -> Vec<(u16, Hotkey)> {
        let all = self.state.participants();
        all.filter(|(_, member)| member.role == Role::Miner)
            .map(|(uid, member)| (uid.get(), member.hotkey))
            .collect()
    }

    pub(crate) fn send(&mut self, effect: Effect) {
        self.out.push(effect);
    }

    pub(crate) fn report(&mut self, report: Report) {
        self.out.push(Effect::Report(report));
    }

    pub(crate) fn set_timer(&mut self, timer: Timer, at: u64) {
        self.out.push(Effect::SetTimer(timer, at));
    }

    pub(crate) fn halt(&mut self, halt: Halt) {
        self.halted = true;
        self.out.push(Effect::Halt(halt));
    }

    pub(crate) fn ask(&mut self, peer: Hotkey, request: proto::request::Request) -> AskId {
        self.next_ask = self.next_ask.saturating_add(1);
        let id = AskId(self.next_ask);
        let request = proto::Request { request: Some(request) };
        self.out.push(Effect::Ask(id, peer, request));
        id
    }

    pub(crate) fn new_job(&mut self) -> JobId {
        self.next_job = self.next_job.saturating_add(1);
        JobId(self.next_job)
    }

    /// Returns the next item sequence number. Numbers are durably reserved before use, so that a
    /// restart never makes this key sign two bodies with one number.
    pub(crate) fn next_seq(&mut self) -> u64 {
        if self.seq >= self.seq_reserved {
            self.seq_reserved = self.seq.saturating_add(SEQ_BLOCK);
            self.out.push(Effect::ReserveSeq(self.seq_reserved));
        }
        let seq = self.seq;
        self.seq = self.seq.saturating_add(1);
        seq
    }

    /// Signs and gossips an item.
    pub(crate) fn publish(&mut self, channel: Channel, body: Body) -> Option<Item> {
        let item = self.signed(body)?;
        self.out.push(Effect::Publish(channel, item.to_bytes()));
        if !item.kind().is_cut_kind()
            && let Some(me) = self.me
        {
            self.round.note(me, &item);
        }
        self.said_something();
        Some(item)
    }

    /// Signs an item without publishing it. Returns `None` if the node has no key.
    pub(crate) fn signed(&self, body: Body) -> Option<Item> {
        Some(Item::sign(self.subnet, body, self.config.key.as_ref()?))
    }

    fn on_started(&mut self) {
        let genesis = self.config.manifest.genesis_time;
        let since = self.now.wall.saturating_sub(genesis);
        self.restore_kept();
        self.begin_voting();
        if self.state.epoch() == Epoch::GENESIS {
            if self.now.wall < genesis {
                let wait = genesis.saturating_sub(self.now.wall);
                self.deadline =
                    self.now.mono.saturating_add(wait).saturating_add(self.schedule.epoch);
                self.set_timer(Timer::Genesis, self.now.mono.saturating_add(wait));
                self.report_phase(Phase::Waiting);
            } else if since < self.schedule.epoch {
                let opened = self.now.mono.saturating_sub(since);
                self.open_window(opened, opened.saturating_add(self.schedule.epoch));
            } else {
                self.open_window(self.now.mono, self.schedule.next_deadline(None, self.now.mono));
            }
        } else {
            self.open_window(self.now.mono, self.schedule.next_deadline(None, self.now.mono));
        }
        // Also resume at the first height. It has no listening period, but the previous process may
        // have left a log whose votes are binding.
        let first = self.state.epoch() == Epoch::GENESIS;
        if !(first && injected::is(Bug::FirstHeightNotResumed)) {
            self.resume_agreement();
        }
        self.schedule_status();
        self.schedule_exchange();
    }

    fn on_timer(&mut self, timer: Timer) {
        match timer {
            Timer::Genesis => {
                let deadline = self.now.mono.saturating_add(self.schedule.epoch);
                self.open_window(self.now.mono, deadline);
            }
            Timer::Commit => self.on_commit_timer(),
            Timer::Batches => {
                self.send_answers();
                self.publish_task_seed();
            }
            Timer::Score => self.score_round(),
            Timer::Weights => {
                self.publish_weights();
                self.maintain_seed_chain(true);
            }
            Timer::Deadline => self.on_deadline(),
            Timer::Grace => self.on_grace(),
            Timer::Resend => self.on_resend(),
            Timer::Fetch => self.on_fetch(),
            Timer::Status => self.on_status_timer(),
            Timer::Follow => self.on_follow_timer(),
            Timer::Inquiry => {}
            Timer::Exchange => self.on_exchange_timer(),
            Timer::Listen => self.on_listen_over(),
            Timer::Engine(timer) => self.on_engine_timer(timer),
        }
    }

    pub(crate) fn report_phase(&mut self, phase: Phase) {
        self.phase = phase;
        let (epoch, deadline) = (self.closing(), self.deadline);
        self.report(Report::Phase { epoch, phase, deadline });
    }

    /// Opens the task window of the epoch being closed.
    pub(crate) fn open_window(&mut self, opened: u64, deadline: u64) {
        self.take_damage();
        self.window = opened;
        self.deadline = deadline;
        self.round = Round::with_batch_size(self.config.manifest.task.batch_size);
        self.marking = MarkingRound::default();
        self.report_phase(Phase::Window);
        self.set_timer(Timer::Deadline, deadline);
        self.reveal_weights();
        self.start_round();
        self.replay_early();
    }

    /// Drops the agreement state of the epoch that was just applied, and starts that of the next.
    fn begin_height(&mut self) {
        let closing = self.closing();
        self.send(Effect::CancelEngineTimers);
        for timer in [Timer::Grace, Timer::Resend, Timer::Fetch] {
            self.send(Effect::CancelTimer(timer));
        }
        // Whatever its role, a node that was mute must start the new height's log to get a valid
        // watermark again.
        let was_signing = self.may_sign();
        self.epoch_passed(closing);
        let needs_log = !was_signing || !self.may_sign() || self.keeps_log();
        if needs_log && !self.is_unsure() {
            self.send(Effect::ResetLog(closing));
        }
        self.close = Close::new(closing, &mut Recovered::default());
        self.fetch.clear();
        self.differences.epoch_passed();
    }

    /// Stores a decided epoch and opens the next one. `executed` is our own execution of the cut.
    pub(crate) fn commit_epoch(
        &mut self,
        cut: Cut,
        certificate: Certificate,
        items: Vec<Item>,
        executed: Executed,
        fetched: bool,
    ) {
        let id = cut.id();
        let (result, receipts) = (executed.result.clone(), executed.receipts.clone());
        let weights = executed.weights.clone();
        let state = executed.into_state(id);
        // Save the scores before the epoch: after a restart, the state alone would not show a
        // hotkey swap in an external registry.
        if self.scores.follow(&self.state, &state, &items) {
            self.save_scores();
        }
        self.follow_supplied(&state, &items);
        let rows = state.changed_rows(&self.state);
        let latency_ms = (!fetched).then(|| self.now.mono.saturating_sub(self.deadline));
        let stake_seen = (self.close.stake_seen(&self.committee), self.committee.total_stake());
        let settled = cut.items.clone();
        let lists_held = self.close.third_received_at();
        self.last_time = cut.time;
        self.saw_last = !fetched || lists_held.is_some();
        let feedback = self.feedback(&result);
        let (shared, meaning) = (Arc::new(state.clone()), Arc::new(result.clone()));
        let report = Report::Certified(Box::new(Certified {
            cut: cut.clone(),
            id,
            certificate: certificate.clone(),
            latency_ms,
            stake_seen,
            state: Arc::clone(&shared),
            result: Arc::clone(&meaning),
            receipts: receipts.clone(),
        }));
        let decided = Decided {
            cut: cut.clone(),
            certificate: certificate.clone(),
            committee: self.committee.clone(),
        };
        self.divergence.decided(decided, Arc::clone(&shared), meaning);
        let bundle = EpochBundle { cut, certificate, items };
        self.send(Effect::Commit(Box::new(Commit {
            bundle,
            id,
            rows,
            result,
            receipts,
            weights,
            state: shared,
        })));
        self.report(report);
        self.state = state;
        self.schedule = schedule_of(&self.state);
        if let Some(committee) = committee_of(&self.state)
            && !injected::is(Bug::CommitteeKept)
        {
            self.committee = committee;
        }
        self.begin_height();
        self.pool.settle(&settled, &self.state);
        self.retry_evidence();
        // A node that is keeping up opens the next window even if a peer claims a later epoch.
        if self.saw_last || !self.sync.is_behind(self.state.epoch()) {
            if let Some(feedback) = feedback {
                self.send(Effect::Work(crate::input::Job::Feedback(Box::new(feedback))));
            }
            let deadline = self.schedule.next_deadline(lists_held, self.now.mono);
            self.open_window(self.now.mono, deadline);
        }
    }

    /// Returns the watermark for signing an inclusion list, which records that this node has begun
    /// to sign at the current height.
    pub(crate) fn list_watermark(&self) -> Watermark {
        Watermark {
            epoch: self.closing(),
            round: ganglion_types::Round::new(0),
            step: Step::Propose,
            locked: None,
            valid: None,
        }
    }

    /// Returns this node's last epoch and cut id, for status messages.
    pub(crate) fn head(&self) -> (Epoch, CutId) {
        (self.state.epoch(), self.state.head())
    }
}

/// The committee that closes the next epoch. The ledger never leaves it empty or over its bounds.
pub(crate) fn committee_of(state: &State) -> Option<Committee> {
    let members = state.committee().into_iter();
    Committee::new(members.map(|one| Member { hotkey: one.hotkey, stake: one.stake.get() })).ok()
}

/// Returns the schedule of the next epoch to close, which a parameter revision may have changed.
fn schedule_of(state: &State) -> Schedule {
    let timing = state.timing();
    Schedule::new(timing.epoch_ms, &timing.phases)
}

/// Cached executions of cuts, keyed by a hash of the cut's time and item ids.
pub(crate) type ExecutedCuts = BTreeMap<Digest, Arc<Executed>>;
