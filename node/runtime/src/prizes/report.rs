//! Describes a subnet's prizes, from the validators' records and this node's own referee.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ganglion_api::states::PrizeState;
use ganglion_api::{PrizeFit, PrizeRow, PrizesReport, RefereeRow, private_epochs};
use ganglion_base::units::{show_ms, show_time};
use ganglion_chain::prize::{Summary, show_tokens};
use ganglion_consensus::ledger::{HeatTerms, State, TrackState, longest_sequential_trial, waiting};
use ganglion_types::extensions::Rules;
use ganglion_types::{Hyperparameters, PayoutRules};

use super::Refereed;
use super::headline::headline;
use super::names::{Token, chain_name, chain_text};
use super::record::{Offer, REFEREE_RECORD, RefereeRecord};

const PRIZES_MAX: usize = 8;
pub(super) const DAY: u64 = 24 * 60 * 60;

/// Formats seconds, without their smaller units if they are many.
#[must_use]
pub fn show_span(seconds: u64) -> String {
    let unit = [DAY, 3_600, 60].into_iter().find(|unit| seconds >= 10 * unit).unwrap_or(1);
    show_ms((seconds / unit * unit).saturating_mul(1_000))
}

/// Returns the length of a slice that `prize create` chooses by default. Both times are seconds.
#[must_use]
pub fn default_slice(epoch: u64) -> u64 {
    epoch.saturating_mul(10).max(60 * 60)
}

/// How far a miner can rely on a prize.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Ended,
    Unfunded,
    Unconfirmed,
    /// A stop would end it before it pays anything more.
    Withdrawable,
    /// It pays for this many more seconds, even if the sponsor stops it now.
    Committed(u64),
}

impl Phase {
    fn of(offer: &Offer, now: u64, is_confirmed: bool) -> Self {
        let sure = offer.ends_at.min(now + offer.notice).saturating_sub(now.max(offer.start));
        if now >= offer.ends_at {
            Self::Ended
        } else if !offer.is_funded {
            Self::Unfunded
        } else if !is_confirmed {
            Self::Unconfirmed
        } else if sure == 0 {
            Self::Withdrawable
        } else {
            Self::Committed(sure)
        }
    }

    /// Returns the phase that people see. A minority can invent a prize that has ended, too.
    fn shown(offer: &Offer, now: u64, is_confirmed: bool) -> Self {
        match Self::of(offer, now, is_confirmed) {
            Self::Ended if !is_confirmed => Self::Unconfirmed,
            phase => phase,
        }
    }

    /// Returns what the API shows.
    pub(super) const fn state(self) -> PrizeState {
        match self {
            Self::Ended => PrizeState::Ended,
            Self::Unfunded => PrizeState::Unfunded,
            Self::Unconfirmed => PrizeState::Unconfirmed,
            Self::Withdrawable => PrizeState::Withdrawable,
            Self::Committed(_) => PrizeState::Committed,
        }
    }

    pub(super) fn text(self, offer: &Offer) -> String {
        match self {
            Self::Ended => format!("ended at {}", show_time(offer.ends_at * 1_000)),
            Self::Unfunded => "NOT FUNDED, or not accepted, so it pays nothing yet".into(),
            Self::Unconfirmed => "unconfirmed, until over half of the stake reports it".into(),
            Self::Withdrawable => "funded, but the sponsor can still withdraw".into(),
            Self::Committed(sure) => format!("committed for {}", show_span(sure)),
        }
    }
}

/// Says what a prize pays at the time `now`. Only one that `is_certain` is called committed or
/// ended.
#[must_use]
pub fn offer_text(offer: &Offer, chain_id: u64, now: u64, is_certain: bool) -> String {
    let Offer { token, amount, decimals, start, length, ends_at, .. } = *offer;
    let amount = show_tokens(amount, decimals);
    let what = format!("{amount} of token {token} on chain {chain_id} over {}", show_span(length));

    let from =
        if now < start { format!(" from {}", show_time(start * 1_000)) } else { String::new() };
    let stop = if offer.is_stopped() {
        format!(", STOPPED at {} in all", show_tokens(offer.released(ends_at), decimals))
    } else {
        String::new()
    };
    format!("{what}{from}{stop}; {}", Phase::shown(offer, now, is_certain).text(offer))
}

fn pays_only_leader(state: &State) -> bool {
    let leader = state.hyperparameters().extensions.leader_rule();
    leader.is_some_and(|payout| payout.shares == PayoutRules::LEADER.shares)
}

/// Returns whether entries can be paid from their submission. After a move to rules 6, that lasts
/// until those from rules 5 are decided.
#[must_use]
pub fn has_back_pay(state: &State) -> bool {
    let rules = &state.hyperparameters().extensions;
    let applies = rules.rules == Rules::V5 || rules.has_heats() && waiting(state).next().is_some();
    applies && rules.competition.is_some() && pays_only_leader(state)
}

/// Returns the epochs that the last entry of a full queue waits under rules 1 to 5, with one change
/// of the lead and its own trial.
fn queue_wait(rules: &Hyperparameters) -> Option<u64> {
    if rules.extensions.has_heats() {
        return None;
    }
    let table = rules.extensions.competition?;
    let hold = rules.extensions.leader_rule()?.hold;
    let trial = u64::from(longest_sequential_trial(hold).max(table.fetch_epochs)) + 1;
    let turns = u64::from(rules.max_allowed_uids / table.trials.max(1)) + 2;
    Some(u64::from(table.fetch_epochs) + 1 + turns * trial)
}

/// Says what the rules in force mean for a prize.
#[must_use]
pub fn fit(state: &State) -> PrizeFit {
    let rules = state.hyperparameters();
    let leader = rules.extensions.leader_rule();
    let seconds = |epochs: u64| epochs.saturating_mul(state.timing().epoch_ms).div_ceil(1_000);
    let queue = queue_wait(rules);
    let entries = usize::from(rules.max_allowed_uids).saturating_sub(state.committee().len());
    let heat = HeatTerms::of(&rules.extensions).map_or(0, |it| it.longest_epochs(entries.max(1)));

    let pays_leader = pays_only_leader(state);
    let payees =
        TrackState::active(state).map(|it| if pays_leader { 1 } else { it.miners().count() });
    let leaderless = TrackState::active(state).filter(|track| track.leader().is_none());
    PrizeFit {
        from_submission: has_back_pay(state) && !state.has_heats(),
        has_leader_rule: leader.is_some(),
        has_records: rules.extensions.records_per_uid > 0,
        epoch: seconds(1),
        least_grace: 7 * DAY + queue.map_or(0, seconds),
        payees: payees.sum::<usize>().max(1) as u64,
        burn_ppm: rules.extensions.payout.map_or(0, |payout| payout.burn),
        leaderless_ppm: if leader.is_some() { leaderless.map(TrackState::share).sum() } else { 0 },
        release_after: seconds(private_epochs(state).into()),
        has_queue: queue.is_some(),
        pays_heat_winner: pays_leader && state.has_heats(),
        longest_wait: seconds(2 * heat),
    }
}

/// Returns the committee members that have a record, by descending stake.
fn records(state: &State) -> Vec<(RefereeRow, RefereeRecord)> {
    let total = u128::from(state.committee_stake().get().max(1));
    let committee = state.committee();
    let found = committee.iter().filter_map(|member| {
        let uid = state.uid_of(&member.hotkey)?;
        let (_, record) = state.records(uid).find(|(name, _)| *name == REFEREE_RECORD)?;
        let record = RefereeRecord::parse(&record.value)?;

        let stake_ppm = u32::try_from(u128::from(member.stake.get()) * 1_000_000 / total).ok()?;
        let account = record.account.to_string();
        Some((RefereeRow { uid: uid.get(), stake_ppm, chain_id: record.chain_id, account }, record))
    });

    let mut found: Vec<_> = found.collect();
    found.sort_by_key(|(row, _)| (Reverse(row.stake_ppm), row.uid));
    found
}

/// A prize in the version that this node has read, or else that the most stake reports.
pub(super) struct Listed<'a> {
    pub(super) chain_id: u64,
    pub(super) offer: Offer,
    /// What this node's referee has read from the chain.
    pub(super) reading: Option<&'a Summary>,
    /// The share of the stake that reports exactly this version, in millionths.
    stake: u32,
    /// The number of validators that do.
    reporters: usize,
}

impl Listed<'_> {
    /// A validator can report anything, so figures count only if over half of the stake agrees on
    /// all of them. That much stake could choose the winner anyway.
    pub(super) const fn is_confirmed(&self) -> bool {
        self.reading.is_some() || self.stake > 500_000
    }

    pub(super) fn phase(&self, now: u64) -> Phase {
        Phase::of(&self.offer, now, self.is_confirmed())
    }

    pub(super) fn shown_phase(&self, now: u64) -> Phase {
        Phase::shown(&self.offer, now, self.is_confirmed())
    }

    pub(super) fn token(&self) -> Token {
        let symbol = self.reading.and_then(|summary| summary.symbol.as_deref());
        Token::new(self.chain_id, self.offer.token, self.offer.decimals, symbol)
    }

    fn row(&self, state: &State, now: u64, headline: bool) -> PrizeRow {
        let Self { chain_id, offer, reading, stake, reporters } = *self;
        let source = match reading {
            Some(_) => "this node checked it on the chain".into(),
            None => format!(
                "reported by {reporters} of {} validators, with {} % of the stake; not checked on the chain",
                state.committee().len(),
                (stake + 100) / 10_000
            ),
        };
        let token = self.token();
        let phase = self.shown_phase(now);
        let remaining = self.remaining(state, now);
        let credible = (self.is_confirmed() && offer.is_funded).then_some(remaining);
        PrizeRow {
            address: offer.address.to_string(),
            chain_id,
            token: offer.token.to_string(),
            amount: show_tokens(offer.amount, offer.decimals),
            start: offer.start,
            ends_at: offer.ends_at,
            funded: offer.is_funded,
            checked: reading.is_some(),
            reporting_stake_ppm: stake,
            offer: offer_text(&offer, chain_id, now, self.is_confirmed()),
            source,
            headline,
            state: phase.state(),
            state_text: phase.text(&offer),
            confirmed: self.is_confirmed(),
            stopped: offer.is_stopped(),
            remaining: credible.map(|units| token.exact(units)),
            remaining_text: credible.map(|units| token.amount(units)),
            amount_text: token.amount(offer.amount),
            chain_name: chain_name(chain_id).map(String::from),
            chain_text: chain_text(chain_id),
            token_name: token.name.map(String::from),
            token_text: token.text(),
            claimed_symbol: token.claim,
            summary: self.summary(remaining, now),
        }
    }
}

/// Returns this node's own prizes, and then those that validators report, by descending stake.
pub(super) fn listed<'a>(state: &State, own: Option<&'a Refereed>) -> Vec<Listed<'a>> {
    let mut versions: BTreeMap<_, (u32, usize)> = BTreeMap::new();
    for (referee, record) in records(state) {
        for offer in record.offers {
            let (stake, count) = versions.entry((record.chain_id, offer)).or_default();
            *stake += referee.stake_ppm;
            *count += 1;
        }
    }

    let own = own.into_iter().flat_map(|own| &own.prizes).map(|(address, (summary, decimals))| {
        let chain_id = summary.terms.chain_id;
        let offer = Offer::of(*address, summary, *decimals);
        let (stake, reporters) = versions.get(&(chain_id, offer)).copied().unwrap_or_default();
        Listed { chain_id, offer, reading: Some(summary), stake, reporters }
    });
    let mut prizes: Vec<_> = own.collect();
    let most = prizes.len() + PRIZES_MAX;

    let mut versions = Vec::from_iter(versions);
    versions.sort_by_key(|(_, (stake, _))| Reverse(*stake));
    for ((chain_id, offer), (stake, reporters)) in versions {
        let is_new =
            |old: &Listed<'_>| (old.chain_id, old.offer.address) != (chain_id, offer.address);
        if prizes.len() < most && prizes.iter().all(is_new) {
            prizes.push(Listed { chain_id, offer, reading: None, stake, reporters });
        }
    }
    prizes
}

/// Describes the prizes and their referees at the time `now`, in seconds.
#[must_use]
pub fn prizes_report(state: &State, own: Option<&Refereed>, now: u64) -> PrizesReport {
    let all = listed(state, own);
    let headline = headline(&all, state, now);
    let rows =
        all.iter().enumerate().map(|(at, prize)| prize.row(state, now, headline == Some(at)));
    PrizesReport {
        subnet: state.subnet().to_hex(),
        parent: state.manifest().succession().map(|parent| parent.subnet.to_hex()),
        prizes: rows.collect(),
        referees: records(state).into_iter().map(|(row, _)| row).collect(),
        fit: fit(state),
    }
}

#[cfg(test)]
pub(super) mod tests {
    use ganglion_chain::prize::Account;
    use ganglion_types::{Body, Item, Manifest, Operation, RegistryOp};

    use super::*;
    use crate::fixture::{self, hotkey, key};

    pub(in crate::prizes) const OFFER: Offer = Offer {
        address: Account([1; 20]),
        token: Account([2; 20]),
        amount: 7_200_000_000,
        decimals: 6,
        start: 0,
        length: 30 * DAY,
        ends_at: 30 * DAY,
        notice: 2 * DAY,
        is_funded: true,
    };

    /// Returns a state after nodes have published these offers. Nodes 1 and 2 have 56 and 44 %.
    pub(in crate::prizes) fn state_with(records: &[(u8, &[Offer])]) -> State {
        let mut manifest = Manifest::clone(fixture::genesis(true).manifest());
        manifest.hyperparameters.extensions.records_per_uid = 4;
        let state = State::genesis(manifest.into()).unwrap();
        let items = records.iter().map(|&(number, offers)| {
            let value = RefereeRecord::new(1, Account([number; 20]), offers.to_vec()).to_string();
            let record = Operation::SetRecord { name: REFEREE_RECORD.into(), value: value.into() };
            let (signer, valid_until) = (*hotkey(number).as_bytes(), state.next_epoch());
            let op = RegistryOp { signer, nonce: 0, valid_until, operation: record };
            Item::sign(*state.subnet(), Body::RegistryOp(op), &key(number))
        });
        State::clone(&fixture::close(&state, items.collect()).state)
    }

    /// Each node repeats its offer, which must count once.
    fn reported(offers: &[(u8, Offer)]) -> Vec<PrizeRow> {
        let repeated: Vec<_> = offers.iter().map(|&(number, offer)| (number, [offer; 3])).collect();
        let records: Vec<_> = repeated.iter().map(|(number, all)| (*number, &all[..])).collect();
        prizes_report(&state_with(&records), None, DAY).prizes
    }

    #[test]
    fn only_a_funded_prize_that_most_stake_reports_is_committed() {
        let unfunded = Offer { is_funded: false, ..OFFER };
        let [both] = &reported(&[(1, OFFER), (2, OFFER)])[..] else { panic!() };
        assert!(both.offer.starts_with("7200 of") && both.offer.ends_with("committed for 2d"));
        assert!(!both.checked && both.source.contains("2 of 2 validators, with 100 %"), "{both:?}");

        for offers in [&[(2, OFFER)][..], &[(1, unfunded), (2, OFFER)]] {
            let [only] = &reported(offers)[..] else { panic!() };
            assert!(!only.offer.contains("committed"), "{only:?}");
        }
        assert_eq!(reported(&[(3, OFFER)]), [], "a miner's word does not count");
    }

    #[test]
    fn a_stopped_prize_says_how_much_it_pays_in_all() {
        let [stopped] = &reported(&[(1, Offer { ends_at: 3 * DAY, ..OFFER })])[..] else {
            panic!()
        };
        assert!(stopped.offer.contains("STOPPED at 720 in all"), "{stopped:?}");
    }

    #[test]
    fn absurd_figures_in_a_record_are_only_text() {
        let time = (1 << 40) - 1;
        let absurd = Offer { decimals: 255, start: time, ends_at: time, notice: time, ..OFFER };
        assert_eq!(reported(&[(1, absurd)]).len(), 1);
        let list = prizes_report(&state_with(&[(1, &[absurd])]), None, DAY);
        assert!(!list.prizes[0].headline);
    }
}
