//! Subnets that run for many virtual epochs or rounds: `cargo test --workspace --test live`.

#[path = "../it/chain.rs"]
#[allow(dead_code, reason = "shared with the target `it`")]
mod chain;
#[path = "../it/cluster/mod.rs"]
#[allow(dead_code, reason = "shared with the target `it`")]
mod cluster;
mod epochs;
mod joining;
mod lean;
mod marking;
mod reconciliation;
mod revision;
mod stale_scores;
