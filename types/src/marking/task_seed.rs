//! The item in which a validator publishes the seed of its tasks.

use crate::codec::{self, Canonical, DecodeError};
use crate::{Digest, Epoch, Hotkey, proto};

/// The seed of a validator's task batch, sent once the miners' answers are final.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TaskSeed {
    /// The validator's hotkey.
    pub signer: Hotkey,
    /// Epoch of the round.
    pub epoch: Epoch,
    /// The [seed](crate::seed::task_seed). It does not disclose the element of the validator's seed
    /// chain.
    pub seed: Digest,
}

impl Canonical for TaskSeed {
    type Proto = proto::TaskSeed;

    fn to_proto(&self) -> proto::TaskSeed {
        proto::TaskSeed {
            signer: self.signer.as_bytes().to_vec(),
            epoch: self.epoch.get(),
            seed: self.seed.as_bytes().to_vec(),
        }
    }

    fn from_proto(proto: proto::TaskSeed) -> Result<Self, DecodeError> {
        Ok(Self {
            signer: codec::hash32("signer", &proto.signer, Hotkey::new)?,
            epoch: Epoch::new(proto.epoch),
            seed: codec::hash32("seed", &proto.seed, Digest::new)?,
        })
    }
}
