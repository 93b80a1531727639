//! `ganglion service`: runs an existing node under systemd, as its own user and with its data in place.

use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use ganglion_admin::service::unit::Unit;
use ganglion_admin::service::{Service, account, checked_name, default_name, of_node, systemd};
use ganglion_api::states::WorkerStatus;
use ganglion_api::types::Status;
use ganglion_api::{Client, reachable};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::pause;
use ganglion_config::keys::{KeyFile, Password};
use ganglion_config::settings::{Config, ConfigArgs, FILE_NAME};
use ganglion_storage::{DirectoryLock, Holder};
use serde::Serialize;

use super::common::settings;
use crate::cli::common::progress::ProgressLine;
use crate::cli::common::stopped_node::NodeArgs;
use crate::cli::{Global, output};

/// How long the command watches a service that is starting.
const START_WAIT: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(250);

#[derive(Debug, Subcommand)]
pub(crate) enum ServiceCommand {
    /// Turn a stopped node into a service that starts now and at every boot
    #[command(after_help = "\
Run it as the user, and in the shell, that ran `ganglion join`; it calls sudo where it must. The
service runs as that user, with the node's data, worker and consent. It can use GPUs, and cannot
open the coldkeys in HOME/keys. An encrypted hotkey's password becomes a systemd credential.

PATH and the variables for settings, Python, GPUs, models and proxies keep their present values.

Examples:
  ganglion service install
  ganglion service install --node v1 --env HF_TOKEN
  ganglion service install --print")]
    Install(InstallArgs),
    /// Stop and remove a node's service; its data and keys stay
    #[command(after_help = "Example:\n  ganglion service uninstall --node v1")]
    Uninstall(NodeArgs),
}

#[derive(Debug, Args)]
pub(crate) struct InstallArgs {
    /// Print the unit, and change nothing
    #[arg(long)]
    print: bool,
    /// The service is called ganglion-NAME [default: the node's name]
    #[arg(long, value_name = "NAME", value_parser = checked_name)]
    name: Option<String>,
    /// Further variable of this shell that the service gets, through a private file; may be repeated
    #[arg(long = "env", value_name = "VARIABLE")]
    variables: Vec<String>,
    /// File with the hotkey's password [default: the node's setting, or a prompt]
    #[arg(long, value_name = "FILE")]
    password_file: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(global: &Global, command: &ServiceCommand) -> Result<(), Failure> {
    let global = &Global {
        home: global.home.clone().or_else(account::home_before_sudo),
        verbose: 0,
        quiet: false,
        json: global.json,
    };
    match command {
        ServiceCommand::Install(args) => install(global, args),
        ServiceCommand::Uninstall(node) => uninstall(global, node),
    }
}

fn install(global: &Global, args: &InstallArgs) -> Result<(), Failure> {
    let settings = ConfigArgs { password_file: args.password_file.clone(), ..args.node.settings() };
    let config = settings::resolve(global, &settings)?;
    if !config.data_dir.join(FILE_NAME).exists() {
        let message = format!("there is no {FILE_NAME} in {}", config.data_dir.display());
        return Err(Failure::input(Code::NOT_INITIALISED, message).with_hint(
            "Run `ganglion join` or `ganglion init` first, or select the node with --node.",
        ));
    }

    let manifest = ganglion_config::manifest::load(&config.manifest)?;
    let key = KeyFile::read(&config.hotkey)?;
    let service =
        Service::named(&args.name.clone().unwrap_or_else(|| default_name(&config.data_dir)));
    let unit = Unit::new(&service, (&config, &manifest), &args.variables, key.is_encrypted())?;
    let text = unit.render()?;
    unit.warnings().for_each(|warning| output::note(&format!("Warning: {warning}.")));
    if !global.json
        && let Some(dir) = &unit.directory
    {
        output::note(&format!("The worker will run in {}.", dir.display()));
    }

    let report = report(&service, !args.print, Some(&text));
    if args.print {
        unit.private_files().for_each(|what| output::note(&format!("The unit expects {what}.")));
        return if global.json { output::print_json(&report) } else { output::print(&text) };
    }

    require_free(&service, &config)?;
    let password = if key.is_encrypted() {
        config.password.existing(&config.hotkey)?
    } else {
        Password::none()
    };
    key.open(&config.hotkey, &password)?;
    systemd::require_access()?;

    unit.create_directories();
    let installed =
        service.install(&text, unit.variables.private_file().as_deref(), password.bytes());
    let status = installed.and_then(|()| wait_for_start(&service, &config)).inspect_err(|_| {
        // Ignore a cleanup error, so that the original error is reported.
        let _ = service.remove();
    })?;
    if status.as_ref().is_some_and(|status| status.worker == WorkerStatus::Failing) {
        output::note(service.last_lines().trim_end());
        output::note("Warning: the service runs, but its worker fails. Its log above says why.");
    }

    if global.json {
        return output::print_json(&report);
    }
    let state = status.map_or_else(
        || "is still starting".into(),
        |status| format!("runs, with the role {}", status.role),
    );
    output::print(&format!(
        "The service {service} {state}. It starts at every boot.\n  \
         status  ganglion status{}\n  log     sudo journalctl -fu {service}\n  stop    sudo systemctl stop {service}\n",
        config.node_flag()
    ))
}

#[derive(Serialize)]
struct Report<'a> {
    service: String,
    file: String,
    installed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    unit: Option<&'a str>,
}

fn report(service: &Service, installed: bool, unit: Option<&str>) -> impl Serialize {
    let report =
        Report { service: service.to_string(), file: service.unit_file(), installed, unit };
    output::tagged("ganglion/service/1", report)
}

fn require_free(service: &Service, config: &Config) -> Result<(), Failure> {
    let (message, hint) = if let Some(own) = of_node(&config.data_dir) {
        let hint =
            format!("Run `ganglion service uninstall{}` first to replace it.", config.node_flag());
        (format!("this node already has the service {own}"), hint)
    } else if service.exists() {
        (format!("the service {service} already exists"), "Choose another name with --name.".into())
    } else if matches!(DirectoryLock::holder(&config.data_dir), Ok(Holder::Process(_))) {
        (
            "the node is running".into(),
            "Stop it with Ctrl-C once it has joined, and repeat this command.".into(),
        )
    } else {
        return Ok(());
    };
    Err(Failure::check(Code::SERVICE_CONFLICT, message).with_hint(hint))
}

/// Waits for the worker to start, and returns the node's status. Returns `None` if the API is still
/// not up after [`START_WAIT`], as during a migration.
fn wait_for_start(service: &Service, config: &Config) -> Result<Option<Status>, Failure> {
    let began = Instant::now();
    let mut line = ProgressLine::new();
    let key = KeyFile::read(&config.hotkey)?;
    let status = || {
        let address = reachable(ganglion_api::announced(&config.data_dir)?);
        let status: Status = Client::new(&address.to_string()).ok()?.status().ok()?;
        // Another node may have taken the port.
        (status.hotkey == key.address()).then_some(status)
    };
    while began.elapsed() < START_WAIT {
        line.show("starting the service");
        pause(POLL);
        if !service.is_active() {
            drop(line);
            output::note(service.last_lines().trim_end());
            let message = "the node stopped at once, so its service was removed again";
            return Err(Failure::check(Code::SERVICE_MANAGER, message)
                .with_hint("Correct what its log above says, and repeat this command."));
        }
        if let Some(status) = status().filter(|status| status.worker != WorkerStatus::Starting) {
            return Ok(Some(status));
        }
    }
    Ok(status())
}

fn uninstall(global: &Global, node: &NodeArgs) -> Result<(), Failure> {
    let dir = node.settings().data_dir(&global.home())?;
    let service = of_node(&dir).ok_or_else(|| {
        Failure::input(
            Code::SERVICE_CONFLICT,
            format!("no service was installed for {}", dir.display()),
        )
    })?;
    systemd::require_access()?;
    service.remove()?;
    if global.json {
        return output::print_json(&report(&service, false, None));
    }
    output::print(&format!(
        "Removed the service {service}. The node's data stays in {}.\n",
        dir.display()
    ))
}
