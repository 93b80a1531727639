//! Tests of the input validation of `ganglion testnet`.

use crate::run::Ganglion;

#[test]
fn what_makes_no_sense_is_refused_before_anything_is_made() {
    let ganglion = Ganglion::new();
    let dir = ganglion.path("net").display().to_string();
    let file = ganglion.file("t.toml", "[testnet]\nvalidators = 0\n", 0o644);
    for (args, code, part) in [
        (vec!["up", "--json"], 2, "Add --epochs N"),
        (vec!["up", "--validators", "0"], 2, "0 is not in 1..=32"),
        (vec!["up", &file], 2, "t.toml:2: testnet.validators = 0: must be"),
        (vec!["status"], 1, "no testnet is running in"),
        (vec!["stop", "validator-1"], 1, "ganglion testnet up"),
        (vec!["down"], 1, "no testnet is running in"),
        (vec!["logs"], 2, "there is no testnet in"),
        (vec!["add-miner", "--command", "'x"], 2, "invalid miner command"),
    ] {
        let mut all = vec!["testnet"];
        all.extend(args);
        all.extend(["--dir", &dir]);
        let ended = ganglion.run(&all);
        assert_eq!(ended.code, code, "{all:?}: {ended:?}");
        assert!(ended.err.contains(part), "{all:?}: {ended:?} lacks {part:?}");
        assert!(!ganglion.path("net").exists(), "{all:?} left a directory");
    }
}

#[test]
fn a_node_misbehaves_only_where_a_testnet_made_it() {
    let ganglion = Ganglion::new();
    let dir = ganglion.path("node").display().to_string();
    let run = ["run", "--data-dir", &dir, "--behaviour", "copier"];
    let ended = ganglion.run(&run);
    assert_eq!(ended.code, 2, "{ended:?}");
    let sentence = "--behaviour copier is only for testnet nodes, and";
    assert!(ended.err.contains(sentence), "{ended:?}");
    assert!(ended.err.contains("help: Remove the option"), "{ended:?}");
    std::fs::create_dir(ganglion.path("node")).unwrap();
    ganglion.file("node/testnet-node", "", 0o644);
    let ended = ganglion.run(&run);
    assert!(ended.code == 2 && !ended.err.contains("--behaviour"), "{ended:?}");
    let wrong = ganglion.run(&["run", "--data-dir", &dir, "--behaviour", "thief"]);
    assert!(wrong.err.contains("must be honest, copier, lazy"), "{wrong:?}");
}

#[test]
fn a_node_cheats_on_sheets_only_in_a_subnet_with_marking() {
    let ganglion = Ganglion::new();
    std::fs::create_dir(ganglion.path("node")).unwrap();
    ganglion.file("node/testnet-node", "", 0o644);
    let manifest = crate::world::manifest(&[10], 1, ganglion_types::Hyperparameters::default());
    let manifest = ganglion.file("m.toml", &ganglion::manifest::render(&manifest), 0o644);
    ganglion.refused(
        &["run", "--data-dir", "node", "--manifest", &manifest, "--behaviour", "framer@0"],
        2,
        "--behaviour framer@0 needs a manifest with [marking]",
        "Add [marking] to the testnet's file, or choose another behaviour.",
    );
}

#[test]
fn a_run_that_cannot_show_what_is_asserted_does_not_begin() {
    let ganglion = Ganglion::new();
    let dir = ganglion.path("net").display().to_string();
    let text = "[[assert]]\nname = \"a\"\nmetric = \"rounds\"\ncomparison = \"<\"\nagainst = 9\n\
                epochs = \"2..5\"\n";
    let file = ganglion.file("t.toml", text, 0o644);
    let ended = ganglion.run(&["testnet", "up", &file, "--epochs", "4", "--dir", &dir]);
    assert_eq!(ended.code, 2, "{ended:?}");
    assert!(ended.err.contains("t.toml:1: assertion \"a\" needs epoch 5"), "{ended:?}");
    assert!(!ganglion.path("net").exists());
}

#[test]
fn a_directory_with_other_files_is_left_alone() {
    let ganglion = Ganglion::new();
    let file = ganglion.file("precious", "x", 0o644);
    let dir = ganglion.path("").display().to_string();
    for args in [vec!["testnet", "up"], vec!["testnet", "down", "--purge"]] {
        let mut all = args;
        all.extend(["--dir", &dir]);
        let ended = ganglion.run(&all);
        assert_eq!(ended.code, 2, "{ended:?}");
        assert!(ended.err.contains("is not empty and is not a testnet directory"), "{ended:?}");
        assert!(std::path::Path::new(&file).exists());
    }
}
