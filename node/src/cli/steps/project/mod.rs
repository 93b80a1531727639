//! Packs a project and runs it locally.

pub(crate) mod declared;
pub(crate) mod download;
pub(crate) mod fork_trial;
pub(crate) mod joined;
pub(crate) mod lineup;
pub(crate) mod own_subnet;
pub(crate) mod public;
pub(crate) mod publishing;
pub(crate) mod rival;
pub(crate) mod rounds;
pub(crate) mod stderr;
pub(crate) mod stopping;
pub(crate) mod tested;
