//! A validator's probes: calls like a user's, sent to each miner through its own gateway and through
//! its audit gateways, at random times.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ganglion_gateway::metrics::probe_ended;
use ganglion_gateway::wire::Failure;
use ganglion_gateway::{CallError, Dispatcher, MINER_HEADER, blames_miner};
use ganglion_openai::{Output, Request, Route, Server, ServerError, ServerErrorKind};
use ganglion_types::Hotkey;
use ganglion_worker::protocol::{PROBES, ScoreProbe};
use ganglion_worker::{WorkerError, WorkerHandle, printable};
use serde_json::{Map, Value};
use tokio::sync::Semaphore;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{sleep, timeout};

use super::outbound::Outbound;
use super::service::ProbeFailure;
use crate::workers::Workers;

const LOG: &str = "ganglion::probes";
/// Probes under way at once; fewer than a scorer holds calls.
const RUNNING_MAX: usize = 32;
/// Attempts at a miner that is busy or unreachable, an eighth of an epoch apart.
const ATTEMPTS: u32 = 3;
/// Time for an answer or a verdict, if the epoch is shorter.
const TIME_MIN: Duration = Duration::from_secs(120);

pub(super) struct Prober {
    pub(super) dispatcher: Dispatcher,
    pub(super) outbound: Arc<Outbound>,
    pub(super) workers: Workers,
    pub(super) audits: Vec<Server>,
}

/// Why a probe has no answer.
enum Unanswered {
    /// The miner may take it later.
    Refused(String),
    /// The miner failed.
    Failed(String),
    /// The validator or its gateway failed, which says nothing about the miner.
    Skipped(String),
}

/// One probe of one miner through one gateway; source 0 is this node.
struct Probe {
    miner: Hotkey,
    source: usize,
    request: Request,
    body: Vec<u8>,
    cut_after: usize,
}

impl Probe {
    /// Only the text that is verified counts.
    fn has_enough(&self, output: &Output) -> bool {
        output.choices().iter().any(|choice| choice.content.len() >= self.cut_after)
    }
}

impl Prober {
    pub(super) async fn run(self: Arc<Self>) {
        let (mut tasks, slots) = (JoinSet::new(), Arc::new(Semaphore::new(RUNNING_MAX)));
        let mut running: BTreeMap<(Hotkey, usize), AbortHandle> = BTreeMap::new();
        loop {
            self.workers.service().round_began.notified().await;
            let Some(worker) = self.workers.running().filter(|worker| worker.has_feature(PROBES))
            else {
                continue;
            };
            while tasks.try_join_next().is_some() {}
            running.retain(|_, task| !task.is_finished());
            let facts = self.outbound.facts();
            let count = ganglion_packs::probes_per_epoch(&facts.params);
            let miners =
                self.workers.service().due(facts.subnet.miners.iter().map(|miner| miner.hotkey));
            for (miner, source) in miners
                .into_iter()
                .flat_map(|miner| (0..=self.audits.len()).map(move |at| (miner, at)))
            {
                let (prober, worker, slots) =
                    (Arc::clone(&self), worker.clone(), Arc::clone(&slots));
                let spacing = facts.subnet.epoch * 3 / 4 / count.max(1);
                // A miner whose last probes still run gets no more.
                running.entry((miner, source)).or_insert_with(|| {
                    tasks.spawn(async move {
                        for _ in 0..count {
                            sleep(spacing.mul_f64(fastrand::f64())).await;
                            let _slot = slots.acquire().await;
                            prober.probe(&worker, miner, source).await;
                        }
                    })
                });
            }
        }
    }

    async fn probe(&self, worker: &WorkerHandle, miner: Hotkey, source: usize) {
        let (label, gateway) = match source.checked_sub(1) {
            None => ("own", "this node"),
            Some(at) => ("audit", self.audits[at].url()),
        };
        let (result, failure) = match self.judged(worker, miner, source).await {
            Ok(Ok(())) => ("passed", None),
            Ok(Err(reason)) => ("rejected", Some((ProbeFailure::Rejected, reason))),
            Err(Unanswered::Refused(reason) | Unanswered::Failed(reason)) => {
                ("unserved", Some((ProbeFailure::Unserved, reason)))
            }
            Err(Unanswered::Skipped(reason)) => {
                tracing::warn!(target: LOG, gateway, reason, "a probe was skipped");
                return probe_ended(label, "skipped");
            }
        };
        probe_ended(label, result);
        let (failure, reason) = failure.unzip();
        reason.iter().for_each(
            |reason| tracing::info!(target: LOG, %miner, gateway, reason, "a probe failed"),
        );
        // The round report is public, and must not give an audit gateway away.
        self.workers.service().record(miner, source, reason.map_or(Ok(()), Err));
        failure.into_iter().for_each(|failure| self.workers.service().note_failure(miner, failure));
    }

    /// The scorer's verdict on the miner's answer.
    async fn judged(
        &self,
        worker: &WorkerHandle,
        miner: Hotkey,
        source: usize,
    ) -> Result<Result<(), String>, Unanswered> {
        let skipped = |error: &dyn std::fmt::Display| Unanswered::Skipped(error.to_string());
        let subnet = self.dispatcher.subnet();
        let (mut seed, time) = ([0; 32], subnet.epoch.max(TIME_MIN));
        getrandom::fill(&mut seed).map_err(|error| skipped(&error))?;
        let made = worker.make_probe(seed, time).await.map_err(|error| skipped(&error.detail()))?;
        let mut body: Map<String, Value> =
            serde_json::from_str(made.input.get()).map_err(|error| skipped(&error))?;
        body.insert("model".into(), subnet.model.as_str().into());
        let body = Value::from(body).to_string().into_bytes();
        let request = Request::parse_input(&subnet.task, &body).map_err(|error| skipped(&error))?;
        let probe =
            Probe { miner, source, request, body, cut_after: made.cut_after.unwrap_or(usize::MAX) };
        let mut attempts = 0;
        let output = loop {
            attempts += 1;
            match timeout(time, self.send(&probe)).await {
                Ok(Err(Unanswered::Refused(_))) if attempts < ATTEMPTS => {
                    sleep(subnet.epoch / 8).await
                }
                Ok(output) => break output?,
                Err(_) => return Err(Unanswered::Failed("it did not answer in time".into())),
            }
        };
        let (cut, output) =
            (output.reasons().is_err(), serde_json::from_slice(&output.to_result()));
        let call = ScoreProbe {
            hotkey: miner.to_string(),
            source,
            input: made.input,
            output: output.map_err(|error| skipped(&error))?,
            cut,
        };
        let verdict = worker.score_probe(call, time * 2).await.map_err(|error| match error {
            WorkerError::TooLarge { .. } => Unanswered::Failed("its answer is too large".into()),
            error => skipped(&error.detail()),
        })?;
        match verdict.passed {
            Some(passed) => Ok(passed.then_some(()).ok_or(verdict.reason)),
            None => Err(Unanswered::Skipped(verdict.reason)),
        }
    }

    async fn send(&self, probe: &Probe) -> Result<Output, Unanswered> {
        let Some(gateway) = probe.source.checked_sub(1).map(|at| &self.audits[at]) else {
            let mut answer =
                match self.dispatcher.ask(&probe.request, &probe.body, Some(probe.miner)).await {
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
        let gateway =
            gateway.ok_or_else(|| Unanswered::Skipped("the hotkey is no header value".into()))?;
        let path = Route::path(probe.request.route).trim_start_matches("/v1");
        let mut response = gateway.ask_raw(path, probe.body.clone()).await?;
        let mut output = Output::new(&probe.request, self.dispatcher.subnet().output_limit);
        loop {
            let mut deltas = Vec::new();
            // The gateway has checked the answer's form, so what cannot be read is the miner's doing.
            response.next(&mut output, &mut deltas).await.map_err(|error| match error.kind {
                ServerErrorKind::Disconnected => Unanswered::Skipped(error.to_string()),
                _ => Unanswered::Failed("its answer broke off or is too large".into()),
            })?;
            if deltas.is_empty() || probe.has_enough(&output) {
                return Ok(output);
            }
        }
    }
}

impl From<Failure> for Unanswered {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Overloaded => Self::Skipped(failure.to_string()),
            Failure::Busy => Self::Refused("it is always busy".into()),
            _ if failure.is_unavailable() => Self::Refused(failure.to_string()),
            _ => Self::Failed(failure.to_string()),
        }
    }
}

impl From<ServerError> for Unanswered {
    fn from(error: ServerError) -> Self {
        let Some((code, message)) = &error.said else { return Self::Skipped(error.to_string()) };
        let message = printable(message.as_bytes(), 200);
        match code.as_str() {
            "miners_busy" => Failure::Busy.into(),
            "no_miner" => Self::Refused(message),
            code if blames_miner(code) => Self::Failed(message),
            _ => Self::Skipped(message),
        }
    }
}
