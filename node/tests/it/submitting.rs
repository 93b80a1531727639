//! `submit`, `submission` and `record`, against a validator and a newcomer as real processes.

use serde_json::Value;

use crate::process::{Node, peer_of, subnet_of_two};
use crate::run::Ganglion;

/// The trial never begins, so that the submission can be replaced.
const RULES: &str = r#"
[payout]
leader = true

[records]
per_uid = 1

[competition]
max_bytes = "2MiB"
trials = 1
fetch_epochs = 10000
work = 1000
time_limit = "100ms"
"#;

/// The validator `v`, and the node `default` of a hotkey that is not registered.
fn competition(home: &Ganglion) -> (Node, Node) {
    subnet_of_two(home, "2s");
    let manifest = std::fs::read_to_string(home.path("s.toml")).unwrap();
    let cheap = |line: &str| match line.split_once(" = ") {
        Some(("min_difficulty", _)) => "min_difficulty = 100\n".into(),
        _ => format!("{line}\n"),
    };
    home.file("s.toml", &(manifest.lines().map(cheap).collect::<String>() + RULES), 0o600);
    home.ok(&["keys", "new", "--role", "hotkey", "--name", "new", "--no-password"]);
    let (listen, api) = Node::init(home, "v", "v", &[]);
    let validator = Node::run(home, "v", &api, &[]);
    let bootnode = format!("{listen}/p2p/{}", peer_of(home, "v"));
    let (_, api) = Node::init(home, "new", "default", &["--bootnode", &bootnode]);
    let miner = Node::run(home, "default", &api, &[]);
    miner.until_epoch(1);
    (validator, miner)
}

#[track_caller]
fn fails(home: &Ganglion, args: &[&str], code: &str) {
    let ended = home.run(args);
    assert!(ended.code != 0 && ended.err.contains(&format!("error[{code}]")), "{ended:?}");
}

#[test]
fn a_newcomer_submits_with_one_command_and_others_download_after_it_has_left() {
    let home = Ganglion::new();
    let (validator, miner) = competition(&home);
    let model = "weights ".repeat(150_000);
    home.file("model.bin", &model, 0o600);
    home.file("large.bin", &model.repeat(2), 0o600);
    fails(&home, &["submit", "large.bin"], "rule-submission-size");
    fails(&home, &["submit", "model.bin", "--node", "v"], "rule-not-miner");
    fails(&home, &["submit", "model.bin", "--hotkey", "m"], "submission-node");
    fails(&home, &["submission", "status"], "no-submission");
    assert!(miner.get("/v1/status").unwrap()["uid"].is_null(), "nothing was signed");

    let first = home.run(&["submit", "model.bin", "--json"]);
    assert!(first.code == 0 && first.err.contains("registering it as a miner"), "{first:?}");
    let first: Value = first.out.parse().unwrap();
    assert!(first["may_go_offline"] == true && first["submission"]["place"] == 1, "{first}");
    let again = home.json(&["submit", "model.bin", "--json"]);
    assert_eq!(again["submission"]["submitted_at"], first["submission"]["submitted_at"]);

    home.ok(&["record", "set", "name", "Team\u{1b}[2J"]);
    fails(&home, &["record", "set", "url", "x"], "rule-record-limit");
    assert!(home.ok(&["record", "list", "--node", "v"]).contains(r"Team\u{1b}[2J"));
    home.ok(&["record", "delete", "name"]);
    fails(&home, &["record", "delete", "name"], "not-found");

    drop(miner);
    fails(&home, &["submit", "model.bin"], "api-unreachable");
    let status = home.ok(&["submission", "status", "new", "--node", "v"]);
    assert!(status.contains("number 1 in the queue") && status.contains("1 of 1"), "{status}");
    let download = |output| ["submission", "download", "new", "--node", "v", "--output", output];
    for (output, file) in [("copy.bin", "copy.bin"), ("copy", "copy/model.bin")] {
        assert_eq!(home.json(&[&download(output)[..], &["--json"]].concat())["path"], output);
        assert!(std::fs::read_to_string(home.path(file)).unwrap() == model);
        fails(&home, &download(output), "file-exists");
    }
    fails(&home, &["submission", "download", "--node", "v", "--output", "x"], "no-submission");
    let upload = ureq::post(format!("http://{}/v1/uploads", validator.api)).send(&[0; 40][..]);
    assert!(matches!(upload, Err(ureq::Error::StatusCode(401))), "{upload:?}");
}
