//! A validator's steps in a round: it creates tasks, collects the answers and scores them.

use ganglion_types::injected::{self, RuleBug};
use ganglion_types::{Body, Hotkey, OutputBatch, Payload, TaskBatch, seed};

use super::event::{Absence, RoundEvent, VoidReason};
use super::scores::SILENT_EPOCHS;
use super::tasks::{Made, ROUND, mean_scores};
use crate::effect::{Effect, MinerScore, Report};
use crate::input::{Channel, Job, JobId};
use crate::participant::{LOCAL_SCORES, Participant};

impl Participant {
    pub(super) fn make_tasks(&mut self) {
        let Some(element) = self.seed_element() else {
            let note = "no task-seed chain of this hotkey continues from the last revealed element: no tasks or weights until a cut includes the new chain, which the node registers by itself";
            let reason = "its task-seed chain is being renewed";
            self.report_round(RoundEvent::NoTasks(reason));
            return self.report(Report::Odd(note.into()));
        };
        let seed = seed::task_seed(&self.state.head(), &element);
        let job = self.new_job();
        let count = self.config.manifest.task.batch_size;
        self.send(Effect::Work(Job::MakeTasks { job, seed, round: ROUND, count }));
        self.start_marking(&element);
    }

    pub(crate) fn on_tasks_made(&mut self, job: JobId, inputs: Vec<Payload>) {
        let Some(signer) = self.me else { return };
        let late = self.now.mono >= self.window.saturating_add(self.schedule.commit);
        if inputs.is_empty() || late || self.round.made.is_some() {
            return self.report_round(RoundEvent::NoTasks("the worker generated no tasks in time"));
        }
        if self.is_competition() {
            return self.evaluate(job);
        }
        let count = self.round.count(&inputs);
        let body = Body::TaskBatch(TaskBatch {
            signer,
            mechid: 0,
            epoch: self.closing(),
            seq: self.next_seq(),
            round: ROUND,
            task: self.config.manifest.task.task_type.clone(),
            inputs,
        });
        let at = self.now.mono;
        if let Some(item) = self.publish(Channel::Tasks, body) {
            self.round.made = Some(Made { job, batch: item.id(), count, at });
        }
        if injected::has(RuleBug::SeedSentEarly) {
            self.publish_task_seed();
        }
    }

    pub(crate) fn on_output_batch(&mut self, batch: &OutputBatch) {
        self.overhear(batch);
        // Answers revealed before the commit deadline still count: they expose only their sender to
        // copying.
        self.round.batch_from(batch);
        self.note_author_answers(batch);
        self.fetch_bundle(batch.signer);
        self.score_if_complete();
    }

    fn fetch_bundle(&mut self, miner: Hotkey) {
        let made = self.round.made.as_ref().filter(|_| self.round.scoring.is_none());
        let Some((made, (digest, size))) = made.map(|made| made.job).zip(self.round.bundle(&miner))
        else {
            return;
        };
        let job = self.new_job();
        self.round.fetching(job, miner);
        let due = self.window.saturating_add(self.schedule.score);
        let deadline_ms = due.saturating_sub(self.now.mono);
        self.send(Effect::Work(Job::Fetch { job, made, miner, digest, size, deadline_ms }));
    }

    pub(crate) fn on_fetched(&mut self, job: JobId, outputs: Vec<Payload>) {
        self.on_marking_fetched(job, &outputs);
        self.round.fetched(job, outputs);
        self.score_if_complete();
    }

    /// Starts scoring early once the commit deadline has passed and no more answers are expected.
    fn score_if_complete(&mut self) {
        let closed = self.now.mono > self.window.saturating_add(self.schedule.commit_deadline);
        if closed && self.round.all_opened() {
            self.score_round();
        }
        self.advance_marking();
    }

    pub(crate) fn score_round(&mut self) {
        let Some(made) = self.round.made.clone() else { return };
        if self.round.scoring.is_some() {
            return;
        }
        let miners = self.miners();
        let absent =
            miners.iter().filter_map(|(_, miner)| Some((*miner, self.round.absence(miner)?)));
        self.report_round(RoundEvent::Absent(absent.collect()));
        let responses = self.round.responses(&miners);
        if responses.iter().flat_map(|response| &response.outputs).all(Payload::is_empty) {
            self.note_silence();
            self.save_scores();
        }
        let job = self.new_job();
        self.round.scoring = Some(job);
        let due = self.window.saturating_add(self.schedule.weights);
        let deadline_ms = due.saturating_sub(self.now.mono);
        self.send(Effect::Work(Job::Score { job, made: made.job, responses, deadline_ms }));
        self.advance_marking();
    }

    pub(crate) fn on_scored(&mut self, job: JobId, scores: &[(Hotkey, Vec<Option<i64>>)]) {
        if self.round.scoring != Some(job) {
            return self.on_marked(job, scores);
        }
        if self.is_competition() {
            return self.on_evaluated(scores);
        }
        let asked = self.miners();
        let responses = self.round.responses(&asked);
        let task = &self.config.manifest.task;
        let (alpha, equal) = (task.alpha, task.equal_answers_expected);
        let means = mean_scores(&asked, &responses, scores, equal);
        // A miner that announced a bundle counts as having answered, so withholding the bundle
        // cannot void the round.
        let heard = |miner: &Hotkey| match self.round.absence(miner) {
            Some(Absence::NotFetched) => !injected::has(RuleBug::WithheldBundleVoids),
            absence => absence.is_none(),
        };
        let answered: Vec<Hotkey> = asked.iter().map(|(_, miner)| *miner).filter(heard).collect();
        let reason = match &means {
            Some(_) => VoidReason::FewAnswers,
            None if asked.is_empty() => VoidReason::NoMiners,
            None if responses.is_empty() => VoidReason::NoAnswers,
            None => VoidReason::NoScores,
        };
        match &means {
            Some(means) if means.iter().any(|(_, _, score)| *score > 0) => {
                self.marking.reset = self.scores.is_silent();
                self.scores.end_silence();
            }
            Some(_) => self.note_silence(),
            // A scorer that returns no scores gives no information about the miners.
            None => {}
        }
        let is_scored = means.is_some();
        if is_scored && !self.round.is_weighed {
            self.drop_supplied();
        }
        // A scorer that implements `weigh` may defer its scores to a later round.
        if !is_scored && self.round.is_weighed && !responses.is_empty() {
            return self.report(Report::Scored { miners: Vec::new(), void: false });
        }
        let Some(means) = means.filter(|_| self.scores.counts(answered.into_iter())) else {
            if is_scored {
                self.save_scores();
            }
            self.report_round(RoundEvent::Void(reason));
            self.report(Report::Scored { miners: Vec::new(), void: true });
            return;
        };
        if self.is_marking() {
            self.keep_lines(&responses, scores);
        } else {
            self.round.keep_scores(&responses, scores);
        }
        let miners = means
            .into_iter()
            .map(|(hotkey, tasks, score)| {
                let score = self.with_service(&hotkey, score);
                let average = self.scores.fold(hotkey, score, alpha);
                MinerScore { hotkey, tasks, score, average }
            })
            .collect();
        self.save_scores();
        self.report(Report::Scored { miners, void: false });
    }

    fn note_silence(&mut self) {
        if self.scores.note_silence(self.closing()) && self.supplied.is_none() {
            self.report(Report::Odd(format!(
                "no miner has scored above 0 for more than {SILENT_EPOCHS} epochs: this validator \
                 gives miners no weight until one does. `ganglion rounds` shows the cause"
            )));
        }
    }

    pub(crate) fn save_scores(&mut self) {
        let value = self.scores.to_bytes();
        self.send(Effect::SaveLocal { key: LOCAL_SCORES, value });
    }
}
