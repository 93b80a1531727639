//! Reads lines of bounded length from a worker's pipes.

use ganglion_base::expect_payload;
use ganglion_base::text::is_unsafe;
use tokio::io::{AsyncRead, AsyncReadExt};

/// Number of bytes kept from each end of an oversized line.
const END_BYTES: usize = 512;
/// An oversized line is reported after this many bytes, even if no newline has arrived.
const SKIP_BYTES_MAX: usize = 1 << 30;
const READ_BYTES: usize = 64 * 1024;

/// Why a line could not be read.
#[derive(Debug)]
pub(crate) enum LineError {
    /// The line exceeds the reader's limit. It was skipped, and reading can continue.
    TooLong(Overflow),
    /// Reading from the pipe failed.
    Io(std::io::Error),
}

/// The first and last bytes of an oversized line, and its length.
#[derive(Debug, Default)]
pub(crate) struct Overflow {
    pub(crate) head: Vec<u8>,
    pub(crate) tail: Vec<u8>,
    pub(crate) bytes: usize,
}

impl Overflow {
    fn add(&mut self, bytes: &[u8]) {
        self.bytes += bytes.len();
        self.head.extend(bytes.iter().take(END_BYTES - self.head.len()));
        self.tail.extend(&bytes[bytes.len().saturating_sub(END_BYTES)..]);
        self.tail.drain(..self.tail.len().saturating_sub(END_BYTES));
    }

    /// Extracts the JSON-RPC id, which may come before or after the oversized result.
    pub(crate) fn id(&self) -> Option<u64> {
        let number = |text: &str| {
            let text = text.trim_start().strip_prefix(':')?.trim_start();
            text.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
        };
        let head = String::from_utf8_lossy(&self.head);
        let tail = String::from_utf8_lossy(&self.tail);
        let members = head.trim_start().strip_prefix('{')?.split('{').next()?;
        let after = || tail.trim_end().strip_suffix('}')?.rsplit('}').next();
        let id = |members: &str| number(members.split_once("\"id\"")?.1);
        id(members).or_else(|| id(after()?))
    }
}

/// Splits a byte stream at newlines, buffering at most one line plus one read.
#[derive(Debug)]
pub(crate) struct LineReader<R> {
    source: R,
    buffer: Vec<u8>,
    /// Length of the prefix of `buffer` that is known to contain no line ending.
    scanned: usize,
    pub(crate) bytes_max: usize,
    /// Whether a carriage return also ends a line, as in progress bars. It is kept in the returned
    /// line.
    splits_at_cr: bool,
    overflow: Option<Overflow>,
}

impl<R: AsyncRead + Unpin> LineReader<R> {
    pub(crate) fn new(source: R, bytes_max: usize) -> Self {
        Self {
            source,
            buffer: Vec::new(),
            scanned: 0,
            bytes_max,
            splits_at_cr: false,
            overflow: None,
        }
    }

    /// Creates a reader for terminal output, in which a carriage return also ends a line.
    pub(crate) fn of_terminal(source: R, bytes_max: usize) -> Self {
        Self { splits_at_cr: true, ..Self::new(source, bytes_max) }
    }

    /// Returns the next line without its newline, or `None` at the end of the stream. A final line
    /// needs no newline. Cancel safe.
    pub(crate) async fn next(&mut self) -> Result<Option<Vec<u8>>, LineError> {
        loop {
            if let Some(at) = self.line_end() {
                let mut line = self.take(at + 1);
                if line.pop_if(|last| *last == b'\n').is_some() && self.splits_at_cr {
                    line.pop_if(|last| *last == b'\r');
                }
                return self.finish(line).map(Some);
            }
            if self.overflow.is_some() || self.buffer.len() > self.bytes_max {
                self.overflow.get_or_insert_default().add(&std::mem::take(&mut self.buffer));
                if let Some(endless) = self.overflow.take_if(|line| line.bytes > SKIP_BYTES_MAX) {
                    self.scanned = 0;
                    return Err(LineError::TooLong(endless));
                }
            }
            self.scanned = self.buffer.len();
            self.buffer.reserve(READ_BYTES);
            let read = self.source.read_buf(&mut self.buffer).await.map_err(LineError::Io)?;
            if read == 0 {
                let last = std::mem::take(&mut self.buffer);
                return self.finish(last).map(|last| (!last.is_empty()).then_some(last));
            }
        }
    }

    /// Removes the buffer's first `bytes`. A short line is copied, so that the buffer serves the next
    /// read too. A buffer that has grown is given away with its line.
    fn take(&mut self, bytes: usize) -> Vec<u8> {
        if self.buffer.capacity() <= READ_BYTES {
            return self.buffer.drain(..bytes).as_slice().to_vec();
        }
        expect_payload(bytes);
        let rest = self.buffer.split_off(bytes);
        std::mem::replace(&mut self.buffer, rest)
    }

    fn line_end(&self) -> Option<usize> {
        let other = if self.splits_at_cr { b'\r' } else { b'\n' };
        let at = self.scanned + memchr::memchr2(b'\n', other, &self.buffer[self.scanned..])?;
        Some(at + usize::from(self.buffer[at..].starts_with(b"\r\n")))
    }

    fn finish(&mut self, line: Vec<u8>) -> Result<Vec<u8>, LineError> {
        self.scanned = 0;
        if self.overflow.is_none() && line.len() <= self.bytes_max {
            return Ok(line);
        }
        let mut overflow = self.overflow.take().unwrap_or_default();
        overflow.add(&line);
        Err(LineError::TooLong(overflow))
    }
}

/// Sanitises a line for logging: decodes it lossily, redacts URLs, removes terminal and
/// bidirectional controls, and truncates it to `chars_max`.
pub fn printable(line: &[u8], chars_max: usize) -> String {
    // A character has at most four bytes, so only this prefix needs decoding.
    let head = &line[..line.len().min(chars_max.saturating_mul(4))];
    let text = ganglion_base::text::redact_urls(&String::from_utf8_lossy(head)).into_owned();
    let text = text.trim_end().replace(['\t', '\n'], " ");
    let mut out: String = text.chars().filter(|c| !is_unsafe(*c)).take(chars_max).collect();
    if head.len() < line.len() || text.chars().count() > chars_max {
        out.push_str("...");
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn all(bytes: &[u8], bytes_max: usize) -> (Vec<Vec<u8>>, bool) {
        let mut reader = LineReader::new(bytes, bytes_max);
        let mut lines = Vec::new();
        loop {
            match reader.next().await {
                Ok(Some(line)) => lines.push(line),
                Ok(None) => return (lines, true),
                Err(_) => return (lines, false),
            }
        }
    }

    #[tokio::test]
    async fn splits_at_newlines_and_keeps_the_last_piece() {
        let (lines, ended) = all(b"a\n\nbc\nd", 10).await;
        assert_eq!(lines, [b"a".to_vec(), vec![], b"bc".to_vec(), b"d".to_vec()]);
        assert!(ended);
    }

    #[tokio::test]
    async fn a_line_of_exactly_the_bound_passes_and_one_byte_more_does_not() {
        assert_eq!(all(b"12345\n", 5).await, (vec![b"12345".to_vec()], true));
        assert_eq!(all(b"123456\n", 5).await, (vec![], false));
        assert_eq!(all(b"1234567890", 5).await, (vec![], false), "no newline ever comes");
    }

    #[tokio::test]
    async fn a_line_that_is_too_long_is_skipped_and_its_id_found() {
        let long = "x".repeat(200_000);
        let cases = [
            (
                format!(
                    r#"{{"jsonrpc": "2.0", "id": 12, "result": {{"id": 3, "output": "{long}"}}}}"#
                ),
                Some(12),
            ),
            (
                format!(r#"{{"result":{{"output":{{"id":3,"a":"{long}","id":4}}}},"id":13}}"#),
                Some(13),
            ),
            (format!(r#"{{"result":{{"output":"{long}","id":4}}}}"#), None),
            (long, None),
        ];
        for (line, id) in cases {
            let text = format!("{line}\nnext\n");
            let mut reader = LineReader::new(text.as_bytes(), 1_000);
            let Err(LineError::TooLong(overflow)) = reader.next().await else { panic!("no error") };
            assert_eq!((overflow.id(), overflow.bytes), (id, line.len()));
            assert_eq!(reader.next().await.expect("reading continues"), Some(b"next".to_vec()));
        }
    }

    #[tokio::test]
    async fn each_state_of_a_progress_bar_is_a_line() {
        let mut reader = LineReader::of_terminal(&b"10%\r20%\rdone\r\n"[..], 100);
        for line in [&b"10%\r"[..], b"20%\r", b"done"] {
            assert_eq!(reader.next().await.expect("reads").as_deref(), Some(line));
        }
    }

    #[test]
    fn printable_removes_control_characters_and_truncates() {
        assert_eq!(printable(b"a\x1b[31mb\r\n", 10), "a[31mb");
        assert_eq!(printable("a\u{9b}\u{202e}\u{2028}b".as_bytes(), 10), "ab");
        assert_eq!(printable(b"0.5\t12\n", 10), "0.5 12");
        assert_eq!(printable(b"abcdef", 3), "abc...");
        assert_eq!(printable(b"\xff", 3), "\u{fffd}");
        assert_eq!(printable(b"http://a/KEY", 20), "http://a/***");
    }
}
