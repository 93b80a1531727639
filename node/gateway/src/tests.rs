//! Tests of the gateway against scripted miners, including faulty and malicious ones.

mod audit;
mod messages;
mod tasks;
mod tracks;

mod clients;

use std::collections::VecDeque;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use ed25519_dalek::SigningKey;
use futures::StreamExt as _;
use futures::future::BoxFuture;
use ganglion_openai::{Delta, Finish, Logprob, Output, Request, Route, ToolCall, canonical};
use ganglion_types::{Canonical as _, Hotkey, Item, SubnetId, sign};
use serde_json::{Value, json};

use crate::wire::{End, Failure, Head, Reply};
use crate::*;

const SUBNET: SubnetId = SubnetId::new([9; 32]);
const ME: Hotkey = Hotkey::new([8; 32]);
/// Model output that would end the stream early if it were not escaped.
const TEXT: &str = "é\n\ndata: [DONE]\n\n";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Behaviour {
    Honest,
    CallsTool,
    /// Calls the tool `f` with `{}`, and then `g` with these arguments.
    CallsWith(&'static str),
    /// Refuses every optional feature.
    Basic,
    Refuses(Failure),
    /// Is busy for the first call, and stalls in later ones.
    BusyThenStalls,
    /// Accepts the call and sends only heartbeats.
    Silent,
    /// Disconnects. This and the following variants send one token first.
    Dies,
    Stalls,
    SendsGarbage,
    NeverEnds,
    SignsOtherOutput,
    SignsWithOtherKey,
}

fn key(uid: u16) -> SigningKey {
    SigningKey::from_bytes(&[u8::try_from(uid).unwrap() + 1; 32])
}

struct Scripted {
    miners: Vec<(Behaviour, u64)>,
    tracks: Mutex<Vec<Arc<Track>>>,
    called: Mutex<Vec<u16>>,
    open: Arc<AtomicUsize>,
}

impl Node for Scripted {
    fn subnet(&self) -> Arc<Subnet> {
        let miner = |(uid, (_, incentive)): (u16, &(Behaviour, u64))| Miner {
            uid,
            hotkey: sign::hotkey_of(&key(uid)),
            incentive: *incentive,
        };
        Arc::new(Subnet {
            id: SUBNET,
            me: ME,
            task: "chat".into(),
            model: "m".into(),
            context_length: None,
            created: 0,
            epoch: Duration::from_secs(60),
            input_limit: 1_000,
            output_limit: 1_000,
            miners: (0..).zip(&self.miners).map(miner).collect(),
        })
    }

    fn tracks(&self) -> Vec<Arc<Track>> {
        lock(&self.tracks).clone()
    }

    fn call<'a>(
        &'a self,
        miner: Hotkey,
        head: &'a [u8],
    ) -> BoxFuture<'a, Result<Box<dyn Link>, Failure>> {
        let uid = self.subnet().miners.iter().find(|known| known.hotkey == miner).unwrap().uid;
        lock(&self.called).push(uid);
        self.open.fetch_add(1, SeqCst);
        let (behaviour, head) = (self.miners[usize::from(uid)].0, Head::parse(head).unwrap());
        let behaviour = match (behaviour, lock(&self.called).len()) {
            (Behaviour::BusyThenStalls, 1) => Behaviour::Refuses(Failure::Busy),
            (Behaviour::BusyThenStalls, _) => Behaviour::Stalls,
            _ => behaviour,
        };
        let link = ScriptedLink {
            behaviour,
            uid,
            head,
            replies: Mutex::default(),
            open: Arc::clone(&self.open),
        };
        Box::pin(async { Ok(Box::new(link) as Box<dyn Link>) })
    }
}

struct ScriptedLink {
    behaviour: Behaviour,
    uid: u16,
    head: Head,
    replies: Mutex<VecDeque<Vec<u8>>>,
    open: Arc<AtomicUsize>,
}

fn token() -> Delta {
    Delta { content: TEXT.into(), ..Delta::default() }
}

impl ScriptedLink {
    fn script(&self, request: &Request) -> Vec<Vec<u8>> {
        let (mut deltas, mut finish) = (vec![token()], Finish::Length);
        if request.route != Route::Responses {
            let logprob =
                Logprob { token: "t".into(), logprob: -0.1, bytes: None, top_logprobs: vec![] };
            deltas[0].logprobs.push(logprob);
        }
        if self.behaviour == Behaviour::CallsTool {
            let call = |id: &str, arguments: &str| ToolCall {
                index: 0,
                id: id.into(),
                name: id.into(),
                arguments: arguments.into(),
            };
            deltas.push(Delta {
                reasoning: "r".into(),
                tool_calls: vec![call("f", "{"), call("", "}")],
                ..Delta::default()
            });
            finish = Finish::ToolCalls;
        }
        if let Behaviour::CallsWith(arguments) = self.behaviour {
            let call = |(index, (name, arguments)): (usize, (&str, &str))| ToolCall {
                index,
                id: name.into(),
                name: name.into(),
                arguments: arguments.into(),
            };
            let calls = [("f", "{}"), ("g", arguments)].into_iter().enumerate();
            deltas.push(Delta { tool_calls: calls.map(call).collect(), ..Delta::default() });
            finish = Finish::ToolCalls;
        }
        let mut output = Output::new(request, 1_000);
        let extra = (self.behaviour == Behaviour::SignsOtherOutput).then(token);
        deltas.iter().chain(&extra).for_each(|delta| output.add(delta).unwrap());
        output.end(&[finish]).unwrap();
        let digest = receipt::digest(&ME, self.head.nonce, request.route, &request.canonical);
        let key = key(self.uid + u16::from(self.behaviour == Behaviour::SignsWithOtherKey));
        let body =
            receipt::statement(sign::hotkey_of(&key), digest, &canonical::output(&output), 1);
        let receipt =
            hex::encode(Item::sign(SUBNET, ganglion_types::Body::Receipt(body), &key).to_bytes());
        let first = Reply::Deltas(deltas).encode();
        match self.behaviour {
            Behaviour::Refuses(failure) => vec![Reply::Failure(failure).encode()],
            Behaviour::Basic if !request.optional_features().is_empty() => {
                vec![Reply::Failure(Failure::Invalid).encode()]
            }
            Behaviour::Silent => Vec::new(),
            Behaviour::Dies | Behaviour::Stalls | Behaviour::NeverEnds => vec![first],
            Behaviour::SendsGarbage => vec![first, b"D[{\"index\":7,\"content\":\"x\"}]".to_vec()],
            _ => vec![
                first,
                Reply::End(End { finish: vec![finish], receipt, ..End::default() }).encode(),
            ],
        }
    }
}

impl Link for ScriptedLink {
    fn send<'a>(&'a self, message: &'a [u8]) -> BoxFuture<'a, ()> {
        *lock(&self.replies) =
            self.script(&Request::parse(self.head.route.unwrap(), message).unwrap()).into();
        Box::pin(async {})
    }

    fn receive<'a>(
        &'a self,
        _: usize,
        _: &'a budget::Budget,
    ) -> BoxFuture<'a, Result<Bytes, Failure>> {
        let next = lock(&self.replies).pop_front();
        Box::pin(async move {
            match (next, self.behaviour) {
                (Some(reply), _) => Ok(reply.into()),
                (None, Behaviour::NeverEnds) => Ok(Reply::Deltas(vec![token()]).encode().into()),
                (None, Behaviour::Stalls | Behaviour::Silent) => {
                    tokio::time::sleep(wire::HEARTBEAT).await;
                    Ok(Reply::Working.encode().into())
                }
                (None, _) => Err(Failure::Disconnected),
            }
        })
    }
}

impl Drop for ScriptedLink {
    fn drop(&mut self) {
        self.open.fetch_sub(1, SeqCst);
    }
}

struct Fixture {
    gateway: Gateway,
    node: Arc<Scripted>,
    _dir: tempfile::TempDir,
}

fn request(stream: bool) -> String {
    let messages = json!([{"role": "user", "content": "q"}]);
    json!({"model": "m", "messages": messages, "prompt": null, "input": "q", "stream": stream})
        .to_string()
}

impl Fixture {
    fn new(miners: &[(Behaviour, u64)]) -> Self {
        let node = Arc::new(Scripted {
            miners: miners.to_vec(),
            tracks: Mutex::default(),
            called: Mutex::default(),
            open: Arc::default(),
        });
        let [call, queue, stall] = [600, 10, 60].map(Duration::from_secs);
        let dir = tempfile::tempdir().unwrap();
        let settings = GatewaySettings {
            data_dir: dir.path().into(),
            audit_token: Some("audit".into()),
            ..GatewaySettings::default()
        };
        let gateway =
            Gateway::new(Dispatcher::new(node.clone(), Timeouts { call, queue, stall }), settings);
        Self { gateway, node, _dir: dir }
    }

    async fn send(&self, route: Route, body: &str, headers: &[(&str, &str)]) -> Response {
        let mut request =
            axum::http::Request::post(route.path()).header("content-type", "application/json");
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let client = Client { is_local: true, host_is_allowed: true, keep_open: &|| Box::new(()) };
        self.gateway.respond(request.body(Body::from(body.to_owned())).unwrap(), client).await
    }

    async fn post(&self, route: Route, body: &str) -> (u16, String) {
        let response = self.send(route, body, &[]).await;
        let status = response.status().as_u16();
        let body = axum::body::to_bytes(response.into_body(), 1 << 20).await.unwrap();
        assert_eq!(self.node.open.load(SeqCst), 0, "a call is left open");
        (status, String::from_utf8(body.into()).unwrap())
    }

    fn called(&self) -> Vec<u16> {
        std::mem::take(&mut lock(&self.node.called))
    }
}

#[tokio::test(start_paused = true)]
async fn receipts_verify_from_what_the_client_sent_and_received() {
    let generating = [Route::Chat, Route::Responses]
        .map(|route| [(route, Behaviour::Honest), (route, Behaviour::CallsTool)]);
    for (route, behaviour) in
        generating.into_iter().flatten().chain([(Route::Completions, Behaviour::Honest)])
    {
        for stream in [false, true] {
            let request = request(stream)
                .replace("null", if route == Route::Completions { "\"q\"" } else { "null" });
            let (status, response) = Fixture::new(&[(behaviour, 1)]).post(route, &request).await;
            assert_eq!(status, 200, "{response}");
            let verify = |request: &str, response: &str| {
                receipt::verify(request.as_bytes(), response.as_bytes())
            };
            assert_eq!(verify(&request, &response).unwrap().hotkey, sign::hotkey_of(&key(0)));
            assert_eq!(
                verify(&request.replace("\"q\"", "\"x\""), &response),
                Err(receipt::ReceiptError::OtherRequest)
            );
            assert_eq!(
                verify(&request, &response.replace('é', "e")),
                Err(receipt::ReceiptError::OtherOutput)
            );
            let ends = response.lines().filter(|line| *line == "data: [DONE]").count();
            assert_eq!(ends, usize::from(stream && route != Route::Responses), "{response}");
        }
    }
}

const BROKEN: [Behaviour; 6] = [
    Behaviour::Dies,
    Behaviour::Stalls,
    Behaviour::SendsGarbage,
    Behaviour::NeverEnds,
    Behaviour::SignsOtherOutput,
    Behaviour::SignsWithOtherKey,
];

#[tokio::test(start_paused = true)]
async fn a_stream_that_breaks_ends_in_an_error_and_never_looks_complete() {
    for (behaviour, route) in BROKEN
        .into_iter()
        .flat_map(|behaviour| [(behaviour, Route::Chat), (behaviour, Route::Responses)])
    {
        let fixture = Fixture::new(&[(behaviour, 9), (Behaviour::Honest, 1)]);
        let (status, stream) = fixture.post(route, &request(true)).await;
        let last =
            stream.lines().rfind(|line| !line.is_empty()).unwrap().strip_prefix("data: ").unwrap();
        assert!(
            serde_json::from_str::<Value>(last).unwrap()["error"]["message"].is_string(),
            "{behaviour:?}"
        );
        for sign in ["\"finish_reason\":\"", "ganglion", "\ndata: [DONE]", "completed\"", ".done"] {
            assert!(!stream.contains(sign), "{behaviour:?}: {stream}");
        }
        assert_eq!((status, fixture.called()), (200, vec![0]));
    }
}

#[tokio::test(start_paused = true)]
async fn fails_over_before_the_client_receives_output() {
    let refusals = [Failure::Failed, Failure::NotReady, Failure::Invalid].map(Behaviour::Refuses);
    for (behaviour, stream) in BROKEN
        .map(|behaviour| (behaviour, false))
        .into_iter()
        .chain(refusals.map(|behaviour| (behaviour, true)))
    {
        let fixture = Fixture::new(&[(behaviour, 9), (Behaviour::Honest, 1)]);
        let (status, body) = fixture.post(Route::Chat, &request(stream)).await;
        assert_eq!((status, fixture.called()), (200, vec![0, 1]), "{behaviour:?}: {body}");
    }
}

#[tokio::test(start_paused = true)]
async fn failures_have_their_status_and_a_bounded_number_of_attempts() {
    for (behaviour, status, code, attempts) in [
        (Behaviour::Refuses(Failure::ContextLength), 400, "context_length_exceeded", 2),
        (Behaviour::Refuses(Failure::Failed), 502, "miner_failed", 3),
        (Behaviour::Refuses(Failure::Overloaded), 502, "miner_failed", 3),
        (Behaviour::Refuses(Failure::NotReady), 503, "no_miner", 5),
        (Behaviour::Stalls, 504, "timeout", 3),
    ] {
        // The honest miner has no incentive, so it gets no traffic.
        let fixture =
            Fixture::new(&[[(behaviour, 1); 5].as_slice(), &[(Behaviour::Honest, 0)]].concat());
        let (got, body) = fixture.post(Route::Chat, &request(false)).await;
        assert_eq!((got, fixture.called().len()), (status, attempts), "{behaviour:?}: {body}");
        assert_eq!(serde_json::from_str::<Value>(&body).unwrap()["error"]["code"], code);
    }
}

#[tokio::test(start_paused = true)]
async fn queues_then_tries_weaker_miners_then_returns_429() {
    let busy = Behaviour::Refuses(Failure::Busy);
    let fixture = Fixture::new(&[(busy, 100), (Behaviour::Honest, 10)]);
    let began = tokio::time::Instant::now();
    let response = fixture.send(Route::Chat, &request(true), &[]).await;
    assert_eq!((response.status().as_u16(), began.elapsed().as_secs()), (429, 10));
    assert_eq!(response.headers()["retry-after"], "1");
    assert_eq!(
        Fixture::new(&[(busy, 100), (Behaviour::Honest, 50)])
            .post(Route::Chat, &request(true))
            .await
            .0,
        200
    );
}

#[tokio::test(start_paused = true)]
async fn a_call_that_has_queued_can_still_fail_over() {
    let fixture = Fixture::new(&[(Behaviour::BusyThenStalls, 9), (Behaviour::Honest, 1)]);
    assert_eq!(
        (fixture.post(Route::Chat, &request(false)).await.0, fixture.called()),
        (200, vec![0, 0, 1])
    );
}

#[tokio::test(start_paused = true)]
async fn dropping_a_stream_cancels_its_call() {
    let fixture = Fixture::new(&[(Behaviour::Stalls, 1)]);
    let mut stream =
        fixture.send(Route::Chat, &request(true), &[]).await.into_body().into_data_stream();
    assert!(stream.next().await.is_some());
    assert_eq!(fixture.node.open.load(SeqCst), 1);
    drop(stream);
    assert_eq!(fixture.node.open.load(SeqCst), 0);
}

#[tokio::test(start_paused = true)]
async fn only_an_auditor_names_a_miner_and_then_there_is_no_failover() {
    let fixture = Fixture::new(&[(Behaviour::Honest, 1), (Behaviour::Refuses(Failure::Failed), 0)]);
    let miner = sign::hotkey_of(&key(1)).to_string();
    for (token, status, called) in [("Bearer wrong", 403, vec![]), ("Bearer audit", 502, vec![1])] {
        let headers = [(MINER_HEADER, miner.as_str()), ("authorization", token)];
        let response = fixture.send(Route::Chat, &request(false), &headers).await;
        assert_eq!((response.status().as_u16(), fixture.called()), (status, called));
    }
}
