//! Past epochs: the certificate log, results, snapshots and forks.

pub(crate) mod backfill;
pub(crate) mod bundle;
pub mod certificate_log;
pub(crate) mod epoch_set;
pub(crate) mod fork_file;
pub(crate) mod logged_items;
pub(crate) mod partial;
pub(crate) mod results;
pub(crate) mod retention;
pub mod snapshots;
