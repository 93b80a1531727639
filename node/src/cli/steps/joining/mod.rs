//! Sets up a node in a subnet, and enrolls it once it runs.

pub(crate) mod args;
pub(crate) mod commands;
pub(crate) mod enroll;
mod entry;
pub(crate) mod first_start;
mod flag_steps;
pub(crate) mod founder_line;
pub(crate) mod founding;
pub(crate) mod keys;
pub(crate) mod nodes;
mod once;
pub(crate) mod overview;
pub(crate) mod package;
pub(crate) mod self_test;
pub(crate) mod setup;
pub(crate) mod successor;
pub(crate) mod summary;
pub(crate) mod switching;
mod watch;
