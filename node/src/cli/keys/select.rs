//! `ganglion keys use`: gives an existing node, and its service, another hotkey.

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};
use ganglion_base::lock_settings;
use ganglion_config::keys::{KeyFile, KeyKind, PasswordSource};
use ganglion_config::settings::{ConfigArgs, FILE_NAME, MANIFEST_NAME};
use serde::Serialize;

use crate::cli::common::stopped_node::NodeArgs;
use crate::cli::common::{address, settings};
use crate::cli::steps::running::{service_keys, store};
use crate::cli::{Global, output};

/// Make a node use another hotkey from its next start, as after `ganglion rotate`
#[derive(Debug, Args)]
#[command(after_help = "\
If the node runs as a service, this also gives the key's password to the service, through sudo.

Example:
  ganglion keys use v2 --node v1 --password-file v2.password")]
pub(crate) struct UseArgs {
    /// Name of the hotkey, or path of its file
    #[arg(value_name = "NAME")]
    hotkey: String,
    /// File with the hotkey's password [default: the node's setting, or a prompt]
    #[arg(long, value_name = "FILE")]
    password_file: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Serialize)]
struct Report {
    hotkey: String,
}

pub(super) fn run(global: &Global, args: &UseArgs) -> Result<(), Failure> {
    let settings = ConfigArgs {
        hotkey: Some(address::as_name(global, KeyKind::Hotkey, &args.hotkey)?),
        password_file: args.password_file.clone(),
        ..args.node.settings()
    };
    let config = settings::resolve(global, &settings)?;
    if !config.data_dir.join(FILE_NAME).exists() {
        let message = format!("there is no {FILE_NAME} in {}", config.data_dir.display());
        return Err(Failure::input(Code::NOT_INITIALISED, message).with_hint(
            "Select the node with --node. If a container or unit supplies its key, replace that file instead.",
        ));
    }

    let (_, public) =
        address::local_key(global, KeyKind::Hotkey, &config.hotkey.to_string_lossy())?;
    if let PasswordSource::File(_) = config.password {
        KeyFile::load(&config.hotkey, KeyKind::Hotkey, &config.password).map_err(|error| {
            Failure::from(error).with_hint("Give this key's password with --password-file.")
        })?;
    }

    let service = service_keys::follow_key(&config)?;
    let _lock = lock_settings(&config.data_dir)?;
    // The stored settings always name the data directory's copy of the manifest.
    let copy = config.data_dir.join(MANIFEST_NAME);
    if !copy.exists() {
        let text = files::read_text(&config.manifest, ganglion_config::manifest::BYTES_MAX)?;
        files::write_atomic(&copy, text.as_bytes(), Access::Shared, false)?;
    }
    store::store_settings(global, &settings)?;

    for name in ["GANGLION_HOTKEY", "GANGLION_PASSWORD_FILE"] {
        if std::env::var_os(name).is_some() {
            output::note(&format!("Warning: {name} overrides {FILE_NAME}, so change it too."));
        }
    }
    let hotkey = ganglion_types::Hotkey::new(public).to_string();
    if global.json {
        return output::print_json(&output::tagged("ganglion/key-use/1", Report { hotkey }));
    }
    let how = service.map_or(".".into(), |service| format!(": sudo systemctl restart {service}"));
    output::print(&format!("The node uses {hotkey} from its next start. Restart it{how}\n"))
}
