//! Who owns a data directory.

/// Returns whether this process is root and another user owns the directory. That user or its
/// worker can edit the settings, so root must not run programs named there.
pub fn is_of_another_user(data_dir: &std::path::Path) -> bool {
    use std::os::unix::fs::MetadataExt as _;
    rustix::process::geteuid().is_root() && data_dir.metadata().is_ok_and(|meta| meta.uid() != 0)
}
