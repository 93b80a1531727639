//! Chooses the files of a project that go into its package.

use std::path::Path;

use ganglion_base::files::FileError;
use ganglion_base::{
    ENTRIES_MAX, Patterns, SelectError, credentials, is_declared_harmless, list_files,
};

use super::project::{self, FILE_NAME, SAMPLE_FILE};
use super::{PackageError, Project, Requirements};

/// Directories that are never packaged, in addition to hidden ones and those that [`list_files`]
/// skips.
const SKIPPED: [&str; 2] = ["node_modules", "testnet"];

/// The files of a project, as paths relative to it, sorted.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    /// The files to package.
    pub files: Vec<String>,
    /// The skipped files, and (with a trailing `/`) the directories from which nothing is packaged.
    pub left_out: Vec<String>,
}

/// Decides for each path of a project whether it is packed.
struct Filter {
    include: Patterns,
    exclude: Patterns,
    /// The files and directories that `ganglion.toml` refers to.
    named: Vec<String>,
    /// The files that the requirements refer to.
    needed: Vec<String>,
}

impl Filter {
    fn packs(&self, path: &str, is_dir: bool) -> bool {
        is_visible(path, is_dir)
            && !self.exclude.matches(path)
            && (is_dir
                || self.include.matches(path)
                || self.named.iter().any(|file| is_within(path, file))
                || self.needed.iter().any(|file| file == path))
    }
}

impl Project {
    /// Selects the files to package from the project in `dir`.
    ///
    /// # Errors
    /// If a selected file looks like a secret, or one that `ganglion.toml` names would be missing.
    pub fn select(&self, dir: &Path) -> Result<Selection, PackageError> {
        self.check_excludes(dir)?;
        let filter = self.filter(dir, self.read_requirements(dir).check()?.local_paths(dir))?;
        self.check_commands()?;

        let is_wanted = |path: &str, is_dir| filter.packs(path, is_dir);
        let listing = list_files(dir, usize::MAX, &is_wanted).map_err(package_error)?;
        // Directories without a packed file do not count, so the walk cannot apply the limit.
        if listing.files.len() > ENTRIES_MAX {
            return Err(package_error(SelectError::TooMany));
        }
        listing.require_no_secret(dir).map_err(package_error)?;

        let is_packed = |path: &String| listing.files.iter().any(|file| is_within(file, path));
        for (by, paths) in [(FILE_NAME, &filter.named), ("a requirements file", &filter.needed)] {
            let Some(missing) = paths.iter().find(|path| !is_packed(path)) else { continue };
            let why = if dir.join(missing).exists() {
                "it is excluded, hidden, empty or in a directory that is not packed"
            } else {
                "it does not exist"
            };
            return Err(PackageError::Content(format!("{by} names {missing}, but {why}")));
        }
        Ok(Selection { files: listing.files, left_out: listing.left_out })
    }

    /// Lists the files that [`select`](Self::select) would, without judging them. This is for a
    /// package that was received, which a newer rule for credentials must not affect.
    #[must_use]
    pub fn list(&self, dir: &Path) -> Option<Vec<String>> {
        let filter = self.lenient_filter(dir)?;
        Some(list_files(dir, usize::MAX, &|path, is_dir| filter.packs(path, is_dir)).ok()?.files)
    }

    /// Reads the requirements of the project in `dir`, which are empty if it names no file.
    #[must_use]
    pub fn read_requirements(&self, dir: &Path) -> Requirements {
        self.requirements.as_ref().map_or_default(|file| Requirements::read(dir, file))
    }

    fn lenient_filter(&self, dir: &Path) -> Option<Filter> {
        self.filter(dir, self.read_requirements(dir).local_paths(dir)).ok()
    }

    fn filter(&self, dir: &Path, needed: Vec<String>) -> Result<Filter, PackageError> {
        let compile = |patterns: &[String]| {
            Patterns::new(patterns).map_err(|error| PackageError::Content(error.to_string()))
        };
        let include = compile(&self.include)?;
        let exclude = compile(&self.exclude)?;
        Ok(Filter { include, exclude, named: self.named_files(dir), needed })
    }

    fn check_commands(&self) -> Result<(), PackageError> {
        if let Some((key, why)) = self.ambiguous {
            return Err(PackageError::Content(format!("cannot pack {FILE_NAME}: {key} {why}")));
        }
        let commands = [&self.validator, &self.miner, &self.runner];
        let has_credential = commands.into_iter().any(|words| credentials::in_command(words));
        if has_credential && !is_declared_harmless(FILE_NAME) {
            return Err(secret_error(FILE_NAME, "a command has a key, token or password"));
        }
        Ok(())
    }

    /// Lists what a local run of the project depends on, even while it cannot be packed: the files
    /// that would be, and the modules of unpacked miners. Returns `None` above `entries_max`.
    #[must_use]
    pub fn sources(&self, dir: &Path, entries_max: usize) -> Option<Vec<String>> {
        let filter = self.lenient_filter(dir)?;
        let is_wanted = |path: &str, is_dir: bool| {
            if is_dir {
                let dir = dir.join(path);
                let is_testnet = dir.join("testnet.json").exists();
                return is_visible(path, true) && !is_testnet && dir.read_dir().is_ok();
            }
            (path.ends_with(".py") && is_visible(path, false)) || filter.packs(path, false)
        };
        Some(list_files(dir, entries_max, &is_wanted).ok()?.files)
    }

    /// Rejects `exclude` patterns in unsupported glob syntax. They would match nothing, and the
    /// files would be published.
    fn check_excludes(&self, dir: &Path) -> Result<(), PackageError> {
        let is_unsupported = |pattern: &&String| {
            pattern.contains(['?', '[', '{', '!']) && !dir.join(pattern).exists()
        };
        let Some(pattern) = self.exclude.iter().find(is_unsupported) else { return Ok(()) };
        Err(PackageError::Content(format!(
            "cannot exclude {pattern}: only `*` and `**` are understood"
        )))
    }

    /// Returns the files that `ganglion.toml` refers to, which are packaged regardless of
    /// `include`.
    fn named_files(&self, dir: &Path) -> Vec<String> {
        let commands = [&self.validator, &self.miner, &self.runner];
        let words = commands.into_iter().flatten().filter_map(|word| project::path(word).ok());
        let is_script = |word: &String| word.ends_with(".py") && !word.contains(['=', ' ']);
        let scripts = words.filter(|word| is_script(word) || dir.join(word).is_file());
        let listed = self.requirements.iter().chain(&self.runner_paths).chain(&self.public_data);

        let mut all = vec![FILE_NAME.to_owned()];
        all.extend(scripts.chain(listed.cloned()));
        if self.public_data.is_some() && dir.join(SAMPLE_FILE).is_file() {
            all.push(SAMPLE_FILE.into());
        }
        all
    }
}

fn is_visible(path: &str, is_dir: bool) -> bool {
    let name = path.rsplit('/').next().unwrap_or_default();
    !(name.starts_with('.') || (is_dir && SKIPPED.contains(&name)))
}

fn is_within(path: &str, above: &str) -> bool {
    Path::new(path).starts_with(above)
}

fn secret_error(file: &str, why: impl std::fmt::Display) -> PackageError {
    PackageError::Content(format!(
        "cannot pack {file}: {why}, and a package is public. Read the secret from a variable, which \
         operators name in `package_env`. If it is harmless, add the file to \
         GANGLION_NOT_SECRET=PATH,PATH"
    ))
}

fn package_error(error: SelectError) -> PackageError {
    PackageError::Content(match error {
        SelectError::Io(path, source) => {
            return FileError::Io { verb: "read", path, source }.into();
        }
        SelectError::Secret(file, why) => return secret_error(&file, why),
        SelectError::Name(file) => format!("cannot pack {file}: its name is not UTF-8"),
        SelectError::TooMany => {
            format!("the package has more than {ENTRIES_MAX} files and directories")
        }
    })
}

#[cfg(test)]
mod tests {
    use std::fs;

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
    fn selects_only_python_and_named_files_by_default() {
        let names = ["v.py", "lib/a.py", "lib/a.csv", "run", "r.txt", "notes.txt", "data/x.bin"];
        let toml = "validator = 'python3 v.py'\nminer = './run'\nrequirements = 'r.txt'";
        let found = select(toml, &names.map(|name| (name, ""))).unwrap();
        assert_eq!(found.files, [FILE_NAME, "lib/a.py", "r.txt", "run", "v.py"]);
        assert_eq!(found.left_out, ["data/", "lib/a.csv", "notes.txt"]);
    }

    #[test]
    fn skips_tool_and_key_directories_even_if_included() {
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
    fn an_include_is_anchored_by_a_dot_but_an_exclude_is_not() {
        let names = ["data/a", "private/data/b", "lib/c", "lib/tests/d"].map(|name| (name, ""));
        let found = select("include = ['./data', 'lib']\nexclude = ['./tests']", &names).unwrap();
        assert_eq!(found.files, ["data/a", FILE_NAME, "lib/c"]);
    }

    #[test]
    fn a_command_with_a_password_is_refused_without_quoting_it() {
        let error = select("validator = 'judge --password winter2031'", &[]).unwrap_err();
        let error = error.to_string();
        assert!(
            error.contains("cannot pack ganglion.toml") && !error.contains("winter"),
            "{error}"
        );
    }

    #[test]
    fn a_line_that_a_shell_splits_differently_is_read_but_not_packed() {
        let toml = r#"miner = 'm --pattern "\d+"'"#;
        assert_eq!(Project::parse(FILE_NAME, toml).unwrap().miner, ["m", "--pattern", "d+"]);
        let error = select(toml, &[]).unwrap_err().to_string();
        assert!(error.contains("miner has a backslash in double quotes"), "{error}");
        select(r"miner = ['m', '--pattern', '\d+']", &[]).unwrap();
    }

    #[test]
    fn rejects_unsupported_exclude_patterns() {
        let error = select("exclude = ['*.{csv,tsv}']", &[]).unwrap_err().to_string();
        assert!(error.contains("only `*` and `**`"), "{error}");
    }

    #[test]
    fn the_files_that_requirements_name_are_packed() {
        let text = "\u{feff}# pinned\r\n-r base.txt\r\n./w/a-1-py3-none-any.whl ; os_name == 'posix'\r\n\
                    numpy==2.0 \\\r\n  --hash=sha256:00 # via /a\r\n-e ./lib[extra]\r\nb @ https://example.org/b.whl#sha256=0\r\n\
                    torch==2.5+cpu\r\n";
        let files = [
            ("deps/base.txt", "--constraint=../pins.txt\n-f ../v"),
            ("v/c-1.tar.gz", ""),
            ("deps/r.txt", text),
            ("lib/pyproject.toml", ""),
            ("pins.txt", ""),
            ("w/a-1-py3-none-any.whl", ""),
        ];
        assert_eq!(select("requirements = 'deps/r.txt'", &files).unwrap().left_out, [""; 0]);
    }

    #[test]
    fn requirements_that_fail_on_other_machines_are_refused() {
        for (line, cause) in [
            ("ganglion-node @ file:///dist/g.whl", "provides the SDK"),
            ("Ganglion_SDK==0.2.0", "provides the SDK"),
            ("numpy @ file:///build/work", "outside the project"),
            ("-e ../lib", "outside the project"),
            ("--find-links=/wheels", "outside the project"),
            ("--no-index -f/wheels", "outside the project"),
            ("-r 'base.txt", "unclosed quote"),
            ("numpy=1.26.4=py312_0", "conda"),
            ("numpy    1.26.4", "pip freeze"),
            ("torch==2.5.1+cpu", "--extra-index-url"),
            ("-i https://user:secret@example.org", "credentials"),
            ("a @ git+ssh://git@example.org/a", "credentials"),
        ] {
            let error = select("requirements = 'r.txt'", &[("r.txt", &format!("a\n{line}"))]);
            let error = error.unwrap_err().to_string();
            assert!(error.starts_with("r.txt, line 2") && error.contains(cause), "{error}");
            assert!(!error.contains("secret"), "{error}");
        }
    }
}
