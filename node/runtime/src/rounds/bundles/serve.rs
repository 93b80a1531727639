//! Serves this node's bundles for the current round and controls which peers may fetch them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use ganglion_base::lock;
use ganglion_types::{Digest, Epoch, Hotkey, Payload, proto};
use tokio::time::{Instant, sleep_until};

use super::{Bundle, Spool};
use crate::status::view::View;

/// A request that arrives at most this long before a bundle's release waits instead of being
/// refused.
const RELEASE_WAIT_MAX: Duration = Duration::from_millis(500);

/// The peers that may fetch a bundle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Audience {
    /// Every registered participant. Used for bundles of tasks.
    Participants,
    /// Validators with a permit, starting at `from`, when answer commitments are no longer
    /// accepted. Used for bundles of answers. Validators score only bundles that they have fetched
    /// by `until`.
    Validators { from: Instant, until: Instant },
}

#[derive(Clone, Debug)]
struct Offer {
    epoch: Epoch,
    bundle: Arc<Bundle>,
    audience: Audience,
}

/// The bundles that this node serves, at most one per validator and round. Clones share the same
/// storage.
#[derive(Clone, Debug)]
pub(crate) struct Bundles {
    pub(crate) spool: Spool,
    stored: Arc<Mutex<StoredBundles>>,
}

#[derive(Debug, Default)]
struct StoredBundles {
    offers: BTreeMap<Digest, Offer>,
    samples: Option<Samples>,
}

impl Default for Bundles {
    fn default() -> Self {
        Self::new(Spool::new(std::env::temp_dir()))
    }
}

/// What a validator shows to any peer that asks for a sample.
#[derive(Clone, Debug)]
pub(crate) enum Samples {
    /// Its latest tasks.
    Tasks(Arc<Bundle>),
    /// The package's sample, if it has one, because the tasks are private.
    Packaged(Option<Vec<u8>>),
}

impl Bundles {
    pub(crate) fn new(spool: Spool) -> Self {
        Self { spool, stored: Arc::default() }
    }

    fn stored(&self) -> MutexGuard<'_, StoredBundles> {
        lock(&self.stored)
    }

    /// Serves `bundle` to `audience` until `epoch` is certified. Returns the payload that
    /// references it in an item.
    pub(crate) fn offer(&self, epoch: Epoch, bundle: Arc<Bundle>, audience: Audience) -> Payload {
        let payload = bundle.index.payload();
        self.stored().offers.insert(payload.digest(), Offer { epoch, bundle, audience });
        payload
    }

    /// Drops the offers of `certified` and earlier epochs.
    pub(crate) fn expire(&self, certified: Epoch) {
        self.stored().offers.retain(|_, offer| offer.epoch > certified);
    }

    pub(crate) fn set_samples(&self, samples: Samples) {
        self.stored().samples = Some(samples);
    }

    /// Returns one of this validator's latest tasks, selected by `number` modulo the task count.
    /// Fails if the task is larger than `bytes_max`.
    pub(crate) async fn sample(
        &self,
        number: u32,
        bytes_max: usize,
    ) -> Result<proto::Sample, &'static str> {
        let tasks = match self.stored().samples.clone().ok_or("it has made no tasks yet")? {
            Samples::Tasks(tasks) => tasks,
            Samples::Packaged(Some(input)) if input.len() <= bytes_max => {
                return Ok(proto::Sample { input, count: 1 });
            }
            Samples::Packaged(_) => {
                return Err("its inputs are private, and the package has no usable sample.json");
            }
        };
        let count = u32::try_from(tasks.index.count()).unwrap_or(u32::MAX).max(1);
        let task = (number % count) as usize;
        if tasks.len(task) > bytes_max {
            return Err("its tasks are larger than a task from outside may be");
        }
        let input = tasks.read(task).await.map_err(|_| "its tasks cannot be read")?;
        Ok(proto::Sample { input, count })
    }

    /// Answers a peer's request for part of a bundle. Returns `None` if the part does not exist,
    /// the peer is not in the bundle's audience, or the bundle is not released yet.
    pub(crate) async fn part(
        &self,
        peer: Hotkey,
        request: &proto::BundleRequest,
        view: &View,
    ) -> Option<proto::BundlePart> {
        let offer = self.stored().offers.get(&Digest::from_slice(&request.digest)?).cloned()?;
        let state = view.state();
        let permit = state.participant(state.uid_of(&peer)?)?.permit;
        if let Audience::Validators { from, .. } = offer.audience {
            if !permit || from > Instant::now() + RELEASE_WAIT_MAX {
                return None;
            }
            sleep_until(from).await;
        }

        let Bundle { index, body } = &*offer.bundle;
        let part = index.part(usize::try_from(request.offset).ok()?)?;
        let bytes = body.read(part.clone()).await.ok()?;
        metrics::counter!("ganglion_bundle_bytes_total", "direction" => "sent")
            .increment(bytes.len() as u64);

        let in_time =
            matches!(offer.audience, Audience::Validators { until, .. } if Instant::now() < until);
        if part.end == index.size() && in_time {
            view.rounds().update(offer.epoch, |round| round.fetched_by(&peer));
        }

        let index = if part.start == 0 { index.to_bytes() } else { Vec::new() };
        Some(proto::BundlePart { index, bytes })
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::{genesis, hotkey};
    use crate::rounds::report::Round;
    use ganglion_types::Role;

    use super::*;
    use crate::rounds::bundles::BundleWriter;

    #[tokio::test]
    async fn answers_go_to_validators_only_and_not_before_their_release() {
        let state = genesis(true);
        let of = |permit| {
            state
                .participants()
                .find(|(_, participant)| participant.permit == permit)
                .unwrap()
                .1
                .hotkey
        };
        let peers = [of(true), of(false), hotkey(200)];
        let view = View::new(hotkey(1), state.clone());
        let bundles = Bundles::default();
        view.rounds().open(Round::new(&state, Some(Role::Miner)));
        let served = async |audience| {
            let mut writer = BundleWriter::new(&bundles.spool, 1, 100);
            writer.put(0, b"42".to_vec()).await.unwrap();
            let digest = bundles.offer(Epoch::new(1), Arc::new(writer.finish()), audience).digest();
            let request = proto::BundleRequest { digest: digest.as_bytes().to_vec(), offset: 0 };
            let mut served = Vec::new();
            for peer in peers {
                served.push(bundles.part(peer, &request, &view).await.is_some());
            }
            bundles.expire(Epoch::new(1));
            assert_eq!(bundles.part(peers[0], &request, &view).await, None);
            served
        };
        let now = Instant::now();
        assert_eq!(served(Audience::Participants).await, [true, true, false]);
        assert_eq!(
            served(Audience::Validators { from: now, until: now }).await,
            [true, false, false]
        );
        let later = now + Duration::from_secs(3_600);
        assert_eq!(served(Audience::Validators { from: later, until: later }).await, [false; 3]);
        let fetched = || view.rounds().reports(1)[0].miner.as_ref().unwrap().fetched_by.len();
        assert_eq!(fetched(), 0, "a bundle that is fetched too late is not scored");
        served(Audience::Validators { from: now, until: later }).await;
        assert_eq!(fetched(), 1);
    }
}
