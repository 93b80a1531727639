//! Tests with the response dialects of llama.cpp, vLLM, `SGLang`, Ollama and others, modelled on
//! their source code and bug reports.

use super::{Output, Replay, ServerError};

/// A server's name, a description, the lines of its 200 response, and the expected `summary`.
///
/// Each line is one event. `D x` is a chunk with the delta `x`, `T x` one with the tool call `x`,
/// `F x` one with the finish reason `x`, and `U x` one with only the usage `x`. Other lines are
/// sent unchanged.
type Case = (&'static str, &'static str, &'static str, &'static str);

const TWO_CALLS: &str = r#"a:f({"x":1}) b:g({"y":2}) ToolCalls"#;
const TWO_WITHOUT_IDS: &str = r#"call_1:f({"x":1}) call_2:f({"x":1}) ToolCalls"#;
const ONE_CALL: &str = r#"a:f({"x":1}) ToolCalls"#;

#[rustfmt::skip]
const CASES: &[Case] = &[
    ("llama.cpp", "text with reasoning and cached tokens", r#"
        D {"role":"assistant","content":null}
        D {"reasoning_content":"Hm"}
        D {"content":"Hi"}
        F stop
        U {"prompt_tokens":9,"completion_tokens":2,"prompt_tokens_details":{"cached_tokens":4}}"#,
        "(Hm) Hi Stop 9/4+2/0"),
    ("llama.cpp", "id and type in every piece", r#"
        T {"index":0,"id":"a","type":"function","function":{"name":"f","arguments":"{\"x\""}}
        T {"index":0,"id":"a","type":"function","function":{"name":"","arguments":":1}"}}
        F tool_calls"#, ONE_CALL),
    ("llama.cpp", "an empty id", r#"
        T {"index":0,"id":"","function":{"name":"f","arguments":"{\"x\":1}"}}
        T {"index":1,"id":"","function":{"name":"f","arguments":"{\"x\":1}"}}
        F tool_calls"#, TWO_WITHOUT_IDS),
    ("llama.cpp", "arguments as an object, in a plain reply", r#"
        {"choices":[{"finish_reason":"tool_calls","message":{"tool_calls":[{"id":"a","function":{"name":"f","arguments":{"x":1}}}]}}]}"#,
        ONE_CALL),
    ("llama.cpp", "usage after each choice", r#"
        data: {"choices":[{"index":1,"delta":{"content":"b"},"finish_reason":"length"}]}
        U {"prompt_tokens":9,"completion_tokens":3}
        data: {"choices":[{"index":0,"delta":{"content":"a"},"finish_reason":"stop"}]}
        U {"prompt_tokens":9,"completion_tokens":2}"#, "a Stop | b Length 9/0+5/0"),
    ("llama.cpp", "an error line", r#"
        error: {"code":400,"message":"the request exceeds the available context size","type":"invalid_request_error"}
        data: [DONE]"#, "ContextLength"),
    ("llama.cpp", "no free slot", r#"
        data: {"error":{"code":503,"message":"no slot available","type":"unavailable_error"}}"#, "Busy"),
    ("llama.cpp", "a full cache after output", r#"
        D {"content":"Hi"}
        data: {"error":{"code":500,"message":"Context size has been exceeded."}}"#, "Aborted"),
    ("llama.cpp", "comments", "
        :
        D {\"content\":\"Hi\"}
        : ping
        F stop", "Hi Stop"),
    ("vLLM", "a bad schema", r#"
        data: {"error":{"message":"bad schema","type":"BadRequestError","param":null,"code":400}}
        data: [DONE]"#, "Invalid"),
    ("vLLM", "an error after the role", r#"
        D {"role":"assistant","content":""}
        data: {"error":{"message":"the prompt is longer than the maximum model length of 8","code":400}}"#,
        "ContextLength"),
    ("vLLM", "a retryable error", r#"
        data: {"error":{"message":"try again","type":"ServiceUnavailableError","code":503}}"#, "Busy"),
    ("vLLM", "an error without its wrapper", r#"
        data: {"object":"error","message":"bad logit_bias","type":"BadRequestError","code":400}"#, "Invalid"),
    ("vLLM", "an engine error", r#"
        data: {"error":{"message":"EngineCore died","type":"InternalServerError","code":500}}"#, "Aborted"),
    ("vLLM", "abort", "F abort", "Aborted"),
    ("vLLM", "error, in a chunk whose text looks like one", r#"
        data: {"choices":[{"delta":{"content":"too long"},"finish_reason":"error"}]}"#, "Aborted"),
    ("vLLM", "repetition", "D {\"content\":\"aaa\"}\nF repetition", "aaa Length"),
    ("vLLM", "a named tool: its name in every piece, and stop", r#"
        T {"index":0,"id":"a","function":{"name":"f","arguments":""}}
        T {"index":0,"function":{"name":"f","arguments":"{\"x\":"}}
        T {"index":0,"function":{"name":"f","arguments":"1}"}}
        T {"index":0,"function":{"name":"f","arguments":""}}
        F stop"#, ONE_CALL),
    ("vLLM", "a new id in every piece", r#"
        T {"index":0,"id":"a","function":{"name":"f","arguments":""}}
        T {"index":0,"id":"b","function":{"name":"f","arguments":"{\"x\":"}}
        T {"index":0,"id":"c","function":{"arguments":"1}"}}
        F stop"#, ONE_CALL),
    ("vLLM", "the arguments again at the end", r#"
        T {"index":0,"id":"a","function":{"name":"f"}}
        T {"index":0,"function":{"arguments":"{\"x\":1}"}}
        T {"index":0,"id":null,"type":null,"function":{"name":null,"arguments":"{\"x\":1}"}}
        F tool_calls"#, ONE_CALL),
    ("vLLM", "reasoning under both names", r#"
        D {"reasoning":"H","reasoning_content":"H"}
        D {"reasoning":"m","reasoning_content":""}
        F length
        U {"prompt_tokens":9,"completion_tokens":2,"completion_tokens_details":{"reasoning_tokens":2}}"#,
        "(Hm) Length 9/0+2/2"),
    ("vLLM", "running counts of two choices, then the total", r#"
        data: {"choices":[{"index":0,"delta":{"content":"a"}}],"usage":{"prompt_tokens":9,"completion_tokens":1}}
        data: {"choices":[{"index":1,"delta":{"content":"b"},"finish_reason":"stop"}],"usage":{"prompt_tokens":9,"completion_tokens":1}}
        data: {"choices":[{"index":0,"delta":{"content":"a"},"finish_reason":"stop"}],"usage":{"prompt_tokens":9,"completion_tokens":2}}
        U {"prompt_tokens":9,"completion_tokens":3}"#, "aa Stop | b Stop 9/0+3/0"),
    ("SGLang", "nulls, and reasoning tokens at the top", r#"
        data: {"choices":[{"index":0,"delta":{"role":null,"content":"Hi","reasoning_content":null,"tool_calls":null},"logprobs":null,"finish_reason":"","matched_stop":null}],"usage":null,"error":null}
        F stop
        U {"prompt_tokens":9,"completion_tokens":5,"prompt_tokens_details":null,"reasoning_tokens":3}"#,
        "Hi Stop 9/0+5/3"),
    ("SGLang", "the tool's index first, then the call's", r#"
        T {"index":1,"id":"a","function":{"name":"f","arguments":""}}
        T {"index":0,"id":null,"function":{"name":null,"arguments":"{\"x\":1}"}}
        T {"index":0,"id":"b","function":{"name":"g","arguments":""}}
        T {"index":1,"id":null,"function":{"name":null,"arguments":"{\"y\":2}"}}
        F tool_calls"#, TWO_CALLS),
    ("SGLang", "a negative index", r#"
        T {"index":-1,"id":"a","function":{"name":"f","arguments":"{\"x\":1}"}}
        T {"index":-1,"id":"b","function":{"name":"g","arguments":"{\"y\":2}"}}
        F tool_calls"#, TWO_CALLS),
    ("SGLang", "one id for two calls", r#"
        T {"index":0,"id":"0","function":{"name":"f","arguments":"{}"}}
        T {"index":1,"id":"0","function":{"name":"f","arguments":"{}"}}
        F tool_calls"#, "0:f({}) call_2:f({}) ToolCalls"),
    ("SGLang", "an overlong prompt", r#"
        data: {"error":{"object":"error","message":"The input (9 tokens) is longer than the model's context length (8 tokens).","type":"BadRequestError","code":400}}"#,
        "ContextLength"),
    ("Ollama", "whole calls at index 0, and stop", r#"
        T {"id":"a","index":0,"type":"function","function":{"name":"f","arguments":"{\"x\":1}"}}
        T {"id":"b","index":0,"type":"function","function":{"name":"g","arguments":"{\"y\":2}"}}
        F stop"#, TWO_CALLS),
    ("Ollama", "two calls without an index in one chunk", r#"
        D {"content":"","tool_calls":[{"id":"a","function":{"name":"f","arguments":"{\"x\":1}"}},{"id":"b","function":{"name":"g","arguments":"{\"y\":2}"}}]}
        F tool_calls"#, TWO_CALLS),
    ("Ollama", "the same call twice, without ids", r#"
        T {"index":0,"function":{"name":"f","arguments":{"x":1}}}
        T {"index":0,"function":{"name":"f","arguments":{"x":1}}}
        F stop"#, TWO_WITHOUT_IDS),
    ("Ollama", "reasoning", "D {\"content\":\"\",\"reasoning\":\"Hm\"}\nD {\"content\":\"Hi\"}\nF stop", "(Hm) Hi Stop"),
    ("Ollama", "an error that becomes an empty chunk", "D {\"content\":\"Hi\"}\nD {\"content\":\"\"}", "Failed"),
    ("Ollama", "an error as plain JSON", r#"
        {"error":{"message":"no tools","type":"invalid_request_error","param":null,"code":null}}"#, "Invalid"),
    ("Ollama", "an error as a bare line", r#"
        : ping
        {"error":"the input length exceeds the context length"}"#, "ContextLength"),
    ("TGI", "eos_token", "D {\"content\":\"Hi\"}\nF eos_token", "Hi Stop"),
    ("TGI", "an error as a string", r#"
        data: {"error":"Model is overloaded","error_type":"overloaded"}"#, "Busy"),
    ("a proxy", "keep-alive events", "
        event: ping\rdata: 12:00:00
        data:
        data: {}
        D {\"content\":\"Hi\"}
        event: ping\rdata: {\"data\":1}
        data: {\"type\":\"ping\"}
        data: {\"choices\":[]}
        event: progress\rdata: 50%
        data: keep-alive
        data: : ping - 12:00:01
        F stop", "Hi Stop"),
    ("a proxy", "an error event", "event: error\rdata: {\"message\":\"wait\",\"type\":\"rate_limit_error\"}", "Busy"),
    ("a proxy", "an error event in words", "event: error\rdata: upstream closed", "Aborted"),
    ("a proxy", "text in place of a chunk", "D {\"content\":\"Hi\"}\ndata: stopping\nF stop", "Failed"),
    ("a proxy", "a name in pieces", r#"
        T {"index":0,"id":"a","function":{"name":"get_"}}
        T {"index":0,"function":{"name":"time","arguments":"{}"}}
        F tool_calls"#, "a:get_time({}) ToolCalls"),
];

fn event(line: &str) -> String {
    let chunk = |choice: String| format!(r#"data: {{"choices":[{{"index":0,{choice}}}]}}"#);
    let event = match line.split_at_checked(2) {
        Some(("D ", delta)) => chunk(format!(r#""delta":{delta}"#)),
        Some(("T ", call)) => chunk(format!(r#""delta":{{"tool_calls":[{call}]}}"#)),
        Some(("F ", reason)) => chunk(format!(r#""delta":{{}},"finish_reason":"{reason}""#)),
        Some(("U ", usage)) => format!(r#"data: {{"choices":[],"usage":{usage}}}"#),
        _ => line.replace('\r', "\n"),
    };
    event + "\n\n"
}

/// Formats each choice as `(reasoning) content id:name(arguments) finish`, followed by the token
/// counts as `prompt/cached+completion/reasoning`.
fn summary(result: Result<Output, ServerError>) -> String {
    let output = match result {
        Ok(output) => output,
        Err(error) => return format!("{:?}", error.kind),
    };
    let choices = output.choices().iter().map(|choice| {
        let mut parts = vec![format!("({})", choice.reasoning), choice.content.clone()];
        parts.retain(|part| !part.is_empty() && part != "()");
        let calls = choice.tool_calls.iter();
        parts.extend(calls.map(|call| format!("{}:{}({})", call.id, call.name, call.arguments)));
        parts.push(format!("{:?}", choice.finish.unwrap()));
        parts.join(" ")
    });
    let (usage, details) = (output.usage, output.usage_details());
    let prompt = format!("{}/{}", usage.prompt_tokens, details.cached_tokens);
    let counts = format!(" {prompt}+{}/{}", usage.completion_tokens, details.reasoning_tokens);
    choices.collect::<Vec<_>>().join(" | ") + if usage.total() > 0 { &counts } else { "" }
}

#[tokio::test]
async fn parses_the_answers_and_errors_of_every_dialect() {
    let (server, mut wrong) = (Replay::new().await, Vec::new());
    for (software, what, lines, expected) in CASES {
        let events = lines.trim().lines().map(|line| event(line.trim()).into_bytes());
        let choices = expected.split('|').count();
        let got = summary(server.ask(choices, (200, events.collect())).await);
        if got != *expected {
            wrong.push(format!("{software}, {what}: {got} instead of {expected}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[tokio::test]
async fn extracts_the_servers_message_without_displaying_it() {
    let server = Replay::new().await;
    for (status, body) in [
        (400, r#"{"error":{"message":"secret","code":400}}"#),
        (422, r#"{"message":"secret","code":422,"type":"Validation"}"#),
        (422, r#"{"error":"secret","error_type":"validation"}"#),
        (400, r#"{"detail":"secret"}"#),
        (500, "secret\n"),
        (200, "data: {\"error\":{\"message\":\"secret\"}}\n\n"),
        (200, "error: {\"message\":\"secret\"}\n\n"),
    ] {
        let error = server.ask(1, (status, vec![body.into()])).await.unwrap_err();
        assert!(!error.to_string().contains("secret"), "{error}");
        assert_eq!(error.said, Some((String::new(), "secret".into())), "{body}");
    }
}
