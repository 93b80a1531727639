//! Says what to change after a submission has exceeded one of a competition's limits.

use ganglion_base::units::{show_bytes, show_ms};
use ganglion_types::Competition;

use super::headroom::{Reader, advised_size};

/// The limit that a submission exceeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Exceeded {
    /// The size of its archive, which is given.
    Size(u64),
    Time,
    /// `time_limit`, before the submission had loaded.
    TimeWhileLoading,
    LoadTime,
    EnvironmentTime,
    Steps,
    Memory,
    Processes,
    Scratch,
}

impl Exceeded {
    /// Returns the limit's name in `[competition]` and its value.
    fn setting(self, limits: &Competition) -> (&'static str, String) {
        match self {
            Self::Size(_) => ("max_bytes", show_bytes(limits.max_bytes)),
            Self::Time | Self::TimeWhileLoading => ("time_limit", show_ms(limits.time_limit_ms)),
            Self::LoadTime => ("load_time", show_ms(limits.load_time_ms)),
            Self::EnvironmentTime => ("environment_time", show_ms(limits.environment_time_ms)),
            Self::Steps => ("max_steps", limits.max_steps.to_string()),
            Self::Memory => ("memory", show_bytes(limits.memory_bytes)),
            Self::Processes => ("processes", limits.processes.to_string()),
            Self::Scratch => ("scratch", show_bytes(limits.scratch_bytes)),
        }
    }

    /// Returns what the submission's own author can do.
    const fn remedy(self) -> &'static str {
        match self {
            Self::Size(_) => "Remove the files that the entry does not load, or shrink its weights",
            Self::Time => "Make the entry faster",
            Self::TimeWhileLoading | Self::LoadTime => "Make the entry load faster",
            Self::EnvironmentTime | Self::Steps => "Make the entry finish in fewer steps",
            Self::Memory => "Make the entry use less memory",
            Self::Processes => "Make the entry start fewer processes and threads",
            Self::Scratch => "Make the entry write fewer temporary files",
        }
    }

    pub(super) fn hint(self, limits: &Competition, reader: &Reader) -> String {
        let (setting, value) = self.setting(limits);
        let remedy = self.remedy();
        let enough = match self {
            Self::Size(bytes) if bytes <= Competition::BYTES_MAX / 2 => Some(advised_size(bytes)),
            _ => None,
        };
        let Some(raise) = reader.raise(setting, enough.as_deref()) else {
            return format!("{remedy}: this competition's {setting} is {value}.");
        };

        let loading = if self == Self::TimeWhileLoading {
            " With load_time and keep_loaded = true, loading gets a limit of its own."
        } else {
            ""
        };
        format!("{remedy}, or {raise}.{loading}")
    }
}

/// Says what to do about a submission whose archive of `bytes` exceeds `max_bytes`.
#[must_use]
pub fn size_hint(bytes: u64, limits: &Competition, reader: &Reader) -> String {
    Exceeded::Size(bytes).hint(limits, reader)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_author_learns_the_setting_and_its_file_and_a_contestant_only_the_limit() {
        let author = Reader::Author("testnet.toml".into());
        for (exceeded, setting) in [
            (Exceeded::Size(87 << 20), "max_bytes to 128MiB"),
            (Exceeded::Time, "time_limit"),
            (Exceeded::TimeWhileLoading, "time_limit"),
            (Exceeded::LoadTime, "load_time"),
            (Exceeded::Memory, "memory"),
            (Exceeded::Processes, "processes"),
            (Exceeded::Scratch, "scratch"),
        ] {
            let hint = exceeded.hint(&Competition::DEFAULT, &author);
            assert!(hint.contains(&format!("raise {setting} in testnet.toml")), "{hint}");
            let hint = exceeded.hint(&Competition::DEFAULT, &Reader::Miner);
            assert!(!hint.contains("raise") && !hint.contains(".toml"), "{hint}");
        }
        let hint = size_hint(1 << 30, &Competition::DEFAULT, &Reader::Miner);
        assert!(hint.ends_with("max_bytes is 256 MiB."), "{hint}");
    }
}
