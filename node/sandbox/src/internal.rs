//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::archive::pack::list_submission;
pub use crate::episodes::{Episodes, Played, Tasks};
pub use crate::error::may_be_disconnect;
pub use crate::instance::error_code;
pub use crate::sandbox::{Resident, can_pause, check_bubblewrap, is_custom, tcp_warning};

/// Precedes the digest at the end of a directory's name, if the submission in it never changes.
pub const DIGEST_MARK: &str = ".content-";
