//! Keeps, for each epoch, what nodes report only briefly or forget in a restart: rounds, notices,
//! round trips, and when the epoch opened.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::MutexGuard;

use ganglion_api::rounds::Rounds;
use serde::Serialize;

use crate::fleet::Fleet;
use crate::observe::{self, Observation, Reply};
use crate::problems;
use crate::spec::Role;

/// An epoch that is open for more than this many epoch lengths is a halt. Nodes then call it missed.
pub(crate) const HALT_LENGTHS: u64 = 3;

/// A node's position in [`Observation::nodes`].
pub(crate) type NodeIndex = usize;

/// One miner's part in a validator's round.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Answers {
    pub(crate) count: u32,
    pub(crate) score: Option<f64>,
}

/// A validator's round whose result is known.
#[derive(Clone, Debug)]
pub(crate) struct Round {
    pub(crate) tasks: u32,
    /// 0 in a void round.
    pub(crate) scored_tasks: u32,
    /// Whether the round had the cause `no_answers`.
    pub(crate) lacked_answers: bool,
    pub(crate) miners: BTreeMap<NodeIndex, Answers>,
}

impl Round {
    pub(crate) const fn is_scored(&self) -> bool {
        self.scored_tasks > 0
    }
}

/// What one node reported about one epoch.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sample {
    /// The notices' codes, or `None` if the node answered no poll in this epoch.
    pub(crate) notices: Option<BTreeSet<String>>,
    pub(crate) round: Option<Round>,
    /// Whether the node dropped its report of the round before it was read.
    pub(crate) is_lost: bool,
    /// The round trips that validators measured on their links with this node.
    pub(crate) round_trips_ms: Vec<f64>,
}

/// A time in which the subnet certified nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Halt {
    /// The epoch that stayed open.
    pub(crate) epoch: u64,
    /// For how long it was open.
    pub(crate) open_ms: u64,
    /// Whether it was certified before the run ended.
    pub(crate) ended: bool,
}

#[derive(Clone, Copy, Debug)]
struct Opening {
    time_ms: u64,
    /// The epoch's length, which a revision may change.
    length_ms: u64,
}

/// The history of a run. It grows with each epoch, so only a run with an end keeps one.
#[derive(Debug, Default)]
pub(crate) struct History {
    samples: BTreeMap<(NodeIndex, u64), Sample>,
    openings: BTreeMap<u64, Opening>,
    /// The epoch that was open when an event last started each node.
    pub(crate) starts: BTreeMap<String, u64>,
    /// The validators' anchors on the testnet's chain, or `None` if it could not be read.
    pub(crate) anchors: Option<Vec<ganglion_chain::Found>>,
    /// The pay of each epoch that had tracks, and the latest tracks. Every run keeps these.
    pub(crate) track_pay: BTreeMap<u64, ganglion_api::history::Payouts>,
    pub(crate) tracks: Vec<ganglion_api::TrackRow>,
    /// The leaderboards when the run ended.
    pub(crate) rankings: Vec<crate::rankings::TrackRanking>,
    /// The late miners that are not on their track yet.
    pub(crate) unplaced: BTreeSet<String>,
    /// When the run ended, in Unix milliseconds.
    pub(crate) end_ms: u64,
}

fn by_hotkey(seen: &Observation) -> BTreeMap<&str, NodeIndex> {
    seen.nodes.iter().map(|node| node.record.hotkey.as_str()).zip(0..).collect()
}

impl History {
    pub(crate) fn sample(&self, node: NodeIndex, epoch: u64) -> Option<&Sample> {
        self.samples.get(&(node, epoch))
    }

    fn sample_mut(&mut self, node: NodeIndex, epoch: u64) -> &mut Sample {
        self.samples.entry((node, epoch)).or_default()
    }

    /// Drops the rounds that were certified before a node started. It opens them while it catches up.
    pub(crate) fn drop_past_rounds(&self, name: &str, rounds: &mut Rounds) {
        if let Some(first) = self.starts.get(name) {
            rounds.rounds.retain(|round| round.epoch >= *first);
        }
    }

    /// Records a reply that arrived at `now_ms`.
    pub(crate) fn record(&mut self, seen: &Observation, reply: &Reply, now_ms: u64) {
        let node = seen.nodes.iter().position(|node| node.record.name == reply.name);
        let Some((node, status)) = node.zip(reply.status.as_ref()) else { return };
        if now_ms < seen.genesis_ms {
            return;
        }

        // The notices of a node that lags belong to the subnet's epoch, as events do.
        let known = self.openings.last_key_value().map_or(1, |(epoch, _)| *epoch);
        let open = known.max(status.epoch + 1);
        let time_ms = if open == 1 { seen.genesis_ms } else { now_ms };
        self.openings.entry(open).or_insert(Opening { time_ms, length_ms: status.epoch_ms });
        self.sample_mut(node, open).notices.get_or_insert_default().extend(reply.notices.clone());

        for peer in reply.peers.iter().filter(|peer| peer.connected) {
            let Some(other) = seen.nodes.iter().position(|node| node.record.hotkey == peer.hotkey)
            else {
                continue;
            };
            // Peers are read once an epoch is certified, so the pings belong to that epoch.
            for end in [node, other] {
                self.sample_mut(end, open - 1).round_trips_ms.extend(peer.rtt_ms);
            }
        }

        for epoch in reply.lost_rounds.clone() {
            self.sample_mut(node, epoch).is_lost = true;
        }
        if let Some(rounds) = &reply.rounds {
            self.record_rounds(seen, node, rounds);
        }
    }

    /// Records a node's rounds. One that was neither finished nor scored tells nothing about miners.
    pub(crate) fn record_rounds(&mut self, seen: &Observation, node: NodeIndex, rounds: &Rounds) {
        for report in &rounds.rounds {
            let sample = self.sample_mut(node, report.epoch);
            let Some(own) = &report.validator else { continue };
            let has_scores = own.miners.iter().any(|miner| miner.score.is_some());
            // A crowded heat's round counts once, in the epoch in which it ends.
            let goes_on =
                report.problems.iter().any(|problem| problem.cause == problems::CONTINUED);
            if own.miners.is_empty() || !(has_scores || (report.finished && !goes_on)) {
                continue;
            }

            let nodes = by_hotkey(seen);
            let miners = own.miners.iter().filter_map(|miner| {
                let answers = Answers { count: miner.answered, score: miner.score };
                Some((*nodes.get(miner.hotkey.as_str())?, answers))
            });
            let round = Round {
                tasks: own.tasks,
                scored_tasks: if own.void { 0 } else { own.scored_tasks.max(has_scores.into()) },
                lacked_answers: report.problems.iter().any(|problem| problem.cause == "no_answers"),
                miners: miners.collect(),
            };

            // A node that restarts opens the same epoch again, and reports it as empty.
            if round.is_scored() || !sample.round.as_ref().is_some_and(Round::is_scored) {
                sample.round = Some(round);
            }
        }
    }

    /// Returns when an epoch opened, and when it closed or the run ended.
    pub(crate) fn times(&self, epoch: u64) -> Option<(u64, u64)> {
        let next = self.openings.range(epoch + 1..).next();
        Some((self.openings.get(&epoch)?.time_ms, next.map_or(self.end_ms, |(_, at)| at.time_ms)))
    }

    /// Returns the halts up to epoch `last`.
    pub(crate) fn halts(&self, last: u64) -> Vec<Halt> {
        let halt = |(&epoch, opening): (&u64, &Opening)| {
            let next = self.openings.range(epoch + 1..).next();
            let closed_ms = next.map_or(self.end_ms, |(_, next)| next.time_ms);
            let open_ms = closed_ms.saturating_sub(opening.time_ms);

            // Several epochs may have passed between two polls.
            let epochs = next.map_or(1, |(next, _)| next - epoch);
            let is_halt = open_ms > HALT_LENGTHS * epochs * opening.length_ms;
            is_halt.then_some(Halt { epoch, open_ms, ended: next.is_some() })
        };
        self.openings.range(..=last).filter_map(halt).collect()
    }
}

impl Fleet {
    pub(crate) fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock().expect("the lock is not poisoned")
    }

    /// Reads the rounds of a node that is about to stop or pause, since it may never report them.
    pub(crate) async fn save_rounds(&self, name: &str) {
        let found = self.seen().nodes.iter().zip(0..).find_map(|(view, node)| {
            let is_asked = view.record.name == name && view.status.is_some();
            let has_uid = matches!(view.record.role, Role::Miner | Role::Validator);
            (is_asked && has_uid).then(|| (node, view.record.api(), view.certified() + 1))
        });
        let Some((node, api, unread)) = found else { return };
        let token = self.token_of(name);
        let rounds = tokio::task::spawn_blocking(move || observe::last_rounds(&api, token)).await;

        let mut seen = self.seen();
        let mut history = self.history();
        if let Ok(Some(mut rounds)) = rounds {
            history.drop_past_rounds(name, &mut rounds);
            history.record_rounds(&seen, node, &rounds);
            problems::record(&mut seen, name, &rounds);
        } else if unread <= seen.newest() {
            let sample = history.sample_mut(node, unread);
            sample.is_lost = sample.round.is_none();
        }
    }
}
