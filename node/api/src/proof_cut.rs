//! The parameter `at` of a backward proof.

use std::fmt;
use std::str::FromStr;

/// The cut from which a proof runs backwards.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ProofCut {
    /// The node's last cut.
    #[default]
    Latest,
    /// The last cut that the node knows to be anchored.
    Anchored,
    /// The cut of an epoch.
    Epoch(u64),
}

impl FromStr for ProofCut {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "latest" => Ok(Self::Latest),
            "anchored" => Ok(Self::Anchored),
            _ => text
                .parse()
                .map(Self::Epoch)
                .map_err(|_| "expected latest, anchored or an epoch number"),
        }
    }
}

impl fmt::Display for ProofCut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Latest => f.write_str("latest"),
            Self::Anchored => f.write_str("anchored"),
            Self::Epoch(epoch) => epoch.fmt(f),
        }
    }
}
