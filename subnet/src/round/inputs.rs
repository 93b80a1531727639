//! Routes a validator's optional inputs, and adapts the released ones that carry a scorer's results.

use ganglion_types::Hotkey;

use super::scoring::{RoundResult, Weighing};
use super::{RoundEnv, Validator, WorkerMode};
use crate::input::{InputExtension, JobId};

impl Validator {
    pub(crate) fn on_extension(&mut self, env: &mut RoundEnv<'_>, input: InputExtension) {
        match input {
            InputExtension::RoundScored { job, result } => self.on_scored(env, job, *result),
            InputExtension::Supply(vector) => {
                if env.ctx.state().hyperparameters().extensions.external_weights {
                    self.supply(env.ctx, vector);
                }
            }
            InputExtension::Abstain => self.current.worker = WorkerMode::NotAllowed,
            InputExtension::RoundExcused => self.excuse_round(env.ctx, None),
            InputExtension::TracksExcused { tracks } => self.excuse_round(env.ctx, Some(&tracks)),
            InputExtension::TracksSkipped { tracks } => self.current.skipped = tracks,

            // These are released parts of `RoundScored`.
            InputExtension::Weighed { job, values } => {
                self.on_weighed(env, job, values.map_or(Weighing::Renewed, Weighing::New));
            }
            InputExtension::WeighFailed { job } => self.on_weighed(env, job, Weighing::Failed),
            InputExtension::Unmeasured { job, tasks } => {
                if env.round.scoring == Some(job) {
                    self.current.partial_result.unmeasured = tasks;
                }
            }

            // These are not for the validator.
            InputExtension::Resume(_) | InputExtension::Guide(_) | InputExtension::Routes(_) => {}
        }
    }

    /// Keeps the content of an [`Input::ServiceFactors`](crate::Input::ServiceFactors).
    pub(crate) fn on_released_factors(
        &mut self,
        env: &RoundEnv<'_>,
        job: JobId,
        factors: Vec<(Hotkey, i64)>,
    ) {
        if env.round.scoring == Some(job) {
            self.current.partial_result.service_factors = factors;
        }
    }

    /// Joins an [`Input::Scored`](crate::Input::Scored) with the parts that came before it.
    pub(crate) fn on_released_scores(
        &mut self,
        env: &mut RoundEnv<'_>,
        job: JobId,
        scores: &[(Hotkey, Vec<Option<i64>>)],
    ) {
        let result = if env.round.scoring == Some(job) {
            std::mem::take(&mut self.current.partial_result).complete(scores)
        } else {
            RoundResult::from_scores(scores)
        };
        self.on_scored(env, job, result);
    }
}
