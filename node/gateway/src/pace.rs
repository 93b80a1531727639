//! What a node has learned about one miner's pace on tasks, which decides when a second miner is
//! asked, and which miners a task skips when its time is nearly over. A caller's slow input can
//! distort it, so it never puts a clearly worse miner first while a task still has time.

use std::time::Duration;

use tokio::time::Instant;

/// The price of a second request, in credits. Each task that goes to a miner earns one credit, so
/// second requests that do not help add at most a tenth to the load.
const PRICE: u32 = 10;
/// The most credits that can be saved up, which bounds a burst of second requests.
const CREDITS_MAX: u32 = 16 * PRICE;

/// How a second request ended, unless it cost work without helping.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Refund {
    /// The second miner was not kept working, or was found to be silent itself.
    Price,
    /// The second miner answered first. The bonus lets the credits grow with the number of calls
    /// that a silent miner keeps waiting at once.
    PriceAndBonus,
}

/// One miner's record, which only tasks that ask for one miner change.
#[derive(Debug)]
pub(crate) struct Pace {
    /// The time that the miner needs for a task. It rises at once after a slow answer, and decays
    /// gradually.
    usual: Option<Duration>,
    answered_at: Option<Instant>,
    /// When the miner was last found silent, unless it has answered since.
    pub(crate) silent_at: Option<Instant>,
    /// Pays for the second requests of tasks that wait for this miner. Each miner has its own, so
    /// that one cannot use up the protection against another.
    credits: u32,
    /// Whether an attempt at the miner is still running although another miner has answered.
    pub(crate) is_watched: bool,
}

impl Default for Pace {
    fn default() -> Self {
        // A full account protects the first burst of calls to a miner, whose pace is still unknown.
        let credits = CREDITS_MAX;
        Self { usual: None, answered_at: None, silent_at: None, credits, is_watched: false }
    }
}

impl Pace {
    /// Records that a task was sent to the miner.
    pub(crate) fn asked(&mut self) {
        self.earn(1);
    }

    pub(crate) fn answered(&mut self, took: Duration) {
        self.usual = Some(self.usual.map_or(took, |old| took.max((old * 7 + took) / 8)));
        self.answered_at = Some(Instant::now());
        self.silent_at = None;
    }

    /// Records that the miner kept a task for long and gave no answer. That is silence only if it
    /// had its usual time and answered nothing else meanwhile, because a caller can choose a short
    /// timeout or a hard input.
    pub(crate) fn kept_waiting(&mut self, waited: Duration) {
        let had_time = self.usual.is_none_or(|usual| waited >= usual);
        let answered_others = self.answered_at.is_some_and(|at| at.elapsed() < waited);
        if had_time && !answered_others {
            self.usual = None;
            self.silent_at = Some(Instant::now());
        }
    }

    /// Returns the time within which the miner can be expected to answer, once that is known.
    pub(crate) fn needs(&self) -> Option<Duration> {
        self.usual.map(|usual| usual * 3 / 2)
    }

    /// Returns whether to ask a second miner, after this one has used `waited` of `allowed`.
    pub(crate) fn may_ask_second(&self, waited: Duration, allowed: Duration) -> bool {
        // A slow model gets its time, unless it could not finish within this call anyway.
        let can_finish = self.usual.is_some_and(|usual| usual < allowed);
        let is_on_time = can_finish && self.needs().is_some_and(|needs| waited < needs);
        !is_on_time && self.credits >= PRICE
    }

    pub(crate) const fn pay_for_second(&mut self) {
        self.credits = self.credits.saturating_sub(PRICE);
    }

    pub(crate) fn refund(&mut self, refund: Refund) {
        self.earn(match refund {
            Refund::Price => PRICE,
            Refund::PriceAndBonus => 2 * PRICE,
        });
    }

    fn earn(&mut self, credits: u32) {
        self.credits = CREDITS_MAX.min(self.credits + credits);
    }
}
