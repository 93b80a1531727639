//! Reads the body of a successful response: events, or plain JSON, whichever the server sends.

use bytes::Bytes;
use http_body_util::BodyExt as _;
use reqwest::Body;

use super::{DRAIN_TIMEOUT, ERROR_BYTES, JSON_FACTOR, ServerError, broken, read};
use crate::sse::{self, Event, Kind};
use crate::{Delta, Output, OutputError};

/// Maximum size of an unnamed event that is recognised as a keep-alive.
const KEEP_ALIVE_BYTES: usize = 128;

#[derive(Debug)]
pub(super) struct BodyReader {
    /// The response body, or `None` once it has been read to the end.
    body: Option<Body>,
    /// The event parser, created when the first bytes arrive.
    events: Option<sse::Reader>,
}

impl BodyReader {
    pub(super) const fn new(body: Option<Body>) -> Self {
        Self { body, events: None }
    }

    pub(super) const fn has_ended(&self) -> bool {
        self.body.is_none()
    }

    /// Reads one body frame into `output`. The frame may yield no deltas.
    pub(super) async fn step(
        &mut self,
        output: &mut Output,
        deltas: &mut Vec<Delta>,
    ) -> Result<(), ServerError> {
        let limit = output.limit().saturating_mul(JSON_FACTOR);
        let Some(body) = &mut self.body else { return Ok(()) };
        let bytes = match body.frame().await.transpose().map_err(|error| broken(&error))? {
            Some(frame) => frame.into_data().unwrap_or_default(),
            None => {
                self.body = None;
                // Terminate a final event that lacks its blank line.
                Bytes::from_static(b"\n\n")
            }
        };
        if self.events.is_none() && bytes.trim_ascii().is_empty() {
            return Ok(());
        }
        let is_plain = self.events.is_none() && bytes.trim_ascii_start().starts_with(b"{");
        if is_plain && let Some(body) = self.body.take() {
            return add(&[bytes, read(body, limit).await?].concat(), output, deltas);
        }
        let events = self.events.get_or_insert_with(|| sse::Reader::new(limit));
        events.feed(&bytes);
        while let Some(Event { kind, data, .. }) =
            events.parse_event().map_err(|_| OutputError::TooLarge)?
        {
            match (kind, data.trim_ascii()) {
                (Kind::Error, data) => return Err(ServerError::of_event(data, output)),
                (Kind::KeepAlive, _) => {}
                (_, data @ [b'{', ..]) => add(data, output, deltas)?,
                (_, b"[DONE]") => {
                    if let Some(body) = self.body.take() {
                        tokio::spawn(tokio::time::timeout(DRAIN_TIMEOUT, read(body, ERROR_BYTES)));
                    }
                    break;
                }
                (Kind::Other, _) | (_, b"" | b"null") => {}
                (_, data) if data.len() <= KEEP_ALIVE_BYTES && sse::is_keep_alive(data) => {}
                // Other data is an error, because ignoring it could silently lose output.
                _ => return Err(OutputError::Malformed.into()),
            }
        }
        Ok(())
    }

    /// Reads the rest of the body, and checks that the output is complete.
    pub(super) async fn finish(mut self, output: &mut Output) -> Result<(), ServerError> {
        while !self.has_ended() {
            self.step(output, &mut Vec::new()).await?;
        }
        Ok(output.reasons().map(drop)?)
    }
}

fn add(json: &[u8], output: &mut Output, deltas: &mut Vec<Delta>) -> Result<(), ServerError> {
    output.parse_reply(json, deltas).map_err(|error| match error {
        OutputError::Failed => ServerError::of_event(json, output),
        error => error.into(),
    })
}
