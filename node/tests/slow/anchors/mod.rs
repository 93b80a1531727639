//! Anchors of a running node on real chains.

mod evm;
mod hosted;
mod kills;
mod miner;
mod old_payout;
#[expect(dead_code, reason = "the chain crate tests the other replies")]
#[path = "../../../../chain/tests/slow/provider.rs"]
mod provider;
mod proxy;
mod substrate;
mod testnet;
