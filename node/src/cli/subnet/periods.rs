//! Notice, voting, unbonding, immunity and absence periods in `subnet new` and `subnet show`.

use std::fmt::Write as _;

use clap::Args;
use ganglion_types::internal::Rules;
use ganglion_types::{Manifest, Parameters};
use serde_json::{Value, json};

use super::current::Current;
use crate::cli::exit::Failure;
use crate::cli::output;
use crate::diagnostics::Code;
use crate::safety::periods::{
    ABSENCE, IMMUNITY, NOTICE, PERIODS, Period, UNBONDING, VOTING, is_floodable, too_short,
};
use crate::units::{parse_ms, show_ms};

/// The flags of `subnet new` for the version of the rules and the periods.
#[derive(Debug, Args)]
#[group(skip)]
pub(super) struct PeriodFlags {
    /// Use the defaults for a real launch: --least-stake 0.02 and longer periods; from --rules 3,
    /// also --approval and a stake threshold of 1 %
    #[arg(long)]
    pub(super) public: bool,
    /// Version of the ledger's rules; use 5 [default: 1, with --public 2, with --track 4]
    #[arg(long, value_name = "VERSION", value_parser = parse_rules)]
    rules: Option<Rules>,
    /// Revision delay: the time from a revision's approval to its effect [with --public: 2d]
    #[arg(long, value_name = "DURATION", value_parser = parse_ms)]
    notice: Option<u64>,
    /// Time to vote on a revision; needs --rules 2 or later [with --public: 7d]
    #[arg(long, value_name = "DURATION", value_parser = parse_ms)]
    voting: Option<u64>,
    /// Time for which withdrawn stake stays locked [with --public: 2d]
    #[arg(long, value_name = "DURATION", value_parser = parse_ms)]
    unbonding: Option<u64>,
    /// Time for which a newcomer is protected from replacement [with --public: 12h]
    #[arg(long, value_name = "DURATION", value_parser = parse_ms)]
    immunity: Option<u64>,
    /// Time without a heartbeat after which a validator loses its seat; 0s is never [with --public: 6h]
    #[arg(long, value_name = "DURATION", value_parser = parse_ms, conflicts_with = "absence_epochs")]
    absence: Option<u64>,
}

fn parse_rules(text: &str) -> Result<Rules, String> {
    text.parse().ok().and_then(Rules::from_number).ok_or_else(|| {
        format!("must be 1 to {}; higher versions need a newer release", Rules::LATEST.number())
    })
}

impl PeriodFlags {
    /// Uses a testnet file's version unless `--rules` is given. Version 1 means that it names none.
    pub(super) fn default_to(&mut self, rules: Rules) {
        if rules > Rules::V1 {
            self.rules.get_or_insert(rules);
        }
    }

    /// Whether the subnet gets the values that make it safe to open to strangers.
    pub(super) fn is_guarded(&self) -> bool {
        self.public && self.rules >= Some(Rules::V3)
    }

    /// Sets `rules` and the periods. Call this after the epoch length and `[marking]` are set.
    /// `absence_epochs` is the value of `--absence-epochs`, which overrides `--public`.
    pub(super) fn apply(
        &self,
        manifest: &mut Manifest,
        absence_epochs: Option<u32>,
    ) -> Result<(), Failure> {
        let version = self.rules.unwrap_or(if self.public { Rules::V2 } else { Rules::V1 });
        if version < Rules::V2 && (self.public || self.voting.is_some()) {
            let flag = if self.public { "--public" } else { "--voting" };
            return Err(Failure::input(Code::USAGE, format!("{flag} needs rules = 2 or later"))
                .with_hint("Use --rules 5."));
        }

        let mut values = Parameters::of(manifest);
        values.hyperparameters.extensions.rules = version;
        for (period, given, is_public) in [
            (NOTICE, self.notice, self.public),
            (VOTING, self.voting, self.public),
            (UNBONDING, self.unbonding, self.public),
            (IMMUNITY, self.immunity, self.public),
            (ABSENCE, self.absence, self.public && absence_epochs.is_none()),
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

pub(super) fn show(text: &mut String, current: &Current) {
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
             the defaults of launch.toml or of `subnet new --public`; in a running subnet, revise them.",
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
pub(super) fn json(current: &Current) -> Value {
    let entry = |period: &Period| {
        let (epochs, ms) = period.length(&Parameters::of(&current.manifest));
        (period.name, json!({"parameter": period.parameter.name, "epochs": epochs, "ms": ms}))
    };
    PERIODS.iter().map(entry).collect()
}
