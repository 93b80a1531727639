//! `ganglion earnings`, over the real ledger, store and server.

use ganglion_api::shares::Shares;
use ganglion_base::units::show_time;
use ganglion_types::{Operation, PayoutRules, Rao, Role, Signature, Uid, op, sign};
use serde_json::Value;

use crate::http::get;
use crate::leaderboard::{send, weigh};
use crate::marking::assert_shows;
use crate::support::run::{CommandOutput, Ganglion};
use crate::support::world::{World, coldkey, hot, hotkey};

const UNIT: u64 = Rao::PER_UNIT;

fn time_of(world: &World, epoch: u64) -> String {
    show_time(world.manifest.genesis_time + epoch * 10_000)
}

/// Runs the command from the time of one epoch to that of another.
fn run(world: &World, [from, to]: [u64; 2], flags: &[&str]) -> CommandOutput {
    let (from, to, api) = (time_of(world, from), time_of(world, to), world.api());
    Ganglion::new()
        .run(&[&["earnings", "--from", &from, "--to", &to, "--api", &api], flags].concat())
}

fn statement(world: &World, period: [u64; 2], pool: &str) -> Value {
    let output = run(world, period, &["--json", "--pool", pool]);
    assert_eq!(output.code, 0, "{output:?}");
    serde_json::from_str(&output.out).unwrap()
}

fn amount(value: &Value) -> u64 {
    value.as_u64().unwrap_or_else(|| value.as_str().unwrap().parse().unwrap())
}

fn row(statement: &Value, number: u8) -> &Value {
    let rows = statement["rows"].as_array().unwrap();
    rows.iter().find(|row| row["coldkey"] == coldkey(number).to_string()).unwrap()
}

fn sum(statement: &Value, column: &str) -> u64 {
    statement["rows"].as_array().unwrap().iter().map(|row| amount(&row[column])).sum()
}

fn assert_adds_up(statement: &Value, pool: u64) {
    let total = |name: &str| amount(&statement["totals"][name]);
    let paid = ["mining_rao", "validating_rao", "delegators_rao"].map(|name| sum(statement, name));
    let others = total("owner_rao") + total("burned_pay_rao");
    assert_eq!(paid.iter().sum::<u64>() + others, total("emitted_rao"));
    let rounding = amount(&statement["pool"]["rounding_rao"]);
    let left = total("pool_burned_rao") + total("pool_unearned_rao") + rounding;
    assert_eq!(left, amount(&statement["pool"]["left_over_rao"]));
    assert_eq!(sum(statement, "pool_rao") + left, pool);
    assert!(rounding <= 4 * amount(&statement["period"]["epochs"]), "{statement}");
}

fn assert_refused(output: &CommandOutput, parts: &[&str]) {
    assert!(output.code == 2 && output.out.is_empty(), "{output:?}");
    assert_shows(&output.err, parts);
}

fn consent(world: &World, owner: u8, key: u8) -> Signature {
    let hash = op::consent_hash(&world.manifest.subnet_id(), &coldkey(owner), &hotkey(key));
    sign::sign(&hot(key), hash.as_bytes())
}

fn set_name(world: &World, number: u8, name: &str) {
    send(world, number, Operation::SetRecord { name: "name".into(), value: name.into() });
}

/// Builds a subnet with 13 epochs. Coldkey 2 leads in epochs 2 to 6 and rotates its hotkey; coldkey
/// 3 leads in 7 to 10. Meanwhile coldkey 2 leaves, and coldkey 4 takes its uid, with which it leads
/// from epoch 11.
fn eventful() -> World {
    let mut rules = PayoutRules::LEADER;
    (rules.hold, rules.burn) = (2, 250_000);
    let world = World::changed(&[50, 50], 3, |manifest| {
        manifest.owner = Some(coldkey(9));
        let extensions = &mut manifest.hyperparameters.extensions;
        (extensions.payout, extensions.records_per_uid) = (Some(rules), 1);
    });
    let (second, third) = ([(2, 65_535), (3, 9_000)], [(2, 9_000), (3, 65_535)]);
    let amount = Rao::new(5 * UNIT);
    world.submit(world.operation(1, 0, Operation::Delegate { hotkey: hotkey(0), amount }));
    set_name(&world, 3, "=A1,\"x\"\n@y");
    weigh(&world, 3, &second);
    let (from, to) = (hotkey(2), hotkey(20));
    let rotate = Operation::RotateHotkey { from, to, consent: consent(&world, 2, 20) };
    world.submit(world.operation(2, 0, rotate));
    weigh(&world, 2, &second);
    weigh(&world, 2, &third);
    send(&world, 20, Operation::Deregister);
    weigh(&world, 1, &third);
    let register = Operation::BurnRegister {
        hotkey: hotkey(21),
        role: Role::Miner,
        seed_tail: None,
        max_price: Rao::new(50 * UNIT),
        consent: consent(&world, 4, 21),
    };
    world.submit(world.operation(4, 0, register));
    weigh(&world, 1, &[(3, 65_535)]);
    assert_eq!(world.view.state().uid_of(&hotkey(21)), Some(Uid::new(2)));
    set_name(&world, 21, "Newcomer");
    weigh(&world, 4, &second);
    world
}

#[test]
fn two_nodes_agree_across_a_rotation_a_reused_uid_and_new_leaders() {
    let (one, ahead) = (eventful(), eventful());
    weigh(&ahead, 3, &[(3, 65_535)]);
    let assert_same = |flags: &[&str]| {
        let flags = [flags, &["--pool", "1200"]].concat();
        let [first, second] = [&one, &ahead].map(|world| run(world, [1, 13], &flags));
        assert_eq!((first.code, &first.out, &first.err), (0, &second.out, &second.err));
        let mut warnings = first.err.lines().filter(|line| line.contains("warning"));
        assert!(warnings.all(|line| line.contains("names are unverified")), "{first:?}");
        first.out
    };
    assert_shows(&assert_same(&[]), &["1 to 12 (12)", &coldkey(2).to_string()]);
    let csv = assert_same(&["--csv"]);
    assert_shows(
        &csv,
        &["coldkey,mining,validating,delegators,pool,name\n", r#","'=A1,""x""\n@y""#],
    );
    assert_eq!(csv.lines().count(), 6);

    let all: Value = serde_json::from_str(&assert_same(&["--json"])).unwrap();
    assert_adds_up(&all, 1_200 * UNIT);
    for (number, epochs) in [(0, 0), (2, 5), (3, 4), (4, 2)] {
        let prize = amount(&row(&all, number)["pool_rao"]);
        assert!(prize.abs_diff(epochs * 75 * UNIT) < 1_000, "{number}: {all:#}");
    }
    let balance = one.view.state().account(&coldkey(2)).balance.get();
    assert_eq!(row(&all, 2)["mining_rao"], balance - 100 * UNIT);
    assert!(amount(&row(&all, 0)["delegators_rao"]) > 0);
    assert!(row(&all, 2)["name"].is_null() && row(&all, 4)["name"].is_null());

    set_name(&ahead, 3, "Renamed");
    ahead.close();
    assert_same(&["--no-names"]);
}

#[test]
fn consecutive_periods_and_pages_count_each_epoch_once() {
    let world = World::new(&[50, 50], 2);
    world.close();
    weigh(&world, 1, &[(2, 65_535), (3, 9_000)]);
    let shares: Shares = world.client().get("/v1/shares").unwrap();
    while world.close().get() < 260 {}
    let prize = amount(&row(&statement(&world, [2, 3], "1"), 2)["pool_rao"]);
    assert!(prize.abs_diff(shares.shares[0].share_ppb) <= 1);

    let largest = Rao::new(u64::MAX).to_string();
    let [all, early, late] =
        [[0, 260], [0, 3], [3, 260]].map(|range| statement(&world, range, &largest));
    for (report, epochs) in [(&all, 259), (&early, 2), (&late, 257)] {
        assert_eq!(report["period"]["epochs"], epochs);
        assert_adds_up(report, u64::MAX);
    }
    for column in ["mining_rao", "validating_rao"] {
        assert_eq!(sum(&all, column), sum(&early, column) + sum(&late, column));
    }
    assert_eq!(amount(&early["totals"]["pool_unearned_rao"]), u64::MAX / 2);
    assert_shows(&run(&world, [0, 260], &[]).err, &["Read 256 of 259", "off in 259 of 259 epochs"]);
    assert_adds_up(&statement(&world, [0, 1], "7"), 7 * UNIT);
}

#[test]
fn an_incomplete_period_is_refused_with_its_cause() {
    let world = World::new(&[50, 50], 2);
    weigh(&world, 6, &[(2, 65_535)]);
    let so_far = Ganglion::new().json(&["earnings", "--from", "genesis", "--api", &world.api()]);
    assert_eq!(so_far["period"]["epochs"], 6);
    let end = show_time(amount(&so_far["period"]["to_ms"]));
    assert_refused(&run(&world, [1, 7], &[]), &["[period-open]", &end]);
    assert_refused(&run(&world, [2, 2], &[]), &["is not after --from"]);
    assert_refused(&run(&world, [1, 2], &["--csv", "--json"]), &["--csv cannot"]);
    for query in ["page=2", "from_ms=1&to_ms=2&page=18446744073709551615", "from_ms=2&to_ms=1"] {
        assert_eq!(get(&world, &format!("/v1/earnings?{query}")).0, 400, "{query}");
    }
    let before = statement(&world, [4, 6], "1");
    world.prune_results(4);
    assert_refused(&run(&world, [3, 6], &[]), &["epochs 1 to 3", "pruned", "archive node"]);
    assert_eq!(statement(&world, [4, 6], "1"), before);
}

#[test]
fn a_successor_refuses_a_period_that_includes_its_parents_last_epoch() {
    let parent = World::new(&[50, 50], 2);
    weigh(&parent, 2, &[(2, 65_535)]);
    let state = parent.view.state();
    let successor = state.successor(&[hotkey(1)].into(), state.chain().time).unwrap();
    let world = World::changed(&[50], 0, |manifest| *manifest = successor);
    world.close();
    let parts = ["[period-before-relaunch]", &state.subnet().to_hex()];
    assert_refused(&run(&world, [0, 1], &[]), &parts);
    let [old, new] = [&parent, &world].map(|source| {
        Ganglion::new().json(&["earnings", "--from", "genesis", "--api", &source.api()])
    });
    assert_eq!(old["period"]["to_ms"], new["period"]["from_ms"]);
}
