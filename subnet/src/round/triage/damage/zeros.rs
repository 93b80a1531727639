//! Tells a damaged scorer from bad answers, when a batch ends in zeros for everybody.
//!
//! ```text
//! all zeros ─► replay an answer that earned ─ earns ─► the zeros count
//!                   │ gets 0 three times
//!                   ▼
//!    the batch counts for nobody ─► restart ─► replay the canary ─ gets 0 ─► later zeros count
//! ```
//!
//! The answer is one of the same batch if there is any, and otherwise the canary. The last step
//! keeps miners that stop earning from voiding round after round, and a healthy scorer that pays for
//! no answer twice from being restarted again.
//!
//! # Limits
//!
//! * Zeros that begin in the later half of a round count once, before the next round shows the
//!   damage. So do zeros for which the round has no time left to check.
//! * The check for zeros needs an answer that has earned since the node's start. If the very first
//!   answer does the damage and earns nothing, only a restart by hand ends it.
//! * A harmful answer that earns can become the canary. The scorer then looks like one that pays
//!   for no answer twice, and that rival's later zeros count.
//! * A healthy scorer looks damaged if it gives 0 to an answer that it paid for before: because it
//!   has seen that answer already, because the task is old, or by chance. It can then be restarted
//!   when all miners score 0 for half of a round. Once a new process has done the same, only rounds
//!   in which nobody earns are checked for 128 epochs.

use crate::round::scoring::Reply;
use crate::round::triage::dispatch::Purpose;
use crate::round::triage::plan::{Health, Plan, PlannedCall, Stage, Trouble};
use crate::round::triage::process::Process;
use crate::round::triage::{Action, Clock, Damage, Fault, Outcome, Triage};

/// A replay must get 0 this many times in a row to show damage. Fewer may be chance, because a scorer
/// may judge with some randomness, or depend on a remote service.
const ZEROS_IN_A_ROW: usize = 3;
/// After a restart, the canary must earn this often. Once is not enough: a healthy scorer may pay for
/// an answer only the first time that a process sees it.
const CONFIRMATIONS: usize = 2;
/// If the canary gets 0 in a new process too, a batch's own answers are not replayed for this many
/// epochs. Otherwise a scorer that pays for no answer twice would be restarted after every bad ending.
const DISTRUST_EPOCHS: u64 = 128;
/// A batch that is running out of time is checked once fewer than this many of its longest calls
/// would fit. Damage often makes calls slow too, and the check should end before the batch closes.
const RESERVED_CALLS: u64 = 2;

/// The state of these checks. None of it is stored, because a restart of the node ends the damage too.
#[derive(Debug, Default)]
pub(crate) struct ZeroCheck {
    canary: Canary,
    /// Before this epoch, only a batch in which nobody earned at all is checked.
    distrusts_replays_until: u64,
    /// The replay that is in flight. It is always the only call.
    in_flight: Option<SentCheck>,
}

/// The *canary* is one answer that has earned, with its task. The host keeps a copy of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Canary {
    #[default]
    None,
    Kept,
    /// The scorer was restarted for zeros, and the canary has since earned this often.
    Confirming {
        passes: usize,
    },
}

#[derive(Debug)]
struct SentCheck {
    id: u64,
    /// The batch that it checks, or `None` if it confirms that a restart has helped.
    batch: Option<u64>,
}

/// The answer with which a batch is checked.
#[derive(Debug)]
enum Sample {
    Canary,
    Answer(PlannedCall),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CheckResult {
    Earned,
    Zero,
    /// The answer got an error or no score. A healthy scorer that forgets old tasks does that too,
    /// and the search for errors, which a damaged batch would skip, can find a culprit.
    Inconclusive,
    Down,
}

impl CheckResult {
    fn of(outcome: &Outcome) -> Self {
        match outcome {
            Outcome::Scored(replies) => match replies.first() {
                Some(Reply::Score(0)) => Self::Zero,
                Some(Reply::Score(_)) => Self::Earned,
                _ => Self::Inconclusive,
            },
            Outcome::Down(_) => Self::Down,
            Outcome::Refused | Outcome::Unsent => Self::Inconclusive,
        }
    }
}

impl ZeroCheck {
    pub(crate) const fn is_in_flight(&self) -> bool {
        self.in_flight.is_some()
    }

    pub(crate) fn has_sent(&self, call: u64) -> bool {
        self.in_flight.as_ref().is_some_and(|sent| sent.id == call)
    }

    /// Whether it has yet to be seen that the last restart has helped.
    pub(crate) const fn is_confirming(&self) -> bool {
        matches!(self.canary, Canary::Confirming { .. })
    }
}

impl Triage {
    /// Has the host replace its canary with an answer of a round that has just closed.
    pub(crate) fn renew_canary(&mut self, id: u64) {
        let Some(plan) = self.plans.get(&id) else { return };
        // An answer after which nobody earned may be the harmful one.
        let is_sound = plan.has_earned_repeatedly() && !plan.all_end_in_zeros();
        match self.zero_check.canary {
            Canary::None => self.keep_canary(id),
            Canary::Kept if is_sound => self.keep_canary(id),
            Canary::Kept | Canary::Confirming { .. } => {}
        }
    }

    fn keep_canary(&mut self, id: u64) {
        let Some(plan) = self.plans.get(&id) else { return };
        if !plan.batch.judges_later
            && let Some(PlannedCall { batch, task, miners }) = plan.early_earning_answer()
            && let Some(miner) = miners.first()
        {
            self.zero_check.canary = Canary::Kept;
            self.queued_actions.push_back(Action::KeepCanary { batch, task, miner: miner.index });
        }
    }

    /// Returns whether a batch has to wait for a check before it goes on, closes or is reviewed.
    pub(in crate::round::triage) fn awaits_check(&self, plan: &Plan, clock: Clock) -> bool {
        let in_flight = self.zero_check.in_flight.as_ref();
        in_flight.is_some_and(|sent| sent.batch == Some(plan.id))
            || self.due_check(plan, clock).is_some()
    }

    /// Returns the answer with which a batch should be checked now, if any.
    fn due_check(&self, plan: &Plan, clock: Clock) -> Option<Sample> {
        if !self.can_check(plan, clock) {
            return None;
        }

        // A quarantined miner's call needs a new process, so the shared one is checked before it.
        let next_call = plan.peek_call(&self.records, clock);
        let is_finished = next_call.is_none_or(|call| call.group().is_quarantined());
        let left_ms = plan.batch.deadline.saturating_sub(clock.now);
        let longest_ms = plan.longest_call.as_ref().map_or(0, |longest| longest.took_ms);
        let is_due = is_finished || left_ms < longest_ms.saturating_mul(RESERVED_CALLS);
        if !is_due || !plan.all_end_in_zeros() {
            return None;
        }

        match plan.early_earning_answer() {
            None => (self.zero_check.canary == Canary::Kept).then_some(Sample::Canary),
            Some(_) if clock.epoch < self.zero_check.distrusts_replays_until => None,
            Some(answer) => Some(Sample::Answer(answer)),
        }
    }

    fn can_check(&self, plan: &Plan, clock: Clock) -> bool {
        let is_unsettled = matches!(plan.health, Health::Unchecked | Health::Failing { .. });
        // The limit matters if the scorer stays unready, and the check cannot be sent.
        let is_recent = plan.stage != Stage::Reviewed
            && clock.now < plan.batch.deadline.saturating_add(clock.scoring_ms);
        let is_same_process = plan.calls_sent() > 0
            && plan.trouble != Trouble::ScorerDown
            && !self.process.is_unused()
            && !self.process.needs_restart
            && !self.process.has_quarantined_miner;

        is_unsettled
            && is_recent
            && is_same_process
            && !plan.batch.judges_later
            && !self.zero_check.is_confirming()
            && !self.is_search_at_work()
    }

    /// Returns whether a search is at a point where other calls or a restart would spoil it.
    pub(super) fn is_search_at_work(&self) -> bool {
        self.search.as_ref().is_some_and(|search| search.blocks_batches())
            || self.in_flight.values().any(|sent| sent.purpose == Purpose::Replay)
    }

    /// Sends the check of a batch that awaits one, once all other calls have ended.
    pub(crate) fn send_check(&mut self, batch: u64, clock: Clock) -> Option<Action> {
        if !self.in_flight.is_empty() {
            return None;
        }
        let sample = self.due_check(self.plans.get(&batch)?, clock)?;
        Some(self.send_sample(&sample, Some(batch), clock))
    }

    /// Restarts the scorer after zeros, and then sends it the canary.
    pub(crate) fn send_confirmation(&mut self, clock: Clock) -> Option<Action> {
        if self.process.needs_restart || !self.in_flight.is_empty() {
            return self.restart_if_idle();
        }
        Some(self.send_sample(&Sample::Canary, None, clock))
    }

    fn send_sample(&mut self, sample: &Sample, batch: Option<u64>, clock: Clock) -> Action {
        let id = self.next_id();
        self.zero_check.in_flight = Some(SentCheck { id, batch });
        match sample {
            Sample::Answer(call) => Action::Call(self.start_call(id, call, clock.scoring_ms)),
            Sample::Canary => {
                self.process.has_handled_canary = true;
                Action::ScoreCanary { id, limit_ms: self.with_warm_up(clock.scoring_ms) }
            }
        }
    }

    /// Takes the outcome of the replay that is in flight.
    pub(crate) fn finish_check(&mut self, outcome: &Outcome, clock: Clock) {
        let Some(sent) = self.zero_check.in_flight.take() else { return };
        if *outcome == Outcome::Unsent {
            // Nothing has changed, so the same replay is sent again.
            return;
        }
        self.last_reply_at = Some(clock.now);

        let result = CheckResult::of(outcome);
        match sent.batch {
            Some(batch) => self.judge_batch(batch, result, clock),
            None => self.judge_restart(result, clock),
        }

        if let Outcome::Down(fault) = outcome {
            // A canary that takes the scorer down must not do so whenever nobody earns.
            self.zero_check.canary = Canary::None;
            self.process = Process::default();
            if *fault == Fault::Stall {
                self.queued_actions.push_back(Action::Restart { is_patient: false });
            }
        }
    }

    fn judge_batch(&mut self, id: u64, result: CheckResult, clock: Clock) {
        let Some(plan) = self.plans.get_mut(&id) else { return };
        let zeros = match plan.health {
            Health::Failing { zeros } => zeros.saturating_add(1),
            _ => 1,
        };

        match result {
            CheckResult::Earned | CheckResult::Inconclusive => plan.health = Health::Sound,
            CheckResult::Zero if zeros < ZEROS_IN_A_ROW => plan.health = Health::Failing { zeros },
            CheckResult::Zero => {
                plan.health = Health::Damaged;
                self.restart_for_zeros(id, clock);
            }
            // The process was not healthy either, and is replaced anyway.
            CheckResult::Down => plan.health = Health::Damaged,
        }
    }

    fn restart_for_zeros(&mut self, id: u64, clock: Clock) {
        // With marking, several batches share the process.
        for plan in self.plans.values_mut() {
            if plan.stage == Stage::Open && plan.calls_sent() > 0 {
                plan.health = Health::Damaged;
            }
        }
        if !self.restart_backoff.allows(clock.epoch) {
            return;
        }

        if self.zero_check.canary == Canary::None {
            self.keep_canary(id);
        }
        self.zero_check.canary = Canary::Confirming { passes: 0 };
        self.process.needs_restart = true;
        self.queued_actions.push_back(Action::Report(Damage::GivesZeros));
    }

    fn judge_restart(&mut self, result: CheckResult, clock: Clock) {
        let Canary::Confirming { passes } = self.zero_check.canary else { return };
        let passes = passes.saturating_add(1);

        self.zero_check.canary = match result {
            CheckResult::Earned if passes < CONFIRMATIONS => Canary::Confirming { passes },
            CheckResult::Earned | CheckResult::Inconclusive | CheckResult::Down => Canary::Kept,
            // The zeros are the scorer's real judgement, and count from now on.
            CheckResult::Zero => {
                // A canary that has just earned may be the harmful answer, and have done it again.
                self.process.needs_restart |= passes > 1;
                self.zero_check.distrusts_replays_until =
                    clock.epoch.saturating_add(DISTRUST_EPOCHS);
                Canary::None
            }
        };
    }
}
