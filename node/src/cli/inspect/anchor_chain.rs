//! The chain flags of `epoch prove` and `verify`, and their search for a trusted anchor.

use std::ops::RangeInclusive;
use std::sync::Arc;

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_chain::{Anchor, AnchorError, Effort, Finality, Found, Publisher, Searched, Wanted};
use ganglion_runtime::anchors::{chains, open_for_reading};
use ganglion_types::{Epoch, Hotkey, SubnetId};

use crate::cli::output;
use crate::config::{self, AnchorBackend, EvmConfig, SubstrateConfig, SubstratePlace};

/// Each search continues the one before. Together they take at most about two minutes. The last one
/// reads past an overlapping anchor of a second payer, at which the others stop.
const SEARCHES: [Effort; 5] =
    [Effort::Quick, Effort::Thorough, Effort::Thorough, Effort::Thorough, Effort::Lookup];

/// Flags that select a chain, and the publishers that are trusted on it.
#[derive(Debug, Args)]
pub(crate) struct ChainArgs {
    /// Trust the cuts that this account anchors, and accept no other's; repeat it, or use commas
    #[arg(
        long, value_name = "ADDRESS", requires = "anchor_rpc", value_parser = publisher,
        value_delimiter = ','
    )]
    pub(super) anchor_publisher: Vec<Publisher>,
    /// RPC URL of a chain node that you trust
    #[arg(long, value_name = "URL")]
    pub(super) anchor_rpc: Option<String>,
    /// Chain id of an EVM chain
    #[arg(long, value_name = "NUMBER", requires_all = ["anchor_rpc", "anchor_contract"])]
    anchor_chain_id: Option<u64>,
    /// Address of the anchor contract on the EVM chain
    #[arg(long, value_name = "ADDRESS", requires_all = ["anchor_rpc", "anchor_chain_id"])]
    anchor_contract: Option<String>,
    /// Treat an anchor as final after this many blocks, if the EVM node does not report finality
    #[arg(long, value_name = "BLOCKS", requires_all = ["anchor_rpc", "anchor_contract"])]
    anchor_blocks: Option<u64>,
    /// Genesis hash of a Substrate chain
    #[arg(long, value_name = "HASH", requires = "anchor_rpc", conflicts_with = "anchor_contract")]
    anchor_genesis: Option<String>,
}

fn publisher(text: &str) -> Result<Publisher, &'static str> {
    let text = ganglion_base::text::trim(text);
    let evm = hex::decode(text.trim_start_matches("0x"))
        .ok()
        .filter(|bytes| [20, 32].contains(&bytes.len()));
    let bytes = evm.or_else(|| text.parse().ok().map(|key: Hotkey| key.as_bytes().to_vec()));
    bytes.and_then(|bytes| Publisher::new(&bytes)).ok_or("expected an EVM or SS58 address")
}

/// Runs requests to a chain.
pub(super) fn block_on<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let failed =
        |error: std::io::Error| Failure::environment(Code::CHAIN_UNREACHABLE, error.to_string());
    runtime.map_err(failed)?.block_on(work)
}

pub(super) fn chain_failure(error: AnchorError) -> Failure {
    let message = error.to_string();
    let failure = match error {
        AnchorError::WrongChain { .. } => Failure::input(Code::CHAIN_OTHER, message),
        AnchorError::Mismatch(_) => return Failure::check(Code::CHAIN_MISMATCH, message),
        _ if error.is_transient() => Failure::environment(Code::CHAIN_UNREACHABLE, message),
        _ => Failure::input(Code::CHAIN_REFUSED, message),
    };
    failure.with_hint(
        "Check --anchor-rpc, and compare the other flags with the chain in a validator's \
         `ganglion anchor status`.",
    )
}

impl ChainArgs {
    /// Opens the chain that the flags select, for anchors of epochs up to `until`. Files are
    /// untrusted, so they must not choose the chain.
    pub(super) fn open(&self, until: Epoch) -> Result<Arc<dyn Anchor>, Failure> {
        let rpc = self.anchor_rpc.clone().unwrap_or_default();
        let invalid = |value: &str, what: &str, rule: String| {
            let message = format!("invalid {what} {value:?}: it {rule}");
            Failure::input(Code::CHAIN_VALUE, message)
        };
        let backend = if let Some(genesis) = &self.anchor_genesis {
            let hash = config::genesis(genesis);
            let genesis = hash.map_err(|rule| invalid(genesis, "block hash", rule))?;
            AnchorBackend::Substrate(SubstrateConfig {
                rpc,
                genesis,
                place: SubstratePlace::Remark,
            })
        } else if let (Some(address), Some(chain_id)) =
            (&self.anchor_contract, self.anchor_chain_id)
        {
            let contract = config::contract(address);
            let contract = contract.map_err(|rule| invalid(address, "contract address", rule))?;
            AnchorBackend::Evm(EvmConfig {
                rpc,
                chain_id,
                contract,
                key_file: None,
                from_block: 0,
                fee_cap_gwei: 0,
                final_after: self.anchor_blocks,
            })
        } else {
            let message = "the anchor's chain is not specified";
            return Err(Failure::input(Code::CHAIN_UNNAMED, message));
        };

        if let Some(warning) = chains::warning(&backend) {
            output::note(warning);
        }
        open_for_reading(&backend, Wanted { publishers: self.anchor_publisher.clone(), until })
            .map_err(|error| Failure::input(Code::CHAIN_ADDRESS, error.to_string()))
    }

    /// Returns the trusted final anchors that end in one of `epochs`, the latest epoch first.
    ///
    /// # Errors
    /// Fails with the reason if there is none.
    pub(super) async fn find(
        &self,
        chain: &dyn Anchor,
        subnet: SubnetId,
        epochs: RangeInclusive<Epoch>,
    ) -> Result<Vec<Found>, Failure> {
        if self.anchor_publisher.is_empty() {
            let message = "--anchor-rpc needs --anchor-publisher, because anyone can anchor a cut";
            return Err(Failure::input(Code::USAGE, message).with_hint(
                "Name the validators' accounts that you trust. Each one's `ganglion anchor status` \
                 shows its publisher.",
            ));
        }

        let mut searched = Searched { found: Vec::new(), complete: false };
        for effort in SEARCHES {
            searched = chain.search(subnet, epochs.clone(), effort).await.map_err(chain_failure)?;
            searched.found.retain(|anchor| self.anchor_publisher.contains(&anchor.publisher));

            let mut usable = searched.found.clone();
            usable.retain(|anchor| {
                anchor.finality == Finality::Final && epochs.contains(&anchor.payload.last())
            });
            usable.sort_by_key(|anchor| (std::cmp::Reverse(anchor.payload.last()), anchor.point));
            if !usable.is_empty() {
                return Ok(usable);
            }

            if effort == Effort::Quick && searched.found.is_empty() {
                self.check_contract(chain).await?;
            }
            if effort == Effort::Quick && !searched.complete {
                output::note("Searching older blocks, for up to two minutes.");
            }
        }
        Err(not_found(&searched, &epochs))
    }

    /// Refuses a wrong EVM chain or contract, which a search takes for one without anchors.
    async fn check_contract(&self, chain: &dyn Anchor) -> Result<(), Failure> {
        if self.anchor_contract.is_some()
            && let Some(reason) = chain.survey().await.map_err(chain_failure)?.warning
        {
            return Err(Failure::input(Code::CHAIN_VALUE, reason.to_string())
                .with_hint("Give --anchor-contract the validators' setting anchor_contract."));
        }
        Ok(())
    }
}

fn not_found(searched: &Searched, epochs: &RangeInclusive<Epoch>) -> Failure {
    let epoch = epochs.start();
    let missing = |message: String| Failure::check(Code::ANCHOR_MISSING, message);
    match searched.found.iter().map(|anchor| anchor.payload.last()).min() {
        Some(last) if epochs.contains(&last) => {
            missing(format!("the anchor up to epoch {last} is not final yet")).with_hint(
                "Repeat the command when its block is final. If the EVM chain reports no finality, \
                 give --anchor-blocks.",
            )
        }
        Some(last) => {
            missing(format!("the trusted anchor of epoch {epoch} ends with the later epoch {last}"))
                .with_hint(format!(
                    "The proof must start from that cut: run `ganglion epoch prove` with these \
                 --anchor flags, on a node that has epoch {last}."
                ))
        }
        None if searched.complete => {
            missing(format!("found no anchor of epoch {epoch} from --anchor-publisher"))
        }
        None => Failure::environment(
            Code::ANCHOR_MISSING,
            format!(
                "found no anchor of epoch {epoch} from --anchor-publisher in the newest blocks; the \
                 older ones are too many, or the chain's node lacks them"
            ),
        ),
    }
}
