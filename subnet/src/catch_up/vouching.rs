//! Tracks whether this node has reason to believe that its last epoch is the subnet's last
//! (`docs/spec/epoch.md`, "Vouching").
//!
//! No signature can prove that an epoch does *not* exist. A validator that lost its disk must
//! therefore take a peer's word for it, and only a peer without doubts of its own may give it.
//!
//! A node with a doubt shows it by appending one byte to the 32-byte cut id in its status. A
//! separate request could describe another moment than the status does.

use ganglion_types::{CutId, proto};

use crate::close::marks::LOCAL_RESTORED;
use crate::context::Context;
use crate::effect::Effect;

/// The byte after the cut id in the status of a node with a doubt.
const DOUBTFUL: u8 = 1;

/// Why later epochs may exist without this node's knowledge. It is stored as [`LOCAL_RESTORED`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// Its data comes from a backup.
    Restored,
    /// It started without data, long after genesis.
    Empty,
    /// It did not see its last epoch close, and no peer has vouched for that epoch.
    Copied,
    /// It may sign without a peer: the operator chose so for a backup, or a founder's key is new.
    Accepted,
}

impl Doubt {
    /// Whether a validator with this doubt waits for a peer before it signs.
    #[must_use]
    pub const fn waits(self) -> bool {
        matches!(self, Self::Restored | Self::Empty)
    }

    /// Encodes the stored value.
    #[must_use]
    pub const fn to_bytes(self) -> [u8; 1] {
        match self {
            Self::Restored => [1],
            Self::Empty => [2],
            Self::Copied => [3],
            Self::Accepted => [4],
        }
    }

    /// Decodes the stored value, which is empty without a doubt.
    #[must_use]
    pub const fn from_bytes(bytes: &[u8]) -> Option<Self> {
        match bytes {
            [] => None,
            [2] => Some(Self::Empty),
            [3] => Some(Self::Copied),
            [4] => Some(Self::Accepted),
            _ => Some(Self::Restored),
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Vouching {
    doubt: Option<Doubt>,
    /// The cut at which this node was level with its peers when that was last sampled.
    level_at: Option<CutId>,
}

impl Vouching {
    pub(crate) const fn new(doubt: Option<Doubt>) -> Self {
        Self { doubt, level_at: None }
    }

    pub(crate) const fn doubt(&self) -> Option<Doubt> {
        self.doubt
    }

    /// Whether this node's own key may have signed the later epochs, so that it must not sign yet.
    pub(crate) const fn is_waiting(&self) -> bool {
        matches!(self.doubt, Some(doubt) if doubt.waits())
    }

    pub(crate) fn set(&mut self, ctx: &mut Context, doubt: Option<Doubt>) {
        if std::mem::replace(&mut self.doubt, doubt) != doubt {
            let value = doubt.map_or_default(|doubt| doubt.to_bytes().to_vec());
            ctx.send(Effect::SaveLocal { key: LOCAL_RESTORED, value });
        }
    }

    /// Takes a sample, and returns whether the previous one was level too. The time in between
    /// lets peers with later epochs connect.
    pub(crate) fn stays_level(&mut self, ctx: &Context, is_level: bool) -> bool {
        let head = is_level.then(|| ctx.state().head());
        let previous = std::mem::replace(&mut self.level_at, head);
        is_level && previous == head
    }
}

/// Makes a status vouch for nothing.
pub(crate) fn mark_doubtful(status: &mut proto::Status) {
    status.cut.push(DOUBTFUL);
}

/// The last cut that a status names.
pub(crate) fn claimed_cut(status: &proto::Status) -> Option<CutId> {
    status.cut.first_chunk().copied().map(CutId::new)
}

/// The cut that a status vouches for as the subnet's last. A node without epochs vouches for none.
pub(crate) fn vouched_cut(status: &proto::Status) -> Option<CutId> {
    if status.epoch == 0 { None } else { CutId::from_slice(&status.cut) }
}
