//! Refuses environment variables that were meant for the program, and would be ignored silently.

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::settings::SETTINGS;

const PREFIX: &str = "GANGLION_";
/// The variables that are no settings, without the prefix.
const OF_COMMANDS: [&str; 7] =
    ["ALLOW_CODE", "API_TOKEN_FILE", "API_URL", "DATA_DIR", "HOME", "NODE", "NOT_SECRET"];
/// Variables that only the deployment files read, and that resemble a real one.
const OF_DEPLOYMENTS: [&str; 1] = ["GANGLION_NET"];
/// A name of this length is still recognised with two wrong letters.
const LONG_NAME_CHARS: usize = 10;

/// Returns the variable that `name` is a misspelling of, if any. Other unknown names pass, because
/// Kubernetes, workers and users' scripts have their own.
fn meant(name: &str) -> Option<String> {
    let letters =
        |name: &str| Some(name.to_ascii_uppercase().strip_prefix(PREFIX)?.replace('_', ""));
    let given = letters(name)?;
    let settings = SETTINGS.iter().map(|setting| setting.env.to_owned());
    let real: Vec<_> = settings.chain(OF_COMMANDS.map(|name| format!("{PREFIX}{name}"))).collect();
    // Kubernetes sets `NAME_PORT` for each service, and no real variable ends like that.
    if name.ends_with("_PORT")
        || OF_DEPLOYMENTS.contains(&name)
        || real.iter().any(|real| real == name)
    {
        return None;
    }

    let close = real.into_iter().filter_map(|real| {
        let wanted = letters(&real)?;
        let edits = strsim::osa_distance(&given, &wanted);
        (edits <= 1 + usize::from(wanted.len() >= LONG_NAME_CHARS)).then_some((edits, real))
    });
    close.min().map(|(_, real)| real)
}

pub(super) fn refuse_misspelt() -> Result<(), Failure> {
    for (name, _) in std::env::vars_os().filter(|(_, value)| !value.is_empty()) {
        let name = name.to_string_lossy();
        if let Some(real) = meant(&name) {
            let message = format!("environment {name}: there is no such variable");
            return Err(Failure::input(Code::SETTINGS, message)
                .with_hint(format!("Did you mean {real}? Rename the variable, or unset it.")));
        }
    }
    Ok(())
}

pub(super) fn require_utf8() -> Result<(), Failure> {
    let is_invalid = |name: &&str| std::env::var_os(name).is_some_and(|it| it.to_str().is_none());
    let Some(name) = SETTINGS.iter().map(|setting| setting.env).find(is_invalid) else {
        return Ok(());
    };
    Err(Failure::input(Code::SETTINGS, format!("environment {name}: the value is not valid UTF-8"))
        .with_hint("Rename the file, or name a symbolic link to it."))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn a_name_that_is_close_to_a_real_one_is_recognised() {
        for (wrong, real) in [
            ("GANGLION_API_HOST", "GANGLION_API_HOSTS"),
            ("GANGLION_BOOT_NODE", "GANGLION_BOOTNODES"),
            ("GANGLION_CONFINED_PACKAGE", "GANGLION_CONFINE_PACKAGES"),
            ("GANGLION_HOEM", "GANGLION_HOME"),
            ("ganglion_wait_if_empty", "GANGLION_WAIT_IF_EMPTY"),
        ] {
            assert_eq!(meant(wrong).as_deref(), Some(real));
        }
    }

    #[test]
    fn the_links_that_kubernetes_sets_for_a_service_pass() {
        let services =
            ["", "_API", "_PEERS", "_NODE", "_GATEWAY", "_METRICS", "_EXPLORER", "_WORKER"];
        let links =
            ["PORT", "SERVICE_HOST", "SERVICE_PORT", "SERVICE_PORT_API", "PORT_80_TCP_ADDR"];
        for (service, link) in services.iter().flat_map(|it| links.map(|link| (it, link))) {
            assert_eq!(meant(&format!("GANGLION{service}_{link}")), None, "{service} {link}");
        }
    }

    fn collect_names(path: &Path, names: &mut Vec<String>) {
        for entry in path.read_dir().into_iter().flatten() {
            let name = entry.unwrap().file_name().into_string().unwrap();
            if !name.starts_with('.') && !["node_modules", "explorer"].contains(&name.as_str()) {
                collect_names(&path.join(name), names);
            }
        }
        let text = std::fs::read_to_string(path).unwrap_or_default();
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
        names.extend(words.filter(|word| word.starts_with(PREFIX)).map(String::from));
    }

    #[test]
    fn every_name_that_the_project_uses_passes() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let mut names = Vec::new();
        for dir in
            ["deploy", "docs", "examples", "sdk", ".ci", "scripts", "node/testnet", "node/sandbox"]
        {
            collect_names(&root.join(dir), &mut names);
        }
        assert!(names.len() > 100);
        // A name that ends with an underscore is a prefix, as in `GANGLION_WORKER_*`.
        names.retain(|name| !name.ends_with('_') && meant(name).is_some());
        assert_eq!(names, [""; 0]);
    }
}
