//! The live state: key-value tables, and the backends that hold them.

pub(crate) mod aged;
pub(crate) mod auxiliary;
pub mod backend;
pub(crate) mod database;
pub mod memory;
pub(crate) mod schema;
pub(crate) mod sled_backend;
pub(crate) mod table;
