//! The steps of `ganglion join` that need a running node. They run on a thread beside it, as clients of
//! its API.

use std::time::{Duration, Instant};

use ganglion_api::states::WorkerStatus;
use ganglion_api::types::{MetagraphRow, Registration, Status};
use ganglion_api::{ApiToken, Client, reachable};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::shell_word;
use ganglion_base::pause;
use ganglion_base::units::{now_ms, show_time};
use ganglion_config::keys::KeyPair;
use ganglion_config::settings::Config;
use ganglion_types::{Coldkey, Hotkey, Manifest, Rao, Role};
use ganglion_wallet::tracker::PAUSE;

use super::args::JoinArgs;
use super::flag_steps::wait_for_funds;
use super::self_test::before_registration;
use super::{keys, package, summary};
use crate::cli::common::tables::units;
use crate::cli::common::{key_cache, syncing, terminal};
use crate::cli::steps::prizes::payee::remind;
use crate::cli::steps::project::lineup::require_same_tasks;
use crate::cli::steps::registering::waiting;
use crate::cli::steps::subnet::current::Current;
use crate::cli::steps::subnet::model::Model;
use crate::cli::steps::subnet::tracks;
use crate::cli::{Global, output};

/// Pause between two lines of progress.
const PROGRESS_EVERY: Duration = Duration::from_secs(5);
/// How long a worker may keep failing before the command gives up.
const WORKER_FAILING_MAX: Duration = Duration::from_secs(20);
/// Maximum registration attempts, one per epoch, while the error is in [`RETRYABLE`].
const REGISTRATIONS_MAX: u32 = 100;
/// Registration errors worth retrying in the next epoch: other hotkeys registered first, or an
/// interrupted run's registration is still pending.
const RETRYABLE: [Code; 7] = [
    Code::RULE_LITTLE_WORK,
    Code::RULE_EPOCH_LIMIT,
    Code::NOT_DONE,
    Code::WORK_OVERTAKEN,
    Code::RULE_STALE_WORK,
    Code::OPERATION_EXPIRED,
    Code::REFUSED,
];

/// The settings and identity of a joining node.
pub(crate) struct Enrollment {
    pub(crate) global: Global,
    pub(crate) args: JoinArgs,
    pub(super) config: Config,
    pub(super) hotkey: Hotkey,
    /// `None` for an observer.
    pub(super) role: Option<Role>,
    pub(crate) manifest: Manifest,
}

/// The result of one poll: finished, or waiting with a progress message.
pub(crate) enum Step<T> {
    Done(T),
    Waiting(String),
}

/// Polls until `step` is done. Progress is printed as separate lines, because the node's log shares
/// standard error.
pub(crate) fn wait<T>(mut step: impl FnMut() -> Result<Step<T>, Failure>) -> Result<T, Failure> {
    let mut shown: Option<(Instant, String)> = None;
    loop {
        let text = match step()? {
            Step::Done(result) => return Ok(result),
            Step::Waiting(text) => text,
        };
        if shown.as_ref().is_none_or(|(at, last)| at.elapsed() >= PROGRESS_EVERY && *last != text) {
            output::note(&ganglion_base::text::line(&text));
            shown = Some((Instant::now(), text));
        }
        pause(PAUSE);
    }
}

/// Polls the node's status until `step` is done, retrying on transient API errors.
pub(crate) fn poll<T>(
    client: &Client,
    mut step: impl FnMut(Status) -> Result<Step<T>, Failure>,
) -> Result<T, Failure> {
    wait(|| match client.status() {
        Err(error) if error.is_transient() => Ok(Step::Waiting("waiting for the node".into())),
        report => step(report?),
    })
}

impl Enrollment {
    /// Runs the enrollment on a thread. This future is first polled once the API listens, and
    /// completes only if a failure must stop the node.
    pub(super) async fn failure(self, hotkey: KeyPair) -> Failure {
        let (failed, failure) = tokio::sync::oneshot::channel();
        let thread = std::thread::Builder::new().name("join".into()).spawn(move || {
            key_cache::keep(hotkey);
            if let Err(failure) = self.run() {
                // The node may have stopped by itself.
                let _ = failed.send(failure);
            }
        });
        if let Err(error) = thread {
            return Failure::environment(
                Code::SYSTEM_REFUSED,
                format!("cannot start a thread: {error}"),
            );
        }
        match failure.await {
            Ok(failure) => failure,
            Err(_) => std::future::pending().await,
        }
    }

    fn run(&self) -> Result<(), Failure> {
        let dir = &self.config.data_dir;
        let address = reachable(ganglion_api::announced(dir).unwrap_or(self.config.api));
        let token = ApiToken::read(&ApiToken::path(dir))?;
        let client = Client::new(&address.to_string())?.with_token(Some(token));
        if self.args.founding.is_some() {
            // The others may need this validator for their quorum, so no failure stops it.
            let recorded = self.assume_applied(&client);
            self.found(&client).and(recorded).unwrap_or_else(|failure| self.warn(&failure));
            return Ok(());
        }

        let status = poll(&client, |report| {
            Ok(syncing::progress(&report).map_or(Step::Done(report), Step::Waiting))
        })?;
        let enrolled = self.enroll(&client);
        key_cache::forget_coldkey();
        // Keep an already registered node running after a failure, because others may depend on it.
        match enrolled {
            Err(failure) if status.uid.is_some() => self.warn(&failure),
            result => result?,
        }
        self.watch_entry(&client);
        Ok(())
    }

    fn warn(&self, failure: &Failure) {
        output::note(if self.global.json { failure.json() } else { failure.render() }.trim_end());
        output::note("The node keeps running.");
    }

    fn enroll(&self, client: &Client) -> Result<(), Failure> {
        self.assume_applied(client)?;
        self.check_track(client)?;
        let package = package::fetched(self, client)?;
        let registration = client.registration()?;
        let mut rows = package.as_ref().map_or_default(package::description);
        rows.extend(summary::ledger_rows(client, &self.manifest, &registration, self.role)?);
        summary::note_ledger(client, &self.manifest, &rows, self.role);
        self.check_payee(client)?;
        package::obtain_consent(self, client, package.as_ref())?;
        self.test_sandbox(client)?;
        self.test_entry(client)?;
        let member = self.member(client)?;
        if member.is_none() || self.args.stake.is_some() {
            self.test_room(client)?;
            self.test_tasks(client)?;
        }
        match (member, self.role) {
            (Some(row), _) => self.check_member(&row)?,
            (None, Some(_)) if self.manifest.registry.is_some() => {
                output::note(
                    "This subnet's participants register on another chain; see `ganglion link --help`.",
                );
                return Ok(());
            }
            (None, Some(role)) => self.register(client, role, &registration)?,
            (None, None) => {
                self.note_observing();
                return Ok(());
            }
        }
        self.enter_track(client)?;

        let mut is_complete = true;
        let mut go_on = |failure: Failure| {
            self.warn(&failure);
            is_complete = false;
        };
        if let Some(name) = &self.args.name {
            self.publish_name(client, name).unwrap_or_else(&mut go_on);
        }
        self.publish_payee(client).unwrap_or_else(&mut go_on);
        // The next step can wait for days.
        key_cache::forget_coldkey();
        self.stake_once(client).unwrap_or_else(&mut go_on);
        match self.submit_entry(client) {
            // Validators may still need this node for the submission that is on trial or leads.
            Err(failure) if failure.has_code(Code::RULE_FROZEN) => go_on(failure),
            other => other?,
        }

        if is_complete {
            self.note_joined();
        } else {
            output::note("Joining is incomplete: a step failed. The same command tries it again.");
        }
        // This comes last, so that it is not lost among the lines of progress.
        if self.role != Some(Role::Validator) {
            remind(client);
        }
        Ok(())
    }

    fn note_joined(&self) {
        let flags = summary::flags(&self.global, &self.args);
        // The empty line sets the next step apart from the summary and the log.
        output::note(&format!(
            "\nJoined. The node runs until Ctrl-C; the same command starts it again.\n\
             Next, check it from a second terminal:\n  ganglion status{flags}"
        ));
        if ganglion_admin::service::has_systemd() {
            output::note(&format!(
                "To keep it running, stop it and run `ganglion service install{flags}`."
            ));
        }
    }

    /// Tells an observer how to take part.
    fn note_observing(&self) {
        // A script may take "Joined." to mean that the node has a uid.
        let is_competition = self.manifest.hyperparameters.extensions.competition.is_some();
        if is_competition && terminal::is_interactive(&self.global) {
            let flags = summary::flags(&self.global, &self.args);
            let values = &self.config.values;
            if values.host_leader {
                let track = values.host_track.as_deref();
                let track = track.map(|name| format!(" --track {}", shell_word(name)));
                output::note(&format!(
                    "The node hosts the leader while that is public and the subnet's code is allowed. \
                     To try it, replace JSON with an input of the task:\n  \
                     ganglion task submit --input JSON{}{flags}",
                    track.unwrap_or_default()
                ));
            }
            return output::note(&format!(
                "\nJoined. This node observes. To enter the competition, leave it running, and test and \
                 submit from a second terminal:\n  ganglion dev --once --submission PATH{flags}\n  \
                 ganglion submit PATH{flags}"
            ));
        }
        output::note(
            "\nThis node observes. To take part, repeat the command with --mine, a worker, --validate or --submit.",
        );
        Model::all_of(&self.manifest).first().inspect(|model| output::note(model.next_step()));
    }

    /// Lists the tracks, and checks a newcomer's choice. Revisions may have changed them, so this
    /// needs the synced ledger.
    fn check_track(&self, client: &Client) -> Result<(), Failure> {
        let tracks = tracks::in_force(client)?;
        if !tracks.is_empty() {
            output::note(&ganglion_config::manifest::list_shares(&tracks));
        }

        if self.member(client)?.is_some() {
            return Ok(());
        }
        if let Some(name) = &self.args.track {
            tracks::require_active(&tracks, name)?;
        } else if self.role == Some(Role::Miner) && tracks.active().count() > 1 {
            output::note("This miner joins the first of them. --track NAME chooses another.");
        }
        Ok(())
    }

    /// Tests the sandbox of a competition's validator, which must not register or stake if it
    /// cannot run submissions.
    pub(crate) fn test_sandbox(&self, client: &Client) -> Result<(), Failure> {
        let is_competition = self.manifest.hyperparameters.extensions.competition.is_some();
        if self.role != Some(Role::Validator) || !is_competition {
            return Ok(());
        }
        // A revision may have raised the needs.
        let now = Current::in_force(client, &self.manifest)?;
        let manifest = now.as_ref().map_or(&self.manifest, |now| &now.manifest);
        let Some(competition) = manifest.hyperparameters.extensions.competition else {
            return Ok(());
        };
        let mut limits = ganglion_package::limits_of(&competition);
        crate::doctor::sandbox::require_own_card(&self.config, &limits)?;
        // Allow extra time, because the machine is busy while the node starts.
        limits.time = limits.time.max(WORKER_FAILING_MAX);
        let test = crate::doctor::sandbox::test(&self.config, manifest, &limits);
        crate::cli::common::runtime::runtime()?.block_on(test)?;
        if limits.has_gpu() && self.args.founding.is_none() {
            output::note(crate::doctor::sandbox::DRIVER_WARNING);
        }
        Ok(())
    }

    fn test_room(&self, client: &Client) -> Result<(), Failure> {
        let is_competition = self.manifest.hyperparameters.extensions.competition.is_some();
        if self.role != Some(Role::Validator) || !is_competition {
            return Ok(());
        }
        let Some(now) = Current::in_force(client, &self.manifest)? else { return Ok(()) };
        crate::doctor::room::require(&self.config, &now.manifest)
    }

    /// Tests that a validator draws the same tasks as the author, before it has anything to lose.
    fn test_tasks(&self, client: &Client) -> Result<(), Failure> {
        if self.config.package_worker() != Some(Role::Validator) {
            return Ok(());
        }
        package::wait_until_prepared(self, client)?;
        let Some(now) = Current::in_force(client, &self.manifest)? else { return Ok(()) };
        require_same_tasks(&self.config, &now.manifest)
    }

    pub(super) fn member(&self, client: &Client) -> Result<Option<MetagraphRow>, Failure> {
        let graph = client.metagraph()?;
        let hotkey = self.hotkey.to_string();
        Ok(graph.rows.into_iter().find(|row| row.hotkey == hotkey))
    }

    fn check_member(&self, row: &MetagraphRow) -> Result<(), Failure> {
        output::note(&format!("The hotkey is registered: uid {}, a {}.", row.uid, row.role));
        let chosen = keys::chosen_coldkey(&self.global, &self.args, &self.config)?;
        if chosen.is_some_and(|coldkey| coldkey.to_string() != row.coldkey) {
            output::note(&format!("Warning: its rewards go to the coldkey {}.", row.coldkey));
        }
        let is_given = self.args.mine || self.args.validate || self.args.submit.is_some();
        let Some(role) = self.role.filter(|role| is_given && row.role != (*role).into()) else {
            return Ok(());
        };
        let message = format!("the hotkey is registered as a {}, not a {}", row.role, role.name());
        Err(Failure::check(Code::JOIN_CONFLICT, message)
            .with_hint("Run `ganglion serve` to change its role, or join with another --node."))
    }

    fn register(
        &self,
        client: &Client,
        role: Role,
        registration: &Registration,
    ) -> Result<(), Failure> {
        let coldkey = keys::coldkey(&self.global, &self.args, &self.config)?;
        let price = registration.burn_price_rao.0;
        let headroom = Rao::new(price.saturating_add(price.div_ceil(2)));
        let max_price = self.args.burn.then(|| self.args.max_price.unwrap_or(headroom));

        // If registration is closed, skip these steps and let `register` report the error.
        if registration.allowed {
            self.confirm(role, &coldkey, (registration, max_price))?;
            self.wait_for_worker(client)?;
            if role == Role::Miner && !self.args.skip_self_test {
                before_registration(client, &self.config, self.args.track.as_deref())?;
            }
            // Wait for funds before registering, because a validator without stake can be pruned.
            // Where it needs admission, the committee may vote first and fund it afterwards.
            let seats = client.seats()?;
            let stake = if seats.approval { 0 } else { self.args.stake.map_or(0, Rao::get) };
            let needed = stake.saturating_add(max_price.map_or(0, |max| max.get().min(price)));
            if needed > 0 {
                let min_balance = self.manifest.hyperparameters.min_balance;
                wait_for_funds(client, &coldkey, Rao::new(needed).max(min_balance))?;
            }
        }

        poll(client, |report| match report.genesis_time {
            time if time > now_ms() => {
                key_cache::drop_coldkey_for_now();
                Ok(Step::Waiting(format!("the subnet starts at {}", show_time(time))))
            }
            _ => Ok(Step::Done(())),
        })?;

        let mut attempts = 0;
        loop {
            if self.args.submit.is_some() {
                waiting::for_uid(client)?;
            }
            let Err(failure) = self.send_registration(client, (role, &coldkey), max_price) else {
                return Ok(());
            };
            if self.args.submit.is_some()
                && waiting::lacks_uid(client)?
                && self.member(client)?.is_none()
            {
                continue;
            }
            attempts += 1;
            let is_retryable = RETRYABLE.into_iter().any(|code| failure.has_code(code));
            // An interrupted run may already have registered the hotkey.
            if is_retryable && self.member(client)?.is_none() {
                let cause = output::cause_of(&failure);
                output::note(&format!("Registering again in the next epoch: {cause}"));
                let epoch = client.status()?.epoch;
                poll(client, |report| {
                    if report.epoch > epoch {
                        return Ok(Step::Done(()));
                    }
                    Ok(Step::Waiting("waiting for the next epoch to register".into()))
                })?;
            }
            if let Some(row) = self.member(client)? {
                return self.check_member(&row);
            }
            if !is_retryable || attempts == REGISTRATIONS_MAX {
                return Err(failure);
            }
        }
    }

    fn confirm(
        &self,
        role: Role,
        coldkey: &Coldkey,
        (registration, max_price): (&Registration, Option<Rao>),
    ) -> Result<(), Failure> {
        let cost = match max_price {
            Some(max) => format!("{} units, and at most {max}", units(registration.burn_price_rao)),
            None => format!("a proof of work of about {} hashes", registration.difficulty),
        };
        let offer =
            format!("Registering as a {} costs {cost}. Rewards go to {coldkey}.", role.name());
        if self.args.yes {
            output::note(&offer);
        } else if !(terminal::is_interactive(&self.global) && terminal::agrees(&offer, "Register?"))
        {
            let message = format!("the hotkey was not registered, which costs {cost}");
            return Err(Failure::check(Code::JOIN_UNCONFIRMED, message)
                .with_hint("Repeat the command with --yes to register."));
        }
        Ok(())
    }

    /// Waits until the worker is ready. The immunity period starts at registration, so the worker
    /// must be ready before that.
    pub(crate) fn wait_for_worker(&self, client: &Client) -> Result<(), Failure> {
        package::wait_until_prepared(self, client)?;
        let mut failing_since = None;
        poll(client, |status| match &status.worker {
            WorkerStatus::Failing
                if failing_since.get_or_insert_with(Instant::now).elapsed()
                    > WORKER_FAILING_MAX =>
            {
                let ready = client.node().map(|ready| ready.reasons);
                // The node lists its worker's problem last.
                let reason = ready.ok().and_then(|mut reasons| reasons.pop());
                let reason = reason.unwrap_or_else(|| "the worker is failing".into());
                Err(Failure::check(
                    Code::JOIN_WORKER,
                    format!("the hotkey was not registered: {reason}"),
                ))
            }
            WorkerStatus::Failing | WorkerStatus::Starting => {
                Ok(Step::Waiting("waiting for the worker to start".into()))
            }
            _ => Ok(Step::Done(())),
        })
    }
}
