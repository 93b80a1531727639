//! Names the node's own lag in a round report, in place of guesses at other causes.

use super::{Cause, Round};
use crate::status::view::View;

/// Records that lag has spoiled this validator's round.
pub fn on_lagged(view: &View) {
    let text = view.lag.explain();
    view.rounds().update(view.state().next_epoch(), |round| round.lag = Some(text));
}

/// Whether lag can have this effect. The advice for it would then send the operator to the wrong place.
const fn may_be_lag(cause: Cause) -> bool {
    matches!(
        cause,
        Cause::Late | Cause::NotAsked | Cause::NoTasks | Cause::NoAnswers | Cause::ScorerSlow
    )
}

impl Round {
    /// Adds the lag to a finished round, if it may explain a problem.
    pub(super) fn note_lag(&mut self, view: &View) {
        if self.causes().any(may_be_lag) && view.lag.is_notable() {
            self.lag.get_or_insert_with(|| view.lag.explain());
        }
    }

    /// Returns a problem's message, without its advice if the node lagged.
    pub(super) fn wording<'a>(&self, cause: Cause, message: &'a str) -> &'a str {
        match message.split_once(". ") {
            Some((fact, _)) if self.lag.is_some() && may_be_lag(cause) => fact,
            _ => message,
        }
    }
}
