//! Unsupported: these items serve Ganglion's own crates and may change in any release.

pub use crate::backfill::{Backfiller, StoreAccess};
pub use crate::doubt::{
    is_late_and_empty, is_unproven, mark_copied, mark_empty, set_unproven, waits_for_peer,
};
pub use crate::eras::{Rows, keep_pay, stored_cut};
pub use crate::milestones::{MILESTONE_EPOCHS, Milestone};
pub use crate::moving::{MOVED_VALUES, moved_values};
pub use crate::pruning::{
    Pruning, creation_time, is_created_under_rules_3, maintain_log, renew_mark,
};
pub use crate::rebuilding::{can_rebuild, ensure_rebuildable, last_break, restore_snapshot_cuts};
pub use crate::retention_mark::mark_if_new;
pub use crate::snapshots::join::catch_up::host::{
    Action, CatchUpHost, Observation, Setback, Trust, require_guidance,
};
pub use crate::snapshots::join::catch_up::{CatchUp, CatchUpState, OBJECTION_TIME};
pub use crate::snapshots::join::jump::{
    AnchorSource, Conflict, Jump, JumpError, Jumper, NoAnchors, OwnCuts, adopt,
};
use crate::snapshots::join::{Fetched, JoinError, Joiner, Surroundings};
pub use crate::store_writer::{defer_writes, finish_writes};

/// Joins from a snapshot near the checkpoint. `None` if the peers' snapshots are far from it, or
/// they lack the cuts in between. The node then starts at genesis, and uses snapshot sync.
///
/// # Errors
/// As [`Joiner::join`].
pub async fn join_nearby(
    joiner: &Joiner<'_, impl Surroundings>,
) -> Result<Option<Fetched>, JoinError> {
    joiner.fetch(true).await
}

/// The id of an archive's cut of `epoch`; `None` if it neither has that cut nor builds on it.
///
/// # Errors
/// Fails if the archive is unreadable or belongs to another subnet.
pub fn cut_in_archive(
    manifest: &std::sync::Arc<ganglion_types::Manifest>,
    from: &mut dyn std::io::Read,
    epoch: ganglion_types::Epoch,
) -> Result<Option<ganglion_types::CutId>, crate::archive::ArchiveError> {
    crate::archive::cut_in(manifest, from, epoch)
}
