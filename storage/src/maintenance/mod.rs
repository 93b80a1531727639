//! Checks, repairs and migrations of a data directory.

pub(crate) mod check;
pub mod inspect;
pub(crate) mod look;
pub(crate) mod migrate;
pub(crate) mod migrate_tables;
pub(crate) mod relocate;
pub(crate) mod repair;
pub(crate) mod salvage;
