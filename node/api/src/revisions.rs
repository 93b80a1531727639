//! API types for current subnet parameters and pending revisions.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::tracks::ProposedTracks;
use super::types::Amount;
use crate::parameter_descriptions::ParameterDescription;
use crate::states::Authority;

/// `GET /v1/parameters`: the parameters that apply in the next epoch.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = ParametersReport)]
pub struct InForce {
    /// The epoch being closed, to which the parameters apply.
    pub epoch: u64,
    /// The parameters, ordered by number.
    pub parameters: Vec<ParameterRow>,
    /// The task params, as workers receive them; `null` if the subnet has none.
    pub task_params: Option<serde_json::Value>,
    /// The task params of the manifest.
    pub task_params_genesis: Option<serde_json::Value>,
    /// The descriptions in display order, grouped by topic.
    #[serde(default)]
    pub descriptions: Vec<ParameterDescription>,
    /// The features of this validator's worker that rule out cross-marking. Null on other nodes, and
    /// while the worker is not ready.
    #[serde(default)]
    pub marking_conflicts: Option<Vec<String>>,
}

/// One parameter.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ParameterRow {
    /// The number that identifies the parameter in a revision.
    pub number: u32,
    /// The parameter's key in the manifest.
    pub name: String,
    /// The value as encoded in a revision: rao, milliseconds, or 0 or 1.
    pub value: Amount,
    /// The value in manifest notation.
    pub text: String,
    /// The unit of the value in the manifest.
    pub unit: String,
    /// The genesis value, in manifest notation.
    pub genesis: String,
    /// The authority that may change the parameter: the `owner` alone, or the `committee`. Always
    /// `committee` under the leader rule.
    #[schema(value_type = String)]
    pub class: Authority,
}

/// `GET /v1/revisions`: pending proposals.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = RevisionsReport)]
pub struct Revisions {
    /// The epoch being closed.
    pub epoch: u64,
    /// The owner's coldkey, SS58.
    pub owner: Option<String>,
    /// Minimum epochs before an approved revision takes effect; also applies to one proposed by the
    /// owner.
    pub revision_delay: u64,
    /// Minimum delay in epochs for a revision that the owner decides alone. Closing registration
    /// always takes 2 epochs.
    pub owner_delay: u64,
    /// Stake of the committee.
    pub committee_rao: Amount,
    /// Stake needed to approve a revision: more than two thirds of the committee's.
    pub needed_rao: Amount,
    /// Eligible voters, largest stake first.
    pub approvers: Vec<Approver>,
    /// The pending revisions, ordered by number.
    pub revisions: Vec<RevisionRow>,
    /// Whether participants and their coldkeys come from another chain.
    #[serde(default)]
    pub follows_registry: bool,
    /// The committee's members, largest stake first, if their hotkeys may vote; otherwise empty.
    #[serde(default)]
    pub hotkey_voters: Vec<HotkeyVoter>,
    /// The tables of the revisions that change tracks; omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub proposed_tracks: Vec<ProposedTracks>,
    /// The revisions that the next cut can cancel or roll back; omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub revocable: Vec<Revocable>,
    /// The last change of the task params, while a rollback of it is possible or decided.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_upgrade: Option<LastUpgrade>,
    /// The revisions that would restart trials or end a lead, or whose rollback would; omitted if
    /// there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lead_risks: Vec<crate::lead_risks::RiskyRevision>,
}

/// A revision that over two thirds of the stake can still undo.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Revocable {
    /// The revision's number.
    pub id: u64,
    /// The hotkeys and coldkeys of the members that have voted to undo it, SS58.
    pub voters: Vec<String>,
    /// Total stake of those members.
    pub support_rao: Amount,
}

/// A change of the task params, or of a track's, that is in force.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LastUpgrade {
    /// The number of its revision.
    pub id: u64,
    /// Its first epoch.
    pub since: u64,
    /// The last epoch in which a rollback can be decided.
    pub until: u64,
    /// The task params that a rollback restores.
    pub former_task_params: serde_json::Value,
    /// The earlier tracks, whose params a rollback restores too; omitted if those did not change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_tracks: Vec<crate::tracks::TrackRule>,
    /// The epoch from which they apply again; `null` unless a rollback is decided.
    pub returns_at: Option<u64>,
}

/// A committee member whose node key may vote.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HotkeyVoter {
    /// The node key, SS58.
    pub hotkey: String,
    /// The member's coldkey, SS58.
    pub coldkey: String,
    /// The member's stake, which counts once if both keys approve.
    pub stake_rao: Amount,
    /// The pending revisions that the member's node key or coldkey has approved.
    pub approves: Vec<u64>,
}

/// A coldkey that owns validators on the committee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Approver {
    /// Coldkey, SS58.
    pub coldkey: String,
    /// Total stake of the coldkey's committee members.
    pub stake_rao: Amount,
}

/// A pending proposal.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RevisionRow {
    /// The revision's number.
    pub id: u64,
    /// The coldkey or node key that proposed the revision, SS58.
    pub proposer: String,
    /// Epoch of the cut that includes the proposal.
    pub proposed_at: u64,
    /// The requested first epoch; once decided, the epoch in which the revision takes effect.
    pub effective: u64,
    /// The authority that decides the revision: `owner` or `committee`.
    #[schema(value_type = String)]
    pub class: Authority,
    /// Epoch at whose end the revision was decided; `null` while it waits for approvals.
    pub decided_at: Option<u64>,
    /// Epoch at whose end the revision lapses if it lacks approvals.
    pub lapses_at: u64,
    /// The parameter changes, ordered by parameter number.
    pub changes: Vec<ChangeRow>,
    /// The approving members by coldkey, whichever key signed; largest stake first.
    pub approvals: Vec<Approver>,
    /// Total stake of the approving members.
    pub support_rao: Amount,
    /// The complete new task params, if the revision replaces them; `changes` is then empty.
    pub task_params: Option<serde_json::Value>,
}

/// A change of one parameter.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangeRow {
    /// The parameter's number.
    pub number: u32,
    /// The parameter's key in the manifest.
    pub name: String,
    /// The new value, in manifest notation.
    pub to: String,
    /// The value in force.
    pub from: String,
}
