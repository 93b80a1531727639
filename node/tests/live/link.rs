//! `ganglion link`, against a server over a real ledger and against a running node.

use std::fs;
use std::path::Path;

use ganglion::api::types::{SubmitOp, SubmittedOp};
use ganglion::http::WorkerHealth;
use ganglion_config::wallet::{self, Sr25519Key};
use ganglion_types::ids::hex;
use ganglion_types::{
    Body, Canonical as _, Coldkey, Digest, ExternalMember, ExternalRegistry, Item, Operation, Rao,
    RegistryOp, RegistrySource, Role, SubnetId, Uid,
};
use serde_json::{Value, json};

use crate::support::api_commands::{self, ok, run_against};
use crate::support::process::{Node, subnet_of_two};
use crate::support::run::Ganglion;
use crate::support::world::{World, hot, hotkey};

const LINK: [&str; 5] = ["link", "--wallet", "w", "--wallet-path", "wallets"];

fn link<'a>(more: &[&'a str]) -> Vec<&'a str> {
    [&LINK[..], more].concat()
}

fn new_wallet(home: &Ganglion) -> Sr25519Key {
    wallet::create(&home.path("wallets"), "w", "default").unwrap()
}

/// Builds a subnet of two validators and a miner, in which a link may change after five epochs.
fn world_with_links(registry: Option<RegistrySource>) -> World {
    World::changed(&[20, 80], 1, |manifest| {
        manifest.hyperparameters.extensions.links = true;
        manifest.hyperparameters.unbonding_epochs = 4;
        manifest.registry = registry;
    })
}

fn skip_link_cooldown(world: &World) {
    for _ in 0..5 {
        world.close();
    }
}

#[track_caller]
fn assert_rejected(home: &Ganglion, world: &World, args: &[&str], code: &str, words: &str) {
    let epoch = world.view.state().epoch();
    let output = run_against(home, world, args);
    let is_explained = output.err.contains(&format!("error[{code}]")) && output.err.contains(words);
    assert!(output.code != 0 && is_explained, "{args:?}: {output:?}");
    assert_eq!(world.view.state().epoch(), epoch, "{args:?} sent something");
}

#[test]
fn a_link_is_made_once_and_can_be_replaced_and_revoked() {
    let (world, home) = (world_with_links(None).eager(), api_commands::home(&[0, 2, 20]));
    let address = new_wallet(&home).hotkey().to_string();
    let planned = ok(&home, &world, &link(&["--dry-run"]));
    assert!(planned.contains(&address) && planned.contains("would succeed"), "{planned}");
    assert_rejected(&home, &world, &link(&["--revoke"]), "rule-not-linked", "no link");
    assert_rejected(&home, &world, &link(&["--hotkey", "h20"]), "rule-link-unregistered", "no uid");
    assert!(ok(&home, &world, &["link"]).contains("There are no links"));

    let made = ok(&home, &world, &LINK);
    assert!(made.contains(&format!("is linked to {} from epoch 2 on", hotkey(0))), "{made}");
    assert!(ok(&home, &world, &LINK).contains("Nothing was sent"));
    assert_eq!(world.view.state().epoch().get(), 1);
    for command in [&["link", "--list"][..], &["metagraph", "--long"]] {
        let shown = ok(&home, &world, command);
        let row = shown.lines().find(|line| line.contains(&address));
        assert!(row.is_some_and(|row| row.contains(&hotkey(0).to_string())), "{shown}");
    }

    let replace = link(&["--hotkey", "h2"]);
    assert_rejected(&home, &world, &replace, "rule-link-too-soon", "The check passes from epoch");
    skip_link_cooldown(&world);
    let replaced = api_commands::json(&home, &world, &replace);
    assert_eq!(replaced["replaces"], hotkey(0).to_string());
    assert_eq!((&replaced["uid"], &replaced["role"]), (&json!(2), &json!("miner")));
    skip_link_cooldown(&world);
    assert!(ok(&home, &world, &link(&["--revoke", "--hotkey", "h20"])).contains("is revoked"));
    assert!(ok(&home, &world, &link(&["--revoke"])).contains("Nothing was sent"));
    assert!(world.view.state().linked_hotkeys().is_empty());
}

#[test]
fn a_pending_link_is_not_sent_twice_and_uses_no_nonce() {
    let (world, home) = (world_with_links(None), api_commands::home(&[0]));
    new_wallet(&home);
    let id = ok(&home, &world, &link(&["--no-wait"]));
    assert_eq!(ok(&home, &world, &link(&["--no-wait"])), id);
    assert_eq!(world.pooled().len(), 1);
    let serve = api_commands::json(&home, &world, &["serve", "--hotkey", "h0", "--no-wait"]);
    assert_eq!(serve["nonce"], 0);
    world.close();
    assert!(ok(&home, &world, &["operation", id.trim()]).contains("to the signer"));
}

#[test]
fn a_bad_wallet_or_a_subnet_without_links_changes_nothing() {
    let (world, home) = (World::new(&[100], 1).eager(), api_commands::home(&[0]));
    assert_rejected(&home, &world, &LINK, "no-such-wallet", "it has no wallets");
    new_wallet(&home);
    assert_rejected(&home, &world, &LINK, "rule-no-links", "links.enabled");
    assert_rejected(
        &home,
        &world,
        &link(&["--wallet-hotkey", "x"]),
        "no-such-wallet",
        "are: default",
    );
    let path = home.path("wallets/w/hotkeys/default");
    let plain = fs::read(&path).unwrap();
    fs::write(&path, &plain[..plain.len() / 2]).unwrap();
    assert_rejected(&home, &world, &LINK, "wallet-damaged", "ends early");

    fs::write(&path, include_bytes!("../../config/tests/wallets/nacl")).unwrap();
    assert_rejected(&home, &world, &LINK, "no-password", "--wallet-password-file");
    let wrong = home.file("password", "incorrect horse\n", 0o600);
    let args = link(&["--wallet-password-file", &wrong]);
    assert_rejected(&home, &world, &args, "wrong-password", "hotkeys/default");
}

fn signed(world: &World, number: u8, operation: Operation) -> Item {
    let (signer, valid_until) = (*hotkey(number).as_bytes(), world.view.state().next_epoch());
    let op = RegistryOp { signer, nonce: 0, valid_until, operation };
    Item::sign(world.manifest.subnet_id(), Body::RegistryOp(op), &hot(number))
}

#[test]
fn a_replayed_or_foreign_link_is_refused() {
    let (world, home) = (world_with_links(None).eager(), api_commands::home(&[0]));
    let wallet = new_wallet(&home);
    let for_subnet = |subnet: SubnetId| {
        let link = wallet.sign_link(&subnet, &hotkey(0), false, world.view.state().next_epoch());
        signed(&world, 0, Operation::Link(link))
    };
    let post = |item: &Item| {
        let body = SubmitOp { item: hex(&item.to_bytes()) };
        let answer = world.client().post::<SubmittedOp>("/v1/ops", &body);
        answer.err().map_or_default(|error| error.to_string())
    };
    let foreign = post(&for_subnet(SubnetId::new([9; 32])));
    assert!(foreign.contains("invalid signature"), "{foreign}");

    let first = for_subnet(world.manifest.subnet_id());
    assert_eq!(post(&first), "");
    assert!(post(&first).contains("expired"), "{}", post(&first));
    skip_link_cooldown(&world);
    ok(&home, &world, &link(&["--revoke"]));
    skip_link_cooldown(&world);
    assert!(post(&first).contains("expired"), "{}", post(&first));
    assert!(world.view.state().links().is_empty());
}

#[test]
fn linked_key_takes_registry_uid_and_validates() {
    let genesis = Digest::new([7; 32]);
    let world = world_with_links(Some(RegistrySource { genesis, netuid: 11, every: 100 })).eager();
    let home = api_commands::home(&[0]);
    let (address, coldkey) = (new_wallet(&home).hotkey(), Coldkey::new([50; 32]));
    let member = |(uid, hotkey)| ExternalMember {
        uid: Uid::new(uid),
        hotkey,
        coldkey,
        stake: Rao::new(Rao::PER_UNIT * if uid == 2 { 10 } else { 100 }),
        permit: true,
        registered_at: 1,
    };
    let members = (0..).zip([hotkey(2), hotkey(1), address]).map(member).collect();
    let registry = ExternalRegistry::new(genesis, (300, Digest::ZERO), 11, members).unwrap();
    world.submit(signed(&world, 1, Operation::ObserveRegistry { point: registry.point() }));
    world.submit(signed(&world, 1, Operation::ProvideRegistry { registry }));
    world.close();

    // The node's key is not in the registry snapshot. Because the node has a worker, its role
    // defaults to miner.
    assert!(ok(&home, &world, &LINK).contains("holds uid 2 as a miner"));
    let planned = api_commands::json(&home, &world, &link(&["--role", "validator", "--dry-run"]));
    assert!(planned["operation"].is_null() && planned["serve"] == "validator", "{planned}");
    *world.worker.lock().unwrap() = WorkerHealth::None;
    let made = api_commands::json(&home, &world, &LINK);
    assert!(made["link"].is_null() && made["role"] == "validator", "{made}");
    // Permits are assigned before a cut's operations are executed.
    world.close();
    let member = world.participant(0).unwrap();
    assert!(member.role == Role::Validator && member.is_member(), "{member:?}");
    let again = api_commands::json(&home, &world, &LINK);
    assert!(again["link"].is_null() && again["serve"].is_null(), "{again}");

    assert!(ok(&home, &world, &["registry", "status"]).contains(&address.to_string()));
    for command in [&["metagraph"][..], &["wallet", &coldkey.to_string()]] {
        assert!(ok(&home, &world, command).contains("only a record"), "{command:?}");
    }
}

fn contents(dir: &Path) -> Vec<Vec<u8>> {
    let paths = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let read = |path: std::path::PathBuf| {
        if path.is_dir() { contents(&path) } else { fs::read(path).into_iter().collect() }
    };
    paths.flat_map(read).collect()
}

#[test]
fn a_node_certifies_a_link_and_no_secret_leaves_the_wallet() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let manifest = fs::read_to_string(home.path("s.toml")).unwrap();
    home.file("s.toml", &format!("{manifest}\n[links]\nenabled = true\n"), 0o600);
    let address = new_wallet(&home).hotkey().to_string();
    let (_, api) = Node::init(&home, "v", "default", &[]);
    let node = Node::run(&home, "default", &api, &["-v"]);
    node.until_epoch(1);
    // The first run leaves its operation in the journal.
    let runs = [home.run(&link(&["--no-wait", "-vv"])), home.run(&link(&["-vv"]))];
    assert!(runs.iter().all(|run| run.code == 0), "{runs:?}");
    assert_eq!(node.get("/v1/metagraph").unwrap()["links"], json!([{"uid": 0, "hotkey": address}]));
    drop(node);

    let mut written = contents(&home.path("home"));
    written.extend([fs::read(home.path("default.log")).unwrap(), format!("{runs:?}").into_bytes()]);
    let file = fs::read(home.path("wallets/w/hotkeys/default")).unwrap();
    let file: Value = serde_json::from_slice(&file).unwrap();
    let is_written = |field: &str| {
        let text = file[field].as_str().unwrap().trim_start_matches("0x");
        let mut forms = [text.as_bytes().to_vec()].into_iter().chain(::hex::decode(text));
        forms.any(|form| {
            written.iter().any(|bytes| bytes.windows(24).any(|part| part == &form[..24]))
        })
    };
    assert!(is_written("publicKey"), "the search finds a known value");
    for field in ["secretPhrase", "secretSeed", "privateKey"] {
        assert!(!is_written(field), "{field}");
    }
}
