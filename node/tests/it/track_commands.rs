//! Tracks in manifest files, and the commands that write, revise and choose them.

use ganglion::manifest;
use ganglion_types::extensions::Rules;
use ganglion_types::manifest::{CarriedMember, Succession};
use ganglion_types::{CutId, Hyperparameters, Manifest, TrackId, Uid};
use serde_json::json;

use crate::support::api_commands::{home, json, ok, run_against};
use crate::support::run::Ganglion;
use crate::support::world::{self, World, coldkey, hotkey};

const TRACKS: &str = "
[tracks.old]
share = 0
[tracks.'v1.5']
share = 0.71
params = { prompt = \"a\\n\\u001B\", limits.n = [1, 2] }
[tracks.b]
share = 0.29
least_score = 0.57
";

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// A manifest with one validator, a miner without a track, and one on `b`.
fn file() -> String {
    let mut base = world::manifest(&[50], 2, Hyperparameters::default());
    base.hyperparameters.extensions.rules = Rules::V4;
    base.accounts.clear();
    format!("{}track = 'b'\n{TRACKS}", manifest::render(&base))
}

fn assert_round_trip(original: &Manifest) {
    assert_eq!(manifest::parse("m", &manifest::render(original)).as_ref(), Ok(original));
}

#[test]
fn tracks_and_their_miners_round_trip_also_in_a_successor() {
    let mut read = manifest::parse("m", &file()).unwrap();
    let genesis = &read.extensions.tracks;
    assert_eq!(genesis.miners, [(hotkey(1), TrackId(1)), (hotkey(2), TrackId(2))].into());
    assert_eq!([genesis.tracks.0[2].share, genesis.tracks.0[2].least_score], [290_000, 570_000]);
    assert_round_trip(&read);

    // The validator once mined on `b`, and both miners are still on the retired track.
    let mut succession = Succession::default();
    let members = (0..3).map(|uid| CarriedMember::new(Uid::new(uid), uid == 0, 0, false));
    succession.members = members.collect();
    read.parent = Some(CutId::new([1; 32]));
    read.extensions.succession = Some(succession.into());
    read.extensions.tracks.miners = [(hotkey(0), TrackId(2))].into();
    assert_round_trip(&read);
}

#[test]
fn each_mistake_in_a_manifest_gives_one_problem() {
    for (from, to, expected) in [
        ("0.71", "0.6", "The tracks are v1.5 (0.6), b (0.29)."),
        ("0.71", "71", "0.01 to 1"),
        ("share = 0.29", "shares = 0.29", "Did you mean share?"),
        ("'v1.5'", "v1.5", "in quotes if it has a dot"),
        ("'v1.5'", "Big", "is not a valid name"),
        ("[1, 2]", "0.5", "cannot be floats"),
        ("0.57", "1", "least_score below 1"),
        ("track = 'b'", "track = 'c'", "is not a track"),
        ("\nrules = 4", "\nrules = 3", "must be 4 with tracks"),
    ] {
        let problems = manifest::parse("m", &file().replace(from, to)).unwrap_err().list;
        let [problem] = &problems[..] else { panic!("{to}: {problems:?}") };
        assert!(problem.line > 1 && format!("{problem:?}").contains(expected), "{problem:?}");
    }
}

#[test]
fn a_new_subnet_takes_tracks_from_a_testnet_and_from_flags() {
    let ganglion = home(&[0, 1]);
    let entries = ["validator --hotkey h0 --stake 5", "miner --hotkey h1 --track b"]
        .map(|rest| ganglion.ok(&words(&format!("subnet entry --coldkey c0 --role {rest}"))));
    ganglion.file("p.toml", &entries.concat(), 0o644);
    ganglion.file("t.toml", "rules = 4\n[manifest.tracks.a]\nshare = 1\nparams.n = 1", 0o644);

    let new = "subnet new --name s --force --participants p.toml --track a=0.7 --track b=0.3";
    ganglion.ok(&words(&format!("{new} --task t --competition")));
    ganglion.ok(&words(&format!("{new} --testnet t.toml --track-least-score a=0.2")));

    let shown = ganglion.json(&words("subnet show s.toml"));
    let first =
        json!({"name": "a", "share_ppm": 700_000, "least_score_ppm": 200_000, "params": {"n": 1}});
    assert_eq!(shown["tracks"][0], first);
    assert_eq!(shown["participants"][1]["track"], "b");
    assert!(ganglion.ok(&words("subnet show s.toml")).contains("[tracks.b]\nshare = 0.3\n"));
}

fn subnet(rules: Rules, max_weights_limit: u16) -> World {
    World::changed(&[80, 20], 1, |manifest| {
        manifest.owner = Some(coldkey(2));
        manifest.hyperparameters.revision_delay = 2;
        manifest.hyperparameters.max_weights_limit = max_weights_limit;
        manifest.hyperparameters.extensions.rules = rules;
    })
    .eager()
}

fn assert_refused(ganglion: &Ganglion, world: &World, line: &str, expected: &str) {
    let output = run_against(ganglion, world, &words(line));
    assert!(output.code != 0 && output.err.contains(expected), "{line}: {output:?}");
}

#[test]
fn the_committee_adds_and_retires_tracks_and_a_miner_switches() {
    let (world, ganglion) = (subnet(Rules::V4, u16::MAX), home(&[0, 2]));
    let run = |line: &str| ok(&ganglion, &world, &words(line));
    assert!(json(&ganglion, &world, &words("subnet parameters")).get("tracks").is_none());

    let text = run("subnet revise --coldkey c2 --track a=0.7 --track b=0.3 --track-param b:n=8");
    assert!(text.contains("Revision 1 is pending"), "{text}");
    assert!(run("subnet revisions").contains("a takes over all miners"));
    let approved = run_against(&ganglion, &world, &words("subnet approve 1 --coldkey c0"));
    assert!(approved.err.contains("params of b: + n = 8"), "{approved:?}");
    world.close();
    assert!(run("subnet parameters").contains("params = { n = 8 }"));

    assert_refused(&ganglion, &world, "set-track c --hotkey h2", "a (0.7), b (0.3)");
    assert_refused(&ganglion, &world, "set-track b --hotkey h0", "rule-not-miner");
    let moved = run_against(&ganglion, &world, &words("set-track b --hotkey h2"));
    assert!(moved.err.contains("by leaving a, the miner loses its scores"), "{moved:?}");
    assert!(run("set-track b --hotkey h2").contains("already on the track b"));

    run("subnet revise --coldkey c0 --track a=0 --track b=1 --unset-track-param b:n");
    world.close();
    assert_eq!(
        json(&ganglion, &world, &words("subnet parameters"))["tracks"][1]["params"],
        json!({})
    );
    assert_refused(&ganglion, &world, "set-track a --hotkey h2", "is retired");
    let revive = "subnet revise --coldkey c0 --track a=0.5 --track b=0.5";
    assert_refused(&ganglion, &world, revive, "cannot return");
}

#[test]
fn a_new_track_starts_with_the_subnets_least_score() {
    let world = World::changed(&[80, 20], 1, |manifest| {
        manifest.hyperparameters.revision_delay = 2;
        manifest.hyperparameters.extensions.rules = Rules::V6;
        manifest.hyperparameters.extensions.rewards.least_score = 100_000;
    })
    .eager();
    let ganglion = home(&[0]);
    let line = "subnet revise --coldkey c0 --track a=0.7 --track b=0.3 --track-least-score b=0";
    ok(&ganglion, &world, &words(line));
    world.close();
    world.close();

    let shown = json(&ganglion, &world, &words("subnet parameters"));
    assert_eq!(shown["tracks"][0]["least_score_ppm"], 100_000);
    assert_eq!(shown["tracks"][1]["least_score_ppm"], 0);
}

#[test]
fn a_refused_revision_of_tracks_is_explained_and_not_signed() {
    let ganglion = home(&[0]);
    let (old, limited) = (subnet(Rules::V3, u16::MAX), subnet(Rules::V4, 40_000));
    for (world, flags, expected) in [
        (&old, "--track a=1", "subnet revise rules=5"),
        (&limited, "--track a=1", "max_weights_limit must be 65535 with tracks"),
        (&limited, "--track a=0.5", "add up to 1"),
        (&limited, "--track a=50%", "NAME=DECIMAL"),
        (&limited, "--track a=1 --track-param z:n=1", "no track \"z\""),
        (&limited, "--track a=1 --param n=1", "cannot be used with"),
        (&limited, "--track a=1 kappa=1", "cannot be used with"),
    ] {
        assert_refused(&ganglion, world, &format!("subnet revise --coldkey c0 {flags}"), expected);
        assert_eq!(json(&ganglion, world, &words("subnet revisions"))["epoch"], 1);
    }
}

#[test]
fn commands_take_decided_revisions_of_tracks_into_account() {
    let (world, ganglion) = (subnet(Rules::V4, u16::MAX), home(&[0, 2]));
    let run = |line: &str| run_against(&ganglion, &world, &words(line));
    run("subnet revise --coldkey c0 --track a=0.7 --track b=0.3");
    world.close();

    run("subnet revise --coldkey c0 --track a=1 --track b=0 --effective 9");
    run("subnet revise --coldkey c0 --track-param a:n=8 --effective 10");
    let moved = run("set-track b --hotkey h2");
    assert!(moved.err.contains("will retire the track b"), "{moved:?}");

    for _ in 0..8 {
        world.close();
    }
    let tracks = &json(&ganglion, &world, &words("subnet parameters"))["tracks"];
    assert_eq!(tracks[0]["params"], json!({"n": 8}));
    assert_refused(&ganglion, &world, "set-track b --hotkey h2", "is retired");
}
