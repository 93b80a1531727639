//! Turns one request into a call to a miner, and its answer into a response.

use std::time::Duration;

use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use ganglion_openai::request::anthropic;
use ganglion_openai::{Request, Route, Usage};
use ganglion_types::Hotkey;
use metrics::{counter, histogram};
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, timeout};

use super::{ApiError, Gateway, IGNORED_HEADER, json_response, messages, models, stream};
use crate::Answer;
use crate::keys::Grant;
use crate::metrics::{FIRST_TOKEN, GaugeGuard, REQUESTS, TOKENS};
use crate::render::messages::Messages;
use crate::render::{Meta, Renderer};

/// A streaming response delays its HTTP status until the first output, for at most the queue time
/// plus this margin.
const STATUS_MARGIN: Duration = Duration::from_secs(5);
const STATUS_WAIT_MIN: Duration = Duration::from_secs(15);

/// The permits that a request holds until its response ends. Dropping it updates the request
/// metric.
pub(super) struct RequestGuard {
    route: &'static str,
    pub(super) result: &'static str,
    pub(super) grant: Option<Grant>,
    pub(super) slot: Option<(OwnedSemaphorePermit, GaugeGuard)>,
    pub(super) connection: Option<Box<dyn Send + Sync>>,
}

impl RequestGuard {
    /// Returns the user id of the request's API key, or 0 if it has no key.
    pub(super) fn user(&self) -> u16 {
        self.grant.as_ref().map_or(0, Grant::user)
    }

    pub(super) const fn new(route: &'static str) -> Self {
        Self { route, result: "cancelled", grant: None, slot: None, connection: None }
    }

    fn completed(&mut self, usage: Usage) {
        self.result = "ok";
        if let Some(grant) = &mut self.grant {
            grant.usage = usage;
        }
        counter!(TOKENS, "kind" => "prompt").increment(usage.prompt_tokens.into());
        counter!(TOKENS, "kind" => "completion").increment(usage.completion_tokens.into());
    }
}

impl Drop for RequestGuard {
    fn drop(&mut self) {
        counter!(REQUESTS, "route" => self.route, "result" => self.result).increment(1);
    }
}

#[allow(clippy::large_enum_variant, reason = "the large variant is the common one")]
enum Progress {
    /// No miner has produced output yet, so the call may still fail over.
    Waiting(BoxFuture<'static, Result<Answer, ApiError>>),
    Answering(Answer),
}

/// A call that will be answered with status 200, and its renderer.
pub(super) struct StartedCall {
    progress: Progress,
    renderer: Renderer,
    stream: bool,
    ignored: Option<String>,
}

impl Gateway {
    pub(super) async fn start(
        &self,
        (route, id): (Route, &str),
        request: axum::extract::Request,
        (named, user): (Option<Hotkey>, u16),
    ) -> Result<StartedCall, ApiError> {
        let dispatcher = &self.0.dispatcher;
        let (parts, body) = request.into_parts();
        let subnet = dispatcher.subnet();
        let mut held = dispatcher.budget.hold();
        let mut body =
            super::body::read(&parts.headers, body, subnet.input_limit, &mut held).await?;

        let began = Instant::now();
        let is_messages = parts.uri.path() == anthropic::PATH;
        let translated = is_messages.then(|| messages::translate(&mut body, &subnet, &mut held));
        let left_out = translated.transpose()?;
        let mut request = Request::parse(route, &body)?;

        let model = request.model.as_deref().ok_or_else(|| {
            ApiError::new(StatusCode::BAD_REQUEST, "invalid_request", "`model` is required")
                .at("model")
        })?;
        let dispatcher = models::select(dispatcher, model, Some(route))?;
        let subnet = dispatcher.subnet();

        if let Some(refusal) = dispatcher.refusal() {
            return Err(ApiError::new(StatusCode::FORBIDDEN, "gateway_not_authorised", refusal));
        }
        if named.is_some_and(|named| subnet.miners.iter().all(|miner| miner.hotkey != named)) {
            let message = "that miner is not registered";
            return Err(ApiError::new(StatusCode::NOT_FOUND, "unknown_miner", message));
        }
        if subnet.miners.is_empty() && dispatcher.track_name().is_some() {
            let message = format!("no miner serves the model {:?}", subnet.model);
            return Err(ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "no_miner", message));
        }

        let meta = Meta {
            id: id.to_owned(),
            model: subnet.model.clone(),
            created: ganglion_base::units::now_ms() / 1_000,
        };
        let renderer = if is_messages {
            Renderer::Messages(Messages::new(meta, request.tools_without_parameters()))
        } else {
            Renderer::new(&mut request, meta)
        };
        let ignored = left_out.as_ref().unwrap_or(request.ignored()).header();
        let stream = request.stream;

        let status_wait = STATUS_WAIT_MIN.max(dispatcher.queue_time() + STATUS_MARGIN);
        let mut pending = async move {
            let _held = held;
            let answer = dispatcher.ask_as(user, (&request, &body), named).await;
            let answer = answer.map_err(|error| ApiError::of_call(error, &request, &subnet))?;
            histogram!(FIRST_TOKEN).record(answer.first_output.unwrap_or(began) - began);
            Ok::<_, ApiError>(answer)
        }
        .boxed();

        // A probe always waits for the outcome, because the validator reads it from the HTTP
        // status.
        let progress = if stream && named.is_none() {
            match timeout(status_wait, &mut pending).await {
                Ok(answer) => Progress::Answering(answer?),
                Err(_) => Progress::Waiting(pending),
            }
        } else {
            Progress::Answering(pending.await?)
        };
        Ok(StartedCall { progress, renderer, stream, ignored })
    }
}

impl StartedCall {
    pub(super) fn response(mut self, mut guard: RequestGuard) -> Response {
        let ignored = self.ignored.take().and_then(|names| HeaderValue::try_from(names).ok());
        let mut response = match &self.progress {
            Progress::Answering(answer) if !self.stream => {
                guard.completed(answer.output.usage);
                json_response(self.renderer.whole(answer))
            }
            progress => {
                let is_silent = matches!(progress, Progress::Waiting(_));
                let keep_alive = self.renderer.keep_alive();
                let state = Some(Box::new((self, guard)));
                let events = futures::stream::unfold(state, |state| async {
                    let mut state = state?;
                    let mut out = Vec::with_capacity(512);
                    let (started, guard) = &mut *state;
                    let has_more = started.next(guard, &mut out).await;
                    Some((out, has_more.then_some(state)))
                });
                stream::response(is_silent, keep_alive, events)
            }
        };
        if let Some(names) = ignored {
            response.headers_mut().insert(IGNORED_HEADER, names);
        }
        response
    }

    /// Appends the next events of a stream. Returns whether more follow.
    async fn next(&mut self, guard: &mut RequestGuard, out: &mut Vec<u8>) -> bool {
        let answer = loop {
            match &mut self.progress {
                Progress::Answering(answer) => break answer,
                Progress::Waiting(_) if self.renderer.begin(out) => return true,
                Progress::Waiting(pending) => match pending.await {
                    Ok(answer) => self.progress = Progress::Answering(answer),
                    Err(error) => {
                        self.renderer.fail(None, &error, out);
                        guard.result = error.result();
                        return false;
                    }
                },
            }
        };

        match answer.next().await {
            Ok(deltas) if deltas.is_empty() => {
                self.renderer.end(answer, out);
                guard.completed(answer.output.usage);
            }
            Ok(deltas) => {
                out.reserve(deltas.len() * 256);
                deltas.iter().for_each(|delta| self.renderer.delta(delta, out));
                return true;
            }
            Err(failure) => {
                self.renderer.fail(Some(answer), &ApiError::from(failure), out);
                guard.result = "failed";
            }
        }
        false
    }
}
