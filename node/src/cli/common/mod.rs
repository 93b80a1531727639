//! Helpers that several command families share.

pub(crate) mod address;
pub(crate) mod api;
pub(crate) mod archive;
pub(crate) mod clock;
pub(crate) mod freshness;
pub(crate) mod key_cache;
pub(crate) mod local_nodes;
pub(crate) mod meter;
pub(crate) mod names;
pub(crate) mod node_choice;
pub(crate) mod password;
pub(crate) mod progress;
pub(crate) mod runtime;
pub(crate) mod settings;
pub(crate) mod stopped_node;
pub(crate) mod syncing;
pub(crate) mod tables;
pub(crate) mod terminal;
