//! Helpers for tests that give jobs to a node without peers.

use std::sync::LazyLock;
use std::sync::mpsc::Receiver;

use ganglion_p2p as p2p;
use ganglion_runtime::driver::{Arrived, DriverMessage};
use ganglion_subnet::Input;
use ganglion_watchdog::until;
use tokio::runtime::{Builder, Runtime};

/// Starts a network whose events nobody reads. It has its own runtime, because it needs real time.
pub(crate) async fn idle_network(config: p2p::Config) -> p2p::Handle {
    static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
        Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap()
    });

    let (network, mut events) = RUNTIME.spawn(p2p::start(config)).await.unwrap().unwrap();
    RUNTIME.spawn(async move { while events.recv().await.is_some() {} });
    network
}

/// Waits for what a job sends to the driver.
pub(crate) async fn next_input(inputs: &Receiver<Arrived>) -> Input {
    let mut message = None;
    until("the result of a job", || {
        message = inputs.try_recv().map(|arrived| arrived.message).ok();
        message.is_some()
    })
    .await;

    let Some(DriverMessage::Input(input)) = message else { panic!("{message:?}") };
    input
}

/// Whether a job sends this input ahead of its result.
pub(crate) const fn is_remark(input: &Input) -> bool {
    matches!(input, Input::RoundExcused | Input::TracksExcused(_) | Input::TracksSkipped(_))
}
