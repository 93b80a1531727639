//! A read-only summary of how far each member has come in closing the open epoch.

use std::collections::BTreeMap;

use ganglion_types::{AgreementMessage, Hotkey, Round, VoteType};

use super::Close;
use crate::context::Context;
use crate::effect::Phase;

/// The progress of closing the open epoch, according to the messages that a participant has
/// received.
#[derive(Clone, Debug, Default)]
pub struct ClosingProgress {
    /// The furthest step that each member has signed: 0 for its list, then two for each round, the
    /// prevote and the precommit. Members that signed nothing are left out.
    pub steps: BTreeMap<Hotkey, u64>,
    /// The number of connected peers.
    pub peers: usize,
    /// Whether the participant is applying fetched epochs and has no open window.
    pub catching_up: bool,
    /// Whether the participant skips votes and some lists, so that it cannot tell who delays the epoch.
    pub is_lean: bool,
    /// The validators whose tasks say that their `weigh` works, but has no vector yet.
    pub deferring: Vec<Hotkey>,
}

impl Close {
    /// Summarises the verified messages of the open epoch.
    pub(crate) fn progress(&self, ctx: &Context) -> ClosingProgress {
        let mut steps: BTreeMap<Hotkey, u64> =
            self.first.keys().map(|signer| (*signer, 0)).collect();
        for message in self.messages_seen.messages() {
            if let AgreementMessage::Vote(vote) = message {
                let furthest = steps.entry(vote.signer).or_default();
                *furthest = step(vote.round, vote.vote_type).max(*furthest);
            }
        }

        let catching_up = ctx.phase() == Phase::CatchingUp;
        ClosingProgress {
            steps,
            peers: ctx.connected().len(),
            catching_up,
            is_lean: ctx.is_lean(),
            deferring: Vec::new(),
        }
    }
}

fn step(round: Round, vote: VoteType) -> u64 {
    let within = match vote {
        VoteType::Prevote => 1,
        VoteType::Precommit => 2,
    };
    u64::from(round.get()).saturating_mul(2).saturating_add(within)
}
