//! Turns one request into a call to a miner, and its answer into a response.

use std::convert::Infallible;

use axum::body::Body;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::Response;
use ganglion_openai::{Request, Route, Usage};
use ganglion_types::Hotkey;
use metrics::{counter, histogram};
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::Instant;

use super::{ApiError, Gateway, json_response, models};
use crate::Answer;
use crate::keys::Grant;
use crate::metrics::{Counted, FIRST_TOKEN, REQUESTS, TOKENS};
use crate::render::{Meta, Renderer};

/// What a request holds until its response has ended. Counts the request when it is dropped.
pub(super) struct Ticket {
    route: &'static str,
    pub(super) result: &'static str,
    pub(super) grant: Option<Grant>,
    pub(super) slot: Option<(OwnedSemaphorePermit, Counted)>,
    pub(super) connection: Option<Box<dyn Send + Sync>>,
}

impl Ticket {
    pub(super) const fn new(route: &'static str) -> Self {
        Self { route, result: "cancelled", grant: None, slot: None, connection: None }
    }

    fn completed(&mut self, usage: Usage) {
        self.result = "ok";
        self.grant.iter_mut().for_each(|grant| grant.usage = usage);
        counter!(TOKENS, "kind" => "prompt").increment(usage.prompt_tokens.into());
        counter!(TOKENS, "kind" => "completion").increment(usage.completion_tokens.into());
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        counter!(REQUESTS, "route" => self.route, "result" => self.result).increment(1);
    }
}

/// An answer that has begun, and how to show it.
pub(super) struct Started {
    answer: Answer,
    renderer: Renderer,
    stream: bool,
}

impl Gateway {
    pub(super) async fn start(
        &self,
        (route, id): (Route, &str),
        request: axum::extract::Request,
        named: Option<Hotkey>,
    ) -> Result<Started, ApiError> {
        let (dispatcher, (parts, body)) = (&self.0.dispatcher, request.into_parts());
        let (subnet, mut held) = (dispatcher.subnet(), dispatcher.budget.hold());
        let body = super::body::read(&parts.headers, body, subnet.input_limit, &mut held).await?;
        let began = Instant::now();
        let mut request = Request::parse(route, &body)?;
        let missing = || {
            ApiError::new(StatusCode::BAD_REQUEST, "invalid_request", "`model` is required")
                .at("model")
        };
        models::check(&subnet, request.model.as_deref().ok_or_else(missing)?, Some(route))?;
        if named.is_some_and(|named| subnet.miners.iter().all(|miner| miner.hotkey != named)) {
            return Err(ApiError::new(
                StatusCode::NOT_FOUND,
                "unknown_miner",
                "that miner is not registered",
            ));
        }
        let answer = dispatcher.ask(&request, &body, named).await?;
        histogram!(FIRST_TOKEN).record(answer.first_output.unwrap_or(began) - began);
        let meta = Meta {
            id: id.to_owned(),
            model: subnet.model.clone(),
            created: ganglion_base::units::now_ms() / 1_000,
        };
        Ok(Started { answer, stream: request.stream, renderer: Renderer::new(&mut request, meta) })
    }
}

impl Started {
    pub(super) fn response(mut self, mut ticket: Ticket) -> Response {
        if !self.stream {
            ticket.completed(self.answer.output.usage);
            return json_response(self.renderer.whole(&self.answer));
        }
        let events = futures::stream::unfold(Some(Box::new((self, ticket))), |state| async {
            let mut state = state?;
            let (Self { answer, renderer, .. }, ticket) = &mut *state;
            let mut out = Vec::with_capacity(512);
            match answer.next().await {
                Ok(deltas) if deltas.is_empty() => {
                    renderer.end(answer, &mut out);
                    ticket.completed(answer.output.usage);
                }
                Ok(deltas) => {
                    out.reserve(deltas.len() * 256);
                    deltas.iter().for_each(|delta| renderer.delta(delta, &mut out));
                    return Some((Ok::<_, Infallible>(out), Some(state)));
                }
                Err(failure) => {
                    renderer.fail(answer, &ApiError::from(failure), &mut out);
                    ticket.result = "failed";
                }
            }
            Some((Ok(out), None))
        });
        let mut response = Response::new(Body::from_stream(events));
        let headers = response.headers_mut();
        headers.insert(
            header::CONTENT_TYPE,
            HeaderValue::from_static("text/event-stream; charset=utf-8"),
        );
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-cache"));
        // Tells nginx not to hold back the events.
        headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
        response
    }
}
