//! Tests of real worker processes under the load of a round, and under hostile calls.

mod health;
#[path = "../support/mod.rs"]
mod support;
mod tracks;

use std::assert_matches;
use std::sync::Arc;
use std::time::Duration;

use ganglion_watchdog::{WATCHDOG, pace_clock, skip};
use ganglion_worker::{
    Launch, NextRound, PayloadLimits, Program, Role, WorkerError, WorkerHandle, WorkerSpec,
    WorkerState,
};
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use crate::support::{SCRIPT, ask, external_call, round_task, spec, wait_for_line};

#[tokio::test]
async fn a_full_queue_drops_no_task_of_a_round() {
    let worker = WorkerHandle::spawn(spec(4, ""));
    let calls: JoinSet<_> = (0..2_000).map(|n| round_task(worker.clone(), n.into())).collect();
    assert!(calls.join_all().await.iter().all(Result::is_ok));
}

#[tokio::test]
async fn an_answer_over_the_limit_fails_its_call_and_a_higher_limit_lets_it_pass() {
    let worker = WorkerHandle::spawn(spec(1, ""));
    let process = ask(&worker, "pid").await;
    let error = round_task(worker.clone(), "huge".into()).await.expect_err("3 MB");
    assert_matches!(error, WorkerError::TooLarge { bytes_max: 65_536, .. });
    assert_eq!(ask(&worker, "pid").await, process, "it was not restarted");

    let payloads = PayloadLimits { output: 3_000_002, ..PayloadLimits::default() };
    let worker = WorkerHandle::spawn(WorkerSpec { payloads, ..spec(1, "") });
    assert_eq!(ask(&worker, "huge").await.as_str().map(str::len), Some(3_000_000));
}

#[tokio::test]
async fn a_bad_payload_fails_only_its_own_call() {
    let worker = WorkerHandle::spawn(spec(1, r#""stream""#));
    let process = ask(&worker, "pid").await;
    for input in ["reserved", "broken", "binary", "quoted", "gap"] {
        let (chunks, _open) = tokio::sync::mpsc::channel(1);
        let call =
            worker.forward_streamed(json!(input).to_string().into(), None, WATCHDOG, Some(chunks));
        let error = call.await.expect_err(input);
        assert_matches!(error, WorkerError::Malformed { .. } | WorkerError::Refused { .. });
        assert_eq!(ask(&worker, "pid").await, process, "{input} restarted it");
    }
}

#[tokio::test]
async fn a_task_that_crashes_the_worker_fails_alone() {
    let worker = WorkerHandle::spawn(spec(8, ""));
    let call = |n: u32| {
        let task = round_task(worker.clone(), if n == 2 { "crash".into() } else { n.into() });
        async move { task.await.is_err().then_some(n) }
    };
    let calls: JoinSet<_> = (0..8).map(call).collect();
    assert_eq!(calls.join_all().await.into_iter().flatten().collect::<Vec<_>>(), [2]);
}

#[tokio::test]
async fn a_crash_on_an_external_call_throttles_the_caller_without_backoff() {
    pace_clock();
    let mut spec = spec(1, "");
    spec.limits.back_off_min = WATCHDOG * 10;
    spec.limits.back_off_max = WATCHDOG * 10;
    let worker = WorkerHandle::spawn(spec);
    let crashed = external_call(worker.clone(), None, "crash").await;
    assert_matches!(crashed, Err(WorkerError::WentDown { .. }));
    let again = external_call(worker.clone(), None, "fine").await;
    assert_matches!(again, Err(WorkerError::Throttled { .. }));
    assert_eq!(external_call(worker.clone(), Some(1), "fine").await, Ok(()));
}

#[tokio::test]
async fn an_app_is_still_served_after_one_bad_input() {
    let worker = WorkerHandle::spawn(spec(1, ""));
    ask(&worker, "a usual input").await;
    let crashed = external_call(worker.clone(), None, "crash").await;
    assert_matches!(crashed, Err(WorkerError::WentDown { .. }));
    assert_eq!(external_call(worker.clone(), None, "fine").await, Ok(()));
}

#[tokio::test]
async fn a_serial_worker_blocked_by_an_external_call_is_restarted_for_the_round() {
    pace_clock();
    let worker = WorkerHandle::spawn(spec(4, ""));
    let process = ask(&worker, "pid").await;
    let hostile = tokio::spawn(external_call(worker.clone(), None, "hang"));
    wait_for_line(&worker, "hanging").await;
    let deadline = Instant::now() + Duration::from_secs(12);
    let answer = worker.forward_until(b"1".to_vec(), None, deadline).await.expect("answered");
    assert_ne!(answer, process.to_string().into_bytes());
    assert_matches!(hostile.await.expect("ends"), Err(WorkerError::WentDown { .. }));
}

async fn wait_for_offence(worker: &WorkerHandle) {
    let offended = async {
        while worker.last_outside_offence().is_none() {
            sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(WATCHDOG, offended).await.expect("the caller is throttled");
}

#[tokio::test]
async fn a_call_that_only_slowed_a_round_may_run_on() {
    const ROUND: Duration = Duration::from_secs(24);
    const LIMIT: Duration = Duration::from_secs(200);
    let mut spec = spec(4, "");
    spec.limits.hung = WATCHDOG;
    let worker = WorkerHandle::spawn(spec);
    let process = ask(&worker, "pid").await;
    let long = tokio::spawn(external_call(worker.clone(), None, "ignore"));
    wait_for_line(&worker, "ignoring").await;

    let opens = Instant::now();
    worker.reserve(NextRound { epoch: 1, opens, due: opens, period: ROUND });
    let slowed = tokio::spawn({
        let worker = worker.clone();
        async move { worker.forward_until(br#""hold""#.to_vec(), None, opens + LIMIT).await }
    });
    wait_for_line(&worker, "holding").await;

    // After a quarter of the task's time limit, the worker is stalled and the caller throttled.
    skip(LIMIT / 2).await;
    wait_for_offence(&worker).await;
    ask(&worker, "pid").await;

    // The other task stalls again, and is answered too late.
    skip(LIMIT).await;
    slowed.await.expect("ends").expect_err("late");
    external_call(worker.clone(), Some(1), "release").await.expect("answered");

    let opens = Instant::now();
    worker.reserve(NextRound { epoch: 2, opens, due: opens + ROUND, period: ROUND });
    skip(ROUND * 3 / 4).await;
    assert_eq!(ask(&worker, "pid").await, process);
    assert!(!long.is_finished());
}

#[tokio::test]
async fn a_call_that_began_during_a_stall_may_run_on_once_the_round_is_answered() {
    const ROUND: Duration = Duration::from_secs(24);
    let mut spec = spec(8, "");
    spec.limits.hung = WATCHDOG;
    let worker = WorkerHandle::spawn(spec);
    let process = ask(&worker, "pid").await;
    let blocking = tokio::spawn(external_call(worker.clone(), None, "hold"));
    wait_for_line(&worker, "holding").await;

    let opens = Instant::now();
    worker.reserve(NextRound { epoch: 1, opens, due: opens, period: ROUND });
    let task = tokio::spawn(round_task(worker.clone(), "hold".into()));
    let bystander = tokio::spawn(external_call(worker.clone(), Some(2), "ignore"));
    wait_for_line(&worker, "ignoring").await;

    // The stall is noticed, and then ends in time for the task.
    skip(WATCHDOG / 3).await;
    wait_for_offence(&worker).await;
    external_call(worker.clone(), Some(1), "release").await.expect("answered");
    blocking.await.expect("ends").expect("answered");
    task.await.expect("ends").expect("answered");

    // A call that still counted as blocking would be ended in the second of these rounds.
    for epoch in [2, 3] {
        let opens = Instant::now();
        worker.reserve(NextRound { epoch, opens, due: opens + ROUND, period: ROUND });
        skip(ROUND / 2).await;
    }
    assert_eq!(ask(&worker, "pid").await, process);
    assert!(!bystander.is_finished());
}

#[tokio::test]
async fn a_short_external_timeout_does_not_kill_a_healthy_worker() {
    let mut spec = spec(1, "");
    spec.limits.hung = Duration::from_millis(100);
    let worker = WorkerHandle::spawn(spec);
    worker.ready(WATCHDOG).await.expect("starts");
    let call =
        worker.forward_streamed(br#""slow""#.to_vec(), None, Duration::from_millis(100), None);
    assert_matches!(call.await, Err(WorkerError::Timeout { .. }));
    assert_eq!(external_call(worker.clone(), None, "fine").await, Ok(()));
    assert_eq!(worker.last_outside_offence(), None);
}

#[tokio::test]
async fn new_params_do_not_wait_for_a_hung_external_call() {
    pace_clock();
    let worker = WorkerHandle::spawn(spec(1, r#""configure""#));
    let _hostile = tokio::spawn(external_call(worker.clone(), None, "hang"));
    wait_for_line(&worker, "hanging").await;
    worker.configure(Some(json!({"model": "b"})));
    assert_eq!(ask(&worker, "last_config").await["params"]["params"], json!({"model": "b"}));
}

#[tokio::test]
async fn a_single_slot_worker_defers_external_calls_during_a_round() {
    let worker = WorkerHandle::spawn(spec(1, ""));
    let round = |epoch, opens| NextRound { epoch, opens, due: opens + WATCHDOG, period: WATCHDOG };
    worker.reserve(round(1, Instant::now()));
    let waiting = tokio::spawn(external_call(worker.clone(), None, "fine"));
    for _ in 0..5 {
        ask(&worker, "pid").await;
    }
    assert!(!waiting.is_finished());
    worker.reserve(round(2, Instant::now() + WATCHDOG));
    assert_eq!(waiting.await.expect("ends"), Ok(()));
}

#[tokio::test]
async fn new_params_are_sent_or_else_the_worker_restarts_with_them() {
    for (features, method) in [(r#""configure""#, "configure"), ("", "hello")] {
        let (hotkey, params) = (Some("5F".into()), Some(json!({"model": "a"})));
        let worker = WorkerHandle::spawn(WorkerSpec { hotkey, params, ..spec(1, features) });
        let hello = ask(&worker, "last_config").await;
        assert_eq!(hello["params"]["hotkey"], "5F");
        assert_eq!(hello["params"]["params"], json!({"model": "a"}));
        let process = ask(&worker, "pid").await;
        worker.configure(Some(json!({"model": "a"})));
        assert_eq!(ask(&worker, "pid").await, process, "nothing changed");
        worker.configure(Some(json!({"model": "b"})));
        let last_config = ask(&worker, "last_config").await;
        assert_eq!(last_config["method"], method);
        assert_eq!(last_config["params"]["params"], json!({"model": "b"}));
    }
}

#[tokio::test]
async fn a_preloaded_program_takes_over_without_a_new_start_and_a_refusal_stops_it() {
    let worker = WorkerHandle::spawn(spec(1, ""));
    let old = ask(&worker, "pid").await;
    let mut next = Program::new(spec(1, "").command);
    next.command[2] = format!("echo loaded $$ >&2\n{SCRIPT}");
    let next = Arc::new(next);
    worker.preload(Some(Arc::clone(&next)));
    let loaded = async {
        loop {
            match worker.last_line() {
                Some(line) => break line,
                None => sleep(Duration::from_millis(5)).await,
            }
        }
    };
    let loaded = timeout(WATCHDOG, loaded).await.expect("the program starts");
    assert_eq!(ask(&worker, "pid").await, old);
    worker.set_launch(Launch::Run(next));
    worker.preload(None);
    assert_eq!(format!("loaded {}", ask(&worker, "pid").await), loaded);
    worker.set_launch(Launch::Refuse("no consent".into()));
    let refused = worker.ready(WATCHDOG).await.expect_err("refused");
    assert!(refused.to_string().contains("no consent"), "{refused}");
}

#[tokio::test]
async fn a_worker_is_restarted_in_its_nodes_new_role() {
    let worker = WorkerHandle::spawn(spec(1, r#""configure""#));
    assert_eq!(ask(&worker, "last_config").await["params"]["role"], "miner");
    worker.set_role(Role::Validator);
    assert_eq!(ask(&worker, "last_config").await["params"]["role"], "validator");
}

#[tokio::test]
async fn a_loading_worker_shows_its_progress_and_calls_wait_for_it() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let loaded = dir.path().join("loaded");
    let mut spec = spec(1, "");
    spec.command[2] = format!(
        "printf '10%%\\r40%%\\r' >&2; until [ -e '{}' ]; do sleep 0.02; done; {SCRIPT}",
        loaded.display()
    );
    let worker = WorkerHandle::spawn(spec);
    let waiting = tokio::spawn(round_task(worker.clone(), 1.into()));
    wait_for_line(&worker, "40%").await;
    assert_eq!(*worker.state().borrow(), WorkerState::Starting);
    std::fs::write(loaded, "").expect("writes");
    assert!(waiting.await.expect("ends").is_ok());
}

#[tokio::test]
async fn a_streamed_call_is_cancelled_when_its_caller_leaves_or_does_not_read() {
    for capacity in [2, 1] {
        let worker = WorkerHandle::spawn(spec(1, r#""stream","cancel""#));
        let process = ask(&worker, "pid").await;
        let (sender, mut chunks) = tokio::sync::mpsc::channel(capacity);
        let handle = worker.clone();
        let call = tokio::spawn(async move {
            handle.forward_streamed(br#""stream""#.into(), None, WATCHDOG, Some(sender)).await
        });
        if capacity == 1 {
            assert_matches!(call.await, Ok(Err(WorkerError::TooLarge { .. })));
        } else {
            assert_eq!(
                [chunks.recv().await.unwrap().get(), chunks.recv().await.unwrap().get()],
                ["1", "2"]
            );
            call.abort();
        }
        wait_for_line(&worker, "cancelled").await;
        assert_eq!(ask(&worker, "pid").await, process, "its one slot is free without a restart");
    }
}
