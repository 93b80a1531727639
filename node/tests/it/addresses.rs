//! Tests of address validation: keys that cannot sign, wrong key kinds, unknown accounts and typos.

use std::fs::File;
use std::io::Write as _;
use std::process::{Command, Stdio};

use ganglion::api::types::{OpCheck, SubmitOp};
use ganglion_config::address::can_sign;
use ganglion_types::ids::hex;
use ganglion_types::sign::is_sound_key;
use ganglion_types::{Canonical as _, Coldkey, Operation, Rao};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};

use crate::support::api_commands::{home, ok, run_against};
use crate::support::run::Ganglion;
use crate::support::world::{World, coldkey, hotkey};

/// Returns a key that the ledger accepts although it is outside the prime-order group, as 7 in 16
/// sr25519 keys are.
fn unspendable() -> Coldkey {
    let mut keys = (0..=255).map(|byte| *blake3::hash(&[byte]).as_bytes());
    Coldkey::new(keys.find(|key| is_sound_key(key) && !can_sign(key)).unwrap())
}

fn assert_rejected(home: &Ganglion, world: &World, args: &[&str], code: &str, words: &str) {
    let output = run_against(home, world, args);
    assert_ne!(output.code, 0, "{args:?}: {output:?}");
    let is_explained = output.err.contains(&format!("error[{code}]")) && output.err.contains(words);
    assert!(is_explained, "{args:?}: {output:?}");
    assert_eq!(world.view.state().epoch().get(), 0, "{args:?} sent something");
}

#[test]
fn an_address_that_cannot_sign_is_refused_wherever_it_would_get_funds() {
    let (world, home) = (World::new(&[100], 1).eager(), home(&[1, 20]));
    let bad = unspendable().to_string();
    let account =
        home.file("a.toml", &format!("[[account]]\ncoldkey = \"{bad}\"\nbalance = \"1\"\n"), 0o600);
    let miner = format!("[[miner]]\nhotkey = \"{}\"\ncoldkey = \"{bad}\"\n", hotkey(1));
    let miner = home.file("m.toml", &miner, 0o600);
    for args in [
        &["transfer", "1", "--to", &bad, "--coldkey", "c1"][..],
        &["transfer", "1", "--to", &bad, "--coldkey", "c1", "--force", "--yes"],
        &["transfer", "1", "--to", &bad, "--coldkey", "c1", "--dry-run"],
        &["register", "--hotkey", "h20", "--coldkey", &bad],
        &["subnet", "entry", "--role", "miner", "--hotkey", "h20", "--coldkey", &bad],
        &["subnet", "new", "--name", "s", "--owner", &bad],
        &["subnet", "new", "--name", "s", "--participants", &account],
        &["subnet", "new", "--name", "s", "--participants", &miner],
    ] {
        assert_rejected(&home, &world, args, "address-cannot-sign", "sr25519");
    }
    assert!(!home.path("s.toml").exists());
}

#[test]
fn only_the_check_route_rejects_an_unspendable_receiver() {
    let to = unspendable();
    let world = World::changed(&[100], 1, |manifest| manifest.owner = Some(to));
    let item = world.operation(1, 0, Operation::Transfer { to, amount: Rao::new(Rao::PER_UNIT) });
    let body = SubmitOp { item: hex(&item.to_bytes()) };
    let check: OpCheck = world.client().post("/v1/ops/check", &body).unwrap();
    assert_eq!(
        (check.admissible, check.succeeds, check.rule.as_deref()),
        (true, false, Some("cannot_sign"))
    );
    world.submit(item);
    world.close();
    assert!(world.view.state().account(&to).balance.get() >= Rao::PER_UNIT);
    let home = Ganglion::new();
    let path = home.file("s.toml", &ganglion::manifest::render(&world.manifest), 0o600);
    let shown = home.ok(&["subnet", "show", &path]);
    assert!(
        shown.contains(&format!("WARNING: the owner {to} is not an ed25519 address")),
        "{shown}"
    );
}

#[test]
fn an_address_is_checked_against_its_role() {
    let (world, home) = (World::new(&[100], 1).eager(), home(&[1, 20]));
    let (registered, local, cold) =
        (hotkey(0).to_string(), hotkey(20).to_string(), coldkey(0).to_string());
    let file = home.path("home/keys/hotkeys/h20.json").display().to_string();
    let transfer = |to| ["transfer", "1", "--to", to, "--coldkey", "c1"];
    assert_rejected(
        &home,
        &world,
        &transfer(&registered),
        "address-role",
        &format!("uid 0, whose coldkey is {cold}"),
    );
    assert_rejected(&home, &world, &transfer(&local), "address-role", "a hotkey of this machine");
    assert_rejected(&home, &world, &transfer("h20"), "address-role", "is a hotkey, not a coldkey");
    assert_rejected(&home, &world, &transfer(&file), "key-kind", "hotkey");
    let register = ["register", "--hotkey", "h20", "--coldkey", &registered];
    assert_rejected(&home, &world, &register, "address-role", "the hotkey of uid 0");
    let entry = ["subnet", "entry", "--role", "miner", "--hotkey", "h1", "--coldkey", &local];
    assert_rejected(&home, &world, &entry, "address-role", "is a hotkey, not a coldkey");
    let delegate = ["delegate", "1", "--hotkey", &cold, "--coldkey", "c1"];
    assert_rejected(
        &home,
        &world,
        &delegate,
        "rule-not-registered",
        "it is a coldkey, not a hotkey",
    );
    assert_rejected(&home, &world, &["wallet", &registered], "not-found", "the hotkey of uid 0");
    ok(&home, &world, &[&transfer(&registered)[..], &["--force"]].concat());
}

#[test]
fn trims_addresses_and_reports_typos() {
    let (world, home) = (World::new(&[100], 1).eager(), home(&[1]));
    let (to, own) = (coldkey(0).to_string(), coldkey(1).to_string());
    let changed = format!("{}{}", &to[..47], if to.ends_with('a') { 'b' } else { 'a' });
    for bad in [&to[1..], &to[..30], &changed, &format!(" {changed}")] {
        for args in [
            &["transfer", "1", "--to", bad, "--coldkey", "c1"][..],
            &["transfer", "1", "--to", &to, "--coldkey", bad],
            &["wallet", bad],
            &["init", "--manifest", "s.toml", "--hotkey", bad],
            &["delegate", "1", "--hotkey", bad, "--coldkey", "c1"],
            &["subnet", "entry", "--role", "miner", "--hotkey", "h1", "--coldkey", bad],
            &["subnet", "new", "--name", "s", "--owner", bad],
        ] {
            assert_rejected(&home, &world, args, "address-form", "invalid address");
        }
    }
    ok(&home, &world, &["transfer", "1", "--to", &format!("\u{a0} {to}\r\n"), "--coldkey", &own]);
}

#[test]
fn a_padded_address_works_in_a_manifest_and_names_a_local_hotkey_for_init() {
    let (world, home) = (World::new(&[100], 1), home(&[1]));
    let (address, padded) = (hotkey(1).to_string(), format!(" {} ", hotkey(1)));
    let manifest = ganglion::manifest::render(&world.manifest).replace(&address, &padded);
    let path = home.file("s.toml", &manifest, 0o600);
    let made = home.json(&["init", "--manifest", &path, "--hotkey", &padded]);
    assert_eq!(made["subnet"], world.manifest.subnet_id().to_hex());
    assert_eq!(made["hotkey"], address);
}

/// Runs a transfer to an unseen coldkey on a terminal, with `typed` as its input.
fn on_terminal(home: &Ganglion, world: &World, more: &[&str], typed: &str) -> Option<i32> {
    let master = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
    // macOS has no flag for this.
    rustix::io::fcntl_setfd(&master, rustix::io::FdFlags::CLOEXEC).unwrap();
    grantpt(&master).and_then(|()| unlockpt(&master)).unwrap();
    let name = ptsname(&master, Vec::new()).unwrap().into_string().unwrap();
    let flags = rustix::fs::OFlags::RDWR | rustix::fs::OFlags::NOCTTY | rustix::fs::OFlags::CLOEXEC;
    let terminal = rustix::fs::open(name, flags, rustix::fs::Mode::empty()).unwrap();
    let mut master = File::from(master);
    master.write_all(typed.as_bytes()).unwrap();
    let status = Command::new(env!("CARGO_BIN_EXE_ganglion"))
        .args([
            "transfer",
            "1",
            "--to",
            &coldkey(40).to_string(),
            "--coldkey",
            "c1",
            "--api",
            &world.api(),
        ])
        .args(more)
        .env("GANGLION_HOME", home.path("home"))
        .stdin(terminal.try_clone().unwrap())
        .stdout(Stdio::null())
        .stderr(terminal)
        .status();
    status.unwrap().code()
}

#[test]
fn an_unseen_receiver_needs_a_yes_on_a_terminal_and_in_scripts() {
    let home = home(&[1]);
    for (more, typed, code) in
        [(&[][..], "\n", 1), (&[], "n\n", 1), (&[], "y\n", 0), (&["--yes"], "n\n", 0)]
    {
        let world = World::new(&[100], 1).eager();
        assert_eq!(on_terminal(&home, &world, more, typed), Some(code), "{typed:?}");
        assert_eq!(world.view.state().accounts().contains_key(&coldkey(40)), code == 0);
    }
    let (world, to) = (World::new(&[100], 1).eager(), coldkey(40).to_string());
    for (more, code, warns) in [(&[][..], 1, true), (&["--yes"], 0, true), (&[], 0, false)] {
        let command = [&["transfer", "1", "--to", &to, "--coldkey", "c1"], more].concat();
        let output = run_against(&home, &world, &command);
        assert_eq!(output.err.contains("--yes"), code == 1, "{output:?}");
        assert_eq!(
            (output.code, output.err.contains("has never been seen")),
            (code, warns),
            "{output:?}"
        );
    }
}
