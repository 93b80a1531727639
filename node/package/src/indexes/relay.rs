//! Keeps the credentials of package indexes from a confined installer.
//!
//! An installer runs the package's build scripts, and fills `${NAME}` into its requirements, so the
//! package can read whatever the installer can. The installer therefore reaches such indexes through
//! `relay.py`, which runs outside the confinement. Allowing only wheels would not be enough, and would
//! break requirements that have none.

use std::collections::BTreeMap;
use std::io;
use std::process::Stdio;

use ganglion_worker::child_command;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::Child;

use crate::interpreter::Interpreter;

const RELAY: &str = include_str!("relay.py");

/// A running relay, which ends when this is dropped.
pub(crate) struct Relay {
    _process: Child,
    base: String,
    urls: Vec<String>,
}

impl Relay {
    /// Starts a relay for these indexes, with pip's `options` for reaching them.
    pub(super) async fn start(
        python: &Interpreter,
        urls: Vec<String>,
        options: &BTreeMap<String, String>,
    ) -> io::Result<Self> {
        let mut command = child_command(&python.executable);
        command.args(["-I", "-c", RELAY]).current_dir("/").kill_on_drop(true);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut process = command.spawn()?;

        // Unlike a command line, a pipe is private.
        let settings = format!("{}\n", serde_json::json!({ "urls": urls, "options": options }));
        let no_pipe = || io::Error::other("it has no pipe");
        process.stdin.as_mut().ok_or_else(no_pipe)?.write_all(settings.as_bytes()).await?;
        let mut lines = BufReader::new(process.stdout.take().ok_or_else(no_pipe)?).lines();
        let ended = || io::Error::other("it ended at once; check pip's `cert` and `client-cert`");
        let base = lines.next_line().await?.ok_or_else(ended)?;
        Ok(Self { _process: process, base, urls })
    }

    /// Replaces the location of an index by its address at the relay, if it has one.
    pub(super) fn redirect(&self, location: &mut String) {
        if let Some(number) = self.urls.iter().position(|url| url == location) {
            *location = format!("{}{number}/", self.base);
        }
    }
}
