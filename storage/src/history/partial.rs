//! Stores the pieces of a snapshot download, so that it can resume after a restart or from another
//! peer.
//!
//! The file `snapshots/joining` consists of frames, each with a piece's number and bytes. Nothing
//! is synced: a piece that is lost or torn in a power loss is fetched again. The caller must verify
//! pieces it reads back as if they came from a peer.

use std::io;
use std::path::Path;
use std::sync::Arc;

use super::snapshots::{PART_BYTES_MAX, PARTS_MAX};
use crate::error::StoreError;
use crate::files::disk::{Disk, parent, remove_if_exists};
use crate::files::frame::{FrameFile, Identity, Opened};

const MAGIC: &[u8; 8] = b"GNGLJOIN";
/// The frame kind used for every piece.
const PIECE: u8 = 0;
/// Size of the header before its hash: magic, format and snapshot id.
const ID_END: usize = 44;

/// The open file of a snapshot download.
#[derive(Debug)]
pub struct Partial {
    file: FrameFile,
    path: std::path::PathBuf,
}

/// A piece's number and its bytes.
pub type Piece = (u32, Vec<u8>);

fn identity(of: &[u8; 32]) -> Identity<'_> {
    Identity { magic: MAGIC, of, frame_bytes_max: PART_BYTES_MAX + 4 }
}

/// Reads the snapshot id from the file's header; `None` if the file is missing or too short.
pub(crate) fn read_snapshot_id(disk: &dyn Disk, path: &Path) -> io::Result<Option<[u8; 32]>> {
    let file = match disk.open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        other => other?,
    };
    let mut head = [0; ID_END];
    let read = file.read_at(0, &mut head)?;
    Ok((read == ID_END).then(|| head.last_chunk::<32>().copied()).flatten())
}

/// Opens the download file of the snapshot with id `of`, and returns it with the pieces already
/// stored. Pieces of any other snapshot are discarded.
pub(crate) fn resume(
    disk: &Arc<dyn Disk>,
    path: &Path,
    of: &[u8; 32],
) -> Result<(Partial, Vec<Piece>), StoreError> {
    let error = |source| StoreError::Io { path: path.to_owned(), source };
    disk.create_dir(parent(path)).map_err(error)?;
    let opened = FrameFile::open(disk.as_ref(), path, identity(of)).map_err(error)?;
    let (file, frames) = match opened {
        Opened::Frames(mut file, frames) => {
            file.truncate_tail().map_err(error)?;
            (file, frames)
        }
        Opened::Missing | Opened::BadHeader | Opened::Newer(_) => {
            let file = FrameFile::create(disk.as_ref(), path, identity(of)).map_err(error)?;
            (file, Vec::new())
        }
    };

    let pieces = frames.into_iter().filter_map(|frame| {
        let (number, bytes) = frame.payload.split_first_chunk::<4>()?;
        Some((u32::from_be_bytes(*number), bytes.to_vec()))
    });
    Ok((Partial { file, path: path.to_owned() }, pieces.collect()))
}

/// Deletes the download file, if it exists.
pub(crate) fn remove(disk: &dyn Disk, path: &Path) -> Result<(), StoreError> {
    remove_if_exists(disk, path).map_err(StoreError::io(path))
}

impl Partial {
    /// Appends a piece. Pieces beyond the maximum number in a snapshot are silently dropped.
    ///
    /// # Errors
    /// [`StoreError::TooLarge`] if the piece exceeds the size limit of a part, or an I/O error.
    pub fn keep(&mut self, number: u32, bytes: &[u8]) -> Result<(), StoreError> {
        if bytes.len() > PART_BYTES_MAX {
            return Err(StoreError::TooLarge {
                what: "a snapshot part",
                bytes: bytes.len(),
                max: PART_BYTES_MAX,
            });
        }
        if self.file.sequence() >= PARTS_MAX as u64 {
            return Ok(());
        }
        let payload = [&number.to_be_bytes()[..], bytes].concat();
        self.file.append(PIECE, &payload).map(drop).map_err(StoreError::io(&self.path))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files::faulty::{Crash, FaultyDisk};

    fn path() -> std::path::PathBuf {
        "/d/snapshots/joining".into()
    }

    fn of(byte: u8) -> [u8; 32] {
        [byte; 32]
    }

    #[test]
    fn pieces_survive_a_restart_but_are_discarded_for_another_snapshot() {
        let faulty = FaultyDisk::new();
        let disk: Arc<dyn Disk> = Arc::new(faulty.clone());
        assert_eq!(read_snapshot_id(disk.as_ref(), &path()).unwrap(), None);
        let (mut partial, pieces) = resume(&disk, &path(), &of(1)).unwrap();
        assert!(pieces.is_empty());
        partial.keep(3, b"three").unwrap();
        partial.keep(0, b"").unwrap();
        assert!(partial.keep(1, &vec![0; PART_BYTES_MAX + 1]).is_err());
        faulty.crash(Crash::KeepAll);
        assert_eq!(read_snapshot_id(disk.as_ref(), &path()).unwrap(), Some(of(1)));
        let (mut partial, pieces) = resume(&disk, &path(), &of(1)).unwrap();
        assert_eq!(pieces, [(3, b"three".to_vec()), (0, Vec::new())]);
        partial.keep(4, b"four").unwrap();
        assert_eq!(resume(&disk, &path(), &of(1)).unwrap().1.len(), 3);
        assert_eq!(resume(&disk, &path(), &of(2)).unwrap().1, []);
        assert_eq!(resume(&disk, &path(), &of(1)).unwrap().1, []);
        remove(disk.as_ref(), &path()).unwrap();
        remove(disk.as_ref(), &path()).unwrap();
    }

    #[test]
    fn a_corrupt_piece_is_dropped_and_the_file_is_bounded() {
        let faulty = FaultyDisk::new();
        let disk: Arc<dyn Disk> = Arc::new(faulty.clone());
        let (mut partial, _) = resume(&disk, &path(), &of(1)).unwrap();
        partial.keep(0, b"zero").unwrap();
        partial.keep(1, b"one").unwrap();
        let size = faulty.content(&path()).unwrap().len();
        // Pieces are not synced, and only bytes that reached the disk can be corrupted, so keep
        // them all.
        faulty.crash(Crash::KeepAll);
        assert!(faulty.flip(&path(), size - 1, 1));
        let (mut partial, pieces) = resume(&disk, &path(), &of(1)).unwrap();
        assert_eq!(pieces, [(0, b"zero".to_vec())]);
        for _ in 0..2 * PARTS_MAX {
            partial.keep(1, b"one").unwrap();
        }
        assert_eq!(resume(&disk, &path(), &of(1)).unwrap().1.len(), PARTS_MAX);
    }
}
