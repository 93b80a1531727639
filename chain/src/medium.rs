//! The file abstraction that this crate stores its data through.

use std::fmt;
use std::io;

/// A durable append-oriented file with a single writer.
///
/// The node implements it with a real file. Tests use one that simulates power loss.
pub trait Medium: fmt::Debug + Send {
    /// Returns the file's size in bytes.
    ///
    /// # Errors
    /// Like all methods of this trait, returns the underlying IO error.
    fn size(&self) -> io::Result<u64>;

    /// Reads `length` bytes at `offset`, or fewer at the end of the file.
    fn read(&self, offset: u64, length: usize) -> io::Result<Vec<u8>>;

    /// Appends `bytes` and syncs them. After an error, they may have been written in part.
    fn append(&mut self, bytes: &[u8]) -> io::Result<()>;

    /// Truncates the file to `size` bytes and syncs it.
    fn truncate(&mut self, size: u64) -> io::Result<()>;

    /// Replaces the content atomically: after a crash the file has either the old or the new
    /// content.
    fn replace(&mut self, content: &[u8]) -> io::Result<()>;
}
