//! The jobs of cross-marking, and miners that leave tasks unanswered.

use ganglion_subnet::{Input, Job, JobId, Response};
use ganglion_types::bundle::BundleIndexer;
use ganglion_types::{Digest, Hotkey, Payload};

use crate::bundles::Purpose;
use crate::entrants::{has_rules_2, leads};
use crate::simulation::Simulation;
use crate::tally::tally;

impl Simulation {
    /// Handles the jobs that cross-marking adds or changes. Returns the job if it still needs
    /// normal handling.
    pub(crate) fn work_marked(&mut self, at: usize, job: Job) -> Option<Job> {
        let Some(markers) = &mut self.markers else { return Some(job) };
        let incarnation = self.nodes[at].incarnation;
        match job {
            Job::Redraw { job, seed, count, as_bundle, .. } => {
                markers.redrawn.insert((at, incarnation, job));
                self.redraw(at, job, (&seed, count), as_bundle);
            }
            // Bypass the `rounds` checker, which models only a validator's own tasks.
            Job::Fetch { job, made, miner, digest, deadline_ms, .. }
                if markers.redrawn.contains(&(at, incarnation, made)) =>
            {
                self.fetch(at, (job, Purpose::Answers), (miner, digest), deadline_ms);
            }
            Job::Mark { job, made, tasks, responses, deadline_ms } => {
                self.mark(at, (job, made), (&tasks, &responses), deadline_ms);
            }
            Job::Forward { job: id, ref caller, ref inputs, .. } => {
                let Some(outputs) = self.partial_answers(at, &caller.hotkey, inputs) else {
                    return Some(job);
                };
                self.finish_job(at, 100, Input::Forwarded { job: id, outputs });
            }
            job => return Some(job),
        }
        None
    }

    /// Draws each miner's service factor. The `rounds` checker does not model them, so only round
    /// format 1 has any, and only where they stay apart from the scores.
    pub(crate) fn draw_service_factors(
        &mut self,
        at: usize,
        responses: &[Response],
    ) -> Vec<(Hotkey, i64)> {
        if self.markers.is_none() || self.plan.bundles.is_some() {
            return Vec::new();
        }
        let factor =
            |response: &Response| (response.hotkey, self.random.between(500_000, 1_000_000) as i64);
        let factors = responses.iter().map(factor).collect();

        let marking = self.state_of(at).and_then(|state| state.hyperparameters().active_marking());
        if marking.is_some() { factors } else { Vec::new() }
    }

    fn redraw(&mut self, at: usize, job: JobId, (seed, count): (&Digest, u32), as_bundle: bool) {
        let digits = seed.as_bytes().iter().map(|byte| byte % 10);
        let tasks: Vec<u8> = digits.cycle().take(count as usize).collect();
        let inputs = if as_bundle {
            let mut indexer = BundleIndexer::new(tasks.len());
            for (position, task) in tasks.iter().enumerate().rev() {
                assert!(indexer.append(position, &[*task]));
            }
            vec![indexer.finish().payload()]
        } else {
            tasks.iter().map(|task| Payload::Inline(vec![*task])).collect()
        };
        self.nodes[at].made.insert(job, tasks);
        self.finish_job(at, 30, Input::Redrawn { job, inputs });
    }

    /// Scores the selected tasks. In a run with faults, one job in twenty is slow, and may miss
    /// its deadline.
    fn mark(
        &mut self,
        at: usize,
        (job, made): (JobId, JobId),
        (selected, responses): (&[usize], &[Response]),
        deadline_ms: u64,
    ) {
        let tasks = self.nodes[at].made.remove(&made).unwrap_or_default();
        let scores = responses.iter().map(|response| {
            let each = response.outputs.iter().zip(&tasks).enumerate();
            let each = each.map(|(position, (output, task))| {
                let is_right = output.digest() == Payload::Inline(vec![*task]).digest();
                selected.contains(&position).then_some(if is_right { 1_000_000 } else { 0 })
            });
            (response.hotkey, each.collect())
        });
        let is_slow = self.random.permille(50) && !self.plan.faults.is_empty();
        let after = if is_slow { self.random.below(2 * deadline_ms) } else { 50 };
        if after > deadline_ms {
            self.line(at, || "its marks miss the deadline".into());
        }
        let scores = self.scores_in_outage(at, scores.collect());
        let result = tally(self.scoring_rules(at), responses, &scores);
        self.finish_job(at, after, result.into_input(job));
    }

    /// Returns whether a miner is down. Under rules 2, the leader is down in every fifth epoch.
    fn has_outage(&self, at: usize) -> bool {
        let node = &self.nodes[at];
        node.runner.as_ref().map(|runner| runner.participant().state()).is_some_and(|state| {
            let leads = state.uid_of(&node.hotkey).is_some_and(|uid| leads(state, uid));
            leads && has_rules_2(state) && state.epoch().get().is_multiple_of(5)
        })
    }

    /// Returns the answers of a miner that ignores this validator or skips tasks, or `None` if it
    /// answers normally.
    fn partial_answers(
        &mut self,
        at: usize,
        caller: &Hotkey,
        inputs: &[Payload],
    ) -> Option<Vec<Payload>> {
        let plan = &self.markers.as_ref()?.plan;
        let is_last = at + 1 == self.plan.validators.len() + self.plan.miners;
        let ignores = is_last && plan.ignored.is_some_and(|victim| self.hotkey(victim) == *caller);
        if ignores || self.has_outage(at) {
            return Some(Vec::new());
        }
        if Payload::bundle_of(inputs).is_some() || !self.random.permille(plan.gaps) {
            return None;
        }
        let answer = |task: &Payload| {
            if self.random.permille(500) { task.clone() } else { Payload::EMPTY }
        };
        Some(inputs.iter().map(answer).collect())
    }
}
