//! Checks, signs and sends operations through one node.

use std::path::PathBuf;
use std::sync::Arc;

use ganglion_api::Client;
use ganglion_api::types::{Account, MetagraphRow, OpCheck, Status, SubmitOp};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::home::Home;
use ganglion_config::keys::{KeyKind, KeyPair};
use ganglion_types::ids::hex;
use ganglion_types::{Body, Canonical as _, Hotkey, Item, Operation, RegistryOp, SubnetId};

use crate::Console;
use crate::journal::{Entry, Journal};
use crate::nonces::{Nonces, valid_until};
use crate::signed::Signed;
use crate::tracker::{Resolution, Tracker};

/// Maximum times to sign an operation while other operations keep taking its nonce.
const SIGNINGS_MAX: u32 = 32;

/// The key that signs, found but not unlocked.
#[derive(Debug)]
pub struct Signer {
    /// Whether it is a hotkey or a coldkey.
    pub kind: KeyKind,
    /// Its key file.
    pub path: PathBuf,
    /// Its public key.
    pub public: [u8; 32],
    /// The key's nonces when the command began.
    pub nonces: Nonces,
    /// SS58 address of the coldkey whose account is affected.
    pub coldkey: String,
}

impl Signer {
    /// Returns the signer's SS58 address.
    pub fn address(&self) -> String {
        Hotkey::new(self.public).to_string()
    }
}

/// Sends operations through one node.
#[derive(Debug)]
pub struct Wallet<'a> {
    /// The node.
    pub client: &'a Client,
    /// Its status when the command began.
    pub status: &'a Status,
    /// Its subnet.
    pub subnet: SubnetId,
    /// Where the journals are kept.
    pub home: Home,
    /// The nonce that the user chose, if any.
    pub nonce: Option<u64>,
    /// Whether to wait for an operation's outcome, or only until the node has accepted it.
    pub waits: bool,
    /// The flags that select the node in a suggested command.
    pub flags: String,
    /// Where to tell the user.
    pub console: Arc<dyn Console>,
}

impl<'a> Wallet<'a> {
    /// Fetches a coldkey's account.
    pub fn account(&self, coldkey: &str) -> Result<Account, Failure> {
        self.client.account(coldkey, None).map_err(|error| match error.status() {
            Some(404) => Failure::from(error)
                .with_hint("Name another key with --coldkey; `ganglion keys list` shows them."),
            _ => error.into(),
        })
    }

    /// Fetches a hotkey's row of the metagraph.
    pub fn member(&self, hotkey: &Hotkey) -> Result<MetagraphRow, Failure> {
        let hotkey = hotkey.to_string();
        let graph = self.client.metagraph()?;
        graph.rows.into_iter().find(|row| row.hotkey == hotkey).ok_or_else(|| {
            let message = format!("{hotkey} is not registered as of epoch {}", graph.epoch);
            Failure::check(Code::RULE_NOT_REGISTERED, message)
        })
    }

    /// Returns a signer's journal.
    pub fn journal(&self, signer: &[u8; 32]) -> Journal {
        Journal::new(&self.home, self.subnet, signer, Arc::clone(&self.console))
    }

    /// Returns a tracker for an operation, which has this `entry` in the journal.
    pub fn tracker(
        &self,
        journal: &'a Journal,
        signed: Signed,
        entry: Option<Entry>,
    ) -> Tracker<'a> {
        let flags = self.flags.clone();
        Tracker { client: self.client, journal, signed, entry, flags, accepted: false }
    }

    /// Follows an operation for as long as the user wants to wait.
    pub fn follow(&self, tracker: &mut Tracker<'_>) -> Result<Resolution, Failure> {
        let followed = tracker.follow(self.waits, self.nonce.is_some());
        followed.inspect_err(|_| self.console.outcome_unknown(&tracker.signed))
    }

    /// Completes a draft with a nonce, and asks the node whether it would succeed.
    pub fn check_draft(
        &self,
        signer: &Signer,
        draft: Operation,
    ) -> Result<(RegistryOp, OpCheck), Failure> {
        let mut op = RegistryOp {
            signer: signer.public,
            nonce: self.nonce.unwrap_or_else(|| signer.nonces.likely()),
            valid_until: valid_until(self.status, self.nonce.is_some()),
            operation: draft,
        };
        let mut checked = check(self.client, self.subnet, &op)?;
        for _ in 0..SIGNINGS_MAX {
            if self.nonce.is_some()
                || checked.rule.as_deref().map(Code::of_rule) != Some(Code::RULE_NONCE)
            {
                break;
            }
            // A cut has used the nonce since it was read.
            op.nonce = self.nonces(signer)?.likely();
            checked = check(self.client, self.subnet, &op)?;
        }
        Ok((op, checked))
    }

    /// Signs, submits and follows an operation, and signs it again while others take its nonce.
    pub fn send(
        &self,
        journal: &'a Journal,
        key: (&Signer, &KeyPair),
        operation: &Operation,
    ) -> Result<(Tracker<'a>, Resolution), Failure> {
        let mut signings = 0;
        loop {
            let (mut tracker, refused) = self.sign_and_submit(journal, key, operation)?;
            let resolution = refused.map_or_else(|| self.follow(&mut tracker), Ok)?;
            signings += 1;
            if !matches!(resolution, Resolution::NonceTaken)
                || self.nonce.is_some()
                || signings == SIGNINGS_MAX
            {
                return Ok((tracker, resolution));
            }
            self.console
                .note("Another operation used that nonce; signing again with the next one.");
            tracker.discard();
        }
    }
}

/// Asks the node to dry-run an unsigned operation.
pub fn check(client: &Client, subnet: SubnetId, op: &RegistryOp) -> Result<OpCheck, Failure> {
    let item = Item::unsigned(subnet, Body::RegistryOp(op.clone()));
    let request = SubmitOp { item: hex(&item.to_bytes()) };
    Ok(client.check_operation(&request)?)
}
