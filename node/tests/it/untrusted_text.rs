//! Text from other machines cannot control the terminal or add lines, and credentials are never shown.

use axum::http::{StatusCode, Uri};
use axum::{Json, Router};
use ganglion_base::text::{self, is_unsafe};
use serde_json::{Value, json};
use tokio::runtime::Runtime;

use crate::model_server::listen;
use crate::support::process::{Node, add_settings, free_port, subnet_of_two};
use crate::support::run::{CommandOutput, Ganglion};
use crate::support::world::World;

const HOSTILE: &str = "é👩\u{200d}💻\nFORGED\r\u{1b}[31m\u{9b}2J\u{202e}\u{2028}\u{7f}";

#[track_caller]
fn assert_harmless(output: &CommandOutput) {
    let all = format!("{}{}", output.out, output.err);
    assert!(all.contains("é👩\u{200d}💻"), "the text is not shown: {output:?}");
    assert!(!all.contains(|c| is_unsafe(c) && c != '\n'), "{output:?}");
    assert!(!all.lines().any(|line| line.trim_start().starts_with("FORGED")), "{output:?}");
}

fn with_hostile_strings(value: Value) -> Value {
    match value {
        Value::String(text) => format!("{HOSTILE}{text}").into(),
        Value::Array(values) => values.into_iter().map(with_hostile_strings).collect(),
        Value::Object(fields) => {
            let field = |(key, value): (String, Value)| match key.as_str() {
                // A miner's answer must stay JSON.
                "output_json" => (key, json!(HOSTILE).to_string().into()),
                _ => (key, with_hostile_strings(value)),
            };
            fields.into_iter().map(field).collect()
        }
        other => other,
    }
}

#[test]
fn every_string_of_a_remote_api_is_shown_as_text() {
    let (home, world, runtime) = (Ganglion::new(), World::new(&[50], 1), Runtime::new().unwrap());
    world.close();
    let address = world.address;
    let proxy = move |uri: Uri, body: String| async move {
        let send = move || {
            let agent = ureq::Agent::from(
                ureq::Agent::config_builder().http_status_as_error(false).build(),
            );
            let url = format!("http://{address}{uri}");
            let answer = if body.is_empty() {
                agent.get(url).call()
            } else {
                agent.post(url).content_type("application/json").send(body)
            };
            answer.unwrap().body_mut().read_json::<Value>().unwrap()
        };
        Json(with_hostile_strings(tokio::task::spawn_blocking(send).await.unwrap()))
    };
    let api = runtime.block_on(listen(Router::new().fallback(proxy)));
    for command in [
        "status",
        "peers --long",
        "metagraph --long",
        "subnet revisions",
        "epoch show 1",
        "epoch show 1 --explain",
        "epoch replay 1",
        "task submit --input [1]",
    ] {
        let args: Vec<&str> = command.split(' ').chain(["--api", &api]).collect();
        for more in [&[][..], &["--json"]] {
            let output = home.run(&[&args, more].concat());
            assert_eq!(output.code, 0, "{command}: {output:?}");
            assert_harmless(&output);
        }
    }
    assert_eq!(home.json(&["status", "--api", &api])["name"], format!("{HOSTILE}api test"));
}

#[test]
fn a_remote_error_is_shown_as_text() {
    let (home, runtime) = (Ganglion::new(), Runtime::new().unwrap());
    let mut error = json!({"code": "bad_request", "message": HOSTILE, "cure": HOSTILE});
    // Gateway routes nest the error under the key `error`.
    error["error"] = error.clone();
    let refuse = async move || (StatusCode::BAD_REQUEST, Json(error.clone()));
    let api = runtime.block_on(listen(Router::new().fallback(refuse)));
    for command in [&["status"][..], &["status", "--json"], &["chat", "hello"]] {
        assert_harmless(&home.run(&[command, &["--api", &api]].concat()));
    }
}

#[test]
fn credentials_in_settings_are_never_shown() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (_, api) = Node::init(&home, "m", "v", &[]);
    let server = format!("127.0.0.1:{}", free_port());
    add_settings(&home, &format!("worker_url = 'http://{server}/SECRET/v1?key=SECRET'\n"));
    for (command, variable, value) in [
        ("config show", "GANGLION_REGISTRY_RPC", format!("ws://me:SECRET@{server}/SECRET")),
        ("config show", "GANGLION_WORKER_URL", format!("{server}/SECRET")),
        ("config show", "GANGLION_WORKER_COMMAND", format!("m --token SECRET http://{server}")),
        ("doctor --offline", "GANGLION_WORKER_URL", format!("http://me:SECRET@{server}")),
        ("status", "GANGLION_API_URL", format!("http://me:SECRET@{server}")),
        ("status", "GANGLION_API_URL", format!("{server}/SECRET")),
        ("chat hello", "GANGLION_API_URL", format!("http://{server}/SECRET")),
    ] {
        for more in [&["--node", "v"][..], &["--node", "v", "--json"]] {
            let args: Vec<&str> = command.split(' ').chain(more.iter().copied()).collect();
            let shown = format!("{:?}", home.run_with(&args, &[(variable, &value)], ""));
            assert!(shown.contains("***") && !shown.contains("SECRET"), "{command}: {shown}");
        }
    }
    let node = Node::run(&home, "v", &api, &[]);
    node.until_logged(&format!("http://{server}/***/v1?***"));
    node.until("the API", |node| node.epoch().is_some());
    for path in ["/v1/status", "/v1/rounds", "/readyz", "/metrics"] {
        let (_, page) = node.answer(path).unwrap();
        assert!(!page.contains("SECRET"), "{path}: {page}");
    }
    assert!(!node.log().contains("SECRET"), "{}", node.log());
}

proptest::proptest! {
    #[test]
    fn redacted_json_stays_valid(quoted in r#"(://|[a/@?#:.' "\\\n\x1b\u{a0}é]){0,24}"#) {
        let serialized = json!([quoted, 1]).to_string();
        let redacted: Value = text::redact_urls(&serialized).parse().unwrap();
        assert_eq!(redacted[1], 1);
    }
}
