//! Reads from certified cuts which members are scoring (`docs/spec/tasks.md`, "Who is scoring").

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{EXPIRED_WEIGHTS, State};
use ganglion_types::weights::score_root;
use ganglion_types::{Body, Epoch, Hotkey, Item, Sheet, Uid, WeightReveal};

/// Epochs beyond `weights_rate_limit` by which an active validator's weights can lag: one for
/// commit-reveal, and one for a missed cut.
pub(super) const WEIGHTS_LAG: u64 = 2;
/// The number of cuts that a validator may miss while it keeps its weights from lapsing.
const SPARE_EPOCHS: u64 = 3;
/// Set in the sequence number of a task batch if its signer's `weigh` works, but has no vector yet.
/// No cut can show that, because the signer has no weights to publish.
pub(super) const DEFERRING: u64 = 1 << 63;

/// What a validator's weights rest on.
///
/// Where the item's content would mislead, the top two bits of its sequence number state this.
/// Every release accepts such a number, whereas a new field would make the item invalid to them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Freshness {
    /// A new round, a successful `weigh`, or a posted vector that is still valid.
    Scored,
    /// The same scores as its last weights.
    Repeated,
    /// No valid scores. It signs only to keep a minority from deciding pay.
    Expired,
}

impl Freshness {
    const MASK: u64 = 3 << 62;

    /// The bits to set in a sequence number.
    pub(super) const fn flag(self) -> u64 {
        match self {
            Self::Repeated => 1 << 62,
            Self::Scored => 2 << 62,
            Self::Expired => EXPIRED_WEIGHTS,
        }
    }

    /// What weights mean without a flag, which rules 1 to 3 do not require. `has_scores` is
    /// false for a reveal that commits to no scores of its own.
    pub(super) const fn implied(state: &State, has_scores: bool) -> Self {
        if has_scores || state.hyperparameters().extensions.external_weights {
            Self::Scored
        } else {
            Self::Repeated
        }
    }

    /// The signer, epoch and freshness of the weights in an item of the cut that produced `state`.
    /// A commit tells only if it has a flag.
    #[must_use]
    pub fn of(item: &Item, state: &State) -> Option<(Hotkey, Epoch, Self)> {
        let (signer, epoch, seq, has_scores) = match item.body() {
            Body::Weights(body) => (body.signer, body.epoch, body.seq, Some(true)),
            Body::WeightCommit(body) => (body.signer, body.epoch, body.seq, None),
            Body::WeightReveal(body) => {
                (body.signer, body.epoch, body.seq, Some(has_scores(body, state)))
            }
            _ => return None,
        };
        let all = [Self::Scored, Self::Repeated, Self::Expired];
        let stated = all.into_iter().find(|kind| kind.flag() == seq & Self::MASK);
        let implied = has_scores.map(|has_scores| Self::implied(state, has_scores));
        Some((signer, epoch, stated.or(implied)?))
    }
}

fn has_scores(reveal: &WeightReveal, state: &State) -> bool {
    if reveal.entries.is_empty() && state.has_heats() {
        // The ledger derives the weights from the round's scores, which only a withdrawal lacks.
        !reveal.sheet.is_empty()
    } else if reveal.entries.is_empty() {
        Sheet::decode(&reveal.sheet).is_ok_and(|sheet| sheet.own.is_some())
    } else {
        reveal.score_root != score_root(Vec::new())
    }
}

/// The epochs of each member's newest weights of each kind, in the cuts since the process
/// started.
#[derive(Debug, Default)]
pub(super) struct Activity(BTreeMap<Uid, Seen>);

#[derive(Clone, Copy, Debug, Default)]
struct Seen {
    scored: Option<Epoch>,
    /// Only those with the flag, by which the signer says that its scores are still valid.
    repeated: Option<Epoch>,
    expired: Option<Epoch>,
}

impl Activity {
    /// Reads the cut that leads from `before` to `after`.
    pub(super) fn follow(&mut self, before: &State, after: &State, items: &[Item]) {
        for item in items {
            let Some((signer, epoch, kind)) = Freshness::of(item, after) else { continue };
            let Some(uid) = before.uid_of(&signer) else { continue };
            let seen = self.0.entry(uid).or_default();
            match kind {
                Freshness::Scored => seen.scored = seen.scored.max(Some(epoch)),
                Freshness::Expired => seen.expired = seen.expired.max(Some(epoch)),
                // If the reveal has the flag, so had its commit.
                Freshness::Repeated if matches!(item.body(), Body::WeightReveal(_)) => {}
                Freshness::Repeated => seen.repeated = Some(epoch),
            }
        }
        self.0.retain(|uid, _| after.participant(*uid).is_some_and(|member| member.is_member()));
    }

    /// Whether a member has declared its scores expired, and has not scored since.
    pub(super) fn is_expired(&self, uid: Uid) -> bool {
        self.0.get(&uid).is_some_and(|seen| seen.expired > seen.scored)
    }

    /// Whether a member has flagged weights as repeated or expired.
    pub(super) fn uses_flags(&self, uid: Uid) -> bool {
        self.0.get(&uid).is_some_and(|seen| seen.repeated.is_some() || seen.expired.is_some())
    }

    /// Whether a member has lost some rounds, but still renews its weights from valid scores.
    fn is_repeating(&self, state: &State, uid: Uid) -> bool {
        let wait = state.hyperparameters().weights_rate_limit;
        let repeated = self.0.get(&uid).and_then(|seen| seen.repeated);
        repeated.is_some_and(|epoch| age(state, epoch) <= wait.saturating_add(WEIGHTS_LAG))
            && age(state, state.last_statement(uid)) <= wait
    }

    /// Whether a member has recent scores, and weights in force that are not about to lapse.
    pub(super) fn is_scoring(&self, state: &State, uid: Uid) -> bool {
        let lag = state.hyperparameters().weights_rate_limit.saturating_add(WEIGHTS_LAG);
        let is_recent = |epoch| age(state, epoch) <= cutoff(state).max(lag);
        // After a restart, the state must do until a cut has the member's weights.
        let has_scored = self.0.get(&uid).is_none_or(|seen| seen.scored.is_some_and(is_recent))
            || self.is_repeating(state, uid);
        let has_stopped = is_lapsing(state, uid) && age(state, state.last_statement(uid)) >= lag;
        // In a competition, a round in which all score 0 also leaves no weights.
        let has_withdrawn =
            !state.has_weights(uid) && state.hyperparameters().extensions.competition.is_none();
        has_scored && !has_withdrawn && !has_stopped && !self.is_expired(uid)
    }
}

/// Whether a member's weights have lapsed, or soon will unless it signs again.
pub(super) fn is_lapsing(state: &State, uid: Uid) -> bool {
    age(state, state.last_statement(uid)).saturating_add(SPARE_EPOCHS) >= cutoff(state)
}

/// The epochs from `epoch` to the one being closed.
pub(super) const fn age(state: &State, epoch: Epoch) -> u64 {
    state.next_epoch().get().saturating_sub(epoch.get())
}

/// The stake of the members that meet a condition.
pub(super) fn stake_of(state: &State, condition: impl Fn(Uid) -> bool) -> u128 {
    let members =
        state.participants().filter(|(uid, member)| member.is_member() && condition(*uid));
    members.fold(0, |sum, (_, member)| sum.saturating_add(member.stake.get().into()))
}

/// `activity_cutoff`, or its next value if a revision is about to lower it.
fn cutoff(state: &State) -> u64 {
    let next = state.parameters_to_come().hyperparameters.activity_cutoff;
    state.hyperparameters().activity_cutoff.min(next)
}
