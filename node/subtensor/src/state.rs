//! The subnet's state after one certified epoch, with the addresses that clients see.

use std::collections::BTreeMap;
use std::sync::{Mutex, OnceLock};

use ganglion_api::ApiError;
use ganglion_api::history::Signers;
use ganglion_api::links::LinkedUid;
use ganglion_api::submissions::Records;
use ganglion_api::types::{Amount, Delegation, MetagraphRow, ResultRow, WeightsRow};
use serde::Deserialize;

use crate::endpoint::Options;
use crate::node::{Node, get};
use crate::wire::primitives::{AccountId32, AxonInfo};
use crate::{lock, records};

const ACCOUNTS_MAX: usize = 4_096;

type Weights = BTreeMap<u16, Vec<(u16, u16)>>;

/// The state of one uid. The default value is a vacant uid.
#[derive(Clone, Debug, Default)]
pub(crate) struct Neuron {
    pub(crate) uid: u16,
    /// The Ganglion hotkey in the ledger, or `None` if the uid is vacant.
    pub(crate) key: Option<AccountId32>,
    pub(crate) link: Option<AccountId32>,
    pub(crate) hotkey: AccountId32,
    pub(crate) coldkey: AccountId32,
    /// Total stake in rao, including delegations.
    pub(crate) stake: u64,
    pub(crate) own_stake: u64,
    pub(crate) take: u16,
    pub(crate) emission: u64,
    pub(crate) incentive: u16,
    pub(crate) consensus: u16,
    pub(crate) dividends: u16,
    pub(crate) validator_trust: u16,
    pub(crate) active: bool,
    pub(crate) permit: bool,
    pub(crate) updated_epoch: u64,
    pub(crate) registered_epoch: u64,
    pub(crate) axon: Option<AxonInfo>,
    /// The value and epoch of the records `axon` and `commitment`.
    pub(crate) records: BTreeMap<String, (Vec<u8>, u64)>,
}

impl Neuron {
    fn new(row: &MetagraphRow, link: Option<AccountId32>, options: &Options) -> Self {
        Self {
            uid: row.uid,
            key: AccountId32::parse(&row.hotkey),
            link,
            hotkey: link.unwrap_or_else(|| options.client_address(&row.hotkey)),
            coldkey: options.client_address(&row.coldkey),
            stake: row.stake_rao.0,
            own_stake: row.own_stake().0,
            take: row.take,
            emission: row.paid_rao.0,
            incentive: row.incentive,
            consensus: row.consensus,
            dividends: row.dividends,
            validator_trust: row.validator_trust,
            active: row.active,
            permit: row.permit,
            updated_epoch: row.last_update,
            registered_epoch: row.registered_at,
            ..Self::default()
        }
    }

    /// Returns a record's value, which is empty if there is no such record.
    pub(crate) fn record(&self, name: &str) -> &[u8] {
        self.records.get(name).map_or(&[], |(value, _)| value)
    }
}

#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct Account {
    pub(crate) balance_rao: Amount,
    pub(crate) delegations: Vec<Delegation>,
}

#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct Registration {
    pub(crate) difficulty: u64,
    pub(crate) burn_price_rao: Amount,
}

#[derive(Deserialize)]
struct Metagraph {
    epoch: u64,
    rows: Vec<MetagraphRow>,
    #[serde(default)]
    links: Vec<LinkedUid>,
}

#[derive(Deserialize)]
struct Parameters {
    parameters: Vec<Parameter>,
}

#[derive(Deserialize)]
struct Parameter {
    name: String,
    value: Amount,
}

#[derive(Default, Deserialize)]
struct EpochResult {
    rows: Vec<ResultRow>,
    weights: Vec<WeightsRow>,
}

impl EpochResult {
    fn fetch(node: &dyn Node, epoch: u64) -> Result<Self, ApiError> {
        if epoch == 0 { Ok(Self::default()) } else { get(node, &format!("/v1/epochs/{epoch}")) }
    }
}

#[derive(Debug, Default)]
pub(crate) struct State {
    pub(crate) epoch: u64,
    /// The neurons indexed by uid, including vacant ones.
    pub(crate) neurons: Vec<Neuron>,
    pub(crate) registration: Registration,
    parameters: BTreeMap<String, u64>,
    uids: OnceLock<BTreeMap<AccountId32, u16>>,
    weights: OnceLock<Weights>,
    accounts: Mutex<BTreeMap<AccountId32, Account>>,
}

impl State {
    /// Fetches the node's latest state.
    pub(crate) fn fetch(node: &dyn Node, options: &Options) -> Result<Self, ApiError> {
        let graph: Metagraph = get(node, "/v1/metagraph")?;
        if let Some(aliases) = node.aliases() {
            *lock(&options.aliases) = aliases;
        }
        let links: BTreeMap<u16, AccountId32> = (graph.links.iter())
            .filter_map(|link| Some((link.uid, AccountId32::parse(&link.hotkey)?)))
            .collect();
        let mut state = Self { epoch: graph.epoch, ..Self::default() };
        for row in &graph.rows {
            *state.slot(row.uid) = Neuron::new(row, links.get(&row.uid).copied(), options);
        }
        state.fetch_records(node, options)?;
        for Parameter { name, value } in get::<Parameters>(node, "/v1/parameters")?.parameters {
            state.parameters.insert(name.trim_start_matches("hyperparameters.").into(), value.0);
        }
        state.registration = get(node, "/v1/registration")?;
        Ok(state)
    }

    fn fetch_records(&mut self, node: &dyn Node, options: &Options) -> Result<(), ApiError> {
        let mut next = Some(0);
        while let Some(from) = next {
            let page: Records = get(node, &format!("/v1/records?from={from}"))?;
            next = page.next.filter(|next| *next > from);
            for record in page.records {
                let Some(neuron) = self.neurons.get_mut(usize::from(record.uid)) else { continue };
                // Check the hotkey, because the page may be from a later epoch in which the uid was
                // reassigned.
                if ![records::AXON, records::COMMITMENT].contains(&record.name.as_str())
                    || neuron.key != AccountId32::parse(&record.hotkey)
                {
                    continue;
                }
                let value = hex::decode(&record.value_hex).unwrap_or_default();
                if record.name == records::AXON {
                    let block = options.blocks(record.epoch);
                    neuron.axon = records::decode_axon(&value, block, options.loopback);
                }
                neuron.records.insert(record.name, (value, record.epoch));
            }
        }
        Ok(())
    }

    /// Rebuilds an earlier epoch that the endpoint did not see. A node keeps only the result and the
    /// committee of a past epoch, so the rest comes from `self`.
    pub(crate) fn rewind(
        &self,
        epoch: u64,
        node: &dyn Node,
        options: &Options,
    ) -> Result<Self, ApiError> {
        let registration = self.registration.clone();
        let parameters = self.parameters.clone();
        let mut state = Self { epoch, registration, parameters, ..Self::default() };
        for later in self.members().filter(|neuron| neuron.registered_epoch <= epoch) {
            let neuron = state.slot(later.uid);
            *neuron = later.clone();
            neuron.emission = 0;
            neuron.incentive = 0;
            neuron.consensus = 0;
            neuron.dividends = 0;
            neuron.validator_trust = 0;
            neuron.updated_epoch = neuron.updated_epoch.min(epoch);
            neuron.records.retain(|_, (_, set_in)| *set_in <= epoch);
            if !neuron.records.contains_key(records::AXON) {
                neuron.axon = None;
            }
        }

        for row in EpochResult::fetch(node, epoch)?.rows {
            let neuron = state.slot(row.uid);
            if neuron.key.is_none() {
                neuron.key = AccountId32::parse(&row.hotkey);
                neuron.hotkey = options.client_address(&row.hotkey);
                neuron.coldkey = options.client_address(&row.coldkey);
            } else if neuron.registered_epoch == epoch {
                continue; // This row describes the previous holder of the uid.
            }
            neuron.emission = row.paid_rao.0;
            neuron.incentive = row.incentive;
            neuron.consensus = row.consensus;
            neuron.dividends = row.dividends;
            neuron.validator_trust = row.validator_trust;
            neuron.active = row.active;
            neuron.permit = row.validator_permit;
        }

        for member in get::<Signers>(node, &format!("/v1/epochs/{}/signers", epoch + 1))?.members {
            if let Some(neuron) = member.uid.and_then(|uid| state.neurons.get_mut(usize::from(uid)))
            {
                neuron.own_stake =
                    member.stake_rao.0.saturating_sub(neuron.stake - neuron.own_stake);
                neuron.stake = member.stake_rao.0;
            }
        }
        Ok(state)
    }

    fn slot(&mut self, uid: u16) -> &mut Neuron {
        let missing = (0..=uid).skip(self.neurons.len());
        self.neurons.extend(missing.map(|uid| Neuron { uid, ..Neuron::default() }));
        &mut self.neurons[usize::from(uid)]
    }

    /// Returns the neurons that are not vacant.
    pub(crate) fn members(&self) -> impl Iterator<Item = &Neuron> {
        self.neurons.iter().filter(|neuron| neuron.key.is_some())
    }

    pub(crate) fn by_uid(&self, uid: u16) -> Option<&Neuron> {
        self.neurons.get(usize::from(uid)).filter(|neuron| neuron.key.is_some())
    }

    pub(crate) fn by_hotkey(&self, hotkey: &AccountId32) -> Option<&Neuron> {
        let uids = self.uids.get_or_init(|| self.members().map(|n| (n.hotkey, n.uid)).collect());
        self.by_uid(*uids.get(hotkey)?)
    }

    pub(crate) fn by_key(&self, key: [u8; 32]) -> Option<&Neuron> {
        self.neurons.iter().find(|neuron| neuron.key == Some(AccountId32(key)))
    }

    /// Returns the neuron with the burn uid, which clients see as the subnet's owner.
    pub(crate) fn owner(&self) -> Option<&Neuron> {
        self.by_uid(u16::try_from(*self.parameters.get("payout.burn_uid")?).ok()?)
    }

    pub(crate) fn parameter(&self, name: &str) -> u64 {
        self.parameters.get(name).copied().unwrap_or(0)
    }

    /// Returns the weight vectors used in this epoch, by validator uid.
    pub(crate) fn weights(&self, node: &dyn Node) -> Result<&Weights, ApiError> {
        if let Some(weights) = self.weights.get() {
            return Ok(weights);
        }
        let mut rows = EpochResult::fetch(node, self.epoch)?.weights;
        rows.retain_mut(|row| {
            row.weights.retain(|(uid, _)| usize::from(*uid) < self.neurons.len());
            self.by_uid(row.uid).is_some()
        });
        Ok(self
            .weights
            .get_or_init(|| rows.into_iter().map(|row| (row.uid, row.weights)).collect()))
    }

    /// Returns a coldkey's account. The first call fetches its current value from the node, which
    /// is then cached.
    pub(crate) fn account(
        &self,
        node: &dyn Node,
        coldkey: AccountId32,
    ) -> Result<Account, ApiError> {
        if let Some(account) = lock(&self.accounts).get(&coldkey) {
            return Ok(account.clone());
        }
        let account = match get(node, &format!("/v1/accounts/{coldkey}")) {
            Err(error) if error.status() == Some(404) => Account::default(),
            other => other?,
        };
        let mut accounts = lock(&self.accounts);
        if accounts.len() < ACCOUNTS_MAX {
            accounts.insert(coldkey, account.clone());
        }
        Ok(account)
    }

    /// Returns the coldkeys whose accounts are cached.
    pub(crate) fn known_accounts(&self) -> Vec<AccountId32> {
        lock(&self.accounts).keys().copied().collect()
    }
}
