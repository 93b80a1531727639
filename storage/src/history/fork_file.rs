//! Fork evidence: proof that an epoch has two certified cuts, in one immutable file per epoch.
//!
//! ```text
//!  0        8         12          44       52         84
//!  ├ magic ─┼ format ─┼ subnet id ┼ epoch ─┼ hash 32 ─┼ payload … ┤     "GNGLFORK", 1
//! ```
//!
//! `hash` covers everything else. The file is separate from the tables, which may be rebuilt,
//! because a node must never forget a fork.

use std::io;
use std::path::{Path, PathBuf};

use crate::files::codec::Context;
use crate::files::disk::Disk;
use crate::files::small_file;

static CONTEXT: Context = Context::new("ganglion storage fork file");
const MAGIC: &[u8; 8] = b"GNGLFORK";
const FORMAT: u32 = 1;
/// Maximum size of a fork proof (two cuts with their certificates): twice an agreement message,
/// plus a margin.
pub const FORK_BYTES_MAX: usize = 2 << 20;

/// A stored fork: the epoch, and the encoded proof unless the file is damaged.
pub type KeptFork = (u64, Option<Vec<u8>>);

fn path(dir: &Path, epoch: u64) -> PathBuf {
    dir.join(format!("fork-{epoch:020}"))
}

fn header(subnet: &[u8; 32], epoch: u64) -> Vec<u8> {
    [MAGIC.as_slice(), &FORMAT.to_be_bytes(), subnet, &epoch.to_be_bytes()].concat()
}

/// Durably writes the file, unless this epoch already has an intact one.
pub(crate) fn write(
    disk: &dyn Disk,
    dir: &Path,
    subnet: &[u8; 32],
    epoch: u64,
    proof: &[u8],
) -> io::Result<()> {
    let path = path(dir, epoch);
    if matches!(read(disk, &path, subnet, epoch), Ok(Some(_))) {
        return Ok(());
    }
    small_file::write(disk, &path, &CONTEXT, &header(subnet, epoch), proof)
}

fn read(
    disk: &dyn Disk,
    path: &Path,
    subnet: &[u8; 32],
    epoch: u64,
) -> io::Result<Option<Vec<u8>>> {
    small_file::read(disk, path, &CONTEXT, &header(subnet, epoch), FORK_BYTES_MAX)
}

/// Reads all stored forks, ordered by epoch.
pub(crate) fn read_all(
    disk: &dyn Disk,
    dir: &Path,
    subnet: &[u8; 32],
) -> io::Result<Vec<KeptFork>> {
    let mut forks = Vec::new();
    for path in disk.list(dir)? {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        let epoch = name.strip_prefix("fork-").and_then(|number| number.parse().ok());
        if let Some(epoch) = epoch {
            forks.push((epoch, read(disk, &path, subnet, epoch)?));
        }
    }
    Ok(forks)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files::faulty::{Crash, FaultyDisk};

    const DIR: &str = "/d";

    fn all(disk: &FaultyDisk) -> Vec<KeptFork> {
        read_all(disk, Path::new(DIR), &[1; 32]).unwrap()
    }

    #[test]
    fn a_fork_survives_the_loss_of_power_and_the_first_one_stays() {
        let disk = FaultyDisk::new();
        disk.create_dir(Path::new(DIR)).unwrap();
        write(&disk, Path::new(DIR), &[1; 32], 7, b"two cuts").unwrap();
        disk.crash(Crash::LoseAll);
        write(&disk, Path::new(DIR), &[1; 32], 7, b"others").unwrap();
        write(&disk, Path::new(DIR), &[1; 32], 9, b"more").unwrap();
        let kept = [(7, Some(b"two cuts".to_vec())), (9, Some(b"more".to_vec()))];
        assert_eq!(all(&disk), kept);
        assert_eq!(read_all(&disk, Path::new(DIR), &[2; 32]).unwrap(), [(7, None), (9, None)]);
    }

    #[test]
    fn a_damaged_file_is_still_a_fork_but_proves_nothing() {
        for at in 0..92 {
            let disk = FaultyDisk::new();
            disk.create_dir(Path::new(DIR)).unwrap();
            write(&disk, Path::new(DIR), &[1; 32], 7, b"two cuts").unwrap();
            let file = disk.open(&path(Path::new(DIR), 7)).unwrap();
            let mut byte = [0];
            file.read_at(at, &mut byte).unwrap();
            file.write_at(at, &[byte[0] ^ 1]).unwrap();
            assert_eq!(all(&disk), [(7, None)], "byte {at}");
        }
    }
}
