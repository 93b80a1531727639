//! Derives a successor's manifest from the parent's last state.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::manifest::{
    AmountKind, CarriedAmount, CarriedMember, CarriedRow, ManifestExtensions, Succession,
};
use ganglion_types::{
    Coldkey, Digest, Epoch, GenesisParticipant, GenesisTracks, Hotkey, Hyperparameters, Manifest,
    Rao, Role, TaskSpec, TrackId, Uid, inject,
};

use super::super::contest::{Lead, Reign, SubmissionStatus, WinningEntry};
use super::super::eras::Eras;
use super::super::revocation::Revocations;
use super::super::state::State;
use super::RelaunchError;

const FIRST: Epoch = Epoch::GENESIS.next();

impl State {
    /// Builds the manifest of a subnet that continues this state, with all stake on the hotkeys in
    /// `without` unbonding. This is a pure function, so operators with the same arguments get the
    /// same subnet id.
    ///
    /// # Errors
    /// A [`RelaunchError`] if the subnet has an external registry, a hotkey in `without` has no
    /// stake, or no committee would remain.
    pub fn successor(
        &self,
        without: &BTreeSet<Hotkey>,
        genesis_time: u64,
    ) -> Result<Manifest, RelaunchError> {
        if self.follows() {
            return Err(RelaunchError::Registry);
        }

        let mut state = self.mutable_copy();
        for hotkey in without {
            let uid = self.uid_of(hotkey).ok_or(RelaunchError::NoStake(*hotkey))?;
            if self.participant(uid).is_none_or(|participant| participant.stake.is_zero()) {
                return Err(RelaunchError::NoStake(*hotkey));
            }
            inject!(Bug::RelaunchKeepsStake, continue);
            state.unbond_all(uid);
        }
        if state.committee().is_empty() {
            return Err(RelaunchError::NoCommittee);
        }

        let members = state.participants().map(|(uid, participant)| {
            let founder = self.is_founder(uid) && !without.contains(&participant.hotkey);
            CarriedMember::new(uid, participant.permit, participant.take, founder)
        });
        let mut succession = Succession {
            subnet: self.subnet,
            epoch: self.epoch(),
            without: without.iter().copied().collect(),
            members: members.collect(),
            amounts: state.carried_amounts(),
            age: self.manifest.age_at(self.epoch()),
            queue: state.queue(),
            ..Succession::default()
        };

        // The queue is recorded first, because this erases the epochs that determine its order.
        state.restart_epochs();
        succession.rows = state.carried_rows();

        let mut extensions = ManifestExtensions::from(succession);
        extensions.tracks = self.carried_tracks();

        let balances = state.accounts.iter().map(|(coldkey, account)| (*coldkey, account.balance));
        Ok(Manifest {
            name: self.manifest.name.clone(),
            salt: self.manifest.salt,
            genesis_time,
            epoch_ms: self.timing().epoch_ms,
            phases: self.timing().phases,
            task: TaskSpec { params: self.task_params.clone(), ..self.manifest.task.clone() },
            hyperparameters: self.carried_rules(),
            participants: state.carried_participants(),
            accounts: balances.collect(),
            owner: self.manifest.owner,
            parent: Some(self.head),
            registry: None,
            extensions,
        })
    }

    fn carried_tracks(&self) -> GenesisTracks {
        let miners = self.participants().map(|(uid, miner)| (miner.hotkey, self.track_of(uid)));
        let miners = miners.filter(|(_, track)| *track != TrackId::FIRST).collect();
        inject!(Bug::TrackLostInRelaunch, miners = [].into());
        GenesisTracks { tracks: self.tracks.table.tracks.clone(), miners }
    }

    fn carried_rules(&self) -> Hyperparameters {
        let rules = *self.hyperparameters();
        // A revision can set more than a manifest's file can express. Either value means "never".
        let activity_cutoff = rules.activity_cutoff.min(i64::MAX.unsigned_abs());
        Hyperparameters { activity_cutoff, ..rules }
    }

    /// Unbonds all stake on a uid and refunds its entering amounts. The uid stays registered.
    fn unbond_all(&mut self, uid: Uid) {
        let Some(participant) = self.participant(uid).copied() else { return };
        let own = self.own_stake(uid);
        let epoch = self.epoch();

        for coldkey in self.delegators(uid).into_keys() {
            self.evict_delegator(uid, coldkey, epoch);
        }
        self.refund_entering(participant.hotkey);
        self.leaving.remove(&(uid, participant.coldkey));
        self.unbond(participant.hotkey, participant.coldkey, own, epoch);

        if let Some(participant) = self.participant_mut(uid) {
            participant.stake = Rao::ZERO;
            participant.permit = false;
        }
        self.change_seat(uid, |seat| {
            seat.admitted = false;
            seat.approvals.clear();
        });
    }

    /// The successor's genesis participants. Validators get a zero seed tail, because the next
    /// elements of the parent's seed chains may be public. No chain hashes to zero, so every
    /// validator's node registers a new chain in the first epoch.
    fn carried_participants(&self) -> Vec<GenesisParticipant> {
        let carried = self.participants().map(|(_, participant)| GenesisParticipant {
            hotkey: participant.hotkey,
            coldkey: participant.coldkey,
            role: participant.role,
            stake: participant.stake,
            seed_tail: (participant.role == Role::Validator).then_some(Digest::ZERO),
        });
        carried.collect()
    }

    fn carried_amounts(&self) -> Vec<CarriedAmount> {
        let delegated = self.amounts_on_uids(AmountKind::Delegated, &self.delegations);
        let leaving = self.amounts_on_uids(AmountKind::Leaving, &self.leaving);
        let entering = self.entering.iter().map(|((hotkey, coldkey), amount)| {
            CarriedAmount::new(AmountKind::Entering, *hotkey, *coldkey, *amount)
        });
        let unbonding = self.unbonding.iter().map(|((release, hotkey, coldkey), amount)| {
            // The successor counts its epochs from 0, so only the remaining wait carries over.
            let wait = Epoch::new(release.get().saturating_sub(self.epoch().get()));
            inject!(Bug::RelaunchDelaysRelease, wait = *release);
            CarriedAmount::new(AmountKind::Unbonding(wait), *hotkey, *coldkey, *amount)
        });

        let mut all: Vec<_> = delegated.chain(entering).chain(leaving).chain(unbonding).collect();
        inject!(Bug::RelaunchDropsEntering, {
            all.retain(|amount| amount.kind != AmountKind::Entering);
        });
        all.sort_unstable();
        all
    }

    fn amounts_on_uids(
        &self,
        kind: AmountKind,
        amounts: &BTreeMap<(Uid, Coldkey), Rao>,
    ) -> impl Iterator<Item = CarriedAmount> {
        amounts.iter().filter_map(move |((uid, coldkey), amount)| {
            Some(CarriedAmount::new(kind, self.participant(*uid)?.hotkey, *coldkey, *amount))
        })
    }

    /// Rebases the epochs in the carried rows to the successor's genesis, and drops the data that
    /// depends on the parent's weights.
    fn restart_epochs(&mut self) {
        for lead in self.leads_mut() {
            *lead = Lead {
                leader: lead.leader.as_ref().map(restarted),
                former: lead.former.iter().map(restarted).collect(),
                ..Lead::default()
            };
        }

        for submission in self.submissions.values_mut() {
            if submission.status.is_pending() {
                submission.status = SubmissionStatus::Queued;
                submission.restart();
            }
            submission.submitted_at = Epoch::GENESIS;
            submission.starts = None;
            submission.decided_at = submission.decided_at.map(|_| FIRST);
        }

        // These rows name the parent's revisions and epochs, which a successor does not have.
        self.revocations = Revocations::default();

        // Each member gets a full absence period, and a validator without a permit needs a
        // heartbeat.
        for uid in self.seats.keys().copied().collect::<Vec<_>>() {
            self.change_seat(uid, |seat| seat.heard = None);
        }

        self.eras = Eras::default();
        self.records.values_mut().for_each(|record| record.epoch = Epoch::GENESIS);
        self.links.retain(|_, link| link.key.is_some());
        self.links.values_mut().for_each(|link| link.epoch = FIRST);

        // A rotated-out hotkey never signs for the successor, so its uid must not be liable for it
        // there.
        self.former.retain(|_, former| former.successor.is_none());
        self.former.values_mut().for_each(|former| former.epoch = Epoch::GENESIS);
    }

    fn carried_rows(&self) -> Vec<CarriedRow> {
        let rows = self.rows().into_iter();
        let rows = rows.filter(|((table, key), _)| CarriedRow::is_allowed(*table, key));
        rows.map(|((table, key), value)| CarriedRow::new(table, key, value)).collect()
    }
}

fn restarted(reign: &Reign) -> Reign {
    Reign {
        since: FIRST,
        until: reign.until.map(|_| FIRST),
        entry: reign.entry.map(|entry| WinningEntry { submitted_at: Epoch::GENESIS, ..entry }),
        ..*reign
    }
}
