//! Compares the `--json` output of a command with its recorded shape: the names of its fields, and
//! their types.
//!
//! With `GANGLION_REFERENCE=1`, the tests named `print_json` record the shapes instead.

use std::collections::BTreeMap;
use std::sync::Mutex;

use serde_json::Value;

/// Each line has a command, a tab, and the shape as JSON.
const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/json-shapes.txt");
/// Objects whose keys depend on what the subnet has done.
const MAPS: [&str; 1] = ["item_kinds"];

fn shape(value: &Value) -> Value {
    match value {
        Value::Null => Value::Null,
        Value::Bool(_) => "boolean".into(),
        Value::Number(_) => "number".into(),
        Value::String(_) => "string".into(),
        Value::Array(all) => all.first().map(shape).into_iter().collect(),
        Value::Object(fields) => {
            let of = |(name, value): (&String, &Value)| {
                (
                    name.clone(),
                    if MAPS.contains(&name.as_str()) { Value::Null } else { shape(value) },
                )
            };
            fields.iter().map(of).collect()
        }
    }
}

/// A null and an empty list fit every shape, because they depend on the moment.
fn differences(at: &str, recorded: &Value, today: &Value) -> Vec<String> {
    match (recorded, today) {
        (Value::Null, _) | (_, Value::Null) => Vec::new(),
        (Value::Array(recorded), Value::Array(today)) => {
            let pairs = recorded.iter().zip(today);
            pairs.flat_map(|(old, new)| differences(&format!("{at}[]"), old, new)).collect()
        }
        (Value::Object(recorded), Value::Object(today)) => {
            let field = |(name, old): (&String, &Value)| match today.get(name) {
                Some(new) => differences(&format!("{at}.{name}"), old, new),
                None => vec![format!("{at}.{name} is missing")],
            };
            recorded.iter().flat_map(field).collect()
        }
        _ if recorded == today => Vec::new(),
        _ => vec![format!("{at} was {recorded} and is {today}")],
    }
}

/// Returns how the `output` of `command` breaks a script that relies on the recorded shape.
pub(crate) fn breaks(command: &str, output: &Value) -> Vec<String> {
    static ACCESS: Mutex<()> = Mutex::new(());
    let _access = ACCESS.lock().unwrap();

    // Ids and addresses differ from run to run.
    let words = command.split(' ').filter(|word| word.len() < 40 && !word.starts_with("http"));
    let command = words.collect::<Vec<_>>().join(" ");
    let text = std::fs::read_to_string(FILE).unwrap();
    let mut recorded: BTreeMap<_, _> = text.lines().filter_map(|it| it.split_once('\t')).collect();

    if std::env::var_os("GANGLION_REFERENCE").is_some() {
        let today = shape(output).to_string();
        recorded.insert(&command, &today);
        let lines = recorded.iter().map(|(command, shape)| format!("{command}\t{shape}\n"));
        std::fs::write(FILE, lines.collect::<String>()).unwrap();
        return Vec::new();
    }
    match recorded.get(command.as_str()) {
        Some(old) => differences(&format!("{command}: "), &old.parse().unwrap(), &shape(output)),
        None => vec![format!("{command}: record its shape with GANGLION_REFERENCE=1")],
    }
}
