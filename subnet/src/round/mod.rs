//! The task round of an epoch: validators set tasks, miners answer, validators score and set weights.
//!
//! This file defines the [`Validator`] role. It also starts the round and builds the feedback, for
//! validators and miners alike. A miner's steps are in `miner`, and a validator's in the other
//! modules. [`tasks`] records the items of the round for both.
//!
//! A validator's path to its weights runs through these modules:
//!
//! Module | Question
//! ---|---
//! [`queue`] | Whose answers does the scorer get next, and what follows when it fails?
//! [`scoring`] | What does each answer count for, and what is each miner's mean score?
//! `lagging`, `counting` | Does the round count, although answers are missing?
//! [`scores`] | What is each miner's moving average?
//! `weight_source` | Do the weights come from those averages, or from elsewhere?
//! `weights` | How are they signed and published?

pub(crate) mod activity;
pub(crate) mod backoff;
mod clipping;
pub mod commit_reveal;
mod counting;
mod env;
mod evaluation;
pub mod event;
pub(crate) mod expiry;
mod heartbeat;
mod lagging;
pub(crate) mod marking;
pub(crate) mod miner;
mod owed;
pub mod queue;
pub mod scores;
pub mod scoring;
pub(crate) mod seed_chain;
pub mod supplied;
pub mod tasks;
mod tracks;
pub(crate) mod turns;
mod validator;
mod weight_source;
mod weights;
mod withdrawal;

use std::collections::BTreeSet;

use ganglion_consensus::ledger::{EpochResult, State};
use ganglion_types::{Epoch, Item, Role, TrackId};

use self::activity::Activity;
use self::commit_reveal::SealedRows;
use self::counting::Connectivity;
use self::event::{RoundEvent, VoidReason};
use self::heartbeat::send_heartbeat;
use self::marking::MarkingRound;
use self::scores::Scores;
use self::seed_chain::SeedChains;
use self::supplied::Supplied;
use self::validator::report_no_tasks;
use crate::close::voting::Recovered;
use crate::context::Context;
use crate::effect::Timer;
use crate::input::{EpochPerformance, Feedback};

pub(crate) use self::env::RoundEnv;

/// The validator role: sets tasks, scores the answers and publishes weights.
#[derive(Debug)]
pub(crate) struct Validator {
    scores: Scores,
    /// An externally computed weight vector. If present, it replaces `scores` as the source of
    /// weights, even after it has expired.
    supplied: Option<Supplied>,
    sealed: SealedRows,
    seed_chains: SeedChains,
    /// The ledger rule that kept this node's last weight vector from being published, if any.
    unfit: Option<&'static str>,
    /// Whether a round has counted, or `weigh` has succeeded, since weights were last signed.
    has_new_scores: bool,
    /// The tracks whose round has counted since weights were last signed.
    new_tracks: BTreeSet<TrackId>,
    /// Whether `weigh` has succeeded on answers since the last tasks, but left nothing to publish.
    is_deferring: bool,
    activity: Activity,
    connectivity: Connectivity,
    /// The first epoch in which missing task seeds may void a round again.
    next_seed_check: u64,
    /// With marking: whether a silence has ended, and no sheet has reset the ledger's averages yet.
    owes_reset: bool,
    marking: MarkingRound,
    current: CurrentRound,
}

/// The facts of the current round that determine which weights a validator publishes.
#[derive(Debug, Default)]
struct CurrentRound {
    /// In a competition: the scores of this round, unless it is void.
    evaluated: Option<ganglion_consensus::ledger::RoundScores>,
    worker: WorkerMode,
    /// Whether the time to publish weights has passed.
    is_published: bool,
    /// When this node first sent or forwarded any validator's tasks, on the monotonic clock.
    first_tasks_at: Option<u64>,
    /// Until when a lagging validator waits for commits, instead of starting to score early.
    waits_until: u64,
    /// The tracks for which the worker made no tasks.
    skipped: Vec<TrackId>,
    /// Whether this epoch does not age the scores.
    is_excused: bool,
    /// Whether an excuse, or the date of an evaluation, has yet to be stored.
    has_unsaved_excuse: bool,
}

/// What the validator's worker does in the current round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum WorkerMode {
    /// It scores answers, and the validator derives the weights.
    #[default]
    Scores,
    /// It sets the weights itself, with its method `weigh`.
    Weighs,
    /// It is not allowed to run, so the validator sets no weights of its own.
    NotAllowed,
}

impl Validator {
    /// Restores the scores and the unrevealed weight vectors that a previous process stored.
    pub(crate) fn new(state: &State, recovered: &Recovered) -> Self {
        let mut scores =
            recovered.scores.as_deref().and_then(Scores::from_bytes).unwrap_or_default();
        scores.resume(state);
        let sealed = recovered.sealed.as_deref().and_then(SealedRows::from_bytes);
        Self {
            scores,
            supplied: None,
            sealed: sealed.unwrap_or_default(),
            seed_chains: SeedChains::default(),
            unfit: None,
            has_new_scores: false,
            new_tracks: BTreeSet::new(),
            is_deferring: false,
            activity: Activity::default(),
            connectivity: Connectivity::default(),
            next_seed_check: 0,
            owes_reset: false,
            marking: MarkingRound::default(),
            current: CurrentRound::default(),
        }
    }

    /// The cross-marking of the current round.
    pub(crate) const fn marking(&mut self) -> &mut MarkingRound {
        &mut self.marking
    }

    /// Discards the state of the last round, and reveals the weights whose commit is in a cut.
    pub(crate) fn on_window_opened(&mut self, env: &mut RoundEnv<'_>) {
        self.marking = MarkingRound::default();
        self.current = CurrentRound::default();
        self.connectivity = Connectivity::at_opening(env.ctx);
        self.sealed.reveal_weights(env);
    }

    pub(crate) fn on_weights_timer(&mut self, env: &mut RoundEnv<'_>) {
        self.publish_weights(env);
        self.seed_chains.maintain_seed_chain(env, true);
        if self.current.has_unsaved_excuse {
            self.save_excuse(env.ctx);
        }
    }

    /// Ends the round, follows the cut that leads to `after`, and saves what changed.
    pub(crate) fn on_cut(&mut self, ctx: &mut Context, after: &State, items: &[Item]) {
        self.revert_unconfirmed(ctx);
        if ctx.own_entry().is_some_and(|(_, own)| own.role == Role::Validator) {
            self.activity.follow(ctx.state(), after, items);
        }
        if self.scores.follow(ctx.state(), after, items) {
            self.save_scores(ctx);
        }
        self.remap_supplied(ctx, after, items);
    }

    /// Sets the window's timers for this node's role. A validator also asks its worker to generate
    /// tasks.
    pub(crate) fn start_round(&mut self, env: &mut RoundEnv<'_>) {
        env.ctx.report_round(RoundEvent::Opened {
            epoch: env.ctx.closing(),
            at: env.ctx.window_start(),
        });
        let Some((uid, member)) = env.ctx.own_entry() else { return };
        let is_unseated = !member.stake.is_zero() && env.ctx.state().is_unseated(uid);
        let role = member.role;
        let permit = member.permit;
        let commit = env.ctx.window_time(env.ctx.schedule().commit);
        let batches = env.ctx.window_time(env.ctx.schedule().batches);
        let score = env.ctx.window_time(env.ctx.schedule().score);
        let weights = env.ctx.window_time(env.ctx.schedule().weights);

        // A validator without a permit has no round, so its seed element may be revealed at once.
        self.seed_chains.maintain_seed_chain(env, !permit);
        send_heartbeat(env);
        self.date_evaluations(env.ctx);

        let rules = env.ctx.state().hyperparameters().extensions;
        match role {
            Role::Miner if !rules.has_live_rounds() => {}
            Role::Validator if rules.external_weights => {
                if permit && env.may_sign() {
                    env.ctx.set_timer(Timer::Weights, weights);
                }
            }
            Role::Miner => {
                env.ctx.set_timer(Timer::Batches, env.round.reveal_at.unwrap_or(batches));
            }
            Role::Validator if permit && env.may_sign() => {
                env.ctx.set_timer(Timer::Score, score);
                env.ctx.set_timer(Timer::Weights, weights);
                if env.ctx.is_competition() && env.ctx.state().contestants().is_empty() {
                    env.ctx.report_round(RoundEvent::Void(VoidReason::NoMiners));
                } else if env.ctx.now().mono < commit {
                    self.make_tasks(env);
                } else {
                    report_no_tasks(env.ctx, "the node started too late in this epoch");
                }
            }
            Role::Validator if permit => {
                env.ctx.report_round(RoundEvent::NoTasks("the node was not yet allowed to sign"));
            }
            Role::Validator if is_unseated => {
                env.ctx.report_round(RoundEvent::NoTasks(
                    "the node has no seat until a cut contains its heartbeat",
                ));
            }
            Role::Validator => {
                env.ctx.report_round(RoundEvent::NoTasks(
                    "the node has no validator permit; `ganglion seats` says why",
                ));
            }
        }
    }
}

/// Builds the worker's feedback on an epoch's result. Returns `None` if this node has no uid.
pub(crate) fn feedback(ctx: &Context, result: &EpochResult) -> Option<Feedback> {
    let (uid, _) = ctx.own_entry()?;
    let mut incentives: Vec<u16> = result.rows.iter().map(|row| row.incentive).collect();
    incentives.sort_unstable_by(|a, b| b.cmp(a));

    let field = result
        .rows
        .iter()
        .map(|row| {
            let better = incentives.partition_point(|other| *other > row.incentive);
            let rank = u16::try_from(better).unwrap_or(u16::MAX).saturating_add(1);
            EpochPerformance {
                uid: row.uid,
                hotkey: row.hotkey,
                incentive: row.incentive,
                dividends: row.dividends,
                consensus: row.consensus,
                rank,
            }
        })
        .collect();
    let epoch: Epoch = result.header.epoch;
    Some(Feedback { epoch: epoch.get(), uid, field })
}
