//! Wallet and governance commands, run against an API server with a real ledger: their effects,
//! output, errors and hints.

use ganglion_types::{Hyperparameters, Parameter, Rao, Role};
use serde_json::Value;

use crate::support::api_commands::{home, json, ok, run_against};
use crate::support::run::Ganglion;
use crate::support::world::{World, cold, coldkey, hotkey, secret};

fn units(text: &str) -> Rao {
    text.parse().unwrap()
}

/// Asserts that a ledger rule rejects the command with this error and hint, and that nothing is
/// sent.
fn assert_rejected(ganglion: &Ganglion, world: &World, args: &[&str], message: &str, hint: &str) {
    let before = world.view.now().state;
    let output = run_against(ganglion, world, args);
    assert_eq!(output.code, 1, "{args:?}: {output:?}");
    let error =
        output.err.lines().find(|line| line.starts_with("error[rule-")).expect("an error line");
    assert!(error.contains(message), "{args:?}: {output:?}");
    let help = output.err.lines().find(|line| line.starts_with("  help: ")).expect("a hint");
    assert!(help.contains(hint), "{args:?}: {output:?}");
    assert_eq!(world.view.now().state.head(), before.head(), "{args:?}: nothing was sent");
    // A dry run reports the same error.
    let dry = run_against(ganglion, world, &[args, &["--dry-run"]].concat());
    assert_eq!(dry.code, 1, "{dry:?}");
    assert!(dry.err.contains(message) && dry.err.contains(hint), "{dry:?}");
}

fn fast_subnet(stakes: &[u64], miners: u8) -> World {
    let rules =
        Hyperparameters { min_difficulty: 200, unbonding_epochs: 2, ..Hyperparameters::default() };
    World::with(stakes, miners, rules).eager()
}

#[test]
fn stake_and_unstake_report_when_they_take_effect() {
    let (world, ganglion) = (fast_subnet(&[100], 1), home(&[0]));
    let stake = ok(&ganglion, &world, &["stake", "15", "--hotkey", "h0", "--coldkey", "c0"]);
    // New stake per epoch is limited to a tenth of the committee's stake.
    assert!(stake.contains("done in epoch 1."), "{stake}");
    assert!(stake.contains("Staked on this hotkey: 110 units."), "{stake}");
    assert!(stake.contains("5 more enters stake by the end of epoch 2 (in about "), "{stake}");
    let wallet = ok(&ganglion, &world, &["wallet", "c0"]);
    assert!(wallet.contains("enters stake") && wallet.contains("by the end of epoch 2"));
    world.close();
    assert_eq!(world.participant(0).unwrap().stake, units("115"));

    let unstake = ok(&ganglion, &world, &["unstake", "3", "--hotkey", "h0", "--coldkey", "c0"]);
    assert!(unstake.contains("3 units return to the balance after epoch 5"), "{unstake}");
    let wallet = json(&ganglion, &world, &["wallet", "c0"]);
    assert_eq!(wallet["schema"], "ganglion/wallet/1");
    assert_eq!(wallet["unbonding"][0]["release_epoch"], 5);
    assert_eq!(wallet["unbonding"][0]["amount_rao"], 3_000_000_000_u64);
    let wallet = ok(&ganglion, &world, &["wallet", "c0", "--long"]);
    assert!(wallet.contains("unbonds") && wallet.contains(&hotkey(0).to_string()), "{wallet}");
    let before = world.view.now().state.account(&coldkey(0)).balance;
    world.close();
    world.close();
    let after = world.view.now().state.account(&coldkey(0)).balance;
    assert!(after.get() >= before.get() + units("3").get(), "the stake returned to the balance");

    let hot = hotkey(0).to_string();
    assert_rejected(
        &ganglion,
        &world,
        &["unstake", "113", "--hotkey", &hot, "--coldkey", "c0"],
        "the operation would fail: insufficient stake: 113 needed, but only 112 can be withdrawn",
        "`ganglion wallet` shows how much can be withdrawn",
    );
    assert_rejected(
        &ganglion,
        &world,
        &["unstake", "112", "--hotkey", &hot, "--coldkey", "c0"],
        "the last validator with a permit and stake",
        "wait until another validator has a permit",
    );
    assert_rejected(
        &ganglion,
        &world,
        &["stake", "1", "--hotkey", &hotkey(9).to_string(), "--coldkey", "c0"],
        "is not registered",
        "register one with `ganglion register`",
    );
}

#[test]
fn the_only_local_keys_need_no_flags() {
    let (world, ganglion) = (fast_subnet(&[100], 1), home(&[0]));
    ok(&ganglion, &world, &["stake", "5"]);
    assert_eq!(world.participant(0).unwrap().stake, units("105"));
    assert_eq!(json(&ganglion, &world, &["wallet"])["coldkey"], coldkey(0).to_string());

    let to = coldkey(1).to_string();
    for words in [
        &["unstake", "1"][..],
        &["transfer", "1", "--to", &to],
        &["take", "9%"],
        &["serve", "--role", "validator"],
        &["subnet", "revise", "max_validators=8"],
    ] {
        let output = run_against(&ganglion, &world, &[words, &["--dry-run"]].concat());
        let named = ["--coldkey", "c0", "--dry-run"];
        let named = if words[0] == "serve" { ["--hotkey", "h0", "--dry-run"] } else { named };
        let expected = run_against(&ganglion, &world, &[words, &named].concat());
        assert!(output.code < 2 && output.code == expected.code, "{words:?}: {output:?}");
        assert_eq!(output.out, expected.out, "{words:?}");
    }

    let newcomer = json(&home(&[20]), &world, &["register", "--threads", "1"]);
    assert_eq!(newcomer["hotkey"], hotkey(20).to_string());
}

#[test]
fn no_key_is_guessed_among_several_or_in_place_of_a_named_one() {
    let world = fast_subnet(&[100, 50], 0);
    let one = home(&[0]);
    let two = home(&[0, 1]);
    for (ganglion, words, error) in [
        (&two, &["stake", "1", "--coldkey", "c0"][..], "cannot choose a hotkey"),
        (&two, &["stake", "1", "--hotkey", "h0"], "no-such-key"),
        (&one, &["stake", "1", "--coldkey", "default"], "no-such-key"),
        (&one, &["delegate", "1"], "--hotkey"),
        (&one, &["deregister"], "--hotkey"),
        (&one, &["serve"], "--hotkey"),
    ] {
        let output = run_against(ganglion, &world, words);
        assert!(output.code != 0 && output.err.contains(error), "{words:?}: {output:?}");
    }
}

#[test]
fn overdraft_reports_when_funds_unbond() {
    let rules =
        Hyperparameters { emission: Rao::ZERO, unbonding_epochs: 2, ..Hyperparameters::default() };
    let (world, ganglion) = (World::with(&[100, 50], 1, rules).eager(), home(&[1]));
    ok(&ganglion, &world, &["unstake", "10", "--hotkey", "h1", "--coldkey", "c1"]);
    let held = world.view.now().state.account(&coldkey(1)).balance;
    let excessive = Rao::new(held.get() + units("9").get()).to_string();
    let to = coldkey(0).to_string();
    let args = ["transfer", &excessive, "--to", &to, "--coldkey", "c1"];
    assert_rejected(
        &ganglion,
        &world,
        &args,
        "but the balance is",
        "The check passes from epoch 4 on (in about 10s)",
    );
    world.close();
    world.close();
    ok(&ganglion, &world, &args);
}

#[test]
fn coldkey_delegates_earns_and_undelegates() {
    let (world, ganglion) = (fast_subnet(&[100], 1), home(&[0, 1]));
    let hot = hotkey(0).to_string();
    let text = ok(&ganglion, &world, &["delegate", "6", "--hotkey", &hot, "--coldkey", "c1"]);
    assert!(text.contains("delegate 6 units to") && text.contains("The balance is 94 units."));
    assert!(text.contains("Staked on this hotkey: 6 units."), "{text}");
    assert_eq!(world.participant(0).unwrap().stake, units("106"));
    // An epoch without weights pays by stake. The delegator gets its share minus the take.
    world.close();
    let balance = world.view.now().state.account(&coldkey(1)).balance;
    assert!(balance > units("98") && balance < units("100"), "{balance}");
    let wallet = ok(&ganglion, &world, &["wallet", "c1"]);
    assert!(wallet.contains("Delegated to others") && wallet.contains("18 %"), "{wallet}");
    let wallet = json(&ganglion, &world, &["wallet", "c1"]);
    assert_eq!(wallet["delegations"][0]["amount_rao"], 6_000_000_000_u64);
    assert_eq!(wallet["delegations"][0]["uid"], 0);
    let long = ok(&ganglion, &world, &["metagraph", "--long"]);
    assert!(long.contains("DELEGATED") && long.contains("18 %"), "{long}");

    let back = ok(&ganglion, &world, &["undelegate", "2", "--hotkey", &hot, "--coldkey", "c1"]);
    assert!(back.contains("take 2 delegated units back"), "{back}");
    assert!(
        back.contains("Staked on this hotkey: 4 units. 2 units return to the balance"),
        "{back}"
    );

    let delegate =
        |amount, hotkey, coldkey| ["delegate", amount, "--hotkey", hotkey, "--coldkey", coldkey];
    let miner = hotkey(1).to_string();
    for (args, message, hint) in [
        (delegate("1", &hot, "c0"), "belongs to the signer", "Use `ganglion stake`"),
        (delegate("1", &miner, "c0"), "is a miner", "`ganglion serve --role validator`"),
        (delegate("500", &hot, "c1"), "but the balance is", "Give a smaller amount"),
    ] {
        assert_rejected(&ganglion, &world, &args, message, hint);
    }
    let excessive = ["undelegate", "5", "--hotkey", &hot, "--coldkey", "c1"];
    assert_rejected(&ganglion, &world, &excessive, "only 4 can be withdrawn", "`ganglion wallet`");
}

#[test]
fn rejects_delegation_below_minimum() {
    let (world, ganglion) = (fast_subnet(&[100], 1), home(&[1]));
    let hot = hotkey(0).to_string();
    let dust = ["delegate", "0.0001", "--hotkey", &hot, "--coldkey", "c1"];
    assert_rejected(
        &ganglion,
        &world,
        &dust,
        "a delegation must be at least 0.001",
        "Delegate more.",
    );
}

#[test]
fn only_take_increases_are_rate_limited() {
    let (world, ganglion) = (fast_subnet(&[100], 1), home(&[0]));
    let take = |share| ["take", share, "--hotkey", "h0", "--coldkey", "c0"];
    let text = ok(&ganglion, &world, &take("9%"));
    assert!(text.contains("The validator's owner keeps 9 % from the next epoch on."), "{text}");
    assert_eq!(world.participant(0).unwrap().take, 5_898);
    let raised = json(&ganglion, &world, &take("10%"));
    assert_eq!((&raised["operation"], &raised["outcome"]), (&"set_take".into(), &"done".into()));
    assert_rejected(
        &ganglion,
        &world,
        &take("11%"),
        "it may be raised again from epoch 602 on",
        "The check passes from epoch 602 on (in about 1h40m)",
    );
    assert_rejected(
        &ganglion,
        &world,
        &take("18.1%"),
        "the operation would be refused",
        "Set a take of 18 % or less",
    );
    ok(&ganglion, &world, &take("0%"));
    let bad = run_against(&ganglion, &world, &take("0.1"));
    assert_eq!((bad.code, bad.err.contains("must be a share in percent")), (2, true), "{bad:?}");
}

#[test]
fn rotate_moves_uid_to_new_hotkey() {
    let (world, ganglion) = (fast_subnet(&[100], 1), home(&[0, 1, 20, 21]));
    let rotate = |from, to| ["rotate", "--from", from, "--to", to, "--coldkey", "c0"];
    let text = ok(&ganglion, &world, &rotate("h0", "h20"));
    assert!(text.contains("Uid 0 now belongs to"), "{text}");
    assert!(text.contains("registers a new task-seed chain by itself"), "{text}");
    assert!(world.participant(0).is_none());
    assert_eq!(world.participant(20).unwrap().stake, units("100"));
    assert_rejected(
        &ganglion,
        &world,
        &rotate("h20", "h0"),
        "may register again from epoch",
        "The check passes from epoch 6 on (in about 30s)",
    );
    assert_rejected(
        &ganglion,
        &world,
        &rotate("h20", "h1"),
        "is already registered as uid 1",
        "Use a different hotkey",
    );
    assert_rejected(&ganglion, &world, &rotate("h1", "h21"), "another coldkey", "--coldkey");
    assert_rejected(
        &ganglion,
        &world,
        &rotate("h0", "h21"),
        "is not registered",
        "`ganglion register`",
    );
}

#[test]
fn rotate_warns_if_the_subnet_will_halt() {
    let world = fast_subnet(&[100, 99, 99, 2], 1);
    let ganglion = home(&[0, 1, 20]);
    let notes = |from, coldkey| {
        let args = ["rotate", "--from", from, "--to", "h20", "--coldkey", coldkey, "--dry-run"];
        let output = run_against(&ganglion, &world, &args);
        assert_eq!(output.code, 0, "{output:?}");
        output.err
    };
    assert!(notes("h0", "c0").contains("has 33 % of the stake, so the subnet halts"));
    assert!(!notes("h1", "c1").contains("halts"));
}

#[test]
fn voters_are_warned_of_a_revision_that_turns_the_leader_rule_on() {
    const WARNING: &str = "a single dishonest validator";
    let world = fast_subnet(&[100; 4], 1);
    let ganglion = home(&[0, 1, 2]);
    let run = |line: &str| {
        let output = run_against(&ganglion, &world, &Vec::from_iter(line.split(' ')));
        assert_eq!(output.code, 0, "{line}: {output:?}");
        output
    };

    run("subnet revise records.per_uid=4 --coldkey c0");
    assert!(!run("review").out.contains(WARNING));
    let raised = run("subnet revise payout.leader=true rules=6 --coldkey c1 --dry-run").err;
    assert!(raised.contains("pay is burned until") && !raised.contains(WARNING), "{raised}");
    assert!(run("subnet revise payout.leader=true --coldkey c1").err.contains(WARNING));

    for line in ["review", "subnet revisions"] {
        assert_eq!(run(line).out.matches(WARNING).count(), 1, "{line}");
    }
    for line in ["review --approve", "subnet approve"] {
        assert!(!run(&format!("{line} 1 --coldkey c2 --dry-run")).err.contains(WARNING), "{line}");
        assert!(run(&format!("{line} 2 --coldkey c2 --dry-run")).err.contains(WARNING), "{line}");
    }
}

#[test]
fn burn_registration_respects_balance_and_max_price() {
    let (world, ganglion) = (fast_subnet(&[100], 1), home(&[1, 20, 21, 22]));
    let dry = json(
        &ganglion,
        &world,
        &["register", "--burn", "--hotkey", "h20", "--coldkey", "c1", "--dry-run"],
    );
    assert_eq!(
        (&dry["schema"], &dry["check"]["succeeds"]),
        (&"ganglion/dry-run/1".into(), &true.into())
    );
    let bought = json(
        &ganglion,
        &world,
        &["register", "--burn", "--hotkey", "h20", "--coldkey", "c1", "--role", "validator"],
    );
    assert_eq!((&bought["uid"], &bought["operation"]), (&2.into(), &"burn_register".into()));
    assert_eq!(bought["hotkey"], hotkey(20).to_string());
    let tail = ganglion.json(&["keys", "seed-tail", "h20"]);
    assert_eq!(world.participant(20).unwrap().seed.to_hex(), tail["seed_tail"].as_str().unwrap());
    assert_eq!(world.view.now().state.chain().burned, units("1"));
    let text = ok(&ganglion, &world, &["register", "--burn", "--hotkey", "h21", "--coldkey", "c1"]);
    assert!(text.contains("It holds uid 3. The balance is"), "{text}");
    let register = |hotkey, price| {
        ["register", "--burn", "--max-price", price, "--hotkey", hotkey, "--coldkey", "c1"]
    };
    assert_rejected(
        &ganglion,
        &world,
        &register("h22", "0.1"),
        "a registration costs",
        "The check passes from epoch",
    );
    assert_rejected(
        &ganglion,
        &world,
        &register("h22", "0.0001"),
        "a registration costs",
        "--max-price",
    );
    assert_rejected(
        &ganglion,
        &world,
        &register("h21", "9"),
        "is already registered as uid 3",
        "Use a different hotkey",
    );
    let to = coldkey(0).to_string();
    ok(&ganglion, &world, &["transfer", "98.3", "--to", &to, "--coldkey", "c1"]);
    let unaffordable = register("h22", "9");
    assert_rejected(
        &ganglion,
        &world,
        &unaffordable,
        "but the balance is 0.07",
        "Give a smaller amount",
    );
}

#[test]
fn dry_run_names_uid_replaced_in_full_subnet() {
    let rules = Hyperparameters {
        min_difficulty: 200,
        max_allowed_uids: 3,
        max_validators: 1,
        immunity_period: 0,
        min_non_immune_uids: 0,
        ..Hyperparameters::default()
    };
    let (world, ganglion) = (World::with(&[100], 2, rules).eager(), home(&[20]));
    let dry =
        ok(&ganglion, &world, &["register", "--hotkey", "h20", "--coldkey", "c20", "--dry-run"]);
    assert!(dry.contains(&format!("replaces     uid 1, {}", hotkey(1))), "{dry}");
    let text = ok(&ganglion, &world, &["register", "--hotkey", "h20", "--coldkey", "c20"]);
    assert!(text.contains("holds uid 1"), "{text}");
    assert!(world.participant(1).is_none() && world.participant(20).is_some());
}

#[test]
fn deregister_frees_uid_and_unbonds_stake() {
    let (world, ganglion) = (fast_subnet(&[100, 40], 1), home(&[0, 1]));
    let text = ok(&ganglion, &world, &["deregister", "--hotkey", "h1"]);
    assert!(text.contains("give the uid back: done in epoch 1."), "{text}");
    assert!(text.contains("40 units return to the balance after epoch 3"), "{text}");
    assert!(world.participant(1).is_none());
    let last = ["deregister", "--hotkey", "h0"];
    assert_rejected(
        &ganglion,
        &world,
        &last,
        "the last validator with a permit",
        "Leave some stake",
    );
    let again = run_against(&ganglion, &world, &["deregister", "--hotkey", "h1"]);
    assert_eq!((again.code, again.err.contains("is not registered")), (1, true), "{again:?}");
}

#[test]
fn serve_changes_seed_chain_and_role() {
    let (world, ganglion) = (fast_subnet(&[100], 1), home(&[0, 1]));
    ok(&ganglion, &world, &["serve", "--hotkey", "h0", "--seed-index", "1"]);
    let tail = ganglion.json(&["keys", "seed-tail", "h0", "--index", "1"]);
    let participant = world.participant(0).unwrap();
    assert_eq!(participant.seed.to_hex(), tail["seed_tail"].as_str().unwrap());
    assert_eq!((participant.role, participant.permit), (Role::Validator, true));
    let text = ok(&ganglion, &world, &["serve", "--hotkey", "h1", "--role", "validator"]);
    assert!(text.contains("serve as a validator: done in epoch 2."), "{text}");
    assert_eq!(world.participant(1).unwrap().role, Role::Validator);
    let miner = ["serve", "--hotkey", "h0", "--role", "miner"];
    assert_rejected(
        &ganglion,
        &world,
        &miner,
        "the last validator with a permit",
        "Leave some stake",
    );
}

/// Returns a subnet owned by coldkey 9, whose validators stake 50, 30 and 20 units.
fn governed() -> World {
    World::changed(&[50, 30, 20], 1, |manifest| {
        manifest.owner = Some(coldkey(9));
        manifest.accounts.push((coldkey(9), units("10")));
        manifest.accounts.sort_unstable();
        manifest.hyperparameters.revision_delay = 3;
    })
    .eager()
}

fn parameter(world: &World, name: &str) -> u64 {
    let state = world.view.now().state;
    state.parameters().get(Parameter::named(name).unwrap().number).unwrap()
}

#[test]
fn owner_revises_market_parameters_alone() {
    let (world, ganglion) = (governed(), home(&[9, 1]));
    let args = ["subnet", "revise", "kappa=40000", "min_burn=0.25", "--coldkey", "c9"];
    let dry = run_against(&ganglion, &world, &[&args[..], &["--dry-run"]].concat());
    assert_eq!(dry.code, 0, "{dry:?}");
    assert!(dry.err.contains("The owner alone decides this."), "{dry:?}");
    assert!(dry.out.contains("propose kappa = 40000, min_burn = 0.25 from epoch 3 on"), "{dry:?}");
    let text = ok(&ganglion, &world, &args);
    assert!(text.contains("Revision 1 is decided and takes effect in epoch 3."), "{text}");
    let shown = ok(&ganglion, &world, &["subnet", "revisions"]);
    assert!(shown.contains("kappa 32767 -> 40000, min_burn 0.0005 -> 0.25"), "{shown}");
    assert!(shown.contains("decided    in epoch 1"), "{shown}");
    assert!(shown.contains("effective  from epoch 3 on (in about "), "{shown}");
    assert_eq!(parameter(&world, "kappa"), 32_767);
    world.close();
    assert_eq!(parameter(&world, "kappa"), 40_000, "the value applies to all of epoch 3");
    let changed = ok(&ganglion, &world, &["subnet", "parameters", "--changed"]);
    assert!(changed.contains("In force in epoch 3") && changed.contains("40000"), "{changed}");
    assert_eq!(changed.lines().count(), 5, "{changed}");
    let all = json(&ganglion, &world, &["subnet", "parameters"]);
    assert_eq!(all["schema"], "ganglion/parameters/1");
    let listed =
        Parameter::ALL.iter().filter(|parameter| !parameter.name.starts_with("competition."));
    assert_eq!(all["parameters"].as_array().unwrap().len(), listed.count());
    assert!(ok(&ganglion, &world, &["subnet", "revisions"]).contains("No revisions are pending."));
}

#[test]
fn committee_parameters_need_stake_approval() {
    let (world, ganglion) = (governed(), home(&[0, 1, 2, 3]));
    let args = ["subnet", "revise", "max_validators=32", "--coldkey", "c1"];
    let proposed = run_against(&ganglion, &world, &args);
    assert_eq!(proposed.code, 0, "{proposed:?}");
    assert!(
        proposed.err.contains(
            "max_validators is decided by the committee: this revision needs approvals with 66.666666667 of the \
             committee's 100 units; yours has 30."
        ),
        "{proposed:?}"
    );
    assert!(proposed.err.contains(&format!("{} with 50 units", coldkey(0))), "{proposed:?}");
    assert!(
        proposed
            .out
            .contains("it has the votes of 30 units of stake, and needs more than 66.666666666")
    );
    assert!(proposed.out.contains("`ganglion subnet approve 1 --coldkey NAME`"), "{proposed:?}");
    let listed = json(&ganglion, &world, &["subnet", "revisions"]);
    assert_eq!(listed["schema"], "ganglion/revisions/1");
    assert_eq!(listed["revisions"][0]["approvals"][0]["coldkey"], coldkey(1).to_string());
    assert_eq!(listed["revisions"][0]["support_rao"], 30_000_000_000_u64);
    assert_eq!(listed["revisions"][0]["decided_at"], Value::Null);

    let approve = |coldkey| ["subnet", "approve", "1", "--coldkey", coldkey];
    assert_rejected(
        &ganglion,
        &world,
        &approve("c1"),
        "revision 1 is already approved",
        "subnet revisions",
    );
    assert_rejected(
        &ganglion,
        &world,
        &approve("c3"),
        "not an eligible voter on revisions",
        "committee member",
    );
    let text = ok(&ganglion, &world, &approve("c0"));
    assert!(text.contains("Revision 1 is decided and takes effect in epoch 5."), "{text}");
    world.close();
    assert_eq!(parameter(&world, "max_validators"), 64);
    world.close();
    assert_eq!(parameter(&world, "max_validators"), 32);
    let missing = ["subnet", "approve", "7", "--coldkey", "c0"];
    assert_rejected(
        &ganglion,
        &world,
        &missing,
        "revision 7 is not pending",
        "`ganglion subnet revisions`",
    );
}

#[test]
fn invalid_revision_names_the_broken_rule() {
    let (world, ganglion) = (governed(), home(&[9, 3]));
    let revise = |change, coldkey| ["subnet", "revise", change, "--coldkey", coldkey];
    assert_rejected(
        &ganglion,
        &world,
        &revise("bonds_moving_avg=999999", "c9"),
        "hyperparameters.bonds_moving_avg",
        "`ganglion subnet parameters`",
    );
    assert_rejected(
        &ganglion,
        &world,
        &revise("kappa=70000", "c9"),
        "cannot be 70000",
        "parameters",
    );
    assert_rejected(
        &ganglion,
        &world,
        &revise("max_allowed_uids=3", "c9"),
        "below the 4 registered uids",
        "subnet",
    );
    assert_rejected(
        &ganglion,
        &world,
        &revise("kappa=1", "c3"),
        "not an eligible voter on revisions",
        "committee member",
    );
    for (change, expected, hint) in [
        ("kapa=1", "unknown parameter \"kapa\"", "`ganglion subnet parameters`"),
        ("kappa", "invalid parameter change \"kappa\"", "Write NAME=VALUE"),
        ("epoch_length=30", "invalid value \"30\" for epoch_length", "2s to 24h"),
    ] {
        let wrong = run_against(&ganglion, &world, &revise(change, "c9"));
        assert_eq!(wrong.code, 2, "{wrong:?}");
        assert!(wrong.err.contains(expected) && wrong.err.contains(hint), "{wrong:?}");
    }
}

#[test]
fn force_sends_failing_operation_and_reports_outcome() {
    let (world, ganglion) = (fast_subnet(&[100], 2), home(&[1]));
    let to = coldkey(2).to_string();
    let args = ["transfer", "500", "--to", &to, "--coldkey", "c1", "--force"];
    let forced = run_against(&ganglion, &world, &args);
    assert_eq!(forced.code, 1, "{forced:?}");
    assert!(forced.err.contains("Sending anyway because of --force."), "{forced:?}");
    assert!(
        forced.err.contains(
            "error[not-done]: not done: insufficient balance: 500 needed, but the balance is"
        ),
        "{forced:?}"
    );
    assert!(forced.err.contains("help: Repeat the command with --dry-run"), "{forced:?}");
    assert_eq!(world.view.now().state.account(&coldkey(1)).nonce, 1, "the nonce is consumed");
    let both = run_against(&ganglion, &world, &[&args[..], &["--dry-run"]].concat());
    assert_eq!(both.code, 2, "{both:?}");
}

#[test]
fn out_of_order_nonces_execute_in_one_epoch() {
    let (world, ganglion) = (World::new(&[100], 2), home(&[1]));
    let to = coldkey(2).to_string();
    let send =
        |nonce| ["transfer", "1", "--to", &to, "--coldkey", "c1", "--no-wait", "--nonce", nonce];
    let second = run_against(&ganglion, &world, &send("1"));
    assert_eq!((second.code, second.out.trim().len()), (0, 64), "{second:?}");
    assert!(second.err.contains("Note: waiting for the operation with nonce 0"), "{second:?}");
    let first = json(&ganglion, &world, &send("0"));
    assert_eq!((&first["epoch"], &first["outcome"]), (&Value::Null, &Value::Null));
    world.close();
    assert_eq!(world.view.now().state.account(&coldkey(2)).balance, units("102"));
    assert_rejected(&ganglion, &world, &send("0"), "nonce 0 is out of range", "Omit --nonce");
}

#[test]
fn operations_sent_in_a_row_without_waiting_take_the_next_nonces() {
    let (world, ganglion) = (World::new(&[100], 2), home(&[1]));
    let to = coldkey(2).to_string();
    let send = ["transfer", "1", "--to", &to, "--coldkey", "c1", "--no-wait"];
    for _ in 0..3 {
        let sent = run_against(&ganglion, &world, &send);
        assert_eq!((sent.code, sent.out.trim().len()), (0, 64), "{sent:?}");
    }
    world.close();
    let state = world.view.now().state;
    assert_eq!(state.account(&coldkey(1)).nonce, 3);
    assert_eq!(state.account(&coldkey(2)).balance, units("103"));
    let sixteen = (0..17).map(|_| run_against(&ganglion, &world, &send));
    let last = sixteen.last().unwrap();
    assert_ne!(last.code, 0, "{last:?}");
    assert!(last.err.contains("reached its limit of pending operations"), "{last:?}");
}

#[test]
fn no_password_prompt_for_dry_run_or_failing_operation() {
    let (world, ganglion) = (fast_subnet(&[100], 1), Ganglion::new());
    let password = ganglion.file("pw.txt", "open sesame\n", 0o600);
    let args = ["keys", "import", "--role", "coldkey", "--name", "c1", "--mnemonic-file", "-"];
    let args = [&args[..], &["--password-file", &password]].concat();
    let made = ganglion.run_with(&args, &[], &secret(&cold(1)));
    assert_eq!(made.code, 0, "{made:?}");
    let to = coldkey(0).to_string();
    let transfer = |amount| ["transfer", amount, "--to", &to, "--coldkey", "c1"];
    // There is no terminal, so a password prompt would fail the command.
    ok(&ganglion, &world, &[&transfer("1")[..], &["--dry-run"]].concat());
    assert_rejected(
        &ganglion,
        &world,
        &transfer("500"),
        "but the balance is 100",
        "smaller amount",
    );
    let locked = run_against(&ganglion, &world, &transfer("1"));
    assert_ne!(locked.code, 0, "{locked:?}");
    assert_eq!(world.view.now().state.epoch().get(), 0, "{locked:?}");
    ok(&ganglion, &world, &[&transfer("1")[..], &["--password-file", &password]].concat());
}

#[test]
fn coldkey_without_account_gets_a_hint() {
    let (world, ganglion) = (World::new(&[100], 1), home(&[40]));
    let wallet = run_against(&ganglion, &world, &["wallet", "c40"]);
    assert_eq!(wallet.code, 2, "{wallet:?}");
    assert!(
        wallet.err.contains("has no account")
            && wallet.err.contains("Transfer units to this coldkey")
    );
    let stake =
        run_against(&ganglion, &world, &["stake", "1", "--hotkey", "h40", "--coldkey", "c40"]);
    assert_eq!((stake.code, stake.err.contains("--coldkey")), (2, true), "{stake:?}");
}

#[test]
fn transfer_leaves_minimum_balance_or_nothing() {
    let (world, ganglion) = (fast_subnet(&[100], 1), home(&[1, 40]));
    let (there, back) = (coldkey(40).to_string(), coldkey(1).to_string());
    ok(&ganglion, &world, &["transfer", "3", "--to", &there, "--coldkey", "c1"]);
    let give = |amount| ["transfer", amount, "--to", &back, "--coldkey", "c40"];
    assert_rejected(
        &ganglion,
        &world,
        &give("2.9999"),
        "less than 0.001 would be left",
        "Send the entire balance",
    );
    let text = ok(&ganglion, &world, &give("3"));
    assert!(text.contains("the account is removed"), "{text}");
}
