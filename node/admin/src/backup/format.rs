//! Reads and writes the file of a backup: a tar archive between a header and a trailer, in gzip format.

use std::cell::Cell;
use std::ffi::OsString;
use std::io::{self, BufReader, BufWriter, Read, Write};
use std::os::unix::ffi::{OsStrExt as _, OsStringExt as _};
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::bufread::GzDecoder;
use flate2::write::GzEncoder;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::footprint::{self, JsonCosts};
use ganglion_base::text;
use ganglion_config::settings::MANIFEST_NAME;
use ganglion_types::SubnetId;
use serde::{Deserialize, Serialize};

use super::contents;

/// The name of a backup's format, and of the report on one.
pub const SCHEMA: &str = "ganglion/backup/1";
const HEADER_NAME: &str = "backup.json";
const TRAILER_NAME: &str = "backup.end";
const HEADER_BYTES: u64 = 64 << 10;
const TRAILER_BYTES: u64 = 32 << 20;
/// The limit for all that precedes a file's content, such as a long name or extended headers.
const METADATA_BYTES: u64 = 16 << 10;
pub(crate) const BUFFER_BYTES: usize = 256 << 10;
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

/// The first file of a backup.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Header {
    pub(crate) schema: String,
    pub(crate) subnet: String,
    /// The address of the node's hotkey, if its file was readable.
    pub(crate) hotkey: Option<String>,
    /// Addresses of the node's peers, which may have later epochs.
    pub(crate) peers: Vec<String>,
}

/// The last file of a backup. Release 0.4.0 leaves it empty, and ignores its content.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Trailer {
    /// Whether the files were checked.
    pub(crate) checked: bool,
    /// The damage that the check found.
    pub(crate) damage: Vec<String>,
    /// The first and last epoch of each run whose cuts and results it has.
    pub(crate) epochs: Vec<(u64, u64)>,
    /// The node's signed peer records, in hex.
    pub(crate) peer_records: Vec<String>,
    /// The paths, in hex, of files that were deleted after they had been copied.
    pub(crate) removed: Vec<String>,
    /// The worker's links, each with its target, in hex.
    pub(crate) links: Vec<(String, String)>,
    /// The worker's empty directories, in hex.
    pub(crate) directories: Vec<String>,
}

impl Trailer {
    pub(crate) fn encode_path(path: &Path) -> String {
        hex::encode(path.as_os_str().as_bytes())
    }

    pub(crate) fn decode_path(text: &str) -> Option<PathBuf> {
        Some(OsString::from_vec(hex::decode(text).ok()?).into())
    }

    pub(crate) fn removed_paths(&self) -> impl Iterator<Item = PathBuf> {
        let paths = self.removed.iter().filter_map(|name| Self::decode_path(name));
        paths.filter(|path| contents::is_included(path))
    }
}

/// Only the node's user may use a restored file.
const fn mode(is_executable: bool) -> u32 {
    if is_executable { 0o700 } else { 0o600 }
}

pub(crate) struct Writer<'a>(tar::Builder<BufWriter<GzEncoder<BufWriter<&'a mut dyn Write>>>>);

impl<'a> Writer<'a> {
    pub(crate) fn begin(
        out: &'a mut dyn Write,
        header: &Header,
        manifest: &str,
    ) -> io::Result<Self> {
        // Models, hashes and signatures hardly shrink, and trying takes ten times as long as copying
        // them. The gzip format still provides a checksum.
        let out = BufWriter::with_capacity(BUFFER_BYTES, out);
        let encoder = GzEncoder::new(out, Compression::none());
        let mut writer = Self(tar::Builder::new(BufWriter::with_capacity(BUFFER_BYTES, encoder)));
        writer.append_text(HEADER_NAME, &serde_json::to_string(header)?)?;
        writer.append_text(MANIFEST_NAME, manifest)?;
        Ok(writer)
    }

    /// Appends a file, which replaces an earlier one of that name. Returns whether `content` had
    /// `length` bytes; the rest is filled with zeros.
    pub(crate) fn append(
        &mut self,
        name: &Path,
        (length, is_executable): (u64, bool),
        content: impl Read,
    ) -> io::Result<bool> {
        let mut header = tar::Header::new_gnu();
        header.set_size(length);
        header.set_mode(mode(is_executable));

        let mut content = content.take(length);
        let padded = content.by_ref().chain(io::repeat(0)).take(length);
        self.0.append_data(&mut header, name, padded)?;
        Ok(content.limit() == 0)
    }

    fn append_text(&mut self, name: &str, text: &str) -> io::Result<()> {
        self.append(name.as_ref(), (text.len() as u64, false), text.as_bytes()).map(drop)
    }

    /// The archive is also terminated after an error, so only the trailer shows that it is complete.
    pub(crate) fn finish(mut self, trailer: &Trailer) -> io::Result<()> {
        let text = serde_json::to_string(trailer)?;
        if text.len() as u64 > TRAILER_BYTES {
            return Err(io::Error::other(
                "the worker has too many links, or too many files were deleted",
            ));
        }
        self.append_text(TRAILER_NAME, &text)?;
        self.0.into_inner()?.into_inner()?.finish()?.flush()
    }
}

/// A part of a backup that is being read.
pub(crate) enum Part<'a> {
    /// The header is valid, and names this subnet.
    Begin(SubnetId),
    /// A file of the data directory, with its mode.
    File(&'a Path, u32, &'a mut dyn Read),
}

/// A backup that was read to its end.
pub(crate) struct Summary {
    pub(crate) header: Header,
    pub(crate) trailer: Trailer,
    /// Whether it is still in gzip format, and so has a checksum.
    pub(crate) is_compressed: bool,
}

/// A reader that fails once its budget is used, because `tar` reads metadata into memory whole.
struct Budgeted<'a, R>(R, &'a Cell<u64>);

impl<R: Read> Read for Budgeted<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.0.read(buffer)?;
        let left = self.1.get().checked_sub(read as u64);
        self.1
            .set(left.ok_or_else(|| io::Error::other("a file's name or attributes are too long"))?);
        Ok(read)
    }
}

pub(crate) fn damaged(reason: impl std::fmt::Display) -> Failure {
    let message = format!("cannot unpack the backup: {:.300}", text::line(&reason.to_string()));
    Failure::check(Code::ARCHIVE_DAMAGED, message).with_hint("Use a complete copy of the backup.")
}

/// Passes each part of a backup to `visit`.
pub(crate) fn read(
    mut input: impl Read,
    mut visit: impl FnMut(Part<'_>) -> Result<(), Failure>,
) -> Result<Summary, Failure> {
    let mut magic = Vec::new();
    input.by_ref().take(2).read_to_end(&mut magic).map_err(damaged)?;
    let is_compressed = magic == GZIP_MAGIC;
    let input = BufReader::with_capacity(BUFFER_BYTES, magic.as_slice().chain(input));
    let input: Box<dyn Read> =
        if is_compressed { Box::new(GzDecoder::new(input)) } else { Box::new(input) };

    let input = BufReader::with_capacity(BUFFER_BYTES, input);

    let budget = Cell::new(0);
    let mut archive = tar::Archive::new(Budgeted(input, &budget));
    let mut entries = archive.entries().map_err(damaged)?;
    let mut next = || {
        budget.set(METADATA_BYTES);
        let entry = entries.next();
        budget.set(u64::MAX);
        entry
    };

    let (header, subnet) = next().and_then(|entry| read_header(entry.ok()?)).ok_or_else(|| {
        Failure::input(Code::ARCHIVE_FORM, "the file is not a backup that this release can read")
            .with_hint("Use a file from `ganglion backup`. `ganglion db import` reads those of `db export`.")
    })?;
    visit(Part::Begin(subnet))?;

    let mut trailer = None;
    while let Some(entry) = next() {
        let mut entry = entry.map_err(damaged)?;
        let name = entry.path().map_err(damaged)?.into_owned();
        let is_expected = entry.header().entry_type().is_file() && trailer.is_none();

        if is_expected && name == Path::new(TRAILER_NAME) {
            trailer = Some(read_trailer(&mut entry)?);
        } else if is_expected && (name == Path::new(MANIFEST_NAME) || contents::is_included(&name))
        {
            let is_executable = entry.header().mode().is_ok_and(|mode| mode & 0o100 != 0);
            visit(Part::File(&name, mode(is_executable), &mut entry))?;
        } else {
            return Err(damaged(format!("it contains {}", name.display())));
        }
        io::copy(&mut entry, &mut io::sink()).map_err(damaged)?;
    }

    // The checksum is at the very end.
    io::copy(&mut archive.into_inner(), &mut io::sink()).map_err(damaged)?;
    let trailer = trailer.ok_or_else(|| damaged("it is incomplete"))?;
    Ok(Summary { header, trailer, is_compressed })
}

fn read_header(entry: tar::Entry<'_, impl Read>) -> Option<(Header, SubnetId)> {
    if *entry.path_bytes() != *HEADER_NAME.as_bytes() {
        return None;
    }
    let header: Header = serde_json::from_reader(entry.take(HEADER_BYTES)).ok()?;
    let subnet = SubnetId::from_hex(&header.subnet)?;
    (header.schema == SCHEMA).then_some((header, subnet))
}

fn read_trailer(entry: impl Read) -> Result<Trailer, Failure> {
    let mut bytes = Vec::new();
    entry.take(TRAILER_BYTES).read_to_end(&mut bytes).map_err(damaged)?;
    if bytes.is_empty() {
        return Ok(Trailer::default());
    }

    footprint::require(TRAILER_NAME.as_ref(), JsonCosts::TREE.of(&bytes))?;
    // The parser's message could quote most of the file.
    serde_json::from_slice(&bytes).map_err(|_| damaged(format!("{TRAILER_NAME} is invalid")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn content_of(backup: &[u8]) -> Result<Vec<u8>, Failure> {
        let mut last = Vec::new();
        read(backup, |part| {
            if let Part::File(_, _, content) = part {
                last.clear();
                content.read_to_end(&mut last).map_err(damaged)?;
            }
            Ok(())
        })?;
        Ok(last)
    }

    #[test]
    fn files_are_stored_with_a_checksum_and_deflated_backups_still_open() {
        let subnet = "07".repeat(32);
        let header = Header { schema: SCHEMA.into(), subnet, hotkey: None, peers: Vec::new() };
        let model = vec![b'm'; 1 << 20];
        let mut backup = Vec::new();
        let mut writer = Writer::begin(&mut backup, &header, "").unwrap();
        writer.append("worker/model".as_ref(), (1 << 20, false), &model[..]).unwrap();
        writer.finish(&Trailer::default()).unwrap();
        assert!(backup.len() > model.len() && content_of(&backup).unwrap() == model);

        let mut older = GzEncoder::new(Vec::new(), Compression::fast());
        io::copy(&mut GzDecoder::new(&backup[..]), &mut older).unwrap();
        assert!(content_of(&older.finish().unwrap()).unwrap() == model);

        backup[500_000] ^= 1;
        assert!(content_of(&backup).is_err_and(|failure| failure.has_code(Code::ARCHIVE_DAMAGED)));
    }
}
