//! Samples calls, assigns them to random miners, and stores their outcomes for validators.
//!
//! * One call in 8 is drawn, or every call while the validator has too few to judge or follows up a
//!   fault. If some miner has already had the call's prefix, the chance is an eighth of that. About
//!   8 calls per API key and second are drawn at most, and 32 in all.
//! * The miner is one with 80 % of the best incentive. In up to one draw of 8, it is one with 25 %,
//!   or one that the validator has penalised for users' calls.
//! * If a miner keeps a user waiting and then fails, it gets no random call for four times the
//!   length of that wait.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_openai::{Output, Request};
use ganglion_types::Hotkey;
use serde_json::value::RawValue;
use tokio::time::Instant;

use super::kind::{Duty, classify};
use super::{Call, Content, Kind, Outcome, Query, Sample};
use crate::admission::EVICTION_GRACE;
use crate::budget::FREE_BYTES;
use crate::dispatch::MIN_INCENTIVE_PERCENT;
use crate::routing::Lease;
use crate::wire::Failure;
use crate::{Miner, Subnet, lock};

/// How long sampled calls are kept, and how long sampling continues after a validator's query.
const KEEP_TIME: Duration = Duration::from_secs(60);
/// Limits on the number of stored calls, and on the total size of their contents.
const CALLS_MAX: usize = 1_024;
const CONTENTS_BYTES: usize = 8 << 20;
/// Maximum size of a sampled request, and of a stored answer.
const CONTENT_BYTES: usize = 256 << 10;
/// Maximum number of calls per reply that include their content.
const CONTENTS_PER_REPLY: usize = 4;
/// Soft limit on sampled calls per user and period of about a second. Beyond it the probability
/// falls quadratically, which at most doubles the expected total.
const DRAWS_PER_USER: u32 = 4;
/// Hard limit on sampled calls per period, for all users together.
const DRAWS_MAX: u32 = 32;
/// One call in this many is sampled. The odds apply a second time to a call that would lose its
/// miner's prompt cache. They also limit how often a sampled call goes to a low-incentive miner.
const SAMPLING_ODDS: u32 = 8;
/// Minimum incentive, in percent of the best, for a miner that routing skips to get sampled calls.
const SAMPLED_MIN_INCENTIVE_PERCENT: u64 = 25;
/// Number of recent `(request, miner)` pairs remembered, so that a repeated request counts only
/// once.
const SEEN_MAX: usize = 1_024;
/// A stream that fails within this time, after little output, cannot have failed because of a slow
/// client.
const FRESH_TIME: Duration = Duration::from_secs(20);

#[derive(Debug)]
struct StoredCall {
    number: u64,
    at: Instant,
    uid: u16,
    call: Call,
}

fn bytes(content: &Content) -> usize {
    content.input.get().len() + content.output.get().len()
}

/// Puts JSON on one line for the worker protocol. It is not re-serialised, because the order of a
/// schema's keys affects the prompt.
fn one_line(json: Vec<u8>) -> Option<Box<RawValue>> {
    RawValue::from_string(String::from_utf8(json).ok()?.replace(['\n', '\r'], " ")).ok()
}

#[derive(Debug, Default)]
struct State {
    asked_at: Option<Instant>,
    urgent_until: Option<Instant>,
    /// For each penalised uid, when a validator last asked that it get calls again.
    retry: BTreeMap<u16, Instant>,
    /// The end of the current rate-limit period, when `users` and `draws` are reset.
    period_ends: Option<Instant>,
    users: BTreeMap<u16, u32>,
    draws: u32,
    seen: VecDeque<(u64, u16)>,
    last: u64,
    kept: VecDeque<StoredCall>,
}

/// Selects and stores a gateway's sampled calls.
#[derive(Debug, Default)]
pub(crate) struct Sampler {
    is_disabled: AtomicBool,
    /// Whether a validator is polling. If not, sampling costs each call only one atomic load.
    is_active: AtomicBool,
    state: Mutex<State>,
}

impl Sampler {
    pub(crate) fn disable(&self) {
        self.is_disabled.store(true, Relaxed);
    }

    /// Decides whether to sample a call of `user`. `has_cache` returns whether a miner has seen the
    /// prompt's prefix.
    pub(crate) fn draws(&self, user: u16, size: usize, has_cache: impl FnOnce() -> bool) -> bool {
        if !self.is_active.load(Relaxed) || size > CONTENT_BYTES {
            return false;
        }
        let now = Instant::now();
        let mut state = lock(&self.state);
        if state.period_ends.is_none_or(|end| now >= end) {
            // The period has a random length, so that miners cannot predict when the next one
            // begins.
            state.period_ends = Some(now + Duration::from_millis(fastrand::u64(500..1_500)));
            state.users.clear();
            state.draws = 0;
        }
        let is_urgent = state.urgent_until.is_some_and(|until| now < until);
        if state.draws >= DRAWS_MAX || !(is_urgent || fastrand::u32(..SAMPLING_ODDS) == 0) {
            return false;
        }
        let calls = state.users.entry(user).or_default();
        *calls = calls.saturating_add(1);
        let is_drawn = fastrand::f64() < (f64::from(DRAWS_PER_USER) / f64::from(*calls)).powi(2)
            && (fastrand::u32(..SAMPLING_ODDS) == 0 || !has_cache());
        state.draws += u32::from(is_drawn);
        is_drawn
    }

    /// Assigns a sampled call to a random miner, independently of anything that a user controls.
    /// `digest` is the request's hash. Returns `None` for an unsuitable or repeated request.
    pub(crate) fn assign(
        self: &Arc<Self>,
        subnet: &Subnet,
        (request, size, digest): (&Request, usize, u64),
        user: u16,
    ) -> Option<SampledCall> {
        let (kind, duty) = classify(request, subnet.context_length)?;
        let input = one_line(request.to_input())?;
        let best = subnet.miners.iter().map(|miner| miner.incentive).max()?;
        let reaches = |miner: &Miner, percent| miner.incentive * 100 >= best * percent;
        let mut state = lock(&self.state);
        let (top, mut low): (Vec<Miner>, Vec<Miner>) =
            subnet.miners.iter().partition(|miner| reaches(miner, MIN_INCENTIVE_PERCENT));
        low.retain(|miner| {
            reaches(miner, SAMPLED_MIN_INCENTIVE_PERCENT) || state.retry.contains_key(&miner.uid)
        });
        // A low-incentive miner is never likelier to be picked than a miner near the best.
        let is_low_incentive = fastrand::u32(..SAMPLING_ODDS) == 0
            && fastrand::usize(..top.len()) < low.len() * (SAMPLING_ODDS as usize - 1);
        let miner = fastrand::choice(if is_low_incentive { low } else { top })?;
        if state.seen.contains(&(digest, miner.uid)) {
            return None;
        }
        state.seen.truncate(SEEN_MAX - 1);
        state.seen.push_front((digest, miner.uid));
        let sampler = Arc::clone(self);
        let is_small = size <= FREE_BYTES;
        Some(SampledCall {
            sampler,
            miner,
            is_low_incentive,
            user,
            kind,
            duty,
            is_small,
            input: Input(input),
            track_version: None,
        })
    }

    fn store(&self, uid: u16, call: Call) {
        let mut state = lock(&self.state);
        state.last += 1;
        let kept = StoredCall { number: state.last, at: Instant::now(), uid, call };
        state.kept.push_back(kept);
        if state.kept.len() > CALLS_MAX {
            state.kept.pop_front();
        }
        let mut total = 0;
        for kept in state.kept.iter_mut().rev() {
            total += kept.call.content.as_ref().map_or(0, bytes);
            if total > CONTENTS_BYTES {
                kept.call.content = None;
            }
        }
    }

    /// Answers a validator's query, and keeps sampling for [`KEEP_TIME`]. Several validators can
    /// share a gateway.
    pub(crate) fn sample(&self, query: &Query, gateway: Hotkey) -> Sample {
        let now = Instant::now();
        let mut state = lock(&self.state);
        self.is_active.store(!self.is_disabled.load(Relaxed), Relaxed);
        state.asked_at = Some(now);
        state.retry.extend(query.retry.iter().map(|uid| (*uid, now)));
        if query.urgent {
            state.urgent_until = Some(now + KEEP_TIME / 10);
        }

        let mut calls = Vec::new();
        let mut sent = Vec::new();
        for kept in state.kept.iter().filter(|kept| query.after.is_some_and(|at| kept.number > at))
        {
            let Call { miner, user, kind, outcome, content, track_version } = &kept.call;
            let is_wanted = sent.len() < CONTENTS_PER_REPLY
                && !sent.contains(&kept.uid)
                && query.verify.contains(&kept.uid);
            let content = if is_wanted { content.clone() } else { None };
            if content.is_some() {
                sent.push(kept.uid);
            }

            calls.push(Call {
                miner: miner.clone(),
                user: *user,
                kind: *kind,
                outcome: *outcome,
                content,
                track_version: track_version.clone(),
            });
        }
        Sample { gateway: gateway.to_string(), last: state.last, calls }
    }

    /// Drops expired calls, and stops sampling if no validator has polled recently.
    pub(crate) fn expire(&self) {
        let mut state = lock(&self.state);
        state.kept.retain(|kept| kept.at.elapsed() < KEEP_TIME);
        state.retry.retain(|_, at| at.elapsed() < KEEP_TIME);
        if state.asked_at.take_if(|at| at.elapsed() >= KEEP_TIME).is_some() {
            self.is_active.store(false, Relaxed);
        }
    }
}

/// A user's request, which `Debug` must not show.
struct Input(Box<RawValue>);

impl std::fmt::Debug for Input {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Input")
    }
}

/// A sampled call in flight at its random miner. Dropping it records nothing.
#[derive(Debug)]
pub(crate) struct SampledCall {
    sampler: Arc<Sampler>,
    pub(crate) miner: Miner,
    /// Whether the miner's incentive is too low for normal routing.
    pub(crate) is_low_incentive: bool,
    user: u16,
    kind: Kind,
    duty: Duty,
    /// Whether the request is small enough to be exempt from the miner's memory budget.
    is_small: bool,
    input: Input,
    pub(crate) track_version: Option<String>,
}

impl SampledCall {
    pub(crate) fn record(self, outcome: Outcome, output: Option<&Output>) {
        let output = output
            .filter(|output| output.bytes() <= CONTENT_BYTES)
            .and_then(|output| one_line(output.to_result()));
        let content = output.map(|output| Content { input: self.input.0, output });
        let miner = self.miner.hotkey.to_string();
        let Self { user, kind, track_version, .. } = self;
        let call = Call { miner, user, kind, outcome, content, track_version };
        self.sampler.store(self.miner.uid, call);
    }

    /// Returns the outcome to record for a failure before any output reached the client, provided
    /// that another miner then serves the call. Returns `None` if the miner is not at fault.
    pub(crate) fn outcome_of(&self, lease: &Lease, failure: Failure) -> Option<Outcome> {
        let is_prompt = lease.age() < EVICTION_GRACE && !lease.has_output();
        let is_easy = self.kind == Kind::Short && self.duty == Duty::Accept;
        if self.duty == Duty::None || lease.is_excused(failure) {
            return None;
        }
        match failure {
            Failure::Overloaded => None,
            Failure::Invalid | Failure::ContextLength | Failure::Declined | Failure::NoCopies => {
                (self.duty == Duty::Accept).then_some(Outcome::Refused)
            }
            // A late `Busy` may be a legitimate eviction.
            Failure::Busy => (is_prompt && self.is_small).then_some(Outcome::Busy),
            Failure::Stalled => is_easy.then_some(Outcome::Busy),
            // A late `Timeout` or `TooLarge` may mean that the user asked for too long an answer.
            Failure::Timeout => (is_prompt && is_easy).then_some(Outcome::Busy),
            Failure::TooLarge => (is_prompt && is_easy).then_some(Outcome::Failed),
            Failure::Failed | Failure::Protocol | Failure::Receipt => Some(Outcome::Failed),
            _ => Some(Outcome::Unavailable),
        }
    }

    /// Records a stream that failed after `bytes` of output, unless load or a slow client may be
    /// the cause.
    pub(crate) fn failed_mid_stream(self, lease: &Lease, failure: Failure, bytes: usize) {
        let is_fault = matches!(
            failure,
            Failure::Failed | Failure::Protocol | Failure::Receipt | Failure::Invalid
        );
        let is_fresh = lease.age() < FRESH_TIME && bytes < FREE_BYTES / 16;
        if is_fault && is_fresh && self.duty == Duty::Accept {
            self.record(Outcome::BrokeOff, None);
        }
    }
}
