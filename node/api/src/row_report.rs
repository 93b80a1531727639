//! Converts the ledger's report of a differing row to its API type.

use ganglion_consensus::ledger::stages::{StageDifference, show_key, stage_name};
use ganglion_types::hex;

use crate::types::RowReport;

impl From<&StageDifference> for RowReport {
    fn from(found: &StageDifference) -> Self {
        Self {
            stage: stage_name(found.number).into(),
            item: show_key(found.number, &found.key),
            key: hex(&found.key),
            ours: found.ours.as_deref().map(hex),
            theirs: found.theirs.as_deref().map(hex),
        }
    }
}
