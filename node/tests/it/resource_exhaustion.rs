//! Tests that a node names an exhausted resource and does not mistake it for data corruption.

use std::process::{Command, Stdio};

use crate::support::process::{Node, subnet_of_two};
use crate::support::run::Ganglion;

#[test]
fn startup_names_exhausted_file_limit() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    Node::init(&home, "v", "default", &[]);
    home.ok(&["run", "--exit-with-stdin"]);
    for (flag, limit) in (6..=19).map(|limit| ("-n", limit)).chain([("-f", 0)]) {
        let script = format!("ulimit {flag} {limit} && exec \"$0\" run --exit-with-stdin");
        let mut command = Command::new("sh");
        command.args(["-c", &script, env!("CARGO_BIN_EXE_ganglion")]);
        let output =
            command.env("GANGLION_HOME", home.path("home")).stdin(Stdio::null()).output().unwrap();
        let text = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(3), "{script}: {text}");
        assert!(text.contains(&format!("ulimit {flag}")) && !text.contains("damaged"), "{text}");
    }
    assert!(!home.path("home/nodes/default/state.corrupt-1").exists());
}
