//! Downloads a file with a known digest. The file gets its final name only after verification.

mod http;

use std::fs::{self, File};
use std::io::{self, Read, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use digest_io::IoWrapper;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;
use ganglion_base::pause;
use ganglion_base::units::{now_ms, show_bytes, show_ms};
use ganglion_package::Progress;
use reqwest::blocking::{Client, Response};
use sha2::{Digest as _, Sha256};

/// Maximum consecutive attempts without progress.
const ATTEMPTS_MAX: u32 = 3;
/// Pause after an attempt without progress, multiplied by the number of such attempts.
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// Maximum consecutive waits for a rate limit. Together they outlast Hugging Face's window of 300 s.
const WAITS_MAX: u32 = 10;
const WAIT_SECONDS_MAX: u64 = 600;
const RANGE_BYTES_MAX: u64 = 4 << 30;
const RANGE_BYTES_MIN: u64 = 64 << 10;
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
    /// The server may accept another kind of range.
    Range(String),
    /// The server's answer, and the seconds for which it asks to wait.
    RateLimit(String, Option<u64>),
    Fatal(Failure),
}

/// The kind of range that is requested.
#[derive(Clone, Copy, PartialEq)]
enum Ranges {
    /// The rest of the file.
    Open,
    /// At most this many bytes, for hosts that limit the size of a response.
    Bounded(u64),
    Unsupported,
}

impl Ranges {
    /// Returns the kind to try after the server refuses this one.
    const fn fallback(self) -> Option<Self> {
        match self {
            Self::Open => Some(Self::Bounded(RANGE_BYTES_MAX)),
            Self::Bounded(bytes) if bytes > RANGE_BYTES_MIN => Some(Self::Bounded(bytes / 16)),
            Self::Bounded(_) => Some(Self::Unsupported),
            Self::Unsupported => None,
        }
    }
}

struct Download<'a> {
    client: Client,
    url: &'a str,
    /// The incomplete file.
    path: PathBuf,
    file: File,
    downloaded: u64,
    /// The bytes of `file` that an earlier run left.
    inherited: u64,
    /// The earlier run's partial file after a restart, kept open to hold its lock.
    earlier: Option<File>,
    ranges: Ranges,
    /// The size of the complete file, once the server has stated it.
    size: Option<u64>,
    /// A sentence about the last response that would explain a wrong digest, or nothing.
    suspicion: &'static str,
    line: &'a mut dyn Progress,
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

fn digest_of(mut file: &File, line: &mut dyn Progress) -> io::Result<String> {
    let mut hasher = IoWrapper(Sha256::new());
    line.note(&format!("checking the digest of {}", show_bytes(file.metadata()?.len())));
    file.rewind()?;
    io::copy(&mut io::BufReader::with_capacity(CHUNK_BYTES, file), &mut hasher)?;
    Ok(hex::encode(hasher.0.finalize()))
}

/// Downloads and verifies `target`, unless it exists with this digest. Returns whether it was
/// downloaded.
pub(crate) fn fetch(
    url: &str,
    digest: &str,
    target: &Path,
    line: &mut dyn Progress,
) -> Result<bool, Failure> {
    if target.exists() {
        let found = File::open(target).and_then(|file| digest_of(&file, line));
        if found.map_err(file_error(target))? == digest {
            return Ok(false);
        }
        let message =
            format!("{} exists, but is not the file that the subnet pins", target.display());
        return Err(Failure::check(Code::MODEL_DIGEST, message)
            .with_hint("Remove it, or choose another directory with --dir."));
    }

    let client = http::client().map_err(|error| failed(&error.to_string()))?;
    let path = target.with_extension(format!("{digest:.12}.partial"));
    let file = open(&path)?;
    if matches!(file.try_lock(), Err(fs::TryLockError::WouldBlock)) {
        return Err(failed("another command is downloading it").with_hint("Wait for that command."));
    }
    let downloaded = file.metadata().map_err(file_error(&path))?.len();
    let mut download = Download {
        client,
        url,
        path: path.clone(),
        file,
        downloaded,
        inherited: downloaded,
        earlier: None,
        ranges: Ranges::Open,
        size: None,
        suspicion: "",
        line,
    };

    let result = download.download_and_verify(digest);
    if result.is_err() && (download.downloaded == 0 || download.earlier.is_some()) {
        // The next run does not resume this file.
        let _ = fs::remove_file(&download.path);
    }
    result?;

    download.file.sync_all().map_err(file_error(target))?;
    fs::rename(&download.path, target).map_err(file_error(target))?;
    for leftover in [path.with_extension(RESTARTED), path] {
        let _ = fs::remove_file(leftover);
    }
    Ok(true)
}

impl Download<'_> {
    fn download_and_verify(&mut self, digest: &str) -> Result<(), Failure> {
        loop {
            self.complete()?;
            let found = digest_of(&self.file, self.line).map_err(file_error(&self.path))?;
            if found == digest {
                return Ok(());
            }
            let is_resumed = self.inherited > 0;
            self.restart()?;
            // Retry a resumed download from the start, because the earlier part may have been
            // corrupt.
            if !is_resumed {
                let message = format!(
                    "the download has the SHA-256 {found}, but the subnet pins {digest}; it was deleted{}",
                    self.suspicion
                );
                return Err(Failure::check(Code::MODEL_DIGEST, message));
            }
        }
    }

    /// Restarts from the first byte. An earlier run's partial file is kept, in case the current URL
    /// is wrong.
    fn restart(&mut self) -> Result<(), Failure> {
        if self.inherited > 0 {
            self.line.note("Cannot continue the earlier download from this URL; starting again.");
            self.file.set_len(self.inherited).map_err(file_error(&self.path))?;
            let path = self.path.with_extension(RESTARTED);
            self.earlier = Some(std::mem::replace(&mut self.file, open(&path)?));
            self.path = path;
            self.inherited = 0;
        }
        self.discard()
    }

    fn discard(&mut self) -> Result<(), Failure> {
        self.downloaded = 0;
        self.file.set_len(0).map_err(file_error(&self.path))
    }

    fn complete(&mut self) -> Result<(), Failure> {
        let mut furthest = self.downloaded;
        let mut attempts = 0;
        let mut waits = 0;

        loop {
            match self.attempt() {
                Ok(()) => return Ok(()),
                Err(AttemptError::Fatal(failure)) => return Err(failure),
                Err(AttemptError::Range(why)) => {
                    self.ranges = self.ranges.fallback().ok_or_else(|| failed(&why))?;
                }
                Err(AttemptError::RateLimit(answer, seconds)) => {
                    wait_for_limit(&answer, seconds, waits, self.line)?;
                    waits += 1;
                }
                Err(AttemptError::Network(_)) if self.downloaded > furthest => {
                    furthest = self.downloaded;
                    attempts = 0;
                    waits = 0;
                }
                Err(AttemptError::Network(why)) => {
                    attempts += 1;
                    if attempts == ATTEMPTS_MAX {
                        return Err(failed(&why));
                    }
                    pause(RETRY_PAUSE * attempts);
                }
            }
        }
    }

    /// Returns the `Range` header of the next request.
    fn range(&self) -> Option<String> {
        let from = self.downloaded;
        match self.ranges {
            Ranges::Open if from > 0 => Some(format!("bytes={from}-")),
            Ranges::Bounded(bytes) => {
                let end = (from + bytes).min(self.size.unwrap_or(u64::MAX));
                Some(format!("bytes={from}-{}", end.saturating_sub(1)))
            }
            Ranges::Open | Ranges::Unsupported => None,
        }
    }

    fn attempt(&mut self) -> Result<(), AttemptError> {
        let response = http::request(&self.client, self.url, self.range().as_deref())
            .map_err(AttemptError::Network)?;
        let answer = format!("the server answered {}", response.status());
        let headers = response.headers();
        let (offset, size) = http::content_range(headers);
        self.size = size.or(self.size);
        Err(match response.status().as_u16() {
            200 | 206 if http::is_web_page(headers) => {
                let failure = failed("the server sent a web page");
                AttemptError::Fatal(failure.with_hint("Give the file's own address with --url."))
            }
            // This server cannot resume.
            200 if offset.is_none() => {
                self.restart().map_err(AttemptError::Fatal)?;
                self.size = response.content_length();
                return self.receive(response, 0);
            }
            200 | 206 => return self.receive_part(response, offset),
            416 if self.downloaded >= self.size.unwrap_or(1) => return Ok(()),
            status if http::is_rate_limited(status, headers) => {
                AttemptError::RateLimit(answer, http::requested_wait(headers, now_ms() / 1_000))
            }
            400 | 405 | 406 | 413 | 416 | 501 => AttemptError::Range(answer),
            408 | 500.. => AttemptError::Network(answer),
            401 | 403 if http::token_for(self.url).is_some() => {
                AttemptError::Fatal(failed(&answer).with_hint(
                    "Check that HF_TOKEN is valid, and that its account may read the model.",
                ))
            }
            _ => AttemptError::Fatal(failed(&answer)),
        })
    }

    /// Stores a part of the file, which may differ from the requested range. Succeeds only if it is
    /// the last part.
    fn receive_part(
        &mut self,
        response: Response,
        offset: Option<u64>,
    ) -> Result<(), AttemptError> {
        let from = self.downloaded;
        let wrong = || AttemptError::Range("the server sent another range than requested".into());
        let known = from.checked_sub(offset.unwrap_or(from)).ok_or_else(wrong)?;
        self.receive(response, known)?;
        let received = self.downloaded - from;
        let is_last = match self.size {
            Some(size) => self.downloaded >= size,
            None if offset.is_some() => received == 0,
            None => self.ranges != Ranges::Bounded(received),
        };
        if is_last {
            Ok(())
        } else if received == 0 {
            Err(wrong())
        } else {
            Err(AttemptError::Network("the server sent only a part of the file".into()))
        }
    }

    /// Appends the body, without the first `known` bytes.
    fn receive(&mut self, mut response: Response, mut known: u64) -> Result<(), AttemptError> {
        let start = self.downloaded;
        let remaining = self.size.map(|size| size.saturating_sub(start));
        let remaining = remaining.or(response.content_length());
        self.require_space(remaining.unwrap_or(0)).map_err(AttemptError::Fatal)?;
        self.suspicion = match http::header(response.headers(), "content-encoding") {
            Some(encoding) if encoding != "identity" => {
                ". The server compressed it (Content-Encoding)"
            }
            _ if remaining.is_none() => {
                ". The server stated no size, so it may have been cut short"
            }
            _ => "",
        };

        let mut buffer = vec![0; CHUNK_BYTES];
        let began = Instant::now();
        let mut shown = began;
        loop {
            let count = response
                .read(&mut buffer)
                .map_err(|error| AttemptError::Network(ganglion_outbound::describe(&error)))?;
            let chunk = &buffer[..count];
            if chunk.is_empty() {
                return Ok(());
            }
            let skipped = usize::try_from(known).unwrap_or(usize::MAX).min(chunk.len());
            known -= skipped as u64;
            self.append(&chunk[skipped..]).map_err(AttemptError::Fatal)?;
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
        let free = ganglion_base::available_space(&self.path).unwrap_or(u64::MAX);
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

/// Waits out a rate limit, after `earlier` waits that brought no progress.
fn wait_for_limit(
    answer: &str,
    requested: Option<u64>,
    earlier: u32,
    line: &mut dyn Progress,
) -> Result<(), Failure> {
    let seconds = requested.unwrap_or((1 << earlier).min(60)).max(1);
    let time = show_ms(seconds.saturating_mul(1_000));
    if earlier == WAITS_MAX || seconds > WAIT_SECONDS_MAX {
        return Err(failed(&format!("a rate limit applies: {answer}")).with_hint(format!(
            "Repeat the command in {time} to resume, or give a mirror with --url."
        )));
    }
    line.note(&format!("Waiting {time} for a rate limit: {answer}."));
    pause(Duration::from_secs(seconds));
    Ok(())
}

fn progress((start, downloaded): (u64, u64), remaining: Option<u64>, time: Duration) -> String {
    let rate = ((downloaded - start) * 1_000
        / u64::try_from(time.as_millis()).unwrap_or(u64::MAX).max(1))
    .max(1);
    let done = show_bytes(downloaded);
    let speed = show_bytes(rate);
    let Some(all) = remaining.map(|remaining| start.saturating_add(remaining).max(downloaded))
    else {
        return format!("{done}, {speed}/s");
    };
    let bar = "#".repeat(usize::try_from(downloaded * 20 / all.max(1)).unwrap_or(0));
    let left = show_ms((all - downloaded).div_ceil(rate).saturating_mul(1_000));
    format!("[{bar:20}] {done} of {}, {speed}/s, {left} left", show_bytes(all))
}
