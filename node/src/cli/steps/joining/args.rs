//! The flags of `ganglion join`.

use std::num::NonZeroUsize;
use std::path::PathBuf;

use clap::Args;
use ganglion_config::package::Consent;
use ganglion_config::settings::ConfigArgs;
use ganglion_types::{Digest, Rao};

use super::founding::Founding;
use crate::cli::steps::prizes::payee::Payee;
use crate::cli::steps::project::declared::consent_of;

/// Maximum length of a display name, in bytes.
const NAME_BYTES_MAX: usize = 64;

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct JoinArgs {
    /// The invitation that `ganglion subnet invite` printed
    #[arg(value_name = "LINE")]
    pub(crate) line: String,
    /// Mine, by default with the subnet's own miner
    #[arg(long, conflicts_with = "validate")]
    pub(crate) mine: bool,
    /// Validate, by default with the subnet's own validator
    #[arg(long)]
    pub(crate) validate: bool,
    /// Wait for funds and admission, then raise the coldkey's stake on this validator to UNITS
    #[arg(long, value_name = "UNITS", requires = "validate")]
    pub(crate) stake: Option<Rao>,
    /// Enter this file or directory into the subnet's competition
    #[arg(long, value_name = "PATH", conflicts_with = "validate")]
    pub(crate) submit: Option<PathBuf>,
    /// Track to mine on; a registered miner moves there, as with `set-track` [default: the first]
    #[arg(long, value_name = "NAME", conflicts_with = "validate")]
    #[arg(value_parser = crate::cli::common::names::checked_name)]
    pub(crate) track: Option<String>,
    /// Display name to publish, at most 64 bytes
    #[arg(long, value_name = "TEXT", value_parser = checked_name)]
    pub(crate) name: Option<String>,
    /// Coldkey that receives the rewards: an address, or the name of a local key [default: the local
    /// coldkey, created if there is none]
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) coldkey: Option<String>,
    /// EVM account for prizes; `ganglion payee` can change it later
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) payee: Option<Payee>,
    /// Store a new coldkey unencrypted
    #[arg(long, conflicts_with = "password_file")]
    pub(crate) no_password: bool,
    /// Run the subnet's code without asking: the package with this digest, or `all` confined ones
    /// [default: `$GANGLION_ALLOW_CODE`]
    #[arg(long, value_name = "DIGEST|all", value_parser = consent_of)]
    pub(crate) allow_code: Option<Consent>,
    /// Register without asking; this does not allow any code to run
    #[arg(long, short)]
    pub(crate) yes: bool,
    /// Follow a relaunch that this node cannot verify, because it lacks the old subnet's last
    /// epochs
    #[arg(long, conflicts_with = "validate")]
    pub(crate) unverified: bool,
    /// Pay for the registration from the coldkey's balance instead of doing proof of work
    #[arg(long)]
    pub(crate) burn: bool,
    /// Maximum price, in units [default: 1.5 times the current price]
    #[arg(long, value_name = "UNITS", requires = "burn")]
    pub(crate) max_price: Option<Rao>,
    /// Threads for the proof of work [default: all cores]
    #[arg(long, value_name = "COUNT", conflicts_with = "burn")]
    pub(crate) threads: Option<NonZeroUsize>,
    /// Register even if the model server fails `ganglion worker self-test --quick`, and run no
    /// test round for --submit
    #[arg(long)]
    pub(crate) skip_self_test: bool,
    /// Apply --stake, --track, --name and --submit only when they have changed, which is the default
    #[arg(long = "once", hide_short_help = true)]
    pub(crate) _once: bool,
    /// Create the keys and the node, and do not start it
    #[arg(long)]
    pub(crate) no_run: bool,
    #[command(flatten)]
    pub(crate) config: ConfigArgs,
    /// Set by `founder` and `launch`.
    #[arg(skip)]
    pub(crate) founding: Option<Founding>,
    /// The package that `launch` made from the user's own project, which a new node may run.
    #[arg(skip)]
    pub(crate) own_package: Option<Digest>,
}

fn checked_name(text: &str) -> Result<String, String> {
    if text.chars().any(ganglion_base::text::is_unsafe) {
        return Err("must not contain control characters".into());
    }
    match text.len() {
        1..=NAME_BYTES_MAX => Ok(text.into()),
        bytes => Err(format!("has {bytes} bytes; a name has 1 to {NAME_BYTES_MAX}")),
    }
}
