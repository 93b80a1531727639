//! Provides the gateway with its view of the subnet and its transport to miners.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use ganglion_api::states::NodeRole;
use ganglion_base::lock;
use ganglion_gateway::budget::{Budget, FREE_BYTES, Held};
use ganglion_gateway::wire::{Failure, SILENCE};
use ganglion_gateway::{Link, Miner, Node, Subnet, Track};
use ganglion_p2p::{self as p2p, CallError};
use ganglion_types::{Epoch, Hotkey, Role};
use serde_json::Value;

use super::callers::Callers;
use super::tracks;
use crate::status::view::{Snapshot, View};

/// The values that calls need from the certified state, computed once per epoch.
#[derive(Debug)]
pub(super) struct CallState {
    epoch: Epoch,
    /// The subnet with all its miners, and with the model of this node's track.
    pub(super) subnet: Arc<Subnet>,
    pub(super) tracks: Vec<Arc<Track>>,
    /// The name of this node's track.
    pub(super) own_track: Option<String>,
    /// The task params of this node's track; null if it has none.
    pub(super) params: Value,
    pub(super) callers: Callers,
    /// The reason why miners do not serve this node's calls; `None` if they do.
    refusal: Option<String>,
    pub(super) is_validator: bool,
}

impl CallState {
    /// Returns whether miners serve this hotkey's calls.
    pub(super) fn may_call(&self, hotkey: &Hotkey) -> bool {
        self.callers.get(*hotkey).is_some()
    }

    /// Returns a miner's track, unless that is retired.
    pub(super) fn track_of(&self, miner: &Hotkey) -> Option<&Arc<Track>> {
        self.tracks.iter().find(|track| track.subnet.miners.iter().any(|own| own.hotkey == *miner))
    }

    fn of(now: &Snapshot) -> Self {
        let state = &now.state;
        let manifest = state.manifest();
        let own_track = tracks::of(state, &now.hotkey);
        let params = tracks::params(own_track);

        // Other tracks' miners can shift an incentive, but not the pay. Under the leader rule, the
        // pay would leave no miner to fail over to.
        let ranks_by_pay = own_track.name().is_some()
            && state.hyperparameters().emission.get() > 0
            && !state.hyperparameters().extensions.payout.is_some_and(|payout| payout.leader);
        let miners = state
            .participants()
            .filter(|(_, participant)| participant.role == Role::Miner)
            .map(|(uid, miner)| {
                // After a restart there is no epoch result yet. A miner's emission is then used
                // instead, since it is proportional to its incentive.
                let incentive = match &now.result {
                    // The result still describes the uid's previous holder or track.
                    Some(result) if state.scored_since(uid) >= result.header.epoch => 0,
                    Some(result) if ranks_by_pay => {
                        result.row(uid).map_or(0, |row| row.paid.get().min(u64::MAX / 100))
                    }
                    Some(result) => result.row(uid).map_or(0, |row| row.incentive.into()),
                    None => miner.emission.get().min(u64::MAX / 100),
                };
                Miner { uid: uid.get(), hotkey: miner.hotkey, incentive }
            });

        let subnet = Subnet {
            id: *state.subnet(),
            me: now.hotkey,
            task: manifest.task.task_type.clone(),
            model: ganglion_packs::model_name(&manifest.task.task_type, &params).to_owned(),
            context_length: params["context_length"].as_u64(),
            created: manifest.genesis_time / 1_000,
            epoch: Duration::from_millis(state.timing().epoch_ms),
            input_limit: manifest.task.input_limit() as usize,
            output_limit: manifest.task.output_limit() as usize,
            miners: miners.collect(),
        };
        Self {
            epoch: state.epoch(),
            tracks: tracks::divide(state, &subnet),
            own_track: own_track.name().map(Into::into),
            subnet: Arc::new(subnet),
            params,
            callers: Callers::of(state),
            refusal: super::serving::refusal(state, &now.hotkey),
            is_validator: now.role() == NodeRole::Validator,
        }
    }
}

#[derive(Debug)]
pub(super) struct Outbound {
    network: p2p::Handle,
    view: View,
    call_state: Mutex<Arc<CallState>>,
}

impl Outbound {
    pub(super) fn new(network: p2p::Handle, view: View) -> Self {
        Self { network, call_state: Mutex::new(Arc::new(view.read(CallState::of))), view }
    }

    pub(super) fn call_state(&self) -> Arc<CallState> {
        let mut call_state = lock(&self.call_state);
        self.view.read(|now| {
            if now.state.epoch() != call_state.epoch {
                *call_state = Arc::new(CallState::of(now));
            }
        });
        Arc::clone(&call_state)
    }
}

impl Node for Outbound {
    fn subnet(&self) -> Arc<Subnet> {
        Arc::clone(&self.call_state().subnet)
    }

    fn tracks(&self) -> Vec<Arc<Track>> {
        self.call_state().tracks.clone()
    }

    fn miners_admit(&self, request: &ganglion_openai::Request) -> bool {
        let pack = crate::rounds::workers::pack_of(&self.view.state().manifest().task);
        pack.is_none_or(|pack| pack.admit(&mut request.clone(), &self.call_state().params))
    }

    fn refusal(&self) -> Option<String> {
        self.call_state().refusal.clone()
    }

    fn call<'a>(
        &'a self,
        miner: Hotkey,
        head: &'a [u8],
    ) -> BoxFuture<'a, Result<Box<dyn Link>, Failure>> {
        Box::pin(async move {
            let call = self.network.call(miner, head).await.map_err(failure)?;
            Ok(Box::new(Wire(call)) as Box<dyn Link>)
        })
    }
}

const fn failure(error: CallError) -> Failure {
    match error {
        CallError::Unreachable => Failure::Unreachable,
        CallError::Unsupported => Failure::Unsupported,
        CallError::Busy => Failure::Busy,
        CallError::TooLarge => Failure::TooLarge,
        CallError::Closed => Failure::Disconnected,
    }
}

/// Receives the next message of a call, of at most `limit` bytes. Returns it with the memory
/// reserved for it from `budget`.
pub(super) async fn receive(
    call: &p2p::Call,
    limit: usize,
    budget: &Budget,
) -> Result<(Bytes, Held), Failure> {
    /// Minimum number of bytes that must arrive in each `SILENCE` period, or the call counts as
    /// disconnected.
    const PROGRESS_BYTES: usize = 16 << 10;
    let mut held = budget.hold();
    let mut allowed = limit.min(FREE_BYTES);
    let mut arrived = 0;
    loop {
        match tokio::time::timeout(SILENCE, call.receive(allowed)).await {
            Ok(Err(CallError::TooLarge)) if call.progress().1 <= limit => {
                allowed = call.progress().1;
                // Reserve twice the size, because the parsed form needs about as much memory again.
                if !held.grow_to(2 * allowed) {
                    return Err(Failure::Overloaded);
                }
            }
            Ok(message) => return Ok((message.map_err(failure)?, held)),
            Err(_) if call.progress().0 >= arrived + PROGRESS_BYTES => arrived = call.progress().0,
            Err(_) => return Err(Failure::Disconnected),
        }
    }
}

struct Wire(p2p::Call);

impl Link for Wire {
    fn send<'a>(&'a self, message: &'a [u8]) -> BoxFuture<'a, ()> {
        // A send error is ignored. If the miner has ended the call, the next received message gives
        // the reason.
        Box::pin(async move { self.0.send(message).await.unwrap_or_default() })
    }

    fn receive<'a>(
        &'a self,
        limit: usize,
        budget: &'a Budget,
    ) -> BoxFuture<'a, Result<Bytes, Failure>> {
        Box::pin(async move { Ok(receive(&self.0, limit, budget).await?.0) })
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::{hotkey, result_row};
    use ganglion_consensus::ledger::{EpochResult, ResultHeader, ResultRow, State};
    use ganglion_types::Rao;

    use super::*;
    use crate::calls::service::tests::on_track;

    #[test]
    fn a_track_lists_its_own_miners_by_their_pay() {
        let mut now = View::new(hotkey(1), State::clone(&on_track(1))).now();
        now.result = Some(Arc::new(EpochResult {
            header: ResultHeader { epoch: Epoch::new(1), ..ResultHeader::default() },
            rows: vec![ResultRow { incentive: 0, paid: Rao::new(7), ..result_row(2) }],
        }));

        let tracks = CallState::of(&now).tracks;
        assert!(tracks[0].subnet.miners.is_empty());
        assert_eq!(tracks[1].subnet.miners, [Miner { uid: 2, hotkey: hotkey(3), incentive: 7 }]);
        assert_eq!(tracks[1].subnet.model, "b", "both tracks have the model's name");
    }
}
