//! Invariant 1: no miner decides another's score, or keeps it from being scored
//! (`docs/spec/scorer-failures.md`).

use ganglion_subnet::queue::Isolation;

use super::{Check, require};
use crate::scoring::history::History;
use crate::scoring::plan::{Incident, Plan, TASKS};
use crate::scoring::scorer::{BACK_OFF_MS, PATIENCE_MS, Profile};
use crate::scoring::strategy::{Answer, Miner};

/// The failures that a culprit costs a shared scorer: in joint calls, in its turn, and in a new process.
const FAILURES_PER_CULPRIT: u64 = 3;
/// The failures in a row after which rounds are excused.
const EXCUSED_FAILURES: u64 = 4;

struct Validator<'a> {
    plan: &'a Plan,
    history: &'a History,
    scorer: &'a Profile,
    at: usize,
}

pub(super) fn check(plan: &Plan, history: &History, at: usize) -> Check {
    let validator = Validator { plan, history, scorer: &plan.scorers[at], at };
    validator.check_bars()?;
    validator.check_excuses()?;
    for (miner, _) in plan.miners.iter().enumerate().filter(|(_, miner)| miner.is_honest()) {
        // A scorer that fails by itself can get an honest miner suspended.
        if !validator.bars().any(|(_, barred)| barred == miner) {
            validator.check_lowered_scores(miner)?;
            validator.check_lost_rounds(miner)?;
        }
    }
    Ok(())
}

impl Validator<'_> {
    fn is_forking(&self) -> bool {
        self.scorer.isolation == Isolation::Forking
    }

    /// The epoch and the miner of each suspension.
    fn bars(&self) -> impl Iterator<Item = (u64, usize)> {
        let own = self.history.bars.iter().filter(|(validator, ..)| *validator == self.at);
        own.map(|&(_, epoch, miner)| (epoch, miner))
    }

    fn check_bars(&self) -> Check {
        self.bars().try_for_each(|(epoch, miner)| {
            let is_guilty = self.plan.miners[miner].attack().is_some_and(|it| {
                // An answer that poisons the process crashes it on the miner's own next valid one.
                it.from <= epoch
                    && matches!(it.answer, Answer::Crashes | Answer::Hangs | Answer::Poisons)
            });
            let is_defective = self.scorer.defect.as_ref().is_some_and(|defect| {
                (defect.epochs.start..defect.epochs.end + self.failure_epochs()).contains(&epoch)
            });
            require(!self.is_forking() && (is_guilty || is_defective), || {
                format!("suspends the harmless miner {miner} in epoch {epoch}")
            })
        })
    }

    /// A scorer that keeps failing loses its excuse, unless the node's restart makes it forget that.
    fn check_excuses(&self) -> Check {
        let starts = 1 + self.restarts().count() as u64;
        let allowed = starts * EXCUSED_FAILURES * (2 * self.failure_epochs() + 1);
        let rounds: Vec<_> = (1..=self.plan.epochs).map(|epoch| (self.at, epoch)).collect();
        rounds.split(|round| self.history.rounds.contains_key(round)).try_for_each(|gap| {
            let excused = gap.iter().filter(|round| self.history.excused.contains(round)).count();
            require(excused as u64 <= allowed, || {
                format!("is excused for {excused} rounds in a row; the bound is {allowed}")
            })
        })
    }

    /// No rival lowers an honest miner's score. In a shared scorer, each that does damage can do so
    /// once, and once more after each restart of the node.
    fn check_lowered_scores(&self, miner: usize) -> Check {
        let Answer::Valid(percent) = self.plan.miners[miner].usual else { return Ok(()) };
        let is_lowered = |epoch: &u64| {
            let score = self.history.score(self.at, *epoch, miner);
            let earned = (score.mean * TASKS as f64 * 100.0 / f64::from(percent)).round() as usize;
            // Nobody earns on the hard task.
            score.is_present && earned + 1 < TASKS - score.unmeasured
        };
        let epochs: Vec<u64> = self.sound_epochs(miner).filter(is_lowered).collect();
        let attacks = self.attackers().filter_map(Miner::attack);
        let damagers = attacks.filter(|it| it.answer.is_damaging() && !self.is_forking()).count();
        let allowed = damagers * (1 + self.restarts().count());
        require(epochs.len() <= allowed, || {
            format!(
                "lowers the score of miner {miner} in epochs {epochs:?}; the bound is {allowed}"
            )
        })
    }

    /// With forks, an honest miner is scored in 95 % of the rounds. In a shared scorer, each hostile
    /// hotkey costs a few failures, and their returns at most a quarter of the rounds. A newcomer also
    /// waits during the pauses that those cause.
    fn check_lost_rounds(&self, miner: usize) -> Check {
        let epochs: Vec<u64> = self.sound_epochs(miner).collect();
        let is_lost = |epoch: &&u64| {
            self.history.score(self.at, **epoch, miner).tasks == 0
                && !self.history.unsolvable.contains(&(self.at, **epoch))
        };
        let lost: Vec<_> = epochs.iter().filter(is_lost).collect();

        let attackers = self.attackers().count() as u64;
        let is_trusted = self.plan.miners[miner].joins == 0
            && self.scorer.defect.is_none()
            && self.attackers().filter_map(Miner::attack).all(|it| it.from > self.loading_epochs())
            && !self.attackers().filter_map(Miner::attack).any(|it| it.answer.is_damaging());
        let failures = attackers * FAILURES_PER_CULPRIT * self.failure_epochs();
        let allowed = match (self.is_forking(), attackers) {
            (true, _) => epochs.len() as u64 / 20,
            (false, 0) if self.scorer.defect.is_none() => 0,
            (false, _) if is_trusted => failures + epochs.len() as u64 / 4,
            (false, _) => 5 * (failures + self.failure_epochs()),
        };
        require(lost.len() as u64 <= allowed, || {
            format!("does not score miner {miner} in epochs {lost:?}; the bound is {allowed}")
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

    /// The rounds that one crash or stall may cost.
    fn failure_epochs(&self) -> u64 {
        let Profile { load_ms, lazy_ms, .. } = *self.scorer;
        let epoch_ms = self.plan.manifest.epoch_ms;
        let mut attacks = self.attackers().filter_map(Miner::attack);
        let may_hang =
            self.scorer.defect.is_some() || attacks.any(|it| it.answer != Answer::Crashes);
        // A call in a new process gets time to load, and one of a slowly loading scorer to finish.
        let waits = 1 + u64::from(load_ms > epoch_ms);
        let stall_ms = if may_hang { self.plan.scoring_ms() + waits * PATIENCE_MS } else { 0 };
        (load_ms + lazy_ms + BACK_OFF_MS + stall_ms).div_ceil(epoch_ms)
    }

    /// The rounds that pass while a node's scorer starts.
    fn loading_epochs(&self) -> u64 {
        (self.scorer.load_ms + self.scorer.lazy_ms).div_ceil(self.plan.manifest.epoch_ms) + 2
    }

    /// The epochs in which only a rival can keep this validator from scoring a miner.
    fn sound_epochs(&self, miner: usize) -> impl Iterator<Item = u64> {
        let loading = self.loading_epochs();
        let starts = self.restarts().chain([0]).map(|epoch| epoch..epoch + loading);
        let defect = self.scorer.defect.iter().map(|defect| &defect.epochs);
        let defect = defect.map(|it| it.start..it.end + loading + self.failure_epochs());
        let excused: Vec<_> = starts.chain(defect).collect();
        (self.plan.miners[miner].joins + 2..=self.plan.epochs).filter(move |epoch| {
            !self.history.disturbed.contains(epoch)
                && !excused.iter().any(|epochs| epochs.contains(epoch))
        })
    }
}
