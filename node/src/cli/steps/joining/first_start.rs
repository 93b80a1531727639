//! Tells a founder's first start from one after a lost disk, which looks the same to the node.
//!
//! A hotkey that was created here and has never run cannot have signed, so it need not wait for a
//! peer. Its mark names the key file's inode and time of change, which no copy or backup has.
//!
//! Every step can be interrupted: the mark is announced before the key file exists, and moves to the
//! data directory before `node.toml` does.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};
use ganglion_config::settings::Config;
use ganglion_storage::{read_local, write_local};
use ganglion_subnet::Doubt;
use ganglion_subnet::close::LOCAL_RESTORED;
use ganglion_types::{Hotkey, Manifest};

use crate::cli::Global;
use crate::node::NodeError;

/// The mark of a key whose file is about to be written. Its line has not been printed yet.
const ANNOUNCED: &str = "announced";

/// Records that this key is new, before its file is written.
pub(crate) fn announce(global: &Global, hotkey: &Hotkey) -> Result<(), Failure> {
    write(global, hotkey, ANNOUNCED)
}

/// Ties the mark of an announced key to its file.
pub(crate) fn remember(global: &Global, key_file: &Path, hotkey: &Hotkey) -> Result<(), Failure> {
    if read(global, hotkey).as_deref() != Some(ANNOUNCED) {
        return Ok(());
    }
    write(global, hotkey, &identity(key_file).unwrap_or_default())
}

/// Removes the mark. Every start of a node calls this, because the key may then sign.
pub(crate) fn forget_new_key(global: &Global, hotkey: &Hotkey) {
    // Usually there is none.
    let _ = std::fs::remove_file(mark_of(global, hotkey));
}

/// Lets a new node sign without a peer until it has seen an epoch close, if its key is marked.
pub(crate) fn apply_new_key(
    global: &Global,
    config: &Config,
    manifest: &Manifest,
    hotkey: &Hotkey,
) -> Result<(), Failure> {
    let mark = read(global, hotkey);
    let subnet = *manifest.subnet_id().as_bytes();
    // A restored backup has a doubt of its own.
    let doubt = read_local(&config.data_dir, subnet, LOCAL_RESTORED).map_err(NodeError::from)?;
    if mark.is_some() && mark == identity(&config.hotkey) && doubt.is_none() {
        write_local(&config.data_dir, subnet, LOCAL_RESTORED, &Doubt::Accepted.to_bytes())
            .map_err(NodeError::from)?;
    }
    Ok(())
}

fn mark_of(global: &Global, hotkey: &Hotkey) -> PathBuf {
    global.home().path().join(format!("new-key-{hotkey}"))
}

fn identity(key_file: &Path) -> Option<String> {
    let file = key_file.metadata().ok()?;
    Some(format!("{} {}.{}", file.ino(), file.ctime(), file.ctime_nsec()))
}

fn read(global: &Global, hotkey: &Hotkey) -> Option<String> {
    files::read_text(&mark_of(global, hotkey), 256).ok()
}

fn write(global: &Global, hotkey: &Hotkey, mark: &str) -> Result<(), Failure> {
    files::create_private_dir(global.home().path())?;
    Ok(files::write_atomic(&mark_of(global, hotkey), mark.as_bytes(), Access::Shared, true)?)
}
