//! `ganglion testnet keys`: writes a deployment bundle of manifest, keys and addresses.

use std::path::PathBuf;

use clap::Args;
use ganglion_base::exit::Failure;
use ganglion_base::units;
use ganglion_testnet::deployment::{self, DeploymentBundle};
use ganglion_testnet::spec::{self, Flags, Role, Spec};
use serde::Serialize;

use crate::cli::{Global, output};

#[derive(Debug, Args)]
pub(crate) struct KeysArgs {
    /// TOML file with nodes and rules; without it, the default nodes of `testnet up`
    file: Option<PathBuf>,
    /// Output directory; must be new
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Number of validators [default: 4]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=spec::VALIDATORS_MAX))]
    validators: Option<u64>,
    /// Number of miners [default: 5]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(0..=spec::MINERS_MAX))]
    miners: Option<u64>,
    /// Time from one epoch to the next, 2s to 24h [default: 10s]
    #[arg(long, value_name = "DURATION", value_parser = units::parse_ms)]
    epoch_length: Option<u64>,
    /// Time from now to the first epoch; all validators should be running by then
    #[arg(long, value_name = "DURATION", default_value = "2m", value_parser = units::parse_ms)]
    genesis_in: u64,
    /// User that owns the hotkey files and runs the nodes [default: you, or 65532 for root]
    #[arg(long, value_name = "UID")]
    uid: Option<u32>,
}

#[derive(Serialize)]
struct Report<'a> {
    dir: String,
    subnet: &'a str,
    genesis_ms: u64,
    nodes: Vec<NodeName<'a>>,
    bootnodes: &'a [String],
    uid: u32,
}

#[derive(Serialize)]
struct NodeName<'a> {
    name: &'a str,
    role: Role,
}

pub(super) fn run(global: &Global, args: KeysArgs) -> Result<(), Failure> {
    let flags = Flags {
        validators: args.validators,
        miners: args.miners,
        epoch_ms: args.epoch_length,
        learner: false,
    };
    let spec = Spec::load(args.file.as_deref(), &flags)?;

    if spec.has_neurons() {
        output::note(
            "Warning: this leaves out the neurons, with their wallets, settings and reserved addresses. Only `ganglion testnet up` runs them.",
        );
    } else if spec.needs_export() {
        output::note(
            "Warning: this leaves out the package, submissions and services. `ganglion testnet export` includes them.",
        );
    }
    if spec.has_chain() {
        output::note("Warning: this leaves out the chain. Only `ganglion testnet up` runs it.");
    }
    if spec.has_events() {
        output::note("Warning: this leaves out the events. Only `ganglion testnet up` runs them.");
    }

    let bundle = DeploymentBundle {
        spec,
        dir: args.out,
        genesis_ms: deployment::genesis_in(args.genesis_in),
        uid: args.uid,
    };
    let written = deployment::write(&bundle)?;

    let dir = bundle.dir.display().to_string();
    if global.json {
        let nodes = written.nodes.iter().map(|(role, name)| NodeName { name, role: *role });
        let report = Report {
            dir,
            subnet: &written.subnet,
            genesis_ms: bundle.genesis_ms,
            nodes: nodes.collect(),
            bootnodes: &written.bootnodes,
            uid: written.uid,
        };
        return output::print_json(&output::tagged("ganglion/testnet-keys/1", report));
    }
    output::print(&format!(
        "subnet     {}\ngenesis    {}\nmanifest   {dir}/subnet.toml\n\
         hotkeys    {dir}/keys/hotkeys, {} files of user {}; they have no password\nbootnodes  {}\n",
        written.subnet,
        units::show_time(bundle.genesis_ms),
        written.nodes.len(),
        written.uid,
        written.bootnodes.join(","),
    ))
}
