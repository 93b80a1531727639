//! Runs the executable with a temporary home directory.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use ed25519_dalek::SigningKey;
use ganglion::keys::{KeyFile, KeyKind, KeyPair, Password};
use ganglion_base::diagnostics::Code;
use ganglion_testnet::set_home;

/// A temporary home directory in which commands run.
pub(crate) struct Ganglion {
    dir: tempfile::TempDir,
}

/// The exit code, stdout and stderr of a command.
#[derive(Debug)]
pub(crate) struct CommandOutput {
    pub(crate) code: i32,
    pub(crate) out: String,
    pub(crate) err: String,
}

impl Ganglion {
    pub(crate) fn new() -> Self {
        // Commands print resolved paths, and macOS links to its temporary directory.
        let parent = std::env::temp_dir().canonicalize().unwrap();
        Self { dir: tempfile::tempdir_in(parent).unwrap() }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Writes a file with the given permissions and returns its path.
    pub(crate) fn file(&self, name: &str, content: &str, mode: u32) -> String {
        use std::os::unix::fs::PermissionsExt as _;
        let path = self.path(name);
        fs::write(&path, content).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
        path.display().to_string()
    }

    /// Stores an unencrypted key as `keys import` does, without the cost of a process.
    pub(crate) fn add_key(&self, kind: KeyKind, name: &str, key: &SigningKey) {
        let path = self.path(&format!("home/keys/{kind}s/{name}.json"));
        ganglion_base::files::create_private_dir(path.parent().unwrap()).unwrap();
        let file = KeyFile::seal(kind, &KeyPair::from_seed(key.as_bytes()), &Password::none());
        file.unwrap().write(&path, false).unwrap();
    }

    pub(crate) fn run(&self, args: &[&str]) -> CommandOutput {
        self.run_with(args, &[], "")
    }

    /// Builds a command for the temporary directory, without the caller's `GANGLION_` variables.
    pub(crate) fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_ganglion"));
        set_home(&mut command, &self.path("home"));
        command.args(args).current_dir(self.dir.path());
        command
    }

    pub(crate) fn run_with(
        &self,
        args: &[&str],
        env: &[(&str, &str)],
        stdin: &str,
    ) -> CommandOutput {
        let mut child = self
            .command(args)
            .envs(env.iter().copied())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        // A command that does not read stdin may already have exited.
        let _ = child.stdin.take().unwrap().write_all(stdin.as_bytes());
        let output = child.wait_with_output().unwrap();
        CommandOutput {
            code: output.status.code().expect("not killed by a signal"),
            out: String::from_utf8(output.stdout).unwrap(),
            err: String::from_utf8(output.stderr).unwrap(),
        }
    }

    /// Runs a command, asserts that it succeeds, and returns its stdout.
    pub(crate) fn ok(&self, args: &[&str]) -> String {
        let output = self.run(args);
        assert_eq!(output.code, 0, "{args:?}: {output:?}");
        output.out
    }

    /// Runs a command with `--json`, asserts that it succeeds, and parses its stdout.
    pub(crate) fn json(&self, args: &[&str]) -> serde_json::Value {
        let out = self.ok(&[args, &["--json"]].concat());
        serde_json::from_str(&out).expect("standard output is one JSON value")
    }

    /// Asserts that a command fails with this error code.
    pub(crate) fn fails_with(&self, args: &[&str], code: &str) {
        let output = self.run(args);
        assert!(output.code != 0 && output.err.contains(&format!("error[{code}]")), "{output:?}");
    }

    /// Asserts that a command exits with `code`, prints exactly this error and hint, and leaves
    /// stdout empty.
    pub(crate) fn refused(&self, args: &[&str], code: i32, message: &str, hint: &str) {
        let output = self.run(args);
        let dir = format!("{}/", self.dir.path().display());
        let expected = format!("error: {message}\n  help: {hint}\n");
        assert_eq!((output.code, &output.out[..]), (code, ""), "{args:?}: {output:?}");
        assert_eq!(strip_error_codes(&output.err).replace(&dir, ""), expected, "{args:?}");
    }
}

/// Removes the error codes from a command's stderr, and asserts that each code is known.
pub(crate) fn strip_error_codes(err: &str) -> String {
    let line = |line: &str| match line.strip_prefix("error[").and_then(|rest| rest.split_once(']'))
    {
        Some((code, rest)) => {
            assert!(Code::named(code).is_some(), "no code: {line}");
            format!("error{rest}\n")
        }
        None => format!("{line}\n"),
    };
    err.lines().map(line).collect()
}

/// Returns the permission bits of a file.
pub(crate) fn mode(path: &Path) -> u32 {
    use std::os::unix::fs::PermissionsExt as _;
    fs::metadata(path).unwrap().permissions().mode() & 0o7777
}
