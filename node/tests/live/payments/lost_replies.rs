//! Commands whose connection fails after they have signed.

use std::net::SocketAddr;

use ganglion_types::{Operation, Rao};
use serde_json::Value;

use super::relay::{Fault, relay};
use super::{id_in, received, run, run_concurrently, transfer, world};
use crate::support::api_commands::home;
use crate::support::run::{CommandOutput, Ganglion};
use crate::support::world::{World, coldkey};

const SUBMIT: &str = "POST /v1/ops ";

/// Starts a relay that applies the fault `first` to the first submission, and `later` to all later
/// requests.
fn failing(world: &World, first: Fault, later: Fault) -> SocketAddr {
    let mut submitted = false;
    relay(world.address, move |line| {
        if submitted {
            later
        } else if line.starts_with(SUBMIT) {
            submitted = true;
            first
        } else {
            Fault::None
        }
    })
}

/// Runs a transfer of 5 that cannot learn its outcome, and returns the operation's id.
fn interrupted(world: &World, home: &Ganglion, first: Fault) -> String {
    let output = transfer(home, failing(world, first, Fault::Block), "5", &[]);
    uncertain(&output).to_owned()
}

fn uncertain(output: &CommandOutput) -> &str {
    let id = id_in(&output.err);
    assert_ne!(output.code, 0, "{output:?}");
    for expected in
        [format!("operation {id} may have taken effect"), format!("`ganglion operation {id} --api")]
    {
        assert!(output.err.contains(&expected), "{output:?}");
    }
    id
}

#[test]
fn a_lost_reply_or_request_is_recovered_from() {
    for fault in [Fault::LoseReply, Fault::LoseRequest] {
        for more in [&[][..], &["--no-wait"]] {
            let (world, home) = (world().eager(), home(&[1]));
            let output = transfer(&home, failing(&world, fault, Fault::None), "5", more);
            assert_eq!((output.code, received(&world)), (0, 5), "{output:?}");
        }
    }
}

#[test]
fn unreachable_node_error_includes_operation_id() {
    let (world, home) = (world().eager(), home(&[1]));
    let output =
        transfer(&home, failing(&world, Fault::LoseReply, Fault::LoseRequest), "5", &["--json"]);
    let record: Value = serde_json::from_str(&output.out).unwrap();
    assert_eq!((output.code, &record["outcome"]), (3, &"unknown".into()));
    assert_eq!(record["id"], uncertain(&output));
}

#[test]
fn a_repeated_command_pays_once_and_the_next_one_pays_again() {
    for fault in [Fault::LoseReply, Fault::LoseRequest] {
        let (world, home) = (world().eager(), home(&[1]));
        let id = interrupted(&world, &home, fault);
        // Simulate a restart with a second server that has no outcomes in memory.
        world.view.update(|view| view.receipts.clear());
        let retried = transfer(&home, world.another_api(), "5", &["--json"]);
        assert_eq!(
            (retried.code, id_in(&retried.out), received(&world)),
            (0, &id[..], 5),
            "{retried:?}"
        );
        assert_eq!((transfer(&home, world.address, "5", &[]).code, received(&world)), (0, 10));
    }
}

#[test]
fn a_retry_signs_again_if_another_operation_has_used_the_nonce() {
    let (world, home) = (world().eager(), home(&[1]));
    interrupted(&world, &home, Fault::LoseRequest);
    assert_eq!(transfer(&home, world.address, "1", &[]).code, 0);
    let retried = transfer(&home, world.address, "5", &[]);
    assert_eq!((retried.code, received(&world)), (0, 6), "{retried:?}");
}

#[test]
fn a_retry_finds_the_transfer_that_emptied_the_account() {
    let (world, home) = (world().eager(), home(&[40]));
    let (account, to) = (coldkey(40), coldkey(2).to_string());
    let amount = Rao::new(5 * Rao::PER_UNIT);
    world.submit(world.operation(1, 0, Operation::Transfer { to: account, amount }));
    world.close();
    let args = ["transfer", "5", "--to", &to, "--coldkey", "c40"];
    let lost = run(&home, failing(&world, Fault::LoseReply, Fault::Block), &args);
    assert!(!world.view.state().accounts().contains_key(&account));
    let retried = run(&home, world.address, &args);
    assert!(retried.code == 0 && retried.err.contains(uncertain(&lost)), "{retried:?}");
    assert_eq!(received(&world), 5);
}

#[test]
fn an_operation_that_may_become_admissible_again_stays_pending() {
    let (world, home) = (world(), home(&[1]));
    let second = transfer(&home, world.address, "3", &["--nonce", "1", "--no-wait"]);
    world.close();
    // The coldkey owns a miner, so its account outlasts an empty balance.
    transfer(&home, world.address, "100", &["--nonce", "0", "--no-wait"]);
    world.close();
    let found = run(&home, world.address, &["operation", id_in(&second.out)]);
    assert!(found.code == 1 && found.err.contains("may still take effect"), "{found:?}");
}

#[test]
fn late_retry_fails_without_paying_twice() {
    let (world, home) = (world().eager(), home(&[1]));
    interrupted(&world, &home, Fault::LoseReply);
    let signer = std::fs::read_dir(home.path("home/operations")).unwrap().next().unwrap().unwrap();
    let mut files = std::fs::read_dir(signer.path()).unwrap().map(|entry| entry.unwrap().path());
    let file = files.find(|path| path.extension().is_some_and(|end| end == "open")).unwrap();
    let mut record: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
    record["signed_at_ms"] = 1_000.into();
    std::fs::write(&file, record.to_string()).unwrap();
    let late = transfer(&home, world.address, "5", &[]);
    assert!(late.code == 1 && late.err.contains("error[already-done]"), "{late:?}");
    assert_eq!((transfer(&home, world.address, "5", &[]).code, received(&world)), (0, 10));
}

#[test]
fn operation_command_finds_outcome_from_any_home() {
    let (world, home) = (world().eager(), home(&[1]));
    let id = interrupted(&world, &home, Fault::LoseReply);
    for home in [&Ganglion::new(), &home] {
        let found = run(home, world.address, &["operation", &id]);
        assert!(found.code == 0 && found.out.contains("outcome      done"), "{found:?}");
    }
    let unknown = run(&home, world.address, &["operation", &"0".repeat(64)]);
    assert!(unknown.code == 1 && unknown.err.contains("error[outcome-unknown]"), "{unknown:?}");
    assert_eq!((transfer(&home, world.address, "5", &[]).code, received(&world)), (0, 10));
}

#[test]
fn an_operation_that_never_arrived_can_be_resent_or_forgotten() {
    let (world, home) = (world().eager(), home(&[1]));
    let id = interrupted(&world, &home, Fault::LoseRequest);
    let absent = run(&home, world.address, &["operation", &id, "--json"]);
    let record: Value = serde_json::from_str(&absent.out).unwrap();
    assert_eq!((absent.code, &record["state"]), (1, &"absent".into()), "{absent:?}");
    for _ in 0..2 {
        let resent = run(&home, world.address, &["operation", &id, "--resend"]);
        assert_eq!((resent.code, received(&world)), (0, 5), "{resent:?}");
    }
    let id = interrupted(&world, &home, Fault::LoseRequest);
    assert_eq!(home.run(&["operation", &id, "--forget"]).code, 0);
    assert_eq!(run(&home, world.address, &["operation", &id, "--resend"]).code, 2);
}

#[test]
fn a_failure_to_read_the_new_balance_is_not_a_failed_transfer() {
    let (world, home) = (world().eager(), home(&[1]));
    let mut submitted = false;
    let api = relay(world.address, move |line| {
        submitted |= line.starts_with(SUBMIT);
        if submitted && line.contains("/v1/accounts/") { Fault::LoseRequest } else { Fault::None }
    });
    let output = transfer(&home, api, "5", &[]);
    assert!(output.code == 0 && output.out.contains("done in epoch 1."), "{output:?}");
}

#[test]
fn a_registration_with_a_lost_reply_names_its_operation() {
    let (world, home) = (World::new(&[100], 1).eager(), home(&[20]));
    let api = failing(&world, Fault::LoseReply, Fault::Block);
    let output = run(&home, api, &["register", "--hotkey", "h20", "--coldkey", "c20"]);
    assert_eq!(run(&home, world.address, &["operation", uncertain(&output)]).code, 0);
}

#[test]
fn operations_that_a_restarted_node_lost_are_sent_again() {
    let (world, home) = (world(), home(&[1]));
    assert_eq!(transfer(&home, world.address, "5", &["--no-wait"]).code, 0);
    world.drop_pool();
    let restarted = world.another_api();
    let output = run_concurrently(&world, (1, 2), |_| transfer(&home, restarted, "1", &[]));
    assert_eq!((output[0].code, received(&world)), (0, 6), "{output:?}");
}
