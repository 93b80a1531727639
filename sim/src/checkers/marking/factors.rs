//! Checker: each member's status and factor follow from the sums, and validators with less than a third
//! of the stake cannot lower an honest one's factor.

use std::collections::BTreeMap;

use ganglion_types::proto::{self, Measure};

use super::marks::Assignments;
use super::view::{ByUid, Sums, View};
use super::{Check, Step, WHOLE, require};

/// Statuses of an assessment.
const WARMING_UP: u32 = 1;
const EXEMPT: u32 = 2;
const SUSPENDED: u32 = 3;
pub(super) const OBSERVED: u32 = 4;
pub(super) const ENFORCED: u32 = 5;
const MILLION: u64 = 1_000_000;
/// Stands for an unknown value, which counts as higher than any other.
const UNKNOWN: u64 = u64::MAX;

fn agreement(sums: &Sums) -> u64 {
    let of = |[miss, chance]: [u64; 2]| match (miss, chance) {
        (0, 0) => UNKNOWN,
        _ if miss >= chance => 0,
        _ => (chance - miss) * WHOLE / chance,
    };
    of([sums.miss, sums.chance]).max(sums.majority.map_or(0, of))
}

fn coverage(sums: &Sums) -> u64 {
    (sums.done * WHOLE).checked_div(sums.due).unwrap_or(UNKNOWN)
}

/// Returns the stake-weighted median: the highest value that at least half of the stake reaches.
pub(super) fn median(entries: &[(u64, u64)]) -> Option<u64> {
    let stake_from = |least: u64| -> u64 {
        entries.iter().filter(|(value, _)| *value >= least).map(|(_, stake)| stake).sum()
    };
    entries
        .iter()
        .map(|(value, _)| *value)
        .filter(|value| 2 * stake_from(*value) >= stake_from(0))
        .max()
}

fn standing(measure: &Measure) -> Option<u64> {
    [measure.as_author, measure.as_marker].into_iter().flatten().min().map(u64::from)
}

pub(super) fn factor(measure: &Measure) -> u64 {
    let standard = u64::from(measure.standard);
    let floor = u64::from(measure.floor);
    match standing(measure) {
        Some(value) if value < floor => {
            WHOLE.saturating_sub((floor - value) * WHOLE / (standard - floor))
        }
        _ => WHOLE,
    }
}

/// The committee at the time when Yuma runs, with its active members' stakes.
struct Committee {
    view: View,
    active: ByUid,
}

impl Committee {
    fn of(step: &Step<'_>) -> Self {
        let mut view = step.now.clone();
        // Absent validators lose their permits before Yuma runs, so their stake weight is 0.
        for row in
            step.results.values().filter(|row| row.stake_weight == 0 && !row.validator_permit)
        {
            view.participants.entry(row.uid).and_modify(|participant| participant.permit = false);
        }
        Self { active: view.active(step.epoch), view }
    }

    fn stake(&self) -> u64 {
        self.active.values().sum()
    }

    fn completion(&self, uid: u32) -> u64 {
        self.view.records.get(&uid).map_or(WHOLE, |record| record.completion)
    }

    fn sums(&self, author: u32, marker: u32) -> Option<&Sums> {
        self.view.records.get(&author)?.pairs.get(&marker)
    }

    /// Returns a validator's median `value` over its partners, first as author and then as marker.
    fn sides(&self, uid: u32, value: fn(&Sums) -> u64) -> [u64; 2] {
        [true, false].map(|is_author| {
            let partners = self.active.iter().filter(|(partner, _)| **partner != uid);
            let entries = partners.map(|(partner, stake)| {
                let (author, marker) = if is_author { (uid, *partner) } else { (*partner, uid) };
                (self.sums(author, marker).map_or(UNKNOWN, value), *stake)
            });
            median(&entries.collect::<Vec<_>>()).unwrap_or(UNKNOWN)
        })
    }

    /// Computes each member's measure against the committee's standard. `least` and `tolerance` are
    /// in millionths.
    fn measures(
        &self,
        sides: impl Fn(u32) -> [u64; 2],
        (least, tolerance): (u32, u32),
    ) -> BTreeMap<u32, Measure> {
        let standings = self.active.iter().map(|(uid, stake)| {
            let [author, marker] = sides(*uid);
            (Some(author.min(marker)).filter(|value| *value != UNKNOWN).unwrap_or(0), *stake)
        });
        let standard = median(&standings.collect::<Vec<_>>()).unwrap_or(0);
        let standard = standard.max(u64::from(least) * WHOLE / MILLION);
        let floor = standard * (MILLION - u64::from(tolerance)) / MILLION;
        let measure = |uid| {
            let [as_author, as_marker] = sides(uid).map(|value| u32::try_from(value).ok());
            Measure { as_author, as_marker, standard: standard as u32, floor: floor as u32 }
        };
        self.view.members().map(|(uid, _)| (uid, measure(uid))).collect()
    }

    fn assess(&self, rules: &proto::Marking, epoch: u64) -> BTreeMap<u32, proto::Assessment> {
        let agreements = self
            .measures(|uid| self.sides(uid, agreement), (rules.least_agreement, rules.tolerance));
        let covered = |uid| {
            let [author, marker] = self.sides(uid, coverage);
            [author.min(WHOLE) * self.completion(uid) / WHOLE, marker]
        };
        let least = if self.view.extensions().rules >= 6 { 0 } else { 800_000 };
        let coverages = self.measures(covered, (least, rules.slack));
        let lower = |uid: &u32| factor(&agreements[uid]).min(factor(&coverages[uid]));
        let failing = self.active.iter().filter(|(uid, _)| lower(uid) == 0);
        let failing: u64 = failing.map(|(_, stake)| stake).sum();
        let assessment = |uid: &u32| {
            let since = self.view.records.get(uid).map_or(0, |record| record.since);
            let status = if since == 0 || epoch < since + u64::from(rules.warm_up) {
                WARMING_UP
            } else if self.active.get(uid).is_some_and(|stake| 3 * stake >= self.stake()) {
                EXEMPT
            } else if 2 * failing >= self.stake() {
                SUSPENDED
            } else if rules.enforce {
                ENFORCED
            } else {
                OBSERVED
            };
            proto::Assessment {
                status,
                factor: (if status >= OBSERVED { lower(uid) } else { WHOLE }) as u32,
                completion: self.completion(*uid) as u32,
                agreement: Some(agreements[uid]),
                coverage: Some(coverages[uid]),
            }
        };
        agreements.keys().map(|uid| (*uid, assessment(uid))).collect()
    }
}

pub(super) fn check(step: &mut Step<'_>) -> Check {
    let assess = |rules| Committee::of(step).assess(&rules, step.epoch);
    let expected = step.now.marking().map_or_default(assess);
    for (uid, row) in &step.results {
        let given = row.marking.as_ref();
        let expected = expected.get(uid);
        require(given == expected, || format!("uid {uid} has {given:?}, not {expected:?}"))?;
        let event = match given.map(|assessment| (assessment.status, u64::from(assessment.factor)))
        {
            None | Some((WARMING_UP, _)) => continue,
            Some((EXEMPT, _)) => "factors exempt",
            Some((SUSPENDED, _)) => "factors suspended",
            Some((_, WHOLE)) => "factors of 1",
            Some((OBSERVED, _)) => "penalties only observed",
            _ if step.honest.contains(uid) => "penalties of honest validators",
            _ => "penalties of cheats",
        };
        step.events.count(event, 1);
    }
    Ok(())
}

/// Checks that an honest validator's factor falls only through honest partners' marks that were
/// lost to faults, provided that less than a third of the active stake is Byzantine.
pub(super) fn check_honest(step: &mut Step<'_>, assignments: &Assignments) -> Check {
    let committee = Committee::of(step);
    let (honest, byzantine): (ByUid, ByUid) =
        committee.active.iter().partition(|(uid, _)| step.honest.contains(uid));
    if 3 * byzantine.values().sum::<u64>() >= committee.stake() {
        return Ok(());
    }
    for uid in &step.honest {
        let given = step.results.get(uid).and_then(|row| row.marking);
        let Some(given) = given.filter(|assessment| assessment.status >= OBSERVED) else {
            continue;
        };
        let pairs = honest.keys().flat_map(|partner| [(*uid, *partner), (*partner, *uid)]);
        if pairs.clone().any(|pair| assignments.shifted.contains(&pair)) {
            continue;
        }
        let covered = |(author, marker)| {
            let covered = committee.sums(author, marker).map_or(WHOLE, coverage);
            if author == *uid { covered * u64::from(given.completion) / WHOLE } else { covered }
        };
        let worst = pairs.map(covered).min().unwrap_or(0).min(given.completion.into());
        let measure = given.coverage.unwrap_or_default();
        let least = factor(&Measure { as_author: Some(worst as u32), as_marker: None, ..measure });
        require(u64::from(given.factor) >= least, || {
            format!("honest uid {uid} has {given:?}, but its honest partners give it {least}")
        })?;
        step.events.count("honest factors beside cheats", usize::from(!byzantine.is_empty()));
    }
    Ok(())
}
