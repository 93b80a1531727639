//! Raises the notice `not_scoring` about validators that vote but do not score. They keep their
//! seats, but the leader can change only while most of the stake scores.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use ganglion_api::condition::Presence;
use ganglion_consensus::internal::RoundScores;
use ganglion_consensus::ledger::State;
use ganglion_types::marking::Sheet;
use ganglion_types::weights::score_root;
use ganglion_types::{Body, Hotkey, Item, Role};

use super::LISTED_MAX;
use crate::notices::Level;

/// Number of epochs without a new evaluation after which a validator is reported.
const IDLE_EPOCHS: u64 = 6;

/// For each committee member, the number of consecutive cuts without a new evaluation from it.
#[derive(Debug, Default)]
pub(super) struct Idleness(BTreeMap<Hotkey, u64>);

/// Returns the signer of `item` if the ledger counts its weights as a new evaluation.
fn evaluator(item: &Item, state: &State) -> Option<Hotkey> {
    let is_marking = state.hyperparameters().active_marking().is_some();
    match item.body() {
        Body::Weights(weights) => Some(weights.signer),
        Body::WeightReveal(reveal) if RoundScores::are_revealed(state) => {
            (!reveal.sheet.is_empty()).then_some(reveal.signer)
        }
        Body::WeightReveal(reveal) if !is_marking => {
            (reveal.score_root != score_root(Vec::new())).then_some(reveal.signer)
        }
        Body::WeightReveal(reveal) => {
            Sheet::decode(&reveal.sheet).unwrap_or_default().own.map(|_| reveal.signer)
        }
        _ => None,
    }
}

impl Idleness {
    /// Updates the counts for a cut with these items, which produced `state`.
    pub(super) fn count(&mut self, state: &State, items: &[Item]) {
        let rules = &state.hyperparameters().extensions;
        let has_work = match rules.competition {
            Some(_) => !state.contestants().is_empty(),
            None => state.participants().any(|(_, participant)| participant.role == Role::Miner),
        };
        if rules.leader_rule().is_none() || !has_work {
            return self.0.clear();
        }
        let scored: BTreeSet<_> = items.iter().filter_map(|item| evaluator(item, state)).collect();
        let members = state.participants().filter(|(_, participant)| participant.is_member());
        let idle =
            members.map(|(_, member)| member.hotkey).filter(|hotkey| !scored.contains(hotkey));
        self.0 = idle.map(|hotkey| (hotkey, self.0.get(&hotkey).unwrap_or(&0) + 1)).collect();
    }

    /// Returns the notice that lists the members that are online but not scoring, if any.
    pub(super) fn notice(&self, state: &State, presence: &Presence) -> Option<(Level, String)> {
        let rules = state.hyperparameters();
        let epochs = match rules.extensions.external_weights {
            true => rules.activity_cutoff,
            false => IDLE_EPOCHS,
        };
        let idle = state.participants().filter(|(uid, member)| {
            self.0.get(&member.hotkey).is_some_and(|idle| *idle >= epochs)
                && presence.missing.iter().all(|missing| missing.uid != uid.get())
        });
        let mut idle: Vec<_> = idle
            .map(|(uid, member)| (uid, member.hotkey, u128::from(member.stake.get())))
            .collect();
        idle.sort_by_key(|(.., stake)| Reverse(*stake));
        let total = u128::from(state.committee_stake().get()).max(1);
        let percent = idle.iter().map(|(.., stake)| stake).sum::<u128>() * 100 / total;
        let named =
            idle.iter().take(LISTED_MAX).map(|(uid, hotkey, _)| format!("uid {uid} ({hotkey})"));
        let more =
            (idle.len() > LISTED_MAX).then(|| format!("and {} more", idle.len() - LISTED_MAX));
        let named = named.chain(more).reduce(|all, name| format!("{all}, {name}"))?;
        let text = format!(
            "Validators with {percent} % of the stake vote, but have scored nothing for {epochs} \
             epochs: {named}. The leader can change only while over half of the stake scores; ask \
             their operators to run `ganglion rounds`."
        );
        Some((if percent >= 50 { Level::Warning } else { Level::Info }, text))
    }
}
