//! Puts estimates into the sentences that every screen shows.

use ganglion_base::units::show_time;
use ganglion_consensus::ledger::{State, Submission, TrackState};
use ganglion_types::Uid;

use super::{Estimate, Period};
use crate::payout_text::epochs;
use crate::states::Outlook;

pub(super) const LABEL: &str = "Times are estimates.";

impl Outlook {
    /// The outlook of an entry that is not expected to pass.
    pub(super) fn of_loser(track: TrackState<'_>, row: &Submission) -> Self {
        // Without a leader there is no margin, and nothing to be close to.
        let is_close =
            track.leader().is_some() && i64::from(row.lead) >= -i64::from(track.margin());
        if is_close { Self::Close } else { Self::Behind }
    }
}

/// What an earlier entry is expected to do to a trial.
#[derive(Clone, Copy)]
pub(super) enum Delay {
    None,
    /// It is decided later, and until then no other entry can win.
    Turn,
    /// It wins, and the trial starts again against it.
    Restart,
}

#[derive(Clone)]
pub(super) struct Situation {
    pub(super) outlook: Outlook,
    /// `None` without a leader.
    pub(super) lead_ppm: Option<i32>,
    pub(super) delay: Delay,
    /// The leader, if it won during this trial.
    pub(super) restarted_by: Option<Uid>,
}

pub(super) fn entry(estimate: &Estimate, situation: Situation) -> String {
    let Situation { outlook, lead_ppm, delay, restarted_by } = situation;
    let standing = match (&outlook, restarted_by) {
        (Outlook::Queued, _) => wait(estimate),
        (Outlook::Starting, Some(uid)) => {
            format!("Uid {uid} has taken the lead, so this trial starts again against it.")
        }
        (Outlook::Starting, None) => "No round has counted yet.".into(),
        _ => standing(&outlook, lead_ppm),
    };
    let delayed = match delay {
        Delay::None => "",
        Delay::Turn => " It must wait for the verdict on an earlier entry.",
        Delay::Restart => " An earlier entry is likely to win first, which restarts this trial.",
    };

    let verdict = if matches!(outlook, Outlook::Queued | Outlook::Starting) {
        let is_vacant = lead_ppm.is_none() && matches!(delay, Delay::None);
        let condition = if is_vacant { "it works" } else { "it is clearly better" };
        format!("If {condition}, the verdict is likely in {}.", estimate.likely)
    } else {
        verdict(&outlook, estimate)
    };
    format!("{standing}{delayed} {verdict} {LABEL}")
}

/// Compares an entry that has scores with the leader. `lead_ppm` is `None` without one.
pub(super) fn standing(outlook: &Outlook, lead_ppm: Option<i32>) -> String {
    match (outlook, lead_ppm) {
        (Outlook::Ahead | Outlook::Outranked, None) => "There is no leader to beat.".into(),
        (_, None) => "Its score is too low to take the vacant lead.".into(),
        (Outlook::Close, Some(0)) => "Level with the leader, which is not enough to win.".into(),
        (Outlook::Close, Some(lead)) => format!("{}, which is too close to call.", gap(lead)),
        (Outlook::Outranked, Some(lead)) => format!("{}, but a rival is better.", gap(lead)),
        (_, Some(lead)) => format!("{}.", gap(lead)),
    }
}

/// Says when the trial of an entry that has scores ends.
pub(super) fn verdict(outlook: &Outlook, Estimate { earliest, likely, .. }: &Estimate) -> String {
    match outlook {
        Outlook::Behind => format!("If that holds, it loses in {likely}."),
        _ if likely.text == earliest.text => format!("Earliest verdict in {earliest}."),
        _ => format!("Earliest verdict in {earliest}, likely in {likely}."),
    }
}

/// Formats the minute by which `period` has passed since the last cut: `14:10 UTC`, with the date if
/// that is on another day.
pub(crate) fn clock_time(state: &State, period: &Period) -> String {
    const MINUTE_MS: u64 = 60_000;
    let now = state.chain().time;
    let end = now.saturating_add(period.ms);
    let time = show_time(end.div_ceil(MINUTE_MS).saturating_mul(MINUTE_MS));
    let Some((date, clock)) = time.trim_end_matches(":00Z").split_once('T') else { return time };
    let is_today = show_time(now).starts_with(date);
    if is_today { format!("{clock} UTC") } else { format!("{date} {clock} UTC") }
}

fn wait(estimate: &Estimate) -> String {
    match (&estimate.start, &estimate.latest_start) {
        (Some(likely), Some(latest)) if likely != latest => format!(
            "Its trial is likely to begin in {likely}, and at worst in {latest} if the leader stays."
        ),
        (Some(start), _) => format!("Its trial begins in {start}."),
        (None, _) => String::new(),
    }
}

/// Formats a lead as `Ahead by 36 %` or `Behind by 2.5 %`.
fn gap(lead_ppm: i32) -> String {
    // The ledger gives this lead over a leader that scores 0.
    if lead_ppm == i32::MAX {
        return "Far ahead".into();
    }
    let side = if lead_ppm < 0 { "Behind" } else { "Ahead" };
    format!("{side} by {}", share(lead_ppm.into()))
}

/// Formats the size of a lead as `36 %` or `2.5 %`.
pub(crate) fn share(lead_ppm: i64) -> String {
    let size = lead_ppm.unsigned_abs();
    let decimals = match size {
        100_000.. => 0,
        10_000.. => 1,
        _ => 2,
    };
    format!("{:.decimals$} %", size as f64 / 1e4)
}

pub(super) fn streak(lead_ppm: Option<i32>, left: &Period) -> String {
    let standing = lead_ppm.map_or_else(|| "There is no leader to beat".into(), gap);
    format!("{standing}. If it stays ahead, it leads in {left} at the earliest. {LABEL}")
}

pub(super) fn first_win_time(clear: &Period) -> String {
    format!(
        "There is no leader, so a lone entry that works leads {clear} after submitting. {LABEL}"
    )
}

pub(super) fn win_time(clear: &Period, trial: u16, longest: &Period) -> String {
    let close = if clear == longest {
        String::new()
    } else {
        format!(" A close win of a large entry takes up to {longest}.")
    };
    format!(
        "With no other entry, the quickest win takes {clear} from submitting, with a trial of {}. A \
         smaller or noisier gain takes longer.{close} {LABEL}",
        epochs(trial)
    )
}
