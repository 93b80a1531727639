//! Deliberate misbehaviour, which testnets use to measure the cost of breaking the rules.
//!
//! A participant is honest unless its [`Config`](crate::Config) selects a behaviour. Each behaviour
//! deviates in one step and is otherwise honest:
//!
//! ```text
//! behaviour    where             instead of the honest step
//! copier       publish_weights   the stake-weighted mean of the weights that others last revealed
//! lazy         on_task_batch     another miner's answers from the previous round
//! equivocator  when it sends     a second, conflicting vote, proposal or weight vector
//! withholder   reveal_weights    nothing: its commit is never revealed
//! damaged      open_window       corrupts its state once, before the window of an epoch
//! ```
//!
//! The behaviours that cheat on the sheet of cross-marking are in `round::marking::cheats`.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use ganglion_consensus::ledger::{State, Table};
use ganglion_types::weights::max_upscale;
use ganglion_types::{
    AgreementMessage, Body, Canonical as _, CutId, Digest, Epoch, Item, Proposal, Uid, Vote,
    agreement, sign,
};

use crate::context::Context;
use crate::effect::Effect;
use crate::input::Channel;

/// Whether a participant follows the protocol, or how it deviates.
///
/// Examples of the text form: `honest`, `copier`, `lazy`, `withholder`, `equivocator@5`, or
/// `equivocator@5:votes+weights` for an equivocator that signs only some kinds of message twice.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Behaviour {
    /// Follows the protocol.
    #[default]
    Honest,
    /// A validator that publishes the weights that other validators last revealed. With
    /// cross-marking, it invents a sheet from their averages.
    Copier,
    /// A miner that repeats another miner's answers.
    Lazy,
    /// A validator that signs two conflicting messages where only one is allowed.
    Equivocator {
        /// The first epoch in which it equivocates.
        from: Epoch,
        /// The kinds of message that it signs twice.
        twice: Twice,
    },
    /// A validator that commits to weight vectors and never reveals them.
    Withholder,
    /// A participant whose state is corrupted in memory, as by faulty hardware or a bug.
    Damaged {
        /// The first epoch that it closes with the corrupted state. A process that starts at this
        /// epoch or later is not affected.
        at: Epoch,
    },
    /// With cross-marking: a validator that scores its own tasks and guesses its marks.
    MarkGuesser,
    /// With cross-marking: a validator that invents the scores of half of its tasks.
    HalfScorer,
    /// With cross-marking: a validator that takes the most common answer for the right one.
    MajorityVoter,
    /// A copier that colludes: its invented marks match the invented scores of all other ring
    /// members.
    Ring,
    /// With cross-marking: a validator that omits or inverts its marks of one other validator.
    Framer {
        /// The uid of the framed validator.
        victim: Uid,
    },
}

/// The kinds of message that an equivocator signs twice; never empty. The text form joins their
/// names with `+`, as in `votes+proposals`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Twice {
    votes: bool,
    proposals: bool,
    weights: bool,
}

impl Twice {
    /// Equivocation on votes, proposals and weights.
    pub const ALL: Self = Self { votes: true, proposals: true, weights: true };
    /// The names of the message kinds in the text form.
    pub const WORDS: [&str; 3] = ["votes", "proposals", "weights"];

    /// Parses names of message kinds. Returns `None` if there are no names or one is unknown.
    #[must_use]
    pub fn of<'w>(words: impl Iterator<Item = &'w str>) -> Option<Self> {
        let mut twice = Self { votes: false, proposals: false, weights: false };
        for word in words {
            match word {
                "votes" => twice.votes = true,
                "proposals" => twice.proposals = true,
                "weights" => twice.weights = true,
                _ => return None,
            }
        }
        (twice.votes || twice.proposals || twice.weights).then_some(twice)
    }
}

impl fmt::Display for Twice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let enabled = [self.votes, self.proposals, self.weights];
        let words = Self::WORDS.into_iter().zip(enabled).filter(|(_, enabled)| *enabled);
        for (at, (word, _)) in words.enumerate() {
            write!(f, "{}{word}", if at > 0 { "+" } else { "" })?;
        }
        Ok(())
    }
}

impl fmt::Display for Behaviour {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Honest => f.write_str("honest"),
            Self::Copier => f.write_str("copier"),
            Self::Lazy => f.write_str("lazy"),
            Self::Equivocator { from, twice: Twice::ALL } => write!(f, "equivocator@{from}"),
            Self::Equivocator { from, twice } => write!(f, "equivocator@{from}:{twice}"),
            Self::Withholder => f.write_str("withholder"),
            Self::Damaged { at } => write!(f, "damaged@{at}"),
            Self::MarkGuesser => f.write_str("mark-guesser"),
            Self::HalfScorer => f.write_str("half-scorer"),
            Self::MajorityVoter => f.write_str("majority-voter"),
            Self::Ring => f.write_str("ring"),
            Self::Framer { victim } => write!(f, "framer@{victim}"),
        }
    }
}

/// The error for a string that is not a valid behaviour.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "must be honest, copier, lazy, withholder, mark-guesser, half-scorer, majority-voter, ring, \
     framer@UID, damaged@EPOCH or equivocator@EPOCH[:votes+proposals+weights]"
)]
pub struct UnknownBehaviour;

impl FromStr for Behaviour {
    type Err = UnknownBehaviour;

    fn from_str(text: &str) -> Result<Self, UnknownBehaviour> {
        match text.split_once('@') {
            None if text == "honest" => Ok(Self::Honest),
            None if text == "copier" => Ok(Self::Copier),
            None if text == "lazy" => Ok(Self::Lazy),
            None if text == "withholder" => Ok(Self::Withholder),
            None if text == "mark-guesser" => Ok(Self::MarkGuesser),
            None if text == "half-scorer" => Ok(Self::HalfScorer),
            None if text == "majority-voter" => Ok(Self::MajorityVoter),
            None if text == "ring" => Ok(Self::Ring),
            Some(("framer", victim)) => {
                let victim = victim.parse().map(Uid::new).map_err(|_| UnknownBehaviour)?;
                Ok(Self::Framer { victim })
            }
            Some(("damaged", at)) => {
                let at = at.parse().map(Epoch::new).map_err(|_| UnknownBehaviour)?;
                Ok(Self::Damaged { at })
            }
            Some(("equivocator", text)) => {
                let (from, twice) = match text.split_once(':') {
                    None => (text, Some(Twice::ALL)),
                    Some((from, words)) => (from, Twice::of(words.split('+'))),
                };
                let from = from.parse().map(Epoch::new).map_err(|_| UnknownBehaviour)?;
                Ok(Self::Equivocator { from, twice: twice.ok_or(UnknownBehaviour)? })
            }
            _ => Err(UnknownBehaviour),
        }
    }
}

/// Returns the stake-weighted mean of weight vectors. Each vector is first normalised to sum to its
/// validator's stake, and the result is scaled so that its largest value is 65535.
fn mean_row<'r>(rows: impl Iterator<Item = (u64, &'r [(u16, u16)])>) -> Vec<(u16, u16)> {
    let mut sums: BTreeMap<u16, u64> = BTreeMap::new();
    for (stake, row) in rows {
        let total = row.iter().fold(0u128, |sum, entry| sum.saturating_add(entry.1.into()));
        for (uid, value) in row {
            let part = u128::from(stake).saturating_mul((*value).into());
            let part = u64::try_from(part.checked_div(total).unwrap_or(0)).unwrap_or(u64::MAX);
            let sum = sums.entry(*uid).or_insert(0);
            *sum = sum.saturating_add(part);
        }
    }
    let sums: Vec<(u16, u64)> = sums.into_iter().collect();
    let mut row = max_upscale(&sums);
    row.retain(|entry| entry.1 > 0);
    row
}

/// Returns the copier's weight vector: the mean of the other validators' weights for miners, as
/// of the last cut.
pub(crate) fn copied_row(ctx: &Context) -> Vec<(u16, u16)> {
    let others = ctx.state().participants().filter(|(_, member)| Some(member.hotkey) != ctx.me());
    let mut row =
        mean_row(others.map(|(uid, member)| (member.stake.get(), ctx.state().weights(uid))));
    let miners = ctx.miners();
    row.retain(|(uid, _)| miners.iter().any(|(miner, _)| miner == uid));
    row
}

/// Whether this miner copies answers instead of running its worker. It sends no answers until
/// it has received some to copy.
pub(crate) const fn is_lazy(ctx: &Context) -> bool {
    matches!(ctx.behaviour(), Behaviour::Lazy)
}

/// Whether this validator never reveals its weight commits.
pub(crate) const fn withholds(ctx: &Context) -> bool {
    matches!(ctx.behaviour(), Behaviour::Withholder)
}

/// Applies `Behaviour::Damaged` when its epoch is reached: swaps two account rows in this
/// process's in-memory state.
pub(crate) fn inject_damage(ctx: &mut Context) {
    let Behaviour::Damaged { at } = ctx.behaviour() else { return };
    if ctx.closing() != at || ctx.first_epoch() >= at {
        return;
    }
    let mut rows = ctx.state().rows();
    let accounts = Table::Accounts.number();
    let mut found = rows.iter_mut().filter(|((table, _), _)| *table == accounts);
    let Some((_, first)) = found.next() else { return };
    let Some((_, second)) = found.find(|(_, row)| *row != first) else { return };
    std::mem::swap(first, second);
    let manifest = Arc::clone(ctx.state().manifest());
    let head = ctx.state().head();
    if let Ok(state) = State::from_rows(manifest, head, &rows) {
        ctx.corrupt_state(state);
    }
}

/// Returns the kinds of message to sign twice in `epoch`, or `None` if this node does not
/// equivocate in it.
fn signs_twice(ctx: &Context, epoch: Epoch) -> Option<Twice> {
    match ctx.behaviour() {
        Behaviour::Equivocator { from, twice } if epoch >= from => Some(twice),
        _ => None,
    }
}

/// If this node equivocates, returns a vote or proposal that conflicts with the one it just sent.
/// Its own engine never sees the second message.
pub(crate) fn conflicting_message(
    ctx: &Context,
    original: &AgreementMessage,
) -> Option<AgreementMessage> {
    let (twice, key) = signs_twice(ctx, original.epoch()).zip(ctx.key())?;
    let subnet = &ctx.subnet();

    let second = match original {
        AgreementMessage::Vote(vote) if twice.votes && Some(vote.signer) == ctx.me() => {
            let cut = conflicting_value(vote.cut, ctx.state().head());
            let second = Vote::sign(subnet, vote.vote_type, vote.epoch, vote.round, cut, key);
            AgreementMessage::Vote(second)
        }
        AgreementMessage::Proposal(original)
            if twice.proposals && Some(original.signer) == ctx.me() =>
        {
            let mut second = Proposal::clone(original);
            second.cut.time = second.cut.time.saturating_add(1);
            let epoch = second.epoch;
            let round = second.round;
            let cut = second.cut.id();
            let hash = agreement::proposal_hash(subnet, epoch, round, second.pol_round, &cut);
            second.signature = sign::sign(key, &hash);
            AgreementMessage::Proposal(Box::new(second))
        }
        _ => return None,
    };
    Some(second)
}

/// If this node equivocates, publishes a different weight vector or commit with the same
/// sequence number as the one it just sent.
pub(crate) fn contradict_weights(ctx: &mut Context, original: &Item) {
    if !signs_twice(ctx, ctx.closing()).is_some_and(|twice| twice.weights) {
        return;
    }

    let second = match original.body().clone() {
        Body::WeightCommit(mut commit) => {
            commit.commitment = Digest::new(commit.commitment.as_bytes().map(|byte| !byte));
            Body::WeightCommit(commit)
        }
        Body::Weights(mut weights) => {
            let Some(entries) = other_row(&weights.entries) else { return };
            weights.entries = entries;
            Body::Weights(weights)
        }
        _ => return,
    };

    if let Some(second) = ctx.signed(second) {
        ctx.send(Effect::Publish(Channel::Weights, second.to_bytes()));
    }
}

/// Returns a different but equally admissible weight vector, by changing one value other than the
/// maximum by 1. Returns `None` if the vector has fewer than two entries or no value of 65535.
fn other_row(row: &[(u16, u16)]) -> Option<Vec<(u16, u16)>> {
    let largest = row.iter().position(|entry| entry.1 == u16::MAX)?;
    let mut row = row.to_vec();
    let (_, (_, value)) = row.iter_mut().enumerate().find(|(at, _)| *at != largest)?;
    *value = value.checked_add(1).unwrap_or(u16::MAX.saturating_sub(1));
    Some(row)
}

/// Returns a conflicting vote value: nil in place of a cut, and in place of nil `other`, which is
/// not a cut of this epoch.
const fn conflicting_value(cut: Option<CutId>, other: CutId) -> Option<CutId> {
    match cut {
        Some(_) => None,
        None => Some(other),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_behaviour_round_trips_through_text() {
        for behaviour in [
            Behaviour::Honest,
            Behaviour::Copier,
            Behaviour::Lazy,
            Behaviour::Equivocator { from: Epoch::new(7), twice: Twice::ALL },
            Behaviour::Equivocator {
                from: Epoch::new(7),
                twice: Twice::of(["weights", "votes"].into_iter()).unwrap(),
            },
            Behaviour::Withholder,
            Behaviour::MarkGuesser,
            Behaviour::HalfScorer,
            Behaviour::MajorityVoter,
            Behaviour::Ring,
            Behaviour::Framer { victim: Uid::new(3) },
            Behaviour::Damaged { at: Epoch::new(4) },
        ] {
            assert_eq!(behaviour.to_string().parse(), Ok(behaviour));
        }
        for wrong in [
            "",
            "Copier",
            "copier@5",
            "equivocator",
            "equivocator@",
            "equivocator@-1",
            "damaged",
            "equivocator@1:",
            "equivocator@1:votes+lists",
        ] {
            assert_eq!(wrong.parse::<Behaviour>(), Err(UnknownBehaviour), "{wrong}");
        }
    }

    #[test]
    fn a_copied_row_is_the_mean_by_stake_whatever_the_scale_of_a_row() {
        // Shares (1/4, 3/4) at stake 3 and (1, 0) at stake 1 sum to 1.75 and 2.25.
        let rows = [(3_000, &[(4, 100), (5, 300)][..]), (1_000, &[(4, 65_535)][..])];
        assert_eq!(mean_row(rows.into_iter()), [(4, 50_972), (5, 65_535)]);
        assert_eq!(mean_row([(5, &[][..])].into_iter()), []);
        assert_eq!(mean_row([(0, &[(1, 9)][..])].into_iter()), []);
    }

    #[test]
    fn a_second_row_differs_in_one_value_and_stays_upscaled() {
        assert_eq!(other_row(&[(1, 65_535), (2, 9)]), Some(vec![(1, 65_535), (2, 10)]));
        assert_eq!(other_row(&[(1, 65_535), (2, 65_535)]), Some(vec![(1, 65_535), (2, 65_534)]));
        assert_eq!(other_row(&[(1, 65_535)]), None);
        assert_eq!(other_row(&[]), None);
    }

    #[test]
    fn a_second_vote_differs_from_the_first() {
        let cut = CutId::new([1; 32]);
        let head = CutId::new([2; 32]);
        assert_eq!(conflicting_value(Some(cut), head), None);
        assert_eq!(conflicting_value(None, head), Some(head));
    }
}
