//! Exposes the decoders of peer input to the targets in `fuzz/`. Not for other use.

use futures::executor::block_on;
use futures::io::Cursor;
use ganglion_types::{PeerRecord, SubnetId, proto};
use libp2p::Multiaddr;

use crate::circuit::{self, ParsedAddress};
use crate::config::is_supported;
use crate::element_limits::{RequestShape, ResponseShape};
use crate::frame::{self, Frame, FrameBudget, SharedBudget};
use crate::record::{self, RecordContext};
use crate::request;

fn budget() -> FrameBudget {
    FrameBudget::new(SharedBudget::new(request::RESPONSE_BYTES), request::RESPONSE_BYTES)
}

fn received<T>(frame: std::io::Result<Frame<T>>) -> Option<T> {
    match frame {
        Ok(Frame::Complete(message, _)) => Some(message),
        _ => None,
    }
}

/// Decodes a length-prefixed request.
#[must_use]
pub fn request(bytes: &[u8]) -> Option<proto::Request> {
    let mut bytes = Cursor::new(bytes);
    let limit = request::REQUEST_BYTES;
    let frame = block_on(frame::read::<_, RequestShape, _>(&mut bytes, limit, &budget()));
    let message = received(frame)?;
    // The service classifies every request before it passes it on.
    let _ = crate::request_kind::RequestKind::of(&message);
    Some(message)
}

/// Decodes a length-prefixed response.
#[must_use]
pub fn response(bytes: &[u8]) -> Option<proto::Response> {
    let mut bytes = Cursor::new(bytes);
    let limit = request::RESPONSE_BYTES;
    received(block_on(frame::read::<_, ResponseShape, _>(&mut bytes, limit, &budget())))
}

/// Decodes and verifies a gossiped peer record at `now`, in Unix seconds.
#[must_use]
pub fn record(bytes: &[u8], subnet: &SubnetId, now: u64) -> Option<PeerRecord> {
    let item = record::from_bytes(bytes).ok()?;
    let context = RecordContext { subnet, now, stored_seq: None, allow_expired: true };
    record::verify(item, &context).ok().map(|verified| verified.record)
}

/// Returns whether `text` is an address that this build can dial.
#[must_use]
pub fn address(text: &str) -> bool {
    text.parse::<Multiaddr>().is_ok_and(|address| {
        is_supported(&address)
            && matches!(
                circuit::parse(&address),
                ParsedAddress::Direct(..) | ParsedAddress::Circuit { .. }
            )
    })
}

/// Feeds a peer's bytes to the serving end of a call channel, and returns the bytes of all the
/// messages that its calls receive.
#[must_use]
pub fn call_channel(bytes: &[u8]) -> usize {
    crate::calls::fuzz(bytes)
}
