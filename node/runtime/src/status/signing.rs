//! Publishes in the view whether this node signs, and why.

use ganglion_subnet::close::SigningState;

use super::notices::Level;
use super::view::View;

impl View {
    /// Publishes the state of slashing protection, with the notices that it calls for.
    pub fn set_signing(&self, active: bool, state: SigningState) {
        self.update(|now| {
            now.signing = active;
            now.signing_state = state;
        });

        let (initial, rest) = state.reason().split_at(1);
        let sentence = || format!("{}{rest}.", initial.to_uppercase());
        let awaiting = state.awaits_history().then(|| (Level::Warning, sentence()));
        self.notices().update("awaiting_history", awaiting);
        let in_use = (state == SigningState::KeyInUse).then(|| (Level::Problem, sentence()));
        self.notices().update("key_in_use", in_use);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{genesis, hotkey};

    #[test]
    fn the_notices_follow_the_state() {
        let view = View::new(hotkey(1), genesis(true));
        let has_notice = || view.notices().list().iter().any(|it| it.code == "awaiting_history");

        view.set_signing(false, SigningState::Restored);
        assert!(has_notice());

        view.set_signing(false, SigningState::RecordLost);
        assert_eq!(view.now().signing_state, SigningState::RecordLost);
        assert!(!has_notice());

        view.set_signing(false, SigningState::KeyInUse);
        let notices = view.notices().list();
        assert_eq!((notices[0].code.as_str(), notices[0].level), ("key_in_use", Level::Problem));
        view.set_signing(false, SigningState::TakingOver);
        assert_eq!(view.notices().list().len(), 0);

        // A suspended node must not be told to resume its key.
        view.set_signing(false, SigningState::Restored);
        view.set_signing(false, SigningState::Suspended);
        assert!(!has_notice());
    }
}
