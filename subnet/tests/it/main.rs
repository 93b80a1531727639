//! Runs complete subnets in one process on a virtual clock: the production participant and runner,
//! with a host that records their effects.

mod absent_miners;
mod arrival;
mod behaviours;
mod chain;
mod cluster;
mod commit_reveal;
mod divergence;
mod epochs;
mod joining;
mod lean;
mod locks;
mod lost_disks;
mod marking;
mod outage;
mod pool;
mod reconciliation;
mod registry;
mod revision;
mod rotation;
mod rounds;
mod seed_chain;
mod silent_miners;
mod slashing_protection;
mod stale_scores;
mod supplied;
mod syncing;
mod tracks;
