//! Integration tests over real connections on 127.0.0.1.

mod budgets;
mod calls;
mod faults;
mod gossip;
mod hostile;
mod lean;
mod mesh;
mod metrics;
mod nat;
#[cfg(feature = "quic")]
mod quic;
mod raw_client;
mod records;
mod requests;
mod start;
mod support;
mod transfers;
