//! Collects a scorer's replies to one batch, and decides what each answer counts for.

use ganglion_types::{Hotkey, Payload};

use super::{AnswerOutcome, Reply, RoundResult, ScoringRules};
use crate::input::Response;
use crate::round::queue::{BatchResult, Status};

/// Whether an answer reached the validator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Delivery {
    Arrived,
    Missing,
    /// The miner announced it, but did not serve it to this validator.
    Withheld,
}

#[derive(Clone, Copy, Debug)]
struct Answer {
    delivery: Delivery,
    /// `None` until the scorer has replied.
    reply: Option<Reply>,
}

#[derive(Clone, Debug)]
struct Miner {
    hotkey: Hotkey,
    /// One for each task.
    answers: Vec<Answer>,
    is_disqualified: bool,
}

/// The scorer's replies to one batch of tasks. Miners are identified by their position among the
/// responses with which the tally was created, and tasks by their position in the batch.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    rules: ScoringRules,
    miners: Vec<Miner>,
    void_reason: Option<String>,
}

impl Tally {
    /// Starts without replies, for the `responses` to a batch of `tasks` tasks.
    #[must_use]
    pub fn new(rules: ScoringRules, responses: &[Response], tasks: usize) -> Self {
        let miner = |response: &Response| {
            let answer = |task| {
                let is_missing = response.outputs.get(task).is_none_or(Payload::is_empty);
                let delivery = if is_missing { Delivery::Missing } else { Delivery::Arrived };
                Answer { delivery, reply: None }
            };
            let answers = (0..tasks).map(answer).collect();
            Miner { hotkey: response.hotkey, answers, is_disqualified: false }
        };
        Self { rules, miners: responses.iter().map(miner).collect(), void_reason: None }
    }

    fn answer_mut(&mut self, miner: usize, task: usize) -> Option<&mut Answer> {
        self.miners.get_mut(miner)?.answers.get_mut(task)
    }

    fn answers(&self) -> impl Iterator<Item = &Answer> {
        self.miners.iter().flat_map(|miner| &miner.answers)
    }

    /// Notes that an answer could not be fetched, so that the scorer gets it as a missing one.
    pub fn note_not_fetched(&mut self, miner: usize, task: usize) {
        if let Some(answer) = self.answer_mut(miner, task)
            && answer.delivery == Delivery::Arrived
        {
            answer.delivery = Delivery::Withheld;
        }
    }

    /// Records the scorer's reply about one answer.
    pub fn record(&mut self, miner: usize, task: usize, reply: Reply) {
        if let Some(answer) = self.answer_mut(miner, task) {
            answer.reply = Some(reply);
        }
    }

    /// Takes all scores of this batch from a miner. Returns `false` if it was disqualified already.
    pub fn disqualify(&mut self, miner: usize) -> bool {
        let Some(miner) = self.miners.get_mut(miner) else { return false };
        !std::mem::replace(&mut miner.is_disqualified, true)
    }

    /// Records that the scorer cannot judge this batch. Only the first reason is kept.
    pub fn declare_void(&mut self, reason: &str) {
        self.void_reason.get_or_insert_with(|| reason.into());
    }

    /// Why the scorer cannot judge this batch, if it said so.
    #[must_use]
    pub fn void_reason(&self) -> Option<&str> {
        self.void_reason.as_deref()
    }

    /// The number of answers that the scorer handled without an error, even if it gave no score.
    /// Missing answers do not count, because a broken scorer may still give those their 0.
    #[must_use]
    pub fn handled(&self) -> usize {
        let arrived = self.answers().filter(|answer| answer.delivery == Delivery::Arrived);
        arrived.filter(|answer| answer.reply.is_some_and(|reply| reply != Reply::Failed)).count()
    }

    /// The number of answers on which the scorer returned an error.
    #[must_use]
    pub fn errors(&self) -> usize {
        self.answers().filter(|answer| answer.reply == Some(Reply::Failed)).count()
    }

    /// Whether the scorer returned an error on any answer of this miner.
    #[must_use]
    pub fn has_error(&self, miner: usize) -> bool {
        let mut answers = self.miners.get(miner).into_iter().flat_map(|miner| &miner.answers);
        answers.any(|answer| answer.reply == Some(Reply::Failed))
    }

    /// Whether this miner left out an answer, and the scorer was not asked about that.
    #[must_use]
    pub fn has_unseen_gap(&self, miner: usize) -> bool {
        let mut answers = self.miners.get(miner).into_iter().flat_map(|miner| &miner.answers);
        answers.any(|answer| answer.delivery != Delivery::Arrived && answer.reply.is_none())
    }

    /// Whether calls failed or ran out of time, and the scorer handled no answer at all.
    #[must_use]
    pub fn has_scorer_failed(&self, counted: &BatchResult) -> bool {
        self.handled() == 0 && (!counted.unfinished.is_empty() || self.errors() > 0)
    }

    /// Returns the outcome of every answer, given the tasks and miners that count. The result of a
    /// void batch has no miners.
    #[must_use]
    pub fn result(&self, counted: &BatchResult) -> RoundResult {
        let mut result = RoundResult::default();
        if self.void_reason.is_some() {
            return result;
        }

        for (miner, status) in self.miners.iter().zip(&counted.miners) {
            let outcome = |(task, answer): (usize, &Answer)| {
                let was_left_out = *status == Status::Waiting || counted.unfinished.contains(&task);
                match status {
                    Status::Barred(_) => AnswerOutcome::Barred,
                    // A cheat must not keep its average because the scorer ran out of time.
                    _ if was_left_out && miner.is_disqualified => AnswerOutcome::Skipped,
                    _ if was_left_out => AnswerOutcome::Unmeasured,
                    _ if miner.is_disqualified => AnswerOutcome::Disqualified,
                    _ => self.outcome_of_reply(*answer),
                }
            };
            result.insert(miner.hotkey, miner.answers.iter().enumerate().map(outcome).collect());
        }
        result
    }

    fn outcome_of_reply(&self, Answer { delivery, reply }: Answer) -> AnswerOutcome {
        let score = reply.and_then(Reply::score);
        match (delivery, reply) {
            // Another validator may have fetched this answer. If it had a score here, its miner
            // could make two honest sheets disagree by serving only one of them.
            (Delivery::Withheld, _) if self.rules.is_marking => {
                AnswerOutcome::Missing { score: None }
            }
            // A sheet has no score for a gap, so the ledger counts 0 whatever the scorer gave.
            (Delivery::Missing, _) if self.rules.is_marking => {
                AnswerOutcome::Missing { score: score.and(Some(0)) }
            }
            (Delivery::Missing | Delivery::Withheld, _) => AnswerOutcome::Missing { score },
            (Delivery::Arrived, None) => AnswerOutcome::Skipped,
            (Delivery::Arrived, Some(Reply::Failed)) => AnswerOutcome::ScorerError,
            (Delivery::Arrived, Some(_)) => {
                score.map_or(AnswerOutcome::NoScore, AnswerOutcome::Scored)
            }
        }
    }
}

impl BatchResult {
    /// The result of a batch that was scored without the queue, so that all of its `miners` count.
    #[must_use]
    pub fn for_all(miners: usize) -> Self {
        Self { miners: vec![Status::Scored; miners], times_ms: vec![0; miners], ..Self::default() }
    }
}
