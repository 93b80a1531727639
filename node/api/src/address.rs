//! Finds a local node's API, whose port the system may have chosen.

use std::io;
use std::path::Path;

/// File in the data directory that stores the API's bound address, which is needed if the
/// configured port is 0.
const ADDRESS_FILE: &str = "api.addr";

/// Writes the API's address to the data directory, so that commands can find an automatically
/// chosen port.
///
/// # Errors
/// If the file cannot be written.
pub fn announce(data_dir: &Path, address: std::net::SocketAddr) -> io::Result<()> {
    std::fs::write(data_dir.join(ADDRESS_FILE), format!("{address}\n"))
}

/// Returns the address last written by [`announce`]. The node may no longer be running.
#[must_use]
pub fn announced(data_dir: &Path) -> Option<std::net::SocketAddr> {
    ganglion_base::files::read_text(&data_dir.join(ADDRESS_FILE), 1 << 10).ok()?.trim().parse().ok()
}
