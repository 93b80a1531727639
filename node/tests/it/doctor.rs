//! Tests `ganglion doctor` on a healthy node and with one injected fault at a time.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::support::doctor::{Fixture, findings_with};
use crate::support::process::{Node, peer_of};

#[test]
fn passes_healthy_node_and_detects_wrong_peer_or_api() {
    let fixture = Fixture::new();
    let other = Node::init(&fixture.home, "w", "w", &[]);
    let (listen, api) = other;
    let running = Node::run(&fixture.home, "w", &api, &[]);
    running.until("an API", |node| node.get("/v1/status").is_some());
    let peer = peer_of(&fixture.home, "w");
    fixture.set(&format!("bootnodes = [\"{listen}/p2p/{peer}\"]"));
    let (exit, report) = fixture.examine(&[], &[]);
    assert_eq!((exit, &report["errors"]), (0, &0.into()), "{report:#}");
    assert_eq!(findings_with(&report, "bootnodes").len(), 1, "{report:#}");
    assert_eq!(findings_with(&report, "key").len(), 1);
    // The bootnode address has the wrong peer id.
    let wrong = ganglion::keys::peer_id(&ganglion_types::Hotkey::new([
        0x88, 0xdc, 0x34, 0x17, 0xd5, 0x05, 0x8e, 0xc4, 0xb4, 0x50, 0x3e, 0x0c, 0x12, 0xea, 0x1a,
        0x0a, 0x89, 0xbe, 0x20, 0x0f, 0xe9, 0x89, 0x22, 0x42, 0x3d, 0x43, 0x34, 0x01, 0x4f, 0xa6,
        0xb0, 0xee,
    ]));
    fixture.set(&format!("bootnodes = [\"{listen}/p2p/{wrong}\"]"));
    let (exit, report) = fixture.examine(&[], &[]);
    assert_eq!((exit, findings_with(&report, "bootnode-stranger").len()), (1, 1), "{report:#}");
    // Another node is listening on this node's API address.
    fixture.set(&format!("api = \"{api}\""));
    let (exit, report) = fixture.examine(&["--offline"], &[]);
    assert_eq!((exit, findings_with(&report, "other-node").len()), (1, 1), "{report:#}");
}

#[test]
fn a_bootnode_of_another_subnet_is_named_with_both_ids() {
    let (fixture, other) = (Fixture::new(), Fixture::new());
    let (listen, api) = Node::init(&other.home, "w", "w", &[]);
    let bootnode = Node::run(&other.home, "w", &api, &[]);
    bootnode.until("an API", |node| node.get("/v1/status").is_some());
    fixture.set(&format!("bootnodes = [\"{listen}/p2p/{}\"]", peer_of(&other.home, "w")));
    let stopped = fixture.examine(&[], &[]);
    let node = Node::run(&fixture.home, "v", &format!("127.0.0.1:{}", fixture.api), &[]);
    node.until("the notice", |node| {
        node.get("/v1/status").is_some_and(|status| status["notices"][0]["code"] == "other_subnet")
    });
    let ids = [&node, &bootnode].map(|node| node.get("/v1/status").unwrap()["subnet"].clone());
    for (exit, report) in [stopped, fixture.examine(&[], &[])] {
        let [(_, message, _)] = &findings_with(&report, "bootnode-other-subnet")[..] else {
            panic!("{report:#}")
        };
        assert!(exit == 1 && ids.iter().all(|id| message.contains(id.as_str().unwrap())));
        assert!(!report.to_string().contains("no peer is connected"), "{report:#}");
    }
}

#[test]
fn reports_readiness_problems_of_running_node() {
    let fixture = Fixture::new();
    let api = format!("127.0.0.1:{}", fixture.api);
    let node = Node::run(&fixture.home, "v", &api, &[]);
    node.until("an API", |node| node.get("/v1/status").is_some());
    let (exit, report) = fixture.examine(&[], &[]);
    assert_eq!(exit, 1, "{report:#}");
    assert_eq!(findings_with(&report, "running").len(), 1, "{report:#}");
    let reasons = findings_with(&report, "not-ready");
    assert!(reasons.iter().any(|(_, reason, _)| reason.contains("no peer")), "{report:#}");
    // Half of the stake each: either can halt the subnet.
    assert!(!findings_with(&report, "not-well").is_empty(), "{report:#}");
}

/// Lowers `ulimit -n`, and puts a fake `timedatectl` on `PATH`.
#[test]
fn reports_file_limit_and_unsynchronised_clock() {
    let fixture = Fixture::new();
    let program = env!("CARGO_BIN_EXE_ganglion");
    let line = format!("ulimit -n 64; exec '{program}' doctor --node v --json --offline");
    let output = Command::new("sh")
        .args(["-c", &line])
        .current_dir(fixture.home.path(""))
        .env("GANGLION_HOME", fixture.home.path("home"))
        .output()
        .unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let [(level, _, hint)] = &findings_with(&report, "open-files")[..] else {
        panic!("{report:#}")
    };
    assert!(level == "error" && hint.contains("ulimit -n 1024"), "{hint}");

    fs::create_dir(fixture.home.path("bin")).unwrap();
    fixture.home.file("bin/timedatectl", "#!/bin/sh\necho no\n", 0o700);
    let path = format!("{}:/usr/bin:/bin", fixture.home.path("bin").display());
    let (_, report) = fixture.examine(&["--offline"], &[("PATH", &path)]);
    assert_eq!(findings_with(&report, "clock-free").len(), 1, "{report:#}");
}

#[test]
fn init_and_doctor_warn_while_another_node_can_sign_with_the_hotkey() {
    let fixture = Fixture::new();
    let init = |hotkey, node| {
        let args = ["init", "--manifest", "s.toml", "--hotkey", hotkey, "--node", node];
        let output = fixture.home.run_with(&args, &[], "");
        assert_eq!(output.code, 0, "{output:?}");
        output.err.contains("the node v has the same hotkey")
    };
    let doctor_warns = || {
        let findings = findings_with(&fixture.examine(&["--offline"], &[]).1, "key-shared");
        findings.iter().any(|(level, text, _)| level == "warning" && text.contains("same hotkey"))
    };
    assert!(!init("w", "other") && !doctor_warns());
    assert!(init("v", "copy") && doctor_warns());
    fixture.home.ok(&["keys", "history", "export", "--node", "copy"]);
    assert!(!doctor_warns());
}

/// Every code is explained to operators.
#[test]
fn every_finding_code_is_documented() {
    let page = ["OPERATING", "ERRORS"]
        .map(|page| fs::read_to_string(format!("../docs/{page}.md")).unwrap())
        .concat();
    let mut codes = std::collections::BTreeSet::new();
    for file in fs::read_dir("src/doctor").unwrap() {
        let text = fs::read_to_string(file.unwrap().path()).unwrap();
        for method in ["good(", "note("] {
            for (at, _) in text.match_indices(&format!("report.{method}")) {
                let rest = text[at + method.len() + 7..].trim_start();
                let code = rest.strip_prefix('"').and_then(|rest| rest.split('"').next());
                codes.extend(code.map(str::to_owned));
            }
        }
        for rest in text.split("Code::").skip(1) {
            let end = rest.find(|next: char| !next.is_ascii_uppercase() && next != '_');
            let constant = &rest[..end.unwrap_or(rest.len())];
            codes.insert(constant.to_lowercase().replace('_', "-"));
        }
    }
    assert!(codes.len() > 40, "{codes:?}");
    let missing: Vec<_> =
        codes.iter().filter(|code| !page.contains(&format!("`{code}`"))).collect();
    assert!(missing.is_empty(), "neither docs/OPERATING.md nor docs/ERRORS.md has {missing:?}");
    assert!(Path::new("src/doctor/mod.rs").is_file());
}
