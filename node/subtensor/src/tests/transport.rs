use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};

use ganglion_watchdog::WATCHDOG;
use tokio::runtime::Runtime;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;
use tokio_tungstenite::tungstenite::{self, WebSocket};

use super::*;
use crate::server::{MESSAGE_BYTES_MAX, serve};
use crate::subscriptions::SUBSCRIPTIONS_MAX;

fn start(net: &Fixture) -> (Runtime, SocketAddr) {
    let runtime = Runtime::new().unwrap();
    let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
    let address = listener.local_addr().unwrap();
    runtime.spawn(serve(net.endpoint.clone(), listener));
    (runtime, address)
}

fn stream(address: SocketAddr) -> TcpStream {
    let stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(WATCHDOG)).unwrap();
    stream
}

fn connect(address: SocketAddr, host: &str, origin: Option<&str>) -> Option<WebSocket<TcpStream>> {
    let mut request = format!("ws://{host}").into_client_request().unwrap();
    if let Some(origin) = origin {
        request.headers_mut().insert("origin", origin.parse().unwrap());
    }
    tungstenite::client(request, stream(address)).ok().map(|(socket, _)| socket)
}

fn receive(socket: &mut WebSocket<TcpStream>) -> Value {
    serde_json::from_slice(&socket.read().unwrap().into_data()).unwrap()
}

/// Sends a request and returns its response, skipping notifications.
fn ask(socket: &mut WebSocket<TcpStream>, message: &str) -> Value {
    socket.send(message.into()).unwrap();
    loop {
        let answer = receive(socket);
        if answer["method"].is_null() {
            return answer;
        }
    }
}

#[test]
fn web_pages_are_refused() {
    let net = Fixture::new();
    let (_runtime, address) = start(&net);
    for (host, origin, is_served) in [
        ("127.0.0.1:9944", None, true),
        ("localhost:9944", Some("http://localhost:9944"), true),
        ("[::1]:9944", Some("http://[::1]:9944"), true),
        ("127.0.0.1:9944", Some("http://127.0.0.1:8000"), false),
        ("127.0.0.1:9944", Some("null"), false),
        ("page.example:9944", Some("http://page.example:9944"), false),
    ] {
        assert_eq!(connect(address, host, origin).is_some(), is_served, "{host} {origin:?}");
        let origin = origin.map_or_default(|origin| format!("origin: {origin}\r\n"));
        let (mut stream, mut status) = (stream(address), [0; 12]);
        let post = format!("POST / HTTP/1.1\r\nhost: {host}\r\n{origin}content-length: 0\r\n\r\n");
        stream.write_all(post.as_bytes()).unwrap();
        stream.read_exact(&mut status).unwrap();
        assert_eq!(&status[9..], if is_served { b"200" } else { b"403" });
    }
}

#[test]
fn malformed_and_oversized_requests_are_refused() {
    let net = Fixture::new();
    let (_runtime, address) = start(&net);
    let mut socket = connect(address, "localhost", None).unwrap();
    for (message, code) in [
        ("[".repeat(10_000), -32700),
        ("[]".into(), -32600),
        (r#"{"jsonrpc":"2.0","method":"system_name"}"#.into(), -32600),
        (json!(vec![0; 2_000]).to_string(), -32006),
        (request("engine_createBlock", Value::Null), -32601),
        (request("chain_getHeader", json!(["0x12"])), -32602),
        (request("state_call", json!(["NeuronInfoRuntimeApi_get_neuron", "0x01"])), -32602),
        (request("author_submitExtrinsic", json!(["0x03ffffffff"])), 1001),
    ] {
        assert_eq!(ask(&mut socket, &message)["error"]["code"], code, "{message:.80}");
    }
    let name = request("system_name", Value::Null);
    assert_eq!(ask(&mut socket, &format!("[7,{name}]"))[1]["result"], "Ganglion");
    let sent = socket.send((name + &" ".repeat(MESSAGE_BYTES_MAX)).into());
    assert!(!sent.is_ok_and(|()| socket.read().is_ok_and(|answer| answer.is_text())));
}

#[test]
fn subscriptions_get_every_header_and_are_bounded() {
    let net = Fixture::new();
    let (_runtime, address) = start(&net);
    let mut socket = connect(address, "localhost", None).unwrap();
    let subscribe = request("chain_subscribeNewHeads", json!([]));
    let first = ask(&mut socket, &subscribe);
    net.script().epoch += 1;
    for block in 36_359..36_720 {
        assert_eq!(receive(&mut socket)["params"]["result"]["number"], format!("{block:#x}"));
    }
    for _ in 1..SUBSCRIPTIONS_MAX {
        assert!(ask(&mut socket, &subscribe)["result"].is_string());
    }
    let extrinsic = hex(net.sign(0, 0, weights(&[1], &[1])).encode());
    let watch = request("author_submitAndWatchExtrinsic", json!([extrinsic]));
    assert_eq!(ask(&mut socket, &watch)["error"]["code"], -32006);
    assert!(net.script().weights.is_empty());
    let cancel = request("chain_unsubscribeNewHeads", json!([first["result"]]));
    assert_eq!(ask(&mut socket, &cancel)["result"], true);
    assert!(ask(&mut socket, &watch)["result"].is_string());
}
