//! Runs the outboxes of a full committee, with default timings, on one model chain.

use std::collections::BTreeSet;
use std::ops::Range;

use ganglion_types::Epoch;

use super::super::record::tests::payload;
use super::super::{Input, Judged, Next, Outbox, Pace, Reply, Request, Truth};
use super::simulation::MemoryFile;
use crate::{
    AnchorError, AnchorPayload, ChainName, ChainPoint, Finality, Found, Prepared, Publisher,
    Reason, Status,
};

const NODES: u8 = 64;
/// The ranks of the nodes without a key.
const READERS: [u8; 2] = [5, 63];

const SECOND: u64 = 1_000;
const MINUTE: u64 = 60 * SECOND;
/// The step of the clock, and the duration of a request.
const TICK: u64 = 250;
const EPOCH: u64 = 10 * SECOND;
const TIMEOUT: u64 = 10 * SECOND;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    None,
    /// Every request times out, while the chain goes on.
    Outage,
    /// This many of the first ranks stop, and restart when the fault ends.
    DeadPayers(u8),
    /// The first rank's transaction is refused, which parks it for good.
    ParkedPayer,
}

#[derive(Debug)]
struct Scenario {
    seed: u64,
    every: u64,
    block_time: u64,
    finality: u64,
    fault: Fault,
    during: Range<u64>,
}

impl Scenario {
    /// The default 12 seeds pair each fault with each batch size, and 36 also with each finality.
    fn new(seed: u64) -> Self {
        let mut rng = fastrand::Rng::with_seed(seed);
        let dead = Fault::DeadPayers(rng.u8(1..=3));
        let fault = [Fault::None, Fault::Outage, dead, Fault::ParkedPayer][seed as usize % 4];
        let every = [1, rng.u64(2..=12), rng.u64(13..=60)][seed as usize % 3];

        // With the slowest, 64 anchors await finality.
        let finality = [15 * MINUTE, 2 * SECOND, MINUTE][(seed as usize / 3) % 3];
        let start = rng.u64(MINUTE..12 * MINUTE);
        let during = start..start + rng.u64(20 * SECOND..12 * MINUTE);
        Self { seed, every, block_time: rng.u64(1..=12) * SECOND, finality, fault, during }
    }

    fn fault_at(&self, now: u64) -> Fault {
        if self.during.contains(&now) { self.fault } else { Fault::None }
    }

    fn is_dead(&self, rank: u8, now: u64) -> bool {
        matches!(self.fault_at(now), Fault::DeadPayers(dead) if rank < dead)
    }

    /// Returns whether the node has been able to read the chain for the last two minutes.
    fn could_read(&self, rank: u8, now: u64) -> bool {
        let is_affected = self.fault == Fault::Outage || self.is_dead(rank, self.during.start);
        !is_affected || now < self.during.start || now >= self.during.end + 2 * MINUTE
    }
}

struct Transaction {
    payer: u8,
    payload: AnchorPayload,
    point: ChainPoint,
    included_at: u64,
    final_at: u64,
}

/// A chain that includes every transaction in its next block.
struct Chain<'a> {
    scenario: &'a Scenario,
    transactions: Vec<Transaction>,
    signed: u64,
}

impl Chain<'_> {
    fn answer(&mut self, now: u64, rank: u8, request: Request) -> Reply {
        match request {
            Request::Find { first, last } => Reply::Found(Ok(self.find(now, first, last))),
            Request::Prepare { first, last, .. } => Reply::Prepared(self.sign(rank, first, last)),
            Request::Submit(prepared) => Reply::Submitted(self.submit(now, rank, &prepared)),
            Request::Status { payload, .. } => Reply::Status(Ok(self.status(now, rank, &payload))),
            Request::Cost { .. } => Reply::Cost(Ok(1)),
        }
    }

    fn find(&self, now: u64, first: Epoch, last: Epoch) -> Vec<Judged> {
        let wanted = self.transactions.iter().rev().filter(|tx| {
            tx.included_at <= now && tx.payload.last() >= first && tx.payload.first() <= last
        });
        let judged = wanted.map(|tx| {
            let finality =
                if tx.final_at <= now { Finality::Final } else { Finality::Confirmations(1) };
            let publisher = Publisher::new(&[tx.payer]).unwrap();
            let found = Found { payload: tx.payload, publisher, point: tx.point, finality };
            let truth = if tx.payload.last() <= last { Truth::Same } else { Truth::Unknown };
            Judged { found, truth }
        });
        judged.collect()
    }

    fn sign(
        &mut self,
        rank: u8,
        first: Epoch,
        last: Epoch,
    ) -> Result<(AnchorPayload, Prepared), AnchorError> {
        if READERS.contains(&rank) {
            return Err(AnchorError::Refused(Reason::new("no key is set")));
        }

        self.signed += 1;
        let mut id = [0; 32];
        id[..8].copy_from_slice(&self.signed.to_be_bytes());
        let payload = payload(first.get(), last.get());
        let bytes = payload.to_bytes().to_vec();
        Ok((payload, Prepared { id, nonce: self.signed, expires: None, fee_max: 1, bytes }))
    }

    fn submit(&mut self, now: u64, payer: u8, prepared: &Prepared) -> Result<(), AnchorError> {
        if payer == 0 && self.scenario.fault_at(now) == Fault::ParkedPayer {
            return Err(AnchorError::Refused(Reason::new("not supported")));
        }

        let height = now / self.scenario.block_time + 1;
        let included_at = height * self.scenario.block_time;
        self.transactions.push(Transaction {
            payer,
            payload: AnchorPayload::from_bytes(&prepared.bytes).unwrap(),
            point: ChainPoint { height, block: [0; 32], index: 0, transaction: prepared.id },
            included_at,
            final_at: included_at + self.scenario.finality,
        });
        Ok(())
    }

    fn status(&self, now: u64, payer: u8, payload: &AnchorPayload) -> Status {
        match self.transactions.iter().rfind(|tx| tx.payer == payer && tx.payload == *payload) {
            Some(tx) if tx.final_at <= now => Status::Final(tx.point),
            Some(tx) if tx.included_at <= now => Status::Included(tx.point),
            Some(_) => Status::Pending,
            None => Status::Absent,
        }
    }

    /// Returns the epoch up to which all had a final anchor at `time`.
    fn final_epoch(&self, time: u64) -> Epoch {
        let settled = self.transactions.iter().filter(|tx| tx.final_at <= time);
        settled.fold(Epoch::GENESIS, |done, tx| {
            if tx.payload.covers(done.next()) { tx.payload.last() } else { done }
        })
    }
}

fn timed_out(request: &Request) -> Reply {
    let error = AnchorError::Unreachable(Reason::new("timeout"));
    match request {
        Request::Find { .. } => Reply::Found(Err(error)),
        Request::Prepare { .. } => Reply::Prepared(Err(error)),
        Request::Submit(_) => Reply::Submitted(Err(error)),
        Request::Status { .. } => Reply::Status(Err(error)),
        Request::Cost { .. } => Reply::Cost(Err(error)),
    }
}

/// An outbox that is woken only when it asks to be, as in a real node.
struct Node {
    rank: u8,
    outbox: Outbox<MemoryFile>,
    tip: u64,
    reply: Option<Reply>,
    wake_at: u64,
}

impl Node {
    fn start(scenario: &Scenario, rank: u8, file: &MemoryFile) -> Self {
        let name = ChainName::new("model").unwrap();
        let pace = Pace { every: scenario.every, ..Pace::default() };
        let entropy = scenario.seed << 8 | u64::from(rank);
        let mut outbox = Outbox::open(file.clone(), name, Epoch::GENESIS, pace, entropy).unwrap();
        if READERS.contains(&rank) {
            outbox.set_read_only().unwrap();
        }
        Self { rank, outbox, tip: 0, reply: None, wake_at: u64::MAX }
    }

    fn tick(&mut self, now: u64, tip: u64, chain: &mut Chain<'_>) {
        let input = if tip > self.tip {
            self.tip = tip;
            Input::Certified { epoch: Epoch::new(tip), rank: self.rank.into() }
        } else if now >= self.wake_at {
            self.reply.take().map_or(Input::Wake, Input::Answer)
        } else {
            return;
        };

        match self.outbox.step(now, input).unwrap().1 {
            Next::Ask(request) if chain.scenario.fault_at(now) == Fault::Outage => {
                self.reply = Some(timed_out(&request));
                self.wake_at = now + TIMEOUT;
            }
            Next::Ask(request) => {
                self.reply = Some(chain.answer(now, self.rank, request));
                self.wake_at = now + TICK;
            }
            Next::Sleep(_) if self.reply.is_some() => {}
            Next::Sleep(until) => self.wake_at = until.unwrap_or(u64::MAX),
        }
    }
}

/// Runs a scenario until its last anchor is final, and returns the requirements that it violated.
fn run(scenario: &Scenario) -> BTreeSet<&'static str> {
    let mut chain = Chain { scenario, transactions: Vec::new(), signed: 0 };
    let mut nodes: Vec<_> = (0..NODES).map(|rank| (rank, MemoryFile::default(), None)).collect();
    let mut violated = BTreeSet::new();

    let epochs = (scenario.during.end + scenario.finality) / EPOCH + 2 * scenario.every;
    // The last anchor may wait for room, for a takeover and for finality.
    let anchored_by = epochs * EPOCH + 2 * scenario.finality + 3 * MINUTE;
    for now in (0..=anchored_by + 2 * MINUTE).step_by(TICK as usize) {
        let known = (now % EPOCH == 0).then(|| chain.final_epoch(now.saturating_sub(2 * MINUTE)));
        for (rank, file, running) in &mut nodes {
            if scenario.is_dead(*rank, now) {
                *running = None;
                continue;
            }

            // Nodes learn of an epoch up to two seconds apart.
            let delay = (scenario.seed + u64::from(*rank) * 5) % 9 * TICK;
            let node = running.get_or_insert_with(|| Node::start(scenario, *rank, file));
            node.tick(now, (now.saturating_sub(delay) / EPOCH).min(epochs), &mut chain);

            if known.is_some_and(|known| node.outbox.done() < known)
                && scenario.could_read(*rank, now)
            {
                violated.insert("all know an anchor within two minutes of finality");
            }
        }
    }

    if chain.final_epoch(anchored_by).get() + scenario.every <= epochs {
        violated.insert("every due epoch is anchored");
    }
    check_payments(&chain, &mut violated);
    violated
}

fn check_payments(chain: &Chain<'_>, violated: &mut BTreeSet<&'static str>) {
    let Scenario { fault, during, .. } = chain.scenario;
    let mut paid = Epoch::GENESIS;
    for tx in &chain.transactions {
        let (is_recovering, backup) = match *fault {
            _ if tx.included_at < during.start => (false, 0),
            Fault::DeadPayers(dead) if tx.included_at < during.end + MINUTE => {
                (tx.included_at >= during.end, dead)
            }
            Fault::ParkedPayer => (false, 1),
            _ => (false, 0),
        };
        if tx.payer != 0 && tx.payer != backup {
            violated.insert("only the first healthy rank pays");
        }

        // A payer that returns may send its old transaction, or overlook one in the pool.
        if tx.payload.first() <= paid && !is_recovering {
            violated.insert("each epoch is paid for once");
        }
        paid = paid.max(tx.payload.last());
    }
}

#[test]
fn every_epoch_is_paid_for_once_and_known_to_all() {
    let failures: Vec<String> = (0..super::seeds().div_ceil(8).max(12))
        .map(Scenario::new)
        .filter_map(|scenario| {
            let violated = run(&scenario);
            (!violated.is_empty()).then(|| format!("{scenario:?}: {violated:?}"))
        })
        .collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
