//! Chooses between uv and pip by the package indexes that each is configured with
//! (`docs/spec/packages.md`, "Package indexes").
//!
//! Neither installer reads the other's settings. One that does not know the operator's index would
//! look for its names in the public one, where anyone can publish a library of the same name.

mod ask;
mod confined;
mod places;
mod relay;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use ganglion_base::files::shell_word;
use ganglion_config::package::{NamedIndex, Requirements};
use tokio::process::Command;

use self::places::{Places, Tool, mentioned_in, uv_file_in};
pub(crate) use self::relay::Relay;
use crate::interpreter::Interpreter;
use crate::programs::path_entries;

/// The default index of both installers, as [`identity`] writes it.
const PUBLIC: &str = "pypi.org/simple";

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
    /// The first variable or file that sets any of these, if that is known.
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
    /// The executable of uv, if `PATH` has one.
    pub(crate) uv_program: Option<PathBuf>,
    pub(crate) pip: Indexes,
    pub(crate) uv: Indexes,
    /// pip's options for reaching its indexes, such as `cert`.
    pip_access: BTreeMap<String, String>,
    pub(crate) pip_places: Places,
    pub(crate) uv_places: Places,
    /// Whether a file gives uv an index. It must then not read the package's own `uv.toml` or
    /// `pyproject.toml`, because a project's file overrides all others.
    pub(crate) has_uv_index_in_file: bool,
    /// Whether uv must read no file of settings, because it may not read one of them.
    pub(crate) are_uv_files_hidden: bool,
}

impl InstallerSettings {
    /// Finds the settings that apply to an installation below `dir`.
    pub(crate) async fn read(python: &Interpreter, dir: &Path) -> Self {
        let uv_program = path_entries().iter().map(|dir| dir.join("uv")).find(|uv| uv.is_file());
        let ask_uv = async { ask::uv(uv_program.as_deref()?, python, dir).await };
        let pip_places = Places::of_pip(python);
        let uv_places = Places::of_uv(dir);
        let (pip, uv) = tokio::join!(ask::pip(python, &pip_places), ask_uv);

        let (pip, pip_access) = pip.unwrap_or_else(|| (pip_places.mentioned(), BTreeMap::new()));
        let has_uv_index_in_file =
            uv_places.all_files().any(|file| mentioned_in(file, Tool::Uv).is_configured());
        Self {
            uv_program,
            pip,
            uv: uv.unwrap_or_else(|| uv_places.mentioned()),
            pip_access,
            pip_places,
            uv_places,
            has_uv_index_in_file,
            are_uv_files_hidden: false,
        }
    }

    /// Names all configured indexes. The text is empty if there are none. It is part of the name of a
    /// stored environment.
    pub(crate) fn identity(&self) -> String {
        let configured = [&self.pip, &self.uv].into_iter().filter(|it| it.is_configured());
        configured.map(|it| format!("{:?}", it.locations())).collect()
    }

    /// Returns the operator's indexes for uv, with those that only the settings among a package's
    /// `files` name. These do not count if they would take the installation away from pip's index.
    pub(crate) fn uv_indexes_with(&self, files: &Path, requirements: &Requirements) -> Indexes {
        let mut indexes = self.uv.clone();
        if !self.has_uv_index_in_file
            && !self.pip.has_index()
            && let Some(file) = uv_file_in(files)
        {
            let origin =
                format!("the package's {}", file.file_name().unwrap_or_default().display());
            indexes.add(mentioned_in(&file, Tool::Uv).without(requirements).set_by(&origin));
        }
        indexes
    }

    /// Gives a command of pip its settings as variables. On its own, pip would miss some: a new
    /// virtual environment does not see the `pip.conf` of the Python that made it, a confined pip
    /// has another home directory, and `pip download` ignores the section `[install]`.
    pub(crate) fn give_to_pip(&self, command: &mut Command) {
        let Indexes { main, extra, links, is_closed, .. } = &self.pip;
        let variables = [
            ("PIP_INDEX_URL", main.clone().unwrap_or_default()),
            ("PIP_EXTRA_INDEX_URL", extra.join(" ")),
            ("PIP_FIND_LINKS", links.join(" ")),
            ("PIP_NO_INDEX", if *is_closed { "1".into() } else { String::new() }),
        ];
        command.envs(variables.into_iter().filter(|(_, value)| !value.is_empty()));
        for (name, value) in &self.pip_access {
            command.env(format!("PIP_{}", name.to_uppercase().replace('-', "_")), value);
        }
    }

    /// pip lets an `--index-url` in the requirements replace the operator's indexes, and
    /// `pipenv requirements` always names the public one there. In that case, this returns a line of
    /// requirements that brings them back.
    pub(crate) fn line_restoring_pip(&self, requirements: &Requirements) -> Option<String> {
        if !self.pip.has_index() || !main_index(requirements).is_some_and(is_public) {
            return None;
        }
        let named = requirements.indexes().filter_map(|index| match index {
            NamedIndex::Extra(url) => Some(url),
            _ => None,
        });
        let extra = self.pip.extra.iter().map(String::as_str).chain(named);
        let extra = extra.map(|url| format!("--extra-index-url {}", shell_word(url)));
        let main = self.pip.main.iter().map(|url| format!("--index-url {}", shell_word(url)));
        // With only `no-index`, there is none, and pip would take an empty variable for a requirement.
        Some(Vec::from_iter(main.chain(extra)).join(" ")).filter(|line| !line.is_empty())
    }

    /// Returns whether an installation without uv would leave the operator's index.
    pub(crate) fn needs_uv(&self) -> bool {
        !self.pip.has_index() && !self.pip.covers(&self.uv)
    }
}

impl Indexes {
    /// Returns the variable or file that a message can name.
    pub(crate) fn origin(&self) -> &str {
        self.origin.as_deref().unwrap_or("its settings")
    }

    fn set_by(self, origin: &str) -> Self {
        Self { origin: Some(origin.into()), ..self }
    }

    /// Applies an option of pip, and returns whether it is one that names indexes.
    fn set<'a>(&mut self, option: &str, words: impl Iterator<Item = &'a str>) -> bool {
        let mut words = words.map(String::from);
        match option {
            "index-url" | "pypi-url" => self.main = words.next(),
            "extra-index-url" => self.extra.extend(words),
            "find-links" => self.links.extend(words),
            "no-index" => self.is_closed = words.any(|word| is_true(&word)),
            _ => return false,
        }
        true
    }

    /// Removes the indexes that the requirements name, which both installers therefore know.
    fn without(mut self, requirements: &Requirements) -> Self {
        let shared = requirements.indexes().map(
            |(NamedIndex::Main(it) | NamedIndex::Extra(it) | NamedIndex::Links(it))| identity(it),
        );
        let shared: BTreeSet<_> = shared.collect();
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

/// Returns the index that requirements put in place of the default one.
pub(crate) fn main_index(requirements: &Requirements) -> Option<&str> {
    let main = requirements.indexes().filter_map(|index| match index {
        NamedIndex::Main(url) => Some(url),
        _ => None,
    });
    main.last()
}

pub(crate) fn is_public(location: &str) -> bool {
    identity(location) == PUBLIC
}

/// Returns a location without what two spellings of it may differ in, such as credentials.
/// Stored environments are named by it, so the URL is not normalised in any other way.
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
