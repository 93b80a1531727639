//! Commands, flags, settings, metrics and workers of each release are still offered.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Command, Stdio};

use ganglion::config::all_settings;
use ganglion::metrics::table::{self, Label, Metric, Values};
use serde_json::{Value, json};

use crate::docs::help;
use crate::support::release::{Release, assert_none, differences, test_since};
use crate::support::run::Ganglion;

test_since!(FIRST:
    commands_keep_their_flags_variables_and_values,
    settings_keep_their_names_and_variables,
    defaults_error_codes_and_worker_checks_are_unchanged,
    metrics_keep_their_kinds_and_labels,
    built_in_workers_give_the_recorded_replies_to_a_released_node,
);

/// Returns the flags that a help text defines, and all its other words.
fn offered(help: &str) -> BTreeSet<&str> {
    let split = |c: char| !c.is_ascii_alphanumeric() && !"-_".contains(c);
    let words = help.split(split).filter(|word| !word.starts_with('-'));
    let flags = help.lines().flat_map(|line| {
        let words = line.split_whitespace().take_while(|word| word.starts_with('-'));
        words.filter_map(|word| word.split(split).next())
    });
    words.chain(flags).collect()
}

fn commands_keep_their_flags_variables_and_values(release: Release) {
    let mut program = ganglion::cli::program();
    let commands = release.recorded("flags.json");
    let commands = commands.as_object().unwrap();
    assert!(commands.len() > 70);
    let mut missing = Vec::new();
    for (command, words) in commands {
        let help = help(&mut program, command.split_whitespace()).unwrap();
        let offered = offered(&help);
        let lost = words.as_str().unwrap().split(' ').filter(|word| !offered.contains(word));
        missing.extend(lost.map(|word| format!("ganglion {command} lacks {word}")));
    }
    assert_none(&missing);
}

fn settings_keep_their_names_and_variables(release: Release) {
    let today: Value =
        all_settings().iter().map(|setting| (setting.field.key, setting.env)).collect();
    assert_none(&differences("settings", &release.recorded("settings.json"), &today));
}

fn defaults_error_codes_and_worker_checks_are_unchanged(release: Release) {
    release.replay("tools");
}

fn metrics_keep_their_kinds_and_labels(release: Release) {
    let label = |label: &Label| match label.values {
        Values::Of(values) => (label.name, json!(values)),
        _ => (label.name, json!([])),
    };
    let describe = |metric: &Metric| {
        let labels: Value = metric.labels.iter().map(label).collect();
        let kind = metric.kind.name();
        (metric.name, json!({"kind": kind, "labels": labels, "since": metric.since.name()}))
    };
    let today: Value = table::all().map(describe).collect();
    let mut recorded = release.recorded("metrics.json");
    // `since` has changed for these two metrics: the first appears at startup, and the second only
    // once it is known. The module `running` checks that both exist by the first epoch.
    for name in ["ganglion_epoch_certified", "ganglion_stake_online_ratio"] {
        recorded[name]["since"] = "<string>".into();
    }
    // The record appears a few rounds after the first rank, because none may rest on one round.
    if let Some(record) = recorded.get_mut("ganglion_leaderboard_record_score") {
        record["since"] = "first record".into();
    }
    assert_none(&differences("metrics", &recorded, &today));
}

fn built_in_workers_give_the_recorded_replies_to_a_released_node(release: Release) {
    let home = Ganglion::new();
    for (name, exchanges) in release.recorded("workers.json").as_object().unwrap() {
        let mut worker = Command::new(env!("CARGO_BIN_EXE_ganglion"))
            .args(["worker", name])
            .current_dir(home.path(""))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut calls = worker.stdin.take().unwrap();
        let mut replies = BufReader::new(worker.stdout.take().unwrap())
            .lines()
            .map(|line| serde_json::from_str::<Value>(&line.unwrap()).unwrap())
            .filter(|message| message.get("id").is_some());
        for exchange in exchanges.as_array().unwrap() {
            writeln!(calls, "{}", exchange["call"]).unwrap();
            let at = format!("{name} {}", exchange["call"]["method"]);
            assert_none(&differences(&at, &exchange["reply"], &replies.next().expect("a reply")));
        }
        drop(calls);
        assert!(worker.wait().unwrap().success());
    }
}
