//! Unsupported: these items serve Ganglion's own crates and may change in any release.

pub use crate::moving::{MOVED_VALUES, moved_values};
pub use crate::snapshots::join::jump::guiding::{
    Descent, Plan, contradicts_checkpoint, cut_past_checkpoint,
};
pub use crate::snapshots::join::jump::{
    AnchorSource, Conflict, Jump, JumpError, Jumper, NoAnchors, OBJECTION_TIME, adopt,
};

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
