//! Chooses between uv and pip by the package indexes that each is configured with
//! (`docs/spec/packages.md`, "Package indexes").
//!
//! Neither installer reads the other's settings. One that does not know the operator's index would
//! look for its names in the public one, where anyone can publish a library of the same name.

mod pip;
mod relay;
mod uv;

use std::collections::BTreeSet;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::{env, fs};

use ganglion_base::credentials::url_has_credential;
use ganglion_config::package::NamedIndex;
use ganglion_worker::Confinement;
use tokio::process::Command;

pub(crate) use self::pip::PipSettings;
pub(crate) use self::relay::Relay;
pub(crate) use self::uv::{UvSettings, package_indexes};
use crate::allow_list::AllowList;
use crate::disk::remove_dir;
use crate::interpreter::Interpreter;

/// The default index of both installers, as [`identity`] writes it.
const PUBLIC: &str = "pypi.org/simple";
/// The directory beside a virtual environment that links to the user's settings for uv.
const SETTINGS: &str = "settings";

/// Where one installer looks for libraries. It has no `Debug`, because URLs may have passwords.
#[derive(Clone, Default)]
pub(crate) struct Indexes {
    /// The index that replaces the public one.
    main: Option<String>,
    extra: Vec<String>,
    /// Directories or pages with wheels.
    links: Vec<String>,
    /// Whether only `links` are used.
    is_closed: bool,
    /// The first variable or file that sets any of these.
    origin: Option<String>,
}

/// Which installers may run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Choice {
    Pip,
    Uv,
    /// uv, and pip if that fails.
    Either,
}

/// The operator's settings for both installers.
#[derive(Default)]
pub(crate) struct InstallerSettings {
    pub(crate) pip: PipSettings,
    pub(crate) uv: UvSettings,
}

impl InstallerSettings {
    /// Reads the settings that apply to an installation below `dir`.
    pub(crate) async fn read(python: &Interpreter, dir: &Path) -> Result<Self, String> {
        Ok(Self { pip: PipSettings::read(python).await?, uv: UvSettings::read(dir) })
    }

    /// Names all configured indexes. The text is empty if there are none.
    pub(crate) fn identity(&self) -> String {
        let both = [&self.pip.indexes(), &self.uv.indexes];
        let configured = both.into_iter().filter(|it| it.is_configured());
        configured.map(|it| format!("{:?}", it.locations())).collect()
    }

    /// Returns the operator's indexes for uv, with those that only the package's settings name.
    /// These do not count if they would take the installation away from pip's index.
    pub(crate) fn uv_indexes_with(&self, package: Indexes) -> Indexes {
        let mut indexes = self.uv.indexes.clone();
        if self.uv.admits_package_settings() && !self.pip.indexes().has_index() {
            indexes.add(package);
        }
        indexes
    }

    /// Returns pip's indexes for requirements that name these. pip lets their `--index-url` replace
    /// the operator's indexes, and `pipenv requirements` always names the public one there.
    pub(crate) fn pip_indexes_with(&self, named: &[NamedIndex]) -> Indexes {
        let indexes = self.pip.indexes();
        if named.iter().any(|index| index.is_main && identity(&index.location) == PUBLIC) {
            return Indexes { main: None, extra: Vec::new(), ..indexes };
        }
        indexes
    }

    /// Takes all credentials out of these settings, and hides the files that have them. The indexes
    /// that need them are then reached through the relay that is returned.
    pub(crate) async fn conceal(
        &mut self,
        python: &Interpreter,
        allowed: &mut AllowList,
    ) -> Result<Option<Relay>, String> {
        // pip gets its options as variables anyway, and skips a file that it cannot read.
        allowed.hide_credentials(&self.pip.files);
        let uv_files: Vec<_> = self.uv.files.iter().chain(&self.uv.file_above).cloned().collect();
        if allowed.hide_credentials(&uv_files) {
            self.uv.forget_files();
        }

        let options = self.pip.options();
        let certificate = options.get("client-cert");
        certificate.inspect(|file| allowed.hide(file.as_ref()));
        let is_secret = |url: &String| {
            url.starts_with("http") && (certificate.is_some() || url_has_credential(url))
        };
        let mut pip = self.pip.indexes();
        let all = pip.all_mut().chain(self.uv.indexes.all_mut());
        let urls: Vec<String> = all.map(|url| url.clone()).filter(is_secret).collect();

        let mut relay = None;
        if !urls.is_empty() {
            let started = Relay::start(python, urls, &options).await;
            relay =
                Some(started.map_err(|error| format!("cannot relay the package index: {error}"))?);
        }
        self.pip.conceal(relay.as_ref());
        relay.iter().for_each(|relay| self.uv.indexes.redirect(relay));
        Ok(relay)
    }

    /// Lets a confined installer find the operator's files of settings, although it has a home
    /// directory of its own. `rules` must already allow reading them.
    pub(crate) fn show_to_confined(
        &self,
        rules: &mut Confinement,
        environment: &Path,
    ) -> Result<(), String> {
        // uv would skip this file without a word, and use the public index.
        if let Some(file) = self.uv.file_above.as_ref().and_then(|file| file.canonicalize().ok())
            && !rules.read.iter().any(|allowed| file.starts_with(allowed))
        {
            return Err(format!(
                "{} sets a package index, but a confined installer may not read it there. Move \
                 the setting to ~/.config/uv/uv.toml",
                file.display()
            ));
        }

        rules.env.insert("XDG_CONFIG_DIRS".into(), env::var("XDG_CONFIG_DIRS").ok());
        if let Some(file) = &self.pip.user_file {
            rules.env.insert("PIP_CONFIG_FILE".into(), Some(file.clone()));
        }

        // `UV_CONFIG_FILE` would switch the system's file off, and the user's own directory of
        // settings has files, such as git's, whose programs fail if they may not read them.
        let Some(user_dir) = &self.uv.user_dir else { return Ok(()) };
        let links = environment.join(SETTINGS);
        remove_dir(&links)
            .and_then(|()| fs::create_dir(&links))
            .and_then(|()| symlink(user_dir, links.join("uv")))
            .map_err(|error| format!("cannot write to {}: {error}", links.display()))?;
        rules.env.insert("XDG_CONFIG_HOME".into(), Some(links.to_string_lossy().into_owned()));
        Ok(())
    }

    /// Returns whether an installation without uv would leave the operator's index.
    pub(crate) fn needs_uv(&self) -> bool {
        let pip = self.pip.indexes();
        !pip.has_index() && !pip.covers(&self.uv.indexes)
    }
}

impl Indexes {
    /// Returns the variable or file that a message can name.
    pub(crate) fn origin(&self) -> &str {
        self.origin.as_deref().unwrap_or("its settings")
    }

    /// Removes the indexes that a requirements file names, which both installers therefore know.
    pub(crate) fn without<'a>(mut self, shared: impl Iterator<Item = &'a str>) -> Self {
        let shared: BTreeSet<_> = shared.map(identity).collect();
        let is_own = |location: &String| !shared.contains(&identity(location));
        self.main = self.main.filter(is_own);
        self.extra.retain(is_own);
        self.links.retain(is_own);
        self
    }

    /// Returns whether these include every location that `other` is configured with, and the
    /// public index only if `other` has it too.
    pub(crate) fn covers(&self, other: &Self) -> bool {
        let own = self.locations();
        let others = other.locations();
        let adds_public = own.contains(PUBLIC) && !others.contains(PUBLIC);
        !adds_public && others.difference(&own).all(|location| location == PUBLIC)
    }

    fn all_mut(&mut self) -> impl Iterator<Item = &mut String> {
        self.main.iter_mut().chain(&mut self.extra).chain(&mut self.links)
    }

    pub(crate) fn redirect(&mut self, relay: &Relay) {
        self.all_mut().for_each(|location| relay.redirect(location));
    }

    /// Makes `uv pip install` use these. For pip, an `--index-url` in the requirements overrides the
    /// settings, while for uv it does not, so `keeps_main` leaves that one out.
    pub(crate) fn give_to_uv(mut self, command: &mut Command, keeps_main: bool) {
        // pip skips a missing directory, whereas uv fails.
        self.links.retain(|link| link.contains("://") || Path::new(link).exists());
        let main = if keeps_main { None } else { self.main };
        let variables = [
            ("UV_DEFAULT_INDEX", main.unwrap_or_default()),
            ("UV_EXTRA_INDEX_URL", self.extra.join(" ")),
            ("UV_FIND_LINKS", self.links.join(",")),
        ];
        command.envs(variables.into_iter().filter(|(_, value)| !value.is_empty()));
        command.args(self.is_closed.then_some("--no-index"));
    }

    /// Adds settings of a lower precedence.
    fn add(&mut self, other: Self) {
        if other.is_configured() && self.origin.is_none() {
            self.origin = other.origin;
        }
        self.main = self.main.take().or(other.main);
        self.extra.extend(other.extra);
        self.links.extend(other.links);
        self.is_closed |= other.is_closed;
    }

    /// Returns the indexes in use, which may include the public one.
    fn indexes(&self) -> BTreeSet<String> {
        if self.is_closed {
            return BTreeSet::new();
        }
        let main = self.main.as_deref().unwrap_or(PUBLIC);
        self.extra.iter().map(String::as_str).chain([main]).map(identity).collect()
    }

    fn locations(&self) -> BTreeSet<String> {
        self.links.iter().map(|it| identity(it)).chain(self.indexes()).collect()
    }

    /// Returns whether the settings add an index, or replace or remove the public one.
    fn has_index(&self) -> bool {
        self.indexes() != BTreeSet::from([PUBLIC.to_owned()])
    }

    fn is_configured(&self) -> bool {
        self.has_index() || !self.links.is_empty()
    }
}

/// Chooses the installers of a machine that has both.
pub(crate) fn choose(uv: &Indexes, pip: &Indexes) -> Choice {
    // `no-index` alone names no index, and uv can be told the same.
    if pip.locations().is_empty() && !uv.is_configured() {
        return Choice::Either;
    }
    if pip.has_index() && !uv.has_index() {
        return Choice::Pip;
    }

    match (uv.covers(pip), pip.covers(uv)) {
        (true, true) => Choice::Either,
        (false, true) => Choice::Pip,
        // Even if pip has an index of its own, that may be a mirror of the public one.
        (_, false) => Choice::Uv,
    }
}

/// Returns a location without what two spellings of it may differ in, such as credentials.
fn identity(location: &str) -> String {
    let location = location.trim().trim_end_matches('/');
    let Some((_, rest)) = location.split_once("://") else { return location.into() };
    let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    let host = authority.rsplit('@').next().unwrap_or_default().to_lowercase();
    host.replace("pypi.python.org", "pypi.org") + path
}

/// Reads a switch as both installers do.
fn is_true(value: &str) -> bool {
    ["1", "y", "yes", "t", "true", "on"].contains(&value.trim().to_lowercase().as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads options in the form of a requirements file, such as `-i A -f wheels`.
    fn given(options: &str) -> Indexes {
        let mut indexes = Indexes::default();
        let mut words = options.split_whitespace().map(String::from);
        while let Some(option) = words.next() {
            match option.as_str() {
                "-i" => indexes.main = words.next(),
                "-f" => indexes.links.extend(words.next()),
                "--extra" => indexes.extra.extend(words.next()),
                _ => indexes.is_closed = true,
            }
        }
        indexes
    }

    #[test]
    fn an_installer_that_lacks_a_configured_index_is_not_chosen() {
        for (uv, pip, choice) in [
            ("", "", Choice::Either),
            ("", "--no-index", Choice::Either),
            ("-i https://pypi.org/simple/", "-i https://pypi.python.org/simple", Choice::Either),
            ("-i https://a.test/simple/", "-i https://user:word@A.test/simple", Choice::Either),
            ("--extra a", "--extra a", Choice::Either),
            ("", "-i a", Choice::Pip),
            ("", "--extra a", Choice::Pip),
            ("", "-f wheels", Choice::Pip),
            ("", "--no-index -f wheels", Choice::Pip),
            ("-f wheels", "--extra a", Choice::Pip),
            ("--extra a", "-i a", Choice::Pip),
            ("-i mirror", "-i mirror --extra a", Choice::Pip),
            ("-i a", "", Choice::Uv),
            ("--extra a", "", Choice::Uv),
            ("-f wheels", "", Choice::Uv),
            ("--no-index", "", Choice::Uv),
            ("-i a", "-i https://pypi.org/simple", Choice::Uv),
            ("-i a", "--extra a", Choice::Uv),
            ("-i a", "-i mirror", Choice::Uv),
            ("--extra a", "-i mirror", Choice::Uv),
        ] {
            assert_eq!(choose(&given(uv), &given(pip)), choice, "uv: {uv}; pip: {pip}");
        }
    }
}
