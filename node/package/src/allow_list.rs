//! Decides which paths and environment variables a confined package may use on this machine.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use ganglion_base::credentials::{self, Content};
use ganglion_base::files;
use ganglion_config::settings::{Config, PackageSettings};
use ganglion_worker::{Confinement, Enforcement, enforcement, sdk_dir};

use crate::indexes::InstallerSettings;
use crate::interpreter::Interpreter;
use crate::programs::path_entries;
use crate::variables::Variables;
use crate::workspace::workspaces;

/// The private home directory of confined packages, relative to the data directory.
const HOME: &str = "packages/home";
const SYSTEM: [&str; 12] = [
    "/bin",
    "/sbin",
    "/lib",
    "/lib64",
    "/usr",
    "/etc",
    "/opt/cuda",
    "/opt/rocm",
    "/nix/store",
    // `/etc/resolv.conf` usually links into one of these directories. They are allowed entirely,
    // because the link's target is replaced at run time.
    "/run/systemd/resolve",
    "/run/NetworkManager",
    "/run/resolvconf",
];
/// Environment variables with paths to libraries, certificates or wheels, which a package may read.
const READ_VARIABLES: [&str; 9] = [
    "LD_LIBRARY_PATH",
    "CUDA_HOME",
    "SSL_CERT_FILE",
    "SSL_CERT_DIR",
    "REQUESTS_CA_BUNDLE",
    "CURL_CA_BUNDLE",
    "PIP_CERT",
    "PIP_FIND_LINKS",
    "UV_FIND_LINKS",
];
/// Environment variables that name a package index, which may be a local directory.
const INDEX_VARIABLES: [&str; 6] = [
    "PIP_INDEX_URL",
    "PIP_EXTRA_INDEX_URL",
    "UV_DEFAULT_INDEX",
    "UV_INDEX",
    "UV_INDEX_URL",
    "UV_EXTRA_INDEX_URL",
];
/// Readable files of the system in which operators keep credentials, or set the node's variables.
const SYSTEM_SETTINGS: [&str; 6] = [
    "/etc/environment",
    "/etc/pip.conf",
    "/etc/uv/uv.toml",
    "/etc/xdg/pip/pip.conf",
    "/etc/xdg/uv/uv.toml",
    "/etc/default/ganglion",
];
/// Directories of such files, each with the prefix of the entries that concern the node.
const SYSTEM_SETTINGS_DIRS: [(&str, &str); 2] =
    [("/etc/profile.d", ""), ("/etc/systemd/system", "ganglion")];
/// Subdirectories of a Ganglion home directory that contain keys or node data.
const SECRET_DIRS: [&str; 3] = ["keys", "nodes", "wallets"];

/// The part of a node's settings that confinement depends on.
#[derive(Clone, Debug, Default)]
pub struct AllowList {
    pub(crate) settings: PackageSettings,
    /// The canonical paths of keys, passwords and node data, which a package must never access.
    secrets: Vec<PathBuf>,
    /// The canonical paths of private test sets, which only a scorer may be given.
    test_sets: Vec<PathBuf>,
    /// The directory that has `packages/`.
    pub(crate) data_dir: PathBuf,
}

pub(crate) fn canonical(paths: impl IntoIterator<Item = PathBuf>) -> Vec<PathBuf> {
    paths.into_iter().filter_map(|path| path.canonicalize().ok()).collect()
}

/// Returns whether file permissions alone keep this user from `path` and everything below it.
fn is_out_of_reach(path: &Path) -> bool {
    let (Ok(secret), Ok(process)) = (path.metadata(), fs::metadata("/proc/self")) else {
        return false;
    };
    let is_denied = |error: io::Error| error.kind() == io::ErrorKind::PermissionDenied;
    // An owner can change the mode, and a directory that cannot be listed may still be entered.
    secret.uid() != process.uid()
        && (secret.is_file() || path.join(".").metadata().is_err_and(is_denied))
        && fs::File::open(path).is_err_and(is_denied)
}

/// Returns whether this user or root owns `file`. In `/tmp`, anyone could have left settings.
fn is_operators(file: &Path) -> bool {
    let owner = |path: &Path| path.metadata().ok().map(|found| found.uid());
    owner(file).is_some_and(|uid| uid == 0 || Some(uid) == owner("/proc/self".as_ref()))
}

/// Warns if the resolver's settings have a rule of their own, which ends when they are replaced.
fn warn_of_resolver(read: &[PathBuf]) {
    let is_listed = |path: &str| read.iter().any(|allowed| allowed == Path::new(path));
    if is_listed("/etc/resolv.conf") && !is_listed("/etc") {
        tracing::warn!(
            target: "ganglion_runtime::package::allow_list",
            "this user can read secrets in /etc, so if /etc/resolv.conf is \
             replaced, a confined worker has no DNS until it restarts"
        );
    }
}

/// Returns whether a file of settings, or any file in a directory of them, has a credential.
fn has_credential(path: &Path) -> bool {
    if let Ok(entries) = path.read_dir() {
        return entries
            .flatten()
            .any(|entry| entry.path().is_file() && has_credential(&entry.path()));
    }
    let text = files::read_system(path).unwrap_or_default();
    let assigns_one = |line: &str| {
        let line = line.trim().trim_start_matches("export ").trim_start_matches("Environment=");
        let assignment = line.trim_matches('"').split_once('=');
        assignment.is_some_and(|(name, value)| credentials::in_variable(name.trim(), value))
    };
    // Comments link to all sorts of pages, but may also keep an old password.
    let mut lines = text.lines().filter(|line| !line.trim_start().starts_with(['#', ';']));
    lines.any(|line| assigns_one(line) || credentials::has_url_with_credential(line))
        || credentials::find(&text, Content::Source).is_some()
}

fn user_home() -> PathBuf {
    env::home_dir().unwrap_or_else(|| "/".into())
}

/// Extracts the absolute paths from an environment variable's value or a configuration file's text.
fn paths_in(text: &str) -> Vec<PathBuf> {
    let text = text.replace("file://", "");
    let words = text.split(|c: char| c.is_whitespace() || ":,=\"'".contains(c));
    words
        .filter(|word| word.starts_with('/') && word.len() > 1 && !word.starts_with("//"))
        .map(PathBuf::from)
        .collect()
}

/// Returns the directories of the loader's libraries, such as those of a GPU's driver.
fn library_dirs(libraries: &[PathBuf]) -> BTreeSet<PathBuf> {
    let mut paths = BTreeSet::new();
    for library in libraries {
        // A library that lies directly in `/` or in the user's home must not open all of that.
        let dir = library.parent().filter(|dir| !user_home().starts_with(dir));
        paths.insert(dir.unwrap_or(library).to_owned());
        paths.extend(library.canonicalize().ok().filter(|real| !real.starts_with("/usr")));
    }
    paths
}

/// Creates the directories of [`with_home`].
pub(crate) fn create_home(base: &Path) -> Result<PathBuf, String> {
    for name in ["home", "tmp"] {
        files::create_private_dir(&base.join(name)).map_err(|error| error.to_string())?;
    }
    base.canonicalize().map_err(|error| error.to_string())
}

/// Gives a program `HOME` and `TMPDIR` below `base`.
pub(crate) fn with_home(mut rules: Confinement, base: &Path) -> Confinement {
    for (variable, name) in [("HOME", "home"), ("TMPDIR", "tmp")] {
        rules.env.insert(variable.into(), Some(base.join(name).to_string_lossy().into_owned()));
        rules.write.push(base.join(name));
    }
    rules
}

impl AllowList {
    /// Creates the allow list from a node's settings.
    #[must_use]
    pub fn of(config: &Config) -> Self {
        let settings = config.package_settings().clone();
        let mut named = config.private_paths();
        named.retain(|path| path != config.home() && Some(path) != settings.test_data.as_ref());

        let mut list = Self::without_node(config.home(), &config.data_dir);
        list.secrets.extend(canonical(named));
        list.set(settings);
        list
    }

    /// Replaces the settings. An earlier test set stays hidden.
    pub(crate) fn set(&mut self, settings: PackageSettings) {
        self.test_sets.extend(canonical(settings.test_data.clone()));
        self.settings = settings;
    }

    /// Keeps confined programs away from `path` too.
    pub(crate) fn hide(&mut self, path: &Path) {
        self.secrets.extend(path.canonicalize());
    }

    /// Hides those of these files that have credentials, and returns whether there are any.
    pub(crate) fn hide_credentials(&mut self, files: &[PathBuf]) -> bool {
        let found = canonical(files.iter().filter(|file| has_credential(file)).cloned());
        let has_any = !found.is_empty();
        self.secrets.extend(found);
        has_any
    }

    /// Hides the settings with credentials that lie among the files that every program may read.
    pub(crate) fn hide_system_credentials(&mut self, python: Option<&Interpreter>) {
        let mut files = Vec::from(SYSTEM_SETTINGS.map(PathBuf::from));
        for (dir, prefix) in SYSTEM_SETTINGS_DIRS {
            let entries = fs::read_dir(dir).into_iter().flatten().flatten();
            let entries =
                entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(prefix));
            files.extend(entries.map(|entry| entry.path()));
        }
        files.extend(python.iter().flat_map(|it| &it.paths).map(|dir| dir.join("pip.conf")));
        files.extend(
            ["PIP_CONFIG_FILE", "UV_CONFIG_FILE"].iter().filter_map(env::var_os).map(PathBuf::from),
        );
        self.hide_credentials(&files);
    }

    /// Returns the rule for the variables of confined programs.
    #[must_use]
    pub fn variables(&self) -> Variables<'_> {
        Variables { named: &self.settings.variables }
    }

    /// Gives confined programs these variables too.
    pub fn pass_variables(&mut self, names: &[String]) {
        self.settings.variables.extend_from_slice(names);
    }

    fn hidden(&self) -> impl Iterator<Item = &PathBuf> {
        self.secrets.iter().chain(&self.test_sets)
    }

    /// Creates an allow list with default settings for the given home and data directories.
    pub(crate) fn without_node(home: &Path, data_dir: &Path) -> Self {
        let homes = [home.to_owned(), user_home().join(".ganglion")];
        let mut secrets: Vec<_> =
            homes.iter().flat_map(|home| SECRET_DIRS.map(|dir| home.join(dir))).collect();
        secrets.extend(homes.iter().flat_map(|home| workspaces(home)));
        secrets.extend([".bittensor", ".ssh"].map(|dir| user_home().join(dir)));
        secrets.extend(["/etc/ganglion".into(), "/etc/credstore".into(), data_dir.into()]);
        secrets.extend(env::var_os("CREDENTIALS_DIRECTORY").map(PathBuf::from));
        Self {
            settings: PackageSettings::default(),
            secrets: canonical(secrets),
            test_sets: Vec::new(),
            data_dir: data_dir.into(),
        }
    }

    /// Returns whether the operator requires every package to be confined (`confine_packages`).
    #[must_use]
    pub const fn confines_all(&self) -> bool {
        self.settings.confines_all
    }

    /// Returns whether the setting `trial_rounds` is off.
    #[must_use]
    pub const fn skips_trials(&self) -> bool {
        self.settings.skips_trials
    }

    /// Returns the level of confinement that a package gets on this machine. `is_declared` is
    /// whether the package declares `confined`.
    #[must_use]
    pub fn enforcement(&self, is_declared: bool) -> Enforcement {
        if is_declared || self.confines_all() || self.settings.test_data.is_some() {
            return enforcement();
        }
        Enforcement::None("the package does not declare `confined`, and `confine_packages` is off")
    }

    /// Returns whether a package runs confined.
    ///
    /// # Errors
    /// If this node confined packages before but no longer can, since the operator consented only
    /// to confined code.
    pub fn confines(&self, is_declared: bool) -> Result<bool, String> {
        let Enforcement::None(why) = self.enforcement(is_declared) else { return Ok(true) };
        let home = self.data_dir.join(HOME);
        if is_declared && home.exists() {
            return Err(format!(
                "it ran confined before, but now {why}. To run it unconfined, remove {}",
                home.display()
            ));
        }
        Ok(false)
    }

    /// Rejects entries of `package_paths` that would let a package modify programs or libraries
    /// that the node runs unconfined.
    fn check_programs(&self, python: Option<&Interpreter>) -> Result<(), String> {
        let libraries = python
            .iter()
            .flat_map(|python| python.paths.iter().cloned().chain([python.user_base.join("lib")]));
        let all = path_entries().into_iter().chain(env::current_exe()).chain(libraries);
        let writable = canonical(self.settings.paths.clone());
        for program in all.filter(|path| path.is_absolute()) {
            let program = program.canonicalize().unwrap_or(program);
            if let Some(path) =
                writable.iter().find(|path| program.starts_with(path) || path.starts_with(&program))
            {
                let path = path.display();
                let program = program.display();
                return Err(format!("{path} of `package_paths` would let it change {program}"));
            }
        }
        Ok(())
    }

    /// Validates the operator's confinement settings.
    ///
    /// # Errors
    /// Fails if confinement is required but unavailable, or if an entry of `package_paths` is
    /// missing or would expose secrets.
    pub fn check(&self) -> Result<(), String> {
        if self.confines_all()
            && let Enforcement::None(why) = enforcement()
        {
            return Err(format!("`confine_packages` is set, but {why}"));
        }

        for given in &self.settings.paths {
            let name = given.display();
            let path = given
                .canonicalize()
                .map_err(|error| format!("{name} of `package_paths` is unusable: {error}"))?;
            let exposed =
                self.hidden().find(|secret| secret.starts_with(&path) || path.starts_with(secret));
            if let Some(secret) = exposed {
                return Err(format!("{name} of `package_paths` would expose {}", secret.display()));
            }
        }
        Ok(())
    }

    /// Returns a secret that a scorer could read if it may read `data`.
    pub(crate) fn secret_in(&self, data: &Path) -> Option<&PathBuf> {
        self.secrets.iter().find(|secret| secret.starts_with(data))
    }

    /// Builds the confinement rules for a package. `own` lists the directories with its files and
    /// virtual environment. Each program adds its own home directory. Blocks on disk I/O.
    pub(crate) fn confinement(
        &self,
        own: &[PathBuf],
        python: Option<&Interpreter>,
    ) -> Result<Confinement, String> {
        self.check_programs(python)?;

        let mut wanted = path_entries();
        wanted.extend(SYSTEM.into_iter().chain(["/etc/resolv.conf"]).map(PathBuf::from));
        wanted.extend(library_dirs(&ganglion_worker::registered_libraries()));
        wanted.extend(READ_VARIABLES.iter().flat_map(env::var).flat_map(|text| paths_in(&text)));
        wanted.extend(
            python.iter().flat_map(|python| python.paths.iter().chain(&python.sdk)).cloned(),
        );
        let mut read = self.without_secrets(wanted);
        warn_of_resolver(&read);
        read.extend(canonical(own.iter().cloned().chain(sdk_dir())));

        let mut write = canonical(self.settings.paths.clone());
        write.extend(self.without_secrets(vec!["/dev/shm".into()]));

        let mut env = outside_caches(&write);
        env.extend(
            python.map(|python| ("PYTHONUSERBASE".into(), canonical_text(&python.user_base))),
        );
        let inherited = self.variables().passed();
        Ok(Confinement { read, write, list: Vec::new(), inherited, env, dir: "/".into() })
    }

    /// Adds read access to the installer's executable, its configuration files, and the local paths
    /// that the settings mention.
    pub(crate) fn add_installer(
        &self,
        rules: &mut Confinement,
        program: Option<&Path>,
        InstallerSettings { pip_places: pip, uv_places: uv, .. }: &InstallerSettings,
    ) {
        let mut wanted = [&pip.files[..], &uv.files].concat();
        let texts: Vec<String> = wanted.iter().filter_map(files::read_system).collect();
        let lines = texts.iter().flat_map(|text| text.lines());
        wanted.extend(
            lines.filter(|line| !line.trim_start().starts_with(['#', ';'])).flat_map(paths_in),
        );
        wanted.extend(INDEX_VARIABLES.iter().flat_map(env::var).flat_map(|text| paths_in(&text)));

        // This file is not in a usual place for settings, so the paths in it stay closed.
        wanted.extend(uv.file_above.clone().filter(|file| is_operators(file)));
        wanted.extend(program.map(Path::to_owned));
        rules.read.extend(self.without_secrets(wanted));
    }

    /// Returns what a scorer must be allowed to read in order to open its test set at `path`. If
    /// that is a link which no longer leads to the operator's set, this is nothing.
    pub(crate) fn readable_data(&self, path: &Path) -> Option<PathBuf> {
        if !path.is_symlink() {
            return Some(path.into());
        }
        path.canonicalize().ok().filter(|target| self.test_sets.contains(target))
    }

    /// Returns canonical paths that cover `wanted` but exclude all secrets. Confinement rules can
    /// only grant access, so a directory that contains a secret is replaced by its other entries.
    /// Such a rule ends when its entry is replaced, so this is done only for a secret that the user
    /// could open.
    pub(crate) fn without_secrets(&self, wanted: Vec<PathBuf>) -> Vec<PathBuf> {
        let mut open = canonical(wanted.into_iter().filter(|path| path.is_absolute()));
        let mut allowed = Vec::new();
        while let Some(path) = open.pop() {
            if self.hidden().chain(&allowed).any(|above| path.starts_with(above)) {
                continue;
            }
            if self.hidden().any(|secret| secret.starts_with(&path) && !is_out_of_reach(secret)) {
                let entries = fs::read_dir(&path).into_iter().flatten().flatten();
                open.extend(entries.map(|entry| entry.path()).filter(|path| !path.is_symlink()));
            } else if path.to_str().is_some() {
                allowed.push(path);
            }
        }
        allowed
    }
}

fn canonical_text(path: &Path) -> Option<String> {
    Some(path.canonicalize().ok()?.to_string_lossy().into_owned())
}

/// Returns overrides that unset each cache variable that points outside the writable paths `write`,
/// so that programs fall back to the private home directory.
fn outside_caches(write: &[PathBuf]) -> BTreeMap<String, Option<String>> {
    let all = env::vars_os().filter_map(|(name, value)| Some((name.into_string().ok()?, value)));
    all.filter(|(name, value)| is_cache_variable(name) && is_outside(Path::new(value), write))
        .map(|(name, _)| (name, None))
        .collect()
}

fn is_cache_variable(name: &str) -> bool {
    name.starts_with("XDG_")
        || name.contains("CACHE")
        || ["HF_HOME", "TORCH_HOME", "TMP", "TEMP"].contains(&name)
}

/// Whether `path` is absolute and outside all of `write`. A path that does not exist yet is judged
/// by its nearest existing ancestor.
fn is_outside(path: &Path, write: &[PathBuf]) -> bool {
    let existing = path.ancestors().find_map(|above| above.canonicalize().ok());
    path.is_absolute()
        && existing.is_none_or(|path| !write.iter().any(|above| path.starts_with(above)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn registered_libraries_bring_their_directories_but_never_the_root() {
        let libraries = ["/opt/gpu/lib/libdrm.so.2", "/libx.so"].map(PathBuf::from);
        assert_eq!(
            library_dirs(&libraries),
            ["/opt/gpu/lib", "/libx.so"].map(PathBuf::from).into()
        );
    }

    #[test]
    fn no_allowed_path_covers_a_key() {
        let dir = tempfile::tempdir().unwrap();
        let top = dir.path().canonicalize().unwrap();
        for name in ["home/keys/hotkeys", "data", "lib"] {
            fs::create_dir_all(top.join(name)).unwrap();
        }
        std::os::unix::fs::symlink("home/keys", top.join("link")).unwrap();
        let mut list = AllowList::without_node(&top.join("home"), &top.join("data"));
        assert_eq!(
            list.without_secrets(vec![top.clone(), top.join("link"), "".into()]),
            [top.join("lib")]
        );
        for (name, is_allowed) in
            [("lib", true), ("home", false), ("link/hotkeys", false), ("gone", false)]
        {
            list.settings.paths = vec![top.join(name)];
            assert_eq!(list.check().is_ok(), is_allowed, "{name}");
        }
        list.settings.paths = vec![env::current_exe().unwrap()];
        assert!(list.confinement(&[], None).unwrap_err().contains("would let it change"));
        // Confinement is unavailable here, because the test binary has no confinement launcher.
        assert_eq!(list.confines(true), Ok(false));
        fs::create_dir_all(top.join("data").join(HOME)).unwrap();
        assert!(list.confines(true).unwrap_err().contains("ran confined before"));
    }
}
