//! Tests of verifying the answers to users' real requests.

use ganglion_worker::protocol::Score;
use serde_json::{Value, json};

use super::model::{Model, STALLS, letters};
use super::{END, call, exchange, reasoned, scorer, scorers, text, writes};
use crate::served::Scoring;

/// Checks each `(request, answer, verdict)` case against both kinds of reference.
async fn check(model: impl Fn() -> Model, cases: &[(&Value, Value, Option<bool>)]) {
    for (scorer, model) in scorers(model).await {
        for (request, message, passed) in cases {
            let verdict = scorer.score_call(&call(request, message)).await;
            let context = format!("vLLM: {}, {message}: {}", model.is_vllm, verdict.reason);
            assert_eq!(verdict.passed, *passed, "{context}");
            assert!(!verdict.reason.contains("secret"), "{context}");
        }
    }
}

fn hello() -> Model {
    writes(&["Hello", " world", " more", " more", ".\n", END])
}

const HELLO: &str = "Hello world more more.\n";

#[tokio::test]
async fn plain_requests_are_verified_under_the_users_sampling() {
    let turns = (0..21).map(|at| {
        json!({"role": if at % 2 == 0 { "user" } else { "assistant" }, "content": "secret ".repeat(3)})
    });
    for request in [
        json!({"messages": turns.collect::<Value>()}),
        json!({"temperature": 0.7, "top_p": 0.9, "top_k": 5, "seed": 1, "presence_penalty": 0}),
        json!({"temperature": 1.5}),
        json!({"temperature": 1, "min_p": 0.01}),
    ] {
        let cases = [(text(HELLO), true), (text("A secret."), false), (text(""), false)];
        check(hello, &cases.map(|(message, passes)| (&request, message, Some(passes)))).await;
    }
}

#[tokio::test]
async fn unverifiable_requests_get_no_verdict() {
    let ask = |last: Value| json!({"messages": [{"role": "user", "content": "x"}, last]});
    let image = json!([{"type": "image_url", "image_url": {"url": "data:image/png;base64,AA"}}]);
    let requests = [
        json!({"frequency_penalty": 2}),
        json!({"logit_bias": {"65": 100}}),
        json!({"temperature": 1, "min_p": 0}),
        ask(json!({"role": "user", "content": image})),
        ask(json!({"role": "assistant", "content": "Plan"})),
        ask(json!({"role": "user", "content": "x".repeat(17_000)})),
    ];
    check(hello, &requests.each_ref().map(|request| (request, text("Plan well"), None))).await;
}

#[tokio::test]
async fn a_stop_string_may_end_an_answer_inside_a_token() {
    let (stop, none) = (&json!({"stop": ["re."]}), &Value::Null);
    let cases = [
        (stop, text("Hello world more mo"), Some(true)),
        (none, text("Hello world more mo"), Some(false)),
        (stop, text("Plan well and Plan more"), Some(false)),
    ];
    check(hello, &cases).await;
}

#[tokio::test]
async fn a_server_may_ignore_the_switch_for_reasoning() {
    let model = || Model { opening: "<think>\n", ..writes(&["Plan", "</think>", "Hello", END]) };
    let off = &json!({"chat_template_kwargs": {"enable_thinking": false}});
    let cases =
        [(off, reasoned("Plan", "Hello"), Some(true)), (off, text("Plan well"), Some(false))];
    check(model, &cases).await;
}

#[tokio::test]
async fn json_is_judged_by_its_values_and_not_by_what_a_grammar_forced() {
    let tokens = [letters(r#"{"city":""#), vec!["Paris"], letters(r#"","n":12}"#), vec![END]];
    // Without the grammar, the model would write prose, another key, and no number.
    let prefers = vec![(0, "Hello"), (2, "t"), (16, "\"")];
    let model = || Model { prefers: prefers.clone(), ..writes(&tokens.concat()) };
    let json = &json!({"response_format": {"type": "json_object"}});
    let cases = [
        (json, text(r#"{"city":"Paris","n":12}"#), Some(true)),
        (json, text(r#"{"city":"Rome","n":12}"#), Some(false)),
        (json, text(r#"{"city":"Paris","n":13}"#), Some(false)),
        (json, text("Plan well"), Some(false)),
        (json, text("{}"), None),
    ];
    check(model, &cases).await;
}

fn tools() -> Value {
    let tool = |name| json!({"type": "function", "function": {"name": name}});
    json!({"tools": [tool("go"), tool("stay")]})
}

fn calls(name: &str, city: &str) -> Value {
    let function = json!({"name": name, "arguments": json!({"to": city}).to_string()});
    json!({"reasoning_content": "Plan", "tool_calls": [{"id": "1", "function": function}]})
}

#[tokio::test]
async fn a_tool_call_is_judged_by_the_decision_its_name_and_its_arguments() {
    let thought = vec!["<think>", "Plan", "</think>", "\n\n"];
    let made = [vec!["<call>"], letters(r#""go":{"to":""#), vec!["Paris"], letters(r#""};"#)];
    let calling = || writes(&[thought.clone(), made.concat()].concat());
    let (auto, mut required) = (&tools(), tools());
    required["tool_choice"] = "required".into();
    let cases = [
        (auto, calls("go", "Paris"), Some(true)),
        (auto, calls("go", "Rome"), Some(false)),
        (auto, calls("stay", "Paris"), Some(false)),
        (auto, reasoned("Plan", "Hello"), Some(false)),
        (&Value::Null, calls("go", "Paris"), Some(false)),
        (&required, calls("go", "Rome"), None),
    ];
    check(calling, &cases).await;
    let answering = || Model { prefers: vec![(4, "Hello")], ..calling() };
    check(answering, &[(auto, calls("go", "Paris"), Some(false))]).await;
}

#[tokio::test]
async fn a_schema_reaches_the_template_in_the_users_order() {
    let (scorer, model) = scorer(Scoring::ChatFidelity, hello()).await;
    let schema = r#"{"type":"object","properties":{"z":{},"a":{}}}"#;
    let mut call = call(&tools(), &text(HELLO));
    let input = call.input.get().replace(r#""go""#, &format!(r#""go","parameters":{schema}"#));
    call.input = serde_json::from_str(&input).unwrap();
    assert_eq!(scorer.score_call(&call).await.passed, Some(true));
    assert!(model.templated.lock().unwrap().concat().contains(schema));
}

#[tokio::test]
async fn a_round_does_not_wait_for_a_real_call() {
    let (scorer, model) = scorer(Scoring::ChatFidelity, hello()).await;
    let stalling = call(&json!({"messages": [{"role": "user", "content": STALLS}]}), &text(HELLO));
    let task = scorer.make_task("seed", 0, 0).unwrap();
    let response = json!({"uid": 0, "hotkey": "h", "output": HELLO, "latency_ms": 1});
    let score = json!({"task": "chat", "input": task.input, "secret": task.secret, "responses": [response]});
    let score: Score = serde_json::from_str(&score.to_string()).unwrap();
    let round = async {
        model.stalled.notified().await;
        let reply = scorer.reply(&score).await;
        // The round interrupted the user call's verification, which now restarts.
        model.stalled.notified().await;
        reply
    };
    tokio::select! {
        reply = round => assert_eq!(reply["scores"], json!([1.0])),
        verdict = scorer.score_call(&stalling) => panic!("{verdict:?}"),
    }
}

#[tokio::test]
async fn embeddings_are_compared_and_the_quiz_takes_any_answer() {
    let (embeddings, _) = scorer(Scoring::EmbeddingsFidelity, Model::default()).await;
    for (input, output, passed) in [
        (json!({"input": ["a", "bbbb"]}), json!([[1, 1, 9], [1, 4, 9]]), true),
        (json!({"input": ["a", "bbbb"]}), json!([[1, 1, 9], [1, 1, 9]]), false),
        (json!({"input": "bbbb", "dimensions": 2}), json!([[2, 8]]), true),
        (json!({"input": "bbbb"}), json!([[2, 8]]), false),
    ] {
        assert_eq!(embeddings.score_call(&exchange(&input, &output)).await.passed, Some(passed));
    }
    let (quiz, _) = scorer(Scoring::ChatQuiz, Model::default()).await;
    assert_eq!(quiz.score_call(&call(&tools(), &calls("go", "Rome"))).await.passed, Some(true));
}
