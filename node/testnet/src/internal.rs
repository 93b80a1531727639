//! Unsupported: these items serve Ganglion's own crates and may change in any release.

pub use crate::export::{Export, Exported, Target};
pub use crate::launched::{Launched, log_to, set_home};
pub use crate::project::{line_up, runner_of, set_host, stand_in_of};
pub use crate::report::file::{Format, ReportFile};
pub use crate::spec::service::image_name;
pub use crate::timeline::{Entry, Moment};
pub use crate::tracks::tracks_table;

pub use crate::queries::{MissingSubmission, start_services};
