//! `ganglion wallet`: shows a coldkey's balance, stake and pending amounts.

use clap::Args;
use comfy_table::Cell;
use ganglion_api::account_history::Earnings;
use ganglion_api::seats::Seats;
use ganglion_api::states::NodeRole;
use ganglion_api::types::{Account, Amount};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_ms;

use crate::cli::common::address::coldkey_or_default;
use crate::cli::common::api::{ApiArgs, coldkey, short, with_hint};
use crate::cli::common::clock::EpochClock;
use crate::cli::common::freshness::Freshness;
use crate::cli::common::tables::{Rows, short_units, units};
use crate::cli::steps::prizes::pay::Pay;
use crate::cli::steps::signing::describe::percent;
use crate::cli::steps::signing::receiver::hotkey_role;
use crate::cli::steps::subnet::external::units_note;
use crate::cli::steps::voting::admission;
use crate::cli::{Global, output};

/// Show a coldkey's balance, stake and pending amounts.
#[derive(Debug, Args)]
#[command(after_help = "\
Amounts are in units, except those of a sponsor's prize. Times are the earliest possible, because an
epoch can last longer than its nominal length. A large change of stake takes several epochs, because
at most a tenth of the committee's stake can move in each.

Examples:
  ganglion wallet
  ganglion wallet treasury --json
  ganglion wallet 5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu")]
pub(crate) struct WalletArgs {
    /// Coldkey: an address, or the name of a local key [default: the only local coldkey, or else the
    /// one named default]
    coldkey: Option<String>,
    /// Show unbonding entries from this release epoch on
    #[arg(long, value_name = "EPOCH", default_value_t = 0)]
    from: u64,
    /// Show full addresses
    #[arg(long)]
    long: bool,
    #[command(flatten)]
    api: ApiArgs,
}

pub(crate) fn run(global: &Global, args: &WalletArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    let freshness = Freshness::of(&client);
    let coldkey = coldkey(global, &coldkey_or_default(global, args.coldkey.as_deref()))?;
    let account = client.account(coldkey, Some(args.from));
    if account.as_ref().is_err_and(|error| error.status() == Some(404))
        && let Ok(Some(role)) = hotkey_role(global, &client, &coldkey)
    {
        let message = format!("{coldkey} has no account: it is {role}");
        return Err(Failure::input(Code::NOT_FOUND, message).with_hint(Code::ADDRESS_ROLE.hint()));
    }
    let account = account.map_err(|error| {
        let hint = if !ganglion_config::address::can_sign(coldkey.as_bytes()) {
            Code::ADDRESS_CANNOT_SIGN.hint()
        } else if freshness.is_current() {
            "Transfer units to this coldkey, or register a hotkey for it."
        } else {
            "Wait until `ganglion status` shows that the node is in sync."
        };
        with_hint(error, 404, hint)
    })?;

    let pay = Pay::of_coldkey(&client, coldkey);
    if global.json {
        return freshness.print_json(&output::tagged("ganglion/wallet/1", pay.added_to(&account)));
    }

    let account = output::escaped(account)?;
    let mut text = text(&account, EpochClock::now(&client)?, args.long);
    if let Ok(seats) = client.seats() {
        text.push_str(&idle_stake(&account, &seats));
    }
    if let Ok(earnings) = client.account_earnings(coldkey) {
        section(&mut text, "Earnings, without rewards on delegated stake", earned(&earnings));
    }
    freshness.at(account.epoch).print(&(text + units_note(&client) + &pay.text()))
}

fn text(account: &Account, clock: EpochClock, long: bool) -> String {
    let mut text = format!(
        "coldkey     {}\nbalance     {} units\ntotal       {} units\nnext nonce  {}\nafter       \
         epoch {}\n",
        account.coldkey,
        units(account.balance_rao),
        units(account.total_rao),
        account.nonce,
        account.epoch,
    );
    let address = |text: &str| if long { text.to_owned() } else { short(text) };
    section(&mut text, "Participants", participants(account, &address));
    section(&mut text, "Delegated to others", delegations(account, &address));
    section(&mut text, "Pending", pending_amounts(account, clock, &address));
    if let Some(next) = account.unbonding_next {
        text.push_str(&format!(
            "Unbonding in total: {} units; `--from {next}` shows more entries.\n",
            units(account.unbonding_rao)
        ));
    }
    text
}

/// One warning for each hotkey on which the account's stake earns nothing.
fn idle_stake(account: &Account, seats: &Seats) -> String {
    let own = account.participants.iter().map(|row| (row.uid, &row.hotkey, row.own_stake()));
    let delegated = account.delegations.iter().map(|row| (row.uid, &row.hotkey, row.amount_rao));
    let warning = |(uid, hotkey, amount): (u16, &String, Amount)| {
        let why = admission::why_idle(seats, hotkey, 0)?;
        Some(format!(
            "\nWarning: the stake of {} units on uid {uid} earns nothing: {why}.\n",
            units(amount)
        ))
    };
    own.chain(delegated).filter(|(.., amount)| amount.0 > 0).filter_map(warning).collect()
}

fn section(text: &mut String, head: &str, rows: Option<Rows>) {
    if let Some(rows) = rows {
        text.push_str(&format!("\n{head}\n{}", rows.render()));
    }
}

fn participants(account: &Account, address: &dyn Fn(&str) -> String) -> Option<Rows> {
    let headers = [">UID", "ROLE", "HOTKEY", ">OWN STAKE", ">DELEGATED", ">TAKE", ">PAID LAST"];
    let mut rows = Rows::new(&headers);
    for row in &account.participants {
        let is_validator = row.role == NodeRole::Validator;
        let validator_cell =
            |text: String| Cell::new(if is_validator { text } else { String::new() });
        rows.add([
            Cell::new(row.uid),
            Cell::new(&row.role),
            Cell::new(address(&row.hotkey)),
            validator_cell(units(row.own_stake())),
            validator_cell(units(row.delegated_rao)),
            validator_cell(percent(row.take)),
            Cell::new(units(row.paid_rao)),
        ]);
    }
    (!account.participants.is_empty()).then_some(rows)
}

fn earned(earnings: &Earnings) -> Option<Rows> {
    let mut rows = Rows::new(&[">UID", ">PER DAY", ">PAID", "MEASURED OVER"]);
    for source in &earnings.sources {
        let span = show_ms(source.span_ms / 1_000 * 1_000);
        rows.add([
            Cell::new(source.uid.map_or_else(|| "owner".into(), |uid| uid.to_string())),
            Cell::new(short_units(source.per_day_rao)),
            Cell::new(short_units(source.paid_rao)),
            Cell::new(format!("epochs {} to {} ({span})", source.from, earnings.epoch)),
        ]);
    }
    (!earnings.sources.is_empty()).then_some(rows)
}

fn delegations(account: &Account, address: &dyn Fn(&str) -> String) -> Option<Rows> {
    let mut rows = Rows::new(&[">UID", "HOTKEY", ">AMOUNT", ">TAKE"]);
    for delegation in &account.delegations {
        rows.add([
            Cell::new(delegation.uid),
            Cell::new(address(&delegation.hotkey)),
            Cell::new(units(delegation.amount_rao)),
            Cell::new(percent(delegation.take)),
        ]);
    }
    (!account.delegations.is_empty()).then_some(rows)
}

fn pending_amounts(
    account: &Account,
    clock: EpochClock,
    address: &dyn Fn(&str) -> String,
) -> Option<Rows> {
    if account.entering.is_empty() && account.leaving.is_empty() && account.unbonding.is_empty() {
        return None;
    }

    let mut rows = Rows::new(&[">AMOUNT", "WHAT", "HOTKEY", "WHEN"]);
    for (what, queue) in [("enters stake", &account.entering), ("leaves stake", &account.leaving)] {
        for entry in queue {
            rows.add([
                Cell::new(units(entry.amount_rao)),
                Cell::new(what),
                Cell::new(address(&entry.hotkey)),
                Cell::new(format!("by the end of {}", clock.end_of(entry.moved_by))),
            ]);
        }
    }
    for entry in &account.unbonding {
        rows.add([
            Cell::new(units(entry.amount_rao)),
            Cell::new("unbonds"),
            Cell::new(address(&entry.hotkey)),
            Cell::new(format!("at the end of {}", clock.end_of(entry.release_epoch))),
        ]);
    }
    Some(rows)
}
