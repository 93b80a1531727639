//! Checks that every file read is bounded, and that oversized input is rejected within 1 GB of
//! memory.

use std::assert_matches;
use std::path::{Path, PathBuf};
#[cfg(target_os = "linux")]
use std::process::{Command, Stdio};

/// Source files that only tests use.
const TEST_ONLY: [&str; 4] = ["tests.rs", "/tests/", "/golden.rs", "/page.rs"];

fn sources(dir: &Path, into: &mut Vec<PathBuf>) {
    for path in std::fs::read_dir(dir).into_iter().flatten().map(|entry| entry.unwrap().path()) {
        let name = path.to_string_lossy();
        if path.is_dir() {
            sources(&path, into);
        } else if name.ends_with(".rs") && !TEST_ONLY.iter().any(|part| name.contains(part)) {
            into.push(path);
        }
    }
}

/// Returns the reads in `source` that have no limit.
fn unbounded(source: &str) -> Vec<String> {
    let lines: Vec<&str> = source.lines().take_while(|line| *line != "mod tests {").collect();
    let has = |text: &str, words: &[&str]| words.iter().any(|word| text.contains(word));
    let is_unbounded = |(at, line): &(usize, &&str)| {
        let before = lines[at.saturating_sub(3)..=*at].concat();
        has(line, &["fs::read(", "::read_to_string", "stdin().lines(", "lock().lines("])
            || (line.contains("files::read_") && line.contains(", u64::MAX)"))
            || (has(line, &[".read_to_", ".read_line(", ".read_until(b", "::from_reader("])
                && !has(
                    &before,
                    &[".take(", ".limit(", "include_bytes!", "GzDecoder::new(packed)"],
                ))
    };
    // Doc examples are not part of the product.
    let code = lines.iter().enumerate().filter(|(_, line)| !line.trim_start().starts_with("//"));
    let found = code.filter(is_unbounded);
    found.map(|(at, line)| format!("{}: {}", at + 1, line.trim())).collect()
}

#[test]
fn no_source_reads_a_file_without_a_limit() {
    assert_eq!(unbounded("fs::read(p)\nf.read_to_end(b)\nf.take(9).read_to_end(b)").len(), 2);
    let (node, mut files) = (Path::new(env!("CARGO_MANIFEST_DIR")), Vec::new());
    let crates = std::fs::read_dir(node).unwrap().map(|entry| entry.unwrap().path());
    let others = [".", "../storage", "../persist", "../chain", "../p2p"].map(|dir| node.join(dir));
    crates.chain(others).for_each(|dir| sources(&dir.join("src"), &mut files));
    assert!(files.len() > 400, "{} files: are the sources still walked?", files.len());
    let in_file = |path: &PathBuf| {
        let (found, name) = (unbounded(&std::fs::read_to_string(path).unwrap()), path.clone());
        found.into_iter().map(move |line| format!("{}:{line}", name.display()))
    };
    let found: Vec<String> = files.iter().flat_map(in_file).collect();
    assert!(found.is_empty(), "use `ganglion_base::files`, or `take`: {found:#?}");
}

/// Runs a command with 1 GB of address space, expects it to reject its input, and returns standard
/// error.
#[cfg(target_os = "linux")]
fn refusal(dir: &Path, words: &str) -> String {
    let output = Command::new("/bin/sh")
        .args(["-c", r#"ulimit -v 976562 && exec "$@""#, "sh", env!("CARGO_BIN_EXE_ganglion")])
        .arg("--home")
        .arg(dir)
        .args(words.split(' '))
        .current_dir(dir)
        .stdin(Stdio::null())
        .output()
        .unwrap();
    let stderr = String::from_utf8_lossy_owned(output.stderr);
    assert_matches!(output.status.code(), Some(1 | 2), "{words}: {}: {stderr}", output.status);
    stderr
}

#[test]
#[cfg(target_os = "linux")]
fn rejects_endless_and_memory_heavy_files_within_1_gb() {
    let dir = tempfile::tempdir().unwrap();
    let write = |name: &str, text: String| std::fs::write(dir.path().join(name), text).unwrap();
    write("tables", format!("a = [{}]", "{a.a.a.a=0},".repeat(200_000)));
    write("objects", format!("[{}0]", r#"{"":0},"#.repeat(1_500_000)));
    write("steps", format!(r#"{{"id":"","steps":[{}[]]}}"#, "[],".repeat(1_500_000)));
    write("escapes", format!(r#"{{"links":"{}"}}"#, "\x7f".repeat(21 << 20)));
    for (words, reason) in [
        (&*format!("verify escapes --checkpoint 1:{:064}", 0), "not printable"),
        ("subnet show /dev/zero", "larger than"),
        ("subnet show tables", "too many values"),
        ("receipt verify --request /dev/zero --response /dev/zero", "larger than"),
        ("receipt verify --request objects --response objects", "too many values"),
        ("yuma run objects", "too many values"),
        ("yuma check steps", "more than 100000 steps"),
    ] {
        let stderr = refusal(dir.path(), words);
        assert!(stderr.contains(reason), "{words}: {stderr}");
    }
}
