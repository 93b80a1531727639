//! Tests of input that exceeds a server's context, and of batches that exceed its limit.

use serde_json::{Value, json};

use super::{Response, ask, serve, whole};
use crate::{Output, Route, ServerError, ServerErrorKind, Vector};

const CONTEXT: usize = 400;

fn words(count: usize) -> String {
    "word ".repeat(count)
}

/// Counts the words in all strings of `value`.
fn count(value: &Value) -> usize {
    match value {
        Value::String(text) => text.split_whitespace().count(),
        Value::Array(items) => items.iter().map(count).sum(),
        Value::Object(members) => members.values().map(count).sum(),
        _ => 0,
    }
}

/// Builds a reply for any route. Each embedding is its text's word count.
fn reply(path: &str, body: &Value, usage: &Value) -> Response {
    if !path.starts_with("/v1/") {
        return whole(404, &json!({}));
    }
    let Some(texts) = body["input"].as_array() else {
        return whole(
            200,
            &json!({"choices": [{"text": "Hi", "finish_reason": "stop"}], "usage": usage}),
        );
    };
    let data: Vec<_> = texts.iter().map(|text| json!({"embedding": [count(text)]})).collect();
    whole(200, &json!({"data": data, "usage": usage}))
}

fn chat(messages: &[Value]) -> Value {
    let last = json!({"role": "user", "content": "And now?"});
    json!({"messages": messages.iter().chain([&last]).collect::<Vec<_>>()})
}

fn history(count: usize) -> Value {
    let turn = |role| json!({"role": role, "content": words(count / 2)});
    chat(&[turn("user"), turn("assistant")])
}

fn kind(result: Result<Output, ServerError>) -> Option<ServerErrorKind> {
    result.err().map(|error| error.kind)
}

#[tokio::test]
async fn truncated_input_is_a_context_length_error() {
    let cutting =
        |path: &str, body| reply(path, &body, &json!({"prompt_tokens": count(&body).min(CONTEXT)}));
    let server = serve(cutting).await;
    for (length, expected) in [(CONTEXT, None), (2 * CONTEXT, Some(ServerErrorKind::ContextLength))]
    {
        for (route, body) in [
            (Route::Chat, history(length)),
            (Route::Responses, json!({"input": words(length)})),
            (Route::Completions, json!({"prompt": words(length)})),
            (Route::Embeddings, json!({"input": words(length)})),
        ] {
            assert_eq!(kind(ask(&server, route, &body).await), expected, "{route:?}");
        }
    }
    let unspaced = chat(&[json!({"role": "user", "content": "文".repeat(50 * CONTEXT)})]);
    assert!(ask(&server, Route::Chat, &unspaced).await.is_err());
}

#[tokio::test]
async fn text_with_few_tokens_is_not_reported_as_truncated() {
    // Only the control request, which tests the server's token counts, has `max_tokens`.
    let tokens = |body: &Value| if body["max_tokens"] == 1 { count(body) } else { 20 };
    let server =
        serve(move |path, body| reply(path, &body, &json!({"prompt_tokens": tokens(&body)}))).await;
    let (long, image) = (words(1_000), format!("data:image/png;base64,{}", "A".repeat(50_000)));
    let call = json!({"id": "a", "function": {"name": "f", "arguments": long}});
    for message in [
        json!({"role": "user", "content": " ".repeat(50_000) + &"-".repeat(50_000)}),
        json!({"role": "user", "content": "\u{200b} \0 /think <image> ".repeat(1_000)}),
        json!({"role": "user", "content": [{"type": "image_url", "image_url": {"url": image}}]}),
        json!({"role": "assistant", "content": "Hi", "reasoning_content": long}),
        json!({"role": "assistant", "content": format!("{long}</think>Hi")}),
        json!({"role": "assistant", "content": long, "tool_calls": [call]}),
        json!({"role": "tool", "content": long, "tool_call_id": "a"}),
    ] {
        assert_eq!(kind(ask(&server, Route::Chat, &chat(&[message])).await), None);
    }
    assert!(ask(&server, Route::Chat, &history(1_000)).await.is_err(), "truncation is detected");
}

#[tokio::test]
async fn unreliable_token_counts_are_not_reported_as_truncation() {
    type Counting = fn(usize, usize) -> Value;
    let countings: [Counting; 4] = [
        |_, _| json!(null),
        |_, _| json!({"prompt_tokens": 7}),
        |all, cached| json!({"prompt_tokens": all - cached}),
        |all, cached| json!({"prompt_tokens": all - cached, "prompt_tokens_details": {"cached_tokens": cached}}),
    ];
    for counting in countings {
        let mut last = Value::Null;
        let server = serve(move |path, body| {
            let cached = if std::mem::replace(&mut last, body.clone()) == body {
                count(&body).saturating_sub(1)
            } else {
                0
            };
            reply(path, &body, &counting(count(&body), cached))
        });
        let server = server.await;
        for _ in 0..2 {
            assert_eq!(kind(ask(&server, Route::Chat, &history(1_000)).await), None);
        }
    }
}

/// Mocks Ollama or TEI: the native routes honour `truncate: false`, and the OpenAI routes report no
/// usage.
fn with_switch(page: &'static str, about: Value) -> impl FnMut(&str, Value) -> Response {
    move |path, body| {
        let is_long = count(&body) > CONTEXT && body["truncate"] == false;
        let refusal = json!({"error": "the input length exceeds the context length"});
        match path {
            _ if path == page => whole(200, &about),
            "/api/chat" | "/api/generate" | "/api/embed" | "/embed" if is_long => {
                whole(400, &refusal)
            }
            "/api/embed" => whole(200, &json!({"embeddings": [[1]], "prompt_eval_count": 5})),
            "/embed" => whole(200, &json!([[1]])),
            _ => reply(path, &body, &Value::Null),
        }
    }
}

#[tokio::test]
async fn servers_with_a_switch_against_truncation_refuse_long_input_themselves() {
    let ollama = serve(with_switch("/api/version", json!({"version": "0.24.0"}))).await;
    let tei = serve(with_switch("/info", json!({"auto_truncate": true}))).await;
    for (length, expected) in
        [(CONTEXT - 50, None), (CONTEXT + 2, Some(ServerErrorKind::ContextLength))]
    {
        for (server, route, body) in [
            (&ollama, Route::Chat, history(length)),
            (&ollama, Route::Completions, json!({"prompt": words(length)})),
            (&ollama, Route::Embeddings, json!({"input": words(length)})),
            (&tei, Route::Embeddings, json!({"input": words(length)})),
        ] {
            assert_eq!(kind(ask(server, route, &body).await), expected, "{route:?}");
        }
    }
}

#[tokio::test]
async fn embeddings_are_split_into_batches_that_the_server_takes() {
    let server = serve(|path, body| {
        let texts = body["input"].as_array().cloned().unwrap_or_default();
        if texts.len() > 32 {
            let message = format!("batch size {} > maximum allowed batch size 32", texts.len());
            return whole(422, &json!({"message": message, "code": 422, "type": "Validation"}));
        }
        if texts.iter().any(|text| count(text) > CONTEXT) {
            let message = "input is too large to process. increase the physical batch size";
            return whole(500, &json!({"error": {"code": 500, "message": message}}));
        }
        reply(path, &body, &json!({"prompt_tokens": count(&body["input"])}))
    });
    let (server, mut texts) = (server.await, (1..=101).map(words).collect::<Vec<_>>());
    let output = ask(&server, Route::Embeddings, &json!({"input": texts})).await.unwrap();
    let lengths: Vec<_> = output.vectors().iter().flat_map(Vector::values).copied().collect();
    assert_eq!(lengths, (1..=101_u8).map(f32::from).collect::<Vec<_>>());
    assert_eq!(output.usage.prompt_tokens, 101 * 102 / 2);
    texts[70] = words(CONTEXT + 1);
    let refused = ask(&server, Route::Embeddings, &json!({"input": texts})).await;
    assert_eq!(kind(refused), Some(ServerErrorKind::ContextLength));
}
