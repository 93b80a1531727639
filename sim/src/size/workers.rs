//! Workers that produce payloads of the configured sizes, and the transfer of their bundles.

use ganglion_subnet::{Input, Job};
use ganglion_types::bundle::BundleIndexer;
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Digest, Hotkey, Payload, limits};

use super::meter::Traffic;
use super::network::Network;

/// Duration of every worker call.
const WORK_MS: u64 = 100;
/// Pause before a lost request for a part is repeated.
const RETRY_MS: u64 = 250;
/// Bytes of a `BundleRequest`.
const REQUEST_BYTES: usize = 40;

impl Network<'_> {
    pub(super) fn work(&mut self, at: usize, job: Job) {
        let options = self.options;
        let (after, input) = match job {
            Job::MakeTasks { job, .. } => {
                let inputs = self.pack(options.task_bytes, limits::BUNDLES_INLINE_BYTES);
                (WORK_MS, Input::TasksMade { job, inputs })
            }
            Job::Forward { job, caller, inputs, .. } => {
                let bundle = Payload::bundle_of(&inputs);
                let fetch = bundle.map_or(0, |(_, size)| self.fetch(at, &caller.hotkey, size));
                let inline = limits::BUNDLES_INLINE_BYTES / usize::from(options.validators);
                let outputs = self.pack(options.answer_bytes, inline);
                (fetch + WORK_MS, Input::Forwarded { job, outputs })
            }
            Job::Fetch { job, miner, size, .. } => {
                let answer =
                    |_| Payload::Blob { digest: self.digest(), size: options.answer_bytes.into() };
                let outputs = (0..options.tasks).map(answer).collect();
                (self.fetch(at, &miner, size), Input::Fetched { job, outputs })
            }
            Job::Score { job, responses, .. } => {
                let answers = responses.iter().map(|response| response.outputs.len() as u64);
                self.cost(at).answers += answers.sum::<u64>();
                let mut score = |_| i64::try_from(self.random.between(200_000, 1_000_000)).ok();
                let scores = responses
                    .iter()
                    .map(|one| (one.hotkey, (0..one.outputs.len()).map(&mut score).collect()));
                (WORK_MS, Input::Scored { job, scores: scores.collect() })
            }
            Job::Feedback(_) => return,
        };
        self.give(at, after, input);
    }

    fn digest(&mut self) -> Digest {
        tagged_hash("payload", &[&self.random.next().to_be_bytes()])
    }

    /// One payload for each task: inline if all fit into `inline` bytes, else as a bundle.
    fn pack(&mut self, bytes: u32, inline: usize) -> Vec<Payload> {
        let size = u64::from(bytes) * u64::from(self.options.tasks);
        if size > inline as u64 {
            return vec![Payload::Bundle { digest: self.digest(), size }];
        }
        let payloads = (0..self.options.tasks).map(|_| {
            let pattern = self.random.next().to_be_bytes();
            Payload::Inline(pattern.into_iter().cycle().take(bytes as usize).collect())
        });
        payloads.collect()
    }

    /// Counts the transfer of a bundle, part by part, and returns its duration.
    fn fetch(&mut self, at: usize, source: &Hotkey, size: u64) -> u64 {
        let Some(source) = self.by_hotkey.get(source).copied() else { return 0 };
        let mut left = usize::try_from(size).unwrap_or(0);
        let entries = BundleIndexer::new(self.options.tasks as usize).finish().to_bytes().len();
        let mut index = entries + size_of::<Digest>() * left.div_ceil(limits::BUNDLE_PART_BYTES);
        let mut duration = 0;
        while left > 0 {
            let part = left.min(limits::BUNDLE_PART_BYTES);
            let there = self.transmit((at, source), Traffic::BUNDLES, REQUEST_BYTES);
            let back =
                there.and_then(|_| self.transmit((source, at), Traffic::BUNDLES, index + part));
            duration += there.zip(back).map_or(RETRY_MS, |(there, back)| there + back);
            if back.is_some() {
                (left, index) = (left - part, 0);
            }
        }
        duration
    }
}
