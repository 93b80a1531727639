//! Sends calls to miners, and fails over to other miners until one produces output.

mod answer;
mod search;
pub(crate) mod tasks;

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, Hasher as _, RandomState};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use ganglion_openai::Request;
use ganglion_types::{Hotkey, TrackId};
use tokio::time::Instant;

pub use self::answer::Answer;
use self::answer::Exchange;
pub(crate) use self::search::MIN_INCENTIVE_PERCENT;
use self::search::Plan;
pub use self::search::Search;
use self::tasks::TaskRequest;
use crate::audit::{Outcome, Query, Sample, SampledCall, Sampler};
use crate::budget::Budget;
use crate::routing::{Criteria, Lease, Router};
use crate::track::Track;
use crate::wire::{Failure, Head};
use crate::{Node, Subnet, lock};

/// Requests that share this many leading bytes prefer the same miner, to reuse its prompt cache.
const PREFIX_BYTES: usize = 256;

/// A gateway's time limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeouts {
    /// Timeout for an entire call.
    pub call: Duration,
    /// Maximum wait while all suitable miners are busy.
    pub queue: Duration,
    /// Timeout for the first token, and between tokens.
    pub stall: Duration,
}

/// The reason why a call got no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// There is no miner to ask, or the named one is not registered.
    #[error("the subnet has no such miner")]
    NoMiner,
    /// The most informative failure among the miners that were tried.
    #[error(transparent)]
    Miner(Failure),
}

/// Calls miners on behalf of a node. Clones share their routing statistics.
///
/// ```
/// use ganglion_gateway::Dispatcher;
/// use ganglion_openai::{Request, Route};
///
/// async fn greet(dispatcher: &Dispatcher) -> Result<String, Box<dyn std::error::Error>> {
///     let body = br#"{"messages": [{"role": "user", "content": "Hello"}]}"#;
///     let request = Request::parse(Route::Chat, body)?;
///     let answer = dispatcher.ask(&request, body, None).await?;
///     Ok(answer.output.choices()[0].content.clone())
/// }
/// ```
#[derive(Clone)]
pub struct Dispatcher {
    node: Arc<dyn Node>,
    track: Option<Arc<Track>>,
    router: Arc<Router>,
    /// Each track has its own router, so that its turns and its queue ignore the others' traffic.
    routers: Arc<Mutex<BTreeMap<TrackId, Arc<Router>>>>,
    sampler: Arc<Sampler>,
    timeouts: Timeouts,
    pub(crate) budget: Budget,
    hasher: RandomState,
}

impl std::fmt::Debug for Dispatcher {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Dispatcher").field("timeouts", &self.timeouts).finish_non_exhaustive()
    }
}

fn millis(time: Duration) -> u32 {
    u32::try_from(time.as_millis()).unwrap_or(u32::MAX)
}

impl Dispatcher {
    /// Creates a dispatcher that reaches miners through `node`.
    #[must_use]
    pub fn new(node: Arc<dyn Node>, timeouts: Timeouts) -> Self {
        Self {
            node,
            track: None,
            router: Arc::default(),
            routers: Arc::default(),
            sampler: Arc::default(),
            timeouts,
            budget: Budget::default(),
            hasher: RandomState::new(),
        }
    }

    /// Returns a dispatcher that calls only the miners of `track`.
    #[must_use]
    pub fn in_track(&self, track: &Arc<Track>) -> Self {
        let router = Arc::clone(lock(&self.routers).entry(track.id).or_default());
        Self { track: Some(Arc::clone(track)), router, ..self.clone() }
    }

    /// Returns a dispatcher for each active track, the default one first.
    #[must_use]
    pub fn by_track(&self) -> Vec<Self> {
        match &self.node.tracks()[..] {
            [] => vec![self.clone()],
            tracks => tracks.iter().map(|track| self.in_track(track)).collect(),
        }
    }

    /// Returns the track to which calls are limited.
    pub(crate) fn track(&self) -> Option<&Track> {
        self.track.as_deref()
    }

    /// Returns the name of that track.
    #[must_use]
    pub fn track_name(&self) -> Option<&str> {
        self.track()?.name.as_deref()
    }

    /// Returns how long a call waits while all suitable miners are busy.
    pub(crate) const fn queue_time(&self) -> Duration {
        self.timeouts.queue
    }

    /// Returns the current state of the subnet.
    #[must_use]
    pub fn subnet(&self) -> Arc<Subnet> {
        self.track().map_or_else(|| self.node.subnet(), |track| Arc::clone(&track.subnet))
    }

    pub(crate) fn refusal(&self) -> Option<String> {
        self.node.refusal()
    }

    /// Answers a validator's query for users' calls, and samples them for the next minute.
    #[must_use]
    pub fn sample(&self, query: &Query) -> Sample {
        self.sampler.sample(query, self.subnet().me)
    }

    /// Drops sampled calls that are over a minute old. Call this every few seconds.
    pub fn expire_sample(&self) {
        self.sampler.expire();
    }

    /// Turns off sampling: validators get empty samples, and no call is assigned at random.
    pub fn disable_sampling(&self) {
        self.sampler.disable();
    }

    /// Sends `body`, which parses as `request`, to the best miner or to the `named` one. Returns at
    /// the first output for a streaming request, and otherwise with the verified answer.
    ///
    /// # Errors
    /// Fails if no miner answers. The failure is [`Failure::Overloaded`] if this gateway's other
    /// calls may have made the named miner busy or slow, or made it throttle the gateway.
    pub async fn ask(
        &self,
        request: &Request,
        body: &[u8],
        named: Option<Hotkey>,
    ) -> Result<Answer, CallError> {
        self.ask_as(0, (request, body), named).await
    }

    /// Like [`Self::ask`], but attributes a sampled call to `user`, the id of the client's API key.
    pub(crate) async fn ask_as(
        &self,
        user: u16,
        (request, body): (&Request, &[u8]),
        named: Option<Hotkey>,
    ) -> Result<Answer, CallError> {
        let subnet = self.subnet();
        let deadline = Instant::now() + self.timeouts.call;
        // A probe queues only briefly, so that a permanently busy miner is detected within the
        // epoch.
        let queue_time = self.timeouts.queue.min(named.map_or(Duration::MAX, |_| subnet.epoch / 8));
        let criteria = Criteria {
            min_percent: MIN_INCENTIVE_PERCENT,
            prefix: self.prefix(request),
            is_probe: named.is_some(),
            time_left: None,
        };
        let plan = Plan { criteria, exhaustive: false, queue_time };
        let mut search = Search::new(&self.router, &subnet, plan, |miner| {
            named.is_none_or(|key| key == miner.hotkey)
        });
        search.features = request.optional_features();

        let has_cache = || criteria.prefix.is_some_and(|prefix| self.router.has_prefix(prefix));
        let is_drawn = named.is_none() && self.sampler.draws(user, body.len(), has_cache);
        let mut drawn =
            if is_drawn { self.assign(&mut search, &subnet, (request, body), user) } else { None };

        // `failed` is a sampled attempt that failed, to be recorded if another miner succeeds.
        // `is_at_fault` is set if the named miner failed for a reason other than this gateway's
        // load.
        let mut failed: Option<(Box<SampledCall>, Outcome)> = None;
        let mut is_at_fault = false;
        let error = loop {
            let (mut lease, sampled) = match drawn.take() {
                Some((lease, sampled)) => (lease, Some(sampled)),
                None => match search.next().await {
                    Ok(lease) => (lease, None),
                    Err(error) => break error,
                },
            };
            let failure = match self.attempt(&subnet, &lease, (request, body), deadline).await {
                Ok(mut answer) => {
                    search.succeeded();
                    search.served_by(&lease.miner);
                    if let Some((sampled, outcome)) =
                        failed.filter(|failed| failed.0.miner != lease.miner)
                    {
                        sampled.record(outcome, None);
                    }
                    lease.sampled = sampled;
                    match answer.signed {
                        Some(_) => lease.completed(&answer.output),
                        None => answer.lease = Some(lease),
                    }
                    return Ok(answer);
                }
                Err(failure) => failure,
            };

            is_at_fault |= named.is_some() && !lease.is_excused(failure);
            let is_low_incentive = sampled.as_ref().is_some_and(|sampled| sampled.is_low_incentive);
            if let Some(sampled) = sampled {
                failed = sampled.outcome_of(&lease, failure).map(|outcome| (sampled, outcome));
            }

            let may_retry = failure == Failure::Busy && lease.miner.incentive > 0;
            if is_low_incentive && !may_retry {
                // Normal routing would skip this miner, so its failure must not count towards
                // giving up.
                lease.failed(failure);
            } else {
                search.failed(lease, failure);
            }
            if failure == Failure::Overloaded || Instant::now() >= deadline {
                break CallError::Miner(failure);
            }
        };

        match error {
            CallError::Miner(_) if named.is_some() && !is_at_fault => {
                Err(CallError::Miner(Failure::Overloaded))
            }
            error => Err(error),
        }
    }

    /// Assigns the first attempt of a sampled call to a random miner.
    fn assign(
        &self,
        search: &mut Search,
        subnet: &Subnet,
        (request, body): (&Request, &[u8]),
        user: u16,
    ) -> Option<(Lease, Box<SampledCall>)> {
        let mut hasher = self.hasher.build_hasher();
        request.texts().for_each(|(text, _)| hasher.write(text.as_bytes()));
        let mut sampled =
            self.sampler.assign(subnet, (request, body.len(), hasher.finish()), user)?;
        sampled.track_version = self.track().and_then(|track| track.version.clone());
        if !self.node.miners_admit(request) {
            return None;
        }
        Some((search.assign(sampled.miner, !sampled.is_low_incentive)?, Box::new(sampled)))
    }

    async fn attempt(
        &self,
        subnet: &Subnet,
        lease: &Lease,
        (request, body): (&Request, &[u8]),
        deadline: Instant,
    ) -> Result<Answer, Failure> {
        let nonce = fastrand::u64(..);
        let deadline_ms = millis(deadline.saturating_duration_since(Instant::now()));
        let head = Head {
            route: Some(request.route),
            nonce,
            deadline_ms,
            track: self.track_name().map(Into::into),
            is_copy: false,
        };
        let limits = (subnet.output_limit, self.timeouts.stall);
        let exchange = Exchange::open(self, lease.miner.hotkey, (head, body), limits).await?;
        let mut answer = Answer::new(exchange, subnet, (request, nonce), self.budget.hold());
        while answer.signed.is_none() && answer.unread.is_empty() {
            let deltas = answer.read(lease).await?;
            if request.stream {
                answer.unread = deltas;
            }
        }
        Ok(answer)
    }

    /// Hashes up to [`PREFIX_BYTES`] of the system prompt and the first turn. Returns `None` for
    /// embeddings.
    fn prefix(&self, request: &Request) -> Option<u64> {
        let mut hasher = self.hasher.build_hasher();
        let mut left = PREFIX_BYTES;
        for (text, is_instruction) in request.texts() {
            let start = &text.as_bytes()[..text.len().min(left)];
            hasher.write(start);
            left -= start.len();
            if left == 0 || !is_instruction {
                break;
            }
        }
        (request.route.task() == ganglion_openai::CHAT).then(|| hasher.finish())
    }

    /// Starts a search for `miners` miners other than this node, for a task with the timeout
    /// `limit`. If several are wanted, they are picked in strict order of incentive. If one is, a
    /// miner with under a tenth of the best incentive is never picked.
    #[must_use]
    pub fn search_for_task(&self, miners: u16, limit: Duration) -> Search {
        let subnet = self.subnet();
        let criteria = Criteria {
            min_percent: if miners > 1 { 100 } else { MIN_INCENTIVE_PERCENT },
            prefix: None,
            is_probe: false,
            time_left: None,
        };
        let plan = Plan { criteria, exhaustive: true, queue_time: self.timeouts.queue.min(limit) };
        let mut search =
            Search::new(&self.router, &subnet, plan, |miner| miner.hotkey != subnet.me);
        if miners <= 1 {
            search.apply_floor(&subnet);
            search.avoids_silent = true;
            let deadline = Instant::now() + limit;
            search.last_third = Some(deadline - limit / 3..deadline);
        }
        search
    }

    /// Sends a task's input to one miner. Returns its output and the unverified receipt.
    ///
    /// # Errors
    /// Returns the reason why the miner did not answer.
    pub async fn ask_task(
        &self,
        request: &TaskRequest,
        (input, nonce): (&[u8], u64),
    ) -> Result<(Bytes, Vec<u8>), Failure> {
        let miner = request.miner.hotkey;
        let limit = request.deadline.saturating_duration_since(Instant::now());
        let head = Head {
            route: None,
            nonce,
            deadline_ms: millis(limit),
            track: self.track_name().map(Into::into),
            is_copy: request.is_copy,
        };
        let output_limit = self.subnet().output_limit;
        let mut exchange =
            Exchange::open(self, miner, (head, input), (output_limit, limit * 2)).await?;
        exchange.heard_at = Some(Arc::clone(&request.heard_at));
        let (output, end) = exchange.task_output().await?;
        if output.len() > output_limit {
            return Err(Failure::TooLarge);
        }
        Ok((output, hex::decode(end.receipt).map_err(|_| Failure::Receipt)?))
    }
}
