//! `ganglion set-weights`: gives a validator the vector that it publishes.

mod input;

use std::fmt::Write as _;
use std::path::PathBuf;

use clap::Args;
use comfy_table::Cell;
use ganglion_base::exit::Failure;

use self::input::{parse_json, parse_pairs, read};
use crate::cli::common::api::ApiArgs;
use crate::cli::common::tables::Rows;
use crate::cli::{Global, output};

#[derive(Debug, Args)]
#[command(after_help = "\
The subnet's manifest must have `external = true` in [weights]. The node keeps the vector across
restarts, and publishes it in every epoch until it is replaced or expires. Only the ratios of the
values matter.

A file has {\"HOTKEY\": VALUE, ...}, or {\"uids\": [...], \"values\": [...], \"epoch\": N} with the epoch
of the metagraph that the uids are from. The list of values may also be called \"weights\".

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
    let stored = args.api.client(global)?.set_weights(&request)?;
    if global.json {
        return output::print_json(&output::tagged("ganglion/set-weights/1", stored));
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
    let first = stored.from_epoch;
    let last = stored.valid_until;
    output::print(&format!(
        "{text}The node publishes these weights from epoch {first} to {last}.\n"
    ))
}
