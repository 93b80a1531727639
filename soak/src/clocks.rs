//! Makes wall clocks jump and drift with libfaketime. Monotonic clocks are unaffected, as on real
//! machines.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::bail;
use ganglion::units;
use ganglion_testnet::spec::Role;

use crate::Options;
use crate::cluster::{Cluster, POLL_INTERVAL, Size, note, pause};
use crate::history::History;
use crate::percentiles::{millis, spread};
use crate::report::Report;

/// The paths at which distributions install libfaketime.
const LIBRARY: [&str; 4] = [
    "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1",
    "/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1",
    "/usr/lib/faketime/libfaketimeMT.so.1",
    "/usr/lib64/faketime/libfaketimeMT.so.1",
];

/// Each case's name, its clock, and whether it applies to all nodes or to one validator. The quick
/// set runs the first [`QUICK`] cases.
const CASES: [(&str, Clock, bool); 11] = [
    ("one, 10 s ahead", Clock::Ahead(10), false),
    ("one, 1 h behind", Clock::Ahead(-3600), false),
    ("one, 5 % too fast", Clock::Fast, false),
    ("all, 10 s ahead", Clock::Ahead(10), true),
    ("all, 10 s behind", Clock::Ahead(-10), true),
    ("all, 1 h ahead", Clock::Ahead(3600), true),
    ("one, 1 s ahead", Clock::Ahead(1), false),
    ("one, 1 s behind", Clock::Ahead(-1), false),
    ("one, 10 s behind", Clock::Ahead(-10), false),
    ("one, 1 h ahead", Clock::Ahead(3600), false),
    ("one, 5 % too slow", Clock::Slow, false),
];

const QUICK: usize = 6;

/// The tolerance of a measured clock offset, which allows for the latency of a log write.
const TOLERANCE_MS: i64 = 500;

/// A setting of a node's wall clock.
#[derive(Clone, Copy, Debug)]
enum Clock {
    /// Offset by this many seconds, at the normal rate.
    Ahead(i64),
    /// Runs 5 % fast. The drift counts from the start of the process, so the clock first jumps.
    Fast,
    /// Runs 5 % slow, with the same initial jump backwards.
    Slow,
}

impl Clock {
    const CORRECT: Self = Self::Ahead(0);

    /// Formats the setting for libfaketime. The rate is always given, since it would otherwise keep
    /// the previous one.
    fn faketime(self) -> String {
        match self {
            Self::Ahead(seconds) => format!("{seconds:+} x1"),
            Self::Fast => "+0 x1.05".into(),
            Self::Slow => "+0 x0.95".into(),
        }
    }

    /// Returns whether a measured offset is consistent with this setting.
    const fn is_consistent_with(self, ahead_ms: i64) -> bool {
        match self {
            Self::Ahead(seconds) => (ahead_ms - seconds * 1_000).abs() < TOLERANCE_MS,
            Self::Fast => ahead_ms >= TOLERANCE_MS,
            Self::Slow => ahead_ms <= -TOLERANCE_MS,
        }
    }
}

/// The measurements of one case over all its rounds.
#[derive(Debug, Default)]
struct Measurements {
    epochs: u64,
    /// The reasons that `/readyz` reported on a node with a wrong clock.
    reasons: Vec<String>,
    /// Milliseconds from restoring the clocks until every node had a new epoch.
    healed: Vec<u64>,
}

/// Runs `--count` rounds of four epochs each, cycling through the cases.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    let Some(library) = LIBRARY.iter().find(|path| PathBuf::from(path).exists()) else {
        bail!("libfaketime is not installed; on Debian, apt-get install libfaketime");
    };
    let rounds = options.rounds(QUICK, 4 * CASES.len());
    let mut report = Report::new("Clock faults on real nodes");
    let mut cluster = Cluster::new(options, "clocks", Size::SMALL)?;
    for at in 0..cluster.nodes.len() {
        set(&cluster, at, Clock::CORRECT)?;
        let file = file(&cluster, at);
        cluster.start_with(at, |command| {
            command
                .env("LD_PRELOAD", library)
                .env("FAKETIME_TIMESTAMP_FILE", file)
                .env("FAKETIME_NO_CACHE", "1")
                .env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
        })?;
    }
    cluster.first_epoch()?;
    let mut history = History::default();
    let mut measured: [Measurements; CASES.len()] = Default::default();
    for round in 0..rounds {
        let case = round % CASES.len();
        run_round(&mut cluster, &mut history, &mut report, round, &mut measured[case])?;
        note(&format!("clock {} of {rounds}: {}", round + 1, CASES[case].0));
    }
    history.poll(&cluster);
    history.audit_all(&cluster);
    for ((name, _, _), measured) in
        CASES.iter().zip(&mut measured).filter(|(_, measured)| !measured.healed.is_empty())
    {
        measured.reasons.sort_unstable();
        measured.reasons.dedup();
        let readiness = if measured.reasons.is_empty() {
            "ready all the time".into()
        } else {
            measured.reasons.join("; ")
        };
        report.figure(
            name,
            format!(
                "{} epochs during the fault; from correction to the next epoch on all nodes: {}; {readiness}",
                measured.epochs,
                spread(&measured.healed)
            ),
        );
    }
    report.figure("epochs certified", history.newest());
    Ok(report.end(Some(history), &mut cluster))
}

fn run_round(
    cluster: &mut Cluster,
    history: &mut History,
    report: &mut Report,
    round: usize,
    measured: &mut Measurements,
) -> anyhow::Result<()> {
    let (name, clock, all) = CASES[round % CASES.len()];
    let validators = cluster.all(Role::Validator);
    let victims: Vec<usize> = if all {
        (0..cluster.nodes.len()).collect()
    } else {
        vec![validators[round % validators.len()]]
    };
    history.poll(cluster);
    let base = history.newest();
    victims.iter().try_for_each(|at| set(cluster, *at, clock))?;
    let since = SystemTime::now();
    let began = Instant::now();
    let epochs = |count: u64| Duration::from_millis(count * cluster.epoch_ms);
    let mut unconfirmed = victims.clone();
    while began.elapsed() < epochs(4) || (!unconfirmed.is_empty() && began.elapsed() < epochs(12)) {
        let ready = cluster.readiness(victims[0]);
        measured.reasons.extend(ready.into_iter().flat_map(|ready| ready.reasons));
        unconfirmed.retain(|at| {
            let log = cluster.layout.log(&cluster.nodes[*at].record.name);
            !ahead(&log, since).is_some_and(|ahead| clock.is_consistent_with(ahead))
        });
        pause(POLL_INTERVAL * 10);
    }
    report.require(unconfirmed.is_empty(), || {
        format!("round {round}, {name}: the logs of {unconfirmed:?} do not show the clock fault")
    });
    history.poll(cluster);
    let count = history.newest();
    report.require(all || count > base, || {
        format!("round {round}, {name}: three of four certified nothing after epoch {base}")
    });
    measured.epochs += count - base;
    let repaired = Instant::now();
    victims.iter().try_for_each(|at| set(cluster, *at, Clock::CORRECT))?;
    let goal = count + 1;
    for at in 0..cluster.nodes.len() {
        let limit = Duration::from_millis(cluster.epoch_ms * 20);
        cluster.wait(at, limit, &format!("epoch {goal} after {name:?}"), |client| {
            client.status().is_ok_and(|status| status.epoch >= goal)
        })?;
    }
    measured.healed.push(millis(repaired.elapsed()));
    Ok(())
}

/// Measures a node's clock offset in milliseconds, by comparing the timestamp of its last log line
/// with the file's modification time. Returns `None` if the log has not changed after `since`.
fn ahead(log: &Path, since: SystemTime) -> Option<i64> {
    let written = || std::fs::metadata(log).and_then(|file| file.modified()).ok();
    let before = written()?;
    let text = std::fs::read_to_string(log).ok()?;
    // If a line was appended during the read, it would not match the modification time.
    if before <= since || written()? != before {
        return None;
    }
    let stamp = units::parse_time(text.lines().last()?.split(' ').next()?).ok()?;
    let real = before.duration_since(UNIX_EPOCH).ok()?.as_millis();
    i64::try_from(stamp).ok()?.checked_sub(i64::try_from(real).ok()?)
}

fn file(cluster: &Cluster, at: usize) -> PathBuf {
    cluster.layout.dir().join(format!("{}.clock", cluster.nodes[at].record.name))
}

/// Replaces a node's clock file atomically, since libfaketime rereads it on every clock access.
fn set(cluster: &Cluster, at: usize, clock: Clock) -> anyhow::Result<()> {
    let file = file(cluster, at);
    let temporary = file.with_extension("new");
    std::fs::write(&temporary, clock.faketime() + "\n")?;
    Ok(std::fs::rename(&temporary, &file)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn log_timestamps_reveal_clock_offset() {
        let log = tempfile::NamedTempFile::new().unwrap();
        let shows = |by: i64, clock: Clock| {
            let stamp = units::show_time(units::now_ms().checked_add_signed(by).unwrap());
            std::fs::write(log.path(), format!("{stamp}  INFO certified epoch=3\n")).unwrap();
            ahead(log.path(), UNIX_EPOCH).is_some_and(|ahead| clock.is_consistent_with(ahead))
        };
        assert!(shows(10_000, Clock::Ahead(10)) && shows(5_000, Clock::Fast));
        assert!(shows(-10_000, Clock::Ahead(-10)) && shows(-5_000, Clock::Slow));
        assert!(!shows(0, Clock::Ahead(10)), "the clock has no offset");
        assert!(!shows(10_000, Clock::Ahead(-10)), "the offset has the wrong sign");
        assert!(!shows(12_000, Clock::Ahead(10)), "the clock still drifts from an earlier case");
        assert_eq!(ahead(log.path(), SystemTime::now() + Duration::from_secs(1)), None, "old");
    }
}
