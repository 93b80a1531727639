//! Explains the verdict on an entry, in the sentences that every screen shows.

use ganglion_base::text::counted;
use ganglion_consensus::ledger::{
    ExitReason, HeatExit, Reign, Submission, SubmissionStatus, TrackState,
};
use ganglion_types::Uid;

use crate::entry_scores::{Reported, reign_scores};
use crate::estimate::text::{clock_time, share};
use crate::estimate::{Period, TrialRules};
use crate::heat::{EntryVerdict, HeatPlace};
use crate::privacy::reigns;
use crate::score_text::show_score;
use crate::states::ExitCause;

impl EntryVerdict {
    /// Returns `None` while `row` is undecided. `holder` is its miner, if it is still its latest entry.
    pub(crate) fn of(track: TrackState<'_>, holder: Option<Uid>, row: &Submission) -> Option<Self> {
        let epoch = row.decided_at?.get();
        let text = match (row.status, row.exit) {
            (SubmissionStatus::Lost, Some(exit)) => lost(track, row, exit, epoch),
            (SubmissionStatus::Lost, None) => format!("It lost in epoch {epoch}."),
            (SubmissionStatus::Replaced, _) => {
                format!("It won {}. {}", win(row, epoch), end_of_lead(track, row))
            }
            _ => format!("It leads, since it won {}.", win(row, epoch)),
        };

        let state = track.state;
        let holder = if row.status == SubmissionStatus::Leading { None } else { holder };
        let submit_from = holder.and_then(|uid| state.paused_until(uid)).map(|epoch| epoch.get());
        let when = submit_from.map_or_else(
            || "now".into(),
            |from| {
                let epochs = from.saturating_sub(state.next_epoch().get());
                let wait = Period::new(epochs, TrialRules::in_force(state).epoch_ms);
                format!("from {}, in {wait}", clock_time(state, &wait))
            },
        );
        Some(Self {
            reason: row.exit.map(|exit| ExitCause::named(exit.reason.name())),
            heat: row.exit.map(place),
            submit_from,
            text,
            next: holder.map(|_| format!("Its miner may submit again {when}.")),
        })
    }
}

const fn place(exit: HeatExit) -> HeatPlace {
    HeatPlace { place: exit.place, entries: exit.entries }
}

/// Completes "It won …".
fn win(row: &Submission, epoch: u64) -> String {
    let Some(exit) = row.exit else { return format!("its trial in epoch {epoch}") };
    let rank = if exit.entries > 1 { format!(", as {}", place(exit)) } else { String::new() };
    let lead = match row.lead {
        // There was no leader, or it scored 0.
        ..=0 | i32::MAX => String::new(),
        lead => format!(", {} ahead of the leader", share(lead.into())),
    };
    format!("its heat in epoch {epoch}{rank}{lead}")
}

fn name(track: TrackState<'_>, reign: &Reign) -> String {
    let uid = reign.uid.or_else(|| track.state.uid_of(&reign.hotkey));
    uid.map_or_else(|| reign.hotkey.to_string(), |uid| format!("uid {uid}"))
}

fn end_of_lead(track: TrackState<'_>, row: &Submission) -> String {
    let is_own = |reign: &&Reign| {
        reign.submission == Some(row.commitment) && Some(reign.since) == row.decided_at
    };
    let Some(until) = reigns(track).find(is_own).and_then(|reign| reign.until) else {
        return "Its lead has ended.".into();
    };
    // A winner without a lead found the place vacant.
    let winner = reigns(track).find(|reign| reign.since == until && reign.lead != 0);
    let beaten = winner.map_or_default(|winner| {
        let lead = reign_scores(winner, &Reported::default()).and_then(|scores| scores.lead_ppm);
        let by = lead.filter(|lead| *lead > 0).map_or_default(|by| format!(" by {}", share(by)));
        format!(", when {} beat it{by}", name(track, winner))
    });
    format!("Its lead ended in epoch {until}{beaten}.")
}

fn lost(track: TrackState<'_>, row: &Submission, exit: HeatExit, epoch: u64) -> String {
    let (own, leader) = row.scores.map_or((0, 0), |scores| (scores.own, scores.leader));
    let lead = share(row.lead.into());
    let place = place(exit);
    let why = match exit.reason {
        _ if own == 0 && row.epochs > 0 => "it scored 0".into(),
        ExitReason::Cut => format!("it was {place}, and only the best entries go on"),
        ExitReason::Outranked | ExitReason::Won => {
            let winner = reigns(track).find(|reign| Some(reign.since) == row.decided_at);
            let winner = winner.map_or_else(|| "another entry".into(), |it| name(track, it));
            format!("it was {place}, and {winner} won")
        }
        _ if leader == 0 || own < track.least_score() => {
            format!("its score of {} was too low to lead", show_score(own))
        }
        _ if row.lead < 0 => format!("it was behind the leader by {lead}"),
        _ if row.lead == 0 => "it was level with the leader, which is not enough".into(),
        ExitReason::Behind => format!("its lead of {lead} did not exceed the margin"),
        ExitReason::Unproven => {
            format!("the heat ended before validators were sure that its lead of {lead} is no luck")
        }
    };
    let verb = if exit.reason == ExitReason::Cut { "was cut" } else { "lost" };
    format!("It {verb} in epoch {epoch}, after {}: {why}.", counted(row.epochs, "round"))
}
