//! Publishes in the view whether this node signs, and why.
//!
//! The released [`Snapshot`](crate::view::Snapshot) has only a text for the reason, so the view keeps
//! the typed state beside it. These functions keep the two in step.

use std::sync::PoisonError;

use ganglion_subnet::internal::SigningState;

use crate::notices::Level;
use crate::view::View;

/// Returns the state that the participant has reported, or `None` if it is not running.
#[must_use]
pub fn signing_state(view: &View) -> Option<SigningState> {
    *view.signing_state.read().unwrap_or_else(PoisonError::into_inner)
}

/// Publishes the state that the participant has reported.
pub fn on_signing_state(view: &View, active: bool, state: SigningState) {
    publish(view, active, state.reason(), Some(state));

    let (initial, rest) = state.reason().split_at(1);
    let sentence = || format!("{}{rest}.", initial.to_uppercase());
    let awaiting = state.awaits_history().then(|| (Level::Warning, sentence()));
    view.notices().update("awaiting_history", awaiting);
    let in_use = (state == SigningState::KeyInUse).then(|| (Level::Problem, sentence()));
    view.notices().update("key_in_use", in_use);
}

/// Publishes a reason that is no state of the participant, such as a full disk.
pub fn set_signing_reason(view: &View, active: bool, reason: &'static str) {
    publish(view, active, reason, None);
}

fn publish(view: &View, active: bool, reason: &'static str, state: Option<SigningState>) {
    *view.signing_state.write().unwrap_or_else(PoisonError::into_inner) = state;
    view.update(|now| {
        now.signing = active;
        now.signing_reason = reason;
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{genesis, hotkey};

    #[test]
    fn the_text_and_the_notice_follow_the_state() {
        let view = View::new(hotkey(1), genesis(true));
        let has_notice = || view.notices().list().iter().any(|it| it.code == "awaiting_history");

        on_signing_state(&view, false, SigningState::Restored);
        assert!(view.now().signing_reason.starts_with("restored from a backup"));
        assert!(has_notice());

        on_signing_state(&view, false, SigningState::RecordLost);
        assert_eq!(signing_state(&view), Some(SigningState::RecordLost));
        assert!(!has_notice());

        on_signing_state(&view, false, SigningState::KeyInUse);
        let notices = view.notices().list();
        assert_eq!((notices[0].code.as_str(), notices[0].level), ("key_in_use", Level::Problem));
        on_signing_state(&view, false, SigningState::TakingOver);
        assert_eq!(view.notices().list().len(), 0);

        // A suspended node must not be told to resume its key.
        set_signing_reason(&view, false, "the disk rejects writes");
        assert_eq!(signing_state(&view), None);
    }
}
