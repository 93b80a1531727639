//! One file of the certificate log: a header, then records of consecutive epochs.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::{BUNDLE_BYTES_MAX, FORMAT, FORMAT_PRUNED, FORMAT_WITH_JUMPS, Logged};
use crate::error::{Damage, OpenError, Part};
use crate::files::codec::{Context, Fields, hash, len_u32};
use crate::files::disk::{Disk, DiskFile, write_atomic};

const MAGIC: &[u8; 8] = b"GNGLCERT";
/// Magic of a record that has all items of its epoch.
const COMPLETE_MAGIC: &[u8; 4] = b"CREC";
/// Magic of a record that has only the cut and its certificate, without items.
const CUT_MAGIC: &[u8; 4] = b"CCUT";
static HEADER_CONTEXT: Context = Context::new("ganglion storage certificate log header");
static RECORD_CONTEXT: Context = Context::new("ganglion storage certificate log record");
static PAYLOAD_CONTEXT: Context = Context::new("ganglion storage certificate log payload");
/// Size of the segment header.
pub(super) const HEADER_BYTES: usize = 152;
/// Size of a record header.
pub(super) const RECORD_HEADER_BYTES: usize = 112;

/// The header fields that place a segment in the log's hash chain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct SegmentHeader {
    /// Index of the segment in the log, from zero.
    pub(super) ordinal: u64,
    /// The original (pre-compaction) hash of the previous segment's last record; zero in segment 0.
    pub(super) link: [u8; 32],
    /// The original hash of this segment's last record if it has been compacted; zero otherwise.
    pub(super) end: [u8; 32],
    /// Number of snapshot syncs up to this segment's first record. Epochs may be missing before a
    /// segment that raises it.
    pub(super) jumps: u32,
}

impl SegmentHeader {
    const fn format(&self) -> u32 {
        if self.jumps == 0 { FORMAT } else { FORMAT_WITH_JUMPS }
    }

    /// Whether this segment may have `epoch` after a record of epoch `last` in a segment with
    /// `jumps`.
    pub(super) const fn may_follow(&self, epoch: u64, last: u64, jumps: u32) -> bool {
        epoch == last.saturating_add(1) || (epoch > last && self.jumps > jumps)
    }

    /// Reads the format, the header and its hash from the file that is named after `ordinal`.
    pub(super) fn read(
        file: &dyn DiskFile,
        dir: &Path,
        subnet: &[u8; 32],
        ordinal: u64,
    ) -> Result<(u32, Self, [u8; 32]), OpenError> {
        let damaged = || OpenError::damaged(dir, Part::CertificateLog, Damage::Header);
        let mut found = [0; HEADER_BYTES];
        let read = file.read_at(0, &mut found);
        let read = read.map_err(OpenError::io(&path_of(dir, ordinal)))?;

        let (covered, digest) = found.split_last_chunk::<32>().ok_or_else(damaged)?;
        let is_valid = read == HEADER_BYTES && hash(&HEADER_CONTEXT, &[covered]) == *digest;
        let mut fields = Fields::new(covered);
        if !is_valid || fields.array::<8>().as_ref() != Some(MAGIC) {
            return Err(damaged());
        }

        // The hash is checked first, so that a damaged format number is not taken for a newer
        // release.
        let format = fields.u32().ok_or_else(damaged)?;
        if format > FORMAT_PRUNED {
            let part = Part::CertificateLog;
            return Err(OpenError::Newer { part, found: format, known: FORMAT_PRUNED });
        }

        let jumps = fields.u32().ok_or_else(damaged)?;
        let of = fields.array::<32>().ok_or_else(damaged)?;
        let (Some(number), Some(link), Some(end)) = (fields.u64(), fields.array(), fields.array())
        else {
            return Err(damaged());
        };
        if of != *subnet {
            return Err(OpenError::OtherSubnet { dir: dir.to_owned() });
        }
        Ok((format, Self { ordinal: number, link, end, jumps }, *digest))
    }

    /// Returns the encoded header and its hash, which is also its last field.
    pub(super) fn encode(&self, subnet: &[u8; 32]) -> (Vec<u8>, [u8; 32]) {
        self.encode_as(self.format(), subnet)
    }

    pub(super) fn encode_as(&self, format: u32, subnet: &[u8; 32]) -> (Vec<u8>, [u8; 32]) {
        let mut out = Vec::with_capacity(HEADER_BYTES);
        out.extend_from_slice(MAGIC);
        out.extend_from_slice(&format.to_be_bytes());
        out.extend_from_slice(&self.jumps.to_be_bytes());
        out.extend_from_slice(subnet);
        out.extend_from_slice(&self.ordinal.to_be_bytes());
        out.extend_from_slice(&self.link);
        out.extend_from_slice(&self.end);
        let digest = hash(&HEADER_CONTEXT, &[&out]);
        out.extend_from_slice(&digest);
        (out, digest)
    }
}

/// A record header whose hash has been verified.
#[derive(Clone, Copy, Debug)]
pub(super) struct RecordHeader {
    pub(super) has_items: bool,
    pub(super) length: usize,
    pub(super) epoch: u64,
    pub(super) prev: [u8; 32],
    digest: [u8; 32],
    pub(super) hash: [u8; 32],
}

impl RecordHeader {
    pub(super) fn next_offset(&self, offset: u64) -> u64 {
        offset + RECORD_HEADER_BYTES as u64 + self.length as u64
    }
}

/// An open file of the log.
#[derive(Clone, Debug)]
pub(super) struct SegmentFile {
    pub(super) file: Arc<dyn DiskFile>,
    pub(super) header: SegmentHeader,
    pub(super) header_hash: [u8; 32],
}

/// Summary of a walk along a segment's hash chain.
#[derive(Clone, Copy, Debug)]
pub(super) struct WalkSummary {
    /// First and last epoch with a valid record.
    pub(super) range: Option<(u64, u64)>,
    /// Last epoch without items.
    pub(super) last_cut: Option<u64>,
    /// Hash of the last valid record, or of the segment header if there is none.
    pub(super) last_hash: [u8; 32],
    /// The offset at which the valid records end.
    pub(super) end: u64,
    /// File size in bytes.
    pub(super) size: u64,
}

pub(super) fn path_of(dir: &Path, ordinal: u64) -> PathBuf {
    dir.join(format!("certificates-{ordinal:08}.log"))
}

/// Ordinals of the segments in a directory, in ascending order.
pub(super) fn ordinals(disk: &dyn Disk, dir: &Path) -> io::Result<Vec<u64>> {
    let names = disk.list(dir)?;
    let mut ordinals: Vec<u64> = names
        .iter()
        .filter_map(|path| path.file_name()?.to_str()?.strip_prefix("certificates-"))
        .filter_map(|name| name.strip_suffix(".log")?.parse().ok())
        .collect();
    ordinals.sort_unstable();
    Ok(ordinals)
}

fn payload_digest(payload: &[u8]) -> [u8; 32] {
    hash(&PAYLOAD_CONTEXT, &[payload])
}

fn record_hash(header_hash: &[u8; 32], offset: u64, fields: &[u8]) -> [u8; 32] {
    hash(&RECORD_CONTEXT, &[header_hash, &offset.to_be_bytes(), fields])
}

/// Encodes a record for writing at `offset`. Returns its bytes and its hash.
pub(super) fn encode_record(
    header_hash: &[u8; 32],
    offset: u64,
    prev: &[u8; 32],
    epoch: u64,
    record: &Logged,
) -> (Vec<u8>, [u8; 32]) {
    let (magic, payload) = match record {
        Logged::Whole(bundle) => (COMPLETE_MAGIC, bundle),
        Logged::Cut(cut) => (CUT_MAGIC, cut),
    };
    let mut out = Vec::with_capacity(RECORD_HEADER_BYTES + payload.len());
    out.extend_from_slice(magic);
    out.extend_from_slice(&len_u32(payload));
    out.extend_from_slice(&epoch.to_be_bytes());
    out.extend_from_slice(prev);
    out.extend_from_slice(&payload_digest(payload));
    let hash = record_hash(header_hash, offset, &out);
    out.extend_from_slice(&hash);
    out.extend_from_slice(payload);
    (out, hash)
}

impl SegmentFile {
    /// Creates an empty segment, or replaces one of that name.
    pub(super) fn create(
        disk: &dyn Disk,
        dir: &Path,
        subnet: &[u8; 32],
        header: SegmentHeader,
    ) -> io::Result<Self> {
        let (bytes, header_hash) = header.encode(subnet);
        let file = write_atomic(disk, &path_of(dir, header.ordinal), &bytes, |_| Ok(()))?;
        disk.sync_dir(dir)?;
        Ok(Self { file, header, header_hash })
    }

    /// Opens a segment and checks its header against the expected subnet and ordinal.
    pub(super) fn open(
        disk: &dyn Disk,
        dir: &Path,
        subnet: &[u8; 32],
        ordinal: u64,
    ) -> Result<Self, OpenError> {
        let path = path_of(dir, ordinal);
        let file = match disk.open(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Err(OpenError::damaged(dir, Part::CertificateLog, Damage::Missing));
            }
            other => other.map_err(OpenError::io(&path))?,
        };
        Self::of(file, dir, subnet, ordinal)
    }

    pub(super) fn of(
        file: Arc<dyn DiskFile>,
        dir: &Path,
        subnet: &[u8; 32],
        ordinal: u64,
    ) -> Result<Self, OpenError> {
        let (format, header, header_hash) =
            SegmentHeader::read(file.as_ref(), dir, subnet, ordinal)?;
        if format != header.format() || header.ordinal != ordinal {
            return Err(OpenError::damaged(dir, Part::CertificateLog, Damage::Header));
        }
        Ok(Self { file, header, header_hash })
    }

    fn decode(&self, offset: u64, bytes: &[u8; RECORD_HEADER_BYTES]) -> Option<RecordHeader> {
        let (covered, found) = bytes.split_last_chunk::<32>()?;
        let mut fields = Fields::new(covered);
        let has_items = match &fields.array::<4>()? {
            COMPLETE_MAGIC => true,
            CUT_MAGIC => false,
            _ => return None,
        };
        let length = usize::try_from(fields.u32()?).ok()?;
        let epoch = fields.u64()?;
        let prev = fields.array()?;
        let digest = fields.array()?;
        (length <= BUNDLE_BYTES_MAX && record_hash(&self.header_hash, offset, covered) == *found)
            .then_some(RecordHeader { has_items, length, epoch, prev, digest, hash: *found })
    }

    /// The record header at `offset`, if a valid one is there.
    pub(super) fn record_at(&self, offset: u64) -> io::Result<Option<RecordHeader>> {
        let mut bytes = [0; RECORD_HEADER_BYTES];
        if self.file.read_at(offset, &mut bytes)? < RECORD_HEADER_BYTES {
            return Ok(None);
        }
        Ok(self.decode(offset, &bytes))
    }

    /// The payload of the record at `offset`, if it is intact.
    pub(super) fn payload(&self, offset: u64, header: &RecordHeader) -> io::Result<Option<Logged>> {
        let payload = self.unchecked_payload(offset, header.length)?;
        let intact = payload.len() == header.length && payload_digest(&payload) == header.digest;
        let logged = if header.has_items { Logged::Whole(payload) } else { Logged::Cut(payload) };
        Ok(intact.then_some(logged))
    }

    /// Up to `length` bytes of the payload of the record at `offset`.
    pub(super) fn unchecked_payload(&self, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let mut payload = vec![0; length];
        let read = self.file.read_at(offset + RECORD_HEADER_BYTES as u64, &mut payload)?;
        payload.truncate(read);
        Ok(payload)
    }

    /// Follows the hash chain up to the first invalid record, calling `each` with every valid
    /// record's offset and header. Payloads of records that start within the last `verified` bytes
    /// of the file are verified too.
    pub(super) fn walk(
        &self,
        verified: u64,
        mut each: impl FnMut(u64, &RecordHeader) -> io::Result<()>,
    ) -> io::Result<WalkSummary> {
        let size = self.file.size()?;
        let mut walked = WalkSummary {
            range: None,
            last_cut: None,
            last_hash: self.header_hash,
            end: HEADER_BYTES as u64,
            size,
        };

        while let Some(header) = self.record_at(walked.end)? {
            let next = header.next_offset(walked.end);
            let in_order = walked.range.is_none_or(|(_, last)| last + 1 == header.epoch);
            if header.prev != walked.last_hash || !in_order || next > size {
                break;
            }
            let near_the_end = size - walked.end <= verified;
            if near_the_end && self.payload(walked.end, &header)?.is_none() {
                break;
            }

            each(walked.end, &header)?;
            if !header.has_items {
                walked.last_cut = Some(header.epoch);
            }
            let first = walked.range.map_or(header.epoch, |(first, _)| first);
            walked.range = Some((first, header.epoch));
            walked.last_hash = header.hash;
            walked.end = next;
        }
        Ok(walked)
    }

    /// The original (pre-compaction) hash of the last record, to which the next segment links.
    pub(super) fn original_last_hash(&self, walked: &WalkSummary) -> [u8; 32] {
        if self.header.end == [0; 32] { walked.last_hash } else { self.header.end }
    }

    /// The first offset from `from` on with a valid record header for an epoch later than `epoch`.
    ///
    /// A record's hash covers its offset, so bytes inside a payload cannot be mistaken for a
    /// header.
    pub(super) fn next_record(&self, from: u64, epoch: u64) -> io::Result<Option<u64>> {
        const WINDOW: usize = 1 << 20;
        let mut window = vec![0; WINDOW];
        let mut start = from;
        loop {
            let read = self.file.read_at(start, &mut window)?;
            let seen = window.get(..read).unwrap_or_default();
            for (at, bytes) in seen.windows(RECORD_HEADER_BYTES).enumerate() {
                if !bytes.starts_with(COMPLETE_MAGIC) && !bytes.starts_with(CUT_MAGIC) {
                    continue;
                }
                let found = bytes.first_chunk().and_then(|b| self.decode(start + at as u64, b));
                if found.is_some_and(|header| header.epoch > epoch) {
                    return Ok(Some(start + at as u64));
                }
            }
            if read < WINDOW {
                return Ok(None);
            }
            // The windows overlap, so that a header on their boundary is found.
            start += (WINDOW - RECORD_HEADER_BYTES + 1) as u64;
        }
    }
}
