//! `GET /v1/status`.

use axum::extract::State;
use axum::{Extension, Json};
use ganglion_api::types::{Amount, ForkSeen, JoinStatus, Status, SyncStatus};
use ganglion_persist::snapshots::join::Joining;
use ganglion_runtime::WorkerHealth;
use ganglion_runtime::driver::lag::stall_reason;
use ganglion_runtime::status::connectivity::connectivity;
use ganglion_runtime::status::outcomes::own_outcomes;
use ganglion_runtime::status::own_track::own_track;
use ganglion_runtime::status::quorum::{stake_to_certify, stake_to_halt};
use ganglion_runtime::status::view::Snapshot;
use ganglion_subnet::SyncProgress;
use ganglion_types::{Canonical as _, Epoch, Fork, hex};
use ganglion_worker::WorkerHandle;

use crate::access::Access;
use crate::{App, Shared, until_ms};

/// This node and its subnet: epoch, phase, stake online, peers, worker and notices.
#[utoipa::path(
    get, path = "/status", operation_id = "status", tag = "node",
    responses((status = 200, description = "The current status.", body = Status))
)]
pub(crate) async fn get(State(app): Shared, Extension(access): Extension<Access>) -> Json<Status> {
    Json(status(&app, access))
}

pub(super) fn status(app: &App, access: Access) -> Status {
    let condition = app.context.view.condition();
    let notices = app.context.view.notices();
    let worker = (app.context.worker)();
    // The last line of a scorer that crashed can quote a private submission or input.
    let shows_log = worker == WorkerHealth::Starting
        && !access.is_public()
        && !crate::privacy::has_private_texts(app);
    let log =
        if shows_log { app.context.view.worker().and_then(WorkerHandle::last_line) } else { None };

    let view = &app.context.view;
    let mut report = Status {
        current: condition.current,
        presence: condition.presence,
        scoring: condition.scoring,
        notices: if access.is_public() { notices.list_public() } else { notices.list() },
        network: Some(connectivity(view, &*app.context.network)),
        track: own_track(view),
        outcomes: own_outcomes(view),
        // Borrow the view instead of copying it: it has thousands of receipts, and clients poll
        // this route.
        ..view.read(|now| node(app, now, worker, log))
    };

    if report.signing
        && let Some(reason) = stall_reason(view)
    {
        report.signing = false;
        report.signing_reason = reason.into();
    }
    report
}

/// Returns the fields that come from one snapshot of the view.
fn node(app: &App, now: &Snapshot, worker: WorkerHealth, worker_log: Option<String>) -> Status {
    let network = &app.context.network;
    let manifest = now.state.manifest();
    let peer_id = network.peer_id();
    let committee = now.state.committee();
    let total = committee.iter().fold(0_u64, |sum, member| sum.saturating_add(member.stake.get()));
    let (epoch, cut) = now.head();
    let (signing, signing_reason) = if committee.iter().any(|member| member.hotkey == now.hotkey) {
        (now.signing, now.signing_state.reason())
    } else {
        (false, "not in the committee")
    };

    Status {
        version: env!("CARGO_PKG_VERSION").into(),
        subnet: now.state.subnet().to_hex(),
        name: manifest.name.clone(),
        hotkey: now.hotkey.to_string(),
        role: now.role(),
        uid: now.uid().map(|uid| uid.get()),
        submit_from: now.uid().and_then(|uid| now.state.paused_until(uid)).map(|epoch| epoch.get()),
        listen: network.listen().iter().map(|at| format!("{at}/p2p/{peer_id}")).collect(),
        reach: network.reach(),
        peer_id,
        reserves_nonces: true,
        epoch: epoch.get(),
        cut: cut.to_hex(),
        closing: now.state.next_epoch().get(),
        phase: now.phase.clone(),
        deadline_in_ms: until_ms(now.deadline),
        epoch_ms: now.state.timing().epoch_ms,
        genesis_time: manifest.genesis_time,
        round: now.round,
        signing,
        signing_reason: signing_reason.into(),
        peers: network.peers().iter().filter(|peer| peer.connected).count(),
        missed: u64::try_from(now.missed.len()).unwrap_or(u64::MAX),
        behind: now.behind.map(|epoch| epoch.get()),
        sync: now.following.as_ref().map(sync),
        joining: now.joining.as_ref().map(joining),
        stake_seen_rao: Amount(now.stake_seen.0),
        stake_total_rao: Amount(total),
        stake_to_halt_rao: Amount(stake_to_halt(total)),
        stake_to_certify_rao: Amount(stake_to_certify(total)),
        budget_rao: Amount(now.state.hyperparameters().emission.get()),
        difficulty: now.state.chain().difficulty,
        task: manifest.task.task_type.clone(),
        worker: worker.status(),
        worker_log,
        forks: now.forks.iter().map(|(epoch, fork)| fork_seen(*epoch, fork.as_deref())).collect(),
        halted: now.halted.clone(),
        ..Status::default()
    }
}

pub(super) fn fork_seen(epoch: Epoch, fork: Option<&Fork>) -> ForkSeen {
    let cuts = fork.iter().flat_map(|fork| [fork.first.0.id(), fork.second.0.id()]);
    ForkSeen {
        epoch: epoch.get(),
        cuts: cuts.map(|cut| cut.to_hex()).collect(),
        proof: fork.map_or_default(|fork| hex(&fork.to_bytes())),
    }
}

fn joining(now: &Joining) -> JoinStatus {
    let Joining { cut, epoch, chunks, chunks_all, bytes, bytes_all, bytes_per_second } = *now;
    let eta_s = now.eta_s();
    JoinStatus { cut, epoch, chunks, chunks_all, bytes, bytes_all, bytes_per_second, eta_s }
}

fn sync(following: &SyncProgress) -> SyncStatus {
    // The rate is in epochs per 1,000 seconds, and far below 2^32.
    let rate = following.per_kilosecond.map(|rate| u32::try_from(rate).unwrap_or(u32::MAX));
    SyncStatus {
        verified: following.verified,
        left: following.left(),
        epochs_per_second: rate.map(|rate| f64::from(rate) / 1_000.0),
        eta_s: following.eta_ms().map(|ms| ms.div_ceil(1_000)),
    }
}
