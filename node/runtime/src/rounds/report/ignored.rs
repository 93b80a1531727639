//! Raises the notice `ignored`: paid miners answer other validators, but not this one.
//!
//! The validator then scores those miners 0 while the others do not, and Yuma cuts its dividends.
//!
//! A miner that is switched off or broken also sends nothing, and stays paid until its averages
//! have decayed. So each round needs evidence that the others do get answers. Rarely the miner
//! provides it, by sending answers that list only other validators. Otherwise it comes from the
//! ledger: the committee keeps its weight for the miner, while this validator's weight falls.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use ganglion_base::lock;
use ganglion_consensus::ledger::{EpochResult, State, TrackState};
use ganglion_subnet::Absence;
use ganglion_types::{Hotkey, Role, Uid};

use super::{Cause, Round};
use crate::driver::lag::LAGGING;
use crate::status::notices::Level;
use crate::status::view::View;

const IGNORED: &str = "ignored";

/// A miner is named once its rounds with evidence outnumber those without by this many, and until
/// as many without have followed. One odd round therefore neither raises nor clears the notice.
const EVIDENCE_ROUNDS: u8 = 4;
/// If no miner earned anything from any validator for this many rounds, all validators would have
/// stopped publishing new scores, and this node would have seen that. The first takes 8 epochs
/// (`docs/spec/tasks.md`, "Silence"), the second up to 6, and weights are revealed an epoch late.
const SILENCE_ROUNDS: u32 = 16;
/// The share of the miners' pay from which the notice appears. It stays down to half of that.
const PAY_MIN: f64 = 0.02;
/// Maximum number of miners in the notice's text.
const LISTED_MAX: usize = 8;

/// What the recent rounds say about one miner.
#[derive(Clone, Copy, Debug, Default)]
struct Suspicion {
    /// Consecutive rounds in which this validator got no answer from it.
    unanswered_rounds: u32,
    /// From 0 to [`EVIDENCE_ROUNDS`].
    evidence: u8,
    is_named: bool,
}

impl Suspicion {
    fn add_round(&mut self, has_evidence: bool) {
        if has_evidence {
            self.evidence = EVIDENCE_ROUNDS.min(self.evidence + 1);
            self.is_named |= self.evidence == EVIDENCE_ROUNDS;
        } else {
            self.evidence = self.evidence.saturating_sub(1);
            self.is_named &= self.evidence > 0;
        }
    }
}

/// The suspicions against the miners of the last round. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Suspicions(Arc<Mutex<BTreeMap<Hotkey, Suspicion>>>);

/// The certified state after a round, as far as the notice needs it.
pub(super) struct Ledger {
    state: Arc<State>,
    result: Arc<EpochResult>,
    /// The oldest result that the node has in memory, which is a few epochs before `result`.
    earlier: Arc<EpochResult>,
    /// The number of epochs between the two results.
    epochs: usize,
    own_uid: Uid,
    /// Whether validators with over half of the stake publish new scores. If not, the weights are
    /// old, and say nothing about who answers.
    is_scored: bool,
}

impl Ledger {
    /// Returns `None` if this node is not registered, or its subnet has no live rounds.
    pub(super) fn of(view: &View) -> Option<Self> {
        let scoring = view.condition().scoring;
        let is_scored = scoring.is_some_and(|it| it.scoring_rao.0 > it.total_rao.0 / 2);
        view.read(|now| {
            if !now.state.hyperparameters().extensions.has_live_rounds() {
                return None;
            }
            Some(Self {
                state: Arc::clone(&now.state),
                result: now.result.clone()?,
                earlier: Arc::clone(&now.recent.values().next()?.1),
                epochs: now.recent.len() - 1,
                own_uid: now.uid()?,
                is_scored,
            })
        })
    }

    /// Returns whether other validators evidently get answers from a miner that sent none here.
    fn answers_others(&self, round: &Round, miner: &Hotkey, unanswered_rounds: u32) -> bool {
        let absence = round.unanswered.get(miner).copied().flatten();
        if absence == Some(Absence::NotAnswered) {
            return true;
        }
        let Some(uid) = self.state.uid_of(miner) else { return false };
        if !self.is_scored {
            return false;
        }

        let peers = self.answering_peers(round, uid);
        if consensus(&self.result, &peers) == 0.0 {
            // There is nobody to compare it with, as when all miners ignore this validator.
            return absence != Some(Absence::NoCommit) && unanswered_rounds >= SILENCE_ROUNDS;
        }
        self.keeps_its_weight(uid, &peers)
    }

    /// Returns the miners on the track of `uid` that gave this validator useful answers.
    fn answering_peers(&self, round: &Round, uid: Uid) -> Vec<Uid> {
        let track = TrackState::of_miner(&self.state, uid);
        let useful = round.miners.values().filter(|it| it.answered > 0 && it.score != Some(0.0));
        useful.map(|it| Uid::new(it.uid)).filter(|peer| track.contains(*peer)).collect()
    }

    /// Returns whether the committee keeps its weight for a miner that this validator has marked
    /// down. Weights are only proportions, so each is taken relative to those of `peers`.
    fn keeps_its_weight(&self, uid: Uid, peers: &[Uid]) -> bool {
        let own = |uids: &[Uid]| -> f64 {
            let entries = self.state.weights(self.own_uid).iter();
            let entries = entries.filter(|(uid, _)| uids.contains(&Uid::new(*uid)));
            entries.map(|(_, weight)| f64::from(*weight)).sum()
        };
        let committee = |result| consensus(result, &[uid]) / consensus(result, peers);

        // A miner that answers nobody loses weight at every validator alike.
        let is_disputed = committee(&self.result) > 2.0 * own(&[uid]) / own(peers);

        // A new validator has never given such a miner any weight, so the committee's must also
        // have fallen less than half as fast as scores of 0 would make it.
        let task = &self.state.manifest().task;
        let kept_per_epoch = (1.0 - f64::from(task.alpha) / 1e6).powf(task.score_power.into());
        let least_kept = kept_per_epoch.powf(self.epochs as f64 / 2.0);
        let is_steady = committee(&self.result) > committee(&self.earlier) * least_kept;

        is_disputed && is_steady
    }

    /// Returns each paid miner's uid and share of the miners' pay.
    fn shares_of_pay(&self) -> BTreeMap<Hotkey, (Uid, f64)> {
        let miners = self.state.participants().filter(|(_, it)| it.role == Role::Miner);
        let paid: Vec<_> = miners.filter(|(_, miner)| !miner.emission.is_zero()).collect();
        let total: f64 = paid.iter().map(|(_, miner)| miner.emission.get() as f64).sum();
        let shares = paid.into_iter();
        shares.map(|(uid, it)| (it.hotkey, (uid, it.emission.get() as f64 / total))).collect()
    }
}

/// Returns the sum of the consensus weights of some uids.
fn consensus(result: &EpochResult, uids: &[Uid]) -> f64 {
    uids.iter().filter_map(|uid| result.row(*uid)).map(|row| f64::from(row.consensus)).sum()
}

/// Returns whether this node has already named a fault of its own that explains missing answers.
fn is_own_fault(view: &View, round: &Round) -> bool {
    round.lag.is_some()
        || view.notices().is_set(LAGGING)
        || round.causes().any(|cause| matches!(cause, Cause::Storage | Cause::NoTasks))
}

/// Adds a finished round to the suspicions, and sets or clears the notice.
pub(super) fn update_notice(view: &View, ledger: Option<&Ledger>, round: &Round) {
    let mut suspicions = lock(&view.suspicions.0);
    let before = std::mem::take(&mut *suspicions);
    let Some(ledger) = ledger else { return view.notices().clear(IGNORED) };

    let is_own_fault = is_own_fault(view, round);
    for miner in round.miners.keys() {
        let mut suspicion = before.get(miner).copied().unwrap_or_default();
        if round.unanswered.contains_key(miner) && !is_own_fault {
            suspicion.unanswered_rounds = suspicion.unanswered_rounds.saturating_add(1);
            suspicion.add_round(ledger.answers_others(round, miner, suspicion.unanswered_rounds));
        } else {
            // A round that this validator could not judge does not end a run of silence.
            if round.miners[miner].answered > 0 {
                suspicion.unanswered_rounds = 0;
            }
            suspicion.add_round(false);
        }
        suspicions.insert(*miner, suspicion);
    }

    let shares = ledger.shares_of_pay();
    let named = suspicions.iter().filter(|(_, suspicion)| suspicion.is_named);
    let named: Vec<_> = named.filter_map(|(miner, _)| shares.get(miner).copied()).collect();
    let total: f64 = named.iter().map(|(_, share)| share).sum();
    let least = if view.notices().is_set(IGNORED) { PAY_MIN / 2.0 } else { PAY_MIN };
    view.notices().update(IGNORED, (total >= least).then(|| (Level::Warning, text(named, total))));
}

fn text(mut miners: Vec<(Uid, f64)>, total: f64) -> String {
    miners.sort_by_key(|(uid, share)| (Reverse((share * 1e6) as u64), *uid));
    let listed = miners.iter().take(LISTED_MAX);
    let mut listed: Vec<_> =
        listed.map(|(uid, share)| format!("uid {uid} ({:.1} %)", share * 100.0)).collect();
    if miners.len() > LISTED_MAX {
        listed.push(format!("and {} more", miners.len() - LISTED_MAX));
    }
    format!(
        "Miners with {:.1} % of the miners' pay answer other validators, but not this one: {}. It \
         scores them 0, so it loses the part of its dividends that comes from them. See their rows \
         in `ganglion rounds`, and check that this node can reach them and that make_task leaves \
         them enough time. If so, they may refuse it on purpose: tell the other validators.",
        total * 100.0,
        listed.join(", ")
    )
}
