//! Everything that release 64a8e2b stored still opens, and everything it offered is still offered.
//!
//! The fixtures are in `tests/fixtures/release`. Additions pass; removals and changes fail.

mod compare;
mod interfaces;
mod running;
mod rust_api;
mod stored;

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::process::free_port;
use crate::run::Ganglion;

fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/release").join(name)
}

fn recorded(name: &str) -> Value {
    serde_json::from_slice(&std::fs::read(fixture(name)).unwrap()).unwrap()
}

/// A fresh copy of the files that the release wrote.
struct Files {
    home: Ganglion,
    /// API address of the validator.
    api: String,
}

impl Files {
    fn unpack() -> Self {
        let home = Ganglion::new();
        let mut tar = Command::new("tar");
        tar.arg("-xzf").arg(fixture("files.tar.gz")).arg("-C").arg(home.path(""));
        assert!(tar.status().expect("tar runs").success());
        Self { home, api: format!("127.0.0.1:{}", free_port()) }
    }

    /// Runs a recorded command and returns how its result differs from the recorded one.
    fn differences(&self, step: &Value) -> Vec<String> {
        let command = step["command"].as_str().unwrap();
        let args: Vec<&str> = command.split(' ').chain(["--json"]).collect();
        let ended = self.home.run_with(&args, &[("GANGLION_API", &self.api)], "");
        if !step["exit"].is_null() && step["exit"] != ended.code {
            return vec![format!("ganglion {command}: expected exit {}: {ended:?}", step["exit"])];
        }
        let text = if ended.out.is_empty() { ended.err.trim() } else { ended.out.trim() };
        let output = serde_json::from_str(text).unwrap_or_else(|_| Value::from(text));
        compare::differences(&format!("ganglion {command}: "), &step["output"], &output)
    }
}

/// The recorded commands of a group, in order.
fn steps(group: &str) -> Vec<Value> {
    let steps = recorded("commands.json")[group].as_array().unwrap().clone();
    assert!(!steps.is_empty(), "no commands in group {group}");
    steps
}

/// Runs a group of commands on a fresh copy of the files.
fn replay(group: &str) {
    let files = Files::unpack();
    assert_none(&steps(group).iter().flat_map(|step| files.differences(step)).collect::<Vec<_>>());
}

#[track_caller]
fn assert_none(differences: &[String]) {
    assert!(differences.is_empty(), "incompatible with the release:\n{}", differences.join("\n"));
}
