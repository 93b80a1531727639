//! Reads the description of a subnet's language model from its task params, which are untrusted.

use ganglion_api::{Client, params_json};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_openai::{CHAT, EMBEDDINGS};
use ganglion_types::{Manifest, Tracks};
use serde_json::Value;

use super::tracks;

const NAME_CHARS_MAX: usize = 64;

/// Returns the `shared` task params as they apply to the named track, or to the default one.
pub(crate) fn track_params(
    shared: Option<Value>,
    tracks: &Tracks,
    name: Option<&str>,
) -> Result<Value, Failure> {
    let id = name.map_or(Ok(tracks.default_id()), |name| tracks::require_active(tracks, name))?;
    let Some(track) = tracks.get(id) else { return Ok(shared.unwrap_or_default()) };

    let tables = [shared.unwrap_or_default(), params_json(&track.params)];
    Ok(tables.iter().filter_map(Value::as_object).flat_map(Clone::clone).collect())
}

/// Returns the `given` track, or else the one on which the node mines.
pub(crate) fn chosen_track(
    client: &Client,
    given: Option<&str>,
) -> Result<Option<String>, Failure> {
    let own = client.status()?.track.map(|track| track.name);
    Ok(given.map(Into::into).or(own))
}

/// The model of a `chat` or `embeddings` subnet.
#[derive(Debug)]
pub(crate) struct Model {
    pub(crate) is_chat: bool,
    pub(crate) name: String,
    pub(crate) params: Value,
    pub(crate) track: Option<String>,
}

impl Model {
    /// Returns `None` unless the task is `chat` or `embeddings`.
    pub(crate) fn new(task: &str, params: Value, track: Option<String>) -> Option<Self> {
        let name = ganglion_packs::model_name(task, &params).into();
        [CHAT, EMBEDDINGS].contains(&task).then_some(Self {
            is_chat: task == CHAT,
            name,
            params,
            track,
        })
    }

    /// Returns a track's model at genesis.
    pub(crate) fn of(manifest: &Manifest, track: Option<&str>) -> Result<Option<Self>, Failure> {
        let shared = manifest.task.params.as_ref().map(params_json);
        let params = track_params(shared, &manifest.extensions.tracks.tracks, track)?;
        Ok(Self::new(&manifest.task.task_type, params, track.map(Into::into)))
    }

    /// Returns the model of each active track, or the subnet's only one.
    pub(crate) fn all(task: &str, shared: Option<&Value>, tracks: &Tracks) -> Vec<Self> {
        let names = tracks.active().map(|(_, track)| Some(track.name.clone()));
        let models = names.chain(tracks.is_empty().then_some(None)).filter_map(|name| {
            Self::new(task, track_params(shared.cloned(), tracks, name.as_deref()).ok()?, name)
        });
        models.collect()
    }

    /// Returns all models at genesis.
    pub(crate) fn all_of(manifest: &Manifest) -> Vec<Self> {
        let shared = manifest.task.params.as_ref().map(params_json);
        Self::all(&manifest.task.task_type, shared.as_ref(), &manifest.extensions.tracks.tracks)
    }

    /// Returns labelled rows for the model's name and, if set, its URL and digest.
    pub(crate) fn rows(&self) -> Vec<(&'static str, String)> {
        let given = [("source", "weights_url"), ("sha256", "weights_sha256")];
        let given = given
            .into_iter()
            .filter_map(|(heading, key)| Some((heading, self.params[key].as_str()?)));
        [("model", self.name.as_str())]
            .into_iter()
            .chain(self.track.as_deref().map(|track| ("of track", track)))
            .chain(given)
            .map(|(heading, text)| (heading, line(text).into()))
            .collect()
    }

    /// Returns advice for a user who has no model server yet.
    pub(crate) fn next_step(&self) -> &'static str {
        match self.source(None) {
            Ok(_) if self.track.is_some() => {
                "Run `ganglion model download LINE --track NAME`, which prints how to serve that track's model and join."
            }
            Ok(_) => {
                "Run `ganglion model download LINE`, which prints how to serve the model and join with --worker-url."
            }
            Err(_) => "Start a server with that model, and give its address with --worker-url.",
        }
    }

    /// Returns a warning for the subnet's authors if the model's URL or digest is set, but the
    /// model cannot be downloaded.
    pub(crate) fn warning(&self) -> Option<String> {
        let is_declared =
            !self.params["weights_url"].is_null() || !self.params["weights_sha256"].is_null();
        match self.checked_source(None) {
            Err(why) if is_declared => Some(format!("newcomers cannot download the model: {why}.")),
            _ => self.split_warning(None).map(String::from),
        }
    }

    /// Returns a warning if the model's URL, or `mirror`, names only a part of the model.
    pub(crate) fn split_warning(&self, mirror: Option<&str>) -> Option<&'static str> {
        self.params["weights_url"].as_str().into_iter().chain(mirror).any(is_part).then_some(
            "the model is split, and only one of its parts is pinned and downloaded. A server \
             needs all parts under their original names. The subnet should pin one file, such as \
             the result of `llama-gguf-split --merge`.",
        )
    }

    /// Returns the download URL, which `mirror` overrides, and the lowercase digest.
    pub(crate) fn source(&self, mirror: Option<&str>) -> Result<(String, String), Failure> {
        self.checked_source(mirror).map_err(|why| {
            Failure::input(Code::MODEL_SOURCE, format!("cannot download {}: {why}", self.name))
        })
    }

    fn checked_source(&self, mirror: Option<&str>) -> Result<(String, String), &'static str> {
        let url = mirror
            .or(self.params["weights_url"].as_str())
            .ok_or("the task params have no weights_url")?
            .trim();
        ganglion_openai::check_url(url)
            .map_err(|_| "its URL must be http:// or https://, without spaces or a password")?;
        let digest = self.params["weights_sha256"].as_str().map(str::to_ascii_lowercase);
        let digest = digest
            .filter(|hex| hex.len() == 64 && hex.bytes().all(|byte| byte.is_ascii_hexdigit()));
        Ok((
            url.into(),
            digest.ok_or("the task params have no weights_sha256 of 64 hexadecimal digits")?,
        ))
    }

    /// Returns the model's name, sanitised for use in file names, shell commands and Ollama.
    pub(crate) fn safe_name(&self) -> String {
        let last = self.name.rsplit('/').next().unwrap_or_default().to_lowercase();
        let plain = |c: char| if c.is_ascii_alphanumeric() || "._".contains(c) { c } else { '-' };
        let name: String =
            last.trim_end_matches(".gguf").chars().map(plain).take(NAME_CHARS_MAX).collect();
        Some(name.trim_matches(['-', '.', '_']))
            .filter(|name| !name.is_empty())
            .unwrap_or("model")
            .into()
    }
}

/// Returns whether `url` names a file such as `m-00001-of-00002.gguf` or `m.gguf.part1of2`.
fn is_part(url: &str) -> bool {
    let path = url.split(['?', '#']).next().unwrap_or_default();
    let name = path.rsplit('/').next().unwrap_or_default().to_lowercase();
    let count = name.rsplit_once("-of-").and_then(|(before, after)| {
        before.rsplit('-').next()?.parse::<u32>().ok()?;
        after.split('.').next()?.parse::<u32>().ok()
    });
    count.is_some_and(|count| count > 1)
        || name.contains(".gguf.part")
        || name.contains(".gguf-split-")
}
