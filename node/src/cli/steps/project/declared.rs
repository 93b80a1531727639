//! Consent to run a package, given to `run` or `join` by `--allow-code` or `GANGLION_ALLOW_CODE`.

use std::path::Path;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::package::{self, Consent, Consents};
use ganglion_types::Digest;

const VARIABLE: &str = "GANGLION_ALLOW_CODE";

#[derive(Clone, Copy, Debug)]
pub(crate) struct Declared {
    consent: Consent,
    /// Set for the environment variable, which is authoritative: a digest there revokes an earlier
    /// `all`.
    is_exclusive: bool,
}

/// Parses the value of `--allow-code`.
pub(crate) fn consent_of(text: &str) -> Result<Consent, &'static str> {
    match Digest::from_hex(text) {
        Some(digest) => Ok(Consent::Package(digest)),
        None if text == "all" => Ok(Consent::All),
        None => Err("must be `all`, or a package's digest of 64 hexadecimal digits"),
    }
}

/// Returns the consent from the flag, or else from the environment variable.
pub(crate) fn consent(flag: Option<Consent>) -> Result<Option<Declared>, Failure> {
    let text = std::env::var(VARIABLE).ok().filter(|text| flag.is_none() && !text.is_empty());
    let inherited = text.map(|text| consent_of(text.trim())).transpose();
    let inherited =
        inherited.map_err(|rule| Failure::input(Code::USAGE, format!("{VARIABLE} {rule}")))?;
    Ok(flag.or(inherited).map(|consent| Declared { consent, is_exclusive: flag.is_none() }))
}

impl Declared {
    pub(crate) fn record(self, data_dir: &Path) -> Result<(), Failure> {
        if self.is_exclusive
            && self.consent != Consent::All
            && Consents::read(data_dir)?.allows_all()
        {
            package::withdraw(data_dir, Consent::All)?;
        }
        Ok(package::allow(data_dir, self.consent)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digest_in_environment_revokes_consent_to_all() {
        let dir = tempfile::tempdir().unwrap();
        let digest = Digest::new([1; 32]);
        package::allow(dir.path(), Consent::All).unwrap();
        for is_exclusive in [false, true] {
            Declared { consent: Consent::Package(digest), is_exclusive }
                .record(dir.path())
                .unwrap();
            let consents = Consents::read(dir.path()).unwrap();
            assert!(consents.allows(&digest) && consents.allows_all() != is_exclusive);
        }
    }
}
