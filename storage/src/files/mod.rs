//! Files and their framing, which every other part builds on.

pub(crate) mod codec;
pub mod disk;
pub mod faulty;
pub(crate) mod frame;
pub mod layout;
pub(crate) mod local_file;
pub(crate) mod lock;
pub(crate) mod record_file;
pub(crate) mod small_file;
pub(crate) mod sync_time;
