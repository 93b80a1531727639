//! Tests of the input validation of `ganglion testnet`.

use crate::support::run::Ganglion;

#[test]
fn invalid_input_creates_no_directory() {
    let ganglion = Ganglion::new();
    let dir = ganglion.path("net").display().to_string();
    let file = ganglion.file("t.toml", "[testnet]\nvalidators = 0\n", 0o644);
    for (args, code, part) in [
        (vec!["up", "--json"], 2, "Add --epochs N"),
        (vec!["up", "--epochs", "1", "--junit", "/no/such/r.xml"], 3, "cannot write /no/such"),
        (vec!["up", &file, "--epochs", "1", "--html", &file], 2, "it is named twice"),
        (vec!["up", "--validators", "0"], 2, "0 is not in 1..=64"),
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
        let output = ganglion.run(&all);
        assert_eq!(output.code, code, "{all:?}: {output:?}");
        assert!(output.err.contains(part), "{all:?}: {output:?} lacks {part:?}");
        assert!(!ganglion.path("net").exists(), "{all:?} left a directory");
    }
}

#[test]
fn behaviour_flag_requires_testnet_node() {
    let ganglion = Ganglion::new();
    let dir = ganglion.path("node").display().to_string();
    let run = ["run", "--data-dir", &dir, "--behaviour", "copier"];
    let output = ganglion.run(&run);
    assert_eq!(output.code, 2, "{output:?}");
    let message = "--behaviour copier is only for testnet nodes, and";
    assert!(output.err.contains(message), "{output:?}");
    assert!(output.err.contains("help: Remove the option"), "{output:?}");
    std::fs::create_dir(ganglion.path("node")).unwrap();
    ganglion.file("node/testnet-node", "", 0o644);
    let output = ganglion.run(&run);
    assert!(output.code == 2 && !output.err.contains("--behaviour"), "{output:?}");
    let wrong = ganglion.run(&["run", "--data-dir", &dir, "--behaviour", "thief"]);
    assert!(wrong.err.contains("must be honest, copier, lazy"), "{wrong:?}");
}

#[test]
fn marking_cheats_require_marking() {
    let ganglion = Ganglion::new();
    std::fs::create_dir(ganglion.path("node")).unwrap();
    ganglion.file("node/testnet-node", "", 0o644);
    let manifest =
        crate::support::world::manifest(&[10], 1, ganglion_types::Hyperparameters::default());
    let manifest = ganglion.file("m.toml", &ganglion::manifest::render(&manifest), 0o644);
    ganglion.refused(
        &["run", "--data-dir", "node", "--manifest", &manifest, "--behaviour", "framer@0"],
        2,
        "--behaviour framer@0 needs a manifest with [marking]",
        "Add [marking] to the testnet's file, or choose another behaviour.",
    );
}

#[test]
fn rejects_run_too_short_for_its_assertions() {
    let ganglion = Ganglion::new();
    let dir = ganglion.path("net").display().to_string();
    let text = "[[assert]]\nname = \"a\"\nmetric = \"rounds\"\ncomparison = \"<\"\nagainst = 9\n\
                epochs = \"2..5\"\n";
    let file = ganglion.file("t.toml", text, 0o644);
    let output = ganglion.run(&["testnet", "up", &file, "--epochs", "4", "--dir", &dir]);
    assert_eq!(output.code, 2, "{output:?}");
    assert!(output.err.contains("t.toml:1: assertion \"a\" needs epoch 5"), "{output:?}");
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
        let output = ganglion.run(&all);
        assert_eq!(output.code, 2, "{output:?}");
        assert!(output.err.contains("is not empty and is not a testnet directory"), "{output:?}");
        assert!(std::path::Path::new(&file).exists());
    }
}
