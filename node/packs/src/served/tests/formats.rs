//! Tests of verification with different tokenizers, templates and reasoning formats.

use serde_json::{Value, json};

use super::model::{Model, letters};
use super::{END, call, reasoned, scorers, text, writes};

/// Asserts that both kinds of reference support the model, pass the `honest` answers and reject the
/// `fake` ones.
async fn check(model: impl Fn() -> Model, request: Value, honest: &[Value], fake: &[Value]) {
    for (scorer, model) in scorers(model).await {
        assert_eq!(scorer.check().await, Ok(()));
        for (message, passes) in
            honest.iter().map(|m| (m, true)).chain(fake.iter().map(|m| (m, false)))
        {
            let verdict = scorer.score_probe(&call(&request, message)).await;
            let context = format!("vLLM: {}, {message}: {}", model.is_vllm, verdict.reason);
            assert_eq!(verdict.passed, Some(passes), "{context}");
            assert!(passes || verdict.reason.contains("pinned model"), "{context}");
        }
    }
}

#[tokio::test]
async fn a_model_may_spell_a_text_with_other_tokens_than_its_tokenizer() {
    let model = || writes(&["Hello world", "\n\n", "1", ".\n", "\n\n", "2", END]);
    let fake = ["Hello world\n\n1.\n\n\n3", "Hello world\n\n1.", "Hello more"].map(text);
    check(model, Value::Null, &[text("Hello world\n\n1.\n\n\n2")], &fake).await;
}

#[tokio::test]
async fn the_space_that_a_tokenizer_adds_is_not_forced() {
    let spaced = || Model { adds_space: true, ..writes(&[" Hello", "\n\n", "Plan", END]) };
    let honest = [" Hello\n\nPlan", "Hello\n\nPlan"].map(text);
    check(spaced, Value::Null, &honest, &[text(" Hello\n\n Plan")]).await;
    let after_newline = || Model { adds_space: true, ..writes(&["Hello", " world", END]) };
    check(after_newline, Value::Null, &[text("Hello world")], &[text(" Hello world")]).await;
}

#[tokio::test]
async fn the_miners_answer_is_never_passed_through_the_template() {
    let model = || Model {
        opening: "<|channel>thought\n<channel|>",
        ..writes(&["Hello", " world", "\n", END])
    };
    check(model, Value::Null, &["Hello world\n", "Hello world"].map(text), &[text("Hello")]).await;
    for (scorer, model) in scorers(model).await {
        scorer.score_probe(&call(&Value::Null, &text("Hello world"))).await;
        let templated = model.templated.lock().unwrap().len();
        scorer.score_probe(&call(&Value::Null, &text("Hello world"))).await;
        let all = model.templated.lock().unwrap();
        assert_eq!(all.len(), templated + 1, "the format is detected only once");
        assert!(!all.concat().contains("world"));
    }
}

#[tokio::test]
async fn any_end_token_ends_an_answer_and_no_other_control_token_does() {
    check(|| writes(&["Hello", "<|endoftext|>"]), Value::Null, &[text("Hello")], &[]).await;
    check(|| writes(&["Hello", "<|channel|>"]), Value::Null, &[], &[text("Hello")]).await;
}

#[tokio::test]
async fn a_miners_date_may_differ_by_a_day() {
    let today = time::OffsetDateTime::now_utc().date();
    let header = |days| {
        let (year, month, day) = (today + time::Duration::days(days)).to_calendar_date();
        format!("Today: {day:02} {} {year}\n", &month.to_string()[..3])
    };
    let model = |days| Model {
        header: header(0),
        miner_header: Some(header(days)),
        ..writes(&["Hello", END])
    };
    check(|| model(1), Value::Null, &[text("Hello")], &[text("Plan")]).await;
    check(|| model(3), Value::Null, &[], &[text("Hello")]).await;
}

const THOUGHT: [&str; 8] = ["Plan", " well", ".\n", "</think>", "\n\n", "Hello", " world", END];

fn opened() -> Model {
    Model { opening: "<think>\n", ..writes(&THOUGHT) }
}

fn opening_itself() -> Model {
    writes(&[&["<think>", "\n"][..], &THOUGHT].concat())
}

#[tokio::test]
async fn reasoning_and_content_are_both_forced_in_every_form_that_servers_give() {
    let inline = "<think>\nPlan well.\n</think>\n\nHello world";
    let mut honest = vec![
        reasoned("Plan well.\n", "\n\nHello world"),
        reasoned("\nPlan well.\n", "Hello world"),
        reasoned("Plan well.", "Hello world"),
        reasoned("Plan well.", inline),
        text(inline),
    ];
    let fake = [
        reasoned("Plan more.", "Hello world"),
        reasoned("Plan well.", "Hello more"),
        reasoned("Plan", "Hello world"),
        reasoned("Plan well.", ""),
        text("<think>\nPlan well.\n</think>\n\nHello more"),
        text("Hello world"),
    ];
    check(opening_itself, Value::Null, &honest, &fake).await;
    honest.push(text("Plan well.\n</think>\n\nHello world"));
    check(opened, Value::Null, &honest, &fake).await;
}

#[tokio::test]
async fn reasoning_may_end_at_the_token_limit() {
    let long = |start: &[&'static str]| writes(&[start, &[" more"; 8], &THOUGHT[2..]].concat());
    let (all, half) = (" more".repeat(8), " more".repeat(4));
    let limit = |tokens: u32| json!({"max_tokens": tokens});
    let opened = || Model { opening: "<think>\n", ..long(&[]) };
    let fake = [reasoned(&half, ""), reasoned(&all, "Rome")];
    check(opened, limit(8), &[reasoned(&all, ""), text(&all)], &fake).await;
    let opening = || long(&["<think>", "\n"]);
    check(opening, limit(10), &[reasoned(all.trim(), "")], &[reasoned(&half, "")]).await;
    // The limit falls after the closing marker, which the server has removed.
    let closed = || {
        writes(
            &[&["<think>"][..], &[" more"; 8], &letters("\n"), &THOUGHT[3..4], &["\n"; 3]].concat(),
        )
    };
    check(closed, limit(14), &[reasoned(&all, "")], &[]).await;
}

#[tokio::test]
async fn empty_reasoning_and_control_tokens_as_markers_are_put_back() {
    let empty = || writes(&["<think>", "\n\n", "</think>", "\n\n", "Hello", END]);
    check(empty, Value::Null, &[text("Hello"), reasoned("\n\n", "Hello")], &[text("Plan")]).await;
    let control = || writes(&["[THINK]", "Plan", "[/THINK]", "Hello", END]);
    check(control, Value::Null, &[reasoned("Plan", "Hello")], &[reasoned("Plan", "Plan")]).await;
}

#[tokio::test]
async fn rejects_reasoning_from_a_model_that_has_none() {
    let fake = [reasoned("Plan", "Hello"), reasoned("Hello", "")];
    check(|| writes(&["Hello", END]), Value::Null, &[text("Hello")], &fake).await;
}

#[tokio::test]
async fn content_is_verified_however_long_the_reasoning_is() {
    let model = || writes(&[&["<think>"][..], &[" more"; 400], &THOUGHT[2..]].concat());
    let reasoning = " more".repeat(400) + ".";
    let fake = [reasoned(&reasoning, "Hello more"), reasoned(&reasoning, "")];
    check(model, Value::Null, &[reasoned(&reasoning, "Hello world")], &fake).await;
}

#[tokio::test]
async fn an_unsupported_format_is_refused_at_the_start() {
    let channels: fn() -> Model = || writes(&["<|channel|>", "Plan", END]);
    let unknown = || Model { chat_reply: reasoned("Plan", ""), ..writes(&["Plan", END]) };
    for model in [channels, unknown] {
        for (scorer, _) in scorers(model).await {
            let error = scorer.check().await.unwrap_err();
            assert!(error.contains("not supported") && !error.contains("Use llama"), "{error}");
        }
    }
}
