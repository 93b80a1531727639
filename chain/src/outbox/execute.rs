//! Performs the outbox's requests against one chain, using the node's own cuts.

use ganglion_types::{CutId, Epoch, SubnetId};

use super::{Judged, Reply, Request, Truth};
use crate::{Anchor, AnchorError, AnchorPayload, CutHead, Effort, Reason};

/// Access to the certified cuts that a node has stored.
pub trait Cuts: Send + Sync {
    /// Returns the anchored fields of the cut of `epoch`, or `None` if it is not stored or not
    /// certified.
    fn head(&self, epoch: Epoch) -> Option<CutHead>;
}

/// Builds the payload for the epochs `first` to `last`.
///
/// # Errors
/// [`AnchorError::Missing`] if a cut is not stored.
pub fn payload(cuts: &dyn Cuts, first: Epoch, last: Epoch) -> Result<AnchorPayload, AnchorError> {
    let mut ids: Vec<CutId> = Vec::new();
    let mut newest = None;
    for epoch in first.get()..=last.get() {
        let epoch = Epoch::new(epoch);
        let head = cuts.head(epoch).ok_or(AnchorError::Missing(epoch))?;
        ids.push(head.cut);
        newest = Some(head);
    }
    let newest = newest.ok_or(AnchorError::Missing(first))?;
    AnchorPayload::new(&ids, &newest)
        .map_err(|error| AnchorError::Refused(Reason::new(error.to_string())))
}

/// Compares an anchor with this node's cuts. Only differing cut ids count as a conflict.
pub fn judge(cuts: &dyn Cuts, found: &AnchorPayload) -> Truth {
    let last = cuts.head(found.last());
    if last.is_some_and(|last| last.subnet == found.subnet() && last.cut != found.last_cut()) {
        return Truth::Other;
    }
    match payload(cuts, found.first(), found.last()) {
        Ok(expected) if expected == *found => Truth::Same,
        Ok(expected) if expected.contradicts(found) => Truth::Other,
        _ => Truth::Unknown,
    }
}

/// Returns whether an anchor begins before this node's oldest cut, and ends in one of its cuts.
/// That cut commits to the earlier ones, so a node that joined from a snapshot can rely on it.
fn spans_oldest_cut(cuts: &dyn Cuts, found: &AnchorPayload) -> bool {
    cuts.head(found.first()).is_none()
        && cuts.head(found.last()).is_some_and(|last| {
            last.cut == found.last_cut()
                && last.result_root == found.result_root()
                && last.next_committee_root == found.next_committee_root()
        })
}

/// Performs a request of the outbox. If a search with this `effort` misses an existing anchor, the
/// epochs are anchored again, which only costs a fee.
pub async fn carry_out(
    anchor: &dyn Anchor,
    cuts: &dyn Cuts,
    subnet: SubnetId,
    request: Request,
    effort: Effort,
) -> Reply {
    match request {
        Request::Find { first, last } => {
            let found = anchor.search(subnet, first..=last, effort).await;
            Reply::Found(found.map(|searched| {
                let judged = searched.found.into_iter().map(|found| {
                    let truth = match judge(cuts, &found.payload) {
                        Truth::Unknown if spans_oldest_cut(cuts, &found.payload) => Truth::Same,
                        truth => truth,
                    };
                    Judged { found, truth }
                });
                judged.collect()
            }))
        }
        Request::Prepare { first, last, replaces, used } => {
            let payload = match payload(cuts, first, last) {
                Ok(payload) => payload,
                Err(error) => return Reply::Prepared(Err(error)),
            };
            let prepared = anchor.prepare(&payload, &replaces, used).await;
            Reply::Prepared(prepared.map(|prepared| (payload, prepared)))
        }
        Request::Submit(prepared) => Reply::Submitted(anchor.submit(&prepared).await),
        Request::Cost { transactions } => Reply::Cost(anchor.cost(&transactions).await),
        Request::Status { payload, attempts } => {
            Reply::Status(anchor.status(&payload, &attempts).await)
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use ganglion_types::Digest;

    use super::*;

    /// A store with the cuts of epochs 3 to 9.
    struct StoredCuts;

    impl Cuts for StoredCuts {
        fn head(&self, epoch: Epoch) -> Option<CutHead> {
            (3..=9).contains(&epoch.get()).then(|| CutHead {
                subnet: SubnetId::new([1; 32]),
                epoch,
                cut: CutId::new([u8::try_from(epoch.get()).unwrap(); 32]),
                result_root: Digest::new([2; 32]),
                next_committee_root: Digest::new([3; 32]),
            })
        }
    }

    fn claim(cuts: &[u8], last: u64, result: u8) -> AnchorPayload {
        let ids: Vec<CutId> = cuts.iter().map(|n| CutId::new([*n; 32])).collect();
        let head = CutHead {
            cut: *ids.last().unwrap(),
            epoch: Epoch::new(last),
            result_root: Digest::new([result; 32]),
            ..StoredCuts.head(Epoch::new(3)).unwrap()
        };
        AnchorPayload::new(&ids, &head).unwrap()
    }

    #[test]
    fn only_different_cut_ids_conflict() {
        assert_eq!(judge(&StoredCuts, &claim(&[4, 5, 6], 6, 2)), Truth::Same);
        assert_eq!(judge(&StoredCuts, &claim(&[6], 6, 2)), Truth::Same);
        assert_eq!(judge(&StoredCuts, &claim(&[4, 5, 77], 6, 2)), Truth::Other);
        assert_eq!(judge(&StoredCuts, &claim(&[77, 5, 6], 6, 2)), Truth::Other);
        assert_eq!(
            judge(&StoredCuts, &claim(&[2, 3], 3, 2)),
            Truth::Unknown,
            "epoch 2 is not stored"
        );
        assert_eq!(judge(&StoredCuts, &claim(&[2, 77], 3, 2)), Truth::Other, "epoch 3 is stored");
        assert_eq!(judge(&StoredCuts, &claim(&[10], 10, 2)), Truth::Unknown);
        assert_eq!(
            judge(&StoredCuts, &claim(&[6], 6, 9)),
            Truth::Unknown,
            "wrong roots, no other cuts"
        );
    }

    #[test]
    fn an_anchor_that_begins_before_a_snapshot_is_judged_by_its_last_cut() {
        assert!(spans_oldest_cut(&StoredCuts, &claim(&[2, 3, 4], 4, 2)));
        for other in [claim(&[2, 3, 77], 4, 2), claim(&[2, 3, 4], 4, 9), claim(&[77, 4], 4, 2)] {
            assert!(!spans_oldest_cut(&StoredCuts, &other), "{other:?}");
        }
    }

    #[test]
    fn payload_fails_if_a_cut_is_missing() {
        assert_eq!(payload(&StoredCuts, Epoch::new(3), Epoch::new(9)).unwrap().span(), 7);
        for (first, last) in [(2, 4), (8, 10), (5, 4)] {
            let refused = payload(&StoredCuts, Epoch::new(first), Epoch::new(last));
            assert_matches!(refused, Err(AnchorError::Missing(_)), "{first} to {last}");
        }
    }
}
