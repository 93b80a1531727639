//! Handles the end of a call: records its results, reacts to a crash or a stall, and moves the
//! search on.

use super::dispatch::{Purpose, SentCall};
use super::fraction::Fraction;
use super::plan::{AnswerResult, Group, PlannedCall, Trouble};
use super::process::Process;
use super::search::{Context, Ending, Search, Trigger};
use super::{Action, Clock, Fault, Outcome, Triage};

/// A process's first call that earns is taken to include the load of a model if it lasts this share
/// of the scoring time. Its duration is then ignored, so that its miners do not look slow.
const LOADING_CALL_SHARE: Fraction = Fraction::new(1, 8);
/// After a fruitless search of a scorer that was not down, optional searches wait this many times
/// its length. A scorer that is just slow then spends little of its time on replays.
const SEARCH_COOLDOWN_FACTOR: u64 = 16;

/// A call that has ended.
pub(super) struct EndedCall {
    pub(super) call: PlannedCall,
    pub(super) purpose: Purpose,
    pub(super) outcome: Outcome,
    /// The best result among its answers, or `None` if the scorer went down.
    pub(super) best_result: Option<AnswerResult>,
    pub(super) took_ms: u64,
    /// Whether the process had handled only one miner's answers, so that no rival is to blame.
    pub(super) had_own_process: bool,
}

impl EndedCall {
    pub(super) const fn is_down(&self) -> bool {
        self.best_result.is_none()
    }

    /// Returns whether the whole call returned an error.
    pub(super) fn is_error(&self) -> bool {
        self.outcome == Outcome::Refused
    }

    pub(super) fn has_earned(&self) -> bool {
        self.best_result == Some(AnswerResult::Earned)
    }
}

impl Triage {
    /// Takes the outcome of a call. Returns whether the host should keep its scores or its error.
    pub fn finish(&mut self, clock: Clock, call: u64, outcome: Outcome) -> bool {
        if self.zero_check.has_sent(call) {
            self.finish_check(&outcome, clock);
            return false;
        }

        // The call is unknown if another one has taken the scorer down meanwhile.
        let Some(SentCall { call, purpose, sent_at }) = self.in_flight.remove(&call) else {
            return false;
        };
        let Some(plan) = self.plans.get_mut(&call.batch) else { return false };
        if outcome == Outcome::Unsent {
            plan.rebuild_queue(&self.records);
            return false;
        }
        self.last_reply_at = Some(clock.now);

        let results = plan.classify(&call, &outcome);
        let is_kept = match (&outcome, purpose) {
            // The replay may have met a damaged process, so its error must not cost the miner.
            (Outcome::Refused, Purpose::Replay) => false,
            (Outcome::Refused, Purpose::Batch) => plan.record_error(&call),
            // A replay's score counts too, if the batch is open and the answer has none yet.
            _ => plan.record_results(&call, &results),
        };

        let reply = EndedCall {
            call,
            purpose,
            outcome,
            best_result: results.into_iter().min(),
            took_ms: clock.now.saturating_sub(sent_at),
            had_own_process: self.process.has_one_miner(),
        };
        self.learn_from(reply, clock);
        is_kept
    }

    fn learn_from(&mut self, reply: EndedCall, clock: Clock) {
        self.process.longest_call_ms = self.process.longest_call_ms.max(reply.took_ms);
        if reply.has_earned() && !self.process.is_warm {
            self.process.is_warm = true;
            self.records.warm_up.measure(self.process.longest_call_ms);
            if reply.took_ms >= LOADING_CALL_SHARE.of(clock.scoring_ms) {
                // If this was a replay, the search has not moved on, and so asks for it again.
                return;
            }
        }

        if reply.purpose == Purpose::Replay && self.search.is_some() {
            self.advance_search(&reply, clock);
        } else if !reply.is_down()
            && let Some(plan) = self.plans.get_mut(&reply.call.batch)
        {
            plan.note_duration(&reply, &mut self.records, clock.now);
        }

        if let Outcome::Down(fault) = reply.outcome {
            self.replace_process(&reply, fault, clock);
            self.investigate(reply, fault, clock);
        }
        self.end_search_if_over(clock);
    }

    fn advance_search(&mut self, reply: &EndedCall, clock: Clock) {
        let Some(search) = &mut self.search else { return };
        let Some(plan) = self.plans.get(&reply.call.batch) else { return };
        let mut context = Context {
            plan,
            plans: &self.plans,
            records: &mut self.records,
            actions: &mut self.queued_actions,
            clock,
        };
        search.advance(reply, &mut context);
    }

    /// Arranges for a working process after the scorer went down.
    fn replace_process(&mut self, reply: &EndedCall, fault: Fault, clock: Clock) {
        if fault == Fault::Crash {
            // The host's supervisor starts the next process by itself.
            self.process = Process::default();
            return;
        }

        // If a restart costs more than a round, an ordinary call first gets time to finish. The
        // process may then survive, so its history is kept.
        let is_ordinary = reply.purpose == Purpose::Batch && reply.call.group() == Group::Main;
        let is_patient = is_ordinary && clock.load_ms > clock.epoch_ms;
        self.queued_actions.push_back(Action::Restart { is_patient });
        if !is_patient {
            self.process = Process::default();
        } else if !self.process.is_warm {
            // The call may have been loading the model.
            self.records.warm_up.is_measuring = true;
        }
    }

    /// Gives up all calls in flight after the scorer went down, and makes sure that a search runs.
    fn investigate(&mut self, reply: EndedCall, fault: Fault, clock: Clock) {
        for plan in self.plans.values_mut() {
            plan.trouble = Trouble::ScorerDown;
            plan.rebuild_queue(&self.records);
        }
        let abandoned = std::mem::take(&mut self.in_flight);

        if let Some(search) = &mut self.search {
            if reply.purpose == Purpose::Replay {
                // The search provoked this failure, and has taken it into account.
                return;
            }
            if matches!(search.trigger, Trigger::Down(_)) {
                search.has_recurred = true;
                return;
            }
            // A search for errors or slow answers is less urgent, and is replaced.
        }

        // One call can end or block all that are in flight, so any of them may be the cause.
        let mut calls = vec![reply.call];
        calls.extend(abandoned.into_values().map(|sent| sent.call));
        self.search = Some(Search::after_down(calls, fault, &self.plans, &self.records, clock));
    }

    /// Applies the result of the search, if it has ended.
    fn end_search_if_over(&mut self, clock: Clock) {
        // A search can go on after its first culprit, whose suspension should renew the excuse at
        // once.
        if self.search.as_ref().is_some_and(|search| search.has_culprit) {
            self.unexplained_since = None;
        }
        let Some(search) = self.search.take_if(|search| search.ending().is_some()) else { return };

        if search.ending() == Some(Ending::Unexplained) {
            self.blame_scorer(&search, clock);
        }
        let expects_rounds_to_count = search.has_culprit || !search.is_severe;
        if !expects_rounds_to_count {
            self.unexplained_since.get_or_insert(clock.epoch);
        }

        // The last replay may have damaged the process. If nothing explains a lost round, the
        // backoff decides about further restarts instead.
        let may_be_damaged = expects_rounds_to_count && search.errors_in_a_row > 0;
        if may_be_damaged || self.process.has_quarantined_miner {
            self.process.needs_restart = true;
        }

        self.records.clear_suspects();
        for plan in self.plans.values_mut() {
            plan.rebuild_queue(&self.records);
        }
    }

    /// Adapts to a failure that no answer explains.
    fn blame_scorer(&mut self, search: &Search, clock: Clock) {
        match search.trigger {
            Trigger::Down(_) => {
                // If it fails round after round, the calls may be too large for its memory.
                if self.unexplained_since.is_some_and(|since| since < clock.epoch) {
                    self.records.unexplained.halve_calls(&search.failed_calls);
                }
                self.records.unexplained.count_failure(clock.epoch);
            }
            // The restart backoff spaces out these searches.
            Trigger::Errors if search.is_severe => {}
            Trigger::Errors | Trigger::Overrun => {
                if search.is_severe {
                    // Smaller calls are no remedy if they finish no task in time.
                    self.records.unexplained.lift_call_limits();
                }
                let epochs = search.epochs_taken(clock).saturating_mul(SEARCH_COOLDOWN_FACTOR);
                self.records.search_cooldown_until = clock.epoch.saturating_add(epochs);
            }
        }
    }
}
