//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::catch_up::guard::Guidance;
pub use crate::close::marks::{LOCAL_RESTORED, LOCAL_RESUMED};
pub use crate::context::Routes;
pub use crate::participant::hosting::{
    LOCAL_MARKS, awaits_guidance, guard_history, is_lean, is_mute, lacks_votes, marks_epoch,
    restore_marks, resume_mark,
};
pub use crate::round::turns::{Excuse, Incident, RoundEnd, Scheduler, Slot};
