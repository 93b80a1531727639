//! Shows prizes, and publishes payout addresses.

pub(crate) mod lines;
pub(crate) mod pay;
pub(crate) mod payee;
