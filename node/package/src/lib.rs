//! Packs, installs and confines a project, for the node, testnets and the commands that do local runs.
//!
//! ```text
//! directory ──► Packed ──► unpack ──► Installed ──► Program ──► a node's worker, or a local run
//!                                      ▲     ▲
//!                                   Host    Workspace
//! ```
//!
//! `Host` has this machine's settings, which never come from a project's files. A `Workspace` keeps
//! an author's environments between commands. Only a validator's `Program` ever names test data.

mod allow_list;
mod conditions;
mod data;
mod data_links;
mod disk;
mod edits;
mod host;
mod indexes;
pub mod install;
mod installer;
mod interpreter;
mod pack;
mod programs;
mod progress;
pub mod readme;
mod variables;
mod versions;
mod workspace;

pub use allow_list::AllowList;
pub use conditions::{
    STARTUP_TIMEOUT, feature_conflict, limits_of, pack_of, subnet_of, unmarkable_feature,
    worker_spec,
};
pub use data::{DataError, check_data, check_marking, check_pinned, note_stand_in, read_test_data};
pub use data_links::{LOCAL_LINKS, NODE_LINKS, with_links};
pub use disk::{RESERVE_BYTES, blocking, remove_dir, require_space, scratch};
pub use edits::Watched;
pub use host::Host;
pub use install::{InstallError, Site, note_quoted, prepare, sample, unpack};
pub use pack::{Packed, describe, index_of, parts};
pub use programs::{Installed, command_line};
pub use progress::Progress;
pub use readme::readme;
pub use readme::warnings::front_page_warnings;
pub use variables::{Variables, configures_workers};
pub use workspace::{Workspace, shared_cache, workspaces};
