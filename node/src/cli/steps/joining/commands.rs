//! Registers, stakes, submits and publishes through the node that `ganglion join` started.

use std::path::Path;

use ganglion_api::{ApiToken, Client};
use ganglion_base::exit::Failure;
use ganglion_config::keys::{KeyFile, PasswordSource};
use ganglion_types::{Coldkey, Operation, Rao, Role};

use super::enroll::Enrollment;
use super::keys;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::password::PasswordArgs;
use crate::cli::common::terminal;
use crate::cli::output;
use crate::cli::steps::entering::submit::{SubmitArgs, submit};
use crate::cli::steps::prizes::payee::{Payee, publish};
use crate::cli::steps::registering::register::{RegisterArgs, register};
use crate::cli::steps::registering::track;
use crate::cli::steps::signing::consent::ConsentArgs;
use crate::cli::steps::signing::receiver::ConfirmArgs;
use crate::cli::steps::signing::role::{RoleFlag, SeedArgs};
use crate::cli::steps::signing::sending::{ColdkeyArgs, SendArgs, Sender};
use crate::cli::steps::signing::staking::StakeMove;

impl Enrollment {
    fn send_args(&self, client: &Client) -> SendArgs {
        let api = ApiArgs::at(client.base(), ApiToken::path(&self.config.data_dir));
        let password = match &self.config.password {
            PasswordSource::File(path) => PasswordArgs::of_file(path.clone()),
            _ => PasswordArgs::default(),
        };
        SendArgs { api, password, dry_run: false, force: false, no_wait: false, nonce: None }
    }

    fn hotkey_file(&self) -> String {
        self.config.hotkey.display().to_string()
    }

    /// Returns the coldkey's file, or else its address.
    fn coldkey_name(&self, coldkey: &Coldkey) -> String {
        let file = keys::coldkey_file(&self.global, &self.args, coldkey);
        file.map_or_else(|| coldkey.to_string(), |path| path.display().to_string())
    }

    /// Runs a command, with the log paused if it will ask for the password of `payer`.
    fn with_log_paused<T>(&self, payer: Option<&Coldkey>, command: impl FnOnce() -> T) -> T {
        let payer = payer.and_then(|key| keys::coldkey_file(&self.global, &self.args, key));
        let prompts = matches!(self.config.password, PasswordSource::Ask(_))
            && payer.is_some_and(|path| KeyFile::read(&path).is_ok_and(|file| file.is_encrypted()));
        let _paused = (prompts && terminal::is_interactive(&self.global)).then(terminal::pause_log);
        command()
    }

    /// Registers by burning at most `max_price`, or by proof of work if that is `None`.
    pub(super) fn send_registration(
        &self,
        client: &Client,
        (role, coldkey): (Role, &Coldkey),
        max_price: Option<Rao>,
    ) -> Result<(), Failure> {
        let args = RegisterArgs {
            hotkey: Some(self.hotkey_file()),
            coldkey: Some(self.coldkey_name(coldkey)),
            role: match role {
                Role::Miner => RoleFlag::Miner,
                Role::Validator => RoleFlag::Validator,
            },
            seed: SeedArgs::default(),
            burn: max_price.is_some(),
            max_price,
            threads: self.args.threads,
            confirm: ConfirmArgs { yes: true },
            send: self.send_args(client),
            consent: ConsentArgs::default(),
        };
        self.with_log_paused(max_price.and(Some(coldkey)), || register(&self.global, &args))
    }

    pub(super) fn send_name(&self, client: &Client, name: &str) -> Result<(), Failure> {
        let send = self.send_args(client);
        let sender = Sender::new(&self.global, &send)?;
        sender.set_record(&sender.hotkey(&self.hotkey_file())?.0, "name", name)
    }

    pub(super) fn send_payee(
        &self,
        client: &Client,
        coldkey: &Coldkey,
        to: Payee,
    ) -> Result<(), Failure> {
        let send = self.send_args(client);
        let sender = Sender::new(&self.global, &send)?;
        if matches!(to, Payee::Unsigned(..)) {
            output::note("Signing the payout address with the coldkey.");
        }
        self.with_log_paused(Some(coldkey), || {
            publish(&sender, &self.hotkey_file(), Some(&self.coldkey_name(coldkey)), to)
        })
    }

    pub(super) fn send_track(&self, client: &Client, name: &str) -> Result<(), Failure> {
        let send = self.send_args(client);
        let sender = Sender::new(&self.global, &send)?.confirmed(self.args.yes);
        track::ensure(&sender, &sender.hotkey(&self.hotkey_file())?.0, name).map(drop)
    }

    pub(super) fn send_stake(
        &self,
        client: &Client,
        coldkey: &Coldkey,
        amount: Rao,
    ) -> Result<(), Failure> {
        let sign =
            ColdkeyArgs { coldkey: Some(self.coldkey_name(coldkey)), send: self.send_args(client) };
        let stake = StakeMove { amount, hotkey: Some(self.hotkey_file()), sign };
        self.with_log_paused(Some(coldkey), || {
            stake.send(&self.global, |hotkey, amount| Operation::Stake { hotkey, amount })
        })
    }

    pub(super) fn send_submission(&self, client: &Client, path: &Path) -> Result<(), Failure> {
        let SendArgs { api, password, .. } = self.send_args(client);
        let args = SubmitArgs {
            path: path.into(),
            track: None,
            hotkey: Some(self.hotkey_file()),
            coldkey: None,
            no_password: false,
            payee: None,
            threads: self.args.threads,
            give_up_lead: false,
            // The round was run before the registration.
            skip_test: true,
            dry_run: false,
            no_wait: false,
            confirm: ConfirmArgs { yes: self.args.yes },
            api,
            password,
        };
        submit(&self.global, &args)
    }
}
