//! Task params in `ganglion subnet revise`, `revisions` and `parameters`.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_api::types::{InForce, Revisions};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files;
use ganglion_config::manifest::params::{self, Assignment, ParamError};
use ganglion_types::package::{PARAM, without_package};
use ganglion_types::{Manifest, ParamValue, TaskParams, Tracks};
use serde_json::Value;

use super::task_params;
use crate::cli::output;
use crate::cli::steps::project::publishing;
use crate::cli::steps::project::tested::{self, Tested};
use crate::cli::steps::signing::sending::Sender;
use crate::cli::steps::subnet::tracks;

/// Size limit of a task params file, including comments.
const FILE_BYTES_MAX: u64 = 256 * 1024;

/// The flags that change task params.
#[derive(Debug, Args)]
#[group(id = "task_params", multiple = true, conflicts_with = "tracks")]
pub(crate) struct TaskParamsArgs {
    /// Replace all task params with the contents of this TOML file
    #[arg(long = "params", value_name = "FILE")]
    file: Option<PathBuf>,
    /// Set one task param, such as model=org/name or limits.tokens=256; may be repeated
    #[arg(long = "param", value_name = "KEY=VALUE")]
    set: Vec<Assignment>,
    /// Remove one task param; may be repeated
    #[arg(long = "unset-param", value_name = "KEY")]
    unset: Vec<String>,
    /// Upgrade the subnet's package to this project, a directory with a ganglion.toml
    #[arg(long, value_name = "DIR")]
    package: Option<PathBuf>,
}

impl TaskParamsArgs {
    pub(crate) const fn is_given(&self) -> bool {
        self.file.is_some()
            || self.package.is_some()
            || !self.set.is_empty()
            || !self.unset.is_empty()
    }

    /// Builds the params to propose: starts from the file or the current params, then removes and
    /// sets keys. Prints the difference, and uploads any new package to the node.
    pub(crate) fn resolve(
        &self,
        sender: &Sender<'_>,
        now: &InForce,
        waiting: &Revisions,
    ) -> Result<TaskParams, Failure> {
        let current = from_json(now.task_params.as_ref().ok_or_else(no_task_params)?)?;
        let mut proposed = match &self.file {
            Some(path) => {
                let text = files::read_text(path, FILE_BYTES_MAX)?;
                params::parse(&path.display().to_string(), &text)?
            }
            None => current.clone(),
        };
        edit(&mut proposed, &self.unset, &self.set)?;
        let packed =
            self.package.as_deref().map(|dir| publishing::shown(sender.global, dir)).transpose()?;
        match &packed {
            Some(packed) => packed.id().put_into(&mut proposed),
            None => super::upgrade::keep_package(&current, &mut proposed, waiting)?,
        }
        check_size(&proposed)?;
        if let Some(dir) = &self.package {
            let tracks = tracks::in_force(&sender.client).unwrap_or_default();
            warn_of_untested(dir, &proposed, &tracks, "propose");
        }

        let pending = waiting.revisions.iter().rfind(|revision| revision.task_params.is_some());
        if self.file.is_none()
            && let Some(pending) = pending
        {
            output::note(&format!(
                "Note: revision {} also replaces the task params. This one starts from those in \
                 force and does not include its changes.",
                pending.id
            ));
        }
        output::note(&format!(
            "Task params:\n{}",
            difference(&current, &proposed, "  ").trim_end()
        ));
        if !sender.args.dry_run
            && let Some(packed) = packed
        {
            publishing::upload(&sender.client, &packed)?;
            output::note(
                "The node holds the package. Keep it running until others have fetched it.",
            );
        }
        Ok(proposed)
    }
}

pub(crate) fn no_task_params() -> Failure {
    let message = "cannot revise task params: the subnet's manifest has no [task.params]";
    Failure::check(Code::RULE_NO_TASK_PARAMS, message)
}

/// Removes keys, and then sets others.
pub(crate) fn edit(
    all: &mut TaskParams,
    unset: &[String],
    set: &[Assignment],
) -> Result<(), Failure> {
    for key in unset {
        params::remove(all, key).map_err(|error| invalid(&error))?;
    }
    set.iter().try_for_each(|assignment| assignment.apply(all).map_err(|error| invalid(&error)))
}

pub(crate) fn check_size(params: &TaskParams) -> Result<(), Failure> {
    let Some(rule) = params.violation() else { return Ok(()) };
    let failure = Failure::input(Code::CHANGE_VALUE, format!("task params {rule}"));
    Err(failure.with_hint("Keep large data in the workers, and name it here."))
}

/// Warns if a project was tested with other params than it is published with, shared or in a track.
/// `command` is the one that would try them.
pub(crate) fn warn_of_untested(
    project: &Path,
    shared: &TaskParams,
    tracks: &Tracks,
    command: &str,
) {
    let Ok(tested) = Tested::load(&project.join(tested::FILE_NAME)) else { return };
    let listed = |shared: Option<&TaskParams>, tracks: &Tracks| {
        let mut all = shared.cloned().unwrap_or_default();
        all.0.remove(PARAM);
        for (_, track) in tracks.active() {
            let own = track.params.0.iter();
            all.0.extend(own.map(|(key, value)| (format!("{}.{key}", track.name), value.clone())));
        }
        all
    };

    let Manifest { task, extensions, .. } = &tested.manifest;
    let tested = listed(task.params.as_ref(), &extensions.tracks.tracks);
    let published = listed(Some(shared), tracks);
    if tested != published {
        output::note(&format!(
            "Warning: testnet.toml (+) has other params than the subnet will (-), which may stop all \
             scoring:\n{}Set them, or use `ganglion {command}`, which tries them locally first.",
            difference(&published, &tested, "  ")
        ));
    }
}

fn invalid(error: &ParamError) -> Failure {
    let message = format!("cannot change task param {}: {}", error.key, error.rule);
    Failure::input(Code::CHANGE_VALUE, message).with_hint(error.hint)
}

/// Parses task params from an API response.
pub(crate) fn from_json(json: &Value) -> Result<TaskParams, Failure> {
    match value(json) {
        Some(ParamValue::Table(params)) => Ok(params),
        _ => Err(Failure::environment(Code::NODE_ANSWER, "the node sent invalid task params")),
    }
}

// Recursion is bounded by the JSON parser's own limit.
fn value(json: &Value) -> Option<ParamValue> {
    Some(match json {
        Value::Null => return None,
        Value::Bool(boolean) => ParamValue::Boolean(*boolean),
        Value::Number(number) => ParamValue::Integer(number.as_i64()?),
        Value::String(text) => ParamValue::Text(text.clone()),
        Value::Array(values) => ParamValue::Array(values.iter().map(value).collect::<Option<_>>()?),
        Value::Object(fields) => {
            let entries = fields.iter().map(|(key, json)| Some((key.clone(), value(json)?)));
            ParamValue::Table(TaskParams(entries.collect::<Option<_>>()?))
        }
    })
}

/// Formats a diff of the top-level keys as TOML lines prefixed with `-` or `+`.
pub(crate) fn difference(from: &TaskParams, to: &TaskParams, indent: &str) -> String {
    if from == to {
        return format!("{indent}(no change)\n");
    }
    let mut text = String::new();
    for (sign, side, other) in [('-', from, to), ('+', to, from)] {
        let mut only = side.clone();
        only.0.retain(|key, value| other.0.get(key) != Some(value));
        for line in params::render(&only).lines() {
            let _ = writeln!(text, "{indent}{sign} {line}");
        }
    }
    text
}

/// Returns the section of `subnet parameters` on task params; empty if there is nothing to show.
pub(crate) fn section(all: &InForce, changed_only: bool) -> Result<String, Failure> {
    let (Some(current), Some(genesis)) = (&all.task_params, &all.task_params_genesis) else {
        return Ok(String::new());
    };
    let current = from_json(current)?;
    let genesis = from_json(genesis)?;
    let mut text = String::new();
    if !changed_only {
        let _ = write!(text, "\n[task.params]\n{}", params::render(&current));
    }
    if current != genesis {
        let _ =
            write!(text, "\nTask params since genesis:\n{}", difference(&genesis, &current, "  "));
    }
    Ok(text)
}

/// Formats the change of all params but the package, with later lines indented by `indent`.
pub(crate) fn params_change(from: &TaskParams, to: &TaskParams, indent: usize) -> String {
    let [from, to] = [from, to].map(without_package);
    task_params::difference(&from, &to, &" ".repeat(indent)).trim().into()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use ganglion_api::params_json;

    #[test]
    fn params_survive_the_api_and_other_json_is_refused() {
        let toml = "a = [-9223372036854775808, 'x', { b = true }]\nc = {}\nd = []\n";
        let params = params::parse("params.toml", toml).unwrap();
        assert_eq!(from_json(&params_json(&params)).ok(), Some(params));
        for wrong in [json!([]), json!({"a": null}), json!({"a": [0.5]}), json!({"a": u64::MAX})] {
            assert!(from_json(&wrong).is_err(), "{wrong}");
        }
    }
}
