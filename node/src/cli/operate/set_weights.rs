//! `ganglion set-weights`: gives a validator the vector that it publishes.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use clap::Args;
use comfy_table::Cell;
use ganglion_api::own_weights::{OwnWeights, SetWeights};
use serde_json::{Value, json};

use crate::cli::common::api::{ApiArgs, Rows};
use crate::cli::exit::Failure;
use crate::cli::{Global, output};
use crate::diagnostics::Code;

/// Above what a vector of 4,096 hotkeys takes.
const FILE_BYTES: u64 = 1 << 20;

#[derive(Debug, Args)]
#[command(after_help = "\
The subnet's manifest must have `external = true` in [weights]. The node keeps the vector across
restarts, and publishes it in every epoch until it is replaced or expires. Any scale will do.

A file has {\"HOTKEY\": VALUE, ...}, or {\"uids\": [...], \"values\": [...], \"epoch\": N} with the epoch
of the metagraph that the uids are from.

Examples:
  ganglion set-weights 5GoNkf6WdbxCFnPdAnYYQyCjAKPJgLNxXwPjwTh6DGg6gN3E=0.7 5DbKjhNLpq...=0.3
  python3 score.py | ganglion set-weights --file - --valid-for 360")]
pub(crate) struct SetWeightsArgs {
    /// A participant's hotkey, or the hotkey linked to it, and its weight
    #[arg(value_name = "HOTKEY=VALUE", required_unless_present = "file", conflicts_with = "file")]
    weights: Vec<String>,
    /// JSON file with the vector; - is standard input
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Epochs after the current one in which it is still published [default: those of 24 hours]
    #[arg(long, value_name = "EPOCHS")]
    valid_for: Option<u64>,
    #[command(flatten)]
    api: ApiArgs,
}

pub(crate) fn run(global: &Global, args: &SetWeightsArgs) -> Result<(), Failure> {
    let mut request = match &args.file {
        Some(path) => parse_json(&read(path)?)?,
        None => parse_pairs(&args.weights)?,
    };
    request.valid_for = args.valid_for.or(request.valid_for);
    let stored: OwnWeights = args.api.client(global)?.post("/v1/weights", &request, None)?;
    if global.json {
        let mut value = json!(stored);
        value["schema"] = "ganglion/set-weights/1".into();
        return output::print_json(&value);
    }
    let total: f64 = stored.entries.iter().map(|entry| f64::from(entry.value)).sum();
    let mut table = Rows::new(&[">UID", "HOTKEY", ">SHARE"]);
    for entry in &stored.entries {
        let share = format!("{:.2} %", f64::from(entry.value) * 100.0 / total);
        table.add([Cell::new(entry.uid), Cell::new(&entry.hotkey), Cell::new(share)]);
    }
    let mut text = table.render();
    for entry in &stored.dropped {
        let _ = writeln!(text, "Left out uid {}: {}.", entry.uid, entry.reason);
    }
    let (first, last) = (stored.from_epoch, stored.valid_until);
    output::print(&format!(
        "{text}The node publishes these weights from epoch {first} to {last}.\n"
    ))
}

fn invalid(message: impl Into<String>) -> Failure {
    Failure::input(Code::WEIGHTS_INVALID, message.into())
}

fn by_hotkey(weights: BTreeMap<String, Option<f64>>) -> SetWeights {
    let mut request = SetWeights::default();
    request.weights = Some(weights);
    request
}

fn parse_pairs(pairs: &[String]) -> Result<SetWeights, Failure> {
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

fn read(path: &Path) -> Result<String, Failure> {
    let mut text = String::new();
    let read = match path.to_str() {
        Some("-") => io::stdin().take(FILE_BYTES + 1).read_to_string(&mut text),
        _ => std::fs::File::open(path)
            .and_then(|file| file.take(FILE_BYTES + 1).read_to_string(&mut text)),
    };
    match read {
        Ok(bytes) if bytes as u64 <= FILE_BYTES => Ok(text),
        Ok(_) => Err(invalid(format!("{} is larger than 1 MiB", path.display()))),
        Err(error) => Err(invalid(format!("cannot read {}: {error}", path.display()))),
    }
}

/// Reads the body of a request, or only its table of hotkeys.
fn parse_json(text: &str) -> Result<SetWeights, Failure> {
    let refuse = |error: serde_json::Error| {
        let has_nan = text.contains("NaN") || text.contains("Infinity");
        let cause = if has_nan { "; a weight cannot be NaN or infinite" } else { "" };
        invalid(format!("invalid vector: {error}{cause}"))
    };
    let value: Value = serde_json::from_str(text.trim_start_matches('\u{feff}')).map_err(refuse)?;
    if ["weights", "uids", "values"].iter().any(|field| value.get(field).is_some()) {
        serde_json::from_value(value).map_err(refuse)
    } else {
        serde_json::from_value(value).map(by_hotkey).map_err(refuse)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_forms_give_one_request_and_errors_name_their_cause() {
        let expected = parse_pairs(&["a=0.5".into()]).unwrap();
        for text in [r#"{"a": 0.5}"#, "\u{feff}{\"weights\": {\"a\": 0.5}}\r\n"] {
            assert_eq!(parse_json(text).unwrap(), expected);
        }
        for (failure, cause) in [
            (parse_json(r#"{"a": NaN}"#), "cannot be NaN"),
            (parse_json(r#"{"uids": [1], "value": [1]}"#), "unknown field `value`"),
            (parse_pairs(&["a=0,5".into()]), "is not HOTKEY=NUMBER"),
            (parse_pairs(&["a=1".into(), "a=2".into()]), "given twice"),
        ] {
            let text = failure.unwrap_err().render();
            assert!(text.contains(cause), "{text}");
        }
    }
}
