//! A scripted worker, and the calls that tests make to it.

use std::time::Duration;

use ganglion_watchdog::WATCHDOG;
use ganglion_worker::{Caller, Role, WorkerError, WorkerHandle, WorkerSpec};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout};

/// A worker that handles calls sequentially, whatever concurrency it claims. The input selects its
/// behaviour.
pub(crate) const SCRIPT: &str = r#"
reply() { printf '{"jsonrpc":"2.0","id":%s,"result":%s}\n' "$id" "$1"; }
while read -r line; do
    id=${line#*\"id\":}; id=${id%%,*}
    case $line in
    *'"method":"hello"'*)
        last_config=$line
        reply "{\"name\":\"sh\",\"tasks\":[\"t\"],\"max_concurrency\":$1,\"features\":[$2]}";;
    *'"method":"configure"'*) last_config=$line; reply null;;
    *'"method":"cancel"'*) id=${id%%\}*}; echo cancelled >&2; reply null;;
    *'"input":"stream"'*'"stream":true'*)
        for n in 1 2; do printf '{"method":"chunk","params":{"id":%s,"output":%s}}\n' "$id" $n; done;;
    *'"input":"last_config"'*) reply "{\"output\":$last_config}";;
    *'"input":"reserved"'*) reply '{"output":{"$serde_json::private::RawValue":1}}';;
    *'"input":"broken"'*) reply '{"output":[1,]}';;
    *'"input":"binary"'*) reply "$(printf '{"output":"\377"}')";;
    *'"input":"quoted"'*) printf '{"id":%s,"error":{"code":1,"message":"%s"}}\n' "$id" '\ud800';;
    *'"input":"gap"'*)
        printf '{"method":"chunk","params":{"id":%s,"output":[1,]}}\n' "$id"; reply '{"output":0}';;
    *'"input":"crash"'*) echo 'my secret' >&2; exit 3;;
    *'"input":"hang"'*) echo hanging >&2; sleep 3600;;
    *'"input":"ignore"'*) echo ignoring >&2;;
    *'"input":"hold"'*) held="$held $id"; echo holding >&2;;
    *'"input":"release"'*) for id in $id $held; do reply '{"output":0}'; done; held=;;
    *'"input":"slow"'*) sleep 1; reply "{\"output\":$$}";;
    *'"input":"huge"'*) reply "{\"output\":\"$(head -c 3000000 /dev/zero | tr '\0' x)\"}";;
    *) reply "{\"output\":$$}";;
    esac
done"#;

pub(crate) fn spec(concurrency: u32, features: &str) -> WorkerSpec {
    let command = ["/bin/sh", "-c", SCRIPT, "sh", &concurrency.to_string(), features];
    let mut spec = WorkerSpec::new(command.map(str::to_owned).into(), Role::Miner, "00", "t");
    spec.limits.hello = WATCHDOG;
    spec.limits.back_off_min = Duration::from_millis(10);
    spec
}

pub(crate) async fn round_task(worker: WorkerHandle, input: Value) -> Result<Value, WorkerError> {
    let output = worker.forward_until(input.to_string().into(), None, Instant::now() + WATCHDOG);
    Ok(serde_json::from_slice(&output.await?).expect("JSON"))
}

pub(crate) async fn ask(worker: &WorkerHandle, input: &str) -> Value {
    round_task(worker.clone(), input.into()).await.expect("answered")
}

pub(crate) async fn external_call(
    worker: WorkerHandle,
    uid: Option<u16>,
    input: &str,
) -> Result<(), WorkerError> {
    let caller = Caller { hotkey: format!("{uid:?}"), uid, stake: 0, permit: false };
    worker
        .forward_streamed(json!(input).to_string().into(), Some(caller), WATCHDOG, None)
        .await
        .map(drop)
}

pub(crate) async fn wait_for_line(worker: &WorkerHandle, line: &str) {
    let logged = async {
        while worker.last_line().as_deref() != Some(line) {
            sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(WATCHDOG, logged).await.expect("the worker logs the line");
}
