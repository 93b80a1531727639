//! Orders network faults from the nodes, and checks that they have applied them.
//!
//! Each node enforces its own part, which it reads from a file in its directory.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::num::NonZeroU64;
use std::path::Path;
use std::sync::MutexGuard;
use std::time::Duration;

use ganglion_base::files::{self, FileError};
use ganglion_runtime::{FAULTS_APPLIED_FILE, FAULTS_FILE, FaultOrder};

use crate::fleet::Fleet;
use crate::observe::Life;

/// The highest latency of a node. No request survives it.
pub(crate) const LATENCY_MAX: Duration = Duration::from_secs(10);
/// The lowest bandwidth of a node, in bytes per second.
pub(crate) const BANDWIDTH_MIN: u64 = 1_000;

/// All network faults of a testnet, by node name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Faults {
    /// Two nodes reach each other only if they are in exactly the same of these sets.
    pub(crate) isolated: Vec<BTreeSet<String>>,
    /// Time added to a node's round trips.
    pub(crate) latency: BTreeMap<String, Duration>,
    /// A node's bytes per second in each direction.
    pub(crate) bandwidth: BTreeMap<String, u64>,
}

/// The faults that the nodes were last given.
#[derive(Debug, Default)]
pub(crate) struct Ordered {
    faults: Faults,
    number: u64,
    /// The hotkeys of the nodes that existed then, by name.
    hotkeys: BTreeMap<String, String>,
}

impl Ordered {
    fn order_for(&self, name: &str) -> FaultOrder {
        let Faults { isolated, latency, bandwidth } = &self.faults;
        let is_isolated = isolated.iter().any(|set| set.contains(name));
        let reaches =
            |other: &str| isolated.iter().all(|set| set.contains(name) == set.contains(other));

        // An isolated node lists those that it reaches, so that no unknown node can be a bridge.
        let listed = self.hotkeys.iter().filter(|(other, _)| reaches(other) == is_isolated);
        let latency = latency.get(name).map_or(0, Duration::as_millis);
        FaultOrder {
            number: self.number,
            is_isolated,
            peers: listed.map(|(_, hotkey)| hotkey.clone()).collect(),
            latency_ms: latency.try_into().unwrap_or(u32::MAX),
            bandwidth: bandwidth.get(name).copied().and_then(NonZeroU64::new),
        }
    }
}

/// Replaces an order atomically. It is not synced, so that all nodes get theirs at about one time.
fn write_order(path: &Path, order: &FaultOrder) -> io::Result<()> {
    let temporary = path.with_extension("new");
    std::fs::write(&temporary, serde_json::to_vec(order)?)?;
    std::fs::rename(temporary, path)
}

impl Fleet {
    fn ordered_faults(&self) -> MutexGuard<'_, Option<Ordered>> {
        self.network.lock().expect("the lock is not poisoned")
    }

    /// Replaces all network faults. Only nodes that start after the first call can apply any.
    pub(crate) fn set_faults(&self, faults: Faults) -> Result<(), FileError> {
        let mut ordered = self.ordered_faults();
        let ordered = ordered.get_or_insert_default();
        ordered.faults = faults;
        self.write_orders(ordered)
    }

    fn write_orders(&self, ordered: &mut Ordered) -> Result<(), FileError> {
        let nodes = self.state().nodes;
        ordered.hotkeys = nodes.into_iter().map(|node| (node.name, node.hotkey)).collect();
        ordered.number += 1;

        for name in ordered.hotkeys.keys() {
            let path = self.layout.node(name).join(FAULTS_FILE);
            let written = write_order(&path, &ordered.order_for(name));
            written.map_err(|source| FileError::Io { verb: "write", path, source })?;
        }
        Ok(())
    }

    /// Gives a node that is about to start the current faults.
    pub(crate) fn prepare_faults(&self, name: &str) -> io::Result<()> {
        let mut ordered = self.ordered_faults();
        let Some(ordered) = ordered.as_mut() else { return Ok(()) };

        // The others' orders may have to name a new node's key.
        if !ordered.hotkeys.contains_key(name) {
            self.write_orders(ordered).map_err(io::Error::other)?;
        }

        // An earlier process's confirmation says nothing about this one.
        std::fs::write(self.layout.node(name).join(FAULTS_APPLIED_FILE), "")
    }

    /// Returns the running nodes that have not confirmed the current faults.
    pub(crate) fn unapplied_faults(&self) -> Vec<String> {
        let number = self.ordered_faults().as_ref().map(|ordered| ordered.number.to_string());
        let Some(number) = number else { return Vec::new() };
        let has_applied = |name: &str| {
            let path = self.layout.node(name).join(FAULTS_APPLIED_FILE);
            files::read_text(&path, 32).is_ok_and(|text| text == number)
        };

        let seen = self.seen();
        let running = seen.nodes.iter().filter(|node| node.life == Life::Running);
        running.map(|node| node.record.name.clone()).filter(|name| !has_applied(name)).collect()
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::{Coldkey, Hotkey, Rao};

    use super::*;
    use crate::behaviour::Behaviour;
    use crate::layout::Layout;
    use crate::observe::{NodeView, Observation};
    use crate::setup::NodeRecord;
    use crate::spec::{NodeSpec, Role};

    /// Each letter names a node.
    fn isolating(sets: &[&str]) -> Faults {
        let isolated = sets.iter().map(|set| set.chars().map(String::from).collect()).collect();
        Faults { isolated, ..Faults::default() }
    }

    fn add_running(fleet: &Fleet, name: &str) {
        let spec = NodeSpec {
            name: name.into(),
            role: Role::Miner,
            stake: Rao::ZERO,
            model: None,
            behaviour: Behaviour::Honest,
        };
        let record = NodeRecord::new(&spec, Hotkey::new([1; 32]), Coldkey::new([2; 32]));
        let mut node = NodeView::new(NodeRecord { hotkey: name.into(), ..record });
        node.begin_life(None);

        std::fs::create_dir_all(fleet.layout.node(name)).unwrap();
        fleet.seen().nodes.push(node);
        fleet.prepare_faults(name).unwrap();
    }

    #[test]
    fn nodes_reach_each_other_only_within_the_same_sets() {
        let hotkeys = "abcde".chars().map(|name| (name.into(), name.into())).collect();
        let ordered = Ordered { faults: isolating(&["abc", "cd"]), number: 1, hotkeys };
        for (name, is_isolated, peers) in
            [("a", true, "ab"), ("c", true, "c"), ("d", true, "d"), ("e", false, "abcd")]
        {
            let order = ordered.order_for(name);
            assert_eq!((order.is_isolated, &*order.peers.concat()), (is_isolated, peers));
        }
    }

    #[test]
    fn late_and_restarted_nodes_must_confirm_the_current_faults() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path()).unwrap();
        let fleet = Fleet::new(layout, "".into(), String::new(), false, Observation::default());
        let confirm = |name| {
            let dir = fleet.layout.node(name);
            let order = std::fs::read(dir.join(FAULTS_FILE)).unwrap();
            let order: FaultOrder = serde_json::from_slice(&order).unwrap();
            std::fs::write(dir.join(FAULTS_APPLIED_FILE), order.number.to_string()).unwrap();
            order.peers.concat()
        };

        add_running(&fleet, "a");
        assert!(!fleet.layout.node("a").join(FAULTS_FILE).exists());
        fleet.set_faults(isolating(&["ab"])).unwrap();
        assert_eq!(confirm("a"), "a");
        assert!(fleet.unapplied_faults().is_empty());

        add_running(&fleet, "b");
        assert_eq!(fleet.unapplied_faults(), ["a", "b"]);
        assert_eq!(["a", "b"].map(confirm), ["ab", "ab"]);

        fleet.prepare_faults("a").unwrap();
        assert_eq!(fleet.unapplied_faults(), ["a"]);
    }
}
