//! Starts the async runtime.

use std::time::Duration;

use crate::node::NodeError;

pub(crate) fn runtime() -> Result<tokio::runtime::Runtime, NodeError> {
    let is_single = std::env::var_os("TOKIO_WORKER_THREADS").is_some_and(|count| count == "1");
    let built = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(if is_single { 1 } else { 2 })
        // Idle threads take blocking work in turn. With a long timeout none of them would ever
        // end, and the pool would stay as large as in its busiest moment.
        .thread_keep_alive(Duration::from_millis(200))
        .enable_all()
        .build();
    built.map_err(|source| NodeError::System { what: "cannot start the async runtime", source })
}
