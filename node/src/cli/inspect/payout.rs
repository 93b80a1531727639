//! Shows the leader, its challenger and burned pay in `metagraph`, `epoch show` and `verify`.

use comfy_table::{Cell, Color};

use crate::api::competition::{PayoutOutcome, Standings};
use crate::cli::common::api::units;

/// Returns labelled lines for burned pay, the leader and the challenger. Empty without `[payout]`.
pub(super) fn lines(outcome: &PayoutOutcome) -> Vec<(&'static str, String)> {
    let mut lines = Vec::new();
    if let Some(burned) = outcome.burned_pay_rao {
        lines.push(("burned", format!("{} units of the miners' pay", units(burned))));
    }
    if let Some(standings) = outcome.standings {
        lines.push(("leader", standings.leader_text()));
        lines.push(("challenger", standings.challenger_text()));
        if !standings.counted {
            lines.push(("not counted", NOT_COUNTED.into()));
        }
    }
    lines
}

pub(super) const NOT_COUNTED: &str = "half of the stake or more brought no new evaluation";

/// Returns the cell of the column STANDING.
pub(super) fn standing_cell(standings: &Standings, uid: u16) -> Cell {
    match (standings.leader, standings.challenger) {
        (Some(leader), _) if leader.uid == uid => Cell::new("leader").fg(Color::Green),
        (_, Some(challenger)) if challenger.uid == uid => Cell::new("challenger"),
        _ => Cell::new(""),
    }
}
