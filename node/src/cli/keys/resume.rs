//! `ganglion keys history resume`: lets a validator sign in an epoch whose record it has lost.

use clap::Args;
use ganglion_api::types::Status;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::settings::Config;
use ganglion_storage::{SigningStatus, inspect, write_local};
use ganglion_subnet::participant::resume_mark;
use ganglion_types::{Epoch, Hotkey, SubnetId};
use serde::Serialize;

use crate::cli::common::stopped_node::NodeArgs;
use crate::cli::{Global, output};
use crate::node::NodeError;

/// Let a waiting validator sign in the open epoch, at the risk of being slashed
#[derive(Debug, Args)]
#[command(after_help = "\
A validator that has lost the record of its votes signs nothing until the others have closed that
epoch. Use this command only if they cannot, because they need its stake for a quorum. The node
repeats those of its proposals and votes for no block (nil) that peers still have. If it contradicts
any other earlier vote, it is slashed. No other process may run with this key.

A validator that was restored, or started empty, waits until a peer confirms its last epoch. Resume
it for a late launch, or if every node has lost its data. First check that no node or backup has a
later epoch: signing that again forks the subnet.

The node may be running or stopped. The permission ends with the epoch.

Example:
  ganglion keys history resume --node v1 --yes")]
pub(crate) struct ResumeArgs {
    #[command(flatten)]
    node: NodeArgs,
    /// The epoch in which it may sign [default: the open one]
    #[arg(long, value_name = "EPOCH", value_parser = clap::value_parser!(u64).range(1..))]
    epoch: Option<u64>,
    /// Accept the risk
    #[arg(long)]
    yes: bool,
}

#[derive(Serialize)]
struct Report {
    epoch: u64,
}

pub(super) fn run(global: &Global, args: &ResumeArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let subnet = manifest.subnet_id();
    let hotkey = ganglion_admin::stopped::hotkey(&config)?;
    let record = Record::read(&config, subnet, &hotkey)?;
    let epoch = args.epoch.unwrap_or(record.open);

    let mut risk = format!(
        "if this validator contradicts a vote that it signed in epoch {epoch}, it is slashed and \
         loses its uid"
    );
    if record.signed > epoch {
        risk.push_str(&format!(
            ". Its key has signed up to epoch {}, so if any node or backup has the epochs between, \
             signing them again also forks the subnet",
            record.signed
        ));
    } else {
        risk.push_str(
            ". The node also confirms its last epoch to every waiting validator, which forks the \
             subnet if any node or backup has a later one",
        );
    }
    if !args.yes {
        let message = format!("resuming requires --yes: {risk}");
        return Err(Failure::input(Code::RESUME_UNSURE, message));
    }

    let (key, mark) = resume_mark(&hotkey, Epoch::new(epoch));
    write_local(&config.data_dir, *subnet.as_bytes(), key, &mark).map_err(NodeError::from)?;

    output::note(&format!("Warning: {risk}."));
    if args.epoch.is_none() && record.stored + 1 < epoch {
        output::note(&format!(
            "This node has only the epochs up to {}. If no peer or backup has the later ones, start \
             it and repeat this command.",
            record.stored
        ));
    }
    if global.json {
        return output::print_json(&output::tagged("ganglion/resumed/1", Report { epoch }));
    }
    output::print(&format!("The node may sign in epoch {epoch}.\n"))
}

/// A node's open epoch, and the last one that its key is known to have reached.
struct Record {
    open: u64,
    signed: u64,
    /// The last epoch that the node has.
    stored: u64,
}

impl Record {
    fn read(config: &Config, subnet: SubnetId, hotkey: &Hotkey) -> Result<Self, Failure> {
        let hotkey = Some(hotkey.as_bytes());
        let contents =
            inspect(&config.data_dir, *subnet.as_bytes(), hotkey).map_err(NodeError::from)?;
        if contents.standing.as_ref().is_some_and(SigningStatus::is_retired) {
            return Err(NodeError::Retired.into());
        }
        let signed = contents.watermark.ok().flatten().map_or(0, |watermark| watermark.epoch);
        let running: Option<Status> = crate::cli::common::stopped_node::status(config);
        if let Some(status) = running {
            return Ok(Self { open: status.epoch + 1, signed, stored: status.epoch });
        }
        let stored = contents.certificates.ok().flatten().map_or(0, |(_, last, _)| last);
        // A stopped node may have yet to sync to the epoch of an imported history.
        Ok(Self { open: signed.max(stored + 1), signed, stored })
    }
}
