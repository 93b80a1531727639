//! Tests of Anthropic's Messages API.

use super::*;
use crate::receipt::ReceiptError;

impl Fixture {
    async fn anthropic(&self, method: &str, path: &str, body: &str) -> (u16, String) {
        let request = axum::http::Request::builder()
            .method(method)
            .uri(path)
            .header("content-type", "application/json")
            .header("anthropic-version", "2023-06-01");
        let client = Client { is_local: true, host_is_allowed: true, keep_open: &|| Box::new(()) };
        let request = request.body(Body::from(body.to_owned())).unwrap();
        let (parts, body) = self.gateway.respond(request, client).await.into_parts();
        let body = axum::body::to_bytes(body, 1 << 20).await.unwrap();
        (parts.status.as_u16(), String::from_utf8(body.into()).unwrap())
    }
}

async fn ask(behaviour: Behaviour, stream: bool) -> (u16, String) {
    Fixture::new(&[(behaviour, 1)])
        .anthropic("POST", "/v1/messages?beta=true", &request(stream))
        .await
}

/// Parses a stream's events, and asserts that each one's name equals its `type`.
fn events(stream: &str) -> Vec<Value> {
    let event = |text: &str| {
        let (name, data) = text.strip_prefix("event: ").unwrap().split_once("\ndata: ").unwrap();
        let data: Value = serde_json::from_str(data).unwrap();
        assert_eq!(data["type"], name);
        data
    };
    stream.split_terminator("\n\n").map(event).collect()
}

#[tokio::test(start_paused = true)]
async fn a_receipt_covers_all_that_a_message_shows() {
    for stream in [false, true] {
        let (request, (status, response)) =
            (request(stream), ask(Behaviour::CallsTool, stream).await);
        assert_eq!(status, 200, "{response}");
        let verify = |request: &str, response: &str| {
            receipt::verify(request.as_bytes(), response.as_bytes()).map(|valid| valid.hotkey)
        };
        assert_eq!(verify(&request, &response), Ok(sign::hotkey_of(&key(0))));
        for other in [request.replace("\"q\"", "\"x\""), "{}".into()] {
            assert_eq!(verify(&other, &response), Err(ReceiptError::OtherRequest));
        }
        let input = if stream { r#""partial_json":"{}""# } else { r#""input":{}"# };
        let other_input =
            if stream { r#""partial_json":"{\"a\":1}""# } else { r#""input":{"a":1}"# };
        for (shown, forged) in [
            ("é", "e"),
            (r#""thinking":"r""#, r#""thinking":"x""#),
            (r#""name":"f""#, r#""name":"g""#),
            (input, other_input),
            (r#""input":{}"#, r#""input":{"a":1}"#),
            (r#""arguments":["{}"]"#, r#""arguments":["{ }"]"#),
            (r#""stop_reason":"tool_use""#, r#""stop_reason":"end_turn""#),
            (r#""stop_details":null"#, r#""stop_details":{"explanation":"no"}"#),
        ] {
            assert!(response.contains(shown), "{shown}: {response}");
            assert!(verify(&request, &response.replace(shown, forged)).is_err(), "{forged}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_stream_has_one_open_block_at_a_time() {
    let events = events(&ask(Behaviour::CallsTool, true).await.1);
    let names = events.iter().map(|event| {
        let name = event["type"].as_str().unwrap().trim_start_matches("content_block_");
        event["index"].as_u64().map_or(name.into(), |index| format!("{name}{index}"))
    });
    let expected = "message_start start0 delta0 stop0 start1 delta1 stop1 start2 delta2 stop2 \
                    message_delta message_stop";
    assert_eq!(names.collect::<Vec<_>>().join(" "), expected);
}

#[tokio::test(start_paused = true)]
async fn a_stream_that_breaks_ends_in_an_error_and_a_silent_one_has_pings() {
    for behaviour in BROKEN {
        let events = events(&ask(behaviour, true).await.1);
        let has = |name: &str| events.iter().any(|event| event["type"] == name);
        assert!(events.last().unwrap()["error"]["type"].is_string(), "{behaviour:?}");
        assert!(!has("message_delta") && !has("message_stop"), "{behaviour:?}");
        assert_eq!(has("ping"), behaviour == Behaviour::Stalls, "{behaviour:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn refusals_have_anthropics_shape_and_types() {
    let (good, fixture) = (request(false), Fixture::new(&[(Behaviour::Honest, 1)]));
    let other_model = good.replace("\"m\"", "\"other\"");
    let mut refusals = vec![
        (fixture.anthropic("POST", "/v1/messages", "{").await, 400, "invalid_request_error"),
        (fixture.anthropic("POST", "/v1/messages", &other_model).await, 404, "not_found_error"),
        (fixture.anthropic("POST", "/v1/messages/batches", &good).await, 404, "not_found_error"),
        (fixture.anthropic("GET", "/v1/models/other", "").await, 404, "not_found_error"),
        (fixture.anthropic("GET", "/v1/messages", "").await, 405, "invalid_request_error"),
        (
            fixture.anthropic("POST", "/v1/messages", &good.repeat(99)).await,
            413,
            "request_too_large",
        ),
        (ask(Behaviour::Refuses(Failure::Busy), false).await, 429, "rate_limit_error"),
        (ask(Behaviour::Refuses(Failure::Failed), true).await, 502, "api_error"),
        (ask(Behaviour::Refuses(Failure::NotReady), false).await, 503, "overloaded_error"),
        (ask(Behaviour::Stalls, false).await, 504, "timeout_error"),
    ];
    let too_long = ask(Behaviour::Refuses(Failure::ContextLength), true).await;
    assert!(too_long.1.contains(r#""message":"prompt is too long"#), "{too_long:?}");
    refusals.push((too_long, 400, "invalid_request_error"));
    for ((status, body), expected, kind) in refusals {
        let body: Value = serde_json::from_str(&body).unwrap();
        assert!(status == expected && body["error"]["type"] == kind, "{status} {body}");
        assert!(body["type"] == "error" && body["request_id"].is_string(), "{body}");
    }
}

/// Returns the verified response to a model that calls `g`, a tool with these properties.
async fn call_of(arguments: &'static str, properties: &Value, stream: bool) -> String {
    let mut request: Value = serde_json::from_str(&request(stream)).unwrap();
    request["tools"] = json!([{"name": "g", "input_schema": {"properties": properties}}]);
    let request = request.to_string();
    let fixture = Fixture::new(&[(Behaviour::CallsWith(arguments), 1)]);
    let (status, response) = fixture.anthropic("POST", "/v1/messages", &request).await;
    assert_eq!(status, 200, "{response}");
    receipt::verify(request.as_bytes(), response.as_bytes()).expect(&response);
    response
}

#[tokio::test(start_paused = true)]
async fn a_call_without_a_complete_input_is_left_out() {
    let reserved = r#"{"$serde_json::private::RawValue":1}"#;
    for stream in [false, true] {
        for arguments in ["", r#"{"a":"cut"#, "[1]", "null", r#"{},"x":{}"#, reserved] {
            let response = call_of(arguments, &json!({"a": {}}), stream).await;
            assert!(response.contains(r#""stop_reason":"max_tokens""#), "{response}");
            assert!(response.contains(r#""name":"f""#) && !response.contains(r#""name":"g""#));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_tool_gets_its_input_as_written_and_an_empty_one_if_it_takes_none() {
    let written = r#"{"z": 15511210043330985984000001, "a": 1.50}"#;
    for (arguments, properties, input) in
        [(written, json!({"a": {}}), written), ("", json!({}), "{}")]
    {
        let response = call_of(arguments, &properties, false).await;
        assert!(response.contains(&format!(r#""name":"g","input":{input}"#)), "{response}");

        let events = events(&call_of(arguments, &properties, true).await);
        let [.., delta, _, end, _] = &events[..] else { panic!("{events:?}") };
        assert_eq!(delta["delta"]["partial_json"], input);
        assert_eq!(end["delta"]["stop_reason"], "tool_use");
    }
}

fn with_block(kind: &str) -> String {
    let source = json!({"type": "base64", "media_type": "image/png", "data": "AAAA"});
    let messages = json!([{"role": "user", "content": [{"type": kind, "source": source}]}]);
    json!({"model": "m", "messages": messages}).to_string()
}

#[tokio::test(start_paused = true)]
async fn an_agent_is_told_to_drop_a_block_that_no_miner_serves() {
    let fixture = Fixture::new(&[(Behaviour::Refuses(Failure::Invalid), 1); 6]);
    for (kind, words, attempts) in
        [("image", "image", 6), ("image", "image", 2), ("document", "PDF", 0)]
    {
        let (status, body) = fixture.anthropic("POST", "/v1/messages", &with_block(kind)).await;
        assert!(status == 400 && body.contains(&format!("Could not process {words}")), "{body}");
        assert_eq!(std::mem::take(&mut *lock(&fixture.node.called)).len(), attempts);
    }
}

#[tokio::test(start_paused = true)]
async fn the_one_miner_with_a_feature_is_found_and_remembered() {
    let mut miners = [(Behaviour::Refuses(Failure::Invalid), 10); 6];
    miners[5] = (Behaviour::Honest, 5);
    let fixture = Fixture::new(&miners);
    for attempts in [6, 2, 2] {
        let (status, body) = fixture.anthropic("POST", "/v1/messages", &with_block("image")).await;
        assert_eq!(status, 200, "{body}");
        assert_eq!(std::mem::take(&mut *lock(&fixture.node.called)).len(), attempts);
    }
}

#[tokio::test(start_paused = true)]
async fn a_miner_without_a_feature_keeps_its_plain_calls() {
    let (fixture, mut served) = (Fixture::new(&[(Behaviour::Basic, 1), (Behaviour::Honest, 1)]), 0);
    fixture.anthropic("POST", "/v1/messages", &with_block("image")).await;
    assert_eq!(*lock(&fixture.node.called), [0, 1]);
    for number in 0..10 {
        let body = request(false).replace("\"q\"", &format!("\"{number}\""));
        fixture.anthropic("POST", "/v1/messages", &body).await;
        served += usize::from(lock(&fixture.node.called).last() == Some(&0));
    }
    assert_eq!(served, 5);
}

#[tokio::test(start_paused = true)]
async fn a_missing_feature_is_not_final_while_another_miner_is_busy() {
    let fixture = Fixture::new(&[(Behaviour::Basic, 1), (Behaviour::Refuses(Failure::Busy), 1)]);
    let body = request(false).replace("\"prompt\":null", "\"logprobs\":true");
    let began = tokio::time::Instant::now();
    let (status, text) = fixture.post(Route::Chat, &body).await;
    assert_eq!((status, began.elapsed().as_secs()), (429, 10), "{text}");
}
