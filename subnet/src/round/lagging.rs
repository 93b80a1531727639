//! Decides whether a validator's own lag has spoiled its round (`docs/spec/epoch.md`, "Lag").
//!
//! A lagging validator cannot tell whether a late or partial answer is the miner's fault or its own.
//! No miner may pay for that doubt, so such an answer makes the round void. Two kinds of miner do
//! not, because a validator that voids all its rounds loses its own pay:
//!
//! * One that sent no commit at all, although it had tasks in time. It is switched off.
//! * One whose pay a 0 here cannot lower, because the other validators already rate it far lower.
//!
//! A later deadline for commits would admit copies of revealed answers. The round could also count
//! with the late miners left unmeasured, but weights are relative, so a punctual miner whose
//! average stands still would lose pay while the others' averages rise. A limit on such rounds
//! would zero that miner in the end, and without a limit a miner could stay late on purpose and
//! keep its average.

use std::collections::BTreeSet;

use ganglion_consensus::ledger::State;
use ganglion_types::{Hotkey, Kind, Payload, Uid};

use super::activity::age;
use super::clipping::{Consensus, Shares};
use super::{RoundEnv, Validator};
use crate::context::Context;
use crate::input::Response;

/// What a validator's lag means for its round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LagEffect {
    /// No miner can lose pay by it, so the round is scored.
    Harmless,
    /// A commit may still be on its way. Ask again at this time on the monotonic clock.
    UnknownUntil(u64),
    /// It may have cost an answer that matters, so the round is void.
    Spoiled,
}

impl Validator {
    /// Notes that a validator's tasks have been sent or forwarded to the miners.
    pub(crate) fn note_tasks_sent(&mut self, ctx: &Context) {
        self.current.first_tasks_at.get_or_insert(ctx.now().mono);
    }

    /// This is asked before scoring, so that neither the scores nor the scorer's load can void a round.
    pub(super) fn lag_effect(&self, env: &RoundEnv<'_>, responses: &[Response]) -> LagEffect {
        let ctx = &*env.ctx;
        if !ctx.has_lagged() {
            return LagEffect::Harmless;
        }
        let mut outputs = responses.iter().flat_map(|response| &response.outputs);
        if !ctx.miners().is_empty() && outputs.all(Payload::is_empty) {
            return LagEffect::Spoiled;
        }

        let at_risk = self.miners_at_risk(ctx, responses);
        if at_risk.is_empty() {
            return LagEffect::Harmless;
        }

        // A commit shows that its miner is running, even if it was late or is for other validators.
        let mut running = env.round.signers_of(Kind::OutputCommit);
        running.extend(env.round.signers_of(Kind::OutputBatch));
        if at_risk.iter().any(|miner| running.contains(miner)) || !self.had_tasks_in_time(ctx) {
            return LagEffect::Spoiled;
        }

        // A commit that this node's lag has delayed may still be on its way.
        let schedule = ctx.schedule();
        let latest = schedule.commit_deadline.saturating_add(schedule.margin() / 2);
        let latest = ctx.window_time(latest).saturating_add(ctx.commit_delay_ms());
        if ctx.arrived() >= latest {
            LagEffect::Harmless
        } else if latest <= ctx.window_time(schedule.score) {
            LagEffect::UnknownUntil(latest)
        } else {
            LagEffect::Spoiled
        }
    }

    /// Whether every running miner must have committed, because tasks of some validator reached it
    /// before its answers were due. A miner commits even if it could answer none of them, but not
    /// if it had no tasks.
    fn had_tasks_in_time(&self, ctx: &Context) -> bool {
        let latest = ctx.schedule().commit.saturating_sub(ctx.schedule().margin());
        self.current.first_tasks_at.is_some_and(|at| at <= ctx.window_time(latest))
    }

    /// The miners whose answers are missing or incomplete, and who could lose pay if the round counts.
    fn miners_at_risk(&self, ctx: &Context, responses: &[Response]) -> Vec<Hotkey> {
        let Some((own, _)) = ctx.own_entry() else { return Vec::new() };
        let complete = responses.iter().filter(|it| !it.outputs.iter().any(Payload::is_empty));
        let complete: BTreeSet<Hotkey> = complete.map(|response| response.hotkey).collect();

        // Weights from `weigh` rest on no averages, so the ledger's vector counts too.
        let state = ctx.state();
        let published = Shares::of(state.weights(own));
        let mut lacking = ctx.miners();
        lacking.retain(|(uid, miner)| {
            let has_weight = self.scores.has_weight(miner) || published.get(*uid) > 0;
            has_weight && !complete.contains(miner)
        });

        // What `weigh` would make of a gap is unknown.
        if self.supplied.is_none() && !lacking.is_empty() {
            let after_zeros = self.weights_after_zeros(ctx, &lacking);
            let after_zeros = Shares::of(&after_zeros);
            let consensus = Consensus::of(state);
            lacking.retain(|&(uid, _)| {
                // The others' vectors are as old as the published one. Against the newer vector
                // alone, every miner that has just improved would seem to be clipped.
                let kept = published.get(uid).min(after_zeros.get(uid));
                let is_clipped = consensus.is_far_below(uid, kept);

                // An average takes about 200 rounds to reach 0, long after its weight has.
                let is_unpaid = after_zeros.get(uid) == 0 && consensus.is_zero(uid);
                !(is_clipped || (is_unpaid && !is_newcomer(state, uid)))
            });
        }
        lacking.into_iter().map(|(_, miner)| miner).collect()
    }

    /// This validator's weights if the `lacking` miners scored 0, and the other averages stayed.
    fn weights_after_zeros(&self, ctx: &Context, lacking: &[(u16, Hotkey)]) -> Vec<(u16, u16)> {
        let mut scores = self.scores.clone();
        for (_, miner) in lacking {
            scores.fold(*miner, 0, ctx.manifest().task.alpha);
        }
        let limit = ctx.state().hyperparameters().max_weights_limit;
        scores.weights_in(ctx.state(), &ctx.miners(), limit)
    }
}

/// Whether a miner may be unpaid merely because its average is still rising from 0.
fn is_newcomer(state: &State, miner: u16) -> bool {
    let cutoff = state.hyperparameters().activity_cutoff;
    state.participant(Uid::new(miner)).is_some_and(|it| age(state, it.registered_at) <= cutoff)
}
