//! Opens the fixtures in `tests/fixtures/release`, and compares today's results with theirs.

mod compare;
pub(crate) mod pruned;

use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use ganglion_base::pause;
use ganglion_runtime::prizes::RefereeSettings;
use ganglion_watchdog::WATCHDOG;
use serde_json::Value;

use crate::support::process::{Node, free_port, peer_of};
use crate::support::run::{CommandOutput, Ganglion};

pub(crate) use self::compare::differences;

/// A released commit, which is also the name of its fixture directory.
#[derive(Clone, Copy)]
pub(crate) struct Release {
    pub(crate) commit: &'static str,
    /// No recorded node has certified a later epoch.
    pub(crate) last_epoch: u64,
}

pub(crate) const FIRST: Release = Release { commit: "64a8e2b", last_epoch: 12 };
pub(crate) const SECOND: Release = Release { commit: "3beb3b8f", last_epoch: 367 };
pub(crate) const THIRD: Release = Release { commit: "aa083e49", last_epoch: 379 };
pub(crate) const FOURTH: Release = Release { commit: "244c934f", last_epoch: 379 };
pub(crate) const FIFTH: Release = Release { commit: "db92085a", last_epoch: 379 };
pub(crate) const SIXTH: Release = Release { commit: "df9ba83b", last_epoch: 379 };
pub(crate) const SEVENTH: Release = Release { commit: "ad3de44f", last_epoch: 379 };
pub(crate) const EIGHTH: Release = Release { commit: "0f056c8d", last_epoch: 379 };
/// The release whose interfaces are guarded. Of the others, only the stored data is.
pub(crate) const NEWEST: Release = EIGHTH;

/// Makes tests out of functions that take a [`Release`], for the named release and each later one.
#[allow(unused_macros, reason = "not used by `slow`")]
macro_rules! test_since {
    ($first:ident: $($name:ident),+ $(,)?) => {$(
        mod $name {
            use crate::support::release::test_since;
            test_since!($first $name);
        }
    )+};
    (FIRST $name:ident) => { test_since!($name, release_64a8e2b, FIRST, SECOND); };
    (SECOND $name:ident) => { test_since!($name, release_3beb3b8f, SECOND, THIRD); };
    (THIRD $name:ident) => { test_since!($name, release_aa083e49, THIRD, FOURTH); };
    (FOURTH $name:ident) => { test_since!($name, release_244c934f, FOURTH, FIFTH); };
    (FIFTH $name:ident) => { test_since!($name, release_db92085a, FIFTH, SIXTH); };
    (SIXTH $name:ident) => { test_since!($name, release_df9ba83b, SIXTH, SEVENTH); };
    (SEVENTH $name:ident) => { test_since!($name, release_ad3de44f, SEVENTH, EIGHTH); };
    (EIGHTH $name:ident) => { test_since!($name, release_0f056c8d, EIGHTH); };
    ($name:ident, $test:ident, $release:ident $(, $next:ident)?) => {
        #[test]
        fn $test() {
            super::$name(crate::support::release::$release);
        }
        $(test_since!($next $name);)?
    };
}
#[allow(unused_imports, reason = "not used by `slow`")]
pub(crate) use test_since;

impl Release {
    pub(crate) fn fixture(self, name: &str) -> PathBuf {
        let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/release");
        fixtures.join(self.commit).join(name)
    }

    pub(crate) fn recorded(self, name: &str) -> Value {
        serde_json::from_slice(&std::fs::read(self.fixture(name)).unwrap()).unwrap()
    }

    /// Returns the recorded commands of a group, in order.
    pub(crate) fn steps(self, group: &str) -> Vec<Value> {
        let mut steps = self.recorded("commands.json")[group].as_array().unwrap().clone();
        // The first two releases wrongly reported the signers' current stake for past epochs.
        let rows = steps.iter_mut().filter_map(|step| step["output"].as_array_mut()).flatten();
        if [FIRST.commit, SECOND.commit].contains(&self.commit) {
            for stake in rows.filter_map(|row| row.get_mut("signed_rao")) {
                *stake = "<number>".into();
            }
        }
        // 0.2.0 wrongly listed its own directory `packages` as a stray.
        for strays in steps.iter_mut().filter_map(|step| step.pointer_mut("/output/strays")) {
            *strays = Value::Array(Vec::new());
        }
        assert!(!steps.is_empty(), "no commands in group {group}");
        steps
    }

    /// Runs a group of commands on a fresh copy of the files, and returns how the results differ.
    pub(crate) fn replay(self, group: &str) -> Vec<String> {
        let files = Files::unpack(self);
        self.steps(group).iter().flat_map(|step| files.differences(step)).collect()
    }
}

/// A fresh copy of the files that the release wrote.
pub(crate) struct Files {
    pub(crate) home: Ganglion,
    /// API address of the validator.
    pub(crate) api: String,
}

impl Files {
    pub(crate) fn unpack(release: Release) -> Self {
        Self::of(&release.fixture("files.tar.gz"))
    }

    pub(crate) fn of(archive: &Path) -> Self {
        let home = Ganglion::new();
        let mut tar = Command::new("tar");
        tar.arg("-xzf").arg(archive).arg("-C").arg(home.path(""));
        assert!(tar.status().expect("tar runs").success());
        Self { home, api: format!("127.0.0.1:{}", free_port()) }
    }

    pub(crate) fn run(&self, command: &str) -> CommandOutput {
        let args: Vec<&str> = command.split(' ').chain(["--json"]).collect();
        self.home.run_with(&args, &[("GANGLION_API", &self.api)], "")
    }

    /// Runs a command that must succeed, and returns its JSON output.
    pub(crate) fn json(&self, command: &str) -> Value {
        self.home.json(&command.split(' ').collect::<Vec<_>>())
    }

    /// Reads a JSON file.
    pub(crate) fn read(&self, path: &str) -> Value {
        serde_json::from_slice(&std::fs::read(self.home.path(path)).unwrap()).unwrap()
    }

    /// Runs a recorded command and returns how its result differs from the recorded one.
    pub(crate) fn differences(&self, step: &Value) -> Vec<String> {
        step_differences(step, &self.run(step["command"].as_str().unwrap()))
    }
}

pub(crate) fn step_differences(step: &Value, run: &CommandOutput) -> Vec<String> {
    let command = step["command"].as_str().unwrap();
    if !step["exit"].is_null() && step["exit"] != run.code {
        return vec![format!("ganglion {command}: expected exit {}: {run:?}", step["exit"])];
    }
    let text = if run.out.is_empty() { run.err.trim() } else { run.out.trim() };
    let output = serde_json::from_str(text).unwrap_or_else(|_| Value::from(text));
    differences(&format!("ganglion {command}: "), &step["output"], &output)
}

#[track_caller]
pub(crate) fn assert_none(differences: &[String]) {
    assert!(differences.is_empty(), "incompatible with the release:\n{}", differences.join("\n"));
}

/// Repeats a check that depends on what the subnet has done so far, until it finds no difference.
#[track_caller]
pub(crate) fn eventually(check: impl Fn() -> Vec<String>) {
    let end = Instant::now() + WATCHDOG;
    let mut found = check();
    while !found.is_empty() && Instant::now() < end {
        pause(Duration::from_millis(250));
        found = check();
    }
    assert_none(&found);
}

pub(crate) fn start(files: &Files, more: &[&str]) -> Node {
    let node = Node::run(&files.home, "v", &files.api, &[&["--api", &files.api], more].concat());
    node.until("the API", |node| node.epoch().is_some());
    node
}

/// Starts a node other than the validator.
pub(crate) fn follower(files: &Files, name: &str, more: &[&str]) -> Node {
    let api = format!("127.0.0.1:{}", free_port());
    let node = Node::run(&files.home, name, &api, &[&["--api", &api], more].concat());
    node.until("the API", |node| node.epoch().is_some());
    node
}

pub(crate) fn has_notice(node: &Node, code: &str) -> bool {
    let status = node.get("/v1/status").unwrap_or_default();
    status["notices"].as_array().into_iter().flatten().any(|notice| notice["code"] == code)
}

pub(crate) fn rules(files: &Files, manifest: &str) -> Value {
    files.home.json(&["subnet", "show", manifest])["rules"].clone()
}

/// Unpacks a small subnet, and replays the commands that were recorded for its stopped nodes.
pub(crate) fn open(release: Release, subnet: &str) -> (Files, Value) {
    let files = Files::of(&release.fixture(&format!("{subnet}.tar.gz")));
    let facts = release.recorded(&format!("{subnet}.json"));
    for step in facts["stopped"].as_array().unwrap() {
        assert_none(&files.differences(step));
    }
    (files, facts)
}

pub(crate) fn assert_recorded_answers(node: &Node, facts: &Value) {
    for (route, recorded) in facts["routes"].as_object().unwrap() {
        eventually(|| differences(route, recorded, &node.get(route).unwrap_or_default()));
    }
}

/// Opens the subnet with a prize. Its referees are pointed at the returned listener, because a
/// build with the feature `evm` would dial the recorded chain's port, which the test does not own.
pub(crate) fn open_prize(release: Release) -> (Files, Value, TcpListener) {
    let (files, facts) = open(release, "prize");
    let chain = TcpListener::bind("127.0.0.1:0").unwrap();
    for name in ["v", "w"] {
        let dir = files.home.path(&format!("home/nodes/{name}"));
        let mut settings = RefereeSettings::read(&dir).unwrap().expect("a referee");
        settings.rpc = format!("http://{}", chain.local_addr().unwrap());
        settings.write(&dir).unwrap();
    }
    (files, facts, chain)
}

/// Starts a node on a free port in place of its recorded one. Also returns its address.
pub(crate) fn bootnode(files: &Files, name: &str, hotkey: &str) -> (Node, String) {
    let listen = format!("/ip4/127.0.0.1/tcp/{}", free_port());
    let node = follower(files, name, &["--listen", &listen, "--external", &listen]);
    (node, format!("{listen}/p2p/{}", peer_of(&files.home, hotkey)))
}
