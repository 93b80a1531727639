//! The worker's side of the protocol for asynchronous Rust workers: calls run concurrently and can
//! be cancelled.

use std::collections::HashMap;
use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde_json::json;
use serde_json::value::RawValue;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt as _};
use tokio::task::JoinSet;

use crate::lines::{LineError, LineReader};
use crate::protocol::{
    CANCELLED, INTERNAL_ERROR, INVALID_PARAMS, Line, PARSE_ERROR, RpcError, notified_call,
};

/// The longest line that any subnet's limits allow.
const LINE_BYTES: usize = 64 << 20;

/// The outcome of a call.
pub type Reply = Result<Box<RawValue>, RpcError>;

/// A worker whose calls are futures. A cancelled call's future is dropped.
pub trait AsyncWorker: Send + Sync + 'static {
    /// Answers a call; `params` is JSON.
    fn call(&self, method: &str, params: &str) -> impl Future<Output = Reply> + Send;
}

/// Parses a call's parameters.
///
/// # Errors
/// An `INVALID_PARAMS` error, to be sent as the reply.
pub fn parse_params<T: DeserializeOwned>(params: &str) -> Result<T, RpcError> {
    serde_json::from_str(params).map_err(|error| RpcError::new(INVALID_PARAMS, error.to_string()))
}

/// Answers calls from `input` on `output` until `input` ends. The node bounds how many run at once.
///
/// # Errors
/// The first failure to read or write.
pub async fn serve(
    worker: impl AsyncWorker,
    input: impl AsyncRead + Unpin,
    mut output: impl AsyncWrite + Unpin,
) -> std::io::Result<()> {
    let worker = Arc::new(worker);
    let mut lines = LineReader::new(input, LINE_BYTES);
    let mut running = JoinSet::new();
    let mut calls = HashMap::new();
    loop {
        let (id, reply): (Option<Box<RawValue>>, Reply) = tokio::select! {
            line = lines.next() => {
                let line = match line {
                    Ok(Some(line)) => line,
                    Ok(None) => return Ok(()),
                    Err(LineError::Io(error)) => return Err(error),
                    Err(LineError::TooLong(_)) => Vec::new(),
                };
                match Line::read(&line) {
                    Some(Line { id: Some(id), method: Some(method), params, .. }) => {
                        let worker = Arc::clone(&worker);
                        let params = String::from_utf8_lossy(params.unwrap_or(b"null")).into_owned();
                        let task = running.spawn(async move { worker.call(&method, &params).await });
                        calls.insert(task.id(), (id.to_owned(), task));
                        continue;
                    }
                    Some(Line { method: Some(method), params, .. }) => {
                        if method == "cancel" && let Some(id) = params.and_then(notified_call) {
                            let id = id.to_string();
                            let named = calls.values().filter(|(call, _)| call.get() == id);
                            named.for_each(|(_, task)| task.abort());
                        }
                        continue;
                    }
                    _ => (None, Err(RpcError::new(PARSE_ERROR, "the line is not a JSON-RPC call"))),
                }
            }
            Some(ended) = running.join_next_with_id() => {
                let (task, reply) = ended.unwrap_or_else(|error| {
                    let code = if error.is_cancelled() { CANCELLED } else { INTERNAL_ERROR };
                    (error.id(), Err(RpcError::new(code, error.to_string())))
                });
                (calls.remove(&task).map(|(id, _)| id), reply)
            }
        };

        let (key, value) = match reply {
            // Keep the reply on one line. Raw line breaks in JSON are only white space, so this is
            // safe.
            Ok(result) => ("result", result.get().replace(['\n', '\r'], " ")),
            Err(error) => ("error", json!(error).to_string()),
        };
        let id = id.as_deref().map_or("null", RawValue::get);
        let line = format!("{{\"jsonrpc\":\"2.0\",\"id\":{id},\"{key}\":{value}}}\n");
        output.write_all(line.as_bytes()).await?;
        output.flush().await?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Waits;

    impl AsyncWorker for Waits {
        async fn call(&self, method: &str, _: &str) -> Reply {
            if method == "wait" {
                std::future::pending::<()>().await;
            }
            Ok(RawValue::from_string("[1,\n2]".into()).unwrap())
        }
    }

    #[tokio::test]
    async fn calls_run_concurrently_and_a_cancelled_one_gets_a_reply() {
        let (node, worker) = tokio::io::duplex(1_024);
        let (input, output) = tokio::io::split(worker);
        let (replies, mut calls) = tokio::io::split(node);
        tokio::spawn(serve(Waits, input, output));
        let mut replies = LineReader::new(replies, 1_024);
        let mut exchange = async |lines: &str| {
            calls.write_all(lines.as_bytes()).await.unwrap();
            serde_json::from_slice::<serde_json::Value>(&replies.next().await.unwrap().unwrap())
                .unwrap()
        };
        let reply =
            exchange("{\"id\":1,\"method\":\"wait\"}\n{\"id\":2,\"method\":\"go\"}\n").await;
        assert_eq!(reply, json!({"jsonrpc": "2.0", "id": 2, "result": [1, 2]}));
        let reply = exchange("{\"method\":\"cancel\",\"params\":{\"id\":1}}\n").await;
        assert_eq!((&reply["id"], &reply["error"]["code"]), (&json!(1), &json!(CANCELLED)));
    }
}
