//! Commands that document the program itself.

mod alerts;
mod command_page;
pub(crate) mod completions;
pub(crate) mod explain;
pub(crate) mod flags;
pub(crate) mod groups;
pub(crate) mod reference;
