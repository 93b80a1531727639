//! Node configuration: settings, keys and the subnet's manifest.
//!
//! [`settings`] merges flags, environment variables, the settings file and defaults. [`manifest`] and
//! [`parameters`] read and write a subnet's rules as TOML. [`keys`] handles key files and mnemonics,
//! [`home`] locates them, [`paths`] expands `~`, [`address`] tests whether an address can sign, and
//! [`pow`] solves the registration proof of work. [`wallet`] reads Bittensor wallets.

pub mod address;
pub mod home;
pub mod intended_role;
mod intended_track;
pub mod invitation;
pub mod keys;
pub mod manifest;
pub mod package;
pub mod parameters;
mod pasted;
pub mod paths;
pub mod pow;
pub mod settings;
mod track_changes;
pub mod wallet;

pub use intended_track::{intend_track, intended_track};
pub use pasted::{LineForm, address_warning};
pub use track_changes::{TrackChanges, TrackError};
