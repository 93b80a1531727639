//! The emission, `[committee]` and `[rewards]` in `subnet new` and `subnet show`.

use std::fmt::Write as _;

use clap::Args;
use ganglion_base::units;
use ganglion_config::manifest::Committee;
use ganglion_consensus::ledger::OWNER_CUT;
use ganglion_types::extensions::{CommitteeRules, MILLION, RewardRules};
use ganglion_types::{Manifest, Rao, Role};
use serde::Serialize;

use super::current::Current;
use crate::cli::output;

const DAY_MS: u64 = 86_400_000;
/// Minimum time that miners should need to earn a third of the stake, which could halt the subnet.
const SAFE_MS: u64 = 90 * DAY_MS;
/// The stake that the emission is fitted to if the manifest has no participants yet.
const ASSUMED_STAKE: Rao = Rao::new(4_000 * Rao::PER_UNIT);

/// The public preset sets the stake threshold to the genesis stake divided by this number.
pub(crate) const THRESHOLD_DIVISOR: u64 = 100;

/// The flags of `subnet new` that keep a subnet from being halted.
#[derive(Debug, Args)]
#[group(skip)]
pub(crate) struct LifecycleFlags {
    /// Units paid out per epoch [default: so that miners need 90 days to earn a third of the stake]
    #[arg(long, value_name = "UNITS")]
    emission: Option<Rao>,
    /// Halve the emission every so many epochs
    #[arg(long, value_name = "EPOCHS", value_parser = clap::value_parser!(u32).range(1..))]
    halving_epochs: Option<u32>,
    /// Epochs without a heartbeat after which a validator loses its seat; 0 is never
    #[arg(long, value_name = "EPOCHS")]
    pub(super) absence_epochs: Option<u32>,
    /// Let a new validator receive a third or more of the committee's stake
    #[arg(long)]
    no_entry_limit: bool,
    /// Admit new validators only if over 2/3 of the committee's stake approves [default, unless
    /// --open or --no-preset]
    #[arg(long)]
    approval: bool,
    /// Let anyone with enough stake validate, so that miners can buy control with their pay
    #[arg(long, conflicts_with = "approval")]
    pub(super) open: bool,
}

impl LifecycleFlags {
    /// Sets the emission and both tables. With `[registry]`, the other chain decides the stake.
    /// `is_guarded` stands for the public preset, from rules 3 on.
    pub(super) fn apply(&self, manifest: &mut Manifest, is_guarded: bool) {
        let has_own_stake = manifest.registry.is_none();
        let fitted = has_own_stake.then(|| fitted_emission(manifest));
        let is_guarded = is_guarded && has_own_stake;
        if is_guarded {
            let threshold = genesis_stake(manifest).get() / THRESHOLD_DIVISOR;
            manifest.hyperparameters.stake_threshold = Rao::new(threshold);
        }
        let rules = &mut manifest.hyperparameters;
        rules.emission = self.emission.or(fitted).unwrap_or(rules.emission);
        // An account must be able to act after one epoch's pay, such as the owner's part.
        rules.min_balance = rules.min_balance.min(Rao::new((rules.emission.get() / 10).max(1)));
        let mut committee = CommitteeRules::NEW;
        let mut rewards = RewardRules::NEW;
        committee.absence_epochs = self.absence_epochs.unwrap_or(committee.absence_epochs);
        committee.entry_limit = has_own_stake && !self.no_entry_limit;
        committee.approval = self.approval || (is_guarded && !self.open);
        rewards.halving_epochs = self.halving_epochs.unwrap_or(0);
        rewards.restaking = has_own_stake;
        rules.extensions.committee = committee;
        rules.extensions.rewards = rewards;
    }

    /// Keeps strangers from reading the entries of heats, also without the public preset. Call this
    /// after `rules` is set.
    pub(super) fn restrict_seats(&self, manifest: &mut Manifest) {
        if !manifest.hyperparameters.extensions.has_heats() {
            return;
        }
        // No threshold can be fitted to founders that are added later.
        let lacks_founders = manifest.participants.is_empty() && manifest.registry.is_none();
        manifest.hyperparameters.extensions.committee.approval |= lacks_founders && !self.open;
        if !manifest.restricts_seats() {
            let least = manifest.private_stake_threshold();
            manifest.hyperparameters.stake_threshold = least;
            output::note(&format!(
                "Validators can read private submissions, so a seat needs {least} units of stake."
            ));
        }
    }
}

fn genesis_stake(manifest: &Manifest) -> Rao {
    let stake =
        Committee::of(&manifest.participants, manifest.hyperparameters.max_validators).total();
    if stake.is_zero() { ASSUMED_STAKE } else { stake }
}

/// Returns a warning for each genesis validator that the stake threshold leaves without a seat.
fn below_threshold(manifest: &Manifest) -> Vec<String> {
    let threshold = manifest.hyperparameters.stake_threshold;
    let all = manifest.participants.iter().enumerate();
    let small = all.filter(|(_, other)| other.role == Role::Validator && other.stake < threshold);
    let warning = |uid| {
        format!(
            "validator uid {uid} has less than the stake_threshold of {threshold} units, so it earns \
             nothing. Raise its stake, or lower the threshold in the manifest."
        )
    };
    small.map(|(uid, _)| warning(uid)).collect()
}

/// Returns the largest emission, to two significant digits, at which miners need [`SAFE_MS`] to
/// reach a third of the stake. They get half of the emission and must earn half of the initial
/// stake, so the result is that stake spread over [`SAFE_MS`].
fn fitted_emission(manifest: &Manifest) -> Rao {
    let stake = genesis_stake(manifest);
    let exact = u128::from(stake.get()) * u128::from(manifest.epoch_ms) / u128::from(SAFE_MS);
    let exact = u64::try_from(exact).unwrap_or(u64::MAX).max(1);
    Rao::new(exact - exact % 10_u64.pow(exact.ilog10().saturating_sub(1)))
}

/// Returns the milliseconds until miners have earned half of `stake`, which is a third of the total
/// once they stake it, or `None` if they never do. Assumes that validators do not restake.
fn time_to_a_third(manifest: &Manifest, stake: u128) -> Option<u64> {
    let rules = &manifest.hyperparameters;
    let burn = rules.extensions.payout.map_or(0, |payout| payout.burn);
    let kept = 65_535 - manifest.owner.map_or(0, |_| OWNER_CUT);
    // `pay` below is twice the miners' pay per epoch, in units of `1 / scale` rao.
    let scale = 65_535 * u128::from(MILLION);
    let share = u128::from(kept) * u128::from(MILLION.saturating_sub(burn));
    let period = u128::from(rules.extensions.rewards.halving_epochs);
    let mut emission = rules.emission.get();
    let mut needed = stake * scale;
    let mut epochs = 0;
    while emission > 0 && share > 0 {
        let pay = u128::from(emission) * share;
        let rest = needed.div_ceil(pay);
        if period == 0 || rest <= period {
            return u64::try_from((epochs + rest).saturating_mul(manifest.epoch_ms.into())).ok();
        }
        emission /= 2;
        needed -= pay * period;
        epochs += period;
    }
    None
}

/// Applies [`time_to_a_third`] to the current values. The outer `None` means that an external
/// registry determines the stake.
fn horizon(current: &Current) -> Option<Option<u64>> {
    current.manifest.registry.is_none().then(|| time_to_a_third(&current.manifest, stake(current)))
}

/// Like [`horizon`], for two thirds: miners then need twice the stake, four times as much.
fn time_to_control(current: &Current) -> Option<u64> {
    horizon(current).flatten()?;
    time_to_a_third(&current.manifest, 4 * stake(current))
}

fn stake(current: &Current) -> u128 {
    current.members.validators.iter().map(|(_, stake)| u128::from(*stake)).sum()
}

fn show_span(ms: u64) -> String {
    match ms {
        _ if ms >= 2 * DAY_MS => format!("{} days", ms / DAY_MS),
        60_000.. => units::show_ms(ms / 60_000 * 60_000),
        _ => units::show_ms(ms.next_multiple_of(1_000)),
    }
}

/// Appends how soon miners reach a third of the stake and absent validators lose their seats, with
/// any warnings.
pub(crate) fn show(text: &mut String, current: &Current) {
    let _ = writeln!(text, "\nStaying alive {}:", current.when());
    let rules = current.manifest.hyperparameters.extensions.committee;

    let control = match time_to_control(current) {
        Some(ms) => format!("two thirds, which control the subnet, in {}", show_span(ms)),
        None => "never two thirds".into(),
    };
    let _ = match horizon(current) {
        Some(_) if rules.approval => writeln!(
            text,
            "  New validators need the committee's approval, so miners can only delegate their pay."
        ),
        Some(Some(ms)) => writeln!(
            text,
            "  Miners who stake all that they earn reach a third of the stake in {}, and {control}.",
            show_span(ms)
        ),
        Some(None) => writeln!(text, "  Miners never earn a third of the stake."),
        None => Ok(()),
    };

    let _ = match u64::from(rules.absence_epochs) {
        0 => writeln!(text, "  Absent validators keep their seats, so losses add up to a halt."),
        epochs => writeln!(
            text,
            "  A validator that is absent for {} loses its seat until it returns.",
            show_span(epochs.saturating_mul(current.manifest.epoch_ms))
        ),
    };
    if rules.entry_limit && !rules.approval {
        text.push_str("  No new validator can reach a third, but one owner can run several.\n");
    }

    for warning in warnings(current) {
        let _ = writeln!(text, "WARNING: {warning}");
    }
}

pub(super) fn warnings(current: &Current) -> Vec<String> {
    let is_open = !current.manifest.hyperparameters.extensions.committee.approval;
    let short = horizon(current).flatten().filter(|ms| is_open && *ms < SAFE_MS);
    let warning = |ms| {
        format!(
            "the emission is large for the stake: in {}, miners earn enough to halt the subnet. Lower \
             the emission, raise the stakes, or set committee.approval.",
            show_span(ms)
        )
    };
    let mut warnings: Vec<String> = short.map(warning).into_iter().collect();
    if current.epoch.is_none() {
        warnings.extend(below_threshold(&current.manifest));
    }
    warnings
}

/// The object `rewards` of `subnet show --json`.
#[derive(Serialize)]
pub(crate) struct RewardsJson {
    halving_epochs: u32,
    restaking: bool,
    miners_earn_a_third_in_ms: Option<u64>,
    miners_earn_two_thirds_in_ms: Option<u64>,
}

pub(crate) fn rewards_json(current: &Current) -> RewardsJson {
    let rewards = current.manifest.hyperparameters.extensions.rewards;
    RewardsJson {
        halving_epochs: rewards.halving_epochs,
        restaking: rewards.restaking,
        miners_earn_a_third_in_ms: horizon(current).flatten(),
        miners_earn_two_thirds_in_ms: time_to_control(current),
    }
}
