//! The record of one epoch in a results file.
//!
//! ```text
//!  magic 4 │ head length u32 │ body length u32 │ epoch u64 │ check 16 │ head │ body
//!  head:   rows u32 │ prefix length u32 │ prefix check 16 │ (first uid u16 │ length u32 │ check 16)*
//!  body:   the next committee │ blocks of (uid u16 │ length u32 │ row)*
//! ```
//!
//! Each block has its own checksum, so that one row can be read without the others.

use std::io;

use crate::error::StoreError;
use crate::files::codec::{Context, Fields, check, len_u32};
use crate::files::disk::DiskFile;
use crate::history::bundle::Prefix;
use crate::store::reader::ResultRow;
use crate::tables::table::VALUE_BYTES_MAX;

pub(super) const MAGIC: &[u8; 4] = b"GRES";
static HEAD_CONTEXT: Context = Context::new("ganglion storage results head");
static BLOCK_CONTEXT: Context = Context::new("ganglion storage results block");
/// Size of the fixed fields that precede the head.
const FIXED_BYTES: usize = 36;
/// Size of the uid and the length that precede a row.
const ROW_HEADER_BYTES: usize = 6;
/// Target block size: a block is closed once a row brings it to at least this size.
const BLOCK_BYTES: usize = 4 << 10;
/// Maximum size of a head, large enough to describe one block per uid.
const HEAD_BYTES_MAX: usize = 2 << 20;
const BODY_BYTES_MAX: usize = 256 << 20;
/// Size of the first read of a record, which covers the head for a subnet with a few hundred uids.
const FIRST_READ_BYTES: usize = 512;

/// An encoded record that has not been assigned a file offset yet.
#[derive(Debug)]
pub(crate) struct Record {
    pub(super) epoch: u64,
    pub(super) has_rows: bool,
    head: Vec<u8>,
    body: Vec<u8>,
}

impl Record {
    /// Encodes a record. If two rows have the same uid, the later one wins.
    pub(crate) fn new(
        epoch: u64,
        prefix: Option<Prefix>,
        next_committee: Vec<u8>,
        mut rows: Vec<ResultRow>,
    ) -> Result<Self, StoreError> {
        // The sort is stable and `dedup` keeps the first row, so reversing makes the later one win.
        rows.reverse();
        rows.sort_by_key(|(uid, _)| *uid);
        rows.dedup_by_key(|(uid, _)| *uid);

        let sizes = rows.iter().map(|(_, row)| row.len()).chain([next_committee.len()]);
        let largest = sizes.clone().max().unwrap_or(0);
        let total: usize = sizes.map(|bytes| bytes + ROW_HEADER_BYTES).sum();
        for (bytes, max) in [(largest, VALUE_BYTES_MAX), (total, BODY_BYTES_MAX)] {
            if bytes > max {
                return Err(StoreError::TooLarge { what: "results", bytes, max });
            }
        }

        let Prefix { length, check: prefix_check } = prefix.unwrap_or_default();
        let mut head = u32::try_from(rows.len()).unwrap_or(u32::MAX).to_be_bytes().to_vec();
        head.extend_from_slice(&length.to_be_bytes());
        head.extend_from_slice(&prefix_check);

        let mut body = next_committee;
        describe_block(&mut head, 0, &body);
        body.reserve(total);
        let mut block = None;
        for (index, (uid, row)) in rows.iter().enumerate() {
            let (first, start) = *block.get_or_insert((*uid, body.len()));
            body.extend_from_slice(&uid.to_be_bytes());
            body.extend_from_slice(&len_u32(row));
            body.extend_from_slice(row);
            if body.len() - start >= BLOCK_BYTES || index + 1 == rows.len() {
                describe_block(&mut head, first, body.get(start..).unwrap_or_default());
                block = None;
            }
        }
        Ok(Self { epoch, has_rows: !rows.is_empty(), head, body })
    }

    /// The size of the record in a file.
    pub(crate) const fn bytes(&self) -> u64 {
        (FIXED_BYTES + self.head.len() + self.body.len()) as u64
    }

    /// Serializes the record for writing at `offset`, which its checksum covers.
    pub(super) fn encode(&self, subnet: &[u8; 32], offset: u64) -> Vec<u8> {
        let mut out = Vec::with_capacity(FIXED_BYTES + self.head.len() + self.body.len());
        out.extend_from_slice(MAGIC);
        out.extend_from_slice(&len_u32(&self.head));
        out.extend_from_slice(&len_u32(&self.body));
        out.extend_from_slice(&self.epoch.to_be_bytes());
        let check = head_check(subnet, offset, &out, &self.head);
        out.extend_from_slice(&check);
        out.extend_from_slice(&self.head);
        out.extend_from_slice(&self.body);
        out
    }
}

/// Appends the entry of `block`, whose first uid is `first`, to a record's head.
fn describe_block(head: &mut Vec<u8>, first: u16, block: &[u8]) {
    head.extend_from_slice(&first.to_be_bytes());
    head.extend_from_slice(&len_u32(block));
    head.extend_from_slice(&check(&BLOCK_CONTEXT, &[block]));
}

/// Checksum of a record's head. It covers the offset, so bytes inside a row cannot be mistaken for
/// a record.
fn head_check(subnet: &[u8; 32], offset: u64, fields: &[u8], head: &[u8]) -> [u8; 16] {
    check(&HEAD_CONTEXT, &[subnet, &offset.to_be_bytes(), fields, head])
}

/// Location and checksum of one block of a record's body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Block {
    first_uid: u16,
    offset: u64,
    length: usize,
    check: [u8; 16],
}

impl Block {
    /// The bytes of the block; `None` if they are damaged.
    pub(super) fn read(&self, file: &dyn DiskFile) -> io::Result<Option<Vec<u8>>> {
        let mut bytes = vec![0; self.length];
        let is_intact = file.read_at(self.offset, &mut bytes)? == self.length
            && check(&BLOCK_CONTEXT, &[&bytes]) == self.check;
        Ok(is_intact.then_some(bytes))
    }
}

/// Decodes the rows of a block whose checksum has been verified.
pub(super) fn decode_rows(mut block: &[u8]) -> impl Iterator<Item = (u16, &[u8])> {
    std::iter::from_fn(move || {
        let mut fields = Fields::new(block);
        let uid = fields.u16()?;
        let length = usize::try_from(fields.u32()?).ok()?;
        let row = fields.take(length)?;
        block = fields.rest();
        Some((uid, row))
    })
}

/// The verified head of a record in a file.
#[derive(Debug)]
pub(super) struct Head {
    pub(super) epoch: u64,
    pub(super) rows: u32,
    pub(super) prefix: Option<Prefix>,
    pub(super) committee: Block,
    pub(super) blocks: Vec<Block>,
    /// The offset after the record.
    pub(super) end: u64,
}

impl Head {
    /// The head at `offset`, if an intact one is there.
    pub(super) fn read(
        file: &dyn DiskFile,
        subnet: &[u8; 32],
        offset: u64,
    ) -> io::Result<Option<Self>> {
        let mut bytes = vec![0; FIRST_READ_BYTES];
        let mut read = file.read_at(offset, &mut bytes)?;
        let mut fields = Fields::new(&bytes);
        let length = fields.array().filter(|magic| magic == MAGIC).and_then(|_| fields.u32());
        let length = length.and_then(|length| usize::try_from(length).ok());
        let Some(length) = length.filter(|length| *length <= HEAD_BYTES_MAX) else {
            return Ok(None);
        };

        bytes.resize(FIXED_BYTES + length, 0);
        if bytes.len() > FIRST_READ_BYTES {
            read = file.read_at(offset, &mut bytes)?;
        }
        Ok(if read < bytes.len() { None } else { Self::decode(&bytes, subnet, offset) })
    }

    /// Whether the last record is at `offset`, and lacks only the magic, which a refill writes last.
    pub(super) fn is_unfinished(
        file: &dyn DiskFile,
        subnet: &[u8; 32],
        offset: u64,
    ) -> io::Result<bool> {
        let mut bytes = vec![0; FIXED_BYTES + HEAD_BYTES_MAX];
        file.read_at(offset, &mut bytes)?;
        let length = bytes.strip_prefix(&[0; MAGIC.len()]).and_then(|rest| Fields::new(rest).u32());
        let Some(length) = length else { return Ok(false) };

        bytes.truncate(FIXED_BYTES.saturating_add(length as usize));
        bytes.splice(..MAGIC.len(), *MAGIC);
        let size = file.size()?;
        Ok(Self::decode(&bytes, subnet, offset).is_some_and(|head| head.end >= size))
    }

    /// Whether the file ends within a record that starts at `offset`.
    pub(super) fn is_incomplete(
        file: &dyn DiskFile,
        subnet: &[u8; 32],
        offset: u64,
    ) -> io::Result<bool> {
        let size = file.size()?;
        if let Some(head) = Self::read(file, subnet, offset)? {
            return Ok(head.end > size);
        }

        let mut fixed = [0; FIXED_BYTES];
        let read = file.read_at(offset, &mut fixed)?;
        let length = fixed.strip_prefix(MAGIC).and_then(|rest| Fields::new(rest).u32());
        let head_end = length.map(|length| offset + FIXED_BYTES as u64 + u64::from(length));
        Ok(read < FIXED_BYTES || head_end > Some(size))
    }

    fn decode(bytes: &[u8], subnet: &[u8; 32], offset: u64) -> Option<Self> {
        let (covered, rest) = bytes.split_at_checked(FIXED_BYTES - 16)?;
        let (found, head) = rest.split_first_chunk::<16>()?;
        if head_check(subnet, offset, covered, head) != *found {
            return None;
        }

        let mut fields = Fields::new(covered.get(8..)?);
        let body = usize::try_from(fields.u32()?).ok()?;
        let epoch = fields.u64()?;
        let mut fields = Fields::new(head);
        let rows = fields.u32()?;
        let prefix = Prefix { length: fields.u32()?, check: fields.array()? };

        let start = offset.checked_add(bytes.len() as u64)?;
        let mut blocks = Vec::new();
        let mut end = start;
        while let Some(first_uid) = fields.u16() {
            let length = usize::try_from(fields.u32()?).ok()?;
            blocks.push(Block { first_uid, offset: end, length, check: fields.array()? });
            end = end.checked_add(length as u64)?;
        }

        if blocks.is_empty() || body > BODY_BYTES_MAX || end - start != body as u64 {
            return None;
        }
        let committee = blocks.remove(0);
        let prefix = (prefix.length > 0).then_some(prefix);
        Some(Self { epoch, rows, prefix, committee, blocks, end })
    }

    /// The only block that can contain the row of `uid`.
    pub(super) fn block_of(&self, uid: u16) -> Option<&Block> {
        self.blocks.get(self.blocks.partition_point(|block| block.first_uid <= uid).checked_sub(1)?)
    }
}
