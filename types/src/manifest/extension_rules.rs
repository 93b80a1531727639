//! The rules that relate the fields of [`crate::Extensions`] to each other and to the manifest.

use super::rules::reject;
use super::{Manifest, Violation};
use crate::extensions::{MILLION, Rules};
use crate::{Competition, PayoutRules, Rao, Uid};

impl Manifest {
    pub(super) fn check_extensions(&self, found: &mut Vec<Violation>) {
        let extensions = self.hyperparameters.extensions;
        if let Some(payout) = &extensions.payout {
            check_payout(payout, found);
        }
        if extensions.leader_rule().is_some() {
            self.check_leader_prerequisites(found);
        }
        if let Some(competition) = &extensions.competition {
            self.check_competition_prerequisites(competition, found);
            self.check_competition_options(competition, found);
        }
        if extensions.external_weights {
            self.check_external_weights(found);
        }
        if let Some(uid) = extensions.burn_uid() {
            self.check_burn_uid(uid, found);
        }
        if extensions.excuse_unanswered && self.hyperparameters.marking.is_none() {
            reject(found, "marking.excuse_unanswered", "needs cross-marking", "set marking.marks");
        }
        if self.extensions.tracks.tracks.has_test_sizes() && !extensions.has_heats() {
            let rule = "may have a test_size only in a competition with rules = 6";
            reject(found, "tracks", rule, "remove it");
        }
        self.check_lifecycle(found);
        self.check_serving(found);
    }

    fn check_serving(&self, found: &mut Vec<Violation>) {
        let extensions = self.hyperparameters.extensions;
        if extensions.least_stake > 0 && extensions.records_per_uid == 0 {
            let rule = "needs records, in which validators list their gateways";
            reject(found, "serving.least_stake", rule, "set records.per_uid to 4");
        }
    }

    fn check_lifecycle(&self, found: &mut Vec<Violation>) {
        let committee = self.hyperparameters.extensions.committee;
        if committee.approval && self.registry.is_some() {
            let rule = "cannot be combined with [registry], whose chain decides the stake";
            reject(found, "committee.approval", rule, "set it to false");
        }
    }

    fn check_external_weights(&self, found: &mut Vec<Violation>) {
        let rules = &self.hyperparameters;
        if rules.active_marking().is_some() {
            let rule = "cannot be combined with cross-marking, which needs the node's own rounds";
            reject(found, "weights.external", rule, "remove it or [marking]");
        }
        if rules.extensions.competition.is_some() {
            let rule = "cannot be combined with [competition], whose trials the node runs itself";
            reject(found, "weights.external", rule, "remove it or [competition]");
        }
        if rules.extensions.rewards.least_score > 0 {
            let rule = "must be 0 with weights.external, whose weights rest on no scores";
            reject(found, "rewards.least_score", rule, "remove it");
        }
        // The leader rule counts only new vectors, and only a reveal distinguishes a new vector
        // from a republished one.
        if rules.extensions.leader_rule().is_some() && !rules.commit_reveal_weights_enabled {
            let rule = "must be true with weights.external and the leader rule";
            reject(found, "hyperparameters.commit_reveal_weights_enabled", rule, "set it to true");
        }
    }

    fn check_burn_uid(&self, uid: Uid, found: &mut Vec<Violation>) {
        let rules = &self.hyperparameters;
        if rules.extensions.competition.is_some() {
            reject(found, "payout.burn_uid", "cannot be used in a competition", "use payout.burn");
        }

        let (limit, rule) = match (self.registry, self.participants.len()) {
            (Some(_), _) => (crate::limits::UIDS, "must be below 4096"),
            // A revision is checked without participants, and a successor inherits its result.
            (None, count) if count == 0 || self.succession().is_some() => {
                (rules.max_allowed_uids.into(), "must be below max_allowed_uids")
            }
            (None, count) => (count, "must be the uid of a genesis participant"),
        };
        if uid.index() >= limit {
            reject(found, "payout.burn_uid", rule, "use the owner's uid, such as 0");
        }
    }

    fn check_leader_prerequisites(&self, found: &mut Vec<Violation>) {
        let rules = &self.hyperparameters;
        for (field, is_met, value) in [
            ("hyperparameters.kappa", rules.kappa == 32_767, "32767"),
            ("hyperparameters.max_weights_limit", rules.max_weights_limit == u16::MAX, "65535"),
            ("hyperparameters.weights_rate_limit", rules.weights_rate_limit == 1, "1"),
            ("task.equal_answers_expected", self.task.equal_answers_expected, "true"),
        ] {
            if !is_met {
                let rule = format!("must be {value} with the leader rule");
                reject(found, field, &rule, &format!("set it to {value}"));
            }
        }
    }

    fn check_competition_prerequisites(&self, table: &Competition, found: &mut Vec<Violation>) {
        let rules = &self.hyperparameters;
        for (field, is_met, value) in [
            ("payout.leader", rules.extensions.leader_rule().is_some(), "true"),
            (
                "hyperparameters.commit_reveal_weights_enabled",
                rules.commit_reveal_weights_enabled,
                "true",
            ),
            ("marking.marks", rules.active_marking().is_none(), "0"),
        ] {
            if !is_met {
                let rule = format!("must be {value} with [competition]");
                reject(found, field, &rule, &format!("set it to {value}"));
            }
        }

        // Besides the uids for the committee, the owner's permit, the leader and the trials, one
        // must remain to receive the weights of a round in which every submission scores 0.
        let tracks = self.extensions.tracks.tracks.active().count().max(1);
        let tracks = u16::try_from(tracks).unwrap_or(u16::MAX);
        let contestants = table.trials.saturating_add(1).saturating_mul(tracks);
        let minimum = rules.max_validators.saturating_add(contestants).saturating_add(2);
        if rules.max_allowed_uids < minimum {
            let rule = format!("must be at least {minimum} with [competition]");
            let hint = "raise it, or lower max_validators or competition.trials";
            reject(found, "hyperparameters.max_allowed_uids", &rule, hint);
        }

        let available = self.epoch_ms.saturating_mul(self.phases.commit_deadline.into()) / 1_000;
        let available = available.checked_div(tracks.into()).unwrap_or(0);
        if table.round_ms() > available {
            let others = Competition { time_limit_ms: 0, ..*table }.round_ms();
            let turns = u64::from(table.trials).saturating_add(1);
            let each = available.saturating_sub(others).checked_div(turns);
            let rule = format!(
                "must be at most {} ms, for the leader and {} trials{} to run before commit_deadline",
                each.unwrap_or(0),
                table.trials,
                if tracks > 1 { " of each track" } else { "" }
            );
            let hint = match others {
                0 => "lower it or competition.trials, or use longer epochs",
                _ => "lower it, load_time, environment_time or trials, or use longer epochs",
            };
            reject(found, "competition.time_limit", &rule, hint);
        }
    }

    fn check_competition_options(&self, table: &Competition, found: &mut Vec<Violation>) {
        if table.keep_loaded && table.load_time_ms == 0 {
            let hint = "set it to the time that a submission may take to load";
            reject(found, "competition.load_time", "must be above 0 with keep_loaded", hint);
        }
        if table.keep_loaded && table.gpu_memory_bytes > 0 {
            let hint = "remove it, because a paused submission would keep its part of the GPU";
            reject(found, "competition.keep_loaded", "must be false with gpu_memory", hint);
        }
        if (table.max_steps == 0) != (table.environment_time_ms == 0) {
            let rule = "must be above 0 with max_steps, and 0 without it";
            let hint = "set both for episodes, or neither";
            reject(found, "competition.environment_time", rule, hint);
        }

        let hold = self.hyperparameters.extensions.payout.map_or(0, |payout| payout.hold);
        if (1..hold).contains(&table.longest_heat) {
            let rule = "must be 0, or at least payout.hold";
            reject(found, "competition.longest_heat", rule, "raise it, or lower payout.hold");
        }

        if self.restricts_seats() {
            return;
        }
        let hint = "set committee.approval, or a stake_threshold of 1 % of the genesis stake";
        if table.private_epochs > 0 {
            let rule = "must be 0 while anybody can cheaply take a seat and read all submissions";
            reject(found, "competition.private_epochs", rule, hint);
        } else if self.hyperparameters.extensions.rules >= Rules::V6 {
            let rule = "is so low that anybody can take a seat and read all submissions";
            reject(found, "hyperparameters.stake_threshold", rule, hint);
        }
    }

    /// The least `stake_threshold` of a competition with private entries, unless its committee
    /// approves new members.
    #[must_use]
    pub fn private_stake_threshold(&self) -> Rao {
        // Stake grows, which must not prevent a relaunch.
        let founders = if self.succession().is_none() { self.participants.as_slice() } else { &[] };
        let stakes = founders.iter().map(|founder| founder.stake.get());
        Rao::new((stakes.fold(0, u64::saturating_add) / 100).max(1))
    }

    /// Whether a seat is hard enough to get for validators to be trusted with private entries.
    #[must_use]
    pub fn restricts_seats(&self) -> bool {
        let rules = &self.hyperparameters;
        rules.extensions.committee.approval
            || rules.stake_threshold >= self.private_stake_threshold()
    }
}

fn check_payout(rules: &PayoutRules, found: &mut Vec<Violation>) {
    let total = rules.shares.iter().fold(0u32, |sum, share| sum.saturating_add(*share));
    let [first, ..] = rules.shares;
    if rules.margin_floor > rules.margin.max(PayoutRules::OFF.margin_floor) {
        reject(found, "payout.margin_floor", "must be at most payout.margin", "use 0.01");
    }
    if first == 0 || total > MILLION || !rules.shares.is_sorted_by(|a, b| a >= b) {
        let rule = "must begin above 0, not rise, and add up to at most 1";
        reject(found, "payout.shares", rule, "use [1] or [0.8, 0.15, 0.05]");
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::manifest;
    use crate::{
        Canonical as _, Change, Competition, Manifest, Parameter, Parameters, PayoutRules,
    };

    fn competition() -> Manifest {
        let mut manifest = manifest();
        manifest.epoch_ms = 120_000;
        manifest.hyperparameters.extensions.records_per_uid = 4;
        manifest.hyperparameters.extensions.payout = Some(PayoutRules::LEADER);
        manifest.hyperparameters.extensions.competition = Some(Competition::DEFAULT);
        manifest
    }

    #[test]
    fn the_defaults_are_valid_and_part_of_the_id() {
        let with = competition();
        assert_eq!(with.violations(), []);
        assert_eq!(Manifest::from_bytes(&with.to_bytes(), 1 << 20).as_ref(), Ok(&with));
        assert_ne!(with.subnet_id(), Manifest { epoch_ms: 120_000, ..manifest() }.subnet_id());
    }

    #[test]
    fn the_options_of_a_competition_have_their_prerequisites() {
        let broken = |changes: &[(&str, u64)]| {
            let manifest = competition();
            let mut parameters = Parameters::of(&manifest);
            for &(name, value) in
                [("rules", 2), ("competition.time_limit", 1_000)].iter().chain(changes)
            {
                let parameter = Parameter::named(name).unwrap().number;
                assert!(parameters.set(&Change { parameter, value }));
            }
            parameters
                .violations(&manifest)
                .into_iter()
                .map(|violation| violation.field)
                .collect::<String>()
        };
        let keep = ("competition.keep_loaded", 1);
        let load = ("competition.load_time", 15_000);
        assert_eq!(broken(&[keep]), "competition.load_time");
        assert_eq!(broken(&[load]), "competition.time_limit");
        assert_eq!(broken(&[keep, load]), "");
        let steps = ("competition.max_steps", 9);
        let time = "competition.environment_time";
        assert_eq!(broken(&[steps]), time);
        assert_eq!(broken(&[steps, (time, 15_000)]), "competition.time_limit");
        assert_eq!(broken(&[steps, (time, 1_000)]), "");
        let private = ("competition.private_epochs", 9);
        assert_eq!(broken(&[private]), private.0);
        assert_eq!(broken(&[private, ("committee.approval", 1)]), "");
        assert_eq!(broken(&[private, ("stake_threshold", 1)]), "");

        let heats = ("rules", 6);
        let approval = ("committee.approval", 1);
        let longest = ("competition.longest_heat", 96);
        assert_eq!(broken(&[heats]), "hyperparameters.stake_threshold");
        assert_eq!(broken(&[heats, approval, longest]), "");
        assert_eq!(broken(&[heats, approval, longest, ("payout.hold", 97)]), longest.0);
        assert_eq!(broken(&[longest]), longest.0);

        let gpu = ("competition.gpu_memory", 1 << 30);
        assert_eq!(broken(&[heats, approval, gpu]), "");
        assert_eq!(broken(&[gpu]), gpu.0);
        assert_eq!(broken(&[heats, approval, gpu, keep, ("competition.load_time", 1_000)]), keep.0);
        let slow = ("competition.time_limit", 9_000);
        assert_eq!(broken(&[heats, approval, slow]), "");
        assert_eq!(broken(&[heats, approval, slow, gpu]), slow.0, "the checks need time too");
    }

    #[test]
    fn only_a_new_private_competition_needs_a_threshold_of_one_percent() {
        let mut manifest = competition();
        let mut found = Vec::new();
        let table = Competition { private_epochs: 9, ..Competition::DEFAULT };
        manifest.hyperparameters.stake_threshold = crate::Rao::new(1);
        manifest.participants[0].stake = crate::Rao::new(1_000);
        manifest.check_competition_options(&table, &mut found);
        assert!(found.pop().is_some());
        manifest.extensions.succession = Some(Default::default());
        manifest.check_competition_options(&table, &mut found);
        assert_eq!(found, []);
    }

    #[test]
    fn each_broken_rule_names_its_field() {
        for (name, value, field) in [
            ("kappa", 0, "hyperparameters.kappa"),
            ("max_weights_limit", 30_000, "hyperparameters.max_weights_limit"),
            ("weights_rate_limit", 2, "hyperparameters.weights_rate_limit"),
            ("commit_reveal_weights_enabled", 0, "hyperparameters.commit_reveal_weights_enabled"),
            ("max_allowed_uids", 69, "hyperparameters.max_allowed_uids"),
            ("marking.marks", 4, "marking.marks"),
            ("payout.leader", 0, "payout.leader"),
            ("payout.burn", 1_000_001, "payout.burn"),
            ("payout.margin", 9_999, "payout.margin"),
            ("payout.margin_floor", 9_999, "payout.margin_floor"),
            ("payout.margin_floor", 20_001, "payout.margin_floor"),
            ("payout.hold", 0, "payout.hold"),
            ("payout.share_1", 0, "payout.shares"),
            ("payout.share_2", 1, "payout.shares"),
            ("committee.absence_epochs", 7, "committee.absence_epochs"),
            ("records.per_uid", 9, "records.per_uid"),
            ("serving.least_stake", 500_001, "serving.least_stake"),
            ("rewards.least_score", 100_000, "rewards.least_score"),
            ("marking.excuse_unanswered", 1, "marking.excuse_unanswered"),
            ("competition.trials", 0, "competition.trials"),
            ("competition.trials", 4, "competition.time_limit"),
            ("competition.max_bytes", 0, "competition.max_bytes"),
        ] {
            let manifest = competition();
            let mut parameters = Parameters::of(&manifest);
            let parameter = Parameter::named(name).unwrap().number;
            assert!(parameters.set(&Change { parameter, value }));
            let found = parameters.violations(&manifest);
            assert_eq!(
                found.iter().map(|violation| &violation.field).collect::<Vec<_>>(),
                [field],
                "{name}"
            );
        }
    }

    #[test]
    fn external_weights_and_the_burn_uid_reject_incompatible_rules() {
        let broken = |base: Manifest, change: fn(&mut crate::Hyperparameters)| {
            let mut manifest = base;
            manifest.hyperparameters.extensions.external_weights = true;
            change(&mut manifest.hyperparameters);
            manifest.violations().into_iter().map(|violation| violation.field).collect::<Vec<_>>()
        };
        let none: [&str; 0] = [];
        assert_eq!(broken(manifest(), |rules| rules.extensions.links = true), none);
        assert_eq!(broken(competition(), |_| ()), ["weights.external"]);
        let marking = |rules: &mut crate::Hyperparameters| {
            rules.marking = Some(crate::Marking { marks: 1, ..crate::Marking::OFF });
        };
        assert!(broken(manifest(), marking).contains(&"weights.external".into()));
        let plain = broken(manifest(), |rules| {
            rules.extensions.payout = Some(PayoutRules::LEADER);
            rules.commit_reveal_weights_enabled = false;
        });
        assert!(plain.contains(&"hyperparameters.commit_reveal_weights_enabled".into()));
        let vacant = broken(manifest(), |rules| {
            let burn_uid = Some(crate::Uid::new(200));
            rules.extensions.payout = Some(PayoutRules { burn_uid, ..PayoutRules::OFF });
        });
        assert_eq!(vacant, ["payout.burn_uid"]);
    }

    #[test]
    fn a_revision_cannot_add_a_competition() {
        let parameter = Parameter::named("competition.trials").unwrap().number;
        assert!(!Parameters::of(&manifest()).set(&Change { parameter, value: 1 }));
    }
}
