//! `GET /healthz` and `GET /readyz`.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::IntoResponse;
use ganglion_api::condition::{Notice, NoticeLevel};
use ganglion_api::rounds::RoundProblem;
use ganglion_api::states::{NodeRole, Phase};
use ganglion_api::types::{MarkingReport, Ready};
use ganglion_runtime::WorkerHealth;
use ganglion_runtime::status::condition::{Condition, missing_text};
use ganglion_runtime::status::quorum::stake_to_halt;
use ganglion_runtime::status::view::{Snapshot, stranded_text};
use ganglion_subnet::close::SigningState;
use ganglion_types::Coldkey;

use super::access::Access;
use super::privacy::hides_worker_texts;
use super::{App, Shared};

/// A driver stalled for this long makes the node not ready. It exceeds the slowest normal step,
/// such as closing a large epoch or writing to a busy disk.
const NOT_READY_AFTER: Duration = Duration::from_secs(15);
/// A driver stalled for this long fails the liveness probe. It exceeds the five minutes allowed for
/// reopening the store.
const NOT_LIVE_AFTER: Duration = Duration::from_secs(600);

/// A missed epoch stops being a warning once this many later epochs are certified.
const MISSED_WARNING_EPOCHS: u64 = 10;

const NO_PEERS: &str = "no peer is connected. Check that the configured bootnodes are running and \
                        reachable, and that `listen` is not on loopback if they are on other machines";

/// Liveness probe: fails only if the node needs a restart. For readiness, see `/readyz`.
#[utoipa::path(
    get, path = "/healthz", operation_id = "live", tag = "health",
    responses(
        (status = 200, description = "The node is alive.", body = String, content_type = "text/plain"),
        (status = 503, description = "The node has been stalled for ten minutes.", body = String, content_type = "text/plain"),
    )
)]
pub(super) async fn live(State(app): Shared) -> (StatusCode, &'static str) {
    liveness(app.context.view.still())
}

fn liveness(stalled_for: Duration) -> (StatusCode, &'static str) {
    if stalled_for < NOT_LIVE_AFTER {
        (StatusCode::OK, "ok\n")
    } else {
        (StatusCode::SERVICE_UNAVAILABLE, "the node is stalled: restart it\n")
    }
}

/// Readiness probe: whether the node can perform its role.
#[utoipa::path(
    get, path = "/readyz", operation_id = "ready", tag = "health",
    responses(
        (status = 200, description = "The node is ready.", body = Ready),
        (status = 503, description = "The node is not ready; the body lists the reasons.", body = Ready),
    )
)]
pub(super) async fn ready(State(app): Shared, headers: HeaderMap) -> impl IntoResponse {
    probe_response(readiness(&app, text_access(&app, &headers, Access::Full)))
}

/// Downgrades `access` to public if worker messages could reveal a private submission to the
/// caller.
pub(super) fn text_access(app: &App, headers: &HeaderMap, access: Access) -> Access {
    if hides_worker_texts(app, headers) { Access::Public { playground: false } } else { access }
}

/// Serves the readiness probe on the metrics listener, without worker messages.
pub(super) async fn ready_in_public(State(app): Shared) -> impl IntoResponse {
    probe_response(readiness(&app, Access::Public { playground: false }))
}

fn probe_response(ready: Ready) -> (StatusCode, Json<Ready>) {
    let status = if ready.ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    (status, Json(ready))
}

/// Returns whether the node is ready, for the readiness metric.
pub(super) fn is_ready(app: &App) -> bool {
    readiness(app, Access::Full).ready
}

/// Builds the readiness report. Public callers get no text from a worker or the file system, which
/// may contain paths or secrets.
pub(super) fn readiness(app: &App, access: Access) -> Ready {
    let peers = app.context.network.peers();
    let connected = peers.iter().filter(|peer| peer.connected).count();
    let view = &app.context.view;
    let mut now = app.now();
    let mut worker = (app.context.worker)();
    if access.is_public() {
        let withheld = || "details are not published".to_owned();
        now.storage = now.storage.map(|_| withheld());
        if let WorkerHealth::Failing { reason } = &mut worker {
            *reason = withheld();
        }
    }
    let notices =
        if access.is_public() { view.notices().list_public() } else { view.notices().list() };
    let reasons = reasons_not_ready(&now, view.still(), connected, &worker, &notices);
    let mut warnings = warnings(&now, &view.condition(), &notices);
    warnings.extend(marking_warning(&now));
    if !access.is_public()
        && let Some((epoch, problems)) = view.rounds().last_problems()
    {
        let warning = |problem: RoundProblem| format!("round {epoch}: {}", problem.message);
        warnings.extend(problems.into_iter().map(warning));
    }
    Ready { ready: reasons.is_empty(), reasons, warnings }
}

/// Returns the text of the notice with `code`, if its level is `Problem`.
fn problem(notices: &[Notice], code: &str) -> Option<String> {
    let is_match = |notice: &&Notice| notice.code == code && notice.level == NoticeLevel::Problem;
    notices.iter().find(is_match).map(|notice| notice.text.clone())
}

/// Returns the reasons why the node is not ready. A notice that names the cause of missing peers or
/// of a failing worker replaces the general reason. The worker's reason comes last, and `join`
/// relies on that.
fn reasons_not_ready(
    now: &Snapshot,
    stalled_for: Duration,
    connected: usize,
    worker: &WorkerHealth,
    notices: &[Notice],
) -> Vec<String> {
    let mismatch = problem(notices, "other_subnet").or_else(|| problem(notices, "wrong_peer_id"));
    let mut reasons = Vec::from_iter(mismatch.clone());
    if stalled_for >= NOT_READY_AFTER {
        reasons.push(format!(
            "the node has been stalled for {} s, so the rest of this report is stale. Check \
             that its disk responds; if it does, restart the node",
            stalled_for.as_secs()
        ));
    }
    if let Some(reason) = &now.halted {
        reasons.push(format!(
            "the node has stopped: {reason}. Keep its data directory and its log, which show what \
             diverged; then restart it, with a newer version if there is one"
        ));
    }
    if let Some(reason) = &now.storage {
        reasons.push(format!(
            "the disk is not writable: {reason}. Signing is paused. Free disk space or remount \
             it read-write; the node resumes within seconds"
        ));
    }

    if now.phase == Phase::Joining {
        reasons.push(
            "joining from a snapshot: see /v1/status for progress. No action is needed".into(),
        );
    } else if let Some(best) = now.behind {
        let epoch = now.state.epoch();
        reasons.push(format!(
            "catching up: epoch {epoch} of {best} is done. No action is needed; if progress \
             stops, see /v1/peers and the log"
        ));
    } else if now.phase == Phase::CatchingUp {
        reasons.push("catching up with its peers. No action is needed".into());
    }
    if let Some(stranded) = &now.stranded {
        reasons.push(stranded_text(stranded));
    }

    // The only participant of a subnet needs no peers.
    let alone = now.state.participants().count() == 1 && now.uid().is_some();
    if connected == 0 && !alone && mismatch.is_none() {
        reasons.push(NO_PEERS.into());
    }
    if now.uid().is_some() && !now.signing && now.halted.is_none() && now.storage.is_none() {
        reasons.push(not_signing(now.signing_state));
    }

    let unhealthy = problem(notices, "worker_unhealthy");
    match worker {
        WorkerHealth::Failing { reason } if unhealthy.is_none() => reasons.push(format!(
            "the worker is failing: {reason}. It is restarted with backoff; run its command \
             by hand to see its output, and check the log",
            reason = reason.trim_end().trim_end_matches('.')
        )),
        WorkerHealth::Starting if now.role() != NodeRole::Observer => {
            reasons.push("the worker is starting: loading or training takes a while".into());
        }
        WorkerHealth::None if needs_worker(now) => reasons.push(format!(
            "a {} without a worker earns nothing: set `worker` or `worker_command` in node.toml",
            now.role()
        )),
        _ => {}
    }
    reasons.extend(unhealthy);
    reasons
}

/// Returns the warnings about the subnet.
///
/// A halt is only a warning: a load balancer must not drop the nodes that can report it.
fn warnings(now: &Snapshot, condition: &Condition, notices: &[Notice]) -> Vec<String> {
    let halt = notices.iter().find(|it| it.code == "halted").map(|it| it.text.clone());
    let low_stake = if halt.is_none() { low_stake_warning(now, condition) } else { None };
    let others = ledger_warnings(now).into_iter().chain(missed_warning(now));
    let not_scoring = notices
        .iter()
        .find(|notice| notice.code == "not_scoring" && notice.level == NoticeLevel::Warning)
        .map(|notice| notice.text.clone());
    halt.into_iter().chain(not_scoring).chain(others).chain(low_stake).collect()
}

fn low_stake_warning(now: &Snapshot, condition: &Condition) -> Option<String> {
    let presence = condition.presence.as_ref().filter(|presence| presence.percent() < 80)?;
    let risk = if presence.can_certify() {
        "certification needs more than two thirds".into()
    } else {
        format!("epoch {} cannot be certified without more", now.state.next_epoch())
    };
    let percent = presence.percent();
    let missing = missing_text(presence);
    Some(format!("only {percent} % of the stake is online: {risk}. Missing: {missing}"))
}

fn missed_warning(now: &Snapshot) -> Option<String> {
    let last = now.missed.last()?;
    if now.state.epoch().get() >= last.get().saturating_add(MISSED_WARNING_EPOCHS) {
        return None;
    }
    Some(match now.missed.len() {
        1 => format!("1 epoch was missed since the node started: epoch {last}"),
        count => format!("{count} epochs were missed since the node started, the last was {last}"),
    })
}

fn needs_worker(now: &Snapshot) -> bool {
    let rules = now.state.hyperparameters().extensions;
    match now.role() {
        NodeRole::Validator => !rules.external_weights,
        NodeRole::Miner => rules.has_live_rounds(),
        _ => false,
    }
}

/// Returns a warning if the subnet uses external weights and this validator has stopped publishing
/// them.
fn lacks_weights(now: &Snapshot) -> Option<String> {
    let state = &now.state;
    if !state.hyperparameters().extensions.external_weights {
        return None;
    }
    let uid = now.uid()?;
    let lag = state.hyperparameters().weights_rate_limit.saturating_add(2);
    let is_stale = state.last_statement(uid).get().saturating_add(lag) < state.epoch().get();
    (is_stale && state.participant(uid)?.is_member()).then(|| {
        format!(
            "this validator has published no weights since epoch {}, and earns no dividends without \
             them. Check that its program runs and calls POST /v1/weights or `ganglion set-weights`",
            state.last_statement(uid)
        )
    })
}

fn not_signing(state: SigningState) -> String {
    let reason = state.reason();
    // A mute or waiting validator's reason includes its remedy.
    if state.is_mute() || state.awaits_history() || state == SigningState::KeyInUse {
        return format!("signs nothing: {reason}");
    }
    format!(
        "signs nothing: {reason}. This prevents double signing, and normally ends by itself within \
         a few epoch lengths; if it does not, see the log"
    )
}

/// While the node is behind, warnings about the ledger would describe a past state of it.
fn is_behind(now: &Snapshot) -> bool {
    now.phase == Phase::Joining || now.behind.is_some() || now.stranded.is_some()
}

fn ledger_warnings(now: &Snapshot) -> Vec<String> {
    let state = &now.state;
    if is_behind(now) {
        return Vec::new();
    }

    let mut warnings: Vec<String> = lacks_weights(now).into_iter().collect();
    let members = state.participants().filter(|(_, member)| member.is_member());
    let members: Vec<_> =
        members.map(|(uid, member)| (uid, member.coldkey, member.stake.get())).collect();
    let total: u64 = members.iter().fold(0, |sum, member| sum.saturating_add(member.2));
    let halts = |stake: u64| members.len() > 1 && stake >= stake_to_halt(total);
    let percent = |stake: u64| u128::from(stake) * 100 / u128::from(total.max(1));
    for (uid, _, stake) in members.iter().filter(|member| halts(member.2)) {
        warnings.push(format!(
            "uid {uid} alone holds {} % of the committee's stake: no epoch is certified without it. \
             Add stake to other validators to reduce this risk",
            percent(*stake)
        ));
    }

    let mut owners: BTreeMap<Coldkey, (usize, u64)> = BTreeMap::new();
    for (_, coldkey, stake) in &members {
        let owner = owners.entry(*coldkey).or_default();
        *owner = (owner.0 + 1, owner.1.saturating_add(*stake));
    }
    for (coldkey, (count, stake)) in owners {
        if count > 1 && halts(stake) {
            let percent = percent(stake);
            warnings.push(format!(
                "coldkey {coldkey} holds {percent} % of the committee's stake on {count} validators: \
                 together they can halt the subnet"
            ));
        }
    }

    warnings
}

/// Returns a warning if this validator is near or below a cross-marking floor, even if its factor
/// is not applied yet.
fn marking_warning(now: &Snapshot) -> Option<String> {
    if is_behind(now) {
        return None;
    }
    let result = now.result.as_ref()?;
    let own = result.rows.iter().find(|row| row.hotkey == now.hotkey)?;
    let report = Some(MarkingReport::from(own.marking?)).filter(MarkingReport::has_low_headroom)?;
    Some(format!("cross-marking of uid {}: {}", own.uid, report.reason.trim_end_matches('.')))
}

#[cfg(test)]
mod tests {
    use ganglion_runtime::fixture::{close, genesis, hotkey};
    use ganglion_runtime::status::view::View;

    use super::*;

    #[test]
    fn a_wrong_subnet_replaces_the_no_peers_reason_and_a_halt_is_a_warning() {
        let view = View::new(hotkey(9), genesis(true));
        let reasons = |connected| {
            let notices = view.notices().list();
            reasons_not_ready(&view.now(), Duration::ZERO, connected, &WorkerHealth::None, &notices)
        };
        assert_eq!(reasons(0), [NO_PEERS]);
        view.notices().set("halted", NoticeLevel::Problem, "Halted.".into());
        assert!(reasons(1).is_empty());
        assert_eq!(warnings(&view.now(), &view.condition(), &view.notices().list())[0], "Halted.");
        view.notices().set("other_subnet", NoticeLevel::Problem, "Another subnet.".into());
        assert_eq!(reasons(0), ["Another subnet."]);
    }

    #[test]
    fn a_missed_epoch_is_a_warning_only_until_ten_more_are_certified() {
        let view = View::new(hotkey(1), genesis(true));
        view.update(|now| now.missed.push(now.state.next_epoch()));
        for _ in 0..=MISSED_WARNING_EPOCHS {
            assert!(missed_warning(&view.now()).is_some());
            view.update(|now| now.state = close(&now.state, Vec::new()).state);
        }
        assert_eq!(missed_warning(&view.now()), None);
    }

    #[test]
    fn a_stalled_driver_fails_readiness_first_and_liveness_later() {
        let view = View::new(hotkey(1), genesis(true));
        view.update(|view| view.signing = true);
        let reasons = |stall| reasons_not_ready(&view.now(), stall, 1, &WorkerHealth::Ready, &[]);
        assert_eq!(reasons(Duration::from_secs(14)), [""; 0]);
        let [reason] = &reasons(Duration::from_secs(16))[..] else { panic!("one reason") };
        assert!(reason.starts_with("the node has been stalled for 16 s"), "{reason}");
        assert_eq!(liveness(Duration::from_secs(301)).0, StatusCode::OK);
        assert_eq!(liveness(Duration::from_secs(601)).0, StatusCode::SERVICE_UNAVAILABLE);
    }
}
