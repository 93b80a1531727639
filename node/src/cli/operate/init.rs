//! `ganglion init`: creates a node's data directory from a manifest and a hotkey.

use std::fs::File;

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};
use ganglion_base::lock_settings;
use ganglion_config::intended_role;
use ganglion_config::keys::{KeyError, KeyFile, KeyKind};
use ganglion_config::settings::write_settings;
use ganglion_storage::{OpenError, Store};
use ganglion_types::{Hotkey, Manifest};
use serde::Serialize;

use crate::cli::common::{address, local_nodes};
use crate::cli::steps::running::store::stored_settings;
use crate::cli::steps::signing::role::RoleFlag;
use crate::cli::{Global, output};
use crate::config::{self, Config, ConfigArgs, FILE_NAME, MANIFEST_NAME};
use crate::doctor::package::{PACKAGE_REMEDY, lacks_package_worker};
use crate::node::NodeError;
use crate::{manifest, units};

/// Create a node's data directory.
#[derive(Debug, Args)]
#[command(after_help = "\
Use this if you have the manifest as a file. With an invitation, use `ganglion join` or `founder`.
Checks the manifest and the hotkey, copies the manifest, and writes node.toml with the settings
given. The node's role is the one assigned to its hotkey by the manifest or a later registration.
Relative paths, also those in commands, are stored as absolute paths. A --worker-command that needs
the current directory in another way, such as `python3 -m miner`, is stored with a `cd` to it.
With --worker-host, it is stored unchanged.

Examples:
  ganglion init --manifest demo.toml --hotkey v1 --node v1
  ganglion init --manifest demo.toml --hotkey m1 --node m1 --worker digits-knn \\
    --bootnode /ip4/203.0.113.7/tcp/7800/p2p/12D3Koo...")]
pub(crate) struct InitArgs {
    /// Replace node.toml and the manifest of an existing directory; its store is kept
    #[arg(long)]
    force: bool,
    /// Role that the hotkey is going to register in; the worker starts in it [default: miner]
    #[arg(long, value_enum)]
    role: Option<RoleFlag>,
    #[command(flatten)]
    config: ConfigArgs,
}

/// A data directory that is ready for its store.
#[derive(Debug)]
pub(crate) struct Prepared {
    /// The settings as the node will read them.
    pub(crate) config: Config,
    pub(crate) manifest: Manifest,
    pub(crate) hotkey: Hotkey,
}

pub(crate) fn run(global: &Global, mut args: InitArgs) -> Result<(), Failure> {
    if let Some(hotkey) = &mut args.config.hotkey {
        *hotkey = address::as_name(global, KeyKind::Hotkey, hotkey)?;
    }
    let (prepared, _lock) = prepare(global, &args)?;
    let subnet = prepared.manifest.subnet_id();
    crate::cli::steps::joining::first_start::forget_new_key(global, &prepared.hotkey);
    match Store::init(&prepared.config.data_dir, *subnet.as_bytes()) {
        // Replacing the settings leaves the store as it is.
        Err(OpenError::AlreadyInitialised { .. }) if args.force => {}
        result => result.map_err(NodeError::from)?,
    }
    if let Some(warning) = local_nodes::shared_hotkey_warning(global, &prepared.config) {
        output::note(&format!("Warning: {warning}. {}", Code::KEY_SHARED.hint()));
    }
    crate::cli::steps::running::service_keys::offer_key(&args.config, &prepared.config);
    crate::cli::steps::subnet::safety::note(&prepared.manifest, "at genesis");
    report(global, &prepared)
}

/// Validates all input before writing, so that a failure leaves no partial setup. Also returns the
/// settings lock.
fn prepare(global: &Global, args: &InitArgs) -> Result<(Prepared, File), Failure> {
    if args.config.manifest.is_none() {
        return Err(Failure::input(Code::INIT_NO_MANIFEST, "init needs the subnet's manifest"));
    }
    let home = global.home();
    let env = |name: &str| std::env::var(name).ok();
    let data_dir = args.config.data_dir(&home)?;
    let file = data_dir.join(FILE_NAME);
    let check = || -> Result<_, Failure> {
        let config = config::resolve(&args.config, &home, &env)?;
        let manifest = manifest::load(&config.manifest)?;
        let hotkey = read_hotkey(&config, global)?;
        if file.exists() && !args.force {
            return Err(files::FileError::Exists { path: file.clone() }.into());
        }
        Ok((stored_settings(&config, args.force)?, config, manifest, hotkey))
    };
    check()?;
    files::create_private_dir(&data_dir)?;
    // Another command may have written the settings while this one waited.
    let lock = lock_settings(&data_dir)?;
    let (given, config, manifest, hotkey) = check()?;
    // Copy the manifest's text, to preserve the user's comments.
    let text = files::read_text(&config.manifest, manifest::BYTES_MAX)?;
    files::write_atomic(&data_dir.join(MANIFEST_NAME), text.as_bytes(), Access::Shared, true)?;
    write_settings(&file, &given)?;
    args.role.map(|role| intended_role::write(&data_dir, role.into())).transpose()?;
    ganglion_worker::remember_interpreter(&data_dir)?;
    ganglion_admin::service::directory::remember(&config)?;

    // Resolve the settings again without flags, to check that `run` can load them.
    let without_flags = ConfigArgs {
        node: args.config.node.clone(),
        data_dir: args.config.data_dir.clone(),
        ..ConfigArgs::default()
    };
    let config = config::resolve(&without_flags, &home, &env)?;
    Ok((Prepared { config, manifest, hotkey }, lock))
}

fn read_hotkey(config: &Config, global: &Global) -> Result<Hotkey, Failure> {
    let path = &config.hotkey;
    let file = KeyFile::read(path).map_err(|error| match error {
        KeyError::File(files::FileError::Missing { .. }) => KeyError::NoSuchKey {
            name: path.file_stem().unwrap_or_default().to_string_lossy().into_owned(),
            keys: global.home().keys_of(KeyKind::Hotkey),
        },
        error => error,
    })?;
    if file.kind() != KeyKind::Hotkey {
        let found = file.kind();
        let expected = KeyKind::Hotkey;
        return Err(KeyError::WrongKind { path: path.clone(), found, expected }.into());
    }
    file.public().map(Hotkey::new).ok_or_else(|| {
        Failure::input(Code::KEY_WITHOUT_ADDRESS, format!("{} has no public key", path.display()))
    })
}

#[derive(Serialize)]
struct Report {
    data_dir: String,
    subnet: String,
    hotkey: String,
    uid: Option<u16>,
    role: Option<&'static str>,
}

fn report(global: &Global, prepared: &Prepared) -> Result<(), Failure> {
    let Prepared { config, manifest, hotkey } = prepared;
    let listed = manifest.participants_by_uid().find(|(_, member)| member.hotkey == *hotkey);
    let (participant, role) = listed.map(|(uid, member)| (uid.get(), member.role)).unzip();
    if global.json {
        let report = Report {
            data_dir: config.data_dir.display().to_string(),
            subnet: manifest.subnet_id().to_hex(),
            hotkey: hotkey.to_string(),
            uid: participant,
            role: role.map(ganglion_types::Role::name),
        };
        return output::print_json(&output::tagged("ganglion/init/1", report));
    }
    if lacks_package_worker(config, manifest) {
        output::note(&format!("This node has no worker. {PACKAGE_REMEDY}"));
    }
    let part = match (participant, role) {
        (Some(uid), Some(role)) => format!("uid {uid}, {} from genesis", role.name()),
        _ => "observer, until it is registered".into(),
    };
    output::print(&format!(
        "data dir   {}\nsubnet     {} {}\ngenesis    {}\nhotkey     {hotkey} ({part})\n",
        config.data_dir.display(),
        manifest.name,
        manifest.subnet_id(),
        units::show_time(manifest.genesis_time),
    ))
}
