//! The file format of the search index (`docs/spec/anchors.md`, section 8).

use ganglion_types::{SubnetId, merkle};

use super::Mark;
use super::index::{Contents, Entry};
use crate::limits;
use crate::outbox::record::{Reader, Writer};

const VERSION: u8 = 1;

pub(super) fn to_bytes(contents: &Contents) -> Vec<u8> {
    let count = |items: usize| u16::try_from(items).unwrap_or(u16::MAX).to_be_bytes();
    let mut out = Writer(Vec::new());
    out.byte(VERSION).fixed(contents.subnet.as_bytes()).fixed(&contents.log_blocks.to_be_bytes());
    out.byte(u8::from(contents.marks.is_some()));
    for mark in contents.marks.into_iter().flat_map(<[Mark; 2]>::from) {
        out.fixed(&mark.height.to_be_bytes()).fixed(&mark.hash);
    }
    out.fixed(&count(contents.searched.len()));
    for (first, last) in &contents.searched {
        out.fixed(&first.to_be_bytes()).fixed(&last.to_be_bytes());
    }
    out.fixed(&count(contents.entries.len()));
    for entry in &contents.entries {
        out.stands(&entry.payload, &entry.point, Some(&entry.publisher));
        out.byte(u8::from(entry.succeeded)).fixed(&entry.fee.to_be_bytes());
    }
    [merkle::leaf(&out.0).as_bytes().as_slice(), &out.0].concat()
}

/// Decodes an index file. Returns `None` if it is damaged or has another version.
pub(super) fn from_bytes(file: &[u8]) -> Option<Contents> {
    let (check, body) = file.split_first_chunk::<32>()?;
    let mut from = Reader(body);
    if merkle::leaf(body).as_bytes() != check || from.byte()? != VERSION {
        return None;
    }
    let number = |from: &mut Reader<'_>| from.fixed().map(u64::from_be_bytes);
    let mark = |from: &mut Reader<'_>| Some(Mark { height: number(from)?, hash: from.fixed()? });
    let count = |from: &mut Reader<'_>, max: usize| {
        Some(usize::from(u16::from_be_bytes(from.fixed()?))).filter(|count| *count <= max)
    };
    let (subnet, log_blocks) = (SubnetId::new(from.fixed()?), number(&mut from)?);
    let marks = if from.flag()? { Some((mark(&mut from)?, mark(&mut from)?)) } else { None };
    let mut contents = Contents { subnet, marks, log_blocks, ..Contents::default() };
    for _ in 0..count(&mut from, limits::INDEX_RANGES)? {
        contents.searched.push((number(&mut from)?, number(&mut from)?));
    }
    for _ in 0..count(&mut from, limits::INDEX_ENTRIES)? {
        let (payload, point, publisher) = from.stands()?;
        let (succeeded, fee) = (from.flag()?, u128::from_be_bytes(from.fixed()?));
        contents.entries.push(Entry { payload, publisher: publisher?, point, succeeded, fee });
    }
    from.0.is_empty().then_some(contents)
}
