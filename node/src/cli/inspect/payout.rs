//! Shows tracks, leaders, challengers and burned pay in `metagraph`, `epoch show` and `verify`.

use comfy_table::{Cell, Color};
use ganglion_api::competition::{PayoutOutcome, Standings};
use ganglion_api::{TrackOutcome, describe_challenger};

use crate::cli::common::tables::units;

/// Returns labelled lines for burned pay, and for each track with its leader and challenger.
pub(super) fn lines(
    outcome: &PayoutOutcome,
    tracks: &[TrackOutcome],
) -> Vec<(&'static str, String)> {
    let mut lines = Vec::new();
    if let Some(burned) = outcome.burned_pay_rao {
        lines.push(("burned", format!("{} units of the miners' pay", units(burned))));
    }
    if tracks.is_empty() {
        add_standings(&mut lines, outcome.standings);
    }
    for track in tracks {
        lines.push(("track", track.text()));
        add_standings(&mut lines, track.standings);
    }
    lines
}

fn add_standings(lines: &mut Vec<(&'static str, String)>, standings: Option<Standings>) {
    if let Some(standings) = standings {
        lines.push(("leader", standings.leader_text()));
        lines.push(("challenger", describe_challenger(&standings)));
        if standings.is_stalled() {
            lines.push(("not counted", NOT_COUNTED.into()));
        }
    }
}

pub(super) const NOT_COUNTED: &str = "half of the stake or more brought no new evaluation";

/// Returns the cell of the column STANDING.
pub(super) fn standing_cell(default: Standings, tracks: &[TrackOutcome], uid: u16) -> Cell {
    for standings in tracks.iter().filter_map(|track| track.standings).chain([default]) {
        if standings.leader.is_some_and(|leader| leader.uid == uid) {
            return Cell::new("leader").fg(Color::Green);
        }
        if standings.challenger.is_some_and(|challenger| challenger.uid == uid) {
            return Cell::new("challenger");
        }
    }
    Cell::new("")
}
