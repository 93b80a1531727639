//! `ganglion subnet switch`: moves a node from a halted subnet to its successor.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::Args;
use ganglion_admin::relaunch::handover::{self, Request};
use ganglion_admin::relaunch::parent;
use ganglion_base::exit::Failure;
use ganglion_base::pause;
use ganglion_config::settings::Relaunched;
use ganglion_types::Manifest;
use serde::Serialize;

use crate::cli::common::meter::Meter;
use crate::cli::common::stopped_node::NodeArgs;
use crate::cli::steps::joining::switching::{PAUSE, Plan, is_serving};
use crate::cli::steps::running::serve;
use crate::cli::steps::subnet::safety;
use crate::cli::{Global, output};

/// How long to wait for a started node to learn its addresses and produce an invitation.
const INVITATION_WAIT: Duration = Duration::from_secs(5);

/// Move a node from a halted subnet to its successor, and run it
#[derive(Debug, Args)]
#[command(after_help = "\
Checks the manifest as `ganglion subnet verify-successor` does. The node keeps its name, settings,
keys, worker, API keys, submissions and packages. The data of the old subnet, the parent, moves to
parent-ID/ in the data directory, and the node never signs for that subnet again.

A running node restarts itself in the new subnet, and this command prints an invitation for the
others and returns. A stopped node is run in the foreground, unless it has a service.

Examples:
  ganglion subnet switch successor.toml --node v1
  ganglion subnet switch successor.toml --node m1 --no-run")]
pub(crate) struct SwitchArgs {
    /// The successor's manifest
    file: PathBuf,
    /// Move a stopped node without running it
    #[arg(long)]
    no_run: bool,
    /// Move even if the old subnet does not look halted
    #[arg(long)]
    force: bool,
    /// Move even if this node's last cut (block) is not the one that the successor continues
    #[arg(long)]
    unverified: bool,
    #[command(flatten)]
    node: NodeArgs,
}

pub(in crate::cli::subnet) fn run(global: &Global, args: &SwitchArgs) -> Result<(), Failure> {
    let mut successor = super::load(&args.file)?;
    let (config, _) = args.node.resolve(global)?;
    let dir = config.data_dir.clone();
    let mut id = successor.subnet_id().to_hex();
    let mut is_running = parent::is_running(&dir);
    if !is_running {
        // Finish an interrupted switch first. It is verified again unless it already passed.
        handover::complete(&config, &mut Meter::new())?;
    }

    let (config, current) = args.node.resolve(global)?;
    // A node started by this command re-executes it when switching to a later successor, so `file`
    // may name a former subnet.
    if Relaunched::read(&dir).is_some_and(|record| record.parents.contains(&id)) {
        successor = Manifest::clone(&current);
        id = successor.subnet_id().to_hex();
    }
    if *current != successor {
        let request = Request { unverified: args.unverified, ..Request::default() };
        let plan = Plan::check(&config, (&current, &successor), request, args.force)?;
        output::note(&plan.summary);
        is_running = plan.execute()?;
    }

    safety::note(&successor, "");
    let parent =
        successor.succession().map(|succession| handover::parent_dir(&dir, &succession.subnet));
    let is_service = ganglion_admin::last_run::applies(&args.node.settings(), &global.home())
        || ganglion_admin::service::of_node(&dir).is_some();
    let moved = Moved {
        id,
        parent: parent.filter(|dir| dir.exists()),
        flag: args.node.flag(),
        is_service,
        dir,
    };
    if is_running || args.no_run || is_service {
        return moved.print(global, is_running);
    }

    std::thread::scope(|scope| {
        let (ended, is_over) = std::sync::mpsc::sync_channel::<()>(0);
        scope.spawn(move || {
            while is_over.recv_timeout(PAUSE) == Err(std::sync::mpsc::RecvTimeoutError::Timeout) {
                if is_serving(&moved.dir, &moved.id) {
                    // A failure to print must not stop the node.
                    let _ = moved.print(global, true);
                    return;
                }
            }
        });
        let result = serve::run(global, &serve::RunArgs::of(args.node.settings()));
        drop(ended);
        result
    })
}

/// The result of a completed switch, for display.
struct Moved {
    dir: PathBuf,
    id: String,
    parent: Option<PathBuf>,
    flag: String,
    is_service: bool,
}

impl Moved {
    fn print(&self, global: &Global, is_running: bool) -> Result<(), Failure> {
        let invitation = if is_running { invitation(&self.dir) } else { None };
        if global.json {
            let report = SwitchedJson {
                subnet: &self.id,
                parent_data_dir: self.parent.as_ref().map(|dir| dir.display().to_string()),
                running: is_running,
                invitation,
            };
            return output::print_json(&output::tagged("ganglion/switch/1", report));
        }
        let mut text = format!("This node now belongs to the successor {}.\n", self.id);
        if let Some(parent) = &self.parent {
            text += &format!("The parent's data is in {}.\n", parent.display());
        }
        let flag = &self.flag;
        text += &match &invitation {
            Some(line) => format!("Post this for the other operators:\n  ganglion join {line}\n"),
            None if is_running => {
                format!("Get an invitation with `ganglion subnet invite {flag}`.\n")
            }
            None if self.is_service => "Start its service again.\n".into(),
            None => format!("Start it with `ganglion run {flag}`.\n"),
        };
        output::print(&text)
    }
}

#[derive(Serialize)]
struct SwitchedJson<'a> {
    subnet: &'a str,
    parent_data_dir: Option<String>,
    running: bool,
    invitation: Option<String>,
}

fn invitation(dir: &Path) -> Option<String> {
    let began = Instant::now();
    loop {
        let line = parent::client(dir).ok()?.invitation().ok().map(|report| report.line);
        if line.is_some() || began.elapsed() > INVITATION_WAIT {
            return line;
        }
        pause(PAUSE);
    }
}
