//! The control socket, through which other terminals send commands to a running testnet.
//!
//! Each Unix socket connection carries one command: one JSON request line, answered by any number
//! of progress lines and one final line. Access is limited by the permissions of the testnet's
//! private directory.

use std::io;
use std::time::Duration;

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_base::files;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{UnixListener, UnixStream};

use super::layout::Layout;

/// Maximum size of a response in bytes. The status of 100 nodes is far smaller.
const LINE_BYTES_MAX: u64 = 32 << 20;
/// Timeout for a client to send its request after connecting.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// A command sent to a running testnet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub enum Order {
    /// Return the testnet's current status.
    Status,
    /// Stop a node.
    Stop {
        /// The node's name.
        name: String,
        /// Kill the node immediately, to simulate a crash.
        kill: bool,
    },
    /// Start a stopped node again.
    Start {
        /// The node's name.
        name: String,
    },
    /// Add a miner that runs a custom worker program.
    AddMiner {
        /// The program and its arguments.
        command: Vec<String>,
        /// The miner's name. Defaults to an unused name.
        name: Option<String>,
        /// The miner's track.
        track: Option<String>,
    },
    /// Shut down the testnet.
    Down,
}

/// One line of the response.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Line {
    /// A human-readable progress message. More lines follow.
    Note(String),
    /// The command succeeded with this result.
    Done(Value),
    /// The command failed.
    Failed {
        /// The error message.
        sentence: String,
        /// A hint on how to fix the error.
        cure: Option<String>,
        /// Whether the error was caused by the caller's input.
        input: bool,
    },
}

/// An error from a control command.
#[derive(Debug, thiserror::Error)]
pub enum ControlError {
    /// No testnet is running in the directory.
    #[error("no testnet is running in {dir}")]
    NotRunning {
        /// The testnet's directory.
        dir: String,
    },
    /// The testnet rejected the command or failed to execute it.
    #[error("{sentence}")]
    Refused {
        /// The error message.
        sentence: String,
        /// A hint on how to fix the error.
        cure: Option<String>,
        /// Whether the error was caused by the caller's input.
        input: bool,
    },
    /// The connection was lost, or the testnet runs an incompatible version.
    #[error("the testnet in {dir} did not respond: {reason}")]
    Broken {
        /// The testnet's directory.
        dir: String,
        /// The underlying error.
        reason: String,
    },
}

impl Diagnose for ControlError {
    fn code(&self) -> Code {
        match self {
            Self::NotRunning { .. } => Code::TESTNET_NOT_RUNNING,
            Self::Refused { .. } => Code::TESTNET_REFUSED,
            Self::Broken { .. } => Code::TESTNET_BROKEN,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::Refused { input: true, .. } => Fault::Input,
            Self::NotRunning { .. } | Self::Refused { .. } => Fault::Check,
            Self::Broken { .. } => Fault::Environment,
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::Refused { cure: Some(hint), .. } => hint.clone(),
            _ => self.code().hint().into(),
        }
    }
}

/// Sends a command and waits for its result. Calls `note` for each progress message.
pub async fn give(
    layout: &Layout,
    order: &Order,
    mut note: impl FnMut(&str),
) -> Result<Value, ControlError> {
    let dir = layout.dir().display().to_string();
    let Ok(stream) = UnixStream::connect(layout.socket()).await else {
        return Err(ControlError::NotRunning { dir });
    };
    let broken = |reason: String| ControlError::Broken { dir: dir.clone(), reason };
    let (read, mut write) = stream.into_split();
    let text = serde_json::to_string(order).expect("the type serialises to JSON") + "\n";
    write.write_all(text.as_bytes()).await.map_err(|error| broken(error.to_string()))?;
    let mut lines = BufReader::new(read.take(LINE_BYTES_MAX)).lines();
    loop {
        let line = lines.next_line().await.map_err(|error| broken(error.to_string()))?;
        let line = line.ok_or_else(|| broken("it exited before the command completed".into()))?;
        match serde_json::from_str(&line).map_err(|error| broken(error.to_string()))? {
            Line::Note(text) => note(&text),
            Line::Done(value) => return Ok(value),
            Line::Failed { sentence, cure: hint, input } => {
                return Err(ControlError::Refused { sentence, cure: hint, input });
            }
        }
    }
}

/// Binds the control socket. The caller must hold the directory's lock, because an existing socket
/// is assumed to be left over from a killed testnet and is removed.
///
/// # Errors
/// If the socket cannot be created.
pub fn listen(layout: &Layout) -> io::Result<UnixListener> {
    let path = layout.socket();
    if let Some(parent) = path.parent() {
        files::create_private_dir(parent).map_err(io::Error::other)?;
    }
    match std::fs::remove_file(&path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => UnixListener::bind(path),
    }
}

/// The server's end of a connection to a control client.
#[derive(Debug)]
pub struct Orderer {
    stream: UnixStream,
}

impl Orderer {
    /// Reads the command from a new connection.
    ///
    /// # Errors
    /// If the client times out or sends an invalid command.
    pub async fn meet(mut stream: UnixStream) -> io::Result<(Self, Order)> {
        let mut line = String::new();
        let read =
            async { BufReader::new((&mut stream).take(64 << 10)).read_line(&mut line).await };
        tokio::time::timeout(REQUEST_TIMEOUT, read).await??;
        Ok((Self { stream }, serde_json::from_str(&line)?))
    }

    /// Sends one response line. Write errors are ignored, so a command completes even if its client
    /// disconnects.
    pub async fn send_line(&mut self, line: &Line) {
        let text = serde_json::to_string(line).expect("the type serialises to JSON") + "\n";
        let _ = self.stream.write_all(text.as_bytes()).await;
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[tokio::test]
    async fn command_returns_progress_and_then_a_result() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path()).unwrap();
        let order = Order::Stop { name: "v1".into(), kill: true };
        let refused = give(&layout, &order, |_| {}).await.unwrap_err();
        assert_matches!(refused, ControlError::NotRunning { .. }, "{refused}");

        let listener = listen(&layout).unwrap();
        let expected = order.clone();
        let server = tokio::spawn(async move {
            for end in [
                Line::Done(1.into()),
                Line::Failed { sentence: "no".into(), cure: None, input: true },
            ] {
                let (stream, _) = listener.accept().await.unwrap();
                let (mut client, order) = Orderer::meet(stream).await.unwrap();
                assert_eq!(order, expected);
                client.send_line(&Line::Note("on my way".into())).await;
                client.send_line(&end).await;
            }
        });
        let mut notes = Vec::new();
        let done = give(&layout, &order, |note| notes.push(note.to_owned())).await.unwrap();
        assert_eq!((done, notes), (Value::from(1), vec!["on my way".to_owned()]));
        let refused = give(&layout, &order, |_| {}).await.unwrap_err();
        assert_eq!((refused.to_string(), refused.fault()), ("no".to_owned(), Fault::Input));
        server.await.unwrap();
        // A stale socket file without a listener also counts as not running.
        assert!(matches!(
            give(&layout, &order, |_| {}).await,
            Err(ControlError::NotRunning { .. })
        ));
        listen(&layout).unwrap();
    }
}
