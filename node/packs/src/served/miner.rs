//! A miner's worker that passes each task to a model server.

use std::time::Duration;

use backon::{ExponentialBuilder, Retryable as _};
use ganglion_openai::{Output, Request, Server, ServerError, ServerErrorKind};
use ganglion_worker::concurrent::Reply;
use ganglion_worker::printable;
use ganglion_worker::protocol::{Forward, ForwardReply, INTERNAL_ERROR, INVALID_PARAMS, RpcError};
use ganglion_worker::serve::raw;
use serde_json::value::RawValue;
use tokio::time::Instant;

use super::is_openai;

/// The pauses before asking a busy server again.
const BACKOFF: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(25))
    .with_max_delay(Duration::from_millis(400))
    .without_max_times();
/// Maximum number of characters quoted from the server's error message.
const QUOTE_CHARS: usize = 300;

#[derive(Debug)]
pub(super) struct Miner {
    pub(super) server: Server,
    pub(super) model: String,
    pub(super) output_limit: usize,
}

impl Miner {
    pub(super) async fn forward(&self, call: &Forward) -> Reply {
        // Drop the parse error, because it could quote a user's prompt and errors are logged.
        let invalid = |_| RpcError::new(INVALID_PARAMS, "the input is not a valid OpenAI request");
        let input = call.input.get().as_bytes();
        let request = is_openai(&call.task).then(|| Request::parse_input(&call.task, input));
        let request = request.transpose().map_err(invalid)?;
        let began = Instant::now();
        let allowed = Duration::from_millis(call.deadline_ms);
        let output = (|| self.ask(request.as_ref(), input))
            .retry(BACKOFF)
            .when(|error| matches!(error.kind, ServerErrorKind::Busy | ServerErrorKind::Loading))
            .adjust(|_, pause| pause.filter(|pause| began.elapsed() + *pause < allowed))
            .await
            .map_err(|error| {
                let code = match error.kind {
                    ServerErrorKind::Invalid | ServerErrorKind::ContextLength => INVALID_PARAMS,
                    _ => INTERNAL_ERROR,
                };
                let quoted = quote(&error, call).unwrap_or_default();
                RpcError::new(code, format!("{}: {error}{quoted}", self.server.url()))
            })?;
        raw(&ForwardReply { output })
    }

    async fn ask(
        &self,
        request: Option<&Request>,
        input: &[u8],
    ) -> Result<Box<RawValue>, ServerError> {
        let json = match request {
            Some(request) => {
                let mut output = Output::new(request, self.output_limit);
                self.server.ask(request, &self.model).await?.finish(&mut output).await?;
                output.to_result()
            }
            None => self.server.post(input.to_vec(), self.output_limit).await?.into(),
        };
        let not_json =
            |_| ServerError::new(ServerErrorKind::Failed, "the server's response is not JSON");
        serde_json::from_slice(&json).map_err(not_json)
    }
}

/// Quotes the server's error message, if that is safe. The message may repeat the input or the API
/// key, so it is quoted only for a round's task, which is public, and never for an authentication
/// error.
fn quote(error: &ServerError, call: &Forward) -> Option<String> {
    if call.caller.is_some() || error.kind == ServerErrorKind::Unauthorized {
        return None;
    }
    let (_, message) = error.said.as_ref()?;
    Some(format!("; it said \"{}\"", printable(message.as_bytes(), QUOTE_CHARS)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_server_is_quoted_for_round_tasks_only() {
        let quoted = |kind, caller| {
            let said = Some((String::new(), format!("min_p\n\x1b[2J{}", "x".repeat(1_000))));
            let call = json!({"task": "chat", "input": {}, "caller": caller, "deadline_ms": 1});
            let call = serde_json::from_str(&call.to_string()).unwrap();
            quote(&ServerError { said, ..ServerError::new(kind, "") }, &call)
        };
        let round = quoted(ServerErrorKind::Invalid, json!(null)).unwrap();
        assert!(round.contains("min_p") && !round.contains(char::is_control), "{round}");
        assert!(round.len() < QUOTE_CHARS + 20, "{round}");
        let user = json!({"hotkey": "h", "uid": null, "stake": 0, "permit": false});
        assert_eq!(quoted(ServerErrorKind::Invalid, user), None);
        assert_eq!(quoted(ServerErrorKind::Unauthorized, json!(null)), None);
    }
}
