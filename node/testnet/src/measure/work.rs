//! Computes the metrics about rounds, notices, links, anchors and halts from a run's history.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use ganglion_api::TrackRow;
use ganglion_chain::Finality;
use ganglion_types::Epoch;
use serde::Serialize;

use super::{Outcome, compare, count, is_selected};
use crate::assertions::{Assertion, Of, Subject, WorkMetric};
use crate::behaviour::Behaviour;
use crate::excuses::{Effect, Excuses};
use crate::history::{Halt, History, NodeIndex, Round, Sample};
use crate::observe::Observation;
use crate::problems::{self, NodeProblem};
use crate::spec::Role;
use crate::timeline::Entry;

/// A track without scores in this many last epochs is reported.
const DEAD_EPOCHS: u64 = 3;

/// Why a metric is unknown.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Gap {
    #[error("epoch {0} was not certified")]
    NotCertified(u64),
    #[error("no validator scored {miner} in epoch {epoch}")]
    NotScored { miner: String, epoch: u64 },
    #[error("the rounds of epoch {0} were void because miners were away")]
    Excused(u64),
    #[error("no validator sent tasks in epoch {0}")]
    NoTasks(u64),
    #[error("no validator reported a round in epoch {0}")]
    NoRounds(u64),
    #[error("{node} dropped its report of epoch {epoch} before it was read")]
    Lost { node: String, epoch: u64 },
    #[error("no round trip to {0} was measured")]
    NoPing(String),
    #[error("no selected node took part in these epochs")]
    Nobody,
    #[error("the chain could not be read")]
    ChainUnread,
}

/// How many of the validators' rounds were scored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct RoundCount {
    pub(crate) total: usize,
    pub(crate) scored: usize,
    /// The rounds that validators lost by being away, which `total` leaves out.
    pub(crate) excused: usize,
    pub(crate) mostly_unscored: bool,
}

impl RoundCount {
    pub(crate) fn warning(self) -> Option<String> {
        let Self { total, scored, mostly_unscored, .. } = self;
        mostly_unscored
            .then(|| format!("most rounds were not scored: validators scored {scored} of {total}"))
    }
}

/// Everything that is known about the work in a finished run.
#[derive(Debug)]
pub(crate) struct Work<'a> {
    pub(crate) seen: &'a Observation,
    pub(crate) history: &'a History,
    pub(crate) timeline: &'a [Entry],
    pub(crate) excuses: Excuses,
    pub(crate) halts: Vec<Halt>,
    /// The validators that report true scores.
    scorers: Vec<NodeIndex>,
    /// The problems that the report lists, which omits second-hand duplicates.
    listed: Vec<NodeProblem>,
}

pub(crate) fn mean(values: impl IntoIterator<Item = f64>) -> Option<f64> {
    let (sum, number) = values.into_iter().fold((0.0, 0), |(sum, n), value| (sum + value, n + 1));
    (number > 0).then(|| sum / count(number))
}

impl<'a> Work<'a> {
    pub(crate) fn new(
        seen: &'a Observation,
        history: &'a History,
        timeline: &'a [Entry],
        wanted: u64,
    ) -> Self {
        let scorers = (0..seen.nodes.len()).filter(|node| {
            let record = &seen.nodes[*node].record;
            let invents_scores = matches!(
                record.behaviour,
                Behaviour::Copier
                    | Behaviour::HalfScorer
                    | Behaviour::MajorityVoter
                    | Behaviour::Ring
            );
            record.role == Role::Validator && !invents_scores
        });
        let excuses = Excuses::new(seen, timeline);
        let halts = history.halts(wanted);
        let listed = problems::up_to(seen, wanted);
        Self { seen, history, timeline, excuses, halts, listed, scorers: scorers.collect() }
    }

    fn name(&self, node: NodeIndex) -> String {
        self.seen.nodes[node].record.name.clone()
    }

    /// Returns the epoch in whose halt the run ended.
    pub(crate) fn lasting_halt(&self) -> Option<u64> {
        self.halts.last().filter(|halt| !halt.ended).map(|halt| halt.epoch)
    }

    /// Returns those of `epochs` in which the subnet halted, for a while or for good.
    pub(crate) fn halts_in(
        &self,
        epochs: RangeInclusive<u64>,
        ended: bool,
    ) -> impl Iterator<Item = u64> {
        let halts = self.halts.iter().filter(move |halt| halt.ended == ended);
        halts.map(|halt| halt.epoch).filter(move |epoch| epochs.contains(epoch))
    }

    /// Returns an epoch's rounds, without those that a validator lost by being away.
    pub(crate) fn rounds(&self, epoch: u64) -> impl Iterator<Item = (NodeIndex, &Round)> {
        self.scorers.iter().filter_map(move |&node| {
            let round = self.history.sample(node, epoch)?.round.as_ref()?;
            let counts = round.is_scored() || !self.excuses.has(node, epoch, Effect::Away);
            counts.then_some((node, round))
        })
    }

    pub(crate) fn count_rounds(&self, epochs: RangeInclusive<u64>) -> RoundCount {
        let rounds = || epochs.clone().flat_map(|epoch| self.rounds(epoch));
        let total = rounds().count();
        let scored = rounds().filter(|(_, round)| round.is_scored()).count();

        let samples = epochs.flat_map(|epoch| {
            self.scorers.iter().filter_map(move |node| self.history.sample(*node, epoch))
        });
        let excused = samples.filter(|sample| sample.round.is_some()).count() - total;
        RoundCount { total, scored, excused, mostly_unscored: scored * 2 < total }
    }

    /// Returns whether a round was void because an event took miners away.
    fn is_excused_void(&self, round: &Round, epoch: u64) -> bool {
        !round.is_scored() && self.has_excused_track(round, epoch)
    }

    /// Like [`Self::is_excused_void`], for at least one of the round's tracks.
    fn has_excused_track(&self, round: &Round, epoch: u64) -> bool {
        let is_away = |miner: &NodeIndex| self.excuses.has(*miner, epoch, Effect::Away);
        round.lacked_answers && round.miners.keys().any(is_away)
    }

    /// Returns a failure if no round was scored, or if most were not although no miner's absence
    /// made them void.
    pub(crate) fn unscored(&self, epochs: RangeInclusive<u64>) -> Option<String> {
        let all = self.count_rounds(epochs.clone());
        if all.total == 0 {
            return Some("no round was scored: no validator reported one".into());
        }

        let explained = epochs.map(|epoch| {
            self.rounds(epoch).filter(|(_, round)| self.is_excused_void(round, epoch)).count()
        });
        let due = all.total - explained.sum::<usize>();
        if all.scored * 2 < due.max(1) { all.warning() } else { None }
    }

    /// Returns a failure for each upgrade or revision after which most rounds were not scored. The
    /// count for the whole run would hide a late one.
    pub(crate) fn unscored_revisions(&self, epochs: RangeInclusive<u64>) -> Vec<String> {
        let revisions =
            self.timeline.iter().filter(|entry| matches!(entry.action, "revise" | "upgrade"));
        let revisions: BTreeMap<u64, &Entry> =
            revisions.filter_map(|entry| Some((entry.ended?.epoch, entry))).collect();
        let last = *epochs.end();

        let failure = |(&first, entry): (&u64, &&Entry)| {
            let (mut due, mut scored) = (0, 0);
            for epoch in first.max(*epochs.start())..=last {
                for (_, round) in self.rounds(epoch) {
                    // Workers reload in a revision's first epoch.
                    let is_excused =
                        revisions.contains_key(&epoch) || self.is_excused_void(round, epoch);
                    due += usize::from(round.is_scored() || !is_excused);
                    scored += usize::from(round.is_scored());
                }
            }

            let later = self.count_rounds(first + 1..=last);
            let is_silent = first < last && later.total + later.excused == 0;
            (is_silent || scored * 2 < due).then(|| {
                let count = if is_silent {
                    "no validator reported one".into()
                } else {
                    format!("validators scored {scored} of {due}")
                };
                format!(
                    "most rounds were not scored after the `{}` in line {} took effect in epoch \
                     {first}: {count}",
                    entry.action, entry.line
                )
            })
        };
        revisions.iter().filter_map(failure).collect()
    }

    /// Returns the tracks that had no scores in the last epochs, although others had and none of
    /// their miners was away.
    pub(crate) fn dead_tracks(&self, last: u64) -> Vec<String> {
        let rows = self.seen.metagraph.iter().flat_map(|all| &all.rows);
        let is_dead = |track: &&TrackRow| {
            let own = rows.clone().filter(|row| track.uids.contains(&row.uid));
            let index =
                |key: &String| self.seen.nodes.iter().position(|node| node.record.hotkey == *key);
            let miners: Vec<_> = own.filter_map(|row| index(&row.hotkey)).collect();

            (last.saturating_sub(DEAD_EPOCHS - 1)..=last).all(|epoch| {
                let scored = self.rounds(epoch).filter(|(_, round)| round.is_scored());
                let listed =
                    scored.flat_map(|(_, it)| miners.iter().filter_map(|at| it.miners.get(at)));
                let scores: Vec<_> = listed.map(|answers| answers.score).collect();
                let is_away = miners.iter().any(|at| self.excuses.has(*at, epoch, Effect::Away));
                !is_away && !scores.is_empty() && scores.iter().all(Option::is_none)
            })
        };
        self.history.tracks.iter().filter(is_dead).map(|track| track.rule.name.clone()).collect()
    }

    /// Evaluates an assertion for a run of `wanted` epochs. Returns its failure message too.
    pub(crate) fn evaluate(
        &self,
        assertion: &Assertion,
        metric: WorkMetric,
        wanted: u64,
    ) -> (Outcome, Option<String>) {
        let halted = if metric.covers_open_epoch() { self.lasting_halt() } else { None };
        let (first, last) = assertion.epochs.of(halted.unwrap_or(wanted));

        let mut gap = None;
        let mut outcome = compare(assertion, (first, last), |subject| {
            let values = self.values(assertion, metric, subject, first..=last, halted);
            values.map_err(|error| gap = Some(error)).ok()
        });
        let name = metric.name();
        let code = assertion.track.as_deref().or(assertion.code);
        outcome.metric = code.map_or_else(|| name.into(), |code| format!("{name} {code}"));

        let failure = outcome.failure().map(|failure| match (metric, gap) {
            (WorkMetric::Halts { ended }, _) => format!(
                "{}: expected a halt that {} in epochs {first} to {last}, and there was none",
                assertion.name,
                if ended { "ends" } else { "lasts" }
            ),
            (_, Some(gap)) => format!("{failure}: {gap}"),
            (_, None) if assertion.subject.of == Of::Each => {
                let worst =
                    outcome.figures.iter().find(|(_, value)| Some(**value) == outcome.measured);
                let kind = if assertion.track.is_some() { "" } else { " node" };
                let node = worst.map(|(node, _)| format!(": the worst{kind} is {node}"));
                failure + &node.unwrap_or_default()
            }
            (_, None) => failure,
        });
        (outcome, failure)
    }

    fn values(
        &self,
        assertion: &Assertion,
        metric: WorkMetric,
        subject: &Subject,
        epochs: RangeInclusive<u64>,
        halted: Option<u64>,
    ) -> Result<BTreeMap<String, f64>, Gap> {
        if let WorkMetric::Halts { ended } = metric {
            return Ok([("halts".into(), count(self.halts_in(epochs, ended).count()))].into());
        }
        let is_known = |epoch: &u64| self.seen.epochs.contains_key(epoch) || halted == Some(*epoch);
        if let Some(epoch) = epochs.clone().find(|epoch| !is_known(epoch)) {
            return Err(Gap::NotCertified(epoch));
        }
        if let Some(track) = &assertion.track {
            let shares = epochs.map(|epoch| {
                let pay = self.history.track_pay.get(&epoch);
                (
                    format!("epoch {epoch}"),
                    pay.map_or(0.0, |pay| crate::tracks::share_of(pay, track)),
                )
            });
            return Ok(shares.collect());
        }
        if metric.counts_anchors() {
            let number = self.count_anchors(metric, epochs)?;
            return Ok([(metric.name().into(), count(number))].into());
        }

        let mut values = BTreeMap::new();
        for (node, view) in self.seen.nodes.iter().enumerate() {
            if is_selected(view, metric.scope(), subject)
                && let Some(value) = self.value(assertion, metric, node, epochs.clone())?
            {
                values.insert(self.name(node), value);
            }
        }
        if values.is_empty() { Err(Gap::Nobody) } else { Ok(values) }
    }

    fn count_anchors(&self, metric: WorkMetric, epochs: RangeInclusive<u64>) -> Result<usize, Gap> {
        let anchors = self.history.anchors.as_ref().ok_or(Gap::ChainUnread)?;
        let (mut anchored, mut twice, mut payers) = (0, 0, BTreeSet::new());
        for epoch in epochs.map(Epoch::new) {
            // An anchor is paid for before it is final.
            let paid: Vec<_> =
                anchors.iter().filter(|anchor| anchor.payload.covers(epoch)).collect();
            anchored += usize::from(paid.iter().any(|anchor| anchor.finality == Finality::Final));
            twice += usize::from(paid.len() > 1);
            payers.extend(paid.into_iter().map(|anchor| &anchor.publisher));
        }

        Ok(match metric {
            WorkMetric::Payers => payers.len(),
            WorkMetric::AnchoredTwice => twice,
            _ => anchored,
        })
    }

    /// Returns a node's value, or `None` if it took part in none of the epochs.
    fn value(
        &self,
        assertion: &Assertion,
        metric: WorkMetric,
        node: NodeIndex,
        epochs: RangeInclusive<u64>,
    ) -> Result<Option<f64>, Gap> {
        let is_wanted = |code: &String| assertion.code.is_none_or(|wanted| wanted == code);
        let samples = || epochs.clone().filter_map(|epoch| self.history.sample(node, epoch));
        let mean_of = |value: fn(&Self, NodeIndex, u64) -> Result<Option<f64>, Gap>| {
            let values = epochs.clone().map(|epoch| value(self, node, epoch));
            let (excused, rest): (Vec<_>, Vec<_>) =
                values.partition(|value| matches!(value, Err(Gap::Excused(_))));
            match mean(rest.into_iter().collect::<Result<Vec<_>, Gap>>()?.into_iter().flatten()) {
                // With only excused epochs, the node took part but its value is unknown.
                None => excused.into_iter().next().unwrap_or(Ok(None)),
                known => Ok(known),
            }
        };

        match metric {
            WorkMetric::Score => mean_of(Self::score),
            WorkMetric::Answered => mean_of(Self::answered),
            WorkMetric::Scored => mean_of(Self::scored),
            WorkMetric::Problems => {
                epochs.clone().try_for_each(|epoch| self.sample(node, epoch).map(drop))?;
                let view = &self.seen.nodes[node];
                let problems = if assertion.code.is_some() { &view.problems } else { &self.listed };
                let problems = problems.iter().filter(|problem| problem.node == view.record.name);
                let wanted = problems.filter(|problem| is_wanted(&problem.cause));
                let all = wanted.flat_map(|problem| &problem.epochs);
                let number = all.filter(|epoch| epochs.contains(epoch)).count();
                Ok((number > 0 || samples().next().is_some()).then(|| count(number)))
            }
            WorkMetric::Notices => {
                let polled = || samples().filter_map(|sample| sample.notices.as_ref());
                let number = polled().flatten().filter(|code| is_wanted(code)).count();
                Ok(polled().next().map(|_| count(number)))
            }
            WorkMetric::RoundTrip if samples().next().is_some() => {
                let mut all: Vec<f64> =
                    samples().flat_map(|sample| &sample.round_trips_ms).copied().collect();
                all.sort_by(f64::total_cmp);
                let median = all.get(all.len() / 2).copied();
                median.map(Some).ok_or_else(|| Gap::NoPing(self.name(node)))
            }
            _ => Ok(None),
        }
    }

    fn sample(&self, node: NodeIndex, epoch: u64) -> Result<Option<&Sample>, Gap> {
        match self.history.sample(node, epoch) {
            Some(sample) if sample.is_lost => Err(Gap::Lost { node: self.name(node), epoch }),
            sample => Ok(sample),
        }
    }

    /// Returns the rounds that list a miner, or `None` if there were rounds and none does.
    fn rounds_of(&self, miner: NodeIndex, epoch: u64) -> Result<Option<Vec<&Round>>, Gap> {
        self.scorers.iter().try_for_each(|node| self.sample(*node, epoch).map(drop))?;

        let rounds = self.rounds(epoch).map(|(_, round)| round);
        let (own, others): (Vec<_>, Vec<_>) =
            rounds.partition(|round| round.miners.contains_key(&miner));
        Ok((!own.is_empty() || others.is_empty()).then_some(own))
    }

    /// Returns a miner's mean score in the rounds of one epoch.
    pub(crate) fn score(&self, miner: NodeIndex, epoch: u64) -> Result<Option<f64>, Gap> {
        let Some(rounds) = self.rounds_of(miner, epoch)? else { return Ok(None) };
        let is_excused = |round: &&Round| {
            let has_score = round.is_scored() && round.miners[&miner].score.is_some();
            !has_score && self.has_excused_track(round, epoch)
        };
        if !rounds.is_empty() && rounds.iter().all(is_excused) {
            return Err(Gap::Excused(epoch));
        }

        let scores = rounds.iter().filter(|round| round.is_scored()).filter_map(|round| {
            let answers = round.miners[&miner];
            answers.score.or((answers.count == 0).then_some(0.0))
        });
        mean(scores).map(Some).ok_or_else(|| Gap::NotScored { miner: self.name(miner), epoch })
    }

    fn answered(&self, miner: NodeIndex, epoch: u64) -> Result<Option<f64>, Gap> {
        let Some(rounds) = self.rounds_of(miner, epoch)? else { return Ok(None) };

        let sent = rounds.iter().filter(|round| round.tasks > 0);
        let shares =
            sent.map(|round| f64::from(round.miners[&miner].count) / f64::from(round.tasks));
        mean(shares).map(Some).ok_or(Gap::NoTasks(epoch))
    }

    fn scored(&self, validator: NodeIndex, epoch: u64) -> Result<Option<f64>, Gap> {
        let round = self.sample(validator, epoch)?.and_then(|sample| sample.round.as_ref());
        let is_away = self.excuses.has(validator, epoch, Effect::Away);
        if round.is_none() && !is_away && self.rounds(epoch).next().is_none() {
            return Err(Gap::NoRounds(epoch));
        }

        let miners = round.iter().filter(|round| round.is_scored()).flat_map(|round| &round.miners);
        let share = mean(miners.map(|(_, answers)| f64::from(answers.count > 0)));
        Ok(Some(share.unwrap_or(0.0)))
    }
}

#[cfg(test)]
pub(crate) mod tests;
