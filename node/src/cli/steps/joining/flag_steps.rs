//! The steps of `join --track`, `--name`, `--payee` and `--stake`, each of which is applied once.

use ganglion_api::Client;
use ganglion_api::states::NodeRole;
use ganglion_api::types::MetagraphRow;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_types::{Coldkey, Rao};

use super::enroll::{Enrollment, Step, poll};
use super::once::{Applied, Flag};
use super::{keys, summary};
use crate::cli::common::key_cache;
use crate::cli::output;
use crate::cli::steps::entering::record;
use crate::cli::steps::prizes::payee::{known_notes, superseding};
use crate::cli::steps::signing::receiver::account;
use crate::cli::steps::voting::admission::approved;

impl Enrollment {
    pub(super) fn enter_track(&self, client: &Client) -> Result<(), Failure> {
        let Some(name) = &self.args.track else { return Ok(()) };
        let choice = of_registration(name, self.member(client)?.as_ref());
        self.applied().if_changed(Flag::Track, choice, || self.send_track(client, name)).map(drop)
    }

    pub(super) fn applied(&self) -> Applied {
        Applied::read(&self.config.data_dir)
    }

    /// Takes the flags for applied if the hotkey joined without a record of its steps, as on another
    /// disk or with an earlier release, and the ledger shows that they may have been.
    pub(super) fn assume_applied(&self, client: &Client) -> Result<(), Failure> {
        let applied = self.applied();
        if applied.is_complete() {
            return Ok(());
        }
        let Some(row) = self.member(client)? else { return applied.complete(Vec::new()) };

        let mut assumed = Vec::new();
        if let Some(stake) = self.args.stake
            && let Some(account) = account(client, &row.coldkey)?
            // Stake that has come and gone took two operations.
            && account.nonce > u64::from(row.stake_rao == row.delegated_rao)
        {
            assumed.push((Flag::Stake, of_registration(&stake.to_string(), Some(&row)), "stake"));
        }
        if let Some(path) = &self.args.submit
            && record::latest(client, &self.hotkey)?.is_some()
            && let Ok(index) = record::index_of(client, path)
        {
            assumed.push((Flag::Submit, index.digest().to_hex(), "submit"));
        }
        if let Some(name) = &self.args.name
            && self.published_name(client)?.is_some()
        {
            assumed.push((Flag::Name, of_registration(name, Some(&row)), "record set name"));
        }
        if let Some(name) = &self.args.track
            && row.nonce > 0
        {
            assumed.push((Flag::Track, of_registration(name, Some(&row)), "set-track"));
        }

        assumed.retain(|(flag, ..)| applied.get(*flag).is_none());
        for (flag, _, command) in &assumed {
            output::note(&format!(
                "The hotkey has joined before, so --{} is not applied again. `ganglion {command}` \
                 makes a change.",
                flag.name()
            ));
        }
        let mut values: Vec<_> =
            assumed.into_iter().map(|(flag, value, _)| (flag, value)).collect();
        // An incomplete record has the stake without its registration.
        let stake = applied.get(Flag::Stake).map(|stake| of_registration(stake, Some(&row)));
        values.extend(stake.map(|stake| (Flag::Stake, stake)));
        applied.complete(values)
    }

    fn published_name(&self, client: &Client) -> Result<Option<String>, Failure> {
        let records = client.records(Some(&self.hotkey.to_string()), None)?.records;
        Ok(records.into_iter().find(|record| record.name == "name").and_then(|it| it.value))
    }

    pub(super) fn publish_name(&self, client: &Client, name: &str) -> Result<(), Failure> {
        let value = of_registration(name, self.member(client)?.as_ref());
        let step = || match self.published_name(client)? {
            Some(published) if published == name => Ok(()),
            _ => self.send_name(client, name),
        };
        self.applied().if_changed(Flag::Name, value, step).map(drop)
    }

    /// Refuses a `--payee` that could not be published, before any work is spent.
    pub(super) fn check_payee(&self, client: &Client) -> Result<(), Failure> {
        let Some(payee) = self.args.payee else { return Ok(()) };
        if self.role.is_none() {
            return Err(Failure::input(
                Code::JOIN_CONFLICT,
                "an observer earns nothing, so it has no --payee",
            )
            .with_hint("Add --mine or --submit."));
        }
        if self.member(client)?.is_some() {
            return Ok(());
        }

        let coldkey = keys::coldkey(&self.global, &self.args, &self.config)?;
        payee.require_signer(
            &coldkey,
            keys::coldkey_file(&self.global, &self.args, &coldkey).is_some(),
        )?;
        payee.resolve(client).map(drop)
    }

    pub(super) fn publish_payee(&self, client: &Client) -> Result<(), Failure> {
        let Some(payee) = self.args.payee else { return Ok(()) };
        let Some(row) = self.member(client)? else { return Ok(()) };
        let invalid =
            |_| Failure::environment(Code::NODE_ANSWER, "the node sent an invalid coldkey");
        let coldkey = row.coldkey.parse().map_err(invalid)?;

        let send = || {
            let file = keys::coldkey_file(&self.global, &self.args, &coldkey);
            payee.require_signer(&coldkey, file.is_some())?;
            self.send_payee(client, &coldkey, payee)
        };
        // A restart must not undo a later `ganglion payee`, which may have followed a stolen key.
        let is_sent = self.applied().if_changed(Flag::Payee, payee.to_string(), send)?;
        let (false, Ok(wanted)) = (is_sent, payee.resolve(client)) else { return Ok(()) };

        let notes = known_notes(client)?;
        if let Some(later) = superseding(notes.values(), &coldkey, wanted) {
            output::note(&format!(
                "Warning: --payee is ignored, because a later note names {} on chain {}. To change \
                 that, run `ganglion payee ADDRESS`.",
                later.account, later.chain_id
            ));
            return Ok(());
        }
        if notes.contains_key(&(coldkey, wanted.0)) { Ok(()) } else { send() }
    }

    /// Checks whether this validator may receive stake.
    pub(super) fn admission(&self, client: &Client) -> Result<Step<()>, Failure> {
        let seats = client.seats()?;
        if !seats.approval {
            return Ok(Step::Done(()));
        }

        let hotkey = self.hotkey.to_string();
        let Some(seat) = seats.seats.iter().find(|seat| seat.hotkey == hotkey) else {
            let message = "cannot stake: the hotkey is no longer registered as a validator";
            return Err(Failure::check(Code::RULE_NOT_REGISTERED, message));
        };
        if seat.admitted {
            return Ok(Step::Done(()));
        }

        Ok(Step::Waiting(format!(
            "This validator awaits admission: {} of the committee's stake approve, and more than \
             two thirds must. Each member runs `ganglion review`, or `ganglion admit {hotkey}`.",
            approved(&seats, seat)
        )))
    }

    pub(super) fn stake_once(&self, client: &Client) -> Result<(), Failure> {
        let Some(wanted) = self.args.stake else { return self.stake(client, None) };
        let step = || self.stake(client, Some(wanted));
        let value = of_registration(&wanted.to_string(), self.member(client)?.as_ref());
        if self.applied().if_changed(Flag::Stake, value, step)? {
            return Ok(());
        }
        self.stake(client, None)
    }

    /// Raises a validator's own stake to `wanted`, counting what is queued, or says what it lacks.
    fn stake(&self, client: &Client, wanted: Option<Rao>) -> Result<(), Failure> {
        let row = self.member(client)?.filter(|row| row.role == NodeRole::Validator);
        let Some(row) = row else { return Ok(()) };

        if wanted.is_some() {
            poll(client, |_| self.admission(client))?;
        } else if let Step::Waiting(text) = self.admission(client)? {
            output::note(&format!("{text} Then run `ganglion stake`."));
            return Ok(());
        }

        let queued =
            account(client, &row.coldkey)?.into_iter().flat_map(|account| account.entering);
        let queued: u64 =
            queued.filter(|entry| entry.uid == row.uid).map(|entry| entry.amount_rao.0).sum();
        let own = row.stake_rao.0.saturating_sub(row.delegated_rao.0).saturating_add(queued);
        let missing = wanted.map_or(0, |wanted| wanted.get().saturating_sub(own));
        if missing > 0 {
            let invalid =
                |_| Failure::environment(Code::NODE_ANSWER, "the node sent an invalid coldkey");
            let coldkey = row.coldkey.parse().map_err(invalid)?;
            wait_for_funds(client, &coldkey, Rao::new(missing))?;
            return self.send_stake(client, &coldkey, Rao::new(missing));
        }
        if own == 0 {
            output::note(&format!(
                "A validator needs stake. Have the coldkey funded, then stake from another terminal:\n  {}\n  \
                 ganglion stake AMOUNT --hotkey {} --coldkey {}{}",
                summary::funding_command(None, &row.coldkey),
                self.hotkey,
                row.coldkey,
                summary::flags(&self.global, &self.args),
            ));
        }
        Ok(())
    }
}

/// Ties a flag's value to one registration, because the next one starts without stake, track and name.
fn of_registration(value: &str, row: Option<&MetagraphRow>) -> String {
    format!("{value} {}", row.map_or(0, |row| row.registered_at))
}

pub(super) fn wait_for_funds(
    client: &Client,
    coldkey: &Coldkey,
    needed: Rao,
) -> Result<(), Failure> {
    let coldkey = coldkey.to_string();
    poll(client, |_| {
        let balance = account(client, &coldkey)?.map_or(0, |account| account.balance_rao.0);
        Ok(match needed.get().saturating_sub(balance) {
            0 => Step::Done(()),
            missing => {
                key_cache::drop_coldkey_for_now();
                let command = summary::funding_command(Some(Rao::new(missing)), &coldkey);
                Step::Waiting(format!("Waiting for funds. Whoever sends them runs: {command}"))
            }
        })
    })
}
