//! A subnet of production participants on a modelled network, without the checkers and the
//! Byzantine nodes of [`crate::simulation`]. Its callers supply the workers.

pub(crate) mod meter;
mod network;

use ed25519_dalek::SigningKey;
use ganglion_types::sign::{self, tagged_hash};
use ganglion_types::{Coldkey, Digest, GenesisParticipant, Rao, Role, seed};

pub(crate) use self::network::{Link, Network, Notice};
use crate::node::Node;

fn secret(purpose: &str, at: usize) -> Digest {
    tagged_hash(purpose, &[&(at as u64).to_be_bytes()])
}

pub(crate) fn key(purpose: &str, at: usize) -> SigningKey {
    SigningKey::from_bytes(secret(purpose, at).as_bytes())
}

pub(crate) fn node(at: usize) -> Node {
    Node::new(key("hotkey", at), vec![secret("chain", at)])
}

/// Returns a node's genesis entry: a validator if it has stake, and otherwise a miner.
pub(crate) fn participant(at: usize, stake: Rao) -> GenesisParticipant {
    let is_validator = !stake.is_zero();
    GenesisParticipant {
        hotkey: sign::hotkey_of(&key("hotkey", at)),
        coldkey: Coldkey::new(key("coldkey", at).verifying_key().to_bytes()),
        role: if is_validator { Role::Validator } else { Role::Miner },
        stake,
        seed_tail: is_validator.then(|| seed::element(&secret("chain", at), 0)).flatten(),
    }
}
