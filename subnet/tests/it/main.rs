//! Runs complete subnets in one process on a virtual clock: the production participant and runner,
//! with a host that records their effects.

mod absent_miners;
mod arrival;
mod behaviours;
mod chain;
#[allow(dead_code, reason = "shared with the target `live`")]
mod cluster;
mod commit_reveal;
mod divergence;
mod least_score;
mod locks;
mod lost_disks;
mod outage;
mod pool;
mod registry;
mod rotation;
mod rounds;
mod seed_chain;
mod silent_miners;
mod slashing_protection;
mod supplied;
mod syncing;
mod takeover;
mod tracks;
