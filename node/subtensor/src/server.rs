//! JSON-RPC over WebSocket and HTTP.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::ws::{CloseFrame, Message, WebSocket, WebSocketUpgrade, close_code};
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse as _, Response};
use axum::serve::ListenerExt as _;
use axum::{Extension, Router, routing};
use futures::SinkExt as _;
use tokio::net::TcpListener;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::{JoinSet, spawn_blocking};

use crate::endpoint::Endpoint;
use crate::subscriptions::{Session, Subscription};

/// Maximum concurrent WebSocket connections and HTTP requests. Neurons open a connection per
/// `Subtensor` object and thread.
const CONNECTIONS_MAX: usize = 512;
pub(crate) const MESSAGE_BYTES_MAX: usize = 1 << 20;
/// Maximum requests in flight per connection. The socket is not read while this limit is reached.
const REQUESTS_MAX: usize = 16;

type Permit = Arc<OwnedSemaphorePermit>;

/// Polls the node and serves clients, until the future is dropped.
pub async fn serve(endpoint: Arc<Endpoint>, listener: TcpListener) -> std::io::Result<()> {
    let router = Router::new()
        .fallback(routing::get(upgrade).post(post))
        .layer(DefaultBodyLimit::max(MESSAGE_BYTES_MAX))
        .layer(middleware::from_fn_with_state(Arc::new(Semaphore::new(CONNECTIONS_MAX)), admit))
        .with_state(endpoint.clone());
    let follow = async {
        loop {
            let endpoint = endpoint.clone();
            tokio::time::sleep(spawn_blocking(move || endpoint.poll()).await?).await;
        }
    };
    tokio::select! {
        result = axum::serve(listener.tap_io(|stream| _ = stream.set_nodelay(true)), router) => result,
        result = follow => result,
    }
}

/// Returns whether `Host` is loopback and any `Origin` equals it. This blocks web pages, including
/// DNS rebinding. A same-host `Origin` is allowed because `substrate-interface` sends one.
fn is_local(headers: &HeaderMap) -> bool {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    let is_loopback = host.parse::<Authority>().is_ok_and(|authority| {
        let name = authority.host().trim_matches(['[', ']']);
        name.eq_ignore_ascii_case("localhost")
            || name.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
    });
    let own = format!("http://{host}");
    is_loopback && headers.get_all(header::ORIGIN).iter().all(|origin| *origin == own)
}

async fn admit(
    State(permits): State<Arc<Semaphore>>,
    mut request: Request,
    next: Next,
) -> Response {
    if !is_local(request.headers()) {
        let text = "This endpoint refuses a foreign Origin, and a Host that is not loopback.\n";
        return (StatusCode::FORBIDDEN, text).into_response();
    }
    let Ok(permit) = permits.try_acquire_owned() else {
        return (StatusCode::TOO_MANY_REQUESTS, "Too many connections.\n").into_response();
    };
    request.extensions_mut().insert(Permit::new(permit));
    next.run(request).await
}

async fn post(
    State(endpoint): State<Arc<Endpoint>>,
    permit: Extension<Permit>,
    body: Bytes,
) -> Response {
    match spawn_blocking(move || (endpoint.answer_once(&body), permit)).await {
        Ok((text, _)) => ([(header::CONTENT_TYPE, "application/json")], text).into_response(),
        Err(_) => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}

async fn upgrade(
    State(endpoint): State<Arc<Endpoint>>,
    permit: Extension<Permit>,
    upgrade: WebSocketUpgrade,
) -> Response {
    let upgrade = upgrade.max_frame_size(MESSAGE_BYTES_MAX).max_message_size(MESSAGE_BYTES_MAX);
    upgrade.read_buffer_size(16 << 10).on_upgrade(|socket| async move {
        let mut requests = JoinSet::new();
        serve_socket(&endpoint, socket, &mut requests).await;
        while requests.join_next().await.is_some() {}
        drop(permit);
    })
}

/// Handles a WebSocket message. Returns the response together with a new subscription's first
/// notifications, because SDK 9.9 fails if they arrive later.
fn answer(
    endpoint: &Endpoint,
    message: Message,
    session: &Session,
) -> (Vec<String>, Vec<Subscription>) {
    let (response, mut started) = endpoint.answer(&message.into_data(), Some(session));
    let mut texts = vec![response];
    // Poll only a batch's first subscription, to bound the reply's size. The others wait for the
    // next tick.
    texts.extend(started.iter_mut().take(1).flat_map(|first| first.poll(endpoint)));
    (texts, started)
}

async fn send(socket: &mut WebSocket, texts: Vec<String>) -> Option<()> {
    for text in texts {
        socket.feed(text.into()).await.ok()?;
    }
    socket.flush().await.ok()
}

/// Serves requests and subscriptions on a WebSocket until the connection ends.
async fn serve_socket(
    endpoint: &Arc<Endpoint>,
    mut socket: WebSocket,
    requests: &mut JoinSet<(Vec<String>, Vec<Subscription>)>,
) -> Option<()> {
    let session = Session::default();
    let mut subscriptions = Vec::new();
    let mut ticks =
        tokio::time::interval(Duration::from_millis(endpoint.chain.block_ms().clamp(10, 50)));
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);

    loop {
        let endpoint = endpoint.clone();
        tokio::select! {
            message = socket.recv(), if requests.len() < REQUESTS_MAX => match message? {
                Ok(message @ (Message::Text(_) | Message::Binary(_))) => {
                    let session = session.clone();
                    requests.spawn_blocking(move || answer(&endpoint, message, &session));
                }
                Ok(_) => {}
                Err(_) => {
                    let reason = format!("a message is invalid, or has over {MESSAGE_BYTES_MAX} bytes");
                    let frame = CloseFrame { code: close_code::POLICY, reason: reason.into() };
                    return socket.send(Message::Close(Some(frame))).await.ok();
                }
            },
            Some(answer) = requests.join_next() => {
                let (texts, started) = answer.ok()?;
                send(&mut socket, texts).await?;
                subscriptions.extend(started);
            }
            _ = ticks.tick(), if !subscriptions.is_empty() => {
                for mut subscription in std::mem::take(&mut subscriptions).into_iter().filter(Subscription::is_open) {
                    let endpoint = endpoint.clone();
                    let (texts, subscription) = spawn_blocking(move || (subscription.poll(&endpoint), subscription)).await.ok()?;
                    subscriptions.push(subscription);
                    send(&mut socket, texts).await?;
                }
            }
        }
    }
}
