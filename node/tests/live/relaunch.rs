//! A running node follows a relaunch.

use crate::support::process::{Node, free_port};
use crate::support::relaunch::{node, parent, relaunch};
use crate::support::run::Ganglion;

#[test]
fn a_node_that_was_left_behind_follows_the_invitation_in_its_notice() {
    let (home, other) = (Ganglion::new(), Ganglion::new());
    node(&home, "a", &parent(), 3);
    node(&other, "b", &parent(), 3);
    other.ok(&["keys", "new", "--name", "observer", "--no-password"]);
    let (file, id) = relaunch(&home, "a");
    home.ok(&["subnet", "switch", &file, "--node", "a", "--no-run"]);
    let [first, second] = [(); 2].map(|()| format!("127.0.0.1:{}", free_port()));
    let moved = Node::run(&home, "a", &first, &["--api", &first]);
    moved.until_epoch(0);
    let address = moved.get("/v1/status").unwrap()["listen"][0].take();
    let flags = ["--api", &second, "--hotkey", "observer", "--bootnode", address.as_str().unwrap()];
    let left = Node::run(&other, "b", &second, &flags);
    let notice = |node: &Node, code: &str| {
        let all = node.get("/v1/status")?["notices"].take();
        Some(
            all.as_array()?.iter().find(|notice| notice["code"] == code)?["text"]
                .as_str()?
                .to_owned(),
        )
    };
    left.until("only the right notice", |node| {
        notice(node, "successor").is_some() && notice(node, "other_subnet").is_none()
    });
    let text = notice(&left, "successor").unwrap();
    assert_eq!(other.json(&["join", &text, "--node", "b", "--yes"])["subnet"], id);
}
