//! `doctor` on running nodes.

use std::fs;
use std::net::TcpListener;

use crate::support::doctor::{Fixture, findings_with};
use crate::support::process::{free_port, peer_of};
use crate::support::run::mode;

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
