//! Competitions: the transfer of submissions, their sandbox, and the hosted leader.

pub(crate) mod hosting;
pub mod sandbox;
pub mod submissions;
