//! Compares the libraries that uv and pip installed from the same requirements.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use ganglion_base::text;

/// An environment for pip starts with these, in the versions that came with Python.
const PREINSTALLED: [&str; 2] = ["pip", "setuptools"];
const LISTED_MAX: usize = 8;

/// The versions of an environment's libraries, by their normalised names.
pub(crate) struct Versions(BTreeMap<String, String>);

impl Versions {
    /// Reads them from the names of the metadata directories, which runs no code.
    pub(crate) fn of(venv: &Path) -> Self {
        let sites = entries(&venv.join("lib")).map(|python| python.join("site-packages"));
        let all = sites.flat_map(|site| entries(&site)).filter_map(|path| library_of(&path));
        Self(all.filter(|(name, _)| !PREINSTALLED.contains(&name.as_str())).collect())
    }
}

/// Returns a warning if a library has another version with uv than with pip.
pub(crate) fn difference(uv: &Versions, pip: &Versions) -> Option<String> {
    let mut differing = Vec::new();
    for (name, with_uv) in &uv.0 {
        if let Some(with_pip) = pip.0.get(name).filter(|with_pip| *with_pip != with_uv) {
            differing.push(format!("{name} {with_uv} with uv, but {with_pip} with pip"));
        }
    }
    if differing.is_empty() {
        return None;
    }

    if differing.len() > LISTED_MAX {
        let rest = differing.split_off(LISTED_MAX);
        differing.push(format!("and {} more", rest.len()));
    }
    Some(format!(
        "uv and pip install different versions, so validators may score differently: {}. Pin \
         these in the requirements, as NAME==VERSION",
        text::line(&differing.join("; "))
    ))
}

fn entries(dir: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    dir.read_dir().into_iter().flatten().flatten().map(|entry| entry.path())
}

/// Splits `NAME-VERSION.dist-info`, or the `NAME-VERSION-PYTHON.egg-info` of an older pip.
fn library_of(metadata: &Path) -> Option<(String, String)> {
    let stem = metadata.file_stem()?.to_str()?.to_lowercase();
    let (name, version) = match metadata.extension()?.to_str()? {
        "dist-info" => stem.rsplit_once('-')?,
        "egg-info" => stem.split("-py").next()?.split_once('-')?,
        _ => return None,
    };
    Some((name.replace(['_', '.'], "-"), version.into()))
}
