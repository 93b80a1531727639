//! `backup` of damaged and changing directories, and `restore` of unusual files.

use std::collections::BTreeMap;
use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;

use ganglion_consensus::ledger::State;
use ganglion_persist::{Pruning, maintain_log};
use ganglion_storage::Store;
use ganglion_types::submission::SubmissionIndex;

use crate::support::epoch_generator::{HistoryOptions, continue_epochs, generate_epochs};
use crate::support::idle_subnet::{data_dir, home, init_node, slow_subnet};
use crate::support::run::Ganglion;

/// A home whose stopped node `h3` has a snapshot of every epoch.
pub(crate) fn node_with(epochs: u64) -> (Ganglion, PathBuf, Arc<State>) {
    let manifest = slow_subnet(1, 2);
    let home = home(&manifest);
    init_node(&home, "h3", &[]);
    let dir = data_dir(&home, "h3");
    let history = HistoryOptions { epochs, snapshot_every: 1, archive: true };
    let state = generate_epochs(&dir, &manifest, 1, history);
    (home, dir, state)
}

fn flip(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(path, bytes).unwrap();
}

/// Writes a file that cannot be compressed.
fn write_noise(path: &Path, length: usize) {
    let mut bytes = vec![0; length];
    blake3::Hasher::new().finalize_xof().fill(&mut bytes);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, bytes).unwrap();
}

fn digests(dir: &Path) -> BTreeMap<String, blake3::Hash> {
    let entries = fs::read_dir(dir).unwrap().map(Result::unwrap);
    let digest = |entry: fs::DirEntry| {
        (entry.file_name().into_string().unwrap(), blake3::hash(&fs::read(entry.path()).unwrap()))
    };
    entries.map(digest).collect()
}

/// Backs `h3` up with 32 descriptors, stalls in its first large file for `meanwhile`, and restores it.
fn restore_of_stalled_backup(home: &Ganglion, meanwhile: impl FnOnce()) -> serde_json::Value {
    let mut backup = Command::new("/bin/sh")
        .args(["-c", r#"ulimit -n 32 && exec "$@""#, "sh", env!("CARGO_BIN_EXE_ganglion")])
        .args(["backup", "--node", "h3", "--out", "-", "--home"])
        .arg(home.path("home"))
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut start = Vec::new();
    backup.stdout.as_mut().unwrap().take(1 << 20).read_to_end(&mut start).unwrap();
    meanwhile();

    let output = backup.wait_with_output().unwrap();
    let report = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && !report.contains("Warning"), "{report}");
    fs::write(home.path("file"), [start, output.stdout].concat()).unwrap();
    home.json(&["restore", "file", "--node", "new", "--wait-for-peer"])
}

#[test]
fn no_damaged_backup_replaces_the_last_undamaged_one() {
    let (home, dir, _) = node_with(5);
    let backup = || home.run(&["backup", "--node", "h3", "--out", "nightly", "--force"]);

    let package = dir.join("packages/archives/a");
    let index = SubmissionIndex::new(4, vec![SubmissionIndex::hash_part(b"code")]).unwrap();
    fs::create_dir_all(&package).unwrap();
    fs::write(package.join("index"), index.to_bytes()).unwrap();
    fs::write(package.join("archive.tar"), "code").unwrap();
    fs::write(dir.join("joined.json"), "{}").unwrap();

    for name in [
        "packages/archives/a/archive.tar",
        "joined.json",
        "certificates-00000000.log",
        "results/00000000000000000001.log",
    ] {
        fs::write(dir.join("coldkey"), name).unwrap();
        assert!(!backup().err.contains("Warning"));
        let good = fs::read(home.path("nightly")).unwrap();

        flip(&dir.join(name));
        for _ in 0..2 {
            let output = backup();
            assert!(output.code == 1 && output.err.contains(name), "{output:?}");
            assert!(fs::read(home.path("nightly.undamaged")).unwrap() == good);
        }
        flip(&dir.join(name));
    }

    let restored = home.run(&["restore", "nightly", "--node", "new", "--wait-for-peer"]);
    assert!(restored.err.contains("made of damaged data"), "{restored:?}");
    fs::remove_dir_all(dir.join("results")).unwrap();
    assert!(backup().err.contains("results are missing from epoch 1"));
}

#[test]
fn the_backup_of_an_emptied_node_does_not_destroy_the_history() {
    let (home, dir, _) = node_with(5);
    let backup = || home.run(&["backup", "--node", "h3", "--out", "nightly", "--force"]);
    backup();
    fs::remove_dir_all(dir).unwrap();
    init_node(&home, "h3", &[]);
    assert!(backup().err.contains("lacks epochs 1 to 5"));
    assert!(!backup().err.contains("Warning"));
    assert_eq!(home.json(&["restore", "nightly.epoch-5", "--node", "new"])["epoch"], 5);
}

#[test]
fn later_damage_does_not_replace_the_only_backup_of_a_lost_epoch() {
    let (home, dir, _) = node_with(5);
    let backup = || home.run(&["backup", "--node", "h3", "--out", "nightly", "--force"]).code;
    let before_and_after_damage = || {
        assert_eq!(backup(), 0);
        fs::write(dir.join("joined.json"), "{").unwrap();
        assert_eq!(backup(), 1);
    };
    before_and_after_damage();

    fs::remove_dir_all(&dir).unwrap();
    init_node(&home, "h3", &[]);
    before_and_after_damage();
    assert_eq!(home.json(&["restore", "nightly.undamaged.epoch-5", "--node", "new"])["epoch"], 5);
}

#[test]
fn a_node_may_compact_and_prune_while_the_reader_stalls() {
    let (home, dir, state) = node_with(2);
    let subnet = *state.subnet().as_bytes();
    let open = || Store::open(&dir, subnet).unwrap().0;
    // Files are copied newest first, so the reader stalls after most of them.
    write_noise(&dir.join("snapshots/large"), 2 << 20);
    let history = HistoryOptions { epochs: 80, snapshot_every: 1, archive: true };
    let state = continue_epochs(open(), state, 1, history);

    let restored = restore_of_stalled_backup(&home, || {
        let mut store = open();
        store.keep_history(Some(64));
        let reader = store.reader().clone();
        let history = HistoryOptions { epochs: 600, snapshot_every: 64, archive: false };
        let state = continue_epochs(store, state, 1, history);
        let pruning = Pruning { history_epochs: 64, anchored: None };
        assert!(maintain_log(&reader, &state, Some(pruning)).unwrap() > 0);
    });

    assert_eq!(restored["epoch"], 600);
    for part in ["results", "snapshots"] {
        assert_eq!(digests(&data_dir(&home, "new").join(part)), digests(&dir.join(part)));
    }
    home.ok(&["db", "verify", "--node", "new"]);
}

#[test]
fn a_workers_files_are_restored_as_they_were_at_one_moment() {
    let (home, dir, _) = node_with(1);
    let worker = dir.join("worker");
    write_noise(&worker.join("journal"), 17 << 20);
    fs::write(worker.join("database"), "old").unwrap();

    restore_of_stalled_backup(&home, || {
        fs::write(worker.join("database"), "new and longer").unwrap();
        fs::write(worker.join("journal"), "").unwrap();
        fs::rename(worker.join("journal"), worker.join("next")).unwrap();
    });
    assert_eq!(digests(&data_dir(&home, "new").join("worker")), digests(&worker));
}

#[test]
fn restore_reads_a_decompressed_backup_names_missing_files_and_bounds_names() {
    let (home, dir, _) = node_with(1);
    let gone = home.path("gone").display().to_string();
    let settings = format!("password_file = '{gone}'\nworker_command = 'python3 {gone}.py'");
    fs::write(dir.join("node.toml"), settings).unwrap();
    home.ok(&["backup", "--node", "h3", "--out", "file"]);
    let mut plain = Vec::new();
    let file = fs::File::open(home.path("file")).unwrap();
    flate2::read::GzDecoder::new(file).read_to_end(&mut plain).unwrap();
    let restore = |bytes: &[u8]| {
        fs::write(home.path("file"), bytes).unwrap();
        home.run(&["restore", "file", "--node", "new", "--wait-for-peer"])
    };

    for kind in *b"LKx" {
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(tar::EntryType::new(kind));
        header.set_size(1 << 20);
        header.set_cksum();
        let (first, rest) = plain.split_at(1024);
        let output = restore(&[first, header.as_bytes(), &vec![b'a'; 1 << 20], rest].concat());
        assert!(output.err.contains("attributes are too long"), "{:.300}", output.err);
    }

    let output = restore(&plain);
    assert_eq!(output.code, 0, "{output:?}");
    for warning in ["decompressed", "password_file names", "worker_command names"] {
        assert!(output.err.contains(warning), "{output:?}");
    }
}

#[test]
fn a_disk_that_refuses_a_file_is_not_taken_for_a_damaged_backup() {
    let (home, dir, _) = node_with(1);
    fs::create_dir_all(dir.join("worker")).unwrap();
    write_noise(&dir.join("worker/model"), 4 << 20);
    home.ok(&["backup", "--node", "h3", "--out", "file"]);

    let limited = r#"trap '' XFSZ; ulimit -f 2048 && exec "$@""#;
    let output = Command::new("sh")
        .args(["-c", limited, "sh", env!("CARGO_BIN_EXE_ganglion"), "restore", "--node", "new"])
        .arg(home.path("file"))
        .env("GANGLION_HOME", home.path("home"))
        .output()
        .unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(3) && error.contains("error[file-unusable]"), "{error}");
}

#[test]
fn a_new_directory_gets_the_retention_mark_and_an_existing_one_does_not() {
    let (home, _, state) = node_with(3);
    let run = |line: &str| home.ok(&line.split(' ').collect::<Vec<_>>());
    let is_marked = |name| data_dir(&home, name).join("local-retention").exists();
    run("db export --node h3 --out epochs");
    run("snapshot export --node h3 --out snapshot");
    run("backup --node h3 --out backup");
    home.file("history", &run("keys history export --node h3"), 0o600);

    let snapshot = format!("snapshot import snapshot --checkpoint 3:{}", state.head().to_hex());
    for (name, import) in
        [("a", "db import epochs"), ("b", "keys history import history"), ("c", &snapshot)]
    {
        run(&format!("init --manifest s.toml --hotkey h3 --node {name}"));
        run(&format!("{import} --node {name}"));
        // The mark would make the node prune the epochs that were just imported.
        assert_eq!(is_marked(name), !import.starts_with("db"), "{import}");
    }

    run("restore backup --wait-for-peer --node old");
    run("keys history import history --node old");
    run("db import epochs --node old");
    run("backup --node c --out backup --force");
    run("restore backup --wait-for-peer --node new");
    assert_eq!(["old", "new"].map(is_marked), [false, true]);
}

#[test]
fn an_absurd_signing_history_gives_a_short_error() {
    let (home, ..) = node_with(1);
    for (text, reason) in [
        (format!("[{}0]", r#"{"":0},"#.repeat(1 << 20)), "too many values"),
        (format!(r#"{{"epoch":"{}"}}"#, "x".repeat(1 << 20)), "too long"),
    ] {
        home.file("history", &text, 0o600);
        let output = home.run(&["keys", "history", "import", "history", "--node", "h3"]);
        assert!(output.code == 2 && output.err.contains(reason), "{:.300}", output.err);
    }
}

#[test]
fn only_the_setting_makes_missing_old_results_count_as_expired() {
    for (kept, is_loss) in [(None, true), (Some(2_u64), false)] {
        let (home, dir, state) = node_with(66);
        let backup = || home.json(&["backup", "--node", "h3", "--out", "nightly", "--force"]);
        backup();

        let (mut store, _) = Store::open(&dir, *state.subnet().as_bytes()).unwrap();
        while store.prune_history(65).unwrap() > 0 {}
        kept.inspect(|epochs| store.put_local("kept", &epochs.to_be_bytes()).unwrap());
        drop(store);
        let results = fs::read_dir(dir.join("results")).unwrap();
        fs::remove_file(results.map(|entry| entry.unwrap().path()).min().unwrap()).unwrap();

        backup();
        assert_eq!(home.path("nightly.epoch-64").exists(), is_loss);
    }
}
