//! What a node reports about itself and its subnet. The driver publishes it through [`view`].

pub mod condition;
pub mod connectivity;
pub mod memory;
pub mod notices;
pub mod outcomes;
pub mod own_track;
pub mod quorum;
pub(crate) mod signing;
pub mod view;
