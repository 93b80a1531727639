use std::path::Path;

use ganglion_base::diagnostics::Diagnose;

use super::*;
use crate::genesis::base_manifest;
use crate::spec::{Flags, Spec};

const HALF: &str = "['validator-1', 'validator-2']";

/// Checks events of the default testnet for a run of 20 epochs of 10 s. The first is on line 2.
fn checked(events: &str, rest: &str) -> Result<Vec<Event>, String> {
    let lines = events.replace("HALF", HALF).replace("; ", " },\n{ ");
    let text = format!("event = [\n{{ {lines} }},\n]\n{rest}");
    let spec = Spec::parse("t", &text, &Flags::default()).map_err(|error| with_hints(&error))?;
    check(&spec, &base_manifest(&spec).unwrap(), Some(20)).map_err(|error| with_hints(&error))?;
    Ok(spec.events)
}

fn with_hints(error: &impl Diagnose) -> String {
    format!("{error} {:?}", error.diagnostics())
}

fn assert_refused(cases: &[(&str, usize, &str)]) {
    for (events, line, rule) in cases {
        let error = checked(events, "").expect_err(events);
        assert!(error.starts_with(&format!("t:{line}: ")) && error.contains(rule), "{error}");
        assert_eq!(error.lines().count(), 1, "{error}");
    }
}

#[test]
fn a_malformed_event_is_refused_once_with_its_line() {
    assert_refused(&[
        ("epoch = 2", 2, "has no action"),
        ("stop = 'miner-1'", 2, "has no time"),
        ("epoch = 0, stop = 'miner-1'", 2, "from 1 to"),
        ("epoch = 2, stop = []", 2, "must name nodes"),
        ("epoch = 2, stop = 'miner-1'; epoch = 3, kill = 'miner-9'", 3, "no node \"miner-9\""),
        ("epoch = 2, stop = 'miner-1', pause = 'miner-2'", 2, "several actions"),
        ("epoch = 2, stop = ['miner-1', 'miner-1']", 2, "named twice"),
        ("epochs = '2..3', for = '1s', stop = 'miner-1'", 2, "cannot be combined"),
        ("epochs = '3..2', stop = 'miner-1'", 2, "rising range"),
        ("epochs = '2..3', join = 'miner-1'", 2, "cannot be undone"),
        ("after = '1s', phase = 'weights', stop = 'miner-1'", 2, "needs an epoch"),
        ("epoch = 2, latency = '1s'", 2, "needs a node"),
        ("epoch = 2, node = 'miner-1', bandwidth = '10Mb/s'", 2, "bandwidth"),
        ("epoch = 2, node = 'observer', command = ['x']", 2, "has no worker"),
        ("epoch = 2, join = 'bootnode'", 2, "is a bootnode"),
        ("epoch = 2, revise = { kapa = 1 }", 2, "unknown parameter"),
        ("epoch = 2, revise = { kappa = 1, params.a = 1 }", 2, "both parameters and"),
        ("epoch = 2, revise = { kappa = 70000 }", 2, "kappa"),
        ("epoch = 2, revise = { epoch_length = '1s' }", 2, "epoch_length"),
        ("epoch = 2, revise = { params.a = 1 }", 2, "no task params"),
        ("epoch = 2, upgrade = 'next'", 2, "have a package"),
    ]);
}

#[test]
fn an_event_that_cannot_happen_is_refused() {
    assert_refused(&[
        ("epoch = 2, start = 'miner-1'", 2, "already running"),
        ("epoch = 5, kill = 'miner-1'; epoch = 2, stop = 'miner-1'", 2, "is stopped"),
        ("epoch = 2, for = '15s', pause = 'miner-1'; epoch = 3, stop = 'miner-1'", 3, "is paused"),
        ("epoch = 5, join = 'miner-1'; epoch = 2, stop = 'miner-1'", 3, "not joined"),
        ("epoch = 2, isolate = 'miner-1'; epoch = 3, isolate = 'miner-1'", 3, "by line 2"),
        ("epoch = 2, join = 'validator-4'; epoch = 3, kill = 'validator-4'", 3, "not joined"),
        ("epoch = 21, stop = 'miner-1'", 2, "needs epoch 21"),
        ("epoch = 20, join = 'miner-1'", 2, "takes effect in epoch 21"),
        ("epoch = 2, stop = 'miner-1'; after = '5m', start = 'miner-1'", 3, "begins in epoch 32"),
        ("epoch = 2, for = '5m', stop = 'miner-1'", 2, "lasts into epoch 31"),
        ("epoch = 10, revise.kappa = 40000", 2, "takes effect in epoch 21"),
        ("epoch = 1, revise.kappa = 40000; epoch = 2, revise.emission = 2", 3, "until epoch 12"),
        ("epochs = '2..3', isolate = HALF", 2, "never comes"),
        ("epoch = 2, kill = HALF; epoch = 3, start = HALF", 3, "never comes"),
    ]);
}

#[test]
fn durations_elapse_during_a_halt_and_faults_may_follow_each_other() {
    for events in [
        "epoch = 2, for = '1h', isolate = HALF; epoch = 3, stop = 'miner-1'",
        "epoch = 2, kill = HALF; after = '1h', start = HALF",
        "epoch = 2, kill = HALF; epoch = 2, phase = 'agreement', start = HALF",
        "epoch = 2, isolate = HALF",
        "epochs = '4..20', pause = 'validator-1'; epochs = '2..3', stop = 'validator-1'",
        "epoch = 2, restart = HALF; after = '0s', restart = HALF",
    ] {
        assert_eq!(checked(events, "").err(), None, "{events}");
    }
}

#[test]
fn a_quorum_is_not_judged_once_a_validator_may_have_lost_its_seat() {
    let events = "epoch = 1, stop = 'validator-1'; epochs = '15..16', stop = 'validator-4'";
    assert!(checked(events, "").unwrap_err().contains("never comes"));
    assert_eq!(checked(events, "rules = 3\n[committee]\nabsence_epochs = 8").err(), None);
}

#[test]
fn nested_task_params_are_set_one_by_one() {
    let event = "epoch = 2, revise.params = { limits.tokens = 9, 'a b' = \"1\" }";
    let events = checked(event, "[manifest.task.params]").unwrap();
    assert_eq!(events[0].text(), "revise limits.tokens=9, \"a b\"=\"1\"");
}

#[test]
fn an_upgrade_moves_only_the_paths_that_the_new_project_has() {
    let next = tempfile::tempdir().unwrap();
    std::fs::write(next.path().join("miner.py"), "").unwrap();
    let moved = |command: &str| {
        let words: Vec<String> = command.split(' ').map(Into::into).collect();
        let moved = upgrade::moved(&words, Path::new("/old/."), next.path())?;
        Some(moved.join(" ").replace(next.path().to_str().unwrap(), "/new"))
    };

    let command = moved("env A=/old/miner.py /old/venv/python /old/miner.py").unwrap();
    assert_eq!(command, "env A=/new/miner.py /old/venv/python /new/miner.py");
    assert_eq!(moved("python3 /older/miner.py /old/mine.py"), None);
}

#[test]
fn an_upgrade_that_would_leave_a_node_on_its_old_script_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    for name in ["old", "new"] {
        let project = dir.path().join(name);
        std::fs::create_dir(&project).unwrap();
        std::fs::write(project.join(format!("{name}.py")), "pass").unwrap();
        std::fs::write(project.join("ganglion.toml"), format!("miner = 'python3 {name}.py'"))
            .unwrap();
    }

    let root = dir.path().display();
    let error = |flag: &str| {
        let node =
            format!("name = 'm', role = 'miner', command = ['python3', '{root}/old/old.py'{flag}]");
        let rest = format!("package = '{root}/old'\nnode = [{{ {node} }}]");
        checked(&format!("epoch = 2, upgrade = '{root}/new'"), &rest).err()
    };
    assert_eq!(error(""), None);
    assert!(error(", '--fast'").unwrap().contains("m runs old.py"));

    let events = format!(
        "epoch = 2, node = 'miner-1', command = ['python3', '{root}/old/old.py', '--fast']; \
         epoch = 4, upgrade = '{root}/new'"
    );
    let error = checked(&events, &format!("package = '{root}/old'")).unwrap_err();
    assert!(error.contains("miner-1 runs old.py"), "{error}");
}

#[test]
fn the_published_scenarios_fit_the_runs_that_their_first_lines_name() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../deploy/testnet");
    for name in [
        "anchored",
        "partition",
        "no-quorum",
        "rolling-restart",
        "slow-link",
        "late-miner",
        "upgrade",
    ] {
        let path = dir.join(format!("{name}.toml"));
        let text = std::fs::read_to_string(&path).unwrap();
        let epochs = text.lines().next().unwrap().rsplit(' ').next().unwrap().parse().unwrap();

        let spec = Spec::load(Some(&path), &Flags::default()).unwrap();
        spec.fits(epochs).unwrap();
        assert_eq!(check(&spec, &base_manifest(&spec).unwrap(), Some(epochs)), Ok(()));
    }
}

#[test]
fn the_text_of_a_command_hides_its_secrets() {
    let event = "epoch = 2, node = 'miner-1', command = ['serve', '--api-key', 'hunter2']";
    let text = checked(event, "").unwrap()[0].text();
    assert!(text.contains("--api-key") && !text.contains("hunter2"), "{text}");
}

#[test]
fn a_likely_mistake_gets_its_own_hint() {
    assert_refused(&[
        ("epoch = 2, kill = 'validator'", 2, "validator-1 to validator-4"),
        ("epoch = 2, pause = 'miner-1'; epoch = 3, start = 'miner-1'", 3, "`for` or `epochs`"),
        ("epoch = '3..4', kill = 'miner-1'", 2, "write epochs = \"3..4\""),
        ("epochs = 3, kill = 'miner-1'", 2, "write \"3..3\""),
        ("epoch = 2, revise = { top = 5 }", 2, "write params.top"),
    ]);
}

#[test]
fn a_revision_names_the_task_params_that_it_adds() {
    let rest = "[manifest.task.params]\ntop = 1\n[manifest.hyperparameters]\nrevision_delay = 2";
    let events =
        "epoch = 9, revise.params.tpo = 6; epoch = 2, revise.params = { top = 5, tpo = 5 }";
    let events = checked(events, rest).unwrap();
    let manifest = base_manifest(&Spec::parse("t", rest, &Flags::default()).unwrap()).unwrap();

    assert_eq!(events[0].new_params(&events, &manifest), None);
    assert_eq!(events[1].new_params(&events, &manifest).unwrap(), " (new to the task params: tpo)");
}

#[test]
fn the_live_table_shows_network_faults_and_a_halt() {
    let events = "epoch = 2, isolate = 'miner-1'; epoch = 2, node = 'miner-2', latency = '1s'";
    let opened = crate::timeline::Moment { epoch: 2, time_ms: 10_000 };
    let faults = crate::live::LiveFaults::new(checked(events, "").unwrap().iter(), opened, 10_000);

    let mut seen = crate::table::tests::observation();
    for (name, state) in [("miner-1", "isolated"), ("miner-2", "slowed"), ("miner-3", "running")] {
        seen.nodes[0].record.name = name.into();
        let text = crate::table::render_short(&seen, 40_000, 200, &faults);
        assert!(text.lines().any(|line| line.contains(name) && line.ends_with(state)), "{text}");
        assert!(!text.contains("halted"), "{text}");
    }
    let text = crate::table::render_short(&seen, 41_000, 200, &faults);
    assert!(text.contains("halted: epoch 2 has been open for 31 s"), "{text}");
}

#[test]
fn events_stop_and_start_only_a_chain_of_the_testnet() {
    let outage = "epoch = 2, stop = ['chain', 'miner-1']; epoch = 4, start = 'chain'";
    assert_eq!(checked(outage, "[chain]").unwrap().len(), 2);

    let payers = "[[assert]]\nname = 'a'\nmetric = 'payers'\ncomparison = '=='\nagainst = 0";
    for (events, rest, rule) in [
        (outage, "", "Add a [chain]"),
        ("epoch = 2, stop = 'miner-1'", payers, "Add a [chain]"),
        ("epoch = 2, start = 'chain'", "[chain]", "already running"),
        ("epoch = 2, kill = 'chain'", "[chain]", "does not apply to the chain"),
        (outage, "[chain]\nblock_time = '1ms'", "100ms to 1m"),
        (outage, "[chain]\n[settings]\nanchor_rpc = 'http://a'", "combined with [chain]"),
        (outage, "[chain]\n[[node]]\nname = 'chain'\nrole = 'observer'", "needs the name"),
    ] {
        let error = checked(events, rest).expect_err(rest);
        assert!(error.contains(rule), "{error}");
    }
}
