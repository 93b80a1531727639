//! The test set that a validator's program reads (`docs/spec/packages.md`, "Private test data").

use std::path::PathBuf;

use crate::WorkerHandle;
use crate::protocol::ERROR_CODES;

/// Replaces a scorer's reason, which could quote a label, or an input that the answer repeats.
const WITHHELD: &str = "the reason is withheld, because the test set is private: try `ganglion dev` on the public data";

/// A test set, or its public stand-in.
#[derive(Clone, PartialEq, Eq)]
pub struct TestData {
    /// Where the set is. The path is canonical, except that a link to one file keeps its name.
    pub path: PathBuf,
    /// A directory of links that `hello` names instead, if the set has files that its id leaves out.
    pub links: Option<PathBuf>,
    /// A secret hash of the files; `None` for the stand-in.
    pub key: Option<[u8; 32]>,
    /// Whether texts about answers reach others, and must therefore be withheld.
    pub withholds_texts: bool,
}

impl TestData {
    /// Creates a set that changes neither seeds nor texts, such as a stand-in.
    #[must_use]
    pub const fn without_key(path: PathBuf) -> Self {
        Self { path, links: None, key: None, withholds_texts: false }
    }

    /// Returns the public name of a private set.
    #[must_use]
    pub fn id(&self) -> Option<String> {
        Some(hex::encode(&blake3::derive_key("ganglion/test-data-id", &self.key?)[..8]))
    }

    /// Returns the seed that the scorer gets. The round's seed is revealed, and would tell anyone
    /// which items and which noise were drawn.
    pub(crate) fn secret_seed(&self, public: &str) -> Option<String> {
        Some(blake3::keyed_hash(&self.key?, public.as_bytes()).to_string())
    }
}

impl std::fmt::Debug for TestData {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "TestData({})", self.path.display())
    }
}

impl WorkerHandle {
    /// Returns whether the latest process got a private test set, which no text may quote.
    pub fn withholds_texts(&self) -> bool {
        self.link().status().withholds_texts
    }

    /// Returns whether a process of any track has been given a private test set, or asks for error
    /// codes in a competition. Its errors, and those of submissions, may then quote private inputs.
    pub fn has_private_errors(&self, is_competition: bool) -> bool {
        let is_private = self.link().status().had_private_data;
        is_private
            || (is_competition && self.has_feature(ERROR_CODES))
            || self.other_tracks().iter().any(|other| other.has_private_errors(is_competition))
    }

    pub(crate) fn withhold<'a>(&self, reasons: impl Iterator<Item = &'a mut String>) {
        if self.withholds_texts() {
            reasons.for_each(|reason| WITHHELD.clone_into(reason));
        }
    }
}
