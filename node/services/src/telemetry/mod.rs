//! Logging of this process.

mod escape;
mod limit;

use std::io::IsTerminal as _;
use std::time::Instant;

use ganglion_config::settings::{Config, LogFormat};
use tracing_appender::non_blocking::{NonBlockingBuilder, WorkerGuard};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

use self::escape::{EscapedFields, EscapedJson};
use self::limit::Limit;
pub use self::limit::Withheld;
pub(crate) use self::limit::begin_metrics;

const BFT_CORE: &str = "arc_malachitebft_core_consensus";
/// Lines that wait to be written: some MB.
const LINES_MAX: usize = 8_192;

/// Sends logs to standard error as the configuration says, and gives what tells of lines that are withheld. Only the first call of a process counts,
/// so that several nodes of a test share one log.
///
/// A thread of its own writes them: a terminal that is held, or a reader that has paused, must not stop whoever logs. The guard
/// has to live until the process ends, for dropping it writes the last lines.
pub fn log(config: &Config) -> (Withheld, WorkerGuard) {
    // The BFT core speaks of every vote at `info`; what is said of it here goes last and counts only
    // if the setting does not name it.
    let mut directives = config.log_level.clone();
    if !directives.contains(BFT_CORE) {
        directives = format!("{directives},{BFT_CORE}=warn");
    }
    // Below `warn`, the RPC clients log complete URLs, which contain API keys.
    let filter = EnvFilter::new(format!("{directives},jsonrpsee=warn,soketto=warn,ureq=warn"));
    let (writer, guard) = NonBlockingBuilder::default()
        .buffered_lines_limit(LINES_MAX)
        .thread_name("log")
        .finish(std::io::stderr());
    let (limit, withheld) = Limit::new(Instant::now, writer.error_counter());
    let lines = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(writer)
        .with_ansi(std::io::stderr().is_terminal())
        // A line that cannot be written is lost. It would be told to the same standard error, by a macro that panics where that
        // fails: on the thread that just logged, which may be the database's own.
        .log_internal_errors(false);
    // An error means that there is a log already.
    let _ = match config.log_format {
        LogFormat::Pretty => lines.fmt_fields(EscapedFields).finish().with(limit).try_init(),
        LogFormat::Json => {
            lines.json().map_event_format(EscapedJson).finish().with(limit).try_init()
        }
    };
    (withheld, guard)
}
