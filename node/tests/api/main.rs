//! The public Rust API of each release. The check is that this program compiles:
//! `cargo test --workspace --test api`.
//!
//! An error in a `shapes.rs` means that a released type gained a field or variant: see
//! `additions.rs`. An error in another included file means that a path, signature, field, trait or
//! array length was removed or changed. Restore it, for example with a re-export or a wrapper.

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

/// Names all fields of a struct or variant, or all variants of an enum. A pattern without `..`
/// compiles exactly if a literal with the same fields does.
macro_rules! exhaustive {
    ($($key:ident)::+; [$($field:tt)*] fields $path:path, $value:ident) => {
        if let $path { $($field: _),* } = $value {}
    };
    ($($key:ident)::+; [$($variant:ident)*] variants $path:path, $value:ident) => {{
        use $path as Enum;
        match *$value {
            $(Enum::$variant { .. } => {})*
        }
    }};
}

/// Defines the macro `$name`, which adds the listed members to a type's check and passes it on to
/// `$next`. `$d` must be a dollar sign, which a nested macro cannot write otherwise.
macro_rules! permit {
    ($d:tt $name:ident => $next:ident; $($($key:ident)::+: $($added:tt),+;)*) => {
        macro_rules! $name {
            $(($($key)::+; [$d($d member:tt)*] $d($d rest:tt)*) => {
                $next!($($key)::+; [$d($d member)* $($added)+] $d($d rest)*)
            };)*
            ($d($d check:tt)*) => { $next!($d($d check)*) };
        }
    };
}

include!("additions.rs");
include!("exceptions.rs");

macro_rules! recorded {
    ($commit:literal: $($name:ident)+) => {$(
        mod $name {
            use super::super::any;
            include!(concat!("../fixtures/release/", $commit, "/rust/", stringify!($name), ".rs"));
        }
    )+};
}

mod release_64a8e2b {
    macro_rules! shape {
        ($($check:tt)*) => { since_64a8e2b!($($check)*) };
    }
    recorded!("64a8e2b": types consensus subnet storage persist p2p chain node shapes);
}

/// Only the checks that the earlier release does not have.
mod release_3beb3b8f {
    macro_rules! shape {
        ($($check:tt)*) => { since_3beb3b8f!($($check)*) };
    }
    recorded!("3beb3b8f": types consensus subnet storage persist p2p chain node shapes);
    recorded!("3beb3b8f": base worker openai packs config api gateway explorer services http runtime);
    recorded!("3beb3b8f": testnet);
}

/// Only the checks that the earlier releases do not have.
mod release_aa083e49 {
    macro_rules! shape {
        ($($check:tt)*) => { with_additions!($($check)*) };
    }
    recorded!("aa083e49": types consensus subnet storage persist p2p chain node shapes);
    recorded!("aa083e49": base worker openai packs config api gateway explorer services http runtime);
    recorded!("aa083e49": sandbox testnet);
}

/// Only the checks that the earlier releases do not have.
mod release_244c934f {
    macro_rules! shape {
        ($($check:tt)*) => { with_additions!($($check)*) };
    }
    recorded!("244c934f": types consensus subnet storage persist p2p chain node shapes);
    recorded!("244c934f": base worker openai packs config api gateway explorer services http runtime);
    recorded!("244c934f": sandbox testnet subtensor);
}

/// Only the checks that the earlier releases do not have.
mod release_db92085a {
    macro_rules! shape {
        ($($check:tt)*) => { with_additions!($($check)*) };
    }
    recorded!("db92085a": types consensus subnet storage persist p2p chain node shapes);
    recorded!("db92085a": base worker openai packs config api gateway explorer services http runtime);
    recorded!("db92085a": sandbox testnet subtensor);
}

/// Only the checks that the earlier releases do not have.
mod release_df9ba83b {
    macro_rules! shape {
        ($($check:tt)*) => { with_additions!($($check)*) };
    }
    recorded!("df9ba83b": types consensus subnet storage persist p2p chain node shapes);
    recorded!("df9ba83b": base worker openai packs config api gateway explorer services http runtime);
    recorded!("df9ba83b": sandbox testnet subtensor sim sim_shapes);
}

/// Only the checks that the earlier releases do not have.
mod release_ad3de44f {
    macro_rules! shape {
        ($($check:tt)*) => { with_additions!($($check)*) };
    }
    recorded!("ad3de44f": types consensus subnet storage persist p2p chain node shapes);
    recorded!("ad3de44f": base worker openai packs config api gateway explorer services http runtime);
    recorded!("ad3de44f": project sandbox testnet subtensor sim sim_shapes arrays);
}

/// Hand-written checks, because the generated ones cover only the default features.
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
