//! Describes the payout rule and the standings in plain text, for the API and the command line.

use ganglion_base::units::{show_bytes, show_millionths, show_ms};
use ganglion_types::extensions::MILLION;
use ganglion_types::internal::Rules;
use ganglion_types::{Competition, Extensions, PayoutRules};

use crate::competition::{Contender, Standings};
use crate::score_text::show_capped_lead;

/// Formats millionths as an exact percentage: `2 %`, `0.25 %`.
#[must_use]
pub fn show_percent(millionths: u32) -> String {
    format!("{} %", show_millionths(u64::from(millionths) * 100))
}

/// Formats a lead in millionths as a signed percentage with two decimals: `+3.14 %`.
#[must_use]
pub fn show_lead(millionths: i32) -> String {
    format!("{:+.2} %", f64::from(millionths) / 10_000.0)
}

fn epochs(count: impl Into<u64>) -> String {
    match count.into() {
        1 => "1 epoch".into(),
        count => format!("{count} epochs"),
    }
}

/// Explains in sentences how miners are paid.
#[must_use]
pub fn describe_payout(extensions: &Extensions) -> Vec<String> {
    let Some(rules) = extensions.payout else {
        return vec![
            "This subnet has no [payout]: there is no leader, and miners are paid in proportion \
             to their incentive."
                .into(),
        ];
    };

    let mut sentences = Vec::new();
    if let Some(table) = extensions.competition {
        sentences.push(format!(
            "Miners submit a file of at most {}. Validators run the leader and up to {} on trial, \
             each within {} and {} of memory.{}",
            show_bytes(table.max_bytes),
            table.trials,
            show_ms(table.time_limit_ms),
            show_bytes(table.memory_bytes),
            describe_run_limits(&table)
        ));
        if table.private_epochs > 0 {
            sentences.push(format!(
                "Submissions are private: only the author and the committee get one, until it has \
                 led for {} or {}. This trusts the validators.",
                epochs(table.private_epochs),
                if extensions.rules >= Rules::V3 {
                    "its lead ends"
                } else {
                    "is replaced as leader"
                }
            ));
        }
    }

    if let Some(uid) = rules.burn_uid {
        sentences.push(format!("The incentive of uid {uid} is burned, before all else."));
    }
    if rules.burn > 0 {
        sentences.push(format!("{} of the miners' pay is burned.", show_percent(rules.burn)));
    }

    if rules.leader {
        sentences.push(describe_shares(&rules));
        sentences.push(describe_challenge(&rules, extensions));
    } else {
        sentences.push(
            "The leader rule is off: miners are paid in proportion to their incentive.".into(),
        );
    }
    sentences
}

fn describe_run_limits(table: &Competition) -> String {
    let mut text = String::new();
    if table.load_time_ms > 0 {
        let when = if table.keep_loaded { ", and may stay loaded" } else { " in every round" };
        text += &format!(" Each has another {} to load{when}.", show_ms(table.load_time_ms));
    }
    if table.max_steps > 0 {
        text += &format!(" A task is an episode of at most {} steps.", table.max_steps);
    }
    text
}

fn describe_shares(rules: &PayoutRules) -> String {
    let [first, former @ ..] = rules.shares;
    let pay = if rules.burn > 0 { "the rest" } else { "the miners' pay" };
    let mut text = format!("The leader gets {} of {pay}", show_percent(first));
    let former: Vec<String> =
        former.into_iter().filter(|share| *share > 0).map(show_percent).collect();
    match former.as_slice() {
        [] => {}
        [share] => text += &format!(", and the last former leader {share}"),
        shares => text += &format!(", and the last former leaders {}", shares.join(", ")),
    }
    let rest = rules.shares.into_iter().fold(MILLION, u32::saturating_sub);
    if rest > 0 {
        text += &format!("; {} is split by incentive", show_percent(rest));
    }
    text + ". While there is no leader, all of it is burned."
}

fn describe_challenge(rules: &PayoutRules, extensions: &Extensions) -> String {
    let margin = show_percent(rules.margin);
    let hold = epochs(rules.hold);
    let how = if extensions.competition.is_some() {
        format!("on average over {hold}")
    } else if extensions.external_weights {
        format!(
            "in {hold} that count. An epoch counts only once over half of the stake has posted a new vector"
        )
    } else {
        format!("for {hold} in a row")
    };
    let mut text = format!(
        "A challenger takes the lead if its weight exceeds the leader's by more than {margin} {how}."
    );

    if extensions.competition.is_some() && extensions.rules >= Rules::V4 {
        // This crate can be built without the ledger, whose `shortest_win` this is.
        let clear = if extensions.rules >= Rules::V5 { rules.hold.max(16) } else { 12 };
        text = format!(
            "A challenger takes the lead once validators are sure that its mean score on the same \
             tasks exceeds the leader's by more than {margin} divided by score_power, or by less \
             near a perfect score. A clear win takes about {clear} epochs, and a close one hundreds."
        );
    } else if extensions.competition.is_some() && extensions.rules >= Rules::V3 {
        text = format!(
            "A challenger takes the lead if, over {hold} on the same tasks, its mean score exceeds \
             the leader's by more than {margin} divided by score_power. A second trial must confirm \
             a lead under 25 %. A clear result can end a trial early."
        );
    } else if extensions.competition.is_some() && extensions.rules >= Rules::V2 {
        text += " Its mean score must also lead by half of the margin in score. A clear result can \
                 end a trial early.";
    }

    if rules.margin_decay > 0 {
        let floor = show_percent(rules.margin_floor);
        let age = epochs(rules.margin_decay);
        text += &format!(" The margin falls to {floor} over the first {age} of a lead.");
    }
    text
}

impl Standings {
    /// Describes the leader, such as `uid 4, for 12 epochs, won by +3.10 %`.
    #[must_use]
    pub fn leader_text(&self) -> String {
        match self.leader {
            None => "none yet, so the miners' pay is burned".into(),
            Some(Contender { uid, epochs: age, lead_ppm: 0 }) => {
                format!("uid {uid}, for {}", epochs(age))
            }
            Some(Contender { uid, epochs: age, lead_ppm }) => {
                let lead = show_capped_lead(lead_ppm, self.margin_ppm);
                format!("uid {uid}, for {}, won by {lead}", epochs(age))
            }
        }
    }

    /// Describes the challenger, its lead and its progress towards `hold`.
    #[must_use]
    pub fn challenger_text(&self) -> String {
        let Some(Contender { uid, epochs: counted, lead_ppm }) = self.challenger else {
            return "none".into();
        };
        let progress = format!("{counted} of {}", epochs(self.hold));
        match self.leader {
            None => format!("uid {uid}, {progress}"),
            Some(_) => format!(
                "uid {uid}, lead {} (needs over {}), {progress}",
                show_capped_lead(lead_ppm, self.margin_ppm),
                show_percent(self.margin_ppm)
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_description_accounts_for_the_whole_pay() {
        let mut rules = PayoutRules::LEADER;
        rules.burn = 2_500;
        rules.margin_decay = 100;
        rules.shares = [700_000, 200_000, 0, 0];
        let mut extensions = Extensions::default();
        extensions.payout = Some(rules);
        assert_eq!(
            describe_payout(&extensions),
            [
                "0.25 % of the miners' pay is burned.",
                "The leader gets 70 % of the rest, and the last former leader 20 %; 10 % is split \
                 by incentive. While there is no leader, all of it is burned.",
                "A challenger takes the lead if its weight exceeds the leader's by more than 2 % \
                 for 48 epochs in a row. The margin falls to 1 % over the first 100 epochs of a lead.",
            ]
        );
    }
}
