//! A validator's probes: test calls that look like users' calls. They are sent to each miner at
//! random times, through the validator's own gateway and through its audit gateways.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_base::lock;
use ganglion_gateway::admission::GUARANTEED_STAKE;
use ganglion_gateway::metrics::probe_ended;
use ganglion_gateway::wire::{Failure, parse_failure};
use ganglion_gateway::{CallError, Dispatcher, MINER_HEADER, Track, blames_miner};
use ganglion_openai::{Output, Request, Route, Server, ServerError, ServerErrorKind};
use ganglion_types::Hotkey;
use ganglion_worker::protocol::{PROBES, ScoreProbe};
use ganglion_worker::{WorkerError, WorkerHandle, printable};
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use tokio::sync::Semaphore;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{sleep, timeout};

use super::outbound::Outbound;
use super::service::ProbeFailure;
use crate::rounds::workers::Workers;

const LOG: &str = "ganglion::probes";
/// Maximum number of concurrent probes. It is below the capacity of the scorer's call queue.
const RUNNING_MAX: usize = 32;
/// Attempts per probe, an eighth of an epoch apart. An unanswered probe counts against the miner
/// only if a majority of the attempts fail through its fault.
const ATTEMPTS: u32 = 3;
/// Lower bound on the timeout for an answer or a verdict, which otherwise depends on the epoch
/// length.
pub(super) const TIME_MIN: Duration = Duration::from_secs(120);

pub(super) struct Prober {
    pub(super) dispatcher: Dispatcher,
    pub(super) outbound: Arc<Outbound>,
    pub(super) workers: Workers,
    pub(super) audits: Vec<Server>,
    /// The hotkeys of the audit gateways that have sent a sample, keyed by gateway number.
    pub(super) hotkeys: Mutex<BTreeMap<usize, Option<Hotkey>>>,
    /// Whether users' calls are audited (the setting `audit_calls`).
    pub(super) samples_calls: bool,
}

/// Why a probe has no answer.
enum Unanswered {
    /// The miner is busy, throttles the gateway or is slow. Load from other callers can cause any
    /// of these.
    Loaded(ProbeFailure, String),
    /// The miner failed or is unavailable.
    Failed(String),
    /// The failure does not count against the miner, because load from other callers may be the
    /// cause.
    Excused,
    /// The validator or its gateway failed, so the probe does not count for or against the miner.
    Skipped(String),
}

/// Returns the `source` metric label for a gateway number. Number 0 is this node.
pub(super) const fn label(source: usize) -> &'static str {
    if source == 0 { "own" } else { "audit" }
}

/// A miner with the track for which it is called, and that track's scorer.
#[derive(Clone)]
struct Target {
    miner: Hotkey,
    track: Arc<Track>,
    scorer: WorkerHandle,
}

/// One probe of one miner through one gateway; source 0 is this node.
struct Probe {
    miner: Hotkey,
    source: usize,
    input: Box<RawValue>,
    request: Request,
    body: Vec<u8>,
    cut_after: usize,
}

impl Probe {
    /// Returns whether `output` is long enough to end the probe early. Reasoning counts at an
    /// eighth of its length, so most probes reach the content that follows it, but none waits for
    /// endless reasoning.
    fn has_enough(&self, output: &Output) -> bool {
        let mut choices = output.choices().iter();
        choices.any(|choice| choice.content.len() + choice.reasoning.len() / 8 >= self.cut_after)
    }
}

impl Prober {
    pub(super) async fn run(self: Arc<Self>) {
        let mut tasks = JoinSet::new();
        let slots = Arc::new(Semaphore::new(RUNNING_MAX));
        let mut running: BTreeMap<(Hotkey, usize), AbortHandle> = BTreeMap::new();
        loop {
            self.workers.service().round_began.notified().await;
            while tasks.try_join_next().is_some() {}
            running.retain(|_, task| !task.is_finished());

            let call_state = self.outbound.call_state();
            if !call_state.may_call(&call_state.subnet.me) {
                self.workers.service().forget_probes();
                continue;
            }

            let targets = call_state.tracks.iter().flat_map(|track| self.due(track));
            for (target, source) in targets
                .flat_map(|target| (0..=self.audits.len()).map(move |at| (target.clone(), at)))
            {
                let count = ganglion_packs::probes_per_epoch(&target.track.params);
                let prober = Arc::clone(&self);
                let slots = Arc::clone(&slots);
                let spacing = call_state.subnet.epoch * 3 / 4 / count.max(1);
                // A miner gets no new probes through a gateway while its previous ones are still
                // running.
                running.entry((target.miner, source)).or_insert_with(|| {
                    tasks.spawn(async move {
                        for _ in 0..count {
                            sleep(spacing.mul_f64(fastrand::f64())).await;
                            let _slot = slots.acquire().await;
                            prober.probe(&target, source).await;
                        }
                    })
                });
            }
        }
    }

    /// Returns the scorer of `track`, if it has `feature`.
    pub(super) fn scorer(&self, track: &Track, feature: &str) -> Option<WorkerHandle> {
        let scorer = self.workers.running()?.in_track(track.name.as_deref());
        scorer.filter(|scorer| scorer.has_feature(feature))
    }

    /// Returns the miners of `track` that should be probed.
    fn due(&self, track: &Arc<Track>) -> Vec<Target> {
        let Some(scorer) = self.scorer(track, PROBES) else { return Vec::new() };
        let miners = track.subnet.miners.iter().map(|miner| miner.hotkey);
        let due = self.workers.service().due(miners).into_iter();
        due.map(|miner| Target { miner, track: Arc::clone(track), scorer: scorer.clone() })
            .collect()
    }

    /// Returns whether the miner is on this version of `track`, both in the ledger and in the
    /// scorers' latest round. Otherwise it could be judged by another model than it was asked for.
    pub(super) fn is_current(&self, miner: &Hotkey, track: &Track) -> bool {
        self.outbound.call_state().track_of(miner).is_some_and(|now| now.version == track.version)
            && self.workers.service().track_version(miner) == track.version
    }

    /// Returns the audit gateway numbered `source`, or `None` for 0, which is this node.
    pub(super) fn gateway(&self, source: usize) -> Option<&Server> {
        self.audits.get(source.checked_sub(1)?)
    }

    pub(super) fn note_hotkey(&self, source: usize, hotkey: Option<Hotkey>) {
        lock(&self.hotkeys).insert(source, hotkey);
    }

    /// Returns whether the gateway `source` has enough stake that miners guarantee it one
    /// concurrent call under any load.
    pub(super) fn is_guaranteed(&self, source: usize) -> bool {
        let call_state = self.outbound.call_state();
        let hotkeys = lock(&self.hotkeys);
        let hotkey = if source == 0 {
            Some(call_state.subnet.me)
        } else {
            hotkeys.get(&source).copied().flatten()
        };
        hotkey
            .and_then(|key| call_state.callers.get(key))
            .is_some_and(|caller| caller.stake >= GUARANTEED_STAKE)
    }

    async fn probe(&self, target: &Target, source: usize) {
        let miner = target.miner;
        let gateway = self.gateway(source).map_or("this node", Server::url);
        let (result, failure) = match self.probe_and_score(target, source).await {
            _ if !self.is_current(&miner, &target.track) => {
                return probe_ended(label(source), "skipped");
            }
            Ok(Ok(())) => ("passed", None),
            Ok(Err(reason)) => ("rejected", Some((ProbeFailure::Rejected, reason))),
            Err(Unanswered::Loaded(failure, reason)) => ("unserved", Some((failure, reason))),
            Err(Unanswered::Failed(reason)) => ("unserved", Some((ProbeFailure::Unserved, reason))),
            Err(Unanswered::Excused) => {
                tracing::debug!(target: LOG, %miner, gateway, "a probe was skipped because of load");
                return probe_ended(label(source), "excused");
            }
            Err(Unanswered::Skipped(reason)) => {
                tracing::warn!(target: LOG, gateway, reason, "a probe was skipped");
                return probe_ended(label(source), "skipped");
            }
        };

        probe_ended(label(source), result);
        if let Some((_, reason)) = &failure {
            tracing::info!(target: LOG, %miner, gateway, reason, "a probe failed");
        }
        // The gateway's URL is only logged: the round report is public and must not reveal audit
        // gateways.
        self.workers.service().record(miner, source, failure.map_or(Ok(()), Err));
    }

    async fn make(
        &self,
        target: &Target,
        source: usize,
        time: Duration,
    ) -> Result<Probe, Unanswered> {
        let Target { miner, track, scorer } = target;
        if !self.is_current(miner, track) {
            return Err(skipped(&"the miner's track has changed"));
        }

        let subnet = &track.subnet;
        let mut seed = [0; 32];
        getrandom::fill(&mut seed).map_err(|error| skipped(&error))?;
        let made = scorer.make_probe(seed, time).await.map_err(|error| skipped(&error.detail()))?;
        let mut body: Map<String, Value> =
            serde_json::from_str(made.input.get()).map_err(|error| skipped(&error))?;
        body.insert("model".into(), subnet.model.as_str().into());
        let body = Value::from(body).to_string().into_bytes();
        let request = Request::parse_input(&subnet.task, &body).map_err(|error| skipped(&error))?;
        let cut_after = made.cut_after.unwrap_or(usize::MAX);
        Ok(Probe { miner: *miner, source, input: made.input, request, body, cut_after })
    }

    /// Sends probes until one is answered or the attempts run out. Each attempt uses a new request,
    /// so that the miner cannot recognise a retry.
    async fn send_with_retries(
        &self,
        target: &Target,
        source: usize,
        time: Duration,
    ) -> Result<(Probe, Output), Unanswered> {
        let mut faults = Vec::new();
        for attempt in 0..ATTEMPTS {
            if attempt > 0 {
                sleep(self.dispatcher.subnet().epoch / 8).await;
            }
            let probe = self.make(target, source, time).await?;
            let late =
                Unanswered::Loaded(ProbeFailure::Unserved, "it did not answer in time".into());
            match timeout(time, self.send(&probe, &target.track)).await.unwrap_or(Err(late)) {
                Ok(output) => return Ok((probe, output)),
                Err(error @ Unanswered::Skipped(_)) => return Err(error),
                Err(Unanswered::Excused) => {}
                // A miner under load may turn away a gateway that has no guaranteed call.
                Err(Unanswered::Loaded(..)) if !self.is_guaranteed(source) => {}
                Err(fault) => faults.push(fault),
            }
        }

        let is_majority = 2 * faults.len() > ATTEMPTS as usize;
        if is_majority && let Some(fault) = faults.pop() {
            return Err(fault);
        }
        Err(Unanswered::Excused)
    }

    /// Probes a miner and returns the scorer's verdict. The inner error is the reason for a
    /// rejection.
    async fn probe_and_score(
        &self,
        target: &Target,
        source: usize,
    ) -> Result<Result<(), String>, Unanswered> {
        let time = self.dispatcher.subnet().epoch.max(TIME_MIN);
        let (probe, output) = self.send_with_retries(target, source, time).await?;
        let cut = output.reasons().is_err();
        let output = serde_json::from_slice(&output.to_result());
        let call = ScoreProbe {
            hotkey: target.miner.to_string(),
            source,
            input: probe.input,
            output: output.map_err(|error| skipped(&error))?,
            cut,
        };

        let verdict =
            target.scorer.score_probe(call, time * 2).await.map_err(|error| match error {
                WorkerError::TooLarge { .. } => {
                    Unanswered::Failed("its answer is too large".into())
                }
                error => skipped(&error.detail()),
            })?;
        match verdict.passed {
            Some(true) => Ok(Ok(())),
            Some(false) => Ok(Err(verdict.reason)),
            None => Err(Unanswered::Skipped(verdict.reason)),
        }
    }

    async fn send(&self, probe: &Probe, track: &Arc<Track>) -> Result<Output, Unanswered> {
        let Some(gateway) = self.gateway(probe.source) else {
            let dispatcher = self.dispatcher.in_track(track);
            let mut answer =
                match dispatcher.ask(&probe.request, &probe.body, Some(probe.miner)).await {
                    Err(CallError::NoMiner) => {
                        return Err(Unanswered::Skipped("the miner has left".into()));
                    }
                    Err(CallError::Miner(failure)) => return Err(failure.into()),
                    Ok(answer) => answer,
                };
            while !probe.has_enough(&answer.output) && !answer.next().await?.is_empty() {}
            return Ok(answer.output.clone());
        };

        let gateway = gateway.with_header(MINER_HEADER, &probe.miner.to_string());
        let gateway = gateway
            .ok_or_else(|| Unanswered::Skipped("the hotkey is not a valid header value".into()))?;
        let path = Route::path(probe.request.route).trim_start_matches("/v1");
        let mut response = gateway.ask_raw(path, probe.body.clone()).await?;
        let mut output = Output::new(&probe.request, self.dispatcher.subnet().output_limit);
        loop {
            let mut deltas = Vec::new();
            // The gateway has already validated the answer's format, so an unreadable answer is the
            // miner's fault.
            response.next(&mut output, &mut deltas).await.map_err(|error| match error.kind {
                ServerErrorKind::Disconnected => Unanswered::Skipped(error.to_string()),
                // The miner may have evicted the call to admit another.
                ServerErrorKind::Aborted | ServerErrorKind::Busy => broke_off(),
                _ => Unanswered::Failed("its answer broke off or is too large".into()),
            })?;
            if deltas.is_empty() || probe.has_enough(&output) {
                return Ok(output);
            }
        }
    }
}

fn skipped(error: &dyn std::fmt::Display) -> Unanswered {
    Unanswered::Skipped(error.to_string())
}

fn broke_off() -> Unanswered {
    Unanswered::Loaded(ProbeFailure::Unserved, "its answer broke off".into())
}

impl From<Failure> for Unanswered {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Overloaded => Self::Excused,
            Failure::Busy => Self::Loaded(ProbeFailure::Busy, "it is always busy".into()),
            Failure::Throttled | Failure::Stalled | Failure::Timeout => {
                Self::Loaded(ProbeFailure::Unserved, failure.to_string())
            }
            _ => Self::Failed(failure.to_string()),
        }
    }
}

impl From<ServerError> for Unanswered {
    fn from(error: ServerError) -> Self {
        let Some((code, message)) = &error.said else { return skipped(&error) };
        let message = printable(message.as_bytes(), 200);
        match (code.as_str(), parse_failure(&message)) {
            ("miners_busy", _) => Failure::Busy.into(),
            // Miners throttle all callers without a uid as a group, so another caller may be the
            // cause.
            ("overloaded", _) | (_, Some(Failure::Throttled)) => Self::Excused,
            ("timeout", _) => Self::Loaded(ProbeFailure::Unserved, message),
            (code, _) if blames_miner(code) => Self::Failed(message),
            _ => Self::Skipped(message),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn classify(code: &str, failure: Failure) -> Unanswered {
        let mut error = ServerError::new(ServerErrorKind::Failed, "the call failed");
        error.said = Some((code.into(), failure.to_string()));
        error.into()
    }

    #[test]
    fn throttling_excuses_a_probe_although_its_code_blames_the_miner() {
        assert!(matches!(classify("miner_failed", Failure::Throttled), Unanswered::Excused));
        assert!(matches!(classify("miner_failed", Failure::Failed), Unanswered::Failed(_)));
    }
}
