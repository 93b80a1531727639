//! `create`, `dev`, `founder`, `launch`, `propose` and `review`, with workers that need only a shell.
//! `tests/authoring` runs the Python templates, with several founders.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use ganglion_config::invitation::Invitation;
use ganglion_storage::read_local;
use ganglion_subnet::Doubt;
use ganglion_subnet::close::LOCAL_RESTORED;
use ganglion_testnet::Launched;
use ganglion_watchdog::WATCHDOG;
use serde_json::{Value, json};

use crate::support::process::{Node, free_port};
use crate::support::run::{CommandOutput, Ganglion};

const PACKAGE: &str =
    "validator = '/bin/sh multiply.sh'\nminer = '/bin/sh multiply.sh'\nconfined = true\n";
const TESTNET: &str = "
rules = 4
package = '.'
[testnet]
answer_time = '1m'
scoring_time = '1m'
[manifest.task]
type = 'multiply'
batch_size = 4
score_power = 2
params.factor = 3
";

fn node(name: &str, role: &str, fault: &str) -> String {
    let fault = if fault.is_empty() { String::new() } else { format!(", '{fault}'") };
    format!(
        "[[node]]\nname = '{name}'\nrole = '{role}'\ncommand = ['/bin/sh', 'multiply.sh'{fault}]\n"
    )
}

/// Returns a home whose directory `wine` has a perfect, a half right and a useless miner.
fn project() -> Ganglion {
    let home = Ganglion::new();
    fs::create_dir(home.path("wine")).unwrap();
    home.file("wine/multiply.sh", include_str!("../support/multiply.sh"), 0o644);
    home.file("wine/ganglion.toml", &format!("include = ['multiply.sh']\n{PACKAGE}"), 0o644);
    let miners = [("strong", ""), ("medium", "half"), ("useless", "wrong")];
    let miners = miners.map(|(name, fault)| node(name, "miner", fault)).concat();
    let nodes = node("validator", "validator", "") + &miners;
    home.file("wine/testnet.toml", &format!("{TESTNET}{nodes}"), 0o644);
    home
}

#[track_caller]
fn edit(home: &Ganglion, file: &str, from: &str, to: &str) {
    let text = fs::read_to_string(home.path(file)).unwrap();
    assert!(text.contains(from), "{file} lacks {from}");
    home.file(file, &text.replace(from, to), 0o644);
}

fn run(home: &Ganglion, line: &str) -> CommandOutput {
    home.run(&line.split_whitespace().collect::<Vec<_>>())
}

fn json_of(home: &Ganglion, line: &str) -> Value {
    home.json(&line.split_whitespace().collect::<Vec<_>>())
}

#[track_caller]
fn assert_fails(home: &Ganglion, line: &str, text: &str) {
    let output = run(home, line);
    assert!(output.code != 0 && output.err.contains(text), "{line}: {output:?}");
}

const LAUNCH: &str = "launch --project wine --no-password --no-run";

fn percentages(play: &Value) -> Vec<(&str, f64)> {
    let miners = play["tracks"][0]["miners"].as_array().unwrap().iter();
    let percent = |miner: &Value| (miner["share"].as_f64().unwrap() * 100.0).round();
    miners.map(|miner| (miner["name"].as_str().unwrap(), percent(miner))).collect()
}

#[test]
fn every_template_has_the_newest_rules_and_keeps_the_notes_private() {
    let home = Ganglion::new();
    for (name, flag) in [("a", ""), ("b", "--competition"), ("c", "--episodes"), ("d", "--chat")] {
        let created = run(&home, &format!("create {name} {flag}"));
        assert_eq!(created.code, 0, "{created:?}");
        for file in ["testnet.toml", "launch.toml", "README.md", "NOTES.md", "useless.py"] {
            let text = fs::read_to_string(home.path(&format!("{name}/{file}"))).unwrap();
            assert!(!text.contains("__NAME__"), "{name}/{file}");
        }

        let testnet = fs::read_to_string(home.path(&format!("{name}/testnet.toml"))).unwrap();
        assert!(testnet.contains("rules = 6") && testnet.contains("[[assert]]"), "{testnet}");
        let packed = json_of(&home, &format!("package pack {name}"))["files"].to_string();
        assert!(packed.contains("README.md") && !packed.contains("NOTES.md"), "{packed}");
    }
}

#[test]
fn the_gpu_template_needs_no_card_to_write_and_publishes_only_its_baseline() {
    let home = Ganglion::new();
    assert_fails(&home, "create a --gpu", "--competition");
    let created = run(&home, "create a --competition --gpu");
    assert!(created.code == 0 && created.out.contains("python3 train.py"), "{created:?}");

    // These stand in for the files that train.py writes.
    for name in ["baseline", "better", "useless"] {
        home.file(&format!("a/{name}.safetensors"), name, 0o644);
    }
    let packed = json_of(&home, "package pack a")["files"].to_string();
    assert!(packed.contains("baseline.safetensors"), "{packed}");
    assert!(!packed.contains("better") && !packed.contains("NOTES.md"), "{packed}");
}

#[test]
fn dev_shows_shares_and_warns_when_pay_does_not_follow_quality() {
    let home = project();
    let repeating = run(&home, "dev wine --once --strict");
    assert!(repeating.code == 1 && repeating.out.contains("inputs repeated"), "{repeating:?}");

    edit(&home, "wine/multiply.sh", "input=$value", "input=$((input + 1))");
    let play = json_of(&home, "dev wine --once --strict");
    assert_eq!(percentages(&play), [("strong", 80.0), ("medium", 20.0), ("useless", 0.0)]);
    assert!(play["tracks"][0]["miners"][1]["worst_task"].is_object(), "{play}");

    let flat = run(&home, "dev wine --once --strict --score-power 1");
    let cure =
        "three hotkeys of medium would earn 1.5 times as much as strong. Set score_power = 2";
    assert!(flat.code == 1 && flat.out.contains(cure), "{flat:?}");

    edit(&home, "wine/testnet.toml", "'wrong'", "'half', 'again'");
    let lax = run(&home, "dev wine --once");
    assert!(lax.code == 0 && lax.out.contains("useless answers earn 17 %"), "{lax:?}");

    edit(&home, "wine/multiply.sh", "fault=$1", "echo 'File x, line 3' >&2; fault=missing");
    assert_fails(&home, "dev wine --once", "  File x, line 3\n");
    edit(&home, "wine/multiply.sh", "fault=missing", "fault=unseeded");
    assert_fails(&home, "dev wine --once", "make_task is not deterministic");
}

#[test]
fn a_least_score_must_separate_the_useless_miner_from_the_best() {
    let home = project();
    edit(&home, "wine/testnet.toml", "rules = 4", "rules = 6");
    json_of(&home, "dev wine --once");

    edit(&home, "wine/testnet.toml", "'wrong'", "'half', 'again'");
    let launch = format!("{LAUNCH} --address wine.example.org --yes");
    for line in ["dev wine --once", &launch] {
        assert_fails(&home, line, "Set least_score = 0.6 under [rewards] in testnet.toml");
    }

    edit(&home, "wine/testnet.toml", "[testnet]", "[rewards]\nleast_score = 0.51\n[testnet]");
    assert_fails(&home, "dev wine --once", "would earn whenever its average is a bit high");
    edit(&home, "wine/testnet.toml", "least_score = 0.51", "least_score = 0.6");
    assert_eq!(percentages(&json_of(&home, "dev wine --once"))[0], ("strong", 100.0));
    assert_eq!(run(&home, &launch).code, 0);
    let shown = json_of(&home, "subnet show wine/subnet.toml");
    assert_eq!(shown["parameters"]["rewards.least_score"], "0.6");

    edit(&home, "wine/multiply.sh", "$scores,1", "$scores,0.5");
    assert_fails(&home, "dev wine --once", "strong would earn nothing: it scores 0.500");
}

#[test]
fn dev_shows_no_score_where_the_scorer_gave_none() {
    let home = project();
    let useless_score = || {
        let table = run(&home, "dev wine --once").out;
        let row = table.lines().find(|line| line.trim_start().starts_with("useless"));
        row.and_then(|row| row.split_whitespace().nth(1)).map(String::from).ok_or(table.clone())
    };
    assert_eq!(useless_score().unwrap(), "0.000");

    let failure = r#"echo '{"id":'$id',"error":{"code":-32603,"message":"no model"}}'; continue"#;
    edit(&home, "wine/multiply.sh", r#"number secret "$line""#, failure);
    assert_eq!(useless_score().unwrap(), "-");
}

#[test]
fn with_marking_dev_warns_of_scores_that_do_not_repeat_and_still_passes() {
    let home = project();
    edit(&home, "wine/multiply.sh", "input=$value", "input=$((input + 1))");
    edit(&home, "wine/testnet.toml", "[testnet]", "[marking]\n[testnet]");
    let warning = || {
        let play = json_of(&home, "dev wine --once --strict");
        assert_eq!(play["tracks"][0]["warnings"], json!([]));
        play["tracks"][0]["notes"][0].as_str().map(String::from)
    };
    assert_eq!(warning(), None);

    // Each process counts its calls, as one with a generator that is seeded at the start would.
    edit(&home, "wine/multiply.sh", "secret=$value", "secret=$value; calls=$((calls + 1))");
    edit(&home, "wine/multiply.sh", "$scores,1", "$scores,0.9000$((calls % 10))");
    assert_eq!(warning(), None, "a sheet would round these scores to the same value");

    edit(&home, "wine/multiply.sh", "0.9000$", "0.9$");
    assert!(warning().unwrap().contains("one answer got 0.940, and 0.910 from a second"));
    assert!(run(&home, "dev wine --once").out.contains("Warning: scores do not repeat"));

    edit(&home, "wine/multiply.sh", r#"["multiply"]"#, r#"["multiply"],"features":["sampling"]"#);
    assert!(warning().unwrap().contains("validators give no marks"));

    edit(&home, "wine/testnet.toml", "[marking]", "");
    assert_eq!(warning(), None);
}

#[test]
fn a_new_project_enforces_marking() {
    let home = Ganglion::new();
    json_of(&home, "create wine");
    let new = run(&home, "subnet new --name wine --public --testnet wine/testnet.toml --out -");
    for line in ["marks = 4", "enforce = true", "excuse_unanswered = true", "slack = 0.5"] {
        assert!(new.out.contains(&format!("\n{line}")), "{new:?}");
    }
}

/// Returns a [`project`] that leaves it to the commands to fit its enforced marking.
fn marked_project() -> Ganglion {
    let home = project();
    edit(&home, "wine/testnet.toml", "rules = 4", "rules = 6");
    edit(&home, "wine/testnet.toml", "[testnet]", "[marking]\nenforce = true\n[testnet]");
    home
}

#[test]
fn marking_is_fitted_to_a_validator_whose_work_cannot_be_repeated() {
    let launched = |home: &Ganglion, said: &str| {
        let output = run(home, &format!("{LAUNCH} --address wine.example.org --yes"));
        assert!(output.code == 0 && output.err.contains(said), "{output:?}");
        let marking = &json_of(home, "subnet show wine/subnet.toml")["marking"];
        (marking["marks"].as_u64().unwrap(), marking["enforce"] == true)
    };

    let home = marked_project();
    edit(&home, "wine/multiply.sh", r#"["multiply"]"#, r#"["multiply"],"features":["live_data"]"#);
    let off = "cross-marking is off, because the validator has the feature `live_data`";
    let new = run(&home, "subnet new --name wine --public --testnet wine/testnet.toml --out -");
    assert!(new.err.contains(off) && new.out.contains("\nmarks = 0"), "{new:?}");
    assert_eq!(launched(&home, off), (0, true));

    // The second process scores the same answers in the opposite order.
    for (digits, is_enforced) in
        [("0.9$((9 - calls % 4))", true), ("0.$((9 - calls % 4 * 2))", false)]
    {
        let home = marked_project();
        edit(&home, "wine/multiply.sh", "secret=$value", "secret=$value; calls=$((calls + 1))");
        edit(&home, "wine/multiply.sh", "$scores,1", &format!("$scores,{digits}"));
        let said = if is_enforced { "scores do not repeat" } else { "is not enforced" };
        assert_eq!(launched(&home, said), (1, is_enforced));
    }
}

#[test]
fn dev_plays_again_after_each_edit_and_survives_a_bad_one() {
    let home = project();
    let mut dev = home.command(&["dev", "--json"]);
    dev.current_dir(home.path("wine")).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut watcher = Launched::spawn(&mut dev).unwrap();
    let lines = BufReader::new(watcher.stdout().unwrap()).lines();
    let (sender, plays) = std::sync::mpsc::sync_channel(16);
    std::thread::spawn(move || lines.map_while(Result::ok).try_for_each(|it| sender.send(it)));
    let next = || -> Value { plays.recv_timeout(WATCHDOG).unwrap().parse().unwrap() };

    assert_eq!(percentages(&next())[0], ("strong", 80.0));
    edit(&home, "wine/testnet.toml", "score_power = 2", "score_power = two");
    assert_eq!(next()["ok"], false);
    edit(&home, "wine/testnet.toml", "score_power = two", "score_power = 3");
    let play = std::iter::repeat_with(next).find(|play| play["ok"] == true).unwrap();
    assert_eq!(percentages(&play)[0], ("strong", 89.0));
}

fn founder_line() -> String {
    json_of(&Ganglion::new(), "founder --no-password")["line"].as_str().unwrap().into()
}

#[test]
fn launch_says_what_cheating_pays_and_leaves_the_warnings_in_json_as_they_were() {
    let founders = [founder_line(), founder_line(), founder_line()].join(" ");
    let launch = |tables: &str| {
        let home = project();
        edit(&home, "wine/testnet.toml", "[testnet]", &format!("{tables}\n[testnet]"));
        let output = run(&home, &format!("{LAUNCH} --address wine.example.org --yes {founders}"));
        assert!(output.code == 0 && output.err.contains("fit for strangers"), "{output:?}");
        (output.err, json_of(&home, "subnet show wine/subnet.toml")["warnings"].to_string())
    };
    let takeover = "a single dishonest validator";

    let (summary, _) = launch("");
    for part in ["several times pays", "--competition", "weights pays", "enforce = true"] {
        assert!(summary.contains(part) && !summary.contains(takeover), "{summary}\nlacks {part}");
    }

    let (summary, warnings) = launch("[payout]\nleader = true");
    assert!(summary.contains(takeover) && !warnings.contains(takeover), "{summary}{warnings}");

    let (summary, warnings) = launch("[marking]\nenforce = true");
    assert!(summary.contains("weights mostly does not pay"), "{summary}");
    assert!(!summary.contains("has 0.") && warnings.contains("has 0."), "{summary}{warnings}");
}

#[test]
fn launch_tells_a_sole_founder_that_the_default_reserve_cannot_replace_it() {
    let home = project();
    let launch = format!("{LAUNCH} --address wine.example.org");
    assert_fails(&home, &launch, "reserve of 300 units cannot fund enough validators");

    home.file("wine/launch.toml", "reserve = '3000'\n", 0o644);
    let output = run(&home, &format!("{launch} --yes"));
    assert!(output.code == 0 && !output.err.contains("cannot fund"), "{output:?}");
}

#[test]
fn the_summary_names_the_test_data_of_the_founders_node() {
    let home = project();
    let launch = format!("{LAUNCH} --address wine.example.org");
    assert_fails(&home, &launch, "test data    none; ");

    edit(&home, "wine/ganglion.toml", "confined = true", "confined = true\npublic_data = 'data'");
    for dir in ["wine/data", "private"] {
        fs::create_dir(home.path(dir)).unwrap();
        home.file(&format!("{dir}/rows.csv"), dir, 0o600);
    }
    assert_fails(&home, &format!("{launch} --test-data private"), "private, which stays on this");

    fs::remove_dir_all(home.path("home/keys")).unwrap();
    assert_fails(&home, &launch, "--test-data");
    assert!(!home.path("home/keys").exists(), "a refused launch makes no keys");
}

#[test]
fn launch_writes_the_tested_task_with_public_values_and_can_be_repeated() {
    let (home, second, third) = (project(), founder_line(), founder_line());
    let launch = format!("{LAUNCH} --address wine.example.org {second} {third}");
    assert_fails(&home, &launch, "--yes");
    assert!(!home.path("wine/subnet.toml").exists());

    let first = run(&home, &format!("{launch} --yes"));
    for part in ["fit for strangers", "GB a year", "need 3 of 3 founders, and take 2d"] {
        assert!(first.code == 0 && first.err.contains(part), "{first:?}\nlacks {part}");
    }
    let shown = json_of(&home, "subnet show wine/subnet.toml");
    assert_eq!(shown["task"]["params"]["factor"], 3);
    assert_eq!(shown["task"]["score_power"], 2);
    let settings = fs::read_to_string(home.path("home/nodes/default/node.toml")).unwrap();
    assert!(settings.contains("archive = \"true"));

    let again = run(&home, &format!("{launch} --yes"));
    assert_eq!((again.code, &again.out), (0, &first.out), "{again:?}");
    assert_fails(&home, &format!("{LAUNCH} --yes {second}"), "a launch with other founders");
    assert_fails(&home, &format!("{LAUNCH} --yes --name beer"), "another name");

    json_of(&home, "keys new --name fresh --no-password");
    json_of(&home, "keys use fresh");
    json_of(&home, &format!("{LAUNCH} --yes"));
    let settings = fs::read_to_string(home.path("home/nodes/default/node.toml")).unwrap();
    assert!(settings.contains("hotkey = \"fresh\""), "{settings}");
}

#[test]
fn a_founder_refuses_a_launch_that_gives_its_stake_away() {
    let (home, other) = (project(), Ganglion::new());
    let cold = json_of(&Ganglion::new(), "founder --no-password");
    let own = json_of(&other, &format!("founder --coldkey {}", cold["coldkey"].as_str().unwrap()));
    let launch = format!("{LAUNCH} --yes --address 127.0.0.1 {}", own["line"].as_str().unwrap());
    let found = |home: &Ganglion, flags: &str| {
        let invitation = run(home, &launch.replace(own["line"].as_str().unwrap(), flags)).out;
        let invitation = invitation.split_whitespace().find(|it| it.starts_with("ganglion:"));
        let file = home.path("wine/subnet.toml");
        format!("founder {} --manifest {} --yes --no-run", invitation.unwrap(), file.display())
    };
    assert_eq!(run(&home, &launch).code, 0);
    let honest = fs::read_to_string(home.path("wine/subnet.toml")).unwrap();

    let thief = json_of(&Ganglion::new(), "founder --no-password");
    let [from, to] = [&own, &thief].map(|keys| keys["coldkey"].as_str().unwrap());
    edit(&home, "wine/subnet.toml", from, to);

    let ports = "--listen /ip4/127.0.0.1/tcp/0 --api 127.0.0.1:0";
    let stolen = json_of(&home, &format!("{LAUNCH} --yes --address 127.0.0.1 --node s {ports}"));
    assert_fails(&other, &found(&home, "--node s"), "gives your stake to another coldkey");

    // Anybody can write a successor, so that must not turn the check off.
    json_of(&home, "run --node s --exit-with-stdin");
    json_of(&home, "subnet relaunch --node s --force");
    let file = home.path("successor.toml");
    let peers = stolen["invitation"].as_str().unwrap().parse::<Invitation>().unwrap().addresses;
    let id = ganglion::manifest::load(&file).unwrap().subnet_id();
    let invitation = Invitation::new(id, peers, None).unwrap();
    let line = format!("founder {invitation} --manifest {} --yes --no-run", file.display());
    assert_fails(&other, &line, "gives your stake to another coldkey");

    home.file("wine/subnet.toml", &honest, 0o644);
    fs::create_dir(other.path("volume")).unwrap();
    let joined = run(&other, &format!("{} --data-dir volume", found(&home, "")));
    assert!(joined.code == 0 && joined.err.contains("(you)"), "{joined:?}");

    let subnet = ganglion::manifest::load(&home.path("wine/subnet.toml")).unwrap().subnet_id();
    let doubt = read_local(&other.path("volume"), *subnet.as_bytes(), LOCAL_RESTORED).unwrap();
    assert_eq!(Doubt::from_bytes(&doubt.unwrap()), Some(Doubt::Accepted));

    fs::remove_file(home.path("wine/subnet.toml")).unwrap();
    json_of(&home, &format!("{LAUNCH} --yes --address 127.0.0.1 --node v"));
    fs::remove_file(home.path("wine/subnet.toml")).unwrap();
    assert_fails(&home, &format!("{launch} --node v"), "belongs to another subnet");
}

#[test]
fn launch_signs_nothing_that_is_broken_or_mistyped() {
    let (home, line) = (project(), founder_line());
    let launch = format!("{LAUNCH} --yes --address 127.0.0.1");
    assert_fails(&home, &format!("{launch} {line} {line}"), "is that of founder 1");
    assert_fails(&home, &format!("{launch} {}", &line[..line.len() - 2]), "founder 1");

    home.file("wine/launch.toml", "notise = '2d'\n", 0o644);
    assert_fails(&home, &launch, "notise");
    fs::remove_file(home.path("wine/launch.toml")).unwrap();

    edit(&home, "wine/testnet.toml", "rules = 4", "rules = 3");
    assert_fails(&home, &launch, "resist fewer attacks");
    edit(&home, "wine/testnet.toml", "rules = 3", "");
    edit(&home, "wine/multiply.sh", "fault=$1", "fault=missing");
    assert_fails(&home, &launch, "No module named");
    assert!(!home.path("wine/subnet.toml").exists() && !home.path("home/nodes/default").exists());
}

#[test]
fn a_node_in_the_environment_does_not_replace_the_project() {
    let home = project();
    let output = home.run_with(&["dev", "wine", "--once"], &[("GANGLION_NODE", "other")], "");
    assert!(output.code == 0 && output.out.contains("useless"), "{output:?}");
    assert_fails(&home, "dev wine --once --node default", "node");

    let check = run(&home, "worker check --node default digits-majority --draws 1");
    assert!(check.code == 0 && check.err.contains("ignores the node"), "{check:?}");
}

#[test]
fn a_confined_project_gets_a_variable_only_if_it_is_named() {
    let home = project();
    let search = "{ env; cat /proc/[0-9]*/environ; } 2>/dev/null | grep -aq JUDGE_KEY= && exit 9";
    edit(&home, "wine/multiply.sh", "fault=$1", &format!("{search}\nfault=$1"));
    let dev = |more: &[&str]| {
        home.run_with(&[&["dev", "wine", "--once"], more].concat(), &[("JUDGE_KEY", "a")], "")
    };

    let hidden = dev(&[]);
    if !cfg!(target_os = "linux") || hidden.err.contains("Landlock is missing") {
        return;
    }
    assert!(hidden.code == 0 && hidden.out.contains("strong"), "{hidden:?}");
    assert_ne!(dev(&["--package-env", "JUDGE_KEY"]).code, 0);

    edit(&home, "wine/multiply.sh", search, "echo \"KeyError: 'JUDGE_KEY'\" >&2; exit 1");
    let missing = dev(&[]);
    assert!(missing.err.contains("--package-env"), "{missing:?}");
}

#[test]
fn a_command_reaches_only_the_node_that_it_names() {
    let home = project();
    edit(&home, "wine/testnet.toml", "'1m'", "'2s'");
    let api = format!("127.0.0.1:{}", free_port());
    let launch = |name: &str| {
        let flags = format!("--address 127.0.0.1:{} --api {api} --allow-code all", free_port());
        let report = json_of(&home, &format!("{LAUNCH} --yes --name {name} {flags}"));
        fs::remove_file(home.path("wine/subnet.toml")).unwrap();
        report["node"].as_str().unwrap().to_owned()
    };
    let (_, stopped) = (launch("beer"), launch("wine"));
    let node = Node::run(&home, "default", &api, &[]);
    node.until_epoch(1);

    for command in ["metagraph", "config show", "subnet show home/nodes/default/subnet.toml"] {
        assert_fails(&home, &format!("{command} --node missing"), "no-such-node");
    }
    assert_fails(&home, &format!("metagraph --node {stopped}"), "another node does");
    assert_fails(&home, "submit wine/multiply.sh", "several subnets");
    assert_fails(&home, "dev --once -- true", "several subnets");

    let id = node.get("/v1/status").unwrap()["subnet"].as_str().unwrap().to_owned();
    assert_eq!(json_of(&home, &format!("status --node subnet-{id:.8}"))["name"], "beer");
    let shown = run(&home, &format!("config show --node=subnet-{id:.8}")).out;
    assert!(shown.contains("nodes/default"), "{shown}");
}

#[test]
fn dev_tests_a_command_on_the_node_of_the_projects_subnet() {
    let home = project();
    edit(&home, "wine/testnet.toml", "'1m'", "'2s'");
    let launch = |name: &str| {
        let api = format!("127.0.0.1:{}", free_port());
        let flags = format!("--address 127.0.0.1:{} --api {api} --allow-code all", free_port());
        let report = json_of(&home, &format!("{LAUNCH} --yes --name {name} {flags}"));
        let node = Node::run(&home, report["node"].as_str().unwrap(), &api, &[]);
        node.until_epoch(1);
        node
    };
    let dev = |flags: &str| {
        let script = home.path("wine/multiply.sh");
        run(&home, &format!("dev wine --once {flags} -- /bin/sh {}", script.display())).err
    };
    let _default = launch("beer");
    fs::remove_file(home.path("wine/subnet.toml")).unwrap();
    let own = launch("wine");

    let notes = dev("");
    assert!(notes.contains("in force on wine"), "{notes}");
    let notes = dev("--node default");
    assert!(notes.contains("in force on beer") && !notes.contains("this project's"), "{notes}");

    drop(own);
    let notes = dev("");
    assert!(notes.contains("belongs to beer, which is not this project's subnet"), "{notes}");
}

#[test]
fn code_and_tracks_are_played_proposed_and_undone_together() {
    let home = project();
    edit(&home, "wine/testnet.toml", "'1m'", "'2s'");
    edit(&home, "wine/testnet.toml", "rules = 4", "rules = 5");
    let file = fs::read_to_string(home.path("wine/testnet.toml")).unwrap();
    let track = "[manifest.tracks.red]\nshare = 1\nparams.factor = 4\n";
    home.file("wine/testnet.toml", &format!("{file}{track}"), 0o644);
    home.file("wine/launch.toml", "notice = '24s'\n", 0o644);
    let api = format!("127.0.0.1:{}", free_port());
    let flags = format!("--address 127.0.0.1:{} --api {api} --allow-code all", free_port());
    json_of(&home, &format!("{LAUNCH} --yes {flags}"));
    let node = Node::run(&home, "default", &api, &[]);
    node.until_epoch(1);

    edit(&home, "wine/testnet.toml", "params.factor = 4", "params.factor = 6");
    assert_fails(&home, "propose wine --yes", "Add --tracks");
    edit(&home, "wine/multiply.sh", "fault=$1", "fault=$1 # new");
    json_of(&home, "propose wine --yes --tracks");
    let shown = run(&home, "review").out;
    assert!(shown.contains("track red") && shown.contains("+fault=$1 # new"), "{shown}");

    let in_force = |node: &Node| {
        let factor = node.get("/v1/tracks")?["tracks"][0]["params"]["factor"].as_u64()?;
        Some((factor, node.get("/v1/parameters")?["task_params"].take()))
    };
    let before = in_force(&node).unwrap();
    node.until("the upgrade", |node| {
        in_force(node).is_some_and(|(factor, params)| factor == 6 && params != before.1)
    });
    json_of(&home, "review --undo 1");
    node.until("the return", |node| in_force(node).as_ref() == Some(&before));
}

#[test]
fn a_machine_that_draws_other_tasks_is_stopped_before_it_registers_or_votes() {
    let home = marked_project();
    edit(&home, "wine/testnet.toml", "'1m'", "'2s'");
    // The variable stands for what differs between two machines.
    edit(&home, "wine/multiply.sh", "input=$value", "input=$((value + ${SHIFT:-0}))");
    let as_author = |line: &str| {
        let output = home.run_with(&Vec::from_iter(line.split(' ')), &[("SHIFT", "2")], "");
        assert_eq!(output.code, 0, "{output:?}");
        output.out
    };
    let api = format!("127.0.0.1:{}", free_port());
    let flags = format!("--address 127.0.0.1:{} --api {api} --allow-code all", free_port());
    let launched = as_author(&format!("{LAUNCH} --yes {flags} --package-env SHIFT"));
    let invitation = launched.split_whitespace().find(|it| it.starts_with("ganglion:")).unwrap();
    let node = Node::run(&home, "default", &api, &[]);
    node.until_epoch(1);
    // The founder's own node lacks the variable too, and no command has checked it.
    node.until("its notice", |node| {
        let notices = node.get("/v1/status").unwrap()["notices"].to_string();
        notices.contains("other_tasks") && notices.contains("round the inputs in make_task")
    });

    let ports = "--listen /ip4/127.0.0.1/tcp/0 --api 127.0.0.1:0";
    let join = format!("join {invitation} --validate --yes --no-password --allow-code all {ports}");
    assert_fails(&Ganglion::new(), &join, "round the inputs in make_task");
    assert_eq!(node.get("/v1/metagraph").unwrap()["rows"].as_array().unwrap().len(), 1);

    assert_fails(&home, "propose wine --yes", "nothing to propose");
    as_author("propose wine --yes --param factor=5");
    assert_fails(&home, "review --try 1", "draws other tasks than the author's");
    as_author("review --try 1");
}

#[test]
fn proposing_the_same_project_renews_a_void_fingerprint() {
    let home = marked_project();
    edit(&home, "wine/testnet.toml", "'1m'", "'2s'");
    let api = format!("127.0.0.1:{}", free_port());
    let flags = format!("--address 127.0.0.1:{} --api {api} --allow-code all", free_port());
    json_of(&home, &format!("{LAUNCH} --yes {flags}"));
    let node = Node::run(&home, "default", &api, &[]);
    node.until_epoch(1);

    json_of(&home, "subnet revise --param factor=7");
    let proposed = run(&home, "propose wine --yes");
    assert!(proposed.code == 0 && proposed.err.contains("renews the fingerprint"), "{proposed:?}");
    assert_fails(&home, "propose wine --yes", "nothing to propose");
}

#[test]
fn proposing_code_keeps_a_param_whose_revision_is_decided() {
    let home = project();
    edit(&home, "wine/testnet.toml", "'1m'", "'2s'");
    let api = format!("127.0.0.1:{}", free_port());
    let flags = format!("--address 127.0.0.1:{} --api {api} --allow-code all", free_port());
    json_of(&home, &format!("{LAUNCH} --yes {flags}"));
    let node = Node::run(&home, "default", &api, &[]);
    node.until_epoch(1);

    json_of(&home, "subnet revise --param factor=7");
    edit(&home, "wine/multiply.sh", "fault=$1", "fault=$1 # new");
    let proposed = run(&home, "propose wine --yes");
    assert!(proposed.code == 0 && proposed.err.contains("changed them: factor"), "{proposed:?}");
    let revisions = node.get("/v1/revisions").unwrap()["revisions"].take();
    assert_eq!(revisions[1]["task_params"]["factor"], 7, "{revisions}");
}

#[test]
fn an_upgrade_is_played_before_it_is_signed_and_can_be_cancelled() {
    let home = project();
    edit(&home, "wine/testnet.toml", "'1m'", "'2s'");
    let api = format!("127.0.0.1:{}", free_port());
    let flags = format!("--address 127.0.0.1:{} --api {api} --allow-code all", free_port());
    json_of(&home, &format!("{LAUNCH} --yes {flags}"));
    // The only founder has no peer to wait for, because its key is new.
    let node = Node::run(&home, "default", &api, &[]);
    node.until_epoch(1);
    assert_fails(&home, "propose wine --yes", "nothing to propose");

    edit(&home, "wine/multiply.sh", "fault=$1", "fault=missing");
    assert_fails(&home, "propose wine --yes", "nothing was signed");
    assert_eq!(json_of(&home, "review")["revisions"], json!([]));

    edit(&home, "wine/multiply.sh", "fault=missing", "fault=$1 # \u{1b}[2J");
    edit(&home, "wine/testnet.toml", "factor = 3", "factor = 5");
    json_of(&home, "propose wine --yes");
    let shown = run(&home, "review").out;
    for part in ["Revision 1 is decided", "factor", "+fault=$1 #", "review --undo 1"] {
        assert!(shown.contains(part) && !shown.contains('\u{1b}'), "{shown}\nlacks {part}");
    }

    assert_eq!(json_of(&home, "review --try 1")["outcome"], "tried");
    json_of(&home, "review --undo 1");
    assert_eq!(json_of(&home, "review")["revisions"], json!([]));
    assert_fails(&home, "review --undo 1", "cannot be undone");

    // A testnet file that the user adds to a download is run.
    json_of(&home, "package download -o own");
    fs::copy(home.path("wine/testnet.toml"), home.path("own/testnet.toml")).unwrap();
    let played = json_of(&home, "dev own --once").to_string();
    assert!(played.contains("useless"), "{played}");
    // The code is still a stranger's, whose requirements a check must not install.
    let worker = "/bin/sh own/multiply.sh";
    let flags = ["worker", "check", "--testnet", "own/testnet.toml", "--validator", worker, "--"];
    let check = home.run(&[&flags[..], &["/bin/sh", "own/multiply.sh"]].concat());
    assert!(check.err.contains("was downloaded"), "{check:?}");

    // The testnet file of a package would start commands without consent.
    edit(&home, "wine/ganglion.toml", "'multiply.sh'", "'*.sh', 'testnet.toml'");
    edit(&home, "wine/ganglion.toml", "confined = true", "");
    json_of(&home, "propose wine --yes");
    let pending = &json_of(&home, "review")["revisions"][0];
    assert_eq!(pending["diff"][0], "=== ganglion.toml (changed)");
    assert_eq!(pending["confinement"], "unconfined");
    json_of(&home, &format!("package download {} -o got", pending["package"].as_str().unwrap()));
    let played = json_of(&home, "dev got --once").to_string();
    assert!(played.contains("yours") && !played.contains("useless"), "{played}");
}

#[test]
fn dev_names_what_the_front_page_would_drop_and_stays_strict_about_the_rest() {
    let home = project();
    edit(&home, "wine/multiply.sh", "input=$value", "input=$((input + 1))");
    edit(&home, "wine/ganglion.toml", "include = [", "include = ['README.md', 'sample.json', ");
    let readme = "<img src=\"logo.png\"> ![CI](https://a.example/ci.svg) [Rules](rules.md)";
    fs::write(home.path("wine/README.md"), readme).unwrap();
    fs::write(home.path("wine/sample.json"), "[1, 2,").unwrap();

    let said = run(&home, "dev wine --once --strict");
    assert_eq!(said.code, 0, "{said:?}");
    let notes = json_of(&home, "dev wine --once --strict")["tracks"][0]["notes"].to_string();
    for name in ["logo.png", "https://a.example/ci.svg", "rules.md", "sample.json is not one JSON"]
    {
        let is_named = |line: &str| line.starts_with("Warning: ") && line.contains(name);
        assert!(said.out.lines().any(is_named) && notes.contains(name), "{name}: {said:?}");
    }
}
