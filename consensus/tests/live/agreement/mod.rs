//! Agreement tests that run entire committees in one process, deterministically from a seed.

mod chain;
mod checker;
mod cluster;
mod engine;
mod rounds;
mod scenarios;
