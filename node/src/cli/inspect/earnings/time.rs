//! Parses the `--from` and `--to` times of `ganglion earnings`.

use ganglion_base::text;
use ganglion_base::units::{now_ms, parse_date, parse_ms};

/// Unix milliseconds, or `None` for the start or the end of the subnet's history.
#[derive(Clone, Copy, Debug)]
pub(super) struct Bound(pub(super) Option<u64>);

impl Bound {
    pub(super) fn start(text: &str) -> Result<Self, String> {
        Self::read(text, "genesis")
    }

    pub(super) fn end(text: &str) -> Result<Self, String> {
        Self::read(text, "now")
    }

    fn read(text: &str, word: &str) -> Result<Self, String> {
        let text = text::trim(text);
        if text.eq_ignore_ascii_case(word) {
            return Ok(Self(None));
        }
        parse_instant(text, now_ms()).map(|time| Self(Some(time))).ok_or_else(|| {
            format!(
                "must be a date such as 2026-01-31, a time such as 2026-01-31T12:00 (UTC) or \
                 2026-01-31T12:00+01:00, an age such as 7d, or `{word}`"
            )
        })
    }
}

fn parse_instant(text: &str, now: u64) -> Option<u64> {
    if let Ok(number) = text.parse::<u64>() {
        // Other lengths are more likely an epoch, a year or a date without hyphens.
        return match text.len() {
            10 => Some(number * 1_000),
            13 => Some(number),
            _ => None,
        };
    }
    if let Ok(age) = parse_ms(text.strip_suffix(" ago").unwrap_or(text)) {
        return Some(now.saturating_sub(age));
    }
    parse_date(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_common_forms_and_rejects_ambiguous_ones() {
        let midnight = 1_769_817_600_000;
        let read = |text| parse_instant(text, midnight + 86_400_000);
        let good = "2026-01-31|2026-01-31 00:00|2026-01-31T00:00:00.000Z|2026-01-31 00:00 UTC|\
            2026-01-31T01:00+01:00|2026-01-30 18:30:00 -0530|2026-01-31 02:00+02|1769817600|\
            1769817600000|1d|24h ago";
        for text in good.split('|') {
            assert_eq!(read(text), Some(midnight), "{text}");
        }
        let bad = "|12|20260131|01/02/2026|2026-02-30|2026-01-31T|2026-01-31 09:00 PM|\
            2026-01-31 00:00 CET|2026-01-31 00:00 éé1|1969-12-31|-1d";
        for text in bad.split('|') {
            assert_eq!(read(text), None, "{text}");
        }
    }
}
