//! Connects to the external chain named in the settings. Each chain is a Cargo feature.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use ed25519_dalek::SigningKey;
use ganglion_chain::Anchor;
use ganglion_config::settings::{AnchorBackend, EvmConfig, SubstrateConfig};

use super::StartError;

/// Options for opening a chain backend.
#[derive(Clone, Copy, Debug)]
pub struct Options<'a> {
    /// How long a rate-limited request is retried.
    pub patience: Duration,
    /// Lowest tip on an EVM chain, in wei per unit of gas.
    pub tip_floor: u128,
    /// Directory for the search index; without it, the index stays in memory.
    pub dir: Option<&'a Path>,
}

impl Options<'_> {
    /// Options for a one-off command, which cannot retry later and may share a rate limit with a
    /// node.
    pub const COMMAND: Self = Self { patience: Duration::from_secs(120), tip_floor: 0, dir: None };
    /// Options for a diagnostic check, which should report a rate limit rather than wait.
    pub const CHECK: Self = Self { patience: Duration::from_secs(8), ..Self::COMMAND };
}

/// Opens the configured chain without sending a request. `hotkey` signs on a Substrate chain;
/// without it, anchors there are only read.
///
/// # Errors
/// An invalid key or address, an unusable index file, or a chain that this program was built without.
pub fn open(
    backend: &AnchorBackend,
    hotkey: Option<&SigningKey>,
    options: Options<'_>,
) -> Result<Arc<dyn Anchor>, StartError> {
    match backend {
        AnchorBackend::Evm(config) => open_evm(config, options),
        AnchorBackend::Substrate(config) => open_substrate(config, hotkey, options),
        AnchorBackend::None | AnchorBackend::Embedded => {
            Err(StartError::Key("no chain is configured".into()))
        }
    }
}

#[cfg(any(feature = "evm", feature = "substrate"))]
fn index_file(dir: &Path, anchor: &dyn Anchor) -> Result<Box<super::PaperFile>, StartError> {
    Ok(Box::new(super::PaperFile::open(&super::file::path(dir, anchor.chain(), "index"))?))
}

/// Returns a warning if the connection to the chain's RPC endpoint is insecure.
pub fn warning(backend: &AnchorBackend) -> Option<&'static str> {
    match backend {
        #[cfg(feature = "evm")]
        AnchorBackend::Evm(config) => plaintext_warning(&config.rpc),
        _ => None,
    }
}

#[cfg(feature = "evm")]
fn open_evm(config: &EvmConfig, options: Options<'_>) -> Result<Arc<dyn Anchor>, StartError> {
    Ok(Arc::new(evm(config, options)?))
}

#[cfg(not(feature = "evm"))]
const fn open_evm(_: &EvmConfig, _: Options<'_>) -> Result<Arc<dyn Anchor>, StartError> {
    Err(StartError::NotBuilt("evm"))
}

#[cfg(feature = "substrate")]
fn open_substrate(
    config: &SubstrateConfig,
    hotkey: Option<&SigningKey>,
    options: Options<'_>,
) -> Result<Arc<dyn Anchor>, StartError> {
    Ok(Arc::new(substrate(config, hotkey, options)?))
}

#[cfg(not(feature = "substrate"))]
const fn open_substrate(
    _: &SubstrateConfig,
    _: Option<&SigningKey>,
    _: Options<'_>,
) -> Result<Arc<dyn Anchor>, StartError> {
    Err(StartError::NotBuilt("substrate"))
}

/// Opens the backend of an EVM chain.
///
/// # Errors
/// If the key file or the settings cannot be used.
#[cfg(feature = "evm")]
pub fn evm(
    config: &EvmConfig,
    options: Options<'_>,
) -> Result<ganglion_chain::evm::Evm, StartError> {
    use ganglion_chain::evm::{Evm, EvmFinality, EvmKey, EvmSettings};
    let key = match &config.key_file {
        None => None,
        Some(path) => {
            let text = ganglion_config::keys::read_secret(path)
                .map_err(|error| StartError::Key(error.to_string()))?;
            let key = EvmKey::from_hex(&text).ok_or_else(|| {
                StartError::Key(format!(
                    "{} does not contain a hex-encoded secp256k1 key",
                    path.display()
                ))
            })?;
            Some(key)
        }
    };

    let settings = EvmSettings {
        rpc: config.rpc.clone(),
        chain_id: config.chain_id,
        contract: config.contract,
        from_block: config.from_block,
        fee_cap: u128::from(config.fee_cap_gwei) * 1_000_000_000,
        finality: config.final_after.map_or(EvmFinality::Finalized, EvmFinality::Blocks),
    };
    let evm = Evm::new(settings, key)?;
    let evm = evm.with_tip_floor(options.tip_floor).with_patience(options.patience);
    let Some(dir) = options.dir else { return Ok(evm) };
    let index = index_file(dir, &evm)?;
    Ok(evm.with_index(index))
}

/// Opens the backend of a Substrate chain. It signs with `key`, and is read-only without one.
#[cfg(feature = "substrate")]
pub(super) fn substrate(
    config: &SubstrateConfig,
    key: Option<&SigningKey>,
    options: Options<'_>,
) -> Result<ganglion_chain::substrate::Substrate, StartError> {
    use ganglion_chain::substrate::{ERA, Place, Settings, Substrate};
    use ganglion_config::settings::SubstratePlace;
    let place = match config.place {
        SubstratePlace::Remark => Place::Remark,
        SubstratePlace::Commitment(netuid) => Place::Commitment { netuid },
        SubstratePlace::Both(netuid) => Place::Both { netuid },
    };
    let settings = Settings {
        url: config.rpc.clone(),
        genesis: config.genesis,
        place,
        era: ERA,
        lookback: ganglion_chain::limits::LOOKBACK_BLOCKS,
    };
    let substrate = Substrate::new(&settings, key.cloned())?.with_patience(options.patience);
    let Some(dir) = options.dir else { return Ok(substrate) };
    let index = index_file(dir, &substrate)?;
    Ok(substrate.with_index(index))
}

/// Returns a warning if `rpc` is a remote URL without TLS. The warning omits the URL, which often
/// contains an API key.
#[cfg(feature = "evm")]
fn plaintext_warning(rpc: &str) -> Option<&'static str> {
    ganglion_chain::evm::is_open(rpc)?.then_some(
        "the connection to the remote chain node is not encrypted: anyone on the network path can read and change its responses; use an https:// address",
    )
}
