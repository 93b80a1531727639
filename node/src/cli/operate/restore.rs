//! `ganglion restore`: unpacks and checks a backup, and only then makes it the node's data.

use std::fs::{self, File};
use std::io::{self, BufWriter, Read};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::Args;
use ganglion_admin::backup::format::{self, Header, Part, Summary, damaged};
use ganglion_admin::backup::{io_error, links};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files;
use ganglion_consensus::ledger::State;
use ganglion_storage::files::layout::is_parent_dir;
use ganglion_storage::{DirectoryLock, OpenError, Store, write_local};
use ganglion_subnet::Doubt;
use ganglion_subnet::close::LOCAL_RESTORED;
use ganglion_types::Hotkey;
use serde_json::json;

use super::backup::{peers, warn, warn_of_damage};
use crate::cli::common::progress::ProgressLine;
use crate::cli::common::stopped_node::{NodeArgs, open_store};
use crate::cli::common::{settings, terminal};
use crate::cli::operate::recover;
use crate::cli::steps::running::store;
use crate::cli::{Global, output};
use crate::config::{Config, ConfigArgs, FILE_NAME, MANIFEST_NAME, Source, Worker};
use crate::keys::KeyFile;
use crate::node::NodeError;
use crate::units::show_bytes;

/// The directory in which a backup is unpacked. It is inside the data directory, which may be the
/// only writable volume.
const STAGING: &str = ".restore.tmp";
/// How many saved addresses become bootnodes if none answers. Each causes a notice while it is down.
const AWAITED_PEERS_MAX: usize = 4;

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
        Box::new(File::open(&args.file).map_err(io_error("read", &args.file))?)
    };
    if ganglion_admin::owner::is_of_another_user(&dir) {
        let message =
            format!("{} belongs to another user, who could not read root's files", dir.display());
        return Err(Failure::input(Code::RESTORE_REFUSED, message)
            .with_hint("Run this command as that user."));
    }
    files::create_private_dir(&dir)?;
    // A running node has data, and the advice for a locked directory would be to stop it.
    let lock = DirectoryLock::acquire(&dir);
    require_unused(&dir)?;
    let lock = lock.map_err(NodeError::from)?;
    let staging = dir.join(STAGING);
    // An interrupted restore may have left it.
    let _ = fs::remove_dir_all(&staging);
    let restored = stage(global, args, input, &staging).and_then(|staged| {
        move_files(&staging, &dir).map_err(io_error("write", &dir))?;
        Ok(staged)
    });
    let _ = fs::remove_dir_all(&staging);
    drop(lock);
    report(global, args, &restored?)
}

fn require_unused(dir: &Path) -> Result<(), Failure> {
    let mut names = fs::read_dir(dir).map_err(io_error("read", dir))?.flatten();
    let is_data = |name: &str| {
        ["watermark", "certificates", "state", "retired"].iter().any(|part| name.starts_with(part))
    };
    if names.any(|entry| is_data(&entry.file_name().to_string_lossy())) {
        let message = format!("{} already has a node's data", dir.display());
        return Err(Failure::input(Code::RESTORE_REFUSED, message).with_hint(
            "If the backup is another node's, name that with --node. Run `ganglion recover` if this one is \
             damaged, which keeps its slashing-protection data. Otherwise move it away first.",
        ));
    }
    Ok(())
}

/// A backup that has been unpacked and checked.
struct Staged {
    header: Header,
    epoch: u64,
    /// Addresses of peers that answered.
    peers: Vec<String>,
    waits_for_peer: bool,
}

fn stage(
    global: &Global,
    args: &RestoreArgs,
    input: impl Read,
    dir: &Path,
) -> Result<Staged, Failure> {
    let mut progress = ProgressLine::new();
    let Summary { header, trailer, .. } = unpack(input, dir, &mut progress)?;
    output::note("Checking the history and rebuilding the ledger.");
    let (store, state) = rebuild(dir)?;
    peers::store(store, &trailer.peer_records)?;
    rebuild_parents(dir);
    progress.show("looking for peers");
    let settings = ConfigArgs { data_dir: Some(dir.into()), ..args.node.settings() };
    let bootnodes = settings::resolve(global, &settings)?.bootnodes;
    let mut known: Vec<String> = bootnodes.iter().map(ToString::to_string).collect();
    known.extend(header.peers.iter().cloned());
    let peers = peers::answering(*state.subnet(), &known)?;
    progress.clear();
    let hotkey = header.hotkey.as_ref().and_then(|address| address.parse::<Hotkey>().ok());
    let votes =
        hotkey.is_none_or(|hotkey| state.committee().iter().any(|member| member.hotkey == hotkey));
    let epoch = state.epoch().get();
    let signs_alone = votes && peers.is_empty() && !args.wait_for_peer;
    if signs_alone {
        confirm(global, args, epoch)?;
    }

    let doubt = if signs_alone { Doubt::Accepted } else { Doubt::Restored };
    write_local(dir, *state.subnet().as_bytes(), LOCAL_RESTORED, &doubt.to_bytes())
        .map_err(NodeError::from)?;
    Ok(Staged { header, epoch, peers, waits_for_peer: votes && !signs_alone })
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

fn unpack(input: impl Read, dir: &Path, progress: &mut ProgressLine) -> Result<Summary, Failure> {
    let mut bytes = 0;
    // The parent is opened first, so that syncing it reports every write that fails from now on.
    let root = File::open(dir.with_file_name(".")).map_err(io_error("open", dir))?;
    let backup = format::read(input, |part| match part {
        // This writes the watermark of a node that has never signed, and an empty log to replace.
        Part::Begin(subnet) => Ok(Store::init(dir, *subnet.as_bytes()).map_err(NodeError::from)?),
        Part::File(name, mode, content) => {
            bytes += write_file(dir, name, mode, content).map_err(damaged)?;
            progress.show(&format!("unpacked {}", show_bytes(bytes)));
            Ok(())
        }
    })?;
    progress.clear();

    for path in backup.trailer.removed_paths().map(|name| dir.join(name)) {
        if path.is_file() {
            fs::remove_file(&path).map_err(damaged)?;
        }
    }

    links::create(dir, &backup.trailer).map_err(damaged)?;
    sync_files(&root).map_err(io_error("write", dir))?;

    if !backup.is_compressed {
        warn("this backup was decompressed, which removed its checksum");
    }
    if !backup.trailer.damage.is_empty() {
        warn_of_damage("this backup was made of damaged data", &backup.trailer.damage);
    }
    Ok(backup)
}

/// Syncs the whole file system of `dir` once, because a worker may have many thousands of files.
#[cfg(target_os = "linux")]
fn sync_files(dir: &File) -> io::Result<()> {
    Ok(rustix::fs::syncfs(dir)?)
}

#[cfg(not(target_os = "linux"))]
fn sync_files(dir: &File) -> io::Result<()> {
    rustix::fs::sync();
    dir.sync_all()
}

/// Makes room for a file. It may replace an earlier entry, and the worker may have turned that from
/// a file into a directory, or back, while it was backed up.
fn clear_way(dir: &Path, name: &Path) -> io::Result<()> {
    let path = dir.join(name);
    if path.is_dir() {
        return fs::remove_dir_all(path);
    }
    let mut chain = name.ancestors().map(|name| dir.join(name));
    chain.find(|path| path.is_file()).map_or(Ok(()), fs::remove_file)?;
    fs::create_dir_all(path.parent().unwrap_or(dir))
}

fn write_file(dir: &Path, name: &Path, mode: u32, content: &mut dyn Read) -> io::Result<u64> {
    let create = || File::options().write(true).create_new(true).mode(mode).open(dir.join(name));
    let file = create().or_else(|_| clear_way(dir, name).and_then(|()| create()))?;
    let mut file = BufWriter::with_capacity(format::BUFFER_BYTES, file);
    let bytes = io::copy(content, &mut file)?;
    file.into_inner()?;
    Ok(bytes)
}

/// Repairs any damage, and builds the tables from the log, which checks the ledger against the
/// certified roots.
fn rebuild(dir: &Path) -> Result<(Store, State), Failure> {
    let manifest = Arc::new(crate::manifest::load(&dir.join(MANIFEST_NAME))?);
    recover::repair_unpacked(dir, &manifest)?;
    let (mut store, found) =
        open_store(dir, *manifest.subnet_id().as_bytes()).map_err(NodeError::from)?;
    let state = ganglion_persist::restart::recover(&mut store, &found, &manifest);
    Ok((store, state.map_err(NodeError::from)?))
}

/// Damage to a parent's history must not keep the node from running.
fn rebuild_parents(dir: &Path) {
    for entry in dir.read_dir().into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if is_parent_dir(&name)
            && let Err(failure) = rebuild_parent(&entry.path())
        {
            output::note(&format!("Warning: {name} is unusable.\n{}", failure.render().trim_end()));
        }
    }
}

fn rebuild_parent(dir: &Path) -> Result<(), Failure> {
    // A parent without epochs has no file that marks its store.
    let subnet = crate::manifest::load(&dir.join(MANIFEST_NAME))?.subnet_id();
    match Store::init(dir, *subnet.as_bytes()) {
        Ok(()) | Err(OpenError::AlreadyInitialised { .. }) => rebuild(dir).map(drop),
        Err(error) => Err(NodeError::from(error).into()),
    }
}

fn move_files(from: &Path, to: &Path) -> io::Result<()> {
    let mut entries = fs::read_dir(from)?.collect::<io::Result<Vec<_>>>()?;
    entries.retain(|entry| entry.file_name() != "lock");
    // A mark that an earlier node left here would make the restored one prune.
    for name in entries.iter().map(fs::DirEntry::file_name).chain(["local-retention".into()]) {
        let existing = to.join(name);
        if existing.symlink_metadata().is_ok() {
            let aside = existing.with_added_extension("before-restore");
            fs::rename(&existing, &aside)?;
            output::note(&format!("Moved {} to {}.", existing.display(), aside.display()));
        }
    }
    // Without the log's first file no node starts, so a partial restore cannot run.
    entries.sort_by_key(|entry| {
        (entry.file_name() != "watermark", entry.file_name() == "certificates-00000000.log")
    });
    for entry in entries {
        fs::rename(entry.path(), to.join(entry.file_name()))?;
    }
    File::open(to)?.sync_all()
}

/// Tells the node of the peers to fetch from, and the operator of what is left to do.
fn report(global: &Global, args: &RestoreArgs, staged: &Staged) -> Result<(), Failure> {
    let Staged { header, epoch, peers, waits_for_peer } = staged;
    let config = settings::resolve(global, &args.node.settings())?;
    let mut bootnodes: Vec<String> = config.bootnodes.iter().map(ToString::to_string).collect();
    // A founder has no bootnodes, and its peers do not know a new machine's address.
    if config.data_dir.join(FILE_NAME).exists()
        && !peers.iter().any(|peer| bootnodes.contains(peer))
    {
        bootnodes.splice(0..0, peers.iter().cloned());
        if peers.is_empty() && *waits_for_peer {
            let mut saved = header.peers.clone();
            saved.retain(|peer| !bootnodes.contains(peer));
            bootnodes.extend(saved.into_iter().take(AWAITED_PEERS_MAX));
        }
        bootnodes.truncate(ganglion_p2p::limits::BOOTNODES_MAX);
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
    warn_of_missing_files(&config, header);

    if global.json {
        return output::print_json(&json!({
            "schema": "ganglion/restore/1",
            "subnet": header.subnet,
            "epoch": epoch,
            "peers": peers,
            "waits_for_peer": waits_for_peer,
        }));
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

/// Names the files that the settings need, and that neither the backup nor this machine has.
fn warn_of_missing_files(config: &Config, header: &Header) {
    if let Some(hotkey) = &header.hotkey
        && !KeyFile::read(&config.hotkey).is_ok_and(|key| key.address() == hotkey.as_str())
    {
        warn(&format!("the node needs the hotkey {hotkey} in {}", config.hotkey.display()));
    }

    let given = config.shown().iter();
    let given =
        given.filter(|shown| shown.key != "hotkey" && !matches!(shown.source, Source::Default));
    let mut paths: Vec<(&str, &Path)> =
        given.filter_map(|shown| Some((shown.key, shown.path.as_deref()?))).collect();

    let competition = config.competition();
    let mut commands = vec![
        ("runner_command", &competition.runner_command),
        ("sandbox_command", &competition.sandbox_command),
    ];
    let ssh_files = config.remote_worker_files();
    if let Some(dir) = &ssh_files {
        paths.push(("worker_host", dir));
    } else if let Worker::Command(words) = &config.worker {
        commands.push(("worker_command", words));
    }
    for (key, words) in commands {
        // `init` and `join` store the paths in a command as absolute ones.
        let values = words.iter().filter_map(|word| word.rsplit('=').next());
        let files = values.filter(|word| word.starts_with('/') || word.ends_with(".py"));
        paths.extend(files.map(|word| (key, Path::new(word))));
    }

    for (key, path) in paths.into_iter().filter(|(_, path)| !path.exists()) {
        warn(&format!("the setting {key} names {}, which is missing", path.display()));
    }
}
