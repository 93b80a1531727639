//! What `ganglion prize create` tells a sponsor beyond the doubts that referees and miners see too.

use ganglion_api::PrizeFit;
use ganglion_base::units::show_time;
use ganglion_chain::prize::{Terms, show_tokens};
use ganglion_runtime::prizes::{
    Doubt, can_stop, long_heats_text, round_tokens, short_grace_text, show_span, unfit_text,
};

/// The stop delay that is suggested to the sponsor of a competition, in seconds.
const WEEK: u64 = 7 * 24 * 60 * 60;

/// Turns the doubts about new terms into those of their sponsor, at the time `now`.
pub(super) fn adapt(
    doubts: &mut Vec<Doubt>,
    terms: &Terms,
    fit: &PrizeFit,
    decimals: u8,
    now: u64,
) {
    let long_heats = long_heats_text(terms, fit);
    for doubt in doubts.iter_mut() {
        if doubt.text == unfit_text(fit) || Some(&doubt.text) == long_heats.as_ref() {
            doubt.is_grave = true;
        } else if doubt.text == short_grace_text(terms, fit) {
            // The sponsor has asked for it with --grace, and it is the miners who bear the risk.
            doubt.is_grave = false;
            doubt.text += ". Miners see this warning, and each other referee's `prize accept` will need \
                 --accept-risks";
        }
    }

    let text = if !can_stop(terms, terms.end, now) {
        without_stop(terms, decimals)
    } else if fit.pays_best_entry() {
        with_stop(terms, decimals, now)
    } else {
        return;
    };
    doubts.insert(0, Doubt { is_grave: false, text });
}

fn without_stop(terms: &Terms, decimals: u8) -> String {
    let amount = show_tokens(terms.amount, decimals);
    let risk = format!(
        "this prize cannot be stopped. Miners can count on the whole period, and you can lose all \
         {amount} if referees lie or validators score falsely."
    );
    if terms.end - terms.start <= WEEK {
        return format!(
            "{risk} A --notice that is shorter than the period would allow a stop. You would then \
             lose only what is released until the stop takes effect, but miners could count on no \
             more pay than that"
        );
    }
    let weekly = round_tokens(terms.released(terms.start + WEEK), decimals);
    format!(
        "{risk} `--notice 7d` would allow a stop. You would then lose at most {weekly} beyond what \
         is released when you stop, but miners could count on only 7d of pay, however long their \
         entries took to build"
    )
}

fn with_stop(terms: &Terms, decimals: u8, now: u64) -> String {
    let notice = show_span(terms.notice);
    let most = round_tokens(terms.released(terms.start + terms.notice), decimals);
    let refund = show_time((now + terms.notice + terms.grace) * 1_000);

    // The notice runs from the stop, even if the period has not begun.
    let start = show_time(terms.start * 1_000);
    let early = if now + terms.notice <= terms.start {
        let deadline = show_time((terms.start - terms.notice) * 1_000);
        format!(
            " A stop before the start, {start}, leaves them less, and one by {deadline} nothing."
        )
    } else if now < terms.start {
        format!(" A stop before the start, {start}, leaves them less.")
    } else {
        String::new()
    };
    format!(
        "you can stop this prize with a stop delay of {notice}, so miners can count on only that \
         much pay, however long their entries took to build.{early} If referees lie or \
         validators score falsely, you lose at most {most} beyond what is released when you stop. \
         The earliest refund, after a stop now, is at {refund}. Without --notice, miners could \
         count on the whole period, and you could lose everything"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: u64 = WEEK / 7;

    fn terms(days: u64, notice: u64) -> Terms {
        Terms { amount: 7_200, end: days * DAY, notice, grace: WEEK, ..Terms::default() }
    }

    fn competition() -> PrizeFit {
        PrizeFit { from_submission: true, least_grace: 2 * WEEK, ..PrizeFit::default() }
    }

    #[test]
    fn the_sponsor_of_a_competition_learns_what_each_side_risks() {
        for (terms, words) in [
            (terms(30, 30 * DAY), ["cannot be stopped", "--notice 7d", "at most 1,680"]),
            (terms(7, WEEK), ["cannot be stopped", "all 7200", "A --notice that is shorter"]),
            (terms(30, WEEK), ["can stop this prize", "at most 1,680", "1970-01-15"]),
        ] {
            let mut doubts = Vec::new();
            adapt(&mut doubts, &terms, &competition(), 0, 0);
            let [only] = &doubts[..] else { panic!("{doubts:?}") };
            assert!(!only.is_grave && words.iter().all(|it| only.text.contains(it)), "{only:?}");
        }
    }

    #[test]
    fn a_stop_before_a_future_start_leaves_miners_less_than_the_notice() {
        let text = |start| with_stop(&Terms { start, ..terms(30, WEEK) }, 0, 0);
        assert!(!text(0).contains("before the start"));
        assert!(text(DAY).contains("1970-01-02T00:00:00Z, leaves them less."), "{}", text(DAY));
        assert!(text(10 * DAY).contains("one by 1970-01-04T00:00:00Z nothing"));
    }

    #[test]
    fn a_period_under_twenty_heats_needs_an_override_that_names_the_remedies() {
        let fit =
            PrizeFit { pays_heat_winner: true, longest_wait: 26 * 3_600, ..PrizeFit::default() };
        let grave = |days| {
            let terms = terms(days, days * DAY);
            let text = long_heats_text(&terms, &fit);
            let mut doubts = Vec::from_iter(text.map(|text| Doubt { is_grave: false, text }));
            adapt(&mut doubts, &terms, &fit, 0, 0);
            doubts.into_iter().find(|doubt| doubt.is_grave)
        };
        assert_eq!(grave(11), None);

        let text = grave(10).unwrap().text;
        for words in ["period of 11d", "max_allowed_uids", "competition.longest_heat"] {
            assert!(text.contains(words), "{text}");
        }
    }

    #[test]
    fn a_short_grace_needs_no_override_from_the_sponsor_who_chose_it() {
        let terms = terms(30, WEEK);
        let text = short_grace_text(&terms, &competition());
        let mut doubts = vec![Doubt { is_grave: true, text }];
        adapt(&mut doubts, &terms, &competition(), 0, 0);
        assert!(doubts.iter().all(|doubt| !doubt.is_grave), "{doubts:?}");
        assert!(doubts[1].text.contains("`prize accept` will need --accept-risks"), "{doubts:?}");
    }
}
