//! `ganglion propose`: plays a project's code and params, and then proposes exactly those.

use std::path::PathBuf;

use clap::Args;
use ganglion_config::internal::HostArgs;
use ganglion_config::package::{self, Consent};
use ganglion_project::internal::Host;
use ganglion_types::package::{PARAM, PackageId};
use ganglion_types::{Epoch, Manifest, Operation, TaskParams};

use super::diff::{self, Diff};
use super::voter::{Voter, VoterArgs};
use super::{public, revise, task_params};
use crate::cli::develop::worker::joined::Joined;
use crate::cli::develop::worker::lineup::Project;
use crate::cli::exit::Failure;
use crate::cli::join::terminal;
use crate::cli::package::pack;
use crate::cli::{Global, output};
use crate::diagnostics::Code;
use crate::manifest::params::Assignment;
use crate::units::show_ms;

/// Try an upgrade of the subnet's code and params, and propose it.
#[derive(Debug, Args)]
#[command(after_help = "\
Packs the project, and takes the task params from its testnet.toml, or else keeps those in force.
It plays exactly these as nodes will run them, with the subnet's limits and times. If that fails,
nothing is signed. Your node must be running. It gets the package, and your consent to run it.

The other validators then run `ganglion review`. `ganglion subnet revise` changes everything else,
such as the times and the tracks.

Examples:
  ganglion propose
  ganglion propose --dry-run
  ganglion propose wine --param candidates=100 --yes")]
pub(crate) struct ProposeArgs {
    /// The project
    #[arg(value_name = "DIR", default_value = ".")]
    dir: PathBuf,
    /// Start from the params in force instead of those in testnet.toml
    #[arg(long)]
    keep_params: bool,
    /// Set one task param; may be repeated
    #[arg(long = "param", value_name = "KEY=VALUE")]
    set: Vec<Assignment>,
    /// Remove one task param; may be repeated
    #[arg(long = "unset-param", value_name = "KEY")]
    unset: Vec<String>,
    /// Propose without asking
    #[arg(long, short)]
    yes: bool,
    #[command(flatten)]
    sign: VoterArgs,
    #[command(flatten)]
    host: HostArgs,
}

pub(crate) fn run(global: &Global, args: &ProposeArgs) -> Result<(), Failure> {
    let send = &args.sign.sign.send;
    let project = Project::load(&args.dir)?;
    pack::require_no_test_data(global, &project.dir, &project.packed)?;
    let node = Joined::running(global, &send.api)?;
    require_same_subnet(&project, &node)?;
    let current = node.manifest.task.params.clone().ok_or_else(task_params::no_task_params)?;
    let params = params_of(args, &project, &current)?;

    // A missing key should fail now, and not after a long play.
    let voter = Voter::new(global, &args.sign)?;
    let changes = describe(&voter, &project, &current, &params)?;
    let mut manifest = node.manifest.clone();
    manifest.task.params = Some(params.clone());
    // The node's own test set is only for the scorer in force.
    let host = Host::resolve(&args.host, global.home().path(), Some(&node.config))?;
    Host::of(&node.config).check_published(&project.dir, &project.packed.selection.files)?;
    project.check(&host, &manifest, args.host.test_data.is_some()).inspect_err(|_| {
        output::note(&format!("{changes}\nThis upgrade does not work, so nothing was signed."));
    })?;
    node.warn_of_unfit_data(&project.packed.project);

    let delay = voter.report.pending.revision_delay;
    let notice = show_ms(delay.saturating_mul(manifest.epoch_ms));
    let summary = format!("{changes}\nIt takes effect {notice} after it is approved.");
    terminal::confirm(global, args.yes || send.dry_run, &summary, "Propose?")?;

    // The ledger has moved on meanwhile.
    let voter = Voter::new(global, &args.sign)?;
    if !send.dry_run {
        project.share_downloads(global.home().path())?;
        pack::upload(&voter.sender.client, &project.packed)?;
    }
    let effective = Epoch::new(voter.report.pending.epoch.saturating_add(delay));
    revise::send_proposal(&voter, Operation::ReviseTaskParams { effective, params })?;
    if !send.dry_run && node.config.package_worker().is_some() {
        package::allow(&node.config.data_dir, Consent::Package(project.packed.id().digest))?;
        output::note(
            "Your node may run the upgrade. Keep it running, so that others can fetch it.",
        );
    }
    Ok(())
}

fn require_same_subnet(project: &Project, node: &Joined) -> Result<(), Failure> {
    let launched = crate::manifest::load(&project.dir.join(public::MANIFEST)).ok();
    // A relaunch changes the id, but not the name.
    let is_other = |launched: &Manifest| {
        launched.subnet_id().to_hex() != node.subnet
            && (node.manifest.succession().is_none() || launched.name != node.manifest.name)
    };
    let task = project.tested.as_ref().map(|tested| &tested.manifest.task.task_type);
    if launched.is_some_and(|it| is_other(&it))
        || task.is_some_and(|task| *task != node.manifest.task.task_type)
    {
        let name = ganglion_base::text::line(&node.manifest.name);
        let message =
            format!("the node belongs to {name}, but the project's subnet.toml or task does not");
        return Err(Failure::input(Code::UPGRADE_CONFLICT, message)
            .with_hint("Select this project's node with --node."));
    }
    Ok(())
}

fn params_of(
    args: &ProposeArgs,
    project: &Project,
    current: &TaskParams,
) -> Result<TaskParams, Failure> {
    let mut params = match &project.tested {
        Some(tested) if !args.keep_params => {
            tested.manifest.task.params.clone().unwrap_or_default()
        }
        _ => current.clone(),
    };
    task_params::edit(&mut params, &args.unset, &args.set)?;
    project.packed.id().put_into(&mut params);
    task_params::check_size(&params)?;

    if params == *current {
        let message = "nothing to propose: this code and these params are in force";
        return Err(
            Failure::input(Code::UPGRADE_CONFLICT, message).with_hint("Edit the project first.")
        );
    }
    Ok(params)
}

/// Lists the changes, and what the proposal leaves out or competes with.
fn describe(
    voter: &Voter<'_>,
    project: &Project,
    current: &TaskParams,
    proposed: &TaskParams,
) -> Result<String, Failure> {
    let old = diff::download(&voter.sender.client, PackageId::of(current))?;
    let code = Diff::of(&old, &diff::of_packed(&project.packed)?).summary();
    let mut text = format!("code     {code}\nparams   {}", params_change(current, proposed, 9));

    for row in voter.report.pending.revisions.iter().filter(|row| row.task_params.is_some()) {
        text += &format!(
            "\nNote: revision {} also replaces the code and params. The later one to take effect stays.",
            row.id
        );
    }
    Ok(text)
}

/// Formats the change of all params but the package, with later lines indented by `indent`.
pub(crate) fn params_change(from: &TaskParams, to: &TaskParams, indent: usize) -> String {
    let [from, to] = [from, to].map(|params| {
        let mut params = params.clone();
        params.0.remove(PARAM);
        params
    });
    task_params::difference(&from, &to, &" ".repeat(indent)).trim().into()
}
