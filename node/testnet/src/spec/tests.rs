//! Tests of parsing and validating testnet files.

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_packs::digits::DEFAULT_MINERS;
use ganglion_subnet::Twice;
use ganglion_types::Rao;

use super::*;
use crate::behaviour::Behaviour;

fn named(spec: &Spec) -> Vec<(&str, u64, String)> {
    let model = |node: &NodeSpec| node.model.as_ref().map_or_default(Model::verbatim);
    let units = |node: &NodeSpec| node.stake.get() / Rao::PER_UNIT;
    spec.nodes.iter().map(|node| (node.name.as_str(), units(node), model(node))).collect()
}

#[test]
fn empty_file_gives_the_default_testnet() {
    let spec = Spec::parse("", "", &Flags::default()).unwrap();
    assert_eq!(spec.epoch_ms, 10_000);
    assert_eq!(spec.task.task_type, "digits");
    let rows = named(&spec);
    let names: Vec<&str> = rows.iter().map(|row| row.0).collect();
    assert_eq!(
        names,
        [
            "bootnode",
            "validator-1",
            "validator-2",
            "validator-3",
            "validator-4",
            "miner-1",
            "miner-2",
            "miner-3",
            "miner-4",
            "miner-5",
            "observer"
        ]
    );
    assert_eq!(rows[1..5].iter().map(|row| row.1).collect::<Vec<_>>(), [280, 260, 240, 220]);
    assert_eq!(rows[5..10].iter().map(|row| row.2.as_str()).collect::<Vec<_>>(), DEFAULT_MINERS);
}

#[test]
fn flags_set_node_counts_and_models_rotate() {
    let flags =
        Flags { validators: Some(3), miners: Some(7), epoch_ms: Some(5_000), learner: true };
    let spec = Spec::parse("", "", &flags).unwrap();
    assert_eq!(spec.epoch_ms, 5_000);
    let rows = named(&spec);
    assert_eq!(rows[1..4].iter().map(|row| row.1).collect::<Vec<_>>(), [334, 333, 333]);
    assert_eq!(rows[9].2, DEFAULT_MINERS[0]);
    assert_eq!(rows[11], ("learner", 0, LEARNER.to_owned()));
}

#[test]
fn unlisted_roles_get_default_nodes() {
    let text = "[[node]]\nname = \"mine\"\nrole = \"miner\"\ncommand = [\"python3\", \"m.py\"]\n\
                [manifest.hyperparameters]\nkappa = 40000\n";
    let spec = Spec::parse("t.toml", text, &Flags::default()).unwrap();
    assert_eq!(spec.nodes.len(), 1 + 4 + 1 + 1);
    assert_eq!(spec.overrides.len(), 1);
    assert_eq!((spec.overrides[0].key, spec.overrides[0].line), ("kappa", 6));
    let flags = Flags { miners: Some(2), ..Flags::default() };
    let error = Spec::parse("t.toml", text, &flags).unwrap_err();
    assert!(error.to_string().contains("--miners cannot be combined with t.toml"), "{error}");
}

#[test]
fn reports_each_error_with_its_line() {
    let node = |rest: &str| format!("[[node]]\nname = \"a\"\nrole = {rest}\n");
    for (text, sentence) in [
        ("[testnet]\nminers = 256\n".to_owned(), "t.toml:2: testnet.miners = 256: must be"),
        ("[testnet]\nminers = 253\n".into(), "t.toml:1: testnet: needs 257 uids, and the subnet"),
        ("[testnet]\nepoch = \"5s\"\n".into(), "t.toml:2: testnet.epoch: is not a known field"),
        (node("\"king\""), "t.toml:3: node[0].role = \"king\": must be bootnode"),
        (node("\"miner\""), "t.toml:1: node[0]: a miner needs a model"),
        (
            node("\"miner\"\nworker = \"digits-scorer\""),
            "t.toml:4: node[0].worker = \"digits-scorer\": is for validators",
        ),
        (node("\"miner\"\nworker = \"x\""), "there is no built-in worker"),
        (
            node("\"observer\"\nworker = \"digits-knn\""),
            "is for miners, and the role here is observer",
        ),
        (
            node("\"miner\"\nstake = \"5\"\nworker = \"digits-knn\""),
            "t.toml:4: node[0].stake = \"5\": is for validators",
        ),
        (
            node("\"validator\"\nbehaviour = \"lazy\""),
            "t.toml:4: node[0].behaviour = \"lazy\": is for miners, and the role here is validator",
        ),
        (
            node("\"validator\"\nbehaviour = \"thief\""),
            "t.toml:4: node[0].behaviour = \"thief\": must be one of honest, copier, lazy, clone",
        ),
        (
            node("\"bootnode\"\nbehaviour = \"offline\""),
            "t.toml:4: node[0].behaviour = \"offline\": a bootnode must be honest",
        ),
        (
            node("\"miner\"\nworker = \"digits-knn\"\nbehaviour = \"clone\""),
            "t.toml:5: node[0].behaviour = \"clone\": the clone behaviour requires a count",
        ),
        (
            node("\"miner\"\nworker = \"digits-knn\"\nbehaviour = \"lazy\""),
            "t.toml:5: node[0].behaviour = \"lazy\": a lazy miner has no model",
        ),
        (
            node("\"validator\"\nbehaviour = \"copier\"\nfrom_epoch = 3"),
            "t.toml:5: node[0].from_epoch = 3: does not apply to the behaviour copier",
        ),
        (node("\"observer\"\ncount = 256"), "t.toml:4: node[0].count = 256: must be a whole"),
        (
            format!("{0}{0}", node("\"observer\"")),
            "t.toml:5: node[1].name = \"a\": is already used by another",
        ),
        (
            format!("[testnet]\nvalidators = 3\n{}", node("\"validator\"")),
            "t.toml:2: testnet.validators = 3: cannot be combined with",
        ),
        ("[manifest.task]\nalhpa = 5\n".into(), "manifest.task.alhpa: is not a known field"),
    ] {
        let error = Spec::parse("t.toml", &text, &Flags::default()).unwrap_err();
        let sentences: Vec<String> =
            error.diagnostics().into_iter().map(|diagnostic| diagnostic.sentence).collect();
        assert!(
            sentences.iter().any(|message| message.contains(sentence)),
            "{sentences:?} lack {sentence:?}"
        );
    }
}

#[test]
fn parses_behaviour_options_and_expands_clones() {
    let text = "[[node]]\nname = \"pack\"\nrole = \"miner\"\nworker = \"digits-knn\"\n\
                behaviour = \"clone\"\ncount = 3\n\
                [[node]]\nname = \"v\"\nrole = \"validator\"\n\
                behaviour = \"equivocator\"\nfrom_epoch = 7\n\
                equivocates = [\"weights\", \"votes\"]\n\
                [[node]]\nname = \"l\"\nrole = \"miner\"\nbehaviour = \"lazy\"\n";
    let spec = Spec::parse("t.toml", text, &Flags::default()).unwrap();
    let of = |name: &str| spec.nodes.iter().find(|node| node.name == name).unwrap();
    for name in ["pack-1", "pack-2", "pack-3"] {
        assert_eq!(of(name).behaviour, Behaviour::Clone);
        assert_eq!(of(name).model, Some(Model::Builtin("digits-knn".into())));
    }
    assert_eq!(
        of("v").behaviour,
        Behaviour::Equivocator {
            from_epoch: 7,
            twice: Twice::of(["votes", "weights"].into_iter()).unwrap()
        }
    );
    assert_eq!((of("l").behaviour, &of("l").model), (Behaviour::Lazy, &None));
    assert_eq!(spec.nodes.len(), 1 + 1 + 4 + 1);
}

#[test]
fn rejects_run_too_short_for_an_assertion() {
    let text = "[[assert]]\nname = \"a\"\nmetric = \"rounds\"\ncomparison = \"<\"\n\
                against = 2\nepochs = \"5..30\"\n";
    let spec = Spec::parse("t.toml", text, &Flags::default()).unwrap();
    assert!(spec.fits(30).is_ok());
    let error = spec.fits(29).unwrap_err();
    assert!(error.to_string().starts_with("t.toml:1: assertion \"a\" needs epoch 30"), "{error}");
    assert!(error.hint().starts_with("Pass --epochs 30"), "{error:?}");
}

#[test]
fn examples_parse_and_have_assertions() {
    let read = |file: &str, text: &str| Spec::parse(file, text, &Flags::default()).unwrap();
    let adversaries = include_str!("../../../../examples/adversaries.toml");
    let changing = include_str!("../../../../examples/changing.toml");
    let load = include_str!("../../../../examples/load.toml");
    assert_eq!(read("load.toml", load).length(None), Some(103));
    let plain = include_str!("../../../../examples/plain.toml");
    for (file, text) in
        [("adversaries.toml", adversaries), ("changing.toml", changing), ("plain.toml", plain)]
    {
        let spec = read(file, text);
        assert!(spec.assertions.len() > 4, "{file}");
        assert!(spec.fits(30).is_ok(), "{file}");
        super::super::genesis::base_manifest(&spec).unwrap();
    }
    let spec = read("adversaries.toml", adversaries);
    // Behaviours that cheat users need model servers, so `examples/chat/cheats.py` covers them.
    let needs_none = |behaviour: &Behaviour| {
        !matches!(behaviour, Behaviour::TwoFaced { .. } | Behaviour::Closed)
            && !behaviour.needs_marking()
    };
    for behaviour in Behaviour::ALL.into_iter().filter(needs_none).map(Behaviour::name) {
        assert!(spec.nodes.iter().any(|node| node.behaviour.name() == behaviour), "{behaviour}");
    }
}

/// People copy these files, and a file without `rules` would give them the oldest version.
#[test]
fn published_testnet_files_use_the_newest_rules() {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let list = |dir: &str| std::fs::read_dir(root.join(dir)).unwrap().map(|at| at.unwrap().path());
    let files = list("examples")
        .chain(list("deploy/testnet"))
        .map(|path| if path.is_dir() { path.join("testnet.toml") } else { path })
        .chain([root.join("examples/chat/quiz.toml")])
        .filter(|path| path.is_file() && path.extension().is_some_and(|end| end == "toml"));

    let newest = i64::from(ganglion_types::extensions::Rules::LATEST.number());
    let mut checked = 0;
    for path in files {
        let text = std::fs::read_to_string(&path).unwrap();
        let file: toml_edit::DocumentMut = text.parse().unwrap();
        let rules = file.get("rules").and_then(toml_edit::Item::as_integer);
        assert_eq!(rules, Some(newest), "{}", path.display());
        checked += 1;
    }
    assert!(checked > 25, "only {checked} files were found");
}

#[test]
fn the_marking_example_enforces_factors_on_every_validator() {
    let text = include_str!("../../../../examples/marking.toml");
    let spec = Spec::parse("marking.toml", text, &Flags::default()).unwrap();
    let manifest = crate::genesis::base_manifest(&spec).unwrap();
    assert!(manifest.hyperparameters.active_marking().unwrap().enforce);
    let stakes = || spec.nodes.iter().map(|node| node.stake.get());
    assert!(3 * stakes().max().unwrap() < stakes().sum(), "no validator may be exempt");
}

#[test]
fn marking_behaviours_need_the_marking_table() {
    let file = |behaviour: &str, table: &str| {
        let text = format!(
            "[[node]]\nname = \"cheat\"\nrole = \"validator\"\nbehaviour = \"{behaviour}\"\n\
             [[node]]\nname = \"v\"\nrole = \"validator\"\ncount = 2\n{table}"
        );
        Spec::parse("t.toml", &text, &Flags::default()).map_err(|error| error.to_string())
    };
    for word in ["mark-guesser", "half-scorer", "majority-voter", "ring", "framer@2"] {
        let behaviour = file(word, "[marking]").unwrap().nodes[1].behaviour;
        assert_eq!(behaviour.of_process(), word.parse().ok());
        let expected = format!("t.toml:4: node[0].behaviour = \"{word}\": needs cross-marking");
        assert_eq!(file(word, "").unwrap_err(), expected);
    }
    for (word, rule) in [
        ("framer", "must name the victim's uid"),
        ("framer@v-1", "must name the victim's uid"),
        ("framer@0", "must name the uid of another validator"),
        ("framer@3", "must name the uid of another validator"),
    ] {
        let error = file(word, "[marking]").unwrap_err();
        assert!(error.contains(rule), "{error}");
    }
    let factor = "[[assert]]\nname = \"a\"\nmetric = \"factor\"\ncomparison = \"==\"\nagainst = 1";
    assert!(file("copier", factor).unwrap_err().ends_with("factor needs cross-marking"));
}

#[test]
fn docs_list_every_metric_and_behaviour() {
    let page = include_str!("../../../../docs/TESTNET.md");
    let metrics = crate::measure::Metric::OF_LEDGER.map(|metric| metric.name());
    for name in metrics.into_iter().chain(Behaviour::ALL.map(Behaviour::name)) {
        assert!(page.contains(&format!("| `{name}` |")), "docs/TESTNET.md lacks {name}");
    }
}

#[test]
fn example_with_a_command_worker_parses() {
    let text = include_str!("../../../../examples/testnet.toml");
    let spec = Spec::parse("examples/testnet.toml", text, &Flags::default()).unwrap();
    assert!(spec.nodes.iter().any(|node| matches!(node.model, Some(Model::Command(_)))));
}

#[test]
fn load_sets_default_run_length_and_shrinks_to_fit() {
    let text = "[load]\noperations = 50\nepochs = 100\nseed = 7\n";
    let spec = Spec::parse("t.toml", text, &Flags::default()).unwrap();
    let plan = Plan { operations: 50, epochs: 100, seed: 7 };
    assert_eq!((spec.length(None), spec.load), (Some(103), Some(plan)));
    assert_eq!(spec.load_of(Some(103)), Some(plan));
    let short = spec.length(Some(12));
    assert_eq!(spec.load_of(short), Some(Plan { epochs: 9, ..plan }));
    let none = Spec::parse("t.toml", "", &Flags::default()).unwrap();
    assert_eq!((none.length(None), none.load_of(None)), (None, None));
    let bare = Spec::parse("t.toml", "[load]\n", &Flags::default()).unwrap();
    assert_eq!(bare.load, Some(Plan::default()));
}

#[test]
fn answer_time_and_scoring_time_determine_the_schedule_in_either_round_format() {
    let times = "[testnet]\nanswer_time = '45s'\nscoring_time = '1m'\n[manifest.task]\n";
    for task in ["", "max_output_bytes = 100", "type = 'echo'"] {
        let spec = Spec::parse("t.toml", &format!("{times}{task}"), &Flags::default()).unwrap();
        let manifest = crate::genesis::base_manifest(&spec).unwrap();
        let given = ganglion_config::manifest::round::RoundTimes::of(
            manifest.epoch_ms,
            &manifest.phases,
            &manifest.task,
        );
        assert_eq!((given.answer_ms / 1_000, given.scoring_ms / 1_000), (45, 60), "{task}");
    }
}

#[test]
fn reports_invalid_times_and_params_with_their_line() {
    for (text, sentence) in [
        ("[testnet]\nanswer_time = '0s'", "2: testnet.answer_time = '0s': must be 1ms to 24h"),
        ("[testnet]\nscoring_time = '20h'", "2: testnet.scoring_time = '20h': the answer time and"),
        (
            "[testnet]\nanswer_time = '1s'\nepoch_length = '9s'",
            "3: testnet.epoch_length = '9s': cannot be combined with testnet.answer_time",
        ),
        (
            "[testnet]\nanswer_time = '1s'\n[manifest.phases]\nweights = 700",
            "4: manifest.phases.weights = 700: cannot be combined",
        ),
        ("[manifest.task.params]\nt = 0.7", "2: manifest.task.params.t = 0.7: task parameters"),
        ("[manifest.task]\nparams = 1", "2: manifest.task.params = 1: must be a table"),
    ] {
        let error = Spec::parse("t.toml", text, &Flags::default()).unwrap_err().to_string();
        assert!(error.starts_with(&format!("t.toml:{sentence}")), "{error}");
    }
}

#[test]
fn a_validator_takes_a_built_in_scorer_only_for_its_task() {
    let node = "[[node]]\nname = 'v'\nrole = 'validator'\nworker = 'digits-scorer'\n";
    let check = |task: &str| {
        let text = format!("[testnet]\nminers = 0\n[manifest.task]\ntype = '{task}'\n{node}");
        let spec = Spec::parse("t.toml", &text, &Flags::default()).unwrap();
        spec.check_workers().map_err(|error| error.to_string())
    };
    assert_eq!(check("digits"), Ok(()));
    assert_eq!(check("echo"), Err("v has no worker for the task \"echo\"".into()));
}

#[test]
fn duplicate_name_after_a_count_is_reported_at_its_table() {
    let text = "[[node]]\nname = 'o'\nrole = 'observer'\ncount = 3\n\
                [[node]]\nname = 'o-2'\nrole = 'observer'\n";
    let error = Spec::parse("t.toml", text, &Flags::default()).unwrap_err().to_string();
    assert!(error.starts_with("t.toml:6: node[1].name"), "{error}");
}
