//! Against real nodes of chains, whose paths are in the environment; `.ci/run anchors` installs and names them.
#![cfg(all(feature = "evm", feature = "substrate"))]

mod anvil;
mod chopsticks;
mod provider;
mod substrate;
mod substrate_hosted;
mod substrate_outbox;
