//! Parses a testnet file's settings for external weights and Bittensor neurons.
//!
//! A subnet with external weights has no workers, so a node's [`Model::Command`] stores its
//! neuron's command instead.

use ganglion_base::document::{Field, Notes, Section, take};
use ganglion_types::Rao;
use toml_edit::{Item, Table, TableLike, Value};

use super::processes::NeuronPlan;
use super::{DEFAULT_TEMPO, Model, NodeSpec, Override, Spec, field};
use crate::behaviour::Behaviour;

/// Default task type with external weights. It is only a label, since there are no scoring rounds.
pub(super) const TASK: &str = "external";
/// Default validator stake in a testnet with neurons. Many miners reject callers with less than
/// tens of thousands of TAO.
pub(super) const STAKE: Rao = Rao::new(100_000 * Rao::PER_UNIT);
const RECORDS_PER_UID: i64 = 4;

const NETUID: Field = field!("netuid", "netuid", "1 to 65535", "1", "The netuid that neurons use.");
const STRICT: Field = field!(
    "strict",
    "a flag",
    "true or false",
    "false",
    "Whether neurons fail where they would on subtensor."
);

/// The source of a testnet's weights.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Weights {
    /// The nodes' scoring rounds produce the weights.
    Rounds,
    /// Programs that the user starts post the weights.
    Posted,
    /// Bittensor neurons that the testnet starts set the weights.
    Neurons,
}

impl Weights {
    /// Detects the source of weights before the file is parsed, because it determines the defaults
    /// of other tables.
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

pub(super) fn given<'d>(file: &'d Table, table: &str, key: &str) -> Option<&'d Item> {
    file.get(table)?.get(key)
}

fn tables<'d>(file: &'d Table, list: &str) -> impl Iterator<Item = &'d Item> {
    let list = file.get(list);
    (0_usize..).map_while(move |index| list?.get(index))
}

fn has_neuron(node: &Item) -> bool {
    node.get("neuron").or_else(|| node.get("process")).is_some()
}

/// Returns the index of the first `[[node]]` with a neuron.
fn first_neuron(file: &Table) -> Option<usize> {
    tables(file, "node").position(has_neuron)
}

/// Rejects neuron and uid fields where they would have no effect.
pub(super) fn reject_unused(notes: &mut Notes, file: &Table) {
    const NEEDS_NEURON: (&str, &str) = ("needs a neuron", "Remove it, or give the node a neuron.");
    const NEEDS_EXTERNAL: (&str, &str) =
        ("needs neurons or external weights", "Remove it, or give a node a neuron.");
    let mut refuse =
        |at: &str, table: Option<&dyn TableLike>, keys: &[&str], (rule, hint): (&str, &str)| {
            for key in keys.iter().filter(|key| table.is_some_and(|table| table.contains_key(key)))
            {
                notes.broken(&format!("{at}{key}"), rule.into(), hint.into());
            }
        };

    let weights = Weights::of(file);
    for (index, node) in tables(file, "node").enumerate() {
        let at = format!("node[{index}].");
        let table = node.as_table_like();
        if let Some(role @ ("bootnode" | "observer")) = node.get("role").and_then(Item::as_str) {
            let rule = format!("is for miners and validators, and the role here is {role}");
            let hint = "Remove it, or change the role.";
            refuse(&at, table, &["neuron", "process", "uid"], (&rule, hint));
        } else if !weights.is_external() {
            refuse(&at, table, &["uid"], NEEDS_EXTERNAL);
        }
        if !has_neuron(node) {
            refuse(&at, table, &["env", "dir", "options", "wallet", "wallet_hotkey"], NEEDS_NEURON);
        }
    }

    if weights == Weights::Neurons {
        return;
    }
    let general = file.get("testnet").and_then(Item::as_table_like);
    let needs_neuron = (NEEDS_NEURON.0, NEEDS_EXTERNAL.1);
    refuse("testnet.", general, &["netuid", "tempo", "block_time", "strict"], needs_neuron);
    refuse("", Some(file), &["env"], needs_neuron);

    if weights == Weights::Rounds {
        return refuse("", Some(file), &["reserved"], NEEDS_EXTERNAL);
    }
    for (index, entry) in tables(file, "reserved").enumerate() {
        let at = format!("reserved[{index}].");
        refuse(&at, entry.as_table_like(), &["hotkey", "coldkey"], needs_neuron);
    }
}

/// Rejects tables that conflict with external weights, and adds the manifest values that neurons
/// require.
pub(super) fn apply_implied_tables(notes: &mut Notes, file: &Table, overrides: &mut Vec<Override>) {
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
    let line = notes.line_of(&format!("node[{index}]"));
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

pub(super) fn read_netuid(notes: &mut Notes, table: &mut Section<'_>) -> Option<u16> {
    table.read(notes, &NETUID, take::number("netuid", 1, u16::MAX.into()))
}

pub(super) fn read_strict(notes: &mut Notes, table: &mut Section<'_>) -> bool {
    table.read(notes, &STRICT, take::boolean).unwrap_or(false)
}

/// Returns subtensor's emission of one unit per block, for a strict testnet that sets no other.
pub(super) fn implied_emission(plan: &NeuronPlan, given: &[Override]) -> Option<Override> {
    if !plan.is_strict || given.iter().any(|entry| entry.key == "emission") {
        return None;
    }
    let value = plan.tempo.unwrap_or(DEFAULT_TEMPO).to_string().into();
    Some(Override { table: "hyperparameters", key: "emission", value, line: 1 })
}

/// Validates a `[[node]]` in a subnet with external weights. `workers` lists the worker fields that
/// it sets.
pub(super) fn check_node<'k>(
    notes: &mut Notes,
    at: &impl Fn(&str) -> String,
    behaviour: Behaviour,
    workers: impl Iterator<Item = &'k str>,
) {
    for key in workers {
        let rule = "is for workers, and a subnet with external weights has none".into();
        let hint =
            "Use `neuron = \"SCRIPT\"`, or put a command in a [[node.process]] table.".into();
        notes.broken(&at(key), rule, hint);
    }
    if matches!(behaviour, Behaviour::Lazy | Behaviour::Closed | Behaviour::TwoFaced { .. }) {
        let rule = "needs rounds, and a subnet with external weights has none".into();
        notes.broken(&at("behaviour"), rule, "Remove it.".into());
    }
}

impl Spec {
    /// Returns whether validators' own programs post the weights, in which case there are no rounds
    /// or workers.
    pub(crate) fn has_external_weights(&self) -> bool {
        self.overrides.iter().any(|entry| {
            (entry.table, entry.key) == ("weights", "external")
                && entry.value.as_bool() == Some(true)
        })
    }

    /// Returns the command of a node's neuron, or of its last process.
    pub(crate) fn neuron<'n>(&self, node: &'n NodeSpec) -> Option<&'n [String]> {
        let Some(Model::Command(words)) = &node.model else { return None };
        self.has_external_weights().then_some(words)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::genesis::base_manifest;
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
    fn explicit_values_override_implied_ones() {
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
        assert_eq!(neurons(&parse(text).unwrap()), ["-m|a.b|--db={db}"]);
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
    fn a_strict_testnet_emits_one_unit_per_block_unless_the_file_says_otherwise() {
        for (more, units) in [
            ("", 100),
            ("strict = true", 360),
            ("strict = true\ntempo = 20", 20),
            ("strict = true\n[manifest.hyperparameters]\nemission = '7'", 7),
        ] {
            let spec = parse(&format!("{FILE}[testnet]\n{more}")).unwrap();
            let emission = base_manifest(&spec).unwrap().hyperparameters.emission;
            assert_eq!(emission.get(), units * Rao::PER_UNIT, "{more}");
        }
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
            ("'v.py \"a'", "has an unclosed quote"),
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
    fn a_file_with_every_field_gives_a_manifest() {
        base_manifest(&parse(include_str!("../../tests/neurons.toml")).unwrap()).unwrap();
    }

    #[test]
    fn uid_0_burns_unless_the_file_says_otherwise() {
        for (more, uid) in [
            ("", Some(0)),
            ("[payout]\nburn = 0.1", Some(0)),
            ("[[reserved]]\nuid = 0", Some(0)),
            ("uid = 0", None),
            ("[payout]\nburn_uid = 'none'", None),
            ("[payout]\nburn_uid = 248", Some(248)),
        ] {
            let manifest = base_manifest(&parse(&format!("{FILE}{more}")).unwrap()).unwrap();
            let rules = manifest.hyperparameters.extensions;
            assert_eq!(rules.burn_uid().map(|uid| uid.get()), uid, "{more}");
            assert!(rules.leader_rule().is_none(), "{more}");
        }
    }

    #[test]
    fn nodes_take_the_lowest_uids_that_are_neither_fixed_nor_reserved() {
        let more = "count = 2\nuid = 5\n[[reserved]]\nname = 'any'\n[[reserved]]\nuid = 1\n[payout]\nburn_uid = 3";
        let spec = Spec::parse("t.toml", &format!("{FILE}{more}"), &Flags::default()).unwrap();
        let uids = ["v-1", "uid-1", "v-2", "uid-3", "any", "m-1", "m-2"]
            .map(|name| spec.uids.by_name[name]);
        assert_eq!(uids, [0, 1, 2, 3, 4, 5, 6]);
    }

    #[test]
    fn two_of_epoch_length_tempo_and_block_time_give_the_third() {
        for (times, expected) in [
            ("tempo = 20\nblock_time = '250ms'", (5_000, Some(20))),
            ("epoch_length = '1m'\nblock_time = '12s'", (60_000, Some(5))),
            ("block_time = '10ms'", (3_600, Some(360))),
            ("tempo = 7", (10_000, Some(7))),
        ] {
            let text = format!("{FILE}[testnet]\n{times}");
            let spec = Spec::parse("t.toml", &text, &Flags::default()).unwrap();
            assert_eq!((spec.epoch_ms, spec.neurons.tempo), expected);
        }
    }

    #[test]
    fn rejects_invalid_neuron_settings() {
        for (more, problem) in [
            ("[testnet]\nepoch_length = '6s'\nblock_time = '12s'", "must divide epoch_length"),
            (
                "[testnet]\nepoch_length = '6s'\nblock_time = '1s'\ntempo = 5",
                "but epoch_length is 6s",
            ),
            ("[testnet]\nblock_time = '1s'\ntempo = 1", "must last 2s to 24h"),
            ("uid = 4\n[[reserved]]\nuid = 4", "uid 4 is given twice"),
            ("[payout]\nburn_uid = 256", "needs 257 uids"),
            ("[[reserved]]\nname = 'm'", "the name m is already used"),
            ("[[reserved]]\nhotkey = '5x'", "reserved[0].hotkey"),
            ("wallet = '../w'", "must be 1 to 64"),
            ("env.A = '{v.uid}'", "unknown placeholder {v.uid}"),
            ("env.A = '{node.hotky}'", "unknown placeholder"),
            ("[env]\nA = '{endpoint}'", "unknown placeholder"),
            ("env.A = [1]", "A must be a string"),
            ("[[node.process]]\ncommand = 'a'", "must differ from the names"),
            ("[[node.process]]\nname = 'a'", "either neuron or command"),
            ("[[node.process]]\nname = 'a'\ncommand = 'a && b'", "needs a shell"),
            ("[[node]]\nname = 'n'\nrole = 'miner'\nwallet = 'w'", "needs a neuron"),
        ] {
            let error = parse(&format!("{FILE}{more}")).unwrap_err();
            assert!(error.contains(problem), "{error}");
        }
        for text in ["[testnet]\ntempo = 5", "[testnet]\nstrict = true", "[env]", "[[reserved]]"] {
            assert!(parse(text).unwrap_err().contains("neuron"), "{text}");
        }
    }

    #[test]
    fn rejects_features_that_need_scoring_rounds() {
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
