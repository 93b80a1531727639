//! Runs the leading submission in the sandbox, to answer `POST /v1/tasks` (`host_leader`).
//!
//! One task owns the runner and handles calls sequentially. It loads a new leader as soon as the
//! ledger records it, or once it is released if submissions are private.

use std::sync::Arc;
use std::time::Duration;

use ed25519_dalek::SigningKey;
use ganglion_api::LeaderAnswer;
use ganglion_api::types::TaskAnswer;
use ganglion_base::internal::is_json;
use ganglion_base::units::now_ms;
use ganglion_consensus::internal::TrackState;
use ganglion_consensus::ledger::State;
use ganglion_sandbox::{Instance, Limits, Sandbox};
use ganglion_services::view::View;
use ganglion_subnet::internal::TrackTask;
use ganglion_types::internal::TrackId;
use ganglion_types::task::request_digest;
use ganglion_types::{Body, Canonical as _, Digest, Item, Receipt, Uid, hex, sign};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, MissedTickBehavior, interval, timeout_at};

use crate::submissions::{Submissions, Unavailable, Unpacked};
use crate::workers::{Runners, conditions};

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
    reply: oneshot::Sender<Result<LeaderAnswer, String>>,
}

impl HostedLeader {
    pub(crate) fn spawn(
        runners: Runners,
        submissions: Submissions,
        view: View,
        key: SigningKey,
    ) -> Self {
        let (calls, inbox) = mpsc::channel(WAITING_MAX);
        let host = Host { runners, submissions, view, key, running: None, failed: None };
        tokio::spawn(Box::pin(host.run(inbox)));
        Self { calls }
    }

    pub(crate) async fn ask(
        &self,
        input: Vec<u8>,
        limit: Duration,
    ) -> Result<LeaderAnswer, String> {
        let (reply, answer) = oneshot::channel();
        let deadline = Instant::now() + limit;
        let call = Call { input, deadline, reply };
        self.calls.try_send(call).map_err(|_| "too many tasks wait for the leader; try again")?;
        timeout_at(deadline, answer).await.ok().and_then(Result::ok).unwrap_or_else(|| {
            Err(format!("the leader did not answer within {} ms", limit.as_millis()))
        })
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
    failed: Option<(Target, Instant, String)>,
}

impl Host {
    async fn run(mut self, mut inbox: mpsc::Receiver<Call>) {
        let mut check = interval(CHECK_EVERY);
        check.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                call = inbox.recv() => match call {
                    Some(Call { reply, .. }) if reply.is_closed() => {}
                    Some(Call { input, deadline, reply }) => {
                        let _ = reply.send(self.answer(input, deadline).await);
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
    async fn leader(&mut self) -> Result<&mut Running, String> {
        let state = self.view.state();
        let sandbox = self.runners.sandbox(&state);
        let target = sandbox.as_ref().ok().and_then(|(_, package)| self.target(&state, *package));
        let is_current = self.running.as_ref().is_some_and(|running| {
            Some(&running.target) == target.as_ref() && running.instance.failure().is_none()
        });
        if !is_current {
            self.stop().await;
            let (sandbox, _) = sandbox?;
            let target =
                target.ok_or_else(|| self.submissions.hosted(&state).err().unwrap_or_default())?;
            self.running = Some(self.load(&state, &sandbox, target).await?);
        }
        self.running.as_mut().ok_or_else(String::new)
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
    ) -> Result<Running, String> {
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
            .ok_or_else(String::new)?;
        let files =
            self.submissions.unpacked(submission).await.map_err(|unavailable| {
                let (Unavailable::Missing(why)
                | Unavailable::Invalid(why)
                | Unavailable::Machine(why)) = unavailable;
                format!("the leader's submission is not available on this node yet: {why}")
            })?;

        let uid = target.uid;
        let commitment = target.commitment;
        match Box::pin(sandbox.start(files.path(), &limits, &subnet)).await {
            Ok(instance) => {
                tracing::info!(target: LOG, %uid, %commitment, note = note(state), "hosting the leader's submission");
                Ok(Running { target, instance, _files: files })
            }
            Err(error) => {
                tracing::warn!(target: LOG, %uid, %error, "cannot host the leader's submission");
                let why = format!("this node cannot run the leader's submission: {error}");
                self.failed = Some((target, Instant::now() + RETRY_AFTER, why.clone()));
                Err(why)
            }
        }
    }

    async fn answer(&mut self, input: Vec<u8>, deadline: Instant) -> Result<LeaderAnswer, String> {
        let state = self.view.state();
        let key = self.key.clone();
        let nonce = fastrand::u64(..);
        let Running { target, instance, .. } = self.leader().await?;

        let me = sign::hotkey_of(&key);
        let submission = target.commitment.to_hex();
        // The receipt identifies the submission through this task name.
        let task = format!("{}@{submission}", state.manifest().task.task_type);
        let request = request_digest(&me, nonce, &task, &input);

        let answer = instance.forward(input, deadline).await;
        let answer = answer.map_err(|failure| format!("the leader failed: {failure}"))?;
        let note = note(&state);
        let output = answer.output.map_err(|why| match note {
            Some(note) => format!("the leader gave no answer: {why}. {note}"),
            None => format!("the leader gave no answer: {why}"),
        })?;

        let digest = Digest::new(*blake3::hash(&output).as_bytes());
        let receipt = Receipt { signer: me, request, output: digest, time: now_ms() };
        let receipt = Item::sign(*state.subnet(), Body::Receipt(receipt), &key);

        let output_json = String::from_utf8(output).ok().filter(|text| is_json(text));
        let answer = TaskAnswer {
            output: serde_json::Value::Null,
            output_json: output_json.ok_or("the leader's answer is not JSON")?,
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

/// Returns a note for callers on the hosted leader's limitations, if the subnet has episodes.
fn note(state: &State) -> Option<&'static str> {
    (state.hyperparameters().extensions.competition?.max_steps > 0).then_some(
        "This subnet has episodes, but a hosted leader has no environment or tools. It takes each \
         input as the first observation of a new episode, and returns one action.",
    )
}
