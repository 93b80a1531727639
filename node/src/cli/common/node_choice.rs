//! Finds the node that a command is meant for, since one home can have nodes of several subnets.

use std::net::SocketAddr;

use ganglion_api::Client;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_config::manifest;
use ganglion_config::settings::Config;
use ganglion_storage::{DirectoryLock, Holder};
use ganglion_types::SubnetId;

use super::api::ApiArgs;
use super::local_nodes::{self, LocalNode};
use super::terminal;
use crate::cli::Global;

/// Lists nodes with their subnets, as in "default (wine), subnet-58b5b65f (chess)".
fn listed(nodes: &[LocalNode]) -> String {
    let item = |node: &LocalNode| match &node.manifest {
        Some(manifest) => format!("{} ({})", line(&node.name), line(&manifest.name)),
        None => line(&node.name).into(),
    };
    nodes.iter().map(item).collect::<Vec<_>>().join(", ")
}

fn not_chosen(message: impl Into<String>, nodes: &[LocalNode]) -> Failure {
    Failure::input(Code::NO_SUCH_NODE, message).with_hint(match nodes {
        [] => "Check --home, or give a node's address with --api.".into(),
        nodes => format!("Set --node to one of: {}.", listed(nodes)),
    })
}

pub(crate) fn no_such_node(global: &Global, name: &str) -> Failure {
    let message = format!("there is no node {name:?} in {}", global.home().nodes().display());
    not_chosen(message, &local_nodes::all(global))
}

/// Returns the node that stands in for a missing default node, if the home has one.
pub(super) fn only_node(global: &Global) -> Result<Option<String>, Failure> {
    let mut nodes = local_nodes::all(global);
    // `join` gives such a name only beside a default node of another subnet, which is now lost.
    let is_second = |node: &LocalNode| node.subnet.is_some_and(|id| fallback_name(id) == node.name);
    if nodes.len() > 1 || nodes.iter().any(is_second) {
        return Err(no_such_node(global, DEFAULT_NAME));
    }
    Ok(nodes.pop().map(|node| node.name))
}

/// Returns the node for which `subnet-XXXXXXXX` stands if no node has that name: the default node if
/// it is in that subnet, or else the only one that is. The explorer's commands rely on this, because
/// a page cannot know what its reader's node is called.
pub(crate) fn by_subnet(global: &Global, name: &str) -> Option<String> {
    if !name.starts_with("subnet-") || global.home().node(name).ok()?.exists() {
        return None;
    }
    let mut nodes = local_nodes::all(global);
    nodes.retain(|node| node.subnet.is_some_and(|subnet| fallback_name(subnet) == name));
    let is_only = nodes.len() == 1;
    nodes.into_iter().map(|node| node.name).find(|name| is_only || name == DEFAULT_NAME)
}

/// Has the user choose a node, if the home has nodes of several subnets and the flags name none.
pub(crate) fn among_subnets(global: &Global, api: &ApiArgs) -> Result<ApiArgs, Failure> {
    let nodes = local_nodes::all(global);
    let mut subnets = nodes.iter().filter_map(|node| node.subnet);
    let first = subnets.next();
    let is_named = api.is_given() || api.is_typed() || std::env::var_os("GANGLION_NODE").is_some();
    if is_named || subnets.all(|subnet| Some(subnet) == first) {
        return Ok(api.clone());
    }

    if terminal::is_interactive(global) {
        let context = format!("Your nodes are in several subnets: {}.", listed(&nodes));
        let answer = terminal::ask_text(&context, "Which node do you mean?");
        if nodes.iter().any(|node| node.name == answer) {
            return Ok(api.with_node(answer));
        }
    }
    Err(not_chosen("your nodes are in several subnets, and none was chosen", &nodes))
}

/// Fails if another node than the configured one answers at its address.
pub(super) fn require_own_answer(config: &Config, address: SocketAddr) -> Result<(), Failure> {
    let dir = &config.data_dir;
    let has_port = ganglion_api::announced(dir).is_some_and(|own| own.port() == address.port());
    if has_port && !matches!(DirectoryLock::holder(dir), Ok(Holder::Nobody)) {
        return Ok(());
    }

    // The address may be a tunnel to the same node on another machine. If nothing answers, the
    // command's own request reports that.
    let Ok(status) = Client::new(&address.to_string())?.status() else {
        return Ok(());
    };
    let own = LocalNode::new(String::new(), config.clone(), manifest::load(&config.manifest).ok());
    if own.subnet.is_some_and(|subnet| subnet.to_hex() == status.subnet)
        && own.hotkey().is_some_and(|hotkey| hotkey.to_string() == status.hotkey)
    {
        return Ok(());
    }

    let message = format!(
        "the node in {} does not answer at {address}: another node does, of the subnet {}",
        dir.display(),
        line(&status.name)
    );
    Err(Failure::environment(Code::API_UNREACHABLE, message)
        .with_hint("Start this node, or select the other one with --node or --api."))
}

pub(crate) const DEFAULT_NAME: &str = "default";

/// Derives a node name from the subnet id, for when `default` belongs to another subnet.
pub(crate) fn fallback_name(subnet: SubnetId) -> String {
    format!("{FALLBACK_PREFIX}{}", &subnet.to_hex()[..8])
}

pub(crate) const FALLBACK_PREFIX: &str = "subnet-";
