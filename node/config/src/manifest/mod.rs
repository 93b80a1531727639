//! Reads and writes the manifest as commented TOML. Parsing reports all problems at once.
//!
//! The file is only a representation of [`ganglion_types::Manifest`]. The subnet id is the hash of
//! the canonical bytes, so comments, field order and layout do not affect it. Fields with a default
//! must still be given; otherwise a changed default in a later version would change the id of an
//! old file. Only [`marking`] and [`extensions`] have defaults, which are frozen.

pub(crate) mod declared;
pub mod extensions;
pub mod fields;
pub mod marking;
pub mod params;
pub(crate) mod parse;
mod relaunch;
pub mod render;
pub mod round;
mod timetable;
pub(crate) mod tracks;

use std::path::Path;

pub use declared::{declared_in, duration_ms, field_of, table_values};
use ganglion_base::diagnostics::{Code, Diagnose, Diagnostic, Fault};
use ganglion_base::document::Problems;
use ganglion_base::files;
use ganglion_base::files::FileError;
use ganglion_types::Manifest;
pub use parse::{Genesis, parse, parse_genesis, parse_participants};
pub use render::{render, render_genesis};
pub use timetable::{Committee, Moment, timetable};
pub use tracks::{TRACK, list_shares, read_tracks, render_tracks};

/// Maximum size of a manifest file. One with 4096 participants takes about 1.3 MiB. A successor's
/// adds about 100 bytes per account and 180 per delegation.
pub const BYTES_MAX: u64 = 64 * 1024 * 1024;

/// A failure to load a manifest.
#[derive(Debug, thiserror::Error)]
pub enum ManifestError {
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// The file's content is invalid.
    #[error(transparent)]
    Problems(#[from] Problems),
}

impl Diagnose for ManifestError {
    fn code(&self) -> Code {
        match self {
            Self::File(error) => error.code(),
            Self::Problems(error) => error.code(),
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::File(error) => error.fault(),
            Self::Problems(error) => error.fault(),
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::File(FileError::Missing { .. }) => {
                "Check the path, or write a manifest with `ganglion subnet new`.".into()
            }
            Self::File(error) => error.hint(),
            Self::Problems(error) => error.hint(),
        }
    }

    fn diagnostics(&self) -> Vec<Diagnostic> {
        match self {
            Self::File(_) => vec![self.diagnostic()],
            Self::Problems(error) => error.diagnostics(),
        }
    }
}

/// Reads and validates the manifest at `path`.
///
/// # Errors
/// If the file is unreadable or invalid. The error lists every problem.
///
/// # Examples
///
/// ```no_run
/// let manifest = ganglion_config::manifest::load("subnet.toml".as_ref())?;
/// println!("{} has the id {}", manifest.name, manifest.subnet_id());
/// # Ok::<(), ganglion_config::manifest::ManifestError>(())
/// ```
pub fn load(path: &Path) -> Result<Manifest, ManifestError> {
    let text = files::read_text(path, BYTES_MAX)?;
    Ok(parse(&path.display().to_string(), &text)?)
}

#[cfg(test)]
mod tests {
    use ed25519_dalek::SigningKey;
    use ganglion_types::{
        Coldkey, Competition, ConsensusMode, CutId, Digest, GenesisParticipant, Hyperparameters,
        Marking, PayoutRules, Phases, Rao, RegistrySource, Role, TaskSpec, sign,
    };
    use proptest::prelude::*;

    use super::*;

    fn hyperparameters() -> impl Strategy<Value = Hyperparameters> {
        let fractions = (any::<u16>(), any::<u16>(), any::<u16>(), any::<u16>(), 1..=u16::MAX);
        let flags = (any::<bool>(), any::<bool>(), any::<bool>(), any::<bool>());
        let large = (0..=975_000_u64, 1..=u64::MAX >> 1, 1..=1_u64 << 62, 1..=1_u64 << 62);
        let small = (0..=i16::MAX, 8..=256_u16, 256..=4096_u16, any::<u16>(), 0..=64_u16);
        let amounts = (0..=1_000_000_000_000_000_u64, any::<u64>(), any::<u64>());
        let epochs = (0..=100_000_u64, 0..=100_000_u64, 2..=100_000_u64);
        let joining = (0..=4_096_u16, 1..=1_u64 << 49, 1..=1_u64 << 49, any::<u16>());
        let epochs = (epochs, 1..=3_u16, 1..=1_000_u64);
        let parts = (fractions, flags, large, small, amounts, epochs, joining);
        parts.prop_map(|(f, b, l, s, a, e, j)| Hyperparameters {
            emission: Rao::new(a.0),
            kappa: f.0,
            yuma3_enabled: b.0,
            liquid_alpha_enabled: b.1,
            alpha_low: f.1.min(f.2),
            alpha_high: f.1.max(f.2),
            alpha_sigmoid_steepness: s.0,
            bonds_moving_avg: l.0,
            bonds_penalty: f.3,
            activity_cutoff: l.1,
            stake_threshold: Rao::new(a.1),
            max_validators: s.1,
            max_allowed_uids: s.2,
            min_allowed_weights: s.3,
            max_weights_limit: f.4,
            commit_reveal_weights_enabled: b.3,
            registration_allowed: b.2,
            max_registrations_per_epoch: s.4,
            min_difficulty: l.2.min(l.3),
            max_difficulty: l.2.max(l.3),
            min_balance: Rao::new(a.2 % (Rao::PER_UNIT + 1)),
            reveal_grace: e.1,
            weights_rate_limit: e.2,
            immunity_period: e.0.0,
            min_non_immune_uids: j.0,
            min_burn: Rao::new(j.1.min(j.2)),
            max_burn: Rao::new(j.1.max(j.2)),
            unbonding_epochs: e.0.1,
            slash_fraction: j.3,
            revision_delay: e.0.2,
            ..Hyperparameters::default()
        })
    }

    fn participant(seed: u8, stake: Option<u64>) -> GenesisParticipant {
        let key = |byte| sign::hotkey_of(&SigningKey::from_bytes(&[byte; 32]));
        GenesisParticipant {
            hotkey: key(seed),
            coldkey: Coldkey::new(*key(seed ^ 0x80).as_bytes()),
            role: if stake.is_some() { Role::Validator } else { Role::Miner },
            stake: stake.map_or(Rao::ZERO, Rao::new),
            seed_tail: stake.map(|_| Digest::new([seed; 32])),
        }
    }

    prop_compose! {
        fn manifests()(
            hyperparameters in hyperparameters(),
            name in "[ -~]{1,64}",
            salt in any::<[u8; 16]>(),
            times in (1..=7_258_118_400_000_u64, 2_000..=86_400_000_u64),
            // The first participant is a validator; the others have random roles.
            stakes in prop::collection::vec(prop::option::of(1..=1_u64 << 56), 0..8),
            balances in prop::collection::vec(0..=1_u64 << 56, 0..4),
            owned in any::<bool>(),
            word in "[a-z0-9-]{1,64}",
            limits in prop::array::uniform2(prop::option::of(1..=1_u32 << 20)),
            params in prop::option::of(params::tests::any_params()),
            mode in prop::option::of(prop::sample::select(&ConsensusMode::ALL[..])),
            max_uids in prop::option::of(1..=2_500_u16),
        ) -> Manifest {
            let stakes = std::iter::once(Some(1)).chain(stakes);
            let participants: Vec<_> =
                (1..).zip(stakes).map(|(seed, stake)| participant(seed, stake)).collect();
            let mut accounts: Vec<_> = (100..)
                .zip(balances)
                .map(|(seed, balance)| (participant(seed, None).coldkey, Rao::new(balance)))
                .collect();
            accounts.sort();
            Manifest {
                name,
                salt,
                genesis_time: times.0,
                epoch_ms: times.1,
                phases: Phases::default(),
                task: TaskSpec {
                    task_type: word.clone(),
                    scorer: word,
                    batch_size: 1_024,
                    alpha: 1,
                    score_power: 8,
                    equal_answers_expected: !owned,
                    max_input_bytes: limits[0],
                    max_output_bytes: limits[1],
                    params,
                },
                hyperparameters: Hyperparameters {
                    liquid_alpha_consensus_mode: mode,
                    registry_max_uids: if owned { max_uids } else { None },
                    ..hyperparameters
                },
                owner: owned.then(|| participants[0].coldkey),
                parent: owned.then(|| CutId::new(salt.repeat(2).try_into().unwrap())),
                extensions: ganglion_types::manifest::ManifestExtensions::default(),
                registry: owned.then(|| RegistrySource {
                    genesis: Digest::new(salt.repeat(2).try_into().unwrap()),
                    netuid: 65_535,
                    every: RegistrySource::EVERY_MAX,
                }),
                participants,
                accounts,
            }
        }
    }

    proptest! {
        #[test]
        fn a_rendered_manifest_round_trips(manifest in manifests()) {
            prop_assert_eq!(manifest.violations(), []);
            let text = render(&manifest);
            prop_assert!(!text.contains("[marking]"));
            prop_assert_eq!(parse("m.toml", &text), Ok(manifest), "{}", text);
        }

        #[test]
        fn rendered_extension_tables_round_trip(
            mut manifest in manifests(),
            (burn, margin, hold) in (0..=1_000_000_u32, 10_000..=500_000_u32, 1..=10_000_u16),
            mut shares in prop::array::uniform4(prop_oneof![Just(0), 1..=250_000_u32]),
            (bytes, time_limit_ms) in (4_096..=16_u64 << 30, 100..=3_600_000_u64),
            (leader, is_competition, per_uid) in (any::<bool>(), any::<bool>(), 0..=8_u16),
        ) {
            shares.sort_unstable_by(|a, b| b.cmp(a));
            shares[0] = shares[0].max(1);
            let mut payout = PayoutRules::OFF;
            let mut competition = Competition::DEFAULT;
            (payout.burn, payout.margin, payout.hold, payout.shares) = (burn, margin, hold, shares);
            payout.leader = leader;
            (competition.max_bytes, competition.time_limit_ms) = (bytes, time_limit_ms);
            manifest.hyperparameters = Hyperparameters::default();
            let extensions = &mut manifest.hyperparameters.extensions;
            (extensions.payout, extensions.records_per_uid) = (Some(payout), per_uid);
            extensions.competition = (leader && is_competition).then_some(competition);
            (manifest.epoch_ms, manifest.registry) = (86_400_000, None);
            manifest.task.equal_answers_expected = true;
            let text = render(&manifest);
            prop_assert_eq!(parse("m.toml", &text), Ok(manifest), "{}", text);
        }

        #[test]
        fn a_rendered_marking_table_round_trips(
            mut manifest in manifests(),
            (marks, warm_up) in (0..=16_u16, 1..=10_000_u16),
            [tolerance, slack] in prop::array::uniform2(1_000..=500_000_u32),
            least_agreement in prop_oneof![Just(0), Just(1_000_000), 0..=1_000_000_u32],
            (enforce, service_factors) in any::<(bool, bool)>(),
        ) {
            let marking = Marking {
                marks, tolerance, slack, least_agreement, warm_up, enforce, service_factors,
            };
            manifest.hyperparameters =
                Hyperparameters { marking: Some(marking), ..Hyperparameters::default() };
            (manifest.task.batch_size, manifest.registry) = (64, None);
            let text = render(&manifest);
            prop_assert_eq!(parse("m.toml", &text), Ok(manifest), "{}", text);
        }
    }
}
