//! Embeds the commit that the program was built from: `GANGLION_COMMIT` if set, otherwise the git
//! commit for a release build, otherwise `unknown`. Debug builds skip git so that a commit does not
//! trigger a rebuild.

#![allow(clippy::print_stdout, reason = "build scripts instruct Cargo through stdout")]

use std::process::Command;

fn git(args: &[&str]) -> Option<String> {
    let output = Command::new("git").args(args).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    (output.status.success() && !text.trim().is_empty()).then(|| text.trim().to_owned())
}

/// Returns the git commit of a release build, and tells Cargo to rebuild when it changes.
fn git_commit() -> Option<String> {
    if std::env::var("PROFILE").ok()? != "release" {
        return None;
    }
    let commit = git(&["rev-parse", "--short=12", "HEAD"])?;
    println!("cargo::rerun-if-changed={}", git(&["rev-parse", "--git-path", "logs/HEAD"])?);
    Some(commit)
}

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-env-changed=GANGLION_COMMIT");
    let from_env = std::env::var("GANGLION_COMMIT").ok();
    // The value becomes a metric label, so accept only text that looks like a commit id.
    let is_commit_id =
        |text: &String| text.len() <= 40 && text.chars().all(|c| c.is_ascii_alphanumeric());
    let commit = from_env.filter(|text| !text.is_empty()).or_else(git_commit).filter(is_commit_id);
    println!("cargo::rustc-env=GANGLION_COMMIT={}", commit.as_deref().unwrap_or("unknown"));
}
