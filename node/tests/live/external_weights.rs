//! External weights on a running validator.

use std::assert_matches;

use ganglion::api::shares::Shares;
use serde_json::json;

use crate::support::process::{Node, subnet_of_two};
use crate::support::run::Ganglion;

#[test]
fn a_running_validator_publishes_a_posted_vector_also_after_a_restart() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let tables = "\n[weights]\nexternal = true\n[payout]\nburn_uid = 0\n";
    home.file("s.toml", &(std::fs::read_to_string(home.path("s.toml")).unwrap() + tables), 0o600);
    let (_, api) = Node::init(&home, "v", "default", &[]);
    let node = Node::run(&home, "default", &api, &[]);
    node.until("a warning about weights", |node| {
        node.page("/readyz")
            .is_some_and(|(_, ready)| ready["warnings"].to_string().contains("no weights"))
    });
    let rows = node.get("/v1/metagraph").unwrap()["rows"].take();
    let [own, miner] = [0, 1].map(|uid| rows[uid]["hotkey"].as_str().unwrap().to_owned());
    let shown = home.ok(&["set-weights", &format!("{own}=1"), &format!("{miner}=3")]);
    assert!(shown.contains("75.00 %"), "{shown}");
    assert_eq!(node.answer("/v1/weights").unwrap().0, 401, "the vector is not revealed yet");
    let token = ganglion_api::ApiToken::of(&home.path("home/nodes/default")).unwrap();
    let client = ganglion::api::Client::new(&api).unwrap().with_token(Some(token));
    let vector = || client.get::<serde_json::Value>("/v1/weights").unwrap();
    let stored = vector();

    let output = home.run(&["set-weights", &format!("{miner}=NaN")]);
    assert!(output.code != 0 && output.err.contains("NaN"), "{output:?}");
    let without_token = ureq::post(format!("http://{api}/v1/weights")).send_json(json!({}));
    assert_matches!(without_token, Err(ureq::Error::StatusCode(401)));
    assert_eq!(vector(), stored);

    let stopped = node.epoch().unwrap();
    drop(node);
    let node = Node::run(&home, "default", &api, &[]);
    node.until("weights after the restart", |node| {
        let updated =
            node.get("/v1/metagraph").and_then(|all| all["rows"][0]["last_update"].as_u64());
        updated.is_some_and(|epoch| epoch > stopped + 2)
    });
    let shares: Shares = serde_json::from_value(node.get("/v1/shares").unwrap()).unwrap();
    let [share] = shares.shares.as_slice() else { panic!("{shares:?}") };
    assert_eq!((&share.hotkey, share.share_ppb + shares.burned_ppb), (&miner, 1_000_000_000));
    assert!(share.share_ppb.abs_diff(750_000_000) < 10_000, "{shares:?}");
}
