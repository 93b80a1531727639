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
