//! Injected bugs, used to show that the simulator detects them.
//!
//! Each bug is an `inject!` statement, and the code around it is correct without it. Without the
//! `planted-bugs` feature the statement is compiled out; no published binary has the feature
//! (`node/tests/live/layers.rs`). With the feature, it runs if the current thread has selected that
//! bug. See `docs/TESTING.md`.

/// Injects a bug. Readers of the protocol can skip every such statement.
///
/// * `inject!(Bug::Name, name = value)` shadows the variable `name` for the rest of the block, so
///   the correct code needs no `mut`.
/// * `inject!(Bug::Name, action)` runs any other expression, such as a `return` or a block.
///
/// `Bug` need not be imported.
#[macro_export]
macro_rules! inject {
    (Bug::$bug:ident, $name:ident = $wrong:expr $(,)?) => {
        let $name = if $crate::injected::is($crate::injected::Bug::$bug) { $wrong } else { $name };
    };
    (Bug::$bug:ident, $action:expr $(,)?) => {
        if $crate::injected::is($crate::injected::Bug::$bug) {
            $action;
        }
    };
}

mod bugs;

pub use bugs::Bug;

#[cfg(feature = "planted-bugs")]
mod chosen {
    use std::cell::Cell;

    use super::Bug;

    thread_local! {
        static CHOSEN: Cell<Option<Bug>> = const { Cell::new(None) };
        static DRAWN: Cell<u64> = const { Cell::new(0) };
    }

    /// Enables `bug` on this thread and disables all others. `None` disables every bug.
    pub fn choose(bug: Option<Bug>) {
        CHOSEN.set(bug);
        DRAWN.set(0);
    }

    /// Whether this bug is enabled on this thread.
    #[must_use]
    pub fn is(bug: Bug) -> bool {
        CHOSEN.get() == Some(bug)
    }

    /// Returns the next number of a per-thread pseudorandom sequence, which simulates the unstable
    /// iteration order of a hash map.
    #[must_use]
    pub fn draw() -> u64 {
        let drawn = DRAWN.get().wrapping_add(0x9e37_79b9_7f4a_7c15);
        DRAWN.set(drawn);
        drawn ^ (drawn >> 29)
    }
}

#[cfg(feature = "planted-bugs")]
pub use chosen::{choose, draw, is};

/// Whether a bug is enabled: always `false` without the `planted-bugs` feature.
#[cfg(not(feature = "planted-bugs"))]
#[inline]
#[must_use]
pub const fn is(_: Bug) -> bool {
    false
}

/// Returns 0. Only injected bugs use this number, and they need the `planted-bugs` feature.
#[cfg(not(feature = "planted-bugs"))]
#[inline]
#[must_use]
pub const fn draw() -> u64 {
    0
}
