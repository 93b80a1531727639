//! Loads the settings, manifest and hotkey, then runs the node until it is stopped.

use std::time::Duration;

use clap::Args;
use ganglion_admin::relaunch::handover;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files;
use ganglion_config::keys::{KeyFile, KeyKind};
use ganglion_config::package::Consent;
use ganglion_config::settings::{Conduct, Config, ConfigArgs};
use ganglion_runtime::{is_drop_requested, telemetry};
use ganglion_storage::{OpenError, Store};
use ganglion_subnet::Behaviour;
use ganglion_testnet::setup::MARKER;
use ganglion_types::Manifest;
use ganglion_worker::{provide_sdk, recall_interpreter};
use serde::Serialize;

use crate::cli::common::meter::Meter;
use crate::cli::common::runtime::runtime;
use crate::cli::steps::joining::first_start;
use crate::cli::steps::project::declared::{self, Declared, consent_of};
use crate::cli::{Global, output, signals};
use crate::doctor::package::{PACKAGE_REMEDY, lacks_package_worker};
use crate::node::{self, NodeError, Start};

/// Grace period after a signal, shorter than the stop timeouts of systemd's unit and Docker. Only a
/// database rebuild at startup takes longer, and it is safe to interrupt.
const STOP_GRACE: Duration = Duration::from_secs(8);

#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    /// Create the data directory if it is missing, for example on a new container volume
    #[arg(long)]
    init: bool,
    /// Record the consent to run the subnet's package with this digest, or `all` versions of it
    /// [default: `$GANGLION_ALLOW_CODE`]
    #[arg(long, value_name = "DIGEST|all", value_parser = consent_of)]
    allow_code: Option<Consent>,
    /// Stop when standard input ends, as a child process of a test network does
    #[arg(long, hide = true)]
    exit_with_stdin: bool,
    /// Misbehave deliberately (testnet nodes only)
    #[arg(long, hide = true)]
    behaviour: Option<Behaviour>,
    #[command(flatten)]
    config: ConfigArgs,
}

impl RunArgs {
    /// Creates the arguments that run an existing node with these settings.
    pub(crate) fn of(config: ConfigArgs) -> Self {
        Self { init: false, allow_code: None, exit_with_stdin: false, behaviour: None, config }
    }
}

pub(crate) fn run(global: &Global, args: &RunArgs) -> Result<(), Failure> {
    let dir = args.config.data_dir(&global.home())?;
    ganglion_admin::last_run::note_failure(&dir, None);
    load_and_serve(global, args)
        .inspect_err(|failure| ganglion_admin::last_run::note_failure(&dir, Some(failure)))
}

fn load_and_serve(global: &Global, args: &RunArgs) -> Result<(), Failure> {
    let mut settings = args.config.clone();
    settings.log_format = settings.log_format.or(global.json.then(|| "json".into()));
    if ganglion_admin::last_run::applies(&settings, &global.home())
        && ganglion_admin::owner::is_of_another_user(&settings.data_dir(&global.home())?)
    {
        let message =
            "this node belongs to another user's service, whose worker must not run as root";
        return Err(Failure::input(Code::SERVICE_CONFLICT, message)
            .with_hint("Start that service instead."));
    }

    let mut config = handover::before_run(
        || crate::cli::common::settings::resolve(global, &settings),
        &mut Meter::new(),
    )?;
    config.serving.conduct = ganglion_testnet::serving::conduct(&config.data_dir);
    let behaviour = behaviour(args.behaviour, &config)?;
    let manifest = crate::cli::common::settings::load_manifest(&config)?;
    require_marking(behaviour, &manifest)?;
    let hotkey = KeyFile::load(&config.hotkey, KeyKind::Hotkey, &config.password)?;
    let options = Options {
        init: args.init,
        allow_code: declared::consent(args.allow_code)?,
        exit_with_stdin: args.exit_with_stdin,
    };
    let start = Start { config: config.clone(), manifest: manifest.clone(), hotkey, behaviour };

    // Save the settings only after startup, which confirms that the manifest is correct.
    let record = async {
        if let Err(failure) = ganglion_admin::last_run::record(&config, &manifest) {
            tracing::warn!(
                error = failure.render().trim_end(),
                "cannot record the settings for other commands"
            );
        }
        std::future::pending().await
    };
    serve(global, start, options, record).map_err(|failure| {
        if failure.has_code(Code::WORKER_UNKNOWN) && lacks_package_worker(&config, &manifest) {
            return failure.with_hint(PACKAGE_REMEDY);
        }
        failure
    })
}

/// The flags of `ganglion run` that are not settings.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Options {
    init: bool,
    allow_code: Option<Declared>,
    exit_with_stdin: bool,
}

/// Runs the node until a signal or `failure` stops it. `failure` is first polled once the API listens.
pub(crate) fn serve(
    global: &Global,
    Start { config, manifest, hotkey, behaviour }: Start,
    options: Options,
    failure: impl Future<Output = Failure> + Send,
) -> Result<(), Failure> {
    let stop = signals::intercept(STOP_GRACE);
    // Dropping the guard flushes the log, so it must live until this function returns.
    let (suppressed, _last_lines) = telemetry::log(&config);

    if options.init {
        create(&config, &manifest)?;
    }
    if let Some(consent) = options.allow_code
        && config.data_dir.exists()
    {
        consent.record(&config.data_dir)?;
    }
    first_start::forget_new_key(global, &hotkey.hotkey());
    provide_sdk(&config.data_dir);
    recall_interpreter(&config.data_dir);
    ganglion_admin::service::directory::warn_if_elsewhere(&config);

    let runtime = runtime()?;
    runtime.spawn(suppressed.report());
    if behaviour != Behaviour::Honest {
        tracing::warn!(%behaviour, "this testnet node is configured to misbehave");
    }
    if config.serving.conduct != Conduct::Honest {
        tracing::warn!(conduct = ?config.serving.conduct, "this testnet node is configured to cheat users");
    }

    let mut report = StoppedJson {
        data_dir: config.data_dir.display().to_string(),
        subnet: manifest.subnet_id().to_hex(),
        hotkey: hotkey.hotkey().to_string(),
        signal: None,
    };
    let settings = config.clone();
    let mut must_restart = false;
    let mut failed = None;
    let shutdown = async {
        tokio::select! {
            _ = stop.requested() => {}
            () = handover::requested(&settings.data_dir) => must_restart = true,
            () = node::stdin_ended(), if options.exit_with_stdin => {}
            failure = failure => failed = Some(failure),
        }
    };
    let result =
        runtime.block_on(node::run(Start { config, manifest, hotkey, behaviour }, shutdown));
    runtime.shutdown_timeout(Duration::from_millis(300));

    match result {
        Err(NodeError::Ended { .. }) if is_drop_requested(&settings) => must_restart = true,
        result => result?,
    }
    if let Some(failure) = failed {
        return Err(failure);
    }
    if must_restart && stop.received().is_none() {
        return Err(handover::restart());
    }
    if global.json {
        report.signal = stop.received().map(signals::Signal::name);
        output::print_json(&output::tagged("ganglion/run/1", report))?;
    }
    Ok(())
}

#[derive(Serialize)]
struct StoppedJson {
    data_dir: String,
    subnet: String,
    hotkey: String,
    signal: Option<&'static str>,
}

/// Creates the data directory if it is missing. Writes no `node.toml`, because the settings are
/// passed at every start.
fn create(config: &Config, manifest: &Manifest) -> Result<(), Failure> {
    let dir = &config.data_dir;
    files::create_private_dir(dir)?;
    match Store::init(dir, *manifest.subnet_id().as_bytes()) {
        Ok(()) => tracing::info!(dir = %dir.display(), "created a new data directory"),
        Err(OpenError::AlreadyInitialised { .. }) => {}
        Err(error) => return Err(NodeError::from(error).into()),
    }
    Ok(())
}

/// Validates `--behaviour`: only nodes created by a testnet may misbehave.
fn behaviour(wanted: Option<Behaviour>, config: &Config) -> Result<Behaviour, Failure> {
    match wanted {
        None | Some(Behaviour::Honest) => Ok(Behaviour::Honest),
        Some(behaviour) if config.data_dir.join(MARKER).is_file() => Ok(behaviour),
        Some(behaviour) => Err(Failure::input(
            Code::BEHAVIOUR_OUTSIDE_TESTNET,
            format!(
                "--behaviour {behaviour} is only for testnet nodes, and {} was not created by a testnet",
                config.data_dir.display()
            ),
        )),
    }
}

/// Rejects a behaviour that cheats at cross-marking if the subnet has no cross-marking.
fn require_marking(
    behaviour: Behaviour,
    manifest: &ganglion_types::Manifest,
) -> Result<(), Failure> {
    let cheats_on_sheets = matches!(
        behaviour,
        Behaviour::MarkGuesser
            | Behaviour::HalfScorer
            | Behaviour::MajorityVoter
            | Behaviour::Ring
            | Behaviour::Framer { .. }
    );
    if cheats_on_sheets && manifest.hyperparameters.marking.is_none() {
        let message = format!("--behaviour {behaviour} needs a manifest with [marking]");
        return Err(Failure::input(Code::USAGE, message)
            .with_hint("Add [marking] to the testnet's file, or choose another behaviour."));
    }
    Ok(())
}
