//! A mock reference server with the API of `llama-server` or vLLM.
//!
//! Its model generates a fixed list of tokens after the expected prompt, and `?` after any other.

use std::sync::{Arc, Mutex};

use axum::extract::{Json, State};
use axum::http::{StatusCode, Uri};
use serde_json::{Map, Value, json};
use tokio::sync::Notify;

const BEST: f64 = -0.01;
const UNLIKELY: f64 = -9.0;
/// Control tokens, which `llama-server` reports with empty text.
const CONTROL: [&str; 6] =
    ["<|turn|>", "<|end|>", "<|endoftext|>", "<|channel|>", "[THINK]", "[/THINK]"];
/// The tokenizer's vocabulary, apart from control tokens and single bytes.
const WORDS: [&str; 12] = [
    "Hello", " Hello", " world", " more", "Plan", " well", "<think>", "</think>", "<call>",
    " Paris", "Paris", "Rome",
];
/// Tokens that the model generates but the tokenizer never produces.
const MODEL_ONLY: [&str; 3] = ["\n\n", ".\n", "Hello world"];
/// A prediction request hangs forever if its prompt contains this word.
pub(super) const STALLS: &str = "stall";

#[derive(Debug, Default)]
pub(super) struct Model {
    pub(super) is_vllm: bool,
    /// Whether the tokenizer adds a space at the start and after each control token, like
    /// `SentencePiece`.
    pub(super) adds_space: bool,
    /// The start of every prompt.
    pub(super) header: String,
    /// The header that the model expects, if it differs from the rendered `header`.
    pub(super) miner_header: Option<String>,
    /// Suffix of the generation prompt, unless thinking is off. Earlier answers are rendered
    /// without it.
    pub(super) opening: &'static str,
    pub(super) writes: Vec<&'static str>,
    /// Tokens that are likelier than those of `writes`, by position.
    pub(super) prefers: Vec<(usize, &'static str)>,
    /// The message that `/v1/chat/completions` returns.
    pub(super) chat_reply: Value,
    pub(super) stalled: Notify,
    pub(super) templated: Mutex<Vec<String>>,
}

fn named() -> impl Iterator<Item = (u64, &'static str)> + Clone {
    (256..).zip(CONTROL.into_iter().chain(WORDS).chain(MODEL_ONLY))
}

fn id(piece: &str) -> u64 {
    let byte = || (piece.len() == 1).then(|| piece.as_bytes()[0].into());
    named().find(|(_, name)| *name == piece).map(|(id, _)| id).or_else(byte).expect(piece)
}

fn bytes(id: u64) -> Vec<u8> {
    let name = |_| named().find(|(other, _)| *other == id).unwrap().1.into();
    u8::try_from(id).map_or_else(name, |byte| vec![byte])
}

fn is_control(id: u64) -> bool {
    (256..256 + CONTROL.len() as u64).contains(&id)
}

fn detokenize(ids: &[u64]) -> String {
    String::from_utf8_lossy(&ids.iter().flat_map(|id| bytes(*id)).collect::<Vec<_>>()).into()
}

/// Splits `text` into one token per character.
pub(super) fn letters(text: &'static str) -> Vec<&'static str> {
    (0..text.len()).map(|at| &text[at..=at]).collect()
}

impl Model {
    fn tokenize(&self, text: &str) -> Vec<u64> {
        let (mut rest, mut ids) = (text.as_bytes().to_vec(), Vec::new());
        while !rest.is_empty() {
            let is_first = self.adds_space && ids.last().is_none_or(|id| is_control(*id));
            if is_first && !CONTROL.iter().any(|name| rest.starts_with(name.as_bytes())) {
                rest.insert(0, b' ');
            }
            let fits = named().filter(|(_, name)| rest.starts_with(name.as_bytes()));
            let word = fits
                .filter(|(_, name)| !MODEL_ONLY.contains(name))
                .max_by_key(|token| token.1.len());
            let id = word.map_or_else(|| rest[0].into(), |(id, _)| id);
            rest.drain(..bytes(id).len());
            ids.push(id);
        }
        ids
    }

    /// Applies the chat template, which trims messages and puts a space before the end token.
    fn render(&self, request: &Value) -> String {
        let mut prompt = self.header.clone();
        for message in request["messages"].as_array().unwrap() {
            let (role, content) = (&message["role"], message["content"].as_str().unwrap());
            prompt += &format!("<|turn|>{}\n{}", role.as_str().unwrap(), content.trim());
            for call in message["tool_calls"].as_array().into_iter().flatten() {
                let (name, arguments) = (&call["function"]["name"], &call["function"]["arguments"]);
                prompt += &format!("<call>{name}:{};", arguments.as_str().unwrap());
            }
            prompt += " <|end|>";
        }
        let is_off = request["chat_template_kwargs"]["enable_thinking"] == false;
        format!("{prompt}<|turn|>assistant\n{}", if is_off { "" } else { self.opening })
    }

    /// Returns the likeliest tokens after `text`.
    fn top(&self, text: &str) -> Vec<(u64, f64)> {
        let header = self.miner_header.as_ref().unwrap_or(&self.header);
        let answer = if text.starts_with(header) { text.rsplit_once("assistant\n") } else { None };
        let mut rest = answer.and_then(|(_, answer)| answer.strip_prefix(self.opening));
        for (at, token) in self.writes.iter().enumerate() {
            if rest == Some("") {
                return match self.prefers.iter().find(|(place, _)| *place == at) {
                    Some((_, other)) => vec![(id(other), BEST), (id(token), UNLIKELY)],
                    None => vec![(id(token), BEST)],
                };
            }
            rest = rest.and_then(|rest| rest.strip_prefix(token));
        }
        vec![(id("?"), BEST)]
    }

    fn llama_prediction(&self, context: &[u64], forced: u64) -> Value {
        let top = self.top(&detokenize(context));
        let listed = |(id, logprob): &(u64, f64)| json!({"id": id, "logprob": logprob, "bytes": if is_control(*id) { vec![] } else { bytes(*id) }});
        let mut chosen =
            listed(top.iter().find(|token| token.0 == forced).unwrap_or(&(forced, UNLIKELY)));
        chosen["top_logprobs"] = top.iter().map(listed).collect();
        let stops = [id("<|end|>"), id("<|endoftext|>")].contains(&forced);
        json!({"completion_probabilities": [chosen], "stop_type": if stops { "eos" } else { "limit" }})
    }

    fn vllm_prediction(&self, prompt: &[u64]) -> Value {
        let mut text = String::new();
        let rows = prompt.iter().map(|token| {
            let listed = |(id, logprob): (u64, f64)| {
                (id.to_string(), json!({"logprob": logprob, "decoded_token": detokenize(&[id])}))
            };
            let all = [(*token, UNLIKELY)].into_iter().chain(self.top(&text));
            text += &detokenize(&[*token]);
            all.map(listed).collect::<Map<_, _>>()
        });
        json!({"choices": [{"prompt_logprobs": rows.collect::<Vec<_>>()}]})
    }

    pub(super) async fn serve(self) -> (String, Arc<Self>) {
        let model = Arc::new(self);
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let router = axum::Router::new().fallback(respond).with_state(Arc::clone(&model));
        tokio::spawn(axum::serve(listener, router).into_future());
        (url, model)
    }
}

async fn respond(
    State(model): State<Arc<Model>>,
    uri: Uri,
    text: String,
) -> Result<Json<Value>, StatusCode> {
    let body: Value = serde_json::from_str(&text).unwrap_or_default();
    // Require the model name, as `llama-server` does in router mode.
    if !body.is_null() && body["model"] != "m" {
        return Err(StatusCode::BAD_REQUEST);
    }
    let ids = |ids: &Value| serde_json::from_value::<Vec<u64>>(ids.clone()).unwrap_or_default();
    let prompt = ids(&body["prompt"]);
    if detokenize(&prompt).contains(STALLS) {
        model.stalled.notify_one();
        std::future::pending::<()>().await;
    }
    if !body["messages"].is_null() {
        model.templated.lock().unwrap().push(text);
    }
    Ok(Json(match (uri.path(), model.is_vllm) {
        ("/v1/models", _) => json!({"data": [{"id": "m"}]}),
        ("/props", false) => json!({"total_slots": 2, "eos_token": "<|end|>"}),
        ("/apply-template", false) => json!({"prompt": model.render(&body)}),
        ("/tokenize", false) => {
            let token = |id: u64| match (body["with_pieces"] == true, String::from_utf8(bytes(id)))
            {
                (false, _) => id.into(),
                (true, Ok(piece)) => json!({"id": id, "piece": piece}),
                (true, Err(_)) => json!({"id": id, "piece": bytes(id)}),
            };
            let tokens = model.tokenize(body["content"].as_str().unwrap()).into_iter().map(token);
            json!({"tokens": tokens.collect::<Value>()})
        }
        ("/completion", false) => {
            model.llama_prediction(&prompt, body["logit_bias"][0][0].as_u64().unwrap())
        }
        ("/tokenize", true) => {
            let text = body["prompt"].as_str().map_or_else(|| model.render(&body), str::to_owned);
            json!({"tokens": model.tokenize(&text)})
        }
        ("/detokenize", true) => json!({"prompt": detokenize(&ids(&body["tokens"]))}),
        ("/v1/completions", true) => model.vllm_prediction(&prompt),
        ("/v1/chat/completions", _) => {
            json!({"choices": [{"message": model.chat_reply, "finish_reason": "length"}]})
        }
        ("/v1/embeddings", _) => {
            let vector = |text: &Value| json!({"embedding": [1, text.as_str().unwrap().len(), 9]});
            json!({"data": body["input"].as_array().unwrap().iter().map(vector).collect::<Value>()})
        }
        _ => return Err(StatusCode::NOT_FOUND),
    }))
}
