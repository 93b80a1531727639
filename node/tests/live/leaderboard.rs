//! The scorer's figures in `dev`, `leaderboard`, Prometheus, backups and a testnet's report, and
//! files in `task submit`.

use std::fs;

use serde_json::Value;

use crate::support::run::Ganglion;
use crate::support::testnet::Testnet;

const TESTNET: &str = "
node = [
    { name = 'validator', role = 'validator', command = ['/bin/sh', 'multiply.sh', 'measuring'] },
    { name = 'weak', role = 'miner', command = ['/bin/sh', 'multiply.sh', 'half'] },
    { name = 'strong', role = 'miner', command = ['/bin/sh', 'multiply.sh'] },
]
[manifest.task]
type = 'multiply'
batch_size = 4
params.factor = 3
";
const WAV: &[u8] =
    b"RIFF\x2c\0\0\0WAVEfmt \x10\0\0\0\x01\0\x01\0\x80\x3e\0\0\0\x7d\0\0\x02\0\x10\0\
                     data\x08\0\0\0\0\x01\x02\x03\xfc\xfd\xfe\xff";

fn project() -> Ganglion {
    let home = Ganglion::new();
    home.file("multiply.sh", include_str!("../support/multiply.sh"), 0o644);
    home.file("testnet.toml", TESTNET, 0o644);
    home
}

#[test]
fn dev_shows_the_scorers_metrics() {
    let home = project();
    let package = "validator = '/bin/sh multiply.sh measuring'\nminer = '/bin/sh multiply.sh'\n";
    home.file("ganglion.toml", &format!("include = ['multiply.sh']\n{package}"), 0o644);
    home.file("testnet.toml", &format!("package = '.'{TESTNET}"), 0o644);

    let play = home.json(&["dev", "--once"]);
    let weak = &play["tracks"][0]["miners"][1];
    assert_eq!((&weak["name"], &weak["metrics"][0]["value"]), (&"weak".into(), &0.5.into()));
    assert!(home.ok(&["dev", "--once"]).to_lowercase().contains("errors"));
}

#[test]
fn dev_omits_an_infinite_metric_with_a_warning_that_does_not_fail_strict() {
    let home = project();
    let package = "validator = '/bin/sh multiply.sh overflowing'\nminer = '/bin/sh multiply.sh'\n";
    home.file("ganglion.toml", &format!("include = ['multiply.sh']\n{package}"), 0o644);
    let testnet = TESTNET.replace("measuring", "overflowing");
    let testnet = testnet.replace("'weak'", "'useless'").replace("'half'", "'wrong'");
    home.file("testnet.toml", &format!("package = '.'{testnet}"), 0o644);

    let play = home.json(&["dev", "--once", "--strict"]);
    let track = &play["tracks"][0];
    assert_eq!(track["miners"][0]["metrics"], serde_json::json!([]), "{track}");
    assert_eq!(track["miners"][1]["metrics"][0]["value"], 1.0);
    assert!(track["notes"][0].as_str().unwrap().contains("omits the metric"), "{track}");
    assert!(home.ok(&["dev", "--once"]).contains("Warning: the metric ratio is infinite"));
}

#[test]
fn every_view_of_a_testnet_has_the_scorers_figures_and_files_return_intact() {
    let home = project();
    let mut testnet = Testnet::up(&home, &["testnet.toml", "--epoch-length", "3s"]);
    let ask = |node: &str, line: &str| {
        let mut command = home.command(&line.split(' ').collect::<Vec<_>>());
        command.env("GANGLION_HOME", home.path("testnet")).env("GANGLION_NODE", node);
        let output = command.output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };

    let ranking = testnet.until("a miner's node ranks both miners", |_| {
        let board: Value = ask("weak", "leaderboard --json").parse().ok()?;
        let ranking = board["ranking"].clone();
        (ranking["miners"][1]["rank"] == 2 && ranking["miners"][0]["uid"] == 2).then_some(ranking)
    });
    assert_eq!(ranking["reporting_stake_ppm"], 1_000_000);
    assert_eq!(ranking["miners"][1]["metrics"][0]["name"], "errors");
    assert_eq!(ranking["miners"][0]["certified"], false);
    assert!(ask("weak", "leaderboard").contains("100 % of the stake"));
    testnet.until("a miner has its own curve", |_| {
        ask("weak", "rounds").contains("Score over time").then_some(())
    });

    testnet.until("the validator exports the metric", |seen| {
        let url = format!("{}/metrics", seen.node("validator")?.record.api());
        let text = ureq::get(url).call().ok()?.into_body().read_to_string().ok()?;
        let is_wanted = |line: &str| {
            line.starts_with("ganglion_leaderboard_metric{") && line.contains("\"errors\"")
        };
        text.lines().any(is_wanted).then_some(())
    });

    fs::write(home.path("me.wav"), WAV).unwrap();
    let shown = testnet.until("the strong miner returns the file", |_| {
        let shown = ask("validator", "task submit --attach file=me.wav --save out --miners 2");
        home.path("out/2-1.wav").exists().then_some(shown)
    });
    assert_eq!(fs::read(home.path("out/2-1.wav")).unwrap(), WAV);
    assert!(shown.contains("WAV") && !shown.contains("UklGR"), "{shown}");

    ask("validator", "backup --out v.backup");
    home.ok(&["restore", "v.backup", "--data-dir", "restored"]);
    assert!(home.path("restored/reports/miners.json").exists());
    testnet.down();
}
