//! A miner's server for calls: admits them, asks the model, and signs the receipt.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use ganglion_base::units::now_ms;
use ganglion_config::settings::Conduct;
use ganglion_gateway::admission::Permit;
use ganglion_gateway::budget::Budget;
use ganglion_gateway::metrics::miner_call_ended;
use ganglion_gateway::receipt;
use ganglion_gateway::wire::{End, Failure, HEARTBEAT, Head, KEPT_ALIVE, Reply};
use ganglion_openai::{Delta, Output, Request, Route, canonical};
use ganglion_p2p::{Call, IncomingCall};
use ganglion_packs::Pack;
use ganglion_types::task::request_digest;
use ganglion_types::{Body, Canonical as _, Digest, Hotkey, Item, Role};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

use super::model_server::ModelServer;
use super::outbound::{self, CallState, Outbound};
use crate::network::task_server::Server;

/// Time within which a caller must read a message. Gateways drop clients that stop reading before
/// this expires.
const SEND_TIME: Duration = Duration::from_secs(60);
/// Bounds on the number of calls that may queue for a worker process. The queue keeps the worker
/// from idling between calls.
const WORKER_QUEUE: std::ops::RangeInclusive<usize> = 2..=32;

pub(super) struct CallServer {
    pub(super) node: Server,
    pub(super) outbound: Arc<Outbound>,
    pub(super) pack: Option<&'static dyn Pack>,
    pub(super) budget: Budget,
    pub(super) time_limit: Duration,
    pub(super) conduct: Conduct,
    /// The server of the cheaper model with which a miner cheats under `Conduct::TwoFaced`.
    pub(super) cheap: Option<Arc<ModelServer>>,
}

/// An admitted call.
pub(super) struct Admitted<'a> {
    pub(super) from: Hotkey,
    pub(super) limit: Duration,
    head: Head,
    call: &'a Call,
    permit: Permit,
    call_state: Arc<CallState>,
}

impl Admitted<'_> {
    async fn send(&self, reply: &Reply) -> Result<(), Failure> {
        self.send_encoded(&reply.encode()).await
    }

    async fn send_encoded(&self, message: &[u8]) -> Result<(), Failure> {
        // Allow one extra second per 16 KiB for slow links.
        let time = SEND_TIME + Duration::from_secs((message.len() >> 14) as u64);
        timeout(time, self.call.send(message))
            .await
            .ok()
            .and_then(Result::ok)
            .ok_or(Failure::Disconnected)
    }

    /// Sends the deltas, if there are any, and empties the list.
    pub(super) async fn send_deltas(&self, deltas: &mut Vec<Delta>) -> Result<(), Failure> {
        if deltas.is_empty() {
            return Ok(());
        }
        self.permit.has_output();
        self.send(&Reply::Deltas(std::mem::take(deltas))).await
    }

    /// Awaits `work` while sending heartbeats to the caller.
    pub(super) async fn with_heartbeats<T>(
        &self,
        work: impl Future<Output = T>,
    ) -> Result<T, Failure> {
        let mut work = std::pin::pin!(work);
        loop {
            match timeout(HEARTBEAT, &mut work).await {
                Ok(done) => return Ok(done),
                Err(_) => self.send(&Reply::Working).await?,
            }
        }
    }
}

impl CallServer {
    pub(super) async fn run(self: Arc<Self>, mut calls: mpsc::Receiver<IncomingCall>) {
        while let Some(IncomingCall { from, head, call }) = calls.recv().await {
            let call_state = self.outbound.call_state();
            match self.admit(from, &head, &call_state) {
                Ok((head, permit)) => drop(tokio::spawn(
                    Arc::clone(&self).serve(call, from, head, permit, call_state),
                )),
                Err(failure) => {
                    miner_call_ended(Err(failure));
                    call.refuse(&Reply::Failure(failure).encode());
                }
            }
        }
    }

    fn admit(
        &self,
        from: Hotkey,
        head: &[u8],
        call_state: &CallState,
    ) -> Result<(Head, Permit), Failure> {
        let caller = call_state.callers.get(from).ok_or(Failure::Declined)?;
        let head = Head::parse(head).ok_or(Failure::Invalid)?;
        if head.route.is_some_and(|route| route.task() != call_state.subnet.task) {
            return Err(Failure::Invalid);
        }
        if call_state.is_validator {
            return Err(Failure::NoWorker);
        }

        let workers = &self.node.workers;
        let worker = workers.running().ok_or(Failure::NoWorker)?;
        // The caller, this node and its worker learn of a switch at different times.
        let track = &head.track;
        if track.is_some() && (*track != call_state.own_track || *track != worker.track()) {
            return Err(Failure::NotReady);
        }
        if head.is_copy && !worker.survives_endless_call() {
            return Err(Failure::NoCopies);
        }
        if let Some(model) = workers.model_server() {
            model.follow(&call_state.subnet.model);
        }

        let capacity =
            match workers.model_server().and_then(|model| Some((model, model.described()?))) {
                Some((model, described)) => model.options.user_capacity(&described),
                None if workers.model_server().is_some() && head.route.is_some() => {
                    return Err(Failure::NotReady);
                }
                None => {
                    let slots = match &*worker.state().borrow() {
                        ganglion_worker::WorkerState::Ready(info) => {
                            (info.max_concurrency as usize / 2).max(1)
                        }
                        // An external task can wait for the worker to restart, but a user's call is
                        // better served by another miner.
                        _ if head.route.is_none() => 1,
                        _ => return Err(Failure::NotReady),
                    };
                    slots + slots.clamp(*WORKER_QUEUE.start(), *WORKER_QUEUE.end())
                }
            };

        workers.admission().set_capacity(capacity);
        let permit = workers.admission().admit(from, caller).ok_or(Failure::Busy)?;
        if self.conduct == Conduct::Closed {
            return Err(Failure::Busy);
        }
        Ok((head, permit))
    }

    async fn serve(
        self: Arc<Self>,
        call: Call,
        from: Hotkey,
        head: Head,
        permit: Permit,
        call_state: Arc<CallState>,
    ) {
        let limit = Duration::from_millis(head.deadline_ms.into()).min(self.time_limit);
        let admitted = Admitted { from, limit, head, call: &call, permit, call_state };
        let result = tokio::select! {
            biased;
            result = timeout(limit, self.answer(&admitted)) => result.unwrap_or(Err(Failure::Timeout)),
            () = call.closed() => Err(Failure::Disconnected),
            () = admitted.permit.evicted() => Err(Failure::Busy),
            () = self.switched(&admitted), if admitted.call_state.own_track.is_some() => Err(Failure::NotReady),
        };

        // Release the slot before the final reply, so that the caller's next call finds it free.
        drop(admitted);
        miner_call_ended(result.as_ref().map(drop).map_err(|failure| *failure));
        let last = result.map_or_else(Reply::Failure, Reply::End).encode();
        let _ = timeout(SEND_TIME, call.send(&last)).await;
    }

    /// Returns whether this miner has left the track on which it admitted `call`.
    fn has_switched(&self, call: &Admitted<'_>) -> bool {
        let track = &call.call_state.own_track;
        track.is_some() && *track != self.outbound.call_state().own_track
    }

    /// Waits for such a switch. The call would then take a slot that the new track's probes expect.
    async fn switched(&self, call: &Admitted<'_>) {
        while !self.has_switched(call) {
            sleep(HEARTBEAT / 4).await;
        }
    }

    async fn answer(&self, call: &Admitted<'_>) -> Result<End, Failure> {
        let subnet = &call.call_state.subnet;
        let received = outbound::receive(call.call, subnet.input_limit, &self.budget).await;
        let (body, _held) = received.map_err(|failure| {
            if failure == Failure::Overloaded { Failure::Busy } else { failure }
        })?;
        let Some(route) = call.head.route else {
            return Box::pin(self.answer_task(call, body)).await;
        };

        let mut request = Request::parse(route, &body).map_err(|_| Failure::Invalid)?;
        drop(body);
        if !self.pack.is_none_or(|pack| pack.admit(&mut request, &call.call_state.params)) {
            return Err(Failure::Declined);
        }

        let digest = receipt::digest(
            &call.from,
            call.head.nonce,
            route,
            &std::mem::take(&mut request.canonical),
        );

        if route != Route::Embeddings && request.count() > 1 {
            call.permit.is_wide();
        }
        let mut output = Output::new(&request, subnet.output_limit);
        match self.model_for(call.from, &request) {
            Some(model) => ask_server(model, call, request, &mut output).await?,
            None => Box::pin(super::worker::ask(&self.node, call, &request, &mut output)).await?,
        }

        let finish = output.reasons().map_err(|_| Failure::Failed)?;
        if route == Route::Embeddings {
            call.send(&Reply::Vectors(output.vectors().to_vec())).await?;
        }
        let receipt = self.sign(digest, &canonical::output(&output));
        Ok(End { finish, usage: output.usage, receipt, details: output.usage_details() })
    }

    async fn answer_task(&self, call: &Admitted<'_>, input: Bytes) -> Result<End, Failure> {
        let digest = request_digest(&call.from, call.head.nonce, &self.node.task, &input);
        let output =
            call.with_heartbeats(self.node.forward(call.from, input.into(), call.limit)).await??;
        // A task may have waited for the worker while that restarted for another track.
        if self.has_switched(call) {
            return Err(Failure::NotReady);
        }
        let receipt = self.sign(digest, &output);
        call.send(&Reply::Output(output.into())).await?;
        Ok(End { receipt, ..End::default() })
    }

    fn model_for(&self, caller: Hotkey, request: &Request) -> Option<&ModelServer> {
        if let Conduct::TwoFaced { sampled_only, .. } = self.conduct {
            let state = self.node.view.state();
            let role = state.uid_of(&caller).and_then(|uid| Some(state.participant(uid)?.role));
            if role != Some(Role::Validator) && !(sampled_only && request.is_greedy()) {
                return self.cheap.as_deref();
            }
        }
        self.node.workers.model_server().map(Arc::as_ref)
    }

    fn sign(&self, request: Digest, output: &[u8]) -> String {
        let statement =
            receipt::statement(self.outbound.call_state().subnet.me, request, output, now_ms());
        hex::encode(
            Item::sign(self.node.subnet, Body::Receipt(statement), &self.node.key).to_bytes(),
        )
    }
}

/// Sends the request to the model server and relays its answer. Applies backpressure: reading from
/// the server pauses while the caller is not reading.
async fn ask_server(
    model: &ModelServer,
    call: &Admitted<'_>,
    request: Request,
    output: &mut Output,
) -> Result<(), Failure> {
    let _running = model.traffic.begin();
    let described = model.described().ok_or(Failure::NotReady)?;
    let failure = |error| model.failure(&error);
    let asking = model.server.ask(&request, &described.model);
    let mut response = call.with_heartbeats(asking).await?.map_err(failure)?;
    let is_stream = request.stream;
    drop(request);

    let mut deltas = Vec::new();
    let mut kept_alive_at = Instant::now();
    while call.with_heartbeats(response.step(output, &mut deltas)).await?.map_err(failure)? {
        if deltas.is_empty() && kept_alive_at.elapsed() >= HEARTBEAT / 4 {
            call.send_encoded(KEPT_ALIVE).await?;
            kept_alive_at = Instant::now();
        }
        if !is_stream {
            deltas.dedup_by(|next, first| {
                let joins = next.index == first.index && next.is_text();
                if joins {
                    first.content.push_str(&next.content);
                }
                joins
            });
        }
        call.send_deltas(&mut deltas).await?;
    }
    Ok(())
}
