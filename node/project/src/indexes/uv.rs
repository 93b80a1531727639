//! Finds the settings of uv, in the places and the order that uv documents.

use std::env;
use std::path::{Path, PathBuf};

use ganglion_base::files;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use toml_edit::{DocumentMut, Item, TableLike, Value};

use super::{Indexes, is_true};

const FILE_BYTES_MAX: u64 = 1 << 20;

/// The operator's settings for uv.
#[derive(Default)]
pub(crate) struct UvSettings {
    pub(crate) indexes: Indexes,
    /// The user's and the system's files of settings, or the one that `UV_CONFIG_FILE` names.
    pub(crate) files: Vec<PathBuf>,
    /// The directory of the user's `uv.toml`, if uv reads one.
    pub(crate) user_dir: Option<PathBuf>,
    /// A file above the installation that names an index.
    pub(crate) file_above: Option<PathBuf>,
    /// Whether one of these files names an index.
    has_index_in_file: bool,
    /// Whether uv must read no file of settings, because it may not read one of them.
    pub(crate) are_files_hidden: bool,
}

impl UvSettings {
    /// Reads the settings that apply to an installation below `dir`.
    pub(super) fn read(dir: &Path) -> Self {
        let mut settings = Self::default();
        let mut in_files = Indexes::default();
        if let Some(named) = path_in("UV_CONFIG_FILE") {
            settings.files.push(named);
        } else if !is_set("UV_NO_CONFIG") {
            let dir = std::path::absolute(dir).unwrap_or_else(|_| dir.into());
            if let Some((file, indexes)) = dir.ancestors().find_map(project_settings) {
                settings.file_above = indexes.is_configured().then_some(file);
                in_files.add(indexes);
            }

            let user_file = user_file();
            settings.user_dir = user_file.as_deref().and_then(Path::parent).map(Path::to_owned);
            settings.files.extend(user_file.into_iter().chain(system_file()));
        }
        for file in &settings.files {
            in_files.add(read_uv_toml(file).unwrap_or_default());
        }

        settings.has_index_in_file = in_files.is_configured();
        settings.indexes = in_variables();
        settings.indexes.add(in_files);
        settings
    }

    pub(super) fn forget_files(&mut self) {
        self.files.clear();
        self.user_dir = None;
        self.file_above = None;
        self.are_files_hidden = true;
    }

    /// Returns whether uv may read the package's own `uv.toml` or `pyproject.toml`. It must not if
    /// the operator's index is in a file, because a project's file overrides all others.
    pub(crate) const fn admits_package_settings(&self) -> bool {
        !self.has_index_in_file
    }
}

/// Returns the indexes that the settings among a package's files give to uv.
pub(crate) fn package_indexes(dir: &Path) -> Indexes {
    let is_read = path_in("UV_CONFIG_FILE").is_none() && !is_set("UV_NO_CONFIG");
    let settings = if is_read { project_settings(dir) } else { None };
    let Some((file, indexes)) = settings else {
        return Indexes::default();
    };
    let name = file.file_name().unwrap_or_default().display();
    Indexes { origin: Some(format!("the package's {name}")), ..indexes }
}

fn is_set(switch: &str) -> bool {
    env::var(switch).is_ok_and(|value| is_true(&value))
}

fn path_in(variable: &str) -> Option<PathBuf> {
    env::var_os(variable).filter(|value| !value.is_empty()).map(PathBuf::from)
}

fn user_file() -> Option<PathBuf> {
    let named = path_in("XDG_CONFIG_HOME").filter(|dir| dir.is_absolute());
    let dir = named.or_else(|| Some(env::home_dir()?.join(".config")))?;
    Some(dir.join("uv/uv.toml")).filter(|file| file.is_file())
}

fn system_file() -> Option<PathBuf> {
    if is_set("UV_NO_SYSTEM_CONFIG") {
        return None;
    }
    let dirs = path_in("XDG_CONFIG_DIRS").unwrap_or_else(|| "/etc/xdg".into());
    let dirs = env::split_paths(&dirs).chain(["/etc".into()]);
    dirs.map(|dir| dir.join("uv/uv.toml")).find(|file| file.is_file())
}

fn in_variables() -> Indexes {
    let mut all = Indexes::default();
    for name in
        ["UV_DEFAULT_INDEX", "UV_INDEX_URL", "UV_INDEX", "UV_EXTRA_INDEX_URL", "UV_FIND_LINKS"]
    {
        let value = env::var(name).unwrap_or_default();
        let mut one = Indexes { origin: Some(name.into()), ..Indexes::default() };
        match name {
            "UV_FIND_LINKS" => {
                one.links = value.split(',').filter(|it| !it.is_empty()).map(Into::into).collect();
            }
            "UV_INDEX" | "UV_EXTRA_INDEX_URL" => {
                one.extra = value.split_whitespace().map(without_name).collect();
            }
            _ => one.main = value.split_whitespace().next().map(without_name),
        }
        all.add(one);
    }
    all
}

/// Returns the URL of an index that may be written as `NAME=URL`.
fn without_name(index: &str) -> String {
    match index.split_once('=').filter(|(name, _)| !name.contains([':', '/'])) {
        Some((name, url)) => with_credentials(url, Some(name)),
        None => index.into(),
    }
}

/// Adds the user and the password that uv takes from the variables of the index `name`.
fn with_credentials(url: &str, name: Option<&str>) -> String {
    let add = || {
        let name = name?.to_uppercase().replace(|c: char| !c.is_ascii_alphanumeric(), "_");
        let [user, password] =
            ["USERNAME", "PASSWORD"].map(|part| env::var(format!("UV_INDEX_{name}_{part}")).ok());
        user.as_ref().or(password.as_ref())?;

        let encoded = |text: &str| utf8_percent_encode(text, NON_ALPHANUMERIC).to_string();
        let mut url = url::Url::parse(url).ok()?;
        url.set_username(&encoded(&user.unwrap_or_default())).ok()?;
        url.set_password(password.as_deref().map(encoded).as_deref()).ok()?;
        Some(url.into())
    };
    add().unwrap_or_else(|| url.into())
}

/// Returns the file in `dir` that has settings for uv, if there is one, and its indexes.
fn project_settings(dir: &Path) -> Option<(PathBuf, Indexes)> {
    let file = dir.join("uv.toml");
    if let Some(indexes) = read_uv_toml(&file) {
        return Some((file, indexes));
    }

    let file = dir.join("pyproject.toml");
    let document: DocumentMut = text_of(&file)?.parse().ok()?;
    let indexes = in_settings(document.get("tool")?.get("uv")?.as_table_like()?, &file);
    Some((file, indexes))
}

fn text_of(file: &Path) -> Option<String> {
    file.is_file().then(|| files::read_text(file, FILE_BYTES_MAX).ok()).flatten()
}

fn read_uv_toml(file: &Path) -> Option<Indexes> {
    let text = text_of(file)?;
    if let Ok(document) = text.parse::<DocumentMut>() {
        return Some(in_settings(document.as_table(), file));
    }

    // A mistake must not send the installation to the public index. uv then reports it.
    let unknown = text.contains("index").then(|| file.display().to_string());
    Some(Indexes { main: unknown.clone(), origin: unknown, ..Indexes::default() })
}

/// Reads the general settings and those of the table `pip`, both of which `uv pip` follows.
fn in_settings(settings: &dyn TableLike, file: &Path) -> Indexes {
    let mut all = Indexes::default();
    for table in settings.get("pip").and_then(Item::as_table_like).into_iter().chain([settings]) {
        all.add(Indexes { origin: Some(file.display().to_string()), ..in_table(table) });
    }
    all
}

fn in_table(table: &dyn TableLike) -> Indexes {
    let text = |table: &dyn TableLike, key: &str| Some(table.get(key)?.as_str()?.to_owned());
    let is_on =
        |table: &dyn TableLike, key: &str| table.get(key).and_then(Item::as_bool) == Some(true);
    let values = |key: &str| table.get(key).and_then(Item::as_array).into_iter().flatten();
    let texts = |key| values(key).filter_map(Value::as_str).map(String::from).collect();

    let mut indexes = Indexes {
        main: text(table, "index-url"),
        extra: texts("extra-index-url"),
        links: texts("find-links"),
        is_closed: is_on(table, "no-index"),
        origin: None,
    };

    // `index` is written either as `[[index]]` or as an array of inline tables.
    let sections = table.get("index").and_then(Item::as_array_of_tables).into_iter().flatten();
    let inline = values("index").filter_map(Value::as_inline_table);
    let inline = inline.map(|it| it as &dyn TableLike);
    for entry in sections.map(|it| it as &dyn TableLike).chain(inline) {
        let url =
            text(entry, "url").map(|url| with_credentials(&url, text(entry, "name").as_deref()));
        if is_on(entry, "default") {
            indexes.main = url;
        } else if !is_on(entry, "explicit") {
            // An explicit index serves only the libraries that a project assigns to it.
            indexes.extra.extend(url);
        }
    }
    indexes
}
