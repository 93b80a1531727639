//! Integration tests over real connections on 127.0.0.1.

mod calls;
mod gossip;
mod lean;
mod mesh;
#[cfg(feature = "quic")]
mod quic;
mod records;
mod requests;
mod start;
#[path = "../support/mod.rs"]
mod support;
