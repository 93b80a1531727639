//! Steps that several commands share. Each may ask and print, as a command does.
//!
//! A command imports these and `common`, but never another command.

pub(crate) mod entering;
pub(crate) mod joining;
pub(crate) mod prizes;
pub(crate) mod project;
pub(crate) mod registering;
pub(crate) mod running;
pub(crate) mod signing;
pub(crate) mod subnet;
pub(crate) mod voting;
