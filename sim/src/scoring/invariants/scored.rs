//! Invariant 1: no miner keeps the others from being scored (`docs/spec/scorer-failures.md`).

use std::ops::Range;

use super::{Check, require};
use crate::scoring::history::History;
use crate::scoring::plan::{Incident, Plan, TASKS, Twist};
use crate::scoring::scorer::{BACK_OFF_MS, PATIENCE_MS};
use crate::scoring::strategy::{Answer, Miner};

/// The rounds with a score that make a record clean after a suspension.
const CLEAN_ROUNDS: usize = 32;

struct Validator<'a> {
    plan: &'a Plan,
    history: &'a History,
    at: usize,
}

pub(super) fn check(plan: &Plan, history: &History, at: usize) -> Check {
    let validator = Validator { plan, history, at };
    validator.check_bars()?;
    validator.check_excuses()?;
    for (miner, _) in plan.miners.iter().enumerate().filter(|(_, miner)| miner.is_honest()) {
        if history.bars.iter().any(|(validator, _, barred)| (*validator, *barred) == (at, miner)) {
            validator.check_return(miner)?;
            continue;
        }
        validator.check_false_zeros(miner)?;
        let mut clean_from = Some(0);
        if let Some(since) = validator.new_since(miner) {
            validator.check_newcomer(miner, since)?;
            clean_from = validator.credited(miner).nth(CLEAN_ROUNDS - 1).map(|epoch| epoch + 1);
        }
        if let Some(from) = clean_from {
            validator.check_equal_turns(miner, from)?;
            validator.check_lost_rounds(miner, from)?;
        }
    }
    Ok(())
}

impl Validator<'_> {
    fn check_bars(&self) -> Check {
        let mut bars = self.history.bars.iter().filter(|(validator, ..)| *validator == self.at);
        bars.try_for_each(|&(_, epoch, miner)| {
            let is_guilty = self.plan.miners[miner].attack().is_some_and(|it| {
                it.from <= epoch && it.answer != Answer::Padded && !it.answer.is_damaging()
            });
            // Its answer does fail alone then, while the cheap one passes.
            let is_judge_down = self.outage().is_some_and(|outage| {
                (outage.start..outage.end + self.search_epochs()).contains(&epoch)
            });
            require(is_guilty || is_judge_down, || {
                format!("suspends the harmless miner {miner} in epoch {epoch}")
            })
        })
    }

    /// The epochs in which only a cheap answer can be scored.
    fn outage(&self) -> Option<&Range<u64>> {
        let defect = self.plan.scorers[self.at].defect.as_ref();
        if self.plan.twist == Twist::Outage { defect.map(|defect| &defect.epochs) } else { None }
    }

    /// A suspension that an outage causes outlasts it by at most twice its length, and the last
    /// search and pause.
    fn check_return(&self, miner: usize) -> Check {
        let Some(outage) = self.outage() else { return Ok(()) };
        let from = outage.end + 2 * (outage.end - outage.start) + 4 * self.search_epochs() + 3;
        self.check_newcomer(miner, from)
    }

    /// Between two scored rounds, a scorer is excused for one search besides those of attackers.
    fn check_excuses(&self) -> Check {
        let allowed = (1 + self.attackers().count() + self.restarts().count()) as u64;
        let allowed = allowed * (self.search_epochs() + 1);
        let rounds: Vec<_> = (1..=self.plan.epochs).map(|epoch| (self.at, epoch)).collect();
        rounds.split(|round| self.history.rounds.contains_key(round)).try_for_each(|gap| {
            let excused = gap.iter().filter(|round| self.history.excused.contains(round)).count();
            require(excused as u64 <= allowed, || {
                format!("is excused for {excused} rounds in a row; the bound is {allowed}")
            })
        })
    }

    /// No rival is scored on more tasks than an honest miner with a clean record, unless it gets a
    /// round of its own, which says nothing about the others.
    fn check_equal_turns(&self, miner: usize, from: u64) -> Check {
        self.sound_epochs().filter(|epoch| *epoch >= from).try_for_each(|epoch| {
            let score = |miner| self.history.score(self.at, epoch, miner);
            if self.plan.twist == Twist::Damage && score(miner).unmeasured == TASKS {
                return Ok(());
            }
            let is_ahead = |rival: &usize| {
                score(*rival).mean > 0.0 && score(*rival).tasks > score(miner).tasks
            };
            let Some(rival) = (0..self.plan.miners.len()).find(is_ahead) else { return Ok(()) };
            Err(format!("scores miner {rival} on more tasks than miner {miner} in epoch {epoch}"))
        })
    }

    /// Damage gives an honest miner's valid answers 0 in at most one round that counts for each
    /// attacker, and once more after each restart of the node.
    fn check_false_zeros(&self, miner: usize) -> Check {
        let Answer::Valid(percent) = self.plan.miners[miner].usual else { return Ok(()) };
        let has_false_zero = |epoch: &u64| {
            let score = self.history.score(self.at, *epoch, miner);
            let earned = (score.mean * TASKS as f64 * 100.0 / f64::from(percent)).round() as usize;
            // Nobody earns on the hard task.
            earned + 1 < score.tasks
        };
        let epochs: Vec<u64> = (1..=self.plan.epochs).filter(has_false_zero).collect();
        let allowed = self.attackers().count() + self.restarts().count();
        require(epochs.len() <= allowed, || {
            format!("gives miner {miner} false zeros in epochs {epochs:?}; the bound is {allowed}")
        })
    }

    /// Each hotkey with a clean record costs one search. All others together take at most a quarter
    /// of the rounds.
    fn check_lost_rounds(&self, miner: usize, from: u64) -> Check {
        let is_lost = |epoch: &u64| self.history.score(self.at, *epoch, miner).tasks == 0;
        let epochs: Vec<u64> = self.sound_epochs().filter(|epoch| *epoch >= from).collect();
        let gaps = epochs.split(|epoch| !is_lost(epoch));
        let longest = gaps.max_by_key(|gap| gap.len()).unwrap_or_default();
        let allowed = self.searches() * self.search_epochs();
        require(longest.len() as u64 <= allowed, || {
            format!("does not score miner {miner} in epochs {longest:?}; the bound is {allowed}")
        })?;

        let lost = epochs.iter().copied().filter(is_lost).count() as u64;
        let allowed = allowed + self.plan.epochs / 4;
        require(lost <= allowed, || {
            format!("does not score miner {miner} in {lost} rounds; the bound is {allowed}")
        })
    }

    /// The epoch from which a miner is a newcomer. A founder is one only if the scorer failed
    /// from its start, and it earned no record before the first suspension.
    fn new_since(&self, miner: usize) -> Option<u64> {
        let joins = self.plan.miners[miner].joins;
        if joins > 0 {
            return Some(joins);
        }
        let defect = self.plan.scorers[self.at].defect.as_ref()?;
        let first_bar = self.first_bar()?;
        let has_record = self.credited(miner).next().is_some_and(|epoch| epoch <= first_bar);
        (defect.epochs.start == 0 && !has_record).then_some(defect.epochs.end)
    }

    /// The rounds that add to a miner's record: it scored, and no failure cut its scoring short.
    fn credited(&self, miner: usize) -> impl Iterator<Item = u64> {
        (1..=self.plan.epochs).filter(move |epoch| {
            let score = self.history.score(self.at, *epoch, miner);
            let has_failed = self.history.failed.contains(&(self.at, *epoch));
            score.mean > 0.0 && (score.tasks == TASKS || !has_failed)
        })
    }

    fn first_bar(&self) -> Option<u64> {
        let bars = self.history.bars.iter().filter(|(validator, ..)| *validator == self.at);
        bars.map(|(_, epoch, _)| *epoch).min()
    }

    /// A newcomer waits for a search and a pause for each hostile hotkey ahead of it.
    fn check_newcomer(&self, miner: usize, joins: u64) -> Check {
        let ahead = self.attackers().filter(|attacker| attacker.joins <= joins).count() as u64;
        let search = self.search_epochs();
        let allowed = 2 + self.searches() * search + ahead * (4 * search + 1);
        let is_scored = |epoch: &u64| self.history.score(self.at, *epoch, miner).tasks > 0;
        let first = (joins..=self.plan.epochs).find(is_scored).unwrap_or(u64::MAX);
        let waited = self.sound_epochs().filter(|epoch| (joins + 1..first).contains(epoch)).count();
        require(waited as u64 <= allowed, || {
            format!("lets the newcomer {miner} wait for {waited} rounds; the bound is {allowed}")
        })
    }

    fn attackers(&self) -> impl Iterator<Item = &Miner> {
        self.plan.miners.iter().filter(|miner| miner.attack().is_some())
    }

    fn restarts(&self) -> impl Iterator<Item = u64> {
        self.plan.incidents.iter().filter_map(|(epoch, (at, incident))| {
            (*at == self.at && matches!(incident, Incident::Restart { .. })).then_some(*epoch)
        })
    }

    /// One for each attacker that can have earned a clean record before the first suspension, one
    /// for all the others, and one for each restart, which loses the answers under suspicion.
    fn searches(&self) -> u64 {
        let alert = self.first_bar().unwrap_or(u64::MAX);
        let is_clean = |miner: usize| {
            let has_earned = |epoch| self.history.score(self.at, epoch, miner).mean > 0.0;
            self.plan.miners[miner].joins == 0 || (1..=alert.min(self.plan.epochs)).any(has_earned)
        };
        let attackers =
            (0..self.plan.miners.len()).filter(|at| self.plan.miners[*at].attack().is_some());
        let (clean, fresh): (Vec<_>, Vec<_>) = attackers.partition(|miner| is_clean(*miner));
        // A miner's errors are checked in a new process.
        let mut strategies = self.plan.miners.iter().filter_map(|miner| miner.strategy);
        let raisers = usize::from(strategies.any(|it| it.answer == Answer::Raises));
        match clean.len() + fresh.len().min(1) + raisers {
            0 => 0,
            culprits => (culprits + self.restarts().count()) as u64,
        }
    }

    /// The rounds that one search may cost.
    fn search_epochs(&self) -> u64 {
        let scorer = &self.plan.scorers[self.at];
        let scoring_ms = self.plan.scoring_ms();
        let mut answers = self.attackers().filter_map(Miner::attack).map(|attack| attack.answer);
        let may_hang = scorer.defect.is_some() || answers.any(|answer| answer != Answer::Crashes);
        let failure_ms = scorer.load_ms
            + 3 * scorer.lazy_ms
            + BACK_OFF_MS
            + if may_hang { scoring_ms } else { 0 };
        let is_patient = may_hang && scorer.load_ms > self.plan.manifest.epoch_ms;
        let patience_ms = if is_patient { scorer.load_ms.min(PATIENCE_MS) } else { 0 };
        // A scorer that has failed by itself must show up to four more failures before a
        // suspension.
        let failures = 5 + u64::from(scorer.slots > 1) + 4 * u64::from(scorer.defect.is_some());
        (failures * failure_ms + patience_ms + scoring_ms).div_ceil(self.plan.manifest.epoch_ms)
    }

    /// The epochs in which only a miner can keep this validator from scoring.
    fn sound_epochs(&self) -> impl Iterator<Item = u64> {
        let scorer = &self.plan.scorers[self.at];
        // The time of a first call is known after two searches.
        let measuring_ms =
            if scorer.lazy_ms > 0 { 2 * PATIENCE_MS + 4 * scorer.load_ms } else { 0 };
        let loading = (scorer.load_ms + measuring_ms).div_ceil(self.plan.manifest.epoch_ms) + 2;
        let starts = self.restarts().chain([0]).map(|epoch| epoch..epoch + loading);
        let defect = scorer.defect.iter().map(|defect| &defect.epochs);
        let defect = defect.map(|epochs| epochs.start..epochs.end + 2 * loading);
        let excused: Vec<_> = starts.chain(defect).collect();
        (1..=self.plan.epochs).filter(move |epoch| {
            !self.history.disturbed.contains(epoch)
                && !excused.iter().any(|epochs| epochs.contains(epoch))
        })
    }
}
