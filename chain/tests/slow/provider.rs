//! A hosted provider: a proxy in front of a real node that imposes limits and records requests.
//!
//! It speaks HTTP and `WebSocket`. The node's slow tests include this file too.

use std::io::{Read, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};

/// The API key in a provider's URL.
pub(crate) const API_KEY: &str = "k3y-0f-th3-pr0v1d3r";

/// The method under which a `WebSocket` handshake is recorded.
pub(crate) const HANDSHAKE: &str = "handshake";

/// A recorded request.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub(crate) method: String,
    pub(crate) params: Value,
    /// Whether the request was forwarded to the node.
    pub(crate) passed: bool,
}

impl Call {
    /// Returns the first and last block of a log request.
    pub(crate) fn log_range(&self) -> Option<(u64, u64)> {
        let height =
            |name: &str| u64::from_str_radix(self.params[0][name].as_str()?.get(2..)?, 16).ok();
        Some((height("fromBlock")?, height("toBlock")?))
    }

    pub(crate) fn log_blocks(&self) -> u64 {
        self.log_range().map_or(0, |(first, last)| last - first + 1)
    }
}

/// A response that the proxy sends instead of forwarding the request.
#[derive(Clone, Debug)]
pub(crate) enum Reply {
    Result(Value),
    /// A JSON-RPC error: HTTP status, code, message.
    Error(u16, i64, &'static str),
    /// A plain HTTP response: status, header lines, body.
    Plain(u16, &'static str, &'static str),
    Close,
}

type Rule = Box<dyn FnMut(&Call) -> Option<Reply> + Send>;

struct State {
    rule: Rule,
    calls: Vec<Call>,
}

/// A running proxy. Its threads last until the test process exits.
pub(crate) struct Provider {
    pub(crate) url: String,
    state: Arc<Mutex<State>>,
}

impl Provider {
    /// Starts a proxy that forwards every request to `node` until a rule is set.
    pub(crate) fn start(node: &str) -> Self {
        let (scheme, node) = node.split_once("://").unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("{scheme}://{}/v2/{API_KEY}", listener.local_addr().unwrap());
        let state = Arc::new(Mutex::new(State { rule: Box::new(|_| None), calls: Vec::new() }));
        let (shared, node) = (state.clone(), node.to_owned());
        std::thread::spawn(move || {
            for client in listener.incoming().map_while(Result::ok) {
                let (state, node) = (shared.clone(), node.clone());
                std::thread::spawn(move || serve(client, &node, &state));
            }
        });
        Self { url, state }
    }

    /// Replaces the rule and forgets the recorded requests.
    pub(crate) fn set(&self, rule: impl FnMut(&Call) -> Option<Reply> + Send + 'static) {
        *self.state.lock().unwrap() = State { rule: Box::new(rule), calls: Vec::new() };
    }

    pub(crate) fn calls(&self) -> Vec<Call> {
        self.state.lock().unwrap().calls.clone()
    }

    pub(crate) fn count(&self, method: &str) -> usize {
        self.calls().iter().filter(|call| call.method == method).count()
    }
}

fn intercept(state: &Mutex<State>, request: &Value) -> Option<Reply> {
    let method = request["method"].as_str().unwrap_or(HANDSHAKE).to_owned();
    let call = Call { method, params: request["params"].clone(), passed: false };
    let mut state = state.lock().unwrap();
    let reply = (state.rule)(&call);
    state.calls.push(Call { passed: reply.is_none(), ..call });
    reply
}

/// Returns the status, headers and body of a reply, or `None` to close the connection.
fn render(reply: Reply, id: &Value) -> Option<(u16, &'static str, String)> {
    Some(match reply {
        Reply::Result(result) => {
            (200, "", json!({ "jsonrpc": "2.0", "id": id, "result": result }).to_string())
        }
        Reply::Error(status, code, message) => {
            let error = json!({ "code": code, "message": message });
            (status, "", json!({ "jsonrpc": "2.0", "id": id, "error": error }).to_string())
        }
        Reply::Plain(status, headers, body) => (status, headers, body.to_owned()),
        Reply::Close => return None,
    })
}

fn serve(mut client: TcpStream, node: &str, state: &Mutex<State>) -> Option<()> {
    loop {
        let (head, body) = message(&mut client)?;
        let request: Value = serde_json::from_slice(&body).unwrap_or_default();
        if let Some(reply) = intercept(state, &request) {
            let (status, headers, body) = render(reply, &request["id"])?;
            let length = body.len();
            let answer =
                format!("HTTP/1.1 {status} -\r\n{headers}content-length: {length}\r\n\r\n{body}");
            client.write_all(answer.as_bytes()).ok()?;
            continue;
        }
        let mut upstream = TcpStream::connect(node).ok()?;
        let head = head.replacen(&format!("/v2/{API_KEY}"), "/", 1);
        upstream.write_all(&[head.as_bytes(), &body].concat()).ok()?;
        let (head, body) = message(&mut upstream)?;
        client.write_all(&[head.as_bytes(), &body].concat()).ok()?;
        if request.is_null() {
            relay(&mut client, &mut upstream, state);
            // Either side may be closed already.
            let _ = (client.shutdown(Shutdown::Both), upstream.shutdown(Shutdown::Both));
            return None;
        }
    }
}

/// Forwards `WebSocket` frames until the client disconnects.
fn relay(client: &mut TcpStream, upstream: &mut TcpStream, state: &Mutex<State>) -> Option<()> {
    let writer = Arc::new(Mutex::new(client.try_clone().ok()?));
    let (mut answers, shared) = (upstream.try_clone().ok()?, writer.clone());
    std::thread::spawn(move || -> Option<()> {
        loop {
            let (raw, _) = frame(&mut answers)?;
            shared.lock().unwrap().write_all(&raw).ok()?;
        }
    });
    loop {
        let (raw, payload) = frame(client)?;
        let request: Value = serde_json::from_slice(&payload).unwrap_or_default();
        let Some(reply) = request.get("method").and_then(|_| intercept(state, &request)) else {
            upstream.write_all(&raw).ok()?;
            continue;
        };
        let (_, _, text) = render(reply, &request["id"])?;
        let length = u16::try_from(text.len()).unwrap();
        let head = match u8::try_from(length) {
            Ok(short @ ..126) => vec![0x81, short],
            _ => [[0x81, 126], length.to_be_bytes()].concat(),
        };
        writer.lock().unwrap().write_all(&[&head, text.as_bytes()].concat()).ok()?;
    }
}

fn take(stream: &mut impl Read, length: usize) -> Option<Vec<u8>> {
    let mut bytes = vec![0; length];
    stream.read_exact(&mut bytes).ok().map(|()| bytes)
}

/// Reads one frame, and returns its raw bytes and its unmasked payload.
fn frame(stream: &mut impl Read) -> Option<(Vec<u8>, Vec<u8>)> {
    let head = take(stream, 2)?;
    let short = usize::from(head[1] & 0x7f);
    let long = take(stream, [0, 2, 8][short.saturating_sub(125)])?;
    let length = long.iter().map(|byte| usize::from(*byte)).reduce(|high, low| high << 8 | low);
    let mask = take(stream, if head[1] & 0x80 == 0 { 0 } else { 4 })?;
    let payload = take(stream, length.unwrap_or(short))?;
    let plain = payload.iter().zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask).collect();
    Some(([head, long, mask, payload].concat(), plain))
}

/// Reads the head and body of one HTTP message.
fn message(stream: &mut impl Read) -> Option<(String, Vec<u8>)> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(take(stream, 1)?[0].into());
    }
    let lower = head.to_lowercase();
    let length = lower.lines().find_map(|line| line.strip_prefix("content-length:"));
    let body = take(stream, length.map_or(0, |length| length.trim().parse().unwrap()))?;
    Some((head, body))
}
