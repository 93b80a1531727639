//! Tests of creating, showing and validating manifests.

use ganglion::keys::KeyPair;
use std::fs;

use crate::support::run::Ganglion;

/// Writes a manifest with validators of 28, 26, 24 and 22 units, two miners and an account.
fn subnet() -> (Ganglion, String) {
    let ganglion = Ganglion::new();
    let mut entries = String::new();
    ganglion.ok(&["keys", "new", "--name", "c", "--role", "coldkey", "--no-password"]);
    let coldkey = ganglion.json(&["keys", "show", "c"])["keys"][0]["address"].clone();
    let coldkey = coldkey.as_str().unwrap();
    for (name, stake) in [("v1", "28"), ("v2", "26"), ("v3", "24"), ("v4", "22")] {
        ganglion.ok(&["keys", "new", "--name", name, "--no-password"]);
        entries += &ganglion.ok(&[
            "subnet",
            "entry",
            "--role",
            "validator",
            "--hotkey",
            name,
            "--coldkey",
            &KeyPair::from_seed(&[stake.parse().unwrap(); 32]).coldkey().to_string(),
            "--stake",
            stake,
        ]);
    }
    for name in ["m1", "m2"] {
        ganglion.ok(&["keys", "new", "--name", name, "--no-password"]);
        entries += &ganglion.ok(&[
            "subnet",
            "entry",
            "--role",
            "miner",
            "--hotkey",
            name,
            "--coldkey",
            coldkey,
        ]);
    }
    entries += &format!("\n[[account]]\ncoldkey = \"{coldkey}\"\nbalance = 9007199.254740993\n");
    let entries = ganglion.file("entries.toml", &entries, 0o644);
    ganglion.ok(&[
        "subnet",
        "new",
        "--name",
        "demo",
        "--rules=1",
        "--participants",
        &entries,
        "--genesis-time",
        "2026-12-01T00:00:00Z",
    ]);
    let text = fs::read_to_string(ganglion.path("demo.toml")).unwrap();
    (ganglion, text)
}

#[test]
fn show_prints_schedule_stakes_and_quorum() {
    let (ganglion, _) = subnet();
    let shown = ganglion.json(&["subnet", "show", "demo.toml"]);
    assert_eq!(shown["schema"], "ganglion/manifest/1");
    assert_eq!(shown["genesis_time_ms"], 1_796_083_200_000_u64);
    assert_eq!(shown["epoch_ms"], 10_000);
    let at = |name: &str| {
        let times = shown["timetable"].as_array().unwrap();
        times.iter().find(|entry| entry["name"] == name).unwrap()["at_ms"].clone()
    };
    assert_eq!((at("commit_deadline"), at("weights")), (3_500.into(), 6_000.into()));
    let committee = &shown["committee"];
    assert_eq!(committee["stake_rao"], 100_000_000_000_u64);
    assert_eq!(committee["to_certify_rao"], 66_666_666_667_u64);
    assert_eq!(committee["to_halt_rao"], 33_333_333_334_u64);
    assert_eq!(
        (&committee["fewest_to_certify"], &committee["fewest_to_halt"]),
        (&3.into(), &2.into())
    );
    assert_eq!(shown["accounts"][0]["balance_rao"], "9007199254740993");
    assert_eq!(shown["warnings"].as_array().unwrap().len(), 1, "only the short periods");

    let text = ganglion.ok(&["subnet", "show", "demo.toml"]);
    for part in [
        "3.5 s  miners' output commitments close",
        "to certify  66.666666667 units (at least 3 coldkeys together)",
        "to halt     33.333333334 units (at least 2 coldkeys together)",
        "28.0 %",
        "bonds_penalty",
    ] {
        assert!(text.contains(part), "{part:?} in\n{text}");
    }
    let id = ganglion.ok(&["subnet", "id", "demo.toml"]);
    assert_eq!(shown["subnet"], id.trim_end());
    assert_eq!(ganglion.json(&["subnet", "id", "demo.toml"])["subnet"], id.trim_end());
}

#[test]
fn subnet_id_depends_only_on_values() {
    let (ganglion, text) = subnet();
    let id = |text: &str| {
        let file = ganglion.file("other.toml", text, 0o644);
        ganglion.ok(&["subnet", "id", &file])
    };
    let bare: String = text
        .lines()
        .filter(|line| !line.starts_with('#'))
        .fold(String::new(), |all, line| all + line.split(" #").next().unwrap_or_default() + "\n");
    assert_eq!(id(&bare), id(&text));
    let same = bare
        .replace("stake = 28\n", "stake = \"28.000\"\n")
        .replace("genesis_time = 2026-12-01T00:00:00Z", "genesis_time = 1796083200000");
    assert_eq!(id(&same), id(&text));
    assert_ne!(id(&bare.replace("stake = 28\n", "stake = 28.000000001\n")), id(&text));
    assert_ne!(id(&bare.replace("kappa = 32767", "kappa = 32768")), id(&text));
}

#[test]
fn new_manifests_get_distinct_salts() {
    let ganglion = Ganglion::new();
    let new = |out: &str| ganglion.ok(&["subnet", "new", "--name", "x", "--out", out]);
    new("a.toml");
    new("b.toml");
    let salt = |file: &str| {
        let text = fs::read_to_string(ganglion.path(file)).unwrap();
        text.lines().find(|line| line.starts_with("salt")).unwrap().to_owned()
    };
    assert_ne!(salt("a.toml"), salt("b.toml"));
    let again = ganglion.run(&["subnet", "new", "--name", "x", "--out", "a.toml"]);
    assert_eq!(again.code, 2, "{again:?}");
}

#[test]
fn a_stake_that_can_halt_alone_is_warned_of() {
    let (ganglion, text) = subnet();
    for (stake, warning) in [
        ("35", Some("holds 32.7 % of the stake and can halt the subnet alone.")),
        ("36", Some("holds 33.3 % of the stake and can halt the subnet alone.")),
        ("145", Some("holds 66.8 % of the stake and decides alone.")),
    ] {
        let file = text.replace("stake = 28\n", &format!("stake = {stake}\n"));
        let file = ganglion.file("w.toml", &file, 0o644);
        let shown = ganglion.json(&["subnet", "show", &file]);
        let expected = if stake == "35" { None } else { warning };
        let first =
            shown["warnings"][0].as_str().filter(|warning| !warning.starts_with("periods "));
        let statement = first.and_then(|text| Some(&text[text.find("holds")?..]));
        assert_eq!(statement.or(first), expected, "{stake}");
    }
}

/// An invalid edit of a manifest: original text, replacement, expected message and expected hint.
type InvalidEdit = (&'static str, &'static str, &'static str, &'static str);

const INVALID_EDITS: [InvalidEdit; 26] = [
    (
        "kappa = 32767",
        "kappa = 70000",
        "hyperparameters.kappa = 70000: must be a whole number from 0 to 65535 (u16 fraction, 32767 \
         = 0.5)",
        "Set it to 32767, the default.",
    ),
    (
        "kappa = 32767",
        "kappa = 0.5",
        "hyperparameters.kappa = 0.5: must be a whole number from 0 to 65535 (u16 fraction, 32767 = \
         0.5)",
        "Set it to 32767, the default.",
    ),
    (
        "kappa = 32767",
        "kapa = 32767",
        "hyperparameters.kapa: is not a known field",
        "Did you mean kappa?",
    ),
    (
        "kappa = 32767",
        "kappa = -1",
        "hyperparameters.kappa = -1: must be a whole number from 0 to 65535 (u16 fraction, 32767 = \
         0.5)",
        "Set it to 32767, the default.",
    ),
    (
        "epoch_length = \"10s\"",
        "epoch_length = 10",
        "epoch_length = 10: must be a duration with a unit, such as 500ms, 10s, 1m30s, 20m, 1h or 7d",
        "Set it to \"10s\", the default.",
    ),
    (
        "epoch_length = \"10s\"",
        "epoch_length = \"1s\"",
        "epoch_length = \"1s\": must be 2s to 24h",
        "Use 10s for a testnet, 20m in production.",
    ),
    (
        "genesis_time = 2026-12-01T00:00:00Z",
        "genesis_time = 2026-12-01T00:00:00",
        "genesis_time = 2026-12-01T00:00:00: must be a time with its offset from UTC, such as \
         2026-01-31T12:00:00Z",
        "Write RFC 3339, or unix milliseconds: before the year 2200.",
    ),
    (
        "name = \"demo\"",
        "name = \"d\u{e9}mo\"",
        "name = \"d\u{e9}mo\": must be 1 to 64 printable ASCII characters",
        "Use only ASCII letters, digits, punctuation and spaces.",
    ),
    (
        "weights = 600",
        "weights = 400",
        "phases.weights = 400: must be greater than commit_deadline + margin, to leave time for scoring",
        "Raise it, or lower commit_deadline or margin.",
    ),
    (
        "weights = 600",
        "weights = 2000",
        "phases.weights = 2000: must be a whole number from 0 to 1000 (thousandths of the epoch)",
        "Set it to 600, the default.",
    ),
    (
        "alpha = 100000",
        "alpha = 0",
        "task.alpha = 0: must be 1 to 1000000 millionths",
        "Use 100000, that is 0.1.",
    ),
    (
        "type = \"digits\"",
        "type = digits",
        "string values must be quoted, expected literal string",
        "Fix the TOML syntax on that line.",
    ),
    (
        "yuma3_enabled = true",
        "yuma3_enabled = \"true\"",
        "hyperparameters.yuma3_enabled = \"true\": must be true or false, without quotes",
        "Remove the quotes.",
    ),
    (
        "reveal_grace = 1",
        "reveal_grace = 4",
        "hyperparameters.reveal_grace = 4: must be 1 to 3 epochs",
        "Use 1.",
    ),
    (
        "max_validators = 64",
        "max_validators = 3",
        "validator: must list 1 to hyperparameters.max_validators validators",
        "Raise max_validators or remove validators.",
    ),
    (
        "bonds_moving_avg = 900000",
        "bonds_moving_avg = 1000000",
        "hyperparameters.bonds_moving_avg = 1000000: must be 0 to 975000",
        "Use 900000.",
    ),
    (
        "alpha_low = 45875",
        "alpha_low = 60000",
        "hyperparameters.alpha_low = 60000: must not be above alpha_high",
        "Lower alpha_low or raise alpha_high; the defaults are 45875 and 58982.",
    ),
    (
        "emission = 100",
        "emission = 1e2",
        "hyperparameters.emission = 1e2: must be an amount of units: not a decimal amount of units, \
         such as 12 or 12.5",
        "Set it to 100, the default.",
    ),
    (
        "emission = 100",
        "emission = 0.0000000001",
        "hyperparameters.emission = 0.0000000001: must be an amount of units: more than nine digits \
         after the point: 1 unit is 10^9 rao",
        "Set it to 100, the default.",
    ),
    (
        "stake = 26",
        "stake = 0",
        "validator[1].stake = 0: must be above 0 for a validator",
        "Set a stake above 0.",
    ),
    (
        "stake = 26",
        "stake = 4611686018.5",
        "supply: stakes and balances must total less than 4611686018 units",
        "Lower the genesis stakes and balances.",
    ),
    (
        "stake = 26\n",
        "",
        "validator[1].stake: is missing",
        "Add a line `stake = ...`: units, 1 unit = 10^9 rao.",
    ),
    ("[phases]", "[phase]", "phase: is not a known field", "Did you mean phases?"),
    (
        "score_power = 2",
        "score_power = 2\nbatch = 5",
        "task.batch: is not a known field",
        "Remove it. Valid fields: type, scorer, batch_size, alpha, score_power, \
         equal_answers_expected, max_input_bytes, max_output_bytes, params.",
    ),
    (
        "kappa = 32767",
        "kappa = 32767\nkappa = 1",
        "duplicate key",
        "Fix the TOML syntax on that line.",
    ),
    (
        "balance = 9007199.254740993",
        "balance = \"a lot\"",
        "account[0].balance = \"a lot\": must be an amount of units: not a decimal amount of units, \
         such as 12 or 12.5",
        "Write units, 1 unit = 10^9 rao: 0 or more.",
    ),
];

#[test]
fn invalid_manifest_reports_line_rule_and_hint() {
    let (ganglion, text) = subnet();
    let fitted = text.lines().find(|line| line.starts_with("emission = ")).unwrap();
    let text = text.replace(fitted, "emission = 100");
    for (good, bad, message, hint) in INVALID_EDITS {
        let at = text.find(&format!("\n{good}")).unwrap_or_else(|| panic!("{good}")) + 1;
        let edited = format!("{}{bad}{}", &text[..at], &text[at + good.len()..]);
        ganglion.file("bad.toml", &edited, 0o644);
        let output = ganglion.run(&["subnet", "show", "bad.toml"]);
        assert_eq!((output.code, &output.out[..]), (2, ""), "{bad}: {output:?}");
        let problem = format!(": {message}\n  help: {hint}\n");
        let position = output.err.find(&problem);
        let position = position.unwrap_or_else(|| panic!("{problem}in\n{}", output.err));
        let head = output.err[..position].rsplit("error[file-rules]: ").next().unwrap();
        let line: usize = head.strip_prefix("bad.toml:").unwrap().parse().unwrap();
        let reported_line = edited.lines().nth(line - 1).unwrap();
        let expected = match message {
            _ if message.starts_with("duplicate key") => "kappa = 1",
            _ if message.starts_with("task.batch:") => "batch = 5",
            _ if message.starts_with("supply") => "# The manifest of a Ganglion subnet",
            _ if message.starts_with("validator:") => "[[validator]] # uid 0",
            _ if bad.is_empty() => "[[validator]] # uid 1",
            _ => bad,
        };
        assert!(reported_line.starts_with(expected), "{bad}: line {line} is {reported_line:?}");
    }
}

#[test]
fn reports_all_problems_in_file_order() {
    let (ganglion, text) = subnet();
    let bad = text
        .replace("epoch_length = \"10s\"", "epoch_length = \"1s\"")
        .replace("kappa = 32767", "kappa = true")
        .replace("stake = 26", "stake = 0")
        .replace("weights = 600", "weights = 400");
    let file = ganglion.file("bad.toml", &bad, 0o644);
    let output = ganglion.run(&["subnet", "id", &file]);
    let fields: Vec<&str> = output
        .err
        .lines()
        .filter_map(|line| line.strip_prefix("error[file-rules]: "))
        .map(|line| line.split(": ").next().unwrap())
        .map(|head| head.split(':').next_back().unwrap().trim())
        .collect();
    assert_eq!((output.code, fields.len()), (2, 4), "{}", output.err);
    let lines: Vec<usize> = fields.iter().map(|line| line.parse().unwrap()).collect();
    assert!(lines.is_sorted(), "{lines:?}");
}

#[test]
fn keys_that_are_wrong_or_used_twice_are_refused() {
    let (ganglion, text) = subnet();
    let hotkeys: Vec<&str> = text.lines().filter(|line| line.starts_with("hotkey = ")).collect();
    let twice = text.replace(hotkeys[4], hotkeys[0]);
    let file = ganglion.file("bad.toml", &twice, 0o644);
    let output = ganglion.run(&["subnet", "show", &file]);
    assert!(output.err.contains("miner[0].hotkey = "), "{}", output.err);
    assert!(output.err.contains(": must not occur twice\n"), "{}", output.err);

    let mistyped = text.replace(hotkeys[4], &hotkeys[4].replace("\"5", "\"6"));
    let file = ganglion.file("bad.toml", &mistyped, 0o644);
    let output = ganglion.run(&["subnet", "show", &file]);
    assert_eq!(output.err.lines().count(), 2, "one problem: {}", output.err);
    assert!(output.err.contains("miner[0].hotkey = \"6"), "{}", output.err);

    let miner_stake = text.replace(hotkeys[4], &format!("{}\nstake = 1", hotkeys[4]));
    let file = ganglion.file("bad.toml", &miner_stake, 0o644);
    let output = ganglion.run(&["subnet", "show", &file]);
    assert!(output.err.contains("miner[0].stake: is not a known field"), "{}", output.err);
}

#[test]
fn a_manifest_without_participants_is_written_to_be_edited() {
    let ganglion = Ganglion::new();
    let output = ganglion.run(&["subnet", "new", "--name", "empty"]);
    assert_eq!((output.code, &output.out[..]), (0, ""));
    assert!(output.err.starts_with("Wrote empty.toml; it has no participants yet."));
    ganglion.refused(
        &["subnet", "show", "empty.toml"],
        2,
        "empty.toml:1: validator: must list 1 to hyperparameters.max_validators validators",
        "Add a [[validator]] table.",
    );
}

#[test]
fn the_consensus_mode_and_the_registry_limit_are_optional_and_shown() {
    let (ganglion, text) = subnet();
    let show =
        |text: &str| ganglion.json(&["subnet", "show", &ganglion.file("m.toml", text, 0o644)]);
    let mode = "liquid_alpha_consensus_mode";
    assert!(show(&text)["hyperparameters"][mode].is_null());
    let flag = "--liquid-alpha-consensus-mode";
    let new = ["subnet", "new", "--name", "a", "--participants", "entries.toml", flag, "auto"];
    let written = ganglion.ok(&[&new[..], &["--out", "-"]].concat());
    assert_eq!(show(&written)["hyperparameters"][mode], "auto");
    let unknown = written.replace("_mode = \"auto\"", "_mode = \"latest\"");
    let problems = ganglion::manifest::parse("m.toml", &unknown).unwrap_err();
    assert_eq!(problems.list[0].field, format!("hyperparameters.{mode}"));

    let genesis = "07".repeat(32);
    let registry = format!(
        "{text}\n[registry]\nsource = \"substrate\"\ngenesis = \"{genesis}\"\nnetuid = 1\nevery = 100\n"
    );
    assert_eq!(show(&registry)["registry"]["max_uids"], 1_024);
    assert_eq!(show(&format!("{registry}max_uids = 2500\n"))["registry"]["max_uids"], 2_500);
    let problems = ganglion::manifest::parse("m.toml", &format!("{registry}max_uids = 2501\n"));
    assert_eq!(problems.unwrap_err().list[0].field, "registry.max_uids");
}

#[test]
fn manifest_spec_lists_every_field() {
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/spec/manifest.md");
    let page = fs::read_to_string(page).unwrap();
    use ganglion::manifest::{extensions, fields};
    let fields = fields::TOP
        .iter()
        .chain(fields::TASK)
        .chain(&fields::TASK_LIMITS)
        .chain([&extensions::fields::SHARES, &extensions::fields::EXTERNAL])
        .chain(fields::REGISTRY)
        .chain([&fields::REGISTRY_MAX_UIDS])
        .chain(fields::PARTICIPANT)
        .chain(fields::ACCOUNT);
    let mut missing = String::new();
    let declared = ganglion_types::parameters::DECLARATIONS.iter();
    let declared = declared.filter(|entry| !entry.key.starts_with("share_"));
    for field in fields.copied().chain(declared.map(ganglion_config::manifest::field_of)) {
        let default = if field.default.is_empty() { "required" } else { field.default };
        let row = format!(
            "| `{}` | {} | {} | `{default}` | {} | {} |\n",
            field.key, field.unit, field.bounds, field.about, field.origin
        );
        if !page.contains(&row.replace("`required`", "required")) {
            missing += &row.replace("`required`", "required");
        }
    }
    assert_eq!(missing, "", "rows that docs/spec/manifest.md lacks");
}
