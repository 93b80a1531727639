//! Rebuilds and validates a state from its rows.

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion_types::{
    Coldkey, CutId, Epoch, Hotkey, Manifest, Parameters, Rao, TaskParams, Uid, limits,
};

use super::super::commits::{Commit, CommitKey};
use super::super::external::External;
use super::super::former::Former;
use super::super::marking::MarkingRecord;
use super::super::revision::Revision;
use super::super::state::{Account, Chain, Participant, State, index};
use super::extensions::{ExtensionKey, ExtensionRows};
use super::keys::{CONSENSUS, Key, TASK_PARAMS};
use super::values::Value;
use super::{RowKey, StateError, Table};
use crate::yuma::SparseRow;

const UID_OUT_OF_RANGE: &str = "is past the last uid that the subnet may have";

/// Collects the decoded rows while a state is being loaded.
#[derive(Default)]
struct Reader {
    chain: BTreeMap<(), Chain>,
    consensus: Option<Vec<u16>>,
    accounts: BTreeMap<Coldkey, Account>,
    participants: BTreeMap<Uid, Participant>,
    weights: BTreeMap<Uid, SparseRow>,
    bonds: BTreeMap<Uid, SparseRow>,
    commits: BTreeMap<CommitKey, Commit>,
    delegations: BTreeMap<(Uid, Coldkey), Rao>,
    entering: BTreeMap<(Hotkey, Coldkey), Rao>,
    leaving: BTreeMap<(Uid, Coldkey), Rao>,
    unbonding: BTreeMap<(Epoch, Hotkey, Coldkey), Rao>,
    former: BTreeMap<Hotkey, Former>,
    parameters: BTreeMap<(), Parameters>,
    task_params: Option<TaskParams>,
    revisions: BTreeMap<u64, Revision>,
    external: BTreeMap<(), External>,
    marking: BTreeMap<Uid, MarkingRecord>,
    extensions: ExtensionRows,
}

fn put<K: Key, V: Value>(
    rows: &mut BTreeMap<K, V>,
    key: &[u8],
    bytes: &[u8],
) -> Result<(), &'static str> {
    rows.insert(K::from_key(key).ok_or(K::RULE)?, V::from_bytes(bytes)?);
    Ok(())
}

impl Reader {
    fn row(&mut self, table: Table, key: &[u8], bytes: &[u8]) -> Result<(), &'static str> {
        match table {
            Table::Chain if key == CONSENSUS => {
                self.consensus = Some(Value::from_bytes(bytes)?);
                Ok(())
            }
            Table::Chain => match ExtensionKey::parse(key) {
                Some(key) => self.extensions.put(key, bytes),
                None => put(&mut self.chain, key, bytes),
            },
            Table::Accounts => put(&mut self.accounts, key, bytes),
            Table::Participants => put(&mut self.participants, key, bytes),
            Table::Weights => put(&mut self.weights, key, bytes),
            Table::Bonds => put(&mut self.bonds, key, bytes),
            Table::Commits => put(&mut self.commits, key, bytes),
            Table::Delegations => put(&mut self.delegations, key, bytes),
            Table::Entering => put(&mut self.entering, key, bytes),
            Table::Leaving => put(&mut self.leaving, key, bytes),
            Table::Unbonding => put(&mut self.unbonding, key, bytes),
            Table::Former => put(&mut self.former, key, bytes),
            Table::Parameters if key == TASK_PARAMS => {
                self.task_params = Some(TaskParams::from_bytes(bytes)?);
                Ok(())
            }
            Table::Parameters => put(&mut self.parameters, key, bytes),
            Table::Revisions => put(&mut self.revisions, key, bytes),
            Table::External => put(&mut self.external, key, bytes),
            Table::Marking => put(&mut self.marking, key, bytes),
        }
    }

    fn into_state(mut self, manifest: Arc<Manifest>, head: CutId) -> Result<State, StateError> {
        let slots = slots(self.participants)?;
        Ok(State {
            subnet: manifest.subnet_id(),
            head,
            chain: self.chain.remove(&()).ok_or(StateError::Missing(Table::Chain))?,
            accounts: self.accounts,
            weights: dense(Table::Weights, self.weights, &slots)?,
            bonds: dense(Table::Bonds, self.bonds, &slots)?,
            consensus: self.consensus,
            commits: self.commits,
            delegations: self.delegations,
            entering: self.entering,
            leaving: self.leaving,
            unbonding: self.unbonding,
            former: self.former,
            parameters: self
                .parameters
                .remove(&())
                .ok_or(StateError::Missing(Table::Parameters))?,
            task_params: self.task_params,
            revisions: self.revisions,
            revocations: self.extensions.revocations,
            external: self.external.remove(&()),
            marking: self.marking,
            lead: self.extensions.lead,
            tracks: self.extensions.tracks,
            submissions: self.extensions.submissions,
            records: self.extensions.records,
            links: self.extensions.links,
            seats: self.extensions.seats,
            eras: self.extensions.eras,
            uids: index(&slots),
            digests: super::CachedDigests::default(),
            slots,
            manifest,
        })
    }
}

impl State {
    /// Rebuilds a state from its rows. To verify that it is the certified state, compare its
    /// [`root`](Self::root) with the cut's.
    ///
    /// # Errors
    /// A `StateError` that names the invalid or missing row, or the invariant that the rows
    /// violate.
    pub fn from_rows(
        manifest: Arc<Manifest>,
        head: CutId,
        rows: &BTreeMap<RowKey, Vec<u8>>,
    ) -> Result<Self, StateError> {
        let mut read = Reader::default();
        for ((number, key), bytes) in rows {
            let table = Table::from_number(*number).ok_or(StateError::UnknownTable(*number))?;
            read.row(table, key, bytes).map_err(|rule| StateError::Row {
                table,
                key: key.clone(),
                rule,
            })?;
        }
        let state = read.into_state(manifest, head)?;
        state.check()?;
        Ok(state)
    }

    fn check(&self) -> Result<(), StateError> {
        self.check_participants()?;
        self.check_commits()?;
        self.check_stake()?;
        self.check_task_params()?;
        self.check_consensus()?;
        self.check_marking()?;
        self.check_tracks()?;
        self.check_revocations()?;
        self.check_extensions()?;

        if self.external.is_some() && !self.follows() {
            let rule = "is in a subnet that keeps its own registry";
            return Err(row_error(Table::External, &(), rule));
        }
        if let Some(id) = self.revisions.keys().find(|id| **id >= self.chain.next_revision) {
            let rule = "has a number that has not been assigned yet";
            return Err(row_error(Table::Revisions, id, rule));
        }

        let supply = self.supply();
        if supply >= u128::from(Rao::SUPPLY_MAX.get()) {
            return Err(StateError::Supply(supply));
        }
        if self.committee().is_empty() {
            return Err(StateError::NoCommittee);
        }
        Ok(())
    }

    /// Checks that the state has task params if and only if the manifest has them.
    fn check_task_params(&self) -> Result<(), StateError> {
        const UNEXPECTED: &str = "has task params, but the manifest has none";

        let proposed = self.revisions.iter().find(|(_, revision)| revision.task_params.is_some());
        let rule = match (&self.manifest.task.params, &self.task_params, proposed) {
            (Some(_), None, _) => "is missing",
            (None, Some(_), _) => UNEXPECTED,
            (None, None, Some((id, _))) => return Err(row_error(Table::Revisions, id, UNEXPECTED)),
            _ => return Ok(()),
        };
        Err(StateError::Row { table: Table::Parameters, key: TASK_PARAMS.to_vec(), rule })
    }

    /// Checks that a state after genesis stores the consensus if and only if the manifest has a
    /// consensus mode.
    fn check_consensus(&self) -> Result<(), StateError> {
        let has_mode = self.manifest.hyperparameters.liquid_alpha_consensus_mode.is_some();
        let rule = match (has_mode && self.epoch() > Epoch::GENESIS, &self.consensus) {
            (true, None) => "is missing",
            (false, Some(_)) => "is in a state that stores no consensus",
            _ => return Ok(()),
        };
        Err(StateError::Row { table: Table::Chain, key: CONSENSUS.to_vec(), rule })
    }

    fn check_marking(&self) -> Result<(), StateError> {
        for (uid, record) in &self.marking {
            let mut named = record.averages.keys().chain(record.pairs.keys()).chain([uid]);
            if named.any(|uid| self.participant(*uid).is_none()) {
                return Err(row_error(Table::Marking, uid, "names a vacant uid"));
            }
        }
        Ok(())
    }

    fn check_participants(&self) -> Result<(), StateError> {
        // `max_allowed_uids` does not bound the uids of an external registry.
        let own = usize::from(self.hyperparameters().max_allowed_uids);
        let limit = if self.follows() { limits::UIDS } else { own };
        for (uid, participant) in self.participants() {
            if uid.index() >= limit {
                return Err(row_error(Table::Participants, &uid, UID_OUT_OF_RANGE));
            }
            if self.uid_of(&participant.hotkey) != Some(uid) {
                return Err(row_error(Table::Participants, &uid, "has the hotkey of another uid"));
            }
        }
        Ok(())
    }

    fn check_commits(&self) -> Result<(), StateError> {
        for (key, commit) in self.commits() {
            let open = self.commits_of(key.uid).filter(|(other, _)| other.mechid == key.mechid);
            let rule = if self.participant(key.uid).is_none() {
                "belongs to no participant"
            } else if key.epoch > self.epoch() {
                "is for a future epoch"
            } else if commit.seed_epoch >= key.epoch {
                "follows an element of the same or a later epoch"
            } else if open.count() > limits::OPEN_COMMITS {
                "exceeds the limit of open commits for its uid"
            } else {
                continue;
            };
            return Err(row_error(Table::Commits, key, rule));
        }
        Ok(())
    }

    /// Checks that delegations fit within their uid's stake, that leaving amounts fit within their
    /// coldkey's stake, and that entering amounts belong to registered hotkeys.
    fn check_stake(&self) -> Result<(), StateError> {
        for key in self.delegations.keys() {
            let Some(participant) = self.participant(key.0) else {
                return Err(row_error(Table::Delegations, key, "belongs to no participant"));
            };
            if participant.coldkey == key.1 {
                return Err(row_error(Table::Delegations, key, "is the owner's own stake"));
            }
        }
        for (uid, participant) in self.participants() {
            if self.delegated(uid) > participant.stake {
                let rule = "has less stake than was delegated to it";
                return Err(row_error(Table::Participants, &uid, rule));
            }
        }

        for (key, amount) in &self.leaving {
            if *amount > self.staked_by(key.0, &key.1) {
                let rule = "exceeds the stake that can be withdrawn";
                return Err(row_error(Table::Leaving, key, rule));
            }
        }

        match self.entering.keys().find(|key| self.uid_of(&key.0).is_none()) {
            Some(key) => Err(row_error(Table::Entering, key, "belongs to a hotkey without a uid")),
            None => Ok(()),
        }
    }
}

fn row_error(table: Table, key: &impl Key, rule: &'static str) -> StateError {
    StateError::Row { table, key: key.to_key(), rule }
}

/// Builds the slots up to the highest uid. That uid is first checked against `limits::UIDS`,
/// because rows are untrusted and a single one must not force an allocation for all 65,536 uids.
fn slots(participants: BTreeMap<Uid, Participant>) -> Result<Vec<Option<Participant>>, StateError> {
    if let Some((uid, _)) =
        participants.last_key_value().filter(|(uid, _)| uid.index() >= limits::UIDS)
    {
        return Err(row_error(Table::Participants, uid, UID_OUT_OF_RANGE));
    }
    let mut slots = Vec::new();
    for (uid, participant) in participants {
        slots.resize(uid.index(), None);
        slots.push(Some(participant));
    }
    Ok(slots)
}

/// Expands weight or bond rows to one vector per slot. Fails if a row belongs to a vacant uid or
/// has an entry past the last slot.
fn dense(
    table: Table,
    rows: BTreeMap<Uid, SparseRow>,
    slots: &[Option<Participant>],
) -> Result<Vec<SparseRow>, StateError> {
    let mut all = vec![SparseRow::new(); slots.len()];
    for (uid, row) in rows {
        if row.last().is_some_and(|(target, _)| usize::from(*target) >= slots.len()) {
            return Err(row_error(table, &uid, "names a uid that the subnet does not have"));
        }
        match (slots.get(uid.index()), all.get_mut(uid.index())) {
            (Some(Some(_)), Some(entry)) => *entry = row,
            _ => return Err(row_error(table, &uid, "belongs to no participant")),
        }
    }
    Ok(all)
}
