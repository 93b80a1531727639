//! Selects the project files next to the testnet file, and rewrites their paths in commands for use
//! in a container.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::path::{Component, Path, PathBuf};

use ganglion_base::exit::Failure;
use ganglion_base::files::{self, FileError, read_system};
use ganglion_base::{Listing, Patterns, SelectError, find_secret, select_files, source_of};

use super::{Export, nodes, services, unsupported};
use crate::spec::Model;

/// The project's location inside the images.
pub(super) const PROJECT_DIR: &str = "/project";
const FILES_MAX: usize = 100_000;
const IGNORE_FILE: &str = ".dockerignore";
const IGNORE_BYTES_MAX: u64 = 64 << 10;
/// Programs that the default image is known to have.
const PROGRAMS: [&str; 6] = ["python3", "python", "sh", "bash", "env", "ganglion"];
/// Absolute paths that are also valid inside the image, and need no rewriting.
const SYSTEM_PATHS: [&str; 6] = ["/bin/sh", "/bin/bash", "/usr/bin/env", "/dev/null", "/tmp", "/"];

#[derive(Debug)]
pub(super) struct Project {
    pub(super) dir: PathBuf,
    pub(super) listing: Listing,
    /// Whether the nodes' image needs the project files.
    pub(super) is_used_by_nodes: bool,
    pub(super) warnings: BTreeSet<String>,
    /// Each service's placeholder and its URL.
    urls: Vec<(String, String)>,
}

fn is_testnet_file(path: &Path) -> bool {
    path.extension().is_some_and(|kind| kind == "toml")
        && read_system(path).is_some_and(|text| text.contains("[[node]]"))
}

/// Guesses whether a command argument is a relative file path. A slash alone does not count, since
/// model names contain slashes too.
fn is_relative_file(word: &str) -> bool {
    let kinds =
        ["gguf", "safetensors", "onnx", "pt", "bin", "npz", "csv", "json", "py", "js", "sh"];
    let has_kind = word.rsplit_once('.').is_some_and(|(_, kind)| kinds.contains(&kind));
    (has_kind || word.starts_with("./"))
        && !word.starts_with('/')
        && !word.contains([':', '{', ' '])
}

/// The lines of a `.dockerignore`, each with whether it excludes what it matches.
struct Ignored(Vec<(Patterns, bool)>);

impl Ignored {
    fn read(dir: &Path) -> Result<Self, Failure> {
        let text = match files::read_text(&dir.join(IGNORE_FILE), IGNORE_BYTES_MAX) {
            Err(FileError::Missing { .. }) => String::new(),
            text => text?,
        };
        Self::parse(&text).map_err(|why| unsupported(IGNORE_FILE, &why))
    }

    fn parse(text: &str) -> Result<Self, String> {
        let rule = |line: &str| {
            let excludes = !line.starts_with('!');
            let glob = line.trim_start_matches('!').trim_start();
            let glob = glob.trim_start_matches("./").trim_matches('/');
            // Docker anchors a bare name too. Here it leaves files out at any depth, because an image
            // may be published.
            let depth = if excludes && !glob.contains('/') { "**/" } else { "" };
            let patterns = Patterns::of_globs([format!("{depth}{glob}")]);
            Ok((patterns.map_err(|error| format!("{line}: {}", error.kind()))?, excludes))
        };
        let lines = text.split(['\r', '\n']).map(ganglion_base::text::trim);
        let rules = lines.filter(|line| !line.is_empty() && !line.starts_with('#')).map(rule);
        rules.collect::<Result<_, _>>().map(Self)
    }

    /// The last matching line wins.
    fn contains(&self, path: &str) -> bool {
        let last = self.0.iter().rfind(|(patterns, _)| patterns.matches(path));
        last.is_some_and(|(_, excludes)| *excludes)
    }
}

impl Project {
    /// Selects the project's files by the same rules as for a submission, excluding hidden files
    /// and secrets.
    pub(super) fn read(export: &Export) -> Result<Self, Failure> {
        let Export { spec, .. } = export;
        let file = Path::new(spec.file.as_deref().unwrap_or("testnet.toml"));
        let read_error = |path, source| Failure::from(FileError::Io { verb: "read", path, source });
        let dir = file
            .with_file_name(".")
            .canonicalize()
            .map_err(|error| read_error(file.into(), error))?;

        let mut private = nodes::secret_files(spec);
        // Exclude the testnet file, whose URLs and commands may contain credentials.
        private.extend(file.canonicalize());
        let ignored = Ignored::read(&dir)?;
        let is_wanted = |path: &str, is_dir: bool| {
            let source = source_of(dir.join(path));
            let is_public = || {
                !source.is_symlink()
                    && source.is_file()
                    && !private.contains(&source)
                    && !is_testnet_file(&source)
                    && find_secret(path, &source).is_ok_and(|found| found.is_none())
            };
            !path.split('/').any(|name| name.starts_with('.'))
                && !ignored.contains(path)
                && (is_dir || is_public())
        };

        let is_used_by_nodes = spec.is_competition()
            || spec.nodes.iter().any(|node| matches!(node.model, Some(Model::Command(_))))
            || spec.services.iter().any(|service| service.image.as_deref() == Some("."));
        let names_files = spec
            .services
            .iter()
            .any(|service| crate::paths::resolve(&service.command, &dir) != service.command);
        let listing =
            (is_used_by_nodes || names_files).then(|| select_files(&dir, FILES_MAX, &is_wanted));
        let listing = listing.transpose().map_err(|error| match error {
            SelectError::Io(path, source) => read_error(path, source),
            SelectError::Secret(name, _) | SelectError::Name(name) => {
                unsupported(&name, "it is a secret, or its name is not UTF-8")
            }
            SelectError::TooMany => {
                unsupported(&dir.to_string_lossy(), &format!("it has more than {FILES_MAX} files"))
            }
        })?;
        if let Some(Listing { files, .. }) = &listing {
            export.private.iter().try_for_each(|host| host.check_published(&dir, files))?;
        }

        let urls = spec
            .services
            .iter()
            .map(|service| (format!("{{{}}}", service.name), services::url(service)))
            .collect();
        Ok(Self {
            dir,
            listing: listing.unwrap_or_default(),
            is_used_by_nodes,
            warnings: BTreeSet::new(),
            urls,
        })
    }

    /// Returns `path` relative to the project directory. `what` describes the path's purpose in the
    /// error message.
    pub(super) fn relative(&self, path: &Path, what: &str) -> Result<String, Failure> {
        // Do not resolve the last component, which may be a symlink into Hugging Face's blob cache.
        let real = match path.components().next_back() {
            Some(Component::Normal(name)) => {
                path.with_file_name(".").canonicalize().map(|dir| dir.join(name))
            }
            _ => path.canonicalize(),
        };
        let inside = real
            .ok()
            .and_then(|real| Some(real.strip_prefix(&self.dir).ok()?.to_str()?.to_owned()));
        let why = match inside {
            Some(name)
                if self.listing.files.iter().any(|file| Path::new(file).starts_with(&name)) =>
            {
                return Ok(name);
            }
            _ if !path.exists() => "does not exist",
            Some(_) => {
                "is hidden, ignored, empty, a link, a secret or in a Python environment, so no image gets it"
            }
            None => "is outside the directory of the testnet file",
        };
        Err(unsupported(what, &format!("{} {why}", path.display())))
    }

    /// Replaces service placeholders in `text` with their URLs. Fails if `text` contains a loopback
    /// address.
    pub(super) fn expand(&self, text: &str, what: &str) -> Result<String, Failure> {
        let is_local = |part: &str| {
            part == "localhost" || part.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
        };
        if text.contains("[::1]") || text.split(['/', ':', '=', '@', ' ']).any(is_local) {
            return Err(unsupported(what, "it has a loopback address, which no other container shares")
                .with_hint("Make the server a [[service]] with an image, let it listen on {host}, and write its URL as {NAME}."));
        }
        Ok(self.urls.iter().fold(text.into(), |text, (name, url)| text.replace(name, url)))
    }

    /// Rewrites a command's paths and service placeholders for use in a container.
    pub(super) fn command(&mut self, words: &[String], what: &str) -> Result<Vec<String>, Failure> {
        let values = words.iter().filter_map(|word| word.rsplit('=').next());
        for path in values.filter(|value| is_relative_file(value) && !self.dir.join(value).exists())
        {
            self.warnings.insert(format!(
                "{what} may not start: {path} does not exist in {}",
                self.dir.display()
            ));
        }
        let inside = |word: &String| {
            // The path is the whole word, or the value in `--option=/path`.
            let start = match word.find("=/") {
                Some(at) if !word.starts_with('/') => at + 1,
                _ => 0,
            };
            let (option, path) = word.split_at(start);
            if path.starts_with('/') && Path::new(path).exists() && !SYSTEM_PATHS.contains(&path) {
                return Ok(format!(
                    "{option}{PROJECT_DIR}/{}",
                    self.relative(path.as_ref(), what)?
                ));
            }
            self.expand(word, what)
        };
        crate::paths::resolve(words, &self.dir).iter().map(inside).collect()
    }

    /// Rewrites a command like [`Self::command`], and warns if the nodes' image may lack its
    /// program.
    pub(super) fn worker_command(
        &mut self,
        words: &[String],
        what: &str,
    ) -> Result<Vec<String>, Failure> {
        let words = self.command(words, what)?;
        let program = words.iter().find(|word| *word != "env" && !word.contains('='));
        if let Some(program) =
            program.filter(|name| !name.contains('/') && !PROGRAMS.contains(&name.as_str()))
        {
            self.warnings.insert(format!(
                "the image has `{program}` only if the requirements or --base-image provide it"
            ));
        }
        Ok(words)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dockerignore_has_full_globs_in_any_encoding() {
        let dir = tempfile::tempdir().unwrap();
        let text = "\u{feff}keys[0-9].bin\r\n# a [comment\r\nv?.csv\r\n*.md\r\n!README.md\r\n";
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        std::fs::write(dir.path().join(IGNORE_FILE), utf16).unwrap();

        let ignored = Ignored::read(dir.path()).unwrap();
        for path in ["keys1.bin", "v1.csv", "data/v1.csv", "private/README.md"] {
            assert!(ignored.contains(path), "{path}");
        }
        for path in ["keysA.bin", "v10.csv", "README.md"] {
            assert!(!ignored.contains(path), "{path}");
        }
        assert!(Ignored::parse("keys[0-9").is_err_and(|why| why.starts_with("keys[0-9: ")));
    }
}
