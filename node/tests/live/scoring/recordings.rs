//! Compares what validators make of scorer replies with the recordings of release 0.6.0.
//!
//! Nodes of different releases mark each other's sheets, so a sheet that differs costs an honest
//! validator its pay. `node/tests/fixtures/scoring/README.md` describes the files.

use std::fmt::Write as _;
use std::path::Path;

use ganglion_subnet::MinerScore;
use ganglion_types::extensions::Rules;
use ganglion_types::marking::Lines;
use ganglion_types::op::PowChallenge;
use ganglion_types::{Body, Canonical as _, Digest, Item, Manifest, Operation, Sheet};
use serde_json::{Value, json};

use super::answers::{Random, TASKS, fingerprint};
use super::settings::{
    self, ALL_RULES, MINERS, competition, leader_rule, marking, plain_weights, round_format_1,
    shared_answers, tracks,
};
use super::subnet::{Observed, Scorer, Subnet};
use crate::support::world;

const VALIDATORS: u8 = 3;
/// The unusual answers that every scorer can meet.
const UNUSUAL: &[&str] = &["missing", "missing", "defer", "invalid", "raise", "error"];

/// A kind of subnet, and the replies that its scorer gives.
#[derive(Clone, Copy)]
struct Mode {
    name: &'static str,
    /// The oldest rules that have this mode.
    since: Rules,
    epochs: u64,
    stakes: [u64; VALIDATORS as usize],
    scorer: Scorer,
    unusual: &'static [&'static str],
    /// Whether the scorer returns errors for all answers from the middle of the fifth round on.
    has_outage: bool,
    /// Whether the last miner's answers crash the scorer in the last two rounds.
    has_crash: bool,
    settings: &'static [fn(&mut Manifest)],
}

const LIVE: Mode = Mode {
    name: "live",
    since: Rules::V1,
    epochs: 8,
    stakes: [10, 10, 10],
    scorer: Scorer::PLAIN,
    unusual: UNUSUAL,
    has_outage: true,
    has_crash: false,
    settings: &[],
};

impl Mode {
    fn manifest(self, rules: Rules) -> Manifest {
        let mut manifest = settings::manifest(&self.stakes, rules);
        self.settings.iter().for_each(|setting| setting(&mut manifest));
        manifest
    }

    /// Besides random answers, each run has a round without any, and one in which all score 0.
    fn answers(self, rules: Rules, epoch: u64, validator: usize, miner: u8) -> Option<Vec<String>> {
        let label = format!("{} {rules:?} {epoch} {miner}", self.name);
        let is_switched_off = Random::new(&label).below(10) == 0;
        let mut random = Random::new(&format!("{label} {validator}"));
        if epoch == 3 || is_switched_off || random.below(20) == 0 {
            return None;
        }

        let mut answers = random.answers(self.unusual);
        if epoch == 4 {
            answers.fill("0 a".into());
        }
        if epoch == 5 && self.has_outage {
            answers[TASKS / 2..].fill("error a".into());
        }
        if epoch + 1 >= self.epochs && self.has_crash && miner + 1 == VALIDATORS + MINERS {
            answers[1] = "crash a".into();
        }
        Some(answers)
    }

    fn record(self, rules: Rules) -> String {
        let manifest = self.manifest(rules);
        let is_competition = manifest.hyperparameters.extensions.competition.is_some();
        let script = |epoch, validator, miner| self.answers(rules, epoch, validator, miner);
        let mut subnet = Subnet::start(manifest, self.scorer, &script);

        let mut text = format!("# rules {rules:?}\n");
        for epoch in 1..=self.epochs {
            subnet.set_weights(&weigh_result(epoch).to_string());
            if is_competition && (2..=4).contains(&epoch) {
                submit_entry(&mut subnet, VALIDATORS + epoch as u8);
            }
            for (validator, observed) in subnet.run_epoch().iter().enumerate() {
                for line in describe(&subnet, observed) {
                    writeln!(text, "{epoch}.{validator} {line}").unwrap();
                }
            }
            writeln!(text, "{epoch} cut {}", fingerprint(subnet.state().head().as_bytes()))
                .unwrap();
        }
        text
    }

    fn check(self) {
        let runs = ALL_RULES.into_iter().filter(|rules| *rules >= self.since);
        let actual: String = runs.map(|rules| self.record(rules)).collect();

        let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/scoring");
        let path = dir.join(format!("{}.txt", self.name));
        if std::env::var_os("GANGLION_RECORD").is_some() {
            std::fs::write(&path, &actual).unwrap();
        }
        let recorded = std::fs::read_to_string(&path).unwrap();
        for (number, (actual, recorded)) in actual.lines().zip(recorded.lines()).enumerate() {
            assert_eq!(actual, recorded, "line {} of {}", number + 1, path.display());
        }
        assert_eq!(actual.lines().count(), recorded.lines().count());
    }
}

fn submit_entry(subnet: &mut Subnet<'_>, miner: u8) {
    let state = subnet.state();
    let commitment = Digest::new([miner; 32]);
    let hotkey = world::hotkey(miner);
    let work = PowChallenge::for_submission(state.subnet(), &hotkey, 0, &commitment, 1);
    let difficulty = 2 * state.submission_difficulty().unwrap();
    let pow_nonce = (0..).find(|nonce| work.is_solved_by(*nonce, difficulty)).unwrap();
    let entry = Operation::Submit { commitment, size: 1, pow_nonce };
    subnet.submit(miner, entry);
}

/// What `weigh` returns: new weights, the last ones again, none at all, or an invalid result.
fn weigh_result(epoch: u64) -> Value {
    let address = |miner| world::hotkey(miner).to_string();
    match epoch {
        1 | 6 => json!({"weights": null}),
        4 => json!({"weights": {}}),
        7 => json!({"weights": {"a stranger": 1}}),
        _ => json!({"weights": {address(3): epoch, address(5): 0.5}}),
    }
}

fn describe(subnet: &Subnet<'_>, observed: &Observed) -> Vec<String> {
    let score = |MinerScore { hotkey, tasks, score, average }: &MinerScore| {
        format!(" {}:{tasks}/{score}/{average}", subnet.state().uid_of(hotkey).unwrap())
    };
    let scores = observed.scores.as_ref().map(|all| all.iter().map(score).collect::<String>());
    let mut lines = vec![scores.map_or("void".into(), |scores| format!("scores{scores}"))];

    for call in observed.weighed.lines() {
        let call: Value = serde_json::from_str(call).unwrap();
        let means = call["params"]["miners"].as_array().unwrap().iter().map(|it| &it["score"]);
        lines.push(format!("weigh {}", json!(Vec::from_iter(means))));
    }
    lines.extend(observed.weights.iter().map(describe_weights));
    lines
}

fn describe_weights(item: &Item) -> String {
    let (seq, entries, sheet) = match item.body() {
        Body::Weights(body) => (body.seq, &body.entries, None),
        Body::WeightReveal(body) => (body.seq, &body.entries, Sheet::decode(&body.sheet).ok()),
        other => panic!("{other:?}"),
    };
    let mut text = format!("item {} flags {:02b}", fingerprint(&item.to_bytes()), seq >> 62);
    for (uid, weight) in entries {
        write!(text, " {uid}:{weight}").unwrap();
    }

    let Some(sheet) = sheet else { return text };
    let hex = |lines: &Lines| ganglion_types::ids::hex(&lines.scores);
    if let Some(own) = &sheet.own {
        write!(text, " own {}", hex(own)).unwrap();
    }
    for marks in &sheet.marks {
        write!(text, " marks {}:{}", marks.author, hex(&marks.lines)).unwrap();
    }
    text
}

#[test]
fn live_rounds_are_scored_as_recorded() {
    LIVE.check();
}

#[test]
fn plain_weights_in_round_format_1_are_as_recorded() {
    let unusual = &["missing", "withheld", "defer", "raise", "error"];
    let scorer = Scorer { missing: "null", ..Scorer::PLAIN };
    Mode { name: "plain", unusual, scorer, settings: &[plain_weights, round_format_1], ..LIVE }
        .check();
}

#[test]
fn a_small_validator_shares_the_scores_of_equal_answers_as_recorded() {
    let scorer = Scorer { missing: "0.25", ..Scorer::PLAIN };
    Mode { name: "shared", stakes: [10, 10, 3], scorer, settings: &[shared_answers], ..LIVE }
        .check();
}

#[test]
fn a_sampling_scorer_disqualifies_as_recorded() {
    // The order of its tasks is random, so errors would not repeat.
    let unusual = &[
        "missing", "missing", "defer", "defer", "reject", "reject", "raise", "invalid", "cheat",
        "cheat", "missing", "missing", "defer", "void",
    ];
    let scorer = Scorer { features: r#"["sampling"]"#, ..Scorer::PLAIN };
    Mode { name: "sampling", unusual, scorer, has_outage: false, ..LIVE }.check();
}

#[test]
fn a_scorer_with_weigh_sets_weights_as_recorded() {
    let scorer = Scorer { features: r#"["weigh"]"#, missing: "null" };
    Mode { name: "weigh", scorer, settings: &[shared_answers], ..LIVE }.check();
}

#[test]
fn the_leader_rule_gets_the_recorded_weights() {
    Mode { name: "leader", settings: &[leader_rule], ..LIVE }.check();
}

#[test]
fn sheets_are_as_recorded() {
    Mode { name: "marking", settings: &[marking], ..LIVE }.check();
}

#[test]
fn sheets_with_shared_withheld_and_disqualified_answers_are_as_recorded() {
    let unusual = &["missing", "withheld", "defer", "raise", "error", "reject", "cheat"];
    let scorer = Scorer { features: r#"["probes"]"#, missing: "0.25" };
    let settings: &[fn(&mut Manifest)] = &[marking, shared_answers, round_format_1];
    Mode { name: "marking-probes", stakes: [10, 10, 3], unusual, scorer, settings, ..LIVE }.check();
}

#[test]
fn tracks_are_scored_as_recorded() {
    Mode { name: "tracks", since: Rules::V4, settings: &[tracks, shared_answers], ..LIVE }.check();
}

#[test]
fn sheets_of_tracks_are_as_recorded() {
    Mode { name: "marking-tracks", since: Rules::V4, settings: &[tracks, marking], ..LIVE }.check();
}

#[test]
fn a_bar_enters_the_sheets_as_recorded() {
    let mode = Mode { name: "bar", since: Rules::V4, epochs: 7, has_crash: true, ..LIVE };
    Mode { unusual: &["missing"], has_outage: false, settings: &[marking], ..mode }.check();
}

#[test]
fn a_competition_is_evaluated_as_recorded() {
    Mode { name: "competition", epochs: 12, settings: &[competition], ..LIVE }.check();
}
