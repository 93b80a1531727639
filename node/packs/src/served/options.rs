//! Connection settings for a model server.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use ganglion_base::files;
use ganglion_openai::{CHAT, Description, Server};
use ganglion_worker::protocol::Hello;
use tokio::time::{Duration, timeout};

use super::params::{Params, fraction};
use super::{MODEL_SERVER, Scoring, is_openai};
use crate::self_test::subject::first_request;

/// Timeout for the miner's startup request. It can be short, because servers refuse immediately.
const STARTUP_CHECK_TIMEOUT: Duration = Duration::from_secs(15);

/// Concurrency assumed for a server that does not report its slots. Such servers queue excess
/// requests.
const DEFAULT_CAPACITY: u32 = ganglion_worker::protocol::CONCURRENCY_MAX;

/// Connection settings for a model server.
///
/// ```
/// use ganglion_packs::ServerOptions;
///
/// let options = ServerOptions { url: "http://127.0.0.1:8080".into(), ..Default::default() };
/// let command = options.command(std::path::Path::new("ganglion"), "chat-fidelity", &[]);
/// assert_eq!(command[..3], ["ganglion", "worker", "--url=http://127.0.0.1:8080"]);
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerOptions {
    /// The server's URL.
    pub url: String,
    /// The file whose first line is the server's API key.
    pub key_file: Option<PathBuf>,
    /// The name of the model on the server.
    pub model: Option<String>,
    /// Number of requests that the server processes concurrently.
    pub concurrency: Option<u32>,
}

impl ServerOptions {
    /// Creates a client for the server.
    ///
    /// # Errors
    /// Fails if the URL is invalid, or the key file is unreadable or empty.
    pub fn open(&self) -> Result<Server, String> {
        let key = self.key_file.as_deref().map(files::read_secret).transpose();
        match (key.map_err(|error| error.to_string())?.as_deref(), &self.key_file) {
            (Some(""), Some(file)) => Err(format!("the API key file {} is empty", file.display())),
            (key, _) => Server::new(&self.url, key),
        }
    }

    /// Returns the server's concurrency from the settings, or else as the server reports it.
    #[must_use]
    pub fn known_capacity(&self, described: &Description) -> Option<u32> {
        let slots = described.slots.and_then(|slots| u32::try_from(slots).ok());
        self.concurrency.or(slots).map(|slots| slots.clamp(1, DEFAULT_CAPACITY))
    }

    /// Returns the concurrency available to users' calls. A quarter of the server's slots (at least
    /// 1, at most 16) is reserved for rounds.
    #[must_use]
    pub fn user_capacity(&self, described: &Description) -> usize {
        let all = self.known_capacity(described).unwrap_or(DEFAULT_CAPACITY);
        (all - (all / 4).clamp(1, 16)).max(1) as usize
    }

    /// Returns the reference for the track of `hello`. This server stands in only for the first
    /// track: its model would reject the honest miners of another.
    pub(super) fn reference(&self, references: &[String], hello: &Hello) -> Result<Self, String> {
        let Some(track) = &hello.track else { return Ok(self.clone()) };
        let own =
            references.iter().rev().find_map(|entry| entry.strip_prefix(track)?.strip_prefix('='));
        match own {
            Some(url) => Ok(Self { url: url.into(), model: None, ..self.clone() }),
            None if hello.is_first => Ok(self.clone()),
            None => Err(format!(
                "the track {track} has no reference model: add \"{track}=URL\" to worker_references"
            )),
        }
    }

    /// Sends a test request at startup, if the server might refuse the subnet's sampling options or
    /// the model name. It has no user data, so the operator can be shown the server's error.
    pub(super) async fn check_at_startup(
        &self,
        model: (&Server, &str),
        hello: &Hello,
        scorer: &str,
    ) -> Result<(), String> {
        let is_pinned = Scoring::named(scorer) == Some(Scoring::ChatFidelity);
        if !is_openai(&hello.task) || (!is_pinned && self.model.is_none()) {
            return Ok(());
        }
        let min_p = Params::parse(hello.params.as_ref()).unwrap_or_default().min_p;
        let asking = first_request(model, hello.task == CHAT, is_pinned.then(|| fraction(min_p)));
        let Ok(Err(refusal)) = timeout(STARTUP_CHECK_TIMEOUT, asking).await else { return Ok(()) };
        let line = format!("{}: {}. {}", self.url, refusal.message, refusal.remedy);
        if refusal.is_permanent {
            return Err(line.trim_end_matches('.').into());
        }
        let _ = writeln!(std::io::stderr(), "{line}");
        Ok(())
    }

    /// Returns the command line of a worker that mines with this server, or runs `scorer` with it
    /// as the reference. Each of `references`, `TRACK=URL`, replaces it for one track.
    #[must_use]
    pub fn command(&self, ganglion: &Path, scorer: &str, references: &[String]) -> Vec<String> {
        let flags = [
            ("url", Some(self.url.clone())),
            ("api-key-file", self.key_file.as_ref().map(|path| path.display().to_string())),
            ("model", self.model.clone()),
            ("concurrency", self.concurrency.map(|count| count.to_string())),
            ("scorer", Some(scorer.to_owned())),
        ];
        let flags =
            flags.into_iter().filter_map(|(flag, value)| Some(format!("--{flag}={}", value?)));
        // Logs identify a worker by its last argument.
        [ganglion.display().to_string(), "worker".into()]
            .into_iter()
            .chain(references.iter().map(|entry| format!("--reference={entry}")))
            .chain(flags)
            .chain([MODEL_SERVER.into()])
            .collect()
    }
}
