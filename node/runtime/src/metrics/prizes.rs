//! Metrics of a referee. Like the leaderboard's, they are absent while unknown.

use ganglion_chain::prize::{COIN_DECIMALS, Summary};

use super::text::Text;
use crate::prizes::Refereed;

fn whole(units: u128, decimals: u8) -> f64 {
    units as f64 / 10_f64.powi(decimals.into())
}

/// Renders a referee's gauges in the Prometheus text format.
#[must_use]
pub fn prize_metrics(own: &Refereed) -> String {
    let mut text = Text::new(String::new());
    if let Some(coins) = own.coins {
        text.sample("ganglion_prize_gas_balance", "", whole(coins, COIN_DECIMALS));
    }
    for (address, (summary, _)) in &own.prizes {
        let spent = whole(summary.spent, COIN_DECIMALS);
        text.sample("ganglion_prize_gas_spent", &format!("prize=\"{address}\""), spent);
    }

    for (address, (Summary { terms, holdings, owed, unsettled, .. }, decimals)) in &own.prizes {
        for (part, units) in [
            ("balance", holdings.balance),
            ("paid", holdings.paid),
            ("held", holdings.held(terms, own.time)),
            ("owed", *owed),
            ("unsettled", *unsettled),
        ] {
            let labels = format!("prize=\"{address}\",part=\"{part}\"");
            text.sample("ganglion_prize_tokens", &labels, whole(units, *decimals));
        }
    }
    text.into_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_balance_that_is_no_longer_read_is_absent() {
        let page = |coins| prize_metrics(&Refereed { coins, ..Refereed::default() });
        assert!(page(Some(10_u128.pow(18))).contains("\nganglion_prize_gas_balance 1"));
        assert_eq!(page(None), "");
    }
}
