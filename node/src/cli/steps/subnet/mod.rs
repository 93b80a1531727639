//! Reads, judges and drafts a subnet's parameters.

pub(crate) mod current;
pub(crate) mod drafting;
pub(crate) mod external;
pub(crate) mod fields;
pub(crate) mod genesis_keys;
pub(crate) mod heats;
pub(crate) mod lifecycle;
pub(crate) mod marking;
pub(crate) mod model;
pub(crate) mod payout;
pub(crate) mod periods;
pub(crate) mod registry;
pub(crate) mod safety;
pub(crate) mod serving;
pub(crate) mod succession;
pub(crate) mod task;
pub(crate) mod tracks;
pub(crate) mod win_time;
