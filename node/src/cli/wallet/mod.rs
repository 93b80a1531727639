//! Commands that sign operations with a coldkey or hotkey, and the steps that they share.

pub(crate) mod balances;
pub(crate) mod burn;
pub(crate) mod consent;
pub(crate) mod delegation;
pub(crate) mod describe;
pub(crate) mod funds;
pub(crate) mod hints;
pub(crate) mod journal;
pub(crate) mod lead_warning;
pub(crate) mod link;
pub(crate) mod membership;
pub(crate) mod nonces;
pub(crate) mod operation;
pub(crate) mod payee;
pub(crate) mod receiver;
pub(crate) mod record;
pub(crate) mod register;
pub(crate) mod retry;
pub(crate) mod role;
pub(crate) mod rotate;
pub(crate) mod seats;
pub(crate) mod sending;
pub(crate) mod set_track;
pub(crate) mod show;
pub(crate) mod signed;
pub(crate) mod tracker;
