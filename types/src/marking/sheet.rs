//! The sheet: a validator's scores of one round, which its reveal carries in place of weights.

use super::AUTHORS;
use crate::codec::{self, Canonical, DecodeError};
use crate::marking::UNMEASURED;
use crate::sign::tagged_hash;
use crate::{Digest, Uid, limits, proto};

/// Maximum size of a sheet in bytes. Together with the other fields, a reveal stays within 26 KiB.
pub const SHEET_BYTES: usize = 25 * 1024;
/// The byte that represents a score or service factor of 1.
pub const TOP_SCORE: u8 = 250;
/// The byte that represents a missing answer or score.
pub const NO_SCORE: u8 = 255;

/// Identifies the answers that one miner gave in a round.
pub type Tag = [u8; 2];

/// The tag of a miner's output root. Two bytes suffice, because the miner commits to the root before
/// it learns `seed`.
#[must_use]
pub fn tag(seed: &Digest, output_root: &Digest) -> Tag {
    let hash = tagged_hash("ganglion/answer-tag", &[seed.as_bytes(), output_root.as_bytes()]);
    let [first, second, ..] = *hash.as_bytes();
    [first, second]
}

/// Scales a fraction in millionths to the nearest integer from 0 to [`TOP_SCORE`].
#[must_use]
pub fn quantize(millionths: i64) -> u8 {
    let steps = millionths.clamp(0, 1_000_000).saturating_add(2_000) / 4_000;
    u8::try_from(steps).unwrap_or(TOP_SCORE)
}

/// A validator's scores of one round.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sheet {
    /// The miner of each column, ascending.
    pub miners: Vec<Uid>,
    /// The scores for the validator's own tasks; `None` if the round was void.
    pub own: Option<Lines>,
    /// Empty, or the service factor of each column.
    pub service: Vec<u8>,
    /// Scores of other validators' tasks, ascending by author.
    pub marks: Vec<Marks>,
    /// Whether the ledger discards the validator's earlier averages.
    pub reset: bool,
}

/// Scores of the answers to some tasks of one batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lines {
    /// One line per task, each with one score per column.
    pub scores: Vec<u8>,
    /// For each column, the tag of the miner's answers that were scored.
    pub tags: Vec<Tag>,
}

/// Scores of the selected tasks of another validator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Marks {
    /// The validator that generated the tasks.
    pub author: Uid,
    /// The seed from which the marker regenerated the author's tasks.
    pub seed: Digest,
    /// One line per selected task.
    pub lines: Lines,
}

impl Sheet {
    /// The `score_root` of a reveal that carries these bytes.
    #[must_use]
    pub fn root(bytes: &[u8]) -> Digest {
        tagged_hash("ganglion/sheet", &[bytes])
    }

    /// Decodes the `sheet` of a reveal.
    ///
    /// # Errors
    /// The bytes are too long, or are not the canonical encoding of a sheet.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        Self::from_bytes(bytes, SHEET_BYTES)
    }
}

impl Lines {
    /// Iterates over the lines, one per task.
    pub fn iter(&self) -> std::slice::ChunksExact<'_, u8> {
        self.scores.chunks_exact(self.tags.len().max(1))
    }

    /// The line at `position`; `None` if there is no such line or it has no score.
    #[must_use]
    pub fn get(&self, position: usize) -> Option<&[u8]> {
        self.iter().nth(position).filter(|line| has_score(line))
    }

    /// The number of lines that have at least one score.
    #[must_use]
    pub fn present(&self) -> usize {
        self.iter().filter(|line| has_score(line)).count()
    }

    fn to_proto(&self) -> proto::Lines {
        proto::Lines { scores: self.scores.clone(), tags: self.tags.as_flattened().to_vec() }
    }

    fn from_proto(proto: proto::Lines, columns: usize) -> Result<Self, DecodeError> {
        let (tags, rest) = proto.tags.as_chunks();
        if tags.len() != columns || !rest.is_empty() {
            return Err(DecodeError::field("tags", "must have 2 bytes per miner"));
        }
        if proto.scores.is_empty() || proto.scores.len().checked_rem(columns) != Some(0) {
            return Err(DecodeError::field("scores", "must be whole lines of one byte per miner"));
        }
        if proto.scores.iter().any(|score| *score > TOP_SCORE && *score < UNMEASURED) {
            return Err(DecodeError::field("scores", "must be 0 to 250, 254 or 255"));
        }
        Ok(Self { tags: tags.to_vec(), scores: proto.scores })
    }
}

fn has_score(line: &[u8]) -> bool {
    line.iter().any(|score| *score <= TOP_SCORE)
}

impl Marks {
    fn to_proto(&self) -> proto::Marks {
        proto::Marks {
            author: self.author.get().into(),
            seed: self.seed.as_bytes().to_vec(),
            lines: Some(self.lines.to_proto()),
        }
    }

    fn from_proto(proto: proto::Marks, columns: usize) -> Result<Self, DecodeError> {
        let lines = proto.lines.ok_or(DecodeError::field("lines", "is missing"))?;
        Ok(Self {
            author: Uid::new(codec::u16_field("author", proto.author)?),
            seed: codec::hash32("seed", &proto.seed, Digest::new)?,
            lines: Lines::from_proto(lines, columns)?,
        })
    }
}

impl Canonical for Sheet {
    type Proto = proto::Sheet;

    fn to_proto(&self) -> proto::Sheet {
        proto::Sheet {
            miners: self.miners.iter().map(|uid| uid.get().into()).collect(),
            own: self.own.as_ref().map(Lines::to_proto),
            service: self.service.clone(),
            marks: self.marks.iter().map(Marks::to_proto).collect(),
            reset: self.reset,
        }
    }

    fn from_proto(proto: proto::Sheet) -> Result<Self, DecodeError> {
        let proto::Sheet { miners, own, service, marks, reset } = proto;
        let columns = miners.len();
        if columns > limits::UIDS || !miners.is_sorted_by(|a, b| a < b) {
            return Err(DecodeError::field("miners", "must be at most 4096 ascending uids"));
        }
        let is_complete = service.is_empty() || service.len() == columns;
        if !is_complete || service.iter().any(|factor| *factor > TOP_SCORE) {
            return Err(DecodeError::field("service", "must be empty, or 0 to 250 per miner"));
        }
        if marks.len() > AUTHORS || !marks.is_sorted_by(|a, b| a.author < b.author) {
            return Err(DecodeError::field("marks", "must be of at most 2 ascending authors"));
        }

        let miners = miners.into_iter().map(|uid| codec::u16_field("miners", uid).map(Uid::new));
        let marks = marks.into_iter().map(|marks| Marks::from_proto(marks, columns));
        Ok(Self {
            miners: miners.collect::<Result<_, _>>()?,
            own: own.map(|own| Lines::from_proto(own, columns)).transpose()?,
            service,
            marks: marks.collect::<Result<_, _>>()?,
            reset,
        })
    }
}

#[cfg(test)]
#[allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::marking::Marking;

    fn sheet(columns: usize, tasks: usize, marks: usize) -> Sheet {
        let lines = |count| Lines { scores: vec![7; count * columns], tags: vec![[1, 2]; columns] };
        let shares = [(4_000, marks.div_ceil(2)), (4_001, marks / 2)];
        let marks = |(author, count)| Marks {
            author: Uid::new(author),
            seed: Digest::new([3; 32]),
            lines: lines(count),
        };
        let uids = (0..4_096_u16).skip(4_096 - columns);
        Sheet {
            miners: uids.map(Uid::new).collect(),
            own: Some(lines(tasks)),
            service: vec![TOP_SCORE; columns],
            marks: shares.map(marks).into(),
            reset: true,
        }
    }

    #[test]
    fn a_sheet_round_trips_and_a_void_one_has_no_bytes() {
        let sheet = sheet(3, 8, 2);
        assert_eq!(Sheet::decode(&sheet.to_bytes()), Ok(sheet));
        assert_eq!(Sheet::decode(&[]), Ok(Sheet::default()));
    }

    #[test]
    fn the_largest_sheet_that_a_manifest_allows_fits() {
        for (tasks, marks) in [(8, 2), (64, 16), (1_024, 256)] {
            let uids = Marking { marks, ..Marking::OFF }.uids_max(tasks);
            let sheet = sheet(uids, tasks.try_into().unwrap(), marks.into());
            assert!(sheet.encoded_len() <= SHEET_BYTES, "{tasks}: {}", sheet.encoded_len());
        }
        assert_eq!(Marking::for_batch(64).uids_max(64), 284);
    }

    #[test]
    fn each_malformed_field_is_named() {
        type Damage = fn(&mut Sheet);
        let cases: [(&str, Damage); 8] = [
            ("miners", |sheet| sheet.miners.reverse()),
            ("tags", |sheet| sheet.own.as_mut().unwrap().tags.clear()),
            ("scores", |sheet| sheet.own.as_mut().unwrap().scores.push(0)),
            ("scores", |sheet| sheet.own.as_mut().unwrap().scores.clear()),
            ("scores", |sheet| sheet.marks[0].lines.scores[0] = 251),
            ("service", |sheet| sheet.service.truncate(1)),
            ("service", |sheet| sheet.service[0] = NO_SCORE),
            ("marks", |sheet| sheet.marks.reverse()),
        ];
        for (expected, damage) in cases {
            let mut sheet = sheet(3, 8, 2);
            damage(&mut sheet);
            let error = Sheet::decode(&sheet.to_bytes()).unwrap_err();
            assert!(
                matches!(error, DecodeError::Field { field, .. } if field == expected),
                "{error}"
            );
        }
        let large = Sheet::decode(&sheet(400, 64, 16).to_bytes());
        assert_matches!(large, Err(DecodeError::TooLarge { .. }));
    }

    #[test]
    fn scores_are_rounded_to_the_nearest_step() {
        let scores = [-1, 1_999, 2_000, 500_000, 1_000_000, i64::MAX];
        assert_eq!(scores.map(quantize), [0, 0, 1, 125, 250, 250]);
    }
}
