//! The states, roles and phases that responses name. The fields that have them explain each value.
//!
//! Each is a word in JSON. A newer node may add words, so a client keeps one that it does not know.

use std::fmt;

use ganglion_types::Role;
use serde::de::value::StringDeserializer;
use serde::{Deserialize, Deserializer, Serialize};

/// Defines an enum of words. The first one is its default.
macro_rules! words {
    ($($(#[$doc:meta])* $name:ident { $first:ident = $default:literal $(, $value:ident = $word:literal)* $(,)? })+) => {$(
        $(#[$doc])*
        #[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
        pub enum $name {
            #[doc = concat!("`", $default, "`.")]
            #[default]
            #[serde(rename = $default)]
            $first,
            $(
                #[doc = concat!("`", $word, "`.")]
                #[serde(rename = $word)]
                $value,
            )*
            /// A word that only a later release knows.
            #[serde(untagged)]
            Newer(String),
        }

        impl $name {
            /// Returns the value for a word, such as the name of the ledger's own enum.
            pub fn named(word: &str) -> Self {
                match word {
                    $default => Self::$first,
                    $($word => Self::$value,)*
                    _ => Self::Newer(word.into()),
                }
            }

            /// Returns the word.
            pub fn name(&self) -> &str {
                match self {
                    Self::$first => $default,
                    $(Self::$value => $word,)*
                    Self::Newer(word) => word,
                }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(self.name())
            }
        }
    )+};
}

words! {
    /// What a node or a participant does in the subnet.
    NodeRole {
        Observer = "observer", Validator = "validator", Miner = "miner",
        Unregistered = "unregistered",
    }

    /// The step of the epoch that a node is in.
    Phase {
        Waiting = "waiting", Window = "window", Lists = "lists", Agreement = "agreement",
        CatchingUp = "catching_up", Joining = "joining",
    }

    /// Whether others can connect to a node.
    Reach {
        Unknown = "unknown", Public = "public", BehindNat = "behind_nat",
    }

    /// The state of a node's worker.
    WorkerStatus {
        None = "none", Starting = "starting", Ready = "ready", Failing = "failing",
    }

    /// What a caller of the API may use.
    Access {
        Full = "full", Public = "public",
    }

    /// The widest network from which an address can be dialed.
    Scope {
        Loopback = "loopback", Private = "private", Public = "public",
    }

    /// What a node knows of an operation.
    OpState {
        Unknown = "unknown", Pending = "pending", Decided = "decided", Absent = "absent",
    }

    /// Who may change a parameter.
    Authority {
        Committee = "committee", Owner = "owner",
    }

    /// How a subnet pays its miners.
    Mode {
        Proportional = "proportional", Live = "live", Submissions = "submissions",
    }

    /// The state of a competition's entry.
    EntryStatus {
        Queued = "queued", OnTrial = "on_trial", Leading = "leading", Replaced = "replaced",
        Lost = "lost",
    }

    /// Where an undecided entry stands against the present leader.
    Outlook {
        Queued = "queued", Starting = "starting", Ahead = "ahead", Close = "close",
        Behind = "behind", Outranked = "outranked",
    }

    /// Why an entry left its heat.
    ExitCause {
        Won = "won", Outranked = "outranked", Behind = "behind", Unproven = "unproven", Cut = "cut",
    }

    /// Whether cross-marking affects a validator's dividend.
    MarkingState {
        WarmingUp = "warming_up", Exempt = "exempt", Suspended = "suspended", Observed = "observed",
        Enforced = "enforced",
    }

    /// How a package's code runs on a node.
    Confinement {
        Confined = "confined", Partly = "partly", Unconfined = "unconfined",
    }

    /// Whether an archive can be downloaded.
    DownloadState {
        Ready = "ready", Fetching = "fetching", Failed = "failed", Private = "private",
        NotOffered = "not_offered",
    }

    /// The state of a prize's pool.
    PrizeState {
        Committed = "committed", Withdrawable = "withdrawable", Unconfirmed = "unconfirmed",
        Unfunded = "unfunded", Ended = "ended",
    }

    /// The state of an anchor's transaction.
    AnchorState {
        Unknown = "unknown", Prepared = "prepared", Pending = "pending", Included = "included",
        Final = "final",
    }

    /// How an anchor's cuts compare with a node's own.
    AnchorMatch {
        Unknown = "unknown", Same = "same", Other = "other",
    }
}

impl From<Role> for NodeRole {
    fn from(role: Role) -> Self {
        match role {
            Role::Validator => Self::Validator,
            Role::Miner => Self::Miner,
        }
    }
}

/// Reads an enum whose words the OpenAPI document lists. A later release's word becomes `nearest`.
pub(crate) fn or_nearest<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    json: D,
    nearest: T,
) -> Result<T, D::Error> {
    let word = StringDeserializer::<D::Error>::new(String::deserialize(json)?);
    Ok(T::deserialize(word).unwrap_or(nearest))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::condition::{Notice, NoticeLevel};

    #[test]
    fn a_word_of_a_later_release_is_kept() {
        let text = r#"["catching_up","resting"]"#;
        let phases: Vec<Phase> = serde_json::from_str(text).unwrap();
        assert_eq!(phases, [Phase::CatchingUp, Phase::Newer("resting".into())]);
        assert_eq!(serde_json::to_string(&phases).unwrap(), text);

        let notice = r#"{"code": "a", "level": "urgent", "text": "b"}"#;
        assert_eq!(serde_json::from_str::<Notice>(notice).unwrap().level, NoticeLevel::Warning);
    }
}
