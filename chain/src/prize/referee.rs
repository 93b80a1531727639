//! The referee: reads slices into the book, and reports totals that the contract has not paid.
//!
//! Each step starts from the contract's present state, so a crash, a lost transaction or a
//! reorganisation needs no handling of its own.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::Coldkey;

use super::book::Sums;
use super::sending::{Job, report_gas};
use super::watch::Watch;
use super::{
    Account, Book, Call, Cursor, Escrows, Head, Holdings, Owner, Reading, Row, Slice, Standing,
    Terms, Vote,
};

const ROWS_MAX: usize = 64;
/// With its margin, this is below the cap of EIP-7825.
const GAS_MAX: u64 = 13_000_000;
/// The most slices that one step reads.
const READS_MAX: usize = 256;
/// Claims that still wait this long before the prize closes are about to be lost.
const LAST_DAYS: u64 = 7 * 24 * 60 * 60;
/// Anyone can send dust to a closed prize, so refunds are few.
const REFUNDS_MAX: u8 = 3;
/// Gas is low once it covers fewer reports than this, and than the prize has slices left.
const RESERVE_REPORTS: u64 = 24;

/// What a referee wants from the ledger.
#[derive(Clone, Copy, Debug)]
pub struct Wanted<'a> {
    /// The prize's terms.
    pub terms: &'a Terms,
    /// How far it has read.
    pub cursor: &'a Cursor,
    /// The next slice, unless all are read.
    pub slice: Option<Slice>,
    /// Whether that slice is over on the chain.
    pub is_due: bool,
    /// Whether claims wait, so that wins matter.
    pub has_claims: bool,
}

/// A referee's node.
#[expect(clippy::missing_errors_doc, reason = "an error is a sentence for the operator")]
pub trait Host {
    /// Reads the ledger. It must fail rather than skip anything.
    fn read(&mut self, wanted: Wanted<'_>) -> Result<Reading, String>;

    /// Asks peers for newer notes of these coldkeys.
    fn share_notes(&mut self, chain_id: u64, of: &[Coldkey]);

    /// Returns the account and serial of a coldkey's newest note.
    fn note(&mut self, chain_id: u64, of: Coldkey) -> Option<(Account, u64)>;

    /// Stores the book durably.
    fn save(&mut self, book: &Book) -> Result<(), String>;
}

/// Something that an operator must look at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Alert {
    /// The contract has paid this much that the book does not explain.
    Mismatch(u128),
    /// So many coldkeys have waited for over half a slice.
    Late(usize),
    /// The account cannot pay for the next reports.
    GasLow,
    /// The prize's budget does not cover them.
    BudgetLow,
    /// Claims wait for trials that do not advance, or that may outlast the grace.
    Frozen,
    /// The referee cannot go on, for this reason.
    Stalled(String),
}

pub(super) fn stalled(error: impl ToString) -> Alert {
    Alert::Stalled(error.to_string())
}

/// A prize as a referee last saw it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Summary {
    /// Its terms.
    pub terms: Terms,
    /// Its state.
    pub holdings: Holdings,
    /// The tokens that coldkeys have earned and not received.
    pub owed: u128,
    /// The tokens that wait for trials.
    pub unsettled: u128,
    /// The successor into which the referee has followed the prize's subnet, if any.
    pub successor: Option<String>,
    /// The fees that it has cost this referee, in wei.
    pub spent: u128,
}

/// The result of a step.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// The newest block, if the chain answered.
    pub head: Option<Head>,
    /// The prizes that have been read.
    pub prizes: BTreeMap<Account, Summary>,
    /// The alerts, each with its prize.
    pub alerts: Vec<(Account, Alert)>,
}

/// One coldkey, in the book and in the contract.
#[derive(Clone, Copy, Debug)]
pub(super) struct Line {
    pub(super) owner: Owner,
    /// Without a note, its account is zero.
    pub(super) vote: Vote,
    pub(super) standing: Standing,
    pub(super) is_due: bool,
}

/// What a referee keeps of a prize only while it runs.
#[derive(Debug, Default)]
struct Prize {
    summary: Summary,
    watch: Watch,
    alerts: Vec<Alert>,
    /// The slices of the chain's time and of the book for which `notes` and `refused` hold. Within it a note stays,
    /// so that a miner cannot spend the budget by changing its note.
    turn: Option<(u64, u64)>,
    notes: BTreeMap<Owner, Option<(Account, u64)>>,
    refused: BTreeSet<Coldkey>,
    /// The nonce and the rows of the last report.
    sent: (u64, Vec<Row>),
    /// How often reports are halved in this turn, because larger ones were reverted.
    halvings: u32,
    /// The size of the last report that had rows.
    last_rows: u64,
    refunds: u8,
    /// The chain's time at its last transaction.
    served_at: u64,
}

/// The connections of one step.
struct World<'a> {
    chain: &'a dyn Escrows,
    host: &'a mut dyn Host,
    head: Head,
}

/// A referee of several prizes, with one key.
#[derive(Debug, Default)]
pub struct Referee {
    book: Book,
    saved: Book,
    prizes: BTreeMap<Account, Prize>,
    height: u64,
}

impl Referee {
    /// Continues from a stored book. An empty one is rebuilt from the ledger.
    #[must_use]
    pub fn new(book: Book) -> Self {
        Self { saved: book.clone(), book, ..Self::default() }
    }

    /// Returns the seconds between steps.
    #[must_use]
    pub fn pause(&self) -> u64 {
        let slices = self.prizes.values().map(|prize| prize.summary.terms.slice);
        slices.filter(|slice| *slice > 0).min().map_or(2, |slice| (slice / 20).clamp(1, 60))
    }

    /// Looks at each `accepted` prize, which comes with its budget in wei, and sends at most one
    /// transaction.
    pub fn step(
        &mut self,
        chain: &dyn Escrows,
        host: &mut dyn Host,
        accepted: &BTreeMap<Account, u128>,
    ) -> Outcome {
        self.prizes.retain(|address, _| accepted.contains_key(address));
        // Settings can be lost and entered again, but a pruned node cannot rebuild sums.
        self.book.prizes.retain(|address, sums| accepted.contains_key(address) || !sums.is_closed);

        let mut outcome = Outcome::default();
        let served = chain.head().map_err(stalled).and_then(|head| {
            outcome.head = Some(head);
            self.serve(&mut World { chain, host, head }, accepted)
        });
        if let Err(alert) = served {
            outcome.alerts.extend(accepted.keys().map(|address| (*address, alert.clone())));
        }

        for (address, prize) in &self.prizes {
            outcome.alerts.extend(prize.alerts.iter().map(|alert| (*address, alert.clone())));
            if prize.summary.holdings.ends_at > 0 {
                outcome.prizes.insert(*address, prize.summary.clone());
            }
        }
        outcome
    }

    fn serve(
        &mut self,
        world: &mut World<'_>,
        accepted: &BTreeMap<Account, u128>,
    ) -> Result<(), Alert> {
        // A lagging endpoint would show a used nonce, and pay that has been made as due.
        if world.head.height < self.height {
            return Err(stalled("the chain's node has fallen behind blocks that it has shown"));
        }
        self.height = world.head.height;
        self.book.settle_pending(world.chain, &world.head).map_err(stalled)?;

        let mut is_free = !self.book.is_waiting(&world.head, 3 * self.pause());
        let mut order: Vec<_> = accepted.iter().collect();
        order.sort_by_key(|(address, _)| self.prizes.get(address).map(|prize| prize.served_at));
        for (&address, &budget) in order {
            let prize = self.prizes.entry(address).or_default();
            let sums = self.book.prizes.entry(address).or_default();
            prize.alerts.clear();

            let sent = match prize.plan(world, address, sums, budget) {
                Ok(Some(call)) if is_free => prize.simulate(world, call).and_then(|found| {
                    let Some((call, gas)) = found else { return Ok(()) };
                    let job = Job { prize: address, call, gas, budget };
                    self.book.send(world.chain, world.host, &world.head, &job)?;
                    prize.refunds += u8::from(matches!(job.call, Call::Refund(..)));
                    prize.served_at = world.head.time;
                    if let Call::Report(_, _, rows) = job.call {
                        prize.last_rows =
                            if rows.is_empty() { prize.last_rows } else { rows.len() as u64 };
                        prize.sent = (world.head.nonce, rows);
                    }
                    is_free = false;
                    Ok(())
                }),
                planned => planned.map(drop),
            };
            // A smaller report may be affordable, or fit into a block.
            if sent.is_err() {
                prize.halvings = (prize.halvings + 1).min(ROWS_MAX.ilog2());
            }
            prize.alerts.extend(sent.err().filter(|alert| !prize.alerts.contains(alert)));
        }

        if self.book != self.saved {
            world.host.save(&self.book).map_err(Alert::Stalled)?;
            self.saved.clone_from(&self.book);
        }
        Ok(())
    }
}

impl Prize {
    /// Brings the sums up to date, raises alerts, and returns the call that the prize needs.
    fn plan(
        &mut self,
        world: &mut World<'_>,
        address: Account,
        sums: &mut Sums,
        budget: u128,
    ) -> Result<Option<Call>, Alert> {
        let World { chain, head, .. } = *world;
        if self.summary.terms.slice == 0 {
            let terms = chain.terms(address).map_err(stalled)?;
            self.summary.terms = terms.ok_or_else(|| stalled("the chain has no such contract"))?;
        }
        let terms = self.summary.terms.clone();
        let seat = terms.seat_of(chain.account());
        let seat = seat.ok_or_else(|| stalled("this node's key is not one of its referees"))?;
        let holdings = chain.holdings(address, &terms, &head).map_err(stalled)?;
        self.summary.holdings = holdings;
        self.summary.spent = sums.spent;

        sums.is_closed = holdings.is_closed(&terms, head.time);
        if sums.is_closed {
            (self.summary.owed, self.summary.unsettled) = (0, 0);
            let is_wanted = holdings.balance > 0 && budget > 0 && self.refunds < REFUNDS_MAX;
            return Ok(is_wanted.then_some(Call::Refund(address, terms.token)));
        }

        // The sums grow before the deposit too, so that pruning loses no slice.
        let is_complete = self.read(world, sums).unwrap_or_else(|alert| {
            self.alerts.push(alert);
            false
        });
        self.summary.successor.clone_from(&sums.cursor.successor);
        let lines = self.lines(world, (address, seat), sums)?;
        self.inspect(world, address, sums, (&lines, is_complete))?;
        if budget == 0 {
            return Ok(None);
        }
        self.check_gas(world, &lines, budget.saturating_sub(sums.spent))?;

        let rows = self.rows(lines, head.nonce);
        let must_accept = holdings.is_final && holdings.accepted & (1 << seat) == 0;
        Ok((must_accept || !rows.is_empty()).then_some(Call::Report(address, seat, rows)))
    }

    /// Reads the slices that both clocks have passed. Returns whether that was all that are due.
    fn read(&mut self, world: &mut World<'_>, sums: &mut Sums) -> Result<bool, Alert> {
        let Summary { terms, holdings, .. } = &self.summary;
        for _ in 0..READS_MAX {
            // A stop that is not final yet cannot end the period before a final block.
            let slice = terms.slice_at(sums.slices, holdings.ends_at);
            let is_due = slice.is_some_and(|slice| slice.to <= world.head.final_time);
            let has_claims = !sums.claims.is_empty();
            if slice.is_none() && !has_claims {
                return Ok(true);
            }

            let wanted = Wanted { terms, cursor: &sums.cursor, slice, is_due, has_claims };
            let reading = world.host.read(wanted).map_err(Alert::Stalled)?;
            let has_moved = reading.cursor.successor != sums.cursor.successor;
            sums.apply(&reading);
            self.watch.follow(&reading);

            if reading.parts.is_none() && !has_moved {
                if slice.is_some_and(|slice| slice.to + terms.slice <= world.head.final_time) {
                    return Err(stalled("this node's ledger is over a slice behind the chain"));
                }
                return Ok(!is_due);
            }
        }
        Ok(false)
    }

    fn lines(
        &mut self,
        world: &mut World<'_>,
        (address, seat): (Account, u8),
        sums: &Sums,
    ) -> Result<Vec<Line>, Alert> {
        let Summary { terms, holdings, .. } = &self.summary;
        let turn = (world.head.final_time.saturating_sub(terms.start) / terms.slice, sums.slices);
        if self.turn.replace(turn) != Some(turn) {
            self.notes.clear();
            self.refused.clear();
            self.halvings = 0;
        }

        // Before its first vote, a referee that has lost its notes must hear of newer ones.
        let new = sums.shares.keys().filter(|owner| !self.notes.contains_key(owner));
        let new: Vec<_> = new.map(|owner| owner.0).collect();
        if !new.is_empty() {
            world.host.share_notes(terms.chain_id, &new);
        }

        let votes = sums.shares.iter().map(|(owner, share)| {
            let note = self.notes.entry(*owner).or_default();
            *note = note.or_else(|| world.host.note(terms.chain_id, owner.0));
            let (to, serial) = note.unwrap_or_default();
            (*owner, Vote { to, serial, total: terms.tokens(*share) })
        });
        let votes: Vec<_> = votes.collect();
        let asked: Vec<_> = votes.iter().map(|(owner, vote)| (owner.0, vote.to)).collect();
        let standings = world.chain.standings(address, &world.head, seat, &asked);

        let is_last = terms.slice_at(sums.slices, holdings.ends_at).is_none();
        // A subnet that has halted never ends its last slice.
        let is_overdue = world.head.final_time >= holdings.ends_at + terms.slice;
        let least = if is_last || is_overdue { 1 } else { terms.least.max(1) };
        // A token that shrinks balances must not end payments that have begun.
        let is_paying = holdings.is_funded || holdings.paid > 0;
        let lines =
            votes.into_iter().zip(standings.map_err(stalled)?).map(|((owner, vote), standing)| {
                let has_account = vote.to != Account::default() && vote.to != address;
                let is_enough = vote.total.saturating_sub(standing.paid) >= least;
                Line { owner, vote, standing, is_due: is_paying && has_account && is_enough }
            });
        Ok(lines.collect())
    }

    fn inspect(
        &mut self,
        world: &World<'_>,
        address: Account,
        sums: &mut Sums,
        (lines, is_complete): (&[Line], bool),
    ) -> Result<(), Alert> {
        let Summary { terms, holdings, owed, unsettled, .. } = &mut self.summary;
        let now = world.head.time;
        *owed = lines.iter().map(|line| line.vote.total.saturating_sub(line.standing.paid)).sum();
        *unsettled = terms.tokens(sums.claims.iter().map(|claim| claim.share).sum());

        let is_closing = holdings.is_closed(terms, now + LAST_DAYS);
        let is_stuck = self.watch.is_frozen || is_closing && now >= holdings.ends_at;
        self.alerts.extend((is_stuck && !sums.claims.is_empty()).then_some(Alert::Frozen));
        // Others may have read slices and verdicts that this node has not.
        let read = terms.released(terms.start + sums.slices * terms.slice);
        let unread = terms.released(now.min(holdings.ends_at)).saturating_sub(read);
        let unread = unread.min(terms.released(terms.start + 2 * terms.slice)) + *unsettled;
        let paid = holdings.paid.saturating_sub(if is_complete { 0 } else { unread });
        if is_complete || sums.explained.is_some() {
            let excess =
                self.watch.unexplained(sums, (lines, is_complete), paid, (now, terms.slice));
            self.alerts.extend(excess.map(Alert::Mismatch));
        }

        // A miner whose account the token refuses must not hide the delays of others.
        let mut late = 0;
        for line in self.watch.late(lines, now, terms.slice).into_iter().take(ROWS_MAX) {
            let moves =
                |to| world.chain.can_transfer(terms.token, (address, to), 1).map_err(stalled);
            late += usize::from(moves(line.vote.to)? || !moves(terms.sponsor)?);
        }
        self.alerts.extend((late > 0).then_some(Alert::Late(late)));
        Ok(())
    }

    fn check_gas(&mut self, world: &World<'_>, lines: &[Line], budget: u128) -> Result<(), Alert> {
        let Summary { terms, holdings, unsettled, .. } = &self.summary;
        let slices = holdings.ends_at.saturating_sub(world.head.time).div_ceil(terms.slice);
        let is_busy = *unsettled > 0 || lines.iter().any(|line| line.is_due);
        let reports = slices.clamp(is_busy.into(), RESERVE_REPORTS);

        // Half of the limit, at half of the highest fee, is about what a report costs.
        let gas = report_gas(self.last_rows.max(1)) * reports.div_ceil(4);
        let reserve = world.chain.fee().map_err(stalled)?.saturating_mul(gas.into());
        self.alerts.extend((world.head.coins < reserve).then_some(Alert::GasLow));
        self.alerts.extend((budget < reserve).then_some(Alert::BudgetLow));
        Ok(())
    }

    /// Returns the rows to report, the largest debts first.
    fn rows(&mut self, mut lines: Vec<Line>, nonce: u64) -> Vec<Row> {
        // A recipient's hook can pass the simulation, and then revert the report.
        let (_, sent) =
            if self.sent.0 < nonce { std::mem::take(&mut self.sent) } else { (0, Vec::new()) };
        let is_lost = |line: &Line| {
            line.vote != line.standing.vote && sent.contains(&(line.owner.0, line.vote))
        };
        if lines.iter().any(is_lost) {
            self.halvings = ROWS_MAX.ilog2() - (sent.len() / 2).max(1).ilog2();
            if sent.len() == 1 {
                self.refused.extend(sent.iter().map(|row| row.0));
            }
        }

        lines.retain(|Line { owner, vote, standing, is_due }| {
            let is_new = *vote != standing.vote && vote.serial >= standing.serial;
            *is_due && is_new && !self.refused.contains(&owner.0)
        });
        lines.sort_by_key(|line| Reverse(line.vote.total - line.standing.paid));
        lines
            .into_iter()
            .take(ROWS_MAX >> self.halvings)
            .map(|line| (line.owner.0, line.vote))
            .collect()
    }

    /// Returns the call with its gas limit. One refused transfer would revert a whole report, so
    /// such rows wait for the next slice.
    fn simulate(&mut self, world: &World<'_>, call: Call) -> Result<Option<(Call, u64)>, Alert> {
        let gas = |call: &Call| {
            let rows = if let Call::Report(_, _, rows) = call { rows.len() } else { 0 };
            let least = report_gas(rows as u64);
            // A rollup's estimate includes its data, but a recipient's hook may not take more.
            let used = world
                .chain
                .estimate(call)
                .map_err(stalled)?
                .filter(|gas| *gas <= GAS_MAX.min(4 * least));
            Ok(used.map(|used| least.max(used + used / 4)))
        };
        let Call::Report(prize, seat, mut rows) = call else {
            let gas = gas(&call)?.ok_or_else(|| stalled("the token refuses the refund"))?;
            return Ok(Some((call, gas)));
        };

        // A report's own simulation tries no transfer unless its vote completes a quorum, and a
        // liar can time its vote so that it does only afterwards.
        let token = self.summary.terms.token;
        let is_acceptance = rows.is_empty();
        for (coldkey, vote) in &rows {
            if !world.chain.can_transfer(token, (prize, vote.to), 1).map_err(stalled)? {
                self.refused.insert(*coldkey);
            }
        }
        rows.retain(|(coldkey, _)| !self.refused.contains(coldkey));

        while is_acceptance || !rows.is_empty() {
            let call = Call::Report(prize, seat, rows.clone());
            if let Some(gas) = gas(&call)? {
                return Ok(Some((call, gas)));
            }
            match rows[..] {
                [] => return Err(stalled("the contract refuses this seat's report")),
                [(coldkey, _)] => self.refused.extend([coldkey]),
                _ => {}
            }
            rows.truncate(rows.len() / 2);
        }
        Ok(None)
    }
}
