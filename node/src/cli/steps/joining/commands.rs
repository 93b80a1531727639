//! Runs `register`, `stake`, `submit` and others against the node that `ganglion join` started.

use std::ffi::OsString;
use std::path::Path;

use clap::{Args, FromArgMatches as _, Subcommand as _};
use ganglion_api::ApiToken;
use ganglion_base::diagnostics::Code;
use ganglion_types::{Coldkey, Rao, Role};

use super::enroll::Enrollment;
use super::keys;
use crate::api::Client;
use crate::cli::common::terminal;
use crate::cli::exit::Failure;
use crate::cli::output;
use crate::cli::steps::entering::submit;
use crate::cli::steps::prizes::payee::Payee;
use crate::cli::steps::registering::register;
use crate::cli::steps::signing::staking;
use crate::cli::wallet::record::{self, RecordCommand};
use crate::cli::wallet::{payee, set_track};
use crate::keys::{KeyFile, PasswordSource};

pub(crate) fn flag(name: &str, value: impl Into<OsString>) -> OsString {
    let mut word = OsString::from(format!("--{name}="));
    word.push(value.into());
    word
}

fn usage_error(error: clap::Error) -> Failure {
    Failure::input(Code::USAGE, error.to_string().trim_end())
}

pub(crate) fn arguments<T: Args>(words: Vec<OsString>) -> Result<T, Failure> {
    let command = T::augment_args(clap::Command::new("join").no_binary_name(true));
    command
        .try_get_matches_from(words)
        .and_then(|found| T::from_arg_matches(&found))
        .map_err(usage_error)
}

impl Enrollment {
    /// Returns the flags that every command takes.
    fn common_flags(&self, client: &Client) -> Vec<OsString> {
        let mut words = vec![
            flag("api", client.base()),
            flag("api-token-file", ApiToken::path(&self.config.data_dir)),
            flag("hotkey", &self.config.hotkey),
        ];
        if let PasswordSource::File(path) = &self.config.password {
            words.push(flag("password-file", path));
        }
        words
    }

    fn coldkey_flag(&self, coldkey: &Coldkey) -> OsString {
        match keys::coldkey_file(&self.global, &self.args, coldkey) {
            Some(path) => flag("coldkey", path),
            None => flag("coldkey", coldkey.to_string()),
        }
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
        let mut words = self.common_flags(client);
        words.extend([self.coldkey_flag(coldkey), flag("role", role.name()), "--yes".into()]);
        words.extend(self.args.threads.map(|count| flag("threads", count.to_string())));
        if let Some(price) = max_price {
            words.extend(["--burn".into(), flag("max-price", price.to_string())]);
        }
        let args = arguments(words)?;
        self.with_log_paused(max_price.and(Some(coldkey)), || {
            register::register(&self.global, &args)
        })
    }

    pub(super) fn send_name(&self, client: &Client, name: &str) -> Result<(), Failure> {
        let value = ["--", "name", name].map(OsString::from);
        let words = ["set".into()].into_iter().chain(self.common_flags(client)).chain(value);
        let command = RecordCommand::augment_subcommands(clap::Command::new("join"));
        let found =
            command.no_binary_name(true).try_get_matches_from(words).map_err(usage_error)?;
        let command = RecordCommand::from_arg_matches(&found).map_err(usage_error)?;
        record::run(&self.global, &command)
    }

    pub(super) fn send_payee(
        &self,
        client: &Client,
        coldkey: &Coldkey,
        to: Payee,
    ) -> Result<(), Failure> {
        let mut words = self.common_flags(client);
        words.extend([self.coldkey_flag(coldkey), to.to_string().into()]);
        let args = arguments(words)?;
        if matches!(to, Payee::Unsigned(..)) {
            output::note("Signing the payout address with the coldkey.");
        }
        self.with_log_paused(Some(coldkey), || payee::run(&self.global, &args))
    }

    pub(super) fn send_track(&self, client: &Client, name: &str) -> Result<(), Failure> {
        let mut words = self.common_flags(client);
        words.extend(self.args.yes.then(|| "--yes".into()));
        words.extend(["--".into(), name.into()]);
        set_track::run(&self.global, &arguments(words)?)
    }

    pub(super) fn send_stake(
        &self,
        client: &Client,
        coldkey: &Coldkey,
        amount: Rao,
    ) -> Result<(), Failure> {
        let mut words = self.common_flags(client);
        words.extend([self.coldkey_flag(coldkey), amount.to_string().into()]);
        let args = arguments(words)?;
        self.with_log_paused(Some(coldkey), || staking::stake(&self.global, &args))
    }

    pub(super) fn send_submission(&self, client: &Client, path: &Path) -> Result<(), Failure> {
        let mut words = self.common_flags(client);
        words.extend(self.args.threads.map(|count| flag("threads", count.to_string())));
        words.extend(self.args.yes.then(|| "--yes".into()));
        // The round was run before the registration.
        words.extend(["--skip-test".into(), "--".into(), path.into()]);
        let args = arguments(words)?;
        submit::submit(&self.global, &args)
    }
}
