//! A model of the contract, its chain and a subnet, with injected faults.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use ganglion_types::Coldkey;

use crate::prize::*;
use crate::{AnchorError, Prepared, Reason};

pub(super) const PRIZE: Account = Account([0xee; 20]);
pub(super) const SLICE: u64 = 20;
pub(super) const BLOCK: u64 = 2;
pub(super) const FINAL_AFTER: usize = 2;
/// A pruning node keeps this many slices.
const KEPT_SLICES: u64 = 4;

pub(super) fn miner(number: u8) -> Coldkey {
    Coldkey::new([number; 32])
}

#[derive(Clone, Debug, Default)]
pub(super) struct Block {
    pub(super) time: u64,
    pub(super) holdings: Holdings,
    pub(super) paid: BTreeMap<Coldkey, (u128, u64)>,
    pub(super) received: BTreeMap<(Coldkey, Account), u128>,
    votes: BTreeMap<(Coldkey, u8), Vote>,
    nonces: [u64; 5],
    receipts: BTreeMap<usize, u128>,
    pub(super) fees: [u128; 5],
}

#[derive(Clone, Debug)]
struct Transaction {
    seat: u8,
    nonce: u64,
    fee: u128,
    gas: u64,
    call: Call,
}

/// An entry of a competition, from its submission until its verdict.
#[derive(Clone, Copy, Debug)]
pub(super) struct Entry {
    pub(super) miner: u8,
    pub(super) submitted: u64,
    pub(super) decided: u64,
    pub(super) wins: bool,
}

/// Its epochs are seconds. Miner 1 leads at first.
#[derive(Debug, Default)]
pub(super) struct World {
    pub(super) terms: Terms,
    pub(super) blocks: Vec<Block>,
    pub(super) base_fee: u128,
    /// The gas of a new storage slot.
    pub(super) slot_gas: u64,
    pub(super) coins: u128,
    pub(super) blocked: BTreeSet<Account>,
    /// An account that refuses transfers in blocks, but not in simulations.
    pub(super) sly: Option<Account>,
    /// In the order of both their submissions and their verdicts.
    pub(super) entries: Vec<Entry>,
    pub(super) is_frozen: bool,
    pub(super) notes: BTreeMap<Coldkey, (Account, u64)>,
    /// How many blocks each seat's endpoint lags; `None` while it is down.
    pub(super) lag: [Option<usize>; 5],
    pub(super) final_after: usize,
    /// The requests that seat 0's calls would take on an EVM chain.
    pub(super) requests: u64,
    /// Whether the fee is above every referee's cap.
    pub(super) is_expensive: bool,
    /// The errors of seat 0's endpoint, each for one kind of request.
    pub(super) head_error: Option<fn(Reason) -> AnchorError>,
    pub(super) fee_error: Option<fn(Reason) -> AnchorError>,
    pub(super) submit_error: Option<fn(Reason) -> AnchorError>,
    pub(super) books: [Option<String>; 5],
    signed: Vec<Transaction>,
    pub(super) pool: BTreeMap<u8, usize>,
}

impl World {
    pub(super) fn new(amount: u128, slices: u64) -> Self {
        let terms = Terms {
            amount,
            least: amount / 100,
            sponsor: Account([0xaa; 20]),
            end: slices * SLICE,
            slice: SLICE,
            grace: 1_000_000,
            quorum: 3,
            referees: (1..=5).map(|seat| Account([seat; 20])).collect(),
            ..Terms::default()
        };
        let holdings = Holdings {
            ends_at: terms.end,
            balance: amount,
            is_final: true,
            is_funded: true,
            ..Holdings::default()
        };
        let blocks = vec![Block { holdings, ..Block::default() }; FINAL_AFTER + 1];
        Self {
            terms,
            blocks,
            base_fee: 1,
            coins: u128::MAX,
            lag: [Some(0); 5],
            final_after: FINAL_AFTER,
            ..Self::default()
        }
    }

    pub(super) fn now(&self) -> &Block {
        self.blocks.last().unwrap()
    }

    /// Returns who gets a second's pay, if no verdict after `now` changes that.
    pub(super) fn owner(&self, second: u64, now: u64) -> Coldkey {
        let winner =
            self.entries.iter().rfind(|it| it.wins && it.submitted <= second && it.decided <= now);
        miner(winner.map_or(1, |entry| entry.miner))
    }

    /// Executes a call as the contract does. Returns `None` if it reverts.
    pub(super) fn execute(&self, block: &Block, call: &Call) -> Option<Block> {
        let mut next = block.clone();
        let is_closed = block.holdings.is_closed(&self.terms, block.time);
        let Call::Report(_, seat, rows) = call else {
            next.holdings.balance = 0;
            return (is_closed && !self.blocked.contains(&self.terms.sponsor)).then_some(next);
        };

        next.holdings.accepted |= 1 << seat;
        for &(coldkey, vote) in rows {
            next.votes.insert((coldkey, *seat), vote);
            let votes = (0..5).filter_map(|seat| next.votes.get(&(coldkey, seat)));
            let mut totals: Vec<_> = votes
                .filter(|it| (it.to, it.serial) == (vote.to, vote.serial))
                .map(|it| it.total)
                .collect();
            totals.sort_unstable();

            let total = totals.iter().rev().nth(2).copied().unwrap_or(0);
            let (paid, serial) = next.paid.get(&coldkey).copied().unwrap_or_default();
            if total > paid && vote.serial >= serial {
                next.paid.insert(coldkey, (total, vote.serial));
                *next.received.entry((coldkey, vote.to)).or_default() += total - paid;
                next.holdings.paid += total - paid;
                next.holdings.balance = next.holdings.balance.checked_sub(total - paid)?;
                let released = self.terms.released(block.time.min(block.holdings.ends_at));
                (next.holdings.paid <= released && !self.blocked.contains(&vote.to))
                    .then_some(())?;
            }
        }
        (!is_closed).then_some(next)
    }

    /// Returns the gas of a call that changes `before` to `after`. A first payment creates three
    /// slots, of which one is the token's.
    fn gas_between(&self, before: &Block, after: &Block) -> u64 {
        let slots = |it: &Block| 2 * it.votes.len() + it.paid.len() + 2 * it.received.len();
        50_000 + self.slot_gas * (slots(after) - slots(before)) as u64
    }

    /// Adds a block with the pooled transactions that pay enough, and then with `others`.
    pub(super) fn mine(&mut self, time: u64, others: &[Call]) {
        let mut block = Block { time, ..self.now().clone() };
        for (seat, id) in self.pool.clone() {
            let Transaction { nonce, fee, gas, call, .. } = &self.signed[id];
            if *nonce == block.nonces[usize::from(seat)] && *fee >= self.base_fee {
                let of_sly = |block: &Block| -> u128 {
                    block
                        .received
                        .iter()
                        .filter(|((_, to), _)| Some(*to) == self.sly)
                        .map(|(_, got)| got)
                        .sum()
                };
                let works =
                    |next: &Block| of_sly(next) == 0 && self.gas_between(&block, next) <= *gas;
                block = self.execute(&block, call).filter(works).unwrap_or(block);
                let cost = u128::from(*gas / 2) * self.base_fee;
                block.nonces[usize::from(seat)] += 1;
                block.fees[usize::from(seat)] += cost;
                block.receipts.insert(id, cost);
                self.pool.remove(&seat);
            }
        }
        for call in others {
            block = self.execute(&block, call).unwrap_or(block);
        }
        self.blocks.push(block);
    }
}

/// One seat's view of the world.
#[derive(Clone, Debug)]
pub(super) struct Seat(pub(super) Arc<Mutex<World>>, pub(super) u8);

impl Seat {
    fn world(&self) -> MutexGuard<'_, World> {
        self.0.lock().unwrap()
    }

    /// Returns the world to a call that takes so many requests in `evm::prize`.
    fn ask(&self, requests: u64) -> MutexGuard<'_, World> {
        let mut world = self.world();
        world.requests += if self.1 == 0 { requests } else { 0 };
        world
    }

    /// Fails with the injected `error`, if this is seat 0.
    fn inject(&self, error: Option<fn(Reason) -> AnchorError>) -> Result<(), AnchorError> {
        match error {
            Some(error) if self.1 == 0 => Err(error(Reason::new("injected"))),
            _ => Ok(()),
        }
    }
}

impl Escrows for Seat {
    fn account(&self) -> Account {
        Account([self.1 + 1; 20])
    }

    fn head(&self) -> Result<Head, AnchorError> {
        let world = self.ask(5);
        self.inject(world.head_error)?;
        let lag =
            world.lag[usize::from(self.1)].ok_or(AnchorError::Unreachable(Reason::new("down")))?;
        let height = (world.blocks.len() - 1).saturating_sub(lag);
        let final_height = height.saturating_sub(world.final_after);
        Ok(Head {
            height: height as u64,
            time: world.blocks[height].time,
            final_height: final_height as u64,
            final_time: world.blocks[final_height].time,
            nonce: world.blocks[height].nonces[usize::from(self.1)],
            coins: world.coins,
        })
    }

    fn terms(&self, _: Account) -> Result<Option<Terms>, AnchorError> {
        Ok(Some(self.ask(3).terms.clone()))
    }

    fn symbol(&self, _: Account) -> Result<Option<String>, AnchorError> {
        drop(self.ask(1));
        Ok(Some("TEST".into()))
    }

    fn holdings(&self, _: Account, _: &Terms, head: &Head) -> Result<Holdings, AnchorError> {
        Ok(self.ask(2).blocks[head.height as usize].holdings)
    }

    fn standings(
        &self,
        _: Account,
        head: &Head,
        seat: u8,
        of: &[(Coldkey, Account)],
    ) -> Result<Vec<Standing>, AnchorError> {
        let world = self.ask(1);
        let block = &world.blocks[head.height as usize];
        let standing = |pair: &(Coldkey, Account)| {
            let (paid, serial) = block.paid.get(&pair.0).copied().unwrap_or_default();
            let received = block.received.get(pair).copied().unwrap_or_default();
            Standing {
                paid,
                serial,
                received,
                vote: block.votes.get(&(pair.0, seat)).copied().unwrap_or_default(),
            }
        };
        Ok(of.iter().map(standing).collect())
    }

    fn can_transfer(
        &self,
        _: Account,
        (_, to): (Account, Account),
        _: u128,
    ) -> Result<bool, AnchorError> {
        Ok(!self.ask(1).blocked.contains(&to))
    }

    fn transfer_gas(&self, _: Account, _: Account) -> Result<Option<u64>, AnchorError> {
        Ok(Some(30_000 + self.ask(1).slot_gas))
    }

    fn estimate(&self, call: &Call) -> Result<Option<u64>, AnchorError> {
        let world = self.ask(1);
        Ok(world.execute(world.now(), call).map(|next| world.gas_between(world.now(), &next)))
    }

    fn fee(&self) -> Result<u128, AnchorError> {
        let world = self.ask(2);
        self.inject(world.fee_error)?;
        if world.is_expensive {
            return Err(AnchorError::FeeCap { need: 250_000_000_000, cap: 100_000_000_000 });
        }
        Ok(2 * world.base_fee)
    }

    fn prepare(
        &self,
        call: &Call,
        gas: u64,
        nonce: u64,
        replaces: &[u8],
    ) -> Result<Prepared, AnchorError> {
        let mut world = self.ask(3);
        let before = replaces.try_into().map_or(0, |id| world.signed[usize::from_be_bytes(id)].fee);
        let fee = (2 * world.base_fee).max(before + before / 8 + 1);
        let fee_max = fee * u128::from(gas);
        if fee_max > world.coins {
            return Err(AnchorError::Funds { have: world.coins, need: fee_max });
        }

        let bytes = world.signed.len().to_be_bytes().to_vec();
        world.signed.push(Transaction { seat: self.1, nonce, fee, gas, call: call.clone() });
        let id = [&bytes[..], &[0; 24]].concat().try_into().unwrap();
        Ok(Prepared { id, nonce, expires: None, fee_max, bytes })
    }

    fn submit(&self, prepared: &Prepared) -> Result<(), AnchorError> {
        let mut world = self.ask(1);
        self.inject(world.submit_error)?;
        let id = usize::from_be_bytes(prepared.bytes[..].try_into().unwrap());
        let Transaction { seat, nonce, fee, .. } = world.signed[id];
        if nonce < world.now().nonces[usize::from(seat)] {
            return Err(AnchorError::Stale(Reason::new("nonce too low")));
        }
        let pooled = world.pool.get(&seat).map(|id| &world.signed[*id]);
        if pooled.is_some_and(|old| old.nonce == nonce && old.fee >= fee) {
            return Err(AnchorError::Underpriced(Reason::new("replacement")));
        }
        world.pool.insert(seat, id);
        Ok(())
    }

    fn cost(&self, transactions: &[[u8; 32]]) -> Result<u128, AnchorError> {
        let world = self.ask(1);
        let ids = transactions.iter().map(|id| usize::from_be_bytes(id[..8].try_into().unwrap()));
        Ok(ids.filter_map(|id| world.now().receipts.get(&id)).sum())
    }
}

impl Host for Seat {
    fn read(&mut self, wanted: Wanted<'_>) -> Result<Reading, String> {
        let world = self.world();
        let now = world.now().time.max(wanted.cursor.epoch);
        let slice = wanted.slice.filter(|slice| wanted.is_due && slice.to <= now);
        let oldest = slice
            .map(|it| it.from)
            .into_iter()
            .chain(wanted.has_claims.then_some(wanted.cursor.epoch))
            .min();
        // Only seat 0 is an archive.
        if self.1 > 0 && oldest.is_some_and(|oldest| oldest + KEPT_SLICES * world.terms.slice < now)
        {
            return Err("pruned".into());
        }

        let waiting = || world.entries.iter().filter(|it| it.submitted <= now && now < it.decided);
        let part = |second| Part {
            waits_for: waiting().rfind(|it| it.submitted <= second).map(|it| (0, it.submitted)),
            owner: Some(Owner(world.owner(second, now))),
            share: 1_000_000_000_000_000_000 / u128::from(world.terms.slice),
        };
        let wins = world
            .entries
            .iter()
            .filter(|it| it.wins && wanted.cursor.epoch < it.decided && it.decided <= now);
        let rounds = if world.is_frozen { 0 } else { now / 30 };
        Ok(Reading {
            cursor: Cursor { epoch: now, ..Cursor::default() },
            wins: wins
                .map(|it| Win { track: 0, date: it.submitted, owner: Owner(miner(it.miner)) })
                .collect(),
            queues: waiting()
                .take(1)
                .map(|it| (0, Queue { oldest: it.submitted, rounds, patience: 40 }))
                .collect(),
            parts: slice.map(|slice| (slice.from..slice.to).map(part).collect()),
        })
    }

    fn share_notes(&mut self, _: u64, _: &[Coldkey]) {}

    fn note(&mut self, _: u64, of: Coldkey) -> Option<(Account, u64)> {
        self.world().notes.get(&of).copied()
    }

    fn save(&mut self, book: &Book) -> Result<(), String> {
        self.world().books[usize::from(self.1)] = Some(serde_json::to_string(book).unwrap());
        Ok(())
    }
}
