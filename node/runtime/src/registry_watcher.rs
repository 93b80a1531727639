//! Reads the chain that registers the subnet's participants and submits this member's observations
//! (`docs/spec/registry.md`).
//!
//! ```text
//! view ──certified epoch──► RegistryWatcher ──newest──► the chain's RPC endpoint
//!                              └──► observation (a few members add the snapshot) ──► driver
//! ```
//! It runs once per epoch and blocks nothing. If the chain is unreachable, the last snapshot stays in
//! force.
//!
//! Members report what they read in ordinary operations. If each used its own reading, the
//! committee would split. If they checked a proposer's snapshot, the subnet would halt whenever the
//! chain is unreachable. The cost is that the committee lags behind the chain, and that over a
//! third of the stake can impose a false snapshot, although any node that reads the chain detects
//! it.

use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use futures::future::BoxFuture;
use ganglion_api::Seen;
use ganglion_config::keys::KeyPair;
use ganglion_consensus::ledger::State;
use ganglion_types::sign::tagged_hash;
use ganglion_types::{
    Body, Canonical as _, Digest, Epoch, ExternalRegistry, Hotkey, Item, Operation, RegistryOp,
};
use metrics::{counter, gauge};
use tokio::sync::watch;

use crate::driver::submit::Submit;
use crate::status::view::View;

#[cfg(feature = "substrate")]
use ganglion_chain::substrate::RegistryReader;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::observer";

const HEIGHT: &str = "ganglion_registry_height";
const READS: &str = "ganglion_registry_reads_total";
const DIFFERS: &str = "ganglion_registry_differs_total";

/// Timeout for reading the registry from the chain.
const READ_TIMEOUT: Duration = Duration::from_secs(30);
/// Number of members that submit the full snapshot when it is first observed. It doubles with each
/// epoch in which the snapshot is not adopted.
const PROVIDERS: usize = 3;
/// Maximum number of times that [`PROVIDERS`] doubles. The result exceeds any committee's size.
const DOUBLINGS_MAX: u32 = 7;

/// A source of registry snapshots from another chain.
pub trait Source: Send + Sync {
    /// Returns the newest finalised snapshot at a height that the subnet samples, or an error
    /// message.
    fn newest(&self) -> BoxFuture<'_, Result<ExternalRegistry, String>>;
}

/// The result of the latest registry read, shared with the API.
pub type SharedSeen = Arc<RwLock<Seen>>;

/// Returns a copy of the latest read's result.
pub fn seen_now(seen: &SharedSeen) -> Seen {
    seen.read().unwrap_or_else(PoisonError::into_inner).clone()
}

/// The task that reads the external registry and submits this node's observations.
pub struct RegistryWatcher {
    source: Box<dyn Source>,
    view: View,
    certified: watch::Receiver<Epoch>,
    submit: Arc<dyn Submit>,
    key: KeyPair,
    seen: SharedSeen,
    /// The digest of the last reported snapshot, and how many times that report was repeated.
    reported: Option<(Digest, u32)>,
}

/// Initialises the counters to 0, so that they are exported before their first event.
pub(crate) fn begin_metrics() {
    for result in ["read", "failed"] {
        counter!(READS, "result" => result).increment(0);
    }
    counter!(DIFFERS).increment(0);
}

impl std::fmt::Debug for RegistryWatcher {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Observer").field("seen", &self.seen).finish_non_exhaustive()
    }
}

impl RegistryWatcher {
    /// Creates the task; [`Self::run`] starts it.
    pub fn new(source: Box<dyn Source>, view: View, submit: Arc<dyn Submit>, key: KeyPair) -> Self {
        let certified = view.certified();
        Self { source, view, certified, submit, key, seen: SharedSeen::default(), reported: None }
    }

    /// Returns a shared handle to the result of the latest read.
    pub fn seen(&self) -> SharedSeen {
        Arc::clone(&self.seen)
    }

    /// Reads the registry once per epoch until the node stops.
    pub async fn run(mut self) {
        loop {
            self.certified.borrow_and_update();
            self.observe().await;
            if self.certified.changed().await.is_err() {
                return;
            }
        }
    }

    async fn observe(&mut self) {
        let read = tokio::time::timeout(READ_TIMEOUT, self.source.newest()).await;
        // Update this gauge even if the read failed, since the subnet keeps adopting snapshots.
        if let Some(external) = self.view.state().external() {
            gauge!(HEIGHT, "of" => "taken").set(external.point.height as f64);
        }
        let read = read.unwrap_or_else(|_| Err("the request to the chain's node timed out".into()));
        let registry = match read {
            Ok(registry) => registry,
            Err(error) => return self.failed(error),
        };

        // Get the state after the read, which may have lasted into a new epoch.
        let state = self.view.state();
        if let Err(reason) = state.admit_registry_size(&registry) {
            return self.failed(reason.to_string());
        }

        counter!(READS, "result" => "read").increment(1);
        gauge!(HEIGHT, "of" => "read").set(registry.height() as f64);
        let digest = registry.digest();
        self.publish(Seen {
            height: Some(registry.height()),
            digest: Some(digest.to_hex()),
            error: None,
        });

        let adopted = state.external().map(|external| external.point);
        if let Some(point) = adopted
            && point.height == registry.height()
            && point.digest != digest
        {
            counter!(DIFFERS).increment(1);
            tracing::error!(
                target: LOG, height = point.height, taken = %point.digest, read = %digest,
                "the registry that the subnet adopted differs from what this node reads at that block"
            );
        }
        if adopted.is_none_or(|point| registry.height() > point.height) {
            self.report(&state, registry, digest).await;
        }
    }

    /// Submits an observation of the snapshot, and also the full snapshot if this member is among
    /// the first in the order of [`rank`].
    async fn report(&mut self, state: &State, registry: ExternalRegistry, digest: Digest) {
        let me = self.key.hotkey();
        let Some(rank) = rank(state, &me, &digest) else { return };
        let epochs = match self.reported {
            Some((reported, epochs)) if reported == digest => epochs.saturating_add(1),
            _ => 0,
        };
        self.reported = Some((digest, epochs));
        let point = registry.point();
        self.submit(state, Operation::ObserveRegistry { point }).await;
        if rank < PROVIDERS << epochs.min(DOUBLINGS_MAX) {
            self.submit(state, Operation::ProvideRegistry { registry }).await;
        }
    }

    async fn submit(&self, state: &State, operation: Operation) {
        let name = operation.name();
        let op = RegistryOp {
            signer: *self.key.hotkey().as_bytes(),
            nonce: 0,
            valid_until: state.next_epoch(),
            operation,
        };
        let item = Item::sign(*state.subnet(), Body::RegistryOp(op), self.key.signing_key());
        if let Err(error) = self.submit.submit(item.to_bytes()).await {
            // The epoch may have been certified meanwhile. The next iteration submits a new
            // observation.
            tracing::debug!(target: LOG, %error, name, "failed to submit a registry observation");
        }
    }

    fn failed(&self, error: String) {
        counter!(READS, "result" => "failed").increment(1);
        let before = seen_now(&self.seen);
        if before.error.as_ref() != Some(&error) {
            tracing::warn!(target: LOG, %error, "cannot read the chain that registers participants");
        }
        self.publish(Seen { error: Some(error), ..before });
    }

    fn publish(&self, seen: Seen) {
        *self.seen.write().unwrap_or_else(PoisonError::into_inner) = seen;
    }
}

/// Returns a member's zero-based rank for submitting the snapshot `digest`, or `None` for a
/// non-member.
fn rank(state: &State, me: &Hotkey, digest: &Digest) -> Option<usize> {
    let sort_key = |hotkey: &Hotkey| {
        tagged_hash("ganglion/registry-rank", &[digest.as_bytes(), hotkey.as_bytes()])
    };
    let committee = state.committee();
    committee.iter().find(|member| member.hotkey == *me)?;
    let own = sort_key(me);
    Some(committee.iter().filter(|member| sort_key(&member.hotkey) < own).count())
}

#[cfg(feature = "substrate")]
impl Source for RegistryReader {
    fn newest(&self) -> BoxFuture<'_, Result<ExternalRegistry, String>> {
        Box::pin(async { Self::newest(self).await.map_err(|error| error.to_string()) })
    }
}

/// Opens the manifest's external registry through the chain's RPC endpoint `rpc`.
///
/// # Errors
/// If the URL is invalid or the sampling interval is 0.
#[cfg(feature = "substrate")]
pub fn open(source: &ganglion_types::RegistrySource, rpc: &str) -> Result<Box<dyn Source>, String> {
    let every =
        std::num::NonZeroU64::new(source.every).ok_or("the registry's `every` must not be 0")?;
    let reader = RegistryReader::new(rpc, *source.genesis.as_bytes(), source.netuid, every);
    Ok(Box::new(reader.map_err(|error| error.to_string())?))
}

/// Opens the manifest's external registry, which needs the `substrate` feature.
///
/// # Errors
/// Always, because this program was built without that feature.
#[cfg(not(feature = "substrate"))]
pub fn open(_: &ganglion_types::RegistrySource, _: &str) -> Result<Box<dyn Source>, String> {
    Err("this program was built without the feature substrate".into())
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;
    use std::sync::Mutex;

    use ganglion_types::{Coldkey, ExternalMember, Fork, ItemId, Rao, RegistrySource, Uid, limits};

    use super::*;
    use crate::driver::submit::SubmitError;
    use crate::fixture::close;
    use crate::fixture::following;
    use crate::fixture::hotkey;
    use crate::fixture::key;

    const GENESIS: Digest = Digest::new([7; 32]);
    const SOURCE: RegistrySource = RegistrySource { genesis: GENESIS, netuid: 11, every: 100 };

    /// A source that returns scripted results in order.
    struct Readings(Mutex<VecDeque<Result<ExternalRegistry, String>>>);

    impl Source for Readings {
        fn newest(&self) -> BoxFuture<'_, Result<ExternalRegistry, String>> {
            let next = self.0.lock().unwrap().pop_front().unwrap();
            Box::pin(async { next })
        }
    }

    /// A mock driver that records submitted items.
    #[derive(Default)]
    struct MockDriver(Mutex<Vec<Item>>);

    impl Submit for MockDriver {
        fn submit(&self, item: Vec<u8>) -> BoxFuture<'_, Result<ItemId, SubmitError>> {
            let item = Item::from_bytes(&item, limits::ITEM_BYTES).unwrap();
            assert!(item.verify());
            let id = item.id();
            self.0.lock().unwrap().push(item);
            Box::pin(async move { Ok(id) })
        }

        fn forked(&self, _: Fork) -> bool {
            false
        }
    }

    impl MockDriver {
        fn drain(&self) -> Vec<Item> {
            std::mem::take(&mut *self.0.lock().unwrap())
        }
    }

    fn registry(height: u64, stakes: [u64; 2]) -> ExternalRegistry {
        let member = |(uid, stake): (u8, u64)| ExternalMember {
            uid: Uid::new(uid.into()),
            hotkey: hotkey(uid + 1),
            coldkey: Coldkey::new([uid + 50; 32]),
            stake: Rao::new(stake),
            permit: true,
            registered_at: 1,
        };
        let members = (0..2).zip(stakes).map(member).collect();
        ExternalRegistry::new(GENESIS, (height, Digest::new([2; 32])), 11, members).unwrap()
    }

    fn watcher(
        number: u8,
        state: &State,
        readings: Vec<Result<ExternalRegistry, String>>,
    ) -> (RegistryWatcher, Arc<MockDriver>) {
        let driver = Arc::new(MockDriver::default());
        let view = View::new(hotkey(number), state.clone());
        let source = Box::new(Readings(Mutex::new(readings.into())));
        let key = KeyPair::from_seed(&key(number).to_bytes());
        (RegistryWatcher::new(source, view, Arc::clone(&driver) as Arc<dyn Submit>, key), driver)
    }

    fn names(items: &[Item]) -> Vec<&'static str> {
        let name = |item: &Item| match item.body() {
            Body::RegistryOp(op) => op.operation.name(),
            _ => "another",
        };
        items.iter().map(name).collect()
    }

    #[tokio::test]
    async fn adopted_snapshot_is_not_reported_again() {
        let state = following(SOURCE);
        let snapshot = registry(300, [60, 40]);
        let mut reported = Vec::new();
        for number in [1, 2] {
            let (mut watcher, driver) = watcher(number, &state, vec![Ok(snapshot.clone())]);
            watcher.observe().await;
            let items = driver.drain();
            assert_eq!(names(&items), ["observe_registry", "provide_registry"]);
            reported.extend(items);
        }
        let commit = close(&state, reported);
        assert_eq!(commit.state.registry_digest(), snapshot.digest());
        let recorder = metrics_exporter_prometheus::PrometheusBuilder::new().build_recorder();
        let _recording = metrics::set_default_local_recorder(&recorder);
        watcher(1, &commit.state, vec![Err("connection refused".into())]).0.observe().await;
        assert!(recorder.handle().render().contains(r#"height{of="taken"} 300"#));
        let later = vec![Ok(snapshot), Ok(registry(200, [1, 1])), Ok(registry(400, [1, 1]))];
        let (mut watcher, driver) = watcher(1, &commit.state, later);
        watcher.observe().await;
        watcher.observe().await;
        assert_eq!(driver.drain(), []);
        watcher.observe().await;
        assert_eq!(names(&driver.drain()).len(), 2);
    }

    #[tokio::test]
    async fn a_registry_above_the_limit_is_not_reported_and_the_error_names_the_field() {
        let first = registry(300, [60, 40]).members()[0];
        let member = |uid: u16| {
            let hotkey = Hotkey::new(*tagged_hash("miner", &[&uid.to_be_bytes()]).as_bytes());
            ExternalMember { uid: Uid::new(uid), hotkey, ..first }
        };
        let members = (0..1_025).map(member).collect();
        let large = ExternalRegistry::new(GENESIS, (300, Digest::ZERO), 11, members).unwrap();
        let (mut watcher, driver) = watcher(1, &following(SOURCE), vec![Ok(large)]);
        watcher.observe().await;
        assert_eq!(driver.drain(), []);
        let error = seen_now(&watcher.seen()).error.unwrap();
        assert!(error.contains("1025 uids") && error.contains("registry.max_uids"), "{error}");
    }

    #[tokio::test]
    async fn non_member_reads_but_submits_nothing() {
        let state = following(SOURCE);
        let snapshot = registry(300, [60, 40]);
        let (mut watcher, driver) = watcher(3, &state, vec![Ok(snapshot.clone())]);
        watcher.observe().await;
        assert_eq!(driver.drain(), []);
        let seen = seen_now(&watcher.seen());
        assert_eq!(seen.height, Some(300));
        assert_eq!(seen.digest, Some(snapshot.digest().to_hex()));
    }

    #[tokio::test]
    async fn read_error_is_reported_and_keeps_the_last_result() {
        let state = following(SOURCE);
        let refused = || Err("connection refused".to_owned());
        let readings =
            vec![refused(), Ok(registry(300, [1, 1])), refused(), Ok(registry(300, [1, 1]))];
        let (mut watcher, driver) = watcher(1, &state, readings);
        let seen = watcher.seen();
        watcher.observe().await;
        assert_eq!(seen_now(&seen).error.as_deref(), Some("connection refused"));
        assert_eq!((seen_now(&seen).height, driver.drain().len()), (None, 0));
        watcher.observe().await;
        assert_eq!((seen_now(&seen).height, seen_now(&seen).error), (Some(300), None));
        watcher.observe().await;
        assert_eq!(seen_now(&seen).height, Some(300));
        assert!(seen_now(&seen).error.is_some());
        // The snapshot was not adopted meanwhile, so it is reported again, and more members submit
        // it in full.
        driver.drain();
        watcher.observe().await;
        assert_eq!(watcher.reported.map(|(_, epochs)| epochs), Some(1));
        assert_eq!(names(&driver.drain()), ["observe_registry", "provide_registry"]);
    }

    #[test]
    fn ranks_are_distinct_and_depend_on_the_snapshot() {
        let state = following(SOURCE);
        let ranks = |digest: Digest| [1, 2].map(|number| rank(&state, &hotkey(number), &digest));
        let mut seen: Vec<_> = (0..32).map(|byte| ranks(Digest::new([byte; 32]))).collect();
        seen.sort_unstable();
        seen.dedup();
        assert_eq!(seen, [[Some(0), Some(1)], [Some(1), Some(0)]]);
        assert_eq!(rank(&state, &hotkey(3), &Digest::ZERO), None);
    }
}
