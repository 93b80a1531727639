//! What events add to the live table, because no node's status shows it.

use std::collections::BTreeSet;

use crate::events::{Action, Event};
use crate::history::HALT_LENGTHS;
use crate::node_state::NodeState;
use crate::observe::NodeView;
use crate::timeline::Moment;

/// The network faults in force, and a halt.
#[derive(Debug, Default)]
pub(crate) struct LiveFaults {
    isolated: BTreeSet<String>,
    slowed: BTreeSet<String>,
    /// The opening of the open epoch, and its length in milliseconds.
    open: Option<(Moment, u64)>,
}

impl LiveFaults {
    pub(crate) fn new<'a>(
        in_force: impl Iterator<Item = &'a Event>,
        opened: Moment,
        epoch_ms: u64,
    ) -> Self {
        let open = (opened.epoch > 0).then_some((opened, epoch_ms));
        let mut faults = Self { open, ..Self::default() };
        for event in in_force {
            match event.action {
                Action::Isolate => faults.isolated.extend(event.nodes.clone()),
                Action::Latency(_) | Action::Bandwidth(_) => {
                    faults.slowed.extend(event.nodes.clone())
                }
                _ => {}
            }
        }
        faults
    }

    /// Returns a node's state. A fault replaces only `running`, so that it hides nothing worse.
    pub(crate) fn state(&self, node: &NodeView) -> NodeState {
        let name = &node.record.name;
        match NodeState::of(node) {
            NodeState::Running if self.isolated.contains(name) => NodeState::Isolated,
            NodeState::Running if self.slowed.contains(name) => NodeState::Slowed,
            state => state,
        }
    }

    pub(crate) fn halt_line(&self, now_ms: u64) -> Option<String> {
        let (Moment { epoch, time_ms }, length_ms) = self.open?;
        let open_ms = now_ms.saturating_sub(time_ms);
        (open_ms > HALT_LENGTHS * length_ms).then(|| {
            format!(
                "The subnet has halted: epoch {epoch} has been open for {} s.\n",
                open_ms / 1_000
            )
        })
    }
}
