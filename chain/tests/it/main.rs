//! Integration tests that need no chain.

#[cfg(feature = "evm")]
mod answers;
mod frozen;
#[path = "../../../types/tests/vectors/mod.rs"]
mod vectors;
