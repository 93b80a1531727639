//! Two connected nodes, and requests between them.

use ganglion_p2p::Event;
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{Hotkey, proto};

use crate::support::{Node, config};

pub(crate) async fn pair() -> (Node, Node) {
    let b = Node::start(config(2, &[])).await;
    let a = Node::start(config(1, &[b.address()])).await;
    a.wait_connected(1).await;
    b.wait_connected(1).await;
    (a, b)
}

pub(crate) fn request(request: Request) -> proto::Request {
    proto::Request { request: Some(request) }
}

pub(crate) fn response(response: Response) -> proto::Response {
    proto::Response { response: Some(response) }
}

pub(crate) fn blob(offset: u64) -> proto::Request {
    request(Request::Blob(proto::BlobRequest { digest: vec![1; 32], offset }))
}

pub(crate) async fn answer(node: &mut Node, with: proto::Response) -> (Hotkey, proto::Request) {
    let (from, request, token) = node
        .event("a request", |event| match event {
            Event::Request { from, request, token } => Some((from, request, token)),
            _ => None,
        })
        .await;
    node.handle.respond(token, with);
    (from, request)
}
