//! The scorers of the packs that use model servers.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard};

use futures::StreamExt as _;
use ganglion_base::lock;
use ganglion_openai::{Output, Request, Server};
use ganglion_worker::protocol::{
    DrawnTask, Findings, Probe, ProbeVerdict, Rejection, Response, RpcError, Score, ScoreProbe,
};
use ganglion_worker::serve::raw;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use tokio::sync::{Semaphore, watch};
use tokio::time::{Duration, Instant, sleep_until, timeout};

use super::draw::Draw;
use super::params::Params;
use super::sample::Sample;
use super::{Scoring, pins};
use crate::chat::judge::{self, Pool};
use crate::chat::reference::{HealthError, Reference};
use crate::chat::{call, prompts, quiz};
use crate::self_test::template;
use crate::{Pack as _, embeddings};

/// Maximum number of [`Pool`]s: enough for every uid to have one for rounds and for each of a few
/// gateways.
const POOLS_MAX: usize = 1 << 16;
/// Number of concurrent verifications on a server that does not report its slots.
const DEFAULT_CONCURRENCY: u64 = 8;

/// The reason that a miner receives for [`Verdict::Unreadable`]. Details are withheld, because they
/// quote the validator's own server.
const UNREADABLE: &str = "the reference cannot verify its answer";

/// Longest expected pause between two `score` calls of one round.
const SCORE_CALL_GAP: Duration = Duration::from_millis(500);
/// Maximum number of user calls awaiting a verdict, which leaves worker capacity for rounds and
/// probes.
const CALLS_MAX: usize = 16;
/// Timeout for the verdict on a user call, including time spent queued.
const CALL_TIMEOUT: Duration = Duration::from_secs(120);

/// The outcome of verifying one answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Passed,
    /// The answer did not come from the pinned model.
    Rejected(String),
    /// The reference is healthy but cannot process this answer.
    Unreadable(String),
}

/// The state of the round being scored.
#[derive(Debug, Default)]
struct Round {
    id: Value,
    reference: Option<Result<Reference, String>>,
    samples: HashMap<u16, Sample>,
    /// The time until which another `score` call of this round is expected.
    busy_until: Option<Instant>,
}

#[derive(Debug)]
pub(super) struct Scorer {
    scoring: Scoring,
    /// The reference server, and the model name chosen at startup.
    server: Option<(Server, Option<String>)>,
    params: Params,
    output_limit: usize,
    /// Locked during each `score` call, so that unverified answers are scored only after the
    /// miner's sample is verified.
    round: tokio::sync::Mutex<Round>,
    /// Signals each `score` call, which interrupts the verification of a user call.
    round_calls: watch::Sender<()>,
    probe_lock: tokio::sync::Mutex<()>,
    calls: Semaphore,
    /// Taken before `probe_lock`, so that a probe waits for at most one user call.
    call_lock: tokio::sync::Mutex<()>,
    /// The last reference used, cached so that its answer format is not detected again.
    cached_reference: Mutex<Option<Reference>>,
    /// Sampling statistics by hotkey and gateway index. Rounds have no gateway.
    pools: Mutex<HashMap<(String, Option<usize>), Pool>>,
}

impl Scorer {
    pub(super) fn new(
        scoring: Scoring,
        server: Option<(Server, Option<String>)>,
        params: Params,
        output_limit: usize,
    ) -> Self {
        Self {
            scoring,
            server,
            params,
            output_limit,
            round: tokio::sync::Mutex::default(),
            round_calls: watch::Sender::new(()),
            probe_lock: tokio::sync::Mutex::default(),
            calls: Semaphore::new(CALLS_MAX),
            call_lock: tokio::sync::Mutex::default(),
            cached_reference: Mutex::default(),
            pools: Mutex::default(),
        }
    }

    /// Returns the reference, after checking that it serves the pinned model.
    async fn reference(&self) -> Result<Reference, String> {
        let (server, named) =
            self.server.as_ref().ok_or("this scorer needs a reference model: set worker_url")?;
        let preferred = self.params.model.as_deref().unwrap_or_default();
        let described = server.describe(named.as_deref(), preferred).await;
        let described = described.map_err(|error| format!("the reference failed: {error}"))?;
        pins::check(&described, &self.params).await?;
        let mut cached_reference = self.cached_reference();
        cached_reference.take_if(|cached_reference| cached_reference.described != described);
        Ok(cached_reference
            .get_or_insert_with(|| Reference::new(server.clone(), described))
            .clone())
    }

    fn cached_reference(&self) -> MutexGuard<'_, Option<Reference>> {
        lock(&self.cached_reference)
    }

    async fn health_check(&self, reference: &Reference) -> Result<(), HealthError> {
        match self.scoring {
            Scoring::EmbeddingsFidelity => embeddings::health_check(reference).await,
            _ => reference.health_check().await,
        }
    }

    /// Checks that answers can be verified.
    pub(super) async fn check(&self) -> Result<(), String> {
        if !self.scoring.needs_reference() {
            return Ok(());
        }
        let health = self.health_check(&self.reference().await?).await;
        health.map_err(|error| match error {
            HealthError::UnsupportedFormat(_) => error.to_string(),
            HealthError::Server(error) => {
                format!("the server cannot be a reference: {error}. Use llama-server or vLLM")
            }
        })
    }

    pub(super) fn make_task(
        &self,
        seed: &str,
        round: u64,
        index: u32,
    ) -> Result<DrawnTask, RpcError> {
        let parts = [seed.as_bytes(), &round.to_be_bytes(), &index.to_be_bytes()];
        let draw = &mut Draw::new(&parts);
        let id = Draw::new(&parts[..2]).seed();
        let (input, secret) = match self.scoring {
            Scoring::ChatFidelity => (prompts::task(draw, &self.params), id.into()),
            Scoring::ChatQuiz => quiz::task(draw),
            Scoring::EmbeddingsFidelity => (embeddings::task(draw), id.into()),
        };
        Ok(DrawnTask { input: raw(&input)?, secret: raw(&secret)? })
    }

    pub(super) fn make_probe(&self, seed: &str) -> Result<Probe, RpcError> {
        let draw = &mut Draw::new(&[seed.as_bytes()]);
        let (input, cut_after) = match self.scoring {
            Scoring::EmbeddingsFidelity => (embeddings::probe(draw), None),
            _ => prompts::probe(draw, &self.params),
        };
        Ok(Probe { input: raw(&input)?, cut_after })
    }

    /// Parses a request and its answer. Returns `None` if either is malformed.
    fn parse_call(&self, input: &[u8], output: &RawValue) -> Option<(Request, Output)> {
        let request = Request::parse_input(self.scoring.task(), input).ok()?;
        let mut answer = Output::new(&request, self.output_limit);
        answer.parse_result(output.get().as_bytes(), &mut Vec::new()).ok()?;
        answer.reasons().ok()?;
        Some((request, answer))
    }

    /// Like [`Self::parse_call`], but also rejects an empty answer, which is never valid for the
    /// scorer's own requests.
    fn parse_answer(&self, input: &[u8], output: &RawValue) -> Option<(Request, Output)> {
        self.parse_call(input, output).filter(|(_, answer)| answer.bytes() > 0)
    }

    /// Verifies one answer. Fails only if the reference itself is broken.
    async fn verify(
        &self,
        reference: &Reference,
        (request, answer): &(Request, Output),
        (pool, cut): ((String, Option<usize>), bool),
    ) -> Result<Verdict, String> {
        let judged = match answer.choices().first() {
            None => embeddings::distance(reference, &json!(request.body), answer)
                .await
                .map(|distance| embeddings::judge(distance, &self.params)),
            Some(choice) => {
                let evidence =
                    judge::examine(reference, (request, choice, cut), &self.params, true).await;
                evidence.map(|evidence| {
                    let mut pools = lock(&self.pools);
                    if pools.len() >= POOLS_MAX {
                        pools.clear();
                    }
                    evidence.judge(pools.entry(pool).or_default(), &self.params)
                })
            }
        };

        match judged {
            Ok(Ok(())) => Ok(Verdict::Passed),
            Ok(Err(reason)) => Ok(Verdict::Rejected(
                template::with_cause(reason, reference, (request, answer)).await,
            )),
            // The answer is at fault only if the reference works otherwise.
            Err(error) => match self.health_check(reference).await {
                Ok(()) => Ok(Verdict::Unreadable(format!("{UNREADABLE}: {error}"))),
                Err(error) => Err(format!("the reference failed: {error}")),
            },
        }
    }

    /// Returns the scores, the findings, and the uids whose answers were [`Verdict::Unreadable`].
    async fn score(&self, call: &Score) -> (Vec<f64>, Findings, Vec<u16>) {
        let secret: Value = serde_json::from_str(call.secret.get()).unwrap_or_default();
        let parse = |response: &Response| {
            let task = call.input.get().as_bytes();
            let own = self
                .scoring
                .prepare()
                .and_then(|prepare| prepare(task, response.hotkey.as_deref()?));
            self.parse_answer(own.as_deref().unwrap_or(task), response.output.as_deref()?)
        };
        let answers: Vec<_> = call.responses.iter().map(parse).collect();

        let mut findings = Findings::default();
        let mut unreadable = Vec::new();
        for (response, answer) in call.responses.iter().zip(&answers) {
            if response.output.is_some() && answer.is_none() {
                let reason = "its answer is empty or malformed".into();
                findings.rejected.push(Rejection { uid: response.uid, reason, disqualify: false });
            }
        }

        if self.scoring == Scoring::ChatQuiz {
            let is_right = |(_, answer): &(_, Output)| {
                answer.choices().iter().any(|choice| quiz::is_right(&choice.content, &secret))
            };
            let scores = answers.iter().map(|answer| answer.as_ref().is_some_and(is_right).into());
            return (scores.collect(), findings, unreadable);
        }

        let scores = self
            .score_sampled(&secret, &call.responses, &answers, &mut findings, &mut unreadable)
            .await;
        let scores = scores.unwrap_or_else(|reason| {
            findings.void = Some(reason);
            vec![0.0; answers.len()]
        });
        (scores, findings, unreadable)
    }

    async fn score_sampled(
        &self,
        id: &Value,
        responses: &[Response],
        answers: &[Option<(Request, Output)>],
        findings: &mut Findings,
        unreadable: &mut Vec<u16>,
    ) -> Result<Vec<f64>, String> {
        self.round_calls.send_replace(());
        let round = &mut *self.round.lock().await;
        if round.id != *id || round.reference.is_none() {
            // Detect the format again in each round, because vLLM does not report template changes.
            self.cached_reference().take();
            *round = Round {
                id: id.clone(),
                reference: Some(self.reference().await),
                ..Round::default()
            };
        }
        let reference = &round.reference.clone().ok_or("there is no reference")??;
        let mut scores = vec![0.0; answers.len()];
        let mut checks = Vec::new();
        for (at, (response, answer)) in responses.iter().zip(answers).enumerate() {
            let sample = round.samples.entry(response.uid).or_default();
            let pool = (response.hotkey.clone().unwrap_or_default(), None);
            match answer {
                Some(answer) if sample.needs_more(self.params.verify) => {
                    checks.push(async move {
                        (at, self.verify(reference, answer, (pool, false)).await)
                    });
                }
                Some(_) => scores[at] = sample.credit(),
                None => {}
            }
        }
        let parallel =
            usize::try_from(reference.described.slots.unwrap_or(DEFAULT_CONCURRENCY)).unwrap_or(1);
        let mut checks = futures::stream::iter(checks).buffer_unordered(parallel);
        while let Some((at, verdict)) = checks.next().await {
            let verdict =
                verdict.inspect_err(|reason| round.reference = Some(Err(reason.clone())))?;
            let uid = responses[at].uid;
            if matches!(verdict, Verdict::Unreadable(_)) {
                unreadable.push(uid);
            }
            match round.samples.entry(uid).or_default().record(uid, verdict) {
                Ok(score) => scores[at] = score,
                Err(rejection) => findings.rejected.push(rejection),
            }
        }
        round.busy_until = Some(Instant::now() + SCORE_CALL_GAP);
        Ok(scores)
    }

    async fn busy_until(&self) -> Option<Instant> {
        self.round.lock().await.busy_until.filter(|until| Instant::now() < *until)
    }

    pub(super) async fn score_probe(&self, call: &ScoreProbe) -> ProbeVerdict {
        let verdict = async {
            let Some(answer) = self.parse_answer(call.input.get().as_bytes(), &call.output) else {
                return Ok(Verdict::Rejected("its answer is empty or malformed".into()));
            };
            if !self.scoring.needs_reference() {
                return Ok(Verdict::Passed);
            }
            // Probes use the reference one at a time, and never while a round is being scored.
            let _guard = self.probe_lock.lock().await;
            while let Some(until) = self.busy_until().await {
                sleep_until(until).await;
            }
            self.verify(
                &self.reference().await?,
                &answer,
                ((call.hotkey.clone(), Some(call.source)), call.cut),
            )
            .await
        };
        match verdict.await {
            Ok(Verdict::Passed) => ProbeVerdict { passed: Some(true), reason: String::new() },
            Ok(Verdict::Rejected(reason) | Verdict::Unreadable(reason)) => {
                ProbeVerdict { passed: Some(false), reason }
            }
            Err(reason) => ProbeVerdict { passed: None, reason },
        }
    }

    /// Verifies the answer to a user's real request. Errors of the reference never count against
    /// the miner, because a user could craft a request that causes them.
    pub(super) async fn score_call(&self, call: &ScoreProbe) -> ProbeVerdict {
        let verdict = async {
            let _permit = self.calls.try_acquire().map_err(|_| "too many calls are waiting")?;
            let parsed = self.parse_call(call.input.get().as_bytes(), &call.output);
            let (request, answer) = parsed.ok_or("the request or its answer is malformed")?;
            if !self.scoring.needs_reference() {
                return (answer.bytes() > 0).then_some(Ok(())).ok_or("the answer is empty".into());
            }
            let _guards = (self.call_lock.lock().await, self.probe_lock.lock().await);
            let mut round_calls = self.round_calls.subscribe();
            loop {
                round_calls.mark_unchanged();
                if let Some(until) = self.busy_until().await {
                    sleep_until(until).await;
                    continue;
                }
                tokio::select! {
                    biased;
                    _ = round_calls.changed() => {}
                    verdict = self.verify_call((&request, &answer, call.cut)) => return verdict,
                }
            }
        };
        let verdict = timeout(CALL_TIMEOUT, Box::pin(verdict)).await;
        match verdict.unwrap_or_else(|_| Err("verifying it takes too long".into())) {
            Ok(Ok(())) => ProbeVerdict { passed: Some(true), reason: String::new() },
            Ok(Err(reason)) => ProbeVerdict { passed: Some(false), reason },
            Err(reason) => ProbeVerdict { passed: None, reason },
        }
    }

    async fn verify_call(
        &self,
        (request, answer, cut): (&Request, &Output, bool),
    ) -> Result<Result<(), String>, String> {
        let reference = &self.reference().await?;
        let params = &self.params;
        match self.scoring {
            Scoring::EmbeddingsFidelity => {
                embeddings::judge_call(reference, (request, answer), params).await
            }
            _ => call::judge(reference, (request, answer, cut), params).await,
        }
    }

    /// Scores one task's responses, and builds the JSON reply to the `score` call.
    pub(super) async fn reply(&self, call: &Score) -> Value {
        let (scores, Findings { rejected, void }, unreadable) = self.score(call).await;
        let reason = |(response, score): (&Response, &f64)| {
            if let Some(rejection) = rejected.iter().find(|rejection| rejection.uid == response.uid)
            {
                return unreadable.contains(&rejection.uid).then_some(UNREADABLE);
            }
            let is_quiz = self.scoring == Scoring::ChatQuiz;
            (is_quiz && response.output.is_some() && *score == 0.0).then_some("wrong answer")
        };
        let reasons: Vec<_> = call.responses.iter().zip(&scores).map(reason).collect();
        json!({"scores": scores, "reasons": reasons, "rejected": rejected, "void": void})
    }
}
