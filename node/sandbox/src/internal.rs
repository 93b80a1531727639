//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::archive::pack::list_submission;
pub use crate::episodes::{Episodes, Played, Tasks};
pub use crate::sandbox::{Resident, check_bubblewrap, tcp_warning};

pub use crate::spec::DIGEST_MARK;
