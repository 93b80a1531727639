//! Reads a weight vector from arguments or a file.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;

use ganglion_api::own_weights::SetWeights;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files;
use serde::Deserialize;
use serde::de::{Deserializer as _, MapAccess, Visitor};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

/// Size limit of the input, enough for a vector of 4,096 hotkeys.
const FILE_BYTES: u64 = 1 << 20;
const FORMS: &str =
    r#"Write JSON: {"HOTKEY": 0.7, ...}, or {"uids": [1, 2], "values": [0.7, 0.3], "epoch": N}."#;

fn invalid(message: impl Into<String>) -> Failure {
    Failure::input(Code::WEIGHTS_INVALID, message.into())
}

fn by_hotkey(weights: BTreeMap<String, Option<f64>>) -> SetWeights {
    SetWeights { weights: Some(weights), ..SetWeights::default() }
}

pub(super) fn parse_pairs(pairs: &[String]) -> Result<SetWeights, Failure> {
    let mut weights = BTreeMap::new();
    for pair in pairs {
        let entry = pair.split_once('=').and_then(|(key, value)| Some((key, value.parse().ok()?)));
        let (hotkey, value) =
            entry.ok_or_else(|| invalid(format!("{pair:?} is not HOTKEY=NUMBER")))?;
        if weights.insert(hotkey.to_owned(), Some(value)).is_some() {
            return Err(invalid(format!("{hotkey:?} is given twice")));
        }
    }
    Ok(by_hotkey(weights))
}

pub(super) fn read(path: &Path) -> Result<String, Failure> {
    let text = match path.to_str() {
        Some("-") => files::read_stdin(FILE_BYTES),
        _ => files::read_text(path, FILE_BYTES),
    };
    text.map_err(|error| {
        invalid(error.to_string()).with_hint("Give a JSON file in UTF-8, of at most 1 MiB.")
    })
}

/// Parses either a full `SetWeights` body or a bare map from hotkeys to weights.
pub(super) fn parse_json(source: &str) -> Result<SetWeights, Failure> {
    let refuse = |cause| invalid(format!("invalid vector: {cause}")).with_hint(FORMS);
    request(source).map_err(refuse)
}

fn request(source: &str) -> Result<SetWeights, String> {
    let mut fields = object(source)?;
    // Bittensor's `set_weights` calls the list `weights`.
    if fields.get("weights").is_some_and(Value::is_array) {
        let list = fields.remove("weights").unwrap_or_default();
        if fields.insert("values".into(), list).is_some() {
            return Err("give either `values` or `weights`, not both".into());
        }
    }
    if !["weights", "uids", "values"].iter().any(|name| fields.contains_key(*name)) {
        fields = Map::from_iter([("weights".into(), fields.into())]);
    }
    let table = fields.get("weights").and_then(Value::as_object).into_iter().flatten();
    for (key, value) in table {
        if key.parse::<u16>().is_ok() {
            return Err(format!("{key:?} is a uid, but the keys must be hotkeys"));
        }
        Option::<f64>::deserialize(value).map_err(|_| {
            format!("the weight of {key:?} is not a number: {:.40}", value.to_string())
        })?;
    }
    // Deserialize each field separately, because serde's errors do not name the field.
    for (name, value) in &fields {
        SetWeights::deserialize(serde_json::json!({ name: value }))
            .map_err(|error| format!("`{name}`: {error}"))?;
    }
    SetWeights::deserialize(Value::from(fields)).map_err(|error| error.to_string())
}

/// Parses a JSON object and rejects duplicate keys, which would silently drop a weight.
fn object(source: &str) -> Result<Map<String, Value>, String> {
    let value = serde_json::from_str(source).map_err(|error| {
        let cause = if source.contains("NaN") || source.contains("Infinity") {
            "; a weight cannot be NaN or infinite"
        } else if source.contains(['\'', '“', '”']) {
            "; JSON needs straight double quotes"
        } else {
            ""
        };
        format!("not JSON: {error}{cause}")
    })?;
    let Value::Object(fields) = value else { return Err("expected a JSON object".into()) };
    repeated_key(source).map_or(Ok(fields), |key| Err(format!("{key:?} is given twice")))
}

/// Returns the first key that occurs twice in a JSON object or in the objects that are its values.
fn repeated_key(source: &str) -> Option<String> {
    struct Search;
    impl<'de> Visitor<'de> for Search {
        type Value = Option<String>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("an object")
        }

        fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
            let mut seen = BTreeSet::new();
            let mut found = None;
            while let Some((key, value)) = map.next_entry::<String, &RawValue>()? {
                found = found.or(seen.replace(key)).or_else(|| repeated_key(value.get()));
            }
            Ok(found)
        }
    }
    serde_json::Deserializer::from_str(source).deserialize_map(Search).ok()?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_all_input_forms_and_explains_errors() {
        let expected = parse_pairs(&["a=0.5".into()]).unwrap();
        for text in [r#"{"a": 0.5}"#, "{\"weights\": {\"a\": 0.5}}\r\n"] {
            assert_eq!(parse_json(text).unwrap(), expected);
        }
        let lists = |name| parse_json(&format!(r#"{{"uids": [1], "{name}": [1], "epoch": 2}}"#));
        assert_eq!(lists("weights").unwrap(), lists("values").unwrap());
        for (failure, cause) in [
            (parse_json(r#"{"a": NaN}"#), "cannot be NaN"),
            (parse_json(r#"{"uids": [1], "value": [1]}"#), "unknown field `value`"),
            (parse_json(r#"{"weights": {"a": 1, "a": 2}}"#), r#""a" is given twice"#),
            (parse_json(r#"{"a": "0.5"}"#), r#"the weight of "a" is not a number"#),
            (parse_json(r#"{"uids": [1.5]}"#), "`uids`: invalid type"),
            (parse_json(r#"{"values": [1], "weights": [2]}"#), "not both"),
            (parse_json(r#"{"7": 1}"#), "is a uid"),
            (parse_json("{'a': 1}"), "double quotes"),
            (parse_json("[0.7, 0.3]"), "expected a JSON object"),
            (parse_pairs(&["a=0,5".into()]), "is not HOTKEY=NUMBER"),
            (parse_pairs(&["a=1".into(), "a=2".into()]), "given twice"),
        ] {
            let text = failure.unwrap_err().render();
            assert!(text.contains(cause), "{text}");
        }
    }
}
