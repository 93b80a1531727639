//! Inputs: the events that drive a participant.

use ganglion_types::{Digest, Epoch, Fork, Hotkey, Payload, Uid, proto};

use crate::effect::Timer;
use crate::round::supplied::Supplied;

/// Names one gossip message towards the network until its verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct GossipToken(pub u64);

/// Names one incoming request towards the network until its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AnswerToken(pub u64);

/// Names one outgoing request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AskId(pub u64);

/// Names one operation submitted on this node, towards whoever waits for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// Where gossip travels.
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

/// One event of the world outside.
#[derive(Clone, Debug)]
pub enum Input {
    /// The process has started and the network listens.
    Started,
    /// A timer ran out.
    Timer(Timer),
    /// Gossip, unchecked.
    Gossip {
        /// The peer that forwarded it.
        from: Hotkey,
        /// For the verdict.
        token: GossipToken,
        /// Its topic.
        channel: Channel,
        /// The wire bytes.
        bytes: Vec<u8>,
    },
    /// A request of a peer.
    Request {
        /// The peer.
        from: Hotkey,
        /// For the answer.
        token: AnswerToken,
        /// What it asks.
        request: proto::Request,
    },
    /// The answer to a request of ours, or `None` if it failed.
    Response {
        /// The request.
        id: AskId,
        /// The peer asked.
        from: Hotkey,
        /// The answer.
        response: Option<proto::Response>,
    },
    /// A peer is there.
    Connected(Hotkey),
    /// A peer is gone.
    Disconnected(Hotkey),
    /// Tasks that the worker made; empty if it could not.
    TasksMade {
        /// The job.
        job: JobId,
        /// Inputs, in order, or one bundle of them; the worker's side keeps the secrets under the job.
        inputs: Vec<Payload>,
    },
    /// Answers of the worker to one batch.
    Forwarded {
        /// The job.
        job: JobId,
        /// One per task, [`Payload::EMPTY`] for none; or one bundle of them.
        outputs: Vec<Payload>,
    },
    /// A miner's bundle was fetched and verified, or could not be.
    Fetched {
        /// The job.
        job: JobId,
        /// Digest and size of each answer as a [`Payload::Blob`], [`Payload::EMPTY`] for none. No
        /// entries if the fetch failed.
        outputs: Vec<Payload>,
    },
    /// Scores of the worker, per response and task.
    Scored {
        /// The job.
        job: JobId,
        /// For each hotkey one score per task in millionths; `None` is no score.
        scores: Vec<(Hotkey, Vec<Option<i64>>)>,
    },
    /// The oldest epoch that the store can give with its items: those before are gone.
    Oldest(Epoch),
    /// Two certified cuts of one epoch, both verified against the committee that the store has for it: the
    /// epoch may be any past one, of which this participant remembers the last few only.
    Forked(Box<Fork>),
    /// An operation submitted on this node: the wire bytes of an item.
    Submit {
        /// Who waits.
        ticket: Ticket,
        /// The wire bytes.
        bytes: Vec<u8>,
    },
    /// Another validator's tasks were drawn again.
    Redrawn {
        /// The job.
        job: JobId,
        /// A payload with the digest of each input, or one bundle; none if the worker failed.
        inputs: Vec<Payload>,
    },
    /// With cross-marking, comes before [`Input::Scored`], whose scores do not include these factors.
    ServiceFactors {
        /// The job that scores.
        job: JobId,
        /// Each miner's factor in millionths.
        factors: Vec<(Hotkey, i64)>,
    },
    /// An event of the optional rules.
    Extension(InputExtension),
}

/// Events of the optional rules. Later ones are added here, so that [`Input`] needs no further variants.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum InputExtension {
    /// The vector of the validator's own program, in a subnet with external weights.
    Supply(Supplied),
    /// The result of the worker method `weigh`; comes before [`Input::Scored`].
    Weighed {
        /// The job that scores.
        job: JobId,
        /// The new vector, which may be empty; `None` keeps the last one valid.
        values: Option<Vec<(Hotkey, u64)>>,
    },
    /// In place of [`Self::Weighed`]: the last vector stays until it expires.
    WeighFailed {
        /// The job that scores.
        job: JobId,
    },
    /// In place of [`Input::TasksMade`]: the worker may not run, so the validator sets no weights in
    /// this epoch. Its averages would come from code that the subnet no longer uses.
    Abstain,
}

/// Names one job of the worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct JobId(pub u64);

/// Work for the model or the scorer beside the node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Job {
    /// Validator: draw the tasks of a round.
    MakeTasks {
        /// Names the job; its secrets are kept under this name for scoring.
        job: JobId,
        /// Seed of the draw.
        seed: Digest,
        /// Round within the epoch.
        round: u32,
        /// How many.
        count: u32,
    },
    /// Miner: answer the tasks of one batch.
    Forward {
        /// Names the job.
        job: JobId,
        /// The validator that asks.
        caller: Caller,
        /// The tasks, or one bundle of them.
        inputs: Vec<Payload>,
        /// Milliseconds from now until the answers are worthless.
        deadline_ms: u64,
    },
    /// Validator: fetch the bundle with one miner's answers, and keep it for scoring.
    Fetch {
        /// Names the job.
        job: JobId,
        /// The job that made the tasks.
        made: JobId,
        /// The miner.
        miner: Hotkey,
        /// Digest of the bundle's index.
        digest: Digest,
        /// Bytes of its body.
        size: u64,
        /// Milliseconds from now until scoring begins without it.
        deadline_ms: u64,
    },
    /// Validator: score the answers to the tasks of `made`.
    Score {
        /// Names the job.
        job: JobId,
        /// The job that made the tasks.
        made: JobId,
        /// Answers by hotkey, in task order.
        responses: Vec<Response>,
        /// Milliseconds from now until the scores are worthless.
        deadline_ms: u64,
    },
    /// Both: what the epoch brought.
    Feedback(Box<Feedback>),
    /// Validator, with cross-marking: draw another validator's tasks again, without publishing them.
    Redraw {
        /// Names the job; its secrets are kept under this name for scoring.
        job: JobId,
        /// That validator's seed.
        seed: Digest,
        /// Round within the epoch.
        round: u32,
        /// How many.
        count: u32,
        /// Whether it sent them as one bundle.
        as_bundle: bool,
        /// Milliseconds from now until the tasks are worthless.
        deadline_ms: u64,
    },
    /// Validator, with cross-marking: as [`Job::Score`], for some of the tasks that were drawn again.
    Mark {
        /// Names the job.
        job: JobId,
        /// The job that drew the tasks.
        made: JobId,
        /// The positions of the tasks to score. The others get no score.
        tasks: Vec<usize>,
        /// Answers to the whole batch.
        responses: Vec<Response>,
        /// Milliseconds from now until the scores are worthless.
        deadline_ms: u64,
    },
}

/// Answers of one miner to one batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    /// The miner.
    pub hotkey: Hotkey,
    /// Its uid in this epoch.
    pub uid: Uid,
    /// One per task, [`Payload::EMPTY`] for none.
    pub outputs: Vec<Payload>,
    /// Milliseconds from the publication of the tasks to the commit.
    pub latency_ms: u64,
}

/// Who asks a miner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Caller {
    /// Its hotkey.
    pub hotkey: Hotkey,
    /// Its uid.
    pub uid: Uid,
    /// Its stake in rao.
    pub stake: u64,
    /// Whether it holds a permit.
    pub permit: bool,
}

/// What an epoch brought to one participant, and to the field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Feedback {
    /// The epoch just certified.
    pub epoch: u64,
    /// Own uid.
    pub uid: Uid,
    /// Every participant, by uid.
    pub field: Vec<EpochPerformance>,
}

/// One participant's part in an epoch's result. Fractions are of 65535.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EpochPerformance {
    /// Its uid.
    pub uid: Uid,
    /// Its hotkey.
    pub hotkey: Hotkey,
    /// Share of the miners' part.
    pub incentive: u16,
    /// Share of the validators' part.
    pub dividends: u16,
    /// Stake-weighted median weight.
    pub consensus: u16,
    /// Place by incentive, from 1.
    pub rank: u16,
}

/// Former name of [`EpochPerformance`].
#[deprecated(note = "renamed to `EpochPerformance`")]
pub type Standing = EpochPerformance;
