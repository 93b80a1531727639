//! Effects: the actions that a participant asks its host to perform, in order.

use std::sync::Arc;

use ganglion_consensus::agreement::{Timer as EngineTimer, TimerKind, Watermark};
use ganglion_consensus::ledger::stages::StageDifference;
use ganglion_consensus::ledger::{EpochResult, Receipt, State};
use ganglion_consensus::yuma::SparseRow;
use ganglion_types::{
    AgreementMessage, Certificate, Cut, CutId, Epoch, EpochBundle, Fork, Hotkey, ItemId, Kind, Uid,
    VoteType, proto,
};

use crate::close::signing_state::SigningState;
use crate::exchange::intake::Rejection;
use crate::input::{AnswerToken, AskId, Channel, GossipToken, Job, Ticket};
use crate::round::event::RoundEvent;

/// The participant's timers. At most one of each is pending; setting it again reschedules it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Timer {
    /// Genesis: the first window opens.
    Genesis,
    /// Miners commit to their answers.
    Commit,
    /// Miners send their answers, and with cross-marking validators their seeds.
    Batches,
    /// Validators score the answers that have arrived.
    Score,
    /// Validators publish weights.
    Weights,
    /// The window closes, and committee members sign their inclusion lists.
    Deadline,
    /// The wait for the remaining inclusion lists, after a quorum of them has arrived, is over.
    Grace,
    /// Resend this node's agreement messages, which may have been lost.
    Resend,
    /// Request missing items and list bodies from the next peer.
    Fetch,
    /// Exchange statuses with peers.
    Status,
    /// The peer that was asked for epochs has not answered in time: also ask another peer.
    Follow,
    /// The time for peers to help locate the row of a state divergence is over.
    Inquiry,
    /// Start an anti-entropy exchange with peers.
    Exchange,
    /// The startup period in which the node probes peers or listens for its own key is over.
    Listen,
    /// A timer of the agreement engine.
    Engine(EngineTimer),
}

/// The validation result for a gossip message, which tells the network layer how to treat it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Forward the message.
    Accept,
    /// Drop the message without penalising the sender.
    Ignore,
    /// Drop the message and lower the sender's score.
    Reject,
}

/// A change to a state row, as `(table, key, value)`. A value of `None` deletes the row.
pub type RowChange = (u8, Vec<u8>, Option<Vec<u8>>);

/// A decided epoch, to be stored in one transaction.
#[derive(Clone, Debug)]
pub struct Commit {
    /// Cut, certificate and items.
    pub bundle: EpochBundle,
    /// Id of the cut.
    pub id: CutId,
    /// The state rows that the epoch changed.
    pub rows: Vec<RowChange>,
    /// The result of executing the epoch.
    pub result: EpochResult,
    /// The outcome of each of the epoch's operations.
    pub receipts: Vec<Receipt>,
    /// With cross-marking, the weight vectors that counted in the epoch.
    pub weights: Vec<(Uid, SparseRow)>,
    /// The state after the epoch.
    pub state: Arc<State>,
}

/// An action for the host to perform. The runner performs effects in order and stops at the first
/// durable effect that fails, so that no later effect can send unrecorded data.
#[derive(Clone, Debug)]
#[must_use]
pub enum Effect {
    /// Append to the agreement log of this height.
    Log(Vec<u8>),
    /// Sync the agreement log to disk, then write and sync this watermark.
    Sync(Watermark),
    /// Start the agreement log of this height. Logs of earlier heights may be deleted.
    ResetLog(Epoch),
    /// Durably reserve the item sequence numbers below this value, before any of them is used.
    ReserveSeq(u64),
    /// Store a decided epoch.
    Commit(Box<Commit>),
    /// Persist a node-local value across restarts.
    SaveLocal {
        /// The name under which the value is stored.
        key: &'static str,
        /// The encoded value.
        value: Vec<u8>,
    },
    /// Gossip a message.
    Publish(Channel, Vec<u8>),
    /// Gossip a message that another node signed and that arrived through reconciliation. No local
    /// data has to be durable first.
    Forward(Channel, Vec<u8>),
    /// Report the validation result of a received gossip message.
    Verdict(GossipToken, Verdict),
    /// Send a request.
    Ask(AskId, Hotkey, proto::Request),
    /// Answer a request.
    Answer(AnswerToken, proto::Response),
    /// Answer a request for items or epochs from the store.
    AnswerFromStore(AnswerToken, proto::Request),
    /// Lower the score of a peer that sent invalid data.
    Penalize(Hotkey, Rejection),
    /// Submit a job to the worker.
    Work(Job),
    /// Schedule a timer for this time on the monotonic clock, in milliseconds.
    SetTimer(Timer, u64),
    /// Cancel a timer.
    CancelTimer(Timer),
    /// Cancel all timers of the agreement engine.
    CancelEngineTimers,
    /// Cancel all timers.
    CancelAllTimers,
    /// Durably store the proof that two cuts were certified for one epoch.
    KeepFork(Box<Fork>),
    /// Report whether a locally submitted operation was accepted.
    Submitted(Ticket, Result<ItemId, String>),
    /// Report an event for logs and metrics.
    Report(Report),
    /// Stop the participant, because continuing would be unsafe.
    Halt(Halt),
}

/// An event for logs, metrics and status displays.
#[derive(Clone, Debug)]
pub enum Report {
    /// An item arrived and went through the arrival checks.
    Item {
        /// The item's kind, if it could be decoded.
        kind: Option<Kind>,
        /// The reason for rejecting the item, or `None` if it was accepted.
        rejected: Option<Rejection>,
    },
    /// An agreement message arrived and went through the arrival checks.
    Heard {
        /// The type of the message.
        step: Spoken,
        /// The reason for rejecting the message, or `None` if it was accepted.
        rejected: Option<Rejection>,
    },
    /// This node signed a list, a proposal or a vote.
    Said(Spoken),
    /// An agreement timeout expired.
    TimedOut(TimerKind),
    /// A proposal, certificate or peer status conflicts with this node's own result or cut.
    Disagreed(Disagreement),
    /// A phase of the epoch began.
    Phase {
        /// The epoch being closed.
        epoch: Epoch,
        /// The phase that began.
        phase: Phase,
        /// The time on the monotonic clock at which the window closes.
        deadline: u64,
    },
    /// Agreement entered a round.
    Round {
        /// The epoch being closed.
        epoch: Epoch,
        /// The round.
        round: u32,
        /// The round's proposer.
        proposer: Hotkey,
    },
    /// A cut was executed (Yuma and the ledger) in this step. This is the step's first effect, so
    /// that the host, which has a clock, can measure the execution time.
    Executed,
    /// An epoch was certified and stored.
    Certified(Box<Certified>),
    /// A validator scored a round.
    Scored {
        /// One entry per miner that was asked; empty if the round is void.
        miners: Vec<MinerScore>,
        /// Whether the round is void and leaves the averages unchanged, for example because the
        /// miners that answered have too small a share of all average scores.
        void: bool,
    },
    /// Progress of the task round.
    Work(RoundEvent),
    /// This validator's own lag has spoiled its round. The report of that round follows.
    Lagged,
    /// This miner dropped so many answers, because they do not fit into one message.
    AnswersDropped(usize),
    /// The state of slashing protection may have changed.
    Signing {
        /// Whether the node may sign now. A node without a key never may, whatever its state.
        active: bool,
        /// The reason why the node may or may not sign.
        state: SigningState,
    },
    /// Progress or completion of syncing.
    Following(SyncProgress),
    /// Peers are ahead, but none can serve the next epoch's items. `None` once a peer can.
    Stranded(Option<Stranded>),
    /// Two cuts were certified for one epoch, so the node now only answers requests. The list is
    /// empty if the stored proof is damaged.
    Frozen(Vec<Fork>),
    /// A warning about an anomaly that does not stop the node.
    Odd(String),
}

/// The type of an agreement message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spoken {
    /// An inclusion list.
    List,
    /// A proposed cut.
    Proposal,
    /// A prevote: a round's first vote, on the validity of the proposal.
    Prevote,
    /// A precommit: a round's second vote, on deciding the cut.
    Precommit,
    /// A polka certificate: prevotes for one cut from more than 2/3 of stake.
    Polka,
    /// A round certificate: a set of votes that ends a round.
    RoundCertificate,
}

impl Spoken {
    /// All message types.
    pub const ALL: [Self; 6] = [
        Self::List,
        Self::Proposal,
        Self::Prevote,
        Self::Precommit,
        Self::Polka,
        Self::RoundCertificate,
    ];

    /// Returns the type of `message`.
    #[must_use]
    pub const fn of(message: &AgreementMessage) -> Self {
        match message {
            AgreementMessage::List(_) => Self::List,
            AgreementMessage::Proposal(_) => Self::Proposal,
            AgreementMessage::Vote(vote) => match vote.vote_type {
                VoteType::Prevote => Self::Prevote,
                VoteType::Precommit => Self::Precommit,
            },
            AgreementMessage::Polka(_) => Self::Polka,
            AgreementMessage::RoundCertificate(_) => Self::RoundCertificate,
        }
    }

    /// Returns the name used in logs and metric labels.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::List => "list",
            Self::Proposal => "proposal",
            Self::Prevote => "prevote",
            Self::Precommit => "precommit",
            Self::Polka => "polka",
            Self::RoundCertificate => "round_certificate",
        }
    }
}

/// The source of a result or cut that conflicts with this node's own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disagreement {
    /// A proposed cut has different roots, so this node votes nil.
    Proposed,
    /// A certified cut has different roots, so this node stops.
    Certified,
    /// A peer claims, without proof, to have a different cut for the last epoch.
    Claimed,
}

impl Disagreement {
    /// All sources of disagreement.
    pub const ALL: [Self; 3] = [Self::Proposed, Self::Certified, Self::Claimed];

    /// Returns the name used in logs and metric labels.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Proposed => "proposed",
            Self::Certified => "certified",
            Self::Claimed => "claimed",
        }
    }
}

/// The progress of syncing missed epochs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SyncProgress {
    /// This node's last epoch.
    pub epoch: Epoch,
    /// The last epoch claimed by the preferred sync peer, or this node's own if no peer is ahead.
    pub best: Epoch,
    /// The number of epochs verified and executed since syncing began.
    pub verified: u64,
    /// Epochs verified per 1,000 seconds; `None` until a rate has been measured.
    pub per_kilosecond: Option<u64>,
}

impl SyncProgress {
    /// Returns the number of epochs left to fetch, according to peers' claims.
    #[must_use]
    pub const fn left(&self) -> u64 {
        self.best.get().saturating_sub(self.epoch.get())
    }

    /// Returns the estimated remaining sync time in milliseconds, or `None` if no rate is known
    /// yet.
    #[must_use]
    pub fn eta_ms(&self) -> Option<u64> {
        let rate = self.per_kilosecond?;
        self.left().saturating_mul(1_000_000).checked_div(rate)
    }
}

/// A gap that blocks syncing: no connected peer can serve the next epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stranded {
    /// The epoch that this node needs next.
    pub next: Epoch,
    /// The oldest epoch that any peer ahead of this node can serve.
    pub oldest: Epoch,
}

/// A summary of a certified epoch, for logs and metrics.
#[derive(Clone, Debug)]
pub struct Certified {
    /// The cut.
    pub cut: Cut,
    /// The cut's id.
    pub id: CutId,
    /// The cut's certificate.
    pub certificate: Certificate,
    /// Milliseconds from the deadline to the decision; `None` if the epoch was fetched from a peer.
    pub latency_ms: Option<u64>,
    /// The stake whose inclusion lists arrived before the decision, and the committee's total
    /// stake.
    pub stake_seen: (u64, u64),
    /// The state after the epoch.
    pub state: Arc<State>,
    /// The result of executing the epoch.
    pub result: Arc<EpochResult>,
    /// The outcome of each of the epoch's operations.
    pub receipts: Vec<Receipt>,
}

/// A validator's score for one miner after a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MinerScore {
    /// The miner.
    pub hotkey: Hotkey,
    /// Tasks scored.
    pub tasks: u32,
    /// Mean score of the round in millionths.
    pub score: i64,
    /// New moving average in billionths.
    pub average: u64,
}

/// The phases of an epoch, as shown in logs and metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// Before genesis.
    Waiting,
    /// The window is open for tasks, answers and weights.
    Window,
    /// Lists are exchanged.
    Lists,
    /// Votes are exchanged.
    Agreement,
    /// Fetching epochs that were missed.
    CatchingUp,
}

impl Phase {
    /// Returns the name used in logs and metric labels.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::Window => "window",
            Self::Lists => "lists",
            Self::Agreement => "agreement",
            Self::CatchingUp => "catching_up",
        }
    }
}

/// The reason why a node must stop.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Halt {
    /// Executing a certified cut locally gives a different result. Either this node has a bug, or
    /// more than 1/3 of stake is Byzantine.
    #[error("epoch {epoch}: the certified {what} differs from ours: {detail}; {}", first_row(difference.as_deref()))]
    Diverged {
        /// The epoch.
        epoch: Epoch,
        /// The root, or other part of the epoch, that differs.
        what: &'static str,
        /// The certified and the local value, or the execution error.
        detail: String,
        /// The first stage and row that differ; `None` if no peer could identify them.
        difference: Option<Box<StageDifference>>,
    },
    /// Another process signs with our key.
    #[error("another process signs with this node's hotkey (epoch {epoch}): stop one of them")]
    Twin {
        /// The epoch in which the other process's signature was seen.
        epoch: Epoch,
    },
    /// Agreement failed and cannot continue.
    #[error("agreement on epoch {epoch} failed: {reason}")]
    Agreement {
        /// The epoch.
        epoch: Epoch,
        /// A description of the failure.
        reason: String,
    },
}

fn first_row(difference: Option<&StageDifference>) -> String {
    difference.map_or_else(
        || "no peer identified the differing row".into(),
        |found| format!("the first row that differs: {found}"),
    )
}
