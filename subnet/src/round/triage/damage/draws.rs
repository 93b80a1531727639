//! Restarts a scorer whose `make_task` fails after it has handled an answer.
//!
//! Only the validator's own tasks decide this. Other validators' tasks are drawn again for marking
//! while the scorer is busy with the round, where they can time out in a healthy process, and a
//! restart would cost that round. Damage that fails them also fails the next own tasks.
//!
//! A track that falls behind the others is asked for one more task, which nobody gets. It has
//! failed only if that fails too, or takes twice the miners' time. A draw that ends long after its
//! deadline shows a pause of the node, and restarts nothing. Restarts that do not help come after
//! 1, 2 and then every 4 epochs.

use crate::round::triage::process::Process;
use crate::round::triage::{Action, Clock, Damage, DrawOutcome, Triage};

impl Triage {
    /// Takes the outcome of making the validator's own tasks, once in each round.
    pub fn finish_draw(&mut self, clock: Clock, outcome: DrawOutcome) {
        if !self.is_damage_to_make_task(outcome) || !self.restart_backoff.allows(clock.epoch) {
            return;
        }

        if outcome == DrawOutcome::Crash {
            // The host's supervisor starts the next process by itself.
            self.process = Process::default();
        } else {
            self.process.needs_restart = true;
        }
        self.queued_actions.push_back(Action::Report(Damage::MakeTaskFails));
    }

    fn is_damage_to_make_task(&self, outcome: DrawOutcome) -> bool {
        let has_failed = match outcome {
            DrawOutcome::NoFailure => false,
            DrawOutcome::Error | DrawOutcome::Crash => true,
            // It may only have waited behind a slow `score` call.
            DrawOutcome::Stall { began_at } => {
                self.in_flight.is_empty()
                    && !self.zero_check.is_in_flight()
                    && self.last_reply_at.is_none_or(|at| at <= began_at)
            }
        };

        // A process without answers fails by itself, and a new one would do the same. A search
        // damages the process on purpose, and restarts it when it needs to.
        has_failed && !self.process.is_unused() && !self.is_search_at_work()
    }
}
