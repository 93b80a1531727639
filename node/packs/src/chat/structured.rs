//! JSON output and tool calls in a transcript.
//!
//! A server may have forced their punctuation and keys with a grammar, so only the model's own
//! choices are judged: to call a tool, its name, and the inside of strings and numbers.

use std::ops::Range;

use ganglion_openai::{ServerError, ToolCall};
use serde_json::{Value, json};

use super::prompts::user;
use super::reference::{Reference, members};
use super::transcript::{Rule, Transcript};

/// Maximum number of tool calls rendered per answer.
const CALLS_MAX: usize = 8;
/// Maximum number of values verified per JSON text.
const VALUES_MAX: usize = 1_024;
const ARGUMENTS_BYTES_MAX: usize = 64 << 10;

/// Returns the ranges of the string values (without quotes) and digit runs in `json`, which may be
/// truncated. Omits values that `schema` may have constrained.
fn values(json: &str, schema: &Value) -> Vec<(Range<usize>, Rule)> {
    let schema = schema.to_string();
    let has = |words: &[&str]| words.iter().any(|word| schema.contains(word));
    let free_text = !has(&[r#""pattern":""#, r#""format":""#, r#""maxLength":"#]);
    let free_numbers = !has(&[r#"inimum":"#, r#"aximum":"#, r#""multipleOf":"#]);
    let has_choices = has(&[r#""enum":"#, r#""const":"#]);
    let bytes = json.as_bytes();
    let mut found = Vec::new();
    let mut at = 0;
    while found.len() < VALUES_MAX
        && let Some(byte) = bytes.get(at)
    {
        let start = at;
        at += 1;
        if *byte == b'"' {
            while bytes.get(at).is_some_and(|byte| *byte != b'"') {
                at += if bytes[at] == b'\\' { 2 } else { 1 };
            }
            let end = at.min(bytes.len());
            at = bytes.len().min(end + 1);
            let is_key = bytes[at..].trim_ascii_start().starts_with(b":");
            // A truncated string may be a key or the start of an enum value.
            let is_listed = (has_choices || at == bytes.len()) && schema.contains(&json[start..at]);
            if free_text && !is_key && !is_listed {
                found.push((start + 1..end, Rule::Text));
            }
        } else if byte.is_ascii_digit() {
            at += bytes[at..].iter().take_while(|byte| byte.is_ascii_digit()).count();
            if free_numbers && !(has_choices && schema.contains(&json[start..at])) {
                found.push((start..at, Rule::Number));
            }
        }
    }
    found
}

/// Marks the value at `range` for verification, skipping its escape sequences.
fn add_value(transcript: &mut Transcript, range: Range<usize>, rule: Rule) {
    let mut at = range.start;
    while at < range.end {
        let rest = &transcript.text.as_bytes()[at..range.end];
        let plain = rest.iter().take_while(|byte| **byte != b'\\').count();
        transcript.spans.push((at..at + plain, rule));
        at += plain + if rest.get(plain + 1) == Some(&b'u') { 6 } else { 2 };
    }
}

/// Marks the content, which begins at `start`, as JSON output. Prose is left unmarked, because a
/// JSON grammar cannot have produced it.
pub(super) fn mark_json(transcript: &mut Transcript, start: usize, schema: &Value) {
    let content = transcript.text[start..].trim_start();
    let is_json = content.starts_with(['{', '[', '"', '`'])
        || serde_json::from_str::<serde::de::IgnoredAny>(content).is_ok();
    if is_json {
        transcript.constrain(start);
        for (range, rule) in values(&transcript.text[start..], schema) {
            add_value(transcript, start + range.start..start + range.end, rule);
        }
    }
}

/// Tool calls as the reference's template writes them, up to their last value.
#[derive(Debug, Default)]
pub(super) struct Calls {
    text: String,
    spans: Vec<(Range<usize>, Rule)>,
    names: Vec<String>,
}

/// Finds the first whole-word occurrence of `word` in `text`, starting at `from`.
fn find(text: &str, word: &str, from: usize) -> Option<Range<usize>> {
    let is_apart = |at: &usize| {
        !text[..*at].ends_with(char::is_alphanumeric)
            && !text[at + word.len()..].starts_with(char::is_alphanumeric)
    };
    let start = text[from..].match_indices(word).map(|(at, _)| from + at).find(is_apart)?;
    Some(start..start + word.len()).filter(|range| !range.is_empty())
}

impl Calls {
    /// Renders `calls` with the reference's template. `tools` is the request's tool list. The
    /// result is empty if the template does not render tool calls.
    pub(super) async fn render(
        reference: &Reference,
        calls: &[ToolCall],
        tools: &Value,
    ) -> Result<Self, ServerError> {
        let format = reference.format().await?;
        let mut calls = &calls[..calls.len().min(CALLS_MAX)];
        let mut text = render(reference, calls).await;
        if text.is_err() && calls.len() > 1 {
            // Some templates reject parallel tool calls.
            calls = &calls[..1];
            text = render(reference, calls).await;
        }
        let text = text?;
        let pairs = text.chars().zip(format.before_answer.chars());
        let shared: usize = pairs.take_while(|(a, b)| a == b).map(|(a, _)| a.len_utf8()).sum();
        let mut text = &text[shared..];
        let first = calls.first().and_then(|call| find(text, &call.name, 0));
        let Some(first) = first else { return Ok(Self::default()) };
        // Skip the empty reasoning block that some templates add.
        if let Some(at) = text[..first.start].rfind(format.markers.1) {
            text = &text[at + format.markers.1.len()..];
        }
        Ok(Self::locate(text.trim_start(), calls, tools))
    }

    fn locate(text: &str, calls: &[ToolCall], tools: &Value) -> Self {
        let functions = || tools.as_array().into_iter().flatten().map(|tool| &tool["function"]);
        let names = functions().filter_map(|function| Some(function["name"].as_str()?.to_owned()));
        let names: Vec<_> = names.collect();
        let mut spans = vec![(0..1, Rule::Opening)];
        let mut end = 0;
        for call in calls {
            let Some(name) = find(text, &call.name, end) else { break };
            end = name.end;
            let rule = if names.contains(&call.name) { Rule::Name } else { Rule::Text };
            spans.push((name.clone(), rule));
            let declared = functions().find(|function| function["name"] == call.name.as_str());
            let schema = declared.map_or(&Value::Null, |function| &function["parameters"]);
            let arguments = arguments(call);
            for (range, rule) in values(arguments, schema) {
                // A template may render a string verbatim, re-escaped or unescaped.
                let written = &arguments[range];
                let plain: String =
                    serde_json::from_str(&format!("\"{written}\"")).unwrap_or_default();
                let escaped = Value::from(plain.as_str()).to_string();
                let forms = [written, &escaped[1..escaped.len() - 1], &plain];
                // A template may sort the keys, so also search from the tool's name.
                let mut places =
                    [end, name.end].into_iter().flat_map(|from| forms.map(|form| (form, from)));
                if let Some(range) = places.find_map(|(form, from)| find(text, form, from)) {
                    end = end.max(range.end);
                    spans.push((range, rule));
                }
            }
        }
        // Keep two more bytes, because the last value's final token may include them.
        let end = text.floor_char_boundary(end + 2);
        Self { text: text[..end].to_owned(), spans, names }
    }

    pub(super) fn append_to(&self, transcript: &mut Transcript) {
        let start = transcript.text.len();
        transcript.constrain(start);
        transcript.parts.push(start);
        transcript.names.clone_from(&self.names);
        transcript.text.push_str(&self.text);
        for (range, rule) in &self.spans {
            add_value(transcript, start + range.start..start + range.end, *rule);
        }
    }
}

/// Returns the call's arguments, or `{}` if they are too large or not a complete JSON object, which
/// templates require.
fn arguments(call: &ToolCall) -> &str {
    let is_object = call.arguments.len() <= ARGUMENTS_BYTES_MAX
        && serde_json::from_str::<Value>(&call.arguments).is_ok_and(|value| value.is_object());
    if is_object { &call.arguments } else { "{}" }
}

/// Renders a fixed conversation in which the assistant has made these tool calls.
async fn render(reference: &Reference, calls: &[ToolCall]) -> Result<String, ServerError> {
    // Mistral's templates require ids of nine alphanumeric characters.
    let id = |at: usize| format!("call{at:05}");
    let call = |(at, call): (usize, &ToolCall)| json!({"id": id(at), "type": "function", "function": {"name": call.name, "arguments": arguments(call)}});
    let made: Value = calls.iter().enumerate().map(call).collect();
    let results =
        (0..calls.len()).map(|at| json!({"role": "tool", "tool_call_id": id(at), "content": "."}));
    let turns = [user("Hi"), json!({"role": "assistant", "content": "", "tool_calls": made})];
    let messages: Value = turns.into_iter().chain(results).collect();
    Ok(reference.render(members(&json!({"messages": messages}))?).await?.text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn judged(json: &str, schema: &Value) -> Vec<String> {
        values(json, schema).into_iter().map(|(range, _)| json[range].to_owned()).collect()
    }

    #[test]
    fn only_values_that_the_schema_leaves_open_are_judged() {
        let json = r#"{"a" : "x\"é", "unit": "km", "n": [-12.5], "b": "cut\"#;
        assert_eq!(judged(json, &Value::Null), [r#"x\"é"#, "km", "12", "5", r"cut\"]);
        let schema = json!({"unit": {"enum": ["km"]}, "n": {"minimum": -20}});
        assert_eq!(judged(json, &schema), [r#"x\"é"#, r"cut\"]);
        assert_eq!(judged(json, &json!({"a": {"pattern": "^x"}})), ["12", "5"]);
    }

    #[test]
    fn values_are_found_however_the_template_writes_a_call() {
        let arguments = r#"{"text":"a\n\u00e9","count":7}"#.into();
        let calls = [ToolCall { name: "say".into(), arguments, ..ToolCall::default() }];
        for (text, value) in [
            (r#"<c>{"name": "say", "arguments": {"text": "a\né", "count": 7}}</c>"#, r"a\né"),
            ("<function=say>\n<p=count>\n7\n</p>\n<p=text>\na\né\n</p>\n</function>", "a\né"),
        ] {
            let Calls { text, spans, .. } = Calls::locate(text, &calls, &Value::Null);
            let found: Vec<_> = spans.into_iter().map(|(range, _)| &text[range]).collect();
            assert_eq!(found, ["<", "say", value, "7"]);
        }
    }
}
