//! The registry of another chain that a subnet follows (state table 14, `docs/spec/registry.md`).

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::extensions::Rules;
use ganglion_types::{
    Digest, Epoch, ExternalMember, ExternalPoint, ExternalRegistry, Hotkey, Role, Uid, inject,
    limits,
};

use super::admission::Inadmissible;
use super::hotkey_changes::registered_since;
use super::state::{Newcomer, Participant, State, index};
use crate::yuma::SparseRow;

/// The state kept from the last imported registry snapshot, besides participants and their stake.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct External {
    /// The block and digest that identify the snapshot.
    pub point: ExternalPoint,
    /// The uids that have a validator permit on the external chain.
    pub permits: BTreeSet<Uid>,
}

impl State {
    /// Whether another chain registers the participants.
    #[must_use]
    pub fn follows(&self) -> bool {
        self.manifest.registry.is_some()
    }

    /// The state kept from the last imported snapshot; `None` before the first one, or if the
    /// subnet keeps its own registry.
    #[must_use]
    pub const fn external(&self) -> Option<&External> {
        self.external.as_ref()
    }

    /// The value of a cut's `registry` field: the digest of the last imported snapshot, or zero if
    /// there is none.
    #[must_use]
    pub fn registry_digest(&self) -> Digest {
        self.external.as_ref().map_or(Digest::ZERO, |external| external.point.digest)
    }

    /// Checks a snapshot against the subnet's limit on members.
    ///
    /// # Errors
    /// [`Inadmissible::RegistrySize`] if the snapshot has more members than the limit.
    pub fn admit_registry_size(&self, registry: &ExternalRegistry) -> Result<(), Inadmissible> {
        let members = registry.members().len();
        let limit = self.hyperparameters().registry_limit();
        if members > limit { Err(Inadmissible::RegistrySize { members, limit }) } else { Ok(()) }
    }

    /// The permit of each uid according to the external chain; `None` until a snapshot is imported,
    /// in which case Yuma assigns the permits.
    ///
    /// Only uids that have stake, have taken the validator role in this subnet, and are neither
    /// slashed nor unseated qualify. If they exceed the maximum committee size, the largest stakes
    /// win.
    pub(super) fn external_permits(&self) -> Option<Vec<bool>> {
        let external = self.external.as_ref()?;
        let mut ranked = Vec::new();
        for (uid, participant) in self.participants() {
            if external.permits.contains(&uid)
                && participant.stake_weight() > 0
                && !self.was_slashed(&participant.hotkey)
                && !self.is_unseated(uid)
            {
                ranked.push((Reverse(participant.stake.get()), uid));
            }
        }
        ranked.sort_unstable();

        let mut permits = vec![false; self.slots.len()];
        for (_, uid) in ranked.into_iter().take(limits::COMMITTEE) {
            if let Some(permit) = permits.get_mut(uid.index()) {
                *permit = true;
            }
        }
        Some(permits)
    }

    /// Whether a committee would remain if the snapshot were imported.
    ///
    /// With links enabled, the first snapshot must keep members with over 2/3 of the current stake.
    /// Otherwise the first validator to link its hotkey would become the entire committee.
    pub(super) fn keeps_committee(&self, registry: &ExternalRegistry) -> bool {
        let mut remaining = BTreeSet::new();
        for member in self.acting_members(registry) {
            let known = self.uid_of(&member.hotkey).and_then(|uid| self.participant(uid));
            if member.permit
                && !member.stake.is_zero()
                && known.is_some_and(|participant| participant.role == Role::Validator)
                && !self.was_slashed(&member.hotkey)
                && self.is_present_as(&member.hotkey, member.uid)
            {
                remaining.insert(member.hotkey);
            }
        }
        if self.external.is_some() || !self.hyperparameters().extensions.links {
            return !remaining.is_empty();
        }

        let kept = self.committee().into_iter().filter(|member| remaining.contains(&member.hotkey));
        let total = u128::from(self.committee_stake().get());
        stake_of(kept.map(|member| member.stake.get())).saturating_mul(3) > total.saturating_mul(2)
    }

    /// Whether the absence rule allows `hotkey` a permit at `next`, its uid in a snapshot. A hotkey
    /// that moves to another uid loses its heartbeat, so it qualifies only if it already has a
    /// permit.
    fn is_present_as(&self, hotkey: &Hotkey, next: Uid) -> bool {
        self.uid_of(hotkey).is_some_and(|uid| {
            let has_permit = self.participant(uid).is_some_and(|participant| participant.permit);
            has_permit || self.absent_from(uid).is_none() || (uid == next && !self.is_unseated(uid))
        })
    }

    /// Replaces the participants with the members of a snapshot imported in `epoch`.
    ///
    /// A hotkey that is already registered keeps its role, seed and nonce. A uid that changes hands
    /// loses its weights, bonds and other data, and all entries that refer to it are removed.
    pub(super) fn adopt_registry(&mut self, registry: &ExternalRegistry, epoch: Epoch) {
        self.end_absent_links(registry);
        let members = self.acting_members(registry);
        self.swap_miner_hotkeys(registry, &members);
        let next: BTreeMap<Uid, Participant> = members
            .iter()
            .map(|member| (member.uid, self.participant_for_member(member, epoch)))
            .collect();

        let last = next.keys().next_back().map_or(0, |uid| uid.index().saturating_add(1));
        let slots = self.slots.len().max(last);
        self.weights.resize(slots, SparseRow::new());
        self.bonds.resize(slots, SparseRow::new());
        self.slots.resize(slots, None);

        // A hotkey that moves to another uid stays on its track.
        let tracks: BTreeMap<_, _> =
            self.participants().map(|(uid, known)| (known.hotkey, self.track_of(uid))).collect();
        let uids = (0..=u16::MAX).map(Uid::new).take(slots);
        for uid in uids {
            let hotkey = next.get(&uid).map(|participant| participant.hotkey);
            if self.participant(uid).map(|participant| participant.hotkey) != hotkey {
                self.clear_uid_data(uid);
                if let Some(hotkey) = hotkey {
                    self.place_newcomer(uid, tracks.get(&hotkey).copied());
                }
            }
            if let Some(slot) = self.slots.get_mut(uid.index()) {
                *slot = next.get(&uid).copied();
            }
        }
        self.trim();
        self.uids = index(&self.slots);

        for participant in next.values() {
            self.open_account(participant.coldkey);
        }

        let permitted = members.iter().filter(|member| member.permit);
        let permits = permitted.map(|member| member.uid).collect();
        self.external = Some(External { point: registry.point(), permits });
        let permits = self.external_permits().unwrap_or_default();
        self.set_permits(permits);
    }

    /// Under `rules = 2` with the leader rule or tracks, gives each miner whose hotkey the chain has
    /// swapped its new one, so that it keeps its track, lead, share and submission.
    fn swap_miner_hotkeys(&mut self, registry: &ExternalRegistry, members: &[ExternalMember]) {
        let has_leader = self.hyperparameters().extensions.leader_rule().is_some();
        if self.rules() < Rules::V2 || !(has_leader || self.has_tracks()) {
            return;
        }
        inject!(Bug::SwapEndsLead, return);

        // Genesis uids are unrelated to the chain's, so the first snapshot has no swaps.
        let Some(last) = &self.external else { return };
        let since = last.point.height;
        let remaining: BTreeSet<Hotkey> = members.iter().map(|member| member.hotkey).collect();
        for member in members {
            if !self.uids.contains_key(&member.hotkey)
                && let Some(Some(old)) = self.slots.get_mut(member.uid.index())
                && old.role == Role::Miner
                && old.coldkey == member.coldkey
                && !remaining.contains(&old.hotkey)
                && !registered_since(registry, member.uid, since)
            {
                old.hotkey = member.hotkey;
            }
        }
        self.uids = index(&self.slots);
    }

    /// Builds the participant for a snapshot member, keeping the local data of a known hotkey.
    fn participant_for_member(&self, member: &ExternalMember, epoch: Epoch) -> Participant {
        let previous_uid = self.uid_of(&member.hotkey);
        let mut participant = match previous_uid.and_then(|uid| self.participant(uid)) {
            Some(known) => *known,
            None => Participant::newcomer(&newcomer(member), epoch),
        };
        if previous_uid.is_some_and(|uid| uid != member.uid) {
            participant.registered_at = epoch;
            participant.last_update = epoch;
        }
        participant.coldkey = member.coldkey;
        participant.stake = member.stake;
        participant
    }
}

/// The registration of a hotkey that is new to this subnet. Its role is unknown, so it is a miner
/// until it signs a `serve` operation.
const fn newcomer(member: &ExternalMember) -> Newcomer {
    Newcomer { hotkey: member.hotkey, coldkey: member.coldkey, role: Role::Miner, seed_tail: None }
}

/// The registry observations and snapshots that committee members submitted in one cut.
#[derive(Debug, Default)]
pub(super) struct Observed<'a> {
    pub(super) observers: BTreeMap<ExternalPoint, BTreeSet<Hotkey>>,
    pub(super) snapshots: BTreeMap<Digest, &'a ExternalRegistry>,
}

impl<'a> Observed<'a> {
    /// Chooses the snapshot that the cut imports, if any.
    ///
    /// Members with more than 1/3 of the stake must have observed it, the cut must contain it, and
    /// it must leave a committee. Among several, the newest wins, then the one observed by more
    /// stake, then the lower digest.
    pub(super) fn choose_snapshot(
        &self,
        before: &State,
        state: &State,
    ) -> Option<&'a ExternalRegistry> {
        let committee = before.committee();
        let total = stake_of(committee.iter().map(|member| member.stake.get()));
        let stakes: BTreeMap<Hotkey, u64> =
            committee.into_iter().map(|member| (member.hotkey, member.stake.get())).collect();

        let candidates = self.observers.iter().filter_map(|(point, members)| {
            let stake = stake_of(members.iter().filter_map(|hotkey| stakes.get(hotkey).copied()));
            let registry = *self.snapshots.get(&point.digest)?;
            let is_agreed = stake.saturating_mul(3) > total && registry.point() == *point;
            let rank = (point.height, stake, Reverse(point.digest));
            (is_agreed && state.keeps_committee(registry)).then_some((rank, registry))
        });
        candidates.max_by_key(|(rank, _)| *rank).map(|(_, registry)| registry)
    }
}

/// Sums stakes in `u128`, so that the total cannot overflow.
pub(super) fn stake_of(stakes: impl Iterator<Item = u64>) -> u128 {
    stakes.fold(0, |sum, stake| sum.saturating_add(stake.into()))
}
