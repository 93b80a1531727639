//! Enters a file or directory into a competition, for `submit` and `join --submit`.

use std::num::NonZeroUsize;
use std::path::PathBuf;

use clap::Args;
use ganglion_api::states::NodeRole;
use ganglion_api::submissions::SubmissionDetail;
use ganglion_base::Listing;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;
use ganglion_base::units::show_bytes;
use ganglion_config::keys::KeyKind;
use ganglion_types::Hotkey;
use ganglion_types::submission::{SubmissionIndex, commitment};
use serde::Serialize;

use super::fetching;
use super::preflight::Preflight;
use super::record::{current, has_heats, note_replacement, own_hotkey, warn_of_lead};
use super::recording::Recorder;
use super::rewards::{self, Owner};
use super::terms::terms;
use super::upload::{self, Entry};
use crate::cli::common::address::{coldkey, local_key};
use crate::cli::common::api::ApiArgs;
use crate::cli::common::archive::{LISTED_MAX, listing};
use crate::cli::common::key_cache;
use crate::cli::common::password::PasswordArgs;
use crate::cli::steps::prizes::payee::Payee;
use crate::cli::steps::registering::register::{NewMiner, uid_of};
use crate::cli::steps::registering::{track, waiting};
use crate::cli::steps::signing::receiver::{ConfirmArgs, Receiver};
use crate::cli::steps::signing::sending::{SendArgs, Sender};
use crate::cli::steps::subnet::tracks;
use crate::cli::{Global, output};

/// Maximum attempts to record a submission while the nonce or the difficulty keeps changing.
const ATTEMPTS_MAX: u32 = 16;

#[derive(Clone, Debug, Args)]
#[command(mut_arg("yes", |flag| {
    flag.help("Do not ask about a submission that fails its test, or a coldkey without an account")
}))]
pub(crate) struct SubmitArgs {
    /// File or directory to submit
    #[arg(value_name = "PATH")]
    pub(crate) path: PathBuf,
    /// Move the miner to this track first, which ends its lead or withdraws its entry
    #[arg(long, value_name = "NAME")]
    pub(crate) track: Option<String>,
    /// Key file of the node's hotkey: a name or a path [default: the local key with its address]
    #[arg(long, value_name = "NAME")]
    pub(crate) hotkey: Option<String>,
    /// Coldkey that receives the rewards, if the hotkey has to be registered: an address or a name
    /// [default: the first that exists of the one named like the hotkey, `default`, the only local
    /// one and the one given to `join`; or else a new one]
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) coldkey: Option<String>,
    /// Store a new coldkey unencrypted
    #[arg(long, conflicts_with = "password_file")]
    pub(crate) no_password: bool,
    /// EVM account that receives prizes, or a note from `ganglion payee --offline`
    #[arg(long, value_name = "[CHAIN:]ADDRESS|NOTE")]
    pub(crate) payee: Option<Payee>,
    /// Threads for the proof of work [default: all cores]
    #[arg(long, value_name = "COUNT")]
    pub(crate) threads: Option<NonZeroUsize>,
    /// Replace a leading submission: its lead and its pay end at once (rules = 2 or later)
    #[arg(long)]
    pub(crate) give_up_lead: bool,
    /// Do not run a test round first
    #[arg(long)]
    pub(crate) skip_test: bool,
    /// Check the submission and show its files and cost, without sending or signing anything
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Return once the record is certified; the node must stay online until validators have fetched it
    #[arg(long)]
    pub(crate) no_wait: bool,
    #[command(flatten)]
    pub(crate) confirm: ConfirmArgs,
    #[command(flatten)]
    pub(crate) api: ApiArgs,
    #[command(flatten)]
    pub(crate) password: PasswordArgs,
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
    if sender.status.role == NodeRole::Validator {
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
    let entry = Entry::pack(&args.path, terms.max_bytes, global.home().path())?;
    let Entry { index, listing: listed, .. } = &entry;
    let current = current(&sender, index, args)?;
    let limit = if args.dry_run { usize::MAX } else { LISTED_MAX };
    let is_private = terms.private_epochs > 0 || has_heats(client)?;
    output::note(
        listing(&listed.files, &listed.left_out, limit, "--dry-run", is_private).trim_end(),
    );

    if args.dry_run {
        if current.is_none() {
            note_replacement(&sender, index)?;
            if let Some(name) = &args.track {
                output::note(&format!("The miner would move to track {name}, unless it is there."));
            }
            warn_of_missing_keys(global, args, &sender)?;
            test(args, &sender, &entry)?;
        }
        return show_plan(global, &sender, (index, current.is_some()), terms.difficulty, listed);
    }

    let mut payee = args.payee;
    let row = match current {
        Some(row) => {
            output::note("These files are already submitted; resuming.");
            upload::upload(client, &entry)?;
            row
        }
        None => enter(global, args, &sender, &entry, &mut payee)?,
    };
    // The wait can take hours, and needs no copy of the files.
    drop(entry);

    if let Some(payee) = payee {
        rewards::publish_payee(args, &sender, payee)?;
    }
    if !args.no_wait {
        fetching::note_record(client, &row)?;
    }
    let reports = fetching::wait(client, &row, args.no_wait)?;
    fetching::report(global, args, client, &reports)
}

/// Runs a test round, unless `--skip-test` is given.
fn test(args: &SubmitArgs, sender: &Sender<'_>, entry: &Entry) -> Result<(), Failure> {
    if args.skip_test {
        return Ok(());
    }
    let preflight = Preflight {
        global: sender.global,
        api: &args.api,
        client: &sender.client,
        entry,
        track: args.track.as_deref(),
        is_confirmed: args.confirm.yes || args.dry_run,
    };
    preflight.run()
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
    entry: &Entry,
    payee: &mut Option<Payee>,
) -> Result<SubmissionDetail, Failure> {
    let index = &entry.index;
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
    test(args, sender, entry)?;

    // Its password is asked for now, because the waits below can take hours.
    let pair = key_cache::load(&key_file, KeyKind::Hotkey, &args.password.source())?;
    // The hotkey also signs a change of tracks and the payout address.
    key_cache::keep(pair.clone());
    if owner.is_none() {
        let coldkey = Owner::find(args, sender)?;
        waiting::for_pause(&sender.client)?;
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
    upload::upload(&sender.client, entry)?;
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
        track::ensure(sender, &sender.hotkey(name)?.0, wanted)?;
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
            upload::upload(&sender.client, entry)?;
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
        let report = PlanJson {
            operation,
            signer: hotkey.to_string(),
            size: index.size(),
            content_digest: index.digest().to_hex(),
            difficulty,
            files: &listed.files,
            left_out: &listed.left_out,
        };
        return output::print_json(&output::tagged("ganglion/dry-run/1", report));
    }
    output::print(&format!(
        "would sign   {operation}\nas           {hotkey}\nsize         {}\n\
         work         about {difficulty} hashes\nNothing was sent or signed.\n",
        show_bytes(index.size())
    ))
}

#[derive(Serialize)]
struct PlanJson<'a> {
    operation: &'a str,
    signer: String,
    size: u64,
    content_digest: String,
    difficulty: u64,
    files: &'a [String],
    left_out: &'a [String],
}
