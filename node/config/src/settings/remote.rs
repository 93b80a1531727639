//! The setting `worker_host`, which runs the worker's command on another machine over SSH.

use std::path::PathBuf;

use ganglion_base::files::shell_word;

use super::declarations::{WORKER_COMMAND, WORKER_HOST};
use super::resolve::{Resolver, Violation, given_words};
use super::{Config, Worker};
use crate::paths;

/// The directory, in the data directory, of the SSH key and of the host's public key.
const SSH_DIR: &str = "ssh";
/// Runs a worker, and not a sandbox, when its `$0` is `worker_host`.
const SCRIPT: &str = include_str!("../../../../deploy/sandbox/ssh.sh");

impl Config {
    /// Returns the directory of the SSH files if `worker_host` is set. [`Config::worker`] is then the
    /// local command that connects to that host.
    #[must_use]
    pub fn remote_worker_files(&self) -> Option<PathBuf> {
        let shown = self.shown.iter().find(|shown| shown.key == WORKER_HOST.field.key)?;
        (!shown.values.is_empty()).then(|| self.data_dir.join(SSH_DIR))
    }
}

impl Resolver<'_> {
    /// Resolves `worker_host` and `worker_command` into the words of a local command.
    pub(super) fn worker_command(&mut self) -> Vec<String> {
        let Some(host) = self.single(&WORKER_HOST, host) else {
            return self.command(&WORKER_COMMAND);
        };

        let (given, source) = self.texts(&WORKER_COMMAND);
        let wrap = |words: Vec<String>| {
            if words.is_empty() {
                return Ok(words);
            }
            let files = paths::absolute_text(&self.data_dir.join(SSH_DIR));
            let files = files.map_err(|error| error.to_string())?;
            let line: Vec<String> = words.iter().map(|word| remote_word(word)).collect();
            let shell = ["/bin/sh", "-c", SCRIPT, "worker_host"].map(String::from);
            Ok([&shell[..], &[files, host, line.join(" ")]].concat())
        };
        given_words(&given, &source)
            .and_then(wrap)
            .map_err(|rule| self.problem(&WORKER_COMMAND, &source, &given.join(" "), rule))
            .unwrap_or_default()
    }

    /// Refuses a `worker_host` without a command, because another worker would run beside the key
    /// while the operator believes otherwise.
    pub(super) fn check_worker_host(&mut self, worker: Option<&Worker>) {
        let text = self.last_value(&WORKER_HOST);
        if host(&text).is_ok() && matches!(worker, Some(Worker::Auto | Worker::Builtin(_))) {
            let violation = Violation::with_hint(
                "applies only to worker_command, which is not this node's worker",
                "Set worker_command, or remove worker_host to run the worker on this machine.",
            );
            self.problem(&WORKER_HOST, &self.source(&WORKER_HOST), &text, violation);
        }
    }
}

fn host(text: &str) -> Result<String, String> {
    // SSH would read a leading hyphen as an option.
    if text.split('@').any(|part| part.starts_with('-')) {
        return Err("must not begin with a hyphen".into());
    }

    let is_name = |name: &str, signs: &str| {
        !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || signs.contains(c))
    };
    let (user, address) = text.split_once('@').unwrap_or(("user", text));
    let (name, port) = match address.rsplit_once(':') {
        Some(parts) if !address.ends_with(']') => parts,
        _ => (address, "22"),
    };
    let is_host = match name.strip_circumfix('[', ']') {
        Some(ip) => ip.parse::<std::net::Ipv6Addr>().is_ok(),
        None => is_name(name, "._-"),
    };
    let is_port = port.parse::<std::num::NonZeroU16>().is_ok();
    if is_name(user, "._-") && is_host && is_port {
        Ok(text.into())
    } else {
        Err("must look like box.example.org or ubuntu@203.0.113.7:2222".into())
    }
}

/// Quotes a word for the host's shell. `~` expands where it does in a local command, but to the
/// home directory on that host.
fn remote_word(word: &str) -> String {
    let is_in_home = |text: &str| text == "~" || text.starts_with("~/");
    let start = match paths::command::assignment(word) {
        _ if is_in_home(word) => 0,
        Some((name, value)) if is_in_home(value) => name.len() + 1,
        _ if word.contains('~') => return format!("''{}", shell_word(word)),
        _ => return shell_word(word),
    };
    format!("{}\"$HOME\"{}", shell_word(&word[..start]), shell_word(&word[start + 1..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_a_plain_address_and_never_an_option() {
        for good in ["box", "me@box.example.org", "me@203.0.113.7:2222", "[::1]", "me@[::1]:22"] {
            assert_eq!(host(good).as_deref(), Ok(good));
        }
        for bad in ["", "-v", "me@-v", "-l@box", "a b", "box:0", "box:x", "@box", "::1", "$(id)"] {
            assert!(host(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn the_hosts_shell_expands_only_the_home_directory() {
        let words = ["~", "~/a b", "--w=~/m", "~root", "$HOME; `id`", "it's", "", "*"];
        let line = words.map(remote_word).join(" ");
        let mut shell = std::process::Command::new("/bin/sh");
        let output = shell.args(["-c", &format!("printf '%s|' {line}")]).env("HOME", "/h h");
        let printed = String::from_utf8(output.output().unwrap().stdout).unwrap();
        assert_eq!(printed, "/h h|/h h/a b|--w=/h h/m|~root|$HOME; `id`|it's||*|");
    }
}
