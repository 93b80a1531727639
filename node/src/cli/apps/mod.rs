//! Commands for apps, and for the operators of the gateways that serve them.

pub(crate) mod api_key;
pub(crate) mod chat;
pub(crate) mod gateway;
pub(crate) mod receipt;
pub(crate) mod task;
mod task_input;
