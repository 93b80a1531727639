//! A contestant's way from `join` to a verdict, on terminals and in scripts.

use std::fs;
use std::process::{Command, Stdio};

use ganglion_testnet::{Launched, log_to};
use serde_json::Value;

use crate::support::polling::until;
use crate::support::process::{Node, subnet_of_two_with};
use crate::support::run::{CommandOutput, Ganglion};
use crate::support::terminal::Terminal;
use crate::support::world::coldkey;

const PACKAGE: &str = "validator = '/bin/sh contest.sh scorer'\n\
                       runner = '/bin/sh contest.sh runner'\ninclude = ['contest.sh']\n";
/// `env` stands in for the sandbox, so that the tests need no bubblewrap.
const SETTINGS: &str = "--listen /ip4/127.0.0.1/tcp/0 --api 127.0.0.1:0 --sandbox-command env";
const QUESTION: &str = "Submit it anyway? [y/N]";
/// No load can make a test round exceed this limit. No epoch ends during a test either.
const PATIENT: &str = "--time-limit 10m";

/// A running competition with one validator, and the home of a contestant who has not joined.
struct Contest {
    _validator: Node,
    founder: Ganglion,
    line: String,
    /// The package is unconfined, so only consent to its digest covers it.
    digest: String,
    home: Ganglion,
}

impl Contest {
    fn start(schedule: &str) -> Self {
        let founder = Ganglion::new();
        fs::create_dir(founder.path("code")).unwrap();
        founder.file("code/contest.sh", include_str!("contest.sh"), 0o644);
        founder.file("code/ganglion.toml", PACKAGE, 0o644);
        let flags = format!(
            "--competition --package code --task one --batch-size 1 --hold 2 --fetch-epochs 1 \
             --submission-work 10 --max-submission-bytes 8GiB {schedule}"
        );
        subnet_of_two_with(&founder, &words(&flags));
        let manifest = fs::read_to_string(founder.path("s.toml")).unwrap();
        let easy = manifest.replace("min_difficulty = 10000000", "min_difficulty = 100");
        founder.file("s.toml", &easy, 0o600);

        let worker = words("--package-worker validator --sandbox-command env");
        let (_, api) = Node::init(&founder, "v", "default", &worker);
        let params = ganglion::manifest::parse("s.toml", &easy).unwrap().task.params.unwrap();
        let digest = ganglion_types::package::PackageId::of(&params).unwrap().digest.to_hex();
        let validator = Node::run(&founder, "default", &api, &["--allow-code", &digest]);
        validator.until("its API", |node| node.epoch().is_some());
        let line = founder.ok(&["subnet", "invite"]).trim().to_owned();

        let home = Ganglion::new();
        for name in ["good", "broken", "poison"] {
            home.file(name, &format!("{name}\n"), 0o644);
        }
        Self { _validator: validator, founder, line, digest, home }
    }

    fn join(&self, flags: &str) -> Command {
        self.home.command(&words(&format!("join {} {SETTINGS} {flags}", self.line)))
    }

    fn on_terminal(&self, line: &str) -> Terminal {
        Terminal::start(self.home.command(&words(line)))
    }

    fn run(&self, line: &str) -> CommandOutput {
        self.home.run(&words(line))
    }

    /// Starts a command as a service would, and waits until its log has `text`.
    fn logged(&self, mut command: Command, text: &str) -> (Launched, String) {
        let log = self.home.path("log");
        let _ = fs::remove_file(&log);
        let mut process =
            Launched::spawn(log_to(command.stdin(Stdio::null()), &log).unwrap()).unwrap();
        until(text, || {
            let ended = process.ended();
            let has_text = self.log().contains(text);
            assert!(has_text || ended.is_none(), "it ended without {text:?}:\n{}", self.log());
            has_text
        });
        (process, self.log())
    }

    fn log(&self) -> String {
        fs::read_to_string(self.home.path("log")).unwrap()
    }

    fn until_fetched(&self) {
        until("the package", || self.run("package show").out.contains("contest.sh runner"));
    }

    fn has_coldkey(&self) -> bool {
        self.home.path("home/keys/coldkeys/default.json").exists()
    }
}

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

#[track_caller]
fn assert_notes(output: &CommandOutput, text: &str) {
    assert!(output.code == 0 && output.err.contains(text), "{output:?}");
}

#[test]
fn submit_plays_a_round_only_with_consent_and_asks_only_on_a_terminal() {
    let contest = Contest::start(PATIENT);
    let (_node, log) = contest.logged(contest.join(""), "This node observes. To take part");
    assert!(!log.contains("to fetch a submission") && !log.contains("Joined."), "{log}");
    contest.until_fetched();
    let untested = contest.run("submit broken --dry-run");
    assert_notes(&untested, "Not tested: you have not yet allowed");
    assert_notes(&untested, "`ganglion dev --once --submission broken`");

    contest.home.ok(&["package", "allow", "--all"]);
    assert_notes(&contest.run("submit good --dry-run"), "Not tested: you have not yet allowed");
    contest.home.ok(&["package", "allow", &contest.digest]);
    assert_notes(&contest.run("submit good --dry-run"), "Tested: good");
    assert!(!contest.run("submit broken --dry-run --skip-test").err.contains("test round"));
    let scorer_fails = contest.run("submit poison --dry-run");
    assert_notes(&scorer_fails, "Not tested: the validator's score failed");

    let script = contest.run("submit broken --no-password");
    assert!(script.code == 1 && script.err.contains("add --yes"), "{script:?}");

    let mut declined = contest.on_terminal("submit broken");
    declined.answer(QUESTION, "");
    assert_eq!(declined.finish(), Some(1));
    let screen = declined.screen();
    assert!(screen.contains(r"Traceback\u{1b}[2J") && screen.contains("no model"), "{screen}");
    assert!(screen.contains("error[submission-failed]") && !contest.has_coldkey(), "{screen}");

    let mut agreed = contest.on_terminal("submit broken --no-password");
    agreed.answer(QUESTION, "y");
    agreed.answer("Press Enter when you have written it down.", "");
    agreed.until("Sent the operation");
    drop(agreed);

    let mut unasked = contest.on_terminal("submit broken --yes");
    unasked.until("registering it as a miner");
    assert!(unasked.screen().contains("failed a test round"), "{}", unasked.screen());
}

#[test]
fn join_tests_an_entry_before_it_registers() {
    let contest = Contest::start(PATIENT);
    let (node, _) = contest
        .logged(contest.join(&format!("--allow-code {}", contest.digest)), "This node observes");
    contest.until_fetched();
    drop(node);
    contest.home.ok(&words("keys new --role coldkey --name c --no-password"));

    let mut declined = Terminal::start(contest.join("--submit broken"));
    declined.answer(QUESTION, "n");
    assert_eq!(declined.finish(), Some(1));
    assert!(!declined.screen().contains("Register?"), "{}", declined.screen());

    let scripted = contest.join("--submit broken --yes --threads 1");
    let (_node, log) = contest.logged(scripted, "Accepted and gossiped");
    assert!(log.contains("Warning: broken failed a test round"), "{log}");
}

#[test]
fn submit_sends_rewards_to_the_coldkey_that_a_plain_join_was_given() {
    let contest = Contest::start(PATIENT);
    let elsewhere = coldkey(40);
    let join = contest.join(&format!("--coldkey {elsewhere}"));
    let (_node, _) = contest.logged(join, "This node observes");

    let mut submit = contest.on_terminal("submit good --yes");
    submit.until(&format!("Its rewards go to the coldkey {elsewhere}."));
    assert!(!contest.has_coldkey());
}

#[test]
fn submit_prefers_a_local_coldkey_to_that_of_join_and_says_so() {
    let contest = Contest::start(PATIENT);
    contest.home.ok(&words("keys new --role coldkey --name default --no-password"));
    let elsewhere = coldkey(40);
    let join = contest.join(&format!("--coldkey {elsewhere}"));
    let (_node, _) = contest.logged(join, "This node observes");

    let mut submit = contest.on_terminal("submit good --yes");
    submit.until("Its rewards go to the coldkey default.");
    let screen = submit.screen();
    assert!(screen.contains(&format!("add --coldkey {elsewhere}.")), "{screen}");
}

#[test]
fn a_host_is_asked_for_consent_on_a_terminal_and_warned_otherwise() {
    let contest = Contest::start(PATIENT);
    let (node, log) = contest.logged(contest.join("--host-leader"), "This node observes");
    assert!(log.contains("does not host the leader") && log.contains("--allow-code"), "{log}");
    drop(node);

    let mut unattended = Terminal::start(contest.join("--host-leader --yes"));
    unattended.until("does not host the leader");
    assert!(!unattended.screen().contains("Run it?"), "{}", unattended.screen());
    drop(unattended);

    let mut host = Terminal::start(contest.join("--host-leader"));
    host.answer("Run it?", "y");
    host.until("This node observes");
    until("the consent", || contest.home.json(&["package", "show"])["current"]["allowed"] == true);
    drop(host);

    // A subnet may have no sample, and a host refuses the tasks of other tracks.
    let mut host = Terminal::start(contest.join("--host-leader --host-track b"));
    host.until("This node observes");
    assert!(host.screen().contains("task submit --input JSON --track b"), "{}", host.screen());
}

#[test]
fn a_terminal_follows_an_entry_that_is_submitted_after_a_plain_join() {
    let contest = Contest::start("--time-limit 100ms --epoch-length 2s");
    let mut node = Terminal::start(contest.join(""));
    node.until("ganglion submit PATH");
    let refused = contest.run("submit broken");
    assert!(refused.code == 2 && refused.err.contains("--no-password"), "{refused:?}");

    let submitted = contest.run("submit broken --no-password --json --threads 1");
    // A busy validator may report the files only after the verdict.
    if !submitted.err.contains("submission-unfetched") {
        assert_notes(&submitted, "Back it up");
        assert_eq!(submitted.out.parse::<Value>().unwrap()["may_go_offline"], true);
    }
    node.until("==> Your entry has lost.");
    drop(node);

    let (node, _) = contest.logged(contest.join(""), "Joined.");
    let epoch = || contest.home.json(&["status"])["epoch"].as_u64().unwrap();
    let first = epoch();
    until("another epoch", || epoch() > first);
    assert!(!contest.log().contains("Your entry"), "{}", contest.log());
    drop(node);

    let (_node, log) = contest.logged(
        contest.join(&format!("--submit broken --allow-code {}", contest.digest)),
        "Joined.",
    );
    assert!(log.contains("have had their trial") && !log.contains("Preparing"), "{log}");
}

#[test]
fn propose_says_before_its_question_that_trials_would_restart() {
    // Under rules 1, no revision restarts a trial.
    let contest = Contest::start(&format!("{PATIENT} --rules 2"));
    let warning = "would restart trials";
    let line = "propose code --param version=2 --coldkey c";

    let mut asked = Terminal::start(contest.founder.command(&words(line)));
    asked.until("Propose? [y/N]");
    assert!(asked.screen().contains(warning), "{}", asked.screen());
    drop(asked);

    let script = contest.founder.run(&words(&format!("{line} --dry-run")));
    assert_eq!((script.code, script.err.matches(warning).count()), (0, 1), "{script:?}");
}
