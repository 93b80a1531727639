//! Writes JSON values as YAML.

use serde_json::Value;

/// Renders one YAML document, omitting fields that are null or an empty list. Every string is
/// quoted, so none can become another type in a reader of YAML 1.1.
pub(super) fn document(value: &Value) -> String {
    let mut value = value.clone();
    omit_absent(&mut value);
    let options = serde_saphyr::ser_options! { quote_all: true };
    let yaml = serde_saphyr::to_string_with_options(&value, options);
    format!("---\n{}", yaml.expect("YAML can express every JSON value"))
}

fn omit_absent(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, it| !it.is_null() && !it.as_array().is_some_and(Vec::is_empty));
            fields.values_mut().for_each(omit_absent);
        }
        Value::Array(items) => items.iter_mut().for_each(omit_absent),
        _ => {}
    }
}
