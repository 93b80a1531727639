//! Integration tests that need no chain.

#[cfg(feature = "evm")]
mod evm_responses;
mod frozen;
#[path = "../../../types/tests/vectors/mod.rs"]
mod vectors;
