//! The answers that a miner has committed to, stored so that it can reveal them after a restart.
//!
//! ```text
//! bytes = reveal time u64 ‖ the commit's sequence number u64 ‖ OutputBatch        big-endian
//! ```

use ganglion_types::{Body, Canonical as _, Digest, OutputBatch, OutputCommit, limits};

/// The key of the local value that stores a miner's last committed answers.
pub const LOCAL_ANSWERS: &str = "answers";

/// All that is needed to sign the same commit and the same answers again.
#[derive(Debug)]
pub(super) struct Committed {
    /// Unix time in milliseconds, because the monotonic clock does not outlast the process.
    pub(super) reveal_at: u64,
    pub(super) commit_seq: u64,
    pub(super) answers: OutputBatch,
}

impl Committed {
    pub(super) const fn commit(&self, root: Digest) -> Body {
        let OutputBatch { signer, mechid, epoch, round, .. } = self.answers;
        Body::OutputCommit(OutputCommit {
            signer,
            mechid,
            epoch,
            seq: self.commit_seq,
            round,
            root,
        })
    }

    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let head = [self.reveal_at, self.commit_seq].map(u64::to_be_bytes);
        [head.as_flattened(), &self.answers.to_bytes()].concat()
    }

    pub(super) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (reveal_at, rest) = bytes.split_first_chunk()?;
        let (commit_seq, answers) = rest.split_first_chunk()?;
        Some(Self {
            reveal_at: u64::from_be_bytes(*reveal_at),
            commit_seq: u64::from_be_bytes(*commit_seq),
            answers: OutputBatch::from_bytes(answers, limits::ITEM_BYTES).ok()?,
        })
    }
}
