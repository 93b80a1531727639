//! Reads a plain or gzip-compressed file one line at a time, with a limit on line length.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::Path;

use flate2::bufread::MultiGzDecoder;
use ganglion_base::text;

use super::error::{Location, VectorError};

/// First bytes of a gzip file.
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

const BUFFER_BYTES: usize = 1 << 16;

/// A file being read.
pub(super) struct Lines {
    file: String,
    reader: Box<dyn BufRead>,
    line: u64,
    limit: u64,
    buffer: Vec<u8>,
}

/// Returns a file's display name for error messages.
pub(super) fn name_of(file: &Path) -> String {
    if is_stdin(file) { "standard input".to_owned() } else { file.display().to_string() }
}

fn is_stdin(file: &Path) -> bool {
    file.as_os_str() == "-"
}

impl Lines {
    /// Opens a file, or standard input for `-`. Lines longer than `limit` bytes are refused.
    pub(super) fn open(file: &Path, limit: u64) -> Result<Self, VectorError> {
        let name = name_of(file);
        let opened = if is_stdin(file) {
            Self::new(name.clone(), io::stdin(), limit)
        } else {
            File::open(file).and_then(|opened| Self::new(name.clone(), opened, limit))
        };
        opened.map_err(|source| VectorError::Open { file: name, source })
    }

    fn new(file: String, mut source: impl Read + 'static, limit: u64) -> io::Result<Self> {
        // A pipe may deliver one byte at a time, so read the magic bytes fully and then chain them
        // back.
        let mut start = Vec::with_capacity(GZIP_MAGIC.len());
        source.by_ref().take(2).read_to_end(&mut start)?;
        let compressed = start == GZIP_MAGIC;
        let whole = BufReader::with_capacity(BUFFER_BYTES, Cursor::new(start).chain(source));
        let plain: Box<dyn Read> =
            if compressed { Box::new(MultiGzDecoder::new(whole)) } else { Box::new(whole) };
        let reader = Box::new(BufReader::with_capacity(BUFFER_BYTES, text::decoding(plain)));
        Ok(Self { file, reader, line: 0, limit, buffer: Vec::new() })
    }

    /// Returns the next non-blank line, without trailing whitespace.
    pub(super) fn next(&mut self) -> Result<Option<(Location, &[u8])>, VectorError> {
        loop {
            self.line += 1;
            self.buffer.clear();
            let place = Location { file: self.file.clone(), line: self.line };
            // Read one extra byte to detect a line over the limit.
            let mut bounded = self.reader.by_ref().take(self.limit.saturating_add(1));
            if let Err(source) = bounded.read_until(b'\n', &mut self.buffer) {
                return Err(VectorError::Read { place, source });
            }
            if self.buffer.is_empty() {
                return Ok(None);
            }
            if self.buffer.trim_ascii_end().len() as u64 > self.limit {
                return Err(VectorError::LineTooLong { place, limit: self.limit });
            }
            let length = self.buffer.trim_ascii_end().len();
            if length > 0 {
                return Ok(Some((place, &self.buffer[..length])));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::io::Write as _;

    use flate2::Compression;
    use flate2::write::GzEncoder;

    use super::*;

    fn read(bytes: &[u8], limit: u64) -> Result<Vec<(u64, String)>, VectorError> {
        /// Hands out one byte at a time, as a pipe may.
        struct Slow(Cursor<Vec<u8>>);
        impl Read for Slow {
            fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
                let length = into.len().min(1);
                self.0.read(&mut into[..length])
            }
        }
        let source = Slow(Cursor::new(bytes.to_vec()));
        let mut lines = Lines::new("f".to_owned(), source, limit).unwrap();
        let mut all = Vec::new();
        while let Some((place, line)) = lines.next()? {
            all.push((place.line, String::from_utf8(line.to_vec()).unwrap()));
        }
        Ok(all)
    }

    fn gzip(text: &str) -> Vec<u8> {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
        encoder.write_all(text.as_bytes()).unwrap();
        encoder.finish().unwrap()
    }

    fn line(number: u64, text: &str) -> (u64, String) {
        (number, text.to_owned())
    }

    #[test]
    fn skips_blank_lines_but_counts_them() {
        let lines = read(b"a\r\n\n  \nbc", 2).unwrap();
        assert_eq!(lines, [line(1, "a"), line(4, "bc")]);
        assert_eq!(read(b"", 2).unwrap(), []);
        assert_eq!(read(b"x", 2).unwrap(), [line(1, "x")]);
    }

    #[test]
    fn detects_and_reads_multi_member_gzip() {
        let bytes = [gzip("a\nb"), gzip("c\n")].concat();
        assert_eq!(read(&bytes, 2).unwrap(), [line(1, "a"), line(2, "bc")]);
    }

    #[test]
    fn a_truncated_file_is_an_error() {
        let whole = gzip("one line\nand another\n");
        let cut = read(&whole[..whole.len() - 6], 100);
        assert_matches!(cut, Err(VectorError::Read { .. }));
    }

    #[test]
    fn a_line_over_the_limit_is_refused_whatever_follows() {
        for text in ["abcd", "abcd\n", "abcdefghijk"] {
            let long = read(text.as_bytes(), 3);
            assert_matches!(long, Err(VectorError::LineTooLong { limit: 3, .. }));
        }
        assert_eq!(read(b"abc\n", 3).unwrap(), [line(1, "abc")]);
    }
}
