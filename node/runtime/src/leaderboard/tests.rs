//! Tests of cards and the history, with nodes on a loopback network. Each test closes the ledger's
//! epochs itself.

use ganglion_api::ranking::{ProgressPoint, Ranking};
use ganglion_api::scoreboard::MetricValue;
use ganglion_api::{EntryId, Medians, Reported, ranking};
use ganglion_consensus::ledger::{EpochResult, ResultHeader};
use ganglion_p2p::{self as p2p, Event};
use ganglion_subnet::MinerScore;
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{
    Body, Digest, Epoch, GenesisParticipant, Item, Manifest, Rao, Role, Uid, WeightCommit,
    WeightReveal, Weights,
};
use ganglion_watchdog::WATCHDOG;
use ganglion_worker::{Better, Measure};
use tempfile::TempDir;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::card::Card;
use super::history::{POINTS_MAX, span_epochs};
use super::*;
use crate::fixture::{self, hotkey, key};
use crate::rounds::report::{Measured, Round, events};

/// Validators 1, 2 and 4 have 39, 31 and 30 % of the stake. Node 3 mines.
const VALIDATORS: [u8; 3] = [1, 2, 4];

struct Node {
    number: u8,
    reports: Reports,
    _serving: JoinSet<()>,
}

struct Subnet {
    state: Arc<State>,
    dir: TempDir,
    nodes: Vec<Node>,
    reveals: Vec<Item>,
}

impl Subnet {
    async fn new(change: impl FnOnce(&mut Manifest)) -> Self {
        let mut manifest = Manifest::clone(fixture::genesis(true).manifest());
        manifest.participants.push(GenesisParticipant {
            hotkey: hotkey(4),
            stake: Rao::new(38 * Rao::PER_UNIT),
            seed_tail: Some(fixture::element(4, 0)),
            ..manifest.participants[1].clone()
        });
        manifest.hyperparameters.commit_reveal_weights_enabled = false;
        // Surveys are a quarter of an epoch apart.
        manifest.epoch_ms = 4_000;
        change(&mut manifest);

        let state = Arc::new(State::genesis(Arc::new(manifest)).unwrap());
        let dir = tempfile::tempdir().unwrap();
        let mut subnet = Self { state, dir, nodes: Vec::new(), reveals: Vec::new() };
        for number in VALIDATORS {
            subnet.start(number).await;
        }
        subnet
    }

    async fn start(&mut self, number: u8) -> Reports {
        let address = |node: &Node| {
            let network = &node.reports.0.network;
            format!("{}/p2p/{}", network.listen_addresses()[0], network.local_peer_id())
        };
        let bootnodes = self.nodes.iter().map(address).collect();
        let config =
            p2p::Config { bootnodes, ..p2p::Config::new(key(number), *self.state.subnet()) };
        let (network, mut events) = p2p::start(config).await.unwrap();

        let dir = self.dir.path().join(number.to_string());
        std::fs::create_dir_all(&dir).unwrap();
        let view = View::new(hotkey(number), State::clone(&self.state));
        let reports = Reports::open(&dir, view, network.clone(), None);

        let mut serving = JoinSet::new();
        let this = reports.clone();
        serving.spawn(async move {
            while let Some(event) = events.recv().await {
                let Event::Request { request, token, .. } = event else { continue };
                let response = match request.request {
                    Some(Request::Extension(asked)) => {
                        let mut answer = proto::ExtensionResponse::default();
                        answer.card = asked.card.map(|asked| this.answer(&asked));
                        Response::Extension(answer)
                    }
                    // A survey connects by asking for the status.
                    _ => Response::Status(proto::Status::default()),
                };
                network.respond(token, proto::Response { response: Some(response) });
            }
        });
        self.nodes.push(Node { number, reports: reports.clone(), _serving: serving });
        reports
    }

    /// Returns what a validator signs in the open epoch, and keeps a reveal for the next.
    fn weights(&mut self, number: u8) -> Item {
        let (subnet, signer, epoch) =
            (*self.state.subnet(), hotkey(number), self.state.next_epoch());
        let (seq, entries) = (epoch.get(), vec![(2, 65_535)]);
        let task_preimage = fixture::element(number, seq);
        if !self.state.hyperparameters().commit_reveal_weights_enabled {
            let weights = Weights { signer, mechid: 0, epoch, seq, entries, task_preimage };
            return Item::sign(subnet, Body::Weights(weights), &key(number));
        }

        let reveal = WeightReveal {
            signer,
            mechid: 0,
            epoch,
            seq,
            committer: signer,
            entries,
            score_root: Digest::new([1; 32]),
            salt: Digest::new([2; 32]),
            task_preimage,
            sheet: Vec::new(),
        };
        let commitment = reveal.commitment(&subnet);
        self.reveals.push(Item::sign(subnet, Body::WeightReveal(reveal), &key(number)));
        let commit = WeightCommit { signer, mechid: 0, epoch, seq, commitment };
        Item::sign(subnet, Body::WeightCommit(commit), &key(number))
    }

    /// Runs a round in which the validators give the miner these scores, and a tenth as its loss.
    fn round(&mut self, scores: [i64; 3], publishes: bool) {
        let epoch = self.state.next_epoch();
        let mut items = std::mem::take(&mut self.reveals);
        if publishes {
            items.extend(VALIDATORS.map(|number| self.weights(number)));
        }
        let next = fixture::close(&self.state, items).state;

        for (node, score) in self.nodes.iter().zip(scores) {
            let value = score as f64 / 10.0;
            let loss =
                Measure { name: "loss".into(), unit: "".into(), better: Better::Lower, value };
            let measured =
                Measured { score, metrics: vec![loss], is_complete: true, ..Measured::default() };
            let mut round = Round::new(&self.state, Some(Role::Validator));
            round.made(1);
            round.scored(1);
            round.miner_answered(&hotkey(3), 1);
            round.miner_measured(hotkey(3), measured);

            let view = &node.reports.0.view;
            view.rounds().open(round);
            events::on_scores(
                view,
                &[MinerScore { hotkey: hotkey(3), tasks: 1, score, average: 0 }],
            );
            view.update(|now| now.state = Arc::clone(&next));
            events::finish(view, epoch, || 2);
            node.reports.update_averages(&next, None);
        }
        self.state = next;
    }

    fn card(&self) -> Card {
        let answer = self.nodes[0].reports.answer(&proto::CardRequest::default());
        Card::read(&answer.card, |_| true).unwrap()
    }

    fn rounds_in_card(&self) -> u32 {
        self.card().miners.values().map(|miner| miner.rounds).sum()
    }

    /// Returns a node's ranking once all the stake reports, with at least `points` in its history.
    async fn ranking(&self, node: &Reports, points: usize) -> Ranking {
        let started = Instant::now();
        loop {
            let reported = node.surveyed().await;
            let track = TrackState::active(&self.state).next().unwrap();
            let unpaid = EpochResult { header: ResultHeader::default(), rows: Vec::new() };
            let found = ranking(&self.state, track, &unpaid, &reported);
            let stored = reported.tracks[&track.id].history.iter();
            let agreed = stored.filter(|point| point.reporting_stake_ppm == 1_000_000).count();
            if found.reporting_stake_ppm == 1_000_000 && agreed >= points {
                return found;
            }
            assert!(started.elapsed() < WATCHDOG, "{found:?}");
            sleep(Duration::from_millis(50)).await;
        }
    }

    async fn record_points(&self) {
        let recording = self.nodes.iter().map(|node| async {
            self.ranking(&node.reports, 0).await;
            node.reports.record_points().await;
        });
        futures::future::join_all(recording).await;
    }
}

#[tokio::test]
async fn after_all_nodes_restart_a_new_observer_shows_the_same_metrics_and_curve() {
    let mut subnet = Subnet::new(|_| {}).await;
    for score in [200_000, 900_000] {
        (0..16).for_each(|_| subnet.round([score; 3], true));
        subnet.record_points().await;
    }
    let before = subnet.ranking(&subnet.nodes[0].reports, 2).await;
    let curve: Vec<_> = before.history.iter().map(|point| point.score_ppm / 100_000).collect();
    assert_eq!(curve, [2, 6]);
    assert_eq!(before.miners[0].metrics[0].name, "loss");

    for node in std::mem::take(&mut subnet.nodes) {
        subnet.start(node.number).await;
    }
    let observer = subnet.start(9).await;
    assert_eq!(subnet.ranking(&observer, 2).await, before);
}

#[tokio::test]
async fn liars_with_30_percent_of_the_stake_move_no_figure_outside_the_honest_range() {
    let lying = [0, 1_000_000].map(|lie| async move {
        let mut subnet = Subnet::new(|_| {}).await;
        (0..16).for_each(|_| subnet.round([400_000, 500_000, lie], true));
        subnet.record_points().await;
        let invented = Curve(vec![point(3, lie as u32), point(16, lie as u32)]);
        lock(&subnet.nodes[2].reports.0.history).insert(0, invented);

        let observer = subnet.start(9).await;
        subnet.ranking(&observer, 1).await
    });

    for seen in futures::future::join_all(lying).await {
        let miner = &seen.miners[0];
        assert!((400_000..=500_000).contains(&miner.score_ppm.unwrap()), "{seen:?}");
        assert!((40_000.0..=50_000.0).contains(&details::measure(&miner.metrics[0]).value));
        let [only] = &seen.history[..] else { panic!("{seen:?}") };
        assert!((400_000..=500_000).contains(&only.score_ppm) && only.epoch == 16, "{seen:?}");
    }
}

#[tokio::test]
async fn no_card_reflects_a_round_after_the_last_published_weights() {
    let mut subnet = Subnet::new(|manifest| manifest.hyperparameters.weights_rate_limit = 3).await;
    let rounds = [true, false, false, true, false].map(|publishes| {
        subnet.round([500_000; 3], publishes);
        subnet.rounds_in_card()
    });
    assert_eq!(rounds, [1, 1, 1, 4, 4]);
}

#[tokio::test]
async fn no_card_reflects_a_round_whose_weights_are_only_committed() {
    let mut subnet =
        Subnet::new(|it| it.hyperparameters.commit_reveal_weights_enabled = true).await;
    let rounds = [true, true, false, false].map(|publishes| {
        subnet.round([500_000; 3], publishes);
        subnet.rounds_in_card()
    });
    assert_eq!(rounds, [0, 1, 2, 2]);
}

#[tokio::test]
async fn new_test_data_restarts_the_averages() {
    let mut subnet = Subnet::new(|_| {}).await;
    (0..3).for_each(|_| subnet.round([500_000; 3], true));
    subnet.nodes[0].reports.update_averages(&subnet.state, Some("abc".into()));
    subnet.round([100_000; 3], true);
    assert_eq!((subnet.rounds_in_card(), subnet.card().data.as_deref()), (1, Some("abc")));

    subnet.nodes[0].reports.update_averages(&subnet.state, Some(String::new()));
    assert_eq!((subnet.rounds_in_card(), subnet.card().data), (0, None));
}

#[tokio::test]
async fn a_validator_that_has_stopped_scoring_stops_reporting() {
    let mut subnet = Subnet::new(|manifest| manifest.hyperparameters.activity_cutoff = 10).await;
    subnet.round([500_000; 3], true);
    let rounds = [16, 2].map(|idle| {
        (0..idle).for_each(|_| subnet.state = fixture::close(&subnet.state, Vec::new()).state);
        subnet.nodes[0].reports.update_averages(&subnet.state, None);
        subnet.rounds_in_card()
    });
    assert_eq!(rounds, [1, 0]);
}

#[tokio::test]
async fn an_average_reaches_a_steady_score_exactly() {
    let mut subnet = Subnet::new(|_| {}).await;
    subnet.round([499_990; 3], true);
    (0..12).for_each(|_| subnet.round([500_000; 3], true));
    let ranking = subnet.ranking(&subnet.nodes[0].reports, 0).await;
    assert_eq!(ranking.miners[0].score_ppm, Some(500_000));
}

#[tokio::test]
async fn an_infinite_value_in_the_history_of_0_6_0_is_not_shown() {
    let mut subnet = Subnet::new(|_| {}).await;
    (0..48).for_each(|_| subnet.round([500_000; 3], true));

    let stored = [(8, 1e30), (24, -1.06e28), (40, 48.0)].map(|(epoch, value)| {
        let loss = Measure { name: "loss".into(), unit: "".into(), better: Better::Lower, value };
        let mut point = point(epoch, 400_000);
        point.reporting_stake_ppm = 1_000_000;
        point.metrics.extend(details::metric_value(loss));
        point
    });
    for node in &subnet.nodes {
        lock(&node.reports.0.history).insert(0, Curve(stored.to_vec()));
    }

    let observer = subnet.start(9).await;
    for node in [&subnet.nodes[0].reports, &observer] {
        let history = subnet.ranking(node, 3).await.history;
        assert_eq!(Vec::from_iter(history.iter().map(|point| point.metrics.len())), [0, 0, 1, 1]);
    }
}

#[test]
fn a_ruined_mean_on_a_card_is_hidden_but_a_large_metric_is_not() {
    let mut reported = Reported::default();
    for (uid, values) in [(1, [1.06e28, 1e25]), (2, [48.0, 1e23]), (3, [0.0, 0.0])] {
        let metrics = ["psnr", "operations"].into_iter().zip(values).filter_map(|(name, value)| {
            MetricValue::new(name.into(), String::new(), "higher".into(), value)
        });
        let medians = Medians { metrics: metrics.collect(), ..Medians::default() };
        reported.entries.insert(EntryId::Live(Uid::new(uid), Epoch::new(0)), medians);
    }

    ruined::hide_ruined_means(&mut reported);
    let names = reported.entries.values().flat_map(|entry| &entry.metrics).map(|it| &it.name);
    assert_eq!(Vec::from_iter(names), ["operations", "psnr", "operations", "psnr", "operations"]);
}

fn point(epoch: u64, score_ppm: u32) -> ProgressPoint {
    ProgressPoint { epoch, score_ppm, ..ProgressPoint::default() }
}

#[test]
fn a_long_history_is_bounded_keeps_its_best_and_passes_to_new_validators() {
    const LAST: u64 = 1_200 * POINT_EPOCHS;
    let mut founders = Curve::default();
    for epoch in (POINT_EPOCHS..=LAST).step_by(POINT_EPOCHS as usize) {
        founders.record(point(epoch, if epoch == 112 { 900_000 } else { 100_000 }));
        assert!(founders.0.len() <= POINTS_MAX);
    }
    assert_eq!(founders.0.len() as u64, LAST / span_epochs(LAST) + 1);
    assert_eq!((founders.0[0].epoch, founders.0[0].score_ppm), (112, 900_000));

    let mut newcomer = Curve::default();
    newcomer.merge(&[(founders.0.clone(), 3)], 10, LAST);
    assert_eq!(newcomer, Curve::default(), "a third of the stake is too little");
    newcomer.merge(&[(founders.0.clone(), 7)], 10, LAST);
    assert_eq!(newcomer, founders);
    newcomer.merge(&[(vec![point(112, 0)], 6)], 10, LAST);
    assert_eq!(newcomer, founders, "two thirds may not replace a point");
    newcomer.merge(&[], 10, 1_000);
    assert_eq!(newcomer, founders, "syncing again loses nothing");
}

#[test]
fn a_miners_own_scores_survive_a_restart_and_are_bounded() {
    let dir = tempfile::tempdir().unwrap();
    let open = || OwnScores::open(dir.path().join(OWN_FILE));
    open().add(&(1..=600).map(|epoch| (Epoch::new(epoch), 0.25)).collect::<Vec<_>>());
    open().add(&[(Epoch::new(601), 0.75)]);

    let scores: Vec<_> = open().all().iter().map(|row| (row.epoch, row.score)).collect();
    assert_eq!((scores.len(), &scores[510..]), (512, &[(600, 0.25), (601, 0.75)][..]));
}
