//! sr25519 wallets that link their hotkeys to participants' keys.

use ganglion_consensus::ledger::State;
use ganglion_types::link::LinkOp;
use ganglion_types::{Epoch, Hotkey, Operation, Signature, sign};
use schnorrkel::{ExpansionMode, Keypair, MiniSecretKey};

use super::Operations;
use crate::genesis::hotkey;
use crate::simulation::Simulation;

/// The number of wallets, kept small so that links are often replaced.
const WALLETS: u64 = 5;

/// A constant generator that makes signing deterministic. The nonce still depends on the key and
/// the message.
struct Zeros;

impl rand_core::CryptoRng for Zeros {}

impl rand_core::RngCore for Zeros {
    fn next_u32(&mut self) -> u32 {
        0
    }

    fn next_u64(&mut self) -> u64 {
        0
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        bytes.fill(0);
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core::Error> {
        bytes.fill(0);
        Ok(())
    }
}

fn wallet(number: u64) -> Keypair {
    let secret = MiniSecretKey::from_bytes(&[number as u8; 32]).expect("32 bytes");
    secret.expand_to_keypair(ExpansionMode::Ed25519)
}

/// Returns the `valid_until` for a link that is created in this state.
pub(crate) fn link_valid_until(state: &State) -> Epoch {
    Epoch::new(state.next_epoch().get() + 3)
}

impl Simulation {
    /// Draws a link or a revocation, usually by a miner. One in ten is signed by the wrong wallet.
    pub(super) fn draw_link(&mut self, state: &State) -> Operations {
        let miner = self.entrant_key(state);
        let random = &mut self.users.random;
        let validator = random.index(self.plan.validators.len());
        let signer = match miner {
            Some(miner) if random.permille(700) => miner,
            _ => validator,
        };
        let number = random.between(1, WALLETS);
        let revoke = random.permille(250);
        let linked = Hotkey::new(wallet(number).public.to_bytes());
        let key = sign::hotkey_of(&hotkey(signer));
        let statement =
            LinkOp::statement(&self.subnet, &linked, &key, revoke, link_valid_until(state));
        let transcript = schnorrkel::signing_context(b"substrate").bytes(statement.as_bytes());
        let is_forged = random.permille(100);
        self.users.events.count("links forged", is_forged.into());
        let signature = wallet(number + u64::from(is_forged))
            .sign(schnorrkel::context::attach_rng(transcript, Zeros));
        let link = LinkOp::new(linked, revoke, Signature::new(signature.to_bytes()));
        vec![(signer, Operation::Link(link))]
    }
}
