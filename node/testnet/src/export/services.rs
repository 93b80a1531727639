//! Describes the container of each `[[service]]`.

use ganglion_base::exit::Failure;
use ganglion_base::text::redact_command;

use super::container::{Container, host_name};
use super::output::Output;
use super::project::{PROJECT_DIR, Project};
use super::{Export, unsupported};
use crate::spec::ServiceSpec;

const DEFAULT_PORT: u16 = 8_000;
const ANY_ADDRESS: &str = "0.0.0.0";

/// Returns a service's host name. The prefix avoids a collision with a node of the same name.
pub(super) fn host(service: &ServiceSpec) -> String {
    host_name(&format!("service-{}", service.name))
}

pub(super) fn url(service: &ServiceSpec) -> String {
    format!("http://{}:{}", host(service), service.port.unwrap_or(DEFAULT_PORT))
}

/// Returns a container for each service. `tag` is the name of the nodes' image.
pub(super) fn containers(
    export: &Export,
    out: &Output,
    tag: &str,
    project: &mut Project,
) -> Result<Vec<Container>, Failure> {
    let mut all = Vec::new();
    for service in &export.spec.services {
        let host = host(service);
        let port = service.port.unwrap_or(DEFAULT_PORT);
        let what = format!("the service {}", service.name);
        let image = service.image.as_deref().ok_or_else(|| {
            unsupported(&what, "it names no image").with_hint("Add image = \"NAME\" to it, or image = \".\" for the nodes' image with Python and the project.")
        })?;

        let mut words = service.command.clone();
        if has_secret(&words) {
            let why = "its command has a password, key or token, which the manifests would show";
            return Err(unsupported(&what, why));
        }

        // The entry point is a path inside the image, so hide it while local paths are resolved.
        if service.entrypoint.is_some()
            && let Some(program) = words.first_mut()
        {
            *program = "env".into();
        }
        let mut words = if image == "." {
            project.worker_command(&words, &what)?
        } else {
            project.command(&words, &what)?
        };
        if let (Some(entrypoint), Some(program)) = (&service.entrypoint, words.first_mut()) {
            program.clone_from(entrypoint);
        }

        for word in &mut words {
            *word = word.replace("{host}", ANY_ADDRESS).replace("{port}", &port.to_string());
        }
        if !words.iter().any(|word| word.contains(ANY_ADDRESS)) {
            project.warnings.insert(format!(
                "{what} must listen on all addresses; pass it {{host}} if it does not"
            ));
        }

        let (image, dockerfile) = match image {
            "." => (tag.into(), None),
            base if words.iter().any(|word| word.contains(PROJECT_DIR)) => {
                let file = format!("{host}.Dockerfile");
                let text = format!("FROM {base}\nCOPY project {PROJECT_DIR}\n");
                out.public(&format!("image/{file}"), &text)?;
                (format!("{tag}-{host}"), Some(file))
            }
            image => (image.into(), None),
        };
        all.push(Container {
            host,
            image,
            dockerfile,
            entrypoint: words,
            ports: vec![("http", port)],
            ready: if service.is_tcp() { None } else { service.ready.clone() },
            ..Container::default()
        });
    }
    Ok(all)
}

/// Returns whether a command contains credentials. A URL counts only if it has user info or a
/// query.
fn has_secret(words: &[String]) -> bool {
    let is_plain_url = |word: &str| word.contains("://") && !word.contains(['@', '?', ' ']);
    words
        .iter()
        .zip(redact_command(words))
        .any(|(word, shown)| *word != shown && !is_plain_url(word))
}
