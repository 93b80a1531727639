//! When a referee looks at the chain again. A free provider allows few requests, so it sleeps until
//! something can be due, and every wait backs off. All times are seconds.
//!
//! A referee has no clock of its own here: the chain's time and its own pauses are enough.
//!
//! Its longest pause is a twentieth of a slice, within 1 to 120 s. After the period that grows to a
//! quarter of a slice, or at most 10 minutes, and shrinks again around the closing time, so that
//! late pay is still reported. It wakes earlier when the next slice can be final. While it waits
//! for a deposit, a transaction or a quorum, or the provider fails, its pauses begin short and
//! double. With hourly slices they are 15, 30, 60 and then 120 s.

use super::Head;

/// The longest pause during a prize's period, which bounds how late a deposit, a stop, a lie or a
/// failed provider is noticed.
const PAUSE_MAX: u64 = 120;
/// The longest pause after the period, when only late notes and verdicts can make pay due.
const GRACE_PAUSE_MAX: u64 = 600;
/// How long a provider may fail before that is an alert. It is over two of Ethereum's blocks, so a
/// provider that is one block late catches up first.
const OUTAGE_MAX: u64 = 30;
/// Stands in for a prize's slice until its terms have been read.
pub(super) const USUAL_SLICE: u64 = 60 * 60;

/// Returns the pause of a referee that expects nothing.
fn usual_pause(slice: u64) -> u64 {
    (slice / 20).clamp(1, PAUSE_MAX)
}

/// Returns the pause after `tries` earlier ones in the same wait. It doubles each time.
fn doubled_pause(slice: u64, tries: u32) -> u64 {
    (slice / 240).clamp(1, 15) << tries.min(16)
}

/// Returns how long a transaction may wait for a block before it is replaced.
pub(super) fn inclusion_timeout(slice: u64) -> u64 {
    3 * usual_pause(slice).min(60)
}

/// What a prize waits for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Wait {
    /// Something that can come with any block, such as a deposit or another referee's vote.
    #[default]
    AnyBlock,
    /// A final block of this time, which ends the next slice.
    FinalTime(u64),
    /// Nothing that can be foreseen.
    Nothing,
}

/// The pauses that one prize asks for.
#[derive(Debug, Default)]
pub(super) struct Pace {
    /// The steps since the present wait began.
    tries: u32,
}

impl Pace {
    /// Begins a new wait, so that the next pause is short.
    pub(super) const fn restart(&mut self) {
        self.tries = 0;
    }

    /// Returns the pause after a step at `head`, for a prize that ends and closes at these times.
    pub(super) fn pause(
        &mut self,
        wait: Wait,
        slice: u64,
        (ends_at, closes_at): (u64, u64),
        head: &Head,
    ) -> u64 {
        let since_end = head.time.saturating_sub(ends_at);
        let in_grace = (since_end / 60).min(slice / 4).min(GRACE_PAUSE_MAX);
        // Pay that becomes due just before closing is lost unless it is reported in time.
        let in_grace = in_grace.min(closes_at.abs_diff(head.time) / 4);
        let longest = usual_pause(slice).max(in_grace);

        let earliest = match wait {
            Wait::AnyBlock => 0,
            Wait::FinalTime(time) => time.saturating_sub(head.final_time),
            Wait::Nothing => longest,
        };
        if earliest >= longest {
            self.restart();
            return longest;
        }

        // Finality advances in jumps, so a block that is nearly final can stay so for minutes.
        let pause = doubled_pause(slice, self.tries).clamp(earliest, longest);
        self.tries = self.tries.saturating_add(1);
        pause
    }
}

/// The steps in a row in which the provider has failed.
#[derive(Debug, Default)]
pub(super) struct Outage {
    tries: u32,
    length: u64,
}

impl Outage {
    /// Returns whether the provider has failed for long enough to tell the operator.
    pub(super) const fn is_lasting(&self) -> bool {
        self.length >= OUTAGE_MAX
    }

    /// Records a failed step, and returns the pause after it.
    pub(super) fn pause(&mut self, slice: u64) -> u64 {
        let pause = doubled_pause(slice, self.tries).min((slice / 4).clamp(2, PAUSE_MAX));
        self.tries = self.tries.saturating_add(1);
        self.length += pause;
        pause
    }
}
