//! Tests that data introduced by release 3beb3b8f is still read and used.
//!
//! The validator runs alone here. The target `live` adds the miner, and so covers the exchange
//! of bundles.

use std::path::PathBuf;

use ganglion_subnet::scores::Scores;
use serde_json::Value;

use crate::support::process::pair;
use crate::support::release::{Files, SECOND, start};

/// The first epoch that today's node certifies.
const NEXT: u64 = SECOND.last_epoch + 1;

/// Reads `facts.json`, which was recorded with the fixture.
fn facts(files: &Files) -> Value {
    serde_json::from_slice(&std::fs::read(files.home.path("facts.json")).unwrap()).unwrap()
}

#[test]
fn stored_scores_keep_their_averages_and_the_start_of_a_silence() {
    // The file ends with the first and last epoch without answers (8 bytes each), and four more
    // bytes.
    let stored = |files: &Files| {
        let history = files.home.json(&["keys", "history", "export", "--node", "v"]);
        let bytes = hex::decode(history["local"]["scores"].as_str().unwrap()).unwrap();
        let average = Scores::from_bytes(&bytes).unwrap().get(&pair(&files.home, "m").hotkey());
        let (silence, _) = bytes[bytes.len() - 20..].as_chunks();
        (average, u64::from_be_bytes(silence[0]), u64::from_be_bytes(silence[1]))
    };
    let (average, first, last) = stored(&Files::unpack(SECOND));
    assert!(average > 0 && first > 0 && last <= NEXT, "{average} {first} {last}");

    let files = Files::unpack(SECOND);
    let node = start(&files, &[]);
    let file = || std::fs::read(files.home.path("home/nodes/v/local-scores")).unwrap();
    node.until("another silent round", |_| {
        let bytes = file();
        bytes[bytes.len() - 12..][..8] > last.to_be_bytes()[..]
    });
    drop(node);
    let today = stored(&files);
    assert_eq!((today.0, today.1), (average, first));
    assert!(today.2 > last);
}

#[test]
fn api_keys_admit_refuse_and_keep_counting() {
    let files = Files::unpack(SECOND);
    let keys = &facts(&files)["api_keys"];
    let node = start(&files, &[]);
    let agent: ureq::Agent =
        ureq::Agent::config_builder().http_status_as_error(false).proxy(None).build().into();
    let status = |name: &str| {
        let request = agent.get(format!("http://{}/v1/models", files.api));
        let bearer = format!("Bearer {}", keys[name].as_str().unwrap());
        request.header("Authorization", bearer).call().unwrap().status().as_u16()
    };
    assert_eq!(node.answer("/v1/models").unwrap().0, 401);
    assert_eq!([status("revoked"), status("used")], [401, 200]);
    node.until("the second request in the key's usage", |_| {
        let listed = files.home.json(&["api-key", "list", "--node", "v"]);
        listed["keys"][0]["usage"]["requests"] == 2
    });
}

#[test]
fn the_journal_reports_a_sent_transfer_and_does_not_repeat_an_interrupted_one() {
    let files = Files::unpack(SECOND);
    let entries = |dir: PathBuf| std::fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let journal = |extension: &str| -> Vec<String> {
        let all = entries(files.home.path("home/operations")).flat_map(entries);
        let paths = all.filter(|path| path.extension().is_some_and(|found| found == extension));
        paths
            .filter_map(|path| Some(path.file_stem()?.to_str()?.split_once('-')?.1.into()))
            .collect()
    };
    let (sent, open) = (journal("sent"), journal("open"));
    assert_eq!((sent.len(), open.len()), (1, 1));
    let node = start(&files, &[]);
    // A busy node answers 503 while it replays the epoch of an operation.
    for id in sent.iter().chain(&open) {
        node.until("an outcome", |node| node.get(&format!("/v1/ops/{id}")).is_some());
    }

    // Only the journal knows the kind of the operation.
    let shown = files.run(&format!("operation {} --node v", sent[0]));
    let shown: Value = shown.out.parse().unwrap_or_else(|_| panic!("{shown:?}"));
    assert_eq!([&shown["operation"], &shown["outcome"]], ["transfer", "done"]);

    let facts = facts(&files);
    let receiver = facts["receiver"].as_str().unwrap();
    let sign = "--node v --coldkey c --password-file password";
    let repeated = files.run(&format!("transfer 4 --to {receiver} {sign}"));
    assert!(
        repeated.err.contains("already-done") && repeated.err.contains(&open[0]),
        "{repeated:?}"
    );
    let account = node.get(&format!("/v1/accounts/{receiver}")).unwrap();
    assert_eq!(account["balance_rao"], 7_000_000_000_u64);
    assert!(journal("sent").is_empty() && journal("open").is_empty());
}
