//! Derives each validator's factor from the pair sums, and applies the factors to the dividends.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ganglion_types::extensions::Rules;
use ganglion_types::{Epoch, Marking, Uid, inject};

use super::super::epoch::Share;
use super::super::split::split;
use super::super::state::State;
use super::{Assessment, MarkingStatus, Measure, ONE, PairSums, fraction, total};

const MILLION: u32 = 1_000_000;
/// The lowest standard of coverage before `rules = 6`, in millionths.
const MIN_COVERAGE: u32 = 800_000;

/// Assesses every committee member; empty if marking is off. Inactive ones are included because
/// their bonds can still earn.
pub(in crate::ledger) fn assess(state: &State) -> BTreeMap<Uid, Assessment> {
    let Some(rules) = state.hyperparameters().active_marking() else { return BTreeMap::new() };
    let committee = Committee { state, active: state.active_members().collect() };

    let agreement = committee.measures(
        |uid| committee.medians(uid, PairSums::agreement),
        Thresholds { min_standard: rules.least_agreement, tolerance: rules.tolerance },
    );
    // An overloaded scorer lowers everybody's coverage, and a minimum then penalises the honest.
    let min_standard = if state.rules() >= Rules::V6 { 0 } else { MIN_COVERAGE };
    let coverage = committee.measures(
        |uid| {
            let (as_author, as_marker) = committee.medians(uid, PairSums::coverage);
            let share = as_author.unwrap_or(ONE);
            (Some(scaled(share, committee.completion(uid).into(), ONE.into())), as_marker)
        },
        Thresholds { min_standard, tolerance: rules.slack },
    );

    let factors: BTreeMap<Uid, u16> = agreement
        .iter()
        .filter_map(|(uid, measure)| {
            Some((*uid, measure.factor().min(coverage.get(uid)?.factor())))
        })
        .collect();
    let failing = committee.active.iter().filter(|(uid, _)| factors.get(uid) == Some(&0));
    let is_suspended =
        total(failing.map(|(_, stake)| *stake)).saturating_mul(2) >= committee.stake();

    let assessments = factors.into_iter().filter_map(|(uid, factor)| {
        let status = committee.status(uid, &rules, is_suspended);
        let counts = matches!(status, MarkingStatus::Observed | MarkingStatus::Enforced);
        let assessment = Assessment {
            status,
            factor: if counts { factor } else { ONE },
            completion: committee.completion(uid),
            agreement: *agreement.get(&uid)?,
            coverage: *coverage.get(&uid)?,
        };
        Some((uid, assessment))
    });
    assessments.collect()
}

/// Multiplies each validating share by its applied factor, then scales all of them back to their
/// former sum. The shares stay unchanged if all would become 0.
pub(in crate::ledger) fn withhold(shares: &mut [Share], assessments: &BTreeMap<Uid, Assessment>) {
    if assessments.values().all(|assessment| assessment.applied_factor() == ONE) {
        return;
    }

    let mut claims = Vec::with_capacity(shares.len());
    for share in shares.iter() {
        let factor = assessments.get(&share.uid).map_or(ONE, Assessment::applied_factor);
        // Shares are at most 2^32, so the product fits in `u64`.
        claims.push(share.validating.saturating_mul(factor.into()));
    }
    if claims.iter().all(|claim| *claim == 0) {
        return;
    }

    let all = u64::try_from(total(shares.iter().map(|share| share.validating))).unwrap_or(u64::MAX);
    for (share, part) in shares.iter_mut().zip(split(all, &claims)) {
        share.validating = part;
    }
}

/// A validator's values as author and as marker.
type Sides = (Option<u16>, Option<u16>);

/// The thresholds of one measure, in millionths.
#[derive(Clone, Copy)]
struct Thresholds {
    /// The lowest value that the standard can have.
    min_standard: u32,
    /// The fraction by which a validator may be below the standard without a penalty.
    tolerance: u32,
}

struct Committee<'a> {
    state: &'a State,
    /// The stake of each active member.
    active: BTreeMap<Uid, u64>,
}

impl Committee<'_> {
    fn stake(&self) -> u128 {
        total(self.active.values().copied())
    }

    fn completion(&self, uid: Uid) -> u16 {
        self.state.marking_record(uid).map_or(ONE, |record| record.completion)
    }

    fn medians(&self, uid: Uid, value: fn(&PairSums) -> Option<u16>) -> Sides {
        let as_author = self.median_over_partners(uid, |marker| value(self.pair(uid, marker)?));
        let as_marker = self.median_over_partners(uid, |author| value(self.pair(author, uid)?));
        (as_author, as_marker)
    }

    fn median_over_partners(&self, uid: Uid, value: impl Fn(Uid) -> Option<u16>) -> Option<u16> {
        let partners = self.active.iter().filter(|(partner, _)| **partner != uid);
        // A partner without comparisons counts in the validator's favour.
        let ranked =
            partners.map(|(partner, stake)| (value(*partner).map_or(u32::MAX, u32::from), *stake));
        u16::try_from(median(ranked.collect())?).ok()
    }

    fn pair(&self, author: Uid, marker: Uid) -> Option<&PairSums> {
        self.state.marking_record(author)?.pairs.get(&marker)
    }

    /// Computes one measure (agreement or coverage) for each committee member.
    fn measures(
        &self,
        sides: impl Fn(Uid) -> Sides,
        thresholds: Thresholds,
    ) -> BTreeMap<Uid, Measure> {
        let members = self.state.participants().filter(|(_, participant)| participant.is_member());
        let mut measures: BTreeMap<Uid, Measure> = members
            .map(|(uid, _)| {
                let (as_author, as_marker) = sides(uid);
                (uid, Measure { as_author, as_marker, standard: 0, floor: 0 })
            })
            .collect();

        let standings = self.active.iter().map(|(uid, stake)| {
            (measures.get(uid).and_then(Measure::standing).unwrap_or(0), *stake)
        });
        let minimum = fraction(thresholds.min_standard.into(), MILLION.into()).unwrap_or(0);
        let standard = median(standings.collect()).unwrap_or(0).max(minimum);
        let floor = scaled(standard, MILLION.saturating_sub(thresholds.tolerance), MILLION);

        for measure in measures.values_mut() {
            measure.standard = standard;
            measure.floor = floor;
        }
        measures
    }

    fn status(&self, uid: Uid, rules: &Marking, suspended: bool) -> MarkingStatus {
        let stake = self.active.get(&uid).copied().unwrap_or(0);
        let since = self.state.marking_record(uid).map(|record| record.since);
        let since = since.filter(|since| *since != Epoch::GENESIS);
        let age =
            since.map_or(0, |since| self.state.next_epoch().get().saturating_sub(since.get()));

        if age < rules.warm_up.into() {
            MarkingStatus::WarmingUp
        } else if stake > 0 && u128::from(stake).saturating_mul(3) >= self.stake() {
            MarkingStatus::Exempt
        } else if suspended {
            MarkingStatus::Suspended
        } else if rules.enforce {
            MarkingStatus::Enforced
        } else {
            MarkingStatus::Observed
        }
    }
}

/// `value * part / whole`, where `part` is at most `whole`.
fn scaled(value: u16, part: u32, whole: u32) -> u16 {
    let scaled = u64::from(value).saturating_mul(part.into()).checked_div(whole.into());
    scaled.and_then(|scaled| scaled.try_into().ok()).unwrap_or(0)
}

/// The highest value that at least half of the stake reaches; `None` without any entry.
fn median<T: Copy + Ord>(mut entries: Vec<(T, u64)>) -> Option<T> {
    inject!(Bug::MedianByCount, entries.iter_mut().for_each(|(_, stake)| *stake = 1));
    entries.sort_unstable_by_key(|(value, _)| Reverse(*value));
    let all = total(entries.iter().map(|(_, stake)| *stake));
    let mut reached = 0_u128;
    entries.into_iter().find_map(|(value, stake)| {
        reached = reached.saturating_add(stake.into());
        (reached.saturating_mul(2) >= all).then_some(value)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_median_is_by_stake_and_a_tie_takes_the_higher_value() {
        assert_eq!(median::<u16>(vec![]), None);
        assert_eq!(median(vec![(1, 5), (9, 5)]), Some(9));
        assert_eq!(median(vec![(1, 6), (9, 2), (7, 3)]), Some(1));
        assert_eq!(median(vec![(1, 4), (9, 2), (7, 3)]), Some(7));
    }
}
