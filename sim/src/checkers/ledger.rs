//! Checker: an epoch's state changes produce its state root, and no rao is created or lost.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto::{self, extension_op, registry_op::Op};
use prost::Message as _;

use super::{Stakes, wire};
use crate::host::{Committed, RowChange};

pub(crate) type Rows = BTreeMap<(u8, Vec<u8>), Vec<u8>>;

/// Numbers of tables, as `docs/spec/ledger.md` lists them.
const CHAIN: u8 = 1;
const ACCOUNTS: u8 = 2;
const PARTICIPANTS: u8 = 3;
const WEIGHTS: u8 = 4;
const BONDS: u8 = 5;
const DELEGATIONS: u8 = 7;
const ENTERING: u8 = 8;
const UNBONDING: u8 = 10;
const FORMER: u8 = 11;
const PARAMETERS: u8 = 12;
const TABLES: u8 = 13;
/// The role number of validators.
const VALIDATOR: u32 = 1;
/// The item kind of operations.
const OPERATION: u32 = 4;
/// One unit, in rao.
const UNIT: u64 = 1_000_000_000;

/// A copy of the ledger state, rebuilt from the rows that nodes write.
#[derive(Debug)]
pub struct Ledger {
    rows: Rows,
    epoch: u64,
    /// The total supply at genesis, in rao.
    genesis: u128,
    /// Extra epochs allowed for a weight reveal, under the rules of the last epoch.
    reveal_grace: u64,
    /// The committee of each epoch.
    committees: BTreeMap<u64, Stakes>,
    /// Each epoch's row changes, from the first node that stored it.
    changes: BTreeMap<u64, Vec<RowChange>>,
}

impl Ledger {
    pub(crate) fn new(genesis: Rows) -> Self {
        let mut ledger = Self {
            genesis: supply(&genesis),
            rows: genesis,
            epoch: 0,
            reveal_grace: 0,
            committees: BTreeMap::new(),
            changes: BTreeMap::new(),
        };
        ledger.committees.insert(1, ledger.next_committee());
        ledger
    }

    /// Returns the state after the last epoch.
    pub(super) const fn rows(&self) -> &Rows {
        &self.rows
    }

    /// Returns the stakes of an epoch's committee.
    pub(crate) fn committee(&self, epoch: u64) -> Option<&Stakes> {
        self.committees.get(&epoch)
    }

    /// Returns whether a hotkey holds a uid as a validator.
    pub(crate) fn is_validator(&self, hotkey: &super::Key) -> bool {
        self.participants().any(|(_, row)| row.hotkey == hotkey && row.role == VALIDATOR)
    }

    /// Returns whether a hotkey, or a key that it rotated to, was slashed.
    pub(crate) fn is_slashed(&self, hotkey: &super::Key) -> bool {
        let mut key = hotkey.to_vec();
        while let Some(row) = self.rows.get(&(FORMER, key)) {
            key = proto::FormerRow::decode(row.as_slice()).unwrap_or_default().successor;
            if key.is_empty() {
                return true;
            }
        }
        false
    }

    /// Returns the extra epochs allowed for a weight reveal, under the rules of the last epoch.
    pub(crate) const fn reveal_grace(&self) -> u64 {
        self.reveal_grace
    }

    fn next_reveal_grace(&self) -> u64 {
        let row = self.rows.get(&(PARAMETERS, Vec::new())).map_or_default(Vec::as_slice);
        let rules = proto::ParametersRow::decode(row).unwrap_or_default().hyperparameters;
        rules.unwrap_or_default().reveal_grace.into()
    }

    /// Returns the validators that have a permit and stake.
    fn next_committee(&self) -> Stakes {
        table(&self.rows, PARTICIPANTS)
            .filter_map(|(_, row)| proto::ParticipantRow::decode(row.as_slice()).ok())
            .filter(|row| row.permit && row.role == VALIDATOR && row.stake > 0)
            .map(|row| (wire::key(&row.hotkey), row.stake))
            .collect()
    }

    pub(crate) fn committed(&mut self, committed: &Committed) -> Vec<String> {
        let epoch = committed.epoch;
        if let Some(first) = self.changes.get(&epoch) {
            let same = *first == committed.rows;
            let facts = format!("two nodes changed different rows in epoch {epoch}");
            return if same { Vec::new() } else { vec![facts] };
        }
        // The copy of the state can advance only one epoch at a time.
        if epoch != self.epoch + 1 {
            return vec![format!("epoch {epoch} was stored before epoch {}", self.epoch + 1)];
        }
        let before = self.chain();
        self.reveal_grace = self.next_reveal_grace();
        let stakes = self.stakes();
        let due = self.due(&committed.items);
        for (table, key, value) in &committed.rows {
            match value {
                Some(value) => drop(self.rows.insert((*table, key.clone()), value.clone())),
                None => drop(self.rows.remove(&(*table, key.clone()))),
            }
        }
        self.epoch = epoch;
        self.changes.insert(epoch, committed.rows.clone());
        self.committees.insert(epoch + 1, self.next_committee());
        let mut facts: Vec<String> = self.root(committed).into_iter().collect();
        facts.extend(self.amounts(&before, committed));
        facts.extend(self.churn(&stakes));
        facts.extend(self.stale_rows());
        facts.extend(self.replayable(&due));
        facts.extend(self.accounts(&committed.rows));
        facts
    }

    fn participants(&self) -> impl Iterator<Item = (u32, proto::ParticipantRow)> {
        table(&self.rows, PARTICIPANTS).filter_map(|(key, row)| {
            let uid: [u8; 2] = key.as_slice().try_into().ok()?;
            let row = proto::ParticipantRow::decode(row.as_slice()).ok()?;
            Some((u16::from_be_bytes(uid).into(), row))
        })
    }

    fn stakes(&self) -> Stakes {
        self.participants().map(|(_, row)| (wire::key(&row.hotkey), row.stake)).collect()
    }

    /// Checks that stake grows by at most a tenth per epoch (`docs/spec/operations.md`, "Stake in
    /// transit").
    ///
    /// The total stake serves as an upper bound of the committee's. A key rotation looks like new
    /// stake, so the stake of hotkeys that disappeared is added to the limit.
    fn churn(&self, before: &Stakes) -> Option<String> {
        let now = self.stakes();
        let renamed: u64 =
            before.iter().filter(|(key, _)| !now.contains_key(*key)).map(|(_, stake)| stake).sum();
        let grown: u64 = now
            .iter()
            .map(|(key, stake)| stake.saturating_sub(before.get(key).copied().unwrap_or(0)))
            .sum();
        let most = (before.values().sum::<u64>() / 10).max(UNIT) + renamed;
        let epoch = self.epoch;
        (grown > most)
            .then(|| format!("epoch {epoch}: {grown} rao became stake; the limit is {most}"))
    }

    /// Checks that no weight or bond of a uid survives from before its current holder registered.
    fn stale_rows(&self) -> Option<String> {
        let held: BTreeMap<u32, u64> =
            self.participants().map(|(uid, row)| (uid, row.registered_at)).collect();
        let old = |uid: &u32| held.get(uid).is_some_and(|at| *at < self.epoch || *at == 0);
        [WEIGHTS, BONDS].into_iter().find_map(|number| {
            table(&self.rows, number).find_map(|(key, row)| {
                let by: [u8; 2] = key.as_slice().try_into().ok()?;
                let by: u32 = u16::from_be_bytes(by).into();
                let about = proto::SparseRow::decode(row.as_slice()).ok()?.uids;
                let uid = std::iter::once(&by).chain(&about).find(|uid| !old(uid))?;
                let epoch = self.epoch;
                Some(format!("epoch {epoch}: a row of uid {by} outlives the holder of uid {uid}"))
            })
        })
    }

    /// Returns the next nonce of an account or of a registered hotkey.
    fn nonce(&self, signer: &[u8]) -> Option<u64> {
        let Some(row) = self.rows.get(&(ACCOUNTS, signer.to_vec())) else {
            let mut seats = self.participants();
            return seats.find(|(_, row)| row.hotkey == signer).map(|(_, row)| row.nonce);
        };
        proto::AccountRow::decode(row.as_slice()).ok().map(|row| row.nonce)
    }

    /// Returns the signer and nonce of each operation that carries its signer's next nonce.
    fn due(&self, items: &[Vec<u8>]) -> Vec<(Vec<u8>, u64)> {
        let items = items.iter().filter_map(|item| proto::Item::decode(item.as_slice()).ok());
        items
            .filter(|item| item.kind == OPERATION)
            .filter_map(|item| proto::RegistryOp::decode(item.body.as_slice()).ok())
            .filter(uses_nonce)
            .filter(|op| self.nonce(&op.signer) == Some(op.nonce))
            .map(|op| (op.signer, op.nonce))
            .collect()
    }

    /// Checks that each due operation consumed its nonce even if it failed, so that it cannot be
    /// replayed.
    fn replayable(&self, due: &[(Vec<u8>, u64)]) -> Option<String> {
        let stays = |(signer, nonce): &&(Vec<u8>, u64)| {
            self.nonce(signer).is_some_and(|next| next <= *nonce)
        };
        let (signer, nonce) = due.iter().find(stays)?;
        let epoch = self.epoch;
        let name = wire::short(signer);
        Some(format!("epoch {epoch}: operation {nonce} of {name} can be executed again"))
    }

    /// Checks that an account is removed exactly when its coldkey has no funds and no participant
    /// (`docs/spec/operations.md`, "Stake in transit").
    fn accounts(&self, changes: &[RowChange]) -> Option<String> {
        let owners = self.participants().map(|(_, row)| row.coldkey);
        // The keys of these tables end with the coldkey.
        let amounts = [DELEGATIONS, ENTERING, UNBONDING].into_iter();
        let amounts = amounts.flat_map(|number| table(&self.rows, number));
        let owners: BTreeSet<Vec<u8>> = owners
            .chain(amounts.filter_map(|(key, _)| key.last_chunk::<32>().map(|key| key.to_vec())))
            .collect();
        let gone =
            changes.iter().filter(|(number, _, value)| *number == ACCOUNTS && value.is_none());
        let early = gone.map(|(_, key, _)| key).find(|key| owners.contains(*key));
        let empty = table(&self.rows, ACCOUNTS).find(|(key, row)| {
            let row = proto::AccountRow::decode(row.as_slice()).unwrap_or_default();
            row.balance == 0 && !owners.contains(*key)
        });
        let epoch = self.epoch;
        let early = early.map(|key| (key, "is deleted, but not empty"));
        let (key, what) = early.or(empty.map(|(key, _)| (key, "is empty, but not deleted")))?;
        Some(format!("epoch {epoch}: the account of {} {what}", wire::short(key)))
    }

    fn chain(&self) -> proto::ChainRow {
        let row = self.rows.get(&(CHAIN, Vec::new())).map_or_default(Vec::as_slice);
        proto::ChainRow::decode(row).unwrap_or_default()
    }

    /// Checks that the copy of the state has the certified root.
    fn root(&self, committed: &Committed) -> Option<String> {
        let cut = proto::Cut::decode(committed.cut.as_slice()).ok()?;
        let epoch = committed.epoch;
        let differs = cut.state_root != root(&self.rows);
        differs.then(|| format!("the rows of epoch {epoch} do not match its state root"))
    }

    /// Returns the state root after applying `changes`.
    #[cfg(test)]
    pub(crate) fn root_with(&self, changes: &[RowChange]) -> [u8; 32] {
        let mut rows = self.rows.clone();
        for (table, key, value) in changes {
            rows.insert((*table, key.clone()), value.clone().unwrap_or_default());
        }
        root(&rows)
    }

    /// Checks the supply: Δ(balances + stakes + entering + unbonding) = emitted − burned − slashed.
    fn amounts(&self, before: &proto::ChainRow, committed: &Committed) -> Vec<String> {
        let epoch = committed.epoch;
        let now = self.chain();
        let mut facts = Vec::new();
        let expected = (self.genesis + u128::from(now.emitted))
            .checked_sub(u128::from(now.burned) + u128::from(now.slashed));
        let held = supply(&self.rows);
        if expected != Some(held) {
            facts.push(format!("epoch {epoch}: the total supply is {held} rao, not {expected:?}"));
        }
        let Ok(header) = proto::ResultHeader::decode(committed.header.as_slice()) else {
            facts.push(format!("epoch {epoch}: the result has no header"));
            return facts;
        };
        if header.emitted != 0 && header.emitted != header.budget {
            facts.push(format!("epoch {epoch}: emitted {} of {}", header.emitted, header.budget));
        }
        let grown = now.emitted.checked_sub(before.emitted);
        if grown != Some(header.emitted) {
            facts.push(format!(
                "epoch {epoch}: emitted {grown:?}, but the header has {}",
                header.emitted
            ));
        }
        facts
    }
}

/// Returns whether an operation consumes a nonce. Registrations, heartbeats and links do not.
pub(super) fn uses_nonce(op: &proto::RegistryOp) -> bool {
    use extension_op::Op::{Heartbeat, Link};
    match &op.op {
        Some(Op::Register(_)) => false,
        Some(Op::Extension(extension)) => !matches!(extension.op, Some(Heartbeat(_) | Link(_))),
        _ => true,
    }
}

pub(super) fn table(rows: &Rows, number: u8) -> impl Iterator<Item = (&Vec<u8>, &Vec<u8>)> {
    rows.range((number, Vec::new())..(number + 1, Vec::new())).map(|((_, key), row)| (key, row))
}

/// Computes the state root (`docs/spec/ledger.md`).
fn root(rows: &Rows) -> [u8; 32] {
    let last = rows.keys().next_back().map_or(TABLES, |(number, _)| TABLES.max(*number));
    let stages = (1..=last).map(|number| {
        let leaves: Vec<Vec<u8>> = table(rows, number)
            .map(|(key, value)| {
                let length = u16::try_from(key.len()).unwrap_or(u16::MAX).to_be_bytes();
                [length.as_slice(), key, value].concat()
            })
            .collect();
        wire::merkle(&leaves).to_vec()
    });
    wire::merkle(&stages.collect::<Vec<_>>())
}

fn supply(rows: &Rows) -> u128 {
    let balance = |row: &Vec<u8>| proto::AccountRow::decode(row.as_slice()).map(|row| row.balance);
    let stake = |row: &Vec<u8>| proto::ParticipantRow::decode(row.as_slice()).map(|row| row.stake);
    let amount = |row: &Vec<u8>| proto::AmountRow::decode(row.as_slice()).map(|row| row.amount);
    let balances = table(rows, ACCOUNTS).map(|(_, row)| balance(row));
    let stakes = table(rows, PARTICIPANTS).map(|(_, row)| stake(row));
    let waiting = table(rows, ENTERING).chain(table(rows, UNBONDING)).map(|(_, row)| amount(row));
    balances.chain(stakes).chain(waiting).map(|amount| u128::from(amount.unwrap_or(u64::MAX))).sum()
}
