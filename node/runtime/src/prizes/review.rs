//! Judges a prize's terms against the subnet, for `prize create`, `accept` and `show`.

use ganglion_api::{PrizeFit, PrizesReport, RefereeRow};
use ganglion_chain::prize::{Account, ReportGas, Terms, show_tokens};
use ganglion_types::extensions::MILLION;

use super::report::{DAY, show_span};

/// A reason to doubt a prize.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Doubt {
    /// Whether a referee must override it to accept.
    pub is_grave: bool,
    /// The reason.
    pub text: String,
}

/// Returns the committee member that names an account as its own.
#[must_use]
pub fn validator_of(report: &PrizesReport, chain_id: u64, account: Account) -> Option<&RefereeRow> {
    let account = account.to_string();
    report.referees.iter().find(|row| row.chain_id == chain_id && row.account == account)
}

/// Returns what speaks against a prize of the subnet in `report`.
#[must_use]
pub fn doubts(terms: &Terms, report: &PrizesReport) -> Vec<Doubt> {
    let mut all = Vec::new();
    let mut doubt = |is_grave, text: String| all.push(Doubt { is_grave, text });

    if terms.notice < 2 * terms.slice && terms.notice < terms.end - terms.start {
        let notice = show_span(terms.notice);
        doubt(true, format!("the sponsor can stop it within {notice}, which is under two slices"));
    }
    let is_stranger = |seat: &&Account| validator_of(report, terms.chain_id, **seat).is_none();
    let strangers = terms.referees.iter().filter(is_stranger).count();
    if strangers >= terms.quorum.into() {
        doubt(
            true,
            "its referees have a quorum without any validator, so they can pay anyone".into(),
        );
    } else if strangers > 1 {
        doubt(false, format!("{strangers} of its referees are no validators, or no longer"));
    }

    let seated =
        terms.referees.iter().filter_map(|seat| validator_of(report, terms.chain_id, *seat));
    let stake: u32 = seated.map(|row| row.stake_ppm).sum();
    if strangers < terms.quorum.into() && stake <= 500_000 {
        doubt(false, format!("its referees have only {} % of the stake", stake / 10_000));
    }
    if terms.least > terms.released(terms.start + terms.slice).max(1) {
        doubt(true, "its least payment is more than a whole slice pays".into());
    }
    if terms.quorum == 1 {
        doubt(false, "one referee alone decides who is paid".into());
    }

    if usize::from(terms.quorum) == terms.referees.len() {
        let all = terms.quorum;
        doubt(
            false,
            format!(
                "its quorum of {all} of {all} has no spare referee, and a referee cannot be \
                 replaced, so one lost key stops all pay for good, and what is unpaid returns to \
                 the sponsor. A quorum of 2 of 3 survives that"
            ),
        );
    }

    let fit = &report.fit;
    if terms.grace < fit.least_grace {
        doubt(true, short_grace_text(terms, fit));
    }
    if terms.slice < fit.epoch {
        doubt(
            true,
            "its slices are shorter than an epoch, and those without one pay nobody".into(),
        );
    }
    if fit.from_submission && !terms.from_submission {
        doubt(
            true,
            "it does not count from submission, so a leader gains by delaying trials".into(),
        );
    }
    if !fit.pays_best_entry() {
        doubt(false, unfit_text(fit).into());
    }
    subnet_warnings(terms, fit).into_iter().for_each(|text| doubt(false, text));
    all
}

/// Says where the subnet pays out less than the amount, or lets an author gain by delay. None of
/// this is grave, because referees of 0.7.0 accept such prizes too.
fn subnet_warnings(terms: &Terms, fit: &PrizeFit) -> Vec<String> {
    let percent = |ppm: u32| show_tokens(ppm.into(), 4);
    let mut all = Vec::new();

    let has_back_pay = terms.from_submission && !fit.has_heats();
    all.extend(long_heats_text(terms, fit));
    if fit.burn_ppm > 0 {
        all.push(format!(
            "the subnet burns {} % of the miners' pay (payout.burn), so miners can win at most {} % \
             of the amount. The rest stays in the escrow until the refund",
            percent(fit.burn_ppm),
            percent(MILLION.saturating_sub(fit.burn_ppm))
        ));
    }
    if fit.leaderless_ppm > 0 {
        let subject = match fit.leaderless_ppm {
            MILLION.. => "the subnet has".into(),
            share => format!("tracks with {} % of the pay have", percent(share)),
        };
        let until = if has_back_pay {
            "an entry that works is submitted, and the first such entry need not beat anything"
        } else {
            "there is one"
        };
        all.push(format!("{subject} no leader, so that pay stays for the refund until {until}"));
    }
    if has_back_pay && fit.release_after > 0 {
        all.push(format!(
            "a winner is paid from its submission, but released only {} after its win. Its author \
             can delay that release by filling the queue first, and is still paid for the wait, in \
             which nobody can build on the entry",
            show_span(fit.release_after)
        ));
    }
    all
}

/// Says how long a beaten leader can stay paid, if that is over a tenth of the period.
#[must_use]
pub fn long_heats_text(terms: &Terms, fit: &PrizeFit) -> Option<String> {
    let period = terms.end - terms.start;
    let enough = fit.longest_wait.saturating_mul(10);
    (enough > period).then(|| {
        let rounded = enough.div_ceil(DAY).saturating_mul(DAY);
        let [wait, period, enough] = [fit.longest_wait, period, rounded].map(show_span);
        format!(
            "two full heats take {wait}, which is over a tenth of its period of {period}. A leader \
             that fills them is paid for that long, although a better entry waits. A period of \
             {enough} avoids this risk, and a lower max_allowed_uids or competition.longest_heat \
             shortens the heats"
        )
    })
}

/// Says what it costs that a grace is below the subnet's `least_grace`.
#[must_use]
pub fn short_grace_text(terms: &Terms, fit: &PrizeFit) -> String {
    let [grace, least] = [terms.grace, fit.least_grace].map(show_span);
    format!(
        "its grace of {grace} is shorter than a full queue's wait and a week, {least}. Pay that \
         still waits for trials or an address when it ends returns to the sponsor, so a winner \
         behind a long queue can get nothing"
    )
}

/// Returns whether the contract would accept a stop at the time `now`, for a period that ends at
/// `ends_at`.
#[must_use]
pub const fn can_stop(terms: &Terms, ends_at: u64, now: u64) -> bool {
    now.saturating_add(terms.notice) < ends_at
}

/// Says how miners can take more than their part, in a subnet that does not pay its best entry
/// alone.
#[must_use]
pub const fn unfit_text(fit: &PrizeFit) -> &'static str {
    if fit.has_queue {
        "the subnet is not a competition under rules 5 or later with shares = [1], so a leader can \
         gain by delay or luck, and copies of one model share any pay that does not go to the leader"
    } else if fit.has_heats() {
        "payout.shares is not [1], so copies of one model share the pay that does not go to the leader"
    } else if fit.has_leader_rule {
        "the subnet is not a competition, so a miner can take the lead by luck, and copies of one \
         model share any pay that does not go to the leader"
    } else {
        "the leader rule is off, so a miner can multiply its pay by registering one model \
         several times"
    }
}

/// Returns the wei that one referee should have for a prize, at the highest `fee` per unit of gas.
/// Reports cost about a quarter of their limit, which leaves room for rising fees.
#[must_use]
pub fn gas_budget(terms: &Terms, fit: &PrizeFit, fee: u128) -> u128 {
    let gas =
        u128::from(terms.slices() + 4) * u128::from(ReportGas::default().limit(fit.payees + 1));
    let wei = gas.saturating_mul(fee);
    // Two digits are easier to read.
    wei.checked_next_multiple_of(10_u128.pow(wei.max(10).ilog10() - 1)).unwrap_or(wei)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the doubts about a prize whose three referees are all the subnet's validators.
    fn doubts_with(change: impl FnOnce(&mut Terms, &mut PrizeFit)) -> Vec<Doubt> {
        let referees = Vec::from_iter([1, 2, 3].map(|byte| Account([byte; 20])));
        let row = |account: &Account| RefereeRow {
            account: account.to_string(),
            stake_ppm: 333_333,
            ..RefereeRow::default()
        };
        let mut report = PrizesReport {
            referees: referees.iter().map(row).collect(),
            fit: PrizeFit { from_submission: true, ..PrizeFit::default() },
            ..PrizesReport::default()
        };

        let mut terms = Terms { amount: 100, end: 100, slice: 10, notice: 100, ..Terms::default() };
        terms.from_submission = true;
        terms.quorum = 2;
        terms.referees = referees;
        change(&mut terms, &mut report.fit);
        doubts(&terms, &report)
    }

    #[test]
    fn the_warnings_of_a_sound_prize_need_no_override() {
        assert_eq!(doubts_with(|_, _| ()), []);

        for (found, words) in [
            (doubts_with(|terms, _| terms.quorum = 3), "3 of 3 has no spare referee"),
            (doubts_with(|_, fit| fit.burn_ppm = 125_000), "can win at most 87.5 %"),
            (doubts_with(|_, fit| fit.leaderless_ppm = MILLION), "the subnet has no leader"),
            (doubts_with(|_, fit| fit.leaderless_ppm = 400_000), "40 % of the pay have no leader"),
            (doubts_with(|_, fit| fit.release_after = 86_400), "by filling the queue"),
        ] {
            let [only] = &found[..] else { panic!("{words}: {found:?}") };
            assert!(only.text.contains(words) && !only.is_grave, "{only:?}");
        }
    }

    #[test]
    fn with_heats_neither_a_new_prize_nor_a_moved_one_needs_an_override() {
        for from_submission in [false, true] {
            let with_wait = |longest_wait| {
                doubts_with(|terms, fit| {
                    terms.from_submission = from_submission;
                    *fit = PrizeFit { pays_heat_winner: true, longest_wait, ..PrizeFit::default() };
                    fit.release_after = DAY;
                })
            };
            assert_eq!(with_wait(10), []);

            let [only] = &with_wait(11)[..] else { panic!() };
            assert!(only.text.contains("over a tenth") && !only.is_grave, "{only:?}");
        }
    }
}
