//! Offline tests of the subnet owner's settings. They extend the metadata of spec version 461 with
//! the two storage items of newer runtimes.

use std::assert_matches;
use std::num::NonZeroU64;

use scale_info::form::PortableForm;
use scale_info::{
    Field, Path, PortableRegistry, PortableType, Type, TypeDef, TypeDefComposite, TypeDefPrimitive,
    TypeDefTuple, TypeDefVariant, Variant,
};
use subxt::config::substrate::H256;
use subxt::ext::codec::{Decode as _, Encode as _};
use subxt::ext::frame_decode::storage::encode_storage_key_prefix;
use subxt::ext::frame_metadata::v15::{
    StorageEntryMetadata, StorageEntryModifier, StorageEntryType, StorageHasher,
};
use subxt::ext::frame_metadata::{RuntimeMetadata, RuntimeMetadataPrefixed};
use subxt::rpcs::client::RpcClient;

use ganglion_types::{ExternalRegistry, Hotkey};

use super::call::Place;
use super::client::{Head, Link};
use super::metagraph::RegistryReader;
use super::mock_node::{Node, block};
use super::policy::{COMMIT_BURN, CONSENSUS};
use super::registry_tests::metagraph;
use super::{golden, state};
use crate::AnchorError;

fn add(types: &mut PortableRegistry, definition: impl Into<TypeDef<PortableForm>>) -> u32 {
    let id = u32::try_from(types.types.len()).unwrap();
    let path = Path::from_segments_unchecked([format!("Added{id}")]);
    types.types.push(PortableType::new(id, Type::new(path, [], definition, Vec::new())));
    id
}

fn composite(types: &mut PortableRegistry, fields: &[(Option<&str>, u32)]) -> u32 {
    let field = |(name, id): &(Option<&str>, u32)| {
        Field::<PortableForm>::new(name.map(str::to_owned), (*id).into(), None, Vec::new())
    };
    add(types, TypeDefComposite::new(fields.iter().map(field)))
}

/// Returns the metadata with both storage items. `Later` stands for a future consensus mode.
fn newer_metadata() -> Vec<u8> {
    let mut prefixed = RuntimeMetadataPrefixed::decode(&mut &golden::metadata_bytes()[..]).unwrap();
    let RuntimeMetadata::V15(metadata) = &mut prefixed.1 else { panic!("version 15") };
    let types = &mut metadata.types;
    let [flag, byte, short, long] = [
        TypeDefPrimitive::Bool,
        TypeDefPrimitive::U8,
        TypeDefPrimitive::U16,
        TypeDefPrimitive::U64,
    ]
    .map(|primitive| add(types, primitive));
    let netuid = composite(types, &[(None, short)]);
    let modes = ["Yuma", "Null", "Later"].into_iter().zip(0..).map(|(name, index)| {
        Variant::<PortableForm>::new(name.into(), Vec::new(), index, Vec::new())
    });
    let mode = add(types, TypeDefVariant::new(modes));
    let channel = add(types, TypeDefTuple::new_portable([netuid.into(), byte.into()]));
    let burn = composite(types, &[(Some("enabled"), flag), (Some("burn"), long)]);
    for ((pallet, name), modifier, key, value) in [
        (CONSENSUS, StorageEntryModifier::Default, netuid, mode),
        (COMMIT_BURN, StorageEntryModifier::Optional, channel, burn),
    ] {
        let pallet =
            metadata.pallets.iter_mut().find(|candidate| candidate.name == pallet).unwrap();
        let hashers = vec![StorageHasher::Identity];
        pallet.storage.as_mut().unwrap().entries.push(StorageEntryMetadata {
            name: name.into(),
            modifier,
            ty: StorageEntryType::Map { hashers, key: key.into(), value: value.into() },
            default: vec![0],
            docs: Vec::new(),
        });
    }
    prefixed.encode()
}

/// Returns a storage key with its value.
fn stored((pallet, item): (&str, &str), key: &[u8], value: &[u8]) -> (Vec<u8>, Vec<u8>) {
    ([&encode_storage_key_prefix(pallet, item)[..], key].concat(), value.to_vec())
}

async fn newer_chain(storage: impl IntoIterator<Item = (Vec<u8>, Vec<u8>)>) -> Link {
    let node = Node {
        finalized: 4_200,
        metagraph: metagraph(),
        metadata: Some(newer_metadata()),
        storage: Some(storage.into_iter().collect()),
        ..Node::default()
    };
    Link::with_client(RpcClient::new(node), block(0)).await.unwrap()
}

async fn read_with_mode(netuid: u16, mode: u8) -> Result<ExternalRegistry, AnchorError> {
    let link = newer_chain([stored(CONSENSUS, &netuid.to_le_bytes(), &[mode])]).await;
    let reader = RegistryReader::with_client(link, block(0), 11, NonZeroU64::new(100).unwrap());
    reader.newest().await
}

#[tokio::test]
async fn a_registry_is_read_only_in_yuma_mode() {
    assert_eq!(read_with_mode(11, 0).await.unwrap().members().len(), 3);
    // Netuid 11 has no entry here, and the default is Yuma.
    assert_eq!(read_with_mode(12, 1).await.unwrap().members().len(), 3);
    for (mode, words) in [
        (1, "netuid 11 is in Null consensus mode: only its largest staker has a permit"),
        (2, "netuid 11 is in Later consensus mode: this release does not know"),
        (9, "netuid 11 is in unknown consensus mode"),
    ] {
        let error = read_with_mode(11, mode).await.unwrap_err();
        assert_matches!(error, AnchorError::ConsensusMode(_));
        let error = AnchorError::from(error);
        let text = error.to_string();
        assert_eq!(error.kind(), "refused", "{text}");
        assert!(text.contains(words) && text.ends_with("switches to Yuma"), "{text}");
    }
}

/// Returns the error, if any, for an unregistered hotkey that anchors in `place` while `channel` of
/// netuid 11 has a commitment price.
async fn anchoring_error(place: Place, channel: u8, enabled: bool) -> Option<String> {
    let burn = stored(COMMIT_BURN, &[11, 0, channel], &(enabled, 5_u64).encode());
    let chain = newer_chain([burn]).await.chain().await.unwrap();
    let at = chain.at(Head { height: 4_200, hash: H256(block(4_200)) }).await.unwrap();
    let error = state::check_rate_limit(&at, place, Hotkey::new([7; 32])).await.err()?;
    assert!(error.is_permanent(), "{error}");
    Some(error.to_string())
}

#[tokio::test]
async fn disabled_free_commitments_are_explained_before_anything_is_sent() {
    let commitment = Place::Commitment { netuid: 11 };
    for place in [commitment, Place::Both { netuid: 11 }] {
        let text = anchoring_error(place, 0, true).await.unwrap();
        assert!(text.contains("FreeCommitmentDisabled") && text.contains("\"remark\""), "{text}");
    }
    assert_eq!(anchoring_error(Place::Remark, 0, true).await, None);
    let elsewhere = Place::Commitment { netuid: 12 };
    for (place, channel, enabled) in
        [(commitment, 0, false), (commitment, 1, true), (elsewhere, 0, true)]
    {
        let text = anchoring_error(place, channel, enabled).await.unwrap();
        assert!(text.contains("is not registered"), "{text}");
    }
}
