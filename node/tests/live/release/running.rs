//! A validator and a miner continue from a release's data directories.

use serde_json::Value;

use crate::support::process::{Node, free_port, peer_of};
use crate::support::release::{Files, Release, assert_none, differences, eventually, test_since};

test_since!(FIRST: nodes_continue_and_keep_their_api_metrics_and_worker_calls);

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

/// Returns the current OpenAPI document, with each new schema that extends a released one replaced
/// by its base.
fn with_released_bases(release: &Value, today: &Value) -> Value {
    let mut text = today.to_string();
    for (name, schema) in today["components"]["schemas"].as_object().unwrap() {
        let base = &schema["allOf"][0]["$ref"];
        if base.is_string() && release["components"]["schemas"].get(name).is_none() {
            text = text.replace(&format!("\"#/components/schemas/{name}\""), &base.to_string());
        }
    }
    text.parse().unwrap()
}

/// Removes the statements of a release's document that were corrected for generated clients. The
/// routes accept and send the same as before.
fn without_mistakes(mut release: Value) -> Value {
    for (parent, key) in [
        // The route never read its body.
        ("/paths/~1v1~1anchors~1retry/post/requestBody", "required"),
        // An optional header is absent, and never null.
        ("/paths/~1v1~1ops/post/parameters/0/schema", "type"),
        ("/paths/~1v1~1ops/post/parameters/1/schema", "type"),
        // A pair has a fixed length in place of `"items": false`.
        ("/components/schemas/Board/properties/queued", "items"),
        ("/components/schemas/DumpStage/properties/rows/items", "items"),
        ("/components/schemas/WeightsRow/properties/weights/items", "items"),
    ] {
        if let Some(Value::Object(fields)) = release.pointer_mut(parent) {
            fields.remove(key);
        }
    }

    // An answer lacks `output` only if the request asks for that with `omit_output`.
    if let Value::Array(required) = &mut release["components"]["schemas"]["TaskAnswer"]["required"]
    {
        required.retain(|field| field != "output");
    }
    release
}

/// Lists request fields that have become required, which released clients would not send.
fn newly_required(release: &Value, today: &Value) -> Vec<String> {
    let bodies = release["paths"].as_object().unwrap().values().filter_map(|path| {
        let body = &path["post"]["requestBody"]["content"]["application/json"];
        body["schema"]["$ref"].as_str()?.strip_prefix('#')
    });
    let required = |document: &Value, schema: &str| {
        document.pointer(&format!("{schema}/required")).cloned().unwrap_or(Value::Array(Vec::new()))
    };
    bodies
        .flat_map(|schema| {
            let at = format!("newly required in {schema}");
            differences(&at, &required(today, schema), &required(release, schema))
        })
        .collect()
}

fn nodes_continue_and_keep_their_api_metrics_and_worker_calls(release: Release) {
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

    let api = without_mistakes(release.recorded("openapi.json"));
    let today = validator.get("/v1/openapi.json").unwrap();
    assert_none(&differences("openapi", &api, &with_released_bases(&api, &today)));
    assert_none(&newly_required(&api, &today));
    for step in release.steps("running") {
        eventually(|| files.differences(&step));
    }
    eventually(|| missing_metrics(release, &validator));
    for worker in WORKERS {
        eventually(|| missing_calls(release, &files, worker));
    }
}
