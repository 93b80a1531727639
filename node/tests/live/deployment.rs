//! Nodes that run from a deployment bundle.

use std::assert_matches;

use crate::support::process::{Node, free_port};
use crate::support::run::Ganglion;

const STATUS: [&str; 3] = ["status", "--api", ""];

fn probe(home: &Ganglion, api: &str, flag: &str) -> (i32, String) {
    let mut args = STATUS.to_vec();
    args[2] = api;
    args.push(flag);
    let output = home.run(&args);
    (output.code, output.out + &output.err)
}

/// Starts a node configured only by flags, as in a container.
fn start(home: &Ganglion, name: &str, listen: &str, more: &[&str]) -> Node {
    let api = format!("127.0.0.1:{}", free_port());
    let (key, dir) = (format!("net/keys/hotkeys/{name}.json"), format!("data/{name}"));
    let args = ["--init", "--manifest", "net/subnet.toml", "--hotkey", &key, "--data-dir", &dir];
    let addresses = ["--listen", listen, "--api", &api];
    Node::run(home, name, &api, &[&args[..], &addresses, more].concat())
}

#[test]
fn run_init_creates_directory_and_probes_work() {
    let home = Ganglion::new();
    let keys = ["testnet", "keys", "--out", "net", "--validators", "1", "--miners", "1"];
    let made = home.json(&[&keys[..], &["--epoch-length", "2s", "--genesis-in", "1s"]].concat());
    assert_eq!(made["nodes"].as_array().map(Vec::len), Some(4), "{made}");
    let again = home.run(&keys);
    assert_eq!(again.code, 2, "{again:?}");
    assert!(again.err.contains("keys are never overwritten"), "{again:?}");

    let listen = format!("/ip4/127.0.0.1/tcp/{}", free_port());
    let validator = start(&home, "validator-1", &listen, &[]);
    validator.until("the API", |node| node.get("/v1/status").is_some());
    assert_eq!(probe(&home, &validator.api, "--live"), (0, "live\n".into()));
    let (code, text) = probe(&home, &validator.api, "--ready");
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("not ready: ") && text.contains("no peer is connected"), "{text}");

    let peer = validator.get("/v1/status").unwrap()["peer_id"].as_str().unwrap().to_owned();
    let bootnode = format!("{listen}/p2p/{peer}");
    let miner = start(
        &home,
        "miner-1",
        "/ip4/127.0.0.1/tcp/0",
        &["--bootnode", &bootnode, "--worker", "digits-majority"],
    );
    miner.until("readiness", |node| probe(&home, &node.api, "--ready") == (0, "ready\n".into()));
    validator.until_epoch(2);
    let first = validator.cut(1).unwrap();

    // `--init` must leave an existing directory unchanged.
    let api = validator.api.clone();
    drop(validator);
    let (code, text) = probe(&home, &api, "--live");
    assert_eq!(code, 3, "{text}");
    let validator = start(&home, "validator-1", &listen, &[]);
    validator.until("its earlier epochs", |node| node.cut(1).is_some());
    assert_eq!(validator.cut(1), Some(first));
}

#[test]
fn maintenance_commands_need_only_data_dir() {
    let home = Ganglion::new();
    let keys = ["testnet", "keys", "--out", "net", "--validators", "1", "--miners", "0"];
    let made = home.json(&[&keys[..], &["--epoch-length", "2s", "--genesis-in", "1s"]].concat());
    let metrics = format!("127.0.0.1:{}", free_port());
    let node = start(
        &home,
        "validator-1",
        "/ip4/127.0.0.1/tcp/0",
        &["--metrics", &metrics, "--allow-code", "all"],
    );
    node.until_epoch(1);
    let run = |line: &str| {
        home.ok(&line.split(' ').chain(["--data-dir", "data/validator-1"]).collect::<Vec<_>>())
    };
    assert_eq!(run("status --live"), "live\n");
    for (flag, error) in [
        ("--node=typo", Some("there is no node")),
        ("--data-dir=net", Some("another node does")),
        ("--data-dir=data/validator-1", None),
    ] {
        let output = home.run_with(&["status", flag], &[("GANGLION_API", &node.api)], "");
        let is_reported = error.map_or(output.err.is_empty(), |text| output.err.contains(text));
        assert!((output.code == 0) == error.is_none() && is_reported, "{output:?}");
    }
    let consents = ganglion_config::package::Consents::read(&home.path("data/validator-1"));
    assert!(consents.unwrap().allows_all());

    let get = |path: &str| {
        ureq::get(format!("http://{metrics}{path}")).header("host", "any.example").call()
    };
    let scrape = get("/metrics").unwrap().body_mut().read_to_string().unwrap();
    assert!(scrape.contains(&format!(
        "ganglion_subnet_info{{subnet={},name=\"testnet\"}} 1",
        made["subnet"]
    )));
    get("/healthz").unwrap();
    for path in ["/", "/v1/status", "/v1/tasks", "/v1/models"] {
        assert_matches!(get(path), Err(ureq::Error::StatusCode(404)), "{path}");
    }

    drop(node);
    for line in ["recover", "db info", "db verify", "db export --out backup", "keys history export"]
    {
        run(line);
    }
    // A setting that is taken out of the service's environment must be gone at its next start.
    assert!(run("config show").contains(&metrics));
    assert!(!run("config show --manifest net/subnet.toml").contains(&metrics));
}
