//! The warnings before an operation ends a lead, or a revision restarts trials.

use std::sync::Arc;

use ganglion::keys::KeyKind;
use ganglion_api::types::{OpCheck, SubmitOp};
use ganglion_types::extensions::Rules;
use ganglion_types::ids::hex;
use ganglion_types::{Canonical as _, Epoch, Operation, Track, Tracks};

use crate::certified_scores::{MinerNode, decide, queued_with};
use crate::leaderboard::{board, send};
use crate::marking::assert_shows;
use crate::support::terminal::Terminal;
use crate::support::world::{World, cold, hot};

const WARNING: &str = "Warning: this ends the lead of uid 2";
const QUESTION: &str = "End the lead? [y/N]";
const RESTART: &str = "would restart trials on the tracks a, b";
/// Every command with which uid 2 can end its lead.
const ENDINGS: [&str; 5] = [
    "deregister --hotkey m",
    "serve --hotkey m --role validator",
    "set-track b",
    "submit new.py --no-wait --give-up-lead",
    "submit new.py --no-wait --give-up-lead --track b",
];

fn tracks() -> Tracks {
    let track = |name: &str| Track { name: name.into(), share: 500_000, ..Track::default() };
    Tracks(vec![track("a"), track("b")])
}

/// Returns a competition in which uid 2 leads track `a` and uid 3 waits, and the node of uid 2.
fn contested() -> (Arc<World>, MinerNode) {
    let world = queued_with(Rules::V5, |manifest| manifest.extensions.tracks.tracks = tracks());
    decide(&world, 2, &[0]);
    let node = MinerNode::new(&world, |_| ());
    (world, node)
}

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn terminal(node: &MinerNode, line: &str) -> Terminal {
    Terminal::start(node.home.command(&words(&format!("{line} --api {}", node.api))))
}

#[test]
fn a_script_is_warned_once_and_needs_yes() {
    for line in ENDINGS {
        let (world, node) = contested();
        for (flag, code) in [("--dry-run", 0), ("--json", 1), ("--json --yes", 0)] {
            assert!(board(&world).leader.is_some());
            let output = node.run(&words(&format!("{line} {flag}")));
            assert_eq!((output.code, output.err.matches(WARNING).count()), (code, 1), "{output:?}");
            assert_eq!(output.err.contains("add --yes"), code == 1, "{output:?}");
            assert_shows(&output.err, &["on track a", "from statements", "entry of uid 3 waits"]);
            assert!(!output.out.contains("prize"), "{output:?}");
        }
        assert_eq!(board(&world).leader, None, "{line}");
    }
}

#[test]
fn a_terminal_asks_and_keeps_the_lead_by_default() {
    let (world, node) = contested();
    for line in ENDINGS {
        let mut asked = terminal(&node, line);
        asked.answer(QUESTION, "");
        assert_eq!(asked.finish(), Some(1), "{}", asked.screen());
        assert_shows(&asked.screen(), &[WARNING, "the lead was not ended"]);
        assert_eq!(board(&world).leader.unwrap().uid, Some(2));
    }

    let mut agreed = terminal(&node, ENDINGS[4]);
    agreed.answer(QUESTION, "y");
    assert_eq!(agreed.finish(), Some(0), "{}", agreed.screen());
    assert_eq!(board(&world).leader, None);
}

#[test]
fn a_terminal_does_not_ask_with_yes_or_in_a_dry_run() {
    let (world, node) = contested();
    for flag in ["--dry-run", "--yes"] {
        let mut unasked = terminal(&node, &format!("{} {flag}", ENDINGS[0]));
        assert_eq!(unasked.finish(), Some(0), "{}", unasked.screen());
        assert_shows(&unasked.screen(), &[WARNING]);
    }
    assert_eq!(board(&world).leader, None);
}

#[test]
fn an_operation_that_keeps_the_lead_gets_no_warning() {
    let (world, node) = contested();
    node.home.add_key(KeyKind::Coldkey, "c", &cold(2));
    node.home.add_key(KeyKind::Hotkey, "next", &hot(9));
    node.home.add_key(KeyKind::Hotkey, "rival", &hot(3));

    for line in [
        "serve --hotkey m --role miner",
        "deregister --hotkey rival --dry-run",
        "rotate --from m --to next --coldkey c",
    ] {
        let output = node.run(&words(line));
        assert!(output.code == 0 && !output.err.contains("lead"), "{line}: {output:?}");
    }
    assert_eq!(board(&world).leader.unwrap().uid, Some(2));
}

#[test]
fn the_warning_names_an_escrow_and_says_when_nothing_is_unsettled() {
    let (world, node) = contested();
    let account = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8";
    let prize =
        format!("1 {account} {account},{account},72000000000,0,1,9999999998,9999999999,600,1");
    for number in 0..2 {
        let value = prize.clone().into();
        send(&world, number, Operation::SetRecord { name: "referee".into(), value });
    }
    world.close();
    let warning = || node.run(&words("deregister --hotkey m --dry-run")).err;
    assert_shows(
        &warning(),
        &["At risk: about ", "of the prize of 72,000,000,000 tokens", account],
    );

    decide(&world, 3, &[0]);
    assert_shows(&warning(), &[WARNING, "It keeps what it has earned"]);
}

#[test]
fn a_later_nonce_does_not_hide_the_warning() {
    let (_world, node) = contested();
    let output = node.run(&words("deregister --hotkey m --dry-run --nonce 2"));
    assert_shows(&output.err, &[WARNING]);
}

#[test]
fn proposer_and_voter_learn_that_a_revision_restarts_trials() {
    let (_world, node) = contested();
    node.home.add_key(KeyKind::Coldkey, "c0", &cold(0));
    node.home.add_key(KeyKind::Coldkey, "c1", &cold(1));
    let harmless = node.run(&words("subnet revise competition.work=2 --coldkey c0 --dry-run"));
    assert!(harmless.code == 0 && !harmless.err.contains("restart"), "{harmless:?}");

    // A revision asks nothing, even on a terminal.
    let mut proposed = terminal(&node, "subnet revise competition.max_bytes=999999 --coldkey c0");
    assert_eq!(proposed.finish(), Some(0), "{}", proposed.screen());
    assert_shows(&proposed.screen(), &[RESTART, "old task's unsettled prize", "leader, uid 2"]);

    let listed = node.run(&["review", "--json"]);
    let listed: serde_json::Value = serde_json::from_str(&listed.out).unwrap();
    let revision = &listed["revisions"][0];
    assert_shows(revision["lead_warning"].as_str().unwrap(), &[RESTART]);
    assert_shows(&node.run(&["review"]).out, &[RESTART]);

    let approved = node.run(&words(&format!("review --approve {} --coldkey c1", revision["id"])));
    assert!(approved.code == 0 && approved.err.contains(RESTART), "{approved:?}");
}

#[test]
fn a_revision_of_tracks_restarts_only_the_track_whose_params_change() {
    let (world, _node) = contested();
    let restarted = |change: fn(&mut Tracks)| {
        let mut tracks = tracks();
        change(&mut tracks);
        let effective = world.view.state().next_epoch();
        let revision = Operation::ReviseTracks { effective, tracks };
        let request = SubmitOp { item: hex(&world.operation(0, 0, revision).to_bytes()) };
        let found: OpCheck = world.client().post("/v1/ops/check", &request).unwrap();
        let leads = found.revision_risks.into_iter().flat_map(|risks| risks.restarts_trials);
        Vec::from_iter(leads.filter_map(|lead| lead.track))
    };

    assert!(restarted(|tracks| tracks.0[0].least_score = 1_000).is_empty());
    let with_param = restarted(|tracks| {
        tracks.0[1].params.0.insert("n".into(), ganglion_types::ParamValue::Boolean(true));
    });
    assert_eq!(with_param, ["b"]);
}

#[test]
fn proposer_and_voter_learn_that_a_revision_ends_a_lead() {
    const ENDS: &str = "would end the lead of uid 2 on track a when it takes effect";
    let (world, node) = contested();
    let mut tracks = tracks();
    (tracks.0[0].share, tracks.0[1].share) = (0, 1_000_000);
    let effective = Epoch::new(world.view.state().epoch().get() + 1_000);
    let retirement = Operation::ReviseTracks { effective, tracks };
    let item = world.operation(1, 0, retirement);
    let request = SubmitOp { item: hex(&item.to_bytes()) };
    let found: OpCheck = world.client().post("/v1/ops/check", &request).unwrap();
    assert_eq!(found.revision_risks.unwrap().ends_leads[0].leader_uid, Some(2));

    world.submit(item);
    world.close();
    assert_shows(&node.run(&["review"]).out, &[ENDS, "At risk now for the leader, uid 2"]);
}
