//! Progress output of a running testnet: epochs, loading and failing workers, causes of lost score.

use std::collections::BTreeSet;

use ganglion_api::states::WorkerStatus;
use ganglion_base::units;

use super::contest::{self, Contest};
use super::external;
use crate::live::LiveFaults;
use crate::observe::{Life, NodeView, Observation};
use crate::screen::{self, Screen};
use crate::setup::explorer_url;
use crate::{problems, table};

/// Prints progress messages, each only once.
#[derive(Debug, Default)]
pub(super) struct ProgressReporter {
    has_external_weights: bool,
    /// The last epoch whose summary was printed.
    epoch: u64,
    genesis_noted: bool,
    /// Node and cause of every problem that was printed.
    problems: BTreeSet<(String, String)>,
}

impl ProgressReporter {
    pub(super) fn new(has_external_weights: bool) -> Self {
        Self { has_external_weights, ..Self::default() }
    }

    pub(super) fn print(
        &mut self,
        seen: &Observation,
        history: &crate::history::History,
        contest: Option<&Contest>,
        faults: &LiveFaults,
        chain: &str,
        screen: &mut Screen,
    ) {
        let now = units::now_ms();
        for (epoch, detail) in seen.epochs.range(self.epoch + 1..) {
            screen.sentence(&match contest {
                _ if history.track_pay.contains_key(epoch) => table::sentence_with(
                    seen,
                    detail,
                    &crate::tracks::clause(&history.track_pay[epoch]),
                ),
                Some(_) => table::sentence_with(seen, detail, &contest::describe_pay(seen, detail)),
                None if self.has_external_weights => {
                    table::sentence_with(seen, detail, &external::describe_pay(seen, detail))
                }
                None => table::sentence(seen, detail),
            });
            self.epoch = *epoch;
        }
        if !self.genesis_noted && now >= seen.genesis_ms {
            self.genesis_noted = true;
            screen.note("genesis: the first window is open");
            if !self.has_external_weights {
                note_unready(seen, screen);
            }
        }
        for node in seen.nodes.iter().filter(|node| node.worker_is(WorkerStatus::Failing)) {
            let name = &node.record.name;
            if self.problems.insert((name.clone(), "failing".into())) {
                let why = node.obstacle.as_deref().unwrap_or("the worker failed");
                screen.note(&format!("{name}: {why}"));
            }
        }
        // Lag by one epoch, so that a miner's own report arrives before a validator's report about
        // it is used.
        for problem in problems::up_to(seen, self.epoch.saturating_sub(1)) {
            // Endpoint warnings were already printed when they arrived.
            if problem.cause != problems::SUBTENSOR_WARNING
                && self.problems.insert((problem.node.clone(), problem.cause.clone()))
            {
                let count =
                    self.problems.iter().filter(|(_, cause)| *cause == problem.cause).count();
                if count <= problems::SHOWN_PER_CAUSE {
                    screen.note(&problem.sentence());
                } else if count == problems::SHOWN_PER_CAUSE + 1 {
                    screen.note(&format!("more nodes have the problem `{}`", problem.cause));
                }
            }
        }
        if screen.is_live() {
            let running = seen.nodes.iter().filter(|node| node.life == Life::Running);
            let explorer = explorer_url(running.map(|node| &node.record)).map(|line| line + "\n");
            let standings = contest.map_or_default(|contest| contest.standings(seen));
            screen.table(
                &(table::render_short(seen, now, screen::width(), faults)
                    + &crate::tracks::render(crate::tracks::rows(seen, &history.tracks))
                    + &standings
                    + chain
                    + &explorer.unwrap_or_default()),
            );
        } else {
            screen.progress(&table::loading(seen));
        }
    }
}

fn note_unready(seen: &Observation, screen: &mut Screen) {
    let is_unready = |node: &&NodeView| {
        node.record.from_genesis
            && node.record.has_worker()
            && node.life == Life::Running
            && !node.worker_is(WorkerStatus::Ready)
    };
    let nodes = seen.nodes.iter().filter(is_unready);
    let names: Vec<&str> = nodes.map(|node| node.record.name.as_str()).collect();
    if !names.is_empty() {
        screen.note(&format!(
            "not ready at genesis: {}; give workers more time with --genesis-in",
            names.join(", ")
        ));
    }
}
