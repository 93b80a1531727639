use super::*;
use crate::genesis::base_manifest;
use crate::spec::Flags;

const FILE: &str = "rules = 4
event = [
  { epoch = 2, revise = { tracks.a.share = 0, tracks.c = { share = 0.7, params.n = 3 } } },
  { epoch = 5, node = 'm', track = 'c' },
  { epoch = 6, join = 'late' },
]
node = [
  { name = 'm', role = 'miner', command = ['m'], track = 'v1.5' },
  { name = 'late', role = 'miner', track = 'c', command = ['m'] },
]
assert = [{ name = 'x', metric = 'track_pay', track = 'a', comparison = '>', against = 0 }]
manifest.hyperparameters.revision_delay = 2
[manifest.tracks.'v1.5']
share = 0.3
params.limits.n = 1
[manifest.tracks.a]
share = 0.7
";

fn load(text: &str) -> Result<(Manifest, Spec), String> {
    let parsed = Spec::parse("t", text, &Flags::default());
    let spec = parsed.map_err(|error| error.to_string())?;
    let manifest = base_manifest(&spec).map_err(|error| error.to_string())?;
    crate::events::check(&spec, &manifest, Some(8)).map_err(|error| error.to_string())?;
    Ok((manifest, spec))
}

#[test]
fn tracks_reach_the_manifest_in_the_order_of_the_file() {
    let (manifest, spec) = load(FILE).unwrap();
    let tracks = manifest.extensions.tracks.tracks;

    assert_eq!(list_shares(&tracks), "The tracks are v1.5 (0.3), a (0.7).");
    assert_eq!(tracks, spec.tracks.genesis);
    assert!(spec.tracks.of("late").unwrap().params.0.contains_key("n"));
}

#[test]
fn mistakes_are_refused_at_their_line_before_anything_starts() {
    for (from, to, expected) in [
        ("rules = 4", "\nrules = 3", "t:2: rules = 3: must be 4"),
        ("share = 0.3", "share = 0.4", "manifest.tracks: must have shares that add up to 1"),
        ("a.share = 0,", "a.share = 0.1,", "t:3: event[0]: tracks must have shares"),
        ("a.share", "a.shares", "takes share, least_score, test_size and params"),
        ("{ tracks.a", "{ kappa = 1, tracks.a", "cannot change anything else"),
        ("epoch = 5", "epoch = 4", "t:4: event[1]: there is no track \"c\" in epoch 4"),
        ("track = 'c' }", "track = 'a' }", "there is no track \"a\" in epoch 5"),
        ("epoch = 6", "epoch = 3", "t:5: event[2]: there is no track"),
        ("node = 'm'", "node = 'observer'", "is not a miner"),
        ("track = 'v1.5'", "track = 'c'", "t:8: track: there is no track"),
        ("'m', role = 'miner'", "'m', role = 'validator'", "is for miners"),
        ("track = 'a'", "track = 'z'", "t:11: track: there is no track"),
        ("track = 'a',", "", "assert[0].track: is missing"),
    ] {
        let error = load(&FILE.replace(from, to)).unwrap_err();
        assert!(error.contains(expected), "{to}: {error}");
    }
}

#[test]
fn a_competition_gets_time_for_the_trials_of_every_track() {
    let text = format!("runner = 'r'\n{FILE}[competition]\ntime_limit = '2s'");
    let (manifest, _) = load(&text.replace(", command = ['m']", "")).unwrap();
    assert!(manifest.epoch_ms > 2 * 4 * 2_000);
}

#[test]
fn a_scorer_is_tried_on_every_track_of_genesis() {
    let text =
        FILE.replace("node = [", "node = [{ name = 'v', role = 'validator', command = ['s'] },");
    let mut spec = Spec::parse("t", &text, &Flags::default()).unwrap();
    spec.tracks.add_scorers(&mut spec.nodes);

    let scorers = spec.nodes.iter().filter(|node| node.role == Role::Validator);
    let tracks: Vec<_> = scorers.map(|node| &spec.tracks.of(&node.name).unwrap().name).collect();
    assert_eq!(tracks, ["v1.5", "a"]);
}
