//! Commands that sign operations with a coldkey or hotkey, or show what it holds.

pub(crate) mod delegation;
pub(crate) mod funds;
pub(crate) mod link;
pub(crate) mod membership;
pub(crate) mod operation;
pub(crate) mod payee;
pub(crate) mod record;
pub(crate) mod register;
pub(crate) mod rotate;
pub(crate) mod seats;
pub(crate) mod set_track;
pub(crate) mod show;
