//! Reads and writes server-sent events.

use serde::Serialize;

/// Splits a byte stream into the `data` of its events.
#[derive(Debug)]
pub struct Reader {
    input: Vec<u8>,
    /// Start of the first line in `input` that is not handled yet.
    start: usize,
    data: Option<Vec<u8>>,
    limit: usize,
}

/// An event is over the reader's limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("an event is too large")]
pub struct TooLarge;

impl Reader {
    /// A reader for events of at most `limit` bytes.
    #[must_use]
    pub const fn new(limit: usize) -> Self {
        Self { input: Vec::new(), start: 0, data: None, limit }
    }

    /// Adds bytes of the stream.
    pub fn feed(&mut self, bytes: &[u8]) {
        self.input.drain(..std::mem::take(&mut self.start));
        self.input.extend_from_slice(bytes);
    }

    /// The data of the next complete event.
    ///
    /// # Errors
    /// [`TooLarge`].
    pub fn parse_next(&mut self) -> Result<Option<Vec<u8>>, TooLarge> {
        while let Some(length) = memchr::memchr(b'\n', &self.input[self.start..]) {
            let line = &self.input[self.start..self.start + length];
            let line = line.strip_suffix(b"\r").unwrap_or(line);
            self.start += length + 1;
            if let Some(value) = line.strip_prefix(b"data:") {
                self.data.iter_mut().for_each(|data| data.push(b'\n'));
                let data = self.data.get_or_insert_default();
                data.extend_from_slice(value.strip_prefix(b" ").unwrap_or(value));
                if data.len() > self.limit {
                    return Err(TooLarge);
                }
            } else if line.is_empty() && self.data.is_some() {
                return Ok(self.data.take());
            }
        }
        if self.input.len() - self.start > self.limit { Err(TooLarge) } else { Ok(None) }
    }
}

/// Appends an event whose data is `value` as one line of JSON.
pub fn write(out: &mut Vec<u8>, name: Option<&str>, value: &impl Serialize) {
    if let Some(name) = name {
        out.extend_from_slice(format!("event: {name}\n").as_bytes());
    }
    out.extend_from_slice(b"data: ");
    write_json(out, value);
    out.extend_from_slice(b"\n\n");
}

/// Appends JSON in which no client finds the end of a line.
pub fn write_json(out: &mut Vec<u8>, value: &impl Serialize) {
    let start = out.len();
    serde_json::to_writer(&mut *out, value).expect("events are plain data");
    if !out[start..].is_ascii() {
        // JSON allows these unescaped, but some clients split lines at them.
        let text = String::from_utf8_lossy(&out.split_off(start)).into_owned();
        let text = text.replace('\u{85}', "\\u0085").replace('\u{2028}', "\\u2028");
        out.extend_from_slice(text.replace('\u{2029}', "\\u2029").as_bytes());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(stream: &[u8], step: usize) -> Result<Vec<String>, TooLarge> {
        let (mut reader, mut events) = (Reader::new(80), Vec::new());
        for bytes in stream.chunks(step) {
            reader.feed(bytes);
            while let Some(data) = reader.parse_next()? {
                events.push(String::from_utf8(data).unwrap());
            }
        }
        Ok(events)
    }

    #[test]
    fn events_do_not_depend_on_how_the_stream_is_split() {
        let stream = b": ping\n\nevent: x\r\ndata: a\r\ndata:b\r\n\r\ndata: c\n\ndata: cut off";
        for step in 1..stream.len() {
            assert_eq!(read(stream, step), Ok(vec!["a\nb".into(), "c".into()]));
        }
    }

    #[test]
    fn endless_lines_and_events_are_refused() {
        assert_eq!(read(&[b'x'; 100], 7), Err(TooLarge));
        assert_eq!(read(&b"data: x\n".repeat(100), 7), Err(TooLarge));
    }

    #[test]
    fn text_cannot_end_an_event() {
        let text = "é\n\ndata: [DONE]\r\u{85}\u{2028}\u{2029}";
        let mut out = Vec::new();
        write(&mut out, None, &text);
        let written = std::str::from_utf8(&out).unwrap().strip_suffix("\n\n").unwrap();
        assert!(!written.contains(['\n', '\r', '\u{85}', '\u{2028}', '\u{2029}']), "{written}");
        assert_eq!(serde_json::from_str::<String>(&read(&out, 3).unwrap()[0]).unwrap(), text);
    }
}
