//! Gives a build the features of `cargo test --workspace`, so that it compiles nothing again.
//!
//! Cargo takes a dependency's features from all selected packages, but compiles only what the
//! selected targets need. This package has no tests or programs, so selecting it costs nothing:
//!
//! ```text
//! cargo test -p ganglion-dev -p ganglion-consensus
//! cargo run --features dev --bin ganglion
//! ```
//!
//! No other crate depends on this one, because that would bring the tests' features into releases.
