//! Fetches one submission from its miner or from validators, whichever is faster.
//!
//! A *run* asks one peer for a few consecutive parts. Most runs go to the fastest peer so far; the
//! others try the miner and the validators in turn. Each submission has its own task, so a peer
//! that withholds parts, stalls or sends wrong bytes delays only the runs that use it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_consensus::ledger::{PARALLEL_FETCHES, Submission, fetch_epochs};
use ganglion_p2p::RequestError;
use ganglion_types::proto::submission_request::Wanted;
use ganglion_types::proto::submission_response::Content;
use ganglion_types::submission::SubmissionIndex;
use ganglion_types::{Extensions, Hotkey};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};

use super::entry::{AppendError, Entry};
use super::{MachineProblem, Submissions, TransferLimits, blocking, lock};
use crate::leaderboard::entries;

/// Maximum number of parts in one run. A run also stops requesting parts after `RUN_TIME`.
const RUN_PARTS: usize = 16;
const RUN_TIME: Duration = Duration::from_secs(2);
/// One in this many runs tries a peer other than the fastest.
const EXPLORE_EVERY: u32 = 4;
/// Number of parts in flight to a peer that has proved fast. Peers accept no more than this.
const WINDOW: usize = 4;
const REQUEST_TIME: Duration = Duration::from_secs(10);
/// Maximum number of concurrent runs for submissions that have used up their time for fetching.
const OVERDUE_RUNS_MAX: usize = 2;
/// The least time for fetching, because one peer that does not answer costs `REQUEST_TIME`.
const ALLOWANCE_MIN: Duration = Duration::from_secs(30);
/// Pause after a run without progress. It doubles up to the maximum.
const PAUSE_MIN: Duration = Duration::from_millis(25);
const URGENT_PAUSE_MAX: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(5);
/// Time after a disk failure during which missing bytes are attributed to the disk rather than the
/// miner.
const DISK_FAULT_WINDOW: Duration = Duration::from_secs(60);

/// The concurrency limits shared by all non-urgent fetches, which take turns run by run.
///
/// The ledger gives each entry of a heat some time in one of [`PARALLEL_FETCHES`] slots. One that
/// has used it up continues in other slots, so that a slow miner takes no time from the others.
#[derive(Debug)]
pub(super) struct FetchPermits {
    due: Semaphore,
    overdue: Semaphore,
    /// The time that each entry's runs have taken. It is kept here, because a miner can restart its
    /// fetch by rotating its hotkey.
    spent: Mutex<BTreeMap<String, Duration>>,
}

impl FetchPermits {
    pub(super) const fn new() -> Self {
        Self {
            due: Semaphore::const_new(PARALLEL_FETCHES as usize),
            overdue: Semaphore::const_new(OVERDUE_RUNS_MAX),
            spent: Mutex::new(BTreeMap::new()),
        }
    }

    /// Forgets the entries whose keys `keep` rejects.
    pub(super) fn retain(&self, keep: impl Fn(&str) -> bool) {
        lock(&self.spent).retain(|key, _| keep(key));
    }

    /// Performs `run` in a slot. The entry `key` has the usual ones for `allowance` in all.
    async fn in_turn<T>(&self, key: &str, allowance: Duration, run: impl Future<Output = T>) -> T {
        let left =
            allowance.saturating_sub(lock(&self.spent).get(key).copied().unwrap_or_default());
        if left.is_zero() {
            let _permit = self.overdue.acquire().await;
            return run.await;
        }

        let permit = self.due.acquire().await;
        let began = Instant::now();
        let mut run = std::pin::pin!(run);
        let in_time = timeout(left, &mut run).await;
        drop(permit);
        *lock(&self.spent).entry(key.into()).or_default() += began.elapsed();
        match in_time {
            Ok(ended) => ended,
            Err(_) => run.await,
        }
    }
}

/// Why a run ended early.
#[derive(Debug, thiserror::Error)]
enum RunError {
    #[error("it does not have the bytes that the ledger records")]
    NotHeld,
    #[error("it sent bytes that do not match the ledger's record")]
    Mismatch,
    #[error(transparent)]
    Request(#[from] RequestError),
    #[error("{0}")]
    Disk(String),
}

impl From<AppendError> for RunError {
    fn from(error: AppendError) -> Self {
        match error {
            AppendError::Mismatch(_) => Self::Mismatch,
            error => Self::Disk(error.to_string()),
        }
    }
}

/// Chooses the peer of each run.
#[derive(Debug)]
struct Sources {
    miner: Hotkey,
    /// The fastest peer so far that can supply missing parts, and its time per part.
    best: Option<(Hotkey, Duration)>,
    runs: u32,
    tries: usize,
    /// Random starting position in the list of validators, so that nodes do not all ask the same
    /// one first.
    offset: usize,
    /// Until then, the miner is left to the other validators.
    miner_rests_until: Instant,
}

/// The peer for one run, the number of parts in flight, and the timeout per request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Choice {
    peer: Hotkey,
    window: usize,
    limit: Duration,
}

impl Sources {
    fn new(miner: Hotkey, offset: usize) -> Self {
        Self { miner, best: None, runs: 0, tries: 0, offset, miner_rests_until: Instant::now() }
    }

    /// Leaves the miner alone for a random time after a timeout. All validators begin together, and
    /// on a slow uplink their requests would otherwise time out together for ever.
    fn rest_miner(&mut self, other_validators: usize, random: &mut fastrand::Rng) {
        let rest = REQUEST_TIME.mul_f64(other_validators as f64 * random.f64());
        self.miner_rests_until = Instant::now() + rest;
    }

    fn choose(&mut self, validators: &[Hotkey]) -> Choice {
        self.runs += 1;
        let best = self.best.map(|(peer, _)| peer);
        let mut other = None;
        if best.is_none() || self.runs.is_multiple_of(EXPLORE_EVERY) {
            other = (0..2).map(|_| self.next_try(validators)).find(|peer| Some(*peer) != best);
        }

        match (self.best, other) {
            (Some((peer, cost)), None) => {
                let window = if cost < RUN_TIME / 2 { WINDOW } else { 1 };
                Choice { peer, window, limit: REQUEST_TIME }
            }
            // Use a short timeout, since a peer much slower than the fastest is not worth waiting
            // for.
            (Some((_, cost)), Some(peer)) => {
                Choice { peer, window: 2, limit: (cost * 4).clamp(RUN_TIME / 2, REQUEST_TIME) }
            }
            (None, peer) => {
                Choice { peer: peer.unwrap_or(self.miner), window: 1, limit: REQUEST_TIME }
            }
        }
    }

    /// Returns the next peer to try, alternating between the miner and successive validators.
    fn next_try(&mut self, validators: &[Hotkey]) -> Hotkey {
        self.tries += 1;
        let is_miners_turn = self.tries % 2 == 1 && Instant::now() >= self.miner_rests_until;
        if is_miners_turn || validators.is_empty() {
            return self.miner;
        }
        validators[(self.offset + self.tries / 2) % validators.len()]
    }

    /// Updates the fastest peer after a run. `cost` is the run's time per part, or `None` if it
    /// failed.
    fn note(&mut self, peer: Hotkey, cost: Option<Duration>) {
        self.best = match (self.best, cost) {
            (Some((best, _)), cost) if best == peer => cost.map(|cost| (peer, cost)),
            (Some((_, least)), Some(cost)) if cost < least => Some((peer, cost)),
            (None, Some(cost)) => Some((peer, cost)),
            (best, _) => best,
        };
    }
}

impl Submissions {
    /// Fetches the archive of `row`, retrying until it is completely stored. An urgent fetch
    /// bypasses the concurrency limits.
    pub(super) async fn fetch(&self, row: &Submission, miner: Hotkey, is_urgent: bool) {
        let mut random = fastrand::Rng::with_seed(fastrand::u64(..));
        let mut sources = Sources::new(miner, random.usize(..1 << 16));
        let pause_max = if is_urgent { URGENT_PAUSE_MAX } else { PAUSE_MAX };
        let mut pause = PAUSE_MIN;
        let allowance = self.fetch_allowance(row);
        let mut disk_failed = self.machine_problem(row).map(|_| Instant::now());

        while self.0.store.held(row) < row.size {
            let validators = self.other_validators();
            let choice = sources.choose(&validators);
            let before = self.0.store.held(row);
            let ended = if is_urgent {
                self.run(row, choice).await
            } else {
                self.0
                    .fetch_permits
                    .in_turn(&entries::key(row), allowance, self.run(row, choice))
                    .await
            };
            sources.note(choice.peer, ended.as_ref().ok().copied());
            let is_timeout = matches!(ended, Err(RunError::Request(RequestError::TimedOut)));
            if is_timeout && choice.peer == miner {
                sources.rest_miner(validators.len(), &mut random);
            }

            if self.0.store.held(row) > before {
                pause = PAUSE_MIN;
                disk_failed = None;
                self.set_machine_problem(row, None);
                self.0.reports.set_transfer_problem(row, None);
                continue;
            }
            let Err(miss) = ended else { continue };
            if sources.best.is_some() {
                continue;
            }

            match miss {
                RunError::Disk(problem) => {
                    disk_failed = Some(Instant::now());
                    self.set_machine_problem(row, Some(&MachineProblem::Disk(problem)));
                }
                // This node reached its own request limit, which is not the miner's fault.
                RunError::Request(RequestError::Busy) => {}
                // The miner's node may not have received the certificate yet.
                RunError::NotHeld if pause < URGENT_PAUSE_MAX => {}
                _ if disk_failed.is_some_and(|at| at.elapsed() < DISK_FAULT_WINDOW) => {}
                _ if choice.peer == miner => {
                    let problem = format!("cannot fetch it from the miner's node: {miss}");
                    self.set_machine_problem(row, None);
                    self.0.reports.set_transfer_problem(row, Some(&problem));
                }
                _ => {}
            }
            sleep(pause).await;
            pause = (pause * 2).min(pause_max);
        }
    }

    fn other_validators(&self) -> Vec<Hotkey> {
        let committee = self.0.view.state().committee().into_iter().map(|member| member.hotkey);
        committee.filter(|hotkey| *hotkey != self.0.me).collect()
    }

    /// The time that the ledger gives validators for fetching `row`.
    fn fetch_allowance(&self, row: &Submission) -> Duration {
        let state = self.0.view.state();
        let Extensions { rules, competition, .. } = state.hyperparameters().extensions;
        let epochs = competition.map_or(0, |table| fetch_epochs(rules, &table, row.size));
        Duration::from_millis(epochs * state.timing().epoch_ms).max(ALLOWANCE_MIN)
    }

    /// Performs one run, and returns its average time per part.
    async fn run(&self, row: &Submission, choice: Choice) -> Result<Duration, RunError> {
        let entry = match self.0.store.of(row) {
            Some(entry) => entry,
            None => self.fetch_index(row, choice).await?,
        };

        let began = Instant::now();
        let mut count = 0;
        let stored = |size| {
            metrics::counter!("ganglion_submission_bytes_total", "direction" => "received")
                .increment(size);
            count += 1;
        };

        let limits = TransferLimits { window: choice.window, parts_max: RUN_PARTS, time: RUN_TIME };
        limits.fetch(&entry, |number| self.ask_for_part(row, choice, number), stored).await?;
        Ok(began.elapsed() / u32::max(count, 1))
    }

    async fn ask_for_part(
        &self,
        row: &Submission,
        choice: Choice,
        number: u32,
    ) -> Result<Vec<u8>, RunError> {
        match self.ask_for(row, choice, Wanted::Part(number)).await? {
            Content::Part(bytes) => Ok(bytes),
            _ => Err(RunError::Mismatch),
        }
    }

    async fn fetch_index(&self, row: &Submission, choice: Choice) -> Result<Arc<Entry>, RunError> {
        let Content::Index(bytes) = self.ask_for(row, choice, Wanted::Index(true)).await? else {
            return Err(RunError::Mismatch);
        };
        let this = self.clone();
        let row = row.clone();
        blocking(move || {
            let index = SubmissionIndex::from_bytes(&bytes).ok();
            let index = index.filter(|index| index.matches(&row.author, &row.commitment, row.size));
            let stored = this.0.store.insert(row.commitment, index.ok_or(RunError::Mismatch)?);
            stored.map_err(|error| RunError::Disk(AppendError::from(error).to_string()))
        })
        .await
    }

    async fn ask_for(
        &self,
        row: &Submission,
        choice: Choice,
        wanted: Wanted,
    ) -> Result<Content, RunError> {
        self.ask(choice.peer, row, wanted, choice.limit).await?.content.ok_or(RunError::NotHeld)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use futures::future::join_all;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn entries_that_stall_take_only_their_own_time_for_fetching() {
        let permits = FetchPermits::new();
        // Fetches with `allowance` seconds of time, in `runs` runs of `seconds` each.
        let fetch = async |entry: u32, allowance, runs, seconds| {
            for _ in 0..runs {
                let run = async { sleep(Duration::from_secs(seconds)).await };
                permits.in_turn(&entry.to_string(), Duration::from_secs(allowance), run).await;
            }
        };

        let began = Instant::now();
        tokio::select! {
            _ = join_all((1..=248).map(|entry| fetch(entry, 44, u32::MAX, 14))) => unreachable!(),
            () = fetch(0, 220, 110, 2) => {}
        }
        assert!(began.elapsed().as_secs() <= 220 + 248 * 44 / PARALLEL_FETCHES);
    }

    #[tokio::test(start_paused = true)]
    async fn ten_validators_get_parts_over_an_uplink_that_carries_two_requests_in_time() {
        let [miner, other] = [1, 2].map(|number| Hotkey::new([number; 32]));
        let (in_flight, arrived) = (Cell::new(0), Cell::new(0));
        let validator = async |seed| {
            let (mut sources, mut random) =
                (Sources::new(miner, 0), fastrand::Rng::with_seed(seed));
            loop {
                let choice = sources.choose(&[other; 9]);
                if choice.peer != miner {
                    sleep(URGENT_PAUSE_MAX).await;
                    continue;
                }
                // The requests share 4 s for each part equally.
                in_flight.update(|count| count + choice.window);
                let (began, mut sent) = (Instant::now(), 0.0);
                while sent < 1.0 && began.elapsed() < choice.limit {
                    sleep(Duration::from_millis(100)).await;
                    sent += 0.025 / in_flight.get() as f64;
                }
                in_flight.update(|count| count - choice.window);
                if sent >= 1.0 {
                    arrived.update(|count| count + 1);
                } else {
                    sources.rest_miner(9, &mut random);
                }
                sources.note(miner, (sent >= 1.0).then(|| began.elapsed()));
            }
        };

        let _ = timeout(Duration::from_secs(400), join_all((0..10).map(validator))).await;
        assert!(arrived.get() >= 25, "{} of 100 possible parts", arrived.get());
    }

    #[test]
    fn most_runs_go_to_the_fastest_peer_and_the_others_are_tried_briefly() {
        let [miner, fast, silent] = [1, 2, 3].map(|number| Hotkey::new([number; 32]));
        let cost = |peer| match peer {
            peer if peer == miner => Some(Duration::from_millis(900)),
            peer if peer == fast => Some(Duration::from_millis(10)),
            _ => None,
        };
        let mut sources = Sources::new(miner, 0);
        let choices: Vec<Choice> = (0..60)
            .map(|_| {
                let choice = sources.choose(&[fast, silent]);
                sources.note(choice.peer, cost(choice.peer));
                choice
            })
            .collect();
        assert_eq!(choices[0].peer, miner);
        let others: Vec<_> = choices[20..].iter().filter(|choice| choice.peer != fast).collect();
        assert_eq!(others.len(), 10);
        assert!(others.iter().all(|choice| choice.limit == RUN_TIME / 2));
        sources.note(fast, None);
        assert_eq!(sources.best, None);
    }
}
