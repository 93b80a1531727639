//! Metrics of a referee.

use super::{Label, Metric, Section, Since, Unit, at_most, gauge, words};

const PRIZE: Label = at_most("prize", 16, "the address of an accepted prize");
const PART: Label = words("part", &["balance", "paid", "held", "owed", "unsettled"]);
const READ: Since = Since::Where("while a referee reads its chain");

const METRICS: &[Metric] = &[
    gauge("ganglion_prize_tokens", Unit::Of("tokens"), "A prize's figures")
        .by(&[PRIZE, PART])
        .since(READ),
    gauge("ganglion_prize_gas_spent", Unit::Of("coins"), "Fees that it has cost this referee")
        .by(&[PRIZE])
        .since(READ),
    gauge("ganglion_prize_gas_balance", Unit::Of("coins"), "The referee's balance").since(READ),
];

pub(super) const PRIZES: Section = Section {
    title: "Prizes",
    text: "Only a [referee](spec/prizes.md) has these. `held` is released and unpaid, `owed` is earned and unpaid, and `unsettled` waits for entries that were submitted under rules 5. It stops reading its chain once no accepted prize is open or awaits a refund. Its balance is then absent, and the other figures are final. Its alerts are the notices `prize_*`.",
    metrics: METRICS,
};
