//! The Rust that the embedding guide of 0.7.0 teaches still compiles. Nothing here runs.
//!
//! A compiler error in this module means that a change breaks programs that follow that guide.

#![allow(dead_code, deprecated, reason = "the check is that this code compiles")]

use std::sync::Arc;

use ganglion::api::Client;
use ganglion::config::{self, ConfigArgs};
use ganglion::home::Home;
use ganglion::keys::{KeyFile, KeyKind};
use ganglion::node::{self, NodeError, Start};
use ganglion::view::View;
use ganglion_consensus::ledger::{EpochResult, State};
use ganglion_subnet::Behaviour;

#[rustfmt::skip]
#[path = "../../fixtures/release/0f056c8d/embed.rs"]
mod example;

/// Starts and stops a node with the calls that the guide names and the example does not make.
fn start_from_files() -> anyhow::Result<()> {
    let variables = |name: &str| std::env::var(name).ok();
    let config = config::resolve(&ConfigArgs::default(), &Home::new(None), &variables)?;
    let manifest = ganglion::manifest::load(&config.manifest)?;
    anyhow::ensure!(manifest.violations().is_empty());
    let hotkey = KeyFile::load(&config.hotkey, KeyKind::Hotkey, &config.password)?;
    let start = Start { config, manifest, hotkey, behaviour: Behaviour::Honest };
    match tokio::runtime::Runtime::new()?.block_on(node::run(start, node::asked_to_stop(false))) {
        Err(NodeError::Ended { .. }) => Ok(()),
        other => Ok(other?),
    }
}

/// Reads results in the ways that the guide names and the example does not use.
fn read_results(view: &View, address: &str) -> anyhow::Result<()> {
    let _: Arc<State> = view.state();
    let _: Option<Arc<EpochResult>> = view.now().result;
    Client::new(address)?.get_value("/v1/status")?;
    Ok(())
}
