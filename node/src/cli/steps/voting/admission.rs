//! Counts and sends approvals of a validator's admission.

use ganglion_api::seats::{SeatRow, Seats};
use ganglion_base::exit::Failure;
use ganglion_types::{Hotkey, Operation};

use crate::cli::Global;
use crate::cli::common::tables::units;
use crate::cli::steps::signing::sending::{ColdkeyArgs, Sender};
use crate::cli::steps::signing::summary::{Detail, Summary};

/// Returns the share of the committee's stake that approves a validator's admission, as `50 %`.
pub(crate) fn approved(seats: &Seats, row: &SeatRow) -> String {
    let total = u128::from(seats.committee_rao.0.max(1));
    format!("{} %", u128::from(row.approvals_rao.0) * 100 / total)
}

pub(crate) fn send_admission(
    global: &Global,
    sign: &ColdkeyArgs,
    hotkey: Hotkey,
) -> Result<(), Failure> {
    let sender = Sender::new(global, &sign.send)?;
    let signer = sender.coldkey(&sign.coldkey(global))?;
    sender.send(&signer, Operation::Admit { hotkey }, |sender| {
        let seats = sender.client.seats()?;
        let row = row_of(&seats, &hotkey);
        let text = match row {
            Some(row) if row.admitted => "The validator is admitted and can receive stake.".into(),
            Some(row) => format!(
                "{} of the committee's stake approve; more than two thirds are needed.",
                approved(&seats, row)
            ),
            None => "The hotkey is no longer a validator.".to_owned(),
        };
        Ok(Summary::new(text, Detail::Admitted(row.is_some_and(|row| row.admitted))))
    })
}

pub(crate) fn row_of<'a>(seats: &'a Seats, hotkey: &Hotkey) -> Option<&'a SeatRow> {
    let hotkey = hotkey.to_string();
    seats.seats.iter().find(|row| row.hotkey == hotkey)
}

/// Why stake on a hotkey earns nothing even with `more` rao; `None` if it earns, or will with the
/// next cut.
pub(crate) fn why_idle(seats: &Seats, hotkey: &str, more: u64) -> Option<String> {
    let Some(row) = seats.seats.iter().find(|row| row.hotkey == hotkey) else {
        return Some("it is not a validator".into());
    };
    let stake = row.stake_rao.0.saturating_add(more);
    let larger = seats.seats.iter().filter(|other| other.seated && other.stake_rao.0 >= stake);
    let is_outranked = larger.count() >= usize::from(seats.max_validators);
    if row.absent {
        Some("it has no seat, because its node is absent".into())
    } else if stake < seats.stake_threshold_rao.0 {
        let threshold = units(seats.stake_threshold_rao);
        Some(format!("it has no seat below the stake threshold of {threshold} units"))
    } else if !row.seated && is_outranked {
        Some("it has no seat, because all of them go to validators with more stake".into())
    } else {
        None
    }
}
