//! A validator's service factors: how well each miner serves users, as probes and users' calls show.

mod file;
#[cfg(test)]
pub(super) mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use ganglion_base::lock;
use ganglion_consensus::ledger::{HotkeyChanges, State, TrackState};
use ganglion_gateway::Miner;
use ganglion_gateway::audit::{self, Evidence, Fault, Finding, Kind, Query};
use ganglion_types::{Hotkey, TrackId};
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use super::tracks;

pub(super) use self::file::FactorFile;

/// Multiplier applied to the service factor for each failed probe.
const AFTER_FAILURE: f64 = 0.25;
/// Fraction of the gap between the service factor and 1 that each passed probe restores.
const RECOVERY: f64 = 0.125;
/// Lower bound of a service factor. It is above 0 so that miners keep their ranking if they all
/// fail alike.
const FACTOR_MIN: f64 = 0.001;
/// If every miner's factor through a gateway falls to this level, the gateway is presumed broken
/// and its factors are reset.
const BROKEN_BELOW: f64 = 0.01;
/// Service factor at or above which a miner is no longer notified of its failed probes.
const RECOVERED: f64 = 0.99;
/// Credit that each passed probe adds to `Source::grace`. A credit of 1 excuses one unserved probe.
const GRACE_PER_PROBE: f64 = 1.0 / 16.0;
/// Maximum number of users' calls that count against a miner during one outage.
const OUTAGE_CALLS: u8 = 3;
/// While there are fewer sampled calls than this per miner, gateways are asked for all the calls
/// that they can sample.
const CALLS_WANTED: usize = 16;
/// A miner whose service factor is below this is already penalised, so gateways are not urgently
/// asked for more samples of its calls.
const SETTLED_BELOW: f64 = 0.5;

/// The category of a probe failure. A miner learns only this, because details would reveal which
/// call was the probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum ProbeFailure {
    Rejected,
    /// The miner refused a call as busy although it guarantees the caller a slot.
    Busy,
    Unserved,
}

/// The results of probing one miner through one gateway.
#[derive(Debug)]
struct Source {
    factor: f64,
    /// Why the last failed probe failed.
    reason: String,
    /// When this reaches 1, the next unserved probe is forgiven, since another caller may have
    /// crashed the miner's worker.
    grace: f64,
}

impl Default for Source {
    fn default() -> Self {
        Self { factor: 1.0, reason: String::new(), grace: 1.0 }
    }
}

#[derive(Debug, Default)]
struct Record {
    /// The kinds of probe failure since the miner's factor last recovered.
    failures: BTreeSet<ProbeFailure>,
    /// Probe results by gateway number. Number 0 is this node.
    sources: BTreeMap<usize, Source>,
    /// Outcomes of users' calls to the miner. `finding` is the conclusion drawn from them in the
    /// last round.
    evidence: Evidence,
    finding: Option<Finding>,
    /// For each gateway, the number of calls that found the miner unavailable since it last served
    /// one.
    outages: BTreeMap<usize, u8>,
    /// Whether the miner answered in the last scored round; `None` before its first round.
    answered: Option<bool>,
    has_ever_answered: bool,
    /// The miner's records on tracks that it has left, so that it cannot shed a penalty by leaving
    /// and returning.
    former: BTreeMap<TrackId, Self>,
}

impl Record {
    fn switch(&mut self, from: TrackId, to: TrackId) {
        let mut former = std::mem::take(&mut self.former);
        former.insert(from, std::mem::take(self));
        *self = former.remove(&to).unwrap_or_default();
        self.former = former;
    }

    fn worst_source(&self) -> Option<&Source> {
        self.sources.values().min_by(|source, other| source.factor.total_cmp(&other.factor))
    }

    fn probe_factor(&self) -> f64 {
        self.worst_source().map_or(1.0, |source| source.factor)
    }

    /// Returns the factor and reason derived from users' calls, if that factor is lower than the
    /// one from probes.
    fn factor_from_calls(&self) -> Option<(f64, String)> {
        let found = self.finding.filter(|found| found.factor < self.probe_factor())?;
        let what = match found.fault {
            Fault::Wrong => "failed verification in",
            Fault::Refused => "refused or broke off",
            _ => "did not serve",
        };
        let kind = match found.kind {
            Kind::Long => "long prompts",
            Kind::Tools => "tools",
            _ => "short prompts",
        };
        let own = 100.0 * found.rate;
        let others = 100.0 * found.others_rate;
        let reason = format!(
            "it {what} {own:.0} % of users' calls with {kind}, against {others:.0} % for other miners"
        );
        Some((found.factor.max(FACTOR_MIN), reason))
    }
}

/// The service factors of all miners. Each factor starts at 1.
#[derive(Debug, Default)]
pub(crate) struct Service {
    records: Mutex<BTreeMap<Hotkey, Record>>,
    /// The ledger state to which the hotkeys in `records` refer.
    state: Mutex<Option<Arc<State>>>,
    /// Notified when this validator has made a round's tasks.
    pub(crate) round_began: Notify,
    /// Notified when a factor may have fallen.
    pub(super) changed: Notify,
}

impl Service {
    fn records(&self) -> MutexGuard<'_, BTreeMap<Hotkey, Record>> {
        lock(&self.records)
    }

    fn state(&self) -> MutexGuard<'_, Option<Arc<State>>> {
        lock(&self.state)
    }

    /// Re-keys the records by the hotkeys of `state`, so that a hotkey rotation does not reset a
    /// factor. Drops the records of deregistered miners, and follows switches between tracks.
    pub(crate) fn follow(&self, state: &Arc<State>) {
        let mut last = self.state();
        if let Some(before) = last.replace(Arc::clone(state)) {
            let mut records = self.records();
            HotkeyChanges::between(&before, state, &[]).apply(&mut records);
            records.retain(|miner, record| {
                let Some(uid) = state.uid_of(miner) else { return false };
                let from = TrackState::of_miner(&before, before.uid_of(miner).unwrap_or(uid));
                record.switch(from.id, TrackState::of_miner(state, uid).id);
                record.former.retain(|id, _| TrackState::of(state, *id).is_active());
                true
            });
        }
    }

    /// Returns the version of the track to which a miner's record refers.
    pub(super) fn track_version(&self, miner: &Hotkey) -> Option<String> {
        tracks::version(tracks::of(self.state().as_ref()?, miner))
    }

    /// Returns the `registered` miners that should be probed. A miner that missed the last round is
    /// skipped: it already scores 0, and one outage should not be penalised twice.
    pub(super) fn due(&self, registered: impl Iterator<Item = Hotkey>) -> Vec<Hotkey> {
        let mut records = self.records();
        registered
            .filter(|miner| records.entry(*miner).or_default().answered != Some(false))
            .collect()
    }

    /// Resets the factors from probes. Called when this node cannot send probes, since no miner
    /// could then recover.
    pub(super) fn forget_probes(&self) {
        self.records().values_mut().for_each(|record| record.sources.clear());
    }

    /// Records a probe through the gateway `source`.
    pub(super) fn record(
        &self,
        miner: Hotkey,
        source: usize,
        result: Result<(), (ProbeFailure, String)>,
    ) {
        let mut records = self.records();
        let record = records.entry(miner).or_default();
        let probes = record.sources.entry(source).or_default();
        match result {
            Ok(()) => {
                probes.factor += (1.0 - probes.factor) * RECOVERY;
                probes.grace = (probes.grace + GRACE_PER_PROBE).min(1.0);
                record.outages.remove(&source);
            }
            Err((ProbeFailure::Unserved, _)) if probes.grace >= 1.0 => probes.grace = 0.0,
            Err((failure, reason)) => {
                probes.factor = (probes.factor * AFTER_FAILURE).max(FACTOR_MIN);
                probes.reason = reason;
                record.failures.insert(failure);
                self.changed.notify_one();
            }
        }
    }

    /// Records a call that found the miner unavailable, and returns whether it counts against the
    /// miner. Only the first `OUTAGE_CALLS` of an outage do.
    pub(super) fn outage_counts(&self, miner: Hotkey, source: usize) -> bool {
        let mut records = self.records();
        let calls = records.entry(miner).or_default().outages.entry(source).or_default();
        *calls = calls.saturating_add(1);
        *calls <= OUTAGE_CALLS
    }

    /// Records how a user's call ended.
    pub(super) fn record_call(
        &self,
        miner: Hotkey,
        source: usize,
        kind: Kind,
        user: u16,
        fault: Option<Fault>,
    ) {
        let mut records = self.records();
        let record = records.entry(miner).or_default();
        record.evidence.add_call(kind, user, fault);
        if fault.is_none() {
            record.outages.remove(&source);
        }
    }

    /// Records the verdict on the answer to a user's call.
    pub(super) fn record_answer(&self, miner: Hotkey, kind: Kind, user: u16, passed: bool) {
        self.records().entry(miner).or_default().evidence.add_answer(kind, user, passed);
    }

    /// Returns whether any miner has a recorded user's call.
    pub(crate) fn has_calls(&self) -> bool {
        self.records().values().any(|record| record.evidence.calls() > 0)
    }

    /// Builds the query with which gateways are asked for samples of users' calls.
    pub(super) fn query(&self, miners: &[Miner]) -> Query {
        let mut query = Query::default();
        let mut records = self.records();
        let mut calls = 0;
        let mut wanted = 0;
        for miner in miners {
            let record = records.entry(miner.hotkey).or_default();
            if record.answered == Some(false) || record.probe_factor() < SETTLED_BELOW {
                continue;
            }
            calls += record.evidence.calls();
            wanted += CALLS_WANTED;
            query.retry.extend(record.finding.map(|_| miner.uid));
            query.urgent |= record.evidence.is_suspect()
                && record.finding.is_none_or(|found| found.factor >= SETTLED_BELOW);
        }
        query.urgent |= calls < wanted;
        query
    }

    /// Returns the explanation that a miner receives while its scores are reduced. It identifies no
    /// call, time or gateway, and quotes no content.
    pub(crate) fn summary(&self, miner: &Hotkey) -> Option<String> {
        let mut records = self.records();
        let record = records.get_mut(miner)?;
        if let Some((factor, reason)) = record.factor_from_calls() {
            return Some(format!("{reason}, so its scores are multiplied by {factor:.3}"));
        }

        let factor = record.probe_factor();
        if factor >= RECOVERED {
            record.failures.clear();
            return None;
        }

        let text = |failure: &ProbeFailure| match failure {
            ProbeFailure::Rejected => "; answers failed verification",
            _ => "; calls were refused, failed or took too long",
        };
        let mut how: Vec<_> = record.failures.iter().map(text).collect();
        how.dedup();
        Some(format!(
            "probes that look like users' calls failed, so its scores are multiplied by {factor:.3}{}",
            how.concat()
        ))
    }

    /// Records which miners answered in a round, and compares those of each track with each other.
    pub(crate) fn round_scored(&self, answered: impl Fn(&Hotkey) -> bool) {
        let state = self.state().clone();
        let mut records = self.records();
        let mut by_track = BTreeMap::<_, BTreeMap<_, _>>::new();
        for (miner, record) in &mut *records {
            let track = state.as_ref().map(|state| tracks::of(state, miner).id);
            by_track.entry(track).or_default().insert(miner, record);
        }

        by_track.into_values().for_each(|records| end_round(records, &answered));
        self.changed.notify_one();
    }

    /// Returns a miner's lowest service factor and, if that is below 1, the reason.
    pub(crate) fn factor(&self, miner: &Hotkey) -> (f64, String) {
        let records = self.records();
        let lowest = records.get(miner).and_then(|record| {
            let probes = record.worst_source().filter(|source| source.factor < 1.0);
            let probes = probes
                .map(|source| (source.factor, format!("it failed probes: {}", source.reason)));
            record.factor_from_calls().or(probes)
        });
        lowest.unwrap_or((1.0, String::new()))
    }
}

/// Ends a round for the miners of one track. A miner that has never answered may still be loading
/// its model, so its record is reset.
fn end_round(mut records: BTreeMap<&Hotkey, &mut Record>, answered: impl Fn(&Hotkey) -> bool) {
    let sources = records.values().flat_map(|record| &record.sources);
    let working: BTreeSet<usize> = sources
        .filter(|(_, source)| source.factor > BROKEN_BELOW)
        .map(|(source, _)| *source)
        .collect();
    let has_rivals = records.values().filter(|record| !record.sources.is_empty()).count() > 1;

    for (miner, record) in &mut records {
        record.sources.retain(|source, _| working.contains(source) || !has_rivals);
        record.answered = Some(answered(miner));
        record.has_ever_answered |= answered(miner);
        record.evidence.round_ended();
        if !record.has_ever_answered {
            (record.sources, record.evidence) = Default::default();
        }
    }

    let findings =
        audit::judge(&records.values().map(|record| &record.evidence).collect::<Vec<_>>());
    records.values_mut().zip(findings).for_each(|(record, found)| record.finding = found);
}
