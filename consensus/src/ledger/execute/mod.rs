//! Executes one epoch of the ledger: applies the items of a cut to produce the next state.
//!
//! [`execute`] lists the steps and the reasons for their order. The submodules implement them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use ganglion_types::extensions::Rules;
use ganglion_types::link::LinkOp;
use ganglion_types::{
    Body, Coldkey, CutId, Digest, Epoch, Evidence, Hotkey, Item, ItemId, Operation, Rao,
    RegistryOp, Uid, WeightCommit, WeightReveal, Weights,
};

use super::admission::{Inadmissible, Registration, admissible};
use super::contest::Evaluations;
use super::epoch::{self, Payout};
use super::external::Observed;
use super::growth::Entries;
use super::marking::{self, Revealed};
use super::receipt::{Failure, Outcome, Receipt};
use super::result::EpochResult;
use super::stake::Supply;
use super::state::{RECENT_CUTS, State};
use crate::yuma::{SparseRow, YumaError};

mod churn;
mod evidence;
mod membership;
mod opening;
mod operations;
mod registrations;
mod reveals;
mod revisions;
mod seats;
mod stake;
mod weights;

pub use registrations::{next_difficulty, raised_burn_price};
pub use stake::{DELEGATORS_MAX, TAKE_RAISE_EPOCHS};

/// The reason why a cut's items cannot be executed. A node reports it and votes nil.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ExecuteError {
    /// An item is not admissible in this cut.
    #[error("item {item} is not admissible in this cut: {reason}")]
    Inadmissible {
        /// The id of the item.
        item: ItemId,
        /// The rule it breaks.
        reason: Inadmissible,
    },
    /// Yuma rejected its input, which means that a ledger invariant is broken.
    #[error("the epoch function rejected the ledger state")]
    Yuma(#[source] YumaError),
    /// The supply changed by the wrong amount, which means that a ledger invariant is broken.
    #[error("supply is {}, but should be {}: {terms}", terms.after.total(), terms.expected())]
    Conservation {
        /// The terms of the conservation equation.
        terms: Box<Terms>,
    },
}

/// The terms of the equation that relates the supply before an epoch to the supply after it, in
/// rao.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Terms {
    /// The supply before the epoch.
    pub before: Supply,
    /// The amount emitted in the epoch.
    pub emitted: Rao,
    /// The registration fees and miners' pay burned in the epoch.
    pub burned: Rao,
    /// The amount slashed for equivocation in the epoch.
    pub slashed: Rao,
    /// The supply after the epoch.
    pub after: Supply,
}

impl Terms {
    /// The expected supply after the epoch: `before + emitted - burned - slashed`.
    #[must_use]
    pub fn expected(&self) -> u128 {
        let [emitted, burned, slashed] =
            [self.emitted, self.burned, self.slashed].map(|amount| u128::from(amount.get()));
        let income = self.before.total().saturating_add(emitted);
        income.saturating_sub(burned).saturating_sub(slashed)
    }
}

impl fmt::Display for Terms {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_supply(f, "before", &self.before)?;
        let [emitted, burned, slashed] =
            [self.emitted, self.burned, self.slashed].map(|amount| amount.get());
        write!(f, "; emitted {emitted}, burned {burned}, slashed {slashed}; ")?;
        write_supply(f, "after", &self.after)
    }
}

fn write_supply(f: &mut fmt::Formatter<'_>, when: &str, supply: &Supply) -> fmt::Result {
    write!(
        f,
        "{when} balances {}, stakes {}, entering {}, unbonding {}",
        supply.balances, supply.stakes, supply.entering, supply.unbonding
    )
}

/// The three roots by which a cut commits to its execution.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Roots {
    /// The root of the epoch's result, from [`EpochResult::root`].
    pub result_root: Digest,
    /// The root of the state after the epoch, from [`State::root`].
    pub state_root: Digest,
    /// The root of the next committee, from [`State::committee_root`].
    pub next_committee_root: Digest,
}

/// The outcome of one epoch, before it is decided.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Executed {
    state: State,
    /// The epoch's totals, and each uid's payment.
    pub result: EpochResult,
    /// The shares from which the payments were computed.
    pub payout: Payout,
    /// With a marking table or heats, the committee's weight vectors that Yuma ran on, ascending
    /// by uid. Sheets do not contain them, and later operations in the epoch can change the stored
    /// vectors.
    pub weights: Vec<(Uid, SparseRow)>,
    /// One receipt per item, in ascending order of item id.
    pub receipts: Vec<Receipt>,
    /// The roots that the cut must contain.
    pub roots: Roots,
}

impl Executed {
    /// The state after the epoch, except that its head is still the previous cut. No root depends
    /// on the id of the cut being built. See [`into_state`](Self::into_state).
    #[must_use]
    pub const fn state(&self) -> &State {
        &self.state
    }

    /// Returns the state after the epoch, with `cut` as its head. Call this once that cut, which
    /// contains [`roots`](Self::roots), is decided.
    #[must_use]
    pub fn into_state(mut self, cut: CutId) -> State {
        self.state.head = cut;
        self.state
    }
}

/// Executes the items of the next cut on the state after the last one. `time` is the cut's time.
///
/// This is a pure function, and neither the order of `items` nor duplicates affect it. The caller
/// must have verified the signatures.
///
/// The order of the steps is part of consensus, because changing it changes the roots. They are
/// numbered as in `docs/spec/ledger.md`, "Order of execution".
///
/// # Errors
/// `ExecuteError::Inadmissible` names the inadmissible item with the lowest id. The other errors
/// indicate a broken ledger invariant, which no input is known to cause.
///
/// # Examples
/// ```
/// use ganglion_consensus::ledger::{self, State};
/// use ganglion_types::EpochBundle;
///
/// /// Replays an epoch whose certificate and signatures have been verified.
/// fn replay(state: &State, epoch: &EpochBundle) -> Option<State> {
///     let executed = ledger::execute(state, epoch.cut.time, &epoch.items).ok()?;
///     let next = executed.into_state(epoch.cut.id());
///     (next.root() == epoch.cut.state_root).then_some(next)
/// }
/// ```
pub fn execute(state: &State, time: u64, items: &[Item]) -> Result<Executed, ExecuteError> {
    // Admissibility depends only on the previous state, so no item can make another inadmissible.
    // An item that conflicts with an earlier step gets a receipt that says so.
    let inputs = Inputs::sort(state, items)?;
    let mut run = Execution::new(state, time);

    // Step 1: penalties. They come first, so that an offender that loses its uid can no longer set
    // weights, be paid or rotate its hotkey.
    run.apply_evidence(&inputs.evidence);

    // Steps 2 and 3: the weights that Yuma runs on. Reveals precede commits, which record the seed
    // that a reveal advances. They precede expiry, so that a reveal in its last cut still counts.
    run.reveal(&inputs.reveals);
    run.set_weights(&inputs.weights);
    run.commit(&inputs.commits);
    run.expire();
    run.compare_sheets(state);

    // Steps 4 and 5: absence, Yuma and the emission. A heartbeat in this cut still saves a permit.
    // Members are unseated before Yuma assigns the next permits, so that it passes them over.
    run.apply_heartbeats(&inputs.heartbeats);
    run.state.unseat_absent();
    let weights = run.state.derived_weights();
    let mut closed = run.close().map_err(ExecuteError::Yuma)?;

    // Steps 6 to 10: operations and changes of membership. The epoch is paid by now, so they affect
    // only later rewards, and a newcomer cannot collect what its uid's last holder earned.
    run.execute_operations(&inputs);
    run.apply_registry_observations(state, &inputs);
    run.remove_slashed_members();

    // Step 11: stake enters and leaves. Staking and unstaking only queue their amounts, so that
    // these share the churn limit pro rata, whatever their order. Merging follows all steps that
    // start unbonding.
    run.churn();
    run.state.merge_unbonding(state);

    // Step 12: parameters change only now, so that all steps above use those of this epoch. Halving
    // comes first, so that an emission revised at the same time applies as it was approved.
    run.halve_emission();
    run.revise();

    // Step 13: the next epoch's trials, which run under the revised parameters.
    super::contest::schedule(&mut run.state, state);

    // Step 14: scarcity raises the next epoch's prices. So far, `next_epoch()` has meant the epoch
    // being closed. Scarcity depends on the one after it, so the counter moves first.
    run.state.chain.epoch = run.epoch;
    run.state.price_scarcity();

    // Check conservation, so that a bug that creates or loses funds is never certified.
    let header = &mut closed.result.header;
    header.burned = increase(run.state.chain.burned, state.chain.burned);
    header.slashed = increase(run.state.chain.slashed, state.chain.slashed);
    let terms = Terms {
        before: state.supply_parts(),
        emitted: header.emitted,
        burned: header.burned,
        slashed: header.slashed,
        after: run.state.supply_parts(),
    };
    if terms.after.total() != terms.expected() {
        return Err(ExecuteError::Conservation { terms: Box::new(terms) });
    }

    // Step 15: the era. It commits to the finished result, and the state root commits to the era.
    // A revision to `rules = 3` in step 12 applies only from the next epoch.
    let result_root = if state.rules() >= Rules::V3 {
        run.state.eras.record(state, time, &mut closed.result, &closed.payout)
    } else {
        closed.result.root()
    };
    let roots = Roots {
        result_root,
        state_root: run.state.seal(),
        next_committee_root: run.state.committee_root(),
    };

    let receipts = run.receipts.into_iter().map(|(item, outcome)| Receipt { item, outcome });
    Ok(Executed {
        state: run.state,
        result: closed.result,
        payout: closed.payout,
        weights,
        receipts: receipts.collect(),
        roots,
    })
}

/// Returns the outcome of an admissible operation as the only item of the next cut. Commit expiry,
/// Yuma and the emission run first, but absent members are not unseated.
pub(super) fn try_operation(state: &State, op: &RegistryOp) -> Result<Outcome, YumaError> {
    let (mut run, inputs) = run_up_to(state, op)?;
    run.execute_operations(&inputs);
    Ok(run.receipts.remove(&ItemId::default()).unwrap_or(Outcome::Applied))
}

/// Like [`try_operation`], but returns the states just before and just after the operation.
pub(super) fn states_around(state: &State, op: &RegistryOp) -> Result<(State, State), YumaError> {
    let (mut run, inputs) = run_up_to(state, op)?;
    let before = run.state.clone();
    run.execute_operations(&inputs);
    Ok((before, run.state))
}

/// Runs the steps that precede `op`, which gets the default item id.
fn run_up_to<'a>(state: &State, op: &'a RegistryOp) -> Result<(Execution, Inputs<'a>), YumaError> {
    let mut run = Execution::new(state, state.chain.time);
    let mut inputs = Inputs::default();
    inputs.operation(state, ItemId::default(), op);

    run.expire();
    run.apply_heartbeats(&inputs.heartbeats);
    run.close()?;
    Ok((run, inputs))
}

fn increase(now: Rao, before: Rao) -> Rao {
    Rao::new(now.get().saturating_sub(before.get()))
}

/// The versions of one signer's weight vector, commit or reveal, ordered by descending sequence
/// number, then by id.
type Statements<'a, T> = BTreeMap<(Reverse<u64>, ItemId), &'a T>;
/// The versions submitted for each uid and mechanism.
type ByUid<'a, T> = BTreeMap<(Uid, u16), Statements<'a, T>>;

/// Operations of one signer by nonce, then by id.
type Queue<'a> = BTreeMap<(u64, ItemId), &'a Operation>;

/// The signer of a queue of operations.
#[derive(Clone, Copy)]
enum Signer {
    Coldkey(Coldkey),
    Hotkey(Hotkey),
}

/// The items of a cut in the orders in which they are executed.
#[derive(Default)]
struct Inputs<'a> {
    evidence: BTreeMap<ItemId, &'a Evidence>,
    /// The reveals, by commit epoch, uid and mechanism.
    reveals: BTreeMap<(Epoch, Uid, u16), Statements<'a, WeightReveal>>,
    weights: ByUid<'a, Weights>,
    commits: ByUid<'a, WeightCommit>,
    /// The operations signed by each coldkey.
    operations: BTreeMap<Coldkey, Queue<'a>>,
    /// The operations signed by each hotkey.
    hotkey_operations: BTreeMap<Hotkey, Queue<'a>>,
    /// The link operations with their signers, by item id.
    links: BTreeMap<ItemId, (Hotkey, &'a LinkOp)>,
    /// The signers of the heartbeats, by item id.
    heartbeats: BTreeMap<ItemId, Hotkey>,
    /// The proof-of-work registrations, by work digest, then by item id.
    registrations: BTreeMap<(Digest, ItemId), Registration>,
    /// The observations and snapshots of the external registry.
    observed: Observed<'a>,
    /// The ids of the items that `observed` was built from.
    observation_ids: Vec<ItemId>,
}

impl<'a> Inputs<'a> {
    fn sort(state: &State, items: &'a [Item]) -> Result<Self, ExecuteError> {
        let mut inputs = Self::default();
        // Sort by id, so that the item named in an error does not depend on the input order.
        let items: BTreeMap<ItemId, &Item> = items.iter().map(|item| (item.id(), item)).collect();

        for (id, item) in items {
            inputs
                .add(state, id, item)
                .map_err(|reason| ExecuteError::Inadmissible { item: id, reason })?;
        }
        Ok(inputs)
    }

    fn add(&mut self, state: &State, id: ItemId, item: &'a Item) -> Result<(), Inadmissible> {
        admissible(state, item)?;
        match item.body() {
            Body::Weights(body) => {
                let key = (signer_uid(state, &body.signer)?, body.mechid);
                self.weights.entry(key).or_default().insert((Reverse(body.seq), id), body);
            }
            Body::WeightCommit(body) => {
                let key = (signer_uid(state, &body.signer)?, body.mechid);
                self.commits.entry(key).or_default().insert((Reverse(body.seq), id), body);
            }
            Body::WeightReveal(body) => {
                let key = (body.epoch, signer_uid(state, &body.signer)?, body.mechid);
                self.reveals.entry(key).or_default().insert((Reverse(body.seq), id), body);
            }
            Body::Evidence(body) => {
                self.evidence.insert(id, body);
            }
            Body::RegistryOp(op) => self.operation(state, id, op),
            _ => return Err(Inadmissible::Kind { kind: item.kind() }),
        }
        Ok(())
    }

    fn operation(&mut self, state: &State, id: ItemId, op: &'a RegistryOp) {
        let hotkey = Hotkey::new(op.signer);
        if let Some(registration) = Registration::of(op) {
            let work = registration.work(state.subnet());
            self.registrations.insert((work, id), registration);
        } else if let Some(link) = op.operation.as_link() {
            self.links.insert(id, (hotkey, link));
        } else if op.operation.is_heartbeat() {
            self.heartbeats.insert(id, hotkey);
        } else if let Operation::ObserveRegistry { point } = &op.operation {
            self.observed.observers.entry(*point).or_default().insert(hotkey);
            self.observation_ids.push(id);
        } else if let Operation::ProvideRegistry { registry } = &op.operation {
            self.observed.snapshots.insert(registry.digest(), registry);
            self.observation_ids.push(id);
        } else {
            // Only the remaining operations use a nonce.
            let queue = if op.operation.is_of_hotkey() {
                self.hotkey_operations.entry(hotkey).or_default()
            } else {
                self.operations.entry(Coldkey::new(op.signer)).or_default()
            };
            queue.insert((op.nonce, id), &op.operation);
        }
    }
}

fn signer_uid(state: &State, hotkey: &Hotkey) -> Result<Uid, Inadmissible> {
    state.uid_of(hotkey).ok_or(Inadmissible::NotRegistered { hotkey: *hotkey })
}

struct Execution {
    /// The state being built. Its `chain.epoch` stays at the previous epoch until step 14.
    state: State,
    /// The epoch being closed.
    epoch: Epoch,
    receipts: BTreeMap<ItemId, Outcome>,
    /// Validators that are paid nothing for validating this epoch.
    forfeits: BTreeSet<Uid>,
    /// Validators whose weights of this cut come from a new evaluation.
    evaluations: Evaluations,
    /// The sheets of the previous epoch that this cut reveals, by validator.
    sheets: BTreeMap<Uid, Revealed>,
    /// The number of successful registrations in this epoch, by burn or by proof of work.
    registered: u16,
    /// The number of successful proof-of-work registrations in this epoch.
    pow_registrations: u32,
    /// The stake of the delegators evicted in this epoch. It reduces the capacity for leaving
    /// stake.
    displaced: Rao,
    /// The ledger's entries under `rules = 3`, counted when an operation first needs them.
    entries: Option<Entries>,
}

impl Execution {
    fn new(before: &State, time: u64) -> Self {
        let mut state = before.mutable_copy();
        state.chain.time = time;
        state.chain.recent_cuts.insert(0, before.head);
        state.chain.recent_cuts.truncate(RECENT_CUTS);
        let epoch = before.next_epoch();

        Self {
            state,
            epoch,
            receipts: BTreeMap::new(),
            forfeits: BTreeSet::new(),
            evaluations: Evaluations::new(),
            sheets: BTreeMap::new(),
            registered: 0,
            pow_registrations: 0,
            displaced: Rao::ZERO,
            entries: None,
        }
    }

    /// Checks that `hotkey` still has `uid` after this cut's evidence has been applied.
    fn check_registered(&self, uid: Uid, hotkey: &Hotkey) -> Result<(), Failure> {
        let is_registered = self.state.uid_of(hotkey) == Some(uid);
        if is_registered { Ok(()) } else { Err(Failure::NotRegistered { hotkey: *hotkey }) }
    }

    /// Runs Yuma and the leader rule, and pays the emission.
    fn close(&mut self) -> Result<epoch::ClosedEpoch, YumaError> {
        // A forfeit may have cleared the validator's weights, so its evaluation does not count.
        self.evaluations.retain(|uid, _| !self.forfeits.contains(uid));
        epoch::close(&mut self.state, &self.forfeits, &self.evaluations)
    }

    /// Steps 6 to 8: executes account operations, then hotkey operations, links and proof-of-work
    /// registrations, and sets the next prices.
    fn execute_operations(&mut self, inputs: &Inputs<'_>) {
        for (coldkey, operations) in &inputs.operations {
            self.execute_queue(Signer::Coldkey(*coldkey), operations);
        }
        for (hotkey, operations) in &inputs.hotkey_operations {
            self.execute_queue(Signer::Hotkey(*hotkey), operations);
        }
        for (id, (signer, link)) in &inputs.links {
            let linked = self.state.link(*signer, link).map_err(Failure::Extension);
            self.receipts.insert(*id, linked.map_or_else(Outcome::Failed, |()| Outcome::Applied));
        }
        self.register(&inputs.registrations);
    }

    /// Updates the sums of cross-marking, or deletes them once it is off and no sheet is outstanding.
    fn compare_sheets(&mut self, before: &State) {
        if self.state.hyperparameters().active_marking().is_some() {
            marking::compare(&mut self.state, before, &self.sheets);
        } else if self.state.commits.values().all(|commit| commit.marks == 0) {
            self.state.marking.clear();
            for lead in self.state.leads_mut() {
                lead.outages.clear();
            }
        }
    }

    /// Imports the external registry snapshot that the committee of `before` agrees on, if there is
    /// one.
    fn apply_registry_observations(&mut self, before: &State, inputs: &Inputs<'_>) {
        let receipts = inputs.observation_ids.iter().map(|id| (*id, Outcome::Applied));
        self.receipts.extend(receipts);
        if let Some(registry) = inputs.observed.choose_snapshot(before, &self.state) {
            self.state.adopt_registry(registry, self.epoch);
        }
    }
}

#[cfg(test)]
mod consensus_mode_tests;
#[cfg(test)]
mod external_tests;
#[cfg(test)]
mod operation_tests;
#[cfg(test)]
mod revision_tests;
#[cfg(test)]
mod tests;
