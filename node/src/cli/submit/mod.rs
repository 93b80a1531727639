//! `ganglion submit`: enters a file or directory into a competition.

pub(crate) mod preflight;
pub(crate) mod recording;
mod rewards;
pub(crate) mod upload;
pub(crate) mod waiting;

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::Args;
use ganglion_api::submissions::{SubmissionDetail, SubmissionReports};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;
use ganglion_base::text::line;
use ganglion_base::{Listing, pause};
use ganglion_consensus::ledger::Refusal;
use ganglion_sandbox::archive::list_submission;
use ganglion_services::quorum::stake_to_certify;
use ganglion_types::extensions::Rules;
use ganglion_types::parameters::Declaration;
use ganglion_types::submission::{SubmissionIndex, commitment};
use ganglion_types::{Hotkey, Operation};
use serde_json::json;

use self::preflight::Preflight;
use self::recording::Recorder;
use self::rewards::Owner;
use crate::api::Client;
use crate::api::types::InForce;
use crate::cli::common::address::{coldkey, local_key};
use crate::cli::common::api::ApiArgs;
use crate::cli::common::archive::{LISTED_MAX, listing};
use crate::cli::common::clock::EpochClock;
use crate::cli::common::progress::ProgressLine;
use crate::cli::common::{key_cache, node_choice};
use crate::cli::keys::PasswordArgs;
use crate::cli::submission::{archive_failure, is_recorded, status, submission_error, terms};
use crate::cli::subnet::tracks;
use crate::cli::wallet::payee::{self, Payee};
use crate::cli::wallet::receiver::{ConfirmArgs, Receiver};
use crate::cli::wallet::register::{NewMiner, uid_of};
use crate::cli::wallet::sending::{SendArgs, Sender, unless_busy};
use crate::cli::wallet::set_track;
use crate::cli::wallet::tracker::PAUSE;
use crate::cli::{Global, output};
use crate::keys::KeyKind;
use crate::units::show_bytes;

/// Maximum attempts to record a submission while the nonce or the difficulty keeps changing.
const ATTEMPTS_MAX: u32 = 16;
/// How long the node may be unreachable, such as during a restart, while validators fetch the
/// submission.
const UNREACHABLE_MAX: Duration = Duration::from_secs(60);

/// Enter a model or a program into a competition.
#[derive(Clone, Debug, Args)]
#[command(mut_arg("yes", |flag| {
    flag.help("Do not ask about a submission that fails its test, or a coldkey without an account")
}))]
#[command(after_help = "\
Packs PATH, hands it to your running node, does a proof of work and records the submission in the
ledger. A hotkey that is not registered is registered as a miner first, with a new coldkey for its
rewards if you have none. If your nodes are in several subnets, choose one with --node.

All entries that wait play together in the next heat, and nobody can fetch yours before that forms.
The command returns once validators with over 2/3 of the stake hold the bytes. Keep the node running
until then. It also waits for a uid if the subnet is full, and for the pause after a lost heat.

If you have allowed the subnet's code and this machine has a sandbox, a test round runs first.
If the submission fails it, a terminal asks whether to go on; a script fails, unless it has --yes.

It is safe to interrupt and repeat the command, because the same files keep their record. Different
files replace your earlier submission. That is refused while the earlier one is in a heat or leads.
Only winners become public. Before rules 6, all entries are, unless the subnet has private_epochs.

Examples:
  ganglion submit model.onnx
  ganglion submit solver/ --node m1 --coldkey treasury
  ganglion submit model.onnx --home testnet --node m1 --json")]
pub(crate) struct SubmitArgs {
    /// File or directory to submit
    #[arg(value_name = "PATH")]
    path: PathBuf,
    /// Move the miner to this track first, which ends its lead or withdraws its entry
    #[arg(long, value_name = "NAME")]
    track: Option<String>,
    /// Key file of the node's hotkey: a name or a path [default: the local key with its address]
    #[arg(long, value_name = "NAME")]
    hotkey: Option<String>,
    /// Coldkey that receives the rewards, if the hotkey has to be registered: an address or a name
    /// [default: the first that exists of the one named like the hotkey, `default`, the only local
    /// one and the one given to `join`; or else a new one]
    #[arg(long, value_name = "ADDRESS")]
    coldkey: Option<String>,
    /// Store a new coldkey unencrypted
    #[arg(long, conflicts_with = "password_file")]
    no_password: bool,
    /// EVM account that receives prizes, or a note from `ganglion payee --offline`
    #[arg(long, value_name = "[CHAIN:]ADDRESS|NOTE")]
    payee: Option<Payee>,
    /// Threads for the proof of work [default: all cores]
    #[arg(long, value_name = "COUNT")]
    threads: Option<NonZeroUsize>,
    /// Replace a leading submission: its lead and its pay end at once (rules = 2 or later)
    #[arg(long)]
    give_up_lead: bool,
    /// Do not run a test round first
    #[arg(long)]
    skip_test: bool,
    /// Check the submission and show its files and cost, without sending or signing anything
    #[arg(long)]
    dry_run: bool,
    /// Return once the record is certified; the node must stay online until validators have fetched it
    #[arg(long)]
    no_wait: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    api: ApiArgs,
    #[command(flatten)]
    password: PasswordArgs,
}

pub(crate) fn run(global: &Global, args: &SubmitArgs) -> Result<(), Failure> {
    let args = &SubmitArgs { api: node_choice::among_subnets(global, &args.api)?, ..args.clone() };
    submit(global, args)?;
    // This comes last, so that it is not lost among the lines of progress.
    if !args.dry_run
        && args.payee.is_none()
        && let Ok(client) = args.api.client(global)
    {
        payee::remind(&client);
    }
    Ok(())
}

/// Submits and prints the result, without the reminder of a prize, which `join` gives at its own end.
pub(crate) fn submit(global: &Global, args: &SubmitArgs) -> Result<(), Failure> {
    if !args.path.exists() {
        return Err(FileError::Missing { path: args.path.clone() }.into());
    }
    let api = args.api.clone();
    let password = args.password.clone();
    let send = SendArgs {
        api,
        password,
        dry_run: args.dry_run,
        force: false,
        no_wait: false,
        nonce: None,
    };
    let mut sender = Sender::new(global, &send)?.confirmed(args.confirm.yes);
    // A switch of tracks must not print a second result.
    sender.is_silent = true;

    let client = &sender.client;
    let terms = terms(client)?;
    if sender.status.role == "validator" {
        let message = "cannot submit through this node: its hotkey is a validator's";
        return Err(Failure::check(Code::RULE_NOT_MINER, message)
            .with_hint("Select a miner's node with --node, or create one with `ganglion join`."));
    }
    if let Some(name) = &args.track {
        tracks::require_active(&tracks::in_force(client)?, name)?;
    }
    rewards::check_payee(args, &sender)?;

    let name = &sender.status.name;
    let id = &sender.status.subnet;
    output::note(&format!("The subnet is {} ({id:.12}).", ganglion_base::text::line(name)));
    let index = upload::index_of(&args.path, terms.max_bytes)?;
    let current = current(&sender, &index, args)?;
    let listed = list_submission(&args.path).map_err(|error| archive_failure(&error))?;
    let limit = if args.dry_run { usize::MAX } else { LISTED_MAX };
    let is_private = terms.private_epochs > 0 || has_heats(client)?;
    output::note(
        listing(&listed.files, &listed.left_out, limit, "--dry-run", is_private).trim_end(),
    );

    if args.dry_run {
        if current.is_none() {
            note_replacement(&sender, &index)?;
            if let Some(name) = &args.track {
                output::note(&format!("The miner would move to track {name}, unless it is there."));
            }
            warn_of_missing_keys(global, args, &sender)?;
            test(args, &sender)?;
        }
        return show_plan(global, &sender, (&index, current.is_some()), terms.difficulty, &listed);
    }

    let mut payee = args.payee;
    let row = match current {
        Some(row) => {
            output::note("These files are already submitted; resuming.");
            upload::upload(client, &args.path, &index)?;
            row
        }
        None => enter(global, args, &sender, &index, &mut payee)?,
    };

    if let Some(payee) = payee {
        rewards::publish_payee(args, &sender, payee)?;
    }
    if !args.no_wait {
        note_record(client, &row)?;
    }
    let reports = wait(client, &row, args.no_wait)?;
    report(global, args, client, &reports)
}

/// Says what the command now waits for.
fn note_record(client: &Client, row: &SubmissionDetail) -> Result<(), Failure> {
    let epoch = row.submitted_at;
    if has_heats(client)? {
        output::note(&format!(
            "Recorded in epoch {epoch}. {}\nKeep the node running until validators have fetched it. \
             This command waits for that; Ctrl-C loses nothing.",
            line(&status::status_text(row, EpochClock::now(client)?))
        ));
    } else {
        let place = row.place.map_or_default(|place| format!(" as number {place} in the queue"));
        output::note(&format!(
            "Recorded in epoch {epoch}{place}; waiting for validators to fetch it."
        ));
    }
    Ok(())
}

/// Runs a test round, unless `--skip-test` is given.
fn test(args: &SubmitArgs, sender: &Sender<'_>) -> Result<(), Failure> {
    if args.skip_test {
        return Ok(());
    }
    let preflight = Preflight {
        global: sender.global,
        api: &args.api,
        client: &sender.client,
        path: &args.path,
        track: args.track.as_deref(),
        is_confirmed: args.confirm.yes || args.dry_run,
    };
    preflight.run()
}

/// Returns the content digest that these files have as a submission.
pub(crate) fn digest_of(client: &Client, path: &Path) -> Result<String, Failure> {
    Ok(upload::index_of(path, terms(client)?.max_bytes)?.digest().to_hex())
}

/// Returns whether the hotkey's latest submission has these files, and no longer competes or leads.
pub(crate) fn was_tried(client: &Client, hotkey: &Hotkey, path: &Path) -> Result<bool, Failure> {
    let Some(row) = latest(client, hotkey)? else { return Ok(false) };
    let is_over = !matches!(row.status.as_str(), "queued" | "on_trial" | "leading");
    Ok(is_over && is_recorded(&upload::index_of(path, terms(client)?.max_bytes)?, &row))
}

/// Returns whether these files differ from the hotkey's latest submission, and may replace it.
pub(crate) fn is_new_entry(client: &Client, hotkey: &Hotkey, path: &Path) -> Result<bool, Failure> {
    let index = upload::index_of(path, terms(client)?.max_bytes)?;
    Ok(latest(client, hotkey)?.is_none_or(|row| {
        !matches!(row.status.as_str(), "on_trial" | "leading") && !is_recorded(&index, &row)
    }))
}

/// Returns the node's latest submission, if it has one.
fn recorded(sender: &Sender<'_>) -> Result<Option<SubmissionDetail>, Failure> {
    latest(&sender.client, &own_hotkey(sender)?)
}

/// Returns a hotkey's latest submission, if it has one.
pub(crate) fn latest(
    client: &Client,
    hotkey: &Hotkey,
) -> Result<Option<SubmissionDetail>, Failure> {
    let route = format!("/v1/submissions/{hotkey}");
    match unless_busy(|| client.get(&route)) {
        Err(error) if error.status() == Some(404) => Ok(None),
        row => Ok(Some(row?)),
    }
}

/// Returns the ledger record of these files if they are queued, on trial or leading. Fails if the
/// miner has a different submission that cannot be replaced.
fn current(
    sender: &Sender<'_>,
    index: &SubmissionIndex,
    args: &SubmitArgs,
) -> Result<Option<SubmissionDetail>, Failure> {
    let Some(row) = recorded(sender)? else { return Ok(None) };
    let stays = args.track.is_none() || args.track == row.track;
    match (row.status.as_str(), stays && is_recorded(index, &row)) {
        ("queued" | "on_trial" | "leading", true) => Ok(Some(row)),
        ("leading", false) if rules_in_force(&sender.client)? >= 2 => {
            if args.give_up_lead {
                return Ok(None);
            }
            let also = if row.private {
                " and, if it was made under rules 3 or later, publish it"
            } else {
                ""
            };
            let message = format!(
                "cannot submit: this miner's submission leads, and replacing it would end its pay{also}"
            );
            let mut hint = String::from(
                "Use a second hotkey to stay paid, or `ganglion submit --give-up-lead`.",
            );
            if rules_in_force(&sender.client)? == 5 {
                hint += " That also risks a sponsor's prize for the epochs in which others have waited.";
            }
            Err(Failure::check(Code::RULE_FROZEN, message).with_hint(hint))
        }
        (status @ ("on_trial" | "leading"), false) => {
            let refusal = Refusal::Frozen { is_leading: status == "leading" };
            Err(Failure::check(Code::RULE_FROZEN, format!("cannot submit: {refusal}")))
        }
        _ => Ok(None),
    }
}

fn rules_in_force(client: &Client) -> Result<u64, Failure> {
    let now: InForce = unless_busy(|| client.get("/v1/parameters"))?;
    let rules = Declaration::known("rules").number;
    Ok(now.parameters.iter().find(|row| row.number == rules).map_or(1, |row| row.value.0))
}

/// Returns whether the competition has heats.
fn has_heats(client: &Client) -> Result<bool, Failure> {
    Ok(rules_in_force(client)? >= Rules::V6.number().into())
}

fn own_hotkey(sender: &Sender<'_>) -> Result<Hotkey, Failure> {
    let invalid = |_| Failure::environment(Code::NODE_ANSWER, "the node sent an invalid hotkey");
    sender.status.hotkey.parse().map_err(invalid)
}

/// Prints how submitting these files affects the node's previous submission.
fn note_replacement(sender: &Sender<'_>, index: &SubmissionIndex) -> Result<(), Failure> {
    let Some(old) = recorded(sender)? else { return Ok(()) };
    let goal = if has_heats(&sender.client)? { "the next heat" } else { "the back of the queue" };
    output::note(&match old.status.as_str() {
        "queued" => format!("This replaces your queued submission, and goes to {goal}."),
        "leading" if old.private => format!(
            "This ends your lead, which publishes a winner made under rules 3 or later. The new files go to {goal}."
        ),
        "leading" => format!("This ends your lead, and goes to {goal}."),
        _ if is_recorded(index, &old) => {
            "These files have had their trial; entering them again.".into()
        }
        _ => return Ok(()),
    });

    if old.status == "queued" && rules_in_force(&sender.client)? == 5 {
        output::note(&format!(
            "warning: if a sponsor's prize counts from submission, it will count from now, not from \
             epoch {}.",
            old.submitted_at
        ));
    }
    warn_of_lead(sender, index)
}

/// Warns, and asks on a terminal, if recording these files would end the miner's lead.
fn warn_of_lead(sender: &Sender<'_>, index: &SubmissionIndex) -> Result<(), Failure> {
    let hotkey = own_hotkey(sender)?;
    let commitment = commitment(&hotkey, &index.digest());
    let draft = Operation::Submit { commitment, size: index.size(), pow_nonce: 0 };
    sender.warn_of(*hotkey.as_bytes(), draft)
}

/// Prints what would stop `enter` for want of a key. A dry run also serves to list files on a
/// machine without keys, so it does not fail.
fn warn_of_missing_keys(
    global: &Global,
    args: &SubmitArgs,
    sender: &Sender<'_>,
) -> Result<(), Failure> {
    let hotkey = own_hotkey(sender)?;
    let name = args.hotkey.as_ref().unwrap_or(&sender.status.hotkey);
    let mut missing = key_file(global, name, &hotkey).err();
    if missing.is_none() && sender.status.uid.is_none() {
        let node = (&sender.client, sender.args);
        let checked = Owner::find(args, sender).and_then(|owner| match owner {
            Owner::Known(name) => {
                rewards::check_coldkey(global, args, &name)?;
                Receiver::check(global, node, "coldkey", coldkey(global, &name)?).map(drop)
            }
            Owner::New => {
                output::note("A coldkey for the rewards would be created.");
                Ok(())
            }
        });
        missing = checked.err();
    }

    if let Some(failure) = missing {
        output::note(&format!(
            "Warning: without --dry-run this fails.\n{}",
            failure.render().trim_end()
        ));
    }
    Ok(())
}

/// Tests and uploads the files, registers the hotkey if necessary, and gets the record certified.
fn enter(
    global: &Global,
    args: &SubmitArgs,
    sender: &Sender<'_>,
    index: &SubmissionIndex,
    payee: &mut Option<Payee>,
) -> Result<SubmissionDetail, Failure> {
    let hotkey = own_hotkey(sender)?;
    let name = args.hotkey.as_ref().unwrap_or(&sender.status.hotkey);
    let key_file = key_file(global, name, &hotkey)?;
    let cores = || std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let threads = args.threads.map_or_else(cores, NonZeroUsize::get);
    let mut owner = sender.status.uid.is_none().then(|| Owner::find(args, sender)).transpose()?;
    // The round can take minutes, so a mistyped coldkey is refused before it.
    if let Some(Owner::Known(name)) = &owner {
        rewards::check_coldkey(global, args, name)?;
    }
    test(args, sender)?;

    // Its password is asked for now, because the waits below can take hours.
    let pair = key_cache::load(&key_file, KeyKind::Hotkey, &args.password.source())?;
    // The hotkey also signs a change of tracks and the payout address.
    key_cache::keep(pair.clone());
    if owner.is_none() {
        let coldkey = Owner::find(args, sender)?;
        waiting::for_pause(&sender.client, &hotkey)?;
        // A newcomer may take the uid of a miner that is paused.
        owner = uid_of(&sender.client, &hotkey.to_string())?.is_none().then_some(coldkey);
    }

    let newcomer = owner.map(|owner| {
        let coldkey = owner.obtain(args, sender, payee)?;
        NewMiner::check(global, sender, hotkey, &coldkey, args.confirm)
    });
    let newcomer = newcomer.transpose()?;
    let mut track = args.track.as_ref();
    if newcomer.is_some() {
        waiting::for_uid(&sender.client)?;
        // A miner that was pruned in its pause returns to its own track.
        track = track.or(sender.status.track.as_ref().map(|own| &own.name));
    }
    note_replacement(sender, index)?;
    upload::upload(&sender.client, &args.path, index)?;
    if let Some(newcomer) = newcomer {
        // Another newcomer may be the first to take a uid that has become free.
        while let Err(failure) = newcomer.register(sender, pair.clone(), threads) {
            if !waiting::lacks_uid(&sender.client)? {
                return Err(failure);
            }
            waiting::for_uid(&sender.client)?;
        }
    }
    if let Some(wanted) = track {
        set_track::ensure(sender, &sender.hotkey(name)?.0, wanted)?;
    }

    let commitment = commitment(&hotkey, &index.digest());
    let size = index.size();
    for _ in 0..ATTEMPTS_MAX {
        let (signer, _) = sender.hotkey(name)?;
        Recorder { sender, signer: &signer, pair: &pair, commitment, size, threads }.attempt(
            || {
                let is_needed = current(sender, index, args)?.is_none();
                if is_needed {
                    // The earlier submission may have taken the lead during the proof of work.
                    warn_of_lead(sender, index)?;
                }
                Ok(is_needed)
            },
        )?;
        if let Some(row) = current(sender, index, args)? {
            // The node keeps an upload for a day, and the work may have taken longer.
            upload::upload(&sender.client, &args.path, index)?;
            return Ok(row);
        }
    }
    let message = format!(
        "submitting failed {ATTEMPTS_MAX} times: the queue or the hotkey's nonce changed first"
    );
    Err(Failure::check(Code::WORK_OVERTAKEN, message))
}

/// Finds the key file `name` and checks that it is the node's hotkey. Validators fetch a submission
/// from its signer's node, so no other key may sign it.
fn key_file(global: &Global, name: &str, hotkey: &Hotkey) -> Result<PathBuf, Failure> {
    let (path, public) = local_key(global, KeyKind::Hotkey, name).map_err(|failure| {
        failure.with_hint("Name the key file of the node's hotkey with --hotkey.")
    })?;
    if public == *hotkey.as_bytes() {
        return Ok(path);
    }
    let message = format!("cannot submit as {}: the node runs as {hotkey}", Hotkey::new(public));
    Err(Failure::input(Code::SUBMISSION_NODE, message))
}

fn show_plan(
    global: &Global,
    sender: &Sender<'_>,
    (index, is_recorded): (&SubmissionIndex, bool),
    difficulty: u64,
    listed: &Listing,
) -> Result<(), Failure> {
    let hotkey = own_hotkey(sender)?;
    let is_registered = sender.status.uid.is_some();
    let operation = match (is_recorded, is_registered) {
        (true, _) => "nothing: these files are already submitted",
        (false, true) => "submit",
        (false, false) => "register a miner by work, then submit",
    };

    if global.json {
        return output::print_json(&json!({
            "schema": "ganglion/dry-run/1",
            "operation": operation,
            "signer": hotkey.to_string(),
            "size": index.size(),
            "content_digest": index.digest().to_hex(),
            "difficulty": difficulty,
            "files": listed.files,
            "left_out": listed.left_out,
        }));
    }
    output::print(&format!(
        "would sign   {operation}\nas           {hotkey}\nsize         {}\n\
         work         about {difficulty} hashes\nNothing was sent or signed.\n",
        show_bytes(index.size())
    ))
}

fn is_fetched(reports: &SubmissionReports) -> bool {
    reports.holding_stake_rao.0 >= stake_to_certify(reports.total_stake_rao.0)
}

/// Polls the validators' reports until a quorum has fetched the submission.
fn wait(
    client: &Client,
    row: &SubmissionDetail,
    no_wait: bool,
) -> Result<SubmissionReports, Failure> {
    let route = format!("/v1/submissions/{}/reports", row.uid);
    let has_heats = has_heats(client)?;
    let mut line = ProgressLine::new();
    let mut answered = Instant::now();

    loop {
        match client.get::<SubmissionReports>(&route) {
            Ok(reports) if reports.submission.commitment != row.commitment => {
                let message = "the submission was replaced by another one before it was fetched";
                return Err(Failure::check(Code::SUBMISSION_UNFETCHED, message));
            }
            Ok(reports) if no_wait || is_fetched(&reports) => return Ok(reports),
            Ok(reports) if reports.submission.decided_at.is_some() => {
                if reports.submission.status != "lost" {
                    return Ok(reports);
                }
                let message =
                    "the submission lost its trial before enough validators said that they held it";
                return Err(Failure::check(Code::SUBMISSION_UNFETCHED, message));
            }
            Ok(reports) => {
                let is_sealed = has_heats && reports.submission.status == "queued";
                line.show(&if is_sealed {
                    "waiting for the running heat to end".into()
                } else {
                    progress(&reports)
                });
                answered = Instant::now();
            }
            Err(error) if error.is_transient() && answered.elapsed() < UNREACHABLE_MAX => {
                line.show("the node is not responding; waiting for it");
            }
            Err(error) if error.is_transient() => {
                let hint =
                    "The submission keeps its place. Start the node and repeat this command.";
                return Err(Failure::from(error).with_hint(hint));
            }
            Err(error) => return Err(submission_error(error)),
        }
        pause(PAUSE);
    }
}

fn progress(reports: &SubmissionReports) -> String {
    let all = &reports.validators;
    let size = reports.submission.size;
    let fetched: u64 = all.iter().map(|report| report.held_bytes).sum();
    let mut lacking = all.iter().filter(|report| report.held_bytes < size);
    let problem = lacking.find_map(|report| {
        Some(format!(
            "; uid {}: {}",
            report.uid,
            report.transfer_problem.as_ref().or(report.error.as_ref())?
        ))
    });
    let fetched = show_bytes(fetched);
    let needed = show_bytes(size.saturating_mul(all.len() as u64));
    format!(
        "validators are fetching: {fetched} of {needed}, {}{}",
        status::holders(reports),
        problem.unwrap_or_default()
    )
}

fn report(
    global: &Global,
    args: &SubmitArgs,
    client: &Client,
    reports: &SubmissionReports,
) -> Result<(), Failure> {
    let row = &reports.submission;
    let may_go_offline = is_fetched(reports);
    if global.json {
        let mut record = status::to_json(reports);
        record["may_go_offline"] = may_go_offline.into();
        return output::print_json(&record);
    }

    let clock = EpochClock::now(client)?;
    let access = status::access(row, clock).map_or_default(|text| format!("It is {text}.\n"));
    let advice = if may_go_offline {
        "The node may go offline now."
    } else {
        "Keep the node online until over 2/3 of the stake holds it."
    };
    output::print(&format!(
        "Submitted {} ({}) as uid {}{}: {}. {advice}\n{}\n{access}Follow it with `ganglion submission status{}`.\n",
        line(&args.path.display().to_string()),
        show_bytes(row.size),
        row.uid,
        status::on_track(row),
        status::holders(reports),
        line(&status::status_text(row, clock)),
        args.api.flags(global),
    ))
}
