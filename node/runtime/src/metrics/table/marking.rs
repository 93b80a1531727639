//! Metrics for cross-marking.

use super::subnet::UID;
use super::{Label, Metric, Section, Since, Unit, gauge, words};

const MEASURE: Label = words("measure", &["agreement", "coverage"]);
const STATUS: Label =
    words("status", &["warming_up", "exempt", "suspended", "observed", "enforced"]);
const UID_AND_MEASURE: &[Label] = &[UID[0], MEASURE];
const UID_AND_STATUS: &[Label] = &[UID[0], STATUS];
const HEADROOM: Unit = Unit::Of("1 at the standard");

const fn marking(name: &'static str, unit: Unit, meaning: &'static str) -> Metric {
    gauge(name, unit, meaning).since(Since::Where("first epoch with marking"))
}

pub(super) const MARKING: Section = Section {
    title: "Cross-marking",
    text: "These describe the last epoch of a subnet with [cross-marking](spec/marking.md#4-the-ledger); other subnets have none of them. The `own` metrics exist on the nodes of committee members, and the `uid` metrics for each member. A value is NaN while it is unknown, and after the validator leaves the committee or marking is switched off.",
    metrics: &[
        marking(
            "ganglion_own_marking_factor",
            Unit::Ratio,
            "Factor applied to this validator's dividend; 1 unless its status is enforced",
        ),
        marking(
            "ganglion_own_marking_measured_factor",
            Unit::Ratio,
            "Factor that this validator's measures give, whatever its status",
        ),
        marking(
            "ganglion_own_marking_headroom",
            HEADROOM,
            "(standing - floor) / (standard - floor) of this validator's weaker measure",
        )
        .note("The measured factor starts to fall at 0, and reaches 0 at -1."),
        marking(
            "ganglion_own_marking_standing",
            Unit::Ratio,
            "The lower of this validator's values as author and as marker",
        )
        .by(&[MEASURE]),
        marking(
            "ganglion_own_marking_completion",
            Unit::Ratio,
            "Moving average of the share of its own tasks that this validator scored",
        ),
        marking(
            "ganglion_own_marking_status",
            Unit::Flag,
            "1 for this validator's status, 0 for the others",
        )
        .by(&[STATUS]),
        marking("ganglion_uid_marking_factor", Unit::Ratio, "Applied factor of each validator")
            .by(UID),
        marking(
            "ganglion_uid_marking_measured_factor",
            Unit::Ratio,
            "Measured factor of each validator",
        )
        .by(UID),
        marking("ganglion_uid_marking_headroom", HEADROOM, "Headroom of each validator").by(UID),
        marking("ganglion_uid_marking_standing", Unit::Ratio, "Standing of each validator")
            .by(UID_AND_MEASURE),
        marking("ganglion_uid_marking_completion", Unit::Ratio, "Completion of each validator")
            .by(UID),
        marking(
            "ganglion_uid_marking_status",
            Unit::Flag,
            "1 for each validator's status, 0 for the others",
        )
        .by(UID_AND_STATUS),
        marking(
            "ganglion_marking_standard",
            Unit::Ratio,
            "Stake-weighted median of the validators' standings, or the least standard",
        )
        .by(&[MEASURE]),
        marking("ganglion_marking_floor", Unit::Ratio, "The lowest standing with factor 1")
            .by(&[MEASURE]),
        marking(
            "ganglion_marking_suspended",
            Unit::Flag,
            "1 while no factor is applied because half of the active stake or more would have factor 0",
        ),
    ],
};
