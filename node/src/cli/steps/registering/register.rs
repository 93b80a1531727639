//! Registers a hotkey by proof of work. [`super::burn`] handles paid registration.

use std::num::NonZeroUsize;
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use clap::Args;
use ganglion_api::types::{Registration, Replaced};
use ganglion_api::{Client, OutcomeKind};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_config::keys::{KeyKind, KeyPair};
use ganglion_config::pow::{self, Progress, Search};
use ganglion_types::op::PowChallenge;
use ganglion_types::{
    Coldkey, CutId, Digest, Epoch, Hotkey, Operation, Rao, RegistryOp, Role, SubnetId,
};
use ganglion_wallet::journal::Journal;
use ganglion_wallet::signed::Signed;
use ganglion_wallet::tracker::{Decision, Resolution, Tracker};
use serde::Serialize;

use super::burn;
use crate::cli::common::address::{given_or_only, local_key};
use crate::cli::common::api::coldkey;
use crate::cli::common::clock::EpochClock;
use crate::cli::common::key_cache;
use crate::cli::common::progress::ProgressLine;
use crate::cli::steps::signing::consent::ConsentArgs;
use crate::cli::steps::signing::hints::refusal;
use crate::cli::steps::signing::receiver::{ConfirmArgs, Receiver};
use crate::cli::steps::signing::role::{self, RoleFlag, SeedArgs};
use crate::cli::steps::signing::sending::{SendArgs, Sender, after_success, rendered};
use crate::cli::{Global, output};

/// Interval for polling the latest cut during the proof-of-work search.
const REFRESH: Duration = Duration::from_secs(1);
/// Maximum attempts when solutions keep arriving after a newer cut. More failures than this are
/// unlikely to be chance.
const ATTEMPTS_MAX: u32 = 8;

#[derive(Debug, Args)]
pub(crate) struct RegisterArgs {
    /// Hotkey to register, which signs the work: the name of a local key, or the path of its file
    /// [default: the only local hotkey]
    #[arg(long, value_name = "NAME")]
    pub(crate) hotkey: Option<String>,
    /// Coldkey that owns the hotkey and receives its rewards: an address, or the name of a local key
    /// [default: the only local coldkey]
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) coldkey: Option<String>,
    /// Role of the hotkey
    #[arg(long, value_enum, default_value_t = RoleFlag::Miner)]
    pub(crate) role: RoleFlag,
    #[command(flatten)]
    pub(crate) seed: SeedArgs,
    /// Pay from the coldkey's balance instead of doing proof of work
    #[arg(long)]
    pub(crate) burn: bool,
    /// Maximum price, in units [default: 1.5 times the current price]
    #[arg(long, value_name = "UNITS", requires = "burn")]
    pub(crate) max_price: Option<Rao>,
    /// Threads for the proof of work [default: all cores]
    #[arg(long, value_name = "COUNT", conflicts_with = "burn")]
    pub(crate) threads: Option<NonZeroUsize>,
    #[command(flatten)]
    pub(crate) confirm: ConfirmArgs,
    #[command(flatten)]
    pub(crate) send: SendArgs,
    #[command(flatten)]
    pub(crate) consent: ConsentArgs,
}

impl RegisterArgs {
    pub(super) fn hotkey(&self, global: &Global) -> Result<String, Failure> {
        given_or_only(global, KeyKind::Hotkey, self.hotkey.as_deref())
    }

    pub(super) fn coldkey(&self, global: &Global) -> Result<String, Failure> {
        given_or_only(global, KeyKind::Coldkey, self.coldkey.as_deref())
    }
}

/// The fields of a registration, without its proof of work.
#[derive(Clone, Copy)]
struct Draft {
    hotkey: Hotkey,
    coldkey: Coldkey,
    role: Role,
    seed_tail: Option<Digest>,
}

/// Computes the proof of work for a registration, and submits it.
struct Applicant<'a> {
    sender: &'a Sender<'a>,
    journal: &'a Journal,
    pair: KeyPair,
    draft: Draft,
    threads: usize,
}

pub(crate) fn register(global: &Global, args: &RegisterArgs) -> Result<(), Failure> {
    let sender = Sender::new(global, &args.send)?;
    // Report a full or closed subnet before prompting for a password.
    let registration = sender.client.registration()?;
    require_capacity(&registration)?;
    if args.burn {
        burn::run(global, &sender, args, &registration)
    } else {
        work(global, &sender, args, registration)
    }
}

fn work(
    global: &Global,
    sender: &Sender<'_>,
    args: &RegisterArgs,
    registration: Registration,
) -> Result<(), Failure> {
    let client = &sender.client;
    let (path, public) = local_key(global, KeyKind::Hotkey, &args.hotkey(global)?)?;
    let coldkey = coldkey(global, &args.coldkey(global)?)?;
    let receiver = Receiver::check(global, (client, &args.send), "coldkey", coldkey)?;
    let draft = Draft {
        hotkey: Hotkey::new(public),
        coldkey,
        role: args.role.into(),
        seed_tail: role::draft_tail(args.role.into()),
    };

    require_admissible(client, &registration, &draft, args.send.force)?;
    // A local coldkey without an account is normal here, and needs no confirmation.
    if !receiver.is_local {
        receiver.confirm(global, &args.send, args.confirm)?;
    }
    if args.send.dry_run {
        return show(global, &registration, &draft);
    }

    let pair = key_cache::load(&path, KeyKind::Hotkey, &args.send.password.source())?;
    let draft = Draft { seed_tail: args.seed.tail(draft.role, &pair), ..draft };
    let cores = || std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let threads = args.threads.map_or_else(cores, NonZeroUsize::get);
    let journal = sender.wallet().journal(&public);
    let applicant = Applicant { sender, journal: &journal, pair, draft, threads };
    let (tracker, resolution) = applicant.apply(registration)?;

    let id = tracker.signed.id();
    let hotkey = draft.hotkey.to_string();
    let (text, epoch, uid) = match &resolution {
        Resolution::Accepted => (id.clone(), None, None),
        Resolution::Decided(Decision { epoch, outcome })
            if OutcomeKind::of(outcome) == OutcomeKind::Done =>
        {
            let uid = after_success(uid_of(client, &hotkey)).flatten();
            let held = uid.map_or_else(|| "a uid".into(), |uid| format!("uid {uid}"));
            let live = epoch + 1;
            let text =
                format!("{hotkey} holds {held}: registered in epoch {epoch}, live from {live}");
            (text, Some(*epoch), uid)
        }
        _ => return tracker.close(&resolution, ""),
    };
    let record =
        output::tagged("ganglion/registration/1", RegisteredJson { id, hotkey, epoch, uid });
    tracker.close(&resolution, &rendered(global, &text, &record)?)
}

#[derive(Serialize)]
struct RegisteredJson {
    id: String,
    hotkey: String,
    epoch: Option<u64>,
    uid: Option<u16>,
}

/// A miner registration for `ganglion submit` that has passed its checks but has no proof of work
/// yet.
pub(crate) struct NewMiner(Draft);

impl NewMiner {
    pub(crate) fn check(
        global: &Global,
        sender: &Sender<'_>,
        hotkey: Hotkey,
        coldkey_name: &str,
        confirm: ConfirmArgs,
    ) -> Result<Self, Failure> {
        let registration = sender.client.registration()?;
        // A full competition frees a uid only later, and its questions must not come after that wait.
        let must_wait = super::waiting::lacks_uid(&sender.client)?;
        if !must_wait {
            require_capacity(&registration)?;
        }
        let coldkey = coldkey(global, coldkey_name)?;
        let receiver = Receiver::check(global, (&sender.client, sender.args), "coldkey", coldkey)?;
        let draft = Draft { hotkey, coldkey, role: Role::Miner, seed_tail: None };
        if !must_wait {
            require_admissible(&sender.client, &registration, &draft, false)?;
        }
        output::note(&format!(
            "{hotkey} is not registered; registering it as a miner first. Its rewards go to the coldkey {}.",
            line(coldkey_name)
        ));
        if !receiver.is_local {
            receiver.confirm(global, sender.args, confirm)?;
        }
        Ok(Self(draft))
    }

    /// Does the work and waits for the cut.
    pub(crate) fn register(
        &self,
        sender: &Sender<'_>,
        pair: KeyPair,
        threads: usize,
    ) -> Result<(), Failure> {
        let draft = self.0;
        let client = &sender.client;
        let journal = sender.wallet().journal(draft.hotkey.as_bytes());
        let applicant = Applicant { sender, journal: &journal, pair, draft, threads };
        let applied = applicant.apply(client.registration()?);
        let registered = applied.and_then(|(tracker, resolution)| tracker.close(&resolution, ""));
        // An interrupted earlier run may already have registered the hotkey.
        match registered {
            Err(_) if uid_of(client, &draft.hotkey.to_string()).is_ok_and(|uid| uid.is_some()) => {
                Ok(())
            }
            registered => registered,
        }
    }
}

/// Checks every rule except the proof of work, before that work is started.
fn require_admissible(
    client: &Client,
    registration: &Registration,
    draft: &Draft,
    force: bool,
) -> Result<(), Failure> {
    let op = draft.operation(registration, 0)?;
    let check = ganglion_wallet::check(client, bound_to(registration)?.0, &op)?;
    let only_work = matches!(check.rule.as_deref(), Some("little_work" | "stale_work"));
    if check.succeeds || only_work || force {
        return Ok(());
    }
    Err(refusal(&check, EpochClock::now(client)?))
}

fn show(global: &Global, registration: &Registration, draft: &Draft) -> Result<(), Failure> {
    let hotkey = draft.hotkey.to_string();
    let coldkey = draft.coldkey.to_string();
    if global.json {
        let report = DryRunJson {
            operation: format!("register a {} by work", draft.role.name()),
            signer: hotkey,
            coldkey,
            difficulty: registration.difficulty,
            replaces: registration.replaces.as_ref(),
        };
        return output::print_json(&output::tagged("ganglion/dry-run/1", report));
    }
    let replaced = registration.replaces.as_ref().map_or_default(|pruned| {
        format!("replaces     uid {}, {}\n", pruned.uid, line(&pruned.hotkey))
    });
    output::print(&format!(
        "would sign   register a {} by work\nas           {hotkey}\nfor          {coldkey}\n\
         work         about {} hashes\n{replaced}check        nothing but the work is missing\n\
         Nothing was signed.\n",
        draft.role.name(),
        registration.difficulty
    ))
}

#[derive(Serialize)]
struct DryRunJson<'a> {
    operation: String,
    signer: String,
    coldkey: String,
    difficulty: u64,
    replaces: Option<&'a Replaced>,
}

fn require_capacity(registration: &Registration) -> Result<(), Failure> {
    if !registration.allowed {
        let message = "the subnet takes no registrations: registration_allowed is false";
        return Err(Failure::check(Code::RULE_REGISTRATION_CLOSED, message));
    }
    if registration.free == 0 && registration.replaces.is_none() {
        let message = "the subnet is full: every uid is protected from being replaced";
        return Err(Failure::check(Code::RULE_FULL, message).with_hint(
            "Wait until a participant deregisters, or choose a subnet with a higher max_allowed_uids.",
        ));
    }
    Ok(())
}

pub(crate) fn uid_of(client: &Client, hotkey: &str) -> Result<Option<u16>, Failure> {
    let graph = client.metagraph()?;
    Ok(graph.rows.iter().find(|row| row.hotkey == hotkey).map(|row| row.uid))
}

impl Draft {
    fn operation(
        &self,
        registration: &Registration,
        pow_nonce: u64,
    ) -> Result<RegistryOp, Failure> {
        let Self { hotkey, coldkey, role, seed_tail } = *self;
        let prev = bound_to(registration)?.1;
        Ok(RegistryOp {
            signer: *hotkey.as_bytes(),
            nonce: 0,
            valid_until: Epoch::new(registration.holds_until),
            operation: Operation::Register { coldkey, role, seed_tail, prev, pow_nonce },
        })
    }
}

impl<'a> Applicant<'a> {
    /// Repeats the proof of work until the node accepts the registration, and waits for the
    /// outcome.
    fn apply(&self, mut registration: Registration) -> Result<(Tracker<'a>, Resolution), Failure> {
        let client = &self.sender.client;
        for _ in 0..ATTEMPTS_MAX {
            let (found, nonce) = self.work(registration)?;
            let status = client.status()?;
            let op = self.draft.operation(&found, nonce)?;
            let signed = Signed::new(self.sender.subnet, op, &self.pair, status.closing)?;

            let lock = self.journal.lock()?;
            let entry = self.journal.record(&signed);
            let mut tracker = self.sender.wallet().tracker(self.journal, signed, entry);
            let refused = tracker.submit(true);
            drop(lock);
            let resolution = match refused {
                Some(error) => Ok(Resolution::Refused(error)),
                None => self.sender.wallet().follow(&mut tracker),
            };

            // A lagging node may accept work that the next cut makes insufficient. Retrying is safe
            // even if the first operation is pending, because a hotkey can register only once.
            let is_refused = match &resolution {
                Ok(resolution) => {
                    matches!(resolution, Resolution::Refused(error) if error.status() == Some(422))
                }
                Err(failure) => failure.has_code(Code::RULE_LITTLE_WORK),
            };
            let changed =
                |now: &Registration| now.prev != found.prev || now.difficulty != found.difficulty;
            match is_refused.then(|| client.registration()) {
                Some(Ok(now)) if changed(&now) => registration = now,
                _ => return Ok((tracker, resolution?)),
            }

            tracker.discard();
            require_capacity(&registration)?;
            require_admissible(client, &registration, &self.draft, self.sender.args.force)?;
            output::note("The cut or the difficulty has changed; restarting the proof of work.");
        }
        Err(Failure::check(
            Code::WORK_OVERTAKEN,
            format!(
                "registration failed {ATTEMPTS_MAX} times: a newer cut arrived before the work was accepted"
            ),
        ))
    }

    /// Searches for a proof-of-work nonce, restarting whenever a new cut arrives.
    fn work(&self, mut registration: Registration) -> Result<(Registration, u64), Failure> {
        let mut line = ProgressLine::new();
        loop {
            let challenge = self.challenge(&registration)?;
            let mut refreshed_at = Instant::now();
            let watch = |progress: Progress| {
                line.show(&progress_text(progress, registration.difficulty));
                if refreshed_at.elapsed() < REFRESH {
                    return ControlFlow::Continue(());
                }
                refreshed_at = Instant::now();
                match self.sender.client.registration() {
                    Ok(fresh) if fresh.prev != registration.prev => ControlFlow::Break(Ok(fresh)),
                    Ok(_) => ControlFlow::Continue(()),
                    // The node may be back before the work is done.
                    Err(error) if error.is_transient() => ControlFlow::Continue(()),
                    Err(error) => ControlFlow::Break(Err(error)),
                }
            };
            let start = getrandom::u64().map_err(Failure::no_randomness)?;
            match pow::search(&challenge, registration.difficulty, start, self.threads, watch) {
                Search::Found(nonce) => {
                    line.end();
                    return Ok((registration, nonce));
                }
                Search::Stopped(fresh) => {
                    registration = fresh?;
                    require_capacity(&registration)?;
                }
            }
        }
    }

    fn challenge(&self, registration: &Registration) -> Result<PowChallenge, Failure> {
        let (subnet, prev) = bound_to(registration)?;
        let Draft { hotkey, coldkey, role, seed_tail } = &self.draft;
        Ok(PowChallenge::new(&subnet, &prev, hotkey, coldkey, *role, seed_tail.as_ref()))
    }
}

fn bound_to(registration: &Registration) -> Result<(SubnetId, CutId), Failure> {
    let subnet = SubnetId::from_hex(&registration.subnet);
    let prev = CutId::from_hex(&registration.prev);
    subnet.zip(prev).ok_or_else(|| {
        let message = "the node sent an invalid subnet or cut id";
        Failure::environment(Code::NODE_ANSWER, message)
    })
}

pub(crate) fn progress_text(progress: Progress, difficulty: u64) -> String {
    let rate = progress.rate();
    #[allow(clippy::cast_precision_loss, reason = "an estimate")]
    let expected = difficulty as f64 / rate.max(1.0);
    format!(
        "working: {:.1} s at {:.2} million hashes per second, about {} expected per solution",
        progress.elapsed.as_secs_f64(),
        rate / 1e6,
        if expected < 600.0 {
            format!("{expected:.0} s")
        } else {
            format!("{:.0} min", expected / 60.0)
        },
    )
}
