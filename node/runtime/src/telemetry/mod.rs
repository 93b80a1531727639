//! Sets up logging for this process.

mod escape;
pub(crate) mod journal;
mod limit;

use std::io::IsTerminal as _;
use std::time::Instant;

use ganglion_config::settings::{Config, LogFormat};
use tracing_appender::non_blocking::{NonBlockingBuilder, WorkerGuard};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

use self::escape::{EscapedFields, EscapedJson};
use self::journal::WithPriority;
pub use self::journal::logs_to_journal;
use self::limit::Limit;
pub use self::limit::Withheld;
pub(crate) use self::limit::begin_metrics;

const KADEMLIA: &str = "libp2p_kad";
const BFT_CORE: &str = "arc_malachitebft_core_consensus";
/// Capacity of the log queue in lines, which amounts to a few MB.
const LINES_MAX: usize = 8_192;

/// Starts logging to standard error, and returns the reporter of dropped lines and the writer's
/// guard. Only the first call in a process takes effect, so several nodes in a test share one log.
///
/// A dedicated thread writes the lines, so that a paused terminal or a full pipe cannot block
/// callers. Keep the guard until the process exits; dropping it flushes the remaining lines.
pub fn log(config: &Config) -> (Withheld, WorkerGuard) {
    // The BFT library logs every vote at `info`, so limit it to `warn` unless `log_level` names it.
    let mut directives = config.log_level.clone();
    if !directives.contains(BFT_CORE) {
        directives = format!("{directives},{BFT_CORE}=warn");
    }
    if !directives.contains(KADEMLIA) {
        // It warns whenever it finds its table empty, as a miner's always is.
        directives = format!("{directives},{KADEMLIA}=error");
    }
    // Below `warn`, the RPC clients log complete URLs, which contain API keys.
    let filter = EnvFilter::new(format!("{directives},jsonrpsee=warn,soketto=warn,reqwest=warn"));

    let (writer, guard) = NonBlockingBuilder::default()
        .buffered_lines_limit(LINES_MAX)
        .thread_name("log")
        .finish(std::io::stderr());
    let (limit, withheld) = Limit::new(Instant::now, writer.error_counter());
    let lines = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(writer)
        .with_ansi(std::io::stderr().is_terminal())
        // Drop lines that cannot be written. The failure would be reported with `eprintln!`, which
        // panics if standard error is broken, possibly on one of the database's threads.
        .log_internal_errors(false);

    // This fails only if a subscriber is already installed.
    let _ = match config.log_format {
        LogFormat::Pretty => lines
            .fmt_fields(EscapedFields)
            .map_event_format(WithPriority::new)
            .finish()
            .with(limit)
            .try_init(),
        LogFormat::Json => lines
            .json()
            .map_event_format(EscapedJson)
            .map_event_format(WithPriority::new)
            .finish()
            .with(limit)
            .try_init(),
    };
    (withheld, guard)
}
