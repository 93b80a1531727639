//! The default backend: anchors in the node's own signed log, which needs no chain, account or
//! setting.
//!
//! ```text
//!  0        8        16      48        80               264         328
//!  ├ number ┼ time ms ┼ prev ─┼ hotkey ─┼ payload 184 ───┼ signature ─┤
//! ```
//!
//! `number` counts from 0. `prev` is the id of the previous entry; in the first entry it is random
//! bytes that identify the log. An entry's id is
//! `H("ganglion/anchor-entry", all but the signature)`, and the hotkey signs this id.
//!
//! # What the log adds to certificates
//!
//! A certificate states what a *committee* decided; an attacker who obtains enough of its keys
//! years later can forge other certificates for the same epochs. An entry states what a *witness*
//! saw, and when. Any node with a hotkey can be a witness, including miners and observers. It
//! cannot change its log later without signing two entries with the same predecessor, and that pair
//! ([`Rewrite`]) is proof against it for anyone who kept one entry. A node that lost its disk
//! starts a new log, which is not proof of misbehaviour, but shows that the old log is no longer
//! served. Forging a second history therefore requires both the old committees' keys and the
//! silence of every witness whose log has been read. The log costs nothing, but unlike a real chain
//! it does not survive the loss of all copies.

use std::fmt;
use std::io;
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, MutexGuard};

use ed25519_dalek::SigningKey;
use ganglion_types::{Digest, Epoch, Hotkey, Signature, SubnetId, sign};

use crate::{
    Anchor, AnchorError, AnchorPayload, Answer, ChainName, ChainPoint, Finality, Found, Medium,
    PAYLOAD_BYTES, Prepared, Publisher, Reason, Status, Survey, Verified, limits,
};

/// Size of an encoded entry.
pub const ENTRY_BYTES: usize = SIGNED_BYTES + 64;
const SIGNED_BYTES: usize = 8 + 8 + 32 + 32 + PAYLOAD_BYTES;

/// A signed entry of a witness log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Position in the log, starting at 0.
    pub number: u64,
    /// The time of writing in Unix milliseconds, as claimed by the witness.
    pub time: u64,
    /// The id of the previous entry, or random bytes in the first entry.
    pub prev: Digest,
    /// The witness's hotkey.
    pub hotkey: Hotkey,
    /// The certified epochs that the witness attests to.
    pub payload: AnchorPayload,
    /// The witness's signature over [`Entry::id`].
    pub signature: Signature,
}

impl Entry {
    fn signed_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(ENTRY_BYTES);
        bytes.extend(self.number.to_be_bytes());
        bytes.extend(self.time.to_be_bytes());
        bytes.extend(self.prev.as_bytes());
        bytes.extend(self.hotkey.as_bytes());
        bytes.extend(self.payload.to_bytes());
        bytes
    }

    /// Returns the entry's hash, which is signed and becomes the next entry's `prev`.
    #[must_use]
    pub fn id(&self) -> Digest {
        sign::tagged_hash("ganglion/anchor-entry", &[&self.signed_bytes()])
    }

    /// Encodes the entry as it is stored in the log.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = self.signed_bytes();
        bytes.extend(self.signature.as_bytes());
        bytes
    }

    /// Reads one entry and checks its signature.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        Self::unverified(bytes).filter(Self::is_signed)
    }

    pub(crate) fn is_signed(&self) -> bool {
        sign::verify(self.hotkey.as_bytes(), self.id().as_bytes(), &self.signature)
    }

    /// Reads one entry without checking its signature.
    pub(crate) fn unverified(bytes: &[u8]) -> Option<Self> {
        let (signed, signature) = bytes.split_at_checked(SIGNED_BYTES)?;
        let (number, rest) = signed.split_first_chunk::<8>()?;
        let (time, rest) = rest.split_first_chunk::<8>()?;
        let (prev, rest) = rest.split_first_chunk::<32>()?;
        let (hotkey, payload) = rest.split_first_chunk::<32>()?;
        Some(Self {
            number: u64::from_be_bytes(*number),
            time: u64::from_be_bytes(*time),
            prev: Digest::new(*prev),
            hotkey: Hotkey::new(*hotkey),
            payload: AnchorPayload::from_bytes(payload).ok()?,
            signature: Signature::from_slice(signature)?,
        })
    }

    /// Converts the entry to a search result. It counts as final, because replacing it would be
    /// detectable.
    #[must_use]
    pub fn found(&self) -> Option<Found> {
        Some(Found {
            payload: self.payload,
            publisher: Publisher::new(self.hotkey.as_bytes())?,
            point: point(self),
            finality: Finality::Final,
        })
    }

    /// Returns whether this entry is a valid successor of `before`.
    #[must_use]
    pub fn follows(&self, before: &Self) -> bool {
        self.number == before.number.saturating_add(1)
            && self.prev == before.id()
            && self.hotkey == before.hotkey
            && self.payload.subnet() == before.payload.subnet()
    }
}

/// Proof that a witness rewrote its log: two different signed entries with the same predecessor.
/// Anyone can verify it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rewrite {
    /// The first of the conflicting entries.
    pub one: Entry,
    /// The second of the conflicting entries.
    pub other: Entry,
}

impl Rewrite {
    /// Returns a proof if the two entries conflict. Their signatures must already be verified, as
    /// [`Entry::from_bytes`] does.
    #[must_use]
    pub fn of(one: &Entry, other: &Entry) -> Option<Self> {
        let proves = one.hotkey == other.hotkey
            && (one.number, one.prev) == (other.number, other.prev)
            && one.payload.subnet() == other.payload.subnet()
            && one.id() != other.id();
        proves.then(|| Self { one: one.clone(), other: other.clone() })
    }
}

/// The backend that anchors in this node's own witness log.
pub struct Embedded<M> {
    name: ChainName,
    publisher: Publisher,
    hotkey: Hotkey,
    subnet: SubnetId,
    key: SigningKey,
    salt: Digest,
    /// Supplies entry timestamps in Unix milliseconds.
    clock: Box<dyn Fn() -> u64 + Send + Sync>,
    log: Arc<Mutex<Log<M>>>,
}

impl<M> fmt::Debug for Embedded<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Embedded").field("name", &self.name).finish_non_exhaustive()
    }
}

#[derive(Debug)]
struct Log<M> {
    medium: M,
    /// Number of the first entry in the file; earlier ones were pruned.
    first: u64,
    /// Number of the next entry.
    entries: u64,
    last: Option<Entry>,
    /// Minimum number of entries to retain, or `None` to retain all.
    kept: Option<u64>,
}

impl<M: Medium> Log<M> {
    fn read(&self, number: u64) -> io::Result<Option<Entry>> {
        let length = u64::try_from(ENTRY_BYTES).unwrap_or(u64::MAX);
        let Some(position) = number.checked_sub(self.first) else { return Ok(None) };
        let bytes = self.medium.read(position.saturating_mul(length), ENTRY_BYTES)?;
        Ok(Entry::from_bytes(&bytes))
    }

    /// Drops the oldest entries once the log exceeds its retention limit by a quarter.
    fn prune(&mut self) -> io::Result<()> {
        let stored = self.entries.saturating_sub(self.first);
        let Some(kept) = self.kept.filter(|kept| stored > kept.saturating_add(kept / 4)) else {
            return Ok(());
        };
        let dropped = stored.saturating_sub(kept);
        let length = u64::try_from(ENTRY_BYTES).unwrap_or(u64::MAX);
        let size = usize::try_from(kept.saturating_mul(length)).map_err(io::Error::other)?;
        let bytes = self.medium.read(dropped.saturating_mul(length), size)?;
        let replaced = self.medium.replace(&bytes);
        // After a failure the file has the old or the new content, so derive `first` from its size.
        self.first = self.entries.saturating_sub(self.medium.size()? / length);
        replaced
    }

    /// Finds the first entry whose payload ends at or after `epoch`, by binary search.
    fn lower_bound(&self, epoch: Epoch) -> io::Result<u64> {
        let mut low = self.first;
        let mut high = self.entries;
        while low < high {
            let middle = low.midpoint(high);
            match self.read(middle)? {
                Some(entry) if entry.payload.last() < epoch => low = middle.saturating_add(1),
                _ => high = middle,
            }
        }
        Ok(low)
    }
}

impl<M: Medium> Embedded<M> {
    /// Opens a log or creates one. `salt` identifies a new log and must be fresh random bytes.
    ///
    /// An incomplete last entry is truncated. Other damage is an error for the operator to resolve,
    /// because continuing from an older entry would be a [`Rewrite`].
    ///
    /// # Errors
    /// An IO error from the medium, or [`io::ErrorKind::InvalidData`] if the last complete entry is
    /// damaged or belongs to another hotkey or subnet.
    pub fn open(
        mut medium: M,
        subnet: SubnetId,
        key: SigningKey,
        salt: Digest,
        clock: impl Fn() -> u64 + Send + Sync + 'static,
    ) -> io::Result<Self> {
        let hotkey = sign::hotkey_of(&key);

        let length = u64::try_from(ENTRY_BYTES).unwrap_or(u64::MAX);
        let size = medium.size()?;
        let entries = size / length;
        let complete_bytes = entries.saturating_mul(length);
        if complete_bytes < size {
            medium.truncate(complete_bytes)?;
        }

        let mut log = Log { medium, first: 0, entries, last: None, kept: None };
        // A pruned log starts at a number above 0. If the first entry is damaged, assume 0; the
        // check of the last entry's number below catches a wrong guess.
        log.first = log.read(0)?.map_or(0, |first| first.number);
        log.entries = log.first.saturating_add(entries);
        if let Some(number) = log.entries.checked_sub(1) {
            let last =
                log.read(number)?.ok_or_else(|| damaged("the log's last entry is damaged"))?;
            if last.hotkey != hotkey || last.payload.subnet() != subnet || last.number != number {
                return Err(damaged("the log belongs to another hotkey or subnet"));
            }
            log.last = Some(last);
        }

        let name = format!("embedded:{}", hotkey);
        let name =
            ChainName::new(&name).ok_or_else(|| damaged("cannot derive a name for the log"))?;
        let publisher = Publisher::new(hotkey.as_bytes())
            .ok_or_else(|| damaged("cannot derive a name for the hotkey"))?;
        let clock = Box::new(clock);
        let log = Arc::new(Mutex::new(log));
        Ok(Self { name, publisher, hotkey, subnet, key, salt, clock, log })
    }

    /// Returns a shared read handle, which may outlive the backend.
    #[must_use]
    pub fn reader(&self) -> Reader<M> {
        Reader(self.log.clone())
    }

    fn log(&self) -> MutexGuard<'_, Log<M>> {
        // Poisoning can be ignored, because an append either completes or is truncated.
        self.log.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    fn sign_entry(&self, payload: &AnchorPayload) -> Result<Prepared, AnchorError> {
        let log = self.log();
        let (number, prev) = match &log.last {
            Some(last) => (last.number.saturating_add(1), last.id()),
            None => (0, self.salt),
        };
        if log.last.as_ref().is_some_and(|last| last.payload.last() >= payload.last()) {
            let reason = "the log speaks about later epochs already";
            return Err(AnchorError::Stale(Reason::new(reason)));
        }
        let signature = Signature::new([0; 64]);
        let time = (self.clock)();
        let mut entry =
            Entry { number, time, prev, hotkey: self.hotkey, payload: *payload, signature };
        let id = entry.id();
        entry.signature = sign::sign(&self.key, id.as_bytes());
        let bytes = entry.to_bytes();
        Ok(Prepared { id: *id.as_bytes(), nonce: number, expires: None, fee_max: 0, bytes })
    }

    fn append(&self, prepared: &Prepared) -> Result<(), AnchorError> {
        let Some(entry) = Entry::from_bytes(&prepared.bytes) else {
            return Err(AnchorError::Refused(Reason::new("not an entry of this log")));
        };
        let mut log = self.log();
        if log.last.as_ref() == Some(&entry) {
            return Ok(());
        }

        let fits = match &log.last {
            Some(last) => entry.follows(last),
            None => entry.number == 0,
        };
        if !fits || entry.hotkey != self.hotkey || entry.payload.subnet() != self.subnet {
            return Err(AnchorError::Stale(Reason::new("the log has advanced without this entry")));
        }

        log.prune().map_err(io_error)?;
        let end = log.medium.size().map_err(io_error)?;
        if let Err(error) = log.medium.append(&prepared.bytes) {
            // Remove the partial write, so that the next entry is aligned.
            log.medium.truncate(end).map_err(io_error)?;
            return Err(io_error(error));
        }

        log.entries = entry.number.saturating_add(1);
        log.last = Some(entry);
        Ok(())
    }

    fn find_entries(
        &self,
        subnet: SubnetId,
        epochs: &RangeInclusive<Epoch>,
    ) -> io::Result<Vec<Found>> {
        let log = self.log();
        let mut found = Vec::new();
        let mut number = log.lower_bound(*epochs.start())?;
        while number < log.entries && found.len() < limits::FOUND {
            let Some(entry) = log.read(number)? else { break };
            if entry.payload.first() > *epochs.end() || subnet != self.subnet {
                break;
            }
            found.push(Found {
                payload: entry.payload,
                publisher: self.publisher.clone(),
                point: point(&entry),
                finality: Finality::Final,
            });
            number = number.saturating_add(1);
        }
        found.reverse();
        Ok(found)
    }

    fn verify_entry(
        &self,
        payload: &AnchorPayload,
        at: &ChainPoint,
    ) -> Result<Verified, AnchorError> {
        let log = self.log();
        let entry = log.read(at.height).map_err(io_error)?;
        let entry = entry.ok_or_else(|| mismatch("there is no such entry"))?;
        if point(&entry) != *at {
            return Err(mismatch("the log has a different entry at this position"));
        }
        if entry.payload != *payload {
            return Err(mismatch("the entry contains a different anchor"));
        }
        Ok(Verified {
            publisher: self.publisher.clone(),
            finality: Finality::Final,
            time: Some(entry.time / 1_000),
            checked: vec!["the entry is at the stated position and is signed by the witness"],
            not_checked: vec![
                "that the witness showed others the same log: compare an entry that you kept",
            ],
        })
    }

    fn status_of(
        &self,
        payload: &AnchorPayload,
        attempts: &[Prepared],
    ) -> Result<Status, AnchorError> {
        let log = self.log();
        let number = log.lower_bound(payload.last()).map_err(io_error)?;
        if number < log.entries {
            let Some(entry) = log.read(number).map_err(io_error)? else {
                return Err(mismatch("the log is damaged"));
            };
            if entry.payload == *payload {
                return Ok(Status::Final(point(&entry)));
            }
            if entry.payload.contradicts(payload) {
                return Err(AnchorError::Conflict(Box::new(entry.payload)));
            }
        }
        let dead = attempts.iter().all(|attempt| attempt.nonce < log.entries);
        Ok(if dead && !attempts.is_empty() { Status::Dead } else { Status::Absent })
    }
}

fn damaged(text: &'static str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, text)
}

/// Reads a log while a node writes it.
#[derive(Debug)]
pub struct Reader<M>(Arc<Mutex<Log<M>>>);

impl<M> Clone for Reader<M> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<M: Medium> Reader<M> {
    /// Limits the log to about its latest `entries`; `None`, the default, keeps all.
    pub fn keep(&self, entries: Option<u64>) {
        self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner).kept =
            entries.map(|entries| entries.max(1));
    }

    /// Returns up to `max` consecutive entries, but no more than [`limits::ENTRIES`]. They start at
    /// number `from`, or at the oldest entry if that one was pruned.
    ///
    /// # Errors
    /// An IO error from the medium, or [`io::ErrorKind::InvalidData`] for a damaged entry.
    pub fn entries(&self, from: u64, max: usize) -> io::Result<Vec<Entry>> {
        let log = self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        let mut entries = Vec::new();
        let mut number = from.max(log.first);
        while number < log.entries && entries.len() < max.min(limits::ENTRIES) {
            entries.push(log.read(number)?.ok_or_else(|| damaged("an entry is damaged"))?);
            number = number.saturating_add(1);
        }
        Ok(entries)
    }

    /// Returns the number of entries ever written, including pruned ones.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner).entries
    }
}

fn io_error(error: io::Error) -> AnchorError {
    AnchorError::Unreachable(Reason::new(format!("cannot access the anchor log: {error}")))
}

fn mismatch(text: &str) -> AnchorError {
    AnchorError::Mismatch(Reason::new(text))
}

fn point(entry: &Entry) -> ChainPoint {
    let id = *entry.id().as_bytes();
    ChainPoint { height: entry.number, block: id, index: 0, transaction: id }
}

impl<M: Medium> Anchor for Embedded<M> {
    fn chain(&self) -> &ChainName {
        &self.name
    }

    fn publisher(&self) -> Option<&Publisher> {
        Some(&self.publisher)
    }

    fn prepare<'a>(
        &'a self,
        payload: &'a AnchorPayload,
        _: &'a [Prepared],
        _: Option<u64>,
    ) -> Answer<'a, Prepared> {
        // `submit` appends at once, so no other entry is ever in flight.
        Box::pin(std::future::ready(self.sign_entry(payload)))
    }

    fn submit<'a>(&'a self, prepared: &'a Prepared) -> Answer<'a, ()> {
        Box::pin(std::future::ready(self.append(prepared)))
    }

    fn status<'a>(
        &'a self,
        payload: &'a AnchorPayload,
        attempts: &'a [Prepared],
    ) -> Answer<'a, Status> {
        Box::pin(std::future::ready(self.status_of(payload, attempts)))
    }

    fn find(&self, subnet: SubnetId, epochs: RangeInclusive<Epoch>) -> Answer<'_, Vec<Found>> {
        let found = self.find_entries(subnet, &epochs).map_err(io_error);
        Box::pin(std::future::ready(found))
    }

    fn verify<'a>(
        &'a self,
        payload: &'a AnchorPayload,
        at: &'a ChainPoint,
    ) -> Answer<'a, Verified> {
        Box::pin(std::future::ready(self.verify_entry(payload, at)))
    }

    fn survey(&self) -> Answer<'_, Survey> {
        let height = self.log().entries.saturating_sub(1);
        Box::pin(std::future::ready(Ok(Survey {
            height,
            finalized: height,
            balance: None,
            price: 0,
            unit: ("", 0),
            warning: None,
        })))
    }
}

#[cfg(test)]
mod tests;
