//! Operations on a membership: serving, hotkey rotation and deregistration.

use ganglion_types::{Coldkey, Digest, Epoch, Hotkey, Role, Uid, inject};

use super::super::former::Former;
use super::super::receipt::Failure;
use super::super::state::{Participant, first_nonce};
use super::Execution;

impl Execution {
    pub(super) fn deregister(&mut self, uid: Uid, hotkey: Hotkey) -> Result<(), Failure> {
        let again = self.state.participant(uid).map_or(Epoch::GENESIS, Participant::earliest_exit);
        if self.epoch < again {
            return Err(Failure::TooSoon { again });
        }
        self.check_not_last_member(uid, hotkey)?;
        self.state.vacate(uid, self.epoch);
        Ok(())
    }

    /// Sets a participant's role and seed tail. A validator that becomes a miner keeps its stake,
    /// which then has no weight, and its entering amounts are refunded.
    pub(super) fn serve(
        &mut self,
        uid: Uid,
        hotkey: Hotkey,
        role: Role,
        seed_tail: Option<Digest>,
    ) -> Result<(), Failure> {
        let was = self.state.participant(uid).map(|participant| participant.role);
        if role == Role::Miner && was != Some(role) {
            self.check_not_last_member(uid, hotkey)?;
            self.state.clear_validator_state(uid);
            self.state.refund_entering(hotkey);
        }
        if role == Role::Validator && was != Some(role) {
            self.state.withdraw_miner(uid);
        }

        let epoch = self.epoch;
        if let Some(participant) = self.state.participant_mut(uid) {
            participant.role = role;
            participant.seed = seed_tail.unwrap_or(Digest::ZERO);
            participant.seed_epoch = epoch;
        }
        Ok(())
    }

    pub(super) fn rotate(
        &mut self,
        by: &Coldkey,
        from: &Hotkey,
        to: &Hotkey,
    ) -> Result<(), Failure> {
        let uid = self.owned_uid(by, from)?;
        // A slashed member may not rotate: it keeps its seat only until the others have as much
        // stake.
        if self.state.was_slashed(from) {
            return Err(Failure::FormerHotkey { hotkey: *from, until: None });
        }
        self.check_new_hotkey(to)?;
        if let Some(again) = self.state.earliest_rotation(from) {
            return Err(Failure::TooSoon { again });
        }

        let nonce = first_nonce(self.epoch);
        if let Some(participant) = self.state.participant_mut(uid) {
            // Restart the nonces, so that operations from an earlier membership of `to` cannot be
            // replayed.
            participant.hotkey = *to;
            participant.nonce = nonce;
        }
        self.state.uids.remove(from);
        self.state.uids.insert(*to, uid);

        for ((hotkey, coldkey), amount) in std::mem::take(&mut self.state.entering) {
            let hotkey = if hotkey == *from { *to } else { hotkey };
            self.state.entering.insert((hotkey, coldkey), amount);
        }

        // The successor stays liable, so that rotating is no escape from slashing.
        self.state.pass_on_liability(from, *to);
        self.state.former.insert(*from, Former { successor: Some(*to), epoch: self.epoch });
        inject!(Bug::LinkLostInRotation, return Ok(()));
        self.state.move_link(from, Some(*to));
        Ok(())
    }

    /// Checks that a hotkey may get a uid: it has none, and was not recently rotated out or
    /// slashed.
    pub(super) fn check_new_hotkey(&self, hotkey: &Hotkey) -> Result<(), Failure> {
        if let Some(uid) = self.state.uid_of(hotkey) {
            return Err(Failure::HotkeyTaken { hotkey: *hotkey, uid });
        }
        if self.state.former().contains_key(hotkey) {
            let until = self.state.former_until(hotkey);
            return Err(Failure::FormerHotkey { hotkey: *hotkey, until });
        }
        Ok(())
    }

    fn check_not_last_member(&self, uid: Uid, hotkey: Hotkey) -> Result<(), Failure> {
        let is_member = self.state.participant(uid).is_some_and(Participant::is_member);
        let is_last = is_member && !self.state.has_other_member(uid);
        if is_last { Err(Failure::LastMember { hotkey }) } else { Ok(()) }
    }
}
