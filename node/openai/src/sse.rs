//! Reads and writes server-sent events.

use serde::Serialize;

/// Splits a byte stream into the `data` of its events.
#[derive(Debug)]
pub struct Reader {
    input: Vec<u8>,
    /// Start of the first line in `input` that is not handled yet.
    start: usize,
    /// Whether the last line ended in a carriage return, which a line feed may follow.
    after_return: bool,
    kind: Kind,
    data: Option<Vec<u8>>,
    limit: usize,
}

/// The type of an event, from its `event:` field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// An event with no name, or the default name `message`.
    Message,
    KeepAlive,
    Error,
    Other,
}

#[derive(Debug)]
pub(crate) struct Event {
    pub(crate) kind: Kind,
    pub(crate) data: Vec<u8>,
    /// Whether this is a non-standard error line outside any `data:` field.
    is_line: bool,
}

/// Returns whether an event's name or data contains a word that servers use for keep-alives.
pub(crate) fn is_keep_alive(text: &[u8]) -> bool {
    let words = text.split(|byte| !byte.is_ascii_alphabetic());
    let known = ["ping", "alive", "keepalive", "heartbeat"];
    words
        .into_iter()
        .any(|word| known.iter().any(|name| word.eq_ignore_ascii_case(name.as_bytes())))
}

/// The error for an event that exceeds the reader's size limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("an event is too large")]
pub struct TooLarge;

impl Reader {
    /// Creates a reader for events of at most `limit` bytes.
    #[must_use]
    pub const fn new(limit: usize) -> Self {
        Self {
            input: Vec::new(),
            start: 0,
            after_return: false,
            kind: Kind::Message,
            data: None,
            limit,
        }
    }

    /// Appends received bytes to the reader's buffer.
    pub fn feed(&mut self, bytes: &[u8]) {
        self.input.drain(..std::mem::take(&mut self.start));
        self.input.extend_from_slice(bytes);
    }

    /// Returns the data of the next complete event, or `None` if more input is needed.
    ///
    /// # Errors
    /// Fails if the event exceeds the size limit.
    pub fn parse_next(&mut self) -> Result<Option<Vec<u8>>, TooLarge> {
        while let Some(event) = self.parse_event()? {
            if !event.is_line {
                return Ok(Some(event.data));
            }
        }
        Ok(None)
    }

    /// Returns the next complete event. An error line outside `data:` is returned as a separate
    /// event.
    pub(crate) fn parse_event(&mut self) -> Result<Option<Event>, TooLarge> {
        while let Some(length) = memchr::memchr2(b'\n', b'\r', &self.input[self.start..]) {
            let line = &self.input[self.start..self.start + length];
            let is_return = self.input[self.start + length] == b'\r';
            self.start += length + 1;
            // CR LF is one line break, even if its two bytes arrive in different chunks.
            if std::mem::replace(&mut self.after_return, is_return) && !is_return && length == 0 {
                continue;
            }

            let line = line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(line);
            if let Some(value) = line.strip_prefix(b"data:") {
                if let Some(data) = &mut self.data {
                    data.push(b'\n');
                }
                let data = self.data.get_or_insert_default();
                data.extend_from_slice(value.strip_prefix(b" ").unwrap_or(value));
                if data.len() > self.limit {
                    return Err(TooLarge);
                }
            } else if line.is_empty() {
                let kind = std::mem::replace(&mut self.kind, Kind::Message);
                if let Some(data) = self.data.take() {
                    return Ok(Some(Event { kind, data, is_line: false }));
                }
            } else if let Some(name) = line.strip_prefix(b"event:") {
                self.kind = match name.trim_ascii() {
                    b"" | b"message" => Kind::Message,
                    b"error" => Kind::Error,
                    name if is_keep_alive(name) => Kind::KeepAlive,
                    _ => Kind::Other,
                };
            } else if let Some(error) =
                line.strip_prefix(b"error:").or(line.starts_with(br#"{"error""#).then_some(line))
            {
                return Ok(Some(Event { kind: Kind::Error, data: error.to_vec(), is_line: true }));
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

/// Appends `value` as JSON, escaping every character that a client may treat as a line break.
pub fn write_json(out: &mut Vec<u8>, value: &impl Serialize) {
    let start = out.len();
    serde_json::to_writer(&mut *out, value).expect("events are plain data");
    if !out[start..].is_ascii() {
        // JSON allows these unescaped, but some clients split lines at them.
        let text = String::from_utf8_lossy_owned(out.split_off(start));
        let text = text.replace('\u{85}', "\\u0085").replace('\u{2028}', "\\u2028");
        out.extend_from_slice(text.replace('\u{2029}', "\\u2029").as_bytes());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(stream: &[u8], step: usize) -> Result<Vec<String>, TooLarge> {
        let mut reader = Reader::new(80);
        let mut events = Vec::new();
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
        let stream =
            b": ping\n\nevent: x\r\ndata: a\r\ndata:b\r\n\r\nerror: e\ndata: c\r\rdata: cut off";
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
