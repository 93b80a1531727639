//! Gives the same replies to `ganglion dev` and to a validator, and expects the same scores.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ganglion_consensus::ledger::State;
use ganglion_package::Installed;
use ganglion_play::{Entry, Lineup, Player};
use ganglion_types::{Manifest, Uid};
use ganglion_worker::Program;

use super::answers::Random;
use super::settings::{self, MINERS};
use super::subnet::{Scorer, Subnet};
use crate::support::world;

const MINER: &str = include_str!("miner.sh");
const SEEDS: u64 = 64;
/// The subnet has a single validator, at uid 0.
const MINER_UIDS: std::ops::RangeInclusive<u8> = 1..=MINERS;

/// A subnet with random settings, and each miner's answers.
#[derive(Debug)]
struct Case {
    manifest: Manifest,
    scorer: Scorer,
    answers: BTreeMap<u8, Vec<String>>,
}

/// Each miner's score in millionths, and its share of the pay from 0 to 1.
type Results = BTreeMap<u8, (i64, f64)>;

impl Case {
    fn draw(seed: u64) -> Self {
        let mut random = Random::new(&format!("dev {seed}"));
        let rules = random.pick(&settings::ALL_RULES);
        let mut manifest = settings::manifest(&[10], rules);
        manifest.task.score_power = random.pick(&[1, 2]);

        let features = random.pick(&["[]", r#"["sampling"]"#, r#"["probes"]"#, r#"["weigh"]"#]);
        let scorer = Scorer { features, missing: random.pick(&["0", "0", "null", "0.25"]) };
        let has_weigh = features.contains("weigh");
        let mut optional: Vec<fn(&mut Manifest)> =
            vec![settings::shared_answers, settings::round_format_1, settings::leader_rule];
        if !has_weigh {
            optional.push(settings::marking);
            optional.push(settings::tracks);
        }
        for setting in optional {
            // Some settings exclude each other, or need newer rules.
            let mut changed = manifest.clone();
            setting(&mut changed);
            if random.below(3) == 0 && State::genesis(Arc::new(changed.clone())).is_ok() {
                manifest = changed;
            }
        }

        let mut unusual = vec!["missing", "defer", "invalid", "raise", "error", "reject", "cheat"];
        if random.below(8) == 0 {
            unusual.push("void");
        }
        let answers = MINER_UIDS.map(|miner| (miner, random.answers(&unusual))).collect();
        Self { manifest, scorer, answers }
    }

    fn in_a_subnet(&self) -> Results {
        let script = |_, _, miner| self.answers.get(&miner).cloned();
        let mut subnet = Subnet::start(self.manifest.clone(), self.scorer, &script);
        subnet.set_weights(r#"{"weights":null}"#);
        let scores = subnet.run_epoch().remove(0).scores.unwrap_or_default();
        // The weights of that round are revealed in the next epoch.
        subnet.run_epoch();

        let weights = subnet.state().weights(Uid::new(0));
        let total: f64 = weights.iter().map(|(_, weight)| f64::from(*weight)).sum();
        let result = |miner: u8| {
            let score = scores.iter().find(|score| score.hotkey == world::hotkey(miner));
            let weight = weights.iter().find(|(uid, _)| *uid == u16::from(miner));
            let share = weight.map_or(0.0, |(_, weight)| f64::from(*weight) / total);
            (miner, (score.map_or(0, |score| score.score), share))
        };
        MINER_UIDS.map(result).collect()
    }

    fn in_dev(&self) -> Results {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("weights"), "{\"weights\":null}\n").unwrap();
        let mut installed = Installed::default();
        installed.dir = dir.path().into();

        let mut lineup = Lineup::of_package(self.manifest.clone(), &installed, None);
        lineup.default_scorer(|_| Program::new(self.scorer.command(dir.path())));
        lineup.players = self.answers.keys().map(|miner| self.player(*miner)).collect();
        lineup.is_whole = true;
        lineup.time = Duration::ZERO;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let tables = runtime.block_on(lineup.play(&mut ())).unwrap();

        let mut results = Results::new();
        for table in tables {
            let notes = table.json()["notes"].to_string();
            for row in table.json()["miners"].as_array().unwrap() {
                let miner = row["name"].as_str().unwrap().parse().unwrap();
                let score = (row["score"].as_f64().unwrap() * 1e6).round() as i64;
                let is_void = self.answers.values().flatten().any(|it| it.starts_with("void"));
                let has_cheated = self.answers[&miner].iter().any(|it| it.starts_with("cheat"));
                let has_findings =
                    ["sampling", "probes"].iter().any(|it| self.scorer.features.contains(it));
                if has_cheated && has_findings && !is_void {
                    let note = format!("{miner} got no score in at least one round: disqualified");
                    assert!(notes.contains(&note), "{notes}");
                }
                results.insert(miner, (score, row["share"].as_f64().unwrap()));
            }
        }
        results
    }

    fn player(&self, miner: u8) -> Player {
        let mut command = Vec::from(["/bin/sh", "-c", MINER, "sh"].map(String::from));
        command.extend(self.answers[&miner].clone());
        let player = Player::new(&miner.to_string(), Entry::Worker(Program::new(command)), false);

        let genesis = &self.manifest.extensions.tracks;
        let id = genesis.miners.get(&world::hotkey(miner)).copied();
        let track = genesis.tracks.get(id.unwrap_or(genesis.tracks.default_id()));
        Player { track: track.map(|track| track.name.clone()), ..player }
    }

    /// Whether one round's weights are already the shares at which the pay settles.
    fn pays_by_weights(&self) -> bool {
        let rules = &self.manifest.hyperparameters;
        rules.marking.is_none()
            && rules.extensions.payout.is_none()
            && self.manifest.extensions.tracks.tracks.is_empty()
            && !self.scorer.features.contains("weigh")
    }
}

#[test]
fn dev_gives_the_same_scores_as_a_validator() {
    let mut scored = 0;
    for seed in 0..SEEDS {
        let case = Case::draw(seed);
        let paid = case.in_a_subnet();
        let shown = case.in_dev();
        for miner in MINER_UIDS {
            let context = format!("seed {seed}, miner {miner}: {shown:?} and {paid:?} in {case:?}");
            assert_eq!(shown[&miner].0, paid[&miner].0, "{context}");
            if case.pays_by_weights() {
                assert!((shown[&miner].1 - paid[&miner].1).abs() < 1e-3, "{context}");
            }
            scored += u64::from(paid[&miner].0 > 0);
        }
    }
    assert!(scored > SEEDS * u64::from(MINERS) / 2, "only {scored} miners had a score");
}
