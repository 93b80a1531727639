//! A validator and a miner continue from a release's data directories.

use serde_json::Value;

use crate::support::process::{Node, free_port, peer_of};
use crate::support::release::{Files, NEWEST, Release, differences, eventually, test_since};

test_since!(FIRST: nodes_continue_and_give_the_recorded_answers);

/// Each node, and the worker that it ran in the recording.
const WORKERS: [(&str, &str); 2] = [("v", "digits-scorer"), ("m", "digits-centroid")];

/// Starts a node whose calls to its worker are copied into the file `NAME.calls`.
fn start(files: &Files, (name, worker): (&str, &str), api: &str, more: [&str; 2]) -> Node {
    let binary = env!("CARGO_BIN_EXE_ganglion");
    let command = format!("sh -c 'tee -a {name}.calls | \"{binary}\" worker {worker}'");
    let args = ["--api", api, "--worker-command", &command, more[0], more[1]];
    Node::run(&files.home, name, api, &args)
}

/// Lists metrics that the release exposed by its first epoch but this node does not.
fn missing_metrics(release: Release, node: &Node) -> Vec<String> {
    let page = node.text("/metrics").unwrap_or_default();
    let metrics = release.recorded("metrics.json");
    let early = |metric: &Value| metric["since"] == "start" || metric["since"] == "first epoch";
    let names = metrics.as_object().unwrap().iter().filter(|(_, metric)| early(metric));
    names
        .filter(|(name, _)| !page.contains(&format!("# TYPE {name} ")))
        .map(|(name, _)| format!("/metrics lacks {name}"))
        .collect()
}

/// Lists fields that the release sent to a worker but this node has not.
fn missing_calls(release: Release, files: &Files, (name, worker): (&str, &str)) -> Vec<String> {
    let calls = std::fs::read_to_string(files.home.path(&format!("{name}.calls")));
    let calls = calls.unwrap_or_default();
    let today: Value = calls.lines().filter_map(|line| line.parse::<Value>().ok()).collect();
    let workers = release.recorded("workers.json");
    let expected = |exchange: &Value| {
        let mut call = exchange["call_fields"].clone();
        call["method"] = exchange["call"]["method"].clone();
        call
    };
    differences(worker, &workers[worker].as_array().unwrap().iter().map(expected).collect(), &today)
}

fn nodes_continue_and_give_the_recorded_answers(release: Release) {
    let files = Files::unpack(release);
    let listen = format!("/ip4/127.0.0.1/tcp/{}", free_port());
    let bootnode = format!("{listen}/p2p/{}", peer_of(&files.home, "v"));
    let validator = start(&files, WORKERS[0], &files.api, ["--listen", &listen]);
    validator.until("the API", |node| node.epoch().is_some());
    let miner_api = format!("127.0.0.1:{}", free_port());
    let miner = start(&files, WORKERS[1], &miner_api, ["--bootnode", &bootnode]);

    let next = validator.epoch().unwrap().max(release.last_epoch) + 2;
    validator.until_epoch(next);
    miner.until_epoch(next);
    assert_eq!(validator.cut(next).expect("a cut"), miner.cut(next).expect("a cut"));

    for step in release.steps("running") {
        eventually(|| files.differences(&step));
    }
    if release.commit == NEWEST.commit {
        eventually(|| missing_metrics(release, &validator));
        for worker in WORKERS {
            eventually(|| missing_calls(release, &files, worker));
        }
    }
}
