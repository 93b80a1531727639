//! Signs operations, sends them through a node, and follows them until their outcome is known.
//!
//! Start with [`Wallet`]. Its [`journal`] makes a repeated command safe, and a [`tracker`] follows one
//! operation. Nothing here prints or asks: what a user should see goes to a [`Console`].

mod console;
pub mod journal;
pub mod nonces;
mod retry;
pub mod signed;
pub mod tracker;
mod wallet;

pub use console::Console;
pub use wallet::{Signer, Wallet, check};
