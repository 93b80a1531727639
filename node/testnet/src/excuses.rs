//! Derives from the timeline which nodes could not work as usual, and in which epochs.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use crate::history::NodeIndex;
use crate::observe::Observation;
use crate::spec::Role;
use crate::timeline::Entry;

/// How an event affects a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// It is down, paused, or cut off from the quorum.
    Away,
    /// Its link is slow.
    Slowed,
    /// It runs another worker than the one that was measured.
    Replaced,
}

/// The effects of a run's events on each node.
#[derive(Debug, Default)]
pub(crate) struct Excuses(BTreeMap<NodeIndex, Vec<(Effect, RangeInclusive<u64>)>>);

impl Excuses {
    pub(crate) fn new(seen: &Observation, timeline: &[Entry]) -> Self {
        let mut all = Self::default();
        for entry in timeline {
            let Some(began) = entry.began else { continue };
            let ended = entry.ended.map(|ended| ended.epoch);

            for node in affected(seen, entry) {
                // A node needs the following epoch to connect and to catch up.
                let mut add = |effect, last: Option<u64>| {
                    let epochs = began.epoch..=last.map_or(u64::MAX, |last| last + 1);
                    all.0.entry(node).or_default().push((effect, epochs));
                };
                match entry.action {
                    "stop" | "kill" => {
                        let start = entry.next_start(&seen.nodes[node].record.name, timeline);
                        add(Effect::Away, ended.or(start.map(|start| start.epoch)));
                    }
                    "pause" | "isolate" => add(Effect::Away, ended),
                    "latency" | "bandwidth" => add(Effect::Slowed, ended),
                    "start" | "restart" | "join" => add(Effect::Away, ended.or(Some(began.epoch))),
                    "command" => {
                        add(Effect::Away, ended.or(Some(began.epoch)));
                        add(Effect::Replaced, None);
                    }
                    _ => {}
                }
            }
        }
        all
    }

    fn effects(&self, node: NodeIndex, epoch: u64) -> impl Iterator<Item = Effect> {
        let all = self.0.get(&node).into_iter().flatten();
        all.filter(move |(_, epochs)| epochs.contains(&epoch)).map(|(effect, _)| *effect)
    }

    pub(crate) fn has(&self, node: NodeIndex, epoch: u64, effect: Effect) -> bool {
        self.effects(node, epoch).any(|other| other == effect)
    }

    pub(crate) fn affects(&self, node: NodeIndex, epoch: u64) -> bool {
        self.effects(node, epoch).next().is_some()
    }

    pub(crate) fn ever_affects(&self, node: NodeIndex) -> bool {
        self.0.contains_key(&node)
    }
}

/// Returns the nodes that an event names or, for a partition, those on a side without a quorum.
fn affected(seen: &Observation, entry: &Entry) -> Vec<NodeIndex> {
    let (named, others): (Vec<_>, Vec<_>) = (0..seen.nodes.len())
        .partition(|node| entry.nodes.contains(&seen.nodes[*node].record.name));
    if entry.action != "isolate" {
        return named;
    }

    let standings = entry.began.and_then(|began| seen.validators_at(began.epoch.saturating_sub(1)));
    let stake = |side: &[NodeIndex]| -> u128 {
        let records = side.iter().map(|node| &seen.nodes[*node].record);
        let stakes = records.filter(|record| record.role == Role::Validator).map(|record| {
            let Some(standings) = standings else { return record.stake_rao.0 };
            standings.get(&record.hotkey).map_or(0, |validator| validator.stake_rao.0)
        });
        stakes.map(u128::from).sum()
    };
    let total = stake(&named) + stake(&others);
    [named, others].into_iter().filter(|side| stake(side) * 3 <= total * 2).flatten().collect()
}
