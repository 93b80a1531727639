//! Signals, closed outputs, and the processes that commands start.

use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Read as _};
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::mpsc::{Receiver, sync_channel};
use std::sync::{Arc, Once};

use ganglion_testnet::Launched;
use ganglion_watchdog::WATCHDOG;
use rustix::process::Signal;

use crate::support::polling::until;
use crate::support::process::{Node, subnet_of_two};
use crate::support::run::Ganglion;

const STOPPING: [Signal; 3] = [Signal::HUP, Signal::INT, Signal::TERM];
const ALL: [Signal; 5] = [Signal::HUP, Signal::INT, Signal::TERM, Signal::QUIT, Signal::KILL];

/// A wrapper script whose model never finishes loading. Three descendants hold the pipe `$1` open:
/// one in the process group, an orphan outside it, and one outside it with an empty environment.
const WRAPPER: &str = r#"trap '' HUP INT TERM
exec 3>"$1"
sleep 3600 &
if [ -d /proc/self ]; then
    (setsid sh -c 'echo >&3; exec sleep 3600' &)
    setsid env -i /bin/sh -c 'echo >&3; exec sleep 3600' &
else
    printf '\n\n' >&3
fi
wait
"#;

/// The processes of one [`WRAPPER`].
struct Tree {
    command: [String; 3],
    events: Receiver<()>,
}

impl Tree {
    fn new(home: &Ganglion, name: &str) -> Self {
        let pipe = home.path(&format!("{name}.pipe"));
        assert!(Command::new("mkfifo").arg(&pipe).status().unwrap().success());
        let script = home.file(&format!("{name}.sh"), WRAPPER, 0o600);
        let command = ["sh".into(), script, pipe.display().to_string()];
        let (event, events) = sync_channel(2);
        std::thread::spawn(move || {
            let mut pipe = File::open(pipe).unwrap();
            pipe.read_exact(&mut [0; 2]).unwrap();
            let _ = event.send(());
            pipe.read_to_end(&mut Vec::new()).unwrap();
            let _ = event.send(());
        });
        Self { command, events }
    }

    /// Waits for the process tree to start, signals `parent`, and waits until both have exited.
    fn ends_with(&self, parent: &mut Process, signal: Signal) -> ExitStatus {
        self.events.recv_timeout(WATCHDOG).expect("the worker starts");
        parent.signal(signal);
        let status = parent.wait();
        assert!(self.events.recv_timeout(WATCHDOG).is_ok(), "a process survived {signal:?}");
        status
    }
}

/// A command under test, killed on drop.
struct Process(Launched);

impl Process {
    /// Builds the command. `prelude` is shell code that runs first, such as a `trap`.
    fn command(home: &Ganglion, prelude: &str, args: &[&str]) -> Command {
        reset_ignored_signals();
        let mut command = Command::new("sh");
        command.args(["-c", &format!("ulimit -c 0; {prelude}\nexec \"$@\""), "sh"]);
        command.arg(env!("CARGO_BIN_EXE_ganglion")).args(args);
        command.current_dir(home.path("")).env("GANGLION_HOME", home.path("home")).process_group(0);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
        command
    }

    fn start(home: &Ganglion, prelude: &str, args: &[&str]) -> Self {
        Self(Launched::spawn(&mut Self::command(home, prelude, args)).unwrap())
    }

    fn signal(&self, signal: Signal) {
        self.0.signal(signal).unwrap();
    }

    fn wait(&mut self) -> ExitStatus {
        self.0.wait(WATCHDOG).expect("the command ends")
    }

    fn json(&mut self) -> serde_json::Value {
        serde_json::from_reader(self.0.stdout().unwrap()).expect("one JSON value")
    }
}

/// Replaces ignored signals with no-op handlers, which children do not inherit. Signals are ignored
/// when the tests run under `nohup` or in the background.
fn reset_ignored_signals() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        for signal in [Signal::HUP, Signal::INT, Signal::QUIT].map(Signal::as_raw) {
            let probe = format!("ulimit -c 0; kill -{signal} $$");
            if Command::new("sh").args(["-c", &probe]).status().unwrap().success() {
                signal_hook::flag::register(signal, Arc::default()).unwrap();
            }
        }
    });
}

/// Runs `test` for all signals in parallel, with a name for its files.
fn for_each(signals: &[Signal], test: impl Fn(Signal, &str) + Sync) {
    std::thread::scope(|scope| {
        for signal in signals {
            scope.spawn(|| test(*signal, &format!("s{}", signal.as_raw())));
        }
    });
}

fn subnet() -> Ganglion {
    let home = Ganglion::new();
    subnet_of_two(&home, "1h");
    home
}

/// Creates a miner's node, and starts it with a worker that never loads.
fn miner(home: &Ganglion, name: &str, prelude: &str) -> (Process, Tree) {
    let tree = Tree::new(home, name);
    Node::init(home, "m", name, &["--worker-command", &tree.command.join(" ")]);
    (Process::start(home, prelude, &["run", "--node", name, "--json"]), tree)
}

fn assert_clean_or_killed(status: ExitStatus, signal: Signal) {
    if STOPPING.contains(&signal) {
        assert_eq!(status.code(), Some(0), "{signal:?}");
    } else {
        assert_eq!(status.signal(), Some(signal.as_raw()));
    }
}

#[test]
fn a_node_stops_while_its_model_loads_and_leaves_no_process() {
    let home = subnet();
    for_each(&ALL, |signal, name| {
        let (mut node, tree) = miner(&home, name, "");
        assert_clean_or_killed(tree.ends_with(&mut node, signal), signal);
        if STOPPING.contains(&signal) {
            assert_eq!(node.json()["schema"], "ganglion/run/1");
        }
    });
}

#[test]
fn an_interrupted_worker_check_ends_by_the_signal_and_leaves_no_process() {
    let home = Ganglion::new();
    for_each(&ALL, |signal, name| {
        let tree = Tree::new(&home, name);
        let mut args = vec!["worker", "check", "--"];
        args.extend(tree.command.iter().map(String::as_str));
        let status = tree.ends_with(&mut Process::start(&home, "", &args), signal);
        assert_eq!(status.signal(), Some(signal.as_raw()));
    });
}

#[test]
fn a_testnet_stops_while_a_service_starts_and_leaves_no_process() {
    let home = Ganglion::new();
    for_each(&ALL, |signal, name| {
        let tree = Tree::new(&home, name);
        let [shell, script, pipe] = &tree.command;
        let text = format!(
            "[[service]]\nname = 'a'\ncommand = ['{shell}', '{script}', '{pipe}', '{{port}}']"
        );
        let file = home.file(&format!("{name}.toml"), &text, 0o600);
        let mut up = Process::start(&home, "", &["testnet", "up", &file, "--dir", name]);
        assert_clean_or_killed(tree.ends_with(&mut up, signal), signal);
    });
}

#[test]
fn killed_testnet_stops_its_nodes_and_logs_stay_readable() {
    let home = Ganglion::new();
    let up = ["testnet", "up", "--validators", "1", "--miners", "0", "--genesis-in", "1h"];
    let mut up = Process::start(&home, "", &up);
    let log = || fs::read_to_string(home.path("testnet/nodes/bootnode/log")).unwrap_or_default();
    until("the bootnode runs", || log().contains("running"));
    up.signal(Signal::KILL);
    up.wait();
    until("the bootnode stops", || log().contains("stopping"));

    let all = home.json(&["testnet", "logs", "bootnode"]);
    assert_eq!(all["lines"][0]["node"], "bootnode", "{all}");
    let mut follow = Process::start(&home, "", &["testnet", "logs", "bootnode", "-f", "--json"]);
    let first = BufReader::new(follow.0.stdout().unwrap()).lines().next().unwrap().unwrap();
    assert_eq!(serde_json::from_str::<serde_json::Value>(&first).unwrap()["node"], "bootnode");
    assert_eq!(follow.wait().code(), Some(0));
}

#[test]
fn ignored_signals_stay_ignored_but_a_background_job_accepts_kill() {
    let home = subnet();
    let (mut node, tree) = miner(&home, "nohup", "trap '' HUP INT");
    tree.events.recv_timeout(WATCHDOG).unwrap();
    [Signal::HUP, Signal::INT].into_iter().for_each(|signal| node.signal(signal));
    until("the node answers", || home.run(&["status", "--node", "nohup"]).code == 0);
    node.signal(Signal::TERM);
    assert_eq!((node.wait().code(), &node.json()["signal"]), (Some(0), &"SIGTERM".into()));

    let (mut node, tree) = miner(&home, "job", "trap '' INT QUIT");
    assert_eq!(tree.ends_with(&mut node, Signal::INT).code(), Some(0));
}

#[test]
fn a_second_ctrl_c_forces_the_exit() {
    let home = subnet();
    // The report cannot be written to a full pipe, so the clean stop never completes.
    let (_reader, mut writer) = std::io::pipe().unwrap();
    let output = writer.try_clone().unwrap();
    std::thread::spawn(move || std::io::copy(&mut std::io::repeat(0), &mut writer));
    Node::init(&home, "v", "v", &[]);
    let mut command = Process::command(&home, "exec 2>log", &["run", "--node", "v", "--json"]);
    let mut node = Process(Launched::spawn(command.stdout(output)).unwrap());
    let log = || fs::read_to_string(home.path("log")).unwrap_or_default();
    until("the node runs", || log().contains("running"));
    node.signal(Signal::TERM);
    until("the node stops", || log().contains("stopping"));
    until("the node ends", || {
        node.signal(Signal::INT);
        node.0.ended().is_some()
    });
    // An exit at the end of the grace period would report SIGTERM instead.
    assert_eq!(node.wait().signal(), Some(Signal::INT.as_raw()));
}

#[test]
fn closed_outputs_cause_no_panic() {
    let home = subnet();
    let check = ["worker", "check", "digits-majority", "--draws", "1"];
    for (args, code) in [
        (&["--help"][..], 0),
        (&["completions", "bash"], 0),
        (&["keys", "list", "--json"], 0),
        (&["subnet", "show", "s.toml"], 0),
        (&["init", "--manifest", "s.toml", "--hotkey", "v"], 0),
        (&check, 0),
        (&["subnet", "show", "missing.toml"], 2),
        (&["no-such-command"], 2),
    ] {
        let (_, closed) = std::io::pipe().unwrap();
        let mut command = Process::command(&home, "", args);
        let status = command.stdout(closed.try_clone().unwrap()).stderr(closed).status().unwrap();
        assert_eq!(status.code(), Some(code), "{args:?}");
    }
}

#[test]
fn an_interrupted_password_prompt_restores_the_terminal() {
    reset_ignored_signals();
    let home = Ganglion::new();
    let mut python = Command::new("python3");
    python.args(["-c", include_str!("prompt.py"), env!("CARGO_BIN_EXE_ganglion")]);
    let run = python.env("GANGLION_HOME", home.path("home")).output().unwrap();
    let expected = "Ctrl-C: status -2, echo True\nSIGTERM: status -15, echo True\n";
    assert_eq!(String::from_utf8_lossy(&run.stdout), expected, "{run:?}");
    assert!(!home.path("home/keys/hotkeys/k.json").exists());
}
