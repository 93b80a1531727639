//! `ganglion subnet switch`: moves a node from a halted subnet to its successor.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::pause;
use ganglion_types::{Manifest, Role};
use serde_json::json;

use super::report::Report;
use crate::cli::common::meter::Meter;
use crate::cli::common::stopped_node::NodeArgs;
use crate::cli::exit::Failure;
use crate::cli::operate::run;
use crate::cli::{Global, output};
use crate::config::{Config, Relaunched};
use crate::relaunch::handover::{self, Request};
use crate::relaunch::parent::{self, Parent};

/// Time for a node to stop, check the successor and start again.
const RESTART_WAIT: Duration = Duration::from_secs(120);
/// How long to wait for a started node to learn its addresses and produce an invitation.
const INVITATION_WAIT: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(200);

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

/// A verified switch to a successor that has not been executed yet.
pub(crate) struct Plan<'a> {
    config: &'a Config,
    successor: &'a Manifest,
    request: Request,
    /// A description of the switch, shown to the operator first.
    pub(crate) summary: String,
}

impl<'a> Plan<'a> {
    /// Checks `successor` against the node of `config`, whose manifest is `parent`.
    pub(crate) fn check(
        config: &'a Config,
        (parent, successor): (&Arc<Manifest>, &'a Manifest),
        mut request: Request,
        force: bool,
    ) -> Result<Self, Failure> {
        handover::refuse_parent(&config.data_dir)?;
        request.subnet = successor.subnet_id().to_hex();
        let parent = Parent::read(config, parent, &mut Meter::new())?;
        let summary = if request.verify(&parent.state, successor)? {
            if !force {
                parent.require_halted()?;
            }
            Report { parent: &parent.state, successor, warnings: parent.warnings(successor) }.text()
        } else {
            "WARNING: the successor's ledger was not checked: this node has another last cut.\n"
                .into()
        };
        Ok(Self { config, successor, request, summary })
    }

    /// Like [`Self::check`], for a successor that only an invitation names. A node that does not
    /// validate may follow it although it was away at the parent's end, but entrusts nothing to it.
    pub(crate) fn check_invited(
        config: &'a Config,
        (parent, successor): (&Arc<Manifest>, &'a Manifest),
        peers: Vec<String>,
    ) -> Result<Self, Failure> {
        let state = Parent::read(config, parent, &mut Meter::new())?.state;
        let hotkey = crate::stopped::hotkey(config)?;
        let before = state.uid_of(&hotkey).and_then(|uid| state.participant(uid));
        let after = successor.participants.iter().find(|entry| entry.hotkey == hotkey);
        let roles = [before.map(|it| it.role), after.map(|it| it.role)];

        let is_behind = successor.succession().is_some_and(|it| it.epoch > state.epoch());
        let is_untrusted = is_behind && !roles.contains(&Some(Role::Validator));
        let request =
            Request { peers, unverified: is_untrusted, is_untrusted, ..Request::default() };
        Self::check(config, (parent, successor), request, false)
    }

    /// Whether the node could not verify the successor.
    pub(crate) const fn is_untrusted(&self) -> bool {
        self.request.is_untrusted
    }

    /// Executes the switch. Returns whether the node was running, in which case it has restarted.
    pub(crate) fn execute(&self) -> Result<bool, Failure> {
        let dir = &self.config.data_dir;
        self.request.write(dir, self.successor)?;
        if !parent::is_running(dir) {
            return handover::complete(self.config, &mut Meter::new()).map(|()| false);
        }
        output::note(
            "The running node is restarting as the successor's. If it asked for its hotkey's password \
             when it started, it now asks again in its own terminal.",
        );
        wait_until_running(dir, &self.request.subnet).map(|()| true)
    }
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

    crate::cli::subnet::safety::note(&successor, "");
    let parent =
        successor.succession().map(|succession| handover::parent_dir(&dir, &succession.subnet));
    let is_service = crate::last_run::applies(&args.node.settings(), &global.home())
        || crate::service::of_node(&dir).is_some();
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
        let result = run::run(global, &run::RunArgs::of(args.node.settings()));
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
        let value = json!({
            "subnet": self.id,
            "parent_data_dir": self.parent.as_ref().map(|dir| dir.to_string_lossy()),
            "running": is_running,
            "invitation": invitation,
        });
        super::print(global, "ganglion/switch/1", value, &text)
    }
}

/// Returns whether a node of `subnet` answers in this data directory.
fn is_serving(dir: &Path, subnet: &str) -> bool {
    let status = || parent::client(dir).ok()?.status().ok();
    status().is_some_and(|status| status.subnet == subnet)
}

fn wait_until_running(dir: &Path, subnet: &str) -> Result<(), Failure> {
    let began = Instant::now();
    while !is_serving(dir, subnet) {
        if let Some(reason) = handover::rejection(dir) {
            let reason = reason.lines().next().unwrap_or_default().to_owned();
            let message = format!("the node stays with the parent: {reason}");
            return Err(Failure::check(Code::SUCCESSOR_MISMATCH, message));
        }
        if began.elapsed() > RESTART_WAIT {
            let message = "the node has not restarted as the successor's within two minutes";
            return Err(Failure::environment(Code::SUCCESSOR_MOVE, message).with_hint(
                "Read the node's log, and restart it with this release: it then completes the move.",
            ));
        }
        pause(PAUSE);
    }
    Ok(())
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
