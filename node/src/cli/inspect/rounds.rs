//! `ganglion rounds`: shows a miner's or validator's recent task rounds.

use std::fmt::Write as _;

use clap::Args;
use comfy_table::Cell;

use crate::api::rounds::{RoundReport, Rounds, ValidatorRound};
use crate::cli::common::api::{ApiArgs, Rows, short};
use crate::cli::exit::Failure;
use crate::cli::{Global, output};

/// Show this node's recent task rounds.
#[derive(Debug, Args)]
#[command(after_help = "\
A miner's node shows the outcome of its tasks; a validator's shows each miner's answers and score.
The node keeps its last 32 rounds, until it is restarted.

Examples:
  ganglion rounds
  ganglion rounds --limit 32 --json")]
pub(crate) struct RoundsArgs {
    /// How many rounds to show, newest first
    #[arg(long, value_name = "COUNT", default_value_t = 5,
        value_parser = clap::value_parser!(u32).range(1..))]
    limit: u32,
    #[command(flatten)]
    api: ApiArgs,
}

pub(crate) fn run(global: &Global, args: &RoundsArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    let value = client.get_value(&format!("/v1/rounds?limit={}", args.limit))?;
    if global.json {
        return output::print_json(&value);
    }
    output::print(&text(&client.typed(output::escaped(value))?))
}

fn text(rounds: &Rounds) -> String {
    let mut text = String::new();
    if let Some(problem) = &rounds.problem {
        let _ = writeln!(text, "Now: {}.\n", problem.message);
    }
    if rounds.rounds.is_empty() && rounds.problem.is_none() {
        text.push_str("No rounds yet. Only a miner's or a validator's node takes part in them.\n");
    }
    for round in &rounds.rounds {
        let running = if round.finished { "" } else { " (running)" };
        let _ = writeln!(text, "Epoch {}{running}: {}", round.epoch, round.summary);
        for problem in &round.problems {
            let _ = writeln!(text, "  {}: {}.", problem.cause, problem.message);
        }
    }
    let asked = |round: &&RoundReport| round.validator.as_ref().is_some_and(|one| one.tasks > 0);
    if let Some(round) = rounds.rounds.iter().filter(asked).find(|round| round.finished)
        && let Some(validator) = &round.validator
    {
        let _ = write!(text, "\nMiners in epoch {}:\n{}", round.epoch, miners(validator));
    }
    text
}

fn miners(round: &ValidatorRound) -> String {
    let mut rows = Rows::new(&[">UID", "MINER", ">ANSWERED", ">SCORE", ">SERVICE", "PROBLEM"]);
    for miner in &round.miners {
        rows.add([
            Cell::new(miner.uid),
            Cell::new(short(&miner.hotkey)),
            Cell::new(format!("{} of {}", miner.answered, round.tasks)),
            Cell::new(miner.score.map_or_else(|| "-".into(), |score| format!("{score:.3}"))),
            Cell::new(miner.service.map_or_else(|| "-".into(), |factor| format!("{factor:.2}"))),
            Cell::new(miner.problem.as_deref().unwrap_or_default()),
        ]);
    }
    rows.render()
}
