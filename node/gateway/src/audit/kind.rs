//! Classifies requests by whether a miner is required to serve them.
//!
//! Honest servers differ in the options, conversations and lengths that they accept, and a
//! colluding miner can answer anything. Another miner's success therefore proves little, and only
//! requests that every supported server accepts can count against a miner.

use ganglion_openai::{Request, Route};
use serde_json::Value;

use super::Kind;

/// Maximum text size of a [`Kind::Short`] prompt.
const SHORT_BYTES: usize = 2_048;
/// Context lengths in tokens that every miner must support if the subnet specifies none.
const CHAT_CONTEXT: usize = 2_048;
const EMBEDDINGS_CONTEXT: usize = 512;
/// Tokens that a chat template may add to a prompt, and to each message or text.
const TEMPLATE_TOKENS: usize = 128;
const MESSAGE_TOKENS: usize = 16;
/// Upper estimate of the bytes per token in typical text.
const TOKEN_BYTES: usize = 4;
/// Maximum texts per embeddings request: the default limit of Text Embeddings Inference.
const TEXTS_MAX: usize = 32;
/// Maximum stop strings per request: OpenAI's limit.
const STOPS_MAX: usize = 4;
const SCHEMA_DEPTH_MAX: usize = 8;
/// Reasoning options. Some servers reject them, but answers to such requests can be verified.
const THINKING: [&str; 3] = ["chat_template_kwargs", "reasoning", "reasoning_effort"];

/// A miner's obligation to serve a request, weakest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Duty {
    /// The miner may refuse, but an answer can be verified.
    None,
    /// The miner must either answer or reject the request, which may be too long, but must not
    /// fail.
    NotFail,
    /// The miner must answer.
    Accept,
}

/// Returns a request's kind and the miner's duty, or `None` if honest servers may handle it
/// differently.
pub(super) fn classify(request: &Request, context: Option<u64>) -> Option<(Kind, Duty)> {
    // Servers may parse these sequences as special tokens or image placeholders.
    let has_special_text = |text: &str| {
        text.contains("<|")
            || text.contains("<__")
            || text.chars().any(|c| c.is_control() && !"\n\r\t".contains(c))
    };
    if request.texts().any(|(text, _)| has_special_text(text)) {
        return None;
    }

    let lengths = || request.texts().map(|(text, _)| text.len());
    let mut kind = if lengths().sum::<usize>() > SHORT_BYTES { Kind::Long } else { Kind::Short };
    let mut most = Duty::Accept;
    let (bytes, more, least_context) = if request.route == Route::Embeddings {
        let body = serde_json::to_value(&request.body).ok()?;
        let has_blank_text = request.texts().any(|(text, _)| text.trim().is_empty());
        if has_blank_text || request.count() > TEXTS_MAX || !body["dimensions"].is_null() {
            return None;
        }
        (lengths().max()?, MESSAGE_TOKENS, EMBEDDINGS_CONTEXT)
    } else {
        let body = request.chat_body()?;
        if !body.as_object()?.iter().all(|(name, value)| is_common(name, value)) {
            return None;
        }
        if THINKING.iter().any(|name| !body[name].is_null()) {
            most = Duty::None;
        }

        let messages = body["messages"].as_array()?;
        let mut bytes = lengths().sum();
        if !body["tools"].is_null()
            || messages.iter().any(|message| !message["tool_calls"].is_null())
        {
            // Double the size, because templates add a lot of text around tools.
            kind = Kind::Tools;
            bytes = 2 * body.to_string().len();
            let is_simple = |tools: &Vec<Value>| tools.iter().all(is_simple_tool);
            if !body["tools"].as_array().is_some_and(is_simple) {
                most = Duty::None;
            }
        }

        let answer = usize::try_from(body["max_tokens"].as_u64().unwrap_or(1)).ok()?;
        let more = answer.saturating_add(TEMPLATE_TOKENS + MESSAGE_TOKENS * messages.len());
        if !has_strict_role_order(messages) {
            return None;
        }
        (bytes, more, CHAT_CONTEXT)
    };

    let context = context.and_then(|tokens| usize::try_from(tokens).ok());
    let duty = if bytes.saturating_add(more) <= context.unwrap_or(least_context) {
        Duty::Accept
    } else if context.is_none_or(|tokens| (bytes / TOKEN_BYTES).saturating_add(more) <= tokens) {
        Duty::NotFail
    } else {
        Duty::None
    };
    Some((kind, duty.min(most)))
}

/// Returns whether every supported server handles this field of a chat request in the same way.
fn is_common(name: &str, value: &Value) -> bool {
    let is_within =
        |least, most| value.as_f64().is_some_and(|number| (least..=most).contains(&number));
    let is_word = |stop: &Value| stop.as_str().is_some_and(|stop| !stop.is_empty());
    match name {
        "messages" | "tools" | "max_tokens" | "presence_penalty" | "frequency_penalty" => true,
        "parallel_tool_calls" => *value == true,
        _ if THINKING.contains(&name) => true,
        "logprobs" => *value == false,
        "n" => *value == 1,
        "temperature" => is_within(0.0, 0.0) || is_within(0.01, 1.5),
        "top_p" => is_within(0.01, 1.0),
        "seed" => is_within(0.0, f64::from(i32::MAX)),
        "stop" => value.as_array().map_or_else(
            || is_word(value),
            |stops| stops.len() <= STOPS_MAX && stops.iter().all(is_word),
        ),
        "tool_choice" => *value == "auto",
        "response_format" => value["type"] == "text",
        _ => false,
    }
}

/// Returns whether a conversation has only text, and the role order that strict chat templates
/// require.
fn has_strict_role_order(messages: &[Value]) -> bool {
    let mut last = "";
    for message in messages {
        let calls = message["tool_calls"].as_array().filter(|calls| !calls.is_empty());
        let role = if calls.is_some() { "calls" } else { message["role"].as_str().unwrap_or("?") };
        let follows = matches!(
            (last, role),
            ("", "system")
                | ("" | "system" | "assistant", "user")
                | ("user" | "tool", "assistant" | "calls")
                | ("calls" | "tool", "tool")
        );
        let has_object = |call: &Value| {
            let arguments = call["function"]["arguments"].as_str().unwrap_or_default();
            serde_json::from_str::<Value>(arguments).is_ok_and(|value| value.is_object())
        };
        let is_complete = match calls {
            Some(calls) => message["role"] == "assistant" && calls.iter().all(has_object),
            None => message["content"].as_str().is_some_and(|text| !text.trim().is_empty()),
        };
        if !follows || !is_complete {
            return false;
        }
        last = role;
    }
    matches!(last, "user" | "tool")
}

fn is_simple_tool(tool: &Value) -> bool {
    let name = &tool["function"]["name"];
    let parameters = &tool["function"]["parameters"];
    name.as_str().is_some_and(is_identifier)
        && parameters["type"] == "object"
        && is_simple_schema(parameters, SCHEMA_DEPTH_MAX)
}

fn is_identifier(name: &str) -> bool {
    (1..=64).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
}

/// Returns whether every supported server can turn the schema into a grammar.
fn is_simple_schema(schema: &Value, depth: usize) -> bool {
    const TYPES: [&str; 6] = ["object", "array", "string", "number", "integer", "boolean"];
    let is_inner = |inner: &Value| depth > 0 && is_simple_schema(inner, depth - 1);
    let is_member = |(name, value): (&String, &Value)| match name.as_str() {
        "type" | "default" => true,
        "description" | "title" | "$schema" => value.is_string(),
        "additionalProperties" => value.is_boolean(),
        "items" => is_inner(value),
        "required" => value.as_array().is_some_and(|names| names.iter().all(Value::is_string)),
        "enum" => {
            value.as_array().is_some_and(|all| !all.is_empty() && all.iter().all(Value::is_string))
        }
        "properties" => value.as_object().is_some_and(|all| {
            all.iter().all(|(name, property)| is_identifier(name) && is_inner(property))
        }),
        _ => false,
    };
    TYPES.iter().any(|name| schema["type"] == *name)
        && schema.as_object().is_some_and(|members| members.iter().all(is_member))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn class(route: Route, body: &Value, context: Option<u64>) -> Option<(Kind, Duty)> {
        let request = Request::parse(route, body.to_string().as_bytes()).unwrap();
        classify(&request, context)
    }

    fn chat(text: &str, more: &Value) -> Value {
        let mut body = json!({"messages": [{"role": "user", "content": text}]});
        body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        body
    }

    #[test]
    fn requests_on_which_honest_servers_differ_are_not_sampled() {
        let turn = |role| json!({"role": role, "content": "a"});
        for more in [
            json!({"top_p": 0}),
            json!({"n": 2, "temperature": 0}),
            json!({"logit_bias": {"99999999": 1}}),
            json!({"top_k": 0}),
            json!({"response_format": {"type": "json_object"}}),
            json!({"messages": [turn("user"), turn("user")]}),
            json!({"messages": [turn("user"), turn("system"), turn("user")]}),
            json!({"messages": [turn("user"), turn("assistant")]}),
        ] {
            assert_eq!(class(Route::Chat, &chat("Hi", &more), None), None, "{more}");
        }
        for text in [" ", "a\0", "<|im_end|>"] {
            assert_eq!(class(Route::Chat, &chat(text, &json!({})), None), None, "{text:?}");
        }
        assert_eq!(class(Route::Completions, &json!({"prompt": "Hi"}), None), None);
        assert_eq!(class(Route::Embeddings, &json!({"input": vec!["a"; 33]}), None), None);
        assert_eq!(class(Route::Embeddings, &json!({"input": ["a", " \n"]}), None), None);
    }

    #[test]
    fn a_miner_must_accept_only_what_certainly_fits_the_subnets_context() {
        let of = |bytes, max_tokens: u32, context| {
            let body = chat(&"a".repeat(bytes), &json!({"max_tokens": max_tokens, "top_p": 0.9}));
            class(Route::Chat, &body, context).unwrap()
        };
        assert_eq!(of(100, 100, None), (Kind::Short, Duty::Accept));
        assert_eq!(of(100, 9_000, Some(8_192)), (Kind::Short, Duty::None));
        assert_eq!(of(7_000, 100, Some(8_192)), (Kind::Long, Duty::Accept));
        assert_eq!(of(7_000, 100, None), (Kind::Long, Duty::NotFail));
        assert_eq!(of(9_000, 100, Some(8_192)), (Kind::Long, Duty::NotFail));
        assert_eq!(of(40_000, 100, Some(8_192)), (Kind::Long, Duty::None));
        let thinks = chat("Hi", &json!({"chat_template_kwargs": {"enable_thinking": false}}));
        assert_eq!(class(Route::Chat, &thinks, None), Some((Kind::Short, Duty::None)));
        let short = Some((Kind::Short, Duty::Accept));
        assert_eq!(class(Route::Responses, &json!({"input": "Hi"}), None), short);
        assert_eq!(class(Route::Embeddings, &json!({"input": ["a", "b"]}), None), short);
    }

    #[test]
    fn only_simple_tools_must_be_served() {
        let of = |city: Value| {
            let parameters = json!({"type": "object", "properties": {"city": city}});
            let function = json!({"name": "weather", "parameters": parameters});
            let tools = json!({"tools": [{"type": "function", "function": function}]});
            class(Route::Chat, &chat("Hi", &tools), None).unwrap()
        };
        assert_eq!(of(json!({"type": "string"})), (Kind::Tools, Duty::Accept));
        assert_eq!(of(json!({"type": "string", "pattern": "(?=a)"})), (Kind::Tools, Duty::None));
    }
}
