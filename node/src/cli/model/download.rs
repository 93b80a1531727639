//! Downloads a file with a known digest. The file gets its final name only after verification.

use std::fs::{self, File};
use std::io::{self, Read, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, sync_channel};
use std::time::{Duration, Instant};

use sha2::{Digest as _, Sha256};
use ureq::tls::{RootCerts, TlsConfig};

use crate::cli::common::progress::ProgressLine;
use crate::cli::exit::Failure;
use crate::diagnostics::Code;
use crate::files::FileError;
use crate::units::{show_bytes, show_ms};

const HUB: &str = "https://huggingface.co/";
/// Timeout for connecting, for the response headers, and between chunks of the body.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum consecutive attempts without progress.
const ATTEMPTS_MAX: u32 = 3;
const CHUNK_BYTES: usize = 256 << 10;
/// Disk space to leave free for other programs, such as the node.
const RESERVE_BYTES: u64 = 256 << 20;
const SHOW_EVERY: Duration = Duration::from_millis(200);
/// File extension of a restarted download, which is written next to the earlier partial file.
const RESTARTED: &str = "restarted";

/// The failure of one download attempt.
enum AttemptError {
    /// A transient error, worth retrying.
    Network(String),
    Fatal(Failure),
}

struct Download<'a> {
    url: &'a str,
    /// The incomplete file.
    path: PathBuf,
    file: File,
    downloaded: u64,
    /// The bytes of `file` that an earlier run left.
    inherited: u64,
    /// The earlier run's partial file after a restart, kept open to hold its lock.
    earlier: Option<File>,
    line: ProgressLine,
}

fn file_error(path: &Path) -> impl Fn(io::Error) -> Failure {
    |source| FileError::Io { verb: "use", path: path.into(), source }.into()
}

fn open(path: &Path) -> Result<File, Failure> {
    File::options().read(true).append(true).create(true).open(path).map_err(file_error(path))
}

fn failed(why: &str) -> Failure {
    Failure::environment(Code::MODEL_DOWNLOAD, format!("cannot download the model: {why}"))
}

fn digest_of(mut file: &File) -> io::Result<String> {
    let (mut hasher, mut line) = (Sha256::new(), ProgressLine::new());
    line.show(&format!("checking the digest of {}", show_bytes(file.metadata()?.len())));
    file.rewind()?;
    io::copy(&mut io::BufReader::with_capacity(CHUNK_BYTES, file), &mut hasher)?;
    Ok(hex::encode(hasher.finalize()))
}

/// Downloads and verifies `target`, unless it exists with this digest. Returns whether it was
/// downloaded.
pub(super) fn fetch(url: &str, digest: &str, target: &Path) -> Result<bool, Failure> {
    if target.exists() {
        if File::open(target).and_then(|file| digest_of(&file)).map_err(file_error(target))?
            == digest
        {
            return Ok(false);
        }
        let message =
            format!("{} exists, but is not the file that the subnet pins", target.display());
        return Err(Failure::check(Code::MODEL_DIGEST, message)
            .with_hint("Remove it, or choose another directory with --dir."));
    }
    let path = target.with_extension(format!("{digest:.12}.partial"));
    let file = open(&path)?;
    if matches!(file.try_lock(), Err(fs::TryLockError::WouldBlock)) {
        return Err(failed("another command is downloading it").with_hint("Wait for that command."));
    }
    let downloaded = file.metadata().map_err(file_error(&path))?.len();
    let mut download = Download {
        url,
        path: path.clone(),
        file,
        downloaded,
        inherited: downloaded,
        earlier: None,
        line: ProgressLine::new(),
    };
    let result = download.download_and_verify(digest);
    if result.is_err() && (download.downloaded == 0 || download.earlier.is_some()) {
        // The next run does not resume this file.
        let _ = fs::remove_file(&download.path);
    }
    result?;
    download
        .file
        .sync_all()
        .and_then(|()| fs::rename(&download.path, target))
        .map_err(file_error(target))?;
    for leftover in [path.with_extension(RESTARTED), path] {
        let _ = fs::remove_file(leftover);
    }
    Ok(true)
}

impl Download<'_> {
    fn download_and_verify(&mut self, digest: &str) -> Result<(), Failure> {
        loop {
            self.complete()?;
            self.line.clear();
            let found = digest_of(&self.file).map_err(file_error(&self.path))?;
            if found == digest {
                return Ok(());
            }
            let is_resumed = self.inherited > 0;
            self.restart()?;
            // Retry a resumed download from the start, because the earlier part may have been
            // corrupt.
            if !is_resumed {
                let message = format!(
                    "the download has the SHA-256 {found}, but the subnet pins {digest}; it was deleted"
                );
                return Err(Failure::check(Code::MODEL_DIGEST, message));
            }
        }
    }

    /// Restarts from the first byte. An earlier run's partial file is kept, in case the current URL
    /// is wrong.
    fn restart(&mut self) -> Result<(), Failure> {
        if self.inherited > 0 {
            self.line.clear();
            crate::cli::output::note(
                "Cannot continue the earlier download from this URL; starting again.",
            );
            self.file.set_len(self.inherited).map_err(file_error(&self.path))?;
            let path = self.path.with_extension(RESTARTED);
            self.earlier = Some(std::mem::replace(&mut self.file, open(&path)?));
            (self.path, self.inherited) = (path, 0);
        }
        self.discard()
    }

    fn discard(&mut self) -> Result<(), Failure> {
        self.downloaded = 0;
        self.file.set_len(0).map_err(file_error(&self.path))
    }

    fn complete(&mut self) -> Result<(), Failure> {
        let (mut furthest, mut attempts) = (self.downloaded, 0);
        loop {
            let why = match self.attempt() {
                Ok(()) => return Ok(()),
                Err(AttemptError::Fatal(failure)) => return Err(failure),
                Err(AttemptError::Network(why)) => why,
            };
            attempts = if self.downloaded > furthest { 0 } else { attempts + 1 };
            furthest = furthest.max(self.downloaded);
            if attempts == ATTEMPTS_MAX {
                return Err(failed(&why));
            }
            std::thread::park_timeout(Duration::from_millis(500) * attempts);
        }
    }

    fn attempt(&mut self) -> Result<(), AttemptError> {
        let response = request(self.url, self.downloaded)
            .map_err(|error| AttemptError::Network(error.to_string()))?;
        let answer = format!("the server answered {}", response.status());
        match response.status().as_u16() {
            200 | 206 if response.body().mime_type() == Some("text/html") => {
                let failure = failed("the server sent a web page");
                return Err(AttemptError::Fatal(
                    failure.with_hint("Give the file's own address with --url."),
                ));
            }
            206 => {}
            // This server cannot resume.
            200 => self.restart().map_err(AttemptError::Fatal)?,
            416 if self.downloaded > 0 => return Ok(()),
            429 | 500.. => return Err(AttemptError::Network(answer)),
            _ => return Err(AttemptError::Fatal(failed(&answer))),
        }
        let (start, remaining) = (self.downloaded, response.body().content_length());
        self.require_space(remaining.unwrap_or(0)).map_err(AttemptError::Fatal)?;
        let chunks = read_ahead(response.into_body().into_reader());
        let (began, mut shown) = (Instant::now(), Instant::now());
        loop {
            let chunk = chunks
                .recv_timeout(IDLE_TIMEOUT)
                .unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()));
            let chunk = chunk.map_err(|error| AttemptError::Network(error.to_string()))?;
            if chunk.is_empty() {
                return Ok(());
            }
            self.append(&chunk).map_err(AttemptError::Fatal)?;
            if shown.elapsed() >= SHOW_EVERY {
                shown = Instant::now();
                self.line.show(&progress((start, self.downloaded), remaining, began.elapsed()));
            }
        }
    }

    /// Appends a chunk. Truncates the file if the write fails or the disk is nearly full.
    fn append(&mut self, chunk: &[u8]) -> Result<(), Failure> {
        self.downloaded += chunk.len() as u64;
        let written = self
            .require_space(chunk.len() as u64)
            .and_then(|()| self.file.write_all(chunk).map_err(file_error(&self.path)));
        written.or_else(|failure| self.discard().and(Err(failure)))
    }

    fn require_space(&self, bytes: u64) -> Result<(), Failure> {
        let free = fs4::available_space(&self.path).unwrap_or(u64::MAX);
        if free >= bytes.saturating_add(RESERVE_BYTES) {
            return Ok(());
        }
        let [free, bytes, reserve] = [free, bytes, RESERVE_BYTES].map(show_bytes);
        let message = format!(
            "the model does not fit: the disk has {free} free, but needs {bytes} and {reserve} to spare"
        );
        Err(Failure::environment(Code::DISK_FULL, message)
            .with_hint("Free some space, or choose another disk with --dir."))
    }
}

/// Requests `url` from byte offset `from`. `HF_TOKEN` is sent only to Hugging Face, and not
/// forwarded on redirects.
fn request(url: &str, from: u64) -> Result<ureq::http::Response<ureq::Body>, ureq::Error> {
    let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
    let on_hub = url.strip_prefix(HUB).map(|path| {
        let hub = variable("HF_ENDPOINT").unwrap_or_else(|| HUB.into());
        // A URL copied from a browser points to the file's web page (`/blob/`), not its content.
        format!("{}/{}", hub.trim_end_matches('/'), path.replacen("/blob/", "/resolve/", 1))
    });
    let agent: ureq::Agent = ureq::Agent::config_builder()
        .tls_config(TlsConfig::builder().root_certs(RootCerts::PlatformVerifier).build())
        .timeout_connect(Some(IDLE_TIMEOUT))
        .http_status_as_error(false)
        .build()
        .into();
    let mut request = agent.get(on_hub.as_deref().unwrap_or(url));
    if let Some(token) = on_hub.and(variable("HF_TOKEN")) {
        request = request.header("authorization", format!("Bearer {}", token.trim()));
    }
    if from > 0 {
        request = request.header("range", format!("bytes={from}-"));
    }
    let (sender, response) = sync_channel(1);
    std::thread::spawn(move || sender.send(request.call()).is_ok());
    response
        .recv_timeout(IDLE_TIMEOUT)
        .unwrap_or(Err(ureq::Error::Timeout(ureq::Timeout::RecvResponse)))
}

/// Reads the body on a thread to allow a timeout per chunk, because ureq's timeouts cover the whole
/// body. An empty chunk marks the end.
fn read_ahead(mut body: impl Read + Send + 'static) -> Receiver<io::Result<Vec<u8>>> {
    let (sender, chunks) = sync_channel(4);
    std::thread::spawn(move || {
        let mut buffer = vec![0; CHUNK_BYTES];
        while sender.send(body.read(&mut buffer).map(|count| buffer[..count].to_vec())).is_ok() {}
    });
    chunks
}

fn progress((start, downloaded): (u64, u64), remaining: Option<u64>, time: Duration) -> String {
    let rate = ((downloaded - start) * 1_000
        / u64::try_from(time.as_millis()).unwrap_or(u64::MAX).max(1))
    .max(1);
    let (done, speed) = (show_bytes(downloaded), show_bytes(rate));
    let Some(all) = remaining.map(|remaining| start.saturating_add(remaining).max(downloaded))
    else {
        return format!("{done}, {speed}/s");
    };
    let bar = "#".repeat(usize::try_from(downloaded * 20 / all).unwrap_or(0));
    let left = show_ms((all - downloaded).div_ceil(rate).saturating_mul(1_000));
    format!("[{bar:20}] {done} of {}, {speed}/s, {left} left", show_bytes(all))
}
