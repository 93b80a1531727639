//! File helpers: permission checks for secrets, size-limited reads and atomic writes.

use std::fs;
use std::hash::{BuildHasher as _, RandomState};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::{
    DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _, fchown,
};
use std::path::{Path, PathBuf};

use crate::diagnostics::{Code, Diagnose, Fault};
use crate::footprint::{self, JsonCosts, TooManyValues, quoting_bytes};
use crate::text;

/// The name of standard input in error messages.
pub const STDIN: &str = "standard input";

/// A failure to read or write a file.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    /// There is no such file.
    #[error("{} does not exist", path.display())]
    Missing {
        /// The file.
        path: PathBuf,
    },
    /// The file exists, and replacing it was not requested.
    #[error("{} already exists and was not overwritten", path.display())]
    Exists {
        /// The file.
        path: PathBuf,
    },
    /// A secret file is accessible to users other than its owner.
    #[error("{} is accessible to other users (mode {mode:04o})", path.display())]
    TooOpen {
        /// The file.
        path: PathBuf,
        /// The file's permission bits.
        mode: u32,
    },
    /// The file exceeds the size limit for its kind.
    #[error("{} is larger than {limit} bytes", path.display())]
    TooLarge {
        /// The file.
        path: PathBuf,
        /// The size limit in bytes.
        limit: u64,
    },
    /// The bytes are neither UTF-8 nor UTF-16 with a byte-order mark.
    #[error("{} is not a text file", path.display())]
    NotText {
        /// The file.
        path: PathBuf,
    },
    /// An I/O operation failed.
    #[error("cannot {verb} {}: {source}", path.display())]
    Io {
        /// The failed operation, such as `read`, `write` or `create`.
        verb: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
}

/// [`FileError`] can gain no variant, so this error travels as the source of an I/O error.
fn has_too_many_values(source: &io::Error) -> bool {
    source.get_ref().is_some_and(|inner| inner.is::<TooManyValues>())
}

impl Diagnose for FileError {
    fn code(&self) -> Code {
        match self {
            Self::Missing { .. } => Code::FILE_MISSING,
            Self::Exists { .. } => Code::FILE_EXISTS,
            Self::TooOpen { .. } => Code::FILE_OPEN_TO_OTHERS,
            Self::TooLarge { .. } => Code::FILE_TOO_LARGE,
            Self::NotText { .. } => Code::FILE_NOT_TEXT,
            Self::Io { source, .. } if has_too_many_values(source) => Code::FILE_TOO_LARGE,
            Self::Io { .. } => Code::FILE_UNUSABLE,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::Io { source, .. } if has_too_many_values(source) => Fault::Input,
            Self::TooOpen { .. } | Self::Io { .. } => Fault::Environment,
            Self::Missing { .. }
            | Self::Exists { .. }
            | Self::TooLarge { .. }
            | Self::NotText { .. } => Fault::Input,
        }
    }

    fn hint(&self) -> String {
        match self {
            // No secret is written as executable, but such drives show every file so.
            Self::TooOpen { path, mode } if mode & 0o100 != 0 => format!(
                "Its drive seems to keep no permissions, like /mnt/c in WSL, a shared folder of \
                 Docker or FAT. Use a Linux file system, with --home or a testnet's --dir. On any \
                 other drive, run: chmod 600 {}",
                shell_word(&path.display().to_string())
            ),
            Self::TooOpen { path, .. } => {
                format!("Run: chmod 600 {}", shell_word(&path.display().to_string()))
            }
            _ => self.code().hint().into(),
        }
    }
}

/// Reads a text file of at most `limit` bytes: UTF-8, or UTF-16 with a byte-order mark. The mark is removed.
///
/// # Errors
/// When it is missing, larger, in another encoding or unreadable.
pub fn read_text(path: &Path, limit: u64) -> Result<String, FileError> {
    decode(path, read_bytes(path, limit)?)
}

/// Reads standard input to its end, as [`read_text`] reads a file.
///
/// # Errors
/// As [`read_text`].
pub fn read_stdin(limit: u64) -> Result<String, FileError> {
    let name = Path::new(STDIN);
    decode(name, read_limited(name, io::stdin().lock(), limit)?)
}

/// Reads a JSON file as text.
///
/// # Errors
/// As [`read_text`], or if the file has too many values to be parsed.
pub fn read_json_text(path: &Path, limit: u64) -> Result<String, FileError> {
    let content = read_text(path, limit)?;
    let memory = JsonCosts::TREE.of(content.as_bytes()) + quoting_bytes(content.as_bytes());
    footprint::require("it".as_ref(), memory).map_err(|error| FileError::Io {
        verb: "read",
        path: path.into(),
        source: io::Error::other(error),
    })?;
    Ok(content)
}

fn decode(path: &Path, bytes: Vec<u8>) -> Result<String, FileError> {
    // UTF-32, and UTF-16 without a byte-order mark, decode with a NUL beside every ASCII character.
    let text = text::decode(bytes).filter(|text| !text.contains('\0'));
    text.ok_or_else(|| FileError::NotText { path: path.into() })
}

/// Reads a key or token: the first line of a small file, without the white space around it.
///
/// # Errors
/// As [`read_text`].
pub fn read_secret(path: &Path) -> Result<String, FileError> {
    let content = read_text(path, 16 * 1024)?;
    let first = text::trim(&content).split(['\r', '\n']).next().unwrap_or_default();
    Ok(text::trim(first).to_owned())
}

/// Reads a file of at most `limit` bytes.
///
/// # Errors
/// When it is missing, larger or unreadable.
pub fn read_bytes(path: &Path, limit: u64) -> Result<Vec<u8>, FileError> {
    let file = fs::File::open(path).map_err(|source| open_error(path, source))?;
    read_limited(path, file, limit)
}

/// Reads a file of the operating system, such as one in `/proc`, of at most 16 MiB. Bytes that are not
/// UTF-8 are replaced.
#[must_use]
pub fn read_system(path: impl AsRef<Path>) -> Option<String> {
    let bytes = read_bytes(path.as_ref(), 16 << 20).ok()?;
    Some(String::from_utf8_lossy_owned(bytes))
}

fn read_limited(path: &Path, file: impl io::Read, limit: u64) -> Result<Vec<u8>, FileError> {
    let mut bytes = Vec::new();
    let mut file = file.take(limit.saturating_add(1));
    while file.limit() > 0 {
        // The buffer doubles, but never beyond the limit.
        let step = (bytes.len() as u64).max(8 << 10).min(file.limit());
        let read = bytes
            .try_reserve_exact(usize::try_from(step).unwrap_or(usize::MAX))
            .map_err(io::Error::from)
            .and_then(|()| file.by_ref().take(step).read_to_end(&mut bytes))
            .map_err(|source| FileError::Io { verb: "read", path: path.into(), source })?;
        if (read as u64) < step {
            return Ok(bytes);
        }
    }
    Err(FileError::TooLarge { path: path.into(), limit })
}

/// Checks that only the file's owner can access it.
///
/// As an exception, a non-root process accepts a root-owned file that its group may read and others
/// cannot access. Orchestrators pass secrets this way (Kubernetes with `fsGroup`, systemd with
/// `LoadCredential`), and only root can have granted that access. Pipes and other special files are
/// not checked.
///
/// A file that `fsGroup` has opened to the group on a writable volume is made private again.
///
/// # Errors
/// [`FileError::TooOpen`], or if the file's metadata cannot be read.
pub fn require_private(path: &Path) -> Result<(), FileError> {
    let meta = fs::metadata(path).map_err(|source| open_error(path, source))?;
    let mode = meta.permissions().mode() & 0o7777;
    if meta.is_file() && !is_private(mode, meta.uid(), is_root) && !undo_fs_group(path, mode) {
        return Err(FileError::TooOpen { path: path.into(), mode });
    }
    Ok(())
}

/// Restores mode 0600 after Kubernetes has applied `fsGroup`, which gives files mode 0660 and makes
/// directories set-group-id. An image may have no `chmod`. Returns whether the mode was restored.
fn undo_fs_group(path: &Path, mode: u32) -> bool {
    let mode_of = |path: &Path| fs::metadata(path).map_or(0, |meta| meta.mode() & 0o7777);
    mode == 0o660
        && mode_of(&path.with_file_name(".")) & 0o2070 == 0o2070
        && fs::set_permissions(path, fs::Permissions::from_mode(0o600)).is_ok()
        && mode_of(path) == 0o600
}

/// Returns whether `mode` and `owner` satisfy [`require_private`]. `is_root` reports whether this
/// process runs as root.
fn is_private(mode: u32, owner: u32, is_root: impl Fn() -> bool) -> bool {
    mode & 0o077 == 0 || (mode & 0o037 == 0 && owner == 0 && !is_root())
}

/// Returns whether this process runs as root. Assumes so if `/proc` is unavailable.
pub(crate) fn is_root() -> bool {
    fs::metadata("/proc/self").map_or(true, |meta| meta.uid() == 0)
}

/// Creates a directory and its parents with mode 0700.
///
/// # Errors
/// If a directory cannot be created.
pub fn create_private_dir(path: &Path) -> Result<(), FileError> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true).mode(0o700);
    builder.create(path).map_err(|source| FileError::Io {
        verb: "create",
        path: path.into(),
        source,
    })
}

/// The permissions of a newly written file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// Only the owner: mode 0600.
    Private,
    /// The default permissions, as set by the umask.
    Shared,
}

/// Writes a file atomically: writes a temporary file beside it, syncs that, and moves it into
/// place.
///
/// Without `replace`, an existing file is never overwritten, even if two processes write at once.
///
/// # Errors
/// [`FileError::Exists`], or an I/O error.
pub fn write_atomic(
    path: &Path,
    bytes: &[u8],
    access: Access,
    replace: bool,
) -> Result<(), FileError> {
    let io = |source| FileError::Io { verb: "write", path: path.into(), source };
    let parent = match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    };
    let name = path.file_name().ok_or_else(|| io(io::ErrorKind::InvalidInput.into()))?;
    let mut temporary_name = std::ffi::OsString::from(".");
    temporary_name.push(name);
    // Use a random suffix: threads share a process id, and so can processes in different
    // containers.
    temporary_name.push(format!(".{:016x}.tmp", RandomState::new().hash_one(())));
    let temporary = parent.join(temporary_name);

    let written = write_temporary(&temporary, bytes, access)
        .and_then(|()| move_into_place(&temporary, path, replace));
    if written.is_err() {
        // Report the original error; a leftover temporary file is harmless.
        let _ = fs::remove_file(&temporary);
    }
    written.map_err(|source| match source.kind() {
        io::ErrorKind::AlreadyExists if !replace => FileError::Exists { path: path.into() },
        _ => io(source),
    })?;
    // Sync the directory, so that the new name also survives a power loss.
    fs::File::open(parent).and_then(|dir| dir.sync_all()).map_err(io)
}

fn write_temporary(path: &Path, bytes: &[u8], access: Access) -> io::Result<()> {
    let mut file = create_temporary(path, access)?;
    file.write_all(bytes)?;
    file.sync_all()
}

pub(crate) fn create_temporary(path: &Path, access: Access) -> io::Result<fs::File> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create_new(true);
    if access == Access::Private {
        options.mode(0o600);
    }
    let file = options.open(path)?;
    if access == Access::Shared {
        give_to_directory_owner(&file, path);
    }
    Ok(file)
}

/// Gives a file created by root to the directory's owner, so that a service can read it whatever
/// root's umask is.
fn give_to_directory_owner(file: &fs::File, path: &Path) {
    if let Some(parent) = path.parent()
        && let Ok(dir) = parent.metadata()
        && dir.uid() != 0
        && file.metadata().is_ok_and(|own| own.uid() == 0)
    {
        // Ignore failure: some file systems do not support owners.
        let _ = fchown(file, Some(dir.uid()), Some(dir.gid()));
    }
}

pub(crate) fn move_into_place(temporary: &Path, path: &Path, replace: bool) -> io::Result<()> {
    if replace {
        return fs::rename(temporary, path);
    }
    // Unlike a rename, a link fails when the name is taken.
    fs::hard_link(temporary, path)?;
    fs::remove_file(temporary)
}

fn open_error(path: &Path, source: io::Error) -> FileError {
    match source.kind() {
        io::ErrorKind::NotFound => FileError::Missing { path: path.into() },
        _ => FileError::Io { verb: "read", path: path.into(), source },
    }
}

/// Quotes a word for a POSIX shell where that is needed.
#[must_use]
pub fn shell_word(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_./~+=:,@%".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', "'\\''"))
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn writers_with_one_process_id_do_not_disturb_each_other() {
        let dir = tempfile::tempdir().unwrap();
        let path = &dir.path().join("file");
        std::thread::scope(|scope| {
            for byte in 0..8 {
                scope.spawn(move || {
                    write_atomic(path, &[byte; 4096], Access::Shared, true).unwrap()
                });
            }
        });
        let bytes = fs::read(path).unwrap();
        assert_eq!(bytes, [bytes[0]; 4096]);
    }

    #[test]
    fn an_existing_file_is_replaced_only_on_request() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        write_atomic(&path, b"one", Access::Shared, false).unwrap();
        let refused = write_atomic(&path, b"two", Access::Shared, false);
        assert_matches!(refused, Err(FileError::Exists { .. }));
        assert_eq!(fs::read(&path).unwrap(), b"one");
        write_atomic(&path, b"two", Access::Shared, true).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"two");
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1, "no temporary is left");
    }

    #[test]
    fn private_files_pass_and_looser_modes_get_a_chmod_hint() {
        use std::os::unix::fs::PermissionsExt as _;
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("secret");
        write_atomic(&path, b"x", Access::Private, false).unwrap();
        require_private(&path).unwrap();
        for mode in [0o640, 0o604, 0o660, 0o601] {
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
            let error = require_private(&path).unwrap_err();
            assert!(error.to_string().contains(&format!("mode {mode:04o}")), "{error}");
            assert_eq!(error.hint(), format!("Run: chmod 600 {}", path.display()));
        }
    }

    #[test]
    fn a_file_that_fs_group_opened_is_made_private_again() {
        use std::os::unix::fs::PermissionsExt as _;
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("secret");
        fs::write(&path, "x").unwrap();
        fs::set_permissions(dir.path(), fs::Permissions::from_mode(0o2770)).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o660)).unwrap();
        require_private(&path).unwrap();
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }

    #[test]
    fn group_read_needs_a_root_owner_and_a_non_root_process() {
        let root = 0;
        let other = 65_532;
        for (mode, owner, as_root, expected) in [
            (0o600, other, false, true),
            (0o400, root, true, true),
            (0o440, root, false, true),
            (0o640, root, false, true),
            (0o440, root, true, false),
            (0o440, other, false, false),
            (0o444, root, false, false),
            (0o460, root, false, false),
        ] {
            let found = is_private(mode, owner, || as_root);
            assert_eq!(found, expected, "mode {mode:o}, owner {owner}, root {as_root}");
        }
    }

    #[test]
    fn reading_stops_at_the_limit() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        fs::write(&path, "12345").unwrap();
        assert_eq!(read_text(&path, 5).unwrap(), "12345");
        assert_matches!(read_text(&path, 4), Err(FileError::TooLarge { limit: 4, .. }));
        fs::write(&path, [0xff]).unwrap();
        assert_matches!(read_text(&path, 4), Err(FileError::NotText { .. }));
        let endless = read_limited(&path, io::repeat(0), 100_000);
        assert_matches!(endless, Err(FileError::TooLarge { .. }));
        let full = read_limited(&path, io::repeat(0).take(100_000), 100_000).unwrap();
        assert_eq!((full.len(), full.capacity()), (100_000, 100_001));
    }

    #[test]
    fn reads_utf16_byte_order_marks_and_padded_secrets() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        let saved = "\u{feff}\r\n key\u{a0}\r\nrest";
        let utf16: Vec<u8> = saved.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [saved.as_bytes(), &utf16] {
            fs::write(&path, bytes).unwrap();
            assert_eq!(read_text(&path, 99).unwrap(), "\r\n key\u{a0}\r\nrest");
            assert_eq!(read_secret(&path).unwrap(), "key");
        }
        fs::write(&path, b"k\0e\0y\0").unwrap();
        assert_matches!(read_secret(&path), Err(FileError::NotText { .. }));
    }

    #[test]
    fn shell_words_are_quoted_where_needed() {
        assert_eq!(shell_word("/a/b-c_d.json"), "/a/b-c_d.json");
        assert_eq!(shell_word("/my keys/a'b"), r"'/my keys/a'\''b'");
        assert_eq!(shell_word(""), "''");
    }
}
