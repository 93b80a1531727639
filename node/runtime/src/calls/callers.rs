//! Determines which callers a miner serves, and each one's share of its capacity
//! (`docs/spec/serving.md`).
//!
//! A validator lists its gateways in a record. A signed grant would need a wire field and renewals,
//! and could not be revoked early.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::State;
use ganglion_gateway::admission::Caller;
use ganglion_types::{Hotkey, Uid};

/// The callers that a miner serves during one epoch.
#[derive(Debug)]
pub(super) struct Callers {
    /// Callers that have stake or are authorised by a validator.
    known: BTreeMap<Hotkey, Caller>,
    /// Whether callers outside `known` are served too.
    is_open: bool,
}

impl Callers {
    #[allow(clippy::cast_precision_loss, reason = "a share needs few digits")]
    pub(super) fn of(state: &State) -> Self {
        let total: u128 = state
            .participants()
            .map(|(_, participant)| u128::from(participant.stake_weight()))
            .sum();
        let mut validators = BTreeMap::new();
        for (uid, participant) in state.participants() {
            if participant.stake_weight() > 0 {
                let stake = participant.stake_weight() as f64 / total as f64;
                validators.insert(uid, Caller { hotkey: participant.hotkey, stake });
            }
        }

        match state.callers() {
            Some(callers) => Self { known: shares(&validators, &callers), is_open: false },
            None => {
                let known = validators.into_values().map(|caller| (caller.hotkey, caller));
                Self { known: known.collect(), is_open: true }
            }
        }
    }

    /// Returns the identity and stake share under which admission control counts this hotkey's
    /// calls, or `None` if the hotkey is not served.
    pub(super) fn get(&self, hotkey: Hotkey) -> Option<Caller> {
        let unregistered = self.is_open.then_some(Caller { hotkey, stake: 0.0 });
        self.known.get(&hotkey).copied().or(unregistered)
    }
}

/// Assigns each permitted hotkey its identity and stake share for admission control.
///
/// All gateways of a validator count as one caller with half of its stake. Authorising more
/// gateways therefore does not increase the validator's share, and their users cannot occupy the
/// slot that the validator's probes use.
fn shares(
    validators: &BTreeMap<Uid, Caller>,
    callers: &BTreeMap<Hotkey, Uid>,
) -> BTreeMap<Hotkey, Caller> {
    // The hotkey of a validator's last gateway identifies all of them.
    let mut groups = BTreeMap::new();
    for (hotkey, uid) in callers {
        if validators.get(uid).is_some_and(|validator| validator.hotkey != *hotkey) {
            groups.insert(*uid, *hotkey);
        }
    }

    let mut shares = BTreeMap::new();
    for (hotkey, uid) in callers {
        let Some(mut caller) = validators.get(uid).copied() else { continue };
        if let Some(group) = groups.get(uid) {
            caller.hotkey = if caller.hotkey == *hotkey { *hotkey } else { *group };
            caller.stake /= 2.0;
        }
        shares.insert(*hotkey, caller);
    }
    shares
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gateways_share_half_of_their_validators_stake_as_one_caller() {
        let key = |byte| Hotkey::new([byte; 32]);
        let validator = |uid: u8, stake| (Uid::new(uid.into()), Caller { hotkey: key(uid), stake });
        let validators = [validator(0, 0.5), validator(1, 0.25), validator(2, 0.25)].into();
        let callers = [(0, 0), (1, 1), (8, 0), (9, 0)].map(|(of, uid)| (key(of), Uid::new(uid)));
        let callers = Callers { known: shares(&validators, &callers.into()), is_open: false };
        let seen = [0, 1, 2, 8, 9]
            .map(|of| callers.get(key(of)).map(|caller| (caller.hotkey, caller.stake)));
        let expected = [Some(0), Some(1), None, Some(9), Some(9)];
        assert_eq!(seen, expected.map(|of| of.map(|of| (key(of), 0.25))));
    }
}
