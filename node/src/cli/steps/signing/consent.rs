//! A hotkey's signed consent to being owned by a coldkey. The hotkey must be on this machine.

use std::path::PathBuf;

use clap::Args;
use ganglion_base::exit::Failure;
use ganglion_config::keys::{KeyFile, KeyKind, KeyPair};
use ganglion_types::op::consent_hash;
use ganglion_types::{Coldkey, Hotkey, Signature, SubnetId, sign};

use crate::cli::Global;
use crate::cli::common::address::local_key;
use crate::cli::common::password::PasswordArgs;

/// Placeholder for the consent signature in a draft operation.
pub(crate) const PLACEHOLDER: Signature = Signature::new([0; 64]);

/// Flags for the password of the consenting hotkey.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct ConsentArgs {
    /// File with the hotkey's password, if it differs from the coldkey's
    #[arg(long, value_name = "FILE")]
    hotkey_password_file: Option<PathBuf>,
}

/// A hotkey of this machine, found but not unlocked.
pub(crate) struct Consenter {
    path: PathBuf,
    password: PasswordArgs,
    pub(crate) hotkey: Hotkey,
}

impl Consenter {
    pub(crate) fn find(
        global: &Global,
        name: &str,
        args: &ConsentArgs,
        default: &PasswordArgs,
    ) -> Result<Self, Failure> {
        let (path, public) = local_key(global, KeyKind::Hotkey, name)?;
        let password = match &args.hotkey_password_file {
            Some(file) => PasswordArgs::of_file(file.clone()),
            None => default.clone(),
        };
        Ok(Self { path, password, hotkey: Hotkey::new(public) })
    }

    pub(crate) fn unlock(&self) -> Result<KeyPair, Failure> {
        Ok(KeyFile::load(&self.path, KeyKind::Hotkey, &self.password.source())?)
    }
}

/// Signs a hotkey's consent to being owned by `coldkey`.
pub(crate) fn signature(subnet: &SubnetId, coldkey: &Coldkey, hotkey: &KeyPair) -> Signature {
    let hash = consent_hash(subnet, coldkey, &hotkey.hotkey());
    sign::sign(hotkey.signing_key(), hash.as_bytes())
}
