//! Notices a scorer that is down or damaged, and decides who is to blame (rules 8 to 10).

use ganglion_types::inject;

use super::accounts::MinerId;
use super::batch::OpenBatch;
use super::order::JointCalls;
use super::turn::{Turn, Who};
use super::{Action, Answer, Clock, Damage, DrawFailure, Fault, Isolation, Queue, Work, scale};
use crate::round::backoff::Backoff;
use crate::round::scoring::Reply;

/// The canary must fail this often in a row, because a judge's scores can be noisy.
const CANARY_TRIES: u8 = 3;
/// A canary that has failed is scored this often in the next process. A scorer that pays an answer only
/// once would pass the first time.
const CONTROL_TRIES: u8 = 2;
/// If it fails there too, the scorer does not repeat its scores, and no canary is used for this long.
const DISTRUST_EPOCHS: u64 = 256;
/// A pause ends this many times the lost time after the failure. Fresh hotkeys therefore take about
/// a fifth of the rounds, however many there are.
const PAUSE_FACTOR: u64 = 5;
/// The same for the own pause of a miner that fails again on probation. One that behaves whenever it is
/// suspected is never suspended, and this keeps it to about 3 % of the rounds.
const RELAPSE_PAUSE_FACTOR: u64 = 100;
/// It may also be the victim of a rival's answer, or be hiding a decline.
const MAX_RELAPSE_PAUSE_EPOCHS: u64 = 64;
/// Rounds are excused after this many failures in a row. A scorer that keeps failing must become stale.
const EXCUSED_FAILURES: u8 = 4;
/// The longest extra time for a scorer that loads its model in its first call.
const MAX_WARM_UP_MS: u64 = 30_000;

/// What went wrong with the scorer's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Failure {
    /// It went down on a miner's answer.
    Down(Fault),
    /// It failed on the canary, or on all answers.
    Damage,
}

/// How far a turn has come with the canary.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Check {
    tries: u8,
    failures: u8,
}

impl Check {
    pub(super) fn note_reply(&mut self, reply: Reply, isolation: Isolation) {
        // With `weigh`, an old answer may be too late to be accepted.
        let is_zero = reply == Reply::Score(0) && isolation != Isolation::Weighing;
        self.failures = self.failures.saturating_add((is_zero || reply.is_error()).into());
    }
}

/// What the host's canary is good for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Canary {
    #[default]
    Missing,
    /// It is from an open batch, and may be the answer that does the damage.
    Recent,
    /// Its round ended without a failure.
    Proven,
    /// It has failed since, and is to be tried in the next process.
    Doubted(Isolation),
}

/// Whose answers the scorer's current process has had.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Contact {
    #[default]
    Nobody,
    Only(Who),
    Several,
}

/// The search for a culprit since a turn last earned.
#[derive(Clone, Copy, Debug, Default)]
enum Blame {
    #[default]
    Nobody,
    /// This miner failed by itself. It is suspended if the scorer then works for another.
    Accused(MinerId, Fault),
    /// The scorer failed again after that, and so may fail on everything.
    Scorer,
}

/// What is known about the scorer.
#[derive(Debug, Default)]
pub(super) struct Health {
    pub(super) joint_calls: JointCalls,
    /// Whether all miners of a shared scorer get turns in this round.
    pub(super) is_apart: bool,
    contact: Contact,
    /// Whether answers have run in the process itself, and not only in its forks.
    is_exposed: bool,
    blame: Blame,
    canary: Canary,
    distrusts_canary_until: u64,
    /// The failures since a turn last earned.
    failures: u8,
    excused_until: Option<u64>,
    last_reply_at: u64,
    /// Whether an answer has earned in this process. Until then it may still be loading its model.
    pub(super) is_warm: bool,
    longest_cold_call_ms: u64,
    /// How long that took last time, unless it is unknown or a process has stalled since.
    warm_up_ms: Option<u64>,
    /// Spaces out the restarts that have no proof that a new process would do better.
    backoff: Backoff,
}

impl Health {
    pub(super) const fn note_new_process(&mut self) {
        self.contact = Contact::Nobody;
        self.is_exposed = false;
        self.is_warm = false;
        self.longest_cold_call_ms = 0;
    }

    pub(super) fn is_process_new(&self) -> bool {
        self.contact == Contact::Nobody
    }

    pub(super) fn note_turn(&mut self, who: Who, isolation: Isolation) {
        let is_first = self.contact == Contact::Nobody || self.contact == Contact::Only(who);
        self.contact = if is_first { Contact::Only(who) } else { Contact::Several };
        self.is_exposed |= isolation != Isolation::Forking;
    }

    /// Returns whether a miner is accused, and the canary could show that the scorer works.
    pub(super) const fn needs_witness(&self) -> bool {
        matches!((self.blame, self.canary), (Blame::Accused(..), Canary::Recent | Canary::Proven))
    }

    /// Returns the scorer's kind, if the canary is now to be tried in a new process. `idle_scorer` is
    /// that kind, if a batch is open and no miner waits for a turn.
    pub(super) fn begin_control(&mut self, idle_scorer: Option<Isolation>) -> Option<Isolation> {
        let isolation = match self.canary {
            Canary::Doubted(isolation) => {
                self.canary = Canary::Missing;
                isolation
            }
            _ if self.needs_witness() => idle_scorer?,
            _ => return None,
        };
        self.note_turn(Who::Control, isolation);
        Some(isolation)
    }

    pub(super) fn note_reply(&mut self, now: u64, sent_at: u64) {
        self.last_reply_at = now;
        self.longest_cold_call_ms = self.longest_cold_call_ms.max(now.saturating_sub(sent_at));
    }

    pub(super) const fn note_earning(&mut self) {
        if !std::mem::replace(&mut self.is_warm, true) {
            self.warm_up_ms = Some(self.longest_cold_call_ms);
        }
    }

    /// Returns the extra time that a call gets. Without it, a scorer that loads its model in its first
    /// call would stall, lose the model in the restart, and never score.
    pub(super) fn warm_up_ms(&self) -> u64 {
        let allowed = self.warm_up_ms.map_or(u64::MAX, |ms| ms.saturating_mul(2));
        if self.is_warm { 0 } else { allowed.min(MAX_WARM_UP_MS) }
    }
}

impl Queue {
    /// Returns until when the rounds that this validator loses may be a miner's fault, so that its
    /// scores should not age.
    #[must_use]
    pub const fn excused_until(&self) -> Option<u64> {
        self.health.excused_until
    }

    /// Takes a failure to make the validator's own tasks.
    pub fn fail_draw(&mut self, clock: Clock, failure: DrawFailure) {
        self.clock = clock;
        // It may only have waited behind a slow call.
        let was_busy = matches!(failure, DrawFailure::Stall { began_at }
            if !self.turns.is_empty() || self.health.last_reply_at > began_at);
        // A process that has had no answers fails by itself, and a new one would do the same.
        if self.health.is_exposed && !was_busy {
            self.turns.clear();
            self.lose_process(Some(Damage::MakeTaskFails));
        }
    }

    /// Ends a turn that has no calls left, once the canary shows that it has done no damage.
    pub(super) fn check(&mut self, id: u64) {
        let Some(turn) = self.turns.get(&id) else { return };
        let Check { tries, failures } = turn.check;
        if turn.who == Who::Control {
            if failures > 0 {
                self.health.distrusts_canary_until =
                    self.clock.epoch.saturating_add(DISTRUST_EPOCHS);
                self.health.canary = Canary::Missing;
            }
            if tries < CONTROL_TRIES {
                return self.send_canary(id);
            }
            if self.health.needs_witness() {
                self.confirm_scorer(Who::Control);
            }
            return self.end(id);
        }
        if failures >= CANARY_TRIES {
            return self.fail(Failure::Damage);
        }
        if tries > failures {
            // The canary may be a rival's answer, so a later failure need not be this miner's own.
            self.health.contact = Contact::Several;
            return self.end(id);
        }
        if turn.isolation == Isolation::Forking || turn.replies == 0 {
            return self.end(id);
        }

        let last_replies = self.last_replies(turn);
        let is_earning = last_replies.iter().any(|(_, earns)| *earns);
        if turn.miner().is_none() && is_earning {
            return self.end(id);
        }

        if self.health.canary == Canary::Missing {
            let canary = self.batches.values().find_map(|batch| self.canary_of(batch));
            self.set_canary(canary, Canary::Recent);
        }
        let has_only_errors =
            !last_replies.is_empty() && last_replies.iter().all(|(reply, _)| reply.is_error());
        if self.health.canary != Canary::Missing {
            self.send_canary(id);
        } else if has_only_errors && self.health.backoff.allows(self.clock.epoch) {
            inject!(Bug::ErrorsNeverRestart, return self.end(id));
            self.fail(Failure::Damage);
        } else {
            self.end(id);
        }
    }

    fn send_canary(&mut self, id: u64) {
        self.turns
            .entry(id)
            .and_modify(|turn| turn.check.tries = turn.check.tries.saturating_add(1));
        self.send(id, Work::Canary);
    }

    /// Returns the replies to the later half of a turn's tasks, each with whether it earned.
    fn last_replies(&self, turn: &Turn) -> Vec<(Reply, bool)> {
        let Some(batch) = turn.batches.first().and_then(|id| self.batches.get(id)) else {
            return Vec::new();
        };
        let later = batch.tasks.get(batch.tasks.len() / 2..).unwrap_or_default();
        let entries = batch.entries.iter().filter(|(miner, entry)| match turn.who {
            Who::Together(_) => entry.is_together,
            Who::Control => false,
            Who::Miner(own) => own == **miner,
        });
        let replies = entries.flat_map(|(_, entry)| entry.results(later));
        replies.map(|(_, reply)| (reply, batch.earns(reply))).collect()
    }

    pub(super) fn keep_canary(&mut self, batch: &OpenBatch) {
        if !batch.has_failed {
            self.set_canary(self.canary_of(batch), Canary::Proven);
        }
    }

    /// Returns the best answer of the best-paid miner that has earned in this batch. One on probation
    /// replaces no canary, because a slow one would cost time after every turn.
    fn canary_of(&self, batch: &OpenBatch) -> Option<Answer> {
        if batch.is_forking() {
            return None;
        }
        let is_eligible = |miner: MinerId| {
            self.health.canary == Canary::Missing
                || !self.accounts.get(miner).is_on_probation(self.clock.epoch)
        };
        let entries = batch.entries.iter().filter(|(miner, _)| is_eligible(**miner));
        let earners = entries.map(|(_, entry)| entry).filter(|entry| batch.has_earned(entry));
        let entry = earners.max_by_key(|entry| entry.pay)?;
        let earning = entry.results(&batch.tasks).filter(|(_, reply)| batch.earns(*reply));
        let (task, _) = earning.max_by_key(|(_, reply)| reply.score())?;
        Some(Answer { batch: batch.id, task, miner: entry.index })
    }

    fn set_canary(&mut self, answer: Option<Answer>, canary: Canary) {
        if let Some(answer) = answer
            && self.clock.epoch >= self.health.distrusts_canary_until
        {
            self.health.canary = canary;
            self.actions.push_back(Action::KeepCanary(answer));
        }
    }

    /// Notes that a turn has earned without harm. Returns whether that has got a miner suspended.
    pub(super) fn confirm_scorer(&mut self, witness: Who) -> bool {
        self.health.failures = 0;
        self.health.excused_until = None;
        self.health.backoff = Backoff::default();
        let Blame::Accused(miner, fault) = std::mem::take(&mut self.health.blame) else {
            return false;
        };
        if witness == Who::Miner(miner) {
            return false;
        }
        let epoch = self.clock.epoch;
        let bar = self.accounts.update(miner, |account| account.suspend(fault, epoch));
        self.actions.extend(bar.map(|bar| Action::Barred(miner.uid, bar)));
        true
    }

    /// Ends all turns after a failure of the process, and blames their miners as far as that is safe.
    pub(super) fn fail(&mut self, failure: Failure) {
        let turns: Vec<Turn> = std::mem::take(&mut self.turns).into_values().collect();
        let is_damage = failure == Failure::Damage;
        for batch in self.batches.values_mut() {
            batch.has_failed = true;
            batch.is_damaged |=
                is_damage && turns.iter().any(|it| it.who == Who::Together(batch.id));
            batch.entries.values_mut().for_each(|entry| entry.is_together = false);
        }
        // Damage in a turn has its culprit, and a noisy judge must not keep the joint calls away.
        if !is_damage || turns.iter().any(|turn| matches!(turn.who, Who::Together(_))) {
            self.health.joint_calls.note_shortfall(0);
        }
        self.health.is_apart = true;
        if is_damage {
            self.health.canary = match (self.health.canary, turns.first()) {
                (Canary::Proven, Some(turn)) => Canary::Doubted(turn.isolation),
                _ => Canary::Missing,
            };
        }
        if failure == Failure::Down(Fault::Stall) && !self.health.is_warm {
            self.health.warm_up_ms = None;
        }

        let is_first_failure = matches!(self.health.blame, Blame::Nobody);
        if !is_first_failure {
            self.health.blame = Blame::Scorer;
        }
        let miners: Vec<_> = turns.iter().filter_map(Turn::miner).collect();
        for &miner in &miners {
            self.blame(miner, failure, turns.len() == 1, is_first_failure);
        }
        if !miners.is_empty() {
            let until = self.end_of_pause(failure, PAUSE_FACTOR);
            self.accounts.paused_until = self.accounts.paused_until.max(until);
        }

        self.lose_process(match failure {
            Failure::Down(Fault::Crash) => None,
            Failure::Down(Fault::Stall) => Some(Damage::Stalled),
            Failure::Damage => Some(Damage::ScoresFail),
        });
        inject!(Bug::CrashForgotten, {
            self.accounts = super::Accounts::default();
            self.health = Health::default();
        });
    }

    /// Returns the first epoch after a pause of `factor` times the time that `failure` has cost.
    fn end_of_pause(&self, failure: Failure, factor: u64) -> u64 {
        let Clock { epoch, epoch_ms, phase_ms, load_ms, .. } = self.clock;
        let stall_ms = if failure == Failure::Down(Fault::Stall) { phase_ms } else { 0 };
        let epochs = scale(load_ms.saturating_add(stall_ms), factor, epoch_ms);
        epoch.saturating_add(epochs).saturating_add((epochs > 0).into())
    }

    fn blame(&mut self, miner: MinerId, failure: Failure, was_alone: bool, may_accuse: bool) {
        let account = self.accounts.get(miner);
        let epoch = self.clock.epoch;
        let is_own_failure = self.health.contact == Contact::Only(Who::Miner(miner))
            || (was_alone && account.bar.is_some());
        inject!(Bug::BlamedAfterRival, is_own_failure = true);

        let is_suspect = match failure {
            Failure::Down(fault) if is_own_failure && may_accuse => {
                self.health.blame = Blame::Accused(miner, fault);
                false
            }
            Failure::Down(_) => !is_own_failure,
            Failure::Damage => {
                // A second time, its scores count, or it could keep its average by doing damage.
                self.progress_mut(miner).is_discarded = !account.is_on_probation(epoch);
                false
            }
        };
        self.progress_mut(miner).is_done |= !is_suspect;
        let pause_until = self
            .end_of_pause(failure, RELAPSE_PAUSE_FACTOR)
            .min(epoch.saturating_add(MAX_RELAPSE_PAUSE_EPOCHS));
        self.accounts.update(miner, |account| {
            if is_suspect && account.was_cleared && account.is_on_probation(epoch) {
                account.own_pause_until = pause_until;
            }
            account.is_suspect = is_suspect;
            account.begin_probation(epoch);
        });
    }

    /// Notes that the process is gone, or has the host end it for this `damage`.
    fn lose_process(&mut self, damage: Option<Damage>) {
        self.actions.retain(|action| !matches!(action, Action::Call(_)));
        self.actions.extend(damage.map(Action::Restart));
        self.clock.slots = 0;
        self.order = None;
        self.health.note_new_process();

        self.health.failures = self.health.failures.saturating_add(1);
        let Clock { now, load_ms, epoch_ms, .. } = self.clock;
        let until = now.saturating_add(load_ms.saturating_mul(2)).saturating_add(epoch_ms);
        self.health.excused_until = (self.health.failures <= EXCUSED_FAILURES).then_some(until);
    }
}
