//! Observes a running testnet through its nodes' HTTP APIs.
//!
//! [`ask`] queries one node and never fails: a node that is down is reported as unreachable.
//! [`Observation`] accumulates the responses and is the source of the table, the epoch summaries
//! and the verdict.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use ganglion_api::history::Payouts;
use ganglion_api::rounds::Rounds;
use ganglion_api::states::{NodeRole, WorkerStatus};
use ganglion_api::types::{
    Amount, EpochDetail, EpochSummary, Metagraph, MetagraphRow, Peer, Score, Status,
};
use ganglion_api::{ApiToken, Client, TrackRow};
use ganglion_runtime::rounds::report::ROUNDS_MAX;
use serde::{Deserialize, Serialize};

use super::node_state::NodeState;
use super::problems::{self, NodeProblem};
use super::setup::NodeRecord;
use super::spec::Role;
use super::tracks;
use super::usage::{self, Usage};

/// Epochs per request, which is the API's maximum page size.
const PAGE: u64 = 100;
/// Longest wait for the rounds of a node that is about to stop.
const LAST_ROUNDS_TIMEOUT: Duration = Duration::from_secs(2);

/// The state of a node's process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "is", rename_all = "lowercase")]
pub enum Life {
    /// The process is running.
    Running,
    /// The process was stopped on request, or has not been started.
    Stopped,
    /// The process exited on its own.
    Ended {
        /// The exit status, such as `exit code 3`.
        how: String,
        /// The exit code, unless a signal ended the process.
        code: Option<i32>,
    },
}

impl Life {
    /// Returns the state's label for the status table.
    #[must_use]
    pub const fn word(&self) -> &'static str {
        match self {
            Self::Running => NodeState::Running.label(),
            Self::Stopped => NodeState::Stopped.label(),
            Self::Ended { .. } => NodeState::Ended.label(),
        }
    }
}

/// The observed state of one node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NodeView {
    /// The node's configuration.
    pub record: NodeRecord,
    /// The state of the node's process.
    pub life: Life,
    /// How many times the node was started. Responses from before the last start are ignored.
    pub starts: u32,
    /// Whether the node was ever down after genesis.
    pub was_away: bool,
    /// The latest status, or `None` while the node does not respond.
    pub status: Option<Status>,
    /// The certified epochs that the node reported since its last start, excluding genesis.
    pub held: BTreeMap<u64, EpochSummary>,
    /// Epochs that the node reported as missed, across restarts.
    pub missed: BTreeSet<u64>,
    /// Epochs that the node reported as its latest at some poll.
    pub present: BTreeSet<u64>,
    /// The number of tasks that this validator scored for each hotkey, before and since its last
    /// start.
    pub scored: BTreeMap<String, (u64, u64)>,
    /// This validator's moving average of scores for each hotkey.
    pub averages: BTreeMap<String, f64>,
    /// Resource usage samples since the node's last start, by epoch.
    #[serde(default)]
    pub usage: BTreeMap<u64, Usage>,
    /// Samples in which the node's token supply was not conserved, by epoch and across restarts.
    #[serde(default)]
    pub unbalanced: BTreeMap<u64, Usage>,
    /// A miner's fraction of correct answers, if it could be measured.
    pub accuracy: Option<f64>,
    /// Problems that lowered the node's score, one entry per cause.
    #[serde(default)]
    pub problems: Vec<NodeProblem>,
    /// The problem that prevents the node from working, as last reported.
    #[serde(default)]
    pub obstacle: Option<String>,
    /// Whether an event has frozen the node's process.
    #[serde(default)]
    pub is_paused: bool,
}

impl NodeView {
    /// Creates the view of a node that has not been started yet.
    #[must_use]
    pub fn new(record: NodeRecord) -> Self {
        Self {
            record,
            life: Life::Stopped,
            starts: 0,
            was_away: false,
            status: None,
            held: BTreeMap::new(),
            missed: BTreeSet::new(),
            present: BTreeSet::new(),
            scored: BTreeMap::new(),
            averages: BTreeMap::new(),
            usage: BTreeMap::new(),
            unbalanced: BTreeMap::new(),
            accuracy: None,
            problems: Vec::new(),
            obstacle: None,
            is_paused: false,
        }
    }

    /// Returns whether the node reports its worker in `state`: `starting`, `ready` or `failing`.
    #[must_use]
    pub fn worker_is(&self, state: WorkerStatus) -> bool {
        self.status.as_ref().is_some_and(|status| status.worker == state)
    }

    /// Returns the worker's last log line, sanitised for printing.
    #[must_use]
    pub fn worker_log(&self) -> Option<String> {
        self.status.as_ref()?.worker_log.as_deref().map(problems::sanitise)
    }

    /// Records a start of the node's process. Clears its epochs, so that they are fetched and
    /// checked again.
    pub fn begin_life(&mut self, pid: Option<u32>) {
        self.life = Life::Running;
        self.was_away |= self.starts > 0;
        self.starts += 1;
        self.record.pid = pid;
        self.status = None;
        self.held.clear();
        self.usage.clear();
        for (former, present) in self.scored.values_mut() {
            *former += std::mem::take(present);
        }
    }

    /// Records that the node's process has ended.
    pub fn end_life(&mut self, life: Life) {
        self.life = life;
        self.is_paused = false;
        self.was_away = true;
        self.status = None;
        self.record.pid = None;
    }

    /// Returns the highest epoch up to which the node has every certificate.
    #[must_use]
    pub fn certified(&self) -> u64 {
        (1..).zip(self.held.keys()).take_while(|(expected, epoch)| expected == *epoch).count()
            as u64
    }
}

/// Everything that has been observed about a running testnet.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Observation {
    /// Subnet id, hex.
    pub subnet: String,
    /// Start of the first epoch, in Unix milliseconds.
    pub genesis_ms: u64,
    /// Epoch length in milliseconds.
    pub epoch_ms: u64,
    /// The latest emission per epoch, in rao.
    pub budget_rao: u64,
    /// The nodes in the order in which they were set up.
    pub nodes: Vec<NodeView>,
    /// The details of each certified epoch, from the first node that reported it.
    pub epochs: BTreeMap<u64, EpochDetail>,
    /// The latest metagraph.
    pub metagraph: Option<Metagraph>,
    /// The validators' state after each sampled epoch, keyed by epoch and hotkey.
    #[serde(default)]
    pub standings: BTreeMap<u64, BTreeMap<String, ValidatorSummary>>,
}

/// A validator's state after an epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ValidatorSummary {
    /// The validator's stake.
    pub stake_rao: Amount,
    /// The epoch in which the validator last set weights.
    pub last_update: u64,
}

impl ValidatorSummary {
    fn of(metagraph: &Metagraph) -> BTreeMap<String, Self> {
        let validators = metagraph.rows.iter().filter(|row| row.role == NodeRole::Validator);
        let summary =
            |row: &MetagraphRow| Self { stake_rao: row.stake_rao, last_update: row.last_update };
        validators.map(|row| (row.hotkey.clone(), summary(row))).collect()
    }
}

/// The parameters for polling one node.
#[derive(Clone, Debug)]
pub struct Question {
    /// The node's name.
    pub name: String,
    /// The node's start count, used to discard a response from before a restart.
    pub starts: u32,
    /// The URL of the node's API.
    pub api: String,
    /// The first epoch that the node has not reported yet.
    pub from: u64,
    /// The first epoch whose details no node has reported yet.
    pub detail_from: u64,
    /// Whether the node is a validator, and so has scores to fetch.
    pub validator: bool,
}

/// A node's responses to one poll.
#[derive(Clone, Debug)]
pub struct Reply {
    pub(crate) name: String,
    starts: u32,
    pub(crate) status: Option<Status>,
    held: Vec<EpochSummary>,
    details: Vec<EpochDetail>,
    /// The emission budget of each epoch in `details`, in rao.
    pub(crate) budgets: BTreeMap<u64, u64>,
    /// The pay of those epochs that had tracks.
    pub(crate) track_pay: BTreeMap<u64, Payouts>,
    pub(crate) tracks: Option<Vec<TrackRow>>,
    metagraph: Option<Metagraph>,
    scores: Option<Vec<Score>>,
    usage: Option<(u64, Usage)>,
    pub(crate) rounds: Option<Rounds>,
    /// The unread epochs whose rounds the node no longer keeps.
    pub(crate) lost_rounds: Range<u64>,
    /// The codes of the node's notices.
    pub(crate) notices: Vec<String>,
    pub(crate) peers: Vec<Peer>,
}

impl Reply {
    /// Creates the reply of a node that does not respond.
    pub(crate) fn empty(question: &Question) -> Self {
        Self {
            name: question.name.clone(),
            starts: question.starts,
            status: None,
            held: Vec::new(),
            details: Vec::new(),
            budgets: BTreeMap::new(),
            track_pay: BTreeMap::new(),
            tracks: None,
            metagraph: None,
            scores: None,
            usage: None,
            rounds: None,
            lost_rounds: 0..0,
            notices: Vec::new(),
            peers: Vec::new(),
        }
    }
}

/// The parts of a poll that are optional, because they cost more than all the rest.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Extras {
    pub(crate) usage: bool,
    pub(crate) peers: bool,
}

/// Polls one node, blocking. Failed requests leave their part of the reply empty.
#[must_use]
pub fn ask(question: &Question) -> Reply {
    poll(question, Extras { usage: true, peers: false }, None)
}

/// Reads all rounds that a node keeps, blocking.
pub(crate) fn last_rounds(api: &str, token: Option<ApiToken>) -> Option<Rounds> {
    let client = Client::new(api).ok()?.with_token(token);
    client.within(LAST_ROUNDS_TIMEOUT).rounds(None).ok()
}

/// Like [`ask`], with a choice of the optional parts.
pub(crate) fn poll(question: &Question, extras: Extras, token: Option<ApiToken>) -> Reply {
    let mut reply = Reply::empty(question);
    let Ok(client) = Client::new(&question.api) else { return reply };
    let client = client.with_token(token);
    let Ok(status) = client.status() else { return reply };
    let notices = status.notices.clone();
    reply.notices = notices.into_iter().map(|notice| notice.code).collect();
    if status.epoch >= question.from {
        reply.held = client.epochs(Some(question.from), Some(PAGE)).unwrap_or_default();
    }
    // Fetch only a few epochs per poll, so that a node with a backlog does not delay the next poll
    // of the others.
    for epoch in (question.detail_from..=status.epoch).take(4) {
        let Ok(detail) = client.epoch(epoch) else { break };
        let Ok(payouts) = client.epoch_payouts(epoch) else {
            break;
        };
        reply.details.push(detail);
        reply.budgets.insert(epoch, payouts.budget_rao.0);
        if !payouts.tracks.is_empty() {
            reply.track_pay.insert(epoch, payouts);
            reply.tracks = tracks::ask(&question.api);
        }
    }
    // Every node has the same metagraph, so the first to report an epoch suffices.
    if !reply.details.is_empty() || (question.validator && !reply.held.is_empty()) {
        reply.metagraph = client.metagraph().ok();
    }
    if extras.peers && question.validator && !reply.held.is_empty() {
        reply.peers = client.peers().unwrap_or_default();
    }
    if extras.usage && !reply.held.is_empty() {
        reply.usage = usage::ask(&client);
    }
    if !reply.held.is_empty() || status.worker == WorkerStatus::Failing {
        // Fetch the new epochs' rounds, the current round, and one that may have been unfinished at
        // the last poll.
        let limit = reply.held.len().min(ROUNDS_MAX - 2) + 2;
        reply.rounds = client.rounds(Some(limit as u32)).ok();
        match reply.rounds.as_ref().map(|all| all.rounds.get(ROUNDS_MAX - 1)) {
            // The epochs stay unread, so that the next poll asks for their rounds again.
            None => reply.held.clear(),
            Some(Some(oldest)) => reply.lost_rounds = question.from..oldest.epoch,
            Some(None) => {}
        }
    }
    if question.validator {
        reply.scores = client.scores().ok();
    }
    reply.status = Some(status);
    reply
}

impl Observation {
    /// Looks up a node by name.
    #[must_use]
    pub fn node(&self, name: &str) -> Option<&NodeView> {
        self.nodes.iter().find(|node| node.record.name == name)
    }

    /// Looks up a node by name, mutably.
    pub fn node_mut(&mut self, name: &str) -> Option<&mut NodeView> {
        self.nodes.iter_mut().find(|node| node.record.name == name)
    }

    /// Looks up a node by hotkey.
    #[must_use]
    pub fn by_hotkey(&self, hotkey: &str) -> Option<&NodeView> {
        self.nodes.iter().find(|node| node.record.hotkey == hotkey)
    }

    /// Returns the poll parameters for each running node.
    #[must_use]
    pub fn questions(&self) -> Vec<Question> {
        let detail_from = self.epochs.last_key_value().map_or(1, |(epoch, _)| epoch + 1);
        let running = self.nodes.iter().filter(|node| node.life == Life::Running);
        let question = |node: &NodeView| Question {
            name: node.record.name.clone(),
            starts: node.starts,
            api: node.record.api(),
            from: node.held.last_key_value().map_or(1, |(epoch, _)| epoch + 1),
            detail_from,
            validator: node.record.role == Role::Validator,
        };
        running.filter(|node| !node.is_paused).map(question).collect()
    }

    /// Merges a node's reply into the observation.
    pub fn take(&mut self, reply: Reply) {
        let known = self.metagraph.as_ref().map_or(0, |metagraph| metagraph.epoch);
        let Some(node) = self.node_mut(&reply.name) else { return };
        // A poll may have begun before the node was restarted, stopped or paused.
        if node.starts != reply.starts || node.life != Life::Running || node.is_paused {
            return;
        }

        let budget = reply.status.as_ref().map(|status| status.budget_rao.0);
        node.present.extend(reply.status.as_ref().map(|status| status.epoch));
        node.status = reply.status;
        for summary in reply.held {
            if summary.missed {
                node.missed.insert(summary.epoch);
            }
            node.held.insert(summary.epoch, summary);
        }
        for score in reply.scores.into_iter().flatten() {
            node.scored.entry(score.hotkey.clone()).or_default().1 = score.tasks;
            node.averages.insert(score.hotkey, score.average);
        }
        if let Some((epoch, usage)) = reply.usage {
            if !usage.is_conserved() {
                node.unbalanced.insert(epoch, usage);
            }
            node.usage.insert(epoch, usage);
        }

        let has_uid = matches!(node.record.role, Role::Miner | Role::Validator);
        if has_uid && let Some(rounds) = reply.rounds {
            problems::record(self, &reply.name, &rounds);
        }
        if let Some(budget) = budget {
            self.budget_rao = budget;
        }
        for detail in reply.details {
            self.epochs.entry(detail.summary.epoch).or_insert(detail);
        }

        if let Some(metagraph) = &reply.metagraph {
            self.standings
                .entry(metagraph.epoch)
                .or_insert_with(|| ValidatorSummary::of(metagraph));
        }
        // A node that lags behind must not replace a newer metagraph.
        if let Some(metagraph) = reply.metagraph.filter(|metagraph| metagraph.epoch >= known) {
            self.metagraph = Some(metagraph);
        }
    }

    /// Returns the latest epoch that any node has reported.
    #[must_use]
    pub fn newest(&self) -> u64 {
        let held = self.nodes.iter().filter_map(|node| node.held.last_key_value());
        held.map(|(epoch, _)| *epoch).max().unwrap_or(0)
    }

    /// Returns the validators' state from the latest sample up to `epoch`, or else from the first
    /// later sample.
    #[must_use]
    pub fn validators_at(&self, epoch: u64) -> Option<&BTreeMap<String, ValidatorSummary>> {
        let before = self.standings.range(..=epoch).next_back();
        let nearest = before.or_else(|| self.standings.range(epoch..).next());
        nearest.map(|(_, standings)| standings)
    }

    /// Returns the total rao paid to a hotkey up to and including epoch `up_to`.
    #[must_use]
    pub fn paid(&self, hotkey: &str, up_to: u64) -> u64 {
        let rows = self.epochs.range(..=up_to).flat_map(|(_, detail)| &detail.rows);
        rows.filter(|row| row.hotkey == hotkey)
            .fold(0, |sum: u64, row| sum.saturating_add(row.paid_rao.0))
    }

    /// Returns the number of a miner's tasks that were scored, summed over all validators.
    #[must_use]
    pub fn scored(&self, hotkey: &str) -> u64 {
        let counts = self.nodes.iter().filter_map(|node| node.scored.get(hotkey));
        counts.fold(0, |sum: u64, (former, present)| sum.saturating_add(former + present))
    }

    /// Returns a miner's moving-average score, averaged over the validators.
    #[must_use]
    pub fn score(&self, hotkey: &str) -> Option<f64> {
        let known: Vec<f64> =
            self.nodes.iter().filter_map(|node| node.averages.get(hotkey).copied()).collect();
        let count = u32::try_from(known.len()).ok().filter(|count| *count > 0)?;
        Some(known.iter().sum::<f64>() / f64::from(count))
    }
}
