//! Tests `ganglion doctor` on a healthy node and with one injected fault at a time.

use std::fs;
use std::net::TcpListener;
use std::path::Path;

use serde_json::Value;

use crate::support::process::{Node, free_port, peer_of};
use crate::support::run::{Ganglion, mode};

/// A node `v` of a subnet of two validators, which was never started.
struct Fixture {
    home: Ganglion,
    listen: u16,
    api: u16,
}

impl Fixture {
    fn new() -> Self {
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
    fn set(&self, more: &str) {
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

    fn data(&self, name: &str) -> std::path::PathBuf {
        self.home.path("home/nodes/v").join(name)
    }

    fn examine(&self, more: &[&str], env: &[(&str, &str)]) -> (i32, Value) {
        let args = [&["doctor", "--node", "v", "--json"], more].concat();
        let output = self.home.run_with(&args, env, "");
        let report = serde_json::from_str(&output.out).unwrap_or_else(|_| panic!("{output:?}"));
        (output.code, report)
    }
}

/// Returns the level, message and hint of each finding with this code.
fn findings_with(report: &Value, code: &str) -> Vec<(String, String, String)> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let all = report["findings"].as_array().unwrap().iter();
    let all = all.filter(|finding| finding["code"] == code);
    all.map(|finding| (text(&finding["level"]), text(&finding["sentence"]), text(&finding["cure"])))
        .collect()
}

/// A resource, such as a socket or a lock, that must stay alive for the fault to persist.
type Guard = Box<dyn std::any::Any>;

/// An injected fault: the expected finding, the function that injects it, and extra `doctor` flags.
struct Fault {
    code: &'static str,
    level: &'static str,
    names: &'static str,
    hint: &'static str,
    make: fn(&Fixture) -> Guard,
    flags: &'static [&'static str],
}

fn no_guard() -> Guard {
    Box::new(())
}

macro_rules! fault {
    ($code:literal, $level:literal, $names:literal, $hint:literal, $make:expr) => {
        fault!($code, $level, $names, $hint, $make, &[])
    };
    ($code:literal, $level:literal, $names:literal, $hint:literal, $make:expr, $flags:expr) => {
        Fault { code: $code, level: $level, names: $names, hint: $hint, make: $make, flags: $flags }
    };
}

fn settings(fixture: &Fixture, more: &str) -> Guard {
    fixture.set(more);
    no_guard()
}

fn silent_bootnode(fixture: &Fixture) -> Guard {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let peer = peer_of(&fixture.home, "w");
    fixture.set(&format!("bootnodes = [\"/ip4/127.0.0.1/tcp/{}/p2p/{peer}\"]", address.port()));
    std::thread::spawn({
        let listener = listener.try_clone().unwrap();
        // Accept connections without responding, until the test process ends.
        move || listener.incoming().map_while(Result::ok).collect::<Vec<_>>()
    });
    Box::new(listener)
}

fn with_bootnode(fixture: &Fixture, host: &str, more: &str) -> Guard {
    let peer = peer_of(&fixture.home, "w");
    settings(fixture, &format!("bootnodes = [\"{host}/p2p/{peer}\"]\n{more}"))
}

/// The faults that can be injected on any machine.
const FAULTS: [Fault; 35] = [
    fault!("settings", "error", "max_connections", "4 to 4096", |fixture| {
        settings(fixture, "max_connections = \"2\"")
    }),
    fault!("settings", "error", "lisen", "listen", |fixture| settings(fixture, "lisen = \"x\"")),
    fault!("manifest", "error", "does not exist", "subnet new", |fixture| {
        fs::remove_file(fixture.data("subnet.toml")).unwrap();
        no_guard()
    }),
    fault!("manifest", "error", "epoch_length", "", |fixture| {
        let text = fs::read_to_string(fixture.data("subnet.toml")).unwrap();
        let broken = text.replace("epoch_length = \"2s\"", "epoch_length = \"1ms\"");
        assert_ne!(text, broken);
        fs::write(fixture.data("subnet.toml"), broken).unwrap();
        no_guard()
    }),
    fault!("key", "error", "does not exist", "", |fixture| settings(
        fixture,
        "hotkey = \"nobody\""
    )),
    fault!("key", "error", "accessible to other users", "chmod 600", |fixture| {
        use std::os::unix::fs::PermissionsExt as _;
        let path = fixture.home.path("home/keys/hotkeys/v.json");
        fs::set_permissions(path, fs::Permissions::from_mode(0o644)).unwrap();
        no_guard()
    }),
    fault!("key", "error", "coldkey", "", |fixture| {
        let coldkey = fixture.home.path("home/keys/coldkeys/c.json");
        settings(fixture, &format!("hotkey = \"{}\"", coldkey.display()))
    }),
    fault!("key-password", "warning", "encrypted", "password_file", |fixture| {
        let password = fixture.home.file("password", "secret\n", 0o600);
        let new = ["keys", "new", "--name", "locked", "--password-file", &password];
        fixture.home.ok(&new);
        settings(fixture, "hotkey = \"locked\"")
    }),
    fault!("key", "error", "password", "", |fixture| {
        let password = fixture.home.file("password", "secret\n", 0o600);
        let wrong = fixture.home.file("wrong", "terces\n", 0o600);
        fixture.home.ok(&["keys", "new", "--name", "locked", "--password-file", &password]);
        settings(fixture, &format!("hotkey = \"locked\"\npassword_file = \"{wrong}\""))
    }),
    fault!(
        "not-initialised",
        "error",
        "data directory not found",
        "ganglion init",
        |fixture| {
            // Settings and manifest come from elsewhere, as in a container.
            fs::rename(fixture.data("subnet.toml"), fixture.home.path("m.toml")).unwrap();
            fs::remove_dir_all(fixture.data("")).unwrap();
            no_guard()
        },
        &["--manifest", "m.toml", "--hotkey", "v"]
    ),
    fault!(
        "other-subnet",
        "error",
        "subnet",
        "a new data directory",
        |fixture| {
            let args =
                ["subnet", "new", "--name", "t", "--genesis-in", "1s", "--epoch-length", "2s"];
            let [one, two] = ["v.toml", "w.toml"];
            fixture.home.ok(&[&args[..], &["--participants", one, "--participants", two]].concat());
            no_guard()
        },
        &["--manifest", "t.toml"]
    ),
    fault!("damaged", "error", "certificate", "recover --dry-run", |fixture| {
        let path = fixture.data("certificates-00000000.log");
        let mut bytes = fs::read(&path).unwrap();
        for byte in &mut bytes {
            *byte ^= 0xff;
        }
        fs::write(path, bytes).unwrap();
        no_guard()
    }),
    fault!("mute", "warning", "does not sign", "resumes automatically", |fixture| {
        fs::remove_file(fixture.data("watermark")).unwrap();
        no_guard()
    }),
    fault!("retired", "error", "exported", "reinstate", |fixture| {
        fixture.home.ok(&["keys", "history", "export", "--node", "v"]);
        no_guard()
    }),
    fault!("set-aside", "note", "quarantined", "", |fixture| {
        fs::write(fixture.data("watermark.corrupt-1"), "x").unwrap();
        no_guard()
    }),
    fault!("stray", "note", "not created by ganglion", "", |fixture| {
        fs::write(fixture.data("holiday.jpg"), "x").unwrap();
        no_guard()
    }),
    fault!("directory-open", "warning", "mode 0777", "chmod go-w", |fixture| {
        use std::os::unix::fs::PermissionsExt as _;
        fs::set_permissions(fixture.data(""), fs::Permissions::from_mode(0o777)).unwrap();
        assert_eq!(mode(&fixture.data("")), 0o777);
        no_guard()
    }),
    fault!("held", "error", "does not respond", "SIGTERM", |fixture| {
        let mut options = fs::File::options();
        let lock =
            options.write(true).create(true).truncate(false).open(fixture.data("lock")).unwrap();
        lock.lock().unwrap();
        Box::new(lock)
    }),
    fault!("port-taken", "error", "in use", "--listen", |fixture| {
        Box::new(TcpListener::bind(("127.0.0.1", fixture.listen)).unwrap())
    }),
    fault!("port-taken", "error", "in use", "--api", |fixture| {
        settings(fixture, &format!("api = \"127.0.0.1:{}\"", fixture.listen))
    }),
    fault!("address-foreign", "error", "192.0.2.1", "--external", |fixture| {
        settings(fixture, "listen = [\"/ip4/192.0.2.1/tcp/7800\"]")
    }),
    fault!("api-open", "warning", "0.0.0.0", "127.0.0.1", |fixture| {
        settings(fixture, "api = \"0.0.0.0:0\"")
    }),
    fault!("api-host-open", "warning", "llm.example.org", "gateway_hosts", |fixture| {
        settings(fixture, "gateway = \"127.0.0.1:0\"\napi_hosts = [\"llm.example.org\"]")
    }),
    fault!(
        "listen-loopback",
        "warning",
        "only on loopback",
        "0.0.0.0",
        |fixture| { with_bootnode(fixture, "/ip4/192.0.2.1/tcp/7800", "") },
        &["--offline"]
    ),
    fault!(
        "external-private",
        "warning",
        "10.1.2.3",
        "other nodes can reach",
        |fixture| {
            let more = "listen = [\"/ip4/0.0.0.0/tcp/0\"]\nexternal = [\"/ip4/10.1.2.3/tcp/7800\"]";
            with_bootnode(fixture, "/ip4/8.8.8.8/tcp/7800", more)
        },
        &["--offline"]
    ),
    fault!("no-bootnodes", "warning", "knows no peers", "--bootnode", |_| no_guard()),
    fault!("bootnode-unreachable", "error", "refused", "firewalls", |fixture| {
        with_bootnode(fixture, &format!("/ip4/127.0.0.1/tcp/{}", free_port()), "")
    }),
    fault!("bootnode-unreachable", "error", "resolve", "its host name", |fixture| {
        with_bootnode(fixture, "/dns4/nowhere.invalid/tcp/7800", "")
    }),
    fault!(
        "bootnode-stranger",
        "error",
        "did not identify as a node of this subnet",
        "peer id",
        silent_bootnode
    ),
    fault!("bootnode-self", "note", "this node itself", "", |fixture| {
        let peer = peer_of(&fixture.home, "v");
        settings(fixture, &format!("bootnodes = [\"/ip4/127.0.0.1/tcp/1/p2p/{peer}\"]"))
    }),
    fault!("worker-unknown", "error", "digits-none", "worker list", |fixture| {
        settings(fixture, "worker = \"digits-none\"")
    }),
    fault!("worker-missing", "error", "no-such-program", "full path", |fixture| {
        settings(fixture, "worker_command = \"no-such-program --now\"")
    }),
    fault!("worker-not-executable", "error", "is not executable", "chmod +x", |fixture| {
        let script = fixture.home.file("worker.sh", "#!/bin/sh\n", 0o600);
        settings(fixture, &format!("worker_command = \"{script}\""))
    }),
    fault!("worker-silent", "error", "failed to start", "worker check", |fixture| {
        settings(fixture, "worker_command = \"false\"")
    }),
    fault!("anchor", "note", "disabled", "", |fixture| settings(fixture, "anchor = \"none\"")),
];

#[test]
fn reports_each_fault_with_a_hint() {
    let missed: Vec<String> = FAULTS.iter().filter_map(missed).collect();
    assert!(missed.is_empty(), "{} of {}: {}", missed.len(), FAULTS.len(), missed.join("\n"));
}

/// Injects a fault and runs `doctor`. Returns a description if the report is not as expected.
fn missed(fault: &Fault) -> Option<String> {
    let fixture = Fixture::new();
    let Fault { code, level, names, hint, make, flags } = fault;
    let guard = make(&fixture);
    let (exit, report) = fixture.examine(flags, &[]);
    drop(guard);
    let fits = findings_with(&report, code).iter().any(|(seen, message, help)| {
        let helps = *level == "note" || !help.is_empty();
        seen == level && message.contains(names) && help.contains(hint) && helps
    });
    let errors = report["errors"].as_u64()? > 0;
    let exit_matches = exit == i32::from(errors) && errors == (*level == "error");
    (!fits || !exit_matches).then(|| format!("{code} ({names}), exit {exit}: {report:#}"))
}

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
#[cfg(target_os = "linux")]
fn reports_file_limit_and_unsynchronised_clock() {
    let fixture = Fixture::new();
    let program = env!("CARGO_BIN_EXE_ganglion");
    let line = format!("ulimit -n 64; exec '{program}' doctor --node v --json --offline");
    let output = std::process::Command::new("sh")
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
