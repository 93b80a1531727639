//! `[[service]]` tables: servers that start and stop with the testnet.

use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_config::paths;

use super::field;

const SERVICES_MAX: usize = 64;
/// The value of `ready` for a server that does not speak HTTP.
const TCP: &str = "tcp";
const STARTUP_MS: u64 = 5 * 60_000;

const NAME: Field = field!(
    "name",
    "word",
    "1 to 32 letters, digits, _ and -",
    "",
    "In a url or command, {NAME} stands for the service's URL."
);
const COMMAND: Field = field!(
    "command",
    "list of texts",
    "a program and its arguments",
    "",
    "The server's command; {host} and {port} stand for where it must listen."
);
const PORT: Field = field!(
    "port",
    "port",
    "1 to 65535",
    "a free one",
    "The loopback port on which the server listens."
);
const READY: Field = field!(
    "ready",
    "a path or \"tcp\"",
    "the default is /health, if the server has it",
    "",
    "What answers with a success once the server is ready."
);
const STARTUP_TIMEOUT: Field =
    field!("startup_timeout", "time", "1s to 24h", "\"5m\"", "How long it may take to get ready.");

const IMAGE: Field = field!(
    "image",
    "name",
    "a container image, or \".\" for that of the nodes",
    "",
    "The image in which the command runs once the testnet is exported."
);
const ENTRYPOINT: Field = field!(
    "entrypoint",
    "path",
    "a program in the image",
    "the first word of the command",
    "Where the image has the server."
);

/// Validates an image name, which is used unquoted in Dockerfiles and commands.
///
/// # Errors
/// A message that describes a valid name.
pub fn image_name(text: &str) -> Result<String, String> {
    let is_plain = text.chars().all(|c| c.is_ascii_alphanumeric() || "._-/:@".contains(c));
    (is_plain && text.len() <= 512 && text.starts_with(|c: char| c.is_ascii_alphanumeric()))
        .then(|| text.into())
        .ok_or_else(|| "must be an image's name, such as registry.example.org/server:1".into())
}

fn take_image(found: &Found<'_>) -> Result<String, String> {
    take::text(found).and_then(|text| if text == "." { Ok(text) } else { image_name(&text) })
}

/// A server that runs alongside the testnet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServiceSpec {
    /// The service's unique name.
    pub name: String,
    /// Program and arguments.
    pub command: Vec<String>,
    /// The service's port. If the file gives none, one is allocated when the testnet starts.
    pub port: Option<u16>,
    /// The HTTP path of the readiness probe, or `tcp` if an open port is enough.
    pub ready: Option<String>,
    /// Startup timeout, in milliseconds.
    pub startup_ms: u64,
    /// The container image of an exported service.
    pub image: Option<String>,
    /// The path of its program in that image.
    pub entrypoint: Option<String>,
}

impl ServiceSpec {
    pub(crate) fn is_tcp(&self) -> bool {
        self.ready.as_deref() == Some(TCP)
    }

    /// Returns the service's URL, with a dummy port if none is assigned yet.
    #[must_use]
    pub fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port.unwrap_or(1))
    }
}

/// Replaces each service's `{NAME}` in `text` with its URL.
pub(super) fn expand(text: &str, services: &[ServiceSpec]) -> String {
    services.iter().fold(text.to_owned(), |text, service| {
        text.replace(&format!("{{{}}}", service.name), &service.url())
    })
}

/// Parses a URL, which may contain a service's `{NAME}` placeholder.
pub(super) fn take_url(found: &Found<'_>, services: &[ServiceSpec]) -> Result<String, String> {
    let text = take::text(found)?;
    let url = expand(&text, services);
    if url.contains('{') {
        return Err("names no [[service]] of this file".into());
    }
    ganglion_openai::check_url(&url)
        .map(|_| text)
        .map_err(|rule| format!("{rule}, or {{NAME}} of a [[service]]"))
}

pub(crate) fn take_command(found: &Found<'_>) -> Result<Vec<String>, String> {
    let words = take::texts(found)?;
    if words.first().is_none_or(String::is_empty) {
        Err("must name a program".into())
    } else {
        paths::command::expand_home(&words).map_err(|error| error.to_string())
    }
}

fn take_name(found: &Found<'_>) -> Result<String, String> {
    let name = take::text(found)?;
    let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || "_-".contains(c));
    let is_valid = is_plain && (1..=32).contains(&name.len()) && name != "port";
    is_valid.then_some(name).ok_or_else(|| format!("must be {}, and not \"port\"", NAME.bounds))
}

fn take_path(found: &Found<'_>) -> Result<String, String> {
    let is_path = |path: &String| {
        path.starts_with('/') && ganglion_openai::check_url(&format!("http://a{path}")).is_ok()
    };
    Some(take::text(found)?)
        .filter(|text| text == TCP || is_path(text))
        .ok_or_else(|| "must be a path such as /health, or \"tcp\"".into())
}

fn take_timeout(found: &Found<'_>) -> Result<u64, String> {
    Some(take::duration_ms(found)?)
        .filter(|ms| (1_000..=86_400_000).contains(ms))
        .ok_or_else(|| "must be 1s to 24h".into())
}

pub(super) fn read_all(notes: &mut Notes, root: &mut Section<'_>) -> Vec<ServiceSpec> {
    let mut services = Vec::<ServiceSpec>::new();
    for (index, (_, mut table)) in root.tables(notes, "service").into_iter().enumerate() {
        let at = |key: &str| format!("service[{index}].{key}");
        let name = table.require(notes, &NAME, take_name);
        let command = table.require(notes, &COMMAND, take_command);
        let port = table.read(notes, &PORT, take::number::<u16>("port", 1, 65_535));
        let ready = table.read(notes, &READY, take_path);
        let startup_ms = table.read(notes, &STARTUP_TIMEOUT, take_timeout).unwrap_or(STARTUP_MS);
        let image = table.read(notes, &IMAGE, take_image);
        let entrypoint = table.read(notes, &ENTRYPOINT, take::text);
        table.finish(notes);

        let lacks_port =
            command.as_ref().is_some_and(|words| !words.iter().any(|word| word.contains("{port}")));
        if lacks_port && port.is_none() && !notes.has_problem(&at("port")) {
            let hint =
                "Pass \"{port}\" to the server, or set port to the one that it listens on.".into();
            notes.broken(&at("command"), "does not say which port to listen on".into(), hint);
        }

        let Some(name) = name else { continue };
        let taken = "is already used by another service";
        if services.iter().any(|other| other.name == name) {
            notes.broken(&at("name"), taken.into(), "Choose another name.".into());
        } else if port.is_some() && services.iter().any(|other| other.port == port) {
            notes.broken(&at("port"), taken.into(), "Choose another port.".into());
        } else if index == SERVICES_MAX {
            let rule = format!("is one more than {SERVICES_MAX} services");
            notes.broken(&at("name"), rule, "Remove some.".into());
        }

        let command = command.unwrap_or_default();
        services.push(ServiceSpec { name, command, port, ready, startup_ms, image, entrypoint });
    }
    services
}
