//! Forced decoding with vLLM's `prompt_logprobs`: one request scores many tokens.
//!
//! That `/v1/completions` request follows `/tokenize` and `/detokenize`, and each correction needs
//! another.

use std::collections::BTreeMap;

use ganglion_openai::{ServerError, ServerErrorKind};
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::reference::{
    ALTERNATIVES, Candidate, Members, Prediction, Prompt, Reference, Token, unexpected,
};

/// Tokens that end an answer in the common model families. vLLM does not report a model's own list.
const END_TOKENS: [&str; 12] = [
    "</s>",
    "<eos>",
    "<end_of_turn>",
    "<turn|>",
    "<|end|>",
    "<|end_of_text|>",
    "<|endoftext|>",
    "<|eom_id|>",
    "<|eot_id|>",
    "<|im_end|>",
    "<|observation|>",
    "<|user|>",
];

#[derive(Debug, Deserialize)]
struct Tokenized {
    tokens: Vec<u32>,
}

#[derive(Debug, Deserialize)]
struct Completion {
    choices: Vec<Scored>,
}

#[derive(Debug, Deserialize)]
struct Scored {
    /// One entry per prompt token. Only the entries of the forced tokens are parsed.
    prompt_logprobs: Option<Vec<Box<RawValue>>>,
}

#[derive(Debug, Deserialize)]
struct TokenLogprob {
    logprob: f64,
    decoded_token: Option<String>,
}

pub(super) async fn ids(reference: &Reference, text: &str) -> Result<Vec<u32>, ServerError> {
    let body = json!({"prompt": text, "add_special_tokens": false});
    Ok(reference.post::<Tokenized>("/tokenize", body).await?.tokens)
}

pub(super) async fn render(
    reference: &Reference,
    mut request: Members,
) -> Result<Prompt, ServerError> {
    request.insert("add_generation_prompt".into(), RawValue::TRUE.to_owned());
    let Tokenized { tokens } = reference.post_members("/tokenize", request).await?;
    let text = match reference.post("/detokenize", json!({"tokens": tokens})).await {
        // Plain answers can be verified without the prompt's text, so `/detokenize` is optional.
        Err(error) if error.kind == ServerErrorKind::NotFound => Value::Null,
        text => text?,
    };
    Ok(Prompt { ids: tokens, text: text["prompt"].as_str().unwrap_or_default().to_owned() })
}

pub(super) async fn predict(
    reference: &Reference,
    context: &[u32],
    tokens: &[Token],
) -> Result<Vec<Prediction>, ServerError> {
    let prompt: Vec<_> =
        context.iter().copied().chain(tokens.iter().map(|token| token.id)).collect();
    let body = json!({"prompt": prompt, "max_tokens": 1, "temperature": 0, "prompt_logprobs": ALTERNATIVES});
    let Completion { mut choices } = reference.post("/v1/completions", body).await?;
    let rows = choices.pop().and_then(|choice| choice.prompt_logprobs).unwrap_or_default();
    let prediction = |(at, token): (usize, &Token)| {
        let row: BTreeMap<u32, TokenLogprob> =
            serde_json::from_str(rows.get(context.len() + at)?.get()).ok()?;
        let candidate = |(id, listed): (u32, TokenLogprob)| Candidate {
            id,
            logprob: listed.logprob,
            bytes: listed.decoded_token.map(String::into_bytes),
        };
        let top: Vec<_> = row.into_iter().map(candidate).collect();
        Some(Prediction::new(top.iter().find(|entry| entry.id == token.id)?.clone(), top))
    };
    let predictions: Option<_> = tokens.iter().enumerate().map(prediction).collect();
    predictions.ok_or_else(|| unexpected("the server does not return prompt_logprobs"))
}

pub(super) fn is_end(token: &Candidate) -> bool {
    END_TOKENS.iter().any(|end| Some(end.as_bytes()) == token.bytes.as_deref())
}
