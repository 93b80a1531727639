//! A node that has followed one history, and gets a checkpoint of another.

use crate::support::process::{Node, peer_of, subnet_of_two};
use crate::support::run::Ganglion;

#[test]
fn a_node_drops_the_history_that_contradicts_its_checkpoint() {
    changes_history(false);
}

#[test]
fn a_node_that_joined_after_the_checkpoints_epoch_drops_it_too() {
    changes_history(true);
}

fn changes_history(joins_late: bool) {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let validator = |name: &str| {
        let (listen, api) = Node::init(&home, "v", name, &[]);
        let node = Node::run(&home, name, &api, &["--snapshot-every", "4"]);
        (node, format!("{listen}/p2p/{}", peer_of(&home, "v")))
    };
    let (forged, bootnode) = validator("forged");
    let (_, follower_api) = Node::init(&home, "m", "follower", &[]);
    forged.until_epoch(5);
    let late = format!("4:{}", forged.cut(4).unwrap());
    let mut flags = vec!["--bootnode", &bootnode];
    if joins_late {
        flags.extend(["--checkpoint", &late]);
    }
    let follower = Node::run(&home, "follower", &follower_api, &flags);
    follower.until_epoch(6);
    assert_eq!(follower.cut(3).is_none(), joins_late);
    let false_cut = forged.cut(3);
    drop((follower, forged));

    let (honest, bootnode) = validator("honest");
    // One key has signed both histories, so without a checkpoint this node would freeze too.
    honest.until_epoch(12);
    let (api, own) = (honest.api.clone(), format!("12:{}", honest.cut(12).unwrap()));
    drop(honest);
    let honest = Node::run(&home, "honest", &api, &["--checkpoint", &own]);
    honest.until_epoch(13);
    assert_ne!(honest.cut(3), false_cut);
    let checkpoint = format!("3:{}", honest.cut(3).unwrap());
    let flags = ["--bootnode", &bootnode, "--checkpoint", &checkpoint];
    let follower = Node::run(&home, "follower", &follower_api, &flags);
    follower.until("the true history", |node| {
        node.cut(16).is_some_and(|cut| Some(cut) == honest.cut(16))
    });
    assert_ne!(follower.cut(3), false_cut);
    assert_eq!(follower.get("/v1/status").unwrap()["forks"], serde_json::json!([]));
}
