//! Decides how each node gets the code of an `upgrade`.
//!
//! A node whose command is the package's own runs the package, and follows the upgrade as a
//! stranger's node would. Any other command is restarted with the new project's files.

use std::path::{Path, PathBuf};

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_config::package::Project;
use ganglion_package::Packed;
use ganglion_types::Role as LedgerRole;

use super::check::Refusal;
use super::{Action, Event};
use crate::paths;
use crate::spec::{Model, NodeSpec, Role, Spec};

fn program(project: &Project, role: Role) -> &[String] {
    project.worker(if role == Role::Validator { LedgerRole::Validator } else { LedgerRole::Miner })
}

/// Returns a node's command, with absolute paths.
pub(crate) fn command_of(spec: &Spec, node: &NodeSpec) -> Option<Vec<String>> {
    match &node.model {
        Some(Model::Command(words)) if !spec.has_external_weights() => {
            Some(spec.resolve_command(words))
        }
        _ => None,
    }
}

/// Returns whether a node's command is that of the project in `dir`.
pub(crate) fn runs_package(spec: &Spec, node: &NodeSpec, dir: &Path) -> bool {
    let own = Project::read(dir).map(|project| paths::resolve(program(&project, node.role), dir));
    own.is_ok_and(|own| command_of(spec, node) == Some(own))
}

/// Replaces each path in the project `from` by the same path in `to`, if that exists. Returns `None`
/// if there is no such path.
pub(crate) fn moved(command: &[String], from: &Path, to: &Path) -> Option<Vec<String>> {
    let absolute = |dir: &Path| std::path::absolute(dir).ok();
    let (from, to) = absolute(from).zip(absolute(to))?;
    let counterpart = |word: &String| {
        // The path may follow `NAME=`.
        let (prefix, path) = word.split_at(word.find('/')?);
        let path: PathBuf = to.join(paths::within(path, &from)?);
        path.exists().then(|| format!("{prefix}{}", path.display()))
    };

    let words = command.iter().map(|word| counterpart(word).unwrap_or_else(|| word.clone()));
    command.iter().any(|word| counterpart(word).is_some()).then(|| words.collect())
}

/// Returns whether a node's command, or one that an event gives it, has this absolute path.
fn names(spec: &Spec, events: &[&Event], node: &NodeSpec, first: &Path, file: &Path) -> bool {
    // The package's own command is replaced with the package.
    let own = if runs_package(spec, node, first) { None } else { command_of(spec, node) };
    let mut words = own.unwrap_or_default();
    for event in events.iter().filter(|event| event.nodes.contains(&node.name)) {
        if let Action::Command(command) = &event.action {
            words.extend(spec.resolve_command(command));
        }
    }
    words.iter().any(|word| word.find('/').is_some_and(|at| Path::new(&word[at..]) == file))
}

/// Checks that the subnet has what an event revises, and that the nodes can run an upgrade.
pub(super) fn check(event: &Event, spec: &Spec) -> Result<(), Refusal> {
    let Action::Revise(revision) = &event.action else { return Ok(()) };
    let Some(dir) = &revision.package else {
        if revision.params.is_empty() || spec.task.params.is_some() || spec.package.is_some() {
            return Ok(());
        }
        return Err(("the subnet has no task params".into(), "Add [manifest.task.params].".into()));
    };
    let package = if spec.has_external_weights() { None } else { spec.package.as_ref() };
    let Some(first) = package else {
        let hint = "Add package = \".\" above the first table. Neurons cannot be upgraded.";
        return Err(("upgrade needs a subnet whose workers have a package".into(), hint.into()));
    };
    let project = Packed::of(dir).map_err(|error| (error.to_string(), error.hint()))?.project;

    // A faulty first project is reported when it is published.
    let files = Project::read(&first.dir).and_then(|project| project.select(&first.dir));
    let mut gone = files.map_or_default(|selection| selection.files);
    gone.retain(|file| !dir.join(file).exists());

    let is_earlier = |other: &&Event| match other.epoch.zip(event.epoch) {
        Some((theirs, ours)) => theirs <= ours,
        None => other.line < event.line,
    };
    let earlier: Vec<&Event> = spec.events.iter().filter(is_earlier).collect();

    for node in spec.participants().filter(|node| !node.behaviour.never_starts()) {
        let needs = |file| names(spec, &earlier, node, &first.dir, &first.dir.join(file));
        if let Some(file) = gone.iter().find(|file| needs(*file)) {
            return Err((
                format!("{} runs {file}, which {} lacks", node.name, dir.display()),
                "Add it there. For a miner that keeps its code, exclude it from the package."
                    .into(),
            ));
        }

        let has_program = !program(&project, node.role).is_empty();
        let can_follow = if runs_package(spec, node, &first.dir) {
            has_program
        } else if node.role == Role::Validator && has_program {
            // Only a node that runs the package gets its runner.
            let command = if spec.is_competition() { None } else { command_of(spec, node) };
            command.and_then(|command| moved(&command, &first.dir, dir)).is_some()
        } else {
            true
        };

        if !can_follow {
            let role = node.role.name();
            return Err((
                format!("{} would not run the code in {}", node.name, dir.display()),
                format!(
                    "Give both projects a `{role}`, and this node the first one's as its command."
                ),
            ));
        }
    }
    Ok(())
}
