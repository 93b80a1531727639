//! What a gateway has seen of a miner's support for optional features, such as tools and images.
//!
//! This only guides the search after a refusal. A caller who provokes refusals therefore cannot take
//! the first attempt of other calls away from a miner.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

/// How long a refusal is remembered.
const REFUSAL_TIME: Duration = Duration::from_secs(300);

/// How likely a miner is to serve a request, the least likely first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Support {
    Refused,
    Unknown,
    Served,
}

/// By feature: `None` once it was served, or else the time of its last refusal.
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

    /// Blames the features that the miner has never served.
    pub(crate) fn refused(&mut self, wanted: &[&'static str]) {
        for name in wanted {
            if self.0.get(name) != Some(&None) {
                self.0.insert(name, Some(Instant::now()));
            }
        }
    }

    /// For a miner that refused what another then served: it may have changed its server.
    pub(crate) fn doubt(&mut self, wanted: &[&'static str]) {
        if self.support(wanted) == Support::Served {
            self.0.retain(|name, _| !wanted.contains(name));
        }
    }
}
