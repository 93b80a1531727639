//! Moves a node to its subnet's successor.

use std::fmt::Write as _;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ganglion_admin::relaunch::handover::{self, Request};
use ganglion_admin::relaunch::parent::{self, Parent};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::{pause, units};
use ganglion_config::settings::Config;
use ganglion_consensus::ledger::{State, TrackState};
use ganglion_types::{Hotkey, Manifest, Role};
use serde::Serialize;

use crate::cli::common::meter::Meter;
use crate::cli::steps::subnet::succession::{self, SuccessionJson, total};
use crate::cli::{Global, output};

/// Time for a node to stop, check the successor and start again.
const RESTART_WAIT: Duration = Duration::from_secs(120);
pub(crate) const PAUSE: Duration = Duration::from_millis(200);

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
        let hotkey = ganglion_admin::stopped::hotkey(config)?;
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

/// Returns whether a node of `subnet` answers in this data directory.
pub(crate) fn is_serving(dir: &Path, subnet: &str) -> bool {
    let status = || parent::client(dir).ok()?.status().ok();
    status().is_some_and(|status| status.subnet == subnet)
}

/// A successor that has been checked against its parent.
pub(crate) struct Report<'a> {
    pub(crate) parent: &'a State,
    pub(crate) successor: &'a Manifest,
    pub(crate) warnings: Vec<String>,
}

impl Report<'_> {
    pub(crate) fn print(
        &self,
        global: &Global,
        schema: &'static str,
        file: &Path,
        footer: &str,
    ) -> Result<(), Failure> {
        if !global.json {
            return output::print(&(self.text() + footer));
        }
        let report = ReportJson {
            path: &file.to_string_lossy(),
            subnet: self.successor.subnet_id().to_hex(),
            parent: SuccessionJson::new(self.successor),
            accounts: self.parent.totals().len(),
            participants: self.successor.participants.len(),
            changes: self.changes(),
            warnings: self.all_warnings(),
        };
        output::print_json(&output::tagged(schema, report))
    }

    pub(super) fn text(&self) -> String {
        let Self { parent, successor, .. } = self;
        let mut text = format!("successor  {}\n", successor.subnet_id());
        succession::show(&mut text, successor);
        let accounts = parent.totals().len();
        let uids = successor.participants.len();
        let _ =
            writeln!(text, "unchanged  the supply, and the total of each of {accounts} accounts");
        let _ = writeln!(text, "           {uids} registrations, and the parameters in force");
        for track in TrackState::active(parent) {
            if let Some(name) = track.name() {
                let _ = writeln!(text, "           the track {name}, with its miners");
            }
            if let Some(uid) = track.leader_uid() {
                let _ = writeln!(text, "           the leader, uid {uid}");
            }
        }
        text.push_str("\nChanged on purpose:\n");
        for change in self.changes() {
            let _ = writeln!(text, "  {change}");
        }
        for warning in self.all_warnings() {
            let _ = writeln!(text, "WARNING: {warning}");
        }
        text
    }

    fn without(&self) -> &[Hotkey] {
        self.successor.succession().map_or(&[], |succession| &succession.without)
    }

    fn changes(&self) -> Vec<String> {
        let parent = self.parent;
        let wait = parent.hyperparameters().unbonding_epochs;
        let left_out = parent
            .participants()
            .filter(|(_, participant)| self.without().contains(&participant.hotkey));
        let mut changes: Vec<String> = left_out
            .map(|(uid, participant)| {
                let hotkey = participant.hotkey;
                let stake = participant.stake;
                format!("uid {uid} {hotkey}: its {stake} units of stake unbond for {wait} epochs.")
            })
            .collect();
        for number in parent.revisions().keys() {
            changes.push(format!(
                "Revision {number} is not yet in force, and must be proposed again."
            ));
        }
        if let Some(upgrade) = parent.last_upgrade() {
            let number = upgrade.revision;
            changes.push(match upgrade.returns_at {
                Some(_) => format!(
                    "The decided rollback of revision {number} is dropped, so its code and params \
                     stay in force."
                ),
                None => format!("Revision {number} can no longer be undone."),
            });
        }
        if self.successor.genesis_time > units::now_ms() {
            let time = units::show_time(self.successor.genesis_time);
            changes.push(format!("The first epoch does not begin before {time}; `subnet relaunch --genesis-time` sets that."));
        }
        changes
            .push("Epochs and nonces restart at 0. Weights, bonds and trials begin again.".into());
        changes
    }

    fn all_warnings(&self) -> Vec<String> {
        let members = self.parent.committee();
        let staying = members.iter().filter(|member| !self.without().contains(&member.hotkey));
        let all = total(members.iter().map(|member| member.stake));
        let remaining = total(staying.map(|member| member.stake));
        let mut warnings = self.warnings.clone();
        if u128::from(remaining.get()) * 3 < u128::from(all.get()) {
            warnings.push(format!(
                "only {remaining} of the committee's {all} units stay, so the validators that are left \
                 out can continue the parent on their own."
            ));
        }
        warnings
    }
}

#[derive(Serialize)]
struct ReportJson<'a> {
    path: &'a str,
    subnet: String,
    parent: Option<SuccessionJson>,
    accounts: usize,
    participants: usize,
    changes: Vec<String>,
    warnings: Vec<String>,
}
