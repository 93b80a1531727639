//! Anchoring status for the HTTP API, commands and metrics.

use ganglion_chain::outbox::{Flight, Notice, Outbox, TxStatus};
use ganglion_chain::{Anchor, Medium, Survey};
use metrics::{counter, gauge};
use serde::{Deserialize, Serialize};

use super::DailyCost;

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

/// Anchoring status.
#[derive(Clone, Debug, Default, Serialize, Deserialize, utoipa::ToSchema)]
// The schema keeps its former name, which generated clients use.
#[schema(as = Board)]
pub struct AnchorStatus {
    /// The chain, such as `embedded:5…` or `evm:1:0x…`.
    pub chain: String,
    /// The publishing account; absent if the chain is only read.
    pub publisher: Option<String>,
    /// Every epoch up to this one is anchored and final.
    pub done: u64,
    /// The newest certified epoch.
    pub certified: u64,
    /// This node's rank among the publishers, starting at 0.
    pub rank: u32,
    /// The range of certified epochs that still wait for an anchor to be started.
    pub queued: Option<(u64, u64)>,
    /// Anchors in progress.
    pub under_way: Vec<FlightSeen>,
    /// The most recent final anchors, newest first.
    pub settled: Vec<FlightSeen>,
    /// The problem that an operator must fix, if any.
    pub parked: Option<String>,
    /// Whether anchoring is waiting for funds.
    pub held: bool,
    /// The last failure, whether or not it needs an operator.
    pub failure: Option<String>,
    /// The last anchor whose cuts differ from this node's.
    pub stranger: Option<String>,
    /// Height of the chain's newest block, as of the last query.
    pub height: Option<u64>,
    /// Height of the chain's newest final block.
    pub finalized: Option<u64>,
    /// Account balance, in the chain's smallest unit.
    pub balance: Option<String>,
    /// Estimated cost of the next anchor, in the chain's smallest unit.
    pub price: Option<String>,
    /// Total cost of this node's final anchors since its anchor file was created, in the chain's
    /// smallest unit.
    #[serde(default)]
    pub spent: String,
    /// The cost of a day's anchors at the current settings; absent without a chain, or before it
    /// answers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_day: Option<DailyCost>,
    /// The unspent part of `anchor_daily_budget`, in the chain's smallest unit; absent without a
    /// budget.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub budget_left: Option<String>,
    /// Whether anchoring is held because the next anchor would exceed the daily budget.
    #[serde(default)]
    pub over_budget: bool,
    /// Whether requests are being spaced because the chain's endpoint limits their rate.
    #[serde(default)]
    pub rate_limited: bool,
    /// Decimal places of the chain's currency, known after the first query.
    #[serde(skip)]
    decimals: Option<u8>,
    /// A warning for the operator, if any.
    pub warning: Option<String>,
}

/// The status of one anchor.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct FlightSeen {
    /// The first epoch that the anchor covers.
    pub first: u64,
    /// The last epoch that the anchor covers.
    pub last: u64,
    /// The anchored cut.
    pub cut: String,
    /// `unknown`, `prepared`, `pending`, `included` or `final`.
    pub state: String,
    /// Number of transactions signed for the anchor.
    pub transactions: usize,
    /// Height of the block that includes the anchor.
    pub height: Option<u64>,
    /// Hash of the anchor's transaction.
    pub transaction: Option<String>,
    /// The publisher, if it is not this node.
    pub by: Option<String>,
}

impl FlightSeen {
    fn of(flight: &Flight) -> Self {
        let (state, point) = match flight.standing {
            TxStatus::Unknown => ("unknown", None),
            TxStatus::Absent => ("prepared", None),
            TxStatus::Pending => ("pending", None),
            TxStatus::Included(point) => ("included", Some(point)),
            TxStatus::Final(point) => ("final", Some(point)),
        };
        Self {
            first: flight.payload.first().get(),
            last: flight.payload.last().get(),
            cut: flight.payload.last_cut().to_hex(),
            state: state.into(),
            transactions: flight.attempts.len(),
            height: point.map(|point| point.height),
            transaction: point
                .map(|point| format!("0x{}", ganglion_types::hex(&point.transaction))),
            by: flight.by.as_ref().map(ToString::to_string),
        }
    }
}

impl AnchorStatus {
    pub(super) fn of(anchor: &dyn Anchor) -> Self {
        Self {
            chain: anchor.chain().to_string(),
            publisher: anchor.publisher().map(ToString::to_string),
            ..Self::default()
        }
    }

    /// Updates the status and the gauges from the outbox.
    pub(super) fn refresh<M: Medium>(&mut self, outbox: &Outbox<M>, rank: u32) {
        self.done = outbox.done().get();
        self.certified = outbox.tip().get();
        self.rank = rank;
        self.queued = outbox.queued().map(|(first, last)| (first.get(), last.get()));
        self.under_way = outbox.flights().iter().map(FlightSeen::of).collect();
        let history: Vec<_> = outbox.history().collect();
        self.settled =
            history.into_iter().rev().take(SETTLED_SHOWN_MAX).map(FlightSeen::of).collect();
        self.parked = outbox.parked().map(|(_, reason)| reason.to_string());
        self.held = outbox.needs_funds();
        self.spent = outbox.spent().to_string();
        if let Some(decimals) = self.decimals {
            gauge!(SPENT).set(units(outbox.spent(), decimals));
        }
        let flag = |set: bool| if set { 1.0 } else { 0.0 };
        gauge!(LAG).set(float(self.certified.saturating_sub(self.done)));
        gauge!(PENDING).set(float(self.under_way.len().try_into().unwrap_or(u64::MAX)));
        gauge!(PARKED).set(flag(self.parked.is_some()));
        gauge!(HELD).set(flag(self.held));
    }

    /// Records an outbox event in the status, the log and the metrics.
    pub(super) fn report(&mut self, notice: &Notice) {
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
                self.failure = Some(error.to_string());
                tracing::debug!(target: LOG, %error, "anchoring failed; retrying");
            }
            Notice::Held(error) => {
                counter!(FAILED, "reason" => error.kind()).increment(1);
                self.failure = Some(error.to_string());
                tracing::warn!(target: LOG, %error, "anchoring is waiting for funds; epochs continue");
            }
            Notice::Released => tracing::info!(target: LOG, "anchoring is funded again"),
            Notice::Parked(error) => {
                counter!(FAILED, "reason" => error.kind()).increment(1);
                self.failure = Some(error.to_string());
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
                self.stranger = Some(text);
            }
        }
    }

    pub(super) fn report_over_budget(&mut self, left: u128, price: u128) {
        let text = format!(
            "the daily budget is used up: {left} of anchor_daily_budget is left, and the next \
             transaction may cost {price}"
        );
        if !std::mem::replace(&mut self.over_budget, true) {
            counter!(FAILED, "reason" => "funds").increment(1);
            tracing::warn!(target: LOG, "{text}; epochs continue and are anchored later");
        }
        self.failure = Some(text);
    }

    pub(super) fn surveyed(&mut self, survey: &Survey) {
        self.height = Some(survey.height);
        self.finalized = Some(survey.finalized);
        self.decimals = Some(survey.unit.1);
        self.balance = survey.balance.map(|balance| balance.to_string());
        self.price = Some(survey.price.to_string());
        let low = survey
            .balance
            .filter(|balance| *balance < survey.price.saturating_mul(LOW_BALANCE_ANCHORS));
        let low = low.map(|_| {
            format!("the account can pay for fewer than {LOW_BALANCE_ANCHORS} more anchors")
        });
        let warning = survey.warning.as_ref().map(ToString::to_string).or(low);
        if let Some(warning) = warning.as_ref().filter(|text| self.warning.as_ref() != Some(text)) {
            tracing::warn!(target: LOG, "{warning}");
        }
        self.warning = warning;
        if let Some(balance) = survey.balance {
            gauge!(BALANCE).set(units(balance, survey.unit.1));
        }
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
