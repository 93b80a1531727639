//! Validation rules that a manifest must pass before a subnet can run from it.

use std::collections::BTreeSet;

use super::{Manifest, Role};
use crate::extensions::Rules;
use crate::parameters::DECLARATIONS;
use crate::registry::RegistrySource;
use crate::sign::is_sound_key;
use crate::{Parameters, Rao, TaskParams, limits};

/// A violated manifest rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// Path of the field, such as `hyperparameters.kappa` or `participants[3].stake`.
    pub field: String,
    /// The violated rule, such as "must be 1 to 1024".
    pub rule: String,
    /// Hint on how to fix the violation.
    pub cure: String,
}

/// The start of the year 2200. Later times would not overflow, but are certainly mistakes.
const GENESIS_TIME_MAX: u64 = 7_258_118_400_000;

impl Manifest {
    /// Returns every rule that the manifest violates. A subnet can run from it only if there is
    /// none.
    #[must_use]
    pub fn violations(&self) -> Vec<Violation> {
        let mut found = Vec::new();
        self.check_head(&mut found);
        self.check_registry(&mut found);
        self.check_task(&mut found);
        self.check_parameters(&mut found);
        self.check_participants(&mut found);
        self.check_track_miners(&mut found);
        self.check_supply(&mut found);
        self.check_succession(&mut found);
        found
    }
    /// Returns the violations of the rules on hyperparameters, epoch length and phases. These rules
    /// do not require a list of participants, and also apply to revisions.
    #[must_use]
    pub fn parameter_violations(&self) -> Vec<Violation> {
        let mut found = Vec::new();
        self.check_parameters(&mut found);
        found
    }
    fn check_parameters(&self, found: &mut Vec<Violation>) {
        let parameters = Parameters::of(self);
        found.extend(DECLARATIONS.iter().filter_map(|declaration| declaration.check(&parameters)));
        self.check_phases(found);
        self.check_hyperparameters(found);
        self.check_marking(found);
        self.check_extensions(found);
        self.check_tracks(found);
    }
    fn check_head(&self, found: &mut Vec<Violation>) {
        let rule = "must be 1 to 64 printable ASCII characters";
        if self.name.is_empty() {
            reject(found, "name", rule, "give the subnet a name");
        } else if !self.name.chars().all(|c| c.is_ascii_graphic() || c == ' ') {
            reject(found, "name", rule, "use only ASCII letters, digits, punctuation and spaces");
        } else if self.name.len() > 64 {
            reject(found, "name", rule, "shorten it to at most 64 characters");
        }

        if self.genesis_time == 0 || self.genesis_time > GENESIS_TIME_MAX {
            let rule = "must be after 1970-01-01T00:00:00Z and before the year 2200";
            reject(found, "genesis_time", rule, "set it to the start time of the first epoch");
        }
    }
    fn check_registry(&self, found: &mut Vec<Violation>) {
        if let Some(uids) = self.hyperparameters.registry_max_uids {
            if self.registry.is_none() {
                let hint = "remove it, or name the chain in [registry]";
                reject(found, "registry.max_uids", "requires an external registry", hint);
            } else if !(1..=limits::EXTERNAL_MEMBERS_MAX).contains(&usize::from(uids)) {
                reject(found, "registry.max_uids", "must be 1 to 2500", "use 2500");
            }
        }

        let Some(source) = &self.registry else { return };
        if !(1..=RegistrySource::EVERY_MAX).contains(&source.every) {
            let rule = "must be 1 to 200 blocks: the chain's nodes prune older state";
            reject(found, "registry.every", rule, "use 100, that is 20 minutes on subtensor");
        }
    }
    fn check_phases(&self, found: &mut Vec<Violation>) {
        let phases = &self.phases;
        let batches = phases.commit_deadline.saturating_add(phases.margin);
        if phases.weights <= batches {
            let rule = "must be greater than commit_deadline + margin, to leave time for scoring";
            reject(found, "phases.weights", rule, "raise it, or lower commit_deadline or margin");
        }
        if phases.least_window <= phases.weights {
            let hint = "raise it, or lower weights";
            reject(found, "phases.least_window", "must be greater than weights", hint);
        }
    }
    fn check_task(&self, found: &mut Vec<Violation>) {
        let task = &self.task;

        let hint = "use a short lowercase name with hyphens, such as my-task";
        if !is_name(&task.task_type) {
            reject(found, "task.type", "must be 1 to 64 characters from a-z, 0-9 and -", hint);
        }
        if !is_name(&task.scorer) {
            reject(found, "task.scorer", "must be 1 to 64 characters from a-z, 0-9 and -", hint);
        }

        let batch = usize::try_from(task.batch_size).unwrap_or(usize::MAX);
        if !(1..=limits::BATCH_TASKS).contains(&batch) {
            reject(found, "task.batch_size", "must be 1 to 1024", "use 64");
        }
        if !(1..=1_000_000).contains(&task.alpha) {
            let hint = "use 100000, that is 0.1";
            reject(found, "task.alpha", "must be 1 to 1000000 millionths", hint);
        }
        if !(1..=8).contains(&task.score_power) {
            reject(found, "task.score_power", "must be 1 to 8", "use 2");
        }

        for (field, limit) in [
            ("task.max_input_bytes", task.max_input_bytes),
            ("task.max_output_bytes", task.max_output_bytes),
        ] {
            let Some(limit) = limit else { continue };
            if !(1..=limits::PAYLOAD_BYTES).contains(&limit) {
                let hint = "use the size of the largest payload as JSON";
                reject(found, field, "must be 1 to 16777216 bytes (16 MiB)", hint);
            } else if task.batch_bytes(limit) > limits::BUNDLE_BYTES.into() {
                let rule = "multiplied by task.batch_size must be at most 1 GiB";
                reject(found, field, rule, "lower this limit or task.batch_size");
            }
        }

        if let Some(rule) = task.params.as_ref().and_then(TaskParams::violation) {
            let hint = "keep large or deeply nested data in the worker, and refer to it by name";
            reject(found, "task.params", rule, hint);
        }
    }
    fn check_hyperparameters(&self, found: &mut Vec<Violation>) {
        let h = &self.hyperparameters;
        let mut check = |is_valid: bool, field: &str, rule: &str, hint: &str| {
            if !is_valid {
                reject(found, &format!("hyperparameters.{field}"), rule, hint);
            }
        };

        check(
            h.alpha_low <= h.alpha_high,
            "alpha_low",
            "must not be above alpha_high",
            "lower alpha_low or raise alpha_high; the defaults are 45875 and 58982",
        );
        check(
            h.alpha_sigmoid_steepness >= 0,
            "alpha_sigmoid_steepness",
            "must not be negative",
            "use 1000",
        );
        check(
            h.max_validators <= h.max_allowed_uids,
            "max_validators",
            "must be at most max_allowed_uids",
            "lower it, or raise max_allowed_uids",
        );
        check(
            h.min_difficulty <= h.max_difficulty,
            "max_difficulty",
            "must be at least min_difficulty",
            "raise it, or lower min_difficulty",
        );
        check(
            h.min_burn <= h.max_burn,
            "max_burn",
            "must be at least min_burn",
            "raise it, or lower min_burn",
        );

        for (field, epochs) in [
            ("immunity_period", h.immunity_period),
            ("unbonding_epochs", h.unbonding_epochs),
            ("revision_delay", h.revision_delay),
        ] {
            let is_valid = epochs <= 100_000 || h.extensions.rules >= Rules::V2;
            let rule = "must be at most 100000 epochs with rules = 1";
            check(is_valid, field, rule, "lower it, or use rules = 4");
        }
    }
    fn check_participants(&self, found: &mut Vec<Violation>) {
        let count = self.participants.len();
        if count > usize::from(self.hyperparameters.max_allowed_uids) {
            let rule = "must not list more participants than hyperparameters.max_allowed_uids";
            reject(found, "participants", rule, "raise max_allowed_uids or remove participants");
        }

        let mut hotkeys = BTreeSet::new();
        let mut validators: usize = 0;
        // A successor continues a running ledger, which may have validators without stake or
        // permit, and miners with stake.
        let is_new = self.succession().is_none();
        for (uid, participant) in self.participants.iter().enumerate() {
            let mut bad = |field: &str, rule: &str, hint: &str| {
                reject(found, &format!("participants[{uid}].{field}"), rule, hint);
            };

            if !hotkeys.insert(participant.hotkey) {
                bad("hotkey", "must not occur twice", "give each participant its own hotkey");
            }
            let hint = "use an address created with `ganglion keys new`";
            if !is_sound_key(participant.hotkey.as_bytes()) {
                bad("hotkey", "must be a valid ed25519 public key", hint);
            }
            if !is_sound_key(participant.coldkey.as_bytes()) {
                bad("coldkey", "must be a valid ed25519 public key", hint);
            }

            match participant.role {
                Role::Validator => {
                    validators = validators.saturating_add(1);
                    if is_new && participant.stake.is_zero() {
                        bad("stake", "must be above 0 for a validator", "set a stake above 0");
                    }
                    if participant.seed_tail.is_none() {
                        let hint = "use the value that `ganglion keys seed-tail` prints";
                        bad("seed_tail", "is required for a validator", hint);
                    }
                }
                Role::Miner => {
                    if (is_new && !participant.stake.is_zero()) || participant.seed_tail.is_some() {
                        bad("stake", "a miner must not have stake or seed_tail", "remove them");
                    }
                }
            }
        }

        let rule = "must list 1 to hyperparameters.max_validators validators";
        if validators == 0 {
            reject(found, "participants", rule, "add a [[validator]] table");
        } else if is_new && validators > usize::from(self.hyperparameters.max_validators) {
            reject(found, "participants", rule, "raise max_validators or remove validators");
        }
    }
    fn check_supply(&self, found: &mut Vec<Violation>) {
        let hint = "use an address created with `ganglion keys new`";
        if self.owner.is_some_and(|owner| !is_sound_key(owner.as_bytes())) {
            reject(found, "owner", "must be a valid ed25519 public key", hint);
        }
        for (coldkey, _) in &self.accounts {
            if !is_sound_key(coldkey.as_bytes()) {
                let rule = format!("coldkey {coldkey} is not a valid ed25519 public key");
                reject(found, "accounts", &rule, hint);
            }
        }

        if !self.accounts.is_sorted_by(|a, b| a.0 < b.0) {
            let rule = "must be sorted by coldkey, without duplicates";
            reject(found, "accounts", rule, "sort the accounts and merge duplicates");
        }
        if self.genesis_supply() >= u128::from(Rao::SUPPLY_MAX.get()) {
            let rule = "stakes and balances must total less than 4611686018 units";
            reject(found, "supply", rule, "lower the genesis stakes and balances");
        }
    }
}

fn is_name(text: &str) -> bool {
    (1..=64).contains(&text.len())
        && text.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-')
}

pub(super) fn reject(found: &mut Vec<Violation>, field: &str, rule: &str, hint: &str) {
    found.push(Violation { field: field.into(), rule: rule.into(), cure: hint.into() });
}

#[cfg(test)]
mod tests {
    use super::super::tests::manifest;
    use crate::{Coldkey, Digest, Rao, RegistrySource};

    #[test]
    fn each_kind_of_invalid_name_gets_its_own_hint() {
        let hints = |name: &str| -> Vec<String> {
            let mut manifest = manifest();
            manifest.name = name.into();
            let violations = manifest.violations().into_iter();
            violations
                .filter(|violation| violation.field == "name")
                .map(|violation| violation.cure)
                .collect()
        };
        let ascii = ["use only ASCII letters, digits, punctuation and spaces"];
        assert_eq!(hints(""), ["give the subnet a name"]);
        assert_eq!(hints("caf\u{e9}"), ascii);
        assert_eq!(hints("two\nlines"), ascii);
        // 80 bytes but only 40 characters: the length is not the problem.
        assert_eq!(hints(&"\u{e9}".repeat(40)), ascii);
        assert_eq!(hints(&"a".repeat(65)), ["shorten it to at most 64 characters"]);
        assert!(hints(&"a".repeat(64)).is_empty());
        assert!(hints("My subnet (v2)").is_empty());
    }

    #[test]
    fn payload_limits_are_bounded_per_task_and_per_batch() {
        let refused = |batch_size, limit| {
            let mut manifest = manifest();
            manifest.task.batch_size = batch_size;
            manifest.task.max_output_bytes = Some(limit);
            manifest.violations().iter().any(|violation| violation.field == "task.max_output_bytes")
        };
        assert!(!refused(64, 16 << 20) && !refused(1_024, 1));
        assert!(refused(65, 16 << 20) && refused(1, (16 << 20) + 1) && refused(1, 0));
    }

    #[test]
    fn the_registry_limit_is_bounded_and_needs_a_registry() {
        let source = RegistrySource { genesis: Digest::ZERO, netuid: 1, every: 100 };
        let refused = |registry, uids| {
            let mut manifest = manifest();
            manifest.registry = registry;
            manifest.hyperparameters.registry_max_uids = Some(uids);
            manifest.violations().iter().any(|violation| violation.field == "registry.max_uids")
        };
        assert!(!refused(Some(source), 1) && !refused(Some(source), 2_500));
        assert!(refused(Some(source), 0) && refused(Some(source), 2_501) && refused(None, 2_500));
    }

    #[test]
    fn broken_rules_are_named_with_their_field() {
        let mut bad = manifest();
        bad.epoch_ms = 1_000;
        bad.hyperparameters.max_validators = 0;
        bad.hyperparameters.reveal_grace = 4;
        bad.hyperparameters.weights_rate_limit = 0;
        bad.hyperparameters.min_balance = Rao::new(Rao::PER_UNIT + 1);
        bad.hyperparameters.unbonding_epochs = 100_001;
        bad.participants[1].hotkey = bad.participants[0].hotkey;
        bad.accounts[0].1 = Rao::SUPPLY_MAX;
        bad.owner = Some(Coldkey::new([0; 32]));
        bad.accounts.insert(0, (Coldkey::new([0; 32]), Rao::ZERO));
        let fields: Vec<String> =
            bad.violations().into_iter().map(|violation| violation.field).collect();
        assert_eq!(
            fields,
            [
                "hyperparameters.max_validators",
                "hyperparameters.min_balance",
                "hyperparameters.reveal_grace",
                "hyperparameters.weights_rate_limit",
                "epoch_length",
                "hyperparameters.unbonding_epochs",
                "participants[1].hotkey",
                "participants",
                "owner",
                "accounts",
                "supply"
            ]
        );
    }
}
