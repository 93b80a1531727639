//! The events that need operations: `join`, `revise` and `upgrade`. They run the commands that
//! operators would, with the testnet's keys.

use std::process::Stdio;

use futures::future::try_join_all;
use ganglion_api::types::{MetagraphRow, RevisionRow, Revisions};
use ganglion_api::{Client, TracksReport};
use ganglion_base::diagnostics::Code;
use ganglion_config::{intended_track, parameters};
use ganglion_subnet::Schedule;
use ganglion_types::Rao;
use serde_json::Value;
use tokio::time::sleep;

use super::stage::{Done, POLL_INTERVAL, Stage, fail, lock};
use crate::events::Revision;
use crate::problems::sanitise;
use crate::process;
use crate::spec::Role;
use crate::timeline::Moment;

/// Miners are left out, because they learn of an epoch later.
const SENDERS: [Role; 3] = [Role::Bootnode, Role::Validator, Role::Observer];

impl Stage {
    /// Sends an operation signed by the node `signer`, and waits for its cut.
    async fn operate(&self, signer: &str, words: &[&str]) -> Done<Value> {
        let node = self.best_node(&SENDERS)?;
        loop {
            // A repeated command follows the same operation.
            if let Some(outcome) = self.attempt(&node, signer, words).await? {
                return Ok(outcome);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Runs an operation's command once. Returns `None` if it stops waiting during a long halt.
    async fn attempt(&self, node: &str, signer: &str, words: &[&str]) -> Done<Option<Value>> {
        let key = if words[0] == "set-track" { "--hotkey" } else { "--coldkey" };
        let mut command = process::command(&self.fleet.ganglion, &self.fleet.layout);
        command.args(words).args(["--json", key, signer, "--node", node]);
        command.stdin(Stdio::null()).kill_on_drop(true);

        let output = command.output().await.map_err(fail)?;
        if output.status.success() {
            return serde_json::from_slice(&output.stdout).map(Some).map_err(fail);
        }

        let text = String::from_utf8_lossy(&output.stderr);
        let report: Value = text.lines().last().unwrap_or("").parse().unwrap_or_default();
        let error = &report["errors"][0];
        if error["code"] == Code::EPOCH_STALLED.name() {
            return Ok(None);
        }
        Err(fail(sanitise(error["message"].as_str().unwrap_or(&text))))
    }

    pub(super) async fn set_track(&self, miner: &str, track: &str) -> Done {
        self.operate(miner, &["set-track", track]).await.map(drop)
    }

    async fn await_row(&self, is_wanted: impl Fn(&MetagraphRow) -> bool) {
        while !self.fleet.seen().metagraph.iter().flat_map(|all| &all.rows).any(&is_wanted) {
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns the fewest validators whose votes decide, largest first.
    async fn voters(&self) -> Done<Vec<String>> {
        let votes: Revisions = self.ask(&self.best_node(&SENDERS)?, Client::revisions).await?;
        let seen = self.fleet.seen();
        let mut missing = votes.needed_rao.0;
        let mut names = Vec::new();
        for voter in &votes.approvers {
            if let Some(node) = seen.nodes.iter().find(|node| node.record.coldkey == voter.coldkey)
            {
                names.push(node.record.name.clone());
                missing = missing.saturating_sub(voter.stake_rao.0);
                if missing == 0 {
                    return Ok(names);
                }
            }
        }
        Err(fail("the testnet's validators have too little stake to decide"))
    }

    /// Starts a node, and waits until it has a uid and, as a validator, a seat.
    pub(super) async fn join(&self, name: &String) -> Done {
        let track = intended_track(&self.fleet.layout.node(name));
        self.fleet.history().unplaced.extend(track.is_some().then(|| name.clone()));
        self.start(std::slice::from_ref(name)).await?;
        let record = self.fleet.seen().node(name).map(|node| node.record.clone());
        let Some(record) = record.filter(|record| record.role != Role::Observer) else {
            return Ok(());
        };

        // One thread leaves the other cores to the nodes.
        let role = record.role.name();
        let words = ["register", "--hotkey", name, "--role", role, "--threads=1"];
        if self.attempt(&self.best_node(&SENDERS)?, name, &words).await?.is_none() {
            // The node would refuse a second registration while this one is pending.
            self.await_row(|row| row.hotkey == record.hotkey).await;
        }

        if let Some(track) = track {
            self.set_track(name, &track).await?;
            self.fleet.history().unplaced.remove(name);
        }
        if record.role == Role::Validator {
            if lock(&self.parameters).hyperparameters.extensions.committee.approval {
                let words = ["admit", &record.hotkey];
                let voters = self.voters().await?;
                try_join_all(voters.iter().map(|voter| self.operate(voter, &words))).await?;
            }
            let stake = Rao::new(record.stake_rao.0).to_string();
            self.operate(name, &["stake", &stake, "--hotkey", &record.hotkey]).await?;
        }

        let is_in = |row: &MetagraphRow| {
            row.hotkey == record.hotkey && (row.permit || record.role == Role::Miner)
        };
        self.await_row(is_in).await;
        Ok(())
    }

    /// Proposes and approves a revision. Returns the beginning of its first epoch.
    pub(super) async fn revise(&self, revision: &Revision) -> Done<Moment> {
        let upgrade = revision.package.as_deref().map(|dir| self.allow(dir)).transpose()?;
        let proposal = self.decide(revision).await?;
        let first = self.in_force(&proposal).await?;

        let timing = {
            let mut in_force = lock(&self.parameters);
            for change in parameters::parse_all(&revision.changes).map_err(fail)? {
                // The ledger has accepted it.
                let _ = in_force.set(&change);
            }
            in_force.timing
        };
        self.clock().schedule = Schedule::new(timing.epoch_ms, &timing.phases);
        self.fleet.seen().epoch_ms = timing.epoch_ms;

        if let Some(upgrade) = upgrade {
            self.follow_upgrade(&upgrade, first.epoch).await?;
        }
        Ok(first)
    }

    async fn decide(&self, revision: &Revision) -> Done<RevisionRow> {
        // The first epoch is the same whether or not the proposer needs approvals.
        let delay = lock(&self.parameters).hyperparameters.revision_delay;
        let mut arguments = vec![format!("--effective={}", self.clock().opened.epoch + 1 + delay)];
        arguments.extend(revision.changes.iter().cloned());
        arguments.extend(revision.params.iter().map(|param| format!("--param={param}")));
        arguments.extend(revision.package.iter().map(|dir| format!("--package={}", dir.display())));
        arguments.extend(revision.track_flags());
        let mut words = vec!["subnet", "revise"];
        words.extend(arguments.iter().map(String::as_str));

        let row = |mut sent: Value| {
            let row = serde_json::from_value::<RevisionRow>(sent["revision"].take());
            row.map_err(|_| fail("the revision is not pending any more"))
        };
        let voters = self.voters().await?;
        let proposal = row(self.operate(&voters[0], &words).await?)?;

        let words = ["subnet", "approve", &proposal.id.to_string()];
        let sent =
            try_join_all(voters[1..].iter().map(|voter| self.operate(voter, &words))).await?;
        let mut rows = sent.into_iter().flat_map(row).chain([proposal]);
        rows.find(|row| row.decided_at.is_some()).ok_or_else(|| fail("it was not approved"))
    }

    /// Waits for the first epoch of an approved revision, and checks that its values apply.
    async fn in_force(&self, revision: &RevisionRow) -> Done<Moment> {
        let epoch = revision.effective;
        let pending: Revisions = self.ask(&self.best_node(&SENDERS)?, Client::revisions).await?;
        let tracks = pending.proposed_tracks.into_iter().find(|own| own.id == revision.id);

        let (node, now) = loop {
            if self.clock().opened.epoch >= epoch
                && let Ok(name) = self.best_node(&SENDERS)
                && let Ok(now) = self.ask(&name, Client::parameters).await
                && now.epoch >= epoch
            {
                break (name, now);
            }
            sleep(POLL_INTERVAL).await;
        };

        let has_changes = revision.changes.iter().all(|change| {
            now.parameters.iter().any(|row| row.number == change.number && row.text == change.to)
        });
        let has_params = revision.task_params.is_none() || revision.task_params == now.task_params;
        let has_tracks = match tracks {
            Some(proposed) => {
                let now: TracksReport = self.ask(&node, Client::tracks).await?;
                now.tracks.into_iter().map(|row| row.rule).eq(proposed.tracks)
            }
            None => revision.task_params.is_some() || !revision.changes.is_empty(),
        };
        if !(has_changes && has_params && has_tracks) {
            return Err(fail(format!("it was approved, but is not in force in epoch {epoch}")));
        }
        Ok(Moment { epoch, ..self.clock().opened })
    }
}
