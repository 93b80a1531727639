//! Response types of `GET /v1/subnet` and `GET /v1/node`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::states::Access;

/// `GET /v1/subnet`: what the subnet does, under the rules now in force.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = SubnetReport)]
pub struct SubnetInfo {
    /// Subnet id, hex.
    pub subnet: String,
    /// Name in the manifest.
    pub name: String,
    /// Coldkey that receives the owner's share of the emission, SS58.
    pub owner: Option<String>,
    /// Genesis time.
    pub genesis_time: u64,
    /// Id of the cut of epoch 0.
    pub genesis_cut: String,
    /// Task type.
    pub task: String,
    /// Scorer that validators run.
    pub scorer: String,
    /// Tasks per validator and round.
    pub batch_size: u32,
    /// Weights are proportional to the score raised to this power.
    pub score_power: u32,
    /// Weight of the latest score in a miner's moving average, in millionths.
    pub alpha: u32,
    /// Largest input of one task.
    pub max_input_bytes: u32,
    /// The task params; null if the subnet has none.
    pub task_params: Option<serde_json::Value>,
    /// Epoch length in milliseconds.
    pub epoch_ms: u64,
    /// Milliseconds from the start of an epoch to the deadline for miners' commitments.
    pub commit_deadline_ms: u64,
    /// Milliseconds until miners reveal their answers.
    pub reveal_ms: u64,
    /// Milliseconds until validators publish their weights.
    pub weights_ms: u64,
    /// Whether weights are committed first and revealed later.
    pub commit_reveal: bool,
    /// Share of stake that must support a consensus weight.
    pub kappa: u16,
    /// Epochs until unstaked funds are released.
    pub unbonding_epochs: u64,
    /// Registered participants.
    pub uids: usize,
    /// Maximum number of participants.
    pub max_uids: u16,
    /// Whether validators' own programs set the weights, so that there are no rounds; omitted if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub external_weights: bool,
}

/// `GET /v1/node`: what this node stores and offers to the caller.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct NodeInfo {
    /// `full`, or `public` for a caller of the published explorer.
    #[schema(value_type = String)]
    pub access: Access,
    /// Whether the caller may send tasks and chat requests.
    pub playground: bool,
    /// Whether `/v1/anchors` is available.
    pub anchors: bool,
    /// Whether `/v1/registry` is available.
    pub registry: bool,
    /// The name that the worker reports, while it is ready.
    pub worker_name: Option<String>,
    /// The version that the worker reports, while it is ready.
    pub worker_version: Option<String>,
    /// Oldest epoch after genesis whose result is stored.
    pub first_epoch: u64,
    /// Oldest epoch whose items, such as weights and operations, are stored.
    pub items_from: u64,
    /// Whether the node is ready to perform its role, as in `/readyz`.
    pub ready: bool,
    /// Reasons why the node is not ready, as in `/readyz`.
    pub reasons: Vec<String>,
    /// Warnings that do not affect readiness, as in `/readyz`.
    pub warnings: Vec<String>,
}
