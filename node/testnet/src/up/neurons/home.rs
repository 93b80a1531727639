//! A node's home directory: its own `.bittensor`, and links to the rest of the user's home.
//!
//! The links keep user-site packages, version managers and model caches working. The directory is
//! hidden and its links are removed at the end, so that tools that walk the project do not follow them.

use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::{fs, io};

pub(super) const WALLETS: &str = ".bittensor/wallets";
/// The state directory of pm2. It is not linked, because the user's pm2 daemon would run the
/// neurons outside the testnet.
pub(super) const PM2: &str = ".pm2";

#[derive(Debug)]
pub(super) struct Home {
    pub(super) dir: PathBuf,
    links: Vec<PathBuf>,
}

impl Home {
    /// Creates the home directory `dir`, and links the wallet directory `wallet` into it as `name`.
    pub(super) fn create(
        dir: PathBuf,
        user: Option<&Path>,
        (name, wallet): (&str, &Path),
    ) -> io::Result<Self> {
        fs::create_dir_all(dir.join(WALLETS))?;
        symlink(wallet, dir.join(WALLETS).join(name))?;
        let mut home = Self { dir, links: Vec::new() };
        for entry in user.and_then(|user| user.read_dir().ok()).into_iter().flatten().flatten() {
            let link = home.dir.join(entry.file_name());
            if entry.file_name() != PM2 && link.symlink_metadata().is_err() {
                symlink(entry.path(), &link)?;
                home.links.push(link);
            }
        }
        Ok(home)
    }
}

impl Drop for Home {
    fn drop(&mut self) {
        for link in self.links.iter().filter(|link| link.is_symlink()) {
            // A link that cannot be removed now is removed with the testnet's directory.
            let _ = fs::remove_file(link);
        }
    }
}
