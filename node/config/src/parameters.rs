//! Parses and formats subnet parameters, using the names and units of the manifest file.

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_base::document::Field;
use ganglion_base::units;
use ganglion_types::parameters::{DECLARATIONS, Declaration, Unit};
use ganglion_types::{Change, ConsensusMode, Parameter, Rao};

use crate::manifest::extensions;

/// Name prefix of the parameters in `[marking]`.
pub const MARKING_PREFIX: &str = "marking.";

/// Name prefix of the parameters in `[competition]`.
pub const COMPETITION_PREFIX: &str = "competition.";

/// Name of the list that sets the parameters `payout.share_1` to `payout.share_4`.
const SHARES: &str = "payout.shares";
pub(crate) const SHARE_PREFIX: &str = "payout.share_";
/// The value of a uid parameter that means "none".
pub(crate) const NO_UID: u64 = 65_535;

/// An invalid `NAME=VALUE` parameter change.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChangeError {
    /// Not of the form `NAME=VALUE`.
    #[error("invalid parameter change {text:?}: expected NAME=VALUE")]
    Form {
        /// The invalid argument.
        text: String,
    },
    /// No parameter has this name.
    #[error("unknown parameter {name:?}")]
    Unknown {
        /// The name given.
        name: String,
    },
    /// The value cannot be parsed in the parameter's unit.
    #[error("invalid value {value:?} for {name}")]
    Value {
        /// The parameter.
        name: &'static str,
        /// The invalid value.
        value: String,
        /// The parameter's unit.
        unit: &'static str,
        /// The parameter's bounds.
        bounds: &'static str,
    },
    /// A parameter was given more than once.
    #[error("{name} is given twice")]
    Twice {
        /// The parameter.
        name: &'static str,
    },
}

impl Diagnose for ChangeError {
    fn code(&self) -> Code {
        match self {
            Self::Form { .. } => Code::CHANGE_FORM,
            Self::Unknown { .. } => Code::CHANGE_UNKNOWN,
            Self::Value { .. } => Code::CHANGE_VALUE,
            Self::Twice { .. } => Code::CHANGE_TWICE,
        }
    }

    fn fault(&self) -> Fault {
        Fault::Input
    }

    fn hint(&self) -> String {
        match self {
            Self::Value { unit, bounds, .. } => format!("Unit: {unit}. Allowed: {bounds}."),
            _ => self.code().hint().into(),
        }
    }
}

/// Returns the unit that the manifest gives a parameter.
#[must_use]
pub fn unit(parameter: &Parameter) -> &'static str {
    Declaration::of(parameter.number).map_or_default(|declared| declared.unit.name())
}

/// Formats a value in manifest notation, without quotes.
#[must_use]
pub fn show(parameter: &Parameter, value: u64) -> String {
    show_value(
        Declaration::of(parameter.number).map_or(Unit::Number(""), |declared| declared.unit),
        value,
    )
}

pub(crate) fn show_value(unit: Unit, value: u64) -> String {
    match unit {
        Unit::Amount => Rao::new(value).to_string(),
        Unit::Duration => units::show_ms(value),
        Unit::Flag => (value != 0).to_string(),
        Unit::Mode => ConsensusMode::from_number(value)
            .map_or_else(|| value.to_string(), |mode| mode.name().into()),
        Unit::Decimal => units::show_millionths(value),
        Unit::Size => units::show_size(value),
        Unit::Uid if value == NO_UID => "none".into(),
        Unit::Uid | Unit::Epochs | Unit::Thousandths | Unit::Number(_) => value.to_string(),
    }
}

/// Parses `NAME=VALUE`, with the value in manifest notation.
///
/// # Errors
/// If the name or the value's syntax is invalid. Ranges are checked by the ledger.
pub fn parse(text: &str) -> Result<Change, ChangeError> {
    let (name, value) =
        text.split_once('=').ok_or_else(|| ChangeError::Form { text: text.into() })?;
    let name = name.trim();
    let unknown = || ChangeError::Unknown { name: name.into() };
    let parameter =
        DECLARATIONS.iter().find(|declared| declared.name == name).ok_or_else(unknown)?;
    let value = value.trim().trim_matches('"');
    let read = match parameter.unit {
        Unit::Amount => value.parse::<Rao>().ok().map(Rao::get),
        Unit::Duration => units::parse_ms(value).ok(),
        Unit::Flag => value.parse::<bool>().ok().map(u64::from),
        Unit::Mode => value.parse::<ConsensusMode>().ok().map(|mode| mode.number().into()),
        Unit::Decimal => units::parse_millionths(value).ok().map(u64::from),
        Unit::Size => units::parse_size(value).ok(),
        Unit::Uid if value == "none" => Some(NO_UID),
        Unit::Uid | Unit::Epochs | Unit::Thousandths | Unit::Number(_) => {
            value.replace('_', "").parse().ok()
        }
    };
    let invalid = || ChangeError::Value {
        name: parameter.name,
        value: value.into(),
        unit: parameter.unit.name(),
        bounds: parameter.bounds.text,
    };
    read.map(|value| Change { parameter: parameter.number, value }).ok_or_else(invalid)
}

/// Reads `0.8,0.2` or `[0.8, 0.2]` as changes of all four shares.
fn parse_shares(value: &str) -> Result<Vec<Change>, ChangeError> {
    let value = value.trim().trim_matches('"');
    let list = value.strip_circumfix('[', ']').unwrap_or(value);
    let list: Option<Vec<u32>> =
        list.split(',').map(|share| units::parse_millionths(share).ok()).collect();
    let Field { unit, bounds, .. } = extensions::fields::SHARES;
    let invalid = || ChangeError::Value { name: SHARES, value: value.into(), unit, bounds };
    let shares = list.and_then(|list| extensions::pad_shares(&list)).ok_or_else(invalid)?;
    let parameters =
        Parameter::ALL.iter().filter(|parameter| parameter.name.starts_with(SHARE_PREFIX));
    let change = |(parameter, share): (&Parameter, u32)| Change {
        parameter: parameter.number,
        value: share.into(),
    };
    Ok(parameters.zip(shares).map(change).collect())
}

/// Parses several changes and sorts them by parameter number, as a revision requires.
/// `payout.shares=0.8,0.2` sets all four shares.
///
/// # Errors
/// The first invalid or duplicate change.
pub fn parse_all(texts: &[String]) -> Result<Vec<Change>, ChangeError> {
    let mut changes = Vec::new();
    for text in texts {
        match text.split_once('=') {
            Some((name, value)) if name.trim() == SHARES => changes.extend(parse_shares(value)?),
            _ => changes.push(parse(text)?),
        }
    }
    changes.sort_by_key(|change| change.parameter);
    let twice = changes.windows(2).find(|pair| pair[0].parameter == pair[1].parameter);
    match twice.and_then(|pair| Parameter::of(pair[0].parameter)) {
        Some(parameter) => Err(ChangeError::Twice { name: parameter.name }),
        None => Ok(changes),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn declared_defaults_mean_the_same_as_in_a_revision() {
        for parameter in DECLARATIONS {
            let change = parse(&format!("{}={}", parameter.name, parameter.default_toml)).unwrap();
            assert_eq!(
                change,
                Change { parameter: parameter.number, value: parameter.default_value }
            );
            assert_eq!(show_value(parameter.unit, change.value), parameter.default);
        }
    }

    #[test]
    fn values_are_read_and_shown_in_the_units_of_the_manifest() {
        for (text, number, value, shown) in [
            ("emission=12.5", 1, 12_500_000_000, "12.5"),
            ("kappa=32_767", 2, 32_767, "32767"),
            ("yuma3_enabled=false", 3, 0, "false"),
            ("liquid_alpha_consensus_mode=auto", 31, 2, "auto"),
            ("min_burn=0.000000001", 26, 1, "0.000000001"),
            ("epoch_length=\"1m30s\"", 100, 90_000, "1m30s"),
            (" phases.vote = 60", 107, 60, "60"),
            ("marking.marks=8", 110, 8, "8"),
            ("marking.tolerance=0.010", 111, 10_000, "0.01"),
            ("marking.least_agreement=1", 113, 1_000_000, "1"),
            ("marking.least_agreement=0", 113, 0, "0"),
            ("marking.enforce=true", 115, 1, "true"),
            ("payout.share_2=0.2", 127, 200_000, "0.2"),
            ("payout.burn_uid=none", 150, 65_535, "none"),
            ("payout.burn_uid=0", 150, 0, "0"),
            ("records.per_uid=4", 130, 4, "4"),
            ("competition.time_limit=1.5s", 144, 1_500, "1s500ms"),
            ("competition.memory=4GiB", 145, 4 << 30, "4GiB"),
        ] {
            let change = parse(text).unwrap();
            assert_eq!(change, Change { parameter: number, value }, "{text}");
            assert_eq!(show(Parameter::of(number).unwrap(), value), shown);
        }
    }

    #[test]
    fn a_list_of_shares_sets_all_four() {
        let all = |text: &str| parse_all(&[text.into()]);
        for text in ["payout.shares=0.8,0.2", "payout.shares = [0.8, 0.2]"] {
            let changes =
                all(text).unwrap().into_iter().map(|change| (change.parameter, change.value));
            assert!(changes.eq([(126, 800_000), (127, 200_000), (128, 0), (129, 0)]), "{text}");
        }
        for list in ["", "80,20", "0.8,", "0.2,0.2,0.2,0.2,0.2"] {
            let error = all(&format!("payout.shares={list}")).unwrap_err();
            assert!(error.hint().contains("1 to 4 shares"), "{list}: {error}");
        }
    }

    #[test]
    fn invalid_changes_are_rejected_with_a_hint() {
        for (text, message, hint) in [
            ("kappa", "invalid parameter change", "NAME=VALUE"),
            ("kapa=1", "unknown parameter \"kapa\"", "subnet parameters"),
            ("kappa=half", "invalid value \"half\" for kappa", "u16 fraction"),
            ("emission=-1", "invalid value \"-1\" for emission", "units"),
            ("epoch_length=10", "invalid value \"10\" for epoch_length", "2s to 24h"),
            ("liquid_alpha_consensus_mode=1", "invalid value \"1\"", "current, previous or auto"),
            ("marking.slack=250000", "invalid value \"250000\" for marking.slack", "0.001 to 0.5"),
            ("marking.slack=0,25", "invalid value \"0,25\" for marking.slack", "decimal"),
            ("yuma3_enabled=1", "invalid value \"1\" for yuma3_enabled", "true or false"),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.to_string().contains(message), "{error}");
            assert!(error.hint().contains(hint), "{text}: {:?}", error.hint());
        }
        let all =
            |texts: &[&str]| parse_all(&texts.iter().map(|t| (*t).into()).collect::<Vec<_>>());
        assert!(all(&["kappa=1", "kappa=2"]).unwrap_err().to_string().contains("twice"));
        let numbers: Vec<u32> = all(&["max_burn=5", "kappa=1"])
            .unwrap()
            .iter()
            .map(|change| change.parameter)
            .collect();
        assert_eq!(numbers, [2, 27]);
    }
}
