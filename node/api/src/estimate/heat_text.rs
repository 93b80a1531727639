//! Puts the estimates for a heat into the sentences that every screen shows.

use ganglion_consensus::ledger::{Submission, TrackState};
use ganglion_types::Uid;

use super::text::{self, LABEL, clock_time};
use super::{Estimate, Period};
use crate::heat::HeatPlace;
use crate::states::Outlook;

/// How an entry is expected to leave its heat.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    Wins,
    Outranked { winner: Uid },
    Cut { round: u16 },
    Loses,
}

pub(super) fn waiting(
    track: TrackState<'_>,
    start: &Period,
    latest_start: &Period,
    likely: &Period,
) -> String {
    format!(
        "Its heat starts by {}, and likely in {start}. It is sealed until that heat forms, so keep \
         its miner's node running. If it is clearly the best, the verdict is likely in {likely}. \
         {LABEL}",
        clock_time(track.state, latest_start)
    )
}

/// Describes a heat in which no round has counted. `start` is `None` once its rounds have begun.
pub(super) fn starting(
    track: TrackState<'_>,
    estimate: &Estimate,
    entries: usize,
    start: Option<&Period>,
) -> String {
    let heat = if entries > 1 { format!("heat of {entries} entries") } else { "heat".into() };
    let stage = match start {
        Some(start) => format!(
            "Its {heat} starts by {}, in {start}. Keep its miner's node running until validators \
             hold it.",
            clock_time(track.state, start)
        ),
        None => format!("Its {heat} has started, and no round has counted yet."),
    };
    let condition = match track.leader() {
        _ if entries > 1 => "it is clearly the best",
        Some(_) => "it is clearly better",
        None => "it works",
    };
    format!("{stage} If {condition}, the verdict is likely in {}. {LABEL}", estimate.likely)
}

pub(super) fn playing(
    track: TrackState<'_>,
    estimate: &Estimate,
    row: &Submission,
    (outlook, fate): (Outlook, Fate),
    place: HeatPlace,
) -> String {
    let standing = text::standing(&outlook, track.leader().map(|_| row.lead));
    let round = row.epochs;
    if place.entries == 1 {
        let verdict = text::verdict(&outlook, estimate);
        return format!("It is alone in its heat, round {round}. {standing} {verdict} {LABEL}");
    }
    let end = match fate {
        Fate::Wins => "it wins".into(),
        Fate::Outranked { winner } => format!("uid {winner} wins"),
        Fate::Cut { round } => format!("it is cut after round {round},"),
        Fate::Loses => "it loses".into(),
    };
    let likely = &estimate.likely;
    format!("It is {place}, round {round}. {standing} If that holds, {end} in {likely}. {LABEL}")
}
