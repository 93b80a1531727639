//! Describes a subnet's prizes, from the validators' records and this node's own referee.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ganglion_api::internal::private_epochs;
use ganglion_api::internal::{PrizeFit, PrizeRow, PrizesReport, RefereeRow};
use ganglion_base::units::{show_ms, show_time};
use ganglion_chain::internal::prize::{Terms, show_tokens};
use ganglion_consensus::internal::{TrackState, longest_sequential_trial};
use ganglion_consensus::ledger::State;
use ganglion_types::PayoutRules;
use ganglion_types::internal::Rules;

use super::Refereed;
use super::record::{Offer, REFEREE_RECORD, RefereeRecord};

const PRIZES_MAX: usize = 8;
const DAY: u64 = 24 * 60 * 60;

/// Formats seconds, without their smaller units if they are many.
#[must_use]
pub fn show_span(seconds: u64) -> String {
    let unit = [DAY, 3_600, 60].into_iter().find(|unit| seconds >= 10 * unit).unwrap_or(1);
    show_ms((seconds / unit * unit).saturating_mul(1_000))
}

/// Says what a prize pays at the time `now`. Only one that `is_certain` is called committed.
#[must_use]
pub fn offer_text(offer: &Offer, chain_id: u64, now: u64, is_certain: bool) -> String {
    let Offer { token, amount, decimals, start, length, ends_at, notice, .. } = *offer;
    let amount = show_tokens(amount, decimals);
    let what = format!("{amount} of token {token} on chain {chain_id} over {}", show_span(length));

    let sure = ends_at.min(now + notice).saturating_sub(now.max(start));
    let state = if now >= ends_at {
        format!("ended at {}", show_time(ends_at * 1_000))
    } else if !offer.is_funded {
        "NOT FUNDED, or not accepted, so it pays nothing yet".into()
    } else if !is_certain {
        "unconfirmed, until over half of the stake reports it".into()
    } else if sure == 0 {
        "funded, but the sponsor can still withdraw".into()
    } else {
        format!("committed for {}", show_span(sure))
    };
    let from =
        if now < start { format!(" from {}", show_time(start * 1_000)) } else { String::new() };
    let most = Terms { amount: offer.amount, start, end: start + length, ..Terms::default() };
    let most = show_tokens(most.released(ends_at), decimals);
    let stop = if ends_at < start + length {
        format!(", STOPPED at {most} in all")
    } else {
        String::new()
    };
    format!("{what}{from}{stop}; {state}")
}

/// Says what the rules in force mean for a prize.
#[must_use]
pub fn fit(state: &State) -> PrizeFit {
    let rules = state.hyperparameters();
    let leader = rules.extensions.leader_rule();
    let epoch_ms = state.timing().epoch_ms;

    // The wait of the last entry in a full queue, with one change of the lead, and its own trial.
    let wait = rules.extensions.competition.zip(leader).map_or(0, |(table, payout)| {
        let trial = u64::from(longest_sequential_trial(payout.hold).max(table.fetch_epochs)) + 1;
        let turns = u64::from(rules.max_allowed_uids / table.trials.max(1)) + 2;
        u64::from(table.fetch_epochs) + 1 + turns * trial
    });

    let pays_leader = leader.is_some_and(|payout| payout.shares == PayoutRules::LEADER.shares);
    let payees =
        TrackState::active(state).map(|it| if pays_leader { 1 } else { it.miners().count() });
    let is_competition = rules.extensions.competition.is_some();
    let leaderless = TrackState::active(state).filter(|track| track.leader().is_none());
    PrizeFit {
        from_submission: is_competition && pays_leader && rules.extensions.rules >= Rules::V5,
        has_leader_rule: leader.is_some(),
        has_records: rules.extensions.records_per_uid > 0,
        epoch: epoch_ms.div_ceil(1_000),
        least_grace: 7 * DAY + wait.saturating_mul(epoch_ms).div_ceil(1_000),
        payees: payees.sum::<usize>().max(1) as u64,
        burn_ppm: rules.extensions.payout.map_or(0, |payout| payout.burn),
        leaderless_ppm: if leader.is_some() { leaderless.map(TrackState::share).sum() } else { 0 },
        release_after: u64::from(private_epochs(state)).saturating_mul(epoch_ms).div_ceil(1_000),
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

fn row(chain_id: u64, offer: &Offer, now: u64, is_certain: bool) -> PrizeRow {
    PrizeRow {
        address: offer.address.to_string(),
        chain_id,
        token: offer.token.to_string(),
        amount: show_tokens(offer.amount, offer.decimals),
        start: offer.start,
        ends_at: offer.ends_at,
        funded: offer.is_funded,
        offer: offer_text(offer, chain_id, now, is_certain),
        ..PrizeRow::default()
    }
}

/// Builds the response of `GET /v1/prizes` at the time `now`, in seconds.
#[must_use]
pub fn prizes_report(state: &State, own: Option<&Refereed>, now: u64) -> PrizesReport {
    let records = records(state);
    let mut versions: BTreeMap<_, (u32, usize)> = BTreeMap::new();
    for (referee, record) in &records {
        for offer in &record.offers {
            let (stake, count) = versions.entry((record.chain_id, *offer)).or_default();
            *stake += referee.stake_ppm;
            *count += 1;
        }
    }

    let own = own.iter().flat_map(|own| &own.prizes).map(|(address, (summary, decimals))| {
        let key = (summary.terms.chain_id, Offer::of(*address, summary, *decimals));
        let stake = versions.get(&key).map_or(0, |(stake, _)| *stake);
        let source = "this node checked it on the chain".into();
        PrizeRow {
            checked: true,
            reporting_stake_ppm: stake,
            source,
            ..row(key.0, &key.1, now, true)
        }
    });
    let mut prizes: Vec<_> = own.collect();
    let most = prizes.len() + PRIZES_MAX;

    let mut versions = Vec::from_iter(versions);
    versions.sort_by_key(|(_, (stake, _))| Reverse(*stake));
    for ((chain_id, offer), (stake, count)) in versions {
        let source = format!(
            "reported by {count} of {} validators, with {} % of the stake; not checked on the chain",
            state.committee().len(),
            (stake + 100) / 10_000
        );
        let found = PrizeRow {
            reporting_stake_ppm: stake,
            source,
            ..row(chain_id, &offer, now, stake > 500_000)
        };
        let is_new = |old: &PrizeRow| (old.chain_id, &old.address) != (chain_id, &found.address);
        if prizes.len() < most && prizes.iter().all(is_new) {
            prizes.push(found);
        }
    }

    PrizesReport {
        subnet: state.subnet().to_hex(),
        parent: state.manifest().succession().map(|parent| parent.subnet.to_hex()),
        prizes,
        referees: records.into_iter().map(|(row, _)| row).collect(),
        fit: fit(state),
    }
}

#[cfg(test)]
mod tests {
    use ganglion_chain::internal::prize::Account;
    use ganglion_types::{Body, ExtensionOp, Item, Manifest, Operation, RegistryOp};

    use super::*;
    use crate::fixture::{self, hotkey, key};

    const OFFER: Offer = Offer {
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

    /// Returns the prizes after nodes have published these offers. Nodes 1 and 2 have 56 and 44 %.
    fn reported(offers: &[(u8, Offer)]) -> Vec<PrizeRow> {
        let mut manifest = Manifest::clone(fixture::genesis(true).manifest());
        manifest.hyperparameters.extensions.records_per_uid = 4;
        let state = State::genesis(manifest.into()).unwrap();
        let items = offers.iter().map(|&(number, offer)| {
            let value = RefereeRecord::new(1, Account([number; 20]), vec![offer; 3]).to_string();
            let record =
                ExtensionOp::SetRecord { name: REFEREE_RECORD.into(), value: value.into() };
            let (signer, valid_until) = (*hotkey(number).as_bytes(), state.next_epoch());
            let op = RegistryOp {
                signer,
                nonce: 0,
                valid_until,
                operation: Operation::Extension(record),
            };
            Item::sign(*state.subnet(), Body::RegistryOp(op), &key(number))
        });
        prizes_report(&fixture::close(&state, items.collect()).state, None, DAY).prizes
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
    }
}
