//! Everything that a release stored still opens, and everything it offered is still offered.
//!
//! The fixtures are in `tests/fixtures/release`. Removals and changes fail. Additions pass, except
//! fields and variants of public Rust types. `scripts/release/public_items.py` checks new Rust items.

mod compare;
mod extensions;
mod features;
mod interfaces;
mod rules_2;
mod rules_3;
mod running;
mod rust_api;
mod stored;

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::process::free_port;
use crate::run::{CommandOutput, Ganglion};

/// A released commit, which is also the name of its fixture directory.
#[derive(Clone, Copy)]
struct Release {
    commit: &'static str,
    /// No recorded node has certified a later epoch.
    last_epoch: u64,
}

const FIRST: Release = Release { commit: "64a8e2b", last_epoch: 12 };
const SECOND: Release = Release { commit: "3beb3b8f", last_epoch: 367 };
const THIRD: Release = Release { commit: "aa083e49", last_epoch: 379 };
const FOURTH: Release = Release { commit: "244c934f", last_epoch: 379 };
const FIFTH: Release = Release { commit: "db92085a", last_epoch: 379 };
const RELEASES: [Release; 5] = [FIRST, SECOND, THIRD, FOURTH, FIFTH];

/// Makes a test for each release out of functions that take a [`Release`].
macro_rules! test_each_release {
    ($($name:ident),+ $(,)?) => {$(
        mod $name {
            #[test]
            fn release_64a8e2b() {
                super::$name(crate::release::FIRST);
            }

            #[test]
            fn release_3beb3b8f() {
                super::$name(crate::release::SECOND);
            }

            #[test]
            fn release_aa083e49() {
                super::$name(crate::release::THIRD);
            }

            #[test]
            fn release_244c934f() {
                super::$name(crate::release::FOURTH);
            }

            #[test]
            fn release_db92085a() {
                super::$name(crate::release::FIFTH);
            }
        }
    )+};
}
use test_each_release;

impl Release {
    fn fixture(self, name: &str) -> PathBuf {
        let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/release");
        fixtures.join(self.commit).join(name)
    }

    fn recorded(self, name: &str) -> Value {
        serde_json::from_slice(&std::fs::read(self.fixture(name)).unwrap()).unwrap()
    }

    /// Returns the recorded commands of a group, in order.
    fn steps(self, group: &str) -> Vec<Value> {
        let mut steps = self.recorded("commands.json")[group].as_array().unwrap().clone();
        // The first two releases wrongly reported the signers' current stake for past epochs.
        let rows = steps.iter_mut().filter_map(|step| step["output"].as_array_mut()).flatten();
        let rows = rows.filter(|_| [FIRST.commit, SECOND.commit].contains(&self.commit));
        for stake in rows.filter_map(|row| row.get_mut("signed_rao")) {
            *stake = "<number>".into();
        }
        // 0.2.0 wrongly listed its own directory `packages` as a stray.
        for strays in steps.iter_mut().filter_map(|step| step.pointer_mut("/output/strays")) {
            *strays = Value::Array(Vec::new());
        }
        assert!(!steps.is_empty(), "no commands in group {group}");
        steps
    }

    /// Runs a group of commands on a fresh copy of the files.
    fn replay(self, group: &str) {
        let (files, steps) = (Files::unpack(self), self.steps(group));
        assert_none(&steps.iter().flat_map(|step| files.differences(step)).collect::<Vec<_>>());
    }
}

/// A fresh copy of the files that the release wrote.
struct Files {
    home: Ganglion,
    /// API address of the validator.
    api: String,
}

impl Files {
    fn unpack(release: Release) -> Self {
        Self::of(&release.fixture("files.tar.gz"))
    }

    fn of(archive: &Path) -> Self {
        let home = Ganglion::new();
        let mut tar = Command::new("tar");
        tar.arg("-xzf").arg(archive).arg("-C").arg(home.path(""));
        assert!(tar.status().expect("tar runs").success());
        Self { home, api: format!("127.0.0.1:{}", free_port()) }
    }

    fn run(&self, command: &str) -> CommandOutput {
        let args: Vec<&str> = command.split(' ').chain(["--json"]).collect();
        self.home.run_with(&args, &[("GANGLION_API", &self.api)], "")
    }

    /// Runs a recorded command and returns how its result differs from the recorded one.
    fn differences(&self, step: &Value) -> Vec<String> {
        step_differences(step, &self.run(step["command"].as_str().unwrap()))
    }
}

fn step_differences(step: &Value, run: &CommandOutput) -> Vec<String> {
    let command = step["command"].as_str().unwrap();
    if !step["exit"].is_null() && step["exit"] != run.code {
        return vec![format!("ganglion {command}: expected exit {}: {run:?}", step["exit"])];
    }
    let text = if run.out.is_empty() { run.err.trim() } else { run.out.trim() };
    let output = serde_json::from_str(text).unwrap_or_else(|_| Value::from(text));
    compare::differences(&format!("ganglion {command}: "), &step["output"], &output)
}

#[track_caller]
fn assert_none(differences: &[String]) {
    assert!(differences.is_empty(), "incompatible with the release:\n{}", differences.join("\n"));
}
