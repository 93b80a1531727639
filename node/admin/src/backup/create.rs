//! Writes a backup of a running or stopped node.

use std::path::Path;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::{OutputFile, files, text};
use ganglion_config::keys::KeyFile;
use ganglion_config::manifest;
use ganglion_config::settings::Config;
use ganglion_runtime::least_history;
use ganglion_storage::{Expected, held_epochs};
use ganglion_types::SubnetId;
use serde::Serialize;

use super::contents::{self, Group};
use super::format::{Header, SCHEMA, Trailer, Writer};
use super::{copy, damage, io_error, links, peers};
use crate::progress::Progress;

/// A backup that was written, as `--json` prints it.
#[derive(Debug, Serialize)]
pub struct Created {
    subnet: String,
    /// The last epoch in the backup.
    pub epoch: u64,
    /// The number of files in it.
    pub files: usize,
    /// Their total size.
    pub bytes: u64,
    peers: usize,
    /// The damage that the node's data has, and so the backup too.
    pub damage: Vec<String>,
    /// The worker's files that never stopped changing.
    pub unsettled: Vec<String>,
    /// The path of the earlier backup that was kept because of damage, or because it has more.
    pub kept: Option<String>,
}

/// Backs a node up to `out`, which the user named `path`.
///
/// # Errors
/// Fails if the directory has no node's data, or cannot be copied. Damaged data is no error.
pub fn create(
    config: &Config,
    subnet: SubnetId,
    out: OutputFile,
    path: &Path,
    progress: &mut dyn Progress,
) -> Result<Created, Failure> {
    let dir = &config.data_dir;
    if !contents::list(dir, Group::History)?.keys().any(|name| contents::is_log(name)) {
        let message = format!("{} contains no node's data", dir.display());
        return Err(Failure::input(Code::NOT_INITIALISED, message));
    }

    let (expected, records) = Expected::read(dir, *subnet.as_bytes());
    let records = records.unwrap_or_else(|error| {
        let lack = "the backup lacks the stored peers, because the tables cannot be read";
        warn(progress, &format!("{lack}: {error}"));
        Vec::new()
    });
    let header = Header {
        schema: SCHEMA.into(),
        subnet: subnet.to_hex(),
        hotkey: KeyFile::read(&config.hotkey).ok().map(|key| key.address().to_owned()),
        peers: peers::addresses(config, &records),
    };

    let text = files::read_text(&config.manifest, manifest::BYTES_MAX)?;
    let mut file = out.file();
    let mut writer = Writer::begin(&mut file, &header, &text).map_err(|error| out.error(error))?;
    let copied = copy::all(dir, *subnet.as_bytes(), &mut writer, progress)?;
    let held = held_epochs(&copied.checked);
    let mut trailer = Trailer {
        epochs: held.ranges().iter().map(|run| (*run.start(), *run.end())).collect(),
        checked: true,
        damage: damage::describe(&copied, &expected),
        peer_records: records.iter().map(hex::encode).collect(),
        removed: copied.removed.iter().map(|name| Trailer::encode_path(name)).collect(),
        ..Trailer::default()
    };
    record_links(dir, &mut trailer, progress)?;
    writer.finish(&trailer).map_err(|error| out.error(error))?;

    let kept = out.replaces().map_or(Ok(None), |earlier| {
        // Retention may have gone on while the files were copied.
        let (later, _) = Expected::read(dir, *subnet.as_bytes());
        let least = least_history(config, *subnet.as_bytes());
        let kept_from = later.expired_before(least).max(expected.expired_before(least));
        let parents = copied.files.keys().filter_map(|name| contents::in_parent(name));
        let parents = parents.map(|(dir, _)| dir).collect();
        damage::keep_earlier(earlier, (&header, &trailer), &parents, kept_from, progress)
    });
    let kept = kept.map_err(io_error("keep the earlier backup", path))?;
    out.commit()?;

    Ok(Created {
        subnet: header.subnet,
        epoch: held.ranges().last().map_or(0, |run| *run.end()),
        files: copied.files.len(),
        bytes: copied.files.values().map(|stamp| stamp.length).sum(),
        peers: records.len(),
        damage: trailer.damage,
        unsettled: damage::shortened(
            copied.unsettled.iter().map(|name| name.display().to_string()),
        ),
        kept: kept.map(|path| path.display().to_string()),
    })
}

/// Adds the worker's links to `trailer`, and warns about those that the backup lacks.
fn record_links(
    dir: &Path,
    trailer: &mut Trailer,
    progress: &mut dyn Progress,
) -> Result<(), Failure> {
    let (skipped, excess) = links::record(dir, trailer)?;
    if excess > 0 {
        warn(
            progress,
            &format!(
                "the backup has no room for {excess} of the worker's links and empty directories"
            ),
        );
    }
    for name in damage::shortened(skipped.iter().map(|name| name.display().to_string())) {
        warn(progress, &format!("the backup lacks {name}, because it does not follow links"));
    }
    Ok(())
}

fn warn(progress: &mut dyn Progress, message: &str) {
    progress.note(&format!("Warning: {}.", text::line(message)));
}
