//! Commands that document the program itself.

mod alerts;
mod command_page;
pub(crate) mod completions;
mod entries;
pub(crate) mod explain;
pub(crate) mod flags;
pub(crate) mod groups;
pub(crate) mod manual;
pub(crate) mod reference;
