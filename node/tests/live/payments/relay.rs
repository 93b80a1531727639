//! A relay in front of a node's API that loses requests or replies.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};

/// The fault that the relay injects into one request.
#[derive(Clone, Copy)]
pub(super) enum Fault {
    None,
    /// Forwards the request, then closes the connection without replying.
    LoseReply,
    /// Responds with 403 without forwarding, which ends a command at once.
    Block,
    /// Closes the connection without forwarding the request.
    LoseRequest,
}

const BLOCKED: &str = r#"{"code":"refused","message":"blocked by the relay"}"#;

/// Serves until the test's process ends. `fault` is given each request's first line.
pub(super) fn relay(
    node: SocketAddr,
    mut fault: impl FnMut(&str) -> Fault + Send + 'static,
) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            // Ignore errors: a command that gave up has closed its connection.
            let _ = exchange(client, node, &mut fault);
        }
    });
    address
}

fn exchange(
    mut client: TcpStream,
    node: SocketAddr,
    fault: &mut impl FnMut(&str) -> Fault,
) -> std::io::Result<()> {
    let mut reader = BufReader::new(client.try_clone()?);
    let head: Vec<String> =
        reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    reader.read_exact(&mut body)?;
    let fault = fault(head.first().map_or_default(String::as_str));
    let mut reply =
        format!("HTTP/1.1 403 Forbidden\r\nconnection: close\r\n\r\n{BLOCKED}").into_bytes();
    if matches!(fault, Fault::None | Fault::LoseReply) {
        let mut upstream = TcpStream::connect(node)?;
        let head = format!("{}\r\nconnection: close\r\n\r\n", head.join("\r\n"));
        upstream.write_all(&[head.as_bytes(), &body].concat())?;
        reply.clear();
        upstream.read_to_end(&mut reply)?;
    }
    match fault {
        Fault::None | Fault::Block => client.write_all(&reply),
        Fault::LoseReply | Fault::LoseRequest => Ok(()),
    }
}
