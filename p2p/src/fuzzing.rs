//! Exposes the decoders of peer input to the targets in `fuzz/`. Not for other use.

use futures::executor::block_on;
use futures::io::Cursor;
use ganglion_types::{PeerRecord, SubnetId, proto};
use libp2p::Multiaddr;

use crate::circuit::{self, Form};
use crate::config::is_spoken;
use crate::frame::{self, Frame, FrameBudget, Shared};
use crate::record::{self, Terms};
use crate::request;
use crate::wire::{RequestShape, ResponseShape};

fn room() -> FrameBudget {
    FrameBudget::new(Shared::new(request::RESPONSE_BYTES), request::RESPONSE_BYTES)
}

fn received<T>(frame: std::io::Result<Frame<T>>) -> Option<T> {
    match frame {
        Ok(Frame::Whole(message, _)) => Some(message),
        _ => None,
    }
}

/// Decodes a length-prefixed request.
#[must_use]
pub fn request(bytes: &[u8]) -> Option<proto::Request> {
    let mut bytes = Cursor::new(bytes);
    let limit = request::REQUEST_BYTES;
    let frame = block_on(frame::read::<_, RequestShape, _>(&mut bytes, limit, &room()));
    let message = received(frame)?;
    // The service classifies every request before it passes it on.
    let _ = request::kind(&message);
    Some(message)
}

/// Decodes a length-prefixed response.
#[must_use]
pub fn response(bytes: &[u8]) -> Option<proto::Response> {
    let mut bytes = Cursor::new(bytes);
    let limit = request::RESPONSE_BYTES;
    received(block_on(frame::read::<_, ResponseShape, _>(&mut bytes, limit, &room())))
}

/// Decodes and verifies a gossiped peer record at `now`, in Unix seconds.
#[must_use]
pub fn record(bytes: &[u8], subnet: &SubnetId, now: u64) -> Option<PeerRecord> {
    let item = record::from_bytes(bytes).ok()?;
    let terms = Terms { subnet, now, held: None, expired_too: true };
    record::verify(item, &terms).ok().map(|verified| verified.record)
}

/// Returns whether `text` is an address that this build can dial.
#[must_use]
pub fn address(text: &str) -> bool {
    text.parse::<Multiaddr>().is_ok_and(|address| {
        is_spoken(&address)
            && matches!(circuit::read(&address), Form::Direct(..) | Form::Circuit { .. })
    })
}

/// Feeds a peer's bytes to the serving end of a call channel, and returns the bytes of all the messages that its calls receive.
#[must_use]
pub fn call_channel(bytes: &[u8]) -> usize {
    crate::calls::fuzz(bytes)
}
