//! `subnet relaunch`, `verify-successor` and `switch` on stopped nodes. `tests/lifecycle/test_relaunch.py`
//! covers running ones.

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use ganglion::manifest;
use ganglion_config::invitation::{Invitation, PeerAddress};
use ganglion_config::package::Consents;
use ganglion_consensus::ledger::State;
use ganglion_storage::{read_local, write_local};
use ganglion_subnet::close::LOCAL_RESTORED;
use ganglion_subnet::supplied::{LOCAL_SUPPLIED, Supplied};
use ganglion_types::extensions::Rules;
use ganglion_types::manifest::{AmountKind, CarriedAmount, CarriedRow};
use ganglion_types::{
    Digest, Epoch, Hyperparameters, Manifest, Operation, ParamValue, Rao, RegistrySource, Role,
    TaskParams, Uid,
};

use crate::support::process::{Node, free_port};
use crate::support::run::Ganglion;
use crate::support::world::{
    self, coldkey, hot, hotkey, secret, write_history, write_history_with,
};

fn parent() -> Manifest {
    let manifest = world::manifest(&[50, 30, 20], 2, Hyperparameters::default());
    Manifest { genesis_time: 1_700_000_000_000, ..manifest }
}

/// Returns a stopped node of validator 0 that has certified some epochs.
fn node(home: &Ganglion, name: &str, manifest: &Manifest, epochs: u64) -> PathBuf {
    let dir = empty_node(home, name, manifest);
    write_history(&dir, manifest, epochs, false);
    dir
}

fn empty_node(home: &Ganglion, name: &str, manifest: &Manifest) -> PathBuf {
    let file = home.file("parent.toml", &manifest::render(manifest), 0o600);
    let seed = home.file("seed", &secret(&hot(0)), 0o600);
    let import = ["keys", "import", "--name", "h0", "--mnemonic-file", &seed];
    home.ok(&[&import[..], &["--no-password", "--force"]].concat());
    let ports = ["--listen", "/ip4/127.0.0.1/tcp/0", "--api", "127.0.0.1:0"];
    let init = ["init", "--manifest", &file, "--hotkey", "h0", "--node", name];
    home.ok(&[&init[..], &ports].concat());
    home.path(&format!("home/nodes/{name}"))
}

/// Writes the successor without uid 1, and returns its path and id.
fn relaunch(home: &Ganglion, name: &str) -> (String, String) {
    let file = home.path(&format!("{name}.toml")).display().to_string();
    let written =
        home.json(&["subnet", "relaunch", "--without", "1", "--node", name, "--out", &file]);
    (file, written["subnet"].as_str().unwrap().to_owned())
}

fn assert_fails(home: &Ganglion, args: &[&str], code: i32, parts: &[&str]) {
    let output = home.run(args);
    assert!(
        output.code == code && parts.iter().all(|part| output.err.contains(part)),
        "{output:?}"
    );
}

#[test]
fn two_operators_write_the_same_successor_and_bad_arguments_are_refused() {
    let home = Ganglion::new();
    node(&home, "a", &parent(), 3);
    node(&home, "b", &parent(), 3);
    let ((file, id), (_, other)) = (relaunch(&home, "a"), relaunch(&home, "b"));
    assert_eq!((&id, &id), (&other, &relaunch(&home, "a").1));
    let shown = home.json(&["subnet", "show", &file]);
    assert_eq!((&shown["subnet"], &shown["relaunch"]["epoch"]), (&id.into(), &3.into()));
    assert_eq!(shown["relaunch"]["unbonding_rao"], 30 * Rao::PER_UNIT);
    assert_eq!(shown["committee"]["stake_rao"], 70 * Rao::PER_UNIT);

    let command = ["subnet", "relaunch", "--node", "a", "--out", &file];
    for (more, code, part) in [
        (&[][..], 2, "among the committee's uids: 0 1 2"),
        (&["--without", "9"], 2, "no participant has uid 9"),
        (&["--without", "3"], 2, "has no stake"),
        (&["--without", "0", "1", "2"], 2, "no validator with a permit and stake would remain"),
        (&["--without", "2"], 2, "choose another one with --out"),
    ] {
        assert_fails(&home, &[&command[..], more].concat(), code, &[part]);
    }
}

#[test]
fn the_report_says_that_an_upgrade_stays_in_force() {
    let params = |name: &str| TaskParams([("model".into(), ParamValue::Text(name.into()))].into());
    let mut rules = Hyperparameters { revision_delay: 2, ..Hyperparameters::default() };
    rules.extensions.rules = Rules::V4;
    let base = world::manifest(&[80, 10, 10], 2, rules);
    let mut manifest =
        Manifest { genesis_time: 1_700_000_000_000, owner: Some(coldkey(0)), ..base };
    manifest.task.params = Some(params("first"));
    let operations = [
        (1, Operation::ReviseTaskParams { effective: Epoch::GENESIS, params: params("second") }),
        (4, Operation::Revoke { revision: 1 }),
    ];

    let home = Ganglion::new();
    for (name, epochs, change) in [
        ("open", 3, "Revision 1 can no longer be undone."),
        ("decided", 4, "The decided rollback of revision 1 is dropped"),
    ] {
        let dir = empty_node(&home, name, &manifest);
        write_history_with(&dir, &manifest, epochs, false, &operations);
        let (file, _) = relaunch(&home, name);
        let report = home.ok(&["subnet", "verify-successor", &file, "--node", name]);
        assert!(report.contains(change), "{report}");
    }
}

#[test]
fn a_subnet_that_is_not_halted_or_has_a_registry_is_not_relaunched() {
    let home = Ganglion::new();
    let out = home.path("out.toml").display().to_string();
    let command = |name| ["subnet", "relaunch", "--without", "1", "--node", name, "--out", &out];
    node(&home, "young", &Manifest { genesis_time: 7_000_000_000_000, ..parent() }, 0);
    assert_fails(&home, &command("young"), 1, &["error[not-halted]", "--force"]);
    let registry = Some(RegistrySource { genesis: Digest::ZERO, netuid: 1, every: 100 });
    node(&home, "follows", &Manifest { registry, ..parent() }, 0);
    assert_fails(&home, &command("follows"), 2, &["[registry] cannot be relaunched", "subnet new"]);
}

#[test]
fn mismatched_successor_is_rejected_without_switching() {
    let home = Ganglion::new();
    let dir = node(&home, "a", &parent(), 3);
    node(&home, "behind", &parent(), 2);
    let (file, id) = relaunch(&home, "a");
    let checked = home.ok(&["subnet", "verify-successor", &file, "--node", "a"]);
    assert!(checked.contains("its 30 units of stake unbond for 100 epochs"), "{checked}");

    let mut richer = manifest::load(file.as_ref()).unwrap();
    richer.accounts[0].1 = Rao::new(999 * Rao::PER_UNIT);
    let named = format!("account {} owns", richer.accounts[0].0);
    let richer = home.file("richer.toml", &manifest::render(&richer), 0o600);
    let plain = home.path("parent.toml").display().to_string();
    for (file, name, part) in [
        (&richer, "a", named.as_str()),
        (&plain, "a", "is not a successor"),
        (&file, "behind", "continues epoch 3, but the last certified epoch here is 2"),
    ] {
        for command in [&["verify-successor"][..], &["switch", "--no-run"]] {
            let args = [&["subnet"][..], command, &[file.as_str(), "--node", name]].concat();
            assert_fails(&home, &args, 1, &["error[successor-mismatch]", part]);
        }
    }
    let waived = ["subnet", "switch", "--no-run", "--unverified", "--node"];
    assert_fails(&home, &[&waived[..], &["a", &richer]].concat(), 1, &[&named]);
    assert_eq!(manifest::load(&dir.join("subnet.toml")).unwrap(), parent());
    home.ok(&["run", "--node", "a", "--exit-with-stdin"]);
    assert_eq!(home.json(&[&waived[..], &["behind", &file]].concat())["subnet"], id);
}

#[test]
fn a_moved_node_keeps_its_files_and_never_signs_for_the_parent() {
    let home = Ganglion::new();
    let dir = node(&home, "a", &parent(), 3);
    home.ok(&["api-key", "create", "app", "--node", "a"]);
    fs::create_dir(dir.join("submissions")).unwrap();
    fs::write(dir.join("submissions/one"), "bytes").unwrap();
    let own = || {
        ["node.toml", "api-keys.json", "submissions/one"]
            .map(|name| fs::read(dir.join(name)).unwrap())
    };
    let (before, (file, id)) = (own(), relaunch(&home, "a"));
    let switch = ["subnet", "switch", &file, "--node", "a", "--no-run"];
    let moved = home.json(&switch);
    assert_eq!((home.json(&switch), own()), (moved.clone(), before));

    // A service's command line may still name the parent's manifest.
    let old = home.path("parent.toml").display().to_string();
    let run = ["run", "--node", "a", "--exit-with-stdin", "--manifest", &old];
    assert_eq!(home.json(&run)["subnet"], id);

    let kept = moved["parent_data_dir"].as_str().unwrap();
    assert_eq!(home.json(&["db", "verify", "--data-dir", kept])["epochs"], 3);
    let ports = ["--listen", "/ip4/127.0.0.1/tcp/0", "--api", "127.0.0.1:0"];
    let run =
        [&["run", "--data-dir", kept, "--hotkey", "h0", "--exit-with-stdin"][..], &ports].concat();
    assert_fails(&home, &run, 3, &["error[relaunched]", &id]);
    // An older release ignores the marker file, but refuses because signing was retired.
    fs::remove_file(PathBuf::from(kept).join("relaunched-as")).unwrap();
    assert_fails(&home, &run, 3, &["error[retired]"]);
}

#[test]
fn a_moved_validator_keeps_its_supplied_weights_and_has_no_unknown_files() {
    let home = Ganglion::new();
    let dir = node(&home, "a", &parent(), 3);
    let vector = Supplied::new([(hotkey(3), 7)], Epoch::new(50));
    write_local(&dir, *parent().subnet_id().as_bytes(), LOCAL_SUPPLIED, &vector.to_bytes())
        .unwrap();
    home.ok(&["package", "allow", "--all", "--node", "a"]);
    home.ok(&["api-key", "create", "app", "--node", "a"]);
    let (file, _) = relaunch(&home, "a");
    home.ok(&["subnet", "switch", &file, "--node", "a", "--no-run"]);
    let subnet = *manifest::load(file.as_ref()).unwrap().subnet_id().as_bytes();
    let carried =
        Supplied::from_bytes(&read_local(&dir, subnet, LOCAL_SUPPLIED).unwrap().unwrap()).unwrap();
    assert_eq!(
        (carried.values, carried.since.get(), carried.valid_until.get()),
        (vector.values, 1, 47)
    );
    home.ok(&["run", "--node", "a", "--exit-with-stdin"]);
    fs::write(dir.join("parent-notes"), "").unwrap();
    let strays =
        ganglion_storage::maintenance::inspect::inspect(&dir, subnet, None).unwrap().strays;
    assert_eq!(strays, [dir.join("parent-notes")]);
}

#[test]
fn a_restored_validator_keeps_waiting_in_the_successor() {
    let home = Ganglion::new();
    node(&home, "a", &parent(), 3);
    let (file, _) = relaunch(&home, "a");
    assert_eq!(home.json(&["backup", "--node", "a", "--out", "backup"])["epoch"], 3);
    home.ok(&["restore", "backup", "--node", "b", "--wait-for-peer"]);
    for (name, expected) in [("a", false), ("b", true)] {
        home.ok(&["subnet", "switch", &file, "--node", name, "--no-run"]);
        assert_eq!(waits(&home, name), expected);
    }
    assert_fails(&home, &["keys", "history", "resume", "--node", "b"], 2, &["forks the subnet"]);
}

fn waits(home: &Ganglion, name: &str) -> bool {
    home.ok(&["db", "info", "--node", name]).contains("waits until a peer")
}

#[test]
fn a_voucher_for_the_parent_does_not_count_for_the_successor() {
    let home = Ganglion::new();
    node(&home, "a", &parent(), 3);
    let (file, _) = relaunch(&home, "a");
    home.ok(&["backup", "--node", "a", "--out", "backup"]);
    home.ok(&["restore", "backup", "--node", "b", "--wait-for-peer"]);
    home.ok(&["run", "--node", "b", "--exit-with-stdin"]);

    // As when a peer that stayed with the parent has ended the wait.
    let subnet = *parent().subnet_id().as_bytes();
    write_local(&home.path("home/nodes/b"), subnet, LOCAL_RESTORED, &[]).unwrap();
    assert!(!waits(&home, "b"));
    for name in ["a", "b"] {
        home.ok(&["subnet", "switch", &file, "--node", name, "--no-run"]);
    }
    assert_eq!([waits(&home, "a"), waits(&home, "b")], [false, true]);
}

#[test]
fn reinstating_begins_a_wait_only_with_wait_if_empty() {
    let home = Ganglion::new();
    node(&home, "founder", &parent(), 3);
    let file = node(&home, "plain", &parent(), 3).join("node.toml");
    let settings = fs::read_to_string(&file).unwrap();
    fs::write(file, format!("wait_if_empty = false\n{settings}")).unwrap();
    for (name, expected) in [("founder", true), ("plain", false)] {
        home.ok(&["keys", "history", "export", "--node", name]);
        home.ok(&["keys", "history", "reinstate", "--node", name, "--yes"]);
        home.ok(&["run", "--node", name, "--exit-with-stdin"]);
        assert_eq!(waits(&home, name), expected, "{name}");
    }
}

#[test]
fn a_backup_holds_the_history_of_a_parent_but_not_its_signing_record() {
    for epochs in [0, 3] {
        let home = Ganglion::new();
        node(&home, "a", &parent(), epochs);
        let (file, _) = relaunch(&home, "a");
        home.ok(&["subnet", "switch", &file, "--node", "a", "--no-run"]);
        let name = format!("parent-{:.12}", parent().subnet_id().to_hex());
        let mark = fs::read(home.path(&format!("home/nodes/a/{name}/watermark"))).unwrap();
        home.ok(&["backup", "--node", "a", "--out", "backup"]);
        let backup = fs::read(home.path("backup")).unwrap();
        assert!(!backup.windows(mark.len()).any(|bytes| bytes == mark));

        let restored = home.run(&["restore", "backup", "--node", "b", "--wait-for-peer"]);
        assert!(restored.code == 0 && !restored.err.contains("unusable"), "{restored:?}");
        let kept = home.path(&format!("home/nodes/b/{name}")).display().to_string();
        assert_eq!(home.json(&["db", "verify", "--data-dir", &kept])["epochs"], epochs);
        assert_fails(&home, &["run", "--data-dir", &kept, "--hotkey", "h0"], 3, &["relaunched"]);

        // A scheduled backup must not replace the last copy.
        fs::remove_dir_all(&kept).unwrap();
        home.ok(&["backup", "--node", "b", "--out", "backup", "--force"]);
        assert_eq!(fs::read(home.path(&format!("backup.{name}"))).unwrap(), backup);
    }
}

#[test]
fn only_a_node_that_does_not_validate_follows_an_unverified_invitation() {
    let home = Ganglion::new();
    node(&home, "a", &parent(), 3);
    let (file, id) = relaunch(&home, "a");
    let subnet = manifest::load(file.as_ref()).unwrap().subnet_id();
    let peer =
        PeerAddress::at("127.0.0.1:1", &ganglion::keys::peer_id(&hotkey(1)).to_string()).unwrap();
    let line = Invitation::new(subnet, vec![peer], None).unwrap().to_string();

    let other = Ganglion::new();
    let dir = node(&other, "b", &parent(), 2);
    let join = ["join", &line, "--manifest", &file, "--node", "b", "--yes", "--no-run"];
    let confirmed = [&join[..], &["--unverified"]].concat();
    assert_fails(&other, &confirmed, 1, &["error[successor-mismatch]"]);

    other.ok(&["keys", "new", "--name", "observer", "--no-password"]);
    other.ok(&["keys", "use", "observer", "--node", "b"]);
    other.ok(&["package", "allow", "--all", "--node", "b"]);
    fs::create_dir(dir.join("submissions")).unwrap();
    fs::write(dir.join("submissions/private"), "bytes").unwrap();
    assert_fails(&other, &join, 1, &["error[join-unconfirmed]", "--unverified"]);
    assert_eq!(other.json(&confirmed)["subnet"], id);
    assert!(!dir.join("submissions/private").exists());
    assert_eq!(Consents::read(&dir).unwrap(), Consents::default());
}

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

#[test]
fn an_interrupted_move_is_completed_by_the_next_start() {
    let home = Ganglion::new();
    let dir = node(&home, "a", &parent(), 3);
    let (file, id) = relaunch(&home, "a");
    let parent_id = parent().subnet_id().to_hex();
    // A directory at one file's destination makes the move fail partway through the store.
    let obstacle = dir.join(format!("parent-{parent_id:.12}.moving/watermark"));
    fs::create_dir_all(&obstacle).unwrap();
    assert_eq!(home.run(&["subnet", "switch", &file, "--node", "a", "--no-run"]).code, 3);
    fs::remove_dir(obstacle).unwrap();
    assert_eq!(home.json(&["run", "--node", "a", "--exit-with-stdin"])["subnet"], id);
    let kept = dir.join(format!("parent-{parent_id:.12}")).display().to_string();
    assert_eq!(home.json(&["db", "verify", "--data-dir", &kept])["epochs"], 3);
}

#[test]
fn successor_manifest_round_trips() {
    let state = State::genesis(Arc::new(parent())).unwrap();
    let mut manifest = state.successor(&[hotkey(1)].into(), 1_700_000_000_123).unwrap();
    (manifest.participants[2].role, manifest.participants[2].seed_tail) = (Role::Miner, None);
    let all = Arc::make_mut(manifest.extensions.succession.as_mut().unwrap());
    (all.members[4].uid, all.members[0].take, all.age) = (Uid::new(9), 7, 12);
    all.queue = vec![Uid::new(9), Uid::new(3)];
    all.rows.push(CarriedRow::new(11, hotkey(8).as_bytes().to_vec(), Vec::new()));
    let kinds = [
        AmountKind::Delegated,
        AmountKind::Entering,
        AmountKind::Leaving,
        AmountKind::Unbonding(Epoch::new(4)),
    ];
    all.amounts
        .extend(kinds.map(|kind| CarriedAmount::new(kind, hotkey(0), coldkey(4), Rao::new(1))));
    all.amounts.sort_unstable();
    let text = manifest::render(&manifest);
    assert_eq!(manifest::parse("s.toml", &text).as_ref(), Ok(&manifest));
    assert!(State::genesis(Arc::new(manifest)).unwrap().was_slashed(&hotkey(8)));
    for (from, to, part) in [
        (
            "kind = \"leaving\"",
            "kind = \"gone\"",
            "must be delegated, entering, leaving or unbonding",
        ),
        ("value = \"\"", "value = \"0g\"", "pairs of hexadecimal digits"),
        ("uid = 9", "uid = 2", "ascending uids"),
        ("table = 11", "table = 2", "only rows that carry over"),
    ] {
        let problems = manifest::parse("s.toml", &text.replace(from, to)).unwrap_err().list;
        assert!(problems.iter().any(|problem| problem.to_string().contains(part)), "{problems:?}");
    }
}
