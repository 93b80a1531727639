//! Turns an authenticated call into a request to the node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use ganglion_api::ApiError;
use ganglion_types::extensions::RECORD_VALUE_BYTES;
use serde_json::json;

use crate::chain::Chain;
use crate::endpoint::Endpoint;
use crate::error::{RpcError, with_hint};
use crate::lock;
use crate::records::{self, SentRecord};
use crate::state::{Neuron, State};
use crate::submit::RETRY_DELAY;
use crate::wire::calls::{CommitmentsCall, Data, RuntimeCall, SubtensorCall};
use crate::wire::events::{
    CommitmentsError, CommitmentsEvent, ModuleError, RuntimeEvent, SubtensorError, SubtensorEvent,
};
use crate::wire::primitives::{AccountId32, AxonInfo};

/// The longest epoch for which an extrinsic waits for its record's certificate. That takes one
/// epoch, so a longer wait would stall a neuron's startup.
const AWAITED_EPOCH_MS_MAX: u64 = 120_000;
/// The warning for a subnet without an owner. Validator scripts burn by weighting the owner's uid,
/// and some silently skip the burn if they find none.
pub(crate) const NO_OWNER: &str =
    "nobody holds payout.burn_uid, so clients find no subnet owner, and no weight burns";
const UPDATES_MAX: usize = 1_024;

/// The reads and writes of this endpoint's clients.
#[derive(Debug, Default)]
pub(crate) struct Activity {
    /// The latest epoch whose full uid list a client has read, and the longest such list.
    pub(crate) read: Option<(u64, usize)>,
    /// For each uid, the latest epoch in which a client looked it up individually.
    pub(crate) looked_up: BTreeMap<u16, u64>,
    /// The blocks in which clients set weights, seeded with the ledger's last update at startup.
    pub(crate) updates: BTreeSet<u64>,
    /// The last weight vector that the node accepted, preceded by the block in which it was set.
    pub(crate) vector: Option<(u32, Vec<(u16, u16)>)>,
    sent: BTreeMap<&'static str, SentRecord>,
}

impl Activity {
    pub(crate) fn new(chain: &Chain) -> Self {
        let epoch = chain.latest().by_key(chain.options.key).map(|own| own.updated_epoch);
        let updates = epoch.map(|epoch| chain.options.blocks(epoch)).into_iter().collect();
        Self { updates, ..Self::default() }
    }

    /// Returns the reason to drop a weight for `uid`: it is vacant, or was reassigned since clients
    /// last read it.
    fn drop_reason(&self, state: &State, uid: u16) -> Option<String> {
        let Some(holder) = state.by_uid(uid) else { return Some("the uid is vacant".into()) };
        let known = self.read?.0.max(self.looked_up.get(&uid).copied().unwrap_or(0));
        (holder.registered_epoch > known)
            .then(|| format!("the uid changed hands in epoch {}", holder.registered_epoch))
    }
}

/// A subtensor call that Ganglion supports.
pub(crate) struct Action<'a> {
    netuid: u16,
    mechanism: u8,
    change: Change<'a>,
}

enum Change<'a> {
    Weights(&'a [u16], &'a [u16]),
    Axon(AxonInfo),
    Commitment(&'a [Data]),
}

impl<'a> Action<'a> {
    pub(crate) fn of(call: &'a RuntimeCall) -> Result<Self, RpcError> {
        use {RuntimeCall::SubtensorModule as Subtensor, SubtensorCall as Call};
        let (netuid, mechanism, change) = match *call {
            Subtensor(Call::set_weights { netuid, ref dests, ref weights, .. }) => {
                (netuid, 0, Change::Weights(dests, weights))
            }
            Subtensor(Call::set_mechanism_weights {
                netuid,
                mecid,
                ref dests,
                ref weights,
                ..
            }) => (netuid, mecid, Change::Weights(dests, weights)),
            Subtensor(Call::serve_axon {
                netuid,
                version,
                ip,
                port,
                ip_type,
                protocol,
                placeholder1,
                placeholder2,
            }) => {
                let axon = AxonInfo { version, ip, port, ip_type, ..AxonInfo::default() };
                (netuid, 0, Change::Axon(AxonInfo { protocol, placeholder1, placeholder2, ..axon }))
            }
            RuntimeCall::Commitments(CommitmentsCall::set_commitment { netuid, ref info }) => {
                if info.fields.0.iter().any(Data::is_timelock) {
                    let name = format!("{} with TimelockEncrypted", call.name());
                    return Err(RpcError::no_counterpart(name));
                }
                (netuid, 0, Change::Commitment(&info.fields.0))
            }
            _ => return Err(RpcError::no_counterpart(call.name())),
        };
        Ok(Self { netuid, mechanism, change })
    }
}

pub(crate) enum Failure {
    /// The error that subtensor would return, and a message that starts with the error's name.
    Module(ModuleError, String),
    Rpc(RpcError),
}

impl From<RpcError> for Failure {
    fn from(error: RpcError) -> Self {
        Self::Rpc(error)
    }
}

fn fail(
    error: impl Into<ModuleError> + std::fmt::Debug,
    reason: impl std::fmt::Display,
) -> Failure {
    let reason = format!("{error:?}: {reason}");
    Failure::Module(error.into(), reason)
}

impl Endpoint {
    /// Executes a call. Returns its event, and any record that must be certified before its
    /// inclusion.
    pub(crate) fn dispatch(
        &self,
        Action { netuid, mechanism, change }: Action<'_>,
        who: AccountId32,
        deadline: Instant,
    ) -> Result<(RuntimeEvent, Option<SentRecord>), Failure> {
        if !self.has_mechanism(netuid, mechanism)? {
            let reason = format!("this subnet has netuid {}, not {netuid}", self.netuid());
            return Err(fail(SubtensorError::SubnetNotExists, reason));
        }
        let state = self.chain.latest();
        let own = state.by_key(self.chain.options.key).ok_or_else(|| {
            fail(SubtensorError::HotKeyNotRegisteredInSubNet, "run `ganglion register`")
        })?;

        let (event, name, value) = match change {
            Change::Weights(uids, values) => {
                self.set_weights(&state, own, (uids, values), deadline)?;
                let event = SubtensorEvent::WeightsSet(netuid, own.uid);
                return Ok((RuntimeEvent::SubtensorModule(event), None));
            }
            Change::Axon(axon) => {
                let event = RuntimeEvent::SubtensorModule(SubtensorEvent::AxonServed(netuid, who));
                (event, records::AXON, axon_record(&axon, self.chain.options.loopback)?)
            }
            Change::Commitment(fields) => {
                let event = RuntimeEvent::Commitments(CommitmentsEvent::Commitment { netuid, who });
                (event, records::COMMITMENT, commitment_record(fields)?)
            }
        };

        let sent = self.set_record(name, value, deadline)?;
        if self.chain.epoch_ms() > AWAITED_EPOCH_MS_MAX {
            return Ok((event, None));
        }
        Ok((event, Some(sent)))
    }

    fn set_weights(
        &self,
        state: &State,
        own: &Neuron,
        (uids, values): (&[u16], &[u16]),
        deadline: Instant,
    ) -> Result<(), Failure> {
        // The node always signs weights with its own key, so the endpoint must act for that key.
        if !self.chain.has_node_key() {
            let reason = format!("only the node of uid {} can set its weights", own.uid);
            return Err(fail(SubtensorError::NeuronNoValidatorPermit, reason));
        }
        if !own.permit {
            let reason = format!("uid {} is not a validator with a permit", own.uid);
            return Err(fail(SubtensorError::NeuronNoValidatorPermit, reason));
        }

        let count = lock(&self.activity).read.map_or(0, |(_, count)| count);
        let requested = dense(uids, values, count.max(state.neurons.len()))?;
        let total: f64 = requested.iter().copied().map(f64::from).sum();
        let report = |uid: u16, reason: &str| {
            let percent = requested
                .get(usize::from(uid))
                .map_or(0.0, |weight| 100.0 * f64::from(*weight) / total);
            self.warn(&format!(
                "dropped the weight of uid {uid} ({percent:.1} % of the vector): {reason}"
            ));
        };

        let mut vector = requested.clone();
        for (uid, value) in (0..=u16::MAX).zip(&mut vector).filter(|(_, value)| **value > 0) {
            let is_self = uid == own.uid && state.owner().is_none_or(|owner| owner.uid != uid);
            let drop_reason = if is_self {
                Some(format!(
                    "a validator cannot weigh itself. To burn through it, set payout.burn_uid = {uid}"
                ))
            } else {
                lock(&self.activity).drop_reason(state, uid)
            };
            if let Some(reason) = drop_reason {
                report(uid, &reason);
                *value = 0;
            }
        }

        vector.truncate(state.neurons.len());
        let body = json!({"uids": Vec::from_iter(0..vector.len()), "values": vector, "epoch": state.epoch});
        let answer = retry(deadline, || self.chain.node.set_weights(&body));
        let answer = answer.map_err(|error| match error.status() {
            Some(400..500) => RpcError::Invalid(with_hint(&error)),
            _ => error.into(),
        })?;

        // The node may drop further weights, because it can be an epoch ahead of this endpoint.
        for entry in &answer.dropped {
            report(entry.uid, &entry.reason);
        }
        if state.owner().is_none() && lock(&self.activity).vector.is_none() {
            self.warn(NO_OWNER);
        }

        let head = self.chain.head();
        let Activity { updates, vector, .. } = &mut *lock(&self.activity);
        *vector =
            Some((head, answer.entries.iter().map(|entry| (entry.uid, entry.value)).collect()));
        if updates.insert(head.into()) && updates.len() > UPDATES_MAX {
            updates.pop_first();
        }
        Ok(())
    }

    /// Warns about records that expired without being certified, because most clients do not wait
    /// for inclusion.
    pub(crate) fn report_lost_records(&self) {
        let state = self.chain.latest();
        let mut activity = lock(&self.activity);
        activity.sent.retain(|_, sent| !sent.is_certified(&state, self.chain.options.key));
        let lost: Vec<_> =
            activity.sent.extract_if(.., |_, sent| sent.has_expired(&state)).collect();
        drop(activity);
        for (name, _) in lost {
            self.warn(&format!("the {name} was sent, but not certified: send it again"));
        }
    }

    fn set_record(
        &self,
        name: &'static str,
        value: Vec<u8>,
        deadline: Instant,
    ) -> Result<SentRecord, Failure> {
        let Chain { node, options, .. } = &self.chain;
        let status = retry(deadline, || node.get("/v1/status")).map_err(RpcError::from)?;

        let state = self.chain.latest();
        let is_pending = |sent: &SentRecord| {
            !sent.is_certified(&state, options.key) && !sent.has_expired(&state)
        };
        let pending = lock(&self.activity).sent.get(name).cloned().filter(is_pending);
        if let Some(pending) = pending {
            let reason = format!(
                "the last change of the {name} is not certified yet, and a record changes only once \
                 per epoch: try again in the next epoch"
            );
            return match (pending.value == value, name) {
                (true, _) => Ok(pending),
                (_, records::AXON) => Err(fail(SubtensorError::ServingRateLimitExceeded, reason)),
                _ => Err(fail(CommitmentsError::SpaceLimitExceeded, reason)),
            };
        }

        let sent =
            SentRecord { name, value, epoch: status["epoch"].as_u64().unwrap_or(state.epoch) };
        if !sent.is_certified(&state, options.key) {
            node.set_record(name, &sent.value).map_err(RpcError::Invalid)?;
            lock(&self.activity).sent.insert(name, sent.clone());
        }
        Ok(sent)
    }
}

/// Repeats an idempotent request while the node is down or busy.
fn retry<T>(deadline: Instant, request: impl Fn() -> Result<T, ApiError>) -> Result<T, ApiError> {
    loop {
        match request() {
            Err(error) if error.is_transient() && Instant::now() < deadline => {
                ganglion_base::pause(RETRY_DELAY);
            }
            other => return other,
        }
    }
}

/// Expands sparse weights to one value for each of `count` uids. The SDK removes zeros, but they
/// count towards the node's `min_allowed_weights`.
fn dense(uids: &[u16], values: &[u16], count: usize) -> Result<Vec<u16>, Failure> {
    if uids.len() != values.len() {
        let reason = format!("{} uids, but {} values", uids.len(), values.len());
        return Err(fail(SubtensorError::WeightVecNotEqualSize, reason));
    }
    let mut vector = vec![0; count];
    let mut seen = BTreeSet::new();
    for (uid, value) in uids.iter().zip(values) {
        if !seen.insert(uid) {
            return Err(fail(SubtensorError::DuplicateUids, format!("uid {uid} appears twice")));
        }
        *vector.get_mut(usize::from(*uid)).ok_or_else(|| {
            let reason = format!("uid {uid} is not in the metagraph of {count} uids");
            fail(SubtensorError::UidVecContainInvalidOne, reason)
        })? = *value;
    }

    if vector.iter().all(|value| *value == 0) {
        return Err(fail(SubtensorError::WeightVecLengthIsLow, "no weight is above 0"));
    }
    Ok(vector)
}

fn axon_record(axon: &AxonInfo, loopback: bool) -> Result<Vec<u8>, Failure> {
    if ![4, 6].contains(&axon.ip_type) {
        return Err(fail(SubtensorError::InvalidIpType, "expected 4 or 6"));
    }
    if axon.port == 0 {
        return Err(fail(SubtensorError::InvalidPort, "expected a port from 1 to 65535"));
    }
    records::encode_axon(axon, loopback).map_err(|why| fail(SubtensorError::InvalidIpAddress, why))
}

fn commitment_record(fields: &[Data]) -> Result<Vec<u8>, Failure> {
    if fields.len() > records::FIELDS_MAX {
        let reason = format!("the limit is {}", records::FIELDS_MAX);
        return Err(fail(CommitmentsError::TooManyFieldsInCommitmentInfo, reason));
    }
    let record = records::encode_commitment(fields);
    if record.len() > RECORD_VALUE_BYTES {
        let reason = format!("it takes {} bytes; the limit is {RECORD_VALUE_BYTES}", record.len());
        return Err(fail(CommitmentsError::SpaceLimitExceeded, reason));
    }
    Ok(record)
}
