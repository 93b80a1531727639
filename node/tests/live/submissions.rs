//! The `submit`, `submission` and `record` commands, with a validator and a new miner as real
//! processes.

use std::assert_matches;

use ganglion_types::submission::{SubmissionIndex, commitment};
use serde_json::{Value, json};

use crate::support::openapi::Document;
use crate::support::process::{Node, peer_of, subnet_of_two};
use crate::support::run::Ganglion;
use crate::support::world::hotkey;

/// The rounds never begin, so the submission needs no runner.
const RULES: &str = r#"
[payout]
leader = true

[competition]
max_bytes = "2MiB"
trials = 1
fetch_epochs = 10000
work = 1000
time_limit = "100ms"
"#;

/// Starts the validator `v`, and the node `default` with an unregistered hotkey.
fn competition(home: &Ganglion) -> (Node, Node) {
    subnet_of_two(home, "2s");
    let manifest = std::fs::read_to_string(home.path("s.toml")).unwrap();
    let cheap = |line: &str| match line.split_once(" = ") {
        Some(("min_difficulty", _)) => "min_difficulty = 100\n".into(),
        Some(("stake_threshold", _)) => "stake_threshold = 1\n".into(),
        Some(("per_uid", _)) => "per_uid = 1\n".into(),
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
fn assert_fails(home: &Ganglion, args: &[&str], code: &str) {
    let output = home.run(args);
    assert!(output.code != 0 && output.err.contains(&format!("error[{code}]")), "{output:?}");
}

#[test]
fn submission_stays_downloadable_after_miner_stops() {
    let home = Ganglion::new();
    let (validator, miner) = competition(&home);
    let model = "weights ".repeat(150_000);
    home.file("model.bin", &model, 0o600);
    home.file("large.bin", &model.repeat(2), 0o600);
    assert_fails(&home, &["submit", "large.bin"], "rule-submission-size");
    assert_fails(&home, &["submit", "model.bin", "--node", "v"], "rule-not-miner");
    assert_fails(&home, &["submit", "model.bin", "--hotkey", "m"], "submission-node");
    assert_fails(&home, &["submission", "status"], "no-submission");
    let dry_run = || home.run(&["submit", "model.bin", "--dry-run"]);
    assert!(!dry_run().err.contains("Warning"));
    let (coldkey, aside) = (home.path("home/keys/coldkeys/c.json"), home.path("c.json"));
    std::fs::rename(&coldkey, &aside).unwrap();
    let warned = dry_run();
    assert!(warned.code == 0 && warned.err.contains("no coldkey was chosen"), "{warned:?}");
    std::fs::rename(&aside, &coldkey).unwrap();
    let status = miner.get("/v1/status").unwrap();
    for wrong in ["absent", status["hotkey"].as_str().unwrap()] {
        let warned = home.run(&["submit", "model.bin", "--dry-run", "--coldkey", wrong]);
        assert!(warned.code == 0 && warned.err.contains("--dry-run this fails"), "{warned:?}");
        assert!(!warned.err.contains("add --force"), "`submit` has no such flag: {warned:?}");
    }
    assert!(miner.get("/v1/status").unwrap()["uid"].is_null(), "nothing was signed");

    let first = home.run(&["submit", "model.bin", "--json"]);
    assert!(first.code == 0 && first.err.contains("registering it as a miner"), "{first:?}");
    let first: Value = first.out.parse().unwrap();
    assert!(first["may_go_offline"] == true && first["submission"]["place"] == 1, "{first}");
    let again = home.json(&["submit", "model.bin"]);
    assert_eq!(again["submission"]["submitted_at"], first["submission"]["submitted_at"]);

    home.ok(&["record", "set", "name", "Team\u{1b}[2J"]);
    assert_fails(&home, &["record", "set", "url", "x"], "rule-record-limit");
    assert!(home.ok(&["record", "list", "--node", "v"]).contains(r"Team\u{1b}[2J"));
    let document = Document::new(&validator.text("/v1/openapi.json").unwrap());
    for route in ["", "/{participant}", "/{participant}/reports"]
        .map(|rest| format!("/v1/submissions{rest}"))
    {
        let (status, body) = validator.answer(&route.replace("{participant}", "2")).unwrap();
        assert_eq!(status, 200, "{route}: {body}");
        document.check("get", &route, (status, &body));
    }
    home.ok(&["record", "delete", "name"]);
    assert_fails(&home, &["record", "delete", "name"], "not-found");

    drop(miner);
    assert_fails(&home, &["submit", "model.bin"], "api-unreachable");
    let status = home.ok(&["submission", "status", "new", "--node", "v"]);
    assert!(status.contains("Its heat starts by") && status.contains("1 of 1"), "{status}");
    let download = |output| ["submission", "download", "new", "--node", "v", "--output", output];
    for (output, file) in [("copy.bin", "copy.bin"), ("copy", "copy/model.bin")] {
        assert_eq!(home.json(&download(output))["path"], output);
        assert!(std::fs::read_to_string(home.path(file)).unwrap() == model);
        assert_fails(&home, &download(output), "file-exists");
    }
    assert_fails(
        &home,
        &["submission", "download", "--node", "v", "--output", "x"],
        "no-submission",
    );
    let upload = ureq::post(format!("http://{}/v1/uploads", validator.api)).send(&[0; 40][..]);
    assert_matches!(upload, Err(ureq::Error::StatusCode(401)));
}

/// Asserts that a download fails with `code` and saves nothing. The mock server commits to
/// `recorded`, but serves the index of `indexed` and the bytes of `part`.
fn download_fails(recorded: &[u8], (indexed, part): (&[u8], &[u8]), code: &str) {
    let index_of = |bytes: &[u8]| {
        SubmissionIndex::new(bytes.len() as u64, vec![SubmissionIndex::hash_part(bytes)]).unwrap()
    };
    let (author, commitment) = (hotkey(1), commitment(&hotkey(1), &index_of(recorded).digest()));
    let row = json!({
        "epoch": 9, "uid": 1, "hotkey": author.to_string(), "author": author.to_string(),
        "commitment": commitment.to_hex(), "size": recorded.len(), "submitted_at": 1,
        "status": "leading", "epochs": 1, "hold": 1, "lead_ppm": 0, "margin_ppm": 0,
    });
    let terms = json!({"epoch": 9, "max_bytes": 4096, "difficulty": 1, "queued": 0});
    let pages = [
        ("/v1/submissions", terms.to_string().into_bytes()),
        ("/v1/submissions/leader", row.to_string().into_bytes()),
        ("/v1/submissions/1/index", index_of(indexed).to_bytes()),
        ("/v1/submissions/1/parts/0", part.into()),
    ];
    let router = pages.into_iter().fold(axum::Router::new(), |router, (route, body)| {
        router.route(route, axum::routing::get(move || std::future::ready(body.clone())))
    });
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
    let (home, api) = (Ganglion::new(), listener.local_addr().unwrap().to_string());
    runtime.spawn(axum::serve(listener, router).into_future());
    assert_fails(&home, &["submission", "download", "--api", &api, "--output", "out/copy"], code);
    let left = std::fs::read_dir(home.path("out")).map_or(0, Iterator::count);
    assert_eq!(left, 0, "something was saved");
}

#[test]
fn invalid_download_saves_nothing() {
    let (recorded, other) = (&[1; 1_024][..], &[2; 1_024][..]);
    download_fails(recorded, (other, other), "submission-mismatch");
    download_fails(recorded, (recorded, other), "submission-mismatch");
    download_fails(recorded, (recorded, recorded), "submission-archive");
}
