//! Files give the same result however an editor or a shell saved them.

use std::fs;

use serde_json::json;

use crate::support::process::subnet_of_two;
use crate::support::run::Ganglion;
use crate::support::samples::{signed_exchange, yuma_case};
use crate::support::world::{World, hotkey, manifest, write_history};

const PHRASE: &str = "legal winner thank year wave sausage worth useful legal winner thank yellow";

/// Returns `text` in each encoding that editors and shells write, with a label.
fn variants(text: &str) -> [(&'static str, Vec<u8>); 5] {
    let text = text.trim_end();
    let windows = format!("\u{feff}{text}\n").replace('\n', "\r\n");
    [
        ("no final newline", text.into()),
        ("trailing blanks", format!("{text} \t\n\n").into()),
        ("UTF-16LE", windows.encode_utf16().flat_map(u16::to_le_bytes).collect()),
        ("UTF-16BE", windows.encode_utf16().flat_map(u16::to_be_bytes).collect()),
        ("byte-order mark and CRLF", windows.into()),
    ]
}

/// Asserts that `command` prints the same for every variant of `text` in the file `name`.
#[track_caller]
fn assert_same(home: &Ganglion, name: &str, text: &str, command: &str) {
    let args: Vec<&str> = command.split(' ').collect();
    let path = home.file(name, text, 0o600);
    let expected = home.ok(&args);
    for (variant, bytes) in variants(text) {
        fs::write(&path, bytes).unwrap();
        let output = home.run(&args);
        assert_eq!((output.code, &output.out), (0, &expected), "{name}, {variant}: {}", output.err);
    }
}

#[test]
fn secrets_and_key_files() {
    let home = Ganglion::new();
    let import = "keys import --name k --force --no-password --mnemonic-file secret";
    for secret in [PHRASE, &format!("{PHRASE}//miner//0///word"), &format!("0x{}", "07".repeat(32))]
    {
        assert_same(&home, "secret", secret, import);
    }
    let key = fs::read_to_string(home.path("home/keys/hotkeys/k.json")).unwrap();
    assert_same(&home, "key.json", &key, "keys export key.json");
    let from_stdin =
        ["keys", "import", "--name", "k", "--force", "--no-password", "--mnemonic-file", "-"];
    let [marked, plain] = ["\u{feff}", ""]
        .map(|mark| home.run_with(&from_stdin, &[], &format!("{mark}{PHRASE}\r\n")));
    assert_eq!((marked.code, &marked.out), (0, &plain.out), "{marked:?}");
    assert!(plain.err.contains("Bittensor wallets use sr25519"), "{plain:?}");
    let accented = home.run_with(&from_stdin, &[], &format!("{PHRASE}///caf\u{e9}"));
    assert!(accented.err.contains("used byte for byte"), "{accented:?}");
}

#[test]
fn passwords() {
    let home = Ganglion::new();
    home.file("password", "\u{feff}cafe\u{301}\r\n", 0o600);
    home.ok(&["keys", "new", "--name", "k", "--password-file", "password"]);
    assert_same(&home, "password", "caf\u{e9}", "keys export k --password-file password");
}

#[test]
fn manifests_settings_and_vectors() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let manifest = fs::read_to_string(home.path("s.toml")).unwrap();
    assert_same(&home, "s.toml", &manifest, "subnet id s.toml");
    home.ok(&["init", "--manifest", "s.toml", "--hotkey", "v"]);
    assert_same(&home, "home/nodes/default/node.toml", "archive = true", "config show");
    let cases = format!("{0}\n{0}", yuma_case());
    assert_same(&home, "cases.jsonl", &cases, "yuma run cases.jsonl");
}

#[test]
fn tasks_and_receipts() {
    let (home, world) = (Ganglion::new(), World::new(&[50], 1));
    let submit = format!("task submit --api {} --file", world.api());
    assert_same(&home, "task.json", "{\n\"pixels\": [1]\n}", &format!("{submit} task.json"));
    let piped = home.run_with(
        &format!("{submit} -").split(' ').collect::<Vec<_>>(),
        &[],
        "\u{feff}[1]\r\n",
    );
    assert_eq!(piped.code, 0, "{piped:?}");

    let (request, response) = signed_exchange();
    let verify = "receipt verify --request request.json --response response.json";
    home.file("request.json", &request, 0o600);
    assert_same(&home, "response.json", &response, verify);
    assert_same(&home, "request.json", &request, verify);
}

#[test]
fn proofs_and_epoch_exports() {
    let home = crate::support::api_commands::home(&[0]);
    let manifest = manifest(&[50], 1, ganglion_types::Hyperparameters::default());
    home.file("s.toml", &ganglion::manifest::render(&manifest), 0o600);
    home.ok(&["init", "--manifest", "s.toml", "--hotkey", "h0", "--data-dir", "node"]);
    write_history(&home.path("node"), &manifest, 2, false);
    let proof = home.ok(&["epoch", "prove", "2", &hotkey(0).to_string(), "--dir", "node"]);
    assert_same(&home, "proof.json", &proof, "verify proof.json --genesis node/subnet.toml");
    let start =
        &home.json(&["verify", "proof.json", "--genesis", "node/subnet.toml"])["checkpoint"];
    let padded = format!(" 0:{}\r", start["cut_id"].as_str().unwrap());
    home.ok(&["verify", "proof.json", "--checkpoint", &padded]);
    let dump = home.ok(&["epoch", "export", "2", "--dir", "node"]);
    assert_same(&home, "epoch.json", &dump, "epoch diff 2 --dir node --with epoch.json");
}

#[test]
fn an_empty_file_is_refused_as_empty() {
    let home = Ganglion::new();
    for content in ["", "\u{feff}\r\n"] {
        home.file("empty", content, 0o600);
        for (command, message) in [
            ("yuma run empty", "empty contains no cases"),
            ("yuma check empty", "empty contains no cases"),
            ("keys import --name k --dev --no-password --mnemonic-file empty", "empty is empty"),
            ("keys new --name k --password-file empty", "the password is empty"),
            ("subnet new --name s --participants empty", "empty contains no participants"),
            ("task submit --file empty", "the task is empty"),
            ("chat --api-key-file empty hello", "empty is empty"),
        ] {
            let output = home.run(&command.split(' ').collect::<Vec<_>>());
            assert!(output.code == 2 && output.err.contains(message), "{command}: {output:?}");
        }
    }
}

#[test]
fn a_file_that_would_give_an_unexpected_key_is_refused() {
    let home = Ganglion::new();
    let wallet = json!({"secretPhrase": PHRASE, "ss58Address": hotkey(0).to_string()}).to_string();
    let import = ["keys", "import", "--name", "k", "--no-password", "--mnemonic-file", "k.json"];
    for (content, args, message) in [
        (wallet.as_bytes(), &import[..], "sr25519"),
        (wallet.as_bytes(), &["keys", "show", "k.json"], "sr25519"),
        (b"$NACL\xff\x01", &import, "sr25519"),
        (format!("{PHRASE}//0\nmy miner").as_bytes(), &import, "has more lines"),
    ] {
        fs::write(home.file("k.json", "", 0o600), content).unwrap();
        let output = home.run(args);
        assert!(output.code == 2 && output.err.contains(message), "{output:?}");
        assert!(!output.err.contains("sausage"), "{output:?}");
    }
}

#[test]
fn key_commands_trim_addresses_and_report_typos() {
    let home = crate::support::api_commands::home(&[0]);
    let address = hotkey(0).to_string();
    for command in ["show", "export", "seed-tail"] {
        let expected = home.ok(&["keys", command, "h0"]);
        assert_eq!(home.ok(&["keys", command, &format!(" {address}\u{a0}\r")]), expected);
        for mistyped in [address.replacen('5', "6", 1), address[1..].into(), format!("{address}.")]
        {
            let output = home.run(&["keys", command, &mistyped]);
            assert!(output.err.starts_with("error[address-form]"), "{output:?}");
        }
        let unknown = home.run(&["keys", command, &hotkey(1).to_string()]);
        assert!(unknown.err.contains("no key file here has"), "{unknown:?}");
    }
}
