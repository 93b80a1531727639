//! Helpers that several command families share.

pub(crate) mod address;
pub(crate) mod api;
pub(crate) mod archive;
pub(crate) mod freshness;
pub(crate) mod meter;
pub(crate) mod pace;
pub(crate) mod progress;
pub(crate) mod stopped;
pub(crate) mod syncing;
pub(crate) mod unlocked;
