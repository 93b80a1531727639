//! Checks a server's capacity: its context length, and whether it finishes a round in time.

use futures::StreamExt as _;
use ganglion_openai::{ServerError, ServerErrorKind};
use serde_json::{Value, json};
use tokio::time::{Duration, Instant, timeout_at};

use super::subject::{Subject, explain};
use super::{Finding, Plan};
use crate::chat::prompts::{self, user};
use crate::embeddings;
use crate::served::draw::{self, Draw};

/// A filler word that is one token in common vocabularies. The actual count is measured.
const FILLER: &str = " one";
/// Maximum number of filler words in a test input, which makes 1 MiB.
const WORDS_MAX: u64 = 1 << 18;
/// Task concurrency for a server that does not report its slots. Matches the miner's worker.
const DEFAULT_CONCURRENCY: u32 = 32;
/// Warn if a round takes more than this share of the answer time, because users' calls and network
/// delay would then make answers late.
const TIME_SHARE: f64 = 0.7;

/// Returns the server's prompt token count for an input with `words` filler words. In a chat they
/// go in the oldest message, which servers drop first.
async fn tokens_read(subject: &Subject, words: u64) -> Result<u64, ServerError> {
    let text = format!("Count:{}", FILLER.repeat(usize::try_from(words).unwrap_or(0)));
    let messages =
        json!([user(&text), {"role": "assistant", "content": "Yes."}, user("How many?")]);
    let body = if subject.is_chat {
        json!({"messages": messages, "max_tokens": 1, "temperature": 0})
    } else {
        json!({"input": text})
    };
    Ok(subject.ask(&body).await?.usage.prompt_tokens.into())
}

pub(super) async fn context(subject: &Subject, is_quick: bool) -> Finding {
    let Some(needed) = subject.params.context_length else {
        return Finding::skipped("the subnet has no context_length");
    };
    let remedy = subject.remedy(
        &format!("Put `PARAMETER num_ctx {needed}`"),
        &format!(
            "Give each request {needed} tokens: llama-server's -c is divided among its -np slots, and \
             embeddings also need -b and -ub; vLLM has --max-model-len, and SGLang --context-length."
        ),
    );
    match subject.model.described.context_length.or(subject.ollama_entry["context_length"].as_u64())
    {
        Some(length) if length < needed => {
            let message =
                format!("the server's context has {length} tokens, the subnet's {needed}");
            Finding::failed(message, remedy)
        }
        // Embeddings need a real test: `llama-server` limits them to its physical batch size, which
        // it does not report.
        Some(length) if subject.is_chat || is_quick => {
            Finding::passed(format!("{length} tokens; the subnet needs {needed}"))
        }
        None if is_quick => Finding::skipped("the server does not report its context"),
        _ => fill(subject, needed, &remedy).await.unwrap_or_else(|error| match error.kind {
            ServerErrorKind::ContextLength | ServerErrorKind::Invalid => Finding::failed(
                format!(
                    "the server does not read all of an input within {needed} tokens: {}",
                    explain(&error)
                ),
                &remedy,
            ),
            _ => Finding::warning(format!("a long input failed: {}", explain(&error)), &remedy),
        }),
    }
}

/// Sends an input that nearly fills the subnet's context.
async fn fill(subject: &Subject, needed: u64, remedy: &str) -> Result<Finding, ServerError> {
    const STEP: u64 = 16;
    let base = tokens_read(subject, 0).await?;
    let per_word = tokens_read(subject, STEP).await?.saturating_sub(base).div_ceil(STEP);
    let words = ((needed - needed / 20).saturating_sub(base) / per_word.max(1)).min(WORDS_MAX);
    let sent = base + words * per_word;
    let read = tokens_read(subject, words).await?;
    Ok(match per_word {
        0 => Finding::skipped("the server does not count tokens, so it may truncate unnoticed"),
        _ if read < sent - sent / 50 => Finding::failed(
            format!(
                "the server truncates silently: it read {read} of {sent} tokens, and the subnet allows {needed}"
            ),
            remedy,
        ),
        _ => Finding::passed(format!("the server read an input of {read} tokens")),
    })
}

/// Builds a task like those of a round. A fresh `seed` avoids hits in the server's prompt cache.
fn task(subject: &Subject, seed: u64, index: u32) -> Value {
    let draw = &mut Draw::new(&[&seed.to_be_bytes(), &index.to_be_bytes()]);
    if !subject.is_chat {
        let task = embeddings::prepare(embeddings::task(draw).to_string().as_bytes(), "");
        return task.and_then(|task| serde_json::from_slice(&task).ok()).unwrap_or_default();
    }
    let messages = [user(&draw::mark(&prompts::question(draw)))];
    json!({"messages": messages, "max_tokens": subject.params.max_tokens, "temperature": 0})
}

/// Sends the server one round's tasks, and checks that it finishes within the answer time.
pub(super) async fn speed(
    subject: &Subject,
    plan: &Plan,
    (tasks, time): (u32, Duration),
    progress: &mut impl FnMut(&str),
) -> Finding {
    let concurrency =
        plan.server.known_capacity(&subject.model.described).unwrap_or(DEFAULT_CONCURRENCY);
    let began = Instant::now();
    let seed = super::fresh_seed();
    let mut done = 0;
    let answer = async |index| subject.ask(&task(subject, seed, index)).await;
    let mut answers =
        futures::stream::iter(0..tasks).map(answer).buffer_unordered(concurrency as usize);

    let allowed = format!("the answer time of {:.1} s", time.as_secs_f64());
    let remedy =
        "Use faster hardware or more parallel slots, and set worker_concurrency to their number.";
    while done < tasks {
        progress(&format!("running a test round: {done} of {tasks} tasks within {allowed}"));
        match timeout_at(began + time, answers.next()).await {
            Ok(Some(Ok(_))) => done += 1,
            Ok(Some(Err(error))) => {
                return Finding::warning(
                    format!("with {concurrency} tasks at once, one failed: {}", explain(&error)),
                    "Set worker_concurrency to the number of requests that the server takes at once.",
                );
            }
            Ok(None) | Err(_) => {
                let message =
                    format!("too slow: {done} of a round's {tasks} tasks within {allowed}");
                return Finding::failed(message, remedy);
            }
        }
    }

    let taken = began.elapsed();
    let message = format!("a round's {tasks} tasks took {:.1} s of {allowed}", taken.as_secs_f64());
    if taken > time.mul_f64(TIME_SHARE) {
        Finding::warning(message, remedy)
    } else {
        Finding::passed(message)
    }
}
