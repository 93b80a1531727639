//! The release's public Rust API. The check is that this module compiles.
//!
//! An error in an included file means that a path, signature, field or trait of the release was
//! removed or changed. Restore it, for example with a re-export or a wrapper.

#![allow(unused, irrefutable_let_patterns, deprecated, clippy::all, reason = "generated code")]
#![allow(let_underscore_lock, clippy::pedantic, clippy::nursery, reason = "generated code")]

/// Stands for a value of any type in code that never runs.
fn any<T>() -> T {
    unreachable!()
}

/// Makes a type an error, for traits that require it.
macro_rules! error {
    ($name:ident) => {
        impl std::error::Error for $name {}
        impl std::fmt::Display for $name {
            fn fmt(&self, _: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                any()
            }
        }
    };
}

macro_rules! recorded {
    ($name:ident) => {
        mod $name {
            use super::any;
            include!(concat!("../../fixtures/release/rust/", stringify!($name), ".rs"));
        }
    };
}

recorded!(types);
recorded!(consensus);
recorded!(subnet);
recorded!(storage);
recorded!(persist);
recorded!(p2p);
recorded!(chain);
recorded!(node);

/// Not generated: rustdoc's JSON was made with the default features.
#[cfg(feature = "evm")]
mod evm {
    use std::time::Duration;

    use ganglion_chain::evm::{Address, Evm, EvmFinality, EvmKey, EvmSettings, is_open};
    use ganglion_chain::{Anchor, AnchorError};

    async fn calls(settings: EvmSettings, evm: &Evm) {
        let _: Option<EvmKey> = EvmKey::new(&[0; 32]).or(EvmKey::from_hex(""));
        let _: fn(&EvmKey) -> Address = EvmKey::address;
        let _: Option<bool> = is_open("");
        let _: Result<Evm, AnchorError> = Evm::new(settings.clone(), None::<EvmKey>);
        let _: Result<Evm, AnchorError> = Evm::recorded(settings.clone(), None, vec![vec![0_u8]]);
        let _: Result<(Address, u64), AnchorError> = evm.deploy(0_u32, Duration::ZERO).await;
        let _: &dyn Anchor = evm;
        let EvmSettings { rpc, chain_id, contract, from_block, fee_cap, finality, .. } = settings;
        let _: (String, u64, [u8; 20], u64, u128) = (rpc, chain_id, contract, from_block, fee_cap);
        let _ = [finality, EvmFinality::Finalized, EvmFinality::Blocks(0_u64)];
    }
}

#[cfg(feature = "substrate")]
mod substrate {
    use std::num::NonZeroU64;

    use ganglion_chain::substrate::{ERA, Place, RegistryReader, Settings, Substrate};
    use ganglion_chain::{Anchor, AnchorError};
    use ganglion_types::ExternalRegistry;

    async fn calls(settings: Settings, substrate: &Substrate, reader: &RegistryReader) {
        let key = None::<ed25519_dalek::SigningKey>;
        let _: Result<Substrate, AnchorError> = Substrate::new(&settings, key);
        let _: &dyn Anchor = substrate;
        let _: Result<RegistryReader, AnchorError> =
            RegistryReader::new("", [0; 32], 0_u16, NonZeroU64::MIN);
        let _: Result<ExternalRegistry, AnchorError> = reader.newest().await;
        let _: Result<ExternalRegistry, AnchorError> = reader.at(0_u64).await;
        let Settings { url, genesis, place, era, lookback, .. } = settings;
        let _: (String, [u8; 32], u64, u64, u64) = (url, genesis, era, lookback, ERA);
        let _: Option<u16> = place.netuid();
        let _ = [Place::Remark, Place::Commitment { netuid: 0 }, Place::Both { netuid: 0 }];
    }
}
