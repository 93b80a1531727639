//! `POST /v1/ops` and `POST /v1/ops/check`.

use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::IntoResponse;
use ganglion_api::types::{EXCLUSIVE_NONCE, IDEMPOTENCY_KEY, OpCheck, SubmitOp, SubmittedOp};
use ganglion_base::diagnostics::Code;
use ganglion_config::address;
use ganglion_consensus::ledger::{
    self, Failure, Inadmissible, Outcome, Preflight, State as Ledger, ended_leads, violations,
};
use ganglion_runtime::driver::submit::SubmitError;
use ganglion_types::{
    Body as ItemBody, Canonical as _, Epoch, Item, Operation, RegistryOp, limits,
};

use super::lead_risks;
use crate::guard::read_json;
use crate::submitted_ops::{self, Claim};
use crate::{ApiError, BODY_BYTES_MAX, Shared};

const KEY_BYTES_MAX: usize = 128;

fn claim(headers: &HeaderMap) -> Result<Claim, ApiError> {
    let key = match headers.get(IDEMPOTENCY_KEY).map(|key| key.to_str()) {
        None => None,
        Some(Ok(key)) if (1..=KEY_BYTES_MAX).contains(&key.len()) => Some(key.to_owned()),
        Some(_) => {
            let message =
                format!("{IDEMPOTENCY_KEY} must be 1 to {KEY_BYTES_MAX} ASCII characters");
            return Err(ApiError::bad_request(message));
        }
    };
    let exclusive = match headers.get(EXCLUSIVE_NONCE).map(|value| value.as_bytes()) {
        None | Some(b"false") => false,
        Some(b"true") => true,
        Some(_) => {
            return Err(ApiError::bad_request(format!("{EXCLUSIVE_NONCE} must be true or false")));
        }
    };
    Ok(Claim { key, exclusive })
}

/// Reads the item in a request body, and returns it with its encoded bytes.
async fn read_item(headers: &HeaderMap, body: Body) -> Result<(Vec<u8>, Item), ApiError> {
    let request: SubmitOp = read_json(headers, body, BODY_BYTES_MAX).await?;
    let bytes = hex::decode(request.item.trim_start_matches("0x"))
        .map_err(|_| ApiError::bad_request("`item` must be hexadecimal"))?;
    let item = Item::from_bytes(&bytes, limits::ITEM_BYTES)
        .map_err(|error| ApiError::bad_request(format!("invalid `item`: {error}")))?;
    Ok((bytes, item))
}

/// Returns the operation in `item`. Fails for another kind of item or another subnet.
fn operation<'a>(state: &Ledger, item: &'a Item) -> Result<&'a RegistryOp, ApiError> {
    let ItemBody::RegistryOp(op) = item.body() else {
        let kind = item.kind().name();
        return Err(ApiError::bad_request(format!(
            "expected an operation, got an item of kind {kind}"
        )));
    };
    if item.subnet() != state.subnet() {
        return Err(ApiError::refused(format!(
            "the operation is signed for subnet {}, but this node is on {}",
            item.subnet(),
            state.subnet()
        )));
    }
    Ok(op)
}

fn invalid_signature() -> ApiError {
    ApiError::refused("invalid signature or hotkey consent in the operation")
}

/// Accepts a signed operation and gossips it.
#[utoipa::path(
    post, path = "/ops", operation_id = "submit_operation", tag = "operations",
    request_body = SubmitOp,
    params(
        (
            "idempotency-key" = Option<String>, Header, nullable = false,
            min_length = 1, max_length = 128,
            description = "Random text that a sender reuses when it repeats the request. The same operation with another key gets 409."
        ),
        (
            "ganglion-exclusive-nonce" = Option<bool>, Header, nullable = false,
            description = "If true, the answer is 409 when another operation that is pending at this node has the nonce."
        ),
    ),
    responses((status = 202, description = "Accepted and gossiped, not yet decided.", body = SubmittedOp)),
    security(("token" = []))
)]
pub(crate) async fn submit(
    State(app): Shared,
    headers: HeaderMap,
    body: Body,
) -> Result<impl IntoResponse, ApiError> {
    let (bytes, item) = read_item(&headers, body).await?;
    let now = app.now();
    let op = operation(&now.state, &item)?;
    if !item.verify() {
        return Err(invalid_signature());
    }

    let claim = claim(&headers)?;
    let exclusive = claim.exclusive;
    // Reserve before checking the ledger's rules, so that a sender never mistakes another sender's
    // executed operation for its own.
    let is_new = app.submitted_ops.reserve(&now, (&item, op), claim).map_err(|holder| {
        ApiError::conflict(match op.operation {
            Operation::Register { .. } => {
                format!("registration {holder} of this hotkey is pending")
            }
            _ => format!("nonce {} is in use by operation {holder} of another sender", op.nonce),
        })
    })?;
    submitted_ops::spawn_resubmitter(&app);

    let accepted = match ledger::admissible(&now.state, &item) {
        // This is a retry, and the operation has used its nonce since the first request.
        Err(_) if exclusive && !is_new => Ok(item.id()),
        Err(rule) => Err(ApiError::rule_violation(&rule)),
        Ok(()) => app.context.submit.submit(bytes).await.map_err(|error| match error {
            // A new cut may have changed the state since the check above.
            SubmitError::Refused(reason) => match ledger::admissible(&app.now().state, &item) {
                Err(rule) => ApiError::rule_violation(&rule),
                Ok(()) => ApiError::refused(reason),
            },
            SubmitError::Busy => ApiError::busy(error.to_string()),
        }),
    };
    if accepted.is_err() && is_new {
        app.submitted_ops.release(&item.id());
    }

    let response = SubmittedOp { id: accepted?.to_hex(), epoch: now.state.next_epoch().get() };
    Ok((StatusCode::ACCEPTED, Json(response)))
}

/// Dry-runs an operation. For an unsigned operation, signature checks are skipped.
#[utoipa::path(
    post, path = "/ops/check", operation_id = "check_operation", tag = "operations",
    request_body = SubmitOp,
    responses((
        status = 200,
        description = "Whether the next cut would accept it, and which rule fails if not.",
        body = OpCheck
    ))
)]
pub(crate) async fn check(
    State(app): Shared,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<OpCheck>, ApiError> {
    let (_, item) = read_item(&headers, body).await?;
    app.read(move |app| {
        let state = app.now().state;
        let op = operation(&state, &item)?;
        if item.is_signed() && !item.verify() {
            return Err(invalid_signature());
        }
        Ok(Json(OpCheck {
            ends_leads: lead_risks::describe(&state, ended_leads(&state, op)),
            revision_risks: lead_risks::revision_risks(&state, &op.operation),
            ..dry_run(&state, op)
        }))
    })
    .await
}

fn dry_run(state: &Ledger, op: &RegistryOp) -> OpCheck {
    let epoch = state.next_epoch().get();
    let refused = |admissible, (rule, code): (&str, Code), message, from: Option<Epoch>| OpCheck {
        epoch,
        admissible,
        succeeds: false,
        rule: Some(rule.into()),
        message: Some(message),
        cure: Some(code.hint().into()),
        passes_from_epoch: from.map(Epoch::get),
        ..OpCheck::default()
    };

    let preflight = ledger::preflight(state, op);
    // Report an unspendable address even before a missing proof of work, so that the work is not
    // wasted.
    if !matches!(preflight, Preflight::Inadmissible { reason: Inadmissible::WeakKey { .. }, .. })
        && let Some(problem) = unspendable(&op.operation)
    {
        let admissible = !matches!(preflight, Preflight::Inadmissible { .. });
        return refused(admissible, ("cannot_sign", Code::RULE_CANNOT_SIGN), problem, None);
    }

    match preflight {
        Preflight::Inadmissible { reason, from } => {
            let rule = (reason.name(), ganglion_runtime::codes::inadmissible(&reason));
            refused(false, rule, reason.to_string(), from)
        }
        Preflight::Fails { failure: failure @ Failure::Rules, from } => {
            let broken = broken_rules(state, &op.operation);
            let rule = (failure.name(), Code::RULE_RULES);
            refused(true, rule, format!("{failure}: {broken}"), from)
        }
        Preflight::Fails { failure, from } => {
            let rule = (failure.name(), ganglion_runtime::codes::failed(&failure));
            refused(true, rule, failure.to_string(), from)
        }
        Preflight::Waits { next } => {
            refused(true, ("gap", Code::RULE_GAP), Outcome::Gap { next }.to_string(), None)
        }
        Preflight::Succeeds => {
            OpCheck { epoch, admissible: true, succeeds: true, ..OpCheck::default() }
        }
    }
}

/// Returns an error message if the operation pays or creates a coldkey that cannot sign.
fn unspendable(operation: &Operation) -> Option<String> {
    match operation {
        Operation::Transfer { to, .. } => address::problem("receiver", to.as_bytes()),
        Operation::Register { coldkey, .. } => address::problem("coldkey", coldkey.as_bytes()),
        _ => None,
    }
}

/// Lists the manifest rules that a revision would violate in the current state.
fn broken_rules(state: &Ledger, operation: &Operation) -> String {
    let (changes, table) = match operation.inner() {
        Operation::Revise { changes, .. } => (&changes[..], state.tracks()),
        Operation::ReviseTracks { tracks, .. } | Operation::ReviseTask { tracks, .. } => {
            (&[][..], tracks)
        }
        _ => return String::new(),
    };
    if !table.follows(state.tracks()) {
        return "tracks must list all earlier ones in order, and keep retired ones retired".into();
    }

    let mut parameters = *state.parameters();
    for change in changes {
        // A change that cannot be applied has already been rejected as inadmissible.
        let _ = parameters.set(change);
    }
    let violations = violations(state, &parameters, table);
    let mut broken: Vec<String> = violations
        .iter()
        .map(|violation| format!("{} {}", violation.field, violation.rule))
        .collect();
    let max_uids = parameters.hyperparameters.max_allowed_uids;
    let uid_count = state.uid_count();
    if max_uids < uid_count {
        broken
            .push(format!("max_allowed_uids {max_uids} is below the {uid_count} registered uids"));
    }
    let version = state.hyperparameters().extensions.rules;
    if parameters.hyperparameters.extensions.rules < version {
        broken.push(format!("rules is {} and cannot be lowered", version.number()));
    }
    broken.join("; ")
}
