//! The one way to start a project, for the node, testnets and the commands that do local runs.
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
mod install;
mod installer;
mod interpreter;
mod pack;
mod play;
mod programs;
mod progress;
mod readme;
mod replies;
mod variables;
mod versions;
mod workspace;

pub use allow_list::AllowList;
pub use conditions::{
    STARTUP_TIMEOUT, feature_conflict, limits_of, pack_of, subnet_of, worker_spec,
};
pub use data::{DataError, check_data, check_marking, check_pinned, note_stand_in, read_test_data};
pub use data_links::{LOCAL_LINKS, NODE_LINKS, with_links};
pub use disk::{RESERVE_BYTES, blocking, remove_dir, require_space, scratch};
pub use edits::Watched;
pub use host::Host;
pub use install::{InstallError, Site, note_quoted, prepare, sample, unpack};
pub use pack::{Packed, describe, index_of, parts};
pub use play::answer_log::AnswerLog;
pub use play::comparison::{Comparison, Rival, RivalFiles, compare};
pub use play::evaluating::evaluate;
pub use play::fingerprint::Fingerprint;
pub use play::headroom::Reader;
pub use play::limits::size_hint;
pub use play::lineup::{Entry, Lineup, Player, check_track};
pub use play::plan::{PLAY_TIME, Plan};
pub use play::repeating::Obstacle;
pub use play::report::{DECLARE_LIVE_DATA, Started};
pub use play::rounds::play;
pub use play::standings::Standings;
pub use play::starting::{command_of, failed, first_start, start_hint, started, with_package_hint};
pub use play::submission::{Contestant, require_entry};
pub use play::target::Target;
pub use play::test_set::TestSet;
pub use play::weighing::check_weigh;
pub use programs::{Installed, command_line};
pub use progress::Progress;
pub use readme::readme;
pub use readme::warnings::front_page_warnings;
pub use replies::{disqualification_text, is_forking, record_call, replies_of};
pub use variables::{Variables, configures_workers};
pub use workspace::{Workspace, shared_cache, workspaces};
