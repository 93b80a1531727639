use std::assert_matches;
use std::fs;
use std::path::Path;

use super::*;
use crate::spec::Flags;

const NODES: &str = r#"
[manifest.task]
type = "demo"

[[node]]
name = "V_1"
role = "validator"
command = ["python3", "it's $HOME 100%.py"]

[[node]]
name = "no"
role = "miner"
"#;
const TOKEN: &str = "t0ps3cret";

/// Exports a test project, with `rest` appended to the miner's `[[node]]` table.
fn export(dir: &Path, rest: &str, target: Target) -> Result<Exported, Failure> {
    export_file(dir, &format!("{NODES}{rest}"), target)
}

fn export_file(dir: &Path, file: &str, target: Target) -> Result<Exported, Failure> {
    let project = dir.join("project");
    fs::create_dir_all(&project).unwrap();
    for (name, text) in [
        ("testnet.toml", file),
        ("it's $HOME 100%.py", "pass"),
        ("../outside.py", "pass"),
        ("requirements.txt", "./sdk/python\nnumpy\n"),
        (".env", TOKEN),
        ("hub.token", TOKEN),
        ("plain-name", TOKEN),
        ("notes.txt", TOKEN),
        (".dockerignore", "*.txt\r\n!requirements.txt"),
        ("other.toml", "[[node]]"),
    ] {
        fs::write(project.join(name), text).unwrap();
    }
    let spec = Spec::load(Some(&project.join("testnet.toml")), &Flags::default())?;
    let (dir, program) = (dir.join("out"), dir.join("outside.py"));
    Export {
        spec,
        target,
        dir,
        genesis_ms: 1,
        program,
        repository: "test".into(),
        base_image: None,
        private: Vec::new(),
    }
    .write()
}

fn files_with(dir: &Path, text: &str) -> Vec<PathBuf> {
    let inside = |path: PathBuf| {
        if path.is_dir() {
            files_with(&path, text)
        } else {
            Vec::from_iter(fs::read_to_string(&path).unwrap().contains(text).then_some(path))
        }
    };
    fs::read_dir(dir).unwrap().flat_map(|entry| inside(entry.unwrap().path())).collect()
}

#[test]
fn secrets_reach_only_the_node_that_needs_them() {
    let rest = format!(
        "url = \"https://models.example/{TOKEN}\"\n[[node]]\nname = \"m\"\nrole = \"miner\"\n\
         command = [\"env\", \"X=unnamed-secret\", \"m\"]\n[settings]\nworker_api_key_file = \"plain-name\""
    );
    for target in [Target::Compose, Target::Kubernetes] {
        let dir = tempfile::tempdir().unwrap();
        let exported = export(dir.path(), &rest, target).unwrap();
        assert_eq!(exported.files, ["it's $HOME 100%.py", "requirements.txt"]);
        let out = dir.path().join("out");
        let found = files_with(&out, TOKEN);
        assert!(
            found.len() == 2 && found.iter().all(|path| path.starts_with(out.join("secrets/no"))),
            "{found:?}"
        );
        let keys = files_with(&out, "\"crypto\"");
        assert_eq!(keys.len(), 5 * 3);
        assert_eq!(files_with(&out, "unnamed-secret"), [out.join("secrets/m/settings.env")]);
        assert!(
            keys.iter()
                .all(|path| ["keys", "secrets"].iter().any(|dir| path.starts_with(out.join(dir))))
        );
    }
}

#[test]
fn escapes_names_and_commands() {
    let dir = tempfile::tempdir().unwrap();
    let rest = r#"url = "{m}/v1"
        [[service]]
        name = "m"
        image = "server:1"
        entrypoint = "/bin/cat"
        command = ["serve", "{host}:{port}", "a\"\n- $(b)", "requirements.txt"]"#;
    let exported = export(dir.path(), rest, Target::Compose).unwrap();
    assert_eq!(exported.images[1].1, "service-m.Dockerfile");
    let read = |name| fs::read_to_string(dir.path().join("out").join(name)).unwrap();
    let file = read("compose.yaml");
    for expected in [
        "\n  \"no\":\n",
        "\n  v-1:\n",
        r#"GANGLION_WORKER_COMMAND: "python3 '/project/it'\\''s $$HOME 100%.py'""#,
        "GANGLION_WORKER_URL: 'http://service-m:8000/v1'",
        r#"- "a\"\n- $$(b)""#,
        "- '/project/requirements.txt'",
    ] {
        assert!(file.contains(expected), "{expected} in {file}");
    }
    assert_eq!(read("image/project/requirements.txt"), "\nnumpy\n");
    assert!(export(dir.path(), rest, Target::Compose).unwrap_err().has_code(Code::FILE_EXISTS));
    assert_eq!(read("compose.yaml"), file);
}

#[test]
fn rejects_unsupported_features_and_leaves_no_files() {
    let service = "url = \"{m}\"\n[[service]]\nname = \"m\"\nport = 1\n";
    for (rest, named) in [
        ("behaviour = \"lazy\"", "behaviour lazy of node no"),
        ("command = [\"m\"]\n[load]", "[load]"),
        ("command = [\"python3\", \"../outside.py\"]", "outside.py is outside"),
        ("command = [\"m\", \"--file=./hub.token\"]", "hub.token is hidden"),
        ("url = \"http://127.0.0.1:8080\"", "url of node no"),
        ("command = [\"m\"]\n[[node]]\nname = \"v.1\"\nrole = \"observer\"", "v-1 is taken"),
        (&format!("{service}command = [\"s\"]"), "service m: it names no image"),
        (
            &format!("{service}image = \"s\"\ncommand = [\"s\", \"--api-key\", \"k\"]"),
            "key or token",
        ),
    ] {
        let dir = tempfile::tempdir().unwrap();
        let failure = export(dir.path(), rest, Target::Kubernetes).unwrap_err().render();
        assert!(failure.contains(named), "{failure}");
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 2, "{named}");
    }
}

#[test]
fn only_a_kubernetes_invitation_names_the_namespace() {
    for target in [Target::Compose, Target::Kubernetes] {
        let dir = tempfile::tempdir().unwrap();
        let exported = export(dir.path(), "command = [\"m\"]", target).unwrap();
        let names_it = exported.invitation.contains(&format!("/bootnode.{}.svc/", exported.name));
        assert_eq!(names_it, target == Target::Kubernetes, "{}", exported.invitation);
    }
}

#[test]
fn prometheus_gets_the_default_rules_and_the_alertmanager_configuration() {
    let deploy = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../deploy");
    for target in [Target::Compose, Target::Kubernetes] {
        let dir = tempfile::tempdir().unwrap();
        let exported = export(dir.path(), "command = [\"m\"]", target).unwrap();
        let config = dir.path().join("out/config/prometheus");
        for (name, source) in [
            ("rules.yml", "prometheus/rules/ganglion.yml"),
            ("heartbeat.yml", "prometheus/heartbeat.yml"),
            ("alertmanager.yml", "alertmanager/alertmanager.yml"),
        ] {
            let shipped = fs::read(deploy.join(source)).unwrap();
            assert!(fs::read(config.join(name)).unwrap() == shipped, "{name} is not {source}");
        }
        let settings = fs::read_to_string(config.join("prometheus.yml")).unwrap();
        assert!(settings.contains("heartbeat.yml") && settings.contains("listed"), "{settings}");
        assert_eq!(settings.contains("_metrics._tcp.ganglion"), target == Target::Kubernetes);
        assert_eq!(fs::read_dir(config).unwrap().count(), 4);
        assert!(exported.containers.ends_with(&["prometheus".into(), "grafana".into()]));
    }
}

#[test]
fn a_missing_file_gets_a_warning() {
    let dir = tempfile::tempdir().unwrap();
    let rest =
        r#"command = ["sh", "--model=models/m.gguf", "org/model-0.5B", "./requirements.txt"]"#;
    let mut warnings = export(dir.path(), rest, Target::Compose).unwrap().warnings;
    warnings.retain(|warning| warning.contains("does not exist"));
    assert!(warnings.len() == 1 && warnings[0].contains("models/m.gguf"), "{warnings:?}");
}

#[test]
fn warns_once_of_each_setting_that_nodes_would_refuse() {
    for (key, valid, invalid) in [
        ("history_epochs", "1000", "100"),
        ("call_time_limit", "30s", "soon"),
        ("worker_concurrency", "2", "many"),
    ] {
        let [of_valid, of_invalid] = [valid, invalid].map(|value| {
            let dir = tempfile::tempdir().unwrap();
            let rest = format!("command = ['m']\n[settings]\n{key} = '{value}'");
            let mut warnings = export(dir.path(), &rest, Target::Compose).unwrap().warnings;
            warnings.retain(|warning| warning.contains("would refuse"));
            warnings
        });
        assert_eq!(of_valid, [""; 0]);
        assert_matches!(&of_invalid[..], [only] if only.contains(key), "{of_invalid:?}");
    }
}

#[test]
fn warns_of_events() {
    let warned = ["", "[[event]]\nepoch = 2\nstop = 'no'"].map(|events| {
        let dir = tempfile::tempdir().unwrap();
        let exported = export(dir.path(), &format!("command = ['m']\n{events}"), Target::Compose);
        exported.unwrap().warnings.iter().any(|warning| warning.starts_with("[[event]] is ignored"))
    });
    assert_eq!(warned, [false, true]);
}

#[test]
fn each_validator_and_host_gets_a_card_if_the_competition_needs_one() {
    for (memory, cards) in [("1GiB", 2), ("0B", 0)] {
        let testnet = format!(
            "runner = 'python3'\n[competition]\ngpu_memory = '{memory}'\n{NODES}\
             [[node]]\nname = 'host'\nrole = 'observer'\nhost_leader = true"
        );
        for (target, name) in
            [(Target::Compose, "out/compose.yaml"), (Target::Kubernetes, "out/resources.yaml")]
        {
            let dir = tempfile::tempdir().unwrap();
            let warnings = export_file(dir.path(), &testnet, target).unwrap().warnings;
            let file = fs::read_to_string(dir.path().join(name)).unwrap();
            assert_eq!(file.matches("nvidia.com/gpu").count(), cards, "{file}");
            assert_eq!(file.contains("gpu=1"), cards > 0 && target == Target::Compose);
            assert_eq!(warnings.iter().any(|warning| warning.contains("2 in all")), cards > 0);
        }
    }
}
