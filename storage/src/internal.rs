//! Unsupported: these items serve Ganglion's own crates and may change in any release.

pub use crate::backfill::Backfill;
pub use crate::carried::LOCAL_LOG;
pub use crate::certificate_log::patch::LogRepair;
pub use crate::certificate_log::prune::inspect_pruned;
pub use crate::check::history::{Expected, Missing, check_history, held_epochs};
pub use crate::check::{CheckedFile, FileDamage, check_file, check_open_file, checked_files};
pub use crate::epoch_set::EpochSet;
pub use crate::jump::inspect_gaps;
pub use crate::layout::{Backup, Check, Move, Part, Relaunch, is_parent_dir, parent_dir};
pub use crate::local_file::{read_local, write_local};
pub use crate::record_file::RecordFile;
pub use crate::repair::drop_history;
pub use crate::salvage::Salvage;
pub use crate::signer::was_exported;
pub use crate::signing::moving::{export_log, open_history_on};
pub use crate::sled_backend::system_error;
pub use crate::sync_time::take_sync_time;
