//! Sends an operation from the command line: its flags, warnings, questions and report.

pub(crate) mod balances;
pub(crate) mod consent;
pub(crate) mod describe;
pub(crate) mod hints;
pub(crate) mod lead_warning;
pub(crate) mod receiver;
pub(crate) mod role;
pub(crate) mod sending;
pub(crate) mod staking;
pub(crate) mod summary;
