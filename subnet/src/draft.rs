//! Builds certified epochs without agreement, for tests and test tools that have the members' keys.

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::{ExecuteError, State, execute};
use ganglion_types::{Certificate, Cut, EpochBundle, Item, ItemId, Round, Vote, VoteType};

use crate::Commit;

/// The inputs of an epoch.
#[derive(Clone, Debug)]
pub struct Draft {
    /// The cut's time, in Unix milliseconds.
    pub time: u64,
    /// The items, in any order.
    pub items: Vec<Item>,
    /// The inclusion lists that the cut cites, in ascending order.
    pub lists: Vec<ItemId>,
    /// The round of the certificate.
    pub round: Round,
}

impl Draft {
    /// Returns an epoch that cites no lists and is decided in round 0.
    #[must_use]
    pub const fn new(time: u64, items: Vec<Item>) -> Self {
        Self { time, items, lists: Vec::new(), round: Round::new(0) }
    }

    /// Executes the epoch after `state`, and certifies it with all of `keys`.
    ///
    /// # Errors
    /// If the ledger refuses the items or the time.
    pub fn certify<'a>(
        self,
        state: &State,
        keys: impl IntoIterator<Item = &'a SigningKey>,
    ) -> Result<Commit, ExecuteError> {
        let Self { time, mut items, lists, round } = self;
        items.sort_by_key(Item::id);
        let executed = execute(state, time, &items)?;

        let cut = Cut {
            subnet: *state.subnet(),
            epoch: state.next_epoch(),
            prev: state.head(),
            lists,
            items: items.iter().map(Item::id).collect(),
            time,
            registry: executed.state().registry_digest(),
            result_root: executed.roots.result_root,
            state_root: executed.roots.state_root,
            next_committee_root: executed.roots.next_committee_root,
        };
        let id = cut.id();
        let certificate = sign_certificate(&cut, round, VoteType::Precommit, keys);
        let bundle = EpochBundle { cut, certificate, items };

        let result = executed.result.clone();
        let receipts = executed.receipts.clone();
        let weights = executed.weights.clone();
        let next = executed.into_state(id);
        let rows = next.changed_rows(state);
        Ok(Commit { bundle, id, rows, result, receipts, weights, state: Arc::new(next) })
    }
}

/// Returns the votes of `keys` for a cut. Only precommits make a valid certificate.
pub fn sign_certificate<'a>(
    cut: &Cut,
    round: Round,
    kind: VoteType,
    keys: impl IntoIterator<Item = &'a SigningKey>,
) -> Certificate {
    let id = cut.id();
    let mut signatures = Vec::new();
    for key in keys {
        let vote = Vote::sign(&cut.subnet, kind, cut.epoch, round, Some(id), key);
        signatures.push((vote.signer, vote.signature));
    }
    signatures.sort_unstable();
    Certificate { epoch: cut.epoch, round, cut: id, signatures }
}
