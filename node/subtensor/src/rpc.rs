//! The JSON-RPC methods.

use serde_json::{Value, json};

use crate::chain::OUTAGE_GRACE;
use crate::endpoint::Endpoint;
use crate::error::{Result, RpcError};
use crate::subscriptions::{Session, Subscription, Topic};
use crate::wire::extrinsic::{TRANSACTION_VERSION, timestamp_inherent};
use crate::wire::primitives::{AccountId32, H256};

const BATCH_MAX: usize = 1_024;
const KEYS_MAX: usize = 8_192;
const RESPONSE_BYTES_MAX: usize = 16 << 20;

type Method = fn(&mut Call<'_>) -> Result<Value>;

/// The handler of each method, under its space-separated aliases.
const METHODS: &[(&str, Method)] = &[
    ("rpc_methods", |_| Ok(json!({"methods": method_names()}))),
    ("system_chain", |_| Ok("Bittensor".into())),
    ("system_chainType", |_| Ok("Local".into())),
    ("system_name", |_| Ok("Ganglion".into())),
    ("system_version", |_| Ok(env!("CARGO_PKG_VERSION").into())),
    ("system_properties", |c| Ok(c.endpoint.properties())),
    ("system_health", |_| Ok(json!({"peers": 0, "isSyncing": false, "shouldHavePeers": false}))),
    ("system_accountNextIndex account_nextIndex", |c| {
        let account = AccountId32::parse(c.text(0)?).ok_or_else(|| expected("an SS58 address"))?;
        Ok(c.endpoint.nonces.next(account)?.into())
    }),
    ("chain_getBlockHash chain_getHead", |c| match c.param(0) {
        Value::Array(all) => {
            bounded(all)?.iter().map(|block| c.endpoint.block_hash(block)).collect()
        }
        block => c.endpoint.block_hash(block),
    }),
    ("chain_getFinalizedHead chain_getFinalisedHead", |c| c.endpoint.block_hash(&Value::Null)),
    ("chain_getHeader", |c| c.known_block(0)?.map_or(Ok(Value::Null), |at| c.endpoint.header(at))),
    ("chain_getBlock", |c| c.known_block(0)?.map_or(Ok(Value::Null), |at| c.endpoint.block(at))),
    ("state_getRuntimeVersion chain_getRuntimeVersion", |c| c.at(0).map(|_| c.endpoint.version())),
    ("state_getMetadata", |c| Ok(hex(&c.endpoint.runtime.metadata_v14))),
    ("state_call state_callAt", |c| {
        c.endpoint.runtime.call(c.at(2)?, c.text(0)?, &c.bytes(1)?).map(hex)
    }),
    ("state_getStorage state_getStorageAt", |c| {
        Ok(c.endpoint.runtime.storage.get(c.at(1)?, &c.bytes(0)?, false)?.map(hex).into())
    }),
    ("state_queryStorageAt", |c| Ok(json!([c.endpoint.changes(c.at(1)?.1, &c.keys(0)?)?]))),
    ("state_getKeys", |c| {
        Ok(c.endpoint.runtime.storage.keys(c.at(1)?, &c.bytes(0)?)?.iter().map(hex).collect())
    }),
    ("state_getKeysPaged state_getKeysPagedAt", |c| {
        let count = number(c.param(1))?;
        let after = c.bytes_or_none(2)?;
        let keys = c.endpoint.runtime.storage.keys(c.at(3)?, &c.bytes_or_none(0)?)?;
        Ok(keys.iter().filter(|key| **key > after).take(count as usize).map(hex).collect())
    }),
    ("neuronInfo_getNeurons", |c| c.runtime_call("NeuronInfoRuntimeApi_get_neurons", 1)),
    ("neuronInfo_getNeuronsLite", |c| c.runtime_call("NeuronInfoRuntimeApi_get_neurons_lite", 1)),
    ("neuronInfo_getNeuron", |c| c.runtime_call("NeuronInfoRuntimeApi_get_neuron", 2)),
    ("subnetInfo_getMetagraph", |c| c.runtime_call("SubnetInfoRuntimeApi_get_metagraph", 1)),
    ("author_pendingExtrinsics", |c| {
        let head = c.endpoint.chain.head();
        let pending = c.endpoint.chain.transactions(|tx| tx.block.is_none_or(|at| at > head));
        Ok(pending.iter().map(|tx| hex(&tx.bytes)).collect())
    }),
    ("author_submitExtrinsic", |c| Ok(hex(c.endpoint.submit(&c.bytes(0)?, false)?.0))),
    ("author_submitAndWatchExtrinsic", |c| {
        c.subscribe("author_extrinsicUpdate", |c| {
            c.endpoint.submit(&c.bytes(0)?, true).map(Topic::extrinsic)
        })
    }),
    ("chain_subscribeNewHeads chain_subscribeNewHead", |c| c.subscribe_heads("chain_newHead")),
    ("chain_subscribeFinalizedHeads", |c| c.subscribe_heads("chain_finalizedHead")),
    ("chain_subscribeAllHeads", |c| c.subscribe_heads("chain_allHead")),
    ("state_subscribeStorage", |c| c.subscribe("state_storage", |c| Topic::storage(c.keys(0)?))),
    ("state_subscribeRuntimeVersion", |c| {
        c.subscribe("state_runtimeVersion", |_| Ok(Topic::Version))
    }),
    (
        "author_unwatchExtrinsic chain_unsubscribeNewHeads chain_unsubscribeNewHead \
         chain_unsubscribeFinalizedHeads chain_unsubscribeAllHeads state_unsubscribeStorage \
         state_unsubscribeRuntimeVersion",
        |c| Ok(c.session()?.cancel(c.text(0)?).into()),
    ),
];

fn method_names() -> Vec<&'static str> {
    METHODS.iter().flat_map(|(names, _)| names.split(' ')).collect()
}

pub(crate) fn hex(bytes: impl AsRef<[u8]>) -> Value {
    let mut text = vec![b'x'; 2 + 2 * bytes.as_ref().len()];
    text[0] = b'0';
    // Neither step can fail: the length is right, and the digits are ASCII.
    let _ = hex::encode_to_slice(bytes, &mut text[2..]);
    String::from_utf8(text).unwrap_or_default().into()
}

fn expected(what: &str) -> RpcError {
    RpcError::Params(format!("expected {what}"))
}

fn bytes(value: &Value) -> Result<Vec<u8>> {
    let digits = value.as_str().map(|text| text.strip_prefix("0x").unwrap_or(text));
    digits
        .and_then(|digits| hex::decode(digits).ok())
        .ok_or_else(|| expected("bytes in hexadecimal"))
}

fn number(value: &Value) -> Result<u64> {
    let from_hex = || u64::from_str_radix(value.as_str()?.strip_prefix("0x")?, 16).ok();
    value.as_u64().or_else(from_hex).ok_or_else(|| expected("a whole number of at least 0"))
}

fn bounded(list: &[Value]) -> Result<&[Value]> {
    if list.len() > KEYS_MAX {
        Err(RpcError::Limit("entries in a list", KEYS_MAX))
    } else {
        Ok(list)
    }
}

/// The parameters and context of one JSON-RPC request.
struct Call<'a> {
    endpoint: &'a Endpoint,
    params: &'a [Value],
    session: Option<&'a Session>,
    started: &'a mut Vec<Subscription>,
}

impl Call<'_> {
    fn param(&self, index: usize) -> &Value {
        self.params.get(index).unwrap_or(&Value::Null)
    }

    fn text(&self, index: usize) -> Result<&str> {
        self.param(index).as_str().ok_or_else(|| expected("a string"))
    }

    fn bytes(&self, index: usize) -> Result<Vec<u8>> {
        bytes(self.param(index))
    }

    fn bytes_or_none(&self, index: usize) -> Result<Vec<u8>> {
        if self.param(index).is_null() { Ok(Vec::new()) } else { self.bytes(index) }
    }

    fn keys(&self, index: usize) -> Result<Vec<Vec<u8>>> {
        let keys =
            self.param(index).as_array().ok_or_else(|| expected("a list of storage keys"))?;
        bounded(keys)?.iter().map(bytes).collect()
    }

    /// Resolves the block hash in parameter `index`, which defaults to the head. Returns `None` for
    /// an unknown hash.
    fn known_block(&self, index: usize) -> Result<Option<u32>> {
        if self.param(index).is_null() {
            return Ok(Some(self.endpoint.chain.head()));
        }
        let hash = self.bytes(index)?.try_into().map_err(|_| expected("a hash of 32 bytes"))?;
        self.endpoint.chain.number(H256(hash))
    }

    fn at(&self, index: usize) -> Result<(&Endpoint, u32)> {
        Ok((self.endpoint, self.known_block(index)?.ok_or(RpcError::UnknownBlock)?))
    }

    /// Handles a subtensor RPC method that wraps a runtime call. Its parameters are `count` numbers
    /// and a block hash, and its result is a JSON array of bytes.
    fn runtime_call(&self, name: &str, count: usize) -> Result<Value> {
        let mut arguments = Vec::new();
        for index in 0..count {
            let argument = u16::try_from(number(self.param(index))?);
            arguments.extend(argument.map_err(|_| expected("a number of 16 bits"))?.to_le_bytes());
        }
        Ok(self.endpoint.runtime.call(self.at(count)?, name, &arguments)?.into())
    }

    fn session(&self) -> Result<&Session> {
        self.session.ok_or(RpcError::Request("subscriptions need a WebSocket"))
    }

    /// Starts a subscription. Reserves its slot first, so that an extrinsic that cannot be watched
    /// is not executed.
    fn subscribe(
        &mut self,
        method: &'static str,
        topic: fn(&Self) -> Result<Topic>,
    ) -> Result<Value> {
        let slot = self.session()?.reserve()?;
        let id = slot.id.clone();
        let topic = topic(self)?;
        self.started.push(Subscription { slot, method, topic });
        Ok(id.into())
    }

    fn subscribe_heads(&mut self, method: &'static str) -> Result<Value> {
        self.subscribe(method, |call| Ok(Topic::Heads { next: call.endpoint.chain.head() }))
    }
}

pub(crate) fn response(id: &Value, result: Result<Value>) -> String {
    match result {
        Ok(result) => format!(r#"{{"jsonrpc":"2.0","id":{id},"result":{result}}}"#),
        Err(error) => format!(r#"{{"jsonrpc":"2.0","id":{id},"error":{}}}"#, error.to_json()),
    }
}

impl Endpoint {
    /// Answers a request or a batch over plain HTTP, where subscriptions are unavailable.
    #[must_use]
    pub fn answer_once(&self, message: &[u8]) -> String {
        self.answer(message, None).0
    }

    /// Answers a request or a batch. The subscriptions must start only after the answer is sent.
    pub(crate) fn answer(
        &self,
        message: &[u8],
        session: Option<&Session>,
    ) -> (String, Vec<Subscription>) {
        let mut started = Vec::new();
        let mut size = 0;
        let mut answer = |request: &Value| {
            let result = if size > RESPONSE_BYTES_MAX {
                Err(RpcError::Limit("bytes in a response", RESPONSE_BYTES_MAX))
            } else {
                self.call(request, session, &mut started)
            };
            let text = response(&request["id"], result);
            size += text.len();
            text
        };

        let text = match serde_json::from_slice(message) {
            Err(_) => response(&Value::Null, Err(RpcError::Parse)),
            Ok(Value::Array(batch)) if batch.len() > BATCH_MAX => {
                response(&Value::Null, Err(RpcError::Limit("requests in a batch", BATCH_MAX)))
            }
            Ok(Value::Array(batch)) if !batch.is_empty() => {
                format!("[{}]", batch.iter().map(answer).collect::<Vec<_>>().join(","))
            }
            Ok(request) => answer(&request),
        };
        (text, started)
    }

    fn call(
        &self,
        request: &Value,
        session: Option<&Session>,
        started: &mut Vec<Subscription>,
    ) -> Result<Value> {
        let has_id = request["id"].is_string() || request["id"].is_number();
        let name = match request["method"].as_str() {
            Some(name) if has_id && request["jsonrpc"] == "2.0" => name,
            _ => return Err(RpcError::Request("expected JSON-RPC 2.0 with an id and a method")),
        };
        let params = match &request["params"] {
            Value::Array(params) => params.as_slice(),
            Value::Null => &[],
            _ => return Err(expected("a list of parameters")),
        };
        let method = METHODS.iter().find(|(names, _)| names.split(' ').any(|alias| alias == name));
        let Some((_, method)) = method else {
            let error = RpcError::Method(name.into());
            self.warn(&error.to_string());
            return Err(error);
        };
        self.chain.check_node(OUTAGE_GRACE)?;
        method(&mut Call { endpoint: self, params, session, started }).inspect_err(|error| {
            // Warn the operator, because neurons catch errors, and `async-substrate-interface`
            // treats a failed storage read as a missing value.
            match error {
                RpcError::Params(_)
                | RpcError::Limit(..)
                | RpcError::Malformed(_)
                | RpcError::UnknownBlock => {
                    self.warn(&format!("refused {name}: {error}"));
                }
                // `submit` reports the extrinsics that it could decode.
                RpcError::Unsupported(..) if !name.starts_with("author_") => {
                    self.warn(&error.to_string())
                }
                _ => {}
            }
        })
    }

    /// Returns `system_properties`. `weightsRateLimit` and `commitReveal` are the ledger's real
    /// settings, which the hyperparameters report as off.
    fn properties(&self) -> Value {
        let state = self.chain.latest();
        json!({
            "ss58Format": 42, "tokenDecimals": 9, "tokenSymbol": "TAO",
            "weightsRateLimit": self.chain.options.blocks(state.parameter("weights_rate_limit")),
            "commitReveal": state.parameter("commit_reveal_weights_enabled") > 0,
        })
    }

    pub(crate) fn version(&self) -> Value {
        json!({
            "specName": "node-subtensor", "implName": "ganglion", "authoringVersion": 1,
            "specVersion": self.runtime.spec_version, "implVersion": 1, "apis": [],
            "transactionVersion": TRANSACTION_VERSION, "stateVersion": 1,
        })
    }

    fn block_hash(&self, block: &Value) -> Result<Value> {
        let head = self.chain.head();
        let block = match block {
            Value::Null => head.into(),
            // On a new subnet, clients that look back a fixed number of blocks request negative
            // numbers.
            _ if block.as_i64().is_some_and(i64::is_negative) => return Ok(Value::Null),
            _ => number(block)?,
        };
        Ok(if block > head.into() { Value::Null } else { hex(self.chain.hash(block as u32)?.0) })
    }

    pub(crate) fn header(&self, block: u32) -> Result<Value> {
        let parent =
            block.checked_sub(1).map_or(Ok(H256::default()), |parent| self.chain.hash(parent))?;
        let root = hex(H256::blake2(&self.chain.hash(block)?.0).0);
        Ok(json!({
            "parentHash": hex(parent.0), "number": format!("{block:#x}"), "stateRoot": root,
            "extrinsicsRoot": root, "digest": {"logs": []},
        }))
    }

    fn block(&self, block: u32) -> Result<Value> {
        let mut extrinsics = vec![hex(timestamp_inherent(self.chain.timestamp(block)?))];
        let included = self.chain.transactions(|tx| tx.block == Some(block));
        extrinsics.extend(included.iter().map(|tx| hex(&tx.bytes)));
        let block = json!({"header": self.header(block)?, "extrinsics": extrinsics});
        Ok(json!({"block": block, "justifications": null}))
    }

    /// Returns the values of storage keys at a block, as a storage change set.
    pub(crate) fn changes(&self, block: u32, keys: &[Vec<u8>]) -> Result<Value> {
        let mut changes = Vec::new();
        let mut size = 0;
        for key in keys {
            let value = self.runtime.storage.get((self, block), key, true)?;
            size += 2 * value.as_ref().map_or(0, Vec::len);
            if size > RESPONSE_BYTES_MAX {
                return Err(RpcError::Limit("bytes in a response", RESPONSE_BYTES_MAX));
            }
            changes.push(json!([hex(key), value.map(hex)]));
        }
        Ok(json!({"block": hex(self.chain.hash(block)?.0), "changes": changes}))
    }
}
