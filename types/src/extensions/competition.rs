//! The table `[competition]`: how submissions are tried, and the limits within which they run.

use crate::codec::{self, Canonical, DecodeError};
use crate::parameters::declared_default;
use crate::proto;

/// The parameters of a competition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Competition {
    /// Maximum size of a packed submission in bytes.
    pub max_bytes: u64,
    /// Number of challengers whose turns fit into one epoch beside the leader's. Before
    /// `rules = 6`, no more are on trial at the same time.
    pub trials: u16,
    /// Number of epochs that validators have to fetch a submission before its trial.
    pub fetch_epochs: u16,
    /// Proof-of-work difficulty, in expected hashes, of a submission to an empty queue.
    pub work: u64,
    /// Time limit for one submission to load and to answer all tasks of a round, in milliseconds.
    pub time_limit_ms: u64,
    /// Memory limit of a running submission in bytes.
    pub memory_bytes: u64,
    /// Maximum number of processes and threads of a running submission.
    pub processes: u16,
    /// Maximum total size of a running submission's temporary files in bytes.
    pub scratch_bytes: u64,
    /// Processor cores that a running submission sees and can use; 0 for no limit.
    pub cores: u16,
    /// Time limit for loading a submission, in milliseconds; with 0, loading counts towards
    /// [`Self::time_limit_ms`].
    pub load_time_ms: u64,
    /// Whether submissions may stay loaded between rounds.
    pub keep_loaded: bool,
    /// Maximum number of actions in an episode; with 0, a task has one answer and no episode.
    pub max_steps: u32,
    /// Time limit of the environment for one submission's episodes in a round, in milliseconds.
    pub environment_time_ms: u64,
    /// Epochs for which a submission must lead before it is public. Before `rules = 6`, 0 makes
    /// all submissions public.
    pub private_epochs: u32,
    /// Most rounds of a heat; with 0, it follows from `payout.hold`.
    pub longest_heat: u16,
    /// Number of distinct tasks in a fixed test set; 0 if tasks are always fresh.
    pub test_size: u32,
    /// The free GPU memory that a submission gets, in bytes; with 0, it gets no GPU.
    pub gpu_memory_bytes: u64,
}

impl Competition {
    /// The values of omitted fields. The subnet id covers them, so they never change.
    pub const DEFAULT: Self = Self {
        max_bytes: declared_default!("competition.max_bytes"),
        trials: declared_default!("competition.trials"),
        fetch_epochs: declared_default!("competition.fetch_epochs"),
        work: declared_default!("competition.work"),
        time_limit_ms: declared_default!("competition.time_limit"),
        memory_bytes: declared_default!("competition.memory"),
        processes: declared_default!("competition.processes"),
        scratch_bytes: declared_default!("competition.scratch"),
        cores: declared_default!("competition.cores"),
        load_time_ms: declared_default!("competition.load_time"),
        keep_loaded: false,
        max_steps: declared_default!("competition.max_steps"),
        environment_time_ms: declared_default!("competition.environment_time"),
        private_epochs: declared_default!("competition.private_epochs"),
        longest_heat: declared_default!("competition.longest_heat"),
        test_size: declared_default!("competition.test_size"),
        gpu_memory_bytes: declared_default!("competition.gpu_memory"),
    };

    /// The upper bound of [`Self::max_bytes`].
    pub const BYTES_MAX: u64 = 16 << 30;

    /// The upper bound of [`Self::trials`].
    pub const TRIALS_MAX: u16 = 8;

    /// The time that an epoch allows for one check of a GPU, in milliseconds.
    pub const GPU_CHECK_MS: u64 = 3_000;

    /// The time for the checks of the GPU before and after one turn, in milliseconds.
    #[must_use]
    pub const fn gpu_checks_ms(&self) -> u64 {
        if self.gpu_memory_bytes > 0 { 2 * Self::GPU_CHECK_MS } else { 0 }
    }

    /// The proof-of-work difficulty, in expected hashes, of a submission while `queued` others are
    /// queued or on trial.
    #[must_use]
    pub fn difficulty(&self, queued: usize) -> u64 {
        let factor = u128::try_from(queued).unwrap_or(u128::MAX).saturating_add(4);
        let work = u128::from(self.work).saturating_mul(factor).saturating_mul(factor) / 16;
        u64::try_from(work).unwrap_or(u64::MAX)
    }

    /// The total time, in milliseconds, that the leader and all trials may take in one round.
    /// With [`Self::keep_loaded`] it includes two loads: a new challenger's and the leader's.
    #[must_use]
    pub fn round_ms(&self) -> u64 {
        let turns = u64::from(self.trials).saturating_add(1);
        let loading = self.load_time_ms.saturating_mul(if self.keep_loaded { 2 } else { turns });
        let turn = self.time_limit_ms.saturating_add(self.environment_time_ms);
        let turn = turn.saturating_add(self.gpu_checks_ms());
        turn.saturating_mul(turns).saturating_add(loading)
    }

    /// Before `rules = 6`, the maximum number of epochs from recording a submission to its trial,
    /// if `ahead` others precede it, the leader changes `changes` times meanwhile, and every epoch
    /// is a counted one.
    #[must_use]
    pub fn longest_wait(&self, hold: u16, ahead: u64, changes: u64) -> u64 {
        let turns = ahead.checked_div(self.trials.into()).unwrap_or(0).saturating_add(changes);
        let turn = u64::from(hold.max(self.fetch_epochs)).saturating_add(1);
        turns.saturating_mul(turn).saturating_add(self.fetch_epochs.into()).saturating_add(1)
    }
}

impl Canonical for Competition {
    type Proto = proto::Competition;

    fn to_proto(&self) -> proto::Competition {
        proto::Competition {
            max_bytes: self.max_bytes,
            trials: self.trials.into(),
            fetch_epochs: self.fetch_epochs.into(),
            work: self.work,
            time_limit_ms: self.time_limit_ms,
            memory_bytes: self.memory_bytes,
            processes: self.processes.into(),
            scratch_bytes: self.scratch_bytes,
            cores: self.cores.into(),
            load_time_ms: self.load_time_ms,
            keep_loaded: self.keep_loaded,
            max_steps: self.max_steps,
            environment_time_ms: self.environment_time_ms,
            private_epochs: self.private_epochs,
            longest_heat: self.longest_heat.into(),
            test_size: self.test_size,
            gpu_memory_bytes: self.gpu_memory_bytes,
        }
    }

    fn from_proto(proto: proto::Competition) -> Result<Self, DecodeError> {
        Ok(Self {
            max_bytes: proto.max_bytes,
            trials: codec::u16_field("trials", proto.trials)?,
            fetch_epochs: codec::u16_field("fetch_epochs", proto.fetch_epochs)?,
            work: proto.work,
            time_limit_ms: proto.time_limit_ms,
            memory_bytes: proto.memory_bytes,
            processes: codec::u16_field("processes", proto.processes)?,
            scratch_bytes: proto.scratch_bytes,
            cores: codec::u16_field("cores", proto.cores)?,
            load_time_ms: proto.load_time_ms,
            keep_loaded: proto.keep_loaded,
            max_steps: proto.max_steps,
            environment_time_ms: proto.environment_time_ms,
            private_epochs: proto.private_epochs,
            longest_heat: codec::u16_field("longest_heat", proto.longest_heat)?,
            test_size: proto.test_size,
            gpu_memory_bytes: proto.gpu_memory_bytes,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn derived_values_match_the_specification() {
        let rules = Competition::DEFAULT;
        assert_eq!([0, 4, 96].map(|queued| rules.difficulty(queued) / rules.work), [1, 4, 625]);
        assert_eq!(rules.longest_wait(48, 99, 0), 1_628);
    }
}
