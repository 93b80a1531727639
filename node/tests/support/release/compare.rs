//! Compares today's JSON with recorded JSON, allowing additions.

use serde_json::Value;

/// Lists what `recorded` has and `today` lacks or changed.
///
/// Objects may gain fields and lists may gain elements, but a list of numbers must stay equal.
/// `"<string>"`, `"<number>"` and `"<boolean>"` match any value of that type or null, and `"<any>"`
/// matches every value.
pub(crate) fn differences(at: &str, recorded: &Value, today: &Value) -> Vec<String> {
    let matches = match (recorded, today) {
        (Value::Object(recorded), Value::Object(today)) => {
            let field = |(key, value): (&String, &Value)| match today.get(key) {
                Some(today) => differences(&format!("{at}.{key}"), value, today),
                None => vec![format!("{at}.{key} is missing")],
            };
            return recorded.iter().flat_map(field).collect();
        }
        (Value::Array(recorded), Value::Array(today))
            if !recorded.first().is_some_and(Value::is_number) =>
        {
            let closest = |(index, element): (usize, &Value)| {
                let at = format!("{at}[{index}]");
                let each = today.iter().map(|today| differences(&at, element, today));
                each.min_by_key(Vec::len).unwrap_or_else(|| vec![format!("{at} is missing")])
            };
            return recorded.iter().enumerate().flat_map(closest).collect();
        }
        _ => match recorded.as_str() {
            Some("<any>") => true,
            Some("<string>") => today.is_string() || today.is_null(),
            Some("<number>") => today.is_number() || today.is_null(),
            Some("<boolean>") => today.is_boolean() || today.is_null(),
            _ => recorded == today,
        },
    };
    if matches { Vec::new() } else { vec![format!("{at} was {recorded} and is {today}")] }
}
