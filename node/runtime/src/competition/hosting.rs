//! Runs the leading submission in the sandbox, to answer `POST /v1/tasks` (`host_leader`).
//!
//! One task owns the runner and handles calls sequentially. It loads a new leader as soon as the
//! ledger records it, or once it is released if submissions are private.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use ed25519_dalek::SigningKey;
use ganglion_api::states::NodeRole;
use ganglion_api::types::TaskAnswer;
use ganglion_api::{LeaderAnswer, NoAnswer, NoAnswerCause};
use ganglion_base::units::now_ms;
use ganglion_consensus::ledger::{State, TrackState};
use ganglion_sandbox::{Instance, Limits, Sandbox};
use ganglion_subnet::TrackTask;
use ganglion_types::task::request_digest;
use ganglion_types::{Body, Canonical as _, Digest, Item, Receipt, TrackId, Uid, hex, sign};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, MissedTickBehavior, interval, timeout_at};

use super::sandbox::{GPU_NOTICE, SHARED_CARD, note_gpu};
use super::submissions::{Submissions, Unavailable, Unpacked};
use crate::calls::task_client::readable;
use crate::calls::tasks::cause_of;
use crate::network::task_server::failure_of_code;
use crate::rounds::workers::{Runners, conditions};
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::hosting";
/// Maximum number of calls queued for the runner. Further calls are refused.
const WAITING_MAX: usize = 256;
/// How often the ledger is checked for a new leader while no call arrives.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// Pause before a leader that failed to load is tried again.
const RETRY_AFTER: Duration = Duration::from_secs(10);

/// A handle for sending tasks to the hosted leader. The runner stops when the last clone is
/// dropped.
#[derive(Clone, Debug)]
pub(crate) struct HostedLeader {
    calls: mpsc::Sender<Call>,
}

#[derive(Debug)]
struct Call {
    input: Vec<u8>,
    deadline: Instant,
    /// When the leader got the task.
    began: Arc<OnceLock<Instant>>,
    reply: oneshot::Sender<Result<LeaderAnswer, NoAnswer>>,
}

impl HostedLeader {
    pub(crate) fn spawn(
        runners: Runners,
        submissions: Submissions,
        view: View,
        key: SigningKey,
    ) -> Self {
        let (calls, inbox) = mpsc::channel(WAITING_MAX);
        let host =
            Host { runners, submissions, view, key, running: None, failed: None, gpu_tested: None };
        tokio::spawn(Box::pin(host.run(inbox)));
        Self { calls }
    }

    pub(crate) async fn ask(
        &self,
        input: Vec<u8>,
        limit: Duration,
    ) -> Result<LeaderAnswer, NoAnswer> {
        let (reply, answer) = oneshot::channel();
        let arrived = Instant::now();
        let deadline = arrived + limit;
        let began = Arc::<OnceLock<Instant>>::default();
        let call = Call { input, deadline, began: Arc::clone(&began), reply };
        self.calls.try_send(call).map_err(|_| {
            NoAnswer::new(NoAnswerCause::Busy, "too many tasks wait for the leader")
        })?;

        match timeout_at(deadline, answer).await {
            Ok(Ok(Ok(answer))) => Ok(answer),
            // At the deadline, the runner's own error says no more than that the time is up.
            Ok(Ok(Err(error))) if Instant::now() < deadline => Err(error),
            _ => Err(out_of_time(began.get().map_or(limit, |began| *began - arrived), limit)),
        }
    }
}

/// The parameters with which a runner was started. The runner is restarted when any of them
/// changes.
#[derive(Clone, Debug, PartialEq)]
struct Target {
    uid: Uid,
    commitment: Digest,
    limits: Limits,
    cores: u16,
    track: TrackId,
    task: TrackTask,
    /// The package whose runner is used.
    package: Option<Digest>,
}

struct Running {
    target: Target,
    instance: Instance,
    /// Declared after `instance`, so that the files are dropped only after the instance.
    _files: Arc<Unpacked>,
}

struct Host {
    runners: Runners,
    submissions: Submissions,
    view: View,
    key: SigningKey,
    running: Option<Running>,
    /// The last target that failed to load, the time of the next attempt, and the error.
    failed: Option<(Target, Instant, NoAnswer)>,
    /// When the GPU was last tested.
    gpu_tested: Option<Instant>,
}

impl Host {
    async fn run(mut self, mut inbox: mpsc::Receiver<Call>) {
        let mut check = interval(CHECK_EVERY);
        check.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                call = inbox.recv() => match call {
                    Some(Call { reply, .. }) if reply.is_closed() => {}
                    Some(Call { input, deadline, began, reply }) => {
                        let _ = reply.send(self.answer(input, deadline, &began).await);
                    }
                    None => return self.stop().await,
                },
                // A failure is ignored here, because each caller receives the reason.
                _ = check.tick() => drop(self.leader().await),
            }
        }
    }

    async fn stop(&mut self) {
        if let Some(running) = self.running.take() {
            running.instance.stop().await;
        }
    }

    /// Returns the runner of the current leader, starting or restarting it if necessary.
    async fn leader(&mut self) -> Result<&mut Running, NoAnswer> {
        let state = self.view.state();
        let sandbox = self.require_own_card(&state).and_then(|()| self.runners.sandbox(&state));
        let target = sandbox.as_ref().ok().and_then(|(_, package)| self.target(&state, *package));
        let is_current = self.running.as_ref().is_some_and(|running| {
            Some(&running.target) == target.as_ref() && running.instance.failure().is_none()
        });
        if !is_current {
            self.stop().await;
            let (sandbox, _) =
                sandbox.map_err(|why| NoAnswer::new(NoAnswerCause::CannotHost, why))?;
            self.test_gpu(&state, &sandbox).await;
            let target = target.ok_or_else(|| self.nothing_to_host(&state))?;
            self.running = Some(self.load(&state, &sandbox, target).await?);
        }
        self.running.as_mut().ok_or_else(not_loaded)
    }

    /// Tells the operator of an unusable card, even before there is a leader, and of its repair.
    async fn test_gpu(&mut self, state: &State, sandbox: &Sandbox) {
        let Some((limits, _)) = conditions(state, state.tracks().default_id()) else { return };
        let has_failed = self.failed.is_some() || self.view.notices().is_set(GPU_NOTICE);
        let is_due = match self.gpu_tested {
            Some(tested) => has_failed && tested.elapsed() >= RETRY_AFTER,
            None => limits.has_gpu(),
        };
        if is_due {
            let fault = sandbox.test_gpu_to_host(&limits).await.err();
            note_gpu(&self.view, "This node cannot host the leader", fault.as_ref());
            self.gpu_tested = Some(Instant::now());
        }
    }

    fn require_own_card(&self, state: &State) -> Result<(), String> {
        let rules = state.hyperparameters().extensions.competition;
        let is_validator = self.view.read(|now| now.role()) == NodeRole::Validator;
        if is_validator && rules.is_some_and(|rules| rules.gpu_memory_bytes > 0) {
            return Err(SHARED_CARD.into());
        }
        Ok(())
    }

    /// Explains why the ledger names no submission that this node may run.
    fn nothing_to_host(&self, state: &State) -> NoAnswer {
        let cause = match self.submissions.track_to_host(state) {
            Some(_) => NoAnswerCause::NoPublicLeader,
            None => NoAnswerCause::CannotHost,
        };
        NoAnswer::new(cause, self.submissions.hosted(state).err().unwrap_or_default())
    }

    fn target(&self, state: &State, package: Option<Digest>) -> Option<Target> {
        let track = self.submissions.track_to_host(state)?.id;
        let (uid, row) = self.submissions.hosted(state).ok()?;
        let (limits, subnet) = conditions(state, track)?;
        let task = TrackTask::of(TrackState::of(state, track));
        let commitment = row.commitment;
        Some(Target { uid, commitment, limits, cores: subnet.cores, track, task, package })
    }

    async fn load(
        &mut self,
        state: &State,
        sandbox: &Sandbox,
        target: Target,
    ) -> Result<Running, NoAnswer> {
        if let Some((failed, again, why)) = &self.failed
            && *failed == target
            && Instant::now() < *again
        {
            return Err(why.clone());
        }

        let (submission, (limits, subnet)) = state
            .submissions()
            .get(&target.uid)
            .zip(conditions(state, target.track))
            .ok_or_else(not_loaded)?;
        let files =
            self.submissions.unpacked(submission).await.map_err(|unavailable| {
                let (Unavailable::Missing(why)
                | Unavailable::Invalid(why)
                | Unavailable::Machine(why)) = unavailable;
                let summary = "the leader's submission is not available on this node yet";
                NoAnswer::new(NoAnswerCause::Unavailable, format!("{summary}: {why}"))
            })?;

        let uid = target.uid;
        let commitment = target.commitment;
        match Box::pin(sandbox.start(files.path(), &limits, &subnet)).await {
            Ok(instance) => {
                self.failed = None;
                if limits.has_gpu() {
                    self.view.notices().clear(GPU_NOTICE);
                }
                tracing::info!(target: LOG, %uid, %commitment, note = note(state), "hosting the leader's submission");
                Ok(Running { target, instance, _files: files })
            }
            Err(error) => {
                tracing::warn!(target: LOG, %uid, %error, "cannot host the leader's submission");
                let why = format!("this node cannot run the leader's submission: {error}");
                let why = NoAnswer::new(NoAnswerCause::CannotHost, why);
                self.failed = Some((target, Instant::now() + RETRY_AFTER, why.clone()));
                Err(why)
            }
        }
    }

    async fn answer(
        &mut self,
        input: Vec<u8>,
        deadline: Instant,
        began: &OnceLock<Instant>,
    ) -> Result<LeaderAnswer, NoAnswer> {
        let state = self.view.state();
        let key = self.key.clone();
        let nonce = fastrand::u64(..);
        let Running { target, instance, .. } = self.leader().await?;

        let me = sign::hotkey_of(&key);
        let submission = target.commitment.to_hex();
        // The receipt identifies the submission through this task name.
        let task = format!("{}@{submission}", state.manifest().task.task_type);
        let request = request_digest(&me, nonce, &task, &input);

        began.get_or_init(Instant::now);
        let failed = |message: String| NoAnswer::new(NoAnswerCause::ModelFailed, message);
        let answer = instance.forward(input, deadline).await;
        let answer = answer.map_err(|failure| failed(format!("the leader failed: {failure}")))?;

        let note = note(&state);
        let code = answer.error_code();
        let output = answer.output.map_err(|why| no_output(code, &why, note))?;

        let digest = Digest::new(*blake3::hash(&output).as_bytes());
        let receipt = Receipt { signer: me, request, output: digest, time: now_ms() };
        let receipt = Item::sign(*state.subnet(), Body::Receipt(receipt), &key);

        let answer = TaskAnswer {
            output: Box::default(),
            output_json: readable(output)
                .map_err(|why| failed(format!("the leader's answer {why}")))?,
            caller: me.to_string(),
            nonce: nonce.to_string(),
            uid: target.uid.get(),
            hotkey: me.to_string(),
            signature: hex(receipt.signature().as_bytes()),
            receipt: hex(&receipt.to_bytes()),
            latency_ms: answer.latency.as_secs_f64() * 1_000.0,
        };
        let mut answer = LeaderAnswer::new(answer, submission);
        answer.note = note.map(String::from);
        Ok(answer)
    }
}

/// Gives the runner's error `code` the meaning that it has from a miner's worker.
fn no_output(code: Option<i64>, why: &str, note: Option<&str>) -> NoAnswer {
    let cause = code.map(failure_of_code).map_or(NoAnswerCause::ModelFailed, cause_of);
    let summary = match cause {
        NoAnswerCause::InvalidInput => "the leader refused the input",
        _ => "the leader gave no answer",
    };
    let note = note.map_or_default(|note| format!(". {note}"));
    NoAnswer::new(cause, format!("{summary}: {why}{note}"))
}

fn not_loaded() -> NoAnswer {
    NoAnswer::new(NoAnswerCause::Unavailable, "the leader's submission is not loaded")
}

/// Explains a call that ran out of time after waiting for `queued`. As with miners, a task that
/// waited for a third of its time is blamed on the load, and not on the model.
fn out_of_time(queued: Duration, limit: Duration) -> NoAnswer {
    if queued >= limit / 3 {
        return NoAnswer::new(
            NoAnswerCause::Busy,
            "the leader is busy with other tasks, or loading",
        );
    }
    let message = format!("the leader did not answer within {} ms", limit.as_millis());
    NoAnswer::new(NoAnswerCause::Timeout, message)
}

/// Returns a note for callers on the hosted leader's limitations, if the subnet has episodes.
fn note(state: &State) -> Option<&'static str> {
    (state.hyperparameters().extensions.competition?.max_steps > 0).then_some(
        "This subnet has episodes, but a hosted leader has no environment or tools. It takes each \
         input as the first observation of a new episode, and returns one action.",
    )
}

#[cfg(test)]
mod tests {
    use ganglion_worker::protocol::{DECLINED, INVALID_PARAMS};

    use super::*;

    #[test]
    fn a_runners_error_means_what_a_miners_does() {
        for (code, cause) in [
            (Some(INVALID_PARAMS), NoAnswerCause::InvalidInput),
            (Some(DECLINED), NoAnswerCause::Refused),
            (Some(-32_603), NoAnswerCause::ModelFailed),
            (None, NoAnswerCause::ModelFailed),
        ] {
            assert_eq!(no_output(code, "why", None).cause, cause, "{code:?}");
        }
    }

    #[test]
    fn a_task_that_queued_for_long_is_busy_and_not_late() {
        let cause = |queued| out_of_time(Duration::from_secs(queued), Duration::from_secs(6)).cause;
        assert_eq!([cause(1), cause(2)], [NoAnswerCause::Timeout, NoAnswerCause::Busy]);
    }
}
