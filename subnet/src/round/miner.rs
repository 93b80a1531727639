//! A miner's steps in a round: it answers tasks, commits to the answers and reveals them.

use ganglion_types::{Body, ItemId, OutputBatch, OutputCommit, Payload, Role, TaskBatch};

use super::event::RoundEvent;
use super::tasks::ROUND;
use crate::effect::{Effect, Timer};
use crate::input::{Caller, Channel, Job, JobId};
use crate::participant::Participant;

impl Participant {
    pub(crate) fn on_task_batch(&mut self, id: ItemId, batch: &TaskBatch) {
        let miner = self.own_entry().is_some_and(|(_, member)| member.role == Role::Miner);
        let due = self.window.saturating_add(self.schedule.commit);
        if !miner || !self.state.hyperparameters().extensions.has_live_rounds() {
            return;
        }
        if self.now.mono >= due {
            return self.report_round(RoundEvent::TasksLate { validator: batch.signer });
        }
        let Some(uid) = self.state.uid_of(&batch.signer) else { return };
        let Some(member) = self.state.participant(uid) else { return };
        let caller =
            Caller { hotkey: batch.signer, uid, stake: member.stake.get(), permit: member.permit };
        let job = self.new_job();
        if !self.round.ask(id, job, batch) {
            return;
        }
        if self.is_lazy() {
            self.on_forwarded(job, self.overheard_answers(batch).unwrap_or_default());
        } else {
            let deadline_ms = due.saturating_sub(self.now.mono);
            let inputs = batch.inputs.clone();
            self.send(Effect::Work(Job::Forward { job, caller, inputs, deadline_ms }));
        }
    }

    pub(crate) fn on_forwarded(&mut self, job: JobId, outputs: Vec<Payload>) {
        self.round.answered(job, outputs);
        let validators = self.state.participants();
        let validators = validators
            .filter(|(_, member)| member.permit && member.role == Role::Validator)
            .count();
        let due = self.now.mono >= self.window.saturating_add(self.schedule.commit);
        if self.round.is_complete(if due { 0 } else { validators }) {
            self.commit_answers();
        }
    }

    /// Commits the answers, after waiting up to half of the margin for unfinished jobs. A job that
    /// is cut off at the deadline returns its finished answers a moment later; without the wait,
    /// one late answer would cost the entire batch.
    pub(crate) fn on_commit_timer(&mut self) {
        let last = self.schedule.commit.midpoint(self.schedule.commit_deadline);
        let last = self.window.saturating_add(last);
        if self.round.unanswered() > 0 && self.now.mono < last {
            self.set_timer(Timer::Commit, last);
        } else {
            self.commit_answers();
        }
    }

    fn commit_answers(&mut self) {
        let Some(signer) = self.me.filter(|_| self.round.committed().is_none()) else { return };
        self.report_round(RoundEvent::Committed { dropped: self.round.unanswered() });
        let Some(root) = self.round.commit(&signer) else { return };
        let body = Body::OutputCommit(OutputCommit {
            signer,
            mechid: 0,
            epoch: self.closing(),
            seq: self.next_seq(),
            round: ROUND,
            root,
        });
        self.publish(Channel::Outputs, body);
    }

    pub(crate) fn send_answers(&mut self) {
        let Some(signer) = self.me else { return };
        let Some(batches) = self.round.committed().map(<[_]>::to_vec) else { return };
        let body = Body::OutputBatch(OutputBatch {
            signer,
            mechid: 0,
            epoch: self.closing(),
            seq: self.next_seq(),
            round: ROUND,
            batches,
        });
        self.publish(Channel::Outputs, body);
        self.report_round(RoundEvent::AnswersSent);
    }
}
