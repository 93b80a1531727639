//! `ganglion metagraph`: shows every participant's stake, scores and rewards.

use clap::Args;
use comfy_table::{Cell, Color};
use ganglion_api::states::NodeRole;
use ganglion_api::types::{Metagraph, MetagraphRow};
use ganglion_base::exit::Failure;

use super::{marking, payout};
use crate::cli::common::api::{ApiArgs, short};
use crate::cli::common::freshness::Freshness;
use crate::cli::common::tables::{Rows, share, short_hash, short_units};
use crate::cli::steps::signing::describe::percent;
use crate::cli::steps::subnet::external;
use crate::cli::{Global, output};

/// Index of the optional name column, which follows the hotkey.
const NAME_COLUMN: usize = 3;

/// Show all participants and their rewards in the last epoch.
#[derive(Debug, Args)]
#[command(after_help = "\
Amounts are in units; consensus, trust, incentive and dividends are Yuma's fractions from 0 to 1.
A * after the permit marks a validator that set no weights within the activity cutoff. STAKE is its
total stake, DELEGATED the part from delegators, and TAKE the owner's commission on their rewards.
With cross-marking, FACTOR multiplies the dividends, unless it is in parentheses. Under the leader
rule, pay follows STANDING rather than incentive; see `ganglion leaderboard`. With tracks, RANK is
within the miner's TRACK, and each track is paid its share. A name is the record `name`: anyone can
choose any, so only the hotkey identifies a participant. LINKED is the Bittensor hotkey that the key
in HOTKEY acts for; see `ganglion link`.

Examples:
  ganglion metagraph
  ganglion metagraph --long --api http://127.0.0.1:7881")]
pub(crate) struct MetagraphArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Show full addresses, coldkeys, delegation and immunity
    #[arg(long)]
    long: bool,
}

pub(crate) fn run(global: &Global, args: &MetagraphArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    let freshness = Freshness::of(&client);
    let graph = client.metagraph()?;
    if global.json {
        return freshness.print_json(&graph);
    }
    let graph = output::escaped(graph)?;
    freshness.at(graph.epoch).print(&(text(&graph, args.long) + external::units_note(&client)))
}

fn text(report: &Metagraph, long: bool) -> String {
    let standings = report.payout.standings;
    let marked: Vec<_> =
        report.rows.iter().filter_map(|row| Some((row.uid, row.marking.as_ref()?))).collect();
    let has_factors = !marked.is_empty();
    let has_names = !report.names.is_empty();
    let has_tracks = !report.miner_tracks.is_empty();
    let has_links = !report.links.is_empty();

    let mut headers = vec![">UID", "ROLE", "HOTKEY"];
    headers.extend(has_names.then_some("SELF-DECLARED NAME"));
    headers.extend(long.then_some("COLDKEY"));
    headers.extend([">STAKE", "PERMIT", ">CONSENSUS", ">TRUST", ">INCENTIVE", ">DIVIDENDS"]);
    headers.extend(has_factors.then_some(">FACTOR"));
    headers.extend([">PAID", ">RANK", ">UPDATED"]);
    if long {
        headers.extend([">DELEGATED", ">TAKE", ">IMMUNE UNTIL"]);
    }
    headers.extend(has_tracks.then_some("TRACK"));
    headers.extend(standings.is_some().then_some("STANDING"));
    headers.extend(has_links.then_some("LINKED"));

    let mut rows = Rows::new(&headers);
    for row in &report.rows {
        let mut cells = cells(report.epoch, row, long, has_factors);
        if has_names {
            let name = report.names.iter().find(|name| name.uid == row.uid);
            cells.insert(NAME_COLUMN, Cell::new(name.map_or("", |shown| &shown.name)));
        }
        if has_tracks {
            let miner = report.miner_tracks.iter().find(|miner| miner.uid == row.uid);
            cells.push(Cell::new(miner.map_or("", |miner| &miner.track)));
        }
        if let Some(standings) = standings {
            cells.push(payout::standing_cell(standings, &report.tracks, row.uid));
        }
        if has_links {
            cells.push(match report.links.iter().find(|link| link.uid == row.uid) {
                Some(link) if long => Cell::new(&link.hotkey),
                Some(link) => Cell::new(short(&link.hotkey)),
                None => Cell::new(""),
            });
        }
        rows.add(cells);
    }

    let cut = short_hash(&report.cut);
    let notes = marking::notes(&marked);
    let lines = payout::lines(&report.payout, &report.tracks).into_iter();
    let lines: String = lines.map(|(name, value)| format!("{name:12} {value}\n")).collect();
    format!("After epoch {}, cut {cut}\n{lines}\n{}{notes}", report.epoch, rows.render())
}

fn cells(epoch: u64, row: &MetagraphRow, long: bool, has_factors: bool) -> Vec<Cell> {
    let hotkey = if long { row.hotkey.clone() } else { short(&row.hotkey) };
    let is_validator = row.role == NodeRole::Validator;
    let permit = match (row.permit, row.active) {
        (true, true) => "yes",
        (true, false) => "yes*",
        (false, _) if is_validator => "no",
        (false, _) => "",
    };
    let paid = Cell::new(short_units(row.paid_rao));
    let paid = if row.paid_rao.0 > 0 { paid.fg(Color::Green) } else { paid };

    let mut cells = vec![Cell::new(row.uid), Cell::new(&row.role), Cell::new(hotkey)];
    if long {
        cells.push(Cell::new(&row.coldkey));
    }
    let validator_cell = |text: String| Cell::new(if is_validator { text } else { String::new() });
    cells.extend([
        validator_cell(short_units(row.stake_rao)),
        Cell::new(permit),
        Cell::new(share(row.consensus)),
        validator_cell(share(row.validator_trust)),
        Cell::new(share(row.incentive)),
        validator_cell(share(row.dividends)),
    ]);
    cells.extend(has_factors.then(|| marking::factor_cell(row.marking.as_ref())));
    cells.extend([
        paid,
        Cell::new(row.rank.map_or_default(|rank| rank.to_string())),
        validator_cell(match epoch.saturating_sub(row.last_update) {
            0 => "now".into(),
            ago => format!("-{ago}"),
        }),
    ]);
    if long {
        let immune =
            if row.immune_until > epoch { row.immune_until.to_string() } else { String::new() };
        cells.extend([
            validator_cell(short_units(row.delegated_rao)),
            validator_cell(percent(row.take)),
            Cell::new(immune),
        ]);
    }
    cells
}
