//! Buffers gossip for the next epoch until the current one is decided.
//!
//! Only signed messages of participants are kept, within a quota per signer, and half of the buffer
//! is reserved for validators with a permit. Nobody can therefore crowd out the next tasks.

use std::collections::BTreeMap;

use ganglion_types::{AgreementMessage, Canonical as _, Hotkey, Item, limits};

use super::intake;
use crate::context::Context;
use crate::input::{Channel, GossipToken};

/// The capacity of the buffer.
const TOTAL: Usage = Usage { messages: 1_024, bytes: 8 << 20 };
/// The part of it that signers without a permit may fill.
const UNPERMITTED: Usage = Usage { messages: 512, bytes: 4 << 20 };
/// The part of it that one signer may fill: two of the largest messages, and several rounds of votes.
const PER_SIGNER: Usage = Usage { messages: 32, bytes: 2 * limits::AGREEMENT_BYTES };

/// A message for the next epoch.
#[derive(Debug)]
pub(crate) struct EarlyMessage {
    pub(crate) from: Hotkey,
    pub(crate) token: GossipToken,
    pub(crate) channel: Channel,
    pub(crate) bytes: Vec<u8>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Usage {
    messages: usize,
    bytes: usize,
}

impl Usage {
    /// The usage with one more message, if that stays within `limit`.
    fn plus(self, bytes: usize, limit: Self) -> Option<Self> {
        let messages = self.messages.saturating_add(1);
        let bytes = self.bytes.saturating_add(bytes);
        (messages <= limit.messages && bytes <= limit.bytes).then_some(Self { messages, bytes })
    }
}

#[derive(Debug, Default)]
pub(crate) struct EarlyBuffer {
    messages: Vec<EarlyMessage>,
    total: Usage,
    unpermitted: Usage,
    by_signer: BTreeMap<Hotkey, Usage>,
}

impl EarlyBuffer {
    /// Buffers a message and defers its verdict. Returns its signer, or `None` if it is not kept.
    pub(crate) fn keep(&mut self, ctx: &Context, message: EarlyMessage) -> Option<Hotkey> {
        let signer = self.charge(ctx, &message)?;
        self.messages.push(message);
        Some(signer)
    }

    /// Counts a message against its signer's quotas, if it fits and is authentic.
    fn charge(&mut self, ctx: &Context, message: &EarlyMessage) -> Option<Hotkey> {
        let signed = Signed::decode(ctx, message)?;
        let signer = signed.signer().unwrap_or(message.from);
        let has_permit = ctx.state().participant(ctx.state().uid_of(&signer)?)?.permit;

        let size = message.bytes.len();
        let total = self.total.plus(size, TOTAL)?;
        let own =
            self.by_signer.get(&signer).copied().unwrap_or_default().plus(size, PER_SIGNER)?;
        let unpermitted =
            if has_permit { self.unpermitted } else { self.unpermitted.plus(size, UNPERMITTED)? };

        // The signature is checked after the quotas because it costs the most, and before they are
        // charged so that a forgery cannot use up another signer's.
        if !signed.verify(ctx) {
            return None;
        }
        self.total = total;
        self.unpermitted = unpermitted;
        self.by_signer.insert(signer, own);
        Some(signer)
    }

    /// Takes the buffered messages, in order of arrival.
    pub(crate) fn take(&mut self) -> Vec<EarlyMessage> {
        std::mem::take(self).messages
    }
}

enum Signed {
    Item(Box<Item>),
    Agreement(Box<AgreementMessage>),
}

impl Signed {
    fn decode(ctx: &Context, message: &EarlyMessage) -> Option<Self> {
        if message.channel != Channel::Agreement {
            let item = intake::decode(&message.bytes, &ctx.subnet(), message.channel).ok()?;
            return Some(Self::Item(Box::new(item)));
        }
        Some(match AgreementMessage::from_bytes(&message.bytes, limits::AGREEMENT_BYTES).ok()? {
            AgreementMessage::List(item) => Self::Item(Box::new(item)),
            other => Self::Agreement(Box::new(other)),
        })
    }

    /// `None` for a certificate, which only the next committee can verify. It counts against the
    /// peer that sent it.
    fn signer(&self) -> Option<Hotkey> {
        match self {
            Self::Item(item) => Some(Hotkey::new(*item.body().signer())),
            Self::Agreement(message) => match message.as_ref() {
                AgreementMessage::Vote(vote) => Some(vote.signer),
                AgreementMessage::Proposal(proposal) => Some(proposal.signer),
                _ => None,
            },
        }
    }

    fn verify(&self, ctx: &Context) -> bool {
        match self {
            Self::Item(item) => item.verify(),
            Self::Agreement(message) => match message.as_ref() {
                AgreementMessage::Vote(vote) => vote.verify(&ctx.subnet()),
                AgreementMessage::Proposal(proposal) => proposal.verify(&ctx.subnet()),
                _ => true,
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use ed25519_dalek::SigningKey;
    use ganglion_consensus::ledger::State;
    use ganglion_types::manifest::ManifestExtensions;
    use ganglion_types::sign::hotkey_of;
    use ganglion_types::{
        Body, Coldkey, Digest, Epoch, GenesisParticipant, Hyperparameters, Manifest, OutputCommit,
        Phases, Rao, Role, TaskSpec,
    };

    use super::*;
    use crate::{Behaviour, Config};

    const VALIDATOR: u8 = 1;
    const MINERS: std::ops::Range<u8> = 2..20;
    const STRANGER: u8 = 99;

    fn key(number: u8) -> SigningKey {
        SigningKey::from_bytes(&[number; 32])
    }

    fn context() -> Context {
        let participant = |number| {
            let is_validator = number == VALIDATOR;
            GenesisParticipant {
                hotkey: hotkey_of(&key(number)),
                coldkey: Coldkey::new(*hotkey_of(&key(!number)).as_bytes()),
                role: if is_validator { Role::Validator } else { Role::Miner },
                stake: Rao::new(if is_validator { Rao::PER_UNIT } else { 0 }),
                seed_tail: is_validator.then(|| Digest::new([1; 32])),
            }
        };
        let manifest = Arc::new(Manifest {
            name: "early".into(),
            salt: [1; 16],
            genesis_time: 1_790_000_000_000,
            epoch_ms: 12_000,
            phases: Phases::default(),
            task: TaskSpec::default(),
            hyperparameters: Hyperparameters::default(),
            participants: (VALIDATOR..MINERS.end).map(participant).collect(),
            accounts: Vec::new(),
            owner: None,
            parent: None,
            extensions: ManifestExtensions::default(),
            registry: None,
        });
        let config = Config {
            key: None,
            manifest: Arc::clone(&manifest),
            seed_chains: Vec::new(),
            oldest: Epoch::new(0),
            behaviour: Behaviour::Honest,
            last: None,
            forks: Vec::new(),
            frozen: false,
        };
        Context::new(config, State::genesis(manifest).unwrap(), 0).unwrap()
    }

    /// Offers 40 messages that name `signer` and are signed by `author`. Returns how many are kept.
    fn offer(buffer: &mut EarlyBuffer, ctx: &Context, signer: u8, author: u8) -> usize {
        let kept = (0..40).filter(|seq| {
            let commit = OutputCommit {
                signer: hotkey_of(&key(signer)),
                mechid: 0,
                epoch: Epoch::new(2),
                seq: *seq,
                round: 0,
                root: Digest::new([0; 32]),
            };
            let bytes =
                Item::sign(ctx.subnet(), Body::OutputCommit(commit), &key(author)).to_bytes();
            let from = hotkey_of(&key(author));
            let token = GossipToken(*seq);
            buffer
                .keep(ctx, EarlyMessage { from, token, channel: Channel::Outputs, bytes })
                .is_some()
        });
        kept.count()
    }

    #[test]
    fn miners_and_forgers_cannot_take_a_validators_share() {
        let ctx = context();
        let mut buffer = EarlyBuffer::default();
        assert_eq!(offer(&mut buffer, &ctx, STRANGER, STRANGER), 0);
        assert_eq!(offer(&mut buffer, &ctx, VALIDATOR, STRANGER), 0);
        for miner in MINERS {
            offer(&mut buffer, &ctx, miner, miner);
        }
        assert_eq!(buffer.messages.len(), UNPERMITTED.messages);
        assert_eq!(offer(&mut buffer, &ctx, VALIDATOR, VALIDATOR), PER_SIGNER.messages);
    }
}
