//! `ganglion db compact`: migrates and rewrites the state database of a stopped node.

use std::path::Path;

use clap::Args;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_bytes;
use ganglion_storage::{OpenError, sizes};
use serde::Serialize;

use crate::cli::common::stopped_node::{NodeArgs, open_store};
use crate::cli::{Global, output};
use crate::node::NodeError;

#[derive(Debug, Args)]
pub(in crate::cli) struct CompactArgs {
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Serialize)]
struct Report {
    bytes_before: u64,
    bytes_after: u64,
}

pub(super) fn run(global: &Global, args: &CompactArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let dir = &config.data_dir;
    let before = bytes_in(dir)?;
    let opened = open_store(dir, *manifest.subnet_id().as_bytes());
    let (mut store, _) = opened.map_err(NodeError::from)?;
    store.rewrite_database().map_err(NodeError::from)?;
    drop(store);
    let after = bytes_in(dir)?;
    if global.json {
        let report = Report { bytes_before: before, bytes_after: after };
        return output::print_json(&output::tagged("ganglion/db-compact/1", report));
    }
    output::print(&format!(
        "The data directory took {} and now takes {}.\n",
        show_bytes(before),
        show_bytes(after)
    ))
}

fn bytes_in(dir: &Path) -> Result<u64, NodeError> {
    let found = sizes(dir).map_err(|source| OpenError::Io { path: dir.to_owned(), source })?;
    Ok(found.groups.iter().map(|group| group.bytes).sum())
}
