//! `ganglion subnet parameters` and `revisions`: the current parameters and pending revisions.

use std::fmt::Write as _;

use clap::Args;
use comfy_table::Cell;
use ganglion_api::TrackRule;
use ganglion_api::types::{InForce, RevisionRow, Revisions};
use ganglion_base::exit::Failure;

use crate::cli::common::api::{ApiArgs, short};
use crate::cli::common::clock::EpochClock;
use crate::cli::common::freshness::Freshness;
use crate::cli::common::tables::{Rows, units};
use crate::cli::steps::subnet::fields::with_duration;
use crate::cli::steps::subnet::tracks;
use crate::cli::steps::voting::revisions::{self, changes, support};
use crate::cli::steps::voting::task_params;
use crate::cli::steps::voting::voter::{NEEDS_NEW_LAUNCH, may_be_stuck};
use crate::cli::{Global, output};

/// Show a running subnet's parameters.
#[derive(Debug, Args)]
pub(crate) struct ParametersArgs {
    /// Show only parameters that have changed since genesis
    #[arg(long)]
    changed: bool,
    #[command(flatten)]
    api: ApiArgs,
}

/// Show pending revisions.
#[derive(Debug, Args)]
pub(crate) struct RevisionsArgs {
    #[command(flatten)]
    api: ApiArgs,
}

pub(crate) fn parameters(global: &Global, args: &ParametersArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    Freshness::of(&client).warn();
    let tracks = tracks::in_force(&client)?;
    if global.json {
        let tracks = tracks.0.iter().map(TrackRule::from).collect();
        let report = Parameters { in_force: client.parameters()?, tracks };
        return output::print_json(&output::tagged("ganglion/parameters/1", report));
    }
    let report = client.parameters()?;
    let mut rows = Rows::new(&["NAME", ">VALUE", "UNIT", "CHANGED BY", ">AT GENESIS"]);
    let shown = |row: &&ganglion_api::types::ParameterRow| !args.changed || row.text != row.genesis;
    for row in report.parameters.iter().filter(shown) {
        let genesis = if row.text == row.genesis { "" } else { &row.genesis };
        let unit = with_duration(&row.unit, report.duration_ms(row.number));
        rows.add(
            [&row.name, &row.text, &unit, &row.class.to_string()]
                .map(Cell::new)
                .into_iter()
                .chain([Cell::new(genesis)]),
        );
    }
    let task = task_params::section(&report, args.changed)? + &tracks::section(&tracks, "in force");
    output::print(&format!("In force in epoch {}\n\n{}{task}", report.epoch, rows.render()))
}

pub(crate) fn revisions(global: &Global, args: &RevisionsArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    Freshness::of(&client).warn();
    let exact = client.revisions()?;
    if global.json {
        return output::print_json(&output::tagged("ganglion/revisions/1", exact));
    }
    let report = output::escaped(exact.clone())?;
    let clock = EpochClock::now(&client)?;

    let mut text = String::new();
    for (revision, row) in report.revisions.iter().zip(&exact.revisions) {
        let changes = match tracks::pending(&client, &exact, row.id)? {
            Some(table) if row.task_params.is_some() => {
                format!("{}  and tracks\n{table}", changes(&client, row)?)
            }
            Some(table) => format!("tracks\n{table}"),
            None => changes(&client, row)?,
        };
        let _ = write!(text, "revision {}  {changes}", revision.id);
        describe(&mut text, revision, &report, clock);
    }
    if report.revisions.is_empty() {
        text.push_str("No revisions are pending.\n");
    }
    if let Some(last) = &report.last_upgrade {
        let _ = writeln!(text, "{}", revisions::last_upgrade(last, clock));
    }

    let owner = report.owner.as_ref().map_or_else(
        || "The subnet has no owner".to_owned(),
        |owner| format!("The owner is {owner}"),
    );
    let _ = writeln!(
        text,
        "\n{owner}. The committee decides with {} of its {} units:",
        units(report.needed_rao),
        units(report.committee_rao)
    );
    text.push_str(&voters(&report));
    if may_be_stuck(&report) {
        let _ = writeln!(text, "\n{NEEDS_NEW_LAUNCH}");
    }
    output::print(&text)
}

fn voters(report: &Revisions) -> String {
    if report.hotkey_voters.is_empty() {
        let mut rows = Rows::new(&["COLDKEY", ">STAKE"]);
        for voter in &report.approvers {
            rows.add([Cell::new(&voter.coldkey), Cell::new(units(voter.stake_rao))]);
        }
        return rows.render();
    }
    let mut rows = Rows::new(&["NODE KEY", "COLDKEY", ">STAKE"]);
    for voter in &report.hotkey_voters {
        rows.add([&voter.hotkey, &short(&voter.coldkey), &units(voter.stake_rao)].map(Cell::new));
    }
    rows.render()
}

#[derive(serde::Serialize)]
struct Parameters {
    #[serde(flatten)]
    in_force: InForce,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tracks: Vec<TrackRule>,
}

fn describe(text: &mut String, revision: &RevisionRow, report: &Revisions, clock: EpochClock) {
    let proposer = short(&revision.proposer);
    let _ = writeln!(text, "  proposed   by {proposer} in epoch {}", revision.proposed_at);
    if let Some(epoch) = revision.decided_at {
        let _ = writeln!(text, "  decided    in epoch {epoch}");
        let _ = writeln!(text, "  effective  from {}", clock.from(revision.effective));
        return;
    }

    // The delay counts from the approval, which the open epoch brings at the earliest.
    let earliest = revision.effective.max(report.epoch.saturating_add(report.revision_delay));
    let _ = writeln!(text, "  effective  epoch {earliest} at the earliest");
    let _ = writeln!(text, "  pending    it {}", support(revision.support_rao, report));
    let approvals: Vec<_> = if report.hotkey_voters.is_empty() {
        revision.approvals.iter().map(|by| (&by.coldkey, by.stake_rao)).collect()
    } else {
        let approving = report.hotkey_voters.iter().filter(|by| by.approves.contains(&revision.id));
        approving.map(|by| (&by.hotkey, by.stake_rao)).collect()
    };
    for (key, stake) in approvals {
        let _ = writeln!(text, "             {key} with {} units", units(stake));
    }
    let _ = writeln!(text, "  expires    at the end of {}", clock.end_of(revision.lapses_at));
}
