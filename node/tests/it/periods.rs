//! `rules`, `subnet new --public`, and durations beside numbers of epochs.

use ganglion::manifest;
use ganglion_types::{Hyperparameters, PayoutRules, Uid};

use crate::marking::assert_shows;
use crate::support::api_commands::{home, json, run_against};
use crate::support::run::{CommandOutput, Ganglion};
use crate::support::world::{self, World, coldkey};

fn new(ganglion: &Ganglion, flags: &str) -> CommandOutput {
    let participants = world::manifest(&[25; 4], 1, Hyperparameters::default()).participants;
    let genesis = manifest::Genesis { participants, accounts: Vec::new() };
    let entries = ganglion.file("entries.toml", &manifest::render_genesis(&genesis), 0o644);
    let mut args = vec!["subnet", "new", "--name", "a", "--out", "-", "--participants", &entries];
    args.extend(flags.split_whitespace());
    ganglion.run(&args)
}

#[test]
fn durations_are_rounded_up_to_epochs_and_short_ones_are_warned_of() {
    let ganglion = Ganglion::new();
    for (flags, epochs, is_short) in [
        ("--no-preset", [10, 1_000, 100, 14, 100], true),
        ("--no-preset --notice 61s --absence 0s", [7, 1_000, 100, 14, 0], true),
        ("", [17_280, 60_480, 17_280, 4_320, 2_160], false),
        ("--public", [17_280, 60_480, 17_280, 4_320, 2_160], false),
        ("--public --absence-epochs 100", [17_280, 60_480, 17_280, 4_320, 100], true),
        (
            "--public --epoch-length 2s --unbonding 7d",
            [86_400, 302_400, 302_400, 21_600, 10_800],
            false,
        ),
        ("--public --epoch-length 24h --notice 1h --marking", [2, 7, 192, 14, 8], false),
    ] {
        let file = ganglion.file("m.toml", &new(&ganglion, flags).out, 0o644);
        let shown = ganglion.json(&["subnet", "show", &file]);
        let names = ["notice", "voting", "unbonding", "immunity", "absence"];
        assert_eq!(names.map(|name| shown["periods"][name]["epochs"].clone()), epochs, "{flags}");
        let warnings = shown["warnings"].to_string();
        assert_eq!(warnings.contains("periods are too short"), is_short, "{flags}");
        assert!(!warnings.contains("immune newcomers"), "{flags}");
        let is_public = !flags.contains("--no-preset");
        assert_eq!(shown["rules"], ganglion_types::extensions::Rules::LATEST.number());
        assert_eq!(shown["parameters"]["serving.least_stake"] == "0.02", is_public);
        assert_eq!(shown["fixed"]["task.batch_size"], "64");
    }
}

#[test]
fn the_preset_guards_the_committee_from_rules_3_on() {
    let ganglion = Ganglion::new();
    for (flags, approval, is_guarded) in [
        ("", true, true),
        ("--competition", true, true),
        ("--rules 2", false, false),
        ("--no-preset", false, false),
        ("--public --rules 3", true, true),
        ("--public --rules 4", true, true),
        ("--public --rules 3 --open", false, true),
    ] {
        let written = new(&ganglion, flags);
        assert_eq!(written.err.contains("UNSAFE for strangers"), !approval, "{written:?}");
        let file = ganglion.file("m.toml", &written.out, 0o644);
        let manifest = manifest::load(file.as_ref()).unwrap();
        let stake: u64 = manifest.participants.iter().map(|other| other.stake.get()).sum();
        let rules = manifest.hyperparameters;
        assert_eq!(rules.extensions.committee.approval, approval, "{flags}");
        let is_private = rules.extensions.competition.is_some_and(|it| it.private_epochs > 0);
        assert_eq!(is_private, flags == "--competition");
        assert_eq!(rules.stake_threshold.get(), if is_guarded { stake / 100 } else { 0 });
        let shown = ganglion.ok(&["subnet", "show", &file]);
        assert_eq!(shown.contains("two thirds, which control"), !approval, "{flags}: {shown}");
    }
}

#[test]
fn impossible_periods_and_unknown_rules_are_refused_with_the_cause() {
    let ganglion = Ganglion::new();
    for (flags, cause) in [
        ("--rules 7", "newer release"),
        ("--rules 1 --voting 7d", "--voting needs rules = 2"),
        ("--public --rules 1", "--public needs rules = 2"),
        ("--rules 1 --unbonding 21d", "at most 100000 epochs with rules = 1"),
        ("--public --voting 9999999d", "must be 2 to 1000000 epochs"),
    ] {
        let output = new(&ganglion, flags);
        assert!(output.code == 2 && output.err.contains(cause), "{output:?}");
    }
    let text = new(&ganglion, "--rules 1").out;
    assert!(!text.contains("\nrules =") && !text.contains("voting_epochs"));
    let with = |line: &str| manifest::parse("m.toml", &format!("{line}\n{text}"));
    assert_eq!(with("rules = 1").unwrap().subnet_id(), with("").unwrap().subnet_id());
    assert!(with("rules = 7").unwrap_err().list[0].cure.contains("newer release"));
}

#[test]
fn a_subnet_raises_its_rules_and_its_voters_see_what_a_revision_does() {
    let world = World::changed(&[70, 30], 1, |manifest| {
        let mut payout = PayoutRules::OFF;
        payout.burn_uid = Some(Uid::new(0));
        (manifest.owner, manifest.epoch_ms) = (Some(coldkey(1)), 10_000);
        let rules = &mut manifest.hyperparameters;
        (rules.revision_delay, rules.extensions.payout) = (2, Some(payout));
    })
    .eager();
    let ganglion = home(&[0, 1]);
    let run = |line: &str| {
        let args: Vec<&str> = std::iter::once("subnet").chain(line.split(' ')).collect();
        let output = run_against(&ganglion, &world, &args);
        output.err + &output.out
    };
    assert!(!run("revise payout.burn=0.1 --coldkey c0 --dry-run").contains("upgraded"));
    let described = &json(&ganglion, &world, &["subnet", "parameters"])["descriptions"];
    let in_use = |topic| {
        described
            .as_array()
            .unwrap()
            .iter()
            .any(|entry| entry["topic"] == topic && entry["in_use"] == true)
    };
    assert_eq!(["Payout", "Links", "Timing"].map(in_use), [true, false, true]);
    assert_shows(&run("withdraw 1 --coldkey c0"), &["needs a later version"]);
    assert_shows(&run("revise rules=7 --coldkey c0"), &["newer release"]);
    let raised = run("revise rules=2 revision_delay=360 committee.voting_epochs=8640 --coldkey c0");
    assert_shows(&raised, &["cannot be undone", "revision_delay 2 (20s) -> 360 (1h)"]);
    world.close();
    assert_shows(&run("revise rules=1 --coldkey c0"), &["cannot be lowered"]);
    assert_shows(&run("parameters --changed"), &["epochs (1d)"]);
    for line in
        ["revise epoch_length=5s --coldkey c1", "revisions", "approve 2 --coldkey c0 --dry-run"]
    {
        assert_shows(&run(line), &["revision_delay 360 (1h) -> 360 (30m)"]);
    }
    let ahead = |field: &str| {
        let all = json(&ganglion, &world, &["subnet", "revisions"]);
        let last = all["revisions"].as_array().unwrap().last().unwrap();
        last[field].as_u64().unwrap() - last["proposed_at"].as_u64().unwrap()
    };
    assert_eq!(ahead("lapses_at"), 8_640);
    assert_shows(&run("withdraw 2 --coldkey c1"), &["Revision 2 is withdrawn."]);
    for (change, notice) in [("kappa=1", 360), ("registration_allowed=false", 2)] {
        run(&format!("revise {change} --coldkey c1"));
        assert_eq!(ahead("effective"), notice);
    }
}
