//! The subnet's state at one block, as presented to clients.

use std::sync::Arc;

use crate::endpoint::Endpoint;
use crate::error::Result;
use crate::state::{Account, Neuron, State};
use crate::wire::calls::CommitmentInfo;
use crate::wire::events::{EventRecord, PaymentEvent, Phase, RuntimeEvent};
use crate::wire::primitives::{AccountId32, BoundedVec, H256, Registration};
use crate::{lock, records};

/// The TAO and alpha reserves of the placeholder liquidity pool. They are equal, so alpha costs 1
/// TAO.
pub(super) const POOL_RAO: u64 = 1_000_000 * PRICE_RAO;
pub(super) const PRICE_RAO: u64 = 1_000_000_000;
pub(super) const SYMBOL: &str = "α";

pub(crate) struct View<'a> {
    pub(super) endpoint: &'a Endpoint,
    pub(super) block: u32,
    pub(super) state: Arc<State>,
}

impl<'a> View<'a> {
    pub(super) fn at(endpoint: &'a Endpoint, block: u32) -> Result<Self> {
        Ok(Self { endpoint, block, state: endpoint.chain.state(block)? })
    }

    pub(super) fn netuid(&self) -> u16 {
        self.endpoint.netuid()
    }

    pub(super) const fn is_strict(&self) -> bool {
        self.endpoint.chain.options.strict
    }

    pub(super) fn blocks(&self, epochs: u64) -> u64 {
        self.endpoint.chain.options.blocks(epochs)
    }

    /// Records that a client has read this epoch's uid assignments, to which its next weights
    /// refer.
    pub(super) fn record_read(&self) {
        let read = &mut lock(&self.endpoint.activity).read;
        let (epoch, count) = read.unwrap_or_default();
        *read = Some((epoch.max(self.state.epoch), count.max(self.state.neurons.len())));
    }

    /// Records that a client has read this epoch's assignment of one uid.
    pub(super) fn looked_up<'n>(&self, neuron: &'n Neuron) -> &'n Neuron {
        let mut activity = lock(&self.endpoint.activity);
        let epoch = activity.looked_up.entry(neuron.uid).or_default();
        *epoch = self.state.epoch.max(*epoch);
        neuron
    }

    fn is_own(&self, neuron: &Neuron) -> bool {
        neuron.key == Some(AccountId32(self.endpoint.chain.options.key))
    }

    pub(super) fn owner(&self, address: fn(&Neuron) -> AccountId32) -> AccountId32 {
        self.state.owner().map_or_default(address)
    }

    /// Returns the block of a neuron's last weight update.
    ///
    /// For the endpoint's own neuron, only clients' updates count. The node resends its vector
    /// every epoch, so a validator that waits longer than an epoch between updates would otherwise
    /// never set weights again. The result is also below the current block, or the SDK would refuse
    /// to set weights.
    pub(super) fn last_update(&self, neuron: &Neuron) -> u64 {
        let in_ledger = self.blocks(neuron.updated_epoch);
        let block = u64::from(self.block);
        if !self.is_own(neuron) {
            return in_ledger.min(block);
        }
        let own = lock(&self.endpoint.activity).updates.range(..=block).next_back().copied();
        own.unwrap_or(in_ledger).min(block.saturating_sub(1))
    }

    /// Returns a validator's weights. The endpoint's own latest vector appears immediately, because
    /// clients read it back before the ledger applies it.
    pub(super) fn weights(&self, uid: u16) -> Result<Option<Vec<(u16, u16)>>> {
        if self.state.by_uid(uid).is_some_and(|neuron| self.is_own(neuron))
            && let Some((since, mut vector)) = lock(&self.endpoint.activity).vector.clone()
            && since <= self.block
        {
            let was_registered =
                |neuron: &Neuron| self.blocks(neuron.registered_epoch) <= since.into();
            vector.retain(|(uid, _)| self.state.by_uid(*uid).is_some_and(was_registered));
            return Ok(Some(vector));
        }
        Ok(self.state.weights(&*self.endpoint.chain.node)?.get(&uid).cloned())
    }

    pub(super) fn account(&self, coldkey: AccountId32) -> Result<Account> {
        let chain = &self.endpoint.chain;
        Ok(self.state.account(&*chain.node, chain.options.in_ledger(coldkey))?)
    }

    /// Returns a coldkey's stake per neuron, both its own and delegated.
    pub(super) fn stakes(&self, coldkey: AccountId32) -> Result<Vec<(&Neuron, u64)>> {
        let own =
            self.state.members().filter(|neuron| neuron.coldkey == coldkey && neuron.own_stake > 0);
        let delegated = self.account(coldkey)?.delegations.into_iter().filter_map(|entry| {
            Some((self.state.by_key(AccountId32::parse(&entry.hotkey)?.0)?, entry.amount_rao.0))
        });
        Ok(own.map(|neuron| (neuron, neuron.own_stake)).chain(delegated).collect())
    }

    pub(super) fn stake(&self, neuron: &Neuron, coldkey: AccountId32) -> Result<u64> {
        if neuron.coldkey == coldkey {
            return Ok(neuron.own_stake);
        }
        Ok(self
            .stakes(coldkey)?
            .iter()
            .find(|(staked, _)| staked.uid == neuron.uid)
            .map_or(0, |stake| stake.1))
    }

    pub(super) fn commitment(&self, neuron: &Neuron) -> Option<Registration> {
        let (record, epoch) = neuron.records.get(records::COMMITMENT)?;
        let info = CommitmentInfo { fields: BoundedVec(records::decode_commitment(record)) };
        Some(Registration { deposit: 0, block: self.blocks(*epoch) as u32, info })
    }

    /// Returns the block's events: those of the timestamp inherent and of this endpoint's
    /// extrinsics.
    pub(super) fn events(&self) -> Vec<EventRecord<RuntimeEvent, H256>> {
        let mut events = vec![(0, RuntimeEvent::outcome(None))];
        let included = self.endpoint.chain.transactions(|tx| tx.block == Some(self.block));
        for (index, tx) in (1..).zip(included) {
            let fee = PaymentEvent::TransactionFeePaid { who: tx.signer, actual_fee: 0, tip: 0 };
            events.extend(tx.outcome.clone().ok().map(|event| (index, event)));
            events.push((index, RuntimeEvent::TransactionPayment(fee)));
            events.push((index, RuntimeEvent::outcome(tx.outcome.err())));
        }
        let record = |(index, event)| EventRecord {
            phase: Phase::ApplyExtrinsic(index),
            event,
            topics: Vec::new(),
        };
        events.into_iter().map(record).collect()
    }
}
