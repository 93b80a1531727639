//! Runs of hundreds of epochs: `cargo test --workspace --test live`.

#[path = "../fixture/mod.rs"]
mod fixture;
#[path = "../fixture/sheets.rs"]
mod sheets;
mod small;
mod unanswered;
