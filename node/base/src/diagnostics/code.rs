//! Error codes: a stable name for each kind of error, with its meaning and default hint.

use super::table::AREAS;

/// A kind of user-facing error. All codes are defined in `table/`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Code {
    name: &'static str,
    meaning: &'static str,
    hint: &'static str,
}

/// A group of related error codes.
#[derive(Clone, Copy, Debug)]
pub struct Area {
    /// Heading of the area.
    pub title: &'static str,
    /// The area's codes.
    pub codes: &'static [Code],
}

/// Defines an area. Each row has a code's constant, printed name, meaning and default hint.
macro_rules! area {
    ($area:ident $title:literal $($code:ident $name:literal $meaning:literal $hint:literal;)+) => {
        impl Code {
            $(#[doc = $meaning] pub const $code: Self = Self::row($name, $meaning, $hint);)+
        }

        pub(super) const $area: Area = Area { title: $title, codes: &[$(Code::$code),+] };
    };
}
pub(super) use area;

impl Code {
    pub(super) const fn row(name: &'static str, meaning: &'static str, hint: &'static str) -> Self {
        Self { name, meaning, hint }
    }

    /// Returns all codes, grouped by area.
    pub fn all() -> impl Iterator<Item = Self> {
        AREAS.iter().flat_map(|area| area.codes.iter().copied())
    }

    /// Returns all areas.
    #[must_use]
    pub const fn areas() -> &'static [Area] {
        &AREAS
    }

    /// Looks up a code by name. Accepts hyphens, or underscores as in the API.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        let name = name.replace('_', "-");
        Self::all().find(|code| code.name == name)
    }

    /// Returns the code for a ledger rule such as `not_registered`, or [`Self::RULE_UNKNOWN`].
    #[must_use]
    pub fn of_rule(rule: &str) -> Self {
        Self::named(&format!("rule-{rule}")).unwrap_or(Self::RULE_UNKNOWN)
    }

    /// Returns the printed name: stable, lower case, with hyphens.
    #[must_use]
    pub const fn name(self) -> &'static str {
        self.name
    }

    /// Returns a one-sentence description of the error.
    #[must_use]
    pub const fn meaning(self) -> &'static str {
        self.meaning
    }

    /// Returns the default hint, for errors that have no more specific one.
    #[must_use]
    pub const fn hint(self) -> &'static str {
        self.hint
    }
}
