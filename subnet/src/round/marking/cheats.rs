//! The [`Behaviour`]s that cheat on a sheet. They replace real scores, so they measure what a cheat
//! earns, and not the work that it saves.

use std::collections::BTreeMap;

use ganglion_types::marking::{NO_SCORE, TOP_SCORE, quantize};
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Digest, Uid};

use super::scored::ScoredBatch;
use crate::behaviour::Behaviour;
use crate::context::Context;
use crate::input::Response;
use crate::round::scoring::{AnswerOutcome, EqualAnswers, RoundResult};

impl ScoredBatch {
    /// Replaces each score, given its task and miner.
    fn replace(&mut self, new: impl Fn(usize, Uid, u8) -> u8) {
        for (miner, (_, scores)) in &mut self.columns {
            let each = self.tasks.iter().zip(scores).filter(|(_, score)| **score != NO_SCORE);
            each.for_each(|(task, score)| *score = new(*task, *miner, *score));
        }
    }

    /// Replaces the scores as a ring member does: with scores of 0 or 1 whose means are the
    /// published ones. All ring members derive the same scores from the seed.
    fn invent(&mut self, published: &BTreeMap<Uid, u8>) {
        let seed = self.seed;
        self.replace(|task, miner, _| {
            let task = u64::try_from(task).unwrap_or(0).to_be_bytes();
            let draw = tagged_hash("ring", &[seed.as_bytes(), &task, &miner.get().to_be_bytes()]);
            let [draw, ..] = *draw.as_bytes();
            if published.get(&miner).is_some_and(|mean| draw < *mean) { TOP_SCORE } else { 0 }
        });
    }
}

/// If this node is a majority voter, returns scores of 1 for the most common answer to each
/// task and 0 for any other.
pub(super) fn majority_scores(
    ctx: &Context,
    responses: &[Response],
    real: &RoundResult,
) -> Option<RoundResult> {
    if ctx.behaviour() != Behaviour::MajorityVoter {
        return None;
    }
    let mut majority: BTreeMap<usize, (i64, Digest)> = BTreeMap::new();
    for (task, answer, count) in EqualAnswers::among(responses).counts() {
        let best = majority.entry(task).or_insert((count, answer));
        *best = (*best).max((count, answer));
    }

    let mut voted = RoundResult::default();
    for response in responses {
        let Some(real) = real.outcomes(&response.hotkey) else { continue };
        let each = response.outputs.iter().zip(real).enumerate().map(|(task, (output, real))| {
            let wins = majority.get(&task).is_some_and(|best| best.1 == output.digest());
            let vote = AnswerOutcome::Scored(if wins { 1_000_000 } else { 0 });
            if real.score().is_some() { vote } else { *real }
        });
        voted.insert(response.hotkey, each.collect());
    }
    Some(voted)
}

/// Falsifies the validator's scores and marks according to its configured behaviour.
pub(super) fn falsify(
    ctx: &Context,
    own: Option<&mut ScoredBatch>,
    marks: &mut Vec<(Uid, ScoredBatch)>,
) {
    if ctx.behaviour() == Behaviour::Honest {
        return;
    }

    let published = published_scores(ctx);
    let guess = |_, miner, _| published.get(&miner).copied().unwrap_or(0);
    let marked = marks.iter_mut().map(|(_, batch)| batch);
    match ctx.behaviour() {
        Behaviour::Copier => own.into_iter().chain(marked).for_each(|batch| batch.replace(guess)),
        Behaviour::MarkGuesser => marked.for_each(|batch| batch.replace(guess)),
        Behaviour::HalfScorer => {
            let Some(batch) = own else { return };
            let half = batch.tasks.len() / 2;
            batch.replace(
                |task, miner, real| if task < half { real } else { guess(task, miner, real) },
            );
        }
        Behaviour::Ring => own.into_iter().chain(marked).for_each(|batch| batch.invent(&published)),
        // In alternate epochs, the framer omits its marks of the victim to lower the victim's
        // coverage, and inverts them to lower its agreement.
        Behaviour::Framer { victim } if ctx.closing().get().is_multiple_of(2) => {
            marks.retain(|(author, _)| *author != victim);
        }
        Behaviour::Framer { victim } => {
            for (_, batch) in marks.iter_mut().filter(|(author, _)| *author == victim) {
                batch.replace(|_, _, real| TOP_SCORE.saturating_sub(real));
            }
        }
        _ => {}
    }
}

/// For each miner, the median of the validators' averages in the ledger.
fn published_scores(ctx: &Context) -> BTreeMap<Uid, u8> {
    let records = ctx.state().participants().filter_map(|(uid, _)| ctx.state().marking_record(uid));
    let mut all: BTreeMap<Uid, Vec<u32>> = BTreeMap::new();
    for (miner, average) in records.flat_map(|record| &record.averages) {
        all.entry(*miner).or_default().push(*average);
    }
    let medians = all.into_iter().filter_map(|(miner, mut averages)| {
        averages.sort_unstable();
        Some((miner, quantize((averages.get(averages.len() / 2)? / 1_000).into())))
    });
    medians.collect()
}
