//! Runs a node's `ganglion subtensor`, and reads its log.

use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::process::{ExitStatus, Stdio};

use ganglion_api::ApiToken;
use ganglion_base::diagnostics::SUBTENSOR_WARNING_PREFIX;
use tokio::process::Child;

use crate::fleet::Fleet;
use crate::process;

const READ_BYTES_MAX: u64 = 1 << 20;

/// A running subtensor endpoint. It exits when this is dropped or its standard input closes.
#[derive(Debug)]
pub(super) struct Endpoint {
    child: Child,
    log: File,
    pub(super) is_ready: bool,
}

impl Endpoint {
    pub(super) fn start(
        fleet: &Fleet,
        node: &str,
        api: &str,
        options: &[String],
    ) -> io::Result<Self> {
        let layout = &fleet.layout;
        let output = process::append_to(&layout.endpoint_log(node))?;
        let mut log = File::open(layout.endpoint_log(node))?;
        log.seek(io::SeekFrom::End(0))?;
        let mut command = process::command(&fleet.ganglion, layout);
        command.args(["subtensor", "--loopback", "--until-stdin-closes", "--json", "--api", api]);
        command.arg(format!("--hotkey={node}")).args(options);
        command.arg("--api-token-file").arg(ApiToken::path(&layout.node(node)));
        command.arg("--aliases").arg(layout.aliases());
        command.stdin(Stdio::piped()).stdout(output.try_clone()?).stderr(output);
        let child = command.process_group(0).kill_on_drop(true).spawn()?;
        Ok(Self { child, log, is_ready: false })
    }

    pub(super) fn ended(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }

    /// Reads the new lines of the log, and returns the warnings among them.
    pub(super) fn read(&mut self) -> io::Result<Vec<String>> {
        let start = self.log.stream_position()?;
        let mut bytes = Vec::new();
        if (&self.log).take(READ_BYTES_MAX).read_to_end(&mut bytes)? < READ_BYTES_MAX as usize
            || bytes.contains(&b'\n')
        {
            bytes.truncate(bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1));
        }
        self.log.seek(io::SeekFrom::Start(start + bytes.len() as u64))?;
        let text = String::from_utf8_lossy(&bytes);
        let has_url = |line| {
            serde_json::from_str::<serde_json::Value>(line)
                .is_ok_and(|json| json["url"].is_string())
        };
        self.is_ready = self.is_ready || text.lines().any(has_url);
        Ok(text
            .lines()
            .filter_map(|line| line.strip_prefix(SUBTENSOR_WARNING_PREFIX))
            .map(Into::into)
            .collect())
    }
}
