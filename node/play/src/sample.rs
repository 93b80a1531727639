//! The task on which a miner did worst, for its author to look at.

use std::path::Path;

use ganglion_base::files::{self, Access, FileError};
use ganglion_base::{MediaFiles, describe_media};
use ganglion_worker::printable;
use ganglion_worker::{MadeTask, SCORE_ONE};
use serde::Serialize;

/// The characters shown of an input, a secret or an answer.
const SHOWN_CHARS: usize = 200;
/// Precedes the data of a packed array.
const PACKED: &str = r#""$array":""#;

/// A task and its answer, as shortened JSON.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Sample {
    input: String,
    /// As the scorer got it back, which differs from what it returned if JSON cannot hold that.
    secret: String,
    answer: Option<String>,
    /// `None` if the miner or the scorer failed.
    score: Option<f64>,
    reason: Option<String>,
    /// The name and whole JSON of the input, the secret and the answer.
    #[serde(skip)]
    parts: Vec<(&'static str, Vec<u8>)>,
}

/// Shortens JSON. A packed array loses its data, so that its type and shape are seen.
fn shown(json: &[u8]) -> String {
    let text = String::from_utf8_lossy(json);
    let mut parts = text.split(PACKED);
    let mut short = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        short.extend([PACKED, "...", part.trim_start_matches(|c| c != '"')]);
    }
    printable(short.as_bytes(), SHOWN_CHARS)
}

/// Like [`shown`], with a description in place of each picture and sound.
fn described(json: &[u8]) -> String {
    // Nothing is saved, so nothing can fail.
    let (described, _) = describe_media(&String::from_utf8_lossy(json), None).unwrap_or_default();
    shown(described.as_bytes())
}

impl Sample {
    /// Replaces `worst` if this answer is worse. `millionths` is its score.
    pub(super) fn keep_worst(
        worst: &mut Option<Self>,
        task: &MadeTask,
        answer: Option<&[u8]>,
        millionths: Option<i64>,
        reason: Option<String>,
    ) {
        let score = millionths.map(|score| score as f64 / SCORE_ONE as f64);
        if score < worst.as_ref().map_or(Some(1.0), |worst| worst.score) {
            let mut parts = vec![("input", task.input.clone()), ("secret", task.secret.clone())];
            parts.extend(answer.map(|answer| ("answer", answer.to_vec())));
            *worst = Some(Self {
                input: shown(&task.input),
                secret: shown(&task.secret),
                answer: answer.map(shown),
                score,
                reason,
                parts,
            });
        }
    }

    /// Returns whether the Python SDK took a packed answer for an ordinary object.
    pub(super) fn is_unread_array(&self) -> bool {
        self.answer.iter().any(|answer| answer.contains(PACKED))
            && self.reason.iter().any(|reason| reason.ends_with("an array, got an object"))
    }

    /// Writes `input.json`, `secret.json` and `answer.json` to `dir`, with their pictures and sounds.
    pub(super) fn save(&self, dir: &Path) -> Result<(), FileError> {
        files::create_private_dir(dir)?;
        for (stem, json) in &self.parts {
            files::write_atomic(&dir.join(format!("{stem}.json")), json, Access::Shared, true)?;
            describe_media(&String::from_utf8_lossy(json), Some(MediaFiles { dir, stem }))?;
        }
        Ok(())
    }

    /// Formats it as indented lines.
    pub(super) fn text(&self) -> String {
        let [input, secret, answer] =
            [0, 1, 2].map(|at| self.parts.get(at).map_or("none".into(), |(_, it)| described(it)));
        let score = self.score.map_or("none".into(), |score| format!("{score:.3}"));
        let reason = self.reason.as_deref().map(ganglion_base::text::line);
        let reason = reason.map_or_default(|reason| format!(" ({reason})"));
        format!(
            "  input   {input}\n  secret  {secret}\n  answer  {answer}\n  score   {score}{reason}\n"
        )
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_packed_array_shows_its_shape() {
        let packed = |data: &str| format!(r#"{{"$array":"{data}","dtype":"uint8","shape":[750]}}"#);
        assert_eq!(super::shown(packed(&"A".repeat(1_000)).as_bytes()), packed("..."));
    }
}
