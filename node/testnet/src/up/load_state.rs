//! Runs the `[load]` of a testnet file alongside the nodes.

use std::sync::Arc;

use ganglion_base::text::counted;
use tokio::task::JoinHandle;

use crate::events::{Event, is_spared, joins_late};
use crate::fleet::Fleet;
use crate::load::{Load, LoadError, Plan, Report};
use crate::screen::Screen;

/// The state of the load generator.
#[derive(Debug)]
pub(super) enum LoadState {
    /// The testnet file has no `[load]` table.
    None,
    /// The generator is waiting for genesis.
    Waiting(Plan),
    /// The generator is running.
    Running(JoinHandle<Result<Report, LoadError>>),
    /// The generator ended with a report or an error message.
    Ended(Result<Report, String>),
}

impl LoadState {
    pub(super) fn new(plan: Option<Plan>) -> Self {
        plan.map_or(Self::None, Self::Waiting)
    }

    /// Starts the generator at genesis, and collects its result when it ends.
    pub(super) async fn advance(
        &mut self,
        fleet: &Arc<Fleet>,
        events: &[Event],
        genesis: bool,
        screen: &mut Screen,
    ) {
        match self {
            Self::Waiting(plan) if genesis => {
                let plan = *plan;
                let Plan { operations, epochs, seed } = plan;
                let each = if epochs == 1 { "in " } else { "in each of " };
                screen.note(&format!(
                    "load: {} {each}{}, seed {seed}",
                    counted(operations, "operation"),
                    counted(epochs, "epoch")
                ));

                let layout = fleet.layout.clone();
                // The load needs nodes that stay reachable, and must not spend a late node's stake.
                let mut state = fleet.state();
                state.nodes.retain(|node| !joins_late(events, &node.name));
                for node in &mut state.nodes {
                    if !is_spared(events, &node.name) {
                        node.pid = None;
                    }
                }
                let work = move || Load::new(&layout, &state, plan)?.run(plan, |_| {});
                *self = Self::Running(tokio::task::spawn_blocking(work));
            }
            Self::Running(task) if task.is_finished() => {
                let ended = match task.await {
                    Ok(report) => report.map_err(|error| error.to_string()),
                    Err(error) => Err(error.to_string()),
                };
                *self = Self::Ended(ended);
            }
            _ => {}
        }
    }

    /// Returns whether the generator has ended or was never configured.
    pub(super) const fn is_over(&self) -> bool {
        matches!(self, Self::None | Self::Ended(_))
    }

    /// Returns the generator's report, or an error message if it did not complete.
    pub(super) fn report(&self) -> Result<Option<&Report>, String> {
        match self {
            Self::None => Ok(None),
            Self::Waiting(_) => Err("it never started".into()),
            Self::Running(_) => Err("it was still running when the run ended".into()),
            Self::Ended(ended) => ended.as_ref().map(Some).map_err(Clone::clone),
        }
    }
}
