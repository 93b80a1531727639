//! These translations are part of the receipt format: saved receipts stop verifying if one changes.

use super::*;
use crate::{Request, Route};

const HI: &str = r#""messages": [{"role": "user", "content": "Hi"}]"#;

fn translate(members: &str) -> Result<Translation, Invalid> {
    Translation::parse(format!(r#"{{"model": "m", {members}}}"#).as_bytes())
}

/// Translates a request and asserts that the result is valid. Returns it with the names of the
/// ignored fields.
fn chat(members: &str) -> (Value, String) {
    let Translation { chat, ignored, .. } = translate(members).unwrap();
    Request::parse(Route::Chat, &chat).unwrap();
    (serde_json::from_slice(&chat).unwrap(), ignored.header().unwrap_or_default())
}

#[test]
fn translates_options_and_lists_ignored_fields() {
    let members = format!(
        r#"{HI}, "max_tokens": 9, "temperature": 0.5, "top_p": 0.9, "top_k": 4, "stream": true,
        "stop_sequences": ["END"], "metadata": {{"user_id": "u"}}, "container": null,
        "thinking": {{"type": "enabled", "budget_tokens": 1024}},
        "output_config": {{"effort": "high", "format": {{"type": "json_schema", "schema": {{}}}}}},
        "tool_choice": {{"type": "tool", "name": "f", "disable_parallel_tool_use": true}},
        "tools": [
            {{"name": "f", "description": "d", "input_schema": {{"z":1,"a":2}}, "cache_control": {{}}}},
            {{"type": "web_search_20250305", "name": "web_search", "max_uses": 2}}]"#
    );
    let function = json!({"name": "f", "description": "d", "parameters": {"z": 1, "a": 2}});
    let format = json!({"name": "output", "schema": {}, "strict": true});
    let expected = json!({
        "model": "m", "messages": [{"role": "user", "content": "Hi"}], "max_tokens": 9,
        "temperature": 0.5, "top_p": 0.9, "top_k": 4, "stream": true, "stop": ["END"],
        "chat_template_kwargs": {"enable_thinking": true},
        "response_format": {"type": "json_schema", "json_schema": format},
        "tools": [{"type": "function", "function": function}], "parallel_tool_calls": false,
        "tool_choice": {"type": "function", "function": {"name": "f"}},
    });
    let (body, ignored) = chat(&members);
    assert_eq!(body, expected);
    let names = "metadata, tools.cache_control, tools.web_search_20250305, thinking.budget_tokens, \
                 output_config.effort";
    assert_eq!(ignored, names);
    let text = String::from_utf8(translate(&members).unwrap().chat).unwrap();
    assert!(text.contains(r#"{"z":1,"a":2}"#), "a schema keeps its order: {text}");
    let off = chat(&format!(r#"{HI}, "thinking": {{"type": "disabled"}}"#)).0;
    assert_eq!(off["chat_template_kwargs"], json!({"enable_thinking": false}));
}

#[test]
fn an_agents_conversation_becomes_messages_that_templates_accept() {
    let (body, ignored) = chat(
        r#""system": [
            {"type": "text", "text": "x-anthropic-billing-header: cch=1;"},
            {"type": "text", "text": "A", "cache_control": {"type": "ephemeral"}}],
        "messages": [
            {"role": "system", "content": "B"},
            {"role": "user", "content": "one"},
            {"role": "user", "content": [
                {"type": "document", "title": "T", "source": {"type": "text", "data": "two"}}]},
            {"role": "assistant", "content": [
                {"type": "thinking", "thinking": "hm", "signature": ""},
                {"type": "redacted_thinking", "data": "x"},
                {"type": "web_search_tool_result", "content": {"error_code": "unavailable"}},
                {"type": "tool_use", "id": "1", "name": "f", "input": {"z": "\u00e9 \"", "a": [1, 2]}},
                {"type": "tool_use", "id": "2", "name": "f", "input": {}}]},
            {"role": "user", "content": [
                {"type": "tool_result", "tool_use_id": "1", "is_error": true, "content": "no"},
                {"type": "tool_result", "tool_use_id": "2", "content": [
                    {"type": "text", "text": "a"}, {"type": "text", "text": "b"},
                    {"type": "image", "source": {"type": "base64", "media_type": "image/png", "data": "AA"}}]}]},
            {"role": "system", "content": "late"}]"#,
    );
    let call = |id, arguments| json!({"id": id, "type": "function", "function": {"name": "f", "arguments": arguments}});
    let calls = [call("1", r#"{"z":"é \"","a":[1,2]}"#), call("2", "{}")];
    let image = json!({"type": "image_url", "image_url": {"url": "data:image/png;base64,AA"}});
    let expected = json!([
        {"role": "system", "content": "A\nB"},
        {"role": "user", "content": "one\nT\ntwo"},
        {"role": "assistant", "content": "", "reasoning_content": "hm", "tool_calls": calls},
        {"role": "tool", "tool_call_id": "1", "content": "Error: no"},
        {"role": "tool", "tool_call_id": "2", "content": "a\nb"},
        {"role": "user", "content": [image, {"type": "text", "text": "late"}]},
    ]);
    assert_eq!(body, json!({"model": "m", "messages": expected}));
    let names = "cache_control, messages.content.redacted_thinking, \
                 messages.content.web_search_tool_result";
    assert_eq!(ignored, names);
}

#[test]
fn a_final_assistant_message_is_continued_unless_it_is_empty() {
    let members = |text: &str| {
        let turns =
            json!([{"role": "user", "content": "Hi"}, {"role": "assistant", "content": text}]);
        format!(r#""messages": {turns}"#)
    };
    let request = Request::parse(Route::Chat, &translate(&members("{")).unwrap().chat).unwrap();
    let body = request.chat_body().unwrap();
    assert_eq!(body["messages"][1]["content"], "{");
    assert!(body["continue_final_message"] == true && body["add_generation_prompt"] == false);
    assert_eq!(chat(&members("")), chat(HI));
}

#[test]
fn untranslatable_input_is_rejected_with_its_field_path() {
    let user = |block: &str| format!(r#""messages": [{{"role": "user", "content": [{block}]}}]"#);
    let block = "messages[0].content[0]";
    for (members, param) in [
        (user(r#"{"type": "image", "source": {"type": "url", "url": "http://a.test/"}}"#), block),
        (user(r#"{"type": "document", "source": {"type": "base64", "data": ""}}"#), block),
        (user(r#"{"type": "tool_result", "content": "x"}"#), block),
        (user(r#"{"type": "tool_result", "tool_use_id": "1", "content": 1}"#), block),
        (user(r#"{"type": "tool_use", "id": "1", "name": "f", "input": {}}"#), block),
        (user(r#"{"type": "text"}"#), block),
        (r#""messages": [{"role": "tool", "content": "x"}]"#.into(), "messages[0].role"),
        (r#""messages": [], "system": "s""#.into(), "messages"),
        (format!(r#"{HI}, "system": [{{"type": "image"}}]"#), "system"),
        (format!(r#"{HI}, "tools": [{{"name": "f"}}]"#), "tools[0]"),
        (
            format!(r#"{HI}, "tools": [{{"name": "f", "input_schema": {{"$ref": "a.json"}}}}]"#),
            "tools[0].input_schema",
        ),
        (format!(r#"{HI}, "tool_choice": {{"type": "any"}}"#), "tool_choice"),
        (format!(r#"{HI}, "stop_sequences": {}"#, json!(vec!["x"; 17])), "stop_sequences"),
    ] {
        assert_eq!(translate(&members).unwrap_err().param.as_deref(), Some(param), "{members}");
    }
}

#[test]
fn the_estimate_follows_the_text_and_not_the_size_of_an_image() {
    let tokens = |block: Value| {
        let members = format!(r#""messages": [{{"role": "user", "content": [{block}]}}]"#);
        translate(&members).unwrap().estimated_tokens
    };
    let data = "A".repeat(30_000);
    assert!((10_000..10_050).contains(&tokens(json!({"type": "text", "text": data}))));
    let source = json!({"type": "base64", "media_type": "image/png", "data": data});
    assert!((1_024..1_100).contains(&tokens(json!({"type": "image", "source": source}))));
}
