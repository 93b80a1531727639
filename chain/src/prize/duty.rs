//! A referee's work on one prize: it reads slices into the book, compares that with the contract,
//! and chooses what to report.

use std::cmp::Reverse;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use ganglion_types::Coldkey;

use super::book::Sums;
use super::outcome::Setback;
use super::pace::{Pace, USUAL_SLICE, Wait};
use super::sending::Job;
use super::watch::Watch;
use super::{
    Account, Alert, Book, Call, Escrows, Head, Host, Owner, Payee, ReportGas, Row, Standing,
    Summary, Vote, Wanted,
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
/// For this long after a prize has closed, a late provider may still simulate it as open.
const CLOSING_SECONDS: u64 = 60;
/// Gas is low once it covers fewer reports than this, and than the prize has slices left.
const RESERVE_REPORTS: u64 = 24;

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
pub(super) struct Prize {
    pub(super) summary: Summary,
    watch: Watch,
    pub(super) alerts: Vec<Alert>,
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
    gas: ReportGas,
    refunds: u8,
    /// The chain's time at its last transaction.
    pub(super) served_at: u64,
    has_read_symbol: bool,
    /// For each late account in this turn, whether the delay is worth an alert.
    late_accounts: BTreeMap<Account, bool>,
    wait: Wait,
    pace: Pace,
    /// The chain's time since which the prize is closed and needs no refund.
    done_since: Option<u64>,
    /// Whether that time is final, so that the chain is not asked about the prize again.
    pub(super) is_finished: bool,
}

/// The connections of one step.
pub(super) struct World<'a> {
    pub(super) chain: &'a dyn Escrows,
    pub(super) host: &'a mut dyn Host,
    pub(super) head: Head,
}

impl Prize {
    /// Returns the seconds for which this prize can do without a step, after one at `head`.
    pub(super) fn pause(&mut self, head: &Head) -> u64 {
        let Summary { terms, holdings, .. } = &self.summary;
        let slice = if terms.slice == 0 { USUAL_SLICE } else { terms.slice };
        self.pace.pause(self.wait, slice, (holdings.ends_at, holdings.closes_at(terms)), head)
    }

    /// Adds the `earlier` alerts of the kinds that a step has not raised before it failed.
    pub(super) fn keep_alerts(&mut self, mut earlier: Vec<Alert>) {
        earlier.retain(|old| self.alerts.iter().all(|new| discriminant(new) != discriminant(old)));
        self.alerts.append(&mut earlier);
    }

    /// Sends what a simulation leaves of `call`. Returns whether anything was left.
    pub(super) fn send(
        &mut self,
        world: &mut World<'_>,
        book: &mut Book,
        (address, budget): (Account, u128),
        call: Call,
    ) -> Result<bool, Setback> {
        let sent = self.simulate(world, call).and_then(|found| {
            let Some((call, gas)) = found else { return Ok(None) };
            let job = Job { prize: address, call, gas, budget };
            book.send(world.chain, world.host, &world.head, &job)?;
            Ok(Some(job.call))
        });
        // A smaller report may be affordable, or fit into a block.
        let sent = sent.inspect_err(|_| self.halvings = (self.halvings + 1).min(ROWS_MAX.ilog2()));
        let Some(call) = sent? else { return Ok(false) };

        self.refunds += u8::from(matches!(call, Call::Refund(..)));
        self.served_at = world.head.time;
        self.pace.restart();
        if let Call::Report(_, _, rows) = call {
            self.last_rows = if rows.is_empty() { self.last_rows } else { rows.len() as u64 };
            self.sent = (world.head.nonce, rows);
        }
        Ok(true)
    }

    /// Brings the sums up to date, raises alerts, and returns the call that the prize needs.
    pub(super) fn plan(
        &mut self,
        world: &mut World<'_>,
        address: Account,
        sums: &mut Sums,
        budget: u128,
    ) -> Result<Option<Call>, Setback> {
        let World { chain, head, .. } = *world;
        self.wait = Wait::AnyBlock;
        if self.summary.terms.slice == 0 {
            let terms = chain.terms(address)?;
            self.summary.terms =
                terms.ok_or_else(|| Setback::outage("the chain has no such contract"))?;
        }
        let terms = self.summary.terms.clone();
        let seat = terms.seat_of(chain.account());
        let seat =
            seat.ok_or_else(|| Setback::stalled("this node's key is not one of its referees"))?;
        let holdings = chain.holdings(address, &terms, &head)?;
        self.summary.holdings = holdings;
        self.summary.spent = sums.spent;

        // The symbol is only shown, so a token that fails to give it must not delay pay.
        if !self.has_read_symbol
            && let Ok(symbol) = chain.symbol(terms.token)
        {
            self.summary.symbol = symbol;
            self.has_read_symbol = true;
        }

        sums.is_closed = holdings.is_closed(&terms, head.time);
        if sums.is_closed {
            let lines = self.lines(world, (address, seat), sums)?;
            self.summarise(world, address, sums, &lines);

            let is_wanted = holdings.balance > 0 && budget > 0 && self.refunds < REFUNDS_MAX;
            // Until it is final, a reorganisation can undo the refund.
            self.done_since = holdings.is_empty().then(|| self.done_since.unwrap_or(head.time));
            self.is_finished = self.done_since.is_some_and(|since| since <= head.final_time);
            return Ok(is_wanted.then_some(Call::Refund(address, terms.token)));
        }

        // The sums grow before the deposit too, so that pruning loses no slice.
        let is_complete = self.read(world, sums).unwrap_or_else(|alert| {
            self.alerts.push(alert);
            false
        });
        self.summary.successor.clone_from(&sums.cursor.successor);
        let lines = self.lines(world, (address, seat), sums)?;
        self.summarise(world, address, sums, &lines);
        self.inspect(world, address, sums, (&lines, is_complete))?;

        let is_settled = holdings.is_funded && is_complete && !lines.iter().any(|it| it.is_due);
        let must_accept = holdings.is_final && holdings.accepted & (1 << seat) == 0 && budget > 0;
        if is_settled && !must_accept {
            let next = terms.slice_at(sums.slices, holdings.ends_at);
            self.wait = next.map_or(Wait::Nothing, |slice| Wait::FinalTime(slice.to));
        }
        if budget == 0 {
            return Ok(None);
        }
        self.check_gas(world, &lines, budget.saturating_sub(sums.spent))?;

        let rows = self.rows(lines, head.nonce);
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
            if reading.parts.is_some() {
                self.pace.restart();
            }

            if reading.parts.is_none() && !has_moved {
                if slice.is_some_and(|slice| slice.to + terms.slice <= world.head.final_time) {
                    let reason = "this node's ledger is over a slice behind the chain";
                    return Err(Alert::Stalled(reason.into()));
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
    ) -> Result<Vec<Line>, Setback> {
        let Summary { terms, holdings, .. } = &self.summary;
        let turn = (world.head.final_time.saturating_sub(terms.start) / terms.slice, sums.slices);
        if self.turn.replace(turn) != Some(turn) {
            self.notes.clear();
            self.refused.clear();
            self.late_accounts.clear();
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
        let lines = votes.into_iter().zip(standings?).map(|((owner, vote), standing)| {
            let has_account = vote.to != Account::default() && vote.to != address;
            let is_enough = vote.total.saturating_sub(standing.paid) >= least;
            Line { owner, vote, standing, is_due: is_paying && has_account && is_enough }
        });
        Ok(lines.collect())
    }

    /// Updates the figures that the node shows. Once a prize has closed, nothing more is paid.
    fn summarise(&mut self, world: &mut World<'_>, address: Account, sums: &Sums, lines: &[Line]) {
        let Summary { terms, owed, unsettled, payees, .. } = &mut self.summary;
        let claims = if sums.is_closed { &[][..] } else { &sums.claims[..] };
        let is_usable = |to: Account| to != Account::default() && to != address;

        payees.clear();
        for Line { owner, vote, standing, .. } in lines {
            let owed = if sums.is_closed { 0 } else { vote.total.saturating_sub(standing.paid) };
            let has_account = is_usable(vote.to);
            payees.insert(owner.0, Payee { paid: standing.paid, owed, unsettled: 0, has_account });
        }

        let mut shares: BTreeMap<Coldkey, u128> = BTreeMap::new();
        for claim in claims {
            if let Some(owner) = claim.owner {
                *shares.entry(owner.0).or_default() += claim.share;
            }
        }
        for (coldkey, share) in shares {
            let payee = payees.entry(coldkey).or_insert_with(|| {
                let note = world.host.note(terms.chain_id, coldkey);
                Payee { has_account: note.is_some_and(|(to, _)| is_usable(to)), ..Payee::default() }
            });
            payee.unsettled = terms.tokens(share);
        }

        *owed = payees.values().map(|payee| payee.owed).sum();
        *unsettled = terms.tokens(claims.iter().map(|claim| claim.share).sum());
    }

    fn inspect(
        &mut self,
        world: &World<'_>,
        address: Account,
        sums: &mut Sums,
        (lines, is_complete): (&[Line], bool),
    ) -> Result<(), Setback> {
        let Summary { terms, holdings, unsettled, .. } = &self.summary;
        let now = world.head.time;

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
            let moves = |to| world.chain.can_transfer(terms.token, (address, to), 1);
            let is_late = match self.late_accounts.entry(line.vote.to) {
                Entry::Occupied(known) => *known.get(),
                Entry::Vacant(new) => *new.insert(moves(line.vote.to)? || !moves(terms.sponsor)?),
            };
            late += usize::from(is_late);
        }
        self.alerts.extend((late > 0).then_some(Alert::Late(late)));
        Ok(())
    }

    fn check_gas(
        &mut self,
        world: &World<'_>,
        lines: &[Line],
        budget: u128,
    ) -> Result<(), Setback> {
        let Summary { terms, holdings, unsettled, .. } = &self.summary;
        let slices = holdings.ends_at.saturating_sub(world.head.time).div_ceil(terms.slice);
        let is_busy = *unsettled > 0 || lines.iter().any(|line| line.is_due);
        let reports = slices.clamp(is_busy.into(), RESERVE_REPORTS);

        // Half of the limit, at half of the highest fee, is about what a report costs.
        let gas = self.gas.limit(self.last_rows.max(1)) * reports.div_ceil(4);
        let reserve = world.chain.fee()?.saturating_mul(gas.into());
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
    fn simulate(&mut self, world: &World<'_>, call: Call) -> Result<Option<(Call, u64)>, Setback> {
        let token = self.summary.terms.token;
        if let Call::Report(prize, _, rows) = &call
            && !rows.is_empty()
            && let Some(transfer) = world.chain.transfer_gas(token, *prize)?
        {
            self.gas = ReportGas { transfer };
        }

        let allowed = self.gas;
        let gas = |call: &Call| {
            let rows = if let Call::Report(_, _, rows) = call { rows.len() } else { 0 };
            let least = allowed.limit(rows as u64);
            // A rollup's estimate includes its data, but a recipient's hook may not take more.
            let used = world.chain.estimate(call)?.filter(|gas| *gas <= GAS_MAX.min(4 * least));
            Ok::<_, Setback>(used.map(|used| least.max(used + used / 4)))
        };
        let Call::Report(prize, seat, mut rows) = call else {
            let closes_at = self.summary.holdings.closes_at(&self.summary.terms);
            return match gas(&call)? {
                Some(gas) => Ok(Some((call, gas))),
                None if world.head.time < closes_at + CLOSING_SECONDS => Ok(None),
                // The provider has answered, so this is no outage, and slows no other prize.
                None => Err(Setback::stalled("the token refuses the refund")),
            };
        };

        // A report's own simulation tries no transfer unless its vote completes a quorum, and a
        // liar can time its vote so that it does only afterwards.
        let is_acceptance = rows.is_empty();
        for (coldkey, vote) in &rows {
            if !world.chain.can_transfer(token, (prize, vote.to), 1)? {
                self.refused.insert(*coldkey);
            }
        }
        rows.retain(|(coldkey, _)| !self.refused.contains(coldkey));
        rows.truncate(allowed.rows_max());

        while is_acceptance || !rows.is_empty() {
            let call = Call::Report(prize, seat, rows.clone());
            if let Some(gas) = gas(&call)? {
                return Ok(Some((call, gas)));
            }
            match rows[..] {
                [] => return Err(Setback::stalled("the contract refuses this seat's report")),
                [(coldkey, _)] => self.refused.extend([coldkey]),
                _ => {}
            }
            rows.truncate(rows.len() / 2);
        }
        Ok(None)
    }
}
