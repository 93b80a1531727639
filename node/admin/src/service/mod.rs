//! A node's systemd service: its name, its unit, and what it keeps of the user's shell.

pub mod account;
pub mod directory;
mod environment;
pub mod systemd;
pub mod unit;

use std::path::Path;

pub use self::systemd::{Service, has_systemd, of_node};

const NAME_BYTES_MAX: usize = 64;

fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || "._-".contains(c)
}

/// Parses the name that the user gives a service.
pub fn checked_name(text: &str) -> Result<String, String> {
    let fits = (1..=NAME_BYTES_MAX).contains(&text.len()) && text.chars().all(is_name_char);
    fits.then(|| text.into())
        .ok_or_else(|| format!("must be 1 to {NAME_BYTES_MAX} letters, digits, dots, - and _"))
}

/// Makes a service's name from that of the data directory.
pub fn default_name(data_dir: &Path) -> String {
    let name = data_dir.file_name().unwrap_or_default().to_string_lossy();
    name.chars().map(|c| if is_name_char(c) { c } else { '-' }).take(NAME_BYTES_MAX).collect()
}
