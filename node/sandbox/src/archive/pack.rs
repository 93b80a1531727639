//! Turns a file or directory into an archive.

use std::collections::BTreeSet;
use std::fs::{self, File, Metadata};
use std::io::{self, Read as _, Write};
use std::path::{Path, PathBuf};

use ganglion_base::{Listing, Secret, SelectError, find_secret, inspect, select_files};
use tar::{EntryType, Header};

use super::{
    ArchiveError, BLOCK_BYTES, COPY_BYTES, ENTRIES_MAX, checked_name, failed, mode, no_file,
    refuse, too_many,
};

/// Size of a tar header's name field. A longer path needs a GNU long-name entry.
const HEADER_NAME_BYTES: usize = 100;
const END: [u8; 2 * BLOCK_BYTES as usize] = [0; _];

#[derive(Debug)]
struct Entry {
    name: String,
    source: PathBuf,
    /// The file's size, or `None` for a directory.
    bytes: Option<u64>,
    executable: bool,
}

/// A submission that has been listed and checked for secrets, but not packed.
#[derive(Debug)]
pub struct Contents {
    /// What is packed, and what is left out.
    pub listing: Listing,
    path: PathBuf,
    entries: Vec<Entry>,
}

impl Contents {
    /// Lists the file or directory at `path`.
    ///
    /// # Errors
    /// As for [`pack`], except that any size is accepted.
    pub fn of(path: &Path) -> Result<Self, ArchiveError> {
        let listing = list_submission(path)?;
        let metadata = fs::metadata(path).map_err(failed("read", path))?;
        let first = listing.files.first().ok_or_else(no_file)?;
        let entries = if metadata.is_dir() {
            let names: BTreeSet<_> = listing.files.iter().chain(&listing.directories).collect();
            names.into_iter().map(|name| Entry::below(path, name)).collect::<Result<_, _>>()?
        } else {
            vec![Entry::new(first.as_bytes(), path.to_owned(), &metadata)?]
        };
        Ok(Self { listing, path: path.into(), entries })
    }

    /// Writes the archive and returns its size.
    ///
    /// # Errors
    /// If it would exceed `max_bytes`, or a file has changed its size.
    pub fn pack(&self, writer: impl Write, max_bytes: u64) -> Result<u64, ArchiveError> {
        write(&self.path, &self.entries, writer, max_bytes)
    }
}

/// Writes the archive of a file or directory and returns its size. Skips tool and editor files such
/// as `.git`, and rejects files that look like secrets. `path` itself may be a symbolic link.
///
/// ```
/// use ganglion_sandbox::archive;
///
/// let source = tempfile::tempdir()?;
/// let target = tempfile::tempdir()?;
/// std::fs::write(source.path().join("model.bin"), "weights")?;
/// let mut bytes = Vec::new();
/// let size = archive::pack(source.path(), &mut bytes, 1 << 20)?;
/// archive::unpack(&bytes[..], target.path(), size)?;
/// assert!(target.path().join("model.bin").is_file());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
/// Fails without writing anything if the submission breaks a rule or its archive would exceed
/// `max_bytes`.
pub fn pack(path: &Path, writer: impl Write, max_bytes: u64) -> Result<u64, ArchiveError> {
    Contents::of(path)?.pack(writer, max_bytes)
}

/// Like [`pack`], but packs only the files `names` of `dir`, in the given order.
///
/// # Errors
/// As for [`pack`].
pub fn pack_files(
    dir: &Path,
    names: &[String],
    writer: impl Write,
    max_bytes: u64,
) -> Result<u64, ArchiveError> {
    // Count parent directories towards the entry limit, as unpacking does.
    let parents = names.iter().flat_map(|name| name.match_indices('/').map(|(at, _)| &name[..at]));
    if names.len() + parents.collect::<BTreeSet<_>>().len() > ENTRIES_MAX {
        return Err(too_many());
    }
    let entry = |name: &String| Entry::below(dir, name);
    write(dir, &names.iter().map(entry).collect::<Result<Vec<_>, _>>()?, writer, max_bytes)
}

fn write(
    path: &Path,
    entries: &[Entry],
    mut writer: impl Write,
    max_bytes: u64,
) -> Result<u64, ArchiveError> {
    let bytes = size(entries);
    if bytes > max_bytes {
        return Err(ArchiveError::TooLarge { bytes, max_bytes });
    }
    let write_error = |error| failed("write the archive of", path)(error);
    let mut write = |bytes: &[u8]| writer.write_all(bytes).map_err(write_error);
    let mut buffer = vec![0; COPY_BYTES];
    for entry in entries {
        write(&entry.headers())?;
        entry.copy(&mut buffer, &mut write)?;
    }
    write(&END)?;
    writer.flush().map_err(write_error)?;
    Ok(bytes)
}

fn size(entries: &[Entry]) -> u64 {
    entries.iter().fold(END.len() as u64, |sum, entry| {
        let contents = entry.bytes.unwrap_or(0).next_multiple_of(BLOCK_BYTES);
        sum.saturating_add(entry.headers().len() as u64).saturating_add(contents)
    })
}

/// Lists the files and directories of the submission at `path`, which may be one file.
///
/// # Errors
/// As for [`pack`], except that links, names and sizes are not checked.
pub fn list_submission(path: &Path) -> Result<Listing, ArchiveError> {
    let secret = |name: &str, why: Secret| {
        let what = format!("what looks like a key or another secret, and would be public ({why})");
        refuse(&what, name.as_bytes())
    };
    let real = path.canonicalize().map_err(failed("read", path))?;
    if !real.is_dir() {
        let name = checked_name(path.file_name().unwrap_or_default().as_encoded_bytes())?;
        if let Some(why) = find_secret(name, &real).map_err(failed("read", path))? {
            return Err(secret(name, why));
        }
        return Ok(Listing { files: vec![name.into()], ..Listing::default() });
    }
    select_files(path, ENTRIES_MAX, &|_, _| true).map_err(|error| match error {
        SelectError::Secret(name, why) => secret(&name, why),
        SelectError::Name(name) => refuse("a name that is not UTF-8", name.as_bytes()),
        SelectError::TooMany => too_many(),
        SelectError::Io(path, error) => failed("read", &path)(error),
    })
}

impl Entry {
    fn below(dir: &Path, name: &str) -> Result<Self, ArchiveError> {
        let path = dir.join(name);
        let (source, metadata) = inspect(&path).map_err(failed("read", &path))?;
        Self::new(name.as_bytes(), source, &metadata)
    }

    fn new(name: &[u8], source: PathBuf, metadata: &Metadata) -> Result<Self, ArchiveError> {
        if metadata.is_symlink() {
            return Err(refuse("a link, where the file itself is needed", name));
        }
        if !metadata.is_dir() && !metadata.is_file() {
            return Err(refuse("a device, pipe or socket", name));
        }
        let executable = std::os::unix::fs::MetadataExt::mode(metadata) & 0o100 != 0;
        Ok(Self {
            name: checked_name(name)?.to_owned(),
            source,
            bytes: metadata.is_file().then_some(metadata.len()),
            executable: executable || metadata.is_dir(),
        })
    }

    /// Returns the tar header blocks that precede this entry's contents.
    fn headers(&self) -> Vec<u8> {
        let name = self.name.as_bytes();
        let mut blocks = Vec::new();
        if name.len() > HEADER_NAME_BYTES {
            let bytes = name.len() as u64 + 1;
            blocks.extend(header(b"././@LongLink", EntryType::GNULongName, bytes, false));
            blocks.extend(name);
            blocks.resize((BLOCK_BYTES + bytes.next_multiple_of(BLOCK_BYTES)) as usize, 0);
        }
        let kind = if self.bytes.is_some() { EntryType::Regular } else { EntryType::Directory };
        blocks.extend(header(name, kind, self.bytes.unwrap_or(0), self.executable));
        blocks
    }

    fn copy(
        &self,
        buffer: &mut [u8],
        write: &mut impl FnMut(&[u8]) -> Result<(), ArchiveError>,
    ) -> Result<(), ArchiveError> {
        let Some(bytes) = self.bytes else { return Ok(()) };
        let read_error = |error| failed("read", &self.source)(error);
        let mut file = File::open(&self.source).map_err(read_error)?;
        let mut copied = 0;
        loop {
            let read = file.read(buffer).map_err(read_error)?;
            copied += read as u64;
            if read == 0 || copied > bytes {
                break;
            }
            write(&buffer[..read])?;
        }
        if copied != bytes {
            return Err(read_error(io::Error::other("it changed while it was being packed")));
        }
        write(&END[..(bytes.next_multiple_of(BLOCK_BYTES) - bytes) as usize])
    }
}

pub(super) fn header(name: &[u8], kind: EntryType, bytes: u64, executable: bool) -> [u8; 512] {
    let mut header = Header::new_gnu();
    let name = &name[..name.len().min(HEADER_NAME_BYTES)];
    header.as_old_mut().name[..name.len()].copy_from_slice(name);
    header.set_entry_type(kind);
    header.set_size(bytes);
    header.set_mode(mode(executable));
    header.set_uid(0);
    header.set_gid(0);
    header.set_mtime(0);
    header.set_cksum();
    *header.as_bytes()
}
