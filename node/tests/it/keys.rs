//! Tests of the `keys` commands.

use std::fs;

use crate::support::run::{Ganglion, mode};

const ALICE: &str = "5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu";
const DEVELOPMENT: &str = "bottom drive obey lake curtain smoke basket hold race lonely fit walk";

#[test]
fn recovery_phrase_restores_new_key() {
    let ganglion = Ganglion::new();
    let password = ganglion.file("password", "secret\n", 0o600);
    for (words, role) in [("12", "hotkey"), ("24", "coldkey")] {
        let name = format!("n{words}");
        let new = ["keys", "new", "--role", role, "--name", &name, "--words", words];
        let output = ganglion.run(&[&new[..], &["--password-file", &password, "--json"]].concat());
        assert_eq!(output.code, 0, "{output:?}");
        let phrase = output.err.lines().find(|line| line.starts_with("  ")).unwrap().trim();
        assert_eq!(phrase.split(' ').count().to_string(), words);
        assert!(!output.out.contains(phrase), "the phrase must not be on stdout");

        let import = ["keys", "import", "--role", role, "--name", "again", "--mnemonic-file", "-"];
        let import = [&import[..], &["--password-file", &password, "--json"]].concat();
        let again = ganglion.run_with(&import, &[], &format!("{phrase}\n"));
        let read = |text: &str| serde_json::from_str::<serde_json::Value>(text).unwrap();
        let (first, second) = (read(&output.out), read(&again.out));
        assert_eq!(first["keys"][0]["address"], second["keys"][0]["address"]);
        assert_eq!(first["keys"][0]["peer_id"].is_string(), role == "hotkey");
    }
}

#[test]
fn development_accounts_match_substrate() {
    let ganglion = Ganglion::new();
    let import = ["keys", "import", "--name", "alice", "--uri", "//Alice", "--no-password"];
    let message = "a path without a phrase derives from the public development phrase";
    let hint = "Add --dev if you intend this: anyone can sign with such a key.";
    ganglion.refused(&import, 2, message, hint);
    let shown = ganglion.json(&[&import[..], &["--dev"]].concat());
    assert_eq!(shown["keys"][0]["address"], ALICE);
    assert_eq!(
        shown["keys"][0]["public"],
        "0x88dc3417d5058ec4b4503e0c12ea1a0a89be200fe98922423d4334014fa6b0ee"
    );
    // base58 of 00 24 08 01 12 20 and the public key, as libp2p writes it.
    assert_eq!(shown["keys"][0]["peer_id"], "12D3KooWK2cN7Q5kmpLfpypBiNg51TiHmAfWgwUzLqHmZ3G4BELm");

    let phrase = ganglion.file("phrase", &format!("{DEVELOPMENT}//Alice\n"), 0o600);
    let spelled = ["keys", "import", "--name", "a", "--mnemonic-file", &phrase, "--no-password"];
    assert_eq!(
        ganglion.run(&spelled).code,
        2,
        "the development phrase is also public when written in full"
    );
    let shown = ganglion.json(&[&spelled[..], &["--dev"]].concat());
    assert_eq!(shown["keys"][0]["address"], ALICE);
}

#[test]
fn an_exported_seed_is_the_same_key() {
    let ganglion = Ganglion::new();
    ganglion.ok(&["keys", "new", "--name", "one", "--no-password"]);
    let seed = ganglion.ok(&["keys", "export", "one"]);
    assert_eq!(seed.len(), 67, "0x, 64 digits, a newline");
    let file = ganglion.file("seed", &seed, 0o600);
    ganglion.ok(&["keys", "import", "--name", "two", "--mnemonic-file", &file, "--no-password"]);
    let address = |name| ganglion.json(&["keys", "show", name])["keys"][0]["address"].clone();
    assert_eq!(address("one"), address("two"));
}

#[test]
fn key_files_are_private_and_open_ones_refused() {
    let ganglion = Ganglion::new();
    let password = ganglion.file("password", "secret", 0o600);
    let new = ["keys", "new", "--name", "v", "--password-file", &password];
    ganglion.ok(&new);
    let file = ganglion.path("home/keys/hotkeys/v.json");
    assert_eq!(mode(&file), 0o600);
    assert_eq!(mode(file.parent().unwrap()), 0o700);
    let text = fs::read_to_string(&file).unwrap();
    assert!(text.contains("argon2id") && text.contains("xchacha20poly1305"), "{text}");

    ganglion.file("home/keys/hotkeys/v.json", &text, 0o644);
    let tail = ["keys", "seed-tail", "v", "--password-file", &password];
    let message = "home/keys/hotkeys/v.json is accessible to other users (mode 0644)";
    let hint = "Run: chmod 600 home/keys/hotkeys/v.json";
    ganglion.refused(&tail, 3, message, hint);

    ganglion.file("home/keys/hotkeys/v.json", &text, 0o600);
    ganglion.file("password", "secret", 0o640);
    let message = "password is accessible to other users (mode 0640)";
    ganglion.refused(&tail, 3, message, "Run: chmod 600 password");
}

#[test]
fn a_key_opens_with_its_password_from_flag_or_environment_only() {
    let ganglion = Ganglion::new();
    let password = ganglion.file("password", "secret\nsecond line\n", 0o600);
    ganglion.ok(&["keys", "new", "--name", "v", "--password-file", &password]);
    let tail = ganglion.ok(&["keys", "seed-tail", "v", "--password-file", &password]);
    assert_eq!(tail.trim_end().len(), 64);
    let environment = [("GANGLION_PASSWORD_FILE", &password[..])];
    let again = ganglion.run_with(&["keys", "seed-tail", "v"], &environment, "");
    assert_eq!(again.out, tail);
    let next = ["keys", "seed-tail", "v", "--index", "1", "--password-file", &password];
    assert_ne!(ganglion.ok(&next), tail);

    let wrong = ganglion.file("wrong", "Secret\n", 0o600);
    ganglion.refused(
        &["keys", "seed-tail", "v", "--password-file", &wrong],
        2,
        "wrong password for home/keys/hotkeys/v.json",
        "Check the password; if it is correct, restore the key file from a backup.",
    );
    ganglion.refused(
        &["keys", "seed-tail", "v"],
        2,
        "a password is required for home/keys/hotkeys/v.json, but there is no terminal to prompt on",
        "Specify a password file with --password-file FILE or GANGLION_PASSWORD_FILE.",
    );
}

#[test]
fn overwriting_a_key_requires_force() {
    let ganglion = Ganglion::new();
    let new = ["keys", "new", "--name", "v", "--no-password"];
    ganglion.ok(&new);
    let address = || ganglion.json(&["keys", "show", "v"])["keys"][0]["address"].clone();
    let before = address();
    let message = "home/keys/hotkeys/v.json already exists and was not overwritten";
    let hint = "Choose another name, or replace it with --force.";
    ganglion.refused(&new, 2, message, hint);
    assert_eq!(address(), before);
    ganglion.ok(&[&new[..], &["--force"]].concat());
    assert_ne!(address(), before);
}

#[test]
fn unencrypted_keys_require_no_password_flag() {
    let ganglion = Ganglion::new();
    let message = "a password is required, but there is no terminal to prompt on";
    let hint = "Give a file with the password on its first line (--password-file FILE), or store \
                the key unencrypted (--no-password).";
    ganglion.refused(&["keys", "new", "--name", "v"], 2, message, hint);
    let empty = ganglion.file("empty", "\n", 0o600);
    let new = ["keys", "new", "--name", "v", "--password-file", &empty];
    ganglion.refused(&new, 2, "the password is empty", hint);
    assert!(!ganglion.path("home/keys/hotkeys/v.json").exists());
}

#[test]
fn secrets_stay_off_the_command_line_and_out_of_errors() {
    let ganglion = Ganglion::new();
    let uri = format!("{DEVELOPMENT}//Alice");
    let import = ["keys", "import", "--name", "x", "--uri", &uri, "--dev", "--no-password"];
    let output = ganglion.run(&import);
    assert_eq!(output.code, 2);
    assert!(
        output.err.starts_with("error[secret-on-command-line]: --uri contains a secret"),
        "{}",
        output.err
    );

    let phrase = ganglion.file("phrase", &DEVELOPMENT.replace("lonely", "lonly"), 0o600);
    let import = ["keys", "import", "--name", "x", "--mnemonic-file", &phrase, "--no-password"];
    let message = "word 10 of the phrase is not in the English BIP-39 list";
    let hint = "Compare the phrase with your copy, word by word.";
    ganglion.refused(&import, 2, message, hint);
}

#[test]
fn rejects_soft_derivation() {
    let ganglion = Ganglion::new();
    ganglion.refused(
        &["keys", "import", "--name", "x", "--uri", "//Alice/0", "--dev", "--no-password"],
        2,
        "'/0' is a soft derivation step, which ed25519 keys do not support",
        "Use the hard derivation step '//0'.",
    );
}

#[test]
fn distinguishes_unknown_from_invalid_names() {
    let ganglion = Ganglion::new();
    ganglion.refused(
        &["keys", "show", "nobody"],
        2,
        "there is no key named 'nobody' in home/keys",
        "List the available keys with `ganglion keys list`.",
    );
    ganglion.refused(
        &["keys", "new", "--name", "../up", "--no-password"],
        2,
        "invalid key or node name '../up'",
        "Use 1 to 64 of the characters a-z A-Z 0-9 . _ - and begin with a letter or digit.",
    );
}

#[test]
fn the_list_has_both_kinds_and_survives_a_damaged_file() {
    let ganglion = Ganglion::new();
    ganglion.ok(&["keys", "new", "--name", "b", "--no-password"]);
    ganglion.ok(&["keys", "new", "--name", "a", "--role", "coldkey", "--no-password"]);
    ganglion.file("home/keys/hotkeys/broken.json", "{", 0o600);
    let output = ganglion.run(&["keys", "list", "--json"]);
    assert_eq!(output.code, 0);
    assert!(output.err.contains("broken.json is not a key file"), "{}", output.err);
    let list: serde_json::Value = serde_json::from_str(&output.out).unwrap();
    let names = list["keys"].as_array().unwrap().iter();
    let names: Vec<String> =
        names.map(|key| format!("{} {}", key["role"], key["name"]).replace('"', "")).collect();
    assert_eq!(names, ["hotkey b", "coldkey a"]);
}
