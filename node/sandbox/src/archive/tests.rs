use std::fs;
use std::io::Read;
use std::os::unix::fs::{PermissionsExt as _, symlink};

use tar::EntryType;

use super::pack::header;
use super::*;

const MAX: u64 = 1 << 24;

fn packed(path: &Path) -> Vec<u8> {
    let mut bytes = Vec::new();
    let size = pack(path, &mut bytes, MAX).expect("packs");
    assert_eq!(size, bytes.len() as u64);
    bytes
}

fn write(dir: &Path, name: &str, contents: &[u8], mode: u32) {
    let path = dir.join(name);
    fs::create_dir_all(path.parent().expect("parent")).expect("creates");
    fs::write(&path, contents).expect("writes");
    fs::set_permissions(path, fs::Permissions::from_mode(mode)).expect("mode");
}

/// Builds an archive that has headers but no contents.
fn forged(entries: &[(&str, EntryType, u64)]) -> Vec<u8> {
    let headers =
        entries.iter().map(|(name, kind, size)| header(name.as_bytes(), *kind, *size, false));
    headers.flatten().chain([0; 1024]).collect()
}

fn refusal(archive: impl Read, max_bytes: u64) -> ArchiveError {
    let outer = tempfile::tempdir().expect("dir");
    let error = unpack(archive, &outer.path().join("in"), max_bytes).expect_err("refused");
    assert_eq!(fs::read_dir(outer.path()).expect("lists").count(), 0, "left over after: {error}");
    error
}

#[test]
fn a_directory_survives_a_round_trip_with_equal_bytes() {
    let (from, to) = (tempfile::tempdir().expect("dir"), tempfile::tempdir().expect("dir"));
    let long = format!("{0}/{0}/é", "n".repeat(254));
    write(from.path(), "run", b"#!/bin/sh", 0o700);
    write(from.path(), "a-b", b"", 0o600);
    write(from.path(), "a/weights", &vec![7; 200_000], 0o664);
    write(from.path(), &long, b"long", 0o600);
    write(from.path(), &"h".repeat(100), b"fits", 0o600);
    write(from.path(), "a/__pycache__/x.pyc", b"x", 0o600);
    write(from.path(), ".git/HEAD", b"x", 0o600);
    let archive = packed(from.path());
    unpack(&archive[..], to.path(), archive.len() as u64).expect("unpacks");
    assert_eq!(fs::read(to.path().join(long)).expect("reads"), b"long");
    let mode = |name| fs::metadata(to.path().join(name)).expect("exists").permissions().mode();
    assert_eq!((mode("run") & 0o7777, mode("a/weights") & 0o7777), (0o755, 0o644));
    assert!(!to.path().join(".git").exists() && !to.path().join("a/__pycache__").exists());
    assert_eq!(packed(to.path()), archive);
}

#[test]
fn a_file_packs_like_a_directory_that_holds_only_it() {
    let dir = tempfile::tempdir().expect("dir");
    write(dir.path(), "model.onnx", b"weights", 0o644);
    assert_eq!(packed(&dir.path().join("model.onnx")), packed(dir.path()));
}

#[test]
fn pack_writes_nothing_for_a_submission_that_breaks_a_rule() {
    let dir = tempfile::tempdir().expect("dir");
    let refused = |max_bytes| {
        let mut bytes = Vec::new();
        let error = pack(dir.path(), &mut bytes, max_bytes).expect_err("refused");
        assert!(bytes.is_empty() && !error.is_machine_fault());
        error.to_string()
    };
    assert!(refused(MAX).contains("no file"));
    write(dir.path(), "model", b"x", 0o644);
    assert!(refused(2_047).contains("at least 2.0 KiB"));
    symlink("model", dir.path().join("alias")).expect("links");
    assert!(refused(MAX).contains("a link"));
}

#[test]
fn hostile_archives_are_refused_with_a_reason() {
    use EntryType::{Char, Directory, GNULongName, GNUSparse, Link, Regular, Symlink, XHeader};
    type Entries<'a> = &'a [(&'a str, EntryType, u64)];
    let deep = ["d"; DEPTH_MAX + 1].join("/");
    let cases: [(Entries<'_>, &str); 15] = [
        (&[("a", Symlink, 0)], "a link: a"),
        (&[("a", Regular, 0), ("b", Link, 0)], "a link: b"),
        (&[("a", Char, 0)], "a device"),
        (&[("a", GNUSparse, 0)], "a sparse file"),
        (&[("a", XHeader, 1 << 40)], "not a plain file"),
        (&[("a", GNULongName, 1 << 40)], "more than 1024 bytes"),
        (&[("/a", Regular, 0)], "an absolute path"),
        (&[("a/../../b", Regular, 0)], "`..`"),
        (&[("a\x1b[2J", Regular, 0)], "backslash: a[2J"),
        (&[("a", Regular, 0), ("a", Regular, 0)], "twice"),
        (&[("a", Regular, 0), ("a/b", Regular, 0)], "twice"),
        (&[(&deep, Regular, 0)], "levels deep"),
        (&[("a", Regular, 1 << 40)], "the limit is"),
        (&[("a", Regular, 4_096)], "truncated"),
        (&[("a/", Directory, 0)], "no file"),
    ];
    for (entries, reason) in cases {
        let error = refusal(&forged(entries)[..], MAX);
        assert!(!error.is_machine_fault() && error.to_string().contains(reason), "{error}");
    }
    let good = forged(&[("a", Regular, 0)]);
    assert_eq!(refusal(good.chain(io::repeat(0)), 4_096).code(), "too_large");
    assert_eq!(refusal(good.chain(&b"more"[..]), MAX).code(), "bad_archive");
    assert_eq!(refusal(&good[..512], MAX).code(), "bad_archive");
    assert_eq!(refusal(&[1; 2_048][..], MAX).code(), "bad_archive");
}

#[test]
fn failures_of_the_disk_are_the_machines_fault() {
    let dir = tempfile::tempdir().expect("dir");
    write(dir.path(), "model", b"x", 0o644);
    let unreadable = fs::File::open(dir.path()).expect("opens");
    assert!(refusal(packed(dir.path())[..600].chain(unreadable), MAX).is_machine_fault());
    assert!(pack(dir.path(), &mut [0; 600][..], MAX).expect_err("full").is_machine_fault());
    let occupied = unpack(&packed(dir.path())[..], dir.path(), MAX).expect_err("not empty");
    assert!(occupied.is_machine_fault() && dir.path().join("model").exists());
}

#[test]
fn skips_editor_files_and_rejects_secrets() {
    let dir = tempfile::tempdir().expect("dir");
    let kept = [".gitattributes", "model.py", "node_modules/a.js"];
    kept.iter()
        .for_each(|name| write(dir.path(), name, b"hf_xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", 0o644));
    assert_eq!(pack::list_submission(dir.path()).expect("lists").files, kept);
    let clean = packed(dir.path());
    for name in
        [".DS_Store", "._model.py", "model.py~", "env/pyvenv.cfg", "home/keys/coldkeys/a.json"]
    {
        write(dir.path(), name, b"", 0o644);
    }
    assert_eq!(packed(dir.path()), clean);
    let token = format!("login('hf_{}')", "aB".repeat(17));
    for (name, text) in
        [(".env", ""), ("w.json", r#"{"type":"coldkey","kdf":null}"#), ("a.py", &token)]
    {
        write(dir.path(), name, text.as_bytes(), 0o644);
        for path in [dir.path(), &dir.path().join(name)] {
            let error = Contents::of(path).expect_err("refused").to_string();
            assert!(error.contains("secret") && error.ends_with(name), "{error}");
        }
        fs::remove_file(dir.path().join(name)).expect("removes");
    }
}

#[test]
fn a_snapshot_may_link_only_to_files_in_the_blobs_of_its_model() {
    let hub = tempfile::tempdir().expect("dir");
    for name in ["a/blobs/1", "a/blobs/dir/2", "b/blobs/1", "plain/onnx/model"] {
        write(hub.path(), name, b"weights", 0o644);
    }
    let snapshot = hub.path().join("a/snapshots/0");
    fs::create_dir_all(snapshot.join("onnx")).expect("creates");
    symlink("../../../blobs/1", snapshot.join("onnx/model")).expect("links");
    assert_eq!(packed(&snapshot), packed(&hub.path().join("plain")));
    symlink("../../plain/onnx/model", hub.path().join("a/blobs/link")).expect("links");
    for target in ["../../../b/blobs/1", "../../blobs/dir", "../../blobs/link"] {
        symlink(target, snapshot.join("other")).expect("links");
        assert!(Contents::of(&snapshot).expect_err(target).to_string().contains("a link"));
        fs::remove_file(snapshot.join("other")).expect("removes");
    }
}

#[test]
fn sizes_are_rounded_unless_that_would_hide_the_excess() {
    let text = |bytes| ArchiveError::TooLarge { bytes, max_bytes: 1 << 20 }.to_string();
    assert!(text(91_137_536).ends_with("86 MiB as an archive; the limit is 1.0 MiB"));
    assert!(text(1_049_088).ends_with("1049088 bytes as an archive; the limit is 1048576 bytes"));
}
