//! The state of slashing protection, as an operator sees it.

/// The reason why a node may or may not sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SigningState {
    /// The participant has not started.
    Starting,
    /// The agreement log is intact, and the node waits to learn whether any peer is ahead.
    Probing,
    /// The node watches for messages that another process has signed with its key.
    Listening,
    /// The node also waits for certified epochs to show that no other process has its key.
    TakingOver,
    /// Another process has signed with the key since this one started.
    KeyInUse,
    /// The key may have voted in the open epoch, and the record of that is lost.
    RecordLost,
    /// The key has signed in a later epoch than the node has reached.
    BehindRecord,
    /// The data comes from a backup, and no peer has confirmed its last epoch.
    Restored,
    /// The node started without data long after genesis, and no peer has confirmed its last epoch.
    StartedEmpty,
    /// A peer has proved that the open epoch is already certified.
    EpochCertified,
    /// An epoch has two certified cuts.
    Frozen,
    /// The node waits until it can write again.
    Suspended,
    /// Slashing protection allows signing.
    Active,
}

impl SigningState {
    /// Whether the node does not sign because its key may already have signed in the open epoch.
    #[must_use]
    pub const fn is_mute(self) -> bool {
        matches!(self, Self::RecordLost | Self::BehindRecord)
    }

    /// Whether the node does not sign because it may lack certified epochs.
    #[must_use]
    pub const fn awaits_history(self) -> bool {
        matches!(self, Self::Restored | Self::StartedEmpty | Self::EpochCertified)
    }

    /// Describes the state. If the operator may have to act, this includes the remedy.
    #[must_use]
    pub const fn reason(self) -> &'static str {
        match self {
            Self::Starting => "starting",
            Self::Probing => "asking peers how far they are",
            Self::Listening => "listening for its own key for one epoch",
            Self::TakingOver => {
                "listening for its own key until certified epochs show that no other node uses it, \
                 which takes about three epochs"
            }
            Self::KeyInUse => {
                "another node is signing with this hotkey, so this one signs nothing. Stop the one \
                 that should not run. If you stop the other one, this one signs about three epochs \
                 later. If no other node of yours has the key, it has leaked: run `ganglion rotate`"
            }
            Self::RecordLost => {
                "mute: its key may have voted in this epoch, and the record of that is lost. It \
                 signs again once the others close the epoch. If they cannot, run `ganglion keys \
                 history resume`"
            }
            Self::BehindRecord => {
                "mute until it has synced to the epoch in which its key last signed. If no node or \
                 backup has those epochs, run `ganglion keys history resume`"
            }
            Self::Restored => {
                "restored from a backup: this validator signs once a registered peer that kept its \
                 own data confirms the last epoch, and none has claimed a later one. Let it wait \
                 for that. Only if no node or backup has a later one, run `ganglion keys history \
                 resume --yes`"
            }
            Self::StartedEmpty => {
                "started empty, long after genesis: this validator signs once a registered peer \
                 that kept its own data confirms the last epoch, and none has claimed a later one. \
                 Let it wait for that. Only for a late launch, or if no node or backup has a later \
                 epoch, run `ganglion keys history resume --yes`"
            }
            Self::EpochCertified => {
                "a peer has proved the open epoch certified: this validator signs once it has \
                 synced past it. If it cannot sync, run `ganglion join` with a fresh invitation"
            }
            Self::Frozen => "frozen: two certified cuts of one epoch",
            Self::Suspended => "the disk rejects writes",
            Self::Active => "signing",
        }
    }
}
