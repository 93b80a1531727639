//! Assertions about rounds, notices, links, anchors and halts.

use ganglion_base::document::{Field, Notes, Section, take};
use ganglion_runtime::rounds::report::CAUSE_CODES;
use ganglion_runtime::status::notices::CODES as NOTICE_CODES;

use super::{Of, unknown};
use crate::measure::Scope;
use crate::problems::TESTNET_CAUSES;
use crate::spec::field;

const CODE: Field = field!(
    "code",
    "word",
    "a cause that `ganglion rounds` reports, or a notice of docs/operating/notices.md",
    "",
    "Only problems or notices with this code."
);
pub(super) const HALT: Field =
    field!("halt", "word", "ends or lasts", "", "Expects that the subnet halts.");

/// A quantity that is measured from a run's history. docs/TESTNET.md defines each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the manual defines them")]
pub enum WorkMetric {
    Score,
    Answered,
    Scored,
    Problems,
    Notices,
    RoundTrip,
    Anchored,
    AnchoredTwice,
    Payers,
    TrackPay,
    /// The number of halts that ended, or that lasted to the end of the run.
    Halts {
        ended: bool,
    },
}

impl WorkMetric {
    /// The metrics that the field `metric` can name.
    pub(super) const NAMED: [Self; 10] = [
        Self::Score,
        Self::Answered,
        Self::Scored,
        Self::Problems,
        Self::Notices,
        Self::RoundTrip,
        Self::Anchored,
        Self::AnchoredTwice,
        Self::Payers,
        Self::TrackPay,
    ];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Score => "score",
            Self::Answered => "answered",
            Self::Scored => "scored",
            Self::Problems => "problems",
            Self::Notices => "notices",
            Self::RoundTrip => "round_trip",
            Self::Anchored => "anchored",
            Self::AnchoredTwice => "anchored_twice",
            Self::Payers => "payers",
            Self::TrackPay => "track_pay",
            Self::Halts { ended: true } => "halt_ends",
            Self::Halts { ended: false } => "halt_lasts",
        }
    }

    pub(crate) const fn scope(self) -> Scope {
        match self {
            Self::Score | Self::Answered => Scope::Miners,
            Self::Scored => Scope::Validators,
            Self::Problems | Self::Notices | Self::RoundTrip => Scope::Nodes,
            Self::Anchored
            | Self::AnchoredTwice
            | Self::Payers
            | Self::TrackPay
            | Self::Halts { .. } => Scope::Subnet,
        }
    }

    pub(crate) const fn counts_anchors(self) -> bool {
        matches!(self, Self::Anchored | Self::AnchoredTwice | Self::Payers)
    }

    /// Returns whether the metric has a value in the epoch that a lasting halt leaves open.
    pub(crate) const fn covers_open_epoch(self) -> bool {
        matches!(self, Self::Notices | Self::Halts { .. })
    }

    pub(crate) const fn usual_of(self) -> Of {
        match self {
            Self::Problems | Self::Notices | Self::Halts { .. } => Of::Sum,
            _ => Of::Mean,
        }
    }
}

pub(super) fn read_code(
    notes: &mut Notes,
    table: &mut Section<'_>,
    metric: Option<WorkMetric>,
) -> Option<&'static str> {
    table.read(notes, &CODE, |found| {
        let known = match metric {
            Some(WorkMetric::Problems) => [CAUSE_CODES, &TESTNET_CAUSES].concat(),
            Some(WorkMetric::Notices) => NOTICE_CODES.to_vec(),
            _ => return Err("applies only to the metrics problems and notices".into()),
        };
        let word = take::text(found)?;
        let code = known.iter().copied().find(|code| *code == word);
        code.ok_or_else(|| unknown("code", &word, &known))
    })
}
