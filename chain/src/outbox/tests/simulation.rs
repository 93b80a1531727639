//! A deterministic simulation of a chain, a file and the task that drives the outbox.

use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_types::Epoch;

use super::super::record::tests::payload;
use super::super::{Input, Judged, Next, Notice, Outbox, Pace, Reply, Request, Truth};
use crate::{
    AnchorError, AnchorPayload, ChainName, ChainPoint, Finality, Found, Medium, Prepared,
    Publisher, Reason, Status,
};

/// Depth at which a block becomes final.
const DEPTH: usize = 4;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Faults {
    pub(super) crashes: bool,
    pub(super) reorgs: bool,
    pub(super) failures: bool,
    pub(super) fees: bool,
}

/// A seeded random number generator.
#[derive(Clone, Debug)]
struct Rng(u64);

impl Rng {
    fn below(&mut self, bound: u64) -> u64 {
        ganglion_types::splitmix::next(&mut self.0) % bound
    }
}

#[derive(Clone, Debug, PartialEq)]
struct Transaction {
    payload: AnchorPayload,
    prepared: Prepared,
}

#[derive(Debug, Default)]
pub(super) struct Chain {
    blocks: Vec<Vec<Transaction>>,
    pool: Vec<Transaction>,
    /// Number of final blocks.
    settled: usize,
    /// Minimum fee for inclusion.
    floor: u128,
    pub(super) balance: u128,
    prepared_count: u64,
}

impl Chain {
    fn nonce(&self, blocks: usize) -> u64 {
        self.blocks.iter().take(blocks).map(Vec::len).sum::<usize>() as u64
    }

    const fn final_blocks(&self) -> usize {
        self.settled
    }

    pub(super) fn mine(&mut self) {
        let mut block = Vec::new();
        loop {
            let nonce = self.nonce(self.blocks.len()) + block.len() as u64;
            let fits =
                |tx: &Transaction| tx.prepared.nonce == nonce && tx.prepared.fee_max >= self.floor;
            let Some(at) = self.pool.iter().position(fits) else { break };
            block.push(self.pool.remove(at));
        }
        self.blocks.push(block);
        self.settled = self.settled.max(self.blocks.len().saturating_sub(DEPTH));
        let nonce = self.nonce(self.blocks.len());
        self.pool.retain(|tx| tx.prepared.nonce >= nonce);
    }

    /// Removes up to `depth` non-final blocks. Their transactions return to the pool unless
    /// `drops` is set.
    fn reorganise(&mut self, depth: usize, drops: bool) {
        let depth = depth.min(self.blocks.len() - self.final_blocks());
        for _ in 0..depth {
            for tx in self.blocks.pop().unwrap_or_default() {
                let taken = self.pool.iter().any(|other| other.prepared.nonce == tx.prepared.nonce);
                if !drops && !taken {
                    self.pool.push(tx);
                }
            }
        }
    }

    pub(super) fn prepare(
        &mut self,
        payload: AnchorPayload,
        replaces: &[Prepared],
        used: Option<u64>,
    ) -> Result<(AnchorPayload, Prepared), AnchorError> {
        let bid = replaces.last().map_or(100, |last| last.fee_max + last.fee_max / 8 + 1);
        if self.balance < bid {
            return Err(AnchorError::Funds { have: self.balance, need: bid });
        }
        let next = self.nonce(self.blocks.len()).max(used.map_or(0, |used| used + 1));
        let nonce = replaces.last().map_or(next, |last| last.nonce);
        self.prepared_count += 1;
        let mut id = [0; 32];
        id[..8].copy_from_slice(&self.prepared_count.to_be_bytes());
        let bytes = payload.to_bytes().to_vec();
        Ok((payload, Prepared { id, nonce, expires: None, fee_max: bid, bytes }))
    }

    fn submit(&mut self, prepared: &Prepared) -> Result<(), AnchorError> {
        if prepared.nonce < self.nonce(self.blocks.len()) {
            return Err(AnchorError::Stale(Reason::new("nonce too low")));
        }
        let payload = AnchorPayload::from_bytes(&prepared.bytes).unwrap();
        let rival = self.pool.iter().position(|tx| tx.prepared.nonce == prepared.nonce);
        if let Some(at) = rival {
            let bid = self.pool[at].prepared.fee_max;
            if self.pool[at].prepared.id == prepared.id {
                return Ok(());
            }
            if prepared.fee_max < bid + bid / 8 {
                return Err(AnchorError::Underpriced(Reason::new("replacement underpriced")));
            }
            self.pool.remove(at);
        }
        self.pool.push(Transaction { payload, prepared: prepared.clone() });
        Ok(())
    }

    fn inclusions(&self) -> impl Iterator<Item = (usize, &Transaction, ChainPoint)> {
        self.blocks.iter().enumerate().flat_map(|(height, block)| {
            block.iter().enumerate().map(move |(index, tx)| {
                let mut hash = [0; 32];
                hash[..8].copy_from_slice(&(height as u64).to_be_bytes());
                hash[8] = tx.prepared.id[7];
                let point = ChainPoint {
                    height: height as u64,
                    block: hash,
                    index: index as u32,
                    transaction: tx.prepared.id,
                };
                (height, tx, point)
            })
        })
    }

    fn status(&self, payload: &AnchorPayload, attempts: &[Prepared]) -> Status {
        for (height, tx, point) in self.inclusions() {
            if tx.payload == *payload {
                let is_final = height < self.final_blocks();
                return if is_final { Status::Final(point) } else { Status::Included(point) };
            }
        }
        let used = self.nonce(self.final_blocks());
        if attempts.iter().all(|attempt| attempt.nonce < used) {
            return Status::Dead;
        }
        let waits = self.pool.iter().any(|tx| tx.payload == *payload);
        if waits { Status::Pending } else { Status::Absent }
    }

    fn cost(&self, transactions: &[[u8; 32]]) -> u128 {
        let included = self.blocks.iter().flatten();
        let matching = included.filter(|tx| transactions.contains(&tx.prepared.id));
        matching.map(|tx| tx.prepared.fee_max).sum()
    }

    fn find(&self, first: Epoch, last: Epoch) -> Vec<Judged> {
        let overlaps = |payload: &AnchorPayload| payload.first() <= last && payload.last() >= first;
        let inclusions = self.inclusions().filter(|(_, tx, _)| overlaps(&tx.payload));
        let judged = inclusions.map(|(height, tx, point)| Judged {
            found: Found {
                payload: tx.payload,
                publisher: Publisher::new(&[1; 20]).unwrap(),
                point,
                finality: if height < self.final_blocks() {
                    Finality::Final
                } else {
                    Finality::Confirmations((self.blocks.len() - height) as u64)
                },
            },
            truth: Truth::Same,
        });
        judged.collect()
    }

    pub(super) fn anchors(&self) -> Vec<AnchorPayload> {
        self.blocks.iter().flatten().map(|tx| tx.payload).collect()
    }
}

/// An in-memory file that simulates power loss, including torn appends.
#[derive(Clone, Debug, Default)]
pub(crate) struct MemoryFile(Arc<Mutex<FileState>>);

#[derive(Debug, Default)]
struct FileState {
    content: Vec<u8>,
    /// The number of operations before the power loss, and how many bytes of the interrupted write
    /// survive.
    power_loss: Option<(u64, usize)>,
    dead: bool,
}

impl MemoryFile {
    fn change(&self, act: impl FnOnce(&mut Vec<u8>, usize)) -> io::Result<()> {
        let mut state = self.0.lock().unwrap();
        let power_lost = || io::Error::other("the power is gone");
        if state.dead {
            return Err(power_lost());
        }
        let mut written = usize::MAX;
        match state.power_loss {
            Some((0, torn)) => (written, state.dead, state.power_loss) = (torn, true, None),
            Some((left, torn)) => state.power_loss = Some((left - 1, torn)),
            None => {}
        }
        act(&mut state.content, written);
        if state.dead { Err(power_lost()) } else { Ok(()) }
    }

    pub(crate) fn cut_power_after(&self, operations: u64, written: usize) {
        self.0.lock().unwrap().power_loss = Some((operations, written));
    }

    pub(crate) fn restore_power(&self) {
        let mut state = self.0.lock().unwrap();
        (state.power_loss, state.dead) = (None, false);
    }

    pub(super) fn fill(&self, size: usize) {
        self.0.lock().unwrap().content.resize(size, 0);
    }

    pub(super) fn length(&self) -> usize {
        self.0.lock().unwrap().content.len()
    }
}

impl Medium for MemoryFile {
    fn size(&self) -> io::Result<u64> {
        Ok(self.length() as u64)
    }

    fn read(&self, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let state = self.0.lock().unwrap();
        Ok(state.content.iter().skip(offset as usize).take(length).copied().collect())
    }

    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.change(|content, written| content.extend(&bytes[..written.min(bytes.len())]))
    }

    fn truncate(&mut self, size: u64) -> io::Result<()> {
        self.change(|content, written| {
            if written > 0 {
                content.truncate(size as usize);
            }
        })
    }

    fn replace(&mut self, new: &[u8]) -> io::Result<()> {
        self.change(|content, written| {
            if written > 0 {
                *content = new.to_vec();
            }
        })
    }
}

/// The point of a single crash: before or after a request, or during a file operation.
#[derive(Clone, Copy, Debug)]
enum CrashPoint {
    Before(u64),
    After(u64),
    File(u64, usize),
}

#[derive(Debug)]
pub(super) struct Simulation {
    pub(super) chain: Chain,
    pub(super) file: MemoryFile,
    outbox: Option<Outbox<MemoryFile>>,
    rng: Rng,
    faults: Faults,
    crash_point: Option<CrashPoint>,
    requests: u64,
    pub(super) now: u64,
    tip: u64,
    seed: u64,
    pub(super) crashes: u64,
    /// Whether every cost query fails.
    pub(super) cost_queries_fail: bool,
    notices: Vec<Notice>,
}

impl Simulation {
    pub(super) fn new(seed: u64, faults: Faults) -> Self {
        Self {
            chain: Chain { balance: 1 << 40, ..Chain::default() },
            file: MemoryFile::default(),
            outbox: None,
            rng: Rng(seed),
            faults,
            crash_point: None,
            requests: 0,
            now: 0,
            tip: 0,
            seed,
            crashes: 0,
            cost_queries_fail: false,
            notices: Vec::new(),
        }
    }

    pub(super) fn crash_once_at(&mut self, crash_point: u64) {
        let count = crash_point / 4;
        self.crash_point = Some(match crash_point % 4 {
            0 => CrashPoint::Before(count),
            1 => CrashPoint::After(count),
            2 => CrashPoint::File(count, 0),
            _ => CrashPoint::File(count, usize::MAX),
        });
        if let Some(CrashPoint::File(count, written)) = self.crash_point {
            self.file.cut_power_after(count, written);
        }
    }

    fn pace() -> Pace {
        Pace {
            every: 1,
            takeover: 5_000,
            poll: 1_000,
            replace: 6_000,
            back_off: (500, 8_000),
            held: 3_000,
        }
    }

    pub(super) fn outbox(&mut self) -> &mut Outbox<MemoryFile> {
        while self.outbox.is_none() {
            let name = ChainName::new("memory:1").unwrap();
            let opened =
                Outbox::open(self.file.clone(), name, Epoch::GENESIS, Self::pace(), self.seed);
            match opened {
                Ok(outbox) => self.outbox = Some(outbox),
                Err(_) => self.crash(),
            }
        }
        self.outbox.as_mut().unwrap()
    }

    fn crash(&mut self) {
        self.crashes += 1;
        self.file.restore_power();
        self.outbox = None;
    }

    /// Feeds an input to the outbox and performs its requests until it sleeps or a crash is
    /// injected.
    pub(super) fn feed(&mut self, input: Input) {
        let mut input = Some(input);
        while let Some(next) = input.take() {
            let now = self.now;
            let Ok((notices, next)) = self.outbox().step(now, next) else {
                self.crash();
                return;
            };
            self.notices.extend(notices);
            let Next::Ask(request) = next else { return };
            let number = self.requests;
            self.requests += 1;
            let by_chance = self.faults.crashes && self.rng.below(12) == 0;
            let before = by_chance && self.rng.below(2) == 0;
            let at = |crash_point: Option<CrashPoint>, before: bool| match crash_point {
                Some(CrashPoint::Before(count)) => before && count == number,
                Some(CrashPoint::After(count)) => !before && count == number,
                _ => false,
            };
            if before || at(self.crash_point, true) {
                self.crash();
                return;
            }
            let reply = self.perform(request);
            if by_chance || at(self.crash_point, false) {
                self.crash();
                return;
            }
            input = Some(Input::Answer(reply));
        }
    }

    fn perform(&mut self, request: Request) -> Reply {
        let fails = self.faults.failures && self.rng.below(5) == 0;
        let lost = || AnchorError::Unreachable(Reason::new("connection reset"));
        match request {
            Request::Cost { .. } if fails || self.cost_queries_fail => Reply::Cost(Err(lost())),
            Request::Cost { transactions } => Reply::Cost(Ok(self.chain.cost(&transactions))),
            Request::Find { .. } if fails => Reply::Found(Err(lost())),
            Request::Prepare { .. } if fails => Reply::Prepared(Err(lost())),
            Request::Status { .. } if fails => Reply::Status(Err(AnchorError::RateLimited {
                wait: Some(Duration::from_secs(2)),
                reason: Reason::new("slow down"),
            })),
            // The transaction may arrive even though the connection breaks.
            Request::Submit(prepared) if fails => {
                if self.rng.below(2) == 0 {
                    let _ = self.chain.submit(&prepared);
                }
                Reply::Submitted(Err(lost()))
            }
            Request::Find { first, last } => Reply::Found(Ok(self.chain.find(first, last))),
            Request::Prepare { first, last, replaces, used } => {
                let payload = payload(first.get(), last.get());
                Reply::Prepared(self.chain.prepare(payload, &replaces, used))
            }
            Request::Submit(prepared) => Reply::Submitted(self.chain.submit(&prepared)),
            Request::Status { payload, attempts } => {
                Reply::Status(Ok(self.chain.status(&payload, &attempts)))
            }
        }
    }

    pub(super) fn certify(&mut self) {
        self.tip += 1;
        self.report_tip();
    }

    /// Certifies an epoch without notifying the outbox yet.
    pub(super) const fn certify_unseen(&mut self) {
        self.tip += 1;
    }

    /// Counts the notices that match a predicate.
    pub(super) fn count_notices(&self, predicate: impl Fn(&Notice) -> bool) -> usize {
        self.notices.iter().filter(|notice| predicate(notice)).count()
    }

    pub(super) fn reopened(&mut self) -> &Outbox<MemoryFile> {
        self.outbox = None;
        self.outbox()
    }

    fn report_tip(&mut self) {
        self.feed(Input::Certified { epoch: Epoch::new(self.tip), rank: 0 });
    }

    /// Advances by half a second, randomly mining a block and injecting the enabled faults.
    pub(super) fn tick(&mut self) {
        self.now += 500;
        if self.faults.crashes && self.rng.below(30) == 0 {
            let (after, written) = (self.rng.below(4), self.rng.below(700) as usize);
            self.file.cut_power_after(after, written);
        }
        if self.faults.fees && self.rng.below(20) == 0 {
            self.chain.floor = u128::from(self.rng.below(400));
            self.chain.balance = if self.rng.below(3) == 0 { 0 } else { 1 << 40 };
        }
        if self.faults.reorgs && self.rng.below(12) == 0 {
            let (depth, drops) = (self.rng.below(4) as usize + 1, self.rng.below(2) == 0);
            self.chain.reorganise(depth, drops);
        }
        if self.rng.below(2) == 0 {
            self.chain.mine();
        }
        // A restarted outbox needs the certified tip. Repeating it is harmless.
        self.report_tip();
        self.feed(Input::Wake);
    }

    pub(super) fn run(&mut self, ticks: u64) {
        for _ in 0..ticks {
            if self.rng.below(4) == 0 {
                self.certify();
            }
            self.tick();
        }
    }

    /// Disables all faults and runs until every epoch is final.
    pub(super) fn heal(&mut self) {
        (self.faults, self.chain.floor, self.chain.balance) = (Faults::default(), 0, 1 << 40);
        self.file.restore_power();
        for _ in 0..20_000 {
            let tip = Epoch::new(self.tip);
            let outbox = self.outbox();
            if outbox.done() == tip && outbox.tip() == tip && outbox.pending_costs.is_empty() {
                return;
            }
            self.tick();
        }
        let (seed, tip, now) = (self.seed, self.tip, self.now);
        let outbox = self.outbox();
        let open: Vec<_> = outbox
            .flights()
            .iter()
            .map(|f| (f.last(), f.standing, f.attempts.last().map(|a| a.nonce)))
            .collect();
        panic!("seed {seed}: at {now} done {} of {tip}, {open:?} is not done", outbox.done());
    }

    /// Asserts that each epoch is anchored once and in order, and that each fee was counted once.
    pub(super) fn check(&mut self) {
        let paid: u128 = self.chain.blocks.iter().flatten().map(|tx| tx.prepared.fee_max).sum();
        assert_eq!(self.reopened().spent(), paid, "seed {}", self.seed);
        let mut next = 1;
        for anchor in self.chain.anchors() {
            assert_eq!(
                anchor.first().get(),
                next,
                "seed {}: {:?}",
                self.seed,
                self.chain.anchors()
            );
            next = anchor.last().get() + 1;
        }
        assert_eq!(next, self.tip + 1, "seed {}: epochs are missing", self.seed);
    }
}
