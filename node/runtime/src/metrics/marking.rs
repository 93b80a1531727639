//! Cross-marking metrics, from each epoch's result.
//!
//! A series appears with its first assessment. The recorder cannot remove it, so it becomes NaN when
//! its validator leaves the committee or marking is switched off: 0 would read as a penalty.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_api::types::MarkingReport;
use ganglion_consensus::ledger::{Assessment, MarkingStatus, ResultRow};
use ganglion_types::Hotkey;
use metrics::{Label, gauge};

const STANDARD: &str = "ganglion_marking_standard";
const FLOOR: &str = "ganglion_marking_floor";
const SUSPENDED: &str = "ganglion_marking_suspended";
const MEASURES: [&str; 2] = ["agreement", "coverage"];

/// The names of one validator's metrics.
struct Names {
    factor: &'static str,
    measured_factor: &'static str,
    headroom: &'static str,
    completion: &'static str,
    standing: &'static str,
    status: &'static str,
}

const OWN: Names = Names {
    factor: "ganglion_own_marking_factor",
    measured_factor: "ganglion_own_marking_measured_factor",
    headroom: "ganglion_own_marking_headroom",
    completion: "ganglion_own_marking_completion",
    standing: "ganglion_own_marking_standing",
    status: "ganglion_own_marking_status",
};

const BY_UID: Names = Names {
    factor: "ganglion_uid_marking_factor",
    measured_factor: "ganglion_uid_marking_measured_factor",
    headroom: "ganglion_uid_marking_headroom",
    completion: "ganglion_uid_marking_completion",
    standing: "ganglion_uid_marking_standing",
    status: "ganglion_uid_marking_status",
};

/// The entity that a group of series describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Subnet,
    Own,
    Uid(u16),
}

/// Remembers which series had values after the last epoch.
#[derive(Debug)]
pub(super) struct MarkingMetrics {
    exported: BTreeSet<Subject>,
}

impl MarkingMetrics {
    pub(super) const fn new() -> Self {
        Self { exported: BTreeSet::new() }
    }

    /// Records an epoch's result. Only uids below `uids_max` get per-uid series.
    pub(super) fn record(&mut self, rows: &[ResultRow], me: &Hotkey, uids_max: u32) {
        let mut now: BTreeMap<Subject, Assessment> = BTreeMap::new();
        for (row, assessment) in rows.iter().filter_map(|row| Some((row, row.marking?))) {
            // Any row gives the subnet's standards, but prefer a suspended one: the statuses
            // `WarmingUp` and `Exempt` hide a suspension.
            if now.is_empty() || assessment.status == MarkingStatus::Suspended {
                now.insert(Subject::Subnet, assessment);
            }
            if row.hotkey == *me {
                now.insert(Subject::Own, assessment);
            }
            if u32::from(row.uid.get()) < uids_max {
                now.insert(Subject::Uid(row.uid.get()), assessment);
            }
        }
        let before = std::mem::replace(&mut self.exported, now.keys().copied().collect());
        for subject in before.union(&self.exported) {
            let assessment = now.get(subject).copied();
            match subject {
                Subject::Subnet => subnet(assessment),
                Subject::Own => validator(&OWN, &[], assessment),
                Subject::Uid(uid) => {
                    validator(&BY_UID, &[Label::new("uid", uid.to_string())], assessment);
                }
            }
        }
    }
}

fn subnet(assessment: Option<Assessment>) {
    gauge!(SUSPENDED).set(has_status(assessment, MarkingStatus::Suspended));
    let measures =
        [assessment.map(|marking| marking.agreement), assessment.map(|marking| marking.coverage)];
    for (name, measure) in MEASURES.into_iter().zip(measures) {
        gauge!(STANDARD, "measure" => name).set(ratio(measure.map(|measure| measure.standard)));
        gauge!(FLOOR, "measure" => name).set(ratio(measure.map(|measure| measure.floor)));
    }
}

fn validator(names: &Names, labels: &[Label], assessment: Option<Assessment>) {
    let set = |name: &'static str, more: Option<Label>, value: f64| {
        let labels: Vec<Label> = labels.iter().cloned().chain(more).collect();
        gauge!(name, labels).set(value);
    };
    set(names.factor, None, ratio(assessment.map(|marking| marking.applied_factor())));
    set(names.measured_factor, None, ratio(assessment.map(|marking| marking.measured_factor())));
    set(names.completion, None, ratio(assessment.map(|marking| marking.completion)));
    let headroom = assessment.map_or(f64::NAN, |marking| MarkingReport::from(marking).headroom());
    set(names.headroom, None, headroom);
    let measures =
        [assessment.map(|marking| marking.agreement), assessment.map(|marking| marking.coverage)];
    for (name, measure) in MEASURES.into_iter().zip(measures) {
        let standing = ratio(measure.and_then(|measure| measure.standing()));
        set(names.standing, Some(Label::new("measure", name)), standing);
    }
    for status in MarkingStatus::ALL {
        let label = Label::new("status", status.name());
        set(names.status, Some(label), has_status(assessment, status));
    }
}

fn ratio(value: Option<u16>) -> f64 {
    value.map_or(f64::NAN, |value| f64::from(value) / f64::from(u16::MAX))
}

fn has_status(assessment: Option<Assessment>, status: MarkingStatus) -> f64 {
    assessment.map_or(f64::NAN, |marking| f64::from(marking.status == status))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{assessment, hotkey, result_row};
    use crate::metrics::builder;

    fn row(uid: u8, status: MarkingStatus, agreement: u16) -> ResultRow {
        let marking = Some(Assessment { status, ..assessment(agreement) });
        ResultRow { hotkey: hotkey(uid), marking, ..result_row(uid.into()) }
    }

    /// Records these results on the node of uid 2, with per-uid metrics for uids 0 and 1, and
    /// returns the samples.
    fn samples(results: &[&[ResultRow]]) -> BTreeSet<String> {
        let recorder = builder().unwrap().build_recorder();
        metrics::with_local_recorder(&recorder, || {
            let mut metrics = MarkingMetrics::new();
            results.iter().for_each(|rows| metrics.record(rows, &hotkey(2), 2));
        });
        let text = recorder.handle().render();
        text.lines().filter(|line| line.starts_with("ganglion_")).map(String::from).collect()
    }

    #[test]
    fn headroom_falls_before_the_factor_and_only_an_enforced_factor_is_applied() {
        let found = samples(&[&[
            row(0, MarkingStatus::Enforced, 30_000),
            row(1, MarkingStatus::Observed, 30_000),
            row(2, MarkingStatus::Enforced, 42_500),
        ]]);
        for line in [
            "ganglion_own_marking_headroom 0.25",
            "ganglion_own_marking_factor 1",
            "ganglion_own_marking_completion 1",
            "ganglion_own_marking_standing{measure=\"coverage\"} 1",
            "ganglion_own_marking_status{status=\"enforced\"} 1",
            "ganglion_own_marking_status{status=\"observed\"} 0",
            "ganglion_uid_marking_factor{uid=\"0\"} 0",
            "ganglion_uid_marking_headroom{uid=\"0\"} -1",
            "ganglion_uid_marking_factor{uid=\"1\"} 1",
            "ganglion_uid_marking_measured_factor{uid=\"1\"} 0",
            "ganglion_marking_standard{measure=\"coverage\"} 1",
            "ganglion_marking_suspended 0",
        ] {
            assert!(found.contains(line), "{line} in {found:#?}");
        }
        assert!(!found.iter().any(|line| line.contains("uid=\"2\"")), "{found:#?}");
    }

    #[test]
    fn a_suspension_shows_even_if_only_one_validator_has_that_status() {
        let statuses = [MarkingStatus::Exempt, MarkingStatus::Suspended, MarkingStatus::WarmingUp];
        let rows: Vec<_> = (3..).zip(statuses).map(|(uid, status)| row(uid, status, 0)).collect();
        assert!(samples(&[&rows]).contains("ganglion_marking_suspended 1"));
    }

    #[test]
    fn series_are_absent_or_nan_without_marking() {
        let off = [result_row(0), result_row(2)];
        assert_eq!(samples(&[&off]), BTreeSet::new());
        let on = [row(0, MarkingStatus::Enforced, 0), row(2, MarkingStatus::Suspended, 0)];
        let found = samples(&[&on, &off]);
        assert_eq!(found.len(), samples(&[&on]).len());
        assert!(found.iter().all(|line| line.ends_with(" NaN")), "{found:#?}");
    }
}
