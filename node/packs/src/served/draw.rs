//! Seeded choices, and the marks that make a round's prompts specific to one miner.

use ganglion_types::splitmix;
use serde_json::Value;

/// The member of a round's task from which each miner derives its own input.
pub(crate) const MINER_SEED: &str = "miner_seed";
const MARK: &str = "Request ";

/// Choices that depend on a seed alone.
#[derive(Debug)]
pub(crate) struct Draw(u64);

impl Draw {
    pub(crate) fn new(parts: &[&[u8]]) -> Self {
        let hash = ganglion_types::sign::tagged_hash("ganglion/pack-draw", parts);
        Self(hash.as_bytes().first_chunk().map_or(0, |bytes| u64::from_be_bytes(*bytes)))
    }

    /// A number below `bound`.
    pub(crate) fn below(&mut self, bound: u32) -> u32 {
        u32::try_from(splitmix::next(&mut self.0) % u64::from(bound.max(1))).unwrap_or(0)
    }

    pub(crate) fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.below(u32::try_from(items.len()).unwrap_or(u32::MAX)) as usize]
    }

    /// `count` different items.
    pub(crate) fn several<T: Copy>(&mut self, items: &[T], count: usize) -> Vec<T> {
        let mut left = items.to_vec();
        let mut take =
            |_| left.swap_remove(self.below(u32::try_from(left.len()).unwrap_or(1)) as usize);
        (0..count).map(&mut take).collect()
    }

    /// A seed that can be published.
    pub(crate) fn seed(&mut self) -> String {
        blake3::hash(&splitmix::next(&mut self.0).to_be_bytes()).to_hex()[..32].to_owned()
    }
}

/// A round's task with its `member` replaced by what `make` draws for `hotkey`.
pub(crate) fn for_miner(
    task: &[u8],
    hotkey: &str,
    member: &str,
    make: fn(&mut Draw) -> Value,
) -> Option<Vec<u8>> {
    // Real tasks are small, and a parsed value takes many times its size.
    let task = Some(task).filter(|task| task.len() <= 16 << 10)?;
    let mut task: serde_json::Map<String, Value> = serde_json::from_slice(task).ok()?;
    let seed = task.remove(MINER_SEED)?;
    task.insert(
        member.into(),
        make(&mut Draw::new(&[seed.as_str()?.as_bytes(), hotkey.as_bytes()])),
    );
    serde_json::to_vec(&task).ok()
}

/// Puts a checksum in front of a round's prompt. No prefix cache helps with it, and any miner can
/// recognise it, so that a rival cannot have its tasks answered as a user's call.
pub(crate) fn mark(text: &str) -> String {
    format!("{MARK}{:06}: {text}", Draw::new(&[text.as_bytes()]).below(1_000_000))
}

pub(crate) fn is_marked(text: &str) -> bool {
    let text = text.trim();
    let rest = text.strip_prefix(MARK).and_then(|rest| rest.get("000000: ".len()..));
    rest.is_some_and(|rest| mark(rest) == text)
}
