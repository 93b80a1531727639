//! The engine's outputs, timers, watermark, rejection reasons and errors.

use std::time::Duration;

use ganglion_types::{
    AgreementMessage, Certificate, Cut, CutId, DecodeError, Epoch, Hotkey, Proposal, Round, Vote,
};

use crate::certificate::CertificateError;

/// The timeouts of a round. Each grows by a multiple of `delta` per round, up to `max`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeouts {
    /// Time to wait for a proposal and its verdict. It must be long enough to build a cut, fetch
    /// its items and execute it.
    pub propose: Duration,
    /// Time to wait for the remaining prevotes or precommits, once more than 2/3 of stake has cast
    /// one for any value.
    pub vote: Duration,
    /// Amount added to each timeout per round.
    pub delta: Duration,
    /// Interval between rebroadcasts of messages that may have been lost. It grows by three times
    /// `delta` per round.
    pub rebroadcast: Duration,
    /// Upper bound on all timeouts, except the precommit timeout from round 71 on.
    pub max: Duration,
}

/// The purpose of a timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TimerKind {
    /// Waits for a proposal. On expiry, the node prevotes nil.
    Propose,
    /// Waits for a quorum of matching prevotes. On expiry, the node precommits nil.
    Prevote,
    /// Waits for a quorum of matching precommits. On expiry, the node starts the next round.
    Precommit,
    /// On expiry, the node resends messages that may have been lost.
    Rebroadcast,
}

/// Identifies a timer. Scheduling a timer that is already pending replaces it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Timer {
    /// The epoch that the timer belongs to.
    pub epoch: Epoch,
    /// The round that the timer belongs to.
    pub round: Round,
    /// The purpose of the timer.
    pub kind: TimerKind,
}

/// The step that a round has reached. It only advances within a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Step {
    /// Waiting for the proposal and the verdict on it.
    Propose,
    /// The node has prevoted and is waiting for other prevotes.
    Prevote,
    /// The node has precommitted and is waiting for other precommits.
    Precommit,
    /// The epoch is decided.
    Decided,
}

impl Step {
    /// The step's encoding in the watermark file.
    #[must_use]
    pub const fn number(self) -> u8 {
        match self {
            Self::Propose => 0,
            Self::Prevote => 1,
            Self::Precommit => 2,
            Self::Decided => 3,
        }
    }

    /// Name for status pages and metric labels.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Propose => "propose",
            Self::Prevote => "prevote",
            Self::Precommit => "precommit",
            Self::Decided => "decided",
        }
    }
}

/// This node's signing progress and lock, as stored in the watermark file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Watermark {
    /// The epoch being closed.
    pub epoch: Epoch,
    /// The current round.
    pub round: Round,
    /// The current step of the round.
    pub step: Step,
    /// The cut this node is locked on, and the round of the lock.
    pub locked: Option<(Round, CutId)>,
    /// The newest cut known to have had a polka, and its round.
    pub valid: Option<(Round, CutId)>,
}

/// The outcome of agreement on an epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decision {
    /// The decided cut.
    pub cut: Cut,
    /// Precommits for the cut from more than 2/3 of stake.
    pub certificate: Certificate,
}

/// Two conflicting messages, both validly signed by one key, for the same epoch, round and message
/// type.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "`first` and `second` are documented on the enum")]
pub enum Equivocation {
    /// Two votes of one type, epoch and round.
    Votes { first: Box<Vote>, second: Box<Vote> },
    /// Two proposals of one epoch and round.
    Proposals { first: Box<Proposal>, second: Box<Proposal> },
}

impl Equivocation {
    /// The hotkey that signed both messages.
    #[must_use]
    pub const fn offender(&self) -> &Hotkey {
        match self {
            Self::Votes { first, .. } => &first.signer,
            Self::Proposals { first, .. } => &first.signer,
        }
    }
}

/// An action that the caller must carry out. Outputs must be carried out in order, both within one
/// call's result and across calls.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "dropping an output breaks safety or liveness"]
pub enum Output {
    /// Append this record to the current epoch's agreement log. It need not be durable yet.
    Log(Vec<u8>),
    /// Make all log records durable, and then this watermark, before carrying out any later output.
    ///
    /// If either write fails, the process must stop. Otherwise it would send a signed message of
    /// which it has no record.
    Sync(Watermark),
    /// Broadcast this message to all peers.
    Send(AgreementMessage),
    /// Broadcast this message again, bypassing duplicate suppression.
    Resend(AgreementMessage),
    /// Call [`Engine::timeout`](super::Engine::timeout) with this timer after this duration.
    Schedule(Timer, Duration),
    /// Cancel this timer.
    Cancel(Timer),
    /// Cancel all timers.
    CancelAll,
    /// A new round has started.
    RoundStarted {
        /// The round that started.
        round: Round,
        /// The round's proposer.
        proposer: Hotkey,
        /// Whether this node is the proposer and votes in this epoch.
        mine: bool,
    },
    /// Build a cut and pass it to [`Engine::propose`](super::Engine::propose) for this round.
    Build {
        /// The round to propose in.
        round: Round,
    },
    /// Validate the proposed cut: fetch its lists and items, check them, and report the verdict to
    /// [`Engine::judged`](super::Engine::judged). The engine has already checked the signature,
    /// proposer, subnet, epoch and previous cut. The request is repeated if a cut that was judged
    /// invalid is proposed again.
    Judge(Box<Proposal>),
    /// The equivocations seen in this epoch. Emitted just before the decision.
    Misbehaviour(Vec<Equivocation>),
    /// The epoch is decided. There are no more outputs until the next
    /// [`Engine::start`](super::Engine::start).
    Decided(Box<Decision>),
}

/// The reason why the engine ignored a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Ignored {
    /// No epoch has been started.
    #[error("agreement has not started for any epoch")]
    NotStarted,
    /// The engine's current epoch is already decided.
    #[error("the epoch is decided")]
    Decided,
    /// The message is for an earlier epoch. Its sender is behind and needs that epoch's
    /// certificate.
    #[error("the message is for closed epoch {0}")]
    PastEpoch(Epoch),
    /// The message is for the next epoch. The caller should buffer it until that epoch starts.
    #[error("the message is for the next epoch, {0}")]
    NextEpoch(Epoch),
    /// The message is more than one epoch ahead. Either this node is behind, or the sender invented
    /// the epoch number.
    #[error("the message is for epoch {0}, which is too far ahead")]
    FarEpoch(Epoch),
    /// The message is an inclusion list, which the engine does not handle.
    #[error("inclusion lists are not part of the votes")]
    List,
    /// The message is more than [`ROUNDS_AHEAD`](super::ROUNDS_AHEAD) rounds ahead of the engine.
    #[error("round {0} is too far ahead")]
    FarRound(Round),
    /// The message is a duplicate, or a certificate that is outdated or adds nothing new.
    #[error("the message is a duplicate")]
    Repeated,
    /// The signer has already equivocated so often that further conflicting messages add no
    /// evidence.
    #[error("the signer has equivocated too often")]
    Saturated,
    /// The message is validly signed with this node's key, but this engine did not create it.
    /// Either the key is in use elsewhere, or the log of an earlier run was lost.
    #[error("the message is signed with this node's key, but not by this node")]
    OwnKey,
    /// The signer is not a committee member.
    #[error("{0} is not in the committee")]
    NotMember(Hotkey),
    /// The proposal's signer is not the proposer of its round.
    #[error("{0} is not the proposer of that round")]
    NotProposer(Hotkey),
    /// The polka round of a proposal is not before its round.
    #[error("the polka round is not before the round")]
    PolRound,
    /// A round certificate contains votes of the wrong epoch, round or type.
    #[error("votes in the certificate are of another round or type")]
    MixedVotes,
    /// The message's signature is invalid.
    #[error("the signature of {0} is invalid")]
    BadSignature(Hotkey),
    /// The certificate has an invalid signer or signature, or too little stake.
    #[error("the certificate is invalid")]
    BadCertificate(#[source] CertificateError),
    /// The certificate is for a different cut, or the cut has the wrong subnet, epoch or previous
    /// cut.
    #[error("the certificate does not match the cut")]
    OtherCut,
}

impl Ignored {
    /// Whether an honest node could have sent the message, in which case the peer's score should
    /// not be lowered.
    #[must_use]
    pub const fn is_innocent(&self) -> bool {
        !matches!(
            self,
            Self::NotMember(_)
                | Self::NotProposer(_)
                | Self::PolRound
                | Self::MixedVotes
                | Self::BadSignature(_)
                | Self::BadCertificate(_)
                | Self::OtherCut
        )
    }
}

/// The result of passing a message to the engine.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "dropping an output breaks safety or liveness"]
pub enum Received {
    /// The message is new and authentic. The caller must forward it and carry out these outputs.
    Accepted(Vec<Output>),
    /// The message was ignored and changed nothing.
    Ignored(Ignored),
}

/// An engine failure. After any of these except `ForeignCut`, the engine signs nothing more and the
/// process must stop.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EngineError {
    /// A record of the agreement log cannot be decoded.
    #[error("record {index} of the agreement log of epoch {epoch} cannot be read")]
    Record {
        /// The epoch of the log.
        epoch: Epoch,
        /// Zero-based position of the record in the log.
        index: usize,
        /// The decoding error.
        #[source]
        source: DecodeError,
    },
    /// A record of the agreement log fails verification, so this node cannot have accepted it.
    #[error("record {index} of the agreement log of epoch {epoch} does not verify: {reason}")]
    Unverified {
        /// The epoch of the log.
        epoch: Epoch,
        /// Zero-based position of the record in the log.
        index: usize,
        /// The reason why the recorded message was rejected.
        reason: Ignored,
    },
    /// Replaying the log produced a different message than the one this node signed before. Two
    /// processes use one key, the log belongs to another state, or the software has a bug.
    /// Continuing to sign would be equivocation.
    #[error(
        "replaying the agreement log of epoch {epoch}, round {round} leads to another {what} than \
         the one signed before; is the same key in use by another process?"
    )]
    ReplayDivergence {
        /// The epoch of the log.
        epoch: Epoch,
        /// The round in which the messages differ.
        round: Round,
        /// The type of message: `prevote`, `precommit` or `proposal`.
        what: &'static str,
    },
    /// The cut passed to `Engine::propose` has the wrong subnet, epoch or previous cut.
    #[error("the built cut {found} does not extend epoch {epoch} of this subnet")]
    ForeignCut {
        /// The epoch being closed.
        epoch: Epoch,
        /// Id of the rejected cut.
        found: CutId,
    },
    /// An invariant of the BFT core or of its adapter was violated.
    #[error("agreement invariant violated: {detail}")]
    Broken {
        /// Description of the violation.
        detail: String,
    },
    /// The engine has already stopped because of an earlier failure.
    #[error("agreement stopped after an earlier failure")]
    Stopped,
}
