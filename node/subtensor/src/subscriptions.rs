//! Subscriptions. Each remembers what it has sent and is polled for more, so nothing queues up behind
//! a slow client.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::chain::OUTAGE_GRACE;
use crate::endpoint::Endpoint;
use crate::error::{Result, RpcError};
use crate::lock;
use crate::rpc::hex;
use crate::wire::primitives::H256;

/// Maximum number of subscriptions per connection.
pub(crate) const SUBSCRIPTIONS_MAX: usize = 128;
const WATCHED_KEYS_MAX: usize = 512;
/// Maximum number of headers per poll. A subscriber that is further behind misses the older ones.
const HEADERS_MAX: u32 = 1_024;
/// Interval of `ready` updates for a watched extrinsic. A client resubmits after a minute of
/// silence.
const KEEP_ALIVE: Duration = Duration::from_secs(15);
const WATCHED_EPOCHS: u64 = 5;

/// The ids of one connection's subscriptions.
#[derive(Clone, Debug, Default)]
pub(crate) struct Session(Arc<Mutex<BTreeSet<String>>>);

impl Session {
    pub(crate) fn reserve(&self) -> Result<Slot> {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let mut ids = lock(&self.0);
        if ids.len() >= SUBSCRIPTIONS_MAX {
            return Err(RpcError::Limit("subscriptions", SUBSCRIPTIONS_MAX));
        }
        let id = format!("ganglion{:08}", NEXT.fetch_add(1, Ordering::Relaxed));
        ids.insert(id.clone());
        Ok(Slot { session: self.clone(), id })
    }

    pub(crate) fn cancel(&self, id: &str) -> bool {
        lock(&self.0).remove(id)
    }
}

pub(crate) struct Slot {
    session: Session,
    pub(crate) id: String,
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.session.cancel(&self.id);
    }
}

pub(crate) enum Topic {
    Heads {
        next: u32,
    },
    Storage {
        keys: Vec<Vec<u8>>,
        block: Option<u32>,
        sent: Value,
    },
    Extrinsic {
        hash: H256,
        since: Instant,
        reported: Option<Instant>,
    },
    /// The runtime version, which never changes and so is sent once.
    Version,
    Finished,
}

impl Topic {
    pub(crate) fn extrinsic(hash: H256) -> Self {
        Self::Extrinsic { hash, since: Instant::now(), reported: None }
    }

    pub(crate) fn storage(keys: Vec<Vec<u8>>) -> Result<Self> {
        match keys.len() {
            ..=WATCHED_KEYS_MAX => Ok(Self::Storage { keys, block: None, sent: Value::Null }),
            _ => Err(RpcError::Limit("keys in a subscription", WATCHED_KEYS_MAX)),
        }
    }

    fn poll(&mut self, endpoint: &Endpoint) -> Result<Vec<Value>> {
        let chain = &endpoint.chain;
        let head = chain.head();

        let last = match self {
            Self::Heads { next } => {
                let blocks = (*next).max(head.saturating_sub(HEADERS_MAX))..=head;
                let headers = blocks.map(|block| endpoint.header(block)).collect::<Result<_>>()?;
                *next = head + 1;
                return Ok(headers);
            }
            Self::Storage { block, .. } if *block == Some(head) => return Ok(Vec::new()),
            Self::Storage { keys, block, sent } => {
                let mut now = endpoint.changes(head, keys)?;
                let before = std::mem::replace(sent, now["changes"].take());
                *block = Some(head);
                let changed = (0..keys.len()).filter(|at| sent[at] != before[at]);
                now["changes"] = changed.map(|at| sent[at].clone()).collect();
                return Ok(if *sent == before { Vec::new() } else { vec![now] });
            }
            Self::Extrinsic { reported, .. }
                if reported.is_none_or(|at| at.elapsed() > KEEP_ALIVE) =>
            {
                *reported = Some(Instant::now());
                return Ok(vec!["ready".into()]);
            }
            Self::Extrinsic { hash, since, .. } => {
                let limit = OUTAGE_GRACE + Duration::from_millis(chain.epoch_ms() * WATCHED_EPOCHS);
                match chain.transactions(|tx| tx.hash == *hash).pop().map(|tx| tx.block) {
                    Some(Some(block)) if block <= head => {
                        let hash = hex(chain.hash(block)?.0);
                        vec![json!({"inBlock": hash}), json!({"finalized": hash})]
                    }
                    Some(_) if since.elapsed() < limit => return Ok(Vec::new()),
                    _ => {
                        endpoint.warn(
                            "an extrinsic was not certified in time. Check `ganglion status`.",
                        );
                        vec!["dropped".into()]
                    }
                }
            }
            Self::Version => vec![endpoint.version()],
            Self::Finished => Vec::new(),
        };

        // Subscriptions that go on have returned above.
        *self = Self::Finished;
        Ok(last)
    }
}

pub(crate) struct Subscription {
    pub(crate) slot: Slot,
    pub(crate) method: &'static str,
    pub(crate) topic: Topic,
}

impl Subscription {
    pub(crate) fn is_open(&self) -> bool {
        !matches!(self.topic, Topic::Finished) && lock(&self.slot.session.0).contains(&self.slot.id)
    }

    /// Returns the notifications since the last call. If the node is down, they are deferred to a
    /// later call.
    pub(crate) fn poll(&mut self, endpoint: &Endpoint) -> Vec<String> {
        let results = self.topic.poll(endpoint).unwrap_or_default();
        let notification = |result| {
            let params = json!({"subscription": self.slot.id, "result": result});
            json!({"jsonrpc": "2.0", "method": self.method, "params": params}).to_string()
        };
        results.into_iter().map(notification).collect()
    }
}
