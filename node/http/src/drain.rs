//! Drains the part of a request body that the handler did not read.
//!
//! Closing a socket with unread data resets the connection, so a client that is still sending would
//! see a reset instead of the error response. Draining runs in the background, and keeps the
//! connection usable.

use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::body::{Body, BodyDataStream, Bytes, HttpBody as _};
use axum::extract::Request;
use futures::{Stream, StreamExt as _};
use tokio::time::timeout;

/// Limits on draining: bytes, time between chunks and total time. Exceeding any closes the
/// connection.
const BYTES_MAX: usize = 256 << 20;
const PAUSE_MAX: Duration = Duration::from_secs(5);
const TIME_MAX: Duration = Duration::from_secs(60);

/// A request body that is drained when dropped. `None` once the stream has ended.
struct DrainOnDrop(Option<BodyDataStream>);

impl Stream for DrainOnDrop {
    type Item = Result<Bytes, axum::Error>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let Some(chunks) = &mut self.0 else { return Poll::Ready(None) };
        let next = ready!(chunks.poll_next_unpin(context));
        if !matches!(next, Some(Ok(_))) {
            self.0 = None;
        }
        Poll::Ready(next)
    }
}

impl Drop for DrainOnDrop {
    fn drop(&mut self) {
        if let Some(rest) = self.0.take()
            && let Ok(runtime) = tokio::runtime::Handle::try_current()
        {
            runtime.spawn(drain(rest));
        }
    }
}

async fn drain(mut rest: BodyDataStream) {
    let mut seen = 0;
    let reading = async {
        while seen <= BYTES_MAX
            && let Ok(Some(Ok(chunk))) = timeout(PAUSE_MAX, rest.next()).await
        {
            seen += chunk.len();
        }
    };
    let _ = timeout(TIME_MAX, reading).await;
}

/// Gives a request a body that is drained when it is dropped.
pub(super) fn on_drop(request: Request) -> std::future::Ready<Request> {
    if request.body().is_end_stream() {
        return std::future::ready(request);
    }
    let drained = request.map(|body| Body::from_stream(DrainOnDrop(Some(body.into_data_stream()))));
    std::future::ready(drained)
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::http::StatusCode;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::{TcpListener, TcpStream};

    use super::*;

    async fn connect_to_rejecting_server() -> TcpStream {
        let router = Router::new().fallback(async || StatusCode::UNAUTHORIZED);
        let router = router.layer(axum::middleware::map_request(on_drop));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(async move { axum::serve(listener, router).await });
        TcpStream::connect(address).await.unwrap()
    }

    fn head(bytes: usize, connection: &str) -> Vec<u8> {
        let length = format!("content-length: {bytes}\r\nconnection: {connection}");
        format!("POST / HTTP/1.1\r\nhost: localhost\r\n{length}\r\n\r\n").into_bytes()
    }

    #[tokio::test]
    async fn a_client_that_reads_only_after_sending_gets_each_error_response() {
        let mut client = connect_to_rejecting_server().await;
        let body = vec![b'x'; 20 << 20];
        for connection in ["keep-alive", "close"] {
            client.write_all(&head(body.len(), connection)).await.unwrap();
            client.write_all(&body).await.unwrap();
        }
        let mut answers = String::new();
        client.read_to_string(&mut answers).await.unwrap();
        assert_eq!(answers.matches("HTTP/1.1 401").count(), 2, "{answers}");
    }

    #[tokio::test]
    async fn an_endless_body_ends_its_connection() {
        let mut client = connect_to_rejecting_server().await;
        let piece = vec![b'x'; 1 << 20];
        client.write_all(&head(4 * BYTES_MAX, "keep-alive")).await.unwrap();
        let mut sent = 0;
        while client.write_all(&piece).await.is_ok() {
            sent += piece.len();
            assert!(sent < 2 * BYTES_MAX);
        }
        assert!(sent >= BYTES_MAX - piece.len());
    }
}
