//! Parses `[[event]]` tables.

use std::path::Path;

use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_base::units;
use ganglion_config::manifest::TRACK;
use ganglion_config::manifest::params::Assignment;
use ganglion_config::{TrackChanges, parameters, paths};
use toml_edit::{Key, TableLike};

use super::{Action, Event, Phase, Revision, Until};
use crate::assertions::{Epochs, read_epochs};
use crate::behaviour::Behaviour;
use crate::chain;
use crate::network::{BANDWIDTH_MIN, LATENCY_MAX};
use crate::spec::service::take_command;
use crate::spec::{EPOCH_MAX, NodeSpec, Role, Spec, did_you_mean, field};

const EVENTS_MAX: usize = 1_000;
const DURATION_MS_MAX: u64 = 86_400_000;
const ACTIONS: &str = "stop, kill, start, restart, pause, join, command, track, revise, upgrade, \
                       isolate, latency or bandwidth";

const EPOCH: Field = field!("epoch", "an epoch", "1 to 1000000", "", "When the event begins.");
const EPOCHS: Field =
    field!("epochs", "epochs", "\"all\", or a range such as \"3..5\"", "", "When a fault holds.");
const PHASE: Field = field!(
    "phase",
    "a word",
    "tasks, commits, answers, weights or agreement",
    "",
    "The part of its epoch in which the event begins."
);
const AFTER: Field = field!("after", "a duration", "such as \"20s\"", "", "The event's delay.");
const FOR: Field = field!("for", "a duration", "such as \"20s\"", "", "How long a fault holds.");
const NODE: Field =
    field!("node", "nodes", "a name, or a list of names", "", "The nodes that are affected.");
const COMMAND: Field = field!(
    "command",
    "a list of texts",
    "such as [\"python3\", \"miner.py\"]",
    "",
    "The new worker."
);
const REVISE: Field = field!(
    "revise",
    "a table",
    "such as { kappa = 40000 } or { params.noise = 20 }",
    "",
    "New parameters or task params."
);
const UPGRADE: Field =
    field!("upgrade", "a path", "a directory with a ganglion.toml", "", "The new package.");
const LATENCY: Field =
    field!("latency", "a duration", "such as \"150ms\"", "", "The delay of a node's link.");
const BANDWIDTH: Field = field!(
    "bandwidth",
    "a rate",
    "such as \"100kB/s\" or \"10Mbit/s\"",
    "",
    "The speed of a node's link."
);

/// The actions whose value names their nodes.
const ON_NODES: [(&str, Action); 7] = [
    ("stop", Action::Stop { kill: false }),
    ("kill", Action::Stop { kill: true }),
    ("start", Action::Start),
    (RESTART, Action::Stop { kill: false }),
    ("pause", Action::Pause),
    ("join", Action::Join),
    ("isolate", Action::Isolate),
];
const RESTART: &str = "restart";

/// One `[[event]]` while it is read.
struct Reader<'n, 'd> {
    notes: &'n mut Notes,
    table: Section<'d>,
    path: String,
    is_valid: bool,
}

/// Reads all events. If `notes` stays clean, the result has one for each table.
pub(crate) fn read_all(notes: &mut Notes, root: &mut Section<'_>, file: &Path) -> Vec<Event> {
    let mut events = Vec::new();
    for (index, (_, table)) in root.tables(notes, "event").into_iter().enumerate() {
        let path = format!("event[{index}]");
        if index == EVENTS_MAX {
            let rule = format!("a file may have at most {EVENTS_MAX} events");
            notes.broken(&path, rule, "Split the scenario.".into());
            break;
        }

        let mut reader = Reader { is_valid: table.is_there(), notes, table, path };
        events.extend(reader.event(file));
        reader.table.finish(reader.notes);
    }
    events
}

impl Reader<'_, '_> {
    fn read<T>(
        &mut self,
        field: &Field,
        take: impl FnOnce(&Found<'_>) -> Result<T, String>,
    ) -> Option<T> {
        self.table
            .read(self.notes, field, |found| take(found).inspect_err(|_| self.is_valid = false))
    }

    /// Reports a problem with the event as a whole, unless an earlier one may have caused it.
    fn require(&mut self, holds: bool, rule: &str, hint: &str) {
        if self.is_valid && !holds {
            let line = self.notes.line_of(&self.path);
            self.notes.problem(line, &self.path, None, rule.into(), hint.into());
            self.is_valid = false;
        }
    }

    fn event(&mut self, file: &Path) -> Option<Event> {
        let epoch = self.read(&EPOCH, take_epoch);
        let epochs = self.read(&EPOCHS, take_epochs);
        let phase = self.read(&PHASE, take_phase);
        let after = self.read(&AFTER, take_duration);
        let lasts = self.read(&FOR, take_duration);
        let (word, action, nodes) = self.action(file)?;

        self.require(
            epochs.is_none() || epoch.or(lasts).is_none(),
            "epochs cannot be combined with epoch or for",
            "Write either epochs = \"3..5\", or epoch = 3 and for = \"20s\".",
        );
        let epoch = epoch.or(epochs.map(|(first, _)| first));
        self.require(epoch.or(after).is_some(), "has no time", "Add epoch, epochs or after.");
        self.require(epoch.is_some() || phase.is_none(), "phase needs an epoch", "Add epoch.");

        let can_end =
            action.disrupts_node() || matches!(action, Action::Stop { .. }) && word != RESTART;
        self.require(
            can_end || (epochs.is_none() && lasts.is_none()),
            &format!("{word} cannot be undone, so it takes neither epochs nor for"),
            "Give only its beginning, with epoch or after.",
        );
        let lasts = if word == RESTART { Some(0) } else { lasts };
        let last = epochs.and_then(|(_, last)| last);

        self.is_valid.then(|| Event {
            line: self.notes.line_of(&self.path),
            word,
            action,
            nodes,
            epoch,
            phase: phase.unwrap_or_default(),
            after_ms: after.unwrap_or(0),
            until: last.map(Until::Certified).or(lasts.map(Until::Elapsed)),
        })
    }

    /// Returns the event's only action, with its key and its nodes.
    fn action(&mut self, file: &Path) -> Option<(&'static str, Action, Vec<String>)> {
        let mut found = Vec::new();
        for (key, action) in ON_NODES {
            let nodes = self.read(&Field { key, ..NODE }, take_names);
            found.extend(nodes.map(|nodes| (key, action, Some(nodes))));
        }
        let node = self.read(&NODE, take_names);
        for (key, action) in [
            (COMMAND.key, self.read(&COMMAND, take_command).map(Action::Command)),
            (TRACK.key, self.read(&TRACK, take::text).map(Action::Track)),
            (LATENCY.key, self.read(&LATENCY, take_latency).map(Action::Latency)),
            (BANDWIDTH.key, self.read(&BANDWIDTH, take_bandwidth).map(Action::Bandwidth)),
        ] {
            found.extend(action.map(|action| (key, action, None)));
        }
        if let Some(revision) = self.revision(file) {
            let key = if revision.package.is_some() { UPGRADE.key } else { REVISE.key };
            found.push((key, Action::Revise(revision), Some(Vec::new())));
        }

        let keys: Vec<_> = found.iter().map(|(key, ..)| *key).collect();
        let several = format!("has several actions: {}", keys.join(", "));
        self.require(
            !keys.is_empty(),
            "has no action",
            &format!("Add {ACTIONS}, as in stop = \"miner-1\"."),
        );
        self.require(keys.len() == 1, &several, "Write one event for each.");

        let (key, action, own) = found.pop()?;
        match own {
            Some(_) => self.require(node.is_none(), &format!("{key} takes no node"), "Remove it."),
            None => self.require(node.is_some(), &format!("{key} needs a node"), "Add node."),
        }
        Some((key, action, own.or(node)?))
    }

    fn revision(&mut self, file: &Path) -> Option<Revision> {
        let mut revision = self.read(&REVISE, take_revision);
        let package = self.read(&UPGRADE, |found| {
            paths::expand_home(Path::new(&take::text(found)?)).map_err(|error| error.to_string())
        });
        if let Some(dir) = package {
            revision.get_or_insert_default().package = Some(file.with_file_name("").join(dir));
        }

        let Revision { changes, params, tracks, package } = revision.as_ref()?;
        self.require(
            !tracks.is_given() || (changes.is_empty() && params.is_empty() && package.is_none()),
            "a revision of tracks cannot change anything else",
            "Write one event for each.",
        );
        self.require(
            changes.is_empty() || (params.is_empty() && package.is_none()),
            "one revision cannot change both parameters and the task",
            "Write one event for each.",
        );
        revision
    }
}

fn take_epoch(found: &Found<'_>) -> Result<u64, String> {
    match found.as_str() {
        Some(range) if take_epochs(found).is_ok() => {
            Err(format!("must be one epoch; for several, write epochs = {range:?}"))
        }
        _ => take::number("epochs", 1, EPOCH_MAX)(found),
    }
}

/// Returns the first epoch, and the last unless that is the run's.
fn take_epochs(found: &Found<'_>) -> Result<(u64, Option<u64>), String> {
    if let Some(epoch @ 1..) = found.as_integer() {
        return Err(format!("must be a range; for one epoch, write \"{epoch}..{epoch}\""));
    }

    match read_epochs(found) {
        Ok(Epochs::All) => Ok((1, None)),
        Ok(Epochs::Range(first, last)) if last <= EPOCH_MAX => Ok((first, Some(last))),
        _ => Err(format!("must be \"all\", or a rising range of epochs from 1 to {EPOCH_MAX}")),
    }
}

fn take_phase(found: &Found<'_>) -> Result<Phase, String> {
    match take::text(found)?.as_str() {
        "tasks" => Ok(Phase::Tasks),
        "commits" => Ok(Phase::Commits),
        "answers" => Ok(Phase::Answers),
        "weights" => Ok(Phase::Weights),
        "agreement" => Ok(Phase::Agreement),
        _ => Err("is not a phase of an epoch".into()),
    }
}

fn take_duration(found: &Found<'_>) -> Result<u64, String> {
    let ms = take::duration_ms(found)?;
    if ms <= DURATION_MS_MAX { Ok(ms) } else { Err("must be at most 24h".into()) }
}

fn take_latency(found: &Found<'_>) -> Result<u64, String> {
    let ms = take::duration_ms(found)?;
    let fits = (1..=LATENCY_MAX.as_millis()).contains(&ms.into());
    if fits { Ok(ms) } else { Err(format!("must be 1ms to {}s", LATENCY_MAX.as_secs())) }
}

/// Returns bytes per second. `Mb` is refused, because people write it for both bits and bytes.
fn take_bandwidth(found: &Found<'_>) -> Result<u64, String> {
    let text = take::text(found)?;
    let size = text.trim().trim_end_matches("/s");
    let bytes = match size.strip_suffix("bit").or_else(|| size.strip_suffix("bps")) {
        Some(bits) => units::parse_size(&format!("{bits}B")).ok().map(|bits| bits / 8),
        None if size.ends_with('B') => units::parse_size(size).ok(),
        None => None,
    };

    let bytes = bytes.ok_or("must be bytes (B) or bits (bit) per second")?;
    let rule = || format!("must be at least {}/s", units::show_size(BANDWIDTH_MIN));
    if bytes >= BANDWIDTH_MIN { Ok(bytes) } else { Err(rule()) }
}

fn take_names(found: &Found<'_>) -> Result<Vec<String>, String> {
    let names = take::text(found).map(|name| vec![name]).or_else(|_| take::texts(found));
    names.ok().filter(|names| !names.is_empty()).ok_or_else(|| "must name nodes".into())
}

fn take_revision(found: &Found<'_>) -> Result<Revision, String> {
    let all = assignments(found.as_table_like().ok_or("must be a table")?);
    if all.is_empty() {
        return Err("changes nothing".into());
    }

    let mut revision = Revision::default();
    if let Some(tracks) = found.get("tracks") {
        revision.tracks = take_tracks(tracks)
            .ok_or("tracks.NAME takes share, least_score, test_size and params")?;
    }
    for text in all.iter().filter(|text| !text.starts_with("tracks.")) {
        if let Some(param) = text.strip_prefix("params.") {
            param.parse::<Assignment>().map_err(|error| error.to_string())?;
            revision.params.push(param.into());
        } else {
            // A parameter's name or value may be quoted, but contains no quotes.
            revision.changes.push(text.replace(['"', '\''], ""));
        }
    }
    parameters::parse_all(&revision.changes).map_err(|error| match &error {
        parameters::ChangeError::Unknown { name } => {
            format!("{error}; for a task param, write params.{}", name.escape_debug())
        }
        _ => error.to_string(),
    })?;
    Ok(revision)
}

fn take_tracks(tracks: &toml_edit::Item) -> Option<TrackChanges> {
    let mut changes = TrackChanges::default();
    for (name, track) in tracks.as_table_like()?.iter() {
        for text in assignments(track.as_table_like()?) {
            match text.split_once(['=', '.'])? {
                ("share", value) => changes.track_shares.push(format!("{name}={value}")),
                ("least_score", value) => changes.track_least_score.push(format!("{name}={value}")),
                ("test_size", value) => changes.track_test_size.push(format!("{name}={value}")),
                ("params", param) => changes.track_param.push(format!("{name}:{param}")),
                _ => return None,
            }
        }
    }
    Some(changes)
}

/// Flattens a table to `DOTTED.KEY=VALUE`. The TOML parser bounds the depth.
fn assignments(table: &dyn TableLike) -> Vec<String> {
    let mut all = Vec::new();
    for (key, item) in table.iter() {
        let key = Key::new(key);
        if let Some(inner) = item.as_table_like() {
            all.extend(assignments(inner).iter().map(|rest| format!("{key}.{rest}")));
        } else if let Ok(value) = item.clone().into_value() {
            all.push(format!("{key}={}", value.decorated("", "")));
        }
    }
    all
}

/// Checks that the nodes of each event exist and suit its action.
pub(crate) fn check_nodes(notes: &mut Notes, events: &[Event], spec: &Spec, has_chain: bool) {
    if spec.load.is_some() && !spec.nodes.iter().any(|node| super::is_spared(events, &node.name)) {
        notes.broken("load", "needs a node that no event names".into(), "Add an observer.".into());
    }

    for (index, event) in events.iter().enumerate() {
        let problem = event.nodes.iter().enumerate().find_map(|(at, name)| {
            if has_chain && name == chain::NAME {
                let fits = matches!(event.action, Action::Stop { kill: false } | Action::Start);
                let rule = format!("{} does not apply to the chain", event.word);
                return (!fits).then(|| (rule, "Use stop, start or restart.".into()));
            }
            let Some(node) = spec.nodes.iter().find(|node| node.name == *name) else {
                let mut hint = suggest_node(name, spec);
                if matches!(event.action, Action::Join) {
                    hint += " A node that joins late needs a [[node]] too.";
                }
                return Some((format!("there is no node {name:?}"), hint));
            };
            let twice =
                event.nodes[..at].contains(name).then_some(("is named twice", "Remove one."));
            let (rule, hint) = twice.or_else(|| unsuitable(&event.action, node, spec))?;
            Some((format!("{name} {rule}"), hint.into()))
        });

        if let Some((rule, hint)) = problem {
            let names_nodes = ON_NODES.iter().any(|(key, _)| *key == event.word);
            let key = if names_nodes { event.word } else { NODE.key };
            notes.broken(&format!("event[{index}].{key}"), rule, hint);
        }
    }
}

/// Returns the hint for an unknown name, which may be that of a `[[node]]` with a `count`.
fn suggest_node(name: &str, spec: &Spec) -> String {
    let names = || spec.nodes.iter().map(|node| node.name.as_str());
    let mut numbered = names().filter(|other| {
        other
            .rsplit_once('-')
            .is_some_and(|(stem, number)| stem == name && number.parse::<u32>().is_ok())
    });
    match (numbered.next(), numbered.next_back()) {
        (Some(first), Some(last)) => format!("Name one of {first} to {last}, or a list of them."),
        (Some(only), None) => format!("Did you mean {only}?"),
        (None, _) if name == chain::NAME => "Add a [chain] table; it may be empty.".into(),
        (None, _) => did_you_mean(name, names()),
    }
}

/// Returns a rule and a hint if the action cannot apply to the node.
fn unsuitable(
    action: &Action,
    node: &NodeSpec,
    spec: &Spec,
) -> Option<(&'static str, &'static str)> {
    let is_external = spec.has_external_weights();
    let has_worker = !is_external && (node.role == Role::Validator || node.model.is_some());
    match action {
        _ if matches!(node.behaviour, Behaviour::Offline { .. }) => {
            Some(("has the behaviour offline", "Replace that behaviour by a stop event."))
        }
        Action::Command(_) if !has_worker => {
            Some(("has no worker", "Name a validator or a miner that has one."))
        }
        Action::Track(_) if node.role != Role::Miner => Some(("is not a miner", "Name a miner.")),
        Action::Join if node.role == Role::Bootnode => {
            Some(("is a bootnode, which the others need at the start", "Make it an observer."))
        }
        Action::Join if is_external && (node.role != Role::Observer || node.model.is_some()) => {
            Some((
                "cannot join by an event in a subnet with external weights",
                "Add a neuron with `ganglion testnet add-miner`.",
            ))
        }
        _ => None,
    }
}
