//! Compares how often miners fail users' calls.
//!
//! No single call proves anything, because a user chooses the request. But calls go to random miners,
//! so a hard request raises every miner's rate alike. A miner is penalised only if its rate exceeds
//! that of the others by more than chance explains.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::Kind;

/// Number of calls, and of verified answers, kept per miner and kind of request.
const WINDOW: usize = 64;
/// Number of rounds after which a call expires, so that a miner also recovers without traffic.
const ROUNDS_MAX: u8 = 64;
/// Significance threshold for the log-likelihood ratio test that a miner's failure rate differs
/// from the others'. Seven failures against seven successes reach it, and chance does so in about
/// one comparison of 100,000.
const SIGNIFICANT: f64 = 9.2;
/// Minimum number of recent calls from other users that can outweigh one user's failed calls.
const OTHER_USERS_CALLS: usize = 8;
/// Number of rounds for which another user's call counts as recent.
const OTHER_USERS_ROUNDS: u8 = 16;
/// Minimum number of calls for another miner's rate to count in [`is_common`].
const KNOWN_CALLS: usize = 4;
/// A miner with only failures is compared directly with a miner that has only successes, if both
/// have at least this many calls.
const STREAK: usize = 10;
/// A miner is suspect while a fault is among this many of its latest calls.
const SUSPECT_CALLS: usize = 8;
const KINDS: [Kind; 3] = [Kind::Short, Kind::Long, Kind::Tools];

/// The ways in which a miner can fail a sampled call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fault {
    /// The miner did not serve a call that another miner served.
    #[serde(rename = "u")]
    Unserved,
    /// The miner rejected the request or failed in mid-stream. A request that breaks most servers
    /// can cause this too.
    #[serde(rename = "r")]
    Refused,
    /// The miner's answer failed verification.
    #[serde(rename = "w")]
    Wrong,
}

impl Fault {
    /// Returns the excess failure rate that is not penalised. It is higher for wrong answers,
    /// because verification errs more often on unusual prompts.
    const fn tolerance(self) -> f64 {
        if matches!(self, Self::Wrong) { 0.25 } else { 0.1 }
    }
}

/// One call: its user, its age in rounds, and the miner's fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Entry(u16, u8, Option<Fault>);

/// One miner's recent sampled calls. Only outcomes are stored, never prompts or answers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Evidence {
    /// Call outcomes, indexed by [`Kind`].
    calls: [VecDeque<Entry>; 3],
    /// Verification results, indexed by [`Kind`].
    answers: [VecDeque<Entry>; 3],
}

/// Adds an entry. A full window drops the oldest entry of the user with the most, so that one
/// user's flood does not displace the others.
fn push(window: &mut VecDeque<Entry>, entry: Entry) {
    window.push_back(entry);
    while window.len() > WINDOW {
        let calls = |user| window.iter().filter(|entry| entry.0 == user).count();
        let oldest = (0..window.len()).rev().max_by_key(|at| calls(window[*at].0));
        window.remove(oldest.unwrap_or(0));
    }
}

impl Evidence {
    /// Records whether a call was served.
    pub fn add_call(&mut self, kind: Kind, user: u16, fault: Option<Fault>) {
        push(&mut self.calls[kind as usize], Entry(user, 0, fault));
    }

    /// Records whether an answer passed verification.
    pub fn add_answer(&mut self, kind: Kind, user: u16, passed: bool) {
        push(&mut self.answers[kind as usize], Entry(user, 0, (!passed).then_some(Fault::Wrong)));
    }

    /// Ages all calls by one round.
    pub fn round_ended(&mut self) {
        for window in self.calls.iter_mut().chain(&mut self.answers) {
            window.drain(..window.len().saturating_sub(WINDOW));
            window.iter_mut().for_each(|entry| entry.1 = entry.1.saturating_add(1));
            window.retain(|entry| entry.1 < ROUNDS_MAX);
        }
    }

    /// Returns the number of stored calls.
    #[must_use]
    pub fn calls(&self) -> usize {
        self.calls.iter().map(VecDeque::len).sum()
    }

    /// Returns whether one of the miner's latest calls had a fault, in this round or the previous
    /// one.
    #[must_use]
    pub fn is_suspect(&self) -> bool {
        let windows = self.calls.iter().chain(&self.answers);
        let mut last = windows.flat_map(|window| window.iter().rev().take(SUSPECT_CALLS));
        last.any(|entry| entry.1 < 2 && entry.2.is_some())
    }

    fn window(&self, kind: Kind, fault: Fault) -> &VecDeque<Entry> {
        &(if fault == Fault::Wrong { &self.answers } else { &self.calls })[kind as usize]
    }
}

#[derive(Clone, Copy, Debug, Default)]
struct Rate {
    faults: usize,
    calls: usize,
}

#[allow(clippy::cast_precision_loss, reason = "counts of calls are small")]
impl Rate {
    fn of<'a>(entries: impl IntoIterator<Item = &'a Entry>, fault: Fault) -> Self {
        // The `Refused` rate includes `Unserved`, so that a miner cannot avoid a penalty by
        // splitting its failures between the two.
        let counts = |found| found == fault || fault == Fault::Refused;
        let single = |entry: &Entry| Self { faults: entry.2.is_some_and(counts).into(), calls: 1 };
        entries.into_iter().map(single).fold(Self::default(), Self::plus)
    }

    const fn plus(self, other: Self) -> Self {
        Self { faults: self.faults + other.faults, calls: self.calls + other.calls }
    }

    fn value(self) -> f64 {
        self.faults as f64 / self.calls.max(1) as f64
    }

    fn log_likelihood(self) -> f64 {
        let term = |count: usize| match count {
            0 => 0.0,
            _ => count as f64 * (count as f64 / self.calls as f64).ln(),
        };
        term(self.faults) + term(self.calls - self.faults)
    }

    /// Returns the fraction that this miner fails of the calls that `others` would serve, or 0 if
    /// the difference is not significant.
    fn excess(self, others: Self) -> f64 {
        let ratio =
            self.log_likelihood() + others.log_likelihood() - self.plus(others).log_likelihood();
        if ratio < SIGNIFICANT || self.value() <= others.value() {
            return 0.0;
        }
        (self.value() - others.value()) / (1.0 - others.value())
    }
}

/// A penalty on a miner's scores, and its cause.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Finding {
    /// The multiplier on the miner's scores, 0 to 1.
    pub factor: f64,
    /// The class of requests that the miner fails.
    pub kind: Kind,
    /// The type of failure.
    pub fault: Fault,
    /// The miner's failure rate, 0 to 1.
    pub rate: f64,
    /// The combined failure rate of all other miners.
    pub others_rate: f64,
}

/// Returns the rate without the user who saw the most faults, if the other users have enough recent
/// calls.
fn without_worst_user(window: &VecDeque<Entry>, fault: Fault) -> Option<Rate> {
    let faults = |user| Rate::of(window.iter().filter(|entry| entry.0 == user), fault).faults;
    let worst = window.iter().map(|entry| entry.0).max_by_key(|user| faults(*user))?;
    let rest = window.iter().filter(|entry| entry.0 != worst && entry.1 < OTHER_USERS_ROUNDS);
    Some(Rate::of(rest, fault)).filter(|rate| rate.calls >= OTHER_USERS_CALLS)
}

/// Returns whether at least half of the other miners fail at least half as often as this one.
fn is_common(rates: &[Rate], miner: usize) -> bool {
    let known =
        rates.iter().enumerate().filter(|(at, rate)| *at != miner && rate.calls >= KNOWN_CALLS);
    let alike = known.clone().filter(|(_, rate)| 2.0 * rate.value() >= rates[miner].value());
    2 * alike.count() >= known.count()
}

/// Compares the miners with each other, and returns each one's most severe finding, if any.
#[must_use]
pub fn judge(miners: &[&Evidence]) -> Vec<Option<Finding>> {
    let mut findings = vec![None::<Finding>; miners.len()];
    let faults = [Fault::Unserved, Fault::Refused, Fault::Wrong];
    for (kind, fault) in KINDS.into_iter().flat_map(|kind| faults.map(|fault| (kind, fault))) {
        let rates: Vec<_> =
            miners.iter().map(|miner| Rate::of(miner.window(kind, fault), fault)).collect();
        let all = rates.iter().copied().fold(Rate::default(), Rate::plus);
        let flawless = rates.iter().find(|rate| rate.faults == 0 && rate.calls >= STREAK);
        for (at, own) in rates.iter().enumerate() {
            let others = Rate { faults: all.faults - own.faults, calls: all.calls - own.calls };
            // A miner that always fails is compared with a flawless one, so that other cheaters in
            // the baseline cannot delay its penalty.
            let baseline = match flawless {
                Some(flawless) if own.faults == own.calls && own.calls >= STREAK => *flawless,
                _ => others,
            };
            let mut excess = own.excess(baseline);
            if excess <= fault.tolerance() || (fault == Fault::Refused && is_common(&rates, at)) {
                continue;
            }
            if let Some(rest) = without_worst_user(miners[at].window(kind, fault), fault) {
                excess = excess.min(rest.excess(baseline));
            }
            // The factor is squared, so that dropping some calls costs a miner more than it saves.
            let factor = (1.0 - excess).powi(2);
            if excess > fault.tolerance() && findings[at].is_none_or(|old| factor < old.factor) {
                let rate = own.value();
                let others_rate = others.value();
                findings[at] = Some(Finding { factor, kind, fault, rate, others_rate });
            }
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds the evidence of short calls from `(user, fault, count)` triples.
    fn miner(calls: &[(u16, Option<Fault>, usize)]) -> Evidence {
        let mut evidence = Evidence::default();
        for (user, fault, count) in calls {
            (0..*count).for_each(|_| evidence.add_call(Kind::Short, *user, *fault));
        }
        evidence
    }

    fn factors(miners: &[&Evidence]) -> Vec<f64> {
        judge(miners).iter().map(|found| found.map_or(1.0, |found| found.factor)).collect()
    }

    const UNSERVED: Option<Fault> = Some(Fault::Unserved);

    #[test]
    fn seven_failures_against_seven_successes_are_enough() {
        let pair = |count| factors(&[&miner(&[(0, None, count)]), &miner(&[(0, UNSERVED, count)])]);
        assert_eq!((pair(6), pair(7)), (vec![1.0, 1.0], vec![1.0, 0.0]));
    }

    #[test]
    fn miners_with_equal_rates_are_almost_never_penalised() {
        const SEED: u64 = 40;
        let mut random = fastrand::Rng::with_seed(SEED);
        let mut alarms = 0;
        let mut looks = 0;
        for (count, rate) in
            [2, 3, 8].into_iter().flat_map(|n| [0.05, 0.3, 0.6, 0.95].map(|p| (n, p)))
        {
            for _ in 0..20 {
                let mut miners = vec![Evidence::default(); count];
                // Eight calls per miner and round, until the windows are nearly full.
                for _ in 0..6 {
                    for _ in 0..8 * count {
                        let fault = if random.f64() < rate { UNSERVED } else { None };
                        miners[random.usize(..count)].add_call(Kind::Short, 0, fault);
                    }
                    alarms += judge(&miners.iter().collect::<Vec<_>>()).iter().flatten().count();
                    looks += count;
                }
            }
        }
        assert!(alarms * 2_000 < looks, "seed {SEED}: {alarms} false alarms in {looks}");
    }

    #[test]
    fn detects_several_cheaters_and_cheating_on_one_kind() {
        let honest = miner(&[(0, None, 10)]);
        let cheat = miner(&[(0, UNSERVED, 10)]);
        assert_eq!(factors(&[&honest, &cheat, &cheat, &cheat]), [1.0, 0.0, 0.0, 0.0]);
        let (mut honest, mut cheap) = (honest.clone(), honest);
        for _ in 0..8 {
            honest.add_answer(Kind::Long, 0, true);
            cheap.add_answer(Kind::Long, 0, false);
            (0..8).for_each(|_| cheap.add_answer(Kind::Short, 0, true));
        }
        let found = judge(&[&honest, &cheap])[1].unwrap();
        assert_eq!((found.kind, found.fault, found.factor), (Kind::Long, Fault::Wrong, 0.0));
    }

    #[test]
    fn refusals_shared_by_most_miners_are_not_penalised() {
        let colluder = miner(&[(0, None, 64)]);
        let refuses = miner(&[(0, Some(Fault::Refused), 64)]);
        assert_eq!(factors(&[&colluder, &refuses, &refuses]), [1.0; 3]);
        assert_eq!(factors(&[&colluder, &colluder, &refuses]), [1.0, 1.0, 0.0]);
    }

    #[test]
    fn one_users_flood_does_not_outweigh_the_other_users() {
        let rival = miner(&[(1, None, 10), (2, None, 500)]);
        assert_eq!(factors(&[&rival, &miner(&[(1, None, 10), (2, UNSERVED, 500)])]), [1.0, 1.0]);
        assert_eq!(
            factors(&[&rival, &miner(&[(1, UNSERVED, 10), (2, UNSERVED, 500)])]),
            [1.0, 0.0]
        );
    }

    #[test]
    fn a_miner_recovers_by_serving_or_with_time() {
        let honest = miner(&[(0, None, 64)]);
        let after =
            |served| factors(&[&honest, &miner(&[(0, UNSERVED, 16), (0, None, served)])])[1];
        assert_eq!([0, 16, 64].map(after), [0.0, 0.25, 1.0]);
        let mut idle = miner(&[(0, UNSERVED, 16)]);
        (0..ROUNDS_MAX).for_each(|_| idle.round_ended());
        assert_eq!(idle, Evidence::default());
    }
}
