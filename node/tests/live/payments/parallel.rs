//! Commands that sign with one key at the same time.

use ganglion::api::types::{EXCLUSIVE_NONCE, IDEMPOTENCY_KEY, SubmitOp};
use ganglion_types::ids::hex;
use ganglion_types::{Canonical as _, Item, Operation, Rao};

use super::{id_in, received, run, run_concurrently, transfer, until, world};
use crate::support::api_commands::home;
use crate::support::run::CommandOutput;
use crate::support::world::{coldkey, hotkey};

fn successes(output: &[CommandOutput]) -> u64 {
    output.iter().filter(|run| run.code == 0).count() as u64
}

#[test]
fn more_equal_transfers_than_the_nonce_window_all_pay() {
    let (world, home) = (world(), home(&[1]));
    let output = run_concurrently(&world, (20, 16), |_| transfer(&home, world.address, "2", &[]));
    assert_eq!((successes(&output), received(&world)), (20, 40), "{output:?}");
}

#[test]
fn transfers_from_different_homes_through_one_node_all_pay() {
    let (world, homes) = (world(), [home(&[1]), home(&[1]), home(&[1])]);
    let output =
        run_concurrently(&world, (6, 6), |n| transfer(&homes[n % 3], world.address, "5", &[]));
    assert_eq!((successes(&output), received(&world)), (6, 30), "{output:?}");
}

#[test]
fn one_home_uses_distinct_nonces_across_nodes() {
    let (world, home) = (world(), home(&[1]));
    let apis = [world.address, world.another_api()];
    let output =
        run_concurrently(&world, (6, 6), |n| transfer(&home, apis[n % 2], "5", &["--no-wait"]));
    assert_eq!((successes(&output), received(&world)), (6, 30), "{output:?}");
}

#[test]
fn the_loser_of_a_nonce_on_another_node_signs_again() {
    let (world, homes) = (world(), [home(&[1]), home(&[1])]);
    let apis = [world.address, world.another_api()];
    let output =
        run_concurrently(&world, (2, 2), |n| transfer(&homes[n], apis[n], ["3", "4"][n], &[]));
    assert_eq!((successes(&output), received(&world)), (2, 7), "{output:?}");
    assert_eq!(output.iter().filter(|run| run.err.contains("signing again")).count(), 1);
}

#[test]
fn transfers_beyond_the_balance_fail_with_that_cause() {
    let (world, home) = (world(), home(&[1]));
    let output = run_concurrently(&world, (3, 3), |_| transfer(&home, world.address, "40", &[]));
    assert_eq!((successes(&output), received(&world)), (2, 80), "{output:?}");
    let failed = output.iter().find(|run| run.code != 0).unwrap();
    assert!(failed.err.contains("insufficient balance") && failed.err.contains("had no effect"));
}

#[test]
fn an_explicit_nonce_pays_once_and_the_other_commands_say_so() {
    let (world, homes) = (world(), [home(&[1]), home(&[1])]);
    let send = |n: usize| transfer(&homes[n], world.address, "5", &["--nonce", "0", "--no-wait"]);
    assert_eq!(send(0).code, 0);
    for refused in [send(0), send(1)] {
        assert_eq!(refused.code, 1, "{refused:?}");
        assert!(refused.err.contains("nonce 0 is in use by"), "{refused:?}");
    }
    world.close();
    assert_eq!(received(&world), 5);
}

#[test]
fn other_operations_of_coldkeys_and_hotkeys_get_their_own_nonces() {
    let (world, home) = (world(), home(&[0]));
    let commands: [&[&str]; 2] =
        [&["stake", "1", "--hotkey", "h0", "--coldkey", "c0"], &["serve", "--hotkey", "h0"]];
    let output = run_concurrently(&world, (4, 4), |n| run(&home, world.address, commands[n % 2]));
    assert_eq!(successes(&output), 4, "{output:?}");
    let member = world.participant(0).unwrap();
    assert_eq!(
        (member.hotkey, member.stake.get() / Rao::PER_UNIT, member.nonce),
        (hotkey(0), 102, 2)
    );
}

#[test]
fn the_node_offers_an_operation_again_once_its_gap_is_filled() {
    let (world, home) = (world(), home(&[1]));
    let send = |nonce| transfer(&home, world.address, "5", &["--no-wait", "--nonce", nonce]);
    let second = send("1");
    world.close();
    send("0");
    world.close();
    until("the second transfer", || {
        received(&world) == 10 || world.pooled().iter().any(|id| id.to_hex() == id_in(&second.out))
    });
    world.close();
    assert_eq!(received(&world), 10);
}

#[test]
fn the_api_reserves_nonces_only_for_senders_that_ask() {
    let world = world();
    let operation =
        |rao| world.operation(1, 0, Operation::Transfer { to: coldkey(2), amount: Rao::new(rao) });
    let post = |item: &Item, headers: &[(&str, &str)]| {
        let body = SubmitOp { item: hex(&item.to_bytes()) };
        let request = ureq::post(format!("http://{}/v1/ops", world.address));
        let request = headers.iter().fold(request, |it, (name, value)| it.header(*name, *value));
        let request = request.content_type("application/json").config().proxy(None).build();
        match request.send(serde_json::to_vec(&body).unwrap()) {
            Err(ureq::Error::StatusCode(status)) => Some(status),
            sent => sent.map(|_| None).unwrap(),
        }
    };
    let claim = |key| [(IDEMPOTENCY_KEY, key), (EXCLUSIVE_NONCE, "true")];
    let (first, other) = (operation(1), operation(2));
    assert_eq!((post(&first, &claim("a")), post(&first, &claim("a"))), (None, None));
    assert_eq!((post(&first, &claim("b")), post(&other, &claim("b"))), (Some(409), Some(409)));
    assert_eq!((post(&first, &[]), post(&other, &[])), (None, None));
    assert_eq!(post(&first, &[(EXCLUSIVE_NONCE, "yes")]), Some(400));
    world.close();
    // A repeated request gets its original response; any other operation with that nonce is
    // rejected.
    assert_eq!((post(&first, &claim("a")), post(&operation(3), &claim("c"))), (None, Some(422)));
}
