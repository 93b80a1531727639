//! The pack `embeddings-fidelity`: vectors must point where the reference model's do.

use ganglion_openai::{Output, Request, Route, ServerError, ServerErrorKind, Vector};
use serde_json::{Value, json};

use crate::chat::prompts;
use crate::chat::reference::Reference;
use crate::served::draw::{self, Draw, MINER_SEED};
use crate::served::params::{Params, fraction};

/// Texts in one task.
const TEXTS: u32 = 4;
const OUTPUT_BYTES: usize = 16 << 20;

/// A round's task. Its `input` is only a sample; each miner embeds texts of its own.
pub(crate) fn task(draw: &mut Draw) -> Value {
    json!({"input": [prompts::question(draw)], MINER_SEED: draw.seed()})
}

pub(crate) fn prepare(task: &[u8], hotkey: &str) -> Option<Vec<u8>> {
    draw::for_miner(task, hotkey, "input", |draw| {
        (0..TEXTS).map(|_| draw::mark(&prompts::question(draw))).collect()
    })
}

pub(crate) fn probe(draw: &mut Draw) -> Value {
    let count = draw.pick(&[0, 0, 1, 2, 5, 9]);
    let mut text = || {
        (0..=draw.below(4)).map(|_| prompts::varied_question(draw)).collect::<Vec<_>>().join(" ")
    };
    let input: Value =
        if count == 0 { text().into() } else { (0..count).map(|_| text()).collect() };
    json!({"input": input, "encoding_format": draw.pick(&["base64", "float"])})
}

async fn embed(reference: &Reference, request: &Value) -> Result<Output, ServerError> {
    let request = Request::parse(Route::Embeddings, request.to_string().as_bytes());
    let request =
        request.map_err(|invalid| ServerError::new(ServerErrorKind::Invalid, invalid.message))?;
    let mut output = Output::new(&request, OUTPUT_BYTES);
    reference.server.ask(&request, &reference.described.model).await?.finish(&mut output).await?;
    Ok(output)
}

pub(crate) async fn control(reference: &Reference) -> Result<(), ServerError> {
    embed(reference, &json!({"input": "Hello"})).await.map(drop)
}

/// One minus the cosine; the largest possible value for vectors that cannot be compared.
fn cosine_distance(one: &Vector, other: &Vector) -> f64 {
    let dot = |a: &Vector, b: &Vector| -> f64 {
        a.values().iter().zip(b.values()).map(|(a, b)| f64::from(*a) * f64::from(*b)).sum()
    };
    let cosine = dot(one, other) / (dot(one, one) * dot(other, other)).sqrt();
    if one.values().len() == other.values().len() && cosine.is_finite() {
        1.0 - cosine
    } else {
        2.0
    }
}

/// The largest distance of an answer's vectors from the reference's.
pub(crate) async fn distance(
    reference: &Reference,
    request: &Value,
    answer: &Output,
) -> Result<f64, ServerError> {
    let expected = embed(reference, request).await?;
    Ok(expected
        .vectors()
        .iter()
        .zip(answer.vectors())
        .map(|(a, b)| cosine_distance(a, b))
        .fold(0.0, f64::max))
}

pub(crate) fn judge(distance: f64, params: &Params) -> Result<(), String> {
    let limit = fraction(params.max_distance);
    if distance <= limit {
        return Ok(());
    }
    Err(format!(
        "it does not serve the pinned model: a vector's cosine distance is {distance:.4}, over {limit}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_direction_of_a_comparable_vector_counts() {
        let from = |values: Value| {
            cosine_distance(
                &serde_json::from_value(json!([3, 4])).unwrap(),
                &serde_json::from_value(values).unwrap(),
            )
        };
        assert_eq!(
            [json!([6, 8]), json!([-4, 3]), json!([0, 0]), json!([3, 4, 0]), json!([3])].map(from),
            [0.0, 1.0, 2.0, 2.0, 2.0]
        );
    }
}
