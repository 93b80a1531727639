//! Tells an author what the front page would drop, because only an upgrade corrects it after a launch.

use std::path::Path;

use ganglion_config::package::SAMPLE_FILE;
use ganglion_worker::track_input;

use super::{NAMES, parse, read};
use crate::install::{FILES, sample};

/// Names everything that the front page would not show of the project in `project`, whose package
/// is unpacked below `dir`.
#[must_use]
pub fn front_page_warnings(project: &Path, dir: &Path, tracks: &[Option<String>]) -> Vec<String> {
    let files = dir.join(FILES);
    let mut warnings = Vec::new();
    let mut unpacked = Vec::new();
    match read(&files, parse) {
        Some((_, losses)) => warnings.extend(losses.warnings()),
        None => unpacked.extend(NAMES.into_iter().find(|name| project.join(name).is_file())),
    }

    if project.join(SAMPLE_FILE).is_file() && !files.join(SAMPLE_FILE).exists() {
        unpacked.push(SAMPLE_FILE);
    }
    warnings.extend(unpacked.into_iter().map(|name| {
        format!(
            "{name} is not in the package, so the front page omits it. Name it under `include` in \
             ganglion.toml."
        )
    }));

    warnings.extend(unusable_sample(dir, None).map_or_else(
        || tracks.iter().filter_map(|track| unusable_sample(dir, track.as_deref())).collect(),
        |warning| vec![warning],
    ));
    warnings
}

/// Says why nodes cannot serve the `sample.json` of the package below `dir`, if it has one.
pub fn unusable_sample(dir: &Path, track: Option<&str>) -> Option<String> {
    dir.join(FILES).join(SAMPLE_FILE).metadata().ok()?;
    let fault = match sample(dir).map(|all| track_input(all, track)) {
        Some(Some(_)) => return None,
        Some(None) => {
            format!("lacks the track {}: it must be an object with one input per track", track?)
        }
        None => "is not one JSON value of under 2 MiB".into(),
    };
    Some(format!("{SAMPLE_FILE} {fault}. Nodes will serve no sample from it."))
}
