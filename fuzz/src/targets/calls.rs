//! Targets for the messages that clients, miners and model servers exchange in a call.

use axum::body::Bytes;
use ganglion_gateway::wire::{Head, Reply};
use ganglion_gateway::{keys, receipt};
use ganglion_openai::request::anthropic::Translation;
use ganglion_openai::{Output, Request, Route, canonical, sse};

const OUTPUT_BYTES: usize = 4 << 10;

pub(super) fn call_channel(bytes: &[u8]) {
    assert!(ganglion_p2p::fuzzing::call_channel(bytes) <= bytes.len(), "more received than sent");
}

/// Checks that the input that a miner passes to its worker parses back to the same request.
pub(super) fn openai_request(bytes: &[u8]) {
    if let Ok(translation) = Translation::parse(bytes) {
        let _ = Request::parse(Route::Chat, &translation.chat);
    }
    for request in Route::ALL.into_iter().filter_map(|route| Request::parse(route, bytes).ok()) {
        let input = request.to_input();
        let again = Request::parse_input(request.route.task(), &input).expect("a valid input");
        assert_eq!((again.to_input(), again.count()), (input, request.count()));
    }
}

fn outputs() -> [Output; 4] {
    Route::ALL.map(|route| {
        let prompt = if route == Route::Completions { r#""x""# } else { "null" };
        let body = format!(r#"{{"messages":[{{"role":"user","content":"x"}}],"prompt":{prompt},"input":"x","n":2}}"#);
        Output::new(&Request::parse(route, body.as_bytes()).expect("valid"), OUTPUT_BYTES)
    })
}

/// Checks that a gateway accepts every delta that an honest miner derives from its model server's
/// events.
pub(super) fn model_reply(bytes: &[u8]) {
    for (mut miner, mut gateway) in outputs().into_iter().zip(outputs()) {
        let _ = miner.clone().parse_result(bytes, &mut Vec::new());
        let mut events = sse::Reader::new(OUTPUT_BYTES);
        let mut deltas = Vec::new();
        events.feed(bytes);
        while let Ok(Some(data)) = events.parse_next() {
            if miner.parse_chunk(&data, &mut deltas).is_err() {
                break;
            }
        }
        deltas.iter().for_each(|delta| gateway.add(delta).expect("a gateway accepts it too"));
    }
}

pub(super) fn call_message(bytes: &[u8]) {
    let _ = Head::parse(bytes);
    let Some(reply) = Reply::parse(&Bytes::copy_from_slice(bytes)) else { return };
    assert_eq!(Reply::parse(&reply.encode().into()).as_ref(), Some(&reply));
    for mut output in outputs() {
        let added = match &reply {
            Reply::Deltas(deltas) => deltas.iter().try_for_each(|delta| output.add(delta)),
            Reply::Vectors(vectors) => output.set_vectors(vectors.clone()),
            Reply::End(end) => output.end(&end.finish),
            _ => Ok(()),
        };
        assert!(added.is_err() || output.bytes() <= OUTPUT_BYTES);
        assert!(!canonical::output(&output).is_empty());
    }
}

pub(super) fn gateway_response(bytes: &[u8]) {
    let request = br#"{"model":"m","messages":[{"role":"user","content":"x"}]}"#;
    assert!(receipt::verify(request, bytes).is_err(), "a forged receipt was accepted");
}

/// Checks that miners' service factors stay between 0 and 1 for any stored audit data.
pub(super) fn audit(bytes: &[u8]) {
    use ganglion_gateway::audit::{Evidence, Query, Sample, judge};
    let _ = (serde_json::from_slice::<Query>(bytes), serde_json::from_slice::<Sample>(bytes));
    let mut miners: Vec<Evidence> = serde_json::from_slice(bytes).unwrap_or_default();
    miners.iter_mut().for_each(Evidence::round_ended);
    for found in judge(&miners.iter().collect::<Vec<_>>()).into_iter().flatten() {
        assert!((0.0..=1.0).contains(&found.factor), "{found:?}");
    }
}

pub(super) fn api_keys(bytes: &[u8]) {
    let dir = tempfile::tempdir().expect("a directory");
    for name in ["api-keys.json", "api-key-usage.json"] {
        std::fs::write(dir.path().join(name), bytes).expect("a file");
    }
    let _ = (keys::list(dir.path()), keys::usage(dir.path()));
}
