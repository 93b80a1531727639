//! Parses and formats durations, timestamps, fractions and byte counts. Only integers are used, because
//! the values in a manifest determine the subnet id and must not depend on rounding.

use std::time::Duration;

use time::format_description::well_known::Rfc3339;
use time::parsing::Parsed;
use time::{OffsetDateTime, format_description};

/// The text is not a duration.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("must be a duration with a unit, such as 500ms, 10s, 1m30s, 20m, 1h or 7d")]
pub struct DurationError;

/// The text is not an RFC 3339 timestamp.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("must be a time with its offset from UTC, such as 2026-01-31T12:00:00Z")]
pub struct TimeError;

/// The text is not a fraction from 0 to 1 that is exact in millionths.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("must be a decimal from 0 to 1 with at most six digits after the point, such as 0.15")]
pub struct FractionError;

/// The text is not a size.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("must be a whole number of bytes, or a size such as 500KB, 256MiB or 1.5GiB")]
pub struct SizeError;

/// Size units, in order of preference for formatting.
const SIZE_UNITS: [(&str, u64); 9] = [
    ("TiB", 1 << 40),
    ("TB", 1_000_000_000_000),
    ("GiB", 1 << 30),
    ("GB", 1_000_000_000),
    ("MiB", 1 << 20),
    ("MB", 1_000_000),
    ("KiB", 1 << 10),
    ("KB", 1_000),
    ("B", 1),
];

const MILLION: u64 = 1_000_000;

const UNITS: [(&str, u64); 5] =
    [("ms", 1), ("s", 1_000), ("m", 60_000), ("h", 3_600_000), ("d", 86_400_000)];

/// Returns the milliseconds in a unit of time.
fn unit_ms(unit: &str) -> Option<u64> {
    Some(match unit.to_ascii_lowercase().as_str() {
        "ms" | "msec" | "millisecond" | "milliseconds" => 1,
        "s" | "sec" | "secs" | "second" | "seconds" => 1_000,
        // systemd and Grafana read `M` as months.
        "m" | "min" | "mins" | "minute" | "minutes" if unit != "M" => 60_000,
        "h" | "hr" | "hrs" | "hour" | "hours" => 3_600_000,
        "d" | "day" | "days" => 86_400_000,
        "w" | "week" | "weeks" => 604_800_000,
        _ => return None,
    })
}

/// Parses `500ms`, `1.5s`, `1m30s`, `1w` or `2 days 12 hours` as milliseconds.
///
/// # Errors
/// If the unit is missing, or the value is not a whole number of milliseconds that fits `u64`.
pub fn parse_ms(text: &str) -> Result<u64, DurationError> {
    let mut rest = text.trim();
    let mut total: u64 = 0;
    if rest.is_empty() {
        return Err(DurationError);
    }
    while !rest.is_empty() {
        let end = rest.find(|c: char| !(c.is_ascii_digit() || c == '.')).ok_or(DurationError)?;
        let (number, tail) = rest.split_at(end);
        let tail = tail.trim_start();
        let end = tail.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(tail.len());
        let (unit, next) = tail.split_at(end);
        let scale = unit_ms(unit).ok_or(DurationError)?;
        let part = scaled(number, scale).ok_or(DurationError)?;
        total = total.checked_add(part).ok_or(DurationError)?;
        rest = next.trim_start();
    }
    Ok(total)
}

/// Multiplies the decimal `number` by `scale`. Returns `None` on overflow or if the result is not
/// an integer.
fn scaled(number: &str, scale: u64) -> Option<u64> {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, "0"));
    let whole: u64 = whole.parse().ok()?;
    let denominator = 10_u64.checked_pow(u32::try_from(fraction.len()).ok()?)?;
    let fraction: u64 = fraction.parse().ok()?;
    let scaled_fraction = fraction.checked_mul(scale)?;
    if scaled_fraction % denominator != 0 {
        return None;
    }
    whole.checked_mul(scale)?.checked_add(scaled_fraction / denominator)
}

/// Reads a decimal from 0 to 1, such as `0.15`, as millionths.
///
/// # Errors
/// For any other text, and for a value that would have to be rounded.
pub fn parse_millionths(text: &str) -> Result<u32, FractionError> {
    let text = text.trim();
    let is_plain = text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    let millionths = scaled(text, MILLION).filter(|value| is_plain && *value <= MILLION);
    millionths.and_then(|value| value.try_into().ok()).ok_or(FractionError)
}

/// Formats millionths as the shortest exact decimal: `0.15`, `1`.
#[must_use]
pub fn show_millionths(millionths: u64) -> String {
    let text = format!("{}.{:06}", millionths / MILLION, millionths % MILLION);
    text.trim_end_matches('0').trim_end_matches('.').into()
}

/// Formats milliseconds as an exact duration: `350ms`, `10s`, `1m30s`.
#[must_use]
pub fn show_ms(ms: u64) -> String {
    if ms == 0 {
        return "0s".into();
    }
    let mut rest = ms;
    let mut text = String::new();
    for (unit, scale) in UNITS.iter().rev() {
        if rest >= *scale {
            text.push_str(&format!("{}{unit}", rest / scale));
            rest %= scale;
        }
    }
    text
}

/// Formats milliseconds as seconds, without trailing zeros: `3.5 s`.
#[must_use]
pub fn show_seconds(ms: u64) -> String {
    let seconds = ms / 1_000;
    let rest = ms % 1_000;
    if rest == 0 {
        return format!("{seconds} s");
    }
    format!("{seconds}.{} s", format!("{rest:03}").trim_end_matches('0'))
}

/// Parses RFC 3339 (`2026-01-31T12:00:00.5Z`, also with an offset or a space) as Unix milliseconds.
///
/// # Errors
/// If the offset is missing, or the date is invalid or before 1970.
pub fn parse_time(text: &str) -> Result<u64, TimeError> {
    read_time(text.trim()).and_then(|ms| u64::try_from(ms).ok()).ok_or(TimeError)
}

fn read_time(text: &str) -> Option<i128> {
    // The `time` crate accepts any separator and leap seconds, which manifests do not allow.
    let separated = matches!(text.as_bytes().get(10), Some(b'T' | b't' | b' '));
    if !separated || text.get(17..19) == Some("60") {
        return None;
    }
    let time = OffsetDateTime::parse(text, &Rfc3339).ok()?;
    Some(time.unix_timestamp_nanos().div_euclid(1_000_000))
}

/// A date, which a time of day and then an offset from UTC may follow.
const DATE_AND_TIME: &str = "[year]-[month]-[day][optional [\
    [first [T][t][ ]][hour]:[minute][optional [:[second][optional [.[subsecond]]]]]\
    [optional [[optional [ ]][first [Z][z][UTC][utc][\
    [offset_hour sign:mandatory][optional [[optional [:]][offset_minute]]]]]]]]]";

/// Parses `2026-01-31`, `2026-01-31 09:00` or a full timestamp as Unix milliseconds. The default
/// time is midnight, and the default zone UTC.
#[must_use]
pub fn parse_date(text: &str) -> Option<u64> {
    let format = format_description::parse_owned::<2>(DATE_AND_TIME).expect("it is tested");
    let mut parsed = Parsed::new().with_hour_24(0)?.with_offset_hour(0)?;
    if !parsed.parse_item(text.as_bytes(), &format).ok()?.is_empty() {
        return None;
    }
    let time = OffsetDateTime::try_from(parsed).ok()?;
    time.unix_timestamp_nanos().div_euclid(1_000_000).try_into().ok()
}

/// Formats Unix milliseconds as `2026-01-31T12:00:00Z`, with a fraction if it is non-zero. A time
/// after the year 9999, which RFC 3339 cannot express, is shown as its number of milliseconds.
#[must_use]
pub fn show_time(ms: u64) -> String {
    let Ok(time) = OffsetDateTime::from_unix_timestamp_nanos(i128::from(ms) * 1_000_000) else {
        return ms.to_string();
    };
    let (hour, minute, second, millis) = time.to_hms_milli();
    let fraction = if millis == 0 { String::new() } else { format!(".{millis:03}") };
    format!("{}T{hour:02}:{minute:02}:{second:02}{fraction}Z", time.date())
}

/// Parses `4096`, `500KB`, `256 MiB` or `1.5GiB` as bytes. Units are case-insensitive.
///
/// # Errors
/// If the text is malformed, or the value is not a whole number of bytes that fits `u64`.
pub fn parse_size(text: &str) -> Result<u64, SizeError> {
    let text = text.trim();
    let end = text.find(|c: char| !(c.is_ascii_digit() || c == '.')).unwrap_or(text.len());
    let (number, unit) = text.split_at(end);
    let unit = if unit.is_empty() { "B" } else { unit.trim_start() };
    let scale = SIZE_UNITS.iter().find(|(name, _)| name.eq_ignore_ascii_case(unit));
    scale.and_then(|(_, scale)| scaled(number, *scale)).ok_or(SizeError)
}

/// Formats bytes exactly, in the largest unit that divides them (`256MiB`). [`parse_size`] accepts
/// the result.
#[must_use]
pub fn show_size(bytes: u64) -> String {
    let divides = |(_, scale): &(&str, u64)| bytes > 0 && bytes.is_multiple_of(*scale);
    let (unit, scale) = SIZE_UNITS.into_iter().find(divides).unwrap_or(("B", 1));
    format!("{}{unit}", bytes / scale)
}

/// Formats bytes approximately in binary units, rounding down: `1.5 KiB`, `12 KiB`.
#[must_use]
pub fn show_bytes(bytes: u64) -> String {
    const UNITS: [&str; 5] = ["B", "KiB", "MiB", "GiB", "TiB"];
    let mut shown = bytes;
    let mut tenths = 0;
    let mut unit = 0;
    while shown >= 1_024 && unit + 1 < UNITS.len() {
        tenths = shown % 1_024 * 10 / 1_024;
        shown /= 1_024;
        unit += 1;
    }
    let name = UNITS.get(unit).copied().unwrap_or_default();
    if shown < 10 && unit > 0 {
        format!("{shown}.{tenths} {name}")
    } else {
        format!("{shown} {name}")
    }
}

/// Returns the current time in Unix milliseconds.
#[must_use]
pub fn now_ms() -> u64 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    u64::try_from(since.unwrap_or(Duration::ZERO).as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_are_shown_in_the_unit_that_keeps_them_short() {
        for (bytes, text) in [
            (0, "0 B"),
            (1_023, "1023 B"),
            (1_536, "1.5 KiB"),
            (10 << 20, "10 MiB"),
            (u64::MAX, "16777215 TiB"),
        ] {
            assert_eq!(show_bytes(bytes), text);
        }
    }

    #[test]
    fn sizes_round_trip() {
        for (text, bytes, shown) in [
            ("0", 0, "0B"),
            ("4097", 4_097, "4097B"),
            (" 256 mib ", 256 << 20, "256MiB"),
            ("1.5GiB", 3 << 29, "1536MiB"),
            ("2GB", 2_000_000_000, "2GB"),
        ] {
            assert_eq!(parse_size(text), Ok(bytes), "{text}");
            assert_eq!(show_size(bytes), shown);
        }
        for bad in ["", "MiB", "5M", "-1", "0.5", "0.1KiB", "1,5GB", "16777216TiB"] {
            assert_eq!(parse_size(bad), Err(SizeError), "{bad:?}");
        }
    }

    #[test]
    fn durations_round_trip() {
        for (text, ms) in [
            ("500ms", 500),
            ("10s", 10_000),
            ("1m30s", 90_000),
            ("20m", 1_200_000),
            ("1h", 3_600_000),
            ("1d", 86_400_000),
            ("1s250ms", 1_250),
        ] {
            assert_eq!(parse_ms(text), Ok(ms));
            assert_eq!(show_ms(ms), text);
        }
        assert_eq!(parse_ms(" 1.25s "), Ok(1_250));
        assert_eq!(parse_ms("0s"), Ok(0));
    }

    #[test]
    fn durations_without_a_unit_or_finer_than_a_millisecond_are_refused() {
        for bad in [
            "",
            "10",
            "s",
            "1M",
            "1 month",
            "1 0s",
            "-1s",
            "1.0005s",
            "1us",
            "1.s",
            "99999999999999999999s",
            "1e3s",
        ] {
            assert_eq!(parse_ms(bad), Err(DurationError), "{bad:?}");
        }
    }

    #[test]
    fn timestamps_round_trip() {
        for (text, ms) in [
            ("1970-01-01T00:00:00Z", 0),
            ("2000-02-29T23:59:59Z", 951_868_799_000),
            ("2026-11-22T15:02:28Z", 1_795_359_748_000),
            ("2100-03-01T00:00:00.007Z", 4_107_542_400_007),
        ] {
            assert_eq!(parse_time(text), Ok(ms), "{text}");
            assert_eq!(show_time(ms), text);
        }
        assert_eq!(parse_time("2026-11-22 16:32:28.5+01:30"), Ok(1_795_359_748_500));
        assert_eq!(parse_time("1970-01-01T00:00:00-00:01"), Ok(60_000));
        assert_eq!(parse_time("1970-01-01t00:00:00.0019999999999z"), Ok(1));
        assert_eq!(show_time(u64::MAX), u64::MAX.to_string());
    }

    #[test]
    fn every_day_of_four_centuries_round_trips() {
        for day in 0..146_097 {
            let ms = day * 86_400_000;
            assert_eq!(parse_time(&show_time(ms)), Ok(ms));
        }
    }

    #[test]
    fn times_that_do_not_exist_are_refused() {
        for bad in [
            "",
            "2026-01-31",
            "2026-01-31T12:00:00",
            "2026-02-29T00:00:00Z",
            "2026-13-01T00:00:00Z",
            "2026-00-01T00:00:00Z",
            "2026-01-01T24:00:00Z",
            "2026-01-01T00:60:00Z",
            "2026-1-1T00:00:00Z",
            "1969-12-31T23:59:59Z",
            "2026-01-01T00:00:00.Z",
            "2026-01-01T00:00:00+25:00",
            "2026-01-01T00:00:00Zz",
            "2026-01-01_00:00:00Z",
            "2016-12-31T23:59:60Z",
        ] {
            assert_eq!(parse_time(bad), Err(TimeError), "{bad:?}");
        }
    }

    #[test]
    fn durations_may_have_spaces_and_long_units() {
        for (text, short) in
            [("1w", "7d"), ("2 Days", "2d"), ("1h 30min", "1h30m"), ("10 s", "10s")]
        {
            assert_eq!(show_ms(parse_ms(text).unwrap()), short);
        }
    }
}
