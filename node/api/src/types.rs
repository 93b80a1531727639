//! Request and response types of the HTTP API, version 1.
//!
//! Amounts are rao: a number up to 2^53, a string above it, so that no JSON reader rounds. Hashes are
//! lower-case hexadecimal, keys SS58, times unix milliseconds, fractions `0..=65535` as in Yuma.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;

use super::history::EpochGaps;
use super::links::LinkedUid;
use super::tracks::{MinerTrack, TrackOutcome};
use crate::competition::{DisplayName, PayoutOutcome};
use crate::condition::{Connectivity, Notice, Presence, Scoring};
use crate::lead_risks::{LeadAtRisk, RevisionRisks};
use crate::outcomes::OwnOutcomes;
use crate::states::{NodeRole, OpState, Phase, Reach, WorkerStatus};
use crate::tracks::OwnTrack;

pub use super::accounts::{Account, Delegation, Unbonding, Waiting};
pub use super::amount::Amount;
pub use super::anchors::{
    AnchorEntry, AnchorFound, AnchorStatus, DailyCost, FlightSeen, WitnessSeen,
};
pub use super::marking::{MarkingMeasure, MarkingReport};
pub use super::registry::{RegistryPoint, RegistryView};
pub use super::revisions::{Approver, ChangeRow, InForce, ParameterRow, RevisionRow, Revisions};
pub use super::stages::{
    ReplayReport, RootReport, RowReport, StageDigest, StageReport, StageRow, StageRows, Stages,
};

/// Sync progress.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SyncStatus {
    /// Epochs verified and executed since syncing began.
    pub verified: u64,
    /// Epochs left to fetch, according to peers.
    pub left: u64,
    /// Epochs verified per second; null before the first response.
    pub epochs_per_second: Option<f64>,
    /// Estimated seconds remaining.
    pub eta_s: Option<u64>,
}

/// `GET /v1/status`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = StatusReport)]
pub struct Status {
    /// Program version.
    pub version: String,
    /// Subnet id, hex.
    pub subnet: String,
    /// Name in the manifest.
    pub name: String,
    /// This node's hotkey, SS58.
    pub hotkey: String,
    /// This node's libp2p peer id.
    pub peer_id: String,
    /// `validator`, `miner` or `observer` (no uid).
    #[schema(value_type = String)]
    pub role: NodeRole,
    /// This node's uid.
    pub uid: Option<u16>,
    /// Listen and relay addresses, including `/p2p/`.
    pub listen: Vec<String>,
    /// Whether others can connect to this node: `unknown`, `public` or `behind_nat`.
    #[serde(default)]
    #[schema(value_type = String)]
    pub reach: Reach,
    /// Last certified epoch; 0 is genesis.
    pub epoch: u64,
    /// Cut id of the last certified epoch.
    pub cut: String,
    /// The epoch being closed.
    pub closing: u64,
    /// `waiting`, `window`, `lists`, `agreement` or `catching_up`.
    #[schema(value_type = String)]
    pub phase: Phase,
    /// Milliseconds until the window closes; 0 once it has.
    pub deadline_in_ms: u64,
    /// Epoch length in milliseconds.
    pub epoch_ms: u64,
    /// Genesis time.
    pub genesis_time: u64,
    /// Agreement round at this height, once started.
    pub round: Option<u32>,
    /// Whether this node signs votes, lists and weights.
    pub signing: bool,
    /// Reason for the signing status.
    pub signing_reason: String,
    /// Connected peers.
    pub peers: usize,
    /// Epochs that this node missed while it ran.
    pub missed: u64,
    /// Highest epoch reported by a peer, if it is ahead of this node.
    pub behind: Option<u64>,
    /// Sync progress, while syncing.
    #[serde(default)]
    pub sync: Option<SyncStatus>,
    /// Snapshot sync progress, while joining from a snapshot.
    #[serde(default)]
    pub joining: Option<JoinStatus>,
    /// Stake whose lists or votes this node received for its last certified epoch; 0 until it certifies
    /// one after a start. For the stake that is online now, use `presence`.
    pub stake_seen_rao: Amount,
    /// Total stake of the committee.
    pub stake_total_rao: Amount,
    /// Stake that halts the subnet if it goes offline.
    pub stake_to_halt_rao: Amount,
    /// Stake needed to certify.
    pub stake_to_certify_rao: Amount,
    /// Emission budget per epoch.
    pub budget_rao: Amount,
    /// Difficulty of a registration in the next epoch, in expected hashes.
    pub difficulty: u64,
    /// Task type.
    pub task: String,
    /// State of the worker: `none`, `starting`, `ready` or `failing`.
    #[schema(value_type = String)]
    pub worker: WorkerStatus,
    /// The worker's last log line while it is starting, such as a download's progress.
    #[serde(default)]
    pub worker_log: Option<String>,
    /// Why the node stopped, if it did.
    pub halted: Option<String>,
    /// Epochs with two certified cuts: the node is frozen.
    #[serde(default)]
    pub forks: Vec<ForkSeen>,
    /// Always true: `POST /v1/ops` honours the headers that reserve a nonce.
    // The commands of 0.7.0 read this.
    #[serde(default)]
    pub reserves_nonces: bool,
    /// False while the node is syncing, joining or disconnected. All figures refer to `epoch`, and
    /// the subnet may then be further ahead.
    // A running testnet of 0.7.0 reports its nodes without this.
    #[serde(default)]
    pub current: bool,
    /// The stake that this node currently sees online; null if unknown.
    #[serde(default)]
    pub presence: Option<Presence>,
    /// The stake that scores; null if the node is not current, or there is no miner or submission
    /// to score.
    #[serde(default)]
    pub scoring: Option<Scoring>,
    /// Conditions that an operator should know about, the most severe first.
    #[serde(default)]
    pub notices: Vec<Notice>,
    /// How peers reach this node, and whom it cannot reach.
    #[serde(default)]
    pub network: Option<Connectivity>,
    /// This miner's track; omitted on other nodes, and without tracks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub track: Option<OwnTrack>,
    /// The first epoch in which this miner may submit again; omitted unless it pauses after a lost heat.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub submit_from: Option<u64>,
    /// The role that this node is meant to have, and when its work last counted; omitted while it
    /// joins from a snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outcomes: Option<OwnOutcomes>,
}

/// Progress of joining from a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JoinStatus {
    /// The last epoch whose certified cut has been verified.
    pub cut: u64,
    /// The epoch of the snapshot.
    pub epoch: u64,
    /// Chunks downloaded.
    pub chunks: usize,
    /// Total chunks; 0 until the cuts up to the snapshot's epoch are verified.
    pub chunks_all: usize,
    /// Bytes downloaded.
    pub bytes: u64,
    /// Total bytes.
    pub bytes_all: u64,
    /// Download rate; null before the first chunk.
    pub bytes_per_second: Option<u64>,
    /// Seconds left at this rate.
    pub eta_s: Option<u64>,
}

/// Two certified cuts of one epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ForkSeen {
    /// The epoch.
    pub epoch: u64,
    /// The ids of both cuts; empty if the stored proof is corrupt.
    pub cuts: Vec<String>,
    /// The encoded `Fork`, hex: both cuts with their certificates.
    pub proof: String,
}

/// `GET /readyz`: 200 if `ready`, else 503.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Ready {
    /// Whether the node is ready to perform its role.
    pub ready: bool,
    /// Reasons why it is not ready, each with a hint.
    pub reasons: Vec<String>,
    /// Warnings that do not affect readiness, such as a single key that can halt the subnet.
    pub warnings: Vec<String>,
}

impl Status {
    /// Returns whether peers can reach this node neither directly nor through a relay.
    #[must_use]
    pub fn is_hidden(&self) -> bool {
        self.reach == Reach::BehindNat
            && !self.listen.iter().any(|address| address.contains("/p2p-circuit"))
    }
}

/// An element of `GET /v1/peers`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Peer {
    /// Hotkey, SS58.
    pub hotkey: String,
    /// libp2p peer id.
    pub peer_id: String,
    /// Uid, if registered.
    pub uid: Option<u16>,
    /// `validator`, `miner` or `observer`.
    #[schema(value_type = String)]
    pub role: NodeRole,
    /// Known addresses.
    pub addresses: Vec<String>,
    /// Whether connected now.
    pub connected: bool,
    /// Whether connected only through relays.
    #[serde(default)]
    pub relayed: bool,
    /// Gossip score, 0 is neutral.
    pub score: f64,
    /// Round-trip time in milliseconds.
    pub rtt_ms: Option<f64>,
    /// Program and version reported by the peer.
    pub agent: Option<String>,
    /// Whether the peer advertises that it stores the items of every epoch.
    #[serde(default)]
    pub archive: bool,
}

/// `GET /v1/metagraph`: the subnet after the last certified epoch.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = MetagraphReport)]
pub struct Metagraph {
    /// The epoch.
    pub epoch: u64,
    /// The epoch's cut id.
    pub cut: String,
    /// Rows by uid.
    pub rows: Vec<MetagraphRow>,
    /// The fields of `[payout]`.
    #[serde(flatten)]
    pub payout: PayoutOutcome,
    /// The uids that have a linked hotkey; omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<LinkedUid>,
    /// The uids that have a record `name`; omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub names: Vec<DisplayName>,
    /// Each track's result; omitted without tracks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tracks: Vec<TrackOutcome>,
    /// Each miner's track in the next epoch; omitted without tracks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub miner_tracks: Vec<MinerTrack>,
}

/// One participant. Yuma values are from the last epoch, and 0 if it joined in that epoch.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MetagraphRow {
    /// Uid.
    pub uid: u16,
    /// Hotkey, SS58.
    pub hotkey: String,
    /// Coldkey, SS58.
    pub coldkey: String,
    /// `validator` or `miner`.
    #[schema(value_type = String)]
    pub role: NodeRole,
    /// Total stake, including delegations.
    pub stake_rao: Amount,
    /// Stake delegated by others.
    pub delegated_rao: Amount,
    /// The owner's share of the earnings of delegated stake, out of 65535.
    pub take: u16,
    /// Whether the participant may set weights.
    pub permit: bool,
    /// Whether the participant set weights within the activity cutoff.
    pub active: bool,
    /// Stake-weighted median weight.
    pub consensus: u16,
    /// Share of the miner rewards, unless the subnet has the leader rule.
    pub incentive: u16,
    /// Share of the validator rewards.
    pub dividends: u16,
    /// Share of a validator's weights left after clipping to consensus.
    pub validator_trust: u16,
    /// Paid in the last epoch, delegators included.
    pub paid_rao: Amount,
    /// The part of `paid_rao` that went to delegators.
    pub paid_delegators_rao: Amount,
    /// Rank by incentive among miners, from 1; null for a validator. With tracks, the rank by pay
    /// within the track; null on a retired one.
    pub rank: Option<u16>,
    /// Epoch in which the participant last set weights.
    pub last_update: u64,
    /// Epoch in which the participant got this uid; 0 is genesis.
    pub registered_at: u64,
    /// First epoch without immunity. Before it, the uid is replaced only if too few other
    /// candidates remain.
    pub immune_until: u64,
    /// Nonce of the hotkey's next operation.
    pub nonce: u64,
    /// With cross-marking, a committee member's factor in the last epoch. `dividends` does not
    /// include the factor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub marking: Option<MarkingReport>,
}

impl MetagraphRow {
    /// Returns the owner's stake, excluding delegations.
    #[must_use]
    pub const fn own_stake(&self) -> Amount {
        Amount(self.stake_rao.0.saturating_sub(self.delegated_rao.0))
    }
}

/// An epoch's summary: an element of `GET /v1/epochs?from=&limit=`, and part of `GET /v1/epochs/N`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = EpochListEntry)]
pub struct EpochSummary {
    /// The epoch.
    pub epoch: u64,
    /// Cut id.
    pub cut: String,
    /// Id of the previous cut.
    pub prev: String,
    /// Merkle root of the result.
    pub result_root: String,
    /// Merkle root of the state after the epoch.
    pub state_root: String,
    /// Median timestamp of the inclusion lists that the cut cites.
    pub time: u64,
    /// Agreement round in which the cut was decided.
    pub round: u32,
    /// Number of signers of the certificate stored on this node.
    pub signers: usize,
    /// Stake of the certificate's signers in the epoch.
    pub signed_rao: Amount,
    /// Number of inclusion lists that the cut cites.
    pub lists: usize,
    /// Number of items in the cut.
    pub items: usize,
    /// Paid out, including any `burned_pay_rao`.
    pub emitted_rao: Amount,
    /// Stake slashed for offences.
    #[serde(default)]
    pub slashed_rao: Amount,
    /// Milliseconds from this node's deadline to its decision; null if the epoch was synced or
    /// predates the last restart.
    pub latency_ms: Option<u64>,
    /// Whether this node lacked the certificate two epoch lengths after the deadline.
    pub missed: bool,
    /// The fields of `[payout]`.
    #[serde(flatten)]
    pub payout: PayoutOutcome,
    /// Each track's result; omitted without tracks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tracks: Vec<TrackOutcome>,
    /// The data that this node lacks for the epoch.
    #[serde(flatten)]
    pub gaps: EpochGaps,
}

/// `GET /v1/epochs/N`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = EpochReport)]
pub struct EpochDetail {
    /// Summary of the epoch.
    #[serde(flatten)]
    pub summary: EpochSummary,
    /// Hotkeys that signed, SS58.
    pub signed_by: Vec<String>,
    /// Result by uid.
    pub rows: Vec<ResultRow>,
    /// Whether this node stores the epoch's items. If not, the fields derived from them are empty.
    #[serde(default = "yes")]
    pub items_kept: bool,
    /// Number of items of each kind.
    pub item_kinds: std::collections::BTreeMap<String, usize>,
    /// The weight vectors that were used to compute the result.
    pub weights: Vec<WeightsRow>,
    /// Operations and their outcomes.
    pub operations: Vec<OperationOutcome>,
    /// Offences for which the epoch's cut contains evidence.
    #[serde(default)]
    pub evidence: Vec<Offence>,
}

/// An equivocation: two conflicting messages from one signer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Offence {
    /// The offender, SS58.
    pub offender: String,
    /// Message kind: `vote`, `proposal`, `weights` or `weight_commit`.
    pub kind: String,
    /// Epoch of the offence.
    pub epoch: u64,
}

const fn yes() -> bool {
    true
}

/// One row of an epoch's result.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[allow(missing_docs, reason = "as in MetagraphRow")]
pub struct ResultRow {
    pub uid: u16,
    pub hotkey: String,
    pub coldkey: String,
    pub paid_rao: Amount,
    pub consensus: u16,
    pub incentive: u16,
    pub dividends: u16,
    pub validator_trust: u16,
    pub stake_weight: u16,
    pub validator_permit: bool,
    pub active: bool,
    /// With cross-marking, a committee member's factor. `dividends` does not include the factor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub marking: Option<MarkingReport>,
}

/// A validator's weight vector.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WeightsRow {
    /// Uid of the validator.
    pub uid: u16,
    /// The validator's hotkey.
    pub hotkey: String,
    /// `(uid, weight)`.
    pub weights: Vec<(u16, u16)>,
}

/// An operation of a cut.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OperationOutcome {
    /// Item id.
    pub id: String,
    /// The operation's name, such as `register` or `stake`.
    pub operation: String,
    /// The signer, SS58.
    pub signer: String,
    /// The coldkey or hotkey that the operation targets, if any.
    pub target: Option<String>,
    /// The amount in the operation, if any.
    pub amount_rao: Option<Amount>,
    /// `done`, the reason for a failure, or `unknown`, which `/v1/ops/{id}` can resolve.
    pub outcome: String,
}

/// `GET /v1/registration`: current registration requirements.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Registration {
    /// Subnet id.
    pub subnet: String,
    /// The newest cut.
    pub prev: String,
    /// Epoch of the newest cut.
    pub epoch: u64,
    /// Proof of work bound to the newest cut is valid up to this epoch.
    pub holds_until: u64,
    /// Proof-of-work difficulty, in expected hashes.
    pub difficulty: u64,
    /// Current price of a registration by burn.
    pub burn_price_rao: Amount,
    /// Free uids.
    pub free: u16,
    /// The participant that the next registration would replace, if no uid is free and one can be
    /// replaced.
    pub replaces: Option<Replaced>,
    /// Whether registration is open.
    pub allowed: bool,
    /// Maximum registrations per epoch, by work and by burn together.
    pub per_epoch: u16,
    /// Epoch length in milliseconds, for estimating when a registration takes effect.
    pub epoch_ms: u64,
}

/// The participant that the next registration would replace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Replaced {
    /// Uid.
    pub uid: u16,
    /// Hotkey, SS58.
    pub hotkey: String,
    /// Whether it is still immune, and is chosen because too few other candidates remain.
    pub immune: bool,
}

/// Header of `POST /v1/ops` that distinguishes a retry from an identical operation by another
/// sender.
pub const IDEMPOTENCY_KEY: &str = "idempotency-key";
/// Header of `POST /v1/ops`: if `true`, the nonce must not be in use by a pending operation.
pub const EXCLUSIVE_NONCE: &str = "ganglion-exclusive-nonce";
/// Prefix of the `outcome` of an operation that a cut included while a lower nonce was missing. The
/// operation had no effect, and a later cut may execute it.
pub const OUTCOME_GAP: &str = "waiting for";
/// Prefix of the `outcome` of an operation whose nonce was used by another operation in the same
/// cut.
pub const OUTCOME_SUPERSEDED: &str = "superseded by";

/// `POST /v1/ops` and `POST /v1/ops/check`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SubmitOp {
    /// Wire bytes of the signed item, hex. For a check, the signature may be 64 zero bytes.
    #[schema(pattern = "^(0x)?([0-9a-fA-F]{2})+$")]
    pub item: String,
}

/// Response to `POST /v1/ops/check`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = OpForecast)]
pub struct OpCheck {
    /// The epoch being closed, for which the operation was checked.
    pub epoch: u64,
    /// Whether the epoch's cut may include the operation.
    pub admissible: bool,
    /// Whether the operation would succeed, if nothing else changes the state first.
    pub succeeds: bool,
    /// Name of the rule that rejects the operation.
    pub rule: Option<String>,
    /// Description of the violation.
    pub message: Option<String>,
    /// Hint on how to fix the violation.
    #[serde(default)]
    pub cure: Option<String>,
    /// First epoch in which the operation would succeed if nothing else changes, if known.
    pub passes_from_epoch: Option<u64>,
    /// The leads that it would end, whatever its nonce and proof of work; omitted if none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ends_leads: Vec<LeadAtRisk>,
    /// What the revision or rollback that it supports would do; omitted if it affects no contest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision_risks: Option<RevisionRisks>,
}

/// Response to `POST /v1/ops`: accepted and gossiped, not yet decided.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SubmittedOp {
    /// Item id.
    pub id: String,
    /// The earliest epoch whose cut can include the operation.
    pub epoch: u64,
}

/// `GET /v1/ops/ID`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OpStatus {
    /// Item id.
    pub id: String,
    /// `pending`, `decided` or `unknown`; with `since` also `absent`: this node does not hold the
    /// operation, and no cut from that epoch on has executed it.
    #[schema(value_type = String)]
    pub state: OpState,
    /// Epoch of the cut that includes the operation.
    pub epoch: Option<u64>,
    /// Outcome of the operation.
    pub outcome: Option<String>,
}

/// `POST /v1/tasks`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct TaskCall {
    /// Any JSON value that the task type accepts.
    #[schema(value_type = serde_json::Value)]
    pub input: Box<RawValue>,
    /// How many of the best miners to ask, 1 to 16; 1 by default.
    #[serde(default)]
    pub miners: Option<u16>,
    /// Milliseconds to wait, 100 to 600000; 5000 by default.
    #[serde(default)]
    pub timeout_ms: Option<u64>,
}

/// Response to `POST /v1/tasks`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct TaskAnswers {
    /// Answers, best miner first.
    pub answers: Vec<TaskAnswer>,
    /// Miners that did not answer, and why.
    pub failures: Vec<TaskFailure>,
}

/// One miner's answer.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct TaskAnswer {
    /// The answer; null if the request has `omit_output`.
    #[serde(default)]
    #[schema(value_type = serde_json::Value)]
    pub output: Box<RawValue>,
    /// The miner's uid.
    pub uid: u16,
    /// The miner's hotkey.
    pub hotkey: String,
    /// The miner's signed receipt, wire bytes in hex: binds the request to the answer.
    pub receipt: String,
    /// The ed25519 signature in the receipt, hex.
    pub signature: String,
    /// Milliseconds from request to answer.
    pub latency_ms: f64,
    /// The answer exactly as the miner signed it.
    #[serde(default)]
    pub output_json: String,
    /// Hotkey of the node that asked; the receipt's request digest covers it.
    #[serde(default)]
    pub caller: String,
    /// Nonce of the request in decimal; the receipt's request digest covers it.
    #[serde(default)]
    pub nonce: String,
}

/// Response to `GET /v1/tasks/sample`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct TaskSample {
    /// The task's number among the validator's latest tasks.
    pub number: u32,
    /// Number of tasks in the validator's latest batch.
    pub count: u32,
    /// The task input, as `POST /v1/tasks` accepts it.
    #[schema(value_type = serde_json::Value)]
    pub input: Box<RawValue>,
}

/// One miner that did not answer.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct TaskFailure {
    /// The miner's uid.
    pub uid: u16,
    /// The miner's hotkey.
    pub hotkey: String,
    /// Reason for the failure.
    pub reason: String,
}

/// `GET /v1/scores`: this validator's score for one miner.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Score {
    /// Hotkey, SS58.
    pub hotkey: String,
    /// Tasks scored since the node started.
    pub tasks: u64,
    /// Mean score of the last round, 0 to 1.
    pub last: f64,
    /// Moving average, 0 to 1.
    pub average: f64,
}

/// Body of an error response.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ErrorBody {
    /// Stable machine-readable code: `not_found`, `bad_request`, `unavailable`, `timeout`, …
    pub code: String,
    /// Human-readable message.
    pub message: String,
    /// The ledger rule that rejected the request, if any; as in [`OpCheck`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rule: Option<String>,
    /// Hint on how to fix the error.
    #[serde(default)]
    pub cure: Option<String>,
}
