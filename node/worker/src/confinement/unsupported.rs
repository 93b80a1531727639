//! A stub for systems without Landlock.

use super::{Confinement, Enforcement};

const WHY: &str = "confinement needs Linux";

pub(super) const fn forbids_moves() -> bool {
    false
}

pub(super) const fn enforcement() -> Enforcement {
    Enforcement::None(WHY)
}

pub(super) const fn restrict(_: &Confinement) -> Result<(), &'static str> {
    Err(WHY)
}
