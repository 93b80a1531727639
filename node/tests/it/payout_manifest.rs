//! `[payout]`, `[records]` and `[competition]` in `subnet new`, `show`, `revise` and `parameters`.

use ganglion::manifest;
use ganglion_types::{Extensions, Hyperparameters, Manifest, PayoutRules};

use crate::marking::assert_shows;
use crate::support::api_commands::{home, json, ok, run_against};
use crate::support::run::Ganglion;
use crate::support::world::{self, World, coldkey};

/// Returns a manifest with four validators, and epochs long enough for the default competition.
fn plain() -> Manifest {
    let manifest = world::manifest(&[28, 26, 24, 22], 1, Hyperparameters::default());
    Manifest { hyperparameters: Hyperparameters::default(), epoch_ms: 120_000, ..manifest }
}

fn write(ganglion: &Ganglion, manifest: &Manifest, tables: &str) -> String {
    ganglion.file("m.toml", &format!("{}\n{tables}\n", manifest::render(manifest)), 0o644)
}

#[test]
fn a_bad_table_gets_its_line_the_rule_and_a_hint() {
    let text = manifest::render(&plain());
    for (tables, part, hint) in [
        ("[payout]\nmargin = 2", "payout.margin = 2: must be a decimal", "0.02"),
        ("[payout]\nmargin = 0.005", "payout.margin = 0.005: must be 0.01 to 0.5", "Use 0.02."),
        ("[payout]\nshares = [0.2, 0.8]", "payout.shares: must begin above 0, not rise", "[1]"),
        ("[payout]\nhold = -1", "payout.hold = -1: must be a whole number, 1 to 10000", "48"),
        ("[payout]\nshare = [1]", "payout.share: is not a known field", "Did you mean shares?"),
        ("[records]\nper_uid = 9", "records.per_uid = 9: must be 0 to 8", "Use 4."),
        ("[competition]\nmemory = 2", "competition.memory = 2: must be 64MiB to 1TiB", "2GiB"),
        ("[competition]\nscratch = \"1G\"", "must be a whole number of bytes, or a size", "256MiB"),
        ("[competition]\ntime_limit = \"11s\"", "must be at most 10500 ms", "longer epochs"),
        ("[payout]\nleader = false\n[competition]", "must be true with [competition]", "true"),
    ] {
        let problems = manifest::parse("m.toml", &format!("{text}{tables}\n")).unwrap_err().list;
        let [problem] = problems.as_slice() else { panic!("{problems:?}") };
        assert_eq!(problem.line, text.lines().count() + 2, "{problem}");
        assert!(problem.to_string().contains(part) && problem.cure.contains(hint), "{problem:?}");
    }
}

#[test]
fn show_explains_the_rule_and_warns_when_it_works_badly() {
    let ganglion = Ganglion::new();
    let mut small = plain();
    (small.participants, small.task.batch_size) = (small.participants[3..].to_vec(), 16);
    for (manifest, tables, expected) in [
        (plain(), "[competition]", None),
        (plain(), "[payout]\nburn = 0.1", None),
        (small, "[payout]\nleader = true", Some("judged on 768 tasks")),
        (plain(), "[payout]\nshares = [0.7]", Some("leaves 30 % to be split by incentive")),
        (plain(), "[competition]\nmax_bytes = \"16GiB\"", Some("competition.fetch_epochs to 58")),
        (plain(), "[payout]", Some("[payout] has no effect")),
    ] {
        let shown = ganglion.json(&["subnet", "show", &write(&ganglion, &manifest, tables)]);
        let found =
            shown["warnings"].as_array().unwrap().iter().map(|warning| warning.as_str().unwrap());
        let found: Vec<&str> = found
            .filter(|warning| {
                !warning.starts_with("periods ")
                    && !warning.starts_with("the coldkey ")
                    && !warning.contains("can stake its reserve")
                    && !warning.starts_with("the emission")
            })
            .collect();
        assert_eq!(found.len(), expected.iter().len(), "{tables}: {found:?}");
        assert!(expected.is_none_or(|part| found[0].contains(part)), "{tables}: {found:?}");
    }
    let file = write(&ganglion, &plain(), "[payout]\nshares = [0.7]\n[competition]");
    let text = ganglion.ok(&["subnet", "show", &file]);
    assert!(!text.contains("miners answer") && !text.contains("a miner receives"), "{text}");
    assert_shows(
        &text,
        &["The leader gets 70 %", "on average over 48", "256MiB", "WARNING: payout"],
    );
}

#[test]
fn new_writes_valid_tables_and_an_epoch_in_which_the_trials_fit() {
    let ganglion = Ganglion::new();
    let genesis = manifest::Genesis { participants: plain().participants, accounts: Vec::new() };
    let entries = ganglion.file("entries.toml", &manifest::render_genesis(&genesis), 0o644);
    let new = |more: &[&str]| {
        let args = ["subnet", "new", "--name", "a", "--out", "-", "--participants", &entries];
        manifest::parse("a.toml", &ganglion.ok(&[&args[..], more].concat())).unwrap()
    };
    let plain = new(&[]);
    let Extensions { payout, competition, .. } = plain.hyperparameters.extensions;
    assert_eq!((plain.epoch_ms, payout, competition), (10_000, None, None));
    let burn = new(&["--burn", "0.25"]).hyperparameters.extensions.payout.unwrap();
    assert_eq!((burn.burn, burn.leader), (250_000, false));
    let chat = new(&["--leader", "--task", "chat"]);
    assert_eq!(chat.hyperparameters.extensions.payout, Some(PayoutRules::LEADER));
    let fitted = new(&["--competition", "--time-limit", "1m", "--max-submission-bytes", "1GiB"]);
    let table = fitted.hyperparameters.extensions.competition.unwrap();
    assert_eq!((table.time_limit_ms, table.max_bytes), (60_000, 1 << 30));
    assert!((240_000..360_000).contains(&fitted.epoch_ms), "{}", fitted.epoch_ms);
    assert_eq!(new(&["--competition", "--epoch-length", "1h"]).epoch_ms, 3_600_000);
    assert!(new(&["--competition", "--answer-time", "5m"]).epoch_ms > 300_000);
    let episodes = new(&["--competition", "--rules=2", "--max-steps=9", "--environment-time=1m"]);
    let table = episodes.hyperparameters.extensions.competition.unwrap();
    assert_eq!((table.max_steps, table.environment_time_ms), (9, 60_000));
    assert!(episodes.epoch_ms > 280_000);
    let private = new(&["--competition", "--rules=3", "--private-epochs=9", "--max-steps=2"]);
    let table = private.hyperparameters.extensions.competition.unwrap();
    assert_eq!((table.private_epochs, table.environment_time_ms), (9, table.time_limit_ms));
}

#[test]
fn new_gives_heats_a_restriction_of_seats_and_keeps_their_sizes() {
    let ganglion = Ganglion::new();
    let genesis = manifest::Genesis { participants: plain().participants, accounts: Vec::new() };
    let entries = ganglion.file("entries.toml", &manifest::render_genesis(&genesis), 0o644);
    let flags = "subnet new --name a --out - --competition --no-preset --longest-heat 96 \
        --test-size 5000 --track a=1 --track-test-size a=7000 --participants";
    let text = ganglion.ok(&[Vec::from_iter(flags.split(' ')), vec![&entries]].concat());

    let written = manifest::parse("a.toml", &text).unwrap();
    let rules = written.hyperparameters;
    assert_eq!(rules.stake_threshold, written.private_stake_threshold());
    let table = rules.extensions.competition.unwrap();
    assert_eq!((table.longest_heat, table.test_size), (96, 5_000));
    let shown = ganglion.json(&["subnet", "show", &ganglion.file("a.toml", &text, 0o644)]);
    assert_eq!(shown["tracks"][0]["test_size"], 7_000);
}

#[test]
fn raising_a_competition_to_heats_adds_a_stake_threshold_and_says_what_changes() {
    let world = World::changed(&[70, 30], 1, |manifest| {
        manifest.epoch_ms = 120_000;
        let rules = &mut manifest.hyperparameters;
        rules.revision_delay = 2;
        rules.commit_reveal_weights_enabled = true;
        rules.extensions.rules = ganglion_types::extensions::Rules::V5;
        rules.extensions.payout = Some(PayoutRules::LEADER);
        rules.extensions.competition = Some(ganglion_types::Competition::DEFAULT);
    })
    .eager();
    let ganglion = home(&[0]);
    let revise = |more: &[&str]| {
        let args = [&["subnet", "revise", "--coldkey", "c0", "rules=6"], more].concat();
        let output = run_against(&ganglion, &world, &args);
        assert_eq!(output.code, 0, "{output:?}");
        output.err
    };
    assert!(!revise(&["committee.approval=true", "--dry-run"]).contains("also sets"));
    assert_shows(&revise(&[]), &["also sets stake_threshold=", "first heat", "become private"]);

    world.close();
    world.close();
    assert_eq!(json(&ganglion, &world, &["leaderboard"])["rules"], 6);
}

#[test]
fn new_launches_what_a_testnet_file_tested() {
    let ganglion = Ganglion::new();
    ganglion.ok(&["new", "--competition", "--rules", "3", "demo"]);
    let genesis = manifest::Genesis { participants: plain().participants, accounts: Vec::new() };
    let entries = ganglion.file("entries.toml", &manifest::render_genesis(&genesis), 0o644);
    let new = |more: &[&str]| {
        let args =
            ["subnet", "new", "--name=a", "--out=-", "--public", "--testnet=demo/testnet.toml"];
        let output = ganglion.run(&[&args[..], &["--participants", &entries], more].concat());
        assert!(output.out.contains("\nprivate_epochs = 1"), "{output:?}");
        (manifest::parse("a.toml", &output.out).unwrap(), output.err)
    };
    let file = ganglion.path("demo/testnet.toml");
    let spec = ganglion_testnet::spec::Spec::load(Some(&file), &Default::default()).unwrap();
    let tested = ganglion_testnet::genesis::base_manifest(&spec).unwrap();
    let taken = |manifest: &Manifest| {
        let Extensions { rules, payout, competition, .. } = manifest.hyperparameters.extensions;
        let params = manifest.task.params.as_ref().map(ganglion_api::worker_params);
        let task = ganglion_types::TaskSpec { params: None, ..manifest.task.clone() };
        (rules, payout, competition, task, params, manifest.epoch_ms, manifest.phases)
    };
    let (same, notes) = new(&[]);
    assert_eq!(taken(&same), taken(&tested));
    assert!(same.task.params.as_ref().and_then(ganglion_types::package::PackageId::of).is_some());
    assert!(same.hyperparameters.extensions.committee.approval && notes.contains("hold = 3"));
    let (slower, notes) = new(&["--hold=48", "--time-limit=1m"]);
    assert!(slower.epoch_ms > 180_000 && !notes.contains("luck decides"), "{notes}");
}

#[test]
fn show_says_how_long_a_win_takes_and_how_submissions_load() {
    let ganglion = Ganglion::new();
    let mut manifest = plain();
    manifest.hyperparameters.extensions.rules = ganglion_types::extensions::Rules::V2;
    let file = write(
        &ganglion,
        &manifest,
        "[competition]\ntrials = 1\nload_time = '5s'\nkeep_loaded = true",
    );
    let parts = [
        "up to about 2 hours (60 epochs)",
        "about 50 minutes (24 epochs)",
        "5s to load, and may stay",
    ];
    assert_shows(&ganglion.ok(&["subnet", "show", &file]), &parts);
    let shown = ganglion.json(&["subnet", "show", &file]);
    assert_eq!(shown["win_time"]["ms"], 7_200_000);
    assert_eq!(shown["competition"]["load_time_ms"], 5_000);
}

#[test]
fn a_revision_switches_the_leader_rule_on_and_ends_the_owners_power() {
    let world = World::changed(&[70, 30], 1, |manifest| {
        manifest.owner = Some(coldkey(1));
        manifest.hyperparameters.revision_delay = 2;
    })
    .eager();
    let ganglion = home(&[0, 1]);
    let revise = |coldkey: &str, changes: &[&str]| {
        run_against(
            &ganglion,
            &world,
            &[&["subnet", "revise", "--coldkey", coldkey], changes].concat(),
        )
    };
    let refused = revise("c0", &["competition.memory=4GiB"]);
    assert!(refused.code != 0 && refused.err.contains("has no [competition]"), "{refused:?}");
    assert_shows(&revise("c1", &["immunity_period=9", "--dry-run"]).err, &["The owner alone"]);
    let tuned = revise("c0", &["payout.margin=0.03", "--dry-run"]);
    assert_shows(&tuned.err, &["stays off"]);
    let output =
        revise("c0", &["payout.leader=true", "payout.shares=0.8,0.2", "records.per_uid=4"]);
    assert_eq!(output.code, 0, "{output:?}");
    world.close();

    let file = write(&ganglion, &world.manifest, "");
    let shown = json(&ganglion, &world, &["subnet", "show", &file]);
    assert_eq!(shown["payout"]["shares_ppm"], serde_json::json!([800_000, 200_000]));
    let all = ok(&ganglion, &world, &["subnet", "parameters"]);
    assert!(
        all.contains("payout.share_2") && !all.contains("owner") && !all.contains("competition."),
        "{all}"
    );
    assert!(!revise("c0", &["payout.burn=0.1", "--dry-run"]).err.contains("upgraded"));
    assert_shows(&revise("c1", &["immunity_period=9"]).err, &["the committee decides everything"]);
    let pending = &json(&ganglion, &world, &["subnet", "revisions"])["revisions"][0];
    assert!(pending["class"] == "committee" && pending["decided_at"].is_null(), "{pending}");
}
