//! Forced decoding with vLLM's `prompt_logprobs`. It follows vLLM's documentation and has been tested
//! against a scripted server only.

use ganglion_openai::ServerError;
use serde_json::{Value, json};

use super::reference::{ALTERNATIVES, Forcing, Position, Reference, unexpected};

async fn tokenize(reference: &Reference, mut body: Value) -> Result<Vec<u64>, ServerError> {
    body["model"] = reference.described.model.as_str().into();
    let mut tokenized: Value = reference.post("/tokenize", body).await?;
    let tokens =
        tokenized.get_mut("tokens").and_then(|tokens| serde_json::from_value(tokens.take()).ok());
    tokens.ok_or_else(|| unexpected("the server does not tokenize"))
}

pub(super) async fn force(
    reference: &Reference,
    forcing: Forcing<'_>,
) -> Result<Vec<Position>, ServerError> {
    let prompt =
        tokenize(reference, json!({"messages": forcing.messages, "add_generation_prompt": true}))
            .await?;
    let mut answer =
        tokenize(reference, json!({"prompt": forcing.answer, "add_special_tokens": false})).await?;
    if answer.len() < forcing.ended_below {
        // The end token is what the template puts after a finished answer.
        let mut messages = forcing.messages.as_array().cloned().unwrap_or_default();
        messages.push(json!({"role": "assistant", "content": forcing.answer}));
        let whole =
            tokenize(reference, json!({"messages": messages, "add_generation_prompt": false}))
                .await?;
        let end = whole.strip_prefix(&[&prompt[..], &answer].concat()[..]).and_then(<[u64]>::first);
        answer.push(*end.ok_or_else(|| unexpected("the chat template changes the answer"))?);
    }
    answer.truncate(forcing.tokens_max);
    let body = json!({
        "model": reference.described.model, "prompt": ([&prompt[..], &answer].concat()),
        "max_tokens": 1, "temperature": 0, "prompt_logprobs": ALTERNATIVES,
    });
    let response: Value = reference.post("/v1/completions", body).await?;
    let position = |(at, token): (usize, &u64)| {
        let candidates =
            response["choices"][0]["prompt_logprobs"][prompt.len() + at].as_object()?;
        let logprob = |candidate: &Value| candidate["logprob"].as_f64();
        Some(Position::new(
            logprob(candidates.get(&token.to_string())?)?,
            candidates.values().filter_map(logprob),
        ))
    };
    let positions: Option<_> = answer.iter().enumerate().map(position).collect();
    positions.ok_or_else(|| unexpected("the server does not return prompt_logprobs"))
}
