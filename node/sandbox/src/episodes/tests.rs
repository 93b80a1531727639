//! Tests of episodes between two shell scripts, with `env` in place of a sandbox.

use ganglion_watchdog::{WATCHDOG, skip, until};
use ganglion_worker::{Role, WorkerHandle, WorkerSpec};

use super::*;
use crate::{Limits, Sandbox, Settings, Subnet};

/// An environment that sends the task's input as every observation, and runs each action as a shell
/// command.
const ENVIRONMENT: &str = r#"
reply() { echo "{\"id\":$id,\"$1\":$2}"; }
more() { reply result "{\"observation\":\"$input\"}"; }
win() { reply result '{"scores":[1],"reasons":["won"]}'; }
raise() { reply error '{"code":1,"message":"the secret is 7"}'; }
while read -r line; do
    id=${line#*\"id\":}; id=${id%%,*}
    case $line in
    *'"hello"'*) reply result '{"name":"test","tasks":["test"],"features":["episodes"]}' ;;
    *'"start_episode"'*) input=${line#*\"input\":\"}; input=${input%%\"*}; more ;;
    *'"step"'*) line=${line#*\"action\":\"}; eval "${line%%\"*}" ;;
    *) reply error '{"code":-32601,"message":"no"}' ;;
    esac
done"#;
/// A runner that runs each observation as a shell command.
const RUNNER: &str = r#"
act() { echo "{\"id\":$id,\"result\":{\"output\":\"$*\"}}"; }
restart() { echo '{"id":9000,"method":"start_episode","params":{}}'; }
read -r line; id=1; echo '{"id":1,"result":{"name":"test","tasks":["test"]}}'
while read -r line; do
    step=${line#*\"step\":}; step=${step%%[!0-9]*}
    id=$((id + 1)); line=${line#*\"input\":\"}; eval "${line%%\"*}"
done"#;
const LONG: Duration = WATCHDOG.saturating_mul(3);
/// A policy that wins on the last step that `max_steps` allows.
const WIN: &str = "[ $step = 2 ] && act win || act more";
const ONE: Option<i64> = Some(1_000_000);

impl Tasks for [&str; 3] {
    async fn task(&mut self, index: usize) -> io::Result<Option<MadeTask>> {
        let task = |input| MadeTask { input: format!("\"{input}\"").into(), secret: "7".into() };
        Ok(self.get(index).map(task))
    }
}

/// Runs three episodes, with the policies `WIN`, `policy` and `WIN`.
async fn play(policy: &str, time: Duration, budget: Duration) -> (Played, Evaluation) {
    let shell = |script: &str| ["/bin/sh", "-c", script].map(String::from).to_vec();
    let worker =
        WorkerHandle::spawn(WorkerSpec::new(shell(ENVIRONMENT), Role::Validator, "00", "test"));
    worker.ready(LONG).await.expect("starts");
    let dir = tempfile::tempdir().expect("dir");
    std::fs::write(dir.path().join("model"), "").expect("writes");
    let (runner, sandbox_command) = (shell(RUNNER), vec!["env".into()]);
    let sandbox = Sandbox::new(Settings { runner, sandbox_command, ..Settings::default() });
    let limits =
        Limits { time, memory_bytes: 1, processes: 1, scratch_bytes: 1, gpu_memory_bytes: 0 };
    let mut episodes = Episodes::new(Environment(worker), [WIN, policy, WIN], 3, budget);
    let run = sandbox.evaluate(dir.path(), &limits, &Subnet::default(), &mut episodes).await;
    let mut run = run.expect("runs");
    (episodes.finish(&mut run), run)
}

#[tokio::test]
async fn a_bad_action_costs_only_its_episode() {
    for (policy, expected) in [
        ("act more", "too_many_steps"),
        ("restart; act more; act win", "too_many_steps"),
        ("act $(printf %070000d 0)", "unanswered"),
        ("act raise", "environment_failed"),
        ("act exit", "environment_failed"),
    ] {
        let (played, run) = play(policy, LONG, LONG).await;
        let (code, text) = played.problem.expect("a problem");
        assert_eq!((code, played.scores, run.failure), (expected, vec![ONE, None, ONE], None));
        assert!(!text.contains("secret"), "{text}");
        assert_eq!(played.reasons.most_frequent(), [("won".into(), 2)]);
        let failed = played.environment_error.map(|(task, _)| task);
        assert_eq!(failed, (code == "environment_failed").then_some(1));
    }
}

#[tokio::test]
async fn an_exhausted_budget_ends_the_later_episodes_only() {
    for (prefix, time, budget, code) in
        [("", WATCHDOG, LONG, "timeout"), ("act", LONG, WATCHDOG, "environment_slow")]
    {
        let dir = tempfile::tempdir().expect("dir");
        let script = dir.path().join("stall");
        std::fs::write(&script, "rm $0; exec sleep 3600").expect("writes");
        let policy = format!("{prefix} /bin/sh {}", script.display());
        let expire = async {
            until("the stall", || !script.exists()).await;
            skip(WATCHDOG).await;
        };

        let ((played, run), ()) = tokio::join!(play(&policy, time, budget), expire);
        assert_eq!(played.problem.map(|(code, _)| code), Some(code));
        assert_eq!((played.scores, run.failure), (vec![ONE, None], None));
    }
}

#[tokio::test]
async fn a_flood_fails_the_submission() {
    let (_, run) = play("yes $(printf %09000d 0)", LONG, LONG).await;
    assert_eq!(run.failure.map(|failure| failure.reason), Some(Reason::Output));
}
