//! The steps shared by all operations: check, sign, submit, wait and report.
//!
//! ```text
//! draft ──journal──► an interrupted earlier run? ──yes──► follow its operation
//!                            │ no
//!       ──/v1/ops/check──► would it succeed? ──no──► error with a hint (--force continues)
//!                            │ yes          └─ --dry-run: reported, and nothing is signed
//!              ends a lead? ──yes──► warning, and a question
//!                            ▼
//!          key unlocked ──► seal, sign ──/v1/ops──► wait for the cut ──► outcome, new figures
//!                                   ▲────── nonce taken ──────┘
//! ```
//! Checking first avoids spending a nonce, or prompting for a password, on an operation that would fail.

use std::io::IsTerminal as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use clap::Args;
use ganglion_api::types::{MetagraphRow, OpCheck, Status};
use ganglion_api::{Client, OutcomeKind};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text;
use ganglion_config::keys::{KeyKind, KeyPair};
use ganglion_types::{Coldkey, Hotkey, Operation, RegistryOp, SubnetId};
use ganglion_wallet::nonces::Nonces;
use ganglion_wallet::signed::Signed;
use ganglion_wallet::tracker::{Decision, Resolution, Tracker};
use ganglion_wallet::{Console, Signer, Wallet};
use serde::Serialize;

use super::describe::operation_text;
use super::hints::{coldkey_as_hotkey, refusal};
use super::receiver::account;
use super::summary::{Detail, Summary};
use crate::cli::Global;
use crate::cli::common::address::{coldkey_or_default, local_key};
use crate::cli::common::api::ApiArgs;
use crate::cli::common::clock::EpochClock;
use crate::cli::common::freshness::Freshness;
use crate::cli::common::key_cache;
use crate::cli::common::password::PasswordArgs;
use crate::cli::common::progress::ProgressLine;
use crate::cli::common::syncing::synced_status;
use crate::cli::output::{self, Tagged};

/// Flags shared by all commands that send an operation.
#[derive(Debug, Args)]
pub(crate) struct SendArgs {
    #[command(flatten)]
    pub(crate) api: ApiArgs,
    /// Check the operation (transaction) without signing it; show which rule fails, if any, and
    /// when it will pass
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Send the operation even if the check fails; this uses up its nonce
    #[arg(long, conflicts_with = "dry_run")]
    pub(crate) force: bool,
    /// Print the operation's id and do not wait for the cut (block); `ganglion operation ID` shows
    /// the outcome
    #[arg(long)]
    pub(crate) no_wait: bool,
    /// Nonce of the operation [default: the signer's next free nonce]
    #[arg(long, value_name = "NUMBER")]
    pub(crate) nonce: Option<u64>,
    #[command(flatten)]
    pub(crate) password: PasswordArgs,
}

/// Flags of commands that sign with a coldkey.
#[derive(Debug, Args)]
pub(crate) struct ColdkeyArgs {
    /// Coldkey that signs: the name of a local key, or the path of its file [default: the only local
    /// coldkey, or else the one named default]
    #[arg(long, value_name = "NAME")]
    pub(crate) coldkey: Option<String>,
    #[command(flatten)]
    pub(crate) send: SendArgs,
}

impl ColdkeyArgs {
    /// Returns the name of the coldkey that signs.
    pub(crate) fn coldkey(&self, global: &Global) -> String {
        coldkey_or_default(global, self.coldkey.as_deref())
    }
}

/// Sends operations through one node.
pub(crate) struct Sender<'a> {
    pub(crate) global: &'a Global,
    pub(crate) args: &'a SendArgs,
    pub(crate) client: Client,
    pub(crate) status: Status,
    pub(crate) subnet: SubnetId,
    /// Suppresses the report, for commands that use standard output for something else.
    pub(crate) is_silent: bool,
    /// Whether the user has agreed to end a lead without being asked.
    pub(super) yes: bool,
    /// Whether this command has warned of a lead or of trials, which it does only once.
    pub(super) has_warned: AtomicBool,
}

impl<'a> Sender<'a> {
    pub(crate) fn new(global: &'a Global, args: &'a SendArgs) -> Result<Self, Failure> {
        let client = args.api.client(global)?;
        let status = synced_status(&client)?;
        Freshness::from_status(&status).warn();

        let subnet = SubnetId::from_hex(&status.subnet).ok_or_else(|| {
            Failure::environment(Code::NODE_ANSWER, "the node sent an invalid subnet id")
        })?;
        let has_warned = AtomicBool::new(false);
        Ok(Self { global, args, client, status, subnet, is_silent: false, yes: false, has_warned })
    }

    /// With `yes`, an operation that ends a lead only warns, and does not ask.
    pub(crate) fn confirmed(self, yes: bool) -> Self {
        Self { yes, ..self }
    }

    /// Returns the wallet that sends through this node, as the flags ask.
    pub(crate) fn wallet(&self) -> Wallet<'_> {
        Wallet {
            client: &self.client,
            status: &self.status,
            subnet: self.subnet,
            home: self.global.home(),
            nonce: self.args.nonce,
            waits: !self.args.no_wait,
            flags: self.args.api.flags(self.global),
            console: Terminal::of(self.global),
        }
    }

    pub(crate) const fn clock(&self) -> EpochClock {
        EpochClock::of(&self.status)
    }

    /// Finds a local coldkey and fetches its account's nonces.
    pub(crate) fn coldkey(&self, name: &str) -> Result<Signer, Failure> {
        let (path, public) = local_key(self.global, KeyKind::Coldkey, name)?;
        let coldkey = Coldkey::new(public).to_string();
        let nonces = match account(&self.client, &coldkey)? {
            Some(account) => Nonces::of_account(&account),
            // An interrupted earlier run may have transferred the whole balance, which removes the
            // account.
            None if self.wallet().journal(&public).has_open() => Nonces { due: 0, free: 0..0 },
            None => Nonces::of_account(&self.wallet().account(&coldkey)?),
        };
        Ok(Signer { kind: KeyKind::Coldkey, path, public, nonces, coldkey })
    }

    /// Finds a local hotkey and fetches its metagraph row.
    pub(crate) fn hotkey(&self, name: &str) -> Result<(Signer, MetagraphRow), Failure> {
        let (path, public) = local_key(self.global, KeyKind::Hotkey, name)?;
        self.hotkey_at(path, public)
    }

    /// Builds a signer for an already located hotkey file, and fetches its metagraph row.
    pub(crate) fn hotkey_at(
        &self,
        path: PathBuf,
        public: [u8; 32],
    ) -> Result<(Signer, MetagraphRow), Failure> {
        let row = self.wallet().member(&Hotkey::new(public))?;
        let nonces = Nonces::of_hotkey(row.nonce);
        let coldkey = row.coldkey.clone();
        Ok((Signer { kind: KeyKind::Hotkey, path, public, nonces, coldkey }, row))
    }

    /// Checks, signs and sends an operation that needs no secret-derived fields.
    pub(crate) fn send(
        &self,
        signer: &Signer,
        operation: Operation,
        summarise: impl FnOnce(&Self) -> Result<Summary, Failure>,
    ) -> Result<(), Failure> {
        self.send_confirmed(signer, operation, || Ok(()), |_, operation| Ok(operation), summarise)
    }

    /// Publishes a record of the signer's uid. An empty value deletes it.
    pub(crate) fn set_record(
        &self,
        signer: &Signer,
        name: &str,
        value: &str,
    ) -> Result<(), Failure> {
        let record = Operation::SetRecord { name: name.into(), value: value.into() };
        self.send(signer, record, |_| Ok(Summary::new("", Detail::Name(name.into()))))
    }

    /// Sends an operation. After the check passes, `seal` receives the decrypted signer and fills
    /// in the fields that need a secret.
    pub(crate) fn send_sealed(
        &self,
        signer: &Signer,
        draft: Operation,
        seal: impl FnOnce(&KeyPair, Operation) -> Result<Operation, Failure>,
        summarise: impl FnOnce(&Self) -> Result<Summary, Failure>,
    ) -> Result<(), Failure> {
        self.send_confirmed(signer, draft, || Ok(()), seal, summarise)
    }

    /// Like [`send_sealed`](Self::send_sealed), with `confirm` between the check and the password.
    pub(crate) fn send_confirmed(
        &self,
        signer: &Signer,
        draft: Operation,
        confirm: impl FnOnce() -> Result<(), Failure>,
        seal: impl FnOnce(&KeyPair, Operation) -> Result<Operation, Failure>,
        summarise: impl FnOnce(&Self) -> Result<Summary, Failure>,
    ) -> Result<(), Failure> {
        let wallet = self.wallet();
        let journal = wallet.journal(&signer.public);
        // Resume before checking, because the check would fail if the earlier run spent the funds.
        if !self.args.dry_run
            && let Some((tracker, resolution)) = wallet.resume(&journal, signer, &draft)?
        {
            return self.report(tracker, &resolution, summarise);
        }

        let (op, forecast) = wallet.check_draft(signer, draft)?;
        if self.args.dry_run {
            self.warn(&forecast)?;
            confirm()?;
            return self.show(&op, signer, &forecast);
        }
        self.require(&op, &forecast)?;
        self.warn(&forecast)?;
        confirm()?;

        let pair = key_cache::load(&signer.path, signer.kind, &self.args.password.source())?;
        let operation = seal(&pair, op.operation)?;
        let (tracker, resolution) = wallet.send(&journal, (signer, &pair), &operation)?;
        self.report(tracker, &resolution, summarise)
    }

    /// Fails if the check did, unless `--force` is set. A nonce gap passes, because an operation
    /// queued behind others cannot be checked.
    fn require(&self, op: &RegistryOp, check: &OpCheck) -> Result<(), Failure> {
        if check.succeeds {
            return Ok(());
        }
        if check.rule.as_deref().map(Code::of_rule) == Some(Code::RULE_GAP) {
            if self.args.nonce.is_some() {
                output::note(&format!(
                    "Note: {}",
                    text::line(check.message.as_deref().unwrap_or_default())
                ));
            }
            return Ok(());
        }
        let failure = self.refusal(op, check);
        if self.args.force {
            output::note(failure.render().trim_end());
            output::note("Sending anyway because of --force.");
            return Ok(());
        }
        Err(failure)
    }

    fn refusal(&self, op: &RegistryOp, check: &OpCheck) -> Failure {
        coldkey_as_hotkey(self.global, &self.client, &op.operation, check)
            .unwrap_or_else(|| refusal(check, self.clock()))
    }

    fn report(
        &self,
        tracker: Tracker<'_>,
        resolution: &Resolution,
        summarise: impl FnOnce(&Self) -> Result<Summary, Failure>,
    ) -> Result<(), Failure> {
        let signed = &tracker.signed;
        let (text, record) = match resolution {
            _ if self.is_silent => return tracker.close(resolution, ""),
            Resolution::Accepted => (signed.id(), record(signed, None, None, None)),
            Resolution::Decided(Decision { epoch, outcome })
                if OutcomeKind::of(outcome) == OutcomeKind::Done =>
            {
                let Summary { text, detail } = after_success(summarise(self)).unwrap_or_default();
                let text = format!(
                    "{}: done in epoch {epoch}. {text}",
                    operation_text(&signed.op.operation)
                );
                (text, record(signed, Some(*epoch), Some(outcome), detail))
            }
            Resolution::Decided(Decision { epoch, outcome }) if self.global.json => {
                (String::new(), record(signed, Some(*epoch), Some(outcome), None))
            }
            Resolution::Decided(_) | Resolution::NonceTaken | Resolution::Refused(_) => {
                return tracker.close(resolution, "");
            }
        };
        tracker.close(resolution, &rendered(self.global, &text, &record)?)
    }

    fn show(&self, op: &RegistryOp, signer: &Signer, check: &OpCheck) -> Result<(), Failure> {
        let description = operation_text(&op.operation);
        let address = signer.address();
        if self.global.json {
            let report = DryRunJson {
                operation: description,
                signer: address,
                coldkey: &signer.coldkey,
                nonce: op.nonce,
                valid_until: op.valid_until.get(),
                check,
            };
            output::print_json(&output::tagged("ganglion/dry-run/1", report))?;
        } else {
            let verdict = if check.succeeds {
                format!("it would succeed in epoch {}", check.epoch)
            } else {
                "it would fail".into()
            };
            output::print(&format!(
                "would sign   {description}\nas           {address}\nnonce        {}\n\
                 valid until  epoch {}\ncheck        {verdict}\nNothing was signed.\n",
                op.nonce, op.valid_until,
            ))?;
        }
        if check.succeeds { Ok(()) } else { Err(self.refusal(op, check)) }
    }
}

/// Downgrades a failure to fetch details to a warning, because the operation has already succeeded.
pub(crate) fn after_success<T>(details: Result<T, Failure>) -> Option<T> {
    let warning = "Warning: the operation is done, but the node did not send the new state.";
    details.inspect_err(|_| output::note(warning)).ok()
}

/// Renders a report as text or JSON.
pub(crate) fn rendered(
    global: &Global,
    line: &str,
    record: &impl Serialize,
) -> Result<String, Failure> {
    if global.json {
        return json_text(record);
    }
    Ok(format!("{}\n", text::line(line.trim_end())))
}

/// Returns what [`output::print_json`] would print, for a tracker, which prints it as it closes.
pub(crate) fn json_text(record: &impl Serialize) -> Result<String, Failure> {
    Ok(text::json(&format!("{:#}\n", output::to_value(record)?)).into())
}

fn record<'a>(
    signed: &Signed,
    epoch: Option<u64>,
    outcome: Option<&'a str>,
    detail: Option<Detail>,
) -> Tagged<OperationJson<'a>> {
    let operation = signed.op.operation.name();
    let nonce = signed.op.nonce;
    let report = OperationJson { operation, id: signed.id(), nonce, epoch, outcome, detail };
    output::tagged("ganglion/operation/1", report)
}

#[derive(Serialize)]
struct OperationJson<'a> {
    operation: &'static str,
    id: String,
    nonce: u64,
    epoch: Option<u64>,
    outcome: Option<&'a str>,
    #[serde(flatten)]
    detail: Option<Detail>,
}

#[derive(Serialize)]
struct DryRunJson<'a> {
    operation: String,
    signer: String,
    coldkey: &'a str,
    nonce: u64,
    valid_until: u64,
    check: &'a OpCheck,
}

/// Shows what a wallet has to say on this command's terminal.
#[derive(Debug)]
pub(crate) struct Terminal {
    json: bool,
}

impl Terminal {
    pub(crate) fn of(global: &Global) -> Arc<dyn Console> {
        Arc::new(Self { json: global.json })
    }
}

impl Console for Terminal {
    fn note(&self, text: &str) {
        output::note(text);
    }

    fn report(&self, text: &str) -> Result<(), Failure> {
        output::print(text)
    }

    fn progress_line(&self) -> Box<dyn FnMut(&str)> {
        let mut line = ProgressLine::new();
        Box::new(move |text| line.show(text))
    }

    fn accepted(&self, signed: &Signed) {
        let id = signed.id();
        // Scripts wait for the second wording, so only a terminal gets the plain one.
        let sent = if std::io::stderr().is_terminal() {
            let name = signed.op.operation.name();
            format!("Sent the operation `{name}` as {id}; waiting for validators to record it")
        } else {
            format!("Accepted and gossiped as {id}; waiting for the cut of epoch {}", signed.since)
        };
        output::note(&format!("{sent}. It stays valid if you interrupt this command."));
    }

    fn outcome_unknown(&self, signed: &Signed) {
        if self.json {
            // Ignore a write error, because the command's failure also contains the id.
            let _ = output::print_json(&record(signed, None, Some("unknown"), None));
        }
    }
}
