//! Rate-limits logging per call site, so that no log message can fill the disk.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use ganglion_base::bucket::Bucket;
use ganglion_base::lock;
use metrics::counter;
use tracing::callsite::Identifier;
use tracing::{Event, Level, Metadata, Subscriber};
use tracing_appender::non_blocking::ErrorCounter;
use tracing_subscriber::Layer;
use tracing_subscriber::layer::Context;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::telemetry::limit";

const WITHHELD: &str = "ganglion_log_lines_withheld_total";

/// Number of lines that one call site may log in a burst.
const BURST: u32 = 100;
/// Time to regain one line of the burst. At 200 bytes per line, a call site can log 17 MB a day.
const REFILL: Duration = Duration::from_secs(1);

/// Interval between reports of dropped lines.
const REPORT_EVERY: Duration = Duration::from_secs(60);

/// The rate limit of one logging call site.
#[derive(Debug)]
struct CallSite {
    metadata: &'static Metadata<'static>,
    bucket: Bucket,
}

/// The rate limits, keyed by call site so that network input cannot grow the map.
type CallSites = Arc<Mutex<HashMap<Identifier, CallSite>>>;

/// A layer that drops lines from call sites that log too often. `debug` and `trace` events are
/// never dropped.
#[derive(Debug)]
pub(super) struct Limit {
    clock: fn() -> Instant,
    sites: CallSites,
}

/// Counts the log lines that were dropped.
#[derive(Debug)]
pub struct Withheld {
    sites: CallSites,
    /// Lines dropped because the writer was blocked and its queue was full.
    overflowed: ErrorCounter,
}

impl Limit {
    pub(super) fn new(clock: fn() -> Instant, overflowed: ErrorCounter) -> (Self, Withheld) {
        let sites = CallSites::default();
        (Self { clock, sites: Arc::clone(&sites) }, Withheld { sites, overflowed })
    }
}

impl<S: Subscriber> Layer<S> for Limit {
    fn event_enabled(&self, event: &Event<'_>, _: Context<'_, S>) -> bool {
        let metadata = event.metadata();
        if *metadata.level() > Level::INFO {
            return true;
        }
        let now = (self.clock)();
        let mut sites = lock(&self.sites);
        let site = sites
            .entry(metadata.callsite())
            .or_insert_with(|| CallSite { metadata, bucket: Bucket::new(BURST, REFILL, now) });
        let admitted = site.bucket.admit(now);
        drop(sites);
        if !admitted {
            counter!(WITHHELD).increment(1);
        }
        admitted
    }
}

impl Withheld {
    /// Logs the number of dropped lines once a minute. Runs until it is aborted.
    pub async fn report(self) {
        let mut ticks = tokio::time::interval(REPORT_EVERY);
        let mut reported = 0;
        loop {
            ticks.tick().await;
            let lines = self.overflowed.dropped_lines().saturating_sub(reported);
            if lines > 0 {
                reported += lines;
                counter!(WITHHELD).increment(u64::try_from(lines).unwrap_or(u64::MAX));
                tracing::warn!(target: LOG, lines, "log lines dropped because the log output was blocked");
            }
            for (metadata, lines) in self.take() {
                let file = metadata.file().unwrap_or("?");
                let line = metadata.line().unwrap_or(0);
                tracing::warn!(
                    target: LOG, lines,
                    "log lines dropped by the rate limit ({file}:{line})"
                );
            }
        }
    }

    fn take(&self) -> Vec<(&'static Metadata<'static>, u64)> {
        let mut sites = lock(&self.sites);
        let taken = sites.values_mut().map(|site| (site.metadata, site.bucket.take_withheld()));
        taken.filter(|(_, lines)| *lines > 0).collect()
    }
}

/// Initialises the counter to 0, so that it is exported before its first event.
pub(crate) fn begin_metrics() {
    counter!(WITHHELD).increment(0);
}

#[cfg(test)]
mod tests {
    use std::io;
    use std::sync::OnceLock;

    use tracing_subscriber::layer::SubscriberExt as _;

    use super::*;

    #[derive(Clone, Default)]
    struct Lines(Arc<Mutex<Vec<u8>>>);

    impl Lines {
        fn count_containing(&self, text: &str) -> usize {
            let bytes = self.0.lock().unwrap();
            String::from_utf8_lossy(&bytes).lines().filter(|line| line.contains(text)).count()
        }
    }

    impl io::Write for Lines {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().unwrap().extend_from_slice(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    /// The mock clock's time, which the test advances.
    static SECONDS: Mutex<u64> = Mutex::new(0);

    fn clock() -> Instant {
        static START: OnceLock<Instant> = OnceLock::new();
        *START.get_or_init(Instant::now) + Duration::from_secs(*SECONDS.lock().unwrap())
    }

    #[test]
    fn limits_each_call_site_independently() {
        let lines = Lines::default();
        let writer = lines.clone();
        let (writing, _guard) = tracing_appender::non_blocking(io::sink());
        let (limit, withheld) = Limit::new(clock, writing.error_counter());
        let log = tracing_subscriber::fmt()
            .with_max_level(Level::DEBUG)
            .with_writer(move || writer.clone())
            .finish()
            .with(limit);
        tracing::subscriber::with_default(log, || {
            let flood = |of: u32| (0..of).for_each(|n| tracing::warn!(n, "a peer misbehaves"));
            flood(1_000);
            tracing::error!("the disk fails");
            (0..1_000).for_each(|n| tracing::debug!(n, "what was asked for"));
            assert_eq!(lines.count_containing("a peer misbehaves"), 100);
            assert_eq!(lines.count_containing("the disk fails"), 1);
            assert_eq!(lines.count_containing("what was asked for"), 1_000);
            let [(site, 900)] = withheld.take()[..] else { panic!("{withheld:?}") };
            assert_eq!(site.file(), Some(file!()));
            assert!(withheld.take().is_empty());
            *SECONDS.lock().unwrap() += 2;
            flood(10);
            assert_eq!(lines.count_containing("a peer misbehaves"), 102);
        });
    }
}
