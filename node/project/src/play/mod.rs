//! Runs rounds without a network, for the author's commands, reviews and a node's test rounds.
//!
//! A `Plan` is the subnet that is imitated. `rounds` runs workers in it, and `evaluating` a
//! competition's entries. A `Lineup` runs either on every track, and gives `Standings`.
//! `comparison` says whether one entry is better than another.

pub(crate) mod advice;
pub(crate) mod answer_log;
pub(crate) mod comparison;
mod distinct;
mod episodes;
pub(crate) mod evaluating;
mod exposure;
pub(crate) mod fingerprint;
mod forecast;
mod forks;
pub(crate) mod headroom;
mod least_score;
pub(crate) mod limits;
pub(crate) mod lineup;
mod metric_advice;
mod noise;
pub(crate) mod plan;
mod reasons;
pub(crate) mod repeating;
pub(crate) mod report;
pub(crate) mod rounds;
mod sample;
mod scoring;
pub(crate) mod standings;
pub(crate) mod starting;
pub(crate) mod submission;
pub(crate) mod target;
pub(crate) mod test_set;
pub(crate) mod weighing;
