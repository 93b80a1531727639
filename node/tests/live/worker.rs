//! Tests the worker supervisor with well-behaved and faulty child processes.
//!
//! The faulty workers are `/bin/sh` scripts. They rely on call ids restarting at 1, for `hello`,
//! with each new process.

use std::assert_matches;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use futures::future::join_all;
use ganglion::config::Worker::{Auto, Builtin};
use ganglion::models;
use ganglion::models::digits::{self, accuracy_probe};
use ganglion_runtime::rounds::workers::{Setup, Workers};
use ganglion_types::Hyperparameters;
use ganglion_watchdog::{WATCHDOG, WATCHDOG_MS, skip, until};
use ganglion_worker::{
    Answer, Caller, Feedback, FieldRow, Limits, Role, SCORE_ONE, WorkerError, WorkerHandle,
    WorkerSpec, WorkerState,
};
use tokio::time::timeout;

use crate::support::world;

const SEED: [u8; 32] = [11; 32];

fn ganglion() -> &'static Path {
    Path::new(env!("CARGO_BIN_EXE_ganglion"))
}

fn spec(command: Vec<String>, role: Role, task: &str) -> WorkerSpec {
    let mut spec = WorkerSpec::new(command, role, &"ab".repeat(32), task);
    spec.limits.hello = WATCHDOG;
    spec.limits.back_off_min = Duration::from_millis(20);
    spec.limits.back_off_max = Duration::from_millis(80);
    spec
}

fn builtin(name: &str) -> WorkerSpec {
    let role = models::builtin(name).expect("a known worker").role;
    let command = models::builtin_command(ganglion(), name).expect("a known worker");
    spec(command, role, digits::TASK)
}

/// Builds a shell worker that answers `hello` for the task `t` and then runs `body`.
fn script(concurrency: u32, body: &str) -> WorkerSpec {
    let hello = format!(
        r#"read -r line; echo '{{"jsonrpc":"2.0","id":1,"result":{{"name":"sh","tasks":["t"],"max_concurrency":{concurrency}}}}}'"#
    );
    raw_script(&format!("{hello}\n{body}"))
}

fn raw_script(body: &str) -> WorkerSpec {
    spec(vec!["/bin/sh".into(), "-c".into(), body.into()], Role::Miner, "t")
}

async fn forward(handle: &WorkerHandle, input: &str) -> Result<String, WorkerError> {
    let output = handle.forward(input.as_bytes().to_vec(), None, WATCHDOG).await?;
    Ok(String::from_utf8(output).expect("JSON is UTF-8"))
}

/// Waits for the worker to fail, and returns the reason.
async fn next_failure(handle: &WorkerHandle) -> String {
    let mut state = handle.state();
    let down = state.wait_for(|state| matches!(state, WorkerState::BackOff { .. }));
    match &*timeout(WATCHDOG, down)
        .await
        .expect("the worker stops in time")
        .expect("the supervisor is running")
    {
        WorkerState::BackOff { reason, .. } => reason.clone(),
        other => panic!("{other:?}"),
    }
}

fn went_down(result: Result<String, WorkerError>) -> String {
    match result {
        Err(WorkerError::WentDown { reason }) => reason,
        other => panic!("the call should have failed with the worker: {other:?}"),
    }
}

async fn exists(path: &Path) {
    until(&path.display().to_string(), || path.exists()).await;
}

/// Makes a call, whose time runs out once the worker has created the file `received`.
async fn expired_call(handle: &WorkerHandle, received: &Path) -> WorkerError {
    let expire = async {
        exists(received).await;
        skip(WATCHDOG).await;
    };
    tokio::join!(forward(handle, "1"), expire).0.expect_err("no answer")
}

#[tokio::test]
async fn a_builtin_miner_answers_and_is_measured() {
    let handle = WorkerHandle::spawn(builtin("digits-knn"));
    let info = handle.ready(WATCHDOG).await.expect("trains");
    assert_eq!(info.name, "digits-knn");
    assert_eq!(info.tasks, ["digits"]);
    let accuracy = accuracy_probe(&handle, 1, SEED).await.expect("measures");
    assert_eq!((accuracy.total, accuracy.unanswered), (297, 0));
    assert!(accuracy.ratio() > 0.88, "{accuracy}");
    assert!(handle.health().await.expect("answers").ok);

    let bad =
        forward(&handle, r#"{"pixels":[1,2,3]}"#).await.expect_err("an input needs 64 pixels");
    assert_matches!(bad, WorkerError::Refused { .. });
    assert!(
        matches!(*handle.state().borrow(), WorkerState::Ready(_)),
        "bad input must not crash the worker"
    );
}

#[tokio::test]
async fn builtin_miners_rank_by_model_strength() {
    let mut table = Vec::new();
    for builtin_name in ["digits-majority", "digits-centroid", "digits-logreg", "digits-mlp"] {
        let handle = WorkerHandle::spawn(builtin(builtin_name));
        let accuracy = accuracy_probe(&handle, 2, SEED).await.expect("measures");
        table.push((builtin_name, accuracy.ratio()));
        handle.stop().await;
    }
    assert!(table.array_windows().all(|[a, b]| b.1 > a.1 + 0.04), "{table:?}");
}

#[tokio::test]
async fn two_scorers_draw_the_same_tasks_and_agree_on_scores() {
    let (one, two) = (builtin("digits-scorer"), builtin("digits-scorer"));
    let (one, two) = (WorkerHandle::spawn(one), WorkerHandle::spawn(two));
    let tasks = one.make_tasks(SEED, 4, 20).await.expect("draws");
    assert_eq!(tasks.len(), 20);
    assert_eq!(tasks, two.make_tasks(SEED, 4, 20).await.expect("draws"));
    assert_ne!(tasks, two.make_tasks(SEED, 5, 20).await.expect("draws"));

    let task = &tasks[0];
    let secret = String::from_utf8(task.secret.clone()).expect("UTF-8");
    let wrong = if secret == r#"{"label":3}"# { r#"{"label":4}"# } else { r#"{"label":3}"# };
    let outputs = [Some(secret.as_str()), Some(wrong), Some("not json"), Some("[]"), None];
    let answers: Vec<Answer> = (0u16..)
        .zip(outputs)
        .map(|(uid, output)| Answer {
            uid,
            output: output.map(|text| text.as_bytes().to_vec()),
            latency_ms: 3,
            error: None,
        })
        .collect();
    for handle in [&one, &two] {
        let (input, secret) = (task.input.clone(), task.secret.clone());
        let scores = handle.score(input, secret, answers.clone()).await.expect("scores");
        assert_eq!(scores, [Some(SCORE_ONE), Some(0), Some(0), Some(0), Some(0)]);
    }
}

#[tokio::test]
async fn answers_too_many_for_one_line_are_scored_in_several_calls() {
    let handle = WorkerHandle::spawn(builtin("digits-scorer"));
    let task = handle.make_tasks(SEED, 0, 1).await.expect("draws").remove(0);
    let right = String::from_utf8(task.secret.clone()).expect("UTF-8");
    let answers = (0..40u16).map(|uid| {
        let label = if uid == 33 { r#"{"label":99"# } else { right.trim_end_matches('}') };
        let output = format!("{label},\"why\":\"{}\"}}", "x".repeat(60_000));
        Answer { uid, output: Some(output.into_bytes()), latency_ms: 0, error: None }
    });
    let scores = handle.score(task.input, task.secret, answers.collect()).await.expect("scores");
    let expected: Vec<_> = (0..40).map(|uid| Some(if uid == 33 { 0 } else { SCORE_ONE })).collect();
    assert_eq!(scores, expected, "2.4 MB of answers keep their order");
}

fn losing_feedback() -> Feedback {
    let row = |uid, score| FieldRow {
        uid,
        hotkey: format!("hotkey {uid}"),
        score: Some(score),
        incentive: score,
        rank: 1,
    };
    Feedback {
        epoch: 9,
        uid: 2,
        incentive: 0.1,
        rank: 2,
        consensus_weight: 0.1,
        score: Some(0.2),
        field: vec![row(1, 0.9), row(2, 0.2)],
    }
}

#[tokio::test]
async fn learner_improves_with_feedback_and_survives_restart() {
    let dir = tempfile::tempdir().expect("a folder");
    let mut spec = builtin("digits-learner");
    spec.dir = Some(dir.path().join("learner"));
    let handle = WorkerHandle::spawn(spec.clone());
    let first = accuracy_probe(&handle, 1, SEED).await.expect("measures").ratio();
    for _ in 0..6 {
        handle.feedback(losing_feedback(), None).await.expect("learns");
    }
    let learned = accuracy_probe(&handle, 1, SEED).await.expect("measures").ratio();
    assert!(first < 0.65 && learned > first + 0.2, "{first} to {learned}");
    handle.stop().await;

    spec.env.push((digits::learner::FROZEN_ENV.into(), "1".into()));
    let frozen = WorkerHandle::spawn(spec);
    frozen.feedback(losing_feedback(), None).await.expect("the worker ignores the call");
    let measured = accuracy_probe(&frozen, 1, SEED).await.expect("measures").ratio();
    assert!((measured - learned).abs() < 1e-9, "the state was saved, and frozen: {measured}");
}

#[tokio::test]
async fn the_worker_sees_the_call_as_specified() {
    // The script echoes the request as its output.
    let body = r#"read -r line; printf '{"jsonrpc":"2.0","id":2,"result":{"output":%s}}\n' "$line"; read -r line"#;
    let handle = WorkerHandle::spawn(script(1, body));
    let caller = Caller { hotkey: "5F".into(), uid: Some(3), stake: u64::MAX, permit: true };
    let input = br#"{"a": 1.50, "b":[1e3]}"#.to_vec();
    let seen = handle.forward(input, Some(caller), WATCHDOG).await.expect("answers");
    let seen = String::from_utf8(seen).expect("UTF-8");
    assert!(seen.contains(r#""input":{"a": 1.50, "b":[1e3]},"#), "bytes are kept: {seen}");
    let seen: serde_json::Value = serde_json::from_str(&seen).expect("JSON");
    assert_eq!(seen["jsonrpc"], "2.0");
    assert_eq!(seen["method"], "forward");
    assert_eq!(seen["params"]["task"], "t");
    assert_eq!(seen["params"]["caller"]["uid"], 3);
    assert_eq!(seen["params"]["caller"]["stake"], u64::MAX);
    let deadline = seen["params"]["deadline_ms"].as_u64().expect("a number");
    assert!((1..=WATCHDOG_MS).contains(&deadline), "remaining time: {deadline}");
}

#[tokio::test]
async fn answers_out_of_order_reach_their_callers() {
    // The script reads both calls before answering, so it would hang without pipelining.
    let body = r#"read -r a; read -r b
        echo '{"jsonrpc":"2.0","id":3,"result":{"output":"second"}}'
        echo '{"jsonrpc":"2.0","id":2,"result":{"output":"first"}}'
        read -r line"#;
    let handle = WorkerHandle::spawn(script(2, body));
    let both = join_all([forward(&handle, "1"), forward(&handle, "2")]).await;
    assert_eq!(both, [Ok("\"first\"".to_owned()), Ok("\"second\"".to_owned())]);
}

#[tokio::test]
async fn crash_fails_call_with_stderr_and_worker_restarts() {
    let body = r#"read -r line; echo 'out of memory' >&2; exit 3"#;
    let handle = WorkerHandle::spawn(script(1, body));
    for _ in 0..2 {
        let reason = went_down(forward(&handle, "1").await);
        assert!(reason.contains("code 3"), "{reason}");
        assert!(reason.contains("out of memory"), "{reason}");
    }
}

#[tokio::test]
async fn a_crash_loop_backs_off_and_is_reported_to_callers() {
    let handle = WorkerHandle::spawn(raw_script("echo no licence >&2; exit 7"));
    let mut state = handle.state();
    let third = state.wait_for(|s| matches!(s, WorkerState::BackOff { attempt: 3, .. }));
    timeout(WATCHDOG, third).await.expect("in time").expect("the supervisor is running");
    let error = handle.ready(Duration::from_millis(1)).await.expect_err("never ready");
    assert_matches!(error, WorkerError::NotReady { .. });
    let limit = Duration::from_millis(50);
    let error = handle.forward(b"1".to_vec(), None, limit).await.expect_err("never ready");
    assert_matches!(error, WorkerError::NotReady { .. });
    assert!(next_failure(&handle).await.contains("no licence"));
}

#[tokio::test]
async fn a_command_that_does_not_exist_is_named() {
    let handle =
        WorkerHandle::spawn(spec(vec!["ganglion-no-such-program".into()], Role::Miner, "t"));
    let reason = next_failure(&handle).await;
    assert!(reason.contains("ganglion-no-such-program"), "{reason}");
}

#[tokio::test]
async fn worker_without_hello_times_out() {
    let mut spec = raw_script("exec sleep 3600");
    spec.limits.hello = Duration::from_millis(100);
    let reason = next_failure(&WorkerHandle::spawn(spec)).await;
    assert!(reason.contains("did not answer hello"), "{reason}");
}

#[tokio::test]
async fn rejects_worker_for_another_task() {
    let mut spec = script(1, "read -r line");
    spec.task = "speech".into();
    let reason = next_failure(&WorkerHandle::spawn(spec)).await;
    assert!(reason.contains("[t]") && reason.contains("speech"), "{reason}");
}

#[tokio::test]
async fn a_hung_worker_times_out_and_is_replaced() {
    let dir = tempfile::tempdir().expect("a folder");
    let marker = dir.path().join("lived");
    // The script hangs on its first start, and answers after the restart.
    let body = format!(
        r#"read -r line
        if [ ! -e '{0}' ]; then : > '{0}'; exec sleep 3600; fi
        echo '{{"jsonrpc":"2.0","id":2,"result":{{"output":true}}}}'; read -r line"#,
        marker.display()
    );
    let mut spec = script(1, &body);
    spec.limits.hung = Duration::from_millis(100);
    let handle = WorkerHandle::spawn(spec);
    handle.ready(WATCHDOG).await.expect("the worker sends its hello");
    let error = expired_call(&handle, &marker).await;
    assert_eq!(error, WorkerError::Timeout { method: "forward", limit: WATCHDOG });
    let reason = next_failure(&handle).await;
    assert!(reason.contains("hung"), "{reason}");
    assert_eq!(forward(&handle, "1").await, Ok("true".to_owned()));
}

#[tokio::test]
async fn child_processes_are_killed_with_worker() {
    let dir = tempfile::tempdir().expect("a folder");
    let pipe = dir.path().join("pipe");
    assert!(Command::new("mkfifo").arg(&pipe).status().expect("runs").success());
    // The read ends when the last writer exits, even if that process is never reaped.
    let (gone, output) = tokio::sync::oneshot::channel();
    let read = pipe.clone();
    std::thread::spawn(move || gone.send(std::fs::read(read)));
    let child = format!("(: > '{0}.open'; exec sleep 3600) > '{0}' 2>&1", pipe.display());
    let body = format!("read -r line || exit; {child} & wait");
    let mut spec = script(1, &body);
    spec.limits.hung = Duration::from_millis(100);
    let handle = WorkerHandle::spawn(spec);
    handle.ready(WATCHDOG).await.expect("the worker sends its hello");
    expired_call(&handle, &pipe.with_extension("open")).await;
    assert!(next_failure(&handle).await.contains("hung"));
    // Stop the worker, or its restart would reopen the pipe.
    handle.stop().await;
    timeout(WATCHDOG, output).await.expect("killed in time").expect("read").expect("a pipe");
}

#[tokio::test]
async fn external_calls_leave_capacity_for_rounds() {
    // The script answers only calls whose input is 2.
    let body = r#"while read -r line; do
            id=${line#*\"id\":}; id=${id%%,*}
            case $line in *'"input":2'*) echo "{\"jsonrpc\":\"2.0\",\"id\":$id,\"result\":{\"output\":true}}";; esac
        done"#;
    let handle = WorkerHandle::spawn(script(4, body));
    handle.ready(WATCHDOG).await.expect("the worker sends its hello");
    let external = (0..20).map(|_| handle.forward_streamed(b"1".to_vec(), None, WATCHDOG, None));
    let external = join_all(external);
    tokio::select! {
        // Poll the external calls first, so that they are queued before the round's call.
        biased;
        output = external => panic!("{output:?}"),
        answer = forward(&handle, "2") => assert_eq!(answer, Ok("true".to_owned())),
    }
}

#[tokio::test]
async fn a_late_answer_is_dropped_and_never_given_to_the_next_caller() {
    let dir = tempfile::tempdir().expect("a folder");
    let go = dir.path().join("go");
    let body = format!(
        r#"read -r line; : > '{0}.read'; until [ -e '{0}' ]; do sleep 0.02; done
        echo '{{"jsonrpc":"2.0","id":2,"result":{{"output":"late"}}}}'
        read -r line; echo '{{"jsonrpc":"2.0","id":3,"result":{{"output":"own"}}}}'; read -r line"#,
        go.display()
    );
    let mut spec = script(1, &body);
    spec.limits.hung = WATCHDOG * 2;
    let handle = WorkerHandle::spawn(spec);
    handle.ready(WATCHDOG).await.expect("the worker sends its hello");
    let error = expired_call(&handle, &go.with_extension("read")).await;
    assert_matches!(error, WorkerError::Timeout { .. });
    std::fs::write(&go, "").expect("writes");
    assert_eq!(forward(&handle, "2").await, Ok("\"own\"".to_owned()));
    assert!(
        matches!(*handle.state().borrow(), WorkerState::Ready(_)),
        "a timeout must not restart the worker"
    );
}

#[tokio::test]
async fn broken_protocol_ends_the_worker_with_the_reason() {
    let cases = [
        ("echo 'loading model...'", "print to stderr instead): loading model..."),
        ("echo '[1,2]'", "not JSON-RPC"),
        (r#"echo '{"jsonrpc":"2.0","id":77,"result":{}}'"#, "never made, id 77"),
        (
            r#"echo '{"jsonrpc":"2.0","id":null,"error":{"code":-32700,"message":"what?"}}'"#,
            "what?",
        ),
        (r#"echo '{"jsonrpc":"2.0","id":2}'"#, "neither a result nor an error"),
        ("head -c 1100000 /dev/zero | tr '\\0' x; echo", "more than 1048576 bytes"),
        ("exec 1>&-; read -r never", "closed its stdout"),
        ("kill -9 $$", "killed"),
    ];
    for (body, expected) in cases {
        let mut spec = script(1, &format!("read -r line; {body}; read -r line"));
        if body.contains("1>&-") {
            // This script keeps running, so shorten the wait for its exit.
            spec.limits.stop = Duration::from_millis(200);
        }
        let handle = WorkerHandle::spawn(spec);
        let reason = went_down(forward(&handle, "1").await);
        assert!(reason.contains(expected), "{body}: {reason}");
    }
}

#[tokio::test]
async fn results_of_the_wrong_shape_fail_the_call_and_not_the_worker() {
    let long = format!(r#"{{"output":"{}"}}"#, "x".repeat(64 * 1024));
    let cases = [
        (r#""result":{"answer":1}"#, "malformed"),
        (r#""result":null"#, "malformed"),
        (long.as_str(), "65538 bytes"),
        (r#""error":{"code":-32000,"message":"no idea"}"#, "refused"),
    ];
    for (result, expected) in cases {
        let result = if result == long { format!("\"result\":{long}") } else { result.to_owned() };
        let reply = format!(r#"{{"jsonrpc":"2.0","id":2,{result}}}"#);
        let handle =
            WorkerHandle::spawn(script(1, &format!("read -r line; echo '{reply}'; read -r line")));
        let error = forward(&handle, "1").await.expect_err("fails");
        assert!(error.to_string().contains(expected), "{error}");
        assert_matches!(*handle.state().borrow(), WorkerState::Ready(_), "{error}");
    }
}

#[tokio::test]
async fn the_queue_is_bounded() {
    let mut spec = script(1, "exec sleep 3600");
    spec.queue_max = 2;
    let handle = WorkerHandle::spawn(spec);
    handle.ready(WATCHDOG).await.expect("the worker sends its hello");
    let limit = Duration::from_millis(300);
    let calls = (0..10).map(|_| handle.forward(b"1".to_vec(), None, limit));
    let results = join_all(calls).await;
    let busy = results.iter().filter(|r| **r == Err(WorkerError::Busy { queue_max: 2 })).count();
    let late = results.iter().filter(|r| matches!(r, Err(WorkerError::Timeout { .. }))).count();
    // The call in flight may have left the queue before the last one was added.
    assert!((7..=8).contains(&busy) && busy + late == 10, "{results:?}");
}

#[tokio::test]
async fn out_of_range_scores_become_none() {
    let body = r#"read -r line
        echo '{"jsonrpc":"2.0","id":2,"result":{"scores":[NaN,0.25,1.5,-Infinity,null,"1",1e999,1]}}'
        read -r line
        echo '{"jsonrpc":"2.0","id":3,"result":{"scores":[1]}}'
        read -r line"#;
    let handle = WorkerHandle::spawn(script(1, body));
    let none = |uid| Answer { uid, output: None, latency_ms: 0, error: Some("away".into()) };
    let answers: Vec<Answer> = (0..8).map(none).collect();
    let score = || handle.score(b"1".to_vec(), b"2".to_vec(), answers.clone());
    let scores = score().await.expect("scores");
    assert_eq!(scores, [None, Some(250_000), None, None, None, None, None, Some(SCORE_ONE)],);
    let error = score().await.expect_err("one score for eight answers");
    assert_matches!(error, WorkerError::Malformed { method: "score", .. });
}

#[tokio::test]
async fn feedback_and_health_are_optional() {
    let refuse = |id| {
        format!(
            r#"read -r line; echo '{{"jsonrpc":"2.0","id":{id},"error":{{"code":-32601,"message":"no"}}}}'"#
        )
    };
    let handle =
        WorkerHandle::spawn(script(1, &format!("{}\n{}\nread -r line", refuse(2), refuse(3))));
    handle.feedback(losing_feedback(), None).await.expect("the worker may ignore the call");
    assert!(handle.health().await.expect("the worker still responds").ok);
}

#[tokio::test]
async fn a_flood_on_stderr_does_not_block_the_worker() {
    let body = r#"read -r line
        head -c 3000000 /dev/zero | tr '\0' y | fold -w 100 >&2
        head -c 300000 /dev/zero | tr '\0' z >&2
        echo '{"jsonrpc":"2.0","method":"log","params":{"level":"warn","message":"noisy"}}'
        echo '{"jsonrpc":"2.0","id":2,"result":{"output":1}}'; read -r line"#;
    let handle = WorkerHandle::spawn(script(1, body));
    assert_eq!(forward(&handle, "1").await, Ok("1".to_owned()));
}

#[tokio::test]
async fn stopping_lets_the_worker_finish() {
    let dir = tempfile::tempdir().expect("a folder");
    let bye = dir.path().join("bye");
    let body = format!("while read -r line; do :; done; echo saved > '{}'", bye.display());
    let mut spec = script(1, &body);
    spec.limits.stop = WATCHDOG;
    let handle = WorkerHandle::spawn(spec);
    handle.ready(WATCHDOG).await.expect("the worker sends its hello");
    timeout(WATCHDOG, handle.stop()).await.expect("stops in time");
    assert!(bye.exists(), "stdin ended and the worker had time to save");
    assert_eq!(*handle.state().borrow(), WorkerState::Stopped);
    assert_eq!(forward(&handle, "1").await, Err(WorkerError::Stopped));
    assert_eq!(handle.ready(WATCHDOG).await.expect_err("gone"), WorkerError::Stopped);
}

#[tokio::test]
async fn dropping_last_handle_kills_worker() {
    let dir = tempfile::tempdir().expect("a folder");
    let pid_file = dir.path().join("pid");
    let body =
        format!("echo $$ > '{0}.new'; mv '{0}.new' '{0}'; exec sleep 3600", pid_file.display());
    let handle = WorkerHandle::spawn(script(1, &body));
    handle.ready(WATCHDOG).await.expect("the worker sends its hello");
    exists(&pid_file).await;
    let pid = std::fs::read_to_string(&pid_file).expect("reads").trim().to_owned();
    let alive = || {
        let probe =
            Command::new("/bin/sh").args(["-c", "kill -0 \"$1\" 2>&-", "sh", &pid]).status();
        probe.expect("sh runs").success()
    };
    let second = handle.clone();
    drop(handle);
    assert!(alive(), "a clone still holds it");
    drop(second);
    let gone = async {
        while alive() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(WATCHDOG, gone).await.expect("killed in time");
}

#[tokio::test]
async fn a_worker_gets_none_of_its_nodes_secrets_and_dies_when_the_node_is_killed() {
    let dir = tempfile::tempdir().expect("a folder");
    let (pipe, seen) = (dir.path().join("pipe"), dir.path().join("env"));
    assert!(Command::new("mkfifo").arg(&pipe).status().expect("runs").success());
    // The read ends when the worker closes the pipe.
    let (gone, output) = tokio::sync::oneshot::channel();
    let read = pipe.clone();
    std::thread::spawn(move || gone.send(std::fs::read(read)));
    let body = r#"exec 3> "$1"; env > "$2.new"; mv "$2.new" "$2"; exec sleep 3600"#;
    let mut node = Command::new(ganglion());
    node.args(["worker", "check", "--", "/bin/sh", "-c", body, "sh"]).args([&pipe, &seen]);
    node.env("GANGLION_ANCHOR_RPC", "secret-url").env("HF_TOKEN", "for-the-worker");
    let mut node = node.spawn().expect("runs");
    exists(&seen).await;
    node.kill().expect("is killed");
    node.wait().expect("ends");
    let seen = std::fs::read_to_string(seen).expect("reads");
    assert!(seen.contains("for-the-worker") && !seen.contains("secret-url"));
    timeout(WATCHDOG, output).await.expect("killed in time").expect("read").expect("a pipe");
}

fn python_miner() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples/python/miner.py")
}

#[tokio::test]
async fn the_python_example_is_a_good_miner() {
    let command = vec!["python3".into(), python_miner().to_string_lossy().into_owned()];
    let handle = WorkerHandle::spawn(spec(command, Role::Miner, digits::TASK));
    let accuracy = accuracy_probe(&handle, 1, SEED).await.expect("measures");
    assert_eq!(accuracy.unanswered, 0, "{:?}", accuracy.first_error);
    assert!(accuracy.ratio() > 0.88, "{accuracy}");
    handle.feedback(losing_feedback(), None).await.expect("the worker may ignore the call");
    assert!(handle.health().await.expect("the worker is running").ok);
}

#[test]
fn default_limits_are_the_published_ones() {
    let limits = Limits::default();
    assert_eq!(limits.hello, Duration::from_secs(30));
    assert_eq!(limits.back_off_min, Duration::from_millis(500));
    assert_eq!(limits.back_off_max, Duration::from_secs(30));
}

#[tokio::test]
async fn scorer_starts_on_first_use() {
    let manifest = world::manifest(&[10], 1, Hyperparameters::default());
    let dir = tempfile::tempdir().expect("a directory");
    let start = |worker, role| {
        Workers::start(
            &worker,
            &manifest,
            Setup::at_genesis(&manifest, role),
            ganglion(),
            dir.path(),
        )
    };
    let workers = start(Auto, None).expect("a known scorer");
    assert!(workers.running().is_none());
    let scorer = workers.scorer().expect("the scorer starts on first use");
    assert_eq!(scorer.make_tasks(SEED, 0, 3).await.expect("draws").len(), 3);
    assert!(workers.running().is_some());
    scorer.stop().await;
    // A configured worker also serves as the scorer; no second one is started.
    let miner = start(Builtin("digits-majority".into()), None).expect("a known model");
    assert!(miner.running().is_some() && miner.scorer().is_some());
    miner.running().expect("runs").stop().await;
    assert!(start(Builtin("digits-none".into()), None).is_err());
}
