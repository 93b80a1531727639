//! The Prometheus configuration that `testnet up` writes for its nodes.
//!
//! Prometheus scrapes each node's API, which serves `/metrics` on loopback without a token, so the
//! nodes need no second listener. The targets are in a file of their own, because Prometheus
//! rereads such a file by itself, and so finds a node that is added while it runs.

use std::path::PathBuf;

use ganglion_base::files::{self, Access, FileError};
use serde_json::{Value, json};

use crate::layout::Layout;
use crate::observe::Observation;

const CONFIGURATION_NAME: &str = "prometheus.yml";
const TARGETS_NAME: &str = "targets.json";

const CONFIGURATION: &str = r#"# Scrapes the nodes of this testnet. `ganglion testnet up` writes this directory again at each start.
---
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - rules.yml

alerting:
  alertmanagers:
    # This is not Alertmanager's usual port, so that a test never pages anyone through an
    # Alertmanager that already runs on this machine.
    - static_configs:
        - targets: ["127.0.0.1:9193"]

scrape_configs:
  - job_name: ganglion
    file_sd_configs:
      - files: [targets.json]
        # Prometheus stops noticing changes when a new testnet replaces the directory.
        refresh_interval: 5s
"#;

/// The names and contents of the files that both `testnet up` and `testnet export` put beside their
/// `prometheus.yml`: the default alert rules, and the Alertmanager configuration for them.
pub(crate) const ALERTING_FILES: [(&str, &str); 2] = [
    ("rules.yml", include_str!("../../../deploy/prometheus/rules/ganglion.yml")),
    ("alertmanager.yml", include_str!("../../../deploy/alertmanager/alertmanager.yml")),
];

/// Writes the files that do not change while the testnet runs, and returns the path to start
/// Prometheus with.
pub(crate) fn write_configuration(layout: &Layout) -> Result<PathBuf, FileError> {
    for (name, text) in ALERTING_FILES {
        write(layout, name, text)?;
    }
    write(layout, CONFIGURATION_NAME, CONFIGURATION)?;
    Ok(layout.prometheus().join(CONFIGURATION_NAME))
}

/// Returns the contents of the targets file.
///
/// A node is listed from its first start, so one that joins late is not reported as down before
/// that. It stays listed when it stops, which is what lets Prometheus report it as down.
pub(crate) fn targets(seen: &Observation) -> Value {
    let started = seen.nodes.iter().filter(|node| node.starts > 0);
    let groups = started.map(|node| {
        let address = format!("127.0.0.1:{}", node.record.api_port);
        // The rules then take a target that leaves this list for a node that was removed.
        json!({"targets": [address], "labels": {"instance": node.record.name, "listed": "true"}})
    });
    groups.collect()
}

/// Replaces the targets file with the result of [`targets`].
pub(crate) fn write_targets(layout: &Layout, targets: &Value) -> Result<(), FileError> {
    write(layout, TARGETS_NAME, &format!("{targets:#}\n"))
}

/// Returns the path of every file that this module writes.
pub(crate) fn paths(layout: &Layout) -> impl Iterator<Item = PathBuf> {
    let names = ALERTING_FILES.map(|(name, _)| name).into_iter();
    names.chain([CONFIGURATION_NAME, TARGETS_NAME]).map(|name| layout.prometheus().join(name))
}

fn write(layout: &Layout, name: &str, text: &str) -> Result<(), FileError> {
    let dir = layout.prometheus();
    files::create_private_dir(&dir)?;
    files::write_atomic(&dir.join(name), text.as_bytes(), Access::Shared, true)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::fleet::Fleet;
    use crate::observe::Life;

    #[test]
    fn a_node_is_a_target_from_its_first_start_and_stays_one_when_it_stops() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path()).unwrap();
        let mut seen = crate::table::tests::observation();
        for (node, port) in seen.nodes.iter_mut().zip(10_001..) {
            node.record.api_port = port;
            node.starts = 0;
        }
        let fleet = Fleet::new(layout, PathBuf::new(), String::new(), true, seen);
        let saved = || {
            fleet.save();
            let text = fs::read_to_string(dir.path().join("prometheus/targets.json")).unwrap();
            text.parse::<Value>().unwrap()
        };
        assert_eq!(saved(), json!([]));

        let listed = json!([{"targets": ["127.0.0.1:10002"], "labels": {"instance": "m1", "listed": "true"}}]);
        fleet.seen().node_mut("m1").unwrap().begin_life(Some(1));
        assert_eq!(saved(), listed);

        fleet.seen().node_mut("m1").unwrap().end_life(Life::Stopped);
        assert_eq!(saved(), listed);
    }

    #[test]
    fn purging_removes_the_configuration_and_keeps_the_users_files() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(&dir.path().join("net")).unwrap();
        let configuration = write_configuration(&layout).unwrap();
        write_targets(&layout, &json!([])).unwrap();
        let own = configuration.with_file_name("own-rules.yml");
        fs::write(&own, "groups: []").unwrap();

        layout.purge().unwrap();
        assert!(own.exists() && !configuration.exists());

        fs::remove_file(own).unwrap();
        layout.purge().unwrap();
        assert!(!layout.dir().exists());
    }
}
