//! Tests that a node keeps running when its log output fails or blocks.

use std::io::{Read as _, Write as _};

use crate::support::process::{Node, subnet_of_two};
use crate::support::run::Ganglion;

/// Simulates a full log disk or a log collector that has exited.
#[test]
fn node_survives_unwritable_log() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (_, api) = Node::init(&home, "v", "v", &[]);
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let node = Node::run_logging(&home, "v", &api, &[], writer.into());
    node.until_epoch(2);
}

/// Simulates Ctrl-S on a terminal or a paused log collector.
#[test]
fn node_survives_blocked_log_and_flushes_on_exit() {
    /// Default capacity of a Linux pipe.
    const PIPE_BYTES: usize = 1 << 16;
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (_, api) = Node::init(&home, "v", "v", &[]);
    let (mut reader, mut writer) = std::io::pipe().unwrap();
    writer.write_all(&[b'.'; PIPE_BYTES]).unwrap();
    let node = Node::run_logging(&home, "v", &api, &[], writer.into());
    node.until_epoch(2);
    let read = std::thread::spawn(move || {
        let mut log = Vec::new();
        reader.read_to_end(&mut log).map(|_| String::from_utf8_lossy_owned(log))
    });
    drop(node);
    let log = read.join().unwrap().unwrap();
    assert!(log.contains("running") && log.contains("stopping"), "{log}");
}
