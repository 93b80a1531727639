//! A subnet for the tests of `doctor`.

use std::fs;

use serde_json::Value;

use crate::support::process::free_port;
use crate::support::run::Ganglion;

/// A node `v` of a subnet of two validators, which was never started.
pub(crate) struct Fixture {
    pub(crate) home: Ganglion,
    pub(crate) listen: u16,
    pub(crate) api: u16,
}

impl Fixture {
    pub(crate) fn new() -> Self {
        let home = Ganglion::new();
        for (role, name) in [("hotkey", "v"), ("hotkey", "w"), ("coldkey", "c"), ("coldkey", "d")] {
            home.ok(&["keys", "new", "--role", role, "--name", name, "--no-password"]);
        }
        let entries = [("v", "c", "100"), ("w", "d", "100")].map(|(hotkey, coldkey, stake)| {
            let entry = ["subnet", "entry", "--role", "validator", "--hotkey", hotkey];
            let more = ["--coldkey", coldkey, "--stake", stake];
            home.file(&format!("{hotkey}.toml"), &home.ok(&[&entry[..], &more].concat()), 0o600)
        });
        let args = ["subnet", "new", "--name", "s", "--genesis-in", "1s", "--epoch-length", "2s"];
        let [one, two] = &entries;
        home.ok(&[&args[..], &["--participants", one, "--participants", two]].concat());
        let fixture = Self { home, listen: free_port(), api: free_port() };
        fixture.home.ok(&["init", "--manifest", "s.toml", "--hotkey", "v", "--node", "v"]);
        fixture.set("");
        fixture
    }

    /// Writes `node.toml` with the lines in `more`, which override the defaults.
    pub(crate) fn set(&self, more: &str) {
        let Self { listen, api, .. } = self;
        let usual = [
            ("hotkey", "\"v\"".to_owned()),
            ("listen", format!("[\"/ip4/127.0.0.1/tcp/{listen}\"]")),
            ("api", format!("\"127.0.0.1:{api}\"")),
        ];
        let overrides = |key: &str| more.lines().any(|line| line.starts_with(&format!("{key} =")));
        let lines = usual.iter().filter(|(key, _)| !overrides(key));
        let text: String = lines.map(|(key, value)| format!("{key} = {value}\n")).collect();
        fs::write(self.data("node.toml"), format!("{text}{more}\n")).unwrap();
    }

    pub(crate) fn data(&self, name: &str) -> std::path::PathBuf {
        self.home.path("home/nodes/v").join(name)
    }

    pub(crate) fn examine(&self, more: &[&str], env: &[(&str, &str)]) -> (i32, Value) {
        let args = [&["doctor", "--node", "v", "--json"], more].concat();
        let output = self.home.run_with(&args, env, "");
        let report = serde_json::from_str(&output.out).unwrap_or_else(|_| panic!("{output:?}"));
        (output.code, report)
    }
}

/// Returns the level, message and hint of each finding with this code.
pub(crate) fn findings_with(report: &Value, code: &str) -> Vec<(String, String, String)> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let all = report["findings"].as_array().unwrap().iter();
    let all = all.filter(|finding| finding["code"] == code);
    all.map(|finding| (text(&finding["level"]), text(&finding["sentence"]), text(&finding["cure"])))
        .collect()
}
