//! `[registry]` in `subnet new`, and the warnings for a subnet that follows a chain.

use clap::Args;
use ganglion_api::types::Revisions;
use ganglion_types::extensions::Rules;
use ganglion_types::parameters::Declaration;
use ganglion_types::{Change, Digest, Manifest, RegistrySource};

use crate::cli::output;
use crate::config;

const BURN_COST: &str = "on subtensor, burning the miners' pay reduces the TAO of the whole subnet, \
    by about the burned share or more. Burn only if that is worth it.";
const FULL_BURN: &str = "without a leader all of the miners' pay is burned, and subtensor then gives \
    the subnet no TAO. To avoid that, all validators must publish with --on-full-burn incentives.";
const NO_VOTES: &str = "under rules = 1 only the chain's coldkeys vote on revisions, and sr25519 \
    coldkeys cannot. To let node keys vote, launch the subnet with the newest rules.";

/// The flags that make a subnet follow another chain's registry.
#[derive(Debug, Args)]
#[group(skip)]
pub(crate) struct RegistryFlags {
    /// Take participants and stake from this subnet of a subtensor chain
    #[arg(long, value_name = "NUMBER", requires = "registry_genesis")]
    registry_netuid: Option<u16>,
    /// Hash of that chain's block 0
    #[arg(long, value_name = "HASH", value_parser = config::genesis, requires = "registry_netuid")]
    registry_genesis: Option<[u8; 32]>,
    /// Blocks between two readings of the registry
    #[arg(long, value_name = "BLOCKS", default_value_t = 100, requires = "registry_netuid")]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=200))]
    registry_every: u64,
}

impl RegistryFlags {
    pub(super) fn source(&self) -> Option<RegistrySource> {
        let genesis = Digest::new(self.registry_genesis?);
        let netuid = self.registry_netuid?;
        Some(RegistrySource { genesis, netuid, every: self.registry_every })
    }
}

/// Returns the warnings for a subnet that follows a chain.
pub(super) fn warnings(manifest: &Manifest) -> Vec<String> {
    let extensions = &manifest.hyperparameters.extensions;
    let burns = extensions.payout.is_some_and(|rules| rules.burn > 0 || rules.burn_uid.is_some());
    let all = [
        (burns, BURN_COST),
        (extensions.leader_rule().is_some(), FULL_BURN),
        (extensions.rules < Rules::V2, NO_VOTES),
    ];
    let found = all.into_iter().filter(|(applies, _)| *applies && manifest.registry.is_some());
    found.map(|(_, text)| text.to_owned()).collect()
}

/// Warns of changes that cost the subnet TAO.
pub(crate) fn warn_of_revision(report: &Revisions, changes: &[Change]) {
    const COSTLY: [(u32, &str); 2] = [
        (Declaration::known("payout.burn").number, BURN_COST),
        (Declaration::known("payout.leader").number, FULL_BURN),
    ];
    for (number, text) in COSTLY {
        if report.follows_registry
            && changes.iter().any(|change| change.parameter == number && change.value > 0)
        {
            output::note(&format!("Warning: {text}"));
        }
    }
}
