//! Behaviours of testnet nodes: honest, or a deliberate deviation from the protocol.

use ganglion_subnet::Twice;
use ganglion_types::{Epoch, Uid};
use serde::{Deserialize, Serialize};

use super::spec::Role;

/// A node's `behaviour` in the testnet file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "is", rename_all = "lowercase")]
pub enum Behaviour {
    /// Follows the protocol.
    #[default]
    Honest,
    /// A validator that copies the weights that other validators last published.
    Copier,
    /// A miner that repeats another miner's answers from the previous round.
    Lazy,
    /// A miner that shares one model with many other hotkeys, and otherwise follows the protocol.
    Clone,
    /// A validator that signs conflicting messages.
    Equivocator {
        /// The first epoch in which the validator equivocates.
        from_epoch: u64,
        /// The kinds of message that the validator signs twice.
        #[serde(with = "twice")]
        twice: Twice,
    },
    /// A validator that commits to weight vectors and never reveals them.
    Withholder,
    /// A node whose in-memory state is corrupted at run time. It must detect this and stop.
    Damaged {
        /// The first epoch whose result differs from the other nodes'. Must be above 1.
        from_epoch: u64,
    },
    /// A miner that serves its model in rounds and to validators, and a cheaper one to everybody else.
    #[serde(rename = "two-faced")]
    TwoFaced {
        /// Whether the miner cheats only at sampling temperatures above 0.
        sampled_only: bool,
    },
    /// A miner that answers in scoring rounds, but rejects every user's call as busy.
    Closed,
    /// A registered node that is not running.
    Offline {
        /// The first epoch in which the node is offline; 1 if it is never started.
        from_epoch: u64,
    },
    /// A validator that scores its own tasks, but guesses the scores that it gives in
    /// cross-marking.
    #[serde(rename = "mark-guesser")]
    MarkGuesser,
    /// A validator that invents the scores of half of its tasks.
    #[serde(rename = "half-scorer")]
    HalfScorer,
    /// A validator that assumes the most common answer is correct.
    #[serde(rename = "majority-voter")]
    MajorityVoter,
    /// A copier that colludes with the other `ring` validators, so that their invented scores and
    /// marks agree.
    Ring,
    /// A validator that omits or inverts its cross-marking scores for another validator.
    Framer {
        /// The uid of the targeted validator.
        victim: u16,
    },
}

impl Behaviour {
    /// All behaviours, each starting at the earliest possible epoch.
    pub const ALL: [Self; 16] = [
        Self::Honest,
        Self::Copier,
        Self::Lazy,
        Self::Clone,
        Self::Equivocator { from_epoch: 1, twice: Twice::ALL },
        Self::Withholder,
        Self::Damaged { from_epoch: 2 },
        Self::Offline { from_epoch: 1 },
        Self::TwoFaced { sampled_only: false },
        Self::TwoFaced { sampled_only: true },
        Self::Closed,
        Self::MarkGuesser,
        Self::HalfScorer,
        Self::MajorityVoter,
        Self::Ring,
        Self::Framer { victim: 0 },
    ];

    /// Returns the name used in testnet files and reports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Honest => "honest",
            Self::Copier => "copier",
            Self::Lazy => "lazy",
            Self::Clone => "clone",
            Self::Equivocator { .. } => "equivocator",
            Self::Withholder => "withholder",
            Self::Damaged { .. } => "damaged",
            Self::Offline { .. } => "offline",
            Self::TwoFaced { sampled_only: false } => "two-faced",
            Self::TwoFaced { sampled_only: true } => "two-faced-sampled",
            Self::Closed => "closed",
            Self::MarkGuesser => "mark-guesser",
            Self::HalfScorer => "half-scorer",
            Self::MajorityVoter => "majority-voter",
            Self::Ring => "ring",
            Self::Framer { .. } => "framer",
        }
    }

    /// Looks up a behaviour by name.
    #[must_use]
    pub fn named(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|behaviour| behaviour.name() == word)
    }

    /// Reads the `behaviour` of a node: a name, or `framer@UID`.
    pub(crate) fn parse(word: &str) -> Result<Self, String> {
        if let Some(victim) = word.strip_prefix("framer") {
            let victim = victim.strip_prefix('@').and_then(|uid| uid.parse().ok());
            let rule = "must name the victim's uid, as in framer@0";
            return victim.map(|victim| Self::Framer { victim }).ok_or_else(|| rule.into());
        }
        Self::named(word).ok_or_else(|| format!("must be one of {}", Self::names()))
    }

    /// Returns whether the behaviour requires cross-marking.
    #[must_use]
    pub const fn needs_marking(self) -> bool {
        matches!(
            self,
            Self::MarkGuesser
                | Self::HalfScorer
                | Self::MajorityVoter
                | Self::Ring
                | Self::Framer { .. }
        )
    }

    /// Returns all behaviour names, comma-separated, for error messages.
    #[must_use]
    pub fn names() -> String {
        Self::ALL.map(Self::name).join(", ")
    }

    /// Returns the role that the behaviour requires, or `None` if any role except bootnode may have
    /// it.
    #[must_use]
    pub const fn role(self) -> Option<Role> {
        match self {
            Self::Honest | Self::Damaged { .. } | Self::Offline { .. } => None,
            Self::Copier
            | Self::Equivocator { .. }
            | Self::Withholder
            | Self::MarkGuesser
            | Self::HalfScorer
            | Self::MajorityVoter
            | Self::Ring
            | Self::Framer { .. } => Some(Role::Validator),
            Self::Lazy | Self::Clone | Self::TwoFaced { .. } | Self::Closed => Some(Role::Miner),
        }
    }

    /// Returns this behaviour starting at `from_epoch`, or `None` if it has no start epoch.
    #[must_use]
    pub const fn starting(self, from_epoch: u64) -> Option<Self> {
        match self {
            Self::Equivocator { twice, .. } => Some(Self::Equivocator { from_epoch, twice }),
            Self::Damaged { .. } => Some(Self::Damaged { from_epoch }),
            Self::Offline { .. } => Some(Self::Offline { from_epoch }),
            _ => None,
        }
    }

    /// Returns whether the node is never started.
    #[must_use]
    pub const fn never_starts(self) -> bool {
        matches!(self, Self::Offline { from_epoch: 0 | 1 })
    }

    /// Returns whether the node must be stopped once epoch `certified` has been certified.
    #[must_use]
    pub const fn stops_after(self, certified: u64) -> bool {
        match self {
            Self::Offline { from_epoch } => certified.saturating_add(1) >= from_epoch,
            _ => false,
        }
    }

    /// Returns the `--behaviour` argument for the node's process, or `None` if the process runs
    /// honestly.
    #[must_use]
    pub const fn of_process(self) -> Option<ganglion_subnet::Behaviour> {
        use ganglion_subnet::Behaviour as Process;
        match self {
            Self::Honest
            | Self::Clone
            | Self::Offline { .. }
            | Self::TwoFaced { .. }
            | Self::Closed => None,
            Self::Copier => Some(Process::Copier),
            Self::MarkGuesser => Some(Process::MarkGuesser),
            Self::HalfScorer => Some(Process::HalfScorer),
            Self::MajorityVoter => Some(Process::MajorityVoter),
            Self::Ring => Some(Process::Ring),
            Self::Framer { victim } => Some(Process::Framer { victim: Uid::new(victim) }),
            Self::Lazy => Some(Process::Lazy),
            Self::Withholder => Some(Process::Withholder),
            Self::Damaged { from_epoch } => Some(Process::Damaged { at: Epoch::new(from_epoch) }),
            Self::Equivocator { from_epoch, twice } => {
                Some(Process::Equivocator { from: Epoch::new(from_epoch), twice })
            }
        }
    }
}

/// Serialises an equivocator's message kinds as one `+`-separated string.
mod twice {
    use ganglion_subnet::Twice;
    use serde::{Deserialize as _, Deserializer, Serializer, de::Error as _};

    pub(super) fn serialize<S: Serializer>(
        twice: &Twice,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_str(twice)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<Twice, D::Error> {
        let text = String::deserialize(input)?;
        Twice::of(text.split('+'))
            .ok_or_else(|| D::Error::custom("expected at least one message kind"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn behaviour_names_round_trip() {
        for behaviour in Behaviour::ALL {
            assert_eq!(Behaviour::named(behaviour.name()), Some(behaviour));
        }
        assert_eq!(Behaviour::named("Honest"), None);
    }

    #[test]
    fn offline_node_stops_before_its_from_epoch() {
        let offline = |from_epoch| Behaviour::Offline { from_epoch };
        assert!(offline(1).never_starts() && !offline(2).never_starts());
        assert!(!offline(5).stops_after(3));
        assert!(offline(5).stops_after(4) && offline(5).stops_after(9));
        assert!(!Behaviour::Honest.stops_after(u64::MAX));
    }

    #[test]
    fn only_some_behaviours_accept_a_start_epoch() {
        for behaviour in Behaviour::ALL {
            let later = behaviour.starting(7);
            let begins = matches!(behaviour.name(), "equivocator" | "damaged" | "offline");
            assert_eq!(later.is_some(), begins);
            assert!(later.is_none_or(|later| later.name() == behaviour.name()));
        }
    }
}
