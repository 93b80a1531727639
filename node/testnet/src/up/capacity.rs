//! Estimates whether a testnet's nodes fit the machine's cores.
//!
//! The costs were fitted to release builds on a 2 GHz Xeon, and leave out the models. All nodes work
//! at the same moments, so a phase of the round runs out of time long before the epoch does.

use std::time::Duration;

use ganglion_base::text::counted;
use ganglion_base::units::show_seconds;
use ganglion_config::manifest::round::RoundTimes;
use ganglion_types::{Manifest, Phases};

use crate::process::LARGE_FROM;
use crate::spec::{Role, Spec};

/// Up to this many participants, the estimates are too rough for a warning.
const SMALL_MAX: u64 = 32;
/// CPU time of one task in a miner's node and its worker, in microseconds.
const CALL_US: u64 = 140;
/// CPU time in which a validator receives one answer in round format 1, in microseconds.
const ANSWER_US: u64 = 6;
/// CPU time that is allowed for connecting two nodes, about twice what they need.
const LINK_MS: u64 = 60;
/// Time from a node's start until a poll shows it connected, on an idle machine.
const CONNECT_MS: u64 = 4_000;

/// Returns the number of cores that this process may use.
pub(super) fn cores() -> u64 {
    std::thread::available_parallelism().map_or(1, std::num::NonZero::get) as u64
}

/// Returns how many nodes of a large testnet may be connecting at once.
pub(super) fn connecting_max(cores: u64) -> u64 {
    (4 * cores).min(16)
}

/// The participants that run, and the cores that they share.
#[derive(Clone, Copy, Debug)]
pub(super) struct Size {
    validators: u64,
    miners: u64,
    observers: u64,
    cores: u64,
}

impl Size {
    pub(super) fn of(spec: &Spec) -> Self {
        let count = |role| {
            let running = spec.nodes.iter().filter(|node| !node.behaviour.never_starts());
            running.filter(|node| node.role == role).count() as u64
        };
        let [validators, miners, observers] =
            [Role::Validator, Role::Miner, Role::Observer].map(count);
        Self { validators, miners, observers, cores: cores() }
    }

    /// Returns the time that a gradual start adds before genesis.
    pub(super) fn time_to_connect(self) -> Duration {
        let nodes = self.validators + self.miners + self.observers;
        if nodes < LARGE_FROM as u64 {
            return Duration::ZERO;
        }

        let links = self.validators * (nodes - self.validators / 2);
        let turns = nodes.div_ceil(connecting_max(self.cores));
        Duration::from_millis((links * LINK_MS / self.cores).max(turns * CONNECT_MS))
    }

    /// Returns a warning if the epochs are too short for this size, with a length that fits.
    pub(super) fn warning(self, manifest: &Manifest) -> Option<String> {
        let is_small = self.validators + self.miners <= SMALL_MAX;
        if is_small || self.least_epoch_ms(manifest, &manifest.phases) <= manifest.epoch_ms {
            return None;
        }

        let seconds = self.advised_seconds(manifest);
        let mut bundled = manifest.clone();
        bundled.task.max_input_bytes = Some(manifest.task.input_limit());
        let alternative = match self.advised_seconds(&bundled) {
            shorter if shorter < seconds => format!(
                ", or \"{shorter}s\" in round format 2 (set max_input_bytes in [manifest.task])"
            ),
            _ => String::new(),
        };
        Some(format!(
            "{} and {} are too many for epochs of {} on {}, so rounds will probably fail; with the \
             default phases, use epoch_length = \"{seconds}s\"{alternative}",
            counted(self.validators, "validator"),
            counted(self.miners, "miner"),
            show_seconds(manifest.epoch_ms),
            counted(self.cores, "core"),
        ))
    }

    /// Returns a round epoch length with a margin of at least a quarter.
    fn advised_seconds(self, manifest: &Manifest) -> u64 {
        let seconds = (self.least_epoch_ms(manifest, &Phases::default()) * 5 / 4).div_ceil(1_000);
        seconds.next_multiple_of(if seconds <= 60 { 5 } else { 30 })
    }

    /// Returns the epoch length at which the busiest phase fills all cores.
    fn least_epoch_ms(self, manifest: &Manifest, phases: &Phases) -> u64 {
        let Self { validators, miners, cores, .. } = self;
        let validator_us = 84_000 + 6_000 * validators + 3_700 * miners;
        let miner_us = 67_000 + 3_500 * validators;
        let messages_us = validators * validator_us + miners * miner_us;
        let fitting = |work_us: u64, phase_ms: u64| {
            work_us / 1_000 * manifest.epoch_ms / (phase_ms.max(1) * cores)
        };
        if !manifest.hyperparameters.extensions.has_live_rounds() {
            return fitting(messages_us, manifest.epoch_ms);
        }

        let times = RoundTimes::of(manifest.epoch_ms, phases, &manifest.task);
        let calls = validators * miners * u64::from(manifest.task.batch_size);
        // In round format 1, every validator receives the answers to all validators.
        let answers = if manifest.task.uses_bundles() { calls } else { validators * calls };
        let answering = fitting(messages_us + calls * CALL_US, times.answer_ms);
        answering.max(fitting(answers * ANSWER_US, times.transfer_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::genesis::base_manifest;
    use crate::spec::Flags;

    const FORMAT_2: &str = "batch_size = 16\nmax_input_bytes = 4096";

    fn on_two_cores(validators: u64, miners: u64, seconds: u64, task: &str) -> (Size, Manifest) {
        let text = format!(
            "[testnet]\nvalidators = {validators}\nminers = {miners}\nepoch_length = '{seconds}s'\n\
             [manifest.task]\n{task}"
        );
        let spec = Spec::parse("t.toml", &text, &Flags::default()).unwrap();
        (Size { cores: 2, ..Size::of(&spec) }, base_manifest(&spec).unwrap())
    }

    #[test]
    fn the_warning_names_the_lengths_of_the_manual_and_accepts_them() {
        let more_tasks = FORMAT_2.replace("16", "64");
        for (validators, miners, task, seconds) in
            [(16, 240, FORMAT_2, 120), (16, 240, &more_tasks, 180), (64, 192, FORMAT_2, 360)]
        {
            let (size, manifest) = on_two_cores(validators, miners, 60, task);
            let warning = size.warning(&manifest).unwrap();
            assert!(warning.ends_with(&format!("epoch_length = \"{seconds}s\"")), "{warning}");
            assert_eq!(Size { cores: 16, ..size }.warning(&manifest), None);
            assert_eq!(size.warning(&Manifest { epoch_ms: seconds * 1_000, ..manifest }), None);
        }
    }

    #[test]
    fn round_format_2_is_advised_where_it_shortens_the_epoch() {
        let (size, manifest) = on_two_cores(64, 192, 360, "batch_size = 16");
        let warning = size.warning(&manifest).unwrap();
        assert!(warning.contains("\"480s\", or \"360s\" in round format 2"), "{warning}");
    }

    #[test]
    fn sizes_that_are_known_to_run_get_no_warning() {
        for (validators, miners, seconds) in [(7, 10, 2), (16, 84, 60)] {
            let (size, manifest) = on_two_cores(validators, miners, seconds, "batch_size = 16");
            assert_eq!(size.warning(&manifest), None);
        }
    }

    #[test]
    fn only_a_large_testnet_delays_genesis() {
        let seconds = |(validators, miners)| {
            on_two_cores(validators, miners, 60, "").0.time_to_connect().as_secs()
        };
        assert_eq!([(16, 40), (16, 240), (64, 192)].map(seconds), [0, 132, 432]);
    }
}
