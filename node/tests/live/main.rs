//! Tests that wait for the epochs or timers of real nodes, or that run many slow commands:
//! `cargo test --workspace --test live -- --test-threads 8`.

mod accidents;
mod anchors;
mod authoring;
mod backup;
mod backup_checks;
mod bundles;
mod caller_stake;
mod comparing;
mod contestant;
mod db;
mod deployment;
mod doctor;
mod driver;
mod external_weights;
mod file_limits;
mod health;
mod invalid_gossip;
mod jobs;
mod join;
mod json_flag;
mod layers;
mod leaderboard;
mod link;
mod log;
mod long_absence;
mod malformed_frames;
mod metrics;
mod model_download;
mod old_history;
mod output_paths;
mod paths;
mod payees;
mod payments;
mod relaunch;
mod release;
mod retention;
mod scoring;
mod signals;
mod snapshots;
mod submissions;
#[path = "../support/mod.rs"]
mod support;
mod syncing;
mod wallet_commands;
mod worker;
