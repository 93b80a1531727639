//! Signs the miners' commits and answers. They run no nodes, which keeps long runs fast.

use std::collections::BTreeMap;

use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::State;
use ganglion_types::{
    BatchOutputs, Body, Hotkey, Item, ItemId, OutputBatch, OutputCommit, Payload, SubnetId,
    TaskBatch, sign, task,
};

use super::host::task_input;
use super::plan::Plan;
use super::strategy::{Miner, Question};
use crate::harness;

/// What one miner sends to one validator in a round.
#[derive(Debug)]
pub(super) struct Reply {
    pub(super) miner: usize,
    pub(super) commit: Item,
    pub(super) answers: Item,
}

#[derive(Debug)]
pub(super) struct Miners<'a> {
    all: &'a [Miner],
    subnet: SubnetId,
    keys: Vec<SigningKey>,
    /// The newest epoch's tasks, each with its author.
    batches: BTreeMap<ItemId, (usize, TaskBatch)>,
}

impl<'a> Miners<'a> {
    pub(super) fn new(plan: &'a Plan) -> Self {
        let keys = (0..plan.miners.len()).map(|at| harness::key("hotkey", plan.stakes.len() + at));
        let subnet = plan.manifest.subnet_id();
        Self { all: &plan.miners, subnet, keys: keys.collect(), batches: BTreeMap::new() }
    }

    pub(super) fn hotkeys(&self) -> Vec<Hotkey> {
        self.keys.iter().map(sign::hotkey_of).collect()
    }

    pub(super) fn receive(&mut self, author: usize, item: &Item) {
        if let Body::TaskBatch(batch) = item.body() {
            self.batches.retain(|_, (_, older)| older.epoch >= batch.epoch);
            self.batches.insert(item.id(), (author, batch.clone()));
        }
    }

    /// The replies that the validator `reader` gets in the epoch after `state`.
    pub(super) fn replies(&self, state: &State, reader: usize) -> Vec<Reply> {
        let epoch = state.next_epoch();
        let reply = |(miner, key): (usize, &SigningKey)| {
            let signer = sign::hotkey_of(key);
            let batches = self.outputs(&self.all[miner], epoch.get(), reader);
            if batches.is_empty() || state.uid_of(&signer).is_none() {
                return None;
            }
            let root = task::output_root(&signer, &batches);
            let commit = OutputCommit { signer, mechid: 0, epoch, seq: 0, round: 0, root };
            let answers = OutputBatch { signer, mechid: 0, epoch, seq: 1, round: 0, batches };
            Some(Reply {
                miner,
                commit: Item::sign(self.subnet, Body::OutputCommit(commit), key),
                answers: Item::sign(self.subnet, Body::OutputBatch(answers), key),
            })
        };
        self.keys.iter().enumerate().filter_map(reply).collect()
    }

    fn outputs(&self, miner: &Miner, epoch: u64, reader: usize) -> Vec<BatchOutputs> {
        let hard = task_input(true);
        let current = self.batches.iter().filter(|(_, (_, batch))| batch.epoch.get() == epoch);
        let answered = current.map(|(id, (author, batch))| {
            let outputs = batch.inputs.iter().enumerate().map(|(task, input)| {
                let is_hard = *input == hard;
                miner.answer(Question { epoch, author: *author, reader, task, is_hard }).payload()
            });
            BatchOutputs { batch: *id, outputs: outputs.collect() }
        });
        answered.filter(|batch| !batch.outputs.iter().all(Payload::is_empty)).collect()
    }
}
