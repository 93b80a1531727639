//! Whole subnets in one process, on a virtual clock: the shipped participant and runner over a host
//! that records what they do.

mod arrival;
mod behaviours;
mod chain;
mod cluster;
mod commit_reveal;
mod divergence;
mod epochs;
mod joining;
mod locks;
mod marking;
mod pool;
mod reconciliation;
mod registry;
mod revision;
mod rotation;
mod rounds;
mod seed_chain;
mod silence;
mod silent_miners;
mod supplied;
mod syncing;
