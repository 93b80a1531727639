//! Notice, voting, unbonding, immunity and absence periods in `subnet new` and `subnet show`.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::{parse_ms, show_ms};
use ganglion_types::extensions::Rules;
use ganglion_types::{Manifest, Parameters};
use serde::Serialize;

use super::current::Current;
use crate::cli::output;
use crate::safety::periods::{
    ABSENCE, IMMUNITY, NOTICE, PERIODS, Period, UNBONDING, VOTING, is_floodable, too_short,
};

/// The flags of `subnet new` for the version of the rules and the periods.
#[derive(Debug, Args)]
#[group(skip)]
pub(crate) struct PeriodFlags {
    /// Apply the public preset, which is the default: --approval, --least-stake 0.02, a stake
    /// threshold of 1 %, and periods that give operators time to react
    #[arg(long, hide_short_help = true)]
    public: bool,
    /// Leave out the public preset, for a subnet that no stranger can reach
    #[arg(long, conflicts_with = "public")]
    no_preset: bool,
    /// Version of the ledger's rules; 1 has no public preset [default: the newest]
    #[arg(long, value_name = "VERSION", value_parser = parse_rules)]
    rules: Option<Rules>,
    /// Revision delay: the time from a revision's approval to its effect [default: 2d]
    #[arg(long, value_name = "DURATION", value_parser = parse_ms)]
    notice: Option<u64>,
    /// Time to vote on a revision [default: 7d]
    #[arg(long, value_name = "DURATION", value_parser = parse_ms)]
    voting: Option<u64>,
    /// Time for which withdrawn stake stays locked [default: 2d]
    #[arg(long, value_name = "DURATION", value_parser = parse_ms)]
    unbonding: Option<u64>,
    /// Time for which a newcomer is protected from replacement [default: 12h]
    #[arg(long, value_name = "DURATION", value_parser = parse_ms)]
    immunity: Option<u64>,
    /// Time without a heartbeat after which a validator loses its seat; 0s is never [default: 6h]
    #[arg(long, value_name = "DURATION", value_parser = parse_ms, conflicts_with = "absence_epochs")]
    absence: Option<u64>,
}

fn parse_rules(text: &str) -> Result<Rules, String> {
    text.parse().ok().and_then(Rules::from_number).ok_or_else(|| {
        format!("must be 1 to {}; higher versions need a newer release", Rules::LATEST.number())
    })
}

impl PeriodFlags {
    /// Uses a testnet file's version unless `--rules` is given.
    pub(super) fn default_to(&mut self, rules: Rules) {
        self.rules.get_or_insert(rules);
    }

    fn rules(&self) -> Rules {
        self.rules.unwrap_or(Rules::LATEST)
    }

    /// Whether the public preset applies.
    pub(super) fn is_public(&self) -> bool {
        !self.no_preset && self.rules() >= Rules::V2
    }

    /// Whether the subnet gets the values that make it safe to open to strangers.
    pub(super) fn is_guarded(&self) -> bool {
        self.is_public() && self.rules() >= Rules::V3
    }

    /// Sets `rules` and the periods. Call this after the epoch length and `[marking]` are set.
    /// `absence_epochs` is the value of `--absence-epochs`, which overrides the preset.
    pub(super) fn apply(
        &self,
        manifest: &mut Manifest,
        absence_epochs: Option<u32>,
    ) -> Result<(), Failure> {
        let version = self.rules();
        if version < Rules::V2 && (self.public || self.voting.is_some()) {
            let flag = if self.public { "--public" } else { "--voting" };
            return Err(Failure::input(Code::USAGE, format!("{flag} needs rules = 2 or later"))
                .with_hint("Omit --rules."));
        }

        let mut values = Parameters::of(manifest);
        values.hyperparameters.extensions.rules = version;
        let is_public = self.is_public();
        for (period, given, is_public) in [
            (NOTICE, self.notice, is_public),
            (VOTING, self.voting, is_public),
            (UNBONDING, self.unbonding, is_public),
            (IMMUNITY, self.immunity, is_public),
            (ABSENCE, self.absence, is_public && absence_epochs.is_none()),
        ] {
            if let Some(ms) = given.or(is_public.then_some(period.public_ms)) {
                period.set(ms, &mut values, manifest)?;
            }
        }

        let rules = &mut values.hyperparameters;
        if version >= Rules::V2 && is_floodable(rules) {
            rules.min_non_immune_uids = rules.max_allowed_uids / 2;
        }
        manifest.hyperparameters = *rules;
        Ok(())
    }
}

impl Period {
    fn set(&self, ms: u64, values: &mut Parameters, manifest: &Manifest) -> Result<(), Failure> {
        let name = self.parameter.name;
        let epoch_ms = manifest.epoch_ms.max(1);
        let exact = ms.div_ceil(epoch_ms);
        let epochs =
            if self.is_never(ms) { 0 } else { exact.max((self.floor)(&values.hyperparameters)) };

        let violation = if self.parameter.set(values, epochs) {
            let path = self.parameter.path();
            values.violations(manifest).into_iter().find(|violation| violation.field == path)
        } else {
            self.parameter.violation(epochs)
        };
        if let Some(violation) = violation {
            let time = show_ms(ms);
            let length = show_ms(epoch_ms);
            let rule = violation.rule;
            let message =
                format!("--{} {time} is {epochs} epochs of {length}, but {name} {rule}", self.name);
            return Err(Failure::input(Code::USAGE, message)
                .with_hint("Use a shorter duration or longer epochs."));
        }

        if epochs > exact {
            let time = show_ms(epochs.saturating_mul(epoch_ms));
            output::note(&format!(
                "Note: {name} is raised to {epochs} epochs ({time}), its minimum."
            ));
        }
        Ok(())
    }
}

pub(crate) fn show(text: &mut String, current: &Current) {
    let values = Parameters::of(&current.manifest);
    let version = values.hyperparameters.extensions.rules.number();
    let _ = writeln!(text, "\nPeriods {}, under rules = {version}:", current.when());
    for period in PERIODS {
        let (epochs, ms) = period.length(&values);
        let time = ms.map_or("never".into(), show_ms);
        let _ =
            writeln!(text, "  {:10} {time:>12}  {} = {epochs}", period.name, period.parameter.name);
    }
    for warning in warnings(current) {
        let _ = writeln!(text, "WARNING: {warning}");
    }
}

/// Lists the periods other than the revision delay, with their durations.
pub(crate) fn listed(manifest: &Manifest) -> String {
    let shown = |period: &Period| {
        let ms = period.length(&Parameters::of(manifest)).1;
        format!("{} {}", period.name, ms.map_or("never".into(), show_ms))
    };
    Vec::from_iter(PERIODS[1..].iter().map(shown)).join(", ")
}

pub(super) fn warnings(current: &Current) -> Vec<String> {
    let rules = &current.manifest.hyperparameters;
    let prunes = current.manifest.registry.is_none();
    let short = too_short(&current.manifest);
    let short = (!short.is_empty()).then(|| {
        format!(
            "periods are too short for operators who check once a day: {}. For a real launch, keep \
             the defaults of launch.toml or of `subnet new`; in a running subnet, revise them.",
            short.join(", ")
        )
    });
    let flood = (prunes && is_floodable(rules)).then(|| {
        format!(
            "immune newcomers can replace all but {} of the established miners. Raise \
             min_non_immune_uids to {}, which needs rules 2 or later.",
            rules.min_non_immune_uids,
            rules.max_allowed_uids / 2
        )
    });
    short.into_iter().chain(flood).collect()
}

/// Returns the object `periods` of `subnet show --json`.
pub(crate) fn json(current: &Current) -> BTreeMap<&'static str, PeriodJson> {
    let entry = |period: &Period| {
        let (epochs, ms) = period.length(&Parameters::of(&current.manifest));
        (period.name, PeriodJson { parameter: period.parameter.name, epochs, ms })
    };
    PERIODS.iter().map(entry).collect()
}

#[derive(Serialize)]
pub(crate) struct PeriodJson {
    parameter: &'static str,
    epochs: u64,
    ms: Option<u64>,
}
