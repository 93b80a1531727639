//! Checks a coldkey that is about to receive funds: a transfer's receiver, or the owner of a new uid.

use clap::Args;
use ganglion_api::Client;
use ganglion_api::types::Account;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_config::keys::KeyKind;
use ganglion_types::Coldkey;

use super::sending::SendArgs;
use crate::cli::common::address::{is_local_hotkey, local_name, require_spendable};
use crate::cli::common::terminal;
use crate::cli::{Global, output};

#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct ConfirmArgs {
    /// Do not ask for confirmation, as before naming a coldkey that has no account yet
    #[arg(long, short)]
    pub(crate) yes: bool,
}

/// A coldkey that passed the checks.
pub(crate) struct Receiver {
    coldkey: Coldkey,
    pub(crate) has_account: bool,
    /// Whether its key file is in this home.
    pub(crate) is_local: bool,
}

impl Receiver {
    /// Refuses an address that cannot sign and, without `--force`, a hotkey. `what` names it in errors.
    pub(crate) fn check(
        global: &Global,
        (client, args): (&Client, &SendArgs),
        what: &str,
        coldkey: Coldkey,
    ) -> Result<Self, Failure> {
        require_spendable(what, &coldkey)?;
        let account = account(client, &coldkey.to_string())?;
        let is_local = local_name(global, KeyKind::Coldkey, coldkey.as_bytes()).is_some();
        let is_owner = account.as_ref().is_some_and(|account| !account.participants.is_empty());
        if !is_local
            && !is_owner
            && let Some(role) = hotkey_role(global, client, &coldkey)?
        {
            let message = format!("the {what} {coldkey} is not a coldkey: it is {role}");
            if !args.force {
                let hint = "Give a coldkey's address. To use this address anyway, run `transfer` \
                            or `register` with --force.";
                return Err(Failure::input(Code::ADDRESS_ROLE, message).with_hint(hint));
            }
            output::note(&format!("Warning: {message}."));
        }
        Ok(Self { coldkey, has_account: account.is_some(), is_local })
    }

    /// Asks before funds go to a coldkey without an account. A script may name a local one.
    pub(crate) fn confirm(
        &self,
        global: &Global,
        args: &SendArgs,
        confirm: ConfirmArgs,
    ) -> Result<(), Failure> {
        if self.has_account {
            return Ok(());
        }

        let risk = if self.is_local {
            "Its key file is on this machine."
        } else {
            "Its funds are lost unless it is an ed25519 key; Bittensor wallets are sr25519 by \
             default and cannot sign here."
        };
        let warning = format!(
            "Warning: {} has never been seen: it has no account in this subnet. {risk}",
            self.coldkey
        );

        let is_safe_script = self.is_local && !terminal::is_interactive(global);
        if is_safe_script || confirm.yes || args.force || args.dry_run {
            output::note(&warning);
        } else if !terminal::accepts_risk(global, &warning, "Continue?") {
            let message = "this was not confirmed, so nothing was signed";
            return Err(Failure::check(Code::NOT_CONFIRMED, message));
        }
        Ok(())
    }
}

/// Returns the account of an address, if it has one.
pub(crate) fn account(client: &Client, address: &str) -> Result<Option<Account>, Failure> {
    match client.account(address, None) {
        Err(error) if error.status() == Some(404) => Ok(None),
        account => Ok(Some(account?)),
    }
}

/// Describes the address as a hotkey, if the subnet or this machine knows it as one.
pub(crate) fn hotkey_role(
    global: &Global,
    client: &Client,
    address: &Coldkey,
) -> Result<Option<String>, Failure> {
    let graph = client.metagraph()?;
    let text = address.to_string();
    Ok(match graph.rows.iter().find(|row| row.hotkey == text) {
        Some(row) => {
            Some(format!("the hotkey of uid {}, whose coldkey is {}", row.uid, line(&row.coldkey)))
        }
        None => {
            is_local_hotkey(global, address.as_bytes()).then(|| "a hotkey of this machine".into())
        }
    })
}
