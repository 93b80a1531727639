//! Tests of the precedence and validation of settings.

use super::*;
use crate::settings::declarations::SETTINGS;
use crate::settings::render;

struct Case {
    dir: tempfile::TempDir,
    args: ConfigArgs,
    env: Vec<(&'static str, String)>,
}

impl Case {
    fn new(file: &str) -> Self {
        let dir = tempfile::tempdir().unwrap();
        if !file.is_empty() {
            std::fs::write(dir.path().join(FILE_NAME), file).unwrap();
        }
        let args = ConfigArgs { data_dir: Some(dir.path().into()), ..ConfigArgs::default() };
        Self { dir, args, env: Vec::new() }
    }

    fn resolve(&self) -> Result<Config, ConfigError> {
        let env = |name: &str| {
            self.env.iter().find(|(key, _)| *key == name).map(|(_, value)| value.clone())
        };
        resolve(&self.args, &Home::new(Some("/h".into())), &env)
    }

    fn problems(&self) -> Vec<String> {
        let dir = format!("{}/", self.dir.path().display());
        let problems = self.resolve().unwrap_err().diagnostics();
        problems.into_iter().map(|problem| problem.sentence.replace(&dir, "")).collect()
    }

    fn source(&self, key: &str) -> String {
        let config = self.resolve().unwrap();
        let shown = config.shown().iter().find(|shown| shown.key == key).unwrap();
        let dir = format!("{}/", self.dir.path().display());
        format!("{} from {}", shown.values.join(","), shown.source).replace(&dir, "")
    }
}

#[test]
fn defaults_apply_if_nothing_is_set() {
    let case = Case::new("");
    let config = case.resolve().unwrap();
    assert_eq!(config.manifest, case.dir.path().join("subnet.toml"));
    assert_eq!(config.hotkey, Path::new("/h/keys/hotkeys/default.json"));
    assert_eq!(config.listen[0].as_str(), "/ip4/127.0.0.1/tcp/7800");
    assert_eq!(config.api, "127.0.0.1:7880".parse().unwrap());
    assert_eq!((config.values.max_connections, config.values.metrics_uids), (128, 256));
    assert_eq!((config.worker, config.log_format), (Worker::Auto, LogFormat::Pretty));
    assert_eq!(config.shown.len(), SETTINGS.len());
    assert!(config.shown.iter().all(|shown| shown.source == Source::Default));
}

#[test]
fn precedence_is_flag_environment_file_default() {
    let mut case = Case::new("\napi = \"127.0.0.1:1\"\n");
    assert_eq!(case.source("api"), "127.0.0.1:1 from node.toml:2");
    case.env.push(("GANGLION_API", "127.0.0.1:2".into()));
    assert_eq!(case.source("api"), "127.0.0.1:2 from environment GANGLION_API");
    case.args.api = Some("127.0.0.1:3".into());
    assert_eq!(case.source("api"), "127.0.0.1:3 from flag --api");
    assert_eq!(case.source("log_level"), "info from default");
}

#[test]
fn package_worker_conflicts_are_decided_by_precedence() {
    let mut case = Case::new("package_worker = \"miner\"\n");
    assert_eq!(case.resolve().unwrap().package_worker(), Some(ganglion_types::Role::Miner));
    case.args.worker_command = Some("mine".into());
    assert_eq!(case.resolve().unwrap().package_worker(), None);
    let mut case = Case::new("worker_command = \"mine\"\n");
    case.env.push(("GANGLION_PACKAGE_WORKER", "validator".into()));
    assert_eq!(case.resolve().unwrap().worker, Worker::Auto);
    let both = Case::new("worker_command = \"mine\"\npackage_worker = \"miner\"\n").problems();
    assert!(both[0].contains("cannot be combined"), "{both:?}");
}

#[test]
fn paths_in_the_file_are_relative_to_the_data_directory() {
    let mut case = Case::new("manifest = \"m.toml\"\nhotkey = \"./k.json\"\n");
    let config = case.resolve().unwrap();
    assert_eq!(config.manifest, case.dir.path().join("m.toml"));
    assert_eq!(config.hotkey, case.dir.path().join("./k.json"));
    case.args.manifest = Some("m.toml".into());
    case.args.hotkey = Some("v1".into());
    let config = case.resolve().unwrap();
    assert_eq!(config.manifest, Path::new("m.toml"));
    assert_eq!(config.hotkey, Path::new("/h/keys/hotkeys/v1.json"));
}

#[test]
fn every_invalid_setting_is_reported_with_its_source() {
    let mut case = Case::new("bootnode = []\nmax_connections = 3\nlisten = [1]\n");
    case.args.api = Some("here".into());
    case.env.push(("GANGLION_LOG_FORMAT", "xml".into()));
    case.env.push(("GANGLION_BOOTNODES", "/ip4/1.2.3.4/tcp/1, x".into()));
    assert_eq!(
        case.problems(),
        [
            "node.toml:1: bootnode: is not a known field",
            "node.toml:3: listen: must be a quoted string or a list of quoted strings",
            "environment GANGLION_BOOTNODES: bootnodes = \"/ip4/1.2.3.4/tcp/1\": must look \
                 like /ip4/203.0.113.7/tcp/7800/p2p/12D3Koo...",
            "environment GANGLION_BOOTNODES: bootnodes = \"x\": must look like \
                 /ip4/203.0.113.7/tcp/7800/p2p/12D3Koo...: invalid multiaddr",
            "flag --api: api = \"here\": must be an IP address and a port",
            "environment GANGLION_LOG_FORMAT: log_format = \"xml\": must be pretty or json",
            "node.toml:2: max_connections = \"3\": must be a whole number from 4 to 4096",
        ]
    );
}

#[test]
fn addresses_are_tcp_over_a_host() {
    let peer = "12D3KooWHdiAxVd8uMQR1hGWXccidmfCwLqcMpGwR6QcTP6QRMuD";
    for good in ["/ip4/0.0.0.0/tcp/0", "/ip6/::1/tcp/7800", "/dns/a.example/tcp/1"] {
        assert!(address(good, false).is_ok(), "{good}");
    }
    for bad in ["/ip4/1.2.3.4", "/ip4/1.2.3.4/udp/1", "/tcp/1", "1.2.3.4:5", "/unix/x"] {
        assert!(address(bad, false).is_err(), "{bad}");
    }
    assert!(address(&format!("/ip4/1.2.3.4/tcp/1/p2p/{peer}"), true).is_ok());
    assert!(address(&format!("/ip4/1.2.3.4/tcp/1/p2p/{peer}"), false).is_err());
    assert!(address(&format!("/ip4/1.2.3.4/tcp/0/p2p/{peer}"), true).is_err());
    assert!(address("/ip4/1.2.3.4/tcp/1", true).is_err());
}

#[cfg(not(feature = "quic"))]
#[test]
fn a_quic_address_without_the_feature_names_the_feature() {
    let expected =
        "this build has no QUIC support: rebuild with --features quic, or use a TCP address";
    let quic = "/ip4/127.0.0.1/udp/7800/quic-v1";
    let peer = "12D3KooWHdiAxVd8uMQR1hGWXccidmfCwLqcMpGwR6QcTP6QRMuD";
    assert_eq!(address(quic, false).unwrap_err().rule, expected);
    assert_eq!(address(&format!("{quic}/p2p/{peer}"), true).unwrap_err().rule, expected);

    let case = Case::new(&format!("listen = [\"{quic}\"]\n"));
    assert_eq!(case.problems(), [format!("node.toml:1: listen = \"{quic}\": {expected}")]);
    assert_eq!(case.resolve().unwrap_err().diagnostics()[0].cure, NO_FEATURE_HINT);
}

#[cfg(not(feature = "evm"))]
#[test]
fn an_evm_anchor_without_the_feature_names_the_feature() {
    let case = Case::new("anchor = \"evm\"\n");
    assert_eq!(
        case.problems(),
        ["node.toml:1: anchor = \"evm\": this build has no evm support: rebuild with \
              --features chains, or use the embedded anchor"]
    );
    assert_eq!(case.resolve().unwrap_err().diagnostics()[0].cure, NO_FEATURE_HINT);
}

#[test]
fn worker_conflicts_are_decided_by_precedence_and_a_tie_is_an_error() {
    let mut case = Case::new("worker = \"knn\"\n");
    assert_eq!(case.resolve().unwrap().worker, Worker::Builtin("knn".into()));
    case.args.worker_command = Some("python3 'my miner.py' --x=\"a b\"".into());
    let words = ["python3", "my miner.py", "--x=a b"].map(String::from).to_vec();
    assert_eq!(case.resolve().unwrap().worker, Worker::Command(words));

    let both = Case::new("worker = \"knn\"\nworker_command = [\"python3\", \"m.py\"]\n");
    assert_eq!(
        both.problems(),
        ["node.toml:1: worker = \"knn\": cannot be combined with worker_command"]
    );
    let mut flag = Case::new("worker_command = \"python3 m.py\"\n");
    flag.args.worker = Some("knn".into());
    assert_eq!(flag.resolve().unwrap().worker, Worker::Builtin("knn".into()));
}

#[test]
fn a_remote_command_keeps_its_paths_and_a_host_needs_a_command() {
    let case = Case::new("worker_host = 'me@box'\nworker_command = 'python3 m.py ~/model'\n");
    std::fs::write(case.dir.path().join("m.py"), "").unwrap();
    let Worker::Command(words) = case.resolve().unwrap().worker else { panic!("no command") };
    let files = case.dir.path().join("ssh").display().to_string();
    assert_eq!(words[4..], [files.as_str(), "me@box", "python3 m.py ''\"$HOME\"/model"]);

    for other in ["", "worker = 'knn'", "package_worker = 'miner'"] {
        let problems = Case::new(&format!("worker_host = 'box'\n{other}")).problems();
        assert!(problems[0].contains("applies only to worker_command"), "{problems:?}");
    }
    assert_eq!(
        Case::new("worker_host = '-v'\nworker_command = 'true'").problems(),
        ["node.toml:1: worker_host = \"-v\": must not begin with a hyphen"]
    );
}

#[test]
fn the_files_worker_command_expands_a_tilde_and_finds_a_script_beside_the_file() {
    let case = Case::new("worker_command = \"~/python m.py other.py\"\n");
    let script = case.dir.path().join("m.py").display().to_string();
    std::fs::write(&script, "").unwrap();
    let words = vec![paths::expand_text("~/python").unwrap(), script, "other.py".into()];
    assert_eq!(case.resolve().unwrap().worker, Worker::Command(words));
}

#[test]
fn a_boolean_setting_needs_no_quotes() {
    for text in ["archive = true\n", "archive = \"true\"\n"] {
        assert!(Case::new(text).resolve().unwrap().archive, "{text}");
    }
}

#[cfg(feature = "evm")]
#[test]
fn anchors_on_an_evm_chain_need_an_endpoint_a_chain_id_and_a_contract() {
    use crate::settings::AnchorBackend;
    let case = Case::new("anchor = \"evm\"\nanchor_contract = \"0x12\"\n");
    assert_eq!(
        case.problems(),
        [
            "node.toml:2: anchor_contract = \"0x12\": must be 0x and 40 hexadecimal digits",
            "node.toml:1: anchor_rpc = \"\": is needed for anchor = \"evm\"",
            "node.toml:1: anchor_chain_id = \"\": is needed for anchor = \"evm\"",
        ]
    );
    let contract = "0x".to_owned() + &"ab".repeat(20);
    let case = Case::new(&format!(
        "anchor = \"evm\"\nanchor_rpc = \"http://127.0.0.1:1\"\nanchor_chain_id = 5\n\
             anchor_contract = \"{contract}\"\nanchor_key_file = \"k\"\nanchor_finality = \"12\"\n"
    ));
    let config = case.resolve().unwrap();
    let AnchorBackend::Evm(evm) = config.anchor.backend else { panic!("expected EVM") };
    assert_eq!((evm.chain_id, evm.contract, evm.final_after), (5, [0xab; 20], Some(12)));
    assert_eq!(evm.key_file, Some(case.dir.path().join("k")));
    assert_eq!(Case::new("anchor = \"else\"\n").problems().len(), 1);
}

#[cfg(feature = "substrate")]
#[test]
fn anchors_on_a_substrate_chain_need_an_endpoint_a_genesis_and_a_netuid_for_commitments() {
    use crate::settings::{AnchorBackend, SubstratePlace};
    let case = Case::new("anchor = \"substrate\"\nanchor_rpc = \"http://127.0.0.1:1\"\n");
    assert_eq!(
        case.problems(),
        [
            "node.toml:2: anchor_rpc = \"http://127.0.0.1:1\": must begin with ws:// or wss://",
            "node.toml:1: anchor_genesis = \"\": is needed for anchor = \"substrate\"",
        ]
    );
    let complete = format!(
        "anchor = \"substrate\"\nanchor_rpc = \"ws://127.0.0.1:1\"\nanchor_genesis = \"0x{}\"\n",
        "45".repeat(32)
    );
    let place = |more: &str| {
        let config = Case::new(&format!("{complete}{more}")).resolve().unwrap();
        let AnchorBackend::Substrate(chain) = config.anchor.backend else {
            panic!("expected Substrate")
        };
        assert_eq!(chain.genesis, [0x45; 32]);
        chain.place
    };
    assert_eq!(place(""), SubstratePlace::Remark);
    let both = "anchor_place = \"both\"\nanchor_netuid = 11\n";
    assert_eq!(place(both), SubstratePlace::Both(11));
    let case = Case::new(&format!("{complete}anchor_place = \"commitment\"\n"));
    assert_eq!(
        case.problems(),
        ["node.toml:1: anchor_netuid = \"\": is needed for anchor = \"substrate\""]
    );
}

#[cfg(feature = "evm")]
#[test]
fn anchor_publishers_are_addresses_of_the_configured_chain() {
    let address = "0x".to_owned() + &"aB".repeat(20);
    let case = |publisher: &str| {
        Case::new(&format!(
            "anchor = \"evm\"\nanchor_rpc = \"http://127.0.0.1:1\"\nanchor_chain_id = 5\n\
             anchor_contract = \"{address}\"\nanchor_publishers = [\"{publisher}\"]\n"
        ))
    };
    assert_eq!(case(&address).resolve().unwrap().anchor_publishers, [[0xab; 20]]);
    assert!(case(&"ab".repeat(32)).problems()[0].ends_with("must be 0x and 40 hexadecimal digits"));
}

#[test]
fn a_stored_line_keeps_its_words_and_a_new_one_is_stored_as_a_list() {
    let line = r#"w "\d+" #1"#;
    let stored = Case::new(&format!("worker_command = '{line}'")).resolve().unwrap();
    assert_eq!(stored.worker, Worker::Command(["w", "d+", "#1"].map(String::from).into()));
    let mut typed = Case::new("");
    typed.args.worker_command = Some(line.into());
    assert!(typed.problems()[0].contains("single quotes"));

    for (line, words) in [(r"w '\d+'", &["w", r"\d+"][..]), ("'/my dir/w'", &["/my dir/w"])] {
        let file = render(&[("worker_command", vec![line.into()])]);
        assert!(file.contains("\nworker_command = ["), "{file}");
        let words = words.iter().map(ToString::to_string).collect();
        assert_eq!(Case::new(&file).resolve().unwrap().worker, Worker::Command(words));
    }
}

#[test]
fn a_rendered_file_reads_back_and_sets_only_what_was_given() {
    let given = [
        ("hotkey", vec!["v1".to_owned()]),
        ("listen", vec!["/ip4/127.0.0.1/tcp/1".to_owned(), "/ip4/127.0.0.1/tcp/2".to_owned()]),
        ("metrics_uids", vec!["5".to_owned()]),
    ];
    let config = Case::new(&render(&given)).resolve().unwrap();
    assert_eq!((config.listen.len(), config.values.metrics_uids), (2, 5));
    let set = config.shown().iter().filter(|shown| shown.source != Source::Default);
    assert_eq!(
        set.map(|shown| shown.key).collect::<Vec<_>>(),
        ["hotkey", "listen", "metrics_uids"]
    );
    // Uncommenting the defaults must give a valid file.
    let uncommented = render(&[])
        .lines()
        .filter_map(|line| line.strip_prefix("# ").filter(|line| line.contains(" = ")))
        .filter(|line| !line.contains("..."))
        .collect::<Vec<_>>()
        .join("\n");
    let spelled = Case::new(&uncommented).resolve().unwrap();
    let spelled =
        spelled.shown().iter().filter(|setting| setting.source != Source::Default).count();
    let with_default = SETTINGS.iter().filter(|setting| !setting.field.default.is_empty()).count();
    assert_eq!(spelled, with_default);
}

#[test]
fn the_runners_files_are_found_beside_the_settings_and_keys_are_private() {
    let file = "runner_command = ['python3', 'r.py']\nrunner_paths = ['lib', '/opt/x']\n\
                host_leader = true\npassword_file = '/secret'\n";
    let case = Case::new(file);
    let dir = case.args.data_dir.clone().unwrap();
    std::fs::write(dir.join("r.py"), "").unwrap();
    let config = case.resolve().unwrap();
    let competition = config.competition();
    assert_eq!(competition.runner_command, ["python3", dir.join("r.py").to_str().unwrap()]);
    assert_eq!(competition.runner_paths, [dir.join("lib"), "/opt/x".into()]);
    assert!(config.values.host_leader && competition.sandbox_command.is_empty());
    assert_eq!(config.private_paths(), [config.hotkey.clone(), "/secret".into(), "/h".into(), dir]);
}

#[test]
fn the_leader_is_offered_only_on_request_and_downloads_are_off_or_fast_enough() {
    let resolve = |file: &str| {
        let config = Case::new(file).resolve().ok()?;
        Some((config.values.offer_leader, config.serving.explorer.download_rate))
    };
    assert_eq!(resolve(""), Some((false, crate::settings::Explorer::default().download_rate)));
    assert_eq!(resolve("offer_leader = true\ndownload_rate = '1MiB'"), Some((true, 1 << 20)));
    assert_eq!(resolve("download_rate = 0"), Some((false, 0)));
    assert_eq!(resolve("download_rate = 16"), None);
}
