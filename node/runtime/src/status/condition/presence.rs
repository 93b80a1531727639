//! Decides which committee members are online, from the messages that they sign.
//!
//! Signed messages reach every node through gossip, so no connection to a member is needed. A
//! member is missing in three cases:
//!
//! * It signed nothing in the last epoch whose agreement this node observed.
//! * The open epoch is stuck, and it has not signed the step that the others wait for.
//! * It disconnected, cannot be dialled, and has signed nothing since.
//!
//! Times are milliseconds of the monotonic clock.

use std::collections::BTreeMap;

use ganglion_api::condition::{MissingValidator, Presence};
use ganglion_consensus::ledger::State;
use ganglion_types::Hotkey;

use crate::status::quorum::stake_to_certify;

/// A member that signed within this period is not reported missing because of one late inclusion
/// list.
const RECENT_MS: u64 = 30_000;
/// Grace period for a disconnected member to restart.
const RESTART_MS: u64 = 15_000;

#[derive(Clone, Copy, Debug, Default)]
struct Member {
    uid: u16,
    stake: u64,
    /// The latest step that the member signed in the open epoch, numbered as in
    /// `ClosingProgress::steps`.
    step: Option<u64>,
    signed_at: Option<u64>,
    /// Whether the member missed a due signature and has not signed since.
    absent: bool,
    connected_at: Option<u64>,
    disconnected_at: Option<u64>,
}

/// Tracks signatures and disconnections for each committee member.
#[derive(Debug, Default)]
pub(super) struct PresenceTracker {
    members: BTreeMap<Hotkey, Member>,
    /// Whether presence is known, which requires that signatures were due while this node was
    /// listening.
    known: bool,
    /// Whether this node observed the last epoch's agreement, so that its deadline is aligned with
    /// the other nodes'.
    aligned: bool,
    /// The latest step that a quorum has signed, and when it was reached.
    reached: Option<(u64, u64)>,
}

impl PresenceTracker {
    /// Starts tracking the epoch after `state`, with that epoch's committee.
    pub(super) fn open(&mut self, state: &State) {
        let before = std::mem::take(&mut self.members);
        for (uid, participant) in
            state.participants().filter(|(_, participant)| participant.is_member())
        {
            let member = before.get(&participant.hotkey).copied().unwrap_or_default();
            let member =
                Member { uid: uid.get(), stake: participant.stake.get(), step: None, ..member };
            self.members.insert(participant.hotkey, member);
        }
        self.reached = None;
    }

    /// Discards all observations. Called while this node is syncing or isolated.
    pub(super) fn reset(&mut self) {
        for member in self.members.values_mut() {
            let Member { uid, stake, connected_at, .. } = *member;
            *member = Member { uid, stake, connected_at, ..Member::default() };
        }
        self.known = false;
        self.aligned = false;
        self.reached = None;
    }

    pub(super) fn total(&self) -> u64 {
        self.members.values().fold(0, |sum, member| sum.saturating_add(member.stake))
    }

    pub(super) fn stake_of(&self, hotkey: &Hotkey) -> u64 {
        self.members.get(hotkey).map_or(0, |member| member.stake)
    }

    pub(super) fn connection(&mut self, peer: &Hotkey, connected: bool, now: u64) {
        if let Some(member) = self.members.get_mut(peer) {
            member.connected_at = connected.then_some(now);
            member.disconnected_at = (!connected).then_some(now);
        }
    }

    /// Returns when the members that are connected now came to make a quorum with `me`, if they do.
    pub(super) fn quorum_connected_at(&self, me: &Hotkey) -> Option<u64> {
        let mut connected: Vec<(u64, u64)> = Vec::new();
        for (hotkey, member) in &self.members {
            let since = if hotkey == me { Some(0) } else { member.connected_at };
            connected.extend(since.map(|since| (since, member.stake)));
        }
        connected.sort_unstable();
        self.completing_quorum(connected)
    }

    /// Adds up the stakes in order, and returns the key of the one that completes a quorum.
    fn completing_quorum(&self, stakes: impl IntoIterator<Item = (u64, u64)>) -> Option<u64> {
        let quorum = stake_to_certify(self.total());
        let mut stake = 0_u64;
        stakes.into_iter().find_map(|(key, more)| {
            stake = stake.saturating_add(more);
            (stake >= quorum).then_some(key)
        })
    }

    /// Records that a member has signed `step` of the open epoch.
    pub(super) fn signed(&mut self, signer: &Hotkey, step: u64, now: u64) {
        if let Some(member) = self.members.get_mut(signer).filter(|member| member.step < Some(step))
        {
            member.step = Some(step);
            member.signed_at = Some(now);
            member.absent = false;
            member.disconnected_at = None;
        }
    }

    /// Records that the open epoch was certified. `listed` is the stake whose inclusion lists this
    /// node received.
    pub(super) fn close(&mut self, listed: u64, now: u64) {
        let total = self.total();
        let watched = listed >= stake_to_certify(total);
        if watched {
            // Lists from all the stake show that every member has signed.
            if listed == total {
                for hotkey in self.members.clone().keys() {
                    self.signed(hotkey, 0, now);
                }
            }
            self.members.values_mut().for_each(|member| member.absent = member.step.is_none());
        }
        // A synced epoch shows only some signers, so earlier observations stay valid for one such
        // epoch.
        self.known = watched || (self.known && self.aligned);
        self.aligned = watched;
    }

    /// Returns whether the open epoch is stuck for lack of signatures, and if so marks the members
    /// that have not signed as absent.
    ///
    /// `due` is when inclusion lists should have arrived, if this node's deadline is aligned with
    /// the others'.
    pub(super) fn check_stuck(&mut self, now: u64, due: u64, epoch_ms: u64) -> bool {
        let step = self.quorum_step();
        if step != self.reached.map(|(step, _)| step) {
            self.reached = step.map(|step| (step, now));
        }
        let due = match self.reached {
            // No agreement timeout is longer than an epoch.
            Some((_, since)) => due.max(since).saturating_add(epoch_ms),
            None if self.aligned => due,
            // After a restart, this node's window ends before the other nodes' windows.
            None => due.saturating_add(epoch_ms / 2),
        };
        // If no member is ahead of the quorum's step, the delay is not caused by missing
        // signatures.
        let is_waiting = step.is_none() || self.members.values().any(|member| member.step > step);
        if now <= due || !is_waiting {
            return false;
        }
        for member in self.members.values_mut().filter(|member| member.step <= step) {
            member.absent = true;
            member.signed_at = None;
        }
        self.known = true;
        true
    }

    /// Returns the latest step that more than two thirds of the stake has signed.
    fn quorum_step(&self) -> Option<u64> {
        let mut signers: Vec<(u64, u64)> =
            self.members.values().filter_map(|member| Some((member.step?, member.stake))).collect();
        signers.sort_unstable();
        self.completing_quorum(signers.into_iter().rev())
    }

    /// Returns the missing members other than `exempt`, or `None` if presence is unknown.
    pub(super) fn presence(
        &self,
        now: u64,
        unreachable: &[Hotkey],
        exempt: Option<&Hotkey>,
    ) -> Option<Presence> {
        let older = |at: u64, age: u64| now.saturating_sub(at) > age;
        let is_missing = |(hotkey, member): &(&Hotkey, &Member)| {
            let silent = member.absent && member.signed_at.is_none_or(|at| older(at, RECENT_MS));
            let gone = member.disconnected_at.is_some_and(|at| older(at, RESTART_MS))
                && unreachable.contains(hotkey);
            (silent || gone) && exempt != Some(*hotkey)
        };
        let missing = self.members.iter().filter(is_missing);
        let missing = missing.map(|(hotkey, member)| {
            MissingValidator::new(hotkey.to_string(), member.uid, member.stake)
        });
        self.known.then(|| Presence::new(self.total(), missing.collect()))
    }
}
