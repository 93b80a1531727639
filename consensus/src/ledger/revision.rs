//! Proposed changes of the subnet's parameters (`docs/spec/operations.md`, "Revisions").

use std::collections::BTreeSet;

use ganglion_types::extensions::Rules;
use ganglion_types::parameters::Declaration;
use ganglion_types::{
    Change, Coldkey, Epoch, Hotkey, Parameter, ParameterClass, Parameters, Rao, TaskParams, inject,
};

use super::stake::sum;
use super::state::{Participant, State};
use super::tracks::violations;

/// The maximum number of pending revisions.
pub const REVISIONS_MAX: usize = 16;
/// The maximum number of pending revisions proposed by the subnet's owner or, under `rules = 2`, by
/// any one key.
pub const OWNER_REVISIONS_MAX: usize = 4;
/// The minimum number of epochs from the cut with a revision that the owner decides alone to the
/// first epoch in which it applies. Under `rules = 2` this applies only to closing registration.
pub const OWNER_DELAY: u64 = 2;
/// The maximum number of epochs from the one being closed to a revision's requested first epoch.
/// Under `rules = 2`, `revision_delay` is added.
pub const REVISION_AHEAD_MAX: u64 = 100_000;

/// A proposed change of parameters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Revision {
    /// The key that proposed the revision: a coldkey or, with an external registry under `rules = 2`,
    /// possibly a hotkey.
    pub proposer: Coldkey,
    /// The parameter changes, in strictly ascending order of parameter number.
    pub changes: Vec<Change>,
    /// The first epoch in which the revision applies: as requested until it is approved, then
    /// fixed, unless it must wait for a rollback.
    pub effective: Epoch,
    /// The epoch of the cut that contains the proposal.
    pub proposed_at: Epoch,
    /// The keys that approve the revision, of the same kinds as `proposer`. Until it is approved, keys
    /// that vote for no committee member are removed at the end of each epoch.
    pub approvals: BTreeSet<Coldkey>,
    /// The epoch at whose end the revision was approved; `None` while it is unapproved.
    pub approved_at: Option<Epoch>,
    /// The new task params, if the revision replaces them. `changes` is then empty.
    pub task_params: Option<TaskParams>,
}

impl Revision {
    /// The revision's class: committee if any changed parameter has that class, otherwise owner.
    #[must_use]
    pub fn class(&self) -> ParameterClass {
        if self.task_params.is_some() {
            return ParameterClass::Owner;
        }
        inject!(
            Bug::TrackOwnerDecides,
            if self.changes.is_empty() {
                return ParameterClass::Owner;
            }
        );
        let classes = self.changes.iter().filter_map(|change| Parameter::of(change.parameter));
        classes.map(|parameter| parameter.class).max().unwrap_or(ParameterClass::Committee)
    }
}

/// Whether the changes close registration and do nothing else.
#[must_use]
pub fn closes_registration(changes: &[Change]) -> bool {
    const SWITCHES: [u32; 2] = [
        Declaration::known("registration_allowed").number,
        Declaration::known("max_registrations_per_epoch").number,
    ];
    !changes.is_empty()
        && changes.iter().all(|change| change.value == 0 && SWITCHES.contains(&change.parameter))
}

impl State {
    /// The delay, in epochs, of parameters that the owner changes alone, unless it closes registration.
    #[must_use]
    pub fn owner_delay(&self) -> u64 {
        if self.rules() >= Rules::V2 { self.hyperparameters().revision_delay } else { OWNER_DELAY }
    }
}

/// The class that decides a pending revision. Tracks divide pay, so they are the committee's, also
/// together with task params.
#[must_use]
pub fn class_of(state: &State, number: u64, revision: &Revision) -> ParameterClass {
    if revision.task_params.is_some() && state.proposed_tracks(number).is_some() {
        return ParameterClass::Committee;
    }
    state.deciding_class(revision.class())
}

impl State {
    /// The epoch at whose end a revision lapses unless it is approved.
    #[must_use]
    pub fn lapses_at(&self, revision: &Revision) -> Epoch {
        let period = self.hyperparameters().extensions.committee.voting_epochs.into();
        let end = Epoch::new(revision.proposed_at.get().saturating_add(period));
        // The period may have been shortened since the proposal.
        if revision.approved_at.is_none() { end.max(self.next_epoch()) } else { end }
    }

    /// Whether members' hotkeys may propose and approve revisions. The coldkeys of an external registry
    /// are usually sr25519 keys, which cannot sign operations.
    #[must_use]
    pub fn hotkeys_vote(&self) -> bool {
        self.follows() && self.rules() >= Rules::V2
    }
}

/// Whether one of a member's keys has approved a revision.
#[must_use]
pub fn approves(state: &State, member: &Participant, revision: &Revision) -> bool {
    voting_keys(state, member).any(|key| revision.approvals.contains(&key))
}

/// A hotkey as a revision records it. Whoever has a key can sign in either role, so the role is not
/// recorded.
pub(super) const fn as_voter(hotkey: &Hotkey) -> Coldkey {
    Coldkey::new(*hotkey.as_bytes())
}

pub(super) fn voting_keys(
    state: &State,
    member: &Participant,
) -> impl Iterator<Item = Coldkey> + use<> {
    std::iter::once(member.coldkey).chain(state.hotkeys_vote().then_some(as_voter(&member.hotkey)))
}

impl State {
    /// The first epoch in which a revision is no longer pending, assuming no further approvals.
    #[must_use]
    pub fn revision_gone_from(&self, revision: &Revision) -> Epoch {
        match revision.approved_at {
            Some(_) => revision.effective,
            None => self.lapses_at(revision).next(),
        }
    }

    /// The pending revisions that keep a coldkey from proposing another; empty if it may.
    pub(super) fn blocking_revisions(&self, by: &Coldkey) -> Vec<&Revision> {
        let own: Vec<&Revision> =
            self.revisions.values().filter(|revision| revision.proposer == *by).collect();
        let is_owner = self.manifest.owner == Some(*by);
        // Under version 2, an approved revision does not block its proposer for the whole delay.
        let blocking =
            own.iter().find(|revision| revision.approved_at.is_none() || self.rules() < Rules::V2);
        match blocking {
            Some(open) if !is_owner => vec![*open],
            _ if own.len() >= OWNER_REVISIONS_MAX => own,
            _ => Vec::new(),
        }
    }

    /// The latest first epoch that a revision in the next cut may request.
    pub(super) fn latest_effective(&self) -> Epoch {
        let notice =
            if self.rules() >= Rules::V2 { self.hyperparameters().revision_delay } else { 0 };
        Epoch::new(
            self.next_epoch().get().saturating_add(REVISION_AHEAD_MAX).saturating_add(notice),
        )
    }

    /// Whether a revision can no longer be withdrawn: the committee has approved it, or nodes already
    /// rely on it through [`Self::parameters_to_come`].
    pub(super) fn is_final(&self, number: u64, revision: &Revision) -> bool {
        revision.approved_at.is_some()
            && (!self.is_owner_decision(number, revision)
                || revision.effective <= self.next_epoch().next())
    }

    /// The version of the rules in force.
    pub(super) const fn rules(&self) -> Rules {
        self.parameters.hyperparameters.extensions.rules
    }

    /// The class that decides a change of `class` in this subnet. Under the leader rule that is
    /// always the committee, so that the owner cannot pick the winner.
    #[must_use]
    pub fn deciding_class(&self, class: ParameterClass) -> ParameterClass {
        let has_leader_rule = self.hyperparameters().extensions.leader_rule().is_some();
        inject!(Bug::OwnerRevisesAlone, has_leader_rule = false);
        if has_leader_rule { ParameterClass::Committee } else { class }
    }

    /// Whether the subnet's owner proposed the revision and may decide it alone.
    fn is_owner_decision(&self, number: u64, revision: &Revision) -> bool {
        class_of(self, number, revision) == ParameterClass::Owner
            && self.manifest.owner == Some(revision.proposer)
    }

    /// Whether a coldkey may propose revisions: it owns the subnet or a committee member.
    #[must_use]
    pub fn may_propose(&self, coldkey: &Coldkey) -> bool {
        self.manifest.owner == Some(*coldkey) || self.may_approve(coldkey)
    }

    /// Whether a coldkey may approve revisions: it owns a committee member.
    #[must_use]
    pub fn may_approve(&self, coldkey: &Coldkey) -> bool {
        self.participants()
            .any(|(_, participant)| participant.coldkey == *coldkey && participant.is_member())
    }

    /// The keys that may approve revisions.
    pub(super) fn eligible_voters(&self) -> BTreeSet<Coldkey> {
        let members = self.participants().filter(|(_, participant)| participant.is_member());
        members.flat_map(|(_, member)| voting_keys(self, member)).collect()
    }

    /// Removes the votes of a node key whose link ends, because it may have been stolen.
    pub(super) fn drop_approvals(&mut self, key: &Hotkey) {
        if self.hotkeys_vote() {
            for open in
                self.revisions.values_mut().filter(|revision| revision.approved_at.is_none())
            {
                open.approvals.remove(&as_voter(key));
            }
            for votes in self.revocations.votes.values_mut() {
                votes.remove(&as_voter(key));
            }
        }
    }

    /// Whether `key` proposed a revision, or replaced the node key that did.
    pub(super) fn may_withdraw(&self, key: &Coldkey, revision: &Revision) -> bool {
        let proposer = Hotkey::new(*revision.proposer.as_bytes());
        let is_inherited = self.hotkeys_vote() && !self.may_propose(&revision.proposer);
        revision.proposer == *key
            || (is_inherited && self.successors(&proposer).any(|next| as_voter(&next) == *key))
    }

    /// Whether an unapproved revision lapses early, so that a replaced key leaves no proposal behind.
    pub(super) fn is_abandoned(&self, revision: &Revision) -> bool {
        self.hotkeys_vote()
            && revision.approvals.is_empty()
            && self.manifest.owner != Some(revision.proposer)
    }

    /// The total stake of the committee members that approve a revision. Each counts once.
    #[must_use]
    pub fn support(&self, revision: &Revision) -> Rao {
        let members = self.participants().filter(|(_, participant)| participant.is_member());
        let approving = members.filter(|(_, member)| approves(self, member, revision));
        let approving: Vec<&Participant> = approving.map(|(_, member)| member).collect();
        let support = sum(approving.iter().map(|member| member.stake));
        inject!(Bug::VoteCountedTwice, {
            let is_double = |member: &&Participant| {
                voting_keys(self, member).filter(|key| revision.approvals.contains(key)).count() > 1
            };
            let doubles = approving.into_iter().filter(is_double).map(|member| member.stake);
            return sum(doubles.chain([support]));
        });
        support
    }

    /// The total stake of the committee.
    #[must_use]
    pub fn committee_stake(&self) -> Rao {
        sum(self
            .participants()
            .filter(|(_, participant)| participant.is_member())
            .map(|(_, member)| member.stake))
    }

    /// The earliest epoch in which a revision can apply if it is approved at the end of `epoch`;
    /// `None` if it lacks the required support.
    pub(super) fn earliest_effective(
        &self,
        number: u64,
        revision: &Revision,
        epoch: Epoch,
    ) -> Option<Epoch> {
        let is_owner_only = self.is_owner_decision(number, revision);
        if !is_owner_only {
            let support = u128::from(self.support(revision).get());
            let total = u128::from(self.committee_stake().get());
            let is_approved = support.saturating_mul(3) > total.saturating_mul(2);
            inject!(Bug::RevisedByThird, is_approved = support.saturating_mul(3) > total);
            if !is_approved {
                return None;
            }
        }

        // New task params may name a new model, so the full delay applies even to the owner.
        let delay = if !is_owner_only || revision.task_params.is_some() {
            self.hyperparameters().revision_delay
        } else if closes_registration(&revision.changes) {
            OWNER_DELAY
        } else {
            self.owner_delay()
        };
        inject!(Bug::PackageEarly, delay = if revision.task_params.is_some() { 0 } else { delay });
        Some(Epoch::new(epoch.get().saturating_add(delay)))
    }

    /// The parameters with `changes` applied; `None` if they would break a manifest rule, lower
    /// `rules` or allow fewer uids than are in use.
    #[must_use]
    pub fn revised(&self, changes: &[Change]) -> Option<Parameters> {
        self.with_changes(self.parameters, changes)
    }

    /// The parameters of the epoch after the next one. They are already final, because a revision
    /// approved in the next cut applies two epochs later at the earliest.
    #[must_use]
    pub fn parameters_to_come(&self) -> Parameters {
        let due = self.next_epoch().next();
        let approved = self.revisions.values().filter(|revision| revision.approved_at.is_some());
        approved.filter(|revision| revision.effective <= due).fold(
            self.parameters,
            |parameters, revision| {
                self.with_changes(parameters, &revision.changes).unwrap_or(parameters)
            },
        )
    }

    fn with_changes(&self, mut parameters: Parameters, changes: &[Change]) -> Option<Parameters> {
        let version = parameters.hyperparameters.extensions.rules;
        let set = changes.iter().all(|change| parameters.set(change));
        let rules = &parameters.hyperparameters;
        // With `registry.max_uids`, that field bounds the uids instead.
        let has_capacity =
            rules.registry_max_uids.is_some() || rules.max_allowed_uids >= self.uid_count();
        let is_upward = rules.extensions.rules >= version;
        (set && has_capacity
            && is_upward
            && violations(self, &parameters, self.tracks()).is_empty())
        .then_some(parameters)
    }

    /// Puts `parameters` in force, and clamps the difficulty and the burn price to the new bounds.
    pub(super) fn adopt(&mut self, parameters: Parameters) {
        let rules = &parameters.hyperparameters;
        let chain = &mut self.chain;
        chain.difficulty = chain.difficulty.clamp(rules.min_difficulty, rules.max_difficulty);
        chain.burn_price = chain.burn_price.clamp(rules.min_burn, rules.max_burn);
        self.parameters = parameters;
    }
}
