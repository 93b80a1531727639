//! A validator's audit of users' calls. It collects samples of calls from its own node and from
//! each audit gateway, records their outcomes, and has its scorer verify a few of the answers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use ganglion_gateway::Track;
use ganglion_gateway::audit::{self, Call, Content, Fault, Kind, Outcome, Query, Sample};
use ganglion_gateway::metrics::call_audited;
use ganglion_openai::{Route, Server};
use ganglion_types::Hotkey;
use ganglion_worker::protocol::{REAL_CALLS, ScoreProbe};
use serde_json::Value;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::outbound::CallState;
use super::probes::{Prober, TIME_MIN, label};

const LOG: &str = "ganglion::probes";
/// Number of sample queries per gateway and epoch. The resulting interval is clamped to the range
/// from `EVERY_MIN` to `EVERY_MAX`.
const QUERIES_PER_EPOCH: u32 = 16;
const EVERY_MIN: Duration = Duration::from_millis(250);
const EVERY_MAX: Duration = Duration::from_secs(5);
/// Upper bound on the average number of answers verified per miner and epoch.
const ANSWERS_PER_EPOCH: u32 = 8;
/// Maximum number of answers taken for verification from one gateway reply.
const ANSWERS_PER_REPLY: usize = 4;
/// After each batch of verifications, the reference model is left idle for this multiple of the
/// time that the batch took.
const IDLE_FACTOR: u32 = 2;

/// An answer that waits to be verified.
struct Pending {
    miner: Hotkey,
    track: Arc<Track>,
    source: usize,
    user: u16,
    kind: Kind,
    content: Content,
}

/// The polling state of one gateway: the last call received, and whether the last query failed.
#[derive(Clone, Copy, Default)]
struct Cursor {
    after: Option<u64>,
    is_failing: bool,
}

impl Prober {
    pub(super) async fn audit(self: Arc<Self>) {
        let mut cursors = vec![Cursor::default(); self.audits.len() + 1];
        let mut verifying = JoinSet::new();
        let mut cooldowns = BTreeMap::new();
        loop {
            let call_state = self.outbound.call_state();
            let epoch = call_state.subnet.epoch;
            let has_routes = Route::ALL.iter().any(|route| route.task() == call_state.subnet.task);
            let pause = if has_routes { epoch / QUERIES_PER_EPOCH } else { EVERY_MAX };
            sleep(pause.clamp(EVERY_MIN, EVERY_MAX)).await;

            self.dispatcher.expire_sample();
            let call_state = self.outbound.call_state();
            let is_due = self.samples_calls && call_state.is_validator && has_routes;
            if !is_due || self.workers.running().is_none() {
                continue;
            }

            for miner in verifying.try_join_next().and_then(Result::ok).unwrap_or_else(Vec::new) {
                // The delay is exponentially distributed, so that a miner cannot predict which of
                // its answers is verified next.
                let pause = (epoch / ANSWERS_PER_EPOCH).mul_f64(-(1.0 - fastrand::f64()).ln());
                cooldowns.insert(miner, Instant::now() + pause);
            }
            cooldowns.retain(|_, until| Instant::now() < *until);

            let mut query = self.workers.service().query(&call_state.subnet.miners);
            if verifying.is_empty() {
                let tracks = call_state.tracks.iter();
                let tracks = tracks.filter(|track| self.scorer(track, REAL_CALLS).is_some());
                let miners = tracks.flat_map(|track| &track.subnet.miners);
                let due = miners.filter(|miner| !cooldowns.contains_key(&miner.hotkey));
                query.verify.extend(due.map(|miner| miner.uid));
            }

            let queries = cursors.iter_mut().enumerate();
            let queries =
                queries.map(|(source, cursor)| self.collect(source, cursor, &query, &call_state));
            let pending: Vec<_> = join_all(queries).await.into_iter().flatten().collect();
            if !pending.is_empty() && !query.verify.is_empty() {
                verifying.spawn(Arc::clone(&self).verify(pending, epoch.max(TIME_MIN)));
            }
        }
    }

    /// Queries one gateway for new calls, records their outcomes, and returns the answers to
    /// verify.
    async fn collect(
        &self,
        source: usize,
        cursor: &mut Cursor,
        query: &Query,
        call_state: &CallState,
    ) -> Vec<Pending> {
        let mut query = query.clone();
        query.after = cursor.after;
        let sample = match self.gateway(source) {
            None => self.dispatcher.sample(&query),
            Some(gateway) => match ask(gateway, &query).await {
                Ok(sample) => sample,
                Err(reason) => {
                    if !std::mem::replace(&mut cursor.is_failing, true) {
                        tracing::warn!(target: LOG, gateway = gateway.url(), reason, "cannot get users' calls from an audit gateway; check that it runs this release and has the same audit_token_file");
                    }
                    return Vec::new();
                }
            },
        };
        *cursor = Cursor { after: Some(sample.last), is_failing: false };
        self.note_hotkey(source, sample.gateway.parse().ok());

        let mut pending = Vec::new();
        for call in sample.calls {
            let Ok(miner) = call.miner.parse() else { continue };
            let Some(track) = call_state.track_of(&miner).cloned() else { continue };
            if call.track_version != track.version || !self.is_current(&miner, &track) {
                continue;
            }

            let may_refuse = may_refuse(call.kind, &track.params);
            // Offset the user number by the source, since equal numbers at two gateways are
            // different users.
            let user = call.user.wrapping_add(u16::try_from(source).unwrap_or_default());
            call_audited(label(source), self.count(source, miner, user, &call, may_refuse));
            if pending.len() < ANSWERS_PER_REPLY
                && let Some(content) = call.content
            {
                pending.push(Pending { miner, track, source, user, kind: call.kind, content });
            }
        }
        pending
    }

    /// Records a call's outcome for the miner's service factor, and returns the metric's `result`
    /// label.
    fn count(
        &self,
        source: usize,
        miner: Hotkey,
        user: u16,
        call: &Call,
        may_refuse: bool,
    ) -> &'static str {
        let service = self.workers.service();
        let fault = match call.outcome {
            Outcome::Served => None,
            Outcome::Failed => Some(Fault::Unserved),
            Outcome::BrokeOff => Some(Fault::Refused),
            Outcome::Refused if !may_refuse => Some(Fault::Refused),
            Outcome::Busy if self.is_guaranteed(source) => Some(Fault::Unserved),
            Outcome::Unavailable if service.outage_counts(miner, source) => Some(Fault::Unserved),
            _ => return "excused",
        };
        service.record_call(miner, source, call.kind, user, fault);
        if fault.is_some() { "unserved" } else { "served" }
    }

    /// Has the scorer verify the `pending` answers, and returns the miners whose answers got a
    /// verdict. Errors are not logged, because they may quote the user's call.
    async fn verify(self: Arc<Self>, pending: Vec<Pending>, limit: Duration) -> Vec<Hotkey> {
        let began = Instant::now();
        let mut judged = Vec::new();
        for Pending { miner, track, source, user, kind, content } in pending {
            let Some(scorer) = self.scorer(&track, REAL_CALLS) else { continue };
            let Content { input, output, .. } = content;
            let call = ScoreProbe { hotkey: miner.to_string(), source, input, output, cut: false };
            let verdict = scorer.score_call(call, limit).await.ok().flatten();
            match verdict {
                Some(passed) if self.is_current(&miner, &track) => {
                    call_audited(label(source), if passed { "passed" } else { "rejected" });
                    self.workers.service().record_answer(miner, kind, user, passed);
                    judged.push(miner);
                }
                _ => call_audited(label(source), "unverifiable"),
            }
        }

        sleep(began.elapsed() * IDLE_FACTOR).await;
        judged
    }
}

/// Returns whether an honest miner might refuse this kind of call. Some model servers refuse tools
/// if the model's template does not support them.
fn may_refuse(kind: Kind, params: &Value) -> bool {
    kind == Kind::Tools && params["require_tools"] != true
}

async fn ask(gateway: &Server, query: &Query) -> Result<Sample, String> {
    let query = serde_json::to_value(query).map_err(|error| error.to_string())?;
    let url = gateway.at_base(audit::PATH.trim_start_matches("/v1"));
    let sample = timeout(EVERY_MAX, gateway.json(&url, Some(&query))).await;
    sample.map_err(|_| "it does not answer")?.map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_counts_only_where_every_honest_miner_accepts_the_request() {
        let plain = Value::Null;
        let tools = serde_json::json!({"require_tools": true});
        assert!(!may_refuse(Kind::Short, &plain) && !may_refuse(Kind::Tools, &tools));
        assert!(may_refuse(Kind::Tools, &plain));
    }
}
