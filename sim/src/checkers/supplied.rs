//! Checker: with external weights, an honest validator publishes only a vector that its program supplied,
//! only while that is valid, and as a new evaluation at most once (`docs/spec/weights.md`). Weights that
//! it flags as expired never count as one, and pay only uids that a program named.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use ganglion_types::proto;
use prost::Message as _;

use super::ledger::{Rows, table};
use super::{Key, wire};
use crate::host::Committed;
use crate::report::Contests;

const PARTICIPANTS: u8 = 3;
/// Item kinds.
const WEIGHTS: u32 = 1;
const REVEAL: u32 = 3;

/// A uid and the epoch of its registration.
type Membership = (u32, u64);

/// A weight vector that a validator's program supplied to its node.
#[derive(Clone, Debug)]
pub(crate) struct Vector {
    pub(crate) values: BTreeMap<Membership, u64>,
    /// The epochs in which the vector may be published.
    pub(crate) epochs: RangeInclusive<u64>,
}

impl Vector {
    /// Returns whether `weights` equal this vector, restricted to the `remaining` participants and
    /// scaled to a maximum of 65535.
    fn gives(&self, weights: &BTreeMap<u32, u32>, remaining: &BTreeSet<Membership>) -> bool {
        let values = self.values.iter().filter(|(holder, _)| remaining.contains(holder));
        let largest = values.clone().map(|(_, value)| *value).max().unwrap_or(1);
        let is_scaled = |((uid, _), value): (&Membership, &u64)| {
            let weight = weights.get(uid).copied().unwrap_or(0);
            u64::from(weight).abs_diff(value * 65_535 / largest) <= 1
        };
        let named = weights.values().filter(|weight| **weight > 0).count();
        values.clone().count() == named && values.clone().all(is_scaled)
    }
}

/// Plain or revealed weights from a cut.
struct Statement {
    author: Key,
    epoch: u64,
    weights: BTreeMap<u32, u32>,
    has_score_root: bool,
    is_expired: bool,
}

fn statement(bytes: &[u8]) -> Option<Statement> {
    let item = proto::Item::decode(bytes).ok()?;
    let (author, epoch, seq, uids, values, has_score_root) = match item.kind {
        WEIGHTS => {
            let body = proto::Weights::decode(item.body.as_slice()).ok()?;
            (body.signer, body.epoch, body.seq, body.uids, body.values, false)
        }
        REVEAL => {
            let body = proto::WeightReveal::decode(item.body.as_slice()).ok()?;
            let author = if body.committer.is_empty() { body.signer } else { body.committer };
            let has_score_root = body.score_root != wire::merkle(&[]);
            (author, body.epoch, body.seq, body.uids, body.values, has_score_root)
        }
        _ => return None,
    };
    let weights = uids.into_iter().zip(values).collect();
    let is_expired = seq >> 62 == 3;
    Some(Statement { author: wire::key(&author), epoch, weights, has_score_root, is_expired })
}

/// The weight vectors supplied during a run. The checker is inactive without external weights.
#[derive(Debug, Default)]
pub(crate) struct Supplied {
    /// Each validator's vectors, with whether each has already counted as a new evaluation.
    vectors: BTreeMap<Key, Vec<(Vector, bool)>>,
    /// The participants after each epoch, from genesis on.
    participants: Vec<BTreeSet<Membership>>,
    pub(crate) events: Contests,
}

impl Supplied {
    pub(super) fn new(genesis: &Rows) -> Self {
        let row = genesis.get(&(12, Vec::new())).map_or_default(Vec::as_slice);
        let rules = proto::ParametersRow::decode(row).unwrap_or_default().hyperparameters;
        let is_on =
            rules.and_then(|rules| rules.extensions).is_some_and(|all| all.external_weights);
        let participants = is_on.then(|| memberships(genesis)).into_iter().collect();
        Self { participants, ..Self::default() }
    }

    pub(crate) fn given(&mut self, validator: Key, vector: Vector) {
        self.vectors.entry(validator).or_default().push((vector, false));
        self.events.count("vectors supplied", 1);
    }

    /// Lets each of a validator's vectors count once more, since a backup may have it as unused.
    pub(super) fn lose_record(&mut self, validator: Key) {
        let vectors = self.vectors.entry(validator).or_default();
        let again: Vec<_> = vectors.iter().map(|(vector, _)| (vector.clone(), false)).collect();
        vectors.extend(again);
    }

    /// Checks an epoch against the state `rows` after it.
    pub(super) fn committed(
        &mut self,
        committed: &Committed,
        rows: &Rows,
        honest: &BTreeSet<Key>,
    ) -> Vec<String> {
        if committed.epoch != self.participants.len() as u64 {
            return Vec::new();
        }
        self.participants.push(memberships(rows));
        let mut all: Vec<_> = committed.items.iter().filter_map(|item| statement(item)).collect();
        all.sort_by_key(|published| published.epoch);
        let checked = all.iter().filter(|published| honest.contains(&published.author)).filter_map(
            |published| {
                let name = wire::short(&published.author);
                let facts = self.check(published).err()?;
                Some(format!("the weights of {name} for epoch {} {facts}", published.epoch))
            },
        );
        checked.collect()
    }

    fn check(&mut self, published: &Statement) -> Result<(), &'static str> {
        let remaining = &self.participants[published.epoch as usize - 1];
        if published.is_expired {
            let is_paid = |(uid, _): &&Membership| published.weights.get(uid) > Some(&0);
            // A kept vector may date from before its validator's change of hotkey.
            let vectors = || self.vectors.values().flatten();
            let is_named = |paid| vectors().any(|(vector, _)| vector.values.contains_key(paid));
            let is_old =
                !published.has_score_root && remaining.iter().filter(is_paid).all(is_named);
            return is_old.then_some(()).ok_or("are flagged as expired, but are new");
        }
        let vectors = self.vectors.entry(published.author).or_default().iter_mut();
        let mut matching = vectors
            .filter(|(vector, _)| {
                vector.epochs.contains(&published.epoch)
                    && vector.gives(&published.weights, remaining)
            })
            .peekable();
        matching.peek().ok_or("are those of no valid vector")?;
        self.events.count("vectors published", 1);
        if published.has_score_root {
            let new = matching.find(|(_, has_counted)| !*has_counted);
            new.ok_or("count one vector a second time")?.1 = true;
            self.events.count("vectors counted", 1);
        }
        Ok(())
    }
}

fn memberships(rows: &Rows) -> BTreeSet<Membership> {
    let membership = |(key, row): (&Vec<u8>, &Vec<u8>)| {
        let uid = u16::from_be_bytes(*key.first_chunk()?);
        Some((uid.into(), proto::ParticipantRow::decode(row.as_slice()).ok()?.registered_at))
    };
    table(rows, PARTICIPANTS).filter_map(membership).collect()
}
