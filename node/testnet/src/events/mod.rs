//! The `[[event]]` tables of a testnet file (`docs/SCENARIOS.md`).
//!
//! `read` parses each event, and `check` simulates them to refuse an impossible order.
//! `upgrade` decides how each node gets the code of an upgrade. `up::scenario` makes them happen.
//!
//! A scenario is part of the testnet file, because a second file could drift from what `launch`
//! uses.

mod check;
mod read;
#[cfg(test)]
mod tests;
pub(crate) mod upgrade;

use std::path::PathBuf;

use ganglion_base::units;
use ganglion_config::TrackChanges;
use ganglion_config::manifest::params::{self, Assignment};
use ganglion_subnet::Schedule;
use ganglion_types::Manifest;

pub(crate) use self::check::check;
pub(crate) use self::read::{check_nodes, read_all};
use crate::spec::Model;

/// One event of a testnet file.
#[derive(Clone, Debug)]
pub(crate) struct Event {
    pub(crate) line: usize,
    /// The key that names the action in the file.
    pub(crate) word: &'static str,
    pub(crate) action: Action,
    pub(crate) nodes: Vec<String>,
    /// `None` for an event that follows the one above it.
    pub(crate) epoch: Option<u64>,
    pub(crate) phase: Phase,
    pub(crate) after_ms: u64,
    pub(crate) until: Option<Until>,
}

#[derive(Clone, Debug)]
pub(crate) enum Action {
    Stop {
        kill: bool,
    },
    Start,
    Pause,
    Join,
    Command(Vec<String>),
    Track(String),
    Revise(Revision),
    Isolate,
    /// In milliseconds.
    Latency(u64),
    /// In bytes per second.
    Bandwidth(u64),
}

/// The arguments of `ganglion subnet revise`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Revision {
    /// Parameters, as `NAME=VALUE`.
    pub(crate) changes: Vec<String>,
    /// Task params, as `KEY=VALUE`.
    pub(crate) params: Vec<String>,
    pub(crate) tracks: TrackChanges,
    /// The project of an upgrade.
    pub(crate) package: Option<PathBuf>,
}

impl Revision {
    pub(crate) fn track_flags(&self) -> Vec<String> {
        let TrackChanges { track_shares, track_least_score, track_test_size, track_param, .. } =
            &self.tracks;
        let shares = track_shares.iter().map(|text| format!("--track={text}"));
        let scores = track_least_score.iter().map(|text| format!("--track-least-score={text}"));
        let params = track_param.iter().map(|text| format!("--track-param={text}"));
        let sizes = track_test_size.iter().map(|text| format!("--track-test-size={text}"));
        shares.chain(scores).chain(sizes).chain(params).collect()
    }
}

/// The moment at which an event is undone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Until {
    /// This epoch is certified.
    Certified(u64),
    /// These milliseconds have passed since the event took effect.
    Elapsed(u64),
}

/// A part of an epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Phase {
    #[default]
    Tasks,
    Commits,
    Answers,
    Weights,
    Agreement,
}

impl Phase {
    /// Returns the milliseconds from the opening of a full window to this phase.
    pub(crate) const fn offset(self, schedule: &Schedule) -> u64 {
        match self {
            Self::Tasks => 0,
            Self::Commits => schedule.commit,
            Self::Answers => schedule.batches,
            Self::Weights => schedule.weights,
            Self::Agreement => schedule.epoch - 1,
        }
    }
}

impl Action {
    pub(crate) const fn is_network_fault(&self) -> bool {
        matches!(self, Self::Isolate | Self::Latency(_) | Self::Bandwidth(_))
    }

    /// Returns whether the action keeps a running node from following the subnet.
    pub(crate) const fn disrupts_node(&self) -> bool {
        self.is_network_fault() || matches!(self, Self::Pause)
    }
}

impl Event {
    /// Describes the event for the screen and the timeline.
    pub(crate) fn text(&self) -> String {
        let word = self.word;
        let nodes = self.nodes.join(", ");
        match &self.action {
            Action::Command(words) => {
                format!("{word} `{}` for {nodes}", Model::Command(words.clone()))
            }
            Action::Latency(ms) => format!("{word} of {} for {nodes}", units::show_ms(*ms)),
            Action::Bandwidth(bytes) => {
                format!("{word} of {}/s for {nodes}", units::show_size(*bytes))
            }
            Action::Track(track) => format!("{word} {track} for {nodes}"),
            Action::Revise(revision) if revision.tracks.is_given() => {
                format!("{word} {}", revision.track_flags().join(" "))
            }
            Action::Revise(Revision { changes, params, package, .. }) => {
                let package = package.iter().map(|dir| format!("to {}", dir.display()));
                let all: Vec<_> = package.chain(changes.iter().chain(params).cloned()).collect();
                format!("{word} {}", all.join(", "))
            }
            _ => format!("{word} {nodes}"),
        }
    }

    /// Returns a remark if a `revise` adds task params. Without new code, that is often a typo.
    pub(crate) fn new_params(&self, all: &[Self], manifest: &Manifest) -> Option<String> {
        let Action::Revise(own @ Revision { package: None, .. }) = &self.action else {
            return None;
        };

        let mut known = manifest.task.params.clone().unwrap_or_default();
        for other in all {
            let is_earlier =
                other.epoch.zip(self.epoch).map_or(other.line < self.line, |(a, b)| a < b);
            if is_earlier && let Action::Revise(revision) = &other.action {
                for assignment in revision.params.iter().flat_map(|text| text.parse::<Assignment>())
                {
                    // `check` reports an assignment that does not apply.
                    let _ = assignment.apply(&mut known);
                }
            }
        }

        let keys = own.params.iter().filter_map(|text| Some(text.split_once('=')?.0));
        let new: Vec<_> = keys.filter(|key| params::remove(&mut known, key).is_err()).collect();
        (!new.is_empty()).then(|| format!(" (new to the task params: {})", new.join(", ")))
    }

    /// Returns the project of an `upgrade`.
    pub(crate) const fn package(&self) -> Option<&PathBuf> {
        match &self.action {
            Action::Revise(revision) => revision.package.as_ref(),
            _ => None,
        }
    }
}

/// Returns whether a node is left out of genesis, because an event makes it join.
pub(crate) fn joins_late(events: &[Event], name: &str) -> bool {
    let joins = events.iter().filter(|event| matches!(event.action, Action::Join));
    joins.flat_map(|event| &event.nodes).any(|node| node == name)
}

/// Returns whether no event names a node.
pub(crate) fn is_spared(events: &[Event], name: &str) -> bool {
    events.iter().flat_map(|event| &event.nodes).all(|node| node != name)
}

/// Returns whether validators with over 2/3 of the stake can reach each other. Each member is given
/// as its stake and its side of a partition, which is `None` while it is down.
pub(crate) fn has_quorum<S: PartialEq>(members: &[(u64, Option<S>)]) -> bool {
    let total: u128 = members.iter().map(|(stake, _)| u128::from(*stake)).sum();
    members.iter().filter(|(_, side)| side.is_some()).any(|(_, side)| {
        let together = members.iter().filter(|(_, other)| other == side);
        3 * together.map(|(stake, _)| u128::from(*stake)).sum::<u128>() > 2 * total
    })
}
