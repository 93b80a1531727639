//! Tests of the client against scripted servers on loopback.

mod dialects;
mod long_input;
mod splits;

use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::{Output, Request, Route, Server, ServerError, canonical, check_url};

const LIMIT: usize = 1 << 20;

/// An HTTP status, and the body split into transfer-encoding chunks.
type Response = (u16, Vec<Vec<u8>>);

fn whole(status: u16, body: &Value) -> Response {
    (status, vec![body.to_string().into_bytes()])
}

async fn respond(stream: TcpStream, script: impl FnOnce(&str, Value) -> Response) {
    let (mut stream, mut head) = (BufReader::new(stream), String::new());
    while stream.read_line(&mut head).await.unwrap() > "\r\n".len() {}
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
    let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
    stream.read_exact(&mut body).await.unwrap();
    let path = head.split(' ').nth(1).unwrap();
    let (status, pieces) = script(path, serde_json::from_slice(&body).unwrap_or_default());
    let head = "connection: close\r\ntransfer-encoding: chunked";
    let mut out = format!("HTTP/1.1 {status} x\r\n{head}\r\n\r\n").into_bytes();
    for piece in pieces.iter().filter(|piece| !piece.is_empty()).chain([&Vec::new()]) {
        out.extend([format!("{:x}\r\n", piece.len()).as_bytes(), piece, b"\r\n"].concat());
    }
    // The client may have disconnected after reading an error.
    let _ = stream.write_all(&out).await;
}

async fn serve(mut script: impl FnMut(&str, Value) -> Response + Send + 'static) -> Server {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let server = Server::new(&format!("http://{}", listener.local_addr().unwrap()), None).unwrap();
    tokio::spawn(async move {
        loop {
            respond(listener.accept().await.unwrap().0, &mut script).await;
        }
    });
    server
}

/// A server that replays a given response.
struct Replay(Server, Arc<Mutex<Response>>);

impl Replay {
    async fn new() -> Self {
        let next = Arc::<Mutex<Response>>::default();
        let shared = Arc::clone(&next);
        Self(serve(move |_, _| shared.lock().unwrap().clone()).await, next)
    }

    async fn ask(&self, choices: usize, response: Response) -> Result<Output, ServerError> {
        *self.1.lock().unwrap() = response;
        let body = json!({"messages": [{"role": "user", "content": "q"}], "n": choices});
        ask(&self.0, Route::Chat, &body).await
    }
}

/// Sends a request and returns its output. Asserts that a gateway can rebuild that output from the
/// deltas.
async fn ask(server: &Server, route: Route, body: &Value) -> Result<Output, ServerError> {
    let request = Request::parse(route, body.to_string().as_bytes()).unwrap();
    let (mut miner, mut gateway) = (Output::new(&request, LIMIT), Output::new(&request, LIMIT));
    let (mut response, mut deltas) = (server.ask(&request, "m").await?, Vec::new());
    while response.step(&mut miner, &mut deltas).await? {
        deltas.drain(..).for_each(|delta| gateway.add(&delta).unwrap());
    }
    if route != Route::Embeddings {
        gateway.end(&miner.reasons().unwrap()).unwrap();
        assert_eq!(canonical::output(&gateway), canonical::output(&miner));
    }
    Ok(miner)
}

#[test]
fn urls_work_with_and_without_their_paths() {
    for url in ["http://a:1", "http://a:1/", "http://a:1/v1/", "http://a:1/v1/chat/completions"] {
        let server = Server::new(url, None).unwrap();
        assert_eq!(server.at_base("/models"), "http://a:1/v1/models", "{url}");
        assert_eq!(server.at_root("/props"), "http://a:1/props", "{url}");
    }
    for url in ["", "a:1", "ftp://a", "http://", "http://u:p@a", "http://a:99999", "http://a b"] {
        assert!(check_url(url).is_err(), "{url}");
    }
    assert!(Server::new("http://a", Some("x\r\ny: z")).is_err());
}

#[tokio::test]
async fn ollama_serves_a_prefill_only_if_its_template_continues_it() {
    let messages =
        json!([{"role": "user", "content": "q"}, {"role": "assistant", "content": "It"}]);
    let body = json!({"messages": messages, "continue_final_message": true});
    for (end, refusal) in [("", None), ("<|im_end|>", Some(crate::ServerErrorKind::Invalid))] {
        let server =
            serve(move |path, body| match (path, body["messages"][1]["content"].as_str()) {
                ("/api/version", _) => whole(200, &json!({"version": "0.24.0"})),
                ("/api/chat", Some(last)) => whole(
                    200,
                    &json!({"_debug_info": {"rendered_template": format!("{last}{end}")}}),
                ),
                _ => whole(200, &json!({"choices": [{"text": " is", "finish_reason": "stop"}]})),
            });
        assert_eq!(
            ask(&server.await, Route::Chat, &body).await.err().map(|error| error.kind),
            refusal
        );
    }
}

#[tokio::test]
async fn an_unsupported_image_is_a_refusal_whatever_its_status() {
    let response = whole(500, &json!({"error": {"message": "image input is not supported"}}));
    let error = Replay::new().await.ask(1, response).await.unwrap_err();
    assert_eq!(error.kind, crate::ServerErrorKind::Invalid);
}
