//! Cross-marking in `subnet new`, `show`, `revise` and `parameters`.

use ganglion::manifest;
use ganglion_types::{Hyperparameters, Manifest, Marking, Rao};

use crate::support::api_commands::{home, json, ok, run_against};
use crate::support::run::Ganglion;
use crate::support::world::{self, World};

/// Returns a manifest with four validators and four miners, without `[marking]`.
fn plain() -> Manifest {
    let manifest = world::manifest(&[28, 26, 24, 22], 4, Hyperparameters::default());
    Manifest { hyperparameters: Hyperparameters::default(), ..manifest }
}

fn write(ganglion: &Ganglion, manifest: &Manifest, table: &str) -> String {
    ganglion.file("m.toml", &format!("{}\n{table}\n", manifest::render(manifest)), 0o644)
}

fn marking_warnings(shown: &serde_json::Value) -> Vec<&str> {
    let all = shown["warnings"].as_array().unwrap().iter().map(|text| text.as_str().unwrap());
    let all = all.filter(|text| !text.starts_with("periods "));
    all.filter(|warning| warning.contains("marking")).collect()
}

#[test]
fn an_empty_table_switches_marking_on_and_changes_the_id() {
    let ganglion = Ganglion::new();
    let without = ganglion.json(&["subnet", "show", &write(&ganglion, &plain(), "")]);
    assert!(without["marking"].is_null());
    assert!(!ganglion.ok(&["subnet", "show", "m.toml"]).contains("marking"));
    let with = ganglion.json(&["subnet", "show", &write(&ganglion, &plain(), "[marking]")]);
    assert_ne!(with["subnet"], without["subnet"]);
    assert_eq!(with["marking"]["marks"], 16);
    assert_eq!(with["marking"]["tolerance_millionths"], 150_000);
    assert_eq!(marking_warnings(&with), [""; 0]);
    let text = ganglion.ok(&["subnet", "show", "m.toml"]);
    assert!(text.contains("Cross-marking at genesis (factors are published, but not"), "{text}");
    assert!(text.contains(" 0.15  decimal"), "{text}");
}

#[test]
fn a_bad_table_gets_the_field_the_rule_and_a_hint() {
    let ganglion = Ganglion::new();
    for (line, message, hint) in [
        ("tolerance = 15", "marking.tolerance = 15: must be a decimal from 0 to 1", "0.15"),
        ("slack = 0.6", "marking.slack = 0.6: must be 0.001 to 0.5", "Use 0.25."),
        ("marks = 17", "marking.marks = 17: must be at most a quarter", "Lower it"),
        ("warmup = 5", "marking.warmup: is not a known field", "Did you mean warm_up?"),
        ("enforce = 1", "marking.enforce = 1: must be true or false", "false"),
    ] {
        let file = write(&ganglion, &plain(), &format!("[marking]\n{line}"));
        let output = ganglion.run(&["subnet", "show", &file]);
        assert_eq!((output.code, output.err.lines().count()), (2, 2), "{output:?}");
        assert!(output.err.contains(message) && output.err.contains(hint), "{output:?}");
    }
}

#[test]
fn show_warns_when_marking_cannot_work() {
    fn chat(manifest: &mut Manifest, scorer: &str) {
        manifest.task = ganglion::models::default_task("chat", Some(scorer));
    }
    type Change = fn(&mut Manifest);
    let whale: Change = |manifest| manifest.participants[1].stake = Rao::new(37 * Rao::PER_UNIT);
    let three_miners: Change = |manifest| manifest.participants.truncate(7);
    let cases: [(Change, &str, Option<&str>); 14] = [
        (
            |manifest| chat(manifest, "chat-fidelity"),
            "",
            Some("chat-fidelity verifies a random sample"),
        ),
        (|manifest| chat(manifest, "chat-fidelity"), "marks = 0", None),
        (
            |manifest| chat(manifest, "chat-quiz"),
            "tolerance = 0.01",
            Some("probes do not affect weights"),
        ),
        (|manifest| chat(manifest, "chat-quiz"), "tolerance = 0.01\nservice_factors = true", None),
        (|_| {}, "enforce = true\nwarm_up = 16", None),
        (|_| {}, "enforce = true\nwarm_up = 16", Some("Set marking.excuse_unanswered")),
        (
            |manifest| manifest.participants = manifest.participants[1..].to_vec(),
            "",
            Some("4 validators, and"),
        ),
        (whale, "", Some("exempts uid 1,")),
        (three_miners, "", Some("has 3. Keep marking.enforce false until more have registered")),
        (three_miners, "tolerance = 0.05", None),
        (
            |manifest| {
                manifest.participants.truncate(7);
                manifest.hyperparameters.extensions.rules = ganglion_types::extensions::Rules::V6;
            },
            "",
            None,
        ),
        (|_| {}, "enforce = true\nwarm_up = 15", Some("Raise marking.warm_up to 16")),
        (|_| {}, "enforce = true", Some("39 % of the epochs. Raise unbonding_epochs to 192")),
        (|manifest| manifest.hyperparameters.unbonding_epochs = 192, "enforce = true", None),
    ];
    let ganglion = Ganglion::new();
    for (change, fields, expected) in cases {
        let mut manifest = plain();
        change(&mut manifest);
        let excuses = !expected.is_some_and(|part| part.contains("excuse_unanswered"));
        let table = format!("[marking]\nexcuse_unanswered = {excuses}\n{fields}");
        let file = write(&ganglion, &manifest, &table);
        let shown = ganglion.json(&["subnet", "show", &file]);
        let found = marking_warnings(&shown);
        assert_eq!(found.len(), expected.iter().len(), "{expected:?}: {found:?}");
        if let Some(part) = expected {
            assert!(found[0].contains(part), "{part}: {found:?}");
            let text = ganglion.ok(&["subnet", "show", &file]);
            assert!(text.contains(&format!("WARNING: {}\n", found[0])), "{text}");
        }
    }
}

#[test]
fn new_writes_a_table_that_fits_the_task_or_refuses() {
    let ganglion = Ganglion::new();
    let genesis = manifest::Genesis { participants: plain().participants, accounts: Vec::new() };
    let entries = ganglion.file("entries.toml", &manifest::render_genesis(&genesis), 0o644);
    let new = |more: &[&str]| {
        let args = ["subnet", "new", "--name", "a", "--marking", "--out", "-", "--participants"];
        ganglion.run(&[&args[..], &[entries.as_str()], more].concat())
    };
    let rules = |more: &[&str]| manifest::parse("a.toml", &new(more).out).unwrap().hyperparameters;
    assert_eq!(rules(&[]).marking, Some(Marking::for_batch(64)));
    assert!(rules(&[]).extensions.excuse_unanswered);
    assert_eq!(rules(&["--least-stake", "0.02"]).extensions.least_stake, 20_000);
    assert_eq!(
        rules(&["--task", "chat", "--scorer", "chat-quiz"]).marking,
        Some(Marking { service_factors: true, ..Marking::for_batch(16) })
    );
    let large = rules(&["--batch-size", "1024"]);
    assert_eq!((large.max_allowed_uids, large.max_validators), (24, 24));
    for (more, code, part) in [
        (["--batch-size", "128"], 0, "max_allowed_uids is 165"),
        (["--batch-size", "3"], 2, "--marking needs at least 4 tasks"),
        (["--task", "embeddings"], 2, "cannot be used with embeddings-fidelity"),
    ] {
        let output = new(&more);
        assert!(output.code == code && output.err.contains(part), "{output:?}");
    }
}

#[test]
fn a_revision_switches_marking_on_and_show_follows_the_running_node() {
    let world = World::changed(&[70, 30], 1, |manifest| {
        manifest.hyperparameters.commit_reveal_weights_enabled = true;
        manifest.hyperparameters.revision_delay = 2;
    })
    .eager();
    let ganglion = home(&[0]);
    let file = write(&ganglion, world.view.now().state.manifest(), "");
    assert!(json(&ganglion, &world, &["subnet", "show", &file])["marking"].is_null());
    let revise = |changes: &[&str]| {
        let output = run_against(
            &ganglion,
            &world,
            &[&["subnet", "revise", "--coldkey", "c0"], changes].concat(),
        );
        assert_eq!(output.code, 0, "{output:?}");
        output.err.contains("stays off")
    };
    assert!(!revise(&["kappa=1", "--dry-run"]));
    assert!(revise(&["marking.enforce=true", "--dry-run"]));
    assert!(!revise(&["marking.marks=8", "marking.tolerance=0.01"]));
    let pending = ok(&ganglion, &world, &["subnet", "revisions"]);
    assert!(pending.contains("marking.marks 0 -> 8, marking.tolerance 0.15 -> 0.01"), "{pending}");
    world.close();
    assert!(!revise(&["marking.enforce=true", "--dry-run"]));

    let all = json(&ganglion, &world, &["subnet", "parameters"]);
    let row =
        all["parameters"].as_array().unwrap().iter().find(|row| row["number"] == 111).unwrap();
    assert_eq!((&row["value"], &row["text"]), (&10_000.into(), &"0.01".into()));
    let shown = json(&ganglion, &world, &["subnet", "show", &file]);
    assert_eq!((&shown["marking"]["epoch"], &shown["marking"]["marks"]), (&3.into(), &8.into()));
    assert!(marking_warnings(&shown)[0].contains("there are 2"), "{shown}");

    let other = run_against(
        &ganglion,
        &world,
        &["subnet", "show", &write(&ganglion, &plain(), "[marking]")],
    );
    assert!(other.err.contains("belongs to another subnet"), "{other:?}");
    assert!(other.code == 0 && other.out.contains("Cross-marking at genesis"), "{other:?}");
}
