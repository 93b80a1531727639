//! A referee's files: its settings with the accepted prizes, and its key. They are in the data
//! directory, which confined code cannot read.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use ganglion_base::files::{self, Access, FileError};
use ganglion_chain::prize::{Account, Sponsoring};
use ganglion_config::keys::read_secret;
use ganglion_config::settings::{AnchorBackend, EvmConfig};
use serde::{Deserialize, Serialize};

use crate::anchors::chains::Options;

const SETTINGS: &str = "referee.json";
const SETTINGS_BYTES_MAX: u64 = 64 << 10;

/// Returns the path of a file about prizes.
#[must_use]
pub fn prize_file(data_dir: &Path, name: &str) -> PathBuf {
    data_dir.join("prizes").join(name)
}

/// Writes a file about prizes, atomically.
///
/// # Errors
/// If it cannot be written.
pub fn write_prize_file(data_dir: &Path, name: &str, text: &str) -> Result<(), FileError> {
    files::create_private_dir(&prize_file(data_dir, ""))?;
    files::write_atomic(&prize_file(data_dir, name), text.as_bytes(), Access::Private, true)
}

/// A prize that the operator has accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Accepted {
    /// The most that its fees may cost in all, in wei.
    pub budget: u128,
    /// The decimal places of its token.
    pub decimals: u8,
}

/// A referee's settings.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefereeSettings {
    /// The URL of a chain's node, which may contain a secret.
    pub rpc: String,
    /// The chain; 0 to take the endpoint's word.
    pub chain_id: u64,
    /// The depth at which a block is final, if the endpoint does not say.
    pub final_after: Option<u64>,
    /// The highest fee per unit of gas.
    pub fee_cap_gwei: u64,
    /// The only prizes on which the referee spends.
    pub accepted: BTreeMap<Account, Accepted>,
}

impl std::fmt::Debug for RefereeSettings {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RefereeSettings").field("chain_id", &self.chain_id).finish_non_exhaustive()
    }
}

/// Why a referee's settings cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    /// A file cannot be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// The settings are damaged.
    #[error("{} is damaged; remove it, and repeat `ganglion prize referee` and `accept`", .0.display())]
    Damaged(PathBuf),
    /// The program lacks the feature.
    #[error("this program was built without the feature `evm`, which prizes need")]
    NotBuilt,
    /// The key or the URL is invalid.
    #[error(transparent)]
    Start(#[from] crate::anchors::StartError),
    /// The chain does not answer.
    #[error(transparent)]
    Chain(#[from] ganglion_chain::AnchorError),
}

impl RefereeSettings {
    /// The file with the key, which pays for gas and votes.
    pub const KEY: &str = "referee.key";

    /// Reads the settings, or returns `None` if the node is no referee.
    ///
    /// # Errors
    /// If the file is unreadable or damaged.
    pub fn read(data_dir: &Path) -> Result<Option<Self>, SetupError> {
        let path = prize_file(data_dir, SETTINGS);
        match files::read_text(&path, SETTINGS_BYTES_MAX) {
            Err(FileError::Missing { .. }) => Ok(None),
            text => serde_json::from_str(&text?).map(Some).map_err(|_| SetupError::Damaged(path)),
        }
    }

    /// Stores the settings. A running node follows them within seconds.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn write(&self, data_dir: &Path) -> Result<(), FileError> {
        write_prize_file(
            data_dir,
            SETTINGS,
            &serde_json::to_string_pretty(self).unwrap_or_default(),
        )
    }

    /// Opens the chain, with the key in `data_dir` if that is given.
    pub fn open(&self, data_dir: Option<&Path>) -> Result<Box<dyn Sponsoring>, SetupError> {
        open_escrows(&self.config(data_dir), Options::CHECK)
    }

    /// Returns a warning if the connection to the chain's node is insecure.
    #[must_use]
    pub fn warning(&self) -> Option<&'static str> {
        crate::anchors::chains::warning(&AnchorBackend::Evm(self.config(None)))
    }

    /// Returns whether the referee's key also pays for the node's `anchors` on the same chain.
    #[must_use]
    pub fn pays_for(&self, data_dir: &Path, anchors: &AnchorBackend) -> bool {
        let AnchorBackend::Evm(EvmConfig { chain_id, key_file: Some(file), .. }) = anchors else {
            return false;
        };
        let keys = [file, &prize_file(data_dir, Self::KEY)].map(|path| read_secret(path));
        let [Ok(first), Ok(second)] = &keys else { return false };

        let [first, second] = [first, second].map(|key| key.trim().trim_start_matches("0x"));
        *chain_id == self.chain_id && first.eq_ignore_ascii_case(second)
    }

    fn config(&self, data_dir: Option<&Path>) -> EvmConfig {
        EvmConfig {
            rpc: self.rpc.clone(),
            chain_id: self.chain_id,
            contract: [0; 20],
            key_file: data_dir.map(|dir| prize_file(dir, Self::KEY)),
            from_block: 0,
            fee_cap_gwei: self.fee_cap_gwei,
            final_after: self.final_after,
        }
    }
}

#[cfg(feature = "evm")]
fn open_escrows(
    config: &EvmConfig,
    options: Options<'_>,
) -> Result<Box<dyn Sponsoring>, SetupError> {
    let evm = crate::anchors::chains::evm(config, options)?;
    Ok(Box::new(ganglion_chain::prize::EvmEscrows::new(evm)?))
}

#[cfg(not(feature = "evm"))]
const fn open_escrows(_: &EvmConfig, _: Options<'_>) -> Result<Box<dyn Sponsoring>, SetupError> {
    Err(SetupError::NotBuilt)
}
