//! Prevents external calls from making a miner miss its scoring round.
//!
//! Many workers cannot cancel a call, so that only a restart ends it. Therefore:
//!
//! * a worker with one slot gets an external call only if its recent calls suggest it will end before
//!   a *cutoff*, which leaves time for a restart and the round's work;
//! * a worker with more slots keeps half of them for the round, and counts as *stalled* if it answers
//!   no round task while an older external call runs;
//! * the caller of a call that crashes, overruns or stalls the worker is throttled for twenty times
//!   the time lost, which bounds the miner's loss to 5 %;
//! * a task that may be blocking another miner's worker is accepted only if it can cost no round.
//!
//! # Exact conditions
//!
//! * The cutoff leaves time for twice the last round's work, and for a restart if the worker loads
//!   in at most 40 % of an epoch. If the call is still running then, the worker is restarted.
//! * A worker with several slots is restarted if, while an older external call is running, it
//!   answers no round task for a quarter of their time limit and for twice their usual duration.
//! * If the worker supports `cancel`, the external calls are cancelled first in both cases. The
//!   worker is restarted only if one still runs 2 s later.
//! * If a restart would end after the answers are due, the call is left to run, but only for as
//!   long as a restart still leaves time for the next round's work. If no restart would, the call
//!   has one more round in which to end. A worker that needs a whole epoch to load is restarted
//!   only when it counts as hung.
//! * Such a call may run on if the worker has meanwhile answered a round task in time, because it
//!   then probably only slows the worker. Only the oldest external call is watched, so while that one
//!   runs, later calls are also ended only when the worker counts as hung.
//! * After an external call has crashed or blocked the worker, it restarts without back-off, and
//!   the round's tasks are sent again. The caller is refused for 20 times the duration of the
//!   restart, or for 20 epochs if the restart cost the round. This penalty is at least 5 s and
//!   doubles with each further offence, up to 1 h.
//! * One bad input must not bar an app, with all its users. After a first offence, the worker refuses
//!   only that input, and those larger than any that it has answered in time.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::time::Duration;

use tokio::time::Instant;

use crate::protocol::Caller;

/// Margin added to time estimates, to allow for a busy machine.
const JITTER: Duration = Duration::from_millis(250);
/// Time allowed for an external call while no round task has been timed yet.
const UNKNOWN_CALL: Duration = Duration::from_secs(60);
const THROTTLE_MIN: Duration = Duration::from_secs(5);
/// The cap on doubling a throttle, and the time after which a caller's offences are forgotten.
const THROTTLE_MAX: Duration = Duration::from_secs(3_600);

/// The schedule of the next round for which a miner's worker is needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NextRound {
    /// The round's epoch.
    pub epoch: u64,
    /// The earliest arrival time of the round's tasks.
    pub opens: Instant,
    /// The deadline for the round's answers.
    pub due: Instant,
    /// Time from one round to the next.
    pub period: Duration,
}

/// The worker's measured timings and the throttled callers.
#[derive(Debug, Default)]
pub(crate) struct Isolation {
    round: Option<NextRound>,
    /// Time from the start of the process to its `hello` reply.
    pub(crate) startup: Duration,
    /// Estimated duration of a round task. It rises at once after a slow task, and decays
    /// gradually.
    typical: Option<Duration>,
    /// Time spent on tasks in this round, and in the last one that had any.
    work: Duration,
    last_work: Option<Duration>,
    /// The bytes of the largest input that the worker has answered in time.
    pub(crate) largest_input: usize,
    /// When an external call last crashed or blocked the worker.
    pub(crate) last_offence: Option<Instant>,
    /// Throttled callers by hotkey. Unregistered callers share the key `None`, since new keys cost
    /// nothing, so the number of uids bounds the map.
    offenders: BTreeMap<Option<String>, Offender>,
}

#[derive(Clone, Copy, Debug)]
struct Offender {
    /// When it last offended, and when its throttle ends.
    at: Instant,
    until: Instant,
    offences: u32,
    refused: Refused,
}

/// The inputs that a throttled caller may not send.
#[derive(Clone, Copy, Debug)]
enum Refused {
    /// The one with this hash, and unusually large ones.
    Like(u64),
    All,
}

fn hash(input: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    input.hash(&mut hasher);
    hasher.finish()
}

fn key(caller: Option<&Caller>) -> Option<String> {
    caller.filter(|caller| caller.uid.is_some()).map(|caller| caller.hotkey.clone())
}

impl Isolation {
    pub(crate) fn reserve(&mut self, round: NextRound) {
        let moved_on = self.round.replace(round).is_some_and(|last| last.epoch != round.epoch);
        if moved_on && !self.work.is_zero() {
            self.last_work = Some(std::mem::take(&mut self.work));
        }
    }

    /// Records the duration of a round task that no external call delayed.
    pub(crate) fn answered(&mut self, took: Duration) {
        self.work += took;
        self.typical = Some(self.typical.map_or(took, |old| took.max((old * 7 + took) / 8)));
    }

    /// Returns the time by which a single-slot worker must be free; `None` if no round is pending.
    pub(crate) fn cutoff(&self, now: Instant) -> Option<Instant> {
        // Reserve time for a restart only if that costs at most half of each epoch.
        let period = self.round?.period;
        let restart = Some(self.restart_time()).filter(|restart| *restart <= period / 2);
        self.cutoff_leaving(restart.unwrap_or_default(), now)
    }

    /// Returns the cutoff for a call that is already running when a round is announced, if such a
    /// call would also be accepted now. A round that is announced only as it opens gives none,
    /// because an ordinary call would then cause a restart.
    pub(crate) fn cutoff_for_running_call(&self, now: Instant) -> Option<Instant> {
        if now >= self.round?.opens || self.closed_until(now).is_some() {
            return None;
        }
        self.cutoff(now)
    }

    /// Returns the cutoff for a call that has blocked the round of `epoch`, once a later round is
    /// pending. Since the call has already cost one round, it allows even for a long restart. If a
    /// restart would cost the very next round, there is none yet, because the call may still end.
    pub(crate) fn cutoff_after(&self, epoch: u64, now: Instant) -> Option<Instant> {
        let round = self.round.filter(|round| round.epoch != epoch)?;
        // The work is a sum over all slots, so it can exceed the round. Work that has not been timed
        // yet may need the whole round.
        let span = round.due - round.opens;
        let work = self.last_work.map_or(span, |work| work.min(span));
        if round.epoch == epoch + 1 && now + self.restart_time() + work > round.due {
            return None;
        }
        self.cutoff_leaving(self.restart_time(), now)
    }

    fn cutoff_leaving(&self, restart: Duration, now: Instant) -> Option<Instant> {
        let round = self.round.filter(|round| now < round.due)?;
        let span = round.due - round.opens;
        let slack = self.last_work.map_or(Duration::ZERO, |work| span.saturating_sub(work * 2) / 2);
        Some((round.opens + slack).checked_sub(restart).unwrap_or(now))
    }

    fn restart_time(&self) -> Duration {
        self.startup * 5 / 4
    }

    /// Notes that a call is left to block the round that was announced last, and returns its epoch.
    /// The tasks that the call delays are not timed, so the round must not lower the estimate of work.
    pub(crate) fn give_up_round(&mut self) -> Option<u64> {
        let round = self.round?;
        self.work = self.work.max(self.last_work.unwrap_or(round.due - round.opens));
        Some(round.epoch)
    }

    /// Returns when a single-slot worker can accept an external call again, or `None` if it can
    /// now. Finishing the round early makes that sooner.
    pub(crate) fn closed_until(&self, now: Instant) -> Option<Instant> {
        let ends = now + self.typical.unwrap_or_default() * 5 / 4 + JITTER;
        let round = self.round?;
        if ends > self.cutoff(now)? { Some(round.due) } else { None }
    }

    /// Returns the deadline of the round that is running or opens within `needed`, if there is one.
    pub(crate) fn busy_until(&self, now: Instant, needed: Duration) -> Option<Instant> {
        let round = self.round?;
        let shift = if now < round.due { Duration::ZERO } else { round.period };
        Some(round.due + shift).filter(|due| now < *due && now + needed > round.opens + shift)
    }

    /// Returns when a worker that has answered no round task since `since` counts as stalled.
    pub(crate) fn stalled_at(&self, since: Instant, deadline: Instant) -> Instant {
        let left = deadline.saturating_duration_since(since);
        since + self.typical.map_or(left / 2, |typical| (typical * 2 + JITTER).max(left / 4))
    }

    /// Returns how long an external call may take, whatever its deadline, before it can count as
    /// hung.
    pub(crate) fn min_external_timeout(&self) -> Duration {
        self.typical.map_or(UNKNOWN_CALL, |typical| typical * 2)
    }

    /// Returns whether a worker that is restarted now would be ready before the next round's
    /// deadline.
    pub(crate) fn restart_helps(&self, now: Instant) -> bool {
        self.round.is_none_or(|round| now + self.startup < round.due)
    }

    /// Returns whether a restart leaves a round half of its time to spare.
    pub(crate) fn restarts_quickly(&self) -> bool {
        let needed = self.restart_time() + self.last_work.unwrap_or_default();
        self.round.is_none_or(|round| needed <= (round.due - round.opens) / 2)
    }

    /// Throttles a caller whose external call, `sent` at that time, crashed or blocked the worker.
    /// Without an `input` to blame, all its calls are refused.
    pub(crate) fn throttle(
        &mut self,
        caller: Option<&Caller>,
        input: Option<&str>,
        sent: Instant,
        now: Instant,
    ) {
        self.last_offence = Some(now);
        self.offenders.retain(|_, offender| now < offender.until + THROTTLE_MAX);
        let earlier = self.offenders.get(&key(caller));
        // Calls that were at the worker together are one offence, however often they are blamed.
        if earlier.is_some_and(|offender| sent <= offender.at) {
            return;
        }

        let offences = earlier.map_or(0, |offender| offender.offences);
        let lost = self.round.filter(|round| now + self.startup * 2 > round.due);
        let cost = self.startup.max(lost.map_or(Duration::ZERO, |round| round.period));
        let first = (cost * 20).max(THROTTLE_MIN);
        let until = now + (first * (1 << offences.min(10))).min(THROTTLE_MAX).max(first);
        let until = earlier.map_or(until, |offender| offender.until.max(until));
        let refused = match input {
            Some(input) if offences == 0 => Refused::Like(hash(input)),
            _ => Refused::All,
        };
        let offender = Offender { at: now, until, offences: offences + 1, refused };
        self.offenders.insert(key(caller), offender);
    }

    /// Returns for how much longer a caller may not send this input.
    pub(crate) fn throttled(
        &self,
        caller: Option<&Caller>,
        input: &str,
        now: Instant,
    ) -> Option<Duration> {
        let offender = self.offenders.get(&key(caller)).filter(|offender| now < offender.until)?;
        let is_refused = match offender.refused {
            Refused::Like(blamed) => input.len() > self.largest_input || hash(input) == blamed,
            Refused::All => true,
        };
        is_refused.then(|| offender.until - now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn secs(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    /// Returns a round of a 100 s epoch, with 30 s for answers.
    fn round(start: Instant, epoch: u64) -> NextRound {
        let opens = start + secs(100 * epoch);
        NextRound { epoch, opens, due: opens + secs(30), period: secs(100) }
    }

    #[test]
    fn the_cutoff_leaves_time_for_a_restart_and_the_rounds_work() {
        let start = Instant::now();
        let mut isolation = Isolation { startup: secs(8), ..Isolation::default() };
        assert_eq!(isolation.cutoff(start), None);
        isolation.reserve(round(start, 1));
        assert_eq!(isolation.cutoff(start), Some(start + secs(90)));
        isolation.answered(secs(4));
        isolation.reserve(round(start, 2));
        // External calls get half of the slack: 200 + (30 - 2 * 4) / 2 - 10 for a restart.
        assert_eq!(isolation.cutoff(start), Some(start + secs(201)));
        assert_eq!(isolation.closed_until(start + secs(195)), None);
        assert_eq!(isolation.closed_until(start + secs(196)), Some(start + secs(230)));
        assert_eq!(isolation.closed_until(start + secs(230)), None, "that round never came");
    }

    #[test]
    fn a_call_that_cost_a_round_leaves_even_a_slow_worker_time_to_restart() {
        let start = Instant::now();
        let mut isolation = Isolation { startup: secs(48), ..Isolation::default() };
        isolation.reserve(round(start, 1));
        assert_eq!(isolation.cutoff_after(1, start + secs(110)), None);

        isolation.reserve(round(start, 2));
        let now = start + secs(130);
        assert_eq!(isolation.cutoff(now), Some(start + secs(200)));
        assert_eq!(isolation.cutoff_after(1, now), Some(start + secs(140)));
    }

    #[test]
    fn a_restart_that_would_cost_the_next_round_is_not_made_for_it() {
        let start = Instant::now();
        let mut isolation = Isolation { startup: secs(95), ..Isolation::default() };
        isolation.reserve(round(start, 1));
        isolation.answered(secs(20));
        isolation.reserve(round(start, 2));

        // The worker would be ready at 225 s, with 5 s left for 20 s of work.
        assert_eq!(isolation.cutoff_after(1, start + secs(130)), None);

        isolation.reserve(round(start, 3));
        let now = start + secs(230);
        assert!(isolation.cutoff_after(1, now).is_some_and(|cutoff| cutoff <= now));
    }

    #[test]
    fn a_worker_whose_work_is_unknown_is_restarted_only_if_it_is_ready_when_the_round_opens() {
        let start = Instant::now();
        for (startup, is_restarted) in [(56, true), (60, false)] {
            let mut isolation = Isolation { startup: secs(startup), ..Isolation::default() };
            isolation.reserve(round(start, 1));
            isolation.reserve(round(start, 2));

            // 70 s remain, and a quarter is added to the time that the worker needed to load.
            assert_eq!(isolation.cutoff_after(1, start + secs(130)).is_some(), is_restarted);
        }
    }

    #[test]
    fn a_blocked_round_does_not_make_a_restart_look_harmless() {
        let start = Instant::now();
        let mut isolation = Isolation { startup: secs(78), ..Isolation::default() };
        isolation.reserve(round(start, 0));
        isolation.answered(secs(25));
        isolation.reserve(round(start, 1));
        isolation.answered(secs(1));
        assert_eq!(isolation.give_up_round(), Some(1));
        isolation.reserve(round(start, 2));

        // The worker would be ready at 208 s, with 22 s left for 25 s of work.
        assert_eq!(isolation.cutoff_after(1, start + secs(130)), None);
    }

    #[test]
    fn a_running_call_gets_a_cutoff_only_from_a_round_that_is_announced_ahead() {
        let start = Instant::now();
        let mut isolation = Isolation { startup: secs(8), ..Isolation::default() };
        isolation.reserve(round(start, 1));

        let cutoffs = [30, 95, 100].map(|at| isolation.cutoff_for_running_call(start + secs(at)));
        assert_eq!(cutoffs, [Some(start + secs(90)), None, None]);
    }

    #[test]
    fn a_restart_is_quick_if_the_round_keeps_half_of_its_time() {
        let start = Instant::now();
        for (startup, work, is_quick) in [(8, 5, true), (8, 6, false), (16, 1, false)] {
            let mut isolation = Isolation { startup: secs(startup), ..Isolation::default() };
            isolation.reserve(round(start, 1));
            isolation.answered(secs(work));
            isolation.reserve(round(start, 2));
            assert_eq!(isolation.restarts_quickly(), is_quick);
        }
    }

    #[test]
    fn a_slow_health_check_avoids_the_current_and_next_round() {
        let start = Instant::now();
        let mut isolation = Isolation::default();
        isolation.reserve(round(start, 1));
        let busy =
            [89, 91, 129, 130, 191, 230].map(|at| isolation.busy_until(start + secs(at), secs(10)));
        assert_eq!(
            busy,
            [None, Some(130), Some(130), None, Some(230), None]
                .map(|due| due.map(|due| start + secs(due)))
        );
    }

    #[test]
    fn unregistered_callers_are_throttled_together_and_longer_each_time() {
        let now = Instant::now();
        let caller =
            |hotkey: &str, uid| Caller { hotkey: hotkey.into(), uid, stake: 0, permit: false };
        let first = caller("a", None);
        let other = caller("b", None);
        let registered = caller("c", Some(3));
        let mut isolation = Isolation { startup: secs(1), ..Isolation::default() };
        isolation.throttle(Some(&first), None, now, now);
        isolation.throttle(Some(&first), None, now, now);
        assert_eq!(isolation.throttled(Some(&other), "1", now), Some(secs(20)));
        assert_eq!(isolation.throttled(Some(&registered), "1", now), None);
        let later = now + secs(20);
        assert_eq!(isolation.throttled(Some(&first), "1", later), None);
        isolation.throttle(Some(&other), None, later, later);
        assert_eq!(isolation.throttled(Some(&first), "1", later), Some(secs(40)));
    }

    #[test]
    fn a_first_offence_bars_only_its_input_and_unusually_large_ones() {
        let start = Instant::now();
        let mut isolation =
            Isolation { startup: secs(1), largest_input: 3, ..Isolation::default() };
        for (sent, now, expected) in [
            (0, 1, [None, Some(20), Some(20)]),
            // The same call is blamed again when the worker is restarted.
            (0, 2, [None, Some(19), Some(19)]),
            (3, 4, [Some(40); 3]),
        ] {
            let now = start + secs(now);
            isolation.throttle(None, Some("13"), start + secs(sent), now);
            let waits = ["100", "13", "1000"].map(|input| isolation.throttled(None, input, now));
            assert_eq!(waits, expected.map(|wait| wait.map(secs)));
        }
    }

    #[test]
    fn a_lost_round_throttles_the_caller_for_twenty_epochs() {
        let start = Instant::now();
        let mut isolation = Isolation { startup: secs(8), ..Isolation::default() };
        isolation.reserve(round(start, 0));
        let now = start + secs(25);
        assert!(!isolation.restart_helps(now));
        isolation.throttle(None, None, now, now);
        assert_eq!(isolation.throttled(None, "1", now), Some(secs(2_000)));
        isolation.offenders.clear();
        isolation.reserve(NextRound { period: secs(1_200), ..round(start, 0) });
        isolation.throttle(None, None, now, now);
        assert_eq!(isolation.throttled(None, "1", now), Some(secs(24_000)), "also beyond an hour");
    }
}
