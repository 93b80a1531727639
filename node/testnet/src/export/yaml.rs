//! Writes JSON values as YAML. Every string is quoted, so none can become another type or add structure.

use std::fmt::Write as _;

use serde_json::Value;

/// Keys that YAML 1.1 would not read as strings.
const RESERVED: [&str; 9] = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];

/// Renders one YAML document, omitting fields that are null or an empty list.
pub(super) fn document(value: &Value) -> String {
    format!("---\n{}\n", lines(value).join("\n"))
}

fn is_block(value: &Value) -> bool {
    match value {
        Value::Object(fields) => !fields.values().all(is_absent),
        Value::Array(items) => items.iter().any(Value::is_object),
        _ => false,
    }
}

fn is_absent(value: &Value) -> bool {
    value.is_null() || value.as_array().is_some_and(Vec::is_empty)
}

fn lines(value: &Value) -> Vec<String> {
    let mut all = Vec::new();
    match value {
        Value::Object(fields) if is_block(value) => {
            for (name, value) in fields.iter().filter(|(_, value)| !is_absent(value)) {
                if is_block(value) {
                    all.push(format!("{}:", key(name)));
                    all.extend(lines(value).iter().map(|line| format!("  {line}")));
                } else {
                    all.push(format!("{}: {}", key(name), inline(value)));
                }
            }
        }
        Value::Array(items) if is_block(value) => {
            let numbered = items.iter().flat_map(|item| lines(item).into_iter().enumerate());
            all.extend(
                numbered.map(|(at, line)| format!("{} {line}", if at == 0 { '-' } else { ' ' })),
            );
        }
        _ => all.push(inline(value)),
    }
    all
}

fn key(name: &str) -> String {
    let is_plain = name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "_-./".contains(c))
        && !RESERVED.contains(&name.to_ascii_lowercase().as_str());
    if is_plain { name.into() } else { quoted(name) }
}

fn inline(value: &Value) -> String {
    match value {
        Value::String(text) => quoted(text),
        Value::Array(items) => {
            format!("[{}]", items.iter().map(inline).collect::<Vec<_>>().join(", "))
        }
        Value::Object(_) => "{}".into(),
        _ => value.to_string(),
    }
}

fn quoted(text: &str) -> String {
    let mut escaped = String::new();
    for c in text.chars() {
        let _ = match c {
            '"' | '\\' => write!(escaped, "\\{c}"),
            _ if c == ' ' || c.is_ascii_graphic() || c.is_alphanumeric() => write!(escaped, "{c}"),
            _ => write!(escaped, "\\U{:08x}", u32::from(c)),
        };
    }
    format!("\"{escaped}\"")
}
