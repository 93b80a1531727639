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
//! uid determines what they sign.
//!
//! The state is divided among roles with private fields, which are defined in `round` (see
//! [`crate::round::tasks`]), `close`, `exchange` and `catch_up`. A role receives the shared context
//! and the other roles that it needs as arguments. This module routes inputs to them, and runs the
//! sequences that span roles: any message can decide the epoch, which resets most of them and
//! replays buffered messages before the call returns.

mod agreement;
mod claims;
mod epoch;
mod following;
pub(crate) mod hosting;
mod items;
mod reconciliation;
mod requests;
mod sync;
mod work;

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::State;
use ganglion_types::{Digest, Epoch, Fork, Manifest, proto};

use crate::behaviour::Behaviour;
use crate::catch_up::divergence::{Decided, Divergence};
use crate::catch_up::following::Following;
use crate::catch_up::signatures::SignatureCache;
use crate::catch_up::sync::SyncState;
use crate::catch_up::vouching::mark_doubtful;
use crate::close::Close;
use crate::close::evidence::EvidenceQueue;
use crate::close::progress::ClosingProgress;
use crate::close::voting::{Recovered, SlashingProtection};
use crate::context::Context;
use crate::effect::{Effect, Timer, Verdict};
use crate::exchange::arrival::Inbox;
use crate::exchange::early::EarlyBuffer;
use crate::exchange::objects::LocalObjects;
use crate::exchange::pool::Pool;
use crate::exchange::reconciliation::Differences;
use crate::input::Input;
use crate::round::Validator;
use crate::round::miner::{self, Miner};
use crate::round::tasks::Round;
use crate::schedule::Now;

pub use hosting::{LOCAL_MARKS, marks_epoch, resume_mark};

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
///
/// # Examples
/// ```
/// use ganglion_consensus::ledger::State;
/// use ganglion_subnet::{Behaviour, Config, Effect, Input, Now, Participant, Recovered};
/// use ganglion_types::Epoch;
///
/// /// Starts an observer at genesis. The caller must carry out the effects in order.
/// fn observe(genesis: State, now: Now) -> Option<(Participant, Vec<Effect>)> {
///     let config = Config {
///         key: None,
///         manifest: genesis.manifest().clone(),
///         seed_chains: Vec::new(),
///         oldest: Epoch::GENESIS,
///         behaviour: Behaviour::Honest,
///         last: None,
///         forks: Vec::new(),
///         frozen: false,
///     };
///     let mut observer = Participant::new(config, genesis, Recovered::default())?;
///     let effects = observer.step(now, Input::Started);
///     Some((observer, effects))
/// }
/// ```
#[derive(Debug)]
pub struct Participant {
    ctx: Context,
    /// The items that a cut can include.
    pool: Pool,
    /// The tasks, commits and answers of the open window.
    round: Round,
    inbox: Inbox,
    early: EarlyBuffer,
    miner: Miner,
    validator: Validator,
    close: Close,
    signing: SlashingProtection,
    evidence: EvidenceQueue,
    reconciliation: Differences,
    sync: SyncState,
    following: Following,
    divergence: Divergence,
}

impl Participant {
    /// Creates a participant from genesis or from the state that a previous process stored. Returns
    /// `None` if the state has no committee, which the ledger never allows.
    #[must_use]
    pub fn new(config: Config, state: State, mut recovered: Recovered) -> Option<Self> {
        let closing = state.next_epoch();
        let validator = Validator::new(&state, &recovered);
        let divergence = Divergence::new(config.last.clone(), config.forks.clone(), config.frozen);
        Some(Self {
            ctx: Context::new(config, state, recovered.seq_reserved)?,
            pool: Pool::default(),
            round: Round::new(),
            inbox: Inbox::default(),
            early: EarlyBuffer::default(),
            miner: Miner::default(),
            validator,
            close: Close::new(closing, &mut recovered),
            signing: SlashingProtection::new(recovered, closing),
            evidence: EvidenceQueue::default(),
            reconciliation: Differences::default(),
            sync: SyncState::default(),
            following: Following::default(),
            divergence,
        })
    }

    /// The state after the last cut.
    #[must_use]
    pub const fn state(&self) -> &State {
        self.ctx.state()
    }

    /// Returns the time on the monotonic clock at which the window closes.
    #[must_use]
    pub const fn deadline(&self) -> u64 {
        self.ctx.deadline()
    }

    /// Returns the number of signatures verified so far. A signature is verified only after the
    /// cheaper arrival checks have passed.
    #[must_use]
    pub const fn signatures_checked(&self) -> u64 {
        self.ctx.signatures_checked()
    }

    /// Returns whether this node may sign now. Miners and observers have no votes to contradict, so
    /// they normally skip the wait at startup.
    #[must_use]
    pub fn may_sign(&self) -> bool {
        self.signing.may_sign(&self.ctx)
    }

    /// Summarises the verified messages of the open epoch.
    #[must_use]
    pub fn closing_progress(&self) -> ClosingProgress {
        let mut progress = self.close.progress(&self.ctx);
        progress.catching_up |= self.sync.guard.is_waiting(&self.ctx);
        progress.deferring.extend(&self.round.deferring);
        progress
    }

    /// Restores the vector that was stored under [`crate::supplied::LOCAL_SUPPLIED`]. Call this
    /// before the first step.
    pub fn restore_supplied(&mut self, bytes: &[u8]) {
        self.validator.restore_supplied(bytes, self.ctx.state());
    }

    /// Skips the signature checks of fetched epochs that are in `cache`.
    pub fn use_signature_cache(&mut self, cache: Arc<dyn SignatureCache>) {
        self.sync.set_signature_cache(cache);
    }

    /// Processes one input and returns the effects to perform, in order.
    pub fn step(&mut self, now: Now, input: Input) -> Vec<Effect> {
        if self.ctx.is_halted() {
            return Vec::new();
        }
        self.ctx.set_now(now);
        if self.divergence.is_stopping() {
            self.step_stopping(input);
            return self.ctx.take_effects();
        }
        if let Some(decision) = self.close.postponed.take() {
            self.decided(decision);
        }
        let pushed = self.following.pushed.take();
        self.route(input);
        if let Some((from, bundle)) = pushed {
            self.take_pushed(from, bundle);
        }
        self.update_lean();
        self.ctx.reserve_ahead();
        self.ctx.take_effects()
    }

    pub(crate) const fn context(&mut self) -> &mut Context {
        &mut self.ctx
    }

    /// Whether the next step should follow at once, because it stores a decision.
    pub(crate) const fn has_postponed_decision(&self) -> bool {
        self.close.postponed.is_some() && !self.ctx.is_halted() && !self.divergence.is_stopping()
    }

    fn route(&mut self, input: Input) {
        match input {
            Input::Started => self.on_started(),
            Input::Timer(timer) => self.on_timer(timer),
            Input::Gossip { from, token, channel, bytes } => {
                self.on_gossip(from, token, channel, bytes);
            }
            Input::Request { from, token, request } => self.on_request(from, token, request),
            Input::Response { id, from, response } => self.on_response(id, from, response),
            Input::Connected(peer) => {
                self.ctx.connect(peer);
                let status = self.status();
                self.ctx.ask_status(peer, &status);
            }
            Input::Disconnected(peer) => {
                self.ctx.disconnect(&peer);
                self.inbox.forget(&peer);
                self.reconciliation.forget(&peer);
                self.sync.forget(&peer);
                self.following.forget(&peer);
            }
            Input::TasksMade { job, inputs } => {
                self.as_validator(|role, env| role.on_tasks_made(env, job, inputs))
            }
            Input::Forwarded { job, outputs } => {
                self.as_miner(|role, env| role.on_forwarded(env, job, outputs))
            }
            Input::Fetched { job, outputs } => {
                self.as_validator(|role, env| role.on_fetched(env, job, outputs))
            }
            Input::Scored { job, result } => {
                self.as_validator(|role, env| role.on_scored(env, job, *result))
            }
            Input::Redrawn { job, inputs } => {
                self.as_validator(|role, env| role.marking().on_redrawn(env, job, &inputs))
            }
            Input::Submit { ticket, bytes } => self.on_submit(ticket, &bytes),
            Input::Oldest(epoch) => self.ctx.set_oldest(epoch),
            Input::Forked(fork) => self.divergence.on_forked(&mut self.ctx, *fork),
            Input::Resume(epoch) => {
                self.signing.resume(&mut self.ctx, epoch);
            }
            Input::Guide(guidance) => self.on_guidance(guidance),
            Input::Routes(routes) => self.ctx.set_routes(routes),
            Input::RoundTrips(measured) => self.miner.set_round_trips(measured),
            Input::Supply(vector) => self.as_validator(|role, env| role.on_supplied(env, vector)),
            Input::Abstain => self.as_validator(|role, _| role.abstain()),
            Input::RoundExcused => self.as_validator(|role, env| role.excuse_round(env.ctx, None)),
            Input::TracksExcused(tracks) => {
                self.as_validator(|role, env| role.excuse_round(env.ctx, Some(&tracks)));
            }
            Input::TracksSkipped(tracks) => self.as_validator(|role, _| role.skip_tracks(tracks)),
        }
    }

    fn on_timer(&mut self, timer: Timer) {
        match timer {
            Timer::Genesis => self.on_genesis_timer(),
            Timer::Commit => self.as_miner(|role, env| role.on_commit_timer(env)),
            Timer::Batches => {
                self.as_miner(|_, env| miner::send_answers(env));
                self.as_validator(|role, env| role.marking().publish_task_seed(env));
            }
            Timer::Score => self.as_validator(Validator::score_round),
            Timer::Weights => self.as_validator(Validator::on_weights_timer),
            Timer::Deadline => self.on_deadline(),
            Timer::Grace => self.on_grace(),
            Timer::Resend => {
                let status = self.status();
                self.close.on_resend(&mut self.ctx, &status);
            }
            Timer::Fetch => self.close.on_fetch_timer(&mut self.ctx),
            Timer::Status => {
                self.settle_wait();
                if self.close.is_halted(&self.ctx) {
                    self.signing.on_halted(&mut self.ctx);
                }
                let status = self.status();
                self.sync.on_status_timer(&mut self.ctx, &status);
            }
            Timer::Follow => self.on_sync_timer(),
            Timer::Inquiry => {}
            Timer::Exchange => {
                let status = self.status();
                self.following.find_source(&mut self.ctx, &status);
                self.reconciliation.on_exchange_timer(
                    &mut self.ctx,
                    &LocalObjects::new(&self.pool, &self.round, &self.close),
                    &status,
                );
            }
            Timer::Listen => self.on_listen_over(),
            Timer::Engine(timer) => self.on_engine_timer(timer),
        }
    }

    /// Handles an input while the participant is frozen or diagnosing a divergence.
    fn step_stopping(&mut self, input: Input) {
        match input {
            Input::Gossip { token, .. } => self.ctx.send(Effect::Verdict(token, Verdict::Ignore)),
            Input::Request { from, token, request } if self.divergence.is_frozen() => {
                self.answer_frozen(from, token, request);
            }
            Input::Response { id, from, response } => {
                self.divergence.on_inquiry_answer(&mut self.ctx, id, from, response)
            }
            Input::Timer(Timer::Inquiry) => self.divergence.end_inquiry(&mut self.ctx, None),
            Input::Submit { ticket, .. } => {
                let reason = "this node has stopped: see its log".into();
                self.ctx.send(Effect::Submitted(ticket, Err(reason)));
            }
            Input::Connected(peer) => {
                self.ctx.connect(peer);
            }
            Input::Disconnected(peer) => {
                self.ctx.disconnect(&peer);
            }
            Input::Started if self.divergence.is_frozen() => {
                self.divergence.report_frozen(&mut self.ctx)
            }
            _ => {}
        }
    }

    fn status(&self) -> proto::Status {
        let mut status = self.ctx.status(self.divergence.forked());
        // A peer that catches up from a node that still waits must not vouch for it in turn.
        let waits_alone =
            !self.signing.may_sign(&self.ctx) && self.signing.next_check_alone(&self.ctx).is_some();
        if self.signing.vouching.doubt().is_some()
            || self.signing.is_behind_record(&self.ctx)
            || waits_alone
        {
            mark_doubtful(&mut status);
        }
        status
    }
}
