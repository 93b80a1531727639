//! A prize from submission while its competition is raised from rules 5 to rules 6, over the real
//! ledger.

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion::keys::KeyKind;
use ganglion_api::{PrizeFit, PrizePayReport, PrizesReport, StatementPage};
use ganglion_consensus::ledger::RoundScores;
use ganglion_runtime::earnings::slice::{divide_slice, winners_after};
use ganglion_types::extensions::Rules;
use ganglion_types::{Change, Digest, Epoch, Operation, Parameter, Uid};

use crate::certified_scores::{MinerNode, decide, queued_with};
use crate::leaderboard::{sealed, send};
use crate::marking::{assert_shows, screen};
use crate::support::world::{World, cold, coldkey};

/// The epoch in which uids 2 and 3 submit.
const SUBMITTED: u64 = 2;
const SLICE_EPOCHS: u64 = 3;
/// An epoch's part of a slice's pool.
const PART: u64 = 1_000_000;

/// Pay by coldkey. `None` has what is unsettled.
type Shares = BTreeMap<Option<String>, u64>;

/// Returns a competition under rules 5 with a prize, in which uid 2 leads and uid 3 waits.
fn contested() -> Arc<World> {
    let world = queued_with(Rules::V5, |manifest| manifest.hyperparameters.revision_delay = 2);
    decide(&world, 2, &[0]);
    let account = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8";
    let prize =
        format!("1 {account} {account},{account},72000000000,0,1,9999999998,9999999999,600,1");
    for number in 0..2 {
        let value = prize.clone().into();
        send(&world, number, Operation::SetRecord { name: "referee".into(), value });
    }
    world.close();
    world
}

fn raise_rules(world: &World) {
    let change =
        |(name, value)| Change { parameter: Parameter::named(name).unwrap().number, value };
    let changes = [("committee.approval", 1), ("rules", 6)].map(change).into();
    let effective = Epoch::new(world.view.state().epoch().get() + 5);
    world.submit(world.operation(0, 0, Operation::Revise { effective, changes }));
    world.close();

    let revision = *world.view.state().revisions().keys().next().unwrap();
    world.submit(world.operation(1, 0, Operation::Approve { revision }));
    while world.close() < effective {}
    assert!(world.view.state().has_heats());
}

/// Plays until no entry waits, and returns that epoch. Uid 2 scores 0.4.
pub(crate) fn finish_heat(world: &World, rival: u32) -> u64 {
    let means = [(Uid::new(2), 400_000), (Uid::new(3), rival)].into();
    let sheet = RoundScores { leaves: Digest::ZERO, means }.to_bytes();
    let mut reveals = Vec::new();
    for _ in 0..40 {
        reveals.drain(..).for_each(|reveal| world.submit(reveal));
        for number in 0..2 {
            let [commit, reveal] = sealed(world, number, Vec::new(), sheet.clone());
            world.submit(commit);
            reveals.push(reveal);
        }
        let epoch = world.close();
        if world.view.state().queue().is_empty() {
            return epoch.get();
        }
    }
    panic!("no verdict");
}

/// Checks that a referee divides each whole slice as its statement does. Returns the slices' sums,
/// and their last epoch.
fn checked_shares(world: &World) -> (Shares, u64) {
    let state = world.view.state();
    let time = |epoch: u64| world.manifest.genesis_time + epoch * 10_000 + 1;
    let pool = SLICE_EPOCHS * PART;
    let slices = state.epoch().get() / SLICE_EPOCHS;

    let mut all = Shares::new();
    for slice in 0..slices {
        let [from, to] = [slice, slice + 1].map(|slice| time(slice * SLICE_EPOCHS));
        let query = format!("from_ms={from}&to_ms={to}&pool_rao={pool}&from_submission=true");
        let page: StatementPage = world.client().get(&format!("/v1/earnings?{query}")).unwrap();
        let rows = page.rows.into_iter().map(|row| (Some(row.coldkey), row.pool_rao.0));
        let unsettled = page.unsettled.iter().map(|epochs| epochs.pool_rao.0).sum();
        let stated: Shares = rows.chain([(None, unsettled)]).filter(|row| row.1 > 0).collect();

        let mut divided = Shares::new();
        for part in divide_slice(&world.reader(), &state, (from..to, pool), true).unwrap() {
            let owner = if part.unsettled.is_none() { part.coldkey } else { None };
            let owner = owner.map(|it| it.to_string());
            *divided.entry(owner.clone()).or_default() += part.share;
            *all.entry(owner).or_default() += part.share;
        }
        assert_eq!(divided, stated, "slice {slice}");
    }
    (all, slices * SLICE_EPOCHS)
}

/// Asserts that all epochs since both miners submitted belong to one owner.
fn assert_owner(world: &World, number: Option<u8>) {
    let (shares, last) = checked_shares(world);
    let owner = number.map(|number| coldkey(number).to_string());
    assert_eq!(shares, [(owner, (last + 1 - SUBMITTED) * PART)].into());
}

fn fit(world: &World) -> PrizeFit {
    world.client().get::<PrizesReport>("/v1/prizes").unwrap().fit
}

/// Returns whether a miner is told of an amount that depends on trials.
fn has_open_pay(world: &World, uid: u16) -> bool {
    let report: PrizePayReport = world.client().get(&format!("/v1/prizes/pay?uid={uid}")).unwrap();
    report.prizes[0].unsettled.is_some() || report.prizes[0].if_wins.is_some()
}

fn close_slices(world: &World) {
    for _ in 0..2 * SLICE_EPOCHS {
        world.close();
    }
}

#[test]
fn the_first_heats_winner_gets_its_back_pay_and_later_epochs_follow_the_ledger() {
    let world = contested();
    assert_owner(&world, None);
    assert!(fit(&world).from_submission && fit(&world).least_grace > 7 * 86_400);

    raise_rules(&world);
    assert_owner(&world, None);
    assert!(has_open_pay(&world, 2) && has_open_pay(&world, 3));
    let PrizeFit { from_submission, pays_heat_winner, least_grace, longest_wait, .. } = fit(&world);
    assert!(!from_submission && pays_heat_winner && longest_wait > 0);
    assert_eq!(least_grace, 7 * 86_400);

    let raised = world.view.state().epoch().get();
    let won = finish_heat(&world, 800_000);
    close_slices(&world);
    assert_owner(&world, Some(3));
    let winners = winners_after(&world.reader(), &world.view.state(), raised).unwrap();
    let [(entry, winner)] = winners[..] else { panic!("{winners:?}") };
    assert_eq!((entry.submitted_at.get(), winner), (SUBMITTED, coldkey(3)));

    let last = world.view.state().epoch().get();
    let statement = |from: &str| {
        screen(&world, &["earnings", "--from", from, "--pool", "1", "--from-submission"])
    };
    let exception = format!("by the ledger's pay in {} of {last} epochs", last - won);
    assert_shows(&statement("genesis"), &[&exception, "unsettled nothing"]);
    let later = statement(&(world.manifest.genesis_time + won * 10_000 + 1).to_string());
    assert!(
        later.contains("only rules 5 count from submission") && !later.contains("unsettled"),
        "{later}"
    );
}

#[test]
fn a_leader_that_survives_the_first_heat_gets_the_claims_and_then_risks_no_pay() {
    let world = contested();
    raise_rules(&world);
    finish_heat(&world, 0);
    while world.view.state().paused_until(Uid::new(3)).is_some() {
        world.close();
    }

    let commitment = Digest::new([9; 32]);
    send(&world, 3, Operation::Submit { commitment, size: 2_048, pow_nonce: 0 });
    close_slices(&world);
    assert_eq!(world.view.state().queue(), [Uid::new(3)]);
    assert_owner(&world, Some(2));
    assert!(!has_open_pay(&world, 2) && !has_open_pay(&world, 3));

    let node = MinerNode::new(&world, |_| ());
    node.home.add_key(KeyKind::Coldkey, "c0", &cold(0));
    for (line, warning) in [
        ("deregister --hotkey m --dry-run", "It keeps what it has earned"),
        ("subnet revise competition.max_bytes=999999 --coldkey c0 --dry-run", "restart trials"),
    ] {
        let text = node.run(&Vec::from_iter(line.split(' '))).err;
        assert!(text.contains(warning) && !text.contains("settled"), "{text}");
    }
}
