//! Whole testnets of real processes.

use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::support::polling::until;
use crate::support::run::Ganglion;
use crate::support::testnet::Testnet;

/// Serialises the tests. Epochs follow the wall clock, and two debug testnets at once miss their
/// deadlines on a slow machine.
fn one_at_a_time() -> MutexGuard<'static, ()> {
    static RUNS: Mutex<()> = Mutex::new(());
    RUNS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Takes about 45 s.
#[test]
fn failed_assertion_sets_exit_code() {
    const FILE: &str = "[testnet]\nepoch_length = \"8s\"\nvalidators = 3\n\
        [[node]]\nname = \"m\"\nrole = \"miner\"\nworker = \"digits-centroid\"\n\
        [[node]]\nname = \"l\"\nrole = \"miner\"\nbehaviour = \"lazy\"\n\
        [[node]]\nname = \"gone\"\nrole = \"observer\"\nbehaviour = \"offline\"\n\
        [[assert]]\nname = \"one history\"\nmetric = \"agreement\"\ncomparison = \"==\"\nagainst = 1\n\
        [[assert]]\nname = \"gone\"\nmetric = \"certified\"\nnode = \"gone\"\ncomparison = \"==\"\n\
        against = 0\n\
        [[assert]]\nname = \"the lazy lead\"\nmetric = \"incentive\"\nbehaviour = \"lazy\"\n\
        comparison = \">\"\nagainst = { node = \"m\" }\nepochs = \"last\"\n";
    let _serial = one_at_a_time();
    let ganglion = Ganglion::new();
    let dir = ganglion.path("net").display().to_string();
    let file = ganglion.file("t.toml", FILE, 0o644);
    let output = ganglion.run(&["testnet", "up", &file, "--epochs", "3", "--json", "--dir", &dir]);
    let report: serde_json::Value =
        serde_json::from_str(&output.out).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    assert_eq!(output.code, 1, "{}", report["failures"]);
    let held: Vec<bool> = report["assertions"]
        .as_array()
        .unwrap()
        .iter()
        .map(|assertion| assertion["held"].as_bool().unwrap())
        .collect();
    assert_eq!(held, [true, true, false], "{}", report["assertions"]);
    let failures = report["failures"].as_array().unwrap();
    assert_eq!(failures.len(), 1, "{failures:?}");
    let message = failures[0].as_str().unwrap();
    assert!(message.starts_with("the lazy lead: incentive of lazy in epochs 3 to 3"), "{message}");
}

/// Takes about 70 s.
#[test]
fn corrupt_validator_exits_and_rejoins_after_rebuild() {
    use ganglion_testnet::observe::{Life, Observation};

    const FILE: &str = "[testnet]\nepoch_length = \"3s\"\n\
        [manifest.task]\nbatch_size = 8\n\
        [[node]]\nname = \"v\"\nrole = \"validator\"\ncount = 3\n\
        [[node]]\nname = \"damaged\"\nrole = \"validator\"\nbehaviour = \"damaged\"\n\
        from_epoch = 3\n\
        [[node]]\nname = \"m\"\nrole = \"miner\"\nworker = \"digits-centroid\"\n";
    let _serial = one_at_a_time();
    let ganglion = Ganglion::new();
    let file = ganglion.file("t.toml", FILE, 0o644);
    let mut testnet = Testnet::up(&ganglion, &[&file]);
    let stopped = |observation: &Observation| match &observation.node("damaged")?.life {
        Life::Ended { how, .. } => Some((how.clone(), observation.newest())),
        _ => None,
    };
    let (how, newest) = testnet.until("it stops", stopped);
    assert_eq!(how, "exit code 4");
    let log = ganglion.ok(&["testnet", "logs", "damaged", "--lines", "5"]);
    for expected in ["the first row that differs: accounts, 5", "help: Keep a copy of the data"] {
        assert!(log.contains(expected), "{expected} in {log}");
    }
    let advanced = |observation: &Observation| {
        let others = ["v-1", "v-2", "v-3"].map(|name| observation.node(name).unwrap().certified());
        others.iter().all(|epoch| *epoch >= newest + 5).then_some(())
    };
    testnet.until("the others go on", advanced);
    // Follow the error's hint: move the tables away and restart.
    let state = ganglion.path("testnet/nodes/damaged/state");
    std::fs::rename(state, ganglion.path("state-away")).unwrap();
    ganglion.ok(&["testnet", "start", "damaged"]);
    let rejoined = |observation: &Observation| {
        let signs = observation.node("damaged")?.status.as_ref()?.signing;
        let status = observation.node("v-1")?.status.as_ref()?;
        (signs && status.stake_seen_rao == status.stake_total_rao).then_some(())
    };
    testnet.until("it signs again, and its lists are seen", rejoined);
    testnet.until("the miner is paid", |seen| {
        let miner = &seen.node("m")?.record.hotkey;
        let metagraph = seen.metagraph.as_ref().filter(|it| it.epoch > newest + 5)?;
        metagraph.rows.iter().any(|row| row.hotkey == *miner && row.incentive > 0).then_some(())
    });
    testnet.down();
}

/// Takes about 40 s.
#[test]
fn a_small_testnet_certifies_and_every_node_agrees() {
    use std::collections::BTreeSet;

    let _serial = one_at_a_time();
    let ganglion = Ganglion::new();
    let dir = ganglion.path("net").display().to_string();
    let output = ganglion.run(&[
        "testnet",
        "up",
        "--epochs",
        "2",
        "--epoch-length",
        "8s",
        "--validators",
        "4",
        "--miners",
        "2",
        "--json",
        "--dir",
        &dir,
    ]);
    let report: serde_json::Value =
        serde_json::from_str(&output.out).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    assert_eq!(output.code, 0, "{:?}\n{}", report["failures"], output.err);
    assert_eq!(report["schema"], "ganglion/testnet/1");
    assert_eq!((&report["held"], &report["failures"]), (&true.into(), &serde_json::json!([])));
    let nodes = report["nodes"].as_array().unwrap();
    assert_eq!(nodes.len(), 1 + 4 + 2 + 1);
    for (index, epoch) in report["epochs"].as_array().unwrap().iter().enumerate() {
        assert_eq!(epoch["epoch"], index + 1);
        assert_eq!(epoch["emitted_rao"], report["budget_rao"]);
        assert_eq!(epoch["missed"], false);
        let roots: BTreeSet<String> = nodes
            .iter()
            .map(|node| node["epochs"][index].clone())
            .map(|held| format!("{} {}", held["cut"], held["result_root"]))
            .collect();
        assert_eq!(roots.len(), 1, "{roots:?}");
    }
    assert_eq!(report["epochs"].as_array().unwrap().len(), 2);
    let paid = |row: &serde_json::Value| row["paid_rao"].as_u64().unwrap();
    assert!(report["metagraph"].as_array().unwrap().iter().any(|row| paid(row) > 0));
    // The report samples every node after nearly every epoch, and groups resource usage by role.
    let (balanced, samples) = (&report["state"]["balanced"][0], &report["state"]["balanced"][1]);
    assert!(balanced == samples && samples.as_u64().unwrap() >= 8, "{}", report["state"]);
    let roles = report["usage"].as_array().unwrap();
    assert_eq!(roles.len(), 4);
    for role in roles {
        for what in ["resident_bytes", "bytes_in", "bytes_out", "log_bytes"] {
            assert!(role[what].as_u64().unwrap() > 0, "{what} in {role}");
        }
    }
    // Nothing is left running, and the directory can be cleared.
    assert!(std::path::Path::new(&dir).join(".gitignore").is_file());
    let down = ganglion.run(&["testnet", "down", "--purge", "--dir", &dir]);
    assert_eq!(down.code, 0, "{down:?}");
    assert!(!ganglion.path("net").exists());
}

/// One validator and one miner, to follow a file's events.
const PAIR: &str = "[testnet]\nepoch_length = '3s'\nvalidators = 1\nminers = 1\n\
    [manifest.task]\nbatch_size = 4\n[manifest.hyperparameters]\nmin_difficulty = 1000\n";

/// Takes about 45 s.
#[test]
fn a_refused_registration_and_an_unexpected_halt_fail_the_run() {
    let _serial = one_at_a_time();
    let ganglion = Ganglion::new();
    let dir = ganglion.path("net").display().to_string();
    let events =
        "event = [{ epoch = 1, join = 'miner-1' }, { after = '4s', kill = 'validator-1' }]";
    let file = format!("{events}\n{PAIR}registration_allowed = false\n");
    let file = ganglion.file("t.toml", &file, 0o644);

    let output = ganglion.run(&["testnet", "up", &file, "--epochs", "99", "--json", "--dir", &dir]);
    let report: serde_json::Value =
        serde_json::from_str(&output.out).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    let failures = report["failures"].to_string();
    assert_eq!(output.code, 1);
    assert!(failures.contains("join miner-1") && failures.contains("halt"), "{failures}");
    assert!(report["timeline"][1]["error"].is_null(), "{}", report["timeline"]);
}

/// Takes about 20 s.
#[test]
fn a_restart_without_names_loads_every_edited_worker() {
    const WORKER: &str = include_str!("../support/multiply.sh");
    const FILE: &str = "[testnet]\nepoch_length = '4s'\n\
        [manifest.task]\ntype = 'multiply'\nbatch_size = 4\n\
        [[node]]\nname = 'v'\nrole = 'validator'\ncommand = ['/bin/sh', 'w.sh', 'v']\n\
        [[node]]\nname = 'm'\nrole = 'miner'\ncommand = ['/bin/sh', 'w.sh', 'm']\n";
    let _serial = one_at_a_time();
    let ganglion = Ganglion::new();
    ganglion.file("w.sh", WORKER, 0o644);
    let file = ganglion.file("t.toml", FILE, 0o644);
    let mut testnet = Testnet::up(&ganglion, &[&file]);
    testnet.until("an epoch is certified", |seen| (!seen.epochs.is_empty()).then_some(()));

    ganglion.file("w.sh", &format!(": >\"$0.$1\"\n{WORKER}"), 0o644);
    let restarted = ganglion.json(&["testnet", "restart"]);
    let nodes = restarted["nodes"].as_array().unwrap();
    let names: Vec<_> = nodes.iter().map(|node| node["name"].as_str().unwrap()).collect();
    assert_eq!(names, ["v", "m"]);
    testnet.until("both workers are the edited one", |_| {
        (ganglion.path("w.sh.v").exists() && ganglion.path("w.sh.m").exists()).then_some(())
    });
}

/// Takes about 35 s.
#[test]
fn controls_work_beside_events_and_a_paused_node_ends_with_a_killed_testnet() {
    let _serial = one_at_a_time();
    let ganglion = Ganglion::new();
    let events = "event = [{ epoch = 2, pause = 'observer' }]";
    let file = ganglion.file("t.toml", &format!("{events}\n{PAIR}"), 0o644);
    let mut testnet = Testnet::up(&ganglion, &[&file]);
    let (port, pid) = testnet.until("it is paused", |seen| {
        let paused = seen.node("observer").filter(|node| node.was_away)?;
        Some((paused.record.api_port, seen.node("miner-1")?.record.pid?))
    });

    let control = |words: &[&str]| ganglion.json(&[&["testnet"], words].concat());
    let restarted = control(&["restart", "miner-1"]);
    assert_ne!(restarted["nodes"][0]["pid"].as_u64().unwrap(), u64::from(pid));
    control(&["stop", "bootnode", "--kill"]);
    let miner = format!("python3 '{}/../examples/python/miner.py'", env!("CARGO_MANIFEST_DIR"));
    let added = control(&["add-miner", "--command", &miner]);
    testnet.until("the added miner is paid", |seen| {
        (seen.paid(added["hotkey"].as_str()?, u64::MAX) > 0).then_some(())
    });

    // With a new parent in the same session, as in a container, the kernel resumes no orphan.
    #[cfg(target_os = "linux")]
    rustix::process::set_child_subreaper(Some(rustix::process::getpid())).unwrap();
    drop(testnet);
    until("the end of the paused node", || {
        std::net::TcpStream::connect(("127.0.0.1", port)).is_err()
    });
    #[cfg(target_os = "linux")]
    rustix::process::set_child_subreaper(None).unwrap();
}
