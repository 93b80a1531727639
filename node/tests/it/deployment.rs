//! Tests of nodes run by containers or systemd: `testnet keys`, `run --init`, probes and unit
//! files.

use crate::support::process::Node;
use crate::support::run::Ganglion;

/// `tests/deploy/test_defaults.py` runs the unit with this restriction, which needs root.
#[test]
fn systemd_unit_allows_required_address_families() {
    let unit = include_str!("../../../deploy/systemd/ganglion@.service");
    assert!(unit.contains("GANGLION_LISTEN=/ip4/0.0.0.0/"));
    let families = unit.lines().filter_map(|line| line.strip_prefix("RestrictAddressFamilies="));
    let families: Vec<&str> = families.flat_map(str::split_whitespace).collect();
    for needed in ["AF_INET", "AF_INET6", "AF_NETLINK"] {
        assert!(families.contains(&needed), "{needed} is not in {families:?}");
    }
}

#[test]
fn a_printed_unit_quotes_paths_and_has_no_secret() {
    let home = Ganglion::new();
    crate::support::process::subnet_of_two(&home, "10s");
    let (password, dir) = (home.file("password", "s3cret", 0o600), "a \"b\" 100% $c");
    home.ok(&["keys", "new", "--name", "locked", "--password-file", &password]);
    home.ok(&["init", "--manifest", "s.toml", "--hotkey", "locked", "--data-dir", dir]);
    let print = |devices: &str| {
        let env = [
            ("CUDA_VISIBLE_DEVICES", devices),
            ("PIP_INDEX_URL", "https://u:s3cret@index.example"),
            ("OWN", "s3cret"),
        ];
        home.run_with(
            &["service", "install", "--print", "--data-dir", dir, "--env", "OWN"],
            &env,
            "",
        )
    };
    let unit = print("1").out;
    for part in [
        "/a \\\"b\\\" 100%% $c\"\n",
        "\nEnvironment=\"CUDA_VISIBLE_DEVICES=1\"\n",
        "\nLoadCredential=password:",
        "\nEnvironmentFile=",
        "/keys/coldkeys\"\n",
    ] {
        assert!(unit.contains(part), "{part} in {unit}");
    }
    assert!(!unit.contains("s3cret") && !unit.contains("PrivateDevices"), "{unit}");
    assert_eq!(print("1\nUser=root").code, 2);
}

#[test]
fn a_service_runs_where_its_worker_command_was_given() {
    let home = Ganglion::new();
    crate::support::process::subnet_of_two(&home, "10s");
    let init = ["init", "--manifest", "s.toml", "--hotkey", "v", "--data-dir", "d"];
    home.ok(&[&init[..], &["--worker-command", "sh"]].concat());
    let here = home.path("").canonicalize().unwrap().display().to_string();
    assert_eq!(std::fs::read_to_string(home.path("d/working-directory")).unwrap().trim_end(), here);
    std::fs::create_dir(home.path("a 1%")).unwrap();
    for (recorded, used) in [("a 1%", "a 1%%/"), ("gone", "")] {
        home.file("d/working-directory", &format!("{here}/{recorded}\n"), 0o644);
        let unit = home.ok(&["service", "install", "--print", "--data-dir", "d"]);
        assert!(unit.contains(&format!("\nWorkingDirectory=-{here}/{used}\n")), "{unit}");
    }
}

#[test]
fn a_node_warns_if_it_starts_elsewhere_than_its_worker_command_was_given() {
    let home = Ganglion::new();
    crate::support::process::subnet_of_two(&home, "10s");
    let (_, api) = Node::init(&home, "m", "m", &["--worker-command", "cat"]);
    let log = || {
        let node = Node::run(&home, "m", &api, &[]);
        node.until("its API", |node| node.get("/v1/status").is_some());
        node.log()
    };
    assert!(!log().contains("its command was given in"));

    std::fs::create_dir(home.path("model")).unwrap();
    let given = home.path("model").display().to_string();
    home.file("home/nodes/m/working-directory", &format!("{given}\n"), 0o644);
    let node = Node::run(&home, "m", &api, &[]);
    node.until_logged(&format!("its command was given in {given}."));
}

#[test]
fn reports_missing_package_worker_and_broken_sandbox() {
    let home = Ganglion::new();
    crate::support::process::subnet_of_two(&home, "10s");
    let run = |line: &str, env: &[(&str, &str)]| {
        home.run_with(&line.split(' ').collect::<Vec<_>>(), env, "")
    };
    for line in [
        "new --competition demo",
        "subnet new --name c --task demo --competition --package demo --participants v.toml",
        "init --manifest c.toml --hotkey v --listen /ip4/127.0.0.1/tcp/0 --api 127.0.0.1:0",
    ] {
        assert_eq!(run(line, &[]).code, 0, "{line}");
    }
    assert!(run("run", &[]).err.contains("Set package_worker"));
    home.file("bwrap", "#!/bin/sh\necho bubblewrap 0.4.1", 0o755);
    let path = home.path("").display().to_string();
    let report = run("doctor --offline --package-worker validator", &[("PATH", &path)]);
    assert!(report.code == 1 && report.out.contains("the sandbox does not work"), "{report:?}");
}
