//! A validator's private test set: its identity, and the ways in which it must not get out
//! (`docs/spec/packages.md`, "Private test data").

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_base::files::shell_word;
use ganglion_base::is_declared_harmless;
use ganglion_config::package::Project;
use ganglion_types::Hyperparameters;
use ganglion_worker::TestData;

use crate::allow_list::canonical;
use crate::data_links::{is_hidden, with_links};
use crate::disk::hash_file;
use crate::host::Host;
use crate::progress::Progress;

/// Smaller files, such as single labels, are equal by chance.
const COPY_BYTES_MIN: u64 = 16;
/// The parts of a data directory that other programs use, or that backups have.
const SHARED_DIRS: [&str; 3] = ["worker", "packages", "submissions"];

/// Why a scorer cannot get a test set.
#[derive(Clone, Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum DataError {
    #[error("cannot read the test data at {}: {}", .0.display(), .1)]
    Unreadable(PathBuf, String),
    #[error("the test data must be apart from {}, {}", .0.display(), .1)]
    Exposed(PathBuf, &'static str),
    #[error("{} would be published, but is a copy of the private {}", .0, .1.display())]
    Copied(String, PathBuf),
    #[error("the subnet's scorer needs a private test set, and `test_data` is not set")]
    Missing,
    #[error("the test data has the id {found}, but the package requires {pinned}")]
    Other { found: String, pinned: String },
    #[error("with [marking], all validators need one test set: set test_data_id in ganglion.toml")]
    Unpinned,
    #[error("there is test data, but ganglion.toml names no `public_data` as its stand-in")]
    Undeclared,
}

impl Diagnose for DataError {
    fn code(&self) -> Code {
        Code::TEST_DATA
    }

    fn fault(&self) -> Fault {
        Fault::Input
    }

    fn hint(&self) -> String {
        match self {
            Self::Unreadable(..) => {
                "Correct the path in --test-data or `test_data`, or its files, and start again."
            }
            Self::Exposed(..) => "Move the test data to a directory of its own.",
            Self::Copied(name, _) => {
                return format!(
                    "Remove one of the two files. If both sets need it and it gives nothing away, \
                     such as a list of classes, allow it with GANGLION_NOT_SECRET={}. Commas \
                     separate several paths.",
                    shell_word(name)
                );
            }
            Self::Missing => "Start again with --test-data PATH, naming the validators' test set.",
            Self::Other { .. } => {
                "Use the set that test_data_id names, with exactly its files and their names."
            }
            Self::Unpinned => {
                "`ganglion dev --test-data PATH` prints the id. If the subnet has no private set, \
                 remove `test_data` and GANGLION_TEST_DATA."
            }
            Self::Undeclared => "Add that field, or omit --test-data and GANGLION_TEST_DATA.",
        }
        .into()
    }
}

pub(crate) fn unreadable(path: &Path) -> impl Fn(io::Error) -> DataError {
    move |error| DataError::Unreadable(path.into(), error.to_string())
}

fn overlaps(one: &Path, other: &Path) -> bool {
    one.starts_with(other) || other.starts_with(one)
}

/// Lists a set's files with their sizes. Hidden ones differ between copies, and do not count.
pub(crate) fn files_of(root: &Path) -> Result<BTreeMap<PathBuf, u64>, DataError> {
    let mut files = BTreeMap::new();
    let mut open = vec![root.to_owned()];
    while let Some(path) = open.pop() {
        let found = path.metadata().map_err(unreadable(&path))?;
        let is_inside = || path.canonicalize().is_ok_and(|real| real.starts_with(root));
        if path.is_symlink() && !(found.is_file() && is_inside()) {
            let why = "a link must lead to a file within the test data. Copy it with `cp -rL`";
            return Err(DataError::Unreadable(path, why.into()));
        }

        if found.is_file() {
            files.insert(path, found.len());
            continue;
        }
        for entry in fs::read_dir(&path).map_err(unreadable(&path))? {
            let entry = entry.map_err(unreadable(&path))?;
            if !is_hidden(&entry.file_name()) {
                open.push(entry.path());
            }
        }
    }
    Ok(files)
}

/// Returns the absolute path that the scorer gets. A link to one file keeps its own name, by which
/// libraries tell the format. In a Hugging Face cache, for example, its target is named by a hash.
fn path_for_scorer(given: &Path) -> io::Result<PathBuf> {
    let given = std::path::absolute(given)?;
    match (given.parent(), given.file_name()) {
        (Some(dir), Some(name)) if given.is_file() => Ok(dir.canonicalize()?.join(name)),
        _ => given.canonicalize(),
    }
}

/// Checks where the host's test set lies, and hashes all of it. Blocks on disk I/O.
///
/// # Errors
/// If it is empty or unreadable, or if more than the scorer could read it.
pub fn read_test_data(host: &Host) -> Result<Option<TestData>, DataError> {
    let Some(given) = host.test_data() else { return Ok(None) };
    let path = given.canonicalize().map_err(unreadable(given))?;
    if let Some(secret) = host.allowed.secret_in(&path) {
        return Err(DataError::Exposed(secret.clone(), "which the scorer must not read"));
    }
    for (others, why) in [
        (host.package_paths(), "which `package_paths` opens to all of a package's programs"),
        (&host.sandbox.runner_paths, "which `runner_paths` opens to submissions"),
        (&SHARED_DIRS.map(|dir| host.allowed.data_dir.join(dir)), "which backups have"),
    ] {
        if let Some(other) = canonical(others.to_vec()).into_iter().find(|it| overlaps(it, &path)) {
            return Err(DataError::Exposed(other, why));
        }
    }

    let files = files_of(&path)?;
    let named = path_for_scorer(given).map_err(unreadable(given))?;
    if files.is_empty() || path.to_str().and(named.to_str()).is_none() {
        let why = if files.is_empty() { "it has no files" } else { "its path is not UTF-8" };
        return Err(DataError::Unreadable(path, why.into()));
    }
    let mut hasher = blake3::Hasher::new_derive_key("ganglion/test-data");
    for file in files.keys() {
        hasher.update(file.strip_prefix(&path).unwrap_or(file).as_os_str().as_encoded_bytes());
        hasher.update(&[0]).update(hash_file(file).map_err(unreadable(file))?.as_bytes());
    }
    let key = Some(hasher.finalize().into());
    Ok(Some(TestData { path: named, links: None, key, withholds_texts: true }))
}

/// Checks that a validator with this test set may score for `project`.
///
/// # Errors
/// If the project needs a test set, or another one.
pub fn check_data(project: &Project, data: Option<&TestData>) -> Result<(), DataError> {
    match (data.and_then(TestData::id), project.test_data_id.clone()) {
        (None, _) if project.public_data.is_some() => Err(DataError::Missing),
        (Some(found), Some(pinned)) if found != pinned => Err(DataError::Other { found, pinned }),
        _ => Ok(()),
    }
}

/// Checks that markers can draw each other's tasks.
///
/// # Errors
/// If their test sets may differ.
pub fn check_marking(project: &Project, rules: &Hyperparameters) -> Result<(), DataError> {
    rules.active_marking().map_or(Ok(()), |_| check_pinned(project))
}

/// Checks that all validators of `project` have the same test set, if any.
///
/// # Errors
/// If it asks for a set, and admits any.
pub fn check_pinned(project: &Project) -> Result<(), DataError> {
    let may_differ = project.public_data.is_some() && project.test_data_id.is_none();
    if may_differ { Err(DataError::Unpinned) } else { Ok(()) }
}

/// Says that a local run's scores come from the stand-in, if the project has one.
pub fn note_stand_in(project: &Project, progress: &mut dyn Progress) {
    if let Some(path) = &project.public_data {
        progress.note(&format!("Test data: the public stand-in, from `{path}`."));
    }
}

impl Host {
    /// Returns the test set without hashing it, for a scorer whose seeds need no key.
    #[must_use]
    pub fn data_without_key(&self) -> Option<TestData> {
        path_for_scorer(self.test_data()?).ok().map(TestData::without_key)
    }

    /// Returns the test set for a local run of the user's own project, and says which one that is.
    ///
    /// # Errors
    /// If the set is unusable, or does not fit the project.
    pub fn data_for_play(
        &self,
        project: &Project,
        progress: &mut dyn Progress,
    ) -> Result<Option<TestData>, DataError> {
        if project.public_data.is_none() && self.test_data().is_some() {
            return Err(DataError::Undeclared);
        }
        let read = self.data.get_or_init(|| {
            self.test_data().inspect(|_| progress.show("reading the test data"));
            read_test_data(self)
        });
        let Some(data) = read.clone()? else {
            note_stand_in(project, progress);
            return Ok(None);
        };

        check_data(project, Some(&data))?;
        let id = data.id().unwrap_or_default();
        progress.note(&format!("Test data: {}, id {id}.", data.path.display()));
        self.linked(TestData { withholds_texts: false, ..data }).map(Some)
    }

    /// Hides from a local run's scorer what the set's id does not cover.
    ///
    /// # Errors
    /// As [`with_links`].
    pub fn linked(&self, data: TestData) -> Result<TestData, DataError> {
        with_links(data, &self.home.join(crate::data_links::LOCAL_LINKS))
    }

    /// Checks that publishing the files `names` of `dir` gives nothing of the test set away.
    ///
    /// # Errors
    /// If the set overlaps `dir`, or has a file that equals one of those, unless the user has
    /// declared that one harmless.
    pub fn check_published(&self, dir: &Path, names: &[String]) -> Result<(), DataError> {
        let Some(given) = self.test_data() else { return Ok(()) };
        let root = given.canonicalize().map_err(unreadable(given))?;
        if let Some(dir) = dir.canonicalize().ok().filter(|dir| overlaps(dir, &root)) {
            return Err(DataError::Exposed(dir, "from which packages and images are made"));
        }

        let mut sizes = BTreeSet::new();
        let mut published = BTreeMap::new();
        for name in names.iter().filter(|name| !is_declared_harmless(name)) {
            let path = dir.join(name);
            sizes.insert(path.metadata().map_err(unreadable(&path))?.len());
            published.insert(*hash_file(&path).map_err(unreadable(&path))?.as_bytes(), name);
        }

        for (file, size) in files_of(&root)? {
            if size >= COPY_BYTES_MIN
                && sizes.contains(&size)
                && let Some(name) =
                    published.get(hash_file(&file).map_err(unreadable(&file))?.as_bytes())
            {
                return Err(DataError::Copied((*name).clone(), file));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use ganglion_config::settings::HostArgs;
    use tempfile::TempDir;

    use super::*;

    const ITEM: &str = "a private photograph";

    fn tree(files: &[(&str, &str)]) -> TempDir {
        let top = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = top.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        top
    }

    fn host(top: &TempDir, data: &str) -> Host {
        let at = |name| top.path().join(name).display().to_string();
        let package_paths = vec![at("models")];
        let args = HostArgs { test_data: Some(at(data)), package_paths, ..HostArgs::default() };
        Host::resolve(&args, &top.path().join("home"), None).unwrap()
    }

    fn read(top: &TempDir, data: &str) -> Result<TestData, String> {
        read_test_data(&host(top, data)).map(Option::unwrap).map_err(|error| error.to_string())
    }

    #[test]
    fn the_id_follows_names_and_contents_and_a_pin_admits_only_one() {
        let top = tree(&[
            ("a/x", "1"),
            ("b/x", "1"),
            ("b/.DS_Store", ""),
            ("b/Thumbs.db", ""),
            ("c/y", "1"),
            ("d/x", "2"),
        ]);
        let id = read(&top, "a").unwrap().id().unwrap();
        let text = format!("confined = true\npublic_data = 'p'\ntest_data_id = '{id}'");
        let project = Project::parse("ganglion.toml", &text).unwrap();

        let fits = |name| check_data(&project, read(&top, name).ok().as_ref()).is_ok();
        assert_eq!(["a", "b", "c", "d", "gone"].map(fits), [true, true, false, false, false]);
    }

    #[test]
    fn a_scorer_sees_exactly_the_files_that_the_id_covers() {
        let top = tree(&[
            ("a/cats/1", "1"),
            ("b/cats/1", "1"),
            ("b/cats/._1", ""),
            ("b/cats/.ipynb_checkpoints/1", ""),
            ("b/.labels", ""),
            ("b/__MACOSX/x/y", ""),
        ]);
        fs::create_dir(top.path().join("b/empty")).unwrap();
        assert_eq!(read(&top, "a").unwrap().id(), read(&top, "b").unwrap().id());

        let shown =
            |name| with_links(read(&top, name).unwrap(), &top.path().join("links")).unwrap();
        let names = |dir: &Path| -> Vec<_> {
            dir.read_dir().unwrap().map(|entry| entry.unwrap().file_name()).collect()
        };
        assert_eq!(shown("a").links, None);
        let links = shown("b").links.unwrap();
        assert_eq!([names(&links), names(&links.join("cats"))], [["cats"], ["1"]]);
        assert_eq!(fs::read(links.join("cats/1")).unwrap(), b"1");
        assert_eq!(shown("b").links, Some(links));
    }

    #[test]
    fn a_set_that_others_could_read_or_that_holds_keys_is_refused() {
        let top = tree(&[("models/set/x", ""), ("home/keys/k", ""), ("empty/.x", ""), ("l/x", "")]);
        std::os::unix::fs::symlink(top.path().join("home/keys/k"), top.path().join("l/k")).unwrap();
        for (data, why) in [
            ("models/set", "package_paths"),
            ("home", "must not read"),
            ("home/keys", "must not read"),
            ("empty", "no files"),
            ("l", "a link must lead"),
        ] {
            assert!(read(&top, data).unwrap_err().contains(why), "{data}");
        }
    }

    #[test]
    fn neither_the_set_nor_a_renamed_copy_is_published() {
        let top = tree(&[("set/a", ITEM), ("set/b", "1"), ("p/in/c", ITEM), ("p/label", "1")]);
        let check = |data, name: &str| {
            host(&top, data).check_published(&top.path().join("p"), &[name.into()])
        };
        assert!(check("set", "label").is_ok());
        assert_matches!(check("set", "in/c"), Err(DataError::Copied(..)));
        assert_matches!(check("p/in", "label"), Err(DataError::Exposed(..)));
    }
}
