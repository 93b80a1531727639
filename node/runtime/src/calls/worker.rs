//! Answers an OpenAI call with a worker process, such as a miner of the Python SDK.

use futures::future::Either;
use ganglion_gateway::wire::Failure;
use ganglion_openai::{Output, OutputError, Request, Route};
use ganglion_worker::CHUNKS_MAX;
use tokio::sync::mpsc;

use super::server::Admitted;
use crate::network::task_server::{Server, failure};

const LOG: &str = "ganglion::calls";

fn unusable(error: OutputError) -> Failure {
    tracing::warn!(target: LOG, %error, "the worker's answer to a call cannot be used; see docs/spec/worker.md");
    match error {
        OutputError::TooLarge => Failure::TooLarge,
        OutputError::Unsupported => Failure::Invalid,
        _ => Failure::Failed,
    }
}

pub(super) async fn ask(
    node: &Server,
    call: &Admitted<'_>,
    request: &Request,
    output: &mut Output,
) -> Result<(), Failure> {
    let worker = node.workers.running().ok_or(Failure::NoWorker)?;
    let (sender, mut chunks) = mpsc::channel(CHUNKS_MAX);
    let sender = (request.route != Route::Embeddings).then_some(sender);
    let caller = Some(node.caller(call.from));
    let forward = worker.forward_streamed(request.to_input(), caller, call.limit, sender);
    let mut forward = std::pin::pin!(forward);

    let mut deltas = Vec::new();
    loop {
        let next = async {
            tokio::select! {
                // Poll chunks first, because they all precede the result.
                biased;
                Some(chunk) = chunks.recv() => Either::Left(chunk),
                result = &mut forward => Either::Right(result),
            }
        };
        let result = match call.with_heartbeats(next).await? {
            Either::Left(chunk) => {
                output.parse_chunk(chunk.get().as_bytes(), &mut deltas).map_err(unusable)?;
                call.send_deltas(&mut deltas).await?;
                continue;
            }
            Either::Right(result) => {
                result.map_err(|error| failure(call.from, &error, &error.to_string()))?
            }
        };

        // Chunks may have arrived together with the result.
        while let Ok(chunk) = chunks.try_recv() {
            output.parse_chunk(chunk.get().as_bytes(), &mut deltas).map_err(unusable)?;
        }
        output.parse_result(&result, &mut deltas).map_err(unusable)?;
        output.reasons().map_err(unusable)?;
        return call.send_deltas(&mut deltas).await;
    }
}
