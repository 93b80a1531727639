//! Leads from an invitation to a running, registered node (`docs/spec/joining.md`).
//!
//! ```text
//! manifest ► keys ► data directory ► run the node
//!                                      └► sync ► consent ► test ► register ► track ► name ► stake or submit
//! ```
//! Each step looks at the disk or the ledger first, so the command can be repeated at any point.

use std::time::Duration;

use ed25519_dalek::SigningKey;
use ganglion_admin::relaunch::{handover, parent};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};
use ganglion_base::lock_settings;
use ganglion_config::invitation::{Invitation, InvitationError};
use ganglion_config::keys::{KeyKind, KeyPair};
use ganglion_config::package::Consent;
use ganglion_config::settings::{Config, FILE_NAME, MANIFEST_NAME, Source, Worker};
use ganglion_config::{intended_role, manifest};
use ganglion_persist::snapshots::Checkpoint;
use ganglion_runtime::network::manifests;
use ganglion_storage::{OpenError, Store};
use ganglion_subnet::Behaviour;
use ganglion_types::{Coldkey, Hotkey, Manifest, Role};

use super::args::JoinArgs;
use super::enroll::Enrollment;
use super::{first_start, keys, nodes, package, successor, summary};
use crate::cli::common::local_nodes::{self, LocalNode};
use crate::cli::common::meter::Meter;
use crate::cli::common::{address, progress, runtime, settings};
use crate::cli::steps::project::declared;
use crate::cli::steps::running::{serve, service_keys, store};
use crate::cli::{Global, output};
use crate::node::{NodeError, Start};

/// How long the invitation's peers get to accept a connection.
const CONNECT_TIME: Duration = Duration::from_secs(20);

/// Chooses the node for the invitation's subnet, and returns what [`find_manifest`] does.
pub(crate) fn locate(
    global: &Global,
    args: &mut JoinArgs,
    invitation: &mut Invitation,
) -> Result<Option<Manifest>, Failure> {
    if let Some(hotkey) = &mut args.config.hotkey {
        *hotkey = address::as_name(global, KeyKind::Hotkey, hotkey)?;
    }
    let local = local_nodes::all(global);
    args.config.node = nodes::name(global, &args.config, &local, invitation.subnet);
    find_manifest(global, args, invitation, &local)
}

/// Runs the prepared node, with its enrollment beside it.
pub(crate) fn start(
    global: &Global,
    mut args: JoinArgs,
    manifest: Manifest,
    (hotkey, role): (KeyPair, Option<Role>),
) -> Result<(), Failure> {
    args.config.log_format = args.config.log_format.or(global.json.then(|| "json".into()));
    let config = resolve(global, &args)?;
    summary::print_node(global, &args, &config, (&manifest, &hotkey.hotkey()))?;
    if args.no_run {
        return Ok(());
    }

    let enrollment = Enrollment {
        global: Global { home: global.home.clone(), ..*global },
        args,
        config: config.clone(),
        hotkey: hotkey.hotkey(),
        role,
        manifest: manifest.clone(),
    };
    progress::share_with_log();
    let failure = enrollment.failure(hotkey.clone());
    let start = Start { config, manifest, hotkey, behaviour: Behaviour::Honest };
    serve::serve(global, start, serve::Options::default(), failure)
}

pub(crate) fn invitation(line: &str) -> Result<Invitation, Failure> {
    line.parse()
        .map_err(|error: InvitationError| Failure::input(Code::INVITATION_FORM, error.to_string()))
}

/// Fetches the manifest of an invitation's subnet, without joining it.
pub(crate) fn manifest_of(line: &str) -> Result<Manifest, Failure> {
    fetch_manifest(&mut invitation(line)?)
}

/// Returns the argument's text if it is an invitation rather than a path.
pub(crate) fn as_invitation(given: &std::path::Path) -> Option<&str> {
    given.to_str().filter(|text| text.to_lowercase().contains("ganglion:") && !given.exists())
}

/// Loads a manifest from an argument that is either an invitation or a path.
pub(crate) fn manifest_in(given: &std::path::Path) -> Result<Manifest, Failure> {
    as_invitation(given).map_or_else(|| Ok(manifest::load(given)?), manifest_of)
}

pub(crate) fn resolve(global: &Global, args: &JoinArgs) -> Result<Config, Failure> {
    settings::resolve(global, &args.config)
}

/// Whether a service or a container configures and starts the node.
fn is_managed(global: &Global, args: &JoinArgs) -> bool {
    let names_key = args.config.hotkey.is_some() || std::env::var_os("GANGLION_HOTKEY").is_some();
    !names_key && ganglion_admin::last_run::applies(&args.config, &global.home())
}

/// Returns the selected node if it exists, once it has completed any pending move to a successor.
pub(crate) fn existing_node(
    global: &Global,
    args: &JoinArgs,
) -> Result<Option<LocalNode>, Failure> {
    let config = handover::before_run(|| resolve(global, args), &mut Meter::new())?;
    let exists = is_managed(global, args) || config.data_dir.join(FILE_NAME).exists();
    let manifest = exists.then(|| manifest::load(&config.manifest)).transpose()?;
    Ok(manifest.map(|own| LocalNode::new(args.config.node.clone(), config, Some(own))))
}

/// Returns the node's stored manifest if it has joined before, and otherwise fetches it from peers.
/// Returns `None` if a running node or a service was switched to a successor, which leaves nothing
/// to start.
fn find_manifest(
    global: &Global,
    args: &mut JoinArgs,
    invitation: &mut Invitation,
    others: &[LocalNode],
) -> Result<Option<Manifest>, Failure> {
    let given = args.config.manifest.take();
    let own = existing_node(global, args)?;
    let is_managed = is_managed(global, args);
    if let Some(node) = own.as_ref().filter(|node| node.has_joined(invitation.subnet)) {
        if is_managed {
            return Err(managed_elsewhere(invitation));
        }
        return Ok(node.manifest.clone());
    }

    let manifest = match given {
        Some(path) => read_manifest(&path, invitation)?,
        None => fetch_manifest(invitation)?,
    };
    if let Some(parent) = successor::parent_node(args, &manifest, own.as_ref(), others)? {
        args.config.node.clone_from(&parent.name);
        let is_running = successor::switch(global, args, parent, (invitation, &manifest))?;
        let is_service =
            is_managed || ganglion_admin::service::of_node(&parent.config.data_dir).is_some();
        if is_service && !is_running {
            output::note("The node now belongs to the successor. Start its service again.");
        }
        return Ok((!is_running && !is_service).then_some(manifest));
    }
    let Some(own) = own else { return Ok(Some(manifest)) };
    Err(of_another_subnet(&own))
}

pub(crate) fn of_another_subnet(node: &LocalNode) -> Failure {
    let message = format!("{} belongs to another subnet", node.config.data_dir.display());
    Failure::input(Code::JOIN_CONFLICT, message)
        .with_hint("Give a new name with --node, or omit the flag.")
}

fn managed_elsewhere(invitation: &Invitation) -> Failure {
    let checkpoint = invitation.checkpoint.map(|cut| format!(" and GANGLION_CHECKPOINT={cut}"));
    let message =
        "the node is already in this subnet, and gets its settings from a service or container";
    Failure::input(Code::JOIN_CONFLICT, message).with_hint(format!(
        "Set GANGLION_BOOTNODES={}{} there to use this invitation.",
        invitation.bootnodes().join(","),
        checkpoint.unwrap_or_default()
    ))
}

fn read_manifest(path: &str, invitation: &Invitation) -> Result<Manifest, Failure> {
    let manifest = manifest::load(path.as_ref())?;
    if manifest.subnet_id() == invitation.subnet {
        return Ok(manifest);
    }
    let message = format!("{path} does not match the invitation's subnet id");
    Err(Failure::input(Code::MANIFEST_MISMATCH, message).with_hint("Omit --manifest."))
}

fn fetch_manifest(invitation: &mut Invitation) -> Result<Manifest, Failure> {
    output::note("Fetching the subnet's manifest from its peers, which have 20 s to answer.");
    // Use a throwaway key, so that a dead invitation leaves no key file behind.
    let mut seed = [0; 32];
    getrandom::fill(&mut seed).map_err(Failure::no_randomness)?;
    let warn = |text: &str| output::note(&format!("Warning: {}.", ganglion_base::text::line(text)));
    let fetch = manifests::fetch(invitation, SigningKey::from_bytes(&seed), CONNECT_TIME, warn);
    let fetched = runtime::runtime()?.block_on(fetch)?;
    // The genesis checkpoint adds no trust: every certificate is still verified.
    invitation.checkpoint =
        invitation.checkpoint.or(fetched.is_pruned.then_some(Checkpoint::Genesis));
    // Parsing checks the manifest's rules.
    let stored = manifest::parse("the subnet's manifest", &manifest::render(&fetched.manifest))?;
    if stored.subnet_id() != invitation.subnet {
        let message = "cannot store the subnet's manifest: this release cannot write it as TOML";
        return Err(Failure::check(Code::MANIFEST, message)
            .with_hint("Ask the subnet's operators for the file, and pass it with --manifest."));
    }
    Ok(stored)
}

/// Fails if the flags spend from a coldkey whose file is elsewhere.
fn require_payer(global: &Global, args: &JoinArgs, coldkey: &Coldkey) -> Result<(), Failure> {
    if (args.stake.is_some() || args.burn) && keys::coldkey_file(global, args, coldkey).is_none() {
        let message = format!("--stake and --burn need the key file of the coldkey {coldkey}");
        return Err(Failure::input(Code::JOIN_CONFLICT, message)
            .with_hint("Omit the flag, and run `ganglion stake` on the coldkey's machine."));
    }
    Ok(())
}

/// Records what the node is meant to do, and the surroundings that a later start needs.
fn remember_intent(args: &JoinArgs, config: &Config, role: Option<Role>) -> Result<(), Failure> {
    let dir = &config.data_dir;
    if let Some(role) = role {
        intended_role::write(dir, role)?;
    }
    ganglion_config::intend_track(dir, args.track.as_deref())?;
    ganglion_worker::remember_interpreter(dir)?;
    ganglion_admin::service::directory::remember(config)?;
    Ok(())
}

/// Creates any missing keys and the data directory. `node.toml` is written last, and marks the
/// setup as complete.
pub(crate) fn prepare(
    global: &Global,
    args: &mut JoinArgs,
    invitation: &Invitation,
    manifest: &Manifest,
) -> Result<(KeyPair, Option<Role>), Failure> {
    let config = resolve(global, args)?;
    let consent = declared::consent(args.allow_code)?;
    let dir = config.data_dir.clone();
    let subnet = manifest.subnet_id();
    let is_new = !dir.join(FILE_NAME).exists();
    if is_new && nodes::source(&config, "hotkey") == Source::Default {
        args.config.hotkey = Some(args.config.node.clone());
    }
    let role = role(args, &config, manifest)?;
    if !is_new && role == Some(Role::Miner) && !args.no_run {
        require_no_validator(&config, manifest)?;
    }
    package::select_worker(args, &config, manifest, role)?;

    let config = resolve(global, args)?;
    let coldkey = keys::chosen_coldkey(global, args, &config)?;
    coldkey.map_or(Ok(()), |coldkey| require_payer(global, args, &coldkey))?;
    if args.founding.is_none() {
        let checkpoint =
            invitation.checkpoint.filter(|new| is_new || config.checkpoint != Some(*new));
        summary::note_subnet(manifest, checkpoint, role);
    }

    let hotkey = keys::hotkey(&config.hotkey, &config.password, is_new)?;
    nodes::require_unused(&local_nodes::others(global, &dir), manifest, &hotkey.hotkey())?;
    let is_listed =
        manifest.participants.iter().any(|participant| participant.hotkey == hotkey.hotkey());
    if coldkey.is_some() || (is_new && role.is_some() && !is_listed) {
        keys::coldkey(global, args, &config)?;
    }

    files::create_private_dir(&dir)?;
    if is_new && let Some(digest) = args.own_package {
        ganglion_config::package::allow(&dir, Consent::Package(digest))?;
    }
    let lock = lock_settings(&dir)?;
    // Another command may have written the settings while this one waited.
    let config = resolve(global, args)?;
    if dir.join(FILE_NAME).exists() && manifest::load(&config.manifest)?.subnet_id() != subnet {
        let message = format!("another command has taken {} for another subnet", dir.display());
        return Err(Failure::input(Code::JOIN_CONFLICT, message).with_hint("Repeat this command."));
    }
    // Concurrent joins take turns, so that each sees the hotkeys and ports of the others.
    let nodes_lock = local_nodes::lock(global);
    let others = local_nodes::others(global, &dir);
    nodes::require_unused(&others, manifest, &hotkey.hotkey())?;

    // Fails if the node is running.
    match Store::init(&dir, *subnet.as_bytes()) {
        Ok(()) | Err(OpenError::AlreadyInitialised { .. }) => {}
        Err(error) => return Err(NodeError::from(error).into()),
    }
    if is_new && args.founding.is_some() {
        first_start::apply_new_key(global, &config, manifest, &hotkey.hotkey())?;
    }
    // A service starts the node without this home, so the mark must go now.
    first_start::forget_new_key(global, &hotkey.hotkey());
    if is_new {
        let text = manifest::render(manifest);
        files::write_atomic(&dir.join(MANIFEST_NAME), text.as_bytes(), Access::Shared, true)?;
    }
    remember_intent(args, &config, role)?;

    // After a relaunch, the parent subnet's peers and checkpoint do not apply to the successor.
    if invitation.subnet == subnet {
        use_invitation(args, &config, invitation, &hotkey.hotkey());
        if !is_new && let Some(warning) = checkpoint_warning(args, &config) {
            output::note(&warning);
        }
    }
    nodes::choose_ports(&mut args.config, &config, &others, invitation);
    store::store_settings(global, &args.config)?;
    drop((nodes_lock, lock));

    service_keys::offer_key(&args.config, &config);
    if let Some(consent) = consent {
        consent.record(&dir)?;
    }
    Ok((hotkey, role))
}

/// Keeps a validator's operator who also wants to mine from giving that node a miner's settings.
fn require_no_validator(config: &Config, manifest: &Manifest) -> Result<(), Failure> {
    if intended_role::read(&config.data_dir) == Some(Role::Validator)
        && parent::role_of(config, manifest, &mut Meter::new()) == Some(Role::Validator)
    {
        let message = "the hotkey is registered as a validator, not a miner";
        return Err(Failure::check(Code::JOIN_CONFLICT, message).with_hint(
            "Mine with a second node: add --node miner. `ganglion serve` changes this one's role.",
        ));
    }
    Ok(())
}

fn use_invitation(args: &mut JoinArgs, config: &Config, invitation: &Invitation, own: &Hotkey) {
    let mut bootnodes: Vec<String> = config.bootnodes.iter().map(ToString::to_string).collect();
    let mut new = invitation.bootnodes();
    let own = ganglion_p2p::peer_id(own).unwrap_or_default();
    new.retain(|address| !bootnodes.contains(address) && !address.ends_with(&own));
    if !new.is_empty() {
        bootnodes.splice(0..0, new);
        bootnodes.truncate(ganglion_p2p::limits::BOOTNODES_MAX);
        args.config.bootnodes = bootnodes;
    }
    if matches!(nodes::source(config, "checkpoint"), Source::Default | Source::File { .. }) {
        args.config.checkpoint = invitation.checkpoint.map(|checkpoint| checkpoint.to_string());
    }
}

/// Says what it means for an existing node that its checkpoint is replaced.
fn checkpoint_warning(args: &JoinArgs, config: &Config) -> Option<String> {
    let stored = config.checkpoint.map(|checkpoint| checkpoint.to_string());
    let new = args.config.checkpoint.as_ref().filter(|new| Some(*new) != stored.as_ref())?;
    (*new != Checkpoint::Genesis.to_string()).then(|| {
        format!(
            "This node's checkpoint becomes {new}. If its history contradicts that cut, the node \
             quarantines the history and follows the invitation's."
        )
    })
}

/// Returns whether the settings name a worker of the operator's choice.
pub(crate) fn has_own_worker(config: &Config) -> bool {
    config.worker != Worker::Auto || config.serving.worker_url.is_some()
}

/// Returns the role to register in; `None` for an observer.
fn role(args: &JoinArgs, config: &Config, manifest: &Manifest) -> Result<Option<Role>, Failure> {
    let rules = manifest.hyperparameters.extensions;
    if args.submit.is_some() && rules.competition.is_none() {
        return Err(Failure::input(Code::RULE_NO_COMPETITION, "the subnet is not a competition"));
    }
    let is_scorer = matches!(&config.worker, Worker::Builtin(name)
        if crate::models::builtin(name).is_ok_and(|builtin| builtin.role == ganglion_worker::Role::Validator));
    let implied =
        has_own_worker(config).then_some(if is_scorer { Role::Validator } else { Role::Miner });
    Ok(match (args.validate, args.mine || args.submit.is_some()) {
        (true, _) => Some(Role::Validator),
        (_, true) => Some(Role::Miner),
        _ => config.package_worker().or(intended_role::read(&config.data_dir)).or(implied),
    })
}
