//! `ganglion earnings`: a statement of a period's certified pay, by coldkey.

mod render;
mod source;
mod statement;
mod time;

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_time;
use ganglion_types::Rao;

use self::source::Source;
use self::statement::Statement;
use self::time::Bound;
use super::epoch::audit::SourceArgs;
use crate::cli::common::freshness::Freshness;
use crate::cli::{Global, output};

/// Total a period's pay by coldkey, and divide a sponsor's prize.
#[derive(Debug, Args)]
#[command(after_help = "\
An epoch counts if its certified time is at or after --from, and before --to. Start each period at
the end of the last, and every epoch counts once. The node must have all of the period's results.
With --eras it needs none of them, and an era counts in full if its last epoch is in the period.

--from-submission is for a prize that began under rules 5. There, an entry that is submitted on
Monday and wins on Thursday gets the prize from Monday on. An epoch's prize is therefore unsettled,
and listed apart, until every entry submitted by then has won, lost or left. If you repeat the
command with the same two times, totals never fall. Entries under rules 6 are paid from their win.

TIME is a date, which means 00:00, a date and time, a Unix time, or an age such as 7d or 12h.
It is in UTC unless it has an offset.

Examples:
  ganglion earnings --from 24h
  ganglion earnings --from 2026-01-01 --to 2026-02-01 --pool 5000 --eras
  ganglion earnings --from 2026-01-01 --to 2026-02-01 --pool 5000 --payees
  ganglion earnings --from genesis --dir ~/.ganglion/nodes/default/parent-386d1aa7f029
  ganglion earnings --from 2026-01-05T09:00+01:00 --to 2026-01-12T09:00+01:00 --csv")]
pub(crate) struct EarningsArgs {
    /// Start of the period, or `genesis`
    #[arg(long, value_name = "TIME", value_parser = Bound::start)]
    from: Bound,
    /// End of the period, which is excluded; `now` is just after the node's last certified epoch
    #[arg(long, value_name = "TIME", value_parser = Bound::end, default_value = "now")]
    to: Bound,
    /// Prize to divide, in any currency: an equal part per epoch, split by the miners' pay
    #[arg(long, value_name = "AMOUNT")]
    pool: Option<Rao>,
    /// Pay each winner that entered under rules 5 from its submission, and not from its win. Needs
    /// a competition that pays only the leader
    #[arg(long, requires = "pool", conflicts_with = "eras")]
    from_submission: bool,
    /// Round the period to whole eras (up to 4,096 epochs each), whose totals no node deletes.
    /// Needs rules 3 or later
    #[arg(long)]
    eras: bool,
    /// Print one line of CSV per coldkey, and the summary on standard error
    #[arg(long)]
    csv: bool,
    /// Leave out display names, the only part of a statement that can change later
    #[arg(long)]
    no_names: bool,
    /// Add the EVM account that each coldkey last chose for prizes, or chose for this chain id
    #[arg(long, value_name = "CHAIN", num_args = 0..=1, default_missing_value = "0")]
    payees: Option<u64>,
    #[command(flatten)]
    source: SourceArgs,
}

pub(crate) fn run(global: &Global, args: &EarningsArgs) -> Result<(), Failure> {
    if args.csv && global.json {
        return Err(Failure::input(Code::USAGE, "--csv cannot be used with --json"));
    }
    if let Some((from, to)) = args.from.0.zip(args.to.0).filter(|(from, to)| from >= to) {
        let message = format!("--to {} is not after --from {}", show_time(to), show_time(from));
        let hint = "Choose a later --to. It is excluded, so one day ends at the next day's date.";
        return Err(Failure::input(Code::USAGE, message).with_hint(hint));
    }
    let source = Source::open(global, args)?;
    // With an explicit end, the node returns the complete period or an error, so staleness does not
    // matter.
    let freshness = match &source {
        Source::Node(client) if args.to.0.is_none() => Freshness::of(client),
        _ => Freshness::default(),
    };
    let statement = Statement::fetch(&source, args)?;
    if global.json {
        freshness.print_json(&render::json(&statement))?;
    } else if args.csv {
        freshness.warn();
        output::print(&render::csv(&statement))?;
        output::note(&render::summary(&statement));
    } else {
        let summary = render::summary(&statement);
        let table = render::table(&statement);
        freshness.print(&format!("{summary}\n\n{table}"))?;
    }
    for warning in render::warnings(&statement) {
        output::note(&format!("warning: {warning}"));
    }
    Ok(())
}
