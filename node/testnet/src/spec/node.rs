//! Parses `[[node]]` tables, and adds default nodes for roles that have none.

use std::collections::BTreeSet;
use std::sync::Arc;

use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_config::manifest::TRACK;
use ganglion_packs as models;
use ganglion_packs::Pack;
use ganglion_subnet::Twice;
use ganglion_types::Rao;

use super::Spec;
use super::competition::CompetitionFields;
use super::neuron::{self, Weights};
use super::processes::NodePlan;
use super::service::{ServiceSpec, take_command, take_url};
use super::tracks::Choice;
use super::{EPOCH_MAX, MINERS_MAX, Model, Role, field};
use crate::behaviour::Behaviour;

/// Total stake of the default validators, in units.
const STAKE_UNITS: u64 = 1_000;
/// Stake of the four default validators, in percent. Any three form a quorum, so none can halt the
/// subnet alone.
const DEFAULT_SHARES: [u64; 4] = [28, 26, 24, 22];
/// The stake of a listed validator that names none, unless the testnet has neurons.
const DEFAULT_STAKE: Rao = Rao::new(100 * Rao::PER_UNIT);

/// The specification of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeSpec {
    /// The node's unique name, which also names its directory.
    pub name: String,
    /// The node's role.
    pub role: Role,
    /// A validator's stake, zero for others.
    pub stake: Rao,
    /// The node's worker. A validator without one runs the manifest's scorer.
    pub model: Option<Model>,
    /// The node's behaviour.
    pub behaviour: Behaviour,
}

const NAME: Field =
    field!("name", "word", "letters, digits, . _ -", "", "The node's name and directory.");
const ROLE: Field =
    field!("role", "word", "bootnode, validator, miner or observer", "", "The node's role.");
const STAKE: Field = field!("stake", "units", "above 0", "\"100\"", "A validator's stake.");
const WORKER: Field =
    field!("worker", "word", "a name of `ganglion worker list`", "", "A built-in worker.");
const COMMAND: Field =
    field!("command", "list of texts", "a program and its arguments", "", "The worker's command.");
const URL: Field = field!(
    "url",
    "URL",
    "a URL, or {NAME} of a [[service]]",
    "",
    "A miner's model server, or a validator's reference."
);
const CHEAP_URL: Field = field!(
    "cheap_url",
    "URL",
    "a URL, or {NAME} of a [[service]]",
    "",
    "The server that a two-faced miner gives to users."
);
const BEHAVIOUR: Field =
    field!("behaviour", "word", "see docs/TESTNET.md", "\"honest\"", "The node's behaviour.");
const FROM_EPOCH: Field = field!(
    "from_epoch",
    "epoch",
    "1 to 1000000",
    "1",
    "The epoch in which an equivocator, damaged or offline behaviour starts."
);
const EQUIVOCATES: Field = field!(
    "equivocates",
    "list of words",
    "some of votes, proposals, weights",
    "all three",
    "The message kinds that an equivocator signs twice."
);
const COUNT: Field =
    field!("count", "nodes", "1 to 255", "1", "Number of nodes with these settings.");

/// The fields of a `[[node]]` table, before they are validated against each other.
struct NodeFields {
    name: Option<String>,
    role: Option<Role>,
    stake: Option<Rao>,
    worker: Option<String>,
    command: Option<Vec<String>>,
    url: Option<String>,
    cheap_url: Option<String>,
    behaviour: Behaviour,
    from_epoch: Option<u64>,
    equivocates: Option<Twice>,
    count: Option<u64>,
}

impl NodeFields {
    fn read(notes: &mut Notes, table: &mut Section<'_>, services: &[ServiceSpec]) -> Self {
        let behaviour = |found: &Found<'_>| Behaviour::parse(&take::text(found)?);
        Self {
            name: table.require(notes, &NAME, |found| {
                let name = take::text(found)?;
                let home = ganglion_config::home::Home::new(Some("testnet".into()));
                home.node(&name).map(|_| name).map_err(|error| error.to_string())
            }),
            role: table.require(notes, &ROLE, Role::take),
            stake: table.read(notes, &STAKE, take::amount),
            worker: table.read(notes, &WORKER, take_worker),
            command: table.read(notes, &COMMAND, take_command),
            url: table.read(notes, &URL, |found| take_url(found, services)),
            cheap_url: table.read(notes, &CHEAP_URL, |found| take_url(found, services)),
            behaviour: table.read(notes, &BEHAVIOUR, behaviour).unwrap_or_default(),
            from_epoch: table.read(notes, &FROM_EPOCH, take::number("epochs", 1, EPOCH_MAX)),
            equivocates: table.read(notes, &EQUIVOCATES, |found| {
                let words = take::texts(found)?;
                let rule = || format!("must name some of {}", Twice::WORDS.join(", "));
                Twice::of(words.iter().map(String::as_str)).ok_or_else(rule)
            }),
            count: table.read(notes, &COUNT, take::number("nodes", 1, MINERS_MAX)),
        }
    }
}

pub(super) fn read_all(
    notes: &mut Notes,
    root: &mut Section<'_>,
    spec: &mut Spec,
    (has_marking, is_competition, weights): (bool, bool, Weights),
) -> Vec<NodeSpec> {
    let tables = root.tables(notes, "node").into_iter().enumerate();
    let mut groups = Vec::new();
    for (index, (_, mut table)) in tables {
        let fields = CompetitionFields::read(notes, &mut table);
        let plan = Arc::new(NodePlan::read(notes, &mut table, format!("node[{index}]")));
        let track = table.read(notes, &TRACK, take::text);
        let track_path = format!("node[{index}].track");
        let track = track.map(|track| Choice { track, line: notes.line_of(&track_path) });
        let uid = super::uids::read_uid(notes, &mut table);
        let group = read(
            notes,
            table,
            (index, plan.main_words()),
            &spec.services,
            (is_competition, weights),
        );

        for (offset, node) in group.iter().enumerate() {
            if let Some(uid) = uid {
                let claim = (uid + offset, format!("node[{index}].uid"));
                spec.uids.fixed.insert(node.name.clone(), claim);
            }
            if let Some(track) = &track {
                spec.tracks.nodes.insert(node.name.clone(), track.clone());
            }
            if !plan.processes.is_empty() {
                spec.neurons.nodes.insert(node.name.clone(), Arc::clone(&plan));
            }
        }

        if let Some(node) = group.first() {
            if track.is_some() && node.role != Role::Miner {
                let hint = "Remove it; validators score every track.".into();
                notes.broken(&track_path, "is for miners".into(), hint);
            }
            fields.check(notes, &|key| format!("node[{index}].{key}"), node.role, is_competition);
        }
        for node in &group {
            spec.add_entries(&node.name, &fields);
        }
        groups.push(group);
    }

    super::marking::check_behaviours(notes, &groups, has_marking);
    check_names(notes, &groups);
    groups.concat()
}

/// Parses the `index`th `[[node]]` table into its nodes. Returns none if its name or role is
/// invalid.
fn read(
    notes: &mut Notes,
    mut table: Section<'_>,
    (index, neuron): (usize, Option<&[String]>),
    services: &[ServiceSpec],
    (is_competition, weights): (bool, Weights),
) -> Vec<NodeSpec> {
    let at = |key: &str| format!("node[{index}].{key}");
    let draft = NodeFields::read(notes, &mut table, services);
    table.finish(notes);
    let Some((name, role)) = draft.name.clone().zip(draft.role) else { return Vec::new() };

    let behaviour = resolve_behaviour(notes, &at, role, &draft);
    check_role(notes, &at, role, &draft);
    if weights.is_external() {
        let workers = [
            ("worker", draft.worker.is_some()),
            ("command", draft.command.is_some()),
            ("url", draft.url.is_some()),
            ("cheap_url", draft.cheap_url.is_some()),
        ];
        let workers = workers.into_iter().filter_map(|(key, is_given)| is_given.then_some(key));
        neuron::check_node(notes, &at, behaviour, workers);
    } else {
        check_urls(notes, &at, role, &draft);
    }

    let url = draft.url.map(|url| Model::Url { url, cheap_url: draft.cheap_url });
    let command = neuron.map(<[_]>::to_vec).or(draft.command).map(Model::Command);
    let model = command.or(draft.worker.map(Model::Builtin)).or(url);
    if !is_competition && !weights.is_external() {
        check_model(notes, &at, (role, behaviour), model.is_some());
    } else if !weights.is_external() && role == Role::Miner && model.is_some() {
        let hint = "Replace its worker, command or url by `submission = \"PATH\"`.".to_owned();
        let rule = "a miner of a competition runs no model".to_owned();
        notes.broken(at("").trim_end_matches('.'), rule, hint);
    }

    let default = if weights == Weights::Neurons { neuron::STAKE } else { DEFAULT_STAKE };
    let stake = if role == Role::Validator { draft.stake.unwrap_or(default) } else { Rao::ZERO };
    let node = NodeSpec { name, role, stake, model, behaviour };
    let Some(count) = draft.count else { return vec![node] };
    (1..=count)
        .map(|number| NodeSpec { name: format!("{}-{number}", node.name), ..node.clone() })
        .collect()
}

fn take_worker(found: &Found<'_>) -> Result<String, String> {
    let name = take::text(found)?;
    models::builtin(&name).map_err(|error| error.to_string())?;
    Ok(name)
}

/// Rejects fields that do not fit the node's role or each other.
fn check_role(notes: &mut Notes, at: &impl Fn(&str) -> String, role: Role, draft: &NodeFields) {
    let builtin = draft.worker.as_deref().and_then(|name| models::builtin(name).ok());
    let scores = builtin.is_some_and(|builtin| builtin.role == ganglion_worker::Role::Validator);
    for (key, given, required) in [
        ("stake", draft.stake.is_some(), Role::Validator),
        ("worker", builtin.is_some(), if scores { Role::Validator } else { Role::Miner }),
    ] {
        if given && role != required {
            let rule = format!("is for {}s, and the role here is {}", required.name(), role.name());
            let hint = format!("Remove it, or set role = \"{}\".", required.name());
            notes.broken(&at(key), rule, hint);
        }
    }
    if draft.command.is_some() && !matches!(role, Role::Miner | Role::Validator) {
        let rule = format!("is for miners and validators, and the role here is {}", role.name());
        notes.broken(&at("command"), rule, "Remove it, or change the role.".into());
    }
    if draft.stake.is_some_and(Rao::is_zero) {
        notes.broken(&at("stake"), "must be above zero".into(), "Write \"100\".".into());
    }
    if draft.worker.is_some() && draft.command.is_some() {
        let rule = "cannot be combined with worker".to_owned();
        notes.broken(&at("command"), rule, "Remove one of the two.".into());
    }
}

fn check_urls(notes: &mut Notes, at: &impl Fn(&str) -> String, role: Role, draft: &NodeFields) {
    if draft.url.is_some() && !matches!(role, Role::Miner | Role::Validator) {
        let rule = format!("is for miners and validators, and the role here is {}", role.name());
        notes.broken(&at("url"), rule, "Remove it, or change the role.".into());
    }
    if draft.url.is_some() && (draft.worker.is_some() || draft.command.is_some()) {
        notes.broken(
            &at("url"),
            "cannot be combined with worker or command".into(),
            "Remove all but one of them.".into(),
        );
    }
    let is_two_faced = matches!(draft.behaviour, Behaviour::TwoFaced { .. });
    let lacks = |key, url: &Option<String>| url.is_none() && !notes.has_problem(&at(key));
    if is_two_faced && (lacks("url", &draft.url) || lacks("cheap_url", &draft.cheap_url)) {
        let hint =
            "Set url to the model for validators, and cheap_url to the one for users.".into();
        notes.broken(&at("behaviour"), "needs url and cheap_url".into(), hint);
    }
    if !is_two_faced && draft.cheap_url.is_some() && !notes.has_problem(&at("behaviour")) {
        let hint = "Remove it, or set behaviour = \"two-faced\".".into();
        notes.broken(&at("cheap_url"), "is for two-faced miners".into(), hint);
    }
}

/// Checks that a miner has a model, unless its behaviour is `lazy`.
fn check_model(
    notes: &mut Notes,
    at: &impl Fn(&str) -> String,
    (role, behaviour): (Role, Behaviour),
    has_model: bool,
) {
    let is_lazy = behaviour == Behaviour::Lazy;
    if is_lazy && has_model {
        let rule = "a lazy miner has no model of its own".to_owned();
        notes.broken(&at("behaviour"), rule, "Remove worker and command.".into());
    }
    // Do not report a model as missing if it was already reported as invalid.
    let refused = ["worker", "command", "url"].iter().any(|key| notes.has_problem(&at(key)));
    if role == Role::Miner && !is_lazy && !has_model && !refused {
        let hint =
            "Add `command = [...]`, a `url`, or a `worker` from `ganglion worker list`.".to_owned();
        let node = at("").trim_end_matches('.').to_owned();
        notes.broken(&node, "a miner needs a model".into(), hint);
    }
}

/// Validates the behaviour against the node's role, and applies `from_epoch` and `equivocates`.
fn resolve_behaviour(
    notes: &mut Notes,
    at: &impl Fn(&str) -> String,
    role: Role,
    draft: &NodeFields,
) -> Behaviour {
    let mut behaviour = draft.behaviour;
    let name = behaviour.name();
    if let Some(required) = behaviour.role().filter(|required| *required != role) {
        let required = required.name();
        let rule = format!("is for {required}s, and the role here is {}", role.name());
        let hint = format!("Remove it, or set role = \"{required}\".");
        notes.broken(&at("behaviour"), rule, hint);
    }
    if role == Role::Bootnode && behaviour != Behaviour::Honest {
        let rule = "a bootnode must be honest, because other nodes discover each other through it"
            .to_owned();
        notes.broken(&at("behaviour"), rule, "Remove it.".into());
    }
    if behaviour == Behaviour::Clone && draft.count.is_none() {
        let hint = "Add `count = 3` to run one model under three hotkeys.".to_owned();
        notes.broken(&at("behaviour"), "the clone behaviour requires a count".into(), hint);
    }

    let no_meaning = || format!("does not apply to the behaviour {name}");
    if let Some(from_epoch) = draft.from_epoch {
        match behaviour.starting(from_epoch) {
            Some(later) => behaviour = later,
            None => {
                let hint = "Remove it; only equivocator, damaged and offline take a start epoch."
                    .to_owned();
                notes.broken(&at("from_epoch"), no_meaning(), hint);
            }
        }
    }
    if behaviour == (Behaviour::Damaged { from_epoch: 1 }) {
        let rule = "a node cannot be damaged in its first epoch".to_owned();
        notes.broken(&at("from_epoch"), rule, "Write 2 or more.".into());
    }

    match (&mut behaviour, draft.equivocates) {
        (Behaviour::Equivocator { twice, .. }, Some(wanted)) => *twice = wanted,
        (_, Some(_)) => {
            let hint = "Remove it, or set behaviour = \"equivocator\".".to_owned();
            notes.broken(&at("equivocates"), no_meaning(), hint);
        }
        (_, None) => {}
    }
    behaviour
}

/// Reports each `[[node]]` table that repeats a name. `groups` has the nodes of each table.
fn check_names(notes: &mut Notes, groups: &[Vec<NodeSpec>]) {
    let mut seen = BTreeSet::new();
    for (index, group) in groups.iter().enumerate() {
        let expected = seen.len() + group.len();
        seen.extend(group.iter().map(|node| node.name.as_str()));
        if seen.len() < expected {
            let rule = "is already used by another node".to_owned();
            notes.broken(&format!("node[{index}].name"), rule, "Choose another name.".into());
        }
    }
}

/// Adds default nodes for every role that has none. Without a pack, the default miners get no
/// model.
pub(super) fn fill(
    nodes: &mut Vec<NodeSpec>,
    validators: u64,
    miners: u64,
    learner: bool,
    pack: Option<&dyn Pack>,
) {
    let has = |nodes: &[NodeSpec], role| nodes.iter().any(|node: &NodeSpec| node.role == role);
    let add = |nodes: &mut Vec<NodeSpec>, name: String, role, stake, model: Option<&str>| {
        let mut free = name.clone();
        let mut suffix = 2;
        while nodes.iter().any(|node| node.name == free) {
            free = format!("{name}-{suffix}");
            suffix += 1;
        }
        let model = model.map(|model| Model::Builtin(model.into()));
        nodes.push(NodeSpec { name: free, role, stake, model, behaviour: Behaviour::Honest });
    };

    if !has(nodes, Role::Bootnode) {
        add(nodes, "bootnode".into(), Role::Bootnode, Rao::ZERO, None);
    }
    if !has(nodes, Role::Validator) {
        for (index, units) in (1..).zip(stakes(validators)) {
            let stake = Rao::new(units * Rao::PER_UNIT);
            add(nodes, format!("validator-{index}"), Role::Validator, stake, None);
        }
    }
    if !has(nodes, Role::Miner) {
        let mut models = pack.map_or(&[][..], Pack::default_miners).iter().copied().cycle();
        for index in 1..=miners {
            add(nodes, format!("miner-{index}"), Role::Miner, Rao::ZERO, models.next());
        }
    }
    if learner {
        let model = pack.and_then(Pack::learner).map(|learner| learner.worker);
        add(nodes, "learner".into(), Role::Miner, Rao::ZERO, model);
    }
    if !has(nodes, Role::Observer) {
        add(nodes, "observer".into(), Role::Observer, Rao::ZERO, None);
    }
    nodes.sort_by_key(|node| node.role);
}

/// Returns the default stakes in units: [`DEFAULT_SHARES`] for four validators, otherwise an even
/// split.
fn stakes(validators: u64) -> Vec<u64> {
    if validators == 4 {
        return DEFAULT_SHARES.map(|percent| STAKE_UNITS * percent / 100).to_vec();
    }
    let each = STAKE_UNITS / validators.max(1);
    let rest = STAKE_UNITS % validators.max(1);
    (0..validators).map(|index| each + u64::from(index < rest)).collect()
}
