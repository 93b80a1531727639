//! The ledger state that every node has after an epoch.

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion_types::manifest::{GenesisParticipant, Violation};
use ganglion_types::{
    Coldkey, Cut, CutId, Digest, Epoch, Hotkey, Hyperparameters, Manifest, Parameters, Rao, Role,
    SubnetId, TaskParams, Timing, Uid, inject,
};

use super::commits::{Commit, CommitKey};
use super::committee::{Member, committee_root};
use super::contest::{Lead, Submission};
use super::eras::Eras;
use super::external::External;
use super::former::Former;
use super::links::Link;
use super::marking::MarkingRecord;
use super::records::Record;
use super::result::EpochResult;
use super::revision::Revision;
use super::revocation::Revocations;
use super::rows::CachedDigests;
use super::seats::Seat;
use super::tracks::TrackRows;
use crate::yuma::SparseRow;

/// The number of cuts before the latest one to which a registration's proof of work may be bound.
pub const RECENT_CUTS: usize = 4;
/// The maximum and initial take, out of 65535: the share of delegators' earnings that a validator's
/// owner keeps.
pub const TAKE_MAX: u16 = 11_796;
/// The burn price at genesis, before it is clamped to the manifest's bounds.
const FIRST_BURN_PRICE: Rao = Rao::new(Rao::PER_UNIT);

/// Subnet-wide counters and prices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chain {
    /// The epoch that the last cut closed; 0 before the first.
    pub epoch: Epoch,
    /// Ids of the cuts before the last one, newest first, at most [`RECENT_CUTS`].
    pub recent_cuts: Vec<CutId>,
    /// The proof-of-work difficulty of a registration in the next epoch, as expected number of
    /// hashes.
    pub difficulty: u64,
    /// The last epoch in which Yuma ran; 0 before the first.
    pub last_mechanism_step: Epoch,
    /// The total emitted since genesis.
    pub emitted: Rao,
    /// The total burned since genesis.
    pub burned: Rao,
    /// The time of the last cut, in Unix milliseconds. Informational: no ledger rule reads it.
    pub time: u64,
    /// The number of successful registrations in the last epoch.
    pub registrations: u32,
    /// Price of the next registration by burn.
    pub burn_price: Rao,
    /// The total slashed for equivocation since genesis.
    pub slashed: Rao,
    /// The number that the next revision gets, starting at 1.
    pub next_revision: u64,
}

/// A coldkey's balance and nonce. An account is removed once its coldkey owns nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Account {
    /// The spendable funds, excluding stake.
    pub balance: Rao,
    /// The nonce of the next operation. It starts at 2^20 times the epoch in which the account was
    /// opened, which is 0 for genesis accounts.
    pub nonce: u64,
}

/// The miner or validator registered at a uid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Participant {
    /// The key that signs the participant's work.
    pub hotkey: Hotkey,
    /// The key that owns the participant and receives its earnings.
    pub coldkey: Coldkey,
    /// Whether the participant is a miner or a validator.
    pub role: Role,
    /// The total stake on the uid, including delegations.
    pub stake: Rao,
    /// Whether the participant may set weights. A validator with a permit and stake also votes.
    pub permit: bool,
    /// The epoch of the participant's last weight vector; initially that of its registration.
    pub last_update: Epoch,
    /// The epoch of the cut that registered the participant; 0 for genesis.
    pub registered_at: Epoch,
    /// The latest public element of the participant's task-seed chain, initially the chain's tail;
    /// zero for a miner.
    pub seed: Digest,
    /// Epoch that `seed` belongs to.
    pub seed_epoch: Epoch,
    /// Nonce of the hotkey's next operation.
    pub nonce: u64,
    /// The share of delegators' earnings that the owner keeps, out of 65535; at most [`TAKE_MAX`].
    pub take: u16,
    /// The epoch in which the take was last raised; 0 if it never was.
    pub take_raised_at: Epoch,
    /// The uid's payment in the last epoch, including its delegators' part.
    pub emission: Rao,
}

/// The first nonce of an account or membership created in `epoch`. It exceeds every nonce that an
/// earlier one with the same key can have used, so old operations cannot be replayed.
pub(super) const fn first_nonce(epoch: Epoch) -> u64 {
    epoch.get().saturating_mul(1 << 20)
}

/// The number of epochs after a proof-of-work registration in which its proof is still recent
/// enough for the item to be replayed.
pub(super) fn replay_window_epochs() -> u64 {
    u64::try_from(RECENT_CUTS).unwrap_or(u64::MAX)
}

/// The keys, role and seed tail of a participant that is being registered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Newcomer {
    pub(super) hotkey: Hotkey,
    pub(super) coldkey: Coldkey,
    pub(super) role: Role,
    pub(super) seed_tail: Option<Digest>,
}

impl Participant {
    /// The initial state of a participant that registers in `epoch`.
    pub(super) fn newcomer(entrant: &Newcomer, epoch: Epoch) -> Self {
        Self {
            hotkey: entrant.hotkey,
            coldkey: entrant.coldkey,
            role: entrant.role,
            stake: Rao::ZERO,
            permit: false,
            last_update: epoch,
            registered_at: epoch,
            seed: entrant.seed_tail.unwrap_or(Digest::ZERO),
            seed_epoch: epoch,
            nonce: first_nonce(epoch),
            take: TAKE_MAX,
            take_raised_at: Epoch::GENESIS,
            emission: Rao::ZERO,
        }
    }

    /// The first epoch in which the participant may deregister or be pruned. If it left earlier,
    /// anyone could replay its registration and have it executed a second time.
    pub(super) fn earliest_exit(&self) -> Epoch {
        match self.registered_at {
            Epoch::GENESIS => Epoch::GENESIS,
            epoch => Epoch::new(epoch.get().saturating_add(replay_window_epochs())),
        }
    }

    /// The stake that Yuma sees. It is 0 for a miner, so only validators get permits.
    #[must_use]
    pub fn stake_weight(&self) -> u64 {
        if self.role == Role::Validator { self.stake.get() } else { 0 }
    }

    /// Whether the participant is on the committee: a validator with a permit and stake.
    #[must_use]
    pub fn is_member(&self) -> bool {
        self.permit && self.stake_weight() > 0
    }
}

/// The state of a subnet after a decided cut.
///
/// It is fully determined by its rows (`docs/spec/ledger.md`, "State rows"), the manifest and the
/// id of the last cut. Only [`super::execute()`] derives the next state from it.
///
/// Invariants:
/// - every hotkey has at most one uid, and the last slot is occupied;
/// - weight and bond vectors are strictly ascending by uid, with no entry past the last slot;
/// - open commits belong to an occupied uid, with at most one per mechanism and epoch;
/// - balances, stakes, and entering and unbonding amounts total less than [`Rao::SUPPLY_MAX`];
/// - with an external registry, stake belongs to the other chain and is not part of the supply;
/// - a uid's stake includes its delegations, and a coldkey's leaving amount is at most its stake
///   there;
/// - the committee is never empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct State {
    pub(super) manifest: Arc<Manifest>,
    pub(super) subnet: SubnetId,
    pub(super) head: CutId,
    pub(super) chain: Chain,
    pub(super) accounts: BTreeMap<Coldkey, Account>,
    pub(super) slots: Vec<Option<Participant>>,
    pub(super) weights: Vec<SparseRow>,
    pub(super) bonds: Vec<SparseRow>,
    /// The last epoch's consensus by uid, if the manifest has a consensus mode; `None` at genesis.
    pub(super) consensus: Option<Vec<u16>>,
    pub(super) commits: BTreeMap<CommitKey, Commit>,
    pub(super) delegations: BTreeMap<(Uid, Coldkey), Rao>,
    pub(super) entering: BTreeMap<(Hotkey, Coldkey), Rao>,
    pub(super) leaving: BTreeMap<(Uid, Coldkey), Rao>,
    pub(super) unbonding: BTreeMap<(Epoch, Hotkey, Coldkey), Rao>,
    pub(super) former: BTreeMap<Hotkey, Former>,
    pub(super) parameters: Parameters,
    /// The task params in force; present if and only if the manifest has task params.
    pub(super) task_params: Option<TaskParams>,
    pub(super) revisions: BTreeMap<u64, Revision>,
    pub(super) revocations: Revocations,
    pub(super) external: Option<External>,
    pub(super) marking: BTreeMap<Uid, MarkingRecord>,
    /// The lead of the first track, or of a subnet without tracks.
    pub(super) lead: Lead,
    pub(super) tracks: TrackRows,
    pub(super) submissions: BTreeMap<Uid, Submission>,
    pub(super) records: BTreeMap<(Uid, String), Record>,
    pub(super) links: BTreeMap<Hotkey, Link>,
    pub(super) seats: BTreeMap<Uid, Seat>,
    pub(super) eras: Eras,
    /// An index from hotkey to uid, derived from `slots`.
    pub(super) uids: BTreeMap<Hotkey, Uid>,
    /// Cached table digests. Changing any row makes them stale, so modify only a copy made with
    /// [`State::mutable_copy`].
    pub(super) digests: CachedDigests,
}

impl State {
    /// Builds a subnet's initial state, the state after the synthetic cut 0, from its manifest.
    ///
    /// # Errors
    /// Every rule that the manifest breaks.
    pub fn genesis(manifest: Arc<Manifest>) -> Result<Self, Vec<Violation>> {
        let violations = manifest.violations();
        if !violations.is_empty() {
            return Err(violations);
        }

        let slots = genesis_slots(&manifest);
        let rules = &manifest.hyperparameters;
        let state = Self {
            subnet: manifest.subnet_id(),
            head: CutId::default(),
            chain: Chain {
                epoch: Epoch::GENESIS,
                recent_cuts: Vec::new(),
                difficulty: rules.min_difficulty,
                last_mechanism_step: Epoch::GENESIS,
                emitted: Rao::ZERO,
                burned: Rao::ZERO,
                time: manifest.genesis_time,
                registrations: 0,
                burn_price: FIRST_BURN_PRICE.clamp(rules.min_burn, rules.max_burn),
                slashed: Rao::ZERO,
                next_revision: 1,
            },
            accounts: genesis_accounts(&manifest),
            weights: vec![SparseRow::new(); slots.len()],
            bonds: vec![SparseRow::new(); slots.len()],
            consensus: None,
            commits: BTreeMap::new(),
            delegations: BTreeMap::new(),
            entering: BTreeMap::new(),
            leaving: BTreeMap::new(),
            unbonding: BTreeMap::new(),
            former: BTreeMap::new(),
            parameters: Parameters::of(&manifest),
            task_params: manifest.task.params.clone(),
            revisions: BTreeMap::new(),
            revocations: Revocations::default(),
            external: None,
            marking: BTreeMap::new(),
            lead: Lead::default(),
            tracks: TrackRows::genesis(&manifest),
            submissions: BTreeMap::new(),
            records: BTreeMap::new(),
            links: BTreeMap::new(),
            seats: BTreeMap::new(),
            eras: Eras::default(),
            uids: index(&slots),
            digests: CachedDigests::default(),
            slots,
            manifest,
        };

        // The genesis cut commits to the state root, so its id is known only once all rows are.
        let mut state = state.inherit()?;
        state.head = state.build_genesis_cut().id();
        Ok(state)
    }

    /// The synthetic cut 0, or `None` if this is not the genesis state. The cut is unsigned,
    /// because it is derived from the manifest.
    #[must_use]
    pub fn genesis_cut(&self) -> Option<Cut> {
        (self.chain.epoch == Epoch::GENESIS).then(|| self.build_genesis_cut())
    }

    fn build_genesis_cut(&self) -> Cut {
        Cut {
            subnet: self.subnet,
            epoch: Epoch::GENESIS,
            prev: CutId::default(),
            lists: Vec::new(),
            items: Vec::new(),
            time: self.chain.time,
            registry: self.registry_digest(),
            result_root: EpochResult::default().root(),
            state_root: self.root(),
            next_committee_root: self.committee_root(),
        }
    }

    /// The subnet's manifest. Its revisable parameters are those of genesis.
    #[must_use]
    pub fn manifest(&self) -> &Arc<Manifest> {
        &self.manifest
    }

    /// The hyperparameters in force in the next epoch. The manifest has those of genesis.
    #[must_use]
    pub const fn hyperparameters(&self) -> &Hyperparameters {
        &self.parameters.hyperparameters
    }

    /// Length and phases of the next epoch. The manifest has those of genesis.
    #[must_use]
    pub const fn timing(&self) -> &Timing {
        &self.parameters.timing
    }

    /// All revisable parameters, as in force in the next epoch.
    #[must_use]
    pub const fn parameters(&self) -> &Parameters {
        &self.parameters
    }

    /// The pending revisions, by number.
    #[must_use]
    pub const fn revisions(&self) -> &BTreeMap<u64, Revision> {
        &self.revisions
    }

    /// The task's parameters in the next epoch; `None` if the manifest has none.
    #[must_use]
    pub const fn task_params(&self) -> Option<&TaskParams> {
        self.task_params.as_ref()
    }

    /// Hotkeys that lost their uid to a successor or by slashing.
    #[must_use]
    pub const fn former(&self) -> &BTreeMap<Hotkey, Former> {
        &self.former
    }

    /// The subnet's id.
    #[must_use]
    pub const fn subnet(&self) -> &SubnetId {
        &self.subnet
    }

    /// Id of the last cut.
    #[must_use]
    pub const fn head(&self) -> CutId {
        self.head
    }

    /// The epoch that the last cut closed.
    #[must_use]
    pub const fn epoch(&self) -> Epoch {
        self.chain.epoch
    }

    /// The epoch that the next cut closes.
    #[must_use]
    pub const fn next_epoch(&self) -> Epoch {
        self.chain.epoch.next()
    }

    /// The subnet-wide counters and prices.
    #[must_use]
    pub const fn chain(&self) -> &Chain {
        &self.chain
    }

    /// The ids of the cuts to which a registration's proof of work may be bound, newest first.
    pub fn registration_cuts(&self) -> impl Iterator<Item = CutId> {
        std::iter::once(self.head).chain(self.chain.recent_cuts.iter().copied().take(RECENT_CUTS))
    }

    /// All accounts by coldkey.
    #[must_use]
    pub const fn accounts(&self) -> &BTreeMap<Coldkey, Account> {
        &self.accounts
    }

    /// The account of a coldkey, or an empty account if it has none.
    #[must_use]
    pub fn account(&self, coldkey: &Coldkey) -> Account {
        self.accounts.get(coldkey).copied().unwrap_or_default()
    }

    /// Slots by uid, `None` for a vacant one.
    #[must_use]
    pub fn slots(&self) -> &[Option<Participant>] {
        &self.slots
    }

    /// Participants with their uids.
    pub fn participants(&self) -> impl Iterator<Item = (Uid, &Participant)> {
        (0..=u16::MAX)
            .zip(&self.slots)
            .filter_map(|(uid, slot)| Some((Uid::new(uid), slot.as_ref()?)))
    }

    /// The participant at a uid; `None` if the uid is vacant.
    #[must_use]
    pub fn participant(&self, uid: Uid) -> Option<&Participant> {
        self.slots.get(uid.index())?.as_ref()
    }

    /// The uid of a hotkey.
    #[must_use]
    pub fn uid_of(&self, hotkey: &Hotkey) -> Option<Uid> {
        self.uids.get(hotkey).copied()
    }

    /// Number of uids, vacant ones included.
    #[must_use]
    pub fn uid_count(&self) -> u16 {
        // Never more than `limits::UIDS`.
        u16::try_from(self.slots.len()).unwrap_or(u16::MAX)
    }

    /// A uid's latest weight vector, without the entries for uids that have changed hands since.
    #[must_use]
    pub fn weights(&self, uid: Uid) -> &[(u16, u16)] {
        self.weights.get(uid.index()).map_or(&[], Vec::as_slice)
    }

    /// A uid's bonds.
    #[must_use]
    pub fn bonds(&self, uid: Uid) -> &[(u16, u16)] {
        self.bonds.get(uid.index()).map_or(&[], Vec::as_slice)
    }

    /// Whether the subnet cannot register another participant: no uid is vacant or can be pruned.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.vacancy().is_none() && self.prunable().is_none()
    }

    /// The vacant uid that the next registration gets: the lowest, else a new one. Never the burn uid.
    #[must_use]
    pub fn vacancy(&self) -> Option<Uid> {
        let rules = self.hyperparameters();
        let mut uids = (0..rules.max_allowed_uids).map(Uid::new);
        uids.find(|uid| {
            self.participant(*uid).is_none() && Some(*uid) != rules.extensions.burn_uid()
        })
    }

    /// The subnet owner's uid: the earliest registered of its validators.
    ///
    /// Only validators with the owner's own stake count, because a proof-of-work registration can
    /// name any coldkey without its consent.
    #[must_use]
    pub fn owner_uid(&self) -> Option<Uid> {
        let owner = self.manifest.owner?;
        let owned = self.participants().filter(|(uid, participant)| {
            let validates = participant.coldkey == owner && participant.role == Role::Validator;
            validates && !self.own_stake(*uid).is_zero()
        });
        owned.map(|(uid, participant)| (participant.registered_at, uid)).min().map(|(_, uid)| uid)
    }

    /// The committee of the next epoch, sorted by hotkey: the validators with a permit and stake.
    #[must_use]
    pub fn committee(&self) -> Vec<Member> {
        let members = self.participants().filter(|(_, participant)| participant.is_member());
        let mut members: Vec<Member> = members
            .map(|(_, member)| Member { hotkey: member.hotkey, stake: member.stake })
            .collect();
        members.sort_unstable_by_key(|member| member.hotkey);
        members
    }

    /// The `next_committee_root` of the cut that produced this state.
    #[must_use]
    pub fn committee_root(&self) -> Digest {
        committee_root(&self.committee())
    }

    pub(super) fn participant_mut(&mut self, uid: Uid) -> Option<&mut Participant> {
        self.slots.get_mut(uid.index())?.as_mut()
    }

    /// The account of a coldkey, which is opened if there is none.
    pub(super) fn open_account(&mut self, coldkey: Coldkey) -> &mut Account {
        let nonce = first_nonce(self.next_epoch());
        self.accounts.entry(coldkey).or_insert(Account { balance: Rao::ZERO, nonce })
    }

    /// Adds `amount` to a coldkey's balance, opening its account if needed. Returns `false` and
    /// leaves the balance unchanged if it would overflow `u64`.
    pub(super) fn credit(&mut self, coldkey: Coldkey, amount: Rao) -> bool {
        let account = self.open_account(coldkey);
        match account.balance.checked_add(amount) {
            Some(balance) => {
                account.balance = balance;
                true
            }
            None => false,
        }
    }

    /// Places a new participant at a vacant uid, and clears any data left by the previous one.
    pub(super) fn insert_participant(&mut self, uid: Uid, newcomer: Participant) {
        let slots = self.slots.len().max(uid.index().saturating_add(1));
        self.slots.resize(slots, None);
        self.weights.resize(slots, SparseRow::new());
        self.bonds.resize(slots, SparseRow::new());
        self.clear_uid_data(uid);
        self.place_newcomer(uid, None);
        if let Some(slot) = self.slots.get_mut(uid.index()) {
            *slot = Some(newcomer);
            self.uids.insert(newcomer.hotkey, uid);
        }
    }

    /// Clears a uid's validator state: its weights, bonds, open commits and permit.
    pub(super) fn clear_validator_state(&mut self, uid: Uid) {
        for rows in [&mut self.weights, &mut self.bonds] {
            if let Some(row) = rows.get_mut(uid.index()) {
                row.clear();
            }
        }
        if let Some(participant) = self.participant_mut(uid) {
            participant.permit = false;
        }
        self.commits.retain(|key, _| key.uid != uid);
    }

    /// Clears the data that a uid's next participant must not inherit, including the entries for
    /// the uid in all other weight and bond vectors.
    pub(super) fn clear_uid_data(&mut self, uid: Uid) {
        self.clear_validator_state(uid);
        self.clear_marking(uid);
        self.clear_contest(uid);
        self.seats.remove(&uid);
        self.tracks.placements.remove(&uid);
        self.records.retain(|(of, _), _| {
            inject!(Bug::RecordsInherited, return true);
            *of != uid
        });
        self.clear_column(uid);
    }

    /// Removes a uid's consensus, and the entries for it in all weight and bond vectors.
    pub(super) fn clear_column(&mut self, uid: Uid) {
        if let Some(value) = self.consensus.as_mut().and_then(|all| all.get_mut(uid.index())) {
            *value = 0;
        }
        let bonds = self.bonds.iter_mut();
        inject!(Bug::BondsInherited, bonds = std::slice::IterMut::default());
        for row in self.weights.iter_mut().chain(bonds) {
            // Stored rows are ascending by uid.
            if let Ok(at) = row.binary_search_by_key(&uid.get(), |(target, _)| *target) {
                row.remove(at);
            }
        }
    }
}

/// Builds the genesis participants, in the manifest's order. Every validator has a permit.
fn genesis_slots(manifest: &Manifest) -> Vec<Option<Participant>> {
    let slots = manifest.participants.iter().map(|participant| {
        let GenesisParticipant { hotkey, coldkey, role, stake, seed_tail } = *participant;
        let newcomer = Newcomer { hotkey, coldkey, role, seed_tail };
        let permit = role == Role::Validator;
        Some(Participant { stake, permit, ..Participant::newcomer(&newcomer, Epoch::GENESIS) })
    });
    slots.collect()
}

/// Builds the genesis accounts. Every participant's coldkey gets one, so that it can send
/// operations.
fn genesis_accounts(manifest: &Manifest) -> BTreeMap<Coldkey, Account> {
    let mut accounts: BTreeMap<Coldkey, Account> = manifest
        .participants
        .iter()
        .map(|participant| (participant.coldkey, Account::default()))
        .collect();
    for (coldkey, balance) in &manifest.accounts {
        accounts.insert(*coldkey, Account { balance: *balance, nonce: 0 });
    }
    accounts
}

/// The uid of each hotkey.
pub(super) fn index(slots: &[Option<Participant>]) -> BTreeMap<Hotkey, Uid> {
    let numbered = (0..=u16::MAX).zip(slots);
    numbered.filter_map(|(uid, slot)| Some((slot.as_ref()?.hotkey, Uid::new(uid)))).collect()
}

#[cfg(test)]
#[allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]
mod tests {
    use super::super::fixture::{Subnet, coldkey, hotkey};
    use super::*;

    #[test]
    fn the_genesis_state_matches_the_manifest() {
        let subnet = Subnet::new(&[30, 20], 1);
        let state = State::genesis(subnet.manifest.clone()).unwrap();
        assert_eq!(state.uid_count(), 3);
        for number in 0..3 {
            let uid = state.uid_of(&hotkey(number)).unwrap();
            assert_eq!(uid, Uid::new(number));
            let participant = state.participant(uid).unwrap();
            assert_eq!((participant.permit, participant.is_member()), (number < 2, number < 2));
            assert_eq!(
                (participant.last_update, participant.registered_at),
                (Epoch::GENESIS, Epoch::GENESIS)
            );
        }
        assert_eq!(state.holding(&coldkey(0)), Rao::new(100 * Rao::PER_UNIT + 30));
        assert_eq!(state.supply(), u128::from(300 * Rao::PER_UNIT + 50));
        assert_eq!(state.committee().len(), 2);
        let cut = state.genesis_cut().unwrap();
        assert_eq!((cut.id(), cut.state_root), (state.head(), state.root()));
        assert_eq!(state.registration_cuts().collect::<Vec<_>>(), [state.head()]);
    }

    #[test]
    fn every_coldkey_of_genesis_has_an_account() {
        let subnet = Subnet::with(&[30], 1, |manifest| manifest.accounts.clear());
        let state = State::genesis(subnet.manifest.clone()).unwrap();
        assert_eq!(state.accounts().len(), 2);
    }

    #[test]
    fn a_broken_manifest_has_no_genesis() {
        let subnet = Subnet::with(&[30], 1, |manifest| manifest.epoch_ms = 1);
        assert_eq!(State::genesis(subnet.manifest.clone()).unwrap_err().len(), 1);
    }

    #[test]
    fn two_subnets_never_share_a_genesis_cut() {
        let head = |salt| {
            let subnet = Subnet::with(&[30], 1, |manifest| manifest.salt = [salt; 16]);
            State::genesis(subnet.manifest.clone()).unwrap().head()
        };
        assert_ne!(head(1), head(2));
    }
}
