//! Replays every target's corpus without a fuzzer.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use ganglion_fuzz::{LEFT_OUT, TARGETS, run, seeds, target};

fn corpus() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus")
}

fn files(folder: &Path) -> BTreeMap<String, Vec<u8>> {
    let entries =
        std::fs::read_dir(folder).unwrap_or_else(|_| panic!("{} is missing", folder.display()));
    entries
        .map(|entry| {
            let path = entry.unwrap().path();
            (path.file_name().unwrap().to_string_lossy().into_owned(), std::fs::read(path).unwrap())
        })
        .collect()
}

/// Collects all files under a folder, recursively.
fn walk(folder: &Path, out: &mut BTreeSet<PathBuf>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            walk(&path, out);
        } else {
            out.insert(path);
        }
    }
}

#[test]
fn every_corpus_input_passes() {
    let mut left = BTreeSet::new();
    walk(&corpus(), &mut left);
    left.retain(|file| !LEFT_OUT.iter().any(|name| file.starts_with(corpus().join(name))));
    for target in TARGETS {
        let files = files(&corpus().join(target.name));
        assert!(!files.is_empty(), "{} has no input", target.name);
        for (name, bytes) in files {
            // Print the name first, in case the input aborts the process.
            eprintln!("{}/{name}", target.name);
            run(target, &bytes);
            left.remove(&corpus().join(target.name).join(&name));
        }
    }
    assert!(left.is_empty(), "corpus files without a target: {left:?}");
}

/// Truncates each seed and flips a bit, at regular positions in its first kilobyte.
#[test]
fn truncated_and_mutated_seeds_pass() {
    for (name, seeds) in seeds::all() {
        let target = target(name).expect("every seed has a target");
        // Heavy targets take milliseconds per input, so test fewer positions.
        let step = if target.memory > seeds::LIGHT { 97 } else { 7 };
        for seed in seeds.iter().take(4) {
            for at in (0..seed.len().min(1_024)).step_by(step) {
                run(target, &seed[..at]);
                let mut changed = seed.clone();
                changed[at] ^= 1 << (at % 8);
                run(target, &changed);
            }
        }
    }
}

#[test]
fn committed_seeds_are_current() {
    for (name, seeds) in seeds::all() {
        let mut kept = files(&corpus().join(name));
        kept.retain(|file, _| file.starts_with("seed-"));
        let made: BTreeMap<String, Vec<u8>> = seeds
            .into_iter()
            .enumerate()
            .map(|(number, bytes)| (format!("seed-{number:02}"), bytes))
            .collect();
        assert!(
            kept == made,
            "corpus/{name} is out of date: run `cargo run -p ganglion-fuzz --bin seeds`"
        );
    }
}

#[test]
fn corpus_is_small_and_every_folder_has_a_target() {
    let mut bytes = 0;
    for entry in std::fs::read_dir(corpus()).unwrap() {
        let entry = entry.unwrap();
        let name = entry.file_name().to_string_lossy().into_owned();
        let known = target(&name).is_some() || LEFT_OUT.contains(&name.as_str());
        assert!(known, "corpus/{name} has no target");
        bytes += files(&entry.path()).values().map(Vec::len).sum::<usize>();
    }
    assert!(bytes < 1 << 20, "the corpus has {bytes} bytes");
    let names: BTreeSet<_> = TARGETS.iter().map(|target| target.name).collect();
    assert_eq!(names.len(), TARGETS.len(), "two targets have the same name");
}
