//! `dev` and `worker check` compare a submission with another, with workers that need only a shell.

use std::fs;

use serde_json::{Value, json};

use crate::support::run::{CommandOutput, Ganglion};

const PACKAGE: &str = "
validator = '/bin/sh multiply.sh'
runner = '/bin/sh runner.sh'
include = ['multiply.sh', 'runner.sh']
";
/// An entry is a file with the fault of the worker that answers for it.
const RUNNER: &str = r#"
fault=$(cat "${GANGLION_SUBMISSION:-/dev/null}")
exec /bin/sh "${0%/*}/multiply.sh" "$fault"
"#;
/// The validator draws the same 40 tasks in every round.
const TESTNET: &str = "
rules = 5
package = '.'
runner = ['/bin/sh', 'runner.sh']
[manifest.task]
type = 'multiply'
batch_size = 40
score_power = 2
params.factor = 3
[payout]
leader = true
margin = 0.1
[competition]
time_limit = '1m'
[[node]]
name = 'validator'
role = 'validator'
command = ['/bin/sh', 'multiply.sh']
";

fn project() -> Ganglion {
    let home = Ganglion::new();
    fs::create_dir(home.path("wine")).unwrap();
    home.file("wine/multiply.sh", include_str!("../support/multiply.sh"), 0o644);
    home.file("wine/runner.sh", RUNNER, 0o644);
    home.file("wine/ganglion.toml", PACKAGE, 0o644);
    home.file("wine/testnet.toml", TESTNET, 0o644);
    for fault in ["right", "half", "wrong", "raises", "missing"] {
        home.file(fault, fault, 0o644);
    }
    home.file("copy", "half", 0o644);
    home
}

const DEV: &str = "dev wine --once";
const CHECK: &str = "worker check --testnet wine/testnet.toml";

fn run(home: &Ganglion, command: &str, flags: &str) -> CommandOutput {
    let line = format!("{command} --sandbox-command env --submission {flags}");
    home.run(&line.split_whitespace().collect::<Vec<_>>())
}

/// Returns the report of a command that must succeed. The time limit is out of any test's reach.
#[track_caller]
fn report(home: &Ganglion, command: &str, flags: &str) -> Value {
    let limit = if flags.contains("--rounds") { "" } else { "--compare-time 1h" };
    let output = run(home, command, &format!("{flags} {limit} --json"));
    assert_eq!(output.code, 0, "{output:?}");
    let report: Value = serde_json::from_str(&output.out).unwrap();
    if command == DEV { report["tracks"][0].clone() } else { report }
}

#[test]
fn both_commands_give_the_difference_with_its_interval_and_the_margin() {
    let home = project();
    for command in [DEV, CHECK] {
        let found = &report(&home, command, "right --against half")["comparison"];
        assert_eq!(found["verdict"], "better_by_margin", "{found}");
        assert_eq!([&found["difference"], &found["margin"]], [0.5, 0.025]);
        assert_eq!(found["distinct_tasks"], 40);
        let [low, high] = [0, 1].map(|end| found["interval"][end].as_f64().unwrap());
        assert!(0.025 < low && low < 0.5 && 0.5 < high, "{found}");

        let text = run(&home, command, "half --against right").out;
        for words in ["yours differs by -50.00 %", "confidence interval", "is worse", "stand-in"] {
            assert!(text.contains(words), "{text}");
        }
    }
}

#[test]
fn repeated_tasks_add_no_evidence() {
    let home = project();
    let testnet = TESTNET.replace("batch_size = 40", "batch_size = 4");
    home.file("wine/testnet.toml", &testnet, 0o644);

    let played = report(&home, CHECK, "right --against half --rounds 12");
    assert_eq!([&played["tasks"], &played["other"]["tasks"]], [48, 48]);
    assert_eq!(played["comparison"]["distinct_tasks"], 4);
    assert_eq!(played["comparison"]["verdict"], "chance");

    let found = &report(&home, DEV, "right --against half")["comparison"];
    assert_eq!([&found["verdict"], &found["stopped"]], ["chance", "no_new_tasks"]);
}

#[test]
fn a_copy_ties_and_the_other_entrys_faults_fail_no_command() {
    let home = project();
    let found = &report(&home, CHECK, "half --against copy")["comparison"];
    assert_eq!([&found["verdict"], &found["stopped"]], ["same", "same_files"]);

    for command in [DEV, CHECK] {
        let found = &report(&home, command, "half --against raises")["comparison"];
        assert_eq!(found["verdict"], "better_by_margin");
        assert_eq!(found["relative_difference"], json!(null));

        let found = &report(&home, command, "half --against missing")["comparison"];
        assert_eq!(found["verdict"], json!(null));
        assert!(found["other_problem"].as_str().unwrap().contains("load_failed"), "{found}");

        let broken = run(&home, command, "missing --against half");
        assert!(broken.code == 1 && broken.out.contains("not compared"), "{broken:?}");
    }
}

#[test]
fn folders_whose_files_differ_only_in_name_are_no_copies() {
    let home = project();
    home.file("wine/runner.sh", &RUNNER.replace(":-/dev/null}", "}/model"), 0o644);
    for (dir, names) in [("first", ["model", "old"]), ("second", ["a", "model"])] {
        fs::create_dir(home.path(dir)).unwrap();
        for (name, fault) in names.into_iter().zip(["right", "half"]) {
            home.file(&format!("{dir}/{name}"), fault, 0o644);
        }
    }
    for rounds in ["", "--rounds 1"] {
        let found =
            &report(&home, CHECK, &format!("first --against second {rounds}"))["comparison"];
        assert_eq!(found["verdict"], "better_by_margin", "{found}");
    }
    let found = &report(&home, CHECK, "first --against first")["comparison"];
    assert_eq!(found["stopped"], "same_files");
}

/// Replaces the runner with one that is `right` for its first `loads` loads, and then has `fault`.
fn change_after(home: &Ganglion, loads: u32, fault: &str) {
    let runner = format!(
        "[ -n \"$GANGLION_SUBMISSION\" ] && fault=$(cat \"$GANGLION_SUBMISSION\")\n\
         [ \"$fault\" = right ] && echo >>{log} && [ $(wc -l <{log}) -gt {loads} ] && fault={fault}\n\
         exec /bin/sh \"${{0%/*}}/multiply.sh\" \"$fault\"\n",
        log = home.path("loads").display()
    );
    home.file("wine/runner.sh", &runner, 0o644);
}

#[test]
fn a_problem_after_the_first_round_is_a_warning() {
    for fault in ["raises", "missing"] {
        let home = project();
        change_after(&home, 1, fault);
        let played = report(&home, CHECK, "right --against half");
        assert_eq!(played["ok"], true);
        assert!(played["warnings"].to_string().contains("passed the first round"), "{played}");
        assert!(played["comparison"]["own_problem"].is_string(), "{played}");
        assert_ne!(played["comparison"]["verdict"], "better_by_margin", "{played}");
    }
}

#[test]
fn a_downloaded_package_is_neither_installed_nor_played_unasked() {
    let home = project();
    let package = format!("{PACKAGE}requirements = 'requirements.txt'\n");
    home.file("wine/ganglion.toml", &package, 0o644);
    home.file("wine/requirements.txt", "", 0o644);
    let is_installed = || home.path("home/projects").exists();

    let own = "--validator wine/other.sh --runner wine/other.sh";
    home.file("wine/other.sh", &format!("#!/bin/sh\n{RUNNER}"), 0o755);
    let unrelated = run(&home, CHECK, &format!("half {own}"));
    assert!(unrelated.code == 0 && !is_installed(), "{unrelated:?}");

    home.file("wine/.ganglion-download", "", 0o644);
    let marked = run(&home, CHECK, "half");
    assert!(marked.code == 0 && marked.err.contains("was downloaded"), "{marked:?}");
    let unplayed = run(&home, DEV, "half");
    assert!(unplayed.code == 2 && unplayed.err.contains("is ignored"), "{unplayed:?}");
    assert!(!is_installed());
}

#[test]
fn a_project_from_a_reproducible_build_is_the_users_own() {
    let home = project();
    for entry in fs::read_dir(home.path("wine")).unwrap() {
        let file = fs::File::open(entry.unwrap().path()).unwrap();
        file.set_modified(std::time::UNIX_EPOCH).unwrap();
    }
    for command in [DEV, CHECK] {
        let played = run(&home, command, "half");
        assert!(played.code == 0 && !played.err.contains("downloaded"), "{played:?}");
    }
}

#[test]
fn without_the_flags_an_entry_plays_alone() {
    let home = project();
    for command in [DEV, CHECK] {
        let alone = run(&home, command, "half");
        // Scripts read the output of `worker check`, so its advice stays out of it.
        let advice = if command == DEV { &alone.out } else { &alone.err };
        assert!(alone.code == 0 && advice.contains("--leader or --against"), "{alone:?}");
        assert!(!alone.out.contains("differs"), "{alone:?}");

        let typo = run(&home, command, "half --against nowhere");
        assert!(typo.code == 2 && typo.err.contains("nowhere"), "{typo:?}");
    }
    assert!(run(&home, DEV, "half --leader").err.contains("--against"));
}
