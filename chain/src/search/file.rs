//! The file format of the search index (`docs/spec/anchors.md`, section 8).

use ganglion_types::{SubnetId, merkle};

use super::BlockRef;
use super::index::{Contents, Entry};
use crate::limits;
use crate::outbox::record::{Reader, Writer};

const VERSION: u8 = 1;

pub(super) fn to_bytes(contents: &Contents) -> Vec<u8> {
    let mut out = Writer(Vec::new());
    out.byte(VERSION).fixed(contents.subnet.as_bytes()).fixed(&contents.log_blocks.to_be_bytes());
    out.byte(u8::from(contents.heads_seen.is_some()));
    for block_ref in contents.heads_seen.into_iter().flat_map(<[BlockRef; 2]>::from) {
        out.fixed(&block_ref.height.to_be_bytes()).fixed(&block_ref.hash);
    }
    out.fixed(&count_bytes(contents.searched.len()));
    for (first, last) in &contents.searched {
        out.fixed(&first.to_be_bytes()).fixed(&last.to_be_bytes());
    }
    out.fixed(&count_bytes(contents.entries.len()));
    for entry in &contents.entries {
        out.anchor(&entry.payload, &entry.point, Some(&entry.publisher));
        out.byte(u8::from(entry.succeeded)).fixed(&entry.fee.to_be_bytes());
    }
    [merkle::leaf(&out.0).as_bytes().as_slice(), &out.0].concat()
}

fn count_bytes(items: usize) -> [u8; 2] {
    u16::try_from(items).unwrap_or(u16::MAX).to_be_bytes()
}

/// Decodes an index file. Returns `None` if it is damaged or has another version.
pub(super) fn from_bytes(file: &[u8]) -> Option<Contents> {
    let (check, body) = file.split_first_chunk::<32>()?;
    let mut from = Reader(body);
    if merkle::leaf(body).as_bytes() != check || from.byte()? != VERSION {
        return None;
    }

    let number = |from: &mut Reader<'_>| from.fixed().map(u64::from_be_bytes);
    let block_ref =
        |from: &mut Reader<'_>| Some(BlockRef { height: number(from)?, hash: from.fixed()? });
    let count = |from: &mut Reader<'_>, max: usize| {
        Some(usize::from(u16::from_be_bytes(from.fixed()?))).filter(|count| *count <= max)
    };

    let subnet = SubnetId::new(from.fixed()?);
    let log_blocks = number(&mut from)?;
    let heads_seen =
        if from.flag()? { Some((block_ref(&mut from)?, block_ref(&mut from)?)) } else { None };
    let mut contents = Contents { subnet, heads_seen, log_blocks, ..Contents::default() };

    for _ in 0..count(&mut from, limits::INDEX_RANGES)? {
        contents.searched.push((number(&mut from)?, number(&mut from)?));
    }
    for _ in 0..count(&mut from, limits::INDEX_ENTRIES)? {
        let (payload, point, publisher) = from.anchor()?;
        let succeeded = from.flag()?;
        let fee = u128::from_be_bytes(from.fixed()?);
        contents.entries.push(Entry { payload, publisher: publisher?, point, succeeded, fee });
    }
    from.0.is_empty().then_some(contents)
}
