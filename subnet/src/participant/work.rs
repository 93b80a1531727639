//! Runs the steps of the miner and validator roles.

use ganglion_types::{Body, ItemId};

use super::Participant;
use crate::round::miner::Miner;
use crate::round::{RoundEnv, Validator};

impl Participant {
    pub(super) fn as_miner(&mut self, step: impl FnOnce(&mut Miner, &mut RoundEnv<'_>)) {
        let (miner, _, mut env) = self.round_roles();
        step(miner, &mut env);
    }

    pub(super) fn as_validator(&mut self, step: impl FnOnce(&mut Validator, &mut RoundEnv<'_>)) {
        let (_, validator, mut env) = self.round_roles();
        step(validator, &mut env);
    }

    const fn round_roles(&mut self) -> (&mut Miner, &mut Validator, RoundEnv<'_>) {
        let Self { ctx, pool, round, miner, validator, signing, reconciliation, .. } = self;
        (miner, validator, RoundEnv { ctx, pool, round, signing, reconciliation })
    }

    /// Passes an accepted round item to the roles that act on it.
    pub(super) fn on_round_item(&mut self, id: ItemId, body: &Body) {
        let (miner, validator, env) = &mut self.round_roles();
        match body {
            Body::TaskBatch(batch) => {
                miner.on_task_batch(env, id, batch);
                validator.note_tasks_sent(env.ctx);
                validator.marking().note_author_tasks(env, id, batch);
            }
            Body::TaskSeed(seed) => validator.marking().on_task_seed(env, seed),
            Body::OutputCommit(commit) => {
                let deadline = env.ctx.window_time(env.ctx.schedule().commit_deadline);
                env.round.committed_by(commit, env.ctx.arrived(), deadline);
            }
            Body::OutputBatch(batch) => {
                miner.copy_answers(env.ctx, batch);
                validator.on_output_batch(env, batch);
            }
            _ => {}
        }
    }
}
