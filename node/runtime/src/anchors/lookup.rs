//! Finds the anchors of an epoch for the API, in bounded time.

use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use ganglion_chain::outbox::{Flight, TxStatus};
use ganglion_chain::{
    Anchor, AnchorError, Effort, Finality, Found, Medium, Outbox, Publisher, Reason, Searched,
};
use ganglion_types::{Epoch, SubnetId};
use tokio::time::timeout;

/// Search timeout for an epoch for which the outbox already has a final anchor.
const KNOWN_EPOCH_TIMEOUT: Duration = Duration::from_secs(7);
/// Search timeout for an epoch without an anchor in the outbox.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(45);

/// The outbox's finalised anchors, oldest first. Clones share the same list.
#[derive(Clone, Debug, Default)]
pub(super) struct Settled(Arc<RwLock<Vec<Found>>>);

impl Settled {
    pub(super) fn refresh<M: Medium>(&self, outbox: &Outbox<M>, ours: Option<&Publisher>) {
        let found = |flight: &Flight| {
            let TxStatus::Final(point) = flight.standing else { return None };
            let publisher = flight.by.as_ref().or(ours)?.clone();
            Some(Found { payload: flight.payload, publisher, point, finality: Finality::Final })
        };
        let mut settled = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if settled.last() != outbox.history().last().and_then(found).as_ref() {
            *settled = outbox.history().filter_map(found).collect();
        }
    }

    fn covering(&self, epoch: Epoch) -> Vec<Found> {
        let settled = self.0.read().unwrap_or_else(PoisonError::into_inner);
        settled.iter().rev().filter(|found| found.payload.covers(epoch)).cloned().collect()
    }
}

/// Returns the anchors of `epoch`, newest first. Falls back to the outbox's records if the endpoint
/// is too slow or has pruned the blocks.
pub(super) async fn find(
    anchor: &dyn Anchor,
    settled: &Settled,
    subnet: SubnetId,
    epoch: Epoch,
) -> Result<Vec<Found>, AnchorError> {
    let known = settled.covering(epoch);
    let search = async {
        let searched = anchor.search(subnet, epoch..=epoch, Effort::Lookup).await?;
        if searched.complete || !searched.found.is_empty() || !known.is_empty() {
            return Ok(searched);
        }
        anchor.search(subnet, epoch..=epoch, Effort::Thorough).await
    };
    let within = if known.is_empty() { SEARCH_TIMEOUT } else { KNOWN_EPOCH_TIMEOUT };
    let Searched { mut found, complete } = match timeout(within, search).await {
        Ok(Ok(searched)) => searched,
        Ok(Err(error)) if known.is_empty() || !error.is_transient() => return Err(error),
        _ => Searched { found: Vec::new(), complete: false },
    };

    if complete {
        return Ok(found);
    }
    for anchor in known {
        if found.iter().all(|other| other.point != anchor.point) {
            found.push(anchor);
        }
    }
    found.sort_by_key(|found| std::cmp::Reverse(found.point));
    if found.is_empty() {
        return Err(AnchorError::Unreachable(Reason::new(format!(
            "it is too slow for a complete search or lacks old blocks, and those read so far have \
             no anchor of epoch {epoch}; repeat the request to continue, or use an archive node"
        ))));
    }
    Ok(found)
}
