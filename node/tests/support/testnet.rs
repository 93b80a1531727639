//! A testnet that runs until a test has seen enough, however many epochs that takes.

use std::fs::{self, File};

use ganglion_testnet::Launched;
use ganglion_testnet::observe::Observation;
use ganglion_watchdog::WATCHDOG;
use serde_json::Value;

use super::polling::until;
use super::run::Ganglion;

/// `testnet up` in its default directory. Dropping this kills it, which stops its nodes.
pub(crate) struct Testnet<'a> {
    home: &'a Ganglion,
    up: Launched,
}

impl<'a> Testnet<'a> {
    pub(crate) fn up(home: &'a Ganglion, args: &[&str]) -> Self {
        // Only a run with `--epochs` has a report.
        let mut up = home.command(&["testnet", "up", "--epochs", "1000", "--json"]);
        up.args(args).stdout(File::create(home.path("report.json")).unwrap());
        up.stderr(File::create(home.path("up.log")).unwrap());
        Self { home, up: Launched::spawn(&mut up).unwrap() }
    }

    /// Polls the status until `wanted` returns a value.
    pub(crate) fn until<T>(
        &mut self,
        what: &str,
        mut wanted: impl FnMut(&Observation) -> Option<T>,
    ) -> T {
        let mut found = None;
        until(what, || {
            let log = || fs::read_to_string(self.home.path("up.log")).unwrap();
            assert_eq!(self.up.ended(), None, "the testnet ended before {what}: {}", log());

            let status = self.home.run(&["testnet", "status", "--json"]).out;
            let seen = status.parse::<Value>().unwrap_or_default()["testnet"].take();
            found = serde_json::from_value(seen).ok().as_ref().and_then(&mut wanted);
            found.is_some()
        });
        found.unwrap()
    }

    /// Ends the run once every node has every epoch so far, and returns its report. Asserts all checks
    /// of the verdict but those of time.
    pub(crate) fn down(mut self) -> Value {
        let last = self.until("the newest epoch", |seen| Some(seen.newest()));
        self.until("every node has every epoch", |seen| {
            seen.nodes
                .iter()
                .all(|node| (1..=last).all(|epoch| node.held.contains_key(&epoch)))
                .then_some(())
        });

        self.home.ok(&["testnet", "down"]);
        self.up.wait(WATCHDOG).expect("the testnet ends");
        let report: Value =
            fs::read_to_string(self.home.path("report.json")).unwrap().parse().unwrap();

        for failure in report["failures"].as_array().unwrap() {
            let text = failure.as_str().unwrap();
            assert!(TIMING.iter().any(|start| text.starts_with(start)), "{text}");
        }
        report
    }
}

/// The failures of a run that was slow, or ended early. A report has no codes for them.
const TIMING: [&str; 4] =
    ["the run was stopped early", "epochs are missing", "missed epoch", "too few tasks"];
