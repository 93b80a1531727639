//! Bundles of round format 2 and their transfer. This stands in for the node's transfer code: a fetch is
//! retried until its deadline, and what arrives is verified with the production index.

use ganglion_subnet::{Input, JobId};
use ganglion_types::bundle::{BundleIndex, BundleIndexer};
use ganglion_types::{Digest, Hotkey, Payload};

use crate::checkers::rounds::{Process, Step};
use crate::plan::{Fault, Serving};
use crate::simulation::{Event, Simulation};

/// Milliseconds between two attempts to fetch a bundle.
const RETRY_MS: u64 = 250;

/// A bundle as it is sent. Each payload is one byte.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Bundle {
    index: Vec<u8>,
    body: Vec<u8>,
}

impl Bundle {
    /// Returns the payloads in task order, or `None` if the bundle does not match `digest`.
    fn open(&self, digest: &Digest) -> Option<Vec<u8>> {
        let index = BundleIndex::from_bytes(&self.index).ok()?;
        if index.digest() != *digest || !index.verifies(0, &self.body) {
            return None;
        }
        (0..index.count()).map(|task| self.body.get(index.entry(task)?)?.first().copied()).collect()
    }
}

/// The kind of payloads in a bundle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Tasks,
    Answers,
}

/// A fetch in progress.
#[derive(Debug)]
pub(crate) struct Transfer {
    pub(crate) to: usize,
    incarnation: u64,
    from: usize,
    job: JobId,
    purpose: Purpose,
    digest: Digest,
    serving: Serving,
    /// The simulation time at which the fetch times out.
    until: u64,
}

impl Simulation {
    /// Packs one-byte payloads: inline in round format 1, and usually as a bundle in format 2.
    pub(crate) fn pack(&mut self, at: usize, payloads: &[u8]) -> Vec<Payload> {
        if self.plan.bundles.is_none() || self.random.permille(200) {
            return payloads.iter().map(|byte| Payload::Inline(vec![*byte])).collect();
        }
        // Append in reverse, since a bundle's body may list its payloads in any order.
        let mut indexer = BundleIndexer::new(payloads.len());
        let appended = payloads.iter().enumerate().rev();
        let appended = appended.filter(|(task, byte)| indexer.append(*task, &[**byte]));
        let body = appended.map(|(_, byte)| *byte).collect();
        let index = indexer.finish();
        self.nodes[at].bundles.insert(index.digest(), Bundle { index: index.to_bytes(), body });
        vec![index.payload()]
    }

    /// Begins to fetch a bundle from the node that made it.
    pub(crate) fn fetch(
        &mut self,
        to: usize,
        (job, purpose): (JobId, Purpose),
        (source, digest): (Hotkey, Digest),
        deadline_ms: u64,
    ) {
        let Some(from) = self.by_hotkey.get(&source).copied() else { return };
        let Some(plan) = &self.plan.bundles else { return };
        let miner = from.checked_sub(self.plan.validators.len());
        let serving = miner.and_then(|miner| plan.serving.get(miner)).copied();
        let serving = match serving {
            Some(serving) if self.random.permille(plan.misbehaves) => serving,
            _ => Serving::Honest,
        };
        let incarnation = self.nodes[to].incarnation;
        let until = self.now + deadline_ms;
        self.attempt(Transfer { to, incarnation, from, job, purpose, digest, serving, until });
    }

    pub(crate) fn attempt(&mut self, transfer: Transfer) {
        let Transfer { to, job, .. } = transfer;
        if self.nodes[to].incarnation != transfer.incarnation || !self.is_running(to) {
            return;
        }
        let left = transfer.until.saturating_sub(self.now);
        let (after, payloads) = match self.request(&transfer) {
            None if left > RETRY_MS => {
                return self.push(RETRY_MS, Event::Transfer(Box::new(transfer)));
            }
            None => (left, None),
            Some((after, bundle)) => {
                let payloads = bundle.open(&transfer.digest);
                let made = self.nodes[transfer.from].bundles.get(&transfer.digest);
                if payloads.is_some() && made != Some(&bundle) {
                    self.checkers.report("rounds", format!("node {to} accepts a corrupt bundle"));
                }
                (after, payloads)
            }
        };
        let ending = match (&payloads, transfer.serving) {
            (None, Serving::Withholds) => "withheld",
            (None, Serving::Corrupts) => "corrupted",
            (None, Serving::Honest | Serving::Slow) => "unreachable",
            (Some(_), _) if after > left => "late",
            (Some(_), _) if transfer.purpose == Purpose::Tasks => "tasks fetched",
            (Some(_), _) => "answers fetched",
        };
        *self.counts.bundles.entry(ending).or_default() += 1;
        self.line(to, || format!("bundle of node {}: {ending}", transfer.from));
        match (transfer.purpose, payloads) {
            (Purpose::Tasks, Some(tasks)) => self.answer(to, job, &tasks, (after, left)),
            (Purpose::Tasks, None) => {
                self.finish_job(to, after, Input::Forwarded { job, outputs: Vec::new() });
            }
            (Purpose::Answers, answers) => {
                let blob =
                    |byte| Payload::Blob { digest: Payload::Inline(vec![byte]).digest(), size: 1 };
                let outputs = answers.into_iter().flatten().map(blob).collect();
                self.finish_job(to, after, Input::Fetched { job, outputs });
            }
        }
    }

    /// Simulates one request. Returns the round-trip time and the bundle, or `None` on failure.
    fn request(&mut self, transfer: &Transfer) -> Option<(u64, Bundle)> {
        let Transfer { to, from, .. } = *transfer;
        let source = Some(&self.nodes[from]).filter(|node| node.paused <= self.now)?;
        let mut bundle = source.bundles.get(&transfer.digest)?.clone();
        let there = self.net.draw_delays(to, from, self.now, &mut self.random)[0]?;
        let mut after = there + self.net.draw_delays(from, to, self.now, &mut self.random)[0]?;
        match transfer.serving {
            Serving::Honest => {}
            Serving::Withholds => return None,
            Serving::Corrupts => {
                let bytes =
                    if self.random.permille(500) { &mut bundle.index } else { &mut bundle.body };
                let at = self.random.index(bytes.len());
                bytes[at] ^= 1;
            }
            Serving::Slow => {
                after += self.random.below(2 * transfer.until.saturating_sub(self.now))
            }
        }
        Some((after, bundle))
    }

    /// Passes a step of an honest node to the `rounds` checker, if the run uses round format 2.
    pub(crate) fn check_round(&mut self, at: usize, step: impl FnOnce() -> Step) {
        if self.plan.bundles.is_none() {
            return;
        }
        let Some(node) = self.nodes.get(at).filter(|node| node.is_honest()) else { return };
        let process = Process {
            id: (at, node.incarnation),
            key: *node.hotkey.as_bytes(),
            now: node.now(self.now).mono,
            may_pause: self.plan.faults.contains(&Fault::Pause),
            is_paced: node.pace.is_some(),
        };
        if let Err(facts) = self.checkers.rounds.step(&process, step()) {
            self.checkers.report("rounds", format!("node {at} {facts}"));
        }
    }
}
