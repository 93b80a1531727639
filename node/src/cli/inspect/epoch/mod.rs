//! `ganglion epoch`: lists, shows and audits certified epochs.

pub(crate) mod audit;
pub(crate) mod prove;

use std::fmt::Write as _;

use clap::{Args, Subcommand};
use comfy_table::{Cell, Color};
use ganglion_api::competition::PayoutOutcome;
use ganglion_api::history::EpochCut;
use ganglion_api::types::{Amount, EpochDetail, EpochSummary};
use ganglion_api::{ApiError, Explanation};
use ganglion_base::exit::Failure;
use ganglion_base::units::show_time;
use ganglion_runtime::proofs::audit::ASK_AN_ARCHIVE;

use super::{marking, payout};
use crate::cli::common::api::{ApiArgs, short, with_hint};
use crate::cli::common::freshness::Freshness;
use crate::cli::common::tables::{Rows, share, short_hash, short_units, units, wrapped};
use crate::cli::{Global, output};

/// Inspect and audit certified epochs.
#[derive(Debug, Subcommand)]
pub(crate) enum EpochCommand {
    /// List recent epochs
    List(ListArgs),
    /// Show one epoch: its cut (block), its certificate and its rewards
    #[command(after_help = "\
Examples:
  ganglion epoch show               the latest epoch
  ganglion epoch show 12 --explain  explain how each reward was calculated")]
    Show(ShowArgs),
    /// Write a proof of one payment that anyone can check with `ganglion verify`
    #[command(after_help = "\
A proof links the payment to a block that the verifier trusts. By default that is an earlier block,
the checkpoint, and the proof grows with each epoch in between. With --at it is a later block, and
the proof stays small; the node fetches old data from an archive node if it needs to. --era uses
--at latest by default. With --anchor-rpc it is the last block that a trusted publisher has anchored
on that chain.

Examples:
  ganglion epoch prove 12 m1 > proof.json
  ganglion epoch prove 12 m1 --at latest > proof.json
  ganglion epoch prove 12 m1 --anchor-publisher 0xf39f... --anchor-rpc http://127.0.0.1:8545 \\
    --anchor-chain-id 31337 --anchor-contract 0x5fbd... > proof.json
  ganglion epoch prove 12 my-coldkey --era > proof.json
  ganglion epoch prove 12 m1 --from-checkpoint 8 --dir ~/.ganglion/nodes/v1 > proof.json")]
    Prove(Box<self::prove::ProveArgs>),
    /// Re-execute an epoch and compare every stage with the stored result
    #[command(after_help = "\
Examples:
  ganglion epoch replay 12                              on a running node, in the background
  ganglion epoch replay 12 --dir ~/.ganglion/nodes/v1   in this process, while the node is stopped")]
    Replay(audit::EpochArgs),
    /// Export an epoch's state and results, to compare them with `ganglion epoch diff`
    Export(audit::EpochArgs),
    /// Find the first stage and row in which an epoch differs from another node's
    #[command(after_help = "\
Examples:
  ganglion epoch diff 12 --with 10.0.0.2:7880
  ganglion epoch export 12 --api 10.0.0.2:7880 > theirs.json
  ganglion epoch diff 12 --with theirs.json --dir ~/.ganglion/nodes/v1")]
    Diff(audit::DiffArgs),
}

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// List in ascending order from this epoch instead of the most recent ones
    #[arg(long, value_name = "EPOCH")]
    from: Option<u64>,
    /// Number of epochs, 1 to 100
    #[arg(long, value_name = "COUNT", default_value_t = 20,
        value_parser = clap::value_parser!(u64).range(1..=100))]
    limit: u64,
}

#[derive(Debug, Args)]
pub(crate) struct ShowArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Epoch number [default: the latest]
    epoch: Option<u64>,
    /// Explain how each reward was calculated
    #[arg(long)]
    explain: bool,
}

pub(crate) fn run(global: &Global, command: EpochCommand) -> Result<(), Failure> {
    match command {
        EpochCommand::List(args) => list(global, &args),
        EpochCommand::Show(args) => show(global, &args),
        EpochCommand::Prove(args) => self::prove::run(global, &args),
        EpochCommand::Replay(args) => audit::replay(global, &args),
        EpochCommand::Export(args) => audit::export(global, &args),
        EpochCommand::Diff(args) => audit::diff(global, &args),
    }
}

fn list(global: &Global, args: &ListArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    let freshness = Freshness::of(&client);
    let epochs = client.epochs(args.from, Some(args.limit))?;
    if global.json {
        return freshness.print_json(&epochs);
    }

    let epochs = output::escaped(epochs)?;
    let mut rows = Rows::new(&[
        ">EPOCH",
        "CUT",
        "TIME",
        ">ROUND",
        ">SIGNERS",
        ">LISTS",
        ">ITEMS",
        ">PAID OUT",
        ">LATENCY",
        "",
    ]);
    for entry in &epochs {
        let latency = entry.latency_ms.map_or_default(|ms| format!("{ms} ms"));
        let missed = if entry.missed { Cell::new("missed").fg(Color::Red) } else { Cell::new("") };
        rows.add([
            Cell::new(entry.epoch),
            Cell::new(short_hash(&entry.cut)),
            Cell::new(show_time(entry.time)),
            Cell::new(entry.round),
            Cell::new(entry.signers),
            Cell::new(entry.lists),
            Cell::new(entry.items),
            Cell::new(short_units(paid_out(entry, &entry.payout))),
            Cell::new(latency),
            missed,
        ]);
    }

    let last = epochs.iter().map(|entry| entry.epoch).max();
    let oldest = args.from.or(last.map(|last| last.saturating_sub(args.limit - 1))).unwrap_or(0);
    let first_stored = client.node()?.first_epoch;
    let mut text = rows.render();
    if oldest.max(1) < first_stored {
        let _ = writeln!(
            text,
            "This node keeps no results before epoch {first_stored}, and lists none."
        );
    }
    let first = oldest.max(first_stored);
    let listed = epochs.iter().filter(|entry| entry.epoch >= first).count() as u64;
    if last.is_some_and(|last| last >= first.saturating_add(listed)) {
        text.push_str(
            "Epochs without a result on this node are left out, such as those that snapshot sync \
             skipped.\n",
        );
    }
    freshness.print(&text)
}

fn show(global: &Global, args: &ShowArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    // Only the default epoch needs a staleness warning, because a certified epoch never changes.
    let freshness = args.epoch.map_or_else(|| Freshness::of(&client), |_| Freshness::default());
    let epoch = match args.epoch {
        Some(epoch) => epoch,
        None => client.status()?.epoch,
    };
    let freshness = freshness.at(epoch);
    if args.explain {
        let explanation = client.explain_epoch(epoch).map_err(epoch_failure)?;
        if global.json {
            return freshness.print_json(&explanation);
        }
        return freshness.print(&explanation_text(&output::escaped(explanation)?));
    }
    match client.epoch(epoch) {
        Ok(detail) if global.json => freshness.print_json(&detail),
        Ok(detail) => freshness.print(&detail_text(&output::escaped(detail)?)),
        Err(error) if !global.json && error.status() == Some(410) => {
            freshness.print(&cut_text(&output::escaped(client.epoch_cut(epoch)?)?))
        }
        Err(error) => Err(epoch_failure(error)),
    }
}

/// Adds the hint that fits a failed request about one epoch.
fn epoch_failure(error: ApiError) -> Failure {
    match error.status() {
        Some(410) => with_hint(error, 410, ASK_AN_ARCHIVE),
        _ => with_hint(error, 404, "List the epochs with `ganglion epoch list`."),
    }
}

/// Formats an epoch for which the node has only the cut, not the result.
fn cut_text(cut: &EpochCut) -> String {
    let lines = [
        ("epoch", cut.epoch.to_string()),
        ("cut", cut.cut.clone()),
        ("after", cut.prev.clone()),
        ("result root", cut.result_root.clone()),
        ("state root", cut.state_root.clone()),
        ("time", show_time(cut.time)),
        ("certificate", format!("{} signers", cut.signed_by.len())),
        ("paid out", "unknown: this node does not keep the result; ask an archive node".into()),
    ];
    lines.map(|(name, value)| format!("{name:12} {value}\n")).concat()
}

/// Returns the emission without the pay that was burned.
fn paid_out(epoch: &EpochSummary, outcome: &PayoutOutcome) -> Amount {
    Amount(epoch.emitted_rao.0.saturating_sub(outcome.burned_pay_rao.unwrap_or_default().0))
}

fn explanation_text(explanation: &Explanation) -> String {
    let rows = explanation.rows.iter().map(|row| &row.text);
    let mut text = String::new();
    for paragraph in explanation.summary.iter().chain(rows) {
        text.push_str(&wrapped(paragraph));
        text.push('\n');
    }
    text
}

fn detail_text(report: &EpochDetail) -> String {
    let head = &report.summary;
    let mut text = String::new();
    let mut line = |name: &str, value: String| {
        let _ = writeln!(text, "{name:12} {value}");
    };
    line("epoch", head.epoch.to_string());
    line("cut", head.cut.clone());
    line("after", head.prev.clone());
    line("result root", head.result_root.clone());
    line("state root", head.state_root.clone());
    line("time", show_time(head.time));

    let latency = head.latency_ms.map_or_default(|ms| format!(", {ms} ms after the deadline"));
    let missed = if head.missed { ", MISSED: too late" } else { "" };
    line("decided", format!("in voting round {}{latency}{missed}", head.round));
    let signed = units(head.signed_rao);
    let when = if report.summary.gaps.signed_stake_is_todays { " today" } else { "" };
    line("certificate", format!("{} signers with {signed} units of stake{when}", head.signers));

    let kinds: Vec<String> =
        report.item_kinds.iter().map(|(kind, count)| format!("{count} {kind}")).collect();
    let kinds = if !report.items_kept {
        format!("{}, no longer kept by this node", head.items)
    } else if kinds.is_empty() {
        "none".into()
    } else {
        kinds.join(", ")
    };
    line("items", format!("{kinds}; named by {} lists", head.lists));
    line("paid out", format!("{} units", units(paid_out(head, &report.summary.payout))));
    for (name, value) in payout::lines(&report.summary.payout, &report.summary.tracks) {
        line(name, value);
    }

    if !report.rows.is_empty() {
        let _ = write!(text, "\n{}", rewards_text(report));
    }
    if !report.operations.is_empty() {
        let mut rows = Rows::new(&["OPERATION", "BY", "OUTCOME"]);
        for op in &report.operations {
            let cells = [op.operation.clone(), short(&op.signer), op.outcome.clone()];
            rows.add(cells.map(Cell::new));
        }
        let _ = write!(text, "\n{}", rows.render());
    }
    text
}

fn rewards_text(report: &EpochDetail) -> String {
    let results = &report.rows;
    let standings = report.summary.payout.standings;
    let marked: Vec<_> =
        results.iter().filter_map(|row| Some((row.uid, row.marking.as_ref()?))).collect();
    let has_factors = !marked.is_empty();
    let mut headers = vec![">UID", "HOTKEY", ">CONSENSUS", ">TRUST", ">INCENTIVE", ">DIVIDENDS"];
    headers.extend(has_factors.then_some(">FACTOR"));
    headers.push(">PAID");
    headers.extend(standings.map(|_| "STANDING"));
    let mut rows = Rows::new(&headers);
    for row in results {
        let mut cells = vec![Cell::new(row.uid), Cell::new(short(&row.hotkey))];
        let shares = [row.consensus, row.validator_trust, row.incentive, row.dividends];
        cells.extend(shares.map(share).map(Cell::new));
        cells.extend(has_factors.then(|| marking::factor_cell(row.marking.as_ref())));
        cells.push(Cell::new(short_units(row.paid_rao)));
        cells.extend(
            standings.map(|all| payout::standing_cell(all, &report.summary.tracks, row.uid)),
        );
        rows.add(cells);
    }
    [rows.render(), marking::measures(&marked), marking::notes(&marked)].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paragraphs_are_wrapped_at_words() {
        let text = wrapped(&"word ".repeat(50));
        assert!(text.lines().count() > 2);
        assert!(text.lines().all(|line| line.chars().count() <= 100), "{text}");
        assert!(text.lines().skip(1).all(|line| line.starts_with("  word")), "{text}");
        assert_eq!(text.split_whitespace().count(), 50);
    }
}
