//! The one rule for how much of a limit a program should use, and what to change if it uses more.
//!
//! `dev`, `worker check`, `launch`, `propose` and `review` all take their advice from here, so
//! following one of them satisfies the others.

use std::time::Duration;

use ganglion_base::units::{show_bytes, show_ms};

use super::report::time;

/// Another machine may be this many times slower, so a program should use only that part of a limit.
const SLOWDOWN: u32 = 2;
/// An advised limit is this many times the measured time. That is more than [`SLOWDOWN`], because
/// the next measurement will differ.
const ADVISED_FACTOR: u32 = 3;
/// A submission should use at most this share of its memory and scratch space.
const SPACE_PERCENT: u64 = 80;
const MIB: u64 = 1 << 20;

/// The reader of the advice, who may or may not be able to change a limit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Reader {
    /// A miner or contestant, who must keep within the limits.
    #[default]
    Miner,
    /// A project's author, who sets the limits in the testnet file of this name.
    Author(String),
    /// A validator of a running subnet, who can propose other limits.
    Validator,
}

impl Reader {
    /// Says how to raise `setting`, to `value` if a sufficient one is known. The text begins in
    /// lower case. Returns `None` for a reader who cannot raise it.
    pub(super) fn raise(&self, setting: &str, value: Option<&str>) -> Option<String> {
        let to = value.map_or_default(|value| format!(" to {value}"));
        match self {
            Self::Miner => None,
            Self::Author(file) => Some(format!("raise {setting}{to} in {file}")),
            // A running subnet has no such parameters: `propose` derives its epoch from them.
            Self::Validator if matches!(setting, "answer_time" | "scoring_time") => {
                Some(format!("raise {setting}{to} in testnet.toml, for `ganglion propose`"))
            }
            Self::Validator => {
                Some(format!("raise competition.{setting}{to} with `ganglion subnet revise`"))
            }
        }
    }
}

/// Returns a time limit that leaves enough headroom for something that takes `used`.
pub(super) fn advised_limit(used: Duration) -> Duration {
    Duration::from_secs(used.saturating_mul(ADVISED_FACTOR).as_secs().saturating_add(1))
}

/// Returns whether `used` leaves enough headroom within `limit`.
pub(super) fn has_headroom(used: Duration, limit: Duration) -> bool {
    used.saturating_mul(SLOWDOWN) <= limit
}

/// Formats a duration as a testnet file takes it.
pub(super) fn as_setting(duration: Duration) -> String {
    show_ms(u64::try_from(duration.as_millis()).unwrap_or(u64::MAX))
}

/// Returns a size limit that leaves enough headroom for `used` bytes, as a testnet file takes it.
pub(super) fn advised_size(used: u64) -> String {
    let needed = (used.saturating_mul(100) / SPACE_PERCENT).div_ceil(MIB);
    format!("{}MiB", needed.next_power_of_two())
}

/// The most that a program used of one time limit.
#[derive(Clone, Copy, Debug)]
pub(super) struct TimeUse {
    /// The limit's name in a testnet file.
    pub(super) setting: &'static str,
    pub(super) used: Duration,
    pub(super) limit: Duration,
    /// The part of `used` that went to loading a submission, where that has no limit of its own.
    pub(super) loading: Duration,
}

impl TimeUse {
    pub(super) const fn new(setting: &'static str, used: Duration, limit: Duration) -> Self {
        Self { setting, used, limit, loading: Duration::ZERO }
    }

    /// Warns if `subject` has too little headroom. Exceeding the limit is a failure, and is reported
    /// as one instead.
    pub(super) fn warning(&self, subject: &str, reader: &Reader) -> Option<String> {
        let Self { setting, used, limit, .. } = *self;
        if has_headroom(used, limit) || used > limit {
            return None;
        }
        Some(format!(
            "little headroom: {subject} takes {}, {setting} is {}, and other machines may be twice \
             as slow. {}",
            time(used),
            as_setting(limit),
            self.advice(reader)
        ))
    }

    fn advice(&self, reader: &Reader) -> String {
        let Self { setting, used, limit, loading } = *self;
        let raise = reader.raise(setting, Some(&as_setting(advised_limit(used))));
        if has_headroom(loading, limit) {
            let or = raise.map_or_default(|raise| format!(", or {raise}"));
            return format!("Aim for {}{or}.", time(limit / SLOWDOWN));
        }

        // Faster answers cannot help, so there is no time to aim for.
        let cause = format!("Loading alone takes {}", time(loading));
        let Some(raise) = raise else {
            return format!("{cause}, so make it load faster, for example with smaller weights.");
        };
        format!(
            "{cause}, so {raise}, or give loading its own limit with load_time = \"{}\" and \
             keep_loaded = true.",
            as_setting(advised_limit(loading))
        )
    }
}

/// The most that a submission used of its memory or scratch space, in bytes.
#[derive(Clone, Copy, Debug)]
pub(super) struct SpaceUse {
    /// The limit's name in a testnet file.
    pub(super) setting: &'static str,
    pub(super) used: u64,
    pub(super) limit: u64,
}

impl SpaceUse {
    /// Warns if `subject` has too little headroom.
    pub(super) fn warning(&self, subject: &str, reader: &Reader) -> Option<String> {
        let Self { setting, used, limit } = *self;
        let aim = limit.saturating_mul(SPACE_PERCENT) / 100;
        if used <= aim {
            return None;
        }
        let raise = reader.raise(setting, Some(&advised_size(used)));
        let or = raise.map_or_default(|raise| format!(", or {raise}"));
        let [used, limit, aim] = [used, limit, aim].map(show_bytes);
        Some(format!(
            "little headroom: {subject} uses {used}, {setting} is {limit}, and other tasks may need \
             more. Aim for {aim}{or}."
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn author() -> Reader {
        Reader::Author("testnet.toml".into())
    }

    fn time_limit(used_ms: u64, loading_ms: u64) -> TimeUse {
        let [used, loading, limit] = [used_ms, loading_ms, 5_000].map(Duration::from_millis);
        TimeUse { setting: "time_limit", used, limit, loading }
    }

    #[test]
    fn half_of_a_time_limit_may_be_used() {
        assert_eq!(time_limit(2_500, 0).warning("a", &author()), None);
        let warning = time_limit(2_600, 0).warning("a", &author()).unwrap();
        assert!(warning.ends_with("Aim for 2.5 s, or raise time_limit to 8s in testnet.toml."));
    }

    #[test]
    fn an_advised_limit_ends_the_warning_even_if_the_next_run_is_slower() {
        for ms in [1, 333, 999, 1_000, 2_600, 59_999, 3_600_000] {
            let used = Duration::from_millis(ms);
            assert!(has_headroom(used * 3 / 2, advised_limit(used)), "{ms}");
        }
        for used in [1, 52 * MIB, 1_700 * MIB, 2_048 * MIB] {
            let limit = ganglion_base::units::parse_size(&advised_size(used)).unwrap();
            assert_eq!(SpaceUse { setting: "memory", used, limit }.warning("a", &author()), None);
        }
    }

    #[test]
    fn nobody_is_told_to_aim_for_less_than_loading_takes() {
        let slow_to_load = time_limit(3_000, 2_800);
        let advice = [author(), Reader::Miner].map(|it| slow_to_load.warning("a", &it).unwrap());
        assert!(advice.iter().all(|text| !text.contains("Aim for")), "{advice:?}");
        assert!(advice[0].ends_with("load_time = \"9s\" and keep_loaded = true."), "{advice:?}");
        assert!(advice[1].contains("make it load faster"), "{advice:?}");
    }

    #[test]
    fn each_reader_gets_only_advice_that_it_can_follow() {
        let advice = |reader| time_limit(3_000, 100).warning("a", &reader).unwrap();
        assert!(advice(Reader::Miner).ends_with("Aim for 2.5 s."));
        assert!(advice(Reader::Validator).contains("competition.time_limit to 10s with `ganglion"));
    }
}
