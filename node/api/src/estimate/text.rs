//! Puts estimates into the sentences that every screen shows.

use super::{Estimate, Period};
use crate::payout_text::epochs;

const LABEL: &str = "Times are estimates.";

/// Where an undecided entry stands against the present leader.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Outlook {
    Queued,
    Starting,
    Ahead,
    Close,
    Behind,
}

impl Outlook {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Queued => "queued",
            Self::Starting => "starting",
            Self::Ahead => "ahead",
            Self::Close => "close",
            Self::Behind => "behind",
        }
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

#[derive(Clone, Copy)]
pub(super) struct Situation {
    pub(super) outlook: Outlook,
    /// `None` without a leader.
    pub(super) lead_ppm: Option<i32>,
    pub(super) delay: Delay,
}

pub(super) fn entry(estimate: &Estimate, situation: Situation) -> String {
    let Situation { outlook, lead_ppm, delay } = situation;
    let likely = &estimate.likely;
    let standing = match (outlook, lead_ppm) {
        (Outlook::Queued, _) => wait(estimate),
        (Outlook::Starting, _) => "No round has counted yet.".into(),
        (Outlook::Ahead, None) => "There is no leader to beat.".into(),
        (_, None) => "Its score is too low to take the vacant lead.".into(),
        (Outlook::Close, Some(0)) => "Level with the leader, which is not enough to win.".into(),
        (Outlook::Close, Some(lead)) => format!("{}, which is too close to call.", gap(lead)),
        (_, Some(lead)) => format!("{}.", gap(lead)),
    };
    let delayed = match delay {
        Delay::None => "",
        Delay::Turn => " It must wait for the verdict on an earlier entry.",
        Delay::Restart => " An earlier entry is likely to win first, which restarts this trial.",
    };

    let verdict = match outlook {
        Outlook::Queued | Outlook::Starting => {
            let is_vacant = lead_ppm.is_none() && matches!(delay, Delay::None);
            let condition = if is_vacant { "it works" } else { "it is clearly better" };
            format!("If {condition}, the verdict is likely in {likely}.")
        }
        Outlook::Behind => format!("If that holds, it loses in {likely}."),
        Outlook::Ahead | Outlook::Close if likely.text == estimate.earliest.text => {
            format!("Earliest verdict in {}.", estimate.earliest)
        }
        Outlook::Ahead | Outlook::Close => {
            format!("Earliest verdict in {}, likely in {likely}.", estimate.earliest)
        }
    };
    format!("{standing}{delayed} {verdict} {LABEL}")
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
    let size = lead_ppm.unsigned_abs();
    let decimals = match size {
        100_000.. => 0,
        10_000.. => 1,
        _ => 2,
    };
    format!("{side} by {:.decimals$} %", f64::from(size) / 1e4)
}

pub(super) fn streak(lead_ppm: Option<i32>, left: &Period) -> String {
    let standing = lead_ppm.map_or_else(|| "There is no leader to beat".into(), gap);
    format!("{standing}. If it stays ahead, it leads in {left} at the earliest. {LABEL}")
}

pub(super) fn win_time(clear: &Period, trial: u16, longest: &Period) -> String {
    let close = if clear == longest {
        String::new()
    } else {
        format!(" A close win of a large entry takes up to {longest}.")
    };
    format!(
        "With an empty queue, the quickest win takes {clear} from submitting, with a trial of {}. A \
         smaller or noisier gain takes longer.{close} {LABEL}",
        epochs(trial)
    )
}
