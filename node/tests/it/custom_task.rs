//! A task that is not built in: `new`, `subnet new`, `worker check --validator` and `testnet up`.

use std::fs;

use serde_json::{Value, json};

use crate::support::run::Ganglion;
use crate::support::testnet::Testnet;

/// Returns a home with the worker in `project/multiply.sh`.
fn project() -> Ganglion {
    let ganglion = Ganglion::new();
    fs::create_dir(ganglion.path("project")).unwrap();
    ganglion.file("project/multiply.sh", include_str!("../support/multiply.sh"), 0o644);
    ganglion
}

fn node(name: &str, role: &str, fault: &str) -> String {
    let command = format!("['/bin/sh', 'multiply.sh', '{fault}']");
    format!("[[node]]\nname = '{name}'\nrole = '{role}'\ncommand = {command}\n")
}

const TASK: &str = "[manifest.task]\ntype = 'multiply'\nbatch_size = 4\nparams.factor = 3\n";

/// Runs `worker check` with these injected faults and flags. Returns the exit code, JSON report and
/// standard error.
fn check(ganglion: &Ganglion, validator: &str, miner: &str, flags: &str) -> (i32, Value, String) {
    let validator = format!("/bin/sh project/multiply.sh {validator}");
    let mut args = vec!["worker", "check", "--json", "--validator", &validator];
    args.extend(flags.split_whitespace());
    args.extend(["--", "/bin/sh", "project/multiply.sh", miner]);
    let output = ganglion.run(&args);
    (output.code, serde_json::from_str(&output.out).unwrap_or_default(), output.err)
}

/// Writes `m.toml` with one validator, and returns what `subnet show --json` says about it.
fn new_manifest(ganglion: &Ganglion, flags: &str) -> Value {
    if !ganglion.path("v.toml").exists() {
        let run = |line: &str| ganglion.ok(&line.split(' ').collect::<Vec<_>>());
        run("keys new --name c --role coldkey --no-password");
        run("keys new --name v --no-password");
        let entry = run("subnet entry --role validator --hotkey v --coldkey c --stake 1");
        ganglion.file("v.toml", &entry, 0o644);
    }
    let line = format!("subnet new --name m --force --participants v.toml {flags}");
    ganglion.ok(&line.split_whitespace().collect::<Vec<_>>());
    ganglion.json(&["subnet", "show", "m.toml"])
}

#[test]
fn a_new_manifest_has_the_new_fields_only_when_it_needs_them() {
    let ganglion = Ganglion::new();
    let plain = new_manifest(&ganglion, "");
    assert_eq!((&plain["round"]["format"], &plain["task"]["params"]), (&json!(1), &Value::Null));
    let text = fs::read_to_string(ganglion.path("m.toml")).unwrap();
    assert!(!text.contains("max_input_bytes") && !text.contains("params"), "{text}");
    let own = new_manifest(&ganglion, "--task captions");
    assert_eq!((&own["round"]["format"], &own["task"]["params"]), (&json!(2), &json!({})));

    let flags = "--task captions --batch-size 8 --max-input-bytes 2MB --max-output-bytes 100 \
                 --param model=org/name --param limits.tokens=256 --answer-time 30s --scoring-time 1m";
    let shown = new_manifest(&ganglion, flags);
    assert_eq!(shown["task"]["params"], json!({"model": "org/name", "limits": {"tokens": 256}}));
    let round = &shown["round"];
    assert!((30_000..31_000).contains(&round["answer_ms"].as_u64().unwrap()), "{round}");
    assert!((60_000..61_000).contains(&round["scoring_ms"].as_u64().unwrap()), "{round}");
    let miner = json!({"validators": 1, "receives": 16_000_000, "sends": 800});
    assert_eq!(round["max_bytes"]["genesis"]["miner"], miner);
    let text = ganglion.ok(&["subnet", "show", "m.toml"]);
    for part in ["in format 2", "100 B per answer", "limits = { tokens = 256 }", "receives 15 MiB"]
    {
        assert!(text.contains(part), "{text}\nlacks {part}");
    }

    let text = fs::read_to_string(ganglion.path("m.toml")).unwrap();
    ganglion.file("m.toml", &text.replace("tokens = 256", "tokens = 0.5"), 0o644);
    let output = ganglion.run(&["subnet", "show", "m.toml"]);
    let named = "task.params.limits.tokens = 0.5: task parameters cannot be floats";
    assert!(output.code == 2 && output.err.contains(named), "{output:?}");
}

#[test]
fn a_new_project_is_a_valid_testnet_and_overwrites_nothing() {
    let ganglion = Ganglion::new();
    let made = ganglion.json(&["new", "My Demo"]);
    assert_eq!(made["task"], "my-demo");
    for file in made["files"].as_array().unwrap() {
        let text = fs::read_to_string(ganglion.path(file.as_str().unwrap())).unwrap();
        assert!(!text.contains("__NAME__"), "{file}");
    }
    ganglion.ok(&["testnet", "keys", "My Demo/testnet.toml", "--out", "net"]);
    assert_eq!(ganglion.json(&["subnet", "show", "net/subnet.toml"])["task"]["type"], "my-demo");

    fs::remove_file(ganglion.path("My Demo/validator.py")).unwrap();
    let message = "My Demo/miner.py already exists; nothing was written";
    ganglion.refused(&["new", "My Demo"], 2, message, "Choose another directory.");
    assert!(!ganglion.path("My Demo/validator.py").exists());
}

#[test]
fn a_new_competition_has_a_runner_and_overwrites_nothing() {
    let ganglion = Ganglion::new();
    let made = ganglion.json(&["new", "--competition", "demo"]);
    for file in made["files"].as_array().unwrap() {
        let text = fs::read_to_string(ganglion.path(file.as_str().unwrap())).unwrap();
        assert!(!text.contains("__NAME__"), "{file}");
    }
    assert!(fs::read_to_string(ganglion.path("demo/README.md")).unwrap().contains("demo"));
    assert!(ganglion.path("demo/runner.py").exists() && !ganglion.path("demo/miner.py").exists());

    fs::remove_file(ganglion.path("demo/validator.py")).unwrap();
    let message = "demo/runner.py already exists; nothing was written";
    ganglion.refused(&["new", "--competition", "demo"], 2, message, "Choose another directory.");
    assert!(!ganglion.path("demo/validator.py").exists());
}

#[test]
fn a_check_plays_rounds_of_the_task_that_the_workers_name() {
    let ganglion = project();
    let (code, report, err) = check(&ganglion, "", "", "--rounds 2 --batch-size 4");
    assert_eq!(code, 0, "{report} {err}");
    let figures =
        ["task", "tasks", "answered", "mean_score", "deterministic"].map(|key| &report[key]);
    assert_eq!(json!(figures), json!(["multiply", 32, 32, 1.0, true]));

    let times = "[testnet]\nanswer_time = '10m'\nscoring_time = '10m'\nvalidators = 3\n";
    ganglion.file("t.toml", &format!("{times}{TASK}"), 0o644);
    let (code, report, err) = check(&ganglion, "", "half", "--testnet t.toml --rounds 1");
    assert_eq!(code, 0, "{report} {err}");
    assert_eq!((&report["tasks"], &report["mean_score"]), (&json!(12), &json!(0.5)));
    assert_eq!(report["schedule"]["miner_fits"], true);
}

#[test]
fn a_failed_check_names_the_cause() {
    let ganglion = project();
    for (validator, miner, flags, cause) in [
        ("unseeded", "", "", "make_task is not deterministic"),
        (
            "",
            "raises",
            "",
            "the miner failed 2 of 2 tasks: the worker refused forward: out of memory",
        ),
        ("", "wrong", "", "all 2 answers scored 0"),
        ("", "other", "", "divide"),
        ("", "silent", "--answer-time 100ms", "the miner finished no task within"),
        ("missing", "", "", "No module named 'torch'"),
    ] {
        let flags = format!("--rounds 1 --validators 1 --batch-size 2 {flags}");
        let (code, _, err) = check(&ganglion, validator, miner, &flags);
        assert!(code == 1 && err.contains(cause), "{cause}: exit code {code}: {err}");
    }
}

#[test]
fn a_testnet_with_a_missing_or_broken_worker_does_not_start() {
    let ganglion = project();
    let (validator, miner) = (node("v", "validator", ""), node("m", "miner", ""));
    let no_program = miner.replace("/bin/sh", "no-such-python");
    for (nodes, cause) in [
        (miner.clone(), "validator-1 has no worker for the task \"multiply\""),
        (validator.clone(), "miner-1 has no worker for the task \"multiply\""),
        (format!("{validator}{no_program}"), "the worker of m (`no-such-python multiply.sh ''`)"),
        (node("v", "validator", "missing") + &miner, "No module named 'torch'"),
        (validator + &node("m", "miner", "other"), "divide"),
    ] {
        ganglion.file("project/t.toml", &format!("{TASK}{nodes}"), 0o644);
        let output = ganglion.run(&["testnet", "up", "project/t.toml", "--epochs", "1"]);
        assert!(output.code == 2 && output.err.contains(cause), "{cause}: {output:?}");
        assert!(!output.err.contains('\x1b') && !ganglion.path("testnet/nodes").exists());
    }
}

/// The one whole testnet of `cargo test`. The others are in the targets `live` and `slow`.
#[test]
fn a_testnet_ranks_miners_of_a_custom_task_and_explains_zero_scores() {
    let ganglion = project();
    let miners = [("good", ""), ("half", "half"), ("broken", "raises"), ("wrong", "wrong")];
    let miners = miners.map(|(name, fault)| node(name, "miner", fault)).concat();
    let validator = node("v", "validator", "");
    let file = format!("[testnet]\nepoch_length = '3s'\n{TASK}{validator}{miners}");
    ganglion.file("project/t.toml", &file, 0o644);
    let mut testnet = Testnet::up(&ganglion, &["project/t.toml", "--genesis-in", "2s"]);

    // A busy machine can spoil any round, so this waits until those that counted show in the pay.
    let mut ranked_since = None;
    testnet.until(
        "pay that follows quality for three epochs, and the causes of both zeros",
        |seen| {
            let incentive = |name: &str| {
                let hotkey = &seen.node(name)?.record.hotkey;
                Some(
                    seen.metagraph
                        .as_ref()?
                        .rows
                        .iter()
                        .find(|row| row.hotkey == *hotkey)?
                        .incentive,
                )
            };
            assert_eq!([incentive("broken")?, incentive("wrong")?], [0, 0]);

            for (name, cause) in [("broken", "exception"), ("wrong", "scored_zero")] {
                seen.node(name)?.problems.iter().find(|problem| problem.cause == cause)?;
            }
            let epoch = seen.metagraph.as_ref()?.epoch;
            let is_ranked = incentive("good")? > incentive("half")? && incentive("half")? > 0;
            ranked_since = is_ranked.then_some(ranked_since.unwrap_or(epoch));
            (epoch >= ranked_since? + 2).then_some(())
        },
    );

    let report = testnet.down();
    let problems = report["problems"].as_array().unwrap();
    let message = |name: &str, cause: &str| {
        let found =
            problems.iter().find(|problem| problem["node"] == name && problem["cause"] == cause);
        found.unwrap_or_else(|| panic!("no {cause} in {problems:#?}"))["message"].to_string()
    };
    assert!(message("broken", "exception").contains("out of memory"));
    assert!(message("wrong", "scored_zero").contains("v scored all its 4 answers 0"));
}
