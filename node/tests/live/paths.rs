//! Paths with `~`, relative paths and unusual paths, in every command that takes one.

use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use clap::builder::ValueParser;

use crate::support::process::{Node, free_port, subnet_of_two};
use crate::support::run::Ganglion;

/// A command with its required arguments, and one of its path arguments.
struct Case {
    words: Vec<String>,
    /// The flag with its `=`; empty for a positional argument.
    flag: String,
    id: String,
    /// Arguments after the path.
    rest: Vec<String>,
}

impl Case {
    fn args(&self, path: &OsStr) -> Vec<OsString> {
        let mut argument = OsString::from(&self.flag);
        argument.push(path);
        let words = self.words.iter().map(OsString::from);
        words.chain([argument]).chain(self.rest.iter().map(OsString::from)).collect()
    }
}

fn is_path(arg: &clap::Arg) -> bool {
    let names = arg.get_value_names().unwrap_or_default();
    arg.get_value_parser().type_id() == ValueParser::path_buf().type_id()
        || names
            .iter()
            .any(|name| (name.contains("FILE") || name.contains("DIR")) && !name.contains('='))
}

/// Returns a value that the parser accepts for a required argument. URLs name the closed port
/// `api`.
fn sample(arg: &clap::Arg, api: &str) -> String {
    let id = arg.get_id().as_str();
    let value = match arg.get_value_names().and_then(|names| names.first()).map(|name| &**name) {
        _ if id == "role" => "miner".into(),
        _ if ["prize", "token", "sponsor"].contains(&id) => {
            "0x70997970C51812dc3A010C7d01b50e0d17dc79C8".into()
        }
        _ if id == "length" => "1h".into(),
        Some("URL" | "NODE|FILE") => format!("http://{api}"),
        Some("HASH") => format!("0x{}", "00".repeat(32)),
        _ => arg.get_possible_values().first().map_or("1", |value| value.get_name()).to_owned(),
    };
    arg.get_long().map_or(value.clone(), |long| format!("--{long}={value}"))
}

/// Lists every path argument of every command. The global `--home` is listed once.
fn cases(api: &str) -> Vec<Case> {
    let mut cases = Vec::new();
    let mut left = vec![(Vec::<String>::new(), ganglion::cli::program())];
    while let Some((words, command)) = left.pop() {
        for sub in command.get_subcommands() {
            left.push(([&words[..], &[sub.get_name().to_owned()]].concat(), sub.clone()));
        }
        for path in command.get_arguments().filter(|arg| is_path(arg)) {
            let others =
                command.get_arguments().filter(|arg| arg.is_required_set() && *arg != path);
            let mut rest: Vec<String> = others.map(|arg| sample(arg, api)).collect();
            match words.join(" ").as_str() {
                "" => rest.extend(["keys", "list"].map(String::from)),
                // An earlier case may have made the working directory a project.
                "dev" => rest.push("--once".into()),
                "api-key" => rest.push("list".into()),
                // The service in `broken.toml` cannot start, which keeps the testnet from starting
                // nodes.
                "testnet up" if path.get_id() != "file" => rest.push("broken.toml".into()),
                _ => {}
            }
            let flag = path.get_long().map_or_default(|long| format!("--{long}="));
            cases.push(Case { words: words.clone(), flag, id: path.get_id().to_string(), rest });
        }
    }
    assert!(cases.len() > 100, "{} path arguments", cases.len());
    cases
}

/// A user with a home directory and a working directory of their own, and no node to talk to.
struct User {
    files: Ganglion,
    api: String,
}

impl User {
    fn new() -> Self {
        let user = Self { files: Ganglion::new(), api: format!("127.0.0.1:{}", free_port()) };
        for dir in ["user", "work/dir"] {
            fs::create_dir_all(user.files.path(dir)).unwrap();
        }
        let broken = "[[service]]\nname = 'a'\ncommand = ['./missing', '{port}']";
        user.files.file("work/broken.toml", broken, 0o600);
        user
    }

    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command.env_clear().envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
        command.env("HOME", self.files.path("user")).env("GANGLION_API", &self.api);
        command.env("GANGLION_LISTEN", "/ip4/127.0.0.1/tcp/0");
        command.current_dir(self.files.path("work")).stdin(Stdio::null());
        command
    }

    fn ganglion(&self) -> Command {
        self.command(env!("CARGO_BIN_EXE_ganglion"))
    }

    /// Runs a command line without quotes, which must succeed.
    fn json(&self, line: &str, env: &[(&str, &str)]) -> serde_json::Value {
        let mut command = self.ganglion();
        let run = command.arg("--json").args(line.split(' ')).envs(env.iter().copied());
        let run = run.output().unwrap();
        assert!(run.status.success(), "{line}: {run:?}");
        serde_json::from_slice(&run.stdout).unwrap()
    }

    fn home(&self, path: &str) -> String {
        self.files.path("user").join(path).display().to_string()
    }
}

fn assert_no_panic(run: &Output, what: &impl std::fmt::Debug) {
    let err = String::from_utf8_lossy(&run.stderr);
    assert!(
        matches!(run.status.code(), Some(0..=3)) && !err.contains("panicked"),
        "{what:?}: {err}"
    );
}

#[test]
fn every_path_argument_expands_a_tilde_and_refuses_another_users() {
    let expected = std::env::home_dir().unwrap().join("a b");
    let mut program = ganglion::cli::program().ignore_errors(true);
    let mut strict = ganglion::cli::program();
    for case in cases("127.0.0.1:1") {
        let line = |path: &str| [vec!["ganglion".into()], case.args(path.as_ref())].concat();
        let matches = program.try_get_matches_from_mut(line("~/a b")).unwrap();
        let matches = case
            .words
            .iter()
            .fold(&matches, |matches, word| matches.subcommand_matches(word).unwrap());
        let as_path = matches.try_get_one::<PathBuf>(&case.id).ok().flatten().cloned();
        let found = as_path.or_else(|| matches.get_one::<String>(&case.id).map(PathBuf::from));
        assert_eq!(found.as_ref(), Some(&expected), "{:?}", line("~/a b"));
        let refused = strict.try_get_matches_from_mut(line("~other/a")).unwrap_err().to_string();
        assert!(refused.contains("not ~user"), "{:?}: {refused}", line("~other/a"));
    }
}

#[test]
fn no_unusual_path_makes_any_command_panic() {
    let user = User::new();
    let long = "x".repeat(5_000);
    let paths: [&[u8]; 9] = [
        b"\xff\xfe",
        b"a 'b\" \n$c",
        b"",
        b"dir/..",
        b"new/",
        long.as_bytes(),
        b"dir",
        b"broken.toml/x",
        b"~/\xff",
    ];
    // Rotate through the paths, so that arguments shared by many commands get all of them.
    for (index, case) in cases(&user.api).iter().enumerate() {
        let args = case.args(OsStr::from_bytes(paths[index % paths.len()]));
        let json = (index % 2 == 0).then_some("--json");
        assert_no_panic(&user.ganglion().args(json).args(&args).output().unwrap(), &args);
    }
    assert!(!user.files.path("work/~").exists());
}

#[test]
fn a_node_works_in_a_directory_that_is_not_utf_8_or_was_deleted() {
    let user = User::new();
    subnet_of_two(&user.files, "1h");
    let home = user.files.path("").join(OsStr::from_bytes(b"h\xff \n"));
    // Some file systems reject names that are not UTF-8.
    let home =
        fs::rename(user.files.path("home"), &home).map_or(user.files.path("home"), |()| home);
    let manifest = user.files.path("s.toml").display().to_string();
    for line in [
        "keys new --name k --no-password",
        "keys show k",
        "keys list",
        &format!("init --hotkey v --listen /ip4/127.0.0.1/tcp/0 --manifest {manifest}"),
        "run --exit-with-stdin",
        "config show",
        "db info",
        "db verify",
        "recover --dry-run",
        "snapshot list",
        "api-key create a",
    ] {
        let mut command = user.command("sh");
        command.args(["-c", "mkdir gone; cd gone; rmdir ../gone; exec \"$@\"", "sh"]);
        command.args([env!("CARGO_BIN_EXE_ganglion"), "--json"]).args(line.split(' '));
        let run = command.env("GANGLION_HOME", &home).output().unwrap();
        assert!(run.status.success(), "{line}: {run:?}");
        serde_json::from_slice::<serde_json::Value>(&run.stdout).expect(line);
    }
    let run = user
        .ganglion()
        .args(["config", "show"])
        .env("GANGLION_HOTKEY", OsStr::from_bytes(b"\xff"))
        .output()
        .unwrap();
    assert!(String::from_utf8_lossy(&run.stderr).contains("not valid UTF-8"), "{run:?}");
}

#[test]
fn a_tilde_is_expanded_in_variables_key_arguments_and_settings() {
    let user = User::new();
    user.files.file("user/password", "secret\n", 0o600);
    let env = [("GANGLION_HOME", "~/g"), ("GANGLION_PASSWORD_FILE", "~/password")];
    let key = &user.json("keys new --name k", &env)["keys"][0];
    assert_eq!(
        (&key["path"], &key["encrypted"]),
        (&user.home("g/keys/hotkeys/k.json").into(), &true.into())
    );
    assert_eq!(user.json("keys show ~/g/keys/hotkeys/k.json", &[])["keys"][0]["path"], key["path"]);

    let settings = "manifest = '~/s.toml'\nhotkey = '~/k.json'\nworker_api_key_file = '~/key'\n";
    user.files.file("user/node.toml", settings, 0o600);
    let shown = user.json("config show", &[("GANGLION_DATA_DIR", "~"), env[1]]);
    for (key, file) in [
        ("manifest", "s.toml"),
        ("hotkey", "k.json"),
        ("worker_api_key_file", "key"),
        ("password_file", "password"),
    ] {
        assert_eq!(shown["settings"][key]["value"], user.home(file), "{key}");
    }
    let mut homeless = user.ganglion();
    let run = homeless.args(["keys", "list", "--home=~/g"]).env("HOME", "~").output().unwrap();
    assert!(String::from_utf8_lossy(&run.stderr).contains("HOME is not set"), "{run:?}");
    assert!(!user.files.path("work/~").exists());
}

#[test]
fn a_tilde_is_expanded_in_the_commands_of_workers_and_services() {
    let user = User::new();
    user.files.file("user/say", "#!/bin/sh\necho \"got $1\" >&2\n", 0o700);
    let service = "[[service]]\nname = 'a'\ncommand = ['sh', '~/say', '--w=~/w', '{port}']";
    user.files.file("work/service.toml", service, 0o600);
    let node = "[[node]]\nname = 'a'\nrole = 'miner'\ncommand = ['sh', '~/say', '--w=~/w']";
    user.files.file("work/node.toml", node, 0o600);
    for line in
        ["worker check -- sh ~/say --w=~/w", "testnet up service.toml", "testnet up node.toml"]
    {
        let run = user.ganglion().args(line.split(' ')).output().unwrap();
        let expected = format!("got --w={}", user.home("w"));
        assert!(String::from_utf8_lossy(&run.stderr).contains(&expected), "{line}: {run:?}");
    }
}

#[test]
fn keys_that_an_earlier_release_put_under_a_literal_tilde_are_still_found() {
    let user = User::new();
    user.json("keys new --name k --no-password --home ./~/g", &[]);
    let shown = user.json("keys show k --home ~/g", &[]);
    assert_eq!(shown["keys"][0]["path"], "./~/g/keys/hotkeys/k.json");
}

#[test]
fn relative_paths_given_to_init_work_from_another_directory() {
    let home = Ganglion::new();
    subnet_of_two(&home, "1h");
    home.file("my model.sh", "cat \"${1#--weights=}\" >&2; exec sleep 3600\n", 0o600);
    home.file("w.bin", "weights were read\n", 0o600);
    home.file("password", "long enough for a token\n", 0o600);
    let worker = ["--worker-command", "sh 'my model.sh' --weights=w.bin"];
    let files = ["--password-file", "password", "--audit-token-file", "password"];
    let (_, api) =
        Node::init(&home, "home/keys/hotkeys/m.json", "m", &[&worker[..], &files].concat());

    let (elsewhere, dir) = (Ganglion::new(), home.path("home/nodes/m").display().to_string());
    let shown = elsewhere.json(&["config", "show", "--data-dir", &dir]);
    for key in ["hotkey", "password_file", "audit_token_file"] {
        assert!(Path::new(shown["settings"][key]["value"].as_str().unwrap()).is_file(), "{shown}");
    }
    Node::run(&elsewhere, "m", &api, &["--data-dir", &dir]).until_logged("weights were read");
}

#[test]
fn a_worker_command_that_needs_the_directory_of_init_runs_there() {
    let home = Ganglion::new();
    subnet_of_two(&home, "1h");
    home.file("w.bin", "weights were read\n", 0o600);
    let worker = ["--worker-command", "sh -c 'cat w.bin >&2; exec sleep 3600'"];
    let (_, api) = Node::init(&home, "home/keys/hotkeys/m.json", "m", &worker);
    let dir = home.path("home/nodes/m").display().to_string();
    Node::run(&Ganglion::new(), "m", &api, &["--data-dir", &dir]).until_logged("weights were read");
}

#[test]
fn init_with_force_keeps_the_meaning_of_the_files_settings() {
    let home = Ganglion::new();
    subnet_of_two(&home, "1h");
    Node::init(&home, "m", "m", &[]);
    let settings = "hotkey = 'm'\npassword_file = 'pw'\nworker_command = ['sh', 'a b']\n";
    home.file("home/nodes/m/node.toml", settings, 0o600);
    home.ok(&["init", "--force", "--node", "m", "--manifest", "s.toml"]);
    let shown = &home.json(&["config", "show", "--node", "m"])["settings"];
    assert_eq!(shown["password_file"]["value"], home.path("home/nodes/m/pw").to_str().unwrap());
    assert_eq!(shown["worker_command"]["value"], "sh 'a b'");
}
