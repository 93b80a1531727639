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

/// Embedders may match on these texts, so they must stay as they were released.
impl From<Event> for Report {
    fn from(event: Event) -> Self {
        match event {
            Event::Lagged => Self::Odd("this node lagged".into()),
            Event::AnswersDropped(count) => Self::Odd(format!(
                "{count} answers were dropped, because they do not fit into one message"
            )),
            Event::Signing { active, state } => Self::Voting { active, reason: state.reason() },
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
