//! Decides which prize is the headline, and says of each what is still to be won.

use ganglion_base::units::show_time;
use ganglion_consensus::ledger::State;
use ganglion_types::extensions::MILLION;

use super::names::round_tokens;
use super::report::{Listed, Phase};

impl Listed<'_> {
    /// Returns the least units that time has yet to release to miners. What is released already
    /// belongs to earlier entries, even while it is unsettled.
    pub(super) fn remaining(&self, state: &State, now: u64) -> u128 {
        let offer = &self.offer;
        let rest = offer.released(offer.ends_at).saturating_sub(offer.released(now));
        let burn = state.hyperparameters().extensions.payout.map_or(0, |payout| payout.burn);
        rest * u128::from(MILLION.saturating_sub(burn)) / u128::from(MILLION)
    }

    pub(super) fn summary(&self, remaining: u128, now: u64) -> String {
        let offer = &self.offer;
        let amount = self.token().amount(offer.amount);
        let [start, end] = [offer.start, offer.ends_at].map(|time| show_time(time * 1_000));
        let from = if now < offer.start { format!("from {start} ") } else { String::new() };
        let stop = if offer.is_stopped() { "; STOPPED by the sponsor" } else { "" };

        let phase = self.shown_phase(now);
        let what = match phase {
            Phase::Ended => amount,
            Phase::Committed(_) => {
                let remaining = round_tokens(remaining, offer.decimals);
                format!("{remaining} of {amount} still to be won, {from}until {end}")
            }
            _ => format!("{amount}, {from}until {end}"),
        };
        format!("{what}{stop}; {}", phase.text(offer))
    }
}

/// Returns the position of the headline. Only a committed prize can be it, so a minority of the
/// stake can neither invent one nor change its figures.
///
/// Among several, one that has begun comes first, then one that this node has checked, and then a
/// stablecoin. Amounts decide only between stablecoins, or within one token, because anyone can
/// mint a billion of another.
pub(super) fn headline(prizes: &[Listed<'_>], state: &State, now: u64) -> Option<usize> {
    let committed =
        prizes.iter().enumerate().filter(|(_, it)| matches!(it.phase(now), Phase::Committed(_)));
    let rank =
        |it: &Listed<'_>| (it.offer.start <= now, it.reading.is_some(), it.token().name.is_some());
    let (_, best) = committed.clone().max_by_key(|(_, it)| (rank(it), it.offer.ends_at))?;

    let comparable = committed.filter(|(_, it)| {
        let is_same_token = (it.chain_id, it.offer.token) == (best.chain_id, best.offer.token);
        rank(it) == rank(best) && (is_same_token || it.token().name.is_some())
    });
    comparable.max_by_key(|(_, it)| it.remaining(state, now)).map(|(position, _)| position)
}

#[cfg(test)]
mod tests {
    use ganglion_api::PrizeRow;
    use ganglion_chain::prize::{Account, Holdings, Summary, Terms};

    use super::super::Refereed;
    use super::super::record::Offer;
    use super::super::report::tests::{OFFER, state_with};
    use super::super::report::{DAY, prizes_report};

    /// Returns the headline after a day. Nodes 1 and 2 have 56 and 44 % of the stake.
    fn headline_of(records: &[(u8, &[Offer])], own: Option<&Refereed>) -> Option<PrizeRow> {
        let mut all = prizes_report(&state_with(records), own, DAY).prizes;
        all.retain(|prize| prize.headline);
        assert!(all.len() < 2, "{all:?}");
        all.pop()
    }

    #[test]
    fn a_minority_neither_makes_nor_displaces_nor_inflates_the_headline() {
        let inflated = Offer { amount: OFFER.amount * 1_000, ..OFFER };
        let invented = Offer { address: Account([9; 20]), ends_at: 40 * DAY, ..inflated };
        let lies = [inflated, invented];
        assert_eq!(headline_of(&[(2, &lies)], None), None);
        let listed = prizes_report(&state_with(&[(2, &lies)]), None, DAY).prizes;
        assert_eq!((listed[0].state.name(), &listed[0].remaining), ("unconfirmed", &None));

        let real = headline_of(&[(1, &[OFFER]), (2, &lies)], None).unwrap();
        assert_eq!((real.remaining.as_deref(), real.checked), (Some("6960"), false));
        assert!(real.summary.starts_with("6,960 of 7,200 tokens still to be won"), "{real:?}");
    }

    #[test]
    fn only_a_majority_can_report_that_a_prize_has_ended() {
        let ended = [Offer { ends_at: DAY, ..OFFER }];
        for (node, state) in [(1, "ended"), (2, "unconfirmed")] {
            let listed = prizes_report(&state_with(&[(node, &ended)]), None, DAY).prizes;
            assert_eq!(listed[0].state.name(), state);
            assert!(listed[0].offer.contains(&format!("; {state}")), "{listed:?}");
        }
    }

    #[test]
    fn only_a_committed_prize_is_the_headline() {
        for offer in [
            Offer { is_funded: false, ..OFFER },
            Offer { ends_at: DAY, ..OFFER },
            // The sponsor can stop this one before it begins.
            Offer { start: 4 * DAY, ..OFFER },
        ] {
            assert_eq!(headline_of(&[(1, &[offer]), (2, &[offer])], None), None);
        }

        let stopped = headline_of(&[(1, &[Offer { ends_at: 3 * DAY, ..OFFER }])], None).unwrap();
        assert_eq!((stopped.remaining.as_deref(), stopped.stopped), (Some("480"), true));
    }

    #[test]
    fn of_several_the_headline_has_begun_and_has_the_most_left() {
        let other = |number, amount| Offer { address: Account([number; 20]), amount, ..OFFER };
        let later = Offer { start: 2 * DAY, ends_at: 32 * DAY, ..other(4, OFFER.amount * 9) };
        let remaining = |offers: &[Offer]| headline_of(&[(1, offers)], None)?.remaining;

        assert_eq!(remaining(&[later]).unwrap(), "64800");
        assert_eq!(remaining(&[OFFER, later, other(3, OFFER.amount / 2)]).unwrap(), "6960");

        let usdc = "0xA0b86991c6218b36c1d19D4a2e9Eb0cE3606eB48".parse().unwrap();
        assert_eq!(
            remaining(&[OFFER, Offer { token: usdc, ..other(3, 30_000_000) }]).unwrap(),
            "29"
        );
    }

    #[test]
    fn a_nodes_own_reading_overrules_the_validators_and_alone_gives_a_symbol() {
        let Offer { address, token, amount, length, ends_at, notice, .. } = OFFER;
        let own = |is_funded| {
            let terms =
                Terms { chain_id: 1, token, amount, end: length, notice, ..Terms::default() };
            let holdings = Holdings { ends_at, is_funded, ..Holdings::default() };
            let symbol = Some("USDC".into());
            let summary = Summary { terms, holdings, symbol, ..Summary::default() };
            Refereed { prizes: [(address, (summary, 6))].into(), ..Refereed::default() }
        };
        assert_eq!(headline_of(&[(1, &[OFFER])], Some(&own(false))), None);

        let checked = headline_of(&[], Some(&own(true))).unwrap();
        assert_eq!((checked.claimed_symbol.as_deref(), checked.token_name), (Some("USDC"), None));
        assert_eq!(checked.remaining_text.unwrap(), "6,960 tokens");
    }
}
