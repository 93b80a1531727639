//! Decodes fetched epochs and checks their signatures on all cores, while the driver stores the
//! previous ones.

use std::collections::{BTreeMap, VecDeque};
use std::num::NonZero;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use ganglion_base::lock;
use ganglion_consensus::certificate::verify_signatures;
use ganglion_consensus::ledger::State;
use ganglion_persist::committee_of;
use ganglion_subnet::SignatureCache;
use ganglion_types::agreement::vote_hash;
use ganglion_types::{
    Canonical as _, Certificate, Digest, EpochBundle, Item, Kind, Signature, VoteType, limits,
    proto, sign,
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Maximum number of responses that are checked concurrently, and also of checked responses that
/// are cached. The participant verifies any others itself.
const RESPONSES_MAX: usize = 2;
const THREADS_MAX: usize = 8;

/// Epochs with valid signatures, each with the message that it was decoded from.
type Checked = VecDeque<(proto::EpochBundle, EpochBundle)>;

/// Cache of the verified epochs from the most recent responses. The participant removes them as it
/// uses them.
#[derive(Debug)]
pub(crate) struct CheckedEpochs {
    responses: Mutex<VecDeque<Checked>>,
    permits: Arc<Semaphore>,
}

impl Default for CheckedEpochs {
    fn default() -> Self {
        Self { responses: Mutex::default(), permits: Arc::new(Semaphore::new(RESPONSES_MAX)) }
    }
}

impl SignatureCache for CheckedEpochs {
    /// Always returns `false`. Epochs are looked up by message with `take`, which avoids encoding
    /// and hashing them.
    fn contains(&self, _fingerprint: &Digest) -> bool {
        false
    }

    fn take(&self, message: &proto::EpochBundle) -> Option<EpochBundle> {
        self.responses().iter_mut().find_map(|checked| {
            let at = checked.iter().position(|(source, _)| source == message)?;
            checked.remove(at).map(|(_, bundle)| bundle)
        })
    }
}

/// Returns the epochs in a response if there is more than one, so that parallel verification is
/// worthwhile.
pub(crate) fn epochs_of(response: &proto::Response) -> Option<&[proto::EpochBundle]> {
    match &response.response {
        Some(proto::response::Response::Epochs(fetched)) if fetched.epochs.len() > 1 => {
            Some(&fetched.epochs)
        }
        _ => None,
    }
}

impl CheckedEpochs {
    fn responses(&self) -> MutexGuard<'_, VecDeque<Checked>> {
        lock(&self.responses)
    }

    pub(crate) fn permit(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.permits).try_acquire_owned().ok()
    }

    /// Caches a response's certified epochs if all their signatures are valid. Otherwise nothing is
    /// cached, and the participant finds the first invalid signature and blames the sender. Blocks.
    pub(crate) fn check(&self, messages: &[proto::EpochBundle], state: &State) {
        let messages = &messages[..messages.len().min(limits::RESPONSE_EPOCHS)];
        let decoded =
            in_parallel(messages, |message| EpochBundle::from_proto(message.clone()).ok());
        let mut checked: Checked = messages.iter().cloned().zip(decoded).collect();
        checked.retain(|(_, bundle)| bundle.cut.epoch > state.epoch());
        checked.truncate(certified_prefix(&checked, state));
        if !checked.is_empty() && are_signed(checked.iter().map(|(_, bundle)| bundle)) {
            let mut responses = self.responses();
            responses.truncate(RESPONSES_MAX - 1);
            responses.push_front(checked);
        }
    }
}

/// Returns the number of leading epochs that form a chain whose last cut is signed by more than a
/// third of the stake in `state`. That cut commits to all their items, so a peer cannot make this
/// node spend time verifying fabricated items.
fn certified_prefix(epochs: &Checked, state: &State) -> usize {
    let Some(committee) = committee_of(state) else { return 0 };
    let mut count: usize = 0;
    let mut last: Option<&Certificate> = None;
    for (_, EpochBundle { cut, certificate, .. }) in epochs {
        let signers = certificate.signatures.iter().map(|(signer, _)| signer);
        let is_plausible = cut.subnet == *state.subnet()
            && last.is_none_or(|last| last.cut == cut.prev)
            && certificate.cut == cut.id()
            && committee.exceeds_third(committee.stake_of_all(signers));
        if !is_plausible {
            break;
        }
        count += 1;
        last = Some(certificate);
    }
    last.filter(|last| verify_signatures(last, state.subnet()).is_ok()).map_or(0, |_| count)
}

/// Returns whether [`ganglion_subnet::check_signatures`] would accept every epoch. The same
/// validators sign in each epoch, so their signatures are grouped by key for verification.
fn are_signed<'a>(epochs: impl Iterator<Item = &'a EpochBundle>) -> bool {
    let mut by_signer: BTreeMap<&[u8; 32], Vec<([u8; 32], Signature)>> = BTreeMap::new();
    let mut others: Vec<&Item> = Vec::new();
    for bundle in epochs {
        let Certificate { epoch, round, cut, signatures } = &bundle.certificate;
        let hash = vote_hash(&bundle.cut.subnet, VoteType::Precommit, *epoch, *round, Some(cut));
        for (signer, signature) in signatures {
            by_signer.entry(signer.as_bytes()).or_default().push((hash, *signature));
        }
        for item in &bundle.items {
            // Evidence and operations can contain further signatures.
            if matches!(item.kind(), Kind::Weights | Kind::WeightCommit | Kind::WeightReveal) {
                let signed = (*item.id().as_bytes(), *item.signature());
                by_signer.entry(item.body().signer()).or_default().push(signed);
            } else {
                others.push(item);
            }
        }
    }

    let by_signer = Vec::from_iter(by_signer);
    all_in_parallel(&by_signer, |(signer, signed)| sign::verify_all(signer, signed))
        && all_in_parallel(&others, |item| item.verify())
}

fn all_in_parallel<T: Sync>(inputs: &[T], test: impl Fn(&T) -> bool + Sync) -> bool {
    in_parallel(inputs, |input| test(input).then_some(())).len() == inputs.len()
}

/// Maps `inputs` on up to `THREADS_MAX` threads, stopping at the first `None` like `map_while`.
fn in_parallel<T: Sync, R: Send + Sync>(
    inputs: &[T],
    map: impl Fn(&T) -> Option<R> + Sync,
) -> Vec<R> {
    let outputs: Vec<OnceLock<R>> = inputs.iter().map(|_| OnceLock::new()).collect();
    let next = AtomicUsize::new(0);
    let work = || {
        loop {
            let at = next.fetch_add(1, Ordering::Relaxed);
            let Some(output) = inputs.get(at).and_then(&map) else {
                return next.store(inputs.len(), Ordering::Relaxed);
            };
            outputs[at].get_or_init(|| output);
        }
    };

    let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
    std::thread::scope(|scope| {
        for _ in 1..cores.min(THREADS_MAX).min(inputs.len()) {
            // If a thread cannot be spawned, the other threads take over its work.
            let _ = std::thread::Builder::new().spawn_scoped(scope, work);
        }
        work();
    });
    outputs.into_iter().map_while(OnceLock::into_inner).collect()
}

#[cfg(test)]
mod tests {
    use crate::fixture::{close, genesis, hotkey, key};
    use ganglion_subnet::check_signatures;
    use ganglion_types::{Body, Epoch, Operation, Rao, RegistryOp, WeightCommit};

    use super::*;

    const EPOCHS: usize = 20;

    fn certify(bundle: &mut EpochBundle, signers: [u8; 2]) {
        let EpochBundle { cut, certificate, items } = bundle;
        items.sort_by_key(Item::id);
        cut.items = items.iter().map(Item::id).collect();
        let round = certificate.round;
        let id = cut.id();
        let hash = vote_hash(&cut.subnet, VoteType::Precommit, cut.epoch, round, Some(&id));
        let signed = signers.map(|number| (hotkey(number), sign::sign(&key(number), &hash)));
        let signatures = BTreeMap::from(signed).into_iter().collect();
        *certificate = Certificate { epoch: cut.epoch, round, cut: id, signatures };
    }

    /// Builds a chain of certified epochs, each with a weight commit and an operation. The ledger
    /// need not be able to execute them.
    fn chain(state: &State) -> Vec<EpochBundle> {
        let mut bundle = close(state, Vec::new()).bundle;
        let subnet = *state.subnet();
        let next = |seq: u64| {
            let signer = hotkey(1);
            let epoch = Epoch::new(seq);
            let commit = WeightCommit { signer, mechid: 0, epoch, seq, commitment: Digest::ZERO };
            let operation = Operation::Unstake { hotkey: signer, amount: Rao::new(1) };
            let op = RegistryOp {
                signer: *signer.as_bytes(),
                nonce: seq,
                valid_until: epoch,
                operation,
            };
            let bodies = [Body::WeightCommit(commit), Body::RegistryOp(op)];
            bundle.items = bodies.map(|body| Item::sign(subnet, body, &key(1))).into();
            (bundle.cut.epoch, bundle.cut.prev) = (epoch, bundle.certificate.cut);
            certify(&mut bundle, [1, 2]);
            bundle.clone()
        };
        (1..).map(next).take(EPOCHS).collect()
    }

    fn messages(bundles: &[EpochBundle]) -> Vec<proto::EpochBundle> {
        bundles.iter().map(EpochBundle::to_proto).collect()
    }

    /// Returns the indices of the messages that get cached as verified, and whose signatures the
    /// participant would therefore not check.
    fn skipped(messages: &[proto::EpochBundle], state: &State) -> Vec<usize> {
        let cache = CheckedEpochs::default();
        cache.check(messages, state);
        let taken = messages.iter().enumerate().filter_map(|(at, message)| {
            let bundle = cache.take(message)?;
            assert!(bundle.to_proto() == *message && check_signatures(&bundle).is_some());
            Some(at)
        });
        taken.collect()
    }

    #[test]
    fn a_forged_signature_is_never_skipped() {
        let state = genesis(true);
        let valid = messages(&chain(&state));
        assert_eq!(skipped(&valid, &state).len(), EPOCHS);
        for (at, which) in [0, 9, EPOCHS - 1].into_iter().flat_map(|at| [(at, 0), (at, 1)]) {
            let mut forged = valid.clone();
            forged[at].items[which].signature[40] ^= 1;
            assert_eq!(skipped(&forged, &state), [0; 0], "item {which} of {at}");
            let mut forged = valid.clone();
            forged[at].certificate.as_mut().unwrap().signatures[which].signature[40] ^= 1;
            assert_eq!(skipped(&forged, &state), [0; 0], "signer {which} of {at}");
        }
    }

    #[test]
    fn only_a_chain_that_the_committee_signed_is_checked() {
        let state = genesis(true);
        let valid = chain(&state);
        let [mut swapped, mut foreign, mut unlinked] = [(); 3].map(|()| valid.clone());
        swapped[3].items = valid[4].items.clone();
        certify(&mut foreign[3], [200, 201]);
        unlinked.remove(3);
        for bundles in [swapped, foreign, unlinked] {
            assert_eq!(skipped(&messages(&bundles), &state), [0, 1, 2]);
        }
    }

    #[test]
    fn an_epoch_is_taken_once_and_only_for_the_same_message() {
        let state = genesis(true);
        let cache = CheckedEpochs::default();
        let valid = messages(&chain(&state));
        for response in valid.chunks(2).take(RESPONSES_MAX + 1) {
            cache.check(response, &state);
        }
        let mut forged = valid[2].clone();
        forged.items[0].signature[40] ^= 1;
        let taken =
            [&valid[0], &forged, &valid[2], &valid[2]].map(|message| cache.take(message).is_some());
        assert_eq!(taken, [false, false, true, false]);
    }
}
