//! Unsupported: these items serve Ganglion's own crates and may change in any release.

pub use crate::allow_list::AllowList;
pub use crate::conditions::{
    STARTUP_TIMEOUT, feature_conflict, limits_of, pack_of, subnet_of, worker_spec,
};
pub use crate::data::{
    DataError, check_data, check_marking, check_pinned, note_stand_in, read_test_data,
};
pub use crate::data_links::{LOCAL_LINKS, NODE_LINKS, with_links};
pub use crate::disk::{RESERVE_BYTES, blocking, remove_dir, require_space, scratch};
pub use crate::edits::Watched;
pub use crate::host::Host;
pub use crate::install::{InstallError, Site, note_quoted, prepare, sample, unpack};
pub use crate::installer::PIP_INSTALL;
pub use crate::pack::{Packed, describe, index_of, parts};
pub use crate::play::comparison::{Comparison, Rival, RivalFiles, compare};
pub use crate::play::evaluating::evaluate;
pub use crate::play::headroom::Reader;
pub use crate::play::limits::size_hint;
pub use crate::play::lineup::{Entry, Lineup, Player, check_track};
pub use crate::play::plan::{PLAY_TIME, Plan};
pub use crate::play::report::{DECLARE_LIVE_DATA, Started};
pub use crate::play::rounds::play;
pub use crate::play::standings::Standings;
pub use crate::play::starting::{
    command_of, failed, first_start, start_hint, started, with_package_hint,
};
pub use crate::play::submission::{Contestant, require_entry};
pub use crate::play::weighing::check_weigh;
pub use crate::programs::{Installed, command_line};
pub use crate::progress::Progress;
pub use crate::readme::readme;
pub use crate::readme::warnings::front_page_warnings;
pub use crate::replies::{disqualification_text, record_call, replies_of};
pub use crate::variables::{Variables, configures_workers};
pub use crate::workspace::{Workspace, shared_cache, workspaces};
