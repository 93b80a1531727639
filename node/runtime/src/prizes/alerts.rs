//! Turns a referee's alerts into notices.

use ganglion_chain::prize::{Account, Alert, show_tokens};

use super::RefereeSettings;
use crate::status::notices::{CODES, Level, Notices};

pub(super) const STALLED: &str = "prize_stalled";

fn describe(prize: Account, alert: &Alert, decimals: u8, own: Account) -> (&'static str, String) {
    match alert {
        Alert::Mismatch(amount) => (
            "prize_mismatch",
            format!(
                "The prize {prize} has paid {} that this node's book does not explain. Unless this \
                 node is behind, a quorum may be lying. Compare with the other referees, and tell \
                 the sponsor. `ganglion prize show {prize}` gives the terms, which may rule out a stop.",
                show_tokens(*amount, decimals)
            ),
        ),
        Alert::Late(count) => (
            "prize_late",
            format!(
                "The prize {prize} is late in paying {count} of its miners. Check that a quorum of referees runs and has gas."
            ),
        ),
        Alert::GasLow => {
            ("prize_gas_low", format!("The referee is short of gas. Send coins to {own}."))
        }
        Alert::BudgetLow => (
            "prize_gas_low",
            format!(
                "The budget for gas is nearly spent. Raise it with `ganglion prize accept {prize} --budget COINS`."
            ),
        ),
        Alert::Frozen => (
            "prize_frozen",
            format!(
                "Pay of the prize {prize} waits for trials that have stopped, or may outlast the grace. \
                 Over half of the stake must evaluate, or that pay returns to the sponsor."
            ),
        ),
        Alert::Stalled(reason) => (STALLED, format!("Cannot referee the prize {prize}: {reason}.")),
    }
}

/// Sets the notices of these alerts, and clears the others. `own` is the referee's account.
pub(super) fn publish(
    notices: &Notices,
    alerts: &[(Account, Alert)],
    settings: &RefereeSettings,
    own: Account,
) {
    let described = alerts.iter().map(|(prize, alert)| {
        describe(*prize, alert, settings.accepted.get(prize).map_or(0, |it| it.decimals), own)
    });
    let mut described: Vec<_> = described.collect();
    described.dedup();

    for code in CODES.iter().filter(|code| code.starts_with("prize_")) {
        let texts = described.iter().filter(|(of, _)| of == code).map(|(_, text)| text.as_str());
        let text = texts.collect::<Vec<_>>().join(" ");
        // A problem would fail `doctor`, although the node itself is well.
        notices.update(code, (!text.is_empty()).then_some((Level::Warning, text)));
    }
}
