//! Typed events for Ganglion's own hosts.
//!
//! The released [`Report`] cannot gain variants or fields, so it carries some facts only as text. A
//! host must never parse that text. The participant therefore emits an [`Event`] for each such fact,
//! and the event becomes a report only where it leaves for an embedder: in
//! [`Participant::step`](crate::Participant::step), and in the default of
//! [`Host::report_event`](crate::runner::Host::report_event).

use crate::close::signing_state::SigningState;
use crate::effect::{Effect, Report};

/// A fact that a host acts on, and for which [`Report`] has no type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    /// This validator's own lag has spoiled its round. The report of that round follows.
    Lagged,
    /// This miner dropped so many answers, because they do not fit into one message.
    AnswersDropped(usize),
    /// The state of slashing protection may have changed.
    Signing {
        /// Whether the node may sign now. A node without a key never may, whatever its state.
        active: bool,
        /// The reason why the node may or may not sign.
        state: SigningState,
    },
}

// Embedders may match on these texts, so they must stay as they were released.
const LAGGED: &str = "this node lagged";
/// Follows the number of dropped answers.
const DROPPED: &str = " answers were dropped, because they do not fit into one message";

impl From<Event> for Report {
    fn from(event: Event) -> Self {
        match event {
            Event::Lagged => Self::Odd(LAGGED.into()),
            Event::AnswersDropped(count) => Self::Odd(format!("{count}{DROPPED}")),
            Event::Signing { active, state } => Self::Voting { active, reason: state.reason() },
        }
    }
}

impl Event {
    /// Returns the event that a released report stands for, if any. The node's host needs this only
    /// when an embedder's own host passes reports on to it.
    #[must_use]
    pub fn from_released(report: &Report) -> Option<Self> {
        match report {
            Report::Odd(text) if text == LAGGED => Some(Self::Lagged),
            Report::Odd(text) => text.strip_suffix(DROPPED)?.parse().ok().map(Self::AnswersDropped),
            Report::Voting { active, reason } => {
                let state = SigningState::ALL.into_iter().find(|it| it.reason() == *reason)?;
                Some(Self::Signing { active: *active, state })
            }
            _ => None,
        }
    }
}

/// One result of a step. Effects and events share a list, so that a host gets them in order.
#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "nearly all outputs are effects")]
pub(crate) enum Output {
    Effect(Effect),
    Event(Event),
}

impl From<Output> for Effect {
    fn from(output: Output) -> Self {
        match output {
            Output::Effect(effect) => effect,
            Output::Event(event) => Self::Report(event.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_survives_the_way_through_an_embedder() {
        let states = SigningState::ALL.map(|state| Event::Signing { active: false, state });
        for event in states.into_iter().chain([Event::Lagged, Event::AnswersDropped(20)]) {
            assert_eq!(Event::from_released(&event.into()), Some(event));
        }
        assert_eq!(Event::from_released(&Report::Odd("own weights: too late".into())), None);
    }

    #[test]
    fn embedders_get_the_released_reports() {
        let report = |event: Event| format!("{:?}", Report::from(event));
        assert_eq!(report(Event::Lagged), r#"Odd("this node lagged")"#);
        assert_eq!(
            report(Event::AnswersDropped(20)),
            r#"Odd("20 answers were dropped, because they do not fit into one message")"#
        );
        assert_eq!(
            report(Event::Signing { active: true, state: SigningState::Active }),
            r#"Voting { active: true, reason: "signing" }"#
        );
    }
}
