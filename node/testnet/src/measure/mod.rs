//! Computes the metrics used by assertions from the observation of a run. No I/O.

pub(crate) mod work;

use std::collections::BTreeMap;

use ganglion_api::types::ResultRow;
use serde::{Deserialize, Serialize};

pub(crate) use self::work::{RoundCount, Work, mean};
use super::assertions::{Against, Assertion, Comparison, Of, Subject, WorkMetric};
use super::behaviour::Behaviour;
use super::observe::{NodeView, Observation};
use super::spec::{Model, Role};

/// Rao per unit.
const UNIT: f64 = 1e9;
/// The fixed-point representation of 1.0 in result rows.
const ONE: f64 = 65_535.0;

/// A quantity that assertions can measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Metric {
    /// A miner's share of the miners' emission, 0 to 1, averaged over the epochs.
    Incentive,
    /// A validator's share of the validators' emission, 0 to 1, averaged over the epochs.
    Dividends,
    /// A validator's share of dividends divided by its share of validator stake. 1 means
    /// proportional.
    DividendsPerStake,
    /// Total units paid to a node's hotkey over the epochs.
    Paid,
    /// Fraction of correct answers, 0 to 1, measured before the run (after it, for a learning
    /// model).
    Accuracy,
    /// Number of epochs for which a validator had no certificate two epoch lengths after the
    /// deadline.
    Missed,
    /// Number of agreement rounds needed to decide an epoch, at least 1.
    Rounds,
    /// A validator's total stake in units after the last selected epoch.
    Stake,
    /// Total units slashed in an epoch.
    Slashed,
    /// Share of a validator's weight that remains after clipping, 0 to 1, averaged over the epochs.
    ValidatorTrust,
    /// A miner's stake-weighted median weight, 0 to 1, averaged over the epochs.
    Consensus,
    /// Epochs since a validator last updated its weights, averaged over the epochs.
    WeightAge,
    /// Number of epochs for which a node has the certificate.
    Certified,
    /// Units paid out in an epoch.
    Emitted,
    /// 1 if all nodes that have an epoch report the same cut and roots for it, otherwise 0.
    Agreement,
    /// A validator's share of validator pay divided by its share of validator stake. Unlike
    /// [`Self::DividendsPerStake`], this includes forfeits and cross-marking factors.
    PaidPerStake,
    /// A validator's cross-marking factor, 0 to 1, averaged over the epochs.
    Factor,
    /// The share of the miners' pay that is burned in an epoch.
    Burned,
    /// A quantity that is measured from the history of the nodes' work, and not from the ledger.
    Work(WorkMetric),
}

/// The entities for which a metric has a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// One value per miner.
    Miners,
    /// One value per validator.
    Validators,
    /// One value per miner and validator.
    Participants,
    /// One value per node.
    Nodes,
    /// One value per epoch, for the whole subnet.
    Subnet,
}

impl Scope {
    /// Returns whether nodes with this role are in scope.
    #[must_use]
    pub const fn includes(self, role: Role) -> bool {
        match self {
            Self::Miners => matches!(role, Role::Miner),
            Self::Validators => matches!(role, Role::Validator),
            Self::Participants => matches!(role, Role::Miner | Role::Validator),
            Self::Nodes => true,
            Self::Subnet => false,
        }
    }

    /// Returns a description of the scope for error messages.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Miners => "miners",
            Self::Validators => "validators",
            Self::Participants => "miners and validators",
            Self::Nodes => "nodes",
            Self::Subnet => "the whole subnet",
        }
    }
}

impl Metric {
    /// The metrics that are measured from the certified epochs.
    pub const OF_LEDGER: [Self; 18] = [
        Self::Incentive,
        Self::Dividends,
        Self::DividendsPerStake,
        Self::Paid,
        Self::Accuracy,
        Self::Missed,
        Self::Rounds,
        Self::Stake,
        Self::Slashed,
        Self::ValidatorTrust,
        Self::Consensus,
        Self::WeightAge,
        Self::Certified,
        Self::Emitted,
        Self::Agreement,
        Self::PaidPerStake,
        Self::Factor,
        Self::Burned,
    ];

    pub(crate) const fn of_work(self) -> Option<WorkMetric> {
        if let Self::Work(metric) = self { Some(metric) } else { None }
    }

    /// Returns the name used in testnet files.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Incentive => "incentive",
            Self::Dividends => "dividends",
            Self::DividendsPerStake => "dividends_per_stake",
            Self::Paid => "paid",
            Self::Accuracy => "accuracy",
            Self::Missed => "missed",
            Self::Rounds => "rounds",
            Self::Stake => "stake",
            Self::Slashed => "slashed",
            Self::ValidatorTrust => "validator_trust",
            Self::Consensus => "consensus",
            Self::WeightAge => "weight_age",
            Self::Certified => "certified",
            Self::Emitted => "emitted",
            Self::Agreement => "agreement",
            Self::PaidPerStake => "paid_per_stake",
            Self::Factor => "factor",
            Self::Burned => "burned",
            Self::Work(metric) => metric.name(),
        }
    }

    /// Returns the entities for which this metric has a value.
    #[must_use]
    pub const fn scope(self) -> Scope {
        match self {
            Self::Incentive | Self::Accuracy | Self::Consensus => Scope::Miners,
            Self::Dividends
            | Self::DividendsPerStake
            | Self::PaidPerStake
            | Self::Factor
            | Self::Missed
            | Self::Stake
            | Self::ValidatorTrust
            | Self::WeightAge => Scope::Validators,
            Self::Paid => Scope::Participants,
            Self::Certified => Scope::Nodes,
            Self::Rounds | Self::Slashed | Self::Emitted | Self::Agreement | Self::Burned => {
                Scope::Subnet
            }
            Self::Work(metric) => metric.scope(),
        }
    }

    /// Returns the metric's default aggregation.
    #[must_use]
    pub const fn usual_of(self) -> Of {
        match self {
            Self::Slashed => Of::Sum,
            Self::Agreement => Of::Min,
            Self::Work(metric) => metric.usual_of(),
            _ => Of::Mean,
        }
    }
}

/// The result of evaluating an assertion.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outcome {
    /// The assertion's name.
    pub name: String,
    /// The metric's name.
    pub metric: String,
    /// A description of the selected nodes.
    pub subject: String,
    /// The first and last measured epoch.
    pub epochs: (u64, u64),
    /// The aggregated value: the worst value for `each`, and the best for `any`. `None` if it could
    /// not be measured.
    pub measured: Option<f64>,
    /// The individual values, keyed by node name, or by epoch for subnet-wide metrics.
    pub figures: BTreeMap<String, f64>,
    /// `>=`, `<=`, `>`, `<` or `==`.
    pub comparison: String,
    /// The right-hand side of the comparison, or `None` if it could not be measured.
    pub against: Option<f64>,
    /// Whether the assertion passed.
    pub held: bool,
}

impl Outcome {
    /// Returns the failure message, or `None` if the assertion passed.
    #[must_use]
    pub fn failure(&self) -> Option<String> {
        if self.held {
            return None;
        }
        let (first, last) = self.epochs;
        let only_look_equal =
            self.measured != self.against && self.measured.map(show) == self.against.map(show);
        let value = |value: Option<f64>| match value {
            None => "unknown".into(),
            Some(value) if only_look_equal => value.to_string(),
            Some(value) => show(value),
        };
        Some(format!(
            "{}: {} of {} in epochs {first} to {last} is {}, expected {} {}",
            self.name,
            self.metric,
            self.subject,
            value(self.measured),
            self.comparison,
            value(self.against)
        ))
    }
}

/// Formats a value with up to four decimals.
#[must_use]
pub fn show(value: f64) -> String {
    let text = format!("{value:.4}");
    let text = text.trim_end_matches('0').trim_end_matches('.');
    if text == "-0" { "0".into() } else { text.to_owned() }
}

/// Evaluates one assertion. `reserved` lists the reserved uids, which have no running node.
pub(crate) fn evaluate(
    seen: &Observation,
    reserved: &[NodeView],
    assertion: &Assertion,
    wanted: u64,
) -> Outcome {
    let span = assertion.epochs.of(wanted);
    compare(assertion, span, |subject| {
        selected_values(seen, reserved, assertion.metric, subject, span)
    })
}

/// Compares the two sides of an assertion. `values` measures a selection of nodes.
fn compare(
    assertion: &Assertion,
    span: (u64, u64),
    mut values: impl FnMut(&Subject) -> Option<BTreeMap<String, f64>>,
) -> Outcome {
    let measured = values(&assertion.subject);
    let against = match &assertion.against {
        Against::Number(number) => Some(*number),
        Against::Other { subject, factor } => {
            let other = values(subject);
            other.and_then(|figures| aggregate(&figures, subject.of)).map(|value| value * factor)
        }
    };

    let figures = measured.unwrap_or_default();
    let value = match assertion.subject.of {
        of @ (Of::Each | Of::Any) => {
            against.and_then(|against| deciding_value(&figures, of, assertion.comparison, against))
        }
        of => aggregate(&figures, of),
    };

    let passes = |(value, against)| assertion.comparison.passes(value, against);
    Outcome {
        name: assertion.name.clone(),
        metric: assertion.metric.name().into(),
        subject: assertion.subject.to_string(),
        epochs: span,
        measured: value,
        held: value.zip(against).is_some_and(passes),
        figures,
        comparison: assertion.comparison.sign().into(),
        against,
    }
}

/// Returns the value that decides the comparison: the worst for `each`, the best for `any`.
fn deciding_value(
    figures: &BTreeMap<String, f64>,
    of: Of,
    comparison: Comparison,
    against: f64,
) -> Option<f64> {
    let distance = |value: &f64| comparison.distance(*value, against);
    let order = |a: &f64, b: &f64| distance(a).total_cmp(&distance(b));
    let all = figures.values().copied();
    if of == Of::Each { all.max_by(order) } else { all.min_by(order) }
}

/// Aggregates the values, or returns `None` if there are none.
fn aggregate(figures: &BTreeMap<String, f64>, of: Of) -> Option<f64> {
    let all = || figures.values().copied();
    let sum = all().sum::<f64>();
    let count = u32::try_from(figures.len()).ok().filter(|count| *count > 0)?;
    match of {
        Of::Sum => Some(sum),
        Of::Min => all().min_by(f64::total_cmp),
        Of::Max => all().max_by(f64::total_cmp),
        Of::Mean | Of::Each | Of::Any => Some(sum / f64::from(count)),
    }
}

/// Returns the selected values, keyed by node or epoch, or `None` if any of them is unknown.
pub(crate) fn selected_values(
    seen: &Observation,
    reserved: &[NodeView],
    metric: Metric,
    subject: &Subject,
    span: (u64, u64),
) -> Option<BTreeMap<String, f64>> {
    let view = Span::new(seen, span)?;
    if metric.scope() == Scope::Subnet {
        let epochs = view.epochs();
        return epochs
            .map(|epoch| Some((epoch.to_string(), view.epoch_value(metric, epoch)?)))
            .collect();
    }
    // Reserved uids count only for an assertion that names a node.
    let named: &[NodeView] = if subject.node.is_some() { reserved } else { &[] };
    let selected =
        seen.nodes.iter().chain(named).filter(|node| is_selected(node, metric.scope(), subject));
    selected.map(|node| Some((node.record.name.clone(), view.node_value(metric, node)?))).collect()
}

fn is_selected(node: &NodeView, scope: Scope, subject: &Subject) -> bool {
    let record = &node.record;
    let model = record.model.as_ref().map_or_default(Model::verbatim);
    scope.includes(record.role)
        && subject.selects(&record.name, record.role, record.behaviour, &model)
}

/// A range of epochs that were all observed.
struct Span<'s> {
    seen: &'s Observation,
    first: u64,
    last: u64,
}

impl<'s> Span<'s> {
    fn new(seen: &'s Observation, (first, last): (u64, u64)) -> Option<Self> {
        let whole = first <= last && (first..=last).all(|epoch| seen.epochs.contains_key(&epoch));
        whole.then_some(Self { seen, first, last })
    }

    fn epochs(&self) -> std::ops::RangeInclusive<u64> {
        self.first..=self.last
    }

    fn count(&self) -> f64 {
        u32::try_from(self.epochs().count()).map_or(f64::NAN, f64::from)
    }

    fn epoch_value(&self, metric: Metric, epoch: u64) -> Option<f64> {
        let detail = self.seen.epochs.get(&epoch)?;
        let summary = &detail.summary;
        Some(match metric {
            // Weights have 16 bits, so a burn of 30 % is never exactly 0.3.
            Metric::Burned => (crate::burn::share(detail) * 1e4).round() / 1e4,
            Metric::Rounds => f64::from(summary.round) + 1.0,
            Metric::Emitted => units(summary.emitted_rao.0),
            Metric::Slashed => units(summary.slashed_rao.0),
            Metric::Agreement => {
                let held = || self.seen.nodes.iter().filter_map(|node| node.held.get(&epoch));
                let id = |summary: &'s ganglion_api::types::EpochSummary| {
                    (&summary.cut, &summary.result_root, &summary.state_root)
                };
                let first = held().next().map(id)?;
                if held().all(|summary| id(summary) == first) { 1.0 } else { 0.0 }
            }
            _ => return None,
        })
    }

    fn node_value(&self, metric: Metric, node: &NodeView) -> Option<f64> {
        let hotkey = node.record.hotkey.as_str();
        let share = |of: fn(&ResultRow) -> u16| {
            self.sum_of_rows(hotkey, |row| f64::from(of(row)) / ONE) / self.count()
        };
        Some(match metric {
            Metric::Incentive => share(|row| row.incentive),
            Metric::Dividends => share(|row| row.dividends),
            Metric::Consensus => share(|row| row.consensus),
            Metric::ValidatorTrust => share(|row| row.validator_trust),
            Metric::Paid => self.sum_of_rows(hotkey, |row| units(row.paid_rao.0)),
            Metric::DividendsPerStake => self.per_stake(
                hotkey,
                self.sum_of_rows(hotkey, |row| f64::from(row.dividends) / ONE),
            )?,
            Metric::PaidPerStake => self.per_stake(hotkey, self.paid_shares(hotkey)?)?,
            Metric::Factor => self.factor(hotkey)?,
            Metric::Accuracy => node.accuracy?,
            Metric::Missed => count(node.missed.range(self.epochs()).count()),
            Metric::Certified => count(node.held.range(self.epochs()).count()),
            Metric::Stake => {
                let validators = self.seen.validators_at(self.last)?;
                validators.get(hotkey).map_or(0.0, |validator| units(validator.stake_rao.0))
            }
            Metric::WeightAge => self.weight_age(hotkey)?,
            Metric::Rounds
            | Metric::Slashed
            | Metric::Emitted
            | Metric::Agreement
            | Metric::Burned
            | Metric::Work(_) => return None,
        })
    }

    fn sum_of_rows(&self, hotkey: &str, of: impl Fn(&ResultRow) -> f64) -> f64 {
        let rows = self.seen.epochs.range(self.epochs()).flat_map(|(_, detail)| &detail.rows);
        rows.filter(|row| row.hotkey == hotkey).map(of).sum()
    }

    /// Returns a validator's share of total validator pay, summed over the epochs.
    fn paid_shares(&self, hotkey: &str) -> Option<f64> {
        let mut shares = 0.0;
        for epoch in self.epochs() {
            let validators = self.seen.validators_at(epoch)?;
            let rows = &self.seen.epochs.get(&epoch)?.rows;
            let rows = || rows.iter().filter(|row| validators.contains_key(&row.hotkey));
            let paid = |row: &ResultRow| units(row.paid_rao.0);
            let all: f64 = rows().map(paid).sum();
            let own = rows().find(|row| row.hotkey == hotkey).map_or(0.0, paid);
            shares += if all > 0.0 { own / all } else { 0.0 };
        }
        Some(shares)
    }

    /// Returns a validator's mean cross-marking factor, or `None` if it was not assessed in some
    /// epoch.
    fn factor(&self, hotkey: &str) -> Option<f64> {
        let factors = self.epochs().map(|epoch| {
            let row = self.seen.epochs.get(&epoch)?.rows.iter().find(|row| row.hotkey == hotkey)?;
            Some(f64::from(row.marking.as_ref()?.factor) / ONE)
        });
        Some(factors.sum::<Option<f64>>()? / self.count())
    }

    /// Divides `shares`, a sum over the epochs, by the validator's stake share summed over the same
    /// epochs.
    fn per_stake(&self, hotkey: &str, shares: f64) -> Option<f64> {
        let mut stake = 0.0;
        for epoch in self.epochs() {
            let validators = self.seen.validators_at(epoch)?;
            let all: f64 = validators.values().map(|validator| units(validator.stake_rao.0)).sum();
            let own = validators.get(hotkey).map_or(0.0, |validator| units(validator.stake_rao.0));
            stake += if all > 0.0 { own / all } else { 0.0 };
        }
        Some(if stake > 0.0 { shares / stake } else { 0.0 })
    }

    fn weight_age(&self, hotkey: &str) -> Option<f64> {
        let mut ages = 0.0;
        for epoch in self.epochs() {
            let updated =
                self.seen.validators_at(epoch)?.get(hotkey).map(|validator| validator.last_update);
            let age = epoch.saturating_sub(updated.unwrap_or(0));
            ages += f64::from(u32::try_from(age).unwrap_or(u32::MAX));
        }
        Some(ages / self.count())
    }
}

fn units(rao: u64) -> f64 {
    // About 15 significant digits suffice for assertions. Exact accounting uses integers elsewhere.
    let high = rao / 1_000_000_000;
    let low = rao % 1_000_000_000;
    let whole = u32::try_from(high).map_or(f64::MAX, f64::from);
    whole + u32::try_from(low).map_or(0.0, f64::from) / UNIT
}

fn count(number: usize) -> f64 {
    u32::try_from(number).map_or(f64::MAX, f64::from)
}

/// The results of all nodes with one role and behaviour, over a whole run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Group {
    /// The behaviour's name.
    pub behaviour: String,
    /// The nodes' role.
    pub role: Role,
    /// The number of nodes in the group.
    pub nodes: usize,
    /// Mean incentive, for miners.
    pub incentive: Option<f64>,
    /// Mean dividends per stake, for validators.
    pub dividends_per_stake: Option<f64>,
    /// Total units paid to the group.
    pub paid: Option<f64>,
}

/// Returns the earnings over `wanted` epochs, grouped by role and behaviour.
#[must_use]
pub fn groups(seen: &Observation, wanted: u64) -> Vec<Group> {
    let mut groups = Vec::new();
    for role in [Role::Validator, Role::Miner] {
        for behaviour in Behaviour::ALL.map(Behaviour::name) {
            let is_in_group = |node: &&NodeView| {
                node.record.role == role && node.record.behaviour.name() == behaviour
            };
            let nodes = seen.nodes.iter().filter(is_in_group).count();
            if nodes == 0 {
                continue;
            }

            let subject = Subject {
                role: Some(role),
                behaviour: Some(behaviour.into()),
                ..Subject::default()
            };
            let value = |metric: Metric, of: Of| {
                let figures = selected_values(seen, &[], metric, &subject, (1, wanted))?;
                aggregate(&figures, of)
            };
            groups.push(Group {
                behaviour: behaviour.into(),
                role,
                nodes,
                incentive: value(Metric::Incentive, Of::Mean),
                dividends_per_stake: value(Metric::DividendsPerStake, Of::Mean),
                paid: value(Metric::Paid, Of::Sum),
            });
        }
    }
    groups
}

#[cfg(test)]
mod tests;
