//! Anchoring status for the HTTP API, commands and metrics.

use ganglion_api::states::AnchorState;
use ganglion_api::types::{AnchorStatus, FlightSeen};
use ganglion_chain::outbox::{Flight, Notice, Outbox, TxStatus};
use ganglion_chain::{Anchor, Medium, Survey};
use metrics::{counter, gauge};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::anchors::board";

const LAG: &str = "ganglion_anchor_lag_epochs";
const PENDING: &str = "ganglion_anchor_pending";
const SETTLED: &str = "ganglion_anchor_settled_total";
const EPOCHS: &str = "ganglion_anchor_epochs_total";
const PREPARED: &str = "ganglion_anchor_transactions_total";
const UNDONE: &str = "ganglion_anchor_undone_total";
const FAILED: &str = "ganglion_anchor_failed_total";
const PARKED: &str = "ganglion_anchor_parked";
const HELD: &str = "ganglion_anchor_held";
const CONFLICTING: &str = "ganglion_anchor_strangers_total";
const SPENT: &str = "ganglion_anchor_fees_units";
const BALANCE: &str = "ganglion_anchor_balance_units";

/// Number of finalised anchors listed in the status.
pub(crate) const SETTLED_SHOWN_MAX: usize = 100;
/// A warning is raised if the balance pays for fewer anchors than this.
const LOW_BALANCE_ANCHORS: u128 = 100;

fn flight_seen(flight: &Flight) -> FlightSeen {
    let (state, point) = match flight.standing {
        TxStatus::Unknown => (AnchorState::Unknown, None),
        TxStatus::Absent => (AnchorState::Prepared, None),
        TxStatus::Pending => (AnchorState::Pending, None),
        TxStatus::Included(point) => (AnchorState::Included, Some(point)),
        TxStatus::Final(point) => (AnchorState::Final, Some(point)),
    };
    FlightSeen {
        first: flight.payload.first().get(),
        last: flight.payload.last().get(),
        cut: flight.payload.last_cut().to_hex(),
        state,
        transactions: flight.attempts.len(),
        height: point.map(|point| point.height),
        transaction: point.map(|point| format!("0x{}", ganglion_types::hex(&point.transaction))),
        by: flight.by.as_ref().map(ToString::to_string),
    }
}

pub(super) fn initial(anchor: &dyn Anchor) -> AnchorStatus {
    AnchorStatus {
        chain: anchor.chain().to_string(),
        publisher: anchor.publisher().map(ToString::to_string),
        ..AnchorStatus::default()
    }
}

/// Updates the status and the gauges from the outbox.
pub(super) fn refresh<M: Medium>(status: &mut AnchorStatus, outbox: &Outbox<M>, rank: u32) {
    status.done = outbox.done().get();
    status.certified = outbox.tip().get();
    status.rank = rank;
    status.queued = outbox.queued().map(|(first, last)| (first.get(), last.get()));
    status.under_way = outbox.flights().iter().map(flight_seen).collect();
    let history: Vec<_> = outbox.history().collect();
    status.settled = history.into_iter().rev().take(SETTLED_SHOWN_MAX).map(flight_seen).collect();
    status.parked = outbox.parked().map(|(_, reason)| reason.to_string());
    status.held = outbox.needs_funds();
    status.spent = outbox.spent().to_string();
    if let Some(decimals) = status.decimals {
        gauge!(SPENT).set(units(outbox.spent(), decimals));
    }
    let flag = |set: bool| if set { 1.0 } else { 0.0 };
    gauge!(LAG).set(float(status.certified.saturating_sub(status.done)));
    gauge!(PENDING).set(float(status.under_way.len().try_into().unwrap_or(u64::MAX)));
    gauge!(PARKED).set(flag(status.parked.is_some()));
    gauge!(HELD).set(flag(status.held));
}

/// Records an outbox event in the status, the log and the metrics.
pub(super) fn report(status: &mut AnchorStatus, notice: &Notice) {
    match notice {
        Notice::Prepared(payload, prepared) => {
            counter!(PREPARED).increment(1);
            let first = payload.first();
            let last = payload.last();
            tracing::debug!(target: LOG, %first, %last, nonce = prepared.nonce, "an anchor is signed");
        }
        Notice::Included(flight) => {
            let first = flight.payload.first();
            let last = flight.payload.last();
            tracing::debug!(target: LOG, %first, %last, "an anchor is in a block");
        }
        Notice::Undone(payload) => {
            counter!(UNDONE).increment(1);
            let first = payload.first();
            let last = payload.last();
            tracing::info!(target: LOG, %first, %last, "the block containing an anchor was reverted; retrying");
        }
        Notice::Settled(flight) => {
            counter!(SETTLED).increment(1);
            counter!(EPOCHS).increment(flight.payload.span());
            let first = flight.payload.first();
            let last = flight.payload.last();
            tracing::debug!(target: LOG, %first, %last, "an anchor is final");
        }
        Notice::Failed(error) => {
            counter!(FAILED, "reason" => error.kind()).increment(1);
            status.failure = Some(error.to_string());
            tracing::debug!(target: LOG, %error, "anchoring failed; retrying");
        }
        Notice::Held(error) => {
            counter!(FAILED, "reason" => error.kind()).increment(1);
            status.failure = Some(error.to_string());
            tracing::warn!(target: LOG, %error, "anchoring is waiting for funds; epochs continue");
        }
        Notice::Released => tracing::info!(target: LOG, "anchoring is funded again"),
        Notice::Parked(error) => {
            counter!(FAILED, "reason" => error.kind()).increment(1);
            status.failure = Some(error.to_string());
            tracing::error!(target: LOG, %error, "anchoring is parked: fix the cause, then run `ganglion anchor retry`");
        }
        Notice::Stranger(found) => {
            counter!(CONFLICTING).increment(1);
            let text = format!(
                "{} anchored different cuts for epochs {} to {}",
                found.publisher,
                found.payload.first(),
                found.payload.last()
            );
            tracing::warn!(
                target: LOG, "{text}; without a certificate for them this is only a claim"
            );
            status.stranger = Some(text);
        }
    }
}

pub(super) fn report_over_budget(status: &mut AnchorStatus, left: u128, price: u128) {
    let text = format!(
        "the daily budget is used up: {left} of anchor_daily_budget is left, and the next \
         transaction may cost {price}"
    );
    if !std::mem::replace(&mut status.over_budget, true) {
        counter!(FAILED, "reason" => "funds").increment(1);
        tracing::warn!(target: LOG, "{text}; epochs continue and are anchored later");
    }
    status.failure = Some(text);
}

pub(super) fn surveyed(status: &mut AnchorStatus, survey: &Survey) {
    status.height = Some(survey.height);
    status.finalized = Some(survey.finalized);
    status.decimals = Some(survey.unit.1);
    status.balance = survey.balance.map(|balance| balance.to_string());
    status.price = Some(survey.price.to_string());
    let low = survey
        .balance
        .filter(|balance| *balance < survey.price.saturating_mul(LOW_BALANCE_ANCHORS));
    let low = low
        .map(|_| format!("the account can pay for fewer than {LOW_BALANCE_ANCHORS} more anchors"));
    let warning = survey.warning.as_ref().map(ToString::to_string).or(low);
    if let Some(warning) = warning.as_ref().filter(|text| status.warning.as_ref() != Some(text)) {
        tracing::warn!(target: LOG, "{warning}");
    }
    status.warning = warning;
    if let Some(balance) = survey.balance {
        gauge!(BALANCE).set(units(balance, survey.unit.1));
    }
}

/// Initialises the counters to 0, so that they are exported before their first event.
pub(super) fn begin_metrics() {
    for name in [SETTLED, EPOCHS, PREPARED, UNDONE, CONFLICTING] {
        counter!(name).absolute(0);
    }
}

#[expect(clippy::cast_precision_loss, reason = "a gauge is a float; epochs are far below 2^53")]
fn float(count: u64) -> f64 {
    count as f64
}

#[expect(clippy::cast_precision_loss, reason = "the value is only displayed")]
fn units(amount: u128, decimals: u8) -> f64 {
    amount as f64 / 10_f64.powi(decimals.into())
}
