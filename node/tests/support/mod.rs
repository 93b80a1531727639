//! Helpers of the targets `it`, `live` and `slow`.
#![allow(dead_code, reason = "each target uses a part")]

pub(crate) mod api_commands;
pub(crate) mod epoch_generator;
pub(crate) mod idle_subnet;
pub(crate) mod jobs;
pub(crate) mod json_commands;
pub(crate) mod json_shapes;
pub(crate) mod openapi;
pub(crate) mod polling;
pub(crate) mod process;
pub(crate) mod release;
pub(crate) mod run;
pub(crate) mod samples;
pub(crate) mod terminal;
pub(crate) mod testnet;
pub(crate) mod world;
