//! Target for HTTP requests to the routes of a node with a few epochs.

use std::sync::{Arc, LazyLock, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use futures::future::BoxFuture;
use ganglion::api::types::{ErrorBody, TaskAnswers};
use ganglion::api::{AskMiners, NoAnswer, NoAnswerCause};
use ganglion::http::{Context, WorkerHealth};
use ganglion::view::View;
use ganglion_runtime::driver::submit::{Submit, SubmitError};
use ganglion_runtime::history::shared_reader::SharedReader;
use ganglion_runtime::network::peers::{Network, PeerSeen};
use ganglion_storage::Store;
use ganglion_subnet::{Channel, intake};
use ganglion_types::{Fork, ItemId};
use tokio::runtime::Runtime;
use tower::ServiceExt as _;

use super::chain::{CHAIN, DIRECTORY, open};
use super::ledger::BASE;
use super::ledger::fixture::hotkey;

/// A stub node with no peers and a full operation pool.
struct StubNode;

impl Submit for StubNode {
    fn submit(&self, item: Vec<u8>) -> BoxFuture<'_, Result<ItemId, SubmitError>> {
        let subnet = BASE.subnet.manifest.subnet_id();
        let taken = intake::decode(&item, &subnet, Channel::Ops).expect("the route has checked it");
        assert!(taken.verify(), "an operation with a bad signature was accepted");
        Box::pin(async { Err(SubmitError::Busy) })
    }

    fn forked(&self, _: Fork) -> bool {
        panic!("no input here is signed by a committee")
    }
}

impl AskMiners for StubNode {
    fn ask(
        &self,
        _: Option<String>,
        input: Vec<u8>,
        miners: u16,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<TaskAnswers, NoAnswer>> {
        assert!((1..=16).contains(&miners) && timeout <= Duration::from_secs(60));
        assert!(serde_json::from_slice::<serde_json::Value>(&input).is_ok());
        Box::pin(async { Err(NoAnswer::new(NoAnswerCause::Timeout, "nobody is connected")) })
    }
}

impl Network for StubNode {
    fn peers(&self) -> Vec<PeerSeen> {
        Vec::new()
    }

    fn peer_id(&self) -> String {
        "12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA".into()
    }

    fn listen(&self) -> Vec<String> {
        Vec::new()
    }
}

struct Server {
    runtime: Runtime,
    router: Router,
    /// Keeps the store open for the router's reader.
    _store: Mutex<Store>,
}

static SERVER: LazyLock<Server> = LazyLock::new(|| {
    let (store, _) = open(&DIRECTORY.copy()).expect("the disk has no faults");
    let last = CHAIN.last().expect("the chain has epochs");
    let context = Context {
        view: View::new(hotkey(0), last.state.clone()),
        library: SharedReader::new(store.reader().clone()),
        submit: Arc::new(StubNode),
        tasks: Arc::new(StubNode),
        network: Arc::new(StubNode),
        worker: Arc::new(|| WorkerHealth::None),
        anchors: None,
        registry: None,
        token: None,
        metrics: ganglion::fuzzing::no_metrics(),
        hosts: vec!["node.test".into()],
        submissions: None,
        packages: None,
        reports: None,
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build();
    Server {
        runtime: runtime.expect("a runtime"),
        router: ganglion::fuzzing::router(context),
        _store: Mutex::new(store),
    }
});

/// Parses `METHOD PATH`, header lines, a blank line and a body. Returns `None` if they form no
/// valid request.
fn parse(bytes: &[u8]) -> Option<Request<Body>> {
    let split = bytes.windows(2).position(|pair| pair == b"\n\n");
    let (head, body) = match split {
        Some(at) => (&bytes[..at], &bytes[at + 2..]),
        None => (bytes, &[][..]),
    };
    let mut lines = head.split(|byte| *byte == b'\n');
    let first = std::str::from_utf8(lines.next()?).ok()?;
    let (method, uri) = first.split_once(' ')?;
    let mut request = Request::builder().method(method).uri(uri);
    let mut has_host = false;
    for line in lines.take(64) {
        let at = line.iter().position(|byte| *byte == b':')?;
        let name = &line[..at];
        let value = line[at + 1..].trim_ascii();
        has_host |= name.eq_ignore_ascii_case(b"host");
        request = request.header(name, value);
    }
    if !has_host {
        request = request.header(header::HOST, "127.0.0.1");
    }
    request.body(Body::from(body.to_vec())).ok()
}

/// Checks that no request causes status 500, and that errors have the JSON form that the CLI
/// parses.
pub(super) fn http_request(bytes: &[u8]) {
    let Some(request) = parse(bytes) else { return };
    let Server { runtime, router, .. } = &*SERVER;
    let head = request.method() == "HEAD";
    // Skip the event stream, which never ends.
    if request.uri().path() == "/v1/events" {
        return;
    }
    let (status, kind, body) = runtime.block_on(async {
        let answer = router.clone().oneshot(request).await.expect("the router never fails");
        let status = answer.status();
        let kind = answer.headers().get(header::CONTENT_TYPE).cloned();
        let body = axum::body::to_bytes(answer.into_body(), 8 << 20).await;
        (status, kind, body.expect("an answer of less than 8 MiB"))
    });
    assert_ne!(status, StatusCode::INTERNAL_SERVER_ERROR, "{}", String::from_utf8_lossy(&body));
    if (status.is_client_error() || status.is_server_error()) && !head {
        let ready = status == StatusCode::SERVICE_UNAVAILABLE;
        let form = serde_json::from_slice::<ErrorBody>(&body);
        assert!(form.is_ok() || ready, "{status}: {}", String::from_utf8_lossy(&body));
        assert!(kind.is_some_and(|kind| kind.as_bytes().starts_with(b"application/json")));
    }
}
