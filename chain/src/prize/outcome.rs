//! What a referee's step tells its node: the prizes as it saw them, and alerts.

use std::collections::BTreeMap;

use ganglion_types::Coldkey;

use super::{Account, Head, Holdings, Terms, fee_cap_text};
use crate::AnchorError;

/// Something that an operator must look at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Alert {
    /// The contract has paid this much that the book does not explain.
    Mismatch(u128),
    /// So many coldkeys have waited for over half a slice.
    Late(usize),
    /// The account cannot pay for the next reports.
    GasLow,
    /// The prize's budget does not cover them.
    BudgetLow,
    /// Claims wait for trials that do not advance, or that may outlast the grace.
    Frozen,
    /// The referee cannot go on, for this reason.
    Stalled(String),
}

/// Why a step could not do its work.
#[derive(Clone, Debug)]
pub(super) enum Setback {
    /// Waiting does not help, so the operator is told at once.
    Alert(Alert),
    /// The provider has failed, or may only be a block late. The operator is told if that lasts.
    Outage(String),
}

impl Setback {
    pub(super) fn stalled(reason: impl Into<String>) -> Self {
        Self::Alert(Alert::Stalled(reason.into()))
    }

    pub(super) fn outage(reason: &str) -> Self {
        Self::Outage(reason.into())
    }
}

impl From<AnchorError> for Setback {
    fn from(error: AnchorError) -> Self {
        match error {
            AnchorError::FeeCap { need, cap } => Self::stalled(fee_cap_text(need, cap)),
            error if error.is_transient() => Self::Outage(error.to_string()),
            error => Self::stalled(error.to_string()),
        }
    }
}

/// One coldkey's money in a prize, in the token's least unit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Payee {
    /// What the contract has paid it.
    pub paid: u128,
    /// What it has earned for certain, and not received.
    pub owed: u128,
    /// What it gets of the slices so far if the waiting entries lose.
    pub unsettled: u128,
    /// Whether it has a usable note. Without one, its pay waits.
    pub has_account: bool,
}

/// A prize as a referee last saw it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Summary {
    /// Its terms.
    pub terms: Terms,
    /// Its state.
    pub holdings: Holdings,
    /// The tokens that coldkeys have earned and not received.
    pub owed: u128,
    /// The tokens that wait for trials.
    pub unsettled: u128,
    /// The successor into which the referee has followed the prize's subnet, if any.
    pub successor: Option<String>,
    /// The fees that it has cost this referee, in wei.
    pub spent: u128,
    /// What the token calls itself, which proves nothing.
    pub symbol: Option<String>,
    /// The coldkeys that have earned something, or would if the waiting entries lose.
    pub payees: BTreeMap<Coldkey, Payee>,
}

/// The result of a step.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// The newest block that was read, or `None` without a prize, after a lasting outage, and
    /// while the provider is on another chain or refuses to show its newest block.
    pub head: Option<Head>,
    /// The prizes that have been read.
    pub prizes: BTreeMap<Account, Summary>,
    /// The alerts, each with its prize.
    pub alerts: Vec<(Account, Alert)>,
}
