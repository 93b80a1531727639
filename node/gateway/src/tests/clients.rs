//! Tests of behaviour that clients and proxies rely on: keep-alives, headers and error messages.

use tokio::time::Instant;

use super::*;

/// Reads a stream to its end, and returns its text and its longest pause.
async fn watch(response: Response) -> (String, Duration) {
    let (mut chunks, mut text) = (response.into_body().into_data_stream(), String::new());
    let (mut last, mut longest) = (Instant::now(), Duration::ZERO);
    while let Some(chunk) = chunks.next().await {
        text.push_str(std::str::from_utf8(&chunk.unwrap()).unwrap());
        (longest, last) = (longest.max(last.elapsed()), Instant::now());
    }
    (text, longest)
}

fn streamed(route: Route) -> String {
    request(true).replace("null", if route == Route::Completions { "\"q\"" } else { "null" })
}

const STREAMS: [Route; 3] = [Route::Chat, Route::Completions, Route::Responses];

#[tokio::test(start_paused = true)]
async fn no_stream_is_silent_for_more_than_ten_seconds() {
    for route in STREAMS {
        for (behaviour, status_after) in [(Behaviour::Stalls, 0), (Behaviour::Silent, 15)] {
            let (fixture, began) = (Fixture::new(&[(behaviour, 1)]), Instant::now());
            let response = fixture.send(route, &streamed(route), &[]).await;
            assert_eq!(
                (response.status().as_u16(), began.elapsed().as_secs()),
                (200, status_after)
            );
            let (text, silence) = watch(response).await;
            assert!(silence <= Duration::from_secs(10), "{route:?}, {behaviour:?}: {silence:?}");
            assert!(
                text.contains(r#""code":"timeout""#) && !text.contains("\ndata: [DONE]"),
                "{text}"
            );
            assert_eq!(text.contains("response.created"), route == Route::Responses, "{text}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_stream_that_has_sent_only_comments_fails_over_and_verifies() {
    for route in STREAMS {
        let fixture = Fixture::new(&[(Behaviour::Silent, 9), (Behaviour::Honest, 1)]);
        let (_, text) = fixture.post(route, &streamed(route)).await;
        assert!(text.starts_with(": keep-alive\n\n"), "{text}");
        let verified = receipt::verify(streamed(route).as_bytes(), text.as_bytes()).unwrap();
        assert_eq!(verified.hotkey, sign::hotkey_of(&key(1)));
    }
}

#[tokio::test(start_paused = true)]
async fn dropping_a_stream_before_its_first_output_cancels_its_call() {
    let fixture = Fixture::new(&[(Behaviour::Silent, 1)]);
    let response = fixture.send(Route::Chat, &request(true), &[]).await;
    assert_eq!(fixture.node.open.load(SeqCst), 1);
    drop(response);
    assert_eq!(fixture.node.open.load(SeqCst), 0);
}

#[tokio::test(start_paused = true)]
async fn a_probe_always_gets_its_status() {
    let miner = sign::hotkey_of(&key(0)).to_string();
    let headers = [(MINER_HEADER, miner.as_str()), ("authorization", "Bearer audit")];
    let fixture = Fixture::new(&[(Behaviour::Silent, 1)]);
    assert_eq!(fixture.send(Route::Chat, &request(true), &headers).await.status(), 504);
}

#[tokio::test(start_paused = true)]
async fn a_header_lists_the_ignored_fields() {
    let fixture = Fixture::new(&[(Behaviour::Honest, 1)]);
    for stream in [false, true] {
        let mut body = json!({"model": "m", "input": "q", "stream": stream, "store": false});
        let response = fixture.send(Route::Responses, &body.to_string(), &[]).await;
        assert!(!response.headers().contains_key("x-ganglion-ignored"));
        (body["tools"], body["é\r\n"]) = (json!([{"type": "web_search"}]), 1.into());
        let response = fixture.send(Route::Responses, &body.to_string(), &[]).await;
        assert_eq!(response.headers()["x-ganglion-ignored"], "tools.web_search, ???");
    }
}

#[tokio::test(start_paused = true)]
async fn a_models_refusal_names_its_likely_cause() {
    let body = request(false).replace("\"prompt\":null", "\"n\":1,\"logprobs\":true");
    for (failure, phrase) in [
        (Failure::ContextLength, "this model's maximum context length is"),
        (Failure::Invalid, "may not support `logprobs`"),
    ] {
        let (_, text) =
            Fixture::new(&[(Behaviour::Refuses(failure), 1)]).post(Route::Chat, &body).await;
        assert!(text.contains(phrase), "{text}");
    }
}

async fn respond(request: axum::http::request::Builder, body: Body) -> Response {
    let client = Client { is_local: true, host_is_allowed: true, keep_open: &|| Box::new(()) };
    let request = request.header("content-type", "application/json").body(body).unwrap();
    Fixture::new(&[]).gateway.respond(request, client).await
}

#[tokio::test(start_paused = true)]
async fn wrong_methods_and_paths_get_405_and_404() {
    for (method, path, status, allow, phrase) in [
        ("HEAD", "/v1/models", 200, None, ""),
        ("POST", "/v1/models", 405, Some("GET, HEAD"), ""),
        ("GET", "/v1/responses", 405, Some("POST"), ""),
        ("POST", "/chat/completions", 404, None, "must end in /v1"),
        ("GET", "/models/m", 404, None, "must end in /v1"),
        ("POST", "/v1/v1/embeddings", 404, None, "remove it"),
    ] {
        let request = axum::http::Request::builder().method(method).uri(path);
        let response = respond(request, Body::empty()).await;
        let allowed = response.headers().get("allow").map(|methods| methods.to_str().unwrap());
        assert_eq!((response.status().as_u16(), allowed), (status, allow), "{path}");
        assert_eq!(response.headers()["vary"], "origin");
        assert!(watch(response).await.0.contains(phrase), "{path}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_stalled_body_gets_408_or_413() {
    for (announced, expected) in [(1_001, (413, 0)), (1_000, (408, 10))] {
        let request =
            axum::http::Request::post(Route::Chat.path()).header("content-length", announced);
        let never = futures::stream::pending::<Result<Bytes, std::io::Error>>();
        let began = Instant::now();
        let status = respond(request, Body::from_stream(never)).await.status();
        assert_eq!((status.as_u16(), began.elapsed().as_secs()), expected);
    }
}
