//! The steps shared by all operations: check, sign, submit, wait and report.
//!
//! ```text
//! draft ──/v1/ops/check──► would it succeed? ──no──► error with a hint (--force continues)
//!                            │ yes          └─ --dry-run: reported, and nothing is signed
//!                            ▼
//!          key unlocked ──► seal, sign ──/v1/ops──► wait for the cut ──► outcome, new figures
//! ```
//! Checking first avoids spending a nonce, or prompting for a password, on an operation that would fail.

use std::path::PathBuf;

use clap::Args;
use ganglion_types::ids::hex;
use ganglion_types::{
    Body, Canonical as _, Coldkey, Epoch, Hotkey, Item, Operation, RegistryOp, SubnetId,
};
use serde_json::{Map, Value, json};

use super::decision::{Decision, submit, wait};
use super::describe::sentence;
use super::hints::refusal;
use crate::api::Client;
use crate::api::types::{Account, Metagraph, MetagraphRow, OpCheck, Status, SubmitOp, SubmittedOp};
use crate::cli::common::api::{ApiArgs, with_hint};
use crate::cli::common::pace::Pace;
use crate::cli::exit::Failure;
use crate::cli::keys::{PasswordArgs, find};
use crate::cli::{Global, output};
use crate::diagnostics::Code;
use crate::keys::{KeyFile, KeyKind, KeyPair};

/// Epochs that an operation may wait: room for a few that are slow.
const VALID_EPOCHS: u64 = 16;

/// How an operation is sent.
#[derive(Debug, Args)]
pub(crate) struct SendArgs {
    #[command(flatten)]
    pub(crate) api: ApiArgs,
    /// Check the operation without signing it; show which rule fails, if any, and when it will pass
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Send the operation even if the check fails; this uses up its nonce
    #[arg(long, conflicts_with = "dry_run")]
    pub(crate) force: bool,
    /// Do not wait for the cut
    #[arg(long)]
    pub(crate) no_wait: bool,
    /// Nonce of the operation [default: the signer's next nonce]
    #[arg(long, value_name = "NUMBER")]
    nonce: Option<u64>,
    #[command(flatten)]
    pub(crate) password: PasswordArgs,
}

/// How an operation of a coldkey is sent.
#[derive(Debug, Args)]
pub(crate) struct ColdkeyArgs {
    /// Coldkey that signs: the name of a local key, or the path of its file
    #[arg(long, value_name = "NAME", default_value = "default")]
    pub(crate) coldkey: String,
    #[command(flatten)]
    pub(crate) send: SendArgs,
}

/// The key that signs, found but not unlocked.
pub(crate) struct Signer {
    kind: KeyKind,
    path: PathBuf,
    public: [u8; 32],
    nonce: u64,
    /// The coldkey whose account changes, SS58.
    pub(crate) coldkey: String,
}

impl Signer {
    /// SS58.
    pub(crate) fn address(&self) -> String {
        Hotkey::new(self.public).to_string()
    }
}

/// What is told at the end besides the outcome.
pub(crate) struct Ending {
    /// For people, a sentence or more.
    pub(crate) text: String,
    /// For scripts.
    pub(crate) json: Map<String, Value>,
}

/// Sends operations by one node.
pub(crate) struct Sender<'a> {
    global: &'a Global,
    args: &'a SendArgs,
    pub(crate) client: Client,
    pub(crate) status: Status,
    pub(crate) subnet: SubnetId,
}

impl<'a> Sender<'a> {
    pub(crate) fn new(global: &'a Global, args: &'a SendArgs) -> Result<Self, Failure> {
        let client = args.api.client(global)?;
        let status: Status = client.get("/v1/status")?;
        let subnet = SubnetId::from_hex(&status.subnet).ok_or_else(|| {
            Failure::environment(Code::NODE_ANSWER, "the node sent an invalid subnet id")
        })?;
        Ok(Self { global, args, client, status, subnet })
    }

    pub(crate) const fn pace(&self) -> Pace {
        Pace::of(&self.status)
    }

    /// A coldkey of this machine with its account.
    pub(crate) fn coldkey(&self, name: &str) -> Result<Signer, Failure> {
        let (path, public) = find(self.global, KeyKind::Coldkey, name)?;
        let coldkey = Coldkey::new(public).to_string();
        let account = self.client.get::<Account>(&format!("/v1/accounts/{coldkey}"));
        let account = account.map_err(|error| {
            with_hint(
                error,
                404,
                "Name another key with --coldkey; `ganglion keys list` shows them.",
            )
        })?;
        let nonce = self.args.nonce.or(account.next_nonce).ok_or_else(|| {
            Failure::check(
                Code::NONCES_TAKEN,
                "the account has reached its limit of pending operations",
            )
        })?;
        Ok(Signer { kind: KeyKind::Coldkey, path, public, nonce, coldkey })
    }

    /// A hotkey of this machine with its uid.
    pub(crate) fn hotkey(&self, name: &str) -> Result<(Signer, MetagraphRow), Failure> {
        let (path, public) = find(self.global, KeyKind::Hotkey, name)?;
        let hotkey = Hotkey::new(public).to_string();
        let graph: Metagraph = self.client.get("/v1/metagraph")?;
        let row = graph.rows.into_iter().find(|row| row.hotkey == hotkey).ok_or_else(|| {
            Failure::check(Code::RULE_NOT_REGISTERED, format!("{hotkey} is not registered"))
        })?;
        let (nonce, coldkey) = (row.nonce, row.coldkey.clone());
        Ok((Signer { kind: KeyKind::Hotkey, path, public, nonce, coldkey }, row))
    }

    /// Sends an operation that is whole as it is.
    pub(crate) fn send(
        &self,
        signer: &Signer,
        operation: Operation,
        ending: impl FnOnce(&Self) -> Result<Ending, Failure>,
    ) -> Result<(), Failure> {
        self.send_sealed(signer, operation, |_, operation| Ok(operation), ending)
    }

    /// Sends an operation. `seal` puts in what takes a secret, once all else is found good; it is
    /// given the unlocked signer.
    pub(crate) fn send_sealed(
        &self,
        signer: &Signer,
        draft: Operation,
        seal: impl FnOnce(&KeyPair, Operation) -> Result<Operation, Failure>,
        ending: impl FnOnce(&Self) -> Result<Ending, Failure>,
    ) -> Result<(), Failure> {
        let mut op = RegistryOp {
            signer: signer.public,
            nonce: self.args.nonce.unwrap_or(signer.nonce),
            valid_until: Epoch::new(self.status.closing.saturating_add(VALID_EPOCHS)),
            operation: draft,
        };
        let check = check(&self.client, self.subnet, &op)?;
        if self.args.dry_run {
            return self.show(&op, signer, &check);
        }
        self.require(&check)?;
        let pair = KeyFile::load(&signer.path, signer.kind, &self.args.password.source())?;
        op.operation = seal(&pair, op.operation)?;
        let (told, name, last) =
            (sentence(&op.operation), op.operation.name(), op.valid_until.get());
        let item = Item::sign(self.subnet, Body::RegistryOp(op), pair.signing_key());
        let submitted = submit(&self.client, &item)?;
        if self.args.no_wait {
            return self.handed_in(name, &submitted);
        }
        let decision = wait(&self.client, &submitted, last)?;
        self.report(&told, name, &submitted, &decision, ending)
    }

    /// Nothing that would surely fail is sent unasked. One that waits for another may be meant to.
    fn require(&self, check: &OpCheck) -> Result<(), Failure> {
        if check.succeeds {
            return Ok(());
        }
        if check.rule.as_deref() == Some("gap") {
            output::note(&format!("Note: {}", check.message.as_deref().unwrap_or_default()));
            return Ok(());
        }
        let failure = refusal(check, self.pace());
        if self.args.force {
            output::note(failure.render().trim_end());
            output::note("Sending anyway because of --force.");
            return Ok(());
        }
        Err(failure)
    }

    fn handed_in(&self, name: &str, submitted: &SubmittedOp) -> Result<(), Failure> {
        if self.global.json {
            return output::print_json(&record(name, submitted, None, None, Map::new()));
        }
        output::print(&format!("{}\n", submitted.id))
    }

    fn report(
        &self,
        told: &str,
        name: &str,
        submitted: &SubmittedOp,
        decision: &Decision,
        ending: impl FnOnce(&Self) -> Result<Ending, Failure>,
    ) -> Result<(), Failure> {
        let done = decision.require_done();
        if let Err(failure) = done {
            if self.global.json {
                let Decision { epoch, outcome } = decision;
                let record = record(name, submitted, Some(*epoch), Some(outcome), Map::new());
                output::print_json(&record)?;
            }
            return Err(failure);
        }
        let ending = ending(self)?;
        if self.global.json {
            let Decision { epoch, outcome } = decision;
            let record = record(name, submitted, Some(*epoch), Some(outcome), ending.json);
            return output::print_json(&record);
        }
        output::print(&format!("{told}: done in epoch {}. {}\n", decision.epoch, ending.text))
    }

    fn show(&self, op: &RegistryOp, signer: &Signer, check: &OpCheck) -> Result<(), Failure> {
        let (told, address) = (sentence(&op.operation), signer.address());
        if self.global.json {
            output::print_json(&json!({
                "schema": "ganglion/dry-run/1",
                "operation": told,
                "signer": address,
                "coldkey": signer.coldkey,
                "nonce": op.nonce,
                "valid_until": op.valid_until.get(),
                "check": check,
            }))?;
        } else {
            let verdict = match check.succeeds {
                true => format!("it would succeed in epoch {}", check.epoch),
                false => "it would fail".into(),
            };
            output::print(&format!(
                "would sign   {told}\nas           {address}\nnonce        {}\n\
                 valid until  epoch {}\ncheck        {verdict}\nNothing was signed.\n",
                op.nonce, op.valid_until,
            ))?;
        }
        if check.succeeds { Ok(()) } else { Err(refusal(check, self.pace())) }
    }
}

/// Asks what would become of an operation, without any signature.
pub(crate) fn check(
    client: &Client,
    subnet: SubnetId,
    op: &RegistryOp,
) -> Result<OpCheck, Failure> {
    let item = Item::unsigned(subnet, Body::RegistryOp(op.clone()));
    Ok(client.post("/v1/ops/check", &SubmitOp { item: hex(&item.to_bytes()) }, None)?)
}

fn record(
    name: &str,
    submitted: &SubmittedOp,
    epoch: Option<u64>,
    outcome: Option<&str>,
    more: Map<String, Value>,
) -> Value {
    let mut record = Map::new();
    record.insert("schema".into(), "ganglion/operation/1".into());
    record.insert("operation".into(), name.into());
    record.insert("id".into(), submitted.id.clone().into());
    record.insert("epoch".into(), epoch.into());
    record.insert("outcome".into(), outcome.into());
    record.extend(more);
    record.into()
}
