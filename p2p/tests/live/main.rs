//! Tests with dozens of peers, or that wait for their timers:
//! `cargo test --workspace --test live -- --test-threads 8`.

mod budgets;
mod faults;
mod hostile;
mod lean;
mod mesh;
mod metrics;
mod nat;
mod requests;
#[path = "../support/mod.rs"]
mod support;
mod transfers;
