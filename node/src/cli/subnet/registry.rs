//! `[registry]` in `subnet new`.

use clap::Args;
use ganglion_types::{Digest, RegistrySource};

use crate::config;

/// The flags that make a subnet follow another chain's registry.
#[derive(Debug, Args)]
#[group(skip)]
pub(super) struct RegistryFlags {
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
        let (genesis, netuid) = (Digest::new(self.registry_genesis?), self.registry_netuid?);
        Some(RegistrySource { genesis, netuid, every: self.registry_every })
    }
}
