//! A run whose weights come from outside the nodes: the wait for the first ones, and its sentences.

use ganglion_api::types::EpochDetail;
use ganglion_base::files::shell_word;
use ganglion_base::units;

use super::neurons::logs_command;
use crate::assertions::{Assertion, Epochs};
use crate::layout::Layout;
use crate::observe::{NodeView, Observation};
use crate::spec::Role;
use crate::{burn, table};

/// Default time from genesis to the first weights, unless [`WAIT_EPOCHS`] take longer.
const WAIT_MS: u64 = 5 * 60_000;
const WAIT_EPOCHS: u64 = 20;

/// Keeps the epochs before the first weights from counting towards `--epochs`.
#[derive(Debug)]
pub(super) struct FirstWeights {
    /// Time from genesis after which the run fails.
    limit_ms: u64,
    /// Epochs that do not count.
    skipped: u64,
    has_come: bool,
    /// The burn uid. Weights for it alone are not the first weights.
    ignored_uid: Option<u16>,
}

impl FirstWeights {
    pub(super) fn new(limit_ms: Option<u64>, epoch_ms: u64) -> Self {
        let limit_ms = limit_ms.unwrap_or(WAIT_MS.max(epoch_ms.saturating_mul(WAIT_EPOCHS)));
        Self { limit_ms, skipped: 0, has_come: false, ignored_uid: None }
    }

    pub(super) const fn ignoring(self, ignored_uid: Option<u16>) -> Self {
        Self { ignored_uid, ..self }
    }

    /// The first epoch that counts, or else the last one that was seen.
    pub(super) fn first_epoch(&self) -> u64 {
        self.skipped + u64::from(self.has_come)
    }

    /// Whether an epoch has given some uid an incentive.
    pub(super) const fn has_come(&self) -> bool {
        self.has_come
    }

    /// Returns how many more epochs do not count.
    pub(super) fn advance(&mut self, seen: &Observation) -> u64 {
        let before = self.skipped;
        while let Some(detail) = seen.epochs.get(&(self.skipped + 1)).filter(|_| !self.has_come) {
            self.has_come = detail
                .rows
                .iter()
                .any(|row| row.incentive > 0 && Some(row.uid) != self.ignored_uid);
            self.skipped += u64::from(!self.has_come);
        }
        self.skipped - before
    }

    /// The failure of a run that has waited too long.
    pub(super) fn overdue(
        &self,
        seen: &Observation,
        layout: &Layout,
        now_ms: u64,
    ) -> Option<String> {
        if self.has_come || now_ms.saturating_sub(seen.genesis_ms) <= self.limit_ms {
            return None;
        }
        let limit = units::show_ms(self.limit_ms);
        if seen.epochs.values().any(|detail| burn::share(detail) >= 1.0) {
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

    /// The assertions of a run that ends with `last`, with their epochs counted from the first weights.
    pub(super) fn shift(&self, assertions: &[Assertion], last: u64) -> Vec<Assertion> {
        let shift = |one: &Assertion| {
            let (from, to) = one.epochs.of(last.saturating_sub(self.skipped));
            Assertion {
                epochs: Epochs::Range(from + self.skipped, to + self.skipped),
                ..one.clone()
            }
        };
        assertions.iter().map(shift).collect()
    }
}

fn validators(seen: &Observation) -> impl Iterator<Item = &NodeView> {
    seen.nodes.iter().filter(|node| node.record.role == Role::Validator)
}

/// How to post weights, if some validator has no neuron to do it.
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

/// The miners' part of an epoch's sentence.
pub(super) fn earned(seen: &Observation, detail: &EpochDetail) -> String {
    let burned = burn::clause(burn::share(detail));
    match burn::mining_pay(detail).max_by_key(|(_, rao)| *rao) {
        Some((row, rao)) => format!(
            "{} earned the most, {} units, with an incentive of {}{}",
            seen.by_hotkey(&row.hotkey)
                .map_or_else(|| format!("uid {}", row.uid), |node| node.record.name.clone()),
            table::units(rao),
            table::share(row.incentive),
            burned.map(|clause| format!(", and {clause}")).unwrap_or_default()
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

    /// A run with one epoch for each of `paid`, in which the miner has an incentive or not.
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
    fn a_full_burn_is_named_and_starts_the_count_unless_its_uid_is_ignored() {
        let (seen, layout) = (burn::tests::burning(100), Layout::new(Path::new("/no")).unwrap());
        assert_eq!(earned(&seen, &seen.epochs[&1]), "all of the miners' part was burned");
        assert_eq!(FirstWeights::new(None, 1).advance(&seen), 0);
        let mut first = FirstWeights::new(None, 1).ignoring(Some(0));
        assert_eq!(first.advance(&seen), 1);
        assert!(first.overdue(&seen, &layout, u64::MAX).unwrap().contains("everything was burned"));
    }

    #[test]
    fn only_epochs_before_the_first_weights_are_skipped() {
        let paid = [false, false, false, true, false];
        let mut first = FirstWeights::new(None, 1);
        let looks =
            [1, 1, 3, 4, 5].map(|len| (first.advance(&run(&paid[..len])), first.has_come()));
        assert_eq!(looks, [(1, false), (0, false), (2, false), (0, true), (0, true)]);

        let assertion = |epochs| {
            format!(
                "[[assert]]\nname = '{epochs}'\nmetric = 'rounds'\ncomparison = '<'\nagainst = 2\nepochs = '{epochs}'\n"
            )
        };
        let text = ["all", "last", "2..3"].map(assertion).concat();
        let spec = Spec::parse("t.toml", &text, &Flags::default()).unwrap();
        let spans: Vec<_> =
            first.shift(&spec.assertions, 7).iter().map(|one| one.epochs.of(7)).collect();
        assert_eq!(spans, [(4, 7), (7, 7), (5, 6)]);
    }

    #[test]
    fn the_wait_for_the_first_weights_is_bounded() {
        let layout = Layout::new(Path::new("/no/net")).unwrap();
        let (mut first, seen) = (FirstWeights::new(Some(60_000), 1), run(&[false]));
        assert_eq!(first.overdue(&seen, &layout, 60_000), None);
        let failure = first.overdue(&seen, &layout, 60_001).unwrap();
        assert!(failure.starts_with("no weights were certified within 1m: post them"), "{failure}");
        first.advance(&run(&[true]));
        assert_eq!(first.overdue(&seen, &layout, u64::MAX), None);
    }
}
