//! Integration tests that pin the bytes of every format.

mod frozen;
#[path = "../vectors/mod.rs"]
mod vectors;
