//! Finds the reasons why cross-marking cannot work in a subnet, or works badly.

use ganglion_config::manifest::Committee;
use ganglion_types::extensions::Rules;
use ganglion_types::{Manifest, Marking, Role};

use crate::models;

/// With fewer validators, one of them has at least a third of the stake and is exempt.
const VALIDATORS_MIN: usize = 4;
/// Minimum answers per task for a stable agreement measure with a noisy scorer.
const MINERS_MIN: usize = 4;
/// Up to this tolerance, in millionths, a scorer is taken to be exact.
const EXACT_TOLERANCE: u32 = 50_000;
/// Warm-up epochs needed per validator. A pair of validators is compared about every
/// `validators / 2` epochs, and its statistics settle after 8 comparisons.
const WARM_UP_PER_VALIDATOR: usize = 4;
/// A cheat that registers again after each warm-up earns for `warm_up` of every `warm_up +
/// unbonding_epochs` epochs. This ratio keeps that to a quarter.
pub(crate) const UNBONDING_PER_WARM_UP: u64 = 3;

/// The participants whose scores are compared.
pub(crate) struct Members {
    /// Uid and stake in rao of each active committee member.
    pub(crate) validators: Vec<(usize, u64)>,
    /// `None` while nobody has had the chance to register.
    pub(crate) miners: Option<usize>,
}

impl Members {
    pub(crate) fn at_genesis(manifest: &Manifest) -> Self {
        let all = &manifest.participants;
        let committee = Committee::of(all, manifest.hyperparameters.max_validators);
        Self {
            validators: committee.members.iter().map(|(uid, stake)| (*uid, stake.get())).collect(),
            miners: Some(all.iter().filter(|it| it.role == Role::Miner).count()),
        }
    }

    /// Returns the uids of the validators that cross-marking does not bind.
    fn exempt(&self) -> impl Iterator<Item = usize> {
        let total: u128 = self.validators.iter().map(|(_, stake)| u128::from(*stake)).sum();
        let large =
            self.validators.iter().filter(move |(_, stake)| 3 * u128::from(*stake) >= total);
        large.map(|(uid, _)| *uid)
    }

    pub(super) fn are_all_exempt(&self) -> bool {
        !self.validators.is_empty() && self.exempt().count() == self.validators.len()
    }
}

/// Returns whether the scorer verifies a random sample of the answers, so that its scores cannot
/// be repeated.
pub(super) fn verifies_a_sample(manifest: &Manifest) -> bool {
    let task = &manifest.task;
    models::pack_of(&task.task_type, Some(&task.scorer)).is_some_and(models::Pack::needs_reference)
}

/// Returns whether more miners can register.
pub(crate) const fn can_grow(manifest: &Manifest) -> bool {
    manifest.registry.is_some() || manifest.hyperparameters.registration_allowed
}

/// Returns a warning for each problem found. Empty if cross-marking is off.
pub(crate) fn warnings(manifest: &Manifest, members: &Members) -> Vec<String> {
    let Some(marking) = manifest.hyperparameters.active_marking() else { return Vec::new() };
    let task = &manifest.task;
    let pack = models::pack_of(&task.task_type, Some(&task.scorer));
    if verifies_a_sample(manifest) {
        return vec![format!(
            "cross-marking cannot work: {} verifies a random sample of the answers, so its scores \
             cannot be repeated. Set marking.marks to 0.",
            task.scorer
        )];
    }

    let mut warnings = Vec::from_iter(stake(members));
    // From rules 6, `launch` measures the scorer's noise, and the default tolerance says nothing about it.
    let is_noisy = marking.tolerance > EXACT_TOLERANCE
        && manifest.hyperparameters.extensions.rules < Rules::V6;
    if let Some(miners) = members.miners
        && is_noisy
        && miners < MINERS_MIN
    {
        warnings.push(few_miners(manifest, miners));
    }
    if pack.is_some_and(models::Pack::has_probes) && !marking.service_factors {
        let warning = "probes do not affect weights, so miners can refuse users at no cost. Set \
                       marking.service_factors to true.";
        warnings.push(warning.into());
    }
    warnings.extend(warm_up(members, &marking));
    warnings.extend(unbonding(manifest, &marking));
    if marking.enforce && !manifest.hyperparameters.extensions.excuse_unanswered {
        let warning = "a miner that ignores one validator lowers that validator's factor. Set \
                       marking.excuse_unanswered to true.";
        warnings.push(warning.into());
    }
    warnings
}

fn stake(members: &Members) -> Option<String> {
    let count = members.validators.len();
    if count < VALIDATORS_MIN {
        return Some(format!(
            "cross-marking needs at least {VALIDATORS_MIN} validators, and there {} {count}. A \
             validator with a third of the stake is exempt.",
            if count == 1 { "is" } else { "are" }
        ));
    }
    let exempt: Vec<String> = members.exempt().map(|uid| format!("uid {uid}")).collect();
    (!exempt.is_empty()).then(|| {
        format!(
            "cross-marking exempts {}, with at least a third of the stake. Spread the stake over \
             more operators.",
            exempt.join(" and ")
        )
    })
}

fn few_miners(manifest: &Manifest, miners: usize) -> String {
    let advice = if can_grow(manifest) {
        "Keep marking.enforce false until more have registered"
    } else {
        "Add miners"
    };
    format!(
        "cross-marking with a noisy scorer needs at least {MINERS_MIN} miners, and the subnet has \
         {miners}. {advice}, or set marking.tolerance to 0.01 if the scorer is exact."
    )
}

fn warm_up(members: &Members, marking: &Marking) -> Option<String> {
    let count = members.validators.len();
    let minimum = WARM_UP_PER_VALIDATOR * count;
    (marking.enforce && usize::from(marking.warm_up) < minimum).then(|| {
        format!(
            "{count} validators are compared too rarely during the warm-up, so honest ones may \
             be penalised. Raise marking.warm_up to {minimum}."
        )
    })
}

fn unbonding(manifest: &Manifest, marking: &Marking) -> Option<String> {
    let warm_up = u64::from(marking.warm_up);
    let epochs = manifest.hyperparameters.unbonding_epochs;
    let minimum = warm_up * UNBONDING_PER_WARM_UP;
    // With an external registry, that chain's rules decide what registering again costs.
    (marking.enforce && manifest.registry.is_none() && epochs < minimum).then(|| {
        format!(
            "a copier that registers again after each warm-up is paid in up to {} % of the epochs. \
             Raise unbonding_epochs to {minimum}, or lower marking.warm_up.",
            100 * warm_up / (warm_up + epochs)
        )
    })
}
