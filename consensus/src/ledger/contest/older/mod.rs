//! The trials, the queue and the back pay that rules 6 replaced. Stored histories and subnets that
//! have not raised their rules still execute them, so their behaviour never changes.

pub(super) mod back_pay;
pub(super) mod queue;
pub(super) mod rules_1_and_2;
pub(super) mod rules_3;
mod rules_4;
pub(super) mod rules_4_and_5;
