//! Workers that produce payloads of the configured sizes, and the transfer of their bundles.

use ganglion_subnet::{Input, Job, JobId, Response};
use ganglion_types::bundle::BundleIndexer;
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Digest, Hotkey, Payload, limits};

use super::Options;
use crate::harness::Network;
use crate::harness::meter::Traffic;
use crate::tally::tally;

/// Duration of every worker call.
const WORK_MS: u64 = 100;
/// The delay before a lost request for a bundle part is retried.
const RETRY_MS: u64 = 250;
/// Bytes of a `BundleRequest`.
const REQUEST_BYTES: usize = 40;

pub(super) struct Workers<'a> {
    pub(super) network: &'a mut Network,
    pub(super) options: &'a Options,
}

impl Workers<'_> {
    pub(super) fn work(&mut self, at: usize, job: Job) {
        let options = self.options;
        let (after, input) = match job {
            Job::MakeTasks { job, seed, .. } => {
                (WORK_MS, Input::TasksMade { job, inputs: self.tasks(&seed) })
            }
            Job::Redraw { job, seed, .. } => {
                (WORK_MS, Input::Redrawn { job, inputs: self.tasks(&seed) })
            }
            Job::Forward { job, caller, inputs, .. } => {
                let bundle = Payload::bundle_of(&inputs);
                let fetch = bundle.map_or(0, |(_, size)| self.fetch(at, &caller.hotkey, size));
                let inline = limits::BUNDLES_INLINE_BYTES / usize::from(options.validators);
                let seed = self.digest();
                let outputs = self.pack(&seed, options.answer_bytes, inline);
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
                self.network.cost(at).answers += answers.sum::<u64>();
                (WORK_MS, self.scores(at, job, &responses))
            }
            Job::Mark { job, responses, .. } => (WORK_MS, self.scores(at, job, &responses)),
            Job::Feedback(_) => return,
        };
        self.network.feed(at, after, input);
    }

    fn scores(&mut self, at: usize, job: JobId, responses: &[Response]) -> Input {
        let mut score = |_| i64::try_from(self.network.random.between(200_000, 1_000_000)).ok();
        let scores = responses.iter().map(|response| {
            (response.hotkey, (0..response.outputs.len()).map(&mut score).collect())
        });
        let scores = scores.collect();
        tally(self.network.scoring_rules(at), responses, &scores).into_input(job)
    }

    fn tasks(&self, seed: &Digest) -> Vec<Payload> {
        self.pack(seed, self.options.task_bytes, limits::BUNDLES_INLINE_BYTES)
    }

    fn digest(&mut self) -> Digest {
        tagged_hash("payload", &[&self.network.random.next().to_be_bytes()])
    }

    /// Creates one payload per task if all fit into `inline` bytes, and otherwise one bundle.
    fn pack(&self, seed: &Digest, bytes: u32, inline: usize) -> Vec<Payload> {
        let size = u64::from(bytes) * u64::from(self.options.tasks);
        if size > inline as u64 {
            return vec![Payload::Bundle { digest: *seed, size }];
        }
        let payloads = (0..self.options.tasks).map(|task| {
            let pattern =
                *tagged_hash("payload", &[seed.as_bytes(), &task.to_be_bytes()]).as_bytes();
            Payload::Inline(pattern.into_iter().cycle().take(bytes as usize).collect())
        });
        payloads.collect()
    }

    /// Counts the transfer of a bundle, part by part, and returns its duration.
    fn fetch(&mut self, at: usize, source: &Hotkey, size: u64) -> u64 {
        let Some(source) = self.network.by_hotkey.get(source).copied() else { return 0 };
        let mut left = usize::try_from(size).unwrap_or(0);
        let entries = BundleIndexer::new(self.options.tasks as usize).finish().to_bytes().len();
        let mut index = entries + size_of::<Digest>() * left.div_ceil(limits::BUNDLE_PART_BYTES);
        let mut duration = 0;
        while left > 0 {
            let part = left.min(limits::BUNDLE_PART_BYTES);
            let there = self.network.transmit((at, source), Traffic::BUNDLES, REQUEST_BYTES);
            let back = there
                .and_then(|_| self.network.transmit((source, at), Traffic::BUNDLES, index + part));
            duration += there.zip(back).map_or(RETRY_MS, |(there, back)| there + back);
            if back.is_some() {
                left -= part;
                index = 0;
            }
        }
        duration
    }
}
