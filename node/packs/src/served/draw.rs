//! Seeded random choices, per-miner inputs, and the checksums that mark a round's prompts.

use std::hash::{BuildHasher as _, RandomState};

use ganglion_types::splitmix;
use serde_json::Value;

/// The field of a round's task with the seed from which each miner derives its own input.
pub(crate) const MINER_SEED: &str = "miner_seed";
const MARK: &str = "request";
/// Number of alphanumeric characters that a mark's checksum covers. Every prompt is longer.
const MARKED_LETTERS: usize = 40;

/// A deterministic pseudorandom generator.
#[derive(Debug)]
pub(crate) struct Draw(u64);

impl Draw {
    pub(crate) fn new(parts: &[&[u8]]) -> Self {
        let hash = ganglion_types::sign::tagged_hash("ganglion/pack-draw", parts);
        Self(hash.as_bytes().first_chunk().map_or(0, |bytes| u64::from_be_bytes(*bytes)))
    }

    /// Returns a number in `0..bound`.
    pub(crate) fn below(&mut self, bound: u32) -> u32 {
        u32::try_from(splitmix::next(&mut self.0) % u64::from(bound.max(1))).unwrap_or(0)
    }

    pub(crate) fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.below(u32::try_from(items.len()).unwrap_or(u32::MAX)) as usize]
    }

    /// Picks `count` items without replacement.
    pub(crate) fn pick_distinct<T: Copy>(&mut self, items: &[T], count: usize) -> Vec<T> {
        let mut left = items.to_vec();
        let mut take =
            |_| left.swap_remove(self.below(u32::try_from(left.len()).unwrap_or(1)) as usize);
        (0..count).map(&mut take).collect()
    }

    /// Derives a seed that can be published without revealing the generator's state.
    pub(crate) fn seed(&mut self) -> String {
        blake3::hash(&splitmix::next(&mut self.0).to_be_bytes()).to_hex()[..32].to_owned()
    }
}

/// Returns a number in `0..bound` that no miner can predict, or 0 if `bound` is 0.
pub(crate) fn random_below(bound: usize) -> usize {
    usize::try_from(RandomState::new().hash_one(()) >> 32).unwrap_or(0) % bound.max(1)
}

/// Replaces the field `member` of a round's task with the value that `make` draws for `hotkey`.
pub(crate) fn for_miner(
    task: &[u8],
    hotkey: &str,
    member: &str,
    make: fn(&mut Draw) -> Value,
) -> Option<Vec<u8>> {
    // Limit the size, because real tasks are small and parsed JSON takes many times more memory.
    let task = Some(task).filter(|task| task.len() <= 16 << 10)?;
    let mut task: serde_json::Map<String, Value> = serde_json::from_slice(task).ok()?;
    let seed = task.remove(MINER_SEED)?;
    task.insert(
        member.into(),
        make(&mut Draw::new(&[seed.as_str()?.as_bytes(), hotkey.as_bytes()])),
    );
    serde_json::to_vec(&task).ok()
}

/// Prefixes a round's prompt with a checksum. This defeats prefix caches, and lets a miner refuse a
/// rival's task that arrives disguised as a user's call.
pub(crate) fn mark(text: &str) -> String {
    format!("Request {}: {text}", checksum(&letters(text)))
}

/// Returns whether `text` contains a marked prompt, ignoring case, spacing and punctuation.
pub(crate) fn is_marked(text: &str) -> bool {
    letters(text).split(MARK).skip(1).filter_map(|rest| rest.split_at_checked(6)).any(
        |(number, rest)| {
            number.bytes().all(|byte| byte.is_ascii_digit()) && number == checksum(rest)
        },
    )
}

fn letters(text: &str) -> String {
    text.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_lowercase()).collect()
}

fn checksum(letters: &str) -> String {
    format!(
        "{:06}",
        Draw::new(&[&letters.as_bytes()[..letters.len().min(MARKED_LETTERS)]]).below(1_000_000)
    )
}
