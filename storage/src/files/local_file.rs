//! Node-local values that cannot be rebuilt from certificates, one file each.
//!
//! ```text
//!  local-<name>
//!  0        8         12          44         76
//!  ├ magic ─┼ format ─┼ subnet id ┼ hash 32 ─┼ value … ┤     "GNGLLOCL", 1
//! ```
//!
//! They are not stored in a table, because tables may be rebuilt, and committed weights that are
//! lost cannot be revealed.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::codec::Context;
use super::disk::RealDisk;
use super::small_file;
use crate::error::StoreError;
use crate::store::Paths;
use crate::tables::table::VALUE_BYTES_MAX;

static CONTEXT: Context = Context::new("ganglion storage local file");
const MAGIC: &[u8; 8] = b"GNGLLOCL";
const FORMAT: u32 = 1;

fn path(paths: &Paths, name: &str) -> PathBuf {
    paths.dir.join(format!("local-{name}"))
}

fn head(paths: &Paths) -> Vec<u8> {
    [MAGIC.as_slice(), &FORMAT.to_be_bytes(), &paths.subnet].concat()
}

/// Writes a value atomically and durably, replacing the previous one.
pub(crate) fn write(paths: &Paths, name: &str, value: &[u8]) -> Result<(), StoreError> {
    let bytes = value.len();
    let max = VALUE_BYTES_MAX;
    if bytes > max {
        return Err(StoreError::TooLarge { what: "a node-local value", bytes, max });
    }
    let path = path(paths, name);
    small_file::write(paths.disk.as_ref(), &path, &CONTEXT, &head(paths), value)
        .map_err(StoreError::io(&path))
}

/// Reads a value; `None` if its file is missing or damaged.
pub(crate) fn read(paths: &Paths, name: &str) -> Result<Option<Vec<u8>>, StoreError> {
    let path = path(paths, name);
    let disk = paths.disk.as_ref();
    match small_file::read(disk, &path, &CONTEXT, &head(paths), VALUE_BYTES_MAX) {
        Ok(None) => {
            tracing::warn!(
                file = %path.display(),
                "a node-local file is damaged and its contents are lost: committed weights may not be revealed"
            );
            Ok(None)
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        other => other.map_err(StoreError::io(&path)),
    }
}

/// Reads a node-local value without opening the store in `dir`.
///
/// # Errors
/// Returns any I/O error.
pub fn read_local(dir: &Path, subnet: [u8; 32], name: &str) -> Result<Option<Vec<u8>>, StoreError> {
    read(&Paths::new(Arc::new(RealDisk), dir, subnet), name)
}

/// Writes a node-local value without opening the store in `dir`, which no node may be using.
///
/// # Errors
/// Returns any I/O error.
pub fn write_local(
    dir: &Path,
    subnet: [u8; 32],
    name: &str,
    value: &[u8],
) -> Result<(), StoreError> {
    write(&Paths::new(Arc::new(RealDisk), dir, subnet), name, value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files::faulty::{Crash, FaultyDisk};

    #[test]
    fn a_value_is_replaced_atomically() {
        let disk = FaultyDisk::new();
        let paths = Paths::new(Arc::new(disk.clone()), Path::new("/d"), [1; 32]);
        paths.disk.create_dir(&paths.dir).unwrap();
        assert_eq!(read(&paths, "scores").unwrap(), None);
        write(&paths, "scores", b"old").unwrap();
        for operation in 0..5 {
            disk.cut_power_at(disk.operations() + operation);
            write(&paths, "scores", b"new").unwrap_err();
            disk.crash(Crash::LoseAll);
            let found = read(&paths, "scores").unwrap();
            assert!(
                [b"old", b"new"].iter().any(|value| found.as_deref() == Some(*value)),
                "{found:?}"
            );
        }
        write(&paths, "scores", b"new").unwrap();
        disk.crash(Crash::LoseAll);
        assert_eq!(read(&paths, "scores").unwrap().as_deref(), Some(&b"new"[..]));
        let size = disk.content(&path(&paths, "scores")).unwrap().len();
        for at in 0..size {
            let copy = disk.copy();
            assert!(copy.flip(&path(&paths, "scores"), at, 1));
            let paths = Paths { disk: Arc::new(copy), ..paths.clone() };
            assert_eq!(read(&paths, "scores").unwrap(), None, "byte {at}");
        }
    }
}
