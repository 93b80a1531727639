//! Defines the anchor settings and checks that they are consistent.

use std::path::PathBuf;
use std::time::Duration;

use ganglion_types::Hotkey;

use super::declarations::{
    ANCHOR, ANCHOR_CHAIN_ID, ANCHOR_CONTRACT, ANCHOR_DAILY_BUDGET, ANCHOR_EVERY, ANCHOR_FEE_CAP,
    ANCHOR_FINALITY, ANCHOR_FROM_BLOCK, ANCHOR_GENESIS, ANCHOR_KEY_FILE, ANCHOR_NETUID,
    ANCHOR_PLACE, ANCHOR_PUBLISHERS, ANCHOR_RPC, ANCHOR_TAKEOVER, ANCHOR_TIP_FLOOR,
};
use super::resolve::{Resolver, Violation, number};
use super::table::Setting;

/// Where and how epochs are anchored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AnchorConfig {
    /// The backend that stores the anchors.
    pub backend: AnchorBackend,
    /// Number of pending epochs that triggers an anchor.
    pub every: u64,
    /// How long this node waits, per validator with more stake, before it publishes an anchor
    /// itself.
    pub takeover: Duration,
}

/// Limits on the fees of anchors.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AnchorFees {
    /// Lowest tip on an EVM chain, in wei per unit of gas.
    pub tip_floor: u128,
    /// Maximum spending in 24 hours, in the chain's smallest unit.
    pub daily_budget: Option<u128>,
}

/// The backend that stores anchors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AnchorBackend {
    /// Anchoring is disabled.
    None,
    /// The node's own witness log.
    Embedded,
    /// A contract of an EVM chain.
    Evm(EvmConfig),
    /// A Substrate chain.
    Substrate(SubstrateConfig),
}

/// Settings for anchoring on a Substrate chain, with the node's hotkey as the account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubstrateConfig {
    /// URL of the chain's RPC endpoint.
    pub rpc: String,
    /// Hash of the chain's first block.
    pub genesis: [u8; 32],
    /// How anchors are stored on the chain.
    pub place: SubstratePlace,
}

/// How anchors are stored on a Substrate chain. The number is the netuid of the subtensor subnet
/// that receives commitments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SubstratePlace {
    /// In a `System::remark`.
    Remark,
    /// In the hotkey's commitment on subtensor.
    Commitment(u16),
    /// In a remark and a commitment, in one transaction.
    Both(u16),
}

/// Settings for anchoring in a contract on an EVM chain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EvmConfig {
    /// URL of the chain's RPC endpoint.
    pub rpc: String,
    /// The EVM chain id.
    pub chain_id: u64,
    /// Address of the anchor contract.
    pub contract: [u8; 20],
    /// File with the key that pays the fees. Without it, the node only reads anchors.
    pub key_file: Option<PathBuf>,
    /// The block in which the contract was deployed.
    pub from_block: u64,
    /// Maximum fee per unit of gas, in gwei.
    pub fee_cap_gwei: u64,
    /// Confirmations after which a block counts as final; `None` uses the chain's finalized block.
    pub final_after: Option<u64>,
}

impl Resolver<'_> {
    /// Resolves the backend, the fee limits and the accepted publishers.
    pub(super) fn anchoring(&mut self) -> (Option<AnchorConfig>, AnchorFees, Vec<Vec<u8>>) {
        (self.anchor(), self.anchor_fees(), self.anchor_publishers())
    }

    fn anchor(&mut self) -> Option<AnchorConfig> {
        let word = self.backend_name();
        // Check the URL against the requested backend, even if this build does not support it.
        let requested = self.last_value(&ANCHOR);
        let rpc = self.single(&ANCHOR_RPC, |text| match requested.as_str() {
            "substrate" => socket_url(text),
            _ => url(text, &["https://", "http://"]),
        });
        let genesis = self.single(&ANCHOR_GENESIS, genesis);
        let place = self.single(&ANCHOR_PLACE, |text| match text {
            "remark" | "commitment" | "both" => Ok(text.to_owned()),
            _ => Err("must be remark, commitment or both".into()),
        });
        let netuid = self.single(&ANCHOR_NETUID, |text| number(text, 0, u16::MAX.into()));
        let chain_id = self.single(&ANCHOR_CHAIN_ID, |text| number(text, 1, u32::MAX));
        let contract = self.single(&ANCHOR_CONTRACT, contract);
        let key_file = self.single(&ANCHOR_KEY_FILE, |text| Ok(text.to_owned()));
        let key_file = self.path(&ANCHOR_KEY_FILE, key_file);
        let from_block = self.single(&ANCHOR_FROM_BLOCK, |text| number(text, 0, u32::MAX));
        let fee_cap = self.single(&ANCHOR_FEE_CAP, |text| number(text, 1, 1_000_000));
        let finality = self.single(&ANCHOR_FINALITY, |text| match text {
            "finalized" => Ok(None),
            blocks => number(blocks, 1, 100_000).map(|blocks| Some(blocks.into())),
        });
        let every = self.single(&ANCHOR_EVERY, |text| number(text, 1, 4_096))?;
        let takeover = self.single(&ANCHOR_TAKEOVER, |text| number(text, 1, 86_400))?;
        let backend = match word?.as_str() {
            "none" => AnchorBackend::None,
            "embedded" => AnchorBackend::Embedded,
            "substrate" => {
                let rpc = self.required(&ANCHOR_RPC, rpc);
                let genesis = self.required(&ANCHOR_GENESIS, genesis);
                let place = self.place(&place?, netuid)?;
                AnchorBackend::Substrate(SubstrateConfig { rpc: rpc?, genesis: genesis?, place })
            }
            _ => {
                let rpc = self.required(&ANCHOR_RPC, rpc);
                let chain_id = self.required(&ANCHOR_CHAIN_ID, chain_id);
                let contract = self.required(&ANCHOR_CONTRACT, contract);
                AnchorBackend::Evm(EvmConfig {
                    rpc: rpc?,
                    chain_id: chain_id?.into(),
                    contract: contract?,
                    key_file,
                    from_block: from_block?.into(),
                    fee_cap_gwei: fee_cap?.into(),
                    final_after: finality?,
                })
            }
        };
        let takeover = Duration::from_secs(takeover.into());
        Some(AnchorConfig { backend, every: every.into(), takeover })
    }

    /// Reads the setting `anchor`, and checks that this build supports that backend.
    fn backend_name(&mut self) -> Option<String> {
        let (name, is_built) = self.single(&ANCHOR, |text| match text {
            "embedded" | "none" => Ok((text.to_owned(), true)),
            "evm" => Ok((text.to_owned(), cfg!(feature = "evm"))),
            "substrate" => Ok((text.to_owned(), cfg!(feature = "substrate"))),
            _ => Err("must be embedded, evm, substrate or none".into()),
        })?;
        if !is_built {
            let violation = Violation::missing_feature(&name, "chains", "the embedded anchor");
            self.problem(&ANCHOR, &self.source(&ANCHOR), &name, violation);
        }
        is_built.then_some(name)
    }

    /// Resolves the fee limits. Must be called after [`Self::anchor`], which reads the fee cap.
    /// Invalid values are recorded as problems.
    fn anchor_fees(&mut self) -> AnchorFees {
        let cap = self.last_value(&ANCHOR_FEE_CAP).parse::<u128>();
        let cap = cap.map_or(u128::MAX, |gwei| gwei.saturating_mul(1_000_000_000));
        let tip_floor = self.single(&ANCHOR_TIP_FLOOR, |text| match text.parse() {
            Ok(wei) if wei <= cap => Ok(wei),
            Ok(_) => Err(format!("must not exceed anchor_fee_cap, which is {cap} wei")),
            Err(_) => Err("must be a whole number of wei".into()),
        });
        let daily_budget = self.single(&ANCHOR_DAILY_BUDGET, |text| match (text, text.parse()) {
            ("none", _) => Ok(None),
            (_, Ok(amount)) => Ok(Some(amount)),
            _ => Err("must be none or a whole number of the chain's smallest unit".into()),
        });
        AnchorFees { tip_floor: tip_floor.unwrap_or(0), daily_budget: daily_budget.flatten() }
    }

    /// Resolves `anchor_publishers`. Must be called after [`Self::anchor`], which reads the backend.
    fn anchor_publishers(&mut self) -> Vec<Vec<u8>> {
        let backend = self.last_value(&ANCHOR);
        self.list(&ANCHOR_PUBLISHERS, 0, 256, |text| {
            let evm = contract(text).map(Vec::from);
            match backend.as_str() {
                "evm" => evm,
                "substrate" => substrate_account(text),
                _ => substrate_account(text).or(evm),
            }
        })
    }

    /// Resolves `anchor_place`. Commitments require a netuid; remarks do not.
    fn place(&mut self, word: &str, netuid: Option<u32>) -> Option<SubstratePlace> {
        if word == "remark" {
            return Some(SubstratePlace::Remark);
        }
        let netuid = u16::try_from(self.required(&ANCHOR_NETUID, netuid)?).ok()?;
        Some(match word {
            "both" => SubstratePlace::Both(netuid),
            _ => SubstratePlace::Commitment(netuid),
        })
    }

    /// Returns `value`, and records a problem if `setting`, which the chosen backend requires, is
    /// unset.
    fn required<T>(&mut self, setting: &Setting, value: Option<T>) -> Option<T> {
        if value.is_none() && self.last_value(setting).is_empty() {
            let source = self.source(&ANCHOR);
            let chosen = self.last_value(&ANCHOR);
            self.problem(setting, &source, "", format!("is needed for anchor = {chosen:?}"));
        }
        value
    }
}

impl super::Config {
    /// Returns the addresses in the setting `anchor_publishers`.
    #[must_use]
    pub fn anchor_publishers(&self) -> &[Vec<u8>] {
        &self.anchor_publishers
    }
}

fn substrate_account(text: &str) -> Result<Vec<u8>, String> {
    let account = text.parse().map(|key: Hotkey| *key.as_bytes()).or_else(|_| genesis(text));
    account.map(Vec::from).map_err(|rule| format!("{rule}, or an SS58 address"))
}

/// Validates the WebSocket URL of a Substrate node.
pub(super) fn socket_url(text: &str) -> Result<String, String> {
    url(text, &["ws://", "wss://"])
}

fn url(text: &str, schemes: &[&str]) -> Result<String, String> {
    let fits = schemes.iter().any(|scheme| text.starts_with(scheme));
    fits.then(|| text.to_owned()).ok_or_else(|| format!("must begin with {}", schemes.join(" or ")))
}

/// Parses a 32-byte genesis hash from hex.
pub fn genesis(text: &str) -> Result<[u8; 32], String> {
    let bytes = hex::decode(text.strip_prefix("0x").unwrap_or(text)).ok();
    let bytes = bytes.and_then(|bytes| <[u8; 32]>::try_from(bytes).ok());
    bytes.ok_or_else(|| "must be 0x and 64 hexadecimal digits".into())
}

/// Parses a 20-byte contract address from hex.
pub fn contract(text: &str) -> Result<[u8; 20], String> {
    let bytes = hex::decode(text.strip_prefix("0x").unwrap_or(text)).ok();
    let bytes = bytes.and_then(|bytes| <[u8; 20]>::try_from(bytes).ok());
    bytes.ok_or_else(|| "must be 0x and 40 hexadecimal digits".into())
}
