//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::catch_up::guard::Guidance;
pub use crate::catch_up::vouching::Doubt;
pub use crate::close::marks::{LOCAL_RESTORED, LOCAL_RESUMED};
pub use crate::close::signing_state::SigningState;
pub use crate::close::voting::{LAUNCH_MS, RESTART_WAIT_MS};
pub use crate::context::Routes;
pub use crate::draft::{Draft, sign_certificate};
pub use crate::lag::{Cause as LagCause, Lag, Stall, Stalls};
pub use crate::participant::hosting::{LOCAL_MARKS, marks_epoch, resume_mark};
pub use crate::round::activity::Freshness;
pub use crate::round::backoff::Backoff;
pub use crate::round::expiry::evaluations_expire;
pub use crate::round::miner::stored::LOCAL_ANSWERS;
pub use crate::round::turns::{Excuse, Incident, RoundEnd, Scheduler, Slot, TrackTask};
pub use crate::round::{scoring, triage};
pub use crate::runner::timed::TimedHost;
