//! Helpers that run nodes as child processes.

use std::fs::OpenOptions;
use std::io::{Read as _, Write as _};
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use ganglion::keys::{KeyFile, KeyPair, Password};
use ganglion_base::pause;
use ganglion_p2p as p2p;
use ganglion_testnet::Launched;
use ganglion_testnet::ports::Ports;
use ganglion_watchdog::WATCHDOG;
use serde_json::Value;

use crate::support::run::Ganglion;

/// A running node. Dropping it closes its standard input, which stops it.
pub(crate) struct Node {
    process: Mutex<Launched>,
    pub(crate) api: String,
    log: PathBuf,
}

impl Drop for Node {
    fn drop(&mut self) {
        let process = self.process.get_mut().unwrap();
        process.close_input();
        let has_stopped = process.wait(WATCHDOG).is_some();
        assert!(has_stopped || std::thread::panicking(), "the node does not stop: {}", self.log());
    }
}

pub(crate) fn free_port() -> u16 {
    Ports::default().take().unwrap()
}

impl Node {
    pub(crate) fn init(
        home: &Ganglion,
        hotkey: &str,
        name: &str,
        more: &[&str],
    ) -> (String, String) {
        let listen = format!("/ip4/127.0.0.1/tcp/{}", free_port());
        let api = format!("127.0.0.1:{}", free_port());
        let args = ["init", "--manifest", "s.toml", "--hotkey", hotkey, "--node", name];
        let addresses = ["--listen", listen.as_str(), "--api", api.as_str()];
        home.ok(&[&args[..], &addresses[..], more].concat());
        (listen, api)
    }

    pub(crate) fn run(home: &Ganglion, name: &str, api: &str, more: &[&str]) -> Self {
        let log = home.path(&format!("{name}.log"));
        let stderr = OpenOptions::new().create(true).append(true).open(&log).unwrap();
        Self::run_logging(home, name, api, more, stderr.into())
    }

    /// Starts a node with its log sent to `stderr`.
    pub(crate) fn run_logging(
        home: &Ganglion,
        name: &str,
        api: &str,
        more: &[&str],
        stderr: Stdio,
    ) -> Self {
        let mut run = home.command(&[&["run", "--node", name], more].concat());
        let process = Launched::node(run.stdout(Stdio::null()).stderr(stderr)).unwrap().into();
        Self { process, api: api.to_owned(), log: home.path(&format!("{name}.log")) }
    }

    /// Returns the JSON body of a GET request, if the status is 200.
    pub(crate) fn get(&self, path: &str) -> Option<Value> {
        self.page(path).filter(|(status, _)| *status == 200).map(|(_, page)| page)
    }

    /// Returns the status and JSON body of a GET request.
    pub(crate) fn page(&self, path: &str) -> Option<(u16, Value)> {
        let (status, body) = self.answer(path)?;
        Some((status, serde_json::from_str(&body).ok()?))
    }

    /// Returns the text body of a GET request, if the status is 200.
    pub(crate) fn text(&self, path: &str) -> Option<String> {
        self.answer(path).filter(|(status, _)| *status == 200).map(|(_, body)| body)
    }

    /// Returns the status and text body of a GET request.
    pub(crate) fn answer(&self, path: &str) -> Option<(u16, String)> {
        let mut stream = std::net::TcpStream::connect(&self.api).ok()?;
        stream.set_read_timeout(Some(WATCHDOG)).ok()?;
        let request = format!("GET {path} HTTP/1.0\r\nHost: {}\r\n\r\n", self.api);
        stream.write_all(request.as_bytes()).ok()?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer).ok()?;
        let (head, body) = answer.split_once("\r\n\r\n")?;
        let status = head.split_whitespace().nth(1)?.parse().ok()?;
        Some((status, body.to_owned()))
    }

    pub(crate) fn epoch(&self) -> Option<u64> {
        self.get("/v1/status")?["epoch"].as_u64()
    }

    /// Waits until the node has certified `epoch`.
    pub(crate) fn until_epoch(&self, epoch: u64) {
        let mut now = self.epoch();
        while now.is_none_or(|now| now < epoch) {
            self.until(&format!("epoch {epoch}, after {now:?},"), |node| node.epoch() > now);
            now = self.epoch();
        }
    }

    pub(crate) fn cut(&self, epoch: u64) -> Option<String> {
        let shown = self.get(&format!("/v1/epochs/{epoch}/cut"))?;
        Some(shown["cut"].as_str()?.to_owned())
    }

    /// Returns the last epoch whose anchor is final.
    pub(crate) fn anchored(&self) -> u64 {
        self.get("/v1/anchors").and_then(|board| board["done"].as_u64()).unwrap_or(0)
    }

    /// Returns the process id.
    pub(crate) fn id(&self) -> u32 {
        self.process.lock().unwrap().id()
    }

    /// Returns the node's log so far.
    pub(crate) fn log(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }

    /// Returns the reasons from `/readyz` as JSON, or an empty string if the node does not respond.
    pub(crate) fn reasons(&self) -> String {
        let page = self.page("/readyz").map(|(_, page)| page);
        page.map_or_default(|page| page["reasons"].to_string())
    }

    /// Waits until the log contains `text`. A log line may appear after its event is visible in the
    /// API.
    pub(crate) fn until_logged(&self, text: &str) {
        self.until(text, |node| node.log().contains(text));
    }

    /// Polls the condition. Panics with the node's log if the node exits first, or on timeout.
    pub(crate) fn until(&self, what: &str, holds: impl Fn(&Self) -> bool) {
        let end = Instant::now() + WATCHDOG;
        loop {
            // The exit is read first, because the condition may be about the last line of the log.
            let exit = self.process.lock().unwrap().ended();
            if holds(self) {
                return;
            }
            assert_eq!(exit, None, "the node exited before {what}; its log: {}", self.log());
            assert!(Instant::now() < end, "timed out waiting for {what}; its log: {}", self.log());
            pause(Duration::from_millis(50));
        }
    }
}

/// Makes the keys `v`, `m` and `c`, and `s.toml`: a subnet of one validator and one miner that
/// begins in a second.
pub(crate) fn subnet_of_two(home: &Ganglion, epoch_length: &str) {
    subnet_of_two_with(home, &["--epoch-length", epoch_length]);
}

/// Like [`subnet_of_two`], with flags for `subnet new`.
pub(crate) fn subnet_of_two_with(home: &Ganglion, flags: &[&str]) {
    for (role, name) in [("hotkey", "v"), ("hotkey", "m"), ("coldkey", "c")] {
        home.ok(&["keys", "new", "--role", role, "--name", name, "--no-password"]);
    }
    let entry = |role: &str, hotkey: &str, more: &[&str]| {
        let args = ["subnet", "entry", "--role", role, "--hotkey", hotkey, "--coldkey", "c"];
        home.file(&format!("{hotkey}.toml"), &home.ok(&[&args[..], more].concat()), 0o600)
    };
    let validator = entry("validator", "v", &["--stake", "100"]);
    let miner = entry("miner", "m", &[]);
    let args = ["subnet", "new", "--name", "s", "--genesis-in", "1s", "--no-preset"];
    let participants = ["--participants", validator.as_str(), "--participants", miner.as_str()];
    home.ok(&[&args[..], flags, &participants].concat());
}

/// Loads an unencrypted hotkey by name.
pub(crate) fn pair(home: &Ganglion, hotkey: &str) -> KeyPair {
    let path = home.path(&format!("home/keys/hotkeys/{hotkey}.json"));
    KeyFile::read(&path).unwrap().open(&path, &Password::none()).unwrap()
}

/// Returns the libp2p id of a key's node.
pub(crate) fn peer_of(home: &Ganglion, hotkey: &str) -> String {
    p2p::peer_id(&pair(home, hotkey).hotkey()).unwrap()
}

/// Adds lines to the settings of the node `v`.
pub(crate) fn add_settings(home: &Ganglion, text: &str) {
    let path = home.path("home/nodes/v/node.toml");
    let before = std::fs::read_to_string(&path).unwrap();
    std::fs::write(&path, format!("{before}\n{text}")).unwrap();
}
