//! Describes the payout rule and the standings in plain text, for the API and the command line.

use ganglion_base::units::{show_bytes, show_millionths, show_ms};
use ganglion_types::extensions::{MILLION, Rules};
use ganglion_types::{Competition, Extensions, PayoutRules};

use crate::competition::{ChallengerRow, Contender, Leaderboard, Standings};
use crate::estimate::Period;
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

pub(crate) fn epochs(count: impl Into<u64>) -> String {
    match count.into() {
        1 => "1 epoch".into(),
        count => format!("{count} epochs"),
    }
}

/// Formats a challenger's counted epochs: `2 of 48` in a streak, and only `2` in a trial that ends
/// once validators are sure, because its `hold` is a distant deadline.
#[must_use]
pub fn show_progress(board: &Leaderboard, row: &ChallengerRow) -> String {
    if board.competition.is_some() && board.rules >= Rules::V4.number() {
        return row.epochs.to_string();
    }
    format!("{} of {}", row.epochs, row.hold)
}

/// Explains in sentences how miners are paid. A competition's margin is a percentage of the score.
#[must_use]
pub fn describe_pay(extensions: &Extensions, score_power: u32, epoch_ms: u64) -> Vec<String> {
    let period = |count: u32| Period::new(count.into(), epoch_ms).to_string();
    let Some(rules) = extensions.payout else {
        return vec![
            "This subnet has no [payout]: there is no leader, and miners are paid in proportion \
             to their incentive."
                .into(),
        ];
    };

    let mut sentences = Vec::new();
    if let Some(table) = extensions.competition {
        let run = if extensions.has_heats() {
            "All waiting entries form one heat, and later ones wait for the next. Validators run the \
             leader and the whole heat on the same tasks"
                .into()
        } else {
            format!("Validators run the leader and up to {} on trial", table.trials)
        };
        sentences.push(format!(
            "Miners submit a file of at most {}. {run}, each within {} and {} of memory.{}",
            show_bytes(table.max_bytes),
            show_ms(table.time_limit_ms),
            show_bytes(table.memory_bytes),
            describe_run_limits(&table)
        ));
        sentences.extend(describe_privacy(extensions.rules, table.private_epochs, period));
    }

    if let Some(uid) = rules.burn_uid {
        sentences.push(format!("The incentive of uid {uid} is burned, before all else."));
    }
    if rules.burn > 0 {
        sentences.push(format!("{} of the miners' pay is burned.", show_percent(rules.burn)));
    }

    if rules.leader {
        sentences.push(describe_shares(&rules));
        sentences.push(describe_challenge(&rules, extensions, score_power, period));
    } else {
        sentences.push(
            "The leader rule is off: miners are paid in proportion to their incentive.".into(),
        );
    }
    sentences
}

fn describe_privacy(rules: Rules, epochs: u32, period: impl Fn(u32) -> String) -> Option<String> {
    let release = match epochs {
        0 if rules < Rules::V6 => return None,
        0 => "wins".into(),
        _ if rules < Rules::V3 => {
            format!("has led for {} or is replaced as leader", period(epochs))
        }
        _ => format!("has led for {} or its lead ends", period(epochs)),
    };
    let sealed =
        if rules < Rules::V6 { "" } else { " The committee gets it only once its heat forms." };
    Some(format!(
        "Submissions are private: only the author and the committee get one, until it \
         {release}.{sealed} This trusts the validators."
    ))
}

fn describe_run_limits(table: &Competition) -> String {
    let mut text = String::new();
    if table.load_time_ms > 0 {
        let when = if table.keep_loaded { ", and may stay loaded" } else { " in every round" };
        text += &format!(" Each has another {} to load{when}.", show_ms(table.load_time_ms));
    }
    if table.gpu_memory_bytes > 0 {
        let memory = ganglion_base::units::show_bytes(table.gpu_memory_bytes);
        text += &format!(" Each has a GPU with at least {memory} to itself.");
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

fn describe_challenge(
    rules: &PayoutRules,
    extensions: &Extensions,
    score_power: u32,
    period: impl Fn(u32) -> String,
) -> String {
    let is_in_score = extensions.competition.is_some() && extensions.rules >= Rules::V3;
    let power = if is_in_score { score_power.max(1) } else { 1 };
    let show_margin = |margin: u32| show_percent(margin / power);
    let margin = show_margin(rules.margin);
    let hold = epochs(rules.hold);
    let how = if extensions.competition.is_some() {
        format!("on average over {hold}")
    } else if extensions.external_weights {
        format!(
            "in {hold} that count. An epoch counts only once over half of the stake has posted a new vector"
        )
    } else {
        format!("for {} in a row", period(rules.hold.into()))
    };
    let mut text = format!(
        "A challenger takes the lead if its weight exceeds the leader's by more than {margin} {how}."
    );

    if extensions.has_heats() {
        text = format!(
            "The best entry of a heat takes the lead once validators are sure that an entry's mean \
             score exceeds the leader's by more than {margin}. Near a perfect score, less is enough. \
             The lowest entries of a crowded heat are cut, and a loser pauses before it submits again."
        );
    } else if extensions.competition.is_some() && extensions.rules >= Rules::V4 {
        text = format!(
            "A challenger takes the lead once validators are sure that its mean score on the same \
             tasks exceeds the leader's by more than {margin}. Near a perfect score, less is enough."
        );
    } else if is_in_score {
        text = format!(
            "A challenger takes the lead if, over {hold} on the same tasks, its mean score exceeds \
             the leader's by more than {margin}. A second trial must confirm a lead under 25 %. A \
             clear result can end a trial early."
        );
    } else if extensions.competition.is_some() && extensions.rules >= Rules::V2 {
        text += " Its mean score must also lead by half of the margin in score. A clear result can \
                 end a trial early.";
    }

    if rules.margin_decay > 0 {
        let floor = show_margin(rules.margin_floor);
        let age = period(rules.margin_decay);
        text += &format!(" The margin falls to {floor} over {age} of a lead.");
    }
    text
}

/// Describes the challenger, its lead and its progress. It omits `hold` where a trial usually ends
/// long before it.
///
/// A result does not name the subnet's rules, so this tells a trial from a streak by its figures.
#[cfg(feature = "consensus")]
#[must_use]
pub fn describe_challenger(standings: &Standings) -> String {
    let is_hold_the_goal = match standings.leader {
        Some(_) => standings.hold < ganglion_consensus::ledger::longest_sequential_trial(1),
        // Without a leader, a streak has a lead of 0, and an entry that scores has a large one.
        None => standings.challenger.is_some_and(|challenger| challenger.lead_ppm == 0),
    };
    standings.challenger_with(is_hold_the_goal)
}

impl Standings {
    /// Returns whether to tell people that an epoch did not count. Without a leader and a challenger,
    /// validators had nobody to evaluate, so nothing was lost.
    #[must_use]
    pub const fn is_stalled(&self) -> bool {
        !self.counted && (self.leader.is_some() || self.challenger.is_some())
    }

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

    fn challenger_with(&self, is_hold_the_goal: bool) -> String {
        let Some(Contender { uid, epochs: counted, lead_ppm }) = self.challenger else {
            return "none".into();
        };
        let progress = if is_hold_the_goal {
            format!("{counted} of {}", epochs(self.hold))
        } else {
            format!("after {}", epochs(counted))
        };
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
    fn the_margin_is_a_percentage_of_the_score_and_privacy_is_a_time() {
        let mut extensions = Extensions::default();
        extensions.payout.insert(PayoutRules::LEADER).margin_decay = 100;
        extensions.competition.insert(Competition::DEFAULT).private_epochs = 3_928;
        extensions.rules = Rules::V5;
        let text = describe_pay(&extensions, 2, 22_000).concat();
        assert!(text.contains("by more than 1 %.") && text.contains("falls to 0.5 %"), "{text}");
        assert!(text.contains("led for about 1 day (3928 epochs) or its lead ends"), "{text}");
    }

    #[test]
    fn with_heats_only_winners_are_released() {
        let mut extensions =
            Extensions { payout: Some(PayoutRules::LEADER), ..Extensions::default() };
        extensions.competition.insert(Competition::DEFAULT).private_epochs = 0;
        extensions.rules = Rules::V6;
        let text = describe_pay(&extensions, 2, 22_000).concat();
        assert!(text.contains("form one heat") && text.contains("until it wins."), "{text}");
    }

    #[cfg(feature = "consensus")]
    #[test]
    fn without_a_leader_only_a_streak_counts_up_to_hold() {
        let text = |lead_ppm| {
            let challenger = Some(Contender { uid: 3, epochs: 2, lead_ppm });
            let standings =
                Standings { counted: true, margin_ppm: 0, hold: 48, leader: None, challenger };
            describe_challenger(&standings)
        };
        assert_eq!([0, i32::MAX].map(text), ["uid 3, 2 of 48 epochs", "uid 3, after 2 epochs"]);
    }

    #[cfg(feature = "consensus")]
    #[test]
    fn a_trials_deadline_is_not_shown_as_progress() {
        let contender = Some(Contender { uid: 3, epochs: 3, lead_ppm: 362_300 });
        let standings = Standings {
            counted: true,
            margin_ppm: 10_000,
            hold: 768,
            leader: contender,
            challenger: contender,
        };
        assert_eq!(
            describe_challenger(&standings),
            "uid 3, lead +36.23 % (needs over 1 %), after 3 epochs"
        );
    }

    #[test]
    fn the_description_accounts_for_the_whole_pay() {
        let mut rules = PayoutRules::LEADER;
        rules.burn = 2_500;
        rules.margin_decay = 100;
        rules.shares = [700_000, 200_000, 0, 0];
        let extensions = Extensions { payout: Some(rules), ..Extensions::default() };
        assert_eq!(
            describe_pay(&extensions, 1, 60_000),
            [
                "0.25 % of the miners' pay is burned.",
                "The leader gets 70 % of the rest, and the last former leader 20 %; 10 % is split \
                 by incentive. While there is no leader, all of it is burned.",
                "A challenger takes the lead if its weight exceeds the leader's by more than 2 % \
                 for about 50 minutes (48 epochs) in a row. The margin falls to 1 % over \
                 about 100 minutes (100 epochs) of a lead.",
            ]
        );
    }
}
