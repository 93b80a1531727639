//! Storage queries. There is no trie: each key is parsed, and its value is computed on demand.
//!
//! A key is `twox128(pallet) ‖ twox128(item)`, followed by the hash and the bytes of each of its
//! parts.

use std::collections::{BTreeMap, BTreeSet};

use blake2::digest::consts::U16;
use blake2::{Blake2b, Digest as _};
use frame_metadata::v15::{
    StorageEntryMetadata, StorageEntryModifier, StorageEntryType, StorageHasher,
};
use parity_scale_codec::{Decode, Encode};
use scale_info::{MetaType, TypeInfo, meta_type};
use twox_hash::XxHash64;

use super::view::View;
use crate::endpoint::Endpoint;
use crate::error::Result;
use crate::state::Neuron;
use crate::wire::primitives::AccountId32;

const PREFIX_BYTES: usize = 32;
/// Items that depend only on the block's number, and so exist at every block.
const STATELESS: [&str; 5] = ["Now", "Number", "BlockHash", "ParentHash", "Events"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Netuid,
    Uid,
    Hotkey,
    Coldkey,
    Block,
    Epoch,
}

/// The layout of an item's key: its SCALE type, and the hasher and meaning of each part.
#[derive(Clone, Copy)]
pub(super) struct Shape(pub(super) fn() -> MetaType, pub(super) &'static [(StorageHasher, Part)]);

/// A decoded storage key. Parts that the key lacks have default values.
#[derive(Clone, Copy, Default)]
pub(super) struct Key {
    netuid: Option<u16>,
    uid: Option<u16>,
    hotkey: Option<AccountId32>,
    pub(super) coldkey: AccountId32,
    pub(super) block: u32,
    epoch: u64,
}

impl Key {
    fn of(netuid: u16, neuron: &Neuron) -> Self {
        Self {
            netuid: Some(netuid),
            uid: Some(neuron.uid),
            hotkey: Some(neuron.hotkey),
            coldkey: neuron.coldkey,
            ..Self::default()
        }
    }

    /// Returns the neuron that the key selects. A lookup by uid may return a vacant neuron.
    pub(super) fn neuron<'a>(&self, view: &'a View<'_>) -> Option<&'a Neuron> {
        match self.uid {
            Some(uid) => view.state.neurons.get(usize::from(uid)),
            None => view.state.by_hotkey(&self.hotkey?),
        }
    }

    fn read(&mut self, part: Part, input: &mut &[u8]) -> Option<()> {
        match part {
            Part::Netuid => self.netuid = Some(Decode::decode(input).ok()?),
            Part::Uid => self.uid = Some(Decode::decode(input).ok()?),
            Part::Hotkey => self.hotkey = Some(Decode::decode(input).ok()?),
            Part::Coldkey => self.coldkey = Decode::decode(input).ok()?,
            Part::Block => self.block = Decode::decode(input).ok()?,
            Part::Epoch => self.epoch = Decode::decode(input).ok()?,
        }
        Some(())
    }

    fn bytes(&self, part: Part) -> Vec<u8> {
        match part {
            Part::Netuid => self.netuid.unwrap_or_default().encode(),
            Part::Uid => self.uid.unwrap_or_default().encode(),
            Part::Hotkey => self.hotkey.unwrap_or_default().encode(),
            Part::Coldkey => self.coldkey.encode(),
            Part::Block => self.block.encode(),
            Part::Epoch => self.epoch.encode(),
        }
    }
}

fn hash(hasher: &StorageHasher, bytes: &[u8]) -> Vec<u8> {
    match hasher {
        StorageHasher::Blake2_128Concat => Blake2b::<U16>::digest(bytes).to_vec(),
        StorageHasher::Twox64Concat => XxHash64::oneshot(0, bytes).encode(),
        _ => Vec::new(),
    }
}

pub(crate) fn prefix(pallet: &str, item: &str) -> Vec<u8> {
    [pallet, item].map(|name| [0, 1].map(|seed| XxHash64::oneshot(seed, name.as_bytes()))).encode()
}

impl Shape {
    fn encode(self, key: &Key) -> Vec<u8> {
        let parts = self.1.iter().map(|(hasher, part)| (hasher, key.bytes(*part)));
        parts.flat_map(|(hasher, bytes)| [hash(hasher, &bytes), bytes].concat()).collect()
    }

    /// Decodes a possibly partial key, without checking its hashes.
    fn decode(self, mut bytes: &[u8]) -> Key {
        let mut key = Key::default();
        for (hasher, part) in self.1 {
            let Some(rest) = bytes.get(hash(hasher, &[]).len()..) else { break };
            bytes = rest;
            if key.read(*part, &mut bytes).is_none() {
                break;
            }
        }
        key
    }
}

type Getter = Box<dyn Fn(&View<'_>, &Key) -> Result<Option<Vec<u8>>> + Send + Sync>;

pub(super) struct Item {
    pub(super) pallet: &'static str,
    pub(super) metadata: StorageEntryMetadata,
    shape: Shape,
    get: Getter,
}

impl Item {
    /// Returns the view in which to read `key`, or `None` if the key belongs to another subnet.
    fn view<'a>(
        &self,
        (endpoint, block): (&'a Endpoint, u32),
        key: &Key,
    ) -> Result<Option<View<'a>>> {
        if !key.netuid.map_or(Ok(true), |netuid| endpoint.has_netuid(netuid))? {
            return Ok(None);
        }
        if STATELESS.contains(&self.metadata.name) {
            return Ok(Some(View { endpoint, block, state: endpoint.chain.latest() }));
        }
        Ok(Some(View::at(endpoint, block)?))
    }
}

/// The storage items, by key prefix.
#[derive(Default)]
pub(crate) struct Storage(pub(super) BTreeMap<Vec<u8>, Item>);

impl Storage {
    /// Declares an item. Clients show `default` for a missing value, or null if there is no
    /// default.
    pub(super) fn add<T: Encode + TypeInfo + 'static>(
        &mut self,
        (pallet, name): (&'static str, &'static str),
        shape: Shape,
        default: Option<T>,
        get: impl Fn(&View<'_>, &Key) -> Result<Option<T>> + Send + Sync + 'static,
    ) {
        let hashers: Vec<_> = shape.1.iter().map(|(hasher, _)| hasher.clone()).collect();
        let ty = if hashers.is_empty() {
            StorageEntryType::Plain(meta_type::<T>())
        } else {
            StorageEntryType::Map { hashers, key: shape.0(), value: meta_type::<T>() }
        };
        let (modifier, default) = match default {
            Some(value) => (StorageEntryModifier::Default, value.encode()),
            None => (StorageEntryModifier::Optional, vec![0]),
        };

        let metadata = StorageEntryMetadata { name, modifier, ty, default, docs: Vec::new() };
        let get: Getter =
            Box::new(move |view, key| Ok(get(view, key)?.map(|value| value.encode())));
        self.0.insert(prefix(pallet, name), Item { pallet, metadata, shape, get });
    }

    /// Reads the value at a storage key. `is_listed` means that the key may come from this
    /// endpoint's own key listing, so its default netuid is not adopted as the client's choice.
    pub(crate) fn get(
        &self,
        at: (&Endpoint, u32),
        bytes: &[u8],
        is_listed: bool,
    ) -> Result<Option<Vec<u8>>> {
        let (prefix, rest) = bytes.split_at(bytes.len().min(PREFIX_BYTES));
        let Some(item) = self.0.get(prefix) else { return Ok(None) };
        let mut key = item.shape.decode(rest);
        if item.shape.encode(&key) != rest {
            return Ok(None);
        }
        key.netuid = key.netuid.filter(|netuid| !is_listed || *netuid != at.0.netuid());
        item.view(at, &key)?.map_or(Ok(None), |view| (item.get)(&view, &key))
    }

    /// Lists the keys that start with `start`. Maps list only the subnet and its neurons, not other
    /// accounts.
    pub(crate) fn keys(&self, at: (&Endpoint, u32), start: &[u8]) -> Result<BTreeSet<Vec<u8>>> {
        let (head, rest) = start.split_at(start.len().min(PREFIX_BYTES));
        let mut keys = BTreeSet::new();
        for (prefix, item) in self.0.iter().filter(|(prefix, _)| prefix.starts_with(head)) {
            let Some(view) = item.view(at, &item.shape.decode(rest))? else { continue };
            let has_uid = item.shape.1.iter().any(|(_, part)| *part == Part::Uid);
            for neuron in view.state.neurons.iter().filter(|neuron| has_uid || neuron.key.is_some())
            {
                let key = Key::of(view.netuid(), neuron);
                let bytes = [prefix.clone(), item.shape.encode(&key)].concat();
                if bytes.starts_with(start)
                    && !keys.contains(&bytes)
                    && (item.get)(&view, &key)?.is_some()
                {
                    keys.insert(bytes);
                }
            }
        }
        Ok(keys)
    }
}
