//! Commands for building and trying a subnet on one machine.

pub(crate) mod new;
pub(crate) mod task;
mod templates;
#[cfg(unix)]
pub(crate) mod testnet;
pub(crate) mod worker;
