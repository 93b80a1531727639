//! Tests that take minutes. Run them with `cargo test --workspace --test slow`.

mod agreement;
#[path = "../live/agreement/chain.rs"]
#[allow(dead_code, reason = "shared with the other binary")]
mod chain;
#[path = "../live/agreement/checker.rs"]
#[allow(dead_code, reason = "shared with the other binary")]
mod checker;
#[path = "../live/agreement/cluster.rs"]
#[allow(dead_code, reason = "shared with the other binary")]
mod cluster;
