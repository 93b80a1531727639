use std::fs::{self, File};

use ganglion_base::diagnostics::Diagnose as _;
use tempfile::TempDir;

use super::*;
use crate::observe::{Life, Observation};
use crate::problems;
use crate::screen::Show;
use crate::spec::{Flags, Spec};

const ALICE: &str = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY";
const NODES: &str =
    "[[node]]\nname = 'v1'\nrole = 'validator'\n[[node]]\nname = 'm1'\nrole = 'miner'\n";

/// Prepares the neurons of a testnet file, with `more` appended to the table of the miner `m1`.
fn prepare(more: &str) -> (TempDir, Layout, Vec<NodeNeurons>) {
    let root = tempfile::tempdir().unwrap();
    let (layout, user) = (Layout::new(&root.path().join("net")).unwrap(), root.path().join("user"));
    for dir in [".local/lib", ".pm2", ".bittensor/wallets/real"] {
        fs::create_dir_all(user.join(dir)).unwrap();
    }
    let text = format!("{NODES}{more}");
    let spec = Spec::parse("t.toml", &text, &Flags::default()).unwrap();
    let keys = spec.participants().map(|_| crate::genesis::keyless_miner().unwrap());
    let participants = crate::genesis::arrange_by_uid(&spec, keys).unwrap();
    let mut preparation = Preparation {
        spec: &spec,
        layout: &layout,
        ports: &mut Ports::default(),
        project: root.path(),
        user_home: Some(user),
        values: BTreeMap::new(),
    };
    let nodes = preparation.run(&participants).unwrap();
    (root, layout, nodes)
}

#[test]
fn the_testnet_adds_only_the_options_that_a_neuron_lacks() {
    let (_root, layout, nodes) =
        prepare("neuron = 'm.py {name} {{a.uid}} --netuid 27 --axon.port=9'");
    assert_eq!(
        nodes[0].jobs[0].arguments.join(" ").replace(layout.dir().to_str().unwrap(), ""),
        "m.py {name} {{a.uid}} --netuid 27 --axon.port=9 --wallet.name m1 --wallet.hotkey default \
         --wallet.path /wallets --logging.logging_dir /nodes/m1/neuron"
    );
    assert_eq!(nodes[0].endpoint_options[1..], ["--tempo=360"]);
}

#[test]
fn placeholders_and_variables_reach_every_process() {
    let (_root, layout, nodes) = prepare(&format!(
        "{}[[reserved]]\nuid = 248\nhotkey = '{ALICE}'",
        r#"uid = 7
        options = false
        neuron = 'm.py {m1.port.a} {node.port.a} {node.port.b} {node.coldkey}'
        env = { B = 'node', C = 'node' }
        [[node.process]]
        name = 'api'
        command = ['api', '{"a":{node.uid}}', '{v1.uid}', '${name}', '{{uid}}', '{db}', '{db.port}']
        env.C = '{uid-248.hotkey}'
        [env]
        A = '{testnet.netuid}'
        B = 1
        [testnet]
        netuid = 22
        tempo = 20
        [[service]]
        name = 'db'
        command = ['db']
        port = 9
        ready = 'tcp'
        "#
    ));
    let [api, main] = &nodes[0].jobs[..] else { panic!() };
    assert_eq!(
        api.arguments.join(" "),
        r#"--exec api {"a":7} 0 ${name} {uid} http://127.0.0.1:9 9"#
    );
    let env: BTreeMap<_, _> = api.env.iter().cloned().collect();
    assert_eq!(["A", "B", "C"].map(|name| &*env[name]), ["22", "node", ALICE]);
    let [_, first, again, second, coldkey] = &main.arguments[..] else { panic!() };
    assert!(first == again && first != second);
    let aliases = fs::read_to_string(layout.aliases()).unwrap();
    assert!(aliases.contains(ALICE) && aliases.contains(&format!(":\"{coldkey}")), "{aliases}");
    assert_eq!(nodes[0].endpoint_options[1..], ["--tempo=20", "--netuid=22"]);
}

#[test]
fn home_links_user_files_except_real_wallets() {
    let file = "neuron = 'm.py ~/.bittensor/wallets'\nwallet = 'w'\nwallet_hotkey = 'h'";
    let (root, layout, nodes) = prepare(file);
    let has = |path| layout.node("m1").join(".home").join(path).exists();
    assert!(Path::new(&nodes[0].jobs[0].arguments[1]).join("w/hotkeys/h").is_file());
    assert_eq!([".local/lib", ".pm2", ".bittensor/wallets/real"].map(has), [true, false, false]);
    drop(nodes);
    assert!(!has(".local") && root.path().join("user/.local/lib").is_dir());
}

/// A script that mocks both the endpoint and the launcher.
const MOCK_PROGRAM: &str = r#"#!/bin/sh
[ $1 = run ] && shift 2 && exec "$@"
mkdir "$0.crashed" && exit 3
echo '{"url": ""}'
exec cat
"#;

#[tokio::test]
async fn processes_wait_for_the_endpoint_and_for_setup_and_restart_with_their_node() {
    let (root, layout, mut nodes) = prepare(
        "process = [{name = 'a', kind = 'setup', command = 'touch made'},\
         {name = 'b', kind = 'setup', command = 'ls made'},\
         {name = 'c', kind = 'setup', command = 'false'}, {name = 'd', command = 'echo ran'}]",
    );
    let (node, program) = (&mut nodes[0], root.path().join("program"));
    // Write the script from a subprocess. Otherwise another test's child could inherit the open
    // file, and running it would fail with `ETXTBSY`.
    let write = ["-c", r#"printf %s "$0" > "$1"; chmod +x "$1""#, MOCK_PROGRAM];
    Command::new("sh").args(write).arg(&program).status().await.unwrap();
    let seen: Observation = crate::table::tests::observation();
    let status = seen.nodes[1].status.clone();
    let fleet = Fleet::new(layout.clone(), program.clone(), String::new(), false, seen);
    let screen = &mut Screen::new(Show::Quiet);
    for _ in 0..2 {
        while node.failure.is_none() {
            node.reap(&fleet, screen);
            node.supervise(&program, 1, &fleet, screen);
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let failure = node.failure.take().unwrap();
        assert!(failure.starts_with("the process c of m1 exited unexpectedly"), "{failure}");
        let mut log = process::append_to(&layout.endpoint_log("m1")).unwrap();
        std::io::Write::write_all(&mut log, b"subtensor: warning: dropped\n").unwrap();
        node.reap(&fleet, screen);
        let view = &mut fleet.seen().nodes[1];
        view.end_life(Life::Stopped);
        view.begin_life(None);
        view.status.clone_from(&status);
    }
    let log = |name| fs::read_to_string(layout.process_log("m1", name)).unwrap();
    let once = ["made\n", "subtensor: warning: dropped\n", ""];
    assert_eq!(["b", "c", "d"].map(log), once.map(|text| text.repeat(2)));
    let warnings: Vec<_> =
        problems::up_to(&fleet.seen(), 0).into_iter().map(|problem| problem.message).collect();
    assert_eq!(warnings, ["the endpoint exited (exit code 3) and was restarted", "dropped"]);
}

#[test]
fn finds_the_first_executable_launcher() {
    let root = tempfile::tempdir().unwrap();
    let dirs = ["none", "plain", "first", "second"].map(|name| root.path().join(name));
    assert_eq!(find_launcher(dirs.iter().cloned()), None);
    for (dir, mode) in dirs[1..].iter().zip([0o644, 0o755, 0o755]) {
        std::fs::create_dir(dir).unwrap();
        let file = File::create(dir.join(LAUNCHER)).unwrap();
        file.set_permissions(std::fs::Permissions::from_mode(mode)).unwrap();
    }
    assert_eq!(find_launcher(dirs.iter().cloned()), Some(dirs[2].join(LAUNCHER)));
}

#[test]
fn resolves_scripts_relative_to_the_testnet_file() {
    let text = "[[node]]\nname = 'm'\nrole = 'miner'\nneuron = 'm.py'\n";
    let spec = Spec::parse("/no/t.toml", text, &Flags::default()).unwrap();
    let error = Launch::find(&spec, Path::new("/no/ganglion")).unwrap_err();
    assert_eq!(error.to_string(), "cannot run the neuron of m: there is no file /no/m.py");
    assert_eq!(error.code(), Code::TESTNET_SCRIPT);
}
