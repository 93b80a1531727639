//! Tracks the operations submitted to this node, with their nonces and senders.
//!
//! The item pool drops an operation once a cut includes it, even if a missing lower nonce kept it
//! from executing. [`spawn_resubmitter`] resubmits such operations once their nonce is next.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, Once};

use ganglion_api::OutcomeKind;
use ganglion_base::lock;
use ganglion_consensus::ledger::{NONCE_WINDOW, State, admissible};
use ganglion_runtime::status::view::Snapshot;
use ganglion_types::{
    Body, Canonical as _, Coldkey, Epoch, Hotkey, Item, ItemId, Operation, RegistryOp,
};

use crate::App;

/// Maximum number of tracked operations; the oldest is evicted first.
const COUNT_MAX: usize = 4_096;
/// Maximum total encoded size of the tracked operations. A transfer takes about 250 bytes.
const BYTES_MAX: usize = 16 << 20;

/// A sequence of nonces. A key has separate sequences as an account and as a participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Sequence {
    Account(Coldkey),
    Membership(Hotkey),
    /// Proof-of-work registrations, links and heartbeats, whose nonce is always 0.
    Registration(Hotkey),
}

impl Sequence {
    const fn of(op: &RegistryOp) -> Self {
        match &op.operation {
            Operation::Register { .. } => Self::Registration(Hotkey::new(op.signer)),
            Operation::Link(link) => Self::Registration(link.hotkey),
            operation if operation.is_heartbeat() => Self::Registration(Hotkey::new(op.signer)),
            operation if operation.is_of_hotkey() => Self::Membership(Hotkey::new(op.signer)),
            _ => Self::Account(Coldkey::new(op.signer)),
        }
    }

    /// Returns the nonce that the ledger executes next.
    fn next(self, state: &State) -> u64 {
        match self {
            Self::Account(coldkey) => state.account(&coldkey).nonce,
            Self::Membership(hotkey) => {
                let member = state.uid_of(&hotkey).and_then(|uid| state.participant(uid));
                member.map_or(0, |member| member.nonce)
            }
            Self::Registration(_) => 0,
        }
    }
}

/// The sender's conditions for accepting an operation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Claim {
    /// The idempotency key, which identifies the sender across retries.
    pub(crate) key: Option<String>,
    /// Whether to reject the operation if a pending one has the same nonce.
    pub(crate) exclusive: bool,
}

#[derive(Debug)]
struct TrackedOp {
    item: Item,
    sequence: Sequence,
    nonce: u64,
    bytes: usize,
    /// The epoch that was being closed when the operation arrived.
    epoch: Epoch,
    key: Option<String>,
}

impl TrackedOp {
    /// Returns whether no cut has executed the operation and the next one could include it.
    fn is_pending(&self, now: &Snapshot) -> bool {
        let receipt = now.receipts.get(&self.item.id());
        receipt.is_none_or(|(_, outcome)| OutcomeKind::of(outcome) == OutcomeKind::Gap)
            && admissible(&now.state, &self.item).is_ok()
    }
}

#[derive(Debug, Default)]
struct Table {
    by_id: BTreeMap<ItemId, TrackedOp>,
    order: VecDeque<ItemId>,
    bytes: usize,
}

impl Table {
    fn holder(&self, now: &Snapshot, sequence: Sequence, nonce: u64) -> Option<ItemId> {
        let holds = |entry: &&TrackedOp| {
            entry.nonce == nonce && entry.sequence == sequence && entry.is_pending(now)
        };
        self.by_id.values().find(holds).map(|entry| entry.item.id())
    }

    fn insert(&mut self, submission: TrackedOp) {
        let id = submission.item.id();
        self.bytes += submission.bytes;
        self.by_id.insert(id, submission);
        self.order.push_back(id);
        while let Some(oldest) = self.order.front().copied()
            && (self.order.len() > COUNT_MAX || self.bytes > BYTES_MAX)
        {
            self.remove(&oldest);
        }
    }

    fn remove(&mut self, id: &ItemId) {
        self.bytes -= self.by_id.remove(id).map_or(0, |removed| removed.bytes);
        self.order.retain(|other| other != id);
    }
}

/// The most recently submitted operations.
#[derive(Debug)]
pub(crate) struct SubmittedOps {
    table: Mutex<Table>,
    resubmitter: Once,
}

impl Default for SubmittedOps {
    fn default() -> Self {
        Self { table: Mutex::default(), resubmitter: Once::new() }
    }
}

impl SubmittedOps {
    fn table(&self) -> MutexGuard<'_, Table> {
        lock(&self.table)
    }

    /// Records an operation, unless that would violate `claim`. Returns whether it is new.
    ///
    /// # Errors
    /// The id of the conflicting operation. That is its own id if another sender already submitted
    /// it.
    pub(crate) fn reserve(
        &self,
        now: &Snapshot,
        (item, op): (&Item, &RegistryOp),
        claim: Claim,
    ) -> Result<bool, ItemId> {
        let mut table = self.table();
        if let Some(known) = table.by_id.get_mut(&item.id()) {
            // Without a key on both sides, a retry cannot be told from another sender's copy.
            let is_foreign = match (&known.key, &claim.key) {
                (Some(first), Some(second)) => first != second,
                _ => claim.exclusive,
            };
            if is_foreign {
                return Err(item.id());
            }
            known.key = known.key.take().or(claim.key);
            return Ok(false);
        }

        let sequence = Sequence::of(op);
        let nonce = op.nonce;
        if claim.exclusive
            && let Some(holder) = table.holder(now, sequence, nonce)
        {
            return Err(holder);
        }

        let bytes = item.to_bytes().len();
        let epoch = now.state.next_epoch();
        let item = item.clone();
        table.insert(TrackedOp { item, sequence, nonce, bytes, epoch, key: claim.key });
        Ok(true)
    }

    /// Removes a reserved operation that the driver then did not accept.
    pub(crate) fn release(&self, id: &ItemId) {
        self.table().remove(id);
    }

    /// Returns an operation, with the epoch that was being closed when it arrived.
    pub(crate) fn get(&self, id: &ItemId) -> Option<(u64, Item)> {
        self.table().by_id.get(id).map(|entry| (entry.epoch.get(), entry.item.clone()))
    }

    /// Returns the first nonce that no pending operation uses; `None` if the nonce window is full.
    pub(crate) fn free_nonce(&self, now: &Snapshot, sequence: Sequence) -> Option<u64> {
        let table = self.table();
        let next = sequence.next(&now.state);
        let mut window = next..next.saturating_add(NONCE_WINDOW);
        window.find(|nonce| table.holder(now, sequence, *nonce).is_none())
    }

    /// Returns the pending operations that a past cut did not execute and whose lower nonces are
    /// all available, in nonce order.
    fn overdue(&self, now: &Snapshot) -> Vec<Item> {
        let table = self.table();
        let mut pending: Vec<_> =
            table.by_id.values().filter(|entry| entry.is_pending(now)).collect();
        pending.sort_by_key(|entry| (entry.sequence, entry.nonce));
        let mut overdue = Vec::new();
        for queue in pending.chunk_by(|entry, other| entry.sequence == other.sequence) {
            let mut due = queue[0].sequence.next(&now.state);
            for entry in queue {
                if entry.nonce > due {
                    break;
                }
                due = entry.nonce.saturating_add(1);
                if entry.epoch <= now.state.epoch() {
                    overdue.push(entry.item.clone());
                }
            }
        }
        overdue
    }
}

/// Starts a task that resubmits overdue operations after every epoch. Later calls do nothing.
pub(crate) fn spawn_resubmitter(app: &Arc<App>) {
    app.submitted_ops.resubmitter.call_once(|| {
        let mut certified = app.context.view.certified();
        let weak = Arc::downgrade(app);
        tokio::spawn(async move {
            while certified.changed().await.is_ok() {
                let Some(app) = weak.upgrade() else { return };
                for item in app.submitted_ops.overdue(&app.now()) {
                    // If the driver is busy, the operation is retried after the next epoch.
                    let _ = app.context.submit.submit(item.to_bytes()).await;
                }
            }
        });
    });
}

/// Returns the operation in an item.
pub(crate) const fn operation_of(item: &Item) -> Option<&RegistryOp> {
    match item.body() {
        Body::RegistryOp(op) => Some(op),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::SubnetId;

    use super::*;

    fn submission(nonce: u64, bytes: usize) -> TrackedOp {
        let valid_until = Epoch::new(9);
        let operation = Operation::Deregister;
        let op = RegistryOp { signer: [1; 32], nonce, valid_until, operation };
        let sequence = Sequence::of(&op);
        let item = Item::unsigned(SubnetId::new([2; 32]), Body::RegistryOp(op));
        TrackedOp { item, sequence, nonce, bytes, epoch: Epoch::new(1), key: None }
    }

    #[test]
    fn the_oldest_submissions_are_evicted_by_count_and_by_size() {
        let mut table = Table::default();
        for nonce in 0..=COUNT_MAX as u64 {
            table.insert(submission(nonce, 1));
        }
        let holds = |table: &Table, n| table.by_id.contains_key(&submission(n, 1).item.id());
        assert_eq!(
            (table.by_id.len(), holds(&table, 0), holds(&table, 1)),
            (COUNT_MAX, false, true)
        );
        table.insert(submission(u64::MAX, BYTES_MAX - COUNT_MAX + 9));
        assert_eq!((table.bytes, holds(&table, 9), holds(&table, 10)), (BYTES_MAX, false, true));
    }
}
