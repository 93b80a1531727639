//! Lets commands work with `--data-dir` alone on a node that has no `node.toml`.
//!
//! A service or container passes such a node's settings at every start, and the node saves them in
//! `last-run.json`. Only commands that name no manifest read that file, so it never affects the
//! service's next start.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};
use ganglion_config::home::Home;
use ganglion_config::manifest;
use ganglion_config::settings::{
    Config, ConfigArgs, FILE_NAME, MANIFEST_NAME, SETTINGS, Shown, Source,
};
use rustix::fs::{Mode, OFlags};

use crate::portable::{WORKER_SETTINGS, portable};

const RECORD: &str = "last-run.json";
const FAILURE: &str = "last-error";
const BYTES_MAX: u64 = 256 << 10;
const MANIFEST_VARIABLE: &str = "GANGLION_MANIFEST";

/// Setting values, keyed by environment variable name.
pub(crate) type Variables = BTreeMap<String, String>;

/// Returns the settings that came from flags or the environment, with absolute paths.
pub(crate) fn given(config: &Config) -> Result<Variables, Failure> {
    let is_worker = |shown: &Shown| WORKER_SETTINGS.contains(&shown.key);
    let has_worker_flag = config
        .shown()
        .iter()
        .any(|shown| is_worker(shown) && matches!(shown.source, Source::Flag(_)));
    let mut variables = Variables::new();
    for shown in config.shown() {
        let counts = match shown.source {
            Source::Flag(_) => true,
            Source::Environment(_) => !(has_worker_flag && is_worker(shown)),
            Source::File { .. } | Source::Default => false,
        };
        if let Some(setting) =
            SETTINGS.iter().find(|setting| counts && setting.field.key == shown.key)
        {
            variables.insert(setting.env.into(), portable(shown, config)?.join(","));
        }
    }
    Ok(variables)
}

/// Records the settings and the manifest of a node that has started.
pub fn record(config: &Config, running: &ganglion_types::Manifest) -> Result<(), Failure> {
    let dir = &config.data_dir;
    if dir.join(FILE_NAME).exists() {
        return Ok(());
    }
    let mut variables = given(config)?;
    let copy = dir.join(MANIFEST_NAME);
    if variables.remove(MANIFEST_VARIABLE).is_none() {
        return Ok(());
    }
    if !copy.exists() {
        files::write_atomic(&copy, manifest::render(running).as_bytes(), Access::Shared, true)?;
    }
    // Store the key's absolute path, because its name would not resolve in another user's home.
    variables
        .insert("GANGLION_HOTKEY".into(), ganglion_config::paths::absolute_text(&config.hotkey)?);
    variables.remove("GANGLION_LOG_FORMAT");
    let text = format!("{:#}\n", serde_json::json!(variables));
    Ok(files::write_atomic(&dir.join(RECORD), text.as_bytes(), Access::Private, true)?)
}

/// Stores or clears the reason why a service stopped, for `doctor`, which may not read the journal.
pub fn note_failure(dir: &Path, failure: Option<&Failure>) {
    let path = dir.join(FAILURE);
    // Errors are ignored, because the journal has the reason too.
    let _ = std::fs::remove_file(&path);
    if let Some(failure) = failure
        && ganglion_runtime::telemetry::logs_to_journal()
    {
        let _ = files::write_atomic(&path, failure.render().as_bytes(), Access::Private, true);
    }
}

/// The error with which the node's service last stopped.
#[derive(Debug)]
pub struct LastFailure {
    /// It is `None` if this release does not know the code.
    pub code: Option<Code>,
    /// The first line as it was printed, which is `error[CODE]: MESSAGE`.
    pub line: String,
}

/// Reads what [`note_failure`] stored.
pub fn failure(dir: &Path) -> Option<LastFailure> {
    // Root may be the reader, and the node's user could have put a link here.
    let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let file = std::fs::File::from(rustix::fs::open(dir.join(FAILURE), flags, Mode::empty()).ok()?);
    let mut text = String::new();
    file.take(BYTES_MAX).read_to_string(&mut text).ok()?;

    let line = text.lines().next()?;
    let tag = line.strip_prefix("error[").and_then(|rest| rest.split_once(']'));
    let code = tag.and_then(|(name, _)| Code::named(name));
    Some(LastFailure { code, line: line.into() })
}

/// Returns whether a command with these flags takes settings from `last-run.json`.
pub fn applies(args: &ConfigArgs, home: &Home) -> bool {
    !saved_variables(args, home).is_empty()
}

/// Returns a lookup for environment variables that falls back to `last-run.json`.
pub fn environment(args: &ConfigArgs, home: &Home) -> impl Fn(&str) -> Option<String> + use<> {
    let saved_variables = saved_variables(args, home);
    move |name| std::env::var(name).ok().or_else(|| saved_variables.get(name).cloned())
}

fn saved_variables(args: &ConfigArgs, home: &Home) -> Variables {
    let names_manifest = args.manifest.is_some() || std::env::var_os(MANIFEST_VARIABLE).is_some();
    let dir =
        args.data_dir(home).ok().filter(|dir| !names_manifest && !dir.join(FILE_NAME).exists());
    let Some(dir) = dir else { return Variables::new() };
    let text = files::read_text(&dir.join(RECORD), BYTES_MAX).unwrap_or_default();
    let mut variables: Variables = serde_json::from_str(&text).unwrap_or_default();
    if crate::owner::is_of_another_user(&dir) {
        // The directory's owner controls both this path and the server URL, and could make root
        // leak any file.
        variables.remove("GANGLION_WORKER_API_KEY_FILE");
    }
    if let Some(etc) = unit_directory(&dir) {
        use_unit_files(&mut variables, &etc);
    }
    variables
}

/// Returns the configuration directory of the `ganglion@.service` instance that uses `data_dir`.
fn unit_directory(data_dir: &Path) -> Option<PathBuf> {
    let dir = data_dir.canonicalize().ok()?;
    let states = ["/var/lib/ganglion", "/var/lib/private/ganglion"];
    let instance = states.iter().find_map(|state| dir.strip_prefix(state).ok())?;
    Some(Path::new("/etc/ganglion").join(instance)).filter(|etc| etc.join(MANIFEST_NAME).exists())
}

/// Points settings at the unit's files in `etc`. This is needed because systemd credentials exist
/// only while the unit runs, and release 0.2.0 wrote no `last-run.json`.
fn use_unit_files(variables: &mut Variables, etc: &Path) {
    let file = |name: &str| etc.join(name).display().to_string();
    if variables.is_empty() {
        variables.insert(MANIFEST_VARIABLE.into(), file(MANIFEST_NAME));
        variables.insert("GANGLION_HOTKEY".into(), file("hotkey.json"));
    }
    for value in variables.values_mut().filter(|value| value.starts_with("/run/credentials/")) {
        *value = file(value.rsplit('/').next().unwrap_or_default());
    }
}
