//! Tests of `db`, `recover` and `keys history` on a node's data directory.

use std::assert_matches;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ganglion::keys::KeyPair;
use ganglion::node::{Resumed, resume};
use ganglion_persist::snapshots::keep;
use ganglion_storage::{EpochCommit, Position, SigningStatus, SnapshotFiles, Store};
use ganglion_types::{Canonical as _, Hyperparameters, Manifest};
use serde_json::Value;

use crate::support::run::Ganglion;
use crate::support::world::{self, hot, secret, write_history};

/// Creates a stopped node with `epochs` certified epochs, in a subnet of three validators.
fn stopped_node(epochs: u64) -> (Ganglion, PathBuf) {
    let home = Ganglion::new();
    let dir = initialised(&home, "n", &manifest());
    write_history(&dir, &manifest(), epochs, false);
    (home, dir)
}

fn manifest() -> Manifest {
    world::manifest(&[50, 30, 20], 2, Hyperparameters::default())
}

fn initialised(home: &Ganglion, name: &str, manifest: &Manifest) -> PathBuf {
    let text = ganglion::manifest::render(manifest);
    let file = home.file("s.toml", &text, 0o600);
    let seed = home.file("seed", &secret(&hot(0)), 0o600);
    let import = ["keys", "import", "--name", "h0", "--mnemonic-file", &seed, "--no-password"];
    home.ok(&[&import[..], &["--force"]].concat());
    home.ok(&["init", "--manifest", &file, "--hotkey", "h0", "--node", name]);
    home.path(&format!("home/nodes/{name}"))
}

fn flip(path: &Path, at: f64) {
    let mut bytes = fs::read(path).unwrap();
    let location = (bytes.len() as f64 * at) as usize;
    bytes[location] ^= 4;
    fs::write(path, bytes).unwrap();
}

/// Overwrites a file with zeros.
fn zero(path: &Path) {
    let bytes = fs::read(path).unwrap().len();
    fs::write(path, vec![0; bytes]).unwrap();
}

fn log(dir: &Path) -> PathBuf {
    dir.join("certificates-00000000.log")
}

#[test]
fn info_and_verify_report_intact_directory() {
    let (home, dir) = stopped_node(6);
    fs::write(dir.join("notes.txt"), "mine").unwrap();
    let info = home.json(&["db", "info", "--node", "n"]);
    assert_eq!(info["schema"], "ganglion/db-info/1");
    let epochs = &info["epochs"];
    assert_eq!((&epochs["first"], &epochs["certified"]), (&1.into(), &6.into()), "{info}");
    assert_eq!((&epochs["applied"], &epochs["items_from"]), (&6.into(), &1.into()));
    assert_eq!((&info["running"], &info["standing"]), (&Value::Null, &"whole".into()));
    assert!(info["strays"][0].as_str().unwrap().ends_with("notes.txt"), "{info}");
    let sizes: Vec<&str> = info["sizes"]
        .as_array()
        .unwrap()
        .iter()
        .map(|size| size["part"].as_str().unwrap())
        .collect();
    for part in ["certificate log", "tables", "watermark", "settings"] {
        assert!(sizes.contains(&part), "{sizes:?}");
    }
    let text = home.ok(&["db", "info", "--node", "n"]);
    assert!(text.contains("epochs 1 to 6, all with items") && text.contains("stopped"), "{text}");

    let found = home.json(&["db", "verify", "--node", "n"]);
    assert_eq!((&found["holds"], &found["epochs"]), (&true.into(), &6.into()), "{found}");
    assert_eq!((&found["certificates"], &found["items"]), (&6.into(), &6.into()), "{found}");
    assert!(
        found["result_rows"].as_u64().unwrap() >= 30 && found["state_rows"].as_u64() > Some(10)
    );
    assert_eq!(found["certificates_of_unknown_committee"], 0);
}

/// Applies `damage`, then checks that `db verify` reports it and that `recover` repairs it.
fn assert_repaired(damage: impl Fn(&Path), part: &str, applied: Option<u64>) {
    let (home, dir) = stopped_node(6);
    damage(&dir);
    let found = home.run(&["db", "verify", "--node", "n"]);
    assert_eq!(found.code, 1, "{part}: {found:?}");
    assert!(found.err.contains(part) && found.err.contains("ganglion recover"), "{found:?}");

    let before = files(&dir);
    let dry = home.run(&["recover", "--node", "n", "--dry-run"]);
    assert_eq!(dry.code, 0, "{part}: {dry:?}");
    assert!(dry.out.contains("problem: ") && dry.out.contains("Nothing was changed"), "{dry:?}");
    home.run(&["db", "info", "--node", "n"]);
    assert_eq!(changed(&before, &dir), [] as [PathBuf; 0], "{part}: looking changes nothing");
    let done = home.json(&["recover", "--node", "n"]);
    let quarantined = done["put_aside"].as_array().unwrap();
    assert!(!quarantined.is_empty(), "{done}");
    for path in quarantined {
        assert!(
            Path::new(path.as_str().unwrap()).exists(),
            "the quarantined copy is missing: {done}"
        );
    }
    let found = home.json(&["db", "verify", "--node", "n"]);
    assert_eq!(found["holds"], true, "{part}: {found}");
    let info = home.json(&["db", "info", "--node", "n"]);
    assert_eq!(info["epochs"]["applied"].as_u64(), applied, "{part}: {info}");
    let again = home.ok(&["recover", "--node", "n"]);
    assert!(!again.contains("quarantined"), "{part}: {again}");
}

/// Reads all files recursively. Directories map to empty contents.
fn files(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(files(&path));
            found.insert(path, Vec::new());
        } else {
            let bytes = fs::read(&path).unwrap();
            found.insert(path, bytes);
        }
    }
    found
}

/// Lists the files that were added, removed or modified since `before`.
fn changed(before: &BTreeMap<PathBuf, Vec<u8>>, dir: &Path) -> Vec<PathBuf> {
    let now = files(dir);
    let all: BTreeSet<&PathBuf> = before.keys().chain(now.keys()).collect();
    all.into_iter().filter(|path| before.get(*path) != now.get(*path)).cloned().collect()
}

/// Inspection must not truncate, create or rewrite files as node startup would.
#[test]
fn inspection_does_not_modify_files() {
    let (home, dir) = stopped_node(3);
    let torn = [fs::read(log(&dir)).unwrap(), b"torn".to_vec()].concat();
    fs::write(log(&dir), torn).unwrap();
    let before = files(&dir);
    let info = home.json(&["db", "info", "--node", "n"]);
    assert_eq!(info["epochs"]["applied"], 3, "{info}");
    let output = home.ok(&["recover", "--node", "n", "--dry-run"]);
    assert!(output.contains("Nothing is wrong"), "{output}");
    assert_eq!(changed(&before, &dir), [] as [PathBuf; 0]);
    initialised(&home, "m", &manifest());
    let dir = home.path("home/nodes/m");
    let before = files(&dir);
    home.ok(&["db", "info", "--node", "m"]);
    home.ok(&["recover", "--node", "m", "--dry-run"]);
    assert_eq!(changed(&before, &dir), [] as [PathBuf; 0], "no tables are made");
}

/// A dry run reads a copy of the tables in `TMPDIR`, which a killed process leaves behind.
#[test]
fn dry_run_reports_missing_tmpdir_and_removes_stale_copy() {
    let (home, _) = stopped_node(1);
    let dry_run = |location: &Path| {
        let location = location.to_str().unwrap();
        home.run_with(&["recover", "--node", "n", "--dry-run"], &[("TMPDIR", location)], "")
    };
    let location = home.path("temporary");
    let output = dry_run(&location);
    assert_eq!(output.code, 3, "{output:?}");
    let names_location = output.err.contains(location.to_str().unwrap());
    assert!(names_location && output.err.contains("Set TMPDIR"), "{output:?}");
    fs::create_dir_all(location.join("ganglion-look-1-0/blobs")).unwrap();
    fs::write(location.join("ganglion-look-1-0/db"), "rows").unwrap();
    let output = dry_run(&location);
    assert!(output.out.contains("Nothing is wrong"), "{output:?}");
    assert_eq!(fs::read_dir(&location).unwrap().count(), 0);
}

/// Startup does not read old results, so only `db verify` and `recover` find this damage.
#[test]
fn damaged_results_of_an_earlier_epoch_are_computed_again() {
    let damage = |dir: &Path| {
        let path = dir.join("results/00000000000000000001.log");
        let mut bytes = fs::read(&path).unwrap();
        bytes[20] ^= 1;
        fs::write(path, bytes).unwrap();
    };
    assert_repaired(damage, "results", Some(6));
}

#[test]
fn rebuilds_tables_from_log() {
    assert_repaired(|dir| zero(&dir.join("state/db")), "state", Some(6));
    assert_repaired(|dir| fs::remove_file(dir.join("state/db")).unwrap(), "state", Some(6));
}

#[test]
fn repair_keeps_both_sides_of_the_damage() {
    assert_repaired(|dir| flip(&log(dir), 0.5), "certificate log", Some(6));
    // Without the tables, the ledger can be rebuilt only up to the damage.
    let both = |dir: &Path| {
        flip(&log(dir), 0.5);
        fs::remove_dir_all(dir.join("state")).unwrap();
    };
    assert_repaired(both, "certificate log", Some(2));
    // The last record's cut and certificate survive damage to its items.
    assert_repaired(|dir| flip(&log(dir), 0.995), "certificate log", Some(6));
    assert_repaired(|dir| fs::remove_file(log(dir)).unwrap(), "certificate log", None);
}

#[test]
fn damaged_files_beside_the_log_are_found_and_repaired() {
    for name in ["milestones", "eras", "local-scores"] {
        assert_repaired(|dir| fs::write(dir.join(name), [7; 300]).unwrap(), name, Some(6));
    }
}

/// Makes the snapshot of the last epoch.
fn with_snapshot(dir: &Path, epoch: u64) {
    let manifest = Arc::new(manifest());
    let subnet = *manifest.subnet_id().as_bytes();
    let (store, _) = Store::open(dir, subnet).unwrap();
    let reader = store.reader().clone();
    let state = ganglion_persist::restart::stored_state(&reader, &manifest, epoch).unwrap();
    let cut = reader.cut(epoch).unwrap().unwrap();
    let cut = ganglion_types::Cut::from_bytes(&cut, 1 << 20).unwrap();
    let certificate = reader.certificate(epoch).unwrap().unwrap();
    let certificate = ganglion_types::Certificate::from_bytes(&certificate, 1 << 20).unwrap();
    keep(&SnapshotFiles::in_directory(dir), &state, &cut, &certificate);
}

#[test]
fn quarantines_damaged_snapshot() {
    let corrupt = |dir: &Path| {
        with_snapshot(dir, 6);
        flip(&dir.join(format!("snapshots/{:020}.snapshot", 6)), 0.9);
    };
    assert_repaired(corrupt, "snapshots", Some(6));
}

#[test]
fn recover_only_reports_lost_watermark_and_damaged_fork() {
    let (home, dir) = stopped_node(3);
    fs::remove_file(dir.join("watermark")).unwrap();
    let found = home.run(&["db", "verify", "--node", "n"]);
    assert_eq!(found.code, 1);
    assert!(found.err.contains("watermark: it is missing"), "{found:?}");
    let output = home.ok(&["recover", "--node", "n"]);
    assert!(output.contains("none needed: the node listens for its key"), "{output}");
    assert!(!dir.join("watermark").exists(), "the watermark must not be invented");

    let (home, dir) = stopped_node(3);
    fs::write(dir.join("fork-00000000000000000002"), "damaged").unwrap();
    let output = home.run(&["recover", "--node", "n"]);
    assert_eq!(output.code, 1);
    assert!(output.err.contains("frozen") && output.err.contains("--clear-fork 2"), "{output:?}");
    assert!(dir.join("fork-00000000000000000002").exists());
    home.ok(&["recover", "--node", "n", "--clear-fork", "2"]);
    assert!(dir.join("fork-00000000000000000002.corrupt-1").exists());
    let wrong = home.run(&["recover", "--node", "n", "--clear-fork", "2"]);
    assert_eq!(wrong.code, 2, "{wrong:?}");
}

#[test]
fn rejects_locked_or_newer_directory_with_hint() {
    let (home, dir) = stopped_node(2);
    let manifest = manifest();
    let (store, _) = Store::open(&dir, *manifest.subnet_id().as_bytes()).unwrap();
    for args in [&["db", "verify"][..], &["recover"], &["keys", "history", "export"]] {
        let held = home.run(&[args, &["--node", "n"]].concat());
        assert_eq!(held.code, 3, "{held:?}");
        assert!(held.err.contains(&format!("process {}", std::process::id())), "{held:?}");
    }
    // `db info` needs no lock.
    let info = home.json(&["db", "info", "--node", "n"]);
    assert_eq!(info["running"]["pid"], std::process::id());
    drop(store);

    let path = log(&dir);
    let mut bytes = fs::read(&path).unwrap();
    bytes[11] = 9;
    let mut hasher = blake3::Hasher::new_derive_key("ganglion storage certificate log header");
    hasher.update(&bytes[..120]);
    bytes[120..152].copy_from_slice(hasher.finalize().as_bytes());
    fs::write(&path, bytes).unwrap();
    for args in [&["db", "verify"][..], &["recover"], &["run"]] {
        let newer = home.run(&[args, &["--node", "n"]].concat());
        assert_eq!(newer.code, 3, "{args:?}: {newer:?}");
        assert!(newer.err.contains("run the newer release"), "{args:?}: {newer:?}");
    }
}

#[test]
fn import_restores_archive_and_rejects_tampering() {
    let (home, dir) = stopped_node(6);
    let out = home.path("n.archive").display().to_string();
    let written = home.json(&["db", "export", "--node", "n", "--out", &out]);
    assert_eq!((&written["first"], &written["last"]), (&1.into(), &6.into()));
    let taken = home.run(&["db", "export", "--node", "n", "--out", &out]);
    assert_eq!(taken.code, 2, "{taken:?}");

    let full = fs::read(&out).unwrap();
    let other = initialised(&home, "m", &manifest());
    // Importing a truncated archive keeps its complete epochs, and the next import resumes.
    let part = home.path("part").display().to_string();
    fs::write(&part, &full[..full.len() * 2 / 3]).unwrap();
    let broken = home.run(&["db", "import", "--node", "m", &part]);
    assert_eq!(broken.code, 1, "{broken:?}");
    assert!(broken.err.contains("truncated after epoch"), "{broken:?}");
    let begun = home.json(&["db", "info", "--node", "m"])["epochs"]["applied"].as_u64().unwrap();
    assert!((1..6).contains(&begun), "{begun}");
    let imported = home.json(&["db", "import", "--node", "m", &out]);
    assert_eq!(imported["epochs"], 6 - begun, "{imported}");
    let found = home.json(&["db", "verify", "--node", "m"]);
    assert_eq!((&found["holds"], &found["epochs"]), (&true.into(), &6.into()));
    assert_eq!(fs::read(log(&dir)).unwrap(), fs::read(log(&other)).unwrap());

    for at in [0.3, 0.6, 0.95] {
        fs::write(&part, &full).unwrap();
        flip(Path::new(&part), at);
        let fresh = format!("x{}", (at * 100.0) as u32);
        initialised(&home, &fresh, &manifest());
        let refused = home.run(&["db", "import", "--node", &fresh, &part]);
        assert_eq!(refused.code, 1, "{at}: {refused:?}");
    }
    let other_subnet = world::manifest(&[50, 30], 2, Hyperparameters::default());
    initialised(&home, "z", &other_subnet);
    let refused = home.run(&["db", "import", "--node", "z", &out]);
    assert_eq!((refused.code, refused.err.contains("another subnet")), (2, true), "{refused:?}");
}

/// After `recover` empties the log, the node accepts a checkpoint or its own backup, even though it
/// has signed later epochs.
#[test]
fn reset_node_accepts_its_backup() {
    let (home, dir) = stopped_node(6);
    let out = home.path("n.archive").display().to_string();
    home.ok(&["db", "export", "--node", "n", "--out", &out]);
    let subnet = *manifest().subnet_id().as_bytes();
    let (mut store, _) = Store::open(&dir, subnet).unwrap();
    store.begin_epoch(7).unwrap();
    store.commit_epoch(EpochCommit { epoch: 7, ..EpochCommit::default() }).unwrap();
    store.begin_epoch(8).unwrap();
    drop(store);
    fs::remove_file(log(&dir)).unwrap();
    home.ok(&["recover", "--node", "n"]);
    let (store, found) = Store::open(&dir, subnet).unwrap();
    assert!(ganglion_persist::restart::is_fresh(&found), "a checkpoint would be ignored");
    drop(store);
    home.ok(&["db", "import", "--node", "n", &out]);
    let info = home.json(&["db", "info", "--node", "n"]);
    assert_eq!((&info["epochs"]["applied"], &info["watermark"]["epoch"]), (&6.into(), &8.into()));
    assert_eq!(info["standing"], "whole", "its log of epoch 8 has survived");
}

/// Opens the store as `ganglion run` does, without running the node.
fn started(dir: &Path, key: u8) -> Resumed {
    resume(dir, &Arc::new(manifest()), &KeyPair::from_seed(&[key; 32])).unwrap()
}

/// The first start commits genesis, but peers may have pruned the epochs that follow it.
#[test]
fn started_node_without_epochs_accepts_snapshot() {
    let (home, dir) = stopped_node(3);
    with_snapshot(&dir, 3);
    let snapshot = home.path("snapshot").display().to_string();
    let output = home.json(&["snapshot", "export", "--node", "n", "--out", &snapshot]);
    let checkpoint = output["checkpoint"].as_str().unwrap();
    let m = initialised(&home, "m", &manifest());
    drop(started(&m, 0));
    let import = ["snapshot", "import", "--node", "m", &snapshot, "--checkpoint", checkpoint];
    home.ok(&import);
    let again = home.run(&import);
    assert!(again.err.contains("already has epochs") && again.err.contains("keys history"));
    assert_eq!(started(&m, 0).epoch, 3);

    // Repeat the check with an archive that begins with that snapshot.
    let later = initialised(&home, "later", &manifest());
    write_history(&later, &manifest(), 6, false);
    let [full, short] = ["whole", "short"].map(|name| home.path(name).display().to_string());
    home.ok(&["db", "export", "--node", "later", "--out", &full]);
    home.ok(&["db", "import", "--node", "m", &full]);
    let written = home.json(&["db", "export", "--node", "m", "--out", &short]);
    assert_eq!((&written["snapshot"], &written["first"]), (&3.into(), &4.into()), "{written}");
    let p = initialised(&home, "p", &manifest());
    drop(started(&p, 0));
    home.ok(&["db", "import", "--node", "p", &short, "--checkpoint", checkpoint]);
    assert_eq!(started(&p, 0).epoch, 6);
    assert_eq!(home.json(&["db", "verify", "--node", "p"])["holds"], true);
}

/// Unrevealed weights cannot be recovered from certificates.
#[test]
fn private_state_survives_repair_and_moves_with_key() {
    let (home, dir) = stopped_node(6);
    let subnet = *manifest().subnet_id().as_bytes();
    let (mut store, _) = Store::open(&dir, subnet).unwrap();
    store.begin_epoch(7).unwrap();
    store.put_local("sealed", b"a row").unwrap();
    store.put_local("scores", b"averages").unwrap();
    drop(store);
    let private_state = |dir: &Path| {
        let (store, _) = Store::open(dir, subnet).unwrap();
        ["sealed", "scores"].map(|name| store.reader().local(name).unwrap())
    };
    let expected = [Some(b"a row".to_vec()), Some(b"averages".to_vec())];
    zero(&dir.join("state/db"));
    assert!(started(&dir, 0).rebuilt.is_some());
    assert_eq!(private_state(&dir), expected, "startup rebuilt the tables");
    flip(&log(&dir), 0.5);
    home.ok(&["recover", "--node", "n"]);
    assert_eq!(private_state(&dir), expected, "the repair rebuilt the tables");

    let history = home.ok(&["keys", "history", "export", "--node", "n"]);
    let file = home.file("h", &history, 0o600);
    let target = initialised(&home, "m", &manifest());
    home.ok(&["keys", "history", "import", "--node", "m", &file]);
    assert_eq!(private_state(&target), expected);
}

/// When a data directory changes hotkey, each key keeps its own slashing-protection data.
#[test]
fn signing_history_is_separate_per_key() {
    let (home, dir) = stopped_node(3);
    let vote = |dir: &Path, key, round| {
        let mut store = started(dir, key).store;
        store.begin_epoch(4).unwrap();
        store.record(0, b"vote").unwrap();
        store.persist(Position { round, ..Position::default() }).unwrap();
    };
    vote(&dir, 0, 5);
    // The other key voted at the same epoch, in an earlier round, on another machine.
    let seed = home.file("seed1", &secret(&hot(1)), 0o600);
    home.ok(&["keys", "import", "--name", "h1", "--mnemonic-file", &seed, "--no-password"]);
    let elsewhere = initialised(&home, "elsewhere", &manifest());
    let config = home.path("s.toml").display().to_string();
    let switch_key = |node| {
        home.ok(&["init", "--manifest", &config, "--hotkey", "h1", "--node", node, "--force"])
    };
    switch_key("elsewhere");
    write_history(&elsewhere, &manifest(), 3, false);
    vote(&elsewhere, 1, 2);
    let history = home.ok(&["keys", "history", "export", "--node", "elsewhere"]);
    let file = home.file("h", &history, 0o600);

    switch_key("n");
    let found = started(&dir, 1).found;
    assert_eq!(
        found.watermark.unwrap().position(),
        (0, 0, 0),
        "the key signed nothing in this directory"
    );
    home.ok(&["keys", "history", "import", "--node", "n", &file]);
    let found = started(&dir, 1).found;
    assert_eq!(found.watermark.unwrap().position(), (4, 2, 0));
    assert_matches!(found.standing, SigningStatus::Whole { entries } if entries.len() == 1);
    // Switching back to the first key restores its history.
    let found = started(&dir, 0).found;
    assert_eq!(found.watermark.unwrap().position(), (4, 5, 0));
    let SigningStatus::Whole { entries } = found.standing else { panic!("mute") };
    assert_eq!(entries.len(), 1);
}

/// This must hold even before the node first starts with the new key.
#[test]
fn info_reports_history_of_configured_key() {
    let (home, dir) = stopped_node(3);
    drop(started(&dir, 0));
    home.ok(&["keys", "history", "export", "--node", "n"]);
    let seed = home.file("seed1", &secret(&hot(1)), 0o600);
    home.ok(&["keys", "import", "--name", "h1", "--mnemonic-file", &seed, "--no-password"]);
    let config = home.path("s.toml").display().to_string();
    for (key, retired) in [("h1", false), ("h0", true)] {
        home.ok(&["init", "--manifest", &config, "--hotkey", key, "--node", "n", "--force"]);
        let before = files(&dir);
        let info = home.json(&["db", "info", "--node", "n"]);
        assert_eq!(info["standing"] == "retired", retired, "{key}: {info}");
        let output = home.run(&["recover", "--node", "n", "--dry-run"]);
        assert_eq!(output.code == 0, !retired, "{key}: {output:?}");
        assert_eq!(changed(&before, &dir), [] as [PathBuf; 0]);
    }
}

#[test]
fn an_archive_is_refused_by_a_node_that_signed_later() {
    let (home, _) = stopped_node(4);
    let out = home.path("n.archive").display().to_string();
    home.ok(&["db", "export", "--node", "n", "--out", &out]);
    let dir = initialised(&home, "m", &manifest());
    write_history(&dir, &manifest(), 6, false);
    let subnet = *manifest().subnet_id().as_bytes();
    let (mut store, _) = Store::open(&dir, subnet).unwrap();
    store.begin_epoch(7).unwrap();
    drop(store);
    let refused = home.run(&["db", "import", "--node", "m", &out]);
    assert_eq!(refused.code, 2, "{refused:?}");
    assert!(refused.err.contains("has signed at epoch 7, but the archive ends at epoch 4"));
}

#[test]
fn a_retired_node_does_not_run_and_a_changed_history_is_refused() {
    let (home, dir) = stopped_node(3);
    let subnet = *manifest().subnet_id().as_bytes();
    let (mut store, _) = Store::open(&dir, subnet).unwrap();
    store.begin_epoch(4).unwrap();
    drop(store);
    let history = home.ok(&["keys", "history", "export", "--node", "n"]);
    let file = home.file("h", &history, 0o600);
    let refused = home.run(&["run", "--node", "n"]);
    assert_eq!(refused.code, 3, "{refused:?}");
    assert!(refused.err.contains("slashing-protection data was exported"), "{refused:?}");
    let output = home.run(&["recover", "--node", "n"]);
    assert!(output.code == 1 && output.err.contains("reinstate"), "{output:?}");
    assert_eq!(home.json(&["db", "info", "--node", "n"])["standing"], "retired");

    initialised(&home, "m", &manifest());
    let changed = home.file("c", &history.replace("\"epoch\": 4", "\"epoch\": 3"), 0o600);
    let wrong = home.run(&["keys", "history", "import", "--node", "m", &changed]);
    assert!(wrong.code == 2 && wrong.err.contains("checksum"), "{wrong:?}");
    home.ok(&["keys", "history", "import", "--node", "m", &file]);
    let info = home.json(&["db", "info", "--node", "m"]);
    assert_eq!((&info["watermark"]["epoch"], &info["standing"]), (&4.into(), &"whole".into()));
    let again = home.run(&["keys", "history", "import", "--node", "m", &file]);
    assert!(
        again.code == 2 && again.err.contains("not before the imported slashing-protection data"),
        "{again:?}"
    );

    let unconfirmed = home.run(&["keys", "history", "reinstate", "--node", "n"]);
    assert!(unconfirmed.code == 2 && unconfirmed.err.contains("--yes"), "{unconfirmed:?}");
    home.ok(&["keys", "history", "reinstate", "--node", "n", "--yes"]);
    let info = home.json(&["db", "info", "--node", "n"]);
    assert_eq!((&info["watermark"]["epoch"], &info["standing"]), (&4.into(), &"whole".into()));
}

#[test]
fn a_missing_node_is_not_reported_as_a_manifest_to_write() {
    for command in [&["db", "info"][..], &["run"]] {
        let output = Ganglion::new().run(&[command, &["--node", "typo"]].concat());
        assert!(output.err.contains("Choose an existing node with --node"), "{output:?}");
    }
}
