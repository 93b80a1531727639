//! Explains the effect of the burn and the leader rule on rewards (`docs/spec/competitions.md`).
//!
//! The figures come only from the epoch's result, because the parameters may have been revised
//! since.

use ganglion_api::competition::{PayoutOutcome, Standings, show_percent};
use ganglion_api::{describe_challenger, show_capped_lead};
use ganglion_base::text::counted;
use ganglion_consensus::ledger::{EpochResult, ResultRow};
use ganglion_runtime::earnings::payments::Payments;
use ganglion_runtime::proofs::explains_pay;
use ganglion_types::extensions::Rules;
use ganglion_types::{Extensions, Rao};

/// The data for explaining an epoch in which `[payout]` or tracks had an effect.
pub(super) struct Contest<'a> {
    result: &'a EpochResult,
    payments: Payments,
    standings: Option<Standings>,
    rules: Extensions,
}

impl<'a> Contest<'a> {
    /// Collects an epoch's payout data; returns `None` if miners were paid by incentive alone.
    pub(super) fn of(result: &'a EpochResult, rules: Extensions) -> Option<Self> {
        let outcome = PayoutOutcome::from(result.header.extensions);
        let payments = Payments::of_result(result);
        let standings = outcome.standings;
        explains_pay(&result.header.extensions).then_some(Self {
            result,
            payments,
            standings,
            rules,
        })
    }

    /// Narrows the epoch to one track's standings.
    pub(super) const fn with(&self, standings: Standings) -> Self {
        Self { standings: Some(standings), ..*self }
    }

    pub(super) const fn has_leader_rule(&self) -> bool {
        self.standings.is_some()
    }

    /// Describes how the emission was divided.
    pub(super) fn division(&self, by_merit: bool) -> String {
        let EpochResult { header, rows } = self.result;
        let sum = |part: fn(Payments, &ResultRow) -> u64| {
            Rao::new(rows.iter().map(|row| part(self.payments, row)).fold(0, u64::saturating_add))
        };
        let owner = if header.owner_part.is_zero() {
            String::new()
        } else {
            format!("{} to the owner, ", header.owner_part)
        };
        format!(
            "Epoch {} emitted {} units: {owner}{} to miners and {} to validators, by {}. {} units \
             of the miners' part were burned.",
            header.epoch,
            header.emitted,
            sum(Payments::for_mining),
            sum(Payments::for_validating),
            if by_merit { "dividends" } else { "stake" },
            header.extensions.burned_pay,
        )
    }

    /// Describes the leader and the challenger.
    pub(super) fn summary(&self) -> Option<String> {
        let standings = self.standings?;
        let stalled = if standings.is_stalled() {
            " This epoch did not count for any challenge, because validators with half of the \
             stake or more brought no new evaluation."
        } else {
            ""
        };
        Some(format!(
            "Leader rule: the miners' part goes to the leader, apart from what [payout] burns or \
             gives to others. Leader: {}. Challenger: {}.{stalled}",
            standings.leader_text(),
            describe_challenger(&standings),
        ))
    }

    /// Explains why a miner's pay differs from its incentive. Each sentence has a leading space.
    pub(super) fn explain(&self, row: &ResultRow) -> String {
        let mining = self.payments.for_mining(row);
        if self.rules.burn_uid() == Some(row.uid) && row.incentive > 0 && mining == 0 {
            return " It is payout.burn_uid, so its incentive was burned.".into();
        }
        let Some(standings) = self.standings else {
            let burned = " [payout] burned a share of every miner's pay.";
            let is_by_uid =
                self.rules.payout.is_some_and(|rules| rules.burn == 0 && rules.burn_uid.is_some());
            return if row.incentive > 0 && !is_by_uid { burned.into() } else { String::new() };
        };

        let uid = row.uid.get();
        let has_tracks = self.result.header.extensions.track_results().next().is_some();
        let mut text = match standings.leader {
            None if has_tracks => " The track has no leader, so its share was burned.".into(),
            Some(leader) if leader.uid == uid && has_tracks && mining == 0 => {
                return " It leads, but a leader is unpaid while it scores 0 or below least_score, \
                        or too little stake weighs it.".into();
            }
            None => " There is no leader, so the miners' part was burned.".into(),
            Some(leader) if leader.uid == uid => {
                return leading(row, mining, leader.epochs, &self.rules);
            }
            Some(leader) => {
                let pay = match (mining, row.incentive) {
                    (0, 0) => "",
                    (0, _) => ", so its incentive is not paid",
                    (_, 0) => ", and it is paid as a former leader",
                    (_, _) => ", and it is paid as a former leader or from what the shares leave",
                };
                format!(" It is not the leader: uid {} is{pay}.", leader.uid)
            }
        };

        if let Some(challenger) = standings.challenger.filter(|rival| rival.uid == uid) {
            let hold = standings.hold;
            let epochs = challenger.epochs;
            text += &match self.rules.competition {
                Some(_) if self.rules.has_heats() => {
                    format!(" It ranks first in its heat, after {}", counted(epochs, "round"))
                }
                Some(_) if self.rules.rules >= Rules::V4 => {
                    format!(" As challenger it has been on trial for {}", counted(epochs, "epoch"))
                }
                _ => format!(
                    " As challenger it has {epochs} of the {hold} counted epochs that it needs"
                ),
            };
            if standings.leader.is_some() {
                let lead = show_capped_lead(challenger.lead_ppm, standings.margin_ppm);
                let margin = show_percent(standings.margin_ppm);
                text += &format!("; its lead is {lead} and must exceed {margin}");
            }
            text.push('.');
        } else if self.rules.has_heats() && row.consensus == 0 {
            text += " Validators run only the leader and the entries of the running heat; `ganglion \
                     leaderboard` shows who waits for the next.";
        } else if self.rules.competition.is_some() && row.consensus == 0 {
            text += " Validators run only the leader and the submissions on trial; `ganglion \
                     leaderboard` shows the queue.";
        }
        text
    }
}

fn leading(row: &ResultRow, mining: u64, epochs: u64, rules: &Extensions) -> String {
    let follows_scores = rules.competition.is_some() && rules.rules >= Rules::V3;
    let pay = match (row.consensus, mining) {
        (0, 0) if follows_scores => {
            "its share was burned, because it has scored 0 for payout.hold rounds in a row, and at least 12"
        }
        (0, 0) => "its share was burned, because its consensus weight is 0",
        (_, 0) => "nothing was left for it after the burn, or nothing was emitted",
        (_, _) => "it is paid the leader's share, whatever its incentive",
    };
    format!(" This is epoch {epochs} of its lead: {pay}.")
}
