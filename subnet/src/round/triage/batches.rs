//! Takes each batch through its last three steps.
//!
//! 1. It *closes* when it has no calls left, or at its deadline. The host then gets its result.
//! 2. It is *reviewed* after its deadline, once its calls have ended. Errors or a lack of time can
//!    start a search here. A crash or a stall does not wait for this: see `replies`.
//! 3. It is *released* when no search can need its answers. The host then drops them.
//!
//! A round that ends in errors for every clean miner causes a restart and a search: at once, then
//! after 1, 2 and every 4 epochs. If anybody has earned in that round, the tasks from the one
//! before the errors do not count. A score of 0 with a reason that starts with `the scorer raised`,
//! as the SDK gives after an exception, counts as an error for this purpose.

use ganglion_types::inject;

use super::plan::{Health, Plan, Stage};
use super::search::Search;
use super::{Action, Clock, Triage};
use crate::round::backoff::Backoff;

impl Triage {
    /// Closes one batch, if any is due.
    pub(super) fn close_batch(&mut self, clock: Clock) -> Option<Action> {
        let id = self.plans.values().find(|plan| self.is_due_to_close(plan, clock))?.id;
        let plan = self.plans.get_mut(&id)?;
        let result = plan.close(&mut self.records, clock);
        if plan.batch.is_own {
            self.renew_canary(id);
            self.end_round(id, clock);
        }

        inject!(Bug::CrashForgotten, {
            self.records = super::Records::default();
            self.search = None;
        });
        Some(Action::Close(id, result))
    }

    fn is_due_to_close(&self, plan: &Plan, clock: Clock) -> bool {
        if plan.stage != Stage::Open {
            return false;
        }

        let is_finished = plan.peek_call(&self.records, clock).is_none()
            && !self.is_in_use(plan)
            && !self.awaits_check(plan, clock);
        is_finished || clock.now >= plan.batch.deadline
    }

    /// Returns whether a call of this batch is in flight, or started the current search.
    fn is_in_use(&self, plan: &Plan) -> bool {
        self.in_flight.values().any(|sent| sent.call.batch == plan.id)
            || self.search.as_ref().is_some_and(|search| search.started_in(plan))
    }

    /// Notes how the validator's own batch ended, and prepares the process for the next one.
    fn end_round(&mut self, id: u64, clock: Clock) {
        let Some(plan) = self.plans.get(&id) else { return };
        self.last_round_counted = !plan.is_lost;
        if !plan.is_lost && !plan.all_end_in_errors() {
            // The scorer works, so its next failure is a new one.
            self.unexplained_since = None;
            self.restart_backoff = Backoff::default();
        }

        let next_round_needs_new_process = self.process.has_quarantined_miner
            || self.records.quarantined_goes_first
            || self.records.restarts_every_round(clock.epoch);
        if next_round_needs_new_process {
            self.process.needs_restart = !self.process.is_unused();
            // A restart before `weigh` would lose what the scorer has kept for it.
            self.reserved_until = plan.batch.judges_later.then(|| plan.weights_due_at());
        }
    }

    /// Releases one batch, if any is no longer needed. Each is reviewed first, unless a search is
    /// under way already, or damage explains its failure.
    pub(super) fn release_batch(&mut self, clock: Clock) -> Option<Action> {
        loop {
            let id = self.plans.values().find(|plan| self.is_idle(plan, clock))?.id;
            let plan = self.plans.get_mut(&id)?;
            if plan.stage == Stage::Reviewed {
                plan.promote_starved_miners(&mut self.records);
                self.plans.remove(&id);
                return Some(Action::Release(id));
            }

            // If the review starts a search, the batch is in use again, and the loop passes it over.
            plan.stage = Stage::Reviewed;
            if self.search.is_none() && plan.health != Health::Damaged {
                self.review(id, clock);
            }
        }
    }

    /// Returns whether a batch is over, and neither a call nor a search can need its answers.
    fn is_idle(&self, plan: &Plan, clock: Clock) -> bool {
        if plan.stage == Stage::Open || clock.now < plan.batch.deadline || self.is_in_use(plan) {
            return false;
        }

        if self.awaits_check(plan, clock) {
            return false;
        }

        // A call of another batch may yet fail because of an answer in this one.
        let mut sent_times = self.in_flight.values().map(|sent| sent.sent_at);
        let has_nearby_call = sent_times.any(|at| at.abs_diff(plan.opened.now) <= clock.scoring_ms);
        let may_be_replayed = self.search.as_ref().is_some_and(|search| search.may_replay(plan));
        !has_nearby_call && !may_be_replayed
    }

    /// Starts a search if a batch had suspicious errors, or ran out of time.
    fn review(&mut self, id: u64, clock: Clock) {
        let Some(plan) = self.plans.get(&id) else { return };
        if let Some(search) = Search::after_errors(plan, &self.records, clock)
            && (!search.is_severe || self.restart_backoff.allows(clock.epoch))
        {
            inject!(Bug::ErrorsNeverRestart, return);
            let weights_due_at = plan.weights_due_at();
            self.reserved_until = (weights_due_at > clock.now).then_some(weights_due_at);
            self.process.needs_restart = true;
            self.search = Some(search);
            return;
        }

        if plan.is_lost || !self.records.is_in_search_cooldown(clock.epoch) {
            self.search = Search::after_overrun(plan, &self.records, clock);
        }
    }
}
