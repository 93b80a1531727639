//! One process for each track.

use ganglion_worker::{TrackSetup, track_input};

use super::*;

fn track(name: &str, level: u32) -> TrackSetup {
    let params = Some(json!({"level": level}));
    TrackSetup { name: Some(name.into()), params, has_own_dir: name != "a" }
}

async fn stopped(worker: &WorkerHandle) {
    let mut state = worker.state();
    let ended = state.wait_for(|state| *state == WorkerState::Stopped);
    timeout(WATCHDOG, ended).await.expect("it stops").expect("it says so");
}

#[tokio::test]
async fn each_track_keeps_its_own_params_and_directory_through_revisions() {
    let dir = tempfile::tempdir().unwrap();
    let spec = WorkerSpec { dir: Some(dir.path().into()), ..spec(1, r#""configure""#) };
    let worker = WorkerHandle::spawn_tracks(spec, None, &[track("a", 1), track("b", 2)]);
    let b = worker.in_track(Some("b")).unwrap();
    let hello = ask(&b, "last_config").await["params"].take();
    assert_eq!((&hello["track"], &hello["params"]), (&json!("b"), &json!({"level": 2})));
    assert_eq!(hello["dir"], json!(dir.path().join("track-b")));
    assert!(dir.path().join("track-b").is_dir());
    assert!(worker.in_track(None).is_none() && worker.in_track(Some("c")).is_none());

    let process = ask(&worker, "pid").await;
    worker.set_tracks(&[track("a", 1), track("b", 3)]);
    assert_eq!(ask(&b, "last_config").await["params"], json!({"params": {"level": 3}}));
    assert!(round_task(b.clone(), "crash".into()).await.is_err());
    assert_eq!(ask(&worker, "pid").await, process);
    assert_eq!(ask(&worker, "last_config").await["params"]["dir"], json!(dir.path()));

    // `configure` cannot name a track, so the process restarts.
    worker.set_tracks(&[track("b", 2)]);
    assert_eq!(ask(&worker, "last_config").await["params"], hello);
    stopped(&b).await;
}

#[tokio::test]
async fn a_refusal_and_a_stop_reach_every_track() {
    let worker = WorkerHandle::spawn_tracks(spec(1, ""), None, &[track("a", 1), track("b", 1)]);
    worker.set_launch(Launch::Refuse("no consent".into()));
    let all = ["a", "b", "c"].map(|name| track(name, 1));
    std::thread::scope(|scope| scope.spawn(|| worker.set_tracks(&all)).join().unwrap());

    let others = ["b", "c"].map(|name| worker.in_track(Some(name)).unwrap());
    for other in &others {
        let refused = round_task(other.clone(), "pid".into()).await;
        assert_eq!(refused, Err(WorkerError::NotReady { reason: "no consent".into() }));
    }
    worker.stop().await;
    assert!(others.iter().all(|other| *other.state().borrow() == WorkerState::Stopped));
}

#[test]
fn a_tracks_input_keeps_its_bytes() {
    let task = br#"{"a":[1.50,  2],"b":null}"#;
    assert_eq!(track_input(task.into(), Some("a")).unwrap(), b"[1.50,  2]");
    assert_eq!(track_input(task.into(), Some("b")).unwrap(), b"null");
    assert_eq!(track_input(task.into(), None).unwrap(), task);
    for bad in [&task[..], b"[]", b"", b"{\"c\":"] {
        assert_eq!(track_input(bad.into(), Some("c")), None);
    }
}
