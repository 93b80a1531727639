//! Compares an entry's local score with the leaderboard's score to beat. That is fair only if tasks
//! are generated, so that a local run draws from the same ones as validators.

use std::time::Duration;

use ganglion_base::text::counted;
use ganglion_worker::SCORE_ONE;
use serde_json::{Value, json};

use super::advice::show_score;
use super::comparison::interval::{Differences, Look};

/// The score that an entry needs, for a local run that lacks the leader's files.
#[derive(Clone, Copy, Debug)]
pub struct Target {
    /// The score to beat, in millionths.
    pub score_ppm: u32,
    /// Further rounds begin for this long, to narrow the interval.
    pub time: Duration,
}

/// How an entry did against a [`Target`].
#[derive(Debug)]
pub(super) struct Attempt {
    target: f64,
    score: f64,
    interval: [f64; 2],
    tasks: usize,
}

impl Attempt {
    /// Takes each round's scores, in millionths. Returns `None` without any.
    pub(super) fn of(target: Target, rounds: &[Vec<i64>]) -> Option<Self> {
        let target = f64::from(target.score_ppm) / SCORE_ONE as f64;
        let scores = rounds.iter().flatten().map(|score| *score as f64 / SCORE_ONE as f64);
        let pairs = Vec::from_iter(scores.map(|score| [score, target]));
        if pairs.is_empty() {
            return None;
        }

        let score = pairs.iter().map(|[own, _]| own).sum::<f64>() / pairs.len() as f64;
        let differences = Differences::new(&pairs, None, None, Look::Last).interval();
        let interval = differences.map(|difference| (target + difference).clamp(0.0, 1.0));
        Some(Self { target, score, interval, tasks: pairs.len() })
    }

    pub(super) fn text(&self) -> String {
        let verdict = match self.interval {
            [low, _] if low > self.target => {
                "Yours is above the score to beat, so it would probably win."
            }
            [_, high] if high < self.target => {
                "Yours is below the score to beat, so it would probably lose."
            }
            _ => {
                "It is too close to call. With --leader, a longer --compare-time narrows the interval."
            }
        };
        let [low, high] = self.interval.map(show_score);
        format!(
            "\nyours      {} on {}, with a 95 % confidence interval of {low} to {high}\n\
             to beat    {}, from the leader's recent score on other tasks of this kind\n\n{verdict}\n",
            show_score(self.score),
            counted(self.tasks, "task"),
            show_score(self.target)
        )
    }

    pub(super) fn json(&self) -> Value {
        json!({
            "score_to_beat": self.target,
            "score": self.score,
            "interval": self.interval,
            "confidence": 0.95,
            "tasks": self.tasks,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_verdict_follows_the_interval() {
        let rounds = vec![vec![SCORE_ONE, SCORE_ONE, SCORE_ONE, 0]; 100];
        for (score_ppm, verdict) in [(650_000, "above"), (740_000, "too close"), (850_000, "below")]
        {
            let target = Target { score_ppm, time: Duration::ZERO };
            let text = Attempt::of(target, &rounds).unwrap().text();
            assert!(text.contains(verdict) && text.contains("0.750 on 400 tasks"), "{text}");
        }
    }
}
