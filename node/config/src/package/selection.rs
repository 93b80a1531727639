//! Chooses the files of a project that go into its package.
//!
//! A package is public and cannot be taken back. So only what `ganglion.toml` asks for goes in, some
//! directories never do, and a file that looks like a secret is an error.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::Path;

use ganglion_base::files::FileError;

use super::project::{self, FILE_NAME};
use super::{PackageError, Project};

/// Directories that are never entered: by their own name, and by a file or directory in them.
const CLUTTER: [&str; 5] = ["__pycache__", "node_modules", "testnet", "hotkeys", "coldkeys"];
const MARKERS: [&str; 5] =
    ["pyvenv.cfg", "conda-meta", "node.toml", "keys/hotkeys", "coldkeypub.txt"];
const SECRET_NAMES: [&str; 9] = [
    "*.env",
    "*.key",
    "*.token",
    "*.p12",
    "id_rsa*",
    "id_ed25519*",
    "*password*.txt",
    "credentials.json",
    "secrets.*",
];
/// A file whose beginning contains all texts of one entry is a key.
const SECRET_TEXTS: [&[&str]; 4] = [
    &["-----BEGIN", "PRIVATE KEY-----"],
    &["\"secretPhrase\": \""],
    &["\"type\": \"hotkey\"", "\"kdf\""],
    &["\"type\": \"coldkey\"", "\"kdf\""],
];
const SNIFFED_BYTES: u64 = 64 * 1024;

/// The files of a project, as paths relative to it, sorted.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Selection {
    /// What goes into the package.
    pub files: Vec<String>,
    /// The other files, and with a trailing `/` the directories of which nothing goes in.
    pub left_out: Vec<String>,
}

impl Project {
    /// Lists the project in `dir`.
    ///
    /// # Errors
    /// If a chosen file looks like a secret, or one that `ganglion.toml` names would be missing.
    pub fn select(&self, dir: &Path) -> Result<Selection, PackageError> {
        let named = self.named_files(dir);
        let mut selection = Selection::default();
        self.walk(dir, "", &named, &mut selection)?;
        selection.files.sort();
        selection.left_out.sort();
        let is_packed = |path: &String| selection.files.iter().any(|file| is_within(file, path));
        if let Some(missing) = named.iter().find(|path| !is_packed(path)) {
            let why = match dir.join(missing).exists() {
                true => "it is excluded, hidden, empty or in a directory that is never packed",
                false => "it does not exist",
            };
            return Err(PackageError::Content(format!("{FILE_NAME} names {missing}, but {why}")));
        }
        for file in &selection.files {
            if is_secret(&dir.join(file))? {
                let why = "looks like a key or another secret, and a package is public";
                return Err(PackageError::Content(format!("cannot pack {file}: it {why}")));
            }
        }
        Ok(selection)
    }

    /// What goes in whatever `include` says.
    fn named_files(&self, dir: &Path) -> Vec<String> {
        let commands = [&self.validator, &self.miner, &self.runner];
        let words = commands.into_iter().flatten().filter_map(|word| project::path(word).ok());
        let is_script = |word: &String| word.ends_with(".py") && !word.contains(['=', ' ']);
        let scripts = words.filter(|word| is_script(word) || dir.join(word).is_file());
        let listed = self.requirements.iter().chain(&self.runner_paths).cloned();
        [FILE_NAME.to_owned()].into_iter().chain(scripts).chain(listed).collect()
    }

    /// Links are not followed, so the recursion ends with the system's limit on a path.
    fn walk(
        &self,
        dir: &Path,
        prefix: &str,
        named: &[String],
        selection: &mut Selection,
    ) -> Result<(), FileError> {
        let unread = |source| FileError::Io { verb: "read", path: dir.into(), source };
        for found in fs::read_dir(dir).map_err(unread)? {
            let found = found.map_err(unread)?;
            let name = found.file_name().to_string_lossy().into_owned();
            let path = format!("{prefix}{name}");
            let any = |patterns: &[String]| patterns.iter().any(|one| matches(one, &path));
            let is_barred = name.starts_with('.') || any(&self.exclude);
            if !found.file_type().map_err(unread)?.is_dir() {
                let is_wanted = any(&self.include) || named.iter().any(|one| is_within(&path, one));
                match is_wanted && !is_barred {
                    true => selection.files.push(path),
                    false => selection.left_out.push(path),
                }
                continue;
            }
            let (before, prefix) = (selection.files.len(), format!("{path}/"));
            let others = selection.left_out.len();
            if !is_barred && !is_clutter(&found.path(), &name) {
                self.walk(&found.path(), &prefix, named, selection)?;
            }
            if selection.files.len() == before {
                selection.left_out.truncate(others);
                selection.left_out.push(prefix);
            }
        }
        Ok(())
    }
}

fn is_clutter(dir: &Path, name: &str) -> bool {
    CLUTTER.contains(&name) || MARKERS.iter().any(|marker| dir.join(marker).exists())
}

fn is_within(path: &str, above: &str) -> bool {
    Path::new(path).starts_with(above)
}

fn is_secret(path: &Path) -> Result<bool, FileError> {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    if SECRET_NAMES.iter().any(|pattern| matches_name(pattern, &name)) {
        return Ok(true);
    }
    // Packing refuses links and pipes.
    if !path.symlink_metadata().is_ok_and(|found| found.is_file()) {
        return Ok(false);
    }
    let mut head = Vec::new();
    let read = File::open(path).and_then(|file| file.take(SNIFFED_BYTES).read_to_end(&mut head));
    read.map_err(|source| FileError::Io { verb: "read", path: path.into(), source })?;
    let head = String::from_utf8_lossy(&head);
    Ok(SECRET_TEXTS.iter().any(|texts| texts.iter().all(|text| head.contains(text))))
}

/// A pattern without `/` matches a name at any depth, and any other from the top. A directory that
/// matches brings everything in it.
fn matches(pattern: &str, path: &str) -> bool {
    let mut names = path.split('/');
    match pattern.contains('/') {
        true => pattern.split('/').all(|one| names.next().is_some_and(|at| matches_name(one, at))),
        false => names.any(|name| matches_name(pattern, name)),
    }
}

/// `*` stands for any characters.
fn matches_name(pattern: &str, name: &str) -> bool {
    let Some((first, others)) = pattern.split_once('*') else { return pattern == name };
    let (middle, last) = others.rsplit_once('*').unwrap_or(("", others));
    let Some(rest) = name.strip_prefix(first).and_then(|rest| rest.strip_suffix(last)) else {
        return false;
    };
    middle.split('*').try_fold(rest, |rest, part| Some(rest.split_once(part)?.1)).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keys::{KeyFile, KeyKind, KeyPair, Password};

    fn select(toml: &str, files: &[(&str, &str)]) -> Result<Selection, PackageError> {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in [(FILE_NAME, toml)].iter().chain(files) {
            let path = dir.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        Project::read(dir.path())?.select(dir.path())
    }

    #[test]
    fn by_default_only_python_and_named_files_go_in() {
        let names = ["v.py", "lib/a.py", "lib/a.csv", "run", "r.txt", "notes.txt", "data/x.bin"];
        let toml = "validator = 'python3 v.py'\nminer = './run'\nrequirements = 'r.txt'";
        let found = select(toml, &names.map(|name| (name, ""))).unwrap();
        assert_eq!(found.files, [FILE_NAME, "lib/a.py", "r.txt", "run", "v.py"]);
        assert_eq!(found.left_out, ["data/", "lib/a.csv", "notes.txt"]);
    }

    #[test]
    fn clutter_stays_out_even_if_everything_is_included() {
        let names = [
            "v.py",
            ".env",
            ".git/config",
            "env/pyvenv.cfg",
            "env/lib/x.py",
            "testnet/log",
            "home/keys/hotkeys/a.json",
            "m1/node.toml",
            "__pycache__/v.pyc",
            "tests/t.py",
        ];
        let found = select("include = ['*']\nexclude = ['tests/']", &names.map(|name| (name, "")));
        assert_eq!(found.unwrap().files, [FILE_NAME, "v.py"]);
    }

    #[test]
    fn a_secret_or_a_missing_script_is_an_error() {
        let key = KeyFile::seal(KeyKind::Hotkey, &KeyPair::from_seed(&[7; 32]), &Password::none());
        let key = serde_json::to_string_pretty(&key.unwrap()).unwrap();
        let pem = concat!("KEY = '''-----BEGIN ", "PRIVATE KEY-----");
        for file in [("prod.env", ""), ("backup.json", key.as_str()), ("v.py", pem)] {
            let error = select("include = ['*']", &[file]).unwrap_err().to_string();
            assert!(error.contains(file.0) && error.contains("secret"), "{error}");
        }
        let error = select("validator = 'python3 v.py'", &[]).unwrap_err().to_string();
        assert_eq!(error, "ganglion.toml names v.py, but it does not exist");
    }

    #[test]
    fn patterns_match_names_anywhere_and_paths_from_the_top() {
        for (pattern, path, expected) in [
            ("*.py", "a/b.py", true),
            ("*.py", "a.pyc", false),
            ("data", "x/data/y", true),
            ("data/*.csv", "data/a.csv", true),
            ("data/*.csv", "x/data/a.csv", false),
            ("a*b*c", "abbc", true),
            ("ab*ba", "aba", false),
        ] {
            assert_eq!(matches(pattern, path), expected, "{pattern} {path}");
        }
    }
}
