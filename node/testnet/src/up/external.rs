//! Waits for the first weights of a run with external weights, and formats that run's epoch
//! summaries.

use ganglion_api::types::EpochDetail;
use ganglion_base::files::shell_word;
use ganglion_base::units;

use super::neurons::logs_command;
use crate::assertions::{Assertion, Epochs};
use crate::layout::Layout;
use crate::observe::{NodeView, Observation};
use crate::spec::Role;
use crate::{burn, table};

/// Default timeout from genesis to the first weights, unless [`WAIT_EPOCHS`] epochs take longer.
const WAIT_MS: u64 = 5 * 60_000;
const WAIT_EPOCHS: u64 = 20;

/// Keeps the epochs before the first weights from counting towards `--epochs`.
#[derive(Debug)]
pub(super) struct FirstWeights {
    /// The run fails if no weights are certified within this time after genesis.
    limit_ms: u64,
    /// Number of epochs before the first weights.
    skipped: u64,
    has_arrived: bool,
    /// The burn uid, if an incentive for it alone should not count as the first weights.
    ignored_uid: Option<u16>,
}

impl FirstWeights {
    pub(super) fn new(limit_ms: Option<u64>, epoch_ms: u64) -> Self {
        let limit_ms = limit_ms.unwrap_or(WAIT_MS.max(epoch_ms.saturating_mul(WAIT_EPOCHS)));
        Self { limit_ms, skipped: 0, has_arrived: false, ignored_uid: None }
    }

    pub(super) const fn ignoring(self, ignored_uid: Option<u16>) -> Self {
        Self { ignored_uid, ..self }
    }

    /// Returns the first epoch with weights, or the last observed epoch if there is none yet.
    pub(super) fn first_epoch(&self) -> u64 {
        self.skipped + u64::from(self.has_arrived)
    }

    /// Returns whether some epoch has given an incentive to a uid other than the ignored one.
    pub(super) const fn has_arrived(&self) -> bool {
        self.has_arrived
    }

    /// Scans newly certified epochs, and returns how many of them precede the first weights.
    pub(super) fn advance(&mut self, seen: &Observation) -> u64 {
        let before = self.skipped;
        while !self.has_arrived
            && let Some(detail) = seen.epochs.get(&(self.skipped + 1))
        {
            if detail.rows.iter().any(|row| row.incentive > 0 && Some(row.uid) != self.ignored_uid)
            {
                self.has_arrived = true;
            } else {
                self.skipped += 1;
            }
        }
        self.skipped - before
    }

    /// Returns a failure message if the wait for the first weights has timed out.
    pub(super) fn overdue(
        &self,
        seen: &Observation,
        layout: &Layout,
        now_ms: u64,
    ) -> Option<String> {
        if self.has_arrived || now_ms.saturating_sub(seen.genesis_ms) <= self.limit_ms {
            return None;
        }
        let limit = units::show_ms(self.limit_ms);
        // Rules 4 also burn the miners' part of an epoch without weights.
        let has_incentive = |detail: &&EpochDetail| detail.rows.iter().any(|row| row.incentive > 0);
        if seen.epochs.values().filter(has_incentive).any(|detail| burn::share(detail) >= 1.0) {
            return Some(format!(
                "no miner had an incentive within {limit}: everything was burned; if that is \
                 intended, set burn_uid in [payout] to the uid of a [[node]]"
            ));
        }
        if seen.epochs.values().any(|detail| !detail.weights.is_empty()) {
            return Some(format!(
                "no miner had an incentive within {limit}: weights were certified, but validators \
                 with a majority of the stake must weigh the same miner"
            ));
        }
        let neuron = validators(seen).find(|node| node.record.model.is_some());
        let fix = neuron.map_or_else(
            || "post them with `ganglion set-weights`".to_owned(),
            |node| format!("see `{}`", logs_command(layout, &node.record.name)),
        );
        Some(format!(
            "no weights were certified within {limit}: {fix}, or raise worker_startup_timeout in \
             [testnet]"
        ))
    }

    /// Offsets the assertions' epochs so that they count from the first weights. `last` is the
    /// run's final epoch.
    pub(super) fn shift(&self, assertions: &[Assertion], last: u64) -> Vec<Assertion> {
        let shift = |assertion: &Assertion| {
            let (from, to) = assertion.epochs.of(last.saturating_sub(self.skipped));
            Assertion {
                epochs: Epochs::Range(from + self.skipped, to + self.skipped),
                ..assertion.clone()
            }
        };
        assertions.iter().map(shift).collect()
    }
}

fn validators(seen: &Observation) -> impl Iterator<Item = &NodeView> {
    seen.nodes.iter().filter(|node| node.record.role == Role::Validator)
}

/// Returns instructions for posting weights, if some validator has no neuron to post them.
pub(super) fn how_to_post(seen: &Observation, layout: &Layout) -> Option<String> {
    let name = &validators(seen).find(|node| node.record.model.is_none())?.record.name;
    let miner = seen.nodes.iter().find(|node| node.record.role == Role::Miner);
    Some(format!(
        "validators without a neuron wait for your weights, such as: ganglion set-weights {}=1 \
         --home {} --node {name}",
        miner.map_or("HOTKEY", |node| &node.record.hotkey),
        shell_word(&layout.dir().display().to_string())
    ))
}

/// Describes the miners' pay for an epoch's summary line.
pub(super) fn describe_pay(seen: &Observation, detail: &EpochDetail) -> String {
    let burned = burn::clause(burn::share(detail));
    match burn::mining_pay(detail).max_by_key(|(_, rao)| *rao) {
        Some((row, rao)) => format!(
            "{} earned the most, {} units, with an incentive of {}{}",
            seen.by_hotkey(&row.hotkey)
                .map_or_else(|| format!("uid {}", row.uid), |node| node.record.name.clone()),
            table::units(rao),
            table::share(row.incentive),
            burned.map_or_default(|clause| format!(", and {clause}"))
        ),
        None if burned.is_some() => burned.unwrap_or_default(),
        None if detail.weights.is_empty() => {
            "no miner earned, because no validator's weights are certified yet".into()
        }
        None => "no miner earned, because no majority of the stake weighs one".into(),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::spec::{Flags, Spec};
    use crate::table::tests::observation;

    /// Returns a run with one epoch per element of `paid`, which says whether the miner has an
    /// incentive.
    fn run(paid: &[bool]) -> Observation {
        let mut seen = observation();
        let template = seen.epochs[&1].clone();
        for (epoch, paid) in (1..).zip(paid) {
            let mut detail = template.clone();
            detail.rows[1].incentive = u16::from(*paid);
            seen.epochs.insert(epoch, detail);
        }
        seen
    }

    #[test]
    fn full_burn_counts_as_first_weights_unless_its_uid_is_ignored() {
        let seen = burn::tests::burning(100);
        let layout = Layout::new(Path::new("/no")).unwrap();
        assert_eq!(describe_pay(&seen, &seen.epochs[&1]), "all of the miners' part was burned");
        assert_eq!(FirstWeights::new(None, 1).advance(&seen), 0);
        let mut first = FirstWeights::new(None, 1).ignoring(Some(0));
        assert_eq!(first.advance(&seen), 1);
        assert!(first.overdue(&seen, &layout, u64::MAX).unwrap().contains("everything was burned"));
    }

    #[test]
    fn only_epochs_before_the_first_weights_are_skipped() {
        let paid = [false, false, false, true, false];
        let mut first = FirstWeights::new(None, 1);
        let samples =
            [1, 1, 3, 4, 5].map(|len| (first.advance(&run(&paid[..len])), first.has_arrived()));
        assert_eq!(samples, [(1, false), (0, false), (2, false), (0, true), (0, true)]);

        let assertion = |epochs| {
            format!(
                "[[assert]]\nname = '{epochs}'\nmetric = 'rounds'\ncomparison = '<'\nagainst = 2\nepochs = '{epochs}'\n"
            )
        };
        let text = ["all", "last", "2..3"].map(assertion).concat();
        let spec = Spec::parse("t.toml", &text, &Flags::default()).unwrap();
        let spans: Vec<_> = first
            .shift(&spec.assertions, 7)
            .iter()
            .map(|assertion| assertion.epochs.of(7))
            .collect();
        assert_eq!(spans, [(4, 7), (7, 7), (5, 6)]);
    }

    #[test]
    fn the_wait_for_the_first_weights_is_bounded() {
        let layout = Layout::new(Path::new("/no/net")).unwrap();
        let mut first = FirstWeights::new(Some(60_000), 1);
        let seen = run(&[false]);
        assert_eq!(first.overdue(&seen, &layout, 60_000), None);
        let failure = first.overdue(&seen, &layout, 60_001).unwrap();
        assert!(failure.starts_with("no weights were certified within 1m: post them"), "{failure}");
        first.advance(&run(&[true]));
        assert_eq!(first.overdue(&seen, &layout, u64::MAX), None);
    }
}
