//! Released items that more general ones have replaced.

use crate::admission::{Admission, Caller, Permit};

/// [`ALL_PROBE_RESULTS`](crate::metrics::ALL_PROBE_RESULTS) without `excused`.
pub const PROBE_RESULTS: [&str; 4] = ["passed", "rejected", "unserved", "skipped"];

impl Admission {
    /// Acquires a slot for a call from the caller's own node; see [`Self::admit_from`].
    #[must_use]
    pub fn admit(&self, caller: Caller) -> Option<Permit> {
        self.admit_from(caller.hotkey, caller)
    }
}
