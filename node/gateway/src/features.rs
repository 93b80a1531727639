//! Tracks a miner's observed support for optional features, such as tools and images.
//!
//! This guides the search only after a rejection. A caller who provokes rejections therefore cannot
//! divert the first attempts of other calls away from a miner.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

/// How long a refusal is remembered.
const REFUSAL_TIME: Duration = Duration::from_secs(300);

/// A miner's known support for a request's features, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Support {
    Refused,
    Unknown,
    Served,
}

/// Maps each feature to `None` if the miner has served it, or else to the time of its last
/// rejection.
#[derive(Debug, Default)]
pub(crate) struct Features(HashMap<&'static str, Option<Instant>>);

impl Features {
    pub(crate) fn support(&self, wanted: &[&'static str]) -> Support {
        let of_one = |name| match self.0.get(name) {
            Some(None) => Support::Served,
            Some(Some(at)) if at.elapsed() < REFUSAL_TIME => Support::Refused,
            _ => Support::Unknown,
        };
        wanted.iter().map(of_one).min().unwrap_or(Support::Served)
    }

    pub(crate) fn served(&mut self, wanted: &[&'static str]) {
        self.0.extend(wanted.iter().map(|name| (*name, None)));
    }

    /// Records a rejection against each `wanted` feature that the miner has never served.
    pub(crate) fn refused(&mut self, wanted: &[&'static str]) {
        for name in wanted {
            if self.0.get(name) != Some(&None) {
                self.0.insert(name, Some(Instant::now()));
            }
        }
    }

    /// Forgets support for `wanted` after the miner rejected a request that another miner served,
    /// because it may have changed its server.
    pub(crate) fn forget(&mut self, wanted: &[&'static str]) {
        if self.support(wanted) == Support::Served {
            self.0.retain(|name, _| !wanted.contains(name));
        }
    }
}
