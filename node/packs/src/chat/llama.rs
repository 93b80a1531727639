//! Forced decoding with an unmodified `llama-server`.
//!
//! Each position is one request for one token, forced with `logit_bias`; the prompt cache makes that
//! as cheap as generating. The probabilities that it reports are those before the bias. A token
//! grammar would need one request only, but aborts the server on a token that splits a character.

use std::collections::VecDeque;

use ganglion_openai::ServerError;
use serde::Deserialize;
use serde_json::{Value, json};

use super::prompts::user;
use super::reference::{ALTERNATIVES, Forcing, Position, Reference, unexpected};

#[derive(Debug, Deserialize)]
struct Tokenized<T> {
    tokens: Vec<T>,
}

#[derive(Debug, Deserialize)]
struct Token {
    id: u32,
    piece: Piece,
}

/// Bytes if the token is not whole characters.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Piece {
    Text(String),
    Bytes(Vec<u8>),
}

impl Token {
    fn bytes(&self) -> &[u8] {
        match &self.piece {
            Piece::Text(text) => text.as_bytes(),
            Piece::Bytes(bytes) => bytes,
        }
    }
}

#[derive(Debug, Deserialize)]
struct Predicted {
    completion_probabilities: Vec<Candidate>,
}

#[derive(Debug, Deserialize)]
struct Candidate {
    id: u32,
    #[serde(default)]
    bytes: Vec<u8>,
    logprob: f64,
    #[serde(default)]
    top_logprobs: Vec<Self>,
}

/// The tokens of plain text, and the bytes that they spell.
async fn split(
    reference: &Reference,
    text: &str,
) -> Result<(VecDeque<Token>, Vec<u8>), ServerError> {
    let body =
        json!({"content": text, "add_special": false, "parse_special": false, "with_pieces": true});
    let Tokenized::<Token> { tokens } = reference.post("/tokenize", body).await?;
    let spelled = tokens.iter().flat_map(Token::bytes).copied().collect();
    Ok((tokens.into(), spelled))
}

async fn ids(
    reference: &Reference,
    text: &Value,
    add_special: bool,
) -> Result<Vec<u32>, ServerError> {
    let body = json!({"content": text, "add_special": add_special, "parse_special": true});
    Ok(reference.post::<Tokenized<u32>>("/tokenize", body).await?.tokens)
}

/// The log-probability of `token` after `context`, with the likeliest tokens there.
async fn predict(
    reference: &Reference,
    context: &[u32],
    token: u32,
) -> Result<Candidate, ServerError> {
    let body = json!({
        "prompt": context, "n_predict": 1, "n_probs": ALTERNATIVES, "temperature": 0, "cache_prompt": true,
        "logit_bias": [[token, 1_000]], "response_fields": ["completion_probabilities"],
    });
    let mut predicted: Predicted = reference.post("/completion", body).await?;
    let candidate = predicted
        .completion_probabilities
        .pop()
        .filter(|one| one.id == token && !one.top_logprobs.is_empty());
    candidate.ok_or_else(|| unexpected("the server did not force the token"))
}

/// As [`predict`], for part of a character, which the server refuses to emit. `stand_in` is forced
/// instead. A token that is not among the likeliest gets the least of their probabilities.
async fn predict_bytes(
    reference: &Reference,
    context: &[u32],
    token: u32,
    stand_in: u32,
) -> Result<Candidate, ServerError> {
    let top_logprobs = predict(reference, context, stand_in).await?.top_logprobs;
    let listed = top_logprobs.iter().find(|one| one.id == token).map(|one| one.logprob);
    let least = top_logprobs.iter().map(|one| one.logprob).fold(0.0, f64::min);
    Ok(Candidate { id: token, bytes: Vec::new(), logprob: listed.unwrap_or(least), top_logprobs })
}

/// A model may spell a word with other tokens than its tokenizer does. If the `forced` token is beyond
/// the `limit` and another that begins the remaining text is not, returns the longest of those with the
/// tokens of what follows.
async fn resplit<'a>(
    reference: &Reference,
    forced: &'a Candidate,
    remaining: &[u8],
    limit: f64,
) -> Result<Option<(&'a Candidate, VecDeque<Token>)>, ServerError> {
    let least = forced.top_logprobs.iter().map(|one| one.logprob).fold(f64::MIN, f64::max) - limit;
    let is_better =
        |one: &&Candidate| forced.logprob < least && one.logprob >= least && !one.bytes.is_empty();
    let mut others: Vec<_> = forced.top_logprobs.iter().filter(is_better).collect();
    others.sort_by_key(|one| std::cmp::Reverse(one.bytes.len()));
    for other in others {
        let Some(Ok(rest)) = remaining.strip_prefix(&other.bytes[..]).map(std::str::from_utf8)
        else {
            continue;
        };
        let (tokens, spelled) = split(reference, rest).await?;
        if spelled == rest.as_bytes() {
            return Ok(Some((other, tokens)));
        }
    }
    Ok(None)
}

/// The special token with which the chat template ends an answer. It may differ from the end token.
async fn end_of_turn(reference: &Reference) -> Option<u32> {
    const ANSWER: &str = "0123456789";
    let messages = json!([user("Hi"), {"role": "assistant", "content": ANSWER}, user("Hi")]);
    let templated: Value =
        reference.post("/apply-template", json!({"messages": messages})).await.ok()?;
    let after = templated["prompt"].as_str()?.split_once(ANSWER)?.1.trim_start();
    let special = *ids(reference, &after.into(), false).await.ok()?.first()?;
    (split(reference, after).await.ok()?.0.front()?.id != special).then_some(special)
}

pub(super) async fn force(
    reference: &Reference,
    forcing: Forcing<'_>,
    end: &str,
) -> Result<Vec<Position>, ServerError> {
    let templated: Value =
        reference.post("/apply-template", json!({"messages": forcing.messages})).await?;
    let mut context = ids(reference, &templated["prompt"], true).await?;
    let end = ids(reference, &end.into(), false)
        .await?
        .pop()
        .ok_or_else(|| unexpected("the model has no end token"))?;
    let (mut tokens, spelled) = split(reference, forcing.answer).await?;
    // SentencePiece models put a space first.
    if spelled != forcing.answer.as_bytes()
        && spelled.strip_prefix(b" ") != Some(forcing.answer.as_bytes())
    {
        return Err(unexpected("the text has bytes that the model cannot produce"));
    }
    let position = |logprob, at: &Candidate| {
        Position::new(logprob, at.top_logprobs.iter().map(|one| one.logprob))
    };
    let (mut positions, mut remaining) = (Vec::<Position>::new(), &spelled[..]);
    while let Some(token) = tokens.pop_front() {
        let forced = match token.piece {
            Piece::Text(_) => predict(reference, &context, token.id).await?,
            Piece::Bytes(_) => predict_bytes(reference, &context, token.id, end).await?,
        };
        let (mut chosen, mut length) = (&forced, token.bytes().len());
        if let Some((other, rest)) =
            resplit(reference, &forced, remaining, forcing.gap_limit).await?
        {
            (chosen, length, tokens) = (other, other.bytes.len(), rest);
        }
        context.push(chosen.id);
        remaining = &remaining[length..];
        positions.push(position(chosen.logprob, &forced));
        if positions.len() >= forcing.tokens_max
            || positions.last().is_some_and(|last| forcing.is_hasty && last.gap > forcing.gap_limit)
        {
            return Ok(positions);
        }
    }
    if positions.len() < forcing.ended_below {
        let forced = predict(reference, &context, end).await?;
        let turn_end = end_of_turn(reference).await;
        let ends = forced.top_logprobs.iter().filter(|one| Some(one.id) == turn_end);
        positions
            .push(position(ends.map(|one| one.logprob).fold(forced.logprob, f64::max), &forced));
    }
    Ok(positions)
}
