//! Decides where a validator's weights come from in an epoch.

use ganglion_consensus::ledger::State;
use ganglion_types::Uid;

use super::withdrawal::should_withdraw;
use super::{RoundEnv, Validator, WorkerMode};
use crate::behaviour::Behaviour;
use crate::context::Context;

/// Where a validator's weights come from. It is chosen once in each epoch, when they are due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WeightSource {
    /// The moving averages of its scores. This is the usual case.
    Averages,
    /// With marking, a sheet of this round's scores, from which the ledger derives the weights.
    Sheet,
    /// In a competition, the scores of this round alone.
    Evaluation,
    /// A vector from the scorer's `weigh`, or from an external program.
    Supplied,
    /// A statement that pays nobody, because the miners have long been silent.
    Withdrawal,
    /// It has no weights of its own. `expiry` then decides whether it must sign something else.
    Nothing,
}

impl Validator {
    pub(super) fn weight_source(&self, env: &RoundEnv<'_>, uid: Uid) -> WeightSource {
        let ctx = &*env.ctx;
        let state = ctx.state();
        if self.current.worker == WorkerMode::NotAllowed {
            return WeightSource::Nothing;
        }

        let is_external = state.hyperparameters().extensions.external_weights;
        let is_supplied = is_external || (self.supplied.is_some() && !ctx.is_marking());
        if is_supplied && !copies(ctx) {
            return WeightSource::Supplied;
        }

        if self.scores.is_silent() {
            // Until enough stake agrees, this validator may be the one that is cut off.
            let is_agreed = should_withdraw(state, uid, self.scores.silent_epochs());
            return if is_agreed { WeightSource::Withdrawal } else { WeightSource::Nothing };
        }
        if ctx.is_competition() {
            return WeightSource::Evaluation;
        }

        // Repeating old weights would keep paying miners that nobody has seen at work.
        if sees_only_silence(env) || (self.is_stale(state) && !copies(ctx)) {
            return WeightSource::Nothing;
        }
        if ctx.is_marking() {
            return WeightSource::Sheet;
        }
        if counts_every_vector(state) && env.round.scored.is_empty() {
            return WeightSource::Nothing;
        }
        WeightSource::Averages
    }
}

/// Whether the leader rule takes repeated weights for a new evaluation. Without commit-reveal there
/// is no score root to check.
pub(super) fn counts_every_vector(state: &State) -> bool {
    let rules = state.hyperparameters();
    rules.extensions.leader_rule().is_some() && !rules.commit_reveal_weights_enabled
}

/// Whether a validator without tasks of its own sees that no miner answers those of the others.
pub(super) fn sees_only_silence(env: &RoundEnv<'_>) -> bool {
    env.round.made.is_none() && env.round.is_unanswered()
}

/// Whether this is a testnet's validator that copies the others' weights instead of its own.
pub(super) const fn copies(ctx: &Context) -> bool {
    matches!(ctx.behaviour(), Behaviour::Copier | Behaviour::Ring)
}
