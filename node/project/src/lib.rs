//! The one way to start a project, for the node, testnets and the commands that do local runs.
//!
//! ```text
//! directory ──► Packed ──► unpack ──► Installed ──► Program ──► a node's worker, or a local run
//!                                      ▲     ▲
//!                                   Host    Workspace
//! ```
//!
//! `Host` has this machine's settings, which never come from a project's files. A `Workspace` keeps
//! an author's environments between commands. Only a validator's `Program` ever names test data.

mod allow_list;
mod conditions;
mod data;
mod data_links;
mod disk;
mod edits;
mod host;
mod indexes;
mod install;
mod installer;
#[doc(hidden)]
pub mod internal;
mod interpreter;
mod pack;
mod play;
mod programs;
mod progress;
mod readme;
mod replies;
mod variables;
mod versions;
mod workspace;
