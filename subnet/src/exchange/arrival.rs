//! Handles arriving items: checks them, cheapest check first, and routes them.

use ganglion_consensus::ledger::admissible;
use ganglion_types::{Body, Canonical as _, EpochBundle, Hotkey, Item, ItemId, Role, proto};

use super::intake;
use super::intake::Rejection;
use crate::effect::{Effect, Report, Verdict};
use crate::input::{Channel, GossipToken, Ticket};
use crate::participant::Participant;

/// A message for the next epoch, buffered until the current epoch is decided.
#[derive(Debug)]
pub(crate) struct EarlyMessage {
    from: Hotkey,
    token: GossipToken,
    channel: Channel,
    bytes: Vec<u8>,
}

/// Maximum number of buffered messages for the next epoch.
const EARLY_MESSAGES: usize = 1_024;
/// Maximum total size of the buffered messages for the next epoch.
const EARLY_BYTES: usize = 8 * 1024 * 1024;

impl Participant {
    pub(crate) fn on_gossip(
        &mut self,
        from: Hotkey,
        token: GossipToken,
        channel: Channel,
        bytes: Vec<u8>,
    ) {
        if channel == Channel::Agreement {
            self.on_agreement_gossip(from, token, bytes);
            return;
        }
        match self.receive_item(from, channel, &bytes) {
            Ok(id) => {
                self.differences.came_by_gossip(*id.as_bytes(), self.now.mono);
                self.send(Effect::Verdict(token, Verdict::Accept));
            }
            Err(Rejection::Early) if self.keep_early(from, token, channel, bytes) => {}
            Err(rejection) => self.send(Effect::Verdict(token, rejection.verdict())),
        }
    }

    /// Buffers a message for the next epoch and defers its verdict. Returns false if the buffer is
    /// full.
    pub(crate) fn keep_early(
        &mut self,
        from: Hotkey,
        token: GossipToken,
        channel: Channel,
        bytes: Vec<u8>,
    ) -> bool {
        let size = self.early_bytes.saturating_add(bytes.len());
        if self.early.len() >= EARLY_MESSAGES || size > EARLY_BYTES {
            return false;
        }
        self.early_bytes = size;
        self.early.push_back(EarlyMessage { from, token, channel, bytes });
        true
    }

    pub(crate) fn replay_early(&mut self) {
        self.early_bytes = 0;
        for message in std::mem::take(&mut self.early) {
            let EarlyMessage { from, token, channel, bytes } = message;
            self.on_gossip(from, token, channel, bytes);
        }
    }

    /// Runs the arrival checks on a gossiped item and, if they pass, processes it.
    fn receive_item(
        &mut self,
        from: Hotkey,
        channel: Channel,
        bytes: &[u8],
    ) -> Result<ItemId, Rejection> {
        let decoded = intake::decode(bytes, &self.subnet, channel);
        let kind = decoded.as_ref().ok().map(Item::kind);
        let result = decoded.and_then(|item| {
            let id = item.id();
            self.check_item(Some(from), item).map(|()| id)
        });
        self.report(Report::Item { kind, rejected: result.as_ref().err().copied() });
        result
    }

    pub(crate) fn check_item(&mut self, from: Option<Hotkey>, item: Item) -> Result<(), Rejection> {
        if !intake::is_defined(&item, &self.config.manifest) {
            return Err(Rejection::Malformed);
        }
        self.check_epoch(&item)?;
        self.check_signer(&item)?;
        self.check_capacity(&item)?;
        if let Some(peer) = from
            && !self.rates.take(peer, self.now.mono)
        {
            return Err(Rejection::PeerRate);
        }
        let anybodys = matches!(item.body(), Body::RegistryOp(_) | Body::Evidence(_));
        if anybodys {
            self.check_meaning(&item)?;
        }
        if !self.verify(&item) {
            return Err(Rejection::BadSignature);
        }
        if item.kind().is_cut_kind() && !anybodys {
            self.check_meaning(&item)?;
        }
        self.admit(item)
    }

    /// Decodes an item of a peer's response; `None` if it is malformed in this subnet.
    pub(crate) fn decode_item(&self, item: proto::Item) -> Option<Item> {
        let item = Item::from_proto(item).ok()?;
        intake::is_defined(&item, &self.config.manifest).then_some(item)
    }

    /// Decodes an epoch of a peer's response; `None` if it, or one of its items, is malformed.
    pub(crate) fn decode_epoch(&self, epoch: proto::EpochBundle) -> Option<EpochBundle> {
        self.defined_epoch(EpochBundle::from_proto(epoch).ok()?)
    }

    /// Returns `epoch` if the subnet's manifest allows all of its items.
    pub(crate) fn defined_epoch(&self, epoch: EpochBundle) -> Option<EpochBundle> {
        let manifest = &self.config.manifest;
        epoch.items.iter().all(|item| intake::is_defined(item, manifest)).then_some(epoch)
    }

    fn check_meaning(&mut self, item: &Item) -> Result<(), Rejection> {
        if let Body::Evidence(evidence) = item.body()
            && evidence.slashes()
            && !self.pool.may_cost(evidence, &self.state)
        {
            return Err(Rejection::Inadmissible);
        }
        admissible(&self.state, item).map_err(|_| Rejection::Inadmissible)
    }

    /// Verifies an item's signature and increments `signatures_checked`.
    pub(crate) fn verify(&mut self, item: &Item) -> bool {
        self.signatures_checked = self.signatures_checked.saturating_add(1);
        item.verify()
    }

    pub(crate) fn peer_rate(&mut self, peer: Hotkey) -> bool {
        self.rates.take(peer, self.now.mono)
    }

    pub(crate) fn count_signature(&mut self) {
        self.signatures_checked = self.signatures_checked.saturating_add(1);
    }

    fn check_epoch(&self, item: &Item) -> Result<(), Rejection> {
        let closing = self.closing();
        // The range of epochs whose cuts may include the item, judging by its own fields.
        let (first, last) = match item.body() {
            Body::RegistryOp(op) => (None, Some(op.valid_until)),
            Body::WeightReveal(reveal) => {
                // The admissibility check decides how late a reveal may be.
                (Some(reveal.epoch.next()), None)
            }
            Body::Evidence(evidence) => (Some(evidence.epoch()), None),
            body => (body.epoch(), body.epoch()),
        };
        if last.is_some_and(|last| last < closing) {
            return Err(Rejection::Stale);
        }
        match first {
            Some(first) if first == closing.next() => Err(Rejection::Early),
            // Not buffered: either this node is behind and will sync, or the sender invented the
            // epoch.
            Some(first) if first > closing => Err(Rejection::Future),
            _ => Ok(()),
        }
    }

    /// Checks that the signer may send this kind of item. Uses only cheap lookups.
    fn check_signer(&self, item: &Item) -> Result<(), Rejection> {
        let member =
            |hotkey: &Hotkey| self.state.uid_of(hotkey).and_then(|uid| self.state.participant(uid));
        let may = match item.body() {
            Body::Weights(body) => member(&body.signer).is_some_and(|member| member.permit),
            Body::WeightCommit(body) => member(&body.signer).is_some_and(|member| member.permit),
            Body::WeightReveal(body) => member(&body.signer).is_some(),
            Body::TaskBatch(body) => member(&body.signer).is_some_and(|member| member.permit),
            Body::TaskSeed(body) => member(&body.signer).is_some_and(|member| member.permit),
            Body::OutputCommit(body) => {
                member(&body.signer).is_some_and(|member| member.role == Role::Miner)
            }
            Body::OutputBatch(body) => {
                member(&body.signer).is_some_and(|member| member.role == Role::Miner)
            }
            Body::InclusionList(body) => self.committee.stake_of(&body.signer).is_some(),
            Body::RegistryOp(op) if op.operation.is_of_registry() => {
                self.committee.stake_of(&Hotkey::new(op.signer)).is_some()
            }
            Body::RegistryOp(op) if op.operation.is_of_hotkey() || op.operation.is_heartbeat() => {
                member(&Hotkey::new(op.signer)).is_some()
            }
            // Anyone may register or submit evidence. The admissibility check decides whether a
            // particular operation is allowed.
            Body::RegistryOp(_) | Body::Evidence(_) => true,
            Body::PeerRecord(_) | Body::Receipt(_) => false,
        };
        if may { Ok(()) } else { Err(Rejection::NotPermitted) }
    }

    fn check_capacity(&self, item: &Item) -> Result<(), Rejection> {
        if item.kind().is_cut_kind() {
            return self.pool.has_capacity(item);
        }
        let Some(signer) = Hotkey::from_slice(item.body().signer()) else {
            return Err(Rejection::Malformed);
        };
        self.round.has_capacity(item.kind(), signer, item.id())
    }

    /// Adds an authenticated item to the pool, or passes it to the task round.
    fn admit(&mut self, item: Item) -> Result<(), Rejection> {
        if item.kind().is_cut_kind() {
            self.free_capacity(&item);
            if self.pool.is_full(&item) {
                return Err(Rejection::Full);
            }
            self.fetch.found(&super::fetch::Want::Item(item.id()));
            self.note_contradiction(&item);
            self.pool.insert(item);
            self.pursue_agreement();
            return Ok(());
        }
        let id = item.id();
        let Some(signer) = Hotkey::from_slice(item.body().signer()) else {
            return Err(Rejection::Malformed);
        };
        self.check_round(item.body())?;
        self.round.note(signer, &item);
        match item.into_body() {
            Body::TaskBatch(batch) => {
                self.on_task_batch(id, &batch);
                self.note_author_tasks(id, &batch);
            }
            Body::TaskSeed(seed) => self.on_task_seed(&seed),
            Body::OutputCommit(commit) => {
                let deadline = self.window.saturating_add(self.schedule.commit_deadline);
                self.round.committed_by(&commit, self.now.mono, deadline);
            }
            Body::OutputBatch(batch) => self.on_output_batch(&batch),
            _ => {}
        }
        Ok(())
    }

    fn check_round(&self, body: &Body) -> Result<(), Rejection> {
        let (mechid, round) = match body {
            Body::TaskBatch(body) => (body.mechid, body.round),
            Body::OutputCommit(body) => (body.mechid, body.round),
            Body::OutputBatch(body) => (body.mechid, body.round),
            Body::TaskSeed(_) if !self.is_marking() => return Err(Rejection::Inadmissible),
            _ => return Ok(()),
        };
        let task_fits = match body {
            Body::TaskBatch(body) => {
                let most = usize::try_from(self.config.manifest.task.batch_size).unwrap_or(0);
                body.task == self.config.manifest.task.task_type && body.inputs.len() <= most
            }
            _ => true,
        };
        if mechid == 0 && round == crate::round::tasks::ROUND && task_fits {
            Ok(())
        } else {
            Err(Rejection::Inadmissible)
        }
    }

    /// Checks and gossips an operation that was submitted to this node, and reports the outcome.
    pub(crate) fn on_submit(&mut self, ticket: Ticket, bytes: &[u8]) {
        let result = intake::decode(bytes, &self.subnet, Channel::Ops)
            .map_err(|rejection| format!("the operation is {}", rejection.name()))
            .and_then(|item| {
                let id = item.id();
                match self.check_item(None, item.clone()) {
                    // A duplicate is a client's retry of a pending operation, so it counts as
                    // success.
                    Ok(()) | Err(Rejection::Duplicate) => Ok(id),
                    Err(rejection) => Err(match admissible(&self.state, &item) {
                        Err(reason) => reason.to_string(),
                        Ok(()) => format!("the operation is refused: {}", rejection.name()),
                    }),
                }
            });
        if result.is_ok() {
            self.send(Effect::Publish(Channel::Ops, bytes.to_vec()));
            self.said_something();
        }
        self.send(Effect::Submitted(ticket, result));
    }
}
