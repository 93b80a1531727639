//! The whole path from a scorer's reply to a validator's weights: real participants on a virtual
//! clock, the node's real jobs, and a real scorer process whose replies the answers dictate.

mod answers;
mod dev;
mod recordings;
mod settings;
mod subnet;
