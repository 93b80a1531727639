//! Commands for the users and operators of a gateway.

pub(crate) mod api_key;
pub(crate) mod chat;
pub(crate) mod receipt;
