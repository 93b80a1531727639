//! Lists and downloads the files of a package or a submission.

use std::fmt::Write as _;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

use ganglion_api::ApiError;
use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;
use ganglion_base::text::line;
use ganglion_base::units::show_bytes;
use ganglion_sandbox::archive::{self, ArchiveError};
use ganglion_types::submission::{PART_BYTES, SubmissionIndex};

use super::progress::ProgressLine;

/// Maximum number of included files, and of excluded files, listed before publishing.
pub(crate) const LISTED_MAX: usize = 30;

/// Lists the included and the excluded files, up to `limit` of each. The text refers the user to
/// `command` for the rest.
pub(crate) fn listing(
    files: &[String],
    left_out: &[String],
    limit: usize,
    command: &str,
    is_private: bool,
) -> String {
    let included = if is_private {
        "Files, which validators can read, and anyone after a winner's release:"
    } else {
        "Files, which anyone can download:"
    };
    let mut text = String::new();
    for (heading, names) in [(included, files), ("Left out:", left_out)] {
        if !names.is_empty() {
            let _ = writeln!(text, "{heading}");
        }
        for name in names.iter().take(limit) {
            let _ = writeln!(text, "  {}", line(name));
        }
        if names.len() > limit {
            let _ = writeln!(text, "  and {} more, which `{command}` lists", names.len() - limit);
        }
    }
    text
}

pub(crate) fn exists(path: &Path) -> Failure {
    Failure::from(FileError::Exists { path: path.into() })
        .with_hint("Choose another path with --output.")
}

/// Unpacks beside `output` and then renames, so that `output` is never incomplete.
pub(crate) fn save(
    mut parts: Parts<'_>,
    output: &Path,
    failure: fn(&ArchiveError) -> Failure,
) -> Result<(), Failure> {
    let name = output.file_name().unwrap_or_default().to_string_lossy();
    let partial = output.with_file_name(format!("{name}.{}.partial", std::process::id()));
    let size = parts.index.size();
    archive::unpack(&mut parts, &partial, size)
        .map_err(|error| parts.failure.take().unwrap_or_else(|| failure(&error)))?;
    let placed = move_to_output(&partial, output);
    let _ = fs::remove_dir_all(&partial);
    placed.map_err(|source| match source.kind() {
        io::ErrorKind::AlreadyExists => exists(output),
        _ => FileError::Io { verb: "write", path: output.into(), source }.into(),
    })
}

/// Moves the unpacked files to `output`. Creating `output` exclusively first ensures that the
/// rename overwrites no user data.
fn move_to_output(dir: &Path, output: &Path) -> io::Result<()> {
    let found = fs::read_dir(dir)?.take(2).map(|entry| entry.map(|entry| entry.path()));
    match &found.collect::<io::Result<Vec<_>>>()?[..] {
        [only]
            if only.is_file()
                && only.extension().is_some_and(|kind| output.extension() == Some(kind)) =>
        {
            File::create_new(output)?;
            fs::rename(only, output)
        }
        _ => {
            fs::create_dir(output)?;
            fs::rename(dir, output)
        }
    }
}

/// The archive as a stream of verified parts.
pub(crate) struct Parts<'a> {
    fetch: &'a dyn Fn(u32) -> Result<Vec<u8>, ApiError>,
    index: &'a SubmissionIndex,
    mismatch: fn() -> Failure,
    next: u32,
    current: io::Cursor<Vec<u8>>,
    line: ProgressLine,
    failure: Option<Failure>,
}

impl<'a> Parts<'a> {
    pub(crate) fn new(
        fetch: &'a dyn Fn(u32) -> Result<Vec<u8>, ApiError>,
        index: &'a SubmissionIndex,
        mismatch: fn() -> Failure,
    ) -> Self {
        Self {
            fetch,
            index,
            mismatch,
            next: 0,
            current: io::Cursor::default(),
            line: ProgressLine::new(),
            failure: None,
        }
    }

    fn advance(&mut self) -> Result<(), Failure> {
        let done = u64::from(self.next) * PART_BYTES;
        let size = self.index.size();
        self.line.show(&format!(
            "verifying and unpacking: {} of {}",
            show_bytes(done),
            show_bytes(size)
        ));
        let part = (self.fetch)(self.next)?;
        if !self.index.verifies(self.next, &part) {
            return Err((self.mismatch)());
        }
        self.current = io::Cursor::new(part);
        self.next += 1;
        Ok(())
    }
}

impl Read for Parts<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let is_drained = self.current.position() == self.current.get_ref().len() as u64;
        if is_drained && self.next < self.index.parts() && self.failure.is_none() {
            self.failure = self.advance().err();
        }
        match self.failure {
            Some(_) => Err(io::ErrorKind::Other.into()),
            None => self.current.read(buffer),
        }
    }
}
