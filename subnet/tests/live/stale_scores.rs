//! Stale scores earn nothing, and their expiry lets no minority decide pay.

use ganglion_consensus::ledger::{EpochResult, ResultRow};
use ganglion_subnet::participant::LOCAL_SCORES;
use ganglion_subnet::scoring::Weighing;
use ganglion_subnet::supplied::Supplied;
use ganglion_subnet::{Freshness, Input};
use ganglion_types::extensions::Rules;
use ganglion_types::{
    Body, Canonical as _, Change, Competition, Digest, Epoch, Item, Manifest, Marking, Operation,
    PayoutRules, RegistryOp, Uid, sign,
};

use crate::cluster::{Cluster, EPOCH_MS, key, manifest};
use crate::revision::submit_op;

const CUTOFF: u64 = 4;
/// The last epoch in which every scorer works.
const LAST: u64 = 3;
/// An epoch by which the scores of `LAST` are out of force.
const ENDED: u64 = LAST + 2 * CUTOFF + 1;
/// Three validators precede the two miners.
const MINERS: [u16; 2] = [3, 4];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Kind {
    Plain,
    Hidden,
    /// With commit-reveal, but no vacant uid.
    Full,
    Marked,
    External,
}

fn described(stakes: [u64; 3], kind: Kind, version: Rules) -> Manifest {
    let mut manifest = manifest(&stakes, 2);
    manifest.task.batch_size = 4;
    let rules = &mut manifest.hyperparameters;
    rules.activity_cutoff = CUTOFF;
    rules.bonds_moving_avg = 0;
    rules.revision_delay = 2;
    rules.commit_reveal_weights_enabled = kind != Kind::Plain;
    rules.marking = (kind == Kind::Marked).then(|| Marking::for_batch(4));
    rules.extensions.external_weights = kind == Kind::External;
    rules.extensions.rules = version;
    if kind == Kind::Full {
        (rules.max_allowed_uids, rules.max_validators) = (5, 3);
    }
    manifest
}

/// A subnet of two flawless miners, after epoch `LAST`.
fn working(stakes: [u64; 3], kind: Kind, version: Rules) -> Cluster {
    let mut cluster = Cluster::new(83, described(stakes, kind, version), &[100, 100], 0);
    if kind == Kind::External {
        (0..3).for_each(|at| supply(&mut cluster, at, &MINERS, LAST + CUTOFF));
    }
    assert_eq!(paid(&mut cluster, LAST), [true, true]);
    cluster
}

fn supply(cluster: &mut Cluster, at: usize, miners: &[u16], valid_until: u64) {
    let values = miners.iter().map(|uid| (cluster.nodes[usize::from(*uid)].hotkey, 1));
    let vector = Supplied::new(values, Epoch::new(valid_until));
    cluster.give(at, Input::Supply(vector));
}

fn result(cluster: &mut Cluster, epoch: u64) -> &EpochResult {
    assert!(cluster.run_to_epoch(&[0], epoch, 3 * epoch * EPOCH_MS));
    &cluster.host(0).results[&epoch]
}

fn row(cluster: &mut Cluster, epoch: u64, uid: u16) -> &ResultRow {
    result(cluster, epoch).row(Uid::new(uid)).unwrap()
}

fn paid(cluster: &mut Cluster, epoch: u64) -> [bool; 2] {
    MINERS.map(|uid| !row(cluster, epoch, uid).paid.is_zero())
}

/// Makes validator 2 favour miner 3.
fn bias(cluster: &mut Cluster) {
    cluster.workers.overruns = [((4, 2), EPOCH_MS / 5)].into();
    supply(cluster, 2, &[3], 1_000);
}

/// Asserts up to epoch `end` that a biased validator with 2 % gains next to nothing.
fn assert_outweighed(cluster: &mut Cluster, end: u64) {
    for epoch in cluster.state(0).epoch().get()..=end {
        let [own, favoured, other] = [2, 3, 4].map(|uid| row(cluster, epoch, uid).paid.get());
        assert!(favoured * 95 <= other * 100, "epoch {epoch}: {favoured} and {other}");
        assert!(own * 40 < result(cluster, epoch).header.emitted.get(), "epoch {epoch}");
    }
}

fn restart(cluster: &mut Cluster, at: usize) {
    cluster.kill(at);
    cluster.start(at);
}

/// Restarts a validator with these changes to the row that dates its averages.
fn redate(cluster: &mut Cluster, at: usize, change: fn(&mut Vec<u8>)) {
    cluster.kill(at);
    let bytes = cluster.disk(at).local.get_mut(LOCAL_SCORES).unwrap();
    let trailer = bytes.split_off(bytes.len() - 28);
    let mut date = bytes.split_off(bytes.len() - 40);
    change(&mut date);
    bytes.extend([date, trailer].concat());
    cluster.start(at);
}

#[test]
fn a_dead_scorer_ends_the_pay_despite_restarts_until_it_is_repaired() {
    for kind in [Kind::Plain, Kind::Hidden, Kind::Marked] {
        let mut cluster = working([40, 35, 25], kind, Rules::V3);
        cluster.workers.without_tasks = [2].into();
        cluster.workers.without_scores = [2].into();
        for epoch in LAST..ENDED + CUTOFF {
            assert_eq!(paid(&mut cluster, epoch), [true, true]);
            let own = row(&mut cluster, epoch, 2);
            assert!(epoch > LAST + CUTOFF + 1 || own.active, "{kind:?} {epoch}");
            assert!(epoch < ENDED || own.paid.is_zero(), "{kind:?} {epoch}");
            if epoch % 5 == 0 {
                restart(&mut cluster, 2);
            }
        }
        cluster.workers.without_tasks.clear();
        cluster.workers.without_scores.clear();
        assert!(row(&mut cluster, ENDED + CUTOFF + 4, 2).active, "{kind:?}");
    }
}

#[test]
fn rounds_that_a_miner_takes_from_the_scorer_do_not_end_the_pay() {
    for kind in [Kind::Plain, Kind::Marked] {
        let mut cluster = working([40, 35, 25], kind, Rules::V4);
        cluster.workers.without_tasks = [2].into();
        for epoch in LAST..=ENDED {
            assert!(row(&mut cluster, epoch, 2).active, "{kind:?} {epoch}");
            cluster.give(2, Input::RoundExcused);
        }
        assert!(!row(&mut cluster, ENDED + 2 * CUTOFF + 3, 2).active, "{kind:?}");
    }
}

#[test]
fn averages_of_an_older_release_expire_too() {
    let mut cluster = working([40, 35, 25], Kind::Plain, Rules::V3);
    cluster.workers.without_tasks = [2].into();
    redate(&mut cluster, 2, Vec::clear);
    assert_eq!([ENDED - 1, ENDED].map(|epoch| row(&mut cluster, epoch, 2).active), [true, false]);
}

fn lone_signer(version: Rules) {
    for kind in [Kind::Plain, Kind::Hidden, Kind::Full, Kind::Marked, Kind::External] {
        let mut cluster = working([49, 49, 2], kind, version);
        bias(&mut cluster);
        cluster.workers.without_scores = [0].into();
        assert_outweighed(&mut cluster, LAST + 1);
        cluster.workers.without_tasks = [1].into();
        assert_outweighed(&mut cluster, ENDED + 1);
        restart(&mut cluster, 1);
        let end = ENDED + 2 * CUTOFF;
        assert_outweighed(&mut cluster, end);

        let keeps = version < Rules::V4 && matches!(kind, Kind::Plain | Kind::Full);
        assert_eq!(paid(&mut cluster, end), [keeps; 2], "{kind:?}");
        let header = &result(&mut cluster, end).header;
        let burned = (header.extensions.burned_pay.get() + 100) * 100 / header.emitted.get();
        assert_eq!(burned, if version < Rules::V4 { 0 } else { 50 });

        cluster.workers.without_scores.clear();
        cluster.workers.without_tasks.clear();
        (0..2).for_each(|at| supply(&mut cluster, at, &MINERS, 1_000));
        assert_eq!(paid(&mut cluster, end + 3), [true, true]);
    }
}

#[test]
fn a_lone_signer_is_outvoted_or_else_the_weights_are_kept() {
    lone_signer(Rules::V3);
}

#[test]
fn rules_4_burn_the_miners_part_that_a_lone_signer_would_decide() {
    lone_signer(Rules::V4);
}

#[test]
fn an_inactive_validator_returns_to_outvote_what_has_become_a_minority() {
    let mut cluster = working([45, 40, 15], Kind::Hidden, Rules::V3);
    cluster.workers.without_scores = [0].into();
    assert!(!row(&mut cluster, ENDED, 0).active);
    cluster.workers.without_scores = [0, 1].into();
    assert_eq!(paid(&mut cluster, ENDED + 2 * CUTOFF), [false, false]);
}

#[test]
fn exactly_half_of_the_stake_does_not_decide_alone() {
    for (version, keeps) in [(Rules::V3, true), (Rules::V4, false)] {
        let mut cluster = working([25, 25, 50], Kind::Hidden, version);
        cluster.workers.without_scores = [0, 1].into();
        assert_eq!(paid(&mut cluster, ENDED + 1), [keeps; 2]);
        assert!(!row(&mut cluster, ENDED + 1, 0).paid.is_zero());
    }
}

#[test]
fn a_peer_that_repeats_its_weights_like_0_4_0_is_not_taken_to_score() {
    for (stakes, keeps) in [([49, 49, 2], true), ([60, 38, 2], false)] {
        let mut cluster = working(stakes, Kind::Hidden, Rules::V3);
        bias(&mut cluster);
        cluster.workers.without_tasks = [0, 1].into();
        // Averages with a date in the future are signed for ever, and without flags.
        redate(&mut cluster, 1, |date| date[0] = 1);
        assert_outweighed(&mut cluster, ENDED + CUTOFF);
        assert_eq!(paid(&mut cluster, ENDED + CUTOFF), [keeps; 2]);
        assert!(row(&mut cluster, ENDED + CUTOFF, 0).active);
    }
}

#[test]
fn scorers_that_judge_later_stay_paid_and_a_dead_one_among_them_does_not() {
    let mut cluster = working([40, 35, 25], Kind::Hidden, Rules::V4);
    cluster.workers.without_scores = [0, 1, 2].into();
    cluster.workers.weigh = Some(Weighing::New(vec![(sign::hotkey_of(&key(5)), 1)]));
    result(&mut cluster, LAST + 1);
    cluster.workers.weigh = Some(Weighing::Renewed);
    cluster.workers.without_tasks = [2].into();
    let end = ENDED + CUTOFF;
    assert_eq!(paid(&mut cluster, end), [false, true]);
    assert_eq!([0, 1, 2].map(|uid| row(&mut cluster, end, uid).active), [true, true, false]);
    let items = cluster.host(0).bundles[&end].items.iter();
    let kinds = items.filter_map(|item| Some(Freshness::of(item, cluster.state(0))?.2));
    assert_eq!(kinds.collect::<Vec<_>>(), [Freshness::Scored; 4]);
}

#[test]
fn miners_do_not_expire_the_scores_by_staying_away() {
    let mut cluster = working([40, 35, 25], Kind::Hidden, Rules::V4);
    MINERS.into_iter().for_each(|miner| cluster.kill(miner.into()));
    assert_eq!(paid(&mut cluster, LAST + 8), [true, true]);
}

#[test]
fn a_member_that_flags_its_weights_and_then_signs_new_ones_tips_no_median() {
    for version in [Rules::V3, Rules::V4] {
        for kind in [Kind::Hidden, Kind::Marked] {
            let mut cluster = working([49, 49, 2], kind, version);
            cluster.workers.without_scores = [0, 2].into();
            assert_eq!(paid(&mut cluster, ENDED + 1), [version < Rules::V4; 2], "{kind:?}");
            cluster.workers.without_scores = [0].into();
            bias(&mut cluster);
            assert_outweighed(&mut cluster, ENDED + 2 * CUTOFF);
            assert_eq!(paid(&mut cluster, ENDED + 2 * CUTOFF), [true, true]);
        }
    }
}

#[test]
fn a_lone_signer_of_withdrawals_does_not_take_the_dividends_of_valid_vectors() {
    let mut cluster = weighed_once();
    cluster.workers.without_tasks = [2].into();
    for epoch in ENDED + CUTOFF..ENDED + 2 * CUTOFF {
        let [large, small] = [0, 2].map(|uid| row(&mut cluster, epoch, uid).paid);
        assert!(large > small, "epoch {epoch}");
    }
}

#[test]
fn a_validator_lapses_with_a_majority_that_may_run_0_4_0() {
    let mut cluster = working([49, 49, 2], Kind::External, Rules::V3);
    assert_outweighed(&mut cluster, ENDED + CUTOFF);
    assert_eq!(cluster.state(0).last_statement(Uid::new(2)).get(), LAST + CUTOFF);
}

#[test]
fn rounds_that_the_majority_loses_do_not_renew_a_stale_validators_pay() {
    let mut manifest = described([30, 30, 30], Kind::Hidden, Rules::V3);
    manifest.hyperparameters.activity_cutoff = 3;
    let mut cluster = Cluster::new(86, manifest, &[100, 100], 0);
    result(&mut cluster, LAST);
    cluster.workers.without_scores = [2].into();
    result(&mut cluster, ENDED);
    cluster.workers.without_scores = [1, 2].into();
    result(&mut cluster, ENDED + 3);
    cluster.workers.without_scores = [2].into();
    for epoch in ENDED..ENDED + 8 {
        assert!(row(&mut cluster, epoch, 2).paid.is_zero(), "epoch {epoch}");
    }
}

/// The leader rule without commit-reveal, in which `weigh` keeps its vector of epoch `LAST`.
fn weighed_once() -> Cluster {
    let mut manifest = described([40, 35, 25], Kind::Plain, Rules::V4);
    manifest.hyperparameters.extensions.payout = Some(PayoutRules::LEADER);
    let mut cluster = Cluster::new(87, manifest, &[100, 100], 0);
    cluster.workers.weigh = Some(Weighing::New(vec![(sign::hotkey_of(&key(5)), 1)]));
    result(&mut cluster, LAST);
    cluster.workers.weigh = Some(Weighing::Renewed);
    cluster
}

#[test]
fn a_valid_vector_is_neither_repeated_nor_withdrawn_where_each_counts_as_an_evaluation() {
    let mut cluster = weighed_once();
    result(&mut cluster, ENDED);
    assert_eq!(cluster.state(0).last_statement(Uid::new(0)).get(), LAST);

    cluster.run_until(EPOCH_MS / 2, |_| false);
    assert_eq!(cluster.participant(3).closing_progress().deferring.len(), 3);
}

/// A competition after epoch 10, in which miner 3 leads.
fn competition() -> Cluster {
    competition_under(Rules::V4, [49, 49, 2])
}

fn competition_under(version: Rules, stakes: [u64; 3]) -> Cluster {
    let mut manifest = described(stakes, Kind::Hidden, version);
    let rules = &mut manifest.hyperparameters.extensions;
    rules.payout.insert(PayoutRules::LEADER).hold = 2;
    let competition = rules.competition.insert(Competition::DEFAULT);
    (competition.work, competition.time_limit_ms) = (1, 500);
    let mut cluster = Cluster::new(85, manifest, &[0, 0], 0);
    result(&mut cluster, 1);
    enter(&mut cluster, 3);
    assert_eq!(paid(&mut cluster, 10), [true, false]);
    cluster
}

fn enter(cluster: &mut Cluster, miner: u8) {
    let commitment = Digest::new([miner; 32]);
    let op = RegistryOp {
        signer: *cluster.nodes[usize::from(miner)].hotkey.as_bytes(),
        nonce: 0,
        valid_until: Epoch::new(cluster.state(0).epoch().get() + 4),
        operation: Operation::Submit { commitment, size: 1, pow_nonce: 0 },
    };
    let item = Item::sign(*cluster.state(0).subnet(), Body::RegistryOp(op), &key(miner + 1));
    cluster.submit(0, item.to_bytes());
}

#[test]
fn under_rules_5_idle_validators_earn_nothing_while_an_entry_waits() {
    let mut cluster = competition_under(Rules::V5, [49, 49, 2]);
    let earning = |cluster: &mut Cluster, epoch| {
        [0, 1, 2, 3].map(|uid| !row(cluster, epoch, uid).paid.is_zero())
    };
    cluster.workers.without_scores = [0, 1].into();
    assert_eq!(earning(&mut cluster, 20), [true; 4], "nothing waits");

    enter(&mut cluster, 4);
    for epoch in 24..30 {
        assert_eq!(earning(&mut cluster, epoch), [false, false, true, true], "epoch {epoch}");
        let emitted = result(&mut cluster, epoch).header.emitted.get();
        assert!(row(&mut cluster, epoch, 2).paid.get() * 20 < emitted, "the minority takes all");
    }
    restart(&mut cluster, 1);
    assert_eq!(earning(&mut cluster, 33), [false, false, true, true]);

    cluster.workers.without_scores.clear();
    assert_eq!(earning(&mut cluster, 37), [true; 4]);
}

#[test]
fn under_rules_5_a_long_round_keeps_its_pay_whoever_else_evaluates() {
    for slow in [vec![2], vec![0, 1]] {
        let mut cluster = competition_under(Rules::V5, [34, 33, 33]);
        enter(&mut cluster, 4);
        cluster.workers.without_scores = slow.iter().copied().collect();
        for epoch in 11..11 + 3 * CUTOFF {
            for at in &slow {
                let uid = u16::try_from(*at).unwrap();
                assert!(!row(&mut cluster, epoch, uid).paid.is_zero(), "{slow:?}, epoch {epoch}");
            }
            cluster.run_until(EPOCH_MS / 10, |_| false);
            for at in &slow {
                cluster.give(*at, Input::RoundExcused);
            }
        }
    }
}

#[test]
fn a_lone_signer_of_repeated_weights_does_not_take_a_competitions_dividends() {
    let mut cluster = competition();
    cluster.workers.without_scores = [2].into();
    result(&mut cluster, 13);
    cluster.workers.without_scores = [0, 1, 2].into();
    for epoch in 14..14 + 3 * CUTOFF {
        let [large, small] = [0, 2].map(|uid| row(&mut cluster, epoch, uid).paid);
        assert!(large > small, "epoch {epoch}");
    }
}

#[test]
fn a_competition_round_may_outlast_the_cutoff() {
    let mut cluster = competition();
    // Only the smallest validator finishes its rounds, and later none does.
    cluster.workers.without_scores = [0, 1].into();
    for epoch in 11..11 + 3 * CUTOFF {
        assert_eq!(paid(&mut cluster, epoch), [true, false]);
        assert!(row(&mut cluster, epoch, 0).active, "epoch {epoch}");
    }
    cluster.workers.without_scores.insert(2);
    assert_eq!(paid(&mut cluster, 11 + 5 * CUTOFF), [true, false]);
}

/// Has validators 0 and 1 agree to a change.
fn revise(cluster: &mut Cluster, parameter: u32, value: u64) {
    let now = cluster.state(0).epoch().get();
    let revision = cluster.state(0).chain().next_revision;
    let changes = vec![Change { parameter, value }];
    submit_op(cluster, 0, Operation::Revise { effective: Epoch::new(now + 5), changes });
    assert_outweighed(cluster, now + 1);
    submit_op(cluster, 1, Operation::Approve { revision });
    assert_outweighed(cluster, now + 8);
}

#[test]
fn revisions_of_the_cutoff_and_to_rules_4_give_a_minority_no_opening() {
    let mut manifest = described([49, 49, 2], Kind::Full, Rules::V3);
    manifest.hyperparameters.activity_cutoff = 9;
    let mut cluster = Cluster::new(84, manifest, &[100, 100], 0);
    result(&mut cluster, LAST);
    bias(&mut cluster);
    cluster.workers.without_scores = [0, 1].into();
    assert_outweighed(&mut cluster, LAST + 8);

    revise(&mut cluster, 10, 2);
    assert_eq!(cluster.state(0).hyperparameters().activity_cutoff, 2);
    assert_eq!(paid(&mut cluster, LAST + 16), [true, true]);
    revise(&mut cluster, 180, 4);
    assert_eq!(paid(&mut cluster, LAST + 24), [false, false]);
    assert!(!result(&mut cluster, LAST + 24).header.extensions.burned_pay.is_zero());
}
