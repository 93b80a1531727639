//! Seeded answers. Each is a JSON string whose first word tells `scorer.sh` what to reply.

use std::fmt::Write as _;

use ganglion_types::{Digest, Payload};

/// The number of tasks that `scorer.sh` makes.
pub(super) const TASKS: usize = 8;

/// Numbers that depend only on a label, so that the recordings need no particular library.
pub(super) struct Random(blake3::OutputReader);

impl Random {
    pub(super) fn new(label: &str) -> Self {
        Self(blake3::Hasher::new().update(label.as_bytes()).finalize_xof())
    }

    pub(super) fn below(&mut self, limit: usize) -> usize {
        let mut bytes = [0; 4];
        self.0.fill(&mut bytes);
        u32::from_le_bytes(bytes) as usize % limit
    }

    pub(super) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    /// An answer that earns a score. Some are common, so that several miners give the same one.
    pub(super) fn ordinary_answer(&mut self) -> String {
        match self.below(3) {
            0 => self.pick(&["1 a", "0.5 a", "0 a"]).into(),
            _ => format!("0.{:06} {}", self.below(1_000_000), self.below(1_000)),
        }
    }

    /// One miner's answers to a batch. About one in six is one of the `unusual` words.
    pub(super) fn answers(&mut self, unusual: &[&str]) -> Vec<String> {
        let answer = |_| match self.below(6) {
            0 => format!("{} {}", self.pick(unusual), self.below(1_000)),
            _ => self.ordinary_answer(),
        };
        (0..TASKS).map(answer).collect()
    }
}

/// Converts an answer to the payload that a miner sends. Two words never reach the scorer:
/// `missing` is no answer, and `withheld` is a blob that the validator cannot fetch.
pub(super) fn payload(answer: &str) -> Payload {
    match first_word(answer) {
        "missing" => Payload::EMPTY,
        "withheld" => Payload::Blob { digest: Digest::new([9; 32]), size: 2_000 },
        _ => Payload::Inline(format!("\"{answer}\"").into_bytes()),
    }
}

pub(super) fn first_word(answer: &str) -> &str {
    answer.split(' ').next().unwrap_or_default()
}

/// A short digest, for bytes that a recording need not spell out.
pub(super) fn fingerprint(bytes: &[u8]) -> String {
    let digest = blake3::hash(bytes);
    digest.as_bytes()[..4].iter().fold(String::new(), |mut text, byte| {
        write!(text, "{byte:02x}").unwrap();
        text
    })
}
