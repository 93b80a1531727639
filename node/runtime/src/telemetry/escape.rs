//! Log formatters that keep every event on one line, without terminal controls or credentials in URLs.
//!
//! Fields and messages often quote peers, workers and servers, so no call site has to filter them.

use std::fmt;

use ganglion_base::text;
use tracing::{Event, Subscriber};
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::fmt::format::{DefaultFields, Writer};
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::registry::LookupSpan;

/// Formats the message and fields of the text log. Time, level and target keep their colours.
#[derive(Debug)]
pub(super) struct EscapedFields;

impl<'w> FormatFields<'w> for EscapedFields {
    fn format_fields<R: RecordFields>(&self, mut writer: Writer<'w>, fields: R) -> fmt::Result {
        let mut raw = String::new();
        DefaultFields::default().format_fields(Writer::new(&mut raw), fields)?;
        writer.write_str(&text::line(&text::redact_urls(&raw)))
    }
}

/// Wraps the JSON formatter, which escapes only the C0 controls.
#[derive(Debug)]
pub(super) struct EscapedJson<F>(pub(super) F);

impl<S, N, F> FormatEvent<S, N> for EscapedJson<F>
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
        let mut raw = String::new();
        self.0.format_event(context, Writer::new(&mut raw), event)?;
        writer.write_str(&text::json(&text::redact_urls(&raw)))
    }
}

#[cfg(test)]
mod tests {
    use std::fs::File;
    use std::io::{Read as _, Seek as _};

    use super::*;

    const QUOTED: &str = "no\nERROR forged\r\u{1b}[8m\u{9b}\u{202e}\u{2028} é";

    /// Logs one event that has `QUOTED` in its message, its fields and its span.
    fn logged<S: Subscriber + Send + Sync>(subscriber: impl FnOnce(File) -> S) -> String {
        let mut file = tempfile::tempfile().unwrap();
        tracing::subscriber::with_default(subscriber(file.try_clone().unwrap()), || {
            let _span = tracing::warn_span!("call", peer = %QUOTED).entered();
            tracing::warn!(reason = %QUOTED, plain = QUOTED, url = "https://u:KEY@a/KEY", "{QUOTED}");
        });
        let mut log = String::new();
        file.rewind().and_then(|()| file.read_to_string(&mut log)).unwrap();
        assert!(!log.contains("KEY") && log.contains("https://***@a/***"), "{log}");
        log.strip_suffix('\n').unwrap().to_owned()
    }

    #[test]
    fn a_text_event_is_one_line_and_keeps_its_colours() {
        let builder = || tracing_subscriber::fmt().fmt_fields(EscapedFields);
        let log = logged(|file| builder().with_ansi(false).with_writer(file).finish());
        assert!(!log.contains(text::is_unsafe), "{log:?}");
        assert_eq!(log.matches(r"no\nERROR forged").count(), 4, "{log}");
        let log = logged(|file| builder().with_ansi(true).with_writer(file).finish());
        assert!(log.contains("\u{1b}[33m WARN") && !log.contains("\u{1b}[8m"), "{log:?}");
    }

    #[test]
    fn a_json_event_is_one_line_with_the_same_values() {
        let builder = tracing_subscriber::fmt().json().map_event_format(EscapedJson);
        let log = logged(|file| builder.with_writer(file).finish());
        assert!(!log.contains(text::is_unsafe), "{log:?}");
        let event: serde_json::Value = log.parse().unwrap();
        assert_eq!([&event["fields"]["message"], &event["fields"]["reason"]], [QUOTED; 2]);
    }
}
