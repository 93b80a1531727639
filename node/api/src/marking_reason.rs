//! Converts the ledger's cross-marking assessment of a validator to its API type, with an
//! explanation.

use ganglion_consensus::ledger::{Assessment, MarkingStatus, Measure};

use crate::marking::{MarkingMeasure, MarkingReport, show_fraction};
use crate::states::MarkingState;

impl From<Measure> for MarkingMeasure {
    fn from(Measure { as_author, as_marker, standard, floor }: Measure) -> Self {
        Self { as_author, as_marker, standard, floor }
    }
}

impl From<Assessment> for MarkingReport {
    fn from(assessment: Assessment) -> Self {
        let report = Self {
            status: MarkingState::named(assessment.status.name()),
            factor: assessment.factor,
            measured_factor: assessment.measured_factor(),
            completion: assessment.completion,
            agreement: assessment.agreement.into(),
            coverage: assessment.coverage.into(),
            reason: String::new(),
        };
        Self { reason: reason(&report, assessment.status), ..report }
    }
}

fn reason(report: &MarkingReport, status: MarkingStatus) -> String {
    let factor = show_fraction(report.measured_factor);
    let effect = effect(status);
    if !report.has_low_headroom() {
        let [agreement, coverage] = [report.agreement, report.coverage].map(|measure| {
            let standing = measure.standing().map_or_else(|| "not known yet".into(), show_fraction);
            format!("{standing} (floor {})", show_fraction(measure.floor))
        });
        return format!(
            "Agreement is {agreement} and coverage is {coverage}, which gives factor \
             {factor}{effect}."
        );
    }
    let (name, measure, hint) = weakest(report);
    let standing = measure.standing().unwrap_or(u16::MAX);
    let (position, still) =
        if standing < measure.floor { ("below", "") } else { ("near", "still ") };
    let [standing, floor, standard] =
        [standing, measure.floor, measure.standard].map(show_fraction);
    format!(
        "{name} is {standing}, {position} the floor of {floor} (standard {standard}), which \
         {still}gives factor {factor}{effect}. {hint}."
    )
}

const fn effect(status: MarkingStatus) -> &'static str {
    match status {
        MarkingStatus::WarmingUp => "; it is not applied during the warm-up",
        MarkingStatus::Exempt => {
            "; it is not applied to a validator with a third of the active stake or more"
        }
        MarkingStatus::Suspended => {
            "; it is not applied, because half of the active stake or more would have factor 0"
        }
        MarkingStatus::Observed => "; it is only published, because `enforce` is false",
        MarkingStatus::Enforced => "; it is applied to the dividend",
    }
}

/// Returns the name and measure of the value with the least headroom, and a hint at likely benign
/// causes.
fn weakest(report: &MarkingReport) -> (&'static str, MarkingMeasure, String) {
    let MarkingReport { agreement, coverage, completion, .. } = *report;
    let headroom = |measure: MarkingMeasure| measure.headroom().unwrap_or(f64::INFINITY);
    let is_author = |measure: MarkingMeasure| measure.as_author == measure.standing();

    if headroom(agreement) < headroom(coverage) {
        let name = if is_author(agreement) { "Agreement as author" } else { "Agreement as marker" };
        let hint = "Check that its scorer has the same version, model and settings as the other \
                    validators'";
        return (name, agreement, hint.into());
    }

    if !is_author(coverage) {
        let hint = "Check in its `ganglion rounds` why other validators' tasks are not marked, and \
                    that it receives the miners' answers";
        return ("Coverage as marker", coverage, hint.into());
    }

    // Coverage as author is the product of the completion and the share that others compared.
    let compared_is_higher = u32::from(coverage.as_author.unwrap_or(0)) * u32::from(u16::MAX)
        >= u32::from(completion).pow(2);
    let hint = if compared_is_higher {
        format!(
            "Its completion is {}: check that its node stays online, and in `ganglion rounds` \
             that it scores all of its tasks in time",
            show_fraction(completion)
        )
    } else {
        "Check that its make_task has the other validators' version and depends only on its \
         parameters, and that its node is well connected. If `ganglion rounds` shows miners that \
         ignore it, the subnet needs marking.excuse_unanswered"
            .into()
    };
    ("Coverage as author", coverage, hint)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const ONE: u16 = u16::MAX;

    fn healthy() -> Assessment {
        let measure =
            |floor| Measure { as_author: Some(ONE), as_marker: Some(ONE), standard: ONE, floor };
        Assessment {
            status: MarkingStatus::Enforced,
            factor: ONE,
            completion: ONE,
            agreement: measure(55_704),
            coverage: measure(49_151),
        }
    }

    fn reason_after(change: impl FnOnce(&mut Assessment)) -> String {
        let mut assessment = healthy();
        change(&mut assessment);
        MarkingReport::from(assessment).reason
    }

    #[test]
    fn warm_up_reports_factor_one_and_the_measured_factor() {
        let mut assessment = Assessment { status: MarkingStatus::WarmingUp, ..healthy() };
        assessment.agreement.as_author = None;
        assessment.agreement.as_marker = Some(6_554);
        let expected = json!({
            "status": "warming_up", "factor": ONE, "measured_factor": 0, "completion": ONE,
            "agreement": {"as_author": null, "as_marker": 6_554, "standard": ONE, "floor": 55_704},
            "coverage": {"as_author": ONE, "as_marker": ONE, "standard": ONE, "floor": 49_151},
            "reason": "Agreement as marker is 0.100, below the floor of 0.850 (standard 1), which \
                gives factor 0; it is not applied during the warm-up. Check that its scorer has \
                the same version, model and settings as the other validators'.",
        });
        assert_eq!(json!(MarkingReport::from(assessment)), expected);
    }

    #[test]
    fn a_healthy_validator_gets_no_hint() {
        let reason = reason_after(|assessment| {
            assessment.agreement.as_author = None;
            assessment.agreement.as_marker = None;
        });
        assert_eq!(
            reason,
            "Agreement is not known yet (floor 0.850) and coverage is 1 (floor 0.750), which gives \
             factor 1; it is applied to the dividend."
        );
    }

    #[test]
    fn the_reason_names_the_value_with_the_least_headroom() {
        let near = reason_after(|assessment| assessment.agreement.as_author = Some(58_982));
        assert!(near.starts_with("Agreement as author is 0.900, near the floor of"), "{near}");
        assert!(near.contains("still gives factor 1;"), "{near}");
        let marker = reason_after(|assessment| {
            assessment.agreement.as_author = Some(55_000);
            assessment.coverage.as_marker = Some(40_959);
        });
        assert!(marker.starts_with("Coverage as marker is 0.625, below"), "{marker}");
        assert!(marker.contains("gives factor 0.500;"), "{marker}");
    }

    #[test]
    fn low_coverage_as_author_is_traced_to_the_completion_or_to_the_tasks() {
        let reason = |completion| {
            reason_after(|assessment| {
                (assessment.completion, assessment.coverage.as_author) = (completion, Some(39_321))
            })
        };
        assert!(reason(39_321).contains("Its completion is 0.600"), "{}", reason(39_321));
        assert!(reason(64_000).contains("make_task"), "{}", reason(64_000));
    }

    #[test]
    fn only_an_enforced_factor_is_applied() {
        for status in MarkingStatus::ALL {
            let assessment = Assessment { status, factor: 7, ..healthy() };
            let report = MarkingReport::from(assessment);
            assert_eq!(report.applied_factor(), assessment.applied_factor());
            let says_applied = report.reason.contains("it is applied");
            assert_eq!(says_applied, status == MarkingStatus::Enforced, "{}", report.reason);
        }
    }
}
