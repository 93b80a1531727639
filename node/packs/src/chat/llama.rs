//! Forced decoding with an unmodified `llama-server`.
//!
//! Each position is one request for one token, forced with `logit_bias`; the prompt cache makes that
//! as cheap as generating. The probabilities that it reports are those before the bias. A token
//! grammar would need one request only, but aborts the server on a token that splits a character.
//!
//! The `/completion` requests follow `/apply-template` and `/tokenize`, and each reports the 20
//! likeliest tokens. A token that is part of a character cannot be forced: it gets its listed
//! probability, or else the least of the 20. A server that reports an end token in `/props` is
//! taken for `llama-server`.

use ganglion_openai::ServerError;
use serde::Deserialize;
use serde_json::{Value, json};

use super::reference::{
    ALTERNATIVES, Candidate, Members, Prediction, Prompt, Reference, Token, unexpected,
};

/// Number of prompt tokens prefilled per request. The server finishes a batch even if its request
/// is cancelled, so a large batch would delay a scoring round.
const PREFILL_TOKENS: usize = 256;

#[derive(Debug, Deserialize)]
struct Tokenized<T> {
    tokens: Vec<T>,
}

#[derive(Debug, Deserialize)]
struct TokenPiece {
    id: u32,
    piece: Piece,
}

/// A token's text, or its raw bytes if it is not valid UTF-8.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Piece {
    Text(String),
    Bytes(Vec<u8>),
}

#[derive(Debug, Deserialize)]
struct Completion {
    #[serde(default)]
    completion_probabilities: Vec<TokenLogprob>,
    stop_type: Option<String>,
}

#[derive(Debug, Deserialize)]
struct TokenLogprob {
    id: u32,
    /// The token's bytes, which are empty for a control token.
    bytes: Option<Vec<u8>>,
    logprob: f64,
    #[serde(default)]
    top_logprobs: Vec<Self>,
}

pub(super) async fn tokenize(reference: &Reference, text: &str) -> Result<Vec<Token>, ServerError> {
    let body =
        json!({"content": text, "add_special": false, "parse_special": true, "with_pieces": true});
    let Tokenized::<TokenPiece> { tokens } = reference.post("/tokenize", body).await?;
    let token = |TokenPiece { id, piece }| match piece {
        Piece::Text(text) => Token { id, bytes: Some(text.into_bytes()) },
        Piece::Bytes(bytes) => Token { id, bytes: Some(bytes) },
    };
    Ok(tokens.into_iter().map(token).collect())
}

pub(super) async fn ids(
    reference: &Reference,
    text: &str,
    add_special: bool,
) -> Result<Vec<u32>, ServerError> {
    let body = json!({"content": text, "add_special": add_special, "parse_special": true});
    Ok(reference.post::<Tokenized<u32>>("/tokenize", body).await?.tokens)
}

pub(super) async fn render(reference: &Reference, request: Members) -> Result<Prompt, ServerError> {
    let templated: Value = reference.post_members("/apply-template", request).await?;
    let text = templated["prompt"].as_str().unwrap_or_default().to_owned();
    Ok(Prompt { ids: ids(reference, &text, true).await?, text })
}

async fn force(reference: &Reference, context: &[u32], id: u32) -> Result<Completion, ServerError> {
    let body = json!({
        "prompt": context, "n_predict": 1, "n_probs": ALTERNATIVES, "temperature": 0, "cache_prompt": true,
        "logit_bias": [[id, 1_000]], "response_fields": ["completion_probabilities", "stop_type"],
    });
    reference.post("/completion", body).await
}

/// Forces `token` after `context`. The server refuses to emit part of a character, so `stand_in` is
/// forced instead of such a token. The token then gets its probability from the listed
/// alternatives, or the lowest listed one if it is absent.
pub(super) async fn predict(
    reference: &Reference,
    context: &[u32],
    token: &Token,
    stand_in: u32,
) -> Result<Prediction, ServerError> {
    let is_partial = token.bytes.as_ref().is_some_and(|bytes| std::str::from_utf8(bytes).is_err());
    let id = if is_partial { stand_in } else { token.id };
    let listed = force(reference, context, id).await?.completion_probabilities.pop();
    let listed = listed.filter(|entry| entry.id == id && !entry.top_logprobs.is_empty());
    let TokenLogprob { mut logprob, top_logprobs: top, .. } =
        listed.ok_or_else(|| unexpected("the server did not force the token"))?;
    if is_partial {
        let least = top.iter().map(|entry| entry.logprob).fold(0.0, f64::min);
        logprob =
            top.iter().find(|entry| entry.id == token.id).map_or(least, |entry| entry.logprob);
    }
    let top = top.into_iter().map(|TokenLogprob { id, logprob, bytes, .. }| Candidate {
        id,
        logprob,
        bytes,
    });
    let forced = Candidate { id: token.id, logprob, bytes: token.bytes.clone() };
    Ok(Prediction::new(forced, top.collect()))
}

pub(super) async fn prefill(
    reference: &Reference,
    context: &[u32],
    seen: usize,
    any: u32,
) -> Result<(), ServerError> {
    for length in (seen + PREFILL_TOKENS..context.len()).step_by(PREFILL_TOKENS) {
        force(reference, &context[..length], any).await?;
    }
    Ok(())
}

/// Returns whether the server stops generating at this token.
pub(super) async fn is_end(
    reference: &Reference,
    context: &[u32],
    id: u32,
) -> Result<bool, ServerError> {
    Ok(force(reference, context, id).await?.stop_type.as_deref() == Some("eos"))
}
