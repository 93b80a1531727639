//! API types for an epoch's stages, their rows, and replay reports.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// `GET /v1/epochs/N/stages`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Stages {
    /// The epoch.
    pub epoch: u64,
    /// The epoch's cut id.
    pub cut: String,
    /// State tables by number, then the result, then the next committee.
    pub stages: Vec<StageDigest>,
}

/// One stage of [`Stages`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StageDigest {
    /// The stage's name.
    pub name: String,
    /// Number of rows in the stage.
    pub rows: u64,
    /// Digest of all rows.
    pub digest: String,
}

/// `GET /v1/epochs/N/stages/NAME`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StageRows {
    /// The epoch.
    pub epoch: u64,
    /// Name of the stage.
    pub stage: String,
    /// Rows in ascending key order.
    pub rows: Vec<StageRow>,
    /// Whether more rows follow; request them with `after` set to the last key.
    pub more: bool,
}

/// One row of a stage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StageRow {
    /// The row's key, hex.
    pub key: String,
    /// The row's value, hex.
    pub value: String,
}

/// `GET /v1/epochs/N/replay`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReplayReport {
    /// The epoch.
    pub epoch: u64,
    /// The epoch's cut id.
    pub cut: String,
    /// Whether everything that could be compared is equal.
    pub holds: bool,
    /// One comparison for each Merkle root of the cut.
    pub roots: Vec<RootReport>,
    /// One comparison for each stage.
    pub stages: Vec<StageReport>,
    /// The first differing row: `ours` is stored, `theirs` is re-executed.
    pub difference: Option<RowReport>,
}

/// One root of a [`ReplayReport`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RootReport {
    /// The root's name.
    pub name: String,
    /// The root in the certified cut.
    pub certified: String,
    /// The root computed by re-execution.
    pub executed: String,
}

/// One stage of a [`ReplayReport`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StageReport {
    /// The stage's name.
    pub name: String,
    /// Number of rows produced by re-execution.
    pub rows: u64,
    /// Digest of the rows produced by re-execution.
    pub executed: String,
    /// Digest of the stored rows; null if that epoch's rows are not stored.
    pub stored: Option<String>,
}

/// A row that differs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RowReport {
    /// Name of the stage.
    pub stage: String,
    /// The row's key, human-readable.
    pub item: String,
    /// The row's key, hex.
    pub key: String,
    /// Local value, hex; null if the row is absent.
    pub ours: Option<String>,
    /// The value compared against, hex; null if the row is absent.
    pub theirs: Option<String>,
}
