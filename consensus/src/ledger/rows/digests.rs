//! Hashes the tables of the state.

use ganglion_types::{Digest, merkle};

use super::super::state::State;

/// Name and Merkle root of each table.
type Digests = Vec<(&'static str, Digest)>;

/// The table digests cached by the execution that produced a state; `None` for any other state.
///
/// They are derived from the rest of the state, so equality ignores them.
#[derive(Clone, Debug, Default, Eq)]
pub(in crate::ledger) struct CachedDigests(Option<Digests>);

impl PartialEq for CachedDigests {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl State {
    /// Name and Merkle root of each table, in the order of the state root's leaves. Uses the
    /// digests cached by execution, if there are any.
    #[must_use]
    pub fn stage_digests(&self) -> Vec<(&'static str, Digest)> {
        self.digests.0.clone().unwrap_or_else(|| self.hash_tables())
    }

    /// The state root that a cut contains. It does not depend on that cut's id.
    ///
    /// This always hashes the rows and ignores the cache, so it also detects a state damaged in
    /// memory.
    #[must_use]
    pub fn root(&self) -> Digest {
        root_of(&self.hash_tables())
    }

    /// Caches the table digests and returns the state root. No row may change afterwards.
    pub(in crate::ledger) fn seal(&mut self) -> Digest {
        let digests = self.hash_tables();
        root_of(self.digests.0.insert(digests))
    }

    /// A copy without the cached digests, which any change to a row would make stale.
    pub(in crate::ledger) fn mutable_copy(&self) -> Self {
        Self { digests: CachedDigests::default(), ..self.clone() }
    }

    fn hash_tables(&self) -> Digests {
        let digests = self.staged_tables().into_iter().map(|table| {
            let root = merkle::root_with(self.table(table), |(key, value), bytes| {
                write_key(&key, bytes);
                value.write(bytes);
            });
            (table.name(), root)
        });
        digests.collect()
    }
}

fn root_of(digests: &Digests) -> Digest {
    merkle::root(digests.iter().map(|(_, digest)| digest.as_bytes()))
}

fn write_key(key: &[u8], bytes: &mut Vec<u8>) {
    // Keys are at most 72 bytes.
    bytes.extend_from_slice(&u16::try_from(key.len()).unwrap_or(u16::MAX).to_be_bytes());
    bytes.extend_from_slice(key);
}

pub(in crate::ledger) fn leaf(key: &[u8], value: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    write_key(key, &mut bytes);
    bytes.extend_from_slice(value);
    bytes
}

#[cfg(test)]
mod tests {
    use ganglion_types::CutId;

    use super::super::super::execute;
    use super::super::super::fixture::Subnet;
    use super::*;

    #[test]
    fn cached_digests_match_the_rows_after_each_epoch() {
        let subnet = Subnet::new(&[30, 20], 2);
        let mut state = State::genesis(subnet.manifest.clone()).unwrap();
        for epoch in 1..=3 {
            let items = [subnet.weights(0, epoch, 1, &[(2, 65_535), (3, 9)])];
            let executed = execute(&state, epoch, &items).unwrap();
            let root = executed.roots.state_root;
            state = executed.into_state(CutId::new([1; 32]));
            let read = State::from_rows(subnet.manifest.clone(), state.head(), &state.rows());
            assert_eq!(state.digests.0, Some(read.unwrap().stage_digests()));
            let mut damaged = state.clone();
            damaged.chain.time = 0;
            assert_eq!(state.root(), root);
            assert_ne!(damaged.root(), root);
        }
    }
}
