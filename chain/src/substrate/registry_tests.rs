//! Offline tests of the registry decoder. Complete metagraphs are encoded with the metadata of spec
//! version 461, and an older runtime is simulated by removing type information.

use std::collections::BTreeSet;
use std::num::NonZeroU64;
use std::sync::Arc;

use scale_info::{PortableRegistry, TypeDef, TypeDefPrimitive};
use subxt::config::substrate::H256;
use subxt::dynamic::Value;
use subxt::ext::scale_value::{Composite, scale};
use subxt::metadata::Metadata;
use subxt::rpcs::client::RpcClient;

use ganglion_types::{Canonical as _, Hotkey, PermitStatus};

use super::client::Link;
use super::golden;
use super::metagraph::{RegistryReader, metagraph_type, registry};
use super::mock_node::{Node, block};
use crate::AnchorError;

const BLOCK: ([u8; 32], u64, H256) = ([1; 32], 4_200, H256([2; 32]));

/// Returns the minimal value of a type: zero, an empty list or `None`.
fn minimal(types: &PortableRegistry, id: u32) -> Value {
    let fields = |fields: &[scale_info::Field<scale_info::form::PortableForm>]| {
        let named = fields.iter().all(|field| field.name.is_some());
        let values = fields.iter().map(|field| minimal(types, field.ty.id));
        if named && !fields.is_empty() {
            let names = fields.iter().map(|field| field.name.clone().unwrap());
            Composite::named(names.zip(values))
        } else {
            Composite::unnamed(values)
        }
    };
    match &types.resolve(id).unwrap().type_def {
        TypeDef::Composite(composite) => match fields(&composite.fields) {
            Composite::Named(fields) => Value::named_composite(fields),
            Composite::Unnamed(fields) => Value::unnamed_composite(fields),
        },
        TypeDef::Variant(variants) => {
            let minimal =
                variants.variants.iter().min_by_key(|variant| variant.fields.len()).unwrap();
            Value::variant(minimal.name.clone(), fields(&minimal.fields))
        }
        TypeDef::Sequence(_) => Value::unnamed_composite([]),
        TypeDef::Array(array) => {
            Value::unnamed_composite((0..array.len).map(|_| minimal(types, array.type_param.id)))
        }
        TypeDef::Tuple(tuple) => {
            Value::unnamed_composite(tuple.fields.iter().map(|field| minimal(types, field.id)))
        }
        TypeDef::Compact(compact) => minimal(types, compact.type_param.id),
        TypeDef::Primitive(TypeDefPrimitive::Bool) => Value::bool(false),
        TypeDef::Primitive(TypeDefPrimitive::Str) => Value::string(""),
        TypeDef::Primitive(_) => Value::u128(0),
        TypeDef::BitSequence(_) => panic!("a metagraph has no bit sequences"),
    }
}

/// A member's key byte, stake, permit and registration block.
type Row = (u8, u64, bool, u64);

/// Returns the metagraph fields for `rows`, by name.
fn lists(rows: &[Row]) -> Vec<(&'static str, Value)> {
    let list = |of: &dyn Fn(&Row) -> Value| Value::unnamed_composite(rows.iter().map(of));
    vec![
        ("netuid", Value::u128(11)),
        ("hotkeys", list(&|row| Value::from_bytes([row.0; 32]))),
        ("coldkeys", list(&|row| Value::from_bytes([row.0.wrapping_add(100); 32]))),
        ("validator_permit", list(&|row| Value::bool(row.2))),
        ("total_stake", list(&|row| Value::u128(row.1.into()))),
        ("block_at_registration", list(&|row| Value::u128(row.3.into()))),
        // Fields that the decoder must skip: two populated lists, and one that the runtime leaves
        // empty.
        ("alpha_stake", list(&|row| Value::u128(u128::from(row.1) + 7))),
        ("active", list(&|_| Value::bool(true))),
        ("trust", Value::unnamed_composite([])),
    ]
}

/// Encodes a metagraph with the given fields, and minimal values for all others.
fn encode_metagraph(metadata: &Metadata, given: Vec<(&'static str, Value)>) -> Vec<u8> {
    let types = metadata.types();
    let optional = metagraph_type(metadata, 461).unwrap();
    let TypeDef::Variant(option) = &types.resolve(optional).unwrap().type_def else { panic!() };
    let some = option.variants.iter().find(|variant| variant.name == "Some").unwrap();
    let TypeDef::Composite(metagraph) = &types.resolve(some.fields[0].ty.id).unwrap().type_def
    else {
        panic!("a metagraph is a composite")
    };
    assert!(metagraph.fields.len() > 70, "expected the complete metagraph type");
    let mut left: BTreeSet<&str> = given.iter().map(|(name, _)| *name).collect();
    let fields = metagraph.fields.iter().map(|field| {
        let name = field.name.clone().unwrap();
        let value = given.iter().find(|(given, _)| *given == name);
        left.remove(name.as_str());
        (name, value.map_or_else(|| minimal(types, field.ty.id), |(_, value)| value.clone()))
    });
    let value = Value::unnamed_variant("Some", [Value::named_composite(fields)]);
    assert!(left.is_empty(), "unknown metagraph fields {left:?}");
    let mut bytes = Vec::new();
    scale::encode_as_type(&value, optional, types, &mut bytes).unwrap();
    bytes
}

const ROWS: [Row; 3] =
    [(10, 5_000_000_000, true, 100), (11, 7, false, 200), (12, u64::MAX / 8, true, 300)];

/// Encodes a metagraph for netuid 11 with three members.
pub(super) fn metagraph() -> Vec<u8> {
    encode_metagraph(&golden::metadata(), lists(&ROWS))
}

#[test]
fn decodes_a_complete_metagraph() {
    let metadata = golden::metadata();
    let bytes = encode_metagraph(&metadata, lists(&ROWS));
    let registry = registry(&bytes, &metadata, BLOCK, 11).unwrap();
    assert_eq!((registry.height(), registry.netuid()), (4_200, 11));
    assert_eq!(registry.block().as_bytes(), &[2; 32]);
    assert_eq!(registry.genesis().as_bytes(), &[1; 32]);
    assert_eq!(registry.members().len(), 3);
    for (uid, (row, member)) in ROWS.iter().zip(registry.members()).enumerate() {
        assert_eq!(member.uid.index(), uid);
        assert_eq!(member.hotkey.as_bytes(), &[row.0; 32]);
        assert_eq!(member.coldkey.as_bytes(), &[row.0 + 100; 32]);
        assert_eq!((member.stake.get(), member.permit), (row.1, row.2));
        assert_eq!(member.registered_at, row.3);
    }
    // Two hotkeys have proven that they are ed25519. The third might be sr25519.
    let proven = [10, 11].map(|key| Hotkey::new([key; 32])).into();
    let standings: Vec<PermitStatus> =
        registry.listed(&proven).iter().map(|listed| listed.standing).collect();
    assert_eq!(
        standings,
        [PermitStatus::Permitted, PermitStatus::NotPermitted, PermitStatus::KeyUnproven]
    );
    // The digest survives an encoding round trip.
    let bytes = registry.to_bytes();
    let again = ganglion_types::ExternalRegistry::from_bytes(&bytes, bytes.len()).unwrap();
    assert_eq!(again.digest(), registry.digest());
}

#[test]
fn a_registry_of_2500_uids_is_read_and_a_larger_one_is_refused() {
    let metadata = golden::metadata();
    let read = |uids: u16| {
        let hotkey = |uid: u16| Value::from_bytes(uid.to_be_bytes().repeat(16));
        let mut given = lists(&vec![ROWS[0]; uids.into()]);
        given.retain(|(name, _)| *name != "hotkeys");
        given.push(("hotkeys", Value::unnamed_composite((0..uids).map(hotkey))));
        registry(&encode_metagraph(&metadata, given), &metadata, BLOCK, 11)
    };
    assert_eq!(read(2_500).unwrap().members().len(), 2_500);
    let error = read(2_501).unwrap_err().to_string();
    assert!(error.contains("at most 2500"), "{error}");
}

#[test]
fn rejects_invalid_metagraphs_with_a_reason() {
    let metadata = golden::metadata();
    let refused = |bytes: &[u8], netuid| registry(bytes, &metadata, BLOCK, netuid).unwrap_err();
    let encoded = encode_metagraph(&metadata, lists(&ROWS));
    let assert_error = |error: AnchorError, kind: &str, text: &str| {
        assert_eq!(error.kind(), kind, "{error}");
        assert!(error.to_string().contains(text), "{error} does not contain {text}");
    };
    assert_error(refused(&encoded, 12), "mismatch", "is for netuid 11");
    assert_error(refused(&[0], 11), "refused", "no subnet 11");
    let mut longer = encoded.clone();
    longer.push(0);
    assert_error(refused(&longer, 11), "mismatch", "1 bytes follow");
    for end in (0..encoded.len()).step_by(7) {
        assert_error(refused(&encoded[..end], 11), "mismatch", "");
    }
    for short in ["coldkeys", "validator_permit", "total_stake", "block_at_registration"] {
        let mut lists = lists(&ROWS);
        let list = lists.iter_mut().find(|(name, _)| *name == short).unwrap();
        list.1 = Value::unnamed_composite([]);
        assert_error(
            refused(&encode_metagraph(&metadata, lists), 11),
            "mismatch",
            &format!("0 entries in {short}"),
        );
    }
    let twice = [(10, 1, true, 1), (10, 1, true, 1)];
    assert_error(
        refused(&encode_metagraph(&metadata, lists(&twice)), 11),
        "mismatch",
        "hotkey must be unique",
    );
    let rich = [(10, u64::MAX / 2, true, 1), (11, u64::MAX / 2, true, 1)];
    assert_error(refused(&encode_metagraph(&metadata, lists(&rich)), 11), "mismatch", "2^62");
}

#[test]
fn rejects_an_untyped_runtime_and_names_its_version() {
    let mut metadata = golden::metadata();
    let answer = metagraph_type(&metadata, 461).unwrap();
    let index = usize::try_from(answer).unwrap();
    let typed_answer = &mut metadata.types_mut().types[index];
    assert_eq!(typed_answer.id, answer);
    typed_answer.ty.path.segments.clear();
    let error = metagraph_type(&metadata, 143).unwrap_err();
    assert!(error.is_permanent());
    assert!(error.to_string().contains("spec version 143"), "{error}");
}

#[tokio::test]
async fn readers_with_the_same_interval_agree_on_block_and_digest() {
    let metagraph = metagraph();
    let every = NonZeroU64::new(100).unwrap();
    let mut digests = BTreeSet::new();
    let mut requests = Vec::new();
    for finalized in [4_200, 4_201, 4_299] {
        let node = Node { finalized, metagraph: metagraph.clone(), ..Node::default() };
        let log = Arc::clone(&node.requests);
        let link = Link::with_client(RpcClient::new(node), block(0)).await.unwrap();
        let reader = RegistryReader::with_client(link, block(0), 11, every);
        let read = reader.newest().await.unwrap();
        assert_eq!((read.height(), read.block().as_bytes()), (4_200, &block(4_200)));
        assert_eq!((read.genesis().as_bytes(), read.members().len()), (&block(0), 3));
        digests.insert(read.digest());
        // Blocks above the finalized one are refused.
        let error = reader.at(finalized + 1).await.unwrap_err();
        assert!(error.is_permanent() && error.to_string().contains("above the final"), "{error}");
        requests.extend(log.lock().unwrap().clone());
    }
    assert_eq!(digests.len(), 1);
    let at = format!("0x{}", ganglion_types::hex(&block(4_200)));
    assert_eq!(requests, vec![("0x0b00".to_owned(), at); 3]);

    let error = Link::with_client(RpcClient::new(Node::default()), block(1)).await.unwrap_err();
    assert_eq!(error.kind(), "wrong_chain");
}

#[tokio::test]
async fn explains_why_a_subnet_is_absent_from_an_old_block() {
    let every = NonZeroU64::new(100).unwrap();
    for (finalized, is_syncing, expected) in [
        (0, false, "has finalized no block"),
        (20, true, "is still syncing"),
        (70, false, "not yet at block 0, the latest finalized multiple of 100; wait for block 100"),
        (20, false, "block 0 has no subnet 11"),
    ] {
        let metagraph = metagraph();
        let node = Node { finalized, is_syncing, metagraph, subnet_from: 50, ..Node::default() };
        let link = Link::with_client(RpcClient::new(node), block(0)).await.unwrap();
        let reader = RegistryReader::with_client(link, block(0), 11, every);
        let error = reader.newest().await.unwrap_err();
        let is_behind = finalized == 0 || is_syncing;
        assert_eq!(matches!(error, AnchorError::NodeBehind(_)), is_behind, "{error:?}");
        let error = AnchorError::from(error);
        assert!(error.to_string().contains(expected), "{error}");
    }
}
