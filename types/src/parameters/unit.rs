//! The units of parameters, and the values of the literals in their declarations.

use crate::Rao;

/// The unit of a parameter, which decides how its values are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// `false` or `true`, stored as 0 or 1.
    Flag,
    /// Units, stored in rao.
    Amount,
    /// A duration such as `10s`, stored in milliseconds.
    Duration,
    /// A fraction, stored in millionths.
    Decimal,
    /// A size such as `2GiB`, stored in bytes.
    Size,
    /// A uid, or `none`, which is stored as 65535.
    Uid,
    /// The name of a [`crate::ConsensusMode`].
    Mode,
    /// A number of epochs.
    Epochs,
    /// Thousandths of the epoch length.
    Thousandths,
    /// Any other whole number, with the name of its unit.
    Number(&'static str),
}

impl Unit {
    /// The name in manifests' comments and in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Flag => "true or false",
            Self::Amount => "units, 1 unit = 10^9 rao",
            Self::Duration => "duration",
            Self::Decimal => "decimal",
            Self::Size => "size",
            Self::Uid => "uid",
            Self::Mode => "mode",
            Self::Epochs => "epochs",
            Self::Thousandths => "thousandths of the epoch",
            Self::Number(name) => name,
        }
    }

    /// Whether a manifest file writes the values as strings.
    #[must_use]
    pub const fn is_quoted(self) -> bool {
        matches!(self, Self::Duration | Self::Size | Self::Mode)
    }

    /// The stored value of a literal in a declaration. Only constants call this, so an invalid
    /// literal fails the build.
    #[allow(clippy::arithmetic_side_effects, clippy::panic, reason = "evaluated at compile time")]
    pub(super) const fn literal(self, text: &str) -> u64 {
        let (whole, _, rest) = digits(text.as_bytes());
        let (fraction, denominator, suffix) = match rest {
            [b'.', rest @ ..] => digits(rest),
            _ => (0, 1, rest),
        };
        let scale = match (self, suffix) {
            (Self::Flag, b"false") | (Self::Mode, b"current") => return 0,
            (Self::Flag, b"true") => return 1,
            (Self::Uid, b"none") => return 65_535,
            (_, [b'^', power @ ..]) if whole == 2 => return 1 << digits(power).0,
            (Self::Amount, b"") => Rao::PER_UNIT,
            (Self::Decimal, b"") => 1_000_000,
            (Self::Duration, b"ms") | (Self::Size, b"B") | (_, b"") => 1,
            (Self::Duration, b"s") => 1_000,
            (Self::Duration, b"h") => 3_600_000,
            (Self::Size, b"KiB") => 1 << 10,
            (Self::Size, b"MiB") => 1 << 20,
            (Self::Size, b"GiB") => 1 << 30,
            (Self::Size, b"TiB") => 1 << 40,
            _ => panic!("invalid literal for this unit"),
        };
        whole * scale + fraction * scale / denominator
    }
}

/// The value of the leading digits, ten to the power of their count, and the remaining text.
#[allow(
    clippy::arithmetic_side_effects,
    clippy::as_conversions,
    reason = "evaluated at compile time"
)]
const fn digits(mut text: &[u8]) -> (u64, u64, &[u8]) {
    let mut value = 0;
    let mut power = 1;
    while let [digit @ b'0'..=b'9', rest @ ..] = text {
        value = value * 10 + (*digit - b'0') as u64;
        power *= 10;
        text = rest;
    }
    (value, power, text)
}
