//! The trial rules that rules 5 replaced. Stored histories and subnets that have not raised their
//! rules still execute them, so their behaviour never changes.

pub(super) mod rules_1_and_2;
pub(super) mod rules_3;
mod rules_4;
