//! Copies of other witnesses' logs ([`crate::embedded`]). A rewritten entry can only be proven by a
//! node that kept the original.
//!
//! ```text
//! entries from the last stored one on ─► take ─┬─► Added
//!                                              ├─► Odd: another witness, a gap or a broken hash chain
//!                                              └─► Differs ─► compare earlier pages ─┬─► Rewritten
//!                                                                                    └─► a new log: restart
//! ```

use std::io;

use ganglion_types::{Epoch, Hotkey, SubnetId};

use crate::embedded::{ENTRY_BYTES, Entry, Rewrite};
use crate::{Medium, limits};

/// A local copy of the newest consecutive entries of one witness's log.
#[derive(Debug)]
pub struct LogCopy<M> {
    witness: Hotkey,
    subnet: SubnetId,
    medium: M,
    /// The oldest and newest stored entries.
    ends: Option<(Entry, Entry)>,
}

/// The result of [`LogCopy::take`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Taken {
    /// This many new entries were stored.
    Added(usize),
    /// The witness's log differs from the copy or has become shorter. Compare earlier entries next.
    Differs,
    /// The entries are not a consecutive part of this witness's log.
    Odd,
}

/// The result of [`LogCopy::compare`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Compared {
    /// The witness has rewritten its log, and this is the proof.
    Rewritten(Box<Rewrite>),
    /// Some entries match the copy, so this page belongs to the same log.
    Shared,
    /// No entry matches the copy.
    Strange,
}

impl<M: Medium> LogCopy<M> {
    /// Opens a copy, truncating it at the first incomplete entry or break in the hash chain.
    ///
    /// # Errors
    /// An IO error from the medium.
    pub fn open(mut medium: M, witness: Hotkey, subnet: SubnetId) -> io::Result<Self> {
        let size = medium.size()?;
        let max_bytes = limits::COPY_ENTRIES.saturating_mul(2).saturating_mul(ENTRY_BYTES);
        let length = usize::try_from(size).unwrap_or(usize::MAX).min(max_bytes);
        let bytes = medium.read(0, length)?;
        // The hash chain and the last signature cover all entries. Every signature was checked
        // before it was stored, and is checked again when it is read.
        let mut valid: Vec<Entry> = Vec::new();
        let (entries, _) = bytes.as_chunks::<ENTRY_BYTES>();
        for entry in entries.iter().map_while(|bytes| Entry::unverified(bytes)) {
            let fits = entry.hotkey == witness && entry.payload.subnet() == subnet;
            if !fits || valid.last().is_some_and(|last| !entry.follows(last)) {
                break;
            }
            valid.push(entry);
        }
        while valid.pop_if(|last| !last.is_signed()).is_some() {}
        let valid_bytes = bytes_of(valid.len());
        if valid_bytes < size {
            medium.truncate(valid_bytes)?;
        }
        let ends = valid.first().cloned().zip(valid.last().cloned());
        Ok(Self { witness, subnet, medium, ends })
    }

    /// Returns the hotkey of the log's witness.
    #[must_use]
    pub const fn witness(&self) -> Hotkey {
        self.witness
    }

    /// Returns the newest stored entry.
    #[must_use]
    pub fn last(&self) -> Option<&Entry> {
        self.ends.as_ref().map(|(_, last)| last)
    }

    /// Returns the number of the oldest stored entry.
    #[must_use]
    pub fn first(&self) -> Option<u64> {
        self.ends.as_ref().map(|(first, _)| first.number)
    }

    /// Returns the first entry number to request from a witness whose log has `count` entries.
    ///
    /// This is the last stored entry, so that a change to it is detected. An empty copy starts
    /// [`limits::COPY_ENTRIES`] before the end of the log.
    #[must_use]
    pub fn wanted(&self, count: u64) -> u64 {
        let kept = u64::try_from(limits::COPY_ENTRIES).unwrap_or(u64::MAX);
        self.last().map_or(count.saturating_sub(kept), |last| last.number)
    }

    /// Appends the entries that the witness returned, which start at [`LogCopy::wanted`].
    ///
    /// # Errors
    /// An IO error from the medium. The copy must then be reopened.
    pub fn take(&mut self, entries: &[Entry]) -> io::Result<Taken> {
        if !self.is_chain(entries) {
            return Ok(Taken::Odd);
        }
        let new = match (self.last(), entries) {
            (None, entries) => entries,
            (Some(last), [first, rest @ ..]) if first == last => rest,
            _ => return Ok(Taken::Differs),
        };
        let (Some(first), Some(last)) = (new.first(), new.last()) else {
            return Ok(Taken::Added(0));
        };
        let bytes: Vec<u8> = new.iter().flat_map(Entry::to_bytes).collect();
        self.medium.append(&bytes)?;
        let first = self.ends.take().map_or_else(|| first.clone(), |(first, _)| first);
        self.ends = Some((first, last.clone()));
        self.prune()?;
        Ok(Taken::Added(new.len()))
    }

    /// Compares a page of the witness's current log with the copy, looking for two different
    /// entries with the same predecessor.
    ///
    /// # Errors
    /// An IO error from the medium.
    pub fn compare(&self, entries: &[Entry]) -> io::Result<Compared> {
        let mut compared = Compared::Strange;
        for remote in entries {
            let Some(local) = self.entry(remote.number)? else { continue };
            if let Some(rewrite) = Rewrite::of(&local, remote) {
                return Ok(Compared::Rewritten(Box::new(rewrite)));
            }
            if local == *remote {
                compared = Compared::Shared;
            }
        }
        Ok(compared)
    }

    /// Returns the entry that covers `epoch`, if there is one.
    ///
    /// # Errors
    /// An IO error from the medium.
    pub fn covering(&self, epoch: Epoch) -> io::Result<Option<Entry>> {
        let Some((first, last)) = &self.ends else { return Ok(None) };
        let mut low = first.number;
        let mut high = last.number.saturating_add(1);
        while low < high {
            let middle = low.midpoint(high);
            match self.entry(middle)? {
                Some(entry) if entry.payload.last() < epoch => low = middle.saturating_add(1),
                _ => high = middle,
            }
        }
        Ok(self.entry(low)?.filter(|entry| entry.payload.covers(epoch)))
    }

    /// Discards all entries, for when the witness has started a new log. That is not misbehaviour.
    ///
    /// # Errors
    /// An IO error from the medium.
    pub fn restart(&mut self) -> io::Result<()> {
        self.medium.truncate(0)?;
        self.ends = None;
        Ok(())
    }

    /// Returns up to `max` consecutive entries starting at number `from`, but no more than
    /// [`limits::ENTRIES`].
    ///
    /// # Errors
    /// An IO error from the medium.
    pub fn entries(&self, from: u64, max: usize) -> io::Result<Vec<Entry>> {
        let mut entries = Vec::new();
        let mut number = self.first().map_or(from, |first| first.max(from));
        while entries.len() < max.min(limits::ENTRIES) {
            let Some(entry) = self.entry(number)? else { break };
            entries.push(entry);
            number = number.saturating_add(1);
        }
        Ok(entries)
    }

    fn entry(&self, number: u64) -> io::Result<Option<Entry>> {
        let Some((first, last)) = &self.ends else { return Ok(None) };
        if number > last.number {
            return Ok(None);
        }
        let Some(at) = number.checked_sub(first.number) else { return Ok(None) };
        let length = u64::try_from(ENTRY_BYTES).unwrap_or(u64::MAX);
        Ok(Entry::from_bytes(&self.medium.read(at.saturating_mul(length), ENTRY_BYTES)?))
    }

    fn is_chain(&self, entries: &[Entry]) -> bool {
        let belongs =
            |entry: &Entry| entry.hotkey == self.witness && entry.payload.subnet() == self.subnet;
        let follows = |pair: &[Entry]| matches!(pair, [previous, next] if next.follows(previous));
        entries.len() <= limits::ENTRIES
            && entries.iter().all(belongs)
            && entries.windows(2).all(follows)
    }

    /// Drops the older half once the copy exceeds twice [`limits::COPY_ENTRIES`].
    fn prune(&mut self) -> io::Result<()> {
        let Some((first, last)) = &self.ends else { return Ok(()) };
        let kept = u64::try_from(limits::COPY_ENTRIES).unwrap_or(u64::MAX);
        if last.number.saturating_sub(first.number) < kept.saturating_mul(2) {
            return Ok(());
        }
        let from = last.number.saturating_sub(kept).saturating_add(1);
        let skipped = bytes_of(usize::try_from(from.saturating_sub(first.number)).unwrap_or(0));
        let bytes = self.medium.read(skipped, limits::COPY_ENTRIES.saturating_mul(ENTRY_BYTES))?;
        let damaged = || io::Error::new(io::ErrorKind::InvalidData, "an entry is damaged");
        let first = bytes.get(..ENTRY_BYTES).and_then(Entry::from_bytes).ok_or_else(damaged)?;
        let last = last.clone();
        self.medium.replace(&bytes)?;
        self.ends = Some((first, last));
        Ok(())
    }
}

fn bytes_of(entries: usize) -> u64 {
    u64::try_from(entries.saturating_mul(ENTRY_BYTES)).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
