//! `POST /v1/weights` and `GET /v1/weights` (`docs/spec/weights.md`).

use std::collections::BTreeSet;

use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use ganglion_api::own_weights::{DroppedWeight, OwnWeight, OwnWeights, SetWeights, scale};
use ganglion_base::diagnostics::Code;
use ganglion_consensus::ledger::{RowRules, State as Ledger};
use ganglion_runtime::rounds::report::revealed_epochs;
use ganglion_runtime::status::view::Snapshot;
use ganglion_subnet::supplied::{LOCAL_SUPPLIED, Supplied};
use ganglion_types::{Epoch, Hotkey, Uid};

use crate::guard::read_json;
use crate::{ApiError, App, Shared, token};

/// Maximum body size; enough for 4,096 hotkeys in indented JSON.
pub(crate) const BODY_BYTES: usize = 512 << 10;
const VALID_FOR_MAX: u64 = 1_000_000;
const DAY_MS: u64 = 86_400_000;

/// Weights by uid. A value is optional because JSON writers turn NaN into null.
type Entries = Vec<(Uid, Option<f64>)>;

/// Sets the weight vector that this validator publishes until it is replaced or expires.
#[utoipa::path(
    post, path = "/weights", operation_id = "set_weights", tag = "subnet",
    request_body = SetWeights,
    responses((status = 200, description = "The vector is stored.", body = OwnWeights)),
    security(("token" = []))
)]
pub(crate) async fn set(
    State(app): Shared,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<OwnWeights>, ApiError> {
    let request: SetWeights = read_json(&headers, body, BODY_BYTES).await.map_err(with_hint)?;
    // Serialize requests, so that each reads its own vector back from the store.
    let _guard = app.weights_lock.lock().await;
    let now = app.now();
    let signer = validator(&now)?;
    let (vector, dropped) = vector(&now.state, signer, &request)?;
    app.context.submit.supply(vector.clone()).await;
    let is_same =
        |found: &Supplied| found.valid_until == vector.valid_until && found.values == vector.values;
    let stored = app.read(stored).await?.filter(is_same);
    let stored =
        stored.ok_or_else(|| ApiError::busy("the node did not store the vector; try again"))?;
    let mut response = show(&now.state, signer, &stored);
    response.dropped = dropped;
    Ok(Json(response))
}

/// The weight vector that this validator got from its own program or from the worker method
/// `weigh`. Until it is revealed, this needs the token.
#[utoipa::path(
    get, path = "/weights", operation_id = "own_weights", tag = "subnet",
    responses((status = 200, description = "The last vector, which may have expired.", body = OwnWeights))
)]
pub(crate) async fn get(
    State(app): Shared,
    headers: HeaderMap,
) -> Result<Json<OwnWeights>, ApiError> {
    let now = app.now();
    let stored = app.read(stored).await?;
    let none = || ApiError::not_found("this node has been given no weights");
    let (signer, stored) = now.uid().zip(stored).ok_or_else(none)?;
    if token::allowed(&app, &headers).is_err() && !revealed_epochs(&app.context.view)(stored.since)
    {
        let message = "these weights are not revealed yet, so they need the token from api.token";
        return Err(ApiError::new(StatusCode::UNAUTHORIZED, message));
    }
    Ok(Json(show(&now.state, signer, &stored)))
}

fn stored(app: &App) -> Result<Option<Supplied>, ApiError> {
    Ok(app.reader()?.local(LOCAL_SUPPLIED)?.as_deref().and_then(Supplied::from_bytes))
}

fn with_hint(error: ApiError) -> ApiError {
    error.with_cause(&Code::WEIGHTS_INVALID)
}

fn invalid(message: impl Into<String>) -> ApiError {
    with_hint(ApiError::bad_request(message))
}

/// Returns this node's uid, or an error if it cannot publish external weights.
fn validator(now: &Snapshot) -> Result<Uid, ApiError> {
    if !now.state.hyperparameters().extensions.external_weights {
        let message = "this subnet's validators get their weights from rounds";
        return Err(ApiError::conflict(message).with_cause(&Code::WEIGHTS_NOT_EXTERNAL));
    }
    if now.behind.is_some() || now.joining.is_some() {
        return Err(ApiError::unavailable(
            "the node is catching up, so its metagraph is not current",
        ));
    }
    let is_member =
        |uid: &Uid| now.state.participant(*uid).is_some_and(|member| member.is_member());
    now.uid().filter(is_member).ok_or_else(|| {
        let message = format!("this node's key {} is not a validator with a permit", now.hotkey);
        ApiError::conflict(message).with_cause(&Code::WEIGHTS_NO_PERMIT)
    })
}

/// Returns the entries of a request by uid, and the epoch of the metagraph that they refer to.
fn entries(state: &Ledger, request: &SetWeights) -> Result<(Entries, Epoch), ApiError> {
    let (uids, values, epoch) = match request {
        SetWeights { weights: Some(weights), uids: None, values: None, epoch: None, .. } => {
            let entry = |(name, value): (&String, &Option<f64>)| Ok((uid_of(state, name)?, *value));
            return Ok((
                weights.iter().map(entry).collect::<Result<_, ApiError>>()?,
                state.epoch(),
            ));
        }
        SetWeights {
            weights: None,
            uids: Some(uids),
            values: Some(values),
            epoch: Some(epoch),
            ..
        } => (uids, values, Epoch::new(*epoch)),
        SetWeights { weights: None, uids: Some(_), values: Some(_), .. } => {
            return Err(invalid(format!(
                "`epoch` is missing: uids change hands, so give the epoch of their metagraph (now {})",
                state.epoch()
            )));
        }
        _ => return Err(invalid("give either `weights`, or `uids`, `values` and `epoch`")),
    };

    if uids.len() != values.len() {
        return Err(invalid(format!("there are {} uids but {} values", uids.len(), values.len())));
    }
    if epoch > state.epoch() {
        return Err(invalid(format!(
            "epoch {epoch} is not certified: the last is {}",
            state.epoch()
        )));
    }

    // An older metagraph may have had more uids, and a miner leaving must not invalidate a vector.
    let count = if epoch == state.epoch() {
        state.uid_count()
    } else {
        u16::try_from(ganglion_types::limits::UIDS).unwrap_or(u16::MAX)
    };
    if let Some(uid) = uids.iter().find(|uid| **uid >= count) {
        return Err(invalid(format!("unknown uid {uid}: the subnet has {}", state.uid_count())));
    }
    Ok((uids.iter().copied().map(Uid::new).zip(values.iter().copied()).collect(), epoch))
}

fn uid_of(state: &Ledger, name: &str) -> Result<Uid, ApiError> {
    let shown: String = name.chars().take(66).collect();
    let hotkey: Hotkey =
        name.parse().map_err(|_| invalid(format!("{shown:?} is not the address of a hotkey")))?;
    let uid = state.uid_behind(&state.acting_key(&hotkey));
    uid.ok_or_else(|| {
        invalid(format!("unknown hotkey {hotkey}: it has no uid in epoch {}", state.epoch()))
    })
}

/// Validates a request and builds its vector. Entries for the validator itself and for vacant or
/// reassigned uids are dropped, as on Bittensor's chain.
fn vector(
    state: &Ledger,
    signer: Uid,
    request: &SetWeights,
) -> Result<(Supplied, Vec<DroppedWeight>), ApiError> {
    let (entries, epoch) = entries(state, request)?;
    let rules = RowRules::to_write(state, signer);

    let mut seen = BTreeSet::new();
    let mut dropped = Vec::new();
    let mut hotkeys = Vec::new();
    let mut values = Vec::new();
    for (uid, value) in &entries {
        let Some(value) = value.filter(|value| value.is_finite() && *value >= 0.0) else {
            return Err(invalid(format!("the weight of uid {uid} is NaN, null or negative")));
        };
        if !seen.insert(uid) {
            return Err(invalid(format!("uid {uid} is given twice")));
        }
        let reason = match state.participant(*uid) {
            _ if value == 0.0 => continue,
            _ if *uid == rules.signer => "a validator cannot weigh itself".into(),
            None => "the uid is vacant".into(),
            Some(member) if member.registered_at > epoch => {
                format!("the uid changed hands in epoch {}", member.registered_at)
            }
            Some(member) => {
                hotkeys.push(member.hotkey);
                values.push(value);
                continue;
            }
        };
        let entry = DroppedWeight { uid: uid.get(), reason };
        dropped.push(entry);
    }

    // Miners that registered after `epoch` do not count towards the minimum number of entries.
    let known = state
        .participants()
        .filter(|(uid, member)| *uid != signer && member.registered_at <= epoch);
    let least = usize::from(rules.least).min(known.count()).max(1);
    if entries.len() < least {
        let count = entries.len();
        return Err(invalid(format!(
            "too few entries: {count}, but min_allowed_weights asks for {least}"
        )));
    }
    if values.is_empty() {
        return Err(invalid("no other participant has a weight above 0"));
    }

    let values = scale(&values).unwrap_or_default();
    let vector = Supplied::new(hotkeys.into_iter().zip(values), valid_until(state, request)?);
    vector.row(state, signer).map_err(|rule| invalid(rule.to_string()))?;
    Ok((vector, dropped))
}

fn valid_until(state: &Ledger, request: &SetWeights) -> Result<Epoch, ApiError> {
    let epochs = request.valid_for.unwrap_or(DAY_MS.div_ceil(state.timing().epoch_ms.max(1)));
    if !(1..=VALID_FOR_MAX).contains(&epochs) {
        return Err(invalid(format!("`valid_for` must be 1 to {VALID_FOR_MAX} epochs")));
    }
    Ok(Epoch::new(state.next_epoch().get().saturating_add(epochs)))
}

fn show(state: &Ledger, signer: Uid, vector: &Supplied) -> OwnWeights {
    let mut shown = OwnWeights {
        from_epoch: vector.since.get(),
        valid_until: vector.valid_until.get(),
        ..OwnWeights::default()
    };
    let linked = state.linked_hotkeys();
    for (uid, value) in vector.row(state, signer).unwrap_or_default() {
        if value == 0 {
            continue;
        }
        let Some(member) = state.participant(Uid::new(uid)) else { continue };
        let entry = OwnWeight {
            uid,
            value,
            hotkey: linked.get(&Uid::new(uid)).unwrap_or(&member.hotkey).to_string(),
        };
        shown.entries.push(entry);
    }
    shown
}
