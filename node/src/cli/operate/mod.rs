//! Commands that set up, run, diagnose and repair a node.

pub(crate) mod anchor;
pub(crate) mod backup;
pub(crate) mod config;
pub(crate) mod db;
pub(crate) mod doctor;
pub(crate) mod init;
pub(crate) mod recover;
pub(crate) mod restore;
pub(crate) mod run;
pub(crate) mod set_weights;
pub(crate) mod snapshot;
pub(crate) mod subtensor;
