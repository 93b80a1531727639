//! Sends the two operations of `ganglion link`.

use std::path::PathBuf;

use ganglion_api::states::OpState;
use ganglion_api::types::OpCheck;
use ganglion_base::exit::Failure;
use ganglion_config::keys::{KeyFile, KeyKind, KeyPair};
use ganglion_config::wallet::Sr25519Key;
use ganglion_types::link::{LINK_EPOCHS, LinkOp};
use ganglion_types::{Epoch, Hotkey, Operation, RegistryOp, Role, Signature};
use ganglion_wallet::journal::Journal;
use ganglion_wallet::signed::Signed;
use ganglion_wallet::tracker::{Resolution, Tracker};

use crate::cli::output;
use crate::cli::steps::signing::hints::refusal;
use crate::cli::steps::signing::role::{SeedArgs, draft_tail};
use crate::cli::steps::signing::sending::Sender;

/// An operation that a node has accepted.
#[derive(serde::Serialize)]
pub(super) struct Sent {
    pub(super) id: String,
    /// The epoch in which it took effect; `None` with `--no-wait`.
    pub(super) epoch: Option<u64>,
}

/// Signs and sends link operations with the wallet's key and the node's key.
pub(super) struct Linker<'a> {
    sender: &'a Sender<'a>,
    journal: Journal,
    wallet: Sr25519Key,
    path: PathBuf,
    key: Hotkey,
    /// The node's key, decrypted on first use.
    pair: Option<KeyPair>,
    revoke: bool,
}

impl<'a> Linker<'a> {
    pub(super) fn new(
        sender: &'a Sender<'a>,
        wallet: Sr25519Key,
        (path, key): (PathBuf, Hotkey),
        revoke: bool,
    ) -> Self {
        let journal = sender.wallet().journal(key.as_bytes());
        Self { sender, journal, wallet, path, key, pair: None, revoke }
    }

    /// Asks the node whether the link would succeed, without signing anything.
    pub(super) fn check(&self) -> Result<OpCheck, Failure> {
        let draft = LinkOp::new(self.wallet.hotkey(), self.revoke, Signature::new([0; 64]));
        let op = self.operation(draft, valid_until(self.closing()?));
        ganglion_wallet::check(&self.sender.client, self.sender.subnet, &op)
    }

    /// Returns whether the node's key is known to have a uid with this role.
    pub(super) fn has_role(&self, role: Role) -> bool {
        self.sender.wallet().member(&self.key).is_ok_and(|row| row.role == role.into())
    }

    /// Makes or revokes the link.
    pub(super) fn link(&mut self) -> Result<Sent, Failure> {
        if let Some(sent) = self.resume()? {
            return Ok(sent);
        }
        let check = self.check()?;
        if !check.succeeds {
            return Err(refusal(&check, self.sender.clock()));
        }
        let pair = self.unlock()?;
        // Read the epoch after the password prompt, because a link is valid for only a few epochs.
        let closing = self.closing()?;
        let subnet = self.sender.subnet;
        let until = valid_until(closing);
        let link = self.wallet.sign_link(&subnet, &self.key, self.revoke, until);
        let signed = Signed::new(subnet, self.operation(link, until), &pair, closing)?;
        let lock = self.journal.lock()?;
        let entry = self.journal.record(&signed);
        let mut tracker = self.sender.wallet().tracker(&self.journal, signed, entry);
        let refused = tracker.submit(true);
        drop(lock);
        self.finish(tracker, refused.map(Resolution::Refused))
    }

    /// Warns if the role would end a lead. The link itself never does, because it keeps the uid.
    pub(super) fn warn_of_role(&self, role: Role) -> Result<(), Failure> {
        let draft = Operation::Serve { role, seed_tail: draft_tail(role) };
        self.sender.warn_of(*self.key.as_bytes(), draft)
    }

    /// Changes the role of the uid that the node's key holds.
    pub(super) fn serve(&mut self, role: Role, seed: SeedArgs) -> Result<Sent, Failure> {
        self.warn_of_role(role)?;
        let pair = self.unlock()?;
        let (signer, _) = self.sender.hotkey_at(self.path.clone(), *self.key.as_bytes())?;
        let serve = Operation::Serve { role, seed_tail: seed.tail(role, &pair) };
        let (tracker, refused) =
            self.sender.wallet().sign_and_submit(&self.journal, (&signer, &pair), &serve)?;
        self.finish(tracker, refused)
    }

    /// Removes the records of interrupted runs, now that the ledger shows their result.
    pub(super) fn forget_earlier_runs(&self) -> Result<(), Failure> {
        if let Some((_, entry)) = self.journal.adopt(|earlier| self.is_same(earlier))? {
            entry.remove();
        }
        Ok(())
    }

    /// Follows the operation of an earlier run if it can still take effect. The node would refuse a
    /// second one while that is pending.
    fn resume(&self) -> Result<Option<Sent>, Failure> {
        let closing = self.closing()?;
        let is_pending = |signed: &Signed| {
            let is_open = |state: &OpState| matches!(state, OpState::Pending | OpState::Absent);
            signed.op.valid_until.get() >= closing
                && signed.status(&self.sender.client).is_ok_and(|op| is_open(&op.state))
        };
        let earlier = match self.journal.adopt(|earlier| self.is_same(earlier))? {
            Some((signed, entry)) if is_pending(&signed) => Some((signed, Some(entry))),
            ended => {
                ended.into_iter().for_each(|(_, entry)| entry.remove());
                let mut sent = self.journal.links_in_flight().into_iter();
                sent.find(|signed| self.is_same(signed) && is_pending(signed))
                    .map(|signed| (signed, None))
            }
        };
        let Some((signed, entry)) = earlier else { return Ok(None) };
        output::note(&format!("An earlier run sent operation {}; following it.", signed.id()));
        self.finish(self.sender.wallet().tracker(&self.journal, signed, entry), None).map(Some)
    }

    fn is_same(&self, earlier: &Signed) -> bool {
        let same =
            |link: &LinkOp| link.hotkey == self.wallet.hotkey() && link.revoke == self.revoke;
        earlier.op.operation.as_link().is_some_and(same)
    }

    fn finish(
        &self,
        mut tracker: Tracker<'_>,
        refused: Option<Resolution>,
    ) -> Result<Sent, Failure> {
        let resolution = refused.map_or_else(|| self.sender.wallet().follow(&mut tracker), Ok)?;
        let id = tracker.signed.id();
        tracker.close(&resolution, "")?;
        let epoch = match resolution {
            Resolution::Decided(decision) => Some(decision.epoch),
            _ => None,
        };
        Ok(Sent { id, epoch })
    }

    fn unlock(&mut self) -> Result<KeyPair, Failure> {
        let pair = match self.pair.take() {
            Some(pair) => pair,
            None => {
                KeyFile::load(&self.path, KeyKind::Hotkey, &self.sender.args.password.source())?
            }
        };
        Ok(self.pair.insert(pair).clone())
    }

    fn closing(&self) -> Result<u64, Failure> {
        Ok(self.sender.client.status()?.closing)
    }

    fn operation(&self, link: LinkOp, valid_until: Epoch) -> RegistryOp {
        let operation = Operation::Link(link);
        RegistryOp { signer: *self.key.as_bytes(), nonce: 0, valid_until, operation }
    }
}

/// Returns a link's expiry: one epoch below the limit, so that peers that are one cut behind also
/// accept it.
const fn valid_until(closing: u64) -> Epoch {
    Epoch::new(closing.saturating_add(LINK_EPOCHS - 1))
}
