//! Heartbeats, absence and admission of validators (`docs/spec/seats.md`).
//!
//! A validator is unseated by withholding its permit, so the definition of the committee
//! (validators with a permit and stake) needs no exception for absence.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use ganglion_types::extensions::Rules;
use ganglion_types::{Coldkey, Epoch, Hotkey, Rao, Uid, inject};

use super::receipt::Refusal;
use super::stake::sum;
use super::state::State;

/// The maximum number of epochs after the one being closed for which a heartbeat may be valid. This
/// limits how long it can be replayed.
pub const HEARTBEAT_EPOCHS: u64 = 2;

/// The per-uid state of `[committee]` and `[rewards]`. The default value is not stored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Seat {
    /// The epoch of the uid's last heartbeat or, if it had a permit then, of a later change of
    /// `absence_epochs`.
    pub heard: Option<Epoch>,
    /// Whether the committee has admitted the validator.
    pub admitted: bool,
    /// The coldkeys that approve the validator's admission. Cleared once it is admitted.
    pub approvals: BTreeSet<Coldkey>,
    /// Whether the pay of the uid's owner is staked automatically.
    pub restakes: bool,
}

/// Whether overdue members lose their seats, supposing that `absent` is overdue too.
///
/// Under `rules = 5` that must buy tolerance, because an unseated member that returns cannot end a
/// halt. Four present members can always lose one. Fewer must be able to, and none of them may
/// become indispensable, or else one rao would decide it among four equal founders.
#[must_use]
pub fn unseats(state: &State, absent: Option<Uid>) -> bool {
    let members = state.participants().filter(|(_, participant)| participant.is_member());
    let present = members.filter(|(uid, _)| !state.is_overdue(*uid) && Some(*uid) != absent);
    let stakes: Vec<Rao> = present.map(|(_, member)| member.stake).collect();

    let can_spare = |stake: &Rao, total: Rao| stake.get().saturating_mul(3) < total.get();
    let (before, after) = (state.committee_stake(), sum(stakes.iter().copied()));
    let is_gain = stakes.iter().any(|stake| can_spare(stake, after))
        && stakes.iter().all(|stake| can_spare(stake, after) == can_spare(stake, before));
    state.rules() < Rules::V5 || stakes.len() >= 4 || is_gain
}

impl State {
    /// The seat row of a uid, if it has one.
    #[must_use]
    pub fn seat_of(&self, uid: Uid) -> Option<&Seat> {
        self.seats.get(&uid)
    }

    /// Applies `change` to a uid's seat row, and removes the row if it then has the default value.
    pub(super) fn change_seat(&mut self, uid: Uid, change: impl FnOnce(&mut Seat)) {
        let mut seat = self.seats.remove(&uid).unwrap_or_default();
        change(&mut seat);
        if seat != Seat::default() {
            self.seats.insert(uid, seat);
        }
    }

    /// The epoch from which a validator's absence counts; `None` if it has never been present.
    fn last_present(&self, uid: Uid) -> Option<Epoch> {
        let participant = self.participant(uid)?;
        self.seats
            .get(&uid)
            .and_then(|seat| seat.heard)
            .or(participant.permit.then_some(participant.registered_at))
    }

    /// The first epoch whose cut may contain a uid's next heartbeat. `None` if no heartbeat is
    /// needed, because `absence_epochs` is 0 or the uid is not a validator with stake.
    #[must_use]
    pub fn heartbeat_due(&self, uid: Uid) -> Option<Epoch> {
        let rules = self.hyperparameters().extensions.committee;
        if rules.absence_epochs == 0 || self.participant(uid)?.stake_weight() == 0 {
            return None;
        }
        let Some(at) = self.last_present(uid) else { return Some(Epoch::GENESIS) };
        Some(Epoch::new(at.get().saturating_add(rules.heartbeat_interval())))
    }

    /// The epoch at whose end a uid loses its permit unless a heartbeat is included by then; `None`
    /// if `absence_epochs` is 0.
    #[must_use]
    pub fn absent_from(&self, uid: Uid) -> Option<Epoch> {
        let period = u64::from(self.hyperparameters().extensions.committee.absence_epochs);
        if period == 0 {
            return None;
        }
        let Some(at) = self.last_present(uid) else { return Some(Epoch::GENESIS) };
        Some(Epoch::new(at.get().saturating_add(period)))
    }

    fn is_overdue(&self, uid: Uid) -> bool {
        self.absent_from(uid).is_some_and(|from| from <= self.next_epoch())
    }

    /// Whether a uid has no permit, and gets none until a cut contains its heartbeat.
    #[must_use]
    pub fn is_unseated(&self, uid: Uid) -> bool {
        inject!(Bug::UnseatedReturns, return false);
        self.participant(uid).is_some_and(|participant| !participant.permit) && self.is_overdue(uid)
    }

    /// Revokes the permits of members whose heartbeat is overdue, the longest absent first.
    ///
    /// Over 2/3 of the stake certifies each epoch, so less than a third can really be absent. Less
    /// than a third is therefore unseated per epoch, which also keeps the committee from becoming
    /// empty.
    pub(super) fn unseat_absent(&mut self) {
        inject!(Bug::AbsentKept, return);
        if !unseats(self, None) {
            return;
        }

        let members = self.participants().filter(|(_, participant)| participant.is_member());
        let overdue = members.filter(|(uid, _)| self.is_overdue(*uid));
        let overdue: BTreeSet<_> =
            overdue.map(|(uid, member)| (self.last_present(uid), uid, member.stake)).collect();

        let total = self.committee_stake().get();
        let mut unseated = 0_u64;
        for (_, uid, stake) in overdue {
            let more = unseated.saturating_add(stake.get());
            if more.saturating_mul(3) < total
                && let Some(participant) = self.participant_mut(uid)
            {
                participant.permit = false;
                unseated = more;
            }
        }
    }

    /// Restarts the absence period of every permit holder after `absence_epochs` has changed,
    /// because its last heartbeat was timed for the old value.
    pub(super) fn restart_absence(&mut self) {
        let is_on = self.hyperparameters().extensions.committee.absence_epochs > 0;
        let holders =
            self.participants().filter(|(_, participant)| participant.permit).map(|(uid, _)| uid);
        let epoch = self.next_epoch();
        for uid in holders.collect::<Vec<_>>() {
            self.change_seat(uid, |seat| seat.heard = is_on.then_some(epoch));
        }
    }

    /// The validators that registrations do not prune although they may have no permit.
    ///
    /// With `absence_epochs`, these are the `max_validators` with the most stake. Under `rules = 3`
    /// they must reach the stake threshold, and admitted validators are protected too.
    pub(super) fn reserved_uids(&self) -> BTreeSet<Uid> {
        let rules = self.hyperparameters();
        let mut reserved = BTreeSet::new();
        let mut least = 1;
        if self.rules() >= Rules::V3 {
            reserved
                .extend(self.seats.iter().filter(|(_, seat)| seat.admitted).map(|(uid, _)| uid));
            least = rules.stake_threshold.get().max(1);
        }
        inject!(Bug::DustReserved, least = 1);

        if rules.extensions.committee.absence_epochs > 0 {
            let staked = self.participants().filter(|(_, other)| other.stake_weight() >= least);
            let ranked: BTreeSet<_> =
                staked.map(|(uid, participant)| (Reverse(participant.stake), uid)).collect();
            reserved
                .extend(ranked.into_iter().take(rules.max_validators.into()).map(|(_, uid)| uid));
        }
        reserved
    }

    /// Whether a uid is still held by a validator that had stake at genesis.
    #[must_use]
    pub fn is_founder(&self, uid: Uid) -> bool {
        self.participant(uid).is_some_and(|participant| participant.registered_at == Epoch::GENESIS)
            && self.manifest.has_founder(uid)
    }

    /// Whether a uid may receive stake under `committee.approval`. Founders and uids that already
    /// have stake need no approval.
    #[must_use]
    pub fn is_admitted(&self, uid: Uid) -> bool {
        !self.hyperparameters().extensions.committee.approval
            || self.is_founder(uid)
            || self.participant(uid).is_some_and(|participant| !participant.stake.is_zero())
            || self.seats.get(&uid).is_some_and(|seat| seat.admitted)
    }

    /// The stake of the members whose coldkeys approve the admission of a uid.
    #[must_use]
    pub fn admission_support(&self, uid: Uid) -> Rao {
        let Some(seat) = self.seats.get(&uid) else { return Rao::ZERO };
        let members = self.participants().filter(|(_, participant)| participant.is_member());
        let approving = members.filter(|(_, member)| seat.approvals.contains(&member.coldkey));
        sum(approving.map(|(_, member)| member.stake))
    }

    /// Records an approval, and admits the uid if over 2/3 of the committee's stake now approves.
    pub(super) fn approve_admission(&mut self, by: Coldkey, uid: Uid) -> Result<(), Refusal> {
        if self.is_admitted(uid) {
            return Err(Refusal::AlreadyAdmitted);
        }

        let voters = self.eligible_voters();
        self.change_seat(uid, |seat| {
            seat.approvals.insert(by);
            seat.approvals.retain(|coldkey| voters.contains(coldkey));
        });

        let support = self.admission_support(uid).get();
        let total = self.committee_stake().get();
        let is_approved = support.saturating_mul(3) > total.saturating_mul(2);
        inject!(Bug::AdmittedByThird, is_approved = support.saturating_mul(3) > total);
        if is_approved {
            self.change_seat(uid, |seat| {
                seat.admitted = true;
                seat.approvals.clear();
            });
        }
        Ok(())
    }

    /// Records a heartbeat. Returns `false` if the hotkey lost its uid earlier in this cut.
    pub(super) fn record_heartbeat(&mut self, hotkey: &Hotkey) -> bool {
        let Some(uid) = self.uid_of(hotkey) else { return false };
        let epoch = self.next_epoch();
        self.change_seat(uid, |seat| seat.heard = Some(epoch));
        true
    }

    /// Whether the pay of a uid's owner becomes entering stake.
    #[must_use]
    pub fn restakes(&self, uid: Uid) -> bool {
        inject!(Bug::RestakeIgnored, return false);
        self.hyperparameters().extensions.rewards.restaking
            && self.seats.get(&uid).is_some_and(|seat| seat.restakes)
            && self.participant(uid).is_some_and(|participant| participant.stake_weight() > 0)
    }
}
