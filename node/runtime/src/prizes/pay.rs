//! Says what each prize has paid one miner, and what the rest of its pay waits for.

use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

use ganglion_api::{PayLine, PrizePay, PrizePayReport};
use ganglion_chain::prize::{Account, Payee, Terms};
use ganglion_consensus::ledger::{State, TrackState, waiting};
use ganglion_types::{Coldkey, Role, TrackId, Uid};

use super::headline::headline;
use super::names::{Token, chain_text};
use super::record::Offer;
use super::report::{Listed, Phase, default_slice, has_back_pay, listed};
use crate::status::view::View;

/// One track's part of some consecutive unsettled epochs.
#[derive(Clone, Debug)]
pub struct Stretch {
    /// The track.
    pub track: TrackId,
    /// The epochs.
    pub epochs: RangeInclusive<u64>,
    /// The time that they took, in Unix milliseconds.
    pub time: Range<u64>,
    /// The time that the slowest of them took. It includes a halt, if there was one.
    pub slowest: Range<u64>,
    /// The part's size, in millionths of the prize for that time.
    pub share: u64,
    /// Who gets it if the waiting entries lose.
    pub owner: Option<Coldkey>,
}

impl Stretch {
    /// Returns the milliseconds of the slices in which no epoch ended. The escrow pays nothing for
    /// them. `start` is that of the first slice, and `slice` is their length.
    fn empty_slices(&self, start: u128, slice: u128) -> Range<u128> {
        let first = (u128::from(self.slowest.start) + 1).saturating_sub(start).div_ceil(slice);
        let next_paid = u128::from(self.slowest.end).saturating_sub(start) / slice;
        start + first * slice..start + next_paid * slice
    }

    /// Returns the paid milliseconds of a prize's period that it covers from the epoch `first` on,
    /// times its share. `slice` is in seconds.
    fn weight(&self, first: u64, offer: &Offer, slice: u64) -> u128 {
        let count = self.epochs.end() + 1 - self.epochs.start();
        let skipped = first.saturating_sub(*self.epochs.start()).min(count);
        let length = u128::from(self.time.end.saturating_sub(self.time.start));
        let from = u128::from(self.time.start) + length * u128::from(skipped) / u128::from(count);

        let [start, end] = [offer.start, offer.ends_at.min(offer.start + offer.length)]
            .map(|time| u128::from(time) * 1_000);
        let covered = from.max(start)..end.min(self.time.end.into());
        let empty = self.empty_slices(start, u128::from(slice.max(1)) * 1_000);
        let unpaid = empty.end.min(covered.end).saturating_sub(empty.start.max(covered.start));
        (covered.end.saturating_sub(covered.start) - unpaid) * u128::from(self.share)
    }
}

/// The epochs that waiting entries may still claim.
#[derive(Clone, Debug, Default)]
pub struct Unsettled {
    /// Those that this node could read.
    pub stretches: Vec<Stretch>,
    /// The last one that it could not.
    pub unknown_until: Option<u64>,
}

/// What depends on trials.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Open {
    Nothing,
    /// This node lacks results, or the prize's figures are unconfirmed.
    Unknown,
    About(u128),
}

impl Open {
    const fn units(self) -> Option<u128> {
        if let Self::About(units) = self { Some(units) } else { None }
    }
}

/// The epoch of each track's oldest waiting entry, among those of some miners.
type Dates = BTreeMap<TrackId, u64>;

fn dates(state: &State, is_counted: impl Fn(Uid) -> bool) -> Dates {
    let mut dates = Dates::new();
    for entry in waiting(state).filter(|entry| is_counted(entry.uid)) {
        let date = dates.entry(entry.track).or_insert(u64::MAX);
        *date = entry.submitted_at.get().min(*date);
    }
    dates
}

impl Unsettled {
    fn is_unknown_from(&self, epoch: u64) -> bool {
        self.unknown_until.is_some_and(|until| epoch <= until)
    }

    /// Sums a prize's stretches from each track's date on: those of one owner, or all.
    fn sum(
        &self,
        state: &State,
        prize: &Listed<'_>,
        dates: &Dates,
        owner: Option<Coldkey>,
    ) -> u128 {
        let offer = &prize.offer;
        // The validators' records do not give the length of a slice, so only a referee knows it.
        let assumed = default_slice(state.timing().epoch_ms.div_ceil(1_000));
        let slice = prize.reading.map_or(assumed, |summary| summary.terms.slice);

        let own = self.stretches.iter().filter(|it| owner.is_none() || it.owner == owner);
        let weight: u128 =
            own.filter_map(|it| Some(it.weight(*dates.get(&it.track)?, offer, slice))).sum();

        // The whole period is one slice of 10^18 shares, and weighs 10^9 a second.
        let share = weight * 1_000_000_000 / u128::from(offer.length.max(1));
        Terms { amount: offer.amount, ..Terms::default() }.tokens(share)
    }
}

/// A coldkey, or only one of its participants.
#[derive(Clone, Copy, Debug)]
pub struct Miner {
    /// The coldkey, which prizes pay.
    pub coldkey: Coldkey,
    /// If given, only this participant's track and entry count.
    pub uid: Option<Uid>,
}

impl Miner {
    fn has(self, state: &State, uid: Uid) -> bool {
        self.uid.is_none_or(|own| own == uid)
            && state.participant(uid).is_some_and(|it| it.coldkey == self.coldkey)
    }

    /// Returns what it keeps if the waiting entries lose.
    fn held(self, state: &State, unsettled: &Unsettled, prize: &Listed<'_>) -> Open {
        let own_track = self.uid.map(|uid| TrackState::of_miner(state, uid));
        let dates = dates(state, |uid| own_track.is_none_or(|track| track.contains(uid)));
        let units = unsettled.sum(state, prize, &dates, Some(self.coldkey));

        // Of epochs that this node cannot read, the leader is the likely owner.
        let has_gap = dates.iter().any(|(track, date)| {
            let leader = TrackState::of(state, *track).leader_uid();
            unsettled.is_unknown_from(*date) && leader.is_some_and(|uid| self.has(state, uid))
        });
        match units {
            _ if has_gap => Open::Unknown,
            0 => Open::Nothing,
            _ if !prize.is_confirmed() => Open::Unknown,
            _ => Open::About(units),
        }
    }

    /// Returns what its waiting entries would get for their wait so far.
    fn claimed(self, state: &State, unsettled: &Unsettled, prize: &Listed<'_>, now: u64) -> Open {
        let dates = dates(state, |uid| self.has(state, uid));
        let units = unsettled.sum(state, prize, &dates, None);
        match units {
            _ if dates.values().any(|date| unsettled.is_unknown_from(*date)) => Open::Unknown,
            0 if dates.is_empty() || prize.phase(now) == Phase::Ended => Open::Nothing,
            _ if !prize.is_confirmed() => Open::Unknown,
            _ => Open::About(units),
        }
    }
}

/// One miner's figures in one prize.
struct Figures {
    /// What this node's referee has read of it.
    payee: Option<Payee>,
    held: Open,
    claimed: Open,
    account: Option<Account>,
}

/// Returns a coldkey's pay, if this node's referee has read it.
fn read_pay(prize: &Listed<'_>, coldkey: &Coldkey) -> Option<Payee> {
    let summary = prize.reading?;
    // A referee that is still reading the period has not met every coldkey yet.
    let is_complete =
        summary.payees.values().map(|it| it.paid).sum::<u128>() >= summary.holdings.paid;
    summary.payees.get(coldkey).copied().or_else(|| is_complete.then(Payee::default))
}

/// Only a referee knows when a prize closes, but validators stop reporting one that has.
fn can_still_pay(prize: &Listed<'_>, now: u64) -> bool {
    prize.is_confirmed() && !prize.reading.is_some_and(|it| it.holdings.is_closed(&it.terms, now))
}

fn about(token: &Token, units: u128) -> String {
    format!("about {}", token.amount(units))
}

/// `node` selects the reader's node of this subnet in a command, whatever it is called.
fn lines(
    prize: &Listed<'_>,
    figures: &Figures,
    (coldkey, node): (Coldkey, &str),
    now: u64,
) -> Vec<PayLine> {
    let token = prize.token();
    let phase = prize.phase(now);
    let mut lines = Vec::new();
    let mut add = |label: &str, text: String| lines.push(PayLine { label: label.into(), text });

    if !prize.is_confirmed() {
        // One validator can also invent a prize that has ended, or that is not funded.
        add("state", Phase::Unconfirmed.text(&prize.offer));
    } else if !matches!(phase, Phase::Committed(_)) {
        add("state", phase.text(&prize.offer));
    }
    if let Some(payee) = figures.payee {
        add("paid", token.amount(payee.paid));
    } else {
        let command = format!("ganglion prize show --rpc URL --coldkey {coldkey} {node}");
        add("paid", format!("unknown to this node; `{command}` reads it from the chain"));
    }
    if let Some(Payee { owed: owed @ 1.., has_account, .. }) = figures.payee {
        let what = match (has_account, figures.account) {
            (true, _) => "the referees",
            (false, None) => "a payout address",
            (false, Some(_)) => "the referees to accept the payout address",
        };
        // A referee keeps its sums before the deposit too, which may never come.
        let condition = if prize.offer.is_funded {
            format!("which is settled and waits for {what}")
        } else {
            "but only if the prize is funded and accepted".into()
        };
        add("owed", format!("{}, {condition}", token.amount(owed)));
    }

    let amount = |open: Open, otherwise: &str| {
        open.units().map_or_else(|| otherwise.into(), |units| about(&token, units))
    };
    if figures.held != Open::Nothing {
        let amount = amount(figures.held, "an amount that this node cannot tell");
        let condition = "waits for trials, and is this miner's only if the waiting entries lose";
        add("unsettled", format!("{amount}, which {condition}"));
    }
    if figures.claimed != Open::Nothing {
        let amount = amount(figures.claimed, "the pay");
        let condition = "only if it wins, and less if another waiting entry then beats it";
        add("if it wins", format!("{amount} for its entry's wait so far, but {condition}"));
    }

    match figures.account {
        Some(account) => add("address", account.to_string()),
        None if can_still_pay(prize, now) => {
            add(
                "address",
                format!("none, so any pay waits. Set one with `ganglion payee ADDRESS {node}`"),
            );
        }
        None => {}
    }
    lines
}

fn describe(
    prize: &Listed<'_>,
    figures: &Figures,
    (coldkey, node): (Coldkey, &str),
    now: u64,
) -> PrizePay {
    let token = prize.token();
    let exact = |units| token.exact(units);
    let paid = figures.payee.map(|payee| payee.paid);
    PrizePay {
        address: prize.offer.address.to_string(),
        chain_id: prize.chain_id,
        title: format!("{} on {}", token.amount(prize.offer.amount), chain_text(prize.chain_id)),
        token_text: token.text(),
        state: prize.shown_phase(now).state(),
        checked: prize.reading.is_some(),
        confirmed: prize.is_confirmed(),
        paid: paid.map(exact),
        paid_text: paid.map(|units| token.amount(units)),
        owed: figures.payee.map(|payee| exact(payee.owed)),
        waits_for_trials: figures.held != Open::Nothing,
        unsettled: figures.held.units().map(exact),
        unsettled_text: figures.held.units().map(|units| about(&token, units)),
        has_waiting_entry: figures.claimed != Open::Nothing,
        if_wins: figures.claimed.units().map(exact),
        if_wins_text: figures.claimed.units().map(|units| about(&token, units)),
        account: figures.account.map(|account| account.to_string()),
        waits_for_address: figures.account.is_none() && can_still_pay(prize, now),
        lines: lines(prize, figures, (coldkey, node), now),
    }
}

/// Builds the response of `GET /v1/prizes/pay` at the time `now`, in seconds. It asks no chain, and
/// calls `unsettled` only for a prize that counts from submission.
pub fn pay_report<'a>(
    view: &View,
    state: &State,
    miner: Miner,
    unsettled: impl Fn() -> &'a Unsettled,
    now: u64,
) -> PrizePayReport {
    let own = view.refereed().clone();
    let mut all = listed(state, own.as_ref());
    if let Some(position) = headline(&all, state, now) {
        all[..=position].rotate_right(1);
    }
    view.kept_notes().follow(state);
    let node = format!("--node subnet-{:.8}", state.subnet().to_hex());

    let coldkey = miner.coldkey;
    let mines = state.participants().any(|(_, it)| it.coldkey == coldkey && it.role == Role::Miner);
    let prizes = all.iter().filter_map(|prize| {
        // A referee follows the terms. `prize create` derives that term from the rules.
        let from_submission =
            prize.reading.map_or_else(|| has_back_pay(state), |it| it.terms.from_submission);
        let unsettled = (from_submission && prize.offer.is_funded).then(&unsettled);
        let figures = Figures {
            payee: read_pay(prize, &coldkey),
            held: unsettled.map_or(Open::Nothing, |all| miner.held(state, all, prize)),
            claimed: unsettled.map_or(Open::Nothing, |all| miner.claimed(state, all, prize, now)),
            account: view.kept_notes().newest(&coldkey, prize.chain_id).map(|note| note.account),
        };

        // A miner that has left can still be owed, but a prize does not concern a validator's wallet.
        let has_earned = figures.payee.is_some_and(|it| it.paid > 0 || it.owed > 0);
        let is_concerned =
            mines || has_earned || figures.held != Open::Nothing || figures.account.is_some();
        is_concerned.then(|| describe(prize, &figures, (coldkey, &node), now))
    });
    PrizePayReport {
        coldkey: coldkey.to_string(),
        epoch: state.epoch().get(),
        prizes: prizes.collect(),
    }
}
