//! Merges flags, environment variables, the settings file and defaults, and validates the result.

use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_base::document::{Notes, Problems, Section};
use ganglion_base::files::{self, FileError};
use ganglion_base::words;
use multiaddr::{Multiaddr, Protocol};
use toml_edit::Item;

use super::anchor::socket_url;
use super::declarations::{
    API, ARCHIVE, BOOTNODES, CHECKPOINT, EXTERNAL, HOTKEY, LISTEN, LOG_FORMAT, LOG_LEVEL, MANIFEST,
    NAT, PASSWORD_FILE, REGISTRY_RPC, RELAY, SETTINGS, WORKER, WORKER_COMMAND, WORKER_REFERENCES,
    WORKER_STARTUP_TIMEOUT, WORKER_URL,
};
use super::serving::reference;
use super::{
    Address, Config, ConfigArgs, ConfigError, FILE_NAME, LogFormat, Shown, Source, Worker, reach,
};
use crate::home::Home;
use crate::keys::{KeyKind, PasswordSource, Prompt};
use crate::paths;
use crate::settings::Setting;

/// Size limit of `node.toml`; far more than all settings need.
pub(super) const BYTES_MAX: u64 = 256 * 1024;

const CHECKED: &str = "a missing value was reported as a problem";
const NO_FEATURE_HINT: &str = "Change the setting, or install a build with all optional features: \
                               `cargo install --locked --path node --features chains,quic`.";
pub(super) const CONFLICT_HINT: &str = "Remove all but one of them.";

/// The rule that a setting's value violates.
#[derive(Debug)]
pub(super) struct Violation {
    rule: String,
    /// Replaces the default hint, which gives the setting's bounds.
    hint: Option<&'static str>,
}

impl Violation {
    pub(super) fn with_hint(rule: impl Into<String>, hint: &'static str) -> Self {
        Self { rule: rule.into(), hint: Some(hint) }
    }

    /// Reports a value that needs a Cargo feature which this build lacks.
    pub(super) fn missing_feature(name: &str, feature: &str, alternative: &str) -> Self {
        let remedy = format!("rebuild with --features {feature}, or use {alternative}");
        Self::with_hint(format!("this build has no {name} support: {remedy}"), NO_FEATURE_HINT)
    }
}

impl From<String> for Violation {
    fn from(rule: String) -> Self {
        Self { rule, hint: None }
    }
}

/// Resolves and validates all settings. `env` reads one environment variable.
///
/// Paths in `node.toml` are relative to the data directory, and all others to the working
/// directory. The file is optional, since flags and environment variables may suffice.
///
/// # Errors
/// Every invalid setting, with its source and a hint.
pub fn resolve(
    args: &ConfigArgs,
    home: &Home,
    env: &dyn Fn(&str) -> Option<String>,
) -> Result<Config, ConfigError> {
    let data_dir = args.data_dir(home)?;
    let mut r = Resolver::new(args, env, &data_dir)?;
    let manifest = r.file(&MANIFEST);
    let hotkey = r.key(&HOTKEY, home);
    let password = r.file(&PASSWORD_FILE).map(PasswordSource::File);
    let listen = r.list(&LISTEN, 1, 8, |text| address(text, false));
    let external = r.list(&EXTERNAL, 0, 8, |text| address(text, false));
    let nat = r.single(&NAT, reach::nat);
    let relay = r.single(&RELAY, reach::relay);
    let bootnodes = r.list(&BOOTNODES, 0, 32, |text| address(text, true));
    let api = r.single(&API, super::serving::address);
    let log_level = r.single(&LOG_LEVEL, log_filter);
    let log_format = r.single(&LOG_FORMAT, log_format);
    let worker = r.worker();
    let worker_startup_timeout = r.single(&WORKER_STARTUP_TIMEOUT, time);
    let mut serving = r.serving();
    let mut worker = worker.map(|worker| r.worker_or_url(worker, &mut serving.worker_url));
    let package_worker = r.package_worker(&mut worker, &mut serving.worker_url);
    r.check_worker_host(worker.as_ref());
    let packages = r.packages();
    let (gateway_hosts, audit_calls) = r.gateway();
    let worker_references = r.list(&WORKER_REFERENCES, 0, 16, reference);
    let competition = r.competition();
    let gaps = r.gaps();
    let checkpoint = r.single(&CHECKPOINT, checkpoint);
    let archive = r.single(&ARCHIVE, boolean);
    let registry_rpc = r.single(&REGISTRY_RPC, socket_url);
    let (anchor, anchor_fees, anchor_publishers) = r.anchoring();
    let values = r.values();

    Ok(Config {
        // This comes first: it fails if a value below is missing.
        shown: r.finish()?,
        data_dir,
        manifest: manifest.expect(CHECKED),
        hotkey: hotkey.expect(CHECKED),
        password: password.unwrap_or(PasswordSource::Ask(Prompt::OnTerminal)),
        listen,
        external,
        nat: nat.expect(CHECKED),
        relay: relay.expect(CHECKED),
        bootnodes,
        api: api.expect(CHECKED),
        log_level: log_level.expect(CHECKED),
        log_format: log_format.expect(CHECKED),
        worker: worker.expect(CHECKED),
        worker_startup_timeout: worker_startup_timeout.expect(CHECKED),
        serving,
        checkpoint,
        archive: archive.expect(CHECKED),
        registry_rpc,
        anchor: anchor.expect(CHECKED),
        anchor_fees,
        anchor_publishers,
        competition,
        package_worker,
        gateway_hosts,
        audit_calls,
        worker_references,
        gaps,
        packages,
        values,
        home: home.path().to_owned(),
    })
}

fn log_filter(text: &str) -> Result<String, String> {
    let filter = tracing_subscriber::EnvFilter::try_new(text);
    filter.map(|_| text.to_owned()).map_err(|error| format!("invalid log filter: {error}"))
}

fn log_format(text: &str) -> Result<LogFormat, String> {
    match text {
        "pretty" => Ok(LogFormat::Pretty),
        "json" => Ok(LogFormat::Json),
        _ => Err("must be pretty or json".into()),
    }
}

pub(super) fn time(text: &str) -> Result<Duration, String> {
    let ms =
        ganglion_base::units::parse_ms(text).ok().filter(|ms| (1_000..=86_400_000).contains(ms));
    ms.map(Duration::from_millis).ok_or_else(|| "must be 1s to 24h, such as 90s or 15m".into())
}

/// The entries of `node.toml`: key, line number and values.
type FileValues = Vec<(&'static str, usize, Vec<String>)>;

pub(super) struct Resolver<'a> {
    args: &'a ConfigArgs,
    env: &'a dyn Fn(&str) -> Option<String>,
    pub(super) data_dir: &'a Path,
    file: FileValues,
    problems: Vec<(String, Option<String>)>,
    shown: Vec<Shown>,
}

impl<'a> Resolver<'a> {
    pub(super) fn new(
        args: &'a ConfigArgs,
        env: &'a dyn Fn(&str) -> Option<String>,
        data_dir: &'a Path,
    ) -> Result<Self, ConfigError> {
        let path = data_dir.join(FILE_NAME);
        let (file, problems) = match files::read_text(&path, BYTES_MAX) {
            Ok(text) => read_file(&path, &text),
            Err(FileError::Missing { .. }) => (Vec::new(), Vec::new()),
            Err(error) => return Err(error.into()),
        };
        Ok(Self { args, env, data_dir, file, problems, shown: Vec::new() })
    }

    /// Returns each setting's value and source, or every problem that was found.
    pub(super) fn finish(mut self) -> Result<Vec<Shown>, ConfigError> {
        if !self.problems.is_empty() {
            return Err(ConfigError::Problems(self.problems));
        }
        self.shown.sort_by_key(|shown| SETTINGS.iter().position(|it| it.field.key == shown.key));
        Ok(self.shown)
    }

    /// Returns a setting's unparsed values and their source, and records both for
    /// [`Config::shown`].
    pub(super) fn texts(&mut self, setting: &Setting) -> (Vec<String>, Source) {
        let key = setting.field.key;
        let flag = self.args.given(key);
        let env = (self.env)(setting.env).filter(|value| !value.is_empty());
        let file = self.file.iter().find(|(name, ..)| *name == key);

        let (values, source) = if !flag.is_empty() {
            (flag, Source::Flag(key))
        } else if let Some(value) = env {
            let values = if setting.many {
                value.split(',').map(|part| part.trim().to_owned()).collect()
            } else {
                vec![value]
            };
            (values, Source::Environment(setting.env))
        } else if let Some((_, line, values)) = file {
            let path = self.data_dir.join(FILE_NAME);
            (values.clone(), Source::File { path, line: *line })
        } else {
            (default_values(setting), Source::Default)
        };

        let shown = Shown {
            key,
            values: values.clone(),
            many: setting.many,
            path: None,
            source: source.clone(),
        };
        self.shown.push(shown);
        (values, source)
    }

    pub(super) fn single<T>(
        &mut self,
        setting: &Setting,
        parse: impl FnOnce(&str) -> Result<T, String>,
    ) -> Option<T> {
        let (values, source) = self.texts(setting);
        let text = values.first()?;
        parse(text).map_err(|rule| self.problem(setting, &source, text, rule)).ok()
    }

    pub(super) fn list<T, E: Into<Violation>>(
        &mut self,
        setting: &Setting,
        min: usize,
        max: usize,
        parse: impl Fn(&str) -> Result<T, E>,
    ) -> Vec<T> {
        let (values, source) = self.texts(setting);
        if !(min..=max).contains(&values.len()) {
            let rule = format!("must be {}", setting.field.bounds);
            self.problem(setting, &source, &values.join(","), rule);
        }
        let mut parsed = Vec::new();
        for text in &values {
            match parse(text) {
                Ok(value) => parsed.push(value),
                Err(rule) => self.problem(setting, &source, text, rule),
            }
        }
        parsed
    }

    /// Resolves a path setting: expands `~`, and makes a value from `node.toml` or a default
    /// relative to the data directory.
    pub(super) fn path(&mut self, setting: &Setting, text: Option<String>) -> Option<PathBuf> {
        let path = self.locate(setting, &text?)?;
        let shown = self.shown.iter_mut().rfind(|shown| shown.key == setting.field.key)?;
        shown.path = Some(path.clone());
        Some(path)
    }

    /// Resolves a list of paths, each like [`Self::path`].
    pub(super) fn paths(&mut self, setting: &Setting, max: usize) -> Vec<PathBuf> {
        let texts = self.list(setting, 0, max, |text| match text {
            "" => Err("must not be empty".to_owned()),
            text => Ok(text.to_owned()),
        });
        texts.iter().filter_map(|text| self.locate(setting, text)).collect()
    }

    fn locate(&mut self, setting: &Setting, text: &str) -> Option<PathBuf> {
        let source = self.source(setting);
        let path = paths::expand_home(Path::new(text))
            .map_err(|error| self.problem(setting, &source, text, error.to_string()))
            .ok()?;
        Some(match source {
            Source::File { .. } | Source::Default => self.data_dir.join(path),
            Source::Flag(_) | Source::Environment(_) => path,
        })
    }

    /// Resolves a command into its words; empty if it is unset or invalid.
    pub(super) fn command(&mut self, setting: &Setting) -> Vec<String> {
        let (given, source) = self.texts(setting);
        let words = command_words(&given, &source)
            .map_err(|rule| self.problem(setting, &source, &given.join(" "), rule))
            .unwrap_or_default();
        match source {
            Source::File { .. } => paths::command::fall_back_to(&words, self.data_dir),
            _ => words,
        }
    }

    /// Resolves a hotkey setting: a name refers to a key file under `home`, and a path is resolved
    /// as usual.
    fn key(&mut self, setting: &Setting, home: &Home) -> Option<PathBuf> {
        let mut name = String::new();
        let found = self.single(setting, |text| {
            name = text.to_owned();
            home.find_key(KeyKind::Hotkey, text).map_err(|error| error.to_string())
        })?;
        if found == Path::new(&name) {
            return self.path(setting, Some(name));
        }
        if let Some(shown) = self.shown.last_mut() {
            shown.path = Some(found.clone());
        }
        Some(found)
    }

    /// Returns the source of a setting that has already been read.
    pub(super) fn source(&self, setting: &Setting) -> Source {
        let shown = self.shown.iter().rfind(|shown| shown.key == setting.field.key);
        shown.map_or(Source::Default, |shown| shown.source.clone())
    }

    /// Records that another setting has changed the default of one that has already been read.
    pub(super) fn show_default(&mut self, setting: &Setting, value: &str) {
        if let Some(shown) = self.shown.iter_mut().rfind(|shown| shown.key == setting.field.key) {
            shown.values = vec![value.to_owned()];
        }
    }

    pub(super) fn last_value(&self, setting: &Setting) -> String {
        let shown = self.shown.iter().rfind(|shown| shown.key == setting.field.key);
        shown.and_then(|shown| shown.values.first().cloned()).unwrap_or_default()
    }

    /// Chooses between `worker` and `worker_command`. The source with higher precedence wins; a tie
    /// is an error.
    fn worker(&mut self) -> Option<Worker> {
        let builtin = self.single(&WORKER, |text| {
            let plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
            if (1..=64).contains(&text.len()) && text.chars().all(plain) {
                Ok(text.to_owned())
            } else {
                Err("must be auto or the name of a built-in worker".into())
            }
        });
        let builtin_source = self.shown.last()?.source.clone();
        let builtin_text = self.last_value(&WORKER);
        let words = self.worker_command();
        let command_source = self.source(&WORKER_COMMAND);

        let builtin = match builtin?.as_str() {
            "auto" => Worker::Auto,
            name => Worker::Builtin(name.to_owned()),
        };

        if words.is_empty() || precedence(&builtin_source) < precedence(&command_source) {
            return Some(builtin);
        }
        if precedence(&builtin_source) == precedence(&command_source) && builtin != Worker::Auto {
            let conflict = Violation::with_hint(
                "cannot be combined with worker_command",
                "Remove either worker or worker_command.",
            );
            self.problem(&WORKER, &builtin_source, &builtin_text, conflict);
            return None;
        }
        Some(Worker::Command(words))
    }

    /// Chooses between `worker` and `worker_url`. The source with higher precedence wins; a tie is
    /// an error.
    fn worker_or_url(&mut self, worker: Worker, url: &mut Option<String>) -> Worker {
        let other = match (&worker, &url) {
            (Worker::Auto, _) | (_, None) => return worker,
            (Worker::Builtin(_), _) => self.source(&WORKER),
            (Worker::Command(_), _) => self.source(&WORKER_COMMAND),
        };
        let source = self.source(&WORKER_URL);
        if precedence(&source) < precedence(&other) {
            return Worker::Auto;
        }
        // The URL is dropped either way. That is a conflict only at equal precedence.
        let dropped = url.take();
        if let Some(text) = dropped
            && precedence(&source) == precedence(&other)
        {
            let rule = "cannot be combined with worker or worker_command";
            self.problem(&WORKER_URL, &source, &text, Violation::with_hint(rule, CONFLICT_HINT));
        }
        worker
    }

    pub(super) fn problem(
        &mut self,
        setting: &Setting,
        source: &Source,
        text: &str,
        violation: impl Into<Violation>,
    ) {
        let field = &setting.field;
        let Violation { rule, hint } = violation.into();
        let expected = format!("Expected {} ({}).", field.bounds, field.unit);
        let hint = match (hint, field.default) {
            (Some(hint), _) => hint.to_owned(),
            (None, "") => expected,
            (None, default) => format!("{expected} Default: {default}."),
        };
        let text = setting.redact(&[text.to_owned()]).concat();
        self.problems.push((format!("{source}: {} = {text:?}: {rule}", field.key), Some(hint)));
    }
}

/// Returns the words of a command that is given as one line or as a list.
pub(super) fn given_words(given: &[String], source: &Source) -> Result<Vec<String>, String> {
    let words = match (given, source) {
        ([line], Source::Flag(_)) => words::split(line),
        ([line], _) => words::split_stored(line),
        (list, _) => Ok(list.to_vec()),
    };
    words.map_err(|error| error.to_string())
}

/// Like [`given_words`], with `~` expanded.
fn command_words(given: &[String], source: &Source) -> Result<Vec<String>, String> {
    paths::command::expand_home(&given_words(given, source)?).map_err(|error| error.to_string())
}

/// Returns a source's precedence; a lower number wins.
pub(super) const fn precedence(source: &Source) -> u8 {
    match source {
        Source::Flag(_) => 0,
        Source::Environment(_) => 1,
        Source::File { .. } => 2,
        Source::Default => 3,
    }
}

fn read_file(path: &Path, text: &str) -> (FileValues, Vec<(String, Option<String>)>) {
    let name = path.display().to_string();
    let (document, mut notes) = match Notes::parse(&name, text) {
        Ok(parsed) => parsed,
        Err(problems) => return (Vec::new(), messages_and_hints(&problems)),
    };
    let mut root = Section::root(&document);
    let mut values = Vec::new();
    for setting in SETTINGS {
        let many = setting.many || setting.is_command();
        let texts = root.read(&mut notes, &setting.field, |found| texts_of(found, many));
        if let Some(texts) = texts {
            values.push((setting.field.key, notes.line_of(setting.field.key), texts));
        }
    }
    root.finish(&mut notes);
    (values, messages_and_hints(&notes.into_problems(&name)))
}

fn messages_and_hints(problems: &Problems) -> Vec<(String, Option<String>)> {
    problems
        .diagnostics()
        .into_iter()
        .map(|problem| (problem.sentence, Some(problem.cure)))
        .collect()
}

fn texts_of(item: &Item, many: bool) -> Result<Vec<String>, String> {
    if let Some(text) = item.as_str() {
        return Ok(vec![text.to_owned()]);
    }
    if let Some(number) = item.as_integer() {
        return Ok(vec![number.to_string()]);
    }
    if !many && let Some(boolean) = item.as_bool() {
        return Ok(vec![boolean.to_string()]);
    }
    if !many {
        return Err("must be a quoted string, an integer or a boolean".into());
    }
    let rule = || "must be a quoted string or a list of quoted strings".to_owned();
    let list = item.as_array().ok_or_else(rule)?;
    list.iter().map(|value| value.as_str().map(str::to_owned).ok_or_else(rule)).collect()
}

fn default_values(setting: &Setting) -> Vec<String> {
    let text = format!("value = {}", setting.field.default);
    let document = toml_edit::Document::parse(text).ok();
    let item = document.as_ref().and_then(|document| document.get("value"));
    item.and_then(|item| texts_of(item, true).ok()).unwrap_or_default()
}

pub(super) fn boolean(text: &str) -> Result<bool, String> {
    text.parse().map_err(|_| "must be true or false".to_owned())
}

fn checkpoint(text: &str) -> Result<super::Checkpoint, String> {
    ganglion_base::text::trim(text).parse().map_err(str::to_owned)
}

pub(super) fn number(text: &str, min: u32, max: u32) -> Result<u32, String> {
    let number = text.parse().ok().filter(|number| (min..=max).contains(number));
    number.ok_or_else(|| format!("must be a whole number from {min} to {max}"))
}

/// Parses a multiaddr for TCP (or QUIC, if built in) over IP or DNS. It must end in a peer id if
/// and only if `with_peer` is set.
pub(super) fn address(text: &str, with_peer: bool) -> Result<Address, Violation> {
    let rule = if with_peer {
        "must look like /ip4/203.0.113.7/tcp/7800/p2p/12D3Koo..."
    } else {
        "must look like /ip4/203.0.113.7/tcp/7800 or /dns/node.example.org/tcp/7800"
    };
    let address: Multiaddr = text.parse().map_err(|error| format!("{rule}: {error}"))?;
    let parts: Vec<Protocol<'_>> = address.iter().collect();
    let (parts, has_peer) = match parts.split_last() {
        Some((Protocol::P2p(_), rest)) => (rest, true),
        _ => (&parts[..], false),
    };

    let fits = match parts {
        [host, Protocol::Tcp(port)] => is_host(host) && (!with_peer || *port != 0),
        [host, Protocol::Udp(port), Protocol::QuicV1] if cfg!(feature = "quic") => {
            is_host(host) && (!with_peer || *port != 0)
        }
        [_, Protocol::Udp(_), Protocol::QuicV1] => {
            return Err(Violation::missing_feature("QUIC", "quic", "a TCP address"));
        }
        _ => false,
    };
    if fits && has_peer == with_peer {
        Ok(Address(address.to_string()))
    } else {
        Err(rule.to_owned().into())
    }
}

const fn is_host(part: &Protocol<'_>) -> bool {
    use Protocol::{Dns, Dns4, Dns6, Ip4, Ip6};
    matches!(part, Ip4(_) | Ip6(_) | Dns(_) | Dns4(_) | Dns6(_))
}

#[cfg(test)]
mod tests;
