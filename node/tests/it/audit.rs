//! Tests of epoch stages, replay and diff.

use ganglion::api::types::{ReplayReport, StageRow, StageRows, Stages, Status};
use ganglion_consensus::ledger::stages::{COMMITTEE, RESULT, stage_name};
use ganglion_storage::Store;
use ganglion_types::{Canonical as _, Cut, Digest, Hyperparameters, limits, merkle};
use serde_json::Value;

use crate::support::run::{CommandOutput, Ganglion};
use crate::support::world::{World, hot, secret, write_history};

fn subnet_with_weight(weight: u16) -> World {
    let world = World::new(&[50, 30, 20], 2);
    for epoch in 1..=4 {
        let other = if epoch == 3 { weight } else { 32_768 };
        for number in 0..3 {
            world.weigh(number, &[(3, u16::MAX), (4, other)]);
        }
        world.close();
    }
    world
}

fn cut(world: &World, epoch: u64) -> Cut {
    let bytes = world.reader().cut(epoch).unwrap().unwrap();
    Cut::from_bytes(&bytes, limits::AGREEMENT_BYTES).unwrap()
}

fn rows(world: &World, epoch: u64, stage: &str, page: usize) -> Vec<StageRow> {
    let mut all: Vec<StageRow> = Vec::new();
    loop {
        let after = all.last().map_or_default(|row| format!("&after={}", row.key));
        let path = format!("/v1/epochs/{epoch}/stages/{stage}?limit={page}{after}");
        let response: StageRows = world.client().get(&path).unwrap();
        assert!(response.rows.len() <= page);
        all.extend(response.rows);
        if !response.more {
            return all;
        }
    }
}

#[test]
fn cached_and_replayed_stages_match_cut_roots() {
    let world = subnet_with_weight(32_768);
    // The last epochs are in memory, the first ones are not.
    for epoch in 1..=4 {
        let response: Stages = world.client().get(&format!("/v1/epochs/{epoch}/stages")).unwrap();
        let cut = cut(&world, epoch);
        assert_eq!(response.cut, cut.id().to_hex());
        let (result, committee) = (stage_name(RESULT), stage_name(COMMITTEE));
        let of = |name: &str| response.stages.iter().find(|stage| stage.name == name).unwrap();
        assert_eq!(of(result).digest, cut.result_root.to_hex(), "epoch {epoch}");
        assert_eq!(of(committee).digest, cut.next_committee_root.to_hex());
        let tables =
            response.stages.iter().filter(|entry| entry.name != result && entry.name != committee);
        let tables: Vec<Digest> =
            tables.map(|stage| Digest::from_hex(&stage.digest).unwrap()).collect();
        let root = merkle::root(tables.iter().map(|digest| digest.as_bytes()));
        assert_eq!(root, cut.state_root, "epoch {epoch}");
        let accounts = rows(&world, epoch, "accounts", 2);
        assert_eq!(accounts.len() as u64, of("accounts").rows);
        assert!(accounts.is_sorted_by(|a, b| a.key < b.key));
        assert_eq!(rows(&world, epoch, "accounts", 1_000), accounts);
    }
    for (path, status) in [
        ("/v1/epochs/9/stages", 404),
        ("/v1/epochs/0/stages", 404),
        ("/v1/epochs/2/stages/nothing", 404),
        ("/v1/epochs/2/stages/bonds?limit=0", 400),
        ("/v1/epochs/2/stages/bonds?limit=1001", 400),
        ("/v1/epochs/2/stages/bonds?after=x", 400),
        ("/v1/epochs/9/replay", 404),
        ("/v1/epochs/9/dump", 404),
    ] {
        assert_eq!(world.client().get_value(path).unwrap_err().status(), Some(status), "{path}");
    }
}

#[test]
fn a_replay_agrees_with_what_was_stored() {
    let world = subnet_with_weight(32_768);
    for epoch in 1..=4 {
        let report: ReplayReport =
            world.client().get(&format!("/v1/epochs/{epoch}/replay")).unwrap();
        assert!(report.holds && report.difference.is_none(), "{report:?}");
        let compared = report.stages.iter().filter(|stage| stage.stored.is_some()).count();
        assert_eq!(compared, report.stages.len(), "epoch {epoch}: {report:?}");
    }
    let ganglion = Ganglion::new();
    let text = ganglion.ok(&["epoch", "replay", "4", "--api", &world.api()]);
    assert!(text.contains("equal") && !text.contains("DIFFERS"), "{text}");
    assert!(ganglion.json(&["epoch", "replay", "2", "--api", &world.api()])["holds"] == true);
}

#[test]
fn a_replay_names_the_row_that_was_changed_in_the_store() {
    let world = subnet_with_weight(32_768);
    world.close_corrupted();
    let report: ReplayReport = world.client().get("/v1/epochs/5/replay").unwrap();
    let row = report.difference.expect("it differs");
    assert!(!report.holds);
    assert_eq!((&row.stage[..], &row.item[..]), ("bonds", "uid 0"), "{row:?}");
    let differs: Vec<&str> = report
        .stages
        .iter()
        .filter(|stage| {
            stage.stored.as_ref().is_some_and(|stored_root| *stored_root != stage.executed)
        })
        .map(|stage| &stage.name[..])
        .collect();
    assert_eq!(differs, ["bonds"]);
    assert!(report.roots.iter().all(|root| root.certified == root.executed));
    let output = Ganglion::new().run(&["epoch", "replay", "5", "--api", &world.api()]);
    assert_eq!(output.code, 1);
    assert!(output.out.contains("first difference: bonds, uid 0"), "{output:?}");
}

#[test]
fn a_diff_names_the_first_stage_and_row_of_two_nodes_or_of_a_file() {
    let (ours, theirs) = (subnet_with_weight(32_768), subnet_with_weight(30_000));
    let ganglion = Ganglion::new();
    let diff = |epoch: &str, with: &str| {
        ganglion.run(&["epoch", "diff", epoch, "--with", with, "--api", &ours.api(), "--json"])
    };
    let same = diff("2", &theirs.api());
    assert_eq!(same.code, 0, "{same:?}");
    let other = diff("3", &theirs.api());
    assert_eq!(other.code, 1, "{other:?}");
    let report: Value = serde_json::from_str(&other.out).unwrap();
    assert_eq!(report["difference"]["stage"], "accounts", "{report}");
    assert!(report["misses"]["ours"].is_null() && report["misses"]["theirs"].is_null());

    // A dump with one edited row no longer matches its own roots.
    let dump = ganglion.ok(&["epoch", "export", "3", "--api", &ours.api()]);
    let file = ganglion.file("epoch.json", &dump, 0o644);
    assert_eq!(diff("3", &file).code, 0);
    let mut changed: Value = serde_json::from_str(&dump).unwrap();
    let stages = changed["stages"].as_array_mut().unwrap();
    let weights = stages.iter_mut().find(|stage| stage["name"] == "weights").unwrap();
    let value = &mut weights["rows"][1][1];
    *value = value.as_str().unwrap().replace("ffff03", "feff03").into();
    let file = ganglion.file("changed.json", &changed.to_string(), 0o644);
    let output = diff("3", &file);
    let report: Value = serde_json::from_str(&output.out).unwrap();
    assert_eq!(output.code, 1, "{report}");
    assert_eq!(report["difference"]["item"], "uid 1", "{report}");
    assert_eq!(report["misses"]["theirs"], "state root", "{report}");
    let text = ganglion.run(&["epoch", "diff", "3", "--with", &file, "--api", &ours.api()]).out;
    assert!(text.contains("theirs  cut") && text.contains("do NOT match its state root"), "{text}");
    assert_eq!(diff("2", &file).code, 2, "the file is of another epoch");
}

#[test]
fn a_frozen_node_shows_both_cuts() {
    let world = subnet_with_weight(32_768);
    let (cut, state) = (cut(&world, 4), world.view.now().state);
    let mut other = cut.clone();
    other.time += 1;
    let round = ganglion_types::Round::new(0);
    let sign = |cut: &Cut| {
        let kind = ganglion_types::VoteType::Precommit;
        (cut.clone(), crate::support::world::certificate(cut, &state, round, kind))
    };
    let fork = ganglion_types::Fork::new(sign(&cut), sign(&other));
    world.view.update(|view| {
        view.forks.insert(cut.epoch, Some(fork.clone().into()));
        view.forks.insert(cut.epoch.next(), None);
    });
    let status: Status = world.client().get("/v1/status").unwrap();
    assert_eq!(status.forks.len(), 2);
    assert_eq!(status.forks[0].cuts, [fork.first.0.id().to_hex(), fork.second.0.id().to_hex()]);
    assert_eq!(status.forks[0].proof, ganglion_types::hex(&fork.to_bytes()));
    let text = Ganglion::new().ok(&["status", "--api", &world.api()]);
    assert!(text.contains("FORKED     epoch 4 has two certified cuts: "), "{text}");
    assert!(text.contains("the stored proof is damaged"), "{text}");
}

/// Returns the home and data directory of a stopped node with three certified epochs.
fn stopped_node(corrupt: bool) -> (Ganglion, String) {
    let ganglion = Ganglion::new();
    let import = ["keys", "import", "--role", "hotkey", "--name", "h0", "--mnemonic-file", "-"];
    let args = [&import[..], &["--no-password"]].concat();
    let output = ganglion.run_with(&args, &[], &secret(&hot(0)));
    assert_eq!(output.code, 0, "{output:?}");
    let manifest = crate::support::world::manifest(&[50], 4, Hyperparameters::default());
    let file = ganglion.file("demo.toml", &ganglion::manifest::render(&manifest), 0o644);
    let dir = ganglion.path("data").display().to_string();
    let (api, listen) = ("127.0.0.1:0", "/ip4/127.0.0.1/tcp/0");
    ganglion.ok(&[
        "init",
        "--manifest",
        &file,
        "--hotkey",
        "h0",
        "--data-dir",
        &dir,
        "--api",
        api,
        "--listen",
        listen,
    ]);
    write_history(&ganglion.path("data"), &manifest, 3, corrupt);
    (ganglion, dir)
}

/// Runs the node with standard input closed, so that it stops right after starting.
fn run(ganglion: &Ganglion, dir: &str) -> CommandOutput {
    ganglion.run_with(&["run", "--data-dir", dir, "--exit-with-stdin"], &[], "")
}

#[test]
fn a_stopped_node_is_audited_in_its_directory() {
    let (ganglion, dir) = stopped_node(false);
    let at = ["--dir", &dir];
    let report = ganglion.json(&[&["epoch", "replay", "3"], &at[..]].concat());
    assert_eq!(report["holds"], true, "{report}");
    let dump = ganglion.ok(&[&["epoch", "export", "2"], &at[..]].concat());
    let file = ganglion.file("two.json", &dump, 0o644);
    ganglion.ok(&[&["epoch", "diff", "2", "--with", &file], &at[..]].concat());
    // This store has no saved committees, so the proof has to recompute them.
    let proof = ganglion.ok(&[&["epoch", "prove", "3", "h0"], &at[..]].concat());
    let file = ganglion.file("proof.json", &proof, 0o644);
    let manifest = ganglion.path("demo.toml").display().to_string();
    let text = ganglion.ok(&["verify", &file, "--genesis", &manifest]);
    assert!(text.contains("proven      epoch 3, uid 0"), "{text}");
    let output = ganglion.run(&[&["epoch", "replay", "9"], &at[..]].concat());
    assert_eq!(output.code, 2, "{output:?}");
    let output = run(&ganglion, &dir);
    assert_eq!(output.code, 0, "{output:?}");
}

#[test]
fn corrupt_state_blocks_startup_and_hint_repairs_it() {
    let (ganglion, dir) = stopped_node(true);
    let output = run(&ganglion, &dir);
    assert_eq!(output.code, 4, "{output:?}");
    assert!(
        output.err.contains(
            "error[cannot-reproduce]: executing epoch 3 from the store gives a result that differs"
        ),
        "{output:?}"
    );
    assert!(output.err.contains("help: Keep a copy of the data directory."), "{output:?}");
    let output = ganglion.run(&["epoch", "replay", "3", "--dir", &dir]);
    assert_eq!(output.code, 1);
    assert!(output.out.contains("first difference: bonds, uid 0"), "{output:?}");
    std::fs::rename(ganglion.path("data/state"), ganglion.path("state-away")).unwrap();
    let output = run(&ganglion, &dir);
    assert_eq!(output.code, 0, "{output:?}");
    assert_eq!(ganglion.json(&["epoch", "replay", "3", "--dir", &dir])["holds"], true);
}

#[test]
fn node_with_stored_fork_always_starts_frozen() {
    let (ganglion, dir) = stopped_node(false);
    let manifest = ganglion::manifest::load(&ganglion.path("demo.toml")).unwrap();
    let subnet = *manifest.subnet_id().as_bytes();
    let (mut store, _) = Store::open(&ganglion.path("data"), subnet).unwrap();
    // The node must freeze even though the stored fork proof is corrupt.
    store.put_fork(3, b"no fork at all").unwrap();
    drop(store);
    for _ in 0..2 {
        let output = run(&ganglion, &dir);
        let log = format!("{}{}", output.out, output.err);
        assert!(output.code == 0 && log.contains("two certified cuts"), "{output:?}");
    }
}
