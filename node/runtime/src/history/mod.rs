//! Past epochs: reading, fetching and pruning them, and catching up after an absence.

pub mod epochs;
pub mod read_error;
pub(crate) mod returning;
pub mod shared_reader;
pub mod snapshots;
pub mod sources;
pub(crate) mod upkeep;
