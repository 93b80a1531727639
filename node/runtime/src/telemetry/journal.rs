//! Gives log lines the priorities that systemd's journal understands.

use std::fmt;
use std::os::unix::fs::MetadataExt as _;

use tracing::{Event, Level, Subscriber};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::registry::LookupSpan;

/// Whether standard error goes to the journal. The variable alone proves nothing, because a process
/// with redirected output inherits it.
#[must_use]
pub fn logs_to_journal() -> bool {
    let stream =
        std::fs::metadata("/proc/self/fd/2").map(|meta| format!("{}:{}", meta.dev(), meta.ino()));
    stream.is_ok_and(|stream| std::env::var("JOURNAL_STREAM") == Ok(stream))
}

/// Wraps a formatter, and starts each line with its syslog priority if the journal reads it.
#[derive(Debug)]
pub(super) struct WithPriority<F> {
    inner: F,
    is_journal: bool,
}

impl<F> WithPriority<F> {
    pub(super) fn new(inner: F) -> Self {
        Self { inner, is_journal: logs_to_journal() }
    }
}

impl<S, N, F> FormatEvent<S, N> for WithPriority<F>
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
    F: FormatEvent<S, N>,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        if self.is_journal {
            writer.write_str(match *event.metadata().level() {
                Level::ERROR => "<3>",
                Level::WARN => "<4>",
                Level::INFO => "<6>",
                _ => "<7>",
            })?;
        }
        self.inner.format_event(context, writer, event)
    }
}
