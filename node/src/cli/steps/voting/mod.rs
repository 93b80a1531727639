//! Proposes revisions, and votes on them.

pub(crate) mod admission;
pub(crate) mod consequences;
pub(crate) mod diff;
pub(crate) mod revisions;
pub(crate) mod sending;
pub(crate) mod task_params;
pub(crate) mod upgrade;
pub(crate) mod voter;
