//! The metrics that are measured from the ledger, and their form in a released [`Assertion`].
//!
//! The released [`Metric`] cannot gain a variant, but programs that hold only an [`Assertion`] can
//! evaluate `burned`. An assertion therefore carries that metric as [`Metric::Emitted`] of a node
//! with a reserved name. Only this module knows that form: other code uses [`LedgerMetric`].

use super::{Assertion, Subject};
use crate::measure::Metric;

/// It is not a valid node name, so it cannot collide with one.
const BURN_RECIPIENT: &str = "(burned)";

/// A quantity that is measured from the certified epochs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LedgerMetric {
    Released(Metric),
    /// The share of the miners' pay that is burned.
    Burned,
}

impl LedgerMetric {
    /// Converts from the released form.
    pub(crate) fn from_released(metric: Metric, subject: &Subject) -> Self {
        if names_burn_recipient(subject) { Self::Burned } else { Self::Released(metric) }
    }

    /// Converts to the released form, of which `subject` is a part.
    pub(super) fn into_released(self, subject: &mut Subject) -> Metric {
        match self {
            Self::Released(metric) => metric,
            Self::Burned => {
                subject.node = Some(BURN_RECIPIENT.into());
                Metric::Emitted
            }
        }
    }

    /// Returns the metric's name in testnet files.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Released(metric) => metric.name(),
            Self::Burned => "burned",
        }
    }
}

impl Assertion {
    pub(crate) fn ledger_metric(&self) -> LedgerMetric {
        LedgerMetric::from_released(self.metric, &self.subject)
    }
}

impl Subject {
    /// Returns whether nothing narrows the selection. The reserved name is not a selection.
    pub(super) fn selects_all(&self) -> bool {
        let Self { role, node, behaviour, model, of: _ } = self;
        names_burn_recipient(self)
            || (role.is_none() && node.is_none() && behaviour.is_none() && model.is_none())
    }
}

fn names_burn_recipient(subject: &Subject) -> bool {
    subject.node.as_deref() == Some(BURN_RECIPIENT)
}
