//! The order in which nodes start.

use std::time::Duration;

use ganglion_base::units::now_ms;
use tokio::time::Instant;

use super::UpError;
use crate::fleet::Fleet;
use crate::observe::Observation;
use crate::process::LARGE_FROM;
use crate::screen::Screen;
use crate::spec::Role;

/// Starts the bootnodes first, and the other nodes once the bootnodes respond. A large testnet
/// spreads them over three fifths of the time to genesis, since handshakes time out if all connect at once.
#[derive(Debug)]
pub(super) struct Start {
    waiting: Vec<String>,
    bootnodes: Vec<String>,
    since: Option<Instant>,
    pace: Option<Pace>,
}

/// Spreads the starts of some nodes evenly over a period.
#[derive(Clone, Copy, Debug)]
struct Pace {
    nodes: usize,
    began: Instant,
    period: Duration,
}

impl Pace {
    const PERIOD_MAX: Duration = Duration::from_secs(90);

    fn new(nodes: usize, to_genesis: Duration, began: Instant) -> Self {
        let period = if nodes < LARGE_FROM { Duration::ZERO } else { to_genesis * 3 / 5 };
        Self { nodes, began, period: period.min(Self::PERIOD_MAX) }
    }

    /// Returns the number of nodes that are not due yet.
    fn later(self, now: Instant) -> usize {
        let left = (self.began + self.period).saturating_duration_since(now);
        let later = self.nodes as u128 * left.as_millis() / self.period.as_millis().max(1);
        usize::try_from(later).unwrap_or(0)
    }
}

impl Start {
    const WAIT_MAX: Duration = Duration::from_secs(60);

    pub(super) fn new(seen: &Observation) -> Self {
        let names = |boot: bool| {
            let nodes = seen.nodes.iter().map(|node| &node.record);
            let nodes = nodes.filter(|node| !node.behaviour.never_starts());
            let nodes = nodes.filter(move |node| (node.role == Role::Bootnode) == boot);
            let mut nodes: Vec<_> = nodes.collect();
            nodes.sort_by_key(|node| node.role != Role::Validator);
            nodes.iter().map(|node| node.name.clone()).collect()
        };
        Self { waiting: names(false), bootnodes: names(true), since: None, pace: None }
    }

    pub(super) fn advance(&mut self, fleet: &Fleet, screen: &mut Screen) -> Result<(), UpError> {
        let Some(since) = self.since else {
            self.since = Some(Instant::now());
            screen.note(&format!("starting {}", self.bootnodes.join(", ")));
            return launch(fleet, &self.bootnodes);
        };
        if self.waiting.is_empty() {
            return Ok(());
        }
        if let Some(pace) = self.pace {
            let due = self.waiting.len().saturating_sub(pace.later(Instant::now()));
            let mut names: Vec<String> = self.waiting.drain(..due).collect();
            // `testnet start` may have come first.
            names.retain(|name| fleet.seen().node(name).is_some_and(|node| node.starts == 0));
            return launch(fleet, &names);
        }
        let answers =
            |name: &&String| fleet.seen().node(name).is_some_and(|node| node.status.is_some());
        let silent = self.bootnodes.iter().find(|name| !answers(name));
        match silent {
            Some(name) if since.elapsed() > Self::WAIT_MAX => {
                let seconds = Self::WAIT_MAX.as_secs();
                Err(UpError::Silent { name: name.clone(), seconds })
            }
            Some(_) => Ok(()),
            None => {
                let count = self.waiting.len();
                screen.note(&format!("starting {count} more nodes"));
                let left = Duration::from_millis(fleet.seen().genesis_ms.saturating_sub(now_ms()));
                self.pace = Some(Pace::new(count, left, Instant::now()));
                self.advance(fleet, screen)
            }
        }
    }
}

fn launch(fleet: &Fleet, names: &[String]) -> Result<(), UpError> {
    for name in names {
        fleet
            .launch(name)
            .map_err(|source| UpError::System { what: format!("start {name}"), source })?;
    }
    fleet.save();
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_large_testnet_starts_gradually_and_for_at_most_90_seconds() {
        let now = Instant::now();
        let later = |nodes, to_genesis| {
            let pace = Pace::new(nodes, Duration::from_secs(to_genesis), now);
            [0, 45, 90].map(|after| pace.later(now + Duration::from_secs(after)))
        };
        assert_eq!(later(10, 100), [0, 0, 0]);
        assert_eq!(later(256, 100), [256, 64, 0]);
        assert_eq!(later(256, 3_600), [256, 128, 0]);
        assert_eq!(later(256, 0), [0, 0, 0]);
    }
}
