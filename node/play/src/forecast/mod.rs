//! Estimates for a founder how long a better submission would take to win, after the launch.

use std::fmt::Write as _;
use std::time::Duration;

use ganglion_api::estimate::{Duel, Period, TrialRules};
use ganglion_base::text::counted;
use ganglion_base::units::{show_millionths, show_ms};
use ganglion_config::manifest::round::{RoundTimes, derive_schedule};
use ganglion_consensus::ledger::{fetch_epochs, score_to_exceed};
use ganglion_types::{Competition, Manifest, PayoutRules, limits};
use serde_json::{Value, json};

use super::advice::show_score;
use super::headroom::{TimeUse, advised_limit, as_setting, has_headroom};
use super::noise::Measured;
use super::report::ms;

/// A clear and a small gain, as multiples of the margin: by default 10 % and 2 % of the score.
const GAINS: [(&str, f64); 2] = [("clear", 10.0), ("small", 2.0)];
/// A batch that is this many times as large has half the noise.
const BATCH_FACTOR: u32 = 4;
/// The estimates are rough, so a larger batch helps only if a win then takes at most this share of
/// the time.
const HELPS_PERCENT: u64 = 75;

/// The time from submitting to leading for each of [`GAINS`]; `None` if the trial would end first.
type Wins = [Option<Period>; 2];

/// How long trials against a local run's best submission would take.
#[derive(Debug)]
pub(super) struct Forecast {
    measured: Measured,
    rules: TrialRules,
    batch_size: u32,
    /// The size of each of [`GAINS`], in score.
    gains: [f64; 2],
    outlook: Outlook,
}

#[derive(Debug)]
enum Outlook {
    /// Even a perfect score would not exceed the margin.
    Unbeatable,
    /// The noise is unknown, so only the time of a win without any is.
    TooFewTasks {
        shortest: Option<Period>,
    },
    Estimated {
        noise: f64,
        wins: Wins,
        larger: Option<LargerBatch>,
    },
}

/// The same trials with more tasks in a round.
#[derive(Debug)]
struct LargerBatch {
    size: u32,
    /// What the best submission would use of each limit that grows with the batch.
    times: Vec<TimeUse>,
    /// The epoch length, once those limits leave enough headroom.
    epoch_ms: u64,
    wins: Wins,
}

impl Forecast {
    /// Estimates the trials of the competition that `manifest` launches.
    pub(super) fn new(measured: Measured, manifest: &Manifest) -> Self {
        let rules = TrialRules::of(manifest);
        let score = measured.score;
        let millionths = (score * 1e6).round() as u32;
        let needed = score_to_exceed(&rules.extensions, rules.score_power, 0, millionths);
        let margin = f64::from(needed.saturating_sub(millionths).max(1)) / 1e6;
        let gains = GAINS.map(|(_, margins)| (margin * margins).min(1.0 - score));

        let batch_size = manifest.task.batch_size;
        let wins = |rules: &TrialRules, noise| {
            let duels = gains.map(|gain| Duel { leader_score: score, gain, noise });
            duels.map(|duel| time_to_win(rules, duel, measured.bytes))
        };
        let outlook = match measured.noise(batch_size) {
            _ if gains[0] <= margin => Outlook::Unbeatable,
            None => Outlook::TooFewTasks { shortest: rules.win_time().map(|time| time.clear) },
            Some(noise) => {
                let larger = LargerBatch::of(&measured, manifest, wins);
                Outlook::Estimated { noise, wins: wins(&rules, noise), larger }
            }
        };
        Self { measured, rules, batch_size, gains, outlook }
    }

    pub(super) fn text(&self) -> String {
        let payout = self.rules.extensions.leader_rule().unwrap_or(PayoutRules::LEADER);
        let mut text = format!(
            "\nEstimated time to win against {:?} (launched with margin = {}, hold = {}, epochs of {}):\n",
            self.measured.best,
            show_millionths(payout.margin.into()),
            payout.hold,
            show_ms(self.rules.epoch_ms)
        );
        for line in self.lines() {
            let _ = writeln!(text, "  {}", ganglion_base::text::line(&line));
        }
        text
    }

    fn lines(&self) -> Vec<String> {
        let Measured { score, rival, tasks, .. } = &self.measured;
        let tasks = counted(*tasks, "distinct task");
        let (noise, wins, larger) = match &self.outlook {
            Outlook::Unbeatable => {
                return vec!["Never, because even a perfect score would not be enough. Make the tasks harder.".into()];
            }
            Outlook::TooFewTasks { shortest } => {
                let floor =
                    shortest.iter().map(|time| format!("A clear gain needs {time} or more."));
                let why = format!(
                    "The local run had only {tasks}, too few to measure the noise. Use a larger \
                     stand-in or batch_size."
                );
                return floor.chain([why]).collect();
            }
            Outlook::Estimated { noise, wins, larger } => (noise, wins, larger),
        };

        let mut lines = Vec::new();
        for (((name, _), gain), win) in GAINS.iter().zip(self.gains).zip(wins) {
            let [from, to] = [*score, score + gain].map(show_score);
            let percent = gain / score * 100.0;
            lines.push(format!(
                "A {name} gain, {from} to {to} (+{percent:.1} %), {}.",
                show_win(win)
            ));
        }
        let basis = match rival {
            Some(rival) => format!("measured against {rival} on {tasks}"),
            None => format!("assuming that a rival errs independently, from {tasks}"),
        };
        lines.push(format!(
            "The lead varies by {} from round to round, {basis}.",
            show_score(*noise)
        ));
        match larger {
            Some(larger) => lines.extend(larger.lines(wins)),
            None => lines.push(format!("batch_size = {} cannot be raised.", self.batch_size)),
        }
        lines
    }

    pub(super) fn json(&self) -> Value {
        let payout = self.rules.extensions.leader_rule().unwrap_or(PayoutRules::LEADER);
        let mut report = json!({
            "leader": self.measured.best,
            "score": self.measured.score,
            "rival": self.measured.rival,
            "distinct_tasks": self.measured.tasks,
            "margin": f64::from(payout.margin) / 1e6,
            "hold": payout.hold,
            "epoch_ms": self.rules.epoch_ms,
            "batch_size": self.batch_size,
            "noise": null,
            "clear": null,
            "small": null,
            "larger_batch": null,
            "text": self.lines().join(" "),
        });
        if let Outlook::Estimated { noise, wins, larger } = &self.outlook {
            report["noise"] = (*noise).into();
            for (((name, _), gain), win) in GAINS.iter().zip(self.gains).zip(wins) {
                report[*name] = json!({"gain": gain, "time": win});
            }
            report["larger_batch"] = larger.as_ref().map(|larger| larger.json(wins)).into();
        }
        report
    }
}

/// Estimates the time from submitting an archive of `bytes` to leading.
fn time_to_win(rules: &TrialRules, duel: Duel, bytes: u64) -> Option<Period> {
    // The estimator assumes a tiny file, and validators get more time to fetch a large one.
    let table = rules.extensions.competition?;
    let [tiny, actual] = [1, bytes].map(|size| fetch_epochs(rules.extensions.rules, &table, size));
    let epochs = rules.time_to_win(duel)?.epochs + actual.saturating_sub(tiny);
    Some(Period::new(epochs, rules.epoch_ms))
}

fn show_win(win: &Option<Period>) -> String {
    match win {
        Some(time) => format!("wins in {time}"),
        None => "probably loses, because its trial ends before the gain is proven".into(),
    }
}

impl LargerBatch {
    /// Returns `None` if a manifest allows no larger batch, or no epoch could hold it.
    fn of(
        measured: &Measured,
        manifest: &Manifest,
        wins: impl Fn(&TrialRules, f64) -> Wins,
    ) -> Option<Self> {
        let task = &manifest.task;
        let most = limits::BUNDLE_BYTES / task.input_limit().max(task.output_limit()).max(1);
        let most = most.min(u32::try_from(limits::BATCH_TASKS).ok()?);
        let size = task.batch_size.saturating_mul(BATCH_FACTOR).min(most);
        if size <= task.batch_size {
            return None;
        }

        // Loading takes as long as before, and only the answers take longer.
        let factor = f64::from(size) / f64::from(task.batch_size.max(1));
        let grown = |it: &TimeUse| TimeUse {
            used: it.loading + it.used.saturating_sub(it.loading).mul_f64(factor),
            ..*it
        };
        let per_task = measured.times.iter().filter(|it| it.setting != "load_time");
        let times: Vec<TimeUse> = per_task.map(grown).collect();

        let mut rules = TrialRules::of(manifest);
        let table = rules.extensions.competition.as_mut()?;
        for short in times.iter().filter(|it| !has_headroom(it.used, it.limit)) {
            let limit = u64::try_from(advised_limit(short.used).as_millis()).ok()?;
            match short.setting {
                "time_limit" => table.time_limit_ms = limit,
                _ => table.environment_time_ms = limit,
            }
        }
        rules.epoch_ms = epoch_ms_for(table, manifest)?;

        let wins = wins(&rules, measured.noise(size)?);
        Some(Self { size, times, epoch_ms: rules.epoch_ms, wins })
    }

    /// Returns whether it speeds up the smallest gain that can win at all.
    fn helps(&self, now: &Wins) -> bool {
        let mut pairs = now.iter().zip(&self.wins).rev();
        let helps = pairs.find_map(|pair| match pair {
            (Some(now), Some(then)) => Some(then.ms * 100 <= now.ms * HELPS_PERCENT),
            (None, Some(_)) => Some(true),
            (_, None) => None,
        });
        helps.unwrap_or(false)
    }

    fn short_times(&self) -> impl Iterator<Item = &TimeUse> {
        self.times.iter().filter(|it| !has_headroom(it.used, it.limit))
    }

    fn lines(&self, now: &Wins) -> Vec<String> {
        let [clear, small] = self.wins.each_ref().map(|win| match win {
            Some(time) => format!("wins in {time}"),
            None => "probably loses".into(),
        });
        let verdict = if self.helps(now) { "would help" } else { "would not help much" };
        let size = self.size;

        let needs =
            |it: &TimeUse| format!("{} = \"{}\"", it.setting, as_setting(advised_limit(it.used)));
        let needs: Vec<String> = self.short_times().map(needs).collect();
        let seconds = self.round_time().as_secs_f64().max(0.1);
        let round =
            format!("An entry as fast as this one would then take about {seconds:.1} s a round");
        let cost = if needs.is_empty() {
            format!("{round}, which still fits time_limit.")
        } else {
            let epoch = show_ms(self.epoch_ms);
            format!(
                "{round}. That needs {} and epochs of {epoch}, as assumed above.",
                needs.join(" and ")
            )
        };
        vec![
            format!(
                "batch_size = {size} {verdict}: a clear gain {clear}, and a small one {small}."
            ),
            cost,
        ]
    }

    /// Returns the time that the best submission would need for a round.
    fn round_time(&self) -> Duration {
        let own = self.times.iter().find(|it| it.setting == "time_limit");
        own.map_or(Duration::ZERO, |it| it.used)
    }

    fn json(&self, now: &Wins) -> Value {
        let limits = self.short_times().map(|it| (it.setting, ms(advised_limit(it.used))));
        json!({
            "batch_size": self.size,
            "helps": self.helps(now),
            "time_ms": ms(self.round_time()),
            "needed_limits_ms": limits.collect::<Value>(),
            "epoch_ms": self.epoch_ms,
            "clear": self.wins[0],
            "small": self.wins[1],
        })
    }
}

/// Returns the epoch length that holds a round within the limits of `table`.
fn epoch_ms_for(table: &Competition, manifest: &Manifest) -> Option<u64> {
    let tracks = manifest.extensions.tracks.tracks.active().count().max(1) as u64;
    let needed = table.round_ms().saturating_mul(tracks);
    let times = RoundTimes::of(manifest.epoch_ms, &manifest.phases, &manifest.task);
    if needed <= times.answer_ms {
        return Some(manifest.epoch_ms);
    }
    let schedule = derive_schedule(Some(needed), Some(times.scoring_ms), &manifest.task);
    schedule.ok().map(|(epoch_ms, _)| epoch_ms)
}

#[cfg(test)]
mod tests;
