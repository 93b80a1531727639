//! Builds a validator's response to a miner's request for its own scores.

use ganglion_consensus::ledger::State;
use ganglion_types::{Epoch, Hotkey, Role, proto};

use super::Round;
use super::cause::is_competition;
use crate::status::view::View;

/// Maximum number of rounds in one response.
pub(super) const ROWS_MAX: usize = 4;
/// Number of recent rounds for which a validator keeps score reasons. The two newest are not
/// revealed yet.
pub(super) const ROUNDS_WITH_REASONS: usize = 8;
/// Maximum number of requests served per miner and epoch. An honest node sends one.
const REQUESTS_MAX: u8 = 4;

/// Returns the scores of `miner` in the revealed rounds from `from_epoch` on, or `None` if it
/// exceeds its rate limit.
///
/// The caller must have authenticated `miner`. Rounds in which it was not a miner are omitted.
pub fn rows_for(view: &View, miner: &Hotkey, from_epoch: u64) -> Option<Vec<proto::ScoreRow>> {
    let state = view.state();
    let is_revealed = revealed_epochs(view);
    // A competition's tasks stay secret, and its miners get submission reports instead.
    if state.uid_of(miner).is_none() || is_competition(view) {
        return Some(Vec::new());
    }
    let mut rounds = view.rounds().rounds();
    if let Some(running) = rounds.back_mut() {
        let requests = running.requests.entry(*miner).or_default();
        if *requests == REQUESTS_MAX {
            return None;
        }
        *requests += 1;
    }
    let kept = rounds.iter().rev().take(ROUNDS_WITH_REASONS);
    let revealed =
        kept.filter(|round| round.epoch().get() >= from_epoch && is_revealed(round.epoch()));
    Some(revealed.filter_map(|round| row(round, miner)).take(ROWS_MAX).collect())
}

/// Returns a test of whether this validator's scores of an epoch can no longer help a weight copier.
pub fn revealed_epochs(view: &View) -> impl Fn(Epoch) -> bool + use<> {
    let (state, own) = view.read(|now| (now.state.clone(), now.uid()));
    move |epoch| {
        let is_sealed = state.commits().any(|(key, _)| Some(key.uid) == own && key.epoch == epoch);
        is_past_reveal(&state, epoch) && !is_sealed
    }
}

/// Returns whether an epoch's weights and marks were due to be revealed, which happens in the next
/// epoch's cut.
pub(super) fn is_past_reveal(state: &State, epoch: Epoch) -> bool {
    epoch < state.epoch()
}

#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "scores are 0 to 1")]
fn row(round: &Round, miner: &Hotkey) -> Option<proto::ScoreRow> {
    let tasks = round.validated.tasks;
    if round.role != Some(Role::Validator) || tasks == 0 {
        return None;
    }
    let outcome = round.miners.get(miner)?;

    // Answers that make the scorer fail count as 0, even if the round then has no scores at all.
    let score = outcome.score.or(round.unscorable.contains(miner).then_some(0.0));
    let mut row = proto::ScoreRow { epoch: round.epoch().get(), ..proto::ScoreRow::default() };
    if let Some(score) = score {
        row.mean = (score * 1e6).round() as u32;
        row.tasks = tasks;
    }

    let reason = |text: &str, count| proto::ScoreReason { text: text.into(), count };
    let reasons = round.reasons.get(miner).into_iter().flatten();
    row.reasons = reasons.map(|stored| reason(&stored.text, stored.count)).collect();
    if score.is_none() && row.reasons.is_empty() {
        let text = if round.is_weighed {
            "the scorer gave no score yet, and may judge the answers later"
        } else {
            "this validator's round was void, and changed no average"
        };
        row.reasons.push(reason(text, tasks));
    }
    Some(row)
}
