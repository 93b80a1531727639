//! The commands, flags, settings, routes, metrics and workers of the newest release still exist.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Command, Stdio};

use ganglion::config::SETTINGS;
use ganglion_runtime::metrics::table::{self, Label, Metric, Values};
use serde_json::{Value, json};

use crate::docs::help;
use crate::support::release::{Files, NEWEST, assert_none, differences, start};
use crate::support::run::Ganglion;

/// The deliberate breaks since that release, each as the start of the difference that a test
/// reports. Each needs an upgrade step in the changelog.
const BREAKS: &[&str] = &[
    "ganglion explain: .alerts[",
    "ganglion epoch prove lacks --no-hint",
    "ganglion launch lacks --allow-old-rules",
    r#"ganglion config show --node v: .settings.wait_if_empty.value was "false" and is "true""#,
];

#[track_caller]
fn assert_deliberate(mut differences: Vec<String>) {
    differences.retain(|found| !BREAKS.iter().any(|listed| found.starts_with(listed)));
    assert_none(&differences);
}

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

/// Returns whether a command takes a long flag, which its help may hide.
fn takes(program: &clap::Command, command: &str, flag: &str) -> bool {
    let found =
        command.split_whitespace().try_fold(program, |parent, name| parent.find_subcommand(name));
    let (Some(command), Some(long)) = (found, flag.strip_prefix("--")) else { return false };
    command.get_arguments().any(|argument| {
        argument.get_long() == Some(long)
            || argument.get_all_aliases().is_some_and(|aliases| aliases.contains(&long))
    })
}

#[test]
fn commands_keep_their_flags_variables_and_values() {
    let mut program = ganglion::cli::program();
    let commands = NEWEST.recorded("flags.json");
    let commands = commands.as_object().unwrap();
    assert!(commands.len() > 70);
    let mut missing = Vec::new();
    for (command, words) in commands {
        let help = help(&mut program, command.split_whitespace()).unwrap_or_default();
        let offered = offered(&help);
        for word in words.as_str().unwrap().split(' ') {
            if !offered.contains(word) && !takes(&program, command, word) {
                missing.push(format!("ganglion {command} lacks {word}"));
            }
        }
    }
    assert_deliberate(missing);
}

#[test]
fn settings_keep_their_names_and_variables() {
    let today: Value = SETTINGS.iter().map(|setting| (setting.field.key, setting.env)).collect();
    assert_deliberate(differences("settings", &NEWEST.recorded("settings.json"), &today));
}

#[test]
fn defaults_error_codes_and_worker_checks_are_unchanged() {
    assert_deliberate(NEWEST.replay("tools"));
}

/// Lists request fields that have become required, which released clients would not send.
fn newly_required(release: &Value, today: &Value) -> Vec<String> {
    let bodies = release["paths"].as_object().unwrap().values().filter_map(|path| {
        let body = &path["post"]["requestBody"]["content"]["application/json"];
        body["schema"]["$ref"].as_str()?.strip_prefix('#')
    });
    let required = |document: &Value, schema: &str| {
        document.pointer(&format!("{schema}/required")).cloned().unwrap_or(Value::Array(Vec::new()))
    };
    bodies
        .flat_map(|schema| {
            let at = format!("newly required in {schema}");
            differences(&at, &required(today, schema), &required(release, schema))
        })
        .collect()
}

/// Merges the members of each `allOf`, as a generated client does, and drops the schemas that only
/// those named.
fn flattened(mut document: Value) -> Value {
    fn merge(schema: &Value, document: &Value, into: &mut Value) {
        if let Some(target) = schema["$ref"].as_str() {
            return merge(document.pointer(&target[1..]).unwrap(), document, into);
        }
        let members = schema["allOf"].as_array().into_iter().flatten();
        members.for_each(|member| merge(member, document, into));
        for (name, property) in schema["properties"].as_object().into_iter().flatten() {
            into["properties"][name] = property.clone();
        }
        let required = schema["required"].as_array().into_iter().flatten().cloned();
        into["required"].as_array_mut().unwrap().extend(required);
    }

    let original = document.clone();
    for schema in document["components"]["schemas"].as_object_mut().unwrap().values_mut() {
        if schema.get("allOf").is_some() {
            let mut merged = json!({"type": "object", "properties": {}, "required": []});
            merge(schema, &original, &mut merged);
            *schema = merged;
        }
    }

    let text = document.to_string();
    let schemas = document["components"]["schemas"].as_object_mut().unwrap();
    schemas.retain(|name, _| text.contains(&format!("\"#/components/schemas/{name}\"")));
    document
}

#[test]
fn routes_keep_their_schemas_and_require_no_new_field() {
    let files = Files::unpack(NEWEST);
    let today = start(&files, &[]).get("/v1/openapi.json").unwrap();
    let today = flattened(today);
    let recorded = flattened(NEWEST.recorded("openapi.json"));
    assert_deliberate(differences("openapi", &recorded, &today));
    assert_deliberate(newly_required(&recorded, &today));
}

#[test]
fn metrics_keep_their_kinds_and_labels() {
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
    assert_deliberate(differences("metrics", &NEWEST.recorded("metrics.json"), &today));
}

#[test]
fn built_in_workers_give_the_recorded_replies_to_a_released_node() {
    let home = Ganglion::new();
    for (name, exchanges) in NEWEST.recorded("workers.json").as_object().unwrap() {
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
            let reply = replies.next().expect("a reply");
            assert_deliberate(differences(&at, &exchange["reply"], &reply));
        }
        drop(calls);
        assert!(worker.wait().unwrap().success());
    }
}
