//! Registers a hotkey, by work or by burning.

pub(crate) mod burn;
pub(crate) mod register;
pub(crate) mod track;
pub(crate) mod waiting;
