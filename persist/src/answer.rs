//! Answers peers' requests from the store.

use ganglion_storage::Reader;
use ganglion_types::history::asks_for_rows;
use ganglion_types::limits;
use ganglion_types::proto::{self, request::Request, response::Response};
use ganglion_types::refused::NOT_SERVED;
use prost::Message as _;

use crate::snapshots::serve;
use crate::{eras, milestones};

/// Maximum bundles from which one request is served items. An honest peer asks for the items of one
/// cut.
const BUNDLES_READ_MAX: usize = 16;

/// Answers a request for items, epochs, snapshots, chunks, cuts or old history, and refuses any other.
#[must_use]
pub fn stored_answer(reader: &Reader, request: proto::Request) -> Response {
    match request.request {
        Some(Request::Items(asked)) => {
            let mut bytes = 0;
            let mut bundles = 0;
            let mut last = None;
            let items = asked.ids.iter().take(limits::REQUEST_IDS).filter_map(|id| {
                if bytes >= limits::RESPONSE_ITEMS_BYTES || bundles >= BUNDLES_READ_MAX {
                    return None;
                }
                let id: [u8; 32] = id.as_slice().try_into().ok()?;
                let (epoch, item) = reader.item(&id).ok()??;
                bundles += usize::from(last.replace(epoch) != Some(epoch));
                bytes += item.len();
                proto::Item::decode(item.as_slice()).ok()
            });
            Response::Items(proto::Items { items: items.collect() })
        }
        Some(Request::Epochs(asked)) => serve::epochs(reader, &asked),
        Some(Request::Snapshots(_)) => serve::snapshots(reader),
        Some(Request::Chunk(asked)) => serve::chunk(reader, &asked),
        Some(Request::Cuts(asked)) => serve::cuts(reader, &asked),
        Some(Request::Extension(proto::ExtensionRequest { milestones: Some(asked), .. })) => {
            milestones::serve(reader, &asked)
        }
        Some(Request::Extension(asked)) if asks_for_rows(&asked) => eras::serve(reader, &asked),
        _ => Response::Refused(proto::Refused { code: NOT_SERVED, reason: "not stored".into() }),
    }
}
