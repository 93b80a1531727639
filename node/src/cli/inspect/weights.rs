//! `ganglion weights`: shows the validators' weight vectors in an epoch.

use clap::Args;
use comfy_table::Cell;
use ganglion_api::types::{EpochDetail, WeightsRow};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use serde::Serialize;

use crate::cli::common::api::{ApiArgs, short, with_hint};
use crate::cli::common::freshness::Freshness;
use crate::cli::common::tables::{Rows, share};
use crate::cli::{Global, output};

/// Show the weights used in an epoch, normalized per validator.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  ganglion weights
  ganglion weights --uid 0 --epoch 12")]
pub(crate) struct WeightsArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Show only this validator's weights
    #[arg(long, value_name = "UID")]
    uid: Option<u16>,
    /// Epoch number [default: the latest]
    #[arg(long, value_name = "EPOCH")]
    epoch: Option<u64>,
}

#[derive(Serialize)]
struct Report<'a> {
    epoch: u64,
    weights: Vec<&'a WeightsRow>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    weights_unknown: Vec<u16>,
}

pub(crate) fn run(global: &Global, args: &WeightsArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    // Only the default epoch needs a staleness warning, because a certified epoch never changes.
    let freshness =
        if args.epoch.is_none() { Freshness::of(&client) } else { Freshness::default() };
    let epoch = match args.epoch {
        Some(epoch) => epoch,
        None => client.status()?.epoch,
    };
    let freshness = freshness.at(epoch);

    let pruned = || {
        let message = format!("the weights of epoch {epoch} are no longer kept by this node");
        Failure::input(Code::WEIGHTS_PRUNED, message)
    };
    let report = client.epoch(epoch);
    let detail: EpochDetail = report.map_err(|error| match error.status() {
        Some(410) => pruned(),
        _ => with_hint(error, 404, "List the epochs with `ganglion epoch list`."),
    })?;
    if !detail.items_kept {
        return Err(pruned());
    }

    let mut unknown = detail.summary.gaps.weights_unknown;
    unknown.retain(|unknown| args.uid.is_none_or(|uid| uid == *unknown));
    let wanted = |row: &&WeightsRow| args.uid.is_none_or(|uid| row.uid == uid);
    let rows: Vec<&WeightsRow> = detail.weights.iter().filter(wanted).collect();
    if global.json {
        let report = Report { epoch, weights: rows, weights_unknown: unknown };
        return freshness.print_json(&output::tagged("ganglion/weights/1", report));
    }

    if rows.is_empty() && unknown.is_empty() {
        let uid_suffix = args.uid.map_or_default(|uid| format!(" of uid {uid}"));
        freshness.warn();
        output::note(&format!("No weights{uid_suffix} counted in epoch {epoch}."));
        return Ok(());
    }
    let mut text = format!("Epoch {epoch}\n\n");
    if !rows.is_empty() {
        text += &table(&rows);
    }
    for uid in unknown {
        text +=
            &format!("Weights of uid {uid} counted too, but are too old for this node to find.\n");
    }
    freshness.print(&text)
}

/// Renders the weights with one row per miner and one column per validator.
fn table(rows: &[&WeightsRow]) -> String {
    let headers: Vec<String> = rows.iter().map(|row| format!(">uid {}", row.uid)).collect();
    let headers = std::iter::once(">ON UID").chain(headers.iter().map(String::as_str));
    let mut table = Rows::new(&headers.collect::<Vec<_>>());
    table.add(
        std::iter::once(Cell::new("")).chain(rows.iter().map(|r| Cell::new(short(&r.hotkey)))),
    );
    let mut targets: Vec<u16> =
        rows.iter().flat_map(|row| row.weights.iter().map(|w| w.0)).collect();
    targets.sort_unstable();
    targets.dedup();
    for target in targets {
        let shares = rows.iter().map(|row| Cell::new(share_of(row, target)));
        table.add(std::iter::once(Cell::new(target)).chain(shares));
    }
    table.render()
}

fn share_of(row: &WeightsRow, target: u16) -> String {
    let all: u64 = row.weights.iter().map(|(_, weight)| u64::from(*weight)).sum();
    let weight = row.weights.iter().find(|(uid, _)| *uid == target);
    let Some((_, weight)) = weight else { return "-".into() };
    let part = u64::from(*weight) * u64::from(u16::MAX) / all.max(1);
    share(u16::try_from(part).unwrap_or(u16::MAX))
}
