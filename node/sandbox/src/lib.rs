//! Packs, unpacks and runs the submissions of a competition (`docs/spec/sandbox.md`).

pub mod archive;
