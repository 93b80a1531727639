//! Prizes that an escrow on an EVM chain pays to miners (`docs/spec/prizes.md`).
//!
//! A coldkey signs a [`Note`] with its account. Each [`Referee`] sums the slices of a prize in its
//! [`Book`], and reports the totals to the contract, which pays what a quorum reports. Nothing here
//! does IO: the node and the simulation each implement [`Escrows`] and [`Host`].

mod account;
mod book;
mod duty;
mod escrows;
mod gas;
mod note;
mod outcome;
mod pace;
mod referee;
mod sending;
mod terms;
#[cfg(test)]
mod tests;
mod watch;

#[cfg(feature = "evm")]
pub use crate::evm::prize::EvmEscrows;
pub use account::{Account, AccountError};
pub use book::{Book, Cursor, Owner, Part, Queue, Reading, Win};
pub use escrows::{Call, Escrows, Head, Holdings, Row, Sponsoring, Standing, Vote};
pub use gas::{ReportGas, expected_gas, fee_cap_text};
pub use note::{Note, NoteError};
pub use outcome::{Alert, Outcome, Payee, Summary};
pub use referee::{Host, Referee, Wanted};
pub use terms::{COIN_DECIMALS, SLICES_MAX, Slice, Terms, parse_tokens, show_tokens};
