//! Decides where a submission's rewards go: the coldkey, and the account for a sponsor's prize.

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::keys::KeyKind;
use ganglion_types::Hotkey;

use super::record::own_hotkey;
use super::submit::SubmitArgs;
use crate::cli::common::address::{coldkey, local_key, local_name};
use crate::cli::steps::joining::keys;
use crate::cli::steps::prizes::payee::{Payee, publish};
use crate::cli::steps::signing::sending::Sender;
use crate::cli::{Global, output};

/// The coldkey that the node's rewards go, or will go, to.
pub(crate) enum Owner {
    /// A name, a path or an address.
    Known(String),
    /// The home has no coldkey, so one is created before the hotkey registers.
    New,
}

impl Owner {
    /// Finds the coldkey. Fails if there is none to choose, and none can be created.
    pub(super) fn find(args: &SubmitArgs, sender: &Sender<'_>) -> Result<Self, Failure> {
        let global = sender.global;
        let hotkey = own_hotkey(sender)?;
        let registered = sender.wallet().member(&hotkey).ok().map(|row| row.coldkey);
        let names_it = |name: &String| {
            coldkey(global, name).is_ok_and(|key| Some(key.to_string()) == registered)
        };
        let given = args.coldkey.clone().filter(|name| registered.is_none() || names_it(name));
        if let Some(name) = given.or(registered) {
            return Ok(Self::Known(name));
        }

        Self::by_default(global, args, &hotkey)
    }

    /// Local keys come before the one given to `join`.
    fn by_default(global: &Global, args: &SubmitArgs, hotkey: &Hotkey) -> Result<Self, Failure> {
        let names = global.home().key_names(KeyKind::Coldkey).unwrap_or_default();
        let preferred =
            [local_name(global, KeyKind::Hotkey, hotkey.as_bytes()), Some("default".into())];
        let preferred = preferred.into_iter().flatten().find(|name| names.contains(name));
        if let Some(name) = preferred.or_else(|| (names.len() == 1).then(|| names[0].clone())) {
            return Ok(Self::Known(name));
        }
        if let Some(address) = given_to_join(global, args)? {
            return Ok(Self::Known(address));
        }

        let hint = if !names.is_empty() {
            "Select one with --coldkey; `ganglion keys list` shows them."
        } else if matches!(args.payee, Some(Payee::Signed(_))) {
            "Add --coldkey with the address of the coldkey that signed the note."
        } else if keys::can_create_coldkey(global, args.no_password, &args.password.source()) {
            return Ok(Self::New);
        } else {
            "Add --password-file FILE or --no-password to create one here, or --coldkey ADDRESS to \
             keep it elsewhere."
        };
        let message = format!("cannot register {hotkey}: no coldkey was chosen for its rewards");
        Err(Failure::input(Code::NO_SUCH_KEY, message).with_hint(hint))
    }

    /// Returns the coldkey's name, and creates the key if necessary. A new key signs `payee` at
    /// once, so that its password is not asked for again.
    pub(super) fn obtain(
        self,
        args: &SubmitArgs,
        sender: &Sender<'_>,
        payee: &mut Option<Payee>,
    ) -> Result<String, Failure> {
        if let Self::Known(name) = self {
            return Ok(name);
        }

        let pair = keys::create_coldkey(sender.global, args.no_password, &args.password.source())?;
        if let Some(payee) = payee {
            *payee = payee.signed_by(&pair, &sender.client)?;
        }
        Ok(pair.coldkey().to_string())
    }
}

fn given_to_join(global: &Global, args: &SubmitArgs) -> Result<Option<String>, Failure> {
    args.api.local_config(global).map_or(Ok(None), |config| keys::stored_coldkey(&config))
}

/// Checks the coldkey `name`, and warns if it was chosen by default although `join` had another.
pub(crate) fn check_coldkey(global: &Global, args: &SubmitArgs, name: &str) -> Result<(), Failure> {
    let chosen = coldkey(global, name)?.to_string();
    if args.coldkey.is_none()
        && let Ok(Some(joined)) = given_to_join(global, args)
        && joined != chosen
    {
        output::note(&format!(
            "warning: the rewards will go to the local coldkey {name}, although `join` chose \
             another. To use that one, add --coldkey {joined}."
        ));
    }
    Ok(())
}

/// Refuses a `--payee` that could not be published, before any work is spent.
pub(crate) fn check_payee(args: &SubmitArgs, sender: &Sender<'_>) -> Result<(), Failure> {
    let Some(payee) = args.payee else { return Ok(()) };
    if let Owner::Known(name) = Owner::find(args, sender)? {
        let is_local = local_key(sender.global, KeyKind::Coldkey, &name).is_ok();
        payee.require_signer(&coldkey(sender.global, &name)?, is_local)?;
    }
    payee.resolve(&sender.client).map(drop)
}

/// Publishes the payout address of a registered miner, before its node may go offline.
pub(crate) fn publish_payee(
    args: &SubmitArgs,
    sender: &Sender<'_>,
    payee: Payee,
) -> Result<(), Failure> {
    let name = match Owner::find(args, sender)? {
        Owner::Known(name) => Some(name),
        Owner::New => None,
    };
    let hotkey = args.hotkey.as_ref().unwrap_or(&sender.status.hotkey);
    publish(sender, hotkey, name.as_deref(), payee)
}
