//! Divides the miners' part of the emission by `[payout]` (`docs/spec/competitions.md`, section 2).

use std::collections::BTreeMap;

use ganglion_types::extensions::{MILLION, Rules};
use ganglion_types::{PayoutRules, Uid, inject};

use super::super::epoch::Share;
use super::super::split::split;
use super::super::tracks::TrackState;

/// The sum of Yuma's raw incentives, ignoring rounding, when any uid has an incentive.
pub(in crate::ledger) const TOTAL_INCENTIVE: u64 = 1 << 32;

/// Replaces the mining claims in `shares`. Returns the claim that is burned.
pub(in crate::ledger) fn redistribute(
    track: TrackState<'_>,
    shares: &mut [Share],
    consensus: &[u16],
) -> u64 {
    let state = track.state;
    let payout = state.hyperparameters().extensions.active_payout();
    // Unless the miners' part is reserved, validators get it whenever they pay no miner.
    let is_reserved = state.rules() >= Rules::V4 || payout.is_some_and(|rules| rules.leader);
    let earned = total(shares.iter().map(|share| share.mining));
    let part = if earned == 0 && is_reserved { TOTAL_INCENTIVE } else { earned };
    let Some(rules) = payout else { return part.saturating_sub(earned) };
    divide(&rules, part, shares, |amount| prizes(track, &rules, amount, consensus))
}

/// Returns each miner's part of a million, once all validators set these weights and the first of
/// the heaviest miners leads, without former leaders. The rest is burned.
#[must_use]
pub fn steady_pay(rules: Option<PayoutRules>, weights: &[u64]) -> Vec<u64> {
    let mut rules = rules.unwrap_or(PayoutRules::OFF);
    rules.burn_uid = None;
    let mut shares: Vec<Share> = (0..=u16::MAX)
        .zip(split(MILLION.into(), weights))
        .map(|(uid, mining)| Share { uid: Uid::new(uid), mining, validating: 0, forfeited: false })
        .collect();
    let working = shares.iter().rev().filter(|share| share.mining > 0);
    let leader = working.max_by_key(|share| share.mining).map(|share| share.uid);

    divide(&rules, MILLION.into(), &mut shares, |amount| {
        let (parts, proportional) = prize_parts(&rules, amount);
        (leader.map(|uid| (uid, total(parts.into_iter()))).into_iter().collect(), proportional)
    });
    shares.iter().map(|share| share.mining).collect()
}

/// Divides `part` among the mining claims in `shares`, and returns what is left to burn.
fn divide(
    rules: &PayoutRules,
    part: u64,
    shares: &mut [Share],
    prizes: impl FnOnce(u64) -> (BTreeMap<Uid, u64>, u64),
) -> u64 {
    // The burn uid's incentive and the `burn` fraction of the rest go to nobody.
    let burn_uid = rules.burn_uid;
    inject!(Bug::BurnUidPaid, burn_uid = None);
    let is_paid = |share: &Share| Some(share.uid) != burn_uid;
    let incentives: Vec<u64> =
        shares.iter().map(|share| if is_paid(share) { share.mining } else { 0 }).collect();
    let rest = part.saturating_sub(total(
        shares.iter().filter(|share| !is_paid(share)).map(|share| share.mining),
    ));
    let burn = rules.burn;
    inject!(Bug::BurnIgnored, burn = 0);
    let kept = [MILLION.saturating_sub(burn), burn].map(u64::from);
    let kept = split(rest, &kept).first().copied().unwrap_or(0);

    let (prizes, proportional) = if rules.leader { prizes(kept) } else { (BTreeMap::new(), kept) };
    for (share, claim) in shares.iter_mut().zip(split(proportional, &incentives)) {
        let prize = if is_paid(share) { prizes.get(&share.uid) } else { None };
        share.mining = claim.saturating_add(prize.copied().unwrap_or(0));
    }

    part.saturating_sub(total(shares.iter().map(|share| share.mining)))
}

/// Returns the claims of the leader and of former leaders on `amount`, and the remainder to split
/// by incentive.
fn prizes(
    track: TrackState<'_>,
    rules: &PayoutRules,
    amount: u64,
    consensus: &[u16],
) -> (BTreeMap<Uid, u64>, u64) {
    let state = track.state;
    let mut prizes = BTreeMap::new();
    let Some(leader) = track.leader_uid() else {
        inject!(Bug::BurnWithoutLeaderPaid, return (prizes, amount));
        // Nobody claims the amount, so it is burned.
        return (prizes, 0);
    };

    let (parts, proportional) = prize_parts(rules, amount);

    // Validators do not run the submissions of former leaders, so those have no weight.
    let is_competition = state.hyperparameters().extensions.competition.is_some();
    let former = track.share_holders().chain(std::iter::repeat(None));
    for (uid, part) in std::iter::once(None).chain(former).zip(parts) {
        // The leader gets the first share, and each one that no former leader holds.
        let uid = uid.unwrap_or(leader);
        inject!(Bug::FormerLeaderUnpaid, uid = leader);
        let is_working = if state.compares_mean_scores() {
            !super::recent::has_failed(track, rules.hold)
        } else {
            consensus.get(uid.index()).is_some_and(|weight| *weight > 0)
        };
        if is_working || (is_competition && uid != leader) {
            let prize: &mut u64 = prizes.entry(uid).or_default();
            *prize = prize.saturating_add(part);
        }
    }
    (prizes, proportional)
}

/// Splits `amount` into one part for each of `rules.shares`, and the remainder.
fn prize_parts(rules: &PayoutRules, amount: u64) -> (Vec<u64>, u64) {
    let mut shares = rules.shares.map(u64::from).to_vec();
    shares.push(u64::from(MILLION).saturating_sub(total(shares.iter().copied())));
    let mut parts = split(amount, &shares);
    let proportional = parts.pop().unwrap_or(0);
    (parts, proportional)
}

fn total(claims: impl Iterator<Item = u64>) -> u64 {
    claims.fold(0, u64::saturating_add)
}
