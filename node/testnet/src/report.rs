//! The final report of `testnet up --epochs N`, as text, JSON, XML or a page.

mod chart;
pub(crate) mod file;
mod html;
mod junit;
mod markup;
mod text;
mod work;

use ganglion_api::RankingTable;
use ganglion_api::types::{Amount, EpochDetail, Offence};
use serde::{Deserialize, Serialize};

pub(crate) use self::chart::Charts;
pub(crate) use self::junit::Case;
pub(crate) use self::text::row_cells;
use super::history::Halt;
use super::measure::{self, Group, Outcome, RoundCount};
use super::observe::{Life, NodeView, Observation};
use super::problems::{self, NodeProblem};
use super::rankings::TrackRanking;
use super::spec::Role;
use super::timeline::Entry;
use super::usage::RoleUsage;
use super::{load, table};

pub use file::{Format, ReportFile};

/// The last cell in the row of an assertion or event that failed.
pub(crate) const FAILED: &str = "FAILED";

/// The final report of a run, with schema `ganglion/testnet/1`.
#[derive(Debug, Default, Serialize)]
pub struct Report {
    /// Always `ganglion/testnet/1`.
    pub schema: String,
    /// Subnet id, hex.
    pub subnet: String,
    /// Emission per epoch.
    pub budget_rao: Amount,
    /// Whether the run passed every check.
    pub held: bool,
    /// A message for each failed check.
    pub failures: Vec<String>,
    /// The outcome of each assertion in the testnet file, with the measured values.
    pub assertions: Vec<Outcome>,
    /// Earnings by role and behaviour.
    pub behaviours: Vec<Group>,
    /// Certified epochs, in ascending order.
    pub epochs: Vec<EpochReport>,
    /// Every node.
    pub nodes: Vec<NodeReport>,
    /// Every participant, by uid.
    pub metagraph: Vec<RowReport>,
    /// Longest time between two cuts, in milliseconds.
    pub longest_gap_ms: u64,
    /// Equivocations proven by evidence in cuts.
    pub offences: Vec<OffenceReport>,
    /// The ledger state after the last epoch.
    pub state: Option<StateReport>,
    /// Resource usage by role.
    pub usage: Vec<RoleUsage>,
    /// The load generator's report, if the file has a `[load]` table.
    pub load: Option<load::Report>,
    /// The causes of lost score and void rounds, and the warnings of subtensor endpoints.
    pub problems: Vec<NodeProblem>,
    /// The burned share of the miners' emission, 0 to 1, averaged over the epochs that count
    /// towards `--epochs`.
    pub burned: f64,
    /// Start of the first epoch, in Unix milliseconds.
    genesis_ms: u64,
    /// The events in the order in which they began.
    timeline: Vec<Entry>,
    pub(crate) halts: Vec<Halt>,
    pub(crate) rounds: RoundCount,
    /// What the checks allowed for, if nodes lagged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) lag: Option<String>,
    /// The tracks at the end of the run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tracks: Vec<ganglion_api::TrackRow>,
    #[serde(skip)]
    pub(crate) track_rows: Vec<Vec<String>>,
    /// The leaderboards at the end of the run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    leaderboards: Vec<TrackRanking>,
    #[serde(skip)]
    pub(crate) ranking_tables: Vec<(String, RankingTable)>,
    /// The tracks that had no scores at the end of the run, for no reason that an event explains.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unscored_tracks: Vec<String>,
    #[serde(skip)]
    pub(crate) cases: Vec<Case>,
    #[serde(skip)]
    pub(crate) charts: Charts,
    /// The time from genesis to the end of the run.
    #[serde(skip)]
    pub(crate) seconds: f64,
}

/// A proven equivocation: two conflicting signed messages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OffenceReport {
    /// The offender's node name, or its hotkey if it is not a testnet node.
    pub offender: String,
    /// The kind of message: `vote`, `proposal`, `weights` or `weight_commit`.
    pub kind: String,
    /// The epoch of the conflicting messages.
    pub epoch: u64,
    /// The epoch whose cut contains the evidence.
    pub proven_in: u64,
}

/// The size of the ledger state, and the total token supply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StateReport {
    /// Number of state rows.
    pub rows: u64,
    /// Total size of the rows in bytes, including keys.
    pub bytes: u64,
    /// The total token supply.
    pub supply_rao: Amount,
    /// The number of samples in which the supply was conserved, and the total number of samples.
    pub balanced: (u64, u64),
}

/// One certified epoch.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EpochReport {
    /// The epoch number.
    pub epoch: u64,
    /// Cut id.
    pub cut: String,
    /// Merkle root of the epoch's result.
    pub result_root: String,
    /// Merkle root of the state after the epoch.
    pub state_root: String,
    /// Names of the nodes that signed the certificate.
    pub signed_by: Vec<String>,
    /// The agreement round that decided the epoch.
    pub round: u32,
    /// Seconds from deadline to decision on the slowest validator, if any measured it.
    pub seconds: Option<f64>,
    /// Whether some validator had no certificate two epoch lengths after the deadline.
    pub missed: bool,
    /// The epoch's emission.
    pub emitted_rao: Amount,
}

/// One node's entry in the report.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeReport {
    /// The node's name.
    pub name: String,
    /// `bootnode`, `validator`, `miner` or `observer`.
    pub role: Role,
    /// The name of the node's behaviour, such as `honest`.
    pub behaviour: String,
    /// The hotkey's SS58 address.
    pub hotkey: String,
    /// Stake at genesis.
    pub stake_rao: Amount,
    /// The URL of the node's API.
    pub api: String,
    /// The process id at the end of the run, or `None` if the node was not running.
    pub pid: Option<u32>,
    /// `running`, `stopped` or `ENDED`.
    pub state: String,
    /// The node's certified epochs, in ascending order.
    pub epochs: Vec<NodeEpoch>,
}

/// A certified epoch as reported by one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeEpoch {
    /// The epoch number.
    pub epoch: u64,
    /// Cut id.
    pub cut: String,
    /// Merkle root of the epoch's result.
    pub result_root: String,
}

/// One participant's entry in the report.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RowReport {
    /// The participant's uid.
    pub uid: u16,
    /// The node's name, or `None` if the participant is not a testnet node.
    pub name: Option<String>,
    /// The name of the node's behaviour, such as `honest`.
    pub behaviour: String,
    /// The hotkey's SS58 address.
    pub hotkey: String,
    /// The name, command or URL of the node's worker.
    pub model: Option<String>,
    /// Measured fraction of correct answers, 0 to 1.
    pub accuracy: Option<f64>,
    /// The miner's moving-average score, 0 to 1, averaged over the validators.
    #[serde(default)]
    pub score: Option<f64>,
    /// Share of the miners' emission, out of 65535.
    pub incentive: u16,
    /// Share of the validators' emission, out of 65535.
    pub dividends: u16,
    /// Total paid over the run.
    pub paid_rao: Amount,
    /// Number of the miner's tasks that validators scored.
    pub scored: u64,
    /// A validator's last cross-marking factor, out of 65535; `None` without cross-marking.
    #[serde(default)]
    pub factor: Option<u16>,
    /// Whether the cross-marking factor was applied: `enforced`, `observed`, `warming_up`, `exempt`
    /// or `suspended`.
    #[serde(default)]
    pub marking_status: Option<String>,
}

impl Report {
    /// Builds the report for a run of `wanted` epochs.
    #[must_use]
    pub fn of(
        seen: &Observation,
        wanted: u64,
        failures: Vec<String>,
        assertions: Vec<Outcome>,
    ) -> Self {
        let epochs = seen.epochs.range(1..=wanted).map(|(epoch, detail)| EpochReport {
            epoch: *epoch,
            cut: detail.summary.cut.clone(),
            result_root: detail.summary.result_root.clone(),
            state_root: detail.summary.state_root.clone(),
            signed_by: detail.signed_by.iter().map(|hotkey| table::name_of(seen, hotkey)).collect(),
            round: detail.summary.round,
            seconds: seconds(seen, *epoch),
            missed: seen
                .nodes
                .iter()
                .any(|node| node.record.role == Role::Validator && node.missed.contains(epoch)),
            emitted_rao: detail.summary.emitted_rao,
        });

        let rows = seen.metagraph.as_ref().map_or(&[][..], |metagraph| &metagraph.rows);
        let metagraph = rows.iter().map(|row| {
            let node = seen.by_hotkey(&row.hotkey);
            let model = node.and_then(|node| node.record.model.as_ref());
            RowReport {
                uid: row.uid,
                name: node.map(|node| node.record.name.clone()),
                behaviour: node.map_or_default(|node| node.record.behaviour).name().into(),
                hotkey: row.hotkey.clone(),
                model: model.map(super::spec::Model::to_string),
                accuracy: node.and_then(|node| node.accuracy),
                score: seen.score(&row.hotkey),
                incentive: row.incentive,
                dividends: row.dividends,
                paid_rao: Amount(seen.paid(&row.hotkey, wanted)),
                scored: seen.scored(&row.hotkey),
                factor: row.marking.as_ref().map(|marking| marking.factor),
                marking_status: row.marking.as_ref().map(|marking| marking.status.to_string()),
            }
        });

        Self {
            schema: "ganglion/testnet/1".into(),
            subnet: seen.subnet.clone(),
            budget_rao: Amount(seen.budget_rao),
            held: failures.is_empty(),
            failures,
            assertions,
            behaviours: measure::groups(seen, wanted),
            epochs: epochs.collect(),
            nodes: seen.nodes.iter().map(|node| node_report(node, wanted)).collect(),
            metagraph: metagraph.collect(),
            longest_gap_ms: longest_gap(seen, wanted),
            offences: offences(seen, wanted),
            state: state(seen),
            problems: problems::up_to(seen, wanted),
            genesis_ms: seen.genesis_ms,
            ..Self::default()
        }
    }
}

fn longest_gap(seen: &Observation, wanted: u64) -> u64 {
    let epochs: Vec<&EpochDetail> =
        seen.epochs.range(1..=wanted).map(|(_, detail)| detail).collect();
    let gaps = epochs.windows(2).map(|pair| {
        let [before, after] = pair else { return 0 };
        after.summary.time.saturating_sub(before.summary.time)
    });
    gaps.max().unwrap_or(0)
}

fn offences(seen: &Observation, wanted: u64) -> Vec<OffenceReport> {
    let cuts = seen.epochs.range(1..=wanted);
    let all =
        cuts.flat_map(|(cut, detail)| detail.evidence.iter().map(move |offence| (*cut, offence)));
    let report = |(cut, offence): (u64, &Offence)| OffenceReport {
        offender: seen
            .by_hotkey(&offence.offender)
            .map_or_else(|| offence.offender.clone(), |node| node.record.name.clone()),
        kind: offence.kind.clone(),
        epoch: offence.epoch,
        proven_in: cut,
    };
    all.map(report).collect()
}

/// Summarises the ledger state from the most recent sample of any node.
fn state(seen: &Observation) -> Option<StateReport> {
    let last = seen.nodes.iter().filter_map(|node| node.usage.last_key_value());
    let (_, usage) = last.max_by_key(|(epoch, _)| **epoch)?;
    let samples: usize = seen.nodes.iter().map(|node| node.usage.len()).sum();
    let unbalanced: usize = seen.nodes.iter().map(|node| node.unbalanced.len()).sum();
    let count = |samples: usize| u64::try_from(samples).unwrap_or(u64::MAX);
    Some(StateReport {
        rows: usage.rows,
        bytes: usage.state_bytes,
        supply_rao: usage.supply_rao,
        balanced: (count(samples.saturating_sub(unbalanced)), count(samples)),
    })
}

/// Returns the seconds from an epoch's deadline to its decision, on the slowest validator.
#[must_use]
pub fn seconds(seen: &Observation, epoch: u64) -> Option<f64> {
    let validators = seen.nodes.iter().filter(|node| node.record.role == Role::Validator);
    let latencies = validators.filter_map(|node| node.held.get(&epoch)?.latency_ms);
    let slowest = latencies.max().and_then(|ms| u32::try_from(ms).ok())?;
    Some(f64::from(slowest) / 1_000.0)
}

fn node_report(node: &NodeView, wanted: u64) -> NodeReport {
    let epochs = node.held.range(1..=wanted).map(|(epoch, summary)| NodeEpoch {
        epoch: *epoch,
        cut: summary.cut.clone(),
        result_root: summary.result_root.clone(),
    });
    NodeReport {
        name: node.record.name.clone(),
        role: node.record.role,
        behaviour: node.record.behaviour.name().into(),
        hotkey: node.record.hotkey.clone(),
        stake_rao: node.record.stake_rao,
        api: node.record.api(),
        pid: if node.life == Life::Running { node.record.pid } else { None },
        state: node.life.word().into(),
        epochs: epochs.collect(),
    }
}
