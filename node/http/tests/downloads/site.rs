//! An HTTP server on a test node's stores, and a client that can stop reading a response.

use std::net::SocketAddr;

use ganglion_api::ApiToken;
use ganglion_config::settings::Explorer;
use ganglion_http::Server;
use ganglion_p2p::Handle as Network;
use ganglion_runtime::Context;
use ganglion_runtime::status::view::View;
use ganglion_storage::Store;
use metrics_exporter_prometheus::PrometheusBuilder;
use serde_json::Value;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::task::JoinSet;

/// More than any response in the tests.
const BYTES_MAX: u64 = 1 << 30;

const TOKEN: &str = "the-operators-api-token";

pub(crate) struct Site {
    api: SocketAddr,
    explorer: SocketAddr,
    _server: JoinSet<std::io::Result<()>>,
    _dir: TempDir,
}

/// A response whose body has not been read.
pub(crate) struct Response {
    pub(crate) status: u16,
    pub(crate) head: String,
    socket: BufReader<TcpStream>,
}

impl Site {
    pub(crate) async fn start(
        (view, network): (&View, &Network),
        settings: Explorer,
        add_stores: impl FnOnce(&mut Context),
    ) -> Self {
        let dir = TempDir::new().unwrap();
        let subnet = *view.state().subnet().as_bytes();
        Store::init(dir.path(), subnet).unwrap();
        let (store, _) = Store::open(dir.path(), subnet).unwrap();
        let metrics = PrometheusBuilder::new().build_recorder().handle();
        let reader = store.reader().clone();
        let mut context =
            ganglion_runtime::node::idle_context(view.clone(), reader, network.clone(), metrics);
        context.token = ApiToken::new(TOKEN);
        add_stores(&mut context);

        let api_socket = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let explorer_socket = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let api = api_socket.local_addr().unwrap();
        let explorer = explorer_socket.local_addr().unwrap();
        let server = Server::new(context).with_explorer(settings, Some(explorer_socket));
        let mut tasks = JoinSet::new();
        tasks.spawn(server.serve(api_socket, std::future::pending()));
        Self { api, explorer, _server: tasks, _dir: dir }
    }

    /// Sends a visitor's `GET` to the published explorer.
    pub(crate) async fn get(&self, path: &str) -> Response {
        send(self.explorer, "GET", path, "").await
    }

    /// Like [`Self::get`], for a visitor who has a copy with this `ETag`.
    pub(crate) async fn revalidate(&self, path: &str, etag: &str) -> Response {
        send(self.explorer, "GET", path, &format!("if-none-match: {etag}\r\n")).await
    }

    pub(crate) async fn downloads(&self) -> Value {
        serde_json::from_slice(&self.get("/v1/downloads").await.body().await).unwrap()
    }

    /// Requests `path` in every way that might skip a check, also as the operator. All must get the
    /// same status, which is returned, and none may be cached.
    pub(crate) async fn status_for_all(&self, path: &str) -> u16 {
        let token = format!("authorization: Bearer {TOKEN}\r\n");
        let expected = self.get(path).await.status;
        for address in [self.api, self.explorer] {
            for header in ["", &token, "range: bytes=0-99\r\n", "if-none-match: *\r\n"] {
                for method in ["GET", "HEAD"] {
                    let response = send(address, method, path, header).await;
                    assert_eq!(response.status, expected, "{method} {header}");
                    assert!(response.head.contains("cache-control: no-store"));
                    response.body().await;
                }
            }
        }
        expected
    }
}

async fn send(address: SocketAddr, method: &str, path: &str, header: &str) -> Response {
    let socket = TcpSocket::new_v4().unwrap();
    // A fixed buffer keeps the kernel from taking a whole archive for a client that does not read.
    socket.set_recv_buffer_size(256 << 10).unwrap();
    let mut socket = BufReader::new(socket.connect(address).await.unwrap());
    let request =
        format!("{method} {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n{header}\r\n");
    socket.write_all(request.as_bytes()).await.unwrap();

    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        let read = (&mut socket).take(BYTES_MAX).read_line(&mut head).await.unwrap();
        assert_ne!(read, 0, "the connection ended");
    }
    Response { status: head[9..12].parse().unwrap(), head, socket }
}

impl Response {
    /// Reads what the server sends until it closes the connection.
    pub(crate) async fn body(self) -> Vec<u8> {
        let mut bytes = Vec::new();
        self.socket.take(BYTES_MAX).read_to_end(&mut bytes).await.unwrap();
        bytes
    }
}
