//! A validator's service factors: how well each miner serves users, as its probes show.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use ganglion_consensus::ledger::{HotkeyChanges, State};
use ganglion_types::Hotkey;
use tokio::sync::Notify;

/// What a failed probe leaves of the factor.
const AFTER_FAILURE: f64 = 0.25;
/// The part of the way back to 1 that a passed probe restores.
const RECOVERY: f64 = 0.125;
/// Above 0, so that miners that all fail alike keep their order.
const FACTOR_MIN: f64 = 0.001;
/// A gateway through which every miner has fallen below this is taken to be broken, and starts afresh.
const BROKEN_BELOW: f64 = 0.01;

/// A factor from which a miner is no longer told of its failed probes.
const RECOVERED: f64 = 0.99;

/// How a probe failed. A miner learns no more, or it could tell which call was the probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ProbeFailure {
    Rejected,
    Unserved,
}

#[derive(Debug, Default)]
struct Record {
    /// How its probes have failed since its factor last recovered.
    failures: BTreeSet<ProbeFailure>,
    /// By gateway: the factor, and why its last failed probe failed.
    sources: BTreeMap<usize, (f64, String)>,
    /// Whether it answered in the last scored round; `None` before its first.
    answered: Option<bool>,
    has_ever_answered: bool,
}

/// The factors of all miners. They start at 1, also after a restart.
#[derive(Debug, Default)]
pub(crate) struct Service {
    records: Mutex<BTreeMap<Hotkey, Record>>,
    /// The state whose hotkeys `records` uses.
    state: Mutex<Option<Arc<State>>>,
    /// Notified when this validator has made a round's tasks.
    pub(crate) round_began: Notify,
}

impl Service {
    fn records(&self) -> MutexGuard<'_, BTreeMap<Hotkey, Record>> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Moves the records to the hotkeys of `state`, so that a rotation does not reset a factor.
    pub(crate) fn follow(&self, state: &Arc<State>) {
        let mut last = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(before) = last.replace(Arc::clone(state)) {
            HotkeyChanges::between(&before, state, &[]).apply(&mut self.records());
        }
    }

    /// The `registered` miners that are worth probing; forgets all others. A miner that is absent from
    /// rounds already scores 0, and should not lose twice for one outage.
    pub(super) fn due(&self, registered: impl Iterator<Item = Hotkey>) -> Vec<Hotkey> {
        let (registered, mut records): (BTreeSet<_>, _) = (registered.collect(), self.records());
        records.retain(|miner, _| registered.contains(miner));
        registered
            .into_iter()
            .filter(|miner| records.entry(*miner).or_default().answered != Some(false))
            .collect()
    }

    pub(super) fn record(&self, miner: Hotkey, source: usize, result: Result<(), String>) {
        let mut records = self.records();
        let (factor, reason) =
            records.entry(miner).or_default().sources.entry(source).or_insert((1.0, String::new()));
        match result {
            Ok(()) => *factor += (1.0 - *factor) * RECOVERY,
            Err(why) => (*factor, *reason) = ((*factor * AFTER_FAILURE).max(FACTOR_MIN), why),
        }
    }

    pub(super) fn note_failure(&self, miner: Hotkey, failure: ProbeFailure) {
        self.records().entry(miner).or_default().failures.insert(failure);
    }

    /// What a miner is told of its failed probes, while they lower its scores. It names no call, time or
    /// gateway, and quotes nothing.
    pub(crate) fn summary(&self, miner: &Hotkey) -> Option<String> {
        let (factor, _) = self.factor(miner);
        let mut records = self.records();
        let failures = &mut records.get_mut(miner)?.failures;
        if factor >= RECOVERED {
            failures.clear();
            return None;
        }
        let text = |failure: &ProbeFailure| match failure {
            ProbeFailure::Rejected => "; answers failed verification",
            ProbeFailure::Unserved => "; calls were refused, failed or took too long",
        };
        let how: String = failures.iter().map(text).collect();
        Some(format!(
            "probes that look like users' calls failed, so its scores are multiplied by {factor:.3}{how}"
        ))
    }

    /// Notes who answered in a round. A miner that was still loading its model starts afresh.
    pub(crate) fn round_scored(&self, answered: impl Fn(&Hotkey) -> bool) {
        let mut records = self.records();
        let sources = records.values().flat_map(|record| &record.sources);
        let working: BTreeSet<usize> =
            sources.filter(|(_, one)| one.0 > BROKEN_BELOW).map(|(source, _)| *source).collect();
        let has_rivals = records.len() > 1;
        for (miner, record) in &mut *records {
            record.sources.retain(|source, _| working.contains(source) || !has_rivals);
            record.answered = Some(answered(miner));
            record.has_ever_answered |= answered(miner);
            if !record.has_ever_answered {
                record.sources.clear();
            }
        }
    }

    /// A miner's lowest factor over all gateways, and why it is below 1.
    pub(crate) fn factor(&self, miner: &Hotkey) -> (f64, String) {
        let records = self.records();
        let sources = records.get(miner).into_iter().flat_map(|record| record.sources.values());
        sources
            .min_by(|one, other| one.0.total_cmp(&other.0))
            .cloned()
            .unwrap_or((1.0, String::new()))
    }
}

#[cfg(test)]
mod tests {
    use ganglion_services::fixture::{close, genesis, hotkey, key};
    use ganglion_types::{
        Body, Coldkey, Epoch, Item, Manifest, Operation, Rao, RegistryOp, op, sign,
    };

    use super::*;

    const MINER: Hotkey = Hotkey::new([1; 32]);

    #[test]
    fn a_gateway_that_fails_for_everybody_does_not_hide_what_the_others_show() {
        let (service, cheat) = (Service::default(), Hotkey::new([2; 32]));
        service.record(MINER, 0, Ok(()));
        service.record(cheat, 0, Err(String::new()));
        for miner in [MINER, cheat].repeat(5) {
            service.record(miner, 1, Err(String::new()));
        }
        service.round_scored(|_| true);
        assert_eq!([MINER, cheat].map(|miner| service.factor(&miner).0), [1.0, AFTER_FAILURE]);
    }

    #[test]
    fn a_miner_learns_that_probes_failed_and_nothing_of_the_call() {
        let service = Service::default();
        service.record(MINER, 1, Err("request 4711 was not served".into()));
        service.note_failure(MINER, ProbeFailure::Unserved);
        let told = service.summary(&MINER).unwrap();
        assert!(told.contains("0.250; calls were refused") && !told.contains("4711"), "{told}");
        (0..40).for_each(|_| service.record(MINER, 1, Ok(())));
        assert_eq!(service.summary(&MINER), None);
    }

    #[test]
    fn a_factor_follows_its_miner_through_a_rotation() {
        let mut manifest = Manifest::clone(genesis(true).manifest());
        manifest.hyperparameters.min_balance = Rao::ZERO;
        let (service, state) =
            (Service::default(), Arc::new(State::genesis(manifest.into()).unwrap()));
        let (from, to, signer) = (hotkey(3), hotkey(4), *hotkey(103).as_bytes());
        service.follow(&state);
        service.record(from, 0, Err("cheap".into()));
        let consent = op::consent_hash(state.subnet(), &Coldkey::new(signer), &to);
        let operation =
            Operation::RotateHotkey { from, to, consent: sign::sign(&key(4), consent.as_bytes()) };
        let rotation = RegistryOp { signer, nonce: 0, valid_until: Epoch::new(9), operation };
        let rotation = Item::sign(*state.subnet(), Body::RegistryOp(rotation), &key(103));
        service.follow(&close(&state, vec![rotation]).state);
        assert_eq!([from, to].map(|miner| service.factor(&miner).0), [1.0, AFTER_FAILURE]);
    }

    #[test]
    fn the_worst_gateway_counts_and_absence_does_not_clear_it() {
        let service = Service::default();
        service.record(MINER, 1, Err("loading".into()));
        service.round_scored(|_| false);
        assert_eq!(service.factor(&MINER), (1.0, String::new()));
        service.round_scored(|_| true);
        for _ in 0..2 {
            service.record(MINER, 0, Ok(()));
            service.record(MINER, 1, Err("cheap".into()));
        }
        service.round_scored(|_| false);
        assert_eq!(service.due([MINER].into_iter()), []);
        assert_eq!(service.factor(&MINER), (0.0625, "cheap".into()));
        (0..40).for_each(|_| service.record(MINER, 1, Ok(())));
        assert!(service.factor(&MINER).0 > 0.99);
    }
}
