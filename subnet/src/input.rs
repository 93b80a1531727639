//! Inputs: the events that drive a participant.

use std::collections::BTreeMap;

use ganglion_types::{Digest, Epoch, Fork, Hotkey, Payload, TrackId, Uid, proto};

use crate::catch_up::guard::Guidance;
use crate::context::Routes;
use crate::effect::Timer;
use crate::round::scoring::RoundResult;
use crate::round::supplied::Supplied;

/// Identifies a received gossip message to the network layer until its verdict is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct GossipToken(pub u64);

/// Identifies an incoming request to the network layer until it is answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AnswerToken(pub u64);

/// Identifies an outgoing request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AskId(pub u64);

/// Identifies a locally submitted operation, so that the outcome reaches the waiting caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// A gossip topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Channel {
    /// Task batches.
    Tasks,
    /// Output commits and batches.
    Outputs,
    /// Weights.
    Weights,
    /// Registry operations.
    Ops,
    /// Lists, votes, proposals.
    Agreement,
}

/// An external event for the participant to process.
#[derive(Clone, Debug)]
pub enum Input {
    /// The process has started and the network listens.
    Started,
    /// A timer expired.
    Timer(Timer),
    /// A gossip message that has not been validated yet.
    Gossip {
        /// The peer that forwarded it.
        from: Hotkey,
        /// The token with which to report the verdict.
        token: GossipToken,
        /// The topic on which the message arrived.
        channel: Channel,
        /// The wire bytes.
        bytes: Vec<u8>,
    },
    /// A request from a peer.
    Request {
        /// The peer.
        from: Hotkey,
        /// The token with which to answer.
        token: AnswerToken,
        /// The request.
        request: proto::Request,
    },
    /// The outcome of a request that this node sent.
    Response {
        /// The id of the request.
        id: AskId,
        /// The peer asked.
        from: Hotkey,
        /// The response, or `None` if the request failed.
        response: Option<proto::Response>,
    },
    /// A peer connected.
    Connected(Hotkey),
    /// A peer disconnected.
    Disconnected(Hotkey),
    /// The worker generated tasks, or failed to.
    TasksMade {
        /// The job.
        job: JobId,
        /// The task inputs in order, or one bundle of them; empty if the worker failed. The host
        /// keeps the tasks' secrets under the job id.
        inputs: Vec<Payload>,
    },
    /// The worker answered one task batch.
    Forwarded {
        /// The job.
        job: JobId,
        /// One answer per task, with [`Payload::EMPTY`] for a missing one, or one bundle of
        /// answers.
        outputs: Vec<Payload>,
    },
    /// A miner's bundle was fetched and verified, or could not be.
    Fetched {
        /// The job.
        job: JobId,
        /// The digest and size of each answer as a [`Payload::Blob`], with [`Payload::EMPTY`] for a
        /// missing answer. Empty if the fetch failed.
        outputs: Vec<Payload>,
    },
    /// The worker finished a [`Job::Score`] or a [`Job::Mark`].
    Scored {
        /// The job.
        job: JobId,
        /// The outcome of every answer.
        result: Box<RoundResult>,
    },
    /// The store was pruned: this is now the oldest epoch that it can serve with its items.
    Oldest(Epoch),
    /// Two certified cuts of one epoch, which the host has verified against that epoch's stored
    /// committee. The epoch may be any past one; the participant remembers only the last few.
    Forked(Box<Fork>),
    /// An operation submitted on this node: the wire bytes of an item.
    Submit {
        /// Identifies the caller that waits for the outcome.
        ticket: Ticket,
        /// The wire bytes.
        bytes: Vec<u8>,
    },
    /// The worker regenerated another validator's tasks for cross-marking.
    Redrawn {
        /// The job.
        job: JobId,
        /// A payload with the digest of each input, or one bundle; empty if the worker failed.
        inputs: Vec<Payload>,
    },
    /// A weight vector from the validator's own program, in a subnet with external weights.
    Supply(Supplied),
    /// Replaces [`Self::TasksMade`] if the worker is not allowed to run. The validator sets no
    /// weights in this epoch, because its averages come from code that the subnet no longer uses.
    Abstain,
    /// The operator lets this key sign in an epoch although its record of that epoch is lost.
    Resume(Epoch),
    /// The host has determined which cuts to store.
    Guide(Guidance),
    /// What the connected peers take and offer has changed.
    Routes(Routes),
    /// The latest round trips to peers, in milliseconds. They apply from the next window.
    RoundTrips(BTreeMap<Hotkey, u64>),
    /// The scorer may lose this round to a miner, so the round does not age the validator's scores.
    RoundExcused,
    /// The same for some tracks only. The scores of the others age as usual.
    TracksExcused(Vec<TrackId>),
    /// The worker made no tasks for these tracks; comes before [`Self::TasksMade`].
    TracksSkipped(Vec<TrackId>),
}

/// Identifies a worker job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct JobId(pub u64);

/// A job for the node's worker, which is a miner's model or a validator's scorer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Job {
    /// Validator: draw the tasks of a round.
    MakeTasks {
        /// The job's id. The tasks' secrets are kept under this id for scoring.
        job: JobId,
        /// The seed from which the tasks are generated.
        seed: Digest,
        /// Round within the epoch.
        round: u32,
        /// The number of tasks.
        count: u32,
    },
    /// Miner: answer the tasks of one batch.
    Forward {
        /// The job's id.
        job: JobId,
        /// The validator that sent the tasks.
        caller: Caller,
        /// The tasks, or one bundle of them.
        inputs: Vec<Payload>,
        /// Milliseconds from now until the answers are too late to use.
        deadline_ms: u64,
    },
    /// Validator: fetch the bundle with one miner's answers, and keep it for scoring.
    Fetch {
        /// The job's id.
        job: JobId,
        /// The job that made the tasks.
        made: JobId,
        /// The miner.
        miner: Hotkey,
        /// Digest of the bundle's index.
        digest: Digest,
        /// The size of the bundle's body in bytes.
        size: u64,
        /// Milliseconds from now until scoring begins without this bundle.
        deadline_ms: u64,
    },
    /// Validator: score the answers to the tasks of `made`.
    Score {
        /// The job's id.
        job: JobId,
        /// The job that made the tasks.
        made: JobId,
        /// Answers by hotkey, in task order.
        responses: Vec<Response>,
        /// Milliseconds from now until the scores are too late to use.
        deadline_ms: u64,
    },
    /// Miner and validator: pass the results of a certified epoch to the worker.
    Feedback(Box<Feedback>),
    /// Validator, with cross-marking: draw another validator's tasks again, without publishing them.
    Redraw {
        /// The job's id. The tasks' secrets are kept under this id for scoring.
        job: JobId,
        /// The task seed of the other validator.
        seed: Digest,
        /// Round within the epoch.
        round: u32,
        /// The number of tasks.
        count: u32,
        /// Whether the other validator sent its tasks as one bundle.
        as_bundle: bool,
        /// Milliseconds from now until the tasks are too late to use.
        deadline_ms: u64,
    },
    /// Validator, with cross-marking: score the answers to a sample of another validator's
    /// regenerated tasks. Otherwise like [`Job::Score`].
    Mark {
        /// The job's id.
        job: JobId,
        /// The job that drew the tasks.
        made: JobId,
        /// The positions of the tasks to score. The others get no score.
        tasks: Vec<usize>,
        /// The miners' answers to the entire batch.
        responses: Vec<Response>,
        /// Milliseconds from now until the scores are too late to use.
        deadline_ms: u64,
    },
}

/// Answers of one miner to one batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    /// The miner.
    pub hotkey: Hotkey,
    /// The miner's uid in this epoch.
    pub uid: Uid,
    /// One answer per task, with [`Payload::EMPTY`] for a missing one.
    pub outputs: Vec<Payload>,
    /// Milliseconds from the publication of the tasks to the commit.
    pub latency_ms: u64,
}

/// The validator that sent a task batch to a miner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Caller {
    /// The validator's hotkey.
    pub hotkey: Hotkey,
    /// The validator's uid.
    pub uid: Uid,
    /// The validator's stake in rao.
    pub stake: u64,
    /// Whether the validator has a permit.
    pub permit: bool,
}

/// The results of a certified epoch, as passed to a participant's worker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Feedback {
    /// The epoch just certified.
    pub epoch: u64,
    /// This participant's uid.
    pub uid: Uid,
    /// The results of all participants, in uid order.
    pub field: Vec<EpochPerformance>,
}

/// One participant's results in an epoch. Fractions are scaled so that 65535 is 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EpochPerformance {
    /// The participant's uid.
    pub uid: Uid,
    /// The participant's hotkey.
    pub hotkey: Hotkey,
    /// Share of the miners' emission.
    pub incentive: u16,
    /// Share of the validators' emission.
    pub dividends: u16,
    /// Stake-weighted median weight.
    pub consensus: u16,
    /// Rank by incentive; 1 is the highest.
    pub rank: u16,
}
