//! Conversions from TOML items to typed values. Each error is the text of the violated rule.

use std::fmt;

use toml_edit::{Item, Value};

use ganglion_types::Rao;

use super::Found;
use crate::units;

/// Returns a reader for an integer in `low..=high` that fits `T`.
pub fn number<T: TryFrom<i64>>(
    unit: &'static str,
    low: u64,
    high: u64,
) -> impl Fn(&Found<'_>) -> Result<T, String> {
    move |item| {
        let rule = || format!("must be a whole number from {low} to {high} ({unit})");
        let number = item.as_integer().ok_or_else(rule)?;
        let fits = u64::try_from(number).is_ok_and(|number| (low..=high).contains(&number));
        if !fits {
            return Err(rule());
        }
        T::try_from(number).map_err(|_| rule())
    }
}

/// Reads a signed 16-bit integer.
///
/// # Errors
/// If the value is not an integer or is out of range.
pub fn i16(item: &Found<'_>) -> Result<i16, String> {
    let number = item.as_integer().and_then(|number| i16::try_from(number).ok());
    number.ok_or_else(|| "must be a whole number from -32768 to 32767".into())
}

/// Reads a boolean.
///
/// # Errors
/// If the value has another type.
pub fn boolean(item: &Found<'_>) -> Result<bool, String> {
    item.as_bool().ok_or_else(|| "must be true or false, without quotes".into())
}

/// Reads a string.
///
/// # Errors
/// If the value has another type.
pub fn text(item: &Found<'_>) -> Result<String, String> {
    item.as_str().map(Into::into).ok_or_else(|| "must be a quoted string".into())
}

/// Reads a list of strings.
///
/// # Errors
/// If the value or one of its elements has another type.
pub fn texts(item: &Found<'_>) -> Result<Vec<String>, String> {
    let rule = || "must be a list of quoted strings".to_owned();
    let list = item.as_array().ok_or_else(rule)?;
    list.iter().map(|value| value.as_str().map(Into::into).ok_or_else(rule)).collect()
}

/// Reads a string and parses it as `T`.
///
/// # Errors
/// If the value is not a string, or parsing fails.
pub fn parsed<T: std::str::FromStr<Err: fmt::Display>>(item: &Found<'_>) -> Result<T, String> {
    crate::text::trim(&text(item)?).parse().map_err(|error: T::Err| error.to_string())
}

/// Reads a duration such as `"10s"`, in milliseconds.
///
/// # Errors
/// If the value is not a duration with a unit.
pub fn duration_ms(item: &Found<'_>) -> Result<u64, String> {
    let rule = |error: units::DurationError| error.to_string();
    units::parse_ms(item.as_str().ok_or(units::DurationError).map_err(rule)?).map_err(rule)
}

/// Reads a TOML date-time, an RFC 3339 string or an integer, as Unix milliseconds.
///
/// # Errors
/// If the value is not a valid timestamp.
pub fn time_ms(item: &Found<'_>) -> Result<u64, String> {
    let rule = |error: units::TimeError| error.to_string();
    if let Some(ms) = item.as_integer() {
        return u64::try_from(ms).map_err(|_| rule(units::TimeError));
    }
    let text = match item.as_datetime() {
        Some(time) => time.to_string(),
        None => item.as_str().unwrap_or_default().to_owned(),
    };
    units::parse_time(&text).map_err(rule)
}

/// Reads an amount of units from a number or a string. Decimals are parsed from their digits, never
/// through a float.
///
/// # Errors
/// If the value is not a valid amount.
pub fn amount(item: &Found<'_>) -> Result<Rao, String> {
    digits(item).parse().map_err(|error| format!("must be an amount of units: {error}"))
}

/// Reads a decimal from 0 to 1 as millionths. It is parsed exactly, like an [`amount`].
///
/// # Errors
/// If the value is out of range or would have to be rounded.
pub fn millionths(item: &Found<'_>) -> Result<u32, String> {
    units::parse_millionths(&digits(item)).map_err(|error| error.to_string())
}

/// Reads a list of [`millionths`].
///
/// # Errors
/// If the value is not a list, or an element is invalid.
pub fn millionths_list(item: &Found<'_>) -> Result<Vec<u32>, String> {
    let list = item.as_array().ok_or("must be a list of decimals")?;
    let start = item.span().map_or(0, |span| span.start);
    let read = |value: &Value| {
        let span = value.span().unwrap_or_default();
        let raw = item.raw.get(span.start.saturating_sub(start)..span.end.saturating_sub(start));
        millionths(&Found { item: &Item::Value(value.clone()), raw: raw.unwrap_or_default() })
    };
    list.iter().map(read).collect()
}

/// Reads a number of bytes, or a string such as `"256MiB"`.
///
/// # Errors
/// If the value is not a valid size.
pub fn size(item: &Found<'_>) -> Result<u64, String> {
    units::parse_size(&digits(item)).map_err(|error| error.to_string())
}

/// Returns the text of a number or a string; empty for other values.
fn digits(item: &Found<'_>) -> String {
    match item.item {
        Item::Value(Value::String(text)) => text.value().clone(),
        Item::Value(Value::Integer(_) | Value::Float(_)) => item.raw.replace('_', ""),
        _ => String::new(),
    }
}

/// Reads exactly `N` bytes in hexadecimal, with or without `0x`.
///
/// # Errors
/// If the value is not a hex string of that length.
pub fn bytes<const N: usize>(item: &Found<'_>) -> Result<[u8; N], String> {
    let rule = || format!("must be {} hexadecimal digits in quotes", N * 2);
    let text = item.as_str().ok_or_else(rule)?;
    let mut bytes = [0; N];
    hex::decode_to_slice(text.strip_prefix("0x").unwrap_or(text), &mut bytes)
        .map_err(|_| rule())?;
    Ok(bytes)
}
