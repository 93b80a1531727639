//! Checks the signatures of fetched epochs on all cores, while the driver stores the previous ones.

use std::collections::VecDeque;
use std::num::NonZero;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use ganglion_consensus::ledger::State;
use ganglion_persist::committee_of;
use ganglion_subnet::{SignatureCache, check_signatures};
use ganglion_types::{Canonical as _, Digest, EpochBundle, limits, proto};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Responses checked at a time. The participant checks any further one itself.
const RESPONSES_MAX: usize = 2;
const REMEMBERED: usize = 2 * RESPONSES_MAX * limits::RESPONSE_EPOCHS;
const THREADS_MAX: usize = 8;

/// The fingerprints of the epochs checked last.
#[derive(Debug)]
pub(crate) struct CheckedEpochs {
    fingerprints: Mutex<VecDeque<Digest>>,
    permits: Arc<Semaphore>,
}

impl Default for CheckedEpochs {
    fn default() -> Self {
        Self { fingerprints: Mutex::default(), permits: Arc::new(Semaphore::new(RESPONSES_MAX)) }
    }
}

impl SignatureCache for CheckedEpochs {
    fn contains(&self, fingerprint: &Digest) -> bool {
        self.fingerprints().contains(fingerprint)
    }
}

/// The epochs in a response, if there are enough for other threads to help.
pub(crate) fn epochs_of(response: &proto::Response) -> Option<&[proto::EpochBundle]> {
    match &response.response {
        Some(proto::response::Response::Epochs(fetched)) if fetched.epochs.len() > 1 => {
            Some(&fetched.epochs)
        }
        _ => None,
    }
}

impl CheckedEpochs {
    fn fingerprints(&self) -> MutexGuard<'_, VecDeque<Digest>> {
        self.fingerprints.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn permit(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.permits).try_acquire_owned().ok()
    }

    /// Checks epochs until one is invalid. Blocks.
    ///
    /// So that a peer cannot waste this node's time with signatures of its own, an epoch must be new,
    /// and name signers with more than a third of the stake in `state`.
    pub(crate) fn check(&self, epochs: &[proto::EpochBundle], state: &State) {
        let Some(committee) = committee_of(state) else { return };
        let check = |bundle: &proto::EpochBundle| {
            let bundle = EpochBundle::from_proto(bundle.clone()).ok()?;
            let EpochBundle { cut, certificate, .. } = &bundle;
            let signers = certificate.signatures.iter().map(|(signer, _)| signer);
            let is_plausible = cut.epoch > state.epoch()
                && cut.subnet == *state.subnet()
                && certificate.cut == cut.id()
                && committee.exceeds_third(committee.stake_of_all(signers));
            is_plausible.then(|| check_signatures(&bundle))?
        };
        let next = AtomicUsize::new(0);
        let work = || {
            while let Some(bundle) = epochs.get(next.fetch_add(1, Ordering::Relaxed)) {
                let Some(fingerprint) = check(bundle) else {
                    return next.store(epochs.len(), Ordering::Relaxed);
                };
                let mut fingerprints = self.fingerprints();
                fingerprints.truncate(REMEMBERED - 1);
                fingerprints.push_front(fingerprint);
            }
        };
        let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
        std::thread::scope(|scope| {
            for _ in 1..cores.min(THREADS_MAX) {
                // If the system refuses a thread, the others do its share.
                let _ = std::thread::Builder::new().spawn_scoped(scope, work);
            }
            work();
        });
    }
}
