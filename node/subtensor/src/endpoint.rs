//! The endpoint's options, and the state that its connections share.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock};

use crate::chain::Chain;
use crate::dispatch::Activity;
use crate::error::{Result, RpcError, printable};
use crate::lock;
use crate::node::Node;
use crate::nonces::Nonces;
use crate::runtime::Runtime;
use crate::wire::primitives::AccountId32;

/// Distinct warnings per epoch.
const WARNINGS_MAX: usize = 8_192;

/// How a subnet is presented.
#[derive(Clone, Debug)]
pub struct Options {
    /// The Ganglion hotkey that the endpoint acts for.
    pub key: [u8; 32],
    /// The subnet's number; by default the first that a client names.
    pub netuid: Option<u16>,
    /// Blocks per epoch, at least 1.
    pub tempo: u16,
    /// Whether axons must be on loopback. Otherwise they must not be.
    pub loopback: bool,
    /// The addresses that clients see instead of the ledger's.
    pub aliases: BTreeMap<[u8; 32], [u8; 32]>,
    /// Where nonces are stored.
    pub dir: PathBuf,
}

impl Options {
    /// The blocks in so many epochs, which is also the first block with that epoch's state.
    pub(crate) fn blocks(&self, epochs: u64) -> u64 {
        epochs.saturating_mul(self.tempo.into())
    }

    pub(crate) fn shown(&self, address: &str) -> AccountId32 {
        let account = AccountId32::parse(address).unwrap_or_default();
        self.aliases.get(&account.0).copied().map_or(account, AccountId32)
    }

    pub(crate) fn in_ledger(&self, shown: AccountId32) -> AccountId32 {
        let alias = self.aliases.iter().find(|(_, alias)| **alias == shown.0);
        alias.map_or(shown, |(address, _)| AccountId32(*address))
    }
}

/// A subnet that looks like a chain.
#[derive(Debug)]
pub struct Endpoint {
    pub(crate) chain: Chain,
    pub(crate) runtime: Runtime,
    /// Held from the check of an extrinsic's nonce to the end of its dispatch.
    pub(crate) submitting: Mutex<()>,
    pub(crate) nonces: Nonces,
    pub(crate) activity: Mutex<Activity>,
    first_netuid: OnceLock<u16>,
    /// An epoch, and the warnings that were shown in it.
    warned: Mutex<(u64, BTreeSet<String>)>,
}

impl Endpoint {
    /// Reads the node's state, and fails if it does not answer.
    pub fn new(node: Arc<dyn Node>, options: Options) -> Result<Self> {
        let nonces = Nonces::open(&options.dir);
        if matches!(nonces, Nonces::InMemory { .. }) {
            let dir = options.dir.display();
            node.warn(&format!(
                "cannot write {dir}, so nonces start at the time: run only one endpoint"
            ));
        }
        let chain = Chain::connect(node, options)?;
        Ok(Self {
            runtime: Runtime::new(chain.block_ms()),
            activity: Mutex::new(Activity::new(&chain)),
            chain,
            nonces,
            submitting: Mutex::default(),
            first_netuid: OnceLock::new(),
            warned: Mutex::default(),
        })
    }

    /// The address under which clients see the endpoint's key, if it holds a uid.
    #[must_use]
    pub fn hotkey(&self) -> Option<String> {
        self.chain.latest().by_key(self.chain.options.key).map(|own| own.hotkey.to_string())
    }

    /// Follows the node, and returns how long to wait before the next call.
    pub(crate) fn poll(&self) -> std::time::Duration {
        let pause = self.chain.poll();
        self.report_lost_records();
        pause
    }

    pub(crate) fn netuid(&self) -> u16 {
        self.chain.options.netuid.or_else(|| self.first_netuid.get().copied()).unwrap_or(1)
    }

    /// Whether a client means this subnet. Unless the number was configured, the first one counts,
    /// and another is an error: "no such subnet" would hide that the wrong one came first.
    pub(crate) fn has_netuid(&self, netuid: u16) -> Result<bool> {
        if netuid == 0 || self.chain.options.netuid.is_some() {
            let own = self.netuid();
            if ![0, own].contains(&netuid) {
                self.warn(&format!(
                    "this subnet has netuid {own}, but a client asked for another ({netuid})"
                ));
            }
            return Ok(netuid == own);
        }
        match *self.first_netuid.get_or_init(|| netuid) {
            first if first == netuid => Ok(true),
            first => Err(RpcError::Unsupported(
                format!("netuid={netuid}"),
                format!("the node has one subnet, which a client first called {first}"),
            )),
        }
    }

    /// Like [`Self::has_netuid`], for requests that a chain would answer for its root network.
    pub(crate) fn has_mechanism(&self, netuid: u16, mechanism: u8) -> Result<bool> {
        let (name, reason) = match (netuid, mechanism) {
            (0, _) => ("netuid=0".into(), "there is no root network"),
            (_, 0) => return self.has_netuid(netuid),
            _ => (format!("mechid={mechanism}"), "there is only mechanism 0"),
        };
        Err(RpcError::Unsupported(name, reason.into()))
    }

    /// Shows each warning once per epoch.
    pub(crate) fn warn(&self, text: &str) {
        let (epoch, text) = (self.chain.latest().epoch, printable(text));
        let mut warned = lock(&self.warned);
        if warned.0 != epoch {
            *warned = (epoch, BTreeSet::new());
        }
        if warned.1.len() < WARNINGS_MAX && warned.1.insert(text.clone()) {
            drop(warned);
            self.chain.node.warn(&text);
        }
    }
}
