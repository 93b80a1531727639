//! A miner's steps in a round: it answers tasks, commits to the answers and reveals them.

pub(crate) mod stored;
mod waiting;

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::{Body, Hotkey, ItemId, OutputBatch, Payload, Role, TaskBatch, task};

use self::stored::{Committed, LOCAL_ANSWERS};
use self::waiting::Waiting;
use super::RoundEnv;
use super::event::RoundEvent;
use super::tasks::ROUND;
use crate::behaviour::is_lazy;
use crate::context::Context;
use crate::effect::{Effect, Report, Timer};
use crate::input::{Caller, Channel, Job, JobId};

/// The miner role. Its answers are recorded in the shared [`Round`](super::tasks::Round).
#[derive(Debug, Default)]
pub(crate) struct Miner {
    /// The last batch of answers that a lazy miner received from another miner. Empty for other
    /// behaviours.
    copied_answers: Vec<Payload>,
    /// The last commit of an earlier process, until the window of its epoch opens.
    restored: Option<Committed>,
    waiting: Waiting,
}

impl Miner {
    pub(crate) fn restore(&mut self, bytes: &[u8]) {
        self.restored = Committed::from_bytes(bytes);
    }

    /// Continues the round if an earlier process committed in it. Validators accept only the first
    /// commit, so answering again would be useless.
    pub(crate) fn resume(&mut self, env: &mut RoundEnv<'_>) {
        let closing = env.ctx.closing();
        let Some(stored) = self.restored.take_if(|stored| stored.answers.epoch <= closing) else {
            return;
        };
        let now = env.ctx.now();
        let OutputBatch { signer, epoch, .. } = stored.answers;
        // After a halt, restarted validators begin the same epoch's round again.
        let is_over = now.wall > stored.reveal_at.saturating_add(env.ctx.schedule().epoch);
        if epoch != closing || Some(signer) != env.ctx.me() || is_over {
            return;
        }

        // The earlier process may have ended before its commit reached a peer.
        let root = task::output_root(&signer, &stored.answers.batches);
        env.publish(Channel::Outputs, stored.commit(root));
        let wait = stored.reveal_at.saturating_sub(now.wall).min(env.ctx.schedule().batches);
        env.round.reveal_at = Some(now.mono.saturating_add(wait));
        env.round.committed = Some(stored.answers.batches.clone());
        env.round.reveal = Some(stored.answers);
    }

    /// Ends the round of the epoch being closed, in which the members `absent` have fallen silent.
    pub(crate) fn end_round(&mut self, ctx: &Context, absent: &BTreeSet<Hotkey>) {
        self.waiting.end_round(ctx, absent);
    }

    pub(crate) fn set_round_trips(&mut self, round_trips: BTreeMap<Hotkey, u64>) {
        self.waiting.round_trips = round_trips;
    }

    /// Sets the commit timer of a window that has just opened.
    pub(crate) fn schedule_commit(&mut self, ctx: &mut Context) {
        if answers_tasks(ctx) {
            let at = self.waiting.begin_round(ctx);
            ctx.set_timer(Timer::Commit, at);
        }
    }

    pub(crate) fn on_task_batch(&mut self, env: &mut RoundEnv<'_>, id: ItemId, batch: &TaskBatch) {
        if !answers_tasks(env.ctx) {
            return;
        }
        let Some(uid) = env.ctx.state().uid_of(&batch.signer) else { return };
        let late = RoundEvent::TasksLate { validator: batch.signer };
        let due = self.waiting.answers_due(env.ctx);
        if env.ctx.now().mono >= due {
            return env.ctx.report_round(late);
        }

        let is_given_up = self.waiting.is_short(uid) && env.round.committed().is_some();
        self.waiting.on_tasks(env.ctx, uid);
        if is_given_up {
            return env.ctx.report_round(late);
        }

        let Some(member) = env.ctx.state().participant(uid) else { return };
        let caller =
            Caller { hotkey: batch.signer, uid, stake: member.stake.get(), permit: member.permit };
        let job = env.ctx.new_job();
        if !env.round.ask(id, job, batch) {
            return;
        }

        if is_lazy(env.ctx) {
            let tasks = env.round.count(&batch.inputs);
            self.on_forwarded(env, job, self.lazy_answers(tasks));
        } else {
            let deadline_ms = due.saturating_sub(env.ctx.now().mono);
            let inputs = batch.inputs.clone();
            env.ctx.send(Effect::Work(Job::Forward { job, caller, inputs, deadline_ms }));
        }
    }

    pub(crate) fn on_forwarded(&self, env: &mut RoundEnv<'_>, job: JobId, outputs: Vec<Payload>) {
        env.round.answered(job, outputs);
        self.commit_if_complete(env);

        let is_waiting = env.round.committed().is_none() && env.round.unanswered() == 0;
        if is_waiting && !self.waiting.expects_tasks(env.ctx) {
            env.ctx.report_round(RoundEvent::Idle);
        }
    }

    fn commit_if_complete(&self, env: &mut RoundEnv<'_>) {
        if env.round.is_complete(self.waiting.needed_batches(env.ctx)) {
            commit_answers(env);
        }
    }

    /// Commits the answers, after waiting up to half of the margin for unfinished jobs. A job that
    /// is cut off at the deadline returns its finished answers a moment later; without the wait,
    /// one late answer would cost the entire batch.
    pub(crate) fn on_commit_timer(&self, env: &mut RoundEnv<'_>) {
        let due = self.waiting.answers_due(env.ctx);
        if env.ctx.now().mono < due {
            // Only the short wait has ended.
            env.ctx.set_timer(Timer::Commit, due);
            return self.commit_if_complete(env);
        }

        let last = due.saturating_add(env.ctx.schedule().margin() / 2);
        if env.round.unanswered() > 0 && env.ctx.now().mono < last {
            env.ctx.set_timer(Timer::Commit, last);
        } else {
            commit_answers(env);
        }
    }

    /// Returns one copied answer per task, cycling through them if there are too few. Returns none
    /// if no answers have been received yet.
    fn lazy_answers(&self, tasks: usize) -> Vec<Payload> {
        self.copied_answers.iter().cycle().take(tasks).cloned().collect()
    }

    /// If this is a lazy miner, stores another miner's answers for the next round.
    pub(crate) fn copy_answers(&mut self, ctx: &Context, batch: &OutputBatch) {
        if !is_lazy(ctx) || Some(batch.signer) == ctx.me() {
            return;
        }
        let Some(answers) = batch.batches.first() else { return };
        // Only validators can fetch bundles, so bundled answers cannot be copied.
        if Payload::bundle_of(&answers.outputs).is_none() {
            self.copied_answers = answers.outputs.clone();
        }
    }
}

/// Whether this node is a miner in a subnet whose miners answer tasks themselves.
fn answers_tasks(ctx: &Context) -> bool {
    let is_miner = ctx.own_entry().is_some_and(|(_, member)| member.role == Role::Miner);
    is_miner && ctx.state().hyperparameters().extensions.has_live_rounds()
}

fn commit_answers(env: &mut RoundEnv<'_>) {
    if env.round.committed().is_some() {
        return;
    }
    let Some(signer) = env.ctx.me() else { return };
    env.ctx.report_round(RoundEvent::Committed { dropped: env.round.unanswered() });
    let committee = env.ctx.committee();
    let dropped = env.round.fit_answers(|validator| committee.stake_of(validator).unwrap_or(0));
    if dropped > 0 {
        env.ctx.report(Report::AnswersDropped(dropped));
    }

    let Some(root) = env.round.commit(&signer) else { return };
    let commit_seq = env.ctx.next_seq();
    let answers = OutputBatch {
        signer,
        mechid: 0,
        epoch: env.ctx.closing(),
        seq: env.ctx.next_seq(),
        round: ROUND,
        batches: env.round.committed().unwrap_or_default().to_vec(),
    };

    let now = env.ctx.now();
    let wait = env.ctx.window_time(env.ctx.schedule().batches).saturating_sub(now.mono);
    let stored = Committed { reveal_at: now.wall.saturating_add(wait), commit_seq, answers };
    // The commit goes first, so that a slow disk cannot make it late.
    env.publish(Channel::Outputs, stored.commit(root));
    env.ctx.send(Effect::SaveLocal { key: LOCAL_ANSWERS, value: stored.to_bytes() });
    env.round.reveal = Some(stored.answers);
}

pub(crate) fn send_answers(env: &mut RoundEnv<'_>) {
    let Some(answers) = env.round.reveal.take() else { return };
    env.publish(Channel::Outputs, Body::OutputBatch(answers));
    env.ctx.report_round(RoundEvent::AnswersSent);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copied_answers_fill_any_number_of_tasks() {
        let inline = |byte: u8| Payload::Inline(vec![byte]);
        let miner = Miner { copied_answers: vec![inline(1), inline(2)], ..Miner::default() };
        assert_eq!(miner.lazy_answers(3), [inline(1), inline(2), inline(1)]);
        assert!(Miner::default().lazy_answers(3).is_empty());
    }
}
