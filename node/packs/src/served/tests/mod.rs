//! Tests of the scorers against mock `llama-server` and vLLM references.

mod calls;
mod formats;
mod model;

use std::sync::Arc;

use ganglion_openai::Server;
use ganglion_worker::protocol::ScoreProbe;
use serde_json::value::to_raw_value;
use serde_json::{Value, json};

use self::model::Model;
use super::Scoring;
use super::params::Params;
use super::scorer::Scorer;

const END: &str = "<|end|>";

fn writes(tokens: &[&'static str]) -> Model {
    Model { writes: tokens.to_vec(), ..Model::default() }
}

async fn scorer(scoring: Scoring, model: Model) -> (Scorer, Arc<Model>) {
    let (url, model) = model.serve().await;
    let server = (Server::new(&url, None).unwrap(), Some("m".into()));
    (Scorer::new(scoring, Some(server), Params::default(), 1 << 20), model)
}

/// Creates one scorer with a `llama-server` reference and one with a vLLM reference.
async fn scorers(model: impl Fn() -> Model) -> Vec<(Scorer, Arc<Model>)> {
    let mut all = Vec::new();
    for is_vllm in [false, true] {
        all.push(scorer(Scoring::ChatFidelity, Model { is_vllm, ..model() }).await);
    }
    all
}

/// Builds a greedy request with the extra fields `members`, answered by `message`.
fn call(members: &Value, message: &Value) -> ScoreProbe {
    let mut input = json!({"messages": [{"role": "user", "content": "secret"}], "temperature": 0});
    input.as_object_mut().unwrap().extend(members.as_object().cloned().unwrap_or_default());
    let output = json!({"choices": [{"message": message, "finish_reason": "stop"}]});
    exchange(&input, &output)
}

fn exchange(input: &Value, output: &Value) -> ScoreProbe {
    let [input, output] = [input, output].map(|value| to_raw_value(value).unwrap());
    ScoreProbe { hotkey: "h".into(), source: 0, input, output, cut: false }
}

fn text(content: &str) -> Value {
    json!({"content": content})
}

fn reasoned(reasoning: &str, content: &str) -> Value {
    json!({"reasoning_content": reasoning, "content": content})
}
