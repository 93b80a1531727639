//! Decides whether this node is a lean miner, and knows which of its peers are
//! (`docs/spec/network.md`, section 10).

use std::collections::BTreeSet;

use ganglion_types::{Hotkey, Role};

use super::Context;
use crate::behaviour::is_lazy;

/// What the network layer knows of the connected peers. A participant that is never told takes
/// everything, and assumes that its peers do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Routes {
    /// The peers that serve lean miners.
    pub serving: BTreeSet<Hotkey>,
    /// The peers that take every topic.
    pub full: BTreeSet<Hotkey>,
    /// Those among them that have skipped no votes of the open epoch.
    pub witnesses: BTreeSet<Hotkey>,
    /// Whether a peer needs this node to take and forward every topic.
    pub is_carrier: bool,
}

/// The votes of the open epoch that this node has.
#[derive(Clone, Copy, Debug)]
pub(super) enum Votes {
    /// It is or was lean.
    Skipped,
    /// Those that one member has, which may be a member that has lost its own.
    Of(Hotkey),
    /// It was not lean in this epoch, or has since been compared with two members.
    All,
}

impl Context {
    pub(crate) fn set_routes(&mut self, routes: Routes) {
        self.routes = Some(routes);
    }

    /// Whether this node skips other miners' answers, weights and votes.
    pub(crate) const fn is_lean(&self) -> bool {
        self.is_lean
    }

    /// Reconsiders [`Self::is_lean`]. Returns whether the node has just stopped being lean.
    pub(crate) fn update_lean(&mut self) -> bool {
        let was_lean = self.is_lean;
        self.is_lean = self.is_follower() && !self.is_overdue();
        if self.is_lean {
            self.votes = Votes::Skipped;
        }
        was_lean && !self.is_lean
    }

    /// Whether this node is lean, or was and has not since been found to have two members' votes.
    pub(crate) const fn lacks_votes(&self) -> bool {
        !matches!(self.votes, Votes::All)
    }

    /// Starts the next epoch, of which this node has skipped no votes unless it is lean.
    pub(crate) const fn reset_votes(&mut self) {
        if !self.is_lean {
            self.votes = Votes::All;
        }
    }

    /// Records that a peer has no agreement message that this node lacks.
    pub(crate) fn has_votes_of(&mut self, peer: &Hotkey) {
        if !self.is_lean && self.is_member(peer) {
            self.votes = match self.votes {
                Votes::Skipped => Votes::Of(*peer),
                Votes::Of(first) if first == *peer => Votes::Of(first),
                Votes::Of(_) | Votes::All => Votes::All,
            };
        }
    }

    /// Whether this node is a miner that is lean unless the epoch is overdue.
    pub(crate) fn is_follower(&self) -> bool {
        let is_needed = self.routes.as_ref().is_none_or(|routes| routes.is_carrier);
        let is_miner = self.own_entry().is_some_and(|(_, entry)| entry.role == Role::Miner);
        // A lazy miner copies the answers of others.
        if is_needed || !is_miner || is_lazy(self) {
            return false;
        }
        let serving =
            self.stake_where(|peer| self.connected().contains(peer) && self.serves_lean(peer));
        // One of these is then honest, and their lists suffice to keep this node's deadline aligned.
        self.committee().exceeds_third(serving) && self.reaches_quorum()
    }

    /// Whether this miner has no use for others' answers.
    pub(crate) fn skips_answers(&self) -> bool {
        self.is_late_carrier() || self.is_follower()
    }

    /// Whether this miner is a carrier, and the answers have been scored.
    pub(crate) fn is_late_carrier(&self) -> bool {
        let is_carrier = self.routes.as_ref().is_some_and(|routes| routes.is_carrier);
        let is_scored = self.now().mono > self.window_time(self.schedule().weights);
        is_carrier && is_scored
    }

    /// Whether the epoch is later than one silent proposer can make it, and a quarter of its length.
    fn is_overdue(&self) -> bool {
        let schedule = self.schedule();
        let first_round = [schedule.propose, schedule.vote, schedule.vote];
        let first_round = first_round.into_iter().fold(schedule.grace, u64::saturating_add);
        self.now().mono > self.deadline().saturating_add(first_round.max(schedule.epoch / 4))
    }

    /// Iterates over the connected committee members.
    pub(crate) fn members(&self) -> impl Iterator<Item = Hotkey> {
        let members = self.committee().members().iter().map(|member| member.hotkey);
        members.filter(|member| self.connected().contains(member))
    }

    pub(crate) fn is_member(&self, hotkey: &Hotkey) -> bool {
        self.committee().stake_of(hotkey).is_some()
    }

    /// Whether the connected members and this node have more than 2/3 of stake.
    pub(crate) fn reaches_quorum(&self) -> bool {
        let reached =
            self.stake_where(|peer| self.connected().contains(peer) || self.me() == Some(*peer));
        self.committee().is_quorum(reached)
    }

    /// Sums the stake of some members. It builds no set, because a miner needs it in every step.
    fn stake_where(&self, counts: impl Fn(&Hotkey) -> bool) -> u64 {
        let members = self.committee().members().iter().filter(|member| counts(&member.hotkey));
        members.map(|member| member.stake).fold(0, u64::saturating_add)
    }

    /// Whether a peer answers the requests of lean miners.
    pub(crate) fn serves_lean(&self, peer: &Hotkey) -> bool {
        self.routes.as_ref().is_some_and(|routes| routes.serving.contains(peer))
    }

    /// Whether a peer's silence shows that a key has not voted.
    pub(crate) fn is_witness(&self, peer: &Hotkey) -> bool {
        self.routes.as_ref().is_none_or(|routes| routes.witnesses.contains(peer))
            || self.is_member(peer)
    }

    /// Returns the connected peers that take every topic, or all of them if there is none.
    pub(crate) fn full_peers(&self) -> BTreeSet<Hotkey> {
        let full = self.connected().iter().filter(|peer| !self.is_lean_peer(peer));
        let full: BTreeSet<Hotkey> = full.copied().collect();
        if full.is_empty() { self.connected().clone() } else { full }
    }

    /// Whether a peer may be skipping answers, weights and votes.
    pub(crate) fn is_lean_peer(&self, peer: &Hotkey) -> bool {
        self.routes.as_ref().is_some_and(|routes| !routes.full.contains(peer))
            && !self.is_member(peer)
    }
}
