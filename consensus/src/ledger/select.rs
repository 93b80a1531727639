//! Selects the items for a member's inclusion list and for a proposer's cut.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::{
    Body, Coldkey, Digest, ExternalPoint, Hotkey, Item, ItemId, Kind, Operation, Rao, RegistryOp,
    inject, limits,
};

use super::admission::{Registration, admissible};
use super::external::stake_of;
use super::sizes::{KindCounts, VersionKey, required, within_capacity};
use super::state::State;
use super::turns::Turns;

/// The limit in one inclusion list on each of proof-of-work registrations, heartbeats and other
/// hotkey operations: a quarter of the list's operations.
const LIST_GROUP_LIMIT: usize = limits::LIST_OPERATIONS / 4;

/// Selects the items for a member's inclusion list. The same candidates always give the same list.
///
/// Only admissible items are selected, in this order:
/// - evidence, one piece per offender and at most [`limits::LIST_EVIDENCE`]: agreement evidence
///   first, then by the offender's amount at stake;
/// - the weight vector or commit with the highest sequence number per signer and mechanism, and the
///   reveal with the highest sequence number per commit;
/// - proof-of-work registrations, one per hotkey and at most a quarter of
///   [`limits::LIST_OPERATIONS`];
/// - observations of an external registry, largest stake first and at most half of that limit, then
///   the snapshots that more than 1/3 of the stake observed;
/// - heartbeats, at most a quarter of that limit;
/// - other hotkey operations, ranked by the signer's `Priority`, at most a quarter of that limit;
/// - account operations, until the limit is reached. Signers are ranked by their holdings or, if
///   not all get a turn, by a lottery that is weighted by holdings.
///
/// In the last two groups, signers contribute one operation each in turn, in order of nonce.
/// Finally, items that do not fit into a cut of [`limits::CUT_BYTES`] are dropped.
#[must_use]
pub fn select(state: &State, candidates: &[Item]) -> Vec<ItemId> {
    let mut pool = Pool::default();
    for item in candidates.iter().filter(|item| admissible(state, item).is_ok()) {
        pool.add(state, item);
    }

    let at_stake = state.at_stake();
    let mut chosen = pool.evidence(&at_stake);
    chosen.extend(pool.weights());

    let mut operations = pool.registrations();
    operations.extend(pool.registry(state));
    operations.extend(pool.heartbeats(state));
    let capacity = limits::LIST_OPERATIONS.saturating_sub(operations.len());
    let priorities = state.priorities(&at_stake);
    operations.extend(round_robin(&pool.hotkeys, &priorities, capacity.min(LIST_GROUP_LIMIT)));
    let capacity = limits::LIST_OPERATIONS.saturating_sub(operations.len());
    operations.extend(pool.account_operations(state, capacity));
    chosen.append(&mut operations);

    let ids: BTreeSet<&ItemId> = chosen.iter().collect();
    let fitting = required(candidates.iter().filter(|item| ids.contains(&item.id())));
    chosen.retain(|id| fitting.contains(id));
    chosen
}

/// Selects the items of a proposal, and returns their ids in ascending order.
///
/// The [`required`] part of the items that the inclusion lists demand comes first. The remaining
/// capacity of the cut is filled with the items that [`select`] chooses from `pool`.
#[must_use]
pub fn propose_items(state: &State, demanded: &[Item], pool: &[Item]) -> Vec<ItemId> {
    let mut counts = KindCounts::default();
    let mut ids: BTreeSet<ItemId> =
        within_capacity(demanded, &mut counts).into_iter().map(Item::id).collect();

    let known: BTreeMap<ItemId, &Item> = pool.iter().map(|item| (item.id(), item)).collect();
    for id in select(state, pool) {
        let Some(item) = known.get(&id) else { continue };
        if !ids.contains(&id) && counts.has_capacity_for(item) {
            ids.insert(id);
            counts.add(item);
        }
    }
    ids.into_iter().collect()
}

/// Operations of each signer by nonce.
type Queues<K> = BTreeMap<K, BTreeMap<u64, ItemId>>;

/// Takes up to `capacity` operations round-robin from the signers' queues, highest rank first.
fn round_robin<K: Ord, R: Ord>(
    queues: &Queues<K>,
    ranks: &BTreeMap<K, R>,
    capacity: usize,
) -> Vec<ItemId> {
    let mut signers: Vec<_> =
        queues.iter().map(|(key, queue)| (Reverse(ranks.get(key)), key, queue)).collect();
    signers.sort_unstable_by_key(|(rank, key, _)| (*rank, *key));
    let mut waiting: Vec<_> = signers.into_iter().map(|(_, _, queue)| queue.values()).collect();

    let mut chosen = Vec::new();
    while chosen.len() < capacity {
        let before = chosen.len();
        let turn = waiting.iter_mut().filter_map(Iterator::next);
        chosen.extend(turn.take(capacity.saturating_sub(before)).copied());
        if chosen.len() == before {
            break;
        }
    }
    chosen
}

/// Stores `value` under `key`, unless a lower one is there. The order of the calls has no effect.
fn keep_lowest<K: Ord, V: Ord + Copy>(map: &mut BTreeMap<K, V>, key: K, value: V) {
    let entry = map.entry(key).or_insert(value);
    *entry = value.min(*entry);
}

/// Admissible items, grouped by kind and indexed for selection.
#[derive(Default)]
struct Pool {
    weights: BTreeMap<VersionKey, (Reverse<u64>, ItemId)>,
    /// The preferred evidence against each offender: whether it is about weights (which ranks
    /// last), and its id.
    evidence: BTreeMap<Hotkey, (bool, ItemId)>,
    /// Each hotkey's registration with the lowest proof-of-work digest. The work does not cover
    /// `valid_until`, so one solution can appear in many items.
    registrations: BTreeMap<Hotkey, (Digest, ItemId)>,
    accounts: Queues<Coldkey>,
    hotkeys: Queues<Hotkey>,
    /// Each member's observation of the external registry; the lowest id if it sent several.
    observations: BTreeMap<Hotkey, (ItemId, ExternalPoint)>,
    snapshots: BTreeMap<Digest, ItemId>,
    heartbeats: BTreeMap<Hotkey, ItemId>,
}

impl Pool {
    fn add(&mut self, state: &State, item: &Item) {
        let id = item.id();
        if let Some((key, seq)) = VersionKey::of(item) {
            keep_lowest(&mut self.weights, key, (Reverse(seq), id));
        }
        match item.body() {
            Body::Evidence(evidence) => {
                keep_lowest(&mut self.evidence, *evidence.offender(), (!evidence.slashes(), id));
            }
            Body::RegistryOp(op) => self.add_operation(state, id, op),
            _ => {}
        }
    }

    fn add_operation(&mut self, state: &State, id: ItemId, op: &RegistryOp) {
        let signer = Hotkey::new(op.signer);
        if let Operation::ObserveRegistry { point } = &op.operation {
            keep_lowest(&mut self.observations, signer, (id, *point));
        } else if let Operation::ProvideRegistry { registry } = &op.operation {
            keep_lowest(&mut self.snapshots, registry.digest(), id);
        } else if op.operation.is_heartbeat() {
            keep_lowest(&mut self.heartbeats, signer, id);
        } else if let Some(registration) = Registration::of(op) {
            keep_lowest(&mut self.registrations, signer, (registration.work(state.subnet()), id));
        } else if let Some(link) = op.operation.as_link() {
            // One link operation per participant, queued after its other operations.
            let queue = self.hotkeys.entry(state.link_subject(signer, link)).or_default();
            keep_lowest(queue, u64::MAX, id);
        } else {
            let queue = if op.operation.is_of_hotkey() {
                self.hotkeys.entry(signer).or_default()
            } else {
                self.accounts.entry(Coldkey::new(op.signer)).or_default()
            };
            // If two operations share a nonce, only the lower id is executed, so only it is listed.
            keep_lowest(queue, op.nonce, id);
        }
    }

    /// Selects the observations of the members with the most stake, then the snapshots that more
    /// than 1/3 of the stake observed. The limit on observations covers half of the largest
    /// committee, which can be enough to import a snapshot.
    fn registry(&self, state: &State) -> Vec<ItemId> {
        let committee = state.committee();
        let total = stake_of(committee.iter().map(|member| member.stake.get()));
        let mut observation_ids = Vec::new();
        let mut observed_stake: BTreeMap<Digest, u128> = BTreeMap::new();
        for member in committee {
            if let Some((id, point)) = self.observations.get(&member.hotkey) {
                observation_ids.push((Reverse(member.stake), *id));
                let stake = observed_stake.entry(point.digest).or_default();
                *stake = stake.saturating_add(member.stake.get().into());
            }
        }

        observation_ids.sort_unstable();
        let observation_ids =
            observation_ids.into_iter().map(|(_, id)| id).take(limits::LIST_OBSERVATIONS);
        let agreed = observed_stake.iter().filter(|(_, stake)| stake.saturating_mul(3) > total);
        let snapshot_ids = agreed.filter_map(|(digest, _)| self.snapshots.get(digest).copied());
        observation_ids.chain(snapshot_ids.take(limits::LIST_SNAPSHOTS)).collect()
    }

    /// Selects the weight vectors and commits, then the reveals. Neither limit can be exceeded:
    /// permits are bounded by the committee size, and each has one commit per epoch and mechanism.
    fn weights(&self) -> impl Iterator<Item = ItemId> {
        let rows = self.weights.iter().filter(|(key, _)| key.kind != Kind::WeightReveal);
        let reveals = self.weights.iter().filter(|(key, _)| key.kind == Kind::WeightReveal);
        rows.take(limits::COMMITTEE)
            .chain(reveals.take(limits::LIST_REVEALS))
            .map(|(_, (_, id))| *id)
    }

    fn evidence(&self, at_stake: &BTreeMap<Hotkey, Rao>) -> Vec<ItemId> {
        let ranked = self.evidence.iter().map(|(offender, (about_weights, id))| {
            (*about_weights, Reverse(at_stake.get(offender)), *id)
        });
        let ranked: BTreeSet<_> = ranked.collect();
        ranked.into_iter().take(limits::LIST_EVIDENCE).map(|(_, _, id)| id).collect()
    }

    /// Selects heartbeats: those of members first, earliest absence deadline first, then the others
    /// by stake.
    fn heartbeats(&self, state: &State) -> Vec<ItemId> {
        let ranked = self.heartbeats.iter().filter_map(|(hotkey, id)| {
            let uid = state.uid_of(hotkey)?;
            let participant = state.participant(uid)?;
            let deadline = if participant.is_member() { state.absent_from(uid) } else { None };
            Some((deadline.is_none(), deadline, Reverse(participant.stake), *id))
        });
        let ranked: BTreeSet<_> = ranked.collect();
        inject!(Bug::HeartbeatsUnlisted, return Vec::new());
        ranked.into_iter().take(LIST_GROUP_LIMIT).map(|(.., id)| id).collect()
    }

    fn account_operations(&self, state: &State, capacity: usize) -> Vec<ItemId> {
        let turns = Turns::of(state);
        if self.accounts.len() <= capacity {
            return round_robin(&self.accounts, turns.holdings(), capacity);
        }
        let drawn = self.accounts.keys().map(|coldkey| (*coldkey, turns.priority(coldkey)));
        round_robin(&self.accounts, &drawn.collect(), capacity)
    }

    fn registrations(&self) -> Vec<ItemId> {
        let ranked: BTreeSet<(Digest, ItemId)> = self.registrations.values().copied().collect();
        ranked.into_iter().take(LIST_GROUP_LIMIT).map(|(_, id)| id).collect()
    }
}

#[cfg(test)]
#[allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]
mod tests {
    use ganglion_types::{CutId, Epoch, Role, WeightReveal};

    use super::super::execute;
    use super::super::fixture::{Subnet, coldkey, hot};
    use super::super::sizes::CutSize;
    use super::*;

    const MAX: u16 = 65_535;

    fn genesis(subnet: &Subnet) -> State {
        State::genesis(subnet.manifest.clone()).unwrap()
    }

    /// A subnet in which the coldkey of uid `n` has a balance of `n + 1` units.
    fn subnet(validators: usize, miners: usize) -> Subnet {
        Subnet::with(&vec![30; validators], miners, |manifest| {
            let balance = |number: u16| Rao::new((u64::from(number) + 1) * Rao::PER_UNIT);
            let many = u16::try_from(validators + miners).unwrap();
            manifest.accounts = (0..many).map(|n| (coldkey(n), balance(n))).collect();
            manifest.accounts.sort_unstable();
        })
    }

    #[test]
    fn a_list_includes_each_validators_latest_weight_vector() {
        let subnet = subnet(2, 1);
        let state = genesis(&subnet);
        let items = [
            subnet.weights(0, 1, 4, &[(2, MAX)]),
            subnet.weights(0, 1, 9, &[(2, MAX)]),
            subnet.weights(1, 1, 1, &[(2, MAX)]),
            subnet.weights(1, 2, 5, &[(2, MAX)]),
        ];
        let mut expected = vec![items[1].id(), items[2].id()];
        let mut chosen = select(&state, &items);
        expected.sort_unstable();
        chosen.sort_unstable();
        assert_eq!(chosen, expected);
    }

    #[test]
    fn accounts_are_selected_round_robin_by_holdings_and_nonce() {
        let subnet = subnet(1, 2);
        let state = genesis(&subnet);
        let poor = [0, 1].map(|nonce| subnet.transfer(1, nonce, 0, 1).clone());
        let rich = [0, 1, 2].map(|nonce| subnet.transfer(2, nonce, 0, 1));
        let items: Vec<Item> = poor.iter().chain(&rich).rev().cloned().collect();
        let expected = [&rich[0], &poor[0], &rich[1], &poor[1], &rich[2]].map(|item| item.id());
        assert_eq!(select(&state, &items), expected);
    }

    #[test]
    fn hotkeys_rank_by_their_own_stake_and_leave_capacity_for_accounts() {
        let subnet = subnet(2, 30);
        let mut state = genesis(&subnet);
        // A proof-of-work registration can name any owner, even the richest account.
        for slot in state.slots.iter_mut().skip(2) {
            slot.as_mut().unwrap().coldkey = coldkey(31);
        }
        let serve = |n| (0..16).map(move |nonce| (n, nonce));
        let serve = (1..32).flat_map(serve).map(|(n, nonce)| subnet.serve(n, nonce, Role::Miner));
        let serve: Vec<Item> = serve.collect();
        let transfers = (0..12).flat_map(|n| (0..16).map(move |nonce| (n, nonce)));
        let transfers = transfers.map(|(n, nonce)| subnet.transfer(n, nonce, 0, 1));
        let transfers: Vec<Item> = transfers.collect();
        let chosen = select(&state, &[&serve[..], &transfers].concat());
        assert_eq!(chosen.len(), limits::LIST_OPERATIONS);
        assert_eq!(chosen[0], serve[0].id(), "the validator's");
        assert!(transfers.iter().all(|item| chosen.contains(&item.id())));
    }

    #[test]
    fn hotkeys_with_dust_at_stake_cannot_exclude_others_permanently() {
        let cheap = [1; 64];
        let stakes = [&[30 * Rao::PER_UNIT], &cheap[..]].concat();
        let subnet = Subnet::with(&stakes, 1, |m| m.hyperparameters.max_validators = 65);
        let mut state = genesis(&subnet);
        let serve = (0..65).map(|n| subnet.serve(n, 0, Role::Validator));
        let serve: Vec<Item> = serve.chain([subnet.serve(65, 0, Role::Miner)]).collect();
        let chosen = |head| {
            state.head = CutId::new([head; 32]);
            select(&state, &serve)
        };
        let lists: Vec<Vec<ItemId>> = (0..8).map(chosen).collect();
        assert!(lists.iter().all(|list| list.len() == 64 && list[0] == serve[0].id()));
        let is_listed = |item: &&Item| lists.iter().any(|list| list.contains(&item.id()));
        assert_eq!(serve.iter().filter(is_listed).count(), serve.len());
    }

    #[test]
    fn one_solution_is_listed_once() {
        let subnet = subnet(1, 1);
        let state = genesis(&subnet);
        let registration = subnet.register(50, Role::Miner, state.head(), 1);
        let Body::RegistryOp(op) = registration.body() else { panic!() };
        let again = |until| {
            let op = RegistryOp { valid_until: Epoch::new(until), ..op.clone() };
            subnet.item(Body::RegistryOp(op), &hot(50))
        };
        let items: Vec<Item> = (300..364).map(again).collect();
        let lowest = items.iter().map(Item::id).min().unwrap();
        assert_eq!(select(&state, &items), [lowest]);
    }

    #[test]
    fn the_operation_with_the_lower_id_is_listed_when_nonces_are_equal() {
        let subnet = subnet(1, 1);
        let state = genesis(&subnet);
        let twins = [subnet.transfer(1, 0, 0, 1), subnet.transfer(1, 0, 0, 2)];
        let lower = twins.iter().map(Item::id).min().unwrap();
        assert_eq!(select(&state, &twins), [lower]);
    }

    #[test]
    fn registrations_come_first_and_take_a_quarter_at_most() {
        let subnet = subnet(1, 16);
        let state = genesis(&subnet);
        let registrations: Vec<Item> =
            (100..170).map(|n| subnet.register(n, Role::Miner, state.head(), 1)).collect();
        let operations = (1..17).flat_map(|account| {
            let subnet = &subnet;
            (0..16).map(move |nonce| subnet.transfer(account, nonce, 0, 1))
        });
        let pool: Vec<Item> = operations.chain(registrations.iter().cloned()).collect();
        let chosen = select(&state, &pool);
        assert_eq!(chosen.len(), limits::LIST_OPERATIONS);
        let registered = registrations.iter().map(Item::id).filter(|id| chosen.contains(id));
        assert_eq!(registered.count(), limits::LIST_OPERATIONS / 4);
        assert!(chosen[..64].iter().all(|id| registrations.iter().any(|item| item.id() == *id)));
    }

    #[test]
    fn a_list_names_one_commit_per_validator_and_one_reveal_per_open_commit() {
        let subnet = Subnet::with(&[30, 20], 1, |m| {
            m.hyperparameters.commit_reveal_weights_enabled = true;
            m.hyperparameters.reveal_grace = 2;
        });
        let row = [(2, MAX)];
        let mut state = genesis(&subnet);
        for epoch in 1..=2 {
            let commits = [0, 1].map(|n| subnet.commit(n, epoch, epoch, &row));
            let executed = execute(&state, state.chain().time + 1, &commits).unwrap();
            state = executed.into_state(CutId::new([1; 32]));
        }
        let again = |number, epoch, seq| {
            let body = WeightReveal { seq, ..subnet.shown(number, epoch, epoch, &row) };
            subnet.item(Body::WeightReveal(body), &hot(number))
        };
        let expected = [
            subnet.commit(0, 3, 9, &row),
            again(0, 1, 5),
            subnet.reveal(0, 2, 2, &row),
            subnet.reveal(1, 1, 1, &row),
        ];
        let others = [subnet.commit(0, 3, 8, &row), subnet.reveal(0, 1, 1, &row), again(0, 1, 4)];
        let pool: Vec<Item> = expected.iter().chain(&others).cloned().collect();
        let chosen = select(&state, &pool);
        assert_eq!(chosen.len(), 4);
        assert!(expected.iter().all(|item| chosen.contains(&item.id())));
    }

    #[test]
    fn a_list_includes_one_proof_per_offender_and_prefers_agreement_offences() {
        let many: u16 = 70;
        let subnet = Subnet::with(&vec![30; many.into()], 1, |m| {
            m.hyperparameters.max_validators = many;
        });
        let rows =
            |n: u16| [1, 2].map(|value| subnet.weights(n, 1, 1, &[(n + 1, value), (many, MAX)]));
        let first: Vec<Item> = (0..many - 1).map(|n| rows(n)[0].clone()).collect();
        let executed = execute(&genesis(&subnet), 1, &first).unwrap();
        let state = executed.into_state(CutId::new([1; 32]));
        let mut pool: Vec<Item> =
            (0..many - 1).map(|n| subnet.double_items(&rows(n)[0], &rows(n)[1])).collect();
        let votes = [0, 69].map(|n| subnet.double_vote(n, 1));
        pool.extend(votes.clone());
        pool.extend((0..9).map(|round| subnet.double_proposal(3, 1, round)));
        let chosen = select(&state, &pool);
        assert_eq!(chosen.len(), limits::LIST_EVIDENCE);
        let first = |n: usize| &chosen[..n];
        assert!(votes.iter().all(|item| first(3).contains(&item.id())));
        let proposals = pool.iter().filter(
            |item| matches!(item.body(), Body::Evidence(item) if item.kind() == Kind::Proposal),
        );
        let lowest = proposals.map(Item::id).min().unwrap();
        assert!(first(3).contains(&lowest));
        // Evidence against the largest stakes comes first, regardless of item ids.
        let mut state = state;
        for uid in [7, 8] {
            state.slots[uid].as_mut().unwrap().stake = Rao::new(31);
        }
        let all: Vec<Item> = (0..many).map(|n| subnet.double_vote(n, 1)).collect();
        let chosen = select(&state, &all);
        assert!([7, 8].iter().all(|n| chosen[..2].contains(&all[*n].id())));
        let mut counts = KindCounts::default();
        for _ in 0..limits::LIST_EVIDENCE * limits::CUT_FACTOR {
            assert!(counts.has_capacity_for(&votes[0]));
            counts.add(&votes[0]);
        }
        assert_eq!(counts.check(), Ok(()));
        assert!(!counts.has_capacity_for(&votes[0]));
        counts.add(&votes[0]);
        assert_eq!(counts.check(), Err(CutSize::Evidence { count: 257, limit: 256 }));
    }

    #[test]
    fn the_order_of_the_pool_does_not_matter() {
        let subnet = subnet(2, 3);
        let state = genesis(&subnet);
        let mut pool: Vec<Item> = (0..5)
            .flat_map(|n| {
                let subnet = &subnet;
                (0..3).map(move |nonce| subnet.transfer(n, nonce, 0, 1))
            })
            .collect();
        pool.push(subnet.weights(0, 1, 1, &[(2, MAX)]));
        pool.push(subnet.register(50, Role::Miner, state.head(), 1));
        let chosen = select(&state, &pool);
        assert_eq!(chosen.len(), pool.len());
        pool.reverse();
        assert_eq!(select(&state, &pool), chosen);
    }

    #[test]
    fn a_proposal_has_the_mandatory_items_and_is_filled_from_the_pool() {
        let subnet = subnet(2, 2);
        let state = genesis(&subnet);
        let mandatory: Vec<Item> =
            (1..=4).map(|seq| subnet.weights(0, 1, seq, &[(2, MAX)])).collect();
        let more = [
            subnet.weights(0, 1, 5, &[(2, MAX)]),
            subnet.weights(1, 1, 1, &[(2, MAX)]),
            subnet.transfer(2, 0, 0, 1),
        ];
        let pool: Vec<Item> = mandatory.iter().chain(&more).cloned().collect();
        let proposed = propose_items(&state, &mandatory, &pool);
        assert!(proposed.is_sorted_by(|a, b| a < b));
        assert!(mandatory.iter().all(|item| proposed.contains(&item.id())));
        // A cut may contain at most four weight vectors of validator 0.
        assert!(!proposed.contains(&more[0].id()));
        assert!(proposed.contains(&more[1].id()) && proposed.contains(&more[2].id()));
    }
}
