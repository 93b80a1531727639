//! Simulated agreement, and runs of hundreds of epochs: `cargo test --workspace --test live`.

mod agreement;
#[path = "../fixture/mod.rs"]
mod fixture;
#[path = "../fixture/sheets.rs"]
mod sheets;
mod small;
mod unanswered;
