//! The steps that `founder` and `launch` share: a founder's keys, its confirmation, and the start of
//! its node (`docs/spec/joining.md`, "Founding").

use std::path::PathBuf;

use clap::Args;
use ganglion_api::Client;
use ganglion_api::package::PackageStatus;
use ganglion_api::states::{Confinement, NodeRole};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};
use ganglion_config::invitation::Invitation;
use ganglion_config::keys::KeyKind;
use ganglion_config::package::{Consent, Consents};
use ganglion_config::settings::{Config, ConfigArgs, FILE_NAME, Source};
use ganglion_package::limits_of;
use ganglion_runtime::competition::sandbox::sandbox_of;
use ganglion_sandbox::Limits;
use ganglion_types::package::PackageId;
use ganglion_types::{GenesisParticipant, Hotkey, Manifest, Rao, Role};

use super::args::JoinArgs;
use super::enroll::{Enrollment, Step, poll};
use super::{first_start, keys, nodes, overview, package, summary};
use crate::cli::common::local_nodes::{self, LocalNode};
use crate::cli::common::{address, node_choice, syncing, terminal};
use crate::cli::steps::project::declared::consent_of;
use crate::cli::steps::subnet::safety;
use crate::cli::{Global, output};
use crate::doctor::sandbox;
use crate::models;

const USUAL_SERVER: &str = "http://127.0.0.1:8080";

/// The flags of both commands.
#[derive(Debug, Args)]
pub(crate) struct NodeArgs {
    /// Coldkey that holds your stake: an address, or the name of a local key [default: the local
    /// coldkey, created if there is none]
    #[arg(long, value_name = "ADDRESS")]
    coldkey: Option<String>,
    /// Store a new coldkey unencrypted
    #[arg(long, conflicts_with = "password_file")]
    no_password: bool,
    /// Accept the summary without asking, and run the subnet's first code if it is confined
    #[arg(long, short)]
    yes: bool,
    /// Run the package with this digest even unconfined, or `all` confined ones
    #[arg(long, value_name = "DIGEST|all", value_parser = consent_of)]
    allow_code: Option<Consent>,
    /// Create the keys and the node, and do not start it
    #[arg(long)]
    no_run: bool,
    #[command(flatten)]
    config: ConfigArgs,
}

/// What `join` needs to know about a founder.
#[derive(Clone, Debug)]
pub(crate) struct Founding {
    /// Whether the summary was accepted in this run.
    is_confirmed: bool,
    pub(super) invitation: String,
}

impl NodeArgs {
    pub(crate) fn into_join(self) -> JoinArgs {
        let Self { coldkey, no_password, yes, allow_code, no_run, config } = self;
        JoinArgs { coldkey, no_password, yes, allow_code, no_run, config, ..JoinArgs::default() }
    }
}

/// Finds or creates this founder's keys, and returns its entry without stake.
pub(crate) fn own_keys(
    global: &Global,
    args: &mut JoinArgs,
) -> Result<GenesisParticipant, Failure> {
    let password = super::setup::resolve(global, args)?.password;
    let coldkey = match &args.coldkey {
        Some(given) => address::coldkey(global, given)?,
        None => keys::local_coldkey(global, args.no_password, &password)?,
    };
    address::require_spendable("coldkey", &coldkey)?;
    if address::is_local_hotkey(global, coldkey.as_bytes()) {
        return Err(address::wrong_role(&coldkey.to_string(), KeyKind::Hotkey));
    }

    let path = match &args.config.hotkey {
        Some(name) => global.home().find_key(KeyKind::Hotkey, name)?,
        None => unused_hotkey(global)?,
    };
    let announce = |hotkey: &Hotkey| first_start::announce(global, hotkey);
    let (pair, phrase) = keys::hotkey_with_phrase(&path, &password, Some(&announce))?;
    first_start::remember(global, &path, &pair.hotkey())?;
    if let Some(phrase) = phrase {
        // Without a terminal, standard error is a log file, which must not hold the phrase.
        if terminal::is_interactive(global) {
            output::note(&format!(
                "\nRecovery phrase of your hotkey, for `ganglion keys import`. It is shown only once, and \
                 is\nnot the coldkey's. Write it down too.\n\n  {}\n",
                phrase.words().as_str()
            ));
        }
        output::note(&format!(
            "Copy {} to another machine. If a founder loses its hotkey, the subnet may halt.",
            global.home().keys().display()
        ));
    }

    let note = coldkey_note(global, &pair.hotkey());
    files::create_private_dir(global.home().path())?;
    files::write_atomic(&note, coldkey.to_string().as_bytes(), Access::Shared, true)?;

    let seed_tail = Some(pair.seed_chain_tail(0));
    Ok(GenesisParticipant {
        hotkey: pair.hotkey(),
        coldkey,
        role: Role::Validator,
        stake: Rao::ZERO,
        seed_tail,
    })
}

/// Returns the file with the coldkey in a hotkey's last line, which may be kept on another machine.
fn coldkey_note(global: &Global, hotkey: &Hotkey) -> PathBuf {
    global.home().path().join(format!("coldkey-of-{hotkey}"))
}

/// Returns the file of a hotkey that no local node uses. A key that has validated elsewhere has
/// revealed the seeds of its first tasks.
fn unused_hotkey(global: &Global) -> Result<PathBuf, Failure> {
    let nodes = local_nodes::all(global);
    let mut path = global.home().key_file(KeyKind::Hotkey, node_choice::DEFAULT_NAME)?;
    for number in 2.. {
        if nodes.iter().all(|node| node.config.hotkey != path) {
            break;
        }
        path = global.home().key_file(KeyKind::Hotkey, &format!("founder-{number}"))?;
    }
    Ok(path)
}

/// Selects the local hotkey that the manifest lists as a validator's, and returns it. An existing
/// node keeps its own, which may have replaced that one.
pub(crate) fn own_hotkey(
    global: &Global,
    args: &mut JoinArgs,
    manifest: &Manifest,
) -> Result<Hotkey, Failure> {
    let config = super::setup::resolve(global, args)?;
    if config.data_dir.join(FILE_NAME).exists() {
        let stored = ganglion_config::manifest::load(&config.manifest)?;
        let node = LocalNode::new(String::new(), config, Some(stored));
        if !node.has_joined(manifest.subnet_id()) {
            return Err(super::setup::of_another_subnet(&node));
        }
        if let Some(hotkey) = node.hotkey() {
            return Ok(hotkey);
        }
    }

    let named =
        args.config.hotkey.as_ref().map(|name| address::local_key(global, KeyKind::Hotkey, name));
    let named = named.transpose()?.map(|(_, key)| key);
    for entry in manifest.participants.iter().filter(|entry| entry.role == Role::Validator) {
        let key = entry.hotkey.as_bytes();
        if named == Some(*key) {
            return Ok(entry.hotkey);
        }
        if named.is_none()
            && let Some(name) = address::local_name(global, KeyKind::Hotkey, key)
        {
            args.config.hotkey = Some(name);
            return Ok(entry.hotkey);
        }
    }
    Err(not_a_founder())
}

fn not_a_founder() -> Failure {
    Failure::input(Code::LAUNCH_CONFLICT, "this node's hotkey is not a founder's").with_hint(
        "If you are a founder, put your key files back until `ganglion keys list` shows them, or name \
         the key with --hotkey. Others, and founders that have rotated their hotkey, use `ganglion join`.",
    )
}

/// Fails unless the entry is the one in this founder's line. Whoever launches could otherwise take
/// its stake and vote, or void its tasks.
fn require_unchanged(
    global: &Global,
    args: &JoinArgs,
    config: &Config,
    (manifest, own): (&Manifest, &GenesisParticipant),
) -> Result<(), Failure> {
    let is_own = match &args.coldkey {
        Some(given) => address::coldkey(global, given)? == own.coldkey,
        None => match files::read_text(&coldkey_note(global, &own.hotkey), 256) {
            Ok(noted) => noted == own.coldkey.to_string(),
            Err(_) => {
                address::local_name(global, KeyKind::Coldkey, own.coldkey.as_bytes()).is_some()
            }
        },
    };
    if !is_own {
        let message = format!("the subnet gives your stake to another coldkey, {}", own.coldkey);
        return Err(Failure::check(Code::LAUNCH_CONFLICT, message).with_hint(
            "Compare it with your own records. If it is yours, name it with --coldkey. If not, do not join.",
        ));
    }

    // A successor has no seed tails. Anybody can write one, so its coldkeys are still checked.
    if manifest.succession().is_some() {
        return Ok(());
    }
    let pair = keys::hotkey(&config.hotkey, &config.password, false)?;
    if own.seed_tail != Some(pair.seed_chain_tail(0)) {
        let message = "the subnet has another seed tail for your hotkey than your line had";
        return Err(Failure::check(Code::LAUNCH_CONFLICT, message)
            .with_hint("Have it launched again, with the line that `ganglion founder` prints."));
    }
    Ok(())
}

/// Has the summary confirmed, unless the node is already a founder's. Returns whether it was.
pub(crate) fn confirm(
    global: &Global,
    args: &mut JoinArgs,
    (invitation, manifest): (&Invitation, &Manifest),
    question: &str,
) -> Result<bool, Failure> {
    let hotkey = own_hotkey(global, args, manifest)?;
    let config = super::setup::resolve(global, args)?;
    let has_worker = super::setup::has_own_worker(&config);
    let pack = models::pack_of(&manifest.task.task_type, Some(&manifest.task.scorer));
    // A built-in scorer needs nothing from the package.
    args.validate = has_worker || pack.is_none();
    if !has_worker && pack.is_some_and(models::Pack::needs_reference) {
        args.config.worker_url = Some(ask_for_reference(global)?);
    }

    let own = manifest.participants.iter().find(|entry| entry.hotkey == hotkey);
    let is_set_up = config.data_dir.join(FILE_NAME).exists();
    let has_founded = is_set_up && nodes::source(&config, "archive") != Source::Default;
    if (has_founded && !args.yes) || (is_set_up && own.is_none()) {
        safety::note(manifest, "at genesis");
        return Ok(false);
    }

    let own = own.filter(|entry| entry.role == Role::Validator).ok_or_else(not_a_founder)?;
    if !has_founded {
        require_unchanged(global, args, &config, (manifest, own))?;
        require_gpu(&config, manifest)?;
    }
    overview::confirm(global, args, invitation, (manifest, own), question)?;
    if nodes::source(&config, "archive") == Source::Default {
        args.config.archive = Some("true".into());
    }
    Ok(true)
}

/// Fails if the competition needs a GPU that this machine lacks. A founder's stake counts from the
/// first epoch, so this cannot wait for the node.
fn require_gpu(config: &Config, manifest: &Manifest) -> Result<(), Failure> {
    let rules = manifest.hyperparameters.extensions.competition.as_ref();
    let Some(limits) = rules.map(limits_of).filter(Limits::has_gpu) else { return Ok(()) };
    sandbox::require_own_card(config, &limits)?;
    crate::cli::common::runtime::runtime()?.block_on(sandbox_of(config).test_gpu(&limits))?;
    output::note(sandbox::DRIVER_WARNING);
    Ok(())
}

fn ask_for_reference(global: &Global) -> Result<String, Failure> {
    let context = "A validator checks answers against its own copy of the subnet's model.";
    if !terminal::is_interactive(global) {
        return Err(Failure::input(Code::LAUNCH_CONFLICT, "this validator has no reference model")
            .with_hint(format!(
                "Start a server with the subnet's model, and add --worker-url {USUAL_SERVER}."
            )));
    }
    let url = terminal::ask_text(context, &format!("URL of its server [{USUAL_SERVER}]:"));
    Ok(if url.is_empty() { USUAL_SERVER.into() } else { url })
}

pub(crate) fn start(
    global: &Global,
    mut args: JoinArgs,
    (invitation, manifest): (&Invitation, Manifest),
    is_confirmed: bool,
) -> Result<(), Failure> {
    // The manifest names the coldkey.
    args.coldkey = None;
    args.founding = Some(Founding { is_confirmed, invitation: invitation.to_string() });
    let (hotkey, _) = super::setup::prepare(global, &mut args, invitation, &manifest)?;
    if is_confirmed && args.no_run {
        warn_if_not_allowed(global, &args, &manifest)?;
    }
    super::setup::start(global, args, manifest, (hotkey, Some(Role::Validator)))
}

/// The confirmation covers only a confined package, and a node that has not run lacks it.
fn warn_if_not_allowed(
    global: &Global,
    args: &JoinArgs,
    manifest: &Manifest,
) -> Result<(), Failure> {
    let config = super::setup::resolve(global, args)?;
    if let Some(id) = manifest.task.params.as_ref().and_then(PackageId::of)
        && config.package_worker().is_some()
        && !Consents::read(&config.data_dir)?.allows(&id.digest)
    {
        output::note(&format!(
            "Warning: this validator will not score until its package is allowed. Repeat this command \
             with --yes and without --no-run, or run `ganglion package allow {}{}`.",
            id.digest.to_hex(),
            summary::flags(global, args)
        ));
    }
    Ok(())
}

impl Enrollment {
    /// Returns whether the founder's confirmation covers this package: the first, if it is confined.
    pub(crate) fn is_confirmed(&self, package: &PackageStatus) -> bool {
        let first = self.manifest.task.params.as_ref().and_then(PackageId::of);
        self.args.founding.as_ref().is_some_and(|founding| founding.is_confirmed)
            && first.is_some_and(|id| id.digest.to_hex() == package.digest)
            && matches!(
                package.confinement.as_ref(),
                Some(Confinement::Confined | Confinement::Partly)
            )
    }

    /// Follows a founder's node until the subnet certifies epochs and this validator can score.
    pub(crate) fn found(&self, client: &Client) -> Result<(), Failure> {
        if client.status().is_ok_and(|status| status.epoch == 0) {
            output::note(
                "This node has no epoch yet. The subnet starts once founders with over 2/3 of \
                 the stake run their nodes.",
            );
        }

        // A node that returns must first learn which package is in force.
        poll(client, |report| match syncing::progress(&report) {
            Some(text) if report.behind.is_some() => Ok(Step::Waiting(text)),
            _ => Ok(Step::Done(())),
        })?;
        let package = package::fetched(self, client)?;
        package::obtain_consent(self, client, package.as_ref())?;

        let epoch = self.wait_for_epoch(client)?;
        if client.status()?.role != NodeRole::Validator {
            output::note(
                "Warning: this node's hotkey is no longer a validator's, as after a rotation or a \
                 standby's takeover. The node only follows the subnet.",
            );
            return Ok(());
        }
        let not_scoring =
            |_: &Failure| output::note("The subnet runs, but this validator cannot score:");
        self.wait_for_worker(client)
            .and_then(|()| self.test_sandbox(client))
            .inspect_err(not_scoring)?;
        output::note(&format!(
            "Epoch {epoch} is certified, and this validator's worker is ready. The node runs until Ctrl-C."
        ));
        if ganglion_admin::service::has_systemd() {
            let flags = summary::flags(&self.global, &self.args);
            output::note(&format!(
                "To keep it running, stop it and run `ganglion service install{flags}`."
            ));
        }
        Ok(())
    }

    /// Waits until an epoch is certified after this start, and returns it.
    fn wait_for_epoch(&self, client: &Client) -> Result<u64, Failure> {
        // A successor lists the validators that it left out, without stake.
        let founders = self.manifest.participants.iter().filter(|entry| !entry.stake.is_zero());
        let founders: Vec<String> = founders.map(|entry| entry.hotkey.to_string()).collect();
        let mut first = None;
        poll(client, |report| {
            let epoch = report.epoch;
            if report.behind.is_some()
                && let Some(text) = syncing::progress(&report)
            {
                first = None;
                return Ok(Step::Waiting(text));
            }
            if epoch > *first.get_or_insert(epoch) {
                return Ok(Step::Done(epoch));
            }
            if let Some(notice) = report.notices.iter().find(|it| it.code == "awaiting_history") {
                return Ok(Step::Waiting(notice.text.clone()));
            }

            let peers = client.peers().unwrap_or_default();
            let here =
                1 + peers.iter().filter(|it| it.connected && founders.contains(&it.hotkey)).count();
            let listening = if here == founders.len() && !report.signing {
                " Each first makes sure that no other node uses its key, for up to four epoch lengths."
            } else {
                ""
            };
            Ok(Step::Waiting(format!(
                "Waiting for epoch {}: {here} of {} founders are here.{listening}",
                epoch + 1,
                founders.len()
            )))
        })
    }
}
