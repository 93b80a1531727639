//! Checker: the emission is paid or burned in full, and mining pays only the leader, former leaders
//! and the proportional remainder, each in the right amount. No track gets more than its share.

use std::collections::BTreeMap;

use super::step::{MILLION, Step};
use super::{Check, comparisons, require};

/// The tolerance for rounding errors, as a share of the emission.
const TOLERANCE: f64 = 1e-6;

pub(super) fn check(step: &Step) -> Check {
    let header = &step.header;
    let burned = step.burned_pay();
    let paid: u64 = step.results.values().map(|row| row.paid).sum();
    require(paid + burned + header.owner_part == header.emitted, || {
        format!("{paid} rao are paid and {burned} burned, of {} emitted", header.emitted)
    })?;
    let counted = step.after.burned.checked_sub(step.before.burned);
    require(counted == Some(header.burned) && burned <= header.burned, || {
        format!("{burned} rao of pay are burned, but the total grows by {counted:?}")
    })?;
    if let Some(uid) = step.before.payout().burn_uid {
        let is_taken = step.after.participants.contains_key(&uid) && !step.stays(uid);
        let is_pruned = step.before.participants.contains_key(&uid) && step.is_pruned(uid);
        require(!is_taken && !is_pruned, || "a registration takes the burn uid".into())?;
    }
    idle_validators(step)?;
    step.by_track().iter().try_for_each(prize_terms)?;
    back_pay(step)?;
    amounts(step)
}

fn idle_validators(step: &Step) -> Check {
    // Evidence can remove a waiting entry before the commits are read.
    let applies = step.before.has_rules_5() && step.evaluations.is_some();
    let is_paid = |uid: &&u32| {
        step.after.has_expired_commit(**uid, step.epoch) && step.results[*uid].paid > 0
    };
    let paid = step.results.keys().find(is_paid);
    require(!applies || step.before.queue().is_empty() || paid.is_none(), || {
        format!("uid {paid:?} is paid, although it has stopped evaluating and entries wait")
    })
}

/// Checks that back pay goes on under rules 6 exactly while an entry from rules 5 is undecided.
fn back_pay(step: &Step) -> Check {
    let rises = step.before.extensions().rules == 5 && step.after.has_heats();
    let through = if rises { step.epoch } else { step.before.back_pay_through };
    let waits = step.after.queue().iter().any(|(_, row)| row.submitted_at <= through);
    let stored = step.after.back_pay_through;
    require(stored == if waits { through } else { 0 }, || format!("back pay goes through {stored}"))
}

/// Checks what a track's standings state for a prize that counts from submission.
fn prize_terms(step: &Step) -> Check {
    let terms = step.standings().and_then(|standings| standings.prize);
    let through = step.before.back_pay_through;
    let has_back_pay = |submitted_at| !step.before.has_rules_6() || submitted_at <= through;
    let is_due = step.before.has_rules_5() && step.before.is_competition() && has_back_pay(1);
    require(terms.is_some() == is_due, || format!("the prize's terms are {terms:?}"))?;
    let Some(terms) = terms else { return Ok(()) };

    let lead = &step.before.lead;
    let won_at = match step.winner() {
        Some(_) => step.epoch,
        None => lead.leader.as_ref().or(lead.former.first()).map_or(0, |reign| reign.since),
    };
    let entry = step.paid_leader().and_then(|uid| step.before.submissions.get(&uid));
    let is_dated = |row: &ganglion_types::proto::SubmissionRow| {
        let date = if has_back_pay(row.submitted_at) { row.submitted_at } else { won_at };
        !row.kept_as_winner || date == terms.submitted_at
    };
    let rules = step.before.payout();
    let is_right = terms.won_at == won_at
        && entry.is_none_or(is_dated)
        && terms.burn == rules.burn
        && terms.shared == (i64::from(rules.share_1) != MILLION);
    require(is_right, || format!("the prize's terms are {terms:?}; the last win was in {won_at}"))
}

/// Returns each uid's share of the miners' emission. The remainder up to 1 is burned.
fn shares(step: &Step) -> BTreeMap<u32, f64> {
    let layout = &step.before.layout;
    let total: u32 = layout.active().into_iter().map(|track| layout.share(track)).sum();

    let mut shares = BTreeMap::new();
    for step in step.by_track() {
        let part = f64::from(layout.share(step.track)) / f64::from(total);
        shares.extend(shares_in_track(&step).into_iter().map(|(uid, share)| (uid, part * share)));
    }
    shares
}

/// Returns each uid's share of its track's part.
fn shares_in_track(step: &Step) -> BTreeMap<u32, f64> {
    let fraction = |millionths: u32| f64::from(millionths) / MILLION as f64;
    let rules = step.before.payout();
    let is_paid = |uid: u32| Some(uid) != rules.burn_uid;
    let earning = step.results.values().filter(|row| row.server_emission > 0);
    let all: u64 = earning.clone().map(|row| row.server_emission).sum();
    let earning = earning.filter(|row| is_paid(row.uid));
    let incentives: u64 = earning.clone().map(|row| row.server_emission).sum();
    let rest = if all == 0 { 1.0 } else { incentives as f64 / all as f64 };
    let kept = rest * (1.0 - fraction(rules.burn));
    let mut shares = BTreeMap::new();
    let mut proportional = kept;
    if rules.leader {
        let Some(leader) = step.paid_leader() else { return shares };
        let mut former = step.former();
        former.retain(|uid| uid.is_some() || !step.before.has_rules_2());
        let prizes = [rules.share_1, rules.share_2, rules.share_3, rules.share_4];
        for (rank, prize) in prizes.map(|share| kept * fraction(share)).into_iter().enumerate() {
            let uid = rank.checked_sub(1).and_then(|at| *former.get(at)?).unwrap_or(leader);
            let works = if step.before.compares_means() {
                comparisons::leader_works(step, leader)
            } else {
                step.results.get(&uid).is_some_and(|row| row.consensus > 0)
            };
            if is_paid(uid) && (works || (step.before.is_competition() && uid != leader)) {
                *shares.entry(uid).or_default() += prize;
            }
            proportional -= prize;
        }
    }
    for row in earning {
        let share = proportional * row.server_emission as f64 / incentives as f64;
        *shares.entry(row.uid).or_default() += share;
    }
    shares
}

/// Checks each uid's pay. Miners and validators get equal parts, except for forfeited dividends.
fn amounts(step: &Step) -> Check {
    let shares = shares(step);
    let share = |uid| shares.get(&uid).copied().unwrap_or(0.0);
    let has_part = step.before.payout().leader
        || step.before.has_rules_4()
        || step.results.values().any(|row| row.server_emission > 0);
    let burn = if has_part { 1.0 - shares.values().sum::<f64>() } else { 0.0 };
    let dividends: u64 = step.results.values().map(|row| row.validator_emission).sum();
    let dividend = |amount: u64| amount as f64 / dividends.max(1) as f64;
    // A validator that forfeits gets no dividend. If it is also paid for mining, the result does
    // not show whether it forfeited, so both cases are tried.
    let claims = |is_doubt_paid: bool| {
        let claims = step.results.values().map(move |row| {
            let validates = row.paid > 0 && (is_doubt_paid || share(row.uid) == 0.0);
            let validating = if validates { dividend(row.validator_emission) } else { 0.0 };
            (Some(row.uid), row.paid, share(row.uid) + validating)
        });
        claims.chain([(None, step.burned_pay(), burn)]).collect::<Vec<_>>()
    };
    let shared = (step.header.emitted - step.header.owner_part) as f64;
    let matches = |claims: Vec<(Option<u32>, u64, f64)>| {
        let all = claims.iter().map(|(.., claim)| claim).sum::<f64>().max(f64::MIN_POSITIVE);
        claims.into_iter().try_for_each(|(uid, amount, claim)| {
            let expected = shared * (claim / all);
            let is_right = (amount as f64 - expected).abs() <= TOLERANCE * shared;
            require(is_right && (claim != 0.0 || amount == 0 || uid.is_none()), || {
                let holder = uid.map_or("the burn".into(), |uid| format!("uid {uid}"));
                format!("{holder} gets {amount} rao, not {expected:.0}")
            })
        })
    };
    matches(claims(false)).or_else(|_| matches(claims(true)))
}
