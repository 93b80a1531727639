//! Tests against real chain nodes. `.ci/run anchors` installs them and passes their paths in the
//! environment.
#![cfg(all(feature = "evm", feature = "substrate"))]

mod anvil;
mod chopsticks;
mod provider;
mod substrate;
mod substrate_hosted;
mod substrate_outbox;
