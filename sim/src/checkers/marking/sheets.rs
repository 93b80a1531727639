//! Checker: the sheets in a cut are admissible, and give the stored averages and weights.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto;
use prost::Message;

use super::view::{ByUid, View, by_uid, decode, number};
use super::{Check, Step, WHOLE, outages, require};
use crate::checkers::{Key, wire};

/// Item kinds. Evidence about weights or commits carries the same numbers.
const WEIGHTS: u32 = 1;
const COMMIT: u32 = 2;
const REVEAL: u32 = 3;
const EVIDENCE: u32 = 5;
/// Of the two higher bytes, this one leaves the divisor, and 255 counts as 0.
const UNMEASURED: u8 = 254;
pub(super) const MILLION: u64 = 1_000_000;
const BILLION: u64 = 1_000_000_000;

/// The scores of one task, by miner. Empty if the task was not scored.
pub(super) type Line = BTreeMap<u32, i64>;

/// The scores of some tasks of one batch.
#[derive(Clone, Debug, Default)]
pub(super) struct Lines {
    pub(super) lines: Vec<Line>,
    pub(super) tags: BTreeMap<u32, Vec<u8>>,
    /// The miner of each answer that was not measured.
    unmeasured: Vec<u32>,
}

impl Lines {
    fn of(miners: &[u32], lines: &proto::Lines) -> Self {
        let line = |scores: &[u8]| {
            let cells = miners.iter().zip(scores).filter(|(_, score)| **score < UNMEASURED);
            cells.map(|(miner, score)| (*miner, i64::from(*score))).collect()
        };
        let cells = miners.iter().cycle().zip(&lines.scores);
        Self {
            unmeasured: cells
                .filter(|(_, score)| **score == UNMEASURED)
                .map(|(miner, _)| *miner)
                .collect(),
            lines: lines.scores.chunks(miners.len().max(1)).map(line).collect(),
            tags: miners.iter().copied().zip(lines.tags.chunks(2).map(Vec::from)).collect(),
        }
    }

    /// Counts the tasks that have scores.
    pub(super) fn present(&self) -> u64 {
        self.lines.iter().filter(|line| !line.is_empty()).count() as u64
    }
}

/// A decoded sheet, with the epoch and seed-chain element of its reveal.
#[derive(Clone, Debug, Default)]
pub(super) struct Revealed {
    pub(super) epoch: u64,
    pub(super) element: Key,
    /// The value of the `marks` parameter in the sheet's epoch.
    pub(super) count: u32,
    pub(super) own: Option<Lines>,
    /// The task seed and the marks, by author.
    pub(super) marks: BTreeMap<u32, (Key, Lines)>,
    service: BTreeMap<u32, u8>,
    reset: bool,
    /// The tracks that the commit flagged as expired.
    expired: Vec<u32>,
}

impl Revealed {
    fn of(reveal: &proto::WeightReveal, count: u32, batch_size: u32) -> Result<Self, String> {
        let sheet =
            proto::Sheet::decode(reveal.sheet.as_slice()).map_err(|error| error.to_string())?;
        let lines = |lines: &proto::Lines| Lines::of(&sheet.miners, lines);
        let marks = sheet.marks.iter().filter_map(|marks| {
            Some((marks.author, (wire::key(&marks.seed), lines(marks.lines.as_ref()?))))
        });
        let revealed = Self {
            epoch: reveal.epoch,
            element: wire::key(&reveal.task_preimage),
            count,
            own: sheet.own.as_ref().map(lines),
            marks: marks.collect(),
            service: sheet.miners.iter().copied().zip(sheet.service.iter().copied()).collect(),
            reset: sheet.reset,
            expired: Vec::new(),
        };
        let marked: usize = revealed.marks.values().map(|(_, marks)| marks.lines.len()).sum();
        let fits = revealed.own.as_ref().is_none_or(|own| own.lines.len() == batch_size as usize)
            && marked <= count as usize;
        require(fits && has_sheet(reveal) && reveal.uids.is_empty(), || {
            format!("the sheet of {} is inadmissible", wire::short(&reveal.signer))
        })?;
        Ok(revealed)
    }
}

fn has_sheet(reveal: &proto::WeightReveal) -> bool {
    reveal.score_root == wire::hash("ganglion/sheet", &[&reveal.sheet])
}

/// Returns whether a reveal comes from a round that its validator scored.
pub(in crate::checkers) fn is_evaluation(reveal: &proto::WeightReveal) -> bool {
    if has_sheet(reveal) {
        decode::<proto::Sheet>(&reveal.sheet).own.is_some()
    } else {
        reveal.score_root != wire::merkle(&[])
    }
}

/// Decodes the scores in a reveal of a competition, by uid.
pub(in crate::checkers) fn contestant_scores(reveal: &proto::WeightReveal) -> Option<ByUid> {
    let rows = reveal.sheet.get(32..)?.as_chunks::<6>().0.iter();
    Some(rows.map(|row| (number(&row[..2]) as u32, number(&row[2..]))).collect())
}

impl Step<'_> {
    fn bodies<T: Message + Default>(&self, kind: u32) -> Vec<T> {
        self.items.iter().filter(|item| item.kind == kind).map(|item| decode(&item.body)).collect()
    }
}

/// Replays steps 1 to 3 of the ledger's execution, which precede the comparisons.
pub(super) fn execute(step: &mut Step<'_>) -> Check {
    punish(step);
    let mut reveals: Vec<proto::WeightReveal> = step.bodies(REVEAL);
    reveals.sort_by_key(|reveal| (reveal.epoch, step.now.resolve_uid(&reveal.signer)));
    reveals.iter().try_for_each(|reveal| open(step, reveal))?;
    set_plain_weights(step);
    let plain =
        step.bodies::<proto::Weights>(WEIGHTS).into_iter().map(|body| (body.signer, body.seq));
    let commits = step.bodies::<proto::WeightCommit>(COMMIT).into_iter();
    let mut seen = BTreeSet::new();
    for statement in plain.chain(commits.map(|body| (body.signer, body.seq))) {
        if let Some(uid) = step.now.resolve_uid(&statement.0)
            && !seen.insert(statement)
        {
            step.forfeits.insert(uid);
            if !step.now.rules.commit_reveal_weights_enabled {
                step.now.weights.remove(&uid);
            }
        }
    }
    let grace = u64::from(step.now.rules.reveal_grace);
    let expired = step.now.commits.keys().copied().filter(|(_, of)| of + grace < step.epoch);
    for (uid, of) in expired.collect::<Vec<_>>() {
        step.now.commits.remove(&(uid, of));
        if step.now.participants[&uid].last_update <= of {
            step.now.weights.remove(&uid);
        }
        step.forfeits.insert(uid);
    }
    Ok(())
}

fn set_plain_weights(step: &mut Step<'_>) {
    let mut vectors: Vec<proto::Weights> = step.bodies(WEIGHTS);
    vectors.sort_by_key(|vector| vector.seq);
    for vector in &vectors {
        let Some(uid) = step.now.resolve_uid(&vector.signer) else { continue };
        let own: Vec<_> = vectors.iter().filter(|other| other.signer == vector.signer).collect();
        if own.array_windows().any(|[a, b]| a.seq == b.seq) {
            continue;
        }

        step.now.weights.insert(uid, by_uid(vector.uids.clone(), vector.values.clone()));
        step.now.participants.entry(uid).and_modify(|signer| signer.last_update = step.epoch);
    }
}

fn punish(step: &mut Step<'_>) {
    for evidence in step.bodies::<proto::Evidence>(EVIDENCE) {
        if evidence.kind > COMMIT {
            continue;
        }
        let Some(uid) = step.before.resolve_uid(&evidence.offender) else { continue };
        step.now.commits.remove(&(uid, evidence.epoch));
        if step.now.participants[&uid].last_update == evidence.epoch {
            step.now.weights.remove(&uid);
        }
        step.forfeits.insert(uid);
    }
    // A uid without a result row was slashed and vacated before Yuma ran.
    for uid in step.before.participants.keys().filter(|uid| !step.results.contains_key(uid)) {
        step.now.forget(*uid);
    }
}

fn open(step: &mut Step<'_>, reveal: &proto::WeightReveal) -> Check {
    let Some(uid) = step.now.resolve_uid(&reveal.signer) else { return Ok(()) };
    let Some(commit) = step.now.commits.remove(&(uid, reveal.epoch)) else { return Ok(()) };
    if reveal.epoch < step.now.participants[&uid].last_update {
        return Ok(());
    }
    let mut weights = if commit.marks > 0 {
        let mut sheet = Revealed::of(reveal, commit.marks, step.task.batch_size)?;
        sheet.expired = step.now.layout.expired(reveal.epoch, commit.seq);
        let is_late = reveal.epoch + 1 < step.epoch;
        step.events.count(if is_late { "sheets revealed late" } else { "sheets revealed" }, 1);
        let weights = apply(step, uid, &sheet);
        step.revealed.push((uid, sheet));
        weights
    } else if step.now.extensions().competition.is_some()
        && let Some(mut scores) = contestant_scores(reveal)
    {
        scores.retain(|uid, _| step.now.is_miner(*uid) && step.now.is_known_in(reveal.epoch, *uid));
        scores.values_mut().for_each(|score| *score *= 1_000);
        let stored =
            if step.now.extensions().rules >= 6 { step.now.weights.get(&uid) } else { None };
        step.now.layout.renewed_weights(
            &scores,
            step.task.score_power,
            stored.unwrap_or(&ByUid::new()),
        )
    } else {
        require(reveal.sheet.is_empty(), || format!("uid {uid} reveals a sheet without marking"))?;
        reveal.uids.iter().copied().zip(reveal.values.iter().copied().map(u64::from)).collect()
    };
    weights.retain(|miner, _| step.now.is_known_in(reveal.epoch, *miner));
    step.now
        .participants
        .entry(uid)
        .and_modify(|participant| participant.last_update = reveal.epoch);
    step.now.weights.insert(uid, weights);
    Ok(())
}

/// Updates a validator's averages, and returns its weights.
fn apply(step: &mut Step<'_>, uid: u32, sheet: &Revealed) -> ByUid {
    let now = &step.now;
    let task = step.task;
    if sheet.own.is_none() && !sheet.reset {
        let mut weights = now.weights.get(&uid).cloned().unwrap_or_default();
        weights.retain(|miner, _| !sheet.expired.contains(&now.layout.track_of(*miner)));
        return weights;
    }
    let has_service = now.rules.marking.is_some_and(|table| table.service_factors);
    let record = if sheet.reset { None } else { now.records.get(&uid) };
    let old = record.map_or_default(|record| record.averages.clone());
    let mut miners: Vec<u32> = now.participants.keys().copied().collect();
    miners.retain(|miner| {
        let track = now.layout.track_of(*miner);
        let is_valid = now.layout.share(track) > 0 && !sheet.expired.contains(&track);
        is_valid && now.is_miner(*miner) && now.is_known_in(sheet.epoch, *miner)
    });

    let average = |miner: &u32| {
        let track = step.now.layout.track_of(*miner);
        let unmeasured = sheet.own.iter().flat_map(|own| &own.unmeasured).filter(|it| *it == miner);
        let tasks = u64::from(task.batch_size) - unmeasured.count() as u64;
        if tasks == 0 || is_void(&step.now, sheet, track) {
            return (*miner, old.get(miner).copied().unwrap_or(0));
        }
        let lines = sheet.own.iter().flat_map(|own| &own.lines);
        let sum = lines.filter_map(|line| line.get(miner)).sum::<i64>() as u64;
        let service = match sheet.service.get(miner) {
            Some(service) if has_service => *service,
            _ => 250,
        };
        let mut score = sum * 4_000 / tasks * u64::from(service) / 250;
        let mut old = old.get(miner).copied().unwrap_or(0);
        if let Some(own) = sheet.own.as_ref().filter(|own| own.tags.contains_key(miner)) {
            let first = own.lines.iter().map_while(|line| line.get(miner));
            let first: Vec<u64> =
                first.map(|score| *score as u64 * 16 * u64::from(service)).collect();
            score = score.max(super::owed::score(step, uid, *miner, &first, old));
        }
        if step.now.layout.leader(track) == Some(*miner) {
            old = outages::note(step, track, uid, sheet.reset, old, score);
        }
        (*miner, fold(old, score, task.alpha))
    };
    let averages: ByUid = miners.iter().map(average).filter(|(_, average)| *average > 0).collect();
    let largest =
        if step.now.extensions().rules >= 4 { averages.values().copied().max() } else { None };
    let unit = largest.unwrap_or(BILLION);
    let least = 1_000 * u64::from(step.now.layout.least_score(0));
    let paid = averages.iter().filter(|(_, average)| **average >= least);
    let scaled = paid.map(|(miner, value)| (*miner, value * BILLION / unit)).collect();
    let weights = if step.now.layout.has_tracks() {
        step.now.layout.weights(&averages, task.score_power)
    } else {
        weights(&scaled, task.score_power, step.now.rules.max_weights_limit.into())
    };
    step.now.records.entry(uid).or_default().averages = averages;
    weights
}

/// Returns whether a sheet's round has no score for any miner that is still on a track.
pub(super) fn is_void(view: &View, sheet: &Revealed, track: u32) -> bool {
    if !view.layout.has_tracks() {
        return false;
    }
    let Some(own) = &sheet.own else { return false };
    let mut scored = own.lines.iter().flat_map(Line::keys);
    !scored.any(|miner| view.is_on(track, *miner) && view.is_known_in(sheet.epoch, *miner))
}

/// Folds a score in millionths into a moving average in billionths.
pub(super) fn fold(average: u64, score: u64, alpha: u32) -> u64 {
    let alpha = u64::from(alpha);
    (average * (MILLION - alpha) / MILLION + alpha * score / 1_000).min(BILLION)
}

/// Derives weights from score averages (`docs/spec/tasks.md`, "Weights", steps 1 to 3).
pub(in crate::checkers) fn weights(averages: &ByUid, power: u32, limit: u64) -> ByUid {
    let raised = |average: u64| (1..power).fold(average, |value, _| value * average / BILLION);
    let mut values: ByUid =
        averages.iter().map(|(uid, average)| (*uid, raised(*average))).collect();
    values.retain(|_, value| *value > 0);
    let largest = |values: &ByUid| values.values().copied().max().unwrap_or(0);
    let is_within = (0..64).any(|_| {
        let share = values.values().sum::<u64>() * limit / WHOLE;
        let is_within = largest(&values) <= share;
        values.values_mut().for_each(|value| *value = share.clamp(1, *value));
        is_within
    });
    if !is_within {
        values.values_mut().for_each(|value| *value = 1);
    }
    let largest = largest(&values);
    values.values_mut().for_each(|value| *value = (*value * WHOLE + largest / 2) / largest);
    values.retain(|_, value| *value > 0);
    values
}

/// Compares the weights derived from each sheet, or with tracks all weights, with the stored ones.
/// Skips the uids that a later step changed.
pub(super) fn check_weights(step: &Step<'_>) -> Check {
    // Plain weights and a change of role set `seed_epoch` to this epoch.
    let is_settled =
        |uid: &u32| step.stays(*uid) && step.after.participants[uid].seed_epoch < step.epoch;
    let mut validators: Vec<u32> = step.revealed.iter().map(|(uid, _)| *uid).collect();
    if step.now.layout.has_tracks() {
        validators.extend(step.now.weights.keys());
    }
    validators.iter().filter(|uid| is_settled(uid)).try_for_each(|uid| {
        let [expected, stored] = [&step.now, step.after].map(|view| {
            let mut weights = view.weights.get(uid).cloned().unwrap_or_default();
            weights.retain(|miner, _| is_settled(miner));
            weights
        });
        require(expected == stored, || {
            format!("uid {uid} has weights {stored:?}, not {expected:?}")
        })
    })
}
