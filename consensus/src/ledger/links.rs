//! Links between sr25519 hotkeys and the keys of nodes (`docs/spec/links.md`).
//!
//! The ledger identifies every participant by the key that signs for it. Once a snapshot of another
//! chain is imported, a link therefore moves the hotkey's uid to the node's key, as a rotation
//! does. Otherwise it only gives a participant a second address.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::extensions::Rules;
use ganglion_types::link::{LINK_EPOCHS, LinkOp};
use ganglion_types::{Digest, Epoch, ExternalMember, ExternalRegistry, Hotkey, Role, Uid, inject};

use super::former::Former;
use super::receipt::Refusal;
use super::state::{State, first_nonce};

/// The link between a wallet's hotkey and a node's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Link {
    /// The node's key; `None` if the link has ended. An ended link is kept until it may change
    /// again.
    pub key: Option<Hotkey>,
    /// The epoch of the cut that last changed the link. The change applies from the next epoch.
    pub epoch: Epoch,
}

impl State {
    /// All links, by hotkey.
    #[must_use]
    pub const fn links(&self) -> &BTreeMap<Hotkey, Link> {
        &self.links
    }

    /// The linked wallet hotkey of each uid that has a link.
    #[must_use]
    pub fn linked_hotkeys(&self) -> BTreeMap<Uid, Hotkey> {
        self.links
            .iter()
            .filter_map(|(hotkey, link)| Some((self.uid_of(&link.key?)?, *hotkey)))
            .collect()
    }

    /// The key that represents `hotkey` in the ledger: its linked key, or else the hotkey itself.
    #[must_use]
    pub fn acting_key(&self, hotkey: &Hotkey) -> Hotkey {
        self.links.get(hotkey).and_then(|link| link.key).unwrap_or(*hotkey)
    }

    /// The first epoch whose cut may replace a link.
    #[must_use]
    pub fn link_changes_from(&self, link: &Link) -> Epoch {
        let unlocked = self.link_unlocks(link);
        link.key
            .and_then(|key| self.earliest_takeover(&key))
            .map_or(unlocked, |at| at.max(unlocked))
    }

    /// The first epoch after the waiting period that follows every change of a link. Under
    /// `rules = 2` that lasts only until the statement can no longer be replayed.
    fn link_unlocks(&self, link: &Link) -> Epoch {
        if self.rules() >= Rules::V2 {
            return Epoch::new(link.epoch.get().saturating_add(LINK_EPOCHS)).next();
        }
        self.retention_end(&Former { successor: None, epoch: link.epoch }).next()
    }

    /// The first epoch in which a new key may take over the uid of `holder`, if the limit on former
    /// keys delays that. Under `rules = 1` the waiting period implies this limit.
    fn earliest_takeover(&self, holder: &Hotkey) -> Option<Epoch> {
        let is_limited = self.external.is_some() && self.rules() >= Rules::V2;
        is_limited.then(|| self.earliest_rotation(holder)).flatten()
    }

    /// The participant that a link operation signed by `signer` affects. An inclusion list names at
    /// most one such operation per participant.
    pub(super) fn link_subject(&self, signer: Hotkey, op: &LinkOp) -> Hotkey {
        if op.revoke || self.external.is_some() { self.acting_key(&op.hotkey) } else { signer }
    }

    fn link_of_key(&self, key: &Hotkey) -> Option<&Link> {
        self.links.values().find(|link| link.key.as_ref() == Some(key))
    }

    /// Whether the uid behind `key` is liable for messages that `key` signed in `epoch`. With an
    /// external registry, it is liable only for epochs in which the link was in force.
    pub(super) fn is_liable_for(&self, key: &Hotkey, epoch: Epoch) -> bool {
        if self.external.is_none() {
            return true;
        }
        match self.former.get(key) {
            Some(Former { successor: Some(_), epoch: ended }) => epoch <= *ended,
            _ => self.link_of_key(key).is_none_or(|link| link.epoch < epoch),
        }
    }

    /// Checks a `link` or `unlink` operation against the current links and participants.
    pub(super) fn check_link(&self, signer: &Hotkey, op: &LinkOp) -> Result<(), Refusal> {
        let current = self.links.get(&op.hotkey);
        match current.and_then(|link| link.key) {
            None if op.revoke => return Err(Refusal::NotLinked),
            _ if op.revoke => {}
            _ if !self.hyperparameters().extensions.links => return Err(Refusal::NoLinks),
            Some(key) if key == *signer => return Err(Refusal::AlreadyLinked),
            _ => {}
        }

        let replaced = if op.revoke { None } else { self.link_of_key(signer) };
        let changed = current.into_iter().chain(replaced);
        // A stolen key can be revoked even at the limit on former keys.
        let takeover =
            if op.revoke { None } else { self.earliest_takeover(&self.acting_key(&op.hotkey)) };
        let earliest = changed.map(|link| self.link_unlocks(link)).chain(takeover).max();
        inject!(Bug::LinkTooSoon, earliest = None);
        if let Some(again) = earliest
            && self.next_epoch() < again
        {
            return Err(Refusal::LinkTooSoon { again });
        }

        if self.external.is_some() {
            self.check_takeover(signer, op, replaced.is_some())
        } else if op.revoke || self.uid_of(signer).is_some() {
            Ok(())
        } else {
            Err(Refusal::LinkUnregistered)
        }
    }

    /// Checks that the uid which the external chain assigned to `op.hotkey` may move to another
    /// key.
    fn check_takeover(
        &self,
        signer: &Hotkey,
        op: &LinkOp,
        is_signer_linked: bool,
    ) -> Result<(), Refusal> {
        let holder = self.acting_key(&op.hotkey);
        if self.was_slashed(&holder) {
            return Err(Refusal::LinkSlashed);
        }
        let uid = self.uid_of(&holder).ok_or(Refusal::NotOnChain)?;

        if op.revoke {
            let remains = self.has_other_member(uid);
            return if remains { Ok(()) } else { Err(Refusal::LastLink) };
        }

        let is_used = self.uid_of(signer).is_some() || self.former.contains_key(signer);
        if is_used || is_signer_linked { Err(Refusal::KeyInUse) } else { Ok(()) }
    }

    /// Executes `link` or `unlink`.
    pub(super) fn link(&mut self, signer: Hotkey, op: &LinkOp) -> Result<(), Refusal> {
        self.check_link(&signer, op)?;

        let epoch = self.next_epoch();
        let key = (!op.revoke).then_some(signer);
        let replaced = self.links.get(&op.hotkey).and_then(|link| link.key);
        let relinked = key.filter(|key| self.link_of_key(key).is_some());
        for ended in replaced.iter().chain(&relinked) {
            self.drop_approvals(ended);
        }

        if self.external.is_some() {
            self.reassign_uid(&op.hotkey, key);
        } else if key.is_some() {
            self.move_link(&signer, None);
        }
        self.links.insert(op.hotkey, Link { key, epoch });
        Ok(())
    }

    /// Moves the uid of `hotkey` to `key`. With `None`, the uid returns to the hotkey and becomes a
    /// miner, because an sr25519 hotkey cannot sign as a validator.
    fn reassign_uid(&mut self, hotkey: &Hotkey, key: Option<Hotkey>) {
        let from = self.acting_key(hotkey);
        let to = key.unwrap_or(*hotkey);
        let epoch = self.next_epoch();
        let Some(uid) = self.uids.remove(&from) else { return };
        self.uids.insert(to, uid);
        self.pass_on_liability(&from, to);
        if from != *hotkey {
            self.former.insert(from, Former { successor: Some(to), epoch });
        }

        if key.is_none() {
            self.clear_validator_state(uid);
        }
        if let Some(participant) = self.participant_mut(uid) {
            participant.hotkey = to;
            participant.nonce = first_nonce(epoch);
            if key.is_none() {
                participant.role = Role::Miner;
                participant.seed = Digest::ZERO;
                participant.seed_epoch = epoch;
            }
        }
    }

    /// Moves the link of the node key `from` to the key `to`, or ends the link if `to` is `None`.
    pub(super) fn move_link(&mut self, from: &Hotkey, to: Option<Hotkey>) {
        for link in self.links.values_mut().filter(|link| link.key.as_ref() == Some(from)) {
            link.key = to;
        }
    }

    /// Removes links that have ended and may change again in the epoch after the one being closed.
    pub(super) fn remove_ended_links(&mut self) {
        let mut links = std::mem::take(&mut self.links);
        let next = self.next_epoch().next();
        links.retain(|_, link| link.key.is_some() || next < self.link_unlocks(link));
        self.links = links;
    }

    /// The members of a snapshot, with each linked hotkey replaced by its node key.
    ///
    /// Anyone can register any address on the chain. An entry for a key that acts, or recently
    /// acted, for another member is omitted, so that it cannot displace that member.
    pub(super) fn acting_members(&self, registry: &ExternalRegistry) -> Vec<ExternalMember> {
        let members = registry.members();
        let linked = members.iter().filter_map(|member| self.links.get(&member.hotkey)?.key);
        let replaced = self.former.iter().filter(|(_, former)| former.successor.is_some());
        let taken: BTreeSet<Hotkey> = linked.chain(replaced.map(|(key, _)| *key)).collect();
        let free = members.iter().filter(|member| !taken.contains(&member.hotkey));
        free.map(|member| ExternalMember { hotkey: self.acting_key(&member.hotkey), ..*member })
            .collect()
    }

    /// Ends the links of hotkeys that are not in a snapshot.
    pub(super) fn end_absent_links(&mut self, registry: &ExternalRegistry) {
        let present: BTreeSet<&Hotkey> =
            registry.members().iter().map(|member| &member.hotkey).collect();
        for (_, link) in self.links.iter_mut().filter(|(hotkey, _)| !present.contains(hotkey)) {
            link.key = None;
        }
    }
}
