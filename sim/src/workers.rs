//! Trivial miners and scorers: a task is a number, and the correct answer is that number.

use ganglion_subnet::scoring::{RoundResult, ScoringRules};
use ganglion_subnet::{Input, Job, JobId, Response};
use ganglion_types::Payload;

use crate::bundles::Purpose;
use crate::checkers::rounds::Step;
use crate::simulation::{Event, Simulation};
use crate::tally::tally;

/// A wrong answer to any task.
const WRONG: u8 = 99;

impl Simulation {
    pub(crate) fn work(&mut self, at: usize, job: Job) {
        if self.work_in_outage(at, &job) {
            return;
        }
        let Some(job) = self.work_marked(at, job) else { return };
        match job {
            // Without working miners, no tasks are needed.
            Job::MakeTasks { .. } if !self.plan.working && !self.is_competition() => {}
            Job::MakeTasks { job, seed, count, .. } => {
                let digits = seed.as_bytes().iter().map(|byte| byte % 10);
                let solutions: Vec<u8> =
                    digits.cycle().take(usize::try_from(count).unwrap_or(0)).collect();
                let inputs = self.pack(at, &solutions);
                self.nodes[at].made.insert(job, solutions);
                self.finish_job(at, 30, Input::TasksMade { job, inputs });
            }
            Job::Forward { job, caller, inputs, deadline_ms } => {
                if let Some((digest, _)) = Payload::bundle_of(&inputs) {
                    let bundle = (caller.hotkey, digest);
                    return self.fetch(at, (job, Purpose::Tasks), bundle, deadline_ms);
                }
                let number = |input: &Payload| match input {
                    Payload::Inline(bytes) => bytes.first().copied().unwrap_or(WRONG),
                    _ => WRONG,
                };
                let tasks: Vec<u8> = inputs.iter().map(number).collect();
                self.answer(at, job, &tasks, (0, deadline_ms));
            }
            Job::Fetch { job, miner, digest, deadline_ms, .. } => {
                let bundle = (*miner.as_bytes(), *digest.as_bytes());
                let honest = self.checkers.is_honest(miner.as_bytes());
                self.check_round(at, || Step::Fetch { job: job.0, bundle, honest });
                self.fetch(at, (job, Purpose::Answers), (miner, digest), deadline_ms);
            }
            Job::Score { job, made, responses, .. } => self.score(at, job, made, &responses),
            // `work_marked` has already handled the jobs of cross-marking.
            Job::Feedback(_) | Job::Redraw { .. } | Job::Mark { .. } => {}
        }
    }

    pub(crate) fn is_competition(&self) -> bool {
        self.manifest.hyperparameters.extensions.competition.is_some()
    }

    pub(crate) fn finish_job(&mut self, at: usize, after: u64, input: Input) {
        let incarnation = self.nodes[at].incarnation;
        self.push(after, Event::Input { to: at, incarnation, input: Box::new(input) });
    }

    /// Schedules a miner's answers to tasks that arrive after `delay` and are due in `left`
    /// milliseconds.
    pub(crate) fn answer(
        &mut self,
        at: usize,
        job: JobId,
        tasks: &[u8],
        (delay, left): (u64, u64),
    ) {
        let skill = self.nodes[at].skill;
        let answer = |task: &u8| if self.random.below(100) < skill { *task } else { WRONG };
        let answers: Vec<u8> = tasks.iter().map(answer).collect();
        let outputs = self.pack(at, &answers);
        // A job that times out returns slightly after its deadline, and may miss the commit.
        let cut_off = self.plan.bundles.is_some() && self.random.permille(50);
        let after = if cut_off { left + self.random.below(400) } else { delay + 100 };
        self.finish_job(at, after, Input::Forwarded { job, outputs });
    }

    fn score(&mut self, at: usize, job: JobId, made: JobId, responses: &[Response]) {
        let factors = self.draw_service_factors(at, responses);
        let solutions = self.nodes[at].made.remove(&made).unwrap_or_default();
        let scores = responses.iter().map(|response| {
            let each = response.outputs.iter().zip(&solutions).map(|(output, right)| {
                let is_right = output.digest() == Payload::Inline(vec![*right]).digest();
                Some(if is_right { 1_000_000 } else { 0 })
            });
            (response.hotkey, each.collect::<Vec<Option<i64>>>())
        });
        let scores: Vec<_> =
            if self.is_competition() { self.evaluate(at, responses) } else { scores.collect() };
        let scores = self.scores_in_outage(at, scores);

        let retired = self.retired_miners(at);
        self.check_round(at, || Step::Unscored(retired));

        self.check_round(at, || {
            let given = scores
                .iter()
                .map(|(miner, each)| (*miner.as_bytes(), each.iter().flatten().copied().collect()));
            Step::Scoring(given.collect())
        });

        let unscored = self.unscored_miners(at, &scores);
        self.check_round(at, || Step::Unscored(unscored));
        self.note_scores(at, responses, &scores);

        // A competition's job scores each submission alone, and joins the rows afterwards.
        let rules = self.scoring_rules(at);
        let mut result = if self.is_competition() {
            RoundResult::from_scores(&scores)
        } else {
            tally(rules, responses, &scores)
        };
        result.apply_service_factors(rules, &factors);
        self.finish_job(at, 50, result.into_input(job));
    }

    pub(crate) fn scoring_rules(&self, at: usize) -> ScoringRules {
        self.state_of(at).map_or_default(ScoringRules::of)
    }
}
