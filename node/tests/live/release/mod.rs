//! The subnets that each release recorded certify further epochs with today's nodes.

mod extensions;
mod features;
mod rules_2;
mod rules_3;
mod rules_4;
mod rules_5;
mod running;
mod testnet;
