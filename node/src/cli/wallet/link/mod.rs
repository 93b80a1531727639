//! `ganglion link`: lets a node's key act for the hotkey of a Bittensor wallet, and lists links.
//!
//! ```text
//! wallet ──► linked as asked? ──no──► check ──► both keys sign ──► cut
//!                  │ yes                                            │
//!                  └────────► another role wanted? ◄────────────────┘
//!                                     └──yes──► serve ──► cut
//! ```
//! Each step is skipped if the ledger shows it as done, so repeating the command is always safe.
//!
//! A node does not simply sign with the wallet's key, because it would need the wallet, and a
//! libp2p identity cannot use sr25519. A link has no nonce, because the thief of a node's key could
//! use up nonces to block its replacement. Instead, its statement expires before the link can
//! change again.

mod report;
mod steps;

use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_api::Client;
use ganglion_api::links::LinkRow;
use ganglion_api::states::WorkerStatus;
use ganglion_base::exit::Failure;
use ganglion_config::keys::{KeyKind, PasswordSource, Prompt};
use ganglion_config::{paths, wallet};
use ganglion_types::{Hotkey, Role};

use self::report::Report;
use self::steps::Linker;
use crate::cli::common::address::local_key;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::freshness::Freshness;
use crate::cli::common::password::PasswordArgs;
use crate::cli::steps::signing::lead_warning::LeadArgs;
use crate::cli::steps::signing::role::{RoleFlag, SeedArgs};
use crate::cli::steps::signing::sending::{SendArgs, Sender, after_success};
use crate::cli::steps::subnet::external::{fetch, followed};
use crate::cli::{Global, output};

/// Let a node's key act for the hotkey of a Bittensor wallet, or list the links.
#[derive(Debug, Args)]
#[command(after_help = "\
Both keys sign the link, which applies from the epoch after its cut. The node never needs the
wallet. Repeating the command is safe: it sends only what is still missing.

If the subnet takes its participants from subtensor, the node's key takes the uid, stake and permit
of the wallet's hotkey. If that node runs no worker, it also becomes a validator. In any other
subnet the key must be registered, and Bittensor code then sees its uid under the wallet's address.

Linking another key replaces the link. After a change, you must wait five epochs for the next. If
the participants come from subtensor, you can replace a link only four times within
unbonding_epochs. In a subnet with rules 1, a link can change only once in that period.

Examples:
  ganglion link --wallet validator --wallet-hotkey default
  ganglion link --wallet validator --hotkey v2 --role validator --dry-run
  ganglion link --wallet validator --revoke
  ganglion link --list")]
pub(crate) struct LinkArgs {
    /// Name of the Bittensor wallet; without it, the links are listed
    #[arg(long, value_name = "NAME")]
    wallet: Option<String>,
    /// Name of the hotkey in that wallet
    #[arg(long, value_name = "NAME", default_value = wallet::DEFAULT_HOTKEY, requires = "wallet")]
    wallet_hotkey: String,
    /// Directory of Bittensor's wallets [default: ~/.bittensor/wallets]
    #[arg(long, value_name = "DIR", requires = "wallet")]
    wallet_path: Option<PathBuf>,
    /// File with the password of an encrypted wallet hotkey in its first line
    #[arg(long, value_name = "FILE", requires = "wallet")]
    wallet_password_file: Option<PathBuf>,
    /// Key to link: the name of a local hotkey, or the path of its file [default: the node's]
    #[arg(long, value_name = "NAME", requires = "wallet")]
    hotkey: Option<String>,
    /// End the link; any local hotkey can sign this together with the wallet
    #[arg(long, requires = "wallet", conflicts_with = "role")]
    revoke: bool,
    /// Role to serve in afterwards
    #[arg(long, value_enum, requires = "wallet")]
    role: Option<RoleFlag>,
    #[command(flatten)]
    seed: SeedArgs,
    /// List the subnet's links
    #[arg(long, conflicts_with = "wallet")]
    list: bool,
    /// Check the link without signing it; show which rule fails, if any, and when it will pass
    #[arg(long, requires = "wallet")]
    dry_run: bool,
    /// Print the operation's id and do not wait for the cut (block); repeat the command to set the
    /// role
    #[arg(long, requires = "wallet")]
    no_wait: bool,
    #[command(flatten)]
    lead: LeadArgs,
    #[command(flatten)]
    api: ApiArgs,
    #[command(flatten)]
    password: PasswordArgs,
}

impl LinkArgs {
    fn open_wallet(&self, name: &str) -> Result<wallet::Sr25519Key, Failure> {
        let dir = match &self.wallet_path {
            Some(dir) => dir.clone(),
            None => paths::expand_home(Path::new(wallet::DEFAULT_DIRECTORY))?,
        };
        // Ignore `GANGLION_PASSWORD_FILE`, which is for the node's key.
        let file = self.wallet_password_file.clone();
        let passwords = file.map_or(PasswordSource::Ask(Prompt::OnTerminal), PasswordSource::File);
        Ok(wallet::open(&dir, name, &self.wallet_hotkey, &passwords)?)
    }

    fn send_args(&self) -> SendArgs {
        SendArgs {
            api: self.api.clone(),
            dry_run: self.dry_run,
            force: false,
            no_wait: self.no_wait,
            nonce: None,
            password: self.password.clone(),
        }
    }
}

pub(crate) fn run(global: &Global, args: &LinkArgs) -> Result<(), Failure> {
    let name = match &args.wallet {
        Some(name) if !args.list => name,
        _ => {
            let client = args.api.client(global)?;
            Freshness::of(&client).warn();
            return report::list(global, &fetch(&client)?);
        }
    };
    let send_args = args.send_args();
    let sender = Sender::new(global, &send_args)?.confirmed(args.lead.yes);
    let key_name = args.hotkey.as_ref().unwrap_or(&sender.status.hotkey);
    let (path, public) = local_key(global, KeyKind::Hotkey, key_name)?;
    let wallet = args.open_wallet(name)?;
    let key = Hotkey::new(public);
    let hotkey = wallet.hotkey();
    let registry = followed(&sender.client)?;

    // With an external registry, default to validating if the node has no worker, since it cannot
    // mine.
    let validates = registry.is_some()
        && !args.revoke
        && sender.status.hotkey == key.to_string()
        && sender.status.worker == WorkerStatus::None;
    let role = args.role.map(Role::from).or_else(|| validates.then_some(Role::Validator));
    let before = link_of(&sender.client, &hotkey)?;
    let wanted = (!args.revoke).then(|| key.to_string());
    let is_done = before.as_ref().is_some_and(|link| link.key == wanted);
    let replaces = if is_done { None } else { before.and_then(|link| link.key) };
    let mut report = Report::new((hotkey, key), args.revoke, replaces, registry.as_ref());
    let mut linker = Linker::new(&sender, wallet, (path, key), args.revoke);
    if args.dry_run {
        let check = if is_done { None } else { Some(linker.check()?) };
        let serves = role.filter(|role| !linker.has_role(*role));
        serves.map_or(Ok(()), |role| linker.warn_of_role(role))?;
        return report.dry_run(global, check.as_ref(), serves, sender.clock());
    }

    if is_done {
        linker.forget_earlier_runs()?;
    } else {
        report.link = Some(linker.link()?);
    }
    if report.is_pending() {
        if let Some(role) = role.filter(|role| !linker.has_role(*role)) {
            output::note(&format!(
                "Repeat this command after the cut to serve as a {}.",
                role.name()
            ));
        }
        return report.print(global, None, None);
    }
    if let Some(role) = role.filter(|role| !linker.has_role(*role)) {
        output::note(&format!("{hotkey} is linked; asking to serve as a {}.", role.name()));
        report.serve = Some(linker.serve(role, args.seed)?);
    }
    let link = after_success(link_of(&sender.client, &hotkey)).flatten();
    let row =
        link.as_ref().and_then(|link| link.uid).and_then(|_| sender.wallet().member(&key).ok());
    report.print(global, link.as_ref(), row.as_ref().map(|row| row.role.name()))
}

fn link_of(client: &Client, hotkey: &Hotkey) -> Result<Option<LinkRow>, Failure> {
    let hotkey = hotkey.to_string();
    Ok(fetch(client)?.links.into_iter().find(|link| link.hotkey == hotkey))
}
