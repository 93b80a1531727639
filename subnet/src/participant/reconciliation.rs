//! Handles the messages of a reconciliation, whose objects take the same path as gossip.

use ganglion_types::{AgreementMessage, Canonical as _, Hotkey, Item, limits, proto};

use super::Participant;
use crate::close::{encoded_digest, kind_of};
use crate::context::Comparison;
use crate::effect::{Effect, Report};
use crate::exchange::arrival::decode_item;
use crate::exchange::intake::{self, Rejection};
use crate::exchange::objects::{Id, LocalObjects, ObjectBatch, is_kept_when_lean};
use crate::exchange::reconciliation::without_round;
use crate::input::Channel;

/// Whether received data was requested. New objects that arrive unrequested are gossiped onwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Delivery {
    Unrequested,
    Requested,
}

impl Participant {
    pub(super) fn on_differences_request(
        &mut self,
        from: Hotkey,
        request: &proto::DifferencesRequest,
        lean_miner: Option<Hotkey>,
    ) -> proto::response::Response {
        let (own, _) = self.ctx.head();
        let same = request.mine.as_ref().is_some_and(|mine| mine.epoch == own.get());
        if let Some(mine) = &request.mine {
            self.on_status(from, mine);
        }

        let mut sections = if same {
            self.reconciliation.differing_sections(
                &LocalObjects::new(&self.pool, &self.round, &self.close).kept_by(lean_miner),
                request,
            )
        } else {
            Vec::new()
        };
        // Peers would otherwise keep offering the answers that a late carrier drops.
        if self.ctx.is_late_carrier() {
            without_round(&mut sections);
        }

        let status = Some(self.status());
        proto::response::Response::Differences(proto::Differences { status, sections })
    }

    pub(super) fn on_reconciliation_request(
        &mut self,
        from: Hotkey,
        request: proto::TradeRequest,
    ) -> proto::response::Response {
        let mut batch = ObjectBatch::default();
        if request.epoch == self.ctx.closing().get() {
            batch = self.reconciliation.serve(
                &self.ctx,
                &LocalObjects::new(&self.pool, &self.round, &self.close),
                from,
                &request.wanted,
            );
            self.receive_objects(from, request.items, request.messages, Delivery::Unrequested);
        }
        let status = Some(self.status());
        let ObjectBatch { items, messages, .. } = batch;
        proto::response::Response::Trade(proto::Trade { status, items, messages })
    }

    pub(super) fn on_differences(
        &mut self,
        from: Hotkey,
        asked: Comparison,
        answer: proto::Differences,
    ) {
        let Some(status) = &answer.status else { return };
        self.on_status(from, status);
        self.reconciliation.reconcile(
            &mut self.ctx,
            &LocalObjects::new(&self.pool, &self.round, &self.close),
            from,
            asked,
            status.epoch,
            answer.sections,
        );
    }

    pub(super) fn on_reconciliation(&mut self, from: Hotkey, trade: proto::Trade) {
        if let Some(status) = &trade.status {
            self.on_status(from, status);
        }
        self.receive_objects(from, trade.items, trade.messages, Delivery::Requested);
    }

    /// Runs the arrival checks on all received items and messages, as if they had come by gossip.
    fn receive_objects(
        &mut self,
        from: Hotkey,
        items: Vec<proto::Item>,
        messages: Vec<proto::AgreementMessage>,
        delivery: Delivery,
    ) {
        for item in items.into_iter().take(limits::REQUEST_IDS) {
            let Some(item) = decode_item(&self.ctx, item) else {
                return self.ctx.send(Effect::Penalize(from, Rejection::Malformed));
            };
            let id = *item.id().as_bytes();
            let kind = item.kind();
            // An author that offers its own item may have no other way to the committee.
            let is_from_author = item.body().signer() == from.as_bytes();
            let is_skipped =
                self.ctx.is_lean() || (!kind.is_cut_kind() && self.ctx.skips_answers());
            if is_skipped && !is_kept_when_lean(kind) && !is_from_author {
                continue;
            }

            let result = self.take_reconciled_item(from, item, delivery);
            self.ctx.report(Report::Item { kind: Some(kind), rejected: result.err() });
            if !self.reconciliation.record_reconciled(&mut self.ctx, from, id, result) {
                return;
            }
        }

        for message in messages.into_iter().take(limits::PUSH_MESSAGES) {
            let Ok(message) = AgreementMessage::from_proto(message) else {
                return self.ctx.send(Effect::Penalize(from, Rejection::Malformed));
            };
            if self.skips(&message) {
                continue;
            }
            let (id, result) = self.take_reconciled_message(from, message, delivery);
            if !self.reconciliation.record_reconciled(&mut self.ctx, from, id, result) {
                return;
            }
        }
    }

    fn take_reconciled_item(
        &mut self,
        from: Hotkey,
        item: Item,
        delivery: Delivery,
    ) -> Result<(), Rejection> {
        let bytes = item.to_bytes();
        let channel = intake::channel_of(item.kind()).ok_or(Rejection::WrongKind)?;
        intake::check_form(&item, bytes.len(), &self.ctx.subnet(), channel)?;

        // Round items are large, and gossiping one sends it to every peer. Unless it comes from its
        // author, gossip has most likely carried it to them already.
        let should_forward = item.kind().is_cut_kind() || item.body().signer() == from.as_bytes();
        self.check_item(Some(from), item)?;
        if delivery == Delivery::Unrequested && should_forward {
            self.ctx.send(Effect::Forward(channel, bytes));
        }
        Ok(())
    }

    fn take_reconciled_message(
        &mut self,
        from: Hotkey,
        message: AgreementMessage,
        delivery: Delivery,
    ) -> (Id, Result<(), Rejection>) {
        let bytes = message.to_bytes();
        let digest = encoded_digest(&bytes);
        let kind = Some(kind_of(&message));
        let result = self.on_agreement_message(from, message, |_| digest).map(drop);
        self.ctx.report(Report::Item { kind, rejected: result.err() });
        if result.is_ok() && delivery == Delivery::Unrequested {
            self.ctx.send(Effect::Forward(Channel::Agreement, bytes));
        }
        (*digest.as_bytes(), result)
    }
}
