//! Carries out the participant's effects in a real node, using the store, network, worker and view.

mod monitoring;
mod partners;
mod reports;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use ganglion_consensus::agreement::Watermark;
use ganglion_consensus::ledger::{HotkeyChanges, State};
use ganglion_p2p as p2p;
use ganglion_persist::{Removed, StoreWriter, snapshots, stored_answer};
use ganglion_storage::{Store, StoreError, take_sync_time};
use ganglion_subnet::runner::{Host, TimedHost};
use ganglion_subnet::{
    AnswerToken, AskId, Channel, Commit, GossipToken, Input, Job, Now, Rejection, Report, Stall,
    Ticket, Verdict,
};
use ganglion_types::{Epoch, Fork, Hotkey, Item, ItemId, proto};
use tokio::sync::{Semaphore, mpsc, oneshot};

use self::partners::prefer_committee;
use super::bridge::local_failure;
use super::clock::Clock;
use super::fair_queue::Lane;
use super::lag::StoreWrite;
use crate::driver::DriverMessage;
use crate::metrics::{DriverMetrics, Tally};
use crate::rounds::report;
use crate::status::condition::Monitor;
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::host";

/// Maximum number of entries in each table of pending gossip verdicts, requests and submissions. It
/// matches the number of gossip messages that the network keeps.
const TOKENS: usize = 8_192;
/// Maximum number of responses built from the store concurrently for one class of peers; further
/// requests wait. Each response is at most 8 MiB, the size of the largest epoch.
const CONCURRENT_RESPONSES: usize = 2;

/// Carries out the participant's effects using the store, network, worker and view.
#[derive(Debug)]
pub struct NodeHost {
    writer: StoreWriter,
    records: mpsc::Receiver<Item>,
    network: p2p::Handle,
    jobs: mpsc::Sender<Job>,
    view: View,
    metrics: DriverMetrics,
    clock: Clock,
    runtime: tokio::runtime::Handle,
    pending: VecDeque<Input>,
    gossip: BTreeMap<u64, p2p::MessageToken>,
    answers: BTreeMap<u64, (Hotkey, p2p::ResponseToken)>,
    /// Limits the responses that are built from the store concurrently: for members, for other
    /// peers with a uid, and for the rest.
    building: [Arc<Semaphore>; 3],
    asks: BTreeMap<p2p::RequestId, AskId>,
    tickets: BTreeMap<u64, oneshot::Sender<Result<ItemId, String>>>,
    next_token: u64,
    snapshot_every: u64,
    archive: bool,
    /// Monotonic time at which this host was created. An epoch with an earlier deadline does not
    /// count as missed.
    running_since: u64,
    /// The epoch that is past its deadline without a certificate, and that deadline in monotonic
    /// time.
    overdue: Option<(Epoch, u64)>,
    step_began: Instant,
    /// The oldest epoch whose items are stored, as last reported to the participant.
    oldest: u64,
    /// Whether items are being removed from the certificate log.
    compacting: Arc<AtomicBool>,
    /// When sync progress was last logged.
    sync_logged_at: Option<Instant>,
    /// Statistics on the items of the most recently stored epoch, for metrics.
    tally: Tally,
    monitor: Monitor,
    /// Monotonic time of the monitor's next assessment.
    next_assessment: u64,
    /// Whether an inclusion list has arrived that the monitor has not seen yet.
    has_new_list: bool,
    /// What the participant was last told of its peers.
    neighbours: Option<Arc<p2p::Neighbours>>,
}

/// The components from which a `NodeHost` is built.
#[derive(Debug)]
pub struct Parts {
    /// The open store.
    pub store: Store,
    /// All other components.
    pub rest: Rest,
}

/// The components of a host that are kept when the store is closed and reopened.
#[derive(Debug)]
pub struct Rest {
    /// Incoming peer records to persist.
    pub records: mpsc::Receiver<Item>,
    /// The handle to the network.
    pub network: p2p::Handle,
    /// Queue of the worker's jobs.
    pub jobs: mpsc::Sender<Job>,
    /// The node's status, shared with the HTTP server and other tasks.
    pub view: View,
    /// The driver's metrics.
    pub metrics: DriverMetrics,
    /// The source of monotonic and wall-clock time.
    pub clock: Clock,
    /// The runtime on which slow disk work runs, off the driver thread.
    pub runtime: tokio::runtime::Handle,
    /// Epochs between snapshots; 0 for none.
    pub snapshot_every: u64,
    /// Whether the items of every epoch are kept.
    pub archive: bool,
}

impl NodeHost {
    /// Creates a host from its components.
    #[must_use]
    pub fn new(parts: Parts) -> Self {
        let Parts { store, rest } = parts;
        let Rest { records, network, jobs, view, metrics, clock, runtime, snapshot_every, archive } =
            rest;
        let writer = StoreWriter::new(store, archive);
        let state = view.state();
        prefer_committee(&network, &state);
        let oldest = snapshots::serve::oldest(writer.reader());
        metrics.state(&state);

        Self {
            monitor: Monitor::new(view.clone()),
            next_assessment: 0,
            has_new_list: false,
            neighbours: None,
            writer,
            records,
            network,
            jobs,
            view,
            metrics,
            clock,
            runtime,
            pending: VecDeque::new(),
            gossip: BTreeMap::new(),
            answers: BTreeMap::new(),
            building: std::array::from_fn(|_| Arc::new(Semaphore::new(CONCURRENT_RESPONSES))),
            asks: BTreeMap::new(),
            tickets: BTreeMap::new(),
            next_token: 0,
            snapshot_every,
            running_since: clock.now().mono,
            overdue: None,
            step_began: Instant::now(),
            oldest,
            archive,
            compacting: Arc::default(),
            sync_logged_at: None,
            tally: Tally::default(),
        }
    }

    /// Returns the source of monotonic and wall-clock time.
    #[must_use]
    pub const fn clock(&self) -> Clock {
        self.clock
    }

    /// Returns the node's status, which is shared with the HTTP server and other tasks.
    #[must_use]
    pub const fn view(&self) -> &View {
        &self.view
    }

    pub(crate) const fn writer(&mut self) -> &mut StoreWriter {
        &mut self.writer
    }

    /// Lets other threads see that the driver waits for the store, until the result is dropped.
    fn store_write(&self) -> StoreWrite {
        self.view.lag().store_write(Instant::now())
    }

    /// Queues an input that the driver handles before the next mailbox message.
    pub fn push(&mut self, input: Input) {
        self.pending.push_back(input);
    }

    /// Closes the store, fails all pending submissions, and returns the remaining components.
    #[must_use]
    pub fn into_rest(self) -> Rest {
        for (_, reply) in self.tickets {
            // The submitter may have stopped waiting.
            let _ = reply.send(Err("the disk is temporarily not writable".into()));
        }
        Rest {
            records: self.records,
            network: self.network,
            jobs: self.jobs,
            view: self.view,
            metrics: self.metrics,
            clock: self.clock,
            runtime: self.runtime,
            snapshot_every: self.snapshot_every,
            archive: self.archive,
        }
    }

    /// Returns the next queued input, such as one that arose while effects were carried out.
    pub fn take_pending(&mut self) -> Option<Input> {
        self.pending.pop_front()
    }

    /// Converts a driver message to a participant input, replacing network tokens and reply
    /// channels with local ids. Returns `None` for a stop message or a response to an unknown
    /// request.
    pub fn translate(&mut self, message: DriverMessage) -> Option<Input> {
        self.next_token += 1;
        let number = self.next_token;
        Some(match message {
            DriverMessage::Input(input) => input,
            DriverMessage::Gossip { from, token, channel, bytes } => {
                bounded_insert(&mut self.gossip, number, token, TOKENS);
                Input::Gossip { from, token: GossipToken(number), channel, bytes }
            }
            DriverMessage::Request { from, token, request } => {
                bounded_insert(&mut self.answers, number, (from, token), TOKENS);
                Input::Request { from, token: AnswerToken(number), request }
            }
            DriverMessage::Response { id, from, response } => {
                let id = self.asks.remove(&id)?;
                Input::Response { id, from, response }
            }
            DriverMessage::Submit { bytes, reply } => {
                bounded_insert(&mut self.tickets, number, reply, TOKENS);
                Input::Submit { ticket: Ticket(number), bytes }
            }
            DriverMessage::Stop => return None,
        })
    }

    /// Runs the periodic checks: persists new peer records, and marks the open epoch as missed if
    /// it has no certificate two epoch lengths after `deadline`.
    pub fn look_around(&mut self, now: Now, deadline: u64) {
        while let Ok(record) = self.records.try_recv() {
            let _write = self.store_write();
            self.writer.keep_record(&record);
        }
        let state = self.view.state();
        let closing = state.next_epoch();
        if now.mono >= deadline && deadline >= self.running_since {
            match self.overdue {
                Some((epoch, _)) if epoch == closing => {}
                _ => self.overdue = Some((closing, deadline)),
            }
        }
        if let Some((epoch, since)) = self.overdue
            && epoch == closing
            && now.mono > since.saturating_add(state.timing().epoch_ms.saturating_mul(2))
        {
            self.note_missed(epoch);
        }
    }

    /// Prunes old items from the certificate log on a blocking thread, and informs the participant
    /// when the oldest epoch with items changes.
    fn compact(&mut self, state: &State) {
        let oldest = snapshots::serve::oldest(self.writer.reader());
        if oldest != self.oldest {
            self.oldest = oldest;
            self.pending.push_back(Input::Oldest(Epoch::new(oldest)));
        }

        let Some(compaction) = self.writer.compaction(state) else { return };
        if self.compacting.swap(true, Ordering::SeqCst) {
            return;
        }
        let compacting = Arc::clone(&self.compacting);
        self.runtime.spawn_blocking(move || {
            match compaction.run() {
                Ok(Removed { epochs: 0, .. }) => {}
                Ok(Removed { epochs, before, after }) => {
                    tracing::info!(target: LOG, epochs, before, after, "pruned items from the certificate log");
                }
                Err(error) => tracing::warn!(target: LOG, %error, "cannot prune the items of old epochs"),
            }
            compacting.store(false, Ordering::SeqCst);
        });
    }

    fn note_missed(&self, epoch: Epoch) {
        let mut new = false;
        self.view.update(|view| {
            if view.missed.last() != Some(&epoch) {
                view.missed.push(epoch);
                new = true;
            }
        });
        if new {
            self.metrics.missed();
            tracing::warn!(target: LOG, %epoch, "missed: no certificate two epoch lengths after the deadline");
        }
    }

    fn certified(&mut self, now: Now, commit: &Commit) {
        let epoch = commit.bundle.cut.epoch;
        if let Some((overdue, since)) = self.overdue
            && overdue == epoch
        {
            let length = self.view.state().timing().epoch_ms;
            if now.mono > since.saturating_add(length.saturating_mul(2)) {
                self.note_missed(epoch);
            }
            self.overdue = None;
        }
    }
}

fn bounded_insert<T>(map: &mut BTreeMap<u64, T>, number: u64, value: T, capacity: usize) {
    map.insert(number, value);
    while map.len() > capacity {
        map.pop_first();
    }
}

impl Host for NodeHost {
    type Error = StoreError;

    fn step_begins(&mut self) {
        self.step_began = Instant::now();
    }

    fn log(&mut self, record: &[u8]) -> Result<(), StoreError> {
        let _write = self.store_write();
        self.writer.log(record)
    }

    fn sync(&mut self, watermark: &Watermark) -> Result<(), StoreError> {
        let start = Instant::now();
        let _write = self.store_write();
        self.writer.sync(watermark)?;
        self.metrics.store_sync(start.elapsed());
        Ok(())
    }

    fn reset_log(&mut self, epoch: Epoch) -> Result<(), StoreError> {
        let _write = self.store_write();
        self.writer.reset_log(epoch)
    }

    fn reserve_seq(&mut self, end: u64) -> Result<(), StoreError> {
        let _write = self.store_write();
        self.writer.reserve_seq(end)
    }

    fn commit(&mut self, commit: &Commit) -> Result<(), StoreError> {
        let start = Instant::now();
        self.tally = Tally::of(commit, &self.view.state());
        let _write = self.store_write();
        self.writer.commit(commit)?;
        self.monitor.executed(&commit.state, &commit.bundle.items);
        let changes =
            HotkeyChanges::between(&self.view.state(), &commit.state, &commit.bundle.items);
        self.view.update(|view| _ = changes.apply(&mut view.scores));
        self.metrics.store_commit(start.elapsed());
        self.writer.prune(&commit.state)?;
        self.compact(&commit.state);
        let now = self.clock.now();
        self.certified(now, commit);
        Ok(())
    }

    fn commit_group(&mut self, commits: &[&Commit]) -> Result<(), StoreError> {
        let _write = self.store_write();
        self.writer.commit_group(commits)
    }

    fn save_local(&mut self, key: &'static str, value: &[u8]) -> Result<(), StoreError> {
        let _write = self.store_write();
        self.writer.save_local(key, value)
    }

    fn keep_fork(&mut self, fork: &Fork) -> Result<(), StoreError> {
        let _write = self.store_write();
        self.writer.keep_fork(fork)
    }

    fn publish(&mut self, channel: Channel, bytes: Vec<u8>) {
        self.monitor_published(channel, &bytes);
        if let Err(error) = self.network.publish(topic_of(channel), bytes) {
            tracing::warn!(target: LOG, %error, ?channel, "failed to publish a local message");
            if channel == Channel::Outputs && matches!(error, p2p::PublishError::TooLarge { .. }) {
                report::events::on_answers_too_large(&self.view);
            }
        }
    }

    fn forward(&mut self, channel: Channel, bytes: Vec<u8>) {
        // A failure is harmless, because the peer that sent this message has sent it to other nodes
        // too.
        if let Err(error) = self.network.forward(topic_of(channel), bytes) {
            tracing::debug!(target: LOG, %error, ?channel, "failed to forward a peer's message");
        }
    }

    fn verdict(&mut self, token: GossipToken, verdict: Verdict) {
        if let Some(token) = self.gossip.remove(&token.0) {
            let verdict = match verdict {
                Verdict::Accept => p2p::Verdict::Accept,
                Verdict::Ignore => p2p::Verdict::Ignore,
                Verdict::Reject => p2p::Verdict::Reject,
            };
            self.network.verdict(token, verdict);
        }
    }

    fn ask(&mut self, id: AskId, peer: Hotkey, request: proto::Request) {
        match self.network.request(peer, request) {
            Ok(request) => {
                self.asks.insert(request, id);
            }
            Err(error) => {
                tracing::debug!(target: LOG, %error, %peer, "failed to send a request");
                let response = Some(local_failure());
                self.pending.push_back(Input::Response { id, from: peer, response });
            }
        }
    }

    fn answer(&mut self, token: AnswerToken, response: proto::Response) {
        if let Some((_, token)) = self.answers.remove(&token.0) {
            self.network.respond(token, response);
        }
    }

    fn answer_from_store(&mut self, token: AnswerToken, request: proto::Request) {
        let Some((from, token)) = self.answers.remove(&token.0) else { return };
        let [members, registered, unregistered] = &self.building;
        let permits = match Lane::of(&from, &self.view.state()) {
            None => members,
            Some(Lane::Uid(_)) => registered,
            Some(Lane::Unregistered) => unregistered,
        };
        let reader = self.writer.reader().clone();
        let network = self.network.clone();
        spawn_limited(&self.runtime, permits, move || {
            let response = stored_answer(&reader, request);
            network.respond(token, proto::Response { response: Some(response) });
        });
    }

    fn penalize(&mut self, peer: Hotkey, rejection: Rejection) {
        let fault = match rejection {
            Rejection::Oversize => p2p::Fault::Oversize,
            // The frame was well formed, so the peer may just run another version. Use the lighter
            // penalty.
            _ => p2p::Fault::Invalid,
        };
        self.network.penalize(peer, fault);
    }

    fn work(&mut self, job: Job) {
        if self.jobs.try_send(job).is_err() {
            tracing::warn!(target: LOG, "the worker's queue is full: a job was dropped");
        }
    }

    fn submitted(&mut self, ticket: Ticket, result: Result<ItemId, String>) {
        if let Some(reply) = self.tickets.remove(&ticket.0) {
            // The submitter may have stopped waiting.
            let _ = reply.send(result);
        }
    }

    fn report(&mut self, now: Now, report: Report) {
        if let Report::Certified(certified) = &report {
            let tally = std::mem::take(&mut self.tally);
            let me = self.view.read(|view| view.hotkey);
            if self.writer.is_amid_group(&certified.state) {
                self.metrics.count_certified(certified, &tally, &me, now.wall);
            } else {
                prefer_committee(&self.network, &certified.state);
                self.metrics.certified(certified, &tally, &me, now.wall);
            }
            self.monitor.certified(now, certified);
            self.next_assessment = 0;
        }
        self.show(report);
    }
}

impl TimedHost for NodeHost {
    fn now(&self) -> Now {
        self.clock.now()
    }

    fn take_stalls(&mut self) -> Vec<Stall> {
        let (syncs, waited) = take_sync_time();
        self.view.lag().take(self.clock.now().mono, syncs, waited)
    }

    fn defer_writes(&mut self, may_wait: bool) {
        self.writer.defer_writes(may_wait);
    }

    fn finish_writes(&mut self) -> Result<(), StoreError> {
        let _write = self.store_write();
        self.writer.finish_writes()
    }
}

/// Runs `work` on a blocking thread after acquiring a permit from `permits`.
fn spawn_limited(
    runtime: &tokio::runtime::Handle,
    permits: &Arc<Semaphore>,
    work: impl FnOnce() + Send + 'static,
) {
    let permits = Arc::clone(permits);
    runtime.spawn(async move {
        // This fails only if the semaphore is closed, which never happens.
        let Ok(permit) = permits.acquire_owned().await else { return };
        tokio::task::spawn_blocking(move || {
            work();
            drop(permit);
        });
    });
}

fn topic_of(channel: Channel) -> p2p::Topic {
    match channel {
        Channel::Tasks => p2p::Topic::Tasks,
        Channel::Outputs => p2p::Topic::Outputs,
        Channel::Weights => p2p::Topic::Weights,
        Channel::Ops => p2p::Topic::Ops,
        Channel::Agreement => p2p::Topic::Agreement,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;
    use std::sync::atomic::AtomicUsize;

    use super::*;

    #[tokio::test]
    async fn the_number_of_responses_built_concurrently_is_bounded() {
        let permits = Arc::new(Semaphore::new(CONCURRENT_RESPONSES));
        let running = Arc::new(AtomicUsize::new(0));
        let peak = Arc::new(AtomicUsize::new(0));
        let together = Arc::new(Barrier::new(CONCURRENT_RESPONSES));
        let (done, mut ended) = mpsc::channel(8 * CONCURRENT_RESPONSES);
        for _ in 0..8 * CONCURRENT_RESPONSES {
            let running = Arc::clone(&running);
            let peak = Arc::clone(&peak);
            let together = Arc::clone(&together);
            let done = done.clone();
            spawn_limited(&tokio::runtime::Handle::current(), &permits, move || {
                peak.fetch_max(running.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
                together.wait();
                running.fetch_sub(1, Ordering::SeqCst);
                done.try_send(()).unwrap();
            });
        }
        for _ in 0..8 * CONCURRENT_RESPONSES {
            ended.recv().await.unwrap();
        }
        assert_eq!(peak.load(Ordering::SeqCst), CONCURRENT_RESPONSES);
    }
}
