//! Measures how much the difference between two submissions varies from task to task.

use ganglion_worker::SCORE_ONE;

use super::headroom::TimeUse;
use super::standings::Standing;

/// With fewer distinct tasks, a standard deviation is little more than a guess.
const TASKS_MIN: usize = 30;

/// What a local run shows about trials against its best submission.
#[derive(Clone, Debug)]
pub(super) struct Measured {
    /// The best submission.
    pub(super) best: String,
    pub(super) score: f64,
    /// The size of its archive.
    pub(super) bytes: u64,
    pub(super) times: Vec<TimeUse>,
    /// The submission that it was paired with, if the local run had another working model.
    pub(super) rival: Option<String>,
    /// The number of distinct tasks.
    pub(super) tasks: usize,
    /// The standard deviation of the difference on one task; `None` if there were too few tasks.
    pub(super) deviation: Option<f64>,
}

impl Measured {
    /// Measures the rows, of which the best is first. The local run repeated `repeats` of its
    /// tasks. Returns `None` unless the best one is a submission that works.
    pub(super) fn of(rows: &[Standing], repeats: usize) -> Option<Self> {
        let best = rows.first().filter(|row| row.problems.is_empty() && row.score > 0.0)?;
        let own: Vec<f64> = best.task_scores.iter().flatten().map(|it| as_score(*it)).collect();
        if own.is_empty() {
            return None;
        }

        // Neither a useless answer nor a copy shows how two models differ.
        let mut models =
            rows[1..].iter().filter(|row| row.problems.is_empty() && !row.is_useless());
        let rival = models.find(|row| differences(best, row).iter().any(|it| *it != 0.0));
        let (count, deviation) = match rival {
            Some(rival) => {
                let differences = differences(best, rival);
                (differences.len(), standard_deviation(&differences))
            }
            // Assume a challenger that is as noisy, and errs independently. The variances then add.
            None => (own.len(), standard_deviation(&own) * std::f64::consts::SQRT_2),
        };

        let tasks = count.saturating_sub(repeats).max(1);
        Some(Self {
            best: best.name.clone(),
            score: best.score,
            bytes: best.bytes,
            times: best.times.clone(),
            rival: rival.map(|row| row.name.clone()),
            tasks,
            deviation: (tasks >= TASKS_MIN).then_some(deviation),
        })
    }

    /// Returns the standard deviation of the difference in a round of `batch_size` tasks.
    pub(super) fn noise(&self, batch_size: u32) -> Option<f64> {
        Some(self.deviation? / f64::from(batch_size.max(1)).sqrt())
    }
}

fn as_score(millionths: i64) -> f64 {
    millionths as f64 / SCORE_ONE as f64
}

/// Returns the difference on each task of the rounds that counted for both.
fn differences(one: &Standing, other: &Standing) -> Vec<f64> {
    let rounds = one.task_scores.iter().zip(&other.task_scores);
    let pairs = rounds.flat_map(|(one, other)| one.iter().zip(other));
    pairs.map(|(one, other)| as_score(one - other)).collect()
}

fn standard_deviation(values: &[f64]) -> f64 {
    let count = values.len() as f64;
    let mean = values.iter().sum::<f64>() / count;
    let squares: f64 = values.iter().map(|value| (value - mean).powi(2)).sum();
    (squares / (count - 1.0).max(1.0)).sqrt()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a submission that has run two rounds of 50 tasks.
    fn row(name: &str, score_of: impl Fn(i64) -> i64) -> Standing {
        let round = |first: i64| (first..first + 50).map(&score_of).collect();
        let task_scores = vec![round(0), round(50)];
        Standing { name: name.into(), score: 0.5, task_scores, ..Standing::default() }
    }

    fn easy_or_hard(task: i64) -> i64 {
        if task % 2 == 0 { 900_000 } else { 300_000 }
    }

    #[test]
    fn the_difficulty_of_a_task_is_no_noise_because_both_get_it() {
        let lesser = |task| easy_or_hard(task) - if task % 4 < 2 { 200_000 } else { 0 };
        let measured = Measured::of(&[row("a", easy_or_hard), row("b", lesser)], 0).unwrap();
        assert_eq!((measured.rival.as_deref(), measured.tasks), (Some("b"), 100));
        assert!((measured.noise(25).unwrap() - 0.02).abs() < 0.001, "{measured:?}");
    }

    #[test]
    fn without_another_model_a_challenger_is_assumed_to_err_independently() {
        let rows = [row("a", easy_or_hard), row("copy", easy_or_hard), row("useless", |_| 0)];
        let measured = Measured::of(&rows, 0).unwrap();
        assert_eq!(measured.rival, None);
        assert!((measured.noise(2).unwrap() - 0.3).abs() < 0.01, "{measured:?}");
    }

    #[test]
    fn a_tiny_stand_in_gives_no_noise_however_often_it_repeats() {
        let measured = Measured::of(&[row("a", easy_or_hard)], 88).unwrap();
        assert_eq!((measured.tasks, measured.noise(32)), (12, None));
    }
}
