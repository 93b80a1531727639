//! Tests of the protocol and of fault attribution, with `env` in place of a sandbox.
//! `tests/sandbox` tests bubblewrap.

use std::assert_matches;

use ganglion_watchdog::WATCHDOG;

use super::*;
use crate::Reason;

/// A runner that sources the submission, and runs each task's input as a shell command.
const RUNNER: &str = r#"
reply() { echo "{\"id\":$id,\"$1\":$2}"; }
answer() { reply result "{\"output\":$1}"; }
refuse() { reply error "{\"code\":1,\"message\":\"$1\"}"; }
[ -z "$GANGLION_SUBMISSION" ] || . "$GANGLION_SUBMISSION"
read -r line; id=1; reply result '{"name":"test","tasks":["test"]}'
while read -r line; do
    id=$((id + 1)); line=${line#*\"input\":\"}; eval "${line%%\"*}"
done"#;
const LIMITS: Limits =
    Limits { time: WATCHDOG, memory_bytes: 1, processes: 1, scratch_bytes: 1, gpu_memory_bytes: 0 };

struct Tasks<'a>(&'a [&'a str], Vec<Result<Vec<u8>, String>>);

impl Batch for Tasks<'_> {
    async fn next_input(&mut self) -> io::Result<Option<Vec<u8>>> {
        Ok(self.0.get(self.1.len()).map(|command| input(command)))
    }

    async fn answered(&mut self, answer: Answer) -> io::Result<()> {
        self.1.push(answer.output);
        Ok(())
    }
}

fn input(command: &str) -> Vec<u8> {
    format!("\"{command}\"").into_bytes()
}

fn setup(runner: &str, submission: &str) -> (Sandbox, tempfile::TempDir) {
    let dir = tempfile::tempdir().expect("dir");
    std::fs::write(dir.path().join("model"), submission).expect("writes");
    let runner = ["/bin/sh", "-c", runner].map(String::from).into();
    (
        Sandbox::new(Settings {
            runner,
            sandbox_command: vec!["env".into()],
            ..Settings::default()
        }),
        dir,
    )
}

async fn evaluate(
    runner: &str,
    submission: &str,
    tasks: &mut Tasks<'_>,
) -> Result<Evaluation, MachineFault> {
    let (sandbox, dir) = setup(runner, submission);
    sandbox.evaluate(dir.path(), &LIMITS, &Subnet::default(), tasks).await
}

#[tokio::test]
async fn a_bad_reply_costs_only_its_task() {
    let commands = [
        "echo chatter; answer $model",
        "refuse first",
        "answer $(printf 1%070000d 0)",
        "answer $(printf 1%02000000d 0)",
        "reply result 5",
        "answer NaN",
    ];
    let mut tasks = Tasks(&commands, Vec::new());
    let evaluation = evaluate(RUNNER, "model=7", &mut tasks).await.expect("runs");
    assert_eq!((evaluation.failure, evaluation.answered, evaluation.unanswered), (None, 2, 4));
    assert_eq!(evaluation.first_error.as_deref(), Some("first"));
    assert_eq!((&tasks.1[0], &tasks.1[5]), (&Ok(b"7".to_vec()), &Ok(b"null".to_vec())));
}

#[tokio::test]
async fn a_failure_is_the_submissions_unless_the_runner_fails_without_it() {
    let load = "echo no weights >&2; exit 1";
    for (submission, command, reason, expected) in [
        (load, "answer 1", Reason::LoadFailed, "code 1 while loading; its last line: no weights"),
        ("", "exit 3", Reason::Crashed, "code 3 while answering"),
        ("", "echo MemoryError >&2; exit 1", Reason::Memory, "MemoryError"),
        ("echo OutOfMemoryError >&2; echo ' at Main' >&2; exit 1", "", Reason::Memory, "at Main"),
        ("", "printf %020000000d 0 >&2; read -r line", Reason::Output, "16 MiB"),
    ] {
        let evaluation = evaluate(RUNNER, submission, &mut Tasks(&[command], Vec::new())).await;
        let failure = evaluation.expect("runs").failure.expect("fails");
        assert!(failure.reason == reason && failure.message.contains(expected), "{failure:?}");
    }
    let fault = evaluate(load, "", &mut Tasks(&[], Vec::new())).await.expect_err("is broken");
    assert_matches!(&fault, MachineFault::Runner(why) if why.contains("no weights"), "{fault}");
}

#[tokio::test]
async fn only_exit_code_255_may_be_a_disconnect() {
    for (submission, command, expected) in [
        ("exit 255", "", true),
        ("", "exit 255", true),
        ("", "echo it exited with code 255 >&2; exit 1", false),
    ] {
        let evaluation = evaluate(RUNNER, submission, &mut Tasks(&[command], Vec::new())).await;
        let failure = evaluation.expect("runs").failure.expect("fails");
        assert_eq!(failure.may_be_disconnect(), expected, "{failure:?}");
    }
}

#[tokio::test]
async fn all_tasks_share_one_time_limit() {
    let (sandbox, dir) = setup(RUNNER, "");
    let mut instance = sandbox.start(dir.path(), &LIMITS, &Subnet::default()).await.expect("loads");
    let mut evaluation = Evaluation { time: LIMITS.time, ..Evaluation::default() };
    let mut tasks = Tasks(&["read -r line"], Vec::new());
    evaluation.ask_all(&mut instance, &LIMITS, &mut tasks).await.expect("runs");
    assert_eq!(evaluation.failure.expect("fails").reason, Reason::Timeout);
    assert!(evaluation.time < 2 * LIMITS.time, "the task got a limit of its own");
}

#[tokio::test]
async fn an_instance_survives_a_missed_deadline_but_not_a_crash() {
    let (sandbox, dir) = setup(RUNNER, "mkfifo \"$GANGLION_SUBMISSION_DIR/gate\"");
    let mut instance = sandbox.start(dir.path(), &LIMITS, &Subnet::default()).await.expect("loads");
    let blocked = input("cat $GANGLION_SUBMISSION_DIR/gate; answer 1");
    assert!(instance.forward(blocked, Instant::now()).await.expect("lives").output.is_err());
    let later = Instant::now() + LIMITS.time;
    let open = tokio::fs::write(dir.path().join("gate"), "");
    let (answer, _) = tokio::join!(instance.forward(input("answer 2"), later), open);
    assert_eq!(answer.expect("lives").output, Ok(b"2".to_vec()));
    let crash = instance.forward(input("exit 1"), later).await.expect_err("crashes");
    assert_eq!(instance.forward(input("answer 3"), later).await, Err(crash));
}

#[tokio::test]
async fn loading_has_its_own_limit() {
    let mut tasks = Tasks(&[], Vec::new());
    let (sandbox, dir) = setup(RUNNER, "");
    let subnet = Subnet { load_time: Some(LIMITS.time), ..Subnet::default() };
    let limits = Limits { time: Duration::ZERO, ..LIMITS };
    sandbox.check(&limits, &subnet).await.expect("starts");
    sandbox.start(dir.path(), &limits, &subnet).await.expect("loads");
    let run = sandbox.evaluate(dir.path(), &limits, &subnet, &mut tasks).await.expect("runs");
    assert_eq!((run.failure, run.time), (None, Duration::ZERO));

    let (sandbox, _) = setup("read -r line; read -r line", "");
    let subnet = Subnet { load_time: Some(Duration::from_millis(1)), ..subnet };
    let fault = sandbox.check(&LIMITS, &subnet).await.expect_err("never loads");
    assert!(fault.to_string().contains("load_time of 1ms"), "{fault}");
}

#[tokio::test]
async fn nothing_stays_loaded_in_the_operators_sandbox() {
    let ((sandbox, dir), mut resident) = (setup(RUNNER, ""), Resident::staying());
    let subnet = Subnet { keep_loaded: true, ..Subnet::default() };
    for _ in 0..2 {
        let mut tasks = Tasks(&["answer $id"], Vec::new());
        resident.evaluate(&sandbox, dir.path(), &LIMITS, &subnet, &mut tasks).await.expect("runs");
        assert_eq!(tasks.1, [Ok(b"2".to_vec())]);
    }
}
