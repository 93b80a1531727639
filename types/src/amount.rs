//! Token amounts in rao, with decimal parsing and formatting.

use std::fmt;

/// An amount in rao; one unit is 10^9 rao. Amounts are displayed in units and stored in rao.
///
/// # Examples
/// ```
/// use ganglion_types::Rao;
///
/// let stake: Rao = "12.5".parse()?;
/// assert_eq!(stake.get(), 12_500_000_000);
/// assert_eq!(Rao::new(1).to_string(), "0.000000001");
/// assert_eq!(Rao::ZERO.checked_sub(stake), None);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Rao(u64);

/// The reason why text could not be parsed as an amount of units.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AmountError {
    /// The text is not a decimal number such as `12` or `12.5`.
    #[error("not a decimal amount of units, such as 12 or 12.5")]
    Form,
    /// The number has more than nine decimal places.
    #[error("more than nine digits after the point: 1 unit is 10^9 rao")]
    TooFine,
    /// The amount exceeds 2^64 - 1 rao.
    #[error("more than 18446744073.709551615 units")]
    TooLarge,
}

impl Rao {
    /// Zero rao.
    pub const ZERO: Self = Self(0);
    /// The number of rao in one unit.
    pub const PER_UNIT: u64 = 1_000_000_000;
    /// Total supply must stay below this, so that Yuma's stake sums and the quorum arithmetic of
    /// agreement cannot overflow (`docs/spec/ledger.md`).
    pub const SUPPLY_MAX: Self = Self(1 << 62);

    /// Creates an amount from a number of rao.
    #[must_use]
    pub const fn new(rao: u64) -> Self {
        Self(rao)
    }

    /// Returns the number of rao.
    #[must_use]
    pub const fn get(self) -> u64 {
        self.0
    }

    /// Returns the sum, or `None` on overflow.
    #[must_use]
    pub fn checked_add(self, other: Self) -> Option<Self> {
        self.0.checked_add(other.0).map(Self)
    }

    /// Returns the difference, or `None` if it would be negative.
    #[must_use]
    pub fn checked_sub(self, other: Self) -> Option<Self> {
        self.0.checked_sub(other.0).map(Self)
    }

    /// Whether the amount is zero.
    #[must_use]
    pub const fn is_zero(self) -> bool {
        self.0 == 0
    }
}

impl fmt::Display for Rao {
    /// Formats the amount in units, without trailing zeros: `12.5`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let units = self.0.checked_div(Self::PER_UNIT).unwrap_or(0);
        let rest = self.0.checked_rem(Self::PER_UNIT).unwrap_or(0);
        if rest == 0 {
            return write!(f, "{units}");
        }
        let fraction = format!("{rest:09}");
        write!(f, "{units}.{}", fraction.trim_end_matches('0'))
    }
}

impl std::str::FromStr for Rao {
    type Err = AmountError;

    /// Parses a decimal number of units with at most nine decimal places.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (units, fraction) = text.split_once('.').unwrap_or((text, ""));
        let is_numeric = units.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit());
        if units.is_empty() || !is_numeric || text.ends_with('.') {
            return Err(AmountError::Form);
        }
        if fraction.len() > 9 {
            return Err(AmountError::TooFine);
        }

        let units: u64 = units.parse().map_err(|_| AmountError::TooLarge)?;
        let fraction: u64 = format!("{fraction:0<9}").parse().map_err(|_| AmountError::Form)?;
        units
            .checked_mul(Self::PER_UNIT)
            .and_then(|rao| rao.checked_add(fraction))
            .map(Self)
            .ok_or(AmountError::TooLarge)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_parse_and_format_exactly() {
        for (text, rao) in
            [("0", 0), ("1", 1_000_000_000), ("28.5", 28_500_000_000), ("0.000000001", 1)]
        {
            assert_eq!(text.parse(), Ok(Rao::new(rao)));
            assert_eq!(Rao::new(rao).to_string(), text);
        }
        assert_eq!("18446744073.709551615".parse::<Rao>().map(|amount| amount.get()), Ok(u64::MAX));
    }

    #[test]
    fn an_invalid_amount_is_refused() {
        for bad in ["", ".", "1.", ".5", "-1", "+1", "1e3", "1 ", "1.2.3"] {
            assert_eq!(bad.parse::<Rao>(), Err(AmountError::Form), "{bad}");
        }
        assert_eq!("0.0000000001".parse::<Rao>(), Err(AmountError::TooFine));
        assert_eq!("18446744073.709551616".parse::<Rao>(), Err(AmountError::TooLarge));
    }
}
