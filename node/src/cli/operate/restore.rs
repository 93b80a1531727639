//! `ganglion restore`: unpacks and checks a backup, and only then makes it the node's data.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use ed25519_dalek::SigningKey;
use ganglion_admin::backup::{Restore, Unpacked};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;
use ganglion_base::units::show_bytes;
use ganglion_config::settings::{ConfigArgs, FILE_NAME};
use ganglion_p2p as p2p;
use ganglion_subnet::Doubt;
use ganglion_types::{Hotkey, SubnetId};
use serde::Serialize;

use super::backup::{warn, warn_of_damage};
use crate::cli::common::meter::Meter;
use crate::cli::common::progress::ProgressLine;
use crate::cli::common::runtime::runtime;
use crate::cli::common::stopped_node::NodeArgs;
use crate::cli::common::{settings, terminal};
use crate::cli::steps::running::store;
use crate::cli::{Global, output};
use crate::node::NodeError;

/// How many saved addresses become bootnodes if none answers. Each causes a notice while it is down.
const AWAITED_PEERS_MAX: usize = 4;
const CONNECT_TIME: Duration = Duration::from_secs(10);

/// Restore a node from a backup, into an empty data directory
#[derive(Debug, Args)]
#[command(after_help = "\
Put the key files back first, and never run the old data directory again. A restored validator
fetches the later epochs from its peers before it signs. If no peer answers, this asks first.
Restore only your own backups: their settings name the programs that the node runs.

Examples:
  ganglion restore v1.backup --node v1
  docker compose run --rm -T node ganglion restore - < node.backup")]
pub(crate) struct RestoreArgs {
    /// File from `ganglion backup`; - for standard input
    file: PathBuf,
    /// If no peer answers now, let the validator wait for one before it signs
    #[arg(long)]
    wait_for_peer: bool,
    /// If no peer answers now, let the validator sign all the same, at the risk of a fork
    #[arg(long, conflicts_with = "wait_for_peer")]
    yes: bool,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(global: &Global, args: &RestoreArgs) -> Result<(), Failure> {
    let dir = args.node.settings().data_dir(&global.home())?;
    let input: Box<dyn Read> = if args.file == Path::new("-") {
        Box::new(io::stdin())
    } else {
        let unreadable = |source| FileError::Io { verb: "read", path: args.file.clone(), source };
        Box::new(File::open(&args.file).map_err(unreadable)?)
    };
    let restore = Restore::begin(&dir)?;
    let staged = stage(global, args, input, &restore)?;
    restore.finish(&mut Meter::new())?;
    report(global, args, &staged)
}

/// A backup that has been unpacked and checked.
struct Staged {
    backup: Unpacked,
    epoch: u64,
    /// Addresses of peers that answered.
    peers: Vec<String>,
    waits_for_peer: bool,
}

fn stage(
    global: &Global,
    args: &RestoreArgs,
    input: impl Read,
    restore: &Restore,
) -> Result<Staged, Failure> {
    let mut progress = ProgressLine::new();
    let show = |bytes| progress.show(&format!("unpacked {}", show_bytes(bytes)));
    let backup = restore.unpack(input, show)?;
    progress.clear();
    if !backup.has_checksum {
        warn("this backup was decompressed, which removed its checksum");
    }
    if !backup.damage.is_empty() {
        warn_of_damage("this backup was made of damaged data", &backup.damage);
    }

    output::note("Checking the history and rebuilding the ledger.");
    let state = restore.rebuild(&backup, Meter::new)?;

    progress.show("looking for peers");
    let settings = ConfigArgs { data_dir: Some(restore.staging().into()), ..args.node.settings() };
    let bootnodes = settings::resolve(global, &settings)?.bootnodes;
    let mut known: Vec<String> = bootnodes.iter().map(ToString::to_string).collect();
    known.extend(backup.peers.iter().cloned());
    let peers = answering(*state.subnet(), &known)?;
    progress.clear();
    let hotkey = backup.hotkey.as_ref().and_then(|address| address.parse::<Hotkey>().ok());
    let votes =
        hotkey.is_none_or(|hotkey| state.committee().iter().any(|member| member.hotkey == hotkey));
    let epoch = state.epoch().get();
    let signs_alone = votes && peers.is_empty() && !args.wait_for_peer;
    if signs_alone {
        confirm(global, args, epoch)?;
    }

    let doubt = if signs_alone { Doubt::Accepted } else { Doubt::Restored };
    restore.mark(*state.subnet(), doubt)?;
    Ok(Staged { backup, epoch, peers, waits_for_peer: votes && !signs_alone })
}

/// Returns those of `addresses` whose peers are the first to answer as nodes of `subnet`.
fn answering(subnet: SubnetId, addresses: &[String]) -> Result<Vec<String>, Failure> {
    if addresses.is_empty() {
        return Ok(Vec::new());
    }
    let mut secret = [0; 32];
    getrandom::fill(&mut secret).map_err(Failure::no_randomness)?;
    let settings = p2p::Config {
        bootnodes: addresses.iter().take(p2p::limits::BOOTNODES_MAX).cloned().collect(),
        discover: false,
        is_listed: false,
        ..p2p::Config::new(SigningKey::from_bytes(&secret), subnet)
    };
    runtime()?.block_on(async {
        let (network, _events) = p2p::start(settings).await.map_err(NodeError::from)?;
        // `agent` is set once a peer has identified this subnet.
        let identified = || -> BTreeMap<String, Vec<String>> {
            let peers = network.peers().into_iter().filter(|peer| peer.agent.is_some());
            peers.map(|peer| (peer.peer_id, peer.addresses)).collect()
        };
        let first = async { while identified().is_empty() && network.peers_changed().await {} };
        let _ = tokio::time::timeout(CONNECT_TIME, first).await;
        let found = identified();
        network.shutdown();
        let answers = |address: &&String| {
            found.iter().any(|(id, known)| address.ends_with(id) || known.contains(address))
        };
        Ok(addresses.iter().filter(answers).cloned().collect())
    })
}

fn confirm(global: &Global, args: &RestoreArgs, epoch: u64) -> Result<(), Failure> {
    let risk = format!(
        "no peer answers, and the backup ends with epoch {epoch}. If this validator signed later \
         epochs, their payments are lost and it signs them again. If any node still has them, that \
         forks the subnet, and the validator can be slashed"
    );
    let warning = format!("Warning: {risk}.");
    if args.yes {
        output::note(&warning);
    } else if !(terminal::is_interactive(global)
        && terminal::agrees(&warning, "Sign without a peer?"))
    {
        return Err(Failure::input(Code::RESTORE_REFUSED, risk));
    }
    Ok(())
}

#[derive(Serialize)]
struct Report<'a> {
    subnet: &'a str,
    epoch: u64,
    peers: &'a [String],
    waits_for_peer: bool,
}

/// Tells the node of the peers to fetch from, and the operator of what is left to do.
fn report(global: &Global, args: &RestoreArgs, staged: &Staged) -> Result<(), Failure> {
    let Staged { backup, epoch, peers, waits_for_peer } = staged;
    let config = settings::resolve(global, &args.node.settings())?;
    let mut bootnodes: Vec<String> = config.bootnodes.iter().map(ToString::to_string).collect();
    // A founder has no bootnodes, and its peers do not know a new machine's address.
    if config.data_dir.join(FILE_NAME).exists()
        && !peers.iter().any(|peer| bootnodes.contains(peer))
    {
        bootnodes.splice(0..0, peers.iter().cloned());
        if peers.is_empty() && *waits_for_peer {
            let mut saved = backup.peers.clone();
            saved.retain(|peer| !bootnodes.contains(peer));
            bootnodes.extend(saved.into_iter().take(AWAITED_PEERS_MAX));
        }
        bootnodes.truncate(p2p::limits::BOOTNODES_MAX);
        let settings = ConfigArgs { bootnodes, ..args.node.settings() };
        store::store_settings(global, &settings)?;
    }

    if !config.data_dir.join(FILE_NAME).exists() && config.bootnodes.is_empty() && !peers.is_empty()
    {
        output::note(&format!(
            "If this machine has a new address, set GANGLION_BOOTNODES={}",
            peers.join(",")
        ));
    }
    backup.missing_files(&config).iter().for_each(|missing| warn(missing));

    if global.json {
        let report = Report {
            subnet: &backup.subnet,
            epoch: *epoch,
            peers,
            waits_for_peer: *waits_for_peer,
        };
        return output::print_json(&output::tagged("ganglion/restore/1", report));
    }
    let signing = if *waits_for_peer {
        " It signs once a peer confirms the last epoch, or its slashing-protection data is imported. \
         If every node was restored, see `ganglion keys history resume --help`."
    } else {
        ""
    };
    output::print(&format!(
        "Restored {} up to epoch {epoch}.{signing}\nIn a move, import the slashing-protection data first. Unless this is only a test of the backup, start the node as before, or with `ganglion run{}`.\n",
        config.data_dir.display(),
        config.node_flag()
    ))
}
