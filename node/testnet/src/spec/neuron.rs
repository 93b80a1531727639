//! What a testnet file says about external weights and Bittensor neurons.
//!
//! A subnet with external weights has no workers, so there a node's [`Model::Command`] is its neuron.

use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_config::paths;
use ganglion_config::settings::split_words;
use ganglion_types::Rao;
use toml_edit::{Item, Table, Value};

use super::{Model, NodeSpec, Override, Role, Spec, field, service};
use crate::behaviour::Behaviour;

/// The task type unless the file names one. No round ever uses it.
pub(super) const TASK: &str = "external";
/// A validator's default stake beside neurons: many miners refuse callers with less than tens of
/// thousands of TAO.
pub(super) const STAKE: Rao = Rao::new(100_000 * Rao::PER_UNIT);
const RECORDS_PER_UID: i64 = 4;

const NEURON: Field = field!(
    "neuron",
    "a Python script and its arguments",
    "such as \"miner.py --fast\" or \"-m package.miner\"",
    "",
    "The Bittensor miner or validator that runs beside the node."
);

/// Where a testnet's weights come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Weights {
    /// From the nodes' scoring rounds.
    Rounds,
    /// From programs that the user starts.
    Posted,
    /// From neurons.
    Neurons,
}

impl Weights {
    /// Looks ahead in the file, because the answer decides the defaults of all its tables.
    pub(super) fn of(file: &Table) -> Self {
        if first_neuron(file).is_some() {
            Self::Neurons
        } else if given(file, "weights", "external").and_then(Item::as_bool) == Some(true) {
            Self::Posted
        } else {
            Self::Rounds
        }
    }

    pub(super) fn is_external(self) -> bool {
        self != Self::Rounds
    }
}

fn given<'d>(file: &'d Table, table: &str, key: &str) -> Option<&'d Item> {
    file.get(table)?.get(key)
}

/// The index of the first `[[node]]` with a neuron.
fn first_neuron(file: &Table) -> Option<usize> {
    let nodes = file.get("node")?;
    (0_usize..).map_while(|index| nodes.get(index)).position(|node| node.get(NEURON.key).is_some())
}

/// Refuses tables that contradict external weights, and adds the values that neurons imply.
pub(super) fn settle_tables(notes: &mut Notes, file: &Table, overrides: &mut Vec<Override>) {
    if Weights::of(file).is_external() {
        for key in ["answer_time", "scoring_time"] {
            if given(file, "testnet", key).is_some() {
                let rule = "is for rounds, and a subnet with external weights has none".into();
                notes.broken(&format!("testnet.{key}"), rule, "Set epoch_length instead.".into());
            }
        }
    }
    let Some(index) = first_neuron(file) else { return };
    for table in ["marking", "competition"].into_iter().filter(|table| file.contains_key(table)) {
        let hint = format!("Remove [{table}]; it needs rounds, and neurons set their own weights.");
        notes.broken(table, "cannot be combined with neurons".into(), hint);
    }
    let line = notes.line_of(&format!("node[{index}].{}", NEURON.key));
    for (table, key, value) in [
        ("weights", "external", Value::from(true)),
        ("links", "enabled", Value::from(true)),
        ("records", "per_uid", Value::from(RECORDS_PER_UID)),
    ] {
        match given(file, table, key) {
            None => overrides.push(Override { table, key, value, line }),
            Some(item) if value.is_bool() && item.as_bool() == Some(false) => {
                let rule = "must be true in a testnet with neurons".into();
                notes.broken(&format!("{table}.{key}"), rule, "Remove it.".into());
            }
            Some(_) => {}
        }
    }
}

/// Reads the `neuron` of a `[[node]]`: a script or `-m MODULE`, and its arguments.
pub(super) fn read(notes: &mut Notes, table: &mut Section<'_>) -> Option<Vec<String>> {
    table.read(notes, &NEURON, take_neuron)
}

fn take_neuron(found: &Found<'_>) -> Result<Vec<String>, String> {
    let words = match found.as_str() {
        Some(line) => split_words(line).ok_or("has an open quote")?,
        None => take::texts(found).map_err(|_| "must be a quoted string or a list of them")?,
    };
    let is_python = |word: &str| {
        let name = word.rsplit('/').next().unwrap_or(word);
        name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.') == "python"
    };
    let is_name = |word: &str| !word.is_empty() && !word.starts_with('-');
    match words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [first, ..] if is_python(first) || first == "ganglion-bittensor" => {
            Err(format!("must begin with the script, without {first}"))
        }
        ["-m", name, ..] | [name, ..] if is_name(name) => {
            paths::command::expand_home(&words).map_err(|error| error.to_string())
        }
        _ => Err("must begin with a script, or with -m and a module".into()),
    }
}

/// Checks a `[[node]]` of a subnet with external weights. `workers` are the worker fields that it has.
pub(super) fn check_node<'k>(
    notes: &mut Notes,
    at: &impl Fn(&str) -> String,
    (role, behaviour): (Role, Behaviour),
    has_neuron: bool,
    workers: impl Iterator<Item = &'k str>,
) {
    for key in workers {
        let rule = "is for workers, and a subnet with external weights has none".into();
        let hint = "Remove it. A Bittensor script runs with `neuron = \"SCRIPT\"`.".into();
        notes.broken(&at(key), rule, hint);
    }
    if has_neuron && !matches!(role, Role::Miner | Role::Validator) {
        let rule = format!("is for miners and validators, and the role here is {}", role.name());
        notes.broken(&at(NEURON.key), rule, "Remove it, or change the role.".into());
    }
    if matches!(behaviour, Behaviour::Lazy | Behaviour::Closed | Behaviour::TwoFaced { .. }) {
        let rule = "needs rounds, and a subnet with external weights has none".into();
        notes.broken(&at("behaviour"), rule, "Remove it.".into());
    }
}

impl Spec {
    /// Whether validators' own programs post the weights, so that there are no rounds and no workers.
    pub(crate) fn has_external_weights(&self) -> bool {
        self.overrides.iter().any(|one| {
            (one.table, one.key) == ("weights", "external") && one.value.as_bool() == Some(true)
        })
    }

    /// A node's neuron, with the URLs of the services that it names.
    pub(crate) fn neuron(&self, node: &NodeSpec) -> Option<Vec<String>> {
        let Some(Model::Command(words)) = &node.model else { return None };
        let expand = |word: &String| service::expand(word, &self.services);
        self.has_external_weights().then(|| words.iter().map(expand).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::setup::base_manifest;
    use crate::spec::Flags;

    const FILE: &str = "[[node]]\nname = 'v'\nrole = 'validator'\ncount = 2\nneuron = 'v.py'\n\
        [[node]]\nname = 'm'\nrole = 'miner'\nneuron = \"m.py --label 'a b'\"\n";

    fn parse(text: &str) -> Result<Spec, String> {
        Spec::parse("t.toml", text, &Flags::default()).map_err(|error| error.to_string())
    }

    fn neurons(spec: &Spec) -> Vec<String> {
        spec.nodes.iter().filter_map(|node| Some(spec.neuron(node)?.join("|"))).collect()
    }

    #[test]
    fn neurons_imply_external_weights_links_records_and_stake() {
        let spec = parse(FILE).unwrap();
        spec.check_workers().unwrap();
        assert_eq!(neurons(&spec), ["v.py", "v.py", "m.py|--label|a b"]);
        assert_eq!(spec.nodes[1].stake, STAKE);
        let implied = base_manifest(&spec).unwrap().hyperparameters.extensions;
        assert!(implied.external_weights && implied.links);
        assert_eq!(implied.records_per_uid, 4);
    }

    #[test]
    fn the_file_goes_before_what_is_implied() {
        for per_uid in [0, 7] {
            let text = format!("{FILE}[weights]\nexternal = true\n[records]\nper_uid = {per_uid}");
            let manifest = base_manifest(&parse(&text).unwrap()).unwrap();
            assert_eq!(manifest.hyperparameters.extensions.records_per_uid, per_uid);
        }
    }

    #[test]
    fn a_neuron_may_be_a_list_or_a_module_and_may_name_a_service() {
        let text = "node = [{name = 'm', role = 'miner', neuron = ['-m', 'a.b', '--db={db}']}]\n\
            [[service]]\nname = 'db'\ncommand = ['db']\nport = 9\n";
        assert_eq!(neurons(&parse(text).unwrap()), ["-m|a.b|--db=http://127.0.0.1:9"]);
    }

    #[test]
    fn external_weights_need_neither_neurons_nor_workers() {
        let spec = parse("[weights]\nexternal = true\n").unwrap();
        spec.check_workers().unwrap();
        assert_eq!(spec.nodes.len(), 11);
        assert!(spec.has_external_weights() && spec.nodes.iter().all(|node| node.model.is_none()));
        assert!(!base_manifest(&spec).unwrap().hyperparameters.extensions.links);
    }

    #[test]
    fn a_worker_is_not_a_neuron() {
        let spec = parse("[[node]]\nname = 'm'\nrole = 'miner'\ncommand = ['m']\n").unwrap();
        assert_eq!(neurons(&spec), [""; 0]);
    }

    #[test]
    fn a_malformed_neuron_is_refused_at_its_line() {
        for (value, rule) in [
            ("''", "must begin with a script"),
            ("[]", "must begin with a script"),
            ("'-m'", "must begin with a script"),
            ("'--fast v.py'", "must begin with a script"),
            ("'python3.11 v.py'", "without python3.11"),
            ("'ganglion-bittensor run v.py'", "without ganglion-bittensor"),
            ("'v.py \"a'", "has an open quote"),
            ("true", "must be a quoted string or a list"),
        ] {
            let error = parse(&FILE.replace("'v.py'", value)).unwrap_err();
            assert!(
                error.starts_with("t.toml:5: node[0].neuron") && error.contains(rule),
                "{error}"
            );
        }
    }

    #[test]
    fn what_needs_rounds_is_refused() {
        for (more, problem) in [
            ("[weights]\nexternal = false", "11: weights.external = false: must be true"),
            ("[links]\nenabled = false", "11: links.enabled = false: must be true"),
            ("[marking]", "10: marking: cannot be combined with neurons"),
            ("[competition]", "10: competition: cannot be combined with neurons"),
            ("[testnet]\nanswer_time = '1s'", "11: testnet.answer_time = '1s': is for rounds"),
            ("command = ['m']", "10: node[1].command: is for workers"),
            ("behaviour = 'lazy'", "10: node[1].behaviour = 'lazy': needs rounds"),
            ("[[node]]\nname = 'o'\nrole = 'observer'\nneuron = 'o.py'", "13: node[2].neuron"),
        ] {
            let error = parse(&format!("{FILE}{more}")).unwrap_err();
            assert!(error.contains(&format!("t.toml:{problem}")), "{error}");
        }
    }
}
