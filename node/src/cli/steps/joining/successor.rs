//! Switches an existing node to its subnet's successor when `join` gets the successor's invitation.

use std::sync::Arc;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::invitation::Invitation;
use ganglion_types::Manifest;
use serde::Serialize;

use super::args::JoinArgs;
use super::switching::Plan;
use crate::cli::common::local_nodes::LocalNode;
use crate::cli::common::terminal;
use crate::cli::{Global, output};

const UNVERIFIED: &str = "\
WARNING: this node lacks the parent's last epochs, so it cannot check that the successor continues
them. Anybody can write such an invitation: take it only from the subnet's operators. The node's
consent to packages and its submissions stay with the parent.";

/// Finds the node to switch: the one that the flags name, or else the default or only local node of
/// the parent subnet.
pub(crate) fn parent_node<'a>(
    args: &JoinArgs,
    manifest: &Manifest,
    named: Option<&'a LocalNode>,
    all: &'a [LocalNode],
) -> Result<Option<&'a LocalNode>, Failure> {
    let Some(succession) = manifest.succession() else { return Ok(None) };
    let is_parent = |node: &&LocalNode| node.subnet == Some(succession.subnet);
    if !super::nodes::is_automatic(&args.config, manifest.subnet_id()) {
        return Ok(named.filter(is_parent));
    }
    let parents: Vec<&LocalNode> = all.iter().filter(is_parent).collect();
    let default =
        parents.iter().find(|node| node.name == crate::cli::common::node_choice::DEFAULT_NAME);
    if parents.len() < 2 || default.is_some() {
        return Ok(default.or(parents.first()).copied());
    }
    let names: Vec<&str> = parents.iter().map(|node| node.name.as_str()).collect();
    let message = format!("several nodes belong to this subnet's parent: {}", names.join(", "));
    Err(Failure::input(Code::JOIN_CONFLICT, message).with_hint("Select one with --node."))
}

/// Verifies the successor against the node's ledger, and switches the node to it. Returns `true` if
/// the node was running and continues in its own process.
pub(crate) fn switch(
    global: &Global,
    args: &JoinArgs,
    node: &LocalNode,
    (invitation, successor): (&Invitation, &Manifest),
) -> Result<bool, Failure> {
    let config = super::setup::resolve(global, args)?;
    let parent = Arc::new(ganglion_config::manifest::load(&config.manifest)?);
    let plan = Plan::check_invited(&config, (&parent, successor), invitation.bootnodes())?;

    // `--yes` is also in scripts, whose invitation anybody may have replaced.
    let (is_given, flag, summary) = if plan.is_untrusted() {
        (args.unverified, "--unverified", UNVERIFIED)
    } else {
        (args.yes, "--yes", plan.summary.as_str())
    };
    let question = format!("Move the node {} to this successor, and leave the parent?", node.name);
    if is_given || !terminal::is_interactive(global) {
        output::note(summary);
    }
    if !(is_given || (terminal::is_interactive(global) && terminal::agrees(summary, &question))) {
        let message = format!("the node {} was not moved to the successor", node.name);
        return Err(Failure::check(Code::JOIN_UNCONFIRMED, message).with_hint(format!(
            "Add {flag} to move it. It then never signs for the parent again."
        )));
    }

    let is_running = plan.execute()?;
    if is_running && global.json {
        let report = MovedJson { subnet: successor.subnet_id().to_hex(), running: true };
        output::print_json(&output::tagged("ganglion/switch/1", report))?;
    } else if is_running {
        output::print(&format!("The running node {} now belongs to the successor.\n", node.name))?;
    }
    Ok(is_running)
}

#[derive(Serialize)]
struct MovedJson {
    subnet: String,
    running: bool,
}
