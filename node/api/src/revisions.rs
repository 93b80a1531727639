//! API types for current subnet parameters and pending revisions.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::types::Amount;

/// `GET /v1/parameters`: the parameters that apply in the next epoch.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct InForce {
    /// The epoch being closed, to which they apply.
    pub epoch: u64,
    /// By number.
    pub parameters: Vec<ParameterRow>,
    /// The task params, as workers receive them; `null` if the subnet has none.
    pub task_params: Option<serde_json::Value>,
    /// The task params of the manifest.
    pub task_params_genesis: Option<serde_json::Value>,
}

/// One parameter.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ParameterRow {
    /// Its number in a revision.
    pub number: u32,
    /// Its key in the manifest.
    pub name: String,
    /// The value as encoded in a revision: rao, milliseconds, or 0 or 1.
    pub value: Amount,
    /// The value in manifest notation.
    pub text: String,
    /// The manifest's unit.
    pub unit: String,
    /// The genesis value, in manifest notation.
    pub genesis: String,
    /// Who may change it: `owner` alone, or the `committee`. Under the leader rule always the latter.
    pub class: String,
}

/// `GET /v1/revisions`: pending proposals.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Revisions {
    /// The epoch being closed.
    pub epoch: u64,
    /// The owner's coldkey, SS58.
    pub owner: Option<String>,
    /// Minimum epochs before an approved revision takes effect; also applies to one proposed by the
    /// owner.
    pub revision_delay: u64,
    /// Minimum delay for a revision that the owner decides alone. Closing registration always takes 2.
    pub owner_delay: u64,
    /// Stake of the committee.
    pub committee_rao: Amount,
    /// The least stake that is more than two thirds of it.
    pub needed_rao: Amount,
    /// Eligible voters, largest stake first.
    pub approvers: Vec<Approver>,
    /// By number.
    pub revisions: Vec<RevisionRow>,
}

/// `GET /v1/revisions`, with the node keys that vote.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RevisionsReport {
    /// The proposals, and the voters by coldkey.
    #[serde(flatten)]
    pub pending: Revisions,
    /// Whether participants and their coldkeys come from another chain.
    #[serde(default)]
    pub follows_registry: bool,
    /// The committee's members, largest stake first, if their hotkeys may vote; otherwise empty.
    #[serde(default)]
    pub hotkey_voters: Vec<HotkeyVoter>,
}

/// A committee member whose node key may vote.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HotkeyVoter {
    /// The node key, SS58.
    pub hotkey: String,
    /// Its coldkey, SS58.
    pub coldkey: String,
    /// Its stake, which counts once if both keys approve.
    pub stake_rao: Amount,
    /// The pending revisions that either key has approved.
    pub approves: Vec<u64>,
}

/// A coldkey with members on the committee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Approver {
    /// Coldkey, SS58.
    pub coldkey: String,
    /// Stake of its members.
    pub stake_rao: Amount,
}

/// A pending proposal.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RevisionRow {
    /// Its number.
    pub id: u64,
    /// The coldkey or node key that proposed it, SS58.
    pub proposer: String,
    /// Epoch of the cut that includes it.
    pub proposed_at: u64,
    /// The requested first epoch; once decided, the epoch in which it takes effect.
    pub effective: u64,
    /// Who decides it: `owner` or `committee`.
    pub class: String,
    /// Epoch at whose end it was decided, `null` while it waits for approvals.
    pub decided_at: Option<u64>,
    /// Without enough approvals it lapses at the end of this epoch.
    pub lapses_at: u64,
    /// What changes, by number.
    pub changes: Vec<ChangeRow>,
    /// The approving members by coldkey, whichever key signed; largest stake first.
    pub approvals: Vec<Approver>,
    /// Their stake.
    pub support_rao: Amount,
    /// The complete new task params, if it replaces those; `changes` is then empty.
    pub task_params: Option<serde_json::Value>,
}

/// A change of one parameter.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangeRow {
    /// The parameter's number.
    pub number: u32,
    /// Its key in the manifest.
    pub name: String,
    /// The new value, in manifest notation.
    pub to: String,
    /// The value in force.
    pub from: String,
}
