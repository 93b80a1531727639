//! `ganglion doctor`: runs the checks of the `doctor` module and prints their findings.

use std::fmt::Write as _;

use clap::Args;
use ganglion_admin::owner;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::counted;
use ganglion_config::settings::ConfigArgs;
use serde::Serialize;

use crate::cli::common::local_nodes::shared_hotkey_warning;
use crate::cli::{Global, output};
use crate::doctor::{self, Finding, Level, Report};

/// Diagnose node problems and suggest fixes.
#[derive(Debug, Args)]
#[command(after_help = "\
Checks settings, manifest, key, data directory, disk, memory, clock, ports, bootnodes, worker and
anchors, and the node itself if it is running. Accepts the flags of `ganglion run`. It changes
nothing, but starts the worker once and contacts the bootnodes and the anchor chain.

Exit codes: 0 if no errors are found; 1 on an error, or on a warning with --strict.

Examples:
  ganglion doctor --node v1
  ganglion doctor --node v1 --offline --json | jq '.findings[] | select(.level == \"error\")'")]
pub(crate) struct DoctorArgs {
    /// Skip the checks that contact other machines
    #[arg(long)]
    offline: bool,
    /// Treat warnings as failures
    #[arg(long)]
    strict: bool,
    #[command(flatten)]
    config: ConfigArgs,
}

#[derive(Serialize)]
struct Counted<'a> {
    errors: usize,
    warnings: usize,
    findings: &'a [Finding],
}

pub(crate) fn run(global: &Global, args: &DoctorArgs) -> Result<(), Failure> {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
    let runtime = runtime.map_err(anyhow::Error::new)?;

    let home = global.home();
    let env = ganglion_admin::last_run::environment(&args.config, &home);
    let mut config = crate::config::resolve(&args.config, &home, &env);
    if let Ok(config) = &mut config {
        let bootnodes = config.bootnodes.clone();
        config.follow_relaunch();
        // After a relaunch, skip the parent subnet's bootnodes, which are expected to be gone.
        config.bootnodes = bootnodes;
        if !owner::is_of_another_user(&config.data_dir) {
            ganglion_worker::recall_interpreter(&config.data_dir);
        }
    }

    let shared = config.as_ref().ok().and_then(|config| shared_hotkey_warning(global, config));
    let mut report = runtime.block_on(doctor::examine(config, !args.offline));
    runtime.shutdown_background();
    if let Some(warning) = shared {
        report.warning(Code::KEY_SHARED, warning);
    }

    let errors = report.count(Level::Error);
    let warnings = report.count(Level::Warning);
    if global.json {
        let report = Counted { errors, warnings, findings: &report.findings };
        output::print_json(&output::tagged("ganglion/doctor/1", report))?;
    } else {
        output::print(&text(&report))?;
    }

    if errors > 0 {
        let message = format!("the checks found {}", counted(errors, "error"));
        return Err(Failure::check(Code::NODE_HINDERED, message));
    }
    if args.strict && warnings > 0 {
        return Err(Failure::check(Code::DOCTOR_WARNINGS, format!("{warnings} warnings")));
    }
    Ok(())
}

fn text(report: &Report) -> String {
    let mut text = String::new();
    let width = report.findings.iter().map(|finding| finding.code.len()).max().unwrap_or_default();
    for finding in &report.findings {
        let mark = match finding.level {
            Level::Good => "ok",
            Level::Note => "note",
            Level::Warning => "WARNING",
            Level::Error => "ERROR",
        };
        let _ = writeln!(text, "{mark:<7}  {:<width$}  {}", finding.code, finding.sentence);
        if let Some(hint) = &finding.cure {
            let _ = writeln!(text, "{:<7}  {:<width$}  help: {hint}", "", "");
        }
    }
    text
}
