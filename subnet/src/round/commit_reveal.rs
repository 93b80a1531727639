//! Commit-reveal: a validator commits to its weight vector in one epoch and reveals it in the next.
//!
//! ```text
//! epoch e:    weights ► saved on disk ► WeightCommit ──► Cut(e)
//! epoch e+1:                            certificate of e stored ► WeightReveal ──► Cut(e+1)
//! ```
//!
//! A validator that copies revealed weights is one epoch late. The weights are durable before the
//! commit is sent, so a validator can still reveal them after a restart.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{CommitKey, admissible};
use ganglion_types::inject;
use ganglion_types::weights::{self, CommitScope};
use ganglion_types::{
    Body, Canonical as _, Digest, Epoch, Sheet, WeightCommit, WeightReveal, limits,
};

use super::RoundEnv;
use crate::behaviour::{contradict_weights, withholds};
use crate::effect::Effect;
use crate::input::Channel;

/// The key of the local value that stores the committed weight vectors.
pub const LOCAL_SEALED: &str = "sealed";

/// Number of committed weight vectors kept: more than the epochs by which a reveal may be late.
const SEALED: usize = 8;

/// The prepared reveals of this validator's weight commits, by the epoch of the commit. At most
/// eight are kept.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SealedRows {
    rows: BTreeMap<Epoch, WeightReveal>,
}

impl SealedRows {
    fn seal(&mut self, row: WeightReveal) {
        self.rows.insert(row.epoch, row);
        while self.rows.len() > SEALED {
            self.rows.pop_first();
        }
    }

    /// Returns whether the reveal for this epoch's commit is stored.
    #[must_use]
    pub fn contains(&self, epoch: Epoch) -> bool {
        self.rows.contains_key(&epoch)
    }

    /// Encodes the reveals for the store: each as its length (u32 BE), followed by its canonical
    /// bytes.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        for row in self.rows.values() {
            let row = row.to_bytes();
            let length = u32::try_from(row.len()).unwrap_or(u32::MAX);
            bytes.extend_from_slice(&length.to_be_bytes());
            bytes.extend_from_slice(&row);
        }
        bytes
    }

    /// Decodes the output of [`SealedRows::to_bytes`]. Returns `None` if the bytes are malformed.
    #[must_use]
    pub fn from_bytes(mut bytes: &[u8]) -> Option<Self> {
        let mut sealed = Self::default();
        while let Some((length, rest)) = bytes.split_first_chunk::<4>() {
            let length = usize::try_from(u32::from_be_bytes(*length)).ok()?;
            let (row, rest) = rest.split_at_checked(length)?;
            sealed.seal(WeightReveal::from_bytes(row, limits::ITEM_BYTES).ok()?);
            bytes = rest;
        }
        bytes.is_empty().then_some(sealed)
    }

    /// Persists the reveal of a weight vector or an encoded sheet, and publishes the commit to it.
    /// `flag` is set in the sequence numbers of both.
    pub(super) fn commit_to(
        &mut self,
        env: &mut RoundEnv<'_>,
        entries: Vec<(u16, u16)>,
        task_preimage: Digest,
        sheet: Option<Vec<u8>>,
        flag: u64,
    ) {
        let (Some(key), Some(signer)) = (env.ctx.key().cloned(), env.ctx.me()) else { return };
        let epoch = env.ctx.closing();
        let seq = env.ctx.next_seq() | flag;
        let scope = CommitScope { epoch, mechid: 0 };
        let reveal = WeightReveal {
            signer,
            mechid: scope.mechid,
            epoch,
            // The reveal's sequence number directly follows the commit's and is fixed now, so that
            // both items are identical whenever they are recreated.
            seq: env.ctx.next_seq() | flag,
            committer: signer,
            entries,
            score_root: sheet
                .as_deref()
                .map_or_else(|| weights::score_root(env.round.scored.clone()), Sheet::root),
            salt: weights::salt(&key, &env.ctx.subnet(), scope, seq),
            task_preimage,
            sheet: sheet.unwrap_or_default(),
        };
        inject!(Bug::ShownEarly, env.publish(Channel::Weights, Body::WeightReveal(reveal.clone())));

        // Sheets are large, so those that a cut has revealed are not written again.
        let state = env.ctx.state();
        let uid = state.uid_of(&signer);
        self.rows.retain(|epoch, row| {
            let key = uid.map(|uid| CommitKey { uid, mechid: scope.mechid, epoch: *epoch });
            row.sheet.is_empty() || key.is_some_and(|key| state.commit(&key).is_some())
        });
        self.seal(reveal);

        // Persist before sending the commit: a lost weight vector could never be revealed.
        let value = self.to_bytes();
        env.ctx.send(Effect::SaveLocal { key: LOCAL_SEALED, value });
        self.commit_again(env);
    }

    /// Publishes the commit for the stored reveal of the epoch being closed, and returns whether
    /// there is one. After a restart this repeats the earlier commit: the cut may include only that
    /// one, and then no other weight vector could be revealed.
    pub(super) fn commit_again(&self, env: &mut RoundEnv<'_>) -> bool {
        let Some(signer) = env.ctx.me() else { return false };
        let epoch = env.ctx.closing();
        let row = self.rows.get(&epoch).filter(|row| row.committer == signer);
        let Some(row) = row else { return false };
        // The commit has the sequence number just before its reveal's.
        let seq = row.seq.saturating_sub(1);
        let commitment = row.commitment(&env.ctx.subnet());
        let commit = WeightCommit { signer, mechid: row.mechid, epoch, seq, commitment };
        if let Some(item) = env.publish(Channel::Weights, Body::WeightCommit(commit)) {
            contradict_weights(env.ctx, &item);
            env.pool_own(item, "own weight commit");
        }
        true
    }

    /// Reveals every commit that a certified cut includes and that is still unrevealed. Only
    /// certified state is consulted, so nothing is revealed early. This is safe even while the node
    /// may not vote, because a reveal is the same item each time.
    pub(super) fn reveal_weights(&self, env: &mut RoundEnv<'_>) {
        if withholds(env.ctx) {
            return;
        }
        let Some(signer) = env.ctx.me() else { return };
        let sealed: Vec<WeightReveal> = self.rows.values().cloned().collect();
        for row in sealed {
            let reveal = Body::WeightReveal(WeightReveal { signer, ..row });
            let Some(item) = env.ctx.signed(reveal) else { return };
            if admissible(env.ctx.state(), &item).is_ok() {
                env.ctx.send(Effect::Publish(Channel::Weights, item.to_bytes()));
                env.pool.insert(item);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::Hotkey;

    use super::*;

    fn row(epoch: u64) -> WeightReveal {
        WeightReveal {
            signer: Hotkey::new([1; 32]),
            mechid: 0,
            epoch: Epoch::new(epoch),
            seq: 9,
            committer: Hotkey::new([1; 32]),
            entries: vec![(0, 65_535), (7, 3)],
            score_root: Digest::new([2; 32]),
            salt: Digest::new([3; 32]),
            task_preimage: Digest::new([4; 32]),
            sheet: Vec::new(),
        }
    }

    #[test]
    fn committed_weights_round_trip_and_a_wrong_length_is_refused() {
        let mut sealed = SealedRows::default();
        [4, 5].into_iter().for_each(|epoch| sealed.seal(row(epoch)));
        assert_eq!(SealedRows::from_bytes(&sealed.to_bytes()), Some(sealed.clone()));
        assert_eq!(SealedRows::from_bytes(&[]), Some(SealedRows::default()));
        let bytes = sealed.to_bytes();
        assert_eq!(SealedRows::from_bytes(&bytes[..bytes.len() - 1]), None);
        assert_eq!(SealedRows::from_bytes(&[bytes, vec![0]].concat()), None);
    }

    #[test]
    fn only_the_last_eight_epochs_are_kept() {
        let mut sealed = SealedRows::default();
        (1..=20).for_each(|epoch| sealed.seal(row(epoch)));
        let kept: Vec<u64> = sealed.rows.keys().map(|epoch| epoch.get()).collect();
        assert_eq!(kept, (13..=20).collect::<Vec<_>>());
    }
}
