//! Records which packages an operator allows a node to run. A running node rereads the file every
//! second.

use std::path::Path;

use ganglion_base::files::{self, Access, FileError};
use ganglion_base::lock_settings;
use ganglion_base::units::now_ms;
use ganglion_types::Digest;
use serde::{Deserialize, Serialize};

use super::PackageError;

const FILE_NAME: &str = "package-consent.json";
const FILE_BYTES_MAX: u64 = 64 * 1024;
/// Maximum number of digests in each list; the oldest is evicted.
const DIGESTS_MAX: usize = 256;

/// The scope of a consent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Consent {
    /// One package.
    Package(Digest),
    /// The current package and every upgrade.
    All,
}

/// Every consent that was given for one node. The default allows nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Consents {
    all: bool,
    allowed: Vec<String>,
    /// Exceptions to `all`.
    withdrawn: Vec<String>,
    /// Time of the last write. It makes a repeated consent count as a change, which prompts the
    /// node to retry a failed installation.
    changed_at_ms: u64,
}

impl Consents {
    /// Reads the record in a node's data directory.
    ///
    /// # Errors
    /// If it exists and is unreadable or invalid.
    pub fn read(data_dir: &Path) -> Result<Self, PackageError> {
        let path = data_dir.join(FILE_NAME);
        match files::read_text(&path, FILE_BYTES_MAX) {
            Err(FileError::Missing { .. }) => Ok(Self::default()),
            text => serde_json::from_str(&text?)
                .map_err(|error| PackageError::Consent { path, reason: error.to_string() }),
        }
    }

    /// Returns whether the node may install and run this package.
    #[must_use]
    pub fn allows(&self, digest: &Digest) -> bool {
        self.names(digest) || (self.all && !self.withdrawn.contains(&digest.to_hex()))
    }

    /// Returns whether this package was allowed by its digest.
    #[must_use]
    pub fn names(&self, digest: &Digest) -> bool {
        self.allowed.contains(&digest.to_hex())
    }

    /// Returns whether future upgrades are allowed.
    #[must_use]
    pub const fn allows_all(&self) -> bool {
        self.all
    }

    fn write(mut self, data_dir: &Path) -> Result<(), PackageError> {
        self.changed_at_ms = now_ms();
        let text = format!("{:#}\n", serde_json::json!(self));
        Ok(files::write_atomic(&data_dir.join(FILE_NAME), text.as_bytes(), Access::Shared, true)?)
    }
}

fn move_digest(digest: &Digest, from: &mut Vec<String>, to: &mut Vec<String>) {
    let hex = digest.to_hex();
    from.retain(|listed| *listed != hex);
    to.retain(|listed| *listed != hex);
    to.push(hex);
    to.drain(..to.len().saturating_sub(DIGESTS_MAX));
}

/// Records a consent for the node with this data directory. `All` keeps earlier withdrawals.
///
/// # Errors
/// If the record cannot be read or written.
pub fn allow(data_dir: &Path, consent: Consent) -> Result<(), PackageError> {
    let _lock = lock_settings(data_dir)?;
    let mut record = Consents::read(data_dir)?;
    match consent {
        Consent::Package(digest) => {
            move_digest(&digest, &mut record.withdrawn, &mut record.allowed);
        }
        Consent::All => record.all = true,
    }
    record.write(data_dir)
}

/// Withdraws the consent to one package, however it was given, or with `All` every consent.
///
/// # Errors
/// If the record cannot be read or written.
pub fn withdraw(data_dir: &Path, consent: Consent) -> Result<(), PackageError> {
    let _lock = lock_settings(data_dir)?;
    let mut record = Consents::read(data_dir)?;
    match consent {
        Consent::Package(digest) => {
            move_digest(&digest, &mut record.allowed, &mut record.withdrawn);
        }
        Consent::All => (record.all, record.allowed) = (false, Vec::new()),
    }
    record.write(data_dir)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn consent_is_given_and_withdrawn_per_digest_or_for_all() {
        let dir = tempfile::tempdir().unwrap();
        let dir = dir.path();
        let [first, second] = [1, 2].map(|byte| Digest::new([byte; 32]));
        let allowed = || [first, second].map(|digest| Consents::read(dir).unwrap().allows(&digest));
        assert_eq!(allowed(), [false, false]);
        allow(dir, Consent::Package(first)).unwrap();
        assert_eq!(allowed(), [true, false]);
        allow(dir, Consent::All).unwrap();
        assert!(allowed() == [true, true] && !Consents::read(dir).unwrap().names(&second));
        withdraw(dir, Consent::Package(first)).unwrap();
        assert_eq!(allowed(), [false, true]);
        allow(dir, Consent::Package(first)).unwrap();
        withdraw(dir, Consent::All).unwrap();
        assert_eq!(allowed(), [false, false]);
    }

    #[test]
    fn no_concurrent_withdrawal_is_lost() {
        let dir = tempfile::tempdir().unwrap();
        let dir = dir.path();
        let digests = (0..16).map(|byte| Digest::new([byte; 32]));
        allow(dir, Consent::All).unwrap();
        std::thread::scope(|scope| {
            for digest in digests.clone() {
                scope.spawn(move || withdraw(dir, Consent::Package(digest)).unwrap());
            }
        });
        let record = Consents::read(dir).unwrap();
        assert_eq!(digests.filter(|digest| record.allows(digest)).count(), 0);
    }

    #[test]
    fn a_damaged_record_is_an_error() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join(FILE_NAME), "{\"all\": tru").unwrap();
        assert_matches!(Consents::read(dir.path()), Err(PackageError::Consent { .. }));
    }
}
