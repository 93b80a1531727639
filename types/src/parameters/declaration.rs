//! The description of a parameter, from which its validation, parsing and display are derived.

use super::Parameters;
use super::access::Access;
use super::catalogue::DECLARATIONS;
use super::unit::Unit;
use crate::extensions::Rules;
use crate::manifest::Violation;
use crate::{Hyperparameters, Phases, Timing};

/// A heading under which parameters are shown, in the order of display.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs, reason = "`title` describes each variant")]
pub enum Topic {
    Rewards,
    Committee,
    Payout,
    Competition,
    Records,
    Links,
    Serving,
    Weights,
    Marking,
    Governance,
    Registration,
    Timing,
}

impl Topic {
    /// The text of the heading.
    #[must_use]
    pub const fn title(self) -> &'static str {
        match self {
            Self::Rewards => "Rewards and consensus",
            Self::Committee => "Committee",
            Self::Payout => "Payout",
            Self::Competition => "Competition",
            Self::Records => "Records",
            Self::Links => "Links",
            Self::Serving => "Serving",
            Self::Weights => "Weights",
            Self::Marking => "Cross-marking",
            Self::Governance => "Stake and governance",
            Self::Registration => "Registration",
            Self::Timing => "Timing",
        }
    }
}

/// A parameter's bounds as declared. `Manifest::violations` adds the rules that relate parameters.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// The range and any relation to other parameters, in words.
    pub text: &'static str,
    pub(super) range_text: &'static str,
    pub(super) min: &'static str,
    pub(super) max: Option<&'static str>,
    pub(super) allows_zero: bool,
}

macro_rules! bounds {
    (0 or $min:literal to $max:literal) => {
        Bounds {
            min: $min,
            max: Some($max),
            allows_zero: true,
            ..bounds!(concat!("0, or ", $min, " to ", $max))
        }
    };
    ($min:literal to $max:literal $(, $relation:literal)?) => {
        Bounds {
            text: concat!($min, " to ", $max $(, ", ", $relation)?),
            min: $min,
            max: Some($max),
            ..bounds!(concat!($min, " to ", $max))
        }
    };
    ($min:literal or more) => {
        Bounds { min: $min, ..bounds!(concat!($min, " or more")) }
    };
    ($text:expr) => {
        Bounds { text: $text, range_text: $text, min: "0", max: None, allows_zero: false }
    };
}

/// Everything about a parameter except its effect.
#[derive(Clone, Copy, Debug)]
pub struct Declaration {
    /// The number in a revision.
    pub number: u32,
    /// The name in a revision, such as `kappa` or `payout.burn`.
    pub name: &'static str,
    /// The table of the manifest file, derived from the name; empty above the first table.
    pub table: &'static str,
    /// The key in that table, derived from the name.
    pub key: &'static str,
    /// The heading under which it is shown.
    pub topic: Topic,
    /// The unit.
    pub unit: Unit,
    /// The bounds.
    pub bounds: Bounds,
    /// The lowest and highest value, derived from the bounds.
    pub range: (u64, u64),
    /// The default, without quotes.
    pub default: &'static str,
    /// The default as TOML.
    pub default_toml: &'static str,
    /// The default as it is stored.
    pub default_value: u64,
    /// The meaning, in whole sentences.
    pub about: &'static str,
    /// The equivalent in Bittensor, or empty.
    pub origin: &'static str,
    /// The rules that any value but the default needs. Above version 1, it implies `omits_default`.
    pub since: Rules,
    /// Whether a written file omits the field at its default.
    pub omits_default: bool,
    /// The hint for a value out of bounds. If it is empty, the default is suggested.
    pub(super) hint: &'static str,
    pub(super) access: Access,
}

/// Defines `DECLARATIONS` and `PARAMETERS`.
macro_rules! declare {
    ($($number:literal $name:literal $class:ident $topic:ident => $access:ident!$field:tt {
        unit: $unit:expr, $(bounds: $bounds:expr,)? default: $default:literal, about: $about:literal,
        $($member:ident: $value:expr,)*
    })*) => {
        /// The declarations of all parameters, ascending by number.
        pub const DECLARATIONS: &[Declaration] = &[$(Declaration {
            number: $number,
            name: $name,
            topic: Topic::$topic,
            unit: $unit,
            $(bounds: $bounds,)?
            default: $default,
            default_toml: if $unit.is_quoted() { concat!('"', $default, '"') } else { $default },
            about: $about,
            access: $access!$field,
            $($member: $value,)*
            ..Declaration::BLANK
        }.with_derived_members()),*];

        pub(super) const PARAMETERS: &[Parameter] =
            &[$(Parameter { number: $number, name: $name, class: ParameterClass::$class }),*];
    };
}

/// The declared default of a parameter as a constant: of the field's integer type, or with `flag` a
/// boolean.
macro_rules! declared_default {
    (flag $name:literal) => {
        const { $crate::parameters::Declaration::known($name).default_value != 0 }
    };
    ($name:literal) => {{
        const VALUE: u64 = $crate::parameters::Declaration::known($name).default_value;
        #[allow(clippy::as_conversions, reason = "a test reads every default back")]
        let value = VALUE as _;
        value
    }};
}

pub(crate) use declared_default;
pub(super) use {bounds, declare};

impl Declaration {
    /// The members that a declaration may omit.
    pub(super) const BLANK: Self = Self {
        number: 0,
        name: "",
        table: "",
        key: "",
        topic: Topic::Rewards,
        unit: Unit::Flag,
        bounds: bounds!("true or false"),
        range: (0, u64::MAX),
        default: "",
        default_toml: "",
        default_value: 0,
        about: "",
        origin: "",
        since: Rules::V1,
        omits_default: false,
        hint: "",
        access: Access { read: |_| None, write: |_, _| false },
    };

    pub(super) const fn with_derived_members(mut self) -> Self {
        self.table = if self.number < 100 { "hyperparameters" } else { "" };
        self.key = self.name;
        let mut name = self.name.as_bytes();
        while let [before @ .., last] = name {
            if *last == b'.' {
                self.table = self.name.split_at(before.len()).0;
                self.key = self.name.split_at(name.len()).1;
            }
            name = before;
        }
        self.omits_default |= !matches!(self.since, Rules::V1);
        self.default_value = self.unit.literal(self.default);
        self.range.0 = self.unit.literal(self.bounds.min);
        if let Some(max) = self.bounds.max {
            self.range.1 = self.unit.literal(max);
        }
        self
    }

    /// The declaration with this name, for use in constants.
    ///
    /// # Panics
    /// If no parameter has the name, which in a constant fails the build.
    #[must_use]
    #[allow(clippy::panic, reason = "evaluated at compile time")]
    pub const fn known(name: &str) -> &'static Self {
        let mut all = DECLARATIONS;
        while let [declaration, rest @ ..] = all {
            // `==` on strings is not available in constants.
            if declaration.name.eq_ignore_ascii_case(name) {
                return declaration;
            }
            all = rest;
        }
        panic!("unknown parameter")
    }

    /// The declaration with this number.
    #[must_use]
    pub fn of(number: u32) -> Option<&'static Self> {
        DECLARATIONS.iter().find(|declaration| declaration.number == number)
    }

    /// The parameter's value; `None` if the subnet lacks its table and cannot add it.
    #[must_use]
    pub fn get(&self, parameters: &Parameters) -> Option<u64> {
        (self.access.read)(parameters)
    }

    /// Sets the parameter, as [`Parameters::set`] does.
    #[must_use]
    pub fn set(&self, parameters: &mut Parameters, value: u64) -> bool {
        (self.access.write)(parameters, value)
    }

    /// Whether the parameter is in a table that a manifest may omit.
    #[must_use]
    pub fn is_in_optional_table(&self) -> bool {
        !matches!(self.table, "" | "phases" | "hyperparameters")
    }

    /// The value in a subnet that omits all that is optional; `None` if it has no such parameter.
    #[must_use]
    pub fn off(&self) -> Option<u64> {
        self.get(&default_parameters())
    }

    /// The path of the field in the manifest file, such as `hyperparameters.kappa`.
    #[must_use]
    pub fn path(&self) -> String {
        if self.table.is_empty() { self.key.into() } else { format!("{}.{}", self.table, self.key) }
    }

    /// The violation of this declaration by `parameters`, if any.
    pub(crate) fn check(&self, parameters: &Parameters) -> Option<Violation> {
        let value = self.get(parameters)?;
        if value != self.default_value && parameters.hyperparameters.extensions.rules < self.since {
            let since = self.since.number();
            let cure = format!("write rules = {since} above the first table");
            return Some(Violation {
                field: self.path(),
                rule: format!("needs rules = {since}"),
                cure,
            });
        }
        self.violation(value)
    }

    /// The violation of the declared range by `value`, if any.
    #[must_use]
    pub fn violation(&self, value: u64) -> Option<Violation> {
        let (min, max) = self.range;
        if (min..=max).contains(&value) || (value == 0 && self.bounds.allows_zero) {
            return None;
        }
        let unit = match self.unit {
            Unit::Epochs => " epochs",
            Unit::Amount => " units",
            _ => "",
        };
        let rule = format!("must be {}{unit}", self.bounds.range_text);
        let cure =
            if self.hint.is_empty() { format!("use {}", self.default) } else { self.hint.into() };
        Some(Violation { field: self.path(), rule, cure })
    }
}

/// The default parameters, without any optional table.
#[must_use]
pub fn default_parameters() -> Parameters {
    let timing = Timing { epoch_ms: declared_default!("epoch_length"), phases: Phases::default() };
    Parameters { hyperparameters: Hyperparameters::default(), timing }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::extensions::CommitteeRules;
    use crate::{Competition, Extensions, Marking, limits};

    #[test]
    fn published_limits_equal_the_declared_bounds() {
        let range = |name| Declaration::known(name).range;
        assert_eq!(range("max_validators").1.try_into(), Ok(limits::COMMITTEE));
        assert_eq!(range("max_allowed_uids").1.try_into(), Ok(limits::UIDS));
        assert_eq!(range("records.per_uid").1.try_into(), Ok(Extensions::RECORDS_MAX));
        assert_eq!(range("competition.trials").1.try_into(), Ok(Competition::TRIALS_MAX));
        assert_eq!(range("competition.max_bytes").1, Competition::BYTES_MAX);
        let absence = (CommitteeRules::ABSENCE_MIN.into(), CommitteeRules::ABSENCE_MAX.into());
        assert_eq!(range("committee.absence_epochs"), absence);
    }

    #[test]
    fn every_field_has_its_declared_default_and_takes_its_whole_range() {
        let mut defaults = default_parameters();
        defaults.hyperparameters.marking = Some(Marking::for_batch(64));
        defaults.hyperparameters.extensions.competition = Some(Competition::DEFAULT);
        for declaration in DECLARATIONS {
            assert_eq!(
                declaration.get(&defaults),
                Some(declaration.default_value),
                "{}",
                declaration.name
            );
            assert_eq!(declaration.violation(declaration.default_value), None);
            if declaration.bounds.max.is_some() {
                let mut changed = defaults;
                let (min, max) = declaration.range;
                assert!(
                    declaration.set(&mut changed, min) && declaration.set(&mut changed, max),
                    "{}",
                    declaration.name
                );
                assert!(
                    declaration.violation(max).is_none()
                        && declaration.violation(max + 1).is_some()
                );
            }
        }
    }
}
