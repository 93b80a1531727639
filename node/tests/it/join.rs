//! `ganglion subnet invite` and `ganglion join`. `tests/joining/test_strangers.py` has the long runs.

use std::fs;

use ganglion_config::invitation::{Invitation, PeerAddress};
use serde_json::Value;

use crate::support::process::{free_port, peer_of, subnet_of_two};
use crate::support::run::{Ganglion, mode};

/// Creates a subnet without starting it, and returns its invitation and its manifest's path.
fn offline_subnet(founder: &Ganglion) -> (String, String) {
    subnet_of_two(founder, "2s");
    let path = founder.path("s.toml");
    let subnet = ganglion::manifest::load(&path).unwrap().subnet_id();
    let address = PeerAddress::at(&format!("127.0.0.1:{}", free_port()), &peer_of(founder, "v"));
    let invitation = Invitation::new(subnet, vec![address.unwrap()], None).unwrap();
    (invitation.to_string(), path.display().to_string())
}

fn create<'a>((line, manifest): &'a (String, String), more: &[&'a str]) -> Vec<&'a str> {
    [&["join", line, "--manifest", manifest, "--no-run"], more].concat()
}

#[test]
fn bad_input_creates_nothing() {
    let (founder, home) = (Ganglion::new(), Ganglion::new());
    let subnet = offline_subnet(&founder);
    let other = Ganglion::new();
    home.fails_with(&["join", &subnet.0.replace("127", "172")], "invitation-form");
    home.fails_with(
        &create(&(subnet.0.clone(), offline_subnet(&other).1), &[]),
        "manifest-mismatch",
    );
    home.fails_with(&create(&subnet, &["--name", "a\u{1b}[2J"]), "usage");
    home.fails_with(&create(&subnet, &["--allow-code", "yes"]), "usage");
    home.fails_with(&create(&subnet, &["--mine"]), "join-conflict");
    home.fails_with(&create(&subnet, &["--submit", &subnet.1]), "rule-no-competition");
    assert!(!home.path("home").exists());
}

#[test]
fn only_a_validator_gets_advice_on_the_subnets_settings() {
    let founder = Ganglion::new();
    let subnet = offline_subnet(&founder);
    let notes = |role: &[&str]| {
        let output = Ganglion::new().run(&create(&subnet, &[role, &["--no-password"]].concat()));
        assert_eq!(output.code, 0, "{output:?}");
        output.err
    };
    let validator = notes(&["--validate"]);
    let miner = notes(&["--worker-command", "true"]);

    for advice in ["Warning:", "It lacks", "create --competition", "enforce = true"] {
        assert!(validator.contains(advice), "{validator}\nlacks {advice}");
        assert!(!miner.contains(advice), "{miner}\nhas {advice}");
    }
    for fact in ["Founders:", "Pay:", "several times pays", "UNSAFE for strangers: "] {
        assert!(validator.contains(fact) && miner.contains(fact), "{fact}:\n{validator}\n{miner}");
    }
    assert!(miner.contains("`ganglion subnet show INVITATION` has"), "{miner}");
}

#[test]
fn keys_are_made_once_and_no_secret_is_logged() {
    let (founder, home) = (Ganglion::new(), Ganglion::new());
    let subnet = offline_subnet(&founder);
    let worker = ["--worker-command", "true"];
    home.fails_with(&create(&subnet, &worker), "no-password");
    let hotkey = fs::read(home.path("home/keys/hotkeys/default.json")).unwrap();
    let output = home.run(&create(&subnet, &[&worker[..], &["--no-password", "--json"]].concat()));
    assert!(output.code == 0 && !output.err.contains("phrase"), "{output:?}");
    assert_eq!(mode(&home.path("home/keys/coldkeys/default.json")), 0o600);
    let settings = home.path("home/nodes/default/node.toml");
    let again = home.json(&create(&subnet, &["--worker-url", "http://127.0.0.1:1"]));
    assert_eq!(again, output.out.parse::<Value>().unwrap());
    assert_eq!(fs::read(home.path("home/keys/hotkeys/default.json")).unwrap(), hotkey);
    assert!(!fs::read_to_string(settings).unwrap().contains("\nworker_command"));
}

#[test]
fn two_subnets_share_a_home_and_a_coldkey_but_no_hotkey_or_port() {
    let (founders, home) = ([Ganglion::new(), Ganglion::new()], Ganglion::new());
    let subnets = founders.each_ref().map(offline_subnet);
    let join = |subnet| home.json(&create(subnet, &["--validate", "--no-password"]));
    let [first, second] = subnets.each_ref().map(join);
    assert_eq!((&first["node"], &first["coldkey"]), (&"default".into(), &second["coldkey"]));
    assert_ne!(first["hotkey"], second["hotkey"]);
    assert_eq!(join(&subnets[1]), second);
    let [first, second] = [first, second].map(|node| {
        fs::read_to_string(format!("{}/node.toml", node["data_dir"].as_str().unwrap())).unwrap()
    });
    for key in ["listen = ", "api = "] {
        let line = |text: &str| text.lines().find(|line| line.starts_with(key)).unwrap().to_owned();
        assert_ne!(line(&first), line(&second));
    }
    home.fails_with(
        &create(&subnets[0], &["--node", "twin", "--hotkey", "default"]),
        "join-conflict",
    );
}

#[test]
fn a_node_that_joins_remote_peers_listens_on_every_address_family_of_its_host() {
    let (founder, home) = (Ganglion::new(), Ganglion::new());
    let (line, manifest) = offline_subnet(&founder);
    let mut invitation: Invitation = line.parse().unwrap();
    invitation.addresses =
        vec![PeerAddress::at("[2001:db8::1]:1", &peer_of(&founder, "v")).unwrap()];
    home.ok(&create(&(invitation.to_string(), manifest), &[]));
    let settings = fs::read_to_string(home.path("home/nodes/default/node.toml")).unwrap();
    let listens = ["/ip4/0.0.0.0/", "/ip6/::/"].map(|host| settings.contains(host));
    assert_eq!(listens, [true, std::net::TcpListener::bind("[::1]:0").is_ok()]);
    let listen = format!("/ip4/0.0.0.0/tcp/{0},/ip6/::/tcp/{0}", free_port());
    let env = [("GANGLION_LISTEN", listen.as_str()), ("GANGLION_API", "127.0.0.1:0")];
    let checked = home.run_with(&["doctor", "--offline"], &env, "");
    assert!(checked.out.contains("the node can listen"), "{checked:?}");
}

#[test]
fn concurrent_settings_changes_are_all_kept() {
    let home = &Ganglion::new();
    let (_, manifest) = offline_subnet(home);
    let init = ["init", "--manifest", &manifest, "--hotkey", "v", "--force"];
    let flags = [
        ["--api", "127.0.0.1:4001"],
        ["--listen", "/ip4/127.0.0.1/tcp/4002"],
        ["--history-epochs", "4003"],
    ];
    std::thread::scope(|scope| {
        for flag in flags {
            scope.spawn(move || home.ok(&[&init[..], &flag].concat()));
        }
    });
    let settings = fs::read_to_string(home.path("home/nodes/default/node.toml")).unwrap();
    assert!(flags.iter().all(|[_, value]| settings.contains(value)), "{settings}");
}

#[test]
fn concurrent_joins_do_not_overwrite_each_other() {
    let (founders, home) = ([Ganglion::new(), Ganglion::new()], &Ganglion::new());
    home.ok(&["keys", "new", "--name", "default", "--no-password"]);
    let subnets = founders.each_ref().map(offline_subnet);
    let output = std::thread::scope(|scope| {
        let runs = subnets
            .each_ref()
            .map(|subnet| scope.spawn(move || home.run(&create(subnet, &["--json"]))));
        runs.map(|run| run.join().unwrap())
    });
    for (output, (_, manifest)) in output.iter().zip(&subnets) {
        if !output.err.contains("join-conflict") {
            let dir = output.out.parse::<Value>().unwrap()["data_dir"].take();
            let stored = format!("{}/subnet.toml", dir.as_str().unwrap());
            assert_eq!(home.ok(&["subnet", "id", &stored]), home.ok(&["subnet", "id", manifest]));
        }
    }
}

#[test]
fn concurrent_joins_choose_different_ports() {
    let (founder, home) = (Ganglion::new(), &Ganglion::new());
    let (subnet, names) = (&offline_subnet(&founder), ["a", "b", "c", "d"]);
    std::thread::scope(|scope| {
        for name in names {
            scope.spawn(move || home.ok(&create(subnet, &["--node", name, "--hotkey", name])));
        }
    });
    let addresses = std::collections::BTreeSet::from(names.map(|name| {
        let text = fs::read_to_string(home.path(&format!("home/nodes/{name}/node.toml"))).unwrap();
        text.lines().find(|line| line.starts_with("api =")).unwrap().to_owned()
    }));
    assert_eq!(addresses.len(), names.len(), "{addresses:?}");
}

#[test]
fn only_one_concurrent_join_gets_a_hotkey() {
    let home = &Ganglion::new();
    let subnet = &offline_subnet(home);
    let outputs = std::thread::scope(|scope| {
        let runs = ["a", "b", "c", "d"].map(|name| {
            scope.spawn(move || home.run(&create(subnet, &["--node", name, "--hotkey", "v"])))
        });
        runs.map(|run| run.join().unwrap())
    });
    assert_eq!(outputs.iter().filter(|output| output.code == 0).count(), 1, "{outputs:?}");
}
