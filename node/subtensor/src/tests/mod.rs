//! Tests against a scripted node. `tests/bittensor/test_clients.py` tests real clients on a real one.

mod reads;
mod transport;
mod writes;

use std::sync::{Arc, Mutex, MutexGuard};

use ganglion_api::ApiError;
use ganglion_api::own_weights::OwnWeights;
use parity_scale_codec::{DecodeAll, Encode};
use schnorrkel::{ExpansionMode, Keypair, MiniSecretKey};
use serde_json::{Value, json};

use crate::endpoint::{Aliases, Endpoint, Options};
use crate::node::Node;
use crate::rpc::hex;
use crate::runtime::storage::prefix;
use crate::wire::calls::{RuntimeCall, SubtensorCall};
use crate::wire::extrinsic::{
    ChargeTransactionPayment, CheckMetadataHash, CheckMortality, CheckNonce, Era, Extrinsic, Mode,
    MultiSignature,
};
use crate::wire::primitives::AccountId32;

const EPOCH_MS: u64 = 6_000;
/// The registered uids. Uid 0 is the node's, uid 2 is vacant, and uid 3 is reassigned in epoch 200
/// and removed in epoch 1,000.
const UIDS: [u8; 3] = [0, 1, 3];

fn node_key(uid: u8) -> ed25519_dalek::SigningKey {
    ed25519_dalek::SigningKey::from_bytes(&[uid; 32])
}

fn key(uid: u8) -> AccountId32 {
    AccountId32(node_key(uid).verifying_key().to_bytes())
}

fn wallet(uid: u8) -> Keypair {
    MiniSecretKey::from_bytes(&[uid; 32]).unwrap().expand_to_keypair(ExpansionMode::Ed25519)
}

fn hotkey(uid: u8) -> AccountId32 {
    AccountId32(wallet(uid).public.to_bytes())
}

#[derive(Debug, Default)]
struct Script {
    epoch: u64,
    is_down: bool,
    burn_uid: Option<u16>,
    /// The records of uid 0: name, value, and the epoch in which each is certified.
    records: Vec<(String, Vec<u8>, u64)>,
    weights: Vec<Value>,
    warnings: Vec<String>,
    aliases: Aliases,
}

/// Builds metagraph rows whose incentive and stake equal `epoch`, so that a value identifies its
/// state.
fn rows(epoch: u64) -> Value {
    let uids = UIDS.into_iter().filter(|uid| *uid != 3 || epoch < 1_000);
    Value::from_iter(uids.map(|uid| json!({
        "uid": uid, "hotkey": key(uid).to_string(), "coldkey": key(uid + 100).to_string(), "role": "",
        "stake_rao": epoch, "delegated_rao": 0, "take": 0, "permit": uid < 2, "active": true,
        "consensus": 0, "incentive": epoch as u16, "dividends": 0, "validator_trust": 0, "paid_rao": 0,
        "paid_delegators_rao": 0, "last_update": epoch, "immune_until": 0,
        "registered_at": if uid == 3 && epoch >= 200 { 200 } else { 0 },
        "nonce": 0, "stake_weight": 0, "validator_permit": uid < 2, "signed": true,
    })))
}

impl Node for Mutex<Script> {
    fn get(&self, path: &str) -> Result<Value, ApiError> {
        let script = self.lock().unwrap();
        if script.is_down {
            return Err(ApiError::Unreachable { base: "node".into(), reason: "down".into() });
        }
        let parts: Vec<&str> = path.split('/').skip(2).collect();
        let epoch = parts.get(1).and_then(|text| text.parse().ok()).unwrap_or(script.epoch);
        let link = |uid| json!({"uid": uid, "hotkey": hotkey(uid).to_string()});
        let records =
            script.records.iter().filter(|record| record.2 <= epoch).map(|(name, value, epoch)| {
                json!({"uid": 0, "hotkey": key(0).to_string(), "name": name,
                "value_hex": ::hex::encode(value), "epoch": epoch})
            });
        Ok(match parts[..] {
            // The deadline has passed, so the head is the epoch's last block however slow the test
            // is.
            ["status"] => json!({"subnet": "00", "name": "test", "hotkey": key(0).to_string(),
                "epoch": epoch, "epoch_ms": EPOCH_MS, "deadline_in_ms": 0}),
            ["metagraph"] => {
                json!({"epoch": epoch, "rows": rows(epoch), "links": [link(0), link(1)]})
            }
            ["records?from=0"] => {
                json!({"epoch": epoch, "per_uid": 4, "records": Vec::from_iter(records)})
            }
            ["parameters"] => json!({"parameters":
                [{"name": "payout.burn_uid", "value": script.burn_uid.unwrap_or(u16::MAX)}]}),
            ["registration"] => json!({"difficulty": 1, "burn_price_rao": 1}),
            ["accounts", _] => json!({"balance_rao": epoch, "delegations": []}),
            ["epochs", _] => json!({"rows": rows(epoch), "weights": []}),
            ["epochs", _, "cut"] => {
                json!({"cut": format!("{epoch:064x}"), "time": epoch * EPOCH_MS})
            }
            ["epochs", _, "signers"] => json!({"epoch": epoch, "total_rao": 0, "quorum_rao": 0,
                "signed_rao": 0, "members": rows(epoch - 1)}),
            _ => panic!("unexpected route {path}"),
        })
    }

    fn set_weights(&self, body: &Value) -> Result<OwnWeights, ApiError> {
        self.lock().unwrap().weights.push(body.clone());
        let entries =
            json!([{"uid": 3, "hotkey": "", "value": body["values"][3].as_u64().unwrap_or(0)}]);
        let dropped =
            (body["values"][1] == 9).then(|| json!({"uid": 1, "reason": "it has just left"}));
        crate::node::parse(
            "",
            json!({"from_epoch": 0, "valid_until": 0, "entries": entries, "dropped": dropped.as_slice()}),
        )
    }

    fn set_record(&self, name: &str, value: &[u8]) -> Result<(), String> {
        let mut script = self.lock().unwrap();
        let epoch = script.epoch + 1;
        script.records.push((name.into(), value.into(), epoch));
        Ok(())
    }

    fn aliases(&self) -> Option<Aliases> {
        Some(self.lock().unwrap().aliases.clone())
    }

    fn warn(&self, text: &str) {
        self.lock().unwrap().warnings.push(text.into());
    }
}

struct Fixture {
    node: Arc<Mutex<Script>>,
    endpoint: Arc<Endpoint>,
    _dir: tempfile::TempDir,
}

impl Fixture {
    /// Starts an endpoint in epoch 100, with a tempo of 360.
    fn new() -> Self {
        let node = Arc::new(Mutex::new(Script { epoch: 100, ..Script::default() }));
        let dir = tempfile::tempdir().unwrap();
        let options = Options {
            key: key(0).0,
            netuid: None,
            tempo: 360,
            loopback: false,
            strict: false,
            aliases: Arc::default(),
            dir: dir.path().into(),
        };
        Self { endpoint: Endpoint::new(node.clone(), options).unwrap().into(), node, _dir: dir }
    }

    fn restart(&mut self, change: impl FnOnce(&mut Options)) {
        let mut options = self.endpoint.chain.options.clone();
        change(&mut options);
        self.endpoint = Endpoint::new(self.node.clone(), options).unwrap().into();
    }

    fn script(&self) -> MutexGuard<'_, Script> {
        self.node.lock().unwrap()
    }

    fn advance(&self, epochs: u64) {
        self.script().epoch += epochs;
        self.endpoint.poll();
    }

    fn rpc(&self, method: &str, params: Value) -> Value {
        serde_json::from_str(&self.endpoint.answer(request(method, params).as_bytes(), None).0)
            .unwrap()
    }

    fn hash(&self, block: u32) -> Value {
        self.rpc("chain_getBlockHash", json!([block]))["result"].take()
    }

    /// Reads a `SubtensorModule` storage item whose key is not hashed.
    fn read<T: DecodeAll>(&self, item: &str, key: impl Encode, at: Value) -> T {
        let key = hex([prefix("SubtensorModule", item), key.encode()].concat());
        decode(&self.rpc("state_getStorage", json!([key, at])))
    }

    /// Signs a call with the wallet of `uid`, valid for 64 blocks from the head.
    fn sign(&self, uid: u8, nonce: u32, call: RuntimeCall) -> Extrinsic {
        let era = Era::Mortal { period: 64, phase: self.endpoint.chain.head() % 64 };
        let (tip, mode) = (ChargeTransactionPayment(0.into()), Mode::Disabled);
        let extra =
            (CheckMortality(era), CheckNonce(nonce.into()), tip, CheckMetadataHash { mode });
        let draft = Extrinsic {
            signer: hotkey(uid),
            signature: MultiSignature::Sr25519([0; 64]),
            extra,
            call,
        };
        let signature = wallet(uid).sign_simple(b"substrate", &self.payload(&draft));
        Extrinsic { signature: MultiSignature::Sr25519(signature.to_bytes()), ..draft }
    }

    fn payload(&self, extrinsic: &Extrinsic) -> Vec<u8> {
        let [genesis, birth] =
            [0, self.endpoint.chain.head()].map(|at| self.endpoint.chain.hash(at).unwrap());
        extrinsic.payload(self.endpoint.runtime.spec_version, genesis, birth)
    }

    /// Submits an extrinsic, and returns the error message or `ok`.
    fn send(&self, extrinsic: &Extrinsic) -> String {
        let response = self.rpc("author_submitExtrinsic", json!([hex(extrinsic.encode())]));
        response["error"]["data"].as_str().unwrap_or("ok").into()
    }

    /// Sends a call as uid 0, with the next nonce.
    fn call(&self, call: RuntimeCall) -> String {
        self.send(&self.sign(0, self.endpoint.nonces.next(hotkey(0)).unwrap(), call))
    }
}

fn request(method: &str, params: Value) -> String {
    json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).to_string()
}

fn decode<T: DecodeAll>(response: &Value) -> T {
    let text = response["result"].as_str().unwrap_or_else(|| panic!("{response}"));
    T::decode_all(&mut &::hex::decode(&text[2..]).unwrap()[..]).unwrap()
}

fn weights(uids: &[u16], values: &[u16]) -> RuntimeCall {
    let (dests, weights) = (uids.into(), values.into());
    RuntimeCall::SubtensorModule(SubtensorCall::set_weights {
        netuid: 1,
        dests,
        weights,
        version_key: 0,
    })
}
