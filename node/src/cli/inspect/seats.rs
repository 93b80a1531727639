//! `ganglion seats`: shows which validators are on the committee, and why others are not.

use clap::Args;
use comfy_table::Cell;
use ganglion_api::seats::{SeatRow, Seats};
use ganglion_base::exit::Failure;

use crate::cli::common::api::{ApiArgs, short};
use crate::cli::common::freshness::Freshness;
use crate::cli::common::tables::{Rows, short_units};
use crate::cli::steps::voting::admission::approved;
use crate::cli::{Global, output};

/// Show the seats in the validator set, with heartbeats and admission.
#[derive(Debug, Args)]
#[command(after_help = "\
A validator whose node sends no heartbeat for committee.absence_epochs loses its seat (it is
jailed), and regains it with its next heartbeat. ROOM is the stake that a validator can still add
before it has a third of the total; any more is refunded.

Examples:
  ganglion seats
  ganglion seats --json")]
pub(crate) struct SeatsArgs {
    #[command(flatten)]
    api: ApiArgs,
}

pub(crate) fn run(global: &Global, args: &SeatsArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    let freshness = Freshness::of(&client);
    let seats = client.seats()?;
    if global.json {
        return freshness.print_json(&output::tagged("ganglion/seats/1", seats));
    }
    let mut table =
        Rows::new(&[">UID", "HOTKEY", ">STAKE", ">HEARTBEAT", ">ROOM", "RESTAKES", "STATE"]);
    for row in &seats.seats {
        table.add([
            Cell::new(row.uid),
            Cell::new(short(&row.hotkey)),
            Cell::new(short_units(row.stake_rao)),
            Cell::new(row.last_heard.map_or("-".into(), |epoch| epoch.to_string())),
            Cell::new(row.room_rao.map_or("any".into(), short_units)),
            Cell::new(if row.restakes { "yes" } else { "no" }),
            Cell::new(state(&seats, row)),
        ]);
    }
    let rule = match seats.absence_epochs {
        0 => "Absent validators keep their seats.".into(),
        epochs => {
            format!("A validator can lose its seat after {epochs} epochs without a heartbeat.")
        }
    };
    freshness.print(&format!("Epoch {}. {rule}\n\n{}", seats.epoch, table.render()))
}

fn state(seats: &Seats, row: &SeatRow) -> String {
    let is_near =
        |epoch: &u64| epoch.saturating_sub(seats.epoch) <= u64::from(seats.absence_epochs / 2);
    match row.loses_seat_in_epoch.filter(is_near) {
        Some(epoch) => format!("silent; loses its seat in epoch {epoch}"),
        None if row.seated => "seated".into(),
        None if row.absent => "no seat until its next heartbeat".into(),
        None if !row.admitted => format!("awaits admission; {} approve", approved(seats, row)),
        None if row.stake_rao.0 == 0 => "no stake".into(),
        None if row.stake_rao.0 < seats.stake_threshold_rao.0 => {
            format!("below the stake threshold of {}", short_units(seats.stake_threshold_rao))
        }
        None => "no permit".into(),
    }
}
