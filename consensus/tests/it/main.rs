//! Integration tests that use only the crate's public API.

mod commit_reveal;
mod contest;
#[path = "../fixture/mod.rs"]
mod fixture;
mod frozen;
mod ledger;
mod links;
mod marking;
mod participation;
#[path = "../reference/mod.rs"]
mod reference;
mod relaunch;
mod seats;
mod serving;
#[path = "../fixture/sheets.rs"]
mod sheets;
mod sizes;
#[path = "../../../types/tests/vectors/mod.rs"]
mod vectors;
mod yuma_layouts;
mod yuma_reference;
mod yuma_state;
mod yuma_vectors;
